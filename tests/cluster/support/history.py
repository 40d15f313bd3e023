"""Gives a secured cluster the traces of a long life: producers, groups and transactional ids that nobody uses any
more, and revoked names."""
import contextlib
import dataclasses
import ssl
from collections.abc import Iterator, Sequence
from typing import Any

from closed import Access
from harness import packets
from harness.cluster import Node
from small_kafka import INIT_PRODUCER_ID, Call, Connection, Fields, described
from small_kafka_admin import logged_in
from small_kafka_groups import OFFSET_COMMIT, codes_in

TOPIC = "orders"
# docs/limits.md: further revocations are refused, whereas the other tables evict.
REVOCATIONS_MAX = 10_000
IN_FLIGHT = 50


def kafka_at(node: Node, access: Access) -> Connection:
    return logged_in(node.port, ssl.create_default_context(cafile=access.authority), access.token("app", "all"))


def ask_by_packets(node: Node, requests: Sequence[Fields]) -> Iterator[Fields]:
    with packets.Connection(node.address) as connection:
        for first in range(0, len(requests), IN_FLIGHT):
            window = requests[first:first + IN_FLIGHT]
            for request in window:
                connection.send(request)
            yield from (connection.receive() for _ in window)


def ask_by_kafka(connections: Sequence[Connection], call: Call, version: int,
                 requests: Sequence[Fields]) -> Iterator[Fields]:
    # Parsing the call's description for each request would take most of the time.
    fields: Any = described(call.request), described(call.answer)
    parsed = Call(call.key, call.flexible_from, *fields)
    for first in range(0, len(requests), len(connections)):
        window = list(zip(connections, requests[first:first + len(connections)]))
        for connection, request in window:
            connection.send(parsed, version, **request)
        yield from (connection.receive() for connection, _ in window)


@dataclasses.dataclass(frozen=True)
class History:
    producers: int = 100_000
    groups: int = 5_000
    transactional_ids: int = 50_000
    revocations: int = 4_000

    def times(self, factor: float) -> "History":
        producers, groups, ids, revocations = (round(factor * count) for count in dataclasses.astuple(self))
        return History(producers, groups, ids, min(revocations, REVOCATIONS_MAX))

    def write(self, leader: Node, access: Access) -> list[int]:
        """Each group commits the offset 1 in the topic `orders`, which must exist. Returns the producers' ids."""
        producers = [done["producer"] for done in ask_by_packets(leader, [{"type": "register"}] * self.producers)]
        names = [{"type": "revoke", "name": f"application-{number}"} for number in range(self.revocations)]
        for response in ask_by_packets(leader, names):
            assert response["type"] == "done", response
        with contextlib.ExitStack() as stack:
            connections = [stack.enter_context(kafka_at(leader, access)) for _ in range(IN_FLIGHT)]
            topics = [{"name": TOPIC, "parts": [{"index": 0, "offset": 1}]}]
            commits = [{"group": f"abandoned-{number}", "topics": topics} for number in range(self.groups)]
            for response in ask_by_kafka(connections, OFFSET_COMMIT, 8, commits):
                assert codes_in(response) == [0], response
            ids = [{"transaction": f"sink-{number}", "timeout_ms": 60_000} for number in range(self.transactional_ids)]
            for response in ask_by_kafka(connections, INIT_PRODUCER_ID, 1, ids):
                assert response["error"] == 0, response
        return producers
