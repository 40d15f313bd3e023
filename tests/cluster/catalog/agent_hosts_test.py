"""Programs with Consul's own client on hosts with agents, beside a secured cluster (AG4, AG10 to AG12).

Each member and each host has a network namespace. The programs are those of applications/host.
"""
import pathlib
import shutil
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable, Sequence
from typing import NamedTuple

import go_programs
from agent_case import AgentTest, register, services_in_catalog
from applications import SOURCES
from case import compiles_go, programs, slow_down_heartbeats, thorough
from closed import Access, ctl
from dns_cases import dig
from harness import network, processes
from harness.agent import Agent, AgentNetwork, get, health_of_hosts, put
from harness.waiting import DEADLINE_S, until

LOCKS = DEFAULT_LOCK, BARE_LOCK = "default-lock", "bare-lock"
# A host's check lasts 15 s.
OUTAGE_S = 20
# A lock of the default kind passes on after its session's TTL and its lock delay.
PASSES_ON_S = 35 + DEADLINE_S


class Report(NamedTuple):
    time: float
    verb: str
    detail: str


def host_of(agent: Agent) -> network.Host:
    assert agent.host
    return agent.host


class Program:
    def __init__(self, executable: pathlib.Path, agent: Agent, role: str) -> None:
        self.agent, self.role = agent, role
        self.output = agent.directory / f"{role}.log"
        # An empty environment leaves the client at its defaults.
        with open(self.output, "wb") as output:
            self.process = processes.start([*agent.entrance, "env", "-i", executable, role], stdout=output)

    def reports(self, *verbs: str) -> list[Report]:
        assert self.process.poll() is None, f"{self.role} on {self.agent.name} has exited"
        lines = (line.split(" ", 2) for line in self.output.read_text().split("\n")[:-1])
        return [Report(float(when), verb, detail) for when, verb, detail in lines if verb in verbs]

    def leads(self) -> bool:
        return [report.verb for report in self.reports("leads", "lost")[-1:]] == ["leads"]


@compiles_go
@thorough("hosts and sessions take their real time to expire")
@unittest.skipUnless(shutil.which("go") and shutil.which("dig"), "go or dig is not installed")
class AgentHosts(AgentTest):
    """Three hosts each offer `web`, watch it, and compete for two locks. The first host begins with both."""
    cluster: AgentNetwork
    executable: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        if reason := network.why_not():
            raise unittest.SkipTest(reason)
        folder = tempfile.TemporaryDirectory(prefix="bellwether-go-")
        cls.addClassCleanup(folder.cleanup)
        cls.executable = pathlib.Path(folder.name) / "host"
        # Go may have to download the client, so this comes before the process enters its own network.
        subprocess.run(["go", "build", go_programs.QUICK_LINK, "-buildvcs=false", "-o", cls.executable, "./host"],
                       cwd=SOURCES, check=True)

    def setUp(self) -> None:
        slow_down_heartbeats(self.addCleanup)
        access = Access(self.addCleanup).use(self.addCleanup)
        self.cluster = AgentNetwork(programs())
        self.addCleanup(self.cluster.close)
        self.members = self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        flags = ("--token", access.token_file("hosts", "host=host-"),
                 "--default-token", access.token_file("apps", "services", "put"))
        self.agents = [self.cluster.add_agent(*flags) for _ in range(3)]
        self.programs: list[Program] = []
        self.run_on(self.agents, "serve")
        self.run_on(self.agents[:1], *LOCKS)
        self.assertEqual([self.agents[0]] * 2, [self.wait_for_holder(lock) for lock in LOCKS])
        self.run_on(self.agents[1:], *LOCKS)
        self.wait_until_discovered(self.agents)

    def tearDown(self) -> None:
        self.check_that_terms_do_not_overlap()
        super().tearDown()

    def run_on(self, agents: Sequence[Agent], *roles: str) -> None:
        for program in [Program(self.executable, agent, role) for agent in agents for role in roles]:
            self.addCleanup(processes.kill, program.process)
            self.programs.append(program)

    def with_role(self, role: str) -> list[Program]:
        return [program for program in self.programs if program.role == role]

    def wait_for_holder(self, lock: str, among: Sequence[Agent] = ()) -> Agent:
        def holders() -> list[Agent]:
            return [one.agent for one in self.with_role(lock) if one.leads() and one.agent in (among or self.agents)]
        found: list[Agent] = until(holders, f"a program holds {lock}", PASSES_ON_S)
        return found[0]

    def wait_until_discovered(self, agents: Sequence[Agent]) -> None:
        """Waits until the programs and DNS on these hosts find exactly the instances on these hosts."""
        addresses = sorted(host_of(agent).ip for agent in agents)
        for program in self.with_role("serve"):
            if program.agent in agents:
                until(lambda: [seen.detail for seen in program.reports("sees")[-1:]] == [",".join(addresses)],
                      f"the program on {program.agent.name} sees {addresses}")
                until(lambda: self.resolve(program.agent) == addresses, f"DNS on {program.agent.name} has {addresses}")

    def resolve(self, agent: Agent) -> list[str]:
        reply = agent.on_host(lambda: dig(agent.dns_address, "web.service.consul"))
        return sorted(data for _, _, _, kind, data in reply.records if kind == "A")

    def check_that_terms_do_not_overlap(self) -> None:
        for lock in LOCKS:
            events = sorted((report.time, report.verb, program.agent.name) for program in self.with_role(lock)
                            for report in program.reports("leads", "lost"))
            verbs = [verb for _, verb, _ in events]
            self.assertNotIn(("leads", "leads"), list(zip(verbs, verbs[1:])), f"{lock} had two holders: {events}")

    def host_checks(self) -> list[tuple[str, str, int]]:
        """A host that has failed and returned has another index."""
        checks = until(lambda: get(self.cluster.running()[0], "/v1/health/state/any"), "a member has the checks")
        return sorted((check["Node"], check["Status"], check["ModifyIndex"]) for check in checks
                      if check["CheckID"] == "serfHealth" and check["Node"].startswith("host-"))

    def session_of(self, lock: str) -> str:
        return str(until(lambda: get(self.agents[0], f"/v1/kv/{lock}"), "the lock is read")[0].get("Session"))

    def check_that_changes_are_seen(self) -> None:
        last = self.agents[-1]
        for enable, healthy in (("true", self.agents[:-1]), ("false", self.agents)):
            put(last, f"/v1/agent/service/maintenance/web?enable={enable}")
            self.wait_until_discovered(healthy)

    def test_programs_go_on_through_a_kill_of_the_leader_and_restarts_of_their_agents(self) -> None:
        checks, session = self.host_checks(), self.session_of(BARE_LOCK)
        self.cluster.wait_for_leader().kill()
        self.check_that_changes_are_seen()
        for program in self.programs:
            self.assertEqual([], program.reports("lost", "interrupted"), f"{program.role} on {program.agent.name}")
        for agent in self.agents:
            agent.kill()
            agent.start().wait_until_ready()
        self.check_that_changes_are_seen()
        # The client gives up the default lock when its connection breaks, so any host may get that one.
        self.wait_for_holder(DEFAULT_LOCK)
        self.wait_for_holder(BARE_LOCK, self.agents[:1])
        self.assertEqual((checks, session), (self.host_checks(), self.session_of(BARE_LOCK)))

    def test_a_restore_needs_no_step_at_the_hosts(self) -> None:
        first, host = self.members[0], self.agents[0]
        register(host, "former")
        until(lambda: "former" in services_in_catalog(first, host), "the backup will have the service")
        backup = self.cluster.directory / "backup"
        ctl("backup", backup, "--clusterip", first.address)
        put(host, "/v1/agent/service/deregister/former")
        register(host, "later")
        # Programs with locks have to be stopped for a restore.
        self.check_that_terms_do_not_overlap()
        for program in self.with_role(DEFAULT_LOCK) + self.with_role(BARE_LOCK):
            processes.kill(program.process)
            self.programs.remove(program)
        for member in self.members:
            member.kill()
            shutil.rmtree(member.data)
        ctl("restore", backup, "--data-dir", first.data)
        for member in self.members:
            member.start("--clusterip", first.address)
            until(lambda: self.cluster.is_voter(member), f"{member.name} votes in the restored cluster")
        until(lambda: services_in_catalog(first, host) == ["later", "web"], "the agent has replaced its services")
        self.check_that_changes_are_seen()
        self.run_on(self.agents, DEFAULT_LOCK)
        self.wait_for_holder(DEFAULT_LOCK)

    def check_cut(self, cut: Callable[[network.Host], None], heal: Callable[[network.Host], None]) -> None:
        victim, *others = self.agents
        began = time.monotonic()
        cut(host_of(victim))
        until(lambda: health_of_hosts(self.members[0])[victim.name] == "critical", "the host is critical", poll_s=0.1)
        print(f"\nthe host is critical after {time.monotonic() - began:.1f} s")
        self.wait_until_discovered(others)
        for lock in (BARE_LOCK, DEFAULT_LOCK):
            self.wait_for_holder(lock, others)
            self.check_that_terms_do_not_overlap()
            former, *rivals = self.with_role(lock)
            told = former.reports("lost")[0].time
            passed = min(report.time for rival in rivals for report in rival.reports("leads"))
            print(f"{lock}: the holder is told after {told - began:.1f} s, and it passes on after "
                  f"{passed - began:.1f} s")
        self.assertEqual([], self.resolve(victim))
        heal(host_of(victim))
        self.wait_until_discovered(self.agents)

    def test_a_host_whose_packets_are_dropped_fails_and_its_holders_are_told_first(self) -> None:
        self.check_cut(lambda host: self.cluster.network.cut(host, self.cluster.hosts(self.members)),
                       lambda _: self.cluster.network.heal())

    def test_a_host_whose_link_is_down_fails_and_its_holders_are_told_first(self) -> None:
        self.check_cut(lambda host: host.run("ip", "link", "set", "eth0", "down"),
                       lambda host: host.run("ip", "link", "set", "eth0", "up"))

    def test_an_outage_of_the_cluster_fails_no_host(self) -> None:
        def outlast_a_host(condition: Callable[[], None]) -> None:
            end = time.monotonic() + OUTAGE_S
            while time.monotonic() < end:
                condition()
                time.sleep(0.5)
        checks, session = self.host_checks(), self.session_of(BARE_LOCK)
        host = self.agents[0]
        # The leader stays at first, because its clock is the one that could go on.
        leader = self.cluster.wait_for_leader()
        followers = [member for member in self.members if member is not leader]
        for member in followers:
            member.kill()
        register(host, "during")
        outlast_a_host(lambda: self.wait_until_discovered(self.agents))
        self.assertEqual(3, len(get(host, "/v1/health/service/web?passing&stale")))
        followers[0].start()
        until(lambda: "during" in services_in_catalog(leader, host), "the registration has arrived")
        for member in self.cluster.running():
            member.kill()
        outlast_a_host(lambda: register(host, "during"))
        for member in self.members:
            member.start()
        outlast_a_host(lambda: self.assertEqual(checks, self.host_checks()))
        self.check_that_changes_are_seen()
        self.wait_for_holder(DEFAULT_LOCK)
        self.wait_for_holder(BARE_LOCK, [host])
        self.assertEqual(session, self.session_of(BARE_LOCK))
