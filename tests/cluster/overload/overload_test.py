"""Overload makes the clients of every protocol wait, within bounded memory (docs/internals/backpressure.md)."""
import concurrent.futures
import pathlib
import socket
import threading
from collections.abc import Callable

import small_grpc
from case import SANITIZED, ClusterTest
from disk import FaultyDisk
from harness import packets
from harness.waiting import until
from kafka_test import Client
from logs_restored_test import call
from small_kafka import batch, with_gzip

# Together the clients send more than the 256 MiB that all connections may hold.
CLIENTS = 300
VALUE = "x" * 1_000_000
PEAK_MIB_MAX = 600


class Overload(ClusterTest):
    # Each test has its own node, but needs about a gigabyte, so ctest runs them in turn as one test.
    shared = True

    def setUp(self) -> None:
        super().setUp()
        self.node = self.cluster.new_node()
        FaultyDisk(self.node).set("sync", delay_ms=10)
        self.node.start("--makeMasterOnError", "--clusterip", self.node.address, "--join-timeout", "0.1", "--quiet")
        until(lambda: self.cluster.is_voter(self.node), "the node leads")
        self.cluster.wait_until_serving()

    def overload(self, request: Callable[[], bool], clients: int = CLIENTS) -> None:
        """Checks that all these requests succeed at their first attempt, and so do small puts beside them."""
        together = threading.Barrier(clients)
        with concurrent.futures.ThreadPoolExecutor(clients, initializer=together.wait) as threads:
            requests = [threads.submit(request) for _ in range(clients)]
            while concurrent.futures.wait(requests, timeout=0.1).not_done:
                self.assertEqual([True], call(self.node, "PUT", "kv/small", "1"))
        self.assertEqual(clients, sum(one.result() for one in requests))
        status = pathlib.Path(f"/proc/{self.node.process.pid}/status").read_text()
        if not SANITIZED:
            self.assertLess(int(status.split("VmHWM:")[1].split()[0]) // 1024, PEAK_MIB_MAX)

    def produce(self, records: bytes) -> bool:
        with Client(self.node, "messages") as client:
            return client.produce(records)["error"] == 0

    def wait_for_messages(self, count: int) -> None:
        until(lambda: self.node.status()["next_offset"] == count, "each message is stored once")

    def test_kafka_producers(self) -> None:
        records = batch([VALUE.encode()])
        self.overload(lambda: self.produce(records))
        self.wait_for_messages(CLIENTS)

    def test_http_producers(self) -> None:
        self.overload(lambda: "offset" in call(self.node, "POST", "messages", VALUE)[0])
        self.wait_for_messages(CLIENTS)

    def test_packet_producers(self) -> None:
        body = packets.pack([VALUE.encode()])
        self.overload(lambda: "offset" in packets.ask(self.node.address, {"type": "append", "count": 1}, body, 60))
        self.wait_for_messages(CLIENTS)

    def test_syslog_senders(self) -> None:
        records = f"<13>{VALUE[:10_000]}\n".encode() * 100

        def send() -> bool:
            with socket.create_connection(("127.0.0.1", self.node.port), timeout=120) as connection:
                connection.sendall(records)
                connection.shutdown(socket.SHUT_WR)
                return connection.recv(1) == b""
        self.overload(send)
        self.wait_for_messages(100 * CLIENTS)

    def test_etcd_puts(self) -> None:
        put = small_grpc.message((1, b"large"), (2, VALUE.encode()))
        self.overload(lambda: small_grpc.ask(self.node.address, "/etcdserverpb.KV/Put", put) is not None)

    def test_consul_puts(self) -> None:
        self.overload(lambda: call(self.node, "PUT", "kv/large", VALUE[:500_000]) == [True], 2 * CLIENTS)

    def test_readers_of_compressed_batches(self) -> None:
        """Each reader once had its own copy of the decompressed batch, and no budget counted it."""
        records = with_gzip(batch([VALUE[:10_000].encode()] * 800))
        self.assertTrue(all(self.produce(records) for _ in range(100)))
        paths = [f"topics/messages/messages?offset={800 * number}&limit=50&value_bytes=10" for number in range(100)] * 2

        def read() -> bool:
            # The last reader waits for 1.6 GB of decompression, which takes about a minute with the thread sanitizer.
            return sum("offset" in line for line in call(self.node, "GET", paths.pop(), timeout_s=300)) == 50
        self.overload(read, len(paths))
