"""No team changes what its tokens do not cover (docs/internals/security.md, SC25 to SC28)."""
import contextlib
import http.client
import json
import os
import random
import re
import ssl
from collections.abc import Callable
from typing import Any, NamedTuple

import small_kafka_groups as groups
import small_kafka_share as share
from case import ClusterTest, slow_down_heartbeats
from closed import Access
from harness.cluster import Node
from harness.waiting import until
from small_kafka_admin import logged_in

TEAMS = ("shop", "mail", "pay")
STEPS, STEPS_PER_FAILOVER, STEPS_PER_ROTATION = 300, 100, 40


class Role(NamedTuple):
    """The words of a token, and the teams whose things they cover."""
    words: str
    views: tuple[str, ...] = ()
    groups: tuple[str, ...] = ()
    appends: tuple[str, ...] = ()
    services: tuple[str, ...] = ()


ROLES = {"prometheus": Role("monitor"), "support": Role("view", TEAMS)}
for own, neighbour in zip(TEAMS, TEAMS[1:] + TEAMS[:1], strict=True):
    ROLES[own] = Role(f"view={own}. view={neighbour}.jobs group={own}. append={own}. put={own}/ services={own}-",
                      (own, neighbour), (own,), (own,), (own,))
    ROLES[f"{own}-wide"] = Role(f"read={own}. append={own}. put={own}/ services", (own,), TEAMS, (own,), TEAMS)


class Attempt(NamedTuple):
    # This is the only thing that may change.
    subject: str
    # The request must be refused unless this is true.
    is_covered: bool
    # The function returns whether the request was served.
    send: Callable[[], bool]
    # A covered request may still be refused if its group has offsets in further topics.
    may_be_refused: bool = False
    is_audited: bool = False


class SecuredTeams(ClusterTest):
    def secure(self) -> None:
        slow_down_heartbeats(self.addCleanup)
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.tls = ssl.create_default_context(cafile=self.access.authority)
        self.admin = self.access.token("admin", "all")
        self.connections: dict[str, http.client.HTTPSConnection] = {}

    def http(self, node: Node, token: str, method: str, path: str, body: Any = None) -> tuple[int, str]:
        if node.address not in self.connections:
            self.connections[node.address] = self.enterContext(contextlib.closing(
                http.client.HTTPSConnection(node.address, timeout=60, context=self.tls)))
        connection = self.connections[node.address]
        connection.request(method, f"/v1/{path}", body and json.dumps(body), {"Authorization": f"Bearer {token}"})
        response = connection.getresponse()
        return response.status, response.read().decode()


class Teams(SecuredTeams):
    def as_admin(self, method: str, path: str, body: Any = None) -> str:
        status, text = self.http(self.leader, self.admin, method, path, body)
        self.assertIn(status, (200, 404) if method == "GET" else (200,), text)
        return text

    def state(self) -> dict[str, Any]:
        state: dict[str, Any] = {}
        for team in TEAMS:
            for group in (f"{team}.reader", f"{team}.workers"):
                shown = json.loads(self.as_admin("GET", f"groups/{group}"))
                state[group] = (shown.get("configs"), shown.get("hint"), shown.get("jobs", {}).get("running") or 0,
                                [(topic["topic"], row["offset"])
                                 for topic in shown.get("topics", []) for row in topic["offsets"]])
            state[f"{team}-web"] = self.as_admin("GET", f"catalog/service/{team}-web")
            state[f"{team}/key"] = self.as_admin("GET", f"kv/{team}/key?raw")
        return state

    def attempt(self, role: Role, token: str, node: Node, step: int) -> Attempt:
        """The team of the group, that of the topic and that of the letters are chosen apart."""
        team, source, target = (self.random.choice([*TEAMS, *role.appends * 4]) for _ in range(3))
        reader, workers, topic = f"{team}.reader", f"{team}.workers", f"{source}.jobs"
        may_consume = team in role.groups and source in role.views

        def by_http(method: str, path: str, body: Any = None) -> Callable[[], bool]:
            def send() -> bool:
                status, self.response = self.http(node, token, method, path, body)
                self.assertIn(status, (200, 403, 404), self.response)
                return status != 403
            return send

        def commit_by_kafka() -> bool:
            with logged_in(node.port, self.tls, token) as kafka:
                code = groups.commit(kafka, reader, topic, step % 50)
            self.assertIn(code, (0, 29, 30))
            return code == 0

        def reject_job() -> bool:
            if not by_http("POST", f"groups/{workers}/{topic}/take")():
                return False
            for job in map(json.loads, self.response.splitlines()):
                self.assertTrue(by_http("POST", f"groups/{workers}/{topic}/reject?receipt={job['receipt']}")())
                # The letter is written after the response, and its effect would be blamed on the next step.
                until(lambda job=job: (topic, job["offset"] + 1) in self.state()[workers][-1], "the job is done")
            return True

        def configure_letters() -> bool:
            configs = {share.DEAD_LETTERS: f"{target}.dead", share.COPIED_TOPIC: topic}
            names = self.random.choice([*[list(configs)] * 4, *([name] for name in (*configs, share.COPIES))])
            edits = {name: configs.get(name, "true") for name in names}
            if not by_http("PUT", f"groups/{workers}", {"configs": edits})():
                return False
            after = json.loads(self.response)["configs"]
            self.assertNotIn(share.COPIES, after)
            if after != self.configs.get(workers):
                copied, letters = after.get(share.COPIED_TOPIC), after.get(share.DEAD_LETTERS)
                self.assertTrue(not copied or copied.split(".")[0] in role.views, after)
                self.assertTrue(not letters or letters.split(".")[0] in role.appends, after)
                self.copies.add((workers, copied, letters))
            return True
        self.configs[workers] = json.loads(self.as_admin("PUT", f"groups/{workers}", {"configs": {}}))["configs"]
        service = {"Name": f"{team}-web", "ID": f"{team}-{node.id}", "Port": step + 1}
        return self.random.choice([
            Attempt(reader, may_consume,
                    by_http("PUT", f"groups/{reader}/{topic}", {"offset": step % 50, "back": True})),
            Attempt(reader, may_consume, by_http("DELETE", f"groups/{reader}/{topic}")),
            Attempt(reader, team in role.groups, by_http("DELETE", f"groups/{reader}"), may_be_refused=True),
            *[Attempt(reader, may_consume, commit_by_kafka)] * (node is self.leader),
            *[Attempt(workers, may_consume, reject_job)] * 2,
            *[Attempt(workers, team in role.groups, configure_letters, may_be_refused=True)] * 2,
            Attempt(f"{team}-web", team in role.services, by_http("PUT", "agent/service/register", service),
                    is_audited=True),
            Attempt("", False, by_http("PUT", "agent/maintenance?enable=true")),
            Attempt(f"{team}/key", team in role.appends, by_http("PUT", f"kv/{team}/key", step + 1), is_audited=True)])

    def fail_over(self) -> None:
        self.leader.kill()
        self.connections.clear()
        self.cluster.wait_for_leader()
        self.leader.start()
        self.cluster.wait_until_whole(3)
        self.leader = self.cluster.wait_until_serving()
        for node in self.cluster.nodes:
            until(lambda node=node: self.http(node, self.admin, "GET", "groups")[0] == 200, "the member serves")

    def test_nothing_changes_but_by_a_token_that_covers_it_and_all_is_audited(self) -> None:
        self.random = random.Random(int(os.environ.get("BELLWETHER_SEED", "1")))
        self.secure()
        self.cluster.start(3)
        self.leader = self.cluster.wait_until_serving()
        self.configs: dict[str, Any] = {}
        self.copies: set[tuple[str, str | None, str | None]] = set()
        for team in TEAMS:
            self.cluster.ctl("append", "--topic", f"{team}.jobs", stdin=f"{team}\n".encode() * 100).check_returncode()
            self.as_admin("PUT", f"topics/{team}.dead", {"configs": {"errors.deadletterqueue.group.enable": "true"}})
        names = {role: role for role in ROLES}
        tokens = {role: self.access.token(role, *ROLES[role].words.split()) for role in ROLES}
        before = self.state()
        for step in range(STEPS):
            role = self.random.choice([*ROLES, *TEAMS])
            if step % STEPS_PER_FAILOVER == STEPS_PER_FAILOVER // 2:
                self.fail_over()
            if step % STEPS_PER_ROTATION == STEPS_PER_ROTATION - 1:
                self.cluster.ctl("revoke", names[role], "--yes").check_returncode()
                self.connections.clear()
                self.assertEqual(401, self.http(self.leader, tokens[role], "GET", "token")[0])
                names[role] = f"{role}-{step}"
                tokens[role] = self.access.token(names[role], *ROLES[role].words.split())
            node = self.random.choice(self.cluster.nodes)
            attempt = self.attempt(ROLES[role], tokens[role], node, step)
            known = len(node.said())
            is_served = attempt.send()
            after = self.state()
            where = f"step {step}: {role} at {attempt.subject}"
            self.assertTrue(is_served == attempt.is_covered or (attempt.may_be_refused and not is_served), where)
            self.assertLessEqual({name for name in after if after[name] != before[name]},
                                 {attempt.subject} if is_served else set(), where)
            if attempt.is_audited or not is_served:
                line = rf"audit: {names[role]} at .* " + (attempt.subject if is_served else "was refused")
                until(lambda line=line, node=node, known=known: re.search(line, node.said()[known:]), where)
            before = after
        copied = set()
        for team in TEAMS:
            for letter in map(json.loads, self.as_admin("GET", f"topics/{team}.dead/messages").splitlines()):
                headers = {header["name"]: header["value"] for header in letter["headers"]}
                if letter.get("message"):
                    copied.add((headers["__dlq.errors.group"], headers["__dlq.errors.topic"], f"{team}.dead"))
        self.assertLessEqual(copied, self.copies)
        self.assertTrue(copied, "no letter has a copy")


class AuditOfAFlood(SecuredTeams):
    def test_has_100_lines_of_each_kind_and_counts_the_rest(self) -> None:
        self.secure()
        node = self.cluster.add_node()
        token = self.access.token("flood", "put=a")
        for _ in range(120):
            self.assertEqual([200, 403], [self.http(node, token, "PUT", f"kv/{key}")[0] for key in "ab"])
        node.stop()
        self.assertEqual([100, 100], [node.said().count(f"(Consul) {verb}") for verb in ("put the key", "was refused")])
        self.assertEqual(["20 more changes of keys and services", "20 more refusals"],
                         re.findall("audit: flood had (.*) in the last minute", node.said()))
