"""What the tests of the light agent start from (docs/internals/agent.md)."""
import shutil
import unittest
from typing import Any

from case import programs, slow_down_heartbeats
from harness.agent import Agent, AgentCluster, Response, call, get, put
from harness.cluster import Node
from harness.waiting import until

REGISTER = "/v1/agent/service/register"

needs_dig = unittest.skipUnless(shutil.which("dig"), "dig is not installed (Debian: bind9-dnsutils)")


def register(agent: Agent, name: str, token: str | None = None, **fields: Any) -> None:
    put(agent, REGISTER, {"Name": name, "Port": 80, **fields}, token)


def ttl_check(status: str = "passing") -> dict[str, str]:
    return {"TTL": "1h", "Status": status}


def local_services(agent: Agent) -> list[str]:
    return sorted(get(agent, "/v1/agent/services"))


def local_statuses(agent: Agent) -> dict[str, str]:
    return {name: check["Status"] for name, check in get(agent, "/v1/agent/checks").items()}


def services_in_catalog(member: Node, host: Agent) -> list[str]:
    node = get(member, f"/v1/catalog/node/{host.name}")
    return sorted(node["Services"]) if node else []


class AgentTest(unittest.TestCase):
    """self.cluster is fresh and empty. Neither a member nor an agent may report a bug of its own."""
    cluster: AgentCluster

    def setUp(self) -> None:
        slow_down_heartbeats(self.addCleanup)
        self.cluster = AgentCluster(programs())
        self.addCleanup(self.cluster.close)

    def tearDown(self) -> None:
        self.assertEqual([], self.cluster.faults())

    def assert_refused(self, status: int, words: str, response: Response) -> None:
        self.assertEqual(status, response.status, response.text())
        self.assertIn(words, response.text())

    def refusal_at_start(self, node: Node, *flags: object) -> str:
        """Demands that the program fails to start, and returns what it said."""
        former = len(node.said())
        node.start(*flags)
        self.assertIn(node.wait_for_exit(), (1, 2), node.said())
        return str(node.said()[former:])


class SharedAgentTest(AgentTest):
    """The tests of a class share one member. Each has agents of its own, whose hosts are removed after it."""
    shared = True
    member: Node

    @classmethod
    def setUpClass(cls) -> None:
        slow_down_heartbeats(cls.addClassCleanup)
        cls.cluster = AgentCluster(programs())
        cls.addClassCleanup(cls.cluster.close)
        cls.member = cls.cluster.add_node()

    def setUp(self) -> None:
        self.addCleanup(self.remove_hosts, len(self.cluster.agents))

    def remove_hosts(self, first: int) -> None:
        for agent in self.cluster.agents[first:]:
            if agent.process:
                agent.kill()
            until(lambda: call(self.member, "DELETE", f"/v1/hosts/{agent.name}").status == 200, "the host is removed")
