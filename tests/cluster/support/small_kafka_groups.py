"""The calls of Kafka's groups for small_kafka.py, and a member that makes them one at a time."""
import struct
from collections.abc import Sequence
from typing import Any

from harness.waiting import until
from small_kafka import Call, Connection, Fields

FIND_COORDINATOR = Call(10, 3, "key:string@0-3 kind:int8@1 keys:[string]@4", """
    throttle:int32@1 error:int16@0-3 message:string@1-3 id:int32@0-3 host:string@0-3 port:int32@0-3
    coordinators:[key:string id:int32 host:string port:int32 error:int16 message:string]@4""")
JOIN_GROUP = Call(11, 6, """
    group:string session_ms:int32=600000 rebalance_ms:int32@1=600000 member:string instance:string@5=null kind:string
    protocols:[name:string subscription:bytes] reason:string@8=null""", """
    throttle:int32@2 error:int16 generation:int32 kind:string@7 protocol:string leader:string skips:bool@9 member:string
    members:[member:string instance:string@5 subscription:bytes]""")
SYNC_GROUP = Call(14, 4, """
    group:string generation:int32 member:string instance:string@3=null kind:string@5=null protocol:string@5=null
    assignments:[member:string assignment:bytes]""",
                  "throttle:int32@1 error:int16 kind:string@5 protocol:string@5 assignment:bytes")
HEARTBEAT = Call(12, 4, "group:string generation:int32 member:string instance:string@3=null",
                 "throttle:int32@1 error:int16")
LEAVE_GROUP = Call(13, 4, """
    group:string member:string@0-2 members:[member:string instance:string=null reason:string@5=null]@3""",
                   "throttle:int32@1 error:int16 members:[member:string instance:string error:int16]@3")
OFFSET_COMMIT = Call(8, 8, """
    group:string generation:int32=-1 member:string instance:string@7=null retention_ms:int64@2-4=-1
    topics:[name:string@0-9 id:uuid@10
            parts:[index:int32 offset:int64 epoch:int32@6=-1 time:int64@1-1=-1 text:string=null]]""",
                     "throttle:int32@3 topics:[name:string@0-9 id:uuid@10 parts:[index:int32 error:int16]]")
PLACES = "topics:[name:string parts:[index:int32 offset:int64 epoch:int32@5 text:string error:int16]]"
OFFSET_FETCH = Call(9, 6, """
    group:string@0-7 topics:[name:string parts:[int32]]@0-7=null
    groups:[group:string member:string@9=null generation:int32@9=-1 topics:[name:string parts:[int32]]=null]@8
    stable:bool@7""",
                    f"throttle:int32@3 {PLACES}@0-7 error:int16@2-7 groups:[group:string {PLACES} error:int16]@8")
OFFSET_DELETE = Call(47, 99, "group:string topics:[name:string parts:[index:int32]]",
                     "error:int16 throttle:int32 topics:[name:string parts:[index:int32 error:int16]]")
DESCRIBE_GROUPS = Call(15, 5, "groups:[string] with_rights:bool@3", """
    throttle:int32@1
    groups:[error:int16 group:string state:string kind:string protocol:string
            members:[member:string instance:string@4 client:string host:string subscription:bytes assignment:bytes]
            rights:int32@3]""")
LIST_GROUPS = Call(16, 3, "states:[string]@4 types:[string]@5",
                   "throttle:int32@1 error:int16 groups:[group:string kind:string state:string@4 type:string@5]")
DELETE_GROUPS = Call(42, 2, "groups:[string]", "throttle:int32 groups:[group:string error:int16]")
# The member epoch is called `generation`, as in the requests that commit offsets.
CONSUMER_HEARTBEAT = Call(68, 0, """
    group:string member:string generation:int32 instance:string=null rack:string=null rebalance_ms:int32=-1
    names:[string]=null regex:string=null assignor:string=null report:[id:uuid parts:[int32]]=null""", """
    throttle:int32 error:int16 message:string member:string generation:int32 interval_ms:int32
    assignment:[topics:[id:uuid parts:[int32]]]=optional""")
# A nested struct ends with the count of its tagged fields.
ASSIGNED = "[id:uuid name:string parts:[int32]] tags:int8"
CONSUMER_DESCRIBE = Call(69, 0, "groups:[string] with_rights:bool", f"""
    throttle:int32
    groups:[error:int16 message:string group:string state:string epoch:int32 target_epoch:int32 assignor:string
            members:[member:string instance:string rack:string epoch:int32 client:string host:string names:[string]
                     regex:string assigned:{ASSIGNED} target:{ASSIGNED} type:int8@1]
            rights:int32]""")

MEMBER_ID_REQUIRED = 79


def subscription(*logs: str) -> bytes:
    names = b"".join(struct.pack(">h", len(name)) + name.encode() for name in logs)
    return struct.pack(">hi", 0, len(logs)) + names + struct.pack(">i", -1)


def codes_in(answer: Fields) -> list[int]:
    return [part["error"] for topic in answer["topics"] for part in topic["parts"]]


def commit(kafka: Connection, group: str, log: str, offset: int, version: int = 8, part: int = 0,
           text: str | None = None, **member: Any) -> int:
    """Returns the error code."""
    topics = [{"name": log, "parts": [{"index": part, "offset": offset, "text": text}]}]
    return codes_in(kafka.ask(OFFSET_COMMIT, version, group=group, topics=topics, **member))[0]


def places(kafka: Connection, group: str) -> dict[tuple[str, int], int]:
    answer = kafka.ask(OFFSET_FETCH, 7, group=group)
    assert answer["error"] == 0, answer
    return {(topic["name"], part["index"]): part["offset"] for topic in answer["topics"] for part in topic["parts"]}


class Member:
    """Each call uses `version`, or its last one if that is lower."""

    def __init__(self, kafka: Connection, group: str, logs: Sequence[str], version: int = 9, **terms: Any) -> None:
        self.kafka, self.version = kafka, version
        self.name = {"group": group, "member": "", "generation": -1}
        protocols = [{"name": "range", "subscription": subscription(*logs)}]
        self.terms = {"kind": "consumer", "protocols": protocols, **terms}
        self.members: list[str] = []

    def begin_to_join(self) -> None:
        fields = {"group": self.name["group"], **self.terms}
        if self.version >= 4 and not self.name["member"] and "instance" not in self.terms:
            first = self.kafka.ask(JOIN_GROUP, self.version, **fields)
            assert first["error"] == MEMBER_ID_REQUIRED, first
            self.name["member"] = first["member"]
        self.kafka.send(JOIN_GROUP, self.version, member=self.name["member"], **fields)

    def joined(self) -> Fields:
        answer = self.kafka.receive()
        assert answer["error"] == 0, answer
        self.name.update(member=answer["member"], generation=answer["generation"])
        self.members = [member["member"] for member in answer["members"]]
        return answer

    def sync(self) -> Fields:
        """The group's leader gives each member its own id to read."""
        assignments = [{"member": member, "assignment": member.encode()} for member in self.members]
        return self.kafka.ask(SYNC_GROUP, min(self.version, 5), assignments=assignments, **self.name)

    def join_alone(self) -> "Member":
        self.begin_to_join()
        self.joined()
        answer = self.sync()
        assert answer["error"] == 0, answer
        return self

    def heartbeat(self) -> int:
        return int(self.kafka.ask(HEARTBEAT, min(self.version, 4), **self.name)["error"])

    def leave(self) -> Fields:
        member = self.name["member"]
        return self.kafka.ask(LEAVE_GROUP, min(self.version, 5), group=self.name["group"], member=member,
                              members=[{"member": member}])


class Consumer:
    """A member of the consumer protocol, which at once reads whatever it is assigned."""

    def __init__(self, kafka: Connection, group: str, member: str, instance: str | None = None, **terms: Any) -> None:
        self.kafka, self.terms = kafka, {"rebalance_ms": 600_000, **terms}
        self.name: Fields = {"group": group, "member": member, "generation": 0, "instance": instance}
        self.topics: list[Fields] = []

    def send(self, **changes: Any) -> None:
        self.kafka.send(CONSUMER_HEARTBEAT, 1, **{**self.name, **self.terms, "report": self.topics, **changes})

    def receive(self) -> Fields:
        response = self.kafka.receive()
        if response["error"] == 0:
            self.name = {**self.name, "generation": response["generation"]}
            self.topics = response["assignment"]["topics"] if response["assignment"] else self.topics
        return {"error": response["error"], "parts": self.parts()}

    def heartbeat(self, **changes: Any) -> Fields:
        self.send(**changes)
        return self.receive()

    def parts(self) -> list[int]:
        return sorted(part for topic in self.topics for part in topic["parts"])

    def wait_for(self, count: int) -> "Consumer":
        """Returns once the member has so many partitions, and has reported them."""
        until(lambda: len(self.heartbeat()["parts"]) == count, f"{self.name['member']} has {count} partitions")
        assert self.heartbeat()["error"] == 0
        return self
