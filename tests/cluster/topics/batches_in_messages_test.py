"""Those who read `messages` as plain bytes see the values of Kafka's batches in it, and nothing of other logs (KA5)."""
import subprocess

import small_kafka
from case import ClusterTest
from harness import packets
from harness.waiting import until
from small_kafka import with_gzip


class BatchesInMessages(ClusterTest):
    def test_tail_stdout_and_inspect_show_the_same(self) -> None:
        self.cluster.start(1)
        node = self.cluster.wait_for_leader()
        self.append(node, "plain")
        many = [b"%d" % number + b"." * 100 for number in range(2000)]
        batches = [small_kafka.batch([b"a", b"b"]), with_gzip(small_kafka.batch(many)), small_kafka.batch([b"x", b"y"])]
        with small_kafka.Connection(node.port) as connection:
            connection.ask(small_kafka.METADATA, 4, topics=[{"name": "orders"}], may_make=True)
            for batch in batches:
                topics = [{"name": name, "parts": [{"records": batch}]} for name in ("orders", "messages")]
                answer = connection.ask(small_kafka.PRODUCE, 7, topics=topics)
                self.assertEqual([0, 0], [topic["parts"][0]["error"] for topic in answer["topics"]])
        self.append(node, "last")

        expected = [b"plain", b"a", b"b", *many, b"x", b"y", b"last"]
        self.assertEqual(expected, packets.tail(node.address))
        lines = [f"{offset} {message.decode()}" for offset, message in enumerate(expected)]
        until(lambda: node.printed().splitlines() == lines, "the node has printed every message")
        node.stop()
        inspect = [self.cluster.program("bellwetherctl"), "inspect", node.data, "--dump", "2", "2005", "--offsets"]
        dump = subprocess.run(inspect, capture_output=True, text=True, timeout=60)
        self.assertEqual(lines[2:2005], dump.stdout.replace("\t", " ").splitlines(), dump.stderr)
        # After a start the entries come from the disk.
        node.start()
        self.cluster.wait_for_leader()
        self.assertEqual(expected[1500:], packets.tail(node.address, 1500))
