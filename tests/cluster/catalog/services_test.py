"""Services that are found by their health, whichever member has taken, checked or lost them."""
import http.client
import http.server
import json
import os
import threading
from unittest import mock

from case import ClusterTest, SharedClusterTest
from closed import Access
from harness.curl import curl
from harness.waiting import until


class Answer(http.server.BaseHTTPRequestHandler):
    """A service that says what its class tells it to say."""
    status = 200

    def do_GET(self):
        self.send_response(self.status)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"ok")

    def log_message(self, *_):
        pass


class Services(ClusterTest):
    def setUp(self):
        super().setUp()
        for _ in range(3):
            self.cluster.add_node()
        self.cluster.wait_until_whole(3)
        self.handler = type("OwnAnswer", (Answer,), {})
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self.handler)
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.port = self.server.server_address[1]

    def call(self, node, path, body=None):
        how = ["-X", "PUT", "--data", json.dumps(body)] if body is not None else []
        answer = curl(node, path, *how)
        self.assertEqual(200, answer.status, answer.body)
        return json.loads(answer.body) if answer.body else None

    def passing(self, node, name):
        return [entry["Service"]["ID"] for entry in self.call(node, f"/v1/health/service/{name}?passing")]

    def test_are_checked_and_outlive_their_member(self):
        leader = self.cluster.wait_for_leader()
        owner = next(node for node in self.cluster.nodes if node is not leader)
        other = next(node for node in self.cluster.nodes if node not in (leader, owner))
        check = {"HTTP": f"http://127.0.0.1:{self.port}/health", "Interval": "1s"}
        self.call(owner, "/v1/agent/service/register", {"Name": "web", "Port": self.port, "Check": check})
        until(lambda: self.passing(other, "web") == ["web"], "the service passes")
        self.handler.status = 500
        until(lambda: self.passing(other, "web") == [], "the service fails")
        found = self.call(other, "/v1/health/checks/web")
        self.assertIn("500 Internal Server Error Output: ok", found[0]["Output"])
        shown = self.cluster.ctl("services", "--clusterip", other.address).stdout.decode()
        self.assertRegex(shown, rf"web +web +127.0.0.1:{self.port} +critical +HTTP GET .*500 Internal")
        owner.kill()  # the leader looks after the service from now on
        self.handler.status = 200
        until(lambda: self.passing(other, "web") == ["web"], "the service passes again")

    def test_without_a_check_fail_and_go_with_their_member(self):
        leader = self.cluster.wait_for_leader()
        owner, other = (node for node in self.cluster.nodes if node is not leader)
        self.call(owner, "/v1/agent/service/register", {"Name": "web", "Port": 80})
        session = self.call(owner, "/v1/session/create", {})["ID"]
        member = self.call(owner, "/v1/status")["id"]
        index = curl(other, "/v1/health/service/web").headers["x-consul-index"]
        owner.kill()
        self.assertEqual([], self.call(other, f"/v1/health/service/web?passing&index={index}"))
        self.assertEqual(1, len(self.call(other, f"/v1/session/info/{session}")), "the member may still come back")
        self.assertEqual(0, self.cluster.ctl("remove", str(member), at=leader).returncode)
        until(lambda: self.call(other, "/v1/catalog/service/web") == [], "the service has gone with its member")
        until(lambda: self.call(other, "/v1/session/list") == [], "the session has gone with its member")

    def test_a_watch_of_the_nodes_wakes_when_a_member_is_removed(self):
        leader = self.cluster.wait_for_leader()
        removed, other = (node for node in self.cluster.nodes if node is not leader)
        index = curl(other, "/v1/catalog/nodes").headers["x-consul-index"]
        watch = http.client.HTTPConnection(other.address, timeout=60)
        self.addCleanup(watch.close)
        watch.request("GET", f"/v1/catalog/nodes?index={index}")
        self.assertEqual(0, self.cluster.ctl("remove", str(removed.id), at=leader).returncode)
        response = watch.getresponse()
        self.assertEqual(2, len(json.load(response)))
        self.assertGreater(int(response.headers["x-consul-index"]), int(index))

    def test_an_agent_tells_nomad_its_version_and_dns_port(self):
        leader = self.cluster.wait_for_leader()
        agent = self.call(leader, "/v1/agent/self")
        self.assertEqual("1.15.0:bellwether", agent["Member"]["Tags"]["build"])
        self.assertEqual(("true", leader.port), (agent["Stats"]["consul"]["leader"], agent["DebugConfig"]["DNSPort"]))

    def test_of_an_external_node_are_left_alone_by_bellwetherctl(self):
        external = {"Node": "rds", "Address": "192.0.2.7", "Service": {"Service": "db"}}
        self.call(self.cluster.nodes[0], "/v1/catalog/register", external)
        self.assertIn(b"db is an external service", self.cluster.ctl("deregister", "db", "--force").stderr)

    def test_are_registered_by_bellwetherctl_with_each_kind_of_check(self):
        first, second, _ = self.cluster.nodes
        address = f"127.0.0.1:{self.port}"
        done = self.cluster.ctl("register", "--tag", "v2", "web", "--id", "web/1 +", "--address", "localhost",
                                "--port", "80", "--tag", "a,b", "--meta", "rack=a=1",
                                "--http", f"http://{address}/health", "--tcp", address, "--interval", "1s",
                                "--check-timeout", "20s", "--ttl", "1h", "--deregister-after", "1h", at=first)
        self.assertEqual(b"web/1 + at localhost:80 (member 1) is registered\n", done.stdout, done.stderr)
        until(lambda: self.passing(second, "web") == ["web/1 +"], "all checks pass")
        service = self.call(second, "/v1/health/service/web")[0]["Service"]
        self.assertEqual((["v2", "a,b"], {"rack": "a=1"}), (service["Tags"], service["Meta"]))
        checks = self.call(second, "/v1/health/checks/web")
        self.assertEqual(["http", "tcp", "ttl"], sorted(check["Type"] for check in checks))
        self.assertEqual(0, self.cluster.ctl("deregister", "web/1 +", at=first).returncode)
        self.assertEqual([], self.call(second, "/v1/health/service/web"))

    def test_report_by_any_member_and_fail_when_they_stop(self):
        first, second, third = self.cluster.nodes
        self.call(first, "/v1/agent/service/register", {"Name": "job", "Check": {"TTL": "5s", "Status": "passing"}})
        self.assertEqual(["job"], self.passing(third, "job"))
        self.call(second, "/v1/agent/check/pass/service:job", "")
        until(lambda: self.passing(third, "job") == [], "nobody reports any more")


class ServicesByCommand(SharedClusterTest):
    """What bellwetherctl register and deregister say, at a closed cluster."""
    size = 2

    @classmethod
    def start_nodes(cls):
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        super().start_nodes()

    def said(self, command, *more, status=0, at=None):
        done = self.cluster.ctl(*command.split(), *more, at=at)
        self.assertEqual(status, done.returncode, done.stderr)
        return (done.stdout + done.stderr).decode()

    def test_need_the_right_services(self):
        with mock.patch.dict(os.environ):
            del os.environ["BELLWETHER_SECRET"]
            good, bad = self.access.token_file("api", "services"), self.access.token_file("reader", "read")
            for command in ("register", "deregister"):
                self.assertIn("the token of reader lacks services", self.said(f"{command} api --token", bad, status=1))
                self.assertIn(f"is {command}ed", self.said(f"{command} api --token", good))

    def test_report_on_a_ttl_check_with_each_call(self):
        for flags, health in (("--ttl 1h", "passing"), ("--ttl 1h --status warning", "warning"), ("", "passing")):
            self.said(f"register job {flags}")
            self.assertIn(health, self.said("services job"))

    def test_replace_an_instance_at_another_address_only_by_its_id(self):
        for flags in ("--port 1", "--port 1 --tag new", "--port 1 --address 127.0.0.1", "--port 1"):
            self.assertNotIn("in place", self.said(f"register db {flags}"))
        for flags in ("--port 2", "--port 1 --address 127.0.0.2", ""):
            self.assertIn("db at 127.0.0.1:1 (member 1) has its id", self.said(f"register db {flags}", status=1))
        self.assertIn("in place of the instance at 127.0.0.1:1", self.said("register db --id db --port 2"))

    def test_of_another_member_are_removed_only_by_force(self):
        self.said("register web --port 1")
        self.said("register web --port 2", at=self.cluster.nodes[1])
        self.assertIn("127.0.0.1:1 (member 1) is deregistered", self.said("deregister web"))
        self.assertIn("web at 127.0.0.1:2 (member 2)", self.said("deregister web", status=1))
        self.said("deregister web --force")
        self.assertIn("there was no service web", self.said("deregister web"))

    def test_are_not_registered_with_a_mistake(self):
        self.assertIn("need a check", self.said("register slip --interval 5s", status=2))
        self.assertIn("--port", self.said("register slip --address localhost:80", status=2))
        self.assertIn("NAME=VALUE", self.said("register slip --meta rack", status=2))
        self.said("register slip --id", "", status=2)
        self.assertIn("https", self.said("register slip --http ftp://127.0.0.1/", status=1).lower())
        self.said("services slip", status=1)
