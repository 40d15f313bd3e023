"""Servers that Debian does not package. An installed one is used, and otherwise micromamba fetches it."""
import fcntl
import shutil
import subprocess

from apache_kafka import CACHE

PACKAGES = {"garage": "garage=2.2.0", "minio": "minio-server=2025.01.20.14.49.07", "consul": "consul=1.7.3"}


def can_provide(*names: str) -> bool:
    return bool(shutil.which("micromamba")) or all(map(shutil.which, names))


def program(name: str) -> str:
    if installed := shutil.which(name):
        return installed
    folder = CACHE / PACKAGES[name].replace("=", "-")
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "micromamba.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "bin" / name).exists():
            subprocess.run(["micromamba", "create", "--quiet", "--yes", "--prefix", folder, "--channel", "conda-forge",
                            PACKAGES[name]], check=True)
    return str(folder / "bin" / name)
