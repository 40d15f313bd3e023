"""HTTP as it comes through nginx with its default settings, and streams at a node that is not a member yet."""
import http.client
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from case import ClusterTest
from harness import processes
from harness.curl import curl
from harness.waiting import until

NGINX = shutil.which("nginx", path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin")
EVENTS = {"Accept": "text/event-stream"}


class Streams(ClusterTest):
    def open(self, port, path, headers=()):
        """An answer whose lines can be read as they come."""
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
        self.addCleanup(connection.close)
        connection.request("GET", path, headers=dict(headers))
        return connection.getresponse()

    def next_message(self, stream):
        while line := stream.readline():
            text = line.decode().removeprefix("data: ")
            if text.startswith("{"):
                return json.loads(text)["message"]
        self.fail("the stream has ended")


class StreamsWhileJoining(Streams):
    def test_of_events_wait_until_the_node_has_joined(self):
        first, second = self.cluster.new_node(), self.cluster.new_node()
        second.start("--clusterip", first.address, "--join-timeout", "60")
        until(lambda: curl(second, "/healthz").status == 200, "it answers")
        self.assertEqual(503, curl(second, "/v1/messages").status)
        stream = self.open(second.port, "/v1/messages", EVENTS)
        self.assertEqual(200, stream.status)
        first.start("--makeMasterOnError", "--clusterip", first.address, "--join-timeout", "1")
        until(lambda: first.leader_id(), "it leads")
        self.append(first, "hello")
        self.assertEqual("hello", self.next_message(stream))


def start_nginx(test, location):
    """Returns the port of an nginx with that location block, which runs until the test ends."""
    folder = tempfile.TemporaryDirectory()
    test.addCleanup(folder.cleanup)
    top = pathlib.Path(folder.name)
    port = processes.free_port()
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    paths = "".join(f"{kind}_temp_path {top}/{kind};" for kind in kinds)
    (top / "nginx.conf").write_text(
        f"daemon off; master_process off; pid {top}/pid; events {{}}\nhttp {{ access_log off; {paths}\n"
        f"server {{ listen 127.0.0.1:{port}; {location} }} }}\n")
    proxy = processes.start([NGINX, "-p", top, "-e", top / "errors", "-c", top / "nginx.conf"],
                            stdin=subprocess.DEVNULL)
    test.addCleanup(processes.kill, proxy)
    until(lambda: (top / "pid").exists(), "nginx runs")
    return port


@unittest.skipUnless(NGINX, "there is no nginx here: apt-get install nginx-light")
class BehindNginx(Streams):
    def ask(self, port, method, path, body=None):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
        self.addCleanup(connection.close)
        connection.request(method, path, body=body)
        answer = connection.getresponse()
        return answer.status, answer.read()

    def test_calls_and_streams_pass(self):
        port = start_nginx(self, f"location / {{ proxy_pass http://{self.cluster.add_node().address}; }}")
        streams = [self.open(port, "/v1/messages", EVENTS), self.open(port, "/v1/messages?follow=true")]
        for number, method in enumerate(("POST", "PUT", "POST")):
            answer = self.ask(port, method, "/v1/messages", f"message {number}")
            self.assertEqual((200, b'{"offset":%d,"count":1}\n' % number), answer)
            for stream in streams:
                self.assertEqual(f"message {number}", self.next_message(stream))
        self.assertEqual((200, b""), self.ask(port, "HEAD", "/v1/status"))
        self.assertEqual(3, len(self.ask(port, "GET", "/v1/messages")[1].splitlines()))
