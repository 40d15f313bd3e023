"""Logs with names and their readers, by HTTP and by the packet `read` (docs/topics.md)."""
import contextlib
import gzip
import http.client
import json
import pathlib
import re
import struct
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import small_kafka
from case import ClusterTest, SharedClusterTest
from harness import packets, processes
from harness.cluster import Node
from harness.waiting import until

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs" / "topics.md"
EVENTS = {"Accept": "text/event-stream"}
# The part, the offset and the value of a message.
Read = tuple[int, int, str]


@contextlib.contextmanager
def opened(node: Node, method: str, path: str, body: Any = None,
           headers: dict[str, str] | None = None) -> Iterator[http.client.HTTPResponse]:
    """A body that is no bytes is sent as JSON."""
    with contextlib.closing(http.client.HTTPConnection(node.address, timeout=60)) as connection:
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        connection.request(method, path, data, headers or {})
        with connection.getresponse() as answer:
            yield answer


def call(node: Node, method: str, path: str, body: Any = None, status: int = 200, **headers: str) -> Any:
    with opened(node, method, path, body, {name.replace("_", "-"): text for name, text in headers.items()}) as answer:
        text = answer.read()
    assert answer.status == status, (method, path, answer.status, text)
    return json.loads(text)


def listings(node: Node) -> list[Any]:
    """Leaves out the disk usage, which a member reports some seconds late."""
    topics = [topic | {"live_bytes": 0, "disk_bytes": 0} for topic in call(node, "GET", "/v1/topics")["topics"]]
    return [topics, call(node, "GET", "/v1/groups")]


def lines(node: Node, path: str) -> list[Any]:
    with opened(node, "GET", path) as answer:
        assert answer.status == 200, answer.read()
        return [json.loads(line) for line in answer.read().splitlines()]


def read(node: Node, log: str, query: str = "") -> list[Read]:
    return [(one["partition"], one["offset"], one["message"])
            for one in lines(node, f"/v1/topics/{log}/messages?{query}")]


def post(node: Node, log: str, text: str, query: str = "", **headers: str) -> Read:
    answer = call(node, "POST", f"/v1/topics/{log}/messages?{query}", text.encode(), 200, **headers)
    return answer["partition"], answer["offset"], text


def next_event(stream: http.client.HTTPResponse) -> dict[str, str]:
    """Returns the fields of the next event that has data."""
    fields: dict[str, str] = {}
    while (line := stream.readline().decode()) != "\n" or "data" not in fields:
        assert line, "the stream has ended"
        name, _, value = line.rstrip("\n").partition(": ")
        fields[name] = value
    return fields


def value_of_detailed(message: bytes) -> bytes:
    """Goes through the fields as docs/internals/protocol.md lists them."""
    def behind_text(at: int) -> int:
        return at + 4 + int(struct.unpack_from("<I", message, at)[0])
    at = 9 if message[0] & 1 else 1
    at = behind_text(at) if message[0] & 2 else at
    assert message[at:at + 4] == bytes(4) and message[0] & 4, "these tests send no headers, and always a value"
    return message[at + 8:]


def in_packet(packet: dict[str, Any]) -> list[Read]:
    messages = iter(packets.unpack(packet["body"]))
    return [(run["part"], run["offset"] + number, (value_of_detailed(one) if run.get("detailed") else one).decode())
            for run in packet["runs"] for number, one in zip(range(run["count"]), messages)]


def read_by_packets(node: Node, **request: Any) -> tuple[list[Read], dict[str, Any]]:
    """Returns the messages, and the last packet."""
    found: list[Read] = []
    with packets.Connection(node.address) as connection:
        packet = connection.request({"type": "read", **request})
        while packet["type"] != "error" and "end" not in packet:
            found += in_packet(packet) if packet["type"] == "log-messages" else []
            packet = connection.receive()
    return found, packet


class NamedLogs(SharedClusterTest):
    def test_show_the_same_at_every_member_and_from_every_place(self) -> None:
        nodes = self.cluster.nodes
        made = call(nodes[1], "PUT", "/v1/topics/same", {"partitions": 3})
        keyed = [post(nodes[number % 3], "same", f"keyed {number}", f"key=key-{number}") for number in range(5)]
        # These are the parts that the partitioner of kafka-python chooses for the keys.
        self.assertEqual([1, 0, 2, 2, 0], [part for part, _, _ in keyed])
        in_turn = [post(nodes[number % 3], "same", f"in turn {number}") for number in range(6)]
        self.assertEqual({0, 1, 2}, {part for part, _, _ in in_turn})
        sent = keyed + in_turn
        for node in nodes:
            self.assertEqual(sent, read(node, "same"))
            self.assertEqual(sent, read_by_packets(node, log="same")[0])
            self.assertEqual([one for one in sent if one[0] == 2][1:], read(node, "same", "partition=2&offset=1"))
            self.assertEqual(sent[-4:], read(node, "same", "offset=-4"))
            self.assertEqual(sent, read(node, "same", "since=1h"))
            self.assertEqual([], read(node, "same", "offset=latest"))
        front, place = read_by_packets(nodes[0], log="same", limit=4)
        self.assertEqual((made["id"], "limit"), (place["log_id"], place["end"]))
        self.assertEqual(sent, front + read_by_packets(nodes[2], log="same", offsets=place["next"])[0])
        self.assertEqual(sent[4:], read(nodes[1], "same", "offset=" + ",".join(map(str, place["next"]))))
        first = lines(nodes[2], "/v1/topics/same/messages?limit=1")[0]
        self.assertEqual("key-0", first["key"])
        listed = next(log for log in call(nodes[2], "GET", "/v1/topics")["topics"] if log["name"] == "same")
        self.assertEqual((3, 11, first["time"]), (listed["partitions"], listed["messages"], listed["oldest"]))

    def test_store_a_named_append_once_in_each_log(self) -> None:
        call(self.leader, "PUT", "/v1/topics/once", {"partitions": 3})
        answers = {post(node, "once", "hello", Idempotency_Key="17") for node in self.cluster.nodes}
        post(self.leader, "once-more", "hello", Idempotency_Key="17")
        self.assertEqual(list(answers), read(self.leader, "once"))
        self.assertEqual([(0, 0, "hello")], read(self.leader, "once-more"))

    def test_messages_has_the_same_bytes_at_the_same_offsets_by_every_way_of_reading(self) -> None:
        node = self.followers[0]
        self.append(self.leader, "plain")
        post(node, "beside", "of another log")
        call(node, "POST", "/v1/topics/messages/messages?key=k%FF&lines", b"one\ntwo")
        call(node, "POST", "/v1/messages", b"last")
        values = ["plain", "one", "two", "last"]
        wanted = [(0, self.begin + number, value) for number, value in enumerate(values)]
        self.assertEqual(wanted, read(node, "messages", f"offset={self.begin}"))
        self.assertEqual(wanted, read_by_packets(node, log="messages", offsets=[self.begin])[0])
        self.assertEqual(values, [value.decode() for value in packets.tail(node.address, self.begin)])
        shown = [{name: value for name, value in line.items() if name != "time"}
                 for line in lines(node, f"/v1/messages?offset={self.begin}")]
        keys: list[dict[str, str]] = [{}, {"key_base64": "a/8="}, {"key_base64": "a/8="}, {}]
        self.assertEqual([{"offset": at, "message": value, **key} for (_, at, value), key in zip(wanted, keys)], shown)

    def test_show_a_compressed_batch_of_kafka_one_by_one(self) -> None:
        values = [b"%d " % number * 20 for number in range(5_000)]
        plain = small_kafka.batch(values, time_ms=1_500, attributes=1)
        checked = plain[21:61] + gzip.compress(plain[61:])
        batch = struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, small_kafka.crc32c(checked)) + checked
        call(self.leader, "PUT", "/v1/topics/packed")
        with small_kafka.Connection(self.leader.port) as kafka:
            kafka.ask(small_kafka.PRODUCE, 7, topics=[{"name": "packed", "parts": [{"index": 0, "records": batch}]}])
        wanted = [(0, offset, value.decode()) for offset, value in enumerate(values)]
        self.assertEqual(wanted[7:], read(self.followers[0], "packed", "offset=7"))
        self.assertEqual(wanted, read_by_packets(self.followers[1], log="packed")[0])
        last = lines(self.leader, "/v1/topics/packed/messages?offset=-1")
        self.assertEqual([(4_999, "1970-01-01T00:00:01.500Z")], [(one["offset"], one["own_time"]) for one in last])

    def test_tell_a_follower_of_new_parts_and_of_the_removal(self) -> None:
        old = call(self.leader, "PUT", "/v1/topics/brief")["id"]
        with opened(self.followers[0], "GET", "/v1/topics/brief/messages", headers=EVENTS) as stream:
            post(self.leader, "brief", "first")
            self.assertEqual(f"0@{old}", next_event(stream)["id"])
            call(self.followers[1], "PUT", "/v1/topics/brief", {"partitions": 3})
            post(self.leader, "brief", "second", "partition=2")
            self.assertEqual(f"0,-1,0@{old}", next_event(stream)["id"])
            call(self.leader, "PUT", "/v1/groups/of-brief/brief", {"offset": "latest"})
            call(self.followers[1], "DELETE", "/v1/topics/brief")
            last = next_event(stream)
        self.assertEqual(("error", "no-log"), (last["event"], json.loads(last["data"])["code"]))
        self.assertEqual((0, 0, "anew"), post(self.leader, "brief", "anew"))
        self.assertEqual([(0, 0, "anew")], read(self.leader, "brief", "group=of-brief"))
        call(self.leader, "GET", "/v1/topics/brief/messages", status=404, Last_Event_ID=f"0@{old}", **EVENTS)
        call(self.leader, "PUT", "/v1/groups/of-brief/brief", {"offset": 1, "topic_id": old}, 404)

    def test_tell_who_asks_for_what_their_retention_has_dropped(self) -> None:
        post(self.leader, "short", "old")
        call(self.leader, "PUT", "/v1/groups/late/short", {"offset": 0})
        self.assertEqual(1, call(self.leader, "PUT", "/v1/topics/short", {"retention": "1ms"})["retention_ms"])
        until(lambda: call(self.followers[0], "GET", "/v1/topics/short")["messages"] == 0, "the message is dropped")
        self.assertIsNone(call(self.leader, "PUT", "/v1/topics/short", {"retention": None})["retention_ms"])
        new = post(self.leader, "short", "new")
        for query in ("offset=0", "group=late&follow=true"):
            gone = call(self.leader, "GET", f"/v1/topics/short/messages?{query}", status=410)
            self.assertEqual(1, gone["first_offset"])
        call(self.leader, "PUT", "/v1/groups/late/short", {"offset": "earliest"})
        self.assertEqual([[new], [new]], [read(self.followers[1], "short", query) for query in ("", "group=late")])

    def test_refuse_what_is_wrong_and_change_nothing(self) -> None:
        node = self.followers[0]
        call(node, "PUT", "/v1/topics/strict", {"partitions": 2})
        sent = [post(node, "strict", "one", "partition=1")]
        call(node, "PUT", "/v1/groups/careful/strict", {"partition": 1, "offset": 1})
        before = listings(node)
        messages, reader = "/v1/topics/strict/messages", "/v1/groups/careful/strict"
        wrong: list[tuple[str, str, Any, int, str]] = [
            ("GET", "/v1/topics/strcit/messages?follow=true", None, 404, "did you mean strict?"),
            ("GET", "/v1/topics/strcit", None, 404, "did you mean strict?"),
            ("DELETE", "/v1/topics/strcit", None, 404, "did you mean strict?"),
            ("PUT", "/v1/groups/careful/strcit", {"offset": 0}, 404, "did you mean strict?"),
            ("POST", "/v1/topics/a%2Fb/messages", b"x", 400, "1 to 249 letters"),
            ("POST", f"{messages}?partition=2", b"x", 404, "part"),
            ("POST", f"{messages}?partiton=1", b"x", 400, "did you mean partition?"),
            ("POST", f"{messages}?lines&key={'k' * 4_000}", b"x\n" * 3_000, 413, "each with the key"),
            ("GET", f"{messages}?partition=2", None, 404, "its partitions are 0 to 1"),
            ("GET", f"{messages}?offset=1", None, 400, "each has offsets of its own"),
            ("GET", f"{messages}?offset=0,0,0", None, 400, "more offsets than partitions"),
            ("PUT", "/v1/topics/strict", {"partitions": 1}, 409, "partitions"),
            ("PUT", "/v1/topics/strict", b"[" * 16_000, 400, "not an object"),
            ("PUT", "/v1/topics/messages", {"partitions": 2}, 400, "messages"),
            ("DELETE", "/v1/topics/messages", None, 400, "messages"),
            ("PUT", reader, {"offset": [0, 0]}, 409, "is at 1 in partition 1"),
            ("PUT", reader, {"offset": [0, 2]}, 400, "beyond the end of partition 1"),
            ("PUT", reader, {"offset": 1}, 400, "one offset for each part"),
            ("GET", "/v1/groups/nobody", None, 404, "no group nobody"),
            ("DELETE", "/v1/groups/nobody", None, 404, "no group nobody"),
        ]
        for method, path, body, status, words in wrong:
            with self.subTest(f"{method} {path[:60]}"):
                self.assertIn(words, json.dumps(call(node, method, path, body, status)))
        for log, query, status in (("strcit", "", 404), ("strcit", "follow=true", 404), ("strict", "partition=2", 404),
                                   ("strict", "", 200), ("strict", "follow=true", 200)):
            with opened(node, "HEAD", f"/v1/topics/{log}/messages?{query}") as answer:
                self.assertEqual(status, answer.status, (log, query))
        self.assert_error("no-log", read_by_packets(node, log="strcit")[1])
        self.assert_error("bad-packet", read_by_packets(node, log="..")[1])
        self.assertEqual(before, listings(node))
        self.assertEqual(sent, read(node, "strict"))


class NamedLogsAndDeath(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.cluster.start(3)
        self.leader = self.cluster.wait_until_whole(3)
        self.other = next(node for node in self.cluster.nodes if node is not self.leader)
        call(self.other, "PUT", "/v1/topics/orders", {"partitions": 3})

    def post_once(self, text: str) -> Read:
        def stored() -> Read | None:
            with contextlib.suppress(AssertionError):
                return post(self.other, "orders", text, Idempotency_Key=text)
            return None
        found: Read = until(stored, f"{text} is stored")
        return found

    def start_worker(self, node: Node) -> "subprocess.Popen[bytes]":
        [program] = re.findall(r"^```python\n(.+?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)
        worker: "subprocess.Popen[bytes]" = processes.start([sys.executable, "-c", program, f"http://{node.address}"],
                                                            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(worker.communicate)
        self.addCleanup(processes.kill, worker)
        return worker

    def test_readers_go_on_at_another_member_when_the_leader_is_killed(self) -> None:
        sent = [self.post_once(f"order {number}") for number in range(12)]
        with opened(self.leader, "GET", "/v1/topics/orders/messages", headers=EVENTS) as stream:
            events = [next_event(stream) for _ in range(5)]
        first = self.start_worker(self.leader)
        assert first.stdout is not None
        handled = [first.stdout.readline() for _ in range(5)]
        first.kill()
        handled += first.stdout.readlines()
        self.leader.kill()

        resumed = {"Last-Event-ID": events[-1]["id"], **EVENTS}
        with opened(self.other, "GET", "/v1/topics/orders/messages", headers=resumed) as stream:
            sent += [self.post_once(f"order {number}") for number in range(12, 20)]
            events += [next_event(stream) for _ in range(15)]
        seen = [json.loads(event["data"]) for event in events]
        self.assertEqual(sent, [(one["partition"], one["offset"], one["message"]) for one in seen])

        # The worker of the page may handle its last message again, and no other.
        second = self.start_worker(self.other)
        assert second.stdout is not None
        until(lambda: call(self.other, "GET", "/v1/groups/billing")["lag"] == 0, "the worker has handled all")
        second.kill()
        again = second.stdout.readlines()
        handled += again[1:] if again[0] == handled[-1] else again
        self.assertEqual([f"{text}\n".encode() for _, _, text in sent], handled)

        self.leader.start()
        self.cluster.wait_until_whole(3)
        self.assertEqual(sent, read(self.leader, "orders"))
        self.assertEqual([], read(self.leader, "orders", "group=billing"))
