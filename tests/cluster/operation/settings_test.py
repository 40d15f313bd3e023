"""What people type, as only real processes show it; the unit tests of src/settings have each form."""
import os
import pathlib
import subprocess
import unittest

from harness import processes
from harness.waiting import until

from case import SharedClusterTest, programs


class WhatIsTyped(SharedClusterTest):
    size = 1

    def ctl(self, *words, **variables):
        return subprocess.run([self.cluster.program("bellwetherctl"), *words], env={**os.environ, **variables},
                              capture_output=True, text=True, timeout=60, check=False)

    def test_as_a_flag_beats_the_environment(self):
        nobody = f"127.0.0.1:{processes.free_port()}"
        done = self.ctl("leader", "--clusterip", self.leader.address, BELLWETHER_CLUSTERIP=nobody)
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        done = self.ctl("--clusterip", nobody, "leader", BELLWETHER_CLUSTERIP=self.leader.address)
        self.assertEqual((1, ""), (done.returncode, done.stdout), "it asked the member that the variable names")
        self.assertIn(nobody, done.stderr)

    def test_almost_as_a_variable_is_called_gets_a_warning(self):
        done = self.ctl("leader", "--clusterip", self.leader.address, BELLWETHER_CLUSTER_IP="owl:8001")
        self.assertEqual(0, done.returncode)
        self.assertIn("did you mean BELLWETHER_CLUSTERIP?", done.stderr)

    def test_as_an_address_of_a_page_joins_that_member(self):
        """The node once took the text for a host that nobody has, and started a second cluster."""
        node = self.cluster.new_node()
        config = node.directory / "node.conf"
        lines = (f'\ufeffclusterip = "http://{self.leader.address}/"  # the first one', "MakeMasterOnError = true",
                 "learner = yes")
        config.write_bytes("\r\n".join(lines).encode())
        node.start("-config", config)
        self.addCleanup(self.cluster.nodes.remove, node)
        self.addCleanup(node.kill)
        until(lambda: node.status()["leader"], "it has joined")
        self.assertEqual(self.leader.status()["cluster"], node.status()["cluster"])


class Version(unittest.TestCase):
    def test_names_the_commit_of_a_checkout(self):
        top = pathlib.Path(__file__).resolve().parents[3]
        notes = [r"commit [0-9a-f]{8,}(, modified)?"] if (top / ".git").exists() else []
        notes += ["quick build"] if programs().resolve().parent.name == "quick" else []
        commit = rf" \({', '.join(notes)}\)" if notes else ""
        for name in ("bellwether-node", "bellwetherctl", "bellwether-producer", "bellwether-bench"):
            level = r" \(level \d+\)" if name in ("bellwether-node", "bellwetherctl") else ""
            printed = subprocess.check_output([programs() / name, "--version"], text=True, timeout=60)
            self.assertRegex(printed, rf"^{name} \d+\.\d+\.\d+{commit}{level}\n$")
