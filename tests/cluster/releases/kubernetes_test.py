"""The pods of deploy/kubernetes as processes of this machine. Each has a loopback address of its own, and a library
stands in for the cluster's DNS (tests/host_names)."""
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
from collections.abc import Iterable, Sequence

from case import ClusterTest
from closed import Access
from harness import processes
from harness.cluster import SIGTERM, Node
from harness.waiting import DEADLINE_S, until
from preload import preloaded

MANIFEST = (pathlib.Path(__file__).resolve().parents[3] / "deploy" / "kubernetes" / "bellwether.yaml").read_text()
SERVICE = "bellwether-members.test.svc"
NO_SERVICE_LINKS = "\n      enableServiceLinks: false"


def listed(key: str) -> list[str]:
    """Returns the items of the manifest's list under that key."""
    return re.findall(r"- (.*)", re.findall(rf"^ +{key}:\n((?: +- .*\n)+)", MANIFEST, re.MULTILINE)[0])


def service_variables(name: str, address: str, ports: Sequence[tuple[str, str, str]]) -> dict[str, str]:
    """Returns what a kubelet sets for one service. Each port has a name, a number and a protocol."""
    variables = {"SERVICE_HOST": address, "SERVICE_PORT": ports[0][1]}
    for port_name, number, protocol in ports:
        protocol = protocol.lower() or "tcp"
        link, url = f"PORT_{number}_{protocol}", f"{protocol}://{address}:{number}"
        variables.setdefault("PORT", url)
        variables |= {f"SERVICE_PORT_{port_name}": number, link: url, f"{link}_PROTO": protocol,
                      f"{link}_PORT": number, f"{link}_ADDR": address}
    return {f"{name}_{key}".upper().replace("-", "_"): value for key, value in variables.items()}


def environment_of(pod: str, namespace: str, manifest: str = MANIFEST) -> dict[str, str]:
    """Returns all variables of a pod's container. deployments_test.py compares them with those of a real one."""
    variables = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/", "HOSTNAME": pod,
                 **service_variables("kubernetes", "10.96.0.1", [("https", "443", "TCP")])}
    for name, spec in re.findall(r"kind: Service\nmetadata:\n  name: (\S+)\n(.*?)\n---", manifest, re.DOTALL):
        if NO_SERVICE_LINKS not in manifest and "clusterIP: None" not in spec:
            ports = re.findall(r"{name: (\S+), port: (\d+).*?(?:protocol: (\w+))?}", spec)
            variables |= service_variables(name, "127.96.0.10", ports)
    for name, field in re.findall(r"- name: (\w+)\n +valueFrom: .*metadata\.(\w+)", manifest):
        variables[name] = {"name": pod, "namespace": namespace}[field]
    return variables | dict(re.findall(r"- name: (\w+)\n +value: (.*)", manifest))


def host_of(pod: Node) -> str:
    return pod.address.partition(":")[0]


def is_ready(pod: Node) -> bool:
    probe = ["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "30", f"http://{pod.address}/readyz"]
    return subprocess.run(probe, capture_output=True, check=False).returncode == 0


class Pods(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.manifest = MANIFEST
        self.access = Access(self.addCleanup).use(self.addCleanup)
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
        environment = environment_of(name, "test", self.manifest)
        self.assertIn("BELLWETHER_SECRET", environment)
        environment |= {"BELLWETHER_SECRET": str(self.access.secret), "HOST_NAMES_FILE": str(self.names),
                        "PATH": f"{pod.directory}:{environment['PATH']}"}
        environment |= {key: value for key, value in os.environ.items()
                        if key.endswith(("SAN_OPTIONS", "BELLWETHER_HEARTBEAT"))}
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

    def test_start_with_the_variables_that_kubernetes_sets_for_services(self) -> None:
        """Each node took the variable of the service bellwether-dns for --dns-port, and exited with status 2."""
        self.assertIn(NO_SERVICE_LINKS, MANIFEST)
        self.manifest = MANIFEST.replace(NO_SERVICE_LINKS, "")
        variables = environment_of("bellwether-0", "test", self.manifest)
        self.assertEqual("udp://127.96.0.10:53", variables["BELLWETHER_DNS_PORT"])
        self.start_cluster()

    def test_have_certificates_for_every_name_of_their_service(self) -> None:
        pod = self.pods[0]
        self.publish([])
        self.start(pod, join_timeout="0.2")
        until(lambda: is_ready(pod), "pod 0 has started a cluster")
        context = ssl.create_default_context(cafile=self.access.authority)
        for name in ("bellwether", "bellwether.test", "bellwether.test.svc", "bellwether.test.svc.cluster.local"):
            with self.subTest(name), socket.create_connection((host_of(pod), self.port), DEADLINE_S) as connection:
                context.wrap_socket(connection, server_hostname=name).close()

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
