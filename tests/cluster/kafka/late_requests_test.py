"""A transactional request that its client has abandoned and retried does no harm, however late it arrives (TX6)."""
import contextlib
import itertools
import socketserver
import threading
from collections.abc import Callable

from kafka_transactions_test import NOT_COORDINATOR, WithTransactions
from small_kafka import INIT_PRODUCER_ID, PRODUCE, Call, Connection
from small_kafka_groups import places
from small_kafka_transactions import (ADD_OFFSETS_TO_TXN, ADD_PARTITIONS_TO_TXN, END_TXN, LIST_TRANSACTIONS,
                                      TXN_OFFSET_COMMIT)


class Relay(socketserver.StreamRequestHandler):
    server: "DelayingProxy"

    def handle(self) -> None:
        node = Connection(self.server.node_port)
        while length := self.rfile.read(4):
            request = self.rfile.read(int.from_bytes(length, "big"))
            if self.server.holds(node, request):
                return
            node.send_frame(request)
            response = node.receive_frame()
            assert response
            self.wfile.write(len(response).to_bytes(4, "big") + response)
        node.close()


class DelayingProxy(socketserver.ThreadingTCPServer):
    """Holds the next request of `call` and disconnects the client, but not the node. The node gets the request once
    `overtakers` others have passed. The client may have only one request in flight."""
    daemon_threads = True
    call: Call | None = None
    overtakers = 0
    held: tuple[Connection, bytes] | None = None

    def __init__(self, node_port: int) -> None:
        super().__init__(("127.0.0.1", 0), Relay)
        self.node_port = node_port
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def holds(self, node: Connection, request: bytes) -> bool:
        if self.call and self.call.key == int.from_bytes(request[:2], "big"):
            self.call, self.held = None, (node, request)
            return True
        if self.held:
            self.overtakers -= 1
            if self.overtakers < 0:
                self.deliver()
        return False

    def deliver(self) -> bool:
        """Returns whether a request was still held."""
        if not self.held:
            return False
        (node, request), self.held = self.held, None
        with node:
            node.send_frame(request)
            assert node.receive_frame()
        return True


class LateRequests(WithTransactions):
    def reconnect(self) -> None:
        self.producer.kafka.close()
        self.producer.kafka = self.enterContext(Connection(self.proxy.server_address[1]))

    def retry(self, request: Callable[[], int]) -> None:
        with contextlib.suppress(ConnectionError):
            return self.assertEqual(0, request())
        self.reconnect()
        code = request()
        self.assertEqual(0, request() if code == NOT_COORDINATOR else code)

    def transact(self, commits: bool) -> None:
        """Writes a new number to each of two partitions, and stages each number as the group's offset."""
        producer, name, numbers = self.producer, self.name, [next(self.numbers), next(self.numbers)]
        if producer.version == 1:
            self.retry(lambda: max(producer.add(name, [0, 1])))
            self.retry(lambda: producer.kafka.ask(ADD_OFFSETS_TO_TXN, 3, group=name, **producer.name)["error"])
        for partition, number in enumerate(numbers):
            self.retry(lambda: producer.produce(name, [b"%d" % number], [partition]))
            self.retry(lambda: producer.stage(name, name, number))
        self.retry(lambda: producer.end(commits))
        if commits:
            self.committed += numbers

    def delay_each(self, version: int, *calls: Call) -> None:
        """Each call arrives at each later point of its own transaction and of the next, which ends the other way."""
        self.leader = self.cluster.add_node()
        self.proxy: DelayingProxy = self.enterContext(DelayingProxy(self.leader.port))
        self.addCleanup(self.proxy.shutdown)
        self.producer, observer, self.numbers = self.start_producer(version), self.connect(), itertools.count()
        self.committed: list[int] = []
        self.reconnect()
        for call, commits in itertools.product(calls, (True, False)):
            for overtakers in itertools.count():
                self.proxy.call, self.proxy.overtakers = call, overtakers
                self.retry(self.producer.init)
                self.transact(commits)
                self.transact(not commits)
                is_last, trial = self.proxy.deliver(), f"{call.key=}, {commits=}, {overtakers=}"
                self.assertIsNone(self.proxy.call, trial)
                self.assertEqual({(self.name, 0): self.committed[-1]}, places(observer, self.name), trial)
                self.assertEqual([], observer.ask(LIST_TRANSACTIONS, 1, states=["Ongoing"])["transactions"], trial)
                if is_last:
                    break
            self.assertEqual(self.committed, sorted(map(int, self.messages())), trial)

    def test_of_version_1(self) -> None:
        self.delay_each(1, INIT_PRODUCER_ID, ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, PRODUCE, TXN_OFFSET_COMMIT,
                        END_TXN)

    def test_of_version_2(self) -> None:
        self.delay_each(2, INIT_PRODUCER_ID, PRODUCE, TXN_OFFSET_COMMIT, END_TXN)
