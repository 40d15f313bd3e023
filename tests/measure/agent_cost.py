#!/usr/bin/env python3
"""What hosts with agents cost a secured cluster of three: a topic's rate with and without them in turns, the idle
traffic and CPU time, an agent's memory, and the queries that a failing host wakes. Needs ss.

All processes share this machine, so the agents' own CPU time also counts against the topic."""
import argparse
import contextlib
import http.client
import json
import re
import resource
import select
import signal
import statistics
import subprocess
import time
from collections.abc import Callable, Sequence

import rig
import case
from closed import Access
from harness.agent import Agent, AgentCluster, call, passing_hosts, put, receive, send
from harness.cluster import Node
from harness.waiting import until

LOADS = {"one message at a time": [], "batches of 100": ["--connections", "4", "--window", "8", "--batch", "100"]}
Figures = dict[str, float]


def pid_of(node: Node) -> int:
    assert node.process
    return int(node.process.pid)


class Fleet:
    """The agents, their services, and the blocking queries of their hosts' programs."""

    def __init__(self, cluster: AgentCluster, access: Access, options: argparse.Namespace) -> None:
        self.cluster, self.options = cluster, options
        self.flags = ("--clusterip", cluster.nodes[0].address, "--token", access.token_file("hosts", "host=host-"),
                      "--default-token", access.token_file("apps", "services"))
        self.agents = [cluster.new_agent() for _ in range(options.agents)]
        self.names = max(options.services, options.agents * options.services // options.instances)
        self.queries: list[tuple[str, http.client.HTTPConnection]] = []

    def services_of(self, number: int, count: int) -> list[str]:
        return [f"service-{(number * count + one) % self.names}" for one in range(count)]

    def start(self) -> None:
        for number, agent in enumerate(self.agents):
            agent.start(*self.flags).wait_until_ready()
            for name in self.services_of(number, self.options.services):
                put(agent, "/v1/agent/service/register",
                    {"Name": name, "Port": 80, "Check": {"TTL": "24h", "Status": "passing"}})
        last = self.services_of(len(self.agents) - 1, self.options.services)[-1]
        until(lambda: self.agents[-1].name in passing_hosts(self.agents[0], last), "the last service has arrived")

    def begin_queries(self, agents: Sequence[Agent]) -> None:
        self.end_queries()
        for number, agent in enumerate(agents):
            for name in self.services_of(number, self.options.queries):
                path = f"/v1/health/service/{name}?passing"
                index = call(agent, "GET", path).consul_index()
                self.queries.append((name, send(agent, "GET", f"{path}&index={index}&wait=10m")))

    def woken(self) -> list[tuple[str, http.client.HTTPConnection]]:
        poll = select.poll()
        for _, connection in self.queries:
            poll.register(connection.sock, select.POLLIN)
        ready = {descriptor for descriptor, _ in poll.poll(0)}
        return [(name, connection) for name, connection in self.queries if connection.sock.fileno() in ready]

    def end_queries(self) -> None:
        for _, connection in self.queries:
            connection.close()
        self.queries = []

    def leave(self) -> None:
        self.end_queries()
        for agent in self.agents:
            agent.signal(signal.SIGINT)
        for agent in self.agents:
            agent.wait_for_exit()


def bytes_by_connection(members: Sequence[Node]) -> dict[str, int]:
    """Returns the payload in both directions of each connection that a member has accepted."""
    ports = " or ".join(f"sport = :{member.port}" for member in members)
    listed = subprocess.run(["ss", "-HOtni", "state", "established", ports], capture_output=True, text=True, check=True)
    return {" ".join(line.split()[2:4]): sum(map(int, re.findall(r"bytes_(?:sent|received):(\d+)", line)))
            for line in listed.stdout.splitlines()}


def idle_figures(cluster: AgentCluster, seconds: float) -> Figures:
    leader = cluster.wait_for_leader()
    groups: dict[str, Sequence[Node]] = {"the leader": [leader], "all members": cluster.nodes,
                                         "all agents": [agent for agent in cluster.agents if agent.is_running()]}
    decided, traffic = leader.status()["decided"], bytes_by_connection(cluster.nodes)
    cpu_s = {name: rig.cpu_s(group) for name, group in groups.items()}
    time.sleep(seconds)
    figures = {f"idle CPU of {name}, % of a core": 100 * (rig.cpu_s(group) - cpu_s[name]) / seconds
               for name, group in groups.items()}
    moved = sum(count - traffic.get(ends, 0) for ends, count in bytes_by_connection(cluster.nodes).items())
    return {**figures, "idle traffic of all members, KB/s": moved / seconds / 1000,
            "entries written while idle": leader.status()["decided"] - decided}


def rates(cluster: AgentCluster, seconds: float) -> Figures:
    command = [str(cluster.program("bellwether-bench")), "--clusterip", cluster.wait_for_leader().address, "--json",
               "--topic", "measured", "--duration", str(seconds), "--allow-quick"]
    return {f"messages a second, {name}": json.loads(subprocess.check_output([*command, *flags]))["messages_per_s"]
            for name, flags in LOADS.items()}


def tell_memory(what: str, nodes: Sequence[Node]) -> None:
    parts = []
    for key in ("Rss", "Pss", "Anonymous"):
        sizes = [rig.process_figure(pid_of(node), "smaps_rollup", key) * 1024 / 1e6 for node in nodes]
        parts.append(f"{key} {statistics.median(sizes):.1f} ({max(sizes):.1f})")
    print(f"MB of {what}, median (maximum): {', '.join(parts)}", flush=True)


def compare(fleet: Fleet, options: argparse.Namespace) -> None:
    def measure() -> Figures:
        time.sleep(options.settle)
        return {**idle_figures(fleet.cluster, options.idle), **rates(fleet.cluster, options.seconds)}

    def with_agents() -> Figures:
        fleet.start()
        fleet.begin_queries(fleet.agents)
        figures = {**measure(), "queries that returned": len(fleet.woken())}
        fleet.leave()
        return figures
    turns: dict[Callable[[], Figures], list[Figures]] = {measure: [], with_agents: []}
    for number in range(options.rounds):
        # The order alternates, so that a drift of the machine favours neither.
        for turn in list(turns)[::-1 if number % 2 else 1]:
            turns[turn].append(turn())
    for name in turns[with_agents][0]:
        without, beside = ([figures.get(name, 0) for figures in turns[turn]] for turn in (measure, with_agents))
        told = [f"{statistics.median(one):,.1f} ({min(one):,.1f} to {max(one):,.1f})" for one in (without, beside)]
        ratio = f"; ratio {statistics.median(beside) / statistics.median(without):.2f}" if "messages" in name else ""
        print(f"{name}: {told[0]} without agents, {told[1]} with them{ratio}", flush=True)


def measure_memory_and_failure(fleet: Fleet, options: argparse.Namespace) -> None:
    fleet.start()
    time.sleep(options.settle)
    tell_memory(f"an idle agent with {options.services} services", fleet.agents)
    victim, *others = fleet.agents
    fleet.begin_queries(others)
    time.sleep(options.settle)
    tell_memory(f"an agent with {options.queries} waiting queries", others)
    tell_memory("a member", fleet.cluster.nodes)
    own = set(fleet.services_of(0, options.services))
    concerned = sum(name in own for name, _ in fleet.queries)
    victim.kill()
    until(lambda: len(fleet.woken()) >= concerned, "the queries for the host's services have returned", poll_s=0.5)
    time.sleep(options.settle)
    woken = fleet.woken()
    sent = sum(len(receive(connection).body) for _, connection in woken)
    print(f"a failing host woke {len(woken)} of {len(fleet.queries)} queries, which sent {sent / 1000:,.0f} KB; "
          f"{concerned} were for its services, and {sum(name not in own for name, _ in woken)} for others")


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--agents", type=int, default=200, help="at least 2")
    parser.add_argument("--services", type=int, default=4, help="on each host")
    parser.add_argument("--instances", type=int, default=10, help="of each service")
    parser.add_argument("--queries", type=int, default=10, help="that wait at each host")
    parser.add_argument("--rounds", type=int, default=4, help="each has a turn with agents and one without")
    parser.add_argument("--seconds", type=float, default=5, help="of each load")
    parser.add_argument("--idle", type=float, default=9, help="seconds of each idle measurement")
    parser.add_argument("--settle", type=float, default=3, help="seconds before each measurement")
    options = parser.parse_args()
    _, descriptors_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors_max, descriptors_max))
    with contextlib.ExitStack() as cleanup:
        case.FOLDER = options.bin  # Access takes bellwetherctl from there.
        access = Access(cleanup.callback).use(cleanup.callback)
        cluster = AgentCluster(options.bin, ["--quiet", "--retain-bytes", "512M"])
        cleanup.callback(cluster.close)
        cluster.start(3)
        cluster.wait_until_whole(3)
        fleet = Fleet(cluster, access, options)
        compare(fleet, options)
        measure_memory_and_failure(fleet, options)


if __name__ == "__main__":
    main()
