"""Calls to a schema registry over HTTP, and the framing of serialized values (docs/internals/schema-registry.md)."""
import base64
import contextlib
import http.client
import json
import ssl
import struct
import urllib.parse
from collections.abc import Sequence
from typing import Any, NamedTuple

from harness.cluster import Node

CONTENT_TYPE = "application/vnd.schemaregistry.v1+json"


class Response(NamedTuple):
    status: int
    content_type: str
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body)


def record(name: str, *fields: dict[str, Any], **attributes: Any) -> dict[str, Any]:
    """Returns the Avro schema of a record."""
    return {"type": "record", "name": name, "fields": list(fields), **attributes}


def schema_request(schema: Any, schema_type: str = "AVRO",
                   references: Sequence[tuple[str, str, int]] = ()) -> dict[str, Any]:
    """A schema that is no string is sent as JSON text. Each reference is a name, a subject and a version."""
    return {"schema": schema if isinstance(schema, str) else json.dumps(schema), "schemaType": schema_type,
            "references": [dict(zip(("name", "subject", "version"), reference)) for reference in references]}


def framed(schema_id: int, payload: bytes) -> bytes:
    return struct.pack(">BI", 0, schema_id) + payload


def id_in(value: bytes) -> int:
    return int.from_bytes(value[1:5], "big")


def varint(number: int) -> bytes:
    """Returns an unsigned varint, as in Protobuf's tags and lengths."""
    groups = [number >> shift & 0x7f for shift in range(0, max(number.bit_length(), 1), 7)]
    return bytes([*(group | 0x80 for group in groups[:-1]), groups[-1]])


def zigzag(number: int) -> bytes:
    """Returns a signed varint, as in Avro's numbers and in the positions of a Protobuf message."""
    return varint(number << 1 ^ number >> 63)


class Registry:
    """Each call has a connection of its own, so an instance outlives restarts, and threads may share it."""

    def __init__(self, url: str, token: str | None = None, authority: object = None) -> None:
        self.url = urllib.parse.urlsplit(url)
        self.headers = {"Content-Type": CONTENT_TYPE, **({"Authorization": f"Bearer {token}"} if token else {})}
        self.tls = ssl.create_default_context(cafile=authority) if self.url.scheme == "https" else None

    @classmethod
    def at(cls, node: Node) -> "Registry":
        return cls(f"http://{node.address}")

    def send(self, method: str, path: str, body: Any = None) -> Response:
        """A body that is not of type bytes is sent as JSON."""
        connection = (http.client.HTTPSConnection(self.url.netloc, timeout=60, context=self.tls) if self.tls
                      else http.client.HTTPConnection(self.url.netloc, timeout=60))
        with contextlib.closing(connection):
            data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
            connection.request(method, self.url.path.rstrip("/") + path, data, self.headers)
            response = connection.getresponse()
            return Response(response.status, response.getheader("Content-Type", ""), response.read())

    def call(self, method: str, path: str, body: Any = None) -> Any:
        """Returns the JSON of a response that must have the status 200."""
        response = self.send(method, path, body)
        if response.status != 200:
            raise AssertionError(f"{method} {path[:100]} got {response.status}: {response.body[:500]!r}")
        return response.json()

    def get(self, path: str) -> Any:
        return self.call("GET", path)

    def error_code(self, method: str, path: str, body: Any = None) -> int:
        """Returns the code of a call that must fail, after checking that the error has the registry's form."""
        response = self.send(method, path, body)
        error = response.json() if response.status != 200 else {}
        if set(error) != {"error_code", "message"} or not str(error["error_code"]).startswith(str(response.status)):
            raise AssertionError(f"{method} {path[:100]} got {response.status}: {response.body[:500]!r}")
        return int(error["error_code"])

    def register(self, subject: str, schema: Any, schema_type: str = "AVRO",
                 references: Sequence[tuple[str, str, int]] = ()) -> int:
        """Returns the schema's id."""
        path = f"/subjects/{urllib.parse.quote(subject, safe='')}/versions"
        return int(self.call("POST", path, schema_request(schema, schema_type, references))["id"])

    def decode(self, values: Sequence[bytes]) -> list[dict[str, Any]]:
        """Returns a result for each value. A response may cover only the first values, so the rest is sent again."""
        results: list[dict[str, Any]] = []
        while len(results) < len(values):
            rest = [base64.b64encode(value).decode() for value in values[len(results):len(results) + 100]]
            more = self.call("POST", "/v1/decode", {"values": rest})["results"]
            if not 0 < len(more) <= len(rest):
                raise AssertionError(f"{len(rest)} values got {len(more)} results")
            results += more
        return results
