"""No default drops a job: retries, retention and transactions (QU23, QU24)."""
import os
import random
import tempfile

from case import SharedClusterTest
from harness import processes
from harness.waiting import DEADLINE_S, until
from http_worker import HttpWorker
from kafka_queue_failures_test import STEADY
from queue_commands_test import NO_BACKOFF, WorkTest
from small_kafka_transactions import Transactor

KEEP, LETTERS = "share.keep.unfinished", "errors.deadletterqueue.topic.name"
DELAY = ("--config", "share.delivery.delay.ms=60000")


class DefaultsTest(WorkTest):
    def http_worker(self, name: str = "") -> HttpWorker:
        return HttpWorker(self.cluster.wait_until_serving().address, name or self.name, name or self.name)

    def wait_for_messages(self, topic: str, count: int) -> None:
        until(lambda: self.request("GET", f"topics/{topic}")[0]["messages"] == count, f"{topic} has {count} messages")

    def doctor(self, words: str) -> str:
        return str(until(lambda: words in (text := self.cluster.ctl("doctor").stdout.decode()) and text,
                         f"doctor says: {words}"))


class QueueDefaults(DefaultsTest, SharedClusterTest):
    size = 1
    node_flags = ("--default-retention", "1s")

    def test_a_group_of_take_gets_only_the_missing_configs_and_repeats_its_last_attempt(self) -> None:
        self.request("PUT", f"topics/{self.name}", retention="1d")
        self.ctl("group", self.name, *NO_BACKOFF, "--config", "share.delivery.count.limit=2")
        self.put("job")
        worker = self.http_worker()
        for attempt in (1, 2, 2, 2):
            self.assertEqual([attempt], [job["attempt"] for job in worker.take()])
            self.assertEqual(200, worker.settle("release", worker.last))
        self.ctl("group", self.name, "--config", "share.window.mode=")
        self.assertEqual(200, worker.settle("reject", worker.take()))
        [group] = self.objects("group", self.name)
        self.assertEqual(({"share.delivery.count.limit": "2", "share.failed.records": "retry",
                           "share.retry.backoff.ms": "0"}, 1), (group["configs"], group["jobs"]["skipped"]))

    def test_queue_gives_dead_letters_to_a_group_of_take_with_another_name(self) -> None:
        self.request("PUT", f"topics/{self.name}")
        HttpWorker(self.leader.address, "mailers", self.name).take(wait="0")
        self.assertEqual("mailers.dead", self.objects("queue", "mailers")[0]["configs"][LETTERS])

    def test_age_deletes_only_finished_jobs_and_redriven_letters(self) -> None:
        self.ctl("queue", self.name)
        self.put("accepted", "rejected", "waiting")
        worker = self.http_worker()
        self.assertEqual([200, 200], [worker.settle(action, worker.take()) for action in ("accept", "reject")])
        self.wait_for_messages(self.name, 1)
        self.doctor(f"for an unfinished job of the group {self.name}")
        self.doctor(f"for dead letters of the group {self.name}")
        for topic, remedy in ((self.name, f"{KEEP}=false"), (f"{self.name}.dead", "--discard")):
            self.assertIn(remedy, self.cluster.ctl("topic", topic, "--retention", "2s", "--yes").stderr.decode())
        self.ctl("redrive", self.name)
        self.wait_for_messages(f"{self.name}.dead", 0)
        self.assertEqual(["waiting"], [job["message"] for job in worker.take()])
        self.ctl("topic", self.name, "--config", f"{KEEP}=false", "--yes")
        self.wait_for_jobs(lost=2)

    def test_no_command_lets_a_delay_reach_a_retention_that_deletes_jobs(self) -> None:
        self.ctl("topic", self.name, "--retention", "1m")
        self.assertIn(KEEP, self.refusal(1, "queue", self.name, *DELAY))
        self.assertNotIn(self.name, self.ctl("groups"))
        self.ctl("queue", self.name)
        self.assertIn(KEEP, self.refusal(1, "group", self.name, *DELAY))
        self.ctl("topic", self.name, "--retention", "61s")
        self.ctl("queue", self.name, *DELAY)
        for change in (("--retention", "1m"), ("--config", "retention.ms=1")):
            self.assertIn(KEEP, self.refusal(1, "topic", self.name, *change))
        self.ctl("topic", self.name, "--retention", "1m", "--config", f"{KEEP}=true")
        self.assertIn(KEEP, self.refusal(1, "topic", self.name, "--config", f"{KEEP}="))
        self.request("PUT", f"topics/{self.name}", configs={KEEP: "false"})
        self.doctor(f"the retention deletes the jobs of {self.name}")

    def test_an_unstarted_job_waits_for_its_delay(self) -> None:
        self.ctl("queue", self.name)
        self.put("job")
        worker = self.http_worker(self.name)
        self.assertEqual(200, worker.post(f"release?unstarted=true&delay=2s&receipt={worker.take()[0]['receipt']}"))
        self.assertEqual(([], [1]), (worker.take(wait="0"), [job["attempt"] for job in worker.take()]))

    def test_jobs_that_were_delivered_uncommitted_still_finish(self) -> None:
        self.ctl("queue", self.name, *NO_BACKOFF, "--config", "share.isolation.level=read_uncommitted")
        producer, worker = Transactor(self.connect(), self.name), self.http_worker()
        self.assertEqual(0, producer.produce(self.name, [b"accepted", b"rejected", b"released"]))
        jobs = [worker.take() for _ in range(3)]
        self.ctl("queue", self.name, "--config", "share.isolation.level=")
        self.assertEqual([200] * 3, list(map(worker.settle, ("accept", "reject", "release"), jobs)))
        self.assertEqual(["rejected"], until(self.dead_letters, "the dead letter is written"))
        self.assertEqual(0, producer.end(False))
        self.put("next")
        self.assertEqual(["next"], [job["message"] for job in worker.take()])
        self.assertEqual((200, 5), (worker.settle("accept", worker.last), self.described("start")))


class QueueDefaultsHistory(DefaultsTest):
    """Each committed job is accepted or rejected in the end, and no finished or aborted job is delivered.

    BELLWETHER_SEED chooses another history. The unit test ShareDefaults has many more, and longer ones.
    """

    GROUPS = ("by-queue", "by-work", "by-take")

    def setUp(self) -> None:
        super().setUp()
        self.random = random.Random(os.environ.get("BELLWETHER_SEED", "1"))
        self.unfinished: dict[str, set[str]] = {name: set() for name in self.GROUPS}
        self.jobs = 0

    def submit(self, name: str) -> None:
        producer = Transactor(self.connect(), name)
        for commits in self.random.choices((True, False), k=3):
            values = [f"job {self.jobs + number}" for number in range(self.random.randint(1, 4))]
            self.jobs += len(values)
            self.assertEqual(0, producer.produce(name, [value.encode() for value in values]))
            self.assertEqual(0, producer.end(commits))
            self.unfinished[name].update(values if commits else ())

    def serve(self, name: str, verdicts: tuple[str, ...], count: int) -> None:
        worker = self.http_worker(name)
        for verdict in self.random.choices(verdicts, k=count):
            for job in worker.take(wait="0"):
                self.assertIn(job["message"], self.unfinished[name])
                self.assertEqual(200, worker.settle(verdict, [job]))
                if verdict != "release":
                    self.unfinished[name].remove(job["message"])

    def fail_over(self) -> None:
        leader = self.cluster.wait_until_serving()
        leader.kill()
        self.cluster.wait_until_serving()
        leader.start()
        self.cluster.wait_until_whole(3)

    def restore(self, name: str) -> None:
        backup = f"{self.enterContext(tempfile.TemporaryDirectory())}/backup"
        for command in (("backup", backup), ("topic", name, "--remove", "--yes"),
                        ("restore", backup, "--topic", name)):
            done = self.cluster.ctl(*command)
            self.assertEqual(0, done.returncode, done)

    def test_through_outages_transactions_retention_a_failover_and_a_restore(self) -> None:
        self.cluster.flags = [*STEADY, "--default-retention", "1s"]
        self.cluster.start(3)
        self.ctl("queue", "by-queue")
        for name in self.GROUPS[1:]:
            self.request("PUT", f"topics/{name}", retention="1d")
        work = processes.start([self.cluster.program("bellwetherctl"), "work", "by-work", "--clusterip",
                                self.cluster.nodes[0].address, "--", "false"])
        self.addCleanup(processes.kill, work)
        until(lambda: "by-work" in self.ctl("queues"), "work has created its group")
        work.terminate()
        self.assertEqual(0, work.wait(DEADLINE_S))
        self.http_worker("by-take").take(wait="0")
        events = [self.fail_over, lambda: self.restore(self.random.choice(self.GROUPS))]
        for event in self.random.sample(events, len(events)):
            for name in self.GROUPS:
                self.submit(name)
                self.serve(name, ("accept", "accept", "reject", "release"), 4)
                self.serve(name, ("release",), self.random.choice((2, 60)))
            event()

        def has_finished() -> bool:
            for name in self.GROUPS:
                self.serve(name, ("accept",), 5)
            return not any(self.unfinished.values())
        until(has_finished, "all committed jobs are finished")
        self.serve("by-queue", ("accept",), 1)
        self.wait_for_messages("by-queue", 0)
        for name in self.GROUPS:
            self.assertEqual(0, self.objects("group", name)[0]["jobs"]["lost"])
