"""Resolvers with the settings of docs/dns.md. Each runs on a host of its own, because glibc asks only port 53."""
import pathlib
import re
import subprocess

from harness import network, processes

PAGE = (pathlib.Path(__file__).resolve().parents[3] / "docs" / "dns.md").read_text()
# These settings keep a resolver in the foreground, and away from the machine's own files.
UNBOUND = 'server:\n  username: ""\n  chroot: ""\n  pidfile: ""\n  use-syslog: no\n'
RESOLVED = ("mount -t tmpfs tmpfs /run && mkdir -p /run/systemd/resolved.conf.d /run/systemd/resolve && "
            "chown nobody /run/systemd/resolve && cp resolver.conf /run/systemd/resolved.conf.d && "
            "exec setpriv --reuid nobody --inh-caps +net_bind_service,+net_raw,+setpcap "
            "--ambient-caps +net_bind_service,+net_raw,+setpcap systemd-resolved")
COMMANDS = {
    "dnsmasq": ["dnsmasq", "--no-daemon", "--no-resolv", "--no-hosts", "--conf-file=resolver.conf"],
    "unbound": ["unbound", "-d", "-c", "resolver.conf"],
    "systemd-resolved": ["sh", "-c", RESOLVED],
}


class Resolver:
    def __init__(self, name: str, cluster: network.NetworkCluster, host: network.Host) -> None:
        """Prepares the resolver for the cluster's first three nodes."""
        self.name = name
        self.folder = cluster.directory / name
        self.folder.mkdir(exist_ok=True)
        [settings] = re.findall(rf"^```{name}\n(.+?)^```", PAGE, re.M | re.S)
        settings = re.sub(r"10\.0\.0\.(\d)", lambda found: cluster.nodes[int(found[1]) - 1].host.ip, settings)
        (self.folder / "resolver.conf").write_text(settings + (UNBOUND if name == "unbound" else ""))
        (self.folder / "resolv.conf").write_text(f"nameserver 127.0.0.{53 if name == 'systemd-resolved' else 1}\n")
        # A command after these words runs on the host, and asks this resolver.
        self.entrance: list[str] = [*host.entrance, "unshare", "--mount", "sh", "-c",
                                    'mount --bind "$0" /etc/resolv.conf && exec "$@"', str(self.folder / "resolv.conf")]

    def start(self) -> "subprocess.Popen[bytes]":
        with open(self.folder / "log", "ab") as log:
            return processes.start([*self.entrance, *COMMANDS[self.name]], cwd=self.folder, stderr=log)
