#!/usr/bin/python3
"""Restores a node from a bucket onto an ext4 as large as its own, after many times its data has expired.

Needs root, a loop device, kcat, and space in $TMPDIR for about six times the disk. Run it under `unshare --mount`."""
import argparse
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator

import rig  # noqa: F401
import s3_server
from harness import processes
from harness.waiting import until

URL = "s3://acme/demo"
MB = 1_000_000
STEP_MB = 50


def shell(command: str) -> str:
    return subprocess.check_output(["bash", "-o", "pipefail", "-c", command], text=True)


@contextlib.contextmanager
def new_disk(megabytes: int) -> Iterator[None]:
    shell(f"truncate -s {megabytes}MB image && mkfs.ext4 -q image && mkdir -p disk && mount -o loop image disk")
    try:
        yield
    finally:
        shell("umount disk && rm image")


@contextlib.contextmanager
def running_node(address: str, *flags: str) -> Iterator[None]:
    child = processes.start(["bellwether-node", "--quiet", "--data-dir", "disk/node", "--myport", address.split(":")[1],
                             "--clusterip", address, *flags])
    try:
        shell(f"curl -fs --noproxy '*' --retry 9 --retry-all-errors {address}/readyz")
        yield
    finally:
        processes.kill(child)


def print_usage(what: str) -> None:
    usage = shutil.disk_usage("disk")
    print(f"{what}: {usage.used // MB} of {usage.total // MB} MB, {usage.used / usage.total:.0%}", flush=True)


def produce(address: str, step: int) -> None:
    lines = b"".join(f"{step}-{number}".encode().ljust(99_999, b"x") + b"\n" for number in range(STEP_MB * 10))
    subprocess.run(["kcat", "-b", address, "-Pt", "metrics", "-X", "enable.idempotence=true"], input=lines, check=True)


def remove_old_series(server: s3_server.Server) -> None:
    """The leader would keep them for a week."""
    keys = list(server.objects())
    kept = sorted({key.split("/")[2] for key in keys})[-2:]
    for key in keys:
        if key.split("/")[2] not in kept:
            server.request("DELETE", key).check_returncode()


def fill(address: str, server: s3_server.Server, live_mb: int, expired: float) -> None:
    at = f"--clusterip {address}"
    shell(f"bellwetherctl topic metrics {at} --retention-bytes {live_mb * MB}")
    steps = round(live_mb * (1 + expired) / STEP_MB)
    for step in range(steps):
        produce(address, step)
        if step % 10 == 9 or step == steps - 1:
            until(lambda: "has every write" in shell(f"bellwetherctl status {at} || true"), "all is uploaded", 900)
            remove_old_series(server)


def run(options: argparse.Namespace, server: s3_server.Server) -> None:
    address = f"127.0.0.1:{processes.free_port()}"
    live_mb = round(options.disk_mb * options.share)
    flags = ("--makeMasterOnError", "--bucket", URL, "--bucket-key", "key")
    with new_disk(options.disk_mb), running_node(address, *flags):
        fill(address, server, live_mb, options.expired)
        end = int(shell(f"kcat -b {address} -Qt metrics:0:-1").split()[-1])
        read = (f"kcat -b {address} -Ceqt metrics -o {end - live_mb * 99 // 10} -X auto.offset.reset=error "
                "-f '%o %s' | cksum")
        expected = shell(read)
        print_usage("the lost node")
    told = json.loads(shell(f"bellwetherctl check {URL} --bucket-key key --json"))
    print(f"the chain has {told['bytes'] // MB} MB, and check expects {told['restore_bytes'] // MB} MB")
    with new_disk(options.disk_mb):
        began = time.monotonic()
        shell(f"TMPDIR=$PWD/disk bellwetherctl restore {URL} --bucket-key key --data-dir disk/node")
        print_usage(f"restored in {time.monotonic() - began:.0f} s")
        with running_node(address):
            assert shell(read) == expected and int(expected.split()[1]) > 0.98 * live_mb * MB
            produce(address, 0)
    print("the restored node has the same messages, and takes new ones")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bin", type=pathlib.Path, help="the directory of the programs")
    parser.add_argument("--disk-mb", type=int, default=4000, help="(default: %(default)s)")
    parser.add_argument("--share", type=float, default=0.6, help="of the disk that is live (default: %(default)s)")
    parser.add_argument("--expired", type=float, default=10, help="times the live data (default: %(default)s)")
    options = parser.parse_args()
    path = f"{options.bin.resolve()}:{os.environ['PATH']}"
    with s3_server.garage() as server, tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        os.environ.update(server.environment, PATH=path)
        shell("bellwetherctl secret key")
        run(options, server)


if __name__ == "__main__":
    main()
