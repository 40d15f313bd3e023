"""Kafka's clients at pinned versions, from their registries, and the commands that run them as members of a group.

A member gets ADDRESSES GROUP NAME PROTOCOL, and subscribes to `orders.*`. It is static if its name begins with
`static`, prints as kafka_programs.py expects, and leaves at the end of its input. It handles no error, so it exits at
the first one. The clients with both protocols also take AUTHORITY TOKEN. If TOKEN_URL is in the environment, all but
kafkajs fetch JWTs there and log in by OAUTHBEARER, without TLS. The group decides what a member does:

    readers      prints each order
    forwarders   also sends "NAME ORDER" to the topic `forwarded`, with an idempotent producer
    copiers      also sends the order to the topic `copies`, in a transaction with its offset

A worker is a member of a share group. It gets ADDRESSES GROUP MODE, subscribes to `orders`, and logs in and leaves like
a member. For each delivery it prints `attempt JOB#COUNT` and `handled JOB`. In the mode `implicit`, the next poll
accepts the jobs. In the mode `explicit`, the worker commits after each poll, and accepts all jobs but these:

    flaky:ANY      is released twice, and then accepted
    hopeless:ANY   is always released
    invalid:ANY    is rejected
    stuck:FILE     blocks the worker until the file exists
    slow:FILE      is renewed until the file exists, each time with the line `renewed JOB`; librdkafka cannot do that
"""
import contextlib
import functools
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import apache_kafka
from downloads import download_or_skip

DRIVERS = pathlib.Path(__file__).resolve().with_name("transaction_drivers")
PIP = ("python3", "-m", "pip", "install", "--quiet", "--target")
NPM = ("npm", "install", "--ignore-scripts", "--prefix")
PYTHON_MEMBERS = {"librdkafka": ("confluent-kafka==2.17.0", "member.py"),
                  "aiokafka": ("aiokafka==0.15.0", "aiokafka_member.py")}


@functools.cache
def go_program(name: str) -> pathlib.Path:
    program = apache_kafka.CACHE / f"go-{name}"
    subprocess.run(["go", "build", "-buildvcs=false", "-o", program, f"./{name}"], cwd=DRIVERS, check=True)
    return program


def installed(package: str, *installer: str) -> pathlib.Path:
    """Returns the folder with the package, or with several that are joined by `+`. The first call downloads it."""
    folder = apache_kafka.CACHE / package
    if not folder.exists():
        folder.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=folder.parent) as work:
            download_or_skip(package, [*installer, f"{work}/package", *package.split("+")])
            # The folder appears whole or not at all. The rename fails if another test has been faster.
            with contextlib.suppress(OSError):
                pathlib.Path(work, "package").rename(folder)
    return folder


def skip_without_installer(client: str) -> None:
    if client in PYTHON_MEMBERS and subprocess.run([*PIP[:3], "--version"], capture_output=True).returncode:
        raise unittest.SkipTest("pip is not installed")
    if client == "franz-go" and not shutil.which("go"):
        raise unittest.SkipTest("Go is not installed; tools/toolchain --tests brings it")


def confluent_kafka_path() -> pathlib.Path:
    """Returns a PYTHONPATH for `python3` with a release that has share groups, which Debian's lacks."""
    skip_without_installer("librdkafka")
    return installed(PYTHON_MEMBERS["librdkafka"][0], *PIP)


def worker_command(client: str) -> list[object]:
    if client == "java":
        return [*apache_kafka.JAVA, "-cp", apache_kafka.class_path(), DRIVERS / "Worker.java"]
    if client == "franz-go":
        skip_without_installer(client)
        return [go_program("worker")]
    return ["env", f"PYTHONPATH={confluent_kafka_path()}", "python3", DRIVERS / "worker.py"]


def member_command(client: str) -> list[object]:
    if client == "java":
        return [*apache_kafka.JAVA, "-cp", apache_kafka.class_path(), DRIVERS / "Member.java"]
    if client == "franz-go":
        return [go_program("member")]
    if client == "kafkajs":
        return ["node", DRIVERS / "member.mjs", installed("kafkajs@2.2.4", *NPM)]
    package, driver = PYTHON_MEMBERS[client]
    return ["env", f"PYTHONPATH={installed(package, *PIP)}", "python3", DRIVERS / driver]
