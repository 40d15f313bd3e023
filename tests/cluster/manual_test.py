"""Runs the commands of the README, the quick start and the guides exactly as they stand there.

All `sh` blocks of a page run in one shell, and every command has to succeed. A `text` block directly below one has the
last lines of its output, where `…` matches anything within a line and the width of spaces does not count.
"""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
from typing import NamedTuple
from unittest import mock

import apache_kafka
import s3_server
from case import programs, with_apache_kafka
from harness import processes

TOP = pathlib.Path(__file__).resolve().parents[2]
QUICK_START = "docs/quick-start.md"
END_OF_STEP = "--- end of step ---"
OWN_NETWORK = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() else []),
               "sh", "-c", 'PATH=$PATH:/usr/sbin ip link set lo up && exec "$@"', "sh"]


class Step(NamedTuple):
    commands: str
    output: str


def steps_of(page: str) -> list[Step]:
    blocks = re.findall(r"^```sh\n(.+?)^```\n(?:```text\n(.+?)^```)?", (TOP / page).read_text(), re.M | re.S)
    return [Step(*block) for block in blocks]


def normalized(output: str) -> str:
    return "\n".join(" ".join(line.split()) for line in output.strip().splitlines())


def has_own_network() -> bool:
    return subprocess.run([*OWN_NETWORK, "true"], capture_output=True, check=False).returncode == 0


def with_free_ports(script: str) -> str:
    """Replaces the manual's ports, for machines where the test cannot have a network of its own."""
    ports = {str(port): str(processes.free_port()) for port in (8001, 8002, 8003, 8004, 8080)}
    script = "export BELLWETHER_MYPORT=8001 BELLWETHER_CLUSTERIP=127.0.0.1:8001\n" + script
    for first, last in re.findall(r"\[(800\d)-(800\d)]", script):
        script = script.replace(f"[{first}-{last}]", "{" + ",".join(map(str, range(int(first), int(last) + 1))) + "}")
    return re.sub(rf"\b({'|'.join(ports)})\b", lambda port: ports[port[0]], script)


@unittest.skipUnless(all(map(shutil.which, ("kcat", "etcdctl", "dig"))), "tools/setup --tests brings the clients")
class Manual(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bellwether-manual-")))

    def test_readme(self) -> None:
        """The folder stands for a clone after tools/demo. The two scripts that build are replaced by stubs."""
        for name in ("build/release/bin", "tools"):
            (self.folder / name).mkdir(parents=True)
        (self.folder / "build/release/bin/bellwether-node").symlink_to(programs().resolve() / "bellwether-node")
        for tool in ("tools/demo", "tools/test"):
            self.assertTrue(os.access(TOP / tool, os.X_OK))
            (self.folder / tool).symlink_to("/bin/true")
        outputs = self.check(steps_of("README.md"), os.environ["PATH"])
        self.assertTrue(outputs[1].endswith("hello\nOK\n5"), outputs[1])

    def test_quick_start_and_the_guides_that_use_its_cluster(self) -> None:
        *steps, clean_up = steps_of(QUICK_START)
        self.assertGreater(len(steps), 6)
        for guide in ("topics", "kafka", "store", "services", "dns", "jobs", "shippers"):
            found = steps_of(f"docs/{guide}.md")
            self.assertTrue(found, guide)
            steps += found
        self.check([*steps, clean_up], f"{programs().resolve()}:{os.environ['PATH']}")

    def check_page(self, name: str, preparation: str = "") -> None:
        if not has_own_network():
            self.skipTest("the page's output names its port, so the test needs a network namespace")
        steps = steps_of(f"docs/{name}.md")
        self.assertTrue(any(step.output for step in steps))
        self.check([Step(preparation, ""), *steps], f"{programs().resolve()}:{os.environ['PATH']}")

    def test_doctor(self) -> None:
        self.check_page("doctor")

    def test_compaction(self) -> None:
        self.check_page("compaction")

    def test_transactions(self) -> None:
        self.check_page("transactions")

    def test_dashboard(self) -> None:
        self.check_page("dashboard")

    def test_production(self) -> None:
        self.check_page("production")

    @unittest.skipUnless(shutil.which("pytest-3"), "tools/setup --tests brings pytest")
    def test_testing_applications(self) -> None:
        self.check_page("testing-applications")

    @s3_server.needs_s3_server
    def test_backup(self) -> None:
        # The bucket's server would be out of reach from a network namespace.
        with s3_server.garage() as server, mock.patch(f"{__name__}.has_own_network", lambda: False):
            exports = "".join(f"export {name}={value}\n" for name, value in server.environment.items())
            self.check([Step(exports, ""), *steps_of("docs/backup.md")], f"{programs().resolve()}:{os.environ['PATH']}")

    @with_apache_kafka
    def test_stream_processing(self) -> None:
        jars = apache_kafka.class_path((f"org.apache.kafka:kafka-streams:{apache_kafka.VERSION}", apache_kafka.LOGGER))
        self.check_page("stream-processing", f"export CLASSPATH='{jars}' JDK_JAVA_OPTIONS=-Djava.io.tmpdir=$PWD\n")

    def test_readme_and_quick_start_have_no_block_that_is_left_out(self) -> None:
        for page in ("README.md", QUICK_START):
            text = (TOP / page).read_text()
            self.assertNotIn("\n\n    ", text)
            self.assertEqual(text.count("```"), sum(4 if step.output else 2 for step in steps_of(page)))

    def check(self, steps: list[Step], path: str) -> list[str]:
        """Runs the steps, and returns the output of each."""
        status = self.run_script("".join(f"{step.commands}echo '{END_OF_STEP}'\n" for step in steps), path)
        # A node with --dev prints its first line whenever it is ready, between those of other commands.
        stdout = re.sub(r"ready 127\S+\n", "", (self.folder / "stdout").read_text())
        outputs = [normalized(text) for text in stdout.split(END_OF_STEP)]
        errors = (self.folder / "stderr").read_text()
        self.assertEqual((0, len(steps) + 1), (status, len(outputs)), errors[-3000:])
        for step, output in zip(steps, outputs):
            if step.output:
                with self.subTest(step.commands):
                    self.assertRegex(output, "(^|\n)" + re.escape(normalized(step.output)).replace("…", ".+") + "$")
        return outputs

    def run_script(self, script: str, path: str) -> int:
        shell = ["bash", "-euxo", "pipefail", "-c"]
        command = [*OWN_NETWORK, *shell, script] if has_own_network() else [*shell, with_free_ports(script)]
        # Beside other tests a node may get no processor for a while, which must cause no election.
        environment = {"PATH": path, "HOME": str(self.folder), "TMPDIR": str(self.folder),
                       "BELLWETHER_HEARTBEAT": "300",
                       **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}
        with open(self.folder / "stdout", "ab") as stdout, open(self.folder / "stderr", "ab") as stderr:
            child = processes.start(command, cwd=self.folder, env=environment, stdin=subprocess.DEVNULL,
                                    stdout=stdout, stderr=stderr)
        try:
            return child.wait(timeout=240)
        finally:
            # The nodes are in the shell's process group, and may have outlived it.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(child.pid, signal.SIGKILL)
