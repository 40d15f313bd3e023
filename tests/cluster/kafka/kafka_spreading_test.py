"""On request, the leader sends consumers to followers while its uplink is full (docs/internals/kafka.md, KA20)."""
import collections
import ssl
import unittest

from case import ClusterTest, programs
from closed import Access
from harness import network
from harness.waiting import until
from kafka_programs import make_log
from small_kafka import API_VERSIONS, FETCH, LIST_OFFSETS, METADATA, PRODUCE, Connection, Fields, batch, messages_in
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
    def start(self, *flags: str) -> None:
        if reason := network.why_not():
            raise unittest.SkipTest(reason)
        self.cluster = network.NetworkCluster(programs(), ["--quiet", "--heartbeat", "400", *flags])
        self.addCleanup(self.cluster.close)
        self.cluster.start(3)
        make_log(self.cluster, "orders", 9)
        for partition in range(9):
            done = self.cluster.ctl("append", "--topic", "orders", "--partition", partition, stdin=b"x" * 400_000)
            self.assertEqual(0, done.returncode, done.stderr)
        self.leader = self.cluster.wait_until_whole(3)

    def consumer(self, release: str = "2.14.1") -> NamedConsumer:
        kafka = self.enterContext(Connection(self.leader.port, host=self.leader.host.ip))
        return NamedConsumer(kafka, epoch_at(kafka), release)

    def test_only_then_and_only_for_clients_that_return(self) -> None:
        self.start("--spread-consumers", "auto")
        old = self.consumer("2.0.2")
        self.assertEqual({}, self.consumer().redirects())
        self.leader.host.limit_at_switch(20)

        def spread() -> list[int]:
            new = self.consumer()
            self.assertEqual({}, old.redirects())
            counts = sorted(new.redirects().values())
            return counts if len(counts) == 2 else []
        self.assertIn(until(spread, "both followers get partitions"), ([2, 3], [3, 3], [3, 4]))

    def test_by_default_is_only_advised(self) -> None:
        self.start()
        self.assertNotIn(b"--spread-consumers", self.cluster.ctl("doctor").stdout)
        self.leader.host.limit_at_switch(20)
        consumer = self.consumer()

        def advises() -> bool:
            for _ in range(2):
                self.assertEqual({}, consumer.redirects())
            return b"--spread-consumers auto" in self.cluster.ctl("doctor").stdout
        until(advises, "doctor names the flag")
        self.assertEqual({}, self.consumer().redirects())
        until(lambda: (done := self.cluster.ctl("doctor")).returncode == 0 and b"note: " in done.stdout,
              "the advice is no problem")


class SeekAtFollower(ClusterTest):
    def test_is_answered_only_for_the_releases_of_librdkafka_that_ask_nowhere_else(self) -> None:
        """These consumers retried at the follower forever, and reported no error."""
        leader, follower = self.cluster.start(2)
        make_log(self.cluster, "orders", 1)
        old, new = (self.enterContext(Connection(follower.port)) for _ in range(2))
        NamedConsumer(old, 0, "2.6.0")
        NamedConsumer(new, 0, "2.6.1")
        producer = self.enterContext(Connection(leader.port))
        latest = [{"name": "orders", "parts": [{"index": 0, "time": -1}]}]
        for end in range(1, 21):
            producer.ask(PRODUCE, 9, topics=[{"name": "orders", "parts": [{"records": batch([b"a"])}]}])
            [partition] = old.ask(LIST_OFFSETS, 5, topics=latest)["topics"][0]["parts"]
            self.assertEqual((0, end), (partition["error"], partition["offset"]))
        self.assertEqual(NOT_LEADER, new.ask(LIST_OFFSETS, 5, topics=latest)["topics"][0]["parts"][0]["error"])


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
