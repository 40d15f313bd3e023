"""What clients, people and strangers send, and what they get."""
import json
import shutil
import subprocess
import unittest

from case import ClusterTest, SharedClusterTest
from harness import packets, processes
from harness.waiting import until

ARTICLE = {"source": {"nodeId": "7", "nodeIpAddr": "127.0.0.1", "port": "8009"},
           "dest": {"nodeId": "0", "nodeIpAddr": "127.0.0.1", "port": "8001"}, "message": "hello"}


class Append(SharedClusterTest):
    def test_repeated_through_another_leader_is_stored_once_at_the_same_offset(self):
        producer = self.leader.ask({"type": "register"})["producer"]
        request = {"type": "append", "message": "once", "producer": producer, "sequence": 1}
        first = self.leader.ask(request)
        self.assertEqual(first, self.leader.ask(request))
        self.leader.kill()
        self.assertEqual(first, self.cluster.wait_for_leader().ask(request))
        self.assertEqual([b"once"], packets.tail(self.cluster.running()[0].address, self.begin))
        self.leader.start()

    def test_at_a_follower_names_the_leader(self):
        answer = self.followers[0].ask({"type": "append", "message": "here?", "id": "my request"})
        self.assert_error("not-leader", answer)
        self.assertEqual({"id": self.leader.id, "address": self.leader.address}, answer["leader"])
        self.assertEqual("my request", answer["id"])

    def test_with_a_gap_or_an_unknown_producer_is_refused(self):
        producer = self.leader.ask({"type": "register"})["producer"]
        answer = self.leader.ask({"type": "append", "message": "x", "producer": producer, "sequence": 5})
        self.assert_error("sequence-gap", answer)
        self.assertEqual(1, answer["expected"])
        self.assert_error("unknown-producer", self.leader.ask(
            {"type": "append", "message": "x", "producer": 999999, "sequence": 1}))

    def test_of_many_messages_in_one_body_counts_their_offsets(self):
        texts = [b"", b"line\nbreak", b"\x00\xff binary", "ü".encode()] * 16
        self.assertEqual({"type": "appended", "offset": self.begin, "count": 64},
                         self.leader.ask({"type": "append", "count": 64}, packets.pack(texts)))
        self.assertEqual(self.begin + 64, self.append(self.leader, "next"))
        for node in self.cluster.nodes:
            self.assertEqual(texts + [b"next"], packets.tail(node.address, self.begin))

    def test_through_bellwetherctl_reaches_the_leader_from_any_member(self):
        for node in self.cluster.nodes:
            done = self.cluster.ctl("append", f"through {node.name}", at=node)
            self.assertEqual(0, done.returncode, done.stderr)
        self.assertEqual([f"through {node.name}".encode() for node in self.cluster.nodes],
                         packets.tail(self.leader.address, self.begin))

    def test_is_printed_by_the_leader_in_one_line(self):
        offset = self.append(self.leader, "two\nlines")
        until(lambda: f"{offset} two\\nlines\n" in self.leader.printed(), "the leader prints it")
        for node in self.followers:
            self.assertNotIn("lines", node.printed())

    def test_pipelined_is_answered_in_order(self):
        with packets.Connection(self.leader.address) as connection:
            for number in range(100):
                connection.send({"type": "append", "message": str(number), "id": number})
            answers = [connection.receive() for _ in range(100)]
        self.assertEqual(list(range(100)), [answer["id"] for answer in answers])
        self.assertEqual(list(range(self.begin, self.begin + 100)), [answer["offset"] for answer in answers])


class LargestAppends(ClusterTest):
    def test_side_by_side_are_stored(self):
        """Each fills an entry to the last byte: two of them, or a small one before them, must not share one."""
        self.cluster.flags = ["--heartbeat", "2000"]  # a node may be busy with one of them for long
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole()
        largest = b"x" * (8 * 1024 * 1024 - 4)  # a message and its length
        with packets.Connection(leader.address) as connection:
            connection.send({"type": "append", "message": "small"})
            for _ in range(3):
                connection.send({"type": "append", "count": 1}, packets.pack([largest]))
            connection.send({"type": "append", "message": "small"})
            self.assertEqual([0, 1, 2, 3, 4], [connection.receive()["offset"] for _ in range(5)])
        self.assert_error("too-large", leader.ask({"type": "append", "count": 1}, packets.pack([largest + b"x"])))
        for node in self.cluster.nodes:
            until(lambda: [b"small", largest, largest, largest, b"small"] == packets.tail(node.address),
                  f"{node.name} gives all of them back")


@unittest.skipUnless(shutil.which("nc"), "nc is not installed")
class Netcat(SharedClusterTest):
    """The README's way to type a packet."""
    size = 1

    def nc(self, text, *flags):
        return subprocess.run(["nc", *flags, "127.0.0.1", str(self.leader.port)], input=text, capture_output=True,
                              text=True, timeout=60).stdout

    def test_appends_and_gets_its_answer_after_a_half_close(self):
        answer = json.loads(self.nc('{"type":"append","message":"hello"}\n', "-N"))
        self.assertEqual({"type": "appended", "offset": self.begin, "count": 1}, answer)

    def test_gets_every_answer_of_many_packets(self):
        lines = self.nc('{"type":"append","message":"hello"}\n' * 50, "-N").splitlines()
        self.assertEqual(list(range(self.begin, self.begin + 50)), [json.loads(line)["offset"] for line in lines])

    def test_reads_the_log_as_text(self):
        self.nc('{"type":"append","message":"hello"}\n', "-N")
        request = json.dumps({"type": "tail", "text": True, "from": self.begin}) + "\n"
        lines = [json.loads(line) for line in self.nc(request, "-N").splitlines()]
        self.assertEqual({"type": "message", "offset": self.begin, "message": "hello"}, lines[0])
        self.assertEqual(("end", self.begin + 1, "caught-up"), (lines[1]["type"], lines[1]["next"], lines[1]["reason"]))


class Producer(SharedClusterTest):
    def run_producer(self, *flags, stdin=None):
        child = processes.start([self.cluster.program("bellwether-producer"), *flags], stdin=subprocess.PIPE,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        out, err = child.communicate(stdin, timeout=60)
        return subprocess.CompletedProcess(flags, child.returncode, out, err)

    def test_sends_count_messages_through_any_member(self):
        follower = self.followers[0]
        done = self.run_producer("--clusterip", follower.address, "--interval", "0", "--count", "500", "--size", "100")
        self.assertEqual(0, done.returncode, done.stderr)
        stored = packets.tail(follower.address, self.begin)
        self.assertEqual(500, len(stored))
        self.assertEqual(500, len(set(stored)))
        self.assertEqual({100}, {len(text) for text in stored})

    def test_keeps_lines_as_they_are(self):
        text = b"plain\n\n  blanks  \ntab\there\ncarriage\rreturn\nof Windows\r\n\xff\xfe not UTF-8\n" + b"x" * 100_000 + b"\nno line break at the end"
        done = self.run_producer("--clusterip", self.leader.address, "--stdin", stdin=text)
        self.assertEqual(0, done.returncode, done.stderr)
        lines = text.replace(b"\r\n", b"\n").split(b"\n")  # a line end is no part of a message
        self.assertEqual(lines, packets.tail(self.leader.address, self.begin))

    def test_without_a_cluster_ends(self):
        child = processes.start([self.cluster.program("bellwether-producer"), "--clusterip", f"127.0.0.1:{processes.free_port()}",
                                 "--stdin"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        child.communicate(timeout=60)  # nothing to send: it may succeed or give up, but it must end


class CtlOfMembers(ClusterTest):
    def test_removes_a_member_and_moves_the_leader(self):
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole()
        self.move_leader(self.cluster.nodes[1], at=leader)
        self.cluster.wait_until_whole(3)
        removed = self.cluster.ctl("remove", "3", at=leader)
        self.assertEqual(0, removed.returncode, removed.stderr)
        rest = self.cluster.nodes[:2]
        until(lambda: all(len(node.status()["members"]) == 2 for node in rest), "two members remain")
        self.assertNotEqual(0, self.cluster.ctl("remove", "9", at=leader).returncode)


class Strangers(SharedClusterTest):
    """Nothing that comes in stops the node or is stored."""
    size = 1

    def tearDown(self):
        self.assertEqual(self.begin, self.append(self.leader, "the next message of all"))
        super().tearDown()

    def answer_to(self, data):
        with packets.Connection(self.leader.address) as connection:
            connection.send_raw(data)
            return connection.receive()

    def test_get_a_code_for_each_broken_packet(self):
        for data, code in ((b'{"type":"append","message":12}\n', "bad-packet"),
                           (b'{"type":"append"}\n', "bad-packet"),
                           (b'{"type":"append","message":"x","producer":"me"}\n', "bad-packet"),
                           (b'{"type":"append","message":"x","producer":-1,"sequence":1}\n', "bad-packet"),
                           (b'{"type":"dance"}\n', "unknown-type"),
                           (b'{"no":"type"}\n', "bad-packet"),
                           (b'{not json}\n', "bad-packet"),
                           (b'{"type":"append","message":"\xff\xfe"}\n', "bad-packet"),
                           (b'{"type":"append","count":2,"bytes":5}\n\x01\x00\x00\x00x', "bad-packet"),
                           (b'{"type":"append","count":1,"bytes":99999999}\n', "too-large"),
                           (b'{"type":"append","message":"' + b"x" * 70_000 + b'"}\n', "too-large"),
                           (b'{"type":' + b"[" * 1000 + b"]" * 1000 + b"}\n", "bad-packet")):
            with self.subTest(packet=data[:60]):
                self.assert_error(code, self.answer_to(data))

    def test_that_speak_tls_are_refused(self):
        with packets.Connection(self.leader.address) as connection:
            connection.send_raw(b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc")
            connection.read_to_end()

    def test_with_the_packet_of_the_article_are_answered_in_its_shape(self):
        with packets.Connection(self.leader.address) as connection:
            answer = connection.request(ARTICLE)
            self.assertEqual(b"", connection.read_to_end())
        self.assertEqual({"nodeId", "nodeIpAddr", "port"}, set(answer["source"]))
        self.assertEqual("1", str(answer["source"]["nodeId"]))
        self.assertEqual(str(self.leader.port), str(answer["source"]["port"]))
        self.assertEqual(ARTICLE["source"], answer["dest"])
        self.assertTrue(answer["message"])

    def test_that_close_in_the_middle_of_a_packet_are_forgotten(self):
        for data in (b'{"type":"app', b'{"type":"append","count":1,"bytes":100}\n\x05\x00', b"{"):
            with packets.Connection(self.leader.address) as connection:
                connection.send_raw(data)

    def test_that_play_a_member_without_its_key_are_refused(self):
        status = self.leader.status()
        hello = {"type": "hello", "version": [12, 12], "cluster": status["cluster"], "epoch": 0,
                 "former": [], "from": 1, "to": 1, "incarnation": 5, "address": "127.0.0.1:1", "priority": 0, "key": "00"}
        with packets.Connection(self.leader.address) as connection:
            connection.send(hello)
            connection.send({"type": "prepare", "b": [99, 0, 1], "lb": [0, 0, 0], "last": 0, "dec": 0})
            connection.read_to_end()
        self.assertEqual(status["ballot"], self.leader.status()["ballot"])
