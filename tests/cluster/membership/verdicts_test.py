"""A node remembers what it has decided about another cluster (consensus.md F7 to F9).

start_histories_test.cpp searches the rules. These tests show the files, the greetings, and that the advice works.
"""
import re
import shutil
import subprocess

from backup_test import BackupTest
from harness import packets
from harness.cluster import Node
from harness.waiting import until


class Verdicts(BackupTest):
    def setUp(self) -> None:
        super().setUp()
        self.first, self.second, self.third = self.cluster.start(3)
        self.append(self.cluster.wait_until_whole(3), "old")
        self.back_up()
        self.append(self.cluster.wait_until_whole(3), "new")
        self.third.kill()
        shutil.rmtree(self.third.data)
        self.ctl("restore", self.folder, "--data-dir", self.third.data)
        self.cluster.wait_for_leader([self.first, self.second])

    def reports(self, node: Node, other: Node) -> bool:
        said = subprocess.run([self.cluster.program("bellwetherctl"), "doctor", "--clusterip", node.address],
                              capture_output=True, text=True, timeout=60, check=False).stdout
        return bool(re.search(f"critical.*different cluster.*{other.address}", said))

    def test_a_restore_beside_its_running_cluster_stays_refused_until_the_node_starts_empty(self) -> None:
        """The node served old data, and the real members exited at the next reboot."""
        self.assertEqual(6, self.third.start("--clusterip", self.first.address).wait_for_exit())
        self.assertTrue(self.reports(self.first, self.third))
        self.first.stop()
        self.assertEqual(6, self.third.start().wait_for_exit())
        self.assertRegex(self.third.said(), f"at an earlier start.*delete {self.third.data / 'refused'}")
        self.first.start()
        self.cluster.wait_for_leader([self.first, self.second])
        self.assertEqual(6, self.third.start().wait_for_exit())
        self.third.data.rename(self.third.directory / "aside")
        self.third.start()
        until(lambda: self.cluster.is_voter(self.third), "it has joined")
        self.assertEqual([b"old", b"new"], packets.tail(self.third.address))
        self.assertFalse(self.reports(self.first, self.third))

    def test_a_rival_is_reported_by_both_and_stops_no_member_after_a_restart(self) -> None:
        self.third.start("--clusterip", self.third.address)
        until(lambda: self.reports(self.first, self.third) and self.reports(self.third, self.first), "both report it")
        until((self.first.data / "rivals").exists, "the rival is stored")
        self.second.kill()
        self.first.stop()
        self.first.start("--heartbeat", "50")
        # The node says this after a hundred heartbeats, which is longer than a successor needs to stop it.
        until(lambda: "bellwetherctl recover" in self.first.said(), "it has waited for its majority")
        self.assertTrue(self.first.is_running())
        # The restored node has served, so it resumes even if its --clusterip now leads to the old cluster.
        self.second.start()
        self.cluster.wait_for_leader([self.first, self.second])
        self.third.stop()
        until(self.third.start("--clusterip", self.first.address).leader_id, "the restored node resumes")

    def test_stopped_members_stay_stopped_until_their_refusals_are_deleted(self) -> None:
        """A supervisor restarted both, and they served the old cluster beside the new one."""
        old = [self.first, self.second]
        for node in old:
            node.kill()
        until(self.third.start("--clusterip", self.third.address).leader_id, "the restored node leads")
        for node in old:
            self.assertEqual(1, node.start().wait_for_exit())
            self.assertRegex(node.said(), f"give up as many as [1-9].*delete {node.data / 'refused'}.*--rejoin")
        self.third.stop()
        self.assertEqual([1, 1], [node.wait_for_exit() for node in [node.start() for node in old]])
        for node in old:
            (node.data / "refused").unlink()
            node.start()
        self.assertEqual([b"old", b"new"], packets.tail(self.cluster.wait_for_leader(old).address))
