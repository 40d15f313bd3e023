"""The dashboard's views of topics, groups, keys and services. secret_test.py has them with tokens."""
import json
import struct
import unittest
from typing import Any
from urllib.parse import quote

import dashboard_test
import proxy_test
from dashboard_test import ENTER, ESCAPE, HOSTILE, TAB
from harness.browser import Page
from harness.curl import curl
from harness.waiting import TimedOut, until
from http_worker import HttpWorker
from small_kafka import Connection
from small_kafka_groups import SYNC_GROUP, Member, commit
from small_kafka_share import EARLIEST, REJECT, Worker
from small_kafka_transactions import Transactor

MARKUP = "<img src=x onerror="
UNLABELLED = """[...document.querySelectorAll("a, button, input, select, textarea")]
  .filter(control => !(control.labels?.length || control.ariaLabel || control.textContent)).length"""
# The page gets the response to its next change only at release(), which returns when the dialog has dealt with it.
HOLD_NEXT_CHANGE = """{
  const real = fetch, form = document.querySelector("dialog form");
  window.release = null;
  window.fetch = async (target, options) => {
    if ((options?.method ?? "GET") === "GET") return real(target, options);
    window.fetch = real;
    const response = await real(target, options);
    return new Promise((respond) => {
      window.release = () => new Promise((done) => {
        new MutationObserver(() => done()).observe(form, { attributeFilter: ["aria-busy"] });
        respond(response);
      });
    });
  };
}"""


class DashboardViews(dashboard_test.InBrowser):
    size = 1
    node_flags = ("--rebalance-delay", "0")

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.page.look()
        cls.page.open(f"http://{cls.cluster.nodes[0].address}/")

    def show(self, view: str) -> Page:
        self.page.go(f"#/{view}")
        return self.page

    def tearDown(self) -> None:
        self.assertEqual([], [complaint for complaint in self.page.complaints if "status of 4" not in complaint])
        super().tearDown()

    def call(self, method: str, path: str, body: Any = b"") -> bytes:
        reply = curl(self.leader, f"/v1/{path}", "-X", method, "--data-binary", "@-",
                     stdin=body if isinstance(body, bytes) else json.dumps(body).encode())
        self.assertEqual(200, reply.status, reply.body)
        return bytes(reply.body)

    def get(self, path: str) -> Any:
        return curl(self.leader, f"/v1/{path}").json()

    def produce(self, topic: str, partition: int, *records: dict[str, Any]) -> None:
        self.call("POST", f"topics/{topic}/records?partition={partition}", "\n".join(map(json.dumps, records)).encode())

    def create(self, topic: str, *counts: int) -> None:
        """Fills one partition after the other, with values such as 1:17 for partition 1 and offset 17."""
        self.call("PUT", f"topics/{topic}", {"partitions": len(counts)})
        for partition, count in enumerate(counts):
            self.produce(topic, partition, *({"key": f"k {n % 30}", "message": f"{partition}:{n}"}
                                             for n in range(count)))

    def see_column(self, table: str, column: int, expected: list[str]) -> None:
        try:
            until(lambda: [row[column] for row in self.page.rows(table)] == expected, f"{table} has {expected}")
        except TimedOut as error:
            raise TimedOut(f"{error}; the page says: {self.page.text('body')!r}") from None

    def see_matches(self, values: list[str]) -> None:
        """On a busy machine, even the search of a small topic can stop at its time limit."""
        self.see(self.page, "#messages-state", "matching message")
        if "Search the rest" in self.page.text("#view"):
            self.page.click("Search the rest")
        self.see_column("Messages", 4, values)

    def check_view(self, name: str) -> None:
        self.assertEqual(0, self.page.value("document.querySelectorAll(':is(main, dialog) :is(img, script)').length"))
        self.assertNotIn("\u202e", self.page.text("body"))
        self.assertEqual(0, self.page.value(UNLABELLED))
        self.check_width(self.page)
        self.picture(self.page, name)

    def test_lists_topics_with_rates_and_keeps_filter_and_order_in_the_address(self) -> None:
        self.create("list-a", 3)
        self.create("list-b", 600, 600)
        page = self.show("topics")
        page.fill(filter="LIST-")
        self.see_column("Topics", 4, ["3", "1,200"])
        page.click("Messages")
        page.reload()
        self.see_column("Topics", 0, ["list-b", "list-a"])

        def has_rate() -> bool:
            self.produce("list-b", 0, {"message": "more"})
            return page.rows("Topics")[0][5] not in ("0", "–")
        until(has_rate, "the topic has a rate")
        self.check_view("topics")
        page.click("list-a")
        page.click("Partitions")
        self.see_column("Partitions", 2, ["3"])
        self.check_view("partitions")

    def test_creates_a_topic_and_asks_before_it_changes_or_deletes_one(self) -> None:
        page = self.show("topics")
        page.click("Create topic")
        page.fill(topic="messages", amount="2")
        page.click("Create")
        self.see(page, "dialog output", "exists already")
        page.fill(topic="ledger")
        page.click("Create")
        page.click("Settings")
        self.produce("ledger", 1, {"message": "kept"})
        self.see(page, ".facts dd", "1")
        page.click("Change Retention time")
        page.fill(amount="1", unit="1")
        page.click("Review")
        self.see(page, "dialog .warning", "about 1 of 1 message")
        self.check_view("retention")
        page.click("Cancel")
        self.assertIsNone(self.get("topics/ledger")["retention_ms"])
        page.fill(amount="7", unit="86400000")
        page.click("Review")
        page.click("Apply")
        self.see_column("Settings", 1, ["2", "7 days", "unlimited", "delete"])
        self.check_view("settings")
        page.click("Delete topic")
        page.click("Delete")
        self.see(page, "dialog output", "Type ledger")
        self.assertEqual(1, self.get("topics/ledger")["messages"])
        page.fill(topic="ledger")
        page.click("Delete")
        self.see(page, "#view", "Create topic")
        page.value("history.back()")
        self.see(page, "#problem", "no topic ledger")

    def test_browses_by_page_partition_offset_time_and_key_and_follows(self) -> None:
        self.create("paged", 60, 60)
        values = [f"{partition}:{offset}" for partition in (0, 1) for offset in range(60)]
        page = self.show("topics/paged")
        self.see_column("Messages", 4, values[70:][::-1])
        for label, shown in (("Older", values[20:70]), ("Older", values[:20]), ("Newer", values[20:70])):
            page.click(label)
            self.see_column("Messages", 4, shown[::-1])
        for partition, start, shown in (("1", "57", values[117:]), ("", "1h", values[:50])):
            page.fill(partition=partition, **{"from": start})
            page.click("Show")
            self.see_column("Messages", 4, shown)
        page.fill(key="k 7")
        page.click("Show")
        self.see_matches(["0:7", "0:37", "1:7", "1:37"])
        page.click("Follow")
        self.see(page, "#messages-state", "Following")
        self.produce("paged", 0, {"key": "k 7", "message": "wanted"}, {"key": "k 8", "message": "other"})
        self.see_column("Messages", 4, ["wanted"])
        self.show("topics/paged?follow=true")
        self.see(page, "#messages", "other")
        self.produce("paged", 1, {"message": "just now"})
        self.see(page, "#messages .message", "just now")
        page.fill(**{"from": "yesterday"})
        page.click("Show")
        self.see(page, "#problem", "has to be a time")

    def test_continues_a_search_by_key_on_the_next_page(self) -> None:
        self.create("searched", 1560)
        page = self.show("topics/searched?key=k%200")
        self.see_matches([f"0:{offset}" for offset in range(0, 1500, 30)])
        page.click("Newer")
        self.see_matches(["0:1500", "0:1530"])

    def test_shows_json_bytes_headers_and_markup_as_they_were_sent(self) -> None:
        self.call("PUT", "topics/kinds")
        self.produce("kinds", 0, {"message": '{"id":9007199254740993,"tags":["a,b"]}'},
                     {"message": "€" * 1000 + "the end"}, {"key": "gone", "message": None},
                     {"key": HOSTILE, "message": HOSTILE, "headers": [{"name": HOSTILE, "value": HOSTILE}]})
        page = self.show("topics/kinds")
        page.click("Send a message")
        page.fill(format="hex", value="00 ff 4", key="raw", headers="trace=a=b")
        page.click("Send")
        self.see(page, "dialog output", "not hex")
        self.check_view("send")
        page.fill(value="00 ff 41")
        page.click("Send")
        self.see(page, "#messages", "00 ff 41")
        sent = self.get("topics/kinds/messages?offset=4")
        self.assertEqual(("raw", "AP9B", [{"name": "trace", "value": "a=b"}]),
                         (sent["key"], sent["base64"], sent["headers"]))
        indented = '{\n  "id": 9007199254740993,\n  "tags": [\n    "a,b"\n  ]\n}'
        for offset, words in enumerate((indented, "€the end", "null", MARKUP, "a=b")):
            page.click(str(offset))
            self.see(page, ".details", words)
        self.check_view("messages")
        page.click("Link to this message")
        self.see(page, "#messages-state", "1 message, oldest first")
        page.click("Hex")
        self.see(page, ".details", "72 61 77")

    def test_shows_lag_and_owners_and_resets_to_the_offsets_of_the_preview(self) -> None:
        def offsets() -> list[int]:
            return [row["offset"] for row in self.get("groups/billing")["topics"][0]["offsets"]]
        self.create("orders", 30, 10)
        member = Member(self.enterContext(Connection(self.leader.port)), "billing", ["orders"])
        member.begin_to_join()
        member.joined()
        both_partitions = struct.pack(">hih6siiii", 0, 1, 6, b"orders", 2, 0, 1, -1)
        member.kafka.ask(SYNC_GROUP, 5, **member.name,
                         assignments=[{"member": member.name["member"], "assignment": both_partitions}])
        self.assertEqual(0, commit(member.kafka, log="orders", offset=21, **member.name))
        page = self.show("topics/orders?tab=groups")
        page.click("billing")
        self.see_column("Offsets in orders", 1, ["9", "10"])
        self.see_column("Offsets in orders", 4, ["test 127.0.0.1"] * 2)
        self.assertEqual(["ago", "never"], [row[5].split()[-1] for row in page.rows("Offsets in orders")])
        self.assertIn("now 19", page.value("document.querySelector('#view .plot').ariaLabel"))
        self.check_view("group")
        page.click("Reset offsets")
        page.fill(to="shift", value="+1", partition="0")
        page.click("Preview")
        self.see_column("Preview", 4, ["skips 1"])
        self.see(page, "dialog .warning", "1 active member")
        self.check_view("reset")
        page.click("Cancel")
        self.assertEqual(0, member.leave()["error"])
        until(lambda: self.get("groups/billing")["members"] == 0, "the group is empty")
        page.fill(to="latest", partition="")
        page.click("Preview")
        self.see_column("Preview", 2, ["30", "10"])
        self.assertEqual([21], offsets())
        self.produce("orders", 0, {"message": "after the preview"})
        page.click("Reset")
        self.see_column("Offsets in orders", 1, ["1", "0"])
        self.assertEqual([30, 10], offsets())

    def test_lists_and_deletes_a_group_of_any_name(self) -> None:
        self.create("named", 5000)
        path = f"groups/{quote(HOSTILE + ' ?#%+', safe='')}"
        self.call("PUT", f"{path}/named", {"offset": 1})
        page = self.show("")
        self.see(page, "#busiest", MARKUP)
        page.click("Groups")
        page.fill(filter="<img")
        self.see_column("Consumer groups", 4, ["4,999"])
        self.check_view("groups")
        page.value("document.querySelector('#view td a').click()")
        page.click("Delete group")
        self.check_view("delete-group")
        self.assertEqual("Cancel", page.text(":focus"))
        page.click("Delete")
        self.see(page, "#notice", "Deleted")
        self.assertEqual(("#/groups", 404), (page.value("location.hash"), curl(self.leader, f"/v1/{path}").status))

    def test_an_action_that_ends_late_leaves_the_next_view_alone(self) -> None:
        # A deletion once pulled the user from Keys back to Groups.
        self.create("late", 1)
        self.call("PUT", "groups/late/late", {"offset": 1})
        page = self.page
        for opener, action in (("Reset offsets", "Preview"), ("Delete group", "Delete")):
            self.show("groups/late").click(opener)
            page.value(HOLD_NEXT_CHANGE)
            page.click(action)
            until(lambda: page.value("release !== null"), "the member has responded")
            self.show("keys").value("release()")
            self.assertEqual(("#/keys", ""), (page.value("location.hash"), page.text("dialog")))
        self.assertEqual("Deleted late.", page.text("#notice"))

    def test_shows_and_resets_the_jobs_of_a_share_group(self) -> None:
        self.create("emails", 10)
        self.call("PUT", "groups/mailers", {"configs": {**EARLIEST, "share.record.lock.duration.ms": 600_000}})
        worker = self.enterContext(Worker(lambda: Connection(self.leader.port), "mailers", ["emails"]))
        self.assertEqual(0, worker.acknowledge(worker.join().take(3)[:1], REJECT))
        page = self.show("groups")
        until(lambda: [row[3:] for row in page.rows("Share groups")] == [["1", "7", "2", "1"]], "the jobs are listed")
        self.check_view("share-groups")
        self.show("topics/emails?tab=groups").click("mailers")
        until(lambda: page.rows("Offsets in emails") == [["0", "7", "2", "1", "1", "10"]], "the partition has its jobs")
        self.see(page, "#view .warning", "1 failed job got no dead letter")
        self.see_column("Configs", 1, ["earliest", "600000"])
        self.check_view("share-group")
        worker.close()
        until(lambda: self.get("groups/mailers")["members"] == 0, "the group is empty")
        page.click("Reset offsets")
        page.click("Preview")
        self.see(page, "dialog .warning", "including the finished ones")
        page.click("Reset")
        self.see(page, "#notice", "Reset 1 partition")
        self.see_column("Offsets in emails", 1, ["10"])
        self.call("DELETE", "groups/mailers")

    def test_shows_the_http_workers_and_the_letters_to_redrive(self) -> None:
        self.cluster.ctl("queue", "thumbnails").check_returncode()
        self.produce("thumbnails", 0, {"message": "fails"}, {"message": "runs"})
        worker = HttpWorker(self.leader.address, "thumbnails", "thumbnails")
        self.assertEqual(200, worker.settle("reject", worker.take()))
        running = worker.take()
        self.see(self.show("groups"), "#view", "thumbnails has HTTP workers, with 0 waiting takes and 1 held lock.")
        page = self.show("groups/thumbnails")
        self.see(page, "#view", "Held locks")
        self.see(page, "#view", "To redrive")
        self.assertEqual(200, worker.settle("accept", running))
        self.show("keys")
        for path in ("groups/thumbnails", "topics/thumbnails", "topics/thumbnails.dead"):
            self.call("DELETE", path)

    def test_edits_keys_without_losing_another_change_or_the_flags(self) -> None:
        session = json.loads(self.call("PUT", "session/create", {}))["ID"]
        self.call("PUT", f"kv/jobs/backup?acquire={session}", b"machine 7")
        self.call("PUT", "kv/app/limit", HOSTILE.encode())
        page = self.show("keys")
        self.see_column("Locks", 1, ["machine 7"])
        self.check_view("keys")
        page.click("app/")
        page.click("limit")
        self.see(page, "#view pre", MARKUP)
        self.check_view("key")
        for opener, action in (("Edit", "Save"), ("Delete key", "Delete")):
            page.click(opener)
            self.call("PUT", f"kv/app/limit?flags={2**64 - 1}", f"before {action}\r\n".encode())
            self.see(page, "#view pre", f"before {action}")
            page.click(action)
            self.see(page, "dialog output", "somebody else has changed")
            page.click("Cancel")
        page.click("Edit")
        self.assertRegex(page.value("document.querySelector('dialog textarea').value"), "0d 0a$")
        page.fill(value="", format="text")
        page.fill(value="mine")
        page.click("Save")
        self.see(page, "#view pre", "mine")
        self.assertEqual(2**64 - 1, self.get("kv/app/limit")[0]["Flags"])
        page.click("Delete key")
        page.click("Delete")
        self.see(page, "#view", "There are no keys here")

    def test_creates_and_finds_a_key_whose_name_is_no_plain_path(self) -> None:
        page = self.show("keys")
        page.click("Create key")
        page.fill(key="/etcd/../a b+?#%", value="odd")
        page.click("Create")
        self.see(page, "#view pre", "odd")
        for label in ("Keys", "/", "etcd/", "../", "a b+?#%"):
            page.click(label)
        self.see(page, "#view pre", "odd")

    def test_shows_services_with_their_checks(self) -> None:
        self.call("PUT", "agent/service/register", {"Name": "web", "Port": 80, "Check": {"TTL": "1h"}})
        page = self.show("services")
        self.see_column("Services", 1, ["1 critical "])
        self.check_view("services")
        self.call("PUT", "agent/check/update/service:web", {"Status": "warning", "Output": HOSTILE})
        page.click("web")
        self.see(page, "#view", MARKUP)
        self.see(page, "#view .badge.warn", "warning")
        self.check_view("service")

    def test_shows_hosts_with_their_services(self) -> None:
        self.call("PUT", "hosts/db1", {"Address": "192.0.2.9", "Services": [{"Service": "db", "Port": 5432}]})
        self.addCleanup(self.call, "DELETE", "hosts/db1")
        page = self.show("services")
        page.click("1 host")
        self.see_column("Hosts", 0, ["db1"])
        self.check_view("hosts")
        page.click("db1")
        self.see(page, "#view", "192.0.2.9:5432")
        self.check_view("host")
        page.click("db")
        self.see(page, "#view td.minor", "db1")

    def test_begins_with_the_problems_and_shows_those_of_a_group_and_a_topic(self) -> None:
        self.create("emptied", 100)
        self.call("PUT", "groups/slow/emptied", {"offset": 10})
        self.addCleanup(self.call, "DELETE", "groups/slow")
        page = self.show("topics/emptied?tab=settings")
        page.click("Empty topic")
        page.click("Empty")
        self.see(page, "dialog output", "Type emptied")
        self.assertEqual(100, self.get("topics/emptied")["messages"])
        page.fill(topic="emptied")
        page.click("Empty")
        self.see(page, "#problems", "The group slow has lost 90 messages")
        self.show("")
        self.see(page, "#verdict:not(.good)", "problem")
        self.see(page, "#members", self.get("status")["members"][0]["version"])
        self.assertRegex(page.text("#members td:last-child"), r"\d.[MGT]iB")
        self.check_view("problems")
        page.click("Show the group")
        self.see(page, "h1", "slow")
        self.see(page, "#problems", "--to earliest")

    def test_searches_values_and_headers_shows_own_timestamps_and_sends_a_tombstone(self) -> None:
        self.call("PUT", "topics/haystack", {"configs": {"max.message.bytes": "5000"}})
        self.produce("haystack", 0, {"message": "a red pin", "own_time": "2020-06-15T12:00:00.000Z"},
                     {"message": "hay"}, {"message": "tagged", "headers": [{"name": "h", "value": "red pins"}]})
        page = self.show("topics/haystack")
        page.fill(contains="red pin")
        page.click("Show")
        self.see_matches(["a red pin", "tagged"])
        self.assertRegex(page.rows("Messages")[0][2], "producer: 2020-06-1")
        self.check_view("search")
        page.click("Send a message")
        page.value("document.querySelector('[name=tombstone]').click()")
        page.click("Send")
        self.see(page, "dialog output", "needs a key")
        self.check_view("tombstone")
        page.fill(key="gone")
        page.click("Send")
        self.see(page, "#notice", "offset 3")
        self.assertIsNone(self.get("topics/haystack/messages?offset=3")["message"])
        page.click("Settings")
        configs = dict(row[:2] for row in until(lambda: page.rows("Kafka configs"), "the configs are shown"))
        self.assertEqual(("5000", "CreateTime"), (configs["max.message.bytes"], configs["message.timestamp.type"]))

    def test_lists_leases_with_their_keys(self) -> None:
        lease = str(2**62 + 1)
        for path, body in (("lease/grant", {"ID": lease, "TTL": 600}), ("kv/put", {"key": "bG9jaw==", "lease": lease})):
            self.assertEqual(200, curl(self.leader, f"/v3/{path}", "-d", json.dumps(body)).status)
        self.show("keys")
        self.see_column("Leases", 0, ["4000000000000001"])
        self.see_column("Leases", 2, ["lock"])
        self.check_view("leases")

    @unittest.skipUnless(proxy_test.NGINX, "there is no nginx here: apt-get install nginx-light")
    def test_works_behind_a_proxy_below_a_path(self) -> None:
        self.create("proxied", 1)
        port = proxy_test.start_nginx(self, f"location /bellwether/ {{ proxy_pass http://{self.leader.address}/; "
                                            "proxy_set_header Host $http_host; }")
        self.addCleanup(self.page.open, f"http://{self.leader.address}/")
        self.page.open(f"http://127.0.0.1:{port}/bellwether/")
        for label in ("Topics", "proxied"):
            self.page.click(label)
        self.send(self.page, "through the proxy")
        self.see_column("Messages", 4, ["through the proxy", "0:0"])

    def test_is_used_by_keyboard(self) -> None:
        def tab_to(label: str) -> None:
            until(lambda: page.press(*TAB) or page.text(":focus") == label, f"{label} has the focus")
        self.create("typed", 1)
        page = self.show("")
        for label in ("Topics", "typed", "Send a message"):
            self.see(page, "body:has(#view[aria-busy=false])", label)
            tab_to(label)
            page.press(*ENTER)
        page.press(*ESCAPE)
        self.produce("typed", 0, {"message": "causes a refresh"})
        self.see(page, ".facts dd", "2")
        self.assertEqual("Send a message", page.text(":focus"))
        page.press(*ENTER)
        page.type("by keyboard")
        tab_to("Send")
        page.press(*ENTER)
        self.see(page, "#messages", "by keyboard")
        tab_to("2")
        page.press(*ENTER)
        self.see(page, ".details", "by keyboard")

    def test_shows_what_an_open_transaction_holds_back_and_aborts_it(self) -> None:
        self.create("held", 2)
        with Connection(self.leader.port) as kafka:
            self.assertEqual(0, Transactor(kafka, MARKUP).produce("held", [b"never"], (0,)))
        self.produce("held", 0, {"message": "later"})
        self.see(self.show("topics/held?tab=partitions"), "#view", "held at 2")
        page = self.show("transactions")
        self.see_column("Transactions", 1, ["held/0 from 2"])
        self.check_view("transactions")
        page.click(f"Abort {MARKUP}")
        page.click("Abort")
        self.see(page, "#transactions", "No transaction is open.")
        until(lambda: f"rolled back the transaction {MARKUP}" in self.leader.said(), "the abort is audited")
        self.show("topics/held")
        self.see_column("Messages", 4, ["later", "0:1", "0:0"])
