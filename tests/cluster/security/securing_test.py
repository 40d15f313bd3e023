"""A running cluster is closed to strangers, opened again, and gets a new secret, while programs write and nodes die."""
import os
import re
import shutil
import subprocess
from unittest import mock

from case import ClusterTest
from closed import Access, ctl
from harness import packets, processes
from harness.waiting import until
from load import Load


class Securing(ClusterTest):
    def setUp(self):
        super().setUp()
        self.nodes = self.cluster.start(3)
        self.access = Access(self.addCleanup)

    def restart_each(self, *flags):
        """Without a word to the others; the first one leads."""
        for node in self.nodes:
            node.kill()
            self.cluster.wait_for_leader()
            node.start("--clusterip", self.cluster.running()[0].address, *flags)
            self.cluster.wait_until_whole(3)

    def under_load(self, name, change):
        load = Load(self.cluster, threads=2, pause_s=0.02, name=name)
        load.wait_for(5)
        change()
        load.wait_for(5)
        load.stop()
        for node in self.nodes:
            self.assertEqual([], load.missing(node))

    def changes(self, node):
        return " ".join(node.status().get("changes", []))

    def test_goes_member_by_member_and_back_again(self):
        closed = "--secret", self.access.secret
        between = *closed, "--allow-open"
        self.under_load("closing", lambda: self.restart_each(*between))
        self.assertIn("this came from 127.0.0.1", self.changes(self.nodes[0]))
        status = self.cluster.ctl("status", at=self.nodes[0]).stdout.decode()
        self.assertEqual(1, len(re.findall(r"(this node|member 1) also serves clients without TLS", status)), status)
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: self.access.token("test", "all")}):
            self.under_load("closed", lambda: self.restart_each(*closed))
            self.assertEqual("", self.changes(self.nodes[0]))
            self.under_load("opening", lambda: self.restart_each(*between))
        self.under_load("open", self.restart_each)

    def test_names_the_way_if_a_node_is_closed_too_early(self):
        """Without --allow-open it is alone among those that have no secret yet."""
        first, *others = self.nodes
        first.kill()
        first.start("--clusterip", others[0].address, "--secret", self.access.secret)
        until(lambda: "start the nodes that have the secret with --secret FILE --allow-open" in first.said(),
              "it says what to do")
        until(lambda: "no link to node 1" in self.changes(others[0]), "the others say why it is missing")
        self.assertIn("with the secret also need --allow-open", self.changes(others[0]))


class NewSecret(ClusterTest):
    """Each node has a file of its own."""

    def setUp(self):
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)
        for _ in range(3):
            node = self.cluster.new_node()
            node.secret = node.directory / "cluster.secret"
            node.environment = {"BELLWETHER_SECRET": str(node.secret)}
            self.copy_to(node)
            first = self.cluster.nodes[0]
            beginning = ("--makeMasterOnError", "--join-timeout", "1") if node is first else ()
            node.start("--clusterip", first.address, *beginning)
            until(lambda node=node: self.cluster.is_voter(node), f"{node.name} votes")
        self.cluster.wait_until_whole(3)

    def copy_to(self, node):
        shutil.copy(self.access.secret, node.secret)

    def wait_for_file(self, node, times):
        until(lambda: node.said().count("this node uses the secrets of") == times, f"{node.name} has read its file")

    def drop_old(self, *flags):
        return self.cluster.ctl("secret", str(self.access.secret), "--drop-old", *flags)

    def test_comes_while_the_cluster_runs_and_the_old_one_goes(self):
        old_token = os.environ[packets.TOKEN_VARIABLE]
        load = Load(self.cluster, threads=2, pause_s=0.02)
        load.wait_for(5)
        self.access.secret.chmod(0o640)
        ctl("secret", self.access.secret, "--next")
        self.assertEqual(0o640, self.access.secret.stat().st_mode & 0o777)
        first, *others = self.cluster.nodes
        self.copy_to(first)
        self.wait_for_file(first, 1)
        self.cluster.wait_for_leader().kill()  # links between a node with both secrets and those with the old one
        self.cluster.wait_for_leader()
        next(node for node in self.cluster.nodes if not node.is_running()).start()
        self.cluster.wait_until_whole(3)
        refused = self.drop_old("--confirm", "3")
        self.assertEqual(1, refused.returncode)
        self.assertIn(b"every member has to answer to the newest secret", refused.stderr)
        for node in others:
            self.copy_to(node)
        for node in others:
            self.wait_for_file(node, 1)
        load.stop()
        self.assertIn("tokens of an older secret are in use, which expire with it: test",
                      " ".join(first.status()["changes"]))
        os.environ[packets.TOKEN_VARIABLE] = self.access.token("test", "all")
        newer = Load(self.cluster, threads=2, pause_s=0.02, name="newer")
        newer.wait_for(5)
        self.assertEqual(1, self.drop_old("--confirm", "2").returncode)
        self.assertEqual(2, len(self.access.secret.read_text().split()))
        dropped = self.drop_old("--confirm", "3")
        self.assertEqual(0, dropped.returncode, dropped.stderr)
        self.assertEqual(1, len(self.access.secret.read_text().split()))
        for node in self.cluster.nodes:
            times = node.said().count("this node uses the secrets of")
            self.copy_to(node)
            self.wait_for_file(node, times + 1)
        newer.wait_for(5)
        newer.stop()
        for node in self.cluster.nodes:
            self.assertEqual([], load.missing(node) + newer.missing(node))
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: old_token}):
            self.assert_error("refused", first.ask({"type": "status"}))


class ProgramThatRuns(ClusterTest):
    """A producer went on with the token of its start, and waited for ever once the old secret was dropped."""

    def test_reads_its_file_again_before_each_login(self):
        access = Access(self.addCleanup).use(self.addCleanup)
        node = self.cluster.add_node()
        token = access.token_file("shipper", "append")
        producers = []
        with mock.patch.dict(os.environ):
            del os.environ["BELLWETHER_SECRET"]
            for login in (("--token", token), ("--secret", access.secret)):
                command = [self.cluster.program("bellwether-producer"), "--quiet", "--stdin",
                           "--clusterip", node.address, *login]
                producers.append(processes.start(command, stdin=processes.subprocess.PIPE, bufsize=0))
                self.addCleanup(producers[-1].stdin.close)
                self.addCleanup(processes.kill, producers[-1])

        def both_append(stored):
            self.cluster.wait_for_leader()
            for producer in producers:
                producer.stdin.write(b"line\n")
            until(lambda: node.status()["next_offset"] == stored, f"{stored} lines are stored")

        both_append(2)
        node.kill()
        shutil.copy(Access(self.addCleanup).secret, access.secret)
        access.token_file("shipper", "append")
        os.environ[packets.TOKEN_VARIABLE] = access.token("test", "all")
        node.start()
        both_append(4)
        node.kill()
        token.write_text("")
        node.start()
        both_append(6)


class SecretInAPipe(ClusterTest):
    def test_cannot_get_a_next_one(self):
        # A link like /dev/stdin was once replaced by a file with the new secret.
        access = Access(self.addCleanup)
        link = access.folder / "stdin"
        link.symlink_to("/proc/self/fd/0")
        done = subprocess.run([self.cluster.program("bellwetherctl"), "secret", link, "--next"], timeout=60,
                              input=access.secret.read_text(), capture_output=True, text=True)
        self.assertEqual((1, True), (done.returncode, link.is_symlink()))
        self.assertIn("not a regular file", done.stderr)
