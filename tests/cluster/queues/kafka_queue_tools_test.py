"""What an operator sees of a share group and does with it: HTTP, bellwetherctl, the metrics, doctor and restore."""
import base64
import json
import shlex
from typing import Any

import metrics_test
from case import SharedClusterTest
from harness.curl import curl
from harness.waiting import until
from log_tools_test import WithCtl, cells
from queue_case import QueueTest, values_of
from small_kafka_share import REJECT, Worker, group_configs

JOBS = [b"%d" % number for number in range(10)]
LIMIT = "share.delivery.count.limit"


class QueueTools(WithCtl, QueueTest, SharedClusterTest):
    def shown(self) -> Any:
        return self.objects("group", self.name)[0]

    def put(self, path: str, **body: object) -> Any:
        return curl(self.followers[0], f"/v1/groups/{path}", "-X", "PUT", "-d", json.dumps(body))

    def problems(self, kind: str) -> list[dict[str, str]]:
        [report] = self.request("GET", f"problems?after=0s&group={self.name}")
        return [problem for problem in report["problems"] if problem["kind"] == kind]

    def stop(self, worker: Worker) -> None:
        worker.close()
        until(lambda: self.shown()["members"] == 0, "the group is empty")

    def begin_jobs(self, taken: int, *accepted: int) -> Worker:
        worker = self.create_queue()
        self.produce(*JOBS)
        jobs = worker.take(taken)
        self.assertEqual(0, worker.acknowledge(jobs[number] for number in accepted))
        return worker

    def test_every_member_shows_the_jobs(self) -> None:
        worker = self.begin_jobs(4, 1)
        self.assertEqual(0, worker.acknowledge(worker.take(1), REJECT))
        until(lambda: self.shown()["jobs"]["skipped"] == 1, "the job is skipped")
        self.enable_dead_letters()
        self.assertEqual(0, worker.acknowledge(worker.take(1), REJECT))
        jobs = {"waiting": 4, "running": 3, "failed": 2, "dead_letters": 1, "skipped": 1, "lost": 0}
        until(lambda: self.shown()["jobs"] == jobs, "the dead letter is written")
        group = curl(self.followers[0], f"/v1/groups/{self.name}").json()
        self.assertEqual(("share", 7, {**jobs, "waiting": 7, "running": None}),
                         (group["type"], group["lag"], group["jobs"]))
        self.assertEqual(7, self.described("lag"))
        for node in (self.leader, self.followers[0]):
            rows = cells(self.cluster.ctl("group", self.name, at=node).stdout.decode())
            self.assertEqual([self.name, "1", "4", "3", "2", "1", "1"], rows[1][:7])
            self.assertIn([self.name, "0", "0", "10", "4", "3", "2"], rows)
            self.assertIn([self.name, "1", self.name, "4", "3", "2"],
                          [row[:6] for row in cells(self.cluster.ctl("groups", at=node).stdout.decode())])
            values, _ = metrics_test.scrape(node)
            self.assertEqual([4, 3, 1, 1] if node is self.leader else [None, None, 1, 1],
                             [values.get(f'bellwether_queue_{name}{{reader="{self.name}",log="{self.name}"}}') for name
                              in ("waiting_jobs", "running_jobs", "dead_letters_total", "skipped_jobs_total")])

    def test_configs_come_before_the_group(self) -> None:
        said = self.ctl("group", self.name, "--config", f"{LIMIT}=3", "--config", "share.auto.offset.reset=earliest")
        self.assertEqual([["config", "value"], ["share.auto.offset.reset", "earliest"], [LIMIT, "3"]], cells(said))
        self.assertRegex(self.refusal(1, "group", self.name), f"there is no group.*{LIMIT}=3")
        self.assertNotIn(self.name, self.ctl("groups"))
        self.assertIn("from 2 to 10", self.refusal(1, "group", self.name, "--config", f"{LIMIT}=11"))
        for configs in (None, [], {LIMIT: 4, "unknown": 1}, {LIMIT: "4\nx=1"}, {LIMIT: [4]}):
            self.assertEqual(400, self.put(self.name, configs=configs).status, configs)
        self.assertEqual("3", group_configs(self.connect(), self.name)[LIMIT])
        self.assertEqual([{"name": self.name, "configs": {"share.auto.offset.reset": "earliest"}}],
                         self.objects("group", self.name, "--config", f"{LIMIT}="))

    def test_consumers_are_refused_before_they_read(self) -> None:
        self.ctl("append", "--topic", self.name, "job")
        create = "--topic", self.name, "--to", "earliest", "--create", "--share"
        self.ctl("group", self.name, *create)
        self.assertIn("is a share group", self.refusal(1, "tail", "--topic", self.name, "--group", self.name))
        for status, reply in ((400, curl(self.leader, f"/v1/topics/{self.name}/messages?group={self.name}")),
                              (409, self.put(f"{self.name}/{self.name}", offset=1))):
            self.assertEqual(status, reply.status)
            self.assertIn("is a share group", reply.json()["message"])
        self.ctl("tail", "--topic", self.name, "--group", "consumers")
        self.assertIn("is a consumer group", self.refusal(1, "group", "consumers", *create))
        self.assertEqual([b"job"], values_of(self.worker().join().take(1)))

    def test_a_stopped_group_is_reset_and_removed(self) -> None:
        worker = self.begin_jobs(5, 0, 1, 3)
        in_topic = "group", self.name, "--topic", self.name
        for words in ((*in_topic, "--to", "1"), (*in_topic, "--remove"), ("group", self.name, "--remove")):
            self.assertIn("has active consumers", self.refusal(1, *words))
        self.stop(worker)
        self.assertIn("including the finished ones", self.ctl(*in_topic, "--to", "1"))
        self.assertEqual([(job, 1) for job in JOBS[1:]], [(job.value, job.attempt) for job in worker.join().take(9)])
        self.stop(worker)

        # Without its offsets the group applies share.auto.offset.reset again (QU5).
        self.ctl(*in_topic, "--remove")
        self.ctl("group", self.name, "--config", "share.auto.offset.reset=latest")
        worker.join()
        self.assertEqual(10, self.described("start"))
        self.stop(worker)
        self.ctl("group", self.name, "--remove")
        self.assertIn("there is no group", self.refusal(1, "group", self.name))

    def test_doctor_repairs_the_dead_letter_topic(self) -> None:
        self.create_queue({"errors.deadletterqueue.topic.name": "letters"})
        for reason in ("letters does not exist", "letters is compacted"):
            [problem] = self.problems("dead-letter-topic")
            self.assertIn(reason, problem["summary"])
            self.ctl(*shlex.split(problem["command"])[1:])
            self.assertEqual([], self.problems("dead-letter-topic"))
            self.request("PUT", "topics/letters", cleanup="compact")

    def test_doctor_lists_lost_jobs_after_the_start_has_moved(self) -> None:
        worker = self.begin_jobs(3, 1, 2)
        self.assertEqual([f"bellwetherctl group {self.name}"],
                         [problem["command"] for problem in self.problems("stalled-group")])
        # A member does not report what was lost before its first look.
        self.configure({"errors.deadletterqueue.topic.name": "absent"})
        until(lambda: metrics_test.value(self.leader, 'bellwether_problems{kind="dead-letter-topic"}') > 0,
              "the leader has looked")
        self.request("DELETE", f"topics/{self.name}/records")
        self.wait_for_start(10, worker)
        self.assertIn("has lost 8 jobs", self.problems("lost-messages")[0]["summary"])
        self.assertIn("has lost 8 of the jobs", self.ctl("groups"))

    def test_restore_brings_back_a_share_group(self) -> None:
        self.create_topic(self.name)
        self.produce(b"deleted")
        self.request("DELETE", f"topics/{self.name}/records")
        self.configure({LIMIT: 3, "share.record.lock.duration.ms": 600_000})
        worker = self.worker().join()
        self.produce(*JOBS)
        jobs = worker.take(4)
        self.assertEqual(0, worker.acknowledge([*jobs[:2], jobs[3]]))
        folder = str(self.cluster.directory / "backup")
        self.ctl("backup", folder)
        self.request("DELETE", f"topics/{self.name}")
        restore = "restore", folder, "--topic", self.name
        for flags in ([], ["--no-groups"]):
            self.assertIn("would repeat every job", self.refusal(1, *restore, *flags))
        self.assertEqual(404, curl(self.leader, f"/v1/topics/{self.name}").status)
        self.stop(worker)
        self.ctl("group", self.name, "--remove")
        self.configure({LIMIT: None, "share.record.lock.duration.ms": 700_000})
        self.assertIn(f"the share group {self.name} resumes", self.ctl(*restore))
        self.assertEqual({LIMIT: "3", "share.record.lock.duration.ms": "700000"}, self.shown()["configs"])
        self.assertEqual(2, self.described("start"))
        self.assertEqual([JOBS[2], *JOBS[4:]], values_of(self.worker().join().take(7)))

    def test_restore_keeps_the_retention_and_its_exception_and_mentions_the_delay(self) -> None:
        configs = {"share.keep.unfinished": "true", "retention.ms": "86400000"}
        self.request("PUT", f"topics/{self.name}", configs=configs)
        self.produce(*JOBS)
        self.configure({"share.delivery.delay.ms": 60_000})
        self.assertEqual(200, self.put(f"{self.name}/{self.name}", offset=0, type="share").status)
        folder = str(self.cluster.directory / "delayed")
        self.ctl("backup", folder)
        copy = f"{self.name}-copy"
        self.assertRegex(self.ctl("restore", folder, "--topic", self.name, "--as", copy), "delay .* begins again")
        [topic] = self.request("GET", f"topics/{copy}")
        self.assertEqual((configs, 86_400_000), (topic["configs"], topic["retention_ms"]))

    def test_a_reset_takes_no_window_beyond_the_end(self) -> None:
        self.create_topic(self.name)
        self.produce(*JOBS)
        # One job is unfinished, and the next eight are done.
        window = base64.b64encode(bytes([1, *[0] * 24, 0, 247])).decode()
        self.assertEqual([400, 200], [self.put(f"{self.name}/{self.name}", type="share", partition=0, offset=start,
                                               window=window).status for start in (2, 1)])
        self.assertEqual(1, self.shown()["lag"])
