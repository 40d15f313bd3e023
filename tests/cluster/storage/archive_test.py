"""The cleaner frees the disk, and live messages outlast it (docs/internals/retention.md)."""
import os
import pathlib
import time

from case import ClusterTest, thorough
from compaction_test import AT_ONCE, configure
from full_disk_test import SmallDisk, fill_up_shares
from harness import processes
from harness.cluster import Node
from harness.waiting import until
from kafka_test import Client
from logs_restored_test import call
from small_kafka import messages_in

MIB = 1 << 20


def files(node: Node, suffix: str) -> list[pathlib.Path]:
    return sorted((node.data / "log").glob(f"*.{suffix}"))


def oldest_segment(node: Node) -> int:
    return int(files(node, "segment")[0].stem)


def values(node: Node, topic: str) -> list[str]:
    return [line["message"] for line in call(node, "GET", f"topics/{topic}/messages")]


def append(node: Node, topic: str, value: bytes) -> bool:
    body = len(value).to_bytes(4, "little") + value
    return bool(node.ask({"type": "append-to", "log": topic, "count": 1}, body)["type"] == "appended")


class Archive(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.cluster.flags = ["--quiet", "--heartbeat", "500", "--replay-bytes", "0"]
        self.kept: list[str] = []

    def fill(self, node: Node, mib: int) -> None:
        """Mixes large messages for `metrics` with small ones for `audit` and `messages`."""
        for _ in range(mib // 2):
            self.kept.append(f"kept-{len(self.kept)}")
            call(node, "POST", "topics/audit/messages?key=k", self.kept[-1])
            call(node, "POST", "messages", self.kept[-1])
            call(node, "POST", "topics/metrics/messages", "m" * 2 * MIB)

    def assert_kept(self, node: Node) -> None:
        self.assertEqual([self.kept] * 2, [values(node, "audit"), values(node, "messages")])

    def test_members_that_were_away_or_are_new_or_damaged_get_all_live_messages(self) -> None:
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        away = next(node for node in self.cluster.nodes if node is not leader)
        call(leader, "PUT", "topics/metrics", '{"retention_ms": 1000}')
        self.fill(leader, 10)
        away.kill()
        self.fill(leader, 70)
        until(lambda: all(oldest_segment(node) > 1 for node in self.cluster.running()), "the first segment is gone")
        away.start()
        new = self.cluster.add_node()
        self.cluster.wait_until_whole(4)
        for node in self.cluster.nodes:
            self.assert_kept(node)

        leader.kill()
        successor = self.cluster.wait_until_serving()
        with Client(successor, "audit") as client:
            self.assertEqual(self.kept, [value.decode() for _, value in messages_in(client.fetch(0)["records"])])
            self.assertEqual(0, client.offset_at(1)["offset"])
        with open(files(new, "packed")[0], "r+b") as file:
            file.write(b"damage")
        files(leader, "packed")[0].unlink()
        files(leader, "manifest")[0].write_bytes(b"damage")
        leader.start()
        self.cluster.wait_until_whole(4)
        for node in (new, leader):
            self.assert_kept(node)
            until(lambda: "packed is repaired" in node.said(), f"{node.name} reports the repair")

    def test_lost_files_are_replaced_before_anybody_reads_them(self) -> None:
        # Both followers once lost their archives unnoticed, and the messages went with the leader.
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        call(leader, "PUT", "topics/metrics", '{"retention_ms": 1000}')
        self.fill(leader, 80)
        until(lambda: min(map(oldest_segment, self.cluster.nodes)) > 1, "the first segment is gone")
        emptied, truncated = followers = [node for node in self.cluster.nodes if node is not leader]
        for path in files(emptied, "packed") + files(emptied, "manifest") + files(emptied, "checkpoint"):
            path.unlink()
        os.truncate(files(truncated, "packed")[0], 10)
        until(lambda: all("packed is repaired" in node.said() for node in followers), "the archives are repaired")
        until(lambda: files(emptied, "checkpoint") and len(files(emptied, "packed")) > 1, "there is a new base")
        self.assertIn(".checkpoint was deleted", emptied.said())
        self.assertEqual(2, len(files(emptied, "manifest")))
        leader.kill()
        emptied.kill()
        emptied.start()
        self.cluster.wait_until_serving()
        for node in followers:
            self.assert_kept(node)

    def test_retention_bytes_keeps_at_least_that_much_and_a_deleted_topic_leaves_the_archive(self) -> None:
        [node] = self.cluster.start(1)
        configure(node, "metrics", {"retention.bytes": str(20 * MIB)})
        self.fill(node, 140)
        until(lambda: oldest_segment(node) == 2, "the first segment is gone")
        with Client(node, "metrics") as client:
            self.assertEqual(31, client.offset_at(-2)["offset"])
        # The base's checkpoint is the only state from before the second segment.
        node.stop()
        files(node, "checkpoint")[0].write_bytes(b"damage")
        node.start()
        until(lambda: sum(file.stat().st_size for file in files(node, "packed")) > 50 * MIB, "the archive follows")
        # Disk reads fail until the packed file is complete, and the archive has reached the new base (RT4).
        until(lambda: self.cluster.ctl("tail", "--topic", "audit", "--timeout", "1").returncode == 0, "reads work")
        self.assert_kept(node)
        call(node, "DELETE", "topics/metrics")
        large = files(node, "packed")[-1]
        until(lambda: not large.exists(), "the file is rewritten")
        self.assert_kept(node)

    def test_the_flags_spare_a_compacted_topic(self) -> None:
        self.cluster.flags += ["--retain-bytes", "64M"]
        [node] = self.cluster.start(1)
        configure(node, "schemas", {"cleanup.policy": "compact"})
        call(node, "POST", "topics/schemas/messages?key=k", "schema")
        self.fill(node, 200)
        until(lambda: oldest_segment(node) > 1, "the first segment is gone")
        self.assertEqual(["schema"], values(node, "schemas"))
        left = values(node, "audit")
        self.assertTrue(32 <= len(left) < len(self.kept), len(left))
        self.assertEqual(self.kept[-len(left):], left)

    @thorough("watches the disks for seconds")
    def test_an_idle_cluster_writes_nothing(self) -> None:
        nodes = self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        call(leader, "PUT", "topics/metrics", '{"retention_ms": 1000}')
        configure(leader, "audit", AT_ONCE | {"delete.retention.ms": "1"})
        self.fill(leader, 80)
        until(lambda: min(map(oldest_segment, nodes)) > 1, "the first segment is gone")
        until(lambda: values(leader, "audit") == self.kept[-1:], "the topic is compacted")

        def last_write() -> float:
            return max(path.stat().st_mtime for node in nodes for path in node.data.rglob("*"))
        until(lambda: time.time() - last_write() > 6, "no file has changed for six seconds")

    @thorough("fills three disks")
    def test_full_disks_of_three_sizes_recover_when_a_retention_is_set(self) -> None:
        if os.geteuid() != 0:
            self.skipTest("only root can mount a small file system")
        for size in ("330m", "260m", "200m"):
            node = self.cluster.new_node()
            self.addCleanup(SmallDisk(node.data, size).close)
            first = self.cluster.nodes[0]
            founding = ("--makeMasterOnError", "--join-timeout", "1") if node is first else ()
            node.start("--clusterip", first.address, *founding)
            self.addCleanup(processes.kill, node.process)
            until(lambda: self.cluster.is_voter(node), f"{node.name} votes")
        leader = self.cluster.wait_until_whole(3)
        self.fill(leader, 80)
        while append(leader, "metrics", bytes(MIB)):
            pass
        for topic in [*fill_up_shares(lambda topic: append(leader, topic, bytes(MIB))), "metrics"]:
            call(leader, "PUT", f"topics/{topic}", '{"retention_ms": 1000}')
        for _ in range(300):
            until(lambda: append(self.cluster.wait_for_leader(), "metrics", bytes(MIB)), "a message is stored")
        for node in self.cluster.nodes:
            until(lambda: node.status()["decided"] >= leader.status()["decided"], f"{node.name} has caught up")
            self.assert_kept(node)
