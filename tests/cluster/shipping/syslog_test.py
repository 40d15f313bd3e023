"""Syslog over TCP on the node's one port, as its usual senders send it."""
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import unittest

from case import SharedClusterTest
from harness import processes
from harness.curl import curl
from harness.waiting import until

RSYSLOGD = shutil.which("rsyslogd", path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin")


def logger(node, *flags, text=None):
    command = ["logger", "--server", "127.0.0.1", "--port", str(node.port), "--tcp", *flags]
    subprocess.run(command + ([text] if text is not None else []), check=True, timeout=60)


class Syslog(SharedClusterTest):
    def stored(self, node):
        return [json.loads(line)["message"] for line in curl(node, f"/v1/messages?offset={self.begin}").body.splitlines()]

    def wait_for(self, node, count):
        until(lambda: len(self.stored(node)) >= count, f"{count} messages are stored")
        return self.stored(node)

    def connect(self, node):
        sender = socket.create_connection(("127.0.0.1", node.port), timeout=30)
        self.addCleanup(sender.close)
        return sender


@unittest.skipUnless(shutil.which("logger"), "there is no logger (bsdutils) here")
class SyslogOfLogger(Syslog):
    def test_is_stored_as_it_was_sent_whoever_leads(self):
        expected = 0
        for node in self.cluster.nodes:
            for flags, shape in (((), r"^<13>1 20\d\d-.* - - \[timeQuality .*\] hello$"),
                                 (("--octet-count",), r"^<13>1 20\d\d-.* - - \[timeQuality .*\] hello$"),
                                 (("--rfc3164",), r"^<13>[A-Z][a-z]{2} .*: hello$"),
                                 (("--rfc5424=notime,notq,nohost", "--tag", "app"), r"^<13>1 - - app - - - hello$"),
                                 (("--priority", "local0.err", "--rfc3164"), r"^<131>[A-Z][a-z]{2} .*: hello$")):
                logger(node, *flags, text="hello")
                expected += 1
                self.assertRegex(self.wait_for(node, expected)[-1], shape)
        with tempfile.NamedTemporaryFile("w") as lines:
            lines.writelines(f"line {number}\n" for number in range(500))
            lines.flush()
            logger(self.cluster.nodes[1], "--rfc5424=notime,notq,nohost", "--tag", "app", "--file", lines.name)
        read = self.wait_for(self.cluster.nodes[2], expected + 500)[expected:]
        self.assertEqual([f"<13>1 - - app - - - line {number}" for number in range(500)], read)


class SyslogStream(Syslog):
    def leave_alone(self):
        """The leader, without a majority."""
        for node in self.followers:
            node.kill()
        until(lambda: curl(self.leader, "/readyz").status == 503, "it has noticed")

    def test_waits_while_nobody_leads_and_is_then_stored_once(self):
        sender = self.connect(self.leader)
        sender.sendall(b"<13>before\n")
        self.wait_for(self.leader, 1)
        self.leave_alone()
        sender.sendall(b"".join(b"<13>meanwhile %d\n" % number for number in range(100)))
        sender.shutdown(socket.SHUT_WR)
        for node in self.followers:
            node.start()
        self.cluster.wait_for_leader()
        expected = ["<13>before"] + [f"<13>meanwhile {number}" for number in range(100)]
        self.assertEqual(expected, self.wait_for(self.followers[0], 101))

    def test_is_held_back_at_its_sender(self):
        self.leave_alone()
        sender = self.connect(self.leader)
        sender.settimeout(1)
        sent = 0
        with self.assertRaises(TimeoutError):
            while sent < 1 << 30:
                sent += sender.send(b"<13>" + b"x" * 1019 + b"\n")
        self.assertLess(sent, 64 << 20)  # what the two sockets hold
        self.leader.kill()  # with what it has taken: the next test wants none of it
        for node in self.cluster.nodes:
            node.start()

    def test_that_ends_in_the_middle_of_a_record_is_stored_as_far_as_it_came(self):
        node = self.leader
        sender = self.connect(node)
        sender.sendall(b"7 <13>one<13>two\n20 <13>thr")
        sender.shutdown(socket.SHUT_WR)
        self.assertEqual(b"", sender.recv(100))
        self.assertEqual(["<13>one", "<13>two", "<13>thr"], self.wait_for(node, 3))

    def test_goes_on_while_masters_die_and_nothing_is_lost_or_doubled_by_the_survivor(self):
        taker = self.followers[0]
        sender = self.connect(taker)
        sender.settimeout(60)
        for number in range(2000):
            sender.sendall(b"<13>number %d\n" % number)
            if number == 700:
                self.leader.signal(signal.SIGKILL)
            if number % 100 == 0:
                time.sleep(0.02)  # the sender's own pace: so that there are many reads
        sender.shutdown(socket.SHUT_WR)
        self.assertEqual([f"<13>number {number}" for number in range(2000)], self.wait_for(taker, 2000))
        self.leader.start()


@unittest.skipUnless(RSYSLOGD, "there is no rsyslogd here: apt-get install rsyslog")
class SyslogOfRsyslog(Syslog):
    FORWARD = ('action(type="omfwd" target="127.0.0.1" port="{port}" protocol="tcp" {more} action.resumeRetryCount="-1" '
               'action.resumeInterval="1" queue.type="LinkedList")')

    def forward(self, node, more):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        top = pathlib.Path(folder.name)
        (top / "in.log").write_text("")
        (top / "rsyslog.conf").write_text(
            f'global(workDirectory="{top}")\nmodule(load="imfile" mode="polling" pollingInterval="1")\n'
            f'input(type="imfile" file="{top}/in.log" tag="app:")\n' + self.FORWARD.format(port=node.port, more=more) + "\n")
        daemon = processes.start([RSYSLOGD, "-n", "-f", str(top / "rsyslog.conf"), "-i", str(top / "pid")],
                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(processes.kill, daemon)
        return top / "in.log"

    def test_is_stored_line_by_line_in_both_framings(self):
        node = self.cluster.nodes[1]
        template = 'template="RSYSLOG_SyslogProtocol23Format"'
        expected = 0
        for more, shape in (("", r"^<133>[A-Z][a-z]{2} .* app: line 1$"),
                            ('TCP_Framing="octet-counted"', r"^<133>[A-Z][a-z]{2} .* app: line 1$"),
                            (f'TCP_Framing="octet-counted" {template}', r"^<133>1 20\d\d-.* app - - - ? ?line 1$")):
            with self.subTest(more):
                source = self.forward(node, more)
                with source.open("a") as out:
                    out.writelines(f"line {number}\n" for number in range(1, 51))
                read = self.wait_for(node, expected + 50)[expected:]
                expected += 50
                self.assertRegex(read[0], shape)
                self.assertEqual(50, len(read))
