"""Reading back: from the end, from a time, on a terminal; and text files as people save them."""
import codecs
import json
import pathlib

import watch_test
from case import ClusterTest, SharedClusterTest, thorough
from harness import packets
from harness.curl import curl
from harness.waiting import until
from kafka_timestamps_test import bytes_read_by


class Reading(SharedClusterTest):
    def store(self, *messages):
        for message in messages:
            self.append(self.leader, message)

    def read_by_http(self, query, node=None):
        reply = curl(node or self.followers[0], f"/v1/messages?{query}")
        self.assertEqual(200, reply.status, reply.body)
        return [json.loads(line) for line in reply.body.splitlines()]

    def tail(self, *flags, at=None):
        done = self.cluster.ctl("tail", *flags, at=at or self.followers[0])
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout

    def test_begins_a_few_messages_before_the_end(self):
        self.store(*(f"message {number}" for number in range(12)))
        expected = [f"message {number}" for number in range(2, 12)]
        self.assertEqual("\n".join(expected) + "\n", self.tail("--from", "-10").decode())
        self.assertEqual(expected, [line["message"] for line in self.read_by_http("offset=-10")])
        self.assertEqual([], self.read_by_http("offset=latest"))
        self.assertEqual(b"", self.tail("--from", "latest"))

    def test_from_the_end_on_shows_only_what_comes(self):
        self.store("before")
        with packets.Connection(self.followers[0].address) as connection:
            connection.send({"type": "tail", "from": "end", "follow": True})
            place = connection.receive()
            self.assertEqual((0, self.begin + 1), (place["count"], place["next"]))
            self.store("after")
            until(lambda: connection.receive()["count"] == 1, "the message comes")

    def test_begins_at_a_time(self):
        self.store("old")
        old = self.read_by_http(f"offset={self.begin}")[0]["time"]

        def is_younger():
            offset = self.append(self.leader, "young")
            return self.read_by_http(f"offset={offset}&limit=1")[0]["time"] > old
        until(is_younger, "a message has a later time")
        young = self.read_by_http("offset=-1")[0]
        for node in self.cluster.nodes:
            found = self.read_by_http(f"since={young['time']}", node)
            self.assertEqual(young["time"], found[0]["time"])
            self.assertEqual(young, found[-1])
        self.assertEqual(self.begin, self.read_by_http(f"since={old}&limit=1")[0]["offset"])
        self.assertIn(b"old\n", self.tail("--since", "1h"))
        self.assertEqual([], self.read_by_http("since=2099-01-01"))

    def test_by_a_name_that_was_typed_wrong_is_refused(self):
        reply = curl(self.leader, "/v1/messages?ofset=10")
        self.assertEqual((400, "did you mean offset?"), (reply.status, reply.json()["hint"]))

    def test_on_a_terminal_shows_control_characters_and_obeys_none(self):
        message = "\x1b]0;taken\x07 \x9b2J\r\x7f\ttwo\nlines é"
        self.store(message)
        program, at = self.cluster.program("bellwetherctl"), ("--clusterip", self.leader.address)
        flags = ("--from", str(self.begin))
        screen = watch_test.OnTerminal(self, program, "tail", *flags, *at)
        self.assertEqual(0, screen.ends())
        self.assertEqual("\\x1B]0;taken\\x07 \\xC2\\x9B2J\\x0D\\x7F\\x09two\\nlines é\r\n", screen.shown.decode())
        screen = watch_test.OnTerminal(self, program, "tail", "--json", *flags, *at)
        self.assertEqual(0, screen.ends())
        self.assertEqual(message, json.loads(screen.shown)["message"])
        for control in ("\x1b", "\x9b", "\x7f"):
            self.assertNotIn(control, screen.shown.decode())
        self.assertEqual(message.encode() + b"\n", self.tail(*flags))


@thorough("writes several segments")
class ReadingALongLog(ClusterTest):
    def test_from_a_time_on_reads_a_small_part_of_it(self):
        self.cluster.start(1)
        node = self.cluster.wait_for_leader()
        batch = packets.pack([b"x" * 10_000] * 400)
        with packets.Connection(node.address) as connection:
            for _ in range(80):  # five segments
                self.assertEqual("appended", connection.request({"type": "append", "count": 400}, batch)["type"])

        def bytes_read(query):
            """The whole log is not to be kept in memory here: curl prints the status alone."""
            before = bytes_read_by(node)
            self.assertEqual(200, curl(node, f"/v1/messages?{query}", "--output", "/dev/null", "--write-out",
                                       "HTTP/1.1 %{http_code}\r\n\r\n").status)
            return bytes_read_by(node) - before
        whole = bytes_read("offset=0")
        for offset in (0, 15_000, 31_999):
            moment = json.loads(curl(node, f"/v1/messages?offset={offset}&limit=1").body)["time"]
            found = json.loads(curl(node, f"/v1/messages?since={moment}&limit=1").body)
            self.assertEqual(moment, found["time"])
            self.assertLess(5 * bytes_read(f"since={moment}&limit=1"), whole, offset)


class TextFiles(SharedClusterTest):
    size = 1

    def file(self, name, contents):
        path = pathlib.Path(self.cluster.directory) / name
        path.write_bytes(contents)
        return path

    def test_are_stored_the_same_in_each_way(self):
        """As Windows saves them: a byte order mark, CR LF, and no line end behind the last line."""
        path = self.file("windows.txt", codecs.BOM_UTF8 + "one\r\ntwo ü\r\nthree".encode())
        ways = {"append --file": lambda: self.cluster.ctl("append", "--file", str(path)).returncode,
                "append -": lambda: self.cluster.ctl("append", "-", stdin=path.read_bytes()).returncode,
                "HTTP": lambda: curl(self.leader, "/v1/messages?lines", "--data-binary", f"@{path}").status - 200}
        for way, send in ways.items():
            with self.subTest(way):
                begin = self.leader.status()["next_offset"]
                self.assertEqual(0, send())
                self.assertEqual([b"one", "two ü".encode(), b"three"], packets.tail(self.leader.address, begin))

    def test_in_utf16_are_refused_by_name(self):
        path = self.file("utf16.txt", "one\r\ntwo\r\n".encode("utf-16"))
        done = self.cluster.ctl("append", "--file", str(path))
        self.assertEqual(1, done.returncode)
        self.assertIn(b"UTF-16", done.stderr)
        reply = curl(self.leader, "/v1/messages?lines", "--data-binary", f"@{path}")
        self.assertEqual(415, reply.status)
        self.assertIn("UTF-16", reply.json()["message"])
        self.assertEqual(self.begin, self.leader.status()["next_offset"])

    def test_in_a_form_get_the_call_that_sends_them(self):
        path = self.file("app.log", b"one\ntwo\n")
        reply = curl(self.leader, "/v1/messages", "-F", f"file=@{path}")
        self.assertEqual(415, reply.status)
        call = f"curl --data-binary @FILE 'http://{self.leader.address}/v1/messages?lines'"
        self.assertIn(call, reply.json()["hint"])
        self.assertEqual(self.begin, self.leader.status()["next_offset"])
