"""Real S3 servers on loopback, each with the bucket `acme` and a static key."""
import base64
import contextlib
import hashlib
import os
import pathlib
import re
import secrets
import subprocess
import tempfile
import unittest
from collections.abc import Iterator

from conda_forge import can_provide, program
from harness import processes
from harness.waiting import until

needs_s3_server = unittest.skipUnless(can_provide("garage", "minio"),
                                      "neither garage and minio, nor micromamba to fetch them, are installed")


class Server:
    process: "subprocess.Popen[bytes]"

    def __init__(self, folder: pathlib.Path, scheme: str) -> None:
        self.folder, self.port = folder, processes.free_port()
        self.url = f"{scheme}://127.0.0.1:{self.port}/acme"
        self.key_id, self.secret = f"GK{secrets.token_hex(12)}", secrets.token_hex(32)
        # A program with these variables reaches the server as s3://acme, too.
        self.environment = {"AWS_ACCESS_KEY_ID": self.key_id, "AWS_SECRET_ACCESS_KEY": self.secret,
                            "AWS_SESSION_TOKEN": "", "AWS_REGION": "us-east-1",
                            "AWS_ENDPOINT_URL_S3": self.url.removesuffix("/acme")}

    def start(self, *command: object, **environment: str) -> None:
        with open(self.folder / "log", "ab") as log:
            self.process = processes.start(command, stdout=log, stderr=log, env=os.environ | environment)

    def request(self, method: str, path: str, body: bytes = b"", *headers: str) -> "subprocess.CompletedProcess[bytes]":
        return subprocess.run(
            ["curl", "--silent", "--fail-with-body", "--noproxy", "*", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user",
             f"{self.key_id}:{self.secret}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-X", method,
             *(word for header in headers for word in ("-H", header)),
             *(["--data-binary", "@-"] if body else []), "--cacert", self.folder / "public.crt", f"{self.url}/{path}"],
            input=body, capture_output=True, timeout=60)

    def objects(self) -> dict[str, int]:
        """Returns the sizes of the first 1,000 objects by their keys."""
        listing = self.request("GET", "?list-type=2")
        assert listing.returncode == 0, listing.stdout
        found = re.findall(r"<Key>(.+?)</Key>.+?<Size>(\d+)", listing.stdout.decode())
        return {key: int(size) for key, size in found}


@contextlib.contextmanager
def garage() -> Iterator[Server]:
    with tempfile.TemporaryDirectory(prefix="bellwether-s3-") as folder, contextlib.ExitStack() as running:
        server, rpc = Server(pathlib.Path(folder), "http"), f"127.0.0.1:{processes.free_port()}"
        (server.folder / "garage.toml").write_text(f"""
            metadata_dir = "{folder}/meta"
            data_dir = "{folder}/data"
            replication_factor = 1
            compression_level = "none"
            rpc_bind_addr = "{rpc}"
            rpc_public_addr = "{rpc}"
            rpc_secret = "{secrets.token_hex(32)}"
            [s3_api]
            s3_region = "us-east-1"
            api_bind_addr = "127.0.0.1:{server.port}"
            """)
        command = [program("garage"), "--config", f"{folder}/garage.toml"]
        server.start(*command, "server")
        running.callback(processes.kill, server.process)
        until(lambda: subprocess.run([*command, "status"], capture_output=True).returncode == 0, "Garage runs")
        node = subprocess.check_output([*command, "node", "id", "--quiet"], text=True)[:16]
        for line in (f"layout assign --zone one --capacity 100G {node}", "layout apply --version 1",
                     f"key import --yes {server.key_id} {server.secret}", "bucket create acme",
                     f"bucket allow --read --write acme --key {server.key_id}"):
            subprocess.run([*command, *line.split()], capture_output=True, check=True)
        yield server


def start_minio(server: Server, running: contextlib.ExitStack, *bucket_headers: str) -> None:
    server.start(program("minio"), "server", "--address", f"127.0.0.1:{server.port}", "--certs-dir", server.folder,
                 server.folder / "data", MINIO_ROOT_USER=server.key_id, MINIO_ROOT_PASSWORD=server.secret,
                 MINIO_BROWSER="off", MINIO_UPDATE="off", HOME=str(server.folder))
    running.callback(processes.kill, server.process)
    until(lambda: server.request("PUT", "", b"", *bucket_headers).returncode == 0, "MinIO has the bucket")


@contextlib.contextmanager
def minio_with_tls() -> Iterator[Server]:
    with tempfile.TemporaryDirectory(prefix="bellwether-s3-") as folder, contextlib.ExitStack() as running:
        server = Server(pathlib.Path(folder), "https")
        subprocess.run("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=minio -addext subjectAltName=IP:127.0.0.1 "
                       "-keyout private.key -out public.crt".split(), cwd=folder, capture_output=True, check=True)
        server.environment["SSL_CERT_FILE"] = f"{folder}/public.crt"
        start_minio(server, running)
        yield server


@contextlib.contextmanager
def minio_with_object_lock() -> Iterator[Server]:
    """Nobody can delete a version of an object for a day."""
    with tempfile.TemporaryDirectory(prefix="bellwether-s3-") as folder, contextlib.ExitStack() as running:
        server = Server(pathlib.Path(folder), "http")
        start_minio(server, running, "x-amz-bucket-object-lock-enabled: true")
        rule = (b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>"
                b"<Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")
        digest = base64.b64encode(hashlib.md5(rule).digest()).decode()
        server.request("PUT", "?object-lock=", rule, f"Content-MD5: {digest}").check_returncode()
        yield server
