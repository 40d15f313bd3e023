"""The image of deploy/Dockerfile, built and run.

It has the programs of BELLWETHER_BIN, or those that tools/archive has put into the folder BELLWETHER_ARCHIVES.
"""
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import tempfile
import unittest

import containers
import s3_server
from case import NEEDED, SANITIZED, programs, thorough
from containers import ROOT, output_of
from harness import packets, processes
from harness.appender import Appending
from harness.waiting import until

AUTHORITIES = "/etc/ssl/certs/ca-certificates.crt"
FOUNDER = {"BELLWETHER_MAKEMASTERONERROR": "true", "BELLWETHER_JOIN_TIMEOUT": "0"}


def read_compose_file():
    """Debian installs PyYAML for its own Python, which may not be the one that runs the tests."""
    convert = "import json, sys, yaml; json.dump(yaml.safe_load(sys.stdin), sys.stdout)"
    return json.loads(output_of("/usr/bin/python3", "-c", convert, stdin=(ROOT / "deploy/compose.yaml").read_text()))


def as_variables(command):
    values = {}
    for flag, value in re.findall(r"--(\S+)(?: (?!--)(\S+))?", " ".join(command)):
        values.setdefault("BELLWETHER_" + flag.upper().replace("-", "_"), []).append(value or "true")
    return {name: ",".join(several) for name, several in values.items()}


def has_three_voters(address):
    members = packets.ask(address, {"type": "status"}).get("members", ())
    return sum(bool(member["reachable"] and member["vote"]) for member in members) == 3


def consume(address, topic):
    return output_of("kcat", "-b", address, "-t", topic, "-C", "-e").splitlines()


class ImageNames(unittest.TestCase):
    shared = True

    def test_the_dockerfile_names_each_image_with_its_registry(self):
        """Buildah finds a local image by its short name, but refuses to pull one, so a build here cannot show this."""
        text = (ROOT / "deploy/Dockerfile").read_text()
        defaults = dict(re.findall(r"^ARG (\w+)=(\S+)", text, re.MULTILINE))
        images = [defaults.get(name.strip("${}"), name) for name in re.findall(r"^FROM (\S+)", text, re.MULTILINE)]
        self.assertCountEqual(containers.PUBLIC_IMAGES, images)


@thorough("it downloads Debian's packages, and builds an image")
@unittest.skipIf(SANITIZED, "nobody ships a build with a sanitizer")
class Image(unittest.TestCase):
    shared = True

    @classmethod
    def setUpClass(cls):
        if reason := containers.why_not():
            raise unittest.SkipTest(reason)
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="bellwether-image-")))
        if archives := os.environ.get("BELLWETHER_ARCHIVES"):
            cls.archives, libraries = pathlib.Path(archives), set()
        else:
            cls.archives, libraries = folder / "archives", containers.libraries_of(programs())
            containers.pack(programs(), cls.archives)
        cls.builder = containers.Builder(folder, libraries)
        cls.image = cls.builder.build(cls.archives)
        cls.compose = read_compose_file()

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bellwether-containers-")))
        self.addCleanup(processes.kill_all)
        # run.py prints cluster.describe() when a test fails.
        self.cluster, self.containers = self, []

    def describe(self):
        return "\n".join(f"--- {container.folder.name}\n{container.log()[-2000:]}" for container in self.containers)

    def make_bridge(self):
        self.enterContext(containers.returning_to_this_network())
        self.bridge = containers.Bridge(**self.compose["networks"]["default"]["ipam"]["config"][0])

    def create(self, name, variables, ports=(), command=(), entrypoint=(), on_bridge=True):
        host = self.bridge.connect(name, ports) if on_bridge else None
        self.containers.append(containers.Container(self.image, self.folder / name, host, variables, command,
                                                    entrypoint))
        return self.containers[-1]

    def start(self, *chosen):
        names = {"localhost": "127.0.0.1", **self.bridge.addresses}
        for container in chosen:
            container.write("/etc/hosts", "".join(f"{address} {name}\n" for name, address in names.items()))
            container.write("/etc/resolv.conf", "")
            container.start()

    def wait_until_healthy(self, container):
        until(lambda: container.health() == 0, f"{container.folder.name} is healthy")

    def compose_up(self, by_variables=False):
        """Starts every service, and returns the nodes by their published addresses."""
        self.make_bridge()
        nodes = {}
        for name, service in self.compose["services"].items():
            variables, command, ports = service.get("environment", {}), service["command"], service.get("ports", ())
            if by_variables:
                variables, command = variables | as_variables(command), ()
            container = self.create(name, variables, ports, command, service.get("entrypoint", ()))
            if ports:
                self.assertEqual([f"{name}:{container.volume}"], service["volumes"])
                nodes[ports[0].rpartition(":")[0]] = container
        self.start(*self.containers)
        until(lambda: all(map(has_three_voters, nodes)), "all three nodes vote")
        return nodes

    def run_as_in(self, page):
        """Starts the container of the first `docker run` of a page."""
        line = re.search(r"^ *docker run (.*)", (ROOT / "docs" / page).read_text().replace("\\\n", ""), re.MULTILINE)[1]
        self.assertEqual("bellwether", shlex.split(line)[-1])
        self.make_bridge()
        node = self.create("single", dict(re.findall(r"-e (\w+)=(\S+)", line)), re.findall(r"-p (\S+)", line))
        self.start(node)
        self.wait_until_healthy(node)
        return node

    def ctl(self, *arguments):
        """Runs outside of the containers."""
        return output_of(self.image.root / "usr/bin/bellwetherctl", *arguments)

    def assert_serves_every_client(self, address):
        self.ctl("append", "--topic", "demo", "native", "--clusterip", address)
        output_of("kcat", "-b", address, "-t", "demo", "-P", stdin="kafka\n")
        self.assertEqual(["native", "kafka"], consume(address, "demo"))
        output_of("etcdctl", "--endpoints", address, "put", "demo/limit", "5")
        output_of("etcdctl", "--endpoints", address, "endpoint", "health", "--cluster")
        self.assertEqual("5", output_of("curl", "-fsS", "--noproxy", "*", f"{address}/v1/kv/demo/limit?raw"))

    def test_three_nodes_of_compose_keep_every_acknowledged_message_when_the_leader_is_killed(self):
        nodes = self.compose_up()
        first, producer = next(iter(nodes)), self.containers[-1]
        writer = Appending(nodes, what="outside", every=0.002)
        writer.start()
        self.addCleanup(writer.stopped.set)

        def produced(address):
            return [message for message in packets.tail(address) if message.startswith(b"message")]

        def wait_for_both_writers(address):
            outside, inside = writer.count(), len(until(lambda: produced(address), "the producer has written"))
            until(lambda: writer.count() > outside + 200, "200 more messages are acknowledged")
            until(lambda: len(produced(address)) > inside, "the producer goes on")

        def leading():
            statuses = {address: packets.ask(address, {"type": "status"}) for address in nodes}
            return next((address for address, status in statuses.items() if status["role"] == "leader"), None)

        wait_for_both_writers(first)
        leader = until(leading, "a node leads")
        nodes[leader].stop(signal.SIGKILL)
        wait_for_both_writers(next(address for address in nodes if address != leader))
        self.start(nodes[leader])
        until(lambda: all(map(has_three_voters, nodes)), "the killed node is back")
        writer.stopped.set()
        writer.join()
        self.assertEqual(0, producer.stop())

        stored = consume(first, "messages")
        outside = {offset: message for _, message, offset in writer.appender.acknowledged}
        self.assertEqual(writer.count(), len(outside))
        self.assertEqual(outside, {offset: text for offset, text in enumerate(stored) if text.startswith("outside")})
        inside = int(re.search(r"sent (\d+), acknowledged \1 ", producer.log())[1])
        self.assertEqual([f"message {number + 1}" for number in range(inside)],
                         [text for offset, text in enumerate(stored) if offset not in outside])
        expected = [text.encode() for text in stored]
        until(lambda: all(packets.tail(address) == expected for address in nodes), "every node has these messages")
        print(f"{len(outside) + inside} acknowledged, {len(stored)} stored", flush=True)
        self.assertEqual([0, 0, 0], [node.stop() for node in nodes.values()])

    def test_variables_alone_make_a_cluster_that_serves_the_host(self):
        nodes = self.compose_up(by_variables=True)
        first, second, third = nodes
        self.assert_serves_every_client(second)
        self.assertEqual([0, 0], [nodes[second].stop(), nodes[third].stop()])
        self.assertEqual(0, nodes[first].health(), "a node without a majority must not be restarted")

    def test_a_variable_starts_dev_as_the_manual_says(self):
        node = self.run_as_in("install.md")
        until(lambda: re.search("^ready ", node.log(), re.MULTILINE), "the node is ready")
        self.assert_serves_every_client("127.0.0.1:8001")
        self.assertEqual(0, node.stop(signal.SIGINT))
        self.assertEqual([], os.listdir(node.folder / "volume"))

    def test_dev_serves_a_port_that_the_engine_has_chosen(self):
        self.make_bridge()
        node = self.create("dev", {"BELLWETHER_DEV": "true", "BELLWETHER_BIND": "0.0.0.0"}, ["127.0.0.1:32000:8001"])
        self.start(node)
        output_of("curl", "-fsS", "--noproxy", "*", "--retry", 9, "--retry-all-errors", "127.0.0.1:32000/readyz")
        self.assert_serves_every_client("127.0.0.1:32000")

    def test_a_node_is_pid_1_without_root_stops_cleanly_and_finds_its_data_on_the_volume(self):
        node = self.run_as_in("deploy.md")
        status = output_of(*node.entrance(), "cat", "/proc/1/status")
        self.assertRegex(status, r"(?s)^Name:\tbellwether-node\n.*\nUid:\t999\t.*\nGid:\t999\t")
        self.assert_serves_every_client("127.0.0.1:8001")
        self.assertEqual(0, node.stop())
        self.start(node)
        self.assertEqual("native\nkafka", output_of(*node.entrance(), "bellwetherctl", "tail", "--topic", "demo"))

    def test_the_health_check_follows_the_port_and_fails_while_the_node_hangs(self):
        self.make_bridge()
        node = self.create("single", FOUNDER | {"BELLWETHER_MYPORT": "9092"})
        self.start(node)
        self.wait_until_healthy(node)
        os.kill(node.pid(), signal.SIGSTOP)
        self.assertEqual(1, node.health())
        os.kill(node.pid(), signal.SIGCONT)
        self.wait_until_healthy(node)

    @s3_server.needs_s3_server
    def test_a_bucket_is_verified_by_the_ca_certificates_of_the_image(self):
        public = (self.image.root / AUTHORITIES.lstrip("/")).read_text()
        self.assertGreater(public.count("BEGIN CERTIFICATE"), 100)
        # The download needs the machine's network.
        s3_server.program("minio")
        self.make_bridge()
        server = self.enterContext(s3_server.minio_with_tls())
        own = pathlib.Path(server.environment.pop("SSL_CERT_FILE")).read_text()
        bucket = {"BELLWETHER_BUCKET": f"{server.url}/demo", "BELLWETHER_BUCKET_KEY": "none"}
        node = self.create("single", FOUNDER | bucket | server.environment, on_bridge=False)
        self.start(node)
        until(lambda: "certificate" in node.log(), "the node rejects the unknown CA")
        self.assertEqual((0, {}), (node.stop(), server.objects()))
        node.write(AUTHORITIES, public + own)
        self.start(node)
        until(server.objects, "the backup arrives")

    def test_a_clone_is_built_by_its_own_scripts(self):
        """Stand-ins replace the three scripts, because compiling takes many minutes."""
        shutil.copytree(self.archives, self.folder / "compiled")
        shutil.copy(ROOT / ".dockerignore", self.folder)
        (self.folder / "tools").mkdir()
        scripts = {"setup": "ln -s /bin/true /usr/local/bin/apt-get", "toolchain": "true",
                   "archive": '[ $JOBS = 1 ] && cp compiled/* "$1"'}
        for name, text in scripts.items():
            (self.folder / "tools" / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.folder / "tools" / name).chmod(0o755)
        stage = self.builder.build(self.folder, "--target", "build", "--build-arg", "JOBS=1")
        self.assertLessEqual(set(NEEDED), set(os.listdir(stage.root / "unpacked")))

    def test_a_folder_without_an_archive_is_refused(self):
        (self.folder / "compose.yaml").touch()
        with self.assertRaisesRegex(AssertionError, "(?m)^The context must be"):
            self.builder.build(self.folder)
