#!/usr/bin/env python3
"""Passes a topic with a short retention through three nodes, beside one that keeps a twentieth of the bytes.

Prints the disk use, the bytes written and the p99 of single appends, with and without the cleaner in turns. With
--kills, nodes are killed meanwhile. Each run ends by checking that every member has every acknowledged message.
"""
import argparse
import concurrent.futures
import pathlib
import random
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools"), str(ROOT / "tests/cluster")]

from archive_test import MIB, append, values  # noqa: E402
from harness.cluster import Cluster, Node  # noqa: E402
from logs_restored_test import call  # noqa: E402

PASSING_BYTES, KEPT_BYTES = 190_000, 10_000


def produce(cluster: Cluster, topics: int, count: int, rate: float) -> tuple[list[int], list[float]]:
    """Returns the numbers of the acknowledged messages of `kept`, and their latencies."""
    numbers, seconds = [], []
    leader, start = cluster.wait_for_leader(), time.monotonic()
    for number in range(count):
        time.sleep(max(0, start + number / rate - time.monotonic()))
        try:
            append(leader, f"passing-{number % topics}", bytes(PASSING_BYTES))
            sent = time.monotonic()
            if append(leader, "kept", str(number).encode().ljust(KEPT_BYTES)):
                seconds.append(time.monotonic() - sent)
                numbers.append(number)
                continue
        except (OSError, EOFError):
            pass
        leader = cluster.wait_for_leader()
    return numbers, seconds


def written_bytes(node: Node) -> int:
    return int(pathlib.Path(f"/proc/{node.process.pid}/io").read_text().split("write_bytes:")[1].split()[0])


def run(arguments: argparse.Namespace, replay: str) -> None:
    cluster = Cluster(arguments.bin, ["--quiet", "--replay-bytes", replay])
    try:
        cluster.start(3)
        leader = cluster.wait_until_whole(3)
        for topic in range(arguments.topics):
            call(leader, "PUT", f"logs/passing-{topic}", f'{{"retain_ms": {arguments.retain_ms}, "parts": 250}}')
        per_mib = MIB / (PASSING_BYTES + KEPT_BYTES)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            load = pool.submit(produce, cluster, arguments.topics, int(arguments.mib * per_mib),
                               arguments.rate * per_mib)
            for _ in range(arguments.kills):
                victim = random.choice([cluster.wait_for_leader(), *cluster.nodes])
                victim.kill()
                time.sleep(random.uniform(0, 5))
                victim.start()
                time.sleep(random.uniform(0, 2))
            numbers, seconds = load.result()
        leader = cluster.wait_until_whole(3)
        time.sleep(10)
        before = written_bytes(leader)
        time.sleep(3)
        sizes = {suffix: sum(file.stat().st_size for file in (leader.data / "log").glob(f"*.{suffix}")) / MIB
                 for suffix in ("packed", "segment")}
        print(f"replay {replay}: live {len(numbers) * KEPT_BYTES / MIB:.0f} MiB, archive {sizes['packed']:.0f}, "
              f"segments {sizes['segment']:.0f}; written/appended {before / MIB / arguments.mib:.2f}, when idle "
              f"{written_bytes(leader) - before} bytes; p99 {sorted(seconds)[len(seconds) * 99 // 100] * 1000:.1f} ms")
        for node in cluster.nodes:
            stored = [int(value) for value in values(node, "kept")]
            assert stored == sorted(set(stored)) and set(numbers) <= set(stored), f"{node.name} has lost messages"
        catch_ups = sum(node.said().count("from the archive of") for node in cluster.nodes)
        print(f"  all members have all messages; {catch_ups} catch-ups by the archive", flush=True)
    finally:
        cluster.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=pathlib.Path, default=ROOT / "build/release/bin")
    parser.add_argument("--mib", type=int, default=1000, help="how much to append")
    parser.add_argument("--rate", type=int, default=50, help="MiB per second")
    parser.add_argument("--topics", type=int, default=1, help="passing topics, of 250 partitions each")
    parser.add_argument("--retain-ms", type=int, default=4000, help="the retention of the passing topics")
    parser.add_argument("--kills", type=int, default=0)
    arguments = parser.parse_args()
    for replay in ["0"] if arguments.kills else ["1000G", "0"] * 2:
        run(arguments, replay)


if __name__ == "__main__":
    main()
