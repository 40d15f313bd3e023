#!/usr/bin/python3
"""Writes each key of a compacted partition about three times, and checks that exactly the last values remain. Then
passes a topic with a retention of 5 s through three nodes, beside one that stays. Prints memory, disk use and times.
Needs kcat and python3-confluent-kafka, and for --kafka also Java and Maven.
"""
import argparse
import array
import contextlib
import dataclasses
import pathlib
import random
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from confluent_kafka.admin import AdminClient, ConfigResource

import rig
import apache_kafka
from archive_test import MIB, files
from harness.cluster import Cluster, Node
from metrics_test import value
from transaction_programs import make_topic, settings_for

SEGMENT_BYTES = 64 * MIB
# By default Kafka waits for minutes, and both systems leave the newest GiB alone. These settings remove the delays.
KAFKA_SETTINGS = (f"log.segment.bytes={SEGMENT_BYTES}", "log.retention.check.interval.ms=500",
                  "log.cleaner.backoff.ms=500", "log.segment.delete.delay.ms=0", "log.initial.task.delay.ms=0")
NODE_FLAGS = (*rig.PATIENT, "--replay-bytes", "0")
STEADY_S, TIMEOUT_S = 15, 900


@dataclasses.dataclass
class System:
    addresses: str
    pids: list[int]
    data: pathlib.Path
    leader: Node | None = None  # None for Kafka

    def kcat(self, topic: str, *words: str, stdin: bytes = b"") -> bytes:
        return subprocess.check_output(["kcat", "-q", "-b", self.addresses, "-t", topic, "-p", "0", *words],
                                       input=stdin, timeout=TIMEOUT_S)

    def produce(self, topic: str, *words: str, stdin: bytes = b"") -> None:
        self.kcat(topic, "-P", "-X", "enable.idempotence=true", *words, stdin=stdin)

    def disk_mib(self) -> int:
        """Returns the space that one node takes. du's status is ignored, since files vanish while it runs."""
        return int(subprocess.run(["du", "-sm", self.data], capture_output=True).stdout.split()[0])


@contextlib.contextmanager
def bellwether(programs: pathlib.Path) -> Iterator[System]:
    with contextlib.closing(Cluster(programs, NODE_FLAGS)) as cluster:
        nodes = cluster.start(3)
        leader = cluster.wait_until_whole()
        yield System(",".join(node.address for node in nodes), [leader.process.pid], leader.data, leader)
        assert cluster.wait_for_leader() is leader, "the leader has changed, so the figures do not count"


@contextlib.contextmanager
def kafka() -> Iterator[System]:
    with apache_kafka.brokers(3, rig.KAFKA_JVM, KAFKA_SETTINGS) as brokers:
        # A broker's last argument is the file N.properties, which lies beside its folder N.
        data = pathlib.Path(brokers[min(brokers)].args[-1]).with_suffix("")
        yield System(",".join(f"127.0.0.1:{port}" for port in brokers), [one.pid for one in brokers.values()], data)


@contextlib.contextmanager
def sampled(measure: Callable[[], float]) -> Iterator[list[float]]:
    samples, done = [measure()], threading.Event()

    def sample() -> None:
        while not done.wait(0.5):
            samples.append(measure())
    thread = threading.Thread(target=sample)
    thread.start()
    try:
        yield samples
    finally:
        done.set()
        thread.join()


def tell_disk(system: System, samples: list[float], loaded_at: float) -> None:
    """Waits until the disk use has stopped falling."""
    size, fell_at = system.disk_mib(), time.monotonic()
    while time.monotonic() < fell_at + STEADY_S:
        time.sleep(0.5)
        before, size = size, system.disk_mib()
        if size < before - 1:
            fell_at = time.monotonic()
    print(f"  disk: at most {max(samples)} MiB, and {size} MiB from {fell_at - loaded_at:.1f} s after the load")


def write_records(path: str, keys: int) -> "array.array[int]":
    """Writes each key once and then random keys, with the offset as the value. Returns the last offset of each key."""
    last, dice = array.array("q", [0]) * (keys + 1), random.Random(1)
    with open(path, "wb") as file:
        for offset in range(3 * keys + 2):
            # The last two records have a key of their own. Compaction has finished when the first of them is gone.
            key = offset if offset < keys else int(dice.random() * keys) if offset < 3 * keys else keys
            last[key] = offset
            file.write(b"%010d:%040d\n" % (key, offset))
    return last


def compact_the_rest(system: System, obsolete_offset: int) -> None:
    admin = AdminClient(settings_for(system.addresses))
    topic = ConfigResource("topic", "users", {"cleanup.policy": "compact", "max.compaction.lag.ms": "500"})
    admin.alter_configs([topic])[topic].result()
    deadline = time.monotonic() + TIMEOUT_S
    while int(system.kcat("users", "-C", "-o", str(obsolete_offset), "-c", "1", "-f", "%o")) == obsolete_offset:
        assert time.monotonic() < deadline, "compaction does not finish"
        time.sleep(0.5)
        if not system.leader:
            # Kafka compacts only closed segments, and an append closes one that is older than the lag.
            system.produce("users", "-K:", stdin=b"roll:1\n")


def compaction(system: System, given: argparse.Namespace) -> None:
    make_topic(system.addresses, "users", 1, {"cleanup.policy": "compact", "segment.bytes": str(SEGMENT_BYTES)})
    leader = system.leader

    def live_mib() -> float:
        return value(leader, 'bellwether_log_live_bytes{log="users"}') / MIB if leader else 0
    with tempfile.NamedTemporaryFile() as records, sampled(system.disk_mib) as disk, sampled(live_mib) as live:
        last = write_records(records.name, given.keys)
        began = time.monotonic()
        if not given.paced:
            system.produce("users", "-K:", "-l", records.name)
        while given.paced and (lines := records.read(4 * MIB) + records.readline()):
            system.produce("users", "-K:", stdin=lines)
            time.sleep(max(0, began + records.tell() / MIB / given.rate - time.monotonic()))
        loaded_at = time.monotonic()
        compact_the_rest(system, 3 * given.keys)
        print(f"  {given.keys} keys: produced in {loaded_at - began:.1f} s, "
              f"compacted {time.monotonic() - loaded_at:.1f} s later")
        tell_disk(system, disk, loaded_at)
    print(f"  peak memory: {max(map(rig.peak_mib, system.pids))} MiB")
    if leader:
        produced = value(leader, "bellwether_appended_bytes_total")
        # No metric counts the copies, so they are taken to be the rest of all segments, including the unused space.
        copied = int(files(leader, "segment")[-1].stem) * SEGMENT_BYTES - produced
        print(f"  partition: at most {max(live):.0f} MiB, {max(live) / live[-1]:.2f} times its final copy; "
              f"copied at most {copied / produced:.2f} times the {produced / MIB:.0f} MiB produced")
    read = system.kcat("users", "-C", "-e", "-c", str(len(last)), "-X", "queued.min.messages=1000000",
                       "-f", "%o %k %s\n").splitlines()
    for line in read:
        offset, key, number = map(int, line.split())
        assert offset == number == last[key], line
        last[key] = -1
    assert max(last) == -1, "keys are missing"
    print("  each key has exactly its last value")


def retention(system: System, given: argparse.Namespace) -> None:
    make_topic(system.addresses, "kept", 1, {"retention.ms": "-1"})
    make_topic(system.addresses, "passing", 1, {"retention.ms": "5000"})
    one_mib, turns = (b"x" * 1023 + b"\n") * 1024, given.mib // 20
    began = time.monotonic()
    with sampled(system.disk_mib) as disk:
        for turn in range(turns):
            time.sleep(max(0, began + 20 * turn / given.rate - time.monotonic()))
            system.produce("kept", stdin=one_mib)
            system.produce("passing", stdin=19 * one_mib)
        print(f"  {19 * turns} MiB that expire and {turns} MiB that stay: produced in {time.monotonic() - began:.1f} s")
        tell_disk(system, disk, time.monotonic())
    assert system.kcat("kept", "-C", "-e") == turns * one_mib, "messages are missing"


def main() -> None:
    parts = {"compaction": compaction, "retention": retention}
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", nargs="+", choices=parts, default=list(parts), help="the parts")
    parser.add_argument("--keys", type=int, default=10_000_000, help="of the compacted partition")
    parser.add_argument("--mib", type=int, default=600, help="appended in the second part")
    parser.add_argument("--rate", type=int, default=30, help="MiB a second in the second part")
    parser.add_argument("--paced", action="store_true", help="apply --rate to the first part, too")
    parser.add_argument("--kafka", action="store_true", help="repeat each part with three brokers of Apache Kafka")
    given = parser.parse_args()
    for part in given.only:
        for name, cluster in [("Bellwether", bellwether(given.bin))] + [("Kafka", kafka())] * given.kafka:
            print(name, flush=True)
            with cluster as system:
                parts[part](system, given)


if __name__ == "__main__":
    main()
