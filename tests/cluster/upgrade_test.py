"""A cluster that is upgraded member by member, from whichever release is in BELLWETHER_OLD_BIN."""
import signal

import small_kafka
from archive_test import MIB, oldest_segment
from case import OLD_PROGRAMS, ClusterTest, with_older_release
from harness.curl import curl
from harness.waiting import until
from logs_restored_test import call
from small_collector import Collector
from small_kafka_groups import FIND_COORDINATOR
from small_kafka_transactions import Transactor


@with_older_release
class Upgrade(ClusterTest):
    def setUp(self):
        super().setUp()
        self.texts = []

    def append_at_all(self):
        for node in self.cluster.running():
            text = f"message {len(self.texts)}"
            flags = "-d", text, "-H", f"Idempotency-Key: {text}"
            until(lambda: curl(node, "/v1/messages", *flags).status == 200, f"{node.name} stores {text}")
            self.texts.append(text)

    def put(self, node):
        return curl(node, "/v1/kv/a", "-X", "PUT", "-d", "1")

    def produce(self):
        """Returns what the leader tells a client of Kafka about its batch."""
        topics = [{"name": "messages", "parts": [{"index": 0, "records": small_kafka.batch([b"by Kafka"])}]}]
        with small_kafka.Connection(self.cluster.wait_for_leader().port) as connection:
            return connection.ask(small_kafka.PRODUCE, 8, topics=topics)["topics"][0]["parts"][0]

    def check_that_logs_wait_for(self, older, nodes):
        self.move_leader(older)
        refused = curl(nodes[0], "/v1/logs/orders/messages", "-d", "order")
        self.assertEqual(501, refused.status, refused.body)
        self.assertIn(b"older release", refused.body)
        self.move_leader(nodes[0])
        refused = curl(nodes[1], "/v1/logs/orders/messages", "-d", "order")
        self.assertEqual(501, refused.status, refused.body)
        self.assertIn(f"node {older.id}".encode(), refused.body)
        not_enough_replicas = 19
        part = self.produce()
        self.assertEqual(not_enough_replicas, part["error"])
        self.assertIn(f"node {older.id}", part["message"])

    def check_that_topics_work_under(self, older, newer):
        for leader, follower in ((older, newer), (newer, older)):
            self.move_leader(leader)
            stored = curl(follower, "/v1/logs/early/messages", "-d", "during")
            self.assertEqual(200, stored.status, stored.body)
            self.assertEqual(0, self.produce()["error"])
            self.texts.append("by Kafka")

    def check_that_transactions_wait_for(self, older, newer):
        if curl(older, "/v1/transactions").status == 200:
            return
        self.move_leader(newer)
        with small_kafka.Connection(newer.port) as kafka:
            found = kafka.ask(FIND_COORDINATOR, 3, key="t", kind=1)
            begun = kafka.ask(small_kafka.INIT_PRODUCER_ID, 4, transaction="t", timeout_ms=1000)
        coordinator_not_available = 15
        self.assertEqual([coordinator_not_available] * 2, [found["error"], begun["error"]])
        self.assertIn(f"node {older.id}", found["message"])

    def test_an_older_leader_serves_traced_requests(self) -> None:
        collector = Collector()
        self.addCleanup(collector.close)
        new = self.cluster.programs
        self.cluster.programs = OLD_PROGRAMS
        older = self.cluster.add_node()
        has_store = self.put(older).status == 200
        self.cluster.programs = new
        node = self.cluster.add_node("--traces", collector.url)
        self.move_leader(older)
        for span, method, path in [("1" * 16, "POST", "/v1/messages")] + [("2" * 16, "PUT", "/v1/kv/a")] * has_store:
            reply = curl(node, path, "-X", method, "-d", "1", "-H", f"traceparent: 00-{'a' * 32}-{span}-01")
            self.assertEqual(200, reply.status, reply.body)
            self.assertEqual(node.address, collector.child_of(span).member)

    def test_old_segments_without_checkpoints_are_cleaned(self) -> None:
        new = self.cluster.programs
        self.cluster.programs = OLD_PROGRAMS
        node = self.cluster.add_node("--quiet")
        for _ in range(130):
            call(node, "POST", "messages", "m" * 2 * MIB)
        node.stop()
        self.cluster.programs = new
        node.start("--quiet", "--replay-bytes", "0")
        until(node.leader_id, "the node leads")
        [topic] = call(node, "GET", "logs/messages")
        trim = {"type": "change-log", "action": "trim", "log": "messages", "log_id": topic["id"], "firsts": [40]}
        self.assertEqual("done", node.ask(trim)["type"])
        until(lambda: oldest_segment(node) == 2, "the first segment is gone")
        [first] = call(node, "GET", "logs/messages/messages?limit=1")
        self.assertEqual((40, 2 * MIB), (first["offset"], len(first["message"])))

    def test_member_by_member_keeps_every_message_and_brings_what_is_new(self):
        new = self.cluster.programs
        self.cluster.programs = OLD_PROGRAMS
        nodes = self.cluster.start(3)
        self.append_at_all()
        has_store = self.put(nodes[0]).status == 200
        has_topics = curl(nodes[0], "/v1/logs/early/messages", "-d", "before").status == 200
        for node in nodes:
            node.signal(signal.SIGTERM)
            node.wait_for_exit()
            self.append_at_all()
            self.cluster.programs = new
            node.start("--clusterip", self.cluster.running()[0].address)
            self.cluster.wait_until_whole(3)
            self.append_at_all()
            if node is nodes[1]:  # one older member is left
                if has_topics:
                    self.check_that_topics_work_under(nodes[2], nodes[0])
                else:
                    self.check_that_logs_wait_for(nodes[2], nodes)
                self.check_that_transactions_wait_for(nodes[2], nodes[0])
                put = self.put(node)
                self.assertEqual(200 if has_store else 501, put.status, put.body)
                self.assertIn(b"true" if has_store else f"node {nodes[2].id}".encode(), put.body)
                self.cluster.wait_for_leader().kill()
                self.append_at_all()
                killed = next(one for one in nodes if not one.is_running())
                self.cluster.programs = OLD_PROGRAMS if killed is nodes[2] else new
                killed.start()
                self.cluster.wait_until_whole(3)
        until(lambda: self.put(nodes[0]).status == 200, "the store is there once all members are new")
        until(lambda: self.produce()["error"] == 0, "Kafka's clients can write")
        self.texts.append("by Kafka")
        self.assertEqual(200, curl(nodes[1], "/v1/logs/orders/messages", "-d", "order").status)
        with small_kafka.Connection(self.cluster.wait_for_leader().port) as kafka:
            producer = Transactor(kafka, "t")
            for value, commits in ((b"aborted", False), (b"committed", True)):
                self.assertEqual((0, 0), (producer.produce("orders", [value]), producer.end(commits)))
        self.assertEqual(b"order\ncommitted\n", self.cluster.ctl("tail", "--topic", "orders").stdout)
        for node in nodes:
            told = self.cluster.ctl("tail", at=node).stdout.decode().splitlines()
            self.assertEqual(self.texts, told)
            if has_topics:
                early = self.cluster.ctl("tail", "--log", "early", at=node).stdout
                self.assertEqual(b"before\nduring\nduring\n", early)
