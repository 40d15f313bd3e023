"""What is packed beside the programs: manual pages, completions, unit, rules and dashboards; held to the programs."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
import unittest

from closed import Access
from case import ClusterTest, SharedClusterTest, programs
from harness import processes
from harness.waiting import until
from metrics_test import scrape

ROOT = pathlib.Path(__file__).resolve().parents[3]
NAMES = ("bellwether-node", "bellwether-producer", "bellwetherctl", "bellwether-bench")


def run(*command, **options):
    return subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=60, **options)


def flags_of(*command):
    return re.findall(r"^  (?:-\w,)?(--[a-zA-Z-]+)", run(*command, "--help").stdout, re.MULTILINE)


def commands_of(program):
    return re.findall(r"^  ([a-z][a-z-]*)  ", run(program, "--help").stdout.rpartition("\n\n")[0], re.MULTILINE)


class Described(unittest.TestCase):
    shared = True  # what describe.py has written

    @classmethod
    def setUpClass(cls):
        cls.bin = programs().resolve()
        cls.folder = tempfile.TemporaryDirectory()
        cls.out = pathlib.Path(cls.folder.name)
        done = run("python3", ROOT / "packaging" / "describe.py", "--bin", cls.bin, "--out", cls.out)
        assert done.returncode == 0, done.stderr

    @classmethod
    def tearDownClass(cls):
        cls.folder.cleanup()

    def test_a_choice_with_a_comma_stays_one_choice(self):
        page = (self.out / "man" / "bellwetherctl.1").read_text()
        self.assertIn("one of delete | compact | compact,delete | delete,compact", page)

    def test_manual_pages_have_every_flag(self):
        for name in NAMES:
            page = (self.out / "man" / f"{name}.1").read_text().replace("\\-", "-")
            words = [()] + [(command,) for command in commands_of(self.bin / name)]
            words += [("--agent",)] if name == "bellwether-node" else []
            for command in words:
                for flag in flags_of(self.bin / name, *command):
                    self.assertIn(f"\\fB{flag}\\fR", page, f"{name} {command}")
            if shutil.which("mandoc"):
                self.assertEqual("", run("mandoc", "-T", "lint", "-W", "error", self.out / "man" / f"{name}.1").stdout)

    def complete(self, name, *words):
        """What bash offers for the last word."""
        quoted = " ".join(f"'{word}'" for word in (name, *words))
        script = (f"source {self.out}/bash/{name}; COMP_WORDS=({quoted}); COMP_CWORD={len(words)}; "
                  f"_{name.replace('-', '_')}; printf '%s\\n' \"${{COMPREPLY[@]}}\"")
        done = run("bash", "-c", script)
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        return done.stdout.split()

    def test_bash_offers_every_flag_command_and_choice(self):
        for name in NAMES:
            flags = flags_of(self.bin / name)
            if name == "bellwether-node":
                flags += [flag for flag in flags_of(self.bin / name, "--agent") if flag not in flags]
            self.assertEqual(flags, self.complete(name, "--"))
        ctl = self.bin / "bellwetherctl"
        self.assertEqual(commands_of(ctl), self.complete("bellwetherctl", ""))
        for command in commands_of(ctl):
            self.assertEqual(flags_of(ctl, command), self.complete("bellwetherctl", command, "--"))
        self.assertEqual(["--follow", "--from"], sorted(self.complete("bellwetherctl", "tail", "--f")))
        self.assertEqual(["debug", "info", "warn", "error"], self.complete("bellwether-node", "--log-level", ""))
        self.assertEqual(["warn"], self.complete("bellwether-node", "--log-level", "=", "w"))

    def test_zsh_and_fish_can_read_theirs(self):
        for name in NAMES:
            for shell, file in (("zsh", f"zsh/_{name}"), ("fish", f"fish/{name}.fish")):
                if shutil.which(shell):
                    done = run(shell, "-n", self.out / file)
                    self.assertEqual((0, ""), (done.returncode, done.stderr), file)
                text = (self.out / file).read_text()
                for flag in flags_of(self.bin / name):
                    self.assertTrue(flag in text or f"-l {flag[2:]} " in text, f"{file} lacks {flag}")
        if shutil.which("fish"):
            said = run("fish", "-c", f"source {self.out}/fish/bellwetherctl.fish; complete -C 'bellwetherctl move-'").stdout
            self.assertTrue(said.startswith("move-leader\t"), said)


class Unit(unittest.TestCase):
    shared = True

    def test_of_systemd_is_verified_and_hardened(self):
        if shutil.which("systemd-analyze") is None:
            self.skipTest("systemd-analyze is not installed (Debian: systemd)")
        with tempfile.TemporaryDirectory() as folder:
            unit = pathlib.Path(folder) / "bellwether@.service"
            text = (ROOT / "packaging" / "bellwether@.service.in").read_text()
            unit.write_text(text.replace("@BINDIR@", str(programs().resolve())).replace("@SYSCONFDIR@", "/etc"))
            done = run("systemd-analyze", "verify", "--man=no", f"{folder}/bellwether@node.service")
            mine = [line for line in done.stderr.splitlines() if "bellwether" in line]
            self.assertEqual((0, []), (done.returncode, mine), done.stderr)
            done = run("systemd-analyze", "security", "--offline=true", "--threshold=15", unit)
            self.assertEqual(0, done.returncode, done.stdout[-500:] + done.stderr)

    def test_s_user_is_there_before_the_first_node(self):
        """So that the secret file can belong to it."""
        if shutil.which("systemd-sysusers") is None:
            self.skipTest("systemd-sysusers is not installed (Debian: systemd)")
        unit = (ROOT / "packaging" / "bellwether@.service.in").read_text()
        with tempfile.TemporaryDirectory() as folder:
            (pathlib.Path(folder) / "etc").mkdir()
            done = run("systemd-sysusers", f"--root={folder}", str(ROOT / "packaging" / "bellwether.sysusers"))
            self.assertEqual(0, done.returncode, done.stderr)
            users = (pathlib.Path(folder) / "etc" / "passwd").read_text()
        self.assertIn(re.search(r"^User=(.+)$", unit, re.MULTILINE)[1] + ":", users)

    def test_s_configuration_is_taken_by_the_node(self):
        configuration = ROOT / "packaging" / "node.conf"
        everything = re.sub(r"^#(?=[a-zA-Z-]+ = )", "", configuration.read_text(), flags=re.MULTILINE)
        with tempfile.NamedTemporaryFile("w", suffix=".conf") as file:
            secret = Access(self.addCleanup).secret
            credentials = secret.with_name("aws-credentials")
            credentials.touch(0o600)
            credentials.write_text("[default]\naws_access_key_id = demo\naws_secret_access_key = demo\n")
            for name, path in (("cluster.secret", secret), ("backup.key", Access(self.addCleanup).secret),
                               ("aws-credentials", credentials)):
                everything = everything.replace(f"/etc/bellwether/{name}", str(path))
            file.write(everything.replace("/var/log/bellwether/node.log", "/nowhere/node.log"))
            file.flush()
            done = run(programs() / "bellwether-node", "--config", file.name)
        self.assertIn("/nowhere/node.log cannot be opened", done.stderr)  # all the rest was understood


class FirstStart(ClusterTest):
    """Of the service, before anybody has said what the node is to do."""

    def test_is_explained_by_the_installation(self):
        with tempfile.TemporaryDirectory() as folder:  # no service manager of this machine hears of it
            for name in ("systemctl", "deb-systemd-invoke", "systemd-sysusers"):
                (pathlib.Path(folder) / name).symlink_to("/bin/true")
            (pathlib.Path(folder) / "usr/share").mkdir(parents=True)
            (pathlib.Path(folder) / "usr/share/bellwether").symlink_to(ROOT / "packaging")
            environment = {**os.environ, "PATH": f"{folder}:{os.environ['PATH']}", "DPKG_ROOT": folder}
            said = run("sh", ROOT / "packaging" / "postinst", "configure", "", env=environment).stdout
            upgraded = run("sh", ROOT / "packaging" / "postinst", "configure", "0.1.0", env=environment).stdout
        for words in ("/etc/bellwether/node.conf", "makeMasterOnError = true", "clusterip = ",
                      "systemctl enable --now bellwether@node"):
            self.assertIn(words, said)
        self.assertEqual("", upgraded)

    def test_fails_with_a_status_line_that_says_what_to_do(self):
        manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(manager.close)
        manager.bind(str(self.cluster.directory / "notify"))
        manager.settimeout(0)
        node = self.cluster.new_node()
        node.environment["NOTIFY_SOCKET"] = manager.getsockname()
        node.start("--config", ROOT / "packaging" / "node.conf", "--clusterip", node.address)
        self.assertEqual(3, node.wait_for_exit(), node.said())
        told = []
        with contextlib.suppress(BlockingIOError):
            while True:
                told += manager.recv(4096).decode().splitlines()
        status = [line for line in told if line.startswith("STATUS=")][-1]
        for words in ("clusterip = HOST:PORT", "makeMasterOnError = true"):
            self.assertIn(words, status)


class AgentOfThePackage(ClusterTest):
    def test_starts_by_the_units_command_with_all_settings_of_the_sample(self):
        access = Access(self.addCleanup).use(self.addCleanup)
        node, folder = self.cluster.add_node(), self.cluster.directory
        (folder / "bellwether").mkdir()
        (folder / "web.json").write_text('{"service": {"name": "web"}}')
        sample = re.sub(r"^#(?=[a-zA-Z-]+ = )", "", (ROOT / "packaging" / "agent.conf").read_text(), flags=re.MULTILINE)
        for pattern, value in ((r"\w+\.example\.net:8001", node.address), ("/etc/consul.d", folder),
                               ("/etc/bellwether/host.token", access.token_file("hosts", "host=web")),
                               ("/etc/bellwether/apps.token", access.token_file("apps", "services"))):
            sample = re.sub(pattern, str(value), sample)
        (folder / "bellwether" / "agent.conf").write_text(f"{sample}myport = {processes.free_port()}\ndns-port = 0\n")
        command = re.search(r"^ExecStart=(.*)", (ROOT / "packaging" / "bellwether@.service.in").read_text(), re.M)[1]
        for name, value in (("@BINDIR@", programs()), ("@SYSCONFDIR@", folder), ("/var/lib/bellwether", folder),
                            ("%i", "agent")):
            command = command.replace(name, str(value))
        agent = processes.start(command.split(), env={}, stderr=subprocess.DEVNULL)
        self.addCleanup(processes.kill, agent)
        until(lambda: self.cluster.ctl("hosts").stdout.split()[4:] == b"web1 192.0.2.11 passing 1".split(),
              "the host is announced")
        agent.terminate()
        self.assertEqual(0, agent.wait(30))
        self.assertEqual(b"[]\n", self.cluster.ctl("hosts", "--json").stdout)


class HealthCheckOfTheImage(ClusterTest):
    def test_passes_a_closed_node_without_a_login_and_fails_a_dead_one(self):
        """It asked for the status, which a closed node refuses."""
        command = re.search(r"HEALTHCHECK [^#]*?CMD (.*)", (ROOT / "deploy" / "Dockerfile").read_text())[1]
        Access(self.addCleanup).use(self.addCleanup)
        node = self.cluster.add_node()
        environment = {"PATH": os.environ["PATH"], "BELLWETHER_MYPORT": str(node.port)}
        until(lambda: run("sh", "-c", command, env=environment).returncode == 0, "the node counts as healthy")
        node.kill()
        self.assertEqual(1, run("sh", "-c", command, env=environment).returncode)  # Docker knows 0 and 1 only


class Deployment(SharedClusterTest):
    size = 2

    def test_asks_for_metrics_that_there_are(self):
        _, types = scrape(self.leader)
        there = {name + suffix for name, kind in types.items()
                 for suffix in (("_bucket", "_sum", "_count") if kind == "histogram" else ("",))}
        dashboard = json.loads((ROOT / "deploy" / "grafana-dashboard.json").read_text())
        asked = [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
        asked += [note["expr"] for note in dashboard["annotations"]["list"]]
        rules = (ROOT / "deploy" / "prometheus-alerts.yml").read_text()
        asked += re.findall(r"expr: (.*(?:\n {10}.*)*)", rules)
        names = set(re.findall(r"\b(?:bellwether|process)_[a-z_]+", " ".join(asked)))
        self.assertGreater(len(names), 15)
        self.assertEqual(set(), names - there)

    def test_s_rules_pass_promtool(self):
        if shutil.which("promtool") is None:
            self.skipTest("promtool is not installed (Debian: prometheus)")
        done = run("promtool", "check", "rules", ROOT / "deploy" / "prometheus-alerts.yml")
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_s_image_asks_for_what_there_is(self):
        text = re.sub(r"\\\n\s*", "", (ROOT / "deploy" / "Dockerfile").read_text())
        for script in re.findall(r"\btools/\w+", text):
            self.assertTrue(os.access(ROOT / script, os.X_OK), script)
        self.assertIn(json.loads(re.search(r"ENTRYPOINT (\[.*\])", text)[1])[0], NAMES)
        names = [word for words in re.findall(r"apt-get install ([^&\n]*)", text) for word in words.split() if word[0] not in "-/"]
        self.assertIn("dpkg-dev", names)
        self.assertIn("ca-certificates", names, "--traces https://... needs them")
        self.assertIn(re.search(r"HEALTHCHECK .*CMD (\S+)", text)[1], names)
        if any(pathlib.Path("/var/lib/apt/lists").glob("*_Packages*")):
            for name in names:
                self.assertEqual(0, run("apt-cache", "show", name).returncode, name)

    def test_s_flags_are_taken_by_the_programs(self):
        text = (ROOT / "deploy" / "compose.yaml").read_text()
        known = {flag for name in NAMES for flag in flags_of(programs() / name)}
        self.assertEqual(set(), set(re.findall(r"(--[a-z][a-zA-Z-]+)[,\]]", text)) - known)
