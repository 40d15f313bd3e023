"""What a person types who is tired, has an unset variable, or thinks of another tool: nothing is lost by that."""
import contextlib
import os
import pty
import subprocess
from unittest import mock

from case import ClusterTest, SharedClusterTest
from closed import Access
from harness.cluster import Cluster, Node


def at_terminal(cluster: Cluster, node: Node, answer: str, *arguments: str) -> str:
    """What a person sees who types the answer to the question."""
    ours, theirs = pty.openpty()
    line = [cluster.program("bellwetherctl"), *arguments, "--clusterip", node.address]
    with subprocess.Popen(line, stdin=theirs, stdout=theirs, stderr=theirs):
        os.close(theirs)
        os.write(ours, answer.encode() + b"\n")
        seen = b""
        with contextlib.suppress(OSError):  # the terminal is gone with the program
            while piece := os.read(ours, 65536):
                seen += piece
    os.close(ours)
    return seen.decode()


class TypingMistakes(SharedClusterTest):
    size = 1

    def run_ctl(self, *arguments: str, stdin: bytes | None = None) -> tuple[int, str]:
        """The status, and all that was said."""
        done = self.cluster.ctl(*arguments, stdin=stdin)
        return done.returncode, (done.stdout + done.stderr).decode()

    def at_terminal(self, answer: str, *arguments: str) -> str:
        return at_terminal(self.cluster, self.leader, answer, *arguments)

    def keys(self) -> list[str]:
        return self.run_ctl("keys")[1].splitlines()

    def test_delete_no_more_than_was_meant(self) -> None:
        for key in ("app/a", "app/b", "apple/c"):
            self.run_ctl("put", key, "1")
        status, said = self.run_ctl("delete", "", "--recurse")
        self.assertEqual(1, status)
        self.assertIn("the prefix is empty", said)
        self.assertEqual(1, self.run_ctl("delete", "")[0])
        seen = self.at_terminal("n", "delete", "app", "--recurse")
        self.assertIn("Delete 3 keys that begin with app: app/a, app/b, apple/c; not below app/: apple/c? [y/N]", seen)
        self.assertEqual(["app/a", "app/b", "apple/c"], self.keys())
        self.assertIn("are deleted: 2", self.at_terminal("y", "delete", "app/", "--recurse"))
        self.assertEqual(["apple/c"], self.keys())
        self.assertEqual((0, "there was no key app/a\n"), self.run_ctl("delete", "app/a"))
        self.assertEqual((0, "apple/c is deleted\n"), self.run_ctl("delete", "apple/c"))
        self.run_ctl("put", "last", "1")
        self.assertEqual(0, self.run_ctl("delete", "", "--recurse", "--yes")[0])
        self.assertEqual([], self.keys())

    def test_store_nothing_else_than_was_meant(self) -> None:
        file = self.cluster.directory / "conf.json"
        file.write_text("{}")
        for words, why in ((["limit"], "the standard input is empty"),
                           (["limit=8"], "use a space instead of the ="),
                           (["conf", f"@{file}"], f"bellwetherctl put conf --file {file}"),
                           (["", "8"], "the key is empty")):
            with self.subTest(words):
                status, said = self.run_ctl("put", *words, stdin=b"")
                self.assertEqual(1, status)
                self.assertIn(why, said)
        self.assertEqual([], self.keys())
        for words, stdin in ((["empty", ""], b""), (["of-stdin"], b"5"), (["a=b", "-"], b"5"), (["user", "@anna"], b""),
                             (["meant", "--yes"], b""), (["dash", "-"], b"")):
            with self.subTest(words):
                self.assertEqual((0, f"{words[0]} is stored\n"), self.run_ctl("put", *words, stdin=stdin))
        self.assertEqual(["a=b", "dash", "empty", "meant", "of-stdin", "user"], self.keys())
        self.run_ctl("delete", "", "--recurse", "--yes")

    def test_say_what_was_done_or_what_was_probably_meant(self) -> None:
        for command, stdin, status, words in (
                ("topic ordres --retention 30d", None, 0, "created the topic ordres"),
                ("topic ordres --cleanup delete,compact", None, 0, "changed the topic ordres"),
                ("append --topic ordres --key bob ", None, 0, "--tombstone"),
                ("topic create orders", None, 2, "bellwetherctl topic orders --partitions"),
                ("tail orders", None, 2, "bellwetherctl tail --topic orders"),
                ("produce", None, 2, "bellwetherctl append --topic"),
                ("import", b"\0\0\0\0\xed\xda", 1, "etcdctl get")):
            with self.subTest(command):
                done = self.cluster.ctl(*command.split(" "), stdin=stdin)
                self.assertEqual(status, done.returncode)
                self.assertIn(words, done.stderr.decode())

    def test_ask_before_compaction_and_count_what_an_import_replaces(self) -> None:
        self.run_ctl("append", "--topic", "events", "--key", "k", "v")
        self.assertIn("only the last of each key", self.at_terminal("n", "topic", "events", "--cleanup", "compact"))
        self.assertIn("retention deletes", self.at_terminal("n", "topic", "events", "--config", "retention.bytes=1"))
        self.assertNotIn("compact", self.run_ctl("topic", "events")[1])
        self.run_ctl("put", "imported", "old")
        self.addCleanup(self.run_ctl, "delete", "imported")
        for flags, value in ((["--dry-run"], "old"), ([], "new!")):
            _, said = self.run_ctl("import", *flags, stdin=b'{"key":"imported","value":"new!"}')
            self.assertIn("replacing 1 key", said)
            self.assertEqual((0, value), self.run_ctl("get", "imported"))

    def test_json_has_no_control_characters(self) -> None:
        text = "a\x1b\x7f\x9bz"
        self.run_ctl("append", "--topic", "controls", text)
        self.run_ctl("put", text, "v")
        self.addCleanup(self.run_ctl, "delete", text)
        for command in (["tail", "--topic", "controls", "--group", text], ["groups"], ["keys"], ["get", text]):
            with self.subTest(command):
                self.assertIn(r"a\u001b\u007f\u009bz", self.run_ctl(*command, "--json")[1])


class TypingMistakesOfAnOperator(ClusterTest):
    def test_take_nothing_away_from_a_healthy_member_or_program(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        first, second, third = self.cluster.start(3)
        with mock.patch.dict(os.environ, BELLWETHER_TOKEN=str(access.token_file("billing", "read"))):
            del os.environ["BELLWETHER_SECRET"]
            self.assertEqual(0, self.cluster.ctl("status", at=first).returncode)
        seen = at_terminal(self.cluster, first, "n", "revoke", "biling")
        self.assertIn("Nobody has logged in as biling within the last hour, but these programs have: billing", seen)
        self.assertIn("nothing was changed", seen)
        self.assertIn("It was logged in", at_terminal(self.cluster, first, "n", "revoke", "billing"))
        # A token may have leaked before its first use, and a script has nobody to ask.
        self.assertEqual(0, self.cluster.ctl("revoke", "biling").returncode)

        seen = at_terminal(self.cluster, first, "n", "remove", str(second.id))
        self.assertIn(f"Member {second.id} at {second.address} answers. Remove member {second.id}, so that 2", seen)
        self.assertEqual(3, len(first.status()["members"]))
        self.assertIn(f"member {third.id} is removed", at_terminal(self.cluster, first, "y", "remove", third.address))
        self.assertEqual(0, self.cluster.ctl("remove", second.address, at=first).returncode)
        self.assertEqual(1, len(first.status()["members"]))
