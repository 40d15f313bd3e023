"""Servers that Debian does not package. An installed one is used, and otherwise micromamba fetches it."""
import fcntl
import shutil

from apache_kafka import CACHE
from downloads import download_or_skip

PACKAGES = {"garage": "garage=2.2.0", "minio": "minio-server=2025.01.20.14.49.07", "consul": "consul=1.7.3",
            "librdkafka.so.1": "librdkafka=2.14.1", "docker-compose": "docker-compose=2.40.1",
            "coredns": "coredns=1.8.4", "kubectl": "kubernetes-client=1.34.3",
            **dict.fromkeys(("kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy"),
                            "kubernetes-server=1.34.3")}


def can_provide(*names: str) -> bool:
    return bool(shutil.which("micromamba")) or all(map(shutil.which, names))


def fetched(directory: str, name: str) -> str:
    folder = CACHE / PACKAGES[name].replace("=", "-")
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "micromamba.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / directory / name).exists():
            download_or_skip(PACKAGES[name], ["micromamba", "create", "--quiet", "--yes", "--prefix", folder,
                                              "--channel", "conda-forge", PACKAGES[name]])
    return str(folder / directory / name)


def program(name: str) -> str:
    return shutil.which(name) or fetched("bin", name)


def library(name: str) -> str:
    """Returns the path of a shared library. An installed one is not used, because it may lack features."""
    return fetched("lib", name)
