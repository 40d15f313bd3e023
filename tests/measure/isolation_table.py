#!/usr/bin/env python3
"""How long etcd's calls take at the leader while Kafka producers fill its disks or its links. Needs root and kcat.

Prints p50 and p99 in milliseconds. With TMPDIR=/dev/shm, the machine's own disk adds nothing to the emulated one."""
import argparse
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import multiprocessing
import pathlib
import re
import statistics
import sys
import time

import rig
from disk import FaultyDisk
from harness import network, slow_links
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until

LIMITS = ["125MB", "30MB", "1000Mbit", "200Mbit", "100Mbit", "55ms", "none"]
CALLS = {"kv/put": {"key": "aw==", "value": "dg=="}, "kv/range": {"key": "aw=="}, "lease/keepalive": {"ID": "7"}}
WARM_UP_S = 4


class LimitedCluster(network.NetworkCluster):
    def __init__(self, programs: pathlib.Path, limit: str) -> None:
        super().__init__(programs, ("--quiet", "--retain-bytes", "512M"))
        self.limit = limit
        self.start(3)
        self.leader = self.wait_until_whole(3)
        if limit.endswith("Mbit"):
            for host in self.network.hosts:
                host.limit_uplink(int(limit.removesuffix("Mbit")))
        if limit.endswith("ms"):
            self.delays = slow_links.SlowLinks(self.program("slow_links"), self.network.hosts, seed=1)
            self.delays.slow(itertools.permutations(self.network.hosts, 2), int(limit.removesuffix("ms")))
            for host in self.network.hosts:
                host.run("ip", "link", "set", slow_links.DEVICE, "txqueuelen", 20_000)
            time.sleep(12)  # TCP's BBR remembers the shortest round trip for 10 s

    def new_node(self, port: int | None = None) -> Node:
        node: Node = super().new_node(port)
        if self.limit.endswith("MB"):
            FaultyDisk(node).set("sync", delay_ms=2)
            node.environment["DISK_FAULTS_MB_PER_S"] = self.limit.removesuffix("MB")
        return node

    def appended_bytes(self) -> float:
        return float(re.findall(rb"\nbellwether_appended_bytes_total (\S+)", curl(self.leader, "/metrics").body)[0])


def time_calls(node: Node, path: str, seconds: float) -> str:
    took: list[float] = []
    failures, end = 0, time.monotonic() + seconds
    with contextlib.closing(http.client.HTTPConnection(node.address, timeout=60)) as connection:
        while len(took) < 2 or time.monotonic() < end:
            began = time.monotonic()
            connection.request("POST", f"/v3/{path}", json.dumps(CALLS[path]))
            failures += b'"header"' not in connection.getresponse().read()
            took.append(1000 * (time.monotonic() - began))
            time.sleep(0.05)
    return f"{statistics.median(took):.0f}; {rig.p99(took):.0f}" + (f" ({failures} failed)" if failures else "")


def measure(run: tuple[argparse.Namespace, str, int, pathlib.Path]) -> str:
    options, limit, producers, programs = run
    with contextlib.closing(LimitedCluster(programs, limit)) as cluster:
        until(lambda: curl(cluster.leader, "/v3/lease/grant", "-d", '{"ID":7,"TTL":600}').status == 200, "a lease")
        for _ in range(producers):
            rig.start_flood(cluster.leader)
        time.sleep(WARM_UP_S)
        before, began = cluster.appended_bytes(), time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(len(CALLS)) as threads:
            cells = list(threads.map(lambda path: time_calls(cluster.leader, path, options.seconds), CALLS))
        rate = (cluster.appended_bytes() - before) / (time.monotonic() - began) / 1e6
    name = limit if programs == options.bin else f"{limit}, other build"
    return f"| {name} | {producers} | {rate:.1f} | {' | '.join(cells)} |"


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("limits", nargs="*", default=LIMITS, help="the rate of disks or uplinks, or the delay each way")
    parser.add_argument("--producers", type=int, nargs="+", default=[1, 4], help="how many write at once")
    parser.add_argument("--seconds", type=float, default=10, help="for each row")
    parser.add_argument("--other-bin", type=pathlib.Path, help="another build, which is measured in turns")
    options = parser.parse_args()
    if reason := network.why_not() or slow_links.why_not():
        sys.exit(reason)
    builds = [options.bin, *filter(None, [options.other_bin])]
    print("| limit | producers | MB/s | put | read | renewal |\n|---|---|---|---|---|---|")
    # A process can have only one network, and whatever it has started ends with it.
    with multiprocessing.Pool(1, maxtasksperchild=1) as pool:
        for row in pool.imap(measure, itertools.product([options], options.limits, options.producers, builds)):
            print(row, flush=True)


if __name__ == "__main__":
    main()
