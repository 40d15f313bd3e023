"""Links on which packets are late, overtake each other or come twice (tests/slow_links), and narrow ones."""
import itertools
import socket
import threading
import time
import unittest

from case import ClusterTest, programs, thorough
from harness import network, slow_links
from harness.curl import curl
from harness.waiting import until
from steady import SteadyLoad

MESSAGES = 100
MIB = 1024 * 1024


class NarrowWay:
    """Listens for a node, and passes on so many bytes a second of each connection that comes in."""

    def __init__(self, port, rate):
        self.port, self.rate = port, rate
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            try:
                there, back = self.listener.accept()[0], socket.create_connection(("127.0.0.1", self.port))
            except OSError:  # closed
                return
            threading.Thread(target=self.carry, args=(there, back, self.rate), daemon=True).start()
            threading.Thread(target=self.carry, args=(back, there, None), daemon=True).start()

    @staticmethod
    def carry(source, target, rate):
        try:
            while data := source.recv(64 * 1024):
                target.sendall(data)
                time.sleep(len(data) / rate if rate else 0)  # that is what makes it narrow
            target.shutdown(socket.SHUT_WR)
        except OSError:  # one of them is gone
            source.close()
            target.close()


class NarrowLink(ClusterTest):
    def test_to_the_leader_takes_a_large_message_through_a_follower(self):
        leader = self.cluster.new_node()
        way = NarrowWay(leader.port, MIB)
        self.addCleanup(way.listener.close)
        leader.start("--makeMasterOnError", "--clusterip", leader.address, "--join-timeout", "1", "--advertise", way.address)
        until(lambda: self.cluster.is_voter(leader), "it leads")
        follower = self.cluster.add_node()
        large = self.cluster.directory / "large"
        large.write_bytes(b"x" * 5 * MIB)  # takes 5 s; a small one has 3
        reply = curl(follower, "/v1/messages", "--data-binary", f"@{large}")
        self.assertEqual((200, {"offset": 0, "count": 1}), (reply.status, reply.json()))


@thorough("TCP hides from the nodes what it does to packets; the simulator does it to messages")
class SlowLinks(ClusterTest):
    def setUp(self):
        if reason := network.why_not() or slow_links.why_not():
            raise unittest.SkipTest(reason)
        self.cluster = network.NetworkCluster(programs())
        self.addCleanup(self.cluster.close)

    def test_of_any_kind_lose_double_and_reorder_nothing(self):
        self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        links = slow_links.SlowLinks(programs() / "slow_links", self.cluster.network.hosts, seed=1)
        load = SteadyLoad(self.cluster)
        load.wait_for(MESSAGES)
        pairs = list(itertools.permutations(self.cluster.network.hosts, 2))
        for name, how in (("late", {"delay_ms": 15}), ("overtaking", {"jitter_ms": 20}), ("twice", {"twice_percent": 50, "jitter_ms": 5})):
            with self.subTest(name):
                links.slow(pairs, **how)
                load.wait_for(MESSAGES)
                links.heal()
        load.stop()
        self.cluster.wait_until_whole(3)
        for node in self.cluster.nodes:
            self.assertEqual([], load.problems(node))
        print(f"longest gap between acknowledgements {load.longest_gap() * 1000:.0f} ms")
