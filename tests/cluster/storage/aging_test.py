"""A cluster with the history of a year still reports, restarts and restores correctly."""
import json
from typing import Any

from backup_test import BackupTest
from case import thorough
from closed import Access
from harness.cluster import Node
from harness.waiting import until
from history import TOPIC, History, kafka_at
from logins_revocation_test import refusal
from small_kafka_groups import LIST_GROUPS, Member, commit, places
from small_kafka_transactions import LIST_TRANSACTIONS

HISTORY = History()
# docs/limits.md
REMEMBERED_PRODUCERS = 10_000


@thorough("it writes 160,000 entries, and doctor reports a stall only after 90 s")
class Aging(BackupTest):
    def setUp(self) -> None:
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)

    def problems(self, node: Node, *flags: str) -> list[dict[str, Any]]:
        done = self.cluster.ctl("doctor", "--json", *flags, at=node)
        found: list[dict[str, Any]] = json.loads(done.stdout)["problems"]
        return found

    def check_history(self, node: Node, producers: list[int]) -> None:
        until(lambda: node.ask({"type": "tail", "limit": 1})["type"] != "error", f"{node.name} serves")
        self.assertEqual(b"first\npoison\nlast\n", self.cluster.ctl("tail", "--topic", TOPIC, at=node).stdout)
        with kafka_at(node, self.access) as kafka:
            groups = until(lambda: kafka.ask(LIST_GROUPS, 4)["groups"], "the coordinator serves")
            self.assertEqual({"stuck", *(f"abandoned-{number}" for number in range(HISTORY.groups))},
                             {group["group"] for group in groups})
            for group in ("abandoned-0", f"abandoned-{HISTORY.groups - 1}", "stuck"):
                self.assertEqual({(TOPIC, 0): 1}, places(kafka, group))
            self.assertEqual({f"sink-{number}" for number in range(HISTORY.transactional_ids)},
                             {one["id"] for one in kafka.ask(LIST_TRANSACTIONS, 0)["transactions"]})
        for number in (0, HISTORY.revocations - 1):
            self.assertIn("revoked", refusal(node, self.access.token(f"application-{number}", "all")))
        self.assertEqual("", refusal(node, self.access.token(f"application-{HISTORY.revocations}", "all")))
        # The newest producers are remembered, and a retry of theirs is stored once.
        append = {"type": "append", "message": "m", "sequence": 1}
        self.assert_error("unknown-producer", node.ask({**append, "producer": producers[-REMEMBERED_PRODUCERS - 1]}))
        for offset, producer in enumerate((producers[-REMEMBERED_PRODUCERS], producers[-1])):
            self.assertEqual(offset, node.ask({**append, "producer": producer})["offset"])

    def test_hides_no_stuck_group_and_survives_a_crash_and_a_restore(self) -> None:
        nodes = self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        self.assertEqual(0, self.cluster.ctl("topic", TOPIC, "--partitions", "1").returncode)
        self.assertEqual(0, self.cluster.ctl("append", "--topic", TOPIC, stdin=b"first\npoison\nlast\n").returncode)
        producers = HISTORY.write(leader, self.access)
        with kafka_at(leader, self.access) as kafka:
            self.assertEqual(0, commit(kafka, "stuck", TOPIC, 1))
            Member(kafka, "stuck", [TOPIC]).join_alone()
        found = until(lambda: self.problems(leader), "doctor reports the stall", seconds=300, poll_s=2)
        self.assertEqual([("stalled-group", "stuck")], [(one["kind"], one.get("group")) for one in found])
        # The abandoned groups are reported, too, once they have lagged for long enough. They once filled the list.
        self.assertIn("stuck", [one.get("group") for one in self.problems(leader, "--after", "0s")])
        self.check_history(leader, producers)

        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        self.check_history(self.cluster.wait_until_whole(3), producers)

        self.back_up()
        for node in nodes:
            node.kill()
        self.check_history(self.restore(), producers)
