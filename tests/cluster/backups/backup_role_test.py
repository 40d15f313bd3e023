"""--bucket-role and locked buckets (docs/internals/bucket.md, OS1, OS15 and OS16).

Each test has a network namespace with only loopback, and the endpoint variables name mocks. The default addresses and
the refresh after four minutes are in tests/unit/bucket/role_test.cpp.
"""
import contextlib
import http.client
import json
import os
import re
import subprocess
import sys
import time
import unittest
from unittest import mock

import conda_forge
import s3_server
from archive_test import values
from backup_test import BackupTest
from case import thorough
from client_drivers import PIP, installed
from company_network import IP, server_tls
from harness import network
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from mock_roles import (Key, MockContainerAgent, MockInstance, MockSource, MockSts, RoleBucket,
                        enter_network_without_routes, s3_error)
from mock_routes import PROXY_IP, PROXY_URL, Handler, MockProxy, MockServer, Response

URL = "s3://acme/prod"


class RoleTest(BackupTest):
    def setUp(self) -> None:
        if reason := network.why_not():
            raise unittest.SkipTest(reason)
        enter_network_without_routes()
        super().setUp()
        folder = self.cluster.directory
        self.tls = server_tls(folder / "server.pem", folder / "server.key")
        self.bucket = self.enterContext(contextlib.closing(RoleBucket()))
        self.sts = MockSts(IP, 9001, folder, self.bucket.new_key, self.tls)
        self.agent = MockContainerAgent("127.0.0.1", 9002, folder, self.bucket.new_key)
        self.instance = MockInstance(IP, 9003, folder, self.bucket.new_key)
        self.sources = [self.sts, self.agent, self.instance]
        for source in self.sources:
            self.addCleanup(source.close)
        kept = {name: value for name, value in os.environ.items() if not re.match(r"AWS_|\w+_proxy$", name, re.I)}
        self.enterContext(mock.patch.dict(
            os.environ, kept | self.instance.variables(), clear=True, AWS_ENDPOINT_URL=f"http://{IP}:9000",
            AWS_ENDPOINT_URL_STS=self.sts.url, SSL_CERT_FILE=str(folder / "server.pem"), BELLWETHER_BUCKET_KEY="none"))
        # With this history, an hour of the rules lasts 2 s, and the leader makes a run each second.
        self.cluster.flags = ["--bucket", URL, "--bucket-history", "48s", "--bucket-role"]

    def back_up_message(self, text: str) -> None:
        self.append(leader := self.cluster.wait_until_serving(), text)
        until(lambda: leader.status()["bucket"]["current"], f"the bucket has the message '{text}'")

    def restored_messages(self) -> list[str]:
        for node in self.cluster.running():
            node.kill()
        return values(self.restore("--bucket-role", folder=URL), "messages")

    def check(self, status: int = 0, **variables: str) -> str:
        said: str = self.ctl("check", URL, "--bucket-role", status=status, environment=variables)
        self.assert_no_secret_in(said)
        return said

    def assert_no_secret_in(self, text: str) -> None:
        tokens = [token for source in self.sources for token in source.tokens]
        keys = [value for key in list(self.bucket.keys.values()) for value in key.values()]
        self.assertEqual([], [secret for secret in (*tokens, *keys, self.agent.PATH) if secret in text], text)

    def assert_no_secret_at(self, node: Node) -> None:
        doctor = self.cluster.ctl("doctor", at=node)
        self.assert_no_secret_in(node.said() + node.printed() + str(node.status())
                                 + (doctor.stdout + doctor.stderr + curl(node, "/metrics").body).decode())

    def wait_for_doctor(self, pattern: str) -> None:
        until(lambda: re.search(pattern, " ".join(self.cluster.ctl("doctor").stdout.decode().split()), re.I),
              f"doctor says '{pattern}'", poll_s=0.2)


class BucketRole(RoleTest):
    def check_backup_and_restore(self, source: MockSource) -> None:
        """All later sources are configured too, and so is a permanent key."""
        for configured in self.sources[self.sources.index(source):]:
            os.environ.update(configured.variables())
        os.environ.update(AWS_ACCESS_KEY_ID="ignored", AWS_SECRET_ACCESS_KEY="ignored")
        node = self.cluster.add_node()
        self.back_up_message("first")
        self.assertEqual(1, source.fetches, "the threads share the key")
        source.rotate_token()
        self.bucket.expire_keys()
        self.back_up_message("second")
        self.assertEqual(2, source.fetches)
        self.assertNotIn("ExpiredToken", node.said())
        self.assert_no_secret_at(node)
        self.assertEqual(["first", "second"], self.restored_messages())
        self.assertEqual([source], [asked for asked in self.sources if asked.requests])

    def test_a_web_identity_backs_up_renews_its_key_and_restores(self) -> None:
        self.check_backup_and_restore(self.sts)

    def test_a_container_backs_up_renews_its_key_and_restores(self) -> None:
        self.check_backup_and_restore(self.agent)

    def test_an_instance_backs_up_renews_its_key_and_restores(self) -> None:
        self.check_backup_and_restore(self.instance)

    def test_a_restore_outlasts_its_key_and_names_the_flag_for_the_new_node(self) -> None:
        node = self.cluster.add_node()
        for text in "abc":
            self.back_up_message(text)
        node.kill()

        def expire_first_key(request: Handler) -> None:
            if "?" not in request.path and not self.bucket.expired:
                self.bucket.expire_keys()
        self.bucket.on_request = expire_first_key
        self.assertEqual(list("abc"), self.restored_messages())
        self.assertEqual(3, self.instance.fetches, "the node has fetched once, and the restore twice")
        self.assertIn("--bucket-role", self.ctl("restore", URL, "--bucket-role", "--data-dir", self.folder))

    def test_an_expired_key_is_replaced_only_once_for_a_request(self) -> None:
        self.bucket.on_request = lambda _: self.bucket.expire_keys()
        self.assertRegex(self.check(1), "ExpiredToken .*; check that the instance metadata service at")
        self.assertEqual((2, 2), (self.bucket.refusals, self.instance.fetches))

    def test_no_source_is_asked_without_the_flag(self) -> None:
        os.environ.update(self.sts.variables() | self.agent.variables())
        self.assertIn("--bucket-role", self.ctl("check", URL, status=1))
        key = self.bucket.new_key()
        os.environ.update(AWS_ACCESS_KEY_ID=key["AccessKeyId"], AWS_SECRET_ACCESS_KEY=key["SecretAccessKey"],
                          AWS_SESSION_TOKEN=key["Token"])
        self.cluster.flags.remove("--bucket-role")
        node = self.cluster.add_node()
        self.back_up_message("first")
        self.bucket.expire_keys()
        self.wait_for_doctor("ExpiredToken .*renew the credentials")
        self.assert_no_secret_at(node)
        self.assertEqual([0] * 3, [source.requests for source in self.sources])

    def test_a_refusal_is_shown_without_the_token_and_leads_to_no_other_source(self) -> None:
        os.environ.update(self.agent.variables())
        self.agent.token_file.write_text(f"Bearer {self.agent.tokens[0]}\n")
        self.assertRegex(self.check(1), "container's credentials endpoint at .* 401 .InvalidIdentityToken")
        self.agent.token_file.write_text(f"{self.agent.tokens[0]}\r\nHost: other")
        self.assertIn("line break", self.check(1))
        self.sts.tokens.append("another-token")
        self.assertRegex(self.check(1, **self.sts.variables()), "STS endpoint at .* 400 .InvalidIdentityToken")
        self.sts.token_file.unlink()
        self.assertIn(str(self.sts.token_file), self.check(1, **self.sts.variables()))
        self.assertEqual([1, 1, 0], [source.requests for source in self.sources])

    def test_a_refusal_in_plain_text_is_shown_and_a_passing_one_is_retried(self) -> None:
        os.environ.update(self.agent.variables())
        self.agent.own_response = (400, f"(ExpiredTokenException): {self.agent.tokens[0]} is expired\n".encode())
        self.assertIn("400 ((ExpiredTokenException): [hidden] is expired)", self.check(1))
        self.assertEqual(1, self.agent.requests)
        self.agent.own_response = (429, b"Too Many Requests\n")
        self.assertIn("429 (Too Many Requests)", self.check(1))
        self.assertEqual(1 + 3, self.agent.requests)

    def test_a_response_without_a_key_is_an_error(self) -> None:
        key = self.bucket.new_key()
        for response, expected in (
                ((200, b"<html>Welcome</html>"), "no usable key"),
                ((200, b'{"Code": "AssumeRoleUnauthorizedAccess"}'), "AssumeRoleUnauthorizedAccess"),
                ((200, json.dumps(key).encode()[:-1]), "no usable key"),
                ((200, json.dumps(key | {"Token": "a\r\nb"}).encode()), "no usable key"),
                ((302, b""), "it answers 302")):
            self.agent.own_response = response
            self.assertIn(expected, self.check(1, **self.agent.variables()))

    def test_doctor_names_the_source_that_refuses_a_follower(self) -> None:
        self.cluster.add_node("--priority", "9")
        self.sts.tokens.append("another-token")
        with mock.patch.dict(os.environ, self.sts.variables()):
            follower = self.cluster.add_node()
        self.back_up_message("first")
        self.wait_for_doctor(f"STS endpoint at {self.sts.url}: it answers 400 .InvalidIdentityToken")
        self.assert_no_secret_at(follower)

    def test_a_silent_source_holds_up_neither_writes_nor_the_shutdown(self) -> None:
        self.instance.speaks.clear()
        node = self.cluster.add_node()
        self.append(self.cluster.wait_until_serving(), "first")
        self.wait_for_doctor("instance metadata service .* does not answer in time.* hop limit")
        node.kill()

        def stops_before_the_timeout(message: str) -> bool:
            self.instance.speaks.set()
            node.start()
            self.back_up_message(message)
            self.instance.speaks.clear()
            asked = self.instance.requests
            self.bucket.expire_keys()
            until(lambda: self.instance.requests > asked, "a fetch is in flight")
            began = time.monotonic()
            node.stop()
            return time.monotonic() - began < 4
        # A shutdown that waited for the fetch's timeout of 5 s would be late each time, and not only on a busy machine.
        self.assertTrue(any(map(stops_before_the_timeout, ("second", "third", "fourth"))))

    def test_only_sts_is_reached_through_a_proxy(self) -> None:
        self.cluster.add_node()
        self.back_up_message("first")
        self.cluster.nodes[0].kill()
        proxy = self.enterContext(contextlib.closing(MockProxy()))
        os.environ.update(http_proxy=PROXY_URL, https_proxy=PROXY_URL, no_proxy=f"{IP}:9000")
        # A caller that may use the proxy tries it after a 403.
        agent = MockContainerAgent(IP, 9004, self.cluster.directory, self.bucket.new_key, self.tls)
        self.addCleanup(agent.close)
        for source in (agent, self.instance):
            source.own_response = 403, b""
            self.assertIn("it answers 403", self.check(1, **source.variables()))
        self.assertEqual(0, proxy.requests)
        serve = self.sts.serve
        with mock.patch.object(self.sts, "serve", lambda request, body: serve(request, body)
                               if request.client_address[0] == PROXY_IP else s3_error(403, "AccessDenied")):
            self.check(**self.sts.variables())
        self.assertEqual(1, proxy.requests)


@thorough("it downloads botocore, because Debian's release ignores the endpoint variables")
class RoleMocks(RoleTest):
    def setUp(self) -> None:
        # Nothing can be downloaded from within the namespace.
        self.botocore = installed("botocore==1.45.16", *PIP)
        super().setUp()

    def test_botocore_accepts_them(self) -> None:
        program = ("import botocore.session, sys; s3 = botocore.session.Session().create_client('s3', 'us-east-1');"
                   "s3.put_object(Bucket='acme', Key=sys.argv[1], Body=b'x')")
        for number, source in enumerate(self.sources):
            variables = {"HOME": str(self.cluster.directory), "AWS_CA_BUNDLE": os.environ["SSL_CERT_FILE"],
                         "PYTHONPATH": str(self.botocore)}
            subprocess.run([sys.executable, "-c", program, str(number)], check=True, timeout=60,
                           env=os.environ | variables | source.variables())
        self.assertEqual([1] * 3, [source.fetches for source in self.sources])
        self.assertEqual(dict.fromkeys("012", b"x"), self.bucket.objects)


class LossyRelay(MockServer):
    """Forwards requests to a server, and drops its response to the first PUT of every second object."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.written: set[str] = set()
        self.lost = 0
        # MinIO's object lock allows a new version of an object. The locks of R2 and Google do not.
        self.refuses_overwriting = False
        self.refused = 0
        super().__init__(IP, 9005)

    def respond(self, request: Handler, body: bytes) -> Response | None:
        is_put = request.command == "PUT"
        if is_put and self.refuses_overwriting and request.path in self.written:
            self.refused += 1
            return s3_error(409, "ObjectLockedByBucketPolicy")
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)) as server:
            server.request(request.command, request.path, body, dict(request.headers))
            response = server.getresponse()
            forwarded = response.status, response.read()
        if is_put and response.status == 200 and request.path not in self.written:
            self.written.add(request.path)
            if len(self.written) % 2 == 0:
                self.lost += 1
                return None
        return forwarded


@thorough("it downloads MinIO")
@s3_server.needs_s3_server
class LockedBucket(RoleTest):
    def setUp(self) -> None:
        # Nothing can be downloaded from within the namespace.
        conda_forge.program("minio")
        super().setUp()
        self.server = self.enterContext(s3_server.minio_with_object_lock())

    def temporary_key(self) -> Key:
        xml = subprocess.check_output(
            ["curl", "--silent", "--fail", "--aws-sigv4", "aws:amz:us-east-1:sts", "--user",
             f"{self.server.key_id}:{self.server.secret}", "--data", "Action=AssumeRole&Version=2011-06-15",
             f"http://127.0.0.1:{self.server.port}/"], text=True, timeout=60)
        return {name: re.findall(f"{name}>(.+?)<", xml)[0] for name in ("AccessKeyId", "SecretAccessKey", "Token")}

    def test_lost_responses_stop_no_backup_and_a_restore_has_every_write(self) -> None:
        relay = self.enterContext(contextlib.closing(LossyRelay(self.server.port)))
        os.environ["AWS_ENDPOINT_URL"] = f"http://{IP}:9005"
        self.instance.new_key = self.temporary_key
        self.cluster.add_node()
        texts = [str(number) for number in range(12)]
        for number, text in enumerate(texts):
            relay.refuses_overwriting = number >= 6
            self.back_up_message(text)
        self.assertGreater(relay.lost, relay.refused)
        self.assertGreater(relay.refused, 0)
        first = min(self.server.objects())
        self.assertIn(b"COMPLIANCE", self.server.request("GET", f"{first}?retention=").stdout)
        self.assertEqual([], self.cluster.lines_matching(re.compile("of the backup ends|ObjectLocked")))
        self.assertEqual(texts, self.restored_messages())
