"""An agent whose machine gets another address (AG9)."""
import unittest

from agent_case import AgentTest
from case import programs, slow_down_heartbeats
from harness import network
from harness.agent import AgentNetwork, get, put
from harness.waiting import until


class AgentAddress(AgentTest):
    def setUp(self) -> None:
        if reason := network.why_not():
            raise unittest.SkipTest(reason)
        slow_down_heartbeats(self.addCleanup)
        self.cluster = AgentNetwork(programs())
        self.addCleanup(self.cluster.close)

    def test_a_running_host_moves_to_its_new_address_with_its_sessions(self) -> None:
        """The agent used to announce the lost address for ever. Hosts with a floating address set ip_nonlocal_bind."""
        member = self.cluster.add_node()
        agent = self.cluster.add_agent()
        session = put(agent, "/v1/session/create")["ID"]
        assert agent.host
        new = f"{network.SUBNET}.200"
        agent.host.run("sh", "-ec", "cd /proc/sys/net/ipv4; echo 1 >ip_nonlocal_bind; "
                       f"echo 1 >conf/eth0/promote_secondaries; ip address add {new}/24 dev eth0; "
                       f"ip address del {agent.host.ip}/24 dev eth0")
        until(lambda: get(member, "/v1/hosts")["hosts"][0]["address"] == new, "the catalog has the new address")
        self.assertTrue(get(member, f"/v1/session/info/{session}"))

    def test_a_host_returns_from_loopback_when_its_address_is_back(self) -> None:
        """Beside a member, a short loss of the address used to leave the host at 127.0.0.1 for ever."""
        agent = self.cluster.new_agent()
        assert agent.host
        own, member = agent.host.ip, self.cluster.new_node()
        member.entrance, member.own_flags = agent.host.entrance, ["--bind", "0.0.0.0", "--advertise", own]
        member.address = f"{own}:{member.port}"
        member.start("--makeMasterOnError", "--clusterip", member.address, "--join-timeout", "1")
        until(lambda: self.cluster.is_voter(member), "the member leads")
        agent.start("--clusterip", f"127.0.0.1:{member.port}", "--clusterip", member.address).wait_until_ready()
        for change, expected in (("del", "127.0.0.1"), ("add", own)):
            agent.host.run("ip", "address", change, f"{own}/24", "dev", "eth0")
            until(lambda: get(agent, "/v1/hosts")["hosts"][0]["address"] == expected, f"the host is at {expected}")
