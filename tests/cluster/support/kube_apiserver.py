"""The API server of Kubernetes, with a temporary node as its etcd. vm/kubernetes.py adds the other components."""
import contextlib
import json
import pathlib
import secrets
import ssl
import subprocess
import urllib.request
from collections.abc import Callable
from typing import Any

import conda_forge
from case import programs
from harness import processes
from harness.waiting import DEADLINE_S, until
from issuer import openssl

ISSUER = "https://kubernetes.default.svc.cluster.local"
SERVICE_NETWORK = "10.96.0.0/24"


class ApiServer:
    def __init__(self, folder: pathlib.Path, add_cleanup: Callable[..., None], host: str = "127.0.0.1") -> None:
        folder.mkdir()
        port = processes.free_port()
        self.url = f"https://{host}:{port}"
        self.authority = folder / "tls.crt"
        self.admin_token = secrets.token_hex()
        (folder / "tokens.csv").write_text(f"{self.admin_token},admin,admin,system:masters\n")
        openssl("genpkey", "-algorithm", "RSA", "-out", folder / "accounts.key")
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=kube",
                "-addext", f"subjectAltName=IP:{host}", "-out", self.authority, "-keyout", folder / "tls.key")
        self.https = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.authority)))
        log = folder / "kubernetes.log"
        with open(log, "ab") as output:
            store = processes.start([programs() / "bellwether-node", "--dev", "--myport", "0"], text=True,
                                    env={"TMPDIR": str(folder)}, stdout=subprocess.PIPE, stderr=output)
            add_cleanup(processes.kill, store)
            with contextlib.closing(store.stdout):
                _, etcd = store.stdout.readline().split()
            # The API server may advertise a loopback address only if it keeps no endpoints for itself.
            self.process = processes.start(
                [conda_forge.program("kube-apiserver"), f"--etcd-servers=http://{etcd}", f"--secure-port={port}",
                 f"--bind-address={host}", f"--advertise-address={host}", "--endpoint-reconciler-type=none",
                 "--tls-cert-file=tls.crt", "--tls-private-key-file=tls.key", "--token-auth-file=tokens.csv",
                 "--authorization-mode=RBAC", f"--service-cluster-ip-range={SERVICE_NETWORK}",
                 "--kubelet-preferred-address-types=InternalIP",
                 f"--service-account-issuer={ISSUER}", "--service-account-key-file=accounts.key",
                 "--service-account-signing-key-file=accounts.key"], cwd=folder, env={}, stdout=output, stderr=output)
            add_cleanup(self.stop)

        def is_ready() -> bool:
            assert self.process.poll() is None, log.read_text()[-3000:]
            return self.request("GET", "/readyz") == b"ok"
        until(is_ready, "the API server is ready", 3 * DEADLINE_S)

    def stop(self) -> None:
        processes.kill(self.process)

    def request(self, method: str, path: str, body: str | None = None) -> bytes:
        """Sends YAML, which includes JSON, as an administrator."""
        headers = {"Authorization": f"Bearer {self.admin_token}", "Content-Type": "application/yaml"}
        request = urllib.request.Request(self.url + path, body.encode() if body else None, headers, method=method)
        with self.https.open(request, timeout=DEADLINE_S) as response:
            return bytes(response.read())

    def create(self, path: str, manifest: str | dict[str, Any]) -> Any:
        text = manifest if isinstance(manifest, str) else json.dumps(manifest)
        return json.loads(self.request("POST", f"/api/v1/{path}", text))

    def create_account(self, namespace: str, name: str) -> None:
        self.create("namespaces", {"metadata": {"name": namespace}})
        self.create(f"namespaces/{namespace}/serviceaccounts", {"metadata": {"name": name}})

    def token(self, namespace: str, account: str, **spec: object) -> str:
        """Requests a JWT, as a kubelet does for a projected volume."""
        response = self.create(f"namespaces/{namespace}/serviceaccounts/{account}/token", {"spec": spec})
        return str(response["status"]["token"])
