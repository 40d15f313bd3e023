"""The programs of examples/, by the script that users run. The script kills the masters and makes the checks."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from case import compiles_go, programs, thorough
from client_drivers import confluent_kafka_path
from harness import processes

EXAMPLES = pathlib.Path(__file__).resolve().parents[3] / "examples"
NOT_INSTALLED = 77


class ExampleTest(unittest.TestCase):
    """Each test has a copy of examples/ outside the checkout, and finds the node in the PATH, as a user would."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="bellwether-")
        self.addCleanup(folder.cleanup)
        self.copy = pathlib.Path(folder.name) / "examples"
        shutil.copytree(EXAMPLES, self.copy, ignore=shutil.ignore_patterns("build"))

    def play(self, *arguments: str) -> tuple[int, str]:
        """Returns the exit status and the output. Skips the test if the example's client is not installed."""
        environment = {**os.environ, "BELLWETHER_BIN": "", "PATH": f"{programs().resolve()}:{os.environ['PATH']}"}
        script = processes.start([sys.executable, self.copy / "run", *arguments, "--fast", "--built", programs()],
                                 env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(processes.kill, script)
        said, _ = script.communicate()
        if script.returncode == NOT_INSTALLED and "bellwether-node" not in said:
            self.skipTest(said.strip())
        return script.returncode, said


class Examples(ExampleTest):
    kills = 1
    flags: tuple[str, ...] = ()

    def holds(self, example: str, language: str) -> None:
        status, said = self.play(example, language, "--kills", str(self.kills), *self.flags)
        self.assertEqual(0, status, said)
        self.assertIn(f"kills of the leader: {self.kills},", said)
        print(said.splitlines()[-1], flush=True)

    def test_orders_in_cpp(self) -> None:
        self.holds("orders", "c++")

    def test_orders_in_node(self) -> None:
        self.holds("orders", "node")

    def test_worker_in_cpp(self) -> None:
        self.holds("worker", "c++")

    def test_worker_in_python(self) -> None:
        self.holds("worker", "python")

    def test_invoices_in_python(self) -> None:
        self.holds("invoices", "python")

    def test_emails_in_python(self) -> None:
        with mock.patch.dict(os.environ, PYTHONPATH=str(confluent_kafka_path())):
            self.holds("emails", "python")

    def test_job_in_cpp(self) -> None:
        self.holds("job", "c++")

    @compiles_go
    def test_job_in_go(self) -> None:
        self.holds("job", "go")

    def test_config_in_cpp(self) -> None:
        self.holds("config", "c++")

    @compiles_go
    def test_config_in_go(self) -> None:
        self.holds("config", "go")

    def test_peers_in_cpp(self) -> None:
        self.holds("peers", "c++")

    def test_peers_in_python(self) -> None:
        self.holds("peers", "python")


@thorough("twenty kills under each of twelve programs")
class ExamplesThroughTwentyKills(Examples):
    kills = 20
    flags = ("--wait-for-ttl",)


@thorough("they test the checks of examples/run, and one of them waits for a deadline")
class SpoiltExamples(ExampleTest):
    def fails(self, file: str, language: str, changes: dict[str, str], complaint: str) -> None:
        source = self.copy / file
        for right, wrong in changes.items():
            self.assertIn(right, source.read_text())
            source.write_text(source.read_text().replace(right, wrong))
        status, said = self.play(source.stem, language, "--kills", "0")
        self.assertEqual(1, status, said)
        self.assertRegex(said, complaint)

    def test_a_service_without_a_key_doubles_orders(self) -> None:
        self.fails("orders/orders.mjs", "node", {'"Idempotency-Key": number': ""}, r"the log \d+ are doubled")

    def test_a_worker_that_commits_early_loses_an_order(self) -> None:
        changes = {'offset.store": False': 'offset.store": True', "consumer.store_offsets(message)": "pass"}
        self.fails("worker/worker.py", "python", changes, "the billed orders 1 are lost")

    def test_a_transaction_without_the_offset_doubles_invoices(self) -> None:
        self.fails("invoices/invoices.py", "python", {"producer.send_offsets_to_transaction": "# "},
                   r"the invoices \d+ are doubled")

    def test_a_job_without_a_fence_works_beside_its_successor(self) -> None:
        self.fails("job/job.go", "go", {".If(lock.IsOwner())": ""}, "Two machines have worked at once")

    def test_a_program_that_checks_no_value_takes_a_mistyped_one(self) -> None:
        self.fails("config/config.go", "go", {"err != nil || number <= 0": "err == nil && number < 0"},
                   "the limits 1 are doubled or unknown")

    def test_a_service_that_ignores_checks_waits_in_vain(self) -> None:
        self.fails("peers/peers.py", "python", {"passing=True, ": ""}, "it is still not so that cache-a finds")
