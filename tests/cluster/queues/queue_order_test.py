"""Order by key, rate, pause and priority as their users see them (docs/internals/job-order.md)."""
import select
import subprocess
import time

from case import SharedClusterTest
from harness import processes
from harness.waiting import until
from http_worker import HttpWorker, TakenJob
from kafka_queue_failures_test import STEADY
from queue_case import attempts_of, values_of
from queue_commands_test import WorkTest
from queue_http_test import HttpQueueTest, attempts_in
from small_kafka_share import RELEASE, configure, jobs_in

ORDERED: dict[str, object] = {"share.order": "key", "share.retry.backoff.ms": 0}
RATE, PAUSED = "share.delivery.rate", "share.delivery.paused"
INVALID_CONFIG = 40


def messages_in(jobs: list[TakenJob]) -> list[str]:
    return [job["message"] for job in jobs]


class OrderTest(HttpQueueTest, WorkTest):
    def produce_keyed(self, *values: bytes) -> None:
        """The first letter of each value is its key."""
        self.produce(*values, keys=[value[:1] for value in values])


class OrderedQueues(OrderTest, SharedClusterTest):
    node_flags = STEADY

    def test_a_job_holds_its_key_through_its_retries_and_its_dead_letter(self) -> None:
        self.create_jobs(configs=ORDERED)
        self.enable_dead_letters()
        self.produce_keyed(b"a1", b"a2", b"b1", b"a3")
        self.put("keyless")
        worker = self.http_worker(self.followers[0])
        first, *others = worker.take(10)
        self.assertEqual({"a1": 1, "b1": 1, "keyless": 1}, attempts_in([first, *others]))
        self.wait_for_jobs(waiting=2, running=3)
        self.assertNotIn("retrying", self.objects("group", self.name)[0]["jobs"])
        self.assertEqual((200, []), (worker.settle("accept", others), worker.take(10, "0s")))
        worker.settle("release", [first])
        self.assertEqual({"a1": 2}, attempts_in(retried := worker.take(10)))
        worker.settle("reject", retried)
        self.assertEqual((["a2"], ["a1"]), (messages_in(second := worker.take(10)), self.dead_letters()))
        self.ctl("redrive", self.name)
        worker.settle("accept", second)
        self.assertEqual(["a3"], messages_in(third := worker.take(10)))
        worker.settle("accept", third)
        self.assertEqual({"a1": 1}, attempts_in(worker.take(10)))

    def test_a_take_without_wait_finds_the_job_behind_many_reads_of_blocked_ones(self) -> None:
        self.create_jobs(configs=ORDERED)
        for _ in range(30):
            self.produce_keyed(b"a" * 400_000)
        self.produce_keyed(b"b")
        worker = self.http_worker()
        self.assertEqual(["a", "b"], [job["key"] for _ in range(2) for job in worker.take(wait="0s")])

    def test_a_kafka_worker_keeps_its_lock_without_its_connection_but_not_after_closing(self) -> None:
        crashing, closing = self.create_queue(ORDERED), self.worker().join()
        self.produce_keyed(b"a1", b"a2", b"b1", b"b2")
        self.assertEqual([b"a1", b"b1"], values_of(crashing.take(1) + closing.take(1)))
        crashing.disconnect()
        closing.close()
        worker = self.worker().join()
        self.assertEqual({b"b1": 2}, attempts_of(jobs := worker.take(1)))
        self.assertEqual((0, [b"b2"]), (worker.acknowledge(jobs), values_of(worker.take(1))))
        self.assert_gets_nothing(worker)

    def test_the_order_can_be_turned_on_and_off_while_a_job_runs(self) -> None:
        worker = self.create_queue()
        self.produce_keyed(b"a1", b"a2", b"b1")
        worker.take(1)
        self.configure(ORDERED)
        self.assertEqual([b"b1"], values_of(worker.take(1)))
        self.assert_gets_nothing(worker)
        self.configure({"share.order": None})
        self.assertEqual([b"a2"], values_of(worker.take(1)))

    def test_bad_configs_are_refused(self) -> None:
        self.ctl("queue", self.name)
        before = self.objects("queue", self.name)[0]["configs"]
        for name, value in (("share.order", "partition"), (PAUSED, "soon"), (RATE, "0/s"), (RATE, "10"),
                            (RATE, "1/d"), (RATE, "1000001/s")):
            self.assertIn(f"{name} has to be", self.refusal(1, "queue", self.name, f"--config={name}={value}"))
            self.assertEqual(INVALID_CONFIG, configure(self.connect(), self.name, {name: value}))
        self.assertEqual(before, self.objects("queue", self.name)[0]["configs"])


class PacedQueues(OrderTest, SharedClusterTest):
    node_flags = STEADY

    def test_all_workers_share_the_rate_even_within_a_batch(self) -> None:
        kafka, http = self.create_queue({RATE: "20/s"}), self.http_worker(self.followers[0])
        self.produce(*[b"job"] * 100)
        began, count = time.monotonic(), 0
        while count < 50:
            count += len(kafka.poll(mode=0)) + len(http.take(100))
            self.assertLessEqual(count, 1 + 20 * (time.monotonic() - began + 1))

    def test_a_retry_uses_credit_and_a_waiting_fetch_notices_a_new_rate(self) -> None:
        worker = self.create_queue({RATE: "1/h"})
        self.produce(b"job")
        self.assertEqual(0, worker.acknowledge(worker.take(1), RELEASE))
        self.assert_gets_nothing(worker)
        worker.begin_to_fetch(max_wait_ms=30_000)
        self.configure({RATE: "100/s"})
        self.assertEqual({b"job": 2}, attempts_of(jobs_in(worker.receive())))

    def test_a_reset_gives_no_new_credit(self) -> None:
        self.create_jobs(b"job", configs={RATE: "1/h"})
        worker = self.http_worker()
        self.assertEqual(200, worker.settle("accept", worker.take()))
        self.request("PUT", f"groups/{self.name}/{self.name}", type="share", offset=0, back=True)
        self.assertEqual([], worker.take(wait="500ms"))

    def test_a_paused_queue_takes_verdicts_and_delivers_nothing_until_it_is_resumed(self) -> None:
        self.ctl("queue", self.name)
        self.put("running", "waiting")
        worker, kafka = self.http_worker(self.followers[0]), self.worker().join()
        running = worker.take()
        self.assertIn(f"paused the queue {self.name}", self.ctl("queue", self.name, "--pause"))
        self.assertIn(f"{self.name} is paused", self.ctl("queues"))
        waiting = worker.send("take?wait=30s")
        self.assert_gets_nothing(kafka)
        self.assertEqual([200, 200], [worker.settle(action, running) for action in ("renew", "reject")])
        self.assertEqual(["running"], until(self.dead_letters, "the dead letter is written"))
        self.assertEqual(([], []), (worker.take(wait="0s"), select.select([waiting.sock], [], [], 0)[0]))
        self.ctl("queue", self.name, "--resume")
        self.assertEqual((200, ["waiting"]), (worker.receive(waiting), messages_in(worker.last)))
        self.assertNotIn(f"{self.name} is paused", self.ctl("queues"))

    def test_work_says_that_its_queue_is_paused(self) -> None:
        self.ctl("queue", self.name)
        self.ctl("queue", self.name, "--pause")
        line = [self.cluster.program("bellwetherctl"), "work", self.name, "--clusterip", self.leader.address,
                "--", "/bin/true"]
        worker = processes.start(line, stderr=subprocess.PIPE, text=True)
        self.addCleanup(processes.kill, worker)
        self.assertTrue(select.select([worker.stderr], [], [], 60)[0])
        self.assertIn(f"the group {self.name} is paused", worker.stderr.readline())

    def test_pause_creates_no_queue(self) -> None:
        self.assertIn("there is no queue", self.refusal(1, "queue", self.name, "--pause"))
        self.assertNotIn(self.name, self.ctl("queues"))
        self.refusal(2, "queue", self.name, "--pause", "--resume")


class Priorities(OrderTest, SharedClusterTest):
    node_flags = STEADY

    def create_topics(self) -> str:
        """Returns the name of the second, urgent topic."""
        self.create_jobs(b"usual 1", b"usual 2")
        self.create_topic(urgent := f"{self.name}-urgent", 2)
        return urgent

    def test_a_take_serves_the_first_topic_with_a_job_and_verdicts_go_to_that_topic(self) -> None:
        urgent = self.create_topics()
        worker = HttpWorker(self.followers[0].address, self.name, f"{urgent},{self.name}")
        self.assertEqual([(self.name, "usual 1")], [(job["topic"], job["message"]) for job in worker.take()])
        self.ctl("append", "--topic", urgent, "--partition=1", "urgent")
        [job] = worker.take(10)
        self.assertEqual((urgent, 1, "urgent"), (job["topic"], job["partition"], job["message"]))
        self.assertEqual([400, 400, 200], [HttpWorker(worker.address, self.name, topic).settle("accept", [job])
                                           for topic in (f"{urgent},{self.name}", self.name, urgent)])
        self.assertNotIn("topic", self.http_worker().take()[0])
        waiting = worker.send("take?wait=30s")
        self.produce(b"late")
        self.assertEqual((200, ["late"]), (worker.receive(waiting), messages_in(worker.last)))

    def test_simultaneous_takes_do_not_pass_a_topic_that_one_of_them_is_reading(self) -> None:
        urgent = self.create_topics()
        self.ctl("append", "--topic", urgent, "--partition=0", stdin="urgent\n" * 20)
        worker = HttpWorker(self.cluster.wait_until_serving().address, self.name, f"{urgent},{self.name}")
        for take in [worker.send("take") for _ in range(20)]:
            self.assertEqual((200, ["urgent"]), (worker.receive(take), messages_in(worker.last)))

    def test_bad_lists_change_nothing(self) -> None:
        self.create_jobs(b"job")
        address = self.followers[0].address
        for topics in (f"{self.name},", f",{self.name}", f"{self.name},{self.name}", f"{self.name},a%20b",
                       "a,b,c,d,e,f,g,h,i"):
            self.assertEqual(400, HttpWorker(address, self.name, topics).post("take"), topics)
        worker = HttpWorker(address, self.name, f"{self.name},missing")
        until(lambda: worker.post("take") == 404 and "missing" in worker.last[0]["message"], "the topic is named")
        self.assertNotIn(self.name, self.ctl("queues"))
        self.assertIn("--group", self.refusal(2, "work", "a", "b", "--", "true"))
        self.assertIn("twice", self.refusal(2, "work", "a", "a", "--group=g", "--", "true"))
        self.assertIn("at most 8", self.refusal(2, "work", *"abcdefghi", "--group=g", "--", "true"))

    def test_work_serves_its_topics_by_priority(self) -> None:
        self.create_jobs(b"first", b"second")
        self.ctl("topic", later := f"{self.name}-later", "--partitions=1")
        self.ctl("append", "--topic", later, stdin="third\nrejected\n")
        script = 'JOB=$(cat); echo "$BELLWETHER_JOB_TOPIC $JOB" >>out; [ $JOB != rejected ] || exit 65'
        self.start_worker(self.followers[0], script, later, "--group", self.name)
        self.assertEqual([f"{self.name} first", f"{self.name} second", f"{later} third", f"{later} rejected"],
                         self.lines(4))
        self.wait_for_jobs(waiting=0, running=0, dead_letters=1)
        self.assertEqual(["rejected"], self.dead_letters())


class OrderOnBadDays(OrderTest):
    def test_a_new_leader_holds_the_keys_of_running_jobs_and_delivers_the_others(self) -> None:
        self.cluster.start(3)
        self.create_jobs(configs=ORDERED)
        self.produce_keyed(b"a1", b"a2", b"b1", b"b2", b"c1")
        accepted, renewed = self.http_worker().take(2)
        self.cluster.wait_until_whole(3).kill()
        worker = self.http_worker()
        self.assertEqual(["c1"], messages_in(worker.take(10)))
        self.assertEqual([200, 200], [worker.settle("accept", [accepted]), worker.settle("renew", [renewed])])
        self.assertEqual({"a2": 1}, attempts_in(worker.take(10)))
