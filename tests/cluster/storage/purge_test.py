"""bellwetherctl purge erases deleted and replaced data from the files (docs/internals/retention.md, RT26)."""
import json
import subprocess

from case import ClusterTest
from harness.cluster import SIGINT, Node
from harness.waiting import until
from logs_restored_test import call


def words_on_disk(node: Node) -> set[str]:
    found = subprocess.run(["grep", "-rahoE", "(ERASED|KEPT)-[A-Z]+;", node.data], capture_output=True, text=True,
                           env={"LC_ALL": "C"}, check=False)
    return set(found.stdout.split())


class Purge(ClusterTest):
    def ctl(self, *arguments: str, at: Node | None = None) -> str:
        done = self.cluster.ctl(*arguments, at=at)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        return str(done.stdout.decode())

    def test_erases_what_is_dead_and_names_the_members_that_are_down(self) -> None:
        first, second, third = self.cluster.start(3)
        self.ctl("topic", "users", "--cleanup", "compact")
        for value in ("ERASED-RECORD;", "KEPT-RECORD;"):
            self.ctl("append", "--topic", "users", "--key", "7", value)
        self.ctl("append", "--topic", "old", "ERASED-TOPIC;")
        self.ctl("append", "--topic", "later", "KEPT-TOPIC;")
        for key, value in (("key", "ERASED-VALUE;"), ("key", "KEPT-VALUE;"), ("ERASED-KEY;", "1")):
            self.ctl("put", key, value)
        self.ctl("snapshot")
        self.ctl("delete", "ERASED-KEY;")
        call(first, "DELETE", "topics/old")
        self.assertEqual(7, len(words_on_disk(first)))
        third.kill()

        done = self.cluster.ctl("purge", "--yes", "--json", "--timeout", "15s", at=second)
        self.assertEqual(1, done.returncode, done.stderr)
        self.assertEqual([True, True, False], [member["purged"] for member in json.loads(done.stdout)["members"]])
        for node in (first, second):
            self.assertEqual({"KEPT-RECORD;", "KEPT-TOPIC;", "KEPT-VALUE;"}, words_on_disk(node))

        # By now this topic is in a packed file.
        call(first, "DELETE", "topics/later")
        third.start()
        self.assertEqual(3, self.ctl("purge", "--yes").count("is purged"))
        for node in self.cluster.nodes:
            node.kill()
            self.assertEqual({"KEPT-RECORD;", "KEPT-VALUE;"}, words_on_disk(node))
            node.start()
        self.cluster.wait_until_serving()
        for node in self.cluster.nodes:
            self.assertEqual("KEPT-RECORD;\n", self.ctl("tail", "--topic", "users", "--from", "earliest", at=node))
            self.assertEqual("KEPT-VALUE;", self.ctl("get", "key", at=node).strip())

    def test_fails_while_a_former_members_data_has_the_only_copy_of_a_message(self) -> None:
        """A member without retention flags that left and rejoined has only what the leader has kept."""
        leader = self.cluster.add_node("--retain-age", "1s")
        learner = self.cluster.new_node().start("--learner", "--clusterip", leader.address, *self.cluster.flags)
        until(learner.leader_id, "the learner has joined")
        self.ctl("append", "--topic", "orders", "KEPT-ORDER;")
        # A purge closes the segment, which can then expire.
        self.ctl("purge", "--yes")
        until(lambda: "KEPT" not in self.ctl("tail", "--topic", "orders", "--local", at=leader), "the message expires")
        learner.stop(SIGINT)
        learner.start()
        copy = learner.directory / "data.left-2"
        until(lambda: f"rm -r {copy}" in learner.said(), "the node says why it keeps its former data")
        done = self.cluster.ctl("purge", "--yes", "--timeout", "6s", at=leader)
        self.assertEqual(1, done.returncode)
        self.assertIn(f"rm -r {copy}", done.stdout.decode())
        self.assertTrue((copy / "log").is_dir())

        call(leader, "DELETE", "topics/orders")
        self.ctl("purge", "--yes", at=leader)
        self.assertFalse(copy.exists())
