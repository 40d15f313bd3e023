"""Backups of a cluster that cleans its log between two runs (docs/internals/backups.md, RT20)."""
import json
import shutil
from typing import Any

from archive_test import MIB, oldest_segment, values
from backup_test import BackupTest
from compaction_test import AT_ONCE, configure
from harness.cluster import Node
from harness.packets import Connection
from harness.waiting import until
from logs_restored_test import call


def everything(node: Node) -> list[Any]:
    topics = [call(node, "GET", f"topics/{topic}/messages") for topic in ("audit", "users", "metrics", "messages")]
    return [*topics, call(node, "GET", "kv/?recurse")]


def rest_of(stream: Connection) -> str:
    """Returns the types of a response's remaining packets, and the code of an error."""
    packets = [stream.receive()]
    while packets[-1]["type"] not in ("done", "error"):
        packets.append(stream.receive())
    return " ".join(packet.get("code", packet["type"]) for packet in packets)


class BackupAcrossAGap(BackupTest):
    def write(self, node: Node, value: str) -> None:
        for path in ("audit/messages", "messages/messages", "users/messages?key=last", f"users/messages?key={value}"):
            call(node, "POST", f"topics/{path}", value)
        call(node, "PUT", f"kv/{value}", value)
        until(lambda: len(values(node, "users")) == len(values(node, "audit")) + 1, "the topic is compacted")

    def test_a_continued_and_a_new_backup_restore_exactly(self) -> None:
        self.cluster.flags = ["--quiet", "--replay-bytes", "0"]
        [node] = self.cluster.start(1)
        configure(node, "users", AT_ONCE)
        call(node, "PUT", "topics/metrics", '{"retention_ms": 1000}')
        self.write(node, "before")
        self.back_up()
        self.write(node, "within")
        with Connection(node.address) as stream:
            for count in range(36):
                call(node, "POST", "topics/metrics/messages", "m" * 2 * MIB)
                # The base passes this run, because nobody reads its response for now.
                if count == 28:
                    stream.request({"type": "backup", "level": 12})
            until(lambda: oldest_segment(node) > 1 and not values(node, "metrics"), "the first segment is gone")
            self.assertRegex(rest_of(stream), "^(entries )+backup (archived |backup )+snapshot (entries )*done$")
            stream.request({"type": "backup", "level": 12, "after": 3, "ballot": {"round": 99, "priority": 0, "id": 1}})
            self.assertEqual("wrong-cluster", rest_of(stream))
        call(node, "POST", "messages", "after")
        expected = everything(node)

        for folder in (self.folder, self.cluster.directory / "new"):
            self.back_up(node, folder=folder)
            self.assertTrue(list(folder.glob("*.archive")))
            self.assertEqual(0, json.loads(self.ctl("check", folder, "--json"))["first_offset"])
            restored = self.restore("--no-retention", folder=folder)
            self.assertEqual(expected, everything(restored))
            self.assertFalse(call(restored, "GET", "topics/metrics")[0]["retention_ms"])
            restored.stop()
            self.assertIn(".packed", self.ctl("inspect", restored.data, "--verify"))
            self.assertEqual("before\nwithin\nafter\n", self.ctl("inspect", restored.data, "--dump", "0", "3"))
            for topic in ("audit", "users", "metrics", "messages"):
                copy = f"{topic}-{folder.name}"
                self.ctl("restore", folder, "--topic", topic, "--as", copy, "--no-retention",
                         "--clusterip", node.address)
                self.assertEqual(values(node, topic), values(node, copy))
        self.assertEqual(["before"], values(self.restore("--to-offset", "1"), "audit"))

    def test_a_first_run_can_restore_all_that_the_flags_have_left(self) -> None:
        self.cluster.flags = ["--quiet", "--retain-bytes", "64M"]
        [node] = self.cluster.start(1)
        for count in range(100):
            call(node, "POST", "topics/metrics/messages", "m" * 2 * MIB)
            call(node, "POST", "messages", str(count))
        until(lambda: oldest_segment(node) > 1, "the first segment is gone")
        self.back_up()
        self.assertEqual("79", values(self.restore("--to-offset", "80"), "messages")[-1])
        self.ctl("restore", self.folder, "--topic", "messages", "--as", "copy", "--clusterip", node.address)
        copied = values(node, "copy")
        self.assertEqual([str(count) for count in range(int(copied[0]), 100)], copied)
        self.assertRegex(self.ctl("check", self.folder), rf" messages +1 +{len(copied)}\n")

    def test_the_second_snapshot_of_a_run_begins_at_its_first_byte(self) -> None:
        """The session used to keep its position in the first snapshot."""
        def write(megabytes: int) -> None:
            oldest = oldest_segment(node)
            for _ in range(megabytes // 2):
                call(node, "POST", "topics/metrics/messages", "m" * 2 * MIB)
            until(lambda: oldest_segment(node) > oldest, "a segment is gone")
        node = self.cluster.add_node("--quiet", "--replay-bytes", "0")
        call(node, "PUT", "topics/metrics", '{"retention_ms": 1000}')
        write(120)
        with Connection(node.address) as stream:
            stream.send({"type": "backup", "level": 12})
            snapshots = (packet for packet in iter(stream.receive, None) if packet["type"] in ("snapshot", "done"))
            self.assertEqual(0, next(snapshots)["pos"])
            write(20)
            self.assertEqual(0, next(snapshots)["pos"])


class CopyOfABackup(BackupTest):
    def test_made_during_a_run_restores_up_to_the_time_that_the_error_names(self) -> None:
        node, copy = self.cluster.add_node(), self.cluster.directory / "copy"
        self.append(node, "monday")
        self.back_up()
        shutil.copytree(self.folder, copy)
        self.append(node, "tuesday")
        self.back_up()
        shutil.copy(self.folder / "backup.json", copy)
        flags = self.ctl("restore", copy, "--data-dir", copy / "data", status=1).split()[-2:]
        self.assertEqual(["monday"], values(self.restore(*flags, folder=copy), "messages"))
        late = self.cluster.ctl("restore", str(self.folder), "--topic", "messages", "--as", "late", "--to-time", "0s")
        self.assertIn(b"the backup ends at", late.stderr)
        self.assertIn("pipe", self.ctl("backup", "-", status=2))
