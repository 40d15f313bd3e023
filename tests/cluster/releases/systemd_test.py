"""Installs the Debian package on machines with real systemd, and runs the manual's own steps there."""
import atexit
import concurrent.futures
import json
import os
import re
import shutil
import textwrap
import threading
import unittest

from case import SANITIZED, programs
from harness.network import Network
from harness.waiting import until
from systemd_support import package
from systemd_support.machine import Machine, private_folder, why_not

# This is the last release whose unit had DynamicUser=yes.
FORMER_RELEASE = "a13edd5a"
DATA = "/var/lib/bellwether"
FORMER_DATA = "/var/lib/private/bellwether"
CONFIGURATION = "/etc/bellwether/node.conf"
PORTS = {"node": 8001, "second": 8002, "third": 8003}
# A container has no block devices. A disk is a bind mount of /disks/NAME, and this service stands for its device.
DEVICE = """[Unit]
DefaultDependencies=no
After=systemd-journald.service
[Service]
Type=oneshot
ExecStart=sh -c '[ ! -e /late ] || cat /late; [ ! -e /missing ]'"""
BIND_MOUNT = "none bind,x-systemd.requires=device.service,nofail"


def block(page: str, words: str) -> str:
    """Returns the page's only indented block that contains the words."""
    blocks = re.findall(r"(?<=\n\n)(?: {4}.+\n+)+", (package.TOP / "docs" / page).read_text())
    [found] = [text for text in blocks if words in text]
    return textwrap.dedent(found).replace("sudo ", "")


def command(page: str, words: str) -> str:
    [found] = [line for line in block(page, words).splitlines() if words in line]
    return found


class Server(Machine):
    """Adds what an administrator does with Bellwether."""

    def upload(self, file) -> None:
        self.run("rm -rf build; mkdir -p build/release/packages")
        shutil.copy(file, self.root / "build/release/packages")

    def install(self, file) -> None:
        self.upload(file)
        self.run(command("install.md", "bellwether_*.deb") + " --yes")

    def add_disk_as_the_manual_says(self) -> None:
        steps = block("deploy.md", "/etc/fstab").replace("LABEL=bellwether", "/disks/data")
        self.run("mkdir -p /disks/data/lost+found\n" + steps.replace("ext4 nofail 0 2", BIND_MOUNT))

    def add_disk(self, name: str, path: str) -> None:
        self.append("/etc/fstab", f"/disks/{name} {path} {BIND_MOUNT}")
        self.run(f"mkdir -p /disks/{name}/lost+found; systemctl daemon-reload; systemctl start {path}")

    def mount_by_hand(self, path: str) -> None:
        self.run(f"mkdir -p /disks/data {path}; mount --bind /disks/data {path}")

    def secure(self, secret: str) -> None:
        self.run("umask 077; cat >cluster.secret", secret + "\n")
        self.run(block("deploy.md", "install -o bellwether"))
        self.environment["BELLWETHER_SECRET"] = "/cluster.secret"

    def new_secret(self) -> str:
        return self.run("bellwetherctl secret new.secret >&2; cat new.secret")

    def enable(self, name: str = "node") -> None:
        self.run(command("deploy.md", "systemctl enable").replace("@node", f"@{name}"))

    def create_cluster(self, name: str = "node", folder: str = "/etc/bellwether") -> None:
        """Starts a lone node with one key. It keeps makeMasterOnError, so it would serve an empty directory."""
        self.append(f"{folder}/{name}.conf", f"myport = {PORTS[name]}", f"clusterip = :{PORTS[name]}",
                    "makeMasterOnError = true")
        self.enable(name)
        self.wait_until(f"bellwetherctl put owner {name} --clusterip :{PORTS[name]}")

    def wait_for_data(self, name: str = "node") -> None:
        self.wait_until(f'[ "$(bellwetherctl get owner --clusterip :{PORTS[name]})" = {name} ]')

    def wait_for_warning(self, words: str, name: str = "node") -> None:
        show = command("deploy.md", "-p warning").replace("@node", f"@{name}")
        until(lambda: words in self.run(show), f"the journal has the warning `{words}`")

    def property(self, key: str, name: str = "node") -> str:
        return self.run(f"systemctl show --value --property {key} bellwether@{name}")


class Servers(list[Server]):
    def describe(self) -> str:
        return "\n".join(server.describe() for server in self)


@unittest.skipIf(SANITIZED, "nobody ships a build with a sanitizer")
class SystemdTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        if reason := why_not():
            raise unittest.SkipTest(reason)
        cls.network = Network()
        cls.folder = cls.enterClassContext(private_folder())
        atexit.register(cls.doClassCleanups)
        cls.package = package.build(programs(), cls.folder / "current")

    @classmethod
    def build_former_package(cls) -> None:
        """Only the packaging is old. The tests of releases cover the old data formats."""
        if not package.has_commit(FORMER_RELEASE):
            raise unittest.SkipTest(f"this clone lacks commit {FORMER_RELEASE}: git fetch --unshallow")
        cls.former_package = package.build(programs(), cls.folder / "former", FORMER_RELEASE)

    def setUp(self) -> None:
        self.cluster = Servers()

    def boot(self, with_package=None) -> Server:
        server = self.enterContext(Server(self.network.add_host()))
        server.power_on()
        self.cluster.append(server)
        server.append("/etc/systemd/system/device.service", DEVICE)
        if with_package:
            server.install(with_package)
        return server

    def assert_not_started(self, server: Server, name: str = "node") -> None:
        self.assertEqual("0", server.property("ExecMainPID", name))
        self.assertEqual("", server.run(f"find /var/lib -path '*/bellwether/{name}/*'"))

    def boot_with_late_disk(self, server: Server, name: str = "node") -> None:
        server.run("mkfifo /late")
        server.reboot()
        server.wait_until("systemctl is-active network-online.target")
        self.assertRegex(server.run("systemctl list-jobs"), rf"bellwether@{name}.service +start +waiting")
        self.assert_not_started(server, name)
        server.run("{ rm /late; } >/late")
        server.wait_for_data(name)

    def boot_without_disk(self, server: Server) -> None:
        server.run("touch /missing")
        server.reboot()
        server.wait_for_warning("Dependency failed")
        self.assert_not_started(server)


class SystemdInstallation(SystemdTest):
    shared = True

    def test_a_secured_node_waits_for_its_disk_and_its_data_outlasts_a_purge(self) -> None:
        """With a late disk, the node used to start in an empty directory, and the leader removed the real member."""
        server = self.boot(self.package)
        server.add_disk_as_the_manual_says()
        server.secure(server.new_secret())
        server.run(f"sed -i s/^#log-file/log-file/ {CONFIGURATION}")
        server.create_cluster()
        self.assertEqual("bellwether", server.run("stat -c %U /disks/data/node/identity.json"))
        with self.assertRaisesRegex(ChildProcessError, "--token"):
            server.run("env -u BELLWETHER_SECRET bellwetherctl get owner")
        server.run("mv /var/log/bellwether/node.log{,.1}; " + command("deploy.md", "systemctl reload"))
        server.wait_until("test -e /var/log/bellwether/node.log")

        self.boot_with_late_disk(server)
        self.boot_without_disk(server)
        server.run("rm /missing; systemctl start bellwether@node")
        server.wait_for_data()

        server.run("apt-get purge --yes bellwether")
        self.assertEqual("inactive", server.property("ActiveState"))
        self.assertEqual("/etc/bellwether/cluster.secret", server.run("find /etc -path '*bellwether*' ! -type d"))
        server.install(self.package)
        server.secure(server.run("cat cluster.secret"))
        server.enable()
        server.wait_for_data()

    def test_a_node_waits_for_a_disk_that_systemd_does_not_know(self) -> None:
        server = self.boot(self.package)
        server.mount_by_hand(DATA)
        server.create_cluster()
        server.reboot()
        server.wait_for_warning(f"a disk at {DATA}, which is not mounted")
        self.assert_not_started(server)
        server.mount_by_hand(DATA)
        server.wait_for_data()

        server.run(f"systemctl stop bellwether@node; umount {DATA}; cp -a /disks/data/node {DATA}")
        server.run("truncate -s 0 /var/lib/bellwether-mounts/node; systemctl start bellwether@node")
        server.wait_for_data()

    def test_a_backup_is_restored_onto_the_disk_of_a_new_machine(self) -> None:
        """The data used to land on the root file system, and the unit failed with "File exists"."""
        old, new = self.boot(self.package), self.boot(self.package)
        old.create_cluster()
        old.run(block("backup.md", "bellwetherctl backup /backup/bellwether"))
        package.run("cp", "-a", old.root / "backup", new.root)
        new.add_disk_as_the_manual_says()
        new.run(block("backup.md", "systemctl enable"))
        new.wait_for_data()
        new.run("test -e /disks/data/node/identity.json; bellwetherctl put limit 5")

    def test_a_backup_is_restored_with_a_strict_umask_and_no_disk(self) -> None:
        server = self.boot(self.package)
        server.create_cluster()
        server.run(f"bellwetherctl backup /backup/bellwether; systemctl stop bellwether@node; rm -r {DATA}")
        server.run("umask 077\n" + block("backup.md", "systemctl enable"))
        server.wait_for_data()
        self.assertEqual("bellwether 700", server.run(f"stat -c '%U %a' {DATA}/node"))

    def test_a_data_dir_line_is_refused(self) -> None:
        """The unit used to override the line silently, and started an empty cluster."""
        server = self.boot(self.package)
        server.append(CONFIGURATION, "makeMasterOnError = true", "data-dir = /srv/data")
        self.assertRaises(ChildProcessError, server.enable)
        server.wait_for_warning("data-dir = /srv/data cannot be used")
        self.assertEqual(("failed", "2"), (server.property("ActiveState"), server.property("ExecMainStatus")))
        self.assertEqual("", server.run(f"ls {DATA}/node"))

    def test_a_disk_at_the_former_path_is_not_overlooked_on_a_new_machine(self) -> None:
        server = self.boot(self.package)
        server.add_disk("data", FORMER_DATA)
        self.assertRaises(ChildProcessError, server.create_cluster)
        server.wait_for_warning(f"Mount that disk at {DATA}")
        self.assert_not_started(server)


class SystemdUpgrade(SystemdTest):
    shared = True

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.build_former_package()

    def upgrade(self, server: Server) -> None:
        configuration = server.run(f"cat {CONFIGURATION}")
        process = server.property("MainPID")
        server.install(self.package)
        self.assertNotIn(server.property("MainPID"), ("0", process))
        self.assertEqual(configuration, server.run(f"cat {CONFIGURATION}"))
        server.wait_for_data()

    def test_keeps_disks_for_data_and_logs_at_the_former_paths(self) -> None:
        server = self.boot(self.former_package)
        server.add_disk("data", FORMER_DATA)
        server.add_disk("logs", "/var/log/private/bellwether")
        server.run(f"sed -i s/^#log-file/log-file/ {CONFIGURATION}")
        server.create_cluster()
        server.run("mv /disks/logs/node.log{,.1}")
        self.upgrade(server)
        server.run("test -s /disks/logs/node.log; test -s /var/log/bellwether/node.log.1")
        server.run("dpkg --install build/release/packages/*.deb")
        self.boot_with_late_disk(server)
        self.boot_without_disk(server)
        server.run("apt-get purge --yes bellwether; test -e /disks/data/node/identity.json")
        self.assertEqual("", server.run("find /etc -name '*bellwether*'"))

    def test_keeps_several_nodes_if_a_reboot_interrupts_it(self) -> None:
        server = self.boot(self.former_package)
        server.add_disk("data", f"{FORMER_DATA}/second")
        server.create_cluster()
        server.create_cluster("second")
        server.upload(self.package)
        server.run("dpkg --unpack build/release/packages/*.deb; rm -r /var/log/private/bellwether")
        self.boot_with_late_disk(server, "second")
        server.wait_for_data()
        server.run("dpkg --configure --pending")
        server.wait_for_data()
        server.wait_for_data("second")
        server.create_cluster("third")

    def test_starts_no_node_whose_disk_is_absent(self) -> None:
        for path, is_in_fstab in ((FORMER_DATA, True), (FORMER_DATA, False), (f"{FORMER_DATA}/node", False)):
            with self.subTest(path=path, is_in_fstab=is_in_fstab):
                server = self.boot(self.former_package)
                if is_in_fstab:
                    server.add_disk("data", path)
                else:
                    server.mount_by_hand(path)
                server.create_cluster()
                server.run(f"systemctl stop bellwether@node; umount {path}; touch /missing")
                server.install(self.package)
                server.reboot()
                server.wait_for_warning("Dependency failed" if is_in_fstab else "Mount its disk")
                self.assert_not_started(server)
                server.mount_by_hand(path)
                server.run("rm /missing; systemctl restart bellwether@node")
                server.wait_for_data()

    def test_keeps_a_node_whose_data_dir_line_was_ignored(self) -> None:
        server = self.boot(self.former_package)
        server.create_cluster()
        server.append(CONFIGURATION, "data-dir = /srv/data")
        self.upgrade(server)
        server.wait_for_warning("data-dir = /srv/data is ignored")

    def test_keeps_a_node_whose_command_was_replaced(self) -> None:
        server = self.boot(self.former_package)
        server.append("/etc/systemd/system/bellwether@node.service.d/override.conf", "[Service]", "ReadWritePaths=/srv",
                      "ExecStart=", f"ExecStart=bellwether-node --config {CONFIGURATION} --data-dir /srv/data")
        server.run("install -d -o bellwether /srv/data")
        server.create_cluster()
        self.upgrade(server)

    def test_is_a_first_installation_after_a_purge_and_the_deletion_of_the_data(self) -> None:
        server = self.boot(self.former_package)
        server.create_cluster()
        server.run(f"dpkg --purge bellwether; rm -r {FORMER_DATA}")
        server.install(self.package)
        server.create_cluster()

    def test_without_the_package_keeps_the_data_of_a_dynamic_user(self) -> None:
        server = self.boot()
        self.addCleanup(os.umask, os.umask(0o022))
        install = ("env", f"DESTDIR={server.root}", "cmake", "--install", ".", "--component", "programs")
        package.run(*install, cwd=self.former_package.parent)
        package.run("chown", "-R", "--reference", server.root, server.root / "usr/local")
        server.add_disk("data", FORMER_DATA)
        server.create_cluster(folder="/usr/local/etc/bellwether")
        package.run(*install, cwd=self.package.parent)
        server.run(block("install.md", "cmake --install").partition("--component programs\n")[2])
        server.run("systemctl restart bellwether@node")
        server.wait_for_data()
        self.boot_with_late_disk(server)


class SystemdCluster(SystemdTest):
    """Three secured machines run the nodes. A fourth ships a file that grows all the time."""

    def test_a_producer_loses_and_repeats_nothing(self) -> None:
        self.build_former_package()
        self.start_machines()
        self.written = 0
        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            logger = pool.submit(self.write_lines, stop)
            try:
                self.wait_until_healthy()
                for event in (self.update_in_turn, self.kill_leader, self.restart_everything, self.lose_first_volume):
                    event()
                    self.wait_until_healthy()
            finally:
                stop.set()
            logger.result()
        self.wait_until_healthy()
        for node in self.nodes:
            lines = self.shipper.run(f"bellwetherctl tail --from 0 --clusterip {node.ip}").split()
            self.assertEqual(list(range(self.written)), list(map(int, lines)))

    def start_machines(self) -> None:
        self.shipper = self.boot(self.package)
        secret = self.shipper.new_secret()
        self.shipper.secure(secret)
        self.nodes = [self.boot(self.former_package) for _ in range(3)]
        self.nodes[0].append(CONFIGURATION, "makeMasterOnError = true")
        for number, node in enumerate(self.nodes, 1):
            self.shipper.append("/etc/hosts", f"{node.ip} node{number}")
            node.add_disk("data", FORMER_DATA)
            node.secure(secret)
            node.run(f"sed -i 's/^bind = .*/bind = {node.ip}/' {CONFIGURATION}")
            node.append(CONFIGURATION, "heartbeat = 300", *(f"clusterip = {other.ip}" for other in self.nodes))
            node.enable()
            self.wait_until_ready(node)
        self.nodes[0].run(f"sed -i /^makeMasterOnError/d {CONFIGURATION}")

        self.shipper.environment["BELLWETHER_CLUSTERIP"] = ",".join(node.ip for node in self.nodes)
        self.shipper.run("umask 077; bellwetherctl token shipper append >shipper.token; touch /var/log/app.log")
        self.shipper.append("/etc/systemd/system/bellwether-producer.service",
                            block("shippers.md", "[Service]").replace("--quiet", "--quiet --token /shipper.token"))
        self.shipper.run(command("shippers.md", "systemctl enable"))

    def write_lines(self, stop: threading.Event) -> None:
        with (self.shipper.root / "var/log/app.log").open("a", buffering=1) as log:
            while not stop.wait(0.01):
                log.write(f"{self.written}\n")
                self.written += 1

    def status(self) -> dict:
        return json.loads(self.shipper.run("bellwetherctl status --json"))

    def voters(self) -> set[int]:
        return {member["id"] for member in self.status()["members"] if member["vote"]}

    def wait_until_ready(self, node: Server) -> None:
        node.run(command("upgrade.md", "bellwetherctl wait").replace("10.0.0.1", node.ip))

    def wait_until_healthy(self) -> None:
        for node in self.nodes:
            self.wait_until_ready(node)
        until(lambda: len(self.voters()) == 3, "there are three voters")
        written = self.written
        until(lambda: self.status()["next_offset"] >= written, "the producer has caught up")

    def update_in_turn(self) -> None:
        voters = self.voters()
        for node in self.nodes:
            node.install(self.package)
            self.wait_until_ready(node)
        self.assertEqual(voters, self.voters())

    def kill_leader(self) -> None:
        address = until(lambda: self.status()["leader"], "there is a leader")["address"]
        [leader] = [node for node in self.nodes if address == f"{node.ip}:8001"]
        leader.run("systemctl kill --signal=SIGKILL bellwether@node")
        until(lambda: leader.property("NRestarts") != "0", "systemd restarts the node")

    def restart_everything(self) -> None:
        voters = self.voters()
        for server in reversed(self.cluster):
            server.power_off()
        for server in self.cluster:
            server.power_on()
        self.wait_until_healthy()
        self.assertEqual(voters, self.voters())

    def lose_first_volume(self) -> None:
        voters = self.voters()
        first = self.nodes[0]
        first.power_off()
        shutil.rmtree(first.root / "disks/data/node")
        first.power_on()
        until(lambda: len(self.voters() ^ voters) == 2, "a new member has replaced the first")
