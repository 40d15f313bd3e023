"""Kubernetes with one worker. The machine runs containerd, the kubelet and kube-proxy.

The control plane, CoreDNS and kubectl run beside the test, where they need no emulation.
"""
import base64
import json
import os
import pathlib
import shutil
from collections.abc import Callable
from typing import Any

import conda_forge
from case import programs
from containers import ROOT, output_of
from harness import processes
from harness.network import OUTSIDE
from kube_apiserver import SERVICE_NETWORK, ApiServer
from vm.machine import TIMEOUT_S, Machine, eventually

POD_NETWORK = "10.244.0.0/24"
VOLUMES = 10
CONTAINERD = """version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:latest"
cni.bin_dir = "/usr/lib/cni"
"""
CNI = {"cniVersion": "1.0.0", "name": "pods", "plugins": [
    {"type": "bridge", "isDefaultGateway": True, "hairpinMode": True,
     "ipam": {"type": "host-local", "subnet": POD_NETWORK}}]}
KUBELET = {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
           "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
           "authorization": {"mode": "AlwaysAllow"}, "clusterDNS": [OUTSIDE.ip], "clusterDomain": "cluster.local",
           "runtimeRequestTimeout": "10m", "localStorageCapacityIsolation": False}
# As with kubeadm, an answer may be 30 s old.
COREFILE = """. {
    kubernetes cluster.local {
        kubeconfig kubeconfig test
        ttl 30
    }
    cache 30
}
"""
RESOLVER = f"""nameserver {OUTSIDE.ip}
search default.svc.cluster.local svc.cluster.local cluster.local
options ndots:5
"""


def pinned(name: str) -> pathlib.Path:
    """Ignores an installed program, because the versions have to fit together."""
    return pathlib.Path(conda_forge.fetched("bin", name))


def fetch_programs(files: pathlib.Path) -> None:
    """Needs the host's network."""
    for name in ("kubectl", "coredns"):
        pinned(name)
    for name in ("kubelet", "kube-proxy"):
        shutil.copy(pinned(name), files)


class Kubernetes:
    def __init__(self, folder: pathlib.Path, machine: Machine, add_cleanup: Callable[..., None]) -> None:
        self.folder, self.machine = folder, machine
        self.api = ApiServer(folder, add_cleanup, OUTSIDE.ip)
        (folder / "deploy").symlink_to(ROOT / "deploy")
        (folder / "resolv.conf").write_text(RESOLVER)
        self._write_kubeconfig()
        self._start_worker()
        self._start_control_plane()
        self._create_volumes()
        eventually(lambda: any(not node["spec"].get("taints") for node in self.get("nodes")["items"]),
                   "the worker accepts pods")

    def get(self, path: str) -> Any:
        return json.loads(self.api.request("GET", f"/api/v1/{path}"))

    def shell(self, script: str) -> str:
        """Runs an operator's commands. Their kubectl knows only this cluster."""
        path = f"{pinned('kubectl').parent}:{programs().resolve()}:{os.defpath}"
        return output_of("env", "--ignore-environment", "--chdir", self.folder, f"HOME={self.folder}", f"PATH={path}",
                         "KUBECONFIG=kubeconfig", "sh", "-ec", script, seconds=2 * TIMEOUT_S)

    def entrance(self) -> list[object]:
        """Returns the words before a command that is to resolve names as a pod does."""
        return ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc/resolv.conf; exec "$@"',
                self.folder / "resolv.conf"]

    def _write_kubeconfig(self) -> None:
        authority = base64.b64encode(self.api.authority.read_bytes()).decode()
        (self.folder / "kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test",
                          "cluster": {"server": self.api.url, "certificate-authority-data": authority}}],
            "users": [{"name": "test", "user": {"token": self.api.admin_token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))

    def _start_worker(self) -> None:
        machine = self.machine
        # Otherwise the probes of the pods time out on a busy host.
        machine.counts_instructions = True
        machine.boot()
        machine.write("/etc/kubeconfig", (self.folder / "kubeconfig").read_text())
        machine.write("/etc/containerd/config.toml", CONTAINERD)
        machine.write("/etc/cni/net.d/pods.conflist", json.dumps(CNI))
        machine.write("/etc/kubelet.json", json.dumps(KUBELET))
        machine.add_service("kubelet", "/mnt/kubelet --kubeconfig /etc/kubeconfig --config /etc/kubelet.json "
                            f"--node-ip {machine.ip} --housekeeping-interval 50s", after="containerd.service")
        machine.add_service("kube-proxy", "sh -ec 'modprobe -a br_netfilter nf_conntrack; "
                            f"exec /mnt/kube-proxy --kubeconfig /etc/kubeconfig --cluster-cidr {POD_NETWORK}'")
        machine.run("""systemctl enable --now containerd
                       for image in /mnt/*.tar; do ctr --namespace k8s.io images import $image; done
                       systemctl enable --now kubelet kube-proxy""")
        for subnet in (POD_NETWORK, SERVICE_NETWORK):
            output_of("ip", "route", "add", subnet, "via", machine.ip)

    def _start_control_plane(self) -> None:
        (self.folder / "Corefile").write_text(COREFILE)
        common = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"]
        components = {"kube-controller-manager": [*common, "--node-monitor-grace-period=1h"], "kube-scheduler": common,
                      "coredns": []}
        for name, flags in components.items():
            with open(self.folder / f"{name}.log", "w") as log:
                processes.start([pinned(name), *flags], cwd=self.folder, env={}, stdout=log, stderr=log)

    def _create_volumes(self) -> None:
        """Each claim gets an empty directory that belongs to root, like a new disk. None is used twice."""
        paths = [f"/srv/volume-{number}" for number in range(VOLUMES)]
        self.machine.run(f"mkdir {' '.join(paths)}")
        here = {"key": "kubernetes.io/hostname", "operator": "In", "values": [self.machine.name]}
        for path in paths:
            self.api.create("persistentvolumes", {"metadata": {"name": os.path.basename(path)}, "spec": {
                "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": path},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}}}})
