#!/usr/bin/python3
"""What transactions cost beside three brokers of Apache Kafka, and whether aborts leave the nodes' memory flat. The
client is franz-go, with records of 100 bytes. Needs python3-confluent-kafka, Java, Maven and Go.
"""
import argparse
import contextlib
import json
import pathlib
import statistics
import subprocess
import tempfile
from collections.abc import Callable, Iterator

import rig
import apache_kafka
from client_drivers import go_program
from harness.cluster import Cluster
from transaction_programs import Stage, Streams, make_topic

# Each load has a topic of its name, and these are its kind, producers, partitions and topic settings.
LOADS = {"many": ("small", 100, 3, {}), "one": ("small", 1, 3, {}), "latency": ("latency", 1, 1, {}),
         "flushed": ("latency", 1, 1, {"flush.messages": "1"}), "bulk": ("bulk", 1, 3, {}),
         "plain": ("plain", 1, 3, {})}
ROWS = [("EndTxn to our own append, p50 ms", "ours latency end", "ours latency append", "at most 1.2"),
        ("commit to consumer, p50 ms", "ours latency consumer", "kafka latency consumer", "at most 1"),
        ("  with flush.messages=1 for Kafka's topic", "ours latency consumer", "kafka flushed consumer", "at most 0.5"),
        ("transactions a second, 1 producer", "ours one rate", "kafka one rate", "at least 1.5"),
        ("transactions a second, 100 producers", "ours many rate", "kafka many rate", "at least 1.5"),
        ("records a second, a commit each 100 ms", "ours bulk rate", "kafka bulk rate", "at least 1"),
        ("  to our own without transactions", "ours bulk rate", "ours plain rate", "at least 0.95")]


@contextlib.contextmanager
def three_nodes(programs: pathlib.Path) -> Iterator[tuple[Cluster, str]]:
    with contextlib.closing(Cluster(programs, ["--quiet"])) as cluster:
        yield cluster, ",".join(node.address for node in cluster.start(3))


def load(*words: object) -> dict[str, float]:
    return json.loads(subprocess.check_output([go_program("load"), *map(str, words)], timeout=600))


def tell(what: str, ours: float, other: float, target: str) -> None:
    print(f"{what:<44}{ours:12.2f}{other:12.2f}   ratio {ours / other:.2f}, target {target}", flush=True)


def compare(systems: dict[str, str], given: argparse.Namespace) -> None:
    """The systems take turns, and each figure is the median of its turns."""
    figures: dict[str, list[float]] = {name: [] for row in ROWS for name in row[1:3]}
    runs = [(system, name) for name in LOADS for system in systems
            if any(figure.startswith(f"{system} {name} ") for figure in figures)]
    for system, name in runs:
        make_topic(systems[system], name, *LOADS[name][2:])
    for name, share in (("many", 0.7), ("bulk", 0.1), ("latency", 0.2)):
        load(systems["kafka"], name, *LOADS[name][:2], share * given.warm_up)
    for system, name in runs * given.turns:
        for figure, value in load(systems[system], name, *LOADS[name][:2], given.seconds).items():
            figures.setdefault(f"{system} {name} {figure}", []).append(value)
    for what, ours, other, target in ROWS:
        tell(what, statistics.median(figures[ours]), statistics.median(figures[other]), target)


def pause_of_streams(addresses: str, kill: Callable[[], None]) -> float:
    """Returns the longest time from an input to its committed output, around the kill."""
    with tempfile.TemporaryDirectory() as folder, Stage(addresses, pathlib.Path(folder), 50) as stage:
        streams = Streams(stage, "streams", apache_kafka.VERSION)
        streams.start()
        stage.catch_up()
        stage.catch_up()
        first = len(stage.sent_at)
        kill()
        stage.catch_up(100)
        return max(streams.committed.first_seen[order] - stage.sent_at[order] for order in range(first, first + 100))


def beside_kafka(cluster: Cluster, ours: str, given: argparse.Namespace) -> None:
    with apache_kafka.brokers(3, rig.KAFKA_JVM) as brokers:
        kafka = ",".join(f"127.0.0.1:{port}" for port in brokers)
        compare({"ours": ours, "kafka": kafka}, given)
        # Each broker leads one of the three partitions of every topic.
        theirs = pause_of_streams(kafka, brokers[min(brokers)].kill)
    tell("pause of Streams at a kill of the leader, s",
         pause_of_streams(ours, lambda: cluster.wait_for_leader().kill()), theirs, "at most 0.25")


def cpu_ns_per_record(cluster: Cluster, addresses: str) -> float:
    before_s = rig.cpu_s(cluster.nodes)
    records = load(addresses, "plain", "plain", 1, 0.3)["records"]
    return 1e9 * (rig.cpu_s(cluster.nodes) - before_s) / records


def beside_former(cluster: Cluster, ours: str, given: argparse.Namespace) -> None:
    if not given.former_bin:
        print("CPU time without transactions is not measured: it needs --former-bin")
        return
    with three_nodes(given.former_bin) as (former, theirs):
        make_topic(ours, "plain")
        make_topic(theirs, "plain")
        turns = [(cpu_ns_per_record(cluster, ours), cpu_ns_per_record(former, theirs)) for _ in range(6 * given.turns)]
    now, before = (statistics.mean(times) for times in zip(*turns))
    tell("CPU ns a plain record, to the former build", now, before, "at most 1.02")


def aborts(cluster: Cluster, ours: str, given: argparse.Namespace) -> None:
    make_topic(ours, "aborts")
    for tenth in range(1, 11):
        rate = load(ours, "aborts", "aborts", 100, given.aborts // 1000)["rate"]
        print(f"{tenth * given.aborts // 10:8} aborts, {rate:.0f} a second; resident MiB:",
              *(rig.resident_kib(node) // 1024 for node in cluster.nodes), flush=True)


def main() -> None:
    parts = {"figures": beside_kafka, "cpu": beside_former, "aborts": aborts}
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", nargs="+", choices=parts, default=list(parts), help="the parts")
    parser.add_argument("--turns", type=int, default=3, help="of each load")
    parser.add_argument("--seconds", type=float, default=1.5, help="of a turn")
    parser.add_argument("--warm-up", type=float, default=30, help="seconds in which Java compiles Kafka")
    parser.add_argument("--aborts", type=int, default=1_000_000, help="a multiple of 1,000")
    parser.add_argument("--former-bin", type=pathlib.Path, help="the folder of another build to compare with")
    given = parser.parse_args()
    for part in given.only:
        with three_nodes(given.bin) as (cluster, addresses):
            parts[part](cluster, addresses, given)


if __name__ == "__main__":
    main()
