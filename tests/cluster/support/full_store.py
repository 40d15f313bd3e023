"""A cluster whose store is filled with keys, sessions and services, the calls that do so, and the steps that its nodes
have measured (docs/internals/calm.md, CA20)."""
import base64
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import re
import resource
import select
import socket
import threading
from collections.abc import Callable, Iterable, Iterator
from typing import Any, TypeVar

from harness.cluster import Cluster, Node
from harness.waiting import until

Item = TypeVar("Item")
Result = TypeVar("Result")
KEYS_OF_A_TRANSACTION = 64
CLIENTS_AT_ONCE = 8
STEP = re.compile(r'^(\w+)\{step="(.*)"\} (\S+)$', re.MULTILINE)


def b64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def steps_in(metrics: str) -> dict[str, float]:
    """Returns the longest time of each step that a node knows. Each call and packet is one, so this is the list of
    calls that calm_test.py and rights_test.py are held against."""
    return {step: float(seconds) for metric, step, seconds in STEP.findall(metrics)
            if metric == "bellwether_step_longest_seconds"}


class FullStore:
    def __init__(self, cluster: Cluster, issuer: Any = None) -> None:
        self.cluster = cluster
        self.issuer = issuer
        self.clients = concurrent.futures.ThreadPoolExecutor(CLIENTS_AT_ONCE)
        self.connections: dict[tuple[int, str], http.client.HTTPConnection] = {}
        self.fillings = itertools.count()
        self.longest: dict[str, float] = {}
        self.find_leader()
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

    def close(self) -> None:
        self.clients.shutdown(cancel_futures=True)
        for connection in self.connections.values():
            connection.close()

    def find_leader(self) -> None:
        self.leader: Node = self.cluster.wait_for_leader()
        self.follower: Node = next((node for node in self.cluster.running() if node is not self.leader), self.leader)

    def call(self, method: str, path: str, body: Any = None, *, at: Node | None = None, status: int = 200,
             headers: dict[str, str] | None = None) -> bytes:
        """Asks the leader, or `at`, and returns the answer's body. A body that is no bytes is sent as JSON."""
        node = at or self.leader
        connection = self.connections.setdefault((threading.get_ident(), node.address),
                                                 http.client.HTTPConnection(node.address, timeout=300))
        connection.request(method, path, body if body is None or isinstance(body, bytes) else json.dumps(body).encode(),
                           headers or {})
        answer = connection.getresponse()
        text = answer.read()
        if answer.status != status:
            raise AssertionError(f"{method} {path[:100]} was answered with {answer.status}: {text[:300]!r}")
        return text

    def each(self, work: Callable[[Item], Result], items: Iterable[Item]) -> list[Result]:
        """Does the work for several items at a time, as several clients would."""
        return list(self.clients.map(work, items))

    def fill(self, prefix: str, count: int, value_bytes: int = 8) -> None:
        """Each filling has other values than the last one, because a put of the same value changes nothing."""
        value = b64(str(next(self.fillings)).encode().ljust(value_bytes, b"x"))
        at_once = max(1, min(KEYS_OF_A_TRANSACTION, 512 * 1024 // value_bytes))

        def put(first: int) -> None:
            self.call("PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": f"{prefix}{number:010}", "Value": value}}
                                         for number in range(first, min(first + at_once, count))])
        self.each(put, range(0, count, at_once))

    def open_sessions(self, count: int, prefix: str, ttl: str = "1h") -> list[str]:
        """Returns the ids of so many new sessions, each of which holds a lock."""
        def open_one(_: int) -> str:
            return str(json.loads(self.call("PUT", "/v1/session/create", {"TTL": ttl, "LockDelay": "1ms"}))["ID"])

        def lock(first: int) -> None:
            self.call("PUT", "/v1/txn", [{"KV": {"Verb": "lock", "Key": prefix + session, "Session": session}}
                                         for session in sessions[first:first + KEYS_OF_A_TRANSACTION]])
        sessions = self.each(open_one, range(count))
        self.each(lock, range(0, count, KEYS_OF_A_TRANSACTION))
        return sessions

    def register_services(self, count: int, at: Node) -> None:
        """Registers so many instances of `web`, each with a check."""
        def register(number: int) -> None:
            service = {"Name": "web", "ID": f"web-{number}", "Port": 1 + number, "Tags": [f"tag-{number}"],
                       "Check": {"TTL": "1h", "Status": "passing"}}
            self.call("PUT", "/v1/agent/service/register", service, at=at)
        self.each(register, range(count))

    def metric(self, name: str, at: Node | None = None) -> float:
        """Every scrape makes the node forget its recent steps, so they are noted here."""
        text = self.call("GET", "/metrics", at=at).decode()
        for metric, step, seconds in STEP.findall(text):
            if metric == "bellwether_step_longest_recent_seconds":
                self.longest[step] = max(self.longest.get(step, 0), float(seconds))
        return float(re.findall(rf"^{name} (\S+)$", text, re.MULTILINE)[0])

    def step_names(self) -> set[str]:
        return set(steps_in(self.call("GET", "/metrics").decode()))

    def note_steps(self) -> set[str]:
        """Notes the recent steps of every node, once it has run all commands. Returns the names that they have."""
        earlier, self.longest = self.longest, {}
        for node in self.cluster.running():
            self.call("GET", "/v1/kv/absent", at=node, status=404)
            self.metric("bellwether_store_keys", node)
        recent = self.longest
        self.longest = {name: max(earlier.get(name, 0), recent.get(name, 0)) for name in earlier | recent}
        return set(recent)

    def take_steps(self, expected: tuple[str, ...] = ()) -> dict[str, float]:
        """Returns the longest step of each name at any node since the last time. What a call leads to may come behind
        its answer, so this waits for the expected names, and until no node frees any more."""
        until(lambda: "freeing" not in self.note_steps() and all(name in self.longest for name in expected),
              f"the nodes free no more, and have had the steps {expected}")
        longest, self.longest = self.longest, {}
        return longest

    @contextlib.contextmanager
    def waiting(self, targets: list[str]) -> Iterator[list[socket.socket]]:
        """Has a query for each of these targets wait at the leader for the next change. On a slow machine a TTL may
        expire before the last query is sent, so a query that has got its response by then is sent again."""
        until(lambda: self.metric("bellwether_store_watches") < len(targets) / 2, "earlier queries have ended")
        before = self.metric("bellwether_store_watches")
        with contextlib.ExitStack() as stack:
            def ask(target: str, index: int) -> socket.socket:
                client = stack.enter_context(socket.create_connection(("127.0.0.1", self.leader.port), 300))
                client.sendall(f"GET {target}&index={index}&wait=10m HTTP/1.1\r\nHost: x\r\n\r\n".encode())
                return client

            def all_wait() -> bool:
                index = int(self.metric("bellwether_store_revision"))
                for number, client in enumerate(clients):
                    poll = select.poll()
                    poll.register(client, select.POLLIN)
                    if poll.poll(0):
                        assert client.recv(4096).startswith(b"HTTP/1.1 200")
                        client.close()
                        clients[number] = ask(targets[number], index)
                return self.metric("bellwether_store_watches") >= len(targets)
            first_index = int(self.metric("bellwether_store_revision"))
            clients = [ask(target, first_index) for target in targets]
            until(all_wait, "all queries wait", seconds=600)
            yield clients
        until(lambda: self.metric("bellwether_store_watches") <= before, "the queries have ended")
