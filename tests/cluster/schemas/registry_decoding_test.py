"""POST /v1/decode, with confluent-kafka's deserializers as the judge (docs/internals/schema-registry.md, SR16)."""
import base64
import datetime
import decimal
import json
import os
import pickle
import random
import struct
import uuid
from typing import Any

from case import SharedClusterTest
from hostile_values import hostile_values
from registry_calls import Registry, framed, id_in
from registry_clients import run_application

SEED = int(os.environ.get("BELLWETHER_SEED", "1"))
COUNT = 1000
OUTPUT_BYTES_MAX = 1 << 20


def as_single(number: float) -> float:
    return struct.unpack("f", struct.pack("f", number))[0] if abs(number) < 3e38 else number


def read_like(model: Any, found: Any) -> Any:
    """Converts decoded JSON to the types that a deserializer has returned in `model`. What has the wrong type in the
    JSON stays as it is, so that the comparison shows it."""
    is_number = type(found) in (int, decimal.Decimal)
    match model, found:
        case dict(), dict():
            return {key: read_like(model.get(key), value) for key, value in found.items()}
        case list(), list() if len(model) == len(found):
            return list(map(read_like, model, found))
        case float(), _ if is_number or found in ("Infinity", "-Infinity"):
            # The shortest text of a 32-bit number is another double than the number itself.
            return float(found) if float(found) == model else as_single(float(found))
        case bytes(), str():
            return base64.b64decode(found, validate=True)
        case datetime.date() | datetime.time(), str():
            return type(model).fromisoformat(found)
        case uuid.UUID(), str():
            return uuid.UUID(found)
        case bool() | int(), _ if type(model) is not type(found):
            return f"{found!r} of type {type(found).__name__}"
    return found


class DecodedValues(SharedClusterTest):
    size = 1
    maxDiff = None

    @classmethod
    def start_nodes(cls) -> None:
        super().start_nodes()
        node = cls.cluster.wait_until_serving()
        cls.registry = Registry.at(node)
        cls.samples = pickle.loads(run_application(node, "samples", SEED, COUNT))

    def check_format(self, topic: str) -> None:
        values, expected, _ = zip(*self.samples[topic])
        self.assertEqual(COUNT, len(set(values)))
        for value, model, result in zip(values, expected, self.registry.decode(values)):
            self.assertEqual((id_in(value), None), (result["id"], result.get("error")), result)
            self.assertEqual(model, read_like(model, json.loads(result["json"], parse_float=decimal.Decimal)))

    def check_errors(self, values: list[bytes]) -> None:
        for value, result in zip(values, self.registry.decode(values)):
            self.assertTrue(result.get("error"), (value[:300], result))
            self.assertLessEqual(len(result.get("json", "").encode()), OUTPUT_BYTES_MAX)

    def test_of_avro_equal_those_of_its_deserializer(self) -> None:
        self.check_format("shop-avro")

    def test_of_protobuf_equal_those_of_its_deserializer(self) -> None:
        self.check_format("shop-protobuf")

    def test_of_json_schema_equal_those_of_its_deserializer(self) -> None:
        self.check_format("shop-json")

    def test_have_an_error_if_they_are_truncated(self) -> None:
        self.check_errors([truncated for samples in self.samples.values() for _, _, truncated in samples])

    def test_have_an_error_if_they_are_random(self) -> None:
        noise = random.Random(SEED)
        for (value, _, _), *_ in self.samples.values():
            # In Protobuf the first eight bytes name the order's type.
            self.check_errors([value[:kept] + noise.randbytes(500) for kept in (0, 1, 5, 8) for _ in range(100)])

    def test_have_an_error_if_they_exceed_a_limit(self) -> None:
        for description, value in hostile_values(self.registry).items():
            with self.subTest(description):
                self.check_errors([value])

    def test_are_not_affected_by_their_bad_neighbours(self) -> None:
        good = [samples[0][0] for samples in self.samples.values()]
        bad = [b"", b"plain text", framed(1, b"no such id"), good[0] + b"\0"]
        self.check_errors(bad)
        mixed = self.registry.decode([value for one in good for value in (*bad, one)])
        self.assertEqual(self.registry.decode(good), mixed[len(bad)::len(bad) + 1])
