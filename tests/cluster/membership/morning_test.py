"""The morning after: the four nodes of the README were stopped, and the same four commands are typed again."""
import dataclasses
import os
import random
import signal

import power
from case import ClusterTest, programs, thorough
from harness import packets
from harness.cluster import SIGINT, Cluster
from harness.waiting import until


@dataclasses.dataclass
class Night:
    """How the nodes 1 to 4 were stopped, and in which order they are started again."""
    stopped: str
    started: str
    at_once: bool = False  # else each has ended before the next one is stopped
    power_cut: bool = False  # else by Ctrl-C


# After a stop by Ctrl-C only the node that was stopped last still is a member. What matters of the order of the starts
# is whether that node comes first, last or between the others, and whether the --clusterip of each runs already.
NIGHTS = (
    (Night("1234", "1234"), Night("1234", "4321", at_once=True, power_cut=True)),
    (Night("4321", "1234"), Night("1234", "1234", at_once=True)),
    (Night("2413", "2341"), Night("1234", "4321", at_once=True)),
)


class FourNodes:
    """A cluster of its own, made by the README's four commands on free ports."""

    def __init__(self, power_is_cut):
        self.cluster = Cluster(programs())
        one, two, three, four = self.nodes = [self.cluster.new_node() for _ in range(4)]
        self.flags = {one: ("--makeMasterOnError", "--clusterip", one.address), two: ("--clusterip", one.address),
                      three: ("--clusterip", one.address), four: ("--clusterip", two.address)}
        self.messages = []
        for node in self.nodes:
            node.environment = power.environment(node, seed=1) if power_is_cut else {}
            node.environment["BELLWETHER_HEARTBEAT"] = "100"  # the usual one: an election more does no harm here

    def in_order(self, order):
        return [self.nodes[int(number) - 1] for number in order]

    def start(self, node):
        """Notes where the words of this start begin."""
        node.began = len(node.said())
        node.start(*self.flags[node])

    def is_whole(self):
        """All four nodes are voters of one cluster and have every message."""
        for node in self.nodes:
            assert node.is_running(), f"{node.name} ended with {node.process.returncode}: {node.said()[node.began:]}"
        answers = [node.status() for node in self.nodes]
        votes = [[member["vote"] and member["reachable"] for member in answer["members"]] for answer in answers]
        return (len({answer["cluster"] for answer in answers}) == 1 and votes == [[True] * 4] * 4
                and all(packets.tail(node.address) == self.messages for node in self.nodes))

    def append(self, text):
        answer = self.nodes[3].ask({"type": "leader"})
        answer = packets.ask(answer["leader"]["address"], {"type": "append", "message": text})
        if answer["type"] == "appended":
            self.messages.append(text.encode())
        return answer["type"] == "appended"


class MorningAfter(ClusterTest):
    def setUp(self):
        super().setUp()
        self.fours = [FourNodes(any(night.power_cut for night in nights)) for nights in NIGHTS]
        for four in self.fours:
            self.addCleanup(four.cluster.close)
        self.cluster = self.fours[0].cluster  # what a failed test shows

    def tearDown(self):
        for four in self.fours:
            self.assertEqual([], four.cluster.faults())

    def for_each(self, condition, what):
        """The clusters live side by side, and each step is waited for in all of them."""
        for four in self.fours:
            self.cluster = four.cluster  # whose nodes a failed test shows
            until(lambda: condition(four), what)

    def stop_all(self, nights):
        for position in range(4):
            for four, night in zip(self.fours, nights):
                node = four.in_order(night.stopped)[position]
                node.signal(signal.SIGUSR2 if night.power_cut else SIGINT)
                if not night.at_once:
                    self.assertEqual(0, node.wait_for_exit(), node.said())
        for four, night in zip(self.fours, nights):
            for node in four.nodes:
                self.assertEqual(-signal.SIGKILL if night.power_cut else 0, node.wait_for_exit(), node.said())

    def start_all(self, nights):
        """A node that nobody answers yet has said so before the next one is started."""
        for position in range(4):
            started = [four.in_order(night.started)[position] for four, night in zip(self.fours, nights)]
            for four, node in zip(self.fours, started):
                four.start(node)
            for node in started:
                until(lambda: "wait" in node.said()[node.began:] or self.has_status(node),
                      f"{node.name} waits or is a member")

    @staticmethod
    def has_status(node):
        return node.is_running() and node.ask({"type": "status"})["type"] == "status"

    def test_the_same_four_commands_make_the_same_cluster_in_whatever_order(self):
        for four in self.fours:
            four.start(four.nodes[0])
        self.for_each(lambda four: four.nodes[0].leader_id(), "the first node leads")
        for four in self.fours:
            for node in four.nodes[1:]:
                four.start(node)
        self.for_each(FourNodes.is_whole, "there are four members")
        clusters = [four.nodes[0].status()["cluster"] for four in self.fours]
        for round_number, nights in enumerate(zip(*NIGHTS)):
            self.for_each(lambda four: four.append(f"evening {round_number}"), "a message is stored")
            self.stop_all(nights)
            self.start_all(nights)
            self.for_each(FourNodes.is_whole, f"one cluster has everything after {nights}")
        self.assertEqual(clusters, [four.nodes[0].status()["cluster"] for four in self.fours])


@thorough("dozens of starts")
class CutShort(ClusterTest):
    """A removal that stood in the log and was decided only after the next election ended its node with status 4."""

    def test_leaves_of_all_make_the_same_cluster_again(self):
        seed = int(os.environ.get("BELLWETHER_SEED", "1"))
        order = random.Random(seed)
        four = FourNodes(power_is_cut=False)
        self.addCleanup(four.cluster.close)
        self.cluster = four.cluster
        four.start(four.nodes[0])
        until(four.nodes[0].leader_id, "the first node leads")
        for node in four.nodes[1:]:
            four.start(node)
        until(four.is_whole, "there are four members")
        cluster = four.nodes[0].status()["cluster"]
        for number in range(20):
            until(lambda: four.append(f"evening {number}"), "a message is stored")
            for node in order.sample(four.nodes, 4):
                node.signal(SIGINT)
            for node in order.sample(four.nodes, 4):
                identity = node.data / "identity.json"
                until(lambda: not node.is_running() or '"leaving"' in identity.read_text(), "it leaves")
                node.kill()
            for node in order.sample(four.nodes, 4):
                four.start(node)
            until(four.is_whole, f"seed {seed}, evening {number}: one cluster has everything")
            self.assertEqual(cluster, four.nodes[0].status()["cluster"])
