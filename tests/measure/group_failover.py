#!/usr/bin/env python3
"""What Kafka's clients see when the master is killed again and again. Two idempotent producers of librdkafka write to
a log, a group of three consumers reads it, and so does `bellwetherctl tail`. The program fails unless each message is
in the log once and was handled at least once. A pause is the longest time around a kill in which a reader got no
message."""
import collections
import contextlib
import dataclasses
import statistics
import time

import rig
from harness.cluster import Cluster
from harness.waiting import until
from kafka_programs import Program, make_log, wait_until_shared

LOG, PARTS = "orders", 6


@dataclasses.dataclass
class Figures:
    messages: int
    handled_again: int
    # So often a consumer was given parts after the group had settled.
    assignments: int
    # These lists have the pause of each kill, in seconds. The first one has that of the consumer that waited longest.
    consumer_pauses: list[float]
    native_pauses: list[float]


def wait_for_messages(readers: list[Program]) -> None:
    """Waits until each reader has got a message a second from now, when all that was under way before has arrived."""
    since = time.monotonic() + 1
    until(lambda: all(reader.lines and reader.lines[-1][0] > since for reader in readers), "all readers get messages")


def pause_of(reader: Program, began: float) -> float:
    times = [when for when, _ in reader.lines[:]]
    return max(later - earlier for earlier, later in zip(times, times[1:]) if later > began)


def count_assignments(consumers: list[Program]) -> int:
    return sum(words[0] == "got" for consumer in consumers for _, words in consumer.lines[:])


def check_log(cluster: Cluster, stored: list[str]) -> None:
    cluster.wait_until_whole(len(cluster.nodes))
    for node in cluster.nodes:
        found = collections.Counter(cluster.ctl("tail", "--topic", LOG, at=node).stdout.decode().split())
        wanted = collections.Counter(stored)
        lacking, surplus = list(wanted - found), list(found - wanted)
        assert not lacking and not surplus, f"{node.name} lacks {lacking[:9]}, and has {surplus[:9]} too often"


def measure(cluster: Cluster, kills: int, strategy: str = "range") -> Figures:
    """Starts three nodes in an empty cluster."""
    cluster.start(3)
    make_log(cluster, LOG, PARTS)
    consumers = [Program.of_kafka(cluster, strategy, LOG, "billing") for _ in range(3)]
    native = Program(cluster, [cluster.program("bellwetherctl"), "tail", "--topic", LOG, "--follow",
                               "--clusterip", ",".join(node.address for node in cluster.nodes)])
    wait_until_shared(consumers, PARTS)
    settled = count_assignments(consumers)
    producers = [Program.of_kafka(cluster, "producer", LOG, name) for name in ("left", "right")]
    consumer_pauses, native_pauses = [], []
    wait_for_messages([*consumers, native])
    for _ in range(kills):
        master = cluster.wait_until_whole(3)
        began = time.monotonic()
        master.kill()
        wait_for_messages([*consumers, native, *producers])
        consumer_pauses.append(max(pause_of(consumer, began) for consumer in consumers))
        native_pauses.append(pause_of(native, began))
        master.start()
    for producer in producers:
        producer.end()
        assert not producer.said("failed"), producer.stderr.read_text()
    stored = [message for producer in producers for message in producer.said("stored")]

    def handled() -> list[str]:
        return [message for consumer in consumers for message in consumer.said("handled")]
    until(lambda: set(handled()) == set(stored), "the group has handled every message")
    figures = Figures(len(stored), len(handled()) - len(stored), count_assignments(consumers) - settled,
                      consumer_pauses, native_pauses)
    for consumer in consumers:
        consumer.end()
    native.kill()
    check_log(cluster, stored)
    return figures


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--kills", type=int, default=20, help="how many times")
    parser.add_argument("--consumers", choices=("range", "cooperative-sticky", "kafka-python"), default="range",
                        help="librdkafka with one of two strategies, or the other client")
    options = parser.parse_args()
    with contextlib.closing(Cluster(options.bin, ("--quiet",))) as cluster:
        figures = measure(cluster, options.kills, options.consumers)
    print(f"{figures.messages} messages are in the log once each, and were handled; {figures.handled_again} were "
          f"handled again, and consumers were given parts {figures.assignments} more times")
    for who, pauses in (("a consumer", figures.consumer_pauses), ("bellwetherctl tail", figures.native_pauses)):
        print(f"pause of {who} over {len(pauses)} kills: median {statistics.median(pauses) * 1000:.0f} ms, "
              f"maximum {max(pauses) * 1000:.0f} ms")


if __name__ == "__main__":
    main()
