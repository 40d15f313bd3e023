"""dnsmasq with the settings of docs/dns.md. It runs on a host of its own, because glibc asks only port 53."""
import pathlib
import re
import subprocess

from harness import network, processes

PAGE = (pathlib.Path(__file__).resolve().parents[3] / "docs" / "dns.md").read_text()
# These flags keep dnsmasq in the foreground, and away from the machine's own files.
DNSMASQ = ["dnsmasq", "--no-daemon", "--no-resolv", "--no-hosts", "--conf-file=resolver.conf"]


class Resolver:
    def __init__(self, cluster: network.NetworkCluster, host: network.Host) -> None:
        """Prepares the resolver for the cluster's first three nodes."""
        self.folder = cluster.directory / "dnsmasq"
        self.folder.mkdir(exist_ok=True)
        [settings] = re.findall(r"^```dnsmasq\n(.+?)^```", PAGE, re.M | re.S)
        settings = re.sub(r"10\.0\.0\.(\d)", lambda found: cluster.nodes[int(found[1]) - 1].host.ip, settings)
        (self.folder / "resolver.conf").write_text(settings)
        (self.folder / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        # A command after these words runs on the host, and asks this resolver.
        self.entrance: list[str] = [*host.entrance, "unshare", "--mount", "sh", "-c",
                                    'mount --bind "$0" /etc/resolv.conf && exec "$@"', str(self.folder / "resolv.conf")]

    def start(self) -> "subprocess.Popen[bytes]":
        with open(self.folder / "log", "ab") as log:
            return processes.start([*self.entrance, *DNSMASQ], cwd=self.folder, stderr=log)
