"""Logins by JWT at their limits, for calm_cluster.py (docs/internals/logins.md, LI8)."""
import contextlib
import http.client
import json
import signal
import socket
import ssl

from calm_cases import SCALE, case
from full_store import FullStore
from harness.waiting import until

LOGINS = int(2000 * min(SCALE, 1))
# A JWT with these groups has about 11 KiB.
GROUPS = [f"{number:036}" for number in range(200)] + ["calm"]


def unverified_tls() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


@case("login")
def many_logins_at_once(store: FullStore) -> None:
    context = unverified_tls()
    node = store.follower

    def connect(_: str) -> ssl.SSLSocket:
        return context.wrap_socket(socket.create_connection(("127.0.0.1", node.port), 60))

    def is_served(connection: ssl.SSLSocket) -> bool:
        with connection, connection.makefile("rb") as lines, contextlib.suppress(OSError):
            if line := lines.readline():
                assert json.loads(line).get("code") != "refused", line
                return True
        return False

    waiting = store.each(lambda number: store.issuer.jwt(f"user-{number}", *GROUPS), range(LOGINS // 20)) * 20
    # The node closes the connections of the logins that it defers, and they come again.
    while waiting:
        connections = store.each(connect, waiting)
        # The node is paused, so that it finds all logins at once.
        node.signal(signal.SIGSTOP)
        try:
            for connection, jwt in zip(connections, waiting):
                with contextlib.suppress(OSError):
                    connection.sendall(json.dumps({"type": "login", "token": jwt}).encode() + b'\n{"type":"leader"}\n')
        finally:
            node.signal(signal.SIGCONT)
        deferred = [jwt for connection, jwt in zip(connections, waiting) if not is_served(connection)]
        assert len(deferred) < len(waiting), "no login was served"
        waiting = deferred


@case("GET /v1/login", "POST /v1/login")
def longest_logins_of_the_dashboard(store: FullStore) -> None:
    tokens = {"id_token": store.issuer.jwt("user", *GROUPS), "refresh_token": "r" * 100_000}
    store.issuer.routes["/token"] = lambda _: (200, tokens)
    connection = http.client.HTTPSConnection(store.follower.address, timeout=60, context=unverified_tls())

    def status_of(method: str, body: str | None = None) -> int:
        connection.request(method, "/v1/login", body)
        with connection.getresponse() as response:
            response.read()
            return response.status

    with contextlib.closing(connection):
        until(lambda: status_of("GET") == 200, "the node has discovered the provider")
        # The node has to escape each byte of this token for the provider.
        until(lambda: status_of("POST", json.dumps({"refresh_token": "&" * 16_000})) == 200, "the login succeeds")
        assert status_of("POST", json.dumps({"code": [0] * 5_000})) == 400
