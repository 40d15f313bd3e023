"""The dashboard's decoded messages and its tab with a topic's schemas, in a real browser (SR16)."""
import json

import dashboard_test
from dashboard_test import HOSTILE
from harness.browser import Page
from harness.waiting import until
from payments import PAYMENT, PAYMENT_START, avro_bytes, payment, produce
from registry_calls import Registry, framed, record

# The page's calls to the registry are counted, and go to `window.rewrite(target, options)` instead if that is set.
WATCH_CALLS = """{
  const real = window.realFetch ??= fetch;
  [window.calls, window.rewrite] = [0, null];
  window.fetch = async (target, options) => {
    if (!/^\\.\\/(v1\\/decode|subjects)/.test(target)) return real(target, options);
    window.calls++;
    return real(...await window.rewrite?.(target, options) ?? [target, options]);
  };
}"""


class DashboardSchemas(dashboard_test.InBrowser):
    size = 1

    def setUp(self) -> None:
        super().setUp()
        self.registry = Registry.at(self.leader)
        self.payment_id = self.registry.register("payments-value", PAYMENT)
        self.key = framed(self.registry.register("payments-key", '"string"'), avro_bytes(b"ann"))
        self.open(self.leader).value(WATCH_CALLS)

    def tearDown(self) -> None:
        self.assertEqual([], [complaint for complaint in self.page.complaints if "status of 404" not in complaint])
        super().tearDown()

    def show(self, view: str, selector: str, words: str) -> Page:
        self.see(self.page, "#sections", "Topics")
        self.page.go(f"#/topics/{view}")
        self.see(self.page, selector, words)
        return self.page

    def check_view(self, name: str) -> None:
        self.assertEqual(0, self.page.value("document.querySelectorAll('main :is(img, script)').length"))
        self.assertNotIn("\u202e", self.page.text("body"))
        self.check_width(self.page)
        self.picture(self.page, name)

    def test_shows_decoded_keys_and_values_or_the_reason_and_keeps_hex(self) -> None:
        good = payment(self.payment_id, "rent")
        produce(self.leader, "payments", (self.key, good), (self.key, payment(self.payment_id, HOSTILE)),
                (self.key, payment(self.payment_id, "x" * 2000 + "the end")), (bytes(8), framed(77, b"ab")),
                (self.key, good[:-1]), (b"bob", b"plain"))
        page = self.show("payments?from=0", "#messages", PAYMENT_START + '"rent"}')
        keys, values = zip(*(row[3:] for row in page.rows("Messages")))
        self.assertEqual(('"ann"', "hex 00 00 00 00 00 00 00 00", "bob"), (keys[0], keys[3], keys[5]))
        self.assertIn("<img src=x", values[1])
        self.assertRegex(values[2], r'^decoded \{"id":9007199254740993,.*…$')
        self.assertEqual(("not decoded hex 00 00 00 00 4d 61 62", "not decoded plain"), (values[3], values[5]))
        self.assertRegex(values[4], "^not decoded hex 00 ")
        for offset, words in ((1, "<script>"), (2, 'the end"'), (3, "Not decoded: "), (4, "Not decoded: ")):
            page.click(str(offset))
            self.see(page, ".details", words)
            self.check_view(f"decoded-{offset}")
            page.click(str(offset))
        page.click("0")
        self.see(page, ".details", '{\n  "id": 9007199254740993,\n  "amount": 12345678901234567890123.50,\n')
        self.check_view("decoded")
        page.click("Hex")
        self.see(page, ".details", good[:8].hex(" "))
        page.click("Hex")
        self.see(page, ".details", '"note": "rent"')
        page.click(f"Schema {self.payment_id}")
        self.see(page, "#schema", '"name": "Payment"')

    def test_makes_no_call_for_values_without_a_schemas_id(self) -> None:
        produce(self.leader, "texts", (b"k", b"text"), (None, b""), (b"\x01", b"\xff\x00"), (b"gone", None),
                (bytes(4), (42).to_bytes(8, "big")))
        page = self.show("texts", "#messages", "ff 00")
        page.click("2")
        self.see(page, ".details", "ff 00")
        self.assertEqual(0, page.value("calls"))

    def test_decodes_eight_bytes_only_if_the_topic_has_a_subject_for_them(self) -> None:
        """Plain longs look like the small ids of an imported registry."""
        schema_id = self.registry.register("counts-value", '"string"')
        good, bad = framed(schema_id, avro_bytes(b"ab")), framed(schema_id, b"\xff\xff\xff")
        produce(self.leader, "counts", (good, good), (bad, bad))
        page = self.show("counts?from=0&open=0", ".details", "needs the subject counts-key")
        self.assertEqual([[f"hex {good.hex(' ')}", 'decoded "ab"'],
                          [f"hex {bad.hex(' ')}", f"not decoded hex {bad.hex(' ')}"]],
                         [row[3:] for row in page.rows("Messages") if len(row) > 1])

    def test_shows_bytes_until_a_slow_member_has_decoded_one_value_per_call(self) -> None:
        produce(self.leader, "slow", *((None, payment(self.payment_id, f"note {n}")) for n in range(3)))
        self.page.value("""window.held = new Promise((resolve) => { window.release = resolve; });
          window.rewrite = async (target, options) => {
            await held;
            const values = JSON.parse(options.body).values.slice(0, 1);
            return [target, { ...options, body: JSON.stringify({ values }) }];
          }""")
        page = self.show("slow?from=0&open=1", ".details", "0000  00 ")
        page.value("release()")
        self.see(page, ".details", '"note": "note 1"')
        self.assertEqual([f'decoded {PAYMENT_START}"note {n}"}}' for n in range(3)],
                         [row[4] for row in page.rows("Messages") if len(row) > 1])
        self.assertEqual(3, page.value("calls"))

    def test_shows_a_topics_subjects_with_their_versions_and_references(self) -> None:
        produce(self.leader, "orders", (None, b"any"))
        page = self.show("orders?tab=schemas", "#view .empty", "This topic has no schemas")
        self.registry.register("orders-eu-value", '"int"')
        self.registry.register("orders-key", 'syntax = "proto3";\nmessage Key { string id = 1; }', "PROTOBUF")
        self.registry.register("shared/address", record("Address", {"name": "city", "type": "string"}, doc=HOSTILE))
        fields = [{"name": name, "type": ["null", "Address"], "default": None} for name in ("to", "billing", "pickup")]
        ids = [self.registry.register("orders-value", record("Order", *fields[:count]), "AVRO",
                                      [("Address", "shared/address", 1)]) for count in (1, 2, 3)]
        self.registry.call("DELETE", "/subjects/orders-value/versions/1")

        def see_facts(*expected: str) -> None:
            facts = ("[...document.querySelectorAll('#schema dd')].slice(0, 5)"
                     ".map((dd) => dd.innerText.split(/\\s+/).join(' '))")
            until(lambda: page.value(facts) == list(expected), json.dumps(expected))
        see_facts("orders-key orders-value", "2 3", str(ids[2]), "Avro", "BACKWARD")
        self.see(page, "#schema pre", "pickup")
        self.check_view("schemas")
        page.click("2")
        see_facts("orders-key orders-value", "2 3", str(ids[1]), "Avro", "BACKWARD")
        self.assertNotIn("pickup", page.text("#schema pre"))
        page.click("orders-key")
        self.see(page, "#schema pre", "message Key { string id = 1; }")
        self.show(f"orders?tab=schemas&id={ids[0]}", "#schema", "1 is deleted")
        page.click("shared/address, version 1")
        self.see(page, "#schema pre", "<img src=x")
        self.check_view("schemas-reference")


class DashboardSchemasWithoutLeader(dashboard_test.InBrowser):
    size = 2

    def test_decodes_by_the_members_own_copy(self) -> None:
        """One unknown id made the call for a whole page wait for a leader, and fail."""
        payment_id = Registry.at(self.leader).register("payments-value", PAYMENT)
        produce(self.leader, "payments", (None, payment(payment_id, "rent")), (None, framed(77, b"ab")))
        page = self.open(self.leader)
        self.see(page, "#sections", "Topics")
        self.followers[0].kill()
        self.see(page, "body", "There is no leader")
        page.go("#/topics/payments?from=0&open=1")
        self.see(page, "#messages", PAYMENT_START + '"rent"}')
        self.see(page, ".details", "no schema has the id 77 at this member")
