"""A secured cluster says who has changed a topic or a group, and whom it has refused (docs/security.md)."""
import contextlib
import http.client
import json
import os
import posixpath
import re
import ssl
from typing import Any
from unittest import mock

import small_grpc
import small_kafka_admin as admin
import small_kafka_groups as groups
from case import SharedClusterTest
from closed import Access
from full_store import b64
from harness import packets
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from rights_cases import PUT
from small_kafka import FETCH, METADATA, Connection
from small_kafka_transactions import Transactor


class SecuredCluster(SharedClusterTest):
    size = 2
    access: Access

    @classmethod
    def start_nodes(cls) -> None:
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        super().start_nodes()

    def setUp(self) -> None:
        super().setUp()
        self.tls = ssl.create_default_context(cafile=self.access.authority)

    def call(self, token: str, method: str, path: str, body: Any = None, status: int = 200) -> Any:
        address = self.followers[0].address
        with contextlib.closing(http.client.HTTPSConnection(address, timeout=60, context=self.tls)) as connection:
            target = posixpath.normpath(f"/v1/{path}")
            connection.request(method, target, body and json.dumps(body), {"Authorization": f"Bearer {token}"})
            response = connection.getresponse()
            text = response.read()
        self.assertEqual(status, response.status, text)
        return json.loads(text) if text.startswith((b"{", b"[")) else text.decode()


class Audit(SecuredCluster):
    def assert_logged(self, node: Node, name: str, protocol: str, *wanted: str) -> None:
        until(lambda: wanted[-1] in node.said(), "the last line is logged")
        self.assertEqual(list(wanted), re.findall(rf"audit: {name} at 127.0.0.1\S* \({protocol}\) (.*)", node.said()))

    def test_a_team_manages_its_topics_by_http_and_each_change_is_logged_once(self) -> None:
        team = self.access.token("team", "manage=web", "append=web", "read-topic=web", "put=web/")
        self.assertEqual({"name": "team", "monitor": ["web"], "view": ["web"], "group": ["*"], "read": ["web"],
                          "append": ["web*"], "manage": ["web*"], "get": ["web/"], "put": ["web/"], "services": False,
                          "service_names": [], "backup": False, "operate": False},
                         self.call(team, "GET", "token"))
        self.call(team, "POST", "topics/web/messages", "a")
        self.call(team, "GET", "topics/web-payroll/messages", status=403)
        self.call(team, "DELETE", "topics/other", status=403)
        self.call(team, "PUT", "topics/web", {"retention": "1h", "retention_bytes": 1000})
        for body in ({"offset": 1}, {"shift": -1, "dry_run": True}, {"offset": 0, "back": True}, {"shift": 1}):
            self.call(team, "PUT", "groups/a%0Ab/web", body)
        until(lambda: re.search(rb"(?s)1 message in 2 topics \(web: 1, messages: 0\).* ok\n",
                                self.cluster.ctl("status").stdout), "the status shows the topics and the disk")
        self.call(team, "DELETE", "groups/a%0Ab")
        self.call(team, "DELETE", "groups/a%0Ab", status=404)
        self.call(team, "DELETE", "topics/web")
        self.assert_logged(self.followers[0], "team", "HTTP", "created the topic web automatically",
                           "was refused GET /v1/topics/web-payroll/messages: the token of team lacks view=web-payroll",
                           "was refused DELETE /v1/topics/other: the token of team lacks manage=other",
                           "changed the topic web: retention.ms=3600000 retention.bytes=1000",
                           r"set offsets of the group a\nb: web/0 from 1 to 0",
                           r"set offsets of the group a\nb: web/0 from 0 to 1",
                           r"deleted the group a\nb", "deleted the topic web")
        self.assertNotRegex(self.leader.said(), "audit: .* web")

    def test_changes_by_kafka_and_packets_are_logged_but_no_stream_of_commits(self) -> None:
        token = self.access.token("tool", "manage-topic=jobs", "append-topic=jobs", "read-topic=jobs")
        kafka = self.enterContext(admin.logged_in(self.leader.port, self.tls, token))
        kafka.ask(admin.CREATE_TOPICS, 7, topics=[{"name": "jobs", "parts": 1}])
        self.call(token, "POST", "topics/jobs/messages", "a")
        for offset in (1, 2, 3, 0):
            self.assertEqual(0, groups.commit(kafka, "g", "jobs", offset))
        kafka.ask(groups.OFFSET_DELETE, 0, group="g", topics=[{"name": "jobs", "parts": [{"index": 0}]}])
        kafka.ask(groups.DELETE_GROUPS, 2, groups=["g"])
        kafka.ask(admin.DELETE_RECORDS, 2, topics=[{"name": "jobs", "parts": [{"index": 0, "before": 1}]}])
        self.leader.ask({"type": "change-log", "action": "set", "log": "jobs", "parts": 2, "forwarded": True})
        kafka.ask(admin.DELETE_TOPICS, 5, names=["jobs"])
        self.assert_logged(self.leader, "test", "native", "changed the topic jobs: partitions=2")
        self.assert_logged(self.leader, "tool", "Kafka", "created the topic jobs: partitions=1",
                           "set offsets of the group g: jobs/0 to 1", "set offsets of the group g: jobs/0 from 3 to 0",
                           "deleted offsets of the group g: jobs/0", "deleted the group g",
                           "trimmed the topic jobs: partition 0 before 1", "deleted the topic jobs")

    def etcd(self, token: str, path: str, status: int = 200, **fields: Any) -> Any:
        return self.call(token, "POST", f"../v3/{path}", fields, status)

    def test_changes_of_keys_are_logged_without_values_and_locks_are_not(self) -> None:
        token, node = self.access.token("keys", "put=k/"), self.followers[0]
        session = self.call(token, "PUT", "session/create")["ID"]
        for target in (f"k/lock?acquire={session}", f"k/lock?release={session}", "k/a", "k/a?cas=1"):
            self.call(token, "PUT", f"kv/{target}", "confidential")
        self.call(token, "PUT", f"session/renew/{session}")
        self.call(token, "PUT", "txn", [{"KV": {"Verb": verb, "Key": "k/b"}} for verb in ("set", "delete-tree")])
        self.call(token, "PUT", "kv/other?flags=7", "confidential", 403)
        self.assert_logged(node, "keys", "Consul", "put the key k/a", "put the key k/b, deleted the keys under k/b",
                           "was refused PUT /v1/kv/other: the token of keys lacks put=other")
        lease = self.etcd(token, "lease/grant", TTL=600)["ID"]
        self.etcd(token, "lock/unlock", key=self.etcd(token, "lock/lock", name=b64(b"k/l"), lease=lease)["key"])
        self.etcd(token, "kv/txn", compare=[{"key": b64(b"k/a"), "target": "VERSION", "version": 0}],
                  success=[{"request_put": {"key": b64(b"k/then")}}], failure=[{"request_put": {"key": b64(b"k/\n")}}])
        self.etcd(token, "lock/unlock", key=b64(b"k/a"))
        self.etcd(token, "kv/compaction", 403, revision=1)
        self.etcd(token, "kv/range", 403, key=b64(b"other"))
        self.assert_logged(node, "keys", "etcd", r"put the key k/\n", "deleted the key k/a",
                           "was refused KV/Compact: the token of keys lacks the permission operate",
                           "was refused KV/Range: the token of keys lacks get=other")
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: self.access.token("keys", "put=app/")}):
            self.leader.ask({"type": "run", "caller": 1, "sequence": 1, "count": 1}, PUT)
            self.leader.ask({"type": "snapshot"})
        self.assert_logged(self.leader, "keys", "native", "put the key app/run",
                           "was refused a request: the token of keys lacks the permission operate")
        self.assertNotIn("confidential", node.said())

    def test_changes_of_services_are_logged_and_reports_are_not(self) -> None:
        token, node = self.access.token("shop", "services=shop-"), self.followers[0]
        for port in (80, 80, 81):
            self.call(token, "PUT", "agent/service/register",
                      {"Name": "shop-web", "Port": port, "Check": {"CheckID": "alive", "TTL": "1h"}})
            self.call(token, "PUT", "agent/check/pass/alive")
        self.call(token, "PUT", "agent/service/deregister/shop-web")
        self.call(token, "PUT", "agent/service/register", {"Name": "mail"}, 403)
        self.assert_logged(node, "shop", "Consul", *(f"{verb} the service shop-web at node-{node.id}"
                                                     for verb in ("registered", "changed", "deregistered")),
                           "was refused PUT /v1/agent/service/register: the token of shop lacks services=mail")

    def test_automatic_creation_and_kafkas_refusals_are_logged_once(self) -> None:
        token = self.access.token("auto", "append=auto", "view=auto-kafka")
        kafka = self.enterContext(admin.logged_in(self.leader.port, self.tls, token))
        for _ in range(2):
            kafka.ask(METADATA, 12, topics=[{"name": "auto-kafka"}], may_make=True)
        groups.commit(kafka, "billing", "auto-kafka", 0)
        kafka.ask(FETCH, 11, topics=[{"name": name, "parts": [{"index": 9}]} for name in ("auto-kafka", "messages")])
        self.assert_logged(self.leader, "auto", "Kafka", "created the topic auto-kafka automatically",
                           "was refused OffsetCommit: the token of auto lacks group=billing",
                           "was refused Fetch: the token of auto lacks view=messages")
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: token}):
            connection = self.enterContext(packets.Connection(self.leader.address))
        for _ in range(20):
            connection.send({"type": "append-to", "log": "auto-native", "message": "a"})
        self.assertEqual({"appended"}, {connection.receive()["type"] for _ in range(20)})
        self.assert_logged(self.leader, "auto", "native", "created the topic auto-native automatically")

    def test_status_lists_the_refused_clients(self) -> None:
        node = self.followers[0]
        for tls in (None, None, self.tls):
            with Connection(node.port, tls=tls) as kafka, self.assertRaises(ConnectionError):
                kafka.ask(METADATA, 12, topics=None)
        self.assertEqual(403, curl(node, "/v1/topics").status)
        login_page = http.client.HTTPSConnection("127.0.0.1", node.port, context=self.tls)
        self.addCleanup(login_page.close)
        login_page.request("GET", "/v1/status", headers={"Sec-Fetch-Site": "same-origin"})
        self.assertEqual(401, login_page.getresponse().status)
        self.call("wrong", "GET", "topics", status=401)
        self.tls.set_alpn_protocols(["h2"])
        with small_grpc.Call(node.address, "/etcdserverpb.KV/Range", self.tls, "") as call:
            call.send(b"", is_last=True)
            self.assertEqual([], list(call.answers()))
        status = self.cluster.ctl("status", at=node).stdout.decode()
        for client in ("(Kafka client test) without TLS: 2 times", "(Kafka client test) without a valid token: once",
                       "(HTTP) without TLS", "(HTTP) without a valid token: once", "(gRPC) without a valid token"):
            self.assertIn(f"127.0.0.1 {client}", status)
        until(lambda: "refused 127.0.0.1 (gRPC)" in node.said(), "the last refusal is logged")
        self.assertEqual(1, node.said().count("(Kafka client test) without TLS"))

    def test_tokens_shows_a_revoked_name(self) -> None:
        self.call(self.access.token("former"), "GET", "token")
        self.assertEqual(0, self.cluster.ctl("revoke", "former", "--yes").returncode)
        until(lambda: re.search(rb"former +revoked ", self.cluster.ctl("tokens").stdout), "the name is marked")


class TeamsOfASecuredCluster(SecuredCluster):
    def test_a_compacted_topic_is_restored_with_its_policy(self) -> None:
        """The restore once sent the policy in a packet, which only members may do."""
        owner = self.access.token("owner", "all")
        self.call(owner, "PUT", "topics/users", {"cleanup": "compact", "keep_tombstones_ms": 5})
        folder = self.cluster.directory / "backup"
        for words in (("backup", folder), ("restore", folder, "--topic", "users", "--as", "copy")):
            done = self.cluster.ctl(*words)
            self.assertEqual(0, done.returncode, done.stderr)
        copy = self.call(owner, "GET", "topics/copy")
        self.assertEqual(("compact", 5), (copy["cleanup"], copy["keep_tombstones_ms"]))

    def test_a_team_cannot_replace_or_hide_the_services_of_another(self) -> None:
        shop, mail = (self.access.token(team, f"services={team}-") for team in ("shop", "mail"))
        self.call(mail, "PUT", "agent/service/register", {"Name": "mail-web", "ID": "web"})
        self.call(shop, "PUT", "agent/service/register", {"Name": "shop-web", "ID": "web"}, 403)
        node = {"Node": "rds", "Address": "192.0.2.7"}
        # The removal of a node takes several transactions, and the foreign service comes last.
        for token, name in [(mail, "mail-db"), *((shop, f"shop-{number}") for number in range(20))]:
            self.call(token, "PUT", "catalog/register", node | {"Service": {"Service": name, "ID": name[::-1]}})
        before = [self.call(mail, "GET", path) for path in ("catalog/node/rds", "health/node/rds")]
        for change in ({"Address": "192.0.2.8"}, {"Check": {"Name": "down", "Status": "critical"}},
                       {"Service": {"Service": "shop-db", "ID": "bd-liam"}},
                       {"Check": {"Name": "down", "ServiceID": "bd-liam"}}):
            self.call(shop, "PUT", "catalog/register", node | change, 403)
        self.call(shop, "PUT", "catalog/deregister", node, 403)
        self.assertEqual(before, [self.call(mail, "GET", path) for path in ("catalog/node/rds", "health/node/rds")])
        self.call(mail, "PUT", "catalog/deregister", node | {"ServiceID": "bd-liam"})
        self.call(shop, "PUT", "catalog/deregister", node)

    def test_a_transaction_stages_no_offset_in_the_group_of_another_team(self) -> None:
        owner = self.access.token("owner", "all")
        for topic in ("ours", "theirs"):
            self.call(owner, "PUT", f"topics/{topic}", {"partitions": 1})
            self.call(owner, "PUT", f"groups/{topic}/{topic}", {"offset": 0})
        with admin.logged_in(self.leader.port, self.tls, self.access.token("we", "read=ours", "append=ours")) as kafka:
            producer = Transactor(kafka, "ours-1")
            group_authorization_failed = 30
            self.assertEqual([0, group_authorization_failed],
                             [producer.stage(group, "ours", 0) for group in ("ours", "theirs")])
        self.assertIn("open transaction", self.call(owner, "PUT", "groups/ours/ours", {"offset": 0}, 409)["message"])
