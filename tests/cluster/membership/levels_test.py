"""A majority can use every feature (docs/internals/levels.md)."""
import json
import signal

from case import ClusterTest
from harness.waiting import until


class RememberedLevels(ClusterTest):
    """Two of three members refused the first key and the first topic after a power cut."""

    def setUp(self):
        super().setUp()
        *self.others, self.absent = self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        self.wait_until_noted(self.others)
        self.absent.kill()

    def wait_until_noted(self, nodes):
        for node in nodes:
            until(lambda: f"\n{self.absent.id} " in (node.data / "levels").read_text(), f"{node.name} has noted it")

    def restart_and_use_features(self, nodes):
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        self.cluster.wait_until_serving()
        for command in (("lock", "job", "--", "true"), ("topic", "orders", "--partitions", "2")):
            done = self.cluster.ctl(*command)
            self.assertEqual(0, done.returncode, done.stderr)

    def test_serve_a_restarted_majority_which_then_refuses_a_downgraded_member(self):
        self.restart_and_use_features(self.others)
        identity = json.loads((self.absent.data / "identity.json").read_text())
        leader = self.cluster.wait_for_leader()
        refusal = leader.ask({"type": "hello", "version": [1, 2], "cluster": identity["cluster"], "epoch": 0,
                              "from": self.absent.id, "to": leader.id, "incarnation": 1, "address": self.absent.address,
                              "former": [], "priority": 0, "key": identity["key"]})
        self.assert_error("version", refusal)
        self.absent.start()
        self.cluster.wait_until_whole(3)

    def test_pass_to_members_that_have_never_met_the_absent_one(self):
        newcomers = []
        for node in self.others:
            newcomers.append(self.cluster.add_node())
            node.stop(signal.SIGINT)
        self.wait_until_noted(newcomers)
        self.restart_and_use_features(newcomers)
