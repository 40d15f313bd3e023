"""The load generator, with a cluster of its own."""
import json
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

from case import programs, slow_down_heartbeats, thorough
from closed import Access
from harness import processes
from harness.waiting import until


class Bench(unittest.TestCase):
    def setUp(self):
        slow_down_heartbeats(self.addCleanup)
        self.directory = tempfile.TemporaryDirectory(prefix="bellwether-")
        self.addCleanup(self.directory.cleanup)

    def start(self, *flags):
        return processes.start([programs() / "bellwether-bench", "--cluster", "3", "--data-dir", self.directory.name,
                                "--json", "--allow-quick", *flags], stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def run_to_its_end(self, *flags):
        child = self.start(*flags)
        out, err = child.communicate(timeout=120)
        self.assertEqual(0, child.returncode, err)
        return json.loads(out)

    def assert_nothing_is_left(self):
        self.assertEqual([], list(pathlib.Path(self.directory.name).iterdir()))
        commands = subprocess.run(["ps", "-eo", "args"], capture_output=True, text=True, check=True).stdout
        self.assertNotIn(self.directory.name + "/bellwether-bench-", commands)

    def test_of_a_closed_loop_counts_what_its_own_cluster_acknowledges(self):
        result = self.run_to_its_end("--duration", "2", "--warm-up", "0.2", "--connections", "2", "--window", "4",
                                     "--batch", "10")
        self.assertEqual(1, result["format"])
        self.assertEqual(3, result["cluster"])
        self.assertGreater(result["acknowledged"], 0)
        self.assertEqual(0, result["acknowledged"] % 10)
        self.assertAlmostEqual(2 * result["messages_per_s"], result["acknowledged"])
        self.assertGreater(result["server_cpu_s"], 0)
        latency = result["latency_us"]
        self.assertGreater(latency["p50"], 0)
        self.assertLessEqual(latency["p50"], latency["p99"])
        self.assertLessEqual(latency["p99_9"], latency["max"])
        self.assertEqual(0, result["unacknowledged"])
        self.assert_nothing_is_left()

    def test_of_an_open_loop_keeps_its_rate(self):
        result = self.run_to_its_end("--duration", "1", "--warm-up", "0", "--rate", "200")
        self.assertEqual(200, result["latency_us"]["count"])
        self.assertIsNone(result["tails"])
        self.assert_nothing_is_left()

    def test_loads_a_named_log_in_both_protocols(self):
        for protocol in ("packets", "kafka"):
            result = self.run_to_its_end("--duration", "2", "--warm-up", "0.2", "--topic", "orders",
                                         "--protocol", protocol, "--batch", "10", "--window", "3", "--tails", "1")
            self.assertEqual(("orders", protocol), (result["load"]["log"], result["load"]["protocol"]))
            self.assertGreater(result["acknowledged"], 0)
            self.assertGreater(result["tails"]["messages_per_s"], 0)
            self.assertEqual(0, result["unacknowledged"])

    def test_with_tails_says_what_reached_them(self):
        result = self.run_to_its_end("--duration", "2", "--warm-up", "0.2", "--tails", "2")
        self.assertEqual(2, result["tails"]["count"])
        self.assertGreater(result["tails"]["slowest_messages_per_s"], 0)
        self.assertGreaterEqual(result["tails"]["messages_per_s"], 2 * result["tails"]["slowest_messages_per_s"])
        self.assert_nothing_is_left()

    def test_that_is_interrupted_leaves_nothing(self):
        child = self.start("--duration", "600")
        folder = pathlib.Path(self.directory.name)
        until(lambda: list(folder.glob("*/node3/*")), "its third node has data")
        child.send_signal(signal.SIGINT)
        self.assertEqual(1, child.wait(timeout=60))
        child.communicate()
        self.assert_nothing_is_left()

    @thorough("compares with another program")
    def test_beside_a_peer_prints_ratios_and_leaves_nothing(self):
        if not shutil.which("etcd") or not (programs() / "bellwether-peer-load").exists():
            self.skipTest("needs etcd-server, and bellwether-peer-load (tools/build release bellwether-peer-load)")
        result = self.run_to_its_end("--vs", "etcd", "--rounds", "1", "--duration", "2", "--warm-up", "0.4")
        self.assertEqual(["etcd"], result["versus"])
        self.assertEqual({"bellwether", "etcd"}, {each["system"] for each in result["series"]})
        for each in result["series"]:
            self.assertGreater(each["rounds"][0]["messages_per_s"], 0)
            self.assertGreater(each["rounds"][0]["p50_us"], 0)
        self.assertEqual({"one at a time", "single messages", "batches"}, {each["load"] for each in result["ratios"]})
        self.assert_nothing_is_left()

    def test_beside_a_peer_that_is_not_installed_says_what_to_install(self):
        done = subprocess.run([programs() / "bellwether-bench", "--vs", "etcd", "--peer-load", "/nowhere"],
                              capture_output=True, text=True, check=False, timeout=60)
        self.assertEqual(4, done.returncode)
        self.assertIn("apt-get install golang-go golang-etcd-server-dev", done.stderr)

    def test_measures_a_quick_build_only_if_asked(self):
        is_quick = b"quick build" in subprocess.check_output([programs() / "bellwether-node", "--version"])
        done = subprocess.run([programs() / "bellwether-bench", "--cluster", "1", "--data-dir", self.directory.name,
                               "--duration", "0.1"], capture_output=True, text=True, check=False, timeout=120)
        self.assertEqual(2 if is_quick else 0, done.returncode, done.stderr)
        self.assertEqual(is_quick, bool(re.search("the node at .* is a quick build.*--allow-quick", done.stderr)))
        self.assert_nothing_is_left()

    def test_without_a_member_says_so(self):
        address = f"127.0.0.1:{processes.free_port()}"
        done = subprocess.run([programs() / "bellwether-bench", "--allow-quick", "--clusterip", address],
                              capture_output=True, text=True, check=False, timeout=60)
        self.assertEqual(3, done.returncode)
        self.assertIn(address, done.stderr)

    def test_without_a_token_says_so(self):
        """It waited forever, and printed nothing."""
        node = self.enterContext(processes.start(
            [programs() / "bellwether-node", "--dev", "--myport", "0", "--secret", Access(self.addCleanup).secret],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True))
        self.addCleanup(node.terminate)
        address = node.stdout.readline().split()[1]
        done = subprocess.run([programs() / "bellwether-bench", "--allow-quick", "--clusterip", address],
                              capture_output=True, text=True, check=False, timeout=60)
        self.assertEqual(1, done.returncode)
        self.assertIn("--token", done.stderr)
