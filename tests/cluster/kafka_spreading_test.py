"""The leader sends consumers to followers while its uplink is full (docs/internals/kafka.md, KA20)."""
import collections
import ssl
import unittest

from case import ClusterTest, programs
from closed import Access
from harness import network
from harness.waiting import until
from kafka_programs import make_log
from small_kafka import API_VERSIONS, FETCH, METADATA, Connection, Fields, messages_in
from small_kafka_admin import logged_in
from small_kafka_transactions import Transactor

NOT_LEADER, TOPIC_FORBIDDEN = 6, 29


class NamedConsumer:
    def __init__(self, kafka: Connection, epoch: int, release: str = "2.14.1") -> None:
        self.kafka, self.epoch = kafka, epoch
        kafka.ask(API_VERSIONS, 3, software="librdkafka", software_version=release)

    def fetch(self, partitions: int) -> list[Fields]:
        wanted = [{"index": index, "epoch": self.epoch, "offset": 0} for index in range(partitions)]
        response = self.kafka.ask(FETCH, 12, isolation=1, topics=[{"name": "orders", "parts": wanted}])
        return list(response["topics"][0]["parts"])

    def redirects(self) -> collections.Counter[int]:
        return collections.Counter(one["preferred"] for one in self.fetch(9) if one["preferred"] > 0)


def epoch_at(kafka: Connection) -> int:
    return int(kafka.ask(METADATA, 12, topics=[{"name": "orders"}])["topics"][0]["parts"][0]["epoch"])


class SpreadOnFullUplink(ClusterTest):
    def test_only_then_and_only_for_clients_that_return(self) -> None:
        if reason := network.why_not():
            raise unittest.SkipTest(reason)
        self.cluster = network.NetworkCluster(programs(), ["--quiet", "--heartbeat", "400"])
        self.addCleanup(self.cluster.close)
        self.cluster.start(3)
        make_log(self.cluster, "orders", 9)
        for partition in range(9):
            done = self.cluster.ctl("append", "--topic", "orders", "--partition", partition, stdin=b"x" * 400_000)
            self.assertEqual(0, done.returncode, done.stderr)
        leader = self.cluster.wait_until_whole(3)

        def consumer(release: str = "2.14.1") -> NamedConsumer:
            kafka = self.enterContext(Connection(leader.port, host=leader.host.ip))
            return NamedConsumer(kafka, epoch_at(kafka), release)
        old = consumer("2.0.2")
        self.assertEqual({}, consumer().redirects())
        leader.host.limit_at_switch(20)

        def spread() -> list[int]:
            new = consumer()
            self.assertEqual({}, old.redirects())
            counts = sorted(new.redirects().values())
            return counts if len(counts) == 2 else []
        self.assertIn(until(spread, "both followers get partitions"), ([2, 3], [3, 3], [3, 4]))


class SpreadInSecuredCluster(ClusterTest):
    def test_a_follower_checks_the_token_and_serves_only_committed_messages(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        self.cluster.flags = ["--heartbeat", "1000"]
        leader, follower = self.cluster.start(2)
        make_log(self.cluster, "orders", 1)
        tls = ssl.create_default_context(cafile=access.authority)
        at_leader, reader, other = (self.enterContext(logged_in(node.port, tls, access.token("app", rights)))
                                    for node, rights in ((leader, "all"), (follower, "read"), (follower, "read=pay")))
        producer = Transactor(at_leader, "app")
        for value, commits in ((b"aborted", False), (b"committed", True)):
            self.assertEqual((0, 0), (producer.produce("orders", [value]), producer.end(commits)))
        self.assertEqual(0, producer.produce("orders", [b"open"]))
        epoch = epoch_at(at_leader)
        consumer = NamedConsumer(reader, epoch)
        [partition] = until(lambda: [one for one in consumer.fetch(1) if one["next"] == 5], "the follower serves")
        self.assertEqual([b"committed"], [value for _, value in messages_in(partition["records"]) if any(value)])
        self.assertEqual(TOPIC_FORBIDDEN, NamedConsumer(other, epoch).fetch(1)[0]["error"])
        until(lambda: 'for Fetch: the token of app allows only "read=pay"' in follower.said(), "the log says why")
        self.assertEqual(NOT_LEADER, NamedConsumer(reader, epoch - 1).fetch(1)[0]["error"])
