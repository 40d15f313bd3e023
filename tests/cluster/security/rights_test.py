"""A secured node serves each call in docs/permissions.md with the permission listed there, and with no other."""
import http.client
import json
import os
import pathlib
import re
import socket
import ssl
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any
from unittest import mock

import small_grpc
import small_kafka_share as share
from case import ClusterTest
from closed import Access
from full_store import steps_in
from harness import packets
from harness.cluster import Node
from harness.waiting import until
from rights_cases import PUT, TAKE_JOB, Cases, Etcd, Http, as_json, as_protobuf
from rights_kafka_cases import REFUSALS, KafkaCases, errors_in
from rights_registry_cases import registry_case
from small_kafka import Connection
from small_kafka_admin import ALTER_CONFIGS, log_in, logged_in
from small_kafka_groups import FIND_COORDINATOR, places
from small_kafka_transactions import Transactor

TABLE = pathlib.Path(__file__).resolve().parents[3] / "docs" / "permissions.md"
# The node counts its time under these names, too, and nobody can ask for them.
NO_CALLS = {"other", "start", "packets", "HTTP", "TLS handshake", "closed connection", "commands", "disk", "checkpoint",
            "checks", "watches", "freeing", "Kafka", "Kafka/groups", "cleaner", "compaction", "login",
            "Kafka/dead letters", "timers"}
# DNS has no tokens. DnsSettings tests whom a node answers.
NO_CALLS.add("DNS")

NOT_LEADER, NOT_COORDINATOR = 6, 16
# Only the coordinator checks the topics of these calls. A follower refers every token with this need to it.
AT_COORDINATOR = {f"`Kafka/{name}`": need for need, names in {
    "`monitor=ANY`": ("ConsumerGroupDescribe", "DescribeGroups", "DescribeShareGroupOffsets"),
    "`view=ANY group=GROUP`": ("OffsetCommit", "OffsetDelete", "JoinGroup", "LeaveGroup", "ConsumerGroupHeartbeat",
                               "DeleteGroups", "ShareGroupHeartbeat", "ShareFetch", "ShareAcknowledge",
                               "AlterShareGroupOffsets", "DeleteShareGroupOffsets")}.items() for name in names}
# The names of the calls that change nothing have this form.
ONLY_LOOKS = re.compile(r"`(GET |POST /v1/decode|POST /subjects/\*`|POST /compatibility/|tail`|read`"
                        r"|Kafka/(\w*Describe|List|Fetch`|OffsetFetch|FindCoordinator|Metadata` of))")

STRANGER = "no token"
# The rights of each token that is tried, and the words of the table for which it is enough.
GET_KEY, PUT_KEY = {"get=KEY", "get=ANY"}, {"get=KEY", "get=ANY", "put=KEY", "put=ANY"}
VIEW, APPEND = ({f"{right}={logs}" for logs in ("messages", "TOPIC", "ANY")} for right in ("view", "append"))
MONITOR, GROUP = {"monitor=TOPIC", "monitor=ANY"}, {"group=GROUP", "group=ANY"}
VIEW |= MONITOR
READ, READ_OTHERS = VIEW | GROUP, {"view=ANY", "monitor=ANY"} | GROUP
MANAGE = {"manage=TOPIC", "manage=ANY"}
SERVICES = {"services", "services=SERVICE", "services=ANY"}
TOKENS: dict[str, set[str]] = {
    "": set(), "services": SERVICES, "backup": {"backup"}, "operate": MANAGE | {"manage", "operate"},
    "manage=app": MANAGE,
    "read-topic=app append-topic=app manage-topic=app": READ_OTHERS | {"append=ANY", "manage=ANY"},
    "get=app/": GET_KEY, "put=app/": PUT_KEY, "get": GET_KEY | {"get"}, "put": PUT_KEY | {"get"},
    "append get=app/": GET_KEY | APPEND,
    "append get=other/": APPEND | {"get=ANY"}, "put=apq": {"get=ANY", "put=ANY"},
    "read": READ, "read=app": READ - {"view=messages"},
    "append": APPEND, "append=app": {"append=TOPIC", "append=ANY"},
    "read=mess append=messages": READ_OTHERS | {"view=messages", "append=messages", "append=ANY"},
    "read append=app": READ | {"append=TOPIC", "append=ANY"},
    "monitor": MONITOR, "view": VIEW, "monitor=app view=app": {"monitor=ANY", "view=ANY"},
    "monitor=app- group": MONITOR | GROUP,
    "view=app- group=app- append=app-": READ - {"view=messages"} | {"append=TOPIC", "append=ANY"},
    "view group=app append=app-": VIEW | {"group=ANY", "append=TOPIC", "append=ANY"},
    "services=job services=other": SERVICES - {"services"}, "services=jo": {"services=ANY"},
    "services=jo host=node-": {"services=ANY", "host=MEMBER"}, "host": {"host=HOST", "host=MEMBER"},
    "host=app": {"host=HOST"}, "host=apq": set(),
    "all": PUT_KEY | READ | APPEND | MANAGE | SERVICES
    | {"get", "manage", "host=HOST", "host=MEMBER", "backup", "operate"},
}


def rows() -> Iterator[tuple[str, str, str]]:
    """Returns protocol, need and name of each call. The name is the one in the metrics, which say logs and readers."""
    for protocol, need, calls in re.findall(r"^\| (\w+) \| (.*) \| (`.*) \|$", TABLE.read_text(), re.MULTILINE):
        for call in calls.split(", "):
            if not any(newer in call for newer in ("/records", "/timers", "/v1/groups/*/*/")):
                call = call.replace("/v1/topics", "/v1/logs").replace("/v1/groups", "/v1/readers")
            yield protocol, need, call.replace("`", "`Kafka/", 1) if protocol == "Kafka" else call


def allowed_by(need: str) -> set[str]:
    if need in ("nothing", "any token"):
        return {*TOKENS, STRANGER} if need == "nothing" else set(TOKENS)
    choices = [set(choice.split()) for choice in re.findall("`(.*?)`", need)]
    return {rights for rights, words in TOKENS.items() if any(choice <= words for choice in choices)}


class PermissionTable(ClusterTest):
    """Each function `by_...` returns True if its request is served, and False if it is refused in the words of its
    protocol. Any other answer fails the test."""
    # Only the leader serves some calls. A follower says so, but only after it has granted the permission.
    is_at_follower = False

    def connect(self, access: Access, node: Node, tokens: dict[str, str]) -> None:
        """All requests go to `node`. `tokens` has a token or a JWT for each key of TOKENS, all with the same name."""
        self.access, self.node, self.tokens = access, node, tokens | {STRANGER: ""}
        self.tls, self.tls_for_grpc = (ssl.create_default_context(cafile=access.authority) for _ in range(2))
        self.tls_for_grpc.set_alpn_protocols(["h2"])
        self.connection = http.client.HTTPSConnection(self.node.address, timeout=60, context=self.tls)
        self.addCleanup(self.connection.close)

    def kafka_with(self, token: str) -> Connection:
        return self.enterContext(logged_in(self.node.port, self.tls, token))

    def prepare_cases(self) -> None:
        self.cases = Cases(self.call, self.tokens[""], self.node.status()["cluster"])
        self.kafka_cases = KafkaCases(self.cases, self.kafka_with(self.tokens["all"]))
        self.kafka: dict[str, Connection] = {}

    def send(self, request: Http, token: str,
             connection: http.client.HTTPConnection | None = None) -> tuple[int, bytes]:
        connection = connection or self.connection
        headers = request.headers | ({"Authorization": f"Bearer {token}"} if token else {})
        body = request.body if isinstance(request.body, bytes) else request.body and json.dumps(request.body).encode()
        connection.request(request.method, request.target, body, headers)
        answer = connection.getresponse()
        if request.target not in ("/v3/watch", "/v3/election/observe"):
            return answer.status, answer.read()
        first_line = answer.readline()  # of a stream without an end
        connection.close()
        return answer.status, first_line

    def call(self, request: Http, connection: http.client.HTTPConnection | None = None) -> bytes:
        status, body = self.send(request, self.tokens["all"], connection)
        self.assertEqual(200, status, (request, body))
        return body

    def by_http(self, protocol: str, request: Http, token: str) -> bool:
        for earlier in request.before:
            self.call(earlier)
        status, body = self.send(request, token)
        if status == 404 and request.is_hidden:
            return False
        if self.is_at_follower and b"etcdserver: not leader" in body:
            return True
        is_cancelled_watch = request.target == "/v3/watch" and b"etcdserver: permission denied" in body
        if status == request.status:
            return not is_cancelled_watch
        wanted, words = {"HTTP": (403 if token else 401, b'"refused"'), "Consul": (403, b"Permission denied"),
                         "Registry": (403, b":40301,") if token else (401, b":40101,"),
                         "etcd": (403, b"permission denied") if token else (400, b"user name is empty")}[protocol]
        self.assertTrue(status == wanted and (words in body or request.method == "HEAD"), (status, body))
        return False

    def by_json(self, method: Etcd, token: str) -> bool:
        return self.by_http("etcd", Http("POST", f"/v3/{method.json_path}", as_json(method.fields())), token)

    def by_grpc(self, name: str, method: Etcd, token: str) -> bool:
        """This small client cannot read a status, so here every call without an answer counts as refused."""
        with small_grpc.Call(self.node.address, f"/{method.package}.{name}", self.tls_for_grpc, token) as call:
            call.send(as_protobuf(method.fields()), is_last=True)
            answer = next(call.answers(), None)
        return answer is not None and b"etcdserver: permission denied" not in answer

    def log_in_and_say(self, text: bytes, token: str) -> ssl.SSLSocket:
        connection = self.tls.wrap_socket(socket.create_connection(("127.0.0.1", self.node.port), 60),
                                          server_hostname="127.0.0.1")
        connection.sendall((json.dumps({"type": "login", "token": token}).encode() + b"\n" if token else b"") + text)
        return connection

    def by_packet(self, packet: dict[str, Any], token: str) -> bool:
        body = packet.get("body", b"")
        if body:
            packet = {name: value for name, value in packet.items() if name != "body"} | {"bytes": len(body)}
        with self.log_in_and_say(json.dumps(packet).encode() + b"\n" + body, token) as connection:
            answer = json.loads(connection.makefile("rb").readline())
        # These two errors come only after the permission was granted.
        if answer.get("type") != "error" or re.search("there never was a node 99|has no --bucket", answer["message"]):
            return True
        if self.is_at_follower and answer["code"] == "not-leader":
            return True
        self.assert_error("refused", answer)
        return False

    def by_syslog(self, token: str) -> bool:
        """Syslog has no answers. The node closes the connection when it has stored the line, or refused it."""
        # A follower's own status may show the line a moment later, so the leader is asked.
        leader = self.cluster.by_id(self.node.leader_id())
        before = leader.status()["next_offset"]
        with self.log_in_and_say(b"<13>Dec 18 10:00:01 host app: hello\n", token) as connection:
            try:
                connection.unwrap()
            except OSError:
                pass
        return bool(leader.status()["next_offset"] > before)

    def by_kafka(self, name: str, token: str) -> bool:
        """A stranger is closed without an answer. A token is refused by one of Kafka's codes for that."""
        if name.startswith("Kafka/Sasl"):
            with Connection(self.node.port, tls=self.tls) as stranger:
                return "error" in log_in(stranger, token)
        if token and token not in self.kafka:
            self.kafka[token] = self.kafka_with(token)
        case = self.kafka_cases.case(name.removeprefix("Kafka/"))
        connection = self.kafka.get(token) or self.enterContext(Connection(self.node.port, tls=self.tls))
        try:
            errors = errors_in(connection.ask(case.call, case.version, **case.fields))
        except ConnectionError:
            self.assertFalse(token)
            return False
        if errors & case.refusals:
            return False
        if not (self.is_at_follower and errors in ({NOT_LEADER}, {NOT_COORDINATOR})):
            self.assertEqual({case.error} - {0}, errors)
        return True

    def ways(self, protocol: str, name: str) -> list[tuple[str, Callable[[str], bool]]]:
        if protocol == "Kafka":
            return [("Kafka", partial(self.by_kafka, name))]
        if name == "syslog":
            return [("syslog", self.by_syslog)]
        if protocol == "packets":
            return [("packet", partial(self.by_packet, self.cases.packet(name)))]
        if protocol == "Registry":
            return [("HTTP", partial(self.by_http, protocol, registry_case(name, self.call)))]
        if " /" in name:
            return [("HTTP", partial(self.by_http, protocol, request)) for request in self.cases.http(name)]
        method = self.cases.etcd(name)
        # by_grpc() cannot tell a follower's "not leader" from a refusal.
        is_by_grpc = not (self.is_at_follower and name == "Maintenance/MoveLeader")
        return [*([("gRPC", partial(self.by_grpc, name.split()[0], method))] if is_by_grpc else []),
                *([("JSON", partial(self.by_json, method))] if method.json_path else [])]

    def try_every_row(self) -> None:
        print("\n| protocol | call | needs | tried by | served | refused |\n|---|---|---|---|---|---|")
        for protocol, need, call in rows():
            with self.subTest(call):
                if self.is_at_follower:
                    need = AT_COORDINATOR.get(call, need)
                ways = self.ways(protocol, call.replace("`", ""))
                for way, is_served in ways:
                    served = {rights for rights, token in self.tokens.items() if is_served(token)}
                    self.assertEqual(allowed_by(need), served, way)
                    if served & {"monitor", "view"} and "" not in served:
                        self.assertRegex(call, ONLY_LOOKS)
                print(f"| {protocol} | {call} | {need} | {', '.join(dict(ways))} | {len(served)} | "
                      f"{len(self.tokens) - len(served)} |")


class Rights(PermissionTable):
    def setUp(self) -> None:
        super().setUp()
        access = Access(self.addCleanup).use(self.addCleanup)
        node = self.cluster.add_node()
        # A learner sends the packets of members, and causes no election.
        self.learner = self.cluster.new_node()
        self.learner.start("--clusterip", node.address, "--learner")
        until(lambda: self.learner.status()["leader"], "the learner knows who leads")
        self.connect(access, node, {rights: access.token("app", *rights.split()) for rights in TOKENS})
        self.prepare_cases()

    def open_transaction(self, transactional_id: str, topic: str) -> Transactor:
        kafka = self.enterContext(logged_in(self.node.port, self.tls, self.tokens["all"]))
        producer = Transactor(kafka, transactional_id)
        self.assertEqual(0, producer.produce(topic, [b"open"]))
        return producer

    def steps(self) -> dict[str, float]:
        return steps_in(self.call(Http("GET", "/metrics")).decode())

    def test_give_tokens_no_way_to_have_a_write_of_a_member_run_twice(self) -> None:
        """Tokens can make the store forget a caller, whose first group would then run again. So that group is empty."""
        at_learner = http.client.HTTPSConnection(self.learner.address, timeout=60, context=self.tls)
        self.addCleanup(at_learner.close)
        entries = []
        for value in ("first", "second"):
            before = self.node.status()["decided"]
            self.call(Http("PUT", "/v1/kv/app/other", value), at_learner)
            entries.append(self.node.status()["decided"] - before)
        self.assertEqual([2, 1], entries)

    def test_let_no_token_push_the_other_callers_out_of_the_store(self) -> None:
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: self.access.token("flood", "put=app/")}):
            connection = self.enterContext(packets.Connection(self.node.address))
        began = time.monotonic()
        for caller in range(1, 3000):
            connection.send({"type": "run", "caller": caller, "sequence": 1, "count": 1}, PUT)
        answers = [connection.receive().get("code", "ran") for _ in range(1, 3000)]
        self.assertLessEqual(set(answers), {"ran", "busy"})
        self.assertLessEqual(answers.count("ran"), 512 * (2 + int(time.monotonic() - began)))
        self.assertEqual("ran", answers[0])

    def test_hide_the_names_of_other_logs_and_their_readers(self) -> None:
        self.call(Http("POST", "/v1/topics/payroll/messages", "hello"))
        self.call(Http("PUT", "/v1/groups/payroll-job/payroll", {"offset": 1}))
        self.call(Http("PUT", "/v1/groups/both/payroll", {"offset": 1}))
        self.call(Http("PUT", "/v1/groups/both/app-log", {"offset": 0}))
        self.assertEqual(0, share.configure(self.kafka_cases.kafka, "payroll-job", share.EARLIEST))
        self.assertEqual(0, share.reset(self.kafka_cases.kafka, "payroll-queue", "payroll", 0))
        self.open_transaction("payroll-open", "app-log")
        self.open_transaction("app-open", "payroll")
        # This token may use the misspelt name, and not the log that would be suggested for it.
        narrow = self.access.token("app", "read=app", "append=app", "read=payrol1", "put", "services")

        def said_to(token: str) -> dict[str, bytes]:
            said = {path: self.send(Http("GET", path), token)[1] for path in (
                "/metrics", "/v1/topics", "/v1/groups", "/v1/groups/both", "/v1/topics/payrol1", "/v1/transactions",
                "/v1/problems?after=0s", "/v1/topics/payrol1/messages")}
            with self.log_in_and_say(b'{"type":"read","log":"payrol1"}\n', token) as connection:
                said["read"] = connection.makefile("rb").readline()
            with logged_in(self.node.port, self.tls, token) as kafka:
                for name, case in self.kafka_cases.that_name_logs("payrol1", "both").items():
                    said[name] = repr(kafka.ask(case.call, case.version, **case.fields)).encode()
            return said
        self.assertEqual([], [call for call, words in said_to(self.tokens["all"]).items() if b"payroll" not in words])
        self.assertEqual([], [call for call, words in said_to(narrow).items() if b"payroll" in words])

    def test_keep_a_token_out_of_other_transactions(self) -> None:
        no_topic, no_id = 29, 53
        self.call(Http("PUT", "/v1/topics/payroll"))
        other = self.open_transaction("payroll-1", "app-log")
        kafka = self.enterContext(logged_in(self.node.port, self.tls, self.access.token("b", "read=app", "append=app")))
        found = kafka.ask(FIND_COORDINATOR, 4, kind=1, keys=["app-1", "payroll-1"])["coordinators"]
        self.assertEqual([0, no_id], [one["error"] for one in found])
        own = Transactor(kafka, "app-1")
        self.assertEqual([0, 0, no_topic, no_topic, 0], [
            own.produce("app-log", [b"a"]), own.stage("g", "app-log", 1), own.produce("payroll", [b"a"]),
            own.stage("g", "payroll", 1), own.end(True)])
        self.assertEqual({("app-log", 0): 1}, places(other.kafka, "g"))
        for transactional_id, codes in (("payroll-1", [no_id] * 3), ("app-1", [47, 47, 90])):
            own.name, own.sequences = {**other.name, "transaction": transactional_id}, other.sequences
            self.assertEqual(codes, [own.produce("app-log", [b"a"]), own.stage("g", "app-log", 2), own.end(False)])
        self.assertEqual(0, other.end(True))

    def test_keep_a_token_out_of_other_queues(self) -> None:
        self.call(Http("POST", "/v1/topics/payroll/messages", "hello"))
        owner, other = (share.Worker(partial(self.kafka_with, self.tokens[rights]), "jobs", ["payroll"], "same-id")
                        for rights in ("all", "read=app"))
        self.assertIn(other.heartbeat(), REFUSALS)
        self.assertIn(share.reset(other.kafka, "jobs", "payroll", 0), REFUSALS)
        terms = {**share.EARLIEST, "share.record.lock.duration.ms": 3_600_000}
        self.assertEqual(0, share.configure(owner.kafka, "jobs", terms))
        jobs = owner.join().take(1)
        self.call(Http("POST", "/v1/topics/payroll/messages", "waiting"))
        # The session has the topic, although this request does not name it.
        self.assertEqual([], other.fetch(session_epoch=owner.session_epoch))
        self.assertIn(share.error_in(other.last), REFUSALS)
        owner.fetch(0, session_epoch=0)
        self.assertIn(other.acknowledge(jobs, session_epoch=owner.session_epoch), REFUSALS)
        self.assertIn(other.leave(), REFUSALS)
        self.assertTrue(REFUSALS & errors_in(other.kafka.ask(share.SHARE_DESCRIBE, 1, groups=["jobs"])))
        self.assertIn(share.configure(other.kafka, "jobs", {"share.delivery.count.limit": 2}), REFUSALS)
        owner.fetch(0, session_epoch=0)
        self.assertEqual(0, owner.acknowledge(jobs, share.RELEASE))
        self.assertEqual([(0, 2), (1, 1)], sorted((job.offset, job.attempt) for job in owner.take(2)))

    def test_let_no_token_copy_records_by_dead_letters(self) -> None:
        wide = self.kafka_with(self.tokens["read append=app"])
        narrow = self.kafka_with(self.access.token("app", "read=app", "append=app"))
        self.assertIn(share.configure(wide, "jobs", {share.DEAD_LETTERS: "payroll"}), REFUSALS)
        self.assertEqual(0, share.configure(wide, "jobs", {share.DEAD_LETTERS: "app-dead"}))
        for name, value in ((share.DEAD_LETTERS, "payroll"), (share.COPIED_TOPIC, "payroll"), (share.COPIES, "true")):
            self.assertIn(share.configure(narrow, "jobs", {name: value}), REFUSALS)
        self.assertEqual(0, share.configure(narrow, "jobs", {share.COPIED_TOPIC: "app-log"}))
        # The narrow token must not redirect the copies that a wider one has chosen.
        for copies in ({share.COPIES: "true"}, {share.COPIES: None, share.COPIED_TOPIC: "payroll"}):
            self.assertEqual(0, share.configure(wide, "jobs", copies))
            for topic in ("app-other", None):
                self.assertIn(share.configure(narrow, "jobs", {share.DEAD_LETTERS: topic}), REFUSALS)
        self.assertEqual(0, share.configure(narrow, "jobs", share.EARLIEST))
        settings = [{"name": share.DEAD_LETTERS, "value": "app-other"},
                    {"name": share.COPIED_TOPIC, "value": "payroll"}]
        self.assertTrue(REFUSALS & errors_in(
            narrow.ask(ALTER_CONFIGS, 2, resources=[{"type": share.GROUP, "name": "jobs", "settings": settings}])))
        configs = share.group_configs(wide, "jobs")
        self.assertEqual(["app-dead", "false"], [configs[share.DEAD_LETTERS], configs[share.COPIES]])

    def test_are_those_of_the_table(self) -> None:
        with self.subTest("the table has every call of the node"):
            self.assertEqual(set(), set(self.steps()) - NO_CALLS - {call.split("`")[1] for _, _, call in rows()})
        self.try_every_row()
        with self.subTest("a member is served what no token allows"):
            at_learner = http.client.HTTPSConnection(self.learner.address, timeout=60, context=self.tls)
            self.addCleanup(at_learner.close)
            self.call(Http("PUT", "/v1/kv/app/other"), at_learner)
            self.call(Http("PUT", f"/v1/session/renew/{self.cases.session}"), at_learner)
            self.open_transaction("app-open", "app-log")
            self.call(Http("DELETE", "/v1/transactions/app-open"), at_learner)
            self.call(TAKE_JOB, at_learner)
            # The step of a packet begins only when the packet has been let in.
            steps = self.steps()
            of_members = [call.strip("`") for _, need, call in rows() if need == "the secret"]
            self.assertEqual([], [name for name in of_members if not steps[name]])
