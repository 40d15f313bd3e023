"""A mock bucket and a mock proxy, whose failures a test controls. Both need harness.network.Network."""
import contextlib
import http.server
import socket
import ssl
import threading
import urllib.parse
from collections.abc import Callable
from typing import Any

from company_network import IP, copy

# The proxy listens at this address and connects from it, so a server can tell the routes apart.
PROXY_IP = "127.0.0.2"
PROXY_ADDRESS, PROXY_PASSWORD = f"{PROXY_IP}:3128", "open-sesame"
PROXY_URL = f"http://node:{PROXY_PASSWORD}@{PROXY_ADDRESS}"

Response = tuple[int, bytes]


class Handler(http.server.BaseHTTPRequestHandler):
    """Serves one request on each connection."""
    server: Any

    def handle(self) -> None:
        with contextlib.suppress(OSError):
            super().handle()

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if response := self.server.owner.respond(self, body):
            self.send_response(response[0])
            self.send_header("Content-Length", str(len(response[1])))
            self.end_headers()
            self.wfile.write(response[1])

    do_PUT = do_POST = do_DELETE = do_CONNECT = do_GET

    def log_message(self, *_: Any) -> None:
        pass


class Listener(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, address: tuple[str, int], owner: "MockServer") -> None:
        self.owner = owner
        super().__init__(address, Handler)

    def server_bind(self) -> None:
        """HTTPServer would look up the address's name."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(self.server_address)

    def finish_request(self, request: Any, client_address: Any) -> None:
        with contextlib.suppress(OSError):
            if connection := self.owner.accept(request, client_address[0]):
                with connection:
                    super().finish_request(connection, client_address)


class MockServer:
    def __init__(self, ip: str, port: int) -> None:
        self.address, self.lock = (ip, port), threading.Lock()
        self.listener: Listener | None = None
        self.start()

    def start(self) -> None:
        with self.lock:
            if not self.listener:
                self.listener = Listener(self.address, self)
                threading.Thread(target=self.listener.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        """The kernel refuses new connections until the next start()."""
        with self.lock:
            if self.listener:
                self.listener.shutdown()
                self.listener.server_close()
                self.listener = None

    def accept(self, connection: socket.socket, client_ip: str) -> socket.socket | None:
        return connection

    def respond(self, request: Handler, body: bytes) -> Response | None:
        """Returns None to close the connection without a response."""
        raise NotImplementedError


class MockProxy(MockServer):
    """Opens tunnels. If `own_response` is set, that function responds to every request instead."""

    def __init__(self) -> None:
        self.own_response: Callable[[], Response] | None = None
        self.requests = 0
        super().__init__(PROXY_IP, 3128)

    def respond(self, request: Handler, body: bytes) -> Response | None:
        self.requests += 1
        if self.own_response:
            return self.own_response()
        host, port = request.path.split(":")
        with socket.create_connection((host, int(port)), source_address=(PROXY_IP, 0)) as server:
            request.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            (upload := threading.Thread(target=copy, args=(request.connection, server), daemon=True)).start()
            copy(server, request.connection)
            upload.join()
        return None


class MockBucket(MockServer):
    """Keeps its objects in memory, and checks no signature."""

    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self.tls, self.url = tls, f"http{'s' if tls else ''}://{IP}:9000/acme/prod"
        self.objects: dict[str, bytes] = {}
        # The policy gets the route, "direct" or "proxy", and the method. A refused request gets the status 403.
        self.admits: Callable[[str, str], bool] = lambda route, method: True
        # Each of these two events is cleared when its failure begins.
        self.stalls_next_direct_connection = threading.Event()
        self.stops_at_next_download = threading.Event()
        super().__init__(IP, 9000)

    def take(self, failure: threading.Event) -> bool:
        with self.lock:
            was_set = failure.is_set()
            failure.clear()
            return was_set

    def accept(self, connection: socket.socket, client_ip: str) -> socket.socket | None:
        if client_ip != PROXY_IP and self.take(self.stalls_next_direct_connection):
            while connection.recv(65536):
                pass
            return None
        return self.tls.wrap_socket(connection, server_side=True) if self.tls else connection

    def respond(self, request: Handler, body: bytes) -> Response | None:
        if not self.admits("proxy" if request.client_address[0] == PROXY_IP else "direct", request.command):
            return 403, b"<Error><Code>AccessDenied</Code></Error>"
        target = urllib.parse.urlsplit(request.path)
        key = urllib.parse.unquote(target.path).removeprefix("/acme/")
        if request.command == "PUT":
            self.objects[key] = body
            return 200, b""
        if request.command == "DELETE":
            self.objects.pop(key, None)
            return 204, b""
        if not key:
            return 200, self.listing(dict(urllib.parse.parse_qsl(target.query)))
        if self.take(self.stops_at_next_download):
            self.close()
            return None
        stored = self.objects.get(key)
        return (404, b"<Error><Code>NoSuchKey</Code></Error>") if stored is None else (200, stored)

    def listing(self, query: dict[str, str]) -> bytes:
        prefix, rows = query.get("prefix", ""), {}
        for key, body in sorted(self.objects.copy().items()):
            if not key.startswith(prefix) or key <= query.get("start-after", ""):
                continue
            if "delimiter" in query and (folder := key[:key.find("/", len(prefix)) + 1]):
                rows[folder] = f"<CommonPrefixes><Prefix>{folder}</Prefix></CommonPrefixes>"
            else:
                rows[key] = f"<Contents><Key>{key}</Key><Size>{len(body)}</Size></Contents>"
        return f"<ListBucketResult><IsTruncated>false</IsTruncated>{''.join(rows.values())}</ListBucketResult>".encode()
