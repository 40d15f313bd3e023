"""What the tests of timers have in common (docs/internals/timers.md)."""
import json
import struct
import time
from collections.abc import Sequence
from typing import Any

from harness.cluster import Cluster, Node
from harness.waiting import until
from log_calls_test import call, lines
from small_kafka import PRODUCE, Connection, Fields, crc32c, varint

# A record has a key, a value and headers.
Record = tuple[bytes | None, bytes | None, dict[str, bytes]]
HOUR_MS = 3_600_000


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def timer(timer_id: str, due_ms: int, value: bytes | None = None) -> Record:
    return timer_id.encode(), timer_id.encode() if value is None else value, {"bellwether-at": b"%d" % due_ms}


def tombstone(timer_id: str) -> Record:
    return timer_id.encode(), None, {}


def batch_of(records: Sequence[Record], producer: int = -1, epoch: int = -1, sequence: int = -1,
             attributes: int = 0) -> bytes:
    def sized(data: bytes | None) -> bytes:
        return b"\1" if data is None else varint(2 * len(data)) + data
    count = len(records)
    checked = struct.pack(">hiqqqhii", attributes, count - 1, 0, 0, producer, epoch, sequence, count) + b"".join(
        sized(b"\0\0" + varint(2 * number) + sized(key) + sized(value) + varint(2 * len(headers))
              + b"".join(sized(name.encode()) + sized(text) for name, text in headers.items()))
        for number, (key, value, headers) in enumerate(records))
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked


def produce(kafka: Connection, topic: str, records: bytes, **fields: Any) -> Fields:
    """Returns the partition's response."""
    topics = [{"name": topic, "parts": [{"index": 0, "records": records}]}]
    partition: Fields = kafka.ask(PRODUCE, 12, topics=topics, **fields)["topics"][0]["parts"][0]
    return partition


def run_ctl(cluster: Cluster, *words: object, status: int = 0, at: Node | None = None, stdin: bytes = b"") -> str:
    """Returns stdout and stderr together."""
    done = cluster.ctl(*map(str, words), at=at, stdin=stdin)
    assert done.returncode == status, done
    return str((done.stdout + done.stderr).decode())


def jobs_in(node: Node, topic: str) -> list[Any]:
    return lines(node, f"/v1/topics/{topic}/messages")


def values_in(node: Node, topic: str) -> list[str]:
    return [job["message"] for job in jobs_in(node, topic)]


def wait_for_pending(leader: Node, topic: str, count: int) -> None:
    def has_count() -> bool:
        timers = call(leader, "GET", f"/v1/topics/{topic}.timers?brief")["timers"]
        return timers is not None and timers["pending"] == count
    until(has_count, f"{count} timers of {topic} are pending")


def values_so_far(node: Node, topic: str) -> list[str]:
    """Returns the jobs of all timers that are due by now, since those fire before one that is set now."""
    last = f"last {time.monotonic_ns()}"
    call(node, "POST", f"/v1/topics/{topic}/timers?delay=0s", last.encode())
    until(lambda: last in values_in(node, topic), "the last timer has fired")
    return [value for value in values_in(node, topic) if not value.startswith("last ")]


def json_of(text: str) -> Any:
    return json.loads(text.splitlines()[0])
