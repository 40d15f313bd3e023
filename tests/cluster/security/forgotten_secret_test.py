"""A member of a closed cluster that is started without the secret would show everything to every stranger. Its
directory remembers that the cluster is closed, and the start is refused."""
import os
from unittest import mock

from case import ClusterTest
from closed import Access, ctl
from harness import packets
from harness.cluster import SIGINT, SIGTERM


class ForgottenSecret(ClusterTest):
    def setUp(self):
        super().setUp()
        access = Access(self.addCleanup)
        login = mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: access.token("test", "all")})
        login.start()
        self.addCleanup(login.stop)
        self.closed = "--secret", access.secret
        self.node = self.cluster.add_node(*self.closed)

    def stop(self, node, signal=SIGTERM):
        node.signal(signal)
        self.assertEqual(0, node.wait_for_exit(), node.said())

    def restart(self, node, *flags):
        self.stop(node)
        node.start("--clusterip", node.address, *flags)
        self.cluster.wait_for_leader()

    def assert_refused(self, node, *flags):
        """Without the secret, each time."""
        identity = (node.data / "identity.json").read_bytes()
        node.start("--clusterip", self.node.address, *flags)
        self.assertEqual(2, node.wait_for_exit())
        last = node.said().splitlines()[-1]
        for word in (str(node.data), "--secret FILE", "--allow-open"):
            self.assertIn(word, last)
        self.assertEqual(identity, (node.data / "identity.json").read_bytes())

    def test_is_missed_until_the_cluster_was_opened_with_both_flags(self):
        node = self.node
        self.stop(node)
        self.assert_refused(node)
        node.start("--clusterip", node.address, *self.closed, "--allow-open")
        self.cluster.wait_for_leader()
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: ""}):
            self.restart(node)
            self.assertEqual("appended", node.ask({"type": "append", "message": "open"})["type"])
        self.restart(node, *self.closed, "--allow-open")
        self.restart(node, *self.closed)
        self.stop(node)
        self.assert_refused(node)

    def test_is_missed_by_whoever_has_joined_left_or_is_recovered(self):
        other = self.cluster.add_node(*self.closed)
        self.stop(other)
        self.assert_refused(other)
        self.assert_refused(other, "--rejoin")
        other.start("--clusterip", self.node.address, *self.closed)
        self.cluster.wait_until_whole(2)
        word = other.status()["cluster"][:8]
        self.node.kill()
        other.kill()
        self.assertIn("--secret FILE", ctl("recover", "--data-dir", other.data, "--accept-loss", "--confirm", word))
        self.assert_refused(other)

    def test_is_missed_by_a_node_that_has_left(self):
        other = self.cluster.add_node(*self.closed)
        self.stop(other, SIGINT)
        self.assert_refused(other)
