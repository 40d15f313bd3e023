"""Bellwether's programs and its library log in with a JWT, and go on while it is renewed (LI14)."""
import http.client
import itertools
import os
import re
import shutil
import subprocess
import unittest

from case import ClusterTest, thorough
from closed import Access
from harness import packets, processes
from harness.waiting import until
from issuer import Issuer, Key
from jwt_file import JwtFile
from library_stage import LibraryStage


class WithLogins(ClusterTest):
    def setUp(self):
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.issuer = Issuer(self.addCleanup).use(self.addCleanup, {"team": "all"})
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("BELLWETHER_")}
        self.environment["XDG_CONFIG_HOME"] = str(self.access.folder)
        self.numbers = itertools.count()

    def file_with(self, text, name="lasting.jwt"):
        path = self.access.folder / name
        path.write_bytes(text.encode())
        return path

    def start(self, program, *arguments, **variables):
        """Starts a program that knows all members. Its attribute `said` returns its stdout and stderr so far."""
        output = self.access.folder / f"output-{next(self.numbers)}"
        members = ",".join(node.address for node in self.cluster.nodes)
        with output.open("wb") as sink:
            process = processes.start([shutil.which(program, path=self.cluster.programs) or program, *arguments],
                                      stdin=subprocess.PIPE, stdout=sink, stderr=subprocess.STDOUT,
                                      env={**self.environment, "BELLWETHER_CLUSTERIP": members, **variables})
        self.addCleanup(process.stdin.close)
        self.addCleanup(processes.kill, process)
        process.said = output.read_text
        return process

    def expect_output(self, process, text):
        until(lambda: process.poll() is not None or text in process.said(), f"{process.args} prints {text}")
        self.assertIn(text, process.said())

    def expect_exit(self, status, text, process):
        self.assertEqual(status, process.wait(60), process.said())
        self.assertIn(text, process.said())
        self.assertNotIn("eyJ", process.said())

    def start_proxy(self, *flags):
        proxy = self.start("bellwetherctl", "proxy", "--port", "0", *flags)
        self.expect_output(proxy, "leads to the cluster")
        return re.search(r"http://([\d.:]+)", proxy.said())[1]


class ProgramsWithJwts(WithLogins):
    def test_take_the_files_from_any_source_and_name_what_is_wrong(self):
        self.cluster.add_node()
        # This JWT is nearly as long as one may be.
        jwt = self.file_with("\ufeff" + self.issuer.jwt("anna", "team", "x" * 10_000) + "\r\n")
        ca = self.file_with("\ufeff" + self.access.authority.read_text().replace("\n", "\r\n"), "windows.pem")
        self.expect_exit(0, "", self.start("bellwetherctl", "put", "a", "stored", "--token", jwt, "--ca", ca))
        producer = self.start("bellwether-producer", "--count", "1", "--token", jwt, BELLWETHER_CA=str(ca))
        self.expect_exit(0, "", producer)
        self.expect_exit(0, "subject (sub): anna\n", self.start("bellwetherctl", "tokens", jwt))
        self.expect_exit(2, "name its file by --ca", self.start("bellwetherctl", "get", "a", "--token", jwt))
        other = Access(self.addCleanup).authority
        self.expect_exit(1, "another cluster", self.start("bellwetherctl", "get", "a", "--token", jwt, "--ca", other))

        (self.access.folder / "bellwether").mkdir()
        self.file_with(f"ca = {ca}\n", "bellwether/ctl.conf")
        self.expect_exit(0, "stored", self.start("bellwetherctl", "get", "a", BELLWETHER_TOKEN=str(jwt)))
        for claims, reason in (({"seconds": -1}, "the JWT has expired"), ({"aud": "shop"}, 'aud is "shop"')):
            self.file_with(self.issuer.jwt("anna", "team", **claims))
            for command in (["status"], ["get", "a"], ["append", "a"], ["tail"], ["lock", "job"]):
                program = ("--", "true") if command[0] == "lock" else ()
                refused = self.start("bellwetherctl", *command, "--token", jwt, "--timeout", "600", *program)
                self.expect_exit(1, reason, refused)

    def test_wait_while_the_node_defers_their_login(self):
        self.cluster.add_node()
        self.issuer.mode = "web page"
        self.issuer.keys.append(Key(self.issuer.folder, "key-2"))
        flags = "--token", self.file_with(self.issuer.jwt("anna", "team")), "--ca", self.access.authority
        fetches = len(self.issuer.requests)
        commands = [self.start("bellwetherctl", *command, *flags, "--timeout", "60")
                    for command in (["status"], ["put", "a", "stored"], ["append", "once"])]
        browser = http.client.HTTPConnection(self.start_proxy(*flags, "--timeout", "60"), timeout=60)
        self.addCleanup(browser.close)
        browser.request("PUT", "/v1/kv/b", "stored")
        until(lambda: len(self.issuer.requests) >= fetches + 2, "the node has failed to fetch the new key")
        self.issuer.mode = "up"
        for command in commands:
            self.expect_exit(0, "", command)
        self.assertEqual(200, browser.getresponse().status)
        self.assertEqual([b"once"], packets.tail(self.cluster.nodes[0].address))

    def test_wait_for_a_jwt_that_is_renewed_late(self):
        self.cluster.add_node()
        jwt = JwtFile(self.addCleanup, self.issuer, self.access)
        append = self.start("bellwetherctl", "append", *jwt.flags)
        tail = self.start("bellwetherctl", "tail", "--follow", *jwt.flags, "--timeout", "60")
        hasty = self.start("bellwetherctl", "tail", "--follow", *jwt.flags, "--timeout", "4")
        browser = http.client.HTTPConnection(self.start_proxy(*jwt.flags, "--timeout", "60"), timeout=60)
        self.addCleanup(browser.close)
        browser.request("GET", "/v1/status")
        self.assertEqual(200, browser.getresponse().status)
        browser.close()
        os.write(append.stdin.fileno(), b"first\n")
        for each in (tail, hasty):
            self.expect_output(each, "first")

        jwt.let_expire()
        os.write(append.stdin.fileno(), b"second\n")
        append.stdin.close()
        browser.request("PUT", "/v1/kv/a", "stored")
        self.expect_exit(1, "has expired", hasty)
        jwt.renew()
        self.expect_exit(0, "", append)
        self.expect_output(tail, "second")
        self.assertEqual(200, browser.getresponse().status)
        self.assertEqual([b"first", b"second"], packets.tail(self.cluster.nodes[0].address))

    def test_proxy_moves_a_busy_http_client_to_the_renewed_jwt(self):
        self.cluster.add_node()
        jwt = self.file_with(self.issuer.jwt("anna", "team"))
        client = http.client.HTTPConnection(self.start_proxy("--token", jwt, "--ca", self.access.authority), timeout=60)
        self.addCleanup(client.close)

        def put():
            client.request("PUT", "/v1/kv/a", "stored")
            response = client.getresponse()
            return response.status, response.will_close, response.read()

        self.assertEqual((200, False), put()[:2])
        self.file_with(self.issuer.jwt("anna", "team", aud="shop"))
        self.assertEqual((200, True), put()[:2])
        status, _, reason = put()
        self.assertEqual(502, status)
        self.assertIn(b'aud is "shop"', reason)

    @thorough("five JWTs have to expire, one after the other")
    @unittest.skipUnless(shutil.which("etcdctl"), "etcdctl is not installed")
    def test_go_on_through_five_renewals_and_the_death_of_the_leader(self):
        self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        jwt = JwtFile(self.addCleanup, self.issuer, self.access)
        shipped = self.file_with("", "app.log")
        producer = self.start("bellwether-producer", "--stdin", *jwt.flags)
        self.start("bellwether-producer", "--file", shipped, "--topic", "shipped", *jwt.flags,
                   XDG_STATE_HOME=str(self.access.folder))
        tail = self.start("bellwetherctl", "tail", "--follow", *jwt.flags)
        lock = self.start("bellwetherctl", "lock", "job", *jwt.flags, "--", "sh", "-c", "echo leading; cat")
        self.expect_output(lock, "leading")
        rival = self.start("bellwetherctl", "lock", "job", *jwt.flags, "--", "echo", "took over")
        watch = self.start("etcdctl", "--endpoints", self.start_proxy(*jwt.flags), "watch", "--rev", "1", "count")
        lines = []

        def write():
            lines.append(f"line-{len(lines)}")
            os.write(producer.stdin.fileno(), f"{lines[-1]}\n".encode())
            with shipped.open("a") as file:
                print(lines[-1], file=file)

        for renewal in range(5):
            if renewal == 2:
                self.cluster.wait_for_leader().kill()
                self.cluster.wait_until_serving()
            self.assertEqual(0, self.cluster.ctl("put", "count", f"value-{renewal}").returncode)
            jwt.outlive(write)
        self.assertNotIn("took over", rival.said())
        for process in (producer, lock):
            process.stdin.close()
            self.expect_exit(0, "", process)
        self.expect_exit(0, "took over", rival)
        self.expect_output(tail, lines[-1] + "\n")
        self.assertEqual(lines, re.findall(r"line-\d+", tail.said()))
        self.expect_output(watch, "value-4")
        self.assertEqual([f"value-{renewal}" for renewal in range(5)], re.findall(r"value-\d", watch.said()))

        def stored():
            return re.findall(r"line-\d+", self.cluster.ctl("tail", "--topic", "shipped").stdout.decode())

        until(lambda: lines[-1] in stored(), "the file is shipped")
        self.assertEqual(lines, stored())


class LibraryWithJwts(WithLogins, LibraryStage):
    def setUp(self):
        super().setUp()
        self.jwt = JwtFile(self.addCleanup, self.issuer, self.access)

    def test_logs_in_with_a_jwt(self):
        self.run_cases_at(self.cluster.add_node().address, "Jwt", [])

    @thorough("five JWTs have to expire, one after the other")
    def test_goes_on_through_five_renewals_and_the_death_of_the_leader(self):
        self.run_cases("JwtThroughDeaths")

    def order_jwt(self):
        return self.jwt.path

    def order_ca(self):
        return self.access.authority

    def order_lasting_jwt(self, group):
        return self.file_with(self.issuer.jwt("anna", group))

    def order_let_jwt_expire(self):
        self.jwt.let_expire()

    def order_renew_jwt(self):
        self.jwt.renew()

    def order_outlive_jwt(self):
        self.jwt.outlive()
