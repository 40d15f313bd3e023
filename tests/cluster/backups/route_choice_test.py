"""The choice between a direct connection and the environment's proxy (docs/internals/logins.md, LI16)."""
import contextlib
import http.client
import json
import os
import ssl
import unittest
from typing import Any
from unittest import mock

from backup_test import BackupTest
from closed import Access
from company_network import IP, publish, server_tls
from harness import network, packets
from harness.waiting import until
from issuer import AUDIENCE, Issuer
from mock_routes import PROXY_ADDRESS, PROXY_IP, PROXY_PASSWORD, PROXY_URL, MockBucket, MockProxy, Response


class RoutesTest(BackupTest):
    """Programs never use a proxy for loopback, so each test has a network namespace with another address."""

    def setUp(self) -> None:
        if reason := network.why_not():
            raise unittest.SkipTest(reason)
        network.Network()
        super().setUp()
        self.certificate = self.cluster.directory / "server.pem"
        self.tls = server_tls(self.certificate, self.cluster.directory / "server.key")
        self.proxy = self.enterContext(contextlib.closing(MockProxy()))
        self.enterContext(mock.patch.dict(os.environ, https_proxy=PROXY_URL, http_proxy=PROXY_URL, no_proxy="",
                                          NO_PROXY="", SSL_CERT_FILE=str(self.certificate)))


class BucketRoutes(RoutesTest):
    def open_bucket(self, tls: ssl.SSLContext | None) -> MockBucket:
        self.bucket = self.enterContext(contextlib.closing(MockBucket(tls)))
        self.ctl("secret", key := self.cluster.directory / "backup.key")
        self.enterContext(mock.patch.dict(os.environ, AWS_ACCESS_KEY_ID="id", AWS_SECRET_ACCESS_KEY="secret-key",
                                          AWS_REGION="us-east-1", BELLWETHER_BUCKET_KEY=str(key)))
        return self.bucket

    def start_node(self) -> None:
        # With this history, the leader uploads and retries each second.
        self.node = self.cluster.add_node("--bucket", self.bucket.url, "--bucket-history", "48s")
        self.back_up_message("first")

    def back_up_message(self, text: str) -> None:
        self.append(self.cluster.wait_until_serving(), text)
        until(lambda: self.node.status()["bucket"]["current"], f"the bucket has the message '{text}'")

    def restored_messages(self) -> list[bytes]:
        self.node.kill()
        restored = self.restore(folder=self.bucket.url)
        self.cluster.wait_until_serving()
        return list(packets.tail(restored.address))

    def wait_for_problem(self, text: str) -> None:
        until(lambda: text in str(self.node.status()["bucket"]), f"the status says '{text}'")
        self.assertNotIn(PROXY_PASSWORD, str(self.node.status()) + self.node.said())

    def test_one_stalled_connection_does_not_select_a_proxy_that_the_bucket_refuses(self) -> None:
        """A handshake through the proxy once selected it for good, although every request there got 403."""
        bucket = self.open_bucket(self.tls)
        bucket.admits = lambda route, _: route == "direct"
        self.start_node()
        self.proxy.requests = 0
        bucket.stalls_next_direct_connection.set()
        self.append(self.node, "during")
        until(lambda: not bucket.stalls_next_direct_connection.is_set() and self.proxy.requests,
              "the node has tried the proxy after the stall")
        self.back_up_message("after")

    def check_restore_through_outage(self, response_of_proxy: Response) -> None:
        """The proxy's own response was once taken for the bucket's, and aborted the restore."""
        bucket = self.open_bucket(None)

        def end_outage() -> Response:
            bucket.start()
            return response_of_proxy
        self.proxy.own_response = end_outage
        self.start_node()
        self.node.kill()
        bucket.stops_at_next_download.set()
        self.assertEqual([b"first"], self.restored_messages())
        self.assertGreater(self.proxy.requests, 0, "the restore has not met the outage")

    def test_a_restore_outlasts_an_outage_beside_a_proxy_that_refuses(self) -> None:
        self.check_restore_through_outage((403, b"<html>This destination is not allowed.</html>"))

    def test_a_restore_outlasts_an_outage_beside_a_proxy_that_sends_a_web_page(self) -> None:
        self.check_restore_through_outage((200, b"<!-- portal -->\n<html>Please log in.</html>"))

    def test_a_page_of_the_proxy_acknowledges_no_upload(self) -> None:
        bucket = self.open_bucket(None)
        self.proxy.own_response = lambda: (200, b"Blocked.")
        self.start_node()
        bucket.close()
        self.append(self.node, "during")
        self.wait_for_problem("a page that is not from a bucket")
        bucket.start()
        self.back_up_message("after")
        self.assertEqual([b"first", b"during", b"after"], self.restored_messages())

    def test_a_selected_proxy_that_loses_responses_is_left(self) -> None:
        bucket = self.open_bucket(self.tls)
        bucket.admits = lambda route, _: route == "proxy"
        self.start_node()
        bucket.admits, respond = lambda *_: True, bucket.respond
        with mock.patch.object(bucket, "respond", lambda request, body: (
                None if request.client_address[0] == PROXY_IP else respond(request, body))):
            self.back_up_message("after")

    def test_a_refusal_names_the_proxy_that_was_no_way_around_it(self) -> None:
        self.open_bucket(self.tls).admits = lambda route, _: route == "proxy"
        self.proxy.own_response = lambda: (407, b"")
        self.assertRegex(self.ctl("check", self.bucket.url, status=1),
                         "403 AccessDenied.*https_proxy, a tunnel is refused with 407")

    def test_a_wrong_name_is_not_retried_because_the_direct_route_is_blocked(self) -> None:
        bucket = self.open_bucket(self.tls)
        bucket.stalls_next_direct_connection.set()
        with mock.patch.object(bucket, "respond", return_value=(404, b"<Error><Code>NoSuchBucket</Code></Error>")):
            self.assertIn("https_proxy, it answers 404 NoSuchBucket; create the bucket",
                          self.ctl("check", bucket.url, status=1))

    def test_a_bucket_that_admits_only_the_proxy_is_reached_through_it(self) -> None:
        self.open_bucket(self.tls).admits = lambda route, _: route == "proxy"
        self.start_node()
        self.assertEqual([b"first"], self.restored_messages())

    def test_writes_that_are_refused_directly_go_through_the_proxy(self) -> None:
        """The first listing succeeds, and so selects the direct route."""
        self.open_bucket(self.tls).admits = lambda route, method: route == "proxy" or method == "GET"
        self.start_node()

    def test_a_selected_proxy_is_named_in_errors_until_the_direct_route_takes_over(self) -> None:
        bucket = self.open_bucket(self.tls)
        bucket.admits = lambda route, _: route == "proxy"
        self.start_node()
        by_proxy = f"through the proxy {PROXY_ADDRESS} of https_proxy, "
        bucket.admits = lambda *_: False
        self.append(self.node, "during")
        self.wait_for_problem(by_proxy + "it answers 403 AccessDenied")
        self.proxy.close()
        self.wait_for_problem(by_proxy + "it cannot be reached")
        bucket.admits = lambda *_: True
        self.back_up_message("after")


class TokenRoutes(RoutesTest):
    def setUp(self) -> None:
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.issuer = Issuer(self.addCleanup, self.tls)
        self.enterContext(mock.patch.object(self.issuer.server, "handle_error"))
        self.issuer.url = self.issuer.url.replace("127.0.0.1", IP)
        publish(self, self.issuer.server.server_port)
        self.issuer.use(self.addCleanup, {"staff": "read"}, dashboard={"client_id": AUDIENCE})
        self.node = self.cluster.add_node()
        until(lambda: self.call_login("GET") == 200, "the node has discovered the provider")

    def call_login(self, method: str, body: str | None = None) -> int:
        tls = ssl.create_default_context(cafile=self.access.authority)
        with contextlib.closing(http.client.HTTPSConnection(self.node.address, timeout=60, context=tls)) as connection:
            connection.request(method, "/v1/login", body)
            return connection.getresponse().status

    def refresh(self, first_response: tuple[int, Any] | None) -> tuple[int, int]:
        """Returns the node's status, and the number of POSTs at the provider. A second POST would get tokens."""
        tokens, forms = {"id_token": self.issuer.jwt("ann", "staff")}, []

        def respond(form: dict[str, str]) -> tuple[int, Any]:
            forms.append(form)
            if len(forms) > 1:
                return 200, tokens
            if first_response is None:
                raise ConnectionAbortedError("the provider closes the connection without a response")
            return first_response
        self.issuer.routes["/token"] = respond
        return self.call_login("POST", json.dumps({"refresh_token": "works once"})), len(forms)

    def test_a_post_takes_the_other_route_only_if_it_was_not_carried_out(self) -> None:
        """A provider that sees a refresh token twice may revoke the whole login."""
        self.assertEqual((503, 1), self.refresh(None))
        self.assertEqual((503, 1), self.refresh((502, "Bad Gateway")))
        self.assertEqual((403, 1), self.refresh((400, {"error": "invalid_grant"})))
        self.assertEqual((403, 1), self.refresh((403, {"error": "invalid_grant"})))
        self.assertEqual((403, 1), self.refresh((403, {"error": "access_denied"})))
        self.assertEqual((200, 2), self.refresh((403, "This address is not allowed.")))
        # The other route is the selected one now.
        self.assertEqual((503, 1), self.refresh(None))
        self.assertEqual((503, 1), self.refresh((502, "Bad Gateway")))
