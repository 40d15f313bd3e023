"""A log at level 1 that has filled its disk, as the releases without a cleaner have left it."""
import os
import tarfile

from archive_test import MIB, oldest_segment
from case import ClusterTest
from full_disk_test import SmallDisk
from harness import packets
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from release_data import RELEASES, wait_for_floor


class OlderFullLog(ClusterTest):
    MESSAGES = 164

    def unpack(self, node: Node, keeps_checkpoints: bool) -> None:
        with tarfile.open(RELEASES / "full-disk-of-133608f3.tar.xz") as data:
            data.extractall(node.data)
        if not keeps_checkpoints:
            for checkpoint in sorted(node.data.glob("log/*.checkpoint"))[:-1]:
                checkpoint.unlink()
        self.stored = [str(offset).encode().ljust(MIB) for offset in range(self.MESSAGES)]

    def start(self, node: Node, *flags: str) -> None:
        node.start("--quiet", "--clusterip", node.address, *flags)
        until(node.leader_id, "the node leads")
        wait_for_floor(node)

    def trim(self, node: Node, first: int) -> None:
        topic_id = curl(node, "/v1/topics/messages").json()["id"]
        trim = {"type": "change-log", "action": "trim", "log": "messages", "log_id": topic_id, "firsts": [first]}
        response = node.ask(trim)
        self.assertEqual("done", response["type"], response)

    def test_is_cleaned_although_its_old_segments_have_no_checkpoints(self) -> None:
        node = self.cluster.new_node()
        self.unpack(node, keeps_checkpoints=False)
        self.start(node, "--replay-bytes", "0")
        self.trim(node, 80)
        until(lambda: oldest_segment(node) > 1, "the first segment is gone")
        self.assertTrue(self.stored[80:] == packets.tail(node.address, 80))

    def test_opens_on_a_full_disk_and_a_trim_frees_it(self) -> None:
        self.check_trim_on_full_disk(keeps_checkpoints=True)

    def test_a_trim_frees_a_full_disk_whose_only_checkpoint_is_at_the_end(self) -> None:
        self.check_trim_on_full_disk(keeps_checkpoints=False)

    def check_trim_on_full_disk(self, keeps_checkpoints: bool) -> None:
        def append() -> bool:
            value = str(len(self.stored)).encode().ljust(MIB)
            response = node.ask({"type": "append", "count": 1}, packets.pack([value]))
            is_stored: bool = response["type"] == "appended"
            if is_stored:
                self.stored.append(value)
            return is_stored
        if os.geteuid() != 0:
            self.skipTest("only root can mount a small file system")
        node = self.cluster.new_node()
        # The three segments fit, with hardly any space to spare.
        disk = SmallDisk(node.data, "202m")
        self.addCleanup(disk.close)
        self.unpack(node, keeps_checkpoints)
        disk.fill()
        self.start(node)
        self.assertTrue(self.stored == packets.tail(node.address))
        self.assertFalse(append())
        # The cleaner has only the space that the older release has left unused.
        disk.ballast.unlink()
        self.trim(node, 100)
        for _ in range(40):
            until(append, "a message is stored")
        self.assertTrue(self.stored[100:] == packets.tail(node.address, 100))
