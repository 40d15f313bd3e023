"""What the tests of share groups beside other features have in common."""
import json
import time
from collections.abc import Iterable, Mapping
from typing import Any

from case import ClusterTest
from harness.cluster import Node
from harness.waiting import until
from kafka_test import one_part, part_in
from logs_restored_test import call
from small_kafka import PRODUCE, Call, Connection, Fields, batch
from small_kafka_admin import CREATE_TOPICS
from small_kafka_share import EARLIEST, Job, Worker, configure, error_in, share_offsets

# No lock expires during a test, however slow the machine is.
LONG_LOCKS = {"share.record.lock.duration.ms": 3_600_000}


def values_of(jobs: Iterable[Job]) -> list[bytes | None]:
    return [job.value for job in jobs]


def attempts_of(jobs: Iterable[Job]) -> dict[bytes | None, int]:
    return {job.value: job.attempt for job in jobs}


class QueueTest(ClusterTest):
    """The topic and the share group are both called `name`, which differs for each test."""

    @property
    def name(self) -> str:
        return self.id().rpartition(".test_")[2]

    def connect(self, node: Node | None = None) -> Connection:
        host, port = (node or self.cluster.wait_until_serving()).address.split(":")
        return self.enterContext(Connection(int(port), host))

    def ask(self, request: Call, version: int, /, **fields: Any) -> Fields:
        with self.connect() as kafka:
            return kafka.ask(request, version, **fields)

    def request(self, method: str, path: str, **body: Any) -> list[Fields]:
        return call(self.cluster.wait_until_serving(), method, path, json.dumps(body) if body else "")

    def create_topic(self, name: str, partitions: int = 1, configs: Mapping[str, str] | None = None) -> None:
        settings = [{"name": config, "value": value} for config, value in (configs or {}).items()]
        response = self.ask(CREATE_TOPICS, 5, topics=[{"name": name, "parts": partitions, "settings": settings}])
        self.assertEqual(0, response["topics"][0]["error"], response)

    def configure(self, configs: Mapping[str, object]) -> None:
        with self.connect() as kafka:
            self.assertEqual(0, configure(kafka, self.name, configs))

    def create_queue(self, configs: Mapping[str, object] | None = None, partitions: int = 1) -> Worker:
        """Returns the first worker."""
        self.create_topic(self.name, partitions)
        self.configure({**EARLIEST, **LONG_LOCKS, **(configs or {})})
        return self.worker().join()

    def enable_dead_letters(self) -> None:
        self.create_topic(f"{self.name}.dead", configs={"errors.deadletterqueue.group.enable": "true"})
        self.configure({"errors.deadletterqueue.topic.name": f"{self.name}.dead",
                        "errors.deadletterqueue.copy.record.enable": "true"})

    def dead_letters(self) -> list[str | None]:
        return [line["message"] for line in self.request("GET", f"topics/{self.name}.dead/messages")]

    def worker(self, node: Node | None = None) -> Worker:
        return self.enterContext(Worker(lambda: self.connect(node), self.name, [self.name]))

    def produce(self, *values: bytes, partition: int = 0, keys: Iterable[bytes] = ()) -> int:
        """Appends one batch, and returns its first offset."""
        records = batch(values, keys=list(keys), time_ms=time.time_ns() // 1_000_000)
        part = part_in(self.ask(PRODUCE, 9, topics=one_part(self.name, index=partition, records=records)))
        self.assertEqual(0, part["error"], part)
        return int(part["offset"])

    def described(self, field: str) -> int:
        """Returns the `start` or the `lag` of the first partition."""
        with self.connect() as kafka:
            return share_offsets(kafka, self.name, field)[self.name, 0]

    def assert_gets_nothing(self, worker: Worker) -> None:
        self.assertEqual(([], 0), (worker.poll(), error_in(worker.last)))

    def wait_for_start(self, start: int, worker: Worker) -> None:
        """The worker fetches meanwhile, since only a read shows that an offset has no record (QU8)."""
        def has_moved() -> bool:
            self.assert_gets_nothing(worker)
            return self.described("start") == start
        until(has_moved, f"the group's start is {start}")
