"""Nodes whose links, disks, clocks and power obey."""
import re

from clock import JumpingClock
import disk as disk_library
import power
from disk import FaultyDisk
from harness import network, slow_links
from harness.waiting import until
from preload import preloaded

BARRIER_S = 120
LAG_MAX = 1000  # entries, while clients append
# A node logs this when another one has decided a different entry. No fault here restores an old copy, which would explain it.
DIVERGED = re.compile("are of two histories")


class FaultyCluster(network.NetworkCluster):
    def __init__(self, programs, random, own_flags=()):
        super().__init__(programs)
        self.random = random
        self.own_flags = own_flags
        self.barrier_s: float = BARRIER_S
        self.disks = {}
        self.clocks = {}  # empty: there is no such library in this build
        self.slow_links = None  # from start() on, where the machine has them

    def new_node(self, port=None):
        node = super().new_node(port)
        node.own_flags += self.own_flags
        self.disks[node] = FaultyDisk(node)
        libraries = [disk_library.LIBRARY, power.LIBRARY]  # a disk that hangs must not hold up the power cut
        node.environment |= power.own_environment(node, self.random.randrange(1000))
        if self.program(JumpingClock.LIBRARY).exists():
            self.clocks[node] = JumpingClock(node)
            node.environment |= self.clocks[node].environment
            libraries.append(JumpingClock.LIBRARY)
        node.environment |= preloaded(node, *libraries)
        return node

    def start(self, count):
        super().start(count)
        if not slow_links.why_not():
            self.slow_links = slow_links.SlowLinks(self.program("slow_links"), self.network.hosts, self.random.randrange(1000))
        for node in self.nodes:  # from its next start on: through whom it would come back if it was removed meanwhile
            node.flags = ["--rejoin", "--join-timeout", "5",
                          *(word for other in self.nodes if other is not node for word in ("--clusterip", other.address))]
        return self.nodes

    def faults(self):
        return super().faults() + self.lines_matching(DIVERGED)

    def by_id(self, node_id):
        """As they are now: whoever was removed comes back under another one."""
        for node in self.running():
            try:
                node.id = node.status()["member"]
            except OSError:
                continue
            if node.id == node_id:
                return node
        return None

    def wait_until_whole(self, count=None):
        """Whoever ends meanwhile is started again: its last write had failed, or it had been removed."""
        def whole():
            for node in self.nodes:
                if not node.is_running():
                    node.start()
            leader = next((node for node in self.nodes if node.status()["role"] == "leader"), None)
            members = leader.status()["members"] if leader else []
            return leader if len(members) == len(self.nodes) and all(
                member["vote"] and member["reachable"] and (member["leads"] or (member["lag"] is not None and member["lag"] <= LAG_MAX))
                for member in members) else None
        return until(whole, f"all {len(self.nodes)} members vote, reach each other and have caught up", seconds=self.barrier_s)
