"""A single node with a damaged file starts with everything, or `recover` keeps what it has announced.

BELLWETHER_SEED chooses the damage, and BELLWETHER_DAMAGES says how often each kind of file gets some."""
import contextlib
import http.client
import json
import os
import pathlib
import random
import re
import shutil
import subprocess

from archive_test import MIB, files, oldest_segment
from backup_test import BackupTest
from case import thorough
from compaction_test import AT_ONCE, configure
from harness.cluster import Node
from harness.waiting import DEADLINE_S, until
from logs_restored_test import call
from small_kafka import Connection
from small_kafka_transactions import Transactor

SEED = int(os.environ.get("BELLWETHER_SEED", "1"))
DAMAGES = int(os.environ.get("BELLWETHER_DAMAGES", "2"))
TOPICS = ("messages", "orders", "payments", "users")
Message = tuple[int, str]


def read(node: Node, topic: str) -> list[Message]:
    return [(line["offset"], line["message"]) for line in call(node, "GET", f"topics/{topic}/messages")]


def zero_sector(path: pathlib.Path, position: int) -> None:
    with open(path, "r+b") as file:
        file.seek(position // 512 * 512)
        file.write(bytes(512))


def damage(path: pathlib.Path, chance: random.Random) -> str:
    """Aims at the bytes that are in use, and not at the padding."""
    data = path.read_bytes()
    spans = [found.span() for found in re.finditer(rb"[^\0~]+", data)]
    position = chance.randrange(*chance.choice(spans[:4] if chance.random() < 0.15 else spans))
    how = chance.choice(["zeros", "zeros", "bit", "bit", "cut", "longer"])
    if how == "zeros":
        zero_sector(path, position)
    elif how == "bit":
        with open(path, "r+b") as file:
            os.pwrite(file.fileno(), bytes([data[position] ^ 1 << chance.randrange(8)]), position)
    else:
        os.truncate(path, position if how == "cut" else len(data) + 512)
    return f"{how} at {position} of {path.name}"


class Rebuild(BackupTest):
    def recover(self, node: Node) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([self.cluster.program("bellwetherctl"), "recover", "--data-dir", node.data,
                               "--accept-loss", "--confirm", self.name[:8]], capture_output=True, text=True)

    def starts(self, node: Node) -> bool:
        node.start()
        until(lambda: not node.is_running() or node.leader_id(), "the node leads or exits")
        return bool(node.is_running())

    def write(self, node: Node, rounds: int, padding_mib: int = 0) -> None:
        """Notes the last entry after each round. A payment takes four offsets, with an aborted one and the markers."""
        with Connection(node.port) as kafka:
            producer = Transactor(kafka, "payer")
            for number in range(len(self.entries), len(self.entries) + rounds):
                text = f"round {number} " + "x" * 300
                for topic in ("messages", "orders", "users"):
                    call(node, "POST", f"topics/{topic}/messages?key={number}", text)
                for value in ("aborted", text):
                    self.assertEqual([0, 0], [producer.produce("payments", [value.encode()]),
                                              producer.end(value == text)])
                call(node, "PUT", "kv/rounds", str(number + 1))
                self.entries.append(call(node, "GET", "status")[0]["decided"])
        for _ in range(padding_mib // 2):
            call(node, "POST", "topics/padding/messages", "~" * 2 * MIB)

    def start_node(self) -> Node:
        node: Node = self.cluster.add_node("--quiet", "--replay-bytes", "0", "--heartbeat", "30")
        self.name: str = node.status()["cluster"]
        self.entries: list[int] = []
        for topic in TOPICS[1:]:
            call(node, "PUT", f"topics/{topic}", "{}")
        configure(node, "users", AT_ONCE)
        return node

    def serves_everything(self, node: Node, kind: str) -> bool:
        """A read may fail at the damage, but one that succeeds must be complete."""
        if not self.starts(node):
            return False
        self.assertEqual([len(self.entries)], call(node, "GET", "kv/rounds?raw"))
        served: dict[str, list[Message]] = {}

        def read_all() -> bool:
            for topic in set(TOPICS) - served.keys():
                with contextlib.suppress(AssertionError, KeyError, http.client.HTTPException):
                    served[topic] = read(node, topic)
            # Without its base, the node first has to pack the messages up to the next checkpoint.
            return kind != ".checkpoint" or len(served) == len(TOPICS)
        until(read_all, "the messages before the new base can be read")
        node.kill()
        self.assertEqual({topic: self.stored[topic] for topic in served}, served)
        return served == self.stored

    def check_recovery(self, node: Node, damaged: pathlib.Path) -> str:
        before, done = damaged.read_bytes(), self.recover(node)
        if "nothing can be kept" in done.stderr:
            self.assertTrue(before == damaged.read_bytes() and not files(node, "packed"), done.stderr)
            return "nothing can be kept"
        self.assertEqual(0, done.returncode, done.stderr)
        [aside] = node.data.glob("aside-*")
        self.assertTrue(before == (aside / damaged.relative_to(node.data)).read_bytes())
        self.ctl("inspect", "--verify", node.data)
        self.assertTrue(self.starts(node), node.said())
        last = int(re.findall(r"as of entry (\d+)", done.stdout)[0])
        lacking = dict(re.findall(r"the topic (\w+) lacks (?:up to )?(\d+)", done.stdout))
        # The last entry may lie within a round.
        if rounds := sum(entry <= last for entry in self.entries):
            self.assertIn(call(node, "GET", "kv/rounds?raw")[0], (rounds, rounds + 1))
            for topic, stored in self.stored.items():
                kept = read(node, topic)
                self.assertEqual([message for message in stored[:rounds + 1] if message in kept], kept)
                if shutil.which("kcat"):
                    offsets = subprocess.check_output(["kcat", "-b", node.address, "-t", topic, "-Ceqf", "%o "],
                                                      timeout=DEADLINE_S)
                    self.assertEqual([offset for offset, _ in kept], [*map(int, offsets.split())], topic)
                missing = len(set(stored[:rounds]) - set(kept))
                self.assertLessEqual(missing, int(lacking.get(topic, 0)), (topic, done.stdout))
        call(node, "POST", "topics/orders/messages", "new")
        self.assertEqual("new", read(node, "orders")[-1][1])
        node.kill()
        return f"{rounds} rounds are kept, without {lacking}"

    def damage_each_kind_of_file(self, node: Node, *expected: str) -> None:
        self.stored = {topic: read(node, topic) for topic in TOPICS}
        # Damage to the very last write looks like a power cut (docs/internals/storage.md).
        for _ in range(8):
            call(node, "PUT", "kv/last", "x" * 100)
        node.kill()
        intact, chance = node.data.rename(node.directory / "intact"), random.Random(SEED)
        paths = sorted(path.relative_to(intact) for path in intact.rglob("*") if path.is_file() and path.stat().st_size)
        self.assertLessEqual(set(expected), kinds := {path.suffix for path in paths})
        for kind in sorted([*kinds, ".segment"]) * DAMAGES:
            subprocess.run(["cp", "-a", "--sparse=always", intact, node.data], check=True)
            path = node.data / chance.choice([path for path in paths if path.suffix == kind])
            print(damage(path, chance), end=": ", flush=True)
            print("all is served" if self.serves_everything(node, kind) else self.check_recovery(node, path))
            shutil.rmtree(node.data)

    def test_a_young_node(self) -> None:
        self.write(node := self.start_node(), 40)
        self.damage_each_kind_of_file(node, ".segment", ".json")

    @thorough("it writes and copies several segments")
    def test_a_node_with_an_archive(self) -> None:
        self.write(node := self.start_node(), 100, padding_mib=66)
        call(node, "DELETE", "topics/padding")
        until(lambda: oldest_segment(node) > 1 and files(node, "packed"), "the first segment is packed")
        self.write(node, 50, padding_mib=66)
        until(lambda: files(node, "index") and len(files(node, "checkpoint")) > 1, "the second segment is closed")
        self.write(node, 50)
        self.damage_each_kind_of_file(node, ".segment", ".index", ".checkpoint", ".packed", ".manifest", ".json")

    def test_neither_a_failed_rejoin_nor_a_missing_identity_blocks_the_recovery(self) -> None:
        self.write(node := self.start_node(), 3)
        stored = read(node, "orders")
        node.stop()
        (node.data / "identity.json").unlink()
        self.assertEqual(3, node.start(*node.flags, "--rejoin").wait_for_exit())
        self.assertIn(f"bellwetherctl recover --data-dir {node.data}", node.said())
        self.recover(node).check_returncode()
        self.assertTrue(self.starts(node), node.said())
        self.assertEqual(stored, read(node, "orders"))

    def test_damage_in_another_topic_costs_no_line_of_messages(self) -> None:
        """The entries of `messages` have no offsets, so all that preceded an unreadable entry were dropped."""
        self.write(node := self.start_node(), 3)
        call(node, "POST", "topics/photos/messages", "x" * 2000 + "photo" + "x" * 2000)
        self.write(node, 3)
        stored = read(node, "messages")
        node.stop()
        zero_sector(segment := files(node, "segment")[0], segment.read_bytes().index(b"xphotox"))
        self.assertEqual(["photos"], re.findall(r"the topic (\w+) lacks", self.recover(node).stdout))
        self.assertTrue(self.starts(node), node.said())
        self.assertEqual(stored, read(node, "messages"))

    def test_the_best_of_three_damaged_members_becomes_the_cluster(self) -> None:
        nodes = self.cluster.start(3)
        self.name = nodes[0].status()["cluster"]
        for number in range(30):
            call(nodes[0], "POST", "topics/orders/messages", f"order {number} " + "x" * 200)
        self.assertEqual([30] * 3, [len(read(node, "orders")) for node in nodes])
        call(nodes[0], "PUT", "kv/last", "x")
        kept = []
        for node, number in zip(nodes, (10, 20, 15)):
            node.kill()
            zero_sector(segment := files(node, "segment")[0], segment.read_bytes().index(b"order %d " % number))
            inspect = [self.cluster.program("bellwetherctl"), "inspect", node.data]
            shown = subprocess.run(inspect, capture_output=True)
            [(entry, election_round)] = re.findall(rb"as of entry (\d+) of election round (\d+)", shown.stdout)
            kept.append(int(entry))
            for flags in (["--json"], ["--json", "--verify"]):
                shown = subprocess.run([*inspect, *flags], capture_output=True)
                recovery = json.loads(shown.stdout)["recovery"]
                self.assertEqual((1, int(entry), int(election_round), {}),
                                 (shown.returncode, recovery["entry"], recovery["round"], recovery["missing"]))
                self.assertGreater(recovery["last_seen"], recovery["entry"])
        self.assertLess(max(kept[0], kept[2]), kept[1])
        self.assertIn("it loses all later writes", self.recover(best := nodes[1]).stdout)
        # This is the directory after an interruption before the last step.
        (best.data / "rebuilt").mkdir()
        (best.data / "log").rename(best.data / "rebuilt/log")
        self.assertFalse(self.starts(best))
        self.recover(best).check_returncode()
        self.assertTrue(self.starts(best), best.said())
        for node in (nodes[0], nodes[2]):
            node.start("--rejoin", "--clusterip", best.address)
            until(lambda: self.cluster.is_voter(node), f"{node.name} votes")
            self.assertIn(len(read(node, "orders")), (18, 19, 20))
