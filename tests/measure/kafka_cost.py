#!/usr/bin/python3
"""What Kafka's protocol and many logs cost, beside the own packets: three nodes, 100 bytes a message, in turns.

Needs kcat and python3-confluent-kafka. A row that needs more says so instead of its figures.
The nodes' data lies below TMPDIR, and takes some gigabytes."""
import argparse
import contextlib
import functools
import json
import math
import pathlib
import random
import resource
import shutil
import statistics
import subprocess
import threading
import time
from collections.abc import Callable, Sequence

import confluent_kafka
import rig
from entries_read import TracedNode
from harness import packets, processes
from harness.cluster import Cluster, Node

MESSAGE_BYTES = 100
BATCHES = ("--connections", "4", "--window", "5", "--batch", "1000")
SINGLE_MESSAGES = ("--connections", "4", "--window", "256")
# NATS does best with so many connections, and so many messages under way on each.
NATS_SHAPE = (8, 512)
# Batches would fill the disk within a minute otherwise.
SHORT_LOG = ("--quiet", "--retain-bytes", "256M")
TURN_S = 0.2
# Student's t for an interval of 95 % around the mean of so many pairs of clusters.
T_OF_PAIRS = {10: 2.262, 20: 2.093, 40: 2.023}
COMPRESSIONS = ("lz4", "zstd", "gzip")
Row = tuple[str, str, str]  # what was measured, the figures, the goal


def ratio(rounds: Sequence[dict[str, float]], others: Sequence[dict[str, float]], name: str) -> str:
    ratios = [one[name] / other[name] for one, other in zip(rounds, others)]
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def middle(rounds: Sequence[dict[str, float]], name: str) -> float:
    return statistics.median(each[name] for each in rounds)


def interval(logarithms: Sequence[float]) -> str:
    """Takes the logarithm of a ratio for each pair of clusters, and tells their mean with its confidence interval."""
    mean = statistics.fmean(logarithms)
    half = T_OF_PAIRS[len(logarithms)] * statistics.stdev(logarithms) / math.sqrt(len(logarithms))
    return f"{math.exp(mean):.3f} ({math.exp(mean - half):.3f} to {math.exp(mean + half):.3f})"


class Stand:
    """One cluster, and the loads on it."""

    def __init__(self, cluster: Cluster, options: argparse.Namespace) -> None:
        self.cluster = cluster
        self.options = options
        self.nodes = cluster.start(3)
        self.leader = cluster.wait_until_whole(3)

    def bench(self, *flags: object, seconds: float | None = None) -> dict[str, float]:
        seconds = seconds or self.options.seconds
        line = [self.options.bin / "bellwether-bench", "--json", "--size", MESSAGE_BYTES, "--duration", seconds,
                "--warm-up", seconds / 4, "--clusterip", self.leader.address, "--allow-quick",
                "--server-pid", ",".join(str(node.process.pid) for node in self.nodes), *flags]
        found = json.loads(subprocess.run([str(word) for word in line], check=True, stdout=subprocess.PIPE).stdout)
        return {"rate": found["messages_per_s"], "cpu_us": found["server_cpu_us_per_message"],
                "cpu_s": found["server_cpu_s"], "p50_us": found["latency_us"]["p50"],
                "p99_us": found["latency_us"]["p99"]}

    def kcat(self, messages: int, *flags: object) -> dict[str, float]:
        def own_s() -> float:
            usage = resource.getrusage(resource.RUSAGE_CHILDREN)
            return usage.ru_utime + usage.ru_stime
        began, servers, client = time.monotonic(), rig.cpu_s(self.nodes), own_s()
        subprocess.run(["kcat", "-b", self.leader.address, *map(str, flags)], check=True, stdout=subprocess.DEVNULL)
        took, servers, client = time.monotonic() - began, rig.cpu_s(self.nodes) - servers, own_s() - client
        return {"rate": messages / took, "cpu_us": 1e6 * servers / messages, "client_us": 1e6 * client / messages,
                "cores": (servers + client) / took}

    def produce(self, log: str, messages: int, compression: str = "none") -> dict[str, float]:
        """A fifth of each message is random digits, so that a batch is packed about as well as the lines of a log."""
        lines = self.cluster.directory / f"{messages}.lines"
        if not lines.exists():
            chance = random.Random(1)
            with open(lines, "wb") as file:
                file.writelines((b"%d" % chance.getrandbits(64)).ljust(MESSAGE_BYTES, b"x") + b"\n"
                                for _ in range(messages))
        self.cluster.ctl("topic", log, "--partitions", "1").check_returncode()
        return self.kcat(messages, "-P", "-t", log, "-X", "acks=all", "-X", "enable.idempotence=true",
                         "-X", f"compression.codec={compression}", "-l", lines)

    def in_turns(self, *loads: Callable[[], dict[str, float]]) -> list[list[dict[str, float]]]:
        """Returns the rounds of each load."""
        return [list(rounds) for rounds in zip(*([load() for load in loads] for _ in range(self.options.rounds)))]

    def batches(self) -> list[Row]:
        native, own, kcat, *packed = self.in_turns(
            lambda: self.bench("--topic", "native", *BATCHES),
            lambda: self.bench("--topic", "own", "--protocol", "kafka", *BATCHES),
            *(functools.partial(self.produce, "librdkafka", self.options.messages, compression)
              for compression in ("none", *COMPRESSIONS)))

        def figures(rounds: list[dict[str, float]]) -> str:
            return f"{middle(rounds, 'rate'):,.0f} messages/s, {middle(rounds, 'cpu_us'):.3f} µs of server CPU each"

        def compared(rounds: list[dict[str, float]]) -> str:
            return f"{figures(rounds)}, {ratio(rounds, native, 'cpu_us')} times native"
        return [("native batches", figures(native), ""),
                ("Kafka's batches, by bellwether-bench", compared(own), ""),
                ("librdkafka, `acks=all`, idempotent", f"{compared(kcat)}; {middle(kcat, 'cores'):.2f} cores busy",
                 "both cores busy; at most 1.3 times"),
                *((f"the same with {name}", compared(rounds), "") for name, rounds in zip(COMPRESSIONS, packed))]

    def single(self) -> list[Row]:
        native, kafka = self.in_turns(lambda: self.bench("--topic", "native"),
                                      lambda: self.bench("--topic", "own", "--protocol", "kafka"))
        figures = f"p50 {middle(kafka, 'p50_us'):.0f} µs, native {middle(native, 'p50_us'):.0f} µs"
        return [("one message at a time", f"{figures}: {ratio(kafka, native, 'p50_us')} times", "at most 1.2 times")]

    def end(self) -> list[Row]:
        """The producer's acknowledgement stands for the moment of the decision, which comes just before it."""
        self.cluster.ctl("topic", "end", "--partitions", "1").check_returncode()
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.leader.address, "group.id": "unused",
                                             "enable.auto.commit": False})
        consumer.assign([confluent_kafka.TopicPartition("end", 0, 0)])
        count = max(20, int(200 * self.options.seconds))
        arrived: list[float] = []
        has_arrived = threading.Semaphore(0)

        def consume() -> None:
            while len(arrived) < count and consumer.poll(30) is not None:
                arrived.append(time.monotonic())
                has_arrived.release()
        thread = threading.Thread(target=consume)
        thread.start()
        delays_ms = []
        with packets.Connection(self.leader.address) as connection:
            for _ in range(count):
                connection.request({"type": "append-to", "log": "end", "message": "x" * MESSAGE_BYTES})
                acknowledged = time.monotonic()
                if not has_arrived.acquire(timeout=30):
                    raise TimeoutError("the consumer has got no message for 30 s")
                delays_ms.append(1000 * (arrived[-1] - acknowledged))
                time.sleep(0.003)  # so that the consumer's next Fetch waits at the leader
        thread.join()
        consumer.close()
        p50 = statistics.median(delays_ms)
        return [("consuming from the end", f"p50 {p50:.2f} ms after the acknowledgement", "within 1 ms")]

    def backlog(self) -> list[Row]:
        messages = self.options.backlog_mb * 1_000_000 // MESSAGE_BYTES
        self.produce("backlog", messages)
        read = self.kcat(messages, "-C", "-t", "backlog", "-o", "beginning", "-c", messages, "-q")
        figures = (f"{read['rate']:,.0f} messages/s; the client needs {read['client_us']:.3f} µs for each, "
                   f"the nodes {read['cpu_us']:.3f} µs")
        return [(f"a backlog of {self.options.backlog_mb:,} MB", figures, "the client is busier")]

    def nats(self) -> list[Row]:
        what, goal = "beside NATS JetStream", "ahead in rate and CPU"
        load = self.options.bin / "bellwether-peer-load"
        if rig.NATS_SERVER is None:
            return [(what, "not measured: it needs nats-server", goal)]
        if not load.exists() or b"nats" not in subprocess.run([load, "-help"], capture_output=True, check=True).stderr:
            return [(what, f"not measured: it needs {load}, built with golang-github-nats-io-go-nats-dev", goal)]
        clients, routes = ([f"127.0.0.1:{processes.free_port()}" for _ in range(3)] for _ in range(2))
        with contextlib.ExitStack() as stack:
            servers = [rig.start_nats(self.cluster.directory, at, client, routes) for at, client in enumerate(clients)]
            for server in servers:
                stack.callback(processes.kill, server)
            nats = (clients, [server.pid for server in servers])
            return [(f"{what}, one message at a time", self.beside_nats(nats, 1, 1), "both latencies are told"),
                    (f"{what}, single messages", self.beside_nats(nats, *NATS_SHAPE), goal)]

    def beside_nats(self, nats: rig.Servers, connections: int, window: int) -> str:
        seconds = self.options.seconds
        flags = {"peer": "nats", "connections": connections, "window": window, "size": MESSAGE_BYTES,
                 "warm-up": f"{seconds / 4}s"}
        ours, theirs = self.in_turns(
            lambda: self.bench("--topic", "native", "--connections", connections, "--window", window),
            lambda: rig.peer_load(self.options.bin, nats, seconds, flags))

        def figures(rounds: list[dict[str, float]]) -> str:
            return (f"{middle(rounds, 'rate'):,.0f} messages/s, p50 {middle(rounds, 'p50_us') / 1000:.2f} ms, "
                    f"p99 {middle(rounds, 'p99_us') / 1000:.2f} ms, {middle(rounds, 'cpu_us'):.1f} µs of server CPU")
        return (f"{figures(ours)}; NATS {figures(theirs)}: {ratio(ours, theirs, 'rate')} times its rate, "
                f"{ratio(ours, theirs, 'cpu_us')} times its CPU")

    def fill(self, names: Sequence[str]) -> None:
        """The messages of each second go out together, without the second between them."""
        second = "".join(json.dumps({"type": "append-to", "log": name, "message": "x" * MESSAGE_BYTES}) + "\n"
                         for name in names).encode()
        with packets.Connection(self.leader.address) as connection:
            for _ in range(self.options.history):
                connection.send_raw(second)
                for _ in names:
                    answer = connection.receive()
                    if answer["type"] != "appended":
                        raise packets.Refused(answer)

    def read(self, name: str, node: Node) -> float:
        """Reads the whole log at the node, and returns the seconds that this took."""
        began = time.monotonic()
        lines = self.cluster.ctl("tail", "--topic", name, at=node).stdout.count(b"\n")
        if lines != self.options.history:
            raise AssertionError(f"{name} has {lines} messages")
        return time.monotonic() - began

    def entries_read(self, names: Sequence[str]) -> str:
        if shutil.which("strace") is None:
            return "not measured: it needs strace"
        traced = TracedNode(next(node for node in self.nodes if node is not self.leader))
        self.cluster.wait_until_whole(3)
        counts = [traced.entries_read_by(functools.partial(self.read, name, traced.node)) for name in names]
        if 0 in counts:
            raise AssertionError(f"strace has seen no entry being read by {traced.node.name}")
        return f"{max(counts):,} of {traced.entries_stored():,}: {max(counts) / self.options.history:.3f} a message"

    def many_logs(self) -> list[Row]:
        names = [f"log{number}" for number in range(self.options.logs)]
        self.fill(names)
        some = (names[0], names[len(names) // 2], names[-1])
        took = max(self.read(name, self.leader) for name in some)
        what = f"{len(names):,} logs, {self.options.history:,} messages each"
        return [(what, f"one is read in {took:.2f} s at most", "1 s"),
                ("the entries that are read for it", self.entries_read(some), "at most 1 a message")]


def compare_pair(stands: Sequence[Stand], flags: Sequence[str], seconds: float) -> dict[str, float]:
    """Returns the logarithms of the first cluster's figures by the second one's. The order A B B A cancels a drift."""
    rounds: tuple[list[dict[str, float]], ...] = ([], [])
    for which in (0, 1, 1, 0) * max(1, round(seconds / (4 * TURN_S))):
        rounds[which].append(stands[which].bench(*flags, seconds=TURN_S))
    # Sums count, because a disk may stand still for a whole turn.
    rate, cpu = (math.log(sum(each[name] for each in rounds[0]) / sum(each[name] for each in rounds[1]))
                 for name in ("rate", "cpu_s"))
    return {"rate": rate, "cpu": cpu - rate}


def one_log(options: argparse.Namespace) -> list[Row]:
    """Two clusters of one build differ, too, for as long as they run. So the interval is over pairs of new clusters."""
    what, goal = "a cluster with one log", "0.98 of the rate at least"
    if options.former_bin is None:
        return [(what, "not measured: it needs --former-bin", goal)]
    loads = {"batches": BATCHES, "single messages": SINGLE_MESSAGES}
    pairs: dict[str, list[dict[str, float]]] = {name: [] for name in loads}
    for pair in range(options.pairs):
        # Each build goes first in half of the pairs.
        sign = -1 if pair % 2 else 1
        with contextlib.ExitStack() as stack:
            stands = [Stand(stack.enter_context(contextlib.closing(Cluster(programs, SHORT_LOG))), options)
                      for programs in (options.bin, options.former_bin)[::sign]]
            for stand in stands:
                stand.bench(*BATCHES, seconds=options.pair_seconds / 8)
            for name, flags in loads.items():
                found = compare_pair(stands, flags, options.pair_seconds)
                pairs[name].append({figure: sign * value for figure, value in found.items()})
    return [(f"{what}, {name}", f"{interval([each['rate'] for each in found])} times the former rate, "
             f"{interval([each['cpu'] for each in found])} times its CPU", goal) for name, found in pairs.items()]


def rows_of(step: str, options: argparse.Namespace) -> list[Row]:
    if step == "one_log":
        return one_log(options)
    # Each step has a new cluster, so that the disk holds the messages of one step at most.
    with contextlib.closing(Cluster(options.bin, rig.PATIENT)) as cluster:
        return getattr(Stand(cluster, options), step)()


def main() -> None:
    steps = ("batches", "single", "end", "backlog", "nats", "one_log", "many_logs")
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", nargs="+", choices=steps, default=steps, help="the rows to measure")
    parser.add_argument("--rounds", type=int, default=3, help="of each load")
    parser.add_argument("--seconds", type=float, default=2, help="of each round of bellwether-bench")
    parser.add_argument("--messages", type=int, default=3_000_000, help="of each round of librdkafka")
    parser.add_argument("--backlog-mb", type=int, default=1000, help="that a consumer finds")
    parser.add_argument("--logs", type=int, default=1000, help="of which one is read")
    parser.add_argument("--history", type=int, default=3600, help="messages in each of these logs")
    parser.add_argument("--former-bin", type=pathlib.Path, help="the folder of another build to compare with")
    parser.add_argument("--pairs", type=int, choices=T_OF_PAIRS, default=10, help="of clusters of the two builds")
    parser.add_argument("--pair-seconds", type=float, default=6.4, help="of each load on a pair of the two builds")
    options = parser.parse_args()
    print("| | measured | goal |\n|---|---|---|", flush=True)
    for step in options.only:
        for row in rows_of(step, options):
            print("| " + " | ".join(row) + " |", flush=True)


if __name__ == "__main__":
    main()
