"""A request for each of Kafka's calls in docs/permissions.md, for rights_test.py."""
from typing import Any, NamedTuple

import small_kafka as log
import small_kafka_admin as admin
import small_kafka_groups as groups
import small_kafka_share as share
import small_kafka_transactions as transactions
from rights_cases import MAKE_LOG, SET_READER, Cases, Http, unique

NO_TOPIC, UNKNOWN_MEMBER, GROUP_NOT_FOUND = 3, 25, 69
# Kafka has a code for a missing right in a topic, in a group, in the cluster, and for a transactional id.
REFUSALS = frozenset({29, 30, 31, 53})
UNKNOWN_ID, FENCED, ID_NOT_FOUND = 49, 90, 105
SECURITY_DISABLED = 54


class Kafka(NamedTuple):
    call: log.Call
    version: int
    fields: log.Fields = {}
    # The code that a request gets whose token is enough.
    error: int = 0
    refusals: frozenset[int] = REFUSALS


def errors_in(answer: Any) -> set[int]:
    if isinstance(answer, dict):
        return ({answer.get("error", 0)} - {0}) | errors_in(list(answer.values()))
    return {error for inner in answer for error in errors_in(inner)} if isinstance(answer, list) else set()


def of_part(name: str = "app-log", /, **fields: Any) -> log.Fields:
    return {"topics": [{"name": name, "parts": [fields]}]}


class KafkaCases:
    def __init__(self, cases: Cases, kafka: log.Connection) -> None:
        """`kafka` has all permissions."""
        self.call, self.kafka = cases.call, kafka
        self.call(Http("PUT", "/v1/topics/app-repartition"))

    def share_case(self, name: str) -> Kafka:
        self.call(SET_READER)
        group = {"group": "app-queue"}
        member = {**group, "member": f"worker-{next(unique)}"}
        assert share.reset(self.kafka, "app-queue", "app-log", 0) in (0, share.NOT_COORDINATOR)
        [topic] = self.kafka.ask(log.METADATA, 12, topics=[{"name": "app-log"}])["topics"]

        def partition(**fields: Any) -> log.Fields:
            return {**member, "topics": [{"id": topic["id"], "parts": [fields]}]}
        if name == "ShareAcknowledge":
            self.kafka.ask(share.SHARE_FETCH, 2, **partition(), max_records=0)
        return {
            "ShareGroupHeartbeat": Kafka(share.SHARE_HEARTBEAT, 1, {**member, "generation": 1, "names": ["app-log"]},
                                         UNKNOWN_MEMBER),
            # Followers serve this call, but cannot create a share group for it.
            "ShareGroupDescribe": Kafka(share.SHARE_DESCRIBE, 1, {"groups": ["app-reader"]}, GROUP_NOT_FOUND),
            "ShareFetch": Kafka(share.SHARE_FETCH, 2, partition()),
            "ShareAcknowledge": Kafka(share.SHARE_ACKNOWLEDGE, 2,
                                      {**partition(ranges=[{"types": [share.ACCEPT]}]), "session_epoch": 1},
                                      share.INVALID_RECORD_STATE),
            "DescribeShareGroupOffsets": Kafka(share.DESCRIBE_SHARE_OFFSETS, 1, {"groups": [group]}),
            "AlterShareGroupOffsets": Kafka(share.ALTER_SHARE_OFFSETS, 0, group | of_part()),
            "DeleteShareGroupOffsets": Kafka(share.DELETE_SHARE_OFFSETS, 0, {**group, "topics": [{"name": "app-log"}]}),
        }[name]

    def group_config_case(self, name: str) -> Kafka:
        self.call(SET_READER)
        group = {"type": share.GROUP, "name": "app-reader"}

        def change(call: log.Call, config: str, value: str) -> Kafka:
            resource = {**group, "settings": [{"name": config, "value": value}]}
            return Kafka(call, 1, {"resources": [resource], "validate": True})
        return {
            "DescribeConfigs of a group": Kafka(admin.DESCRIBE_CONFIGS, 4, {"resources": [group]}),
            "AlterConfigs of a group": change(admin.ALTER_CONFIGS, "share.delivery.count.limit", "3"),
            "IncrementalAlterConfigs of a group":
                change(admin.INCREMENTAL_ALTER_CONFIGS, "share.delivery.count.limit", "3"),
            "AlterConfigs of a group's dead letters": change(admin.ALTER_CONFIGS, share.DEAD_LETTERS, "app-dead"),
            "IncrementalAlterConfigs of a group's dead letters":
                change(admin.INCREMENTAL_ALTER_CONFIGS, share.DEAD_LETTERS, "app-dead"),
        }[name]

    def case(self, name: str) -> Kafka:
        """Returns the request for one try, and makes what that may have used up."""
        if "Share" in name:
            return self.share_case(name)
        if "of a group" in name:
            return self.group_config_case(name)
        brief, new = "app-brief", f"app-{next(unique)}"
        group = {"group": "app-reader"}
        member = {**group, "member": "nobody"}
        unknown = {"transaction": "app-unknown"}
        partitions = {"topics": [{"name": "app-log", "parts": [0]}]}
        protocols = [{"name": "range", "subscription": groups.subscription("app-log")}]
        if "Group" in name or name == "OffsetDelete":
            self.call(SET_READER)
        if name == "DeleteTopics":
            self.call(MAKE_LOG)
        return {
            "ApiVersions": Kafka(log.API_VERSIONS, 3),
            "Metadata": Kafka(log.METADATA, 12, {"topics": None}),
            "Metadata of a topic": Kafka(log.METADATA, 12, {"topics": [{"name": "app-log"}]}),
            "Metadata that creates a topic": Kafka(log.METADATA, 12, {"topics": [{"name": new}], "may_make": True},
                                                   refusals=REFUSALS | {NO_TOPIC}),
            "Produce": Kafka(log.PRODUCE, 9, of_part(records=log.batch([b"hello"]))),
            "InitProducerId": Kafka(log.INIT_PRODUCER_ID, 4),
            "InitProducerId with an id": Kafka(log.INIT_PRODUCER_ID, 5, {"transaction": "app-1", "timeout_ms": 1000}),
            "AddPartitionsToTxn": Kafka(transactions.ADD_PARTITIONS_TO_TXN, 3, unknown | partitions, UNKNOWN_ID),
            "AddOffsetsToTxn": Kafka(transactions.ADD_OFFSETS_TO_TXN, 4, unknown | group, UNKNOWN_ID),
            "TxnOffsetCommit": Kafka(transactions.TXN_OFFSET_COMMIT, 5, unknown | group | of_part(), UNKNOWN_ID),
            "EndTxn": Kafka(transactions.END_TXN, 5, unknown, FENCED),
            "DescribeProducers": Kafka(transactions.DESCRIBE_PRODUCERS, 0, partitions),
            "DescribeTransactions": Kafka(transactions.DESCRIBE_TRANSACTIONS, 0, {"ids": ["app-none"]}, ID_NOT_FOUND),
            "ListTransactions": Kafka(transactions.LIST_TRANSACTIONS, 1),
            "DeleteRecords in *-repartition": Kafka(admin.DELETE_RECORDS, 2, of_part("app-repartition")),
            "Fetch": Kafka(log.FETCH, 12, of_part()),
            "ListOffsets": Kafka(log.LIST_OFFSETS, 7, of_part(time=-1)),
            "ListOffsets by time": Kafka(log.LIST_OFFSETS, 7, of_part(time=1)),
            "FindCoordinator": Kafka(groups.FIND_COORDINATOR, 3, {"key": "app-reader"}),
            "JoinGroup": Kafka(groups.JOIN_GROUP, 9, {**member, "kind": "consumer", "protocols": protocols},
                               UNKNOWN_MEMBER),
            "ConsumerGroupHeartbeat": Kafka(groups.CONSUMER_HEARTBEAT, 1,
                                            {**member, "generation": 1, "names": ["app-log"]}, UNKNOWN_MEMBER),
            "ConsumerGroupDescribe": Kafka(groups.CONSUMER_DESCRIBE, 1, {"groups": ["app-reader"]}, GROUP_NOT_FOUND),
            "DescribeQuorum": Kafka(admin.DESCRIBE_QUORUM, 1, admin.QUORUM),
            "SyncGroup": Kafka(groups.SYNC_GROUP, 5, member, UNKNOWN_MEMBER),
            "Heartbeat": Kafka(groups.HEARTBEAT, 4, member, UNKNOWN_MEMBER),
            "LeaveGroup": Kafka(groups.LEAVE_GROUP, 2, member, UNKNOWN_MEMBER),
            "OffsetCommit": Kafka(groups.OFFSET_COMMIT, 8, group | of_part()),
            "OffsetFetch": Kafka(groups.OFFSET_FETCH, 7, {**group, "topics": [{"name": "app-log", "parts": [0]}]}),
            "OffsetDelete": Kafka(groups.OFFSET_DELETE, 0, group | of_part()),
            "ListGroups": Kafka(groups.LIST_GROUPS, 4),
            "DescribeGroups": Kafka(groups.DESCRIBE_GROUPS, 5, {"groups": ["app-reader"]}),
            "DeleteGroups": Kafka(groups.DELETE_GROUPS, 2, {"groups": ["app-reader"]}),
            "CreateTopics": Kafka(admin.CREATE_TOPICS, 7, {"topics": [{"name": new}], "validate": True}),
            "DeleteTopics": Kafka(admin.DELETE_TOPICS, 5, {"names": [brief]}),
            "CreatePartitions": Kafka(admin.CREATE_PARTITIONS, 3,
                                      {"topics": [{"name": "app-log", "parts": 2}], "validate": True}),
            "DeleteRecords": Kafka(admin.DELETE_RECORDS, 2, of_part()),
            "AlterPartitionReassignments": Kafka(admin.ALTER_REASSIGNMENTS, 0, of_part(replicas=[1])),
            "ListPartitionReassignments": Kafka(admin.LIST_REASSIGNMENTS, 0),
            "DescribeConfigs": Kafka(admin.DESCRIBE_CONFIGS, 4, {"resources": [{"name": "app-log"}]}),
            "DescribeConfigs of a member": Kafka(admin.DESCRIBE_CONFIGS, 4,
                                                 {"resources": [{"type": admin.BROKER, "name": "1"}]}),
            "AlterConfigs": Kafka(admin.ALTER_CONFIGS, 2, {"resources": [{"name": "app-log"}]}),
            "IncrementalAlterConfigs": Kafka(admin.INCREMENTAL_ALTER_CONFIGS, 1, {"resources": [{"name": "app-log"}]}),
            "ListConfigResources": Kafka(admin.LIST_CONFIG_RESOURCES, 1),
            "DescribeAcls": Kafka(admin.DESCRIBE_ACLS, 3, error=SECURITY_DISABLED),
            "DescribeCluster": Kafka(admin.DESCRIBE_CLUSTER, 0),
            "DescribeLogDirs": Kafka(admin.DESCRIBE_LOG_DIRS, 4),
        }[name]

    def that_name_logs(self, misspelt: str, reader: str) -> dict[str, Kafka]:
        """Returns the requests whose answers have names of logs or readers that the request does not have."""
        return {**{name: self.case(name) for name in ("Metadata", "DescribeLogDirs", "ListGroups", "ListTransactions")},
                "DescribeTransactions": Kafka(transactions.DESCRIBE_TRANSACTIONS, 0, {"ids": ["app-open"]}),
                "ListConfigResources": Kafka(admin.LIST_CONFIG_RESOURCES, 1),
                "OffsetFetch": Kafka(groups.OFFSET_FETCH, 7, {"group": reader}),
                "DescribeConfigs": Kafka(admin.DESCRIBE_CONFIGS, 4, {"resources": [{"name": misspelt}]})}
