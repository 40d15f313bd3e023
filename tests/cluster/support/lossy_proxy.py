"""A proxy in front of a node, which can lose the response to a request of Kafka's protocol.

It may speak TLS to the node, but never does to its clients."""
import collections
import select
import socket
import socketserver
import ssl
import struct
import threading

from harness import processes
from small_kafka_admin import SASL_AUTHENTICATE


def read_exactly(source: socket.socket, size: int) -> bytes:
    data = b""
    while len(data) < size and (chunk := source.recv(size - len(data))):
        data += chunk
    return data


def read_frame(source: socket.socket) -> bytes:
    """Returns the frame with its length, or nothing at the end of the input."""
    length = read_exactly(source, 4)
    return length and length + read_exactly(source, int.from_bytes(length, "big"))


def next_source(node: socket.socket, client: socket.socket) -> socket.socket:
    has_decrypted_input = isinstance(node, ssl.SSLSocket) and node.pending()
    return node if has_decrypted_input else select.select([node, client], [], [])[0][0]


class Relay(socketserver.BaseRequestHandler):
    server: "LossyProxy"

    def handle(self) -> None:
        try:
            plain = socket.create_connection(("127.0.0.1", self.server.node_port))
            tls = self.server.tls
            with tls.wrap_socket(plain, server_hostname="127.0.0.1") if tls else plain as node:
                for side in (node, self.request):
                    side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.relay(self.request, node)
        except OSError:
            # Clients tell a reset from an orderly close, so the proxy passes the difference on.
            self.request.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.request.close()

    def relay(self, client: socket.socket, node: socket.socket) -> None:
        in_flight: dict[bytes, tuple[str, int]] = {}
        has_logged_in = False
        while frame := read_frame(source := next_source(node, client)):
            if source is client:
                api_key, correlation_id, id_bytes = struct.unpack_from(">4xh2x4sh", frame)
                in_flight[correlation_id] = frame[14:14 + id_bytes].decode(), api_key
            elif (request := in_flight.pop(frame[4:8])) in self.server.to_lose:
                self.server.to_lose.discard(request)
                raise ConnectionResetError
            elif request[1] == SASL_AUTHENTICATE.key:
                self.server.logins[request[0], "again" if has_logged_in else "first"] += 1
                has_logged_in = True
            (node if source is client else client).sendall(frame)


class LossyProxy(socketserver.ThreadingTCPServer):
    """Resets the connection in place of one response for each client id and API key that is put into `to_lose`.

    `logins` counts the responses to SaslAuthenticate by client id, and by "first" or "again" on their connection."""
    daemon_threads = allow_reuse_address = True
    request_queue_size = 128
    node_port = 0

    def __init__(self, to_lose: set[tuple[str, int]], logins: collections.Counter[tuple[str, str]],
                 tls: ssl.SSLContext | None) -> None:
        super().__init__(("127.0.0.1", processes.free_port()), Relay)
        self.to_lose, self.address = to_lose, f"127.0.0.1:{self.server_address[1]}"
        self.logins, self.tls = logins, tls
        self.resume()

    def resume(self) -> None:
        self.server_activate()
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def pause(self) -> None:
        """Refuses new connections, as the port of a dead node does."""
        self.shutdown()
        self.socket.shutdown(socket.SHUT_RD)

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
