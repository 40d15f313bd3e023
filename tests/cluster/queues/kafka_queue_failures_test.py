"""Share groups through failovers, restores, full disks and upgrades."""
import contextlib
import itertools
import os
import signal

from backup_test import BackupTest
from case import OLD_PROGRAMS, programs, thorough, with_older_release
from full_disk_test import LARGE, SMALL, SmallDisk, fill_up_shares
from harness import network, packets
from harness.waiting import until
from kafka_test import FOR_EVER_MS, STORAGE_ERROR, one_part, part_in
from logs_restored_test import call
from queue_case import QueueTest, attempts_of
from small_kafka import API_VERSIONS, PRODUCE, batch
from small_kafka_groups import LIST_GROUPS, OFFSET_COMMIT, Member, codes_in, commit
from small_kafka_share import (ACCEPT, INVALID_REQUEST, NOT_LEADER, REJECT, RELEASE, RENEW,
                               SHARE_ACKNOWLEDGE, SHARE_DESCRIBE, UNKNOWN_MEMBER_ID, Job, Worker, acknowledgements,
                               error_in, jobs_in)

# An election that no test has asked for would void the workers' locks.
STEADY = ["--quiet", "--heartbeat", "1000"]
UNFINISHED = {b"running": 1, b"released": 2}


class BusyQueueTest(QueueTest):
    def create_busy_queue(self) -> Worker:
        """Returns a worker that has accepted one job, and holds the UNFINISHED ones."""
        worker = self.create_queue()
        self.produce(b"running", b"accepted", b"released")
        _, accepted, released = worker.take(3)
        self.assertEqual([0, 0], [worker.acknowledge([accepted]), worker.acknowledge([released], RELEASE)])
        self.assertEqual({b"released": 2}, attempts_of(worker.take(1)))
        return worker

    def take_unfinished(self, worker: Worker) -> list[Job]:
        self.assertEqual(UNFINISHED, attempts_of(jobs := worker.take(2)))
        self.assert_gets_nothing(worker)
        return jobs


class QueueFailover(BusyQueueTest):
    def setUp(self) -> None:
        super().setUp()
        self.cluster.flags = STEADY
        self.cluster.start(3)
        self.leader = self.cluster.wait_until_whole(3)
        self.followers = [node for node in self.cluster.nodes if node is not self.leader]
        self.member = self.create_busy_queue()
        self.member.begin_to_fetch(max_wait_ms=FOR_EVER_MS)

    def check_that_the_worker_goes_on(self) -> None:
        """Its wait ends, it keeps its epoch, and its interrupted attempts do not count (QU4, QU6)."""
        with contextlib.suppress(ConnectionError):
            self.assertEqual(([], NOT_LEADER), (jobs_in(self.member.receive()), error_in(self.member.last)))
        epoch = self.member.generation
        self.assertEqual((0, epoch), (self.member.heartbeat(names=None), self.member.generation))
        self.take_unfinished(self.member)
        self.member.begin_to_fetch(max_wait_ms=FOR_EVER_MS)

    def test_a_worker_that_takes_the_leader_for_another_broker_gets_no_jobs(self) -> None:
        """After a restore, Java fetched a job under the node's old id, and then dropped its acknowledgement."""
        self.member.disconnect()
        self.member.kafka.ask(API_VERSIONS, 5, cluster="before the restore", node=self.leader.id + 10)
        self.assertEqual(([], NOT_LEADER), (self.member.fetch(), error_in(self.member.last)))
        self.member.kafka.ask(API_VERSIONS, 5, cluster="before the restore", node=self.leader.id)
        self.assertEqual(2, len(self.member.take(2)))

    def test_a_handover_and_a_kill_cost_no_attempt_and_nobody_rejoins(self) -> None:
        for node in (self.followers[0], self.leader):
            self.move_leader(node)
            self.check_that_the_worker_goes_on()
        self.leader.kill()
        self.check_that_the_worker_goes_on()
        for node in self.followers:
            [group] = self.connect(node).ask(SHARE_DESCRIBE, 1, groups=[self.name])["groups"]
            self.assertEqual([self.member.name["member"]], [member["member"] for member in group["members"]])

    @thorough("a leader takes seconds to give up its majority")
    def test_a_node_that_closes_its_connections_costs_no_attempt(self) -> None:
        for node in self.followers:
            node.signal(signal.SIGSTOP)
        until(lambda: self.member.kafka.receive_frame() is None, "the node without a majority closes the connection")
        for node in self.followers:
            node.signal(signal.SIGCONT)
        leader = self.cluster.wait_until_whole(3)
        self.check_that_the_worker_goes_on()
        leader.stop()
        self.check_that_the_worker_goes_on()


class QueueOnBadLinks(QueueTest):
    def setUp(self) -> None:
        if reason := network.why_not():
            self.skipTest(reason)
        self.cluster = network.NetworkCluster(programs(), STEADY)
        self.addCleanup(self.cluster.close)
        self.cluster.start(3)
        self.leader = self.cluster.wait_until_whole(3)

    def test_a_leader_that_is_cut_off_delivers_renews_and_confirms_nothing(self) -> None:
        fetching, renewing, accepting = workers = self.create_queue(), self.worker().join(), self.worker().join()
        self.produce(b"renewed", b"accepted", b"waiting")
        renewed, accepted = renewing.take(1), accepting.take(1)
        others = [node for node in self.cluster.nodes if node is not self.leader]
        self.cluster.network.cut(self.leader.host, self.cluster.hosts(others))
        fetching.begin_to_fetch(max_wait_ms=FOR_EVER_MS)
        renewing.send(SHARE_ACKNOWLEDGE, topics=acknowledgements(renewed, RENEW), renews=True)
        accepting.send(SHARE_ACKNOWLEDGE, topics=acknowledgements(accepted))
        for worker in workers:
            # A node without a majority closes its connections, so the response may be missing.
            with contextlib.suppress(ConnectionError):
                self.assertEqual(NOT_LEADER, error_in(worker.receive()))
                self.assertFalse(part_in(worker.last).get("acquired"))

        until(lambda: self.cluster.wait_for_leader(others) is not self.leader, "another member leads")
        successor = self.worker(self.cluster.wait_for_leader(others)).join()
        self.assertEqual({b"renewed": 1, b"accepted": 1, b"waiting": 1}, attempts_of(jobs := successor.take(3)))
        self.assertEqual(0, successor.acknowledge(jobs))
        self.cluster.network.heal()
        self.cluster.wait_until_whole(3)
        self.move_leader(self.leader)
        self.wait_for_start(3, fetching)

    @thorough("producers fill a slow link for 15 s")
    def test_a_dead_letter_waits_in_the_append_queue_and_acknowledgements_do_not(self) -> None:
        worker = self.create_queue()
        self.enable_dead_letters()
        # A small letter would bypass the queue.
        self.produce(b"x" * 100_000, b"good")
        bad, good = worker.take(2)
        self.leader.host.limit_uplink(20)
        flood = [self.connect(self.leader) for _ in range(80)]
        for producer in flood:
            producer.send(PRODUCE, 9, topics=one_part(f"{self.name}.dead", records=batch([bytes(250_000)])))
        flood[0].receive()
        self.assertEqual([0, 0], [worker.acknowledge([bad], REJECT), worker.acknowledge([good])])
        self.assertEqual(0, self.described("start"))
        self.wait_for_start(2, worker)
        lines = self.request("GET", f"topics/{self.name}.dead/messages?value_bytes=1")
        [letter] = [line for line in lines if line.get("headers")]
        self.assertGreater(letter["offset"], len(flood) // 2)


class QueueRestored(BusyQueueTest, BackupTest):
    def check_after_the_gap(self, worker: Worker) -> None:
        worker.disconnect()
        self.assertEqual(UNKNOWN_MEMBER_ID, worker.heartbeat())
        after_gap = self.produce(b"new")
        self.assertGreater(after_gap, 1_000_000)
        self.assertEqual(3, self.described("lag"))
        jobs = self.take_unfinished(worker.join())
        across = [{"id": jobs[0].topic_id, "parts": [{"ranges": [{"last": after_gap, "types": [ACCEPT]}]}]}]
        self.assertEqual(INVALID_REQUEST, worker.acknowledge([], topics=across))
        self.assertEqual(0, worker.acknowledge(jobs))
        self.assertEqual({b"new": 1}, attempts_of(worker.take(1)))
        self.wait_for_start(after_gap, worker)
        self.assertEqual(0, worker.acknowledge([], topics=across))
        self.assertEqual((after_gap + 1, 0), (self.described("start"), self.described("lag")))

    def test_a_restore_repeats_later_accepts_and_crosses_a_huge_gap(self) -> None:
        node = self.cluster.add_node()
        worker = self.create_busy_queue()
        self.back_up()
        # A node that stops closes its connections, which must not cost an attempt either.
        node.stop()
        node.start()
        self.assertEqual(0, worker.acknowledge(self.take_unfinished(worker)))
        self.produce(b"undone")
        node.kill()
        node.id = None
        self.restore("--skip-offsets", "clock")
        self.check_after_the_gap(worker)

    def test_a_fetch_that_waits_while_its_member_is_told_to_rejoin_gets_no_job(self) -> None:
        """franz-go would discard the job, which would then wait for its lock to expire (QU9)."""
        node = self.cluster.add_node()
        worker = self.create_queue()
        self.produce(b"first")
        self.back_up()
        node.kill()
        node.id = None
        self.restore()
        worker.disconnect()
        [first] = until(worker.fetch, "the forgotten member has a job")
        # The acknowledgement shows when the fetch has arrived.
        worker.begin_to_fetch(max_wait_ms=FOR_EVER_MS, topics=acknowledgements([first]))
        until(lambda: self.described("lag") == 0, "the job is done")
        self.assertEqual(UNKNOWN_MEMBER_ID, self.worker().heartbeat(**worker.name, generation=worker.generation))
        self.produce(b"new")
        self.assertEqual([], jobs_in(worker.receive()))
        self.assertEqual({b"new": 1}, attempts_of(worker.take(1)))

    def test_a_forced_recovery_keeps_the_window(self) -> None:
        self.cluster.flags = STEADY
        leader, survivor = self.cluster.start(2)
        worker = self.create_busy_queue()
        cluster_id = leader.status()["cluster"]
        leader.kill()
        survivor.kill()
        self.ctl("recover", "--data-dir", survivor.data, "--accept-loss", "--confirm", cluster_id[:8])
        survivor.start()
        self.check_after_the_gap(worker)

    def test_a_group_without_a_backlog_goes_on_after_the_gap(self) -> None:
        node = self.cluster.add_node()
        worker = self.create_queue()
        self.produce(b"accepted")
        self.assertEqual(0, worker.acknowledge(worker.take(1)))
        self.back_up()
        node.kill()
        node.id = None
        self.restore()
        self.assertEqual(0, self.described("lag"))
        self.assertEqual(["share"], [group["type"] for group in self.ask(LIST_GROUPS, 5)["groups"]])
        self.produce(b"new")
        self.assertEqual({b"new": 1}, attempts_of(worker.take(1)))


class FullDiskQueueTest(QueueTest):
    def start_on_small_disk(self, size: str = SMALL) -> None:
        if os.geteuid() != 0:
            self.skipTest("only root can mount a small file system")
        self.node = self.cluster.new_node()
        self.disk = SmallDisk(self.node.data, size)
        self.addCleanup(self.disk.close)
        self.node.start("--quiet", "--makeMasterOnError", "--clusterip", self.node.address, "--join-timeout", "0.1")
        until(lambda: self.cluster.is_voter(self.node), "the node leads")

    def fill_disk(self) -> None:
        self.disk.fill()
        self.append_until_refused()

    def append_until_refused(self) -> None:
        for size in (1_000_000, 30_000, 1):
            body = packets.pack([bytes(size)])
            until(lambda body=body: self.node.ask({"type": "append", "count": 1}, body).get("code") == "disk-full",
                  "the node refuses messages")


class QueueWithoutSpace(FullDiskQueueTest):
    def test_acknowledgements_go_on_and_dead_letters_wait(self) -> None:
        self.start_on_small_disk()
        worker = self.create_queue()
        self.enable_dead_letters()
        self.produce(b"accepted", b"rejected", b"released")
        self.fill_disk()
        for kind in (ACCEPT, REJECT, RELEASE):
            self.assertEqual(0, worker.acknowledge(worker.take(1), kind))
        self.node.kill()
        self.node.start()
        worker = self.worker().join()
        self.assertEqual({b"released": 2}, attempts_of(jobs := worker.take(1)))
        self.assertEqual(0, worker.acknowledge(jobs))
        self.assert_gets_nothing(worker)
        self.assertEqual((1, []), (self.described("start"), self.dead_letters()))
        self.disk.free()
        self.wait_for_start(3, worker)
        self.assertEqual(["rejected"], self.dead_letters())

    def test_a_dead_letter_is_written_when_messages_have_filled_the_disk(self) -> None:
        """The failed job would hold back the retention that frees the disk."""
        self.start_on_small_disk(LARGE)
        worker = self.create_queue()
        self.enable_dead_letters()
        self.produce(b"rejected")
        self.append_until_refused()
        body = packets.pack([bytes(1_000_000)])
        fill_up_shares(lambda topic: "code" not in self.node.ask({"type": "append-to", "log": topic, "count": 1}, body))
        self.assertEqual(0, worker.acknowledge(worker.take(1), REJECT))
        self.wait_for_start(1, worker)
        self.assertEqual(["rejected"], self.dead_letters())

    def take_two_of_three(self) -> tuple[Worker, Job]:
        """Returns the second job. Its acknowledgement enlarges the stored window, since the first is unfinished."""
        worker = self.create_queue()
        self.produce(b"running", b"accepted", b"waiting")
        return worker, worker.take(2)[1]

    def check_that_deliveries_stop(self, worker: Worker, job: Job) -> None:
        self.assertEqual(STORAGE_ERROR, worker.acknowledge([job]))
        for _ in range(3):
            self.assertEqual([], worker.fetch(max_wait_ms=500))
            self.assertIn(error_in(worker.last), (0, STORAGE_ERROR))
        self.assertEqual(3, self.described("lag"))

    def check_that_the_write_is_retried(self, worker: Worker) -> None:
        self.assertEqual({b"waiting": 1}, attempts_of(worker.take(1)))
        self.assertEqual(2, self.described("lag"))

    @thorough("it uses up the reserve of the disk")
    def test_an_exhausted_reserve_stops_deliveries_until_the_write_succeeds(self) -> None:
        self.start_on_small_disk()
        worker, job = self.take_two_of_three()
        self.fill_disk()
        for size in (100_000, 3_000, 1):
            with self.assertRaisesRegex(AssertionError, "disk"):
                for number in range(200):
                    call(self.node, "PUT", "kv/a", str(number).ljust(size))
        self.check_that_deliveries_stop(worker, job)
        self.disk.free()
        self.check_that_the_write_is_retried(worker)

    @thorough("it commits 64 MiB of metadata")
    def test_a_full_table_of_groups_stops_deliveries_until_the_write_succeeds(self) -> None:
        self.cluster.add_node("--rebalance-delay", "0")
        self.create_topic("wide", 256)
        worker, job = self.take_two_of_three()
        kafka = self.connect()
        # Groups with members are never evicted.
        *members, last = (Member(kafka, f"filler-{number}", ["wide"]).join_alone() for number in range(65))
        for member, first in itertools.product(members, range(0, 256, 64)):
            parts = [{"index": index, "text": "x" * 4096} for index in range(first, first + 64)]
            codes = codes_in(kafka.ask(OFFSET_COMMIT, 8, topics=[{"name": "wide", "parts": parts}], **member.name))
            self.assertEqual(0, worker.heartbeat())
        self.assertNotIn(0, codes)
        partitions = iter(range(256))
        for size in (4096, 256, 16, 1):
            self.assertTrue(any(commit(kafka, log="wide", offset=0, part=index, text="x" * size, **last.name)
                                for index in partitions), "the table is full")
        self.check_that_deliveries_stop(worker, job)
        self.assertEqual(0, commit(kafka, log="wide", offset=0, **members[0].name))
        self.check_that_the_write_is_retried(worker)


@with_older_release
class QueueUpgrade(QueueTest):
    def work_one_round(self, number: int) -> None:
        """Finishes the job that the previous round has released, and accepts, rejects and releases a new job each."""
        kinds = {f"{name} {number}".encode(): kind
                 for name, kind in (("accepted", ACCEPT), ("rejected", REJECT), ("released", RELEASE))}
        self.produce(*kinds)
        expected = dict.fromkeys(kinds, 1) | ({f"released {number - 1}".encode(): 2} if number else {})
        worker = self.worker().join()
        jobs = worker.take(len(expected))
        self.assertEqual(expected, attempts_of(jobs))
        for job in jobs:
            self.assertEqual(0, worker.acknowledge([job], kinds.get(job.value or b"", ACCEPT)))
        until(lambda: self.described("start") == 3 * number + 2, "only the released job is unfinished")
        self.assertEqual([f"rejected {earlier}" for earlier in range(number + 1)], self.dead_letters())
        worker.close()
        # The next release to start then reads the queue from a checkpoint of this one.
        for node in self.cluster.nodes:
            self.cluster.ctl("snapshot", at=node).check_returncode()

    def test_a_queue_continues_through_an_upgrade_and_back(self) -> None:
        self.cluster.flags = STEADY
        new, self.cluster.programs = self.cluster.programs, OLD_PROGRAMS
        nodes = self.cluster.start(3)
        # Clients are upgraded first, so bellwetherctl is always the new one.
        self.cluster.programs = new
        self.create_queue().close()
        self.enable_dead_letters()
        self.work_one_round(0)
        for number, (release, node) in enumerate(itertools.product((new, OLD_PROGRAMS), nodes), 1):
            node.stop()
            self.cluster.programs = release
            node.start()
            self.cluster.programs = new
            self.cluster.wait_until_whole(3)
            self.move_leader(node)
            self.work_one_round(number)
