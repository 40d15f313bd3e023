"""A node that cannot tell any more what it promised: it never votes again under its id, and with --rejoin it comes back
as a new member with everything."""
import shutil
import signal

import power
from case import ClusterTest, SharedClusterTest, thorough
from damage_test import changed, flip
from harness import packets
from harness.waiting import until

MESSAGES = [b"message %d " % number + b"." * 200 for number in range(500)]
EXIT_NOBODY = 3


class DamagedNode(SharedClusterTest):
    """The third of three nodes. Each test finds it stopped, and leaves it as a member with every message."""

    def setUp(self):
        super().setUp()
        answer = self.leader.ask({"type": "append", "count": len(MESSAGES)}, packets.pack(MESSAGES))
        self.assertEqual("appended", answer["type"], answer)
        self.stored = packets.tail(self.leader.address)
        self.assertEqual(MESSAGES, self.stored[self.begin:])
        self.node = self.cluster.nodes[2]
        self.cluster.wait_until_whole(3)
        self.node.stop()
        self.old_id = self.node.id

    def damage(self):
        """Of the record behind the opening: it may have been a promise, so a start cannot go on after it."""
        changed(self.node.data / "log" / "00000000000000000001.segment", lambda data: flip(data, 300))

    def flags(self, *more):
        return ("--clusterip", self.cluster.nodes[0].address, *more)

    def refused(self, *words, flags=()):
        said = len(self.node.said())
        self.node.start(*(flags or self.flags()))
        self.assertEqual(1, self.node.wait_for_exit(), self.node.said())
        for word in words:
            self.assertIn(word, self.node.said()[said:])

    def is_back_anew(self):
        """No id was given for nothing."""
        self.is_back(self.old_id + 1)

    def is_back(self, new_id):
        """The members are the first two and this one, which has everything."""
        until(lambda: self.node.is_running() and self.node.status()["id"] == new_id, f"it is node {new_id}")
        self.node.id = new_id
        self.cluster.wait_until_whole(3)
        for node in self.cluster.nodes:
            until(lambda: [member["id"] for member in node.status()["members"]] == [1, 2, new_id],
                  f"{node.name} knows that node {new_id} has taken the place of the old one")
        self.append(self.cluster.wait_for_leader(), f"goes on as {new_id}")
        self.stored.append(b"goes on as %d" % new_id)
        for node in self.cluster.nodes:
            self.assertEqual(self.stored, packets.tail(node.address))
        self.assertFalse((self.node.data / "rejoin.json").exists())

    def contents(self):
        """Any write changes this."""
        return {path: (path.stat().st_size, path.stat().st_mtime_ns) for path in self.node.data.rglob("*")
                if path.is_file() and path.name not in ("lock", "rejoin.json")}

    def test_is_refused_naming_the_way_out_and_comes_back_by_it(self):
        self.damage()
        damaged = (self.node.data / "log" / "00000000000000000001.segment").stat()
        self.refused("00000000000000000001.segment is damaged: at byte ", "--rejoin", "only copy")
        self.node.start(*self.flags("--rejoin"))
        self.is_back_anew()
        kept = self.node.data / f"aside-{self.old_id}-1"
        self.assertIn(str(kept), self.node.said())
        segment = (kept / "log" / "00000000000000000001.segment").stat()
        self.assertEqual((damaged.st_ino, damaged.st_mtime_ns), (segment.st_ino, segment.st_mtime_ns))
        self.assertTrue((kept / "identity.json").exists())

    @thorough("nearly the same as the test before")
    def test_finds_the_members_that_it_knew(self):
        self.damage()
        self.node.start("--rejoin")
        self.is_back_anew()

    @thorough("StartOnItsLog shows that it is refused")
    def test_without_its_log_comes_back(self):
        shutil.rmtree(self.node.data / "log")
        self.refused("has lost its log", "--rejoin")
        self.node.start(*self.flags("--rejoin"))
        self.is_back_anew()

    @thorough("data_directory_test.cpp shows what is read of an identity")
    def test_with_an_identity_that_cannot_be_read_is_known_by_its_address(self):
        identity = self.node.data / "identity.json"
        identity.write_bytes(identity.read_bytes().replace(b'"id": %d' % self.old_id, b'"id": 2'))
        self.refused("identity.json", "it is damaged", "--rejoin")
        self.node.start(*self.flags("--rejoin"))
        self.is_back_anew()
        self.assertTrue(list(self.node.data.glob("aside-unknown-*/identity.json")))

    def test_whose_identity_is_missing_beside_its_log_starts_neither_as_new_nor_as_a_cluster(self):
        (self.node.data / "identity.json").unlink()
        before = self.contents()
        self.refused("identity.json is missing", "--rejoin", flags=self.flags("--makeMasterOnError"))
        self.assertEqual(before, self.contents())
        self.node.start(*self.flags("--rejoin"))
        self.is_back_anew()

    def test_that_always_has_the_flag_keeps_what_is_whole(self):
        aside = set(self.node.data.glob("aside-*"))
        self.node.start(*self.flags("--rejoin"))
        self.is_back(self.old_id)
        self.assertIn("--rejoin changes nothing", self.node.said())
        self.assertEqual(aside, set(self.node.data.glob("aside-*")))

    def test_that_reaches_nobody_moves_nothing_and_founds_no_cluster(self):
        self.damage()
        for other in self.cluster.nodes[:2]:
            other.signal(signal.SIGSTOP)
        before = self.contents()
        self.node.start(*self.flags("--rejoin", "--makeMasterOnError", "--join-timeout", "1"))
        self.assertEqual(EXIT_NOBODY, self.node.wait_for_exit(), self.node.said())
        self.assertEqual(before, self.contents())
        for other in self.cluster.nodes[:2]:
            other.signal(signal.SIGCONT)
        self.node.start(*self.flags())  # it has begun: also without the flag the old node never votes again
        self.is_back_anew()

    @thorough("two starts for each call")
    def test_killed_and_cut_off_power_at_every_call_makes_one_new_member(self):
        self.damage()
        identity, note = self.node.data / "identity.json", self.node.data / "rejoin.json"
        call = 0
        while note.exists() or not identity.exists() or b'"id": %d' % self.old_id in identity.read_bytes():
            call += 1
            for keeps in ({"keeps": 100}, {}):  # a kill; then the power
                self.node.environment = power.environment(self.node, seed=call, at=call, **keeps)
                self.node.start(*self.flags(*([] if note.exists() and call % 2 else ["--rejoin"])))
                self.assertEqual(-signal.SIGKILL, self.node.wait_for_exit(), self.node.said())
        self.node.environment = {}
        self.node.start(*self.flags())
        self.is_back_anew()
        print(f"back after {call} kills and as many power cuts")

    def test_whose_directory_was_emptied_joins_from_its_address_again_and_again(self):  # T27
        for _ in range(2):
            shutil.rmtree(self.node.data)
            self.node.start(*self.flags())
            self.is_back_anew()
            self.old_id = self.node.id
            self.node.kill()
        self.node.start(*self.flags())
        self.is_back(self.old_id)


class OnlyMember(ClusterTest):
    def test_with_a_damaged_log_is_told_that_it_is_the_only_copy_and_loses_nothing(self):
        node = self.cluster.add_node()
        for number in range(50):
            self.append(node, f"message {number}" + "." * 500)
        node.kill()
        segment = node.data / "log" / "00000000000000000001.segment"
        changed(segment, lambda data: flip(data, 9_000))
        damaged = segment.stat().st_mtime_ns
        node.start()
        self.assertEqual(1, node.wait_for_exit())
        self.assertIn("only copy", node.said())
        node.start("--rejoin", "--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1")
        self.assertEqual(EXIT_NOBODY, node.wait_for_exit(), node.said())
        self.assertEqual(damaged, segment.stat().st_mtime_ns)


@thorough("the simulator shows it: scenario removal-of-two")
class OneOfTwo(ClusterTest):
    def test_comes_back_once_its_old_id_was_removed_by_hand(self):
        # The survivor has lost its majority: it removes nobody on its own (G6, G9).
        leader, node = self.cluster.start(2)
        self.append(leader, "kept")
        self.cluster.wait_until_whole(2)
        node.kill()
        shutil.rmtree(node.data / "log")
        until(lambda: leader.leader_id() is None, "the survivor has noticed")
        node.start("--rejoin", "--clusterip", leader.address)
        until(lambda: "waiting to join" in node.said(), "it says what it waits for")
        removed = self.cluster.ctl("remove", "2", at=leader)
        self.assertEqual(0, removed.returncode, removed.stderr)
        until(lambda: node.status()["id"] == 3, "it is a new member")
        self.cluster.wait_until_whole(2)
        self.assertEqual([b"kept"], packets.tail(node.address))
