"""Values that are made to exhaust a decoder's stack, time or memory (docs/internals/schema-registry.md, SR12)."""
from registry_calls import Registry, framed, record, varint, zigzag

DEPTH = 20_000
CHAIN = 'syntax = "proto3"; message Chain { Chain next = 1; repeated bool flags = 2; }'


def nested_messages(depth: int) -> bytes:
    """Returns messages that each have the next one as field 1."""
    heads, size = [], 0
    for _ in range(depth):
        heads.append(b"\x0a" + varint(size))
        size += len(heads[-1])
    return b"".join(reversed(heads))


def hostile_values(registry: Registry) -> dict[str, bytes]:
    """Registers the schemas that the values need, and returns the values by their descriptions."""
    chain = registry.register("chain.avro", record("Chain", {"name": "next", "type": ["null", "Chain"]}))
    endless = registry.register("endless.avro", record("Endless", {"name": "next", "type": "Endless"}))
    nulls = registry.register("nulls.avro", {"type": "array", "items": "null"})
    item = record("Item", {"name": "n" * 400, "type": "int"})
    wide = registry.register("wide.avro", {"type": "array", "items": item})
    text = registry.register("text.avro", '"string"')
    proto = registry.register("chain.proto", CHAIN, "PROTOBUF")
    anything = registry.register("anything.json", {}, "JSON")
    return {
        "Avro, a deep list": framed(chain, b"\2" * DEPTH + b"\0"),
        "Avro, a record that contains itself": framed(endless, b""),
        "Avro, 2^62 items without bytes": framed(nulls, zigzag(1 << 62) + b"\0"),
        "Avro, long names": framed(wide, zigzag(10_000) + bytes(10_001)),
        "Avro, a length beyond the end": framed(text, zigzag(1 << 62)),
        "Protobuf, deep messages": framed(proto, b"\0" + nested_messages(DEPTH)),
        "Protobuf, deep groups": framed(proto, b"\0" + b"\x1b" * DEPTH + b"\x1c" * DEPTH),
        "Protobuf, 2^62 positions": framed(proto, zigzag(1 << 62) + bytes(1000)),
        "Protobuf, much output": framed(proto, b"\0\x12" + varint(200_000) + bytes(200_000)),
        "JSON, deep arrays": framed(anything, b"[" * DEPTH + b"]" * DEPTH),
    }
