"""JWTs in HTTP, Consul's API and etcd's, with real clients, and the calls of /v1/login (docs/internals/logins.md)."""
import http.client
import json
import shutil
import ssl
import subprocess
import unittest
from typing import Any

import store_test
from case import SharedClusterTest
from closed import Access
from full_store import b64
from harness.waiting import until
from issuer import AUDIENCE, Issuer, Key

JWT_BYTES_MAX = 14 * 1024
RULES = {"billing": "read append put=billing/"}
CODE = {"code": "once", "code_verifier": "verifier", "redirect_uri": "https://127.0.0.1/"}

# The program prints the status and the reason with which each of two watches ends. python-etcd3 sends its token twice.
WATCHER = """
import os, sys, etcd3, grpc
from etcd3 import etcdrpc
port, authority, jwt = sys.argv[1:]
client = etcd3.client(host="127.0.0.1", port=int(port), ca_cert=authority, user="any", password=jwt, timeout=30)
create = etcdrpc.WatchRequest(create_request=etcdrpc.WatchCreateRequest(key=b"billing/watched"))
for _ in range(2):
    try:
        for response in etcdrpc.WatchStub(client.channel).Watch(iter([create]), 30, credentials=client.call_credentials,
                                                                metadata=client.metadata):
            print("created", response.created)
    except grpc.RpcError as error:
        print(error.code().name, error.details(), dict(error.trailing_metadata()).get("bellwether-reason"), sep=" | ")
# The threads of grpcio can hold up the interpreter's shutdown.
sys.stdout.flush()
os._exit(0)
"""


class LoginsByHttp(SharedClusterTest):
    size = 1

    @classmethod
    def start_nodes(cls) -> None:
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        cls.issuer = Issuer(cls.addClassCleanup).use(cls.addClassCleanup, RULES, dashboard={"client_id": AUDIENCE})
        cls.tls = ssl.create_default_context(cafile=cls.access.authority)
        super().start_nodes()

    def connect(self) -> http.client.HTTPSConnection:
        connection = http.client.HTTPSConnection(self.leader.address, timeout=30, context=self.tls)
        self.addCleanup(connection.close)
        return connection

    def send(self, method: str, path: str, jwt: str = "", body: Any = None,
             **headers: str) -> http.client.HTTPSConnection:
        connection = self.connect()
        connection.request(method, path, None if body is None else json.dumps(body),
                           headers | ({"Authorization": f"Bearer {jwt}"} if jwt else {}))
        return connection

    def ask(self, *request: Any, **headers: str) -> tuple[int, str]:
        response = self.send(*request, **headers).getresponse()
        return response.status, response.read().decode()

    def longest_jwt(self, subject: str, seconds: float = 600) -> str:
        spare = JWT_BYTES_MAX - len(self.issuer.jwt(subject, "billing", padding=""))
        jwt = self.issuer.jwt(subject, "billing", seconds=seconds, padding="x" * (spare * 3 // 4 - 4))
        self.assertIn(JWT_BYTES_MAX - len(jwt), range(12))
        return jwt

    def refused_clients(self) -> str:
        return "\n".join(self.leader.status().get("refused", []))

    def etcdctl(self, jwt: str, *arguments: str) -> str:
        done = subprocess.run(["env", "ETCDCTL_API=3", "etcdctl", "--endpoints", f"https://{self.leader.address}",
                               "--cacert", self.access.authority, "--user", f"any:{jwt}", "--dial-timeout", "30s",
                               *arguments], capture_output=True, text=True, timeout=60)
        return done.stdout + done.stderr

    def test_the_longest_jwt_fits_each_place_of_a_token(self) -> None:
        places = {"bearer": ("/v1/status", "--oauth2-bearer", "JWT"), "basic": ("/v1/status", "--user", "any:JWT"),
                  "header": ("/v1/agent/self", "-H", "X-Consul-Token: JWT"), "query": ("/v1/agent/self?token=JWT",),
                  "gateway": ("/v3/maintenance/status", "-H", "Authorization: JWT", "-d", "{}"),
                  "password": ("/v3/auth/authenticate", "-d", '{"name":"any","password":"JWT"}')}
        for place, words in places.items():
            with self.subTest(place):
                jwt = self.longest_jwt(place)
                path, *flags = (word.replace("JWT", jwt) for word in words)
                done = subprocess.run(["curl", "-sS", "--fail-with-body", "--cacert", self.access.authority, *flags,
                                       f"https://{self.leader.address}{path}"], capture_output=True, timeout=60)
                self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_a_refusal_names_the_check_in_each_protocol(self) -> None:
        for path, body, status, words in (
                ("/v1/status", None, 401, '"code":"refused"'), ("/v1/kv/billing/a", None, 403, "Permission denied: "),
                ("/v3/kv/range", {}, 401, '"message":"etcdserver: invalid auth token"'),
                ("/v3/auth/authenticate", "password", 400, '"message":"etcdserver: authentication failed, invalid '
                                                           'user ID or password"')):
            with self.subTest(path):
                jwt = self.issuer.jwt("ada", "billing", aud=f"not{path}")
                request = ("", {"password": jwt}) if body == "password" else (jwt, body)
                got, text = self.ask("GET" if body is None else "POST", path, *request)
                self.assertEqual(status, got)
                self.assertIn(words, text)
                for said in (text, self.refused_clients()):
                    self.assertRegex(said, f"aud is .{{1,2}}not{path}")
                    self.assertNotIn(jwt, said)

    def test_an_unknown_key_is_deferred_while_the_provider_is_down(self) -> None:
        key = Key(self.issuer.folder, "key-2")
        jwt = self.issuer.jwt("ada", "billing", key=key)
        known = self.issuer.jwt("bob", "billing")
        until(lambda: self.ask("GET", "/v1/status", known)[0] == 200, "the node has the first key")
        self.issuer.mode = "web page"
        self.addCleanup(setattr, self.issuer, "mode", "up")
        requests = (("GET", "/v1/status", jwt), ("GET", "/v1/agent/self", jwt),
                    ("POST", "/v3/maintenance/status", jwt, {}),
                    ("POST", "/v3/auth/authenticate", "", {"password": jwt}))
        for path, connection in [(request[1], self.send(*request)) for request in requests]:
            response = connection.getresponse()
            expected = (500, None) if path == "/v1/agent/self" else (503, "1")
            self.assertEqual(expected, (response.status, response.getheader("Retry-After")))
            self.assertIn(b"cannot reach the identity provider", response.read())
        self.assertEqual(200, self.ask("GET", "/v1/status", known)[0])
        self.assertNotIn("cannot reach", self.refused_clients())
        self.issuer.keys.append(key)
        self.issuer.mode = "up"
        self.assertEqual([200] * len(requests), [self.ask(*request)[0] for request in requests])

    def wait_with(self, jwt: str) -> list[http.client.HTTPResponse | http.client.HTTPSConnection]:
        """Returns a blocking query, an etcd watch and a stream of events, which all wait."""
        query = self.send("GET", "/v1/kv/billing/quiet?index=999999", jwt)
        watch = self.send("POST", "/v3/watch", jwt, {"create_request": {"key": b64(b"billing/a")}})
        events = self.send("GET", "/v1/messages", jwt, Accept="text/event-stream")
        streams = [watch.getresponse(), events.getresponse()]
        self.assertEqual([200, 200], [stream.status for stream in streams])
        return [query, *streams]

    def expect_end(self, waiting: list[Any], reason: str) -> None:
        query, watch, events = waiting
        response = query.getresponse()
        self.assertEqual((403, f"Permission denied: {reason}\n"), (response.status, response.read().decode()))
        self.expect_end_of_streams(watch, events, reason)

    def expect_end_of_streams(self, watch: Any, events: Any, reason: str) -> None:
        self.assertIn(b"invalid auth token", watch.read())
        self.assertIn(reason.encode(), events.read())

    def test_waiting_requests_stop_at_the_end_of_their_jwt(self) -> None:
        query, *streams = self.wait_with(self.issuer.jwt("ada", "billing", seconds=8))
        # A blocking query returns just before, since its client would take the end for an error.
        self.assertTrue(query.getresponse().getheader("X-Consul-Index"))
        self.expect_end_of_streams(*streams, "the JWT of sso:ada has expired")

    def test_waiting_requests_stop_when_their_rule_changes(self) -> None:
        waiting = self.wait_with(self.issuer.jwt("ada", "billing"))
        self.issuer.write_logins({"billing": RULES["billing"] + " services"}, dashboard={"client_id": AUDIENCE})
        self.expect_end(waiting, "the keys or the settings of the identity provider have changed")

    @unittest.skipUnless(shutil.which("etcdctl"), "etcdctl is not installed (Debian: etcd-client)")
    def test_etcdctl_takes_a_jwt_as_its_password(self) -> None:
        jwt = self.longest_jwt("etcdctl")
        self.assertEqual("OK\n", self.etcdctl(jwt, "put", "billing/limit", "5"))
        self.assertIn("etcdserver: permission denied", self.etcdctl(jwt, "put", "other", "5"))
        self.assertIn("authentication failed", self.etcdctl(self.issuer.jwt("eve", "billing", aud="etcd"), "get", "a"))
        self.assertIn('aud is "etcd"', self.refused_clients())

    def test_a_watch_by_grpc_ends_with_unavailable(self) -> None:
        if subprocess.run([store_test.PYTHON, "-c", "import etcd3"], stderr=subprocess.DEVNULL).returncode != 0:
            self.skipTest("python3-etcd3 is not installed")
        done = subprocess.run([store_test.PYTHON, "-c", WATCHER, str(self.leader.port), self.access.authority,
                               self.longest_jwt("python", seconds=12)], capture_output=True, text=True, timeout=90)
        self.assertRegex(done.stdout,
                         r"^created True\nUNAVAILABLE \| etcdserver: the JWT has expired \| None\n"
                         r"UNAUTHENTICATED \| etcdserver: invalid auth token \| .*has expired", done.stderr)

    def log_in(self, fields: Any, provider_says: tuple[int, Any], **headers: str) -> tuple[int, Any, list[Any]]:
        """Returns the status and the body of POST /v1/login, and the forms that the provider has got."""
        forms: list[Any] = []
        self.issuer.routes["/token"] = lambda form: forms.append(form) or provider_says
        until(lambda: self.ask("GET", "/v1/login")[0] == 200, "the node has discovered the provider")

        def post() -> http.client.HTTPResponse | None:
            response = self.send("POST", "/v1/login", "", fields, **headers).getresponse()
            return None if response.status == 429 else response
        response = until(post, "the rate limit lets the call through")
        if forms:
            self.assertEqual("no-store", response.getheader("Cache-Control"))
        return response.status, json.load(response), forms

    def test_login_describes_the_provider_and_returns_its_tokens(self) -> None:
        tokens = {"id_token": self.issuer.jwt("ada", "billing"), "refresh_token": "again"}
        self.assertEqual((200, tokens, [{"grant_type": "authorization_code", **CODE, "client_id": AUDIENCE}]),
                         self.log_in(CODE, (200, {**tokens, "access_token": "not for the page"})))
        del tokens["refresh_token"]
        form = {"grant_type": "refresh_token", "refresh_token": "a&b", "client_id": AUDIENCE}
        self.assertEqual((200, tokens, [form]), self.log_in({"refresh_token": "a&b"}, (200, tokens)))
        response = self.send("GET", "/v1/login").getresponse()
        self.assertEqual("no-store", response.getheader("Cache-Control"))
        self.assertEqual({"label": "sso", "client_id": AUDIENCE, "scope": "openid profile email",
                          "authorization_endpoint": f"{self.issuer.url}/authorize"}, json.load(response))

    def test_login_returns_no_token_that_gives_no_grant(self) -> None:
        tokens = {"id_token": self.issuer.jwt("eve", "billing", aud="another app"), "refresh_token": "again"}
        status, body, _ = self.log_in(CODE, (200, tokens))
        self.assertEqual((403, "refused"), (status, body["code"]))
        self.assertIn('aud is "another app"', body["message"])
        self.assertIn('aud is "another app"', self.refused_clients())
        self.assertEqual([], [token for token in tokens.values() if token in str(body)])

    def test_login_tells_a_refusal_of_the_provider_from_its_failure(self) -> None:
        status, body, forms = self.log_in(CODE, (400, {"error": "invalid_grant"}))
        self.assertEqual((403, 1), (status, len(forms)))
        self.assertIn("invalid_grant", body["message"])
        status, body, forms = self.log_in(CODE, (502, "Bad Gateway"))
        self.assertEqual((503, "retry", 1), (status, body["code"], len(forms)))

    def test_login_passes_on_only_a_well_formed_request_of_its_own_page(self) -> None:
        for fields, headers, wanted in (
                ({}, {}, 400), ([], {}, 400), ({"code": "once"}, {}, 400), (CODE | {"refresh_token": "a"}, {}, 400),
                ({"refresh_token": ""}, {}, 400), ({"refresh_token": 1}, {}, 400), (CODE | {"client_id": "x"}, {}, 400),
                ({"refresh_token": "a" * 16 * 1024}, {}, 413), (CODE, {"Origin": "https://elsewhere.example"}, 403)):
            with self.subTest(str(fields)[:80]):
                status, _, forms = self.log_in(fields, (500, {}), **headers)
                self.assertEqual((wanted, []), (status, forms))
