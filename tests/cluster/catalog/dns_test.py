"""Services that are found by DNS: by dig, HAProxy, nginx and glibc."""
import re
import shutil
import socket
import subprocess
import unittest
from typing import Any

from case import ClusterTest, SharedClusterTest, programs, slow_down_heartbeats
from closed import Access
from dns_cases import HOST_NAMES, NXDOMAIN, ROWS, dig, fill, framed, put, query, register, register_many
from harness import network, processes
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from preload import preloaded
from resolvers import Resolver

MEMBER = "node-1.node.consul"
needs_dig = unittest.skipUnless(shutil.which("dig"), "tools/setup --tests brings dig")


@needs_dig
class Dns(SharedClusterTest):
    size = 1

    @classmethod
    def start_nodes(cls) -> None:
        node = cls.cluster.new_node()
        node.environment = {**preloaded(node, "host_names.so"), "HOST_NAMES": HOST_NAMES}
        node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1")
        until(lambda: cls.cluster.is_voter(node), "the node leads")
        fill(node.address)

    def test_follows_each_rule_by_udp_and_tcp(self) -> None:
        for question, expected in ROWS.items():
            for transport in ("+notcp", "+tcp"):
                with self.subTest(question=question, transport=transport):
                    reply = dig(self.leader.address, f"{transport} {question}")
                    self.assertEqual(expected, reply.summary())
                    self.assertEqual(reply.status in ("NOERROR", "NXDOMAIN"), "aa" in reply.flags)
                    self.assertLessEqual({record[1] for record in reply.records}, {"0"})

    def test_repeats_the_spelling_and_rd_and_shuffles(self) -> None:
        first, second = (dig(self.leader.address, f"mAny.service.consul {flag}") for flag in ("+rec", "+norec"))
        self.assertEqual(("qr aa tc rd", "qr aa tc"), (first.flags, second.flags))
        self.assertEqual("mAny.service.consul.", first.records[0][0])
        self.assertNotEqual(sorted(first.records), sorted(second.records))

    def test_ignores_fragments_and_responses_and_refuses_a_pointer_loop(self) -> None:
        good = query(MEMBER)
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(60)
            for message in (b"", good[:11], good[:2] + b"\x80" + good[3:], b"id" + good[2:12] + b"\xc0\x0c\0\1\0\1"):
                client.sendto(message, ("127.0.0.1", self.leader.port))
            self.assertEqual(b"id\x80\1" + bytes(8), client.recv(512))

    def test_answers_several_queries_of_a_connection_that_come_byte_by_byte(self) -> None:
        with socket.create_connection(("127.0.0.1", self.leader.port), 60) as client:
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for byte in framed(query(MEMBER)) * 3:
                client.send(bytes([byte]))
            client.shutdown(socket.SHUT_WR)
            self.assertEqual(3, client.makefile("rb").read().count(socket.inet_aton("127.0.0.1")))

    def test_follows_a_large_catalog_and_cuts_at_the_largest_sizes(self) -> None:
        address = self.leader.address
        register_many(address, "most", 900)
        until(lambda: len(dig(address, "most.service.consul +tcp").records) == 900, "all instances are listed")
        for flag, size in (("+bufsize=20000", 8192), ("+tcp", 65_535)):
            reply = dig(address, f"most.service.consul SRV {flag}")
            self.assertIn("tc", reply.flags)
            self.assertIn(size - reply.size, range(100))
        put(address, "catalog/deregister", {"Node": "rack", "ServiceID": "most-0"})
        until(lambda: len(dig(address, "most.service.consul +tcp").records) == 899, "one instance is gone")


@needs_dig
class DnsSettings(ClusterTest):
    def test_choose_port_domain_and_ttl(self) -> None:
        port = processes.free_port()
        node = self.cluster.add_node("--dns-port", port, "--dns-domain", "SD.example.", "--dns-ttl", "1m")
        register(node.address, "web", "192.0.2.1")
        for address in (node.address, f"127.0.0.1:{port}"):
            for transport in ("+notcp", "+tcp"):
                self.assertEqual([["web.service.sd.example.", "60", "IN", "A", "192.0.2.1"]],
                                 dig(address, f"web.service.sd.example {transport}").records)
        self.assertEqual("REFUSED", dig(node.address, MEMBER).status)
        put(node.address, "agent/maintenance?enable=true")
        reply = dig(node.address, "web.service.sd.example")
        self.assertEqual(NXDOMAIN, reply.summary())
        self.assertRegex(" ".join(reply.records[0]),
                         r"^sd.example. 0 IN SOA ns.sd.example. hostmaster.sd.example. \d+ 3600 600 86400 0$")

    def test_name_the_datacenter_for_dns_and_http(self) -> None:
        node = self.cluster.add_node("--datacenter", "Prod")
        register(node.address, "web", "", ID="web")
        put(node.address, "catalog/register", {"Datacenter": "prod", "Node": "rds", "Address": "192.0.2.7"})
        self.assertEqual("NOERROR, A 127.0.0.1, SRV 1 1 80 node-1.node.prod.consul.",
                         dig(node.address, "web.service.prod.consul SRV").summary())
        self.assertEqual("SERVFAIL", dig(node.address, "web.service.dc1.consul").status)
        self.assertEqual(500, curl(node, "/v1/catalog/nodes?dc=dc1").status)
        for path in ("catalog/datacenters", "catalog/nodes", "catalog/service/web", "health/service/web", "agent/self",
                     "agent/members", "agent/services", "agent/service/web", "agent/health/service/name/web"):
            self.assertEqual({"prod"}, set(re.findall("'(prod|dc1)'", str(curl(node, f"/v1/{path}?dc=prod").json()))))

    def test_status_names_the_clients_that_securing_would_shut_out(self) -> None:
        node = self.cluster.add_node("--secret", Access(self.addCleanup).secret, "--allow-open")
        until(lambda: dig(node.address, f"-b 127.0.0.44 {MEMBER}").records, "the node answers")
        self.assertRegex(self.cluster.ctl("status").stdout.decode(), "no DNS unless --dns-from .* 127.0.0.44")
        node.stop()
        node.start(*node.flags, "--dns-from", "127.0.0.44")
        until(lambda: dig(node.address, f"-b 127.0.0.44 {MEMBER}").records, "the node answers again")
        dig(node.address, f"-b 127.0.0.45 {MEMBER}")
        [line] = re.findall(".*DNS.*", self.cluster.ctl("status").stdout.decode())
        self.assertRegex(line, "refused DNS clients .*: 127.0.0.45$")
        self.assertIn(b'bellwether_dns_responses_total{code="NOERROR"} 1\n', curl(node, "/metrics").body)

    def test_a_taken_udp_port_stops_only_a_node_that_was_told_to_use_it(self) -> None:
        node = self.cluster.add_node()
        node.stop()
        with socket.socket(type=socket.SOCK_DGRAM) as other:
            other.bind(("127.0.0.1", node.port))
            node.start()
            until(lambda: dig(node.address, f"{MEMBER} +tcp").records, "the node answers by TCP")
            self.assertIn("cannot answer DNS on UDP port", node.said())
            second = self.cluster.new_node().start("--clusterip", node.address, "--dns-port", node.port)
            self.assertEqual(1, second.wait_for_exit())
            self.assertIn("Choose another --dns-port", second.said())

    def test_a_node_that_has_not_joined_denies_no_name(self) -> None:
        absent, node = self.cluster.new_node(), self.cluster.new_node()
        node.start("--clusterip", absent.address, "--join-timeout", "60")
        self.assertEqual("REFUSED", until(lambda: dig(node.address, MEMBER).status, "the node answers"))

    def test_a_secured_node_answers_only_the_named_networks(self) -> None:
        Access(self.addCleanup).use(self.addCleanup)
        port = processes.free_port()
        silent, told = self.cluster.add_node(), self.cluster.add_node("--dns-from", "127.0.9.0/24", "--dns-port", port)
        with socket.socket(type=socket.SOCK_DGRAM) as unused:
            unused.bind(("127.0.0.1", silent.port))
        self.assertEqual("REFUSED", dig(silent.address, f"{MEMBER} +tcp").summary())
        self.assertIn("DNS is off", silent.said())
        for address in (told.address, f"127.0.0.1:{port}"):
            for transport in ("+notcp", "+tcp"):
                refused = dig(address, f"{MEMBER} +noedns {transport}")
                self.assertEqual(("REFUSED", len(query(MEMBER))), (refused.summary(), refused.size))
                self.assertEqual(ROWS[MEMBER], dig(address, f"-b 127.0.9.1 {MEMBER} {transport}").summary())


HAPROXY = """
global
  maxconn 100
resolvers bellwether
  {nameservers}
  accepted_payload_size 8192
  timeout resolve 200ms
listen web
  bind 127.0.0.1:81
  mode http
  server-template web 10 _web._tcp.service.consul resolvers bellwether init-addr none
"""
# The second server is the service. It tells at which address it was reached.
NGINX = """
daemon off; master_process off; pid nginx.pid; events {}
http {
  access_log off;
  resolver 127.0.0.1 valid=1s;
  server { listen 82; location / { set $web web.service.consul; proxy_pass http://$web; } }
  server { listen 80; return 200 $server_addr; }
}
"""


class DnsPrograms(ClusterTest):
    """The programs run on a host of their own, because glibc asks only port 53."""

    def setUp(self) -> None:
        if reason := network.why_not():
            self.skipTest(reason)
        if not all(map(shutil.which, ("haproxy", "nginx", "dnsmasq", "dig"))):
            self.skipTest("tools/setup --all brings HAProxy, nginx, dnsmasq and dig")
        slow_down_heartbeats(self.addCleanup)
        self.cluster = network.NetworkCluster(programs())
        self.addCleanup(self.cluster.close)
        self.host = self.cluster.network.add_host()

    def start_programs(self) -> list[Any]:
        folder, nodes = self.cluster.directory, self.cluster.nodes
        nameservers = "\n".join(f"nameserver {node.name} {node.address}" for node in nodes)
        (folder / "haproxy.cfg").write_text(HAPROXY.format(nameservers=nameservers))
        (folder / "nginx.conf").write_text(NGINX)
        self.resolver = Resolver(self.cluster, self.host)
        commands = (["nginx", "-p", folder, "-e", "stderr", "-c", "nginx.conf"], ["haproxy", "-f", "haproxy.cfg"])
        children = [self.resolver.start()]
        children += [processes.start([*self.host.entrance, *command], cwd=folder, stderr=subprocess.DEVNULL)
                     for command in commands]
        for child in children:
            self.addCleanup(processes.kill, child)
        return children

    def printed_by(self, command: str) -> str:
        return subprocess.run([*self.resolver.entrance, "sh", "-c", command], text=True, capture_output=True,
                              timeout=60, check=False).stdout

    def wait_until_all_find(self, address: str) -> None:
        for command in ("curl --noproxy '*' -m 5 127.0.0.1:81", "curl --noproxy '*' -m 5 127.0.0.1:82",
                        "getent ahosts web.service.consul"):
            until(lambda: set(re.findall(r"127[.\d]+", self.printed_by(command))) == {address},
                  f"{command} finds {address}")

    def move(self, node: Node, address: str) -> None:
        register(node.address, "web", address, ID="web")
        self.wait_until_all_find(address)

    def test_follow_a_service_through_the_loss_of_the_leader_and_of_the_majority(self) -> None:
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        survivor, other = (node for node in self.cluster.nodes if node is not leader)
        children = self.start_programs()
        self.move(survivor, "127.0.1.1")
        leader.kill()
        self.wait_until_all_find("127.0.1.1")
        self.cluster.wait_for_leader()
        self.move(survivor, "127.0.1.2")
        other.kill()
        until(lambda: survivor.leader_id() is None, "nobody leads")
        # New processes have nothing in their caches.
        for child in children:
            processes.kill(child)
        self.start_programs()
        self.wait_until_all_find("127.0.1.2")

    def test_get_responses_from_the_address_that_they_asked_of_a_wildcard_socket(self) -> None:
        for wildcard in ("0.0.0.0", "[::]"):
            node = Node(self.cluster, wildcard, 8001)
            node.entrance = self.host.entrance
            node.start("--makeMasterOnError", "--bind", wildcard, "--advertise", "127.0.0.1")
            self.addCleanup(node.kill)
            command = [*node.entrance, "dig", "-r", "-b", "127.0.0.1", "@127.0.0.9", "-p", "8001", "+short", MEMBER]
            until(lambda: subprocess.run(command, capture_output=True, check=False).stdout == b"127.0.0.1\n",
                  f"the node at {wildcard} answers")
            node.kill()
