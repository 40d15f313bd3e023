"""doctor reports the files that the next start needs. It once said "no problems" about an unreadable secret."""
import json
import signal

from case import ClusterTest
from closed import Access, ctl
from harness import processes
from harness.waiting import until
from issuer import Issuer, openssl


class StartFiles(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.folder = self.cluster.directory / "files"
        self.folder.mkdir()
        (self.folder / "secret").write_text(self.access.secret.read_text())

    def reported(self, kind: str = "unusable-file") -> str:
        problems = json.loads(self.cluster.ctl("doctor", "--json").stdout)["problems"]
        return " ".join(one["summary"] for one in problems if one["kind"] == kind)

    def test_each_one_is_reported_until_it_is_back(self) -> None:
        for name, text in (("config", "quiet"), ("traces-headers", "Key: a"), ("log-file", ""),
                           ("bucket-credentials", '{"AccessKeyId": "a", "SecretAccessKey": "b"}')):
            (self.folder / name).write_text(text)
        ctl("secret", self.folder / "bucket-key")
        (self.folder / "certificate").write_bytes(openssl(
            "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "-",
            "-subj", "/CN=node.example", "-addext", "subjectAltName=DNS:node.example"))
        paths = list(self.folder.iterdir())
        unused = f"http://127.0.0.1:{processes.free_port()}"
        self.cluster.add_node("--traces", unused, "--bucket", f"{unused}/acme",
                              *(f"--{path.name}={path}" for path in paths))
        self.assertEqual("", self.reported())
        moved = self.folder.rename(self.folder.with_name("moved"))
        until(lambda: self.reported().count("No such file") == len(paths), "doctor reports every file")
        summary = self.reported()
        for path in paths:
            self.assertIn(f"--{path.name}: {path} cannot be", summary)
        moved.rename(self.folder)
        # The node would create this file again.
        (self.folder / "log-file").unlink()
        until(lambda: not self.reported(), "doctor reports no file")

    def test_an_unrelated_secret_and_a_file_that_the_logins_name_are_reported(self) -> None:
        secret, bearer, log = (self.folder / name for name in ("secret", "bearer", "log"))
        bearer.write_text("token")
        issuer = Issuer(self.addCleanup)
        logins = issuer.write_logins({"staff": "read"}, keys=f"{issuer.url}/keys", bearer_file=str(bearer))
        node = self.cluster.add_node("--secret", secret, "--logins", logins, "--log-file", log)
        secret.write_text(Access(self.addCleanup).secret.read_text())
        bearer.unlink()
        node.signal(signal.SIGHUP)
        advice = "If the other members use this file, restart this node"
        until(lambda: advice in log.read_text() and advice in self.reported(), "the log and doctor give the advice")
        until(lambda: f"names the file {bearer}" in self.reported("login-failing"), "doctor reports the named file")

    def test_a_pipe_is_not_reported(self) -> None:
        node = self.cluster.new_node()
        node.entrance = ["bash", "-c", 'exec "$@" --secret <(cat "$BELLWETHER_SECRET")', "bash"]
        node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "0")
        until(node.leader_id, "the node leads")
        self.assertEqual("", self.reported())
