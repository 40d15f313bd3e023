#!/usr/bin/env python3
"""Timers beside BullMQ's delayed jobs, with a million pending: three nodes, and one Redis that syncs each write.

Needs Node.js and redis-server. docs/internals/measuring.md describes the method."""
import argparse
import contextlib
import dataclasses
import itertools
import json
import pathlib
import socket
import statistics
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from typing import Any

import rig
import failover_gap
from client_drivers import NPM, installed
from harness import processes
from harness.appender import Appending
from harness.cluster import Cluster
from harness.waiting import until

DRIVER = pathlib.Path(__file__).resolve().with_name("versus_drivers") / "timers.mjs"
PACKAGES = "bullmq@6.9.14+ioredis@6.2.0+kafkajs@2.2.4"
# Each 50th of the stored timers is due in the row `scattered`.
SCATTER = 50
QUEUES = (f"jobs-{number}" for number in itertools.count())


@dataclasses.dataclass
class System:
    name: str
    cluster: Cluster | None = None
    redis_port: int = 0

    @property
    def address(self) -> str:
        return self.cluster.wait_until_serving().address if self.cluster else f"127.0.0.1:{self.redis_port}"

    def new_queue(self) -> str:
        queue = next(QUEUES)
        if self.cluster:
            # The default limit of one job for each worker is meant for slow jobs.
            made = self.cluster.ctl("queue", queue, "--timers", "--config", "share.worker.max.record.locks=100")
            assert made.returncode == 0, made.stderr
        return queue

    def run(self, queue: str, load: str, **options: float) -> dict[str, float]:
        # kafkajs sets a negative timeout, which is harmless.
        command = ["node", "--disable-warning=TimeoutNegativeWarning", DRIVER, installed(PACKAGES, *NPM), self.name,
                   self.address, queue, load, json.dumps(options)]
        figures: dict[str, float] = json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)
        return figures


@contextlib.contextmanager
def redis() -> Iterator[System]:
    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0
    port = processes.free_port()
    with tempfile.TemporaryDirectory() as folder:
        server = processes.start(["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--dir", folder,
                                  "--save", "", "--appendonly", "yes", "--appendfsync", "always"],
                                 stdout=subprocess.DEVNULL)
        try:
            until(listens, "Redis listens")
            yield System("bullmq", redis_port=port)
        finally:
            processes.kill(server)


def call(address: str, method: str, path: str, body: bytes | None = None) -> Any:
    with urllib.request.urlopen(urllib.request.Request(f"http://{address}{path}", body, method=method)) as response:
        return json.load(response)


def wait_for_jobs(ours: System, queue: str, count: int) -> float:
    """Returns the time at which the queue has that many jobs."""
    address = ours.address
    until(lambda: call(address, "GET", f"/v1/topics/{queue}")["messages"] >= count, "the timers have fired", 900, 0.02)
    return time.time()


def fire(ours: System, count: int, step: int, lead_s: float) -> tuple[str, float]:
    """Stores the timers, of which each `step`th is due. Returns their queue, and the seconds until those have fired."""
    queue, due = ours.new_queue(), time.time() + lead_s
    ours.run(queue, "fill", count=count, step=step, at=int(due * 1000))
    assert time.time() < due, "the timers were due before all were set; raise --lead"
    return queue, wait_for_jobs(ours, queue, len(range(0, count, step))) - due


def lock_ms(ours: System) -> float:
    address = ours.address
    session = call(address, "PUT", "/v1/session/create")["ID"]

    def lock_once() -> float:
        began = time.monotonic()
        assert call(address, "PUT", f"/v1/kv/lock?acquire={session}")
        took = time.monotonic() - began
        assert call(address, "PUT", f"/v1/kv/lock?release={session}")
        return 1000 * took
    return statistics.median(lock_once() for _ in range(500))


def failover_ms(cluster: Cluster, kills: int) -> float:
    load = Appending([node.address for node in cluster.nodes])
    load.start()
    gaps_s: list[float] = [failover_gap.one_kill(cluster, load) for _ in range(kills)]
    load.stopped.set()
    load.join()
    return 1000 * statistics.median(gaps_s)


def resumption_s(ours: System, cluster: Cluster, queue: str) -> float:
    """Returns the time from a kill of the leader until a timer of the queue fires that is due at that moment."""
    leader = cluster.wait_until_whole(3)
    jobs = call(leader.address, "GET", f"/v1/topics/{queue}")["messages"]
    due = time.time() + 1
    call(leader.address, "POST", f"/v1/topics/{queue}/timers?at={int(due * 1000)}", b"job")
    time.sleep(max(0.0, due - 0.05 - time.time()))
    leader.kill()
    took = wait_for_jobs(ours, queue, jobs + 1) - due
    leader.start()
    cluster.wait_until_whole(3)
    return took


def show(row: str, *cells: float) -> None:
    ratios = [cells[0] / other for other in cells[1:] if other]
    print(f"{row:44}", *(f"{cell:12.2f}" for cell in (*cells, *ratios)), flush=True)


def compare(systems: list[System], load: str, rounds: int, **options: float) -> None:
    turns: dict[str, list[dict[str, float]]] = {system.name: [] for system in systems}
    for system in systems * rounds:
        turns[system.name].append(system.run(system.new_queue(), load, **options))
    for key in turns[systems[0].name][0]:
        show(f"{load}, {key}", *(statistics.median(figures[key] for figures in turn) for turn in turns.values()))


def measure_cost(ours: System, cluster: Cluster, queue: str, options: argparse.Namespace) -> None:
    """Compares the cluster with itself: it has the same records, and its timers are on and off in turns."""
    turns: dict[str, list[tuple[float, float]]] = {"false": [], "true": []}
    for enabled in [*turns] * options.rounds:
        changed = cluster.ctl("topic", f"{queue}.timers", "--config", f"timers.enable={enabled}")
        assert changed.returncode == 0, changed.stderr
        until(lambda: call(ours.address, "GET", f"/v1/topics/{queue}.timers").get("timers", {}) is not None,
              "the leader has its index", 60, 0.2)
        turns[enabled].append((lock_ms(ours), failover_ms(cluster, options.kills)))
    for at, row in enumerate(("lock", "failover")):
        show(f"{row} with and without timers, ms",
             *(statistics.median(turn[at] for turn in turns[enabled]) for enabled in ("true", "false")))


def measure(cluster: Cluster, theirs: System, options: argparse.Namespace) -> None:
    cluster.start(3)
    ours = System("bellwether", cluster)
    stored = options.pending * SCATTER // (SCATTER - 1)
    queue, took_s = fire(ours, stored, SCATTER, options.lead)
    show("scattered, fired per s", stored / SCATTER / took_s)
    leader = cluster.wait_until_whole(3)
    others_kib = statistics.mean(rig.resident_kib(node) for node in cluster.nodes if node is not leader)
    show("leader's memory beyond a follower's, MB", (rig.resident_kib(leader) - others_kib) * 1024 / 1e6)
    measure_cost(ours, cluster, queue, options)
    show("firing resumes after a failover, s", resumption_s(ours, cluster, queue))
    print(f"{'':44}", *(f"{title:>12}" for title in (ours.name, theirs.name, "ratio")))
    theirs.run(theirs.new_queue(), "fill", count=options.pending, step=1, at=int(time.time() + 86_400) * 1000)
    compare([ours, theirs], "set", options.rounds, seconds=options.seconds)
    compare([ours, theirs], "late", options.rounds, seconds=options.seconds, calls_per_s=1000)
    compare([ours, theirs], "work", options.rounds, count=options.pending // 20, lead_s=options.lead / 4)
    show("all due together, s", fire(ours, options.pending, 1, options.lead)[1])


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--pending", type=int, default=1_000_000, help="the timers that wait meanwhile")
    parser.add_argument("--lead", type=float, default=45, help="the seconds that setting them may take")
    parser.add_argument("--seconds", type=int, default=10, help="the length of a turn")
    parser.add_argument("--rounds", type=int, default=3, help="the turns of each system")
    parser.add_argument("--kills", type=int, default=5, help="the failovers in a turn")
    options = parser.parse_args()
    with contextlib.closing(Cluster(options.bin, ["--quiet"])) as cluster, redis() as theirs:
        measure(cluster, theirs, options)


if __name__ == "__main__":
    main()
