"""Clusters that are closed to strangers: nodes, programs and tests find the secret in the environment."""
import os
import pathlib
import subprocess
import tempfile
from unittest import mock

from case import programs
from harness import packets


def ctl(*arguments):
    """What bellwetherctl prints."""
    done = subprocess.run([programs() / "bellwetherctl", *arguments], capture_output=True, text=True, timeout=60)
    if done.returncode != 0:
        raise AssertionError(f"{arguments}: {done.stderr}")
    return done.stdout


class Access:
    """A new secret, and what follows from it."""

    def __init__(self, add_cleanup):
        folder = tempfile.TemporaryDirectory(prefix="bellwether-secret-")
        add_cleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.secret = self.folder / "cluster.secret"
        ctl("secret", self.secret)
        self.authority = self.folder / "ca.pem"
        self.authority.write_text(ctl("authority", "--secret", self.secret))

    def token(self, *grant):
        return ctl("token", *grant, "--secret", self.secret).strip()

    def token_file(self, *grant):
        path = self.folder / f"{grant[0]}.token"
        path.write_text(self.token(*grant) + "\n")
        return path

    def use(self, add_cleanup):
        """From now on, for every cluster that is started."""
        environment = {"BELLWETHER_SECRET": str(self.secret), packets.TOKEN_VARIABLE: self.token("test", "all")}
        patch = mock.patch.dict(os.environ, environment)
        patch.start()
        add_cleanup(patch.stop)
        return self
