"""A producer that cannot ship says why, also with --quiet. stall_watch_test.cpp has the rules."""
import pathlib
import subprocess

from case import ClusterTest
from closed import Access
from harness import packets, processes
from harness.waiting import until

STALLED = "bellwether-producer: nothing has been shipped for "
RESUMED = "bellwether-producer: shipping has resumed after "


class QuietProducer:
    def __init__(self, test: ClusterTest, name: str, token: pathlib.Path, from_stdin: bool = False) -> None:
        cluster = test.cluster
        self.log, self.output = cluster.directory / f"{name}.log", cluster.directory / f"{name}.output"
        self.log.touch()
        source = ["--stdin"] if from_stdin else ["--file", self.log, "--state", cluster.directory / f"{name}.state"]
        flags = ["--quiet", "--clusterip", cluster.nodes[0].address, "--token", token, *source]
        with self.output.open("wb") as output:
            self.process = processes.start([cluster.program("bellwether-producer"), *flags], stderr=output,
                                           stdin=subprocess.PIPE if from_stdin else subprocess.DEVNULL, bufsize=0)
        if self.process.stdin:
            test.addCleanup(self.process.stdin.close)
        test.addCleanup(processes.kill, self.process)

    def write(self, line: bytes) -> None:
        with self.log.open("ab") as log:
            (self.process.stdin or log).write(line + b"\n")

    def said(self) -> list[str]:
        return self.output.read_text().splitlines()


class StalledProducer(ClusterTest):
    def test_names_a_revoked_token_or_an_outage_once_and_says_when_it_resumes(self) -> None:
        """The manual's unit has --quiet, so systemd once showed a healthy service that shipped nothing."""
        access = Access(self.addCleanup).use(self.addCleanup)
        token, valid = (access.token_file(name, "append=messages") for name in ("shipper", "other"))
        node = self.cluster.add_node()
        revoked = [QuietProducer(self, "file", token), QuietProducer(self, "stdin", token, from_stdin=True)]
        other = QuietProducer(self, "other", valid)
        for producer in (*revoked, other):
            producer.write(b"before")
        until(lambda: len(packets.tail(node.address)) == 3, "the first lines are stored")
        self.cluster.ctl("revoke", "shipper").check_returncode()
        idle = QuietProducer(self, "idle", token)
        revoked.append(QuietProducer(self, "unregistered", token))
        for producer in revoked:
            producer.write(b"refused")
        until(lambda: all(producer.said() for producer in revoked), "each producer reports its stall")
        for producer in revoked:
            self.assertRegex("\n".join(producer.said()), rf"\A{STALLED}\d+ s: .*revoked.*\Z")
        node.kill()
        other.write(b"after")
        until(other.said, "the producer reports the outage")
        node.start()
        until(lambda: RESUMED in other.said()[-1], "the producer resumes")
        self.assertRegex(other.said()[0], rf"{STALLED}\d+ s: {node.address}: Connection refused")
        self.assertEqual([b"before"] * 3 + [b"after"], packets.tail(node.address))
        self.assertEqual([], idle.said())

    def test_a_member_that_is_down_does_not_hide_a_failed_login(self) -> None:
        token = Access(self.addCleanup).token_file("shipper", "append=messages")
        Access(self.addCleanup).use(self.addCleanup)
        node, down = self.cluster.add_node(), self.cluster.new_node()
        command = [self.cluster.program("bellwether-producer"), "--quiet", "--stdin", "--token", token,
                   "--clusterip", f"{node.address},{down.address}", "--reach-timeout", "1"]
        done = subprocess.run(command, input="line\n", capture_output=True, text=True, timeout=60)
        self.assertRegex(done.stderr, f"last: {node.address}: .*secret")
