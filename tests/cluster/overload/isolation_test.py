"""One application cannot take the disks, the connections or the table of groups from the others."""
import contextlib
import http.client
import os
import subprocess
import time
import unittest

from case import ClusterTest, thorough, timed
from full_disk_test import SmallDisk, fill_up_shares
from harness import packets
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import DEADLINE_S, until
from kafka_test import Client
from logs_restored_test import call
from small_kafka import API_VERSIONS
from small_kafka_groups import OFFSET_COMMIT, commit, places
from small_kafka_transactions import Transactor

# A node with a full disk makes a put wait this long for the cleaner, and then refuses it.
CLEANER_WAIT_S = 5


def append_to(node: Node, topic: str) -> str:
    """Appends 4 MB, and returns the error code, if any."""
    response = node.ask({"type": "append-to", "log": topic, "count": 4}, packets.pack([bytes(1_000_000)] * 4))
    return str(response.get("code", ""))


@unittest.skipUnless(os.geteuid() == 0, "only root can mount a small file system")
class KeptSpace(ClusterTest):
    def start(self, *sizes: str) -> Node:
        """Starts a member on each disk, and returns the leader."""
        for size in sizes:
            node = self.cluster.new_node()
            self.addCleanup(SmallDisk(node.data, size).close)
            leader: Node = self.cluster.nodes[0]
            flags = ["--makeMasterOnError", "--join-timeout", "0.1"] if node is leader else []
            node.start("--quiet", "--heartbeat", "1000", "--clusterip", leader.address, *flags)
            until(lambda: self.cluster.is_voter(node), "the node votes")
        return leader

    def fill(self, *sizes: str) -> Node:
        """Starts a member on each disk, opens a transaction, and fills the disks with topics. Returns the leader."""
        leader = self.start(*sizes)
        self.assertEqual("", append_to(leader, "quiet"))
        self.producer = Transactor(self.enterContext(Client(leader, "quiet")), "open")
        self.assertEqual(0, self.producer.produce("quiet", [b"pending"]))
        for node in self.cluster.nodes[2:]:
            node.kill()
        self.flood(leader)
        return leader

    def flood(self, leader: Node) -> None:
        until(lambda: append_to(leader, "flood") == "disk-full", "the topic is refused")
        fill_up_shares(lambda topic: append_to(leader, topic) == "")

    def put(self, leader: Node, key: str, value: str) -> float:
        """Returns the seconds that the put took. It is retried if the cleaner was too slow to make space."""
        def is_stored() -> bool:
            with contextlib.closing(http.client.HTTPConnection(leader.address, timeout=DEADLINE_S)) as connection:
                connection.request("PUT", f"/v1/kv/{key}", value)
                response = connection.getresponse()
                result = response.status, response.read().strip()
            if result != (200, b"true"):
                self.assertGreaterEqual(time.monotonic() - began, CLEANER_WAIT_S, f"refused without a wait: {result}")
            return result == (200, b"true")
        began = time.monotonic()
        until(is_stored, f"{key} is stored")
        return time.monotonic() - began

    def go_on_and_get_out(self, leader: Node, puts: int) -> None:
        # The checkpoints of a store of this size once used up the kept space.
        took = [self.put(leader, f"large/{number % 80}", "x" * 500_000) for number in range(puts)]
        self.note_time("the longest put", max(took), CLEANER_WAIT_S)
        self.assertEqual(0, self.cluster.ctl("lock", "job", "--", "true").returncode)
        call(leader, "DELETE", "topics/flood")
        for _ in range(30):
            until(lambda: append_to(leader, "quiet") == "", "the deletion has freed the disks")
        self.assertEqual(0, self.producer.end(True))

    @timed
    def test_a_full_disk_is_announced_and_refuses_only_messages(self) -> None:
        node = self.fill("640m")
        until(lambda: "the topic flood grows fastest" in node.said(), "the log names the topic")
        self.assertRegex(self.cluster.ctl("status").stdout.decode(), r"^critical: no disk space is left for messages")
        self.assertIn(b'bellwether_log_fastest_bytes_per_second{log="flood"}', curl(node, "/metrics").body)
        self.go_on_and_get_out(node, puts=1_000)

    @timed
    @thorough("the simulator shows it: scenario kept-space")
    def test_with_unequal_disks_and_a_member_down(self) -> None:
        self.go_on_and_get_out(self.fill("2g", "640m", "2g"), puts=2_000)

    @thorough("the simulator shows it: scenario one-full-disk")
    def test_messages_stop_at_the_smallest_of_similar_disks(self) -> None:
        leader = self.start("1g", "400m", "1g")
        self.flood(leader)
        leader.kill()
        self.assertEqual([True], call(self.cluster.wait_until_serving(), "PUT", "kv/key", "1"))

    @thorough("it writes 1.4 GB")
    def test_enlarging_a_much_smaller_disk_ends_the_outage(self) -> None:
        leader = self.start("4g", "400m", "4g")
        _, small, third = self.cluster.nodes
        for _ in range(120):
            self.assertEqual("", append_to(leader, "flood"))
        until(lambda: b"the next failure would stop all writes" in self.cluster.ctl("doctor", "--after", "0s").stdout,
              "doctor warns")
        leader.kill()
        until(lambda: curl(third, "/readyz").body == b"cannot-commit\n", "the new leader cannot commit")
        subprocess.run(["mount", "-o", "remount,size=4g", small.data], check=True)
        until(lambda: self.cluster.ctl("put", "key", "1").returncode == 0, "writes resume")


class LargestUser(ClusterTest):
    def test_leaked_connections_lock_nobody_else_out(self) -> None:
        leader = self.cluster.new_node()
        leader.entrance = ["prlimit", "--nofile=512"]
        leader.start("--makeMasterOnError", "--clusterip", leader.address, "--join-timeout", "0.1", "--priority", "1")
        until(lambda: self.cluster.is_voter(leader), "the node leads")
        follower = self.cluster.add_node()
        oldest = self.enterContext(Client(leader, "orders"))
        self.assertEqual(0, oldest.describe()["error"])
        with self.assertRaises((OSError, AssertionError)):
            for _ in range(512):
                self.enterContext(Client(leader, "orders")).ask(API_VERSIONS, 0)
        for node in (follower, leader):
            self.assertEqual([True], call(node, "PUT", "kv/key", "1"))
        self.assertEqual(200, curl(leader, "/healthz").status)
        self.assertEqual(0, self.cluster.ctl("status").returncode)
        self.assertEqual(0, oldest.describe()["error"])
        until(lambda: "of the connections to stay within the limit" in leader.said(), "the eviction is logged")

    def test_throwaway_groups_evict_only_each_other(self) -> None:
        node = self.cluster.add_node()
        call(node, "PUT", "topics/orders", '{"partitions":256}')
        client = self.enterContext(Client(node, "orders"))
        self.assertEqual(0, commit(client, "billing", "orders", 0))
        topics = [{"name": "orders", "parts": [{"index": index, "offset": 0, "text": None} for index in range(256)]}]
        for number in range(420):
            client.ask(OFFSET_COMMIT, 8, group=f"test-{number}", topics=topics)
        until(lambda: "of the consumer groups to stay within the limit" in node.said(), "the eviction is logged")
        self.assertIn("committed offsets are in use", " ".join(node.status()["warnings"]))
        node.stop()
        node.start()
        self.cluster.wait_until_serving()
        self.assertEqual({("orders", 0): 0}, places(self.enterContext(Client(node, "orders")), "billing"))


class DefaultRetention(ClusterTest):
    def test_applies_to_new_topics_without_their_own(self) -> None:
        node = self.cluster.add_node("--default-retention", "1h", "--default-retention-bytes", "1M")
        self.enterContext(Client(node, "kafka")).describe()
        call(node, "POST", "topics/http/messages", "one")
        call(node, "PUT", "topics/own", '{"retention":"2h","retention_bytes":null}')
        exported = self.cluster.ctl("export", "--topic", "own").stdout
        self.assertEqual(0, self.cluster.ctl("import", "--topic", "copy", stdin=exported).returncode)
        topics = [call(node, "GET", f"topics/{name}")[0] for name in ("kafka", "http", "own", "copy")]
        self.assertEqual([(3_600_000, 1 << 20)] * 2 + [(7_200_000, None)] * 2,
                         [(topic["retention_ms"], topic["retention_bytes"]) for topic in topics])
