#!/usr/bin/env python3
"""What a large store costs. `keys`: three members with many small keys; the time of a put, a checkpoint, a new member's
snapshot and a start, and the longest of the appends that are sent every 10 ms beside each. `bytes`: a leader and a
learner with a full store of large values; the most memory and disk that each needs, and the memory of a backup and
of a restore. With the usual sizes it needs 12 GiB of memory and 25 GiB in the folder for temporary files."""
import argparse
import contextlib
import http.client
import multiprocessing
import os
import pathlib
import shutil
import statistics
import threading
import time
from collections.abc import Callable, Iterator

import rig
from full_store import FullStore
from harness import packets, processes
from harness.cluster import Cluster, Node
from harness.waiting import until
from scale_cost import append_for_ever

MIB = 1024 * 1024
PATIENCE_S = 600
LARGE_VALUE_BYTES = 100_000
INSTALLED = "a snapshot has replaced the log"


def disk_bytes(node: Node) -> int:
    total = 0
    for folder, _, names in os.walk(node.data):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                total += os.stat(os.path.join(folder, name)).st_blocks * 512
    return total


def take_most_memory(node: Node) -> int:
    """Returns the most resident bytes since the last call, or since the start (proc(5), `clear_refs`)."""
    kib = rig.process_figure(node.process.pid, "status", "VmHWM")
    pathlib.Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")
    return kib * 1024


class Bench:
    """Prints a row for each thing that is done to one cluster. The last member is the one that joins and restarts."""

    def __init__(self, store: FullStore) -> None:
        self.store, self.cluster = store, store.cluster
        self.addresses = [node.address for node in self.cluster.nodes]
        self.longest_append, self.appends = multiprocessing.Value("d"), multiprocessing.Value("q")
        self.appender = multiprocessing.Process(target=append_for_ever, daemon=True,
                                                args=(self.addresses, self.longest_append, self.appends))
        self.appender.start()
        self.most_disk: dict[Node, int] = {}
        self.is_over = threading.Event()
        threading.Thread(target=self.watch_disks, daemon=True).start()

    def close(self) -> None:
        self.appender.kill()
        self.is_over.set()

    def watch_disks(self) -> None:
        while not self.is_over.wait(0.1):
            for node in list(self.cluster.nodes):
                self.most_disk[node] = max(self.most_disk.get(node, 0), disk_bytes(node))

    def wait_for_appends(self) -> int:
        """Returns the round of the leader that has acknowledged them."""
        wanted = self.appends.value + 10
        until(lambda: self.appends.value >= wanted, "appends are acknowledged", PATIENCE_S)
        return int(self.store.leader.status()["ballot"]["round"])

    def row(self, what: str, work: Callable[[], object]) -> None:
        """A text that the work returns is added to its name."""
        first_round = self.wait_for_appends()
        for node in self.cluster.running():
            take_most_memory(node)
        self.longest_append.value, self.most_disk = 0, {}
        began = time.monotonic()
        remark = work()
        took = time.monotonic() - began
        elections = self.wait_for_appends() - first_round
        shown = [node for node in (self.cluster.nodes[0], *self.cluster.nodes[1:][-1:]) if node.is_running()]
        memory = "; ".join(f"{take_most_memory(node) // MIB:,}" for node in shown)
        disk = "; ".join(f"{max(self.most_disk.get(node, 0), disk_bytes(node)) // MIB:,}" for node in shown)
        print(f"| {what}{f': {remark}' if isinstance(remark, str) else ''} | {took:.1f} "
              f"| {1000 * self.longest_append.value:.0f} | {elections} | {memory} | {disk} |", flush=True)

    def puts(self) -> str:
        times = []
        for _ in range(1_000):
            began = time.monotonic()
            self.store.call("PUT", "/v1/kv/one", os.urandom(20))
            times.append(1000 * (time.monotonic() - began))
        return f"p50 {statistics.median(times):.2f} ms, p99 {statistics.quantiles(times, n=100)[98]:.2f} ms"

    def append(self, message: bytes) -> int:
        """Returns its offset."""
        def appended() -> dict[str, int] | None:
            answer = self.store.leader.ask({"type": "append", "count": 1}, packets.pack([message]))
            return answer if answer["type"] == "appended" else None
        return int(until(appended, "the leader takes a message")["offset"])

    def drop_log(self) -> str:
        """Has the voters write a checkpoint, and appends until their logs begin there. Others need a snapshot then."""
        voters = self.cluster.nodes[:len(self.addresses)]
        offset = self.append(b"before the checkpoint")
        answers = self.store.each(lambda node: packets.ask(node.address, {"type": "snapshot"}, timeout=PATIENCE_S),
                                  voters)
        if any(answer["type"] == "error" for answer in answers):
            raise AssertionError(f"a checkpoint was not written: {answers}")

        def append_until_dropped() -> bool:
            self.append(bytes(1_000_000))
            return all(node.status()["first_offset"] > offset for node in voters)
        until(append_until_dropped, "the logs are dropped", PATIENCE_S)
        return f"{max(path.stat().st_size for path in voters[0].data.rglob('*.checkpoint')) // MIB:,} MiB"

    def wait_until_it_serves(self, node: Node) -> None:
        """A read that is not stale is answered when the member has caught up."""
        def serves() -> bool:
            if not node.is_running():
                raise RuntimeError(f"{node.name} has exited: {node.said()}")
            with contextlib.closing(http.client.HTTPConnection(node.address, timeout=PATIENCE_S)) as connection:
                connection.request("GET", "/v1/kv/k/0000000000")
                return connection.getresponse().status == 200
        until(serves, f"{node.name} serves the store", PATIENCE_S)

    def start_with_snapshot(self, node: Node, *flags: str) -> None:
        before = node.said().count(INSTALLED)
        node.start(*flags)
        until(lambda: not node.is_running() or node.said().count(INSTALLED) > before, "a snapshot has come", PATIENCE_S)
        self.wait_until_it_serves(node)

    def join(self) -> None:
        self.start_with_snapshot(self.cluster.new_node(), "--clusterip", self.addresses[0], "--learner",
                                 *self.cluster.flags)

    def restart(self) -> None:
        self.cluster.nodes[-1].kill()
        self.wait_until_it_serves(self.cluster.nodes[-1].start())

    def ctl(self, *arguments: object) -> str:
        child = processes.start([self.cluster.program("bellwetherctl"), *arguments],
                                stdout=processes.subprocess.DEVNULL)
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        if child.returncode != 0:
            raise AssertionError(f"bellwetherctl {arguments[0]} exited with {child.returncode}")
        return f"it needs {usage.ru_maxrss // 1024:,} MiB"


@contextlib.contextmanager
def new_bench(options: argparse.Namespace, voters: int, store_mib: int) -> Iterator[Bench]:
    flags = ("--quiet", "--store-bytes", f"{store_mib}M", "--retain-bytes", "64M",
             "--heartbeat", str(options.heartbeat))
    with contextlib.closing(Cluster(options.bin, flags)) as cluster:
        cluster.start(voters)
        cluster.wait_until_whole(voters)
        with contextlib.closing(FullStore(cluster)) as store, contextlib.closing(Bench(store)) as bench:
            yield bench
        if faults := cluster.faults():
            raise AssertionError(faults)


def many_keys(options: argparse.Namespace) -> None:
    with new_bench(options, 3, 2048) as bench:
        bench.row("1,000 puts into an empty store", bench.puts)
        bench.row(f"fill with {options.keys:,} keys of 100 bytes", lambda: bench.store.fill("k/", options.keys, 100))
        bench.row("1,000 puts", bench.puts)
        bench.row("a checkpoint, and messages until the log begins there", bench.drop_log)
        bench.row("a new member gets the snapshot", bench.join)
        bench.row("it is killed and starts", bench.restart)


def many_bytes(options: argparse.Namespace) -> None:
    # The leader counts puts that are under way as if they added to the store, so a little room stays for them.
    count = (options.mib - 4) * MIB // (LARGE_VALUE_BYTES + 312)
    with new_bench(options, 1, options.mib) as bench:
        def fill() -> None:
            value = os.urandom(LARGE_VALUE_BYTES)
            bench.store.each(lambda number: bench.store.call("PUT", f"/v1/kv/k/{number:010}", value), range(count))
        backup, restored = bench.cluster.directory / "backup", bench.cluster.directory / "restored"
        bench.row(f"fill {options.mib:,} MiB with values of 100 KB", fill)
        bench.row("a checkpoint, and messages until the log begins there", bench.drop_log)
        bench.row("a new member gets the snapshot", bench.join)
        bench.row("it is killed and starts", bench.restart)
        bench.row("all values are written anew", fill)
        if "return" in options.parts:
            bench.cluster.nodes[-1].kill()
            bench.drop_log()
            bench.row("it returns with a full store and gets the snapshot",
                      lambda: bench.start_with_snapshot(bench.cluster.nodes[-1]))
        if "backup" in options.parts:
            bench.cluster.nodes[-1].kill()
            shutil.rmtree(bench.cluster.nodes[-1].data)
            bench.row("backup", lambda: bench.ctl("backup", backup, "--clusterip", bench.addresses[0]))
            bench.row("restore", lambda: bench.ctl("restore", backup, "--data-dir", restored))


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--keys", type=int, default=1_000_000, help="(default: %(default)s)")
    parser.add_argument("--mib", type=int, default=2048, help="of the store with large values (default: %(default)s)")
    parser.add_argument("--heartbeat", type=int, default=100, help="of the members, in ms (default: %(default)s)")
    parser.add_argument("--parts", nargs="+", choices=["keys", "bytes", "return", "backup"], default=["keys", "bytes"],
                        help="`return` and `backup` add their rows to `bytes` (default: keys bytes)")
    options = parser.parse_args()
    print("| what | takes, s | longest append, ms | elections | most memory of the first member and the last, MiB "
          "| their most disk, MiB |\n|---|---|---|---|---|---|", flush=True)
    if "keys" in options.parts:
        many_keys(options)
    if set(options.parts) - {"keys"}:
        many_bytes(options)


if __name__ == "__main__":
    main()
