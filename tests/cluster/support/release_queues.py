"""Checks that the queues and timers in the data of a release go on where that release has stopped."""
import datetime
import json
import time
from typing import Any

from case import ClusterTest
from harness.waiting import until
from http_worker import HttpWorker, TakenJob
from log_calls_test import call
from release_data import consume, expected_of
from small_kafka import Connection
from small_kafka_share import COPIES, DEAD_LETTERS, EARLIEST, Worker, error_in, group_configs, share_offsets
from timer_case import jobs_in, run_ctl, values_so_far, wait_for_pending

# A queue as expected.json describes it.
Queue = dict[str, Any]


class QueueChecks(ClusterTest):
    def check_queue(self, release: str) -> None:
        """The release's worker has released each unfinished job once, so this is their second attempt."""
        queue = expected_of(release)["queue"]
        self.check_jobs(queue, dict.fromkeys(queue["unfinished"], 2))
        group = json.loads(self.cluster.ctl("group", queue["group"], "--json").stdout)
        failed = len(queue["dead_letters_in_failed"])
        counts = {"waiting": 0, "running": 0, "failed": failed, "dead_letters": failed, "lost": 0, "skipped": 0}
        self.assertEqual(counts, group["jobs"])

    def check_jobs(self, queue: Queue, attempts: dict[int, int]) -> None:
        """A worker gets exactly the offsets in `attempts`, and then a new job. An old job's value is its offset."""
        group, topic = queue["group"], queue["topic"]
        leader = self.cluster.wait_until_serving()
        with Worker(lambda: Connection(leader.port), group, [topic]) as worker:
            configs = {**EARLIEST, DEAD_LETTERS: "failed", COPIES: "true"}
            self.assertLessEqual(configs.items(), group_configs(worker.kafka, group).items())
            self.assertEqual({(topic, 0): len(attempts)}, share_offsets(worker.kafka, group, "lag"))
            jobs = worker.join().take(len(attempts))
            self.assertEqual([(offset, attempt, str(offset).encode()) for offset, attempt in attempts.items()],
                             sorted((job.offset, job.attempt, job.value) for job in jobs))
            self.assertEqual(0, worker.acknowledge(jobs))
            # Jobs are delivered oldest first, so a finished job that ran again would precede this one.
            self.cluster.ctl("append", "--topic", topic, "new").check_returncode()
            [job] = worker.take(1)
            self.assertEqual((b"new", 1, 0), (job.value, job.attempt, worker.acknowledge([job])))
            self.assertEqual(([], 0), (worker.poll(), error_in(worker.last)))
            self.assertEqual({(topic, 0): job.offset + 1}, share_offsets(worker.kafka, group))
        self.check_dead_letters(queue)

    def check_dead_letters(self, queue: Queue) -> None:
        lines = self.cluster.ctl("tail", "--topic", "failed", "--json").stdout.splitlines()
        self.assertEqual(len(queue["dead_letters_in_failed"]), len(lines), lines)
        for offset, letter in zip(map(str, queue["dead_letters_in_failed"]), map(json.loads, lines)):
            headers = {header["name"].removeprefix("__dlq.errors."): header["value"] for header in letter["headers"]}
            self.assertEqual(offset, letter["message"])
            self.assertEqual({"topic": queue["topic"], "partition": "0", "offset": offset, "group": queue["group"],
                              "delivery.count": "1", "message": "Offset rejected by client."}, headers)

    def check_retries(self, release: str) -> None:
        """An HTTP worker has released each unfinished job once. A new leader begins their back-off again."""
        queue = expected_of(release)["http_queue"]
        group, topic = queue["group"], queue["topic"]
        leader = self.cluster.wait_until_serving()
        with Connection(leader.port) as kafka:
            self.assertEqual(str(1000 * queue["back_off_s"]), group_configs(kafka, group)["share.retry.backoff.ms"])
        worker = HttpWorker(leader.address, group, topic)
        jobs: list[TakenJob] = []
        while len(jobs) < len(queue["unfinished"]):
            taken = worker.take(10)
            self.assertTrue(taken, jobs)
            self.assertEqual(200, worker.settle("accept", taken), worker.last)
            jobs += taken
        self.assertEqual([(offset, 2) for offset in queue["unfinished"]],
                         sorted((job["offset"], job["attempt"]) for job in jobs))
        # Jobs are delivered oldest first, so a finished job that ran again would precede this one.
        self.cluster.ctl("append", "--topic", topic, "new").check_returncode()
        self.assertEqual([("new", 1)], [(job["message"], job["attempt"]) for job in worker.take(10)])

    def check_waiting_jobs(self, queue: Queue, value: str, configs: dict[str, str]) -> None:
        """The queue delivers its unfinished jobs, none of which has used up an attempt, and then only a new job."""
        group, topic = queue["group"], queue["topic"]
        leader = self.cluster.wait_until_serving()
        with Connection(leader.port) as kafka:
            self.assertLessEqual(configs.items(), group_configs(kafka, group).items())
        self.assertEqual([value.encode()] * queue.get("jobs", 1), consume(leader, topic, "%s"))
        # On a machine whose date is earlier than that of the data, a delay would last until that date.
        if int(consume(leader, topic, "%T")[0]) > 1000 * time.time():
            self.cluster.ctl("group", group, "--config", "share.delivery.delay.ms=0").check_returncode()
        with Connection(leader.port) as kafka:
            until(lambda: share_offsets(kafka, group, "lag") == {(topic, 0): len(queue["unfinished"])},
                  "the lag counts the due jobs")
        worker = HttpWorker(leader.address, group, topic)
        jobs = worker.take(10)
        self.assertEqual([(offset, value, 1) for offset in queue["unfinished"]],
                         [(job["offset"], job["message"], job["attempt"]) for job in jobs])
        self.assertEqual(200, worker.settle("accept", jobs), worker.last)
        self.cluster.ctl("append", "--topic", topic, "new").check_returncode()
        self.assertEqual(["new"], [job["message"] for job in worker.take(10)])

    def worker_of(self, group: str, topic: str) -> HttpWorker:
        return HttpWorker(self.cluster.wait_until_serving().address, group, topic)

    def check_ordered_queue(self, queue: Queue) -> None:
        """The unfinished jobs have one key, so a worker that may hold ten gets them one by one."""
        group, topic = queue["group"], queue["topic"]
        configs = json.loads(run_ctl(self.cluster, "group", group, "--json"))["configs"]
        wanted = {"share.order": "key", "share.delivery.rate": "1000/s", "share.worker.max.record.locks": "10"}
        self.assertLessEqual(wanted.items(), configs.items())
        worker = self.worker_of(group, topic)
        for offset in queue["unfinished"]:
            jobs = worker.take(10)
            self.assertEqual([(offset, "a", f"a{offset + 1}")],
                             [(job["offset"], job["key"], job["message"]) for job in jobs])
            self.assertEqual([], worker.take(10, wait="0s"))
            self.assertEqual(200, worker.settle("accept", jobs), worker.last)
        run_ctl(self.cluster, "append", "--topic", topic, "new")
        self.assertEqual(["new"], [job["message"] for job in worker.take(10)])

    def check_paused_queue(self, queue: Queue) -> None:
        group = json.loads(run_ctl(self.cluster, "group", queue["group"], "--json"))
        self.assertEqual((True, len(queue["unfinished"])), (group["paused"], group["jobs"]["waiting"]))
        worker = self.worker_of(queue["group"], queue["topic"])
        self.assertEqual([], worker.take(10, wait="200ms"))
        run_ctl(self.cluster, "queue", queue["group"], "--resume")
        self.assertEqual([(offset, 1) for offset in queue["unfinished"]],
                         [(job["offset"], job["attempt"]) for job in worker.take(10)])

    def check_timers(self, timers: dict[str, Any]) -> None:
        """A timer that has fired or was cancelled stays gone. A pending one can still be moved and cancelled."""
        queue, leader = timers["queue"], self.cluster.wait_until_serving()
        wait_for_pending(leader, queue, len(timers["pending"]))
        latest = {record["key"]: record for record in jobs_in(leader, f"{queue}.timers")}
        due_ms = {name: int(one["headers"][0]["value"]) for name, one in latest.items() if one["message"] is not None}
        self.assertEqual({name: 1000 * datetime.datetime.fromisoformat(due).timestamp()
                          for name, due in timers["pending"].items()}, due_ms)
        self.assertIsNone(latest["cancelled"]["message"])
        self.assertEqual(timers["fired"], [job["message"] for job in self.worker_of(queue, queue).take(10)])
        moved, cancelled = timers["pending"]
        call(leader, "POST", f"/v1/topics/{queue}/timers?id={moved}&delay=0s", b"now")
        call(leader, "DELETE", f"/v1/topics/{queue}/timers?id={cancelled}")
        self.assertEqual([*timers["fired"], "now"], values_so_far(leader, queue))
        wait_for_pending(leader, queue, 0)
