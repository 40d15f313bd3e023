"""Syslog has no acknowledgements, so members must keep what has arrived while they start and stop."""
import http.client
import json
import pathlib
import re
import signal
import socket
import ssl
import unittest
import urllib.request

from case import ClusterTest
from closed import Access, ctl
from dns_cases import query
from etcd_test import base64_of
from harness import packets
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from proxy_test import NGINX, start_nginx

MANUAL = pathlib.Path(__file__).resolve().parents[3] / "docs" / "shippers.md"


def records(name: str, count: int) -> list[bytes]:
    return [f"<13>{name} {number} ".encode().ljust(400, b"x") for number in range(count)]


def lines(some: list[bytes]) -> bytes:
    return b"".join(record + b"\n" for record in some)


def call_etcd(node: Node, path: str, **fields: object) -> dict[str, str]:
    return dict(curl(node, path, "--data", json.dumps(fields)).json())


class SyslogTest(ClusterTest):
    def connect(self, node: Node) -> socket.socket:
        return self.enterContext(socket.create_connection(("127.0.0.1", node.port), timeout=30))

    def udp(self, node: Node, source: str = "127.0.0.1") -> socket.socket:
        sender = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        sender.settimeout(30)
        sender.bind((source, 0))
        sender.connect(("127.0.0.1", node.port))
        return sender

    def stored(self, node: Node, count: int) -> list[bytes]:
        until(lambda: node.status()["next_offset"] >= count, f"{count} records are stored")
        return packets.tail(node.address)

    def open_session(self, node: Node) -> socket.socket:
        """Returns a connection whose first record is the first one of the cluster."""
        sender = self.connect(node)
        sender.sendall(b"<13>first\n")
        self.stored(node, 1)
        return sender


class SyslogAtAStop(SyslogTest):
    def test_is_stored_by_any_member_if_it_has_arrived(self) -> None:
        """A rolling restart once stored 3,050 of 15,000 such records."""
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        follower, last = (node for node in self.cluster.nodes if node is not leader)
        sent: list[bytes] = []
        for node, number in ((leader, signal.SIGINT), (follower, signal.SIGINT), (last, signal.SIGTERM)):
            batch = records(node.name, 2500)
            with self.connect(node) as sender:
                sender.sendall(lines(batch))
            node.stop(number)
            sent += batch
        last.start()
        self.assertEqual(sent, self.stored(last, len(sent)))

    def test_is_all_that_the_leader_serves_after_its_hand_over(self) -> None:
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        other = next(node for node in self.cluster.nodes if node is not leader)
        sender = self.open_session(leader)
        client = self.connect(leader)
        client.sendall(b"GET /healthz HTTP/1.1\r\n")
        leader.signal(signal.SIGTERM)
        self.assertEqual(b"", sender.recv(1))
        self.assertRaises(ConnectionRefusedError, self.connect, leader)
        self.assertEqual(b"", client.recv(1))
        self.assertNotEqual(leader.id, other.leader_id())
        sender.sendall(b"<13>last\n")
        sender.close()
        self.assertEqual(0, leader.wait_for_exit())
        self.assertEqual([b"<13>first", b"<13>last"], self.stored(other, 2))

    def test_leaves_no_waiting_client_without_a_response(self) -> None:
        """A member with a syslog connection once cut off its blocking queries and watches."""
        node = self.cluster.add_node()
        sender = self.open_session(node)
        blocked, watching = (http.client.HTTPConnection(node.address, timeout=30) for _ in range(2))
        self.addCleanup(blocked.close)
        self.addCleanup(watching.close)
        index = curl(node, "/v1/kv/key").headers["x-consul-index"]
        blocked.request("GET", f"/v1/kv/key?index={index}")
        watching.request("POST", "/v3/watch", json.dumps({"create_request": {"key": base64_of("key")}}))
        watch = watching.getresponse()
        self.assertTrue(json.loads(watch.readline())["result"]["created"])
        node.signal(signal.SIGTERM)
        self.assertEqual(404, blocked.getresponse().status)
        self.assertIn(b"server stopped", watch.read())
        sender.sendall(b"<13>last\n")
        sender.close()
        self.assertEqual(0, node.wait_for_exit())
        node.start()
        self.assertEqual([b"<13>first", b"<13>last"], self.stored(node, 2))

    def test_costs_no_client_its_position_at_a_lock(self) -> None:
        """The only member once closed the waiting clients' connections, and then deleted their keys."""
        node = self.cluster.add_node()
        sender = self.open_session(node)

        def count_candidates() -> str:
            return call_etcd(node, "/v3/kv/range", key=base64_of("lock/"), range_end=base64_of("lock0"))["count"]

        holder, waiter = (call_etcd(node, "/v3/lease/grant", TTL=600)["ID"] for _ in range(2))
        call_etcd(node, "/v3/lock/lock", name=base64_of("lock"), lease=holder)
        waiting = http.client.HTTPConnection(node.address, timeout=30)
        self.addCleanup(waiting.close)
        waiting.request("POST", "/v3/lock/lock", json.dumps({"name": base64_of("lock"), "lease": waiter}))
        until(lambda: count_candidates() == "2", "the call waits for the lock")
        node.signal(signal.SIGTERM)
        self.assertIn(b"server stopped", waiting.getresponse().read())
        sender.close()
        self.assertEqual(0, node.wait_for_exit())
        node.start()
        self.cluster.wait_until_serving()
        self.assertEqual("2", count_candidates())

    def test_lets_no_lease_expire_at_the_only_member(self) -> None:
        """Such a member once ended short leases while it waited for a sender, although its port was closed."""
        node = self.cluster.add_node()
        self.open_session(node)
        lease = call_etcd(node, "/v3/lease/grant", TTL=2)["ID"]
        node.stop()
        self.assertIn("stops reading syslog", node.said())
        node.start()
        self.cluster.wait_until_serving()
        self.assertEqual("2", call_etcd(node, "/v3/lease/timetolive", ID=lease).get("grantedTTL"))

    def test_without_a_majority_is_dropped_and_logged(self) -> None:
        self.cluster.start(2)
        leader = self.cluster.wait_until_whole(2)
        follower = next(node for node in self.cluster.nodes if node is not leader)
        sender = self.open_session(follower)
        leader.kill()
        sender.sendall(b"<13>lost\n")
        follower.stop()
        self.assertRegex(follower.said(), "drops up to 1 received records .* of syslog, some of it from 127.0.0.1")


class SyslogAtASecuredMember(SyslogTest):
    def setUp(self) -> None:
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)

    def test_waits_until_the_revocations_are_known(self) -> None:
        """Such a member once closed each connection after its first records."""
        first, second = self.cluster.start(2)
        self.cluster.wait_until_whole(2)
        certificate = self.access.folder / "web1.pem"
        certificate.write_text(ctl("certificate", "web1", "append", "--secret", self.access.secret))
        context = ssl.create_default_context(cafile=self.access.authority)
        context.load_cert_chain(certificate)
        first.kill()
        second.kill()
        first.start()
        sender = context.wrap_socket(until(lambda: self.connect(first), "it listens"), server_hostname="127.0.0.1")
        sent = records("web1", 100)
        with sender:
            sender.sendall(lines(sent))
        second.start()
        self.assertEqual(sent, self.stored(first, len(sent)))

    def test_is_taken_by_udp_only_from_the_named_networks(self) -> None:
        node = self.cluster.add_node("--syslog-udp", "--syslog-from", "127.0.0.2")
        self.udp(node).send(b"<13>refused")
        self.udp(node, "127.0.0.2").send(b"<13>taken")
        self.assertEqual([b"<13>taken"], self.stored(node, 1))
        until(lambda: "UDP from 127.0.0.1 is dropped" in node.said(), "the log names the other sender")


class SyslogByUdp(SyslogTest):
    def test_without_the_flag_is_counted_and_gets_no_reply(self) -> None:
        node = self.cluster.add_node()
        sender = self.udp(node)
        for record in records("app", 3):
            sender.send(record)
        counted = b'bellwether_requests_refused_total{protocol="syslog",reason="not-built"} 3\n'
        until(lambda: counted in curl(node, "/metrics").body, "the datagrams are counted")
        question = query("consul.service.consul")
        sender.send(question)
        self.assertEqual(question[:2], sender.recv(512)[:2])
        until(lambda: "--syslog-udp" in node.said(), "the log names the flag")

    def test_needs_a_free_port(self) -> None:
        node = self.cluster.new_node()
        self.enterContext(socket.socket(type=socket.SOCK_DGRAM)).bind(("127.0.0.1", node.port))
        self.assertEqual(1, node.start("--makeMasterOnError", "--syslog-udp").wait_for_exit())
        self.assertIn(f"cannot receive syslog on UDP port {node.port}", node.said())

    @unittest.skipUnless(NGINX, "there is no nginx here: apt-get install nginx-light")
    def test_of_nginx_is_stored(self) -> None:
        node = self.cluster.add_node("--syslog-udp")
        setting = re.findall("access_log syslog:.*", MANUAL.read_text())[0].replace("10.0.0.1:8001", node.address)
        port = start_nginx(self, f"{setting} return 204;")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        paths = [f"/page{number}" for number in range(20)]
        for path in paths:
            opener.open(f"http://127.0.0.1:{port}{path}", timeout=30).close()
        logged = b"".join(self.stored(node, len(paths))).decode()
        self.assertEqual(paths, re.findall(r'<190>.*?"GET (\S+)', logged))
