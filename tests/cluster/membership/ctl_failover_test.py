"""When bellwetherctl asks the next of the named members, and when it must not send a write again."""
import http.server
import socket
import subprocess
import threading

from case import SharedClusterTest

NO_LEADER = (500, b"No cluster leader")
UNKNOWN = (504, b'{"message":"the request timed out, and it is unknown whether this was stored"}')


class CtlFailover(SharedClusterTest):
    size = 1

    def failing_member(self, response: tuple[int, bytes] | None) -> str:
        """Returns the address of a live server that fails every call. With None it closes without a response."""
        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self) -> None:
                self.rfile.read(int(self.headers.get("Content-Length", "0")))
                is_greeting = self.path == "/v1/status/peers"
                self.close_connection = not is_greeting
                if chosen := (200, b"[]") if is_greeting else response:
                    self.send_response(chosen[0])
                    self.send_header("Content-Length", str(len(chosen[1])))
                    self.end_headers()
                    self.wfile.write(chosen[1])

            do_GET = do_PUT = do_DELETE = answer

            def log_message(self, *_: object) -> None:
                """Says nothing."""

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_port}"

    def ctl_after(self, first: str, *words: str) -> tuple[int, str]:
        """Names the real member after `first`, and returns the exit status and all output."""
        done = subprocess.run([self.cluster.program("bellwetherctl"), *words, "--clusterip", first,
                               "--clusterip", self.leader.address], capture_output=True, text=True, timeout=60)
        return done.returncode, done.stdout + done.stderr

    def test_member_without_a_leader_is_passed_over(self) -> None:
        first = self.failing_member(NO_LEADER)
        self.assertEqual((0, "limit is stored\n"), self.ctl_after(first, "put", "limit", "5"))
        self.assertEqual((0, "5"), self.ctl_after(first, "get", "limit"))
        self.assertEqual((0, "limit is deleted\n"), self.ctl_after(first, "delete", "limit"))

    def test_member_that_hangs_is_passed_over_before_it_gets_the_write(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as hanging:
            first = f"127.0.0.1:{hanging.getsockname()[1]}"
            self.assertEqual(0, self.ctl_after(first, "put", "late", "5", "--timeout", "8")[0])
            with hanging.accept()[0] as connection:
                self.assertTrue(connection.recv(4096).startswith(b"GET "))

    def test_write_in_doubt_is_not_sent_again_but_a_read_is(self) -> None:
        """A second copy of a put could undo what another client had written after the first."""
        self.assertEqual(0, self.cluster.ctl("put", "once", "old").returncode)
        for response, words in ((None, "may have been made or not"), (UNKNOWN, "is unknown whether")):
            first = self.failing_member(response)
            for write in (("put", "once", "new"), ("topic", "orders", "--partitions", "2")):
                status, said = self.ctl_after(first, *write)
                self.assertEqual(1, status, said)
                self.assertIn(words, said)
            self.assertEqual((0, "old"), self.ctl_after(first, "get", "once"))
            self.assertNotIn("orders", self.ctl_after(first, "topics")[1])
