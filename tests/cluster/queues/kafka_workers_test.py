"""Share groups with real clients at their default settings. client_drivers.py describes the workers and their jobs."""
import itertools
import shutil
from collections.abc import Callable, Mapping

from backup_test import BackupTest
from case import compiles_go, thorough, with_apache_kafka
from client_drivers import worker_command
from harness.cluster import Cluster
from harness.waiting import DEADLINE_S, until
from kafka_programs import Program, make_log
from logs_restored_test import call
from small_kafka import Connection
from small_kafka_share import EARLIEST, configure

GROUP, DEAD_LETTERS, PARTITIONS = "workers", "dead-letters", 2
LOCK_MS = "share.record.lock.duration.ms"


def set_configs(cluster: Cluster, group: str, configs: Mapping[str, object]) -> None:
    def is_stored() -> bool:
        with Connection(cluster.wait_until_serving().port) as kafka:
            return configure(kafka, group, configs) == 0
    until(is_stored, f"the configs of {group} are stored")


def make_queue(cluster: Cluster, group: str, configs: Mapping[str, object]) -> None:
    """The group starts at the first offsets, and copies its failed jobs to DEAD_LETTERS."""
    done = cluster.ctl("topic", DEAD_LETTERS, "--partitions=1", "--config=errors.deadletterqueue.group.enable=true")
    assert done.returncode == 0, done.stderr
    set_configs(cluster, group, {**EARLIEST, "errors.deadletterqueue.topic.name": DEAD_LETTERS,
                                 "errors.deadletterqueue.copy.record.enable": "true", **configs})


class WorkersTest(BackupTest):
    client: str

    def start(self, nodes: int, *modes: str) -> None:
        """Returns when one worker of each mode is at work."""
        self.command = worker_command(self.client)
        self.addresses = ",".join(node.address for node in self.cluster.start(nodes))
        self.numbers = itertools.count()
        make_log(self.cluster, "orders", PARTITIONS)
        # No lock expires unless a test wants it to, so that a slow machine cannot end an attempt.
        make_queue(self.cluster, GROUP, {LOCK_MS: 3_600_000})
        self.workers = [Program(self.cluster, [*self.command, self.addresses, GROUP, mode]) for mode in modes]
        for worker in self.workers:
            self.addCleanup(worker.kill)
        self.wait_until_all_work()

    def wait(self, condition: Callable[[], object], what: str) -> None:
        def step() -> object:
            for worker in self.workers:
                self.assertIsNone(worker.process.poll(), "a worker has exited")
            return condition()
        try:
            until(step, what, 2 * DEADLINE_S, 0.1)
        except AssertionError as error:
            error.add_note(self.workers[0].stderr.read_text()[-5000:])
            raise

    def send(self, *jobs: str, partition: int = 0) -> None:
        done = self.cluster.ctl("append", "--topic=orders", f"--partition={partition}", "--timeout=50",
                                stdin="\n".join(jobs).encode())
        self.assertEqual(0, done.returncode, done.stderr)

    def send_plain(self, count: int, partition: int = 0) -> set[str]:
        jobs = {f"plain:{next(self.numbers)}" for _ in range(count)}
        self.send(*jobs, partition=partition)
        return jobs

    def begin_job(self, kind: str) -> tuple[str, Callable[[], None]]:
        """Returns a `stuck` or `slow` job that is running, and a function that lets it finish."""
        file = self.cluster.directory / f"finished-{next(self.numbers)}"
        self.send(job := f"{kind}:{file}")
        self.wait(lambda: self.workers_of(job), f"{job} is running")
        return job, file.touch

    def said(self, verb: str) -> list[str]:
        return [word for worker in self.workers for word in worker.said(verb)]

    def workers_of(self, job: str) -> list[Program]:
        return [worker for worker in self.workers if job in worker.said("handled")]

    def attempts(self, job: str) -> list[int]:
        """Returns the delivery count of each delivery of the job."""
        return sorted(int(word.split("#")[1]) for word in self.said("attempt") if word.startswith(f"{job}#"))

    def values(self, topic: str) -> list[str]:
        return [line["message"] for line in call(self.cluster.wait_until_serving(), "GET", f"topics/{topic}/messages")]

    def wait_until_idle(self) -> None:
        jobs = set(self.values("orders"))
        self.wait(lambda: jobs <= set(self.said("handled")), "each job has been delivered")
        self.wait(lambda: call(self.cluster.wait_until_serving(), "GET", f"groups/{GROUP}")[0]["lag"] == 0,
                  "each job is done")

    def wait_until_all_work(self) -> None:
        """Sends jobs to a single partition until each worker has had one of them."""
        sent: set[str] = set()

        def have_all_worked() -> bool:
            sent.update(self.send_plain(1))
            return all(sent & set(worker.said("handled")) for worker in self.workers)
        self.wait(have_all_worked, "each worker has had a new job")
        self.wait_until_idle()

    def end(self, *failed: str) -> None:
        self.wait_until_idle()
        for worker in self.workers:
            worker.end()
        self.assertCountEqual(failed, self.values(DEAD_LETTERS))


class EveryClient:
    """Tests for the subclasses of WorkersTest."""

    def test_workers_share_a_partition_and_get_each_job_once(self: WorkersTest) -> None:
        self.start(1, "implicit", "explicit")
        # These are more jobs than the window of a partition holds.
        for partition in range(PARTITIONS):
            self.send_plain(5000, partition)
        self.end()
        self.assertCountEqual([f"{job}#1" for job in self.values("orders")], self.said("attempt"))

    def test_a_released_job_is_retried_and_a_failed_job_gets_a_dead_letter(self: WorkersTest) -> None:
        self.start(1, "explicit", "explicit")
        expected = {"before": [1], "flaky:": [1, 2, 3], "invalid:": [1], "hopeless:": [1, 2, 3, 4, 5], "after": [1]}
        self.send(*expected)
        self.end("invalid:", "hopeless:")
        self.assertEqual(expected, {job: self.attempts(job) for job in expected})

    def test_the_job_of_a_crashed_worker_goes_to_another_without_waiting_for_its_lock(self: WorkersTest) -> None:
        self.start(1, "implicit", "implicit")
        job, finish = self.begin_job("stuck")
        [crashed] = self.workers_of(job)
        self.workers.remove(crashed)
        crashed.kill()
        finish()
        self.wait(lambda: self.attempts(job), "the other worker has the job")
        self.assertEqual([2], self.attempts(job))

    def test_the_job_of_a_hung_worker_goes_to_another_when_its_lock_expires(self: WorkersTest) -> None:
        self.start(1, "explicit", "explicit")
        set_configs(self.cluster, GROUP, {LOCK_MS: 2000, "share.delivery.count.limit": 10})
        job, finish = self.begin_job("stuck")
        self.wait(lambda: len(self.workers_of(job)) == 2, "the other worker has the job")
        finish()
        self.wait_until_all_work()
        self.end()

    def test_a_killed_leader_costs_no_attempt_and_repeats_no_accepted_job(self: WorkersTest) -> None:
        self.start(3, "implicit", "explicit")
        accepted = {job: self.attempts(job) for job in self.values("orders")}
        job, finish = self.begin_job("stuck")
        self.cluster.wait_until_whole(3).kill()
        self.cluster.wait_until_serving()
        finish()
        self.wait_until_all_work()
        self.end()
        self.assertEqual({1}, set(self.attempts(job)))
        self.assertEqual(accepted, {job: self.attempts(job) for job in accepted})

    def test_a_restore_repeats_only_the_job_that_was_accepted_after_the_backup(self: WorkersTest) -> None:
        self.start(1, "explicit", "explicit")
        job, finish = self.begin_job("stuck")
        self.back_up()
        finish()
        # The restore loses these jobs, so the workers have seen later offsets than the backup has.
        self.wait_until_all_work()
        [node] = self.cluster.nodes
        node.kill()
        shutil.rmtree(node.data)
        self.ctl("restore", self.folder, "--data-dir", node.data)
        node.start()
        until(lambda: self.cluster.is_voter(node), "the restored node votes")
        self.wait_until_all_work()
        self.send("invalid:")
        self.end("invalid:")
        self.assertEqual({job: [1, 1]},
                         {one: self.attempts(one) for one in self.values("orders") if self.attempts(one) != [1]})

    @thorough("it restarts a node sixty times")
    def test_no_job_fails_through_twenty_rolling_restarts(self: WorkersTest) -> None:
        """A job is running through each round, and others arrive before each restart."""
        self.start(3, "implicit", "explicit")
        for _ in range(20):
            _, finish = self.begin_job("stuck")
            for number, node in enumerate(self.cluster.nodes):
                self.send_plain(20, number % PARTITIONS)
                node.stop()
                node.start()
                self.cluster.wait_until_whole(3)
            finish()
            self.wait_until_idle()
        self.wait_until_all_work()
        self.end()
        self.assertEqual([], [attempt for attempt in self.said("attempt") if not attempt.endswith("#1")])


class RenewingClient(EveryClient):
    def test_a_renewed_job_outlasts_its_lock(self: WorkersTest) -> None:
        self.start(1, "explicit", "explicit")
        set_configs(self.cluster, GROUP, {LOCK_MS: 8000})
        job, finish = self.begin_job("slow")
        [worker] = self.workers_of(job)
        began = worker.lines[-1][0]
        self.wait(lambda: worker.lines[-1][0] > began + 12, "the worker has renewed the job for longer than its lock")
        finish()
        self.end()
        self.assertEqual(([worker], {1}), (self.workers_of(job), set(self.attempts(job))))


class LibrdkafkaWorkers(EveryClient, WorkersTest):
    client = "librdkafka"


@with_apache_kafka
class JavaWorkers(RenewingClient, WorkersTest):
    client = "java"


@compiles_go
@thorough("it downloads the client, and its toolchain")
class FranzGoWorkers(RenewingClient, WorkersTest):
    client = "franz-go"
