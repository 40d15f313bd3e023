"""bellwetherctl login and logout (docs/internals/logins.md, LI17). logins_page_test.py runs them with Keycloak."""
import base64
import concurrent.futures
import hashlib
import json
import os
import stat
import subprocess
import time
from typing import Any

from closed import Access
from harness.waiting import until
from issuer import AUDIENCE, base64url
from logins_revocation_test import LoginsTest

Form = dict[str, str]


class TerminalLogins(LoginsTest):
    def start(self, members: int = 1, **fields: Any) -> None:
        self.lifetime_s, self.issued = 600, 0
        # The provider gives these errors before its tokens.
        self.errors: list[str] = []
        self.polled_at: list[float] = []
        self.issuer.routes |= {"/device": self.begin, "/token": self.issue}
        self.issuer.use(self.addCleanup, {"staff": "all"}, **(fields or {"dashboard": {"client_id": AUDIENCE}}))
        self.node = self.cluster.start(members)[0]
        self.wait_until_served(self.ann, *self.cluster.nodes)
        self.saved = self.cluster.directory / "bellwether/logins"

    def begin(self, form: Form) -> tuple[int, Any]:
        self.challenge = form["code_challenge"]
        return 200, {"device_code": "device", "user_code": "AB-CD", "verification_url": "https://id.example/\x1b",
                     "expires_in": "600", "interval": 1}

    def issue(self, form: Form) -> tuple[int, Any]:
        """Each refresh token works once."""
        self.polled_at.append(time.monotonic())
        is_verified = base64url(hashlib.sha256(form.get("code_verifier", "").encode()).digest()) == self.challenge
        if self.errors or not (is_verified or form.get("refresh_token") == f"refresh-{self.issued}"):
            return 400, {"error": self.errors.pop(0) if self.errors else "invalid_grant"}
        self.issued += 1
        return 200, {"id_token": self.issuer.jwt("ann", "staff", seconds=self.lifetime_s),
                     "refresh_token": f"refresh-{self.issued}"}

    def person(self, command: str, *words: Any, status: int = 0, at: str = "") -> str:
        environment = {name: value for name, value in os.environ.items() if not name.startswith("BELLWETHER_")}
        done = subprocess.run([self.cluster.program("bellwetherctl"), command, "--clusterip", at or self.node.address,
                               *words], env=environment | {"XDG_CONFIG_HOME": str(self.cluster.directory)},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
        self.assertEqual(status, done.returncode, done.stdout)
        self.assertNotRegex(done.stdout, "eyJ|refresh-|\x1b")
        return done.stdout

    def log_in(self, status: int = 0) -> str:
        return self.person("login", "--ca", self.access.authority, status=status)

    def age_login(self) -> None:
        [file] = self.saved.glob("*.json")
        file.write_text(json.dumps(json.loads(file.read_text()) | {"received_ms": 1, "id_token": "eyJ.old.one"}))

    def test_serve_later_commands_until_the_logout_unless_a_token_is_given(self) -> None:
        self.start()
        self.errors = ["authorization_pending", "slow_down"]
        self.assertRegex(self.log_in(), r"(?s)https://id.example/.*AB-CD.*logged in as sso:ann")
        self.assertGreaterEqual(self.polled_at[2] - self.polled_at[1], 6)
        self.assertEqual({0}, {path.stat().st_mode & 0o077 for path in [self.saved, *self.saved.iterdir()]})
        self.person("put", "a", "1")
        self.assertIn("probe lacks", self.person("get", "a", "--token", self.access.token_file("probe"), status=1))
        self.assertIn("logged out", self.person("logout"))
        self.person("get", "a", status=1)
        self.assertIn("no login is saved", self.person("logout", status=1))

    def test_serve_the_load_generator_and_outlast_an_interrupted_save(self) -> None:
        self.start()
        self.log_in()
        self.age_login()
        [file] = self.saved.glob("*.json")
        file.with_suffix(".json.new").write_text("{")
        result = json.loads(self.person("bench", "--allow-quick", "--duration", "2", "--warm-up", "0", "--json"))
        self.assertGreater(result["acknowledged"], 0)
        self.assertEqual((2, []), (self.issued, list(self.saved.glob("*.new"))))

    def test_become_private_files_when_they_are_renewed(self) -> None:
        self.start()
        self.log_in()
        self.age_login()
        [file] = self.saved.glob("*.json")
        target = file.rename(file.with_suffix(".elsewhere"))
        target.chmod(0o644)
        file.symlink_to(target)
        self.person("members")
        self.assertEqual((2, "-rw-------"), (self.issued, stat.filemode(file.lstat().st_mode)))

    def test_are_refreshed_once_for_many_commands_and_by_any_member(self) -> None:
        self.start(3)
        self.log_in()
        self.age_login()
        self.node.kill()
        self.node = self.cluster.wait_until_serving()
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            list(pool.map(self.person, ["members"] * 6))
        self.assertEqual(2, self.issued)
        self.revoke("sso:ann")
        self.assertIn("the login of sso:ann was revoked", self.person("get", "a", status=1))
        self.age_login()
        self.assertIn("the login of sso:ann was revoked", self.person("get", "a", status=1))

    def test_keep_a_lock_beyond_their_jwt(self) -> None:
        self.start()
        self.lifetime_s = 4
        self.log_in()
        self.person("lock", "job", "--", "sleep", "9")
        self.assertGreater(self.issued, 1, "no JWT was refreshed")

    def test_outlast_an_outage_which_doctor_reports(self) -> None:
        self.start()
        self.log_in()
        self.age_login()
        self.issuer.routes["/token"] = lambda _: (302, "https://portal.example/?session=1")
        self.assertIn("cannot reach the identity provider", self.person("members", status=1))
        until(lambda: b"a redirect to https://portal.example/," in self.cluster.ctl("doctor").stdout, "doctor says why")
        self.issuer.routes["/token"] = self.issue
        self.person("members")

    def test_are_not_sent_to_another_cluster_at_the_same_address(self) -> None:
        self.start()
        self.log_in()
        self.node.kill()
        Access(self.addCleanup).use(self.addCleanup)
        other = self.cluster.new_node(self.node.port)
        other.start("--makeMasterOnError", "--clusterip", other.address, "--join-timeout", "0.1")
        until(other.status, "the other cluster runs")
        for _ in range(2):
            self.assertIn("another cluster", self.person("members", "--timeout", "3", status=1))
            self.age_login()
        self.assertEqual(1, self.issued)

    def test_say_why_they_fail(self) -> None:
        self.start()
        self.assertIn("--ca FILE", self.person("login", status=1))
        self.errors = ["access_denied"]
        self.assertIn("access_denied", self.log_in(status=1))
        self.assertEqual([], list(self.saved.iterdir()))

    def client_with_secret(self) -> Form:
        (self.issuer.folder / "secret").write_text("a:b c\n")
        return {"client_id": AUDIENCE, "secret_file": "secret"}

    def test_do_not_borrow_the_secret_of_the_dashboard(self) -> None:
        self.start(dashboard=self.client_with_secret())
        self.assertIn('has "terminal"', self.log_in(status=1))

    def test_send_a_secret_by_basic_and_in_the_body_if_that_is_refused(self) -> None:
        self.start(terminal=self.client_with_secret())
        self.issuer.routes["/token"] = lambda form: (
            self.issue(form) if form.get("client_secret") == "a:b c" else (401, {"error": "invalid_client"}))
        self.log_in()
        self.age_login()
        self.person("members")
        self.assertEqual(["Basic " + base64.b64encode(b"bellwether:a%3Ab%20c").decode(), None, None],
                         [headers["Authorization"] for path, headers in self.issuer.requests if path == "/token"])

    def problems(self) -> bytes:
        return self.cluster.ctl("doctor").stdout

    def test_do_not_hide_a_failing_client_of_the_dashboard(self) -> None:
        self.start(dashboard=self.client_with_secret(), terminal={"client_id": AUDIENCE})
        self.issuer.routes["/token"] = lambda form: (
            (401, {"error": "invalid_client"}) if "code" in form else self.issue(form))
        fields = {"code": "c", "code_verifier": "v" * 43, "redirect_uri": f"https://{self.node.address}/"}
        command = ["curl", "-sk", "--noproxy", "*", "--json", json.dumps(fields),
                   f"https://{self.node.address}/v1/login"]
        until(lambda: b"invalid_client" in subprocess.check_output(command), "the dashboard's login is refused")
        self.log_in()
        self.assertIn(b"invalid_client", self.problems())

    def test_are_no_problem_if_the_client_of_the_dashboard_lacks_the_device_grant(self) -> None:
        self.start()
        self.issuer.routes["/device"] = lambda _: (400, {"error": "unauthorized_client"})
        self.assertIn("unauthorized_client", self.log_in(status=1))
        self.assertNotIn(b"unauthorized_client", self.problems())

    def test_are_suggested_to_a_command_without_credentials(self) -> None:
        self.start()
        self.assertIn("run bellwetherctl login", self.person("members", status=1))
        self.log_in()
        self.assertIn(f"sso:ann applies only to --clusterip {self.node.address}",
                      self.person("members", at=f"localhost:{self.node.port}", status=1))
