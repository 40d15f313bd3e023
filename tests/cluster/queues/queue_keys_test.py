"""Sixteen workers on 100 keys never hold one key at the same time, and run each key's jobs in order (OR1 to OR5).

A program of workers gets ADDRESSES QUEUE THREADS. A job is KEY:NUMBER:MILLISECONDS, and takes that long. A worker
prints `began JOB TIME` when it has the job, and `ended JOB TIME` before it accepts it, with the nanoseconds of the
machine's monotonic clock."""
import collections
import itertools
import pathlib
import sys
import time
from collections.abc import Callable, Iterator, Sequence

import apache_kafka
from case import thorough, with_apache_kafka
from harness.waiting import DEADLINE_S, until
from kafka_programs import Program
from queue_case import QueueTest
from small_kafka_share import EARLIEST

SUPPORT = pathlib.Path(__file__).parents[1] / "support"
KEYS, PROGRAMS, THREADS, LOCK_S = 100, 4, 4, 10
# A job of this length is still running when a new leader begins to deliver.
SLOW_MS = 6000


class KeysTest(QueueTest):
    def command(self) -> Sequence[object]:
        return [sys.executable, SUPPORT / "keyed_workers.py"]

    def start(self, lock_s: int) -> None:
        self.cluster.start(3)
        self.create_topic(self.name)
        self.configure({**EARLIEST, "share.order": "key", "share.record.lock.duration.ms": 1000 * lock_s,
                        "share.worker.max.record.locks": 1, "share.failed.records": "retry",
                        "share.retry.backoff.ms": 0})
        self.lock_ns, self.numbers = lock_s * 10**9, itertools.count()
        self.sent: set[str] = set()
        self.killed_at: dict[Program, int] = {}
        self.programs: list[Program] = []
        for _ in range(PROGRAMS):
            self.add_program()

    def add_program(self) -> None:
        addresses = ",".join(node.address for node in self.cluster.nodes)
        self.programs.append(Program(self.cluster, [*self.command(), addresses, self.name, THREADS]))
        self.addCleanup(self.programs[-1].kill)

    def send(self, keys: Sequence[int], ms: int) -> set[str]:
        jobs = [f"{key}:{next(self.numbers)}:{ms}" for key in keys]
        self.produce(*map(str.encode, jobs), keys=[b"%d" % key for key in keys])
        self.sent.update(jobs)
        return set(jobs)

    def send_bursts(self) -> None:
        """Three jobs of each key follow each other, so that workers without an order would run them together."""
        self.send([key for key in range(KEYS) for _ in range(3)], 10)

    def said(self, verb: str) -> set[str]:
        return {word for program in self.programs for word in program.said(verb)}

    def wait(self, condition: Callable[[], object], what: str) -> None:
        def step() -> object:
            for program in self.programs:
                if program not in self.killed_at and program.process.poll() is not None:
                    self.fail(f"a worker has exited: {program.stderr.read_text()[-5000:]}")
            return condition()
        until(step, what, 3 * DEADLINE_S, 0.1)

    def wait_until_all_work(self) -> None:
        def have_all_worked() -> bool:
            if self.sent <= self.said("ended"):
                self.send_bursts()
            return all(program.lines for program in self.programs)
        self.wait(have_all_worked, "each program has had a job")

    def holds(self) -> Iterator[tuple[int, int, str]]:
        """Yields when each run began and ended. No worker believes in its lock for longer than the lock lasts."""
        for program in self.programs:
            running: dict[str, list[int]] = collections.defaultdict(list)
            for _, (verb, job, at) in program.lines[:]:
                if verb == "began":
                    running[job].append(int(at))
                else:
                    yield running[job].pop(0), int(at), job
            for job, times in running.items():
                yield from ((began, self.killed_at.get(program, began + self.lock_ns), job) for began in times)

    def check(self) -> None:
        self.wait(lambda: self.sent <= self.said("ended") and self.described("lag") == 0, "each job is done")
        last: dict[str, tuple[int, int]] = {}
        for began, ended, job in sorted(self.holds()):
            key, number, _ = job.split(":")
            free_at, last_number = last.get(key, (0, 0))
            self.assertLessEqual(free_at, began, f"{job} has begun while a worker held its key")
            self.assertLessEqual(last_number, int(number), f"{job} has run after a later job")
            last[key] = min(ended, began + self.lock_ns), int(number)
        self.assertEqual(KEYS, len(last))

    def work_through_kills(self) -> None:
        self.start(LOCK_S)
        for _ in range(3):
            self.wait_until_all_work()
            self.wait(lambda: self.sent <= self.said("ended"), "the workers are idle")
            slow = self.send(range(6), SLOW_MS)
            self.send_bursts()
            self.wait(lambda slow=slow: slow <= self.said("began"), "the slow jobs are running")
            victim = next(program for program in self.programs if slow & set(program.said("began")))
            victim.kill()
            self.killed_at[victim] = time.monotonic_ns()
            leader = self.cluster.wait_until_whole(3)
            leader.kill()
            self.cluster.wait_until_serving()
            leader.start()
            self.cluster.wait_until_whole(3)
            self.add_program()
        self.check()


class HttpWorkersOnKeys(KeysTest):
    def test_each_job_runs_once_and_alone(self) -> None:
        self.start(3600)
        self.wait_until_all_work()
        self.check()
        self.assertCountEqual(self.sent, [job for _, _, job in self.holds()])

    @thorough("each kill holds up some keys for the duration of a lock")
    def test_through_kills_of_the_leader_and_of_workers(self) -> None:
        self.work_through_kills()


@with_apache_kafka
class JavaWorkersOnKeys(KeysTest):
    def command(self) -> Sequence[object]:
        return [*apache_kafka.JAVA, "-cp", apache_kafka.class_path(), SUPPORT / "KeyedWorkers.java"]

    @thorough("it starts Java seven times, and each kill holds up some keys for the duration of a lock")
    def test_through_kills_of_the_leader_and_of_workers(self) -> None:
        self.work_through_kills()
