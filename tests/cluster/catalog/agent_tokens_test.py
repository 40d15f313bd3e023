"""Which token a call through an agent carries, and what the agent's own token allows (AG6 to AG8)."""
import pathlib
import time

from agent_case import REGISTER, AgentTest, SharedAgentTest, local_services, needs_dig, register, services_in_catalog
from case import thorough
from closed import Access
from dns_cases import dig
from harness.agent import Agent, AgentCluster, call, get, health_of_hosts, put, receive, send
from harness.waiting import until

DENIED = "Permission denied"


def add_agent(cluster: AgentCluster, access: Access, *default_permissions: str) -> Agent:
    """The names of its two tokens begin with that of its host."""
    agent = cluster.new_agent()
    flags = ["--token", access.token_file(f"{agent.name}-own", "host=host-")]
    if default_permissions:
        flags += ["--default-token", access.token_file(f"{agent.name}-default", *default_permissions)]
    return agent.start("--clusterip", cluster.nodes[0].address, *flags).wait_until_ready()


def revoke(cluster: AgentCluster, name: str) -> None:
    done = cluster.ctl("revoke", name, "--yes")
    assert done.returncode == 0, done.stderr


class AgentTokens(SharedAgentTest):
    access: Access

    @classmethod
    def setUpClass(cls) -> None:
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        super().setUpClass()

    def test_a_call_carries_its_callers_token_or_else_the_default(self) -> None:
        agent = add_agent(self.cluster, self.access, "put=apps/")
        billing = self.access.token("billing", "put=billing/")
        # The calls share the agent's connections, so each must be judged by its own token.
        for _ in range(2):
            self.assertTrue(put(agent, "/v1/kv/billing/a", b"1", billing))
            self.assert_refused(403, DENIED, call(agent, "PUT", "/v1/kv/billing/a", b"1"))
            self.assertTrue(put(agent, "/v1/kv/apps/a", b"1"))
            self.assert_refused(403, DENIED, call(agent, "PUT", "/v1/kv/apps/a", b"1", billing))
        self.assertTrue(put(agent, f"/v1/kv/billing/a?token={billing}", b"2"))

    def test_a_session_outlives_its_default_token_and_an_unusable_file_is_named(self) -> None:
        agent = add_agent(self.cluster, self.access, "put=apps/")
        file = pathlib.Path(agent.flags[-1])
        session = put(agent, "/v1/session/create", {"TTL": "1h"})["ID"]
        file.write_text(self.access.token(f"{agent.name}-next", "put=next/"))
        until(lambda: put(agent, "/v1/kv/next/a", b"1"), "the new token is in use")
        self.assertTrue(put(agent, f"/v1/kv/apps/lock?acquire={session}"))
        self.assert_refused(403, DENIED, call(agent, "PUT", "/v1/kv/apps/a", b"1"))
        file.unlink()
        until(lambda: file.name in call(agent, "PUT", "/v1/kv/apps/a", b"1").text(), "a refusal names the file")

    def test_a_team_changes_only_its_own_services_and_a_host_that_has_no_others(self) -> None:
        agent = add_agent(self.cluster, self.access, "services=shop-")
        register(agent, "shop-web")
        for enable in ("true", "false"):
            put(agent, f"/v1/agent/maintenance?enable={enable}")
        register(agent, "mail", self.access.token("mail", "services=mail"), Check={"CheckID": "sends", "TTL": "1h"})
        for path, body in (("service/register", {"Name": "mail"}), ("service/deregister/mail", None),
                           ("check/fail/sends", None), ("maintenance?enable=true", None),
                           ("check/register", {"Name": "disk", "TTL": "1h"})):
            self.assert_refused(403, "lacks services=mail", call(agent, "PUT", f"/v1/agent/{path}", body))
        until(lambda: services_in_catalog(self.member, agent) == ["mail", "shop-web"], "both are announced")

    def test_a_wrong_token_does_not_fall_back_to_the_default(self) -> None:
        agent = add_agent(self.cluster, self.access, "put", "services")
        for wrong in ("wrong", "two words", Access(self.addCleanup).token("foreign", "all")):
            self.assert_refused(403, DENIED, call(agent, "PUT", "/v1/kv/a", b"1", wrong))
            self.assert_refused(403, DENIED, call(agent, "PUT", REGISTER, {"Name": "web"}, wrong))
        self.assertEqual([], local_services(agent))

    def test_a_call_never_carries_the_agents_token(self) -> None:
        agent = self.cluster.new_agent()
        agent.start("--clusterip", self.member.address, "--token", self.access.token_file("mighty", "all"))
        agent.wait_until_ready()
        for method, path in (("GET", "/v1/kv/a"), ("GET", "/v1/kv/a?index=1&wait=1s"), ("PUT", "/v1/session/create"),
                             ("GET", "/v1/catalog/services"), ("GET", "/v1/agent/services"), ("PUT", REGISTER)):
            with self.subTest(path):
                self.assert_refused(403, DENIED, call(agent, method, path))
        self.assertNotEqual(200, call(agent, "DELETE", f"/v1/hosts/{agent.name}").status)

    def test_local_changes_need_the_permission_services(self) -> None:
        agent = add_agent(self.cluster, self.access, "put")
        self.assert_refused(403, DENIED, call(agent, "PUT", REGISTER, {"Name": "web"}))
        register(agent, "web", self.access.token("deployer", "services"))
        for path in ("service/deregister/web", "service/maintenance/web?enable=true", "maintenance?enable=true"):
            self.assert_refused(403, DENIED, call(agent, "PUT", f"/v1/agent/{path}"))
        until(lambda: services_in_catalog(self.member, agent) == ["web"], "the service is in the catalog")

    def test_the_permission_host_reaches_no_keys_and_no_other_names(self) -> None:
        agent = add_agent(self.cluster, self.access)
        put(self.member, "/v1/kv/private", b"1")
        token = self.access.token("web-hosts", "host=web-")
        for method, path, body in (("GET", "/v1/kv/private", None), ("PUT", "/v1/kv/private", b"2"),
                                   ("PUT", f"/v1/hosts/{agent.name}", None), ("PUT", REGISTER, {"Name": "web"}),
                                   ("DELETE", f"/v1/hosts/{agent.name}", None), ("PUT", "/v1/session/create", None),
                                   ("PUT", "/v1/catalog/deregister", {"Node": agent.name}),
                                   ("PUT", "/v1/catalog/register", {"Node": "db-1", "Address": "192.0.2.1"})):
            with self.subTest(f"{method} {path}"):
                self.assertEqual(403, call(self.member, method, path, body, token).status)
        self.assertIn("consul", get(self.member, "/v1/catalog/services", token))
        misnamed = self.cluster.new_agent("db-1")
        misnamed.start("--clusterip", self.member.address, "--token", self.access.token_file("web-hosts", "host=web-"))
        until(lambda: "refused" in misnamed.readiness().text() and "host=" in misnamed.said(), "it names the cause")
        self.assertEqual({agent.name: "passing"}, health_of_hosts(self.member))

    @needs_dig
    def test_dns_needs_neither_a_callers_token_nor_dns_from(self) -> None:
        agent = add_agent(self.cluster, self.access)
        self.assertEqual("NOERROR, A 127.0.0.1", dig(agent.dns_address, f"{agent.name}.node.consul").summary())

    def test_revoked_tokens_are_refused(self) -> None:
        agent = add_agent(self.cluster, self.access, "put")
        self.assertTrue(put(agent, "/v1/kv/a", b"1"))
        revoke(self.cluster, f"{agent.name}-default")
        until(lambda: call(agent, "PUT", "/v1/kv/a", b"1").status == 403, "the default token is refused")
        revoke(self.cluster, f"{agent.name}-own")
        until(lambda: "revoked" in agent.readiness().text(), "/readyz names the cause")

    @thorough("it waits until the agent checks the token again")
    def test_a_revoked_token_loses_its_local_permissions(self) -> None:
        agent = add_agent(self.cluster, self.access, "services")
        register(agent, "web")
        revoke(self.cluster, f"{agent.name}-default")
        until(lambda: call(agent, "PUT", REGISTER, {"Name": "web"}).status == 403, "it is refused", poll_s=0.5)


class AgentTokensInOutage(AgentTest):
    def check_outage(self, seconds: float) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        member = self.cluster.add_node()
        agent = add_agent(self.cluster, access, "services")
        register(agent, "before")
        member.kill()
        end = time.monotonic() + seconds
        unseen = send(agent, "PUT", REGISTER, {"Name": "unseen"}, access.token("unseen", "services"))
        register(agent, "during")
        self.assert_refused(500, "No cluster leader", receive(unseen))
        while time.monotonic() < end:
            register(agent, "during")
            time.sleep(0.5)
        member.start()
        until(lambda: services_in_catalog(member, agent) == ["before", "during"], "the registration has arrived")

    def test_only_a_known_token_is_accepted(self) -> None:
        self.check_outage(0)

    @thorough("the outage is longer than the 30 s for which the agent trusts a token")
    def test_a_known_token_is_accepted_as_long_as_the_outage_lasts(self) -> None:
        self.check_outage(40)
