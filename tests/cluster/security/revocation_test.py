"""A token that is taken back (docs/internals/security.md, SC17)."""
import json
import os
import socket
import subprocess
import threading
import time
import unittest

from case import ClusterTest, programs, timed
from closed import Access
from harness import packets
from harness.waiting import until

from secret_test import with_tls


class Revoked(ClusterTest):
    def setUp(self):
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)
        for _ in range(3):
            self.cluster.add_node()

    def curl(self, node, path, name, *flags):
        done = subprocess.run(["curl", "--silent", "--max-time", "30", "--cacert", self.access.authority,
                               "--config", "-", "--write-out", "\n%{http_code}", *flags,
                               f"https://{node.address}{path}"],
                              input=f'oauth2-bearer="{self.access.token(name, "all")}"', capture_output=True, text=True,
                              timeout=60)
        body, _, status = done.stdout.rpartition("\n")
        return int(status), body

    def revoke(self, name):
        done = self.cluster.ctl("revoke", name)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout.decode()

    @timed
    def test_name_is_out_at_every_member_and_all_that_it_has_open_ends(self):
        nodes = self.cluster.nodes
        until(lambda: all(self.curl(node, "/v1/kv/x?raw", "web")[0] == 404 for node in nodes), "all members serve")
        _, created = self.curl(nodes[0], "/v1/session/create", "billing", "-XPUT", "-d", "{}")
        session = json.loads(created)["ID"]
        self.assertEqual((200, "true"), self.curl(nodes[1], f"/v1/kv/lock?acquire={session}", "billing", "-XPUT"))
        token = self.access.token("billing", "all")
        open_ends = []
        for node in nodes:
            tail, stream, query = with_tls(node), with_tls(node), with_tls(node)
            login = json.dumps({"type": "login", "token": token}).encode() + b"\n"
            tail.sendall(login + b'{"type":"tail","follow":true}\n')
            for connection, path in ((stream, "/v1/messages?follow"), (query, "/v1/kv/lock?index=999999&wait=5m")):
                connection.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n\r\n".encode())
            open_ends += tail, stream, query
        began = time.monotonic()
        self.assertIn("no member accepts its tokens", self.revoke("billing"))
        for connection in open_ends:
            while connection.recv(65536):
                pass
        self.note_time("the revocation and the end of its connections", time.monotonic() - began, 5)
        for node in nodes:
            self.assertEqual(401, self.curl(node, "/v1/messages", "billing", "-d", "too late")[0])
            self.assertEqual(200, self.curl(node, "/v1/messages", "web", "-d", "in time")[0])
        self.assertEqual([b"in time"] * 3, packets.tail(nodes[0].address))
        self.assertNotIn("Session", json.loads(self.curl(nodes[2], "/v1/kv/lock", "web")[1])[0])

    def test_name_is_told_so_at_once_by_each_command(self):
        """Long before the time is over for which it would wait for a leader."""
        token = self.access.token_file("web", "all")
        self.revoke("web")
        environment = {name: value for name, value in os.environ.items() if name != "BELLWETHER_SECRET"}
        flags = "--token", token, "--timeout", "300", "--clusterip", self.cluster.nodes[0].address
        for command in (["append", "hello"], ["get", "limit"], ["put", "limit", "5"], ["status"], ["remove", "9"]):
            done = subprocess.run([self.cluster.program("bellwetherctl"), *command, *flags], env=environment,
                                  capture_output=True, text=True, timeout=60)
            self.assertEqual(1, done.returncode)
            self.assertIn("the token of web was revoked; a new one needs another name, such as web-2", done.stderr)
            if command[0] == "append":
                self.assertIn("Nothing was stored", done.stderr)

    def test_name_gets_nothing_from_a_member_that_was_away_and_has_no_majority(self):
        away, *others = self.cluster.nodes
        until(lambda: self.curl(away, "/v1/messages", "billing", "-d", "a secret")[0] == 200, "the cluster serves")
        away.kill()
        self.assertIn(f"do not know it yet, and refuse its tokens as soon as they hear from the others: {away.id} at",
                      self.revoke("billing"))
        for node in others:
            node.kill()
        away.start()
        until(lambda: self.curl(away, "/healthz", "billing") == (200, "ok\n"), "it is back")
        self.assertEqual(200, self.curl(away, "/v1/status", "billing")[0])  # it cannot know better yet
        status, body = self.curl(away, "/v1/messages", "billing")
        self.assertEqual(503, status)
        self.assertNotIn("a secret", body)
        self.assertEqual(500, self.curl(away, "/v1/kv/x", "billing")[0])
        login = json.dumps({"type": "login", "token": self.access.token("billing", "all")}).encode() + b"\n"
        refused = said_to_packets(away, login + b'{"type":"tail","local":true}\n')
        self.assertEqual("no-leader", refused["code"])
        for node in others:
            node.start()
        until(lambda: self.curl(away, "/v1/status", "billing")[0] == 401, "it has heard from the others")
        self.assertEqual(200, self.curl(away, "/v1/messages", "web")[0])

    def test_the_first_one_needs_only_a_majority(self):
        absent, *others = self.cluster.nodes
        self.cluster.wait_until_whole(3)
        for node in (absent, *others):
            node.kill()
        for node in others:
            node.start()
        until(lambda: self.curl(others[0], "/v1/messages", "billing")[0] == 200, "the majority has a leader")
        self.revoke("billing")
        until(lambda: all(self.curl(node, "/v1/status", "billing")[0] == 401 for node in others), "both refuse it")

    def test_names_that_are_not_known_yet_get_the_error_that_each_client_retries(self):
        """Patroni demoted its primary when a starting member responded to a Consul call with 503."""
        absent, node = self.cluster.new_node(), self.cluster.new_node()
        node.start("--clusterip", absent.address, "--join-timeout", "60")
        until(lambda: self.curl(node, "/v1/messages", "web")[0] == 503, "the node responds")
        self.assertEqual((500, "No cluster leader: this node has not joined a cluster yet\n"),
                         self.curl(node, "/v1/kv/x", "web"))
        status, body = self.curl(node, "/v3/kv/range", "web", "-d", '{"key": "eA=="}')
        self.assertEqual((503, 14), (status, json.loads(body)["code"]))


class RevokingScript(unittest.TestCase):
    """Every member is asked who was logged in. That may take long at a busy cluster, while a leaked token is good."""

    def test_asks_who_was_logged_in_only_afterwards(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            address = f"127.0.0.1:{server.getsockname()[1]}"
            member = {"id": 1, "address": address, "vote": True, "leads": True, "priority": 0, "reachable": True,
                      "unreachable_ms": 0, "lag": 0, "room": True, "learner": False}
            status = {"type": "status", "id": 1, "cluster": "5f0c", "member": 1, "role": "leader",
                      "leader": {"id": 1, "address": address}, "ballot": {"round": 4, "priority": 0, "id": 1},
                      "decided": 9, "first_offset": 0, "next_offset": 8, "members": [member]}
            asked = []

            def answer():
                while len(asked) < 4:
                    connection, _ = server.accept()
                    with connection, connection.makefile("rb") as lines:
                        line = lines.readline()
                        asked.append(json.loads(line)["type"] if line.startswith(b"{") else line.decode().strip())
                        connection.sendall(json.dumps(status).encode() + b"\n")

            threading.Thread(target=answer, daemon=True).start()
            done = subprocess.run([programs() / "bellwetherctl", "revoke", "billing", "--clusterip", address],
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
        self.assertEqual((0, ["status", "status", "revoke", "GET /v1/tokens HTTP/1.1"]), (done.returncode, asked),
                         done.stderr)


def said_to_packets(node, text):
    """The first packet that comes back."""
    with with_tls(node) as connection:
        connection.sendall(text)
        return json.loads(connection.makefile("rb").readline())
