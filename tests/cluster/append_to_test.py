"""The packets that append to a named log and change one (docs/protocol.md)."""
import small_kafka
from case import ClusterTest


class AppendTo(ClusterTest):
    def test_a_repetition_gets_its_first_part_and_offset_from_the_next_leader(self):
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        made = leader.ask({"type": "change-log", "action": "make", "log": "orders", "parts": 3})
        self.assertEqual("done", made["type"], made)
        producer = leader.ask({"type": "register"})["producer"]
        append = {"type": "append-to", "log": "orders", "message": "order"}
        appends = [append | {"producer": producer, "sequence": sequence} for sequence in range(1, 5)]
        appends.append(append | {"key": "order-17"})
        first = [leader.ask(one) for one in appends]
        places = [(one.get("part", 0), one["offset"]) for one in first]
        self.assertEqual([(0, 0), (1, 0), (2, 0), (0, 1), (1, 1)], places)
        leader.kill()
        leader = self.cluster.wait_for_leader()
        self.assertEqual(first, [leader.ask(one) for one in appends])
        # The same key in another log names another append.
        self.assertEqual(0, leader.ask(append | {"log": "bills", "key": "order-17"})["offset"])
        self.assertEqual(0, leader.status()["next_offset"])

    def test_what_cannot_be_stored_is_refused_in_words(self):
        node = self.cluster.add_node("--no-new-logs")
        self.cluster.wait_for_leader()
        append = {"type": "append-to", "log": "orders"}
        refused = node.ask(append | {"message": "order"})
        self.assert_error("no-log", refused)
        self.assertIn("--no-new-logs", refused["message"])
        make = {"type": "change-log", "action": "make", "log": "orders"}
        self.assertEqual("done", node.ask(make)["type"])
        self.assert_error("log-exists", node.ask(make))
        self.assert_error("log-limit", node.ask(make | {"action": "set", "parts": 257}))
        self.assert_error("bad-packet", node.ask(make | {"log": "two words"}))
        self.assert_error("no-log", node.ask(append | {"message": "order", "part": 1}))
        batch = small_kafka.batch([b"one", b"two"])
        append |= {"record_batch": True, "count": 2}
        self.assert_error("bad-packet", node.ask(append, batch[:-1] + b"?"))
        self.assert_error("bad-packet", node.ask(append | {"count": 3}, batch))
        self.assertEqual(0, node.ask(append, batch)["offset"])
