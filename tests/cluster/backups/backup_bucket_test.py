"""The continuous backup, with real S3 servers (docs/backup.md). tests/unit/bucket has its rules."""
import json
import os
import re
import shutil
import signal
import subprocess
from typing import Any
from unittest import mock

import s3_server
from archive_test import MIB, oldest_segment, values
from backup_test import BackupTest
from case import thorough
from closed import Access
from compaction_test import AT_ONCE, configure
from harness import packets, processes
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from logs_restored_test import call
from small_kafka import Connection
from small_kafka_groups import places
from small_kafka_transactions import Transactor

URL = "s3://acme/prod"


@s3_server.needs_s3_server
class BucketTest(BackupTest):
    open_server = staticmethod(s3_server.garage)

    def setUp(self) -> None:
        super().setUp()
        self.server = self.enterContext(self.open_server())
        key = self.cluster.directory / "backup.key"
        self.ctl("secret", key)
        self.enterContext(mock.patch.dict(os.environ, self.server.environment, BELLWETHER_BUCKET_KEY=str(key)))
        # With this history, an hour of the rules lasts 2 s, and the leader makes a run each second.
        self.cluster.flags = ["--quiet", "--bucket", URL, "--bucket-history", "48s"]

    def wait_for_backup(self, node: Node) -> None:
        until(lambda: node.status()["bucket"]["current"], "the bucket has every write")

    def wait_for_problem(self, node: Node, text: str) -> None:
        until(lambda: text in self.cluster.ctl("status", at=node).stdout.decode(), f"status says '{text}'")

    def lose_everything(self) -> Node:
        for node in self.cluster.nodes:
            node.kill()
            node.id = None
            shutil.rmtree(node.data)
        return self.restore(folder=URL, start=["--quiet"])

    def check_writes_through_kills(self, kills: int) -> None:
        def everything(node: Node) -> list[Any]:
            with Connection(node.port) as kafka:
                return [values(node, "orders"), values(node, "users"), places(kafka, "billing"),
                        call(node, "GET", "kv/?recurse")]
        leader = self.cluster.start(3)[0]
        configure(leader, "users", AT_ONCE)
        call(leader, "PUT", "topics/orders", '{"partitions": 2}')
        for number in range(kills):
            self.cluster.wait_until_whole(3).kill()
            leader = self.cluster.wait_until_serving()
            text = f"in clear {number}"
            call(leader, "POST", "topics/users/messages?key=last", text)
            call(leader, "PUT", f"kv/{number}", text)
            with Connection(leader.port) as kafka:
                producer = Transactor(kafka, "copier")
                self.assertEqual([0] * 4, [producer.produce("orders", [text.encode()], (0, 1)),
                                           producer.stage("billing", "orders", number), producer.end(commits=True),
                                           producer.produce("orders", [b"never committed"])])
            next(node for node in self.cluster.nodes if not node.is_running()).start()
        leader = self.cluster.wait_until_whole(3)
        until(lambda: len(values(leader, "users")) == 1, "the topic is compacted")
        expected = everything(leader)
        self.assertEqual(2 * kills, len(expected[0]))
        for node in self.cluster.nodes:
            self.wait_for_backup(node)
        self.assertRegex(self.cluster.ctl("doctor").stdout.decode(), "backup: the newest restore point is .* old")
        self.assertCountEqual([b"age_seconds", b"bytes", b"failing"],
                              re.findall(rb"TYPE bellwether_backup_(\w+) gauge", curl(leader, "/metrics").body))
        self.assertEqual([], self.cluster.lines_matching(re.compile("of the backup ends")))
        self.assertEqual(expected, everything(self.lose_everything()))
        for key, size in self.server.objects().items():
            body = self.server.request("GET", key).stdout
            self.assertEqual((size, False), (len(body), b"in clear" in body))


class BucketBackup(BucketTest):
    def test_everything_comes_back_after_all_nodes_are_erased(self) -> None:
        self.check_writes_through_kills(2)

    def test_a_cluster_that_stops_all_at_once_uploads_its_last_writes(self) -> None:
        self.cluster.flags[-1] = "7d"
        self.cluster.start(3)
        self.append(self.cluster.wait_until_whole(3), "last")
        for node in self.cluster.nodes:
            node.signal(signal.SIGTERM)
        self.assertEqual([0] * 3, [node.wait_for_exit() for node in self.cluster.nodes])
        self.assertEqual(["last"], values(self.lose_everything(), "messages"))

    def test_a_hanging_bucket_holds_up_no_write_and_gets_nothing_twice(self) -> None:
        node = self.cluster.add_node("--replay-bytes", "0")
        call(node, "PUT", "topics/metrics", '{"retention_ms": 1000}')
        call(node, "POST", "topics/audit/messages", "a" * 4 * MIB)
        self.wait_for_backup(node)
        self.server.process.send_signal(signal.SIGSTOP)
        call(node, "POST", "topics/audit/messages", "within")
        self.wait_for_problem(node, "writes have not reached the bucket")
        for _ in range(36):
            call(node, "POST", "topics/metrics/messages", "m" * 2 * MIB)
        until(lambda: oldest_segment(node) > 1, "the first segment is gone")
        self.server.process.send_signal(signal.SIGCONT)
        self.wait_for_backup(node)
        first_series = [key for key in self.server.objects() if f"/{1:020}-" in key]
        self.assertEqual(len(first_series), len({key[-32:] for key in first_series}), "the chain has no branch")
        self.assertNotIn("of the backup ends", node.said())
        until(lambda: "problems" not in node.status()["bucket"], "the warning is gone")
        self.assertEqual(["a" * 4 * MIB, "within"], values(self.lose_everything(), "audit"))

    def test_a_wrong_setting_is_reported_with_its_remedy(self) -> None:
        node = self.cluster.add_node()
        self.wait_for_backup(node)
        self.ctl("secret", other_key := self.cluster.directory / "other.key")
        credentials = self.cluster.directory / "credentials.json"
        for url, variables, remedy in (
                ("s3://other/prod", {}, "create the bucket"),
                (f"http://127.0.0.1:{processes.free_port()}/acme", {}, "check the URL"),
                (URL, {"BELLWETHER_BUCKET_REGION": "eu-west-1"}, "set --bucket-region us-east-1"),
                (URL, {"AWS_SECRET_ACCESS_KEY": "wrong"}, "the credentials"),
                (URL, {"BELLWETHER_BUCKET_KEY": str(other_key)}, "needs the key with the mark"),
                (URL, {"BELLWETHER_BUCKET_CREDENTIALS": str(credentials)}, "correct --bucket-credentials")):
            node.kill()
            node.environment = variables
            node.start("--clusterip", node.address, "--bucket", url)
            self.assertIn(remedy, self.ctl("check", url, status=1, environment=variables))
            self.wait_for_problem(node, remedy[1:])
            until(lambda: remedy in node.said(), "the log has the remedy")
        self.append(self.cluster.wait_until_serving(), "written without a bucket")
        credentials.write_text(json.dumps({"AccessKeyId": self.server.key_id, "SecretAccessKey": self.server.secret}))
        self.wait_for_backup(node)
        self.assertNotIn(self.server.secret, node.said())

    def test_a_follower_notices_a_leader_without_the_flag(self) -> None:
        flags, self.cluster.flags = self.cluster.flags, []
        self.cluster.add_node("--priority", "9")
        self.wait_for_problem(self.cluster.add_node(*flags), "check that the leader has --bucket")
        self.assertIn(b"the leader has no --bucket", self.cluster.ctl("backup", "--verify-bucket").stderr)

    def test_a_follower_repeats_the_cause_that_only_the_leader_sees(self) -> None:
        self.cluster.add_node("--priority", "9", "--bucket-region", "eu-west-1")
        follower = self.cluster.add_node()
        expected = re.compile("have not reached the bucket for .*; set --bucket-region us-east-1")
        until(lambda: expected.search(str(follower.status()["bucket"])), "the follower names the cause")
        self.assertEqual(1, len(follower.status()["bucket"]["problems"]))
        failed = self.cluster.ctl("backup", "--verify-bucket", "--timeout", "4s", at=follower)
        self.assertEqual((1, True), (failed.returncode, b"set --bucket-region" in failed.stderr))

    def test_a_damaged_object_is_named_and_a_verification_replaces_its_series(self) -> None:
        node = self.cluster.add_node("--bucket-verify-bytes", "0")
        self.wait_for_backup(node)
        self.append(node, "kept")
        self.wait_for_backup(node)
        first = min(self.server.objects())
        self.server.request("PUT", first, b"x" * 200).check_returncode()
        self.assertIn(f"{first} is damaged", self.ctl("check", URL, status=1))
        verified = self.cluster.ctl("backup", "--verify-bucket", "--json")
        self.assertEqual([f"{first} is damaged"], json.loads(verified.stdout)["losses"])
        self.ctl("check", URL)
        self.server.request("DELETE", min(key for key in self.server.objects() if f"/{2:020}-" in key))
        until(lambda: f"/{3:020}-" in max(self.server.objects()), "the leader replaces a series by itself")
        self.assertEqual(["kept"], values(self.lose_everything(), "messages"))

    def test_a_rolled_back_node_does_not_continue_the_chain(self) -> None:
        """Both histories have the same ballots, and the second is the longer one when it meets the bucket."""
        node = self.cluster.add_node()
        node.stop()
        shutil.copytree(node.data, copy := node.directory / "copy")
        with_bucket = node.flags
        for flags, texts in ((with_bucket, ["lost"]), (["--clusterip", node.address], ["a", "b", "c"])):
            shutil.rmtree(node.data)
            shutil.copytree(copy, node.data)
            node.start(*flags)
            for text in texts:
                self.append(self.cluster.wait_until_serving(), text)
            node.stop()
        self.wait_for_backup(node.start(*with_bucket))
        self.assertIn("may have been rolled back", node.said())
        self.assertEqual(["a", "b", "c"], values(self.lose_everything(), "messages"))

    def test_an_older_point_of_a_secured_cluster_keeps_later_revocations(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        refused = subprocess.run([self.cluster.program("bellwether-node"), "--bucket", URL, "--bucket-key",
                                  access.secret], capture_output=True, text=True, timeout=60)
        self.assertIn("has the cluster's secret", refused.stderr)
        node = self.cluster.add_node()
        self.append(node, "early")
        self.wait_for_backup(node)
        older = f"s3://acme/{max(self.server.objects())}"
        self.append(node, "late")
        self.ctl("revoke", "billing", "--clusterip", node.address)
        node.stop()
        restored = self.restore(folder=older)
        self.assertEqual([b"early"], packets.tail(restored.address))
        self.assertIn("revoked", self.ctl("status", "--clusterip", restored.address, "--token",
                                          access.token_file("billing", "all"), status=1))


@thorough("it downloads MinIO, and kills twenty leaders")
class BucketWithTls(BucketTest):
    open_server = staticmethod(s3_server.minio_with_tls)

    def test_everything_comes_back_and_the_certificate_is_checked(self) -> None:
        self.check_writes_through_kills(20)
        self.assertIn("TLS fails", self.ctl("check", URL, status=1, environment={"SSL_CERT_FILE": os.devnull}))

    def test_a_listing_has_several_pages_and_old_series_are_deleted(self) -> None:
        self.server.request("PUT", "prod/0/[1-1100]", b"not ours").check_returncode()
        self.cluster.flags[-1] = "12s"
        node = self.cluster.add_node()
        self.append(node, "kept")
        self.wait_for_backup(node)
        self.ctl("check", URL)
        self.server.request("DELETE", "prod/0/[2-1100]").check_returncode()
        until(lambda: not any(f"/{1:020}-" in key for key in self.server.objects()), "the first series is gone", 90)
        self.assertIn("prod/0/1", self.server.objects())
        self.assertEqual(["kept"], values(self.lose_everything(), "messages"))
