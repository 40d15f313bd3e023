"""Timers by HTTP, bellwetherctl and Kafka's protocol (docs/internals/timers.md)."""
import datetime
import gzip
import re
import shutil
import subprocess
import unittest
from typing import Any

import metrics_test
from case import SharedClusterTest
from harness.waiting import until
from log_calls_test import call
from small_kafka import Connection, with_gzip
from small_kafka_admin import DESCRIBE_CONFIGS
from small_kafka_transactions import TRANSACTIONAL, Transactor
from timer_case import (HOUR_MS, Record, batch_of, jobs_in, json_of, now_ms, produce, run_ctl, timer, tombstone,
                        values_in, values_so_far, wait_for_pending)

INVALID_RECORD = 87
MIB = 1024 * 1024


class Timers(SharedClusterTest):
    """Each test has a topic of its own, and uses a follower wherever the protocol allows it."""

    def setUp(self) -> None:
        super().setUp()
        self.name = self.id().rpartition(".test_")[2]
        self.node = self.followers[0]
        self.path = f"/v1/topics/{self.name}/timers"
        self.ctl("topic", self.name, "--timers")

    def ctl(self, *words: object, **more: Any) -> str:
        return run_ctl(self.cluster, *words, at=self.node, **more)

    def post(self, query: str, body: bytes = b"job", **more: Any) -> Any:
        return call(self.node, "POST", f"{self.path}?{query}", body, **more)

    def records(self) -> int:
        return int(call(self.node, "GET", f"/v1/topics/{self.name}.timers")["next"])

    def kafka(self) -> Connection:
        return self.enterContext(Connection(self.leader.port))

    def test_a_timer_fires_at_its_time_unless_it_is_moved_or_cancelled(self) -> None:
        began_ms = now_ms()
        self.assertEqual({"id": "soon", "count": 1}, self.post("delay=700ms&id=soon&key=ada", b"soon"))
        for timer_id in ("moved", "cancelled", "distant"):
            self.post(f"at={began_ms + HOUR_MS}&id={timer_id}", b"never")
        self.post("at=2001-01-01T01:00:00+01:00&id=moved", b"moved")
        for timer_id in ("cancelled", "unknown"):
            call(self.node, "DELETE", f"{self.path}?id={timer_id}")
        until(lambda: len(values_in(self.node, self.name)) == 2, "two timers have fired")
        jobs = {job["message"]: job for job in jobs_in(self.node, self.name)}
        self.assertEqual({"moved": "moved", "soon": "ada"}, {value: job["key"] for value, job in jobs.items()})
        self.assertFalse(any("headers" in job for job in jobs.values()))
        self.assertGreaterEqual(datetime.datetime.fromisoformat(jobs["soon"]["time"]).timestamp() * 1000,
                                began_ms + 700)
        wait_for_pending(self.leader, self.name, 1)
        call(self.node, "DELETE", f"{self.path}?id=soon")
        self.assertEqual(2, len(values_so_far(self.node, self.name)))

    def test_lines_get_ids_by_which_they_can_be_cancelled(self) -> None:
        prefix = self.post("delay=1h&lines", gzip.compress(b"a\nb\nc\n"), Content_Encoding="gzip")["id_prefix"]
        wait_for_pending(self.leader, self.name, 3)
        call(self.node, "DELETE", f"{self.path}?id={prefix}2")
        wait_for_pending(self.leader, self.name, 2)
        self.assertEqual(3_000, self.post("delay=0s&lines", b"".join(b"%d\n" % n for n in range(3_000)))["count"])
        self.assertEqual([str(number) for number in range(3_000)], values_so_far(self.node, self.name))

    def test_a_retry_gets_the_same_id_and_sets_no_second_timer(self) -> None:
        first = self.post("delay=1ms", Idempotency_Key="once")
        self.assertEqual(["job"], until(lambda: values_in(self.node, self.name), "the timer has fired"))
        self.assertEqual(first, call(self.leader, "POST", f"{self.path}?delay=1ms", b"job", Idempotency_Key="once"))
        for other in ("delay=2ms", "delay=1ms&id=other", "delay=1ms&key=other", f"at={now_ms()}"):
            self.post(other, status=422, Idempotency_Key="once")
        self.assertEqual(["job"], values_so_far(self.node, self.name))
        self.assertNotIn("headers", jobs_in(self.node, self.name)[0])

    def test_bad_requests_get_400_and_store_nothing(self) -> None:
        for query in ("", "id=a", "delay=1s&at=1900000000000", "delay=", "delay=15", "delay=-1s", "delay=40000d",
                      "at=1900000000", "at=2030-01-01T00:00:00", "at=2101-01-01T00:00:00Z", "delay=1s&id=",
                      "delay=1s&id=" + "x" * 256, "delay=1s&id=a&lines", "delay=1s&partition=0"):
            with self.subTest(query):
                self.post(query, b"a\nb", status=400)
        self.post("delay=1s", bytes(MIB), status=400)
        call(self.node, "DELETE", self.path, status=400)
        for query in ("delay=1s", "at=1900000000000", "id=a"):
            refusal = call(self.node, "POST", f"/v1/topics/{self.name}/messages?{query}", b"job", status=400)
            self.assertIn("/timers", refusal["hint"])
        for path, body in (("messages", b"job"), ("messages?key=a", b"job"), ("records", {"key": "a", "message": "b"})):
            call(self.node, "POST", f"/v1/topics/{self.name}.timers/{path}", body, status=400)
        self.assertEqual((0, []), (self.records(), values_in(self.node, self.name)))
        self.post("delay=0s&id=" + "x" * 255, b"x" * (MIB - 1024))
        self.assertEqual([MIB - 1024], [len(value) for value in values_so_far(self.node, self.name)])

    def test_a_topic_without_timers_gets_404(self) -> None:
        for method, query, body in (("POST", "delay=1s", b"job"), ("DELETE", "id=a", None)):
            refusal = call(self.node, method, f"/v1/topics/plain/timers?{query}", body, status=404)
            self.assertIn("--timers", refusal["message"])
        self.assertIn("--timers", self.ctl("append", "--topic", "plain", "--delay", "1s", "job", status=1))
        call(self.node, "GET", "/v1/topics/plain.timers", status=404)

    def test_the_topic_keeps_one_partition_and_its_policy(self) -> None:
        path = f"/v1/topics/{self.name}.timers"
        shown = call(self.leader, "GET", path)
        self.assertEqual((60_000, 86_400_000), (shown["keep_tombstones_ms"], shown["compact_within_ms"]))
        call(self.node, "PUT", path, shown)
        for change in ({"partitions": 2}, {"cleanup": "delete"}, {"cleanup": "compact,delete"}):
            call(self.node, "PUT", path, change, status=400)
        call(self.node, "PUT", "/v1/topics/misnamed", {"cleanup": "compact", "configs": {"timers.enable": "true"}},
             status=400)
        self.ctl("append", "--topic", "taken.timers", "data")
        self.assertIn("another kind of topic", self.ctl("topic", "taken", "--timers", status=1))
        self.ctl("topic", "early.timers", "--partitions", "1")
        self.assertIn("changed the topic early.timers", self.ctl("topic", "early", "--timers"))

    def test_the_config_is_read_only_so_that_mirror_maker_leaves_it_out(self) -> None:
        with Connection(self.leader.port) as kafka:
            [topic] = kafka.ask(DESCRIBE_CONFIGS, 4, resources=[{"name": f"{self.name}.timers"}])["resources"]
        self.assertEqual(["timers.enable"], [config["name"] for config in topic["settings"] if config["is_fixed"]])

    def test_the_topic_messages_can_have_timers(self) -> None:
        self.ctl("topic", "messages", "--timers")
        self.ctl("append", "--delay", "0s", "timed")
        self.assertEqual(["timed"], values_so_far(self.node, "messages"))

    def test_ctl_sets_counts_and_cancels_timers(self) -> None:
        self.assertIn("created the topic emails.timers\n", self.ctl("queue", "emails", "--timers", "--partitions", 3))
        self.assertNotIn("created", self.ctl("queue", "emails", "--timers"))
        append = "append", "--topic", "emails"
        self.assertEqual("set the timer order 17\n", self.ctl(*append, "--delay", "1h", "--id", "order 17", "never"))
        self.ctl(*append, "--at", "2099-01-01T00:00Z", "distant")
        self.assertEqual("2 timers are set\n", self.ctl(*append, "--delay", "0s", "--key", "a&b", stdin=b"1\n\n2"))
        wait_for_pending(self.leader, "emails", 2)
        self.assertEqual(["1", "2"], values_so_far(self.node, "emails"))
        self.assertEqual("a&b", next(job["key"] for job in jobs_in(self.node, "emails") if job["message"] == "1"))
        self.ctl("cancel", "emails", "order 17")
        wait_for_pending(self.leader, "emails", 1)
        self.assertRegex(self.ctl("queues"), r" timers +overdue\n *emails .* 1 +0s\n")
        self.assertEqual({"pending": 1, "overdue_ms": 0}, json_of(self.ctl("queue", "emails", "--json"))["timers"])
        self.assertRegex(self.ctl("topic", "emails.timers"), r"timers +overdue\n *1 +0s\n")
        self.ctl(*append, "--id", "a", "job", status=1)
        self.ctl(*append, "--id", "a", "--delay", "1s", stdin=b"1\n2\n", status=1)
        for flags in (("--delay", "5"), ("--at", "10m"), ("--at", "1900000000000", "--delay", "1s")):
            self.ctl(*append, *flags, "job", status=2)

    def test_timers_wait_for_their_topic_and_doctor_says_so(self) -> None:
        call(self.node, "DELETE", f"/v1/topics/{self.name}")
        self.post(f"at={now_ms() - HOUR_MS}")
        wait_for_pending(self.leader, self.name, 1)
        series = f'bellwether_timers_%s{{log="{self.name}.timers"}}'
        metrics = metrics_test.scrape(self.leader)[0]
        self.assertEqual(1, metrics[series % "pending"])
        self.assertGreater(metrics[series % "overdue_seconds"], 3_590)
        self.assertNotIn(series % "pending", metrics_test.scrape(self.node)[0])
        said = " ".join(self.cluster.ctl("doctor", at=self.node).stdout.decode().split())
        self.assertRegex(said, f"timers of {self.name} are overdue by .*, because there is no topic {self.name}")
        self.ctl(*re.findall(r"bellwetherctl (topic \S+ --timers)", said)[0].split())
        self.assertEqual(["job"], values_so_far(self.node, self.name))

    def test_timers_wait_while_they_are_off(self) -> None:
        def enable(value: str) -> None:
            self.ctl("topic", f"{self.name}.timers", "--config", f"timers.enable={value}")
        self.post("delay=1h&id=a")
        enable("false")
        self.post("delay=0s", status=404)
        due = {"key": "b", "message": "b", "headers": [{"name": "bellwether-at", "value": str(now_ms())}]}
        for record in (due, {"key": "a", "message": "no time"}):
            call(self.node, "POST", f"/v1/topics/{self.name}.timers/records", record)
        self.assertEqual([], values_in(self.node, self.name))
        enable("true")
        self.assertEqual(["b"], values_so_far(self.node, self.name))
        wait_for_pending(self.leader, self.name, 0)
        until(lambda: "will never fire: 1, the last at offset 2" in self.leader.said(), "the leader has logged it")

    def test_kafka_records_set_and_cancel_timers(self) -> None:
        kafka, topic = self.kafka(), f"{self.name}.timers"
        keyed: Record = b"id", b"keyed", {"a": b"1", "bellwether-at": b"2001-01-01T00:00:00Z", "bellwether-key": b"ada"}
        records = [timer("cancelled", now_ms()), tombstone("cancelled"), keyed, timer("distant", now_ms() + HOUR_MS)]
        self.assertEqual(0, produce(kafka, topic, with_gzip(batch_of(records)))["error"])
        self.assertEqual(["keyed"], values_so_far(self.node, self.name))
        job = jobs_in(self.node, self.name)[0]
        self.assertEqual(("ada", [{"name": "a", "value": "1"}]), (job["key"], job["headers"]))

    def test_bad_kafka_records_get_invalid_record(self) -> None:
        kafka, good = self.kafka(), timer("good", now_ms())
        bad: list[Record] = [(b"id", b"job", {}), (None, b"job", good[2]), (b"", None, {}), timer("id", 1_900_000_000),
                             timer("x" * 256, now_ms()), timer("id", now_ms(), bytes(MIB))]
        for record in bad:
            for records in (batch_of([good, record]), with_gzip(batch_of([good, record]))):
                self.assertEqual(INVALID_RECORD, produce(kafka, f"{self.name}.timers", records)["error"])
        call(self.leader, "PUT", "/v1/topics/off.timers")
        for topic, advice in ((self.name, f"{self.name}.timers"), ("off.timers", "--timers")):
            refusal = produce(kafka, topic, batch_of([good]))
            self.assertEqual(INVALID_RECORD, refusal["error"])
            self.assertIn(advice, refusal["message"])
        self.assertEqual((0, []), (self.records(), values_in(self.node, self.name)))

    def test_a_transaction_holds_back_only_its_own_ids(self) -> None:
        topic, producer = f"{self.name}.timers", Transactor(self.kafka(), self.name)

        def send(*records: Record) -> None:
            batch = batch_of(records, producer.name["producer"], producer.name["epoch"], 0, TRANSACTIONAL)
            self.assertEqual(0, produce(producer.kafka, topic, batch, transaction=self.name)["error"])
        # Without their topic the timers are due, but cannot fire before the transaction is open.
        call(self.node, "DELETE", f"/v1/topics/{self.name}")
        for timer_id in ("touched", "free"):
            self.post(f"delay=0s&id={timer_id}", timer_id.encode())
        send(tombstone("touched"), timer("aborted", now_ms()))
        call(self.node, "PUT", f"/v1/topics/{self.name}")
        self.assertEqual(["free"], until(lambda: values_in(self.node, self.name), "the free timer has fired"))
        self.assertEqual(0, producer.end(commits=False))
        self.assertEqual(["free", "touched"], values_so_far(self.node, self.name))
        send(timer("committed", now_ms()))
        self.assertEqual(0, producer.end(commits=True))
        self.assertEqual(["free", "touched", "committed"], values_so_far(self.node, self.name))

    @unittest.skipUnless(shutil.which("kcat"), "kcat is not installed")
    def test_librdkafka_sets_and_cancels_timers(self) -> None:
        def kcat(text: bytes, *flags: str) -> subprocess.CompletedProcess[bytes]:
            return subprocess.run(["kcat", "-P", "-b", self.node.address, "-t", f"{self.name}.timers", "-K:", "-Z",
                                   "-X", "enable.idempotence=true", *flags],
                                  input=text, capture_output=True, timeout=60)
        kcat(b"a:never\nb:never\n", "-H", f"bellwether-at={now_ms() + HOUR_MS}", "-z", "zstd").check_returncode()
        kcat(b"a:moved\n", "-H", f"bellwether-at={now_ms()}").check_returncode()
        kcat(b"b:\n").check_returncode()
        self.assertIn(b"Broker failed to validate record", kcat(b"c:no time\n").stderr)
        self.assertEqual(["moved"], values_so_far(self.node, self.name))
        wait_for_pending(self.leader, self.name, 0)
