"""Requests with a traceparent, and the spans that a collector gets for them (docs/monitoring.md)."""
import base64
import concurrent.futures
import json
import secrets
import shutil
import ssl
import subprocess
import time

import small_grpc
from case import ClusterTest, SharedClusterTest
from closed import Access
from harness import packets, processes
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from metrics_test import value
from small_collector import INTERNAL, SERVER, Collector, Span

PUT = "/etcdserverpb.KV/Put"


class Caller:
    """The span of a program, in a trace of its own."""

    def __init__(self, flags: str = "01") -> None:
        self.trace, self.id = secrets.token_hex(16), secrets.token_hex(8)
        self.text = f"00-{self.trace}-{self.id}-{flags}"
        self.header = "-H", f"traceparent: {self.text}"
        self.began_ns = time.time_ns()


def append_traced(node: Node, count: int = 1) -> Caller:
    """Appends by packets, each of which makes two spans."""
    caller = Caller()
    with packets.Connection(node.address) as connection:
        for _ in range(count):
            connection.send({"type": "append", "message": "m", "traceparent": caller.text})
        assert [connection.receive()["type"] for _ in range(count)] == ["appended"] * count
    return caller


class Traces(SharedClusterTest):
    collector: Collector

    @classmethod
    def setUpClass(cls) -> None:
        cls.collector = Collector()
        cls.addClassCleanup(cls.collector.close)
        cls.node_flags = "--traces", cls.collector.url
        super().setUpClass()

    def check_write(self, caller: Caller, node: Node, name: str, name_at_leader: str) -> tuple[Span, Span]:
        """Returns the spans at the member that was asked and at the leader."""
        asked = self.collector.child_of(caller.id)
        led = self.collector.child_of(asked.id)
        sync = self.collector.child_of(led.id)
        self.assertEqual([(name, SERVER, node.address),
                          (name_at_leader, INTERNAL if node is self.leader else SERVER, self.leader.address),
                          ("sync", INTERNAL, self.leader.address)],
                         [(span.name, span.kind, span.member) for span in (asked, led, sync)])
        self.assertEqual({caller.trace}, {span.trace for span in (asked, led, sync)})
        times = [caller.began_ns, asked.began_ns, led.began_ns, sync.began_ns, led.ended_ns, asked.ended_ns]
        self.assertEqual(sorted(times), times)
        # The followers may make a majority before the leader's own disk is done.
        self.assertTrue(sync.began_ns < sync.ended_ns < time.time_ns())
        return asked, led

    def test_an_append_by_http_has_three_spans_wherever_it_is_sent(self) -> None:
        sent = []
        for node in (self.leader, self.followers[0]):
            for log, path, route in (("messages", "/v1/messages", "/v1/messages"),
                                     ("orders", "/v1/topics/orders/messages", "/v1/topics/{topic}/messages")):
                caller = Caller()
                sent.append((caller, node, log, route,
                             curl(node, path, "-d", "hello", *caller.header).json()["offset"]))
        for caller, node, log, route, offset in sent:
            asked, led = self.check_write(caller, node, f"POST {route}", f"append {log}")
            self.assertEqual({"http.request.method": "POST", "http.route": route, "url.scheme": "http",
                              "client.address": "127.0.0.1", "http.response.status_code": 200}, asked.attributes)
            self.assertEqual((log, offset),
                             (led.attributes["messaging.destination.name"], led.attributes["bellwether.offset"]))

    def test_writes_to_the_store_have_three_spans_and_show_no_key_or_value(self) -> None:
        private = "confidential"
        coded = base64.b64encode(private.encode()).decode()
        calls = [("PUT", f"/v1/kv/{private}", private, "/v1/kv/*"),
                 ("DELETE", f"/v1/kv/{private}", "", "/v1/kv/*"),
                 ("PUT", "/v1/txn", json.dumps([{"KV": {"Verb": "set", "Key": private, "Value": coded}}]), "/v1/txn"),
                 ("PUT", "/v1/session/create", "{}", "/v1/session/create"),
                 ("POST", "/v3/kv/put", json.dumps({"key": coded, "value": coded}), "/v3/kv/put")]
        sent = []
        for node in (self.leader, self.followers[0]):
            for method, path, body, route in calls:
                caller = Caller()
                self.assertEqual(200, curl(node, path, "-X", method, "-d", body, *caller.header).status)
                sent.append((caller, node, f"{method} {route}"))
            caller = Caller()
            with small_grpc.Call(node.address, PUT, metadata={"traceparent": caller.text}) as call:
                call.send(small_grpc.message((1, private.encode()), (2, private.encode())), is_last=True)
                self.assertEqual(1, len(list(call.answers())))
            sent.append((caller, node, PUT[1:]))
        for caller, node, name in sent:
            self.check_write(caller, node, name, "commit")
        self.assertEqual("OK", self.collector.child_of(sent[-1][0].id).attributes["rpc.response.status_code"])
        self.assertEqual([], [body for _, _, body in self.collector.requests
                              if private.encode() in body or coded.encode() in body])

    def test_writes_that_travel_together_keep_their_own_traces(self) -> None:
        node = self.followers[0]
        callers = [Caller() for _ in range(48)]
        with concurrent.futures.ThreadPoolExecutor(len(callers)) as pool:
            replies = pool.map(lambda caller: curl(node, "/v1/kv/many", "-X", "PUT", "-d", "1", *caller.header),
                               callers)
            self.assertEqual({200}, {reply.status for reply in replies})
        for caller in callers:
            self.check_write(caller, node, "PUT /v1/kv/*", "commit")

    def test_a_packet_has_a_span_at_the_leader_and_one_that_fails_at_a_follower(self) -> None:
        turned_away = Caller()
        self.assert_error("not-leader",
                          self.followers[0].ask({"type": "append", "message": "m", "traceparent": turned_away.text}))
        led = self.collector.child_of(append_traced(self.leader).id)
        self.assertEqual(("append messages", SERVER, "sync"),
                         (led.name, led.kind, self.collector.child_of(led.id).name))
        self.assertEqual("not-leader",
                         self.collector.child_of(turned_away.id, has_failed=True).attributes["error.type"])

    def test_only_sampled_and_well_formed_requests_have_spans(self) -> None:
        node = self.leader
        unsampled, malformed, read, missing = Caller("00"), Caller("1"), Caller(), Caller()
        for caller in (unsampled, malformed):
            self.assertEqual(200, curl(node, "/v1/messages", "-d", "hello", *caller.header).status)
            self.assertEqual("appended",
                             node.ask({"type": "append", "message": "m", "traceparent": caller.text})["type"])
        self.assertEqual(200, curl(node, "/v1/messages", *read.header).status)
        self.assertEqual(404, curl(node, "/no/such/call", *missing.header).status)
        self.assertEqual("GET /v1/messages", self.collector.child_of(read.id).name)
        # A member sends its spans in the order of their ends, so those of the appends would be there by now.
        self.assertEqual("GET", self.collector.child_of(missing.id).name)
        self.assertEqual([], [span for span in self.collector.spans
                              if span.trace in (unsampled.trace, malformed.trace)])


class Collectors(ClusterTest):
    def collector(self, port: int = 0, tls: ssl.SSLContext | None = None) -> Collector:
        collector = Collector(port, tls)
        self.addCleanup(collector.close)
        return collector

    def test_one_that_is_away_is_told_once_and_so_is_its_return(self) -> None:
        port = processes.free_port()
        node = self.cluster.add_node("--traces", f"http://127.0.0.1:{port}")
        for dropped in (2, 4):
            append_traced(node)
            until(lambda: value(node, "bellwether_spans_dropped_total") == dropped, "the spans are dropped")
        collector = self.collector(port)
        collector.child_of(append_traced(node).id)
        until(lambda: value(node, "bellwether_spans_sent_total") == 2, "the spans are counted")
        until(lambda: "accepts spans again" in node.said(), "the node tells that the collector is back")
        self.assertEqual(1, node.said().count("accepts no spans: it cannot be reached"), node.said())
        collector.status = 401
        append_traced(node)
        until(lambda: "accepts no spans: it answers 401" in node.said(), "the node tells the status")

    def test_one_that_hangs_holds_up_neither_requests_nor_the_end(self) -> None:
        collector = self.collector()
        collector.answers.clear()
        node = self.cluster.add_node("--traces", collector.url)
        append_traced(node)
        until(lambda: collector.requests, "a batch hangs")
        append_traced(node, 100)
        node.stop()
        # A node that had waited for the collector would have run into its time limit, and said so.
        self.assertNotIn("accepts no spans", node.said())

    def test_by_tls_only_one_with_a_good_certificate_gets_spans_and_headers(self) -> None:
        if shutil.which("openssl") is None:
            self.skipTest("openssl is not installed")
        certificate, key, headers = (self.cluster.directory / name
                                     for name in ("collector.pem", "collector.key", "headers"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=collector", "-addext", "subjectAltName=DNS:localhost",
                        "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        collector = self.collector(tls=tls)
        headers.write_text("Authorization: Bearer sesame\n")
        node = self.cluster.add_node()

        def append_after_start(host: str, trusts: bool) -> Caller:
            node.stop()
            node.stderr.write_text("")
            node.environment = {"SSL_CERT_FILE": str(certificate)} if trusts else {}
            node.start("--traces", f"https://{host}:{collector.port}/otlp", "--traces-headers", headers)
            until(lambda: node.ask({"type": "append", "message": "m"})["type"] == "appended", "the node leads")
            return append_traced(node)

        for host, trusts in (("localhost", False), ("127.0.0.1", True)):
            append_after_start(host, trusts)
            until(lambda: "TLS fails (certificate verify failed: " in node.said(), "the node refuses the certificate")
        self.assertEqual([], collector.requests)
        collector.child_of(append_after_start("localhost", True).id)
        path, sent, _ = collector.requests[0]
        self.assertEqual(("/otlp/v1/traces", "Bearer sesame", "application/json"),
                         (path, sent["Authorization"], sent["Content-Type"]))

    def test_strangers_at_a_closed_node_cause_no_spans(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        collector = self.collector()
        node = self.cluster.add_node("--traces", collector.url)
        tls = ssl.create_default_context(cafile=access.authority)
        token = access.token("shop", "all")
        stranger, by_http, by_grpc = Caller(), Caller(), Caller()

        def status_of(path: str, *flags: str) -> int:
            line = ["curl", "--silent", "--cacert", access.authority, "--output", "/dev/null",
                    "--write-out", "%{http_code}", *flags, f"https://{node.address}{path}"]
            return int(subprocess.run(line, capture_output=True, timeout=60).stdout)

        def answers_to(path: str, caller: Caller, shown: str = "") -> int:
            with small_grpc.Call(node.address, path, tls, shown, {"traceparent": caller.text}) as call:
                call.send(small_grpc.message((1, b"key")) if path == PUT else b"", is_last=True)
                return len(list(call.answers()))

        until(lambda: status_of("/v1/kv/a", "-X", "PUT", "--oauth2-bearer", token) == 200, "the node serves tokens")
        self.assertEqual(200, curl(node, "/healthz", *stranger.header).status)
        self.assertEqual([200, 401], [status_of(path, *stranger.header) for path in ("/healthz", "/v1/messages")])
        self.assertEqual([1, 0], [answers_to(path, stranger) for path in ("/grpc.health.v1.Health/Check", PUT)])
        self.assertEqual(200, status_of("/v1/kv/a", "-X", "PUT", "--oauth2-bearer", token, *by_http.header))
        self.assertEqual(1, answers_to(PUT, by_grpc, token))
        for caller in (by_http, by_grpc):
            self.assertEqual("commit", collector.child_of(collector.child_of(caller.id).id).name)
        self.assertEqual({by_http.trace, by_grpc.trace}, {span.trace for span in collector.spans})
