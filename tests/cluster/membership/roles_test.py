"""What a member is there for: a learner, a node of higher priority, a leader by order; and the eviction of the silent."""
import re

from case import ClusterTest, SharedClusterTest, thorough, timed
from harness import packets
from harness.waiting import until
from steady import SteadyLoad, now

EVICT_AFTER_S = 5  # on a busy machine a node needs seconds to start, and counts as silent meanwhile
SLOWLY = ("--heartbeat", "500")  # else a busy machine may depose a leader
HELD_UP_S = 5  # generous: what is promised is a heartbeat, on a machine that does nothing else


class Learner(SharedClusterTest):
    """Beside two voters."""
    node_flags = SLOWLY

    @classmethod
    def start_nodes(cls):
        cls.cluster.start(2)
        cls.learner = cls.cluster.new_node()
        cls.learner.start("--clusterip", cls.cluster.nodes[0].address, "--learner", *cls.node_flags)
        until(lambda: cls.learner.status()["leader"], "it knows who leads")
        cls.learner.id = 3

    def setUp(self):
        self.leader = self.cluster.wait_for_leader()
        self.begin = self.leader.status()["next_offset"]

    def entry(self, node):
        return next(member for member in node.status()["members"] if member["id"] == 3)

    def test_follows_and_serves_reads_without_a_vote_and_says_so(self):
        for number in range(100):
            self.append(self.leader, f"message {number}")
        until(lambda: packets.tail(self.learner.address, self.begin) == [b"message %d" % number for number in range(100)],
              "it has everything")
        self.assertEqual("learner", self.learner.status()["role"])
        for node in self.cluster.nodes:
            self.assertFalse(self.entry(node)["vote"])
        self.assertRegex(self.cluster.ctl("status", at=self.learner).stdout.decode(), r"\(learner\) sees it")
        refused = self.cluster.ctl("move-leader", "3", "--timeout", "5")
        self.assertEqual(1, refused.returncode)
        self.assertIn(b"not a voter", refused.stderr)

    def test_does_not_make_a_majority(self):
        voter = next(node for node in self.cluster.nodes[:2] if node is not self.leader)
        voter.kill()
        until(lambda: "the majority is lost" in self.leader.said(), "the leader has noticed")
        self.assert_error("no-majority", self.leader.ask({"type": "append", "message": "must not be stored"}))
        until(lambda: self.learner.status()["leader"] is None, "the learner has noticed")
        voter.start()

    def test_stays_one_when_it_is_started_again(self):
        self.learner.kill()
        self.learner.start("--clusterip", self.cluster.nodes[0].address, *self.node_flags)
        self.append(self.leader, "goes on")
        until(lambda: packets.tail(self.learner.address, self.begin) == [b"goes on"], "it follows again")
        self.assertEqual("learner", self.learner.status()["role"])
        self.assertFalse(self.entry(self.cluster.nodes[0])["vote"])
        self.assertTrue(self.entry(self.cluster.nodes[0])["learner"])
        until(lambda: "has joined with --learner and stays without a vote" in self.learner.said(), "it says so")
        self.assertRegex(self.cluster.ctl("status").stdout.decode(), rf"3 +{self.learner.address} +never")

    def test_cannot_be_made_of_a_voter_by_the_flag(self):
        voter = self.cluster.nodes[1]
        flags = voter.flags
        voter.kill()
        voter.start("--clusterip", self.cluster.nodes[0].address, "--learner", *self.node_flags)
        until(lambda: "--learner does nothing here" in voter.said(), "it says so")
        voter.kill()
        voter.start(*flags)


class Priority(ClusterTest):
    def test_gets_the_leadership_back_as_soon_as_it_has_caught_up(self):
        preferred = self.cluster.add_node("--priority", "2")
        for _ in range(2):
            self.cluster.add_node()
        self.cluster.wait_until_whole(3)
        preferred.kill()
        self.append(self.cluster.wait_for_leader(), "while it was away")
        preferred.start()
        until(lambda: {node.leader_id() for node in self.cluster.nodes} == {preferred.id}, "it leads again")
        self.append(self.cluster.wait_until_whole(3), "goes on")
        self.assertEqual([b"while it was away", b"goes on"], packets.tail(preferred.address))

    @thorough("the simulator shows it: scenarios priority and newcomers")
    def test_of_a_joining_node_moves_the_leadership_once_and_equal_ones_never(self):
        self.cluster.start(2)
        self.cluster.wait_until_whole(2)
        before = self.cluster.nodes[0].status()["ballot"]
        third = self.cluster.add_node()
        self.cluster.wait_until_whole(3)
        self.assertEqual(before, third.status()["ballot"])
        preferred = self.cluster.add_node("--priority", "1")
        until(lambda: {node.leader_id() for node in self.cluster.nodes} == {preferred.id}, "it leads")
        self.assertEqual(preferred.id, self.cluster.wait_until_whole(4).id)


@timed
@thorough("three restarts under load")
class HandOver(ClusterTest):
    def test_by_priority_under_load_fails_no_append_and_holds_up_none_for_long(self):
        preferred = self.cluster.add_node("--priority", "2")
        for _ in range(2):
            self.cluster.add_node()
        self.cluster.wait_until_whole(3)
        load = SteadyLoad(self.cluster)
        gaps = []
        for _ in range(3):
            preferred.stop()
            load.wait_for(messages=20)
            before = now()
            preferred.start()
            until(lambda: {node.leader_id() for node in self.cluster.nodes} == {preferred.id}, "it leads again")
            load.wait_for(messages=20)
            gaps.append(load.longest_gap(before, now()))
            self.cluster.wait_until_whole(3)
        load.stop()
        for node in self.cluster.nodes:
            self.assertEqual([], load.problems(node))
        self.note_time("the longest pause at a handover", max(gaps), HELD_UP_S)
        print(f"gaps at {len(gaps)} hand-overs by priority: {', '.join(f'{gap * 1000:.0f}' for gap in gaps)} ms")


class MoveLeader(SharedClusterTest):
    node_flags = SLOWLY

    def test_goes_round_and_back_whichever_member_is_asked(self):
        for target, asked in ((2, 0), (3, 0), (1, 2), (1, 1)):
            self.move_leader(self.cluster.nodes[target - 1], at=self.cluster.nodes[asked])
            self.append(self.cluster.nodes[target - 1], f"to {target}")
        self.assertEqual(4, len(packets.tail(self.cluster.nodes[0].address, self.begin)))

    def test_to_a_member_that_is_gone_is_not_done_and_leaves_the_leader(self):
        gone = self.followers[0]
        gone.kill()
        until(lambda: not self.leader.status()["members"][gone.id - 1]["reachable"], "the leader has noticed")
        moved = self.cluster.ctl("move-leader", str(gone.id), "--timeout", "5", at=self.leader)
        self.assertEqual(1, moved.returncode, moved.stdout)
        self.assertIn(b"node %d does not answer" % gone.id, moved.stderr)
        self.append(self.leader, "goes on")  # at once: nothing was held up for a hand-over that cannot succeed
        self.assertEqual(self.leader.id, self.cluster.wait_for_leader().id)
        gone.start()

    def test_to_a_stranger_is_refused(self):
        moved = self.cluster.ctl("move-leader", "9")
        self.assertEqual(1, moved.returncode)
        self.assertIn(b"the cluster has no member 9", moved.stderr)


class Eviction(SharedClusterTest):
    """By three nodes that remove who is silent for some seconds."""
    node_flags = SLOWLY

    @classmethod
    def start_nodes(cls):
        for _ in range(3):
            cls.cluster.add_node("--evict-after", str(EVICT_AFTER_S))

    def members(self):
        return {member["id"] for member in self.leader.status()["members"]}

    def evict(self):
        """A follower, which is killed."""
        gone = self.followers[0]
        rest = self.members() - {gone.id}
        gone.kill()
        until(lambda: self.members() == rest, "the silent one is removed")
        until(lambda: f"node {gone.id} is removed: it has not answered for" in self.leader.said(), "it says so")
        return gone

    def is_a_new_member(self, node):
        old_id = node.id
        until(lambda: (node.status()["id"] or 0) > old_id, "it is a new member")
        node.id = node.status()["id"]
        self.cluster.wait_until_whole(3)

    def test_is_said_to_the_one_that_returns_which_joins_anew_only_with_rejoin(self):
        # A service manager that started it again made it a voter, so nobody could remove a running node.
        gone = self.evict()
        self.append(self.leader, "goes on")
        gone.start()
        self.assertEqual(4, gone.wait_for_exit(), gone.said())
        self.assertIn("was removed from the cluster", gone.said())
        gone.start("--clusterip", self.leader.address)
        self.assertEqual(4, gone.wait_for_exit(), gone.said())
        self.assertIn("does not come back by itself", gone.said())
        self.assertNotIn(gone.id, self.members())
        gone.start("--clusterip", self.leader.address, "--rejoin")
        self.is_a_new_member(gone)

    @thorough("nearly the same as the test before")
    def test_with_rejoin_brings_the_one_that_returns_back_at_once(self):
        gone = self.evict()
        old_id = gone.id
        gone.start("--clusterip", self.leader.address, "--rejoin")
        self.is_a_new_member(gone)
        self.assertIn("was removed from the cluster", gone.said())
        deletion = rf"has deleted its former data in .*data.removed-{old_id}"
        until(lambda: re.search(deletion, gone.said()), "the copy is deleted")

    def test_by_hand_of_one_that_runs_ends_it_whatever_its_flags(self):
        members = self.members()
        node = self.cluster.add_node("--rejoin")
        self.cluster.wait_until_whole(4)
        removed = self.cluster.ctl("remove", str(node.id), at=self.leader)
        self.assertEqual(0, removed.returncode, removed.stderr)
        self.assertEqual(4, node.wait_for_exit(), node.said())
        self.assertEqual(members, self.members())

    @thorough("it waits for twice the time after which a member is removed; the simulator shows it: scenario silent-majority")
    def test_needs_a_majority_without_the_silent(self):
        members = self.members()
        for node in self.followers:
            node.kill()
        until(lambda: "the majority is lost" in self.leader.said(), "the leader has noticed")
        until(lambda: all(member["unreachable_ms"] >= 2000 * EVICT_AFTER_S for member in self.leader.status()["members"]
                          if member["id"] != self.leader.id), "they are silent for longer than is allowed")
        self.assertEqual(members, self.members())


@thorough("it waits until a silent member may be gone for good")
class SilentMember(ClusterTest):
    def test_is_shown_with_the_command_that_removes_it(self):
        _, _, gone = self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        gone.kill()

        def shown():
            text = self.cluster.ctl("status").stdout.decode()
            return text if "gone for good" in text else None
        text = until(shown, "the status suggests what to do")
        self.assertRegex(text, r"member 3 \S+ has not answered for .* s; .*\n"
                               r" +Look first:\n +bellwetherctl members .*\n.* If it is gone for good, .*:\n"
                               r" +bellwetherctl remove 3 --clusterip \S+\n")
        self.assertEqual(1, text.count("gone for good"))
        removed = self.cluster.ctl("remove", "3")
        self.assertEqual(0, removed.returncode, removed.stderr)
        self.assertNotIn("gone for good", self.cluster.ctl("status").stdout.decode())
