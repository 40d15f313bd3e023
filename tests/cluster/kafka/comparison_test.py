"""Bellwether beside Apache Kafka 4, and with Kafka's own client."""
import fnmatch
import json
import os
import pathlib
import re
import unittest
from collections.abc import Collection, Sequence
from typing import Any, NamedTuple
from unittest import mock

import apache_kafka
from case import ClusterTest, with_apache_kafka
from comparison_cases import CASES
from comparison_probe import Probe, differences
from comparison_share_cases import SHARE_CASES
from harness.waiting import until
from kafka_programs import Program, make_log
from small_kafka import Connection
from small_kafka_groups import FIND_COORDINATOR, OFFSET_FETCH, places

TESTS = pathlib.Path(__file__).resolve().parents[2]
PAGE = TESTS.parent / "docs/internals/kafka-comparison.md"
RECORDED = TESTS / "cluster/support/comparison_share_results.json"


class Difference(NamedTuple):
    case: str
    field: str
    kafka: str
    bellwether: str

    def covers(self, found: "Difference") -> bool:
        """A listed difference has patterns, and names only the end of a field's path."""
        patterns = self._replace(field=f"*.{self.field}")
        return all(map(fnmatch.fnmatchcase, found._replace(field=f".{found.field}"), patterns))


def listed_differences() -> list[Difference]:
    """A row of the page stands for each of its fields in each of its cases."""
    listed = []
    for row in re.findall(r"^\| `.*", PAGE.read_text(), re.MULTILINE):
        cases, *columns = (re.findall(r"`([^`]+)`", cell) for cell in row.split("|")[1:5])
        listed += [Difference(case, *values) for case in cases for values in zip(*columns, strict=True)]
    return listed


def listed_for(cases: Collection[str]) -> list[Difference]:
    return [entry for entry in listed_differences() if fnmatch.filter(cases, entry.case)]


def disagreements(listed: Sequence[Difference], found: Sequence[Difference]) -> list[str]:
    return [f"not listed: {one}" for one in found if not any(entry.covers(one) for entry in listed)] + [
        f"listed, but not found: {entry}" for entry in listed if not any(map(entry.covers, found))]


def wait_for_coordinator(port: int) -> None:
    """Kafka sets its group coordinator up when a client first asks for it."""
    with Connection(port) as kafka:
        until(lambda: kafka.ask(FIND_COORDINATOR, 3, key="any")["error"] == 0
              and kafka.ask(OFFSET_FETCH, 7, group="any")["error"] == 0, "the group coordinator serves")


class ListOfDifferences(unittest.TestCase):
    """These checks need no Java, so they run with every change."""

    def test_each_row_names_a_case(self) -> None:
        listed = listed_differences()
        self.assertGreater(len(listed), 20)
        self.assertEqual([], [entry.case for entry in listed if not fnmatch.filter(CASES | SHARE_CASES, entry.case)])

    def test_a_difference_has_to_be_both_listed_and_found(self) -> None:
        listed = [Difference("Fetch: v*", "error", "3", "0")]

        def count(ours: int) -> int:
            found = differences({"parts": {"0": {"error": 3}}}, {"parts": {"0": {"error": ours}}})
            return len(disagreements(listed, [Difference("Fetch: v4", *one) for one in found]))
        self.assertEqual([0, 1, 2], [count(0), count(3), count(6)])


@with_apache_kafka
class BesideApacheKafka(ClusterTest):
    def test_the_responses_differ_exactly_as_the_manual_says(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, BELLWETHER_REBALANCE_DELAY="0"))
        ports = [self.enterContext(apache_kafka.broker()), self.cluster.add_node().port]
        for port in ports:
            wait_for_coordinator(port)
        found = []
        for number, (name, case) in enumerate(CASES.items()):
            with self.subTest(name):
                results = [Probe(port, f"case{number}-").run(case) for port in ports]
                found += [Difference(name, *one) for one in differences(*results)]
        wrong = disagreements(listed_for(CASES), found)
        self.assertFalse(bool(wrong), "\n".join([f"{PAGE.name} is not true:", *wrong]))
        print(f"{len(CASES)} cases, of which {len({one.case for one in found})} differ as listed")


class ShareGroupsBesideKafka(ClusterTest):
    """Kafka's results are recorded, so that the comparison needs no Java. BELLWETHER_RECORD=1 records them again."""

    def results_at(self, port: int) -> dict[str, Any]:
        wait_for_coordinator(port)
        results = {}
        for number, (name, case) in enumerate(SHARE_CASES.items()):
            with self.subTest(name):
                results[name] = Probe(port, f"case{number}-").run(case)
        return results

    def assert_differences(self, listed: Sequence[Difference], results: dict[str, Any]) -> None:
        recorded = json.loads(RECORDED.read_text())
        self.assertCountEqual(SHARE_CASES, recorded)
        found = [Difference(name, *one) for name in results for one in differences(recorded[name], results[name])]
        wrong = disagreements(listed, found)
        self.assertFalse(bool(wrong), "\n".join(["", *wrong]))

    def test_the_responses_differ_from_the_recorded_ones_exactly_as_the_manual_says(self) -> None:
        self.cluster.flags += ["--rebalance-delay", "0"]
        self.assert_differences(listed_for(SHARE_CASES), self.results_at(self.cluster.add_node().port))

    @with_apache_kafka
    def test_kafka_responds_as_recorded(self) -> None:
        results = self.results_at(self.enterContext(apache_kafka.broker()))
        if os.environ.get("BELLWETHER_RECORD"):
            lines = [f"{json.dumps(name)}: {json.dumps(result, sort_keys=True)}" for name, result in results.items()]
            RECORDED.write_text("{\n" + ",\n".join(lines) + "\n}\n")
        self.assert_differences([], results)


@with_apache_kafka
class JavaClient(ClusterTest):
    def start(self, role: str) -> Program:
        addresses = ",".join(node.address for node in self.cluster.nodes)
        program = Program(self.cluster, [*apache_kafka.JAVA, "-cp", apache_kafka.class_path(),
                                         TESTS / "measure/kafka_drivers/JavaDriver.java", role, addresses, "orders"])
        self.addCleanup(program.kill)
        return program

    def test_a_group_gets_each_message_once_through_a_kill_of_the_leader(self) -> None:
        self.cluster.start(3)
        make_log(self.cluster, "orders", 3)
        producer, consumer = self.start("produce"), self.start("consume")
        sent: list[str] = []

        def has_consumed(count: int) -> bool:
            """Keeps the producer 500 messages ahead, so that batches are in flight when the leader dies."""
            for program in (producer, consumer):
                self.assertIsNone(program.process.poll(), program.stderr.read_text())
            while len(sent) < len(consumer.lines) + 500:
                sent.append(str(len(sent)))
                print("order", sent[-1], file=producer.process.stdin, flush=True)
            return len(consumer.lines) >= count
        leader = self.cluster.wait_until_whole(3)
        until(lambda: has_consumed(2000), "the group consumes")
        leader.kill()
        goal = len(sent) + 2000
        until(lambda: has_consumed(goal), "the group consumes from the next leader")
        producer.end()
        until(lambda: set(consumer.said("order")) == set(sent), "the group has each message")
        consumer.process.terminate()
        consumer.end()
        self.assertEqual(len(sent), len(consumer.lines))
        with Connection(self.cluster.wait_until_serving().port) as kafka:
            self.assertEqual(len(sent), sum(places(kafka, "orders").values()))
