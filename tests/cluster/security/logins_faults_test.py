"""Logins by JWT over a slow link and with a full disk (LI6, LI14)."""
import json
import os
import time
import unittest

from archive_test import oldest_segment
from case import programs, thorough
from full_disk_test import SMALL, SmallDisk
from harness import network
from harness.waiting import until
from issuer import Key
from jwt_file import JwtFile
from logins_programs_test import WithLogins


class LoginsOverSlowLink(WithLogins):
    def setUp(self):
        if reason := network.why_not():
            raise unittest.SkipTest(reason)
        super().setUp()
        # The node's network namespace has a loopback of its own, so the keys come from a file.
        (self.issuer.folder / "keys.json").write_text(json.dumps({"keys": [self.issuer.keys[0].jwk]}))
        self.issuer.write_logins({"team": "all"}, keys="keys.json")
        self.cluster = network.NetworkCluster(programs())
        self.addCleanup(self.cluster.close)
        self.cluster.flags = ["--quiet", "--retain-bytes", "64M"]
        self.node = self.cluster.add_node()
        self.jwt = JwtFile(self.addCleanup, self.issuer, self.access, lifetime_s=2)

    def outlive_jwts(self, program, *arguments, stdin=""):
        began = time.monotonic()
        process = self.start(program, *arguments, *self.jwt.flags)
        process.communicate(stdin.encode(), timeout=120)
        self.assertEqual(0, process.returncode, process.said()[-1000:])
        self.assertGreater(time.monotonic() - began, 2 * self.jwt.lifetime_s)
        return process.said()

    @thorough("each transfer has to outlast several JWTs")
    def test_a_producer_a_consumer_and_a_backup_resume_after_each_expiry(self):
        self.node.host.limit_at_switch(20)
        lines = [f"line-{number}-{os.urandom(500).hex()}" for number in range(12_000)]
        self.outlive_jwts("bellwether-producer", "--stdin", stdin="\n".join(lines))
        read = self.outlive_jwts("bellwetherctl", "tail").splitlines()
        self.assertTrue(lines == [line for line in read if line.startswith("line-")])
        backup = self.access.folder / "backup"
        self.outlive_jwts("bellwetherctl", "backup", backup)
        self.expect_exit(0, "  messages  1           12000\n", self.start("bellwetherctl", "check", backup))

    @thorough("the log has to outgrow a segment")
    def test_a_backup_whose_snapshot_outlasts_each_jwt_says_so(self):
        for number in range(120):
            self.assertEqual(0, self.cluster.ctl("put", f"key-{number}", os.urandom(50_000).hex()).returncode)
        producer = self.start("bellwether-producer", "--stdin", *self.jwt.flags)
        producer.communicate((b"x" * 50_000 + b"\n") * 3000, timeout=120)
        until(lambda: oldest_segment(self.node) > 1, "a backup has to begin with a snapshot")
        self.node.host.limit_at_switch(20)
        self.expect_exit(1, "use one that outlasts the transfer",
                         self.start("bellwetherctl", "backup", self.access.folder / "backup", *self.jwt.flags))


@unittest.skipUnless(os.geteuid() == 0, "only root can mount a small file system")
class LoginsWithFullDisk(WithLogins):
    def status_by(self, key):
        jwt = self.file_with(self.issuer.jwt("anna", "team", key=key))
        return self.start("bellwetherctl", "status", "--token", jwt, "--ca", self.access.authority)

    @thorough("a failed write of the keys is retried after a minute")
    def test_rotated_keys_count_at_once_and_are_saved_when_there_is_space(self):
        node = self.cluster.new_node()
        disk = SmallDisk(node.data, SMALL)
        self.addCleanup(disk.close)
        node.start("--makeMasterOnError", "--clusterip", node.address)
        until(lambda: self.cluster.is_voter(node), "the node has started its cluster")
        saved = node.data / "login-keys.json"
        until(lambda: "key-1" in saved.read_text(), "the node has saved the first key")
        disk.fill()
        old, new = self.issuer.keys[0], Key(self.issuer.folder, "key-2")
        self.issuer.keys = [new]
        self.expect_exit(0, "leader", self.status_by(new))
        self.expect_exit(1, 'kid is "key-1"', self.status_by(old))
        until(lambda: "keys could not be saved" in node.said(), "the node warns")
        disk.free()
        until(lambda: "key-2" in saved.read_text(), "the node has saved the second key", seconds=120)
        self.assertNotIn("key-1", saved.read_text())
        self.issuer.mode = "hangs"
        node.kill()
        node.start()
        self.cluster.wait_until_serving()
        self.expect_exit(0, "leader", self.status_by(new))
