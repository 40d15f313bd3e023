"""Programs in Go with etcd's own client see no difference from etcd, and keep their locks while leaders die."""
import pathlib
import subprocess

import go_programs
from case import SharedClusterTest, compiles_go
from folders import SUPPORT
from harness import processes
from harness.waiting import until

SOURCES = SUPPORT / "etcd_clients"


@compiles_go
@go_programs.needs_etcd_client
class EtcdClients(SharedClusterTest):
    program: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.program = cls.cluster.directory / "etcd_clients"
        go_programs.build_with_etcd(SOURCES.glob("*.go"), cls.program)

    def start_program(self, *flags: str) -> "subprocess.Popen[str]":
        endpoints = ",".join(node.address for node in self.cluster.nodes)
        program = processes.start([self.program, "--endpoints", endpoints, *flags], stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(program.communicate)
        self.addCleanup(processes.kill, program)
        return program

    def test_see_what_etcd_shows(self) -> None:
        self.maxDiff = None
        printed, errors = self.start_program().communicate(timeout=240)
        self.assertMultiLineEqual((SOURCES / "expected.txt").read_text(), printed, errors)

    def test_keep_their_locks_while_leaders_are_killed(self) -> None:
        program = self.start_program("--hold")
        assert program.stdin and program.stdout
        asks, next_line = program.stdin, program.stdout.readline
        self.assertEqual("held\n", next_line())

        def turns() -> list[int]:
            """Returns how often others have had a lock, and have led."""
            print("who?", file=asks, flush=True)
            said = next_line()
            self.assertRegex(said, "^holds true, leader me, stolen 0, turns ")
            return [int(word) for word in said.split()[-2:]]

        for _ in range(3):
            before = turns()
            killed = self.cluster.wait_until_whole(3)
            killed.kill()
            until(lambda: all(now > then + 5 for now, then in zip(turns(), before)), "the locks pass on")
            killed.start()
        said, errors = program.communicate(timeout=60)
        self.assertEqual(("two at once: 0 0\n", 0), (said, program.returncode), errors)
