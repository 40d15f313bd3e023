#!/usr/bin/env python3
"""What large stores, many watches, sessions and services cost the others, at one size and at ten times that size. For
each call: the longest step at any of three nodes, the longest of the appends that are sent every 10 ms beside it, and
the elections. Then the large answers that one node gives in a second, on one core and on two."""
import contextlib
import multiprocessing
import os
import time
from collections.abc import Callable, Iterator
from typing import Any

import rig
from full_store import CLIENTS_AT_ONCE, FullStore, b64
from harness.appender import Appender
from harness.cluster import Cluster
from harness.waiting import until

APPEND_EVERY_S = 0.01
FLAGS = ("--quiet", "--store-bytes", "256M")
BYTES_OF_A_SESSION = 600
LATEST_TEN = {"key": b64(b"k/"), "range_end": b64(b"k0"), "limit": 10, "sort_order": "DESCEND", "sort_target": "MOD"}


def append_for_ever(addresses: list[str], longest: Any, count: Any) -> None:
    """Runs in a process of its own, so that it does not wait for the interpreter while a large answer is read."""
    appender = Appender(addresses, patience=600)
    while True:
        began = time.monotonic()
        appender.append("beside")
        longest.value = max(longest.value, time.monotonic() - began)
        count.value += 1
        time.sleep(APPEND_EVERY_S)


class Rows:
    """Prints a row of the table for each thing that is done to one cluster."""

    def __init__(self, store: FullStore, size: str) -> None:
        self.store, self.size = store, size
        self.longest_append, self.appends = multiprocessing.Value("d"), multiprocessing.Value("q")
        addresses = [node.address for node in store.cluster.nodes]
        self.appender = multiprocessing.Process(target=append_for_ever, daemon=True,
                                                args=(addresses, self.longest_append, self.appends))
        self.appender.start()

    def wait_for_appends(self) -> int:
        """Returns the round of the leader that has acknowledged them."""
        wanted = self.appends.value + 10
        until(lambda: self.appends.value >= wanted, "appends are acknowledged", 600)
        self.store.find_leader()
        return int(self.store.leader.status()["ballot"]["round"])

    def row(self, what: str, work: Callable[[], object], times: int = 1) -> None:
        first_round = self.wait_for_appends()
        self.store.take_steps()
        self.longest_append.value = 0
        began, cpu = time.monotonic(), rig.cpu_s(self.store.cluster.running())
        for _ in range(times):
            work()
        took, cpu = time.monotonic() - began, max(0, rig.cpu_s(self.store.cluster.running()) - cpu)
        elections = self.wait_for_appends() - first_round
        name, step = max(self.store.take_steps().items(), key=lambda item: item[1], default=("", 0))
        print(f"| {what} | {self.size} | {1000 * took / times:.3f} | {1000 * cpu / times:.3f} "
              f"| {1000 * step:.1f} `{name}` | {1000 * self.longest_append.value:.0f} | {elections} |", flush=True)


@contextlib.contextmanager
def new_cluster(programs: str, size: str) -> Iterator[tuple[FullStore, Callable[..., None]]]:
    with contextlib.closing(Cluster(programs, FLAGS)) as cluster:
        cluster.start(3)
        cluster.wait_until_whole(3)
        with contextlib.closing(FullStore(cluster)) as store:
            rows = Rows(store, size)
            try:
                yield store, rows.row
            finally:
                rows.appender.kill()


def keys(programs: str, scale: float) -> None:
    count = int(70_000 * scale)
    with new_cluster(programs, f"{count} keys") as (store, row):
        row("fill", lambda: store.fill("k/", count))
        row("put", lambda: store.call("PUT", "/v1/kv/one", os.urandom(20)), 2_000)
        row("get", lambda: store.call("GET", "/v1/kv/k/0000000001"), 2_000)
        for query in ("recurse", "keys"):
            row(f"`?{query}`", lambda: store.call("GET", f"/v1/kv/k/?{query}"))
        row("`?keys&separator=/`", lambda: store.call("GET", "/v1/kv/?keys&separator=/"))
        row("etcd's range, sorted by MOD", lambda: store.call("POST", "/v3/kv/range", LATEST_TEN))
        row("`get-tree`", lambda: store.call("PUT", "/v1/txn", [{"KV": {"Verb": "get-tree", "Key": "k/"}}]))
        trees = [{"KV": {"Verb": "get-tree", "Key": "k/000000"}}] * 64
        row("64 `get-tree` of up to 10,000 keys", lambda: store.call("PUT", "/v1/txn", trees, at=store.follower))
        row("2 MB of `[`", lambda: store.call("PUT", "/v1/txn", b"[" * 2_000_000, status=413))
        row("delete all", lambda: store.call("DELETE", "/v1/kv/k/?recurse"))


def watches(programs: str, scale: float) -> None:
    count = min(int(1_000 * scale), 9_000)
    with new_cluster(programs, f"{count} watched prefixes") as (store, row):
        store.fill("other/", 10_000)
        with store.waiting([f"/v1/kv/w/{number}/?keys" for number in range(count)]):
            row("put of another key", lambda: store.call("PUT", "/v1/kv/one", os.urandom(20)), 2_000)
            row("delete 10,000 other keys", lambda: store.call("DELETE", "/v1/kv/other/?recurse"))


def sessions(programs: str, scale: float) -> None:
    """A new leader starts the time of all sessions anew, so that they end together twice their TTL later."""
    count = int(5_000 * scale)
    ttl = max(10, count // 1_000)
    with new_cluster(programs, f"{count} sessions") as (store, row):
        row("open, with a lock each", lambda: store.open_sessions(count, "locks/", f"{ttl}s"))
        emptied = store.metric("bellwether_store_bytes") - count * BYTES_OF_A_SESSION

        def wait_for_the_end() -> None:
            while store.metric("bellwether_store_bytes") > emptied:
                time.sleep(0.5)
        row("the leader is killed", lambda: store.leader.kill())
        row("all end at once", wait_for_the_end)


def services(programs: str, scale: float) -> None:
    count = int(500 * scale)
    with new_cluster(programs, f"{count} services") as (store, row):
        store.register_services(count, store.leader)
        row("register one", lambda: store.call("PUT", "/v1/agent/service/register",
                                               {"Name": os.urandom(8).hex(), "Check": {"TTL": "1h"}}), 200)
        for path in ("/v1/health/state/any", "/v1/agent/services"):
            row(f"`{path}`", lambda: store.call("GET", path))


def reads(programs: str, cores: list[int], seconds: float) -> None:
    """The clients get the other cores, if the machine has any. They need little, because the answers are short."""
    with contextlib.closing(Cluster(programs, FLAGS)) as cluster:
        allowed = os.sched_getaffinity(0)
        os.sched_setaffinity(0, cores)
        node = cluster.add_node()
        os.sched_setaffinity(0, allowed - set(cores) or allowed)
        with contextlib.closing(FullStore(cluster)) as store:
            store.fill("k/", 70_000)
            began, cpu = time.monotonic(), rig.cpu_s([node])

            def read(_: int) -> int:
                answers = 0
                while time.monotonic() < began + seconds:
                    store.call("POST", "/v3/kv/range", LATEST_TEN)
                    answers += 1
                return answers
            answers = sum(store.each(read, range(CLIENTS_AT_ONCE)))
            took = time.monotonic() - began
            print(f"| {len(cores)} | {answers / took:.0f} | {(rig.cpu_s([node]) - cpu) / took:.2f} |", flush=True)
        os.sched_setaffinity(0, allowed)


def main() -> None:
    parts = {part.__name__: part for part in (keys, watches, sessions, services)}
    parser = rig.parser_of(__doc__)
    parser.add_argument("--scales", type=float, nargs="+", default=[1, 10],
                        help="1 is 70,000 keys, 1,000 watches, 5,000 sessions and 500 services (default: 1 10)")
    parser.add_argument("--parts", nargs="+", choices=[*parts, "reads"], default=[*parts, "reads"])
    parser.add_argument("--seconds", type=float, default=5, help="of reading (default: %(default)s)")
    options = parser.parse_args()
    print("| what | size | takes, ms | CPU of all members, ms | longest step, ms | longest append, ms | elections |")
    print("|---|---|---|---|---|---|---|", flush=True)
    for name in (name for name in parts if name in options.parts):
        for scale in options.scales:
            parts[name](options.bin, scale)
    if "reads" in options.parts:
        print("\n| cores of the node | sorted ranges a second | cores that it kept busy |\n|---|---|---|")
        for count in (1, 2):
            reads(options.bin, sorted(os.sched_getaffinity(0))[:count], options.seconds)


if __name__ == "__main__":
    main()
