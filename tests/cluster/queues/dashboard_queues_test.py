"""A queue's page in a real browser, at a follower: the leader's figures, the jobs, pause and redrive."""
import json
import re
import ssl
import subprocess
import urllib.error
import urllib.request
from typing import Any
from urllib.parse import quote

from case import OLD_PROGRAMS, ClusterTest, with_older_release
from closed import Access
from dashboard_pages import MARKUP, NARROW, PageTest
from dashboard_test import ENTER, HOSTILE
from harness import processes
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from http_worker import HttpWorker
from secret_test import environment_without_login

HOUR_MS = 3_600_000


def call_with_token(access: Access, node: Node, token: str, method: str, path: str, body: Any = None) -> Any:
    """Returns the JSON of the response, or the status of an error."""
    request = urllib.request.Request(f"https://{node.address}/v1/{path}", body and json.dumps(body).encode(),
                                     {"Authorization": f"Bearer {token}"}, method=method)
    tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=access.authority))
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({}), tls).open(request, timeout=60) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        with error:
            return error.code


class DashboardQueues(PageTest):
    size = 2

    def queue(self, name: str, *jobs: str) -> HttpWorker:
        self.cluster.ctl("queue", name, "--timers", "--config", f"share.record.lock.duration.ms={HOUR_MS}",
                         "--config", f"share.retry.backoff.ms={HOUR_MS}").check_returncode()
        self.call("POST", f"/v1/topics/{name}/messages?lines", "\n".join(jobs).encode())
        return HttpWorker(self.leader.address, name, name)

    def fail_job(self, worker: HttpWorker, reason: str) -> None:
        [job] = worker.take()
        self.assertEqual(200, worker.post(f"reject?receipt={job['receipt']}&reason={quote(reason)}"))

    def messages(self, topic: str) -> list[str]:
        return [json.loads(line)["message"] for line in self.call("GET", f"/v1/topics/{topic}/messages").splitlines()]

    def test_a_follower_shows_the_workers_jobs_ages_and_timers_that_only_the_leader_knows(self) -> None:
        worker = self.queue("mail", HOSTILE, "bounces", "retries", "runs", "runs too", "waits")
        self.fail_job(worker, HOSTILE)
        self.fail_job(worker, "no such mailbox")
        self.assertEqual(200, worker.settle("release", worker.take()))
        worker.take()
        worker.take()
        self.call("POST", "/v1/topics/mail/timers?delay=1h&lines", b"a\nb\nc")
        page = self.show(self.followers[0], "groups?filter=mail")
        self.expect(lambda: [row[1:] for row in page.rows("Share groups")], [["active", "mail", "HTTP", "2", "2", "2"]])
        self.check_page("queues")
        page.look(**NARROW)
        self.expect(lambda: page.value("[...document.querySelectorAll('#view .scroll')]"
                                       ".every(table => table.scrollWidth <= table.clientWidth)"), True)
        self.assertIn("active", page.text("#view td"))
        page.click("mail")
        self.see_facts({"Running": "2", "Workers": "HTTP", "Held locks": "2", "Pending timers": "3", "To redrive": "2"})
        self.see_rows("Unfinished jobs", ["mail 0:2", "retrying", "2"], ["mail 0:3", "running", "1"],
                      ["mail 0:4", "running", "1"])
        self.expect(lambda: [row[0] for row in page.rows("Failed jobs")], ["mail 0:1", "mail 0:0"])
        newer, older = page.rows("Failed jobs")
        self.assertEqual(["no such mailbox", "1", "bounces"], [newer[1], newer[2], newer[4]])
        self.assertTrue(older[1].startswith(MARKUP) and older[4].startswith(MARKUP), older)
        until(lambda: re.search(r"Oldest job\s+(under )?\d", page.text(".facts")), "the oldest job has an age")
        self.assertNotIn("Delete group", self.buttons())
        self.check_page("queue")
        page.click("mail 0:3")
        self.see(page, ".details", "runs")

    def test_pauses_and_resumes_after_asking(self) -> None:
        worker = self.queue("paused", "job")
        page = self.show(self.followers[0], "groups/paused")
        page.click("Pause queue")
        page.click("Cancel")
        self.assertNotIn("paused", json.loads(self.call("GET", "/v1/groups/paused")))
        page.click("Pause queue")
        page.click("Pause")
        self.see(page, "#view .warning", "This queue is paused")
        self.assertEqual([], worker.take(wait="0"))
        self.check_page("queue-paused")
        page.click("Resume queue")
        page.click("Resume")
        self.see(page, "#notice", "Resumed paused")
        self.assertEqual("job", worker.take()[0]["message"])

    def test_redrives_by_the_rules_of_the_command_below_a_path(self) -> None:
        worker = self.queue("pay", "a", "b", "c")
        for _ in range(3):
            self.fail_job(worker, "declined")
        page = self.show_below_a_path(self.followers[0], "groups/pay")
        self.see_facts({"To redrive": "3"})
        page.click("Redrive jobs")
        page.fill(limit="1")
        page.click("Preview")
        self.see(page, "dialog + dialog", "Redrive 1 job of pay?")
        self.call("POST", "/v1/groups/pay.redrive/pay.dead/claim?holder=7&for=60s")
        page.click("Redrive")
        self.see(page, "dialog + dialog output", "another redrive of this group is running")
        self.call("POST", "/v1/groups/pay.redrive/pay.dead/claim?holder=7&for=0")
        page.click("Redrive")
        self.see(page, "#notice", "Redrove 1 job of pay.")
        self.see_rows("Failed jobs", ["pay 0:2"], ["pay 0:1"])

        self.call("PUT", "/v1/groups/audit/pay", {"offset": 0})
        page.click("Redrive jobs")
        page.click("Preview")
        self.see(page, "dialog .warning", "Other groups read pay, and get these jobs too: audit")
        page.click("Redrive")
        self.assertEqual(409, curl(self.followers[0], "/v1/redrives/pay", "-X", "POST").status)
        self.assertEqual(list("abca"), self.messages("pay"))
        self.check_page("redrive")
        page.use("control.name === 'force'", "control.click()")
        page.click("Redrive")
        self.see(page, "#notice", "Redrove 2 jobs of pay.")
        self.see_rows("Failed jobs")
        # The command goes on where the page has stopped, and the page has given up its claim.
        done = self.cluster.ctl("redrive", "pay")
        self.assertEqual((b"redrove 0 jobs of pay\n", b""), (done.stdout, done.stderr))
        self.assertEqual(list("abcabc"), self.messages("pay"))


class DashboardWithTokens(PageTest):
    size = 2
    access: Access

    @classmethod
    def setUpClass(cls) -> None:
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        super().setUpClass()
        cls.page.call("Security.setIgnoreCertificateErrors", ignore=True)

    def request(self, method: str, path: str, body: Any = None) -> Any:
        response = call_with_token(self.access, self.leader, self.access.token("anna", "all"), method, path, body)
        self.assertIsNot(type(response), int, (path, response))
        return response

    def log_in(self, token: str, view: str = "") -> None:
        self.page.open(f"https://{self.followers[0].address}/dashboard/icon.svg")
        self.page.value("sessionStorage.clear()")
        self.page.open(f"https://{self.followers[0].address}/#/{view}")
        self.type_token(token)

    def type_token(self, token: str) -> None:
        self.page.use("control.id === 'login-token'", "control.focus()")
        self.page.type(token)
        self.page.press(*ENTER)

    def test_the_leaders_figures_and_the_buttons_follow_the_token(self) -> None:
        for topic in ("orders", "hidden"):
            self.request("POST", f"topics/{topic}/messages", "job")
            self.request("POST", f"groups/packing/{topic}/take?wait=30s")
            self.request("PUT", f"groups/billing/{topic}", {"offset": 0})
        token = self.access.token("team", "read=orders", "until=2099-01-01")
        self.log_in(token, "groups/packing")
        self.see_facts({"Running": "1", "Workers": "HTTP"})
        self.assertNotIn("hidden", self.page.text("#view"))
        self.assertEqual(["Reset offsets"], self.buttons())
        self.page.go("#/groups/billing")
        self.see(self.page, "#view", "Last commit")
        self.assertEqual(["Reset offsets"], self.buttons())
        for node in self.cluster.nodes:
            self.assertEqual(403, call_with_token(self.access, node, token, "GET", "groups?leader&permissions=all"))
        self.log_in(self.access.token("anna", "all"), "groups/packing")
        self.see_facts({"Running": "2"})
        self.assertIn("Pause queue", self.buttons())

    def test_a_refused_redrive_keeps_its_letter_for_an_operator_behind_the_proxy_command(self) -> None:
        self.cluster.ctl("queue", "pay").check_returncode()
        self.request("POST", "topics/pay/messages", "job")
        job = self.request("POST", "groups/pay/pay/take?wait=30s")
        self.request("POST", f"groups/pay/pay/reject?receipt={job['receipt']}")
        reader = self.access.token("team", "read")
        self.log_in(reader, "groups/pay")
        self.see_rows("Failed jobs", ["pay 0:0"])
        self.assertNotIn("Redrive jobs", self.buttons())
        self.assertEqual(403, call_with_token(self.access, self.leader, reader, "POST", "redrives/pay"))

        proxy = processes.start([self.cluster.program("bellwetherctl"), "proxy", "--port", "0", "--clusterip",
                                 self.followers[0].address, "--token", self.access.token_file("anna", "all")],
                                stdout=subprocess.PIPE, text=True, env=environment_without_login())
        self.addCleanup(processes.kill, proxy)
        self.addCleanup(self.page.open, "about:blank")
        self.page.open(re.findall(r"http://[\d.:]+", proxy.stdout.readline())[0] + "/#/groups/pay")
        self.see_facts({"Running": "0"})
        for label in ("Redrive jobs", "Preview", "Redrive"):
            self.page.click(label)
        self.see(self.page, "#notice", "Redrove 1 job of pay.")

    def test_says_that_the_token_may_not_read_a_prefix(self) -> None:
        self.request("PUT", "kv/other/key", "value")
        self.log_in(self.access.token("app", "get=app/"), "keys?prefix=other/")
        self.see(self.page, "#problem", "This token may not read the keys under other/")
        self.assertNotIn("There are no keys here", self.page.text("#view"))
        self.page.click("Keys")
        self.see(self.page, "#view", "may read only the prefixes that are listed")
        self.page.click("app/")
        self.see(self.page, "#view", "There are no keys here")

    def test_a_pasted_token_with_foreign_characters_is_malformed_and_no_outage(self) -> None:
        token = self.access.token("anna", "all")
        for pasted, character in ((f"“{token}”", "U+201C"), (f"{token}\u200b", "U+200B")):
            self.log_in(pasted)
            self.see(self.page, "#login-answer", f"The token is malformed: it has the character {character}")
            self.page.reload()
            self.see(self.page, "#verdict", "requires authentication")
        self.check_page("malformed-token")
        self.type_token(token)
        self.see(self.page, "#sections", "Topics")


@with_older_release
class LeaderViewInAnUpgrade(ClusterTest):
    def test_a_token_gets_the_filtered_response_of_a_leader_of_either_release(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        new, self.cluster.programs = self.cluster.programs, OLD_PROGRAMS
        upgraded, old = self.cluster.start(2)
        self.cluster.programs = new
        upgraded.stop()
        upgraded.start()
        self.cluster.wait_until_whole(2)
        anna, team = access.token("anna", "all"), access.token("team", "read=orders")
        for leader, follower in ((old, upgraded), (upgraded, old)):
            self.move_leader(leader)
            group = f"groups/under-{leader.name}"
            for topic in ("orders", "hidden"):
                for path, body in ((f"topics/{topic}/messages", "job"), (f"{group}/{topic}/take?wait=30s", None)):
                    self.assertIn("offset", call_with_token(access, leader, anna, "POST", path, body))
            shown = call_with_token(access, follower, team, "GET", f"{group}?leader")
            self.assertEqual((["orders"], 1), ([one["topic"] for one in shown["topics"]], shown["jobs"]["running"]))
