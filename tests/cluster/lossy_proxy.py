"""A proxy in front of a node, which can lose the response to a request of Kafka's protocol."""
import select
import socket
import socketserver
import struct
import threading


def read_frame(source: socket.socket) -> bytes:
    """Returns the frame with its length, or nothing at the end of the input."""
    length = source.recv(4, socket.MSG_WAITALL)
    return length and length + source.recv(int.from_bytes(length, "big"), socket.MSG_WAITALL)


class Relay(socketserver.BaseRequestHandler):
    server: "LossyProxy"

    def handle(self) -> None:
        try:
            with socket.create_connection(("127.0.0.1", self.server.node_port)) as node:
                for side in (node, self.request):
                    side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self.relay(self.request, node)
        except OSError:
            # Clients tell a reset from an orderly close, so the proxy passes the difference on.
            self.request.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.request.close()

    def relay(self, client: socket.socket, node: socket.socket) -> None:
        in_flight: dict[bytes, tuple[str, int]] = {}
        while frame := read_frame(source := select.select([node, client], [], [])[0][0]):
            if source is client:
                api_key, correlation_id, id_bytes = struct.unpack_from(">4xh2x4sh", frame)
                in_flight[correlation_id] = frame[14:14 + id_bytes].decode(), api_key
            elif (request := in_flight.pop(frame[4:8])) in self.server.to_lose:
                self.server.to_lose.discard(request)
                raise ConnectionResetError
            (node if source is client else client).sendall(frame)


class LossyProxy(socketserver.ThreadingTCPServer):
    """Resets the connection in place of one response for each client id and API key that is put into `to_lose`."""
    daemon_threads = True
    request_queue_size = 128
    node_port = 0

    def __init__(self, to_lose: set[tuple[str, int]]) -> None:
        super().__init__(("127.0.0.1", 0), Relay)
        self.to_lose, self.address = to_lose, f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
