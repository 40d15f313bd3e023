"""Apicurio Registry from its published archive, on loopback and with its data in memory."""
import contextlib
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from apache_kafka import CACHE, JAVA
from harness import processes
from harness.waiting import DEADLINE_S, until
from keycloak import COPY_ARTIFACT
from registry_calls import Registry

VERSION = "2.3.1.Final"
NAME = f"apicurio-registry-app-{VERSION}"


def archive() -> pathlib.Path:
    """The first call has Maven download the archive, which appears whole or not at all."""
    path = CACHE / f"{NAME}-all.tar.gz"
    if not path.exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as work:
            subprocess.run(["mvn", "--batch-mode", "--quiet", "--strict-checksums", COPY_ARTIFACT,
                            f"-Dartifact=io.apicurio:apicurio-registry-app:{VERSION}:tar.gz:all",
                            f"-DoutputDirectory={work}"], cwd=work, check=True)
            pathlib.Path(work, path.name).rename(path)
    return path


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
