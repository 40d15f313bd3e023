"""kill -9 of the master: nothing lost, nothing doubled, and the right one takes over."""
import os
import pathlib
import threading

from case import ClusterTest, thorough, timed
from harness import packets, processes
from harness.waiting import until

import failover_gap

LINES = int(os.environ.get("BELLWETHER_LINES", "20000"))
KILLS = int(os.environ.get("BELLWETHER_KILLS", "1"))
LOGS = ("/var/log/dpkg.log", "/var/log/apt/history.log", "/var/log/alternatives.log", "/var/log/syslog")


def log_lines(count):
    """`count` numbered lines of a real log file of this machine, repeated as often as it takes."""
    found = [path for path in map(pathlib.Path, LOGS) if path.exists() and path.stat().st_size]
    lines = found[0].read_bytes().splitlines() if found else [b"this machine keeps no log that we can read"]
    return [b"%d %s" % (number, lines[number % len(lines)]) for number in range(count)]


class Feeder(threading.Thread):
    """Writes lines to a pipe, in the background, never beyond a limit that the test raises."""

    def __init__(self, pipe, lines):
        super().__init__(daemon=True)
        self.pipe, self.lines = pipe, lines
        self.fed = self.limit = 0
        self.raised = threading.Condition()

    def allow(self, limit):
        with self.raised:
            self.limit = limit
            self.raised.notify()

    def run(self):
        while self.fed < len(self.lines):
            with self.raised:
                self.raised.wait_for(lambda: self.limit > self.fed)
                upto = min(self.limit, self.fed + 200)
            self.pipe.write(b"".join(line + b"\n" for line in self.lines[self.fed:upto]))
            self.fed = upto
        self.pipe.close()


class RealLog(ClusterTest):
    def test_comes_back_byte_for_byte_after_kills_of_the_master(self):
        self.cluster.start(3)
        self.cluster.wait_until_whole()
        lines = log_lines(LINES)
        summary = self.cluster.directory / "summary"
        with open(summary, "wb") as said:
            producer = processes.start(
                [self.cluster.program("bellwether-producer"), "--clusterip", self.cluster.nodes[1].address, "--stdin"],
                stdin=processes.subprocess.PIPE, stdout=said, stderr=said)
        feeder = Feeder(producer.stdin, lines)
        feeder.start()
        for part in range(1, KILLS + 1):
            feeder.allow(part * len(lines) // (KILLS + 1))
            until(lambda: feeder.fed >= feeder.limit, f"part {part} is fed")
            feeder.allow((part + 1) * len(lines) // (KILLS + 1) - (part < KILLS))  # so that it is under way during the kill
            self.kill_and_restart_the_master()
        feeder.allow(len(lines))
        until(lambda: producer.poll() is not None, "the producer ends", seconds=60 + len(lines) / 2000)
        self.assertEqual(0, producer.returncode, summary.read_text())
        self.assertIn(str(len(lines)), summary.read_text())
        self.every_member_gives_back(b"".join(line + b"\n" for line in lines))

    def kill_and_restart_the_master(self):
        master = self.cluster.wait_for_leader()
        master.kill()
        self.cluster.wait_for_leader()
        master.start()
        self.cluster.wait_until_whole(3)

    def every_member_gives_back(self, wanted):
        for node in self.cluster.nodes:
            tail = self.cluster.ctl("tail", at=node, timeout=300)
            self.assertEqual(0, tail.returncode, tail.stderr)
            self.assertTrue(tail.stdout == wanted, f"{node.name} gives back {len(tail.stdout)} bytes of {len(wanted)}, "
                                                   f"equal up to {common_prefix(tail.stdout, wanted)}")


def common_prefix(left, right):
    return next((i for i, (a, b) in enumerate(zip(left, right)) if a != b), min(len(left), len(right)))


class KilledMaster(ClusterTest):
    def test_is_followed_by_the_highest_id_and_comes_back_as_a_follower_with_every_message(self):
        self.cluster.flags = ["--heartbeat", "500"]  # who is late for two rounds is passed over
        self.cluster.start(3)
        master = self.cluster.wait_until_whole()
        for number in range(20):
            self.append(master, f"before {number}")
        master.kill()
        heir = self.cluster.wait_for_leader()
        self.assertEqual(3, heir.id)
        ballot = heir.status()["ballot"]
        for number in range(20):
            self.append(heir, f"after {number}")
        master.start()
        self.assertIs(heir, self.cluster.wait_until_whole(3))
        self.assertEqual((1, ballot), (master.status()["id"], heir.status()["ballot"]))
        wanted = [b"before %d" % n for n in range(20)] + [b"after %d" % n for n in range(20)]
        for node in self.cluster.nodes:
            self.assertEqual(wanted, packets.tail(node.address))

    @thorough("the simulator shows it: scenario priority")
    def test_is_followed_by_the_highest_priority_before_the_highest_id(self):
        self.cluster.flags = ["--heartbeat", "500"]  # who is late for two rounds is passed over
        self.cluster.add_node("--priority", "1")
        self.cluster.add_node("--priority", "1")
        self.cluster.add_node()
        master = self.cluster.wait_until_whole()
        self.assertEqual(1, master.id)
        master.kill()
        self.assertEqual(2, self.cluster.wait_for_leader().id)


@timed
@thorough("three kills under load; tools/faults makes some in every run")
class FailoverGap(ClusterTest):
    def test_is_a_few_heartbeats(self):
        gaps = failover_gap.measure(self.cluster, kills=3)
        self.assertEqual(3, len(gaps))
        self.note_time("the shortest pause at a kill", min(gaps), 5.0)


class Follow(ClusterTest):
    @thorough("tail_test.cpp shows it")
    def test_of_the_log_goes_on_over_a_leader_change(self):
        self.cluster.start(3)
        master = self.cluster.wait_until_whole()
        reader = self.cluster.nodes[1]
        self.append(master, "one")
        tail = processes.start([self.cluster.program("bellwetherctl"), "tail", "--follow", "--limit", "3",
                                "--clusterip", reader.address], stdout=processes.subprocess.PIPE)
        self.assertEqual(b"one\n", tail.stdout.readline())
        master.kill()
        heir = self.cluster.wait_for_leader()
        self.append(heir, "two")
        self.assertEqual(b"two\n", tail.stdout.readline())
        master.start()
        self.cluster.wait_until_whole(3)
        self.append(heir, "three")
        self.assertEqual(b"three\n", tail.stdout.readline())
        until(lambda: tail.poll() is not None, "the tail ends at its limit")
        self.assertEqual(0, tail.returncode)

    def test_through_the_killed_member_continues_at_another(self):
        self.cluster.start(3)
        master = self.cluster.wait_until_whole()
        self.append(master, "one")
        tail = processes.start([self.cluster.program("bellwetherctl"), "tail", "--follow", "--limit", "2",
                                "--clusterip", master.address], stdout=processes.subprocess.PIPE)
        self.assertEqual(b"one\n", tail.stdout.readline())
        master.kill()
        self.append(self.cluster.wait_for_leader(), "two")
        self.assertEqual(b"two\n", tail.stdout.readline())
