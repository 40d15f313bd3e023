"""Builds deploy/Dockerfile with buildah, and runs containers of the image without an engine or a registry.

`buildah run --isolation chroot` has no PID namespace and ignores the entry point. So Container sets up the namespaces
itself, and takes the command, the user, the variables, the volume and the health check from the image's configuration.
"""
import contextlib
import ctypes
import fcntl
import ipaddress
import json
import os
import pathlib
import platform
import re
import shutil
import signal
import subprocess
import tarfile
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from apache_kafka import CACHE
from case import NEEDED
from harness import network, processes
from harness.waiting import DEADLINE_S, until

ROOT = pathlib.Path(__file__).resolve().parents[3]
# The local base stands in for these images under their own names, so the Dockerfile is built with its defaults.
PUBLIC_IMAGES = ("docker.io/library/debian:12-slim", "docker.io/mambaorg/micromamba:2-debian12-slim")
START = """
mount -t tmpfs layer layer
mkdir layer/upper layer/work
mount -t overlay root -o lowerdir=image,upperdir=layer/upper,workdir=layer/work root
cp -R files/. root
mount --bind volume "root$0"
mount --rbind /dev root/dev
mount -t proc proc root/proc
hostname "${PWD##*/}"
exec chroot root "$@"
"""


def output_of(*command: object, stdin: str = "", seconds: float = DEADLINE_S) -> str:
    words = [str(word) for word in command]
    done = subprocess.run(words, input=stdin, capture_output=True, text=True, timeout=seconds)
    assert done.returncode == 0, f"{' '.join(words)} exited with {done.returncode}:\n{done.stdout}{done.stderr}"
    return done.stdout.strip()


def why_not() -> str | None:
    """Returns what this machine lacks for building and running the image, or None."""
    missing = [name for name in ("buildah", "debootstrap", "kcat", "etcdctl") if not shutil.which(name)]
    if missing:
        return f"not installed: {', '.join(missing)}; tools/setup --ci brings them"
    if platform.freedesktop_os_release()["ID"] != "debian":
        return "the base of the image is made of this machine's release of Debian"
    return network.why_not()


def cached_base() -> pathlib.Path:
    """Returns a tar file of a minimal Debian. It has this machine's release, whose glibc the programs need."""
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    base = CACHE / f"debian-{release}-{platform.machine()}.tar"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "debootstrap.lock", "w") as lock, tempfile.TemporaryDirectory(dir=CACHE) as folder:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not base.exists():
            # The mounts and the children of debootstrap end with these namespaces, even if it is interrupted.
            output_of("unshare", "--pid", "--mount-proc", "--kill-child", "debootstrap", "--variant=minbase", release,
                      f"{folder}/root", seconds=400)
            unused = ("dev", "var/cache/apt", "var/lib/apt/lists", "usr/share/locale", "usr/share/doc")
            output_of("tar", "--create", "--file", f"{folder}/tar", "--directory", f"{folder}/root",
                      *(f"--exclude=./{path}/*" for path in unused), ".")
            os.rename(f"{folder}/tar", base)
    return base


def pack(programs: pathlib.Path, folder: pathlib.Path) -> None:
    """Packs programs as tools/archive does, beside an unusable archive for the other architecture."""
    folder.mkdir()
    for architecture in ("amd64", "arm64"):
        (folder / f"bellwether-0.0.0-linux-{architecture}.tar.gz").touch()
    name = f"bellwether-0.0.0-linux-{output_of('dpkg', '--print-architecture')}"
    with tarfile.open(folder / f"{name}.tar.gz", "w:gz", compresslevel=0, dereference=True) as archive:
        for program in NEEDED:
            archive.add(programs / program, f"{name}/{program}")
        for licence in ("LICENSE", "licences/library.txt"):
            archive.add(ROOT / "LICENSE", f"{name}/{licence}")


def libraries_of(programs: pathlib.Path) -> set[str]:
    """Returns the shared libraries that the programs of a real archive have linked in."""
    return set(re.findall(r"\t(?!lib[cm]\.)\S+ => (/\S+)", output_of("ldd", *(programs / name for name in NEEDED))))


def is_compilers_runtime(library: str) -> bool:
    """Returns True for the libraries that an installation brings in libexec/bellwether."""
    return pathlib.Path(library).name.startswith(("libstdc++.", "libgcc_s."))


class BuiltImage(NamedTuple):
    root: pathlib.Path
    config: dict


class Builder:
    """Keeps its images in `folder`, apart from those of the machine."""

    def __init__(self, folder: pathlib.Path, libraries: Iterable[str]) -> None:
        self.folder = folder
        base = self.buildah("from", "scratch")
        root = self.buildah("mount", base)
        output_of("tar", "--extract", "--file", cached_base(), "--directory", root)
        # The programs look in their own folder first, so the compiler's runtime wins over Debian's older one there.
        own = pathlib.Path(root, "usr/libexec/bellwether")
        own.mkdir(parents=True)
        for library in libraries:
            shutil.copy(library, own if is_compilers_runtime(library) else f"{root}/usr/lib")
        # Debian's official image has these settings, too.
        pathlib.Path(root, "etc/dpkg/dpkg.cfg.d/no-sync").write_text("force-unsafe-io\n")
        self.buildah("config", "--cmd", "bash", "--env",
                     "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", base)
        self.buildah("tag", self.buildah("commit", "--rm", "--format", "docker", base), *PUBLIC_IMAGES)

    def buildah(self, *arguments: object) -> str:
        return output_of("buildah", "--root", self.folder / "root", "--runroot", self.folder / "run",
                         "--storage-driver", "vfs", *arguments, seconds=400)

    def build(self, context: pathlib.Path, *options: str) -> BuiltImage:
        # The OCI format has no health check.
        name = self.buildah("build", "--isolation", "chroot", "--format", "docker", "--pull-never",
                            "--file", ROOT / "deploy/Dockerfile", *options, context).split()[-1]
        return BuiltImage(pathlib.Path(self.buildah("mount", self.buildah("from", "--pull-never", name))),
                          json.loads(self.buildah("inspect", "--type", "image", name))["Docker"]["config"])


@contextlib.contextmanager
def returning_to_this_network() -> Iterator[None]:
    with open("/proc/self/ns/net") as namespace:
        try:
            yield
        finally:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), network.CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), "setns")


class Bridge:
    """Moves this process to a new network. As on a Mac, it reaches the containers only through published ports."""

    def __init__(self, subnet: str, gateway: str, ip_range: str) -> None:
        self.network = network.Network()
        self.prefix = ipaddress.ip_network(subnet).prefixlen
        self.free = ipaddress.ip_network(ip_range).hosts()
        self.addresses: dict[str, str] = {}
        output_of("ip", "address", "flush", "dev", "switch")
        output_of("ip", "address", "add", f"{gateway}/{self.prefix}", "dev", "switch")
        pathlib.Path("/proc/sys/net/ipv4/conf/switch/route_localnet").write_text("1")
        output_of("nft", "-f", "-", stdin=f"""table ip engine {{
            chain direct {{ type filter hook output priority -150; ip daddr {ip_range} drop; }}
            chain published {{ type nat hook output priority -100; }}
            chain gateway {{ type nat hook postrouting priority 100; ct status dnat snat to {gateway}; }}
        }}""")

    def connect(self, name: str, ports: Iterable[str]) -> network.Host:
        """Takes ports in Docker's form, such as 127.0.0.1:8002:8001/udp."""
        host = self.network.add_host()
        host.ip = self.addresses[name] = str(next(self.free))
        host.run("ip", "address", "flush", "dev", "eth0")
        host.run("ip", "address", "add", f"{host.ip}/{self.prefix}", "dev", "eth0")
        for port in ports:
            address, outer, inner, protocol = [*re.split("[:/]", port), "tcp"][:4]
            output_of("nft", "add rule ip engine published",
                      f"ip daddr {address} {protocol} dport {outer} dnat to {host.ip}:{inner}")
        return host


class Container:
    """Each start has a fresh root file system, so only the volume keeps data. The folder's name is the host name."""

    def __init__(self, image: BuiltImage, folder: pathlib.Path, host: network.Host | None,
                 variables: Mapping[str, str], command: Sequence[str], entrypoint: Sequence[str]) -> None:
        self.config, self.folder, self.host = image.config, folder, host
        self.variables = [*self.config["Env"], *(f"{name}={value}" for name, value in variables.items())]
        self.command = [*(entrypoint or self.config["Entrypoint"]), *(command or self.config["Cmd"] or ())]
        [self.volume] = self.config["Volumes"]
        for name in ("layer", "root", "files"):
            (folder / name).mkdir(parents=True)
        (folder / "image").symlink_to(image.root)
        (folder / "log").touch()
        # Docker gives a new volume the contents and the owner of the image's directory.
        output_of("cp", "--archive", f"{image.root}{self.volume}", folder / "volume")

    def write(self, path: str, text: str) -> None:
        """Adds or replaces a file from the next start on."""
        file = self.folder / "files" / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def _as_user(self) -> list[str]:
        user, _, group = (self.config["User"] or "0").partition(":")
        return ["setpriv", "--reuid", user, "--regid", group or user, "--clear-groups", "--pdeathsig", "KILL",
                "env", "--ignore-environment", "--chdir", self.config["WorkingDir"], *self.variables]

    def start(self) -> None:
        with open(self.folder / "log", "w") as log:
            self.process = processes.start(
                [*(self.host.entrance if self.host else ()), "unshare", "--mount", "--uts", "--pid", "--kill-child",
                 "sh", "-ec", START, self.volume, *self._as_user(), *self.command],
                cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        # A command that entered the container earlier would still see the files of the machine.
        until(lambda: self.process.poll() is not None or self.log(), f"{self.folder.name} prints something")

    def pid(self) -> int:
        assert self.process.poll() is None, f"{self.folder.name} has exited with {self.process.returncode}"
        return int(output_of("pgrep", "--parent", self.process.pid))

    def entrance(self) -> list[str]:
        """Returns the words before a command that is to run as with `docker exec`."""
        return ["nsenter", "--target", str(self.pid()), "--net", "--pid", "--uts", "--root", *self._as_user()]

    def health(self) -> int:
        _, command = self.config["Healthcheck"]["Test"]
        return subprocess.run([*self.entrance(), "sh", "-c", command], capture_output=True,
                              timeout=DEADLINE_S).returncode

    def stop(self, by: signal.Signals = signal.SIGTERM) -> int:
        """Returns the exit status. The timeout is the grace period that the manual asks for."""
        os.kill(self.pid(), by)
        return self.process.wait(30)

    def log(self) -> str:
        return (self.folder / "log").read_text(errors="replace")
