"""Revoking a login, and lifting that (docs/internals/logins.md, LI10)."""
import json
import os
import ssl
import subprocess
from unittest import mock

import small_kafka_admin
from backup_test import BackupTest
from case import OLD_PROGRAMS, with_older_release
from closed import Access, ctl
from harness import packets
from harness.cluster import Node
from harness.waiting import until
from issuer import Issuer
from small_kafka_transactions import Transactor
from typing_mistakes_test import at_terminal


def logged_in(node: Node, token: str) -> packets.Connection:
    with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: token}):
        return packets.Connection(node.address)


def refusal(node: Node, token: str) -> str:
    """Returns the member's reason for not serving this token, or an empty text if it does."""
    with logged_in(node, token) as connection:
        answer = connection.request({"type": "tail", "local": True})
    return str(answer["message"]) if answer["type"] == "error" else ""


class LoginsTest(BackupTest):
    def setUp(self) -> None:
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.issuer = Issuer(self.addCleanup)
        self.ann, self.bob = self.issuer.jwt("ann", "staff"), self.issuer.jwt("bob", "staff")

    def accept_logins(self) -> None:
        self.issuer.use(self.addCleanup, {"staff": "read append put"})

    def revoke(self, *words: str, status: int = 0) -> str:
        return str(self.ctl("revoke", *words, "--clusterip", self.cluster.running()[0].address, status=status))

    def wait_until_served(self, token: str, *nodes: Node) -> None:
        until(lambda: not any(refusal(node, token) for node in nodes), "the members serve the login")

    def call(self, node: Node, token: str, path: str, *flags: str) -> str:
        line = ["curl", "--silent", "--fail", "--max-time", "30", "--cacert", str(self.access.authority),
                "--config", "-", *flags, f"https://{node.address}{path}"]
        return subprocess.run(line, input=f'oauth2-bearer="{token}"', capture_output=True, text=True, timeout=60,
                              check=True).stdout


class RevokedLogin(LoginsTest):
    def setUp(self) -> None:
        super().setUp()
        self.accept_logins()

    def test_every_member_refuses_it_and_ends_what_it_has_open_until_the_undo(self) -> None:
        nodes = self.cluster.start(3)
        self.wait_until_served(self.ann, *nodes)
        session = json.loads(self.call(nodes[1], self.ann, "/v1/session/create", "-XPUT", "-d", "{}"))["ID"]
        self.assertEqual("true", self.call(nodes[1], self.ann, f"/v1/kv/lock?acquire={session}", "-XPUT"))
        connections = [self.enterContext(logged_in(node, self.ann)) for node in nodes]
        other = self.enterContext(logged_in(nodes[2], self.bob))
        for connection in (*connections, other):
            self.assertEqual("status", connection.request({"type": "status"})["type"])

        self.assertIn("sso:ann is revoked: no member accepts its JWTs", self.revoke("sso:ann"))
        for connection in connections:
            connection.read_to_end()
        refreshed = self.issuer.jwt("ann", "staff", seconds=900)
        for node in nodes:
            for token in (self.ann, refreshed):
                self.assertIn("the login of sso:ann was revoked", refusal(node, token))
        self.assertEqual("status", other.request({"type": "status"})["type"])
        self.assertNotIn("Session", json.loads(self.call(nodes[2], self.bob, "/v1/kv/lock"))[0])

        self.assertIn("every member accepts", self.revoke("sso:ann", "--undo"))
        self.assertEqual([""] * 3, [refusal(node, self.ann) for node in nodes])
        self.assertIn("ID", self.call(nodes[0], self.ann, "/v1/session/create", "-XPUT", "-d", "{}"))

    def test_its_transactions_are_aborted(self) -> None:
        [node] = self.cluster.start(1)
        self.assertEqual(0, self.cluster.ctl("append", "--topic", "orders", "first").returncode)
        tls = ssl.create_default_context(cafile=self.access.authority)
        for name, token in (("gone", self.ann), ("stays", self.bob)):
            with small_kafka_admin.logged_in(node.port, tls, token) as kafka:
                self.assertEqual(0, Transactor(kafka, name).produce("orders", [b"open"]))
        self.revoke("sso:ann")

        def open_ids() -> list[str]:
            listed = json.loads(self.call(node, os.environ[packets.TOKEN_VARIABLE], "/v1/transactions"))
            return [one["id"] for one in listed["transactions"]]
        until(lambda: open_ids() == ["stays"], "only the other login's transaction is open")

    def test_a_member_that_was_down_learns_of_both(self) -> None:
        leader, *others = self.cluster.start(3)
        self.revoke("sso:ann")
        leader.kill()
        self.cluster.wait_for_leader(others)
        self.assertIn(f"and accept its JWTs as soon as they hear from the others: {leader.id} at",
                      self.revoke("sso:ann", "--undo"))
        self.revoke("sso:bob")
        leader.start()
        self.wait_until_served(self.ann, leader)
        self.assertIn("was revoked", refusal(leader, self.bob))

    def test_the_first_one_needs_only_a_majority(self) -> None:
        absent, *others = self.cluster.start(3)
        for node in (absent, *others):
            node.kill()
        for node in others:
            node.start()
        self.wait_until_served(self.ann, *others)
        self.revoke("sso:ann")
        for node in others:
            self.assertIn("was revoked", refusal(node, self.ann))

    def test_the_question_knows_a_shortened_name_by_its_long_form(self) -> None:
        [node] = self.cluster.start(1)
        subject = "system:serviceaccount:a-long-namespace:an-even-longer-name-of-an-account"
        token = self.issuer.jwt(subject, "staff")
        self.wait_until_served(token, node)
        self.assertIn("It was logged in within the last hour",
                      at_terminal(self.cluster, node, "y", "revoke", f"sso:{subject}"))
        self.assertIn("was revoked", refusal(node, token))
        self.assertIn("only for logins", self.revoke("billing", "--undo", status=1))

    def test_it_survives_a_new_secret_and_a_restore_to_an_earlier_time(self) -> None:
        [node] = self.cluster.start(1)
        self.append(node, "before")
        later = self.append(node, "after")
        self.revoke("sso:ann")
        node.stop()
        self.access.secret.unlink()
        ctl("secret", self.access.secret)
        self.access.use(self.addCleanup)
        node.start()
        self.wait_until_served(self.bob, node)
        # This revocation drops those of the former secret.
        self.revoke("billing")
        self.assertIn("was revoked", refusal(node, self.ann))

        self.back_up()
        self.assertEqual(10, json.loads((self.folder / "backup.json").read_text())["format"])
        restored = self.restore("--to-offset", str(later))
        self.wait_until_served(self.bob, restored)
        self.assertEqual([b"before"], packets.tail(restored.address))
        self.assertIn("was revoked", refusal(restored, self.ann))


@with_older_release
class RevokedLoginInAnUpgrade(LoginsTest):
    def test_it_holds_under_a_leader_of_either_release(self) -> None:
        self.accept_logins()
        new = self.cluster.programs
        self.cluster.programs = OLD_PROGRAMS
        self.cluster.add_node()
        self.cluster.programs = new
        self.cluster.add_node()
        nodes = self.cluster.nodes
        for leader in nodes:
            self.move_leader(leader)
            self.revoke("sso:ann")
            until(lambda: all("was revoked" in refusal(node, self.ann) for node in nodes), "both refuse it")
            self.revoke("sso:ann", "--undo")
            self.wait_until_served(self.ann, *nodes)
