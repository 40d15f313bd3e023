"""Clients that cannot reach the advertised addresses (docs/published-ports.md)."""
import json
import pathlib
import shutil
import subprocess
import unittest
import urllib.request
from typing import Any

from case import ClusterTest, programs, thorough
from closed import Access
from harness import browser, network, processes
from harness.waiting import until
from library_stage import LibraryStage
from port_forward import PortForward

HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def ask(address: str, path: str, body: bytes | None = None) -> Any:
    with HTTP.open(f"http://{address}{path}", body, timeout=30) as response:
        return json.load(response)


class BehindPorts(ClusterTest):
    """The clients run on a host whose packets to the nodes get lost. It reaches only the forwarded ports."""

    def setUp(self) -> None:
        if reason := network.why_not():
            raise unittest.SkipTest(reason)
        self.cluster = network.NetworkCluster(programs(), ["--heartbeat", "500", "--quiet"])
        self.addCleanup(self.cluster.close)
        self.laptop = self.cluster.network.add_host()
        self.ports: list[str] = []
        self.login: list[str] = []

    def add_nodes(self, count: int, are_published: bool) -> None:
        for _ in range(count):
            target = f"{network.SUBNET}.{len(self.cluster.network.hosts) + 1}:{network.PORT}"
            self.ports.append(self.enterContext(PortForward(network.OUTSIDE.ip, target)).address)
            node = self.cluster.add_node(*(["--advertise-outside", self.ports[-1]] if are_published else []))
            self.cluster.network.cut(self.laptop, [node.host])
        self.leader = self.cluster.wait_until_whole()
        self.leader_port = self.ports[self.cluster.nodes.index(self.leader)]
        self.follower_ports = [port for port in self.ports if port != self.leader_port]

    def command(self, program: str, at: str, *words: str) -> list[Any]:
        return [*self.laptop.entrance, programs() / program, *words, "--clusterip", at, *self.login]

    def ctl(self, at: str, *words: str, status: int | None = 0) -> str:
        done = subprocess.run(self.command("bellwetherctl", at, *words), stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=90, check=False)
        self.assertIn(status, (None, done.returncode), done.stdout + done.stderr)
        return done.stdout + done.stderr

    def in_background(self, output: pathlib.Path, command: list[Any]) -> "subprocess.Popen[bytes]":
        with output.open("wb") as out:
            child = self.enterContext(processes.start(command, stdin=subprocess.PIPE, stdout=out, bufsize=0))
        self.addCleanup(processes.kill, child)
        return child

    def check_commands_reach_all(self, at: str) -> None:
        self.assertNotIn("could not be asked", self.ctl(at, "doctor", status=None))
        self.assertEqual(3, self.ctl(at, "purge", "--yes").count(" is purged"))
        self.ctl(at, "backup", str(self.cluster.directory / "backup"))

    def check_failover(self, at: str) -> None:
        read = self.cluster.directory / "read"
        self.in_background(read, self.command("bellwetherctl", at, "tail", "--follow", "--from", "0"))
        producer = self.in_background(self.cluster.directory / "produced",
                                      self.command("bellwether-producer", at, "--stdin", "--quiet"))
        assert producer.stdin
        producer.stdin.write(b"before\n")
        until(lambda: read.read_text() == "before\n", "the first line is read")
        self.leader.kill()
        producer.communicate(b"after\n", timeout=90)
        self.assertEqual(0, producer.returncode)
        until(lambda: read.read_text() == "before\nafter\n", "each line is read once")


class PublishedPorts(BehindPorts):
    def test_one_port_leads_programs_with_a_token_to_all_members(self) -> None:
        self.login = ["--token", str(Access(self.addCleanup).use(self.addCleanup).token_file("admin", "all"))]
        self.add_nodes(3, are_published=True)
        self.check_commands_reach_all(self.follower_ports[0])
        self.assertIn("1, 2, 3", self.ctl(self.follower_ports[0], "tokens"))
        self.assertIn("no member accepts", self.ctl(self.follower_ports[0], "revoke", "former"))
        self.check_failover(self.leader_port)

    def test_each_side_gets_its_own_addresses(self) -> None:
        self.add_nodes(2, are_published=True)
        advertised = [node.address for node in self.cluster.nodes]
        for side in (self.ports, advertised):
            self.assertEqual(side, ask(side[1], "/v1/status/peers"))
            self.assertIn(ask(side[1], "/v1/status/leader"), side)
            members = ask(side[1], "/v3/cluster/member/list", b"{}")["members"]
            self.assertEqual([[f"http://{one}"] for one in side], [member["clientURLs"] for member in members])
            self.assertEqual([[f"http://{one}"] for one in advertised], [member["peerURLs"] for member in members])
        self.ctl(self.leader_port, "move-leader", self.follower_ports[0])
        until(lambda: ask(self.leader_port, "/v1/status/leader") == self.follower_ports[0], "the other member leads")
        if shutil.which("etcdctl"):
            subprocess.run([*self.laptop.entrance, "env", "no_proxy=*", "etcdctl", "--endpoints", self.ports[1],
                            "endpoint", "health", "--cluster"], capture_output=True, timeout=60, check=True)

    def test_a_producer_learns_the_ports_of_members_that_join_later(self) -> None:
        self.add_nodes(1, are_published=True)
        self.in_background(self.cluster.directory / "produced",
                           self.command("bellwether-producer", self.ports[0], "--interval", "0.1", "--quiet"))
        until(lambda: self.leader.status()["next_offset"], "the producer writes")
        self.add_nodes(2, are_published=True)
        first, second, _ = self.cluster.nodes
        joined_at = second.status()["next_offset"]
        until(lambda: second.status()["next_offset"] > joined_at + 25, "the producer has asked for the members again")
        first.kill()
        killed_at = self.cluster.wait_until_serving().status()["next_offset"]
        until(lambda: second.status()["next_offset"] > killed_at, "the producer goes on")

    @thorough("it starts a browser")
    @unittest.skipUnless(browser.find(), "Chromium is not installed")
    def test_the_dashboard_links_to_the_published_ports(self) -> None:
        self.add_nodes(2, are_published=True)
        chromium = browser.Browser(self.cluster.directory)
        self.addCleanup(chromium.close)
        page = chromium.page()
        page.open(f"http://{self.ports[0]}/")
        until(lambda: page.value("document.querySelector('td.address a')?.host ?? ''") == self.ports[1],
              "the link is shown")


@thorough("it repeats the library's cases, which kill many leaders")
class LibraryAtPublishedPort(BehindPorts, LibraryStage):
    def setUp(self) -> None:
        super().setUp()
        self.add_nodes(3, are_published=True)

    def test_following(self) -> None:
        self.run_cases_at(self.leader_port, "FollowingThroughDeaths", self.laptop.entrance)

    def test_keys(self) -> None:
        self.run_cases_at(self.leader_port, "KeysThroughDeaths", self.laptop.entrance)


class Tunnels(BehindPorts):
    @thorough("each command waits for addresses that do not respond")
    def test_programs_need_no_flag_at_the_nodes(self) -> None:
        self.add_nodes(3, are_published=False)
        self.check_commands_reach_all(",".join(self.ports))
        self.check_failover(",".join(self.ports))

    def test_a_single_tunnel_serves_or_names_the_cause(self) -> None:
        self.add_nodes(2, are_published=False)
        follower = self.follower_ports[0]
        self.ctl(self.leader_port, "append", "one")
        self.ctl(follower, "put", "key", "value")
        self.assertEqual("one\n", self.ctl(follower, "tail"))
        cause = f"is a follower, and the leader, member {self.leader.id}, cannot be reached at {self.leader.address}"
        self.assertIn(cause, self.ctl(follower, "append", "two", "--timeout", "5", status=1))
        tunnel = self.enterContext(PortForward("127.0.0.1", self.cluster.nodes[1].address)).address
        self.assertIn(f"http://{tunnel}", ask(tunnel, "/v3/cluster/member/list", b"{}")["members"][1]["clientURLs"])

    def test_another_cluster_at_the_advertised_address_is_left_alone(self) -> None:
        self.add_nodes(2, are_published=False)
        self.laptop.run("nft", "flush", "set", "inet", "faults", "deaf_to")
        self.laptop.run("sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/all/arp_ignore")
        self.laptop.run("ip", "address", "add", self.leader.host.ip, "dev", "lo")
        ready = self.cluster.directory / "ready"
        self.in_background(ready, [*self.laptop.entrance, "env", f"TMPDIR={self.cluster.directory}",
                                   programs() / "bellwether-node", "--dev", "--bind", self.leader.address,
                                   "--log-level", "error"])
        until(ready.read_text, "the laptop's own node is ready")
        self.assertIn("leads to another cluster",
                      self.ctl(self.follower_ports[0], "append", "x", "--timeout", "5", status=1))
        self.assertEqual("", self.ctl(self.leader.address, "tail"))
