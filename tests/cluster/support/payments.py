"""Avro messages whose numbers a parser of JSON would round, for the tests of the tools that show them."""
import base64
import json

from harness.cluster import Node
from harness.curl import curl
from registry_calls import framed, record, zigzag

PAYMENT = record("Payment", {"name": "id", "type": "long"},
                 {"name": "amount", "type": {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2}},
                 {"name": "note", "type": "string"})
CENTS = 1234567890123456789012350
# This is how the JSON of a payment with the id 2^53 + 1 begins.
LARGE_ID = 9007199254740993
PAYMENT_START = '{"id":9007199254740993,"amount":12345678901234567890123.50,"note":'


def avro_bytes(data: bytes) -> bytes:
    return zigzag(len(data)) + data


def payment(schema_id: int, note: str, number: int = LARGE_ID) -> bytes:
    return framed(schema_id, zigzag(number) + avro_bytes(CENTS.to_bytes(12, "big")) + avro_bytes(note.encode()))


def produce(node: Node, topic: str, *messages: tuple[bytes | None, bytes | None]) -> None:
    """Appends each key and value to partition 0, and creates the topic if necessary."""
    lines = [json.dumps({name: None if data is None else base64.b64encode(data).decode()
                         for name, data in zip(("key_base64", "base64"), message)}) for message in messages]
    curl(node, f"/v1/topics/{topic}", "-X", "PUT")
    reply = curl(node, f"/v1/topics/{topic}/records?partition=0", "--data-binary", "@-",
                 stdin="\n".join(lines).encode())
    if reply.status != 200:
        raise AssertionError(reply.body)
