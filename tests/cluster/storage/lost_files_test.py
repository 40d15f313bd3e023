"""A running node's files are deleted, moved or replaced. It once went on acknowledging writes into them."""
import pathlib
import shutil
from signal import SIGCONT, SIGSTOP

from case import ClusterTest
from harness.cluster import SIGTERM, Node
from harness.curl import curl
from harness.waiting import until


def segment(node: Node, number: int) -> pathlib.Path:
    return pathlib.Path(node.data, "log", f"{number:020}.segment")


class LostFiles(ClusterTest):
    def assert_stops(self, node: Node, path: pathlib.Path, what: str = "deleted or moved") -> None:
        self.assertEqual(5, node.wait_for_exit())
        self.assertIn(f"{path} was {what}", node.said().splitlines()[-1])

    def test_an_idle_node_names_what_was_moved_and_resumes_once_it_is_back(self) -> None:
        node = self.cluster.add_node()
        for offset, path in enumerate((node.data, node.data / "log", node.data / "identity.json", segment(node, 1))):
            self.assertEqual(offset, self.append(node, "kept"))
            moved = path.rename(node.directory / "moved")
            self.assert_stops(node, path)
            moved.rename(path)
            node.start()
            self.cluster.wait_until_serving()

    def test_a_copy_is_not_taken_for_the_directory(self) -> None:
        node = self.cluster.add_node()
        copy = shutil.copytree(node.data, node.directory / "copy", ignore=shutil.ignore_patterns("*.new"))
        node.signal(SIGSTOP)
        node.data.rename(node.directory / "original")
        copy.rename(node.data)
        node.signal(SIGCONT)
        self.assert_stops(node, segment(node, 1), "replaced")

    def test_a_full_segment_is_missed_even_just_before_a_stop(self) -> None:
        node = self.cluster.add_node("--quiet")
        for _ in range(17):
            self.assertEqual(200, curl(node, "/v1/messages", "--data-binary", "@-", stdin=bytes(4 << 20)).status)
        segment(node, 1).unlink()
        node.signal(SIGTERM)
        self.assertEqual(5, node.wait_for_exit())
        self.assertIn(f"{segment(node, 1)} was deleted", node.said())

    def test_another_member_takes_over_and_the_former_leader_rejoins(self) -> None:
        self.cluster.start(3)
        former = self.cluster.wait_until_whole(3)
        self.append(former, "kept")
        shutil.rmtree(former.data / "log")
        self.assertEqual(5, former.wait_for_exit())
        leader = self.cluster.wait_until_serving()
        self.assertEqual(1, self.append(leader, "later"))
        former.start("--rejoin", "--clusterip", leader.address)
        until(lambda: self.cluster.is_voter(former) and former.status()["next_offset"] == 2, "the node is back")
