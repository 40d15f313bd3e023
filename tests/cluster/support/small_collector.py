"""A collector of spans, as much of one as the tests need: OTLP over HTTP, in JSON."""
import dataclasses
import http.server
import json
import ssl
import threading
from typing import Any

from harness.waiting import until

INTERNAL, SERVER = 1, 2
STATUS_ERROR = 2


@dataclasses.dataclass
class Span:
    trace: str
    id: str
    parent: str
    name: str
    kind: int
    began_ns: int
    ended_ns: int
    attributes: dict[str, str | int]
    has_failed: bool
    member: str | int


def attributes_of(holder: dict[str, Any]) -> dict[str, str | int]:
    return {one["key"]: int(one["value"]["intValue"]) if "intValue" in one["value"] else one["value"]["stringValue"]
            for one in holder["attributes"]}


def spans_in(body: bytes) -> list[Span]:
    return [Span(span["traceId"], span["spanId"], span["parentSpanId"], span["name"], span["kind"],
                 int(span["startTimeUnixNano"]), int(span["endTimeUnixNano"]), attributes_of(span),
                 span.get("status", {}).get("code") == STATUS_ERROR,
                 attributes_of(of_process["resource"])["service.instance.id"])
            for of_process in json.loads(body)["resourceSpans"]
            for of_scope in of_process["scopeSpans"] for span in of_scope["spans"]]


class Collector:
    """Listens on the loopback address until it is closed. It answers with `status`, and not at all
    while `answers` is clear."""

    def __init__(self, port: int = 0, tls: ssl.SSLContext | None = None) -> None:
        self.spans: list[Span] = []
        self.requests: list[tuple[str, dict[str, str], bytes]] = []
        self.status = 200
        self.answers = threading.Event()
        self.answers.set()
        collector = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                collector.requests.append((self.path, dict(self.headers), body))
                if not collector.answers.is_set():
                    collector.answers.wait()
                    return
                status = collector.status
                if status == 200:
                    collector.spans += spans_in(body)
                self.send_response(status)
                self.end_headers()

            def log_message(self, *_: object) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.port = self.server.server_address[1]
        self.url = f"http://127.0.0.1:{self.port}"
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def close(self) -> None:
        self.answers.set()
        self.server.shutdown()
        self.server.server_close()

    def child_of(self, parent: str, has_failed: bool = False) -> Span:
        """Waits for a span below that one. Attempts that an election has spoilt are passed over,
        unless they are asked for."""
        return until(lambda: next((span for span in self.spans
                                   if (span.parent, span.has_failed) == (parent, has_failed)), None),
                     f"the collector has a child of the span {parent}")
