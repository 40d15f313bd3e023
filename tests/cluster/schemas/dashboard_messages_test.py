"""What the dashboard finds, sends and compares in topics with schemas, and how its lists stay current (SR19)."""
import json
import os
import re
import subprocess
import unittest

import dashboard_test
import proxy_test
from closed import Access
from dashboard_test import ENTER, HOSTILE
from harness import processes
from harness.browser import Page
from harness.curl import curl
from harness.waiting import until
from orders import FIRST_ID, FORMATS, VALUE_SCHEMAS, Orders, shown_value
from payments import avro_bytes, produce
from registry_calls import Registry, framed, record, zigzag

REFUNDED = shown_value(FIRST_ID + 34, "REFUNDED")
CHOSEN_WITH_FOCUS = """[...document.querySelectorAll(":focus[aria-pressed=true]")]
  .map((chosen) => chosen.ariaLabel ?? chosen.textContent)"""
# The page's refreshes of a topic hang from now on, so that only the dialog can notice a change.
HOLD_REFRESHES = """{
  const real = fetch;
  window.fetch = (target, options) => (target.startsWith("./v1/problems?")
    ? new Promise(() => { window.isHeld = true; }) : real(target, options));
}"""


class WithOrders(dashboard_test.InBrowser):
    size = 1

    def show(self, view: str, selector: str, words: str) -> Page:
        self.see(self.page, "#sections", "Topics")
        self.page.go(f"#/topics/{view}")
        self.see(self.page, selector, words)
        return self.page

    def see_values(self, *expected: str) -> None:
        until(lambda: tuple(row[4] for row in self.page.rows("Messages")) == expected, f"the values are {expected}")

    def search(self, **fields: str) -> None:
        """On a busy machine, even the search of a small topic can stop at its time limit."""
        self.page.fill(**{"key": "", "contains": "", **fields})
        self.page.click("Show")
        self.see(self.page, "#messages-state", "matching message")
        if "Search the rest" in self.page.text("#view"):
            self.page.click("Search the rest")
        self.see(self.page, "#messages-state", "up to the end")


class DashboardMessages(WithOrders):
    def setUp(self) -> None:
        super().setUp()
        self.registry = Registry.at(self.leader)
        self.open(self.leader)

    def tearDown(self) -> None:
        self.assertEqual([], [complaint for complaint in self.page.complaints if "status of 4" not in complaint])
        super().tearDown()

    def check_view(self, name: str) -> None:
        self.assertEqual(0, self.page.value("document.querySelectorAll(':is(main, dialog) :is(img, script)').length"))
        self.assertNotIn("\u202e", self.page.text("body"))
        self.check_width(self.page)
        self.picture(self.page, name)

    def fill_with_orders(self, topic: str, format: str = "AVRO", count: int = 100) -> Orders:
        orders = Orders.register(self.registry.register, topic, format)
        produce(self.leader, topic, *orders.messages(count, 34))
        return orders

    def count(self, topic: str) -> int:
        return int(curl(self.leader, f"/v1/topics/{topic}").json()["messages"])

    def test_a_search_finds_what_the_page_shows_in_each_format(self) -> None:
        for format in FORMATS:
            key = self.fill_with_orders(f"found.{format}", format).shown_key(FIRST_ID + 34)
            self.show(f"found.{format}", "#messages", "order_id")
            for fields in ({"contains": str(FIRST_ID + 34)}, {"contains": '"status": "REFUNDED"'}, {"key": key},
                           {"key": key.strip('"'), "contains": "REFUNDED"}):
                self.search(**fields)
                self.see_values(f"decoded {REFUNDED}")
        self.check_view("search")

    def test_a_search_that_has_reached_the_end_finds_later_messages(self) -> None:
        orders = self.fill_with_orders("later")
        self.show("later", "#messages", "order_id")
        self.search(contains="REFUNDED")
        produce(self.leader, "later", orders.message(FIRST_ID), orders.message(FIRST_ID + 1, "REFUNDED"))
        self.see_values(f"decoded {REFUNDED}", f"decoded {shown_value(FIRST_ID + 1, 'REFUNDED')}")
        self.see(self.page, "#messages-state", "2 matching messages among 102 messages")

    def test_sends_without_a_schema_only_after_a_second_choice_and_marks_the_row(self) -> None:
        orders = self.fill_with_orders("typed", count=1)
        page, typed = self.show("typed", "#messages", "order_id"), shown_value(7, "NEW")
        page.click("Send a message")
        self.see(page, "dialog .warning", "keys and values have a schema")
        page.fill(value=typed)
        self.check_view("send-warning")
        page.click("Send")
        self.see(page, "dialog + dialog", "This topic's values have a schema")
        self.check_view("send-choice")
        self.assertEqual("Cancel", page.text(":focus"))
        page.press(*ENTER)
        page.click("Send")
        self.see(page, "dialog + dialog", "without a schema?")
        self.assertEqual(1, self.count("typed"))
        page.click("Send without a schema")
        self.see_values(f"not decoded {typed}", f"decoded {shown_value(FIRST_ID, 'NEW')}")
        self.check_view("marks")
        page.click("Send a message")
        page.fill(format="hex", value=orders.message(FIRST_ID + 34, "REFUNDED")[1].hex())
        page.click("Send")
        self.see(page, "#messages", REFUNDED)

    def test_lists_and_respects_the_schemas_of_messages_under_any_subject(self) -> None:
        """RecordNameStrategy names a subject after its record, so the topic has no subject of its own."""
        names = ("com.acme.Created", "com.acme.Paid")
        ids = [self.registry.register(name, record(name, {"name": "note", "type": "string"})) for name in names]
        produce(self.leader, "events", (None, framed(ids[0], avro_bytes(b"oldest"))),
                *[(None, framed(ids[1], avro_bytes(b"newer")))] * 50)
        page = self.show("events?tab=schemas", "#schema pre", "Paid")
        self.show("events?from=0", "#messages", "oldest")
        page.click("Schemas")
        page.click(names[0])
        self.see(page, "#schema pre", "Created")
        self.check_view("record-names")
        self.send(page, "plain")
        self.see(page, "dialog + dialog", "values have a schema")

    def test_lists_a_soft_deleted_subject(self) -> None:
        self.fill_with_orders("retired", count=1)
        for field in ("key", "value"):
            self.registry.call("DELETE", f"/subjects/retired-{field}")
        page = self.show("retired?tab=schemas", "#schema", "1 is deleted")
        self.assertIn("order_id", page.text("#schema pre"))
        page.click("retired-key")
        until(lambda: page.text("#schema pre") == '"string"', "the key's schema is shown")

    def test_compares_two_versions_and_keeps_the_focus_on_the_chosen_one(self) -> None:
        def changes() -> list[str]:
            return list(page.value("[...document.querySelectorAll('ins, del')].map(line => line.textContent)"))
        fields = [{"name": f"field{number}", "type": "int"} for number in range(12)]
        added = {"name": "note", "type": "string", "default": "<img src=x>\u202e"}
        for version in (fields, [*fields, added], [{"name": "field0", "type": "long"}, *fields[1:], added]):
            self.registry.register("changed-value", json.dumps(record("Order", *version), ensure_ascii=False))
        for text in ("string a = 1;", f"string a = 1; int64 b = 2; /* {HOSTILE} */\n"):
            self.registry.register("changed-key", f'syntax = "proto3"; message Key {{ {text} }}', "PROTOBUF")
        produce(self.leader, "changed", (None, b"any"))
        page = self.show("changed?tab=schemas", "#schema pre", '{"name": "field0", "type": "long"},\n')
        for label in ("Compare with version 1", "2", "changed-key", "changed-value", "Compare with version 1"):
            page.use(f"(control.ariaLabel ?? control.textContent) === '{label}'", "control.focus()")
            page.press(*ENTER)
            until(lambda label=label: page.value(CHOSEN_WITH_FOCUS) == [label], f"{label} is chosen and has the focus")
        page.reload()
        self.see(page, "#schema", "From version 1 to 3: 2 lines added, 1 line removed.")
        self.assertEqual(['-     {"name": "field0", "type": "int"},', '+     {"name": "field0", "type": "long"},',
                          "+     " + json.dumps(added)], changes())
        self.assertIn("5 unchanged lines", page.text(".diff"))
        self.check_view("compare")
        self.show("changed?tab=schemas&subject=changed-key&version=1&compare=2", "#schema", "From version 1 to 2")
        self.assertRegex(changes()[0], r"^\+ +int64 b = 2;")
        self.check_view("compare-protobuf")

    def test_an_open_list_leads_to_new_messages_and_drops_deleted_ones(self) -> None:
        self.registry.call("PUT", "/v1/topics/growing")
        page = self.show("growing", "#messages-state", "no messages")
        produce(self.leader, "growing", (None, b"first"))
        self.see_values("first")
        produce(self.leader, "growing", *((None, b"%d" % number) for number in range(1, 101)))
        self.see(page, "#messages-state", "1 message, newest first. Newer messages have arrived.")
        self.see_values("first")
        self.check_view("arrived")
        page.click("Newer")
        self.see_values(*map(str, range(50, 0, -1)))
        self.assertEqual(200, curl(self.leader, "/v1/topics/growing/records", "-X", "DELETE").status)
        self.see(page, "#messages-state", "no messages")
        self.see_values()

    def test_does_not_create_a_deleted_topic_again(self) -> None:
        produce(self.leader, "doomed", (None, b"old"))
        page = self.show("doomed", "#messages", "old")
        page.click("Send a message")
        page.value(HOLD_REFRESHES)
        until(lambda: page.value("window.isHeld"), "the page's refresh hangs")
        self.assertEqual(200, curl(self.leader, "/v1/topics/doomed", "-X", "DELETE").status)
        page.fill(value="new")
        page.click("Send")
        self.see(page, "dialog output", "the topic doomed has been deleted")
        self.assertEqual(404, curl(self.leader, "/v1/topics/doomed").status)

    def test_a_time_from_the_list_leads_to_its_row_and_an_impossible_one_is_refused(self) -> None:
        lines = (json.dumps({"message": year, "own_time": f"{year}-06-15T12:00:00Z"}) for year in ("2001", "2002"))
        self.assertEqual(200, curl(self.leader, "/v1/topics/dated/records", "-d", "\n".join(lines)).status)
        page = self.show("dated", "#messages", "producer: 2002-06-1")
        self.assertIn("append time", page.text("label:has(#from)"))
        self.check_view("times")
        page.fill(**{"from": page.text(".message:last-child td:nth-child(3)").splitlines()[0]})
        page.click("Show")
        self.see_values("2001", "2002")
        self.assertNotIn("from=2001", page.value("location.hash"))
        for impossible in ("25:99", "2026-02-31 10:00"):
            page.fill(**{"from": impossible})
            page.click("Show")
            self.see(page, "#problem", "has to be a time")

    def test_shows_long_decoded_json_whole_and_indented(self) -> None:
        notes = [f"note {number}" for number in range(10_000)]
        schema_id = self.registry.register("large-value", {"type": "array", "items": "string"})
        value = zigzag(len(notes)) + b"".join(avro_bytes(note.encode()) for note in notes) + b"\0"
        produce(self.leader, "large", (None, framed(schema_id, value)))
        page = self.show("large?from=0&open=0", ".details", '[\n  "note 0",')
        self.assertEqual(json.dumps(notes, indent=2), page.value("document.querySelector('.details pre').textContent"))
        until(lambda: page.value("document.querySelector('.details pre').scrollTop = 1e9")
              and "note 9999" in page.text(".details pre"), "scrolling shows the end")
        self.check_view("long-json")

    @unittest.skipUnless(proxy_test.NGINX, "there is no nginx here: apt-get install nginx-light")
    def test_searches_and_shows_schemas_behind_nginx_below_a_path(self) -> None:
        self.fill_with_orders("proxied")
        port = proxy_test.start_nginx(self, f"location /bellwether/ {{ proxy_pass http://{self.leader.address}/; "
                                            "proxy_set_header Host $http_host; }")
        self.addCleanup(self.page.open, "about:blank")
        self.page.open(f"http://127.0.0.1:{port}/bellwether/")
        self.show("proxied", "#messages", "order_id")
        self.search(contains="REFUNDED")
        self.see_values(f"decoded {REFUNDED}")
        self.page.click("Schemas")
        self.see(self.page, "#schema pre", "order_id")


class DashboardThroughCtlProxy(WithOrders):
    @classmethod
    def setUpClass(cls) -> None:
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        super().setUpClass()

    def start_proxy(self, *grant: str) -> str:
        """Returns the URL of a proxy that logs in with such a token."""
        proxy = processes.start([self.cluster.program("bellwetherctl"), "proxy", "--port", "0", "--clusterip",
                                 self.leader.address, "--token", self.access.token_file(*grant)],
                                stdout=subprocess.PIPE,
                                env={name: value for name, value in os.environ.items() if "BELLWETHER_" not in name})
        self.addCleanup(proxy.stdout.close)
        self.addCleanup(processes.kill, proxy)
        return re.findall(r"http://[\d.:]+", proxy.stdout.readline().decode())[0]

    def test_sends_and_searches_with_the_permissions_of_the_proxys_token(self) -> None:
        owner = self.start_proxy("owner", "all")
        registry = Registry(owner)
        # The schema belongs to another topic, as after messages have been copied.
        orders = Orders("AVRO", 0, registry.register("hidden-value", VALUE_SCHEMAS["AVRO"]))
        registry.call("PUT", "/v1/topics/copied")
        self.page.open(f"{owner}/")
        page = self.show("copied", "#messages-state", "no messages")
        page.click("Send a message")
        page.fill(format="hex", value=orders.message(FIRST_ID + 34, "REFUNDED")[1].hex())
        page.click("Send")
        self.see_values(f"decoded {REFUNDED}")

        page.open(f"{self.start_proxy('viewer', 'view=copied')}/")
        self.show("copied", "#messages", "order_id")
        self.search(contains="REFUNDED")
        self.see_values(f"decoded {REFUNDED}")
        page.click("Schemas")
        self.see(page, "#schema pre", "order_id")
        self.assertNotIn("hidden", page.text("#view"))
        self.assertEqual([], page.complaints)
        monitor = Registry(self.start_proxy("monitor", "monitor"))
        self.assertEqual(403, monitor.send("GET", "/v1/topics/copied/messages?contains=REFUNDED").status)
