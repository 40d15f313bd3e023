"""Runs the programs in applications/ on the machines of a cluster, and collects their reports (beliefs.py).

Their arguments are a prefix for all keys, a seed, and the addresses of members.
"""
import os
import pathlib
import subprocess
import sys
import threading
import time

import go_programs
from beliefs import Application, Report
from harness import processes

SOURCES = pathlib.Path(__file__).resolve().parent / "applications"
LOCKS = {"etcd": ("steady-etcd-mutex", "steady-etcd-lock", "steady-etcd-campaign", "busy-etcd"),
         "consul": ("steady-consul", "busy-consul"),
         "library": ("steady-library", "busy-native"),
         "ctl": ("steady-ctl", "busy-native")}
WATCHES = {"etcd": ("plain", "with-leader"), "consul": ("query",), "library": ("watch",), "ctl": ("watch",)}
KEYS = ("busy", "quiet")
# The locks of bellwetherctl and the library pass on after twice this time and 15 s, which is most of a round. A shorter
# TTL would also shorten the time for which members tolerate an election.
NATIVE_TTL = "8s"


def build(folder):
    """Call this before the process enters its own network, since Go may have to download Consul's client."""
    go_programs.build_with_etcd([SOURCES / "application.go", SOURCES / "etcd.go"], folder / "etcd")
    subprocess.run(["go", "build", go_programs.QUICK_LINK, "-buildvcs=false", "-o", folder / "consul", "."],
                   cwd=SOURCES, check=True)


class Applications:
    def __init__(self, store, built, clients, prefix):
        self.store, self.built, self.clients, self.prefix = store, built, clients, prefix
        self.locks = {lock for client in clients for lock in LOCKS[client]}
        self.reports = []
        self._latest = {}
        self._running = []

    def start_on(self, node, seed, etcd_roams):
        """The Go clients use the member on their machine, unless etcd's roams. Ours begin there, and know all."""
        everybody = sorted(self.store.nodes, key=lambda other: other is not node)
        for client in self.clients:
            members = [node] if client == "consul" or (client == "etcd" and not etcd_roams) else everybody
            who = Application(client, node.name, tuple(member.name for member in members))
            addresses = ",".join(member.address for member in members)
            if client == "ctl":
                self._start_ctl(who, node, addresses, seed)
            else:
                program = self.store.program("library_application") if client == "library" else self.built / client
                self._start(who, node, [program, self.prefix, seed, addresses])

    def _start_ctl(self, who, node, addresses, seed):
        ctl = self.store.program("bellwetherctl")
        for key in KEYS:
            self._start(who, node, [ctl, "watch", f"{self.prefix}{key}/value", "--clusterip", addresses],
                        untimed=f"sees {key}:watch")
        for lock in LOCKS["ctl"]:
            is_busy = lock.startswith("busy")
            # With --wait, status 1 says that the lock has stayed taken.
            expected = "[01]" if is_busy else "0"
            loop = f'while :; do "$@"; case $? in {expected}) ;; *) echo "status $?" ;; esac; sleep 1; done'
            wait = ["--wait", f"{seed % 3}s"] if is_busy else []
            self._start(who, node, ["sh", "-c", loop, "sh", ctl, "lock", self.prefix + lock, "--clusterip", addresses,
                                    "--ttl", NATIVE_TTL, *wait, "--", sys.executable, "-S", SOURCES / "job.py", lock],
                        untimed=f"lost {lock}")

    def _start(self, who, node, command, untimed=None):
        """`untimed` is the verb and the subject for lines that consist only of a detail."""
        def read():
            for line in process.stdout:
                if untimed and " leads " not in line:
                    line = f"{time.monotonic()} {untimed} {line}"
                when, verb, subject, detail = line.rstrip("\n").split(" ", 3)
                report = Report(float(when), who, verb, subject, detail)
                self.reports.append(report)
                self._latest[who, verb, subject] = report

        with open(self._log_of(who), "ab") as log:
            process = processes.start([*node.host.entrance, *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                      stderr=log, text=True, env={**os.environ, "no_proxy": "*", "NO_PROXY": "*"})
        reader = threading.Thread(target=read, daemon=True)
        reader.start()
        self._running.append((who, process, reader))

    def _log_of(self, who):
        return self.store.directory / f"{who.client}-on-{who.machine}.log"

    def order_to_abandon_calls(self, node):
        for who, process, _ in self._running:
            if (who.client, who.machine) == ("etcd", node.name):
                print("abandon", file=process.stdin, flush=True)

    def latest(self, verb, since=0.0):
        """Returns the last report with this verb for each application and subject."""
        return [report for report in self._latest.copy().values() if report.verb == verb and report.time > since]

    def free_locks(self, since, without=None):
        """Returns the locks that nobody has held since then. The machine named `without` does not count."""
        held = {report.subject for report in self.latest("leads", since) if report.who.machine != without}
        return sorted(self.locks - held)

    def watchers_before(self, key, value, clients):
        """Returns the watchers of the key that have seen neither this value nor a later one."""
        watchers = {(who, f"{key}:{watch}") for who, _, _ in self._running if who.client in clients
                    for watch in WATCHES[who.client]}
        watchers -= {(report.who, report.subject) for report in self.latest("sees") if report.detail >= value}
        return sorted(f"{subject} of {who}" for who, subject in watchers)

    def exits(self):
        return [f"{who} has exited with {process.returncode}: {self._log_of(who).read_text()[-500:]}"
                for who, process, reader in self._running if process.poll() is not None or not reader.is_alive()]

    def close(self):
        for _, process, _ in self._running:
            processes.kill(process)
        for _, process, reader in self._running:
            reader.join()
            process.stdin.close()
            process.stdout.close()
