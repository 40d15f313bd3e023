"""The search in decoded keys and values, by HTTP and with tail --decode (SR19)."""
import concurrent.futures
import itertools
import json
import urllib.parse
from typing import Any

from case import SANITIZED, SharedClusterTest
from harness.curl import curl
from orders import FIRST_ID, FORMATS, Orders, shown_value
from payments import avro_bytes, produce
from registry_calls import Registry, framed, zigzag

COUNT = 10_000 if SANITIZED else 100_000


class MessageSearch(SharedClusterTest):
    size = 2

    def setUp(self) -> None:
        super().setUp()
        self.registry = Registry.at(self.leader)

    def read(self, topic: str, **query: Any) -> list[Any]:
        text = urllib.parse.urlencode(query, quote_via=urllib.parse.quote)
        reply = curl(self.followers[0], f"/v1/topics/{topic}/messages?{text}", "--compressed")
        self.assertEqual(200, reply.status, reply.body)
        return [json.loads(line) for line in reply.body.splitlines()]

    def search(self, topic: str, **query: str) -> tuple[list[int], int]:
        """Returns the offsets of the matches, and the number of messages that all requests have scanned."""
        offsets, scanned, last = [], 0, {"next": [0], "end": "scan-limit"}
        while last["end"] == "scan-limit":
            *found, last = self.read(topic, offset=last["next"][0], **query)
            offsets += [line["offset"] for line in found]
            scanned += last["scanned"]
        return offsets, scanned

    def tail(self, *flags: str) -> list[str]:
        done = self.cluster.ctl("tail", *flags)
        self.assertEqual((0, b""), (done.returncode, done.stderr))
        return list(done.stdout.decode().splitlines())

    def test_finds_a_number_a_symbol_and_a_key_in_a_long_topic_of_each_format(self) -> None:
        offset = COUNT - 766
        order_id = FIRST_ID + offset
        for format in FORMATS:
            topic = f"long.{format}"
            orders = Orders.register(self.registry.register, topic, format)
            for batch in itertools.batched(orders.messages(COUNT, offset), 25_000, strict=False):
                produce(self.leader, topic, *batch)
            key = orders.shown_key(order_id)
            for name, text in (("contains", str(order_id)), ("contains", "REFUNDED"), ("key", key)):
                with self.subTest(format=format, searched=text):
                    self.assertEqual(([offset], COUNT), self.search(topic, **{name: text}))
            self.assertEqual([shown_value(order_id, "REFUNDED")],
                             self.tail("--topic", topic, "--decode", "--key", key, "--contains", "REFUNDED"))

    def test_matches_stored_bytes_too_and_not_what_is_shown_as_bytes(self) -> None:
        orders = Orders.register(self.registry.register, "mixed", "AVRO")
        key, value = orders.message(FIRST_ID, "REFUNDED")
        produce(self.leader, "mixed", (key, value), (b"ord-100000", b'{"status":"REFUNDED"}'), (None, value + b"rest"),
                (None, framed(77, value[5:])), (key, None), orders.message(FIRST_ID + 1))
        for query, offsets in (({"contains": "REFUNDED"}, [0, 1]), ({"contains": '"status": "REFUNDED"'}, [0, 1]),
                               ({"contains": "rest"}, [2]), ({"key": "ord-100000"}, [0, 1, 4]), ({"key": "ord-1"}, []),
                               ({"key": "ord-100000", "contains": "order_id"}, [0])):
            self.assertEqual((offsets, 6), self.search("mixed", **query), query)
            flags = [word for name, text in query.items() for word in (f"--{name}", text)]
            done = self.cluster.ctl("tail", "--topic", "mixed", "--json", "--decode", *flags)
            self.assertEqual(offsets, [json.loads(line)["offset"] for line in done.stdout.splitlines()], query)
        followed = self.read("mixed", contains="order_id", follow=True, limit=2)
        self.assertEqual([0, 5], [line["offset"] for line in followed])
        _, last = self.read("mixed", contains="order_id", limit=1)
        self.assertEqual({"next": [1], "scanned": 1, "end": "limit"}, last)

    def test_decodes_eight_bytes_only_if_the_topic_has_a_subject_for_them(self) -> None:
        eight = framed(self.registry.register("longs-value", '"string"'), avro_bytes(b"ab"))
        produce(self.leader, "longs", (eight, eight))
        self.assertEqual([[0], []], [self.search("longs", **{name: '"ab"'})[0] for name in ("contains", "key")])

    def test_values_that_are_slow_to_decode_end_a_request_early_and_hold_up_no_other_call(self) -> None:
        """Each of these few bytes has 750 KB of JSON, and they all fit into one chunk of the read."""
        schema_id = self.registry.register("slow-value", {"type": "array", "items": "null"})
        produce(self.leader, "slow", *[(None, framed(schema_id, zigzag(150_000) + b"\0"))] * 4000)
        follower = Registry.at(self.followers[0])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            search = pool.submit(self.read, "slow", contains="absent")
            while not search.done():
                self.assertEqual("[]", follower.decode([framed(schema_id, b"\0")])[0]["json"])
                follower.call("PUT", "/v1/kv/beside", b"a search")
        [last] = search.result()
        self.assertEqual(("scan-limit", [last["scanned"]]), (last["end"], last["next"]))
        self.assertIn(last["scanned"], range(1, 4000))

    def test_the_limit_of_tail_counts_matches_and_a_group_cannot_skip_messages(self) -> None:
        produce(self.leader, "messages", *((b"k%d" % (number % 3), b"%d" % number) for number in range(20)))
        self.assertEqual(["1", "4"], self.tail("--key", "k1", "--limit", "2", "--follow"))
        self.assertEqual(["1", "10", "13"],
                         self.tail("--partition", "0", "--key", "k1", "--contains", "1", "--limit", "3"))
        refused = self.cluster.ctl("tail", "--group", "g", "--contains", "1")
        self.assertEqual((2, b""), (refused.returncode, refused.stdout))
