"""Clients that would have a node hold more than it can: very many at once, each with much under way or much that it does not read.

What all of them together may have is `clients_bytes_max` (docs/limits.md). Over it the one on
whose connection nothing has moved for the longest time gives way; whoever goes on sending or reading is served meanwhile.
"""
import socket

from harness import packets
from harness.waiting import until
from case import SANITIZED
from siege import MIB, LongSiege

CLIENTS_BYTES_MAX = 256 * MIB
# With what the allocator keeps beside it, and what a connection costs by itself.
BOUND = CLIENTS_BYTES_MAX + (2048 if SANITIZED else 160) * MIB
MANY = 1000
PIECE = b"x" * (64 * 1024)
ROUNDS = 10  # of a piece each: 625 MiB of all together


class Memory(LongSiege):
    def drip(self, sockets):
        """A piece of each in turn, as slow senders do. Those that were ended meanwhile send no more."""
        ended = set()
        for _ in range(ROUNDS):
            for one in sockets:
                if one in ended:
                    continue
                try:
                    one.sendall(PIECE)
                except OSError:
                    ended.add(one)

    def until_told(self, sockets, what):
        """A quarter of them at least are answered, each with that."""
        answers = {}

        def told():
            for one in sockets:
                if one not in answers and (piece := self.peek(one)):
                    answers[one] = piece
            return len(answers) > MANY / 4
        until(told, "those that do not come on are told")
        wrong = [answer for answer in answers.values() if not all(word in answer for word in what)]
        self.assertEqual([], wrong[:3])

    @staticmethod
    def peek(one):
        one.setblocking(False)
        try:
            return one.recv(4096, socket.MSG_PEEK)
        except OSError:
            return b""
        finally:
            one.setblocking(True)

    def assert_large_append_is_taken(self):
        """Perhaps not at once, while a thousand others send as fast."""
        body = packets.pack([b"y" * 1000] * 1000)

        def taken():
            answer = self.leader.ask({"type": "append", "count": 1000}, body)
            self.assertIn(answer.get("code", "appended"), ("appended", "busy"), answer)
            return answer["type"] == "appended"
        until(taken, "a large append is taken")

    def test_of_bodies_that_come_slowly_is_bounded_and_those_that_do_not_come_on_are_told(self):
        with self.attack(f"{MANY} bodies of 8 MiB that come slowly", memory=BOUND):
            sockets = self.sockets(MANY)
            for number, one in enumerate(sockets):
                one.sendall(b'{"type":"append","id":%d,"bytes":8388608}\n' % number)
            self.drip(sockets)
            self.assert_large_append_is_taken()
            self.until_told(sockets, (b'"busy"', b'"id":'))
        http = b"POST /v1/messages HTTP/1.1\r\nHost: x\r\n"
        for name, head in ((f"{MANY} HTTP bodies that come slowly", http + b"Content-Length: 8000000\r\n\r\n"),
                           (f"{MANY} HTTP bodies in chunks that come slowly",
                            http + b"Transfer-Encoding: chunked\r\n\r\n7a1200\r\n")):
            with self.attack(name, memory=BOUND):
                sockets = self.sockets(MANY)
                for one in sockets:
                    one.sendall(head)
                self.drip(sockets)
                self.assert_large_append_is_taken()
                self.until_told(sockets, (b"HTTP/1.1 429 ", b"Retry-After: 1\r\n"))

    def test_of_readers_that_never_read_is_bounded_and_the_others_read_on(self):
        # Of six characters each where they are written as JSON: much more to write than there is in the log.
        piece = packets.pack([b"\x01" * 8000] * 128)
        for _ in range(8):
            self.assertEqual("appended", self.leader.ask({"type": "append", "count": 128}, piece)["type"])
        for name, request in (("packets", b'{"type":"tail","text":true}\n'),
                              ("NDJSON", b"GET /v1/messages HTTP/1.1\r\nHost: x\r\n\r\n"),
                              ("events", b"GET /v1/messages?follow=true HTTP/1.1\r\nHost: x\r\nAccept: text/event-stream\r\n\r\n")):
            with self.attack(f"100 readers of {name} that never read", memory=BOUND):
                sockets = self.sockets(100)
                for one in sockets:
                    one.sendall(request)
                self.assertEqual(1024, sum(message.startswith(b"\x01") for message in packets.tail(self.leader.address)))
                until(lambda: all(self.peek(one) for one in sockets), "each has something to read")
