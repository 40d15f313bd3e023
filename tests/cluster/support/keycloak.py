"""Keycloak from its published archive, on loopback and with its data in memory."""
import contextlib
import os
import pathlib
import subprocess
import tempfile
import urllib.request
from collections.abc import Iterator
from typing import NamedTuple

from harness import processes
from harness.waiting import DEADLINE_S, until
from maven_archive import cached_archive

VERSION = "26.4.7"
ADMIN = "admin"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))
# Keycloak runs for a minute, so the optimizing compiler and a parallel collector would only cost time.
JAVA_OPTIONS = "-Xmx768m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djava.net.preferIPv4Stack=true"


class Keycloak(NamedTuple):
    url: str
    # This folder has kcadm.sh. The administrator's name and password are both ADMIN.
    programs: pathlib.Path


def archive() -> pathlib.Path:
    return cached_archive(f"org.keycloak:keycloak-quarkus-dist:{VERSION}:tar.gz",
                          f"keycloak-quarkus-dist-{VERSION}.tar.gz")


@contextlib.contextmanager
def running(*flags: str) -> Iterator[Keycloak]:
    """Runs a Keycloak that has only its master realm. It rewrites its own files, so each run unpacks a copy."""
    with tempfile.TemporaryDirectory(prefix="bellwether-keycloak-") as folder:
        subprocess.run(["tar", "-xzf", archive(), "--strip-components=1", "-C", folder], check=True)
        port, log = processes.free_port(), pathlib.Path(folder, "log")
        keycloak = Keycloak(f"http://127.0.0.1:{port}", pathlib.Path(folder, "bin"))
        environment = {**os.environ, "KC_BOOTSTRAP_ADMIN_USERNAME": ADMIN, "KC_BOOTSTRAP_ADMIN_PASSWORD": ADMIN,
                       "JAVA_OPTS": f"{JAVA_OPTIONS} -Djava.io.tmpdir={folder}"}
        # A local cache looks for no other Keycloak. Without health checks and metrics, there is no management port.
        with open(log, "wb") as output:
            server = processes.start([keycloak.programs / "kc.sh", "start-dev", "--http-host=127.0.0.1",
                                      f"--http-port={port}", "--cache=local", "--db=dev-mem", *flags],
                                     env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)

        def serves() -> bool:
            assert server.poll() is None, log.read_text()
            with HTTP.open(f"{keycloak.url}/realms/master", timeout=DEADLINE_S):
                return True
        try:
            until(serves, "Keycloak serves", 6 * DEADLINE_S)
            yield keycloak
        finally:
            processes.kill(server)
