"""Lines on stderr carry their priority if it is systemd's journal. `journalctl -p warning` once showed none of them."""
import json
import os
import pathlib
import subprocess

from case import ClusterTest
from harness.waiting import until


def as_journal(path: pathlib.Path) -> dict[str, str]:
    path.write_text("")
    return {"JOURNAL_STREAM": f"{path.stat().st_dev}:{path.stat().st_ino}"}


class JournalPriorities(ClusterTest):
    def stderr_of(self, program: str, *flags: str, **variables: str) -> str:
        path: pathlib.Path = self.cluster.directory / "journal"
        with open(path, "ab") as stderr:
            subprocess.run([self.cluster.program(program), *flags], stderr=stderr, cwd=self.cluster.directory,
                           env={**os.environ, **as_journal(path), **variables}, timeout=60)
        return path.read_text()

    def test_of_a_node_follow_its_levels_in_both_formats(self) -> None:
        node = self.cluster.new_node()
        for form in ("text", "json"):
            node.environment = {**as_journal(node.stderr), "BELLWETHER_MY_PORT": "1"}
            node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "0", "--log-format", form)
            until(node.leader_id, "the node leads")
            second = self.stderr_of("bellwether-node", "--data-dir", node.data, "--clusterip", node.address)
            self.assertRegex(second, r"(?m)^<2>.*is in use")
            node.stop()
            self.assertRegex(node.said(), r"(?m)^<4>.*BELLWETHER_MY_PORT")
            self.assertRegex(node.said(), r"(?m)^<6>.*listening on")
        self.assertEqual({("<4>", "warning"), ("<6>", "info")},
                         {(line[:3], json.loads(line[3:])["level"]) for line in node.said().splitlines()})

    def test_of_a_producer_tell_problems_from_progress(self) -> None:
        node = self.cluster.add_node()
        said = self.stderr_of("bellwether-producer", "--clusterip", node.address, "--file", "missing.log",
                              "--state", "state", "--until-end", BELLWETHER_CLUSTER_IP="a")
        for line in ("<3>.*missing.log does not exist", "<4>.*BELLWETHER_CLUSTER_IP", "<6>the state is kept"):
            self.assertRegex(said, f"(?m)^{line}")
        self.assertNotRegex(said, r"(?m)^[^<]")

    def test_mark_a_wrong_flag_as_an_error_unless_stderr_is_redirected(self) -> None:
        for program in ("bellwether-node", "bellwether-producer"):
            self.assertRegex(self.stderr_of(program, "--wrong"), f"^<3>{program}: ")
            self.assertRegex(self.stderr_of(program, "--wrong", JOURNAL_STREAM="1:1"), f"^{program}: ")
