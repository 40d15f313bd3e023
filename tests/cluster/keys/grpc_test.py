"""gRPC on the node's one port, as far as curl can ask it."""
from case import SharedClusterTest
from harness.curl import curl


class Grpc(SharedClusterTest):
    size = 1

    def ask(self, path, *flags):
        return curl(self.leader, path, "--http2-prior-knowledge", *flags)

    def test_a_method_that_does_not_exist_is_unimplemented_and_counted(self):
        counted = 'bellwether_grpc_calls_total{method="unknown",code="UNIMPLEMENTED"}'
        reply = self.ask("/nobody.Knows/This", "--header", "content-type: application/grpc", "--data", "")
        self.assertEqual((200, "12"), (reply.status, reply.headers["grpc-status"]))
        self.assertIn("/nobody.Knows/This", reply.headers["grpc-message"])
        self.assertIn(f"{counted} 1\n", curl(self.leader, "/metrics").body.decode())

    def test_other_http_is_sent_to_http_1(self):
        reply = self.ask("/healthz")
        self.assertEqual(415, reply.status)
        self.assertIn(b"--http1.1", reply.body)
        self.assertEqual(200, curl(self.leader, "/healthz").status)
