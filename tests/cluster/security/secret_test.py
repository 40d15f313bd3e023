"""A cluster that one file closes to strangers, and opens to programs with a token (docs/security.md)."""
import datetime
import functools
import glob
import json
import os
import pathlib
import re
import socket
import ssl
import subprocess
import time
import unittest
from unittest import mock

from case import SANITIZED, ClusterTest, SharedClusterTest, programs, thorough
from clock import JumpingClock
from closed import Access, ctl
from preload import preloaded
from harness import packets, processes
from harness.cluster import Cluster
from harness.curl import Reply
from harness.waiting import until
from small_kafka import Connection
from small_kafka_admin import log_in, logged_in

import dashboard_test
import killing_test
import syslog_test

SECRETS = re.compile(r"bw[st]1_[a-z2-7]{8,}")


def environment_without_login():
    return {name: value for name, value in os.environ.items() if not name.startswith("BELLWETHER_")}


def with_tls(node):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context.wrap_socket(socket.create_connection(("127.0.0.1", node.port), timeout=30))


def said_to(connection, text):
    """What comes back until the node closes."""
    connection.sendall(text)
    answer = b""
    try:
        while piece := connection.recv(65536):
            answer += piece
    except OSError:
        pass
    return answer


class ClosedCluster(SharedClusterTest):
    @classmethod
    def setUpClass(cls):
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        super().setUpClass()

    def curl(self, path, *flags, stdin=None, scheme="https"):
        command = "curl", "--silent", "--show-error", "--include", "--max-time", "30"
        done = subprocess.run([*command, "--cacert", self.access.authority, *flags,
                               f"{scheme}://{self.leader.address}{path}"],
                              input=stdin, capture_output=True, timeout=60, check=True)
        return Reply(done.stdout)

    def program(self, name, *flags, stdin=""):
        return subprocess.run([self.cluster.program(name), *flags], input=stdin, capture_output=True, text=True,
                              timeout=60, env=environment_without_login())

    def test_answers_strangers_only_whether_it_is_well(self):
        for scheme in ("http", "https"):
            self.assertEqual((200, b"ok\n"), (self.curl("/healthz", scheme=scheme).status,
                                              self.curl("/healthz", scheme=scheme).body))
            self.assertEqual(200, self.curl("/readyz", scheme=scheme).status)
            wanted = 403 if scheme == "http" else 401
            for path in ("/readyz?verbose", "/v1/status", "/v1/messages", "/metrics", "/v1/openapi.json", "/nothing"):
                self.assertEqual(wanted, self.curl(path, scheme=scheme).status, path)
            self.assertEqual(wanted, self.curl("/v1/messages", "--data-binary", "x", scheme=scheme).status)
            self.assertEqual(403, self.curl("/v1/kv/app?raw", scheme=scheme).status)
        self.assertEqual("Bearer", self.curl("/v1/status").headers["www-authenticate"])
        self.assertEqual(b"Permission denied", self.curl("/v1/kv/app").body)
        for packet in (b'{"type":"status"}\n', b'{"type":"append","message":"x"}\n'):
            plain = socket.create_connection(("127.0.0.1", self.leader.port), timeout=30)
            self.assertEqual("refused", json.loads(said_to(plain, packet))["code"])
            self.assertEqual("refused", json.loads(said_to(with_tls(self.leader), packet))["code"])
        self.assertEqual(b"", said_to(with_tls(self.leader), b"<13>Dec 18 10:00:01 host app: from a stranger\n"))
        self.assertEqual([], packets.tail(self.leader.address, self.begin))

    def test_takes_a_stranger_s_body_for_nothing(self):
        """It is refused by its head: eight MiB are never read."""
        connection = with_tls(self.leader)
        answer = said_to(connection, b"POST /v1/messages HTTP/1.1\r\nHost: x\r\nContent-Length: 8000000\r\n\r\n0123")
        self.assertIn(b" 401 ", answer)

    def test_serves_our_programs_with_a_token_or_the_secret(self):
        for login in (("--token", self.access.token_file("billing", "all")), ("--secret", self.access.secret)):
            produced = self.program("bellwether-producer", "--stdin", "--clusterip", self.followers[0].address, *login,
                                    stdin="one\n")
            self.assertEqual(0, produced.returncode, produced.stderr)
            status = self.program("bellwetherctl", "status", "--clusterip", self.leader.address, *login)
            self.assertEqual(0, status.returncode, status.stderr)
            put = self.program("bellwetherctl", "put", "color", "blue", "--clusterip", self.leader.address, *login)
            self.assertEqual(0, put.returncode, put.stderr)
        self.assertEqual([b"one", b"one"], packets.tail(self.leader.address, self.begin))

    def test_tells_whose_tokens_are_in_use(self):
        billing = self.access.token_file("billing", "append", "put=billing/", "until=2099-06-30")
        at = "--clusterip", self.followers[0].address
        self.assertEqual(0, self.program("bellwetherctl", "status", *at, "--token", billing).returncode)
        listed = self.program("bellwetherctl", "tokens", *at, "--secret", self.access.secret)
        self.assertRegex(listed.stdout, rf"billing +2099-06-30.* {self.followers[0].id}\b", listed.stderr)
        self.assertRegex(listed.stdout, r"billing .* append put=billing/ until=2099-06-30\b")
        self.assertEqual("the token of billing: append put=billing/ until=2099-06-30\n",
                         self.program("bellwetherctl", "tokens", billing).stdout)
        refused = self.program("bellwetherctl", "tokens", *at, "--token", billing)
        self.assertIn("the token of billing lacks the permission operate", refused.stderr)

    def test_tells_the_rights_of_each_token_of_one_name(self):
        at = "--clusterip", self.leader.address
        for rights, command in (((), ("status",)), (("put=shop/",), ("put", "shop/open", "yes"))):
            used = self.program("bellwetherctl", *command, *at, "--token", self.access.token_file("shop", *rights))
            self.assertEqual(0, used.returncode, used.stderr)
        tokens = "bellwetherctl", "tokens", *at, "--secret", self.access.secret
        self.assertRegex(self.program(*tokens).stdout, r"shop +no end .* status and metrics only; put=shop/\n")
        self.assertIn('"name":"shop","rights":["","put=shop/"]', self.program(*tokens, "--json").stdout)

    def test_tells_our_programs_what_is_missing(self):
        bare = self.program("bellwetherctl", "status", "--clusterip", self.leader.address)
        self.assertIn("--token", bare.stderr)
        other = Access(self.addCleanup)
        wrong = self.program("bellwetherctl", "status", "--clusterip", self.leader.address, "--token",
                             other.token_file("x", "all"))
        self.assertEqual(1, wrong.returncode)
        self.assertRegex(wrong.stderr, "another cluster.*[0-9a-f]{32}.*[0-9a-f]{32}")

    def test_takes_a_token_in_each_way_that_clients_send_it(self):
        token = self.access.token("app", "all")
        for sent in (f'oauth2-bearer="{token}"', f'user="anybody:{token}"', f'header="X-Consul-Token: {token}"'):
            self.assertEqual(200, self.curl("/v1/status", "--config", "-", stdin=sent.encode()).status, sent)
        self.assertEqual(200, self.curl(f"/v1/kv/color?token={token}", "--request", "PUT", "--data", "blue").status)
        self.assertEqual(401, self.curl(f"/v1/status?token={token}").status)
        changed = token[:-1] + ("a" if token[-1] != "a" else "b")
        refused = self.curl("/v1/status", "--config", "-", stdin=f'oauth2-bearer="{changed}"'.encode())
        self.assertEqual(401, refused.status)
        self.assertNotIn(changed[5:], refused.body.decode())

    def test_warns_of_a_token_that_anybody_could_read(self):
        token = self.access.token("careless", "all")
        exposed = self.curl("/v1/status", "--config", "-", stdin=f'oauth2-bearer="{token}"'.encode(), scheme="http")
        self.assertEqual(403, exposed.status)
        until(lambda: "on a connection without TLS" in self.leader.said(), "the log warns")

    def test_is_joined_only_with_the_same_secret(self):
        elsewhere = Cluster(programs())
        self.addCleanup(elsewhere.close)
        for secret, words in ((Access(self.addCleanup).secret, "needs the same --secret file: copy it"),
                              (None, "requires TLS and authentication.*--secret FILE to a node")):
            node = elsewhere.new_node()
            node.environment = {"BELLWETHER_SECRET": str(secret)} if secret else {}
            with mock.patch.dict(os.environ):
                os.environ.pop("BELLWETHER_SECRET")
                node.start("--clusterip", self.leader.address, "--join-timeout", "1")
            self.assertNotEqual(0, node.wait_for_exit())
            self.assertRegex(node.said(), words)
            self.assertNotIn("bellwetherctl secret", node.said())  # which would make another secret


class ClosedNodes(ClusterTest):
    def setUp(self):
        super().setUp()
        Access(self.addCleanup).use(self.addCleanup)

    def test_whose_clocks_are_forty_years_apart_find_each_other(self):
        if not self.cluster.program(JumpingClock.LIBRARY).exists():
            self.skipTest("no such library beside a sanitizer")
        self.cluster.add_node()
        node = self.cluster.new_node()
        clock = JumpingClock(node)
        clock.set(40 * 365 * 24 * 3600)
        node.environment = {**preloaded(node, JumpingClock.LIBRARY), **clock.environment}
        node.start("--clusterip", self.cluster.nodes[0].address)
        until(lambda: self.cluster.is_voter(node), "it votes")

    def test_take_no_tls_that_is_weak(self):
        node = self.cluster.add_node()
        strong = "-tls1_2", "-cipher", "ECDHE-ECDSA-AES128-GCM-SHA256"
        weak = (("-tls1_1", "-cipher", "ALL:@SECLEVEL=0"), ("-tls1_2", "-cipher", "ECDHE-ECDSA-AES128-SHA256"),
                (*strong, "-alpn", "bellwether/1"))
        for flags, is_taken in ((strong, True), *((each, False) for each in weak)):
            done = subprocess.run(["openssl", "s_client", "-connect", node.address, *flags], input=b"",
                                  capture_output=True, timeout=60)
            self.assertEqual(is_taken, b"Cipher is ECDHE" in done.stdout, (flags, done.stderr))


class Secret(ClusterTest):
    def start_with(self, *flags, **environment):
        return subprocess.run([self.cluster.program("bellwether-node"), "--myport", "1", *flags], capture_output=True,
                              text=True, timeout=60, env={**environment_without_login(), **environment},
                              cwd=self.cluster.directory)

    def test_that_cannot_be_read_keeps_a_node_from_starting(self):
        access = Access(self.addCleanup)
        half = self.cluster.directory / "half"
        half.write_text(access.secret.read_text()[:30])
        line = access.secret.read_text().strip()
        for flags, environment, words in (
                (("--secret", "/nowhere/cluster.secret"), {}, "/nowhere/cluster.secret cannot be read"),
                (("--secret", half), {}, "half line 1 is an incomplete secret"),
                (("--secret", line), {}, "this is a secret itself"),
                (("--secret", ""), {}, "no file is named"),
                ((), {"BELLWETHER_SECRET": ""}, "no file is named"),
                (("--secret", line, "--secret", half), {}, "given twice")):
            done = self.start_with(*flags, **environment)
            self.assertEqual(2, done.returncode, done.stderr)
            self.assertIn(words, done.stderr)
            self.assertEqual([], SECRETS.findall(done.stderr))

    def test_that_everybody_can_read_causes_a_warning(self):
        access = Access(self.addCleanup)
        access.secret.chmod(0o644)
        access.use(self.addCleanup)
        node = self.cluster.add_node()
        self.assertIn("chmod 600", node.said())


class Token(ClusterTest):
    def setUp(self):
        super().setUp()
        self.access = Access(self.addCleanup)

    def make(self, *words, into=subprocess.PIPE):
        return subprocess.run([self.cluster.program("bellwetherctl"), "token", *words, "--secret", self.access.secret],
                              stdout=into, stderr=subprocess.PIPE, text=True, timeout=60)

    def test_is_not_made_if_nobody_could_use_it(self):
        for words, why in ((("read",), "read is a permission. Who is this token for?"),
                           (("put", "until=2999-06-30"), "put is a permission"),
                           (("web", "read", "until=2020-06-30"), "until= is in the past")):
            done = self.make(*words)
            self.assertEqual((1, ""), (done.returncode, done.stdout))
            self.assertIn(why, done.stderr)

    def test_may_be_named_like_a_right(self):
        for words in (("read", "read"), ("backup", "backup", "until=2999-06-30"), ("put", "get=app/")):
            self.assertEqual(0, self.make(*words).returncode, words)

    def test_in_a_file_is_closed_to_other_users(self):
        for before, after in ((0o644, 0o640), (0o666, 0o660), (0o600, 0o600)):
            path = self.cluster.directory / f"{before}.token"
            with path.open("w") as file:
                path.chmod(before)
                done = self.make("web", "read", into=file)
            self.assertEqual((0, after), (done.returncode, path.stat().st_mode & 0o777))
            self.assertEqual(before != after, "removed other users' access" in done.stderr)
            self.assertTrue(path.read_text())


class ClosedNode(ClusterTest):
    """With what a company has already: its certificate, its syslog senders, its browsers."""

    def setUp(self):
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)

    def own_certificate(self, name):
        """One that nobody knows, in a file for the certificate and one for its key."""
        files = self.access.folder / f"{name}.pem", self.access.folder / f"{name}.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", f"/CN={name}", "-addext", f"subjectAltName=DNS:{name}", "-days", "20",
                        "-out", files[0], "-keyout", files[1]], check=True, capture_output=True, timeout=60)
        return files

    def curl_as(self, host, authority, port, path="/healthz"):
        return subprocess.run(["curl", "--silent", "--max-time", "30", "--cacert", authority, "--resolve",
                               f"{host}:{port}:127.0.0.1", f"https://{host}:{port}{path}"], capture_output=True,
                              text=True, timeout=60)

    def test_shows_the_certificate_of_a_company_under_its_name(self):
        certificate, key = self.own_certificate("bell.example")
        node = self.cluster.add_node("--certificate", certificate, "--certificate", key, "--name", "bell.internal")
        self.assertEqual("ok\n", self.curl_as("bell.example", certificate, node.port).stdout)
        self.assertEqual("ok\n", self.curl_as("bell.internal", self.access.authority, node.port).stdout)
        self.assertEqual("", self.curl_as("wolf.internal", self.access.authority, node.port).stdout)
        self.assertIn("--name wolf.internal adds it", node.said())
        self.assertIn("the certificate of --certificate is valid up to", " ".join(node.status()["changes"]))

    @unittest.skipIf(SANITIZED, "a sanitizer's runtime may stand in for mlock")
    def test_warns_if_its_keys_may_be_swapped_out(self):
        node = self.cluster.new_node()
        without_privilege = ["setpriv", "--bounding-set=-ipc_lock"] if os.geteuid() == 0 else []
        node.entrance = [*without_privilege, "prlimit", "--memlock=65536"]
        node.start("--makeMasterOnError", "--clusterip", node.address)
        until(lambda: self.cluster.is_voter(node), "it runs all the same")
        self.assertIn("keys may be written to swap space", node.said())

    def test_takes_syslog_from_the_hosts_that_it_was_told(self):
        node = self.cluster.add_node("--syslog-from", "127.0.0.0/8")
        for connection in (socket.create_connection(("127.0.0.1", node.port), timeout=30), with_tls(node)):
            connection.sendall(b"<13>Dec 18 10:00:01 host app: hello\n")
            connection.close()
        until(lambda: len(packets.tail(node.address)) == 2, "both lines are stored")
        with socket.create_connection(("127.0.0.1", node.port), timeout=30) as stranger:
            self.assertEqual("refused", json.loads(said_to(stranger, b'{"type":"status"}\n'))["code"])

    def with_certificate(self, node, secret):
        """A connection that shows a certificate which was made with that secret."""
        certificate = self.access.folder / "web1.pem"
        certificate.write_text(ctl("certificate", "web1", "append", "--secret", secret))
        context = ssl.create_default_context(cafile=self.access.authority)
        context.load_cert_chain(certificate)
        return context.wrap_socket(socket.create_connection(("127.0.0.1", node.port), timeout=30),
                                   server_hostname="127.0.0.1")

    def test_takes_syslog_from_whoever_shows_a_certificate(self):
        node = self.cluster.add_node()
        line = b"<13>Dec 18 10:00:01 host app: hello\n"
        self.assertEqual(b"", said_to(self.with_certificate(node, Access(self.addCleanup).secret), line))
        post = b"POST /v1/messages HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Length: 1\r\n\r\nx"
        self.assertIn(b" 401 ", said_to(self.with_certificate(node, self.access.secret), post))
        with self.with_certificate(node, self.access.secret) as connection:
            connection.sendall(line)
            until(lambda: len(packets.tail(node.address)) == 1, "the line is stored")

    @unittest.skipUnless(syslog_test.RSYSLOGD and glob.glob("/usr/lib/*/rsyslog/lmnsd_gtls.so"),
                         "there is no rsyslogd with TLS here: apt-get install rsyslog rsyslog-gnutls")
    def test_takes_the_lines_of_rsyslog(self):
        """With the lines of docs/secure-clients.md in its configuration."""
        node = self.cluster.add_node()
        top = self.access.folder
        (top / "web1.pem").write_text(ctl("certificate", "web1", "append", "--secret", self.access.secret))
        manual = (pathlib.Path(__file__).resolve().parents[3] / "docs" / "secure-clients.md").read_text()
        forward = re.search(r"^ +global\(.*?certvalid\"\)", manual, re.DOTALL | re.MULTILINE)[0]
        for shown, meant in (("/etc/bellwether", top), ("10.0.0.1", "127.0.0.1"), ("8001", node.port)):
            forward = forward.replace(shown, str(meant))
        (top / "in.log").write_text("")
        (top / "rsyslog.conf").write_text(
            f'global(workDirectory="{top}")\nmodule(load="imfile" mode="polling" pollingInterval="1")\n'
            f'input(type="imfile" file="{top}/in.log" tag="app:")\n{forward}\n')
        daemon = processes.start([syslog_test.RSYSLOGD, "-n", "-f", top / "rsyslog.conf", "-i", top / "pid"],
                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(processes.kill, daemon)
        with (top / "in.log").open("a") as source:
            source.write("hello\n")
        until(lambda: b"app: hello" in b"".join(packets.tail(node.address)), "the line is stored")

    def test_is_reached_through_a_proxy_by_programs_of_the_same_user_alone(self):
        node = self.cluster.add_node()
        command = [self.cluster.program("bellwetherctl"), "proxy", "--port", "0", "--clusterip", node.address]
        proxy = processes.start([*command, "--token", self.access.token_file("anna", "all")],
                                stdout=subprocess.PIPE, env=environment_without_login())
        self.addCleanup(processes.kill, proxy)
        address = re.search(rb"http://[\d.:]+", proxy.stdout.readline())[0].decode()
        curl = "curl", "--silent", "--max-time", "30", address
        ask = functools.partial(subprocess.run, capture_output=True, text=True, timeout=60)
        self.assertIn("</html>", ask(curl).stdout)
        self.assertIn('"leader"', ask([*curl[:-1], f"{address}/v1/status"]).stdout)
        ask([*curl[:-1], "-d", "by nobody", f"{address}/v1/messages"])
        self.assertEqual([b"by nobody"], packets.tail(node.address))
        itself = subprocess.run([*command[:2], "--port", "1", "--clusterip", "127.0.0.1:1", "--secret",
                                 self.access.secret], capture_output=True, text=True, timeout=60,
                                env=environment_without_login())
        self.assertIn("the proxy itself would listen at", itself.stderr)
        if os.getuid() == 0:
            self.assertEqual("", ask(curl, user=65534, group=65534, extra_groups=[]).stdout)


class TokenWithAnEnd(ClusterTest):
    def test_ends_what_is_under_way_at_midnight(self):
        if not self.cluster.program(JumpingClock.LIBRARY).exists():
            self.skipTest("no such library beside a sanitizer")
        access = Access(self.addCleanup).use(self.addCleanup)
        node = self.cluster.new_node()
        clock = JumpingClock(node)
        now = datetime.datetime.now(datetime.timezone.utc)
        midnight = now.replace(hour=0, minute=0, second=0, microsecond=0) + datetime.timedelta(days=1)
        clock.set(int(midnight.timestamp() - time.time()) - 3600)
        node.environment = {**preloaded(node, JumpingClock.LIBRARY), **clock.environment}
        node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1")
        until(lambda: self.cluster.is_voter(node), "the node leads")
        token = access.token("night", "all", f"until={now:%Y-%m-%d}")
        clock.set(int(midnight.timestamp() - time.time()) - 8)
        connection = with_tls(node)
        login = json.dumps({"type": "login", "token": token}).encode() + b"\n"
        connection.sendall(login + b'{"type":"tail","follow":true}\n')
        stream = with_tls(node)
        stream.sendall(f"GET /v1/messages?follow HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {token}\r\n\r\n".encode())
        self.assertIn(b"200 OK", stream.recv(4096))
        tls = ssl.create_default_context(cafile=access.authority)
        kafka = logged_in(node.port, tls, token)
        began = time.monotonic()
        for end in (connection, stream, kafka.socket):
            while end.recv(65536):
                pass
        self.assertLess(time.monotonic() - began, 60)
        self.assertIn("has expired", log_in(Connection(node.port, tls=tls), token)["message"])
        self.assertIn(b" 401 ", said_to(with_tls(node), f"GET /v1/status HTTP/1.1\r\nHost: x\r\nConnection: close\r\n"
                                                        f"Authorization: Bearer {token}\r\n\r\n".encode()))


class DashboardOfAClosedCluster(dashboard_test.InBrowser):
    size = 1

    @classmethod
    def setUpClass(cls):
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        super().setUpClass()
        cls.page.call("Security.setIgnoreCertificateErrors", ignore=True)  # as a person does who goes on to the page

    def log_in(self, token):
        # The form is hidden until the node has responded with 401, and a hidden field takes no keys.
        until(lambda: self.page.value("document.getElementById('login')?.checkVisibility()"), "the form is shown")
        self.page.value("document.getElementById('login-token').focus()")
        self.page.type(token)
        self.page.press(*dashboard_test.ENTER)

    def open_logged_out(self):
        self.page.open(f"https://{self.leader.address}/dashboard/icon.svg")
        self.page.value("sessionStorage.clear()")
        self.page.open(f"https://{self.leader.address}/")
        return self.page

    def test_offers_in_each_view_only_what_the_token_may_do(self):
        page = self.open_logged_out()
        headers = {"Authorization": f"Bearer {self.access.token('anna', 'all')}"}
        for path, body in {"topics/orders": {}, "topics/orders-pay": {}, "topics/team-a": {},
                           "groups/billing/orders": {"offset": 0}, "groups/audit/team-a": {"offset": 0},
                           "kv/app/own/a": 1, "kv/app/b": 2, "kv/other": 3,
                           "agent/service/register": {"Name": "web"}}.items():
            request = json.dumps({"method": "PUT", "headers": headers, "body": json.dumps(body)})
            self.assertEqual(200, page.value(f"fetch('/v1/{path}', {request}).then(response => response.status)"), path)
        self.log_in(self.access.token("team", "read-topic=orders", "append=team-", "manage=team-",
                                      "get=app/", "put=app/own/"))
        self.see(page, "#sections", "Topics")
        for view, shown, absent in (
                ("topics", ["orders", "team-a", "Create topic"], ["orders-pay"]),
                ("topics/orders", ["no messages here"], ["Send a message"]),
                ("topics/orders?tab=settings", ["Retention time"], ["Change", "Delete topic"]),
                ("topics/team-a", ["Send a message", "End offset"], ["Follow"]),
                ("topics/team-a?tab=settings", ["Change", "Delete topic"], []),
                ("groups", ["billing", "audit"], []),
                ("groups/billing", ["Reset offsets", "Delete group"], []),
                ("groups/audit", ["Last commit"], ["Reset offsets", "Delete group"]),
                ("keys", ["app/"], ["other"]),
                ("keys/app/b", ["Revision"], ["Edit", "Delete key"]),
                ("keys/app/own/a", ["Edit", "Delete key"], []),
                ("services", ["web"], []),
                ("services/web", ["Checks"], [])):
            page.go(f"#/{view}")
            for words in shown:
                self.see(page, "#view", words)
            self.assertEqual([], [words for words in absent if words in page.text("#view")], view)
        self.assertEqual([], [complaint for complaint in page.complaints if "status of 403" in complaint])

    def test_offers_no_change_to_a_token_that_can_only_look(self):
        headers = {"Authorization": f"Bearer {self.access.token('anna', 'all')}"}
        page = self.open_logged_out()
        for path, body in {"topics/shop.orders": {}, "groups/shop.packing/shop.orders": {"offset": 0}}.items():
            request = json.dumps({"method": "PUT", "headers": headers, "body": json.dumps(body)})
            self.assertEqual(200, page.value(f"fetch('/v1/{path}', {request}).then(response => response.status)"), path)
        for words, offered in (("monitor", []), ("view=shop. group=mail.", ["Follow", "Schemas"]),
                               ("view group=shop.", ["Follow", "Schemas", "Reset offsets", "Delete group"])):
            page = self.open_logged_out()
            self.log_in(self.access.token("looks", *words.split()))
            self.see(page, "#sections", "Topics")
            shown = ""
            for view, text in (("topics", "shop.orders"), ("topics/shop.orders", "Oldest"),
                               ("topics/shop.orders?tab=settings", "Retention time"), ("groups", "shop.packing"),
                               ("groups/shop.packing", "Last commit")):
                page.go(f"#/{view}")
                self.see(page, "#view", text)
                shown += page.text("#view")
            self.assertEqual(offered, [text for text in ("Follow", "Schemas", "Reset offsets", "Delete group", "Change",
                                                         "Create topic", "Send a message") if text in shown], words)
            self.assertEqual([], [complaint for complaint in page.complaints if "status of 403" in complaint])

    def test_asks_for_a_token_and_then_shows_what_others_show(self):
        page = self.open_logged_out()
        self.see(page, "#verdict-title", "requires authentication")
        self.picture(page, "closed")
        self.check_width(page)
        page.look()
        self.log_in("bwt1_wrong")
        self.see(page, "#login-answer", "incomplete or malformed")
        self.log_in(self.access.token("anna", "all"))
        self.see(page, "#whereabouts", "member 1 (leader)")
        self.assertFalse(page.value("document.getElementById('login').checkVisibility()"))
        page.click("messages")
        self.send(page, "by somebody who is known")
        self.see(page, "#messages", "by somebody who is known")
        page.reload()  # the token stays in the tab
        self.see(page, "#messages", "by somebody who is known")
        page.click("Log out")
        self.log_in(self.access.token("writer", "append"))
        self.see(page, ".tabs [aria-current]", "Partitions")
        self.assertNotIn("Messages", page.text(".tabs"))
        self.assertNotIn("Keys", page.text("#sections"))
        self.leader.kill()
        self.see(page, "#verdict-title", "does not answer")
        self.leader.start()


class RealLogOfAClosedCluster(killing_test.RealLog):
    def setUp(self):
        Access(self.addCleanup).use(self.addCleanup)
        super().setUp()


@thorough("the same with more members, and slower")
class KilledMasterOfAClosedCluster(killing_test.KilledMaster):
    def setUp(self):
        Access(self.addCleanup).use(self.addCleanup)
        super().setUp()
