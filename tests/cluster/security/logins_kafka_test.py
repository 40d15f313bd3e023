"""Kafka's clients with JWTs (docs/internals/logins.md, LI12). tests/unit/api/kafka/sasl_test.cpp has each rule."""
import shutil
import signal
import ssl
import subprocess
import time
import unittest

from case import ClusterTest, SharedClusterTest, thorough
from closed import Access
from folders import SUPPORT
from harness.waiting import until
from issuer import Issuer, Key
from kafka_programs import PYTHON, Program, has_module, make_log
from small_kafka import FETCH, METADATA, PRODUCE, Connection, Fields, batch, messages_in
from small_kafka_admin import SASL_AUTHENTICATE, SASL_HANDSHAKE
from small_kafka_groups import Consumer, codes_in, places
from token_endpoint import TokenEndpoint

TOPIC_AUTHORIZATION_FAILED, SASL_AUTHENTICATION_FAILED = 29, 58
GROUPS = {"apps": "read append", "orders": "read=orders", "bills": "read=bills"}
PROGRAM = SUPPORT / "kafka_login_program.py"


def log_in(kafka: Connection, jwt: str) -> Fields:
    assert kafka.ask(SASL_HANDSHAKE, 1, mechanism="OAUTHBEARER")["error"] == 0
    return kafka.ask(SASL_AUTHENTICATE, 2, login=f"n,,\1auth=Bearer {jwt}\1\1".encode())


class WithJwts(ClusterTest):
    access: Access
    issuer: Issuer

    def connect(self, jwt: str | None = None) -> Connection:
        tls = ssl.create_default_context(cafile=self.access.authority)
        kafka = self.enterContext(Connection(self.cluster.wait_until_serving().port, tls=tls))
        if jwt:
            self.assertIsNone(log_in(kafka, jwt)["message"])
        return kafka


class KafkaLogins(WithJwts, SharedClusterTest):
    size = 1

    @classmethod
    def start_nodes(cls) -> None:
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        cls.issuer = Issuer(cls.addClassCleanup).use(cls.addClassCleanup, GROUPS)
        super().start_nodes()
        for topic, partitions in (("orders", 1), ("bills", 2)):
            make_log(cls.cluster, topic, partitions)

    def test_a_refusal_names_the_check_to_the_client_and_in_the_status(self) -> None:
        jwt = self.issuer.jwt("ann", "apps", aud="account")
        refusal = log_in(self.connect(), jwt)
        self.assertEqual(SASL_AUTHENTICATION_FAILED, refusal["error"])
        self.assertRegex(refusal["message"], "aud.*account")
        self.assertRegex(str(self.leader.status()["refused"]), r"Kafka client test\) without a valid token \(.*account")
        self.assertNotIn(jwt.split(".")[1], refusal["message"] + self.leader.said())

    def test_a_jwt_of_nearly_14_kib_is_accepted_and_a_larger_one_is_told_the_limit(self) -> None:
        jwt = self.issuer.jwt("ann", "apps", padding="x" * 10_200)
        self.assertGreater(len(jwt), 14_000)
        self.connect(jwt)
        refusal = log_in(self.connect(), self.issuer.jwt("ann", "apps", padding="x" * 11_000))
        self.assertIn("the limit is 14336", refusal["message"])

    def test_a_fetch_session_follows_the_permissions_of_the_latest_jwt(self) -> None:
        kafka = self.connect(self.issuer.jwt("ann", "orders", "bills"))
        first = kafka.ask(FETCH, 11, session_epoch=0, topics=[{"name": "bills", "parts": [{"offset": 0}]}])
        self.assertEqual([0], codes_in(first))
        self.assertEqual(0, log_in(kafka, self.issuer.jwt("ann", "orders"))["error"])
        second = kafka.ask(FETCH, 11, session=first["session"], session_epoch=1)
        self.assertEqual([TOPIC_AUTHORIZATION_FAILED], codes_in(second))

    def test_a_regex_follows_the_permissions_of_the_latest_jwt(self) -> None:
        kafka = self.connect(self.issuer.jwt("ann", "orders"))
        member = Consumer(kafka, "patterns", "member", names=[], regex="orders|bills").wait_for(1)
        for groups, partitions in ((["orders", "bills"], 3), (["bills"], 2)):
            self.assertEqual(0, log_in(kafka, self.issuer.jwt("ann", *groups))["error"])
            member.wait_for(partitions)

    def test_a_revocation_ends_a_waiting_fetch_and_refuses_later_jwts(self) -> None:
        kafka = self.connect(self.issuer.jwt("gone", "apps"))
        self.assertEqual(0, log_in(kafka, self.issuer.jwt("gone", "apps"))["error"])
        kafka.send(FETCH, 11, max_wait_ms=300_000, topics=[{"name": "bills", "parts": [{"offset": 0}]}])
        self.assertEqual(0, self.cluster.ctl("revoke", "sso:gone").returncode)
        self.assertIsNone(kafka.receive_frame())
        self.assertIn("was revoked", log_in(self.connect(), self.issuer.jwt("gone", "apps"))["message"])

    @unittest.skipUnless(shutil.which("kcat"), "kcat is not installed")
    def test_kcat_sends_a_jwt_as_its_password_and_shows_a_refusal(self) -> None:
        def kcat(jwt: str, *flags: str) -> subprocess.CompletedProcess[str]:
            settings = ("security.protocol=SASL_SSL", f"ssl.ca.location={self.access.authority}",
                        "sasl.mechanism=PLAIN", "sasl.username=any", f"sasl.password={jwt}")
            return subprocess.run(["kcat", "-b", self.leader.address, *(f"-X{one}" for one in settings), *flags],
                                  input="order 17\n", capture_output=True, text=True, timeout=120)
        jwt = self.issuer.jwt("ann", "apps")
        self.assertEqual(0, kcat(jwt, "-P", "-t", "orders").returncode)
        self.assertEqual("order 17\n", kcat(jwt, "-C", "-e", "-t", "orders").stdout)
        self.assertIn("expired", kcat(self.issuer.jwt("ann", "apps", seconds=-5), "-C", "-t", "orders").stderr)


class KafkaAndTheProvider(WithJwts):
    def start(self, size: int, **fields: str) -> None:
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.issuer = Issuer(self.addCleanup).use(self.addCleanup, GROUPS, **fields)
        self.cluster.flags = ["--rebalance-delay", "0"]
        self.cluster.start(size)

    def test_an_outage_defers_a_new_key_and_a_withdrawn_key_closes_only_its_connections(self) -> None:
        self.start(1)
        stays, renews = (self.connect(self.issuer.jwt("ann", "apps")) for _ in range(2))
        self.issuer.mode = "web page"
        self.issuer.keys.append(Key(self.issuer.folder, "key-2"))
        self.assertRaises(ConnectionError, log_in, self.connect(), self.issuer.jwt("ann", "apps"))
        self.assertEqual(0, log_in(stays, self.issuer.jwt("ann", "apps", key=self.issuer.keys[0]))["error"])
        self.issuer.mode = "up"
        self.assertEqual(0, log_in(renews, self.issuer.jwt("ann", "apps"))["error"])
        # The unknown key makes the node fetch the set again.
        self.issuer.keys = [self.issuer.keys[1], Key(self.issuer.folder, "key-3")]
        self.connect(self.issuer.jwt("ann", "apps"))
        self.assertIsNone(stays.receive_frame())
        self.assertTrue(renews.ask(METADATA, 12)["brokers"])

    def produce(self, order: str) -> None:
        with self.connect(self.access.token("shop", "append")) as kafka:
            topics = [{"name": "orders", "parts": [{"records": batch([order.encode()])}]}]
            self.assertEqual([0], codes_in(kafka.ask(PRODUCE, 9, topics=topics)))

    @thorough("it waits for five JWTs to expire, one after the other")
    def test_a_transaction_and_groups_survive_five_refreshes_and_a_leader_kill(self) -> None:
        """Neither of these clients reauthenticates, so each expiry closes all of its connections."""
        if not (has_module("confluent_kafka") and has_module("kafka")):
            self.skipTest(f"{PYTHON} lacks confluent_kafka or kafka")
        leeway_s = 4
        self.start(3, leeway=f"{leeway_s}s")
        for topic in ("orders", "copies"):
            make_log(self.cluster, topic, 1)
        endpoint = TokenEndpoint(self.issuer, seconds=1)
        addresses = ",".join(node.address for node in self.cluster.nodes)
        clients = {name: Program(self.cluster, [PYTHON, PROGRAM, name, addresses, self.access.authority, endpoint.url])
                   for name in ("librdkafka", "kafka-python")}
        for client in clients.values():
            self.addCleanup(client.kill)
        orders = [f"order-{number}" for number in range(6)]
        for number, order in enumerate(orders):
            end = endpoint.last_expiry + leeway_s if number else 0
            until(lambda: time.time() > end, "every JWT that has been used so far has expired")
            if number == 3:
                # kafka-python 2.0.2 raises from poll() if a server dies between accepting it and its login.
                leader = self.cluster.wait_until_serving()
                clients["kafka-python"].process.send_signal(signal.SIGSTOP)
                leader.kill()
                clients["kafka-python"].process.send_signal(signal.SIGCONT)
            self.produce(order)
            for name, client in clients.items():
                until(lambda: order in client.said("handled"), f"{name} has handled {order}")
        for name, client in clients.items():
            self.assertEqual((["0"], []), (client.said("got"), client.said("gave")), name)
            client.end()
            self.assertEqual(orders, client.said("handled"), name)
        kafka = self.connect(self.issuer.jwt("ann", "apps"))
        self.assertEqual([{("orders", 0): len(orders)}] * 2, [places(kafka, name) for name in clients])
        copies = kafka.ask(FETCH, 11, isolation=1, topics=[{"name": "copies", "parts": [{"offset": 0}]}])
        [partition] = copies["topics"][0]["parts"]
        self.assertFalse(partition["aborted"])
        values = [value.decode() for _, value in messages_in(partition["records"])]
        self.assertEqual(orders, [value for value in values if value.startswith("order")])
