"""A first node that starts without its disk while its cluster is down (consensus.md F5). It displaced the cluster."""
import signal

from case import ClusterTest
from closed import Access
from harness import packets
from harness.waiting import until


class LostVolume(ClusterTest):
    def lose_it(self, *flags):
        """Leaves the first node as the leader of an empty cluster, and the others stopped."""
        self.first, *self.others = self.cluster.start(3)
        self.append(self.cluster.wait_until_whole(3), "old")
        self.old = self.first.status()["cluster"]
        for node in self.cluster.nodes:
            node.kill()
        self.first.data.rename(self.first.directory / "unmounted")
        self.first.start("--makeMasterOnError", "--join-timeout", "1", *flags)
        self.cluster.wait_until_serving()

    def start_others(self):
        for node in self.others:
            node.start()
        self.assertEqual([b"old"], until(lambda: packets.tail(self.others[0].address), "the majority serves"))

    def is_a_member_again(self):
        until(lambda: self.first.status()["cluster"] == self.old and self.cluster.is_voter(self.first), "it has joined")
        self.cluster.wait_until_whole(3)
        self.assertEqual([b"old"], packets.tail(self.first.address))
        self.assertTrue((self.first.data / "aside-1-1" / "identity.json").exists())

    def keeps_serving(self):
        until(lambda: "keeps serving its own cluster" in self.first.said(), "it warns")
        self.append(self.first, "goes on")

    def test_an_unused_founder_joins_its_secured_cluster(self):
        Access(self.addCleanup).use(self.addCleanup)
        self.lose_it()
        self.start_others()
        self.is_a_member_again()

    def test_an_unused_founder_joins_the_cluster_that_its_clusterip_leads_to(self):
        self.lose_it()
        self.first.stop()
        second, third = self.others
        self.first.start("--makeMasterOnError", "--clusterip", second.address)
        self.cluster.wait_until_serving()
        # A service manager restarts a node after this status, so the order of the others' starts does not matter.
        third.start()
        self.assertEqual(3, self.first.wait_for_exit())
        self.assertIn(f"--clusterip {third.address}", self.first.said())
        until(second.start().leader_id, "the majority has a leader")
        self.first.start()
        self.is_a_member_again()

    def test_two_empty_nodes_of_five_stop_serving_beside_the_majority(self):
        first, second, *others = self.cluster.start(5)
        self.append(self.cluster.wait_until_whole(5), "old")
        for node in self.cluster.nodes:
            node.kill()
        for node in (first, second):
            node.data.rename(node.directory / "unmounted")
            node.start()
        self.cluster.wait_until_whole(2)
        for node in others:
            node.start()
        self.assertEqual(6, first.wait_for_exit())
        until(lambda: second.leader_id() is None, "the second node has no majority")
        second.kill()
        second.data.rename(second.directory / "empty")
        for node in (first, second):
            node.start("--clusterip", others[0].address, "--rejoin")
            until(lambda: packets.tail(node.address) == [b"old"] and self.cluster.is_voter(node), "it has joined")
        self.cluster.wait_until_whole(5)

    def test_a_used_founder_stops_until_it_is_told_to_rejoin(self):
        self.lose_it()
        first = self.first
        self.append(first, "new")
        self.start_others()
        self.assertEqual(6, first.wait_for_exit())
        self.assertRegex(first.said(), f"belongs to a member of cluster {self.old}.*Nothing is deleted.*--rejoin")
        for node in self.others:
            node.signal(signal.SIGSTOP)
        self.assertEqual(6, first.start().wait_for_exit())
        for node in self.others:
            node.signal(signal.SIGCONT)
        place = first.port, first.address
        first.move()
        first.start()
        self.assertEqual([b"new"], until(lambda: packets.tail(first.address), "it serves on another port"))
        first.stop()
        first.port, first.address = place
        first.start(*first.flags, "--rejoin")
        self.is_a_member_again()

    def test_a_founder_with_another_name_stops_too_unless_its_note_is_deleted(self):
        self.lose_it("--advertise", "localhost")
        self.append(self.first, "new")
        self.start_others()
        self.assertEqual(6, self.first.wait_for_exit())
        (self.first.data / "founded").unlink()
        self.first.start()
        until(self.first.leader_id, "it leads")
        self.keeps_serving()

    def test_a_founder_that_has_served_for_days_only_warns(self):
        self.lose_it()
        self.first.stop()
        note = self.first.data / "founded"
        cluster, founded_ms = note.read_text().split()
        note.write_text(f"{cluster} {int(founded_ms) - 2 * 86_400_000}\n")
        self.first.start()
        self.cluster.wait_until_serving()
        self.start_others()
        self.keeps_serving()

    def test_a_cluster_without_the_secret_stops_no_founder(self):
        self.lose_it("--secret", Access(self.addCleanup).secret, "--allow-open")
        self.start_others()
        until(lambda: self.first.said().count("was turned away") >= 6, "the others have dialled several times")
        self.append(self.first, "goes on")
        self.assertNotEqual(self.old, self.first.status()["cluster"])
