"""The dashboard's login at an identity provider (LI15), in a real browser and with the mock provider."""
import base64
import hashlib
import json
import secrets
import time
import urllib.parse

from case import thorough
from closed import Access
from dashboard_test import ENTER, HOSTILE, InBrowser
from harness.waiting import until
from issuer import AUDIENCE, Issuer, base64url

BUTTON = "Log in with sso"
CLIENT_SECRET = "a secret & more"
# The page reads the time only from Date.now(), so a test need not wait for a token to age.
ADVANCE_CLOCK = "{ const now = Date.now; Date.now = () => now() + %d * 1000; }"
ASK_THREE_TIMES = """import("./dashboard/ask.js").then(({ ask }) =>
  Promise.all([1, 2, 3].map(() => ask("/v1/token", { seconds: 60 }).then(({ status }) => status))))"""
TOKEN_IN_USE = 'import("./dashboard/session.js").then((session) => session.currentToken())'


class CodeFlow:
    """Adds the endpoints of the code flow to an issuer. Its user is always logged in, and agrees at once.

    A code or a refresh token works only once, as with a provider that rotates refresh tokens."""

    def __init__(self, issuer: Issuer) -> None:
        self.issuer = issuer
        self.groups = ["operators"]
        self.claims: dict[str, object] = {}
        # These fields replace those of the redirect to the dashboard.
        self.response: dict[str, str] = {}
        self.is_down = False
        self.sends_refresh_token = True
        self.authorizations: list[dict[str, str]] = []
        self.grant_types: list[str] = []
        self.codes: dict[str, dict[str, str]] = {}
        self.refresh_tokens: set[str] = set()
        issuer.routes |= {"/authorize": self.authorize, "/token": self.token}

    def authorize(self, query: dict[str, str]) -> tuple[int, object]:
        self.authorizations.append(query)
        code = secrets.token_urlsafe() + "+/&="
        self.codes[code] = query
        response = {"code": code, "state": query["state"], "iss": self.issuer.url, **self.response}
        return 302, f"{query['redirect_uri']}?{urllib.parse.urlencode(response)}"

    def accepts(self, form: dict[str, str]) -> bool:
        if form["grant_type"] == "refresh_token":
            is_known = form["refresh_token"] in self.refresh_tokens
            if self.sends_refresh_token:
                self.refresh_tokens.discard(form["refresh_token"])
            return is_known
        query = self.codes.pop(form["code"], {})
        challenge = base64url(hashlib.sha256(form["code_verifier"].encode()).digest())
        return (43 <= len(form["code_verifier"]) <= 128 and query.get("code_challenge") == challenge
                and query["redirect_uri"] == form["redirect_uri"])

    def token(self, form: dict[str, str]) -> tuple[int, object]:
        self.grant_types.append(form["grant_type"])
        if self.is_down:
            return 502, {}
        *_, basic = (headers["Authorization"] for path, headers in self.issuer.requests if path == "/token")
        client = urllib.parse.unquote_plus(base64.b64decode(basic.removeprefix("Basic ")).decode())
        if client != f"{AUDIENCE}:{CLIENT_SECRET}" or not self.accepts(form):
            return 400, {"error": "invalid_grant", "error_description": "Session not active"}
        tokens = {"id_token": self.issuer.jwt("demo", *self.groups, jti=secrets.token_hex(), **self.claims)}
        if self.sends_refresh_token:
            tokens["refresh_token"] = secrets.token_urlsafe()
            self.refresh_tokens.add(tokens["refresh_token"])
        return 200, tokens


class WithProvider(InBrowser):
    size = 1

    @classmethod
    def setUpClass(cls) -> None:
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        cls.issuer = Issuer(cls.addClassCleanup)
        (cls.issuer.folder / "client.secret").write_text(CLIENT_SECRET + "\n")
        cls.issuer.use(cls.addClassCleanup, {"operators": "all", "billing": "read=orders"},
                       dashboard={"client_id": AUDIENCE, "secret_file": "client.secret"})
        super().setUpClass()
        cls.page.call("Security.setIgnoreCertificateErrors", ignore=True)

    def setUp(self) -> None:
        super().setUp()
        self.address = f"https://{self.leader.address}/"
        self.page.open(f"{self.address}dashboard/icon.svg")
        self.page.value("sessionStorage.clear()")
        self.page.complaints.clear()
        self.flow = CodeFlow(self.issuer)

    def tearDown(self) -> None:
        super().tearDown()
        self.assertEqual([], [complaint for complaint in self.page.complaints if not complaint.startswith("network:")])

    def log_in(self, view: str = "") -> None:
        self.page.open(self.address + view)
        self.page.click(BUTTON)
        self.see_account("sso:demo")

    def see_account(self, name: str) -> None:
        until(lambda: self.is_shown("account") and self.page.text("#account-name") == name, f"{name} is logged in")

    def is_shown(self, element: str) -> bool:
        return bool(self.page.value(f"document.getElementById('{element}')?.checkVisibility()"))

    def see_failure(self, words: str) -> None:
        self.see(self.page, "#login-answer", words)
        until(lambda: self.is_shown("sign-on"), "the button is shown")
        self.assertFalse(self.is_shown("account"))

    def advance_clock(self, seconds: int) -> None:
        self.page.value(ADVANCE_CLOCK % seconds)

    def expire_token(self) -> None:
        """Gives the page an expired token while it expects a valid one, so that no test races with a short lifetime."""
        tokens = json.dumps([self.page.value(TOKEN_IN_USE), self.issuer.jwt("demo", "operators", seconds=-1)])
        self.page.open(f"{self.address}dashboard/icon.svg")
        self.page.value("for (const [key, value] of Object.entries(sessionStorage)) "
                        f"sessionStorage.setItem(key, value.replace(...{tokens}))")
        self.page.open(self.address)

    def refreshes(self) -> int:
        return self.flow.grant_types.count("refresh_token")

    def storage(self) -> str:
        return str(self.page.value("JSON.stringify([{...sessionStorage}, {...localStorage}, document.cookie])"))


class DashboardLogin(WithProvider):
    def test_returns_to_the_view_and_lasts_until_the_user_logs_out(self) -> None:
        view = "#/keys?prefix=a%20b"
        self.page.open(self.address + view)
        self.see(self.page, "#verdict-detail", "Log in with sso, or with a token")
        self.check_width(self.page)
        self.picture(self.page, "sign-on")
        self.page.press(*ENTER)
        self.see_account("sso:demo")
        self.see(self.page, "#sections [aria-current]", "Keys")
        self.picture(self.page, "signed-on")
        self.assertEqual(self.address + view, self.page.value("location.href"))
        self.assertNotIn("code=", json.dumps([entry["url"] for entry in
                                              self.page.call("Page.getNavigationHistory")["entries"]]))
        [first] = self.flow.authorizations
        self.assertLessEqual({"response_type": "code", "client_id": AUDIENCE, "scope": "openid profile email",
                              "redirect_uri": self.address, "code_challenge_method": "S256"}.items(), first.items())
        self.page.reload()
        self.see_account("sso:demo")
        self.assertEqual(["authorization_code"], self.flow.grant_types)
        self.assertRegex(self.storage(), r'eyJ.*,{},""]$')

        self.page.click("Log out")
        until(lambda: self.is_shown("sign-on"), "the button is shown again")
        for secret in ("eyJ", *self.flow.refresh_tokens):
            self.assertNotIn(secret, self.storage())
        self.page.click(BUTTON)
        self.see_account("sso:demo")
        for field in ("state", "code_challenge"):
            self.assertNotEqual(first[field], self.flow.authorizations[1][field])

    def test_still_takes_a_token(self) -> None:
        self.page.open(self.address)
        until(lambda: self.is_shown("sign-on"), "the button is shown")
        self.page.value("document.getElementById('login-token').focus()")
        self.page.type(self.access.token("bob", "read"))
        self.page.press(*ENTER)
        self.see_account("bob")

    def test_ignores_a_response_with_another_state(self) -> None:
        self.page.open(f"{self.address}?error=call&error_description=this+number")
        self.see_failure("not started in this tab")
        self.assertNotIn("this number", self.page.text("body"))
        self.flow.response = {"state": "of another tab"}
        self.page.click(BUTTON)
        until(lambda: self.flow.authorizations, "the provider has responded")
        self.see_failure("not started in this tab")
        self.assertEqual((self.address, []), (self.page.value("location.href"), self.flow.grant_types))

    def test_shows_why_a_login_has_failed(self) -> None:
        self.page.open(f"{self.address}#/topics")
        self.flow.response = {"error": "access_denied", "error_description": HOSTILE}
        self.page.click(BUTTON)
        self.see_failure("access_denied, <img src=x")
        self.assertNotIn("\u202e", self.page.text("#login-answer"))
        self.assertEqual(0, self.page.value("document.getElementById('login-answer').childElementCount"))
        self.flow.response = {"code": "unknown"}
        self.page.click(BUTTON)
        self.see_failure('"invalid_grant", "Session not active"')
        self.flow.response, self.flow.groups = {}, ["guests"]
        self.page.click(BUTTON)
        self.see_failure('no rule matches the JWT of sso:demo: groups is ["guests"]')
        self.picture(self.page, "sign-on-refused")
        self.assertEqual(f"{self.address}#/topics", self.page.value("location.href"))

    def test_refreshes_after_four_fifths_of_the_lifetime(self) -> None:
        """The provider's clock is far behind the browser's, so only the difference of exp and iat may count."""
        now = int(time.time())
        self.flow.claims = {"iat": now - 5_000, "exp": now + 5_000}
        self.log_in()
        self.advance_clock(7_800)
        self.assertEqual(([200] * 3, 0), (self.page.value(ASK_THREE_TIMES), self.refreshes()))
        # The second refresh needs the rotated refresh token. After the third, the provider sends no new one.
        for count, seconds in enumerate((200, 8_000, 8_000, 8_000), 1):
            self.flow.sends_refresh_token = count < 3
            former = self.page.value(TOKEN_IN_USE)
            self.advance_clock(seconds)
            self.assertEqual([200] * 3, self.page.value(ASK_THREE_TIMES))
            until(lambda: self.page.value(TOKEN_IN_USE) != former, "the page has a new token")
            self.assertEqual(count, self.refreshes())

    def test_follows_a_change_of_the_users_groups(self) -> None:
        self.log_in("#/topics")
        self.see(self.page, "#sections", "Keys")
        self.flow.groups = ["billing"]
        self.advance_clock(500)
        until(lambda: self.page.go("#/topics") or "Keys" not in self.page.text("#sections"), "keys are not offered")
        self.see(self.page, "#sections", "Topics")

    def test_refreshes_once_after_a_401(self) -> None:
        self.log_in()
        self.expire_token()
        self.assertEqual([200] * 3, self.page.value(ASK_THREE_TIMES))
        self.assertEqual((1, False), (self.refreshes(), self.is_shown("login")))

    def test_shows_the_reason_once_the_provider_has_ended_the_session(self) -> None:
        self.log_in()
        self.flow.refresh_tokens.clear()
        self.expire_token()
        self.see_failure('could not be renewed: the provider has refused the login: "invalid_grant"')
        self.advance_clock(60)
        self.assertEqual(([401] * 3, 1), (self.page.value(ASK_THREE_TIMES), self.refreshes()))
        self.assertNotIn("eyJ", self.storage())


@thorough("it waits for the retries of the page and of a restarted node")
class DashboardLoginInTrouble(WithProvider):
    def test_asks_for_a_new_login_without_a_refresh_token(self) -> None:
        self.flow.sends_refresh_token = False
        self.log_in()
        self.expire_token()
        self.see_failure("has expired")
        self.assertEqual(0, self.refreshes())

    def test_keeps_a_valid_token_and_recovers_from_an_outage(self) -> None:
        self.log_in()
        self.flow.is_down = True
        self.advance_clock(480)
        until(self.refreshes, "a refresh has failed")
        self.assertEqual([200] * 3, self.page.value(ASK_THREE_TIMES))
        self.expire_token()
        self.see_failure("could not be renewed: this node cannot reach the identity provider")
        self.flow.is_down = False
        self.advance_clock(480)
        self.see_account("sso:demo")
        self.see(self.page, "#sections", "Topics")
        self.assertEqual(1, len(self.flow.authorizations))

    def test_offers_the_provider_once_a_restarted_member_reaches_it(self) -> None:
        self.log_in()
        self.issuer.mode = "web page"
        self.addCleanup(setattr, self.issuer, "mode", "up")
        self.leader.kill()
        self.see(self.page, "#verdict-title", "does not answer")
        self.leader.start()
        self.see(self.page, "#verdict-title", "leads")
        self.page.click("Log out")
        self.see(self.page, "#login-answer", "Only a token works for now: this node cannot reach the identity provider")
        self.assertFalse(self.is_shown("sign-on"))
        self.issuer.mode = "up"
        self.page.click(BUTTON)
        self.see_account("sso:demo")

    def test_ends_with_a_revocation(self) -> None:
        self.log_in()
        self.assertEqual(0, self.cluster.ctl("revoke", "sso:demo").returncode)
        self.addCleanup(self.cluster.ctl, "revoke", "sso:demo", "--undo")
        self.see_failure("the login of sso:demo was revoked")
        self.assertEqual(1, self.refreshes())
