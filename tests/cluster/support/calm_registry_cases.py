"""The registry's calls at their limits, for calm_cluster.py (docs/internals/schema-registry.md, SR12 and SR13)."""
import functools
import itertools
import json
from typing import Any
from urllib.parse import quote

from calm_cases import BODY_BYTES, GZIP, MIB, SCALE, case, unique
from full_store import FullStore, b64
from orders import FIRST_ID, FORMATS, Orders
from registry_calls import framed, schema_request, zigzag

SEARCHED_ORDERS = int(100_000 * min(SCALE, 1))
VERSIONS = int(1_000 * min(SCALE, 1))
LONGEST_SUBJECT = "s" * 512


def record(doc: str, fields: int = 0) -> dict[str, Any]:
    schema = {"type": "record", "name": "R", "doc": doc,
              "fields": [{"name": f"f{number}", "type": "int"} for number in range(fields)]}
    return {"schema": json.dumps(schema, separators=(",", ":"))}


def register(store: FullStore, subject: str, request: dict[str, Any]) -> int:
    return int(json.loads(store.call("POST", f"/subjects/{subject}/versions", request, at=store.follower))["id"])


def remove(store: FullStore, path: str) -> None:
    for query in ("", "?permanent=true"):
        store.call("DELETE", path + query)


@case("POST /subjects/*/versions", "POST /subjects/*", "POST /compatibility/subjects/*/versions",
      "POST /compatibility/subjects/*/versions/*", "GET /schemas/ids/*", "GET /schemas/ids/*/schema", "GET /schemas",
      "GET /subjects/*/versions/*", "GET /subjects/*/versions/*/schema", "DELETE /subjects/*/versions/*",
      "GET /schemas/guids/*")
def largest_schemas(store: FullStore) -> None:
    """The second schema is the longest that is read on the I/O thread, and JSON has to escape most of it."""
    fields = "".join(f"int32 f{number} = {20_000 + number};\n" for number in range(40_000))
    for request in (record(str(next(unique)), 34_000), record('"' * 32_000),
                    {"schemaType": "PROTOBUF", "schema": f'syntax = "proto3"; message A {{ {fields} }}'},
                    {"schemaType": "JSON", "schema": json.dumps({"examples": [0] * 340_000})}):
        schema_id = register(store, "large", request)
        for path in ("/subjects/large", "/compatibility/subjects/large/versions",
                     "/compatibility/subjects/large/versions/1"):
            store.call("POST", path, request)
        guid = json.loads(store.call("GET", "/subjects/large/versions/1"))["guid"]
        for path in (f"/schemas/ids/{schema_id}", f"/schemas/ids/{schema_id}/schema", "/schemas",
                     "/subjects/large/versions/1", "/subjects/large/versions/1/schema", f"/schemas/guids/{guid}"):
            for query in ("", "?format=serialized"):
                store.call("GET", path + query, headers=GZIP)
        remove(store, "/subjects/large/versions/1")
    for body in (b"[" * (BODY_BYTES - 4), record("d" * (7 * MIB))):
        store.call("POST", "/subjects/large/versions", body, status=422)


@case("GET /subjects/*/versions", "DELETE /subjects/*", "DELETE /schemas", "PUT /config/*", "GET /config/*",
      "DELETE /config/*")
def subject_with_the_most_versions(store: FullStore) -> None:
    store.each(lambda number: register(store, LONGEST_SUBJECT, record(str(number))), range(VERSIONS - 1))
    store.call("PUT", f"/config/{LONGEST_SUBJECT}", {"compatibility": "FULL_TRANSITIVE"})
    register(store, LONGEST_SUBJECT, record("last"))
    for path in (f"/subjects/{LONGEST_SUBJECT}/versions", f"/subjects/{LONGEST_SUBJECT}/versions/latest",
                 f"/config/{LONGEST_SUBJECT}", "/schemas"):
        store.call("GET", path, headers=GZIP)
    store.call("DELETE", f"/config/{LONGEST_SUBJECT}")
    remove(store, f"/subjects/{LONGEST_SUBJECT}")
    store.call("DELETE", "/schemas?unused=true")


@case("GET /subjects", "GET /schemas/ids/*/subjects", "GET /schemas/ids/*/versions",
      "GET /subjects/*/versions/*/referencedby", "PUT /mode", "GET /mode", "DELETE /mode")
def schema_in_many_subjects(store: FullStore) -> None:
    register(store, "referred", {"schema": '{"type":"fixed","name":"F","size":1}'})
    request = {"schema": '["null","F"]', "references": [{"name": "F", "subject": "referred", "version": 1}]}
    subjects = [f"{number:0512}" for number in range(VERSIONS // 2)]
    [schema_id] = set(store.each(lambda subject: register(store, subject, request), subjects))
    for path in ("/subjects", f"/schemas/ids/{schema_id}/subjects", f"/schemas/ids/{schema_id}/versions",
                 "/subjects/referred/versions/1/referencedby", "/mode"):
        store.call("GET", path, headers=GZIP)
    store.call("PUT", "/mode?force=true", {"mode": "IMPORT"})
    store.call("DELETE", "/mode")
    store.each(lambda subject: remove(store, f"/subjects/{subject}"), subjects)
    remove(store, "/subjects/referred")


@case("POST /v1/decode")
def largest_decoded_values(store: FullStore) -> None:
    header = b"\0" + register(store, "decoded", {"schema": '{"type":"array","items":"int"}'}).to_bytes(4, "big")
    # The first three bytes are the count 300,000.
    longest = b64(header + b"\xc0\xcf\x24" + bytes(300_001))
    for values in ([longest] * 20, [b64(header + b"\0")] * 10_000):
        results = json.loads(store.call("POST", "/v1/decode", {"values": values}))["results"]
        assert results and not any("error" in result for result in results), results[0].get("error")
    remove(store, "/subjects/decoded")


def search(store: FullStore, topic: str, query: str) -> list[int]:
    """Returns the offsets that a search of the whole topic finds."""
    offsets, last = [], {"next": [0], "end": "scan-limit"}
    while last["end"] == "scan-limit":
        path = f"/v1/topics/{topic}/messages?offset={last['next'][0]}&{query}"
        *found, last = map(json.loads, store.call("GET", path).splitlines())
        offsets += [line["offset"] for line in found]
    return offsets


@case("GET /v1/logs/*/messages")
def searches_that_decode(store: FullStore) -> None:
    """A put waits only for the I/O thread. The last topic has few bytes and much JSON, so its size tells nothing."""
    def register_schema(subject: str, schema: Any, format: str) -> int:
        return register(store, subject, schema_request(schema, format))

    def fill(messages: list[tuple[bytes, bytes]]) -> None:
        for batch in itertools.batched(messages, 25_000, strict=False):
            lines = (f'{{"key_base64":"{b64(key)}","base64":"{b64(value)}"}}' for key, value in batch)
            store.call("POST", "/v1/topics/searched/records?partition=0", "\n".join(lines).encode())
    last = SEARCHED_ORDERS - 1
    for format in FORMATS:
        orders = Orders.register(register_schema, "searched", format)
        fill(orders.messages(SEARCHED_ORDERS, last))
        order_id = FIRST_ID + last
        queries = (f"contains={order_id}", "contains=REFUNDED", f"key={quote(orders.shown_key(order_id))}")
        assert store.each(functools.partial(search, store, "searched"), queries) == [[last]] * 3
        store.call("DELETE", "/v1/topics/searched")
        for subject in ("searched-key", "searched-value"):
            remove(store, f"/subjects/{subject}")
    nulls = register_schema("searched-value", {"type": "array", "items": "null"}, "AVRO")
    fill([(b"k", framed(nulls, zigzag(150_000) + b"\0"))] * 100)
    assert search(store, "searched", "contains=absent") == []
    store.call("DELETE", "/v1/topics/searched")
    remove(store, "/subjects/searched-value")


@case("GET /schemas/types", "GET /contexts", "GET /associations/", "GET /config", "PUT /config", "DELETE /config",
      "GET /mode/*", "PUT /mode/*", "DELETE /mode/*", "GET /v1/metadata/id", "GET /v1/metadata/version")
def settings_of_the_registry(store: FullStore) -> None:
    for path in ("/schemas/types", "/contexts", "/associations/resources/-/orders", "/v1/metadata/id",
                 "/v1/metadata/version"):
        store.call("GET", path)
    for path, body in (("/config", {"compatibility": "NONE"}), (f"/mode/{LONGEST_SUBJECT}", {"mode": "READONLY"})):
        store.call("PUT", path, json.dumps(body).encode().ljust(BODY_BYTES - 4))
        store.call("GET", path)
        store.call("DELETE", path)
