"""A follower serves each call in docs/permissions.md to a JWT as to a token (docs/internals/logins.md, LI13)."""
import pathlib
import subprocess
from collections.abc import Callable
from functools import partial

from case import OLD_PROGRAMS, programs, thorough, with_older_release
from closed import Access
from harness.waiting import until
from issuer import Issuer
from rights_cases import ANNOUNCE_HOST, QUEUE, Http
from rights_test import TOKENS, PermissionTable, allowed_by

# tools/test builds each release in a folder of this name. The first one cannot be secured, and the others lack features
# that the table's requests need.
FIRST_RELEASE = "39ea785"
EARLY_RELEASES = {"0ea03a2", "c5dbd229", "6acea481"}
RELEASES_WITHOUT_GROUP_CONFIGS = {"528fc75d", "a13edd5a"}
RELEASES_WITHOUT_HTTP_WORKERS = RELEASES_WITHOUT_GROUP_CONFIGS | {"bbc308c1"}


class WithJwts(PermissionTable):
    is_at_follower = True

    def start(self, leaders_programs: pathlib.Path) -> None:
        """Only the follower has --logins, so the leader learns nothing but the client's name."""
        access = Access(self.addCleanup).use(self.addCleanup)
        self.cluster.programs = leaders_programs.resolve()
        leader = self.cluster.add_node()
        self.cluster.programs = programs().resolve()
        issuer = Issuer(self.addCleanup)
        logins = issuer.write_logins({f"may {rights}": rights for rights in TOKENS})
        # A learner never takes the lead, however busy the machine is.
        follower = self.cluster.new_node()
        follower.start("--clusterip", leader.address, "--learner", "--logins", logins)
        until(lambda: follower.status()["leader"], "the follower knows who leads")
        self.connect(access, follower, {rights: issuer.jwt("app", f"may {rights}", seconds=3600) for rights in TOKENS})
        until(lambda: self.send(Http("GET", "/readyz?verbose"), self.tokens[""])[0] == 200, "the follower is ready")


@thorough("it repeats the whole table of Rights")
class LoginRights(WithJwts):
    def test_are_those_of_the_table_at_a_follower(self) -> None:
        self.start(programs())
        self.prepare_cases()
        self.try_every_row()


@with_older_release
class LoginRightsInAnUpgrade(WithJwts):
    def by_http(self, protocol: str, request: Http, token: str) -> bool:
        """A token that may set a group config is told that the leader is too old. The others are refused."""
        assert OLD_PROGRAMS
        sets_config = request.target.endswith("/app-reader") and request.body and any(request.body["configs"].values())
        if sets_config and not RELEASES_WITHOUT_GROUP_CONFIGS.isdisjoint(OLD_PROGRAMS.parts):
            request = request._replace(status=501)
        return super().by_http(protocol, request, token)

    def ways(self, protocol: str, name: str) -> list[tuple[str, Callable[[str], bool]]]:
        """Such a leader gives out no receipt, so a worker's calls get one that is only well-formed. No host
        can be announced under it either."""
        assert OLD_PROGRAMS
        if name.endswith("/v1/hosts/") and not RELEASES_WITHOUT_HTTP_WORKERS.isdisjoint(OLD_PROGRAMS.parts):
            refused, removal = ANNOUNCE_HOST._replace(status=501), Http("DELETE", ANNOUNCE_HOST.target)
            return [("HTTP", partial(self.by_http, protocol, refused if name.startswith("PUT") else removal))]
        if name.endswith("/v1/groups/*/*/claim"):
            # No older leader knows the call, so `redrive` goes on without a claim after either status.
            status = 400 if RELEASES_WITHOUT_HTTP_WORKERS.isdisjoint(OLD_PROGRAMS.parts) else 501
            claim = Http("POST", f"{QUEUE}/claim?holder=1&for=0", status=status)
            return [("HTTP", partial(self.by_http, protocol, claim))]
        if "/v1/groups/*/*/" not in name or RELEASES_WITHOUT_HTTP_WORKERS.isdisjoint(OLD_PROGRAMS.parts):
            return super().ways(protocol, name)
        action = name.rpartition("/")[2]
        query = "" if action == "take" else "?receipt=" + "0" * 48
        return [("HTTP", partial(self.by_http, protocol, Http("POST", f"{QUEUE}/{action}{query}", status=501)))]

    def test_hold_under_a_leader_of_an_older_release(self) -> None:
        assert OLD_PROGRAMS
        if FIRST_RELEASE in OLD_PROGRAMS.parts:
            usage = subprocess.run([OLD_PROGRAMS / "bellwether-node", "--help"], capture_output=True, timeout=60)
            self.assertNotIn(b"--secret", usage.stdout + usage.stderr)
            return
        self.start(OLD_PROGRAMS)
        if EARLY_RELEASES.isdisjoint(OLD_PROGRAMS.parts):
            self.prepare_cases()
            self.try_every_row()
            return
        append = Http("POST", "/v1/messages", "hello")
        served = {rights for rights, token in self.tokens.items() if self.by_http("HTTP", append, token)}
        self.assertEqual(allowed_by("`append=messages`"), served)
