"""Every commit of librdkafka and kafkajs has all its records and no aborted one, while the leader is killed repeatedly.

BELLWETHER_KILLS sets the number of kills, and BELLWETHER_KAFKA_PYTHON a Python with another confluent-kafka."""
import collections
import os
import random
import shutil
import subprocess
import unittest

import apache_kafka
from case import ClusterTest, thorough
from folders import SUPPORT
from harness.waiting import until
from kafka_programs import PYTHON, Program, has_module, make_log

KILLS = int(os.environ.get("BELLWETHER_KILLS", "20"))
WRITER = SUPPORT / "whole_commits_writer"
KAFKAJS = "kafkajs@2.2.4"
PARTITIONS, RECORDS = 3, 8


@thorough("it downloads kafkajs, and kills twenty leaders")
@unittest.skipUnless(has_module("confluent_kafka") and shutil.which("npm"), "it needs confluent-kafka and npm")
class WholeCommits(ClusterTest):
    """A writer's transaction N has the records N.0, N.1 and so on. The writer prints `committing N` before the commit,
    `committed N` after it, and `failed ERROR` for an error that it has survived."""

    def start_writers(self) -> dict[str, Program]:
        folder = apache_kafka.CACHE / KAFKAJS
        subprocess.run(["npm", "install", "--silent", "--ignore-scripts", "--prefix", folder, KAFKAJS], check=True)
        python = [os.environ.get("BELLWETHER_KAFKA_PYTHON", PYTHON), WRITER.with_suffix(".py")]
        node_js = ["node", WRITER.with_suffix(".mjs"), folder]
        addresses, writers = ",".join(node.address for node in self.cluster.nodes), {}
        for name, command in {"librdkafka": python, "librdkafka-impatient": python,
                              "kafkajs": node_js, "kafkajs-keyless": node_js}.items():
            make_log(self.cluster, name, PARTITIONS)
            writers[name] = Program(self.cluster, [*command, addresses, name, RECORDS])
            self.addCleanup(writers[name].kill)
        return writers

    def wait_for_commits(self, writers: dict[str, Program]) -> None:
        # The first further line may be about an earlier commit.
        goals = {name: len(writer.said("committed")) + random.randint(2, 4) for name, writer in writers.items()}
        for name, writer in writers.items():
            until(lambda: len(writer.said("committed")) >= goals[name] or writer.process.poll() is not None,
                  f"{name} commits")
            self.assertIsNone(writer.process.poll(), f"{name} has exited: {writer.stderr.read_text()}")

    def stored(self, topic: str) -> dict[str, list[int]]:
        """Returns the numbers of each transaction's committed records."""
        leader, transactions = self.cluster.wait_for_leader(), collections.defaultdict(list)
        tail = self.cluster.ctl("tail", "--topic", topic, "--from", "0", at=leader)
        self.assertEqual(0, tail.returncode, tail.stderr)
        for value in tail.stdout.decode().split():
            transaction, record = value.split(".")
            transactions[transaction].append(int(record))
        return transactions

    def check(self, name: str, writer: Program) -> None:
        stored, errors = self.stored(name), collections.Counter(writer.said("failed"))
        duplicates = sum(len(records) - len(set(records)) for records in stored.values())
        print(f"{name}: {len(stored)} commits, {duplicates} duplicates, errors {dict(errors)}", flush=True)
        self.assertEqual({}, {number: records for number, records in stored.items() if len(set(records)) != RECORDS})
        self.assertEqual(set(), set(writer.said("committed")) - set(stored), "these commits are lost")
        # Only kafkajs gives a commit up without learning its outcome.
        allowed = writer.said("committing" if name.startswith("kafkajs") else "committed")
        self.assertEqual(set(), set(stored) - set(allowed), "these transactions were aborted")
        # kafkajs itself retries a record without a key in another partition.
        if name != "kafkajs-keyless":
            self.assertEqual(0, duplicates)
        if name == "kafkajs":
            self.assertNotIn("UNKNOWN_PRODUCER_ID", errors, "a true retry was refused")

    def test_no_commit_lacks_a_record_and_librdkafka_has_no_fatal_error(self) -> None:
        self.cluster.start(3)
        writers = self.start_writers()
        for _ in range(KILLS):
            leader = self.cluster.wait_until_whole(3)
            self.wait_for_commits(writers)
            leader.kill()
            self.cluster.wait_for_leader()
            leader.start()
        self.wait_for_commits(writers)
        for writer in writers.values():
            writer.end()
        for name, writer in writers.items():
            with self.subTest(name):
                self.check(name, writer)
