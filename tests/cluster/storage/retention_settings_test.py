"""Users set a topic's retention and compaction, and are told what that deletes (docs/retention.md)."""
from case import ClusterTest
from harness.waiting import until
from log_tools_test import WithCtl
from logs_restored_test import call
from metrics_test import scrape
from typing_mistakes_test import at_terminal


class RetentionSettings(WithCtl, ClusterTest):
    def test_settings_are_shown_and_changed_one_by_one(self) -> None:
        [node] = self.cluster.start(1)
        self.assertIn("keep tombstones", self.ctl(
            "topic", "users", "--cleanup", "compact,delete", "--retention-bytes", "1M", "--keep-tombstones", "2s",
            "--compact-after", "0s", "--compact-within", "3s"))
        names = ("cleanup", "retention_bytes", "keep_tombstones_ms", "compact_after_ms", "compact_within_ms")
        [topic] = call(node, "PUT", "topics/users", '{"compact_after": "1s", "keep_tombstones": null}')
        self.assertEqual(["compact,delete", 1 << 20, 86_400_000, 1000, 3000], [topic[name] for name in names])
        self.assertIsNone(self.objects("topic", "users", "--retention-bytes", "none")[0]["retention_bytes"])
        self.assertIn("cannot be compacted", self.refusal(1, "topic", "messages", "--cleanup", "compact"))

    def test_a_shorter_retention_asks_and_a_group_shows_its_loss(self) -> None:
        [node] = self.cluster.start(1)
        self.ctl("append", "--topic", "orders", stdin="a\nb\nc\n")
        self.ctl("tail", "--topic", "orders", "--group", "billing", "--limit", "1")
        self.assertNotIn("deletes", at_terminal(self.cluster, node, "n", "topic", "orders", "--retention", "1h"))
        self.assertIn("3 of the 3", at_terminal(self.cluster, node, "n", "topic", "orders", "--retention-bytes", "1"))
        self.assertIsNone(self.objects("topic", "orders")[0]["retention_bytes"])
        call(node, "PUT", "topics/orders", '{"retention_ms": 1}')
        until(lambda: "billing has lost 2 " in self.ctl("groups"), "the loss is shown")
        self.assertEqual(2, scrape(node)[0]['bellwether_reader_lost_messages{reader="billing",log="orders"}'])

    def test_a_retention_that_the_flags_cut_short_is_reported(self) -> None:
        self.cluster.flags = ["--quiet", "--retain-bytes", "64M"]
        [node] = self.cluster.start(1)
        self.ctl("topic", "audit", "--retention", "365d")
        self.ctl("append", "--topic", "audit", "a")
        for _ in range(100):
            call(node, "POST", "topics/clicks/messages", "c" * (2 << 20))
        until(lambda: "retention of the topic audit;" in node.said(), "the node warns")
        self.assertIn("retention of the topic audit;", self.ctl("status"))
        metrics = scrape(node)[0]
        self.assertEqual(1, metrics['bellwether_log_retention_cut{log="audit"}'])
        self.assertGreater(metrics['bellwether_log_live_bytes{log="clicks"}'], 1 << 20)
        self.assertGreater(self.objects("topic", "clicks")[0]["disk_bytes"], 1 << 20)
