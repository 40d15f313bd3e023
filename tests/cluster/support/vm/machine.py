"""Debian machines with a real kernel and systemd. QEMU emulates them, so they need root but no KVM."""
import fcntl
import hashlib
import pathlib
import platform
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from typing import Any

import containers
from apache_kafka import CACHE
from case import programs
from containers import output_of
from harness import network, processes
from harness.waiting import DEADLINE_S, until

TIMEOUT_S = 15 * DEADLINE_S
# Emulated nodes are too slow for the default.
HEARTBEAT_MS = 1000
# With norandmaps, QEMU translates a library's code once instead of once for each process. Context switches are
# expensive too, and with precise timers the runtime of Go causes many more of them.
KERNEL_FLAGS = ("root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet norandmaps mitigations=off no_timer_check "
                "tsc=reliable nowatchdog cryptomgr.notests audit=0 apparmor=0 init_on_alloc=0 highres=off preempt=none")


def eventually(condition: Callable[[], Any], what: str) -> Any:
    """Waits longer than until(), and polls less often, because each request takes time away from the machine."""
    return until(condition, what, TIMEOUT_S, poll_s=2)


def why_not() -> str | None:
    """Returns what this host lacks for running the machines, or None."""
    missing = [name for name in ("qemu-system-x86_64", "qemu-img", "ssh", "mke2fs") if not shutil.which(name)]
    if missing:
        return f"not installed: {', '.join(missing)}; tools/setup --all brings them"
    if (platform.freedesktop_os_release().get("VERSION_CODENAME"), platform.machine()) != ("bookworm", "x86_64"):
        return "the machines run this host's programs on Debian 12 for amd64"
    return containers.why_not()


def cached_system() -> pathlib.Path:
    """Returns the folder with the results of make-disk. The first call needs the host's network."""
    script = pathlib.Path(__file__).with_name("make-disk")
    # The compiler's own libraries belong to no package of Debian. Our package brings them.
    libraries = ["*" + path.removeprefix("/usr") for path in containers.libraries_of(programs())
                 if not containers.is_compilers_runtime(path)]
    packages = sorted({line.partition(":")[0] for line in output_of("dpkg", "--search", *libraries).splitlines()})
    system = CACHE / f"machine-{hashlib.sha256(repr((script.read_text(), packages)).encode()).hexdigest()[:12]}"
    base = containers.cached_base()
    with open(CACHE / "machine.lock", "w") as lock, tempfile.TemporaryDirectory(dir=CACHE) as folder:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not system.exists():
            output_of("unshare", "--pid", "--mount-proc", "--kill-child", script, base, folder, *packages,
                      seconds=2 * TIMEOUT_S)
            pathlib.Path(folder).rename(system)
    return system


class Machine:
    """A machine with one CPU on the switch of a network.Network. It has a copy of the folder `files` in /mnt."""

    def __init__(self, system: pathlib.Path, files: pathlib.Path, number: int, memory_mb: int) -> None:
        self.system, self.number, self.memory_mb = system, number, memory_mb
        self.name, self.ip = f"machine{number}", f"{network.SUBNET}.{number}"
        self.folder = files.with_name(self.name)
        self.folder.mkdir()
        # These ports of the machine's loopback interface appear on that of the test.
        self.forwarded_ports: list[int] = []
        # If set, the clock of a busy machine advances by 2 ns for each instruction, and so falls behind. The timeouts
        # inside the machine then hold however slow the host is.
        self.counts_instructions = False
        output_of("qemu-img", "create", "-f", "qcow2", "-b", system / "disk", "-F", "raw", self.folder / "root")
        output_of("mke2fs", "-t", "ext4", "-O", "^has_journal", "-d", files, self.folder / "files", "4G")
        output_of("ip", "tuntap", "add", self.name, "mode", "tap")
        output_of("ip", "link", "set", self.name, "up", "master", "switch")

    def power_on(self) -> None:
        identity = f"systemd.hostname={self.name} systemd.setenv=ADDRESS={self.ip}/24"
        # The host never loses power, so QEMU need not pass the machine's syncs on to the host's disk.
        self.qemu = processes.start(
            ["qemu-system-x86_64", "-accel", "tcg,tb-size=1024", "-cpu", "Westmere,+rdrand", "-m", self.memory_mb,
             *(["-icount", "shift=1"] if self.counts_instructions else []),
             "-nodefaults", "-no-reboot", "-display", "none", "-serial", "file:console.log",
             "-kernel", self.system / "kernel", "-append", f"{KERNEL_FLAGS} {identity}", "-device", "nvme,serial=disks",
             "-drive", "id=root,file=root,format=qcow2,if=none,cache=unsafe", "-device", "nvme-ns,drive=root",
             "-drive", "id=files,file=files,format=raw,if=none", "-device", "nvme-ns,drive=files",
             "-netdev", f"tap,id=net,ifname={self.name},script=no,downscript=no",
             "-device", f"virtio-net-pci,netdev=net,mac=02:00:00:00:00:{self.number:02x},romfile="],
            cwd=self.folder, stdin=subprocess.DEVNULL)

    def wait_for_boot(self) -> None:
        """Opens the one SSH connection that all commands share, since a handshake takes seconds."""
        control = self.folder / "ssh"
        control.unlink(missing_ok=True)
        forwards = [f"-L127.0.0.1:{port}:127.0.0.1:{port}" for port in self.forwarded_ports]
        self.connection = None

        def is_connected() -> bool:
            assert self.qemu.poll() is None, f"QEMU has exited with {self.qemu.returncode}"
            if not self.connection or self.connection.poll() is not None:
                self.connection = processes.start(self._ssh("-MN", *forwards), stderr=subprocess.DEVNULL)
            return control.exists()
        eventually(is_connected, f"{self.name} has booted")

    def boot(self) -> None:
        self.power_on()
        self.wait_for_boot()

    def cut_power(self) -> None:
        """The machine loses its page cache, and keeps its disk."""
        processes.kill(self.qemu)
        processes.kill(self.connection)

    def reboot(self) -> None:
        # The connection may end before the command has returned.
        processes.start(self._ssh("systemctl start --no-block poweroff.target"), stdin=subprocess.DEVNULL)
        self.qemu.wait(TIMEOUT_S)
        processes.kill(self.connection)
        self.boot()

    def run(self, script: str, stdin: str = "") -> str:
        return output_of(*self._ssh(f"set -e\n{script}"), stdin=stdin, seconds=TIMEOUT_S)

    def write(self, path: str, text: str) -> None:
        self.run(f"install -D -m 644 /dev/stdin {path}", stdin=text)

    def add_service(self, name: str, command: str, after: str = "network.target") -> None:
        self.write(f"/etc/systemd/system/{name}.service",
                   f"[Unit]\nAfter={after}\n[Service]\nExecStart={command}\n[Install]\nWantedBy=multi-user.target\n")

    def describe(self) -> str:
        logs = "journalctl --lines 60; tail --lines 25 /var/log/containers/* /var/lib/docker/containers/*/*.log"
        done = subprocess.run(["timeout", "60", *self._ssh(logs)], input="", capture_output=True, errors="replace")
        return f"--- {self.name}\n{done.stdout}"

    def _ssh(self, *arguments: str) -> list[str]:
        options = ("BatchMode=yes", "StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "LogLevel=error",
                   "KexAlgorithms=curve25519-sha256", "ConnectTimeout=60", f"ControlPath={self.folder}/ssh")
        return ["ssh", "-F", "none", "-i", str(self.system / "key"), *(f"-o{option}" for option in options),
                f"root@{self.ip}", *arguments]
