"""Bellwether and real etcd behind one interface. Each member has a machine of its own (harness/network.py)."""
import contextlib
import http.client
import json
import pathlib
import shutil
import tempfile

import rig
from harness import network, processes
from harness.cluster import SIGTERM
from harness.waiting import DEADLINE_S, until

VOTERS = 3


def call(node, path, timeout=5, **request):
    """Calls etcd's JSON gateway. A refusal raises ConnectionError, so that until() retries it."""
    with contextlib.closing(http.client.HTTPConnection(node.address, timeout=timeout)) as connection:
        try:
            connection.request("POST", f"/v3/{path}", json.dumps(request))
            response = connection.getresponse()
            body = response.read()
        except http.client.HTTPException as error:
            raise ConnectionError(repr(error)) from error
    if response.status != 200:
        raise ConnectionError(body.decode())
    return json.loads(body)


def wait_for_leader(store):
    """Waits until every member serves a linearizable read, and returns the leader."""
    def leads(node):
        call(node, "kv/range", key="YQ==")
        status = call(node, "maintenance/status")
        return status.get("leader") == status["header"]["member_id"]

    def only_leader():
        leaders = [node for node in store.nodes if leads(node)]
        return leaders[0] if len(leaders) == 1 else None
    return until(only_leader, "all members serve, and one leads")


def move_leader(store, target):
    def has_moved():
        leader = wait_for_leader(store)
        if leader is not target:
            member = call(target, "maintenance/status")["header"]["member_id"]
            call(leader, "maintenance/transfer-leadership", targetID=member)
        return leader is target
    until(has_moved, f"{target.name} leads")


class Bellwether(network.NetworkCluster):
    def start_members(self, learners=0):
        self.start(VOTERS)
        self.wait_until_whole(VOTERS)
        for _ in range(learners):
            self.new_node().start("--learner", "--clusterip", self.nodes[0].address, *self.flags)
        wait_for_leader(self)


class EtcdMember:
    def __init__(self, cluster, number):
        self.cluster, self.number, self.host = cluster, number, cluster.network.add_host()
        self.name, self.address = f"etcd{number}", f"{self.host.ip}:2379"
        self.process = None

    def start(self):
        peers = [f"{one.host.ip}:2380" for one in self.cluster.nodes]
        self.process = rig.start_etcd(self.cluster.directory, self.number, self.address, peers, self.host.entrance)

    def signal(self, number):
        self.process.send_signal(number)

    def stop(self):
        self.signal(SIGTERM)
        self.process.wait(DEADLINE_S)

    def kill(self):
        processes.kill(self.process)


class Etcd:
    """It has no learners, because those of etcd serve neither watches nor leases."""

    def __init__(self):
        self.network = network.Network()
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="bellwether-etcd-"))
        self.nodes = [EtcdMember(self, number) for number in range(VOTERS)]

    def start_members(self):
        for node in self.nodes:
            node.start()
        wait_for_leader(self)

    def close(self):
        for node in self.nodes:
            if node.process:
                node.kill()
        shutil.rmtree(self.directory, ignore_errors=True)
