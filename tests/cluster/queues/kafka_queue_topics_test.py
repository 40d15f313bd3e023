"""Share groups beside retention, compaction, transactions, resets and logins, on one node."""
import select
import ssl
import time

from case import SharedClusterTest
from closed import Access
from harness.cluster import Node
from harness.waiting import until
from issuer import Issuer
from kafka_test import FOR_EVER_MS, UNKNOWN_ID, one_part, part_in
from logins_kafka_test import TOPIC_AUTHORIZATION_FAILED, log_in
from purge_test import words_on_disk
from queue_case import QueueTest, attempts_of, values_of
from small_kafka import API_VERSIONS, Connection
from small_kafka_admin import CREATE_PARTITIONS, DELETE_RECORDS
from small_kafka_groups import DELETE_GROUPS, codes_in
from small_kafka_share import (DELETE_SHARE_OFFSETS, GAP, INVALID_RECORD_STATE, REJECT, RELEASE, Job, Worker, error_in,
                               jobs_in, reset)
from small_kafka_transactions import Transactor

MIB = 1 << 20
NON_EMPTY_GROUP = 68
LATEST = {"share.auto.offset.reset": "latest"}
UNCOMMITTED = {"share.isolation.level": "read_uncommitted"}
SMALL_WINDOW = {"share.partition.max.record.locks": 100}


class OnOneNode(QueueTest, SharedClusterTest):
    size = 1

    def begin_to_wait(self, worker: Worker, **fields: int) -> None:
        worker.begin_to_fetch(max_wait_ms=FOR_EVER_MS, **fields)
        self.assertEqual([], select.select([worker.kafka.socket], [], [], 0.1)[0], "the fetch does not wait")

    def trim(self, first: int) -> None:
        self.assertEqual([0], codes_in(self.ask(DELETE_RECORDS, 2, topics=one_part(self.name, before=first))))


class QueueRetention(OnOneNode):
    def wait_for_loss(self, count: int) -> None:
        until(lambda: any(self.name in line and f" {count} " in line and "lost" in line.replace(self.name, "")
                          for line in self.leader.said().splitlines()), f"the leader logs {count} lost jobs")

    def test_expiry_moves_the_start_and_late_acknowledgements_succeed(self) -> None:
        worker = self.create_queue()
        self.produce(b"running", b"accepted", *[b"waiting"] * 16)
        running, accepted = worker.take(2)
        self.assertEqual(0, worker.acknowledge([accepted]))
        self.request("PUT", f"topics/{self.name}", retention_ms=1)
        until(lambda: self.request("GET", f"topics/{self.name}")[0]["messages"] == 0, "all jobs have expired")
        self.request("PUT", f"topics/{self.name}", retention="1d")
        self.assertEqual(0, self.described("lag"))
        self.wait_for_start(18, worker)
        self.wait_for_loss(17)
        self.assertEqual(0, worker.acknowledge([running], RELEASE))
        self.produce(b"new")
        self.assertEqual({b"new": 1}, attempts_of(worker.take(1)))

    def test_a_trim_within_the_window_keeps_the_state_of_the_other_jobs(self) -> None:
        worker = self.create_queue()
        self.produce(b"trimmed", b"released", b"accepted", b"running", b"waiting")
        trimmed, released, accepted, running = worker.take(4)
        self.assertEqual([0, 0], [worker.acknowledge([trimmed, released], RELEASE), worker.acknowledge([accepted])])
        self.trim(1)
        self.assertEqual({b"released": 2, b"waiting": 1}, attempts_of(jobs := worker.take(2)))
        self.assertEqual(0, worker.acknowledge([running, *jobs]))
        self.assertEqual(5, self.described("start"))

    def test_a_trim_opens_a_window_that_is_full(self) -> None:
        stuck, other = self.create_queue(SMALL_WINDOW), self.worker().join()
        self.produce(*[b"old"] * 250, b"new")
        jobs = stuck.take(100)
        self.assert_gets_nothing(other)
        self.trim(250)
        self.assertEqual([b"new"], values_of(other.take(1)))
        self.wait_for_loss(250)
        self.assertEqual(0, stuck.acknowledge(jobs))

    def test_a_purge_erases_a_running_job_and_keeps_the_queue(self) -> None:
        worker = self.create_queue()
        for value in (b"ERASED-JOB;", b"KEPT-JOB;", b"accepted"):
            self.produce(value)
        erased, kept, accepted = worker.take(3)
        self.assertEqual([0, 0], [worker.acknowledge([kept], RELEASE), worker.acknowledge([accepted])])
        self.trim(1)
        self.assertEqual(0, self.cluster.ctl("purge", "--yes").returncode)
        self.assertEqual({"KEPT-JOB;"}, words_on_disk(self.leader))
        self.assertEqual(0, worker.acknowledge([erased], RELEASE))
        self.leader.kill()
        self.leader.start()
        self.assertEqual({b"KEPT-JOB;": 2}, attempts_of(worker.take(1)))
        self.wait_for_start(1, worker)

    def compact(self, remaining: int) -> None:
        self.request("PUT", f"topics/{self.name}", cleanup="compact", compact_after_ms=0, compact_within_ms=1)
        until(lambda: len(self.request("GET", f"topics/{self.name}/messages")) == remaining, "the topic is compacted")

    def test_compacted_jobs_are_done_even_if_they_were_delivered(self) -> None:
        worker = self.create_queue(SMALL_WINDOW)
        self.produce(*[b"replaced"] * 300, keys=[b"b"] * 300)
        self.assertEqual(0, worker.acknowledge(worker.take(5), RELEASE))
        self.produce(b"first", b"hole", b"last", keys=[b"a", b"b", b"b"])
        self.compact(remaining=2)
        first, hole, last = jobs = worker.take(3)
        self.assertEqual({300: b"first", 301: None, 302: b"last"}, {job.offset: job.value for job in jobs})
        self.assertEqual([0, 0], [worker.acknowledge([first, last]), worker.acknowledge([hole], GAP)])
        self.assertEqual((303, 0), (self.described("start"), self.described("lag")))

    def test_the_dead_letter_of_a_compacted_job_has_no_value(self) -> None:
        worker = self.create_queue()
        self.enable_dead_letters()
        for value in (b"replaced", b"latest"):
            self.produce(value, keys=[b"a"])
        jobs = worker.take(2)
        self.compact(remaining=1)
        self.assertEqual(0, worker.acknowledge(jobs, REJECT))
        self.wait_for_start(2, worker)
        self.assertCountEqual([None, "latest"], self.dead_letters())


class QueueTopics(OnOneNode):
    def test_a_recreated_topic_begins_at_its_first_offset(self) -> None:
        worker = self.create_queue(LATEST)
        self.produce(b"running", b"accepted")
        running, accepted = worker.take(2)
        self.assertEqual(0, worker.acknowledge([accepted]))
        self.request("DELETE", f"topics/{self.name}")
        self.create_topic(self.name)
        self.produce(b"first", b"second")
        self.assertEqual(([], UNKNOWN_ID), (worker.fetch(), error_in(worker.last)))
        self.assertEqual({b"first": 1, b"second": 1}, attempts_of(jobs := worker.take(2)))
        self.assertEqual(UNKNOWN_ID, worker.acknowledge([running]))
        self.assertEqual(2, self.described("lag"))
        self.assertEqual(0, worker.acknowledge(jobs))

    def test_an_added_partition_begins_at_its_first_offset_and_locks_stay(self) -> None:
        worker = self.create_queue(LATEST)
        self.produce(b"running")
        running, epoch = worker.take(1), worker.generation
        added = self.ask(CREATE_PARTITIONS, 2, topics=[{"name": self.name, "parts": 2}])
        self.assertEqual(0, added["topics"][0]["error"])
        self.produce(b"early", partition=1)
        self.assertEqual([b"early"], values_of(early := worker.take(1)))
        self.assertGreater(worker.generation, epoch)
        self.assertEqual(0, worker.acknowledge(running + early))

    def test_a_committed_read_waits_for_open_transactions_and_gets_only_committed_ones(self) -> None:
        worker = self.create_queue(SMALL_WINDOW)
        producer = Transactor(self.connect(), self.name)
        self.assertEqual(0, producer.produce(self.name, [b"aborted"] * 300))
        self.produce(b"plain")
        self.begin_to_wait(worker)
        self.assertEqual(0, producer.end(False))
        self.assertEqual([b"plain"], values_of(plain := jobs_in(worker.receive())))
        self.assertEqual([0, 0], [worker.acknowledge(plain), producer.produce(self.name, [b"committed"])])
        self.begin_to_wait(worker)
        self.assertEqual(0, producer.end(True))
        self.assertEqual([b"committed"], values_of(committed := jobs_in(worker.receive())))
        self.assertEqual(0, worker.acknowledge(committed))
        self.wait_for_start(304, worker)

    def test_an_uncommitted_read_gets_all_records_but_no_markers(self) -> None:
        worker = self.create_queue(UNCOMMITTED)
        producer = Transactor(self.connect(), self.name)
        self.assertEqual([0, 0, 0], [producer.produce(self.name, [b"aborted"]), producer.end(False),
                                     producer.produce(self.name, [b"open"])])
        self.assertEqual([b"aborted", b"open"], values_of(jobs := worker.take(2)))
        self.assertEqual([0, 0], [worker.acknowledge(jobs), producer.end(True)])
        self.wait_for_start(4, worker)

    def test_the_lag_excludes_done_records_and_trailing_markers(self) -> None:
        worker = self.create_queue()
        producer = Transactor(self.connect(), self.name)
        self.assertEqual([0, 0], [producer.produce(self.name, [b"job"] * 5), producer.end(True)])
        self.assertEqual(5, self.described("lag"))
        running, accepted, rejected, released = worker.take(4)
        self.assertEqual([0, 0], [worker.acknowledge([accepted]), worker.acknowledge([released], RELEASE)])
        self.assertEqual((0, 4), (self.described("start"), self.described("lag")))
        self.assertEqual(0, worker.acknowledge([rejected], REJECT))
        until(lambda: self.described("lag") == 3, "the rejected job is done")
        self.assertEqual(0, worker.acknowledge(worker.take(2)))
        self.assertEqual(1, self.described("lag"))
        self.assertEqual(0, worker.acknowledge([running]))
        self.assertEqual(0, self.described("lag"))


class QueueResets(OnOneNode):
    def assert_lock_is_void(self, worker: Worker, job: Job) -> None:
        """The worker's session may have ended, too. A session that replaces it would keep a valid lock (QU9)."""
        self.assertNotEqual(0, worker.acknowledge([job]))
        worker.fetch(max_records=0, session_epoch=0)
        self.assertEqual(INVALID_RECORD_STATE, worker.acknowledge([job]))

    def test_a_reset_needs_an_empty_group_and_voids_its_window_and_its_locks(self) -> None:
        worker = self.create_queue()
        self.produce(b"running", b"accepted", b"released")
        running, accepted, released = worker.take(3)
        self.assertEqual([0, 0], [worker.acknowledge([accepted]), worker.acknowledge([released], RELEASE)])
        self.assertEqual(NON_EMPTY_GROUP, reset(self.connect(), self.name, self.name, 0))
        self.assertEqual(2, self.described("lag"))
        self.assertEqual([0, 0], [worker.leave(), reset(self.connect(), self.name, self.name, 0)])
        self.assert_lock_is_void(worker, running)
        worker.disconnect()
        self.assertEqual({b"running": 1, b"accepted": 1, b"released": 1}, attempts_of(self.worker().join().take(3)))

    def test_a_reset_creates_a_missing_group_whose_first_worker_keeps_the_start(self) -> None:
        self.create_topic(self.name)
        self.produce(b"skipped", b"wanted")
        self.assertEqual(0, reset(self.connect(), self.name, self.name, 1))
        self.assertEqual([b"wanted"], values_of(self.worker().join().take(1)))

    def test_after_deleted_offsets_the_next_subscription_starts_by_the_config(self) -> None:
        def delete_offsets() -> int:
            response = self.ask(DELETE_SHARE_OFFSETS, 0, group=self.name, topics=[{"name": self.name}])
            return int(response["error"] or response["topics"][0]["error"])
        worker = self.create_queue(LATEST)
        self.produce(b"running", b"waiting")
        worker.take(1)
        self.assertEqual([NON_EMPTY_GROUP, 0, 0], [delete_offsets(), worker.leave(), delete_offsets()])
        worker.disconnect()
        later = self.worker().join()
        self.produce(b"new")
        self.assertEqual([b"new"], values_of(later.take(1)))

    def test_a_deleted_group_leaves_no_lock_to_its_successor(self) -> None:
        worker = self.create_queue()
        self.produce(b"running", b"accepted")
        running, accepted = worker.take(2)
        self.assertEqual([0, 0], [worker.acknowledge([accepted]), worker.leave()])
        self.assertEqual(0, self.ask(DELETE_GROUPS, 2, groups=[self.name])["groups"][0]["error"])
        self.assertEqual({b"running": 1, b"accepted": 1}, attempts_of(self.worker().join().take(2)))
        self.assert_lock_is_void(worker, running)


class QueueFetches(OnOneNode):
    def test_a_response_has_at_most_one_mib_or_one_batch(self) -> None:
        worker = self.create_queue(partitions=3)
        for partition in range(3):
            for size in (300_000, 300_000, MIB + 1000, 300_000):
                self.produce(bytes(size), partition=partition)
        delivered = 0
        while delivered < 12:
            jobs = until(worker.poll, "the worker gets more jobs")
            size = sum(len(part["records"] or b"") for part in worker.last["topics"][0]["parts"])
            self.assertTrue(size <= MIB or len(jobs) == 1, f"{len(jobs)} batches have {size} bytes")
            self.assertNotIn(None, values_of(jobs))
            delivered += len(jobs)

    def test_a_wait_ends_with_a_new_job_a_release_and_a_crash(self) -> None:
        first, second = self.create_queue(), self.worker().join()
        self.begin_to_wait(first)
        self.produce(b"job")
        self.assertEqual({b"job": 1}, attempts_of(jobs := jobs_in(first.receive())))
        self.begin_to_wait(second)
        self.assertEqual(0, first.acknowledge(jobs, RELEASE))
        self.assertEqual({b"job": 2}, attempts_of(jobs_in(second.receive())))
        self.begin_to_wait(first)
        second.disconnect()
        self.assertEqual({b"job": 3}, attempts_of(jobs_in(first.receive())))

    def test_a_wait_ends_when_a_lock_expires(self) -> None:
        stalled, other = self.create_queue({"share.record.lock.duration.ms": 1000}), self.worker().join()
        self.produce(b"job")
        stalled.take(1)
        self.assertEqual({b"job": 2}, attempts_of(other.fetch(max_wait_ms=FOR_EVER_MS)))

    def test_a_wait_ends_when_the_window_moves(self) -> None:
        first, second = self.create_queue(SMALL_WINDOW), self.worker().join()
        self.produce(*[b"job"] * 100, b"next", b"later")
        jobs = first.take(100)
        self.begin_to_wait(second)
        self.assertEqual(0, first.acknowledge(jobs[:1]))
        self.assertEqual([b"next"], values_of(jobs_in(second.receive())))

    def test_a_wait_ends_early_for_the_worker_that_keeps_the_window_full(self) -> None:
        """franz-go sends no acknowledgement while its fetch waits."""
        worker = self.create_queue(SMALL_WINDOW)
        self.produce(*[b"job"] * 101)
        worker.take(100)

        def ends_early(wait_s: int) -> bool:
            began = time.monotonic()
            self.assertEqual(([], 0), (worker.fetch(max_wait_ms=1000 * wait_s), error_in(worker.last)))
            return time.monotonic() - began < 0.8 * wait_s
        # The leader remembers a full window only briefly, so on a busy machine a fetch may come too late.
        self.assertTrue(any(map(ends_early, (2, 8, 32))))

    def test_a_wait_ends_with_a_later_request_on_its_connection(self) -> None:
        worker = self.create_queue()
        self.begin_to_wait(worker)
        worker.kafka.send(API_VERSIONS, 0)
        self.assertEqual(([], 0), (jobs_in(worker.receive()), error_in(worker.last)))
        self.assertEqual(0, worker.kafka.receive()["error"])

    def test_a_wait_ends_when_the_topic_is_deleted(self) -> None:
        worker = self.create_queue()
        self.begin_to_wait(worker)
        self.request("DELETE", f"topics/{self.name}")
        self.assertEqual(UNKNOWN_ID, error_in(worker.receive()))

    def test_a_fetch_that_waits_for_more_bytes_holds_no_job(self) -> None:
        patient, other = self.create_queue(), self.worker().join()
        self.begin_to_wait(patient, min_bytes=10_000)
        self.produce(b"small")
        self.assertEqual({b"small": 1}, attempts_of(other.take(1)))
        self.produce(bytes(10_000))
        self.assertEqual([1], [job.offset for job in jobs_in(patient.receive())])

    def test_a_worker_that_crashes_while_it_waits_releases_its_jobs(self) -> None:
        crashed, other = self.create_queue(), self.worker().join()
        self.produce(b"job")
        crashed.take(1)
        self.begin_to_wait(crashed)
        crashed.disconnect()
        self.assertEqual({b"job": 2}, attempts_of(other.take(1)))


class QueueLogins(OnOneNode):
    access: Access
    issuer: Issuer

    @classmethod
    def start_nodes(cls) -> None:
        cls.access = Access(cls.addClassCleanup).use(cls.addClassCleanup)
        groups = {"admins": "all", "readers": "read", "others": "read=other"}
        cls.issuer = Issuer(cls.addClassCleanup).use(cls.addClassCleanup, groups)
        super().start_nodes()

    def connect(self, node: Node | None = None, user: str = "ann") -> Connection:
        tls = ssl.create_default_context(cafile=self.access.authority)
        kafka = self.enterContext(Connection((node or self.cluster.wait_until_serving()).port, tls=tls))
        self.assertEqual(0, log_in(kafka, self.issuer.jwt(user, "admins"))["error"])
        return kafka

    def reauthenticate(self, worker: Worker, group: str) -> None:
        self.assertEqual(0, log_in(worker.kafka, self.issuer.jwt("ann", group))["error"])

    def test_reauthentication_keeps_the_session_and_its_locks(self) -> None:
        worker = self.create_queue()
        self.produce(b"job")
        jobs = worker.take(1)
        self.reauthenticate(worker, "readers")
        self.assert_gets_nothing(self.worker().join())
        self.assertEqual(0, worker.acknowledge(jobs))

    def test_a_narrowed_login_neither_gets_nor_acknowledges_the_jobs_of_its_session(self) -> None:
        worker = self.create_queue()
        self.produce(b"running", b"waiting")
        running = worker.take(1)
        self.reauthenticate(worker, "others")
        self.assertEqual([], worker.fetch(topics=[]))
        self.assertEqual(TOPIC_AUTHORIZATION_FAILED, part_in(worker.last)["error"])
        self.assertFalse(part_in(worker.last)["records"])
        self.assertEqual(TOPIC_AUTHORIZATION_FAILED, worker.acknowledge(running))
        self.assertEqual(2, self.described("lag"))
        self.reauthenticate(worker, "readers")
        self.assertEqual({b"waiting": 1}, attempts_of(worker.take(1)))
        self.assertEqual(0, worker.acknowledge(running))

    def test_a_revocation_ends_a_waiting_fetch_and_releases_its_jobs(self) -> None:
        other = self.create_queue()
        revoked = Worker(lambda: self.connect(user="gone"), self.name, [self.name]).join()
        self.produce(b"job")
        revoked.take(1)
        self.begin_to_wait(revoked)
        self.assertEqual(0, self.cluster.ctl("revoke", "sso:gone").returncode)
        self.assertRaises(ConnectionError, revoked.receive)
        self.assertEqual([b"job"], values_of(other.take(1)))
