#!/usr/bin/python3
"""What Kafka's protocol and many logs cost, beside the own packets: three nodes, 100 bytes a message, in turns.

Needs kcat and python3-confluent-kafka. The nodes' data lies below TMPDIR, and takes some gigabytes."""
import argparse
import contextlib
import json
import os
import pathlib
import resource
import statistics
import subprocess
import threading
import time
from collections.abc import Callable, Sequence

import confluent_kafka
import rig
from harness import packets
from harness.cluster import Cluster, Node

MESSAGE_BYTES = 100
BATCHES = ("--connections", "4", "--window", "5", "--batch", "1000")
Row = tuple[str, str, str]  # what was measured, the figures, the goal


def cpu_s(nodes: Sequence[Node]) -> float:
    fields = [pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split() for node in nodes]
    return sum(int(each[11]) + int(each[12]) for each in fields) / os.sysconf("SC_CLK_TCK")


def ratio(rounds: Sequence[dict[str, float]], others: Sequence[dict[str, float]], name: str) -> str:
    ratios = [one[name] / other[name] for one, other in zip(rounds, others)]
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def middle(rounds: Sequence[dict[str, float]], name: str) -> float:
    return statistics.median(each[name] for each in rounds)


class Stand:
    """One cluster, and the loads on it."""

    def __init__(self, cluster: Cluster, options: argparse.Namespace) -> None:
        self.cluster = cluster
        self.options = options
        self.nodes = cluster.start(3)
        self.leader = cluster.wait_until_whole(3)

    def run_bench(self, *flags: object) -> dict[str, float]:
        line = [self.cluster.program("bellwether-bench"), "--json", "--size", MESSAGE_BYTES,
                "--duration", self.options.seconds, "--warm-up", self.options.seconds / 4, *flags]
        found = json.loads(subprocess.run([str(word) for word in line], check=True, stdout=subprocess.PIPE).stdout)
        return {"rate": found["messages_per_s"], "cpu_us": found["server_cpu_us_per_message"],
                "p50_us": found["latency_us"]["p50"]}

    def bench(self, *flags: object) -> dict[str, float]:
        pids = ",".join(str(node.process.pid) for node in self.nodes)
        return self.run_bench("--clusterip", self.leader.address, "--server-pid", pids, *flags)

    def kcat(self, messages: int, *flags: object) -> dict[str, float]:
        def own_s() -> float:
            usage = resource.getrusage(resource.RUSAGE_CHILDREN)
            return usage.ru_utime + usage.ru_stime
        began, servers, client = time.monotonic(), cpu_s(self.nodes), own_s()
        subprocess.run(["kcat", "-b", self.leader.address, *map(str, flags)], check=True, stdout=subprocess.DEVNULL)
        took, servers, client = time.monotonic() - began, cpu_s(self.nodes) - servers, own_s() - client
        return {"rate": messages / took, "cpu_us": 1e6 * servers / messages, "client_us": 1e6 * client / messages,
                "cores": (servers + client) / took}

    def produce(self, log: str, messages: int) -> dict[str, float]:
        lines = self.cluster.directory / f"{messages}.lines"
        if not lines.exists():
            with open(lines, "wb") as file:
                file.writelines(b"x" * MESSAGE_BYTES + b"\n" for _ in range(messages))
        self.cluster.ctl("log", log, "--parts", "1").check_returncode()
        return self.kcat(messages, "-P", "-t", log, "-X", "acks=all", "-X", "enable.idempotence=true", "-l", lines)

    def in_turns(self, *loads: Callable[[], dict[str, float]]) -> list[list[dict[str, float]]]:
        """Returns the rounds of each load."""
        return [list(rounds) for rounds in zip(*([load() for load in loads] for _ in range(self.options.rounds)))]

    def batches(self) -> list[Row]:
        native, own, kcat = self.in_turns(lambda: self.bench("--log", "native", *BATCHES),
                                          lambda: self.bench("--log", "own", "--protocol", "kafka", *BATCHES),
                                          lambda: self.produce("librdkafka", self.options.messages))

        def figures(rounds: list[dict[str, float]]) -> str:
            return f"{middle(rounds, 'rate'):,.0f} messages/s, {middle(rounds, 'cpu_us'):.3f} µs of server CPU each"

        def compared(rounds: list[dict[str, float]]) -> str:
            return f"{figures(rounds)}, {ratio(rounds, native, 'cpu_us')} times native"
        return [("native batches", figures(native), ""),
                ("Kafka's batches, by bellwether-bench", compared(own), ""),
                ("librdkafka, `acks=all`, idempotent", f"{compared(kcat)}; {middle(kcat, 'cores'):.2f} cores busy",
                 "both cores busy; at most 1.3 times")]

    def single(self) -> list[Row]:
        native, kafka = self.in_turns(lambda: self.bench("--log", "native"),
                                      lambda: self.bench("--log", "own", "--protocol", "kafka"))
        figures = f"p50 {middle(kafka, 'p50_us'):.0f} µs, native {middle(native, 'p50_us'):.0f} µs"
        return [("one message at a time", f"{figures}: {ratio(kafka, native, 'p50_us')} times", "at most 1.2 times")]

    def end(self) -> list[Row]:
        """The producer's acknowledgement stands for the moment of the decision, which comes just before it."""
        self.cluster.ctl("log", "end", "--parts", "1").check_returncode()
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

    def one_log(self) -> list[Row]:
        if self.options.former_node is None:
            return [("a cluster with one log", "not measured: it needs --former-node", "0.98 at least")]
        flags = ("--cluster", 3, *BATCHES)
        now, before = self.in_turns(lambda: self.run_bench(*flags),
                                    lambda: self.run_bench(*flags, "--node", self.options.former_node))
        return [("a cluster with one log", f"{ratio(now, before, 'rate')} times the former rate", "0.98 at least")]

    def many_logs(self) -> list[Row]:
        """The messages of each second go out together, without the second between them."""
        names = [f"log{number}" for number in range(self.options.logs)]
        with packets.Connection(self.leader.address) as connection:
            for _ in range(self.options.history):
                for name in names:
                    connection.send({"type": "append-to", "log": name, "message": "x" * MESSAGE_BYTES})
                for _ in names:
                    answer = connection.receive()
                    if answer["type"] != "appended":
                        raise packets.Refused(answer)
        took = []
        for name in (names[0], names[len(names) // 2], names[-1]):
            began = time.monotonic()
            lines = self.cluster.ctl("tail", "--log", name).stdout.count(b"\n")
            took.append(time.monotonic() - began)
            if lines != self.options.history:
                raise AssertionError(f"{name} has {lines} messages")
        what = f"{len(names):,} logs, {self.options.history:,} messages each"
        return [(what, f"one is read in {max(took):.2f} s at most", "1 s")]


def main() -> None:
    steps = ("batches", "single", "end", "backlog", "one_log", "many_logs")
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", nargs="+", choices=steps, default=steps, help="the rows to measure")
    parser.add_argument("--rounds", type=int, default=3, help="of each load")
    parser.add_argument("--seconds", type=float, default=2, help="of each round of bellwether-bench")
    parser.add_argument("--messages", type=int, default=3_000_000, help="of each round of librdkafka")
    parser.add_argument("--backlog-mb", type=int, default=1000, help="that a consumer finds")
    parser.add_argument("--logs", type=int, default=1000, help="of which one is read")
    parser.add_argument("--history", type=int, default=3600, help="messages in each of these logs")
    parser.add_argument("--former-node", type=pathlib.Path, help="a bellwether-node from before named logs")
    options = parser.parse_args()
    print("| | measured | goal |\n|---|---|---|", flush=True)
    for step in options.only:
        # Each row has a new cluster, so that the disk holds the messages of one row at most.
        with contextlib.closing(Cluster(options.bin, rig.PATIENT)) as cluster:
            for row in getattr(Stand(cluster, options), step)():
                print("| " + " | ".join(row) + " |", flush=True)


if __name__ == "__main__":
    main()
