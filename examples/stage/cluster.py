"""Three nodes on free ports of 127.0.0.1, and calls by HTTP that any of them may answer."""
import http.client
import json
import pathlib
import random
import socket
from typing import Any

from stage.program import Failure, Program, environment, until

reserved: list[socket.socket] = []


def free_port() -> int:
    """The port lies below those of outgoing connections, one of which could take it while its node is down. A name in
    the kernel keeps other runs of this script, and Bellwether's tests, from choosing it meanwhile."""
    while True:
        port = random.randrange(22000, 32000)
        name = socket.socket(socket.AF_UNIX)
        try:
            name.bind(f"\0bellwether-port-{port}")
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", port))
        except OSError:
            name.close()
            continue
        reserved.append(name)
        return port


def request(port: int, method: str, path: str, body: str = "", headers: dict[str, str] = {}) -> tuple[int, str]:
    """Returns the status and the body, or the status 0 and the reason why no answer came."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        connection.request(method, path, body.encode() or None, headers)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)
    finally:
        connection.close()


class Cluster:
    def __init__(self, node_program: pathlib.Path, folder: pathlib.Path) -> None:
        self.node_program = node_program
        self.folder = folder
        self.ports = [free_port() for _ in range(3)]
        self.members = ",".join(f"127.0.0.1:{port}" for port in self.ports)
        self.nodes: dict[int, Program] = {}

    def start(self) -> None:
        for port in self.ports:
            self.start_node(port)

    def start_node(self, port: int) -> None:
        """Returns when all nodes that were started vote and reach each other."""
        first = self.ports[0]
        founds = ["--makeMasterOnError", "--join-timeout", "1"] if port == first else []
        command = [self.node_program, "--myport", port, "--clusterip", f"127.0.0.1:{first}", "--quiet", *founds]
        self.nodes[port] = Program(f"node-{port}", command, self.folder, environment(), lambda *_: None)
        self.nodes[port].until(self.master, "has joined")

    def master(self) -> int | None:
        """Returns the port of the master, if all nodes agree on it, vote and reach each other."""
        named = set()
        for port in self.nodes:
            status, text = request(port, "GET", "/v1/status")
            seen = json.loads(text) if status == 200 else {}
            ready = [member for member in seen.get("members", []) if member["vote"] and member["reachable"]]
            if len(ready) != len(self.nodes) or not seen["leader"]:
                return None
            named.add(int(seen["leader"]["address"].rpartition(":")[2]))
        return named.pop() if len(named) == 1 else None

    def call(self, method: str, path: str, body: str = "", headers: dict[str, str] = {}) -> str:
        """Asks one member after the other, so the call must be one that may be repeated."""
        def ask() -> list[str] | None:
            for port in self.ports:
                status, text = request(port, method, path, body, headers)
                if status == 200:
                    return [text]
                if 400 <= status < 500 and status != 429:
                    raise Failure(f"{method} {path} has got the status {status}: {text}")
            return None
        return until(ask, f"a member answers {method} {path}")[0]

    def get(self, path: str) -> Any:
        return json.loads(self.call("GET", path))

    def messages(self, log: str, query: str = "") -> list[str]:
        lines = self.call("GET", f"/v1/topics/{log}/messages{query}").splitlines()
        return [json.loads(line)["message"] for line in lines]
