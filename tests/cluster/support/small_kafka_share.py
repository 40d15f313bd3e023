"""The calls of Kafka's share groups for small_kafka.py, and a worker that makes them one at a time.

    configure(kafka, "workers", EARLIEST)
    with Worker(lambda: connect_to_leader(ports), "workers", ["jobs"]) as worker:
        jobs = worker.join().take(3)
        assert worker.acknowledge(jobs, ACCEPT) == 0
"""
import base64
import contextlib
import gzip
import io
import itertools
import os
import ssl
import struct
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from harness.waiting import until
from small_kafka import Call, Connection, Fields, read_varint
from small_kafka_admin import DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS, logged_in
from small_kafka_groups import ASSIGNED, FIND_COORDINATOR, codes_in

GROUP = 32
GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)
BATCH_OPTIMIZED, RECORD_LIMIT = 0, 1
NOT_LEADER, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR = 6, 15, 16
UNKNOWN_MEMBER_ID, INVALID_REQUEST, GROUP_ID_NOT_FOUND, FENCED_MEMBER_EPOCH = 25, 42, 69, 110
INVALID_RECORD_STATE, SHARE_SESSION_NOT_FOUND, INVALID_SHARE_SESSION_EPOCH = 121, 122, 123
EARLIEST = {"share.auto.offset.reset": "earliest"}
DEAD_LETTERS, COPIES = "errors.deadletterqueue.topic.name", "errors.deadletterqueue.copy.record.enable"
COPIED_TOPIC = "errors.deadletterqueue.copy.topic"

# The member epoch is called `generation`, as in small_kafka_groups.py.
SHARE_HEARTBEAT = Call(76, 0, "group:string member:string generation:int32 rack:string=null names:[string]=null", """
    throttle:int32 error:int16 message:string member:string generation:int32 interval_ms:int32
    assignment:[topics:[id:uuid parts:[int32]]]=optional""")
SHARE_DESCRIBE = Call(77, 0, "groups:[string] with_rights:bool", f"""
    throttle:int32
    groups:[error:int16 message:string group:string state:string epoch:int32 target_epoch:int32 assignor:string
            members:[member:string rack:string epoch:int32 client:string host:string names:[string]
                     assigned:{ASSIGNED}]
            rights:int32]""")
SESSION = "group:string member:string session_epoch:int32"
ACKNOWLEDGED = "topics:[id:uuid parts:[index:int32 ranges:[first:int64 last:int64 types:[int8]]]]"
CURRENT_LEADER = "leader:int32 leader_epoch:int32 tags:int8"
ENDPOINTS = "brokers:[id:int32 host:string port:int32 rack:string]"
SHARE_FETCH = Call(78, 0, f"""
    {SESSION} max_wait_ms:int32 min_bytes:int32=1 max_bytes:int32=50000000 max_records:int32=500 batch_size:int32=500
    mode:int8@2 renews:bool@2 {ACKNOWLEDGED} forgotten:[id:uuid parts:[int32]]""", f"""
    throttle:int32 error:int16 message:string lock_ms:int32
    topics:[id:uuid parts:[index:int32 error:int16 message:string ack_error:int16 ack_message:string {CURRENT_LEADER}
                           records:bytes acquired:[first:int64 last:int64 attempt:int16]]]
    {ENDPOINTS}""")
SHARE_ACKNOWLEDGE = Call(79, 0, f"{SESSION} renews:bool@2 {ACKNOWLEDGED}", f"""
    throttle:int32 error:int16 message:string lock_ms:int32@2
    topics:[id:uuid parts:[index:int32 error:int16 message:string {CURRENT_LEADER}]] {ENDPOINTS}""")
DESCRIBE_SHARE_OFFSETS = Call(90, 0, "groups:[group:string topics:[name:string parts:[int32]]=null]", """
    throttle:int32
    groups:[group:string
            topics:[name:string id:uuid
                    parts:[index:int32 start:int64 epoch:int32 lag:int64@1 error:int16 message:string]]
            error:int16 message:string]""")
ALTER_SHARE_OFFSETS = Call(91, 0, "group:string topics:[name:string parts:[index:int32 start:int64]]", """
    throttle:int32 error:int16 message:string
    topics:[name:string id:uuid parts:[index:int32 error:int16 message:string]]""")
DELETE_SHARE_OFFSETS = Call(92, 0, "group:string topics:[name:string]", """
    throttle:int32 error:int16 message:string topics:[name:string id:uuid error:int16 message:string]""")


class Record(NamedTuple):
    offset: int
    time_ms: int
    key: bytes | None
    value: bytes | None
    headers: dict[str, bytes | None]


class Job(NamedTuple):
    """A locked offset. Its value is None if the response has no record there, as in a compacted batch."""
    topic_id: bytes
    partition: int
    offset: int
    attempt: int
    value: bytes | None


def records_in(batches: bytes) -> Iterator[Record]:
    """Yields the records of plain and gzip batches, without transaction markers."""
    def number(source: io.BytesIO) -> int:
        zigzag = read_varint(source)
        return zigzag >> 1 ^ -(zigzag & 1)

    def sized(source: io.BytesIO) -> bytes | None:
        return None if (size := number(source)) < 0 else source.read(size)
    position = 0
    while position + 61 <= len(batches):
        first, length, attributes, first_ms, count = struct.unpack_from(">qi9xh4xq22xi", batches, position)
        body, position = batches[position + 61:position + 12 + length], position + 12 + length
        if attributes & 32 or position > len(batches):
            continue
        source = io.BytesIO(gzip.decompress(body) if attributes & 7 else body)
        for _ in range(count):
            record = io.BytesIO(source.read(number(source))[1:])
            time_ms, offset = first_ms + number(record), first + number(record)
            key, value = sized(record), sized(record)
            headers = {(sized(record) or b"").decode(): sized(record) for _ in range(number(record))}
            yield Record(offset, time_ms, key, value, headers)


def jobs_in(response: Fields) -> list[Job]:
    jobs = []
    for topic in response["topics"]:
        for part in topic["parts"]:
            values = {record.offset: record.value for record in records_in(part["records"] or b"")}
            jobs += [Job(topic["id"], part["index"], offset, run["attempt"], values.get(offset))
                     for run in part["acquired"] for offset in range(run["first"], run["last"] + 1)]
    return jobs


def acknowledgements(jobs: Iterable[Job], kind: int = ACCEPT) -> list[Fields]:
    """Returns the field `topics` of a ShareAcknowledge or a ShareFetch."""
    topics: dict[bytes, dict[int, list[Fields]]] = {}
    for job in sorted(jobs, key=lambda job: job.offset):
        ranges = topics.setdefault(job.topic_id, {}).setdefault(job.partition, [])
        if ranges and ranges[-1]["last"] == job.offset - 1:
            ranges[-1]["last"] = job.offset
        else:
            ranges.append({"first": job.offset, "last": job.offset, "types": [kind]})
    return [{"id": topic_id, "parts": [{"index": index, "ranges": ranges} for index, ranges in parts.items()]}
            for topic_id, parts in topics.items()]


def error_in(response: Fields) -> int:
    """Returns the error of the response, or else the first error of a partition or of its acknowledgements."""
    parts = [part for topic in response["topics"] for part in topic["parts"]]
    codes = itertools.chain([response["error"]], codes_in(response), (part.get("ack_error") for part in parts))
    return int(next(filter(None, codes), 0))


def configure(kafka: Connection, group: str, configs: Mapping[str, object]) -> int:
    """Sets configs of a group, or deletes those whose value is None. Returns the error code."""
    settings = [{"name": name, "operation": int(value is None), "value": None if value is None else str(value)}
                for name, value in configs.items()]
    resource = {"type": GROUP, "name": group, "settings": settings}
    return int(kafka.ask(INCREMENTAL_ALTER_CONFIGS, 1, resources=[resource])["resources"][0]["error"])


def group_configs(kafka: Connection, group: str) -> dict[str, str | None]:
    [resource] = kafka.ask(DESCRIBE_CONFIGS, 4, resources=[{"type": GROUP, "name": group}])["resources"]
    assert resource["error"] == 0, resource
    return {setting["name"]: setting["value"] for setting in resource["settings"]}


def share_offsets(kafka: Connection, group: str, field: str = "start") -> dict[tuple[str, int], int]:
    """Returns the `start` or the `lag` of each partition."""
    [found] = kafka.ask(DESCRIBE_SHARE_OFFSETS, 1, groups=[{"group": group}])["groups"]
    assert found["error"] == 0, found
    return {(topic["name"], part["index"]): part[field] for topic in found["topics"] for part in topic["parts"]}


def reset(kafka: Connection, group: str, topic: str, start: int, partitions: Iterable[int] = (0,)) -> int:
    """Returns the error code."""
    topics = [{"name": topic, "parts": [{"index": index, "start": start} for index in partitions]}]
    return error_in(kafka.ask(ALTER_SHARE_OFFSETS, 0, group=group, topics=topics))


def connect_to_leader(ports: Iterable[int], tls: ssl.SSLContext | None = None, token: str = "") -> Connection:
    """Asks the nodes on loopback for the coordinator, which is the leader. Raises OSError if no node names one."""
    def connect(port: int) -> Connection:
        return logged_in(port, tls, token) if tls else Connection(port)
    for port in ports:
        with contextlib.suppress(OSError), connect(port) as kafka:
            found = kafka.ask(FIND_COORDINATOR, 3, key="any")
            if found["error"] == 0:
                return connect(found["port"])
    raise ConnectionError("no node names a leader")


class Worker:
    """A member of a share group, with its share session.

    `connect` returns a connection to the leader. The worker calls it again after a connection has failed, or its node
    no longer leads. `join` and `take` retry through a failover. The other methods make one attempt, and may raise
    OSError. Their keyword arguments replace fields of the request, and `last` is the latest response.
    """

    def __init__(self, connect: Callable[[], Connection], group: str, topics: Sequence[str], member: str = "",
                 version: int = 2) -> None:
        self.connect, self.topics, self.version = connect, list(topics), version
        self.name = {"group": group, "member": member or base64.urlsafe_b64encode(os.urandom(16)).decode()[:22]}
        self.connection: Connection | None = None
        self.generation = self.session_epoch = 0
        self.next_heartbeat = 0.0
        self.assignment: dict[bytes, list[int]] = {}
        self.last: Fields = {}

    def __enter__(self) -> "Worker":
        return self

    def __exit__(self, *_: object) -> None:
        self.disconnect()

    @property
    def kafka(self) -> Connection:
        self.connection = self.connection or self.connect()
        return self.connection

    def disconnect(self) -> None:
        """Drops the connection as a crash would, which ends the session."""
        if self.connection:
            self.connection.close()
        self.connection, self.session_epoch = None, 0

    @contextlib.contextmanager
    def connected(self) -> Iterator[Connection]:
        try:
            yield self.kafka
        except OSError:
            self.disconnect()
            raise

    def heartbeat(self, **changes: Any) -> int:
        """Returns the error code. After the group has fenced or forgotten the member, the next heartbeat rejoins."""
        fields = {**self.name, "generation": self.generation, "names": self.topics, **changes}
        with self.connected() as kafka:
            self.last = response = kafka.ask(SHARE_HEARTBEAT, 1, **fields)
        if response["error"] == 0:
            self.generation = max(response["generation"], 0)
            self.next_heartbeat = time.monotonic() + 1
            if response["assignment"]:
                self.assignment = {topic["id"]: sorted(topic["parts"]) for topic in response["assignment"]["topics"]}
        elif response["error"] in (UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH) and not changes:
            self.generation = 0
        elif response["error"] in (COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR):
            self.disconnect()
        return int(response["error"])

    def join(self) -> "Worker":
        """Returns once each of the worker's topics is assigned."""
        until(lambda: self.heartbeat() == 0 and len(self.assignment) == len(self.topics), "the worker has its topics")
        return self

    def leave(self) -> int:
        return self.heartbeat(generation=-1, names=None)

    def send(self, call: Call, **changes: Any) -> None:
        """Sends a ShareFetch or a ShareAcknowledge with the session's next epoch."""
        fields: Fields = {**self.name, "session_epoch": self.session_epoch, **changes}
        with self.connected() as kafka:
            kafka.send(call, self.version, **fields)
        self.session_epoch = fields["session_epoch"] + 1

    def receive(self) -> Fields:
        with self.connected() as kafka:
            self.last = kafka.receive()
        if error_in(self.last) == NOT_LEADER:
            self.disconnect()
        elif self.last["error"]:
            self.session_epoch = 0
        return self.last

    def ask(self, call: Call, **changes: Any) -> Fields:
        self.send(call, **changes)
        return self.receive()

    def begin_to_fetch(self, max_records: int = 500, max_wait_ms: int = 100, **changes: Any) -> None:
        """Names all assigned partitions. `jobs_in(worker.receive())` completes the fetch."""
        topics = [{"id": topic_id, "parts": [{"index": index} for index in parts]}
                  for topic_id, parts in self.assignment.items()]
        self.send(SHARE_FETCH, max_records=max_records, max_wait_ms=max_wait_ms,
                  **{"mode": RECORD_LIMIT, "topics": topics, **changes})

    def fetch(self, max_records: int = 500, max_wait_ms: int = 100, **changes: Any) -> list[Job]:
        self.begin_to_fetch(max_records, max_wait_ms, **changes)
        return jobs_in(self.receive())

    def poll(self, max_records: int = 500, max_wait_ms: int = 100, **changes: Any) -> list[Job]:
        """Fetches, after a heartbeat if one is due."""
        if time.monotonic() >= self.next_heartbeat:
            self.heartbeat()
        return self.fetch(max_records, max_wait_ms, **changes)

    def take(self, count: int) -> list[Job]:
        """Polls until `count` jobs have been delivered."""
        jobs: list[Job] = []

        def has_all() -> bool:
            jobs.extend(self.poll(count - len(jobs)))
            return len(jobs) >= count
        until(has_all, f"the worker has {count} jobs")
        return jobs

    def acknowledge(self, jobs: Iterable[Job], kind: int = ACCEPT, **changes: Any) -> int:
        """Returns the first error code, or 0 if all acknowledgements are confirmed."""
        fields = {"topics": acknowledgements(jobs, kind), "renews": kind == RENEW, **changes}
        return error_in(self.ask(SHARE_ACKNOWLEDGE, **fields))

    def close(self) -> None:
        """Ends the session, which releases its locks, and leaves the group."""
        if self.session_epoch:
            self.acknowledge([], session_epoch=-1)
        self.leave()
        self.disconnect()
