#!/usr/bin/env python3
"""Whether Kafka's clients go on while the leader is killed again and again. The clients share one cluster. Each has a
log of its own, two producers, and a group of three consumers whose members leave, crash and join around the kills. A
client passes if none of its programs fails, every member has each message (once and in order, if the client is
idempotent), the group has handled each, and its commits have reached the end.

A CLIENT is KIND or KIND=PATH, and a kind may be named several times:

    confluent-kafka, kafka-python             PATH is the Python that has the library; by default /usr/bin/python3
    kcat, rsyslog, syslog-ng                  PATH is where Debian's packages of the last two are; by default /
    platformatic                              PATH is the folder with node_modules
    java                                      PATH is the class path of kafka-clients and what that needs
    sarama, kafka-go                          PATH is the program of that name in kafka_drivers/, compiled
    old-sarama                                PATH is the program sarama, compiled with 1.22, and so not idempotent
"""
import argparse
import collections
import contextlib
import itertools
import json
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable

import rig
from harness import processes
from harness.cluster import Cluster
from harness.curl import curl
from harness.waiting import TimedOut, until
from kafka_programs import PYTHON, make_log

DRIVERS = pathlib.Path(__file__).resolve().with_name("kafka_drivers")
PARTS, PRODUCERS, CONSUMERS = 6, ("left", "right"), 3
# Each producer is given a line so often.
LINE_S = 0.1
# kcat reads its input in blocks of 1 KiB, which short lines would take seconds to fill.
PADDING = "x" * 90
# A group waits for a crashed member until its session ends, which takes a minute with the slowest default.
PATIENCE_S = 150


def command_of(kind: str, path: str) -> list[object]:
    """A driver gets `produce` or `consume`, the addresses and the log behind these words. A producer stores the lines
    of its stdin. A consumer prints the messages that it handles, until SIGTERM. Both fail if their library does."""
    if kind in ("confluent-kafka", "kafka-python"):
        return [path or PYTHON, DRIVERS / "python_driver.py", kind]
    if kind in ("kcat", "rsyslog", "syslog-ng"):
        return [sys.executable, DRIVERS / "shipper_driver.py", path or "/", kind]
    if kind == "platformatic" and path:
        return ["node", DRIVERS / "node_driver.mjs", path]
    if kind == "java" and path:
        return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", path, DRIVERS / "JavaDriver.java"]
    if kind in ("sarama", "old-sarama", "kafka-go") and path:
        return [path]
    sys.exit(f"{kind} is no kind of client, or needs a path; see --help")


def is_idempotent(kind: str, path: str) -> bool:
    if kind == "kafka-python":
        trial = "import kafka; kafka.KafkaProducer.DEFAULT_CONFIG['enable_idempotence']"
        return subprocess.run([path or PYTHON, "-c", trial], capture_output=True).returncode == 0
    return kind not in ("old-sarama", "kafka-go")


class Driver:
    """One process of a client, in a folder of its own."""

    def __init__(self, client: "Client", role: str) -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{client.log}-{role}-", dir=client.cluster.directory))
        addresses = ",".join(node.address for node in client.cluster.nodes)
        with open(self.folder / "stderr", "wb") as stderr:
            self.process = processes.start([*client.command, role, addresses, client.log], cwd=self.folder, text=True,
                                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr)
        # A producer has the messages that it was given here, and a consumer those that it has handled.
        self.messages: list[str] = []
        self.times: list[float] = []

    def feed(self, name: str, ends: threading.Event) -> None:
        with contextlib.suppress(BrokenPipeError), self.process.stdin as lines:
            while not ends.wait(LINE_S):
                self.messages.append(f"{name}-{len(self.messages)}-{PADDING}")
                print(self.messages[-1], file=lines, flush=True)

    def listen(self) -> None:
        with self.process.stdin, self.process.stdout as lines:
            for line in lines:
                self.messages.append(line.strip())
                self.times.append(time.monotonic())

    def check(self, *statuses: int | None) -> None:
        said = self.folder / "stderr"
        assert self.process.poll() in statuses, \
            f"{self.folder.name} has ended with {self.process.returncode}: {said.read_text(errors='replace')[-1500:]}"


class Client:
    """The producers and the group of one client. The log and the group have the same name."""

    def __init__(self, cluster: Cluster, number: int, argument: str) -> None:
        kind, _, path = argument.partition("=")
        self.cluster, self.name, self.log = cluster, argument, f"{kind}-{number}"
        self.command, self.idempotent = command_of(kind, path), is_idempotent(kind, path)
        # At SIGTERM kcat may commit a message that it has not printed, so it is only killed while messages flow.
        self.leaves_safely = kind not in ("kcat", "syslog-ng")
        self.producers: list[Driver] = []
        # All consumers that ever ran, those that are in the group now, and those that were told to leave it.
        self.consumers: list[Driver] = []
        self.members: list[Driver] = []
        self.leavers: list[Driver] = []
        self.input_ends = threading.Event()
        self.feeders: list[threading.Thread] = []
        self.pauses: list[float] = []

    def start(self) -> None:
        make_log(self.cluster, self.log, PARTS)
        for name in PRODUCERS:
            self.producers.append(Driver(self, "produce"))
            self.feeders.append(threading.Thread(target=self.producers[-1].feed, args=(name, self.input_ends),
                                                 daemon=True))
            self.feeders[-1].start()
        for _ in range(CONSUMERS):
            self.join()

    def join(self) -> None:
        consumer = Driver(self, "consume")
        threading.Thread(target=consumer.listen, daemon=True).start()
        self.consumers.append(consumer)
        self.members.append(consumer)

    def leave(self) -> None:
        if not self.leaves_safely and not self.input_ends.is_set():
            return self.crash()
        self.leavers.append(self.members.pop(0))
        self.leavers[-1].process.terminate()

    def crash(self) -> None:
        processes.kill(self.members.pop(0).process)

    def stop(self) -> None:
        self.input_ends.set()
        for driver in self.producers + self.consumers:
            processes.kill(driver.process)

    def given(self) -> set[str]:
        return {message for producer in self.producers for message in producer.messages[:]}

    def handled(self) -> list[str]:
        return [message for consumer in self.consumers for message in consumer.messages[:]]

    def wait(self, condition: Callable[[], bool], what: str, since: float) -> None:
        while not condition():
            for driver in self.members:
                driver.check(None)
            for driver in self.producers + self.leavers:
                driver.check(None, 0)
            if time.monotonic() > since + PATIENCE_S:
                raise TimedOut(f"after {PATIENCE_S} s still waiting until {what}")
            time.sleep(0.5)

    def wait_until_going(self, given: set[str], since: float) -> None:
        self.wait(lambda: given <= set(self.handled()), "the group has handled what the producers were given", since)
        self.wait(lambda: all(member.times and member.times[-1] > since for member in self.members),
                  "each member of the group gets messages", since)

    def note_pause(self, began: float) -> None:
        self.pauses.append(max(later - earlier for member in self.members
                               for earlier, later in itertools.pairwise(member.times[:]) if later > began))

    def finish(self) -> None:
        since = time.monotonic()
        self.wait(lambda: not any(feeder.is_alive() for feeder in self.feeders), "the producers have all lines", since)
        self.wait(lambda: self.given() == set(self.handled()), "the group has handled every message", since)
        while self.members:
            self.leave()
        self.wait(lambda: all(driver.process.poll() is not None for driver in self.leavers), "all have left", since)
        for driver in self.producers + self.leavers:
            driver.check(None, 0)

    def wait_for_commits(self) -> None:
        def behind() -> object:
            return curl(self.cluster.wait_for_leader(), f"/v1/groups/{self.log}").json().get("lag")
        self.wait(lambda: behind() == 0, "the commits have reached the end", time.monotonic())

    def check_log(self) -> str:
        """Returns the figures of the client."""
        first, *others = (curl(node, f"/v1/topics/{self.log}/messages?offset=0").body for node in self.cluster.nodes)
        assert all(other == first for other in others), "the members have different logs"
        stored = [json.loads(line) for line in first.splitlines()]
        given = self.given()
        assert {line["message"] for line in stored} == given, "the log does not have what the producers were given"
        numbers = collections.defaultdict(list)
        for line in stored:
            producer, number, _ = line["message"].split("-")
            numbers[producer, line["partition"]].append(int(number))
        doubled = len(stored) - len(given)
        if self.idempotent:
            assert doubled == 0, f"{doubled} of {len(given)} messages are stored twice"
            assert all(row == sorted(row) for row in numbers.values()), "messages are out of order"
        pauses = f"{statistics.median(self.pauses):.1f} s in the median and {max(self.pauses):.1f} s at most"
        return (f"{len(given)} messages, {doubled} stored twice, {len(self.handled()) - len(stored)} handled again; "
                f"a consumer paused for {pauses}")


class Run:
    """Does each step with all clients. A client that fails is stopped, and the others go on."""

    def __init__(self, cluster: Cluster, arguments: list[str]) -> None:
        self.cluster = cluster
        self.clients = [Client(cluster, number, argument) for number, argument in enumerate(arguments)]
        self.kills = 0

    def with_each(self, step: Callable[[Client], object]) -> None:
        for client in self.clients[:]:
            try:
                step(client)
            except AssertionError as error:
                print(f"FAILED {client.name}, after {self.kills} kills: {error}", flush=True)
                self.clients.remove(client)
                client.stop()

    def wait_until_going(self) -> None:
        """Waits for the lines that are given a second from now, so that nothing that was under way before counts."""
        time.sleep(1)
        since, given = time.monotonic(), {client: client.given() for client in self.clients}
        self.with_each(lambda client: client.wait_until_going(given[client], since))

    def kill_leader(self) -> None:
        """Before every second kill the followers stand still for a moment. They then store batches that the leader
        has never acknowledged, which the producers send again: a light load alone would seldom bring that about."""
        leader = self.cluster.wait_until_whole(3)
        stopped = [node for node in self.cluster.nodes if node is not leader and self.kills % 2 == 0]
        for node in stopped:
            node.signal(signal.SIGSTOP)
        time.sleep(2 * LINE_S)
        leader.kill()
        for node in stopped:
            node.signal(signal.SIGCONT)
        self.kills += 1
        self.wait_until_going()
        leader.start()

    def stop_leader(self) -> None:
        """The leader stands still until another one has served for a while, and wakes without knowing of that."""
        leader = self.cluster.wait_until_whole(3)
        others = [node for node in self.cluster.nodes if node is not leader]
        leader.signal(signal.SIGSTOP)
        until(lambda: self.cluster.wait_for_leader(others) is not leader, "another member leads")
        time.sleep(2)
        leader.signal(signal.SIGCONT)
        self.kills += 1
        self.wait_until_going()

    def move_leader(self) -> None:
        leader = self.cluster.wait_until_whole(3)
        moved = self.cluster.ctl("move-leader", str(leader.id % 3 + 1))
        assert moved.returncode == 0, moved.stderr
        self.kills += 1
        self.wait_until_going()

    def go(self, kills: int, depose: Callable[["Run"], None]) -> None:
        self.with_each(Client.start)
        self.wait_until_going()
        changes = [None, None, Client.leave, Client.join, None, Client.leave, Client.join, None, Client.crash,
                   Client.join]
        for change in itertools.islice(itertools.cycle(changes), kills):
            self.cluster.wait_until_whole(3)
            began = time.monotonic()
            if change:
                self.with_each(change)
            depose(self)
            if not change:
                self.with_each(lambda client: client.note_pause(began))
        self.cluster.wait_until_whole(3)
        self.with_each(lambda client: client.input_ends.set())
        self.with_each(Client.finish)
        self.with_each(Client.wait_for_commits)
        self.with_each(lambda client: print(f"passed {client.name}: {client.check_log()}", flush=True))


def main() -> int:
    parser = rig.parser_of(__doc__)
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--kills", type=int, default=20, help="how many times; by default 20")
    ways = {"kill": Run.kill_leader, "stop": Run.stop_leader, "hand-over": Run.move_leader}
    parser.add_argument("--how", choices=ways, default="kill", help="how the leader loses the lead; by default kill")
    parser.add_argument("clients", nargs="+", metavar="CLIENT")
    options = parser.parse_args()
    with contextlib.closing(Cluster(options.bin, ("--quiet", "--heartbeat", "300"))) as cluster:
        run = Run(cluster, options.clients)
        cluster.start(3)
        run.go(options.kills, ways[options.how])
        assert not cluster.faults(), cluster.faults()
    return 0 if len(run.clients) == len(options.clients) else 1


if __name__ == "__main__":
    sys.exit(main())
