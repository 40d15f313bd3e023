"""A volume mounted at the data directory itself, as with `docker run -v log:/data ... --data-dir /data`."""
import os
import subprocess

from case import ClusterTest
from harness.cluster import SIGINT
from harness.waiting import until

# In a mount namespace of its own, which ends with the node.
MOUNTED = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$0" && exec "$@"']


def why_not():
    """Why nothing can be mounted here; None: it can."""
    if os.geteuid() != 0:
        return "only root can mount a volume"
    probe = subprocess.run([*MOUNTED, "/tmp", "true"], capture_output=True, text=True, check=False)
    return None if probe.returncode == 0 else f"nothing can be mounted here: {probe.stderr.strip()}"


class Volume(ClusterTest):
    """A directory that is a mount point cannot be renamed: each start failed, and each took another member id."""

    def setUp(self):
        super().setUp()
        if reason := why_not():
            self.skipTest(reason)
        self.first = self.cluster.add_node()
        self.node = self.cluster.new_node()
        self.node.data.mkdir()
        self.node.entrance = [*MOUNTED, str(self.node.data)]
        self.node.start("--clusterip", self.first.address)
        until(lambda: self.cluster.is_voter(self.node), "it has joined")

    def is_back_as(self, new_id):
        until(lambda: self.cluster.is_voter(self.node), "it has joined again")
        self.assertEqual([1, new_id], [member["id"] for member in self.first.status()["members"]])

    def test_of_a_node_that_left_takes_the_log_of_a_new_member(self):
        for old_id in (2, 3):
            self.node.stop(SIGINT)
            self.node.start()
            self.is_back_as(old_id + 1)
            copy = self.node.data / f"aside-{old_id}-1"
            until(lambda: f"has deleted its former data in {copy}" in self.node.said(), "it has caught up")
            self.assertFalse(copy.exists())

    def test_of_a_node_that_was_removed_takes_it_with_rejoin(self):
        removed = self.cluster.ctl("remove", "2", at=self.first)
        self.assertEqual(0, removed.returncode, removed.stderr)
        self.assertEqual(4, self.node.wait_for_exit(), self.node.said())
        self.node.start("--clusterip", self.first.address, "--rejoin")
        self.is_back_as(3)
        copy = self.node.data / "aside-2-1"
        until(lambda: f"has deleted its former data in {copy}" in self.node.said(), "it has caught up")
        self.assertFalse(copy.exists())
