"""A company's network, in which the nodes reach other servers only through Tinyproxy."""
import contextlib
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import threading
import unittest
from unittest import mock

from case import ClusterTest, programs
from harness import network, processes
from harness.waiting import until
from issuer import openssl

IP, PROXY_PORT = network.OUTSIDE.ip, 3128


def copy(source: socket.socket, sink: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            sink.sendall(data)
        sink.shutdown(socket.SHUT_WR)


def publish(test: ClusterTest, port: int) -> None:
    """Makes a server on loopback reachable at IP, too."""
    listener = test.enterContext(socket.create_server((IP, port)))

    def relay(client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", port)) as server:
            (requests := threading.Thread(target=copy, args=(client, server), daemon=True)).start()
            copy(server, client)
            requests.join()

    def accept() -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=relay, args=(listener.accept()[0],), daemon=True).start()
    threading.Thread(target=accept, daemon=True).start()


def server_tls(certificate: pathlib.Path, key: pathlib.Path) -> ssl.SSLContext:
    """Writes a self-signed certificate for IP and its key, and returns a server's context for them."""
    openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate,
            "-subj", "/CN=server", "-addext", f"subjectAltName=IP:{IP}")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return context


class Company:
    """Replaces the test's cluster. Create it before any server or thread."""

    def __init__(self, test: ClusterTest) -> None:
        if reason := network.why_not() or (not shutil.which("tinyproxy") and "tinyproxy-bin is not installed"):
            raise unittest.SkipTest(reason)
        test.cluster = network.NetworkCluster(programs())
        test.addCleanup(test.cluster.close)
        folder = test.cluster.directory
        self.log, self.certificate, self.key = folder / "proxy.log", folder / "server.pem", folder / "server.key"
        self.tls = server_tls(self.certificate, self.key)
        (folder / "proxy.conf").write_text(f'Listen {IP}\nPort {PROXY_PORT}\nBasicAuth node word\nTimeout 60\n'
                                           f'LogFile "{self.log}"\nLogLevel Connect\n')
        test.addCleanup(processes.kill, processes.start(["tinyproxy", "-d", "-c", folder / "proxy.conf"]))
        until(lambda: not socket.create_connection((IP, PROXY_PORT)).close(), "the proxy listens")

    def variables(self, password: str = "word") -> contextlib.AbstractContextManager[object]:
        url = f"http://node:{password}@{IP}:{PROXY_PORT}"
        return mock.patch.dict(os.environ, https_proxy=url, http_proxy=url, no_proxy="", NO_PROXY="")

    def block(self, port: int) -> None:
        """Silently drops the nodes' packets to this port."""
        subprocess.run(["nft", "table ip firewall { chain in { type filter hook input priority 0; "
                        f"iifname switch tcp dport {port} drop; }}; }}"], check=True)
