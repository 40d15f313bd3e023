"""Light agents (`bellwether-node --agent`) beside a cluster, on loopback or on hosts of harness/network.py."""
import concurrent.futures
import contextlib
import ctypes
import http.client
import json
import os
import re
import signal
import ssl
import subprocess
from collections.abc import Callable
from typing import Any, NamedTuple, TypeVar

from harness import network, packets, processes
from harness.cluster import Cluster, Node
from harness.waiting import DEADLINE_S, until

T = TypeVar("T")


class Response(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def text(self) -> str:
        return self.body.decode(errors="replace")

    def json(self) -> Any:
        """Raises ConnectionError unless the status is 200, so that until() retries."""
        if self.status != 200:
            raise ConnectionError(f"{self.status} {self.text()}")
        return json.loads(self.body or "null")

    def consul_index(self) -> int:
        return int(self.headers["X-Consul-Index"])


def send(node: Node, method: str, path: str, body: Any = None, token: str | None = None) -> http.client.HTTPConnection:
    """Sends a request to an agent or a member. A member of a secured cluster gets the test's token by default."""
    if isinstance(node, Agent):
        connection = http.client.HTTPConnection(node.address, timeout=DEADLINE_S)
        node.on_host(connection.connect)
    elif packets.TOKEN_VARIABLE in os.environ:
        token = token or os.environ[packets.TOKEN_VARIABLE]
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        connection = http.client.HTTPSConnection(node.address, timeout=DEADLINE_S, context=context)
    else:
        connection = http.client.HTTPConnection(node.address, timeout=DEADLINE_S)
    payload = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    connection.request(method, path, payload, {"X-Consul-Token": token} if token else {})
    return connection


def receive(connection: http.client.HTTPConnection) -> Response:
    with contextlib.closing(connection):
        response = connection.getresponse()
        return Response(response.status, response.headers, response.read())


def call(node: Node, method: str, path: str, body: Any = None, token: str | None = None) -> Response:
    return receive(send(node, method, path, body, token))


def get(node: Node, path: str, token: str | None = None) -> Any:
    return call(node, "GET", path, token=token).json()


def put(node: Node, path: str, body: Any = None, token: str | None = None) -> Any:
    return call(node, "PUT", path, body, token).json()


def passing_hosts(node: Node, service: str) -> list[str]:
    """Returns the host of each healthy instance of the service."""
    return sorted(entry["Node"]["Node"] for entry in get(node, f"/v1/health/service/{service}?passing"))


def health_of_hosts(member: Node) -> dict[str, str]:
    return {host["name"]: host["health"] for host in get(member, "/v1/hosts")["hosts"]}


class Agent(Node):
    """Its name is also that of its host in the catalog. On a host of its own it uses the default ports."""

    def __init__(self, cluster: Cluster, name: str, host: network.Host | None) -> None:
        super().__init__(cluster, name, 8500 if host else None)
        self.host = host
        self.dns_address = f"127.0.0.1:{8600 if host else processes.free_port()}"
        self.own_flags = ["--agent", "--node-name", name]
        if host:
            self.entrance = host.entrance
        else:
            self.own_flags += ["--myport", str(self.port), "--dns-port", self.dns_address.split(":")[1]]

    def start(self, *flags: object) -> "Agent":
        self.flags = list(flags) or self.flags
        # The variables of the members, and above all their secret, are not for an agent.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("BELLWETHER_")}
        command = [*self.entrance, self.cluster.program("bellwether-node"), *self.own_flags, "--data-dir", self.data,
                   *self.flags]
        with open(self.stdout, "ab") as out, open(self.stderr, "ab") as err:
            self.process = processes.start(command, stdin=subprocess.DEVNULL, stdout=out, stderr=err,
                                           cwd=self.directory, env={**environment, **self.environment})
        return self

    def readiness(self) -> Response:
        if not self.is_running():
            raise AssertionError(f"{self.name} has exited: {self.said()}")
        return call(self, "GET", "/readyz?verbose")

    def wait_until_ready(self) -> "Agent":
        until(lambda: self.readiness().status == 200, f"the cluster has the host {self.name}")
        return self

    def leave(self) -> None:
        self.stop(signal.SIGINT)

    def on_host(self, work: Callable[[], T]) -> T:
        """Calls `work` in the agent's network namespace, where its sockets and child processes then stay."""
        def enter_and_work(host: network.Host) -> T:
            with open(f"/proc/{host.holder.pid}/ns/net") as namespace:
                if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), network.CLONE_NEWNET) != 0:
                    raise OSError(ctypes.get_errno(), "setns")
            return work()
        if self.host is None:
            return work()
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            return thread.submit(enter_and_work, self.host).result()


class AgentCluster(Cluster):
    """A cluster with agents. They are not among its `nodes`, but their logs are checked and shown like those."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.agents: list[Agent] = []

    def new_host(self) -> network.Host | None:
        return None

    def new_agent(self, name: str = "") -> Agent:
        """Returns an agent that is not started yet."""
        self.agents.append(Agent(self, name or f"host-{len(self.agents) + 1}", self.new_host()))
        return self.agents[-1]

    def add_agent(self, *flags: object) -> Agent:
        """Starts an agent that is told only the first member, and waits until the cluster has its host."""
        return self.new_agent().start("--clusterip", self.nodes[0].address, *flags).wait_until_ready()

    def lines_matching(self, pattern: re.Pattern[str]) -> list[str]:
        lines = [f"{agent.name}: {line}" for agent in self.agents for line in agent.said().splitlines()
                 if pattern.search(line)]
        return super().lines_matching(pattern) + lines

    def describe(self, lines: int = 25) -> str:
        parts = [super().describe(lines)]
        for agent in self.agents[-4:]:
            parts += [f"--- {agent.name} ({'runs' if agent.is_running() else 'does not run'})",
                      *agent.said().splitlines()[-lines:]]
        return "\n".join(parts)

    def close(self, keep: bool = False) -> None:
        for agent in self.agents:
            if agent.process:
                agent.kill()
        super().close(keep)


class AgentNetwork(AgentCluster, network.NetworkCluster):
    """Each member and each agent has a host of its own."""

    def new_host(self) -> network.Host:
        host: network.Host = self.network.add_host()
        return host
