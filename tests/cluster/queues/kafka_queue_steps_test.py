"""A request that acknowledges many full windows takes several steps (CA1), and other requests arrive between them."""
import signal

from calm_share_cases import WINDOW, lock
from queue_case import QueueTest
from small_kafka import Call
from small_kafka_groups import codes_in
from small_kafka_share import ACCEPT, INVALID_RECORD_STATE, SHARE_ACKNOWLEDGE, SHARE_FETCH, share_offsets

# These windows take two steps. A much larger request would go to a worker thread first, and be overtaken there.
PARTITIONS = 24
OPENING, CLOSING = 0, -1


class InterruptedAcknowledgement(QueueTest):
    def setUp(self) -> None:
        super().setUp()
        self.node = self.cluster.add_node()
        self.first = self.create_queue({"share.partition.max.record.locks": WINDOW}, PARTITIONS)
        for partition in range(PARTITIONS):
            self.produce(*[b"job"] * WINDOW, partition=partition)
        lock(self.first, PARTITIONS * WINDOW)
        self.second = self.worker()
        self.second.name = self.first.name
        self.assertEqual(0, self.second.heartbeat(generation=self.first.generation))
        # After this call on a third connection, the node waits for the next request on both of the others.
        self.assertEqual(WINDOW, self.described("lag"))

    def accept_all_beside(self, call: Call, session_epoch: int) -> list[int]:
        """The first connection accepts all jobs and closes the session, while the second one makes this call.
        The node is stopped meanwhile, so that it finds both requests at once. Returns the code of each partition."""
        [topic_id] = self.first.assignment
        parts = [{"index": index, "ranges": [{"last": WINDOW - 1, "types": [ACCEPT]}]} for index in range(PARTITIONS)]
        self.node.signal(signal.SIGSTOP)
        self.first.send(SHARE_ACKNOWLEDGE, session_epoch=CLOSING, topics=[{"id": topic_id, "parts": parts}])
        self.second.send(call, session_epoch=session_epoch)
        self.node.signal(signal.SIGCONT)
        codes = codes_in(self.first.receive())
        self.second.receive()
        return codes

    def starts_after_a_kill(self) -> list[int]:
        self.node.kill()
        self.node.start()
        with self.connect() as kafka:
            starts = share_offsets(kafka, self.name)
        return [starts[self.name, partition] for partition in range(PARTITIONS)]

    def test_exactly_the_confirmed_partitions_are_done_if_the_session_ends(self) -> None:
        codes = self.accept_all_beside(SHARE_ACKNOWLEDGE, CLOSING)
        self.assertEqual({0, INVALID_RECORD_STATE}, set(codes))
        self.assertEqual([0 if code else WINDOW for code in codes], self.starts_after_a_kill())

    def test_the_request_does_not_close_the_session_that_replaces_its_own(self) -> None:
        self.assertEqual([0] * PARTITIONS, self.accept_all_beside(SHARE_FETCH, OPENING))
        self.assertEqual(0, self.second.acknowledge([]))
        self.assertEqual([WINDOW] * PARTITIONS, self.starts_after_a_kill())
