"""Backups of a running cluster, and what comes back from them (docs/backup.md)."""
import json
import os
import stat
import subprocess
import time
import unittest

from case import ClusterTest, thorough
from closed import Access
from harness import packets, processes
from harness.waiting import until

from load import BATCH, Load
from retention_test import Dropping

MINUTES = float(os.environ.get("BELLWETHER_BACKUP_MINUTES", "1"))


class BackupTest(ClusterTest):
    def setUp(self):
        super().setUp()
        self.folder = self.cluster.directory / "backup"

    def ctl(self, *arguments, status=0, environment=None):
        """What it says; for `status` 1 what it says on stderr."""
        done = subprocess.run([self.cluster.program("bellwetherctl"), *arguments], capture_output=True, text=True,
                              timeout=300, env={**os.environ, **(environment or {})})
        self.assertEqual(status, done.returncode, (arguments, done.stdout, done.stderr))
        return done.stderr if status else done.stdout

    def back_up(self, *members, folder=None, **more):
        addresses = [word for node in members or self.cluster.running() for word in ("--clusterip", node.address)]
        return self.ctl("backup", folder or self.folder, *addresses, **more)

    def restore(self, *flags, folder=None, start=()):
        """The restored node, which leads its cluster alone."""
        node = self.cluster.new_node()
        self.ctl("restore", folder or self.folder, "--data-dir", node.data, *flags)
        node.start("--clusterip", node.address, *start)
        until(lambda: node.is_running() and node.leader_id(), f"{node.name} leads")
        node.id = node.leader_id()
        return node


class BackupUnderLoad(BackupTest):
    def everything_acknowledged_comes_back(self, rounds, period_s=0.0):
        """A run into the same folder each round, while the leader is killed. What the folder holds then is
        restored beside the cluster."""
        self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        addresses = [word for node in self.cluster.nodes for word in ("--clusterip", node.address)]
        load = Load(self.cluster, threads=2, pause_s=0.02)
        for number in range(rounds):
            began = time.monotonic()
            load.wait_for(10)
            before = [len(writer.acknowledged) for writer in load.writers]
            victim = self.cluster.wait_for_leader()
            running = processes.start([self.cluster.program("bellwetherctl"), "backup", self.folder, *addresses],
                                      stdout=processes.subprocess.PIPE, stderr=processes.subprocess.PIPE)
            victim.kill()
            out, err = running.communicate(timeout=120)
            self.assertEqual(0, running.returncode, err)
            self.ctl("check", self.folder)
            restored = self.restore()
            self.expect_all(packets.tail(restored.address), load.writers, before, f"round {number}: {out}")
            restored.kill()
            victim.start()
            self.cluster.wait_until_whole(3)
            while time.monotonic() - began < period_s:
                time.sleep(0.1)
        load.stop()

    def expect_all(self, stored, writers, before, what):
        self.assertEqual(len(stored), len(set(stored)), f"{what}: doubled")
        for writer, batches in zip(writers, before):
            own = [int(message.split(b" ")[1]) for message in stored if message.startswith(writer.prefix + b" ")]
            self.assertEqual(list(range(len(own))), own, f"{what}: out of order")
            self.assertGreaterEqual(len(own), batches * BATCH, f"{what}: acknowledged messages are missing")
            for number, offset in enumerate(writer.acknowledged[:batches]):
                self.assertEqual(writer.batch(number), stored[offset:offset + BATCH], f"{what}: at another place")

    def test_has_everything_that_was_acknowledged_before_it_began(self):
        self.everything_acknowledged_comes_back(rounds=2)

    @thorough("a minute of the test above; tools/test --all plays ten")
    def test_each_minute_has_everything_while_masters_are_killed(self):
        self.everything_acknowledged_comes_back(rounds=max(1, round(MINUTES)), period_s=60)


class RestoredCluster(BackupTest):
    def setUp(self):
        super().setUp()
        self.cluster.start(2)
        self.leader = self.cluster.wait_until_whole(2)

    def call(self, node, path, *flags):
        return subprocess.run(["curl", "-s", "--max-time", "30", *flags, f"http://{node.address}/v1/{path}"],
                              capture_output=True, text=True, timeout=60).stdout

    def kv(self, node, path, *flags):
        return self.call(node, f"kv/{path}", *flags)

    def append_as(self, node, producer, sequence, text):
        return node.ask({"type": "append", "message": text, "producer": producer, "sequence": sequence})

    def test_means_the_same_and_others_join_it(self):
        producer = self.leader.ask({"type": "register"})["producer"]
        first = self.append_as(self.leader, producer, 1, "one")
        named = self.leader.ask({"type": "append", "message": "named", "key": "order-17"})
        self.assertEqual("true", self.kv(self.leader, "app/limit", "-XPUT", "-d", "5"))
        self.assertRegex(self.back_up(), r"\n +messages +1 +2\n")
        self.assertEqual(0o700, stat.S_IMODE(self.folder.stat().st_mode))
        for path in self.folder.iterdir():
            self.assertEqual(0o600, stat.S_IMODE(path.stat().st_mode), path)
        key = json.loads((self.leader.data / "identity.json").read_text())["key"].encode()
        self.assertFalse([path for path in self.folder.iterdir() if key in path.read_bytes()])
        restored = self.restore()
        status = restored.status()
        self.assertEqual([self.leader.status()["cluster"]], status["former"])
        # The node stores its address a few milliseconds after it has begun to lead.
        until(lambda: restored.status()["members"][0]["address"] == restored.address, "the node has its own address")
        self.assertEqual(first, self.append_as(restored, producer, 1, "one"))
        self.assertEqual(named, restored.ask({"type": "append", "message": "named", "key": "order-17"}))
        self.assertIn(self.append_as(restored, producer, 2, "two")["offset"], range(1_000_002, 1_100_000))
        self.assertEqual("5", self.kv(restored, "app/limit?raw"))
        joined = self.cluster.add_node(through=restored)
        until(lambda: packets.tail(joined.address) == [b"one", b"named", b"two"], "it has the log")
        self.assertEqual("5", self.kv(joined, "app/limit?raw"))

    def test_has_the_same_locks_and_services(self):
        session = json.loads(self.call(self.leader, "session/create", "-XPUT", "-d", '{"TTL": "60s"}'))["ID"]
        self.assertEqual("true", self.kv(self.leader, f"jobs/leader?acquire={session}", "-XPUT", "-d", "me"))
        for service in ({"Name": "web", "Address": "192.0.2.7", "Port": 80},
                        {"Name": "job", "Check": {"TTL": "1h", "Status": "passing"}}):
            self.call(self.leader, "agent/service/register", "-XPUT", "-d", json.dumps(service))
        self.back_up()
        said = self.ctl("restore", self.folder, "--data-dir", self.cluster.directory / "unused")
        self.assertIn(f"these 1 restored leases and sessions:\n  session {session}, with the key jobs/leader", said)
        self.assertIn("register all services again", said)
        restored = self.restore()
        self.assertEqual(session, json.loads(self.kv(restored, "jobs/leader"))[0]["Session"])
        self.assertEqual(session, json.loads(self.call(restored, f"session/renew/{session}", "-XPUT"))[0]["ID"])
        self.assertEqual("false", self.kv(restored, "jobs/leader?acquire=" + json.loads(
            self.call(restored, "session/create", "-XPUT"))["ID"], "-XPUT"))
        found = json.loads(self.call(restored, "catalog/service/web"))
        self.assertEqual([80], [instance["ServicePort"] for instance in found])
        until(lambda: not json.loads(self.call(restored, "catalog/service/job")), "job has gone with its address")

    def test_takes_a_producer_that_had_sent_more(self):
        """It hears from which number on nothing is stored. So it can send again what has no answer."""
        producer = self.leader.ask({"type": "register"})["producer"]
        self.append_as(self.leader, producer, 1, "one")
        self.back_up()
        self.append_as(self.leader, producer, 2, "acknowledged and not in the backup")
        restored = self.restore()
        refused = self.append_as(restored, producer, 3, "three")
        self.assert_error("unknown-producer", refused)
        self.assertEqual(2, refused["expected"])
        self.assertIn("restored", refused["message"])

    def test_goes_on_where_the_last_run_ended_and_survives_being_killed(self):
        for number in range(3):
            self.append(self.leader, f"message {number}")
        self.back_up()
        before = {path.name: path.read_bytes() for path in self.folder.iterdir() if path.name != "backup.lock"}
        self.append(self.leader, "message 3")
        newest = max(self.folder.glob("*.entries"))
        with newest.open("ab") as file:
            file.write(b"what a run that was killed had written")
        (self.folder / "00000000000000009999.entries").write_bytes(b"likewise")
        self.assertRegex(self.ctl("check", self.folder), r"\n  messages +1 +3\n")
        self.back_up(self.cluster.nodes[1])
        self.assertTrue(newest.read_bytes().startswith(before[newest.name]))
        self.assertEqual([newest], list(self.folder.glob("*.entries")))
        self.assertRegex(self.ctl("check", self.folder), r"\n  messages +1 +4\n")

    def test_ends_where_it_is_told(self):
        self.kv(self.leader, "app/limit", "-XPUT", "-d", "5")
        for number in range(3):
            self.append(self.leader, f"message {number}")
        # Entries have their times in milliseconds, so no entry may share its millisecond with the limit.
        time.sleep(0.01)
        between = time.time()
        time.sleep(0.01)
        self.kv(self.leader, "app/limit", "-XPUT", "-d", "6")
        self.append(self.leader, "too much")
        self.back_up()
        restored = self.restore("--to-offset", "2")
        self.assertEqual([b"message 0", b"message 1"], packets.tail(restored.address))
        at = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(between)) + f".{int(between % 1 * 1000):03}Z"
        restored = self.restore("--to-time", at)
        self.assertEqual([b"message %d" % number for number in range(3)], packets.tail(restored.address))
        self.assertEqual("5", self.kv(restored, "app/limit?raw"))

    @unittest.skipUnless(os.geteuid() == 0, "only root restores for somebody else")
    def test_is_for_the_owner_of_the_folder_around_it(self):
        self.back_up()
        nobody = 65534
        home = self.cluster.directory / "home"
        home.mkdir()
        os.chown(home, nobody, nobody)
        self.ctl("restore", self.folder, "--data-dir", home / "node")
        self.assertEqual({nobody}, {path.stat().st_uid for path in home.rglob("*")})

    def test_has_a_private_folder_however_its_name_ends(self):
        for name, end in (("a", "/"), ("b", "//"), ("c", "/.")):
            self.back_up(folder=f"{self.folder}/{name}{end}")
            self.assertEqual(0o700, stat.S_IMODE((self.folder / name).stat().st_mode))

    def test_takes_a_new_volume_for_empty(self):
        volume = self.cluster.directory / "volume"
        for folder in (self.folder, volume):
            (folder / "lost+found").mkdir(parents=True)
        self.back_up()
        self.ctl("restore", self.folder, "--data-dir", volume)
        self.assertTrue((volume / "lost+found").is_dir())

    def test_is_not_written_to_a_local_folder_named_like_a_url(self):
        """`backup s3://bucket/x` once reported success, and had written the local folder `s3:`."""
        for words in (("backup", "s3://bucket/x"), ("backup", "host:/backups"), ("check", "gs://bucket"),
                      ("restore", self.folder, "--data-dir", "s3://bucket/x")):
            self.assertIn("local folders only", self.ctl(*words, status=2))

    def test_check_tells_the_space_and_refuses_an_old_backup(self):
        self.back_up()
        self.assertIn("a restore needs about 128", self.ctl("check", self.folder, "--max-age", "1h"))
        complete_to_ms = json.loads(self.ctl("check", self.folder, "--json"))["complete_to_ms"]
        until(lambda: time.time() * 1000 > complete_to_ms + 1001, "the backup is a second old")
        self.assertIn("more than --max-age", self.ctl("check", self.folder, "--max-age", "1s", status=1))

    def test_refuses_what_does_not_fit(self):
        self.append(self.leader, "message")
        self.back_up()
        restored = self.restore()
        self.assertIn("recovered or restored", self.back_up(restored, status=1))
        self.assertIn("is not empty", self.ctl("restore", self.folder, "--data-dir", self.leader.data, status=1))
        self.assertIn("is not a backup", self.ctl("check", self.leader.data, status=1))
        self.assertIn("other files", self.back_up(folder=self.leader.data, status=1))
        path = min(self.folder.glob("*.entries"))
        data = bytearray(path.read_bytes())
        data[-1] ^= 1
        path.write_bytes(data)
        self.assertIn(f"{path} is damaged", self.ctl("check", self.folder, status=1))
        node = self.cluster.new_node()
        self.assertIn(f"{path} is damaged", self.ctl("restore", self.folder, "--data-dir", node.data, status=1))


@thorough("it writes hundreds of megabytes; tests/unit/backup shows what a folder with a base holds")
class BackupOfAClusterThatDrops(BackupTest, Dropping):
    def test_begins_where_the_log_does_and_is_told_when_it_was_overtaken(self):
        self.begin(1)
        node = self.cluster.nodes[0]
        self.fill(200)
        self.wait_until_dropped(node)
        self.assertNotIn("messages 0 to", self.back_up())
        self.ctl("check", self.folder)
        restored = self.restore()
        end = self.expect_rest(restored)
        self.assertEqual(self.next, end)
        self.assertIn(restored.status()["next_offset"] - end, range(1_000_000, 1_100_000))
        restored.kill()
        self.fill(300)
        self.wait_until_dropped(node, beyond=end)
        self.assertIn("no member still has the messages", self.back_up(status=1))
        self.ctl("check", self.folder)


class BackupOfAClosedCluster(BackupTest):
    def test_needs_a_right_of_its_own_and_what_was_revoked_stays_revoked(self):
        access = Access(self.addCleanup).use(self.addCleanup)
        self.cluster.start(1)
        leader = self.cluster.wait_for_leader()
        self.append(leader, "one")
        offset = self.append(leader, "two")
        self.assertEqual(0, self.cluster.ctl("revoke", "billing").returncode)

        no_secret = {name: value for name, value in os.environ.items() if name != "BELLWETHER_SECRET"}
        for grant, status in ((("reader", "read", "operate"), 1), (("nightly", "backup"), 0)):
            done = subprocess.run([self.cluster.program("bellwetherctl"), "backup", self.folder,
                                   "--clusterip", leader.address],
                                  env={**no_secret, "BELLWETHER_TOKEN": str(access.token_file(*grant))},
                                  capture_output=True, text=True, timeout=60)
            self.assertEqual(status, done.returncode, done.stderr)
        secret = access.secret.read_text().strip().encode()
        self.assertFalse([path for path in self.folder.iterdir() if secret in path.read_bytes()])
        restored = self.restore("--to-offset", str(offset))
        until(lambda: packets.tail(restored.address) == [b"one"], "it knows who is revoked, and answers")
        with self.assertRaises(OSError):
            self.log_in(restored, access.token("billing", "read"))
        self.log_in(restored, access.token("billing-2", "read"))
        restored.kill()
        opened = subprocess.run([self.cluster.program("bellwether-node"), "--myport", str(restored.port),
                                 "--data-dir", restored.data],
                                env=no_secret, capture_output=True, text=True, timeout=60)
        self.assertEqual(2, opened.returncode, opened.stderr)
        self.assertIn("secured cluster", opened.stderr)

    def log_in(self, node, token):
        before = os.environ[packets.TOKEN_VARIABLE]
        os.environ[packets.TOKEN_VARIABLE] = token
        try:
            return packets.tail(node.address)
        finally:
            os.environ[packets.TOKEN_VARIABLE] = before
