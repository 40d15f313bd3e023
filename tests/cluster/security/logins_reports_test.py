"""What status, doctor, tokens and the metrics say about logins (docs/internals/logins.md, LI6 and LI11)."""
import json
import shutil

from case import thorough
from harness.waiting import until
from logins_revocation_test import LoginsTest, logged_in, refusal


class LoginReports(LoginsTest):
    def at_first(self, *words: str) -> str:
        return str(self.ctl(*words, "--clusterip", self.cluster.nodes[0].address))

    def problems(self, *flags: str) -> dict[str, str]:
        """Returns the summaries by kind and subject, without the one about two voters."""
        found = json.loads(self.cluster.ctl("doctor", "--json", *flags).stdout)["problems"]
        return {f"{one['kind']} {one['subject']}": one["summary"] for one in found if one["kind"] != "too-few-voters"}

    def test_a_login_is_listed_for_operators_and_before_the_older_secret_is_dropped(self) -> None:
        self.accept_logins()
        self.ctl("secret", self.access.secret, "--next")
        self.access.use(self.addCleanup)
        [node] = self.cluster.start(1)
        self.wait_until_served(self.ann, node)
        self.assertRegex(self.at_first("tokens"), r"sso:ann +set by its JWT +1 +.*read")
        self.assertIn(f"the file of --logins has the fingerprint {node.status()['logins']}", self.at_first("status"))
        dropped = self.at_first("secret", str(self.access.secret), "--drop-old", "--confirm", "1")
        self.assertIn("locked out unless it has the new ca.pem: sso:ann", dropped)
        self.assertNotIn("sso:ann", str(node.status()))
        self.revoke("sso:ann")
        self.assertRegex(self.at_first("tokens"), r"sso:ann +revoked")

    def test_revoke_warns_of_a_name_that_nobody_has_and_refuses_an_unknown_label(self) -> None:
        self.accept_logins()
        [node] = self.cluster.start(1)
        self.wait_until_served(self.issuer.jwt("00u1", "staff", email="ann@example.com", email_verified=True), node)
        self.assertIn("no provider has the label okta", self.revoke("okta:00u1", status=1))
        for name in ("sso:Ann@example.com", "00u1"):
            done = self.cluster.ctl("revoke", name, "--yes")
            self.assertEqual(0, done.returncode)
            self.assertRegex(done.stderr.decode(), r"nobody has logged in as .*\n.*sso:00u1 <ann@example.com>")
        self.assertEqual(b"", self.cluster.ctl("revoke", "sso:00u1").stderr)
        self.assertRegex(self.at_first("tokens"), r"(?s)sso:00u1 <ann@example.com>.*names: 00u1, sso:00u1, sso:Ann@")

    def test_only_operators_see_who_was_refused(self) -> None:
        self.accept_logins()
        [node] = self.cluster.start(1)
        self.wait_until_served(self.ann, node)
        for name in ("eve", "joe"):
            self.assertIn("no rule matches", refusal(node, self.issuer.jwt(name, "on-leave")))
        self.assertRegex(self.at_first("status"), r"sso:eve.*on-leave.*\n.*sso:joe")
        with logged_in(node, self.ann) as connection:
            status = connection.request({"type": "status"})
        self.assertEqual(2, len(status["refused"]))
        self.assertNotRegex(str(status), "sso:|on-leave")

    def test_doctor_reports_a_failing_provider_and_a_member_with_another_file(self) -> None:
        self.issuer.mode = "web page"
        first = self.cluster.add_node("--logins", self.issuer.write_logins({"staff": "read"}))
        until(lambda: "login-failing sso" in self.problems(), "doctor reports a provider without keys at once", 50)
        self.cluster.add_node()
        summary = until(lambda: self.problems().get("differing-flag logins"), "doctor reports the member")
        self.assertIn(f"none on member 2; the fingerprint {first.status()['logins'][:12]}... on member 1", summary)

    @thorough("a node rereads the file only every ten seconds")
    def test_doctor_follows_the_file_while_the_members_run(self) -> None:
        self.issuer.write_logins({"staff": "read"})
        files = [shutil.copy(self.issuer.logins, self.issuer.folder / f"{name}.json") for name in ("first", "second")]
        first, second = (self.cluster.add_node("--logins", file) for file in files)
        self.cluster.wait_until_whole(2)
        self.assertEqual({}, self.problems())
        files[0].write_text("{")
        shutil.copy(self.issuer.write_logins({"staff": "read append"}), files[1])
        both = {"login-failing logins-file", "differing-flag logins"}
        until(lambda: set(self.problems()) == both, "doctor reports both")
        self.assertNotEqual(first.status()["logins"], second.status()["logins"])
        shutil.copy(self.issuer.logins, files[0])
        until(lambda: not self.problems(), "doctor reports nothing")
