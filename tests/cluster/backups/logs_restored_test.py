"""Named logs and readers come back from a backup and from a forced recovery, and no offset is used twice (LG13)."""
import http.client
import json
import time
from typing import Any

from backup_test import BackupTest
from harness.cluster import Node
from harness.waiting import until
from kafka_test import OUT_OF_ORDER, Client, part_in
from small_kafka import batch
from small_kafka_groups import OFFSET_FETCH
from typing_mistakes_test import at_terminal


def call(node: Node, method: str, path: str, body: str = "", timeout_s: float = 60) -> list[Any]:
    """Returns the lines of the answer, each of which is JSON."""
    connection = http.client.HTTPConnection(node.address, timeout=timeout_s)
    try:
        connection.request(method, f"/v1/{path}", body)
        answer = connection.getresponse()
        text = answer.read().decode()
    finally:
        connection.close()
    assert answer.status == 200, (path, answer.status, text)
    return [json.loads(line) for line in text.splitlines()]


def ends_of(node: Node, topic: str = "orders") -> list[int]:
    """Returns the offset that the next message of each partition gets."""
    return [partition["next"] for partition in call(node, "GET", f"topics/{topic}")[0]["offsets"]]


def orders(node: Node, query: str = "") -> list[tuple[int, int, str]]:
    lines = call(node, "GET", f"topics/orders/messages{query}")
    return [(line["partition"], line["offset"], line["message"]) for line in lines]


class LogsRestored(BackupTest):
    STORED = [(0, 0, "a"), (0, 1, "b"), (1, 0, "c"), (0, 2, "d")]

    def fill(self, node: Node) -> None:
        call(node, "PUT", "topics/orders", '{"partitions": 2}')
        call(node, "POST", "topics/orders/messages?partition=0&lines", "a\nb\n")
        call(node, "POST", "topics/orders/messages?partition=1&key=k", "c")
        call(node, "PUT", "groups/billing/orders", '{"offset": 2, "partition": 0}')
        call(node, "POST", "messages", "plain")
        call(node, "POST", "topics/orders/messages?partition=0", "d")
        call(node, "PUT", "groups/resting/orders", '{"offset": [3, 1]}')

    def check_counts(self, node: Node, new: int) -> None:
        """The offsets that are skipped once counted as messages, and hid the last ones."""
        self.assertEqual(4 + new, call(node, "GET", "topics/orders")[0]["messages"])
        self.assertEqual(2 + new, call(node, "GET", "groups/billing")[0]["lag"])
        self.assertEqual(orders(node)[-3:], orders(node, "?offset=-3"))
        with Client(node, "orders") as client:
            end = client.offset_at(-1)["offset"]
            self.assertEqual(self.gap_end + 1 if new else 3, end)
            committed = client.ask(OFFSET_FETCH, 6, group="resting", topics=[{"name": "orders", "parts": [0]}])
            self.assertEqual(new, end - part_in(committed)["offset"])
            self.assertEqual(0, client.fetch(500)["error"])

    def goes_on(self, node: Node) -> None:
        self.gap_end = ends_of(node)[0]
        self.assertIn(self.gap_end, range(1_000_003, 1_100_000))
        self.check_counts(node, 0)
        self.assertEqual(self.STORED, orders(node))
        self.assertEqual(0, call(node, "GET", "groups/resting")[0]["lag"])
        self.assertIn(call(node, "POST", "messages", "next")[0]["offset"], range(1_000_001, 1_100_000))
        self.assertEqual(self.gap_end, call(node, "POST", "topics/orders/messages?partition=0", "e")[0]["offset"])
        rest = [(0, 2, "d"), (0, self.gap_end, "e")]
        self.assertEqual(rest, orders(node, "?partition=0&group=billing"))
        self.assertEqual(rest[1:], orders(node, "?group=resting"))
        # A client that had read more than is left misses nothing new.
        self.assertEqual(rest[1:], orders(node, "?partition=0&offset=500"))
        self.check_counts(node, 1)
        self.check_distances(node)

    def check_distances(self, node: Node) -> None:
        topic = call(node, "GET", "topics/orders")[0]
        self.assertEqual((5, [4, 1]), (topic["appended"], [partition["messages"] for partition in topic["offsets"]]))
        for group, shift, offset in (("resting", -2, 1), ("billing", 2, self.gap_end + 1)):
            body = f'{{"partition": 0, "shift": {shift}, "dry_run": true, "back": true}}'
            moved = call(node, "PUT", f"groups/{group}/orders", body)[0]["offsets"][0]
            self.assertEqual((offset, 2), (moved["offset"], moved["messages"]))

    def test_a_backup_has_all_logs_and_readers(self) -> None:
        self.cluster.start(1)
        leader = self.cluster.wait_for_leader()
        self.assertNotIn("readers", self.back_up())
        self.fill(leader)
        self.assert_error("version", leader.ask({"type": "backup"}))
        self.assertRegex(self.back_up(), r" messages +1 +1\n +orders +2 +4\n")
        self.ctl("check", self.folder)
        restored = self.restore()
        self.goes_on(restored)
        joined = self.cluster.add_node(through=restored)
        self.assertEqual(self.STORED + [(0, self.gap_end, "e")], orders(joined))
        earlier = self.restore("--topic", "orders", "--partition", "1", "--to-offset", "0")
        self.assertEqual(self.STORED[:2], orders(earlier))

    def test_an_idempotent_producer_goes_on_after_each_restore_and_is_still_checked(self) -> None:
        """Its next batch followed those that the backup lacked, and librdkafka ended with a fatal error."""
        def produce(node: Node, topic: str, *sequences: int) -> list[int]:
            """Returns the offset of each batch, or its error as a negative number."""
            with Client(node, topic) as client:
                client.describe()
                answers = [client.produce(batch([b"a"], 7, 0, sequence)) for sequence in sequences]
            return [-answer["error"] or answer["offset"] for answer in answers]
        [node] = self.cluster.start(1)
        topics = "orders", "messages"
        for topic in topics:
            self.assertEqual([0, -OUT_OF_ORDER], produce(node, topic, 0, 5))
        for sequence in (10, 20):
            self.back_up(node, folder=self.folder.with_name(f"before-{sequence}"))
            node = self.restore(folder=self.folder.with_name(f"before-{sequence}"))
            for topic in topics:
                [end] = ends_of(node, topic)
                self.assertEqual([end, end + 1, end, -OUT_OF_ORDER],
                                 produce(node, topic, sequence, sequence + 1, sequence, sequence + 3))

    def test_the_loss_by_retention_is_called_a_bound_if_the_cut_lies_between_two_gaps(self) -> None:
        [node] = self.cluster.start(1)
        call(node, "POST", "topics/orders/messages", "old")
        cut = time.time()
        # The cut moves by the time that bellwetherctl takes to start, so the next message has to be clearly younger.
        until(lambda: time.time() > cut + 8, "the first message has aged")
        for name, estimate in (("first", "about 1 of the 2"), ("second", "up to 3 of the 3")):
            self.back_up(node, folder=self.folder.with_name(name))
            node = self.restore(folder=self.folder.with_name(name))
            call(node, "POST", "topics/orders/messages", "new")
            age = f"{int(1000 * (time.time() - cut))}ms"
            self.assertIn(estimate, at_terminal(self.cluster, node, "n", "topic", "orders", "--retention", age))

    def test_a_survivor_has_all_logs_and_readers(self) -> None:
        self.cluster.start(2)
        survivor = self.cluster.wait_until_whole(2)
        self.fill(survivor)
        cluster = survivor.status()["cluster"]
        for node in self.cluster.nodes:
            node.kill()
        self.ctl("recover", "--data-dir", survivor.data, "--accept-loss", "--confirm", cluster[:8])
        # A release before level 7 once started on this directory, and computed other offsets.
        self.assertEqual(2, json.loads((survivor.data / "identity.json").read_text())["format"])
        survivor.start("--join-timeout", "1")
        until(lambda: survivor.leader_id() == survivor.id, "the survivor leads")
        self.goes_on(survivor)
        self.assertEqual(orders(survivor), orders(self.cluster.add_node(through=survivor)))

    def test_a_reader_that_had_read_everything_goes_on_when_retention_has_passed_the_gap(self) -> None:
        """Its place once stayed before the gap, and it got 410 although it had missed nothing."""
        self.cluster.start(1)
        self.fill(self.cluster.wait_for_leader())
        self.back_up()
        node = self.restore()
        call(node, "PUT", "groups/billing/orders", '{"offset": [3, 1]}')
        call(node, "PUT", "topics/orders", '{"retention_ms": 1}')
        ends = ends_of(node)
        until(lambda: [part["first"] for part in call(node, "GET", "topics/orders")[0]["offsets"]] == ends,
              "retention has passed the gaps")
        call(node, "PUT", "topics/orders", '{"retention_ms": 3600000}')
        call(node, "POST", "topics/orders/messages?partition=1", "new")
        for reader in ("resting", "billing"):
            self.assertEqual([(1, ends[1], "new")], orders(node, f"?group={reader}"))

    def test_retention_does_not_pass_the_gap_of_a_part_without_old_messages(self) -> None:
        """The leader once trimmed up to the end of the gap, and a reader that had read everything lost its place."""
        self.cluster.start(1)
        call(self.cluster.wait_for_leader(), "PUT", "topics/orders", '{"partitions": 2, "retention_ms": 1}')
        self.back_up()
        node = self.restore()
        call(node, "POST", "topics/orders/messages?partition=1", "old")

        def firsts() -> list[int]:
            return [part["first"] for part in call(node, "GET", "topics/orders")[0]["offsets"]]
        until(lambda: firsts()[1] == ends_of(node)[1], "the message is given up")
        self.assertEqual(0, firsts()[0])
