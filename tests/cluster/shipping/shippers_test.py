"""What log shippers send over HTTP, header by header, and what becomes of it. The programs are not in Debian: these are their requests as
their sources make them."""
import gzip
import json
import pathlib
import re
import subprocess

from case import SharedClusterTest
from harness import packets
from harness.curl import curl

LINES = b'{"message":"one","level":"info"}\n{"message":"two"}\n'


def request(path, headers, body, method="POST"):
    head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    return f"{method} {path} HTTP/1.1\r\n{head}Content-Length: {len(body)}\r\n\r\n".encode() + body


class Shippers(SharedClusterTest):
    size = 2

    def setUp(self):
        super().setUp()
        self.node = self.followers[0]

    def stored(self):
        return [json.loads(line)["message"].encode() + b"\n"
                for line in curl(self.leader, f"/v1/messages?offset={self.begin}").body.splitlines()]

    def answer_to(self, data):
        with packets.Connection(self.node.address) as connection:
            connection.send_raw(data.replace(b"HTTP/1.1\r\n", b"HTTP/1.1\r\nConnection: close\r\n", 1))
            return connection.read_to_end()

    def test_have_each_line_stored_as_a_message(self):
        host = self.node.address
        sent = (
            # Vector 0.4x, http sink: newline_delimited framing of json, with and without compression.
            ("/v1/messages", {"content-type": "application/x-ndjson", "user-agent": "Vector/0.43.1", "accept-encoding": "identity",
                              "host": host}, LINES),
            ("/v1/messages", {"content-type": "application/x-ndjson", "content-encoding": "gzip", "user-agent": "Vector/0.43.1",
                              "accept-encoding": "identity", "host": host}, gzip.compress(LINES)),
            # Fluent Bit, http output, json_lines: before and since its type of lines.
            ("/v1/messages?lines", {"Host": host, "Content-Type": "application/json", "User-Agent": "Fluent-Bit"}, LINES),
            ("/v1/messages?lines", {"Host": host, "Content-Type": "application/json", "User-Agent": "Fluent-Bit",
                                    "Content-Encoding": "gzip"}, gzip.compress(LINES)),
            ("/v1/messages", {"Host": host, "Content-Type": "application/x-ndjson", "User-Agent": "Fluent-Bit"}, LINES),
            # Fluentd, out_http.
            ("/v1/messages", {"Accept-Encoding": "gzip;q=1.0,deflate;q=0.6,identity;q=0.3", "Accept": "*/*", "User-Agent": "Ruby",
                              "Content-Type": "application/x-ndjson", "Host": host}, LINES),
        )
        for number, (path, headers, body) in enumerate(sent):
            with self.subTest(headers):
                answer = self.answer_to(request(path, headers, body))
                self.assertEqual(b"HTTP/1.1 200 OK", answer[:15], answer)
                self.assertTrue(answer.endswith(b'{"offset":%d,"count":2}\n' % (self.begin + 2 * number)), answer)
        self.assertEqual(LINES.splitlines(keepends=True) * len(sent), self.stored())

    def test_have_room_for_the_largest_batch_of_vector_as_it_is_documented(self):
        """By default Vector sends up to 10 MB, and drops what gets 413. It does not count the bytes that JSON's escapes add."""
        page = (pathlib.Path(__file__).resolve().parents[3] / "docs" / "shippers.md").read_text()
        line = json.dumps({"message": '"' * 1000}, separators=(",", ":")).encode() + b"\n"
        count = int(re.search(r"batch.max_bytes = (\d+)", page)[1]) // (len(line) - line.count(b"\\"))
        headers = {"host": self.node.address, "content-type": "application/x-ndjson", "content-encoding": "gzip"}
        answer = self.answer_to(request("/v1/messages", headers, gzip.compress(line * count)))
        self.assertTrue(answer.endswith(b'"count":%d}\n' % count), answer)

    def test_that_put_a_file_by_curl_have_its_lines_stored(self):
        done = subprocess.run(["curl", "--silent", "--show-error", "--max-time", "30", "-T", "-",
                               f"http://{self.node.address}/v1/messages?lines"], input=LINES, capture_output=True, check=True,
                              timeout=60)
        self.assertEqual({"offset": self.begin, "count": 2}, json.loads(done.stdout))
        self.assertEqual(LINES.splitlines(keepends=True), self.stored())

    def test_that_ask_for_gzip_read_the_same_compressed(self):
        self.assertEqual(200, curl(self.node, "/v1/messages?lines", "--data-binary", "@-", stdin=b"line of a log\n" * 20_000).status)
        for path in ("/v1/messages", "/v1/openapi.json"):
            plain = curl(self.node, path)
            packed = curl(self.node, path, "-H", "Accept-Encoding: gzip")
            self.assertEqual("gzip", packed.headers["content-encoding"])
            self.assertNotIn("content-encoding", plain.headers)
            for reply in (plain, packed):
                self.assertIn("Accept-Encoding", reply.headers["vary"])
            self.assertEqual(plain.body, gzip.decompress(packed.body))
            self.assertLess(len(packed.body), len(plain.body) / 3)

    def test_that_follow_compressed_get_each_piece_at_once(self):
        follower = subprocess.Popen(["curl", "--silent", "--no-buffer", "--compressed",
                                     f"http://{self.node.address}/v1/messages?follow&offset={self.begin}"], stdout=subprocess.PIPE)
        self.addCleanup(follower.stdout.close)
        self.addCleanup(follower.wait)
        self.addCleanup(follower.kill)
        for number in range(3):
            self.assertEqual(200, curl(self.leader, "/v1/messages", "-d", f"message {number}").status)
            self.assertEqual(f"message {number}", json.loads(follower.stdout.readline())["message"])
