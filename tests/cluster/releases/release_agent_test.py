"""An agent starts on the directory that an earlier release has stored."""
from agent_case import AgentTest, local_services, services_in_catalog
from harness.agent import get, passing_hosts
from harness.waiting import until
from release_data import ReleaseData


class ReleasedAgent(ReleaseData, AgentTest):
    def test_of_133608f3_keeps_its_service_and_announces_it_again(self) -> None:
        self.check_agent("133608f3")

    def test_of_2b311abe_keeps_its_service_and_announces_it_again(self) -> None:
        self.check_agent("2b311abe")

    def test_of_13738b63_keeps_its_service_and_announces_it_again(self) -> None:
        self.check_agent("13738b63")

    def check_agent(self, release: str) -> None:
        expected = self.unpack(release)
        leader = self.start_on(expected["ports"])
        service = expected["agent"]["service"]
        _, _, name, *flags = expected["agent"]["flags"].split()
        agent = self.cluster.new_agent(name)
        (self.data / str(expected["agent"]["port"])).rename(agent.data)
        agent.start("--clusterip", leader.address, *flags).wait_until_ready()
        self.assertEqual([service], local_services(agent))
        until(lambda: passing_hosts(leader, service) == [name], "the service passes")
        self.assertEqual([service], services_in_catalog(leader, agent))
        [entry] = get(agent, f"/v1/health/service/{service}")
        self.assertEqual((flags[-1], 5432), (entry["Node"]["Address"], entry["Service"]["Port"]))
