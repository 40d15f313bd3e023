"""Stuck jobs, and what happens when workers and members stop or die (QU17 to QU22)."""
import concurrent.futures
import gzip
import http.client
import json
import os
import pathlib
import signal
import socket
import ssl
import urllib.parse

from case import SharedClusterTest
from closed import Access
from harness.waiting import DEADLINE_S, until
from http_worker import HttpWorker
from kafka_queue_failures_test import STEADY
from kafka_queue_topics_test import NON_EMPTY_GROUP
from kafka_test import one_part, part_in
from metrics_test import scrape
from queue_commands_test import NO_BACKOFF, WorkTest
from small_kafka import PRODUCE, batch, varint, with_gzip
from small_kafka_groups import DELETE_GROUPS
from small_kafka_share import DELETE_SHARE_OFFSETS

NO_WORKER_LIMIT = ("--config", "share.worker.max.record.locks=0")


def is_alive(process: str) -> bool:
    try:
        return pathlib.Path(f"/proc/{process}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except OSError:
        return False


class QueueWorkers(WorkTest, SharedClusterTest):
    node_flags = STEADY

    def http_worker(self) -> HttpWorker:
        return HttpWorker(self.followers[0].address, self.name, self.name)

    def reasons(self, count: int) -> list[str]:
        self.wait_for_jobs(dead_letters=count)
        return [header["value"] for letter in self.objects("tail", "--topic", f"{self.name}.dead")
                for header in letter["headers"] if header["name"] == "__dlq.errors.reason"]

    def wait_for_takes(self, count: int) -> None:
        until(lambda: (self.objects("group", self.name)[0]["http_workers"] or {}).get("waiting_takes") == count,
              f"{count} takes wait")

    def test_a_stuck_job_holds_up_no_others_and_is_listed(self) -> None:
        self.ctl("queue", self.name, *NO_WORKER_LIMIT)
        self.put(*map(str, range(4502)))
        worker = self.http_worker()
        _, delayed = worker.take(2)
        self.assertEqual([400, 200], [worker.post(f"release?receipt={delayed['receipt']}&delay={delay}")
                                      for delay in ("61m", "10m")])
        for _ in range(45):
            self.assertEqual(200, worker.settle("accept", worker.take(100, "0")))
        group = self.objects("group", self.name, "--jobs")[0]
        self.assertEqual((2, [(0, "running", 1), (1, "retrying", 2)]),
                         (group["lag"], [(job["offset"], job["state"], job["attempt"]) for job in group["unfinished"]]))

    def test_a_reason_is_any_text_of_whole_characters(self) -> None:
        self.ctl("queue", self.name)
        self.put("job")
        worker = self.http_worker()
        reason = urllib.parse.quote("receipt=x" + "é" * 200, safe="=")
        self.assertEqual(200, worker.post(f"reject?reason={reason}&receipt={worker.take()[0]['receipt']}"))
        self.assertEqual(["receipt=x" + "é" * 123], self.reasons(1))

    def test_a_job_that_no_response_can_carry_fails(self) -> None:
        self.ctl("queue", self.name)
        record = b"\0\0\0\1" + varint(2 * 9_000_000) + bytes(9_000_000) + b"\0"
        records = with_gzip(batch([b""]), gzip.compress(varint(2 * len(record)) + record))
        stored = part_in(self.ask(PRODUCE, 9, topics=one_part(self.name, index=0, records=records)))
        self.assertEqual(0, stored["error"])
        self.put("next")
        self.assertEqual(["next"], [job["message"] for job in self.http_worker().take()])
        self.assertEqual(["the job is too large for an HTTP worker"], self.reasons(1))

    def test_a_group_of_work_keeps_its_failed_jobs_and_a_time_limit_fails_them(self) -> None:
        self.request("PUT", f"topics/{self.name}")
        self.ctl("group", self.name, *NO_BACKOFF)
        self.request("POST", f"topics/{self.name}/records", message="job", key="ada",
                     headers=[{"name": "a", "value": "b"}])
        self.start_worker(self.leader, 'echo "$BELLWETHER_JOB_KEY $BELLWETHER_JOB_HEADERS" >>out; trap "exit 0" TERM;'
                                       ' sleep 600 & wait', "--time-limit", "300ms")
        self.assertEqual('ada [{"name":"a","value":"b"}]', self.lines(1)[0])
        self.assertEqual([f"time limit on {socket.gethostname()}"], self.reasons(1))

    def test_a_command_that_ignores_sigterm_is_killed_after_its_time_limit(self) -> None:
        self.ctl("queue", self.name)
        self.put("job")
        self.start_worker(self.leader, 'trap "" TERM; sleep 600 & echo $! >>out; wait', "--time-limit", "1s")
        child = self.lines(1)[0]
        until(lambda: not is_alive(child), "the command's child is killed")

    def test_a_key_or_headers_that_no_variable_can_hold_are_left_out(self) -> None:
        self.ctl("queue", self.name)
        large = "x" * (32 * 1024 + 1)
        for fields in ({"key": "a\0b"}, {"key": large}, {"key": large[1:], "headers": [{"name": "a", "value": large}]}):
            self.request("POST", f"topics/{self.name}/records", message="job", **fields)
        self.start_worker(self.leader,
                          'echo "key ${BELLWETHER_JOB_KEY+set}, headers ${BELLWETHER_JOB_HEADERS+set}" >>out')
        self.assertEqual(["key , headers ", "key , headers ", "key set, headers "], self.lines(3))

    def test_the_variables_of_a_job_cause_no_warning_in_its_command(self) -> None:
        """bellwetherctl took BELLWETHER_JOB_KEY for a misspelled BELLWETHER_TOKEN."""
        self.ctl("queue", self.name)
        self.request("POST", f"topics/{self.name}/records", message="job", key="ada",
                     headers=[{"name": "a", "value": "b"}])
        command = f"{self.cluster.program('bellwetherctl')} topics --clusterip {self.leader.address}"
        self.start_worker(self.leader, f"{command} >/dev/null 2>>out; echo end >>out")
        self.assertEqual(["end"], self.lines(1))

    def test_a_killed_worker_takes_only_its_running_commands_with_it(self) -> None:
        self.ctl("queue", self.name)
        self.put("exit", "wait")
        worker = self.start_worker(self.leader, 'sleep 300 & echo $! >>out; $(cat)')
        left_behind, running = self.lines(2)
        self.addCleanup(os.kill, int(left_behind), signal.SIGKILL)
        self.wait_for_jobs(waiting=0, running=1)
        worker.kill()
        until(lambda: not is_alive(running), "the running command has ended")
        self.assertTrue(is_alive(left_behind))

    def test_a_worker_adopts_the_job_that_it_is_running(self) -> None:
        self.ctl("queue", self.name, "--config", "share.record.lock.duration.ms=600000")
        self.put("job")
        self.start_worker(self.followers[0], "echo run >>out; until [ -e end ]; do sleep 0.05; done", "--parallel", "2")
        self.lines(1)
        self.move_leader(self.followers[1])
        self.wait_for_jobs(waiting=0, running=1)
        (self.folder / "end").touch()
        self.wait_for_jobs(waiting=0, running=0, failed=0)
        self.assertEqual(["run"], self.lines(1))

    def test_an_unstarted_job_loses_no_attempt(self) -> None:
        self.ctl("queue", self.name)
        self.put("job")
        worker = self.http_worker()
        self.assertEqual(200, worker.post(f"release?unstarted=true&receipt={worker.take()[0]['receipt']}"))
        self.assertEqual([1], [job["attempt"] for job in worker.take(1, "0")])

    def test_a_member_that_stops_responds_to_its_takes(self) -> None:
        self.ctl("queue", self.name)
        member, worker = self.followers[0], self.http_worker()
        waiting = worker.send("take?wait=60s")
        self.wait_for_takes(1)
        member.stop()
        member.start()
        self.assertEqual((503, "leaving"), (worker.receive(waiting), worker.last[0]["code"]))
        self.cluster.wait_until_whole()

    def test_a_waiting_take_prevents_a_deletion_and_notices_a_reset(self) -> None:
        self.ctl("queue", self.name)
        self.put("job")
        worker = self.http_worker()
        self.assertEqual(200, worker.settle("accept", worker.take()))
        waiting = worker.send("take?wait=60s")
        self.wait_for_takes(1)
        self.assertIn("waiting takes", self.ctl("queues"))
        self.assertIn("has HTTP workers", self.refusal(1, "group", self.name, "--remove", "--yes"))
        # A look at the group would make the leader notice the reset, whatever the take does.
        self.request("PUT", f"groups/{self.name}/{self.name}", offset="earliest", back=True, type="share")
        waiting.sock.settimeout(min(DEADLINE_S, 20))
        self.assertEqual((200, ["job"]), (worker.receive(waiting), [job["message"] for job in worker.last]))

    def test_a_waiting_take_prevents_the_deletions_of_kafka(self) -> None:
        self.ctl("queue", self.name)
        self.addCleanup(self.http_worker().send("take?wait=60s").close)
        self.wait_for_takes(1)
        offsets = self.ask(DELETE_SHARE_OFFSETS, 0, group=self.name, topics=[{"name": self.name}])
        [group] = self.ask(DELETE_GROUPS, 2, groups=[self.name])["groups"]
        self.assertEqual((NON_EMPTY_GROUP, NON_EMPTY_GROUP), (offsets["error"], group["error"]))

    def test_no_take_is_empty_while_jobs_wait_and_two_redrives_repeat_each_job_once(self) -> None:
        self.ctl("queue", self.name, *NO_BACKOFF)
        self.put(*map(str, range(200)))

        def reject_one(_: int) -> int:
            worker = self.http_worker()
            return worker.settle("reject", worker.take(1, "0"))
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            self.assertEqual({200}, set(pool.map(reject_one, range(200))))
            self.wait_for_jobs(dead_letters=200)
            done = list(pool.map(lambda _: self.cluster.ctl("redrive", self.name, "--json"), range(2)))
        for run in done:
            self.assertEqual(0, run.returncode, run)
            self.assertRegex(run.stderr, rb"^(bellwetherctl: another redrive .*\n)?$")
        runs = [json.loads(run.stdout)["redriven"] for run in done]
        self.assertEqual([0, 200], sorted(runs))
        self.assertEqual(0, self.objects("group", self.name)[0]["letters_to_redrive"])


class SecuredStop(WorkTest):
    def test_a_follower_that_stops_responds_to_its_takes_under_tls(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        self.cluster.start(2)
        leader = self.cluster.wait_until_whole(2)
        [follower] = [node for node in self.cluster.nodes if node is not leader]
        self.ctl("queue", self.name)
        waiting = http.client.HTTPSConnection(follower.address, timeout=DEADLINE_S,
                                              context=ssl.create_default_context(cafile=access.authority))
        self.addCleanup(waiting.close)
        waiting.request("POST", f"/v1/groups/{self.name}/{self.name}/take?wait=60s",
                        headers={"Authorization": f"Bearer {access.token('mailer', f'read={self.name}')}"})
        until(lambda: "waiting takes" in self.ctl("queues"), "the take waits")
        follower.stop()
        response = waiting.getresponse()
        self.assertEqual((503, "leaving"), (response.status, json.load(response)["code"]))


class FirstFailedJob(WorkTest):
    def test_doctor_reports_a_new_members_first_dead_letter_until_its_redrive(self) -> None:
        """The first look at the groups came after five seconds, and took earlier failures for old ones."""
        [node] = self.cluster.start(1)
        self.ctl("queue", self.name)
        self.put("job")
        worker = HttpWorker(node.address, self.name, self.name)
        self.assertEqual(200, worker.settle("reject", worker.take()))
        self.wait_for_jobs(dead_letters=1)
        self.assertIn(b"lately failed 1 job", self.cluster.ctl("doctor").stdout)
        self.ctl("redrive", self.name)
        self.assertNotIn(b"lately failed", self.cluster.ctl("doctor").stdout)
        self.assertIn("to redrive", self.ctl("queues"))


class LostLetters(WorkTest):
    def test_a_deleted_letter_is_a_lost_job(self) -> None:
        [node] = self.cluster.start(1)
        self.ctl("queue", self.name)
        self.put("job")
        worker = HttpWorker(node.address, self.name, self.name)
        self.assertEqual(200, worker.settle("reject", worker.take()))
        self.wait_for_jobs(dead_letters=1, lost=0)
        self.ctl("topic", f"{self.name}.dead", "--empty", "--yes")
        self.wait_for_jobs(dead_letters=1, lost=1)
        self.assertIn(b"has lost 1 job, whose dead letters", self.cluster.ctl("doctor").stdout)
        values, _ = scrape(node)
        self.assertEqual(1, values[f'bellwether_queue_lost_jobs_total{{reader="{self.name}",log="{self.name}"}}'])


class FailingJobs(WorkTest):
    def test_doctor_reports_an_outage_before_the_first_dead_letter(self) -> None:
        [node] = self.cluster.start(1)
        self.ctl("queue", self.name, "--config", "share.retry.backoff.ms=3000", "--config",
                 "share.retry.backoff.max.ms=3000", "--config", "share.delivery.count.limit=10")
        self.put("job")
        self.start_worker(node, "test -e fixed")
        until(lambda: b"in a row have failed" in self.cluster.ctl("doctor").stdout, "doctor reports the outage")
        (self.folder / "fixed").touch()
        self.put("another")
        self.wait_for_jobs(waiting=0, running=0, failed=0)
        self.assertNotIn(b"in a row", self.cluster.ctl("doctor").stdout)


class AdviceOnQueues(WorkTest):
    def advice(self, words: str) -> str:
        """Returns what `doctor` prints, once it has these words."""
        def report() -> str:
            text: str = self.cluster.ctl("doctor", "--after", "1ms").stdout.decode()
            return text if words in text else ""
        return str(until(report, f"doctor says: {words}"))

    def test_doctor_advises_neither_to_remove_a_group_with_http_workers_nor_a_config_that_it_has(self) -> None:
        [node] = self.cluster.start(1)
        self.ctl("queue", self.name)
        self.put("job")
        worker = HttpWorker(node.address, self.name, self.name)
        jobs = worker.take()
        self.assertNotIn("--remove", self.advice("--jobs"))
        self.ctl("topic", f"{self.name}.dead", "--remove", "--yes")
        self.assertEqual(200, worker.settle("reject", jobs))
        self.assertNotIn("give the group a dead-letter topic", self.advice("without a dead letter"))
