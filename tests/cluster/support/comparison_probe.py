"""Sends the requests of one case of comparison_cases.py to one server, and finds what differs between two results."""
import contextlib
import functools
import itertools
import struct
import time
from collections.abc import Callable, Iterator
from typing import Any

from harness.waiting import until
from small_kafka import FETCH, INIT_PRODUCER_ID, LIST_OFFSETS, METADATA, PRODUCE, Call, Connection, Fields, batch
from small_kafka_admin import CREATE_TOPICS, DESCRIBE_CONFIGS
from small_kafka_groups import (DESCRIBE_GROUPS, HEARTBEAT, JOIN_GROUP, OFFSET_COMMIT, OFFSET_FETCH, SYNC_GROUP,
                                codes_in, subscription)

# The records' timestamps are recent, since Kafka's retention goes by them.
T = int(time.time() - 86_400) * 1000
# The offsets 0 to 5. The last batch is not the one with the greatest timestamp.
BATCHES = [batch([b"a", b"b"], time_ms=T + 10), batch([b"c", b"d", b"e"], time_ms=T + 30),
           batch([b"f"], time_ms=T + 20)]
# These fields are the servers' own choice: the wording of errors, addresses, and sizes on disk.
IGNORED = {"message", "port", "cluster", "path", "bytes", "all_bytes", "free_bytes"}
REBALANCE_IN_PROGRESS = 27


class Probe:
    """The names of a case's topics and group begin with `prefix`, so that cases do not affect each other. Its topic is
    created at the first use of `topic`, with two partitions."""

    def __init__(self, port: int, prefix: str) -> None:
        self.port, self.prefix = port, prefix
        self.group, self.missing = f"{prefix}group", f"{prefix}missing"
        self.connections = contextlib.ExitStack()
        self.connection = self.connect()
        self.ask = self.connection.ask
        self.sent: set[bytes] = set()
        self.members: list[str] = []
        self.markers = itertools.count()

    def run(self, case: Callable[["Probe"], Any]) -> Any:
        with self.connections:
            try:
                return self.normalized("", case(self))
            except ConnectionError:
                return {"error": "closed"}

    def connect(self) -> Connection:
        return self.connections.enter_context(Connection(self.port))

    def make(self, name: str, parts: int) -> str:
        """Kafka's broker learns of a new topic only after its controller has responded, so this waits for the topic."""
        assert self.ask(CREATE_TOPICS, 4, topics=[{"name": name, "parts": parts}])["topics"][0]["error"] == 0
        topics = [{"name": name, "parts": [{"index": index, "time": -1} for index in range(parts)]}]
        until(lambda: not any(codes_in(self.ask(LIST_OFFSETS, 1, topics=topics))), f"{name} has a leader")
        return name

    def settled(self, response: Fields) -> Fields:
        """Returns once the broker knows of all changes so far, which it applies in order."""
        self.make(f"marker-{self.prefix}{next(self.markers)}", 1)
        return response

    @functools.cached_property
    def topic(self) -> str:
        return self.make(f"{self.prefix}topic", 2)

    @functools.cached_property
    def topic_id(self) -> bytes:
        return bytes(self.metadata(self.topic)["topics"][0]["id"])

    @functools.cached_property
    def producer(self) -> int:
        return int(until(lambda: self.ask(INIT_PRODUCER_ID, 4)["producer"] + 1, "the server gives producer ids") - 1)

    def filled(self) -> "Probe":
        for index, records in itertools.product((0, 1), BATCHES):
            assert codes_in(self.produce(records, index=index)) == [0]
        return self

    def metadata(self, *names: str, version: int = 12, **fields: Any) -> Fields:
        return self.ask(METADATA, version, topics=[{"name": name} for name in names], **fields)

    def produce(self, records: bytes, version: int = 9, name: str = "", index: int = 0, **fields: Any) -> Fields:
        self.sent.add(records[16:])
        topics = [{"name": name or self.topic, "parts": [{"index": index, "records": records}]}]
        return self.ask(PRODUCE, version, topics=topics, **fields)

    def numbered(self, *batches: tuple[int, int]) -> list[Fields]:
        """Sends batches of two records as an idempotent producer. Each has an epoch and a sequence number."""
        return [self.produce(batch([b"a", b"b"], self.producer, epoch, sequence, T)) for epoch, sequence in batches]

    def fetch(self, *parts: Fields, version: int = 12, name: str = "", id: bytes = b"", **fields: Any) -> Fields:
        topic = {"id": id or self.topic_id} if version >= 13 else {"name": name or self.topic}
        return self.ask(FETCH, version, topics=[{**topic, "parts": parts or [{}]}], **fields)

    def offsets(self, *parts: Fields, version: int = 7, name: str = "", **fields: Any) -> Fields:
        return self.ask(LIST_OFFSETS, version, topics=[{"name": name or self.topic, "parts": parts}], **fields)

    def admin(self, call: Call, version: int, *topics: Fields, **fields: Any) -> Fields:
        return self.settled(self.ask(call, version, topics=topics, **fields))

    def create(self, version: int = 4, validate: bool = False, **topic: Any) -> list[Fields]:
        """Returns the response, and the topic's metadata afterwards."""
        topic = {"name": self.missing, **topic}
        return [self.admin(CREATE_TOPICS, version, topic, validate=validate), self.metadata(topic["name"])]

    def settings(self, *names: str, version: int = 4, name: str = "", type: int = 2, **fields: Any) -> Fields:
        resource = {"type": type, "name": name or self.topic, "names": names}
        return self.ask(DESCRIBE_CONFIGS, version, resources=[resource], **fields)

    def alter(self, call: Call, *settings: Fields, version: int = 1, name: str = "", **fields: Any) -> Fields:
        resource = {"name": name or self.topic, "settings": settings}
        return self.settled(self.ask(call, version, resources=[resource], **fields))

    def commit(self, version: int = 8, name: str = "", member: Fields | None = None, **part: Any) -> Fields:
        topics = [{"name": name or self.topic, "parts": [{"offset": 3, **part}]}]
        return self.ask(OFFSET_COMMIT, version, **{"group": self.group, **(member or {})}, topics=topics)

    def committed(self, version: int = 7, name: str = "", parts: tuple[int, ...] = (0, 1)) -> Fields:
        asked = {"group": self.group, "topics": [{"name": name or self.topic, "parts": parts}]}
        return self.ask(OFFSET_FETCH, version, **asked, groups=[asked])

    def join_terms(self, **fields: Any) -> Fields:
        protocols = [{"name": "range", "subscription": subscription(self.topic)}]
        return {"group": self.group, "kind": "consumer", "protocols": protocols, **fields}

    def join(self, version: int = 3, **fields: Any) -> Fields:
        """Up to version 3, a new member needs only one request."""
        return self.ask(JOIN_GROUP, version, **self.join_terms(**fields))

    def joined(self, **fields: Any) -> Fields:
        """Returns the fields that name the only member of the group, which has yet to send SyncGroup."""
        response = self.join(**fields)
        assert response["error"] == 0, response
        return {"group": self.group, "member": response["member"], "generation": response["generation"]}

    def sync(self, member: Fields, version: int = 5, **fields: Any) -> Fields:
        # This is an assignment of both partitions in the consumers' format.
        mine = subscription(self.topic)[:-4] + struct.pack(">iiii", 2, 0, 1, -1)
        assignments = [{"member": member["member"], "assignment": mine}]
        terms = {"kind": "consumer", "protocol": "range", "assignments": assignments}
        return self.ask(SYNC_GROUP, version, **{**terms, **member, **fields})

    def stable(self, **fields: Any) -> Fields:
        member = self.joined(**fields)
        assert self.sync(member)["error"] == 0
        return member

    def rebalancing(self) -> Fields:
        """Returns the first member of a group whose second member waits for the response to its JoinGroup."""
        member = self.stable()
        self.connect().send(JOIN_GROUP, 3, **self.join_terms())
        until(lambda: self.ask(HEARTBEAT, 4, **member)["error"] == REBALANCE_IN_PROGRESS, "the rebalance has begun")
        return member

    def described(self, version: int = 5, **fields: Any) -> Fields:
        return self.ask(DESCRIBE_GROUPS, version, groups=[self.group], **fields)

    def own(self, response: Fields, array: str, key: str) -> Fields:
        """Leaves the topics or groups of other cases out of a list."""
        return {**response, array: [one for one in response[array] if one[key].startswith(self.prefix)]}

    def batches_in(self, records: bytes) -> str:
        """Returns the first offsets. Kafka may cut the last batch short, and clients ignore that batch."""
        found = []
        while len(records) >= 12 and len(records) >= (size := 12 + struct.unpack_from(">i", records, 8)[0]):
            found.append(f"{struct.unpack_from('>q', records)[0]}{'' if records[16:size] in self.sent else ' changed'}")
            records = records[size:]
        return ", ".join(found) or "none"

    def normalized(self, name: str, value: Any) -> Any:
        """Replaces ids and times, and turns each array into a dict by its items' keys, since their order is free."""
        if isinstance(value, dict):
            return {key: self.normalized(key, one) for key, one in value.items() if key not in IGNORED}
        if isinstance(value, list) and all(isinstance(one, dict) for one in value):
            items: Fields = {}
            for position, one in enumerate(self.normalized("", one) for one in value):
                keys = [one[key] for key in ("name", "index", "group", "key", "member") if name and key in one]
                key = str(keys[0] if keys else position)
                while key in items:
                    key += "+"
                items[key] = one
            return items
        if name in ("member", "leader") and isinstance(value, str) and len(value) > 20:
            self.members += [value] * (value not in self.members)
            return f"member{self.members.index(value) + 1}"
        if name == "id" and value == bytes(16):
            return "zero"
        if name == "aborted" and value is None:
            return {}
        if name == "records":
            return self.batches_in(value or b"")
        if name in ("time", "append_time") and value > 0:
            return f"T+{value - T}" if abs(value - T) < 1000 else "now"
        if (name == "id" and isinstance(value, bytes) and any(value)) or (name == "session" and value > 0):
            return "set"
        if name in ("epoch", "producer") and value >= 0:
            return "set"
        return value.replace(self.prefix, "") if isinstance(value, str) else value


def differences(kafka: Any, ours: Any, path: str = "") -> Iterator[tuple[str, str, str]]:
    """Yields the path and both values of each field that differs. Clients ignore the fields beside an error."""
    if isinstance(kafka, dict) and isinstance(ours, dict):
        failed = kafka.get("error") or ours.get("error")
        for key in ["error"] if failed else {**kafka, **ours}:
            yield from differences(kafka.get(key, "absent"), ours.get(key, "absent"), f"{path}.{key}".lstrip("."))
    elif kafka != ours:
        yield path, shown(kafka), shown(ours)


def shown(value: Any) -> str:
    if isinstance(value, dict):
        return "present"
    return "null" if value is None else "empty" if value in ("", b"") else str(value)
