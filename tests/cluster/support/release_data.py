"""Unpacks the data of a release in tests/releases, and starts nodes on it."""
import json
import os
import pathlib
import shutil
import subprocess
import tarfile
import unittest
from typing import Any

from harness.cluster import Cluster, Node
from harness.waiting import until

RELEASES = pathlib.Path(__file__).resolve().parents[2] / "releases"
# Every leader raises the cluster to this level as soon as it is elected.
FLOOR = 12
with_kcat = unittest.skipUnless(shutil.which("kcat"), "kcat is not installed")


def expected_of(release: str) -> Any:
    return json.loads((RELEASES / release / "expected.json").read_text())


def consume(node: Node, topic: str, fields: str) -> list[bytes]:
    line = ["kcat", "-b", node.address, "-t", topic, "-C", "-e", "-Z", "-f", fields + "\n"]
    return subprocess.run(line, capture_output=True, check=True, timeout=60).stdout.splitlines()


def wait_for_floor(*nodes: Node) -> None:
    until(lambda: all(node.status()["level"] == FLOOR for node in nodes), f"the cluster has level {FLOOR}")


class SparseTarFile(tarfile.TarFile):
    """Leaves holes for the zeros of the segments, half a gigabyte in each release. While several tests wrote them at
    once, a leader was silent for long enough to be replaced."""

    def makefile(self, tarinfo: tarfile.TarInfo, targetpath: Any) -> None:
        zeros = bytes(1 << 16)
        source = self.extractfile(tarinfo)
        assert source
        with source, open(targetpath, "wb") as target:
            while chunk := source.read(len(zeros)):
                if chunk == zeros:
                    target.seek(len(chunk), os.SEEK_CUR)
                else:
                    target.write(chunk)
            target.truncate()


class ReleaseData:
    cluster: Cluster

    def unpack(self, name: str) -> Any:
        """Returns what the release says that its data holds."""
        self.data = self.cluster.directory / "release"
        with SparseTarFile.open(RELEASES / name / "data.tar.xz") as data:
            data.extractall(self.data)
        return expected_of(name)

    def start_on(self, ports: list[int], *flags: str | pathlib.Path) -> Node:
        """Starts a node on each of the directories, at other ports than they had, and returns the leader."""
        nodes = [self.cluster.new_node() for _ in ports]
        for node, port in zip(nodes, ports):
            (self.data / str(port)).rename(node.data)
            others = [word for other in nodes if other is not node for word in ("--clusterip", other.address)]
            node.start(*others, *flags)
        # This also notes each node's id, which need not follow the order of the ports.
        until(lambda: all(self.cluster.is_voter(node) for node in nodes), "all nodes know the leader")
        wait_for_floor(*nodes)
        return self.cluster.wait_until_whole(len(nodes))
