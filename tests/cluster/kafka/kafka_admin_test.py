"""Kafka's calls for administration, in every version and by real clients."""
import json
import subprocess
import time
import urllib.request
from typing import Any

from case import ClusterTest, SharedClusterTest
from disk_faults_test import FaultyDisks
from harness.cluster import Node
from harness.waiting import until
from kafka_test import TOO_LARGE, Client
from small_kafka import FETCH, METADATA, PRODUCE, Call, Connection, Fields, batch, messages_in
from small_kafka_admin import (ALTER_CONFIGS, BROKER, CREATE_PARTITIONS, CREATE_TOPICS, DELETE_RECORDS, DELETE_TOPICS,
                               DESCRIBE_CLUSTER, DESCRIBE_CONFIGS, DESCRIBE_LOG_DIRS, INCREMENTAL_ALTER_CONFIGS)

OUT_OF_RANGE, NO_TOPIC, BAD_NAME, EXISTS, BAD_PARTS, BAD_SETTING = 1, 3, 17, 36, 37, 40
BAD_TIME, BAD_REQUEST, POLICY, NO_ID = 32, 42, 44, 100
SET, RESET, APPEND, SUBTRACT = range(4)
DEBIANS_PYTHON = "/usr/bin/python3"

BY_LIBRDKAFKA = """
import json, sys
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic
admin = AdminClient({"bootstrap.servers": sys.argv[1]})
def done(futures):
    return next(iter(futures.values())).result()
done(admin.create_topics([NewTopic("rd", 2, 5, config={"retention.ms": "60000", "segment.bytes": "1048576"})]))
done(admin.create_partitions([NewPartitions("rd", 3)]))
done(admin.alter_configs([ConfigResource("topic", "rd", {"retention.ms": "70000"})]))
seen = [done(admin.describe_configs([ConfigResource("topic", "rd")]))["retention.ms"].value,
        done(admin.describe_configs([ConfigResource("broker", "2")]))["num.partitions"].value]
refused = next(iter(admin.create_topics([NewTopic("rd2", 1, 1, config={"cleanup.policy": "never"})]).values()))
seen += [refused.exception().args[0].str(), len(admin.list_topics().topics["rd"].partitions)]
done(admin.delete_topics(["rd"]))
print(json.dumps(seen))
"""
BY_KAFKA_PYTHON = """
import json, sys
from kafka.admin import ConfigResource, KafkaAdminClient, NewPartitions, NewTopic
admin = KafkaAdminClient(bootstrap_servers=sys.argv[1])
admin.create_topics([NewTopic("py", 2, 5, topic_configs={"retention.ms": "60000", "segment.bytes": "1048576"})])
admin.create_partitions({"py": NewPartitions(3)})
admin.alter_configs([ConfigResource("topic", "py", {"retention.ms": "70000"})])
def value(kind, name, setting):
    return admin.describe_configs([ConfigResource(kind, name, {setting: None})])[0].resources[0][4][0][1]
seen = [value("topic", "py", "retention.ms"), value("broker", "2", "num.partitions")]
try:
    admin.create_topics([NewTopic("py2", 1, 1, topic_configs={"cleanup.policy": "never"})])
except Exception as refusal:
    seen.append(str(refusal))
seen.append(len(admin.describe_topics(["py"])[0]["partitions"]))
admin.delete_topics(["py"])
print(json.dumps(seen))
"""


def settings(**values: Any) -> list[Fields]:
    return [{"name": name.replace("_", "."), "value": str(value)} for name, value in values.items()]


class KafkaAdministration(SharedClusterTest):
    """A follower is asked, since it has to pass changes on and must not answer from a table that lags."""

    def setUp(self) -> None:
        super().setUp()
        self.kafka = self.enterContext(Connection(self.followers[0].port))

    def one(self, call: Call, version: int, validate: bool = False, /, **item: Any) -> Fields:
        """Asks about one topic, and returns the result for it."""
        array = "resources" if "resources" in call.request else "topics"
        fields: Fields = {array: [item], "validate": True} if validate else {array: [item]}
        results: list[Fields] = self.kafka.ask(call, version, **fields)[array]
        self.assertEqual(1, len(results))
        return results[0]

    def make(self, name: str, **more: Any) -> Fields:
        made = self.one(CREATE_TOPICS, 7, name=name, **more)
        self.assertEqual(0, made["error"], made)
        return made

    def logs(self) -> dict[str, tuple[int, int | None]]:
        """Returns the parts and the retention of each log, as HTTP tells them."""
        with urllib.request.urlopen(f"http://{self.leader.address}/v1/topics", timeout=60) as answer:
            return {log["name"]: (log["partitions"], log["retention_ms"]) for log in json.load(answer)["topics"]}

    def test_topics_are_made_and_removed_in_every_version(self) -> None:
        for version in range(8):
            made = self.one(CREATE_TOPICS, version, name="life", parts=3, settings=settings(retention_ms=60_000))
            self.assertEqual((0, (3, 60_000)), (made["error"], self.logs()["life"]))
            self.assertEqual(EXISTS, self.one(CREATE_TOPICS, version, name="life")["error"])
            for error in (0, NO_TOPIC):
                removed = self.kafka.ask(DELETE_TOPICS, min(version, 6), names=["life"], topics=[{"name": "life"}])
                self.assertEqual([("life", error)], [(one["name"], one["error"]) for one in removed["topics"]])
                self.assertNotIn("life", self.logs())

    def test_topic_is_removed_by_the_id_that_metadata_tells(self) -> None:
        made = self.make("by-id")
        self.assertEqual(made["id"], self.kafka.ask(METADATA, 12, topics=[{"name": "by-id"}])["topics"][0]["id"])
        self.assertEqual(BAD_REQUEST, self.one(DELETE_TOPICS, 6, name="messages", id=made["id"])["error"])
        removed = self.one(DELETE_TOPICS, 6, id=made["id"])
        self.assertEqual((0, "by-id"), (removed["error"], removed["name"]))
        self.make("by-id")
        self.assertEqual(NO_ID, self.one(DELETE_TOPICS, 6, id=made["id"])["error"])
        self.assertIn("by-id", self.logs())

    def configs(self, name: str) -> dict[str, str]:
        """Returns the configs that are set."""
        shown = self.one(DESCRIBE_CONFIGS, 4, name=name)["settings"]
        return {one["name"]: one["value"] for one in shown if one["source"] == 1}

    def test_configs_are_kept_and_say_if_they_have_no_effect(self) -> None:
        """They were once accepted and dropped, so Spring failed at its second start."""
        made = self.make("tuned", settings=settings(segment_ms=" 5 ", retention_ms=-1, preallocate="TRUE"))
        wanted = {"segment.ms": "5", "retention.ms": "-1", "preallocate": "TRUE"}
        self.assertEqual(wanted, {one["name"]: one["value"] for one in made["settings"] if one["source"] == 1})
        self.one(CREATE_PARTITIONS, 3, name="tuned", parts=2)
        self.assertEqual(wanted, self.configs("tuned"))
        edits = [{"name": "preallocate", "operation": RESET}, *settings(flush_ms=7, retention_ms=9_000)]
        self.one(INCREMENTAL_ALTER_CONFIGS, 1, name="tuned", settings=edits)
        self.assertEqual({"segment.ms": "5", "retention.ms": "9000", "flush.ms": "7"}, self.configs("tuned"))
        for name in ("tuned", "messages"):
            self.one(ALTER_CONFIGS, 2, name=name, settings=settings(segment_ms=6))
            self.assertEqual({"segment.ms": "6"}, self.configs(name))
        [topic] = self.kafka.ask(DESCRIBE_CONFIGS, 4, resources=[{"name": "tuned", "names": ["flush.ms"]}],
                                 with_help=True)["resources"]
        self.assertIn("No effect", topic["settings"][0]["help"])

    def test_all_configs_that_are_shown_can_be_set_as_a_mirror_does(self) -> None:
        shown = {one["name"]: one["value"] for one in self.make("original")["settings"]}
        self.make("mirror", settings=settings(**shown))
        self.assertEqual(shown, self.configs("mirror"))

    def test_an_invalid_config_is_named_and_changes_nothing(self) -> None:
        self.make("strict")
        for name, value in (("retention.mx", 1), ("segment.bytes", "1G"), ("max.message.bytes", 2 ** 31),
                            ("preallocate", "yes"), ("min.cleanable.dirty.ratio", "nan"), ("cleanup.policy", "del"),
                            ("message.timestamp.type", "now"), ("message.format.version", "3\nmax.message.bytes=1")):
            result = self.one(ALTER_CONFIGS, 2, name="strict", settings=settings(flush_ms=1, **{name: value}))
            self.assertEqual(BAD_SETTING, result["error"], name)
            self.assertIn(name, result["message"])
        self.assertEqual({}, self.configs("strict"))

    def test_producers_obey_the_limits_of_their_topic(self) -> None:
        now_ms = int(time.time() * 1000)
        self.make("limited", settings=settings(max_message_bytes=len(batch([b"12345"])),
                                               message_timestamp_before_max_ms=600_000,
                                               message_timestamp_after_max_ms=600_000))
        writer = self.enterContext(Client(self.leader, "limited"))
        for value, time_ms, error in ((b"123456", now_ms, TOO_LARGE), (b"old", 5, BAD_TIME),
                                      (b"early", 2 * now_ms, BAD_TIME), (b"12345", now_ms, 0)):
            self.assertEqual(error, writer.produce(batch([value], time_ms=time_ms))["error"])
        self.assertEqual([(0, b"12345")], messages_in(writer.fetch(0)["records"]))

    def test_the_leader_sets_the_timestamps_of_a_topic_with_log_append_time(self) -> None:
        self.make("stamped", settings=settings(message_timestamp_type="LogAppendTime"))
        writer = self.enterContext(Client(self.leader, "stamped"))
        for offset, value in enumerate((b"small", bytes(2_100_000))):
            before_ms = int(time.time() * 1000)
            stamp = writer.produce(batch([value], time_ms=5))["append_time"]
            self.assertLessEqual(before_ms, stamp)
            records = writer.fetch(offset)["records"]
            self.assertEqual([(offset, value)], messages_in(records))
            self.assertEqual((8, stamp), (records[22], int.from_bytes(records[35:43], "big")))

    def test_any_replication_factor_is_taken(self) -> None:
        made = self.make("script", copies=7)
        self.assertEqual((1, 7), (made["parts"], made["copies"]))
        for shown in (made, self.one(DESCRIBE_CONFIGS, 4, name="script")):
            values = {one["name"]: one["value"] for one in shown["settings"]}
            self.assertEqual(("2", "-1"), (values["min.insync.replicas"], values["retention.bytes"]))
            self.assertEqual({5}, {one["source"] for one in shown["settings"]})
        self.assertEqual(2, self.make("placed", places=[{"index": part, "members": [9]} for part in range(2)])["parts"])

    def test_each_topic_of_a_request_has_its_own_verdict(self) -> None:
        wishes: list[tuple[Fields, int, str]] = [
            ({"name": "a/b"}, BAD_NAME, "1 to 249"), ({"name": "none", "parts": 0}, BAD_PARTS, "1 to 256"),
            ({"name": "many", "parts": 257}, BAD_PARTS, "1 to 256"), ({"name": "good"}, 0, ""),
            ({"name": "messages"}, EXISTS, "exists"),
            ({"name": "table", "settings": settings(cleanup_policy="delete,never")}, BAD_SETTING, "compact, delete"),
            ({"name": "week", "settings": settings(retention_ms="7d")}, BAD_SETTING, "milliseconds")]
        before = set(self.logs())
        results = self.kafka.ask(CREATE_TOPICS, 7, topics=[wish for wish, _, _ in wishes])["topics"]
        for (wish, error, words), result in zip(wishes, results, strict=True):
            self.assertEqual((wish["name"], error), (result["name"], result["error"]))
            self.assertIn(words, result["message"] or "")
        self.assertEqual({"good"}, set(self.logs()) - before)

    def test_topic_that_is_named_twice_gets_one_refusal_and_is_not_changed(self) -> None:
        """The first of two entries once won, and the second was told that the topic exists."""
        def errors(call: Call, version: int, **fields: Any) -> list[int]:
            return [result["error"] for result in self.kafka.ask(call, version, **fields)["topics"]]
        wishes = [{"name": "twice", "parts": 2}, {"name": "single", "parts": 2}, {"name": "twice", "parts": 12}]
        self.assertEqual([BAD_REQUEST, 0], errors(CREATE_TOPICS, 7, topics=wishes))
        by_id = {"id": self.make("twice")["id"]}
        self.assertEqual([BAD_REQUEST, BAD_PARTS], errors(CREATE_PARTITIONS, 3, topics=wishes))
        self.assertEqual([BAD_REQUEST, 0], errors(DELETE_TOPICS, 5, names=["twice", "single", "twice", "twice"]))
        self.assertEqual([BAD_REQUEST], errors(DELETE_TOPICS, 6, topics=[by_id, by_id]))
        self.assertEqual(1, self.logs()["twice"][0])

    def test_request_that_only_validates_changes_nothing(self) -> None:
        self.make("tried")
        before = self.logs()
        for call, version, good, bad in (
                (CREATE_TOPICS, 7, {"name": "unborn"}, {"name": "tried"}),
                (CREATE_PARTITIONS, 3, {"name": "tried", "parts": 2}, {"name": "tried", "parts": 1}),
                *((alter, 1, {"name": "tried", "settings": settings(retention_ms=60_000)}, {"name": "unborn"})
                  for alter in (ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS))):
            self.assertEqual(0, self.one(call, version, True, **good)["error"])
            self.assertNotEqual(0, self.one(call, version, True, **bad)["error"])
        self.assertEqual(before, self.logs())

    def test_parts_are_added_in_every_version_and_never_taken(self) -> None:
        self.make("wide")
        for version in range(4):
            self.assertEqual(0, self.one(CREATE_PARTITIONS, version, name="wide", parts=version + 2)["error"])
            self.assertEqual(BAD_PARTS, self.one(CREATE_PARTITIONS, version, name="wide", parts=1)["error"])
            self.assertEqual(version + 2, self.logs()["wide"][0])
        misspelt = self.one(CREATE_PARTITIONS, 3, name="wdie", parts=9)
        self.assertEqual(NO_TOPIC, misspelt["error"])
        self.assertIn("did you mean wide?", misspelt["message"])

    def test_retention_is_set_kept_and_set_back(self) -> None:
        self.make("kept")
        for call, version in [(ALTER_CONFIGS, 0), (ALTER_CONFIGS, 1), (ALTER_CONFIGS, 2),
                              (INCREMENTAL_ALTER_CONFIGS, 0), (INCREMENTAL_ALTER_CONFIGS, 1)]:
            wanted = 1_000 * (call.key + version)
            self.assertEqual(0, self.one(call, version, name="kept", settings=settings(retention_ms=wanted))["error"])
            self.assertEqual(wanted, self.logs()["kept"][1])
            self.assertEqual(0, self.one(call, version, name="kept", settings=settings(segment_ms=5))["error"])
            self.assertEqual(None if call is ALTER_CONFIGS else wanted, self.logs()["kept"][1])
        for version in range(5):
            shown, = self.one(DESCRIBE_CONFIGS, version, name="kept", names=["retention.ms"])["settings"]
            self.assertEqual((str(wanted), False, 1),
                             (shown["value"], shown.get("is_default", False), shown.get("source", 1)))
        for name, operation, error in (("cleanup.policy", APPEND, 0), ("cleanup.policy", SUBTRACT, 0),
                                       ("retention.ms", APPEND, BAD_SETTING), ("retention.ms", 4, BAD_REQUEST),
                                       ("retention.ms", RESET, 0)):
            change = {"name": name, "operation": operation, "value": "compact"}
            result = self.one(INCREMENTAL_ALTER_CONFIGS, 1, name="kept", settings=[change])
            self.assertEqual(error, result["error"], change)
        self.assertIsNone(self.logs()["kept"][1])

    def test_member_tells_num_partitions_and_takes_no_setting(self) -> None:
        member = {"type": BROKER, "name": str(self.leader.id)}
        shown, = self.one(DESCRIBE_CONFIGS, 4, **member, names=["num.partitions"])["settings"]
        self.assertEqual(("num.partitions", "1", True), (shown["name"], shown["value"], shown["is_fixed"]))
        self.assertIn("flags", self.one(ALTER_CONFIGS, 2, **member, settings=settings(num_partitions=3))["message"])

    def test_first_log_is_not_changed(self) -> None:
        for refused in (self.one(DELETE_TOPICS, 6, name="messages"),
                        self.one(CREATE_PARTITIONS, 3, name="messages", parts=2),
                        self.one(ALTER_CONFIGS, 2, name="messages", settings=settings(cleanup_policy="compact"))):
            self.assertEqual(POLICY, refused["error"])

    def test_the_topic_messages_takes_retentions_and_is_trimmed(self) -> None:
        wanted = settings(retention_ms=3_600_000, retention_bytes="+1000000")
        self.assertEqual(0, self.one(ALTER_CONFIGS, 2, name="messages", settings=wanted)["error"])
        self.assertEqual({"retention.ms": "3600000", "retention.bytes": "1000000"}, self.configs("messages"))
        self.cluster.ctl("append", "old")
        self.assertEqual(0, self.one(DELETE_RECORDS, 2, name="messages", parts=[{"before": -1}])["parts"][0]["error"])
        self.assertEqual(self.begin + 1, self.leader.status()["first_offset"])

    def test_records_are_deleted_part_by_part_in_every_version(self) -> None:
        self.make("cut", parts=2)
        writer = self.enterContext(Connection(self.leader.port))
        parts = [{"index": part, "records": batch([b"a", b"b", b"c", b"d"])} for part in range(2)]
        writer.ask(PRODUCE, 9, topics=[{"name": "cut", "parts": parts}])

        def delete(version: int, *parts: tuple[int, int]) -> list[tuple[int, int]]:
            asked = [{"index": part, "before": at} for part, at in parts]
            told = self.one(DELETE_RECORDS, version, name="cut", parts=asked)
            return [(part["error"], part["first"]) for part in told["parts"]]
        for version in range(3):
            self.assertEqual([(0, version + 1), (OUT_OF_RANGE, -1), (NO_TOPIC, -1)],
                             delete(version, (0, version + 1), (1, 5), (2, 0)))
        self.assertEqual([(0, 3), (OUT_OF_RANGE, -1), (NO_TOPIC, -1)], delete(2, (0, 1), (1, -2), (-1, 0)))
        fetched = writer.ask(FETCH, 12, topics=[{"name": "cut", "parts": [{"index": 0}, {"index": 1}]}])
        gone, whole = fetched["topics"][0]["parts"]
        self.assertEqual((OUT_OF_RANGE, 4), (gone["error"], len(messages_in(whole["records"]))))
        fetched = writer.ask(FETCH, 12, topics=[{"name": "cut", "parts": [{"index": 0, "offset": 3}]}])
        self.assertEqual([(0, 3)], [(part["error"], part["first"]) for part in fetched["topics"][0]["parts"]])
        self.assertEqual([(0, 4)], delete(2, (1, -1)))

    def test_cluster_and_sizes_are_described(self) -> None:
        self.make("sized", parts=3)
        writer = self.enterContext(Connection(self.leader.port))
        writer.ask(PRODUCE, 9, topics=[{"name": "sized", "parts": [{"index": 1, "records": batch([bytes(5_000)])}]}])

        def kilobytes(version: int, **fields: Any) -> dict[str, list[int]]:
            folder, = writer.ask(DESCRIBE_LOG_DIRS, version, **fields)["folders"]
            return {log["name"]: [part["bytes"] // 1_000 for part in log["parts"]] for log in folder["topics"]}
        for version in range(5):
            asked = [{"name": "x"}, {"name": "sized", "parts": [1, 0, 7]}]
            self.assertEqual({"sized": [0, 5]}, kilobytes(version, topics=asked))
        self.assertEqual(set(self.logs()), set(kilobytes(4)))
        cluster, metadata = self.kafka.ask(DESCRIBE_CLUSTER, 0), self.kafka.ask(METADATA, 12)
        self.assertEqual((self.leader.id, 3), (cluster["controller"], len(cluster["brokers"])))
        self.assertEqual((metadata["cluster"], metadata["brokers"]), (cluster["cluster"], cluster["brokers"]))

    def administer(self, module: str, script: str) -> None:
        if subprocess.run([DEBIANS_PYTHON, "-c", f"import {module}"], capture_output=True).returncode != 0:
            self.skipTest(f"{DEBIANS_PYTHON} has no module {module}")
        before = self.logs()
        done = subprocess.run([DEBIANS_PYTHON, "-c", script, self.followers[0].address], capture_output=True,
                              text=True, timeout=120)
        self.assertEqual(0, done.returncode, done.stderr)
        retention, default_parts, refusal, parts = json.loads(done.stdout)
        self.assertEqual(("70000", "1", 3), (retention, default_parts, parts))
        self.assertIn("compact, delete", refusal)
        self.assertEqual(before, self.logs())

    def test_admin_client_of_librdkafka_works(self) -> None:
        self.administer("confluent_kafka", BY_LIBRDKAFKA)

    def test_admin_client_of_kafka_python_works(self) -> None:
        self.administer("kafka", BY_KAFKA_PYTHON)


class KafkaAdministrationWhileLeaderDies(FaultyDisks):
    def test_topic_that_the_dead_leader_has_made_is_not_said_to_exist_already(self) -> None:
        """The member repeats the request at the next leader, which once answered that the log is there."""
        def has_written(node: Node) -> bool:
            with min((node.data / "log").glob("*.segment")).open("rb") as segment:
                return b"made-once" in segment.read(1 << 20)
        followers = [node for node in self.cluster.nodes if node is not self.leader]
        with Connection(followers[0].port) as kafka:
            self.assertEqual(0, kafka.ask(CREATE_TOPICS, 7, topics=[{"name": "first"}])["topics"][0]["error"])
            for node in followers:
                self.disks[node].set("sync", hangs=1)
            topics = [{"name": "made-once", "parts": 3}]
            kafka.send(CREATE_TOPICS, 7, topics=topics)
            until(lambda: any(map(has_written, followers)), "a follower has the entry, which is not decided")
            self.leader.kill()
            for node in followers:
                self.disks[node].heal()
            self.assertEqual([(0, 3)], [(made["error"], made["parts"]) for made in kafka.receive()["topics"]])
            self.assertEqual(EXISTS, kafka.ask(CREATE_TOPICS, 7, topics=topics)["topics"][0]["error"])


class KafkaAdministrationWithoutMajority(ClusterTest):
    def test_member_does_not_say_that_a_log_is_missing(self) -> None:
        alone, other = self.cluster.start(2)
        other.kill()
        with Connection(alone.port) as kafka:
            kafka.send(DELETE_TOPICS, 5, names=[f"log{number}" for number in range(100)])
            self.assertIsNone(kafka.receive_frame(), "the client is sent to another member")
