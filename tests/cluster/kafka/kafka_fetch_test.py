"""Fetch with many partitions and many consumers."""
import pathlib
import socket

import small_kafka
from case import ClusterTest
from harness.waiting import until
from kafka_programs import make_log
from small_kafka import FETCH, LIST_OFFSETS, METADATA, PRODUCE, Fields, batch, messages_in

MIB = 1 << 20


def parts_in(answer: Fields) -> dict[tuple[str, int], Fields]:
    return {(topic["name"], part["index"]): part for topic in answer["topics"] for part in topic["parts"]}


class KafkaFetch(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.node = self.cluster.add_node()
        self.client = self.connect()
        # A new leader refuses Produce until its first entry is committed, so a client asks for the leader first.
        until(lambda: parts_in(self.client.ask(METADATA, 9, topics=None))["messages", 0]["leader"] == self.node.id,
              "the node leads `messages`")

    def connect(self) -> small_kafka.Connection:
        client = small_kafka.Connection(self.node.port)
        self.addCleanup(client.close)
        return client

    def produce(self, topic: str, index: int, records: bytes) -> None:
        answer = self.client.ask(PRODUCE, 9, topics=[{"name": topic, "parts": [{"index": index, "records": records}]}])
        self.assertEqual(0, parts_in(answer)[topic, index]["error"])

    def test_partitions_may_be_named_in_any_order(self) -> None:
        """Java's consumer names a topic anew for each run of its partitions, and was disconnected at 2,000 runs."""
        names = [f"t{number}" for number in range(39)]
        for name in names:
            make_log(self.cluster, name, 256)
        self.produce("t7", 200, batch([b"found"]))
        topics = [{"name": name, "parts": [{"index": index}]} for index in range(256) for name in names]
        fetched = parts_in(self.client.ask(FETCH, 12, topics=topics))
        self.assertEqual([(0, b"found")], messages_in(fetched["t7", 200]["records"]))
        listed = parts_in(self.client.ask(LIST_OFFSETS, 7, topics=topics))
        self.assertEqual([("t7", 200)], [key for key, part in listed.items() if part["offset"] == 0])
        for parts in (fetched, listed):
            self.assertEqual([0] * len(topics), [part["error"] for part in parts.values()])

    def test_a_large_batch_is_read_from_the_disk_once(self) -> None:
        """The batch that exceeded a response's limit used to be read for that response, too."""
        def read_bytes() -> int:
            return int(pathlib.Path(f"/proc/{self.node.process.pid}/io").read_text().split()[1])
        make_log(self.cluster, "large", 1)
        records = batch([b"x" * 700_000])
        for _ in range(20):
            self.produce("large", 0, records)
        self.node.stop()
        self.node.start()
        self.cluster.wait_until_serving()
        client, before = self.connect(), read_bytes()
        for offset in range(20):
            topics = [{"name": "large", "parts": [{"offset": offset, "max_bytes": MIB}]}]
            self.assertEqual(len(records), len(parts_in(client.ask(FETCH, 12, topics=topics))["large", 0]["records"]))
        self.assertLess(read_bytes() - before, 1.2 * 20 * len(records))

    def test_a_partition_that_is_listed_twice_gets_its_records_once(self) -> None:
        names = ["left", "right"]
        for name in names:
            make_log(self.cluster, name, 2)
            self.produce(name, 1, batch([name.encode()]))
        topics = [{"name": name, "parts": [{"index": 1}, {"index": 0}]} for name in 2 * names]
        fetched = self.client.ask(FETCH, 12, topics=topics)["topics"]
        self.assertEqual(names, [topic["name"] for topic in fetched])
        for topic in fetched:
            self.assertEqual([[(0, topic["name"].encode())], [], [], []],
                             [messages_in(part["records"]) for part in topic["parts"]])

    def test_the_session_id_does_not_count_in_a_full_request(self) -> None:
        """kafka-go's Client.Fetch sends the id -1 with the epoch -1."""
        self.produce("messages", 0, batch([b"a"]))
        for session, epoch in ((-1, -1), (5, 0)):
            answer = self.client.ask(FETCH, 11, session=session, session_epoch=epoch,
                                     topics=[{"name": "messages", "parts": [{}]}])
            self.assertEqual([(0, b"a")], messages_in(parts_in(answer)["messages", 0]["records"]))

    def test_a_backlog_does_not_hold_back_another_topic(self) -> None:
        make_log(self.cluster, "backlog", 1)
        for _ in range(10):
            self.produce("backlog", 0, batch([bytes(1000)]))
        self.produce("messages", 0, batch([b"urgent"]))
        for offset, urgent in ((0, []), (2, [(0, b"urgent")])):
            topics = [{"name": "backlog", "parts": [{"offset": offset}]}, {"name": "messages", "parts": [{}]}]
            parts = parts_in(self.client.ask(FETCH, 12, max_bytes=2150, topics=topics))
            self.assertEqual(offset, messages_in(parts["backlog", 0]["records"])[0][0])
            self.assertEqual(urgent, messages_in(parts["messages", 0]["records"]))

    def test_consumers_that_catch_up_together_wait_and_none_is_disconnected(self) -> None:
        """Each once got 8 MiB. Together that was more than all clients may hold, so connections were closed."""
        records = batch([bytes(MIB // 4)])
        for _ in range(32):
            self.produce("messages", 0, records)
        consumers = [self.connect() for _ in range(150)]
        for consumer in consumers:
            consumer.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
            consumer.send(FETCH, 12, topics=[{"name": "messages", "parts": [{"max_bytes": 8 * MIB}]}])
        # No consumer takes anything before the node has seen all requests.
        self.client.ask(small_kafka.API_VERSIONS, 0)
        for consumer in consumers:
            self.assertGreaterEqual(len(parts_in(consumer.receive())["messages", 0]["records"]), len(records))
