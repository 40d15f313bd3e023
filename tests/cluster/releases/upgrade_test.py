"""A cluster is upgraded member by member from the previous release, in BELLWETHER_OLD_BIN, and goes back to it."""
import contextlib
import json
import pathlib
import re
import subprocess
from collections.abc import Iterator

from archive_test import MIB, oldest_segment, values
from case import OLD_PROGRAMS, ClusterTest, programs, with_older_release
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from http_worker import HttpWorker
from load import Load
from logs_restored_test import call
from registry_calls import Registry, record
from small_collector import Collector
from small_kafka import Connection
from small_kafka_groups import FIND_COORDINATOR, Consumer, Member
from small_kafka_transactions import Transactor


class UpgradeTest(ClusterTest):
    """tools/test builds only the node of the previous release, so bellwetherctl is always the new one."""

    @contextlib.contextmanager
    def starting(self, release: pathlib.Path) -> Iterator[None]:
        self.cluster.programs = release.resolve()
        yield
        self.cluster.programs = programs().resolve()

    def start_previous(self, count: int) -> list[Node]:
        with self.starting(OLD_PROGRAMS):
            return list(self.cluster.start(count))

    def restart(self, node: Node, release: pathlib.Path, *flags: str) -> None:
        if node.is_running():
            node.stop()
        with self.starting(release):
            node.start(*node.flags, *flags)
        self.cluster.wait_until_whole(len(self.cluster.nodes))

    def ctl(self, *words: str, stdin: bytes | None = None) -> str:
        done = self.cluster.ctl(*words, stdin=stdin)
        self.assertEqual(0, done.returncode, (words, done.stderr))
        return str(done.stdout.decode())

    def start_load(self) -> Load:
        load = Load(self.cluster, threads=2, pause_s=0.2)
        self.addCleanup(load.stop)
        return load


@with_older_release
class Upgrade(UpgradeTest):
    def test_doctor_reports_mixed_versions_until_the_upgrade_is_finished(self) -> None:
        [older] = self.start_previous(1)
        newer = self.cluster.add_node()
        until(lambda: b"run different versions" in self.cluster.ctl("doctor", at=newer).stdout, "doctor reports it")
        self.cluster.ctl("silence", "too-few-voters", at=newer).check_returncode()
        self.restart(older, programs())
        until(lambda: self.cluster.ctl("doctor", at=newer).returncode == 0, "doctor reports nothing")

    def test_consumer_groups_of_both_protocols_notice_nothing(self) -> None:
        def connect() -> Connection:
            kafka = self.enterContext(Connection(self.cluster.wait_until_serving().port))
            kafka.ask(FIND_COORDINATOR, 3, key="shipping")
            return kafka
        nodes = self.start_previous(3)
        self.ctl("topic", "orders", "--partitions", "1")
        classic = Member(connect(), "billing", ["orders"]).join_alone()
        consumer = Consumer(connect(), "shipping", "only", names=["orders"]).wait_for(1)
        for node in nodes:
            self.restart(node, programs())
            self.move_leader(node)
            classic.kafka = consumer.kafka = connect()
            self.assertEqual((0, {"error": 0, "parts": [0]}), (classic.heartbeat(), consumer.heartbeat()))

    def test_a_leader_of_the_previous_release_serves_traced_requests(self) -> None:
        collector = Collector()
        self.addCleanup(collector.close)
        [older] = self.start_previous(1)
        node = self.cluster.add_node("--traces", collector.url)
        self.move_leader(older)
        for span, method, path in (("1" * 16, "POST", "/v1/messages"), ("2" * 16, "PUT", "/v1/kv/a")):
            reply = curl(node, path, "-X", method, "-d", "1", "-H", f"traceparent: 00-{'a' * 32}-{span}-01")
            self.assertEqual(200, reply.status, reply.body)
            self.assertEqual(node.address, collector.child_of(span).member)

    def test_under_load_loses_nothing_and_frees_what_has_expired(self) -> None:
        self.cluster.flags = ["--quiet", "--heartbeat", "1000"]
        nodes = self.start_previous(3)
        load = self.start_load()
        audit = [str(number) for number in range(70)]
        leader = self.cluster.wait_until_whole(3)
        call(leader, "PUT", "topics/metrics", '{"retention_ms": 1000}')
        for text in audit:
            call(leader, "POST", "topics/audit/messages", text)
            call(leader, "POST", "topics/metrics/messages", "m" * 2 * MIB)
        for node in nodes:
            load.wait_for(4)
            node.stop()
            load.wait_for(4)
            self.restart(node, programs(), "--replay-bytes", "0")
        until(lambda: min(map(oldest_segment, nodes)) > 1, "the previous release's first segment is gone")
        load.wait_for(4)
        load.stop()
        for node in nodes:
            self.assertEqual(([], audit), (load.missing(node), values(node, "audit")))

    def test_level_12_waits_for_the_last_member_and_then_keeps_the_previous_release_out(self) -> None:
        def post(key: str, text: str) -> int:
            return int(curl(newer, "/v1/messages", "-d", text, "-H", f"Idempotency-Key: {key}").status)
        from_etcd = b'{"header":{"revision":500},"kvs":[{"key":"YQ==","value":"NQ==","mod_revision":2}]}'
        [older] = self.start_previous(1)
        newer = self.cluster.add_node()
        for leader in (older, newer):
            self.move_leader(leader)
            self.assertEqual([200, 200], [post(leader.name, "a"), post(leader.name, "b")])
            refused = self.cluster.ctl("import", stdin=from_etcd)
            self.assertIn(b"Nothing was stored. With --keep-revision", refused.stderr)
        self.restart(older, programs())
        self.assertEqual([200, 200, 422], [post(older.name, "c"), post("new", "d"), post("new", "e")])
        self.assertEqual("a\na\nd\n", self.ctl("tail"))
        older.stop()
        with self.starting(OLD_PROGRAMS):
            older.start(*older.flags)
        self.assertNotEqual(0, older.wait_for_exit())
        self.restart(older, programs())
        self.assertEqual(422, post("new", "e"))

    def test_the_new_bellwetherctl_works_with_nodes_of_the_previous_release(self) -> None:
        """Clients are upgraded before the nodes."""
        self.start_previous(1)
        self.ctl("topic", "orders", "--partitions", "1", "--retention", "7d")
        self.ctl("append", "--topic", "orders", stdin=b"a\nb\nc\n")
        self.assertRegex(self.ctl("topics"), r"\n +orders +1 +3 .* 7.0 days ")
        self.assertEqual("a\nb\n", self.ctl("tail", "--topic", "orders", "--group", "billing", "--limit", "2"))
        self.assertRegex(self.ctl("groups"), r"\n +billing +0 +orders +1\n")
        self.assertEqual("c\n", self.ctl("tail", "--topic", "orders", "--group", "billing"))
        self.ctl("group", "billing", "--topic", "orders", "--to", "earliest", "--yes")
        self.assertEqual(3, json.loads(self.ctl("group", "billing", "--json"))["lag"])
        self.ctl("import", "--topic", "copy", stdin=self.ctl("export", "--topic", "orders").encode())
        self.assertEqual("a\nb\nc\n", self.ctl("tail", "--topic", "copy"))
        self.ctl("queue", "emails")
        self.ctl("append", "--topic", "emails", "job")
        self.assertRegex(self.ctl("queues"), r"\n +emails +0 +emails +1 +0 +0\s")
        self.ctl("group", "billing", "--remove", "--yes")
        self.ctl("topic", "copy", "--remove", "--yes")
        self.assertNotRegex(self.ctl("topics"), "copy|billing")


@with_older_release
class UpgradeAndBack(UpgradeTest):
    """Each round uses every feature once, and continues what the previous round has left unfinished."""

    def setUp(self) -> None:
        super().setUp()
        self.rounds: list[str] = []
        self.schema_ids: list[int] = []
        self.has_key: dict[str, bool] = {}

    def append_once(self, text: str) -> None:
        """Every member gets the same request, and the idempotency key has it stored once."""
        # A new key would raise the level while all members are upgraded, and end the way back.
        if text not in self.has_key:
            self.has_key[text] = any(b'version="0.3.' in curl(node, "/metrics").body for node in self.cluster.running())
            if not self.has_key[text]:
                self.ctl("append", "--topic", "events", text)
        if not self.has_key[text]:
            return
        flags = "-d", text, "-H", f"Idempotency-Key: {text}"
        for node in self.cluster.running():
            until(lambda: curl(node, "/v1/topics/events/messages", *flags).status == 200, f"{node.name} stores {text}")

    def continue_transactions(self, leader: Node, name: str) -> None:
        self.shop.kafka = self.enterContext(Connection(leader.port))
        if self.rounds:
            self.assertEqual(0, self.shop.end(commits=True))
        self.assertEqual((0, 0), (self.shop.produce("orders", [b"aborted"]), self.shop.end(commits=False)))
        self.assertEqual(0, self.shop.produce("orders", [name.encode()]))

    def continue_queue(self, node: Node, name: str) -> None:
        """The first job is never finished, so the window of 100 offsets moves on only because it is a long one."""
        jobs = [f"{name} {number}" for number in range(60)]
        self.ctl("append", "--topic", "jobs", stdin="\n".join(jobs).encode())
        stuck = "round0 0"
        worker, taken = HttpWorker(node.address, "jobs", "jobs"), []
        while not taken or taken[-1] != jobs[-1]:
            batch = worker.take(20)
            self.assertTrue(batch, taken)
            others = [job for job in batch if job["message"] != stuck]
            if others:
                self.assertEqual(200, worker.settle("accept", others), worker.last)
            taken += [job["message"] for job in others]
        self.assertEqual([job for job in jobs if job != stuck], taken)

    def play_round(self, leader: Node) -> None:
        self.move_leader(leader)
        follower = next(node for node in self.cluster.running() if node is not leader)
        name = f"round{len(self.rounds)}"
        for text in (*self.rounds[-1:], name):
            self.append_once(text)
        self.assertEqual(b"true", curl(follower, f"/v1/kv/{name}", "-X", "PUT", "-d", name).body.strip())
        self.schema_ids.append(Registry.at(follower).register(name, record(name)))
        self.continue_transactions(leader, name)
        self.continue_queue(follower, name)
        self.rounds.append(name)
        # The next program to start then reads a checkpoint of this one.
        for node in self.cluster.running():
            self.cluster.ctl("snapshot", at=node).check_returncode()

    def check_rounds(self, node: Node) -> None:
        self.assertEqual((self.rounds, self.rounds), (values(node, "events"), values(node, "orders")))
        for name, schema_id in zip(self.rounds, self.schema_ids):
            self.assertEqual(name.encode(), curl(node, f"/v1/kv/{name}?raw").body)
            found = Registry.at(node).get(f"/subjects/{name}/versions/1")
            self.assertEqual((schema_id, record(name)), (found["id"], json.loads(found["schema"])))

    def test_under_load_loses_and_duplicates_nothing_at_the_level_of_the_previous_release(self) -> None:
        self.cluster.flags = ["--quiet", "--heartbeat", "1000"]
        nodes = self.start_previous(3)
        load = self.start_load()
        self.ctl("topic", "orders", "--partitions", "1")
        self.ctl("queue", "jobs", "--config", "share.partition.max.record.locks=100",
                 "--config", "share.worker.max.record.locks=0", "--config", "share.record.lock.duration.ms=3600000")
        self.shop = Transactor(self.enterContext(Connection(self.cluster.wait_until_serving().port)), "shop")
        self.play_round(nodes[0])
        for release in (programs(), OLD_PROGRAMS):
            for node in nodes:
                # The second member crashes as the leader, so that the other release recovers its log.
                if node is nodes[1]:
                    self.move_leader(node)
                    node.kill()
                else:
                    node.stop()
                load.wait_for(4)
                self.restart(node, release)
                self.play_round(node)
                if node is nodes[1]:
                    self.play_round(nodes[2])
        self.assertEqual(0, self.shop.end(commits=True))
        load.stop()
        for node in nodes:
            self.assertEqual([], load.missing(node))
            self.check_rounds(node)
        self.assertEqual(1, json.loads(self.ctl("group", "jobs", "--json"))["lag"])
        version = subprocess.check_output([OLD_PROGRAMS / "bellwether-node", "--version"], text=True)
        self.assertEqual(re.findall(r"\(level (\d+)\)", version), re.findall(r"; level (\d+)", self.ctl("status")))
