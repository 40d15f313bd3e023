"""A work queue under faults: a producer of jobs, and workers that accept, release, reject, stall and crash."""
import collections
import contextlib
import random
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from typing import Any

from clients import Client
from harness import processes
from harness.cluster import Cluster
from harness.waiting import DEADLINE_S, until
from http_worker import HttpWorker, TakenJob
from kafka_test import one_part, part_in
from queue_history import ATTEMPTS_MAX, Acknowledgement, DeadLetter, Delivery, JobId, QueueHistory, Verdict
from small_kafka import FETCH, LIST_OFFSETS, PRODUCE, Connection, batch
from small_kafka_admin import CREATE_TOPICS
from small_kafka_groups import FIND_COORDINATOR, codes_in
from small_kafka_share import (ACCEPT, BATCH_OPTIMIZED, DESCRIBE_SHARE_OFFSETS, EARLIEST, RECORD_LIMIT, REJECT, RELEASE,
                               Job, Worker, configure, records_in)
from traffic import LATEST, BreakableConnection

GROUP, JOBS, LETTERS = "workers", "jobs", "dead-jobs"
PARTITIONS = 2
WORKERS = 5
HTTP_WORKERS = 3
LOCK_S = 2
TIMEOUT_S = 5
RETRY_S = 0.1
CONFIGS = {**EARLIEST, "share.record.lock.duration.ms": 1000 * LOCK_S, "share.delivery.count.limit": ATTEMPTS_MAX,
           "errors.deadletterqueue.topic.name": LETTERS, "errors.deadletterqueue.copy.record.enable": "true",
           "share.retry.backoff.ms": 50, "share.worker.max.record.locks": 100}
TYPES: dict[Verdict, int] = {"accept": ACCEPT, "release": RELEASE, "reject": REJECT}
# Every worker releases a job with this suffix, so the job uses up its attempts.
HOPELESS = b" hopeless"
# No worker finishes a job with this suffix, so each of its attempts ends with the lock or a time limit.
ENDLESS = b" endless"
# An endless job and so many others overtake the 4,000 offsets that the first format of a stored window spans.
BURST_JOBS = 4500
# Java's client throws at any other error of a partition (QU9).
FETCH_ERRORS = {0, 3, 6, 29, 56, 100}
TOPIC_ALREADY_EXISTS = 36


def connect(address: str) -> Connection:
    host, port = address.split(":")
    kafka = BreakableConnection(int(port), host)
    kafka.socket.settimeout(TIMEOUT_S)
    return kafka


def connect_to_leader(addresses: Sequence[str]) -> Connection:
    with connect(random.choice(addresses)) as kafka:
        found = kafka.ask(FIND_COORDINATOR, 3, key=GROUP)
    if found["error"]:
        raise ConnectionError("the node names no leader")
    return connect(f"{found['host']}:{found['port']}")


class JobProducer(Client):
    every_s = RETRY_S
    has_bursts = False

    def __init__(self, history: QueueHistory, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.history = history

    def step(self) -> None:
        with contextlib.suppress(OSError), connect_to_leader(self.addresses) as kafka:
            while not self.stopped.wait(self.every_s) and self.produce(kafka):
                pass

    def produce(self, kafka: Connection) -> bool:
        partition = self.random.randrange(PARTITIONS)
        values = [b"%d%s" % (self.asked + number, HOPELESS * (self.random.random() < 0.02))
                  for number in range(self.random.randint(1, 16))]
        if self.has_bursts and self.random.random() < 0.002:
            values = [b"%d%s" % (self.asked + number, ENDLESS * (number == 0)) for number in range(BURST_JOBS)]
        elif self.random.random() < 0.02:
            values[0] = b"%d%s" % (self.asked, ENDLESS)
        self.asked += len(values)
        part = part_in(kafka.ask(PRODUCE, 9, topics=one_part(JOBS, index=partition, records=batch(values))))
        if part["error"]:
            return False
        self.history.produced.extend([(JobId(partition, offset), value)
                                      for offset, value in enumerate(values, part["offset"])])
        return True


class UnreliableWorker(Client):
    def __init__(self, history: QueueHistory, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.history = history
        self.mishaps: collections.Counter[str] = collections.Counter()

    def stall_sometimes(self) -> None:
        if self.random.random() < 0.02:
            self.mishaps["stalls"] += 1
            self.stopped.wait(LOCK_S * self.random.uniform(0.8, 1.5))

    def crashes(self) -> bool:
        crashes = bool(self.random.random() < 0.02)
        self.mishaps["crashes"] += crashes
        return crashes

    def verdict_on(self, value: bytes) -> Verdict:
        verdict: Verdict = self.random.choices(list(TYPES), weights=(92, 6, 2))[0]
        return "release" if value.endswith(HOPELESS) else verdict


class UnreliableHttpWorker(UnreliableWorker):
    """Each call goes to any member, as through a load balancer."""

    def anywhere(self) -> HttpWorker:
        return HttpWorker(self.anyone(), GROUP, JOBS, TIMEOUT_S)

    def step(self) -> None:
        with contextlib.suppress(OSError):
            worker, asked = self.anywhere(), time.monotonic()
            status = worker.post(f"take?limit={self.random.choice((1, 10, 100))}&wait=500ms")
            assert status in (200, 429, 503), worker.last
            if status == 200 and worker.last:
                self.history.deliveries.extend([Delivery(JobId(job["partition"], job["offset"]),
                                                         job["message"].encode(), job["attempt"], asked)
                                                for job in worker.last])
                self.handle(worker.last)
                return
        self.stopped.wait(RETRY_S)

    def handle(self, jobs: list[TakenJob]) -> None:
        self.stall_sometimes()
        if self.random.random() < 0.1:
            self.anywhere().settle("renew", jobs)
        by_verdict = collections.defaultdict(list)
        for job in jobs:
            if not job["message"].encode().endswith(ENDLESS):
                by_verdict[self.verdict_on(job["message"].encode())].append(job)
        for verdict, chosen in by_verdict.items():
            if self.crashes():
                return
            self.settle(chosen, verdict)

    def settle(self, jobs: list[TakenJob], verdict: Verdict) -> None:
        applied: set[str] = set()
        with contextlib.suppress(OSError):
            worker = self.anywhere()
            status = worker.settle(verdict, jobs)
            assert status in (200, 409, 429, 503), worker.last
            # The release of a job that a failover has unlocked succeeds, but ends no attempt (QU15).
            if verdict != "release" and (status == 200 or "refused" in worker.last[0]):
                applied = {job["receipt"] for job in jobs} - set(worker.last[0].get("refused", ()))
        self.history.acknowledgements.extend([
            Acknowledgement(JobId(job["partition"], job["offset"]), verdict, job["attempt"],
                            time.monotonic() if job["receipt"] in applied else None) for job in jobs])


class UnreliableKafkaWorker(UnreliableWorker):
    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.worker = self.new_worker()

    def new_worker(self) -> Worker:
        return Worker(lambda: connect_to_leader(self.addresses), GROUP, [JOBS], version=self.random.choice((1, 2)))

    def step(self) -> None:
        with contextlib.suppress(OSError):
            if jobs := self.fetch():
                self.handle(jobs)
                return
        self.stopped.wait(RETRY_S)

    def fetch(self) -> list[Job]:
        # The worker sends few heartbeats, because their errors would lead it away from a deposed leader.
        if not self.worker.assignment or time.monotonic() > self.worker.next_heartbeat + 4:
            self.worker.heartbeat()
        mode = self.random.choice((BATCH_OPTIMIZED, RECORD_LIMIT))
        with self.worker.connected():
            asked = time.monotonic()
            jobs = self.worker.fetch(self.random.choice((1, 10, 50, 200)), max_wait_ms=500, mode=mode)
        assert set(codes_in(self.worker.last)) <= FETCH_ERRORS, self.worker.last
        self.history.deliveries.extend([Delivery(JobId(job.partition, job.offset), job.value, job.attempt, asked)
                                        for job in jobs])
        return jobs

    def handle(self, jobs: list[Job]) -> None:
        self.stall_sometimes()
        by_verdict = collections.defaultdict(list)
        for job in jobs:
            if not (job.value or b"").endswith(ENDLESS):
                by_verdict[self.verdict_on(job.value or b"")].append(job)
        for verdict, chosen in by_verdict.items():
            if self.crashes():
                self.crash()
            if self.worker.session_epoch == 0:
                return
            self.acknowledge(chosen, verdict)

    def crash(self) -> None:
        self.close()
        self.worker = self.new_worker()

    def acknowledge(self, jobs: list[Job], verdict: Verdict) -> None:
        confirmed = {}
        with contextlib.suppress(OSError):
            self.worker.acknowledge(jobs, TYPES[verdict])
            confirmed = {part["index"]: time.monotonic() for topic in self.worker.last["topics"]
                         for part in topic["parts"] if part["error"] == self.worker.last["error"] == 0}
        self.history.acknowledgements.extend([
            Acknowledgement(JobId(job.partition, job.offset), verdict, job.attempt, confirmed.get(job.partition))
            for job in jobs])

    def close(self) -> None:
        self.worker.disconnect()


class RedeployedWorker(UnreliableWorker):
    """Runs `bellwetherctl work` for a few seconds at a time, and stops it with SIGTERM."""

    SCRIPT = ('job=$(cat); echo "$BELLWETHER_JOB_PARTITION $BELLWETHER_JOB_OFFSET $BELLWETHER_JOB_ATTEMPT $job" >>runs;'
              ' case $job in *hopeless) exit 1;; *endless) exec sleep 600;; *) sleep 0.1;; esac')

    def __init__(self, cluster: Cluster, history: QueueHistory, name: str, seed: int) -> None:
        super().__init__(history, name, cluster.nodes, seed)
        self.folder = cluster.directory / name
        self.folder.mkdir()
        self.command = [cluster.program("bellwetherctl"), "work", JOBS, "--group", GROUP, "--parallel", 3,
                        "--time-limit", f"{LOCK_S + 1}s", "--timeout", 2,
                        *(word for address in self.addresses for word in ("--clusterip", address)),
                        "--", "sh", "-c", self.SCRIPT]

    def step(self) -> None:
        (self.folder / "runs").write_bytes(b"")
        began = time.monotonic()
        with (self.folder / "said").open("wb") as said:
            worker = processes.start(self.command, cwd=self.folder, stdout=subprocess.DEVNULL, stderr=said)
        self.stopped.wait(self.random.uniform(1, 6))
        worker.send_signal(signal.SIGTERM)
        status = worker.wait(DEADLINE_S)
        self.mishaps["stops"] += 1
        # A worker that exits without this complaint has a response to each of its accepts.
        is_sure = status == 0 and b"cannot accept" not in (self.folder / "said").read_bytes()
        is_sure = is_sure and self.time_limits_are_those_of_endless_jobs()
        for line in (self.folder / "runs").read_bytes().splitlines():
            partition, offset, attempt, value = line.split(b" ", 3)
            job = JobId(int(partition), int(offset))
            self.history.deliveries.append(Delivery(job, value, int(attempt), began))
            if not value.endswith((HOPELESS, ENDLESS)):
                confirmed = time.monotonic() if is_sure else None
                self.history.acknowledgements.append(Acknowledgement(job, "accept", int(attempt), confirmed))

    def time_limits_are_those_of_endless_jobs(self) -> bool:
        """On a busy machine an ordinary job may reach the limit, too, and is then released."""
        return ((self.folder / "said").read_bytes().count(b"has reached its time limit")
                == (self.folder / "runs").read_bytes().count(ENDLESS))


class WorkQueue:
    def __init__(self, cluster: Cluster, seed: int) -> None:
        self.history = QueueHistory()
        self.producer = JobProducer(self.history, "jobs", cluster.nodes, seed)
        kinds: list[type[UnreliableWorker]] = [UnreliableKafkaWorker] * WORKERS
        kinds += [UnreliableHttpWorker] * HTTP_WORKERS
        self.workers = [kind(self.history, f"worker{number}", cluster.nodes, seed) for number, kind in enumerate(kinds)]
        self.workers += [RedeployedWorker(cluster, self.history, f"work{number}", seed) for number in range(2)]
        self.configs = CONFIGS
        # A quarter of the seeds keep the default mode.
        if seed % 4 != 0:
            self.configs = {**CONFIGS, "share.window.mode": "unfinished"}
            self.producer.has_bursts = True
        self.clients = [self.producer, *self.workers]
        self.retry(self.create, "the queue is created")

    def retry(self, action: Callable[[Connection], bool], what: str, seconds: float = DEADLINE_S) -> None:
        def attempt() -> bool:
            with connect_to_leader(self.producer.addresses) as kafka:
                return action(kafka)
        until(attempt, what, seconds, RETRY_S)

    def create(self, kafka: Connection) -> bool:
        takes_letters = {"name": "errors.deadletterqueue.group.enable", "value": "true"}
        topics = [{"name": JOBS, "parts": PARTITIONS}, {"name": LETTERS, "parts": 1, "settings": [takes_letters]}]
        codes = {topic["error"] for topic in kafka.ask(CREATE_TOPICS, 5, topics=topics)["topics"]}
        return codes <= {0, TOPIC_ALREADY_EXISTS} and configure(kafka, GROUP, self.configs) == 0

    def wait_for_progress(self, after: float, seconds: float) -> None:
        """Without this wait, the next failover would hide a group that is stuck under the present leader."""
        until(lambda: any(client.failure for client in self.clients) or any(
            (one.confirmed or 0) > after for one in self.history.acknowledgements[-500:]),
            "the queue's workers finish jobs again", seconds)

    def check(self, seconds: float) -> list[str]:
        """Stops the producer, lets the workers finish all jobs, and returns what is wrong."""
        self.producer.finish()
        self.retry(self.is_finished, "the share group has finished all jobs", seconds)
        for worker in self.workers:
            worker.stopped.set()
        for worker in self.workers:
            worker.finish()
        self.retry(self.read_letters, "the dead letters are read")
        return self.history.problems()

    def is_finished(self, kafka: Connection) -> bool:
        [group] = kafka.ask(DESCRIBE_SHARE_OFFSETS, 1, groups=[{"group": GROUP}])["groups"]
        starts = {part["index"]: part["start"] for topic in group["topics"] for part in topic["parts"]}
        return any(worker.failure for worker in self.workers) or all(
            job.offset < starts.get(job.partition, 0) for job, _ in reversed(self.history.produced))

    def read_letters(self, kafka: Connection) -> bool:
        letters = self.history.letters
        part = end = part_in(kafka.ask(LIST_OFFSETS, 7, topics=one_part(LETTERS, time=LATEST)))
        while not part["error"] and len(letters) < end["offset"]:
            part = part_in(kafka.ask(FETCH, 12, topics=one_part(LETTERS, offset=len(letters))))
            for record in records_in(part["records"] or b""):
                partition, offset, attempts = (int(record.headers[f"__dlq.errors.{name}"] or b"")
                                               for name in ("partition", "offset", "delivery.count"))
                letters.append(DeadLetter(JobId(partition, offset), record.value, attempts))
        return not part["error"]

    def summary(self) -> str:
        crashes, stalls, stops = (sum(worker.mishaps[name] for worker in self.workers)
                                  for name in ("crashes", "stalls", "stops"))
        return (f"{self.history.summary()}; workers crashed {crashes} times, stalled {stalls} times, "
                f"and were stopped {stops} times")
