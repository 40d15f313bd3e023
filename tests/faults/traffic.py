"""The load of --link-mbit: producers and backlog readers fill the links, while other clients renew their leases."""
import dataclasses
import json
import statistics
import time
from typing import Any

from clients import Client
from harness.cluster import Cluster
from harness.waiting import until
from http_clients import HttpClient
from kafka_test import one_part, part_in
from small_kafka import FETCH, LIST_OFFSETS, Connection

TOPIC = "bulk"
# These limits bound the disk space of a long run, and the time in which a new member catches up.
NODE_FLAGS = ("--quiet", "--replay-bytes", "128M")
TOPIC_FLAGS = ("--partitions", "1", "--retention-bytes", "64M")
MESSAGE_BYTES = [100_000] * 10 + [1_000_000] * 20 + [8_000_000]
EARLIEST, LATEST = -2, -1
TTL_S = 10
CALM_S = 5
RENEWAL_MAX_S = 3


class BulkProducer(HttpClient):
    moved_bytes = 0

    def step(self) -> None:
        message = self.random.randbytes(self.random.choice(MESSAGE_BYTES))
        try:
            status, _ = self.post(f"/v1/topics/{TOPIC}/messages", message, {})
        except OSError:
            status = None
        if status == 200:
            self.moved_bytes += len(message)
        else:
            self.close()
            self.stopped.wait(0.2)


class BreakableConnection(Connection):
    def receive_frame(self) -> bytes | None:
        """Returns None also if the node dies in the middle of a response."""
        length = int.from_bytes(self.input.read(4), "big")
        frame = self.input.read(length)
        return frame if 0 < length == len(frame) else None


class BacklogReader(Client):
    """Fetches old batches as fast as it can, and tries another member after any error."""
    every_s = 0.2
    moved_bytes = 0

    def step(self) -> None:
        host, port = self.anyone().split(":")
        try:
            with BreakableConnection(int(port), host) as kafka:
                while not self.stopped.is_set() and self.fetch(kafka):
                    pass
        except OSError:
            pass

    def fetch(self, kafka: Connection) -> bool:
        first, end = (part_in(kafka.ask(LIST_OFFSETS, 7, topics=one_part(TOPIC, time=which)))["offset"]
                      for which in (EARLIEST, LATEST))
        if not 0 <= first < end:
            return False
        wanted = one_part(TOPIC, offset=self.random.randrange(first, end), max_bytes=1 << 20)
        records = part_in(kafka.ask(FETCH, 12, topics=wanted))["records"]
        self.moved_bytes += len(records or b"")
        return bool(records)


@dataclasses.dataclass(frozen=True)
class Renewal:
    asked: float
    seconds: float
    succeeded: bool


class LeaseHolder(HttpClient):
    """Renews an etcd lease. Faults may let the lease expire, but never within the TTL after a successful renewal."""
    every_s = 0.2

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.lease: str | None = None
        self.valid_until = 0.0
        self.renewals: list[Renewal] = []

    def step(self) -> None:
        asked = time.monotonic()
        response = self.call("keepalive", {"ID": self.lease}) if self.lease else self.call("grant", {"TTL": TTL_S})
        now = time.monotonic()
        succeeded = int(response.get("TTL", 0)) > 0
        self.renewals.append(Renewal(asked, now - asked, succeeded))
        if succeeded:
            self.lease, self.valid_until = response["ID"], asked + TTL_S
        elif "ID" in response:
            assert now >= self.valid_until, f"the lease {self.lease} expired {self.valid_until - now:.1f} s early"
            self.lease = None
        else:
            self.close()

    def call(self, name: str, request: dict[str, Any]) -> dict[str, Any]:
        try:
            status, body = self.post(f"/v3/lease/{name}", json.dumps(request), {})
        except OSError:
            return {}
        response = json.loads(body) if status == 200 else {}
        return dict(response.get("result", response))


class Traffic:
    def __init__(self, cluster: Cluster, seed: int, readers: int) -> None:
        until(lambda: cluster.ctl("topic", TOPIC, *TOPIC_FLAGS).returncode == 0, "the topic is created")
        self.producers = [BulkProducer(f"bulk{number}", cluster.nodes, seed) for number in range(2)]
        self.readers = [BacklogReader(f"backlog{number}", cluster.nodes, seed) for number in range(readers)]
        self.holders = [LeaseHolder(f"lease{number}", cluster.nodes, seed) for number in range(3)]
        self.clients = [*self.producers, *self.readers, *self.holders]
        self.calm_renewals: list[Renewal] = []

    def check_renewals(self, judges_times: bool) -> list[str]:
        """Watches the healed cluster under the full load, and returns what is wrong."""
        self.wait_for_renewals(time.monotonic())
        began = time.monotonic()
        self.wait_for_renewals(began + CALM_S)
        renewals = [one for holder in self.holders for one in holder.renewals if one.asked >= began]
        self.calm_renewals += renewals
        return [f"without a fault, a lease renewal {'took' if one.succeeded else 'failed after'} {one.seconds:.1f} s"
                for one in renewals if not one.succeeded or (judges_times and one.seconds > RENEWAL_MAX_S)]

    def wait_for_renewals(self, after: float) -> None:
        until(lambda: all(holder.failure or any(one.succeeded and one.asked > after for one in holder.renewals[-50:])
                          for holder in self.holders), "all leases are renewed")

    def check_load(self) -> list[str]:
        """A run whose load never got through has not tested the links."""
        return [f"the {name} have moved no data"
                for name, clients in (("producers", self.producers), ("backlog readers", self.readers))
                if clients and not any(client.moved_bytes for client in clients)]

    def summary(self) -> str:
        renewals = [one for holder in self.holders for one in holder.renewals]
        calm = [one.seconds for one in self.calm_renewals] or [0.0]
        return (f"{sum(one.moved_bytes for one in self.producers) / 1e6:.0f} MB produced, "
                f"{sum(one.moved_bytes for one in self.readers) / 1e6:.0f} MB of backlog read; "
                f"{sum(not one.succeeded for one in renewals)} of {len(renewals)} lease renewals failed; "
                f"without faults, the median took {statistics.median(calm):.2f} s and the longest {max(calm):.2f} s")
