"""Nodes that are the only members of their clusters, and whose --clusterip leads to another one (consensus.md F6)."""
from backup_test import BackupTest
from closed import Access
from harness import packets
from harness.waiting import until


class RestoredOnEachMachine(BackupTest):
    """Three restored nodes listed each other, and all took writes."""

    def restore_three(self):
        original = self.cluster.add_node()
        self.append(original, "old")
        self.back_up(original)
        original.kill()
        self.nodes = [self.cluster.new_node() for _ in range(3)]
        self.flags = ("--clusterip", ",".join(node.address for node in self.nodes))
        for node in self.nodes:
            self.ctl("restore", self.folder, "--data-dir", node.data)

    def only_one_serves(self):
        for node in self.nodes:
            node.start(*self.flags)
        until(lambda: sum(node.is_running() for node in self.nodes) <= 1, "two nodes exit", seconds=60)
        [serving] = [node for node in self.nodes if node.is_running()]
        until(serving.leader_id, "the third one leads")
        refused = [node for node in self.nodes if node is not serving]
        for node in refused:
            self.assertEqual(6, node.wait_for_exit())
            self.assertRegex(node.said(), f"two clusters.*{serving.status()['cluster']}.*move .* aside")
        return serving, refused

    def test_of_nodes_that_start_together_one_serves_and_the_others_can_join_it(self):
        self.restore_three()
        serving, refused = self.only_one_serves()
        for node in refused:
            node.data.rename(node.directory / "aside")
            node.start()
        until(lambda: all(map(self.cluster.is_voter, self.nodes)), "all nodes vote")
        self.assertIs(serving, self.cluster.wait_until_whole(3))
        self.assertEqual([b"old"], packets.tail(refused[0].address))

    def test_the_same_holds_with_a_secret_and_a_node_can_be_run_apart(self):
        Access(self.addCleanup).use(self.addCleanup)
        self.restore_three()
        _, [node, _] = self.only_one_serves()
        node.start("--clusterip", node.address)
        until(node.leader_id, "it leads a cluster of its own")


class UnusedNodes(BackupTest):
    def test_that_name_each_other_and_start_together_become_one_cluster(self):
        nodes = [self.cluster.new_node() for _ in range(2)]
        for node in nodes:
            node.start("--makeMasterOnError", "--clusterip", node.address)
        for node in nodes:
            until(node.leader_id, "it leads a cluster of its own")
            node.stop()
        for node, other in (nodes, nodes[::-1]):
            node.start("--clusterip", other.address)
        until(lambda: all(map(self.cluster.is_voter, nodes)) and nodes[0].id != nodes[1].id, "both nodes vote")
        self.cluster.wait_until_whole(2)
        self.assertEqual(1, len([aside for node in nodes for aside in node.data.glob("aside-*")]))
