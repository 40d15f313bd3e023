"""The dashboard's pages of keys in a real browser, and pages whose subject is deleted elsewhere."""
import json
from typing import Any

from dashboard_pages import PageTest
from full_store import b64
from harness.curl import curl

FIELDS = "['textarea', 'select'].map(name => document.querySelector(`dialog ${name}`).value)"


class DashboardKeys(PageTest):
    size = 1

    def etcd(self, path: str, **fields: Any) -> Any:
        return json.loads(self.call("POST", f"/v3/{path}", fields))

    def value_of(self, key: bytes) -> str | None:
        found = self.etcd("kv/range", key=b64(key)).get("kvs")
        return str(found[0]["value"]) if found else None

    def test_lists_the_locks_of_etcd_and_warns_before_deleting_one(self) -> None:
        # The holder has the greater lease, so the order of the keys does not tell it.
        for lease in (0xb2, 0xa1):
            self.etcd("lease/grant", ID=lease, TTL=600)
        self.etcd("lock/lock", name=b64(b"nightly"), lease=0xb2)
        self.etcd("kv/put", key=b64(b"nightly/a1"), lease=0xa1)
        self.etcd("kv/put", key=b64(b"presence"), lease=0xa1)
        page = self.show(self.leader, "keys")
        self.see_rows("Locks", ["nightly/b2", "etcd lease 00000000000000b2, with 1 client waiting"])
        self.check_page("locks")
        page.click("presence")
        self.see(page, "#view .warning", "deleted when the lease 00000000000000a1 expires")
        page.click("Edit")
        page.click("Save")
        self.see(page, "#notice", "Saved")
        self.assertEqual(str(0xa1), self.etcd("kv/range", key=b64(b"presence"))["kvs"][0].get("lease"))
        page.click("Keys")
        page.click("nightly/b2")
        self.see(page, "#view .warning", "the lease 00000000000000b2 holds the etcd lock nightly")
        page.click("Delete key")
        self.see(page, "dialog", "This also takes the lock from its holder")
        self.check_page("delete-lock")

    def test_changing_the_format_converts_the_field_or_refuses(self) -> None:
        self.call("PUT", "/v1/kv/lines", b"a\r\nb\r\n")
        page = self.show(self.leader, "keys/lines")
        page.click("Edit")
        page.fill(format="text")
        self.see(page, "dialog output", "The value stays hex")
        self.assertEqual(["61 0d 0a 62 0d 0a", "hex"], page.value(FIELDS))
        self.check_page("edit-key")
        page.click("Save")
        self.see(page, "#notice", "Saved")
        self.assertEqual(b64(b"a\r\nb\r\n"), self.value_of(b"lines"))
        page.click("Edit")
        page.fill(value="e2 82 ac 0a", format="text")
        self.assertEqual(["€\n", "text"], page.value(FIELDS))
        page.fill(format="hex")
        self.assertEqual(["e2 82 ac 0a", "hex"], page.value(FIELDS))

    def test_a_deleted_key_topic_or_group_loses_its_content_and_buttons_until_it_is_back(self) -> None:
        self.call("PUT", "/v1/topics/stays")
        for view, create, body, remove, content in (
                ("keys/gone", "kv/gone", b"old", "kv/gone", "Revision"),
                ("groups/gone", "groups/gone/stays", {"offset": 0}, "groups/gone", "Last commit"),
                ("topics/gone", "topics/gone", b"", "topics/gone", "Retention")):
            self.call("PUT", f"/v1/{create}", body)
            page = self.show(self.leader, view)
            self.see(page, "#view", content)
            self.call("DELETE", f"/v1/{remove}")
            self.see(page, "#problem", "gone")
            self.assertEqual(([], page.text("h1")), (self.buttons(), page.text("#view").strip()))
            self.call("PUT", f"/v1/{create}", body)
            self.see(page, "#view", content)
        page.click("Send a message")
        page.fill(value="late")
        self.call("DELETE", "/v1/topics/gone")
        self.see(page, "#problem", "gone")
        page.click("Send")
        self.see(page, "dialog output", "Nothing was changed")
        self.assertEqual(404, curl(self.leader, "/v1/topics/gone").status)
        page.click("Cancel")
        self.check_page("deleted-topic")

    def test_opens_edits_and_deletes_keys_of_any_name_below_a_path(self) -> None:
        names = {b"\xff\xe2\x82\xac/\xc3": ("\\xff€/", "\\xc3"), b"..": ("..",), b"a/../b": ("a/", "../", "b"),
                 b"c//%41": ("c/", "/", "%41"), b"50%25 a+b": ("50%25 a+b",), b"/d+&e": ("/", "d+&e")}
        for key in (*names, b"b"):
            self.etcd("kv/put", key=b64(key), value=b64(b"old"))
        page = self.show_below_a_path(self.leader, "keys")
        for key, labels in names.items():
            page.go("#/keys")
            for label in labels:
                page.click(label)
            page.reload()
            page.click("Edit")
            page.fill(value="new")
            page.click("Save")
            self.see(page, "#view pre", "new")
            self.assertEqual(b64(b"new"), self.value_of(key))
            page.click("Delete key")
            page.click("Delete")
            self.see(page, "#notice", "Deleted")
            self.assertIsNone(self.value_of(key))
        self.assertEqual(b64(b"old"), self.value_of(b"b"))
        page.go("#/groups/..")
        self.see(page, "#problem", 'A browser cannot request the name ".."')

    def test_shows_a_key_through_a_proxy_that_allows_only_reading(self) -> None:
        self.call("PUT", "/v1/kv/colour", b"blue")
        page = self.show_below_a_path(self.leader, "keys/colour", "limit_except GET { deny all; }")
        self.see(page, "#view pre", "blue")

    def test_large_text_does_not_break_the_brand(self) -> None:
        page = self.open(self.leader)
        page.value("document.querySelector('.brand').style.fontSize = '48px'")
        self.assertEqual(1, page.value("""(() => {
          const range = new Range();
          range.selectNode(document.querySelector('.brand').lastChild);
          return range.getClientRects().length;
        })()"""))
