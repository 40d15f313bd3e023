#!/usr/bin/env python3
"""Bellwether beside Apache Kafka: three nodes each on loopback, in turns, with the same clients.

Needs Java, Maven, a C compiler, librdkafka 2.2 or newer with its headers, and 20 GB below TMPDIR.
All loads together take about two hours. docs/internals/measuring.md describes the method."""
import argparse
import collections
import contextlib
import dataclasses
import io
import itertools
import json
import mmap
import os
import pathlib
import random
import re
import shutil
import signal
import statistics
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence

import rig
import apache_kafka
from harness import processes
from harness.cluster import Cluster
from harness.waiting import until

Figures = dict[str, float]
Rows = Iterator[tuple[str, Figures]]
DRIVERS = pathlib.Path(__file__).with_name("versus_drivers")
SYSTEMS = ("bellwether", "kafka", "kafka-sync")
# Apart from the first, these settings only shorten the waits for deletions and between the turns.
KAFKA_SETTINGS = ("min.insync.replicas=2", "log.segment.delete.delay.ms=200", "log.initial.task.delay.ms=200",
                  "group.initial.rebalance.delay.ms=0", "auto.create.topics.enable=false",
                  "log.retention.check.interval.ms=2000")
SHOWN = ("per_s", "cpu_us", "client_cpu_us", "p50_ms", "p99_ms", "e2e_p50_ms", "e2e_p99_ms", "read_ratio",
         "disk_read_mb", "write_ratio", "resident_mib", "disk_mib", "disk_mb_per_s", "share_of_disk", "pause_ms")
# Each partition of a steady load keeps so many bytes.
RETAINED_BYTES = 100_000_000
# A cached row is repeated if more than this share of its bytes came from the disk.
DISK_SHARE_MAX, REPEATS_MAX = 0.01, 3


def wait_until_freed(folder: pathlib.Path) -> None:
    """Bellwether frees deleted data gradually, which would slow down the next row of either system."""
    os.sync()
    free = -1
    while free + 2**20 < (free := shutil.disk_usage(folder).free):
        time.sleep(2)


@dataclasses.dataclass
class System:
    name: str
    folder: pathlib.Path
    pids_by_port: dict[int, int]

    @property
    def servers(self) -> str:
        return ",".join(f"127.0.0.1:{port}" for port in self.pids_by_port)

    def total(self, file: str, key: str) -> int:
        return sum(rig.process_figure(pid, file, key) for pid in self.pids_by_port.values())

    def cpu_s(self) -> float:
        """Leaves out the threads of Java's compiler, which a server that runs for long would not need."""
        total = 0.0
        for pid in self.pids_by_port.values():
            total += rig.process_cpu_s(pid)
            for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
                with contextlib.suppress(OSError):
                    if "CompilerThre" in (task / "comm").read_text():
                        total -= int((task / "schedstat").read_text().split()[0]) / 1e9
        return total

    def disk_mib(self) -> float:
        """Includes removed files that a server still has open."""
        blocks = {}
        descriptors = (path for pid in self.pids_by_port.values() for path in pathlib.Path(f"/proc/{pid}/fd").iterdir())
        for path in itertools.chain(self.folder.rglob("*"), descriptors):
            with contextlib.suppress(OSError):
                if path.resolve().is_relative_to(self.folder.resolve()):
                    status = path.stat()
                    blocks[status.st_ino] = status.st_blocks
        return sum(blocks.values()) / 2048

    def written_bytes(self) -> int:
        """Prefers the device's counter, which includes the file system's own writes."""
        device = self.folder.stat().st_dev
        counters = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
        return 512 * int(counters.read_text().split()[6]) if counters.exists() else self.total("io", "write_bytes")

    def each_file(self, action: Callable[[io.BufferedReader], object]) -> None:
        for path in self.folder.rglob("*"):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError), open(path, "rb") as file:
                action(file)

    def pack(self) -> None:
        """Has Bellwether move all messages into packed files, where every long-lived topic ends up."""
        program = pathlib.Path(f"/proc/{min(self.pids_by_port.values())}/exe").resolve().with_name("bellwetherctl")
        subprocess.run([program, "purge", "--clusterip", self.servers.split(",")[0]], capture_output=True, check=True)
        wait_until_freed(self.folder)

    def drop_page_cache(self) -> None:
        os.sync()
        self.each_file(lambda file: os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED))

    def fill_page_cache(self) -> None:
        """A virtual machine may drop an unused file from the page cache within a minute."""
        buffer = bytearray(1 << 20)
        self.each_file(lambda file: sum(iter(lambda: file.readinto(buffer), 0)))


@dataclasses.dataclass
class Load:
    partitions: int
    run: Callable[["Clients"], Rows]
    topics: int = 1
    # The first topic has this `retention.bytes`, unless it is 0.
    retained_bytes: int = 0


@contextlib.contextmanager
def running(name: str, programs: pathlib.Path, flags: Sequence[str] = ()) -> Iterator[System]:
    if name.startswith("kafka"):
        with apache_kafka.brokers(3, rig.KAFKA_JVM, KAFKA_SETTINGS) as brokers:
            settings = pathlib.Path(next(iter(brokers.values())).args[-1])
            yield System(name, settings.parent, {port: broker.pid for port, broker in brokers.items()})
    else:
        with contextlib.closing(Cluster(programs, ["--quiet", *flags])) as cluster:
            yield System(name, cluster.directory, {node.port: node.process.pid for node in cluster.start(3)})


def keep_pages(gib: float) -> mmap.mmap:
    """A virtual machine may give free blocks of 2 MiB back to its host, and new page cache then costs five times the
    CPU time. That would hit Kafka much harder, so this function touches memory and keeps a page of each block."""
    size, block = max(int(gib * 512), 1) << 21, 1 << 21
    memory = mmap.mmap(-1, size, flags=mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS | mmap.MAP_POPULATE)
    for at in range(0, size, block):
        memory.madvise(mmap.MADV_DONTNEED, at + mmap.PAGESIZE, block - mmap.PAGESIZE)
    return memory


def write_lines(path: pathlib.Path, size: int) -> None:
    """Writes 4 MB of messages, which are lines of JSON. A fifth of each is random."""
    chance = random.Random(1)
    with open(path, "w") as file:
        for _ in range(4_000_000 // size):
            print("".join(f'{{"id":"{chance.getrandbits(80):020x}","service":"checkout","level":"info","text":'
                          f'"order {chance.choice(["was paid", "was sent"])}","try":{chance.randrange(9)}}}'
                          .ljust(100) for _ in range(size // 100)), file=file)


class Clients:
    """Runs librdkafka and Kafka's tools on the topics of one turn at a time."""

    def __init__(self, work: pathlib.Path, options: argparse.Namespace) -> None:
        self.work, self.options = work, options
        prefix = options.librdkafka.resolve()
        subprocess.run(["cc", "-O2", DRIVERS / "load.c", "-o", work / "load", f"-I{prefix}/include", f"-L{prefix}/lib",
                        f"-Wl,-rpath,{prefix}/lib", "-lrdkafka", "-pthread"], check=True)
        for size in (100, 1000):
            write_lines(work / f"lines-{size}", size)
        self.jvm = processes.start(["java", "-Xmx512M", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp",
                                    apache_kafka.class_path(apache_kafka.TOOLS), DRIVERS / "Tools.java"],
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.numbers = itertools.count()
        self.system = System("", work, {})
        self.topic, self.load = "", LOADS["100B"]

    def measured(self, size: int, work: Callable[[], Figures]) -> Figures:
        system = self.system
        perf = self.options.profile and processes.start(
            ["perf", "record", "-qg", "-F999", "-o", self.options.profile / f"{self.topic}-{next(self.numbers)}.perf",
             "-p", ",".join(map(str, system.pids_by_port.values()))])
        if perf:
            # perf does not say when it has attached, and the shortest rows would be over by then.
            time.sleep(1)
        cpu_s, read_bytes, disk_bytes = system.cpu_s(), system.total("io", "rchar"), system.total("io", "read_bytes")
        figures = work()
        time.sleep(0.1)  # the slowest follower's work counts, too
        count = figures["messages"]
        figures |= {"per_s": count / figures["seconds"], "cpu_us": 1e6 * (system.cpu_s() - cpu_s) / count,
                    "read_ratio": (system.total("io", "rchar") - read_bytes) / (count * size),
                    "disk_read_mb": (system.total("io", "read_bytes") - disk_bytes) / 1e6,
                    "resident_mib": system.total("status", "VmRSS") / 1024}
        if "client_cpu_s" in figures:
            figures["client_cpu_us"] = 1e6 * figures["client_cpu_s"] / count
        if perf:
            perf.send_signal(signal.SIGINT)
            perf.wait()
        return figures

    @contextlib.contextmanager
    def librdkafka(self, mode: str, *words: str, **more: object) -> Iterator[tuple[int, Callable[[], Figures]]]:
        """Starts the client. Yields the leader's port, and a function that runs the load."""
        more |= {"servers": self.system.servers, "topic": self.topic, "topics": self.load.topics,
                 "partitions": self.load.partitions}
        client = processes.start([self.work / "load", mode, *words, *(f"{key}={more[key]}" for key in more)],
                                 stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        try:
            yield int(client.stdout.readline()), lambda: json.loads(client.communicate("\n")[0])
        finally:
            processes.kill(client)

    def produce(self, size: int, seconds: float, *words: str, **more: object) -> Figures:
        with self.librdkafka("produce", *words, size=size, lines=self.work / f"lines-{size}",
                             seconds=seconds * self.options.scale, **more) as (_, run):
            return self.measured(size, run)

    def consume(self, **more: object) -> Figures:
        with self.librdkafka("consume", **more) as (_, run):
            return self.measured(1000, run)

    def cached(self, read: Callable[[], Figures]) -> Figures:
        """Runs a read of 1 KB messages that has to come from the page cache."""
        for _ in range(1 + REPEATS_MAX):
            self.system.fill_page_cache()
            figures = read()
            if figures["disk_read_mb"] <= DISK_SHARE_MAX * figures["messages"] / 1000:
                return figures
        print(f"{self.topic}: a cached row keeps reading from the disk; see its disk_read_mb.", flush=True)
        return figures

    def tool(self, name: str, size: int, count: int, *words: object) -> Figures:
        count = max(int(count * self.options.scale), 100)

        def run() -> Figures:
            print(f"org.apache.kafka.tools.{name}", "--bootstrap-server", self.system.servers, "--topic",
                  f"{self.topic}-0", "--num-records", count, *words, sep="\t", file=self.jvm.stdin, flush=True)
            output = "".join(itertools.takewhile(lambda line: line != "DONE\n", self.jvm.stdout))
            if rates := re.findall(rf"^{count} records sent, ([\d.]+) ", output, re.M):
                return {"messages": count, "seconds": count / float(rates[-1])}
            columns = output.split("\n")[-3].split(", ")
            assert int(columns[4]) >= count, output
            # This column leaves out the time to join the group.
            return {"messages": count, "seconds": int(columns[7]) / 1000}
        return self.measured(size, run)

    def java_produce(self, size: int, count: int) -> Figures:
        return self.tool("ProducerPerformance", size, count, "--throughput", -1, "--payload-file",
                         self.work / f"lines-{size}", "--key-distribution", "random", "--record-key-range", 100_000)

    def create_topics(self, system: System, load: Load) -> None:
        self.system, self.topic, self.load = system, f"{system.name}-{next(self.numbers)}", load
        with self.librdkafka("create", sync=int(system.name == "kafka-sync"), retain=load.retained_bytes) as (_, run):
            run()

    def delete_topics(self) -> None:
        with self.librdkafka("delete") as (_, run):
            run()
        until(lambda: not any(self.system.folder.glob(f"*/{self.topic}-*")), "Kafka has deleted the files", 60)
        wait_until_freed(self.work)

    def warm_up(self, kafka: System) -> None:
        self.create_topics(kafka, LOADS["100B"])
        self.produce(100, 25, "linger.ms=0", "batch.num.messages=10", rate=10_000, follow=1)
        self.produce(100, 10, "linger.ms=0", rate=-1)
        for codec in ("none", "lz4", "zstd"):
            self.produce(100, 3, f"compression.type={codec}")
        self.java_produce(100, 2_000_000)
        self.tool("ConsumerPerformance", 100, 2_000_000)
        self.delete_topics()


def writes(size: int, *words: str, **more: object) -> Callable[[Clients], Rows]:
    return lambda clients: iter([("", clients.produce(size, 2.5, *words, **more))])


def disk_bytes_per_s(folder: pathlib.Path, seconds: float) -> float:
    """Returns the rate of each of three synchronous writers that do nothing else, and delete nothing meanwhile."""
    os.sync()
    files = [folder / f"disk-{number}" for number in range(3)]
    began = time.monotonic()
    for writer in [processes.start(["timeout", str(seconds), "dd", "if=/dev/zero", f"of={file}", "bs=4M", "count=750",
                                    "oflag=dsync", "status=none"]) for file in files]:
        writer.wait()
    rate = statistics.mean(file.stat().st_size for file in files) / (time.monotonic() - began)
    for file in files:
        file.unlink()
    os.sync()
    return rate


def steady(size: int, *words: str, topics: int = 1) -> Load:
    """Writes until retention is deleting data, and then measures each minute."""
    def run(clients: Clients) -> Rows:
        system, load = clients.system, clients.load
        disk_rate = disk_bytes_per_s(clients.work, 8 * clients.options.scale)
        count = 0.0
        while count * size < 1.5 * load.partitions * load.retained_bytes:
            count += clients.produce(size, 5, *words)["messages"]
        for minute in range(1, clients.options.minutes + 1):
            before = system.written_bytes()
            figures = clients.produce(size, 60, *words)
            yield f"min {minute}", figures | {
                "write_ratio": (system.written_bytes() - before) / (3 * size * figures["messages"]),
                "disk_mib": system.disk_mib(), "disk_mb_per_s": disk_rate / 1e6,
                "share_of_disk": figures["per_s"] * size / disk_rate}
    return Load(12, run, topics, RETAINED_BYTES)


def java_writes(clients: Clients) -> Rows:
    yield "", clients.java_produce(1000, 250_000)


def backlog(clients: Clients) -> Rows:
    count = clients.java_produce(1000, 1_000_000)["messages"]
    os.sync()
    yield "first", clients.consume(count=count)
    yield "again", clients.cached(lambda: clients.consume(count=count))
    yield "again, Java", clients.cached(lambda: clients.tool("ConsumerPerformance", 1000, 1_000_000))
    yield "again, 1 of 12", clients.cached(lambda: clients.consume(only=5))
    for files in ("cold", "packed"):
        # Kafka has only one kind of file, so its last rows repeat the cold ones.
        if files == "packed" and not clients.system.name.startswith("kafka"):
            clients.system.pack()
        clients.system.drop_page_cache()
        yield files, clients.consume(count=count)
        clients.system.drop_page_cache()
        yield f"{files}, 1 of 12", clients.consume(only=5)


def large_batches(clients: Clients) -> Rows:
    count = clients.produce(1000, 5)["messages"]
    os.sync()
    yield "first", clients.consume(count=count)
    yield "again", clients.cached(lambda: clients.consume(count=count))
    yield "1 of 12", clients.cached(lambda: clients.consume(only=5))


def kill_leader(clients: Clients) -> Rows:
    lines = clients.work / "lines-100"
    with clients.librdkafka("produce", lines=lines, rate=1000, seconds=2, outlast=1) as (port, run):
        threading.Timer(1, os.kill, (clients.system.pids_by_port[port], signal.SIGKILL)).start()
        yield "", {"pause_ms": run()["pause_ms"]}


LOADS = {
    "steady-100B": steady(100), "steady-1KB": steady(1000), "steady-live": steady(1000, "follow=1"),
    "steady-kept": steady(1000, "second_topic_every=20", topics=2),
    "100B": Load(12, writes(100)), "100B-1": Load(1, writes(100)), "100B-1000": Load(250, writes(100), topics=4),
    "1KB": Load(12, writes(1000)), "1KB-1": Load(1, writes(1000)), "java": Load(12, java_writes),
    "lz4": Load(12, writes(1000, "compression.type=lz4")), "zstd": Load(12, writes(1000, "compression.type=zstd")),
    "one": Load(1, writes(100, "linger.ms=0", rate=-1)),
    "live-1000": Load(250, writes(100, rate=500, follow=1), topics=4),
    "backlog": Load(12, backlog), "large-batches": Load(12, large_batches), "kill": Load(1, kill_leader)}


def take_turn(clients: Clients, load: str, system: System) -> Rows:
    run = LOADS[load].run
    with contextlib.ExitStack() as stack:
        # A cluster that has lost a node is of no use for the next turn.
        if run is kill_leader:
            system = stack.enter_context(running(system.name, clients.options.bin, clients.options.node_flag))
        clients.create_topics(system, LOADS[load])
        yield from run(clients)
        if run is not kill_leader:
            clients.delete_topics()


def compare(clients: Clients, load: str, systems: list[System]) -> None:
    table: dict[str, dict[str, list[float]]] = collections.defaultdict(lambda: collections.defaultdict(list))
    for system in systems * clients.options.rounds:
        if system.name == "kafka-sync" and load in ("backlog", "large-batches", "kill"):
            continue
        for row, figures in take_turn(clients, load, system):
            for key in filter(figures.__contains__, SHOWN):
                table[f"{load + ' ' + row:24}{key:13}"][system.name].append(figures[key])
    for title, cells in table.items():
        print(title, *(f"{statistics.median(cell):.4g} ({min(cell):.3g}, {max(cell):.3g})".rjust(32)
                       for cell in cells.values()), flush=True)


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", nargs="+", choices=LOADS, default=list(LOADS), help="the loads")
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS, default=SYSTEMS, help="kafka-sync syncs each message")
    parser.add_argument("--former-bin", type=pathlib.Path, nargs="+", default=[], help="other builds to compare")
    parser.add_argument("--node-flag", action="append", default=[], help="for every build, as --node-flag=--NAME=VALUE")
    parser.add_argument("--rounds", type=int, default=3, help="the turns of each system")
    parser.add_argument("--minutes", type=int, default=1, help="the length of a steady load")
    parser.add_argument("--scale", type=float, default=1, help="multiplies all durations and counts")
    parser.add_argument("--librdkafka", type=pathlib.Path, default="/usr", help="the prefix of its installation")
    parser.add_argument("--keep-gib", type=float, default=8, help="free memory to keep from a virtual machine's host")
    parser.add_argument("--profile", type=pathlib.Path, help="a folder for perf's samples of the servers")
    options = parser.parse_args()
    builds = {f"former{number}": folder for number, folder in enumerate(options.former_bin, 1)}
    if "bellwether" in options.systems:
        builds = {"bellwether": options.bin} | builds
    with tempfile.TemporaryDirectory() as work, keep_pages(options.keep_gib), contextlib.ExitStack() as stack:
        clients = Clients(pathlib.Path(work), options)
        stack.callback(processes.kill, clients.jvm)
        kafkas = []
        if names := [name for name in SYSTEMS[1:] if name in options.systems]:
            print("Kafka starts and warms up for a minute.", flush=True)
            kafka = stack.enter_context(running("kafka", options.bin))
            clients.warm_up(kafka)
            kafkas = [dataclasses.replace(kafka, name=name) for name in names]
        print(f"{'median (least, most)':37}", *(name.rjust(32) for name in [*builds, *names]), flush=True)
        for load in options.only:
            with contextlib.ExitStack() as ours:
                clusters = [ours.enter_context(running(*build, options.node_flag)) for build in builds.items()]
                compare(clients, load, clusters + kafkas)


if __name__ == "__main__":
    main()
