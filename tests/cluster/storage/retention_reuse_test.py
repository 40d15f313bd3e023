"""Under a flood, nodes overwrite the files of dropped segments (docs/internals/storage.md, "Reused files")."""
import contextlib
import os
import signal
import subprocess

import power
from case import ClusterTest, thorough
from harness import processes
from harness.waiting import until
from load import Load
from logs_restored_test import call
from purge_test import words_on_disk

ROUNDS = int(os.environ.get("BELLWETHER_POWER_CUTS", "1"))
REUSED_VERSION = 7


def newest_segments(node):
    return sorted((node.data / "log").glob("*.segment"))[-2:]


def writes_to_reused_file(node, former=()):
    with contextlib.suppress(FileNotFoundError), open(active := newest_segments(node)[0], "rb") as file:
        return active not in former and file.read(9)[8] == REUSED_VERSION
    return False


class ReusedSegments(ClusterTest):
    def start(self, count):
        self.cluster.flags += ["--quiet", "--replay-bytes", "0"]
        nodes = self.cluster.start(count)
        self.cluster.ctl("topic", "flood", "--retention-bytes", "100M").check_returncode()
        return nodes

    def flood_until_reused(self):
        former = [path for node in self.cluster.nodes for path in newest_segments(node)]
        lines = processes.start(["yes", "ERASED-FLOOD;".ljust(50_000, "x")], stdout=subprocess.PIPE)
        with lines.stdout:
            kcat = processes.start(["kcat", "-b", self.cluster.nodes[0].address, "-Pt", "flood", "-X",
                                    "queue.buffering.max.kbytes=32768"], stdin=lines.stdout, stderr=subprocess.DEVNULL)
        self.addCleanup(processes.kill, lines)
        self.addCleanup(processes.kill, kcat)
        until(lambda: all(writes_to_reused_file(node, former) for node in self.cluster.nodes), "files are reused", 120)
        return kcat

    @thorough("it writes hundreds of megabytes")
    def test_a_purge_leaves_nothing_of_a_flood(self):
        [node] = self.start(1)
        self.cluster.ctl("append", "KEPT-MESSAGE;").check_returncode()
        processes.kill(self.flood_until_reused())
        call(node, "DELETE", "topics/flood")
        self.cluster.ctl("purge", "--yes").check_returncode()
        node.kill()
        self.assertEqual({"KEPT-MESSAGE;"}, words_on_disk(node))

    @thorough("it writes gigabytes")
    def test_a_power_cut_loses_nothing_and_looks_like_no_damage(self):
        [node] = self.start(1)
        load = Load(self.cluster, pause_s=0.02)
        node.kill()
        for seed in range(1, ROUNDS + 1):
            node.environment = power.environment(node, seed)
            node.start()
            load.wait_for(batches=1)
            kcat = self.flood_until_reused()
            load.wait_for(batches=5)
            node.signal(signal.SIGUSR2)
            self.assertEqual(-signal.SIGKILL, node.wait_for_exit(), node.said())
            processes.kill(kcat)
        # A single node refuses to start after any damage.
        node.start()
        load.wait_for(batches=1)
        load.stop()
        self.assertEqual([], load.missing(node))
