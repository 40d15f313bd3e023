"""Which user may run a node on a data directory (docs/troubleshooting.md)."""
import os
import pathlib
import shutil
import subprocess
import unittest

from case import ClusterTest
from harness.waiting import until

ROOT, SERVICE, PERSON, GROUP = 0, 901, 4321, 4000


def as_user(user: int) -> list[str]:
    return ["setpriv", f"--reuid={user}", f"--regid={user}", f"--groups={GROUP}"]


@unittest.skipUnless(os.geteuid() == 0, "only root can change the user")
class DataOwner(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        # Other users may be unable to reach the build.
        for name in ("bellwether-node", "bellwetherctl"):
            shutil.copy(self.cluster.program(name), self.cluster.directory)
        self.cluster.programs = self.cluster.directory
        self.node = self.cluster.new_node()
        self.data: pathlib.Path = self.node.data
        for folder in (self.cluster.directory, self.node.directory):
            folder.chmod(0o755)

    def create(self, owner: int, mode: int = 0o755) -> None:
        self.data.mkdir()
        os.chown(self.data, owner, GROUP)
        self.data.chmod(mode)

    def owners(self) -> dict[pathlib.Path, int]:
        return {path: path.stat().st_uid for path in (self.data, *self.data.rglob("*"))}

    def start(self, user: int, *flags: str) -> None:
        self.node.stderr.write_text("")
        self.node.entrance = as_user(user)
        self.node.start("--makeMasterOnError", "--clusterip", self.node.address, "--join-timeout", "0", *flags)

    def serve(self, user: int) -> None:
        self.start(user)
        until(lambda: self.cluster.is_voter(self.node), "the node leads")
        self.append(self.cluster.wait_until_serving(), "hello")

    def works(self, user: int) -> None:
        self.serve(user)
        self.node.stop()

    def refusal(self, user: int, *flags: str) -> str:
        self.start(user, *flags)
        self.assertEqual(1, self.node.wait_for_exit())
        return str(self.node.said())

    def follow(self, advice: str) -> None:
        subprocess.run(advice.rpartition(": ")[2], shell=True, check=True, timeout=60)

    def ctl(self, user: int, *words: str, status: int = 0) -> str:
        done = subprocess.run([*as_user(user), self.cluster.program("bellwetherctl"), *words, "--data-dir", self.data],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)
        self.assertEqual(status, done.returncode, done.stderr)
        return done.stdout + done.stderr

    def test_root_is_refused_before_it_creates_a_file(self) -> None:
        """After root had run a node by hand, the service once failed with a bare "Permission denied"."""
        self.create(SERVICE)
        self.assertIn("but this program runs as root", self.refusal(ROOT))
        self.assertEqual([], list(self.data.iterdir()))
        self.works(SERVICE)
        (self.data / "lost+found").mkdir()
        before = self.owners()
        advice = self.refusal(ROOT, "--rejoin", "--log-file", str(self.data / "node.log"))
        self.assertEqual(before, self.owners())
        self.follow(advice)
        self.works(ROOT)

    def test_another_user_is_refused_even_if_the_modes_allow_everything(self) -> None:
        self.create(SERVICE)
        self.works(SERVICE)
        for path in self.owners():
            path.chmod(0o777)
        self.assertIn("belongs to the user", self.refusal(PERSON))
        self.assertIn("belongs to the user", self.ctl(PERSON, "recover", status=1))

    def test_a_denied_permission_comes_with_a_command_that_helps(self) -> None:
        self.follow(self.refusal(SERVICE))
        self.works(SERVICE)
        for path in (self.data, self.data / "lock", self.data / "identity.json", min(self.data.glob("log/*.segment"))):
            os.chown(path, ROOT, ROOT)
            advice = self.refusal(SERVICE)
            self.assertIn(f"{path} belongs to the user root", advice)
            self.follow(advice)
        self.works(SERVICE)

    def check_recovery_by_root(self, user: int) -> None:
        self.serve(user)
        name = self.node.status()["cluster"]
        self.cluster.add_node().kill()
        self.node.kill()
        owner = self.data.stat().st_uid
        self.ctl(ROOT, "recover", "--accept-loss", "--confirm", name[:8])
        owners = self.owners()
        self.assertEqual((owner, {user}), (owners.pop(self.data), set(owners.values())))
        self.works(user)

    def test_a_volume_of_root_serves_its_group_also_after_a_recovery(self) -> None:
        self.create(ROOT, 0o2770)
        self.check_recovery_by_root(SERVICE)
        self.assertIn("belongs to the user", self.refusal(ROOT))
        # A kubelet does this for fsGroup, after which the pod may have another user.
        subprocess.run(["chmod", "-R", "g+rwX", self.data], check=True, timeout=60)
        self.works(PERSON)

    def test_root_keeps_a_bind_mount_of_another_user_also_after_a_recovery(self) -> None:
        self.create(PERSON)
        self.works(ROOT)
        os.chown(self.data, SERVICE, SERVICE)
        self.check_recovery_by_root(ROOT)

    def test_a_restore_by_root_names_the_user_who_can_start_the_node(self) -> None:
        self.serve(ROOT)
        backup = str(self.cluster.directory / "backup")
        self.cluster.ctl("backup", backup).check_returncode()
        self.node.stop()
        os.chown(self.data, SERVICE, SERVICE)
        before = self.owners()
        self.assertIn("is not empty", self.ctl(ROOT, "restore", backup, status=1))
        self.assertEqual(before, self.owners())
        shutil.rmtree(self.data)
        self.create(SERVICE)
        self.assertIn("run the node as that user", self.ctl(ROOT, "restore", backup))
        self.assertIn("belongs to the user", self.refusal(ROOT))
        self.works(SERVICE)
