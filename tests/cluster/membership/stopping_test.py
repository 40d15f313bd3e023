"""SIGTERM keeps the membership, and SIGINT on loopback leaves the cluster."""
import pathlib
import socket
from signal import SIGCONT, SIGSTOP

from case import ClusterTest, SharedClusterTest, thorough
from disk import KINDS, FaultyDisk
from harness import packets
from harness.cluster import SIGINT, SIGTERM
from harness.waiting import DEADLINE_S, until

SLOWLY = ("--heartbeat", "500")  # else a busy machine may depose a leader


def signals(node, what):
    """Those that its process has in this mask, as the kernel shows it."""
    status = dict(line.split(":\t", 1) for line in pathlib.Path(f"/proc/{node.process.pid}/status").read_text().splitlines())
    return {number for number in range(1, 65) if int(status[what], 16) >> (number - 1) & 1}


class Sigterm(SharedClusterTest):
    node_flags = SLOWLY

    def test_of_the_leader_hands_over_and_keeps_the_membership(self):
        self.leader.stop()
        heir = self.cluster.wait_for_leader()
        self.assertEqual(3, len(heir.status()["members"]))
        self.leader.start()
        self.assertEqual(heir.id, self.cluster.wait_until_whole(3).id)

    def test_with_leave_on_terminate_leaves(self):
        fourth = self.cluster.add_node("--leave-on-terminate")
        self.cluster.wait_until_whole(4)
        fourth.stop()
        until(lambda: len(self.leader.status()["members"]) == 3, "three members remain")


class ASignal(ClusterTest):
    """Where the node does not listen: before it does, and when it does no more."""

    def test_that_comes_while_the_start_waits_for_its_disk_ends_it(self):
        """In the background of a shell, which has SIGINT ignored: there the signal was once lost."""
        node = self.cluster.new_node()
        FaultyDisk(node).set("open", hangs=1)
        node.entrance = ["sh", "-c", "trap '' INT; exec \"$@\"", "sh"]
        node.start("--makeMasterOnError", "--clusterip", node.address)
        program = pathlib.Path(f"/proc/{node.process.pid}/exe")
        until(lambda: program.resolve().name == "bellwether-node" and SIGINT not in signals(node, "SigIgn"), "it starts")
        node.signal(SIGINT)
        self.assertEqual(-SIGINT, node.wait_for_exit())

    def test_that_comes_second_ends_it_while_it_waits_for_its_disk(self):
        """The node once went on waiting, and only kill -9 ended it."""
        node = self.cluster.new_node()
        disk = FaultyDisk(node)
        node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1")
        until(lambda: node.leader_id(), "it leads")
        disk.set(*KINDS, hangs=1)
        connection = packets.Connection(node.address)
        self.addCleanup(connection.close)
        connection.send({"type": "append", "message": "never synced"})
        node.signal(SIGTERM)
        until(lambda: SIGTERM not in signals(node, "SigCgt"), "it has come to its end, but for its disk")
        node.signal(SIGTERM)
        self.assertEqual(-SIGTERM, node.wait_for_exit())


@thorough("it waits 25 s for the deadline")
class StopDeadline(ClusterTest):
    def test_one_signal_ends_a_node_whose_disk_hangs(self):
        """SIGINT hangs the I/O thread in the identity file, and SIGTERM hangs the closing of the log."""
        for number in (SIGINT, SIGTERM):
            node = self.cluster.new_node()
            disk = FaultyDisk(node)
            node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1")
            until(node.leader_id, "the node leads")
            self.append(node, "kept")
            disk.set(*KINDS, hangs=1)
            node.signal(number)
        for node in self.cluster.nodes:
            self.assertEqual(1, node.wait_for_exit())
            self.assertIn("has not finished stopping within 25 s", node.said())
            node.environment = {}
            node.start()
            until(lambda: node.status()["next_offset"] == 1, "the node has its message")


class Sigint(SharedClusterTest):
    def test_without_a_majority_says_that_it_is_still_a_member(self):
        for node in self.followers:
            node.kill()
        self.leader.signal(SIGINT)
        self.assertEqual(1, self.leader.wait_for_exit(), self.leader.said())
        self.assertIn("still a member", self.leader.said())
        for node in self.cluster.nodes:
            node.start()

    def test_twice_exits_before_it_has_left(self):
        said = len(self.leader.said())
        for node in self.followers:
            node.kill()
        self.leader.signal(SIGINT)
        until(lambda: SIGINT not in signals(self.leader, "ShdPnd"), "the first one has arrived")
        self.leader.signal(SIGINT)
        self.assertNotEqual(0, self.leader.wait_for_exit())
        self.assertIn("a second signal: stopped at once", self.leader.said()[said:])
        self.assertNotIn("still a member", self.leader.said()[said:])  # as it says when it gives up
        for node in self.cluster.nodes:
            node.start()

    def test_leaves_a_directory_that_starts_no_new_cluster_and_joins_as_a_new_member(self):
        gone = self.followers[0]
        others = [node for node in self.cluster.nodes if node is not gone]
        gone.stop(SIGINT)
        for node in others:
            node.kill()
        gone.start("--makeMasterOnError", "--clusterip", others[0].address, "--join-timeout", "1")
        self.assertEqual(3, gone.wait_for_exit(), gone.said())
        self.assertIn(others[0].address, gone.said().splitlines()[-1])
        for node in others:
            node.start()
        gone.start("--clusterip", others[0].address)
        until(lambda: gone.status()["id"] == 4, "it joins with the next id")
        copy = gone.directory / f"data.left-{gone.id}"
        until(lambda: f"has deleted its former data in {copy}" in gone.said(), "it has caught up")
        self.assertFalse(copy.exists())
        gone.id = 4
        self.cluster.wait_until_whole(3)


def has_unread_connection(port):
    """Whether somebody has dialled this port and sent something, while the process that listens there is stopped."""
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return any(int(row[1].split(":")[1], 16) == port and row[9] == "0" and int(row[4].split(":")[1], 16) > 0
               for row in rows)


class NodeThatLeft(ClusterTest):
    def test_waits_as_a_service_that_is_ready_and_ends_at_once(self):
        last, gone = self.cluster.start(2)
        self.cluster.wait_until_whole(2)
        gone.stop(SIGINT)
        last.kill()
        manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(manager.close)
        manager.bind(str(self.cluster.directory / "notify"))
        manager.settimeout(DEADLINE_S)
        gone.environment["NOTIFY_SOCKET"] = manager.getsockname()
        for number in (SIGTERM, SIGINT):
            gone.start("--clusterip", last.address, "--makeMasterOnError")
            self.assertEqual("READY=1", manager.recv(4096).decode())
            while "STATUS=waits for a member of its cluster" not in (told := manager.recv(4096).decode()):
                pass
            self.assertIn(last.address, told)
            gone.signal(number)
            self.assertEqual(0, gone.wait_for_exit(), gone.said())
            while "STOPPING=1" not in manager.recv(4096).decode():
                pass
        last.start()
        gone.start()
        until(lambda: gone.status()["id"] == 3, "it is a new member of its old cluster")


class SigintWithoutAnAnswer(ClusterTest):
    def test_is_remembered_by_the_node_that_was_removed_after_its_end(self):
        """It had not heard that it was removed, and ended with status 4 at its next start."""
        leader, leaver = self.cluster.start(2)
        self.append(leader, "kept")
        self.cluster.wait_until_whole(2)
        leader.signal(SIGSTOP)
        leaver.signal(SIGINT)
        until(lambda: has_unread_connection(leader.port), "the leader is asked to remove it")
        leaver.kill()
        leader.signal(SIGCONT)
        until(lambda: len(leader.status()["members"]) == 1, "the leader has removed it")
        leaver.start()
        until(lambda: leaver.status()["id"] == 3, "it is a new member")
        leaver.id = 3
        self.cluster.wait_until_whole(2)
        self.assertEqual([b"kept"], packets.tail(leaver.address))

    def test_counts_no_more_once_the_node_is_back(self):
        """Whoever removes it then wants it gone."""
        leader, leaver = self.cluster.start(2)
        self.cluster.wait_until_whole(2)
        leader.kill()
        identity = leaver.data / "identity.json"
        leaver.signal(SIGINT)
        until(lambda: '"leaving"' in identity.read_text(), "it has noted that it leaves")
        leaver.kill()
        for node in (leader, leaver):
            node.start()
        self.cluster.wait_until_whole(2)
        until(lambda: '"member"' in identity.read_text(), "it has noted that it stays")
        # Only a leader can remove the other one of two voters.
        self.move_leader(leader, at=leader)
        leaver.kill()
        until(lambda: self.cluster.ctl("remove", "2", at=leader).returncode == 0, "it is removed")
        leaver.start()
        self.assertEqual(4, leaver.wait_for_exit(), leaver.said())


class SigintDuringAJoin(ClusterTest):
    def test_leaves_no_member_behind(self):
        leader, = self.cluster.start(1)
        for _ in range(5):
            newcomer = self.cluster.new_node()
            newcomer.start("--clusterip", leader.address)
            until(lambda: len(leader.status()["members"]) == 2, "the leader lists it")
            newcomer.stop(SIGINT)
            until(lambda: len(leader.status()["members"]) == 1, "one member remains")


class SigintOfAll(ClusterTest):
    def test_one_after_the_other_leaves_a_last_one_that_leads(self):
        self.cluster.start(3)
        self.cluster.wait_until_whole()
        self.append(self.cluster.wait_for_leader(), "kept")
        for gone, left in ((self.cluster.nodes[2], 2), (self.cluster.nodes[0], 1)):
            gone.stop(SIGINT)
            leader = self.cluster.wait_for_leader()
            until(lambda: len(leader.status()["members"]) == left, f"{left} members remain")
        last = self.cluster.nodes[1]
        self.append(last, "alone")
        self.assertEqual([b"kept", b"alone"], packets.tail(last.address))
        last.stop(SIGINT)
        last.start("--clusterip", last.address)  # it did not leave: it is the cluster
        until(lambda: last.leader_id() == last.id, "the last one leads again")
        self.assertEqual([b"kept", b"alone"], packets.tail(last.address))

    @thorough("the simulator shows it: scenario replace-all")
    def test_one_after_the_other_and_started_again_makes_the_same_cluster_of_three(self):
        nodes = self.cluster.start(3)
        cluster = self.cluster.wait_until_whole(3).status()["cluster"]
        self.append(self.cluster.wait_for_leader(), "kept")
        for gone in (nodes[0], nodes[2], nodes[1]):  # the leader first, the last one stops and does not leave
            gone.stop(SIGINT)
        last, *rest = nodes[1], nodes[0], nodes[2]
        last.start()
        until(lambda: last.leader_id() == last.id, "the last one leads again")
        for new_id, node in enumerate(rest, start=4):
            node.start("--clusterip", last.address)
            until(lambda: node.status()["id"] == new_id, f"it is node {new_id}")
            node.id = new_id
        self.cluster.wait_until_whole(3)
        self.append(self.cluster.wait_for_leader(), "goes on")
        for node in nodes:
            self.assertEqual(cluster, node.status()["cluster"])
            self.assertEqual([2, 4, 5], [member["id"] for member in node.status()["members"]])
            self.assertEqual([b"kept", b"goes on"], packets.tail(node.address))

    @thorough("the simulator shows it: scenario leave-of-all")
    def test_at_once_has_them_leave_but_the_last(self):
        """As Ctrl-C does with all that were started from one terminal."""
        self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        self.append(self.cluster.wait_for_leader(), "kept")
        for node in self.cluster.nodes:
            node.signal(SIGINT)
        for node in self.cluster.nodes:
            self.assertEqual(0, node.wait_for_exit(), node.said())
            self.assertLess(node.said().count("leads now"), 3, node.said())
        last, = [node for node in self.cluster.nodes if "the last voter does not leave" in node.said()]
        last.start()
        until(lambda: last.leader_id() == last.id, "the last one leads again")
        self.assertEqual([b"kept"], packets.tail(last.address))

    @thorough("the simulator shows it: scenario leave-of-two")
    def test_at_once_tells_the_one_that_left_though_the_disk_of_the_last_is_slow(self):
        self.interrupt_both(delay_during_join_ms=0)

    def test_at_once_lets_the_one_leave_whose_promotion_is_not_committed(self):
        """The leader took itself for the last voter, and stopped before the other one could leave."""
        self.interrupt_both(delay_during_join_ms=700)

    def interrupt_both(self, delay_during_join_ms):
        first = self.cluster.new_node()
        disk = FaultyDisk(first)
        first.start("--makeMasterOnError", "--clusterip", first.address, "--join-timeout", "1")
        until(lambda: self.cluster.is_voter(first), "it leads")
        disk.set("sync", delay_ms=delay_during_join_ms)
        second = self.cluster.add_node()
        self.cluster.wait_until_whole(2)
        disk.set("sync", delay_ms=200)
        for node in (first, second):
            node.signal(SIGINT)
        for node in (second, first):
            self.assertEqual(0, node.wait_for_exit(), node.said())
        self.assertIn("left the cluster", second.said())
