"""The calls of Kafka's transactions for small_kafka.py, and a producer that makes them one at a time."""
from collections.abc import Iterable, Sequence
from typing import Any

from small_kafka import INIT_PRODUCER_ID, PRODUCE, Call, Connection, Fields, batch
from small_kafka_groups import codes_in

TRANSACTIONAL, CONTROL = 16, 32

PRODUCER = "transaction:string producer:int64 epoch:int16"
PARTITION_ERRORS = "throttle:int32 topics:[name:string parts:[index:int32 error:int16]]"
ADD_PARTITIONS_TO_TXN = Call(24, 3, f"{PRODUCER} topics:[name:string parts:[int32]]", PARTITION_ERRORS)
ADD_OFFSETS_TO_TXN = Call(25, 3, f"{PRODUCER} group:string", "throttle:int32 error:int16")
END_TXN = Call(26, 3, f"{PRODUCER} commits:bool", "throttle:int32 error:int16 producer:int64@5 epoch:int16@5")
TXN_OFFSET_COMMIT = Call(28, 3, """
    transaction:string group:string producer:int64 epoch:int16 generation:int32@3=-1 member:string@3
    instance:string@3=null topics:[name:string parts:[index:int32 offset:int64 epoch:int32@2=-1 text:string=null]]""",
                         PARTITION_ERRORS)
DESCRIBE_PRODUCERS = Call(61, 0, "topics:[name:string parts:[int32]]", """
    throttle:int32
    topics:[name:string parts:[index:int32 error:int16 message:string
                               producers:[producer:int64 epoch:int32 sequence:int32 time:int64 coordinator:int32
                                          first:int64]]]""")
DESCRIBE_TRANSACTIONS = Call(65, 0, "ids:[string]", """
    throttle:int32
    transactions:[error:int16 id:string state:string timeout_ms:int32 start:int64 producer:int64 epoch:int16
                  topics:[name:string parts:[int32]]]""")
LIST_TRANSACTIONS = Call(66, 0, "states:[string] producers:[int64] older_ms:int64@1=-1", """
    throttle:int32 error:int16 unknown_states:[string] transactions:[id:string producer:int64 state:string]""")


class Transactor:
    """A transactional producer. With `version` 2 it follows KIP-890. Its requests return their error codes."""

    def __init__(self, kafka: Connection, transactional_id: str, version: int = 2, timeout_ms: int = 600_000) -> None:
        self.kafka, self.version, self.timeout_ms = kafka, version, timeout_ms
        self.name: Fields = {"transaction": transactional_id, "producer": -1, "epoch": -1}
        self.sequences: dict[tuple[str, int], int] = {}
        code = self.init()
        assert code == 0, code

    def follow(self, response: Fields) -> int:
        if response["error"] == 0 and "producer" in response:
            self.name = {**self.name, "producer": response["producer"], "epoch": response["epoch"]}
            self.sequences = {}
        return int(response["error"])

    def init(self) -> int:
        return self.follow(self.kafka.ask(INIT_PRODUCER_ID, 5, timeout_ms=self.timeout_ms, **self.name))

    def add(self, topic: str, partitions: Iterable[int] = (0,)) -> list[int]:
        topics = [{"name": topic, "parts": list(partitions)}]
        return codes_in(self.kafka.ask(ADD_PARTITIONS_TO_TXN, 3, topics=topics, **self.name))

    def send(self, topic: str, values: Sequence[bytes], partitions: Iterable[int] = (0,)) -> None:
        """Sends a batch to each partition, without waiting for the response."""
        parts = [{"index": index, "records": batch(values, self.name["producer"], self.name["epoch"],
                                                   self.sequences.get((topic, index), 0), attributes=TRANSACTIONAL)}
                 for index in partitions]
        self.kafka.send(PRODUCE, 12 if self.version == 2 else 11, transaction=self.name["transaction"],
                        topics=[{"name": topic, "parts": parts}])

    def produce(self, topic: str, values: Sequence[bytes], partitions: Iterable[int] = (0,)) -> int:
        self.send(topic, values, partitions)
        response = self.kafka.receive()
        for part in response["topics"][0]["parts"]:
            if part["error"] == 0:
                self.sequences[topic, part["index"]] = self.sequences.get((topic, part["index"]), 0) + len(values)
        return max(codes_in(response), key=abs)

    def stage(self, group: str, topic: str, offset: int, /, **member: Any) -> int:
        topics = [{"name": topic, "parts": [{"offset": offset}]}]
        fields = {"group": group, "topics": topics, **self.name, **member}
        return codes_in(self.kafka.ask(TXN_OFFSET_COMMIT, 5 if self.version == 2 else 4, **fields))[0]

    def end(self, commits: bool) -> int:
        return self.follow(self.kafka.ask(END_TXN, 5 if self.version == 2 else 4, commits=commits, **self.name))
