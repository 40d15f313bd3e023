#!/usr/bin/env python3
"""What one degraded member costs the clients, beside the same cluster with that member dead. Needs root.

The steady load is 2.5 MB/s, which the member can copy in spite of a slow disk or link. The flood fills links of
200 Mbit/s. Clients use a healthy member, and the figures are taken from five seconds after the fault began."""
import concurrent.futures
import contextlib
import dataclasses
import itertools
import multiprocessing
import pathlib
import signal
import statistics
import subprocess
import threading
import time
from collections.abc import Callable

import rig
from disk import FaultyDisk
from failover_load import PUT, Request, call, in_background, leader_among
from harness import network, processes, slow_links
from harness.cluster import Node
from harness.waiting import until

ROLES = ["leader", "follower", "learner", "newcomer"]
FAULTS = ["dead", "slow-syncs", "slow-disk", "slow-link", "delay", "loss", "mtu", "pauses", "flapping"]
LOADS = ["steady", "flood"]
SETTLE_S = 5
READ_MB = 4
READ: Request = (f"/v1/topics/old/messages?offset=0&limit={READ_MB}", None)


@dataclasses.dataclass(frozen=True)
class Cell:
    load: str
    role: str
    fault: str
    build: pathlib.Path


class DegradedCluster(network.NetworkCluster):
    """Runs the node of any build with the fault injection of this one."""

    def __init__(self, programs: pathlib.Path, cell: Cell) -> None:
        super().__init__(programs, ["--quiet"])
        self.cell = cell
        self.has_ended = threading.Event()

    def program(self, name: str) -> pathlib.Path:
        return (self.cell.build.resolve() if name == "bellwether-node" else pathlib.Path(self.programs)) / name

    def new_node(self, port: int | None = None) -> Node:
        node: Node = super().new_node(port)
        if len(self.nodes) == {"leader": 1, "learner": 4}.get(self.cell.role, 3):
            self.degraded, self.disk = node, FaultyDisk(node)
            if self.cell.fault == "slow-disk":
                node.environment["DISK_FAULTS_MB_PER_S"] = "6"
        return node

    def alternate(self, fail: Callable[[], object], fail_s: float, heal: Callable[[], object], heal_s: float) -> None:
        def run() -> None:
            for change, seconds in itertools.cycle([(fail, fail_s), (heal, heal_s)]):
                change()
                if self.has_ended.wait(seconds):
                    return
        in_background(run)

    def degrade(self) -> None:
        node, fault = self.degraded, self.cell.fault
        others = [other.host for other in self.nodes if other is not node]
        if fault == "dead":
            node.kill()
        elif fault == "slow-syncs":
            self.disk.set("sync", delay_ms=300)
        elif fault == "slow-link":
            node.host.limit_at_switch(50)
        elif fault == "delay":
            pairs = [pair for other in others for pair in itertools.permutations([node.host, other])]
            slow_links.SlowLinks(self.program("slow_links"), self.hosts(self.nodes), 1).slow(pairs, delay_ms=75)
            # The device's usual queue overflows at a burst, which would add loss to the delay.
            for host in self.hosts(self.nodes):
                host.run("ip", "link", "set", slow_links.DEVICE, "txqueuelen", 20_000)
        elif fault == "loss":
            node.host.lose(20, but_from=network.OUTSIDE)
            for other in others:
                other.run("nft", f"add rule inet faults loss ip saddr {node.host.ip} numgen random mod 100 < 20 drop")
        elif fault == "mtu":
            node.host.drop_large_packets()
        elif fault == "pauses":
            send = node.process.send_signal
            self.alternate(lambda: send(signal.SIGSTOP), 0.7, lambda: send(signal.SIGCONT), 1.3)
        elif fault == "flapping":
            self.alternate(lambda: self.network.cut(node.host, others), 3, self.network.heal, 4)


class Client:
    """Sends a request in each interval, and counts its latency from when it was due."""

    def __init__(self, target: Callable[[], Node], request: Request, interval_s: float) -> None:
        self.due = time.monotonic()
        self.ended: list[tuple[float, float]] = []
        in_background(lambda: self.run(target, request, interval_s))

    def run(self, target: Callable[[], Node], request: Request, interval_s: float) -> None:
        while True:
            time.sleep(max(self.due - time.monotonic(), 0))
            while not call(target(), request):
                time.sleep(0.05)
            now = time.monotonic()
            self.ended.append((now, now - self.due))
            self.due = self.due + interval_s if interval_s else now

    def latencies(self, since: float) -> list[float]:
        """A request that hangs counts with the time that it has waited."""
        waited = time.monotonic() - self.due
        took = [seconds for at, seconds in self.ended if at >= since]
        return took + [waited] if waited > max(took, default=0) else took


def in_ms(took: list[float]) -> str:
    return f"{1000 * statistics.median(took):.0f} / {1000 * sorted(took)[len(took) * 99 // 100]:.0f}"


def ballot_round(node: Node) -> int:
    metrics = until(lambda: call(node, ("/metrics", None)), "the member has metrics")
    return int(metrics.split(b"\nbellwether_ballot_round ")[1].split()[0])


def prepare(cluster: DegradedCluster) -> None:
    """Starts the members, and a distant consumer that keeps a link of its own full."""
    cell = cluster.cell
    first = cluster.start(2 if cell.role == "newcomer" else 3)[0]
    for _ in range(READ_MB):
        until(lambda: call(first, ("/v1/topics/old/messages", b"x" * 1_000_000)), "the leader takes a message")
    if cell.role in ("learner", "newcomer"):
        cluster.new_node().flags = ["--quiet", "--clusterip", first.address] + ["--learner"] * (cell.role == "learner")
    if cell.role == "learner":
        cluster.degraded.start()
        until(lambda: call(cluster.degraded, ("/readyz", None)), "the learner is ready")
    for node in cluster.nodes:
        if cell.load == "flood" and not (cell.fault == "slow-link" and node is cluster.degraded):
            node.host.limit_at_switch(200)
    if cell.role != "leader":
        distant = cluster.network.add_host()
        distant.limit_at_switch(10)
        processes.start([*distant.entrance, "curl", "-s", "--noproxy", "*", *[first.address + READ[0]] * 100],
                        stdout=subprocess.DEVNULL)


def measure(programs: pathlib.Path, cell: Cell, seconds: float) -> str:
    with contextlib.closing(DegradedCluster(programs, cell)) as cluster:
        prepare(cluster)
        healthy = [node for node in cluster.nodes if node is not cluster.degraded]
        target = healthy[0]
        size, interval_s, count = (50_000, 0.2, 10) if cell.load == "steady" else (1_000_000, 0.0, 2)
        producers, putters = [], []
        for _ in range(count):
            producers.append(Client(lambda: target, ("/v1/topics/new/messages", b"x" * size), interval_s))
            putters.append(Client(lambda: target, PUT, 0.5))
            time.sleep(0.22)
        # One more client writes to the first leader itself, as a Kafka producer would.
        Client(lambda: cluster.nodes[0], ("/v1/topics/new/messages", b"x" * 20_000), 0.2)
        first_round = ballot_round(target)
        if cell.role == "newcomer":
            cluster.degraded.start()
            if cell.fault == "flapping":
                until(cluster.degraded.status, "the newcomer has joined, for which it would not wait long")
        cluster.degrade()
        time.sleep(SETTLE_S)
        target = leader_among(healthy) or target
        began, consumer = time.monotonic(), Client(lambda: target, READ, 2)
        time.sleep(seconds)
        cluster.has_ended.set()
        puts, messages = ([took for one in kind for took in one.latencies(began)] for kind in (putters, producers))
        stored = sum(at >= began for producer in producers for at, _ in producer.ended)
        return " | ".join([in_ms(puts), in_ms(messages), f"{stored * size / seconds / 1e6:.1f}",
                           f"{READ_MB / statistics.mean(consumer.latencies(began)):.0f}",
                           str(ballot_round(target) - first_round),
                           str(sum(member["vote"] for member in target.status()["members"]))])


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--compare", nargs="+", type=pathlib.Path, default=[], help="the folders of other builds")
    parser.add_argument("--loads", nargs="+", choices=LOADS, default=LOADS, help="the loads")
    parser.add_argument("--roles", nargs="+", choices=ROLES, default=ROLES, help="the roles of the degraded member")
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=FAULTS, help="the faults")
    parser.add_argument("--seconds", type=float, default=7, help="the time for which each row is measured")
    parser.add_argument("--jobs", type=int, default=1, help="the clusters that run side by side")
    options = parser.parse_args()
    if obstacle := network.why_not() or slow_links.why_not():
        parser.error(obstacle)
    builds = [*options.compare, options.bin]
    cells = [Cell(*values) for values in itertools.product(options.loads, options.roles, options.faults, builds)]
    print("| load | role | fault | build | put, p50 / p99 ms | message, p50 / p99 ms | produced, MB/s | consumed, MB/s "
          "| elections | voters |\n" + "|---" * 10 + "|")
    # A process can enter only one network.
    context = multiprocessing.get_context("spawn")
    with concurrent.futures.ProcessPoolExecutor(options.jobs, context, max_tasks_per_child=1) as pool:
        for cell, row in [(cell, pool.submit(measure, options.bin, cell, options.seconds)) for cell in cells]:
            figures = f"failed: {row.exception()}" if row.exception() else row.result()
            print(f"| {cell.load} | {cell.role} | {cell.fault} | {cell.build} | {figures} |", flush=True)


if __name__ == "__main__":
    main()
