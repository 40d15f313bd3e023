"""Members and services known by a host's name, which may resolve slowly or lead to several addresses. No name server is
asked: a library answers instead (tests/host_names)."""
import os
import types
from unittest import mock

from case import ClusterTest
from harness.waiting import until
from logs_restored_test import call
from preload import preloaded


class NamesTest(ClusterTest):
    def setUp(self):
        super().setUp()
        library = preloaded(types.SimpleNamespace(cluster=self.cluster), "host_names.so")
        environment = mock.patch.dict(os.environ, library)
        environment.start()
        self.addCleanup(environment.stop)

    def know(self, **names):
        """Of every program that is started from now on."""
        os.environ["HOST_NAMES"] = " ".join(f"{name}={where}" for name, where in names.items())


class SlowName(NamesTest):
    """All look-ups shared one thread: while the name of a dead member took 10 s to resolve, the others had no majority
    for 96 s after a restart, refused messages, and did not stop."""

    def test_of_a_dead_member_holds_up_nobody(self):
        self.know(one="127.0.0.1", two="127.0.0.1", three="127.0.0.1")
        members = one, two, three = [self.cluster.add_node("--advertise", name) for name in ("one", "two", "three")]
        self.cluster.wait_until_whole(3)
        three.kill()
        self.know(one="127.0.0.1", two="127.0.0.1", three="3600s")
        for node in (one, two):
            node.kill()
        for node in (one, two):
            node.start()
        leader = self.cluster.wait_for_leader()
        follower = next(node for node in members[:2] if node is not leader)
        self.append(leader, "the other two go on")
        until(lambda: follower.status()["decided"] == leader.status()["decided"], "the follower has it")
        for node in (follower, leader):
            node.stop()


class RememberedAddress(NamesTest):
    """Members dial each other's last address while their names lead nowhere."""

    def setUp(self):
        super().setUp()
        self.know(one="127.0.0.1", two="127.0.0.1")
        self.members = self.one, self.two = [self.cluster.add_node("--advertise", name) for name in ("one", "two")]
        self.cluster.wait_until_whole(2)
        for node, other in (self.members, self.members[::-1]):
            until(lambda: other.address in (node.data / "addresses").read_text(), f"{node.name} has noted the address")
        for node in self.members:
            node.kill()

    def test_brings_the_members_together_while_the_name_server_is_dead(self):
        self.know(one="3600s", two="3600s")
        for node in self.members:
            node.start()
        self.cluster.wait_until_whole(2)
        for node in self.members:
            call(node, "PUT", "kv/forwarded", "also by the follower")
        until(lambda: f"does not resolve; node 2 answers at {self.two.address}" in self.one.said(), "the log says so")

    def test_that_belongs_to_another_cluster_by_now_misleads_nobody(self):
        self.know(one="127.0.0.1", two="")
        stranger = self.cluster.new_node(self.two.port)
        stranger.start("--makeMasterOnError", "--clusterip", stranger.address)
        until(lambda: stranger.status()["leader"], "another cluster runs at the address")
        self.one.start("--advertise", "one", "--clusterip", f"two:{self.two.port}")
        until(lambda: "is a member of another cluster" in stranger.said(), "the stranger has refused the hello")
        self.assertIsNone(self.one.status()["leader"])
        self.two.move()
        self.know(one="127.0.0.1")
        self.two.start("--clusterip", self.one.address)
        self.cluster.wait_for_leader(self.members)
        self.assertNotIn("refuses this node", self.one.said())
        self.assertEqual(1, len(stranger.status()["members"]))


class ServiceName(NamesTest):
    """The name of a service leads to every replica, the asking one among them. Each took itself or a replica that still
    joined for the only one there, and started a cluster of its own."""

    def setUp(self):
        super().setUp()
        self.know(nodes="127.0.0.2,127.0.0.3")
        self.first = self.replica("127.0.0.2")
        self.second = self.replica("127.0.0.3")

    def replica(self, host):
        port = self.cluster.nodes[0].port if self.cluster.nodes else None
        node = self.cluster.new_node(port)
        node.address = f"{host}:{node.port}"
        node.own_flags = ["--bind", host]
        return node

    def start(self, node, timeout):
        node.start("--makeMasterOnError", "--clusterip", f"nodes:{node.port}", "--join-timeout", timeout)

    def assert_one_cluster(self):
        until(lambda: [len(node.status()["members"]) for node in self.cluster.nodes] == [2, 2], "they are one cluster")
        self.assertEqual(self.first.status()["cluster"], self.second.status()["cluster"])

    def test_leads_a_new_replica_to_the_one_that_is_a_member(self):
        self.start(self.second, "1")
        until(lambda: self.second.status()["leader"], "it starts a cluster")
        self.start(self.first, "1")
        self.assert_one_cluster()

    def test_makes_one_cluster_of_replicas_that_start_together(self):
        for node in (self.second, self.first):
            self.start(node, "3")  # both have to be there before either gives up
        self.assert_one_cluster()
        self.assertEqual(1, self.first.status()["id"], "the one with the lesser address starts the cluster")

    def test_serves_clients_while_some_replicas_are_no_members_yet(self):
        self.start(self.second, "1")
        until(lambda: self.second.status()["leader"], "it leads")
        self.first.start("--clusterip", "127.0.0.1:1", "--join-timeout", "60")  # finds nobody
        until(lambda: self.first.ask({"type": "leader"})["code"] == "no-leader", "it listens")
        service = types.SimpleNamespace(address=f"nodes:{self.first.port}")
        for command in (["status"], ["append", "hello"], ["tail"]):
            shown = self.cluster.ctl(*command, at=service)
            self.assertEqual(0, shown.returncode, shown.stderr)


class MemberName(ClusterTest):
    """It stood between id and address at first, where scripts that cut out the address found it."""

    def test_is_the_last_column(self):
        nodes = [self.cluster.add_node("--name", name) for name in ("web1", "web2")]
        for command in ("members", "status"):
            shown = self.cluster.ctl(command).stdout.decode()
            _, *rows = [line.split() for line in shown[shown.index("  id "):].splitlines()[:3]]
            self.assertEqual([[str(node.id), node.address, name] for node, name in zip(nodes, ("web1", "web2"))],
                             [[*row[:2], row[-1]] for row in rows], shown)
