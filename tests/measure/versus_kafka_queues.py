#!/usr/bin/env python3
"""Share groups beside Apache Kafka: three nodes each on loopback, in turns, with workers of franz-go.

Needs Go, Java and Maven for Kafka, and 10 GB below TMPDIR. docs/internals/measuring.md describes the method."""
import argparse
import contextlib
import itertools
import json
import pathlib
import statistics
import subprocess
from collections.abc import Callable, Iterator

import rig
import apache_kafka
from client_drivers import go_program
from harness import processes
from harness.cluster import Cluster
from harness.waiting import until
from small_kafka import METADATA, Connection, Fields
from small_kafka_admin import CREATE_TOPICS
from small_kafka_share import EARLIEST, configure
from versus_kafka import KAFKA_SETTINGS, Figures, System, keep_pages

SYSTEMS = ("bellwether", "kafka")
# Each row has the flags of queue_load, and the figures that it shows.
ROWS = {"delay": (["-rate=500"], ["p50_ms", "p99_ms"]), "rate": ([], ["per_s", "cpu_us"]),
        "single": (["-single"], ["per_s", "cpu_us"]),
        "http": (["-http"], ["per_s", "cpu_us"]), "waiting": (["-rate=500", "-idle=1000"], ["p50_ms", "p99_ms"]),
        # franz-go asks for metadata at most every 5 s, and has just done so when it starts.
        "kill": (["-rate=200", "-settle=6s", "-duration=1s"], ["pause_ms"])}
# By default Kafka takes 200 members at most. Small internal topics only shorten its starts.
SHARE_SETTINGS = ("group.share.max.size=1000", "offsets.topic.num.partitions=3",
                  "share.coordinator.state.topic.num.partitions=3")


class Queues:
    """Runs the loads on one system, each on a new topic and a group of the same name."""

    def __init__(self, name: str, servers: dict[int, "subprocess.Popen[bytes]"], stack: contextlib.ExitStack) -> None:
        self.name, self.servers, self.stack = name, servers, stack
        self.numbers, self.queue = itertools.count(), ""

    @property
    def system(self) -> System:
        return System(self.name, pathlib.Path(), {port: server.pid for port, server in self.servers.items()})

    def metadata(self, port: int) -> Fields:
        with Connection(port) as kafka:
            return kafka.ask(METADATA, 9, topics=None)

    def is_whole_at(self, port: int) -> bool:
        topics = self.metadata(port)["topics"]
        return (self.queue in [topic["name"] for topic in topics]
                and all(len(part["in_sync"]) == 3 for topic in topics for part in topic["parts"]))

    def port_of(self, member: Callable[[Fields], int]) -> int:
        metadata = self.metadata(min(self.servers))
        return next(broker["port"] for broker in metadata["brokers"] if broker["id"] == member(metadata))

    def wait_until_whole(self) -> None:
        until(lambda: all(map(self.is_whole_at, self.servers)), f"{self.name} has all its replicas", 180, 0.2)

    def create(self, partitions: int) -> None:
        for port, server in self.servers.items():
            if server.poll() is not None:
                self.servers[port] = processes.start(server.args, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                self.stack.callback(processes.kill, self.servers[port])
                self.wait_until_whole()
        self.queue = f"jobs-{next(self.numbers)}"
        with Connection(self.port_of(lambda metadata: metadata["controller"])) as kafka:
            [topic] = kafka.ask(CREATE_TOPICS, 4, topics=[{"name": self.queue, "parts": partitions}])["topics"]
            assert (topic["error"], configure(kafka, self.queue, EARLIEST)) == (0, 0), topic
        self.wait_until_whole()

    def kill_leader(self) -> None:
        def leader(metadata: Fields) -> int:
            return next(topic["parts"][0]["leader"] for topic in metadata["topics"] if topic["name"] == self.queue)
        processes.kill(self.servers[self.port_of(leader)])

    def command(self, *flags: str) -> list[object]:
        return [go_program("queue_load"), f"-servers={self.system.servers}", f"-queue={self.queue}", *flags]

    def run(self, *flags: str, kills: bool = False) -> Figures:
        load = processes.start(self.command(*flags), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.stack.callback(processes.kill, load)
        assert load.stdout.readline(), "the load has failed"
        cpu_s = self.system.cpu_s()
        if kills:
            self.kill_leader()
        load.stdin.close()
        figures: Figures = json.loads(load.stdout.readline())
        if not kills:
            figures["cpu_us"] = 1e6 * (self.system.cpu_s() - cpu_s) / max(figures["jobs"], 1)
        assert load.wait(120) == 0, "the load has failed"
        return figures


@contextlib.contextmanager
def running(name: str, options: argparse.Namespace) -> Iterator[Queues]:
    with contextlib.ExitStack() as stack:
        if name == "bellwether":
            cluster = stack.enter_context(contextlib.closing(Cluster(options.bin, ["--quiet"])))
            yield Queues(name, {node.port: node.process for node in cluster.start(3)}, stack)
            return
        print("Kafka starts and warms up.", flush=True)
        brokers = stack.enter_context(apache_kafka.brokers(3, rig.KAFKA_JVM, KAFKA_SETTINGS + SHARE_SETTINGS))
        kafka = Queues(name, brokers, stack)
        # Each broker leads a partition, so that Java compiles the same code in all three.
        for rate in (2000, 0):
            kafka.create(3)
            kafka.run("-workers=16", f"-rate={rate}", f"-duration={options.warm_up / 2}s")
        yield kafka


def compare(systems: list[Queues], row: str, workers: int, options: argparse.Namespace) -> None:
    flags, shown = ROWS[row]
    if row in ("http", "waiting"):
        systems = [system for system in systems if system.name == "bellwether"]
    turns: dict[str, list[Figures]] = {system.name: [] for system in systems}
    for system in systems * options.rounds:
        # With more partitions, Kafka's other leaders would hide the pause.
        system.create(1 if row == "kill" else options.partitions)
        turns[system.name].append(system.run(f"-workers={workers}", f"-duration={options.seconds}s",
                                             f"-batch-bytes={options.batch_bytes}", *flags, kills=row == "kill"))
    for key in shown:
        cells = [statistics.median(figures[key] for figures in turn) for turn in turns.values()]
        cells += [cells[0] / other for other in cells[1:] if other]
        print(f"{row:8}{workers:7}  {key:10}", *(f"{cell:12.2f}" for cell in cells), flush=True)


def measure_memory(backlog: int, options: argparse.Namespace) -> None:
    """The workers take one job at a time, so that the backlog lasts."""
    def largest_mib(key: str) -> float:
        return max(rig.process_figure(server.pid, "status", key) for server in ours.servers.values()) / 1024
    with running("bellwether", options) as ours:
        ours.create(options.partitions)
        subprocess.run(ours.command(f"-fill={backlog}", f"-batch-bytes={options.batch_bytes}"), check=True)
        before_mib = largest_mib("VmRSS")
        ours.run("-workers=16", "-single", f"-duration={options.seconds}s")
        print(f"backlog of {backlog:10,} jobs: the largest node has {before_mib:.1f} MiB before the workers start, "
              f"{largest_mib('VmRSS'):.1f} MiB afterwards, and {largest_mib('VmHWM'):.1f} MiB at its peak", flush=True)


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", nargs="+", choices=[*ROWS, "memory"], default=["delay", "rate", "kill", "memory"],
                        help="the rows; `single` is `rate` with one job per fetch, and `http` with HTTP workers;"
                             " `waiting` is `delay` beside 1,000 waiting HTTP workers")
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS, default=SYSTEMS, help="the columns")
    parser.add_argument("--workers", type=int, nargs="+", default=[1, 16, 200], help="the sizes of the group")
    parser.add_argument("--backlogs", type=int, nargs="+", default=[1_000_000, 10_000_000], help="jobs for `memory`")
    parser.add_argument("--partitions", type=int, default=3, help="of each topic, except in `kill`")
    parser.add_argument("--batch-bytes", type=int, default=16384, help="the producer's largest batch")
    parser.add_argument("--seconds", type=float, default=4, help="of a turn")
    parser.add_argument("--rounds", type=int, default=1, help="the turns of each system, whose median is shown")
    parser.add_argument("--warm-up", type=float, default=40, help="seconds in which Java compiles Kafka")
    parser.add_argument("--keep-gib", type=float, default=8, help="free memory to keep from a virtual machine's host")
    options = parser.parse_args()
    # The kills come last, because a restarted broker of Kafka is no longer warm.
    if rows := [row for row in ROWS if row in options.only]:
        with keep_pages(options.keep_gib), contextlib.ExitStack() as stack:
            systems = [stack.enter_context(running(name, options)) for name in options.systems]
            titles = [*options.systems, *["ratio"] * (len(systems) - 1)]
            print(f"{'workers':>15}{'':12}", *(title.rjust(12) for title in titles), flush=True)
            for row, workers in itertools.product(rows, options.workers):
                compare(systems, row, workers, options)
    if "memory" in options.only and "bellwether" in options.systems:
        for backlog in options.backlogs:
            measure_memory(backlog, options)


if __name__ == "__main__":
    main()
