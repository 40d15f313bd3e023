"""As much of gRPC, HTTP/2 (RFC 9113) and protobuf's encoding as it takes to make one call without any library."""
import socket
import ssl
import struct
from collections.abc import Iterator

DATA, HEADERS, RST_STREAM, SETTINGS, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 7, 8
END_STREAM = ACK = 1
END_HEADERS = 4
FIRST_WINDOW, LARGEST_WINDOW, FRAME_BYTES = 65_535, 2**31 - 1, 16_384
INITIAL_WINDOW_SIZE = 4
STREAM = 1


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def message(*fields: tuple[int, int | bytes]) -> bytes:
    """Encodes fields, each given as its number and a number or bytes."""
    return b"".join(varint(tag << 3) + varint(value) if isinstance(value, int)
                    else varint(tag << 3 | 2) + varint(len(value)) + value for tag, value in fields)


def literal(text: str) -> bytes:
    """Encodes a string of HPACK (RFC 7541, 5.2)."""
    return (bytes([len(text)]) if len(text) < 127 else b"\x7f" + varint(len(text) - 127)) + text.encode()


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


class Call:
    """One call on a connection of its own. A call that is refused shows by ending without a message."""

    def __init__(self, address: str, path: str, tls: ssl.SSLContext | None = None, token: str = "",
                 metadata: dict[str, str] | None = None) -> None:
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), timeout=120)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname=host)
        self.reader = self.socket.makefile("rb")
        self.windows = {0: FIRST_WINDOW, STREAM: FIRST_WINDOW}
        self.received = bytearray()
        self.is_over = False
        headers = {":method": "POST", ":scheme": "http", ":path": path, ":authority": address,
                   "content-type": "application/grpc", "te": "trailers"}
        headers |= ({"token": token} if token else {}) | (metadata or {})
        block = b"".join(b"\0" + literal(name) + literal(value) for name, value in headers.items())
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
                            + frame(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, LARGEST_WINDOW))
                            + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", LARGEST_WINDOW - FIRST_WINDOW))
                            + frame(HEADERS, END_HEADERS, STREAM, block))

    def __enter__(self) -> "Call":
        return self

    def __exit__(self, *_: object) -> None:
        self.reader.close()
        self.socket.close()

    def send(self, *messages: bytes, is_last: bool = False) -> None:
        rest = memoryview(b"".join(struct.pack(">BI", 0, len(one)) + one for one in messages))
        while rest and not self.is_over:
            size = min(len(rest), FRAME_BYTES, *self.windows.values())
            if size == 0:
                self.read_frame()
                continue
            flags = END_STREAM if is_last and size == len(rest) else 0
            self.socket.sendall(frame(DATA, flags, STREAM, bytes(rest[:size])))
            rest = rest[size:]
            self.windows = {stream: window - size for stream, window in self.windows.items()}

    def read_frame(self) -> None:
        head = self.reader.read(9)
        if len(head) < 9:
            raise ConnectionError("the node closed the connection within a call")
        kind, flags, stream = struct.unpack(">BBI", head[3:])
        payload = self.reader.read(int.from_bytes(head[:3], "big"))
        if kind == DATA:
            self.received += payload
        elif kind == WINDOW_UPDATE:
            self.windows[stream] += int.from_bytes(payload, "big")
        elif kind == SETTINGS and not flags & ACK:
            settings = dict(struct.iter_unpack(">HI", payload))
            self.windows[STREAM] += settings.get(INITIAL_WINDOW_SIZE, FIRST_WINDOW) - FIRST_WINDOW
            self.socket.sendall(frame(SETTINGS, ACK, 0))
        if kind in (RST_STREAM, GOAWAY) or kind in (DATA, HEADERS) and flags & END_STREAM:
            self.is_over = True

    def answers(self) -> Iterator[bytes]:
        while True:
            end = 5 + int.from_bytes(self.received[1:5], "big")
            if len(self.received) >= end:
                answer = bytes(self.received[5:end])
                del self.received[:end]
                yield answer
            elif self.is_over:
                return
            else:
                self.read_frame()


def ask(address: str, path: str, request: bytes = b"") -> bytes | None:
    """Returns the first answer, or None if the call was refused."""
    with Call(address, path) as call:
        call.send(request, is_last=True)
        return next(call.answers(), None)
