"""Timers beside failovers, backups, tokens and their limit (docs/internals/timers.md)."""
import collections
import datetime
import http.client
import random
import threading
import time

import closed
from backup_test import BackupTest
from case import ClusterTest, thorough
from compaction_test import AT_ONCE, configure
from harness.waiting import until
from log_calls_test import call
from small_kafka import Connection, with_gzip
from timer_case import (HOUR_MS, batch_of, jobs_in, now_ms, produce, run_ctl, timer, tombstone, values_in,
                        values_so_far, wait_for_pending)

KAFKA_STORAGE_ERROR = 56


@thorough("ten elections take a minute")
class TimersThroughKills(ClusterTest):
    COUNT, KILLS = 10_000, 10

    def send(self, method: str, query: str, body: bytes | None, key: str) -> None:
        """Retries with the same idempotency key, at any member."""
        def is_stored() -> bool:
            try:
                call(random.choice(self.cluster.running()), method, f"/v1/topics/jobs/timers?{query}", body,
                     Idempotency_Key=key)
            except (AssertionError, OSError, http.client.HTTPException):
                return False
            return True
        until(is_stored, f"{key} is stored")

    def test_each_remaining_job_is_appended_once_and_never_early(self) -> None:
        """Each round moves and cancels timers that are an hour away, and kills the leader while others fire."""
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        run_ctl(self.cluster, "topic", "jobs", "--timers", "--partitions", 4)
        draw, per_round, expected = random.Random(1), self.COUNT // self.KILLS, {}
        with Connection(leader.port) as kafka:
            distant = [timer(f"id{n}", now_ms() + HOUR_MS, b"never") for n in range(self.COUNT) if n % 3]
            self.assertEqual(0, produce(kafka, "jobs.timers", batch_of(distant))["error"])
        for first in range(0, self.COUNT, per_round):
            for number in range(first, first + per_round):
                if number % 3 == 2:
                    self.send("DELETE", f"id=id{number}", None, f"key{number}")
                else:
                    due_ms = expected[f"id{number}"] = now_ms() + draw.randrange(4_000)
                    self.send("POST", f"id=id{number}&at={due_ms}", b"%d" % due_ms, f"key{number}")
            leader = self.cluster.wait_until_serving()
            leader.kill()
            self.cluster.wait_until_serving()
            leader.start(*leader.flags)
        leader = self.cluster.wait_until_whole(3)
        wait_for_pending(leader, "jobs", 0)
        jobs = jobs_in(leader, "jobs")
        counts = collections.Counter(job["key"] for job in jobs)
        self.assertEqual([], [key for key, count in counts.items() if count > 1])
        self.assertEqual(expected, {job["key"]: int(job["message"]) for job in jobs})
        self.assertEqual([], [job for job in jobs if int(job["message"]) >
                              round(datetime.datetime.fromisoformat(job["time"]).timestamp() * 1000)])


class TimersBesideOtherWork(ClusterTest):
    def test_the_next_leader_fires_what_compaction_has_kept(self) -> None:
        """The timers wait for their topic until the pass and the failover are over."""
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        run_ctl(self.cluster, "topic", "jobs", "--timers")
        call(leader, "DELETE", "/v1/topics/jobs")
        due_ms = now_ms()
        with Connection(leader.port) as kafka:
            for records in ([timer(f"{n}", due_ms - n, b"%d" % n) for n in range(300)],
                            [tombstone(f"{n}") for n in range(0, 300, 3)],
                            [timer(f"{n}", due_ms + HOUR_MS) for n in range(1, 300, 3)]):
                self.assertEqual(0, produce(kafka, "jobs.timers", with_gzip(batch_of(records)))["error"])
        configure(leader, "jobs.timers", AT_ONCE)
        until(lambda: len(jobs_in(leader, "jobs.timers")) <= 300, "the topic is compacted")
        leader.kill()
        leader = self.cluster.wait_until_serving()
        call(leader, "PUT", "/v1/topics/jobs")
        self.assertEqual([f"{n}" for n in range(299, 0, -3)], values_so_far(leader, "jobs"))
        wait_for_pending(leader, "jobs", 100)

    def test_timers_fire_while_compressed_batches_keep_coming(self) -> None:
        """No such batch can be checked in the step that fires (TM6)."""
        [node] = self.cluster.start(1)
        run_ctl(self.cluster, "topic", "jobs", "--timers")
        records = with_gzip(batch_of([timer(f"{n}", now_ms() + HOUR_MS, random.randbytes(20)) for n in range(50)]))
        stopped = threading.Event()

        def reschedule() -> None:
            with Connection(node.port) as kafka:
                while not stopped.is_set():
                    produce(kafka, "jobs.timers", records)
        producers = [threading.Thread(target=reschedule) for _ in range(4)]
        for producer in producers:
            producer.start()
            self.addCleanup(producer.join)
        self.addCleanup(stopped.set)
        for _ in range(50):
            self.assertEqual([], values_so_far(node, "jobs"))
        self.assertTrue(all(producer.is_alive() for producer in producers))


class TimersInBackups(BackupTest):
    def setUp(self) -> None:
        """The timers are due and pending, because their topic is missing."""
        super().setUp()
        [self.node] = self.cluster.start(1)
        run_ctl(self.cluster, "topic", "jobs", "--timers")
        call(self.node, "POST", "/v1/topics/jobs/timers?delay=0s&id=fired", b"fired")
        until(lambda: values_in(self.node, "jobs"), "the first timer has fired")

    def set_pending_timers(self) -> None:
        call(self.node, "DELETE", "/v1/topics/jobs")
        for timer_id in ("pending", "cancelled"):
            call(self.node, "POST", f"/v1/topics/jobs/timers?delay=0s&id={timer_id}", timer_id.encode())
        call(self.node, "DELETE", "/v1/topics/jobs/timers?id=cancelled")

    def test_the_pending_timers_of_a_restored_cluster_fire(self) -> None:
        call(self.node, "POST", "/v1/topics/jobs/timers?delay=1h&id=distant", b"never")
        self.set_pending_timers()
        self.back_up()
        restored = self.restore()
        call(restored, "PUT", "/v1/topics/jobs")
        self.assertEqual(["pending"], until(lambda: values_in(restored, "jobs"), "the pending timer has fired"))
        self.assertEqual(["pending"], values_so_far(restored, "jobs"))
        wait_for_pending(restored, "jobs", 1)

    def test_a_copy_of_a_topic_never_enables_timers_nor_runs_into_them(self) -> None:
        self.back_up()
        self.assertIn("timers.enable=false", run_ctl(self.cluster, "restore", self.folder, "--topic", "jobs", status=1))
        self.set_pending_timers()
        self.back_up()
        exported = run_ctl(self.cluster, "export", "--topic", "jobs.timers").encode()
        run_ctl(self.cluster, "topic", "empty", "--timers")
        for target in ("empty", "empty.timers"):
            self.assertIn("could fire during the copy", run_ctl(self.cluster, "restore", self.folder, "--topic",
                                                                "jobs.timers", "--as", target, status=1))
        self.assertIn("could fire during the copy",
                      run_ctl(self.cluster, "import", "--topic", "empty.timers", stdin=exported, status=1))
        for name, words in (("imported", ("import", "--topic")),
                            ("restored", ("restore", self.folder, "--topic", "jobs.timers", "--as"))):
            call(self.node, "PUT", f"/v1/topics/{name}")
            said = run_ctl(self.cluster, *words, f"{name}.timers", stdin=exported)
            self.assertNotIn("timers", call(self.node, "GET", f"/v1/topics/{name}.timers"))
            run_ctl(self.cluster, *said.rpartition("  bellwetherctl ")[2].split())
            self.assertEqual(["pending"], values_so_far(self.node, name))


class TimersAndTokens(ClusterTest):
    def test_enabling_needs_append_for_the_jobs_and_setting_for_the_timers(self) -> None:
        access = closed.Access(self.addCleanup).use(self.addCleanup)
        self.cluster.start(1)

        def refusal(rights: str, *words: str) -> str:
            token = access.token_file(f"user{time.monotonic_ns()}", *rights.split())
            return run_ctl(self.cluster, *words, "--token", token, status=1)
        enable = "topic", "jobs.timers", "--cleanup", "compact", "--config", "timers.enable=true"
        self.assertRegex(refusal("manage append-topic=jobs.timers", *enable), r"lacks append\S*=jobs\b[^.]")
        team = access.token_file("team", "append=jobs")
        run_ctl(self.cluster, "topic", "jobs", "--timers", "--token", team)
        run_ctl(self.cluster, "append", "--topic", "jobs", "--delay", "1h", "--id", "a", "job", "--token", team)
        self.assertIn("jobs.timers", refusal("append-topic=jobs", "cancel", "jobs", "a"))


@thorough("it sets four million timers")
class TimerLimit(ClusterTest):
    def test_beyond_the_limit_only_cancellations_are_stored(self) -> None:
        """Each topic gets the same batches, since Python is slow to build them."""
        [node] = self.cluster.start(1)
        due_ms = now_ms() + HOUR_MS
        batches = [with_gzip(batch_of([timer(f"{n}", due_ms, b"") for n in range(first, first + 50_000)]))
                   for first in range(0, 200_000, 50_000)]
        with Connection(node.port) as kafka:
            for name in (f"jobs{number}" for number in range(20)):
                run_ctl(self.cluster, "topic", name, "--timers")
                for records in batches:
                    self.assertEqual(0, produce(kafka, f"{name}.timers", records)["error"])
                wait_for_pending(node, name, 200_000)
            refusal = produce(kafka, "jobs0.timers", batch_of([timer("new", due_ms)]))
            self.assertEqual(KAFKA_STORAGE_ERROR, refusal["error"])
        refusal = call(node, "POST", "/v1/topics/jobs0/timers?delay=1h", b"job", status=507)
        self.assertIn("4000000 pending timers", refusal["message"])
        call(node, "POST", "/v1/topics/jobs0/messages", b"job")
        call(node, "DELETE", "/v1/topics/jobs0/timers?id=unknown")
        with Connection(node.port) as kafka:
            cancels = with_gzip(batch_of([tombstone(f"{n}") for n in range(10_000)]))
            self.assertEqual(0, produce(kafka, "jobs0.timers", cancels)["error"])
        wait_for_pending(node, "jobs0", 190_000)
        call(node, "POST", "/v1/topics/jobs0/timers?delay=1h", b"job")
