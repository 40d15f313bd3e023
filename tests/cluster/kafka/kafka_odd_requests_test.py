"""Requests of every call and version that are well-formed, with values that no client would send. tests/fuzz has the
bytes that are not well-formed; these get as far as the code that answers. BELLWETHER_SEED chooses other values."""
import os
import random
import struct
from typing import Any

import small_kafka
import small_kafka_admin
import small_kafka_groups
import small_kafka_share
import small_kafka_transactions
from case import ClusterTest
from small_kafka import API_VERSIONS, Call, Connection, Field, batch, described

MODULES = (small_kafka, small_kafka_admin, small_kafka_groups, small_kafka_share, small_kafka_transactions)
CALLS = {call.key: call for module in MODULES for call in vars(module).values() if isinstance(call, Call)}
REQUESTS_OF_A_VERSION = int(os.environ.get("BELLWETHER_ODD_REQUESTS", "10"))
TEXTS = ["messages", "a", "a", "a", "b", "b", "", ".", "\0\n", "x" * 249, "x" * 2_000, None, "retention.ms", "-1", "1",
         str(2**63 - 1), "consumer"]
BYTES = [b"", None, b"\0" * 70, batch([b"a"]), batch([b"a"], producer=1, epoch=0, sequence=0), batch([b"a"])[:-1],
         batch([b"a"], attributes=1), small_kafka_groups.subscription("a")]


def odd_value(kind: str | list[Field], chance: random.Random) -> Any:
    if isinstance(kind, list):
        return {field.name: odd_field(field, chance) for field in kind}
    if kind.startswith("int"):
        bound = 2 ** (int(kind[3:]) - 1)
        return chance.choice([0, 0, 0, 1, 1, 2, 2, -1, -1, -2, -3, bound - 1, -bound])
    ids = [bytes(16), b"bellweth" + struct.pack(">q", chance.randrange(20))]
    choices: dict[str, list[Any]] = {"string": TEXTS, "bytes": BYTES, "bool": [False, True], "uuid": ids}
    return chance.choice(choices[kind])


def odd_field(field: Field, chance: random.Random) -> Any:
    if not field.is_array:
        return odd_value(field.kind, chance)
    count = chance.choice([-1, 0, 1, 1, 1, 2, 4])
    return None if count < 0 else [odd_value(field.kind, chance) for _ in range(count)]


class KafkaOddRequests(ClusterTest):
    def test_are_answered_in_their_version_or_close_their_connection(self) -> None:
        node = self.cluster.add_node()
        chance = random.Random(os.environ.get("BELLWETHER_SEED", "1"))
        with Connection(node.port) as kafka:
            rows = kafka.ask(API_VERSIONS, 3)["calls"]
        self.assertEqual({row["key"] for row in rows}, set(CALLS))
        asked = [(CALLS[row["key"]], version) for row in rows for version in range(row["first"], row["last"] + 1)]
        answered = set()
        for call, version in chance.sample(asked * REQUESTS_OF_A_VERSION, len(asked) * REQUESTS_OF_A_VERSION):
            fields = odd_value(described(call.request), chance)
            # The node would be right to wait as long as these say.
            fields |= {name: 1 for name in ("max_wait_ms", "rebalance_ms") if name in fields}
            with Connection(node.port) as kafka:
                kafka.send(call, version, **fields)
                try:
                    if kafka.awaited:
                        kafka.receive()
                        answered.add((call, version))
                except ConnectionError:
                    self.assertTrue(node.is_running(), (call.key, version, fields))
        self.assertEqual(set(asked), answered)
        self.append(node, "it still serves")
