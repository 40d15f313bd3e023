"""bellwether-node --dev (docs/testing-applications.md)."""
import os
import socket
import subprocess
import urllib.request

from case import ClusterTest
from harness import processes
from harness.waiting import until
from port_forward import PortForward
from small_kafka import METADATA, Connection
from small_kafka_transactions import Transactor

HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def address_of(node: "subprocess.Popen[bytes]") -> str:
    assert node.stdout
    word, address = node.stdout.readline().decode().split()
    assert word == "ready", word
    return address


class DevMode(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.temporary = self.cluster.directory / "temporary"
        self.temporary.mkdir()

    def start(self, *flags: str, **variables: str) -> "subprocess.Popen[bytes]":
        node = processes.start([self.cluster.program("bellwether-node"), "--dev", "--myport", "0", *flags],
                               env={**os.environ, "TMPDIR": str(self.temporary), **variables},
                               stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, cwd=self.temporary)
        self.enterContext(node)
        self.addCleanup(processes.kill, node)
        return node

    def test_twenty_nodes_serve_at_once_and_leave_no_trace(self) -> None:
        """A broker for tests once joined the developer's own node, and took its majority away."""
        own = self.cluster.add_node()
        nodes = [self.start(BELLWETHER_CLUSTERIP=own.address, BELLWETHER_DATA_DIR=str(own.data)) for _ in range(20)]
        for address in map(address_of, nodes):
            with Connection(int(address.split(":")[1])) as kafka:
                self.assertEqual(0, Transactor(kafka, "first-request").init())
            create = urllib.request.Request(f"http://{address}/v1/kv/a?cas=0", b"1", method="PUT")
            self.assertEqual(b"true", HTTP.open(create).read().strip())
            self.assertIn(b'"MQ=="', HTTP.open(f"http://{address}/v3/kv/range", b'{"key":"YQ=="}').read())
        self.assertEqual(20, len(list(self.temporary.iterdir())))
        self.assertLess(sum(path.stat().st_blocks * 512 for path in self.temporary.rglob("*")), 20 << 20)
        for node in nodes:
            node.terminate()
        self.assertEqual([0] * 20, [node.wait(60) for node in nodes])
        self.assertEqual([], list(self.temporary.iterdir()))
        self.assertEqual(1, len(own.status()["members"]))

    def test_kafka_clients_are_told_a_port_that_is_mapped_after_the_start(self) -> None:
        mapped = self.enterContext(PortForward("127.0.0.1", address_of(self.start())))
        HTTP.open(f"http://localhost:{mapped.port}/readyz").close()
        with Connection(mapped.port) as kafka:
            (broker,) = kafka.ask(METADATA, 12, topics=[])["brokers"]
        self.assertEqual(("localhost", mapped.port), (broker["host"], broker["port"]))

    def test_its_stop_waits_for_no_sender_of_syslog(self) -> None:
        """An open SysLogHandler once added 2.5 s to each test, for records that were removed with the data."""
        log = self.cluster.directory / "dev.log"
        node = self.start("--log-file", str(log))
        address = address_of(node)
        sender = self.enterContext(socket.create_connection(("127.0.0.1", int(address.split(":")[1])), timeout=30))
        sender.sendall(b"<13>first\n")
        until(lambda: b"<13>first" in HTTP.open(f"http://{address}/v1/messages").read(), "the record is stored")
        node.terminate()
        self.assertEqual(0, node.wait(60))
        self.assertIn("the temporary data is removed", log.read_text())
        self.assertNotIn("stops reading syslog", log.read_text())

    def test_admits_no_other_node(self) -> None:
        joiner = self.cluster.new_node().start("--clusterip", address_of(self.start()))
        self.assertNotEqual(0, joiner.wait_for_exit())
        self.assertIn("runs with --dev", joiner.said())

    def test_a_stray_variable_does_not_make_real_data_temporary(self) -> None:
        node = self.cluster.new_node()
        config = node.directory / "node.conf"
        config.write_text(f"data-dir={node.data}\nmyport={node.port}\nclusterip={node.address}\nmakeMasterOnError\n")
        node.process = processes.start([self.cluster.program("bellwether-node"), "--config", config],
                                       env={**os.environ, "BELLWETHER_DEV": "1"}, stderr=subprocess.DEVNULL)
        node.stderr.touch()
        until(node.leader_id, "the node leads")
        self.assertTrue((node.data / "log").exists())
