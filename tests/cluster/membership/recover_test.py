"""The forced reconfiguration (consensus.md F1 to F3): one survivor goes on with what it has as a cluster of its own, those of
the old one are turned away and come back with --rejoin, and nothing mixes."""
import os
import shutil
import signal
import time

import power
from case import ClusterTest, thorough
from damage_test import changed, flip
from harness import packets, processes
from harness.waiting import until

MESSAGES = [b"message %d " % number + b"." * 200 for number in range(300)]
FLAGS = ("--join-timeout", "1")


class Recovering(ClusterTest):
    def start_with_messages(self, count):
        self.cluster.start(count)
        leader = self.cluster.wait_for_leader()
        answer = leader.ask({"type": "append", "count": len(MESSAGES)}, packets.pack(MESSAGES))
        self.assertEqual("appended", answer["type"], answer)
        leader = self.cluster.wait_until_whole(count)
        last = leader.status()["decided"]
        until(lambda: all(node.status()["decided"] >= last for node in self.cluster.nodes), "all know it as decided")
        return self.cluster.nodes

    def recover(self, node, *flags, environment=None):
        child = processes.start([self.cluster.program("bellwetherctl"), "recover", "--data-dir", node.data, *flags],
                                stdin=processes.subprocess.DEVNULL, stdout=processes.subprocess.PIPE,
                                stderr=processes.subprocess.PIPE, env={**os.environ, **(environment or {})})
        try:
            out, err = child.communicate(timeout=60)
        finally:
            processes.kill(child)
        return child.returncode, (out + err).decode()

    def recovered(self, node, cluster):
        status, said = self.recover(node, "--accept-loss", "--confirm", cluster[:8])
        self.assertEqual(0, status, said)
        return said

    def refused(self, node, *flags, words):
        before = self.contents(node)
        status, said = self.recover(node, *flags)
        self.assertEqual(1, status, said)
        for word in words:
            self.assertIn(word, said)
        self.assertEqual(before, self.contents(node))

    def contents(self, node):
        """Any write changes this."""
        return {path: (path.stat().st_size, path.stat().st_mtime_ns) for path in node.data.rglob("*")
                if path.is_file() and path.name != "lock"}

    def flip_a_bit(self, node):
        """Of the record behind the opening: it may have been a promise."""
        changed(node.data / "log" / "00000000000000000001.segment", lambda data: flip(data, 300))

    def leads_alone(self, node, former):
        until(lambda: node.leader_id() == node.id, f"{node.name} leads")
        status = node.status()
        self.assertEqual([node.id], [member["id"] for member in status["members"]])
        self.assertEqual(former, status["former"])
        self.assertEqual(MESSAGES, packets.tail(node.address)[:len(MESSAGES)])
        return status["cluster"]

    def exits_with(self, node, *words, flags=FLAGS):
        said = len(node.said())
        node.start(*flags)
        self.assertEqual(1, node.wait_for_exit(), node.said())
        for word in words:
            self.assertIn(word, node.said()[said:])


class Summaries(Recovering):
    def test_cover_all_topics(self):
        _, survivor = self.start_with_messages(2)
        self.cluster.ctl("append", "--topic", "orders", stdin=b"a\nb\n")
        summary = f"{len(MESSAGES) + 2} messages in 2 topics (messages: {len(MESSAGES)}, orders: 2)"
        until(lambda: summary in self.cluster.ctl("status", at=survivor).stdout.decode(), "the survivor has them")
        with processes.subprocess.Popen([self.cluster.program("bellwetherctl"), "watch", "--clusterip",
                                         survivor.address], stdout=processes.subprocess.PIPE) as watch:
            line = watch.stdout.readline()
            watch.kill()
        self.assertIn(f"; {len(MESSAGES) + 2} messages".encode(), line)
        survivor.process.terminate()
        survivor.wait_for_exit()
        self.refused(survivor, words=[summary])
        self.assertIn(summary.encode(), processes.subprocess.check_output(
            [self.cluster.program("bellwetherctl"), "inspect", survivor.data], timeout=60))
        survivor.start()
        until(lambda: summary in survivor.said(), "its start names them")


class TwoNodes(Recovering):
    def setUp(self):
        super().setUp()
        self.cluster.flags = ["--heartbeat", "50"]  # the last resort is named after a hundred
        self.dead, self.survivor = self.start_with_messages(2)
        self.old = self.dead.status()["cluster"]
        self.dead.kill()

    def refuses_without_consent_and_where_the_log_is_damaged(self):
        word = ("--confirm", self.old[:8])
        self.refused(self.survivor, words=["--accept-loss", "What may be missing", f"it has {len(MESSAGES)} messages"])
        self.refused(self.survivor, *word, words=["--accept-loss"])
        self.refused(self.survivor, "--accept-loss", words=["--confirm " + self.old[:8]])
        self.refused(self.survivor, "--accept-loss", "--confirm", "yes", words=["nothing was changed"])
        self.flip_a_bit(self.survivor)
        self.refused(self.survivor, *word, words=["is damaged"])
        self.flip_a_bit(self.survivor)  # back again

    def test_survivor_goes_on_with_consent_and_the_dead_one_comes_back_anew(self):
        until(lambda: "the majority is lost" in self.survivor.said(), "it says so")
        until(lambda: "bellwetherctl recover" in self.survivor.said(), "it names the last resort")
        status, said = self.recover(self.survivor, "--accept-loss", "--confirm", self.old[:8])
        self.assertEqual(1, status)
        self.assertIn(f"in use by process {self.survivor.process.pid}", said)
        self.survivor.kill()
        self.refuses_without_consent_and_where_the_log_is_damaged()
        said = self.recovered(self.survivor, self.old)
        self.assertIn(f"(messages: {len(MESSAGES)})\n", said)
        self.assertIn(f"node 1  {self.dead.address}  votes", said)
        self.survivor.start(*FLAGS)
        new = self.leads_alone(self.survivor, [self.old])
        self.assertNotEqual(self.old, new)
        self.append(self.survivor, "after")

        # It is turned away as whom it knows, and as whom it is told to join; and nobody listens to it.
        self.exits_with(self.dead, f"recovered as cluster {new}", "--rejoin")
        to_survivor = ("--clusterip", self.survivor.address)
        self.exits_with(self.dead, f"recovered as cluster {new}", "--rejoin", flags=to_survivor)
        self.dead.start(*FLAGS, "--rejoin")
        until(lambda: self.dead.is_running() and self.dead.status()["id"] == 3, "it is a new member")
        self.assertIn("--rejoin: it joins that cluster as a new member", self.dead.said())
        self.dead.id = 3
        self.cluster.wait_until_whole(2)
        self.assertEqual([*MESSAGES, b"after"], packets.tail(self.dead.address))
        self.assertEqual((new, [self.old]), (self.dead.status()["cluster"], self.dead.status()["former"]))
        aside = self.dead.data / "aside-1-1"
        dumped = processes.subprocess.run([self.cluster.program("bellwetherctl"), "inspect", aside, "--dump", "0", "3"],
                                          capture_output=True, timeout=60)
        self.assertEqual(b"\n".join(MESSAGES[:3]) + b"\n", dumped.stdout, dumped.stderr)

        # Two members again, and the new one goes on when the old one leaves.
        self.survivor.stop(signal.SIGINT)
        until(lambda: self.dead.leader_id() == 3, "the other one leads")
        self.append(self.dead, "after that")

    @thorough("recovered_elsewhere_test.cpp shows it")
    def test_survivor_that_runs_on_is_given_up_as_well(self):
        # Both are there again, and this one was taken for lost: it has no majority, and stops.
        self.survivor.kill()
        self.recovered(self.dead, self.old)
        self.dead.start(*FLAGS)
        self.leads_alone(self.dead, [self.old])
        self.exits_with(self.survivor, "--rejoin", flags=FLAGS)

    @thorough("forced_reset_test.cpp shows it")
    def test_a_node_that_needs_no_force_is_refused(self):
        agreed = ("--accept-loss", "--confirm", self.old[:8])
        self.survivor.kill()
        self.dead.start()
        until(lambda: self.dead.status()["members"], "it answers")
        self.survivor.start()
        self.cluster.wait_until_whole(2)
        self.survivor.stop(signal.SIGINT)
        self.refused(self.survivor, *agreed, words=["has left its cluster"])
        self.dead.stop()
        self.refused(self.dead, *agreed, words=["only voter", "just start it"])
        status, said = self.recover(self.cluster.new_node(), *agreed)
        self.assertEqual(1, status)
        self.assertIn("not a data directory", said)

    def test_run_as_root_leaves_all_to_the_nodes_user(self):
        if os.geteuid() != 0:
            self.skipTest("only root can give files away")
        self.survivor.kill()
        outside = self.survivor.directory / "outside"
        outside.touch()
        (self.survivor.data / "link").symlink_to(outside)
        for path in (self.survivor.data, *self.survivor.data.rglob("*")):
            os.chown(path, 1234, 1234, follow_symlinks=False)
        self.assertNotIn("chown", self.recovered(self.survivor, self.old))
        owners = {path: path.lstat().st_uid for path in (self.survivor.data, *self.survivor.data.rglob("*"))}
        self.assertEqual({1234}, set(owners.values()), owners)
        self.assertEqual(0, outside.stat().st_uid)

    @thorough("forced_reset_test.cpp shows it")
    def test_cut_short_before_the_identity_it_starts_as_neither_and_is_finished(self):
        self.survivor.kill()
        identity = self.survivor.data / "identity.json"
        shutil.copy(identity, self.survivor.directory / "kept")
        self.recovered(self.survivor, self.old)
        shutil.copy(self.survivor.directory / "kept", identity)
        self.exits_with(self.survivor, "cut short", "bellwetherctl recover again")
        self.exits_with(self.survivor, "cut short", "bellwetherctl recover again", flags=(*FLAGS, "--rejoin"))
        self.assertIn("cut short", self.recovered(self.survivor, self.old))
        self.survivor.start(*FLAGS)
        self.leads_alone(self.survivor, [self.old])

    @thorough("two runs for each call")
    def test_killed_and_cut_off_power_at_every_call_it_is_done_once(self):
        self.survivor.kill()
        agreed = ("--accept-loss", "--confirm", self.old[:8])
        call = 0
        killed = True
        while killed:
            call += 1
            for keeps in ({"keeps": 100}, {}):  # a kill; then the power
                environment = power.environment(self.survivor, seed=call, at=call, **keeps)
                status, said = self.recover(self.survivor, *agreed, environment=environment)
                killed = status == -signal.SIGKILL
                if not killed:
                    break
        # Done by the last one; or by the one before, which was killed when nothing was left to do.
        if status != 0:
            self.assertIn("only voter", said)
        self.survivor.start(*FLAGS)
        self.leads_alone(self.survivor, [self.old])
        print(f"recovered after {call} kills and as many power cuts")


@thorough("salvage_test.cpp shows what damage leaves")
class Damaged(Recovering):
    def test_survivor_goes_on_with_what_damage_has_left_and_says_so(self):
        _, survivor = self.start_with_messages(2)
        leader = self.cluster.wait_for_leader()
        later = [b"later %d " % number + b"." * 500 for number in range(5)]
        for message in later:
            self.append(leader, message.decode())
            # It writes down that this one is decided before it gets the next, so no damage behind takes that from it.
            until(lambda: packets.tail(survivor.address, local=True)[-1] == message, "it knows it as decided")
        old = leader.status()["cluster"]
        for node in self.cluster.nodes:
            node.kill()
        segment = survivor.data / "log" / "00000000000000000001.segment"
        data = bytearray(segment.read_bytes())
        data[data.find(later[3]) + 20] ^= 1
        segment.write_bytes(data)
        said = self.recovered(survivor, old)
        self.assertIn(f"(messages: {len(MESSAGES) + 3})\n", said)
        self.assertIn("what it took is lost as well", said)
        survivor.start(*FLAGS)
        self.leads_alone(survivor, [old])
        self.assertIn(self.append(survivor, "goes on") - len(MESSAGES) - 3, range(1_000_000, 1_100_000))
        self.assertEqual([*MESSAGES, *later[:3], b"goes on"], packets.tail(survivor.address))


class ForgottenMember(Recovering):
    """A member keeps running through the recovery, in the process in which it has joined or created the cluster."""

    def recover_beside(self, *flags):
        self.cluster.flags = list(flags)
        first, survivor, lost = self.start_with_messages(3)
        old = first.status()["cluster"]
        survivor.kill()
        lost.kill()
        self.recovered(survivor, old)
        survivor.start()
        self.leads_alone(survivor, [old])
        return first

    def test_exits_and_keeps_its_directory(self):
        forgotten = self.recover_beside()
        self.assertEqual(1, forgotten.wait_for_exit())
        self.assertIn("Start it with --rejoin", forgotten.said())
        self.assertEqual([forgotten.data / "log"], list(forgotten.directory.rglob("log")))

    def test_with_rejoin_joins_the_recovered_cluster(self):
        forgotten = self.recover_beside("--rejoin")
        until(lambda: forgotten.status().get("former") and self.cluster.is_voter(forgotten), "it has joined")
        self.assertEqual(MESSAGES, packets.tail(forgotten.address))


@thorough("the simulator shows it: scenarios two-survivors and wrong-survivor")
class ThreeNodes(Recovering):
    def setUp(self):
        super().setUp()
        self.nodes = self.start_with_messages(3)
        self.old = self.nodes[0].status()["cluster"]

    def test_two_survivors_that_were_both_forced_never_mix(self):  # T26
        lost, *survivors = self.nodes
        for node in self.nodes:
            node.kill()
        for node in survivors:
            self.recovered(node, self.old)
        first, second = survivors
        second.start("--clusterip", first.address)
        self.leads_alone(second, [self.old])
        first.start("--clusterip", first.address)
        until(lambda: "both were recovered from " + self.old in second.said(), "it warns")
        second.stop()
        second.start()
        self.leads_alone(second, [self.old])  # it has served with this --clusterip (F7)
        second.stop()
        self.assertEqual(6, second.start("--clusterip", f"{first.address},{lost.address}").wait_for_exit())
        second.start("--clusterip", second.address)
        names = [self.leads_alone(node, [self.old]) for node in survivors]
        self.assertNotEqual(*names)
        for node in survivors:
            self.append(node, f"of {node.name}")
        # The third one knows both; it goes to the one that it is told to.
        lost.start("--clusterip", second.address, "--rejoin")
        until(lambda: lost.is_running() and lost.status()["id"] == 4, "it is a new member of the second one")
        until(lambda: packets.tail(lost.address) == [*MESSAGES, b"of node3"], "with what that one has")
        self.assertEqual(names[1], lost.status()["cluster"])
        self.assertEqual([*MESSAGES, b"of node2"], packets.tail(first.address))
        self.assertEqual([first.id], [member["id"] for member in first.status()["members"]])

    def recover_the_first(self):
        for node in self.nodes:
            node.kill()
        self.recovered(self.nodes[0], self.old)
        return self.nodes

    def all_join(self, survivor):
        for node in self.nodes:
            until(lambda: node.status().get("former") == [self.old] and self.cluster.is_voter(node),
                  f"{node.name} has joined")
        self.cluster.wait_until_whole(3)
        self.assertEqual(MESSAGES, packets.tail(survivor.address))

    def test_nodes_that_rejoin_together_do_not_revive_the_old_cluster(self):
        """They elected a leader, and both clusters took writes."""
        survivor, *others = self.recover_the_first()
        for node in others:
            node.start("--rejoin", "--clusterip", survivor.address, "--join-timeout", "60")
        for node in others:
            until(lambda: "looks for a recovered cluster" in node.said(), f"{node.name} waits")
            self.assertIsNone(node.leader_id())
        survivor.start(*FLAGS)
        self.all_join(survivor)
        for node in others:
            self.assertRegex(node.said(), "info .*had lost its majority and was recovered")

    def test_nodes_with_rejoin_follow_a_survivor_that_starts_late_at_a_new_address(self):
        survivor, *others = self.recover_the_first()
        survivor.move()
        for node in others:
            node.start("--rejoin", "--clusterip", survivor.address, *FLAGS)
        self.cluster.wait_for_leader(others)
        survivor.start(*FLAGS)
        self.all_join(survivor)

    def test_a_majority_that_is_there_goes_on_whatever_was_forced_beside_it(self):
        forced, *majority = self.nodes
        forced.stop()
        self.recovered(forced, self.old)
        forced.start(*FLAGS)
        self.leads_alone(forced, [self.old])
        for node in majority:
            node.kill()
        for node in majority:
            node.start(*FLAGS)
        self.cluster.wait_for_leader(majority)
        until(lambda: all("was recovered as this one" in node.said() for node in majority), "both are told")
        end = time.monotonic() + 5  # longer than a node without a leader waits before it gives up
        while time.monotonic() < end:
            self.append(self.cluster.wait_for_leader(majority), "goes on")
        self.assertTrue(all(node.is_running() for node in self.nodes), self.cluster.describe())
        self.assertEqual(MESSAGES, packets.tail(forced.address))
