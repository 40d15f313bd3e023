#!/usr/bin/env python3
"""The pause from the leader's kill to the next put, for Bellwether and etcd on the same limited links, in turns.
Both get values of 1 MB by HTTP, and the load goes on at the survivors. Needs root."""
import base64
import concurrent.futures
import contextlib
import http.client
import json
import multiprocessing
import pathlib
import statistics
import threading
import time
from collections.abc import Callable

import rig
from harness import network, processes
from harness.cluster import Node
from harness.waiting import until

SITUATIONS = ["idle", "flood", "catch-up", "readers", "slow-voter"]
VALUE = b"x" * 1_000_000
READERS = 24
LOAD_S = 5
PAUSE_MAX_S = 30
Request = tuple[str, bytes | None]
PUT: Request = ("/v3/kv/put", b'{"key":"aw==","value":"dg=="}')


def call(node: Node, request: Request, seconds: float = 20) -> bytes | None:
    """Returns the response, or None if the request fails."""
    path, body = request
    with contextlib.suppress(OSError, http.client.HTTPException):
        with contextlib.closing(http.client.HTTPConnection(node.address, timeout=seconds)) as connection:
            connection.request("POST" if body else "GET", path, body)
            response = connection.getresponse()
            return response.read() if response.status == 200 else None
    return None


class Bellwether:
    write: Request = ("/v1/topics/bulk/messages", VALUE)
    read: Request = ("/v1/topics/bulk/messages?limit=1", None)

    def __init__(self, cluster: network.NetworkCluster, members: int) -> None:
        cluster.start(members)
        cluster.wait_until_whole(members)

    def start(self, node: Node) -> None:
        node.start()


class Etcd:
    write: Request = ("/v3/kv/put", b'{"key":"Yg==","value":"' + base64.b64encode(VALUE) + b'"}')
    read: Request = ("/v3/kv/range", b'{"key":"Yg=="}')

    def __init__(self, cluster: network.NetworkCluster, members: int) -> None:
        self.nodes = [cluster.new_node() for _ in range(members)]
        for node in self.nodes:
            self.start(node)

    def start(self, node: Node) -> None:
        peers = [f"{other.host.ip}:2380" for other in self.nodes]
        node.process = rig.start_etcd(node.directory, self.nodes.index(node), node.address, peers, node.entrance)


def leader_among(nodes: list[Node]) -> Node | None:
    for node in nodes:
        status = json.loads(call(node, ("/v3/maintenance/status", b"{}")) or "{}")
        if "leader" in status and status["leader"] == status["header"]["member_id"]:
            return node
    return None


def in_background(work: Callable[[], object]) -> None:
    threading.Thread(target=work, daemon=True).start()


def repeat(request: Request, nodes: list[Node]) -> None:
    """Sends the request to the first of the nodes that runs, until none does."""
    while node := next((node for node in nodes if node.is_running()), None):
        if not call(node, request):
            time.sleep(0.1)


def time_to_put(node: Node) -> float:
    """A put that was passed on to the dead leader may hang for seconds, so further ones start beside it."""
    began, done = time.monotonic(), threading.Event()
    while not done.is_set() and (waited := time.monotonic() - began) < PAUSE_MAX_S:
        in_background(lambda: done.set() if call(node, PUT) else None)
        done.wait(0.02 + waited / 20)
    return time.monotonic() - began


def measure(programs: pathlib.Path, kind: type[Bellwether] | type[Etcd], situation: str, mbit: int) -> float:
    with contextlib.closing(network.NetworkCluster(programs, ["--quiet"])) as cluster:
        # Of five members, a majority is in sync while one catches up.
        system = kind(cluster, 5 if situation == "catch-up" else 3)
        leader = until(lambda: leader_among(cluster.nodes), "a member leads")
        until(lambda: call(leader, PUT) and call(leader, system.write), "the cluster takes writes")
        nodes = sorted(cluster.nodes, key=lambda node: node is not leader)
        if situation == "catch-up":
            nodes[-1].kill()
            for _ in range(100):
                until(lambda: call(leader, system.write), "the leader takes a write")
        for node in nodes:
            node.host.limit_at_switch(mbit // 5 if situation == "slow-voter" and node is nodes[-1] else mbit)
        if situation == "catch-up":
            system.start(nodes[-1])
        elif situation != "idle":
            for _ in range(2):
                in_background(lambda: repeat(system.write, nodes))
            for _ in range(READERS if situation == "readers" else 0):
                in_background(lambda: repeat(system.read, nodes))
        time.sleep(0.5 if situation in ("idle", "catch-up") else LOAD_S)
        processes.kill(until(lambda: leader_among(nodes), "a member leads").process)
        return time_to_put(next(node for node in nodes if node.is_running()))


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", nargs="+", choices=SITUATIONS, default=SITUATIONS, help="the situations")
    parser.add_argument("--mbit", nargs="+", type=int, default=[100, 1000], help="the rates of the links")
    parser.add_argument("--turns", type=int, default=3, help="kills for each figure")
    options = parser.parse_args()
    if obstacle := network.why_not():
        parser.error(obstacle)
    print(f"median and longest pause in seconds; {PAUSE_MAX_S} means that no put succeeded")
    kinds: list[type[Bellwether] | type[Etcd]] = [Bellwether, Etcd]
    for mbit in options.mbit:
        for situation in options.only:
            pauses: dict[str, list[float]] = {kind.__name__: [] for kind in kinds}
            for kind in kinds * options.turns:
                # A process can enter only one network.
                with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
                    pauses[kind.__name__].append(pool.submit(measure, options.bin, kind, situation, mbit).result())
            print(f"{mbit:5} Mbit/s  {situation:11}",
                  *(f"{name} {statistics.median(all_s):5.2f} {max(all_s):5.2f}  " for name, all_s in pauses.items()),
                  flush=True)


if __name__ == "__main__":
    main()
