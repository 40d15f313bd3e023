"""HTTP workers, and the configs that make a share group a queue for real jobs (QU12 to QU16)."""
import select
import time

from backup_test import BackupTest
from case import SharedClusterTest
from harness.cluster import Node
from harness.waiting import until
from http_worker import HttpWorker, TakenJob
from kafka_queue_failures_test import STEADY, FullDiskQueueTest
from queue_case import LONG_LOCKS, QueueTest, attempts_of, values_of
from small_kafka_share import RELEASE

ACTIONS = ("accept", "release", "reject", "renew")


def attempts_in(jobs: list[TakenJob]) -> dict[str, int]:
    return {job["message"]: job["attempt"] for job in jobs}


class HttpQueueTest(QueueTest):
    def http_worker(self, node: Node | None = None) -> HttpWorker:
        return HttpWorker((node or self.cluster.wait_until_serving()).address, self.name, self.name)

    def create_jobs(self, *values: bytes, configs: dict[str, object] | None = None) -> None:
        self.create_topic(self.name)
        self.configure({**LONG_LOCKS, **(configs or {})})
        if values:
            self.produce(*values)


class HttpWorkers(HttpQueueTest, SharedClusterTest):
    node_flags = STEADY

    def test_a_follower_relays_each_verdict(self) -> None:
        self.create_jobs(b"accepted", b"rejected", b"released", b"renewed", configs={"share.retry.backoff.ms": 0})
        self.enable_dead_letters()
        worker, other = map(self.http_worker, self.followers)
        accepted, rejected, released, renewed = worker.take(10)
        self.assertEqual(("accepted", 0, 0, 1, 3_600_000),
                         tuple(accepted[field] for field in ("message", "partition", "offset", "attempt", "lock_ms")))
        for action, job in (("accept", accepted), ("reject", rejected), ("release", released), ("renew", renewed)):
            self.assertEqual(200, other.settle(action, [job]), other.last)
        self.assertEqual({"released": 2}, attempts_in(worker.take(10)))
        self.assertEqual([], worker.take(wait="100ms"))
        self.assertEqual(["rejected"], until(self.dead_letters, "the dead letter is written"))
        self.assertEqual([409] * 4, [worker.settle(action, [released]) for action in ACTIONS])
        self.assertEqual([200, 200, 200, 409], [worker.settle(action, [accepted]) for action in ACTIONS])
        self.assertEqual(409, worker.settle("accept", [released, renewed]))
        self.assertEqual(([released["receipt"]], 1), (worker.last[0]["refused"], self.described("lag")))

    def test_bad_calls_change_nothing(self) -> None:
        worker = self.http_worker(self.followers[0])
        self.assertEqual(404, worker.post("take"))
        self.create_jobs(b"job")
        [job] = worker.take()
        receipt = job["receipt"]
        mistyped = receipt[:23] + "1" + receipt[24:]
        for call in ("take?limit=0", "take?limit=101", "take?wait=61s", "take?wait=soon", "accept", "accept?receipt=x",
                     f"accept?receipt={mistyped}", f"accept?receipt={receipt},{mistyped}"):
            self.assertEqual(400, worker.post(call), call)
        self.assertEqual(400, HttpWorker(worker.address, "other", self.name).settle("accept", [job]))
        self.assertEqual((1, []), (self.described("lag"), worker.take(wait="0s")))
        self.request("PUT", f"groups/consumers/{self.name}", offset=0)
        self.assertEqual(409, HttpWorker(worker.address, "consumers", self.name).post("take"))

    def test_a_wait_ends_with_a_job_that_no_worker_gets_after_it_has_gone(self) -> None:
        self.create_jobs()
        self.http_worker().take(wait="0s")
        gone = [self.http_worker(node).send("take?wait=60s") for node in self.cluster.nodes]
        worker = self.http_worker(self.followers[0])
        self.assertEqual([], select.select([connection.sock for connection in gone], [], [], 0.2)[0])
        for connection in gone:
            connection.close()
        waiting = worker.send("take?wait=60s")
        self.assertEqual([], select.select([waiting.sock], [], [], 0.5)[0])
        self.produce(b"job")
        self.assertEqual((200, {"job": 1}), (worker.receive(waiting), attempts_in(worker.last)))

    def test_receipts_and_waits_outlive_a_handover(self) -> None:
        self.create_jobs(b"accepted", b"renewed", b"released")
        worker = self.http_worker(self.followers[0])
        accepted, renewed, released = worker.take(3)
        self.move_leader(self.followers[1])
        self.assertEqual([200] * 3, [worker.settle("accept", [accepted]), worker.settle("renew", [renewed]),
                                     worker.settle("release", [released])])
        self.assertEqual({"released": 1}, attempts_in(again := worker.take(3)))
        self.assertEqual(200, worker.settle("accept", [renewed, *again]))
        waiting = worker.send("take?wait=60s")
        self.move_leader(self.leader)
        self.produce(b"new")
        self.assertEqual((200, {"new": 1}), (worker.receive(waiting), attempts_in(worker.last)))

    def test_both_kinds_of_workers_share_a_group_and_its_worker_limit(self) -> None:
        kafka = self.create_queue({"share.worker.max.record.locks": 1})
        self.produce(b"first", b"second", b"third")
        self.assertEqual([b"first"], values_of(first := kafka.take(1)))
        self.assert_gets_nothing(kafka)
        self.assertEqual({"second": 1}, attempts_in(self.http_worker().take(5)))
        self.assertEqual(0, kafka.acknowledge(first))
        self.assertEqual([b"third"], values_of(kafka.take(1)))

    def test_a_retry_waits_for_its_back_off_and_is_counted(self) -> None:
        kafka = self.create_queue({"share.retry.backoff.ms": 5000})
        self.produce(b"retried", b"other")
        retried, other = kafka.take(2)
        released = time.monotonic()
        self.assertEqual([0, 0], [kafka.acknowledge([retried], RELEASE), kafka.acknowledge([other])])
        [group] = self.request("GET", f"groups/{self.name}")
        self.assertEqual((1, 1), (group["jobs"]["waiting"], group["jobs"]["retrying"]))
        self.assertEqual({b"retried": 2}, attempts_of(kafka.take(1)))
        self.assertGreater(time.monotonic() - released, 4.99)

    def test_a_job_waits_for_the_delay(self) -> None:
        self.create_jobs(configs={"share.delivery.delay.ms": 1000})
        produced = time.monotonic()
        self.produce(b"delayed")
        self.assertEqual({"delayed": 1}, attempts_in(self.http_worker().take()))
        self.assertGreater(time.monotonic() - produced, 0.99)

    def test_a_lock_that_expires_ends_the_attempt_but_a_late_accept_counts(self) -> None:
        self.create_jobs(b"late", configs={"share.record.lock.duration.ms": 1000, "share.retry.backoff.ms": 600_000})
        worker = self.http_worker()
        jobs = worker.take()
        until(lambda: self.request("GET", f"groups/{self.name}")[0]["jobs"].get("retrying"), "the lock expires")
        self.assertEqual((200, 0), (worker.settle("accept", jobs), self.described("lag")))

    def test_large_jobs_come_in_several_responses_without_losing_an_attempt(self) -> None:
        self.create_jobs()
        for letter in b"abcd":
            self.produce(bytes([letter]) * 400_000)
        worker, jobs = self.http_worker(self.followers[0]), list[TakenJob]()
        while len(jobs) < 4:
            jobs += worker.take(4)
            self.assertLess(len(worker.last), 4)
        self.assertEqual({letter * 400_000: 1 for letter in "abcd"}, attempts_in(jobs))


class HttpWorkersOnBadDays(HttpQueueTest, FullDiskQueueTest, BackupTest):
    def test_a_member_stops_in_spite_of_waiting_calls(self) -> None:
        self.cluster.flags = STEADY
        self.cluster.start(3)
        self.create_jobs()
        leader = self.cluster.wait_until_whole(3)
        survivor, follower = (node for node in self.cluster.nodes if node is not leader)
        worker = self.http_worker(survivor)
        worker.take(wait="0s")
        waiting, *others = (self.http_worker(node).send("take?wait=60s") for node in (survivor, follower, leader))
        for node, connection in zip((follower, leader), others, strict=True):
            self.addCleanup(connection.close)
            began = time.monotonic()
            node.stop()
            self.assertLess(time.monotonic() - began, 30)
            node.start()
            self.cluster.wait_until_whole(3)
        self.produce(b"job")
        self.assertEqual((200, {"job": 1}), (worker.receive(waiting), attempts_in(worker.last)))

    def test_a_restore_keeps_the_configs_and_the_receipts_of_running_jobs(self) -> None:
        node = self.cluster.add_node()
        self.create_jobs(b"running", b"waiting")
        self.assertEqual(404, HttpWorker(node.address, self.name, "missing").post("take"))
        running = self.http_worker().take()
        self.configure({"share.worker.max.record.locks": 1})
        self.back_up()
        self.produce(b"undone")
        undone = [self.http_worker().take() for _ in range(2)][-1]
        node.kill()
        node.id = None
        worker = self.http_worker(self.restore())
        self.produce(b"new")
        self.assertEqual([409, 200], [worker.settle("reject", undone), worker.settle("accept", running)])
        self.assertEqual({"waiting": 1}, attempts_in(waiting := worker.take(5)))
        self.assertEqual(200, worker.settle("accept", waiting))
        self.assertEqual({"new": 1}, attempts_in(worker.take()))

    def test_jobs_are_finished_on_a_full_disk(self) -> None:
        self.start_on_small_disk()
        self.create_jobs(b"first", b"second")
        worker = self.http_worker()
        first = worker.take()
        self.fill_disk()
        self.assertEqual([200, 200], [worker.settle("accept", first), worker.settle("accept", worker.take())])
        self.assertEqual(0, self.described("lag"))
