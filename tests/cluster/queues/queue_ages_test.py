"""The age of a queue's oldest job, and a lag that counts only due jobs (QU26)."""
import time
from typing import Any

import metrics_test
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from log_tools_test import cells
from queue_commands_test import WorkTest
from small_kafka_transactions import Transactor


class QueueAges(WorkTest):
    def shown(self, node: Node, group: str) -> Any:
        return curl(node, f"/v1/groups/{group}").json()

    def metric(self, node: Node, name: str, group: str) -> float | None:
        value: float | None = metrics_test.scrape(node)[0].get(f'bellwether_{name}{{reader="{group}",log="jobs"}}')
        return value

    def test_only_due_jobs_count_at_every_member_and_under_the_next_leader(self) -> None:
        """A marker and an aborted batch stand at the starts, and are 8 s older than the first job."""
        nodes = self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        self.create_topic("jobs")
        producer = Transactor(self.connect(), "producer")
        self.assertEqual([0, 0], [producer.produce("jobs", [b"aborted"]), producer.end(False)])
        for group, delay_ms in (("prompt", 0), ("soon", 1000), ("late", 3_600_000)):
            self.ctl("group", group, "--config", f"share.delivery.delay.ms={delay_ms}")
            self.ctl("group", group, "--topic", "jobs", "--to", "earliest", "--create", "--share")
        aborted = time.monotonic()
        until(lambda: time.monotonic() > aborted + 8, "the aborted batch is old")
        appended = time.monotonic()
        self.ctl("append", "--topic", "jobs", stdin="a\nb\nc\n")
        for node in nodes:
            until(lambda node=node: self.shown(node, "soon")["lag"] == 5, "the jobs are due")
            late = self.shown(node, "late")
            self.assertEqual((0, 0, 5), (late["lag"], late["jobs"]["waiting"], late["jobs"]["delayed"]))
            self.assertEqual(0, self.metric(node, "reader_behind_messages", "late"))
            self.assertEqual(0 if node is leader else None, self.metric(node, "queue_oldest_job_seconds", "late"))
        ages = {group["name"]: group["oldest_job_ms"] for group in curl(leader, "/v1/groups").json()["groups"]}
        self.assertEqual((0, 1000), (ages["late"], ages["prompt"] - ages["soon"]))
        self.assertLess(ages["prompt"], 1000 * (time.monotonic() - appended))
        self.assertIn(["late", "0", "jobs", "0", "0", "0", "0s", "5"], cells(self.ctl("queues")))
        self.assertNotIn(b"group late", self.cluster.ctl("doctor", "--after", "1ms").stdout)

        successor = next(node for node in nodes if node is not leader)
        self.move_leader(successor)
        until(lambda: (self.metric(successor, "queue_oldest_job_seconds", "prompt") or 0) > ages["prompt"] / 1000,
              "the new leader knows the age")
        self.assertIsNone(self.metric(leader, "queue_oldest_job_seconds", "prompt"))
