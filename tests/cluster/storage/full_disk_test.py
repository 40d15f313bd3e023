"""Nodes on file systems that are filled to the last byte: small tmpfs mounts, which only root can make."""
import os
import subprocess
import unittest

from case import ClusterTest, thorough
from harness import packets, processes
from harness.appender import Appender
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from kafka_test import NOT_LEADER, STORAGE_ERROR, Client
from kafka_transactions_test import NOT_AVAILABLE
from small_kafka import Connection, batch, messages_in
from small_kafka_groups import Member, commit, places
from small_kafka_transactions import Transactor

SMALL = "68m"  # one segment of the log and some: 38 MiB of it are for messages
LARGE = "400m"
TEXT = "x" * 60_000
GROUP = 20  # messages that are appended at once
MORE_THAN_FITS = 1_200  # messages of that size: more than a segment holds, whatever of its reserve is used


class SmallDisk:
    """A file system of its own for one node's data."""

    def __init__(self, directory, size):
        self.directory = directory
        directory.mkdir(exist_ok=True)
        self.ballast = directory / "ballast"
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size},mode=0700", "tmpfs", directory], check=True)

    def fill(self):
        """To the last byte."""
        with open(self.ballast, "ab", buffering=0) as file:
            for size in (1 << 20, 4096, 1):
                try:
                    while True:
                        file.write(b"b" * size)
                except OSError:
                    pass
        self.check_full()

    def check_full(self):
        free = os.statvfs(self.directory)
        assert free.f_bavail == 0, f"{free.f_bavail} blocks are free in {self.directory}"

    def free(self):
        self.ballast.unlink(missing_ok=True)
        subprocess.run(["mount", "-o", f"remount,size={LARGE}", self.directory], check=True)

    def close(self):
        subprocess.run(["umount", "--lazy", self.directory], check=False)


def fill_up_shares(append):
    """One topic cannot fill a disk (SH2), so new ones take what it has left. Returns their names.

    `append(topic)` returns True if it has stored something."""
    topics = []
    while append(topic := f"rest-{len(topics)}"):
        topics.append(topic)
        while append(topic):
            pass
    return topics


class FullDisk(ClusterTest):
    def setUp(self):
        if os.geteuid() != 0:
            raise unittest.SkipTest("only root can mount a small file system")
        super().setUp()
        # These tests check who leads, and they keep disks and processors busy.
        self.cluster.flags = ["--heartbeat", "1000"]
        self.disks = []
        self.addCleanup(self.unmount)
        probe = self.cluster.directory / "probe"
        try:
            self.disks.append(SmallDisk(probe, "1m"))
        except (OSError, subprocess.CalledProcessError):
            raise unittest.SkipTest("a tmpfs cannot be mounted here") from None

    def unmount(self):
        for node in self.cluster.nodes:
            if node.process:
                processes.kill(node.process)
        for disk in self.disks:
            disk.close()

    def start(self, small):
        """Three nodes, the first of which leads; those numbered have small disks."""
        self.small = small
        make = self.cluster.new_node
        self.cluster.new_node = lambda *arguments: self.with_disk(make(*arguments))
        self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        return self.cluster.nodes

    def with_disk(self, node):
        if len(self.cluster.nodes) in self.small:
            node.disk = SmallDisk(node.data, SMALL)
            self.disks.append(node.disk)
        return node

    def append_many(self, count, addresses=None):
        """Whoever leads; returns the messages in the order of their offsets."""
        appender = Appender(addresses or [node.address for node in self.cluster.nodes])
        self.addCleanup(appender.close)
        messages = [f"{number} {TEXT}".encode() for number in range(count)]
        for first in range(0, count, GROUP):
            self.assertEqual(first, appender.append_all(messages[first:first + GROUP]))
        return messages

    def append_until_full(self, nodes):
        """Messages that were acknowledged before the disks of all were full. A leader with a little less room than
        another one hands over first."""
        stored = []
        count = GROUP
        while True:
            messages = [f"{len(stored) + number} {TEXT}".encode() for number in range(count)]
            answer = self.cluster.wait_for_leader().ask({"type": "append", "count": count}, packets.pack(messages))
            if answer["type"] == "appended":
                self.assertEqual(len(stored), answer["offset"])
                stored += messages
                self.assertLess(len(stored), MORE_THAN_FITS)
            elif answer["code"] == "disk-full":
                self.assertIn("free disk space", answer["hint"])
                if count == 1 and not any(self.room_of(node, node) for node in nodes):
                    return stored
                count = 1  # for what room is left
            else:
                self.assertIn(answer["code"], ("retry", "not-leader", "no-leader", "no-majority"), answer)

    def restart_killed(self, *nodes):
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        for node in nodes:
            until(node.status, f"{node.name} answers")

    def room_of(self, node, seen_by):
        return next(member["room"] for member in seen_by.status()["members"] if member["id"] == node.id)

    def expect_everywhere(self, messages):
        for node in self.cluster.running():
            until(lambda: node.status()["next_offset"] == len(messages), f"{node.name} has all messages")
            self.assertEqual(messages, packets.tail(node.address, local=True), node.name)

    def test_of_a_restarted_majority_takes_the_first_key(self):
        *majority, absent = nodes = self.start(small={1, 2, 3})
        for node in nodes:
            node.disk.fill()
        self.append_until_full(nodes)
        absent.kill()
        self.restart_killed(*majority)
        self.cluster.wait_until_serving()
        done = self.cluster.ctl("put", "first", "key")
        self.assertEqual(0, done.returncode, done.stderr)

    def test_of_the_leader_makes_another_one_lead(self):
        first, *_ = self.start(small={1})
        first.disk.fill()
        messages = self.append_many(MORE_THAN_FITS)
        leader = self.cluster.wait_for_leader()
        self.assertIsNot(first, leader)
        self.assertIn("the disk is full", first.said())
        until(lambda: not self.room_of(first, leader), "the leader knows")
        self.assertLess(first.status()["next_offset"], len(messages))
        first.disk.check_full()
        self.restart_killed(first)
        until(lambda: not self.room_of(first, first), "it finds its disk still full")
        first.disk.free()
        self.cluster.wait_until_whole(3)
        self.expect_everywhere(messages)
        self.assertIn("there is disk space for the log's next segment again", first.said())
        self.assertIs(leader, self.cluster.wait_for_leader())

    @thorough("the simulator shows it: scenario full-follower")
    def test_of_a_follower_leaves_it_behind(self):
        leader, _, last = self.start(small={3})
        last.disk.fill()
        messages = self.append_many(MORE_THAN_FITS)
        self.assertIs(leader, self.cluster.wait_for_leader())
        until(lambda: not self.room_of(last, leader), "the leader knows")
        shown = self.cluster.ctl("members", at=leader).stdout.decode()
        self.assertRegex(shown, rf"{last.address}.* full\n")
        self.assertLess(last.status()["next_offset"], len(messages))
        self.restart_killed(last)
        until(lambda: last.leader_id() == leader.id, "it follows again")
        # A follower that stopped just above the bound of `none` takes one more step, but still lags.
        self.assertLess(last.status()["next_offset"], len(messages))
        last.disk.free()
        self.cluster.wait_until_whole(3)
        self.expect_everywhere(messages)
        self.assertIs(leader, self.cluster.wait_for_leader())

    def test_of_all_refuses_messages_until_there_is_room(self):
        nodes = self.start(small={1, 2, 3})
        for node in nodes:
            node.disk.fill()
        messages = self.append_until_full(nodes)
        leader = self.cluster.wait_for_leader()
        self.assertEqual(len(messages), len(packets.tail(leader.address)))  # which asks a majority
        self.restart_killed(*nodes)
        self.cluster.wait_for_leader()
        self.expect_everywhere(messages)

        def refused():
            answer = self.cluster.wait_for_leader().ask({"type": "append", "message": "no"})
            return answer.get("code") == "disk-full"
        until(refused, "messages are refused after the restart")
        producer = processes.start(
            [self.cluster.program("bellwether-producer"), "--clusterip", nodes[1].address, "--stdin"],
            stdin=processes.subprocess.PIPE, stdout=processes.subprocess.PIPE, stderr=processes.subprocess.STDOUT)
        producer.stdin.write(b"one\ntwo\n")
        producer.stdin.close()
        until(lambda: producer.poll() is None and refused(), "it waits")
        for node in nodes:
            node.disk.check_full()
            node.disk.free()
        said = producer.stdout.read().decode()
        self.assertEqual(0, producer.wait(), said)
        self.assertLessEqual(said.count("disk"), 3, said)  # it says so once for each leader that it asks
        self.cluster.wait_until_whole(3)
        self.expect_everywhere(messages + [b"one", b"two"])

    def start_alone(self) -> Node:
        self.small = {1}
        node = self.with_disk(self.cluster.new_node())
        node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1")
        until(lambda: self.cluster.is_voter(node), "the node leads")
        return node

    def test_lets_transactions_end_but_not_begin(self) -> None:
        node = self.start_alone()
        client = self.enterContext(Client(node, "orders"))
        self.assertEqual(0, client.describe()["error"])
        producers = [Transactor(client, name) for name in ("aborted", "stuck", "restarted", "committed")]
        for offset, one in enumerate(producers):
            self.assertEqual([0, 0], [one.produce("orders", [b"%d" % offset]), one.stage("billing", "orders", offset)])
        aborted, _, restarted, committed = producers
        node.disk.fill()
        self.append_until_full([node])
        self.assertEqual([0, 0, 0], [committed.end(True), aborted.end(False), restarted.init()])
        self.assertEqual(0, self.cluster.ctl("transactions", "abort", "stuck").returncode)
        self.assertEqual(b"3\n", self.cluster.ctl("tail", "--topic", "orders").stdout)
        self.assertEqual({("orders", 0): 3}, places(client, "billing"))
        self.assertEqual([[NOT_AVAILABLE], STORAGE_ERROR], [aborted.add("orders"), aborted.produce("orders", [b"4"])])

    def test_tells_kafkas_producers_to_repeat_and_serves_its_consumers(self) -> None:
        node = self.start_alone()
        client = self.enterContext(Client(node, "orders"))
        first, second = (batch([b"%d" % number], producer=5, epoch=0, sequence=number) for number in range(2))
        self.assertEqual((0, 0), (client.describe()["error"], client.produce(first)["error"]))
        self.assertEqual(200, curl(node, "/v1/topics/bulk", "-X", "PUT", "-d", '{"partitions":1}').status)
        node.disk.fill()
        self.append_until_full([node])
        # Clients know error 56 from version 4 on.
        self.assertEqual([STORAGE_ERROR, NOT_LEADER], [client.produce(second, version)["error"] for version in (9, 3)])
        self.assertEqual([(0, b"0")], messages_in(client.fetch(0)["records"]))
        member = Member(self.enterContext(Connection(node.port)), "billing", ["orders"]).join_alone()
        self.assertEqual(0, commit(member.kafka, log="orders", offset=1, **member.name))
        self.assertEqual(200, curl(node, "/v1/topics/bulk", "-X", "DELETE").status)
        node.disk.free()
        until(lambda: client.produce(second)["error"] == 0, "the batch is taken")
        self.assertEqual([(0, b"0"), (1, b"1")], messages_in(client.fetch(0)["records"]))

    def test_without_room_for_a_first_segment_is_an_error(self):
        node = self.cluster.new_node()
        self.disks.append(SmallDisk(node.data, "10m"))
        node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1")
        self.assertEqual(1, node.wait_for_exit())
        self.assertIn("there is no disk space for the log", node.said())
        self.assertIn("a first start needs 64 MiB", node.said())
