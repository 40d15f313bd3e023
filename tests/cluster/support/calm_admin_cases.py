"""More cases for calm_cluster.py: Kafka's calls for logins and administration at their limits."""
import ssl

import small_kafka_admin as admin
from calm_cases import PARTS, WIDE_LOGS, case
from full_store import FullStore
from small_kafka import Call, Connection, Fields, request

MOST_LOGS, MOST_ELEMENTS = 2_000, 25_000


@case("Kafka/SaslHandshake", "Kafka/SaslAuthenticate")
def longest_logins(store: FullStore) -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname = False
    tls.verify_mode = ssl.CERT_NONE
    for _ in range(10):
        with Connection(store.leader.port, tls=tls) as kafka:
            assert "token" in admin.log_in(kafka, "bwt1_" + "a" * 16_000)["message"]


@case(*(f"Kafka/{name}" for name in ("CreateTopics", "CreatePartitions", "DeleteRecords", "DeleteTopics",
                                     "DescribeLogDirs", "AlterPartitionReassignments", "ListPartitionReassignments")),
      "change-log")
def administration_of_the_most_parts(store: FullStore) -> None:
    names = [f"admin-{number}" for number in range(WIDE_LOGS)]
    with Connection(store.follower.port) as kafka:
        def errors(call: Call, version: int, topics: list[Fields], **more: bool) -> set[int]:
            results = kafka.ask(call, version, topics=topics, **more)["topics"]
            return {one["error"] for topic in results for one in ([topic] if "error" in topic else topic["parts"])}
        assert errors(admin.CREATE_TOPICS, 7, [{"name": name} for name in names]) == {0}
        assert errors(admin.CREATE_PARTITIONS, 3, [{"name": name, "parts": PARTS} for name in names]) == {0}
        parts = [{"index": index, "before": -1} for index in range(PARTS)]
        assert errors(admin.DELETE_RECORDS, 2, [{"name": name, "parts": parts} for name in names]) == {0}
        assert errors(admin.DELETE_RECORDS, 2, [{"name": names[0], "parts": [{}] * (MOST_ELEMENTS - 1)}]) == {42}
        moves = [{"index": index, "replicas": [store.follower.id]} for index in range(PARTS)]
        assert errors(admin.ALTER_REASSIGNMENTS, 0, [{"name": name, "parts": moves} for name in names]) == {0}
        assert errors(admin.ALTER_REASSIGNMENTS, 0, [{"name": names[0], "parts": [{}] * (MOST_ELEMENTS - 1)}]) == {42}
        assert not errors(admin.LIST_REASSIGNMENTS, 0, [{"name": name, "parts": list(range(PARTS))} for name in names])
        for topics in (None, [{"name": name, "parts": list(range(PARTS))} for name in names]):
            assert len(kafka.ask(admin.DESCRIBE_LOG_DIRS, 4, topics=topics)["folders"][0]["topics"]) >= len(names)
        assert errors(admin.DELETE_TOPICS, 6, [{"name": name} for name in names]) == {0}
        longest: list[Fields] = [{"name": f"{number:0249}"} for number in range(MOST_LOGS)]
        assert errors(admin.CREATE_TOPICS, 7, longest, validate=True) == {0}
        assert errors(admin.DELETE_TOPICS, 6, longest) == {3}


@case(*(f"Kafka/{name}" for name in ("DescribeConfigs", "AlterConfigs", "IncrementalAlterConfigs", "DescribeCluster",
                                     "DescribeAcls")))
def most_settings(store: FullStore) -> None:
    with Connection(store.follower.port) as kafka:
        def errors(call: Call, resources: list[Fields]) -> set[int]:
            return {result["error"] for result in kafka.ask(call, 1, resources=resources)["resources"]}
        assert errors(admin.DESCRIBE_CONFIGS, [{"name": "messages"}] * MOST_LOGS) == {0}
        assert errors(admin.DESCRIBE_CONFIGS, [{"name": "messages", "names": ["retention.mx"] * 24_000}]) == {0}
        for call in (admin.ALTER_CONFIGS, admin.INCREMENTAL_ALTER_CONFIGS):
            for count, length, error in ((1, 999, 0), (256, 999, 42), (256, 16_000, 40), (MOST_ELEMENTS - 1, 32, 40)):
                settings = [{"name": "leader.replication.throttled.replicas", "value": "1," * length}] * count
                assert errors(call, [{"name": "messages", "settings": settings}]) == {error}
        assert errors(admin.ALTER_CONFIGS, [{"name": "messages", "settings": []}]) == {0}
        assert {kafka.ask(admin.DESCRIBE_ACLS, version)["error"] for version in range(4)} == {54}
        for _ in range(100):
            kafka.send_frame(request(admin.DESCRIBE_CLUSTER, 0))
        assert all(kafka.receive_frame() for _ in range(100))
