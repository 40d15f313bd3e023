"""HTTP on the node's one port, as curl speaks it."""
import base64
import collections
import itertools
import json
import random
import signal
import subprocess
import threading

from case import ClusterTest, SharedClusterTest, thorough
from harness import packets, processes
from harness.curl import curl, curl_command
from harness.waiting import until


class HttpQuestions(SharedClusterTest):
    size = 2

    def test_are_answered_by_every_member_as_packets_are(self):
        for node in self.cluster.nodes:
            status = curl(node, "/v1/status").json()
            self.assertEqual((node.id, self.leader.id, 2),
                             (status["id"], status["leader"]["id"], len(status["members"])), status)
            self.assertEqual("leader" if node is self.leader else "follower", status["role"])
            reply = curl(node, "/v1/leader")
            self.assertEqual({"id": self.leader.id, "address": self.leader.address}, reply.json()["leader"])
            self.assertEqual((200, "application/json"), (reply.status, reply.headers["content-type"]))
            self.assertNotIn("type", reply.json())

    def test_about_readiness_say_why_not(self):
        first, second = self.cluster.nodes
        until(lambda: curl(second, "/readyz").status == 200, "both are ready")
        self.assertEqual(b"ready\n", curl(first, "/readyz").body)
        second.kill()
        until(lambda: curl(first, "/readyz").status == 503, "the rest of it is not")
        reply = curl(first, "/readyz")
        self.assertEqual((b"no-leader\n", "1"), (reply.body, reply.headers["retry-after"]))
        self.assertIn(b"[-]leader: no majority", curl(first, "/readyz?verbose").body)
        self.assertEqual(200, curl(first, "/healthz").status)
        self.assertIsNone(curl(first, "/v1/leader").json()["leader"])
        second.start()


class HttpQuestionsToOthers(ClusterTest):
    def test_the_tenth_member_is_ready_without_a_vote(self):
        first, *_ = self.cluster.start(9)
        tenth = self.cluster.new_node().start("--clusterip", first.address)
        until(tenth.leader_id, "the tenth member knows the leader")
        until(lambda: curl(tenth, "/readyz").status == 200, "it is ready")
        self.assertFalse(self.cluster.is_voter(tenth))

    def test_are_answered_with_all_that_a_packet_says(self):
        first = self.cluster.add_node()
        learner = self.cluster.new_node()
        learner.start("--clusterip", first.address, "--learner")
        until(lambda: len(first.status()["members"]) == 2, "the learner has joined")

        def says(node, question, *fields):
            def agrees():
                packet = node.ask({"type": question})
                del packet["type"]
                answer = curl(node, f"/v1/{question}").json()
                return answer == packet and all(field in json.dumps(answer) for field in fields)
            until(agrees, f"{node.name} answers /v1/{question} as it does the packet")
        for node in self.cluster.nodes:
            says(node, "members", '"learner": true')
            says(node, "status", '"learner": true')
        first.kill()
        # Not as a whole: how long the other one has been silent differs from one question to the next.
        until(lambda: learner.status().get("no_leader", "") == curl(learner, "/v1/status").json().get("no_leader"),
              "both say why nobody leads")

    def test_reach_a_node_that_is_no_member_yet(self):
        listener = processes.free_port()
        node = self.cluster.new_node()
        node.start("--clusterip", f"127.0.0.1:{listener}", "--join-timeout", "60")

        def lives():
            try:
                return curl(node, "/healthz").status == 200
            except OSError:
                return False
        until(lives, "it answers")
        self.assertEqual((503, b"no-leader\n"), (curl(node, "/readyz").status, curl(node, "/readyz").body))
        self.assertEqual((503, "no-leader"), (curl(node, "/v1/status").status, curl(node, "/v1/status").json()["code"]))
        node.stop()


def message_of(line):
    return json.loads(line)["message"]


class HttpMessages(SharedClusterTest):
    def messages(self, node, query=""):
        reply = curl(node, f"/v1/messages?offset={self.begin}" + query)
        self.assertEqual((200, "application/x-ndjson"), (reply.status, reply.headers["content-type"]), reply.body)
        return [json.loads(line) for line in reply.body.splitlines()]

    def test_come_in_at_every_member_and_go_out_at_every_member(self):
        for number, node in enumerate(self.cluster.nodes):
            reply = curl(node, "/v1/messages", "--data-binary", f"message {number}\n")
            self.assertEqual((200, {"offset": self.begin + 2 * number, "count": 1}), (reply.status, reply.json()))
            reply = curl(node, "/api/v1/log", "-d", f"line {number}")
            self.assertEqual((200, b"OK"), (reply.status, reply.body))
        expected = [text for number in range(3) for text in (f"message {number}\n", f"line {number}")]
        for node in self.cluster.nodes:
            read = self.messages(node)
            self.assertEqual(expected, [message["message"] for message in read])
            self.assertEqual(list(range(self.begin, self.begin + 6)), [message["offset"] for message in read])
            self.assertRegex(read[0]["time"], r"^20\d\d-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$")
            self.assertEqual(expected[:2], [message["message"] for message in self.messages(node, "&limit=2")])

    def test_of_many_lines_are_one_group(self):
        body = b"".join(b'{"number":%d}\n' % number for number in range(1000))
        for number, node in enumerate(self.cluster.nodes):
            reply = curl(node, "/v1/messages", "-H", "Content-Type: application/x-ndjson", "--data-binary", "@-", stdin=body)
            self.assertEqual({"offset": self.begin + 1000 * number, "count": 1000}, reply.json())
        read = self.messages(self.followers[0])
        self.assertEqual(3 * body.decode().splitlines(), [message["message"] for message in read])

    def test_of_any_bytes_and_sizes_come_back(self):
        node = self.leader
        for body in (b"", b"\xff\x00", bytes(range(256)), b"x" * 3_000_000):
            for flags in ((), ("-H", "Transfer-Encoding: chunked")):
                reply = curl(node, "/v1/messages", "--data-binary", "@-", *flags, stdin=body)
                self.assertEqual(200, reply.status, reply.body[:200])
                self.begin = reply.json()["offset"]
                (message,) = self.messages(node)
                found = base64.b64decode(message["base64"]) if "base64" in message else message["message"].encode()
                self.assertEqual(body, found)
        reply = curl(node, "/v1/messages", "--data-binary", "@-", stdin=b"x" * (8 * 1024 * 1024 - 3))
        self.assertEqual((413, "too-large"), (reply.status, reply.json()["code"]))
        reply = curl(node, "/v1/messages?offset=x")
        self.assertEqual((400, "bad-packet"), (reply.status, reply.json()["code"]))

    def test_are_followed_as_events_and_resumed(self):
        node = self.leader
        curl(node, "/v1/messages", "-d", "zero")
        curl(node, "/v1/messages", "-d", "one")
        reader = processes.start(curl_command(node, "/v1/messages", "-N", "-H", "Accept: text/event-stream",
                                              "-H", f"Last-Event-ID: {self.begin}"), stdout=subprocess.PIPE)
        self.addCleanup(reader.stdout.close)
        self.addCleanup(processes.kill, reader)
        curl(node, "/v1/messages", "-d", "two")
        lines = (line.strip() for line in reader.stdout)
        data = [next(line for line in lines if line.startswith(word)) for word in (b"id:", b"data:", b"id:", b"data:")]
        self.assertEqual([b"id: %d" % (self.begin + 1), b"id: %d" % (self.begin + 2)], data[::2])
        self.assertEqual(["one", "two"], [message_of(line[len(b"data: "):]) for line in data[1::2]])

    def test_are_refused_without_a_majority_and_then_not_stored(self):
        for node in self.followers:
            node.kill()
        until(lambda: curl(self.leader, "/readyz").status == 503, "it has noticed")
        reply = curl(self.leader, "/v1/messages", "-d", "lost")
        self.assertEqual(503, reply.status, reply.body)
        self.assertIn(reply.json()["code"], ("no-leader", "no-majority"))
        self.assertEqual("1", reply.headers["retry-after"])
        for node in self.followers:
            node.start()
        self.cluster.wait_for_leader()
        self.assertEqual(200, curl(self.followers[0], "/v1/messages", "-d", "kept").status)
        self.assertEqual(["kept"], [message["message"] for message in self.messages(self.leader)])


class HttpOnce(SharedClusterTest):
    """A POST that its client names is stored once, however often and wherever it is sent again."""

    def post(self, node, text, *headers, lines=False):
        flags = [flag for header in headers for flag in ("-H", header)]
        if lines:
            flags += ["-H", "Content-Type: application/x-ndjson"]
        reply = curl(node, "/v1/messages", *flags, "--data-binary", text)
        return reply.status, reply.json()

    def stored(self, node):
        return [message_of(line) for line in curl(node, f"/v1/messages?offset={self.begin}").body.splitlines()]

    def test_under_a_producers_sequence_at_any_member_and_by_packet_as_well(self):
        leader, follower, begin = self.leader, self.followers[0], self.begin
        producers = [curl(node, "/v1/producers", "-X", "POST").json()["producer"] for node in (leader, follower)]
        self.assertEqual(2, len(set(producers)))
        producer = f"Bellwether-Producer: {producers[0]}"
        for node in self.cluster.nodes:
            self.assertEqual((200, {"offset": begin, "count": 1}), self.post(node, "a", producer, "Bellwether-Sequence: 1"))
        for node in self.cluster.nodes:
            answer = self.post(node, "b\nc\n", producer, "Bellwether-Sequence: 2", lines=True)
            self.assertEqual((200, {"offset": begin + 1, "count": 2}), answer)
        packet = leader.ask({"type": "append", "message": "b", "producer": producers[0], "sequence": 2})
        self.assertEqual((begin + 1, 2), (packet["offset"], packet["count"]))
        for node in (leader, follower):
            status, error = self.post(node, "d", producer, "Bellwether-Sequence: 5")
            self.assertEqual((409, "sequence-gap", 3), (status, error["code"], error["expected"]))
            status, error = self.post(node, "d", "Bellwether-Producer: 999999", "Bellwether-Sequence: 1")
            self.assertEqual((409, "unknown-producer"), (status, error["code"]))
        for node in self.cluster.nodes:
            self.assertEqual(["a", "b", "c"], self.stored(node))

    def test_under_a_key_at_any_member_after_the_leader_died_and_after_all_were_restarted(self):
        leader, begin = self.leader, self.begin
        for node in self.cluster.nodes:
            self.assertEqual((200, {"offset": begin, "count": 1}), self.post(node, "a", "Idempotency-Key: order-17"))
            self.assertEqual((200, {"offset": begin + 1, "count": 2}),
                             self.post(node, "b\nc\n", "Idempotency-Key: order 18", lines=True))
            self.assertEqual(b"OK", curl(node, "/api/v1/log", "-H", "Idempotency-Key: order-17", "-d", "a").body)
        leader.kill()
        next_leader = self.cluster.wait_for_leader()
        self.assertEqual((200, {"offset": begin, "count": 1}), self.post(next_leader, "a", "Idempotency-Key: order-17"))
        self.assertEqual({"type": "appended", "offset": begin, "count": 1},
                         next_leader.ask({"type": "append", "message": "a", "key": "order-17"}))
        refused = next_leader.ask({"type": "append", "message": "x", "key": "order 18"})
        self.assertEqual(("refused", begin + 1), (refused["code"], refused["offset"]))
        self.assertEqual((200, {"offset": begin + 3, "count": 1}), self.post(next_leader, "d", "Idempotency-Key: order-19"))
        for node in self.cluster.running():
            node.signal(signal.SIGTERM)
            node.wait_for_exit()
        for node in self.cluster.nodes:
            node.start()
        self.cluster.wait_until_whole(3)
        for node in self.cluster.nodes:
            self.assertEqual((200, {"offset": begin + 3, "count": 1}), self.post(node, "d", "Idempotency-Key: order-19"))
            self.assertEqual(422, self.post(node, "e", "Idempotency-Key: order-19")[0])
        self.assertEqual(["a", "b", "c", "d"], self.stored(leader))

    def test_other_messages_under_a_key_are_refused_but_a_retry_may_have_another_time(self):
        def post(node, call, body):
            reply = curl(node, f"/v1/topics/reused/{call}", "-H", "Idempotency-Key: 17", "-d", body)
            return reply.status, reply.json()["offset"], reply.json()["partition"]
        curl(self.leader, "/v1/topics/reused/messages", "-d", "earlier")
        for node in self.cluster.nodes:
            self.assertEqual((200, 1, 0), post(node, "messages?key=a", "paid"))
            self.assertEqual((200, 1, 0), post(node, "records", '{"key":"a","message":"paid","time":"2020-01-01"}'))
            for other in (("messages?key=a", "shipped"), ("messages?key=b", "paid"), ("messages", "paid")):
                self.assertEqual((422, 1, 0), post(node, *other))
        self.assertEqual(2, curl(self.leader, "/v1/topics/reused").json()["messages"])

    def test_while_every_call_is_sent_again_and_again_and_a_master_dies(self):
        self.repeat_while_masters_die(masters=1, calls=2)

    @thorough("repeats it")
    def test_while_every_call_is_sent_again_and_again_and_masters_die(self):
        self.repeat_while_masters_die(masters=3, calls=5)

    def repeat_while_masters_die(self, masters, calls):
        over = threading.Event()
        names = [0] * 4
        wrong = []

        def produce(lane):
            producer = curl(self.cluster.nodes[lane % 3], "/v1/producers", "-X", "POST").json()["producer"]
            for number in itertools.count(1):
                named = ((f"Bellwether-Producer: {producer}", f"Bellwether-Sequence: {number}") if lane % 2
                         else (f"Idempotency-Key: {self.begin}-{lane}-{number}",))
                accepted = 0
                while accepted < 2:  # whatever came of it, and once more at another member
                    if over.is_set():
                        return
                    node = random.choice(self.cluster.nodes)
                    try:
                        status, answer = self.post(node, f"{lane}-{number}", *named)
                    except (OSError, subprocess.TimeoutExpired):
                        continue
                    if status in (400, 409):
                        wrong.append((status, answer))
                        return
                    accepted += status == 200
                names[lane] = number

        def wait_for_calls():
            wanted = [number + calls for number in names]
            until(lambda: wrong or all(number >= least for number, least in zip(names, wanted)), "calls are answered", seconds=120)

        lanes = [threading.Thread(target=produce, args=(lane,)) for lane in range(len(names))]
        for lane in lanes:
            lane.start()
        try:
            wait_for_calls()
            for _ in range(masters):
                leader = self.cluster.wait_for_leader()
                leader.kill()
                wait_for_calls()  # also those that it had not answered
                leader.start()
        finally:
            over.set()
            for lane in lanes:
                lane.join()
        stored = self.stored(self.cluster.wait_for_leader())
        self.assertEqual([], wrong)
        self.assertEqual(len(stored), len(set(stored)))
        for lane, number in enumerate(names):
            self.assertEqual([f"{lane}-{n}" for n in range(1, number + 1)],
                             [text for text in stored if text.startswith(f"{lane}-")][:number])


class HttpWhileMastersDie(ClusterTest):
    """The call of the original Go logger at every member, while masters are killed."""

    @thorough("five members, ten clients: HttpOnce shows it by one master that dies")
    def test_no_acknowledged_message_is_lost_and_none_is_there_twice(self):
        self.cluster.start(5)
        self.cluster.wait_until_whole(5)
        over = threading.Event()
        sent, acknowledged, cut_off = [], [], []

        def produce(node, name):
            for number in itertools.count():
                if over.is_set() or not node.is_running():
                    return
                text = f"{name}-{number}"
                sent.append(text)
                try:
                    reply = curl(node, "/api/v1/log", "-d", text)
                except OSError:
                    cut_off.append(text)
                    return
                if reply.status == 200:
                    acknowledged.append(text)

        producers = [threading.Thread(target=produce, args=(node, f"{node.name}.{lane}"))
                     for node in self.cluster.nodes for lane in range(2)]
        for producer in producers:
            producer.start()
        try:
            for _ in range(2):
                before = len(acknowledged)
                until(lambda: len(acknowledged) > before + 50, "messages are acknowledged", seconds=120)
                self.cluster.wait_for_leader().kill()
            before = len(acknowledged)
            until(lambda: len(acknowledged) > before + 50, "messages are acknowledged again", seconds=120)
        finally:
            over.set()
            for producer in producers:
                producer.join()
        survivor = self.cluster.running()[0]
        stored = [message_of(line) for line in curl(survivor, "/v1/messages").body.splitlines()]
        self.assertEqual([], [text for text in acknowledged if stored.count(text) != 1])
        self.assertEqual([], [text for text in sent if stored.count(text) > 1])
        self.assertEqual(set(), set(stored) - set(sent))

    @thorough("repeats what a master that hangs shows by one message")
    def test_sent_to_each_member_in_turn_only_what_a_dead_one_took_may_be_there_twice(self):
        self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        over = threading.Event()
        acknowledged, in_doubt = [], set()

        def produce(lane):
            turns = itertools.cycle(self.cluster.nodes[lane:] + self.cluster.nodes[:lane])
            for number in itertools.count():
                text = f"{lane}-{number}"
                for node in turns:
                    if over.is_set():
                        return
                    try:
                        status = curl(node, "/api/v1/log", "-d", text).status
                    except OSError as gone:
                        if "curl: 7:" not in str(gone):  # it was connected, and may have been heard
                            in_doubt.add(text)
                        continue
                    if status == 200:
                        acknowledged.append(text)
                        break
                    if status == 504:
                        in_doubt.add(text)

        producers = [threading.Thread(target=produce, args=(lane,)) for lane in range(3)]
        for producer in producers:
            producer.start()
        try:
            for _ in range(3):
                before = len(acknowledged)
                until(lambda: len(acknowledged) > before + 50, "messages are acknowledged", seconds=120)
                leader = self.cluster.wait_for_leader()
                leader.kill()
                self.cluster.wait_for_leader()
                leader.start()
            before = len(acknowledged)
            until(lambda: len(acknowledged) > before + 50, "messages are acknowledged again", seconds=120)
        finally:
            over.set()
            for producer in producers:
                producer.join()
        stored = collections.Counter(message_of(line) for line in curl(self.cluster.wait_for_leader(), "/v1/messages").body.splitlines())
        self.assertEqual([], [text for text in acknowledged if stored[text] == 0])
        self.assertEqual([], [text for text, times in stored.items() if times > 1 and text not in in_doubt])

    def test_a_message_under_way_at_a_master_that_hangs_is_stored_once(self):
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        follower, other = [node for node in self.cluster.nodes if node is not leader]
        for number in range(3):  # its connection to the leader is there, and its producer
            self.assertEqual(200, curl(follower, "/v1/messages", "-d", f"before {number}").status)
        leader.signal(signal.SIGSTOP)
        try:
            reply = curl(follower, "/v1/messages", "-d", "under way")
            self.assertEqual((200, {"offset": 3, "count": 1}), (reply.status, reply.json()))
        finally:
            leader.signal(signal.SIGCONT)
        self.cluster.wait_for_leader()
        for node in (leader, follower, other):
            stored = [message_of(line) for line in curl(node, "/v1/messages").body.splitlines()]
            self.assertEqual(["before 0", "before 1", "before 2", "under way"], stored)


class HttpStrangers(SharedClusterTest):
    size = 1

    def tearDown(self):
        self.assertEqual(self.begin, self.append(self.leader, "the next message of all"))
        super().tearDown()

    def test_get_a_status_that_says_what_is_wrong(self):
        for path, flags, status in (("/nothing", (), 404), ("/healthz", ("-d", "x"), 405), ("/healthz", ("-X", "DELETE"), 405),
                                    ("/healthz", ("-X", "BREW"), 501), ("/" + "x" * 9000, (), 414),
                                    ("/healthz", ("-H", "Host: a", "-H", "X: " + "y" * 70_000), 431),
                                    ("/healthz", ("-I",), 200), ("/healthz", ("-X", "OPTIONS"), 204)):
            with self.subTest(path=path[:20], flags=[flag[:20] for flag in flags]):
                reply = curl(self.leader, path, *flags)
                self.assertEqual(status, reply.status)
                if status >= 400:
                    self.assertIn("message", reply.json())
        self.assertEqual("GET, HEAD, OPTIONS", curl(self.leader, "/healthz", "-X", "OPTIONS").headers["allow"])

    def test_are_told_what_cannot_be_followed_and_closed(self):
        for data, status in ((b"GET / HTTP/1.1\r\nnonsense\r\n\r\n", b"400"), (b"GET / HTTP/3.0\r\n\r\n", b"505"),
                             (b"HELO here\r\n", b"501"), (b"POST / HTTP/1.1\r\nHost: x\r\n\r\n", b"411")):
            with self.subTest(data=data), packets.Connection(self.leader.address) as connection:
                connection.send_raw(data)
                self.assertEqual(b"HTTP/1.1 " + status, connection.read_to_end()[:12])
