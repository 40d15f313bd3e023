"""HTTP that is wrong, slow, without end or without a reader, at a cluster under load: each attack gets its documented answer
(docs/limits.md), and takes nothing from the others.

What ends a silent session takes 60 s and more: the tests of src/api/http play that with shorter times.
"""
import contextlib
import re
import socket
import time

from siege import LongSiege, Siege

HOST = b"Host: x\r\n"
GET = b"GET /v1/leader HTTP/1.1\r\n" + HOST
POST = b"POST /v1/messages HTTP/1.1\r\n" + HOST
FOREIGN = POST + b"Origin: http://elsewhere.example\r\n"
CHUNKED = b"Transfer-Encoding: chunked\r\n\r\n"
HEALTH = b"GET /healthz HTTP/1.1\r\n" + HOST + b"\r\n"
BODY_BYTES_MAX = 8388604

# name, what is sent, the status, and whether the session ends with it
WRONG = [
    ("a method of no protocol", b"BREW /v1/leader HTTP/1.1\r\n" + HOST + b"\r\n", 501, True),
    ("a method in lower case behind one that fits", HEALTH + b"get /healthz HTTP/1.1\r\n" + HOST + b"\r\n", 501, True),
    ("a method that this path does not take", b"DELETE /v1/messages HTTP/1.1\r\n" + HOST + b"\r\n", 405, False),
    ("CONNECT", b"CONNECT x:443 HTTP/1.1\r\n" + HOST + b"\r\n", 404, False),
    ("TRACE", b"TRACE / HTTP/1.1\r\n" + HOST + b"\r\n", 405, False),
    ("a path that is none", b"GET /../../etc/passwd HTTP/1.1\r\n" + HOST + b"\r\n", 404, False),
    ("an escaped path", b"GET /v1/%6ceader HTTP/1.1\r\n" + HOST + b"\r\n", 404, False),
    ("another origin's target", b"GET http://elsewhere/v1/nothing HTTP/1.1\r\n" + HOST + b"\r\n", 404, False),
    ("a target with a blank", b"GET /v1/ leader HTTP/1.1\r\n" + HOST + b"\r\n", 400, True),
    ("a target of 9 KiB", b"GET /" + b"x" * 9000 + b" HTTP/1.1\r\n" + HOST + b"\r\n", 414, True),
    ("a NUL in the target", b"GET /v1/\0leader HTTP/1.1\r\n" + HOST + b"\r\n", 400, True),
    ("a NUL in a header's name", GET + b"X\0: y\r\n\r\n", 400, True),
    ("a NUL in a header's value", GET + b"X: \0\r\n\r\n", 400, True),
    ("a version that is none", b"GET /v1/leader HTTP/9.9\r\n" + HOST + b"\r\n", 505, True),
    ("HTTP/0.9", b"GET /v1/leader\r\n\r\n", 505, True),
    ("another protocol's word", b"GET /v1/leader ICE/1.1\r\n" + HOST + b"\r\n", 400, True),
    ("no Host", b"GET /v1/leader HTTP/1.1\r\n\r\n", 400, True),
    ("two Hosts", GET + b"Host: y\r\n\r\n", 400, True),
    ("a header of 70 KiB", GET + b"X: " + b"x" * 70000 + b"\r\n\r\n", 431, True),
    ("a header's name of 70 KiB", GET + b"x" * 70000 + b": y\r\n\r\n", 431, True),
    ("300 headers", GET + b"X: y\r\n" * 300 + b"\r\n", 431, True),
    ("a header without a colon", GET + b"nonsense\r\n\r\n", 400, True),
    ("a blank before the colon", GET + b"Content-Length : 5\r\n\r\nhello", 400, True),
    ("line breaks without a return", b"GET /v1/leader HTTP/1.1\nHost: x\n\n", 400, True),
    ("a return within a line", GET + b"X: y\rZ: w\r\n\r\n", 400, True),
    ("no length", POST + b"\r\n", 411, True),
    ("a length of 9 MiB", POST + b"Content-Length: 9437184\r\n\r\n", 413, True),
    ("a length of 2^64", POST + b"Content-Length: 18446744073709551616\r\n\r\n", 400, True),
    ("a negative length", POST + b"Content-Length: -1\r\n\r\n", 400, True),
    ("a length in hex", POST + b"Content-Length: 0x10\r\n\r\n", 400, True),
    ("a length with a sign", POST + b"Content-Length: +5\r\n\r\nhello", 400, True),
    ("a list of lengths", POST + b"Content-Length: 5, 5\r\n\r\nhello", 400, True),
    ("two lengths", POST + b"Content-Length: 5\r\nContent-Length: 6\r\n\r\nhello!", 400, True),
    ("two lengths that agree", POST + b"Content-Length: 5\r\nContent-Length: 5\r\n\r\nhello", 400, True),
    ("a length and chunks", POST + b"Content-Length: 5\r\n" + CHUNKED + b"5\r\nhello\r\n0\r\n\r\n", 400, True),
    ("chunks and a length", POST + b"Transfer-Encoding: chunked\r\nContent-Length: 5\r\n\r\n5\r\nhello\r\n0\r\n\r\n", 400, True),
    ("chunked twice", POST + b"Transfer-Encoding: chunked, chunked\r\n\r\n0\r\n\r\n", 400, True),
    ("another coding", POST + b"Transfer-Encoding: gzip\r\n\r\n", (400, 501), True),
    ("chunked in the middle", POST + b"Transfer-Encoding: chunked, identity\r\n\r\n0\r\n\r\n", (400, 501), True),
    ("a coding that looks like chunked", POST + b"Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n", (400, 501), True),
    ("a chunk's size that is none", POST + CHUNKED + b"xyz\r\n", 400, True),
    ("a chunk's size of 2^64", POST + CHUNKED + b"10000000000000000\r\n", 400, True),
    ("a negative chunk", POST + CHUNKED + b"-5\r\nhello\r\n", 400, True),
    ("a chunk longer than it says", POST + CHUNKED + b"5\r\nhello!\r\n0\r\n\r\n", 400, True),
    ("a chunk of 9 MiB", POST + CHUNKED + b"900000\r\n" + b"x" * 0x900000, 413, True),
    ("an expectation that is none", POST + b"Content-Length: 5\r\nExpect: miracle\r\n\r\n", 417, True),
    ("a smuggled request behind a length of 0", POST + b"Content-Length: 0\r\n\r\nSMUGGLED", 501, True),
    ("another site's page that posts", FOREIGN + b"Content-Length: 5\r\n\r\nhello", 403, False),
    ("another site's form", POST + b"Origin: null\r\nContent-Length: 5\r\n\r\nhello", 403, False),
    ("another site's page by another port", POST + b"Sec-Fetch-Site: same-site\r\nContent-Length: 5\r\n\r\nhello", 403, False),
    ("another site's page that registers", b"POST /v1/producers HTTP/1.1\r\n" + HOST + b"Sec-Fetch-Site: cross-site\r\n\r\n", 403, False),
    ("another site's page that calls as the Go logger", b"PUT /api/v1/log HTTP/1.1\r\n" + HOST + b"Origin: https://elsewhere\r\n"
     b"Content-Length: 5\r\n\r\nhello", 403, False),
    ("another site's page that reads", GET + b"Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: no-cors\r\n\r\n", 403, False),
    ("another site's page that asks before a body", FOREIGN + b"Expect: 100-continue\r\nContent-Length: 5\r\n\r\n", 403, True),
    ("a rebound name", b"GET /v1/messages HTTP/1.1\r\nHost: rebound.example:8001\r\nAccept-Language: en\r\n\r\n", 403, False),
    ("a rebound name that posts", b"POST /v1/messages HTTP/1.1\r\nHost: rebound.example\r\nOrigin: http://rebound.example\r\n"
     b"Content-Length: 5\r\n\r\nhello", 403, False),
    ("deep JSON where a message is meant", None, 200, False),
    ("an offset that is none", b"GET /v1/messages?offset=--1 HTTP/1.1\r\n" + HOST + b"\r\n", 400, False),
    ("an offset of 2^70", b"GET /v1/messages?offset=1180591620717411303424 HTTP/1.1\r\n" + HOST + b"\r\n", 400, False),
]
DEEP = b"[" * 100000
STATUS = re.compile(rb"HTTP/1\.1 (\d{3}) ")


def read_until(one, words, timeout=60):
    """What came up to these words, or to the end."""
    one.settimeout(timeout)
    found = b""
    while words not in found:
        piece = one.recv(65536)
        if not piece:
            break
        found += piece
    return found


class BadHttp(Siege):
    def statuses(self, data, ends):
        """Of all answers to `data`; a request that fits follows it, which is answered unless the session has ended."""
        one, = self.sockets(1)
        with contextlib.suppress(OSError):
            one.sendall(data if ends else data + HEALTH)
        with contextlib.suppress(OSError):
            one.shutdown(socket.SHUT_WR)
        found = b""
        with contextlib.suppress(OSError):
            found = read_until(one, b"never said")
        one.close()
        return [int(status) for status in STATUS.findall(found)], found

    def test_that_is_wrong_gets_its_status(self):
        with self.attack("everything that is wrong, one after the other"):
            for name, data, expected, ends in WRONG:
                with self.subTest(name):
                    data = data or POST + b"Content-Length: %d\r\n\r\n" % len(DEEP) + DEEP
                    statuses, text = self.statuses(data, ends)
                    got = statuses[-1 if ends else -2] if len(statuses) > (0 if ends else 1) else None
                    self.assertIn(got, expected if isinstance(expected, tuple) else (expected,), text[:500])
                    if not ends:
                        self.assertEqual(200, statuses[-1], "the session goes on")


class BadHttpInMasses(LongSiege):
    def test_that_is_slow_or_without_end_holds_up_nobody(self):
        with self.attack("headers byte by byte, 300 at once"):
            sockets = self.sockets(300)
            for byte in GET[:20]:
                for one in sockets:
                    one.sendall(bytes([byte]))
        with self.attack("a header line now and then, 300 at once"):
            sockets = self.sockets(300)
            for _ in range(10):
                for one in sockets:
                    one.sendall(b"GET / HTTP/1.1\r\n" if not _ else b"X-A: b\r\n")
        with self.attack("bodies byte by byte, 300 at once"):
            sockets = self.sockets(300)
            for one in sockets:
                one.sendall(POST + b"Content-Length: %d\r\n\r\n" % BODY_BYTES_MAX)
            for _ in range(10):
                for one in sockets:
                    one.sendall(b"x")
        with self.attack("chunks of a byte, 5000 in one body"):
            one, = self.sockets(1)
            one.sendall(POST + CHUNKED + b"1\r\nx\r\n" * 5000 + b"0\r\n\r\n")
            self.assertIn(b" 200 OK", read_until(one, b'"count":1'))
        with self.attack("chunk extensions without end"):
            one, = self.sockets(1)
            one.sendall(POST + CHUNKED + b"5;")
            self.send_what_is_taken(one, b"a=" + b"x" * 65534, 64)
        with self.attack("trailers without end"):
            one, = self.sockets(1)
            one.sendall(POST + CHUNKED + b"5\r\nhello\r\n0\r\n")
            self.send_what_is_taken(one, b"X: " + b"y" * 65531 + b"\r\n", 400)
        with self.attack("an announced body and the end, 300 times"):
            for one in self.sockets(300):
                one.sendall(POST + b"Content-Length: 1000\r\n\r\nhalf")
                one.close()
        with self.attack("half a request and a reset, 500 times"):
            for _ in range(5):
                sockets = self.sockets(100)
                for one in sockets:
                    one.sendall(POST + b"Content-Le")
                self.reset(sockets)
        with self.attack("appends and a reset before their answers, 200 times"):
            sockets = self.sockets(200)
            for one in sockets:
                one.sendall(POST + b"Content-Length: 5\r\n\r\nhello")
            self.reset(sockets)
        with self.attack("half-closed before it asks, 300 at once"):
            for one in self.sockets(300):
                one.shutdown(socket.SHUT_WR)
        with self.attack("100-continue that nobody waits for"):
            one, = self.sockets(1)
            one.sendall(POST + b"Content-Length: 5\r\nExpect: 100-continue\r\n\r\nhello")
            self.assertIn(b'"count":1', read_until(one, b'"count":1'))

    @staticmethod
    def send_what_is_taken(one, piece, times):
        one.settimeout(2)
        with contextlib.suppress(OSError):
            for _ in range(times):
                one.sendall(piece)

    def test_that_floods_or_never_reads_holds_up_nobody(self):
        with self.attack("20000 requests in one go, all answered"):
            one, = self.sockets(1)
            one.setblocking(True)
            found, sent, rest = 0, 0, b""
            while found < 20000:
                if sent < 20000:
                    one.sendall(HEALTH * 1000)
                    sent += 1000
                until_answered = sent if sent == 20000 else found
                while found < until_answered or (piece_waits(one) and found < sent):
                    piece = one.recv(1 << 20)
                    self.assertTrue(piece)
                    rest += piece
                    found += rest.count(b"HTTP/1.1 200 OK")
                    rest = rest[-14:]  # perhaps the beginning of one
        with self.attack("requests in one go that are never read, 100 at once"):
            for one in self.sockets(100):
                one.setblocking(False)
                with contextlib.suppress(OSError):
                    one.send(b"GET /v1/openapi.json HTTP/1.1\r\n" + HOST + b"\r\n" * 200)
        for number in range(4):
            self.leader.ask({"type": "append", "message": "x" * 60000, "id": number})
        for name, path, accept in (("events", b"/v1/messages?follow=true", b"Accept: text/event-stream\r\n"),
                                   ("NDJSON", b"/v1/messages?follow=true", b"")):
            for node in (self.leader, self.follower):
                with self.attack(f"200 followers of {name} at {node.name} that never read"):
                    for one in self.sockets(200, node):
                        one.sendall(b"GET " + path + b" HTTP/1.1\r\n" + HOST + accept + b"\r\n")
                    time.sleep(0.2)  # that is the attack
        with self.attack("followers that reset, 500 times"):
            for _ in range(5):
                sockets = self.sockets(100)
                for one in sockets:
                    one.sendall(b"GET /v1/messages?follow=true HTTP/1.1\r\n" + HOST + b"\r\n")
                self.reset(sockets)


def piece_waits(one):
    one.setblocking(False)
    try:
        return bool(one.recv(1, socket.MSG_PEEK))
    except BlockingIOError:
        return False
    finally:
        one.settimeout(30)
