"""The store as clients of etcd use it: by JSON as Patroni does, by etcdctl, and by python3-etcd3, while leaders die."""
import base64
import http.client
import json
import os
import shutil
import ssl
import subprocess
import unittest
from unittest import mock

import store_test
from case import ClusterTest, SharedClusterTest
from closed import Access, ctl
from harness import packets
from harness.curl import curl
from harness.waiting import until


def base64_of(text):
    return base64.b64encode(text.encode()).decode()


class EtcdTest(SharedClusterTest):
    def kill_leader(self):
        self.leader.kill()
        self.leader.start()
        self.leader = self.cluster.wait_until_whole(3)


class ByJson(EtcdTest):
    def post(self, node, path, fields):
        connection = http.client.HTTPConnection(node.address, timeout=30)
        self.addCleanup(connection.close)
        connection.request("POST", path, json.dumps(fields))
        return connection.getresponse()

    def call(self, path, fields, status=200):
        """At a follower, which lives on when the leader dies."""
        response = self.post(self.followers[0], path, fields)
        answer = json.loads(response.read())
        self.assertEqual(status, response.status, answer)
        return answer

    def put_if_absent(self, key, value, lease):
        """As Patroni takes the lock of its leader."""
        put = {"key": base64_of(key), "value": base64_of(value), "lease": lease}
        compare = {"target": "CREATE", "create_revision": 0, "key": base64_of(key)}
        return self.call("/v3/kv/txn", {"compare": [compare], "success": [{"request_put": put}]}).get("succeeded")

    def test_a_lease_holds_a_lock_until_it_is_renewed_no_more(self):
        lease = self.call("/v3/lease/grant", {"TTL": 8})["ID"]
        self.assertTrue(self.put_if_absent("service/leader", "me", lease))
        self.assertIsNone(self.put_if_absent("service/leader", "another", lease))
        watched = self.post(self.followers[1], "/v3/watch", {"create_request": {"key": base64_of("service/leader")}})
        revision = json.loads(watched.readline())["result"]["header"]["revision"]
        self.kill_leader()
        self.assertEqual("8", self.call("/v3/lease/keepalive", {"ID": lease})["result"]["TTL"])
        found = self.call("/v3/kv/range", {"key": base64_of("service/leader")})
        self.assertEqual((lease, revision), (found["kvs"][0]["lease"], found["header"]["revision"]))
        (event,) = json.loads(watched.readline())["result"]["events"]
        self.assertEqual(("DELETE", base64_of("service/leader")), (event["type"], event["kv"]["key"]))
        self.assertNotIn("TTL", self.call("/v3/lease/keepalive", {"ID": lease})["result"])
        again = {"key": base64_of("service/leader"), "lease": lease}
        self.assertEqual("etcdserver: requested lease not found", self.call("/v3/kv/put", again, 404)["error"])

    def test_a_lock_passes_from_member_to_member_also_when_the_leader_dies(self) -> None:
        name = base64_of("served")
        leases = [self.call("/v3/lease/grant", {"TTL": 600})["ID"] for _ in range(3)]
        held = self.call("/v3/lock/lock", {"name": name, "lease": leases[0]})["key"]
        self.assertEqual(base64_of(f"served/{int(leases[0]):x}"), held)
        candidates = {"key": base64_of("served/"), "range_end": base64_of("served0")}
        waiting = []
        for count, lease in enumerate(leases[1:], 2):
            waiting.append(http.client.HTTPConnection(self.followers[1].address, timeout=60))
            self.addCleanup(waiting[-1].close)
            waiting[-1].request("POST", "/v3/lock/lock", json.dumps({"name": name, "lease": lease}))
            until(lambda: self.call("/v3/kv/range", candidates)["count"] == str(count), "the call waits in line")
        waiting[0].close()
        until(lambda: self.call("/v3/kv/range", candidates)["count"] == "2", "a client that has gone leaves the line")
        self.kill_leader()
        unlocked = self.call("/v3/lock/unlock", {"key": held})
        locked = json.loads(waiting[1].getresponse().read())
        self.assertEqual(base64_of(f"served/{int(leases[2]):x}"), locked["key"])
        self.assertGreaterEqual(int(locked["header"]["revision"]), int(unlocked["header"]["revision"]))

    def test_a_quiet_watch_is_told_the_progress_of_the_store(self) -> None:
        request = {"create_request": {"key": base64_of("quiet"), "progress_notify": True}}
        watched = self.post(self.followers[1], "/v3/watch", request)
        self.assertTrue(json.loads(watched.readline())["result"]["created"])
        revision = self.call("/v3/kv/put", {"key": base64_of("loud")})["header"]["revision"]
        until(lambda: int(json.loads(watched.readline())["result"]["header"]["revision"]) >= int(revision),
              "a report names the revision of the put")

    def test_a_watch_from_the_source_of_an_import_is_told_that_its_history_is_gone(self) -> None:
        """The revision fell below etcd's, and such a watch got neither changes nor an error."""
        def revision() -> int:
            return int(self.call("/v3/kv/range", {"key": key})["header"]["revision"])
        key = base64_of("imported")
        before = revision()
        export = {"header": {"revision": before + 30},
                  "kvs": [{"key": key, "value": base64_of("5"), "mod_revision": 2}]}
        running = self.post(self.leader, "/v3/watch", {"create_request": {"key": key}})
        running.readline()
        self.cluster.ctl("import", "--dry-run", stdin=json.dumps(export).encode()).check_returncode()
        self.assertEqual(before, revision())
        for _ in range(2):
            self.cluster.ctl("import", stdin=json.dumps(export).encode()).check_returncode()
            self.assertEqual(before + 1_000_031, revision())
        self.assertEqual(base64_of("5"), json.loads(running.readline())["result"]["events"][0]["kv"]["value"])
        resumed = self.post(self.leader, "/v3/watch", {"create_request": {"key": key, "start_revision": before + 31}})
        resumed.readline()
        self.assertEqual(str(before + 1_000_030), json.loads(resumed.readline())["result"]["compact_revision"])
        self.call("/v3/kv/range", {"key": key, "revision": before + 30}, status=400)
        own = self.post(self.leader, "/v3/watch", {"create_request": {"key": key, "start_revision": before + 1}})
        own.readline()
        self.assertEqual(base64_of("5"), json.loads(own.readline())["result"]["events"][0]["kv"]["value"])
        export["header"] = {"revision": str(before + 5_000_000)}
        self.cluster.ctl("import", "--keep-revision", stdin=json.dumps(export).encode()).check_returncode()
        self.assertEqual(before + 1_000_031, revision())

    def test_a_watch_that_is_behind_gets_large_values_that_were_compacted(self) -> None:
        key = base64_of("large")
        watched = self.post(self.followers[0], "/v3/watch", {"create_request": {"key": key}})
        watched.readline()
        revisions = []
        for _ in range(20):
            put = self.call("/v3/kv/put", {"key": key, "value": base64_of("x" * 1_000_000)})
            revisions.append(put["header"]["revision"])
            # This read waits until the member has the put, so that it does not run the compaction in the same step.
            self.call("/v3/kv/range", {"key": key, "count_only": True})
            self.call("/v3/kv/compaction", {"revision": revisions[-1]})
        told = [json.loads(watched.readline())["result"]["events"][0]["kv"]["mod_revision"] for _ in revisions]
        self.assertEqual(revisions, told)

    def test_the_members_are_listed_with_their_addresses(self):
        members = self.call("/v3beta/cluster/member/list", {})["members"]
        self.assertEqual({f"http://{node.address}" for node in self.cluster.nodes},
                         {url for member in members for url in member["clientURLs"]})


@unittest.skipUnless(shutil.which("etcdctl"), "etcdctl is not installed (Debian: etcd-client)")
class ByEtcdctl(EtcdTest):
    def command(self, *arguments):
        endpoints = ",".join(node.address for node in self.followers)
        return ["env", "ETCDCTL_API=3", "etcdctl", "--endpoints", endpoints, *arguments]

    def run_etcdctl(self, *arguments, stdin=None, status=0):
        done = subprocess.run(self.command(*arguments), input=stdin, capture_output=True, text=True, timeout=60,
                              check=False)
        self.assertEqual(status, done.returncode, done.stderr)
        return done.stdout

    def start_etcdctl(self, *arguments):
        running = subprocess.Popen(self.command(*arguments), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(running.communicate)
        self.addCleanup(running.kill)
        return running

    def test_reads_writes_and_watches(self):
        watch = self.start_etcdctl("watch", "--prefix", "app/")
        until(lambda: b"bellwether_store_watches 1" in b"".join(curl(node, "/metrics").body for node in self.followers),
              "the watch has begun")
        self.assertEqual("OK\n", self.run_etcdctl("put", "app/a", "1"))
        self.assertEqual(["PUT\n", "app/a\n", "1\n"], [watch.stdout.readline() for _ in range(3)])
        self.kill_leader()
        self.assertEqual("OK\n", self.run_etcdctl("put", "app/b", "2"))
        self.assertEqual("app/a\n1\napp/b\n2\n", self.run_etcdctl("get", "--prefix", "app/"))
        lines = []
        until(lambda: lines.append(watch.stdout.readline()) or lines[-3:] == ["PUT\n", "app/b\n", "2\n"], "it goes on")
        self.assertEqual("2\n", self.run_etcdctl("del", "--prefix", "app/"))

    def test_transactions(self):
        self.run_etcdctl("put", "txn/a", "1")
        stdin = 'value("txn/a") = "1"\n\nput txn/a 2\nget txn/a\n\nget txn/b\n\n'
        self.assertEqual("SUCCESS\n\nOK\n\ntxn/a\n2\n", self.run_etcdctl("txn", stdin=stdin))
        self.assertEqual("FAILURE\n\n", self.run_etcdctl("txn", stdin=stdin))

    def test_leases(self):
        lease = self.run_etcdctl("lease", "grant", "60").split()[1]
        self.run_etcdctl("put", "--lease", lease, "leased", "1")
        self.assertIn("attached keys([leased])", self.run_etcdctl("lease", "timetolive", "--keys", lease))
        self.assertIn(f"lease {lease} keepalived with TTL(60)",
                      self.run_etcdctl("lease", "keep-alive", "--once", lease))
        self.run_etcdctl("lease", "revoke", lease)
        self.assertEqual("", self.run_etcdctl("get", "leased"))

    def test_a_lock_passes_on_when_its_holder_ends(self):
        first = self.start_etcdctl("lock", "--ttl", "30", "jobs")
        self.assertTrue(first.stdout.readline().startswith("jobs/"))
        second = self.start_etcdctl("lock", "--ttl", "30", "jobs", "echo", "mine")
        until(lambda: self.run_etcdctl("get", "--prefix", "--keys-only", "jobs/").count("jobs/") == 2,
              "the second waits")
        self.kill_leader()
        self.assertIsNone(second.poll())
        first.terminate()
        self.assertEqual("mine\n", second.stdout.readline())

    def start_own_lock(self, name: str) -> subprocess.Popen[str]:
        command = [self.cluster.program("bellwetherctl"), "lock", name, "--clusterip", self.leader.address,
                   "--", "sh", "-c", "echo ours; exec sleep 60"]
        running = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(running.communicate)
        self.addCleanup(running.terminate)
        return running

    def test_a_lock_and_the_lock_command_take_turns(self) -> None:
        first = self.start_etcdctl("lock", "turns")
        self.assertTrue(first.stdout.readline().startswith("turns/"))
        ours = self.start_own_lock("turns")
        self.assertIn("which an etcd client has locked", ours.stderr.readline())
        first.terminate()
        self.assertEqual("ours\n", ours.stdout.readline())
        self.assertNotIn(b"turns/", self.cluster.ctl("keys", "turns").stdout + self.cluster.ctl("locks").stdout)
        last = self.start_etcdctl("lock", "turns", "echo", "theirs")
        until(lambda: self.run_etcdctl("get", "--prefix", "--keys-only", "turns/").count("turns/") == 2,
              "etcdctl waits behind the barrier")
        self.assertIsNone(last.poll())
        ours.terminate()
        self.assertEqual("theirs\n", last.communicate(timeout=30)[0])

    def test_an_election(self):
        leader = self.start_etcdctl("elect", "post", "me")
        self.assertTrue(leader.stdout.readline().startswith("post/"))
        self.assertEqual("me\n", leader.stdout.readline())
        listener = self.start_etcdctl("elect", "--listen", "post")
        self.assertTrue(listener.stdout.readline().startswith("post/"))
        self.assertEqual("me\n", listener.stdout.readline())

    def test_members_and_their_state(self):
        self.assertEqual(3, self.run_etcdctl("member", "list").count("started, node-"))
        states = json.loads(self.run_etcdctl("endpoint", "status", "-w", "json"))
        self.assertEqual([self.leader.id] * 2, [state["Status"]["leader"] for state in states])
        self.run_etcdctl("endpoint", "health")
        self.run_etcdctl("put", "hashed", "1")
        revision = str(json.loads(self.run_etcdctl("get", "hashed", "-w", "json"))["header"]["revision"])
        hashes = json.loads(self.run_etcdctl("endpoint", "hashkv", "--rev", revision, "-w", "json"))
        self.assertEqual(1, len({state["HashKV"]["hash"] for state in hashes}))


# Reads a line after each step, so that the test can stop nodes in between.
PROGRAM = """
import sys, etcd3
client = etcd3.client(host='127.0.0.1', port=int(sys.argv[1]), timeout=30)
events, cancel = client.watch_prefix('py/')
client.put('py/a', '1')
event = next(events)
print(event.key, event.value, flush=True)
sys.stdin.readline()
assert client.replace('py/a', '1', '2')
print(next(events).value)
with client.lock('py', ttl=10) as lock:
    print(lock.is_acquired())
lease = client.lease(10)
client.put('py/leased', 'x', lease)
print(lease.keys)
lease.revoke()
print(client.get('py/leased'), flush=True)
cancel()
"""


class ByPython(EtcdTest):
    def test_reads_writes_watches_and_locks(self):
        has_client = [store_test.PYTHON, "-c", "import etcd3"]
        if subprocess.run(has_client, stderr=subprocess.DEVNULL, check=False).returncode != 0:
            self.skipTest("python3-etcd3 is not installed")
        command = [store_test.PYTHON, "-c", PROGRAM, str(self.followers[0].port)]
        client = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                  text=True)
        self.addCleanup(client.kill)
        self.assertEqual("b'py/a' b'1'\n", client.stdout.readline())
        self.kill_leader()
        said, errors = client.communicate("go on\n", timeout=60)
        self.assertEqual(["b'2'", "True", "[b'py/leased']", "(None, None)"], said.splitlines(), errors)


def post_to(connection: http.client.HTTPConnection, path: str, fields: object) -> tuple[int, str]:
    try:
        connection.request("POST", path, json.dumps(fields))
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


class InTrouble(ClusterTest):
    def post(self, path: str, fields: object) -> tuple[int, str]:
        return post_to(http.client.HTTPConnection(self.cluster.running()[0].address, timeout=30), path, fields)

    def test_a_member_without_a_leader_answers_what_etcd_answers_by_itself(self) -> None:
        first, *others = self.cluster.start(3)
        self.post("/v3/kv/put", {"key": base64_of("a"), "value": base64_of("kept")})
        self.post("/v3/kv/range", {"key": base64_of("a")})
        for node in others:
            node.kill()
        until(lambda: first.leader_id() is None, "the member knows that nobody leads")
        reads = {"success": [{"request_range": {"key": base64_of("a"), "serializable": True}}]}
        self.assertIn(base64_of("kept"), self.post("/v3/kv/txn", reads)[1])
        self.assertEqual([200, 200], [self.post(path, {})[0] for path in ("/v3/kv/txn", "/v3/lease/leases")])
        self.assertEqual(200, curl(first, "/livez").status)

    def test_a_full_store_raises_the_alarm_until_there_is_room(self) -> None:
        self.cluster.add_node("--store-bytes", "1M")
        puts = [{"key": base64_of(f"k{number}"), "value": base64_of("x" * 90_000)} for number in range(12)]
        self.assertEqual([200] * 11 + [429], [self.post("/v3/kv/put", put)[0] for put in puts])
        for path in ("/v3/maintenance/alarm", "/v3/maintenance/status"):
            self.assertIn("NOSPACE", self.post(path, {})[1])
        self.post("/v3/kv/deleterange", {"key": base64_of("k0")})
        self.assertNotIn("NOSPACE", self.post("/v3/maintenance/alarm", {})[1])


class Closed(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.access = Access(self.addCleanup)
        token = mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: self.access.token("test", "all")})
        token.start()
        self.addCleanup(token.stop)
        self.node = self.cluster.add_node("--secret", self.access.secret, "--allow-open")
        self.tls = ssl.create_default_context(cafile=self.access.authority)

    def test_each_client_is_told_the_members_in_the_way_that_it_came(self) -> None:
        """Patroni, without TLS, was told https while a cluster was being closed, and made PostgreSQL read-only."""
        for scheme, connection in (("http", http.client.HTTPConnection(self.node.address)),
                                   ("https", http.client.HTTPSConnection(self.node.address, context=self.tls))):
            (member,) = json.loads(post_to(connection, "/v3/cluster/member/list", {})[1])["members"]
            self.assertEqual([f"{scheme}://{self.node.address}"], member["clientURLs"])

    @unittest.skipUnless(shutil.which("etcdctl"), "etcdctl is not installed (Debian: etcd-client)")
    def test_a_certificate_logs_in_by_grpc_alone(self) -> None:
        pem = self.access.folder / "k8s.pem"
        pem.write_text(ctl("certificate", "k8s", "put=/registry/", "--secret", self.access.secret))

        def ask(*arguments: str) -> str:
            command = ["env", "ETCDCTL_API=3", "etcdctl", "--endpoints", f"https://{self.node.address}",
                       "--cacert", self.access.authority, "--cert", pem, "--key", pem, *arguments]
            done = subprocess.run(command, capture_output=True, text=True, timeout=60)
            return done.stdout + done.stderr
        self.assertEqual("OK\n", ask("put", "/registry/a", "1"))
        self.assertIn("etcdserver: permission denied", ask("put", "other", "1"))
        self.assertEqual("OK\n", ask("--user", "any:" + self.access.token("billing", "put=other"), "put", "other", "1"))
        self.tls.load_cert_chain(pem)
        connection = http.client.HTTPSConnection(self.node.address, context=self.tls)
        self.assertIn("user name is empty", post_to(connection, "/v3/kv/range", {"key": base64_of("/registry/a")})[1])
        self.assertEqual(0, self.cluster.ctl("revoke", "k8s", "--secret", self.access.secret).returncode)
        self.assertIn("user name is empty", ask("put", "/registry/a", "2"))
