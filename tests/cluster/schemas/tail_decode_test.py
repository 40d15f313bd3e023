"""bellwetherctl tail --decode, and the import of what it prints (SR16)."""
import contextlib
import json
import os
import pty
import subprocess
from typing import Any

from case import SharedClusterTest
from harness.curl import curl
from interceptor import Interceptor
from payments import PAYMENT, PAYMENT_START, avro_bytes, payment, produce
from registry_calls import Registry, framed, record, zigzag


def on_terminal(*command: Any) -> bytes:
    """Runs a command whose output fits into the terminal's buffer, and returns that output."""
    screen, terminal = pty.openpty()
    subprocess.run(command, stdout=terminal, stderr=terminal, check=True, timeout=60)
    os.close(terminal)
    shown = b""
    with contextlib.suppress(OSError), open(screen, "rb", buffering=0) as source:
        while chunk := source.read(4096):
            shown += chunk
    return shown


class TailDecode(SharedClusterTest):
    size = 1

    def setUp(self) -> None:
        super().setUp()
        self.registry = Registry.at(self.leader)
        self.payment_id = self.registry.register("payments-value", PAYMENT)
        self.key = framed(self.registry.register("payments-key", '"string"'), avro_bytes(b"k1"))

    def tail(self, topic: str, *flags: str, at: Any = None) -> tuple[bytes, str]:
        done = self.cluster.ctl("tail", "--topic", topic, *flags, at=at)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout, done.stderr.decode()

    def test_prints_json_with_all_digits_and_anything_else_as_without_the_flag(self) -> None:
        good, unknown = payment(self.payment_id, "é\n"), framed(77, b"ab")
        produce(self.leader, "mixed", (self.key, good), (b"k2", b"plain"), (bytes(8), good[:-1]), (bytes(8), unknown),
                (self.key, None))
        text = PAYMENT_START + '"é\\n"}'
        rest = b"plain\n" + good[:-1] + b"\n" + unknown + b"\n\n"
        self.assertEqual((good + b"\n" + rest, ""), self.tail("mixed"))
        out, said = self.tail("mixed", "--decode")
        self.assertEqual(text.encode() + b"\n" + rest, out)
        self.assertRegex(said, r"\Abellwetherctl: partition 0, offset 2: the value is not decoded: .+\n"
                               r"bellwetherctl: partition 0, offset 3: the value is not decoded: .*77.*\n\Z")
        self.assertIn(f"0:0\t{text}\n".encode(), self.tail("mixed", "--decode", "--offsets")[0])

        lines = self.tail("mixed", "--json")[0].decode().splitlines()
        lines[0] = f'{lines[0][:-1]},"key_decoded":"k1","decoded":{text}}}'
        lines[4] = f'{lines[4][:-1]},"key_decoded":"k1"}}'
        out, said = self.tail("mixed", "--json", "--decode")
        self.assertEqual(lines, out.decode().splitlines())
        self.assertEqual((1, 2), (said.count("the key is not decoded"), said.count("the value is not decoded")))

    def test_decodes_protobuf_and_json_schema_also_in_the_default_topic(self) -> None:
        proto = self.registry.register("p-value", 'syntax = "proto3"; message M { uint64 n = 1; }', "PROTOBUF")
        document = self.registry.register("j-value", {"type": "object"}, "JSON")
        produce(self.leader, "messages", (None, framed(proto, b"\x00\x08" + b"\xff" * 9 + b"\x01")),
                (None, framed(document, b'{\n"n":0.10000000000000000000001\n}')))
        self.assertEqual(b'{"n":18446744073709551615}\n{"n":0.10000000000000000000001}\n',
                         self.cluster.ctl("tail", "--decode").stdout)

    def test_no_decoded_text_controls_a_terminal(self) -> None:
        note = "\x1b[2J\x9b2J\x7f\r\x07"
        produce(self.leader, "escapes", (None, payment(self.payment_id, note)))
        shown = on_terminal(self.cluster.program("bellwetherctl"), "tail", "--clusterip", self.leader.address,
                            "--topic", "escapes", "--decode")
        self.assertRegex(shown, rb"\A[ -~]+\r\n\Z")
        self.assertEqual(note, json.loads(shown)["note"])

    def test_decodes_a_backlog_in_few_calls_and_makes_none_for_other_values(self) -> None:
        produce(self.leader, "backlog", *((self.key, payment(self.payment_id, "", n)) for n in range(2500)))
        produce(self.leader, "texts", (b"k", b"text"), (None, b""), (b"\x01", b"\xff\x00"))
        with Interceptor(self.leader) as proxy:
            self.tail("texts", "--decode", "--json", at=proxy)
            self.tail("backlog", "--json", at=proxy)
            self.assertNotIn("POST /v1/decode", proxy.requests)
            lines = self.tail("backlog", "--decode", "--json", at=proxy)[0].splitlines()
        self.assertEqual([("k1", n) for n in range(2500)],
                         [(line["key_decoded"], line["decoded"]["id"]) for line in map(json.loads, lines)])
        self.assertIn(proxy.requests.count("POST /v1/decode"), range(1, 500))

    def test_commits_nothing_that_a_failed_call_has_kept_it_from_printing(self) -> None:
        produce(self.leader, "grouped", (None, payment(self.payment_id, "once")))
        refusal = (403, {"message": "not today"})
        with Interceptor(self.leader, lambda request: refusal if request == "POST /v1/decode" else None) as proxy:
            done = self.cluster.ctl("tail", "--topic", "grouped", "--group", "g", "--decode", at=proxy)
        self.assertEqual((1, b"", b"bellwetherctl: the messages cannot be decoded: not today\n"),
                         (done.returncode, done.stdout, done.stderr))
        self.assertIn(b'"once"', self.tail("grouped", "--group", "g", "--decode")[0])
        self.assertEqual(b"", self.tail("grouped", "--group", "g", "--decode")[0])

    def test_import_ignores_the_decoded_fields_however_deep_they_are(self) -> None:
        chain = self.registry.register("deep-value", record("Link", {"name": "next", "type": ["null", "Link"]}))
        produce(self.leader, "deep", (self.key, framed(chain, zigzag(1) * 50 + zigzag(0))))
        lines = self.tail("deep", "--json", "--decode")[0]
        self.assertIn(b'"key_decoded":"k1","decoded":' + b'{"next":' * 51, lines)
        done = self.cluster.ctl("import", "--topic", "copy", stdin=lines)
        self.assertEqual(0, done.returncode, done.stderr)
        original, copy = (curl(self.leader, f"/v1/topics/{topic}/messages").json() for topic in ("deep", "copy"))
        self.assertEqual({**original, "time": None}, {**copy, "time": None})
