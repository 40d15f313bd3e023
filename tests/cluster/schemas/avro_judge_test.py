"""Apache's Java library judges the registry's verdicts on Avro schemas, and the text that it returns (SR9)."""
import collections
import contextlib
import http.client
import json
import pathlib
import subprocess
from typing import Any

import apache_kafka
import avro_pairs
from case import ClusterTest, with_apache_kafka
from harness import processes
from harness.waiting import DEADLINE_S

AVRO = ("org.apache.avro:avro:1.12.2", "org.slf4j:slf4j-nop:2.0.20")
JUDGE = pathlib.Path(__file__).with_name("AvroJudge.java")
PAIRS = 1000


def texts_of(seed: int, is_sorted: bool) -> list[str]:
    """Java keeps the order of attributes and aliases. It gets them sorted, and the registry has to sort them."""
    return [json.dumps(avro_pairs.declaration_of(root, seed, is_sorted), sort_keys=is_sorted)
            for root in avro_pairs.pair(seed)]


def judgements() -> list[list[str]]:
    """Returns the verdict and the writer's text for each seed."""
    lines = "".join("\t".join(texts_of(seed, is_sorted=True)) + "\n" for seed in range(PAIRS))
    output = subprocess.run([*apache_kafka.JAVA, "-cp", apache_kafka.class_path(AVRO), JUDGE], input=lines,
                            stdout=subprocess.PIPE, encoding="utf-8", check=True, timeout=10 * DEADLINE_S).stdout
    return [line.split("\t") for line in output.splitlines()]


@with_apache_kafka
class AvroJudge(ClusterTest):
    maxDiff = None

    def setUp(self) -> None:
        super().setUp()
        node = processes.start([self.cluster.program("bellwether-node"), "--dev", "--myport", "0"], text=True,
                               stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.enterContext(node)
        self.addCleanup(node.terminate)
        self.address = node.stdout.readline().split()[1]

    def call(self, path: str, schema: str | None = None) -> Any:
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=DEADLINE_S)) as connection:
            connection.request("POST" if schema else "GET", path, schema and json.dumps({"schema": schema}),
                               {"Content-Type": "application/vnd.schemaregistry.v1+json"})
            return json.load(connection.getresponse())

    def verdict(self, subject: str, reader: str) -> str:
        response = self.call(f"/compatibility/subjects/{subject}/versions/latest", reader)
        if response.get("error_code") == 42201:
            return "INVALID"
        self.assertIn("is_compatible", response)
        return "COMPATIBLE" if response["is_compatible"] else "INCOMPATIBLE"

    def test_verdicts_and_texts_equal_those_of_java(self) -> None:
        expected = judgements()
        self.assertEqual(PAIRS, len(expected))
        for seed, (verdict, text) in enumerate(expected):
            reader, writer = texts_of(seed, is_sorted=False)
            story = f"seed {seed}\nreader {reader}\nwriter {writer}"
            registered = self.call(f"/subjects/pair{seed}-value/versions", writer)
            self.assertIn("id", registered, story)
            self.assertEqual(text, self.call(f"/schemas/ids/{registered['id']}")["schema"], story)
            self.assertEqual(verdict, self.verdict(f"pair{seed}-value", reader), story)
        counts = collections.Counter(verdict for verdict, _ in expected)
        self.assertGreater(min(counts["COMPATIBLE"], counts["INCOMPATIBLE"]), PAIRS * 0.3, counts)
        self.assertGreater(counts["INVALID"], PAIRS * 0.01, counts)
