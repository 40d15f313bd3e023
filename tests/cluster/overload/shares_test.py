"""One team cannot take the disk, the topics or the key-value store from the others (docs/internals/shares.md)."""
import base64
import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import random
import ssl
import struct
import threading
import unittest
from typing import Any
from unittest import mock

import small_kafka_admin as admin
from case import OLD_PROGRAMS, ClusterTest, thorough, with_older_release
from closed import Access
from full_disk_test import SmallDisk
from harness import packets
from harness.cluster import Node
from harness.waiting import until
from kafka_test import STORAGE_ERROR, Client, one_part, part_in
from small_kafka import METADATA, PRODUCE, batch
from small_kafka_transactions import Transactor

MIB = 1 << 20
POLICY_VIOLATION = 44
needs_root = unittest.skipUnless(os.geteuid() == 0, "only root can mount a small file system")


class Teams(ClusterTest):
    """The team `tracking` makes the mistakes, and the team `billing` has to go on."""

    def setUp(self) -> None:
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.tls = ssl.create_default_context(cafile=self.access.authority)
        self.operator = os.environ[packets.TOKEN_VARIABLE]
        self.tracking = self.access.token("tracking", "append=clicks", "read=clicks", "manage=clicks", "put=clicks/")
        self.billing = self.access.token("billing", "append=orders", "read=orders", "put=orders/")

    def start(self, *flags: str, members: int = 1, disk: str = "") -> Node:
        self.flags = ["--quiet", "--heartbeat", "500", *flags]
        for _ in range(members):
            node = self.cluster.new_node()
            if disk:
                self.addCleanup(SmallDisk(node.data, disk).close)
            first: Node = self.cluster.nodes[0]
            founding = ["--makeMasterOnError", "--join-timeout", "0.1"] if node is first else []
            node.start("--clusterip", first.address, *founding, *self.flags)
            until(lambda node=node: self.cluster.is_voter(node), "the node votes")
        return self.cluster.wait_until_serving()

    def call(self, node: Node, token: str, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        with contextlib.closing(http.client.HTTPSConnection(node.address, timeout=60, context=self.tls)) as connection:
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body,
                               {"Authorization": f"Bearer {token}"})
            response = connection.getresponse()
            text = response.read().decode()
        try:
            return response.status, json.loads(text)
        except ValueError:
            return response.status, text

    def post(self, node: Node, token: str, topic: str, value: bytes = b"1") -> tuple[int, Any]:
        return self.call(node, token, "POST", f"/v1/topics/{topic}/messages", value)

    def packet(self, node: Node, token: str, header: dict[str, Any], body: bytes = b"") -> dict[str, Any]:
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: token}):
            return dict(node.ask(header, body))

    def assert_refused(self, status: int, cause: str, response: tuple[int, Any]) -> None:
        self.assertEqual(status, response[0], response)
        self.assertRegex(str(response[1]), cause)

    def used_up(self, node: Node) -> dict[str, str]:
        problems = json.loads(self.cluster.ctl("doctor", "--json", at=node).stdout)["problems"]
        return {one["subject"]: one["summary"] for one in problems
                if (one["kind"], one["severity"]) == ("share-used-up", "critical")}

    def flood(self, node: Node, topic: str = "clicks") -> int:
        """Appends until the topic is refused, and returns how many MiB were stored."""
        for stored in range(2_000):
            if (response := self.post(node, self.tracking, topic, bytes(MIB)))[0] != 200:
                self.assert_refused(507, "disk-full", response)
                return stored
        raise AssertionError("the topic was never refused")


class Shares(Teams):
    def test_a_prefix_limit_refuses_every_protocol_until_space_is_free(self) -> None:
        node = self.start("--prefix-limit", "clicks=4M")
        kafka = self.enterContext(admin.logged_in(node.port, self.tls, self.tracking))
        kafka.ask(METADATA, 12, topics=[{"name": "clicks-eu"}], may_make=True)

        def produce(sequence: int) -> dict[str, Any]:
            records = batch([b"x"], producer=5, epoch=0, sequence=sequence)
            return part_in(kafka.ask(PRODUCE, 9, topics=one_part("clicks-eu", index=0, records=records)))
        self.assertEqual(0, produce(0)["error"])
        transaction = Transactor(kafka, "clicks-writer")
        self.assertEqual(0, transaction.produce("clicks-eu", [b"open"]))
        self.assertEqual(4, self.flood(node))
        cause = r"the topics with the prefix clicks hold 4.0 MiB, and --prefix-limit allows them 4.0 MiB"
        self.assert_refused(507, cause, self.post(node, self.operator, "clicks-new"))
        self.assertEqual(404, self.call(node, self.operator, "GET", "/v1/topics/clicks-new")[0])
        append = {"type": "append-to", "log": "clicks", "count": 1}
        self.assert_error("disk-full", self.packet(node, self.tracking, append, packets.pack([b"x"])))
        self.assertEqual([STORAGE_ERROR, 0], [produce(1)["error"], produce(0)["error"]])
        self.assertEqual([STORAGE_ERROR, 0], [transaction.produce("clicks-eu", [b"more"]), transaction.end(True)])
        self.assertEqual(200, self.post(node, self.billing, "orders")[0])
        self.assertRegex(self.used_up(node)["prefix-limit"], cause)
        self.assertEqual(0, self.cluster.ctl("topic", "clicks", "--empty", "--yes").returncode)
        until(lambda: produce(1)["error"] == 0, "the prefix takes messages again")
        until(lambda: not self.used_up(node), "the problem is gone")

    def test_a_refused_topic_is_compacted_with_its_newest_hour(self) -> None:
        node = self.start("--prefix-limit", "clicks=4M")
        self.assertEqual(0, self.cluster.ctl("topic", "clicks", "--cleanup", "compact").returncode)
        statuses = []

        def write() -> bool:
            statuses.append(self.call(node, self.tracking, "POST", "/v1/topics/clicks/messages?key=k", bytes(MIB))[0])
            return statuses[-1] == 200
        for _ in range(12):
            until(write, "compaction has freed the prefix", poll_s=0.1)
        self.assertEqual({200, 507}, set(statuses))

    def test_a_prefix_leaves_partitions_for_the_others_in_every_protocol(self) -> None:
        node = self.start()
        for number, partitions in enumerate([250] * 38 + [24]):
            self.assertEqual(200, self.call(node, self.tracking, "PUT", f"/v1/topics/clicks-{number}",
                                            {"partitions": partitions})[0])
        cause = "the prefix clicks has 9524 of the cluster.{1,2}s 10000 partitions, and the last 476 are kept"
        self.assert_refused(409, cause, self.post(node, self.tracking, "clicks-new"))
        enlarged = self.call(node, self.tracking, "PUT", "/v1/topics/clicks-38", {"partitions": 25})
        self.assert_refused(409, cause, enlarged)
        for header, body in (({"type": "append-to", "log": "clicks-new", "count": 1}, packets.pack([b"x"])),
                             ({"type": "change-log", "action": "make", "log": "clicks-new"}, b"")):
            self.assert_error("log-limit", self.packet(node, self.tracking, header, body))
        kafka = self.enterContext(admin.logged_in(node.port, self.tls, self.tracking))
        for call, version, topic in ((admin.CREATE_TOPICS, 5, {"name": "clicks-new"}),
                                     (admin.CREATE_PARTITIONS, 2, {"name": "clicks-38", "parts": 25})):
            [result] = kafka.ask(call, version, topics=[topic])["topics"]
            self.assert_refused(POLICY_VIOLATION, cause, (result["error"], result["message"]))
        [result] = kafka.ask(METADATA, 12, topics=[{"name": "clicks-new"}], may_make=True)["topics"]
        self.assertEqual(POLICY_VIOLATION, result["error"])
        self.assertEqual(200, self.post(node, self.tracking, "clicks-0")[0])
        self.assertEqual(200, self.post(node, self.billing, "orders")[0])
        self.assertRegex(self.used_up(node)["partitions"], cause)
        self.assertEqual(200, self.call(node, self.tracking, "DELETE", "/v1/topics/clicks-0")[0])
        self.assertEqual({}, self.used_up(node))
        self.assertEqual(200, self.post(node, self.tracking, "clicks-new")[0])

    def test_a_validation_gets_the_response_of_the_real_request_and_raises_no_problem(self) -> None:
        node = self.start()
        for number in range(38):
            self.assertEqual(200, self.call(node, self.tracking, "PUT", f"/v1/topics/clicks-{number}",
                                            {"partitions": 250})[0])
        kafka = self.enterContext(admin.logged_in(node.port, self.tls, self.tracking))

        def ask(call: Any, version: int, parts: dict[str, int], validate: bool) -> list[tuple[int, str | None]]:
            topics = [{"name": name, "parts": count} for name, count in parts.items()]
            results = kafka.ask(call, version, topics=topics, validate=validate)["topics"]
            return [(result["error"], result["message"]) for result in results]
        # The share has 24 partitions left, so the second topic fails only because of the first.
        new = {"clicks-a": 20, "clicks-b": 5, "clicks-c": 4}
        validated = ask(admin.CREATE_TOPICS, 5, new, True)
        self.assertEqual([0, POLICY_VIOLATION, 0], [error for error, _ in validated])
        self.assertEqual({}, self.used_up(node))
        self.assertEqual(validated, ask(admin.CREATE_TOPICS, 5, new, False))
        validated = ask(admin.CREATE_PARTITIONS, 2, {"clicks-a": 21}, True)
        self.assertEqual(POLICY_VIOLATION, validated[0][0])
        self.assertEqual(validated, ask(admin.CREATE_PARTITIONS, 2, {"clicks-a": 21}, False))

    def test_a_prefix_leaves_keys_for_the_others_in_every_protocol(self) -> None:
        node = self.start("--store-bytes", "1M")
        keys = itertools.count()
        for size in (100_000, 1_000, 0):
            response = 200, None
            while response[0] == 200:
                response = self.call(node, self.tracking, "PUT", f"/v1/kv/clicks/{next(keys)}", bytes(size))
        cause = r"the keys with the prefix clicks/ hold 97\d KiB, and the last 4\d KiB"
        self.assert_refused(507, cause, response)
        put = {"key": base64.b64encode(b"clicks/by-etcd").decode()}
        self.assertIn("database space exceeded", str(self.call(node, self.tracking, "POST", "/v3/kv/put", put)))
        status, alarms = self.call(node, self.operator, "POST", "/v3/maintenance/alarm", {"action": "GET"})
        self.assertEqual((200, []), (status, alarms.get("alarms", [])))
        command = struct.pack("<BBHI BIB H13sBI", 1, 1, 0, 26, 0, 1, 1, 13, b"clicks/packet", 0, 0)
        run = {"type": "run", "caller": 1, "sequence": 1, "count": 1}
        self.assert_error("store-full", self.packet(node, self.tracking, run, command))
        session = self.call(node, self.billing, "PUT", "/v1/session/create")[1]["ID"]
        self.assertEqual((200, True), self.call(node, self.billing, "PUT", f"/v1/kv/orders/lock?acquire={session}"))
        self.assertEqual((200, True), self.call(node, self.tracking, "PUT", f"/v1/kv/clicks/{next(keys) - 2}?flags=1"))
        self.assertRegex(self.used_up(node)["keys"], cause)
        self.assertEqual(200, self.call(node, self.tracking, "DELETE", "/v1/kv/clicks/0")[0])
        self.assertEqual({}, self.used_up(node))
        self.assertEqual(200, self.call(node, self.tracking, "POST", "/v3/kv/put", put)[0])

    def test_doctor_reports_members_that_differ_in_their_limits(self) -> None:
        self.cluster.add_node("--prefix-limit", "shop.=1G", "--prefix-limit", "ads.=2G")
        self.cluster.add_node("--prefix-limit", "ads.=2048M,shop.=1G")
        self.cluster.add_node()
        words = b"the members differ in --prefix-limit: ads.=2G, shop.=1G on member 1, 2; none on member 3"
        until(lambda: words in self.cluster.ctl("doctor").stdout, "doctor reports the difference")


@needs_root
class DiskShares(Teams):
    def test_the_largest_topic_is_refused_first_and_resumes_by_itself(self) -> None:
        node = self.start(disk="400m")
        # Messages may take 200 MiB of this disk.
        self.assertAlmostEqual(135, self.flood(node), delta=3)
        cause = r"the topic clicks holds 13\d MiB, and the last 64 MiB of the disk are kept for smaller topics"
        self.assert_refused(507, cause, self.post(node, self.tracking, "clicks", bytes(MIB)))
        for _ in range(20):
            self.assertEqual(200, self.post(node, self.billing, "orders", bytes(MIB))[0])
        self.assertRegex(self.used_up(node)["disk"], cause)
        node.kill()
        node.start("--clusterip", node.address, *self.flags)
        self.cluster.wait_until_serving()
        self.assert_refused(507, cause, self.post(node, self.tracking, "clicks"))
        # The deleted messages are in the newest segment, which no cleaning touches yet.
        self.assertEqual(200, self.call(node, self.operator, "DELETE", "/v1/topics/orders")[0])
        until(lambda: self.post(node, self.tracking, "clicks")[0] == 200, "the topic takes messages again")

    @thorough("it waits for two passes of compaction")
    def test_another_topic_is_compacted_for_a_refused_one(self) -> None:
        node = self.start(disk="400m")
        self.assertEqual(0, self.cluster.ctl("topic", "orders", "--cleanup", "compact").returncode)

        def write_keys(count: int) -> None:
            for key in range(count):
                path = f"/v1/topics/orders/messages?key={key}"
                self.assertEqual(200, self.call(node, self.billing, "POST", path, os.urandom(MIB))[0])
        write_keys(50)
        self.assertEqual(0, self.cluster.ctl("purge").returncode)
        # This is too little for a usual pass, and leaves the next topic a share of 64 MiB.
        write_keys(40)
        for _ in range(75):
            until(lambda: self.post(node, self.tracking, "clicks", bytes(MIB))[0] == 200, "compaction has made space")

    def keeps_flowing(self, node: Node) -> None:
        def append() -> bool:
            status, text = self.post(node, self.tracking, "clicks", bytes(MIB))
            if status != 200:
                raise OSError(text)
            return True
        for _ in range(450):
            until(append, "a trim has made space")

    @thorough("the simulator shows it: scenario at-retention")
    def test_a_topic_passes_its_share_on_the_way_to_its_retention(self) -> None:
        # Messages may take 320 MiB, the topic's share is 256 MiB, and the first trim comes at 293 MiB or later.
        node = self.start(disk="640m")
        self.assertEqual(0, self.cluster.ctl("topic", "clicks", "--retention-bytes", "230M").returncode)
        for _ in range(290):
            self.assertEqual(200, self.post(node, self.tracking, "clicks", bytes(MIB))[0])
        self.assertEqual(200, self.post(node, self.billing, "orders")[0])

    @thorough("it writes 450 MiB")
    def test_a_topic_at_its_retention_keeps_flowing(self) -> None:
        node = self.start(disk="640m")
        self.assertEqual(0, self.cluster.ctl("topic", "clicks", "--retention-bytes", "160M").returncode)
        self.keeps_flowing(node)

    @thorough("it writes 450 MiB")
    def test_a_topic_whose_retention_fits_its_prefix_limit_keeps_flowing(self) -> None:
        node = self.start("--prefix-limit", "clicks=100M", disk="1g")
        self.assertEqual(0, self.cluster.ctl("topic", "clicks", "--retention-bytes", "90M").returncode)
        self.keeps_flowing(node)

    @thorough("it writes 450 MiB")
    def test_a_node_whose_retention_just_fits_keeps_flowing(self) -> None:
        self.keeps_flowing(self.start("--retain-bytes", "230M", disk="640m"))

    @thorough("it writes 450 MiB")
    def test_a_node_whose_retention_needs_the_whole_disk_keeps_flowing(self) -> None:
        # Messages may take 256 MiB, and the first deletion comes at 244 MiB or later.
        self.keeps_flowing(self.start("--retain-bytes", "180M", disk="512m"))


@with_older_release
class SharesDuringAnUpgrade(ClusterTest):
    def test_the_leaders_limit_holds_at_an_older_member(self) -> None:
        leader = self.cluster.add_node("--prefix-limit", "clicks=1M", "--priority", "1")
        with mock.patch.object(self.cluster, "programs", OLD_PROGRAMS):
            older = self.cluster.add_node()
        self.assertIs(leader, self.cluster.wait_until_serving())

        def post(topic: str) -> tuple[int, bytes]:
            with contextlib.closing(http.client.HTTPConnection(older.address, timeout=60)) as connection:
                connection.request("POST", f"/v1/topics/{topic}/messages", bytes(MIB))
                response = connection.getresponse()
                return response.status, response.read()
        self.assertEqual([200, 507, 200], [post(topic)[0] for topic in ("clicks", "clicks", "orders")])
        self.assertIn(b"--prefix-limit", post("clicks")[1])
        self.assertEqual(0, self.enterContext(Client(older, "orders")).describe()["error"])


@needs_root
@thorough("it floods three members through their failovers")
class FloodedShares(Teams):
    """BELLWETHER_SEED chooses the order of the floods, their sizes and members, and the moments of the failovers."""

    def attempt(self, node: Node, token: str, method: str, path: str, body: Any) -> int:
        """Returns 0 if the member was down."""
        try:
            return self.call(node, token, method, path, body)[0]
        except (OSError, http.client.HTTPException):
            return 0

    def write_one(self, flood: str, name: str, choices: random.Random) -> int:
        """Makes one message, topic or key with this name."""
        node = choices.choice(self.cluster.nodes)
        if flood == "disk":
            body = name.encode().ljust(choices.choice((200_000, MIB)))
            return self.attempt(node, self.tracking, "POST", "/v1/topics/clicks/messages", body)
        if flood == "keys":
            body = bytes(choices.choice((1_000, 60_000)))
            return self.attempt(node, self.tracking, "PUT", f"/v1/kv/clicks/{name}", body)
        return self.attempt(node, self.tracking, "PUT", f"/v1/topics/clicks-{name}",
                            {"partitions": choices.choice((1, 1, 20) if flood == "topics" else (10, 100))})

    def check_other_team(self, step: str) -> None:
        """An election may make a request wait or time out, but no request may be refused for space."""
        node = self.random.choice(self.cluster.running())

        def succeed(method: str, path: str, body: Any = None) -> Any:
            def once() -> list[Any]:
                status, result = self.call(node, self.billing, method, path, body)
                self.assertIn(status, (200, 500, 503, 504), f"{step}: {method} {path}: {result}")
                return [result] if status == 200 else []
            return until(once, f"{step}: {method} {path} succeeds")[0]
        succeed("POST", "/v1/topics/orders/messages", step)
        succeed("PUT", f"/v1/topics/orders-{step}", {"partitions": 1})
        session = succeed("PUT", "/v1/session/create")["ID"]
        self.assertIs(True, succeed("PUT", f"/v1/kv/orders/{step}?acquire={session}"))
        self.steps.append(step)

    def fail_over(self) -> None:
        leader = self.cluster.wait_until_serving()
        leader.kill()
        self.cluster.wait_until_serving()
        leader.start("--clusterip", self.cluster.running()[0].address, *self.flags)
        self.cluster.wait_until_whole(3)

    def run_flood(self, flood: str) -> dict[str, int]:
        """Returns the status of each of the flood's writes."""
        statuses: dict[str, int] = {}
        stop = threading.Event()

        def keep_writing(writer: int, choices: random.Random) -> None:
            for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
                name = f"{flood}-{writer}-{number}"
                statuses[name] = self.write_one(flood, name, choices)
                if statuses[name] != 200:
                    stop.wait(0.2)

        def refusals() -> int:
            return sum(status in (409, 507) for status in list(statuses.values()))
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            writers = [pool.submit(keep_writing, writer, random.Random(self.random.random())) for writer in range(8)]
            try:
                early = self.random.randrange(1, 60)
                until(lambda: len(statuses) > early, "the flood is under way")
                self.fail_over()
                self.check_other_team(f"{flood}-early")
                for step in range(3):
                    wanted = refusals() + 30
                    until(lambda wanted=wanted: refusals() >= wanted, f"the flood of {flood} is refused", seconds=180)
                    self.check_other_team(f"{flood}-{step}")
                    if step == 0 or self.random.random() < 0.3:
                        self.fail_over()
            finally:
                stop.set()
            for writer in writers:
                writer.result()
        return statuses

    def names_in(self, topic: str) -> collections.Counter[str]:
        """Counts the first words of the topic's messages."""
        done = self.cluster.ctl("tail", "--topic", topic, timeout=180)
        self.assertEqual(0, done.returncode, done.stderr)
        return collections.Counter(done.stdout.decode().split())

    def test_floods_with_failovers_stop_no_other_team_and_lose_nothing(self) -> None:
        seed = int(os.environ.get("BELLWETHER_SEED", "1"))
        self.random = random.Random(seed)
        self.steps: list[str] = []
        self.start("--store-bytes", "4M", members=3, disk="400m")
        floods = ["disk", "keys", ("partitions", "topics")[seed % 2]]
        self.random.shuffle(floods)
        # The first message creates its topic, which the flood of topics would refuse.
        self.assertEqual(200, self.post(self.cluster.wait_until_serving(), self.tracking, "clicks")[0])
        statuses = {name: status for flood in floods for name, status in self.run_flood(flood).items()}
        leader = self.cluster.wait_until_serving()
        found = self.names_in("clicks")
        keys = self.call(leader, self.tracking, "GET", "/v1/kv/clicks/?keys")[1]
        found.update(key.removeprefix("clicks/") for key in keys)
        with admin.logged_in(leader.port, self.tls, self.operator) as kafka:
            topics = [topic["name"] for topic in kafka.ask(METADATA, 12, topics=None)["topics"]]
        found.update(topic.removeprefix("clicks-") for topic in topics)
        for name, status in statuses.items():
            allowed = {200: [1], 409: [0], 429: [0], 507: [0]}.get(status, [0, 1])
            self.assertIn(found[name], allowed, f"seed {seed}: {name} got {status}")
        self.assertEqual(set(self.steps), set(self.names_in("orders")))
        self.assertLessEqual({f"orders-{step}" for step in self.steps}, set(topics))
        self.assertEqual({f"orders/{step}" for step in self.steps},
                         set(self.call(leader, self.billing, "GET", "/v1/kv/orders/?keys")[1]))
