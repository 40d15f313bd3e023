"""Stands in for a published port or a tunnel."""
import contextlib
import socket
import socketserver
import threading


def copy(source: socket.socket, sink: socket.socket) -> None:
    sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_WR)


class PortForward(socketserver.ThreadingTCPServer):
    """Like Docker's proxy and ssh, it accepts connections even while its target is down."""
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, host: str, target: str) -> None:
        target_host, target_port = target.split(":")

        class Handler(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                with contextlib.suppress(OSError), socket.create_connection((target_host, int(target_port))) as node:
                    back = threading.Thread(target=copy, args=(node, self.request), daemon=True)
                    back.start()
                    copy(self.request, node)
                    back.join()

        super().__init__((host, 0), Handler)
        self.port = self.server_address[1]
        self.address = f"{host}:{self.port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
