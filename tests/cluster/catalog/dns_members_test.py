"""DNS at members that have host names, or that are behind."""
import socket

from case import ClusterTest
from disk import FaultyDisk
from dns_cases import dig, query, register
from dns_test import needs_dig
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from preload import preloaded


def wait_for_answer(node: Node, question: str, expected: str) -> None:
    until(lambda: dig(node.address, question).summary() == expected, f"{node.name} answers {question}: {expected}")


@needs_dig
class DnsMembers(ClusterTest):
    def publish(self, names: str) -> None:
        staged = self.cluster.directory / "names.new"
        staged.write_text(names)
        staged.replace(self.cluster.directory / "names")

    def add_named(self, name: str) -> Node:
        node: Node = self.cluster.new_node()
        node.environment = {**preloaded(node, "host_names.so"),
                            "HOST_NAMES_FILE": str(self.cluster.directory / "names")}
        first = self.cluster.nodes[0]
        creates = ("--makeMasterOnError", "--join-timeout", "1") if node is first else ()
        node.start("--advertise", name, "--clusterip", first.address, *creates)
        until(lambda: self.cluster.is_voter(node), f"{name} votes")
        return node

    def test_with_host_names_have_addresses_also_when_the_names_are_gone(self) -> None:
        """Their services were a bare CNAME, which neither dnsmasq nor glibc follows."""
        self.publish("one=127.0.0.1,::1 two=127.0.0.1 slow=60s")
        one, two = self.add_named("one"), self.add_named("two")
        register(one.address, "slow", "slow")
        register(one.address, "web", "")
        for node in (one, two):
            wait_for_answer(node, "web.service.consul SRV",
                            "NOERROR, A 127.0.0.1, AAAA ::1, SRV 1 1 80 node-1.node.dc1.consul.")
            wait_for_answer(node, "consul.service.consul", "NOERROR, A 127.0.0.1")
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(60)
            for name in ("slow", "none"):
                client.sendto(query(f"{name}.service.consul"), ("127.0.0.1", one.port))
            self.assertEqual([b"none", b"slow"], [client.recv(512)[13:17] for _ in range(2)])
        self.publish("one= two=")
        for node in (one, two):
            wait_for_answer(node, "web.service.consul ANY", "NOERROR, A 127.0.0.1")

    def test_keep_an_address_until_the_name_server_itself_denies_the_name(self) -> None:
        """With `hosts: dns files`, an outage of the name server looked like a deleted name."""
        self.publish("one=127.0.0.1 db=192.0.2.1 clock=192.0.2.10")
        node = self.add_named("one")
        for name in ("db", "clock"):
            register(node.address, name, name)

        def addresses(name: str) -> str:
            return dig(node.address, f"{name}.service.consul").summary()

        until(lambda: "192.0.2.1" in addresses("db"), "the name resolves")
        # The other name shows that enough time has passed for a refresh.
        for address in ("192.0.2.11", "192.0.2.12", "192.0.2.13"):
            self.publish(f"one=127.0.0.1 db=down clock={address}")
            until(lambda wanted=address: wanted in addresses("clock"), "the other name is refreshed")
            self.assertIn("192.0.2.1", addresses("db"))
        self.publish("one=127.0.0.1 db=")
        until(lambda: "192.0.2.1" not in addresses("db"), "the address is gone")

    def test_that_are_behind_refuse_until_the_majority_is_gone(self) -> None:
        """Such a member named the old primary of a database for as long as it lagged."""
        leader, other = self.cluster.add_node("--priority", "9", "--quiet"), self.cluster.add_node()
        lagging = self.cluster.new_node()
        disk = FaultyDisk(lagging)
        lagging.start("--clusterip", leader.address)
        until(lambda: self.cluster.is_voter(lagging), "the third member votes")
        register(leader.address, "pg", "192.0.2.1", ID="pg")
        wait_for_answer(lagging, "pg.service.consul", "NOERROR, A 192.0.2.1")

        disk.set("write", "sync", hangs=1)
        # The member takes entries into its memory until the leader's window is full.
        self.assertEqual(0, self.cluster.ctl("append", stdin=(b"x" * 1_000_000 + b"\n") * 50).returncode)
        register(leader.address, "pg", "192.0.2.2", ID="pg")
        wait_for_answer(lagging, "pg.service.consul", "REFUSED")
        self.assertEqual(503, curl(lagging, "/readyz").status)

        leader.kill()
        other.kill()
        wait_for_answer(lagging, "pg.service.consul", "NOERROR, A 192.0.2.1")
        self.assertEqual("192.0.2.1", curl(lagging, "/v1/catalog/service/pg?stale").json()[0]["ServiceAddress"])
        disk.set("write", "sync", hangs=0)
        other.start()
        wait_for_answer(lagging, "pg.service.consul", "NOERROR, A 192.0.2.2")
