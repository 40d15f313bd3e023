"""A secured cluster says who has changed a topic or a group, and whom it has refused (docs/security.md)."""
import contextlib
import http.client
import json
import re
import ssl
from typing import Any

import small_grpc
import small_kafka_admin as admin
import small_kafka_groups as groups
from case import SharedClusterTest
from closed import Access
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from small_kafka import METADATA, Connection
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
            connection.request(method, f"/v1/{path}", body and json.dumps(body), {"Authorization": f"Bearer {token}"})
            response = connection.getresponse()
            text = response.read()
        self.assertEqual(status, response.status, text)
        return json.loads(text)


class Audit(SecuredCluster):
    def assert_logged(self, node: Node, name: str, protocol: str, *wanted: str) -> None:
        until(lambda: wanted[-1] in node.said(), "the last line is logged")
        self.assertEqual(list(wanted), re.findall(rf"audit: {name} at 127.0.0.1\S* \({protocol}\) (.*)", node.said()))

    def test_a_team_manages_its_topics_by_http_and_each_change_is_logged_once(self) -> None:
        team = self.access.token("team", "manage=web", "append=web", "read-topic=web", "put=web/")
        self.assertEqual({"name": "team", "read": ["web"], "append": ["web*"], "manage": ["web*"], "get": ["web/"],
                          "put": ["web/"], "services": False, "backup": False, "operate": False},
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
        self.assert_logged(self.followers[0], "team", "HTTP",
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
