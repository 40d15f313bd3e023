"""The pods of deploy/kubernetes as processes of this machine. Each has a loopback address of its own, and a library
stands in for the cluster's DNS (tests/host_names)."""
import os
import pathlib
import re
import shutil
import subprocess
from collections.abc import Iterable

from case import ClusterTest
from closed import Access
from harness import processes
from harness.cluster import SIGTERM, Node
from harness.waiting import until
from preload import preloaded

MANIFEST = (pathlib.Path(__file__).resolve().parents[2] / "deploy" / "kubernetes" / "bellwether.yaml").read_text()
SERVICE = "bellwether-members.test.svc"


def listed(key: str) -> list[str]:
    """Returns the items of the manifest's list under that key."""
    return re.findall(r"- (.*)", re.findall(rf"^ +{key}:\n((?: +- .*\n)+)", MANIFEST, re.MULTILINE)[0])


def host_of(pod: Node) -> str:
    return pod.address.partition(":")[0]


def is_ready(pod: Node) -> bool:
    probe = ["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "30", f"http://{pod.address}/readyz"]
    return subprocess.run(probe, capture_output=True, check=False).returncode == 0


class Pods(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        Access(self.addCleanup).use(self.addCleanup)
        self.port = processes.free_port()
        self.pods = [self.cluster.new_node(self.port) for _ in range(3)]
        self.names = self.cluster.directory / "names"
        self.give_addresses("127.0.1")

    def give_addresses(self, network: str) -> None:
        for number, pod in enumerate(self.pods):
            pod.address = f"{network}.{number + 1}:{self.port}"

    def publish(self, pods: Iterable[Node]) -> None:
        """From now on the names lead to these pods only."""
        hosts = {pod: host_of(pod) for pod in pods}
        entries = [f"bellwether-{number}.{SERVICE}={hosts.get(pod, '')}" for number, pod in enumerate(self.pods)]
        staged = self.names.with_suffix(".new")
        staged.write_text(" ".join([f"{SERVICE}={','.join(hosts.values())}", *entries]))
        staged.replace(self.names)

    def start(self, pod: Node, join_timeout: str = "60") -> None:
        """Runs the manifest's command, with this machine's address, port and directory in the place of a pod's."""
        name = f"bellwether-{self.pods.index(pod)}"
        words = "\n".join(listed("args"))
        for theirs, ours in (("$(POD)", name), ("$(NAMESPACE)", "test"), (":8001", f":{self.port}"),
                             ("=0.0.0.0", f"={pod.address}"), ("/data/node", str(pod.data)),
                             ("--join-timeout=45", f"--join-timeout={join_timeout}")):
            self.assertIn(theirs, words)
            words = words.replace(theirs, ours)
        # The library is for the node alone, since a sanitizer's runtime comes with it.
        wrapper = pod.directory / "bellwether-node"
        wrapper.write_text(f"#!/bin/sh\nLD_PRELOAD='{preloaded(pod, 'host_names.so')['LD_PRELOAD']}' "
                           f"exec '{self.cluster.program('bellwether-node')}' \"$@\"\n")
        wrapper.chmod(0o755)
        environment = {**os.environ, "POD": name, "HOST_NAMES_FILE": str(self.names),
                       "PATH": f"{pod.directory}:{os.environ['PATH']}"}
        with open(pod.stderr, "ab") as said:
            pod.process = processes.start([*listed("command"), *words.splitlines()], stderr=said, env=environment)

    def start_cluster(self) -> str:
        """Starts all pods at once, and returns the cluster's id. No name exists until pod 0 has started the cluster."""
        self.publish([])
        for pod in self.pods:
            self.start(pod, join_timeout="0.2" if pod is self.pods[0] else "60")
        until(lambda: is_ready(self.pods[0]), "pod 0 has started a cluster")
        self.publish(self.pods)
        return self.wait_until_one_cluster()

    def wait_until_one_cluster(self) -> str:
        for pod in self.pods:
            until(lambda: is_ready(pod) and self.cluster.is_voter(pod), f"{pod.name} is ready and votes")
        self.cluster.wait_until_whole(3)
        cluster, = {pod.status()["cluster"] for pod in self.pods}
        return str(cluster)

    def stop(self, *pods: Node) -> None:
        for pod in pods:
            pod.signal(SIGTERM)
        for pod in pods:
            self.assertEqual(0, pod.wait_for_exit(), pod.said())

    def test_that_start_together_make_one_cluster_and_find_each_other_at_new_addresses(self) -> None:
        """With --makeMasterOnError for all of them, each pod started a cluster of its own before its name was known."""
        self.assertRegex(MANIFEST, r"\n  clusterIP: None\n(  #.*\n)*  publishNotReadyAddresses: true\n")
        self.assertIn("\n  podManagementPolicy: Parallel\n", MANIFEST)
        cluster = self.start_cluster()
        self.stop(*self.pods)
        self.publish([])
        self.give_addresses("127.0.2")
        for pod in self.pods:
            self.start(pod)
        for pod in self.pods:
            until(pod.status, f"{pod.name} runs, with addresses of the others that are no longer right")
        self.publish(self.pods)
        self.assertEqual(cluster, self.wait_until_one_cluster())

    def test_take_pod_0_back_when_it_has_lost_its_volume(self) -> None:
        cluster = self.start_cluster()
        self.stop(self.pods[0])
        shutil.rmtree(self.pods[0].data)
        self.start(self.pods[0])
        self.assertEqual(cluster, self.wait_until_one_cluster())

    def test_come_back_although_only_ready_ones_have_names(self) -> None:
        """None became ready: that needs a majority, a majority needed the names, and the names needed a ready pod."""
        cluster = self.start_cluster()
        self.stop(*self.pods)
        self.publish([])
        for pod in self.pods:
            self.start(pod)

        def all_have_names() -> bool:
            ready = [pod for pod in self.pods if is_ready(pod)]
            self.publish(ready)
            return ready == self.pods
        until(all_have_names, "all pods are ready")
        self.assertEqual(cluster, self.wait_until_one_cluster())
