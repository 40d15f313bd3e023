"""Debian's clients of Kafka as they are: kcat and python3-confluent-kafka, both on librdkafka, and python3-kafka."""
import json
import pathlib
import shutil
import subprocess
import threading
import time
import unittest
from typing import IO, Any

from case import ClusterTest, SharedClusterTest, thorough
from folders import SUPPORT
from harness import processes
from harness.curl import curl
from harness.waiting import DEADLINE_S, until
from kafka_test import Client
from logs_restored_test import ends_of

# Debian's Python finds Debian's modules.
PYTHON = "/usr/bin/python3"
PROGRAM = SUPPORT / "kafka_program.py"
LIBRARIES = ("confluent_kafka", "kafka")
COMPRESSIONS = ("none", "gzip", "snappy", "lz4", "zstd")
needs_kcat = unittest.skipUnless(shutil.which("kcat"), "kcat is not installed; tools/setup --all brings it")


class WithPrograms(ClusterTest):
    def addresses(self) -> str:
        return ",".join(node.address for node in self.cluster.running())

    def output_of(self, *command: object, stdin: str = "") -> str:
        done = subprocess.run([str(word) for word in command], input=stdin, capture_output=True, text=True,
                              timeout=2 * DEADLINE_S)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def kcat(self, *arguments: object, stdin: str = "") -> str:
        return self.output_of("kcat", "-b", self.addresses(), "-X", "fetch.wait.max.ms=10", *arguments, stdin=stdin)

    def read_by_kcat(self, log: str, *arguments: object) -> list[str]:
        return self.kcat("-C", "-t", log, "-e", "-q", "-X", "check.crcs=true", *arguments).splitlines()


@needs_kcat
class KafkaClients(SharedClusterTest, WithPrograms):
    def library(self, name: str, verb: str, log: str, *rest: object, messages: Any = (), **settings: Any) -> list[Any]:
        if not list(pathlib.Path("/usr/lib/python3/dist-packages").glob(name)):
            self.skipTest(f"Debian's python3-{name.replace('_', '-')} is not installed; tools/setup --all brings it")
        output = self.output_of(PYTHON, PROGRAM, name, verb, self.addresses(), log, json.dumps(settings), *rest,
                                stdin="".join(json.dumps(message) + "\n" for message in messages))
        return [json.loads(line) for line in output.splitlines()]

    def read_by_http(self, log: str) -> list[Any]:
        return [json.loads(line) for line in curl(self.followers[0], f"/v1/topics/{log}/messages").body.splitlines()]

    def test_kcat_lists_the_members_and_the_leader(self) -> None:
        listed = json.loads(self.kcat("-L", "-J"))
        self.assertEqual({node.address for node in self.cluster.nodes}, {one["name"] for one in listed["brokers"]})
        [messages] = [log for log in listed["topics"] if log["topic"] == "messages"]
        self.assertEqual([self.leader.id], [part["leader"] for part in messages["partitions"]])

    def test_kcat_compresses_in_all_four_ways_and_everybody_reads_it(self) -> None:
        lines = []
        for attributes, compression in enumerate(COMPRESSIONS):
            some = [f"{compression} {number} {'x' * 200}" for number in range(200)]
            self.kcat("-P", "-t", "packed", "-X", f"compression.codec={compression}", "-X", "enable.idempotence=true",
                      stdin="\n".join(some) + "\n")
            with Client(self.leader, "packed") as client:
                self.assertEqual(attributes, client.fetch(len(lines))["records"][22], compression)
            lines += some
        self.assertEqual(lines, self.read_by_kcat("packed"))
        self.assertEqual(lines[-3:], self.read_by_kcat("packed", "-o", -3))
        self.assertEqual(lines, [line["message"] for line in self.read_by_http("packed")])
        oldest = self.library("kafka", "consume", "packed", len(lines), api_version=[0, 10, 1])
        self.assertEqual(lines, [value for _, value, _ in oldest])

    def test_kcat_and_the_other_clients_share_the_log_messages(self) -> None:
        self.append(self.leader, "by packet")
        self.kcat("-P", "-t", "messages", stdin="by kcat\n")
        curl(self.followers[0], "/v1/messages", "-d", "by curl")
        lines = ["by packet", "by kcat", "by curl"]
        self.assertEqual(lines, self.read_by_kcat("messages"))
        self.assertEqual(lines, self.cluster.ctl("tail").stdout.decode().splitlines())

    def test_kcat_begins_at_a_time(self) -> None:
        self.kcat("-P", "-t", "timed", stdin="before\n")
        between_ms = int(time.time() * 1000) + 2
        until(lambda: time.time() * 1000 > between_ms + 2, "the clock has moved on")
        self.kcat("-P", "-t", "timed", stdin="behind\n")
        self.assertEqual(["behind"], self.read_by_kcat("timed", "-o", f"s@{between_ms}"))
        self.assertEqual("timed [0] offset 1\n", self.kcat("-Q", "-t", f"timed:0:{between_ms}"))

    def test_what_one_kind_of_client_writes_every_other_kind_reads(self) -> None:
        messages: list[Any] = []
        for name in LIBRARIES:
            some = [[name, "with a key", [["a", "b"]]], [None, "without", []], ["no value", None, []]]
            self.library(name, "produce", "mixed", messages=some)
            messages += some
        for version in ([0, 9], [0, 10, 1]):
            some = [["old", f"{version} {number} {'x' * 100}", []] for number in range(3)]
            self.library("kafka", "produce", "mixed", messages=some, api_version=version, compression_type="gzip")
            messages += some
        curl(self.followers[0], "/v1/topics/mixed/messages", "-d", "by curl")
        curl(self.followers[0], "/v1/topics/mixed/messages?key=k", "-d", "by curl")
        messages += [[None, "by curl", []], ["k", "by curl", []]]

        for name in LIBRARIES:
            self.assertEqual(messages, self.library(name, "consume", "mixed", len(messages)), name)
        self.assertEqual([[key, value, []] for key, value, _ in messages],
                         self.library("kafka", "consume", "mixed", len(messages), api_version=[0, 9]))
        self.assertEqual(messages, [
            [line.get("key"), line["message"], [[one["name"], one["value"]] for one in line.get("headers", [])]]
            for line in self.read_by_http("mixed")])


@needs_kcat
class KafkaAfterRecovery(WithPrograms):
    def test_a_consumer_finds_the_end_behind_the_offsets_that_were_passed_over(self) -> None:
        self.cluster.start(2)
        node = self.cluster.wait_until_whole(2)
        self.kcat("-P", "-t", "orders", stdin="before\n")
        cluster = node.status()["cluster"]
        for member in self.cluster.nodes:
            member.kill()
        self.output_of(self.cluster.program("bellwetherctl"), "recover", "--data-dir", node.data, "--accept-loss",
                       "--confirm", cluster[:8])
        node.start("--clusterip", node.address)
        self.cluster.wait_for_leader()
        self.assertEqual(["before"], self.read_by_kcat("orders"))
        self.assertEqual(["before"], self.read_by_kcat("orders", "-o", "-1"))
        # kafka-python 2.0 asks in version 4, and failed at the batch without records that leads over the gap.
        client = Client(node, "orders")
        self.addCleanup(client.close)
        self.assertEqual(b"", client.fetch(1, version=4)["records"])
        [end] = ends_of(node)
        self.kcat("-P", "-t", "orders", stdin="behind\n")
        self.assertEqual(["0 before", f"{end} behind"], self.read_by_kcat("orders", "-f", "%o %s\\n"))


@needs_kcat
class KafkaWhileLeadersDie(WithPrograms):
    kills = 2

    def test_idempotent_producers_store_each_message_once_and_a_consumer_misses_none(self) -> None:
        self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        self.kcat("-P", "-t", "orders", stdin="first\n")
        seen, said = self.cluster.directory / "seen", self.cluster.directory / "said"
        # -E keeps kcat going while it reaches no member.
        kcat = ["kcat", "-b", self.addresses(), "-t", "orders", "-E", "-X", "reconnect.backoff.max.ms=200"]
        with open(seen, "wb") as out, open(said, "wb") as err:
            consumer = processes.start([*kcat, "-C", "-u", "-q", "-o", "beginning"], stdout=out, stderr=err)
            producers = [processes.start([*kcat, "-P", "-X", "enable.idempotence=true", "-X", "linger.ms=0", "-X",
                                          "batch.num.messages=5"], stdin=subprocess.PIPE, stderr=err) for _ in "ab"]
        for child in (consumer, *producers):
            self.addCleanup(processes.kill, child)
        ends = threading.Event()
        self.addCleanup(ends.set)
        written: dict[str, list[str]] = {"a": [], "b": []}

        def feed(name: str, stdin: IO[bytes]) -> None:
            """Stays 500 messages ahead of the consumer, so that batches are under way whenever a leader dies."""
            with stdin:
                while not ends.wait(0.01):
                    numbers = range(len(written[name]), seen.read_bytes().count(name.encode()) + 500)
                    lines = [f"{name} {number}" for number in numbers]
                    written[name] += lines
                    stdin.write("".join(f"{line}\n" for line in lines).encode())
                    stdin.flush()

        def wait_for_progress() -> None:
            before = seen.stat().st_size
            until(lambda: all(name in seen.read_bytes()[before:] for name in (b"a", b"b")), "both producers go on")
        feeders = [threading.Thread(target=feed, args=(name, child.stdin)) for name, child in zip("ab", producers)]
        for feeder in feeders:
            feeder.start()
        for _ in range(self.kills):
            wait_for_progress()
            leader = self.cluster.wait_until_whole(3)
            leader.kill()
            self.cluster.wait_for_leader()
            leader.start("--clusterip", self.cluster.running()[0].address)
        wait_for_progress()
        ends.set()
        for feeder, child in zip(feeders, producers):
            feeder.join()
            self.assertEqual(0, child.wait(DEADLINE_S), said.read_text())

        stored = self.read_by_kcat("orders")
        for name, lines in written.items():
            self.assertTrue(lines == [line for line in stored if line.startswith(name)], f"the messages of {name}")
        until(lambda: seen.read_text().splitlines() == stored, "the consumer has each message once")
        print(f"{len(stored)} messages through {self.kills} kills of the leader")


@thorough("takes a minute")
class KafkaWhileManyLeadersDie(KafkaWhileLeadersDie):
    kills = 20
