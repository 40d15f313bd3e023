"""A cluster is upgraded member by member from the previous release, in BELLWETHER_OLD_BIN, and goes back to it."""
import contextlib
import json
import pathlib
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
from release_data import FLOOR, wait_for_floor
from small_collector import Collector
from small_kafka import Connection
from small_kafka_groups import FIND_COORDINATOR, Consumer, Member
from small_kafka_share import EARLIEST, Worker
from small_kafka_transactions import Transactor
from timer_case import values_so_far, wait_for_pending

# A new cluster of the previous release has this level until it uses a feature, or a new program leads it.
FIRST_LEVEL = 1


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

    def ctl(self, *words: str, stdin: bytes | None = None, at: Node | None = None) -> str:
        done = self.cluster.ctl(*words, stdin=stdin, at=at)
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
class FirstUseDuringUpgrade(UpgradeTest):
    """A new program takes the floor for granted, but a leader of the previous release may still be below it. Each test
    uses a feature for the first time through an upgraded follower, and then makes that follower the leader."""

    def setUp(self) -> None:
        super().setUp()
        self.cluster.flags = ["--quiet", "--heartbeat", "1000"]
        self.older, self.newer = self.start_previous(2)
        self.append(self.older, "first")
        self.restart(self.newer, programs())
        self.load = self.start_load()
        self.load.wait_for(1)
        self.assertEqual((self.older.id, FIRST_LEVEL), (self.newer.leader_id(), self.newer.status()["level"]))

    def hand_over(self) -> None:
        self.assertEqual(self.older.id, self.newer.leader_id())
        self.move_leader(self.newer)
        self.load.wait_for(1)
        self.load.stop()
        self.assertEqual([[], []], [self.load.missing(node) for node in self.cluster.nodes])
        wait_for_floor(self.older, self.newer)

    def ctl_at_newer(self, *words: str, stdin: bytes | None = None) -> str:
        return self.ctl(*words, stdin=stdin, at=self.newer)

    def test_a_key(self) -> None:
        self.assertEqual(404, curl(self.newer, "/v1/kv/a").status)
        self.assertEqual([True], call(self.newer, "PUT", "kv/a", "1"))
        self.hand_over()
        self.assertEqual(b"1", curl(self.older, "/v1/kv/a?raw").body)

    def test_an_import_from_etcd(self) -> None:
        from_etcd = b'{"header":{"revision":500},"kvs":[{"key":"YQ==","value":"NQ==","mod_revision":2}]}'
        self.ctl_at_newer("import", stdin=from_etcd)
        self.hand_over()
        self.assertGreater(curl(self.older, "/v1/kv/a").json()[0]["ModifyIndex"], 500)

    def test_an_idempotency_key(self) -> None:
        def post(node: Node, text: str) -> int:
            return int(curl(node, "/v1/messages", "-d", text, "-H", "Idempotency-Key: once").status)
        self.assertEqual([200, 200, 422], [post(self.newer, text) for text in "aab"])
        self.hand_over()
        self.assertEqual([200, 422], [post(self.older, text) for text in "ab"])
        self.assertEqual(1, self.ctl("tail").splitlines().count("a"))

    def test_a_topic(self) -> None:
        call(self.newer, "POST", "topics/orders/messages", "a")
        self.hand_over()
        self.assertEqual(["a"], values(self.older, "orders"))

    def test_a_schema(self) -> None:
        schema_id = Registry.at(self.newer).register("orders", record("Order"))
        self.hand_over()
        self.assertEqual(schema_id, Registry.at(self.older).get("/subjects/orders/versions/1")["id"])

    def test_a_consumer_group(self) -> None:
        self.assertEqual("first\n", self.ctl_at_newer("tail", "--group", "billing", "--limit", "1"))
        self.hand_over()
        self.assertEqual(1, call(self.older, "GET", "groups/billing")[0]["topics"][0]["offsets"][0]["offset"])

    def test_a_share_group(self) -> None:
        [(name, value)] = EARLIEST.items()
        self.ctl_at_newer("group", "mailers", "--config", f"{name}={value}")
        with Worker(lambda: Connection(self.older.port), "mailers", ["messages"]) as worker:
            jobs = worker.join().take(1)
            self.assertEqual((b"first", 0), (jobs[0].value, worker.acknowledge(jobs)))
        self.hand_over()
        self.assertEqual(jobs[-1].offset + 1, HttpWorker(self.older.address, "mailers", "messages").take()[0]["offset"])

    def test_an_http_take(self) -> None:
        worker = HttpWorker(self.newer.address, "mailers", "messages")
        jobs = worker.take()
        self.assertEqual(("first", 200), (jobs[0]["message"], worker.settle("accept", jobs)))
        self.hand_over()
        self.assertEqual(1, HttpWorker(self.older.address, "mailers", "messages").take()[0]["offset"])

    def test_a_queue_with_timers(self) -> None:
        self.ctl_at_newer("queue", "reminders", "--timers")
        call(self.newer, "POST", "topics/reminders/timers?delay=0s", "a")
        self.assertEqual(["a"], values_so_far(self.newer, "reminders"))
        self.hand_over()
        self.assertEqual(["a"], values_so_far(self.older, "reminders"))


@with_older_release
class UpgradeAndBack(UpgradeTest):
    """Each round uses every feature once, and continues what the previous round has left unfinished."""

    def setUp(self) -> None:
        super().setUp()
        self.rounds: list[str] = []
        self.schema_ids: list[int] = []
        self.cluster.flags = ["--quiet", "--heartbeat", "1000"]
        self.nodes = self.start_previous(3)
        self.load = self.start_load()

    def append_once(self, text: str) -> None:
        """Every member gets the same request, and the idempotency key has it stored once."""
        flags = "-d", text, "-H", f"Idempotency-Key: {text}"
        for node in self.cluster.running():
            until(lambda: curl(node, "/v1/topics/events/messages", *flags).status == 200, f"{node.name} stores {text}")
            self.assertEqual(422, curl(node, "/v1/topics/events/messages", "-d", "other", *flags[2:]).status)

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

    def continue_timers(self, node: Node, name: str) -> None:
        """The previous round's timer is moved to the present, and this round's timer stays pending."""
        for previous in self.rounds[-1:]:
            call(node, "POST", f"topics/reminders/timers?id={previous}&delay=0s", previous)
        call(node, "POST", f"topics/reminders/timers?id={name}&delay=24h", "too late")
        self.assertEqual(self.rounds, values_so_far(node, "reminders"))
        wait_for_pending(self.cluster.wait_until_serving(), "reminders", 1)

    def play_first_round(self, leader: Node) -> None:
        self.ctl("topic", "orders", "--partitions", "1")
        self.ctl("topic", "reminders", "--partitions", "1", "--timers")
        self.ctl("queue", "jobs", "--config", "share.partition.max.record.locks=100",
                 "--config", "share.worker.max.record.locks=0", "--config", "share.record.lock.duration.ms=3600000")
        self.shop = Transactor(self.enterContext(Connection(self.cluster.wait_until_serving().port)), "shop")
        self.play_round(leader)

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
        self.continue_timers(follower, name)
        self.assertEqual(f"{name}\n", self.ctl("tail", "--topic", "events", "--group", "billing", at=follower))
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

    def replace(self, nodes: list[Node], release: pathlib.Path) -> None:
        """Each of these members leads a round once it runs the release, and so does the last one before that."""
        _, second, last = self.nodes
        for node in nodes:
            # The second member crashes as the leader, so that the other release recovers its log.
            if node is second:
                self.move_leader(node)
                node.kill()
            else:
                node.stop()
            self.load.wait_for(4)
            self.restart(node, release)
            self.play_round(node)
            if node is second:
                self.play_round(last)

    def go_back_and_check(self) -> None:
        self.replace(self.nodes, OLD_PROGRAMS)
        self.assertEqual(0, self.shop.end(commits=True))
        self.load.stop()
        for node in self.nodes:
            self.assertEqual([], self.load.missing(node))
            self.check_rounds(node)
        self.assertEqual(1, json.loads(self.ctl("group", "jobs", "--json"))["lag"])
        self.assertIn(f"; level {FLOOR}\n", self.ctl("status"))

    def test_a_cluster_at_its_first_level_loses_and_duplicates_nothing_under_load(self) -> None:
        first, _, last = self.nodes
        self.move_leader(last)
        # A follower does not raise the level, whichever release it runs.
        for release in (programs(), OLD_PROGRAMS, programs()):
            self.restart(first, release)
            self.load.wait_for(4)
            self.assertEqual([FIRST_LEVEL] * 3, [node.status()["level"] for node in self.nodes])
        self.move_leader(first)
        wait_for_floor(*self.nodes)
        self.play_first_round(first)
        self.replace(self.nodes[1:], programs())
        self.go_back_and_check()

    def test_a_cluster_at_the_floor_loses_and_duplicates_nothing_under_load(self) -> None:
        version = subprocess.check_output([OLD_PROGRAMS / "bellwether-node", "--version"], text=True)
        self.assertIn(f"(level {FLOOR})", version)
        self.play_first_round(self.nodes[0])
        wait_for_floor(*self.nodes)
        self.replace(self.nodes, programs())
        self.go_back_and_check()
