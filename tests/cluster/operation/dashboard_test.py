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
from harness import browser
from harness.curl import curl
from harness.waiting import TimedOut, until

ENTER, TAB, ESCAPE = ("Enter", 13, "\r"), ("Tab", 9), ("Escape", 27)
HOSTILE = "<img src=x onerror=\"document.title='taken'\"><script>document.title='taken'</script>\x1b[31m\u202e"
PHONE = {"width": 390, "height": 844}

# What a page can send without asking first, and then what it can read.
ATTACKS = """(async () => {
  const node = %s, body = "from elsewhere";
  const send = (path, how) => fetch(node + path, { method: "POST", mode: "no-cors", body, ...how }).catch(() => null);
  await send("/v1/messages");
  await send("/api/v1/log", { referrerPolicy: "no-referrer" });
  await send("/v1/producers", { body: null });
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
        # The previous test's page keeps sending requests until it is left.
        self.page.open("about:blank")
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

    def send(self, page, message, **fields):
        page.click("Send a message")
        page.fill(value=message, **fields)
        page.click("Send")

    def check_width(self, page):
        """Nothing sticks out of a phone's screen."""
        page.look(**PHONE)
        until(lambda: page.value("innerWidth") == PHONE["width"], "it is as narrow as a phone")
        until(lambda: page.value("document.documentElement.scrollWidth") <= PHONE["width"], "the page fits a phone")
        page.look()

    def append_by_curl(self, node, message):
        self.assertEqual(200, curl(node, "/v1/messages", "-d", message).status)


class Dashboard(InBrowser):
    def test_shows_messages_and_the_next_master(self):
        leader, (follower, other) = self.leader, self.followers
        for number in range(20):
            self.append_by_curl(follower, f"message {number} of the first twenty")
        page = self.open(follower)
        self.see(page, "#verdict-title", f"Member {leader.id} leads, all 3 members answer")
        self.see(page, "#picture-legend", f"member {follower.id}")
        self.assertEqual("true", page.value("document.querySelector('#picture svg').getAttribute('role') == 'img' ? 'true' : ''"))
        self.check_width(page)
        self.assertEqual([], page.complaints)
        self.picture(page, "healthy")
        page.click("messages")
        self.see(page, "#messages", "message 19 of the first twenty")
        self.send(page, "typed into the page")
        self.see(page, "#messages", "typed into the page")
        page.click("Cluster")
        leader.kill()
        second = self.cluster.wait_for_leader()
        self.see(page, "#verdict-title", f"Member {second.id} leads; member {leader.id} does not answer")
        self.assertNotIn("bellwether-node", page.text("#verdict-help"))
        self.see(page, "#members", "no, for")
        self.see(page, "#history", f"member {second.id} leads")
        self.see(page, "#history", "without a leader")
        self.picture(page, "master-killed")
        other.kill()
        self.see(page, "#verdict-title", "There is no leader")
        self.see(page, "#verdict-detail", "no majority")
        page.click("messages")
        self.see(page, "#messages", "typed into the page")
        self.send(page, "nobody takes this")
        until(lambda: page.text("dialog output"), "the dialog shows the refusal")
        self.assertEqual("nobody takes this", page.value("document.querySelector('dialog textarea').value"))
        page.click("Cancel")
        page.click("Cluster")
        self.picture(page, "majority-lost")
        follower.kill()
        self.see(page, "#verdict-title", f"Member {follower.id}, which this page asks, does not answer")
        self.see(page, "#verdict-changes", f"member {leader.id} at {leader.address}")
        until(lambda: page.value("document.querySelectorAll('#members .wrong').length") == 3, "the table says that none answers")
        self.picture(page, "member-gone")
        follower.start()
        self.see(page, "#verdict-title", "There is no leader")
        for node in (leader, other):
            node.start()
        self.assertEqual([], [complaint for complaint in page.complaints if not complaint.startswith("network:")])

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
        page.click("messages")
        self.send(page, "from the page itself")
        self.see(page, "#messages", "from the page itself")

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
