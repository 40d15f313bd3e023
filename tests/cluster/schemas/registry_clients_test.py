"""Real clients of a schema registry at their defaults. Each registers new versions in all three formats, with
references, round after round, and exits at the first error."""
import subprocess
from typing import Any

from case import ClusterTest, compiles_go
from client_drivers import go_program, skip_without_installer
from closed import Access
from harness import processes
from harness.waiting import until
from kafka_programs import Program
from registry_calls import Registry
from registry_clients import application_command, serializers_path

ORDERS = ("shop-avro-value", "shop-json-value", "shop-protobuf-value")


class ClientCases:
    """A subclass is also a ClusterTest, and has `command(addresses, access, token)`."""
    permissions: tuple[str, ...]
    skips_a_dead_url_at_once: bool

    def start(self, addresses: list[str], access: Access | None = None, token: str = "") -> Program:
        client = Program(self.cluster, self.command(addresses, access, token))
        self.addCleanup(client.kill)
        return client

    def wait_for_rounds(self, client: Program, more: int) -> None:
        wanted = len(client.said("round")) + more
        until(lambda: len(client.said("round")) >= wanted or client.process.poll() is not None, f"{more} more rounds")
        self.assertIsNone(client.process.poll(), client.stderr.read_text()[-5000:])

    def finish(self, client: Program, *registries: Registry) -> None:
        """A retry must not have added a version, and a failure must not have lost one."""
        self.wait_for_rounds(client, 2)
        client.end()
        versions = list(range(1, len(client.said("round")) + 1))
        for registry in registries:
            for subject in ORDERS:
                self.assertEqual(versions, registry.get(f"/subjects/{subject}/versions?deleted=true"), subject)

    def test_need_only_a_node_with_dev(self) -> None:
        node = processes.start([self.cluster.program("bellwether-node"), "--dev", "--myport", "0"], text=True,
                               env={"TMPDIR": str(self.cluster.directory)}, stdout=subprocess.PIPE,
                               stderr=subprocess.DEVNULL)
        self.enterContext(node)
        self.addCleanup(processes.kill, node)
        _, address = node.stdout.readline().split()
        self.finish(self.start([address]), Registry(f"http://{address}"))

    def test_work_through_kills_of_the_leader(self) -> None:
        """The clients try their URLs in order. The first kill hits the member that they use, and the second one only
        the member to which it forwards."""
        nodes = self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        client = self.start([node.address for node in nodes])
        for _ in range(2):
            self.wait_for_rounds(client, 2)
            leader = self.cluster.wait_for_leader()
            leader.kill()
            self.cluster.wait_until_serving()
            if leader is not nodes[0] or self.skips_a_dead_url_at_once:
                self.wait_for_rounds(client, 2)
            leader.start()
            self.cluster.wait_until_whole(3)
        self.finish(client, *map(Registry.at, nodes))

    def test_work_with_a_token_and_not_with_that_of_other_topics(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        address = self.cluster.add_node().address
        token = access.token("shop", *self.permissions)
        refused = self.start([address], access, access.token("billing", "append=billing", "read=billing"))
        until(lambda: refused.process.poll(), "the client without the permission fails")
        self.assertRegex(refused.stderr.read_text(), "billing.*append.*shop-avro")
        self.assertEqual(40101, Registry(f"https://{address}", None, access.authority).error_code("GET", "/subjects"))
        self.finish(self.start([address], access, token), Registry(f"https://{address}", token, access.authority))


class PythonSerializers(ClientCases, ClusterTest):
    permissions = ("append=shop-", "read=shop-")
    # Each call retries the first URL for some 4 s, so a round would take over a minute while that member is down.
    skips_a_dead_url_at_once = False

    @classmethod
    def setUpClass(cls) -> None:
        serializers_path()

    def command(self, addresses: list[str], access: Access | None, token: str) -> list[Any]:
        kafka = {"bootstrap.servers": ",".join(addresses)}
        registry = {"url": ",".join(f"http{'s' if access else ''}://{address}" for address in addresses)}
        if access:
            registry |= {"ssl.ca.location": str(access.authority), "basic.auth.user.info": f"any:{token}"}
            kafka |= {"ssl.ca.location": str(access.authority), "security.protocol": "SASL_SSL",
                      "sasl.mechanism": "PLAIN", "sasl.username": "any", "sasl.password": token}
        return application_command("rounds", {"registry": registry, "kafka": kafka})


@compiles_go
class FranzGoRegistryCalls(ClientCases, ClusterTest):
    permissions = ("manage=shop-", "operate")
    skips_a_dead_url_at_once = True

    @classmethod
    def setUpClass(cls) -> None:
        skip_without_installer("franz-go")
        cls.program = go_program("registry")

    def command(self, addresses: list[str], access: Access | None, token: str) -> list[Any]:
        urls = ",".join(f"http{'s' if access else ''}://{address}" for address in addresses)
        return [self.program, urls, *((access.authority, token) if access else ())]
