"""The calls of Kafka's transactions, request by request, and what an operator sees (docs/internals/transactions.md)."""
import copy
import json
import re
import struct

from case import ClusterTest, SharedClusterTest
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from kafka_programs import make_log
from small_kafka import API_VERSIONS, INIT_PRODUCER_ID, PRODUCE, Connection, Fields, batch
from small_kafka_groups import DELETE_GROUPS, DESCRIBE_GROUPS, FIND_COORDINATOR, OFFSET_FETCH, Member, codes_in, places
from small_kafka_transactions import (ADD_OFFSETS_TO_TXN, ADD_PARTITIONS_TO_TXN, CONTROL, DESCRIBE_PRODUCERS,
                                      DESCRIBE_TRANSACTIONS, END_TXN, LIST_TRANSACTIONS, TRANSACTIONAL,
                                      TXN_OFFSET_COMMIT, Transactor)

UNKNOWN_TOPIC, NOT_LEADER, LOADING, NOT_COORDINATOR, ILLEGAL_GENERATION, UNKNOWN_MEMBER = 3, 6, 14, 16, 22, 25
POLICY, OLD_EPOCH, INVALID_STATE, UNKNOWN_ID, INVALID_TIMEOUT, REFUSED_ID, NOT_ATTEMPTED = 44, 47, 48, 49, 50, 53, 55
NON_EMPTY_GROUP, INVALID_RECORD, UNSTABLE, FENCED, ID_NOT_FOUND = 68, 87, 88, 90, 105
NOT_AVAILABLE, NOT_ENOUGH_REPLICAS, UNKNOWN_PRODUCER_ID = 15, 19, 59


class WithTransactions(ClusterTest):
    """Each test has a topic, a group and a transactional id of its own name."""
    leader: Node

    @property
    def name(self) -> str:
        return self.id().rpartition(".")[2]

    def connect(self, node: Node | None = None) -> Connection:
        return self.enterContext(Connection((node or self.leader).port))

    def start_producer(self, version: int = 2, suffix: str = "", timeout_ms: int = 600_000) -> Transactor:
        made = curl(self.leader, f"/v1/topics/{self.name}", "-X", "PUT", "-d", '{"partitions":2}')
        self.assertEqual(200, made.status, made.body)
        return Transactor(self.connect(), self.name + suffix, version, timeout_ms)

    def twin_of(self, producer: Transactor, node: Node | None = None) -> Transactor:
        """Returns the same producer on a new connection."""
        twin = copy.copy(producer)
        twin.kafka = self.connect(node)
        return twin

    def messages(self) -> list[str]:
        reply = curl(self.leader, f"/v1/topics/{self.name}/messages")
        self.assertEqual(200, reply.status, reply.body)
        return [json.loads(line)["message"] for line in reply.body.splitlines()]


class KafkaTransactions(SharedClusterTest, WithTransactions):
    node_flags = ("--rebalance-delay", "0")

    def test_librdkafka_is_woken_by_a_close_only_if_its_offsets_fail_to_come(self) -> None:
        """After a rolling restart it waited for a discarded coordinator, until some connection closed."""
        def add_offsets(suffix: str, software: str = "librdkafka") -> Transactor:
            producer = self.start_producer(1, suffix)
            producer.kafka.ask(API_VERSIONS, 3, software=software)
            self.assertEqual(0, producer.kafka.ask(ADD_OFFSETS_TO_TXN, 0, group=self.name, **producer.name)["error"])
            return producer
        self.assertEqual(0, self.twin_of(quick := add_offsets("quick")).stage(self.name, self.name, 1))
        self.assertEqual(0, (aborting := add_offsets("aborting")).end(False))
        java, slow = add_offsets("java", "apache-kafka-java"), add_offsets("slow")
        group_coordinator = self.twin_of(slow)
        self.assertIsNone(slow.kafka.receive_frame())
        self.assertEqual([0, 0, 0], [quick.end(True), aborting.init(), java.end(True)])
        reconnected = self.twin_of(slow)
        self.assertEqual([0, 0], [group_coordinator.stage(self.name, self.name, 2), reconnected.end(True)])
        # A close in each transaction once made the slow producer back off for up to 10 s.
        slow = add_offsets("slow")
        self.assertIsNone(add_offsets("other").kafka.receive_frame())
        self.assertEqual(0, slow.end(True))

    def test_a_new_leader_wakes_librdkafka_for_an_inherited_transaction(self) -> None:
        """The producer hung if the leader stopped between its AddOffsetsToTxn and the close."""
        stuck, successor = self.start_producer(1), self.followers[0]
        self.assertEqual(0, stuck.kafka.ask(ADD_OFFSETS_TO_TXN, 0, group=self.name, **stuck.name)["error"])
        busy, java, silent = (self.connect(successor) for _ in range(3))
        for kafka in (busy, java, silent):
            kafka.ask(API_VERSIONS, 3, software="apache-kafka-java" if kafka is java else "librdkafka")
        busy.ask(FIND_COORDINATOR, 1, key=self.name, kind=1)
        self.move_leader(successor)
        self.assertIsNone(silent.receive_frame())
        self.assertEqual([0, 0], [kafka.ask(API_VERSIONS, 0)["error"] for kafka in (busy, java)])
        self.assertEqual(0, self.twin_of(stuck, successor).end(False))

    def each_call(self, producer: Transactor, version: int) -> list[int]:
        """Runs a whole transaction, and returns the error codes. A call uses its last version if that is lower."""
        ask, name = producer.kafka.ask, producer.name
        offsets = [{"name": self.name, "parts": [{"offset": version}]}]
        partitions = [{"name": self.name, "parts": [0]}]
        return [*codes_in(ask(ADD_PARTITIONS_TO_TXN, min(version, 3), topics=partitions, **name)),
                producer.produce(self.name, [b"%d" % version]),
                ask(ADD_OFFSETS_TO_TXN, min(version, 4), group=self.name, **name)["error"],
                *codes_in(ask(TXN_OFFSET_COMMIT, version, group=self.name, topics=offsets, **name)),
                ask(END_TXN, version, commits=True, **name)["error"]]

    def metric(self, series: str) -> float:
        text = curl(self.leader, "/metrics").body.decode()
        return float(re.findall(rf"^bellwether_{re.escape(series)} (.*)", text, re.MULTILINE)[0])

    def test_api_versions_finalizes_version_2(self) -> None:
        def feature(first: int) -> bytes:
            levels = struct.pack(">hhb", first, 2, 0)
            return b"\3\x14transaction.version" + levels + b"\x0eshare.version" + levels
        for version, lowest in ((3, 1), (4, 0)):
            self.assertEqual({0: feature(lowest), 1: struct.pack(">q", 1), 2: feature(2)},
                             self.connect().ask(API_VERSIONS, version)["tagged"])

    def test_every_version_commits_messages_and_offsets(self) -> None:
        producer = self.start_producer(version=1)
        for version in range(6):
            self.assertEqual([0] * 5, self.each_call(producer, version))
            self.assertEqual({(self.name, 0): version}, places(producer.kafka, self.name))
        self.assertEqual(list("012345"), self.messages())

    def test_a_zombie_gets_the_error_that_its_version_knows(self) -> None:
        zombie = self.start_producer()
        self.assertEqual(0, zombie.produce(self.name, [b"aborted"]))
        successor = self.start_producer()
        self.assertEqual({**zombie.name, "epoch": 1}, successor.name)
        for version in range(6):
            fenced = FENCED if version >= 2 else OLD_EPOCH
            self.assertEqual([fenced, OLD_EPOCH, fenced, OLD_EPOCH, fenced], self.each_call(zombie, version))
        self.assertEqual([OLD_EPOCH, FENCED], [
            zombie.kafka.ask(INIT_PRODUCER_ID, version, timeout_ms=1, **zombie.name)["error"] for version in (3, 4)])
        self.assertEqual([0] * 5, self.each_call(successor, 5))
        self.assertEqual(["5"], self.messages())

    def test_followers_and_unusable_ids_refuse_each_call(self) -> None:
        producer = self.start_producer()
        astray = self.twin_of(producer, self.followers[0])
        self.assertEqual([NOT_COORDINATOR, NOT_LEADER] + [NOT_COORDINATOR] * 4,
                         [*self.each_call(astray, 5), astray.init()])
        for producer.timeout_ms in (-1, 0, 86_400_001):
            self.assertEqual(INVALID_TIMEOUT, producer.init())
        producer.name["transaction"] = "unknown"
        self.assertEqual([UNKNOWN_ID] * 4 + [FENCED], self.each_call(producer, 5))
        producer.name["transaction"] = "x" * 513
        self.assertEqual([REFUSED_ID] * 6, [*self.each_call(producer, 5), producer.init()])

    def test_a_producer_that_reuses_sequence_numbers_goes_on_with_a_new_epoch(self) -> None:
        producer = self.start_producer(version=1)

        def write(value: bytes) -> int:
            producer.sequences.clear()
            self.assertEqual([0], producer.add(self.name))
            return producer.produce(self.name, [value])
        self.assertEqual([0, 0], [write(b"aborted"), producer.end(False)])
        self.assertEqual([UNKNOWN_PRODUCER_ID, 0], [write(b"refused"), producer.end(False)])
        self.assertEqual([0, 0, 0], [producer.init(), write(b"committed"), producer.end(True)])
        self.assertEqual(["committed"], self.messages())

    def test_a_refused_add_opens_nothing(self) -> None:
        producer = self.start_producer(version=1)
        self.assertEqual([NOT_ATTEMPTED, UNKNOWN_TOPIC], producer.add(self.name, [0, 2]))
        self.assertEqual({POLICY}, {*producer.add("messages"), *producer.add(self.name, range(2_049))})
        self.assertEqual(POLICY, self.start_producer(suffix="2").produce("messages", [b"a"]))
        self.assertEqual([INVALID_STATE] * 3, [producer.produce(self.name, [b"a"]),
                                               producer.stage(self.name, self.name, 1), producer.end(True)])
        self.assertEqual(UNKNOWN_PRODUCER_ID, producer.end(False), "librdkafka survives only this error")

    def test_no_protocol_stores_a_marker_or_a_stray_batch(self) -> None:
        producer = self.start_producer()
        self.assertEqual([0], producer.add(self.name))
        own = producer.name["producer"]
        for error, transactional_id, producer_id, attributes in (
                (INVALID_RECORD, self.name, own, TRANSACTIONAL | CONTROL), (INVALID_RECORD, None, own, CONTROL),
                (REFUSED_ID, None, own, TRANSACTIONAL), (INVALID_RECORD, self.name, -1, TRANSACTIONAL),
                (INVALID_RECORD, self.name, 0, TRANSACTIONAL), (INVALID_STATE, self.name, own, 0)):
            records = batch([b"a"], producer_id, 0, 0, attributes=attributes)
            topics = [{"name": self.name, "parts": [{"records": records}]}]
            response = producer.kafka.ask(PRODUCE, 12, transaction=transactional_id, topics=topics)
            self.assertEqual([error], codes_in(response))
            if attributes:
                packet = {"type": "append-to", "log": self.name, "record_batch": True}
                self.assert_error("bad-packet", self.leader.ask(packet, records))
        self.assertEqual(0, curl(self.leader, f"/v1/topics/{self.name}").json()["messages"])

    def test_an_end_waits_for_the_batches_of_its_connection(self) -> None:
        """The first batch is large enough for a worker to decode it."""
        producer = self.start_producer()
        producer.send(self.name, [b"a" * 1_000_000])
        producer.send(self.name, [b"b"], [1])
        producer.kafka.send(END_TXN, 5, commits=True, **producer.name)
        self.assertEqual([[0], [0]], [codes_in(producer.kafka.receive()) for _ in range(2)])
        self.assertEqual(0, producer.kafka.receive()["error"])
        self.assertEqual([1_000_000, 1], [len(message) for message in self.messages()])

    def test_late_requests_of_version_1_leave_the_next_transaction_alone(self) -> None:
        """Each late request is the first of its connection, so only the time of the accept can show that it is late."""
        producer = self.start_producer(version=1)
        late_add, late_offset, late_end = (self.twin_of(producer) for _ in range(3))
        # Connections are accepted in order, so this response shows that the earlier ones are.
        self.connect().ask(API_VERSIONS, 0)
        self.assertEqual([0] * 5, self.each_call(producer, 3))
        self.assertEqual([NOT_COORDINATOR], late_add.add(self.name))
        self.assertEqual([0], self.twin_of(producer).add(self.name), "a new connection is not late")
        self.assertEqual(0, producer.produce(self.name, [b"second"]))
        self.assertEqual([NOT_COORDINATOR] * 2, [late_offset.stage(self.name, self.name, 0), late_end.end(True)])
        self.assertEqual(["3"], self.messages())
        self.assertEqual(0, late_end.end(True), "a client that retries is alive")
        self.assertEqual((["3", "second"], {(self.name, 0): 3}), (self.messages(), places(producer.kafka, self.name)))

    def test_late_requests_of_version_2_leave_the_next_transaction_alone(self) -> None:
        producer = self.start_producer()
        late = self.twin_of(producer)
        self.assertEqual([0, 0, 0], [producer.produce(self.name, [b"first"]), producer.end(True),
                                     producer.produce(self.name, [b"open"])])
        self.assertEqual([OLD_EPOCH, FENCED, 0], [late.produce(self.name, [b"late"]), late.end(False), late.end(True)])
        self.assertEqual((producer.name, ["first"]), (late.name, self.messages()))

    def test_staged_offsets_are_unstable_until_the_end(self) -> None:
        producer, follower = self.start_producer(), self.connect(self.followers[0])

        def fetched(stable: bool) -> list[tuple[int, int]]:
            topics = [{"name": self.name, "parts": [0, 1]}]
            [topic] = follower.ask(OFFSET_FETCH, 7, group=self.name, topics=topics, stable=stable)["topics"]
            return [(part["error"], part["offset"]) for part in topic["parts"]]
        for before, staged, commits, after in ((-1, 5, True, 5), (5, 9, False, 5), (5, -1, True, -1)):
            self.assertEqual(0, producer.stage(self.name, self.name, staged))
            self.assertEqual(([(UNSTABLE, -1), (0, -1)], (0, before)), (fetched(True), fetched(False)[0]))
            [deleted] = producer.kafka.ask(DELETE_GROUPS, 2, groups=[self.name])["groups"]
            self.assertEqual((NON_EMPTY_GROUP, 0), (deleted["error"], producer.end(commits)))
            self.assertEqual((0, after), fetched(True)[0])

    def test_staging_checks_the_member_if_it_names_one(self) -> None:
        producer = self.start_producer()
        member = Member(self.connect(), self.name, [self.name])
        member.begin_to_join()
        member.joined()
        self.assertEqual(NOT_COORDINATOR, producer.stage(self.name, self.name, 1, **member.name), "it rebalances")
        self.assertEqual(0, member.sync()["error"])
        senders = {**member.name, "generation": 99}, {**member.name, "member": "other"}, member.name, {}
        self.assertEqual([ILLEGAL_GENERATION, UNKNOWN_MEMBER, 0, 0],
                         [producer.stage(self.name, self.name, 1, **sender) for sender in senders])

    def test_a_timeout_aborts_and_the_producer_may_resume(self) -> None:
        producer = self.start_producer(timeout_ms=1)
        self.assertEqual(0, producer.produce(self.name, [b"aborted"]))
        until(lambda: self.metric('transactions_ended_total{cause="timeout"}') == 1, "the transaction times out")
        self.assertEqual([FENCED, 0, []], [producer.end(True), producer.init(), self.messages()])

    def test_admin_clients_list_and_describe(self) -> None:
        producers = [self.start_producer(suffix=str(number)) for number in range(4)]
        for producer in producers[1:]:
            self.assertEqual(0, producer.produce(self.name, [b"a"], [1]))
        self.assertEqual([0, 0], [producers[1].end(True), producers[2].end(False)])
        kafka, ids = self.connect(), [producer.name["producer"] for producer in producers]

        def states(**filters: object) -> list[str]:
            return [one["state"] for one in kafka.ask(LIST_TRANSACTIONS, 1, producers=ids, **filters)["transactions"]]
        self.assertEqual(["Empty", "CompleteCommit", "CompleteAbort", "Ongoing"], states())
        self.assertEqual([["Empty"], ["Ongoing"], []],
                         [states(states=["Empty"]), states(older_ms=0), states(older_ms=600_000)])
        self.assertEqual({"throttle": 0, "error": 0, "unknown_states": ["Odd"], "transactions": []},
                         self.connect(self.followers[0]).ask(LIST_TRANSACTIONS, 0, states=["Ongoing", "Odd"]))
        ongoing, unknown = kafka.ask(DESCRIBE_TRANSACTIONS, 0, ids=[f"{self.name}3", "unknown"])["transactions"]
        self.assertEqual((ids[3], 600_000, [{"name": self.name, "parts": [1]}], ID_NOT_FOUND),
                         (ongoing["producer"], ongoing["timeout_ms"], ongoing["topics"], unknown["error"]))
        [topic] = kafka.ask(DESCRIBE_PRODUCERS, 0, topics=[{"name": self.name, "parts": [0, 1, 2]}])["topics"]
        self.assertEqual([(0, []), (0, [(ids[3], 2)]), (UNKNOWN_TOPIC, [])], [
            (part["error"], [(one["producer"], one["first"]) for one in part["producers"]]) for part in topic["parts"]])

    def test_an_operator_finds_and_aborts_at_any_member(self) -> None:
        younger, older = self.start_producer(), self.start_producer(suffix="/ä %41")
        self.assertEqual([[0], 0, 0], [older.add(self.name), older.produce(self.name, [b"a", b"b"], [1]),
                                       younger.produce(self.name, [b"c"], [1])])
        follower, stuck = self.followers[0], older.name["transaction"]
        listed: Fields = curl(follower, f"/v1/transactions?topic={self.name}&limit=1").json()
        self.assertIn(listed["transactions"][0].pop("age_ms"), range(600_000))
        self.assertEqual({"more": True, "transactions": [{
            "id": stuck, "producer_id": older.name["producer"], "epoch": 0, "timeout_ms": 600_000,
            "partitions": [{"topic": self.name, "partition": 0, "first_offset": None},
                           {"topic": self.name, "partition": 1, "first_offset": 0}]}]}, listed)
        self.assertEqual(400, curl(follower, "/v1/transactions?limit=all").status)
        self.assertEqual(3, self.metric(f'log_held_back_messages{{log="{self.name}"}}'))
        self.assertGreater(self.metric("transactions_oldest_seconds"), 0)
        self.assertRegex(self.cluster.ctl("transactions").stdout.decode(),
                         f"{stuck} .* 10 min +{self.name}/0, {self.name}/1\n")
        before = self.metric("transactions_open")
        self.assertEqual([0, 1, 2], [self.cluster.ctl("transactions", "abort", *rest, at=follower).returncode
                                     for rest in ([stuck], [stuck], [])])
        self.assertEqual(before - 1, self.metric("transactions_open"))
        of_another = {"type": "abort-transaction", "producer": younger.name["producer"], "opened_at": 1}
        self.assert_error("no-log", self.leader.ask(of_another))
        self.assertEqual([FENCED, 0, ["c"]], [older.end(True), younger.end(True), self.messages()])
        self.assertEqual({"transactions": [], "more": False},
                         curl(follower, f"/v1/transactions?topic={self.name}").json())


class KafkaTransactionLimits(WithTransactions):
    def test_full_tables_make_producers_retry_until_a_transaction_ends(self) -> None:
        """Fifty transactions with 2,000 partitions each reach the limit of TX13."""
        self.leader = self.cluster.add_node()
        holders = [Transactor(self.connect(), str(number), version=1) for number in range(50)]
        for topic in "abcdefgh":
            make_log(self.cluster, topic, 250)
            self.assertEqual({0}, {code for holder in holders for code in holder.add(topic, range(250))})
        old, new = self.start_producer(1, "1"), self.start_producer(2, "2")
        self.assertEqual([[NOT_AVAILABLE], NOT_ENOUGH_REPLICAS], [old.add(self.name), new.produce(self.name, [b"a"])])
        self.assertEqual([0, 0], [holders[0].produce("a", [b"added before"]), holders[0].end(True)])
        self.assertEqual([[0], 0, 0], [old.add(self.name), new.produce(self.name, [b"a"]), new.end(True)])
        self.assertEqual(["a"], self.messages())


class KafkaTransactionFailover(WithTransactions):
    def test_an_open_transaction_survives_but_needs_a_majority(self) -> None:
        self.cluster.start(3)
        self.leader = self.cluster.wait_until_whole(3)
        producer = self.start_producer()
        self.assertEqual([0, 0], [producer.produce(self.name, [b"before"]), producer.stage(self.name, self.name, 7)])
        self.leader.kill()
        self.leader = self.cluster.wait_for_leader()
        self.assertEqual([], self.messages())
        producer.kafka, producer.sequences = self.connect(), {}
        retry = copy.copy(producer)
        self.assertEqual(UNKNOWN_PRODUCER_ID, producer.produce(self.name, [b"other records"]))
        self.assertEqual([0, 0, 0], [producer.produce(self.name, [b"before"]), producer.produce(self.name, [b"after"]),
                                     producer.end(True)])
        self.assertEqual(["before", "after"], self.messages())
        self.assertEqual({(self.name, 0): 7}, places(producer.kafka, self.name))

        next(node for node in self.cluster.running() if node is not self.leader).kill()

        def codes() -> tuple[int, int] | None:
            """A member closes all its connections when it notices that it is cut off."""
            try:
                return self.twin_of(retry).end(True), self.connect().ask(LIST_TRANSACTIONS, 1)["error"]
            except ConnectionError:
                return None
        self.assertEqual((NOT_COORDINATOR, LOADING), until(codes, "the last member responds"))

    def test_open_transactions_outlast_a_rolling_restart(self) -> None:
        self.cluster.start(3)
        self.leader = self.cluster.wait_until_whole(3)
        kept, dropped = self.start_producer(), self.start_producer(suffix="2")
        self.assertEqual([0, 0, 0], [dropped.produce(self.name, [b"dropped"]), kept.produce(self.name, [b"kept"]),
                                     kept.stage(self.name, self.name, 7)])
        for node in self.cluster.nodes:
            node.stop()
            node.start()
            self.leader = self.cluster.wait_until_whole(3)
        self.assertEqual([], self.messages())
        for producer, commits in ((kept, True), (dropped, False)):
            until(lambda: self.twin_of(producer, self.cluster.wait_for_leader()).end(commits) == 0, "it has ended")
        self.assertEqual((["kept"], {(self.name, 0): 7}), (self.messages(), places(self.connect(), self.name)))

    def test_a_new_leader_takes_a_commit_on_a_connection_that_it_had_sent_elsewhere(self) -> None:
        """kafkajs is connected to every member, and does not retry after NOT_COORDINATOR."""
        self.cluster.start(3)
        self.leader = self.cluster.wait_until_whole(3)
        successor = next(node for node in self.cluster.nodes if node is not self.leader)
        producer = self.start_producer(version=1)
        late, informed, refused = (self.twin_of(producer, successor) for _ in range(3))
        self.assertEqual(NOT_LEADER, refused.produce(self.name, [b"astray"]))
        informed.kafka.ask(FIND_COORDINATOR, 1, key=self.name, kind=1)
        self.assertEqual([[0], 0, [0]], [producer.add(self.name), producer.end(True), producer.add(self.name)])
        self.assertEqual(0, self.cluster.ctl("move-leader", str(successor.id)).returncode)
        until(lambda: self.twin_of(producer, successor).add(self.name) == [0], "the successor coordinates")
        self.assertEqual([NOT_COORDINATOR, [0], 0], [late.end(False), refused.add(self.name), informed.end(True)])
        self.assertEqual(0, self.cluster.ctl("move-leader", str(self.leader.id)).returncode)
        self.assertEqual(b"", producer.kafka.socket.recv(1), "a connection from the earlier leadership is closed")

    def test_a_first_request_without_a_response_ends_in_a_reset(self) -> None:
        """franz-go took a clean end for missing SASL, and gave its transactional producer up."""
        self.leader = self.cluster.add_node()
        self.start_producer()
        Member(self.connect(), "g", []).join_alone()
        waiting, observer = Member(self.connect(), "g", [], version=3), self.connect()
        waiting.kafka.ask(API_VERSIONS, 3)
        waiting.begin_to_join()
        until(lambda: len(observer.ask(DESCRIBE_GROUPS, 5, groups=["g"])["groups"][0]["members"]) == 2, "it waits")
        self.leader.kill()
        self.assertRaises(ConnectionResetError, waiting.kafka.socket.recv, 1)
        self.assertEqual(b"", observer.socket.recv(1))
