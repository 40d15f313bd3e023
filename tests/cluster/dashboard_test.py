"""The dashboard in a real browser. BELLWETHER_SCREENSHOTS=DIR keeps pictures of what was seen there."""
import http.server
import json
import os
import pathlib
import re
import threading
import time
import unittest

from case import SharedClusterTest, thorough
from harness import browser, packets
from harness.curl import curl
from harness.waiting import TimedOut, until

ENTER, TAB = ("Enter", 13, "\r"), ("Tab", 9)
HOSTILE = "<img src=x onerror=\"document.title='taken'\"><script>document.title='taken'</script>\x1b[31m\u202e"
PHONE = {"width": 390, "height": 844}

# What a page can send without asking first, and then what it can read.
ATTACKS = """(async () => {
  const node = %s, body = "from elsewhere";
  const send = (path, how) => fetch(node + path, { method: "POST", mode: "no-cors", body, ...how }).catch(() => null);
  await send("/v1/messages");
  await send("/api/v1/log", { referrerPolicy: "no-referrer" });
  await send("/v1/producers");
  navigator.sendBeacon(node + "/v1/messages", body);
  for (const policy of ["", "no-referrer"]) {
    const frame = document.createElement("iframe");
    const form = document.createElement("form");
    Object.assign(frame, { name: "f" + policy, referrerPolicy: policy });
    Object.assign(form, { method: "post", enctype: "text/plain", action: node + "/v1/messages", target: frame.name });
    form.append(Object.assign(document.createElement("input"), { name: "from", value: "elsewhere" }));
    document.body.append(frame, form);
    const answered = new Promise((resolve) => { frame.onload = resolve; });
    form.submit();
    await answered;
  }
  const asked = ["/v1/messages", "/v1/status", "/metrics"].map((path) =>
    fetch(node + path).then((answer) => answer.text(), () => "nothing"));
  return Promise.all(asked);
})()"""


class Elsewhere(http.server.BaseHTTPRequestHandler):
    """Somebody else's page."""

    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<!doctype html><title>elsewhere</title><link rel=icon href=data:,><body>")

    def log_message(self, *_):
        pass


class InBrowser(SharedClusterTest):
    """One browser, with one page, for all of them."""

    @classmethod
    def setUpClass(cls):
        if browser.find() is None:
            raise unittest.SkipTest("no Chromium is installed (Debian: chromium)")
        super().setUpClass()
        program = browser.Browser(cls.cluster.directory)
        cls.addClassCleanup(program.close)
        cls.page = program.page()
        cls.folder = os.environ.get("BELLWETHER_SCREENSHOTS")

    def open(self, node):
        self.page.complaints.clear()
        self.page.look()
        self.page.open(f"http://{node.address}/")
        return self.page

    def see(self, page, selector, words):
        try:
            until(lambda: words in page.text(selector), f"{selector} says: {words}")
        except TimedOut as error:
            raise TimedOut(f"{error}; it says: {page.text(selector)!r}") from None

    def picture(self, page, name):
        if self.folder:
            for kind, look in {"light": {}, "dark": {"dark": True}, "phone": PHONE, "phone-dark": {**PHONE, "dark": True}}.items():
                page.look(**look)
                time.sleep(1.2)  # for the picture alone: until it is drawn at that width
                page.screenshot(pathlib.Path(self.folder) / f"{name}-{kind}.png")
            page.look()

    def append(self, page, message):
        page.value("document.getElementById('append-text').focus()")
        page.type(message)
        page.press(*ENTER)

    def check_width(self, page):
        """Nothing sticks out of a phone's screen."""
        page.look(**PHONE)
        until(lambda: page.value("innerWidth") == PHONE["width"], "it is as narrow as a phone")
        until(lambda: page.value("document.documentElement.scrollWidth") <= PHONE["width"], "the page fits a phone")
        page.look()

    def append_by_curl(self, node, message):
        self.assertEqual(200, curl(node, "/v1/messages", "-d", message).status)


class Dashboard(InBrowser):
    def test_shows_services_locks_and_keys(self):
        node = self.followers[0]

        def put(path, body):
            answer = curl(node, path, "-X", "PUT", "--data", body)
            self.assertEqual(200, answer.status)
            return answer.body.decode()
        page = self.open(node)
        self.see(page, "#verdict-title", "leads")
        self.assertTrue(page.value("document.getElementById('store').hidden"))
        session = json.loads(put("/v1/session/create", "{}"))["ID"]
        self.assertEqual("true", put(f"/v1/kv/jobs/backup?acquire={session}", "machine 7"))
        put("/v1/kv/app/limit", HOSTILE)
        put("/v1/agent/service/register", json.dumps({"Name": "web", "Port": 80, "Check": {"TTL": "1h"}}))
        self.see(page, "#locks", "machine 7")
        self.see(page, "#services", "critical")
        self.see(page, "#keys", "app/")
        page.value("[...document.querySelectorAll('#keys button')].find(one => one.textContent == 'app/').click()")
        self.see(page, "#keys", "limit")
        page.value("document.querySelector('#keys button').click()")
        self.see(page, "#key-value", "<img src=x onerror=")
        self.assertEqual(0, page.value("document.querySelectorAll('#store img, #store script').length"))
        self.assertNotIn("taken", page.value("document.title"))
        self.check_width(page)
        self.assertEqual([], page.complaints)
        self.picture(page, "store")

    def test_shows_logs_and_their_readers(self):
        def ctl(*arguments, stdin=None):
            done = self.cluster.ctl(*arguments, stdin=stdin)
            self.assertEqual(0, done.returncode, done.stderr)

        def row(table, name):
            rows = page.value(f"[...document.querySelectorAll('#{table} tr')]"
                              ".map(row => [...row.cells].map(cell => cell.textContent))")
            return next((cells[1:] for cells in rows if cells[0].startswith(name)), None)
        page = self.open(self.followers[0])
        self.see(page, "#logs", "messages")
        self.assertTrue(page.value("document.getElementById('logs-card').hidden"))
        ctl("log", "orders", "--parts", "2")
        ctl("append", "--log", "orders", stdin=b"order\n" * 1200)
        until(lambda: (row("logs", "orders") or [])[:2] == ["2", "1,200"], "the log is shown")
        for reader, limit in (("billing", "200"), (HOSTILE, "1199")):
            ctl("tail", "--log", "orders", "--reader", reader, "--limit", limit)
        until(lambda: row("readers", "billing") == ["orders", "0", "1,000"], "the reader is shown")
        until(lambda: row("readers", '<img src=x onerror="document') == ["orders", "0", "1"], "its name stays text")
        self.assertEqual(0, page.value("document.querySelectorAll('#logs-card img, #logs-card script').length"))

        def has_rate():
            ctl("append", "--log", "orders", "more")
            return row("logs", "orders")[2] not in ("0", "–")
        until(has_rate, "the log has a rate")
        self.check_width(page)
        self.assertEqual([], page.complaints)
        self.picture(page, "logs")

    def test_shows_messages_and_the_next_master(self):
        leader, (follower, other) = self.leader, self.followers
        for number in range(20):
            self.append_by_curl(follower, f"message {number} of the first twenty")
        page = self.open(follower)
        self.see(page, "#verdict-title", f"Member {leader.id} leads, all 3 members answer")
        self.see(page, "#tail", "message 19 of the first twenty")
        self.append(page, "typed into the page")
        self.see(page, "#append-answer", f"Stored at offset {self.begin + 20}")
        self.see(page, "#tail", "typed into the page")
        self.append(page, HOSTILE)
        self.see(page, "#append-answer", f"Stored at offset {self.begin + 21}")
        self.see(page, "#tail", "<img src=x onerror=")
        self.assertEqual([0, 0], page.value("['#tail img', '#tail script'].map(what => document.querySelectorAll(what).length)"))
        self.assertNotIn("taken", page.value("document.title"))
        self.assertNotIn("\u202e", page.text("#tail"))
        page.value("document.getElementById('tail-filter').focus()")
        page.type("TYPED")
        until(lambda: page.value("document.querySelectorAll('#tail .row').length") == 1, "the filter leaves one")
        page.value("let f = document.getElementById('tail-filter'); f.value = ''; f.dispatchEvent(new Event('input'))")
        self.assertEqual("true", page.value("document.querySelector('#picture svg').getAttribute('role') == 'img' ? 'true' : ''"))
        self.check_width(page)
        self.assertEqual([], page.complaints)
        self.picture(page, "healthy")
        leader.kill()
        second = self.cluster.wait_for_leader()
        self.see(page, "#verdict-title", f"Member {second.id} leads; member {leader.id} does not answer")
        self.see(page, "#verdict-help", f"bellwether-node --myport {leader.port}")
        self.see(page, "#members", "no, for")
        self.see(page, "#history", f"member {second.id} leads")
        self.see(page, "#history", "without a leader")
        self.picture(page, "master-killed")
        other.kill()
        self.see(page, "#verdict-title", "Nobody leads")
        self.see(page, "#verdict-detail", "no majority")
        self.append(page, "nobody takes this")
        self.see(page, "#append-answer", "Not stored")
        self.assertEqual("nobody takes this", page.value("document.getElementById('append-text').value"))
        self.picture(page, "majority-lost")
        follower.kill()
        self.see(page, "#verdict-title", f"Member {follower.id}, which this page asks, does not answer")
        self.see(page, "#verdict-changes", f"member {leader.id} at {leader.address}")
        self.see(page, "#verdict-help", f"bellwether-node --myport {follower.port}")
        until(lambda: page.value("document.querySelectorAll('#members .wrong').length") == 3, "the table says that none answers")
        self.picture(page, "member-gone")
        follower.start()
        self.see(page, "#verdict-title", "Nobody leads")
        for node in (leader, other):
            node.start()

    def test_goes_to_another_place_of_the_log_and_back(self):
        texts = [f"message {number}." for number in range(250)]
        self.leader.ask({"type": "append", "count": len(texts)}, packets.pack(text.encode() for text in texts))
        page = self.open(self.leader)
        self.see(page, "#tail", "message 249.")

        def go(place):
            page.value(f"document.getElementById('tail-place').value = {json.dumps(place)}")
            page.value("document.getElementById('tail-place').focus()")
            page.press(*ENTER)
        go(f"{self.begin + 20:,}")
        self.see(page, "#tail-state", f"Messages {self.begin + 20:,} to {self.begin + 119:,}.")
        self.assertNotIn("message 249.", page.text("#tail"))
        self.append(page, "while looking elsewhere")
        self.see(page, "#append-answer", "Stored")
        self.picture(page, "another-place")
        page.value("document.getElementById('tail-later').click()")
        self.see(page, "#tail-state", f"Messages {self.begin + 120:,} to {self.begin + 219:,}.")
        page.value("document.getElementById('tail-earlier').click()")
        self.see(page, "#tail-state", f"Messages {self.begin + 20:,} to {self.begin + 119:,}.")
        go("1h")
        self.see(page, "#tail-state", "Messages 0 to ")
        go("yesterday")
        self.see(page, "#tail-state", "since has to be a time")
        go("-2")
        self.see(page, "#tail-state", f"Messages {self.begin + 249:,} to {self.begin + 250:,}.")
        page.value("document.getElementById('tail-newest').click()")
        self.see(page, "#tail", "while looking elsewhere")
        page.value("document.getElementById('tail-filter').focus()")
        page.type("message 24")
        self.see(page, "#tail-state", "contain it; others are not searched.")
        self.check_width(page)
        self.assertEqual([], [complaint for complaint in page.complaints if "status of 400" not in complaint])

    def test_is_used_by_keyboard(self):
        page = self.open(self.leader)
        self.see(page, "#verdict-title", "leads")
        visited = []
        for _ in range(20):
            page.press(*TAB)
            visited.append(page.value("document.activeElement.id || document.activeElement.className || document.activeElement.type"))
            if "append-text" in visited:
                break
        for name in ("skip", "tail-filter", "tail-pause", "tail", "append-text"):
            self.assertIn(name, visited)
        page.type("by keyboard")
        page.press(*ENTER)
        self.see(page, "#append-answer", f"Stored at offset {self.begin}")
        unnamed = page.value("[...document.querySelectorAll('input, textarea, button, a')].filter(e => !(e.innerText || "
                             "e.getAttribute('aria-label') || (e.labels && e.labels.length))).length")
        self.assertEqual(0, unnamed)

    def test_lets_no_page_from_elsewhere_in(self):
        node = self.leader
        self.append_by_curl(node, "a secret")

        def refused():
            told = re.search(rb'bellwether_requests_refused_total{protocol="http",reason="refused"} (\d+)', curl(node, "/metrics").body)
            return int(told[1])
        refused_before = refused()
        elsewhere = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Elsewhere)
        threading.Thread(target=elsewhere.serve_forever, daemon=True).start()
        self.addCleanup(elsewhere.server_close)
        self.addCleanup(elsewhere.shutdown)
        page = self.open(node)
        self.see(page, "#verdict-title", "leads")
        for host in ("localhost", "127.0.0.1"):  # another site, and the same one at another port
            page.open(f"http://{host}:{elsewhere.server_port}/")
            self.assertEqual(["nothing"] * 3, page.value(ATTACKS % json.dumps(f"http://{node.address}")), host)
        until(lambda: refused() == refused_before + 2 * (6 + 3), "all of them were refused")
        page.open(f"http://{browser.REBOUND}:{node.port}/")
        self.assertIn(f"no member goes by the name {browser.REBOUND}", page.text("body"))
        self.assertEqual([403, 403], page.value("Promise.all([fetch('/v1/messages'), fetch('/v1/messages', "
                                                "{method: 'POST', body: 'x'})].map(p => p.then(a => a.status)))"))
        self.assertEqual(self.begin + 1, node.status()["next_offset"])
        page.open(f"http://localhost:{elsewhere.server_port}/")
        page.value(f"document.body.innerHTML = '<a href=\"http://{node.address}/\">there</a>'; document.querySelector('a').click()")
        self.see(page, "#verdict-title", "leads")  # a link may lead here
        self.append(page, "from the page itself")
        self.see(page, "#append-answer", f"Stored at offset {self.begin + 1}")

    def test_is_kept_to_itself_by_its_headers(self):
        node = self.leader
        for path, kind in {"/": "text/html", "/dashboard/main.js": "text/javascript", "/dashboard/style.css": "text/css"}.items():
            reply = curl(node, path)
            self.assertEqual(200, reply.status)
            self.assertTrue(reply.headers["content-type"].startswith(kind))
            policy = reply.headers["content-security-policy"]
            self.assertIn("default-src 'none'", policy)
            self.assertNotIn("unsafe", policy)
            self.assertEqual("nosniff", reply.headers["x-content-type-options"])
            self.assertNotIn(b"//cdn", reply.body)
        self.assertEqual(404, curl(node, "/dashboard/nothing.js").status)
        self.assertEqual(404, curl(node, "/dashboard/../main.js", "--path-as-is").status)


@thorough("starts seven nodes")
class DashboardOfFewAndMany(InBrowser):
    size = 1

    def test_is_sound_with_one_member_and_with_seven(self):
        node, = self.cluster.nodes
        page = self.open(node)
        self.see(page, "#verdict-title", "Member 1 leads, the only member")
        self.see(page, "#verdict-detail", "on one disk")
        self.picture(page, "one-member")
        for number in range(6):
            self.cluster.add_node(*(["--priority", "3"] if number == 2 else []))
        self.see(page, "#verdict-title", "all 7 members answer")
        self.assertEqual(7, page.value("document.querySelectorAll('#members tr').length"))
        self.check_width(page)
        self.picture(page, "seven-members")
        self.cluster.nodes[4].kill()
        self.see(page, "#verdict-title", "does not answer")
        self.picture(page, "seven-members-one-gone")
        self.assertEqual([], page.complaints)
