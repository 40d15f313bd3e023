"""Without a majority nothing is acknowledged, and the node says why; with it back, the cluster goes on."""
from case import ClusterTest
from harness import packets
from harness.cluster import SIGINT, SIGTERM
from harness.waiting import until


class LostMajority(ClusterTest):
    def refusal(self, node):
        """The first `no-majority` after the node has noticed. Until then it may know no better than `unknown`."""
        def refused():
            answer = node.ask({"type": "append", "message": "must not be stored"})
            self.assertNotEqual("appended", answer["type"], answer)
            return answer if answer["code"] == "no-majority" else None
        return until(refused, f"{node.name} refuses messages")

    def test_refuses_messages_says_who_is_missing_and_goes_on_with_everything_once_regained(self):
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole()
        self.append(leader, "kept")
        others = [node for node in self.cluster.nodes if node is not leader]
        before = len(leader.said())
        for node in others:
            node.kill()
        answer = self.refusal(leader)
        self.assertEqual((2, 1), (answer["needed"], answer["answering"]))
        self.assertEqual({(node.id, node.address) for node in others},
                         {(node["id"], node["address"]) for node in answer["missing"]})

        until(lambda: "majority" in leader.said()[before:], "it says so")
        lines = [line for line in leader.said()[before:].splitlines() if "majority" in line]
        self.assertEqual(1, len(lines), lines)
        for node in others:
            self.assertIn(node.address, leader.said())
        shown = self.cluster.ctl("status", at=leader).stdout.decode()
        self.assertRegex(shown, r"there is no leader: no majority: of 3 voters 2 are needed, and this node reaches 1; missing: node")

        for node in others:
            node.start()
        self.append(self.cluster.wait_until_whole(3), "after")
        for node in self.cluster.nodes:
            stored = packets.tail(node.address)
            self.assertEqual([b"kept", b"after"], [text for text in stored if text != b"must not be stored"])

        follower = next(node for node in self.cluster.nodes if node is not self.cluster.wait_for_leader())
        for node in self.cluster.nodes:
            if node is not follower:
                node.kill()
        self.refusal(follower)

    def test_refused_removal_counts_the_votes_of_those_who_would_stay(self):
        """The vote of the member that was to go was once counted: "votes needed 2, answering 2"."""
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        dead, alive = (node for node in self.cluster.nodes if node is not leader)
        dead.kill()
        until(lambda: not all(member["reachable"] for member in leader.status()["members"]), "the leader has noticed")
        alive.signal(SIGINT)
        self.assertEqual(1, alive.wait_for_exit(), alive.said())
        self.assertRegex(alive.said(), "2 votes are needed and 1 answers|votes needed 2, answering 1")


class WholeCluster(ClusterTest):
    def fill(self, count=200):
        leader = self.cluster.wait_until_whole(3)
        self.wanted = [b"message %d" % number for number in range(count)]
        answer = leader.ask({"type": "append", "count": count}, packets.pack(self.wanted))
        self.assertEqual("appended", answer["type"], answer)

    def assert_all_there(self):
        self.cluster.wait_until_whole(3)
        for node in self.cluster.nodes:
            self.assertEqual(self.wanted, packets.tail(node.address))

    def test_killed_at_once_waits_for_a_majority_and_has_lost_nothing(self):
        self.cluster.start(3)
        self.fill()
        for node in self.cluster.nodes:
            node.kill()
        first, second, third = self.cluster.nodes
        first.start()
        until(lambda: "majority" in first.said(), "it says what it waits for")
        self.assertTrue(first.is_running())
        second.start()
        leader = self.cluster.wait_for_leader([first, second])
        self.assertEqual(len(self.wanted), self.append(leader, "two are enough"))
        self.wanted.append(b"two are enough")
        third.start()
        self.assert_all_there()

    def test_terminated_and_started_in_another_order_loses_nothing(self):
        self.cluster.start(3)
        self.fill()
        for node in self.cluster.nodes:
            node.signal(SIGTERM)
        for node in self.cluster.nodes:
            self.assertEqual(0, node.wait_for_exit(), node.said())
        for node in reversed(self.cluster.nodes):
            node.start()
        self.assert_all_there()
        self.assertEqual([1, 2, 3], sorted(node.status()["id"] for node in self.cluster.nodes))
