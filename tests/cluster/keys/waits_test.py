"""Requests that wait (docs/internals/front-ends.md), and ranges that stay unchanged while the history is compacted."""
import base64
import http.client
import json
import os
import signal
import ssl
import subprocess

from case import ClusterTest
from closed import Access
from harness import processes
from harness.waiting import until
from issuer import Issuer
from jwt_file import JwtFile


def watch_of(key, start=0):
    return json.dumps({"create_request": {"key": base64.b64encode(key).decode(), "start_revision": start}})


class Waits(ClusterTest):
    tls = None

    def send(self, node, method, path, body=None, headers=None):
        connection = (http.client.HTTPSConnection(node.address, timeout=30, context=self.tls) if self.tls
                      else http.client.HTTPConnection(node.address, timeout=30))
        self.addCleanup(connection.close)
        connection.request(method, path, body, headers or {})
        return connection

    def ask(self, *request):
        return self.send(*request).getresponse()

    def start_ctl(self, node, *arguments):
        environment = {name: value for name, value in os.environ.items() if name != "BELLWETHER_SECRET"}
        process = processes.start([self.cluster.program("bellwetherctl"), *arguments], stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, env={**environment, "BELLWETHER_CLUSTERIP": node.address})
        self.addCleanup(process.stdout.close)
        self.addCleanup(processes.kill, process)
        os.set_blocking(process.stdout.fileno(), False)
        return process

    def expect_output(self, process, text):
        seen = bytearray()
        until(lambda: seen.extend(process.stdout.read() or b"") or text in seen, f"{process.args} prints {text}")

    def test_outlast_an_election_and_end_when_the_cluster_is_lost(self):
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        member, other = (node for node in self.cluster.nodes if node is not leader)
        self.ask(member, "PUT", "/v1/kv/a", "first")
        command = self.start_ctl(leader, "watch", "a")
        self.expect_output(command, b"first")
        query = self.send(member, "GET", "/v1/kv/a?raw&index=2")
        watch = self.ask(member, "POST", "/v3/watch", watch_of(b"a"), {"Grpc-Metadata-Hasleader": "true"})
        events = self.ask(member, "GET", "/v1/messages", None, {"Accept": "text/event-stream"})
        until(lambda: b"store_watches 1" in self.ask(leader, "GET", "/metrics").read(), "the command waits")
        leader.signal(signal.SIGSTOP)
        self.cluster.wait_for_leader([member, other])
        self.ask(member, "PUT", "/v1/kv/a", "second")
        self.assertEqual(b"second", query.getresponse().read())
        self.expect_output(command, b"second")

        query = self.send(member, "GET", "/v1/kv/a?index=3")
        leader.kill()
        other.kill()
        self.assertEqual(500, query.getresponse().status)
        self.assertRegex(watch.read(), b"(?s)events.*etcdserver: no leader")
        self.assertIn(b"no-leader", events.read())
        self.expect_output(command, b"trying again")

    def test_end_with_the_reason_when_their_token_is_revoked(self):
        access = Access(self.addCleanup).use(self.addCleanup)
        self.tls = ssl.create_default_context(cafile=access.authority)
        node = self.cluster.add_node()
        token = "--token", access.token_file("app", "all")
        lock = "lock", "job", "--ttl", "10m", *token, "--", "sh", "-c", "echo leading; exec sleep 600"
        commands = []
        for arguments, text in ((lock, b"leading"), (lock, b"waits for"), (("watch", "a", *token), b"no key")):
            commands.append(self.start_ctl(node, *arguments))
            self.expect_output(commands[-1], text)
        bearer = {"Authorization": "Bearer " + access.token("app", "all")}
        query = self.send(node, "GET", "/v1/kv/a?index=99", None, bearer)
        watch = self.ask(node, "POST", "/v3/watch", watch_of(b"a"), bearer)
        events = self.ask(node, "GET", "/v1/messages", None, {"Accept": "text/event-stream", **bearer})
        self.assertEqual(0, self.cluster.ctl("revoke", "app").returncode)
        self.assertEqual(403, query.getresponse().status)
        self.assertIn(b"invalid auth token", watch.read())
        self.assertIn(b"revoked", events.read())
        for command in commands:
            self.expect_output(command, b"revoked")
        self.assertEqual([75, 1, 1], [command.wait(30) for command in commands])

    def test_outlast_their_jwt_only_if_they_can_renew_it(self):
        access = Access(self.addCleanup).use(self.addCleanup)
        issuer = Issuer(self.addCleanup).use(self.addCleanup, {"team": "all"})
        self.tls = ssl.create_default_context(cafile=access.authority)
        node = self.cluster.add_node()
        jwt = JwtFile(self.addCleanup, issuer, access)
        done = access.folder / "done"
        os.mkfifo(done)
        lock = "lock", "job", "--ttl", "10m", *jwt.flags, "--", "sh", "-c", f"echo leading; cat {done}"
        commands = []
        for arguments, text in ((lock, b"leading"), (lock, b"waits for"), (("watch", "a", *jwt.flags), b"no key")):
            commands.append(self.start_ctl(node, *arguments))
            self.expect_output(commands[-1], text)
        holder, rival, watcher = commands
        bearer = {"Authorization": "Bearer " + issuer.jwt("app", "team", seconds=8)}
        query = self.send(node, "GET", "/v1/kv/a?index=99", None, bearer)
        watch = self.ask(node, "POST", "/v3/watch", watch_of(b"a"), bearer)
        events = self.ask(node, "GET", "/v1/messages", None, {"Accept": "text/event-stream", **bearer})
        jwt.let_expire()
        # A blocking query returns the present state just before, and its key does not exist.
        self.assertEqual(404, query.getresponse().status)
        self.assertIn(b"error", watch.read())
        self.assertIn(b"expired", events.read())
        self.expect_output(watcher, b"has expired")

        jwt.renew()
        self.assertEqual(0, self.cluster.ctl("put", "a", "renewed").returncode)
        self.expect_output(watcher, b"renewed")
        self.assertEqual([None] * 3, [command.poll() for command in commands])
        done.write_text("")
        self.assertEqual(0, holder.wait(30))
        self.expect_output(rival, b"leading")
        done.write_text("")
        self.assertEqual(0, rival.wait(30))

    def test_quiet_range_looks_unchanged_after_a_restart_and_at_a_new_member(self):
        first = self.cluster.add_node("--store-bytes", "1M")
        self.ask(first, "PUT", "/v1/kv/config/a", "first")
        for number in range(20):
            self.assertEqual(200, self.ask(first, "PUT", f"/v1/kv/jobs/{number}", bytes(200_000)).status)
            self.ask(first, "DELETE", f"/v1/kv/jobs/{number}")
        self.assertIn(b"compacted", self.ask(first, "POST", "/v3/kv/range", '{"key":"YQ==","revision":9}').read())
        first.stop()
        first.start()
        self.cluster.wait_until_serving()
        members = first, self.cluster.add_node()
        for node in members:
            self.assertEqual("2", self.ask(node, "GET", "/v1/kv/config/?recurse").headers["X-Consul-Index"])
        self.ask(first, "PUT", "/v1/kv/config/a", "second")
        for node in members:
            for key, expected in ((b"config/a", b"events"), (b"jobs/1", b"compact_revision")):
                watch = self.ask(node, "POST", "/v3/watch", watch_of(key, 3))
                watch.readline()
                self.assertIn(expected, watch.readline())
