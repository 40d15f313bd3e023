"""A client of Kafka's protocol that sends exactly what a test says, in any version.

A call is described by the fields of its request and of its answer, separated by blanks:

    name:type        int8, int16, int32, int64, bool, uuid, string, bytes, [type], or [fields] for an array of structs
    name:type@3      from version 3 on; @0-12 names the last version, too
    name:type@3=-1   the default, which is otherwise 0, empty or false; `null` is None
    name:[fields]=optional   in an answer, one struct or null instead of an array

Requests are keyword arguments and dicts, in which None is null. Answers are dicts with the fields of their version.
"""
import dataclasses
import functools
import gzip
import io
import re
import socket
import ssl
import struct
from collections.abc import Iterator, Sequence
from typing import Any

Fields = dict[str, Any]
NUMBERS = {"int8": ">b", "int16": ">h", "int32": ">i", "int64": ">q", "bool": ">?", "uuid": "16s", "uint16": ">H"}
EMPTY = {"string": "", "bytes": b"", "uuid": bytes(16)}
PATIENCE_S = 60


@dataclasses.dataclass(frozen=True)
class Field:
    name: str
    kind: "str | list[Field]"
    is_array: bool
    versions: range
    default: Any
    is_optional_struct: bool = False


def described(text: str | list[Field]) -> list[Field]:
    if isinstance(text, list):
        return text

    def fields(words: Iterator[str]) -> list[Field]:
        found = []
        for name in words:
            if name == "]":
                break
            kind: str | list[Field] = next(words)
            is_array = kind[0] == "["
            kind = fields(words) if kind == "[" else str(kind).strip("[]")
            first, last, default = re.findall(r";(?:@(\d+)(?:-(\d+))?)?(?:=(\S+))?", next(words))[0]
            empty = [] if is_array else EMPTY.get(str(kind), 0)
            versions = range(int(first or 0), int(last or 99) + 1)
            if default == "optional":
                found.append(Field(name, kind, False, versions, None, is_optional_struct=True))
                continue
            found.append(Field(name, kind, is_array, versions,
                               None if default == "null" else int(default) if default else empty))
        return found

    # Each field becomes the words NAME KIND ;TERMS, and the kind of an array of structs is [ FIELDS ].
    def as_words(found: re.Match[str]) -> str:
        name, kind, terms, array, array_terms = found.groups("")
        return f" {name} {kind} ;{terms} " if name else f" {array} [ " if array else f" ] ;{array_terms} "

    text = re.sub(r"(\w+):(\w+|\[\w+\])([@=][^\s\]]+)?|(\w+):\[|\]([@=][^\s\]]+)?", as_words, text)
    return fields(iter(text.split()))


@dataclasses.dataclass(frozen=True)
class Call:
    key: int
    flexible_from: int
    request: str
    answer: str


def varint(number: int) -> bytes:
    out = bytearray()
    while number >= 0x80:
        out.append(number & 0x7f | 0x80)
        number >>= 7
    return bytes(out) + bytes([number])


def read_varint(source: io.BytesIO) -> int:
    number = shift = 0
    while (byte := source.read(1)[0]) >= 0x80:
        number |= (byte & 0x7f) << shift
        shift += 7
    return number | byte << shift


def read_number(source: io.BytesIO, form: str) -> Any:
    return struct.unpack(form, source.read(struct.calcsize(form)))[0]


@dataclasses.dataclass(frozen=True)
class Wire:
    version: int
    is_flexible: bool

    def length(self, value: Sequence[Any] | None, form: str) -> bytes:
        size = -1 if value is None else len(value)
        return varint(size + 1) if self.is_flexible else struct.pack(form, size)

    def write(self, kind: str | list[Field], value: Any) -> bytes:
        if isinstance(kind, list):
            assert set(value) <= {field.name for field in kind}, value
            pieces = []
            for field in (field for field in kind if self.version in field.versions):
                inner = value.get(field.name, field.default)
                pieces += [self.length(inner, ">i")] if field.is_array else []
                pieces += [self.write(field.kind, one) for one in ((inner or []) if field.is_array else [inner])]
            return b"".join(pieces) + (b"\0" if self.is_flexible else b"")
        if kind in NUMBERS:
            return struct.pack(NUMBERS[kind], value)
        data = value.encode() if isinstance(value, str) else value
        return self.length(data, ">h" if kind == "string" else ">i") + (data or b"")

    def read_length(self, source: io.BytesIO, form: str) -> int:
        return read_varint(source) - 1 if self.is_flexible else int(read_number(source, form))

    def read(self, kind: str | list[Field], source: io.BytesIO) -> Any:
        if isinstance(kind, list):
            found: Fields = {}
            for field in (field for field in kind if self.version in field.versions):
                if not field.is_array:
                    is_null = field.is_optional_struct and read_number(source, ">b") < 0
                    found[field.name] = None if is_null else self.read(field.kind, source)
                    continue
                count = self.read_length(source, ">i")
                found[field.name] = None if count < 0 else [self.read(field.kind, source) for _ in range(count)]
            for _ in range(read_varint(source) if self.is_flexible else 0):
                tag = read_varint(source)
                found.setdefault("tagged", {})[tag] = source.read(read_varint(source))
            return found
        if kind in NUMBERS:
            return read_number(source, NUMBERS[kind])
        size = self.read_length(source, ">h" if kind == "string" else ">i")
        return None if size < 0 else source.read(size).decode() if kind == "string" else source.read(size)


def request(call: Call, version: int, correlation: int = 0, /, **fields: Any) -> bytes:
    """Returns the frame of a request, without its length."""
    wire = Wire(version, version >= call.flexible_from)
    header = struct.pack(">hhih4s", call.key, version, correlation, 4, b"test") + (b"\0" if wire.is_flexible else b"")
    return header + wire.write(described(call.request), fields)


class Connection:
    def __init__(self, port: int, host: str = "127.0.0.1", tls: ssl.SSLContext | None = None) -> None:
        self.socket = socket.create_connection((host, port), timeout=PATIENCE_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls is not None:
            self.socket = tls.wrap_socket(self.socket, server_hostname=host)
        self.input = self.socket.makefile("rb")
        self.sent = 0
        self.awaited: list[tuple[Call, int, int]] = []

    def __enter__(self) -> "Connection":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def send_frame(self, frame: bytes) -> None:
        self.socket.sendall(struct.pack(">i", len(frame)) + frame)

    def receive_frame(self) -> bytes | None:
        """Returns None if the node has closed the connection."""
        try:
            length = self.input.read(4)
        except ConnectionResetError:
            return None
        return self.input.read(struct.unpack(">i", length)[0]) if length else None

    def send(self, call: Call, version: int, /, **fields: Any) -> None:
        self.sent += 1
        self.send_frame(request(call, version, self.sent, **fields))
        if fields.get("acks") != 0:
            self.awaited.append((call, version, self.sent))

    def receive(self) -> Fields:
        """Returns the answer to the oldest request that has none yet."""
        call, version, correlation = self.awaited.pop(0)
        frame = self.receive_frame()
        if frame is None:
            raise ConnectionError("the node has closed the connection")
        source, wire = io.BytesIO(frame), Wire(version, version >= call.flexible_from)
        assert read_number(source, ">i") == correlation
        assert not wire.is_flexible or call.key == API_VERSIONS.key or read_varint(source) == 0
        answer: Fields = wire.read(described(call.answer), source)
        assert source.read() == b"", "the answer goes on behind its last field"
        return answer

    def ask(self, call: Call, version: int, /, **fields: Any) -> Fields:
        self.send(call, version, **fields)
        return self.receive()


API_VERSIONS = Call(18, 3, "software:string@3 software_version:string@3 cluster:string@5=null node:int32@5=-1",
                    "error:int16 calls:[key:int16 first:int16 last:int16] throttle:int32@1")
METADATA = Call(3, 9, """
    topics:[id:uuid@10 name:string] may_make:bool@4 cluster_rights:bool@8-10 topic_rights:bool@8""", """
    throttle:int32@3 brokers:[id:int32 host:string port:int32 rack:string@1] cluster:string@2 controller:int32@1
    topics:[error:int16 name:string id:uuid@10 is_internal:bool@1
            parts:[error:int16 index:int32 leader:int32 epoch:int32@7 replicas:[int32] in_sync:[int32]
                   offline:[int32]@5]
            rights:int32@8]
    rights:int32@8-10""")
PRODUCE = Call(0, 9, """
    transaction:string@3=null acks:int16=-1 timeout_ms:int32=30000
    topics:[name:string parts:[index:int32 records:bytes]]""", """
    topics:[name:string parts:[index:int32 error:int16 offset:int64 append_time:int64@2 first:int64@5
                               record_errors:[index:int32 message:string]@8 message:string@8]]
    throttle:int32@1""")
FETCH = Call(1, 12, """
    replica:int32=-1 max_wait_ms:int32 min_bytes:int32=1 max_bytes:int32@3=50000000 isolation:int8@4
    session:int32@7 session_epoch:int32@7=-1
    topics:[name:string@0-12 id:uuid@13
            parts:[index:int32 epoch:int32@9=-1 offset:int64 last_epoch:int32@12=-1 first:int64@5=-1
                   max_bytes:int32=1048576]]
    forgotten:[name:string@7-12 id:uuid@13 parts:[int32]]@7 rack:string@11""", """
    throttle:int32@1 error:int16@7 session:int32@7
    topics:[name:string@0-12 id:uuid@13
            parts:[index:int32 error:int16 next:int64 stable:int64@4 first:int64@5
                   aborted:[producer:int64 offset:int64]@4 preferred:int32@11 records:bytes]]""")
LIST_OFFSETS = Call(2, 6, """
    replica:int32=-1 isolation:int8@2
    topics:[name:string parts:[index:int32 epoch:int32@4=-1 time:int64 count:int32@0-0=1]]""", """
    throttle:int32@2
    topics:[name:string parts:[index:int32 error:int16 offsets:[int64]@0-0 time:int64@1 offset:int64@1
                               epoch:int32@4]]""")
INIT_PRODUCER_ID = Call(22, 2, "transaction:string=null timeout_ms:int32 producer:int64@3=-1 epoch:int16@3=-1",
                        "throttle:int32 error:int16 producer:int64 epoch:int16")


def crc_of_byte(byte: int) -> int:
    for _ in range(8):
        byte = byte >> 1 ^ (0x82f63b78 if byte & 1 else 0)
    return byte


CRC_TABLE = [crc_of_byte(byte) for byte in range(256)]


# Python needs a tenth of a second for each megabyte, and tests send and fetch the same large batches many times.
@functools.lru_cache(maxsize=256)
def crc32c(data: bytes) -> int:
    crc = 0xffffffff
    for byte in data:
        crc = CRC_TABLE[(crc ^ byte) & 0xff] ^ crc >> 8
    return crc ^ 0xffffffff


def batch(values: Sequence[bytes | None], producer: int = -1, epoch: int = -1, sequence: int = -1, time_ms: int = 0,
          attributes: int = 0, offsets: Sequence[int] = (), keys: Sequence[bytes | None] = ()) -> bytes:
    """Returns a record batch. `offsets` are for a faulty one."""
    def sized(data: bytes | None) -> bytes:
        return b"\1" if data is None else varint(2 * len(data)) + data
    records = [b"\0\0" + varint(2 * number) + sized(key) + sized(value) + b"\0"
               for number, key, value in zip(offsets or range(len(values)), keys or [None] * len(values), values)]
    count = len(values)
    checked = struct.pack(">hiqqqhii", attributes, count - 1, time_ms, time_ms, producer, epoch, sequence, count)
    checked += b"".join(varint(2 * len(record)) + record for record in records)
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked


def with_gzip(plain: bytes, packed: bytes | None = None) -> bytes:
    """Returns the batch `plain` with its messages compressed, or with `packed` in their place."""
    checked = b"\0\1" + plain[23:61] + (packed or gzip.compress(plain[61:]))
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked


def messages_in(batches: bytes) -> list[tuple[int, bytes]]:
    """Returns the offset and the value of each message in batches without compression, and checks their sums."""
    found = []
    while batches:
        offset, length, _, magic, crc = struct.unpack_from(">qiibI", batches)
        one, batches = batches[:12 + length], batches[12 + length:]
        assert (magic, crc) == (2, crc32c(one[21:]))
        source = io.BytesIO(one[57:])
        for _ in range(read_number(source, ">i")):
            record = io.BytesIO(source.read(read_varint(source) // 2)[1:])
            read_varint(record)  # the time
            number = read_varint(record) // 2
            record.read(read_varint(record) // 2)  # the key
            found.append((offset + number, record.read(read_varint(record) // 2)))
    return found
