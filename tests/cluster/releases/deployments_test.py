"""The Compose file, the Kubernetes manifest and the Debian package, each under its real manager in virtual machines."""
import os
import re
import shutil
import textwrap
import time
import unittest

import conda_forge
import kubernetes_test
from case import in_virtual_machines, programs
from closed import Access, ctl
from containers import ROOT, output_of
from systemd_support import package
from vm.deployment import DeploymentTest, messages_at, numbered
from vm.images import export_images
from vm.kubernetes import Kubernetes, fetch_programs
from vm.machine import HEARTBEAT_MS, TIMEOUT_S, eventually

needs_micromamba = unittest.skipUnless(shutil.which("micromamba"), "micromamba is not installed")


def block_of(page, text):
    """Returns the page's first indented block with that text."""
    blocks = re.findall(r"(?m)^    .*\n(?:\n?    .*\n)*", (ROOT / page).read_text())
    return textwrap.dedent(next(block for block in blocks if text in block))


@in_virtual_machines
@needs_micromamba
class UnderDocker(DeploymentTest):
    PORTS = [8001, 8002, 8003]

    def setUp(self):
        super().setUp()
        self.client = conda_forge.fetched("bin", "docker-compose")
        export_images(self.files)
        [self.machine] = self.create_machines(1, memory_mb=2048)
        self.machine.forwarded_ports = [*self.PORTS, 2375]
        self.machine.boot()
        self.machine.write("/etc/default/docker", 'DOCKER_OPTS="--host tcp://127.0.0.1:2375 --tls=false"\n')
        self.machine.run("systemctl enable --now docker; docker load --input /mnt/bellwether.tar")

    def addresses(self):
        return [f"127.0.0.1:{port}" for port in self.PORTS]

    def compose(self, words):
        return output_of("env", "--ignore-environment", f"HOME={self.folder}", "DOCKER_HOST=tcp://127.0.0.1:2375",
                         self.client, "--file", ROOT / "deploy/compose.yaml", *words.split(), seconds=TIMEOUT_S)

    def kill_leader(self):
        """The engine would not restart a container after `docker kill`."""
        inspect = f"docker inspect bellwether-node{self.leader() + 1}-1 --format"
        self.machine.run(f"kill -KILL $({inspect} '{{{{.State.Pid}}}}')")

    def update(self):
        image = self.machine.run("docker build --quiet --tag bellwether -", stdin="FROM bellwether\nLABEL update=1\n")
        for number in (1, 2, 3):
            self.compose(f"up --detach --no-deps node{number}")
            self.wait_until_whole()
        running = self.machine.run("docker inspect --format '{{.Image}}' bellwether-node{1,2,3}-1")
        self.assertEqual([image] * 3, running.split())

    def replace_first_volume(self):
        self.compose("rm --stop --force node1")
        self.machine.run("docker volume rm bellwether_node1")
        self.compose("up --detach node1 node2 node3")

    def check_own_producer(self):
        """The service counts from 1 again after the reboot, at which its last messages may have been in flight."""
        self.wait_for_writes("message")
        self.compose("stop producer")
        [(sent, acknowledged), (sent_later, acknowledged_later)] = [
            map(int, run) for run in re.findall(r"sent (\d+), acknowledged (\d+)", self.compose("logs producer"))]
        self.assertEqual(sent_later, acknowledged_later)
        stored = self.stored("message")
        self.assertIn(len(stored) - sent_later, range(acknowledged, sent + 1))
        self.assertEqual(numbered("message", len(stored) - sent_later) + numbered("message", sent_later), stored)

    def test_the_compose_file_keeps_every_message(self):
        self.compose("up --detach")
        self.start_producer("--clusterip", ",".join(self.addresses()))
        with self.surviving("a kill of the leader"):
            self.kill_leader()
        with self.surviving("a rolling update"):
            self.update()
        with self.surviving("a reboot"):
            self.machine.reboot()
        self.wait_for_writes("message")
        with self.surviving("the loss of the first volume", replaces_first_node=True):
            self.replace_first_volume()
        with self.surviving("a restart of all without the first volume", replaces_first_node=True):
            self.compose("stop node1 node2 node3")
            self.replace_first_volume()
        self.check_own_producer()
        eventually(lambda: self.compose("ps").count("(healthy)") == 3, "the engine finds the nodes healthy")
        self.stop_producer()


@in_virtual_machines
@needs_micromamba
class UnderKubernetes(DeploymentTest):
    SERVICE = "bellwether.default.svc.cluster.local:8001"

    def setUp(self):
        super().setUp()
        fetch_programs(self.files)
        export_images(self.files)
        [self.machine] = self.create_machines(1, memory_mb=3072)
        self.kubernetes = Kubernetes(self.folder / "kubernetes", self.machine, self.addCleanup)
        self.shell = self.kubernetes.shell
        self.access = Access(self.addCleanup)

    def pods(self):
        return self.kubernetes.get("namespaces/default/pods?labelSelector=app.kubernetes.io/name=bellwether")["items"]

    def addresses(self):
        return [f"{pod['status']['podIP']}:8001" for pod in self.pods() if "podIP" in pod["status"]]

    def follow_readme(self, text):
        return self.shell(block_of("deploy/kubernetes/README.md", text))

    def wait_until_ready(self):
        self.shell("kubectl rollout status statefulset/bellwether")

    def install(self):
        self.follow_readme("bellwetherctl secret cluster.secret")
        shutil.copy(self.kubernetes.folder / "cluster.secret", self.access.secret)
        self.access.authority.write_text(ctl("authority", "--secret", self.access.secret))
        self.access.use(self.addCleanup)

    def check_environment_and_services(self):
        variables = dict(line.split("=", 1) for line in self.shell("kubectl exec bellwether-0 -- env").splitlines())
        self.assertEqual(str(HEARTBEAT_MS), variables.pop("BELLWETHER_HEARTBEAT"))
        self.assertEqual(kubernetes_test.environment_of("bellwether-0", "default"), variables)
        for address in ("bellwether:8001", self.SERVICE):
            output_of(*self.kubernetes.entrance(), "curl", "-fsS", "--noproxy", "*", "--cacert", self.access.authority,
                      f"https://{address}/readyz")
        answer = output_of(*self.kubernetes.entrance(), "dig", "@bellwether-dns", "consul.service.consul", "SRV")
        self.assertIn("ANSWER: 3,", answer)

    def kill_leader(self):
        leader = self.leader()
        [container] = self.pods()[leader]["status"]["containerStatuses"]
        self.machine.run(f"ctr --namespace k8s.io tasks kill --signal 9 {container['containerID'].split('//')[1]}")
        eventually(lambda: self.pods()[leader]["status"]["containerStatuses"][0]["restartCount"]
                   > container["restartCount"], "the kubelet restarts the container")
        self.wait_until_ready()

    def update(self):
        self.follow_readme("bellwetherctl doctor")
        self.machine.run("""export CONTAINERD_NAMESPACE=k8s.io
                            image=$(ctr images list --quiet | grep library/bellwether:latest)
                            ctr images tag $image ${image%latest}next""")
        self.shell("kubectl set image statefulset/bellwether node=bellwether:next")
        self.wait_until_ready()
        self.assertEqual(["bellwether:next"] * 3, [pod["spec"]["containers"][0]["image"] for pod in self.pods()])

    def replace_first_volume(self, pods):
        self.shell(f"kubectl delete pvc data-bellwether-0 --wait=false; kubectl delete pod {pods}")
        self.wait_until_ready()

    def restore(self):
        output_of(*self.kubernetes.entrance(), programs() / "bellwetherctl", "backup",
                  self.kubernetes.folder / "backup", "--clusterip", self.SERVICE, seconds=TIMEOUT_S)
        self.follow_readme("kubectl delete statefulset")
        # The worker's clock has lost time under load, and restore refuses a clock that is behind the backup.
        self.machine.run(f"date --set @{time.time():.0f}")
        for step in ("kubectl cp backup", "kubectl delete pod bellwether-restore"):
            self.follow_readme(step)
        self.wait_until_whole()

    def test_the_manifest_keeps_every_message(self):
        self.install()
        self.start_producer("--clusterip", self.SERVICE, "--token", self.access.token_file("app", "append=messages"),
                            entrance=self.kubernetes.entrance())
        self.check_environment_and_services()
        with self.surviving("a rolling update"):
            self.update()
        with self.surviving("a kill of the leader"):
            self.kill_leader()
        with self.surviving("a reboot"):
            self.machine.reboot()
        with self.surviving("the loss of the first volume", replaces_first_node=True):
            self.replace_first_volume("bellwether-0")
        with self.surviving("a restart of all without the first volume", replaces_first_node=True):
            self.replace_first_volume("--all")
        messages = self.stop_producer()
        self.restore()
        self.assertEqual(messages, self.stored("outside"))


@in_virtual_machines
class OnThreeMachines(DeploymentTest):
    """Each machine has the package, and ships the file of a logger that never syncs."""

    interval_s = 0.2
    # The boot's id makes every line unique.
    LOGGER = """open my $id, "<", "/proc/sys/kernel/random/boot_id"; read $id, my $boot, 8;
                open my $log, ">>", "/var/log/app.log";
                for (my $n = 1; ; $n++) { syswrite $log, "$ARGV[0] $boot $n\\n"; select undef, undef, undef, 0.5 }"""

    def setUp(self):
        super().setUp()
        shutil.copy(package.build(programs(), self.folder / "package"), self.files)
        (self.files / "logger.pl").write_text(self.LOGGER)
        self.boot(self.create_machines(3, memory_mb=768))
        for machine in self.machines:
            machine.run("dpkg --install /mnt/*.deb")
            others = [f"clusterip = {other.ip}" for other in self.machines if other is not machine]
            founds = ["makeMasterOnError = true"] if machine is self.machines[0] else []
            machine.write("/etc/bellwether/node.conf",
                          "\n".join([f"bind = {machine.ip}", f"heartbeat = {HEARTBEAT_MS}", *others, *founds, ""]))
            machine.run("systemctl enable --now bellwether@node")
        self.start_producer("--clusterip", ",".join(self.addresses()))
        shipper = block_of("docs/shippers.md", "[Service]").replace("node1,node2,node3", ",".join(self.addresses()))
        for machine in self.machines:
            machine.write("/etc/systemd/system/shipper.service", shipper)
            machine.add_service("logger", "perl /mnt/logger.pl %H")
            machine.run("systemctl enable --now logger shipper; sync")

    def addresses(self):
        return [f"{machine.ip}:8001" for machine in self.machines]

    def boot(self, machines):
        for machine in machines:
            machine.power_on()
        for machine in machines:
            machine.wait_for_boot()

    def wait_for_shippers(self):
        return {machine: self.wait_for_writes(machine.name) for machine in self.machines}

    def cut_power(self, leader_returns_last):
        late = [self.machines[self.leader()]] if leader_returns_last else []
        early = [machine for machine in self.machines if machine not in late]
        before = self.wait_for_shippers()
        for machine in self.machines:
            machine.qemu.kill()
        for machine in self.machines:
            machine.cut_power()
        self.boot(early)
        self.wait_for_writes("outside", f"{early[0].ip}:8001")
        self.boot(late)
        for machine, lines in self.wait_for_shippers().items():
            self.assertEqual(before[machine], lines[:len(before[machine])])
            self.assertEqual(len(lines), len(set(lines)), f"{machine.name} has shipped lines twice")

    def check_shipped_files(self):
        for machine in self.machines:
            # A power cut may leave zeros in the file, which the producer omits.
            lines = machine.run("systemctl stop logger; cat /var/log/app.log").replace("\0", "").splitlines()
            eventually(lambda: lines[-1] in messages_at(self.addresses()[0], machine.name), "the last line is shipped")
            self.assertEqual(lines, self.stored(machine.name))
            print(f"{len(lines)} lines of {machine.name} stored once on each node", flush=True)

    def test_power_cuts_lose_and_duplicate_nothing(self):
        for cut in range(int(os.environ.get("BELLWETHER_POWER_CUTS", "10"))):
            with self.surviving(f"power cut {cut + 1}"):
                self.cut_power(leader_returns_last=cut % 2 == 1)
        self.check_shipped_files()
        self.stop_producer()
