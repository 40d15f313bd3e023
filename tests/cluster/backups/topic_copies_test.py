"""bellwetherctl export, import and restore of one topic. BELLWETHER_COPIED_MESSAGES sets the size of the comparison."""
import json
import os
import random
import shutil
import signal
import struct
import subprocess
import unittest
from typing import Any
from unittest import mock

import small_kafka
from archive_test import values
from backup_test import BackupTest
from case import SharedClusterTest
from compaction_test import AT_ONCE, configure
from harness import processes
from harness.cluster import Node
from harness.waiting import until
from log_tools_test import WithCtl
from logs_restored_test import call
from registry_calls import Registry, framed
from small_kafka_groups import Member

MESSAGES = int(os.environ.get("BELLWETHER_COPIED_MESSAGES", "3000"))
ODD_BYTES = (None, b"", b"null", b"two\nlines\r\n", b'"\\\t\0\x7f', "\ufeffgr\u00fc\u00df \U0001f426\u2028".encode(),
             b"\xed\xa0\x80", b"\xc0\x80")
# No timestamp, the epoch, today, the year 2300, and microseconds by mistake.
TIMES = (-1, 0, 1_798_000_000_123, 10_413_792_000_000, 1_798_000_000_123_456)


def batch_of_every_kind(draw: random.Random, count: int) -> bytes:
    def sized(data: bytes | None) -> bytes:
        return b"\1" if data is None else small_kafka.varint(2 * len(data)) + data

    def field() -> bytes:
        return sized(draw.choice((*ODD_BYTES, draw.randbytes(draw.randrange(40)), b"%d" % draw.getrandbits(40))))
    checked = struct.pack(">hiqqqhii", 0, count - 1, -1, max(TIMES), -1, -1, -1, count)
    for number in range(count):
        headers = [sized(draw.choice((b"id", b"", b"\xc3\xa4"))) + field() for _ in range(draw.randrange(4))]
        checked += sized(b"\0" + small_kafka.varint(2 * (draw.choice(TIMES) + 1)) + small_kafka.varint(2 * number)
                         + field() + field() + small_kafka.varint(2 * len(headers)) + b"".join(headers))
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, small_kafka.crc32c(checked)) + checked


def produce(node: Node, topic: str, partition: int, batch: bytes) -> None:
    with small_kafka.Connection(node.port) as kafka:
        answer = kafka.ask(small_kafka.PRODUCE, 7,
                           topics=[{"name": topic, "parts": [{"index": partition, "records": batch}]}])
    assert answer["topics"][0]["parts"][0]["error"] == 0, answer


class TopicCopies(WithCtl, SharedClusterTest):
    def kcat(self, topic: str, partition: int, *flags: str, stdin: bytes = b"") -> bytes:
        return subprocess.run(["kcat", "-b", self.leader.address, "-t", topic, "-p", str(partition), *flags],
                              input=stdin, capture_output=True, check=True, timeout=600).stdout

    def refused_import(self, topic: str, text: bytes) -> str:
        done = self.cluster.ctl("import", "--topic", topic, stdin=text)
        self.assertEqual(1, done.returncode, done)
        self.assertIn(b"Nothing was stored", done.stderr)
        return done.stderr.decode()

    @unittest.skipUnless(shutil.which("kcat"), "kcat is not installed")
    def test_kcat_prints_the_same_bytes_for_an_imported_and_a_restored_topic(self) -> None:
        self.ctl("topic", "kinds", "--partitions", "4", "--retention", "7d")
        draw = random.Random(1)
        for number in range(MESSAGES // 500):
            batch = batch_of_every_kind(draw, 500)
            produce(self.leader, "kinds", number % 3, small_kafka.with_gzip(batch) if number % 2 else batch)
        for codec in ("snappy", "lz4", "zstd"):
            self.kcat("kinds", 1, "-P", "-z", codec, stdin=b"a" * 1000)
        self.ctl("append", "--topic", "kinds", "--partition", "0", stdin="plain\n\n" + "x" * 900_000 + "\nlast")
        self.ctl("append", "--topic", "kinds", "--partition", "2", "--key", "k", "keyed")
        self.assertEqual(f"imported {MESSAGES + 8} messages into imported\n",
                         self.ctl("import", "--topic", "imported", stdin=self.ctl("export", "--topic", "kinds")))
        folder = str(self.cluster.directory / "backup")
        self.ctl("backup", folder)
        self.ctl("restore", folder, "--topic", "kinds", "--as", "restored")

        def printed(topic: str) -> bytes:
            flags = "-C", "-e", "-Z", "-X", "fetch.wait.max.ms=10", "-f", "<record %p %o %T %K %k %h %S %s\\n"
            return b"".join(self.kcat(topic, partition, *flags) for partition in range(4))
        expected = printed("kinds")
        self.assertEqual(MESSAGES + 8, expected.count(b"<record "))
        for copy in ("imported", "restored"):
            self.assertTrue(expected == printed(copy), copy)
            self.assertEqual(7 * 86_400_000, self.objects("topic", copy)[0]["retention_ms"])

    def test_an_import_outlives_its_leader_without_duplicates_or_reordering(self) -> None:
        """The import is paused while the test looks, so that it cannot finish meanwhile."""
        self.ctl("topic", "failover", "--partitions", "3")
        count = 30_000
        file = self.cluster.directory / "failover.jsonl"
        file.write_text("".join(f'{{"partition":{n % 3},"message":"{n:01000}"}}\n' for n in range(count)))
        child = processes.start([self.cluster.program("bellwetherctl"), "import", "--topic", "failover", file,
                                 "--clusterip", ",".join(node.address for node in self.cluster.nodes),
                                 "--timeout", "60"], stdout=subprocess.PIPE)
        self.addCleanup(processes.kill, child)

        def has_begun() -> bool:
            child.send_signal(signal.SIGSTOP)
            begun = call(self.leader, "GET", "topics/failover")[0]["messages"] > 0
            if not begun:
                child.send_signal(signal.SIGCONT)
            return begun
        until(has_begun, "the import has begun")
        self.leader.kill()
        child.send_signal(signal.SIGCONT)
        said = child.communicate(timeout=120)[0]
        self.leader.start()
        self.assertEqual(b"imported 30000 messages into failover\n", said)
        self.cluster.wait_until_whole(3)
        for partition in range(3):
            stored = self.ctl("tail", "--topic", "failover", "--partition", str(partition)).split()
            self.assertTrue(list(range(partition, count, 3)) == list(map(int, stored)))

    def test_lines_are_taken_as_people_save_and_write_them(self) -> None:
        self.ctl("topic", "edited", "--partitions", "4")
        text = ('\ufeff\r\n{ "message": "a", "key": "foobar", "own_time": "2026-12-18T11:00+01:00" }\r\n \r\n'
                '{"part":3,"offset":7,"time":"2026-12-18T10:00:00.000Z","headers":[{"name":"h","base64":"AP8A"}],'
                '"message":null}')
        self.assertEqual([{"stored": 2}], self.objects("import", "--topic", "edited", stdin=text))
        first, second = self.objects("tail", "--topic", "edited")
        self.assertEqual((2, "a", "2026-12-18T10:00:00.000Z"),
                         (first["partition"], first["message"], first["own_time"]))
        self.assertEqual((3, None, first["own_time"], [{"name": "h", "base64": "AP8A"}]),
                         (second["partition"], second["message"], second["own_time"], second["headers"]))
        self.assertIn("already has 2 messages; --yes", self.refused_import("edited", text.encode()))
        self.assertIn("--partitions 5", self.refused_import("edited", b'{"partition":4,"message":""}'))
        self.ctl("import", "--topic", "messages", "--yes", stdin='{"message":"more"}')
        self.assertEqual("more", json.loads(self.ctl("export", "--topic", "messages").splitlines()[-1])["message"])

    def test_an_export_without_its_end_is_called_incomplete(self) -> None:
        self.ctl("topic", "whole", "--partitions", "1")
        self.ctl("import", "--topic", "cut", stdin=self.ctl("export", "--topic", "whole"))
        self.ctl("append", "--topic", "whole", stdin="a\nb\n")
        lines = self.ctl("export", "--topic", "whole").encode().splitlines(keepends=True)
        self.assertIn("incomplete", self.refused_import("cut", b"".join(lines[:2])))
        for count in (1, 2, 3):
            done = self.cluster.ctl("import", "--topic", "cut", "--yes", stdin=b"".join(lines[:count]))
            self.assertEqual((0, count < 3), (done.returncode, b"incomplete" in done.stderr), done)

    def test_a_mistake_is_named_with_its_line_and_nothing_is_stored(self) -> None:
        for wrong, words in {b'{"message":"cut': "not JSON", b'{"key":"a","value":"1"}': '"value"',
                             b'{"key":"a"}': 'lacks "message"', b'{"message":{}}': "in quotes",
                             b'{"message":"","partition":256}': "up to 255", b'{"message":"","time":"10m"}': '"time"',
                             b'{"message":"","headers":{"a":"b"}}': "not a list",
                             b'{"base64":"?"}': "not base64"}.items():
            self.assertRegex(self.refused_import("wrong", b'{"message":"good"}\n\n' + wrong), f"line 3: .*{words}")
        self.assertIn("iconv", self.refused_import("wrong", '{"message":""}'.encode("utf-16")))
        self.assertIn("is empty", self.refused_import("wrong", b""))
        self.assertIn("no topic", self.refusal(1, "export", "--topic", "wrong"))

    def test_import_and_http_read_a_line_alike(self) -> None:
        text = ('{"partition":0,"time":"2026-12-18T10:00:00","message":""}\n'
                '{"partition":0,"time":"2230-01-01","message":""}')
        with mock.patch.dict(os.environ, TZ="JST-9"):
            self.ctl("import", "--topic", "alike", stdin=text)
        call(self.leader, "POST", "topics/alike/records", text)
        self.assertEqual(["2026-12-18T10:00:00.000Z", "2230-01-01T00:00:00.000Z"] * 2,
                         [line["own_time"] for line in self.objects("tail", "--topic", "alike")])

    def test_a_line_is_measured_before_it_is_parsed(self) -> None:
        nested = b'{"partitions":1,"cleanup":' + b"[" * 200_000 + b"]" * 200_000 + b"}"
        fields = json.dumps({f"{number}": {} for number in range(50_000)}).encode()
        for text, words in ((nested, "nested"), (fields, "more values"), (b"[" + b"1," * 2_000_000, "more values")):
            self.assertIn(words, self.refused_import("wrong", text))
            self.assertIn(b"more levels or values", self.cluster.ctl("import", stdin=text).stderr)

    def test_messages_in_the_wrong_command_point_to_import(self) -> None:
        self.ctl("append", "--topic", "small", "a")
        file = self.cluster.directory / "small.jsonl"
        file.write_text(self.ctl("tail", "--topic", "small", "--json"))
        self.assertIn("add --topic", self.refusal(1, "import", str(file)))
        self.assertIn(b"import --topic", self.cluster.ctl("append", "--topic", "small", "--file", file).stderr)

    def test_an_export_fails_rather_than_replace_a_message(self) -> None:
        self.ctl("import", "--topic", "huge", stdin=json.dumps({"message": "x" * 9_000_000}))
        self.assertIn("offset 0 of partition 0 is too large", self.refusal(1, "export", "--topic", "huge"))


class OneTopicRestored(BackupTest):
    def setUp(self) -> None:
        super().setUp()
        self.cluster.flags = ["--rebalance-delay", "0s"]
        [self.node] = self.cluster.start(1)

    def bring_back(self, topic: str, *flags: str, status: int = 0) -> str:
        scratch = self.cluster.directory / "scratch"
        scratch.mkdir()
        said = self.ctl("restore", self.folder, "--topic", topic, "--clusterip", self.node.address, *flags,
                        status=status, environment={"TMPDIR": str(scratch)})
        scratch.rmdir()
        return said

    def unread(self, topic: str, group: str) -> list[Any]:
        return [line["message"] for line in call(self.node, "GET", f"topics/{topic}/messages?group={group}")]

    def test_a_deleted_topic_comes_back_with_its_groups(self) -> None:
        call(self.node, "PUT", "topics/orders", '{"partitions":2}')
        for partition, lines in enumerate(("a\nb\nc", "d\ne")):
            call(self.node, "POST", f"topics/orders/messages?lines&partition={partition}", lines)
        call(self.node, "PUT", "groups/billing/orders", '{"offset":[1,2]}')
        self.assertRegex(self.back_up(), r" orders +2 +5\n")
        self.assertIn("--as NAME", self.bring_back("orders", status=1))
        call(self.node, "DELETE", "topics/orders")
        self.back_up()
        self.assertIn("no topic ordres", self.bring_back("ordres", status=1))
        self.assertRegex(self.bring_back("orders"), "restored 5 messages into orders.*\n.*former offsets\n.*billing")
        self.assertEqual((list("abcde"), list("bc")), (values(self.node, "orders"), self.unread("orders", "billing")))

    def test_a_topic_comes_back_with_its_schemas_or_not_at_all(self) -> None:
        registry = Registry.at(self.node)
        value = framed(registry.register("Note", '"string"'), b"\4hi")
        key = framed(registry.register("Count", '"int"'), b"\2")
        fields = b"\0\0\0" + b"".join(small_kafka.varint(2 * len(field)) + field for field in (key, value)) + b"\0"
        checked = struct.pack(">hiqqqhii", 0, 0, -1, -1, -1, -1, -1, 1) + small_kafka.varint(2 * len(fields)) + fields
        batch = struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, small_kafka.crc32c(checked)) + checked
        call(self.node, "PUT", "topics/notes", "{}")
        produce(self.node, "notes", 0, small_kafka.with_gzip(batch))
        self.back_up()
        for path in ("Note", "Note?permanent=true", "Count", "Count?permanent=true"):
            registry.call("DELETE", f"/subjects/{path}")
        registry.call("PUT", "/mode", {"mode": "READONLY"})
        self.assertRegex(self.bring_back("notes", "--as", "copy", status=1), "READONLY.*No message.*--no-schemas")
        self.assertEqual(404, registry.send("GET", "/v1/topics/copy").status)
        self.bring_back("notes", "--as", "bare", "--no-schemas")
        registry.call("DELETE", "/mode")
        self.assertEqual([], registry.get("/subjects"))
        self.assertIn("restored with their ids: 2\n", self.bring_back("notes", "--as", "copy"))
        self.assertEqual(["1", '"hi"'], [result.get("json") for result in registry.decode([key, value])])

    def test_a_topic_that_producers_created_again_names_its_predecessor(self) -> None:
        call(self.node, "POST", "topics/orders/messages", "old")
        self.back_up()
        call(self.node, "DELETE", "topics/orders")
        call(self.node, "POST", "topics/orders/messages", "new")
        self.back_up()
        hint = self.cluster.ctl("restore", self.folder, "--topic", "orders", "--as", "later").stderr.decode()
        self.bring_back("orders", "--as", "earlier", *hint.split()[-2:])
        self.assertEqual((["old"], ["new"]), (values(self.node, "earlier"), values(self.node, "later")))

    def test_groups_keep_their_messages_across_trims_gaps_and_compaction(self) -> None:
        call(self.node, "POST", "topics/users/messages?lines", "trimmed\nkeyless")
        topic = call(self.node, "GET", "topics/users")[0]["id"]
        trim = {"type": "change-log", "action": "trim", "log": "users", "log_id": topic, "firsts": [1]}
        self.assertEqual("done", self.node.ask(trim)["type"])
        self.back_up()
        self.node.stop()
        self.node = self.restore()
        shutil.rmtree(self.folder)
        for value in ("a1", "b1", "a2", "c1", "a3"):
            call(self.node, "PUT", f"groups/{value}/users", '{"offset":"latest"}')
            call(self.node, "POST", f"topics/users/messages?key={value[0]}", value)
        configure(self.node, "users", AT_ONCE)
        until(lambda: values(self.node, "users") == ["keyless", "b1", "c1", "a3"], "the topic is compacted")
        self.back_up()
        self.assertIn("new offsets", self.bring_back("users", "--as", "copy"))
        self.assertEqual(values(self.node, "users"), values(self.node, "copy"))
        self.assertEqual([3, 3, 2, 2, 1], [len(self.unread("copy", group)) for group in ("a1", "b1", "a2", "c1", "a3")])
        self.assertEqual("compact", call(self.node, "GET", "topics/copy")[0]["cleanup"])

    def test_a_group_with_consumers_gets_the_command_for_later(self) -> None:
        call(self.node, "POST", "topics/orders/messages?lines", "a\nb")
        call(self.node, "PUT", "groups/billing/orders", '{"offset":1}')
        self.back_up()
        with small_kafka.Connection(self.node.port) as kafka:
            member = Member(kafka, "billing", ["orders"], session_ms=120_000).join_alone()
            *_, command, hint = self.bring_back("orders", "--as", "copy", status=1).splitlines()
            self.assertIn("--no-groups", hint)
            self.bring_back("orders", "--as", "plain", "--no-groups")
            member.leave()
        until(lambda: call(self.node, "GET", "groups/billing")[0]["members"] == 0, "the group is empty")
        self.ctl(*command.split()[1:])
        self.assertEqual(["b"], self.unread("copy", "billing"))

    def test_an_offset_beyond_the_end_is_reported(self) -> None:
        """The backup has the first format, because the cluster has no topics yet."""
        self.append(self.node, "a")
        self.back_up()
        for offset, warns in (("1", False), ("2", True)):
            for target in (["--data-dir", self.cluster.directory / f"to-{offset}"],
                           ["--topic", "messages", "--as", f"to-{offset}", "--clusterip", self.node.address]):
                line = [self.cluster.program("bellwetherctl"), "restore", self.folder, "--to-offset", offset, *target]
                done = subprocess.run(line, capture_output=True, text=True, check=True, timeout=120)
                self.assertEqual(warns, "partition 0 of messages ends at offset 1" in done.stderr, done.stderr)
        self.assertEqual(["a"], values(self.node, "to-2"))

    def test_a_new_cluster_needs_no_credentials(self) -> None:
        self.back_up()
        self.ctl("restore", self.folder, "--data-dir", self.cluster.directory / "new",
                 environment={"BELLWETHER_TOKEN": str(self.cluster.directory / "lost.token")})
