"""Kafka's clients at a closed cluster (docs/internals/kafka.md, KA8). rights_test.py has the right of each call."""
import json
import shutil
import ssl
import struct
import subprocess
import urllib.request

from case import ClusterTest, SharedClusterTest
from closed import Access, ctl
from harness.cluster import Node
from harness.waiting import until
from small_kafka import API_VERSIONS, FETCH, METADATA, PRODUCE, Connection, batch, messages_in, with_gzip
from small_kafka_admin import SASL_AUTHENTICATE, SASL_HANDSHAKE, log_in, logged_in, plain
from small_kafka_transactions import Transactor

UNKNOWN_LOG, TOO_LARGE, NO_RIGHT, NO_MECHANISM, OUT_OF_TURN, LOGIN_FAILED, INVALID_RECORD = 3, 10, 29, 33, 34, 58, 87
MECHANISMS = ["PLAIN", "OAUTHBEARER"]

BY_KAFKA_PYTHON = """
import sys
from kafka import KafkaConsumer, KafkaProducer, TopicPartition
door = dict(bootstrap_servers=sys.argv[1], security_protocol="SASL_SSL", ssl_cafile=sys.argv[2], sasl_mechanism="PLAIN",
            sasl_plain_username="anybody", sasl_plain_password=input())
KafkaProducer(retries=100, **door).send("python", b"hello").get(60)
consumer = KafkaConsumer(auto_offset_reset="earliest", **door)
consumer.assign([TopicPartition("python", 0)])
print(next(consumer).value.decode())
"""


def with_certificate(access: Access, *grant: str) -> ssl.SSLContext:
    path = access.folder / f"{grant[0]}.pem"
    path.write_text(ctl("certificate", *grant, "--secret", access.secret))
    tls = ssl.create_default_context(cafile=access.authority)
    tls.load_cert_chain(path)
    return tls


def topics_seen_by(kafka: Connection) -> list[str]:
    return [topic["name"] for topic in kafka.ask(METADATA, 12, topics=None)["topics"]]


class KafkaAtClosedNode(SharedClusterTest):
    size = 1
    access: Access

    @classmethod
    def start_nodes(cls) -> None:
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        super().start_nodes()

    def setUp(self) -> None:
        super().setUp()
        self.tls = ssl.create_default_context(cafile=self.access.authority)
        self.token = self.access.token("app", "all")

    def stranger(self) -> Connection:
        return self.enterContext(Connection(self.leader.port, tls=self.tls))

    def test_login_works_in_every_version(self) -> None:
        for version in range(3):
            kafka = self.stranger()
            self.assertEqual(0, kafka.ask(API_VERSIONS, 3)["error"])
            self.assertEqual({"error": 0, "mechanisms": MECHANISMS}, kafka.ask(SASL_HANDSHAKE, 1, mechanism="PLAIN"))
            self.assertEqual(0, kafka.ask(SASL_AUTHENTICATE, version, login=plain(self.token))["error"])
            self.assertEqual(self.leader.id, kafka.ask(METADATA, 12)["controller"])

    def test_login_behind_the_oldest_handshake_is_a_bare_length_and_text(self) -> None:
        for token, answer in ((self.token[:-4], None), (self.token, b"")):
            kafka = self.stranger()
            self.assertEqual(0, kafka.ask(SASL_HANDSHAKE, 0, mechanism="PLAIN")["error"])
            kafka.send_frame(plain(token))
            self.assertEqual(answer, kafka.receive_frame())
        self.assertEqual(self.leader.id, kafka.ask(METADATA, 1)["controller"])

    def test_wrong_login_is_told_why_and_has_no_second_try(self) -> None:
        foreign = Access(self.addCleanup).token("app", "all")
        for login, words in ((plain(foreign), "another cluster"), (plain(""), "token"),
                             (self.token.encode(), "not a SASL PLAIN login"),
                             (plain(self.token) + b"\0", "not a SASL PLAIN login")):
            kafka = self.stranger()
            kafka.ask(SASL_HANDSHAKE, 1, mechanism="PLAIN")
            refusal = kafka.ask(SASL_AUTHENTICATE, 1, login=login)
            self.assertEqual(LOGIN_FAILED, refusal["error"])
            self.assertIn(words, refusal["message"])
            self.assertNotIn("bwt1_", refusal["message"])
            self.assertIsNone(kafka.receive_frame())

    def test_other_mechanism_or_order_is_refused(self) -> None:
        self.assertEqual({"error": NO_MECHANISM, "mechanisms": MECHANISMS},
                         self.stranger().ask(SASL_HANDSHAKE, 1, mechanism="SCRAM-SHA-256"))
        self.assertEqual(OUT_OF_TURN, self.stranger().ask(SASL_AUTHENTICATE, 2, login=plain(self.token))["error"])
        with logged_in(self.leader.port, self.tls, self.access.token("little")) as kafka:
            self.assertEqual(OUT_OF_TURN, kafka.ask(SASL_AUTHENTICATE, 2, login=plain(self.token))["error"])
            self.assertIsNone(kafka.receive_frame())

    def test_stranger_gets_no_byte_without_tls_or_for_more_than_a_login(self) -> None:
        without_tls = self.enterContext(Connection(self.leader.port))
        asks, sends_much, by_packet = (self.stranger() for _ in range(3))
        without_tls.send(API_VERSIONS, 0)
        asks.ask(SASL_HANDSHAKE, 1, mechanism="PLAIN")
        asks.send(METADATA, 1)
        sends_much.socket.sendall(struct.pack(">i", 16 * 1024 + 1))
        by_packet.socket.sendall(json.dumps({"type": "login", "token": self.token}).encode() + b"\n")
        by_packet.send(METADATA, 1)
        for kafka in (without_tls, asks, sends_much, by_packet):
            self.assertIsNone(kafka.receive_frame())

    def test_revoked_name_loses_its_connection_and_is_told_so(self) -> None:
        token = self.access.token("gone", "all")
        with logged_in(self.leader.port, self.tls, token) as kafka:
            kafka.send(FETCH, 11, max_wait_ms=300_000, topics=[{"name": "messages", "parts": [{"offset": self.begin}]}])
            self.assertEqual(0, self.cluster.ctl("revoke", "gone").returncode)
            self.assertIsNone(kafka.receive_frame())
        self.assertIn("was revoked", log_in(self.stranger(), token)["message"])

    def test_certificate_authenticates_with_its_permissions_until_it_is_revoked(self) -> None:
        tls = with_certificate(self.access, "signed", "append=signed", "read=signed")
        with Connection(self.leader.port, tls=tls) as kafka:
            # The first request may be larger than those of a client that has not authenticated.
            large = batch([b"a" * 20_000])
            refused = kafka.ask(PRODUCE, 9, topics=[{"name": "messages", "parts": [{"records": large}]}])
            self.assertEqual(NO_RIGHT, refused["topics"][0]["parts"][0]["error"])
            self.assertEqual(0, self.cluster.ctl("append", "--topic", "signed", "a").returncode)
            self.assertEqual(["signed"], topics_seen_by(kafka))
            fetched = kafka.ask(FETCH, 11, topics=[{"name": "signed", "parts": [{"offset": 0}]}])
            self.assertEqual([(0, b"a")], messages_in(fetched["topics"][0]["parts"][0]["records"]))
            self.assertEqual(0, self.cluster.ctl("revoke", "signed").returncode)
            self.assertIsNone(kafka.receive_frame())
        foreign = with_certificate(Access(self.addCleanup), "foreign", "read")
        foreign.load_verify_locations(self.access.authority)
        for refused_tls in (tls, foreign):
            with Connection(self.leader.port, tls=refused_tls) as kafka:
                kafka.send(METADATA, 1)
                self.assertIsNone(kafka.receive_frame())
        until(lambda: "Metadata with a certificate that has expired, was revoked" in self.leader.said(),
              "the log blames the certificate instead of advising SASL")

    def test_token_replaces_the_certificate_of_its_connection(self) -> None:
        tls = with_certificate(self.access, "both", "read")
        with logged_in(self.leader.port, tls, self.access.token("little")) as kafka:
            self.assertEqual([], topics_seen_by(kafka))
        with Connection(self.leader.port, tls=tls) as kafka:
            self.assertEqual(LOGIN_FAILED, log_in(kafka, "no token")["error"])
            self.assertIsNone(kafka.receive_frame())

    def test_nothing_is_unpacked_for_a_log_without_the_right(self) -> None:
        """Four malformed batches use up what a request may unpack. The batch behind them tells whether they have."""
        bad, good = with_gzip(batch([b"a"]), b"no gzip"), with_gzip(batch([b"a"]))
        kafka = self.enterContext(logged_in(self.leader.port, self.tls, self.access.token("packer", "append=own")))

        def errors(log_of_bad: str) -> list[int]:
            topics = [{"name": log_of_bad, "parts": [{"records": bad}] * 4},
                      {"name": "own", "parts": [{"records": good}]}]
            answer = kafka.ask(PRODUCE, 9, topics=topics)
            return [part["error"] for topic in answer["topics"] for part in topic["parts"]]
        self.assertEqual([INVALID_RECORD] * 4 + [TOO_LARGE], errors("own"))
        self.assertEqual([NO_RIGHT] * 4 + [UNKNOWN_LOG], errors("foreign"))

    def kcat(self, token: str, *flags: str, text: str = "") -> subprocess.CompletedProcess[str]:
        settings = self.access.folder / "kcat.conf"
        settings.write_text(f"security.protocol=SASL_SSL\nssl.ca.location={self.access.authority}\n"
                            f"sasl.mechanism=PLAIN\nsasl.username=anybody\nsasl.password={token}\n")
        return subprocess.run(["kcat", "-F", settings, "-b", self.leader.address, *flags], input=text,
                              capture_output=True, text=True, timeout=120)

    def test_kcat_uses_the_logs_of_its_token_and_sees_no_others(self) -> None:
        if shutil.which("kcat") is None:
            self.skipTest("kcat is not installed")
        token = self.access.token("shop", "append=orders", "read=orders")
        self.assertEqual(0, self.kcat(token, "-P", "-t", "orders-eu", text="order 17\n").returncode)
        self.assertEqual("order 17\n", self.kcat(token, "-C", "-e", "-t", "orders-eu").stdout)
        listed = json.loads(self.kcat(token, "-L", "-J").stdout)
        self.assertEqual(["orders-eu"], [topic["topic"] for topic in listed["topics"]])
        self.assertIn("Topic authorization failed", self.kcat(token, "-C", "-e", "-t", "messages").stderr)

    def test_kafka_python_logs_in(self) -> None:
        if subprocess.run(["/usr/bin/python3", "-c", "import kafka"], capture_output=True).returncode != 0:
            self.skipTest("/usr/bin/python3 has no module kafka")
        done = subprocess.run(["/usr/bin/python3", "-c", BY_KAFKA_PYTHON, self.leader.address, self.access.authority],
                              input=self.token, capture_output=True, text=True, timeout=120)
        self.assertEqual("hello\n", done.stdout, done.stderr)


class KafkaAtTheDoor(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.tls = ssl.create_default_context(cafile=self.access.authority)

    def test_allow_open_serves_without_tls_and_takes_no_token_there(self) -> None:
        node = self.cluster.add_node("--allow-open")
        with Connection(node.port) as kafka:
            self.assertEqual(["messages"], [topic["name"] for topic in kafka.ask(METADATA, 12, topics=None)["topics"]])
            self.assertEqual({"error": OUT_OF_TURN, "mechanisms": []}, kafka.ask(SASL_HANDSHAKE, 1, mechanism="PLAIN"))
        with logged_in(node.port, self.tls, self.access.token("little")) as kafka:
            self.assertEqual([], kafka.ask(METADATA, 12, topics=None)["topics"])

    def error_of_login(self, node: Node, name: str) -> int | None:
        """Returns None if the node closes the connection without an answer."""
        with Connection(node.port, tls=self.tls) as kafka:
            try:
                return int(log_in(kafka, self.access.token(name, "all"))["error"])
            except ConnectionError:
                return None

    def test_member_that_was_away_lets_nobody_in_before_it_knows_who_was_revoked(self) -> None:
        other, away = self.cluster.start(2)
        for node in (away, other):
            node.kill()
        away.start()
        until(lambda: away.status()["members"], "it is back")
        self.assertIsNone(self.error_of_login(away, "web"))
        with Connection(away.port, tls=with_certificate(self.access, "web", "read")) as kafka:
            kafka.send(API_VERSIONS, 0)
            self.assertIsNone(kafka.receive_frame())
        other.start()
        until(lambda: self.error_of_login(away, "web") == 0, "it has heard from a majority")


class RevokedProducers(ClusterTest):
    def test_lose_their_transactions_also_after_a_restart(self) -> None:
        """The transaction of a revoked token held back all consumers until its timeout."""
        access = Access(self.addCleanup).use(self.addCleanup)
        [node] = self.cluster.start(1)
        tls = ssl.create_default_context(cafile=access.authority)
        self.cluster.ctl("append", "--topic", "orders", "first")
        for name, version in (("gone", 1), ("gone", 2), ("stays", 2)):
            with logged_in(node.port, tls, access.token(name, "append")) as kafka:
                producer = Transactor(kafka, f"{name}-{version}", version)
                self.assertEqual([0], producer.add("orders") if version == 1 else [0])
                self.assertEqual(0, producer.produce("orders", [b"open"]))
        self.assertEqual(0, self.cluster.ctl("snapshot").returncode)
        node.kill()
        node.start()
        self.cluster.wait_until_serving()
        self.assertEqual(0, self.cluster.ctl("revoke", "gone").returncode)

        def open_ids(*permissions: str) -> list[str]:
            request = urllib.request.Request(f"https://{node.address}/v1/transactions", headers={
                "Authorization": f"Bearer {access.token('viewer', *permissions)}"})
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                                 urllib.request.HTTPSHandler(context=tls))
            with opener.open(request, timeout=60) as response:
                return [one["id"] for one in json.load(response)["transactions"]]
        until(lambda: open_ids("all") == ["stays-2"], "only the other token's transaction is open")
        self.assertEqual(([""], []), (open_ids("read=orders"), open_ids("read=bills")))
