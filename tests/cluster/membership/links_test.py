"""Members that are far apart, and links that come back after they have lost all packets (consensus.md E18 to E20)."""
import concurrent.futures
import itertools
import re
import selectors
import socket
import subprocess
import threading
import unittest

from case import ClusterTest, programs
from harness import network, packets, slow_links
from harness.curl import curl
from harness.waiting import until
from logs_restored_test import call


class Links(ClusterTest):
    def setUp(self):
        if reason := network.why_not() or slow_links.why_not():
            raise unittest.SkipTest(reason)
        self.cluster = network.NetworkCluster(programs())
        self.addCleanup(self.cluster.close)
        self.nodes = self.cluster.start(3)
        self.cluster.wait_until_whole(3)

    def store(self):
        until(lambda: any(node.ask({"type": "append", "message": "hello"})["type"] == "appended"
                          for node in self.cluster.running()), "a message is stored")

    def test_longer_than_a_heartbeat_carry_an_election_and_show_their_round_trips(self):
        # An answer that took longer than a heartbeat once counted as none, so that nobody was ever elected.
        hosts = self.cluster.network.hosts
        slow_links.SlowLinks(programs() / "slow_links", hosts, seed=1).slow(itertools.permutations(hosts, 2), 100)
        self.cluster.wait_for_leader().kill()
        self.store()
        here, there = self.cluster.running()
        until(lambda: any(member.get("round_trip_ms", 0) >= 200 for member in here.status()["members"]),
              "the status has the round trip")
        until(lambda: f" ms to member {there.id}".encode() in self.cluster.ctl("status", at=here).stdout,
              "bellwetherctl shows it")
        until(lambda: f'round_trip_seconds{{member="{there.id}"}} 0.'.encode() in curl(here, "/metrics").body,
              "the metrics have it")

    def test_that_lose_all_packets_are_named_and_dialled_anew_beside_the_old_connection(self):
        # A link once stayed unused until TCP's own repetition woke it, for up to 4 s.
        node, other = self.nodes[:2]
        self.cluster.network.keep_only([])

        def has_both():
            listed = subprocess.check_output([*node.entrance, "ss", "-Htn", "dst", other.address], text=True)
            return "ESTAB" in listed and "SYN-SENT" in listed
        until(has_both, "it dials while the old connection is open")
        until(lambda: "get lost" in node.status().get("no_leader", ""), "the status names the links")
        until(lambda: f"the packets to node {other.id} get lost" in node.said(), "the log names the link")
        self.cluster.network.heal()
        self.store()

    def test_that_are_busy_with_a_large_message_still_carry_heartbeats(self):
        # The followers once took the leader for silent while the message was on the link, here for 3 s.
        leader = self.cluster.wait_for_leader()
        ballot = leader.status()["ballot"]
        leader.host.limit_uplink(40)
        response = leader.ask({"type": "append", "count": 1}, packets.pack([bytes(8_000_000)]))
        self.assertEqual("appended", response["type"])
        self.assertEqual(ballot, leader.status()["ballot"])

    def test_that_drop_large_packets_cost_the_leader_its_role(self):
        # The heartbeats passed, so the leader stayed, and nothing was committed any more.
        leader = self.cluster.wait_for_leader()
        leader.host.drop_large_packets()
        response = leader.ask({"type": "append", "count": 1}, packets.pack([bytes(400_000)]))
        self.assertEqual("error", response["type"])
        self.assertIsNot(leader, self.cluster.wait_for_leader())
        self.store()

    def test_that_are_slower_for_one_voter_slow_large_writes_of_keys_down(self):
        leader = self.cluster.wait_for_leader()
        slow = next(node for node in self.nodes if node is not leader)
        for node in self.nodes:
            node.host.limit_at_switch(10 if node is slow else 60)
        ends = threading.Event()

        def put():
            while not ends.is_set():
                call(leader, "PUT", "kv/large", "x" * 200_000)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            writers = [pool.submit(put) for _ in range(3)]
            try:
                named = f'limited_for_member{{clients="producers"}} {slow.id}'.encode()
                until(lambda: named in curl(leader, "/metrics").body, "the metric names the voter")
                decided = leader.status()["decided"]
                until(lambda: leader.status()["decided"] > decided + 20, "the writes go on")
                until(lambda: all(member["lag"] < 6 for member in leader.status()["members"]), "the voter catches up")
            finally:
                ends.set()
        for writer in writers:
            writer.result()

    def test_that_are_full_of_responses_slow_the_consumers_down(self):
        """There are more consumers than the leader looks at in one step."""
        leader = self.cluster.wait_for_leader()

        def append():
            leader.ask({"type": "append", "count": 1}, packets.pack([bytes(500_000)]))
        for _ in range(10):
            append()
        leader.host.limit_at_switch(100)
        consumers = [self.enterContext(socket.create_connection((leader.host.ip, leader.port))) for _ in range(200)]
        ends = threading.Event()

        def consume():
            with selectors.DefaultSelector() as readable:
                for consumer in consumers:
                    consumer.sendall(b"GET /v1/topics/messages/messages HTTP/1.1\r\nHost: a\r\n\r\n")
                    readable.register(consumer, selectors.EVENT_READ)
                while not ends.is_set():
                    for key, _ in readable.select(0.1):
                        key.fileobj.recv(1 << 20)

        def is_limited():
            append()
            return re.search(rb'limited_for_member{clients="consumers"} [1-9]', curl(leader, "/metrics").body)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            reading = pool.submit(consume)
            try:
                until(is_limited, "the metric names a voter")
            finally:
                ends.set()
        reading.result()
