"""A node and its identity provider: keys, outages and the file of --logins (docs/internals/logins.md, LI1 to LI9)."""
import json
import os
import signal
import ssl
from unittest import mock

from case import ClusterTest
from closed import Access
from harness import packets
from harness.waiting import until
from issuer import Issuer, Key, openssl

GROUPS = {"billing": "append read"}


class LoginsTest(ClusterTest):
    def setUp(self):
        super().setUp()
        Access(self.addCleanup).use(self.addCleanup)

    def connect(self, node, jwt):
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: jwt}):
            connection = packets.Connection(node.address)
        self.addCleanup(connection.close)
        return connection

    def outcome(self, node, jwt):
        """Returns "accepted", "deferred" or the refusal."""
        try:
            answer = self.connect(node, jwt).request({"type": "status"})
        except (ConnectionError, ssl.SSLError):
            return "deferred"
        return answer["message"] if answer["type"] == "error" else "accepted"


class LoginsAndProvider(LoginsTest):
    def setUp(self):
        super().setUp()
        self.issuer = Issuer(self.addCleanup).use(self.addCleanup, GROUPS)

    def test_a_jwt_has_the_permissions_of_its_rules_until_it_ends(self):
        node = self.cluster.add_node()
        large = self.issuer.jwt("ada", "billing", *(f"{number:036}" for number in range(240)))
        self.assertGreater(len(large), 13_000)
        connection = self.connect(node, large)
        self.assertEqual("appended", connection.request({"type": "append", "message": "a"})["type"])
        self.assert_error("refused", connection.request({"type": "snapshot"}))
        why = 'the JWT\'s aud is "account", but sso expects one of ["bellwether"]'
        self.assertEqual(why, self.outcome(node, self.issuer.jwt("ada", "billing", aud="account")))
        self.assertIn(why, "".join(node.status()["refused"]))
        self.assertIn("aud is", self.outcome(node, self.issuer.jwt("ada", "billing", aud="other")))
        [refused] = node.status()["refused"]
        self.assertRegex(refused, 'aud is "other".*: 2 times')
        brief = self.issuer.jwt("ada", "billing", seconds=8)
        silent, served = self.connect(node, brief), self.connect(node, brief)
        self.assertEqual("appended", served.request({"type": "append", "message": "b"})["type"])
        self.assertEqual(b"", served.read_to_end())
        until(lambda: "has expired" in self.outcome(node, brief), "the node refuses the JWT")
        silent.send({"type": "append", "message": "too late"})
        self.assertEqual(b"", silent.read_to_end())
        self.assertEqual(2, self.append(node, "c"))

    def test_a_rotation_closes_only_the_connections_of_the_dropped_key(self):
        node = self.cluster.add_node()
        old_jwt = self.issuer.jwt("ada", "billing")
        old = self.connect(node, old_jwt)
        self.assertEqual("appended", old.request({"type": "append", "message": "a"})["type"])
        operator = self.connect(node, os.environ[packets.TOKEN_VARIABLE])
        self.issuer.keys = [Key(self.issuer.folder, "key-2")]
        self.assertEqual("accepted", self.outcome(node, self.issuer.jwt("ada", "billing")))
        self.assertEqual(b"", old.read_to_end())
        self.assertIn('kid is "key-1"', self.outcome(node, old_jwt))
        self.assertEqual("appended", operator.request({"type": "append", "message": "b"})["type"])

    def test_known_keys_outlast_an_outage_and_a_restart(self):
        node = self.cluster.add_node()
        until(lambda: "key-1" in (node.data / "login-keys.json").read_text(), "the node has saved the key")
        unpublished = Key(self.issuer.folder, "key-2")
        for mode in ("web page", "hangs"):
            self.issuer.mode = mode
            node.kill()
            node.start()
            self.cluster.wait_until_serving()
            self.assertEqual("accepted", self.outcome(node, self.issuer.jwt(mode, "billing")))
            self.assertEqual("deferred", self.outcome(node, self.issuer.jwt("ada", "billing", key=unpublished)))
            self.append(node, "an operator's token gets in")
        self.assertIn("sends a document that is not valid JSON (line 1). Its known keys stay in use", node.said())
        node.stop()

    def test_a_changed_file_takes_permissions_away_and_a_bad_one_changes_nothing(self):
        node = self.cluster.add_node("--log-file", self.cluster.directory / "log")
        jwt = self.issuer.jwt("ada", "billing")
        connection = self.connect(node, jwt)
        self.assertEqual("appended", connection.request({"type": "append", "message": "a"})["type"])
        self.issuer.logins.write_text('{"sso": {"isuer": ""}}')
        node.signal(signal.SIGHUP)
        until(lambda: 'unknown field "isuer"' in (self.cluster.directory / "log").read_text(), "the node warns")
        self.assertEqual("appended", connection.request({"type": "append", "message": "b"})["type"])
        other = self.cluster.new_node().start("--clusterip", node.address)
        self.assertEqual(2, other.wait_for_exit())
        self.assertIn('unknown field "isuer"', other.said())
        self.issuer.write_logins({"billing": "read"})
        node.signal(signal.SIGHUP)
        self.assertEqual(b"", connection.read_to_end())
        self.assert_error("refused", self.connect(node, jwt).request({"type": "append", "message": "c"}))


class LoginsAndPrivateProvider(LoginsTest):
    def certificate(self, name):
        path = self.cluster.directory / name
        path.write_bytes(openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                                 "-keyout", "-", "-subj", "/CN=issuer", "-addext", "subjectAltName=IP:127.0.0.1"))
        return path

    def test_only_the_named_authority_counts_and_only_the_key_url_gets_the_bearer_token(self):
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        right = self.certificate("right.pem")
        tls.load_cert_chain(right)
        issuer = Issuer(self.addCleanup, tls)
        trusted, bearer = self.certificate("trusted.pem"), issuer.folder / "token"
        bearer.write_text("sesame\r\n")
        issuer.use(self.addCleanup, GROUPS, keys=f"{issuer.url}/keys", ca_file=str(trusted), bearer_file="token",
                   dashboard={"client_id": "bellwether"})
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(right)):
            node = self.cluster.add_node()
        until(lambda: f"an authority in {trusted}" in node.said(), "the node distrusts the provider")
        self.assertEqual([], issuer.requests)
        trusted.write_bytes(right.read_bytes())
        self.assertEqual("accepted", self.outcome(node, issuer.jwt("ada", "billing")))
        self.assertEqual({("/.well-known/openid-configuration", None), ("/keys", "Bearer sesame")},
                         {(path, headers["Authorization"]) for path, headers in issuer.requests})

    def test_discovery_must_name_the_issuer_and_a_key_file_needs_none(self):
        issuer = Issuer(self.addCleanup).use(self.addCleanup, GROUPS)
        document = {**issuer.discovery({})[1], "issuer": "https://other"}
        issuer.routes["/.well-known/openid-configuration"] = lambda _: (200, document)
        node = self.cluster.add_node()
        until(lambda: 'names the issuer "https://other"' in node.said(), "the node rejects the document")
        self.assertNotIn("/keys", [path for path, _ in issuer.requests])
        (issuer.folder / "keys.json").write_text(json.dumps({"keys": [issuer.keys[0].jwk]}))
        issuer.write_logins(GROUPS, keys="keys.json")
        node.stop()
        node.start()
        self.cluster.wait_until_serving()
        self.assertEqual("accepted", self.outcome(node, issuer.jwt("ada", "billing")))
