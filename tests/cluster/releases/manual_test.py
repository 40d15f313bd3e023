"""Runs the commands of the README, the quick start and the guides exactly as they stand there.

All `sh` blocks of a page run in one shell, and every command has to succeed. A `text` block directly below one has the
last lines of its output, where `…` matches anything within a line and the width of spaces does not count.

The reader may have a real cluster. So a decoy listens at the default address, the variable and ctl.conf name it, and
the working directory has an operator's files. No example may contact the decoy, or change one of the files.
"""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from typing import NamedTuple
from unittest import mock

import apache_kafka
import decoy
import s3_server
from case import programs, with_apache_kafka
from client_drivers import confluent_kafka_path
from harness import processes
from registry_clients import serializers_path

TOP = pathlib.Path(__file__).resolve().parents[3]
QUICK_START = "docs/quick-start.md"
END_OF_STEP = "--- end of step ---"
NAME_THE_DECOY = "export BELLWETHER_CLUSTERIP=127.0.0.1:8001\n"
NAME_REAL_DATA = """export BELLWETHER_DATA_DIR=$PWD/data BELLWETHER_CONFIG=$PWD/node.conf
export BELLWETHER_TOKEN=$PWD/admin.token
"""
OPERATORS_FILES = ("data/log", "restored/log", "backup/log", "bellwether-data/8001/log", "node.conf", "node.log",
                   "cluster.secret", "backup.key", "admin.token")
OWN_NETWORK = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() else []),
               "sh", "-c", 'PATH=$PATH:/usr/sbin ip link set lo up && exec "$@"', "sh"]
# Without the first two flags, Debian's Prometheus would use the system's configuration and data.
RUN_PROMETHEUS = f"""cp '{TOP}/deploy/prometheus-alerts.yml' .
sed -i s/15s/1s/g prometheus.yml
prometheus --config.file prometheus.yml --storage.tsdb.path tsdb --web.listen-address 127.0.0.1:18004 2>tsdb.log &
QUERY='count(bellwether_reader_behind_messages == 2 and on (instance) bellwether:member)'
until curl -s 127.0.0.1:18004/api/v1/query --data-urlencode "query=$QUERY" | grep '"3"]'; do kill -0 $!; sleep 0.5; done
kill $!
"""
START_ETCD_AND_A_NODE = """OLD=127.0.0.1:18002
etcd --listen-client-urls http://$OLD --advertise-client-urls http://$OLD --listen-peer-urls http://127.0.0.1:18003 \\
  --initial-advertise-peer-urls http://127.0.0.1:18003 --initial-cluster default=http://127.0.0.1:18003 2>etcd.log &
NEW=127.0.0.1:18000
bellwether-node --dev --myport 18000 --log-file demo.log &
bellwetherctl wait --clusterip $NEW
curl -fs --retry 9 --retry-all-errors $OLD/health
for value in 1 2 3; do etcdctl --endpoints $OLD put app/limit $value; done
printf 'a\\0\\377' | etcdctl --endpoints $OLD put /binary
"""


class Step(NamedTuple):
    commands: str
    output: str


def steps_of(page: str, section: str = "") -> list[Step]:
    text = (TOP / page).read_text()
    if section:
        text = text.split(f"\n## {section}\n")[1].split("\n## ")[0]
    blocks = re.findall(r"^```sh\n(.+?)^```\n(?:```text\n(.+?)^```)?", text, re.M | re.S)
    return [Step(*block) for block in blocks]


def normalized(output: str) -> str:
    return "\n".join(" ".join(line.split()) for line in output.strip().splitlines())


def has_own_network() -> bool:
    return subprocess.run([*OWN_NETWORK, "true"], capture_output=True, check=False).returncode == 0


def with_free_ports(script: str, decoy_port: int) -> str:
    """Replaces the manual's ports, for machines where the test cannot have a network of its own."""
    ports = {str(port): str(processes.free_port()) for port in (*range(18000, 18005), 8080)}
    ports["8001"] = str(decoy_port)
    script = "export BELLWETHER_MYPORT=8001\n" + script
    return re.sub(rf"\b({'|'.join(ports)})\b", lambda port: ports[port[0]], script)


@unittest.skipUnless(all(map(shutil.which, ("kcat", "etcdctl", "dig"))), "tools/setup --tests brings the clients")
class Manual(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bellwether-manual-")))
        for name in OPERATORS_FILES:
            self.write(name, "precious")
        # Beside other tests a node may get no processor for a while, which must cause no election. The setting is in a
        # wrapper, because the examples ignore the shell's variables.
        node = self.write("build/quick/bin/bellwether-node",
                          f'#!/bin/sh\nexec "{programs().resolve()}/bellwether-node" --heartbeat 300 "$@"\n')
        node.chmod(0o755)
        self.path = f"{node.parent}:{programs().resolve()}:{os.environ['PATH']}"

    def write(self, name: str, text: str) -> pathlib.Path:
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def test_the_decoy_notices_a_careless_example(self) -> None:
        for careless in ("bellwetherctl topics", "unset BELLWETHER_CLUSTERIP; bellwetherctl topics",
                         "curl 127.0.0.1:8001"):
            self.write("stderr", "")
            with self.assertRaisesRegex(AssertionError, decoy.CONTACTED):
                self.check([Step(f"{careless} || true\n", "")], self.path)

    def test_readme(self) -> None:
        """The folder stands for a clone after tools/demo. The two scripts that build are replaced by stubs."""
        (self.folder / "tools").mkdir()
        for tool in ("tools/demo", "tools/test"):
            self.assertTrue(os.access(TOP / tool, os.X_OK))
            (self.folder / tool).symlink_to("/bin/true")
        for program in ("bellwetherctl", "bellwether-producer"):
            link = self.folder / "build/quick/bin" / program
            link.symlink_to(programs().resolve() / program)
        outputs = self.check([Step(NAME_REAL_DATA, ""), *steps_of("README.md")], os.environ["PATH"])
        self.assertEqual(7, len(outputs[3].splitlines()), "a message is printed twice")

    def test_a_missing_program_is_named_at_once(self) -> None:
        """The quick start once hid the shell's error, and retried in silence for 25 minutes."""
        self.write("only/bellwetherctl", f'#!/bin/sh\nexec "{programs().resolve()}/bellwetherctl" "$@"\n').chmod(0o755)
        path = f"{self.folder}/only:/usr/bin:/bin"
        if shutil.which("bellwether-node", path=path):
            self.skipTest("bellwether-node is installed on this machine")
        self.assertEqual(1, self.run_script(steps_of(QUICK_START)[0].commands, path))
        self.assertRegex((self.folder / "stderr").read_text(),
                         "(?s)bellwether-node: command not found.+gave up after 10")

    def test_no_page_hides_a_failure_or_needs_unusual_shell(self) -> None:
        for page in (TOP / "README.md", *(TOP / "docs").glob("*.md")):
            self.assertIsNone(re.search(r'< <\(|unset "\$\{!|--retry', page.read_text()), page)

    def test_quick_start_and_the_guides_that_use_its_cluster(self) -> None:
        *steps, clean_up = steps_of(QUICK_START)
        self.assertGreater(len(steps), 6)
        for guide in ("topics", "kafka", "store", "services", "dns", "jobs", "shippers"):
            found = steps_of(f"docs/{guide}.md")
            self.assertTrue(found, guide)
            steps += [Step(NAME_THE_DECOY, ""), *found]
        self.check([Step(NAME_REAL_DATA, ""), *steps, clean_up], self.path)

    def check_page(self, name: str, preparation: str = "") -> None:
        steps = steps_of(f"docs/{name}.md")
        self.assertTrue(any(step.output for step in steps))
        self.check([Step(preparation, ""), *steps], self.path)

    def test_doctor(self) -> None:
        self.check_page("doctor")

    def test_compaction(self) -> None:
        self.check_page("compaction")

    def test_transactions(self) -> None:
        self.check_page("transactions")

    def give_python(self, packages: pathlib.Path) -> None:
        self.path = f"{self.folder}/python:{self.path}"
        self.write("python/python3", f'#!/bin/sh\nPYTHONPATH="{packages}" exec "{sys.executable}" "$@"\n').chmod(0o755)

    def test_queues(self) -> None:
        (self.folder / "examples").symlink_to(TOP / "examples")
        self.give_python(confluent_kafka_path())
        self.check_page("queues")

    def test_schemas(self) -> None:
        self.give_python(serializers_path())
        self.check_page("schemas")

    def test_dashboard(self) -> None:
        self.check_page("dashboard")

    def check_with_bucket(self, steps: list[Step]) -> None:
        # The bucket's server would be out of reach from a network namespace.
        with s3_server.garage() as server, mock.patch(f"{__name__}.has_own_network", lambda: False):
            exports = "".join(f"export {name}={value}\n" for name, value in server.environment.items())
            self.check([Step(f"{exports}BUCKET={server.url}\n", ""), *steps], self.path)

    @s3_server.needs_s3_server
    @unittest.skipUnless(shutil.which("prometheus"), "Prometheus is not installed (Debian: prometheus)")
    def test_production(self) -> None:
        """With the page's file, a real Prometheus has to load the rules, and to see the group's lag at every node."""
        *setup, checks, drill = steps_of("docs/production.md")
        self.check_with_bucket([*setup, Step(RUN_PROMETHEUS, ""), checks, drill])

    @unittest.skipUnless(shutil.which("etcd"), "etcd is not installed (Debian: etcd-server)")
    def test_migration_from_etcd(self) -> None:
        copy, verify = steps_of("docs/migration.md", "From etcd")
        late_write = Step("etcdctl --endpoints $OLD put app/limit 4\n" + verify.commands, "< 4\n---\n> 3")
        read = Step("etcdctl --endpoints $NEW get app/limit -w json\n", '…"mod_revision":10000…,"version":1,…')
        self.check([Step(START_ETCD_AND_A_NODE, ""), copy, verify, late_write, read], self.path)

    @unittest.skipUnless(shutil.which("pytest-3"), "tools/setup --tests brings pytest")
    def test_testing_applications(self) -> None:
        self.check_page("testing-applications")

    @s3_server.needs_s3_server
    def test_backup(self) -> None:
        self.check_with_bucket(steps_of("docs/backup.md"))

    @with_apache_kafka
    def test_stream_processing(self) -> None:
        jars = apache_kafka.class_path((f"org.apache.kafka:kafka-streams:{apache_kafka.VERSION}", apache_kafka.LOGGER))
        self.check_page("stream-processing", f"export CLASSPATH='{jars}' JDK_JAVA_OPTIONS=-Djava.io.tmpdir=$PWD\n")

    def test_readme_and_quick_start_have_no_block_that_is_left_out(self) -> None:
        for page in ("README.md", QUICK_START):
            text = (TOP / page).read_text()
            self.assertNotIn("\n\n    ", text)
            # The test of the demo checks the README's copy of its output.
            fences = text.count("```") - (2 if page == "README.md" else 0)
            self.assertEqual(fences, sum(4 if step.output else 2 for step in steps_of(page)))

    def check(self, steps: list[Step], path: str) -> list[str]:
        """Runs the steps, and returns the output of each."""
        status = self.run_script("".join(f"{step.commands}echo '{END_OF_STEP}'\n" for step in steps), path)
        stdout = (self.folder / "stdout").read_text()
        outputs = [normalized(text) for text in stdout.split(END_OF_STEP)]
        errors = (self.folder / "stderr").read_text()
        self.assertEqual((0, len(steps) + 1), (status, len(outputs)), errors[-3000:])
        for name in OPERATORS_FILES:
            self.assertEqual("precious", (self.folder / name).read_text(), name)
        for step, output in zip(steps, outputs):
            if step.output:
                with self.subTest(step.commands):
                    self.assertRegex(output, "(^|\n)" + re.escape(normalized(step.output)).replace("…", ".+") + "$")
        return outputs

    def run_script(self, script: str, path: str) -> int:
        is_alone = has_own_network()
        port = 8001 if is_alone else processes.free_port()
        self.write(".config/bellwether/ctl.conf", f"clusterip = 127.0.0.1:{port}\n")
        script = NAME_THE_DECOY + script
        shell = [sys.executable, decoy.__file__, str(port), "bash", "-euxo", "pipefail", "-c"]
        command = [*OWN_NETWORK, *shell, script] if is_alone else [*shell, with_free_ports(script, port)]
        environment = {"PATH": path, "HOME": str(self.folder), "TMPDIR": str(self.folder),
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
