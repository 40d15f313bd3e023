"""What Kafka's clients hear from a deposed leader that still runs (docs/internals/kafka.md, KA3, KA11)."""
import contextlib
import signal

from case import thorough
from harness.cluster import Node
from harness.waiting import until
from kafka_test import NOT_ENOUGH, NOT_LEADER, Client, WithClients, one_part, part_in
from small_kafka import LIST_OFFSETS, PRODUCE, batch, messages_in
from small_kafka_groups import OFFSET_FETCH, commit, places

TIMED_OUT, NOT_COORDINATOR = 7, 16


def numbered(sequence: int) -> bytes:
    return batch([b"%d" % sequence], producer=5, epoch=0, sequence=sequence)


class KafkaAtDeposedLeader(WithClients):
    def setUp(self) -> None:
        super().setUp()
        self.cluster.start(3)
        self.old = self.cluster.wait_until_whole(3)
        self.others = [node for node in self.cluster.nodes if node is not self.old]
        self.producer = self.served(self.old)
        self.assertEqual(0, self.producer.produce(numbered(0))["error"])

    def served(self, node: Node, log: str = "orders") -> Client:
        """Returns a connection that the node has taken and answered. It makes the log `orders` if that is missing."""
        client = self.connect(node, log)
        client.describe(may_make=log == "orders")
        return client

    def expect_stored_once(self, count: int) -> None:
        """Sends the last batch again, as its producer would."""
        def repeat() -> Client | None:
            client = self.connect(self.cluster.wait_for_leader(), "orders")
            return client if client.produce(numbered(count - 1))["error"] == 0 else None
        stored = messages_in(until(repeat, "the leader takes the batch").fetch(0)["records"])
        self.assertEqual([(number, b"%d" % number) for number in range(count)], stored)

    def test_after_a_hand_over_it_stores_nothing_and_names_the_next_leader(self) -> None:
        self.move_leader(self.others[0])
        answers = self.producer.produce(numbered(1)), self.producer.fetch(0), self.producer.offset_at(-1)
        self.assertEqual([NOT_LEADER] * 3, [answer["error"] for answer in answers])
        self.assertEqual(NOT_COORDINATOR, commit(self.producer, "billing", "orders", 1))
        self.assertEqual(self.others[0].id, self.producer.describe()["parts"][0]["leader"])
        self.expect_stored_once(1)

    @thorough("without a majority each question takes seconds to fail")
    def test_after_a_standstill_it_acknowledges_nothing_and_makes_no_consumer_give_up_its_place(self) -> None:
        consumer, searcher, group, committer = (self.served(self.old) for _ in range(4))
        of_later_log = self.served(self.old, "later")
        self.old.signal(signal.SIGSTOP)
        until(lambda: self.cluster.wait_for_leader(self.others) is not self.old, "another member leads")
        # An elected leader serves only once its first entry is decided. Like any client, this one waits in Metadata.
        new = self.served(self.cluster.wait_for_leader(self.others))
        self.assertEqual(0, new.produce(numbered(1))["error"])
        self.assertEqual(0, commit(new, "billing", "orders", 2))
        new.log = "later"
        self.assertEqual(0, new.describe()["error"])

        # These requests wait in its sockets when it wakes. By what it knows, offset 2 is out of range, the part ends
        # at 1, the group has no place and the log `later` is not there.
        consumer.send_fetch(2)
        searcher.send(LIST_OFFSETS, 7, topics=one_part("orders", time=-1))
        of_later_log.send_fetch(0)
        group.send(OFFSET_FETCH, 7, group="billing")
        self.producer.send(PRODUCE, 9, topics=one_part("orders", records=numbered(1)))
        # The others stand still in their turn, so that it can neither catch up nor lead again.
        for node in self.others:
            node.signal(signal.SIGSTOP)
        self.old.signal(signal.SIGCONT)
        # A member without a majority closes its connections, so each response may be missing.
        with contextlib.suppress(ConnectionError):
            self.assertEqual(NOT_COORDINATOR, commit(committer, "billing", "orders", 1))
        for client in (consumer, searcher, of_later_log):
            with contextlib.suppress(ConnectionError):
                self.assertEqual(NOT_LEADER, part_in(client.receive())["error"])
        with contextlib.suppress(ConnectionError):
            self.assertEqual(NOT_COORDINATOR, group.receive()["error"])
        with contextlib.suppress(ConnectionError):
            self.assertIn(part_in(self.producer.receive())["error"], (NOT_LEADER, NOT_ENOUGH, TIMED_OUT))

        for node in self.others:
            node.signal(signal.SIGCONT)
        leader = self.cluster.wait_until_whole(3)
        self.assertEqual({("orders", 0): 2}, places(self.connect(leader), "billing"))
        self.expect_stored_once(2)
