"""A follower serves each call in docs/permissions.md to a JWT as to a token (docs/internals/logins.md, LI13)."""
import pathlib

from case import OLD_PROGRAMS, programs, thorough, with_older_release
from closed import Access
from harness.waiting import until
from issuer import Issuer
from rights_cases import Http
from rights_test import TOKENS, PermissionTable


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
    def test_hold_under_a_leader_of_the_previous_release(self) -> None:
        assert OLD_PROGRAMS
        self.start(OLD_PROGRAMS)
        self.prepare_cases()
        self.try_every_row()
