"""A cluster that is upgraded member by member, from whichever release is in BELLWETHER_OLD_BIN."""
import os
import signal

import small_kafka
from archive_test import MIB, oldest_segment, values
from case import OLD_PROGRAMS, ClusterTest, with_older_release
from full_disk_test import SmallDisk
from harness import packets
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from load import Load
from logs_restored_test import call
from registry_calls import Registry, schema_request
from registry_clients import run_application
from small_collector import Collector
from small_kafka_groups import CONSUMER_HEARTBEAT, FIND_COORDINATOR, Consumer, Member
from small_kafka_transactions import Transactor

# tools/test builds each release in a folder of this name. Earlier releases cannot read what this one writes.
RELEASES_TO_GO_BACK_TO = {"a13edd5a", "bbc308c1", "133608f3"}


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
        with small_kafka.Connection(self.cluster.wait_until_serving().port) as connection:
            return connection.ask(small_kafka.PRODUCE, 8, topics=topics)["topics"][0]["parts"][0]

    def trim(self, node: Node, first: int) -> None:
        [topic] = call(node, "GET", "logs/messages")
        trim = {"type": "change-log", "action": "trim", "log": "messages", "log_id": topic["id"], "firsts": [first]}
        answer = node.ask(trim)
        self.assertEqual("done", answer["type"], answer)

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

    def test_doctor_reports_mixed_versions_until_the_upgrade_is_finished(self) -> None:
        new = self.cluster.programs
        self.cluster.programs = OLD_PROGRAMS
        older = self.cluster.add_node()
        self.cluster.programs = new
        newer = self.cluster.add_node()
        until(lambda: b"run different versions" in self.cluster.ctl("doctor", at=newer).stdout, "doctor reports it")
        # The older leader stores a silence like any key, but the first release has no key-value store.
        has_store = self.put(older).status == 200
        silenced = self.cluster.ctl("silence", "too-few-voters", at=newer)
        self.assertEqual(0 if has_store else 1, silenced.returncode, silenced.stderr)
        older.stop()
        older.start()
        if not has_store:
            self.assertIn(b"older release", silenced.stderr)
            until(lambda: self.cluster.ctl("silence", "too-few-voters", at=newer).returncode == 0, "it is silenced")
        until(lambda: self.cluster.ctl("doctor", at=newer).returncode == 0, "doctor reports nothing")

    def test_a_classic_group_notices_nothing_and_the_consumer_protocol_waits(self) -> None:
        def connect() -> small_kafka.Connection:
            self.cluster.wait_until_whole(3)
            return self.enterContext(small_kafka.Connection(self.cluster.wait_until_serving().port))
        new = self.cluster.programs
        self.cluster.programs = OLD_PROGRAMS
        first, second, last = self.cluster.start(3)
        self.cluster.programs = new
        # The first releases have neither topics nor groups.
        has_groups = curl(first, "/v1/logs/orders", "-X", "PUT").status == 200
        classic = Member(connect(), "billing", ["orders"]).join_alone() if has_groups else None
        # The protocol has to wait only for members that lack it.
        calls = classic.kafka.ask(small_kafka.API_VERSIONS, 0)["calls"] if classic else []
        has_protocol = any(known["key"] == CONSUMER_HEARTBEAT.key for known in calls)
        for node in (first, second, last):
            node.stop()
            node.start()
            self.cluster.wait_until_whole(3)
            self.move_leader(node)
            consumer = Consumer(connect(), "new", "only", names=["messages"])
            if node is last or has_protocol:
                consumer.kafka.ask(FIND_COORDINATOR, 3, key="new")
                consumer.wait_for(1)
            else:
                self.assertIn(consumer.heartbeat()["error"], (15, 16))
            if classic:
                classic.kafka = consumer.kafka
                self.assertEqual(0, classic.heartbeat())

    def test_can_be_taken_back_to_a_release_that_has_the_level(self) -> None:
        newer, self.cluster.programs = self.cluster.programs, OLD_PROGRAMS.resolve()
        nodes = self.cluster.start(3)
        can_go_back = not RELEASES_TO_GO_BACK_TO.isdisjoint(OLD_PROGRAMS.parts)
        for self.cluster.programs in (newer, OLD_PROGRAMS.resolve()) if can_go_back else (newer,):
            for node in nodes:
                node.stop()
                node.start()
                self.cluster.wait_until_whole(3)
                self.append_at_all()
            leader = self.cluster.wait_until_serving()
            if self.cluster.programs == newer:
                self.assertEqual(200, self.put(leader).status)
                call(leader, "POST", "topics/orders/messages", "plain")
                with small_kafka.Connection(leader.port) as kafka:
                    producer = Transactor(kafka, "shop")
                    for value, commits in ((b"aborted", False), (b"committed", True)):
                        self.assertEqual((0, 0), (producer.produce("orders", [value]), producer.end(commits)))
                for node in nodes:
                    self.assertEqual(0, self.cluster.ctl("snapshot", at=node).returncode)
                self.assertRegex(self.cluster.ctl("status").stdout.decode(), r"; level [1-8]\n")
        for node in nodes:
            self.assertEqual(b"1", curl(node, "/v1/kv/a?raw").body)
            for topic, texts in (("messages", self.texts), ("orders", ["plain", "committed"])):
                self.assertEqual(texts, [line["message"] for line in call(node, "GET", f"topics/{topic}/messages")])

    def test_an_upgraded_member_is_a_schema_registry_and_older_ones_keep_its_schemas(self) -> None:
        new = self.cluster.programs
        self.cluster.programs = OLD_PROGRAMS
        first, *older = self.cluster.start(3)
        has_store = self.put(first).status == 200
        self.cluster.programs = new

        def upgrade(node: Node) -> None:
            node.stop()
            node.start()
            self.cluster.wait_until_whole(3)
        upgrade(first)
        registry, schemas = Registry.at(first), []
        for leader in (older[0], first):
            self.move_leader(leader)
            if has_store:
                registry.register(f"{leader.name}-value", {"type": "fixed", "name": leader.name, "size": 1})
                run_application(first)
                schemas = registry.get("/schemas")
            else:
                refused = registry.send("POST", "/subjects/early-value/versions", schema_request('"int"'))
                self.assertIn("older release", refused.json()["message"])
        for node in older:
            upgrade(node)
            self.move_leader(node)
        until(lambda: self.put(first).status == 200, "the store is there once all members are new")
        for node in older:
            self.assertEqual(schemas, Registry.at(node).get("/schemas"))
        run_application(older[-1])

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
        self.trim(node, 40)
        until(lambda: oldest_segment(node) == 2, "the first segment is gone")
        [first] = call(node, "GET", "logs/messages/messages?limit=1")
        self.assertEqual((40, 2 * MIB), (first["offset"], len(first["message"])))

    def test_old_data_opens_on_a_full_disk_and_a_trim_frees_it(self) -> None:
        self.check_trim_on_full_disk(keeps_checkpoints=True)

    def test_a_trim_frees_a_full_disk_whose_only_checkpoint_is_at_the_end(self) -> None:
        self.check_trim_on_full_disk(keeps_checkpoints=False)

    def check_trim_on_full_disk(self, keeps_checkpoints: bool) -> None:
        if os.geteuid() != 0:
            self.skipTest("only root can mount a small file system")
        new = self.cluster.programs
        self.cluster.programs = OLD_PROGRAMS
        node = self.cluster.new_node()
        # Three segments fit, with hardly any space to spare.
        disk = SmallDisk(node.data, "202m")
        self.addCleanup(disk.close)
        node.start("--quiet", "--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1")
        until(lambda: self.cluster.is_voter(node), "the node leads")
        stored: list[bytes] = []

        def append() -> bool:
            value = str(len(stored)).encode().ljust(MIB)
            answer = node.ask({"type": "append", "count": 1}, packets.pack([value]))
            if answer["type"] == "appended":
                stored.append(value)
            return bool(answer["type"] == "appended")
        until(lambda: not append() and len(stored) > 130, "the last segment is full")
        node.stop()
        if not keeps_checkpoints:
            for checkpoint in sorted(node.data.glob("log/*.checkpoint"))[:-1]:
                checkpoint.unlink()
        disk.fill()
        self.cluster.programs = new
        node.start()
        until(node.leader_id, "the node leads")
        self.assertTrue(stored == packets.tail(node.address))
        self.assertFalse(append())
        # The cleaner has only the space that the older release has left unused.
        disk.ballast.unlink()
        self.trim(node, 100)
        for _ in range(40):
            until(append, "a message is stored")
        self.assertTrue(stored[100:] == packets.tail(node.address, 100))

    def test_under_load_loses_nothing_and_frees_what_has_expired(self) -> None:
        new = self.cluster.programs
        self.cluster.programs = OLD_PROGRAMS
        self.cluster.flags = ["--quiet", "--heartbeat", "1000"]
        nodes = self.cluster.start(3)
        load = Load(self.cluster, threads=2, pause_s=0.2)
        self.addCleanup(load.stop)
        audit = [str(number) for number in range(70)]

        def fill_topics() -> None:
            leader = self.cluster.wait_until_whole(3)
            call(leader, "PUT", "logs/metrics", '{"retain_ms": 1000}')
            for text in audit:
                call(leader, "POST", "logs/audit/messages", text)
                call(leader, "POST", "logs/metrics/messages", "m" * 2 * MIB)
        has_topics = curl(nodes[0], "/v1/logs").status == 200
        # The cleaner was released together with transactions. It has to wait only for members that lack it.
        has_cleaner = curl(nodes[0], "/v1/transactions").status == 200
        if has_topics:
            fill_topics()
        self.cluster.programs = new
        for node in nodes:
            load.wait_for(4)
            if not has_cleaner:
                self.assertEqual([1] * 3, [oldest_segment(member) for member in nodes])
            node.stop()
            load.wait_for(4)
            node.start(*node.flags, "--replay-bytes", "0")
            self.cluster.wait_until_whole(3)
        if not has_topics:
            fill_topics()
        until(lambda: min(map(oldest_segment, nodes)) > 1, "the older release's first segment is gone")
        load.wait_for(4)
        load.stop()
        for node in nodes:
            self.assertEqual(([], audit), (load.missing(node), values(node, "audit")))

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
        with small_kafka.Connection(self.cluster.wait_until_serving().port) as kafka:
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
