"""The data that each release has stored opens and restores. tests/releases has it, with its expected contents."""
import base64
import hashlib
import json
import os
import pathlib
from unittest import mock

import s3_server
from archive_test import oldest_segment
from closed import ctl
from harness import packets
from harness.curl import curl
from harness.waiting import until
from issuer import Issuer
from logins_revocation_test import refusal
from registry_calls import Registry, framed, record, schema_request, zigzag
from release_data import ReleaseData, consume, expected_of, wait_for_floor, with_kcat
from release_queues import QueueChecks
from small_kafka import LIST_OFFSETS, Connection
from small_kafka_groups import CONSUMER_DESCRIBE


def offsets_in(listed, *fields):
    """Returns these fields of each committed offset. The files of the earlier releases have other names for them."""
    current = {"part": "partition", "next": "offset", "behind": "lag"}
    renamed = [{current.get(name, name): value for name, value in one.items()} for one in listed]
    return [[one[field] for field in fields] for one in renamed]


def committed_offsets(node, group):
    [topic] = curl(node, f"/v1/groups/{group}").json()["topics"]
    return topic["offsets"]


class Release(ReleaseData, QueueChecks):
    def check_messages(self, leader, expected):
        end = leader.status()["next_offset"]
        for node in self.cluster.nodes:
            told = self.cluster.ctl("tail", at=node).stdout
            self.assertEqual(expected["bytes_of_tail"], len(told))
            self.assertEqual(expected["sha256_of_tail"], hashlib.sha256(told).hexdigest())
        last = {"producer": expected["producer"], "sequence": expected["last_sequence"]}
        repeated = leader.ask({"type": "append", "message": "again", **last})
        self.assertEqual("appended", repeated["type"], repeated)
        self.assertLess(repeated["offset"], end)
        return end

    def check_appends(self, leader, end):
        self.assertEqual(end, self.append(leader, "new"))
        self.assertEqual([b"new"], packets.tail(leader.address, end))

    def test_of_39ea785_opens_whole_and_remembers_its_producers(self):
        expected = self.unpack("39ea785")
        leader = self.start_on(expected["ports"])
        end = self.check_messages(leader, expected)
        self.check_idempotency_keys(leader, end)
        self.check_appends(leader, end)

    def check_packing(self, release):
        """The release had no archive, so today's cleaner is the first to pack its segments."""
        expected = self.unpack(release)
        self.start_on(expected["ports"])
        self.cluster.ctl("append", "--topic", "junk", "dead").check_returncode()
        self.cluster.ctl("topic", "junk", "--empty").check_returncode()
        self.cluster.ctl("purge").check_returncode()
        until(lambda: min(map(oldest_segment, self.cluster.nodes)) > 1, "the release's segment is gone")
        leader = self.cluster.wait_until_serving()
        self.check_messages(leader, expected)
        return leader, expected

    def test_segments_of_39ea785_are_packed(self):
        self.check_packing("39ea785")

    # ---- the second release, which has a store

    def check_idempotency_keys(self, leader, end):
        for number in range(20):
            stored = curl(leader, "/v1/messages", "-d", "again", "-H", f"Idempotency-Key: order-{number}").json()
            self.assertLess(stored["offset"], end, number)

    def check_store(self, node, expected):
        entries = curl(node, "/v1/kv/?recurse").json()
        fields = "Value", "Flags", "CreateIndex", "ModifyIndex", "Session"
        self.assertEqual(expected["store"], {entry["Key"]: [entry.get(field) for field in fields] for entry in entries})

    def check_session_and_lease(self, node, expected):
        session, lease = expected["session"], expected["lease"]
        self.assertEqual(session, curl(node, f"/v1/session/info/{session}").json()[0]["ID"])
        self.assertEqual(200, curl(node, f"/v1/session/renew/{session}", "-XPUT").status)
        told = curl(node, "/v3/lease/timetolive", "-d", json.dumps({"ID": lease, "keys": True})).json()
        self.assertEqual([b"leased/a"], [base64.b64decode(key) for key in told["keys"]], told)
        curl(node, "/v3/lease/revoke", "-d", json.dumps({"ID": lease}))
        self.assertEqual(404, curl(node, "/v1/kv/leased/a").status)

    def test_of_0ea03a2_opens_whole_with_its_store(self):
        expected = self.unpack("0ea03a2")
        leader = self.start_on(expected["ports"])
        end = self.check_messages(leader, expected)
        self.check_idempotency_keys(leader, end)
        for node in self.cluster.nodes:
            self.check_store(node, expected)
        self.check_session_and_lease(leader, expected)
        self.check_appends(leader, end)

    def test_segments_of_0ea03a2_are_packed(self):
        self.check_store(*self.check_packing("0ea03a2"))

    # ---- the third release, which has topics and consumer groups

    def check_topics(self, node, expected):
        for topic, held in expected["topics"].items():
            lines = sorted(consume(node, topic, "%p %o %T %k %h %s"))
            self.assertEqual(held, {"messages": len(lines), "sha256": hashlib.sha256(b"\n".join(lines)).hexdigest()})

    def check_searches(self, node, topic):
        """A search by timestamp finds the first record that is not older. Early files have no index for that."""
        records = sorted([*map(int, line.split())] for line in consume(node, topic, "%p %o %T"))
        with Connection(node.port) as kafka:
            for partition, _, wanted in records[::len(records) // 10]:
                first = next(one[1:] for one in records if one[0] == partition and one[2] >= wanted)
                topics = [{"name": topic, "parts": [{"index": partition, "time": wanted}]}]
                found = kafka.ask(LIST_OFFSETS, 7, topics=topics)["topics"][0]["parts"][0]
                self.assertEqual([0, *first], [found["error"], found["offset"], found["time"]], (topic, wanted))

    def check_groups(self, node, expected, *fields):
        for group, offsets in expected["groups"].items():
            self.assertEqual(offsets_in(offsets, *fields), offsets_in(committed_offsets(node, group), *fields), group)

    def check_topics_and_groups(self, release):
        expected = self.unpack(release)
        leader = self.start_on(expected["ports"])
        # The owners come first, because their sessions expire. The time of a commit, `committed`, is not stored.
        if "owner" in expected["groups"]["billing"][0]:
            self.check_groups(leader, expected, "owner")
        end = self.check_messages(leader, expected)
        self.check_idempotency_keys(leader, end)
        self.check_topics(leader, expected)
        for topic in ("messages", "orders"):
            self.check_searches(leader, topic)
        for node in self.cluster.nodes:
            self.check_store(node, expected)
            self.check_groups(node, expected, "partition", "offset", "end", "lag")
        self.check_session_and_lease(leader, expected)
        self.check_appends(leader, end)

    def check_restore(self, release):
        return self.check_restore_from(self.unpack(release), self.data / "backup")

    def check_restore_from(self, expected, source):
        node = self.cluster.new_node()
        # This machine's date may be earlier than that of the data.
        ctl("restore", source, "--data-dir", node.data, "--accept-clock")
        node.start("--clusterip", node.address)
        node.id = until(node.leader_id, "the restored node leads")
        wait_for_floor(node)
        self.assertEqual(expected["sha256_of_tail"], hashlib.sha256(self.cluster.ctl("tail").stdout).hexdigest())
        self.check_topics(node, expected)
        # A restore leaves a gap after the last offset of each partition, which does not count as lag.
        self.check_groups(node, expected, "partition", "lag")
        self.check_store(node, expected)
        return node

    def check_restore_by_topic(self, expected):
        [node] = self.cluster.start(1)
        for topic in ("messages", *expected["topics"]):
            ctl("restore", self.data / "backup", "--topic", topic, "--clusterip", node.address)
        self.assertEqual(expected["sha256_of_tail"], hashlib.sha256(self.cluster.ctl("tail").stdout).hexdigest())
        self.check_topics(node, expected)
        self.check_groups(node, expected, "partition", "offset")

    @with_kcat
    def test_of_c5dbd229_opens_whole_with_its_topics_and_groups(self):
        self.check_topics_and_groups("c5dbd229")

    @with_kcat
    def test_segments_of_c5dbd229_are_packed(self):
        self.check_topics(*self.check_packing("c5dbd229"))

    @with_kcat
    def test_backup_of_c5dbd229_is_restored_whole(self):
        self.check_restore("c5dbd229")

    @with_kcat
    def test_backup_of_c5dbd229_is_restored_topic_by_topic(self):
        self.check_restore_by_topic(self.unpack("c5dbd229"))

    # ---- the fourth release, which has an archive, a compacted topic and aborted transactions

    @with_kcat
    def test_of_6acea481_opens_whole_with_its_topics_and_groups(self):
        self.check_topics_and_groups("6acea481")

    @with_kcat
    def test_backup_of_6acea481_is_restored_topic_by_topic(self):
        self.check_restore_of_topics_without_gaps("6acea481")

    def check_restore_of_topics_without_gaps(self, release):
        expected = self.unpack(release)
        # check_topics_with_gaps has these two topics.
        del expected["topics"]["payments"], expected["topics"]["users"]
        self.check_restore_by_topic(expected)

    @with_kcat
    def test_backup_of_6acea481_is_restored_whole_and_its_topics_with_gaps_one_by_one(self):
        self.check_topics_with_gaps(self.check_restore("6acea481"))

    def check_topics_with_gaps(self, node):
        """The restore of one topic closes the gaps between its offsets, so the whole restore is the reference."""
        for topic in ("payments", "users"):
            ctl("restore", self.data / "backup", "--topic", topic, "--as", f"{topic}-copy", "--clusterip", node.address)
            original, copy = (sorted(consume(node, name, "%p %T %k %h %s"), key=lambda line: line.split()[0])
                              for name in (topic, f"{topic}-copy"))
            self.assertEqual(original, copy)

    # ---- the fifth release, which has a group of the consumer protocol and a backup in a bucket

    @with_kcat
    def test_of_528fc75d_opens_whole_with_its_group_of_the_consumer_protocol(self):
        self.check_consumer_protocol("528fc75d")

    def check_consumer_protocol(self, release):
        self.check_topics_and_groups(release)
        with Connection(self.cluster.wait_until_serving().port) as kafka:
            [group] = kafka.ask(CONSUMER_DESCRIBE, 0, groups=["shipping"])["groups"]
        self.assertEqual(0, group["error"], group)

    @with_kcat
    def test_backup_of_528fc75d_is_restored_topic_by_topic(self):
        self.check_restore_of_topics_without_gaps("528fc75d")

    @with_kcat
    def test_backup_of_528fc75d_is_restored_whole_and_its_topics_with_gaps_one_by_one(self):
        self.check_topics_with_gaps(self.check_restore("528fc75d"))

    @with_kcat
    @s3_server.needs_s3_server
    def test_bucket_of_528fc75d_is_restored_whole(self):
        self.check_bucket_restore("528fc75d")

    def check_bucket_restore(self, release):
        expected = self.unpack(release)
        server = self.enterContext(s3_server.garage())
        objects, key = self.data / "bucket", self.data / "bucket.key"
        for path in filter(pathlib.Path.is_file, objects.rglob("*")):
            server.request("PUT", str(path.relative_to(objects)), path.read_bytes()).check_returncode()
        key.chmod(0o600)
        with mock.patch.dict(os.environ, server.environment, BELLWETHER_BUCKET_KEY=str(key)):
            node = self.check_restore_from(expected, "s3://acme/prod")
        for group in expected["groups"]:
            self.assertGreater(min(one["end"] for one in committed_offsets(node, group)), 1_000_000)
        self.assertEqual([b"0"], consume(node, "late", "%o"))

    @s3_server.needs_s3_server
    def test_bucket_of_528fc75d_is_continued(self):
        self.check_bucket_continues("528fc75d")

    def check_bucket_continues(self, release):
        self.unpack(release)
        server = self.enterContext(s3_server.garage())
        objects, key = self.data / "bucket", self.data / "bucket.key"
        for path in filter(pathlib.Path.is_file, objects.rglob("*")):
            server.request("PUT", str(path.relative_to(objects)), path.read_bytes()).check_returncode()
        former = server.objects()
        self.enterContext(mock.patch.dict(os.environ, server.environment, BELLWETHER_BUCKET_KEY=str(key)))
        leader = self.start_on([21821, 21822, 21823], "--bucket", "s3://acme/prod")
        # A name ends with the object's id and that of its parent.
        tip = max(former).split("-")[-2]
        until(lambda: any(name.endswith(tip) for name in server.objects()), "the chain has a new object")
        verified = self.cluster.ctl("backup", "--verify-bucket", "--json", at=leader)
        self.assertEqual([], json.loads(verified.stdout)["losses"])

    # ---- the sixth release, which has a restored node with reused segments and a revoked login

    @with_kcat
    def test_of_a13edd5a_opens_whole_with_its_group_of_the_consumer_protocol(self):
        self.check_consumer_protocol("a13edd5a")

    @with_kcat
    def test_backup_of_a13edd5a_is_restored_topic_by_topic(self):
        self.check_restore_of_topics_without_gaps("a13edd5a")

    @with_kcat
    def test_backup_of_a13edd5a_is_restored_whole_and_its_topics_with_gaps_one_by_one(self):
        self.check_topics_with_gaps(self.check_restore("a13edd5a"))

    @with_kcat
    @s3_server.needs_s3_server
    def test_bucket_of_a13edd5a_is_restored_whole(self):
        self.check_bucket_restore("a13edd5a")

    @s3_server.needs_s3_server
    def test_bucket_of_a13edd5a_is_continued(self):
        self.check_bucket_continues("a13edd5a")

    def start_restored(self, restored):
        secret = self.data / "cluster.secret"
        token = ctl("token", "test", "all", "--secret", secret).strip()
        self.enterContext(mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: token}, BELLWETHER_SECRET=str(secret)))
        node = self.cluster.new_node()
        (self.data / str(restored["port"])).rename(node.data)
        node.start("--clusterip", node.address, "--logins", self.data / "logins.json")
        until(lambda: self.cluster.is_voter(node), "the restored node leads")
        wait_for_floor(node)
        return self.cluster.wait_until_serving()

    def test_restored_node_of_a13edd5a_keeps_its_offsets_and_writes_on_in_a_reused_segment(self):
        self.check_restored_node("a13edd5a")

    def check_restored_node(self, release):
        def audit():
            lines = self.cluster.ctl("tail", "--topic", "audit", "--json").stdout.splitlines()
            return [[one["offset"], one["message"]] for one in map(json.loads, lines)]
        restored = self.unpack(release)["restored"]
        node = self.start_restored(restored)
        self.assertEqual(restored["audit"], audit())
        self.cluster.ctl("append", "--topic", "audit", "new").check_returncode()
        node.kill()
        node.start()
        self.cluster.wait_until_serving()
        self.assertEqual([*restored["audit"], [restored["audit"][-1][0] + 1, "new"]], audit())
        node.stop()
        ctl("inspect", node.data, "--verify")

    def test_login_that_a13edd5a_has_revoked_stays_revoked_until_the_undo(self):
        self.check_revoked_login("a13edd5a")

    def check_revoked_login(self, release):
        restored = self.unpack(release)["restored"]
        # The archive lacks the provider's private key, so the provider gets a new one.
        issuer = Issuer(self.addCleanup)
        (self.data / "keys.json").write_text(json.dumps({"keys": [issuer.keys[0].jwk]}))
        url = json.loads((self.data / "logins.json").read_text())["sso"]["issuer"]
        former, other = (issuer.jwt(name, "staff", iss=url) for name in ("former", "other"))
        node = self.start_restored(restored)
        until(lambda: not refusal(node, other), "the node serves another login")
        self.assertIn("was revoked", refusal(node, former))
        self.cluster.ctl("revoke", restored["revoked"], "--undo").check_returncode()
        until(lambda: not refusal(node, former), "the node serves the login again")

    # ---- the seventh release, which has a work queue

    @with_kcat
    def test_of_bbc308c1_opens_whole_with_its_groups_and_its_queue(self):
        self.check_consumer_protocol("bbc308c1")
        self.check_queue("bbc308c1")

    @with_kcat
    def test_backup_of_bbc308c1_is_restored_topic_by_topic(self):
        self.check_restore_of_queue_by_topic("bbc308c1")

    def check_restore_of_queue_by_topic(self, release):
        self.check_restore_of_topics_without_gaps(release)
        queue = expected_of(release)["queue"]
        for topic in ("failed", queue["topic"]):
            ctl("restore", self.data / "backup", "--topic", topic, "--clusterip", self.cluster.nodes[0].address)
        self.check_jobs(queue, dict.fromkeys(queue["unfinished"], 2))

    @with_kcat
    def test_backup_of_bbc308c1_is_restored_whole_and_its_topics_with_gaps_one_by_one(self):
        self.check_topics_with_gaps(self.check_restore("bbc308c1"))
        self.check_queue("bbc308c1")

    @with_kcat
    @s3_server.needs_s3_server
    def test_bucket_of_bbc308c1_is_restored_whole(self):
        self.check_bucket_restore("bbc308c1")
        self.check_queue("bbc308c1")

    @s3_server.needs_s3_server
    def test_bucket_of_bbc308c1_is_continued(self):
        self.check_bucket_continues("bbc308c1")

    def test_restored_node_of_bbc308c1_keeps_its_offsets_and_writes_on_in_a_reused_segment(self):
        self.check_restored_node("bbc308c1")

    def test_login_that_bbc308c1_has_revoked_stays_revoked_until_the_undo(self):
        self.check_revoked_login("bbc308c1")

    # ---- the eighth release, which has jobs that wait for a retry

    @with_kcat
    def test_of_133608f3_opens_whole_with_its_groups_and_its_queues(self):
        self.check_consumer_protocol("133608f3")
        self.check_queue("133608f3")
        self.check_retries("133608f3")

    @with_kcat
    def test_backup_of_133608f3_is_restored_topic_by_topic(self):
        self.check_restore_of_queue_by_topic("133608f3")

    @with_kcat
    def test_backup_of_133608f3_is_restored_whole_and_its_topics_with_gaps_one_by_one(self):
        self.check_topics_with_gaps(self.check_restore("133608f3"))
        self.check_queue("133608f3")
        self.check_retries("133608f3")

    @with_kcat
    @s3_server.needs_s3_server
    def test_bucket_of_133608f3_is_restored_whole(self):
        self.check_bucket_restore("133608f3")
        self.check_queue("133608f3")
        self.check_retries("133608f3")

    @s3_server.needs_s3_server
    def test_bucket_of_133608f3_is_continued(self):
        self.check_bucket_continues("133608f3")

    def test_restored_node_of_133608f3_keeps_its_offsets_and_writes_on_in_a_reused_segment(self):
        self.check_restored_node("133608f3")

    def test_login_that_133608f3_has_revoked_stays_revoked_until_the_undo(self):
        self.check_revoked_login("133608f3")

    # ---- the ninth release, which has schemas, a long window and a delayed queue

    def check_schemas(self, node, schemas):
        registry, latest = Registry.at(node), {}
        for one in schemas["registered"]:
            subject, body = one["subject"], one["body"]
            latest[subject] = latest.get(subject, 0) + 1
            found = registry.call("POST", f"/subjects/{subject}?deleted=true", body)
            self.assertEqual((one["id"], latest[subject]), (found["id"], found["version"]), subject)
            stored = registry.get(f"/schemas/ids/{one['id']}")
            # The registry keeps Avro and JSON Schema without spaces.
            self.assertEqual(body["schema"].replace(" ", ""), stored["schema"].replace(" ", ""))
            for field, default in (("schemaType", "AVRO"), ("references", [])):
                self.assertEqual(body.get(field, default), stored.get(field, default), subject)
        self.assertEqual(sorted(latest), registry.get("/subjects?deleted=true"))
        self.assertEqual(sorted(latest.keys() - schemas["soft_deleted"]), registry.get("/subjects"))
        for subject, level in schemas["levels"].items():
            self.assertEqual(level, registry.get(f"/config/{subject}")["compatibilityLevel"])

    def check_that_schemas_work(self, node, schemas):
        registry, ids = Registry.at(node), {one["subject"]: one["id"] for one in schemas["registered"]}
        values = [framed(ids["sales-value"], zigzag(3) + b"pen" + zigzag(2)),
                  framed(ids["bills-value"], b"\x00\x0a\x02\x08\x05"), framed(ids["hidden-value"], b'{"a":1}')]
        self.assertEqual([{"item": "pen", "count": 2}, {"total": {"cents": 5}, "notes": {}}, {"a": 1}],
                         [json.loads(result["json"]) for result in registry.decode(values)])
        # Dropping a field without a default is backward compatible, so only the subject's own level refuses it.
        self.assertEqual(409, registry.error_code("POST", "/subjects/sales-value/versions",
                                                  schema_request(record("Order"))))

    def check_queues_and_schemas(self, release):
        expected = expected_of(release)
        self.check_queue(release)
        self.check_retries(release)
        self.check_waiting_jobs(expected["long_queue"], "job", {"share.window.mode": "unfinished"})
        self.check_waiting_jobs(expected["delayed_queue"], "delayed", {"share.delivery.delay.ms": "1000"})
        for node in self.cluster.nodes:
            self.check_schemas(node, expected["schemas"])
        self.check_that_schemas_work(self.cluster.nodes[0], expected["schemas"])

    @with_kcat
    def test_of_2b311abe_opens_whole_with_its_groups_queues_and_schemas(self):
        self.check_consumer_protocol("2b311abe")
        self.check_queues_and_schemas("2b311abe")

    @with_kcat
    def test_backup_of_2b311abe_is_restored_topic_by_topic(self):
        self.check_restore_of_queue_by_topic("2b311abe")

    @with_kcat
    def test_backup_of_2b311abe_is_restored_whole_and_its_topics_with_gaps_one_by_one(self):
        self.check_topics_with_gaps(self.check_restore("2b311abe"))
        self.check_queues_and_schemas("2b311abe")

    @with_kcat
    @s3_server.needs_s3_server
    def test_bucket_of_2b311abe_is_restored_whole(self):
        self.check_bucket_restore("2b311abe")
        self.check_queues_and_schemas("2b311abe")

    @s3_server.needs_s3_server
    def test_bucket_of_2b311abe_is_continued(self):
        self.check_bucket_continues("2b311abe")

    def test_restored_node_of_2b311abe_keeps_its_offsets_and_writes_on_in_a_reused_segment(self):
        self.check_restored_node("2b311abe")

    def test_login_that_2b311abe_has_revoked_stays_revoked_until_the_undo(self):
        self.check_revoked_login("2b311abe")

    # ---- the tenth release, which has timers, an ordered queue, a paused queue and a narrow token

    def check_order_pause_and_timers(self, release):
        expected = expected_of(release)
        self.check_queues_and_schemas(release)
        self.check_ordered_queue(expected["ordered_queue"])
        self.check_paused_queue(expected["paused_queue"])
        self.check_timers(expected["timers"])

    @with_kcat
    def test_of_13738b63_opens_whole_with_its_queues_and_timers(self):
        self.check_consumer_protocol("13738b63")
        self.check_order_pause_and_timers("13738b63")

    @with_kcat
    def test_backup_of_13738b63_is_restored_topic_by_topic(self):
        self.check_restore_of_queue_by_topic("13738b63")
        expected = expected_of("13738b63")
        ordered, paused = expected["ordered_queue"], expected["paused_queue"]
        for topic in (ordered["topic"], paused["topic"]):
            for name in (f"{topic}.dead", topic):
                ctl("restore", self.data / "backup", "--topic", name, "--clusterip", self.cluster.nodes[0].address)
        self.check_ordered_queue(ordered)
        self.check_paused_queue(paused)

    @with_kcat
    def test_backup_of_13738b63_is_restored_whole_and_its_topics_with_gaps_one_by_one(self):
        self.check_topics_with_gaps(self.check_restore("13738b63"))
        self.check_order_pause_and_timers("13738b63")

    @with_kcat
    @s3_server.needs_s3_server
    def test_bucket_of_13738b63_is_restored_whole(self):
        self.check_bucket_restore("13738b63")
        self.check_order_pause_and_timers("13738b63")

    @s3_server.needs_s3_server
    def test_bucket_of_13738b63_is_continued(self):
        self.check_bucket_continues("13738b63")

    def test_restored_node_of_13738b63_keeps_its_offsets_and_writes_on_in_a_reused_segment(self):
        self.check_restored_node("13738b63")

    def test_login_that_13738b63_has_revoked_stays_revoked_until_the_undo(self):
        self.check_revoked_login("13738b63")

    def test_narrow_token_of_13738b63_sees_every_topic_but_reads_only_one_and_changes_nothing(self):
        node = self.start_restored(self.unpack("13738b63")["restored"])
        stored = self.cluster.ctl("tail", "--limit", "1").stdout
        file = self.data / "support.token"
        file.chmod(0o600)
        token = file.read_text().strip()
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: token}, BELLWETHER_TOKEN=str(file)):
            del os.environ["BELLWETHER_SECRET"]
            self.assertIn(b" audit ", self.cluster.ctl("topics").stdout)
            read = self.cluster.ctl("tail", "--limit", "1")
            self.assertEqual((0, stored), (read.returncode, read.stdout), read.stderr)
            self.assertTrue(stored)
            self.assert_error("refused", node.ask({"type": "append", "message": "new"}))
            for words in (("tail", "--topic", "audit"), ("tail", "--group", "support"), ("get", "app/001"),
                          ("topic", "audit", "--remove", "--yes")):
                refused = self.cluster.ctl(*words)
                self.assertNotEqual(0, refused.returncode, words)
                self.assertIn(b"lacks", refused.stderr, words)

    # ---- secured clusters

    def test_of_0ea03a2_that_was_closed_stays_closed_and_knows_its_tokens(self):
        self.check_secured("0ea03a2")

    def test_of_c5dbd229_that_was_closed_stays_closed_and_knows_its_tokens(self):
        self.check_secured("c5dbd229")

    def test_of_6acea481_that_was_secured_stays_secured_and_knows_its_tokens(self):
        self.check_secured("6acea481")

    def test_of_528fc75d_that_was_secured_stays_secured_and_knows_its_tokens(self):
        self.check_secured("528fc75d")

    def test_of_a13edd5a_that_was_secured_stays_secured_and_knows_its_tokens(self):
        self.check_secured("a13edd5a")

    def test_of_bbc308c1_that_was_secured_stays_secured_and_knows_its_tokens(self):
        self.check_secured("bbc308c1")

    def test_of_133608f3_that_was_secured_stays_secured_and_knows_its_tokens(self):
        self.check_secured("133608f3")

    def test_of_2b311abe_that_was_secured_stays_secured_and_knows_its_tokens(self):
        self.check_secured("2b311abe")

    def test_of_13738b63_that_was_secured_stays_secured_and_knows_its_tokens(self):
        self.check_secured("13738b63")

    def check_secured(self, release):
        port = self.unpack(release)["closed_port"]
        (self.data / "cluster.secret").chmod(0o600)
        billing = (self.data / "billing.token").read_text().strip()
        stranger = ctl("token", "web", "all", "--secret", self.data / "cluster.secret").strip()
        repeated = {"type": "append", "message": "again", "producer": 4, "sequence": 1}
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: billing}):
            node = self.start_on([port], "--secret", self.data / "cluster.secret")
            self.assertEqual([b"private"], until(lambda: packets.tail(node.address), "the node accepts tokens"))
            self.assertEqual(("appended", 0), tuple(node.ask(repeated).get(field) for field in ("type", "offset")))
            self.check_appends(node, 1)
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: stranger}):
            self.assert_error("unknown-producer", node.ask(repeated))
        self.assert_error("refused", node.ask({"type": "status"}))
        node.stop()
        node.start("--clusterip", node.address)
        self.assertEqual(2, node.wait_for_exit(), "it would show everything to strangers")
