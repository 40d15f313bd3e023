"""Orders in Avro, Protobuf and JSON Schema, whose keys and values are decoded to the same JSON in each format."""
import json
from typing import Any, NamedTuple

from payments import avro_bytes
from registry_calls import framed, record, varint, zigzag

FORMATS = ("AVRO", "PROTOBUF", "JSON")
STATUSES = ("NEW", "REFUNDED")
FIRST_ID = 100_000
VALUE_SCHEMAS = {
    "AVRO": record("Order", {"name": "order_id", "type": "int"},
                   {"name": "status", "type": {"type": "enum", "name": "Status", "symbols": STATUSES}}),
    "PROTOBUF": 'syntax = "proto3";\nmessage Order { int32 order_id = 1; Status status = 2; }\n'
                "enum Status { NEW = 0; REFUNDED = 1; }",
    "JSON": {"type": "object", "properties": {"order_id": {"type": "integer"}, "status": {"enum": STATUSES}}},
}
KEY_SCHEMAS = {"AVRO": '"string"', "PROTOBUF": 'syntax = "proto3";\nmessage Key { string id = 1; }',
               "JSON": {"type": "string"}}


def shown_value(order_id: int, status: str) -> str:
    return json.dumps({"order_id": order_id, "status": status}, separators=(",", ":"))


class Orders(NamedTuple):
    format: str
    key_id: int
    value_id: int

    @classmethod
    def register(cls, register: Any, topic: str, format: str) -> "Orders":
        """`register` takes a subject, a schema and its format, and returns the id."""
        return cls(format, register(f"{topic}-key", KEY_SCHEMAS[format], format),
                   register(f"{topic}-value", VALUE_SCHEMAS[format], format))

    def shown_key(self, order_id: int) -> str:
        """A key of Protobuf is always a message."""
        return f'{{"id":"ord-{order_id}"}}' if self.format == "PROTOBUF" else f'"ord-{order_id}"'

    def message(self, order_id: int, status: str = "NEW") -> tuple[bytes, bytes]:
        name, symbol = f"ord-{order_id}".encode(), STATUSES.index(status)
        if self.format == "AVRO":
            key, value = avro_bytes(name), zigzag(order_id) + zigzag(symbol)
        elif self.format == "PROTOBUF":
            key, value = b"\0\x0a" + varint(len(name)) + name, b"\0\x08" + varint(order_id) + b"\x10" + varint(symbol)
        else:
            key, value = b'"%s"' % name, json.dumps({"order_id": order_id, "status": status}, indent=1).encode()
        return framed(self.key_id, key), framed(self.value_id, value)

    def messages(self, count: int, refunded: int) -> list[tuple[bytes, bytes]]:
        """Returns the orders from FIRST_ID on. Only the one at the offset `refunded` has that status."""
        return [self.message(FIRST_ID + offset, STATUSES[offset == refunded]) for offset in range(count)]
