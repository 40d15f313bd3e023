"""The floor, and the levels that members remember of each other (docs/internals/store.md, KV11 and KV17)."""
import json
import signal
from typing import Any

from case import ClusterTest
from harness.cluster import Node
from harness.waiting import until

TWO_WAYS = r"upgrade all members to 0\.4\.0 \(commit 13738b63\) first.* or stop all nodes"


def hello(sender: Node, receiver: Node, level: int) -> dict[str, Any]:
    """Returns the hello of a program of that level on the sender's data directory."""
    identity = json.loads((sender.data / "identity.json").read_text())
    return {"type": "hello", "version": [1, level], "cluster": identity["cluster"], "epoch": 0, "from": sender.id,
            "to": receiver.id, "incarnation": 1, "address": sender.address, "former": [], "priority": 0,
            "key": identity["key"]}


class WithAnAbsentMember(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        *self.others, self.absent = self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        self.wait_until_noted(self.others)
        self.absent.kill()

    def wait_until_noted(self, nodes: list[Node]) -> None:
        until(lambda: all(f"\n{self.absent.id} " in (node.data / "levels").read_text() for node in nodes),
              "all have noted the level of the absent member")

    def test_a_program_below_the_floor_is_refused_and_logged_once(self) -> None:
        leader = self.cluster.wait_until_serving()
        # A join from a dead member's address would otherwise remove that member.
        join = {"type": "join", "token": "9b1c", "address": self.absent.address, "level": 11}
        for node in self.others:
            for packet, code in 2 * [(hello(self.absent, node, 11), "version"), (join, "refused")]:
                refusal = node.ask(packet)
                self.assert_error(code, refusal)
                self.assertRegex(refusal["message"], TWO_WAYS)
        self.append(leader, "the cluster goes on")
        self.assertEqual("hello", leader.ask(hello(self.absent, leader, 12))["type"])
        self.assertIn(self.absent.id, [member["id"] for member in leader.status()["members"]])
        for node in self.others:
            node.stop()
            self.assertEqual(1, node.said().count("or stop all nodes"), node.said())

    def test_a_remembered_level_below_the_floor_holds_up_no_feature_and_refuses_nobody(self) -> None:
        for node in self.others:
            node.kill()
            levels = node.data / "levels"
            cluster, *members = levels.read_text().splitlines()
            levels.write_text("".join([f"{cluster}\n", *(f"{member.split()[0]} 1\n" for member in members)]))
        for node in self.others:
            node.start()
        self.cluster.wait_until_serving()
        for command in (("lock", "job", "--", "true"), ("topic", "orders", "--partitions", "2")):
            done = self.cluster.ctl(*command)
            self.assertEqual(0, done.returncode, done.stderr)
        self.absent.start()
        self.cluster.wait_until_whole(3)

    def test_its_level_passes_to_members_that_have_never_met_it(self) -> None:
        newcomers = []
        for node in self.others:
            newcomers.append(self.cluster.add_node())
            node.stop(signal.SIGINT)
        self.wait_until_noted(newcomers)
        for node in newcomers:
            self.assertRegex((node.data / "levels").read_text(), rf"\n{self.absent.id} 1[2-9]\n")
