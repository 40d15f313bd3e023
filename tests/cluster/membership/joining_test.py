"""Starting nodes: the four of the article, and every way in which a start is refused."""
import os
import re
import shutil
import signal
import socket
import unittest
from unittest import mock

from case import ClusterTest, SharedClusterTest, programs, thorough
from harness import network, processes
from harness.waiting import until


class FirstNode(ClusterTest):
    def lose_disk(self):
        first, second, _ = self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        first.kill()
        shutil.rmtree(first.data)
        return first, second

    def test_with_an_empty_disk_joins_the_cluster_that_dials_it(self):
        """It created a second cluster, and granted locks that were held."""
        first, second = self.lose_disk()
        first.start("--makeMasterOnError", "--join-timeout", "1")
        until(lambda: self.cluster.is_voter(first), "the node votes")
        self.assertEqual((4, second.status()["cluster"]), (first.id, first.status()["cluster"]))
        self.assertIn("creates no cluster", first.said())

    def test_that_names_only_itself_joins_no_cluster_that_dials_it(self):
        """Its clients overwrote the keys of a cluster that had used the address before."""
        first, second = self.lose_disk()
        self.assertEqual(3, first.start().wait_for_exit())
        self.assertIn(f"bellwetherctl remove {first.address} --clusterip", first.said())
        processes.subprocess.run([self.cluster.program("bellwetherctl"), "remove", first.address, "--clusterip",
                                  second.address], check=True, capture_output=True)
        until(lambda: first.leader_id() if first.is_running() else not first.start(), "it creates a cluster")
        self.assertNotEqual(second.status()["cluster"], first.status()["cluster"])


class FourNodes(SharedClusterTest):
    """Node 1 starts the cluster, 2 and 3 join through 1, 4 joins through 2."""
    size = 4

    @classmethod
    def start_nodes(cls):
        one = cls.cluster.add_node()
        two = cls.cluster.add_node(through=one)
        cls.cluster.add_node(through=one)
        cls.cluster.add_node(through=two)

    def test_have_the_ids_1_to_4_and_one_master(self):
        self.assertEqual([1, 2, 3, 4], [node.id for node in self.cluster.nodes])
        for node in self.cluster.nodes:
            status = node.status()
            self.assertEqual(self.leader.id, status["leader"]["id"])
            self.assertEqual([1, 2, 3, 4], [member["id"] for member in status["members"]])
            self.assertEqual([self.leader.id], [member["id"] for member in status["members"] if member["leads"]])
            self.assertEqual({node.address for node in self.cluster.nodes},
                             {member["address"] for member in status["members"]})

    def test_are_shown_by_bellwetherctl_at_each(self):
        for node in self.cluster.nodes:
            shown = self.cluster.ctl("status", at=node)
            self.assertEqual(0, shown.returncode, shown.stderr)
            for other in self.cluster.nodes:
                self.assertIn(other.address.encode(), shown.stdout)
            as_json = self.cluster.ctl("members", "--json", at=node)
            self.assertEqual(0, as_json.returncode, as_json.stderr)
            leader = self.cluster.ctl("leader", at=node)
            self.assertIn(self.leader.address.encode(), leader.stdout)

    def test_say_who_they_are_and_who_leads(self):
        who = rf"node {self.leader.id} \({re.escape(self.leader.address)}\)"
        leads = re.compile(rf"this node leads now|{who} leads|leader: {who}")
        for node in self.cluster.nodes:
            until(lambda: f"node {node.id}" in node.said().lower() or f"id {node.id}" in node.said().lower(),
                  f"{node.name} says its id")
            until(lambda: leads.search(node.said()), f"{node.name} says who leads")

    def test_are_told_once_that_the_first_two_survive_no_failure(self):
        said = self.cluster.nodes[0].said()
        self.assertEqual(1, said.count("two members survive no failure"), said)


class Start(SharedClusterTest):
    """Beside a node that runs."""
    size = 1

    def refused(self, status, *words, flags, node=None):
        node = node or self.cluster.new_node()
        node.start(*flags)
        self.assertEqual(status, node.wait_for_exit(), node.said())
        lines = node.said().strip().splitlines()
        for word in words:
            self.assertIn(word, node.said())
        return lines

    def test_without_cluster_and_flag_exits_with_3_and_one_line_that_says_what_to_do(self):
        nobody = self.cluster.new_node()
        lines = self.refused(3, "--makeMasterOnError", nobody.address,
                             flags=("--clusterip", nobody.address, "--join-timeout", "1"))
        self.assertEqual(1, len([line for line in lines if "--makeMasterOnError" in line]), lines)
        self.assertIn(f"Start the node at {nobody.address} first", lines[-1])

    def test_with_an_unknown_flag_exits_with_2(self):
        self.refused(2, "--nonsense", flags=("--nonsense",))

    def test_with_a_bad_value_exits_with_2(self):
        self.refused(2, flags=("--heartbeat", "soon"))
        self.refused(2, flags=("--clusterip", "127.0.0.1:99999"))

    def test_with_a_wildcard_address_needs_advertise(self):
        self.refused(2, "--advertise", flags=("--bind", "0.0.0.0", "--makeMasterOnError"))

    def test_on_a_port_in_use_is_refused_in_one_line(self):
        node = self.cluster.new_node()
        with socket.socket() as other:
            other.bind(("127.0.0.1", node.port))
            other.listen()
            node.start("--makeMasterOnError", "--clusterip", node.address)
            self.assertNotIn(node.wait_for_exit(), (0, 3))
        self.assertIn(str(node.port), node.said())
        self.assertIn("in use", node.said())

    def test_on_a_directory_in_use_is_refused(self):
        second = self.cluster.new_node()
        second.data = self.leader.data
        second.start("--clusterip", self.leader.address)
        self.assertNotEqual(0, second.wait_for_exit())
        self.assertIn(str(self.leader.data), second.said())
        self.append(self.leader, "the first goes on")

    def test_help_and_version_exit_with_0(self):
        node = self.cluster.new_node()
        node.start("--help")
        self.assertEqual(0, node.wait_for_exit(), node.said())
        for flag in ("--myport", "--clusterip", "--makeMasterOnError", "--bind", "--advertise", "--join-timeout",
                     "--data-dir", "--priority", "--heartbeat", "--quiet", "--log-level", "--log-format", "--config"):
            self.assertIn(flag, node.printed())

    def test_takes_flags_from_a_file(self):
        node = self.cluster.new_node()
        config = node.directory / "node.conf"
        config.write_text(f"# a comment\nclusterip = {node.address}\nmakeMasterOnError = true\njoin-timeout = 1\npriority = 7\n")
        node.start("--config", config)
        self.addCleanup(node.kill)
        until(lambda: node.status()["leader"], "it leads")
        self.assertEqual(7, node.status()["members"][0]["priority"])

    def test_bound_to_every_address_warns_that_anybody_can_connect(self):
        node = self.cluster.new_node()
        node.start("--bind", "0.0.0.0", "--advertise", node.address, "--makeMasterOnError", "--clusterip", node.address,
                   "--join-timeout", "1")
        self.addCleanup(node.kill)
        until(lambda: node.status()["leader"], "it leads")
        self.assertIn("authentication", node.said())


class NewNode(ClusterTest):
    """What it says first, and where its data is."""

    def start_in(self, folder, node, *flags):
        """Without --data-dir, as by hand."""
        folder.mkdir(exist_ok=True)
        log = folder / f"{node.name}.log"
        program = self.cluster.program("bellwether-node")
        node.process = processes.start([program, "--myport", node.port, "--log-file", log, *flags], cwd=folder,
                                       stdin=processes.subprocess.DEVNULL, stdout=processes.subprocess.DEVNULL)
        node.said = lambda: log.read_text() if log.exists() else ""
        return node

    def test_says_first_which_cluster_it_joins(self):
        first = self.cluster.add_node()
        cluster = first.status()["cluster"]
        node = self.cluster.new_node().start("--clusterip", first.address, "--makeMasterOnError")
        until(lambda: node.said().count("\n") > 1, "it speaks")
        for word in (f"no data in {node.data} yet", f"joins cluster {cluster} through {first.address}"):
            self.assertIn(word, node.said().splitlines()[0])
        self.assertNotIn("default", node.said())

    def test_in_another_folder_says_where_there_is_data_on_its_port(self):
        state = mock.patch.dict(os.environ, XDG_STATE_HOME=str(self.cluster.directory / "state"))
        state.start()
        self.addCleanup(state.stop)
        one, other = self.cluster.directory / "one folder", self.cluster.directory / "another"
        node = self.cluster.new_node()
        flags = ("--makeMasterOnError", "--clusterip", node.address)
        self.start_in(one, node, *flags)
        until(node.leader_id, "it leads")
        cluster = node.status()["cluster"]
        node.kill()
        self.start_in(other, node, *flags)
        until(node.leader_id, "it leads a cluster of its own")
        self.assertIn(f"--data-dir '{one}/bellwether-data/{node.port}'", node.said())
        node.kill()
        self.start_in(one, node, *flags)
        until(node.leader_id, "it leads again")
        self.assertEqual(cluster, node.status()["cluster"])


class OtherMachine(ClusterTest):
    def setUp(self):
        reason = network.why_not()
        if reason:
            raise unittest.SkipTest(reason)
        self.cluster = network.NetworkCluster(programs())
        self.addCleanup(self.cluster.close)

    def test_stays_a_member_after_ctrl_c_and_leaves_by_one_command(self):
        """After Ctrl-C on two of three machines, the third once acknowledged writes alone."""
        first, second = self.cluster.start(2)
        second.stop()
        second.environment = {}
        second.start()
        self.cluster.wait_until_whole(2)
        second.stop(signal.SIGINT)
        self.assertIn(f"bellwetherctl remove 2 --clusterip {first.address}", second.said())
        second.start()
        leader = self.cluster.wait_until_whole(2)
        self.assertEqual(2, second.status()["id"])
        removed = self.cluster.ctl("remove", str(leader.id), at=leader)
        self.assertEqual(0, removed.returncode, removed.stderr)
        self.assertEqual(4, leader.wait_for_exit())
        self.assertEqual(1, len(self.cluster.wait_for_leader().status()["members"]))

    def test_is_not_joined_by_a_node_that_it_cannot_reach(self):
        """Such a node was listed under 127.0.0.1, where every other member finds itself."""
        first = self.cluster.new_node()
        first.own_flags = ["--bind", "0.0.0.0", "--advertise", first.host.ip]
        first.start("--makeMasterOnError", "--clusterip", first.address)
        until(first.leader_id, "it leads")
        node = self.cluster.new_node()
        bound, node.own_flags = node.own_flags, []
        node.start("--clusterip", first.address)
        self.assertEqual(2, node.wait_for_exit(), node.said())
        for word in (first.address, "--bind 0.0.0.0 --advertise"):
            self.assertIn(word, node.said())
        self.assertEqual(1, len(first.status()["members"]))
        # On the first one's own machine its address is no other machine's; but this cluster has members elsewhere.
        node.own_flags = bound
        node.start("--clusterip", first.address)
        until(lambda: len(first.status()["members"]) == 2, "it joins with the address that others reach")
        third = self.cluster.new_node(port=8002)
        third.entrance, third.own_flags = first.entrance, []
        third.start("--clusterip", first.address)
        self.assertEqual(2, third.wait_for_exit(), third.said())
        self.assertIn(node.address, third.said())
        third.start("--makeMasterOnError")  # which finds the first one at 127.0.0.1:8001
        self.assertEqual(2, third.wait_for_exit(), third.said())
        self.assertIn(f"for a cluster of its own, with --clusterip 127.0.0.1:{third.port}", third.said())

    def test_is_not_meant_by_an_address_of_this_one(self):
        first = self.cluster.add_node()
        node = self.cluster.new_node(port=8002)
        node.entrance, node.own_flags, node.address = first.entrance, [], "127.0.0.1:8002"
        node.start("--clusterip", first.address)
        until(lambda: len(first.status()["members"]) == 2, "it joins")


class TwoClustersByMistake(ClusterTest):
    def test_that_find_each_other_say_so(self):
        """Each takes messages, and nobody had noticed."""
        one, two = self.cluster.new_node(), self.cluster.new_node()
        two.start("--makeMasterOnError", "--clusterip", one.address, "--join-timeout", "0")
        until(two.leader_id, "the second one has found nobody")
        one.start("--makeMasterOnError", "--clusterip", one.address)
        until(one.leader_id, "the first one has looked for nobody")
        clusters = [node.status()["cluster"] for node in (one, two)]
        until(lambda: "there are two clusters" in two.said(), "the second one says so")
        until(lambda: "is a member of another cluster" in one.said(), "the first one says so")
        for node in (one, two):
            for cluster in clusters:
                self.assertRegex(node.said(), f"warning .*{cluster}")


class TwoFirstNodes(ClusterTest):
    """Each may start a cluster, and names the other."""

    def setUp(self):
        super().setUp()
        self.pair = sorted((self.cluster.new_node() for _ in range(2)), key=lambda node: node.address)

    def start(self, node, other, timeout="3"):  # both have to be there before either gives up
        node.start("--makeMasterOnError", "--clusterip", other.address, "--join-timeout", timeout)

    def test_started_at_once_make_one_cluster(self):
        lesser, greater = self.pair
        self.start(lesser, greater)  # so that it leads also where the other one needs longer to start
        self.start(greater, lesser)
        until(lambda: greater.status()["leader"] and len(lesser.status()["members"]) == 2, "they are one cluster")
        self.assertEqual([1, 2], [node.status()["id"] for node in self.pair])
        self.assertEqual(lesser.status()["cluster"], greater.status()["cluster"])

    @thorough("it waits for every timeout of a start")
    def test_of_which_one_dies_at_once_make_a_cluster_of_the_other(self):
        lesser, greater = self.pair
        self.start(lesser, greater, timeout="3")
        self.start(greater, lesser, timeout="3")
        until(lambda: "looks for a cluster itself" in greater.said(), "it has heard of the other")
        lesser.kill()
        until(lambda: greater.status()["leader"], "it starts a cluster")
        self.assertEqual(1, greater.status()["id"])


class Join(ClusterTest):
    @thorough("the simulator shows it: scenario newcomers")
    def test_does_not_depose_a_living_master(self):
        self.cluster.flags = ["--heartbeat", "500"]  # else a busy machine may
        first, *_ = self.cluster.start(3)
        ballot = first.status()["ballot"]
        self.cluster.add_node("--clusterip", first.address)
        self.cluster.wait_until_whole(4)
        self.assertEqual(ballot, first.status()["ballot"])
        self.assertEqual(1, first.leader_id())

    def test_with_a_wrong_first_address_uses_the_second(self):
        first = self.cluster.add_node()
        nobody, node = self.cluster.new_node(), self.cluster.new_node()
        node.start("--clusterip", nobody.address, "--clusterip", first.address)
        until(lambda: node.status()["id"] == 2, "it has joined")
