"""The packets that append to a named log and change one (docs/internals/protocol.md)."""
import gzip
import json
import socket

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
        node = self.cluster.add_node("--no-new-topics")
        self.cluster.wait_for_leader()
        append = {"type": "append-to", "log": "orders"}
        refused = node.ask(append | {"message": "order"})
        self.assert_error("no-log", refused)
        self.assertIn("--no-new-topics", refused["message"])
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
        self.assert_error("bad-packet", node.ask(append, b""))
        skipping = small_kafka.batch([b"one", b"two"], offsets=[0, 1000])
        for faulty in (skipping, small_kafka.with_gzip(skipping)):
            self.assertIn("its message 2 has the offset 1000", node.ask(append, faulty)["message"])
        huge = small_kafka.with_gzip(batch, gzip.compress(bytes(1 << 20)) * 65)
        self.assertIn("decompresses to more than 64 MiB", node.ask(append, huge)["message"])
        self.assertEqual(0, node.ask(append, batch)["offset"])

    def test_no_append_overtakes_a_batch_that_a_worker_checks(self):
        node = self.cluster.add_node()
        self.cluster.wait_for_leader()
        self.assertEqual("done", node.ask({"type": "change-log", "action": "make", "log": "orders"})["type"])
        small = small_kafka.batch([b"small"])
        # The last of these is so large that another thread decodes its packet, too.
        large = [small_kafka.with_gzip(small_kafka.batch([bytes(100_000)])), small_kafka.batch([bytes(2_100_000)])]
        batches = [large[0], small, large[0], large[0], small, large[1], small]
        with socket.create_connection(("127.0.0.1", node.port), timeout=60) as connection:
            for batch in batches:
                header = {"type": "append-to", "log": "orders", "record_batch": True, "count": 1, "bytes": len(batch)}
                connection.sendall(json.dumps(header).encode() + b"\n" + batch)
            connection.shutdown(socket.SHUT_WR)
            with connection.makefile() as answers:
                self.assertEqual(list(range(len(batches))), [json.loads(line)["offset"] for line in answers])
