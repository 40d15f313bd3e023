"""What a tool sets for a topic, it reads back, and it holds for the writers of every protocol (KA19, LG16)."""
import json
import time

from case import ClusterTest, SharedClusterTest
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from log_tools_test import WithCtl
from logs_restored_test import call
from small_kafka import INIT_PRODUCER_ID, LIST_OFFSETS, METADATA, PRODUCE, Call, Connection, Fields, batch
from small_kafka_admin import (ALTER_CONFIGS, ALTER_REASSIGNMENTS, CREATE_TOPICS, DESCRIBE_CONFIGS,
                               LIST_REASSIGNMENTS)
from small_kafka_groups import codes_in
from small_kafka_transactions import DESCRIBE_PRODUCERS

UNKNOWN_PARTITION, INVALID_ASSIGNMENT, POLICY_VIOLATION, NONE_IN_PROGRESS = 3, 39, 44, 85


def ask(node: Node, kind: Call, version: int, **fields: object) -> Fields:
    with Connection(node.port) as kafka:
        return kafka.ask(kind, version, **fields)


def create(node: Node, topic: str, configs: dict[str, str], factor: int = -1) -> None:
    settings = [{"name": name, "value": value} for name, value in configs.items()]
    response = ask(node, CREATE_TOPICS, 7, topics=[{"name": topic, "copies": factor, "settings": settings}])
    assert response["topics"][0]["error"] == 0, response


def configs_of(node: Node, topic: str) -> dict[str, str]:
    [resource] = ask(node, DESCRIBE_CONFIGS, 4, resources=[{"name": topic}])["resources"]
    return {one["name"]: one["value"] for one in resource["settings"] if one["source"] == 1}


def replicas_of(node: Node, topic: str) -> tuple[int, int]:
    """Returns the numbers of all replicas and of those in sync."""
    [partition] = ask(node, METADATA, 12, topics=[{"name": topic}])["topics"][0]["parts"]
    assert partition["leader"] == partition["replicas"][0] and set(partition["in_sync"]) <= set(partition["replicas"])
    return len(set(partition["replicas"])), len(partition["in_sync"])


class ReplicationFactors(ClusterTest):
    def test_stay_while_members_come_and_go(self) -> None:
        """Terraform deleted and recreated every topic whose factor read back differently."""
        leader, second, _ = self.cluster.start(3)
        for factor in (1, 2, 3):
            create(second, f"of-{factor}", {}, factor)
        ask(leader, ALTER_CONFIGS, 2, resources=[{"name": "of-2"}])

        def wait_for(*expected: tuple[int, int]) -> None:
            until(lambda: expected == tuple(replicas_of(leader, name) for name in ("of-1", "of-2", "of-3", "messages")),
                  f"the topics show the replicas {expected}")
        second.kill()
        wait_for((1, 1), (2, 2), (3, 2), (3, 2))
        self.assertEqual(0, self.cluster.ctl("remove", str(second.id)).returncode)
        wait_for((1, 1), (2, 2), (3, 2), (2, 2))
        self.cluster.start(2)
        wait_for((1, 1), (2, 2), (3, 3), (4, 4))


class TopicRules(WithCtl, SharedClusterTest):
    node_flags = ("--retain-age", "1d", "--retain-bytes", "1G")

    def test_a_reassignment_sets_the_factor_of_an_existing_topic(self) -> None:
        self.ctl("append", "--topic", "old", "kept")
        for index, replicas, code, factor in ((0, [1, 9], INVALID_ASSIGNMENT, 3), (0, [1, 1], INVALID_ASSIGNMENT, 3),
                                              (0, [], INVALID_ASSIGNMENT, 3), (0, None, NONE_IN_PROGRESS, 3),
                                              (1, [1], UNKNOWN_PARTITION, 3), (0, [3, 2], 0, 2)):
            topics = [{"name": "old", "parts": [{"index": index, "replicas": replicas}]}]
            self.assertEqual([code], codes_in(ask(self.leader, ALTER_REASSIGNMENTS, 0, topics=topics)))
            self.assertEqual(factor, replicas_of(self.followers[0], "old")[0])
        self.assertEqual([], ask(self.leader, LIST_REASSIGNMENTS, 0)["topics"])
        self.assertEqual(("kept\n", {}), (self.ctl("tail", "--topic", "old"), configs_of(self.leader, "old")))

    def test_configs_read_back_from_the_topic_and_from_its_copies(self) -> None:
        [defaults] = ask(self.leader, DESCRIBE_CONFIGS, 4, resources=[{"name": "messages"}])["resources"]
        kinds = [{"retention.ms": value, "retention.bytes": value} for value in ("-1", "0", "1", str(2 ** 63 - 1))]
        kinds += [{one["name"]: one["value"] for one in defaults["settings"]}, {"cleanup.policy": "compact"}]
        for number, configs in enumerate(kinds):
            create(self.leader, f"set-{number}", configs, factor=2)
        folder = str(self.cluster.directory / "backup")
        self.ctl("backup", folder)
        for number, configs in enumerate(kinds):
            self.ctl("import", "--topic", f"imported-{number}", stdin=self.ctl("export", "--topic", f"set-{number}"))
            self.ctl("restore", folder, "--topic", f"set-{number}", "--as", f"restored-{number}")
            for topic in (f"{prefix}-{number}" for prefix in ("set", "imported", "restored")):
                self.assertEqual((configs, 2), (configs_of(self.leader, topic), replicas_of(self.leader, topic)[0]))

    def test_http_refuses_what_kafka_would(self) -> None:
        for configs in ([], {"colour": "red"}, {"segment.ms": "soon"}, {"replication.factor": 65},
                        {"message.format.version": "1\ncleanup.policy=compact"}):
            reply = curl(self.leader, "/v1/topics/wrong", "-X", "PUT", "-d", json.dumps({"configs": configs}))
            self.assertEqual(400, reply.status, configs)

    def test_other_writers_are_warned_of_what_refuses_a_kafka_producer(self) -> None:
        create(self.leader, "strict", {"cleanup.policy": "compact", "max.message.bytes": "200",
                                       "message.timestamp.before.max.ms": "3600000"})
        for warning, fields in (("compacted", {"key": None}), ("max.message.bytes", {"message": "x" * 200}),
                                ("timestamp", {"time": 5}), ("^$", {})):
            line = json.dumps({"key": "k", "message": "m", **fields})
            for node in (self.leader, self.followers[0]):
                reply = curl(node, "/v1/topics/strict/records", "-d", line)
                self.assertRegex(reply.headers.get("bellwether-warning", ""), warning)
            imported = self.cluster.ctl("import", "--topic", "strict", "--yes", stdin=line.encode())
            self.assertRegex(imported.stderr.decode(), warning)
        self.assertIn(b"compacted", self.cluster.ctl("append", "--topic", "strict", "m").stderr)
        self.assertEqual(13, len(call(self.leader, "GET", "topics/strict/messages")))

    def test_log_append_time_holds_for_all_writers_and_a_copy_keeps_the_timestamps(self) -> None:
        create(self.leader, "stamped", {"message.timestamp.type": "LogAppendTime"})
        line = '{"message":"m","time":"2200-01-01"}'
        for node in (self.leader, self.followers[0]):
            call(node, "POST", "topics/stamped/records", line)
        self.ctl("import", "--topic", "stamped", "--yes", stdin=line)
        self.ctl("import", "--topic", "stamped-copy", stdin=self.ctl("export", "--topic", "stamped"))
        response = ask(self.leader, LIST_OFFSETS, 7,
                       topics=[{"name": name, "parts": [{"time": -3}]} for name in ("stamped", "stamped-copy")])
        [greatest_ms] = {topic["parts"][0]["time"] for topic in response["topics"]}
        self.assertAlmostEqual(time.time(), greatest_ms / 1000, delta=600)


class ManyTopics(ClusterTest):
    def test_a_list_that_takes_several_steps_has_the_facts_of_each_topic(self) -> None:
        node = self.cluster.add_node()
        # The number of a topic is also its number of messages, in tens.
        names = {number: f"topic-{number:02}" for number in range(1, 12)}
        for number, name in names.items():
            call(node, "PUT", f"topics/{name}", '{"partitions":250}')
            parts = [{"index": index, "records": batch([b"m"])} for index in range(10 * number)]
            self.assertEqual({0}, set(codes_in(ask(node, PRODUCE, 9, topics=[{"name": name, "parts": parts}]))))
        [listed] = call(node, "GET", "topics")
        self.assertEqual([("messages", 0, None),
                          *((name, 10 * number, call(node, "GET", f"topics/{name}")[0]["oldest"] or "a time")
                            for number, name in names.items())],
                         [(topic["name"], topic["messages"], topic["oldest"]) for topic in listed["topics"]])

    def test_a_request_for_too_many_creates_none(self) -> None:
        node = self.cluster.add_node()
        response = ask(node, CREATE_TOPICS, 7, topics=[{"name": f"topic-{number}"} for number in range(2001)])
        self.assertEqual([POLICY_VIOLATION] * 2001, [topic["error"] for topic in response["topics"]])
        self.assertEqual(["messages"], [topic["name"] for topic in call(node, "GET", "topics")[0]["topics"]])


class DetailsForProducers(ClusterTest):
    def test_invalid_records_are_named_and_an_idempotent_producer_is_described(self) -> None:
        """Without the names, librdkafka reported the valid records of the batch as invalid, too."""
        def produce(*keys: bytes | None) -> list[int]:
            topics = [{"name": "users", "parts": [{"records": batch([b"v"] * len(keys), producer, 0, 0, keys=keys)}]}]
            [partition] = ask(node, PRODUCE, 9, topics=topics)["topics"][0]["parts"]
            return [error["index"] for error in partition["record_errors"]]
        node = self.cluster.add_node()
        create(node, "users", {"cleanup.policy": "compact"})
        producer = ask(node, INIT_PRODUCER_ID, 4)["producer"]
        self.assertEqual([[1, 3], []], [produce(b"a", None, b"b", None), produce(b"a", b"b")])
        [topic] = ask(node, DESCRIBE_PRODUCERS, 0, topics=[{"name": "users", "parts": [0]}])["topics"]
        [found] = topic["parts"][0]["producers"]
        self.assertEqual((producer, 1, -1), (found["producer"], found["sequence"], found["first"]))
