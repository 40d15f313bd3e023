#!/usr/bin/env python3
"""Passes topics with a short retention through a cluster, beside one that keeps its messages.

Prints the disk use, the bytes written and the p99 of single appends, with and without the cleaner in turns. With
--kills or --disk, there is one run with the cleaner. Each run checks that every member has every acknowledged message.
"""
import argparse
import concurrent.futures
import contextlib
import random
import statistics
import time

import rig
from archive_test import MIB, append, values
from full_disk_test import SmallDisk
from harness.cluster import Cluster, Node
from harness.waiting import until
from logs_restored_test import call

# A passing message and a kept one have so many bytes together.
PAIR_BYTES = 200_000
# The cleaner has no work before the first messages expire, so the latencies of that time would flatter it.
UNMEASURED_SHARE = 0.2


def produce(cluster: Cluster, arguments: argparse.Namespace) -> tuple[list[int], list[float]]:
    """Returns the numbers of the acknowledged messages of `kept`, and their latencies."""
    numbers, seconds = [], []
    leader, start = cluster.wait_for_leader(), time.monotonic()
    for number in range(arguments.mib * MIB // PAIR_BYTES):
        time.sleep(max(0, start + number * PAIR_BYTES / MIB / arguments.rate - time.monotonic()))
        try:
            passing = bytes(PAIR_BYTES - arguments.kept_bytes)
            has_passed = append(leader, f"passing-{number % arguments.topics}", passing)
            sent = time.monotonic()
            if has_passed and append(leader, "kept", str(number).encode().ljust(arguments.kept_bytes)):
                seconds.append(time.monotonic() - sent)
                numbers.append(number)
                continue
        except (OSError, EOFError):
            pass
        leader = cluster.wait_for_leader()
    return numbers, seconds


def written_bytes(node: Node) -> int:
    """`write_bytes` would count a whole folio of the page cache for each small append. Sockets are in neither."""
    return rig.process_figure(node.process.pid, "io", "wchar")


def settled_sizes(node: Node) -> dict[str, float]:
    """Returns the MiB of each kind of file, once the cleaner has changed nothing for some seconds."""
    def is_settled() -> bool:
        before = set((node.data / "log").iterdir())
        time.sleep(4)
        return before == set((node.data / "log").iterdir())
    until(is_settled, "the cleaner rests", 600)
    files = list((node.data / "log").iterdir())
    return {kind: sum(file.stat().st_size for file in files if file.suffix == f".{kind}") / MIB
            for kind in ("packed", "segment")}


def run(arguments: argparse.Namespace, replay: str) -> float:
    """Returns the p99 of single appends in ms."""
    cluster = Cluster(arguments.bin, ["--quiet", "--replay-bytes", replay])
    disks = contextlib.ExitStack()
    new_node = cluster.new_node

    def node_on_small_disk(*words: str) -> Node:
        node = new_node(*words)
        disks.callback(SmallDisk(node.data, arguments.disk).close)
        return node
    if arguments.disk:
        cluster.new_node = node_on_small_disk
    try:
        cluster.start(arguments.nodes)
        leader = cluster.wait_until_whole(arguments.nodes)
        for topic in range(arguments.topics):
            retain_ms = arguments.retain_ms[topic % len(arguments.retain_ms)]
            call(leader, "PUT", f"topics/passing-{topic}", f'{{"retention_ms": {retain_ms}, "partitions": 250}}')
        with concurrent.futures.ThreadPoolExecutor() as pool:
            load = pool.submit(produce, cluster, arguments)
            for _ in range(arguments.kills):
                victim = random.choice([cluster.wait_for_leader(), *cluster.nodes])
                victim.kill()
                time.sleep(random.uniform(0, 5))
                victim.start()
                time.sleep(random.uniform(0, 2))
            numbers, seconds = load.result()
        leader = cluster.wait_until_whole(arguments.nodes)
        time.sleep(max(arguments.retain_ms) / 1000)
        per_mille = statistics.quantiles(seconds[int(len(seconds) * UNMEASURED_SHARE):], n=1000)
        sizes = settled_sizes(leader)
        print(f"replay {replay}: {len(numbers) * PAIR_BYTES / MIB:.0f} MiB appended, "
              f"live {len(numbers) * arguments.kept_bytes / MIB:.0f}, archive {sizes['packed']:.0f}, "
              f"segments {sizes['segment']:.0f}; "
              f"written/appended {written_bytes(leader) / PAIR_BYTES / len(numbers):.2f}; "
              f"p99 {per_mille[989] * 1000:.1f} ms, p99.9 {per_mille[998] * 1000:.1f} ms")
        for node in cluster.nodes:
            stored = [int(value) for value in values(node, "kept")]
            assert stored == sorted(set(stored)) and set(numbers) <= set(stored), f"{node.name} has lost messages"
        catch_ups = sum(node.said().count("from the archive of") for node in cluster.nodes)
        print(f"  all members have all messages; {catch_ups} catch-ups by the archive", flush=True)
        return per_mille[989] * 1000
    finally:
        disks.close()
        cluster.close()


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--nodes", type=int, default=3, help="how many, which all share one disk")
    parser.add_argument("--mib", type=int, default=1000, help="how much to append")
    parser.add_argument("--rate", type=int, default=50, help="MiB per second")
    parser.add_argument("--topics", type=int, default=1, help="passing topics, of 250 partitions each")
    parser.add_argument("--retain-ms", type=int, nargs="+", default=[4000], help="for the passing topics, in turns")
    parser.add_argument("--kept-bytes", type=int, default=10_000, help=f"of each {PAIR_BYTES} bytes")
    parser.add_argument("--disk", help="the size of a tmpfs for each node, such as 1g; needs root")
    parser.add_argument("--kills", type=int, default=0)
    parser.add_argument("--turns", type=int, default=2, help="pairs of runs without and with the cleaner")
    arguments = parser.parse_args()
    if arguments.kills or arguments.disk:
        run(arguments, "0")
        return
    pairs = [(run(arguments, "1000G"), run(arguments, "0")) for _ in range(arguments.turns)]
    idle_ms, cleaning_ms = map(statistics.median, zip(*pairs))
    print(f"median p99: {idle_ms:.2f} ms without the cleaner, {cleaning_ms:.2f} ms with it, "
          f"ratio {cleaning_ms / idle_ms:.2f}")


if __name__ == "__main__":
    main()
