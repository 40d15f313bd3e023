"""The gap of a restore or a recovery covers the lost offsets, and is small enough for programs that walk through it."""
import json
import subprocess
import time
import unittest

import apache_kafka
from backup_test import BackupTest
from case import SANITIZED, thorough, with_apache_kafka
from client_drivers import DRIVERS
from clock import JumpingClock
from harness import packets
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import DEADLINE_S, until
from kafka_programs import Program
from logs_restored_test import call, ends_of, orders

SPARK = [f"org.apache.spark:spark-{name}_2.13:4.3.0" for name in ("sql", "sql-kafka-0-10")]


def write(node: Node, count: int, text: str = "x", topic: str = "orders") -> None:
    call(node, "POST", f"topics/{topic}/messages?lines", f"{text}\n" * count)


def write_50000_a_second(node: Node, seconds: int) -> None:
    began = time.monotonic()
    for number in range(10 * seconds):
        time.sleep(max(began + number / 10 - time.monotonic(), 0))
        write(node, 5_000)


class OffsetSkips(BackupTest):
    def test_the_operator_can_choose_the_skip(self) -> None:
        [node] = self.cluster.start(1)
        write(node, 3)
        write(node, 4)
        self.back_up()
        self.assertEqual([7], ends_of(moved := self.restore("--skip-offsets", "0")))
        write(moved, 1)
        self.assertEqual(list(range(8)), [offset for _, offset, _ in orders(moved)])
        self.assertEqual([57], ends_of(self.restore("--skip-offsets", "50", "--topic", "orders", "--to-offset", "3")))
        dated = self.restore("--skip-offsets", "clock")
        by_clock = (json.loads((dated.data / "identity.json").read_text())["epoch"] - 1_735_689_600_000) * 4_000
        self.assertEqual([by_clock], ends_of(dated))
        self.back_up(dated, folder=(later := self.folder.with_name("later")))
        self.assertIn(ends_of(self.restore(folder=later))[0] - by_clock, range(1_000_000, 1_100_000))

        restore = ("restore", self.folder, "--data-dir", self.cluster.directory / "new")
        self.assertIn("or the word clock", self.ctl(*restore, "--skip-offsets", "many", status=2))
        self.assertIn("smaller number", self.ctl(*restore, "--skip-offsets", str(2**53), status=1))
        self.assertRegex(self.ctl(*restore),
                         r"(?s)skips 10\d{5} to 10\d{5} offsets.*what applications must do.*Streams")

    def check_readers_of_the_default_topic(self, node: Node, expected: list[tuple[int, str]]) -> None:
        texts = [text for _, text in expected]
        self.assertEqual(texts, self.ctl("tail", "--clusterip", node.address).split())
        self.assertEqual(texts, [text.decode() for text in packets.tail(node.address)])
        for start, rest in (("0", expected), ("50", expected[2:]), ("-3", expected[-3:])):
            lines = curl(node, f"/v1/messages?offset={start}").body.splitlines()
            self.assertEqual(rest, [(line["offset"], line["message"]) for line in map(json.loads, lines)])
        kcat = subprocess.check_output(["kcat", "-b", node.address, "-C", "-t", "messages", "-e", "-q"], text=True)
        self.assertEqual(texts, kcat.split())

    def test_the_default_topic_has_gaps_that_all_readers_cross(self) -> None:
        """Its offsets were used again, so a consumer that had read beyond the backup missed new messages."""
        [former] = self.cluster.start(1)
        write(former, 2, "old", "messages")
        self.back_up()
        former.kill()
        node = self.restore("--skip-offsets", "100")
        write(node, 1, "restored", "messages")
        expected = [(0, "old"), (1, "old"), (102, "restored")]
        self.check_readers_of_the_default_topic(node, expected)
        self.back_up(node, folder=(later := self.folder.with_name("later")))
        other = self.cluster.new_node()
        other.start("--clusterip", node.address)
        until(lambda: sum(member["vote"] for member in node.status()["members"]) == 2, "the second member votes")
        self.check_readers_of_the_default_topic(other, expected)
        name = node.status()["cluster"]
        other.kill()
        node.kill()
        self.ctl("recover", "--data-dir", node.data, "--accept-loss", "--confirm", name[:8], "--skip-offsets", "1000")
        for text in ("recovered", "restarted"):
            node.start()
            until(node.leader_id, "the survivor leads")
            self.check_readers_of_the_default_topic(node, expected)
            write(node, 1, text, "messages")
            expected.append((1100 + len(expected), text))
            self.check_readers_of_the_default_topic(node, expected)
            self.back_up(node, folder=(last := self.folder.with_name("last")))
            node.stop()
        dump = self.ctl("inspect", "--data-dir", node.data, "--dump", "0", "1105", "--json")
        self.assertEqual(expected, [(line["offset"], line["message"]) for line in map(json.loads, dump.splitlines())])
        for folder, kept in ((later, expected[:3]), (last, expected)):
            self.assertEqual(0, json.loads(self.ctl("check", folder, "--json"))["first_offset"])
            self.check_readers_of_the_default_topic(self.restore(folder=folder), kept)

    @unittest.skipIf(SANITIZED, "a sanitizer allows no wrong clock")
    def test_the_skip_follows_the_clock_and_a_wrong_clock_is_refused(self) -> None:
        survivor, other = self.cluster.start(2)
        write(survivor, 100_000)
        write(survivor, 1, topic="quiet")
        self.back_up()
        name = survivor.status()["cluster"]
        survivor.kill()
        other.kill()
        clock = JumpingClock(survivor)
        environment = {**clock.environment, "LD_PRELOAD": str(self.cluster.program(clock.LIBRARY))}
        restore = ("restore", self.folder, "--data-dir")
        clock.set(-86_400)
        self.assertIn("--accept-clock", self.ctl(*restore, other.data / "a", status=1, environment=environment))
        self.ctl(*restore, other.data / "a", "--accept-clock", environment=environment)
        clock.set(86_400)
        recover = ("recover", "--data-dir", survivor.data, "--accept-loss", "--confirm", name[:8])
        for command in ((*restore, other.data / "b"), recover):
            self.assertRegex(self.ctl(*command, environment=environment),
                             r"(?s)skips 96\d{5} to \d{9,10} offsets, the most in orders.*maxOffsetsPerTrigger")

    @thorough("it writes for a minute")
    def test_a_consumer_of_a_busy_partition_misses_nothing(self) -> None:
        """Each of the lost clusters writes more than the million that every partition skips."""
        [node] = self.cluster.start(1)
        write(node, 1, topic="quiet")
        write_50000_a_second(node, 5)
        self.back_up()
        for flags in (["--to-time", "27s"], []):
            write_50000_a_second(node, 25)
            [position] = ends_of(node)
            node.kill()
            node = self.restore(*flags)
            write(node, 1, "new")
            self.assertEqual(["new"], [text for _, _, text in orders(node, f"?partition=0&offset={position}")])
            self.assertLess(ends_of(node, "quiet")[0], 1_100_000)

    @with_apache_kafka
    def test_spark_reads_on_with_a_limit_for_each_batch(self) -> None:
        """It once faced 2.5 billion empty batches."""
        def read(node: Node, *expected: str) -> None:
            spark = Program(self.cluster, ["env", "SPARK_LOCAL_IP=127.0.0.1", *apache_kafka.JAVA, "-Xmx1g",
                                           "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
                                           "-cp", apache_kafka.class_path(SPARK), DRIVERS / "Spark.java",
                                           node.address, self.cluster.directory / "checkpoint"])
            self.addCleanup(spark.kill)
            until(lambda: spark.said("handled") or spark.process.poll() is not None, "Spark reads", 3 * DEADLINE_S)
            spark.end()
            self.assertEqual(list(expected), spark.said("handled"))
        [node] = self.cluster.start(1)
        write(node, 1, "kept")
        self.back_up()
        write(node, 1, "lost")
        read(node, "kept", "lost")
        node.kill()
        write(node := self.restore(), 1, "new")
        read(node, "new")
