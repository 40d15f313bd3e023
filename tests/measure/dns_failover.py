#!/usr/bin/env python3
"""Calls getaddrinfo() 20 times a second behind each resolver, while a service moves and members fail. Needs root.

The service moves four times a second. An answer's age is the time from the move that outdated it to the lookup."""
import contextlib
import ipaddress
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import time

import rig
from disk import FaultyDisk
from dns_cases import put
from harness import network, processes
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from resolvers import COMMANDS, Resolver

FIRST_ADDRESS = ipaddress.IPv4Address("10.9.0.0")
OUTDATED_S = 2
# Each lookup has a thread, so that a slow one does not lower the rate.
CLIENT = """
import os, socket, threading, time
def look_up():
    began = time.monotonic()
    try:
        found = socket.getaddrinfo("pg.service.consul", 5432)[0][4][0]
    except OSError:
        found = "failed"
    os.write(1, f"{began} {time.monotonic() - began} {found}\\n".encode())
while True:
    threading.Thread(target=look_up).start()
    time.sleep(0.05)  # the rate
"""


class FailingCluster(network.NetworkCluster):
    def __init__(self, programs: pathlib.Path, seconds: float) -> None:
        super().__init__(programs, ("--quiet",))
        self.disks: dict[Node, FaultyDisk] = {}
        self.seconds = seconds
        self.start(3)
        self.leader = self.wait_until_whole(3)
        for _ in range(100):
            self.leader.ask({"type": "append", "message": "x" * 50_000})
        self.moved_at: list[float] = []
        self.move()

    def new_node(self, port: int | None = None) -> Node:
        node: Node = super().new_node(port)
        self.disks[node] = FaultyDisk(node)
        return node

    def move(self) -> None:
        address = str(FIRST_ADDRESS + len(self.moved_at))
        put(self.leader.address, "catalog/register", {"Node": "db", "Address": address, "Service": {"Service": "pg"}})
        self.moved_at.append(time.monotonic())

    def keep_moving(self) -> None:
        while True:
            with contextlib.suppress(OSError, AssertionError):
                self.move()
            time.sleep(0.25)  # the rate

    def age_of(self, address: str, asked_at: float) -> float:
        successor = int(ipaddress.IPv4Address(address)) - int(FIRST_ADDRESS) + 1
        return max(0, asked_at - self.moved_at[successor]) if successor < len(self.moved_at) else 0

    def healthy_followers(self) -> list[Node]:
        until(lambda: all(curl(node, "/readyz").status == 200 for node in self.nodes), "all members are ready")
        self.leader = self.wait_until_whole(3)
        return [node for node in self.nodes if node is not self.leader]

    def give_up_leader(self) -> Node:
        """Returns the leader, and sends the next moves to another member."""
        follower = self.healthy_followers()[0]
        former, self.leader = self.leader, follower
        time.sleep(0.1)  # a move in flight would hang at a member that fails
        return former

    def hold(self) -> None:
        time.sleep(self.seconds)  # the duration of a fault

    def kill_leader(self) -> None:
        node = self.give_up_leader()
        node.kill()
        self.hold()
        node.start()

    def replace_member(self) -> None:
        node = self.healthy_followers()[0]
        node.kill()
        shutil.rmtree(node.data)
        link = ["dev", f"link{node.host.number}", "root"]
        subprocess.run(["tc", "qdisc", "add", *link, *"tbf rate 4mbit burst 64k latency 20ms".split()], check=True)
        node.start("--quiet", "--clusterip", self.leader.address)
        self.hold()
        subprocess.run(["tc", "qdisc", "del", *link], check=True)
        until(lambda: self.is_voter(node), "the new member votes")

    def hang_disk(self) -> None:
        disk = self.disks[self.healthy_followers()[1]]
        disk.set("write", "sync", hangs=1)
        # The follower takes entries into its memory until the leader's window is full.
        for _ in range(1000):
            self.leader.ask({"type": "append", "message": "x" * 50_000})
        self.hold()
        disk.set("write", "sync", hangs=0)

    def pause_leader(self) -> None:
        node = self.give_up_leader()
        node.signal(signal.SIGSTOP)
        self.hold()
        node.signal(signal.SIGCONT)

    def cut_off_leader(self) -> None:
        self.network.cut(self.give_up_leader().host, self.hosts(self.nodes))
        self.hold()
        self.network.heal()

    def lose_majority(self) -> None:
        """Two machines vanish, for the resolvers too."""
        for node in self.healthy_followers():
            self.network.cut(node.host, self.network.hosts)
        self.hold()
        self.network.heal()

    def kill_majority(self) -> None:
        followers = self.healthy_followers()
        for node in followers:
            node.kill()
        self.hold()
        for node in followers:
            node.start()


def start_lookups(cluster: FailingCluster, name: str) -> pathlib.Path:
    resolver = Resolver(name, cluster, cluster.network.add_host())
    resolver.start()
    probe = [*resolver.entrance, "getent", "hosts", "pg.service.consul"]
    until(lambda: subprocess.run(probe, capture_output=True, check=False).returncode == 0, f"{name} answers")
    with open(resolver.folder / "lookups", "ab") as output:
        processes.start([*resolver.entrance, sys.executable, "-c", CLIENT], stdout=output)
    return resolver.folder / "lookups"


def summary(cluster: FailingCluster, output: pathlib.Path, begin: float, end: float) -> str:
    rows = [(float(at), float(took), found) for at, took, found in map(str.split, output.read_text().splitlines())
            if begin <= float(at) < end]
    ages = [cluster.age_of(found, at) for at, _, found in rows if found != "failed"]
    return (f"{len(rows):4} lookups, {len(rows) - len(ages):3} failed, "
            f"{sum(age > OUTDATED_S for age in ages):3} outdated, oldest {max(ages, default=0):4.1f} s, "
            f"slowest {max(took for _, took, _ in rows):5.2f} s")


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--seconds", type=float, default=10, help="the duration of each fault")
    parser.add_argument("--resolvers", nargs="+", choices=COMMANDS, default=["dnsmasq", "unbound"], help="in the PATH")
    options = parser.parse_args()
    with contextlib.closing(FailingCluster(options.bin, options.seconds)) as cluster:
        outputs = {name: start_lookups(cluster, name) for name in options.resolvers}
        threading.Thread(target=cluster.keep_moving, daemon=True).start()
        periods = {}
        for fault in (cluster.kill_leader, cluster.replace_member, cluster.hang_disk, cluster.pause_leader,
                      cluster.cut_off_leader, cluster.kill_majority, cluster.lose_majority):
            print(fault.__name__, file=sys.stderr)
            begin = time.monotonic()
            fault()
            cluster.healthy_followers()
            periods[fault.__name__] = (begin, time.monotonic())
        time.sleep(10)  # glibc gives up on the last lookups after this time
        for name, output in outputs.items():
            for title, period in periods.items():
                print(f"{name:17}{title:15}{summary(cluster, output, *period)}")


if __name__ == "__main__":
    main()
