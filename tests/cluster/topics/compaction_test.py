"""Compacted topics with real clients (docs/internals/compaction.md)."""
import http.client
import json

from backup_test import BackupTest
from harness.cluster import Node
from harness.waiting import until
from kafka_clients_test import COMPRESSIONS, PROGRAM, PYTHON, WithPrograms, needs_kcat
from kafka_test import INVALID_RECORD, Client, old_message
from logs_restored_test import call, ends_of
from small_kafka import batch, messages_in, with_gzip

AT_ONCE = {"cleanup.policy": "compact", "max.compaction.lag.ms": "1"}


def configure(node: Node, topic: str, configs: dict[str, str]) -> None:
    edits = "".join(f"{name}={value}\n" for name, value in configs.items())
    answer = node.ask({"type": "change-log", "action": "set", "log": topic, "configs": edits})
    assert answer["type"] == "done", answer


def offsets(node: Node, query: str = "") -> list[int]:
    return [line["offset"] for line in call(node, "GET", f"topics/users/messages{query}")]


@needs_kcat
class Compaction(WithPrograms, BackupTest):
    def produce(self, lines: list[str], codec: str = "none") -> None:
        """A line is KEY:VALUE, and an empty value is a tombstone."""
        self.kcat("-P", "-t", "users", "-K:", "-Z", "-z", codec, "-X", "enable.idempotence=true",
                  stdin="\n".join(lines) + "\n")

    def test_every_reader_gets_the_last_values_at_their_offsets_in_all_codecs(self) -> None:
        [node] = self.cluster.start(1)
        lines = []
        for codec in COMPRESSIONS:
            some = [f"{codec}-{key}:{key * 300}" for key in "abacdce"] + ["shared:" + codec, f"{codec}-d:"]
            self.produce(some, codec)
            lines += some
        kept = sorted({line.split(":")[0]: offset for offset, line in enumerate(lines)}.values())
        configure(node, "users", AT_ONCE)
        until(lambda: offsets(node) == kept, "only the last record of each key is left")
        self.assertEqual([f"{at} {lines[at]}" for at in kept], self.read_by_kcat("users", "-f", "%o %k:%s\n"))
        values = [lines[at].split(":")[1] for at in kept]
        shown = self.ctl("tail", "--topic", "users", "--from", "0", "--clusterip", node.address)
        self.assertEqual(values, shown.splitlines())
        for library, settings in (("confluent_kafka", {}), ("kafka", {"api_version": [0, 9]}),
                                  ("kafka", {"api_version": [0, 10, 1]})):
            read = self.output_of(PYTHON, PROGRAM, library, "consume", node.address, "users", json.dumps(settings),
                                  len(kept))
            self.assertEqual(values, [json.loads(line)[1] or "" for line in read.splitlines()])
        self.assertEqual([5, 6, 8], offsets(node, "?offset=3&limit=3"))
        with Client(node, "users") as client:
            self.assertEqual([0, 1, len(lines)], [client.offset_at(time)["offset"] for time in (-2, 0, -1)])
            self.assertEqual(5, int.from_bytes(client.fetch(3, version=2)["records"][:8], "big"))
            for keyless in (batch([b"v"]), with_gzip(batch([b"v"])), old_message(b"v", 1)):
                self.assertEqual(INVALID_RECORD, client.produce(keyless)["error"])

        configure(node, "users", AT_ONCE | {"delete.retention.ms": "1"})
        kept = [at for at, value in zip(kept, values) if value or at == kept[-1]]
        until(lambda: offsets(node) == kept, "the tombstones are gone, except for the last record")
        configure(node, "users", {"cleanup.policy": "compact,delete"})
        call(node, "PUT", "topics/users", '{"retention_ms": 1}')
        until(lambda: not offsets(node), "the retention has taken the copy")

    def test_young_records_wait_for_the_minimal_lag(self) -> None:
        [node] = self.cluster.start(1)
        self.produce(["a:1", "a:2"])
        self.kcat("-P", "-t", "other", "-K:", stdin="a:1\na:2\n")
        configure(node, "users", AT_ONCE | {"min.compaction.lag.ms": "3600000"})
        configure(node, "other", AT_ONCE | {"min.compaction.lag.ms": "1"})
        until(lambda: self.read_by_kcat("other") == ["2"], "the topic with the short lag is compacted")
        self.assertEqual([0, 1], offsets(node))

    def test_the_newest_messages_are_spared_up_to_the_size_of_a_segment(self) -> None:
        """A consumer that read up to the end offset that it had looked up missed the keys that were replaced since."""
        [node] = self.cluster.start(1)
        configure(node, "users", {"cleanup.policy": "compact"})
        configure(node, "other", {"cleanup.policy": "compact", "segment.bytes": "1000000"})
        for topic in ("users", "other"):
            for _ in range(10):
                call(node, "POST", f"topics/{topic}/messages?key=k", "v" * 400_000)
        until(lambda: self.read_by_kcat("other", "-f", "%o\n")[0] != "0", "the topic with small segments is compacted")
        self.assertEqual(["7", "8", "9"], self.read_by_kcat("other", "-f", "%o\n")[-3:])
        self.assertEqual(list(range(10)), offsets(node))

    def test_a_read_that_a_pass_overtakes_has_every_key(self) -> None:
        """An export had neither the old value of a key, which was removed, nor the new one after its end."""
        [node] = self.cluster.start(1)
        self.produce([f"{key}:{'v' * 100_000}" for key in range(300)])
        connection = http.client.HTTPConnection(node.address, timeout=60)
        self.addCleanup(connection.close)
        connection.request("GET", "/v1/topics/users/messages")
        response = connection.getresponse()
        self.produce([f"{key}:new" for key in range(300)] + ["busy:new"] * 1000)
        configure(node, "users", AT_ONCE)
        until(lambda: offsets(node, "?offset=-3") == [598, 599, 1599], "the pass has ended")
        self.assertLessEqual(set(map(str, range(300))), {json.loads(line)["key"] for line in response})

    def test_the_next_leader_finishes_a_pass(self) -> None:
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        count = 8000
        # The throttle stretches the copying of 32 MB over a second.
        self.produce([f"{at // 2}:{'v' * (8000 if at % 2 else 1)}" for at in range(count)])
        configure(leader, "users", AT_ONCE)
        until(lambda: offsets(leader, "?limit=1") == [1], "the pass has begun to copy")
        leader.kill()
        successor = self.cluster.wait_for_leader()
        kept = list(range(1, count, 2))
        self.assertEqual(kept, [at for at in map(int, self.read_by_kcat("users", "-f", "%o\n")) if at % 2])
        until(lambda: offsets(successor, "?offset=-2") == kept[-2:], "the pass has ended")
        leader.start()
        self.cluster.wait_until_whole(3)
        for node in self.cluster.nodes:
            self.assertEqual(kept, offsets(node))

    def test_compaction_goes_on_across_the_gap_of_a_restore_or_a_recovery(self) -> None:
        self.cluster.start(2)
        survivor = self.cluster.wait_until_whole(2)
        self.produce(["a:1", "b:1", "a:2"])
        configure(survivor, "users", AT_ONCE)
        until(lambda: offsets(survivor) == [1, 2], "the topic is compacted")
        self.back_up()
        cluster = survivor.status()["cluster"]
        for node in self.cluster.nodes:
            node.kill()

        def goes_on(node: Node) -> None:
            until(node.leader_id, "the node leads")
            self.assertEqual(["1", "2"], self.read_by_kcat("users"))
            [end] = ends_of(node, "users")
            self.produce(["a:3"])
            until(lambda: offsets(node) == [1, end], "the older value is gone")
            with Client(node, "users") as client:
                self.assertEqual([(end, b"3")], messages_in(client.fetch(2)["records"]))
            node.kill()
        goes_on(self.restore())
        self.ctl("recover", "--data-dir", survivor.data, "--accept-loss", "--confirm", cluster[:8])
        survivor.start("--join-timeout", "1")
        goes_on(survivor)
