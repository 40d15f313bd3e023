"""What is dropped from the log, and members that need what was dropped."""
import subprocess
import threading

from case import ClusterTest, thorough
from harness import packets
from harness.cluster import SIGTERM
from harness.curl import curl
from harness.waiting import until

MESSAGE_BYTES = 60_000
BATCH = 100
SEGMENT_BYTES = 64 * 1024 * 1024
FAR_BEYOND = 5 * SEGMENT_BYTES // MESSAGE_BYTES  # messages, of which the first ones are dropped


def message(offset):
    """What stands at this offset: nobody else appends."""
    return f"{offset}:".encode().ljust(MESSAGE_BYTES, b".")


class Dropping(ClusterTest):
    """Nodes that keep 64 MiB each."""

    def begin(self, count, *flags):
        # Whole segments are written as fast as the disks take them: a slow heartbeat keeps the leader.
        self.cluster.flags = ["--heartbeat", "500", *(flags or ["--retain-bytes", "64M"])]
        self.cluster.start(count)
        self.next = 0
        self.sequence = 0
        self.producer = None

    def fill(self, megabytes):
        """Appends through whoever leads, each message once."""
        end = self.next + megabytes * 1_000_000 // MESSAGE_BYTES
        until(lambda: self.fill_through(self.cluster.wait_for_leader(), end), "the messages are appended")

    def fill_through(self, leader, end):
        with packets.Connection(leader.address) as connection:
            if self.producer is None:
                self.producer = connection.request({"type": "register"}).get("producer")
            while self.producer and self.next < end:
                body = packets.pack([message(self.next + at) for at in range(BATCH)])
                answer = connection.request({"type": "append", "count": BATCH, "producer": self.producer,
                                             "sequence": self.sequence + 1}, body)
                if answer["type"] == "error":
                    self.assertIn(answer["code"], ("busy", "retry", "unknown", "no-leader", "no-majority",
                                                   "not-leader"), answer)
                    return False
                self.assertEqual(self.next, answer["offset"])
                self.sequence += 1
                self.next += BATCH
        return self.next >= end

    def wait_until_dropped(self, node, beyond=0):
        return until(lambda: (first := node.status()["first_offset"]) > beyond and first,
                     f"{node.name} has dropped messages beyond {beyond}")

    def expect_rest(self, node):
        """Every message that the node says it has is there, and is the right one."""
        first, found = until(lambda: self.read_rest(node), f"nothing more is dropped by {node.name}")
        self.assertGreater(len(found), SEGMENT_BYTES // MESSAGE_BYTES // 2)
        for at, text in enumerate(found):
            self.assertEqual(message(first + at)[:20], text[:20])
        return first + len(found)

    def read_rest(self, node):
        """The first offset and all messages from there on; None if they were dropped in between."""
        first = node.status()["first_offset"]
        try:
            return first, packets.tail(node.address, first, local=True)
        except AssertionError:
            if node.status()["first_offset"] == first:
                raise
            return None

    def expect_verified(self, node):
        shown = subprocess.run([self.cluster.program("bellwetherctl"), "inspect", node.data, "--verify"],
                               capture_output=True, timeout=120)
        self.assertEqual(0, shown.returncode, shown.stdout + shown.stderr)
        self.assertRegex(shown.stdout, rb"first message kept: [1-9]\d*; entries up to \d+ are dropped")

    def expect_refused(self, node, offset=0):
        answer = node.ask({"type": "tail", "from": offset, "follow": True})
        self.assert_error("offset-dropped", answer)
        self.assertGreater(answer["first_offset"], offset)
        self.assertIn(str(answer["first_offset"]), answer["hint"])


@thorough("each writes hundreds of megabytes; tests/unit/storage/retention_test.cpp shows what is dropped")
class Retention(Dropping):
    def test_a_limit_that_comes_later_drops_without_new_messages(self):
        self.begin(1, "--store-bytes", "64M")
        node = self.cluster.nodes[0]
        self.assertEqual(0, self.cluster.ctl("put", "early", "kept").returncode)
        self.fill(300)
        node.signal(SIGTERM)
        node.wait_for_exit()
        node.start(*node.flags, "--retain-bytes", "128M")
        self.wait_until_dropped(node)
        self.assertEqual(self.next, self.expect_rest(node))
        # A new member gets the state at the base, which was made by replaying the log.
        joined = self.cluster.add_node()
        self.assertEqual(b"kept", curl(joined, "/v1/kv/early?raw").body)
        self.assertEqual(self.next, self.expect_rest(joined))

    def test_drops_old_segments_while_messages_come_and_tails_read(self):
        self.begin(3)
        read = []
        problems = []

        def follow():
            with packets.Connection(self.cluster.nodes[1].address) as connection:
                connection.send({"type": "tail", "from": 0, "follow": True})
                while len(read) < 5_000:
                    packet = connection.receive()
                    if packet["type"] != "messages" or packet["offset"] != len(read) and packet["count"]:
                        problems.append(packet)
                        return
                    read.extend(text[:20] for text in packets.unpack(packet.get("body", b"")))

        reader = threading.Thread(target=follow)
        reader.start()
        for _ in range(10):  # a reader a whole segment behind is told that its place is dropped
            self.fill(30)
            until(lambda: len(read) >= min(self.next, 5_000) or problems, "the reader has them")
        reader.join()
        self.assertEqual([], problems)
        self.assertEqual([message(offset)[:20] for offset in range(self.next)], read[:self.next])
        for node in self.cluster.nodes:
            self.wait_until_dropped(node)
            self.expect_refused(node)
            self.expect_rest(node)
            # What is kept, the segments at its two ends, and the one made ahead.
            until(lambda: len(list((node.data / "log").glob("*.segment"))) <= 4, f"{node.name} removes files")
        shown = self.cluster.ctl("tail", "--from", "0")
        self.assertEqual(1, shown.returncode)
        self.assertIn(b"is no longer kept; the log begins at", shown.stderr)

    def test_by_age_drops_what_is_older(self):
        self.begin(1, "--retain-age", "1s")
        self.fill(150)
        self.wait_until_dropped(self.cluster.nodes[0])
        self.expect_refused(self.cluster.nodes[0])

    def test_without_a_limit_keeps_all(self):
        self.begin(1, "--quiet")
        self.fill(150)
        self.assertEqual(0, self.cluster.nodes[0].status()["first_offset"])

    def test_ends_a_tail_that_it_overtakes_with_an_error_and_never_with_wrong_messages(self):
        self.begin(1)
        node = self.cluster.nodes[0]
        # A client that reads nothing for 30 s is disconnected, and a node with a sanitizer needs that long for all the
        # messages. So the tail starts only shortly before the first segment can be dropped.
        self.fill(120)
        with packets.Connection(node.address) as connection:
            connection.send({"type": "tail", "from": 0, "follow": True})
            self.fill(130)
            first = self.wait_until_dropped(node)
            read = 0
            while (packet := connection.receive())["type"] == "messages":
                self.assertEqual(read, packet["offset"])
                for text in packets.unpack(packet.get("body", b"")):
                    self.assertEqual(message(read)[:20], text[:20])
                    read += 1
        self.assert_error("offset-dropped", packet)
        self.assertGreater(read, 0)
        self.assertLess(read, packet["first_offset"])
        self.assertGreaterEqual(packet["first_offset"], first)

    def test_is_what_it_was_after_a_restart_of_all(self):
        self.begin(3)
        self.fill(250)
        firsts = [self.wait_until_dropped(node) for node in self.cluster.nodes]
        for node in self.cluster.nodes:
            node.signal(SIGTERM)
        for node in self.cluster.nodes:
            self.assertEqual(0, node.wait_for_exit(), node.said())
            self.expect_verified(node)
            node.start()
        self.cluster.wait_until_whole(3)
        for node, first in zip(self.cluster.nodes, firsts):
            self.assertGreaterEqual(node.status()["first_offset"], first)
            self.expect_rest(node)
        self.fill(70)


class Snapshot(Dropping):
    def test_is_written_when_it_is_asked_for(self):
        self.begin(1)
        node = self.cluster.nodes[0]
        decided = node.status()["decided"]
        asked = self.cluster.ctl("snapshot")
        self.assertEqual(0, asked.returncode, asked.stderr)
        written = [int(path.stem) for path in (node.data / "log").glob("*.checkpoint")]
        self.assertGreaterEqual(max(written), decided)

    def test_brings_back_a_member_that_was_away_for_longer_than_the_log_is_kept(self):
        self.begin(3)
        away = self.cluster.nodes[2]
        self.fill(10)
        end = until(lambda: away.status()["next_offset"], "it has messages")
        away.kill()
        while self.next < FAR_BEYOND and self.cluster.wait_for_leader().status()["first_offset"] <= end:
            self.fill(30)
        self.wait_until_dropped(self.cluster.wait_for_leader(), beyond=end)
        away.start()
        self.wait_until_dropped(away, beyond=end)
        self.cluster.wait_until_whole(3)
        self.assertIn("a snapshot has replaced the log", away.said())
        self.fill(10)
        until(lambda: away.status()["next_offset"] == self.next, "it has everything")
        self.assertEqual(self.next, self.expect_rest(away))
        self.expect_refused(away)

    @thorough("300 MB more; the simulator shows it: scenario unreadable-base")
    def test_comes_from_a_leader_that_can_read_none_of_its_checkpoints(self):
        self.begin(3)
        away = next(node for node in self.cluster.nodes if node is not self.cluster.wait_for_leader())
        self.fill(10)
        end = until(lambda: away.status()["next_offset"], "it has messages")
        away.kill()
        self.fill(300)
        leader = self.cluster.wait_for_leader()
        self.wait_until_dropped(leader, beyond=end)
        for checkpoint in (leader.data / "log").glob("*.checkpoint"):
            with open(checkpoint, "r+b") as opened:
                opened.seek(-1, 2)
                last = opened.read(1)
                opened.seek(-1, 2)
                opened.write(bytes([last[0] ^ 1]))
        away.start()
        until(lambda: away.status()["next_offset"] == self.next, "it has everything")
        # The leader's log begins at the new one, too, so hardly anything is left of it.
        end = self.next
        self.fill(10)
        until(lambda: away.status()["next_offset"] == self.next, "it has everything again")
        self.assertEqual([message(offset) for offset in range(end, self.next)],
                         packets.tail(away.address, end, local=True))

    @thorough("300 MB more; the simulator shows it: scenario interrupted-snapshot")
    def test_lets_a_node_join_and_survives_its_death_on_the_way(self):
        self.begin(2)
        self.fill(300)
        leader = self.cluster.wait_for_leader()
        self.wait_until_dropped(leader)
        joiner = self.cluster.new_node()
        joiner.start("--clusterip", leader.address, *self.cluster.flags)
        for _ in range(4):  # in the middle of it, wherever that is
            until(lambda: (joiner.data / "identity.json").exists(), "it is a member")
            joiner.kill()
            joiner.start()
        until(lambda: joiner.status()["next_offset"] == self.next, "it has caught up")
        joiner.id = joiner.status()["id"]
        self.cluster.wait_until_whole(3)
        self.assertEqual(self.next, self.expect_rest(joiner))
        first = joiner.status()["first_offset"]
        for node in self.cluster.nodes:
            node.kill()
        for node in self.cluster.nodes:
            node.start()
        self.cluster.wait_until_whole(3)
        self.assertGreaterEqual(joiner.status()["first_offset"], first)
        self.fill(10)
        self.assertEqual(self.next, self.expect_rest(self.cluster.wait_for_leader()))
