"""Apicurio Registry from its published archive, on loopback and with its data in memory."""
import contextlib
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from apache_kafka import JAVA
from harness import processes
from harness.waiting import DEADLINE_S, until
from maven_archive import cached_archive
from registry_calls import Registry

VERSION = "2.3.1.Final"
NAME = f"apicurio-registry-app-{VERSION}"


def archive() -> pathlib.Path:
    return cached_archive(f"io.apicurio:apicurio-registry-app:{VERSION}:tar.gz:all", f"{NAME}-all.tar.gz")


@contextlib.contextmanager
def running() -> Iterator[str]:
    """Runs an empty registry, and yields the URL at which it serves Confluent's API."""
    with tempfile.TemporaryDirectory(prefix="bellwether-apicurio-") as folder:
        subprocess.run(["tar", "-xzf", archive(), "-C", folder], check=True)
        port, log = processes.free_port(), pathlib.Path(folder, "log")
        url = f"http://127.0.0.1:{port}/apis/ccompat/v6"
        with open(log, "wb") as output:
            server = processes.start([*JAVA, "-Dquarkus.http.host=127.0.0.1", f"-Dquarkus.http.port={port}", "-jar",
                                      f"{NAME}-runner.jar"], cwd=folder, stdin=subprocess.DEVNULL, stdout=output,
                                     stderr=output)

        def serves() -> bool:
            assert server.poll() is None, log.read_text()
            return Registry(url).send("GET", "/subjects").status == 200
        try:
            until(serves, "Apicurio serves", 3 * DEADLINE_S)
            yield url
        finally:
            processes.kill(server)
