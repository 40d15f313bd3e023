"""Real clients work with a team's narrow permissions, and get nothing from another team's group."""
import collections
import subprocess
from collections.abc import Sequence

import apache_kafka
from case import compiles_go, thorough, with_apache_kafka
from client_drivers import DRIVERS, member_command, skip_without_installer, worker_command
from harness import processes
from harness.waiting import until
from issuer import Issuer
from kafka_programs import Program, make_log
from lossy_proxy import LossyProxy
from teams_test import SecuredTeams
from token_endpoint import TokenEndpoint


class TeamTest(SecuredTeams):
    def values(self, topic: str) -> str:
        return self.http(self.node, self.admin, "GET", f"topics/{topic}/messages")[1]

    def assert_kept_out(self, group: str) -> None:
        until(lambda: f"lacks group={group}" in self.node.said(), f"the client is refused in {group}", 120)
        self.assertEqual(404, self.http(self.node, self.admin, "GET", f"groups/{group}")[0])


class TeamCommands(TeamTest):
    def command(self, token: object, name: str, *arguments: str) -> list[object]:
        return [self.cluster.program("bellwetherctl"), name, "--clusterip", self.node.address, "--token", token,
                *arguments]

    def run_as(self, token: object, *words: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(list(map(str, self.command(token, *words))), capture_output=True, text=True, env={},
                              timeout=60, check=False)

    def test_a_team_creates_works_and_redrives_its_queues_and_no_others(self) -> None:
        self.secure()
        self.node = self.cluster.add_node()
        shop = self.access.token_file("shop", "view=shop.", "append=shop.", "group=shop.")
        mail = self.access.token_file("mail", "view", "append", "group=mail.")
        created = self.run_as(shop, "queue", "shop.jobs")
        self.assertEqual((0, ""), (created.returncode, created.stderr))
        # `work` sets up the second queue by itself.
        for queue in ("shop.jobs", "shop.bare"):
            self.assertEqual(0, self.run_as(shop, "append", "--topic", queue, "order 17").returncode)
            configs = {"share.delivery.count.limit": 2, "share.retry.backoff.ms": 0}
            self.assertEqual(200, self.http(self.node, self.admin, "PUT", f"groups/{queue}", {"configs": configs})[0])
            worker = processes.start(self.command(shop, "work", queue, "--", "/bin/false"), env={},
                                     stderr=subprocess.DEVNULL)
            self.addCleanup(processes.kill, worker)
            until(lambda queue=queue: "order 17" in self.values(f"{queue}.dead"), "the letter has a copy of the job")
            processes.kill(worker)
            for words in (("queue", queue), ("work", queue, "--", "/bin/true"), ("redrive", queue)):
                refused = self.run_as(mail, *words)
                self.assertEqual(1, refused.returncode, words)
                self.assertIn(f"the token of mail lacks group={queue}", refused.stderr)
            redriven = self.run_as(shop, "redrive", queue)
            self.assertEqual(0, redriven.returncode, redriven.stderr)
            self.assertEqual(2, self.values(queue).count("order 17"))

    def test_a_team_gets_letters_with_the_jobs_of_each_topic_of_its_worker(self) -> None:
        self.secure()
        self.node = self.cluster.add_node()
        shop = self.access.token_file("shop", "view=shop.", "append=shop.", "group=shop.")
        self.assertEqual(0, self.run_as(shop, "queue", "shop.jobs").returncode)
        for topic in ("shop.jobs", "shop.urgent"):
            self.assertEqual(0, self.run_as(shop, "append", "--topic", topic, f"job of {topic}").returncode)
        # The first group exists and copies one topic, and `work` creates the second.
        for group in ("shop.jobs", "shop.new"):
            line = self.command(shop, "work", "shop.urgent", "shop.jobs", "--group", group, "--", "/bin/sh", "-c",
                                "exit 65")
            self.addCleanup(processes.kill, processes.start(line, env={}, stderr=subprocess.DEVNULL))
            until(lambda group=group: self.values(f"{group}.dead").count("job of shop.") == 2,
                  "both letters have their jobs")

    def test_a_team_pauses_only_its_queues_and_takes_only_its_topics(self) -> None:
        self.secure()
        self.node = self.cluster.add_node()
        shop = self.access.token_file("shop", "view=shop.", "append=shop.", "group=shop.")
        mail = self.access.token_file("mail", "view", "append", "group=mail.")
        for token, queue in ((shop, "shop.jobs"), (mail, "mail.jobs")):
            self.assertEqual(0, self.run_as(token, "queue", queue).returncode)
        self.assertEqual([1, 0], [self.run_as(token, "queue", "shop.jobs", "--pause").returncode
                                  for token in (mail, shop)])
        refused = self.run_as(shop, "work", "shop.jobs", "mail.jobs", "--group=shop.jobs", "--", "/bin/true")
        self.assertEqual(1, refused.returncode)
        self.assertRegex(refused.stderr, "the token of shop lacks .*mail.jobs")


@thorough("it downloads the clients")
class TeamClients(TeamTest):
    def start(self, command: Sequence[object]) -> Program:
        program = Program(self.cluster, command)
        self.addCleanup(program.kill)
        return program

    def run_client(self, client: str) -> None:
        """The drivers log in with a JWT, and leave TLS to a proxy."""
        skip_without_installer(client)
        self.secure()
        words = "view=orders group=copiers group=workers append-topic=copies append=shop-"
        issuer = Issuer(self.addCleanup).use(self.addCleanup, {"apps": words})
        login = ["env", f"TOKEN_URL={TokenEndpoint(issuer, seconds=3600).url}"]
        proxy = self.enterContext(LossyProxy(set(), collections.Counter(), self.tls))
        self.node = self.cluster.add_node("--advertise-outside", proxy.address, "--rebalance-delay", "0")
        proxy.node_port = self.node.port
        for topic in ("orders", "copies"):
            make_log(self.cluster, topic, 1)
        self.cluster.ctl("append", "--topic", "orders", "first").check_returncode()
        self.http(self.node, self.admin, "PUT", "groups/workers", {"configs": {"share.auto.offset.reset": "earliest"}})
        member, worker = ([*login, *command(client), proxy.address] for command in (member_command, worker_command))
        for group, command in (("copiers", [*member, "copiers", "shop-1", "classic"]),
                               ("workers", [*worker, "workers", "implicit"])):
            program = self.start(command)
            until(lambda group=group: '"offset":1' in self.http(self.node, self.admin, "GET", f"groups/{group}")[1],
                  f"the {group} have finished the order", 120)
            program.kill()
        self.assertIn("first", self.values("copies"))
        self.assertNotIn("was refused", self.node.said())
        for group, command in (("payroll", [*member, "payroll", "shop-2", "consumer"]),
                               ("payslips", [*worker, "payslips", "implicit"])):
            program = self.start(command)
            self.assert_kept_out(group)
            self.assertEqual([], program.said("handled"))
            program.kill()

    @with_apache_kafka
    def test_java(self) -> None:
        self.run_client("java")

    def test_librdkafka(self) -> None:
        self.run_client("librdkafka")

    @compiles_go
    def test_franz_go(self) -> None:
        self.run_client("franz-go")

    @with_apache_kafka
    def test_kafka_streams(self) -> None:
        """The token has the words of docs/stream-processing.md."""
        self.secure()
        self.node = self.cluster.add_node("--rebalance-delay", "0")
        self.cluster.ctl("append", "--topic", "orders", "--key", "a", "first").check_returncode()
        token = self.access.token("shop", "view=orders", "group=counts", "view=counts-", "append=counts-",
                                  "append-topic=counts", "view=payroll-", "append=payroll")
        jars = apache_kafka.class_path((f"org.apache.kafka:kafka-streams:{apache_kafka.VERSION}", apache_kafka.LOGGER))
        for name in ("counts", "payroll"):
            program = self.start([
                *apache_kafka.JAVA, f"-Djava.io.tmpdir={self.cluster.directory}", "-cp", jars, DRIVERS / "Streams.java",
                self.node.address, name, self.cluster.directory / name, "security.protocol=SASL_SSL",
                "sasl.mechanism=PLAIN", "ssl.truststore.type=PEM", f"ssl.truststore.location={self.access.authority}",
                "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required "
                f'username="any" password="{token}";'])
            if name == "counts":
                until(lambda: "1 first" in self.values("counts"), "Streams has counted the order", 120)
            else:
                self.assert_kept_out(name)
            program.kill()
