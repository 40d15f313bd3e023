"""Programs in Go with etcd's own client see no difference from etcd, and keep their locks while leaders die."""
import os
import pathlib
import shutil
import subprocess
import unittest

from case import SharedClusterTest, compiles_go
from harness import processes
from harness.waiting import until

SOURCES = pathlib.Path(__file__).parent / "etcd_clients"
PACKAGES = pathlib.Path("/usr/share/gocode")
ETCD = "go.etcd.io/etcd/"
IS_HERE = shutil.which("go") and (PACKAGES / "src" / ETCD).is_dir()
# The sources import the packages of etcd 3.4 (Debian 12). Version 3.5 (Debian 13) has moved them.
MOVED = {"clientv3": "client/v3", "contrib/recipes": "client/v3/experimental/recipes", "mvcc/mvccpb": "api/mvccpb",
         "etcdserver/etcdserverpb": "api/etcdserverpb", "etcdserver/api": "server/etcdserver/api"}


def with_installed_paths(source: str) -> str:
    for old, new in MOVED.items():
        if (PACKAGES / "src" / ETCD / new).is_dir():
            source = source.replace(ETCD + old, ETCD + new)
    return source


@compiles_go
@unittest.skipUnless(IS_HERE, "etcd's client for Go is missing (Debian: golang-go, golang-etcd-server-dev)")
class EtcdClients(SharedClusterTest):
    program: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        folder = cls.cluster.directory / "go"
        folder.mkdir()
        for source in SOURCES.glob("*.go"):
            (folder / source.name).write_text(with_installed_paths(source.read_text()))
        cls.program = folder / "etcd_clients"
        environment = {**os.environ, "GO111MODULE": "off", "GOFLAGS": "", "GOPATH": str(PACKAGES)}
        subprocess.run(["go", "build", "-o", cls.program, "."], cwd=folder, env=environment, check=True)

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
