"""A proxy in front of a node, which shows the test each HTTP request of bellwetherctl. Packets pass unseen."""
import contextlib
import json
import re
import select
import socket
import socketserver
import threading
from collections.abc import Callable
from typing import Any

from harness.cluster import Node

REQUEST_LINE = re.compile(rb"^([A-Z]+ /\S*) HTTP/1\.1\r\n")
# A rule gets the method and the target. It returns a status and a body to respond with, or None to pass the request on.
Rule = Callable[[str], tuple[int, Any] | None]


class Interceptor(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self, node: Node, rule: Rule = lambda _: None) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.node, self.rule = node, rule
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.requests: list[str] = []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def finish_request(self, request: Any, client_address: Any) -> None:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.node.port)) as member:
            while True:
                source = select.select([request, member], [], [])[0][0]
                data = source.recv(1 << 20)
                if not data:
                    return
                if source is request and (response := self.response_to(data)):
                    request.sendall(response)
                    return
                (member if source is request else request).sendall(data)

    def response_to(self, data: bytes) -> bytes | None:
        if not (line := REQUEST_LINE.match(data)):
            return None
        self.requests.append(line[1].decode())
        if not (outcome := self.rule(line[1].decode())):
            return None
        body = json.dumps(outcome[1])
        return f"HTTP/1.1 {outcome[0]} Test\r\nConnection: close\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
