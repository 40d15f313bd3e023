"""bellwetherctl group: who owns a partition, and resets that say what they do."""
import struct

import small_kafka
from case import SharedClusterTest
from log_tools_test import WithCtl
from small_kafka_groups import SYNC_GROUP, Member


class GroupRepair(WithCtl, SharedClusterTest):
    size = 1
    node_flags = ("--rebalance-delay", "0s")

    def read_two_of_four(self, group: str, topic: str) -> None:
        self.ctl("append", "--topic", topic, stdin="a\nb\nc\nd\n")
        self.ctl("tail", "--topic", topic, "--group", group, "--limit", "2")

    def test_a_shift_prints_the_old_and_the_new_offset(self) -> None:
        """`--to +1` once rewound the group to offset 1."""
        self.read_two_of_four("billing", "orders")
        reset = "group", "billing", "--topic", "orders"
        self.assertIn("--shift +1", self.refusal(2, *reset, "--to", "+1"))
        self.assertEqual("billing would resume at offset 3 in partition 0 of orders (was 2, end 4)\n"
                         "nothing was changed\n", self.ctl(*reset, "--shift", "+1", "--dry-run"))
        self.assertEqual("billing resumes at offset 3 in partition 0 of orders (was 2, end 4)\n",
                         self.ctl(*reset, "--shift", "+1"))
        self.assertEqual([{"partition": 0, "offset": 0, "previous": 3, "end": 4}],
                         self.objects(*reset, "--shift", "-100")[0]["offsets"])
        self.refusal(2, "group", "billing", "--remove", "--dry-run")
        self.refusal(2, *reset, "--remove", "--dry-run")

    def test_only_create_makes_a_new_group(self) -> None:
        self.read_two_of_four("audit", "paid")
        reset = "group", "audti", "--topic", "paid", "--to", "earliest"
        self.assertRegex(self.refusal(1, *reset), "(?s)there is no group audti.*--create")
        self.refusal(1, "group", "audti")
        self.assertIn("(was unset, end 4)", self.ctl(*reset, "--create"))

    def test_a_group_shows_who_owns_a_partition(self) -> None:
        self.read_two_of_four("workers", "jobs")
        with small_kafka.Connection(self.leader.port) as kafka:
            member = Member(kafka, "workers", ["jobs"], session_ms=100_000)
            member.begin_to_join()
            owner = member.joined()["member"]
            partition_0 = struct.pack(">hih4siii", 0, 1, 4, b"jobs", 1, 0, -1)
            kafka.ask(SYNC_GROUP, 5, assignments=[{"member": owner, "assignment": partition_0}], **member.name)
            shown = self.ctl("group", "workers")
            self.assertRegex(shown, r" jobs +0 +2 +4 +2 +20\S+Z +test +127.0.0.1\n")
            self.assertRegex(shown, r"127.0.0.1 +in \d+ s +jobs \[0]\n")
            reset = "group", "workers", "--topic", "jobs", "--to", "latest"
            self.assertIn("stop the group's consumers", self.ctl(*reset, "--dry-run"))
            self.assertIn("127.0.0.1", self.refusal(1, *reset))
