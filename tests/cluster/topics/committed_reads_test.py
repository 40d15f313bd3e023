"""What readers see of open and aborted transactions, wherever the records are stored (TX9 to TX12)."""
import struct
import subprocess

from archive_test import MIB, files, oldest_segment, values
from backup_test import BackupTest
from compaction_test import AT_ONCE, configure
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from kafka_clients_test import WithPrograms, needs_kcat
from kafka_test import FOR_EVER_MS, WithClients, one_part, part_in
from kafka_transactions_test import FENCED, INVALID_STATE
from logs_restored_test import call
from small_kafka import FETCH, LIST_OFFSETS, Fields, batch, crc32c, messages_in
from small_kafka_transactions import TRANSACTIONAL, Transactor

MARKER = bytes(6)


def read(node: Node, query: str = "") -> str:
    return "".join(line["message"] for line in call(node, "GET", f"topics/orders/messages?{query}"))


@needs_kcat
class CommittedReads(WithPrograms, WithClients, BackupTest):
    """Each message is one letter, and those that are never committed are capitals."""

    def start(self, nodes: int = 1, partitions: int = 1) -> Node:
        self.cluster.start(nodes)
        leader: Node = self.cluster.wait_until_whole(nodes)
        call(leader, "PUT", "topics/orders", f'{{"partitions": {partitions}}}')
        self.client = self.connect(leader, "orders")
        self.one, self.other = (Transactor(self.connect(leader), name) for name in ("one", "other"))
        return leader

    def write(self, producer: Transactor, letters: str, *partitions: int, ends: bool = True) -> None:
        self.assertEqual(0, producer.produce("orders", [letter.encode() for letter in letters], partitions or (0,)))
        if ends:
            self.assertEqual(0, producer.end(letters.islower()))

    def assert_reads(self, node: Node, committed: str, uncommitted: str) -> None:
        tail = ("tail", "--topic", "orders", "--clusterip", node.address)
        for expected, query, flags, level in ((committed, "", (), "read_committed"),
                                              (uncommitted, "uncommitted", ("--uncommitted",), "read_uncommitted")):
            self.assertEqual(expected, read(node, query))
            self.assertEqual(list(expected), self.ctl(*tail, *flags).split())
            self.assertEqual(list(expected), self.read_by_kcat("orders", "-X", f"isolation.level={level}"))

    def test_every_front_end_reads_over_aborts_and_stops_at_an_open_transaction(self) -> None:
        node = self.start()
        self.write(self.one, "AB", ends=False)
        self.write(self.other, "cd")
        self.assert_reads(node, "", "ABcd")
        self.write(self.one, "E")
        self.write(self.one, "f")
        self.write(self.one, "GH")
        self.write(self.other, "I", ends=False)
        self.assert_reads(node, "cdf", "ABcdEfGHI")
        self.assertEqual(["f", "df", "cdf", "cdf"], [read(node, f"offset=-{count}") for count in (1, 2, 3, 99)])
        # Each of these responses has room for one batch.
        self.assertEqual([(1, MARKER)], messages_in(self.client.fetch(0, isolation=1, part_bytes=1)["records"]))
        old = self.client.fetch(4, version=3, part_bytes=1)["records"]
        self.assertEqual((5, b"E"), (int.from_bytes(old[:8], "big"), old[-1:]))

    def test_fetches_and_offsets_follow_the_last_stable_offset(self) -> None:
        node = self.start(partitions=40)
        self.write(self.one, "ab", ends=False)

        def listed(time: int) -> list[int]:
            return [part_in(self.client.ask(LIST_OFFSETS, 7, isolation=level,
                                            topics=one_part("orders", time=time)))["offset"] for level in (0, 1)]
        self.assertEqual(([2, 0], [0, -1]), (listed(-1), listed(0)))
        # So many partitions are watched as quiet ones (KA15).
        topics = [{"name": "orders", "parts": [{"offset": 2}] + [{"index": index} for index in range(1, 40)]}]
        for _ in range(2):
            response = self.client.ask(FETCH, 12, isolation=1, max_wait_ms=1, session_epoch=0, topics=topics)
            self.assertEqual([(0, 2, 0)] + [(0, 0, 0)] * 39,
                             [(part["error"], part["next"], part["stable"]) for part in response["topics"][0]["parts"]])
        self.client.send(FETCH, 12, isolation=1, max_wait_ms=FOR_EVER_MS, session=response["session"], session_epoch=1)
        self.assertEqual(0, self.connect(node, "orders").produce(batch([b"c"]))["error"])
        self.assertEqual(0, self.one.end(True))
        part = part_in(self.client.receive())
        self.assertEqual((4, [(2, b"c"), (3, MARKER)]), (part["stable"], messages_in(part["records"])))

    def test_a_follower_in_the_consumers_rack_holds_back_and_filters_as_the_leader_does(self) -> None:
        self.cluster.flags = ["--heartbeat", "1000"]
        self.start()
        follower = self.connect(self.cluster.add_node("--rack", "near"), "orders")
        self.write(self.one, "A", ends=False)
        self.write(self.other, "b")

        def fetched(end: int, isolation: int) -> tuple[int, bytes]:
            def once_replicated() -> Fields | None:
                part = follower.fetch(0, rack="near", isolation=isolation)
                return part if (part["error"], part["preferred"], part["next"]) == (0, -1, end) else None
            part = until(once_replicated, f"the follower serves the offsets before {end}")
            return part["stable"], b"".join(value for _, value in messages_in(part["records"]) if value != MARKER)
        self.assertEqual([(0, b"Ab"), (0, b"")], [fetched(3, level) for level in (0, 1)])
        self.write(self.one, "C")
        self.write(self.one, "d")
        self.write(self.one, "E", ends=False)
        self.assertEqual([(7, b"AbCdE"), (7, b"bd")], [fetched(8, level) for level in (0, 1)])

    def test_a_group_that_has_read_all_messages_has_no_lag_and_loses_nothing_with_the_markers(self) -> None:
        node = self.start()
        self.write(self.one, "ab")
        self.write(self.one, "C")
        tail = ("tail", "--topic", "orders", "--group", "tail", "--clusterip", node.address)
        self.assertEqual("a\nb\n", self.ctl(*tail))
        call(node, "PUT", "groups/http/orders", '{"offset": 2}')

        def assert_no_lag() -> None:
            groups = call(node, "GET", "groups")[0]["groups"]
            self.assertEqual([[{"topic": "orders", "lag": 0}]] * 2, [group["topics"] for group in groups])
        assert_no_lag()
        [topic] = call(node, "GET", "topics/orders")
        trim = {"type": "change-log", "action": "trim", "log": "orders", "log_id": topic["id"], "firsts": [5]}
        self.assertEqual("done", node.ask(trim)["type"])
        assert_no_lag()
        self.assertEqual("", read(node, "group=http"))
        self.write(self.one, "d")
        self.assertEqual(("d\n", "d"), (self.ctl(*tail), read(node, "group=http")))
        # This trim ends in the middle of the partition, after many aborted records.
        call(node, "PUT", "groups/http/orders", '{"offset": 6}')
        for letter in "EFGHIj":
            self.write(self.one, letter)
        self.assertEqual("done", node.ask({**trim, "firsts": [17]})["type"])
        self.assertEqual("j", read(node, "group=http"))
        self.assertRaisesRegex(AssertionError, "offset-dropped", read, node, "offset=5")

    def test_the_nodes_limit_takes_a_once_compacted_topic_and_costs_a_group_no_marker(self) -> None:
        self.cluster.flags = ["--quiet", "--retain-bytes", "64M"]
        node = self.start()
        self.write(self.one, "a")
        call(node, "PUT", "groups/http/orders", '{"offset": 1}')
        for topic in ("once", "still"):
            call(node, "POST", f"topics/{topic}/messages?key=k&lines", "old\nnew")
            configure(node, topic, AT_ONCE)
        until(lambda: values(node, "once") == values(node, "still") == ["new"], "the topics are compacted")
        call(node, "PUT", "topics/once", '{"cleanup": "delete"}')
        for _ in range(50):
            call(node, "POST", "topics/metrics/messages", "m" * 4 * MIB)
        until(lambda: not values(node, "once") and not read(node), "the oldest messages are dropped")
        # The leader has looked at all topics by the time that it trims one.
        call(node, "PUT", "topics/metrics", '{"retention": "1ms"}')
        until(lambda: call(node, "GET", "topics/metrics")[0]["messages"] == 0, "the filler has expired")
        self.write(self.one, "b")
        self.assertEqual(("b", ["new"]), (read(node, "group=http"), values(node, "still")))

    def test_a_consumer_finds_the_end_between_a_restore_and_an_open_transaction(self) -> None:
        node = self.start()
        self.write(self.one, "a")
        self.back_up()
        node.kill()
        node = self.restore()
        self.assertEqual("a", read(node))
        self.write(Transactor(self.connect(node), "one"), "B", ends=False)
        self.assert_reads(node, "a", "aB")

    def test_a_producer_goes_on_after_its_topic_was_recreated(self) -> None:
        """librdkafka continues the sequence numbers of a refused batch, which repeated the refusal for ever."""
        node = self.start()
        producer = Transactor(self.connect(node), "old", version=1)
        producer.add("orders")
        call(node, "DELETE", "topics/orders")
        call(node, "PUT", "topics/orders")
        self.assertEqual([INVALID_STATE, 0], [producer.produce("orders", [b"A"]), producer.end(False)])
        producer.sequences["orders", 0] = 1
        producer.add("orders")
        self.write(producer, "b")
        self.assertEqual("b", read(node))

    def test_a_consumers_loss_is_logged_and_counted_once(self) -> None:
        node = self.start()
        call(node, "POST", "topics/orders/messages?lines", "a\nb\nc\nd")
        move = ("group", "billing", "--topic", "orders", "--create", "--yes", "--to")
        self.cluster.ctl(*move, "1").check_returncode()
        call(node, "DELETE", "topics/orders/records")
        out_of_range = 1
        for offset in (1, 1, 9, -5):
            self.assertEqual(out_of_range, self.client.fetch(offset)["error"])
        self.cluster.ctl(*move, "earliest").check_returncode()
        until(lambda: "the group billing has lost 3 messages" in node.said(), "the loss is logged")
        self.assertIn(b"\nbellwether_lost_messages_total 3\n", curl(node, "/metrics").body)

    def write_with_key(self, letter: str) -> None:
        name = self.one.name
        checked = batch([b""], name["producer"], name["epoch"], 0, attributes=TRANSACTIONAL)[21:61]
        checked += b"\x10\0\0\0\2k\2" + letter.encode() + b"\0"
        records = struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked
        self.assertEqual(0, self.client.produce(records, 12, transaction="one")["error"])

    def test_compaction_keeps_the_last_committed_value_and_consumers_reach_the_end(self) -> None:
        node = self.start()
        for letter in "abC":
            self.write_with_key(letter)
            self.assertEqual(0, self.one.end(letter.islower()))
        self.write_with_key("D")
        configure(node, "orders", AT_ONCE)
        until(lambda: read(node, "uncommitted") == "bD", "the pass has reached the open transaction")
        self.assert_reads(node, "b", "bD")
        self.assertEqual(0, self.one.end(False))
        until(lambda: read(node, "uncommitted") == "b", "the aborted record is gone")
        self.assert_reads(node, "b", "b")
        self.assertEqual("b", read(node, "offset=-1"))
        self.assertEqual([(7, MARKER)], messages_in(self.client.fetch(3, max_wait_ms=FOR_EVER_MS)["records"]))

    def test_aborts_outlast_the_archive_a_catch_up_a_repair_a_restore_and_a_recovery(self) -> None:
        self.cluster.flags = ["--quiet", "--heartbeat", "500", "--replay-bytes", "0"]
        first = self.start()
        self.write(self.one, "A")
        self.write(self.one, "b")
        self.write(self.other, "C", ends=False)
        for _ in range(36):
            call(first, "POST", "topics/metrics/messages", "m" * 2 * MIB)
        call(first, "DELETE", "topics/metrics")
        until(lambda: oldest_segment(first) > 1, "the first segment is gone")
        self.write(self.other, "D")
        self.write(self.other, "E", ends=False)
        self.write(self.one, "f")
        self.assert_reads(first, "b", "AbCDEf")
        new = self.cluster.add_node()
        self.cluster.wait_until_whole(2)
        with open(files(new, "packed")[0], "r+b") as file:
            file.write(b"damage")
        self.assertEqual("b", read(new))
        self.back_up()
        cluster = first.status()["cluster"]
        first.kill()
        new.kill()

        def assert_aborts_what_was_open(node: Node) -> None:
            until(lambda: node.leader_id() and read(node) != "b", "the open transaction has ended")
            self.other.kafka = self.connect(node)
            self.assertEqual([FENCED, FENCED], [self.other.end(True), self.other.init()])
            self.assert_reads(node, "bf", "AbCDEf")
            node.kill()
        assert_aborts_what_was_open(self.restore())
        self.ctl("inspect", new.data)
        self.ctl("recover", "--data-dir", new.data, "--accept-loss", "--confirm", cluster[:8])
        new.start("--join-timeout", "1")
        assert_aborts_what_was_open(new)

    def test_a_restore_up_to_a_marker_aborts_the_transaction_in_all_partitions(self) -> None:
        self.start(partitions=2)
        self.write(self.one, "a", 0, 1)
        self.write(self.one, "b", 0, 1)
        self.back_up()
        node = self.restore("--topic", "orders", "--partition", "1", "--to-offset", "3")
        call(node, "POST", "topics/orders/messages?partition=0", "c")
        until(lambda: "c" in read(node), "the open transaction has ended")
        self.assertEqual(("aac", "aabbc"), (read(node), read(node, "uncommitted")))

    def test_an_export_waits_only_for_the_transactions_that_were_open_at_its_start(self) -> None:
        node = self.start(partitions=2)
        self.write(self.one, "a", ends=False)
        self.write(self.other, "b", 0, 1)
        with subprocess.Popen([self.cluster.program("bellwetherctl"), "export", "--topic", "orders", "--clusterip",
                               node.address], stdout=subprocess.PIPE, stderr=subprocess.PIPE) as export:
            assert export.stderr is not None
            self.assertIn(b"for the transaction at offset 0 of partition 0", export.stderr.readline())
            self.write(self.other, "C", 0, 1, ends=False)
            self.assertEqual(0, self.one.end(True))
            exported = export.communicate(timeout=120)[0]
        self.assertEqual(0, export.returncode)
        self.assertEqual(0, self.cluster.ctl("import", "--topic", "copy", stdin=exported).returncode)
        self.assertEqual([b"a", b"b", b"b"], sorted(self.cluster.ctl("tail", "--topic", "copy").stdout.split()))

    def test_copies_of_a_topic_have_only_committed_messages(self) -> None:
        node = self.start()

        def export() -> tuple[int, str]:
            done = subprocess.run([self.cluster.program("bellwetherctl"), "export", "--topic", "orders", "--clusterip",
                                   node.address], capture_output=True, text=True, timeout=120, check=True)
            return done.stdout.count('"message"'), done.stderr
        self.write(self.one, "a")
        self.write(self.one, "B")
        self.assertEqual((1, ""), export())
        self.write(self.one, "C", ends=False)
        self.write(self.other, "d")
        held = rb"the transaction one, open for .*, holds back partition 0 of orders from offset 4"
        self.assertRegex(self.cluster.ctl("topic", "orders", at=node).stdout, held)
        self.assertRegex(self.cluster.ctl("tail", "--topic", "orders", at=node).stderr, held)
        for flag in ("--uncommitted", "--limit=1"):
            self.assertEqual(b"", self.cluster.ctl("tail", "--topic", "orders", flag, at=node).stderr)
        self.back_up()
        call(node, "DELETE", "topics/orders")
        self.ctl("restore", self.folder, "--topic", "orders", "--clusterip", node.address)
        self.assertEqual("ad", read(node, "uncommitted"))
