"""Somebody restores an old copy of a member's directory. That must not cost an acknowledged message."""
import shutil
import subprocess

from case import ClusterTest
from harness import packets
from harness.waiting import until


class OldCopy(ClusterTest):
    def stop(self, *nodes):
        for node in nodes:
            node.stop()

    def copy(self, node):
        """What a nightly job keeps."""
        copy = node.data.with_name(node.data.name + ".copy")
        shutil.copytree(node.data, copy)
        return copy

    def restore(self, node, copy):
        shutil.rmtree(node.data)
        shutil.copytree(copy, node.data)

    def texts(self, node):
        return packets.tail(node.address)

    def test_of_one_member_waits_for_the_one_that_has_the_newest_messages(self):
        self.cluster.start(3)
        first, restored, behind = self.cluster.nodes
        self.append(self.cluster.wait_until_whole(3), "old")
        self.stop(restored)
        copy = self.copy(restored)
        restored.start()
        self.cluster.wait_until_whole(3)
        self.stop(behind)
        for text in ("one", "two", "three"):
            self.append(self.cluster.wait_for_leader(), text)
        self.stop(restored, first)
        self.restore(restored, copy)
        restored.start()
        behind.start()
        until(lambda: "it waits for node 1" in restored.said(), "the restored member says for whom it waits")
        self.assertIn("may be an old copy", restored.status()["no_leader"])
        self.assert_error("no-leader", restored.ask({"type": "append", "message": "too early"}))
        first.start()
        self.append(self.cluster.wait_until_whole(3), "new")
        everything = [b"old", b"one", b"two", b"three", b"new"]
        for node in self.cluster.nodes:
            until(lambda node=node: self.texts(node) == everything, f"{node.name} has all")

    def ctl(self, status, *arguments):
        done = subprocess.run([self.cluster.program("bellwetherctl"), *arguments], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(status, done.returncode, done.stdout)
        return done.stdout

    def test_that_was_only_moved_goes_on_beside_a_dead_member_once_the_operator_vouches(self):
        """The member waited for the dead one, which cannot be removed without a leader."""
        first, moved, dead = self.cluster.start(3)
        self.append(self.cluster.wait_until_whole(3), "old")
        dead.kill()
        self.stop(moved)
        self.assertIn("does not count as a copy", self.ctl(0, "vouch", moved.data))
        self.restore(moved, self.copy(moved))
        moved.start()
        until(lambda: "it waits for node 3" in moved.said(), "the moved member waits")
        for node in (first, moved):
            until(lambda: "bellwetherctl vouch DIR\n" in subprocess.run(
                [self.cluster.program("bellwetherctl"), "doctor", "--clusterip", node.address],
                capture_output=True, text=True).stdout, "doctor names the command")
        self.assertIn("in use", self.ctl(1, "vouch", "--yes", moved.data))
        self.stop(moved)
        self.assertRegex(self.ctl(1, "vouch", moved.data), "(?s)never will.*--yes")
        self.ctl(0, "vouch", "--yes", moved.data)
        moved.start()
        self.append(self.cluster.wait_until_serving(), "new")
        self.assertEqual([b"old", b"new"], self.texts(moved))

    def test_of_the_only_member_goes_on(self):
        self.cluster.start(1)
        [node] = self.cluster.nodes
        self.append(self.cluster.wait_for_leader(), "kept")
        self.stop(node)
        self.restore(node, self.copy(node))
        node.start()
        self.assertEqual(1, self.append(self.cluster.wait_for_leader(), "new"))

    def test_of_the_whole_cluster_goes_on_and_a_member_of_the_other_history_stops(self):
        self.cluster.start(3)
        nodes = self.cluster.nodes
        self.append(self.cluster.wait_until_whole(3), "common")
        self.stop(*nodes)
        originals = [node.data.rename(node.data.with_name(node.data.name + ".original")) for node in nodes]
        for node, original in zip(nodes, originals):
            shutil.copytree(original, node.data)
            node.start()
        self.append(self.cluster.wait_until_whole(3), "of the copies")
        self.stop(*nodes)
        odd = nodes[2]
        kept = odd.data.rename(odd.data.with_name(odd.data.name + ".copies"))
        for node, original in zip(nodes, originals):
            shutil.rmtree(node.data, ignore_errors=True)
            original.rename(node.data)
        for node in nodes[:2]:
            node.start()
        for text in ("of the originals", "and more"):
            self.append(self.cluster.wait_for_leader(among=nodes[:2]), text)
        shutil.rmtree(odd.data)
        kept.rename(odd.data)  # a rename keeps the births of files, as a machine that goes back does
        odd.start()
        self.assertEqual(6, odd.wait_for_exit(), odd.said())
        self.assertIn("this node has committed other entries than node 1", odd.said())
        odd.start("--rejoin")
        self.cluster.wait_until_whole(3)
        until(lambda: self.texts(odd) == [b"common", b"of the originals", b"and more"], "it has what the others have")
        self.assertTrue(list(odd.data.glob("aside-3-*")), "what it had is kept")
