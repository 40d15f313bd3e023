"""Health checks by HTTPS and gRPC, and checks that are redirected."""
import http.server
import os
import socket
import socketserver
import ssl
import subprocess
import threading
import urllib.parse
from typing import Any
from unittest import mock

from case import ClusterTest, programs
from closed import Access
from dns_cases import register
from harness import network
from harness.cluster import Cluster, Node
from harness.curl import curl
from harness.waiting import until


class Redirects(http.server.BaseHTTPRequestHandler):
    """/N redirects N times, and /?URL redirects to that URL."""

    def do_GET(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        self.send_response(200 if url.path == "/0" else 301)
        self.send_header("Location", url.query or str(int(url.path[1:]) - 1))
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        pass


def serve_redirects(test: ClusterTest, host: str, tls: ssl.SSLContext | None = None) -> str:
    server = test.enterContext(socketserver.ThreadingTCPServer((host, 0), Redirects))
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    test.addCleanup(server.shutdown)
    return f"{host}:{server.server_address[1]}"


def result_of(node: Node, service: str) -> str:
    def result() -> str:
        [check] = curl(node, f"/v1/health/checks/{service}").json()
        return f"{check['Status']} {check['Output']}" if check["Output"] else ""
    return str(until(result, f"the check of {service} has run"))


class Checks(ClusterTest):
    def test_by_https_and_grpc_and_through_redirects(self) -> None:
        """The targets are nodes, which serve /healthz and grpc.health.v1 with and without TLS."""
        trusted, other = Access(self.addCleanup), Access(self.addCleanup)
        second_cluster = Cluster(programs())
        self.addCleanup(second_cluster.close)
        unknown = second_cluster.add_node("--secret", other.secret, "--allow-open").address
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(trusted.authority)):
            node = self.cluster.add_node("--secret", trusted.secret, "--allow-open")
        known = node.address
        joining = second_cluster.new_node()
        joining.start("--clusterip", second_cluster.new_node().address, "--join-timeout", "60")
        until(lambda: curl(joining, "/healthz"), "the node without a cluster listens")
        web = serve_redirects(self, "127.0.0.1")
        silent = f"127.0.0.1:{self.enterContext(socket.create_server(('127.0.0.1', 0))).getsockname()[1]}"
        cases: list[tuple[dict[str, Any], str]] = [
            ({"HTTP": f"https://{known}/healthz"}, "passing HTTP GET https://.*: 200"),
            ({"HTTP": f"https://{known}/healthz", "TLSServerName": "localhost"}, "passing"),
            ({"HTTP": f"https://{known}/healthz", "TLSServerName": "other.example"}, "critical.*mismatch.*ServerName"),
            ({"HTTP": f"https://{unknown}/healthz"}, "critical.*verify failed.*TLSSkipVerify"),
            ({"HTTP": f"https://{unknown}/healthz", "TLSSkipVerify": True}, "passing"),
            ({"HTTP": f"https://{silent}/", "Timeout": "200ms"}, "critical.*(timeout|not answer|in time)"),
            ({"TCP": known, "TCPUseTLS": True}, r"passing TCP\+TLS"),
            ({"TCP": unknown, "TCPUseTLS": True}, "critical.*CA is unknown"),
            ({"TCP": silent, "TCPUseTLS": True, "Timeout": "200ms"}, "critical"),
            ({"GRPC": known}, f"passing gRPC check {known}: success"),
            ({"GRPC": known, "GRPCUseTLS": True}, "passing"),
            ({"GRPC": unknown, "GRPCUseTLS": True}, "critical.*verify failed"),
            ({"GRPC": f"{known}/{'x' * 200}"}, "critical.*status 5"),
            ({"GRPC": joining.address}, "critical.*NOT_SERVING"),
            ({"GRPC": web}, "critical.*no gRPC response"),
            ({"GRPC": silent, "Timeout": "200ms"}, "critical.*(timeout|not answer|in time)"),
            ({"HTTP": f"http://{web}/10"}, "passing .*/10: 200 OK"),
            ({"HTTP": f"http://{web}/11"}, "critical.*stopped after 10 redirects"),
            ({"HTTP": f"http://{web}/1", "DisableRedirects": True}, "critical.*301 Moved"),
            ({"HTTP": f"http://{web}/?https://{known}/healthz"}, "passing"),
            ({"HTTP": f"http://{web}/?ftp://{known}/"}, "critical.*after a redirect.*does not begin with"),
        ]
        for number, (check, _) in enumerate(cases):
            register(known, str(number), "", Check={"Interval": "1s", "Timeout": "30s", **check})
        for number, (check, expected) in enumerate(cases):
            with self.subTest(check):
                self.assertRegex(result_of(node, str(number)), f"^{expected}")

    def test_trust_an_intermediate_ca_and_name_an_expired_certificate(self) -> None:
        folder = self.cluster.directory
        script = """
            request() { openssl req -new -key key -subj /CN=$1 -addext $2; }
            sign() { openssl x509 -req -copy_extensions copy -CAkey key -CA $1 -days $2; }
            openssl ecparam -genkey -name prime256v1 > key
            openssl req -x509 -key key -subj /CN=root > root
            request issuer basicConstraints=CA:TRUE | sign root 9 > issuer
            request good subjectAltName=IP:127.0.0.1 | sign issuer 9 > good
            request old subjectAltName=IP:127.0.0.1 | sign issuer 0 > old"""
        subprocess.run(["sh", "-ec", script], cwd=folder, check=True, capture_output=True)
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(folder / "issuer")):
            node = self.cluster.add_node()
        for name, expected in (("good", "^passing"), ("old", "^critical.*has expired. Renew")):
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(folder / name, folder / "key")
            url = f"https://{serve_redirects(self, '127.0.0.1', tls)}/0"
            register(node.address, name, "", Check={"HTTP": url, "Interval": "1s", "Timeout": "30s"})
            self.assertRegex(result_of(node, name), expected)


class RedirectedChecks(ClusterTest):
    def test_reach_only_the_host_that_has_registered_them(self) -> None:
        if reason := network.why_not():
            self.skipTest(reason)
        self.cluster = network.NetworkCluster(programs())
        self.addCleanup(self.cluster.close)
        node = self.cluster.add_node()
        url = f"http://{serve_redirects(self, network.Outside.ip)}/?http://{node.address}/healthz"
        register(node.address, "web", "", Check={"HTTP": url, "Interval": "1s", "Timeout": "30s"})
        self.assertRegex(result_of(node, "web"), "^critical.*after a redirect.*--check-hosts own")
