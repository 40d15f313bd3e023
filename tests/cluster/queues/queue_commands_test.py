"""bellwetherctl queue, queues, work and redrive."""
import os
import pathlib
import signal
import subprocess
import tempfile

from case import SharedClusterTest
from closed import Access
from harness import processes
from harness.cluster import Node
from harness.waiting import DEADLINE_S, until
from http_worker import HttpWorker
from kafka_queue_failures_test import STEADY
from kafka_test import one_part
from log_tools_test import WithCtl, cells
from queue_case import QueueTest
from small_kafka_admin import DELETE_RECORDS

NO_BACKOFF = ("--config", "share.retry.backoff.ms=0")


class WorkTest(WithCtl, QueueTest):
    """The commands of the workers append lines to the file `out`."""

    def start_worker(self, node: Node, script: str, *flags: object) -> "subprocess.Popen[bytes]":
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "out").touch()
        command = [self.cluster.program("bellwetherctl"), "work", self.name, "--clusterip", node.address, *flags]
        environment = {name: value for name, value in os.environ.items() if name != "BELLWETHER_SECRET"}
        worker: subprocess.Popen[bytes] = processes.start([*command, "--", "sh", "-c", script], cwd=self.folder,
                                                          stderr=subprocess.DEVNULL, env=environment)
        self.addCleanup(processes.kill, worker)
        return worker

    def lines(self, count: int) -> list[str]:
        until(lambda: (self.folder / "out").read_text().count("\n") >= count, f"the jobs have written {count} lines")
        return (self.folder / "out").read_text().splitlines()

    def put(self, *values: str) -> None:
        self.ctl("append", "--topic", self.name, stdin="".join(f"{value}\n" for value in values))

    def wait_for_jobs(self, **counts: int) -> None:
        until(lambda: counts.items() <= self.objects("group", self.name)[0]["jobs"].items(), f"the jobs are {counts}")


class QueueCommands(WorkTest, SharedClusterTest):
    node_flags = STEADY

    def test_queue_only_adds_what_is_missing(self) -> None:
        self.assertIn(f"created the topic {self.name}.dead", self.ctl("queue", self.name, *NO_BACKOFF))
        self.put("job")
        self.assertNotRegex(self.ctl("queue", self.name), "created|changed")
        self.assertEqual({"share.auto.offset.reset": "earliest", "share.retry.backoff.ms": "0",
                          "share.worker.max.record.locks": "1", "errors.deadletterqueue.copy.record.enable": "true",
                          "errors.deadletterqueue.topic.name": f"{self.name}.dead", "share.window.mode": "unfinished"},
                         self.objects("queue", self.name)[0]["configs"])
        self.assertIn([self.name, "0", self.name, "1", "0", "0"], [row[:6] for row in cells(self.ctl("queues"))])

    def test_queue_keeps_a_removed_config_away_and_completes_only_a_bare_group_of_other_topics(self) -> None:
        self.ctl("queue", self.name)
        self.ctl("queue", self.name, "--config", "share.retry.backoff.ms=")
        self.assertNotIn("share.retry.backoff.ms", self.objects("queue", self.name)[0]["configs"])
        other = f"{self.name}-other"
        self.ctl("group", other, "--topic", self.name, "--to", "earliest", "--create", "--share")
        self.assertIn(f"created the topic {other}.dead", self.ctl("queue", other))
        self.assertEqual({"share.retry.backoff.ms": "5000", "errors.deadletterqueue.copy.record.enable": "true",
                          "errors.deadletterqueue.topic.name": f"{other}.dead"},
                         self.objects("queue", other)[0]["configs"])
        self.ctl("queue", other, "--config", "errors.deadletterqueue.topic.name=")
        self.assertNotRegex(self.ctl("queue", other), "created|changed|added")
        refused = self.cluster.ctl("queue", other, "--partitions", "4")
        self.assertNotEqual(0, refused.returncode)
        self.assertIn(b"reads other topics", refused.stderr)

    def test_queue_completes_the_group_that_work_has_created(self) -> None:
        """The dead letters from `work` must not make the queue look finished."""
        self.put("job")
        worker = self.start_worker(self.leader, "echo run >>out")
        self.lines(1)
        worker.terminate()
        self.assertEqual(0, worker.wait(DEADLINE_S))
        self.assertEqual({"share.auto.offset.reset": "earliest", "share.retry.backoff.ms": "5000",
                          "share.worker.max.record.locks": "1", "errors.deadletterqueue.copy.record.enable": "true",
                          "errors.deadletterqueue.topic.name": f"{self.name}.dead",
                          "share.failed.records": "retry", "share.window.mode": "unfinished"},
                         self.objects("queue", self.name)[0]["configs"])

    def test_only_a_second_interrupt_reaches_the_running_job(self) -> None:
        self.ctl("queue", self.name)
        self.put("job")
        worker = self.start_worker(self.leader, "ps -o pgid= $$ >>out; exec sleep 600")
        self.assertNotEqual(os.getpgid(worker.pid), int(self.lines(1)[0]))
        # Some of these signals arrive while the worker exits, and must not change its status.
        until(lambda: worker.send_signal(signal.SIGINT) or worker.poll() is not None, "the worker has exited",
              poll_s=0.0002)
        self.assertEqual(0, worker.returncode)

    def test_the_status_of_the_command_is_the_verdict(self) -> None:
        self.ctl("queue", self.name, *NO_BACKOFF, "--config", "share.delivery.count.limit=2")
        self.put("0", "65", "1")
        self.start_worker(self.followers[0], 'status=$(cat); exec >>out; echo "$status $BELLWETHER_JOB_PARTITION'
                                             ' $BELLWETHER_JOB_OFFSET $BELLWETHER_JOB_ATTEMPT"; exit "$status"')
        self.wait_for_jobs(waiting=0, running=0, dead_letters=2)
        self.assertEqual(["0 0 0 1", "65 0 1 1", "1 0 2 1", "1 0 2 2"], self.lines(4))

    def test_a_missing_command_or_topic_takes_no_job(self) -> None:
        self.assertIn("bellwetherctl queue", self.refusal(1, "work", self.name, "--", "true"))
        self.ctl("queue", self.name)
        self.put("job")
        self.refusal(127, "work", self.name, "--", "./no-such-command")
        self.assertEqual(1, HttpWorker(self.leader.address, self.name, self.name).take()[0]["attempt"])

    def test_running_jobs_outlast_their_locks_and_sigterm(self) -> None:
        self.ctl("queue", self.name, *NO_BACKOFF, "--config", "share.record.lock.duration.ms=5000")
        self.put("a", "b", "left")
        worker = self.start_worker(self.leader, 'echo "$(cat)" >>out; sleep 7', "--parallel", "2")
        self.lines(2)
        worker.send_signal(signal.SIGTERM)
        self.assertEqual((0, ["a", "b"]), (worker.wait(DEADLINE_S), sorted(self.lines(2))))
        self.assertEqual({"waiting": 1, "running": 0, "failed": 0, "dead_letters": 0, "skipped": 0, "lost": 0},
                         self.objects("group", self.name)[0]["jobs"])

    def test_a_worker_goes_on_when_its_only_address_is_the_leader_that_dies(self) -> None:
        self.ctl("queue", self.name)
        self.put("before")
        self.start_worker(self.leader, 'echo "$(cat)" >>out')
        self.wait_for_jobs(waiting=0, running=0)
        self.leader.kill()
        self.addCleanup(self.leader.start)
        self.cluster.wait_until_serving()
        self.cluster.ctl("append", "--topic", self.name, "after").check_returncode()
        self.assertEqual(["before", "after"], self.lines(2))

    def test_redrive_repeats_each_letter_once_with_its_key_and_headers(self) -> None:
        self.ctl("queue", self.name, "--config", "share.worker.max.record.locks=0")
        headers = [{"name": "tenant", "value": "7"}]
        self.request("POST", f"topics/{self.name}/records", message="first", key="ada", headers=headers)
        self.put("second")
        worker = HttpWorker(self.leader.address, self.name, self.name)
        self.assertEqual(200, worker.settle("reject", worker.take(2)))
        self.wait_for_jobs(dead_letters=2)
        self.assertEqual([2, 1, 1, 0], [self.objects("redrive", self.name, *flags)[0]["redriven"]
                                        for flags in (["--dry-run"], ["--limit", "1"], [], [])])
        first, second = worker.take(5)
        self.assertEqual(("first", "ada", headers, "second"),
                         (first["message"], first["key"], first["headers"], second["message"]))

    def test_redrive_reads_the_original_of_an_empty_letter_and_names_one_that_is_gone(self) -> None:
        self.ctl("queue", self.name, "--config", "share.worker.max.record.locks=0",
                 "--config", "errors.deadletterqueue.copy.record.enable=false")
        self.put("gone", "kept")
        worker = HttpWorker(self.leader.address, self.name, self.name)
        self.assertEqual(200, worker.settle("reject", worker.take(2)))
        self.wait_for_jobs(dead_letters=2)
        self.ask(DELETE_RECORDS, 2, topics=one_part(self.name, before=1))
        done = self.cluster.ctl("redrive", self.name)
        self.assertEqual(1, done.returncode, done)
        self.assertIn(b"the job at offset 0", done.stderr)
        self.assertEqual(["kept"], [job["message"] for job in worker.take(5)])

    def reject(self, topic: str, *values: str, group: str = "") -> None:
        """Appends jobs with their values as keys, and waits for their dead letters."""
        group = group or self.name
        letters = len(self.ctl("tail", "--topic", f"{self.name}.dead").split()) + len(values)
        worker = HttpWorker(self.leader.address, group, topic)
        for value in values:
            self.ctl("append", "--topic", topic, "--key", value, value)
            self.assertEqual(200, worker.settle("reject", worker.take()))
        until(lambda: len(self.ctl("tail", "--topic", f"{self.name}.dead").split()) == letters, "the letters exist")

    def failed_redrive(self, *flags: str) -> str:
        done = self.cluster.ctl("redrive", self.name, *flags)
        self.assertEqual(1, done.returncode, done)
        return done.stderr.decode()

    def test_redrive_appends_nothing_if_another_group_would_get_one_of_the_jobs(self) -> None:
        shared, retries = f"{self.name}-shared", f"{self.name}-retries"
        self.ctl("queue", self.name)
        self.ctl("append", "--topic", shared, "read")
        self.ctl("tail", "--topic", shared, "--group", f"{self.name}-billing")
        self.request("PUT", f"groups/{self.name}/{shared}", offset="latest", type="share")
        self.assertIn("redrove 0 jobs", self.ctl("redrive", self.name))
        self.reject(self.name, "own")
        self.reject(shared, "a", "b", "c")
        for flags in ([], ["--dry-run"], ["--limit", "2"], ["--to", shared]):
            self.assertIn(f"{self.name}-billing", self.failed_redrive(*flags))
        for topic in (retries, f"{self.name}.dead"):
            self.assertIn("nothing was changed", self.failed_redrive("--to", topic, "--yes"))
        self.ctl("redrive", self.name, "--limit", "1")
        self.cluster.ctl("redrive", self.name, "--limit", "1", "--yes").check_returncode()
        self.ctl("topic", retries, "--partitions", "5")
        self.ctl("redrive", self.name, "--to", retries)
        self.assertEqual([["own", "own"], ["read", "a", "b", "c", "a"]],
                         [self.ctl("tail", "--topic", topic).split() for topic in (self.name, shared)])
        for key in "bc":
            self.ctl("append", "--topic", retries, "--key", key, key)
        places = [(job["key"], job["partition"]) for job in self.objects("tail", "--topic", retries)]
        self.assertEqual((4, 2), (len(places), len(set(places))))

    def add_neighbor(self) -> str:
        """Returns the name of a second queue with the same dead-letter topic."""
        name = f"{self.name}-neighbor"
        self.ctl("queue", name, "--config", f"errors.deadletterqueue.topic.name={self.name}.dead")
        return name

    def test_discard_runs_nothing_and_passes_the_letters_of_other_groups(self) -> None:
        self.ctl("queue", self.name)
        neighbor = self.add_neighbor()
        self.reject(self.name, "a", "b")
        self.reject(neighbor, "c", group=neighbor)
        self.ctl("tail", "--topic", self.name, "--group", f"{self.name}-billing")
        self.assertEqual([2, 1, 1], [self.objects("redrive", self.name, "--discard", *flags)[0]["discarded"]
                                     for flags in (["--dry-run"], ["--limit", "1"], ["--limit", "1"])])
        self.assertEqual(0, self.objects("group", f"{self.name}.redrive")[0]["lag"])
        self.assertEqual(["a", "b"], self.ctl("tail", "--topic", self.name).split())
        self.assertIn("redrove 1 job", self.ctl("redrive", neighbor))

    def test_redrive_reports_deleted_letters_once_and_only_to_their_group(self) -> None:
        self.ctl("queue", self.name)
        neighbor = self.add_neighbor()
        for total, values in ((2, ["a", "b"]), (3, ["c"])):
            self.reject(self.name, *values)
            self.wait_for_jobs(dead_letters=total)
            self.request("DELETE", f"topics/{self.name}.dead/records")
            for flags in (["--dry-run"], []):
                self.assertIn(f": {len(values)} dead letter", self.failed_redrive(*flags))
            self.assertIn("redrove 0 jobs", self.ctl("redrive", self.name))
        self.assertIn("would redrive 0 jobs", self.ctl("redrive", neighbor, "--dry-run"))
        self.reject(neighbor, "kept", group=neighbor)
        self.assertIn("redrove 1 job", self.ctl("redrive", neighbor))


class SecuredWork(WorkTest):
    def test_a_token_that_may_read_the_topic_is_enough_at_a_follower(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        self.cluster.start(2)
        leader = self.cluster.wait_until_whole(2)
        [follower] = [node for node in self.cluster.nodes if node is not leader]
        self.ctl("queue", self.name)
        self.put("job")
        self.ctl("group", "billing", "--topic", self.name, "--to", "earliest", "--create", "--share")
        narrow = subprocess.run([self.cluster.program("bellwetherctl"), "queue", "billing", *NO_BACKOFF, "--clusterip",
                                 leader.address, "--token", access.token_file("team", f"read={self.name}")],
                                capture_output=True, env={}, check=False)
        self.assertEqual((0, True), (narrow.returncode, b"gets no dead letters" in narrow.stderr), narrow)
        stranger = self.start_worker(follower, "true", "--token", access.token_file("stranger", "read=other"))
        self.assertEqual(1, stranger.wait(DEADLINE_S))
        refused = subprocess.run([self.cluster.program("bellwetherctl"), "redrive", self.name, "--clusterip",
                                  leader.address, "--token", access.token_file("writer", f"append={self.name}")],
                                 capture_output=True, env={}, check=False)
        self.assertIn(f"lacks group={self.name}".encode(), refused.stderr)
        self.start_worker(follower, 'echo "$(cat)" >>out', "--token", access.token_file("mailer", f"read={self.name}"))
        self.assertEqual(["job"], self.lines(1))
        self.wait_for_jobs(waiting=0, running=0)

    def test_a_teams_token_redrives_until_a_group_of_another_team_reads_the_topic(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        node = self.cluster.add_node()
        self.ctl("queue", self.name)
        self.put("job")
        self.ctl("append", "--topic", "other", "message")
        self.ctl("tail", "--topic", "other", "--group", "billing")
        token = access.token_file("team", f"read={self.name}", f"append={self.name}")
        self.start_worker(node, "exit 65", "--token", token)
        command = [self.cluster.program("bellwetherctl"), "redrive", self.name, "--clusterip", node.address,
                   "--token", token]
        self.wait_for_jobs(dead_letters=1)
        subprocess.run(command, capture_output=True, env={}, check=True)
        self.wait_for_jobs(dead_letters=2)
        self.ctl("tail", "--topic", self.name, "--group", "billing")
        self.assertIn(b"too: billing", subprocess.run(command, capture_output=True, env={}, check=False).stderr)
