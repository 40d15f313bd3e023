"""Groups with group.protocol=consumer (docs/internals/consumer-groups.md)."""
import re
import subprocess
from typing import Any

import apache_kafka
from backup_test import BackupTest
from case import with_apache_kafka
from harness.waiting import until
from logs_restored_test import call
from small_kafka import Connection
from small_kafka_groups import JOIN_GROUP, OFFSET_COMMIT, Consumer, Member, codes_in, commit, places

COORDINATOR_NOT_AVAILABLE, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH = 15, 25, 110
UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID = 3, 100


class ConsumerProtocol(BackupTest):
    def start(self, count: int = 1, *flags: str) -> None:
        self.cluster.flags = ["--rebalance-delay", "0", *flags]
        self.cluster.start(count)
        self.connect()
        call(self.leader, "PUT", "topics/orders", '{"partitions": 4}')

    def connect(self) -> Connection:
        self.cluster.wait_until_whole()
        self.leader = self.cluster.wait_until_serving()
        self.kafka = self.enterContext(Connection(self.leader.port))
        return self.kafka

    def consumer(self, member: str, **terms: Any) -> Consumer:
        return Consumer(self.kafka, "billing", member, **{"names": ["orders"], **terms})

    def test_a_partition_moves_only_after_its_report_also_across_a_failover(self) -> None:
        self.start(3)
        first, second = self.consumer("first").wait_for(4), self.consumer("second").wait_for(0)
        everything, epoch = first.topics, first.name["generation"]
        self.assertEqual(2, len(first.heartbeat()["parts"]))
        self.leader.kill()
        self.leader.start()
        first.kafka = second.kafka = self.connect()
        self.assertEqual([0, 0], [first.heartbeat(report=report)["error"] for report in (everything, None)])
        self.assertEqual({"error": 0, "parts": []}, second.heartbeat())
        # The second of these stands for a retry after a lost response, and the last for a delayed request (GC3).
        self.assertEqual([0, 0, 0, FENCED_MEMBER_EPOCH], [first.heartbeat(**changes)["error"] for changes in (
            {}, {"generation": epoch}, {}, {"generation": epoch})])
        self.assertEqual([0, 1, 2, 3], sorted(first.parts() + second.heartbeat()["parts"]))
        for node in self.cluster.nodes:
            self.assertRegex(str(call(node, "GET", "groups/billing")), "first.*second")

    def test_a_heartbeat_returns_no_member_id(self) -> None:
        """librdkafka took the first byte of a restored cluster's epoch for a part of the id, and joined ever again."""
        self.start()
        self.consumer("first").wait_for(4).send()
        response = self.kafka.receive()
        self.assertEqual((0, None), (response["error"], response["member"]))

    def test_a_silent_member_and_one_that_does_not_revoke_are_removed(self) -> None:
        self.start(1, "--consumer-session-timeout", "3s")
        stuck = self.consumer("stuck", rebalance_ms=100).wait_for(4)
        self.consumer("silent").heartbeat()
        until(lambda: stuck.heartbeat(report=None)["error"] == UNKNOWN_MEMBER_ID, "the rebalance timeout ends")
        self.consumer("last").wait_for(4)

    def test_an_assigned_topic_has_a_lag_before_the_first_commit(self) -> None:
        self.start()
        for topic in ("orders", "unassigned"):
            call(self.leader, "POST", f"topics/{topic}/messages", "a")
        self.consumer("first").wait_for(4)
        topics = call(self.leader, "GET", "groups")[0]["groups"][0]["topics"]
        self.assertEqual([("orders", 1)], [(topic["topic"], topic["lag"]) for topic in topics])

    def test_a_regex_follows_the_topics_and_range_keeps_them_copartitioned(self) -> None:
        self.start()
        first, second = (self.consumer(name, names=[], regex="(^ord.*)|(^pay)", assignor="range") for name in "ab")
        first.wait_for(4)
        second.heartbeat()
        for topic in ("payments", "pay"):
            call(self.leader, "PUT", f"topics/{topic}", '{"partitions": 4}')
        until(lambda: [one.heartbeat()["parts"] for one in (first, second)] == [[0, 0, 1, 1], [2, 2, 3, 3]],
              "each member has the same partitions of two topics")
        call(self.leader, "DELETE", "topics/orders")
        self.assertEqual([0, 1], first.heartbeat()["parts"])

    def test_clients_of_the_other_protocol_wait_by_name_and_inherit_the_offsets(self) -> None:
        self.start()
        classic, consumer = Member(self.kafka, "billing", ["orders"]).join_alone(), self.consumer("new")
        self.assertEqual(0, commit(self.kafka, log="orders", offset=0, **classic.name))
        self.assertEqual(COORDINATOR_NOT_AVAILABLE, consumer.heartbeat()["error"])
        for command in (("group", "billing"), ("doctor", "--after", "0s")):
            self.assertRegex(self.cluster.ctl(*command).stdout.decode(), "wait.*127.0.0.1")
        classic.leave()
        self.assertEqual(0, commit(self.kafka, log="orders", offset=0, version=9, part=1, **consumer.wait_for(4).name))
        refused = self.kafka.ask(JOIN_GROUP, 9, group="billing", **classic.terms)
        self.assertEqual(COORDINATOR_NOT_AVAILABLE, refused["error"])
        consumer.heartbeat(generation=-1)
        Member(self.kafka, "billing", ["orders"]).join_alone()
        self.assertEqual({("orders", 0): 0, ("orders", 1): 0}, places(self.kafka, "billing"))

    def test_pipelined_commits_keep_their_order_and_none_counts_for_a_recreated_topic(self) -> None:
        self.start()
        member = self.consumer("only").wait_for(4)
        topic = {"name": "orders", "id": member.topics[0]["id"]}

        def commit_all(version: int, *offsets: int) -> list[int]:
            for offset in offsets:
                parts = [{"index": offset % 5, "offset": offset}]
                self.kafka.send(OFFSET_COMMIT, version, topics=[{**topic, "parts": parts}], **member.name)
            return [code for _ in offsets for code in codes_in(self.kafka.receive())]
        self.assertEqual([UNKNOWN_TOPIC_OR_PARTITION, 0, 0, 0, 0] * 200, commit_all(10, *reversed(range(1000))))
        self.assertEqual({("orders", number): number for number in range(4)}, places(self.kafka, "billing"))
        call(self.leader, "DELETE", "topics/orders")
        call(self.leader, "PUT", "topics/orders", '{"partitions": 2}')
        self.assertEqual([UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID], commit_all(9, 5) + commit_all(10, 5))
        self.assertEqual({}, places(self.kafka, "billing"))
        member.wait_for(2)
        self.assertEqual([0], commit_all(9, 5))

    def test_a_classic_member_may_commit_for_a_deleted_topic_of_its_subscription(self) -> None:
        """Java and aiokafka retried such a commit for minutes, while their group read nothing."""
        self.start()
        member = Member(self.kafka, "billing", ["orders"]).join_alone()
        call(self.leader, "DELETE", "topics/orders")
        self.assertEqual([0, UNKNOWN_TOPIC_OR_PARTITION],
                         [commit(self.kafka, log=topic, offset=1, **member.name) for topic in ("orders", "other")])
        call(self.leader, "PUT", "topics/orders", "{}")
        self.assertEqual(0, commit(self.kafka, log="orders", part=3, offset=1, **member.name))
        self.assertEqual({}, places(self.kafka, "billing"))

    def test_a_static_member_that_was_restarted_after_the_backup_rejoins(self) -> None:
        self.start()
        before = self.consumer("before", instance="one").wait_for(4)
        self.back_up()
        before.heartbeat(generation=-2)
        after = self.consumer("after", instance="one").wait_for(4)
        self.leader.kill()
        self.restore()
        after.kafka = self.connect()
        self.assertEqual(UNKNOWN_MEMBER_ID, after.heartbeat()["error"])
        self.consumer("after", instance="one").wait_for(4)

    def test_a_member_that_a_restore_has_fenced_cannot_commit_its_old_position(self) -> None:
        """Java's consumer committed it with the epoch -1, and then skipped new messages."""
        self.start()
        member = self.consumer("old").wait_for(4)
        self.assertEqual(0, commit(self.kafka, log="orders", offset=0, version=9, **member.name))
        self.back_up()
        self.leader.kill()
        self.restore()
        member.kafka = self.connect()
        self.assertEqual(UNKNOWN_MEMBER_ID, member.heartbeat()["error"])
        fenced = {**member.name, "generation": -1}
        self.assertEqual(UNKNOWN_MEMBER_ID, commit(self.kafka, log="orders", offset=5, version=9, **fenced))
        self.assertEqual({("orders", 0): 0}, places(self.kafka, "billing"))
        member = self.consumer("old").wait_for(4)
        self.assertEqual(0, commit(self.kafka, log="orders", offset=2, version=9, **member.name))

    def test_a_fenced_classic_member_cannot_commit_without_its_name_but_others_can(self) -> None:
        """aiokafka committed its lost position with the generation -1 and no member id."""
        self.start()
        self.back_up()
        requests = {"heartbeat": Member.heartbeat, "sync": lambda member: member.sync()["error"],
                    "commit": lambda member: commit(member.kafka, log="orders", offset=5, **member.name)}
        members = {group: Member(self.kafka, group, ["orders"]).join_alone() for group in requests}
        self.leader.kill()
        self.restore()
        fenced, tool = self.connect(), self.connect()
        for group, member in members.items():
            member.kafka = fenced
            self.assertEqual(UNKNOWN_MEMBER_ID, requests[group](member), group)
        self.assertEqual(0, commit(fenced, "another", "orders", 1))
        for group in members:
            self.assertEqual(UNKNOWN_MEMBER_ID, commit(fenced, group, "orders", 5), group)
            self.assertEqual({}, places(tool, group))
            self.assertEqual(0, commit(tool, group, "orders", 1))
            member = Member(fenced, group, ["orders"]).join_alone()
            self.assertEqual(0, commit(fenced, log="orders", offset=2, **member.name))
            self.assertEqual(UNKNOWN_MEMBER_ID, commit(tool, group, "orders", 3))
            member.leave()
            self.assertEqual(0, commit(tool, group, "orders", 3), "a refused tool is not fenced")

    def test_a_fenced_member_commits_after_it_has_joined_over_another_connection(self) -> None:
        """franz-go joins over a connection of its own, so none of its commits succeeded after a restore."""
        self.start()
        self.append(self.leader, "one")
        self.append(self.leader, "two")
        self.back_up()
        old = Member(self.kafka, "billing", ["messages"]).join_alone()
        self.leader.kill()
        self.restore()
        old.kafka = self.connect()
        self.assertEqual(UNKNOWN_MEMBER_ID, old.heartbeat())
        new = Member(self.connect(), "billing", ["messages"]).join_alone()
        self.assertEqual(UNKNOWN_MEMBER_ID, commit(old.kafka, log="messages", offset=2, **old.name))
        self.assertEqual(0, commit(old.kafka, log="messages", offset=1, **new.name))
        self.assertEqual({("messages", 0): 1}, places(old.kafka, "billing"))

    @with_apache_kafka
    def test_the_tools_of_kafka_describe_reset_and_delete_a_group(self) -> None:
        def tool(name: str, words: str) -> str:
            return subprocess.check_output(
                [*apache_kafka.JAVA, "-cp", apache_kafka.class_path(apache_kafka.TOOLS),
                 f"org.apache.kafka.tools.{name}", "--bootstrap-server", self.leader.address, *words.split()],
                text=True, timeout=120)

        def group_tool(words: str) -> str:
            return tool("consumer.group.ConsumerGroupCommand", f"--group billing {words}")
        self.start()
        call(self.leader, "POST", "topics/orders/messages?partition=0", "one")
        self.assertEqual("one\n", tool("consumer.ConsoleConsumer", "--topic orders --group billing --from-beginning "
                                       "--max-messages 1 --command-property group.protocol=consumer"))
        # The first run downloads the tools, and the node closes a connection that has sent nothing for 30 s.
        self.connect()
        member = self.consumer("only").wait_for(4)
        self.assertEqual(4, len(re.findall("billing +orders .* 0 +only", group_tool("--describe"))))
        member.heartbeat(generation=-1)
        group_tool("--reset-offsets --all-topics --to-earliest --execute")
        self.assertEqual({0}, set(places(self.kafka, "billing").values()))
        self.assertIn("successful", group_tool("--delete"))
        self.assertRegex(tool("MetadataQuorumCommand", "describe --status"), r"LeaderId: +1\n")
