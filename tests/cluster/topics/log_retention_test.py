"""Where named logs begin: behind what their own retention has given up, and behind what a member has dropped (LG6)."""
import json

from case import ClusterTest, thorough
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from retention_test import BATCH, MESSAGE_BYTES, Dropping


def spans(node: Node, log: str) -> list[tuple[int, int]]:
    """Returns the first and the next offset of each part, or nothing while the member cannot tell."""
    reply = curl(node, f"/v1/topics/{log}")
    return [(part["first"], part["next"]) for part in reply.json()["offsets"]] if reply.status == 200 else []


def set_log(node: Node, log: str, **settings: int) -> None:
    until(lambda: curl(node, f"/v1/topics/{log}", "-X", "PUT", "-d", json.dumps(settings)).status == 200,
          f"{log} is set")


def append(node: Node, log: str, part: int, offset: int) -> None:
    """The key makes a repetition harmless."""
    text = f"{log}-{part}-{offset}"
    path = f"/v1/topics/{log}/messages?partition={part}"
    until(lambda: curl(node, path, "-H", f"Idempotency-Key: {text}", "-d", text).status == 200, f"{text} is stored")


def read(node: Node, log: str, part: int, offset: int) -> list[str]:
    reply = curl(node, f"/v1/topics/{log}/messages?partition={part}&offset={offset}")
    assert reply.status == 200, reply.body
    return [json.loads(line)["message"] for line in reply.body.splitlines()]


class OwnRetention(ClusterTest):
    def test_all_members_give_up_the_old_messages_of_that_log_alone(self) -> None:
        self.cluster.start(2)
        node = self.cluster.nodes[0]
        for log in ("short", "long"):
            set_log(node, log, partitions=2, retention_ms=3_600_000)
            for part, offset in ((0, 0), (0, 1), (1, 0)):
                append(node, log, part, offset)
        set_log(node, "short", retention_ms=1)
        for member in self.cluster.nodes:
            until(lambda member=member: spans(member, "short") == [(2, 2), (1, 1)], f"{member.name} has trimmed")
            self.assertEqual([(0, 2), (0, 1)], until(lambda member=member: spans(member, "long"), "it tells the parts"))
            self.assertEqual("offset-dropped",
                             curl(member, "/v1/topics/short/messages?partition=0&offset=1").json()["code"])
            self.assertEqual(200, curl(member, "/v1/topics/short/messages?offset=earliest").status)


@thorough("it writes 200 MB; tests/unit/node/reading/partition_reads_test.cpp shows where parts begin")
class DroppedParts(Dropping):
    ROUNDS = 34

    def expect_parts(self, node: Node) -> list[tuple[int, int]]:
        """Round N has appended message N of each part, and then one batch of `messages`."""
        rounds_dropped = node.status()["first_offset"] // BATCH
        found = until(lambda: spans(node, "orders"), f"{node.name} tells the parts")
        self.assertEqual(2, len(found))
        for part, (first, end) in enumerate(found):
            self.assertIn(first, (rounds_dropped, rounds_dropped + 1))
            self.assertEqual(self.ROUNDS, end)
            self.assertEqual([f"orders-{part}-{at}" for at in range(first, end)], read(node, "orders", part, first))
            refusal = curl(node, f"/v1/topics/orders/messages?partition={part}&offset={first - 1}").json()
            self.assertEqual(("offset-dropped", first), (refusal["code"], refusal["first_offset"]))
        self.assertEqual([(1, 1)], spans(node, "early"))
        return found

    def test_begin_behind_the_base_also_after_a_restart_and_at_a_member_that_got_a_snapshot(self) -> None:
        self.begin(1, "--retain-bytes", "64M", "--quiet")
        node = self.cluster.nodes[0]
        set_log(node, "orders", partitions=2)
        append(node, "early", 0, 0)
        for offset in range(self.ROUNDS):
            for part in (0, 1):
                append(node, "orders", part, offset)
            self.fill(BATCH * MESSAGE_BYTES // 1_000_000)
        until(lambda: spans(node, "early") == [(1, 1)], "the first segment is dropped")
        told = spans(node, "orders")
        self.assertIn("the oldest messages of topics", node.said())
        node.stop()
        self.expect_verified(node)
        # Without the limit the base stays where it is.
        self.cluster.flags = ["--heartbeat", "500", "--quiet"]
        node.start("--clusterip", node.address, *self.cluster.flags)
        self.cluster.wait_for_leader()
        kept = self.expect_parts(node)
        self.assertTrue((1, 0) <= told[0] <= kept[0], (told, kept))
        joined = self.cluster.add_node()
        self.assertIn("a snapshot has replaced the log", joined.said())
        self.assertEqual(kept, self.expect_parts(joined))
