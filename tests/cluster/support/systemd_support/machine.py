"""A machine that boots the host's systemd as process 1 of an unprivileged container.

The machine has an empty /etc and /var, and a writable layer over the host's /usr. Its files are in memory, below a
mount that only this process and its children see, so the host stays unchanged.
"""
import atexit
import contextlib
import ctypes
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator

from harness import network, processes
from harness.waiting import DEADLINE_S, until

CLONE_NEWNS = 0x20000
# The host's id of the machine's root.
ROOT_ID = 500_000
PATH = "/usr/local/bin:/usr/sbin:/usr/bin"
SYSTEMD = "/usr/lib/systemd/systemd"
POWER_OFF = signal.SIGRTMIN + 4
WRITABLE_IN_USR = ("bin", "lib/systemd/system", "lib/sysusers.d", "libexec", "share/doc")
# Of the units that the host's packages start at each boot, the machine starts only these.
BOOT_UNITS = ("systemd-journald", "systemd-tmpfiles-setup.", "systemd-sysusers")
BOOT = f"""mount --rbind . .; cd "$PWD"
mount -t proc none proc; mount -t cgroup2 none sys/fs/cgroup; mount -t tmpfs -o mode=755 none dev
for name in null zero full random urandom tty; do : >dev/$name; mount --bind /dev/$name dev/$name; done
mkdir dev/pts; mount -t devpts -o ptmxmode=666 none dev/pts; ln -s pts/ptmx dev/ptmx
pivot_root . mnt; umount -l /mnt; mount --make-rshared /
[ -e /etc/passwd ] || systemd-sysusers
exec {SYSTEMD} --unit=multi-user.target"""


def on_host(*command: str | pathlib.Path) -> None:
    subprocess.run(command, check=True)


def cgroups() -> str | None:
    mounts = (line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines())
    return next((path for _, path, kind, *_ in mounts if kind == "cgroup2" and os.access(path, os.W_OK)), None)


def why_not() -> str | None:
    """Returns why no machine can boot here, or None."""
    missing = [name for name in (SYSTEMD, "apt-get", "deb-systemd-invoke", "cpack") if not shutil.which(name)]
    if missing:
        return f"not installed: {', '.join(missing)}"
    if subprocess.run(["unshare", "--user", "true"], capture_output=True, check=False).returncode != 0:
        return "there are no user namespaces here"
    return network.why_not() or (None if cgroups() else "there is no writable cgroup2 file system")


@contextlib.contextmanager
def private_folder() -> Iterator[pathlib.Path]:
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    on_host("mount", "--make-rslave", "/")
    # The machine's root has to reach the folder, which a private TMPDIR would prevent.
    with tempfile.TemporaryDirectory(prefix="bellwether-machine-", dir="/tmp") as folder:
        on_host("mount", "-t", "tmpfs", "-o", "mode=755", "none", folder)
        try:
            yield pathlib.Path(folder)
        finally:
            on_host("umount", "--lazy", folder)


class Machine(contextlib.ExitStack):
    def __init__(self, host: network.Host) -> None:
        super().__init__()
        self.ip = host.ip
        self.environment = {"PATH": PATH}
        self._host = host
        self._container: subprocess.Popen[bytes] | None = None
        self._folder = self.enter_context(private_folder())
        self.root = self._folder / "root"
        # After Ctrl-C, unittest runs no cleanups.
        atexit.register(self.close)
        self._create_files()
        self._users = processes.start(["unshare", "--user", "sleep", "infinity"])
        self.callback(processes.kill, self._users)
        self.callback(self.power_off, signal.SIGKILL)
        holder = pathlib.Path(f"/proc/{self._users.pid}")
        until(lambda: not (holder / "uid_map").read_text(), "the machine has a user namespace")
        for name in ("uid_map", "gid_map"):
            (holder / name).write_text(f"0 {ROOT_ID} 65536")

    def _create_files(self) -> None:
        folders = ("usr proc sys dev run tmp mnt root var/tmp var/log/apt var/lib/dpkg var/cache/apt "
                   "etc/systemd/system etc/apt/apt.conf.d etc/apt/preferences.d")
        upper, work, local = (self._folder / name for name in ("upper", "work", "local"))
        on_host("install", "-d", work, local, *(self.root / name for name in folders.split()),
                *(upper / name for name in WRITABLE_IN_USR))
        for name in ("bin", "sbin", "lib", "lib64"):
            (self.root / name).symlink_to(f"usr/{name}")
        (self.root / "etc/machine-id").write_text(f"{self._host.number:032x}\n")
        (self.root / "var/lib/dpkg/status").touch()
        on_host("chown", "-R", f"{ROOT_ID}:{ROOT_ID}", self.root, upper, local)
        usr = self.root / "usr"
        on_host("mount", "-t", "overlay", "-o", f"lowerdir=/usr,upperdir={upper},workdir={work}", "none", usr)
        on_host("mount", "--bind", local, usr / "local")
        on_host(*self._host.entrance, "mount", "-t", "sysfs", "-o", "ro", "none", self.root / "sys")
        # Container images have this file, and servers do not. With it, the package would restart no service.
        (usr / "sbin/policy-rc.d").unlink(missing_ok=True)
        for file in (*usr.glob("lib/systemd/system/*.wants/*"), *usr.glob("lib/systemd/system-generators/*")):
            if not file.name.startswith((*BOOT_UNITS, "systemd-fstab-generator")):
                file.unlink()

    def power_on(self) -> None:
        self._cgroup = tempfile.mkdtemp(prefix="bellwether-", dir=cgroups())
        os.chmod(self._cgroup, 0o755)
        on_host("chown", "-R", f"{ROOT_ID}:{ROOT_ID}", self._cgroup)
        # A change of user clears the signal that kills a child with its parent, so setpriv sets it again.
        command = ["sh", "-ec", 'echo 0 >"$0/cgroup.procs"; exec "$@"', self._cgroup, *self._host.entrance,
                   "nsenter", "--user", "--target", self._users.pid, "setpriv", "--pdeathsig", "KILL",
                   "unshare", "--mount", "--pid", "--uts", "--ipc", "--cgroup", "--kill-child", "sh", "-ec", BOOT]
        console = self._folder / "console"
        with console.open("wb") as output:
            self._container = container = processes.start(
                command, cwd=self.root, env={"container": "other", "PATH": PATH}, stdin=subprocess.DEVNULL,
                stdout=output, stderr=output)

        def is_up() -> bool:
            assert container.poll() is None, console.read_text()
            init = pathlib.Path(f"/proc/{self._init()}")
            return (init / "comm").read_text() == "systemd\n" and (init / "root/run/systemd/private").exists()
        until(is_up, "systemd runs")
        self.wait_until("systemctl is-active basic.target")

    def _init(self) -> str:
        assert self._container, "the machine is off"
        return pathlib.Path(f"/proc/{self._container.pid}/task/{self._container.pid}/children").read_text().strip()

    def power_off(self, signal_number: int = POWER_OFF) -> None:
        if not self._container:
            return
        if self._container.poll() is None:
            os.kill(int(self._init() or self._container.pid), signal_number)
        self._container.wait(DEADLINE_S)
        self._container = None
        for folder, _, _ in os.walk(self._cgroup, topdown=False):
            os.rmdir(folder)

    def reboot(self) -> None:
        self.power_off()
        self.power_on()

    def run(self, script: str, stdin: str = "") -> str:
        """Runs a script as the machine's root, and returns its output. Every command has to succeed."""
        done = subprocess.run(["nsenter", "--target", self._init(), "--all", "--root", "--wd", "bash", "-ec", script],
                              input=stdin, env=self.environment, capture_output=True, text=True, umask=0o022,
                              timeout=2 * DEADLINE_S, check=False)
        if done.returncode != 0:
            raise ChildProcessError(f"{self.ip}: {script}: status {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout.strip()

    def wait_until(self, script: str) -> None:
        until(lambda: self.run(script) or True, f"`{script}` succeeds")

    def append(self, path: str, *lines: str) -> None:
        self.run(f"mkdir -p {os.path.dirname(path)}; cat >>{path}", "".join(f"{line}\n" for line in lines))

    def describe(self) -> str:
        return f"--- {self.ip}\n" + (self.run("journalctl --lines 40") if self._container else "The machine is off.")
