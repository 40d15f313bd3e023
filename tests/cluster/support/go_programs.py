"""Builds Go programs with Debian's client of etcd."""
import os
import pathlib
import shutil
import subprocess
import unittest
from collections.abc import Iterable

PACKAGES = pathlib.Path("/usr/share/gocode")
ETCD = "go.etcd.io/etcd/"
# Debug information takes much of the linker's time, and stack traces do not need it.
QUICK_LINK = "-ldflags=-s -w"
IS_HERE = shutil.which("go") and (PACKAGES / "src" / ETCD).is_dir()
# The sources import the packages of etcd 3.4 (Debian 12). Version 3.5 (Debian 13) has moved them.
MOVED = {"clientv3": "client/v3", "contrib/recipes": "client/v3/experimental/recipes", "mvcc/mvccpb": "api/mvccpb",
         "etcdserver/etcdserverpb": "api/etcdserverpb", "etcdserver/api": "server/etcdserver/api"}

needs_etcd_client = unittest.skipUnless(
    IS_HERE, "Go or its client for etcd is missing (Debian: golang-etcd-server-dev)")


def with_installed_paths(source: str) -> str:
    for old, new in MOVED.items():
        if (PACKAGES / "src" / ETCD / new).is_dir():
            source = source.replace(ETCD + old, ETCD + new)
    return source


def build_with_etcd(sources: Iterable[pathlib.Path], program: pathlib.Path) -> None:
    folder = program.with_suffix(".sources")
    folder.mkdir()
    for source in sources:
        (folder / source.name).write_text(with_installed_paths(source.read_text()))
    environment = {**os.environ, "GO111MODULE": "off", "GOFLAGS": "", "GOPATH": str(PACKAGES)}
    subprocess.run(["go", "build", QUICK_LINK, "-o", program, *sorted(folder.iterdir())], cwd=folder,
                   env=environment, check=True)
