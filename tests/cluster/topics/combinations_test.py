"""Mixes writers, kinds of topics, events and readers at random on real nodes, and compares them with topic_model.py.

A feature joins with one method whose name begins with write_, event_ or read_. BELLWETHER_SEED and BELLWETHER_STEPS
choose another run.
"""
import datetime
import http.client
import itertools
import json
import os
import random
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterable, Iterator
from typing import Any

from backup_test import BackupTest
from harness import processes
from harness.waiting import until
from kafka_clients_test import needs_kcat
from logs_restored_test import call
from small_kafka import LIST_OFFSETS, METADATA, PRODUCE, Connection, Fields, batch
from small_kafka_admin import DELETE_RECORDS
from small_kafka_groups import Consumer, codes_in, commit, places
from small_kafka_share import EARLIEST, GAP, RELEASE, Job, Worker, configure, error_in, records_in
from small_kafka_transactions import TRANSACTIONAL, Transactor
from topic_model import NO_TRANSACTION, Message, Partition, Record, Topic, Transaction

SEED = int(os.environ.get("BELLWETHER_SEED", "1"))
STEPS = int(os.environ.get("BELLWETHER_STEPS", "16"))
CLEANUPS = ("delete", "compact", "compact,delete")
# With these settings nothing expires or is compacted, until an event asks for it.
AT_REST = {"retention": "1d", "compact_after": "1d", "compact_within": "7d"}
SHARE_CONFIGS = {**EARLIEST, "share.isolation.level": "read_committed", "share.record.lock.duration.ms": 3_600_000}
POLICY_VIOLATION, INVALID_TXN_STATE = 44, 48
Pairs = list[tuple[str | None, str | None]]


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def messages_of(lines: Iterable[Fields]) -> list[Message]:
    """Keeps the order within each partition, and drops the blanks that make a value large."""
    return sorted((Message(line["partition"], line["offset"], line.get("key"),
                           line["message"] and line["message"].rstrip()) for line in lines if "offset" in line),
                  key=lambda message: message.partition)


def parsed(text: str | bytes) -> list[Fields]:
    return [json.loads(line) for line in text.splitlines()]


def batch_of(pairs: Pairs, **header: Any) -> bytes:
    return batch([value.encode() if value else None for _, value in pairs],
                 keys=[key.encode() if key else None for key, _ in pairs], time_ms=now_ms(), **header)


class Producer(Transactor):
    """Behaves as client libraries do: it adds a partition once, and numbers refused batches, too."""

    def __init__(self, port: int, version: int) -> None:
        super().__init__(Connection(port), f"version-{version}", version, timeout_ms=3_600_000)
        self.transaction = Transaction()
        self.added: set[tuple[str, int]] = set()

    def write(self, topic: str, partition: int, pairs: Pairs) -> int:
        if self.version == 1 and (topic, partition) not in self.added:
            assert self.add(topic, [partition]) == [0]
        self.added.add((topic, partition))
        sequence = self.sequences.get((topic, partition), 0)
        self.sequences[topic, partition] = sequence + len(pairs)
        records = batch_of(pairs, producer=self.name["producer"], epoch=self.name["epoch"], sequence=sequence,
                           attributes=TRANSACTIONAL)
        return codes_in(self.kafka.ask(PRODUCE, 10 + self.version, transaction=self.name["transaction"], topics=[
            {"name": topic, "parts": [{"index": partition, "records": records}]}]))[0]

    def finish(self, commits: bool) -> None:
        if self.added:
            assert self.end(commits) == 0
        self.transaction.is_open, self.transaction.is_committed = False, commits
        self.transaction, self.added = Transaction(), set()


@needs_kcat
class Combinations(BackupTest):
    def setUp(self) -> None:
        super().setUp()
        self.draw = random.Random(SEED)
        self.numbers = itertools.count()
        self.history: list[str] = []
        self.cluster.flags = ["--quiet", "--heartbeat", "500", "--consumer-session-timeout", "30m"]
        self.cluster.start(3)
        self.producers: list[Producer] = []
        self.member: Consumer | None = None
        self.addCleanup(self.disconnect)
        self.connect()
        self.topics = [Topic(f"topic-{number}", cleanup, []) for number, cleanup in enumerate(CLEANUPS)]
        for topic in self.topics:
            self.create(topic)
        with Connection(self.leader.port) as kafka:
            self.assertEqual(0, configure(kafka, "workers", SHARE_CONFIGS))

    def test_readers_see_what_the_model_has(self) -> None:
        events = self.in_turns("event_")
        for step in range(STEPS):
            topic, event = self.draw.choice(self.topics), next(events)
            self.write(topic)
            self.history.append(f"step {step}: {event} of {topic.name} ({topic.cleanup})")
            if self.draw.random() < 0.2:
                self.export_during(event, topic)
            else:
                getattr(self, event)(topic)
            if self.draw.random() < 0.5:
                self.write(topic)
            for reader in self.methods("read_"):
                with self.subTest(reader, seed=SEED, after=self.history[-6:]):
                    getattr(self, reader)(topic)

    def methods(self, prefix: str) -> list[str]:
        return [name for name in vars(Combinations) if name.startswith(prefix)]

    def in_turns(self, prefix: str) -> Iterator[str]:
        """Shuffles whole rounds, so that a short run has each method, too."""
        while True:
            yield from self.draw.sample(self.methods(prefix), len(self.methods(prefix)))

    # ---- the cluster

    def disconnect(self) -> None:
        for producer in self.producers:
            producer.kafka.close()

    def connect(self) -> None:
        self.cluster.wait_until_whole(3)
        self.leader = self.cluster.wait_until_serving()
        self.disconnect()
        for producer in self.producers:
            producer.kafka = Connection(self.leader.port)
        self.producers = self.producers or [Producer(self.leader.port, version) for version in (1, 2)]

    def request(self, method: str, path: str, body: str = "") -> list[Fields]:
        # The number of requests depends on timing, so their member is not drawn from the seed.
        return call(random.choice(self.cluster.running()), method, path, body)

    def command(self, *words: str, stdin: str = "") -> bytes:
        done = self.cluster.ctl(*words, at=random.choice(self.cluster.running()), stdin=stdin.encode())
        self.assertEqual(0, done.returncode, done.stderr)
        return bytes(done.stdout)

    def configure(self, topic: Topic, **settings: Any) -> None:
        self.request("PUT", f"topics/{topic.name}", json.dumps(settings))

    def create(self, topic: Topic) -> None:
        topic.partitions = [Partition() for _ in range(self.draw.choice((1, 1, 2)))]
        self.configure(topic, partitions=len(topic.partitions), cleanup=topic.cleanup, **AT_REST)

    def offsets(self, topic: Topic, which: str) -> list[int]:
        return [span[which] for span in self.request("GET", f"topics/{topic.name}")[0]["offsets"]]

    def lines(self, topic: Topic, query: str = "") -> list[Fields]:
        return self.request("GET", f"topics/{topic.name}/messages?{query}")

    # ---- writers return what they have written

    def write(self, topic: Topic) -> None:
        for _ in range(self.draw.randint(1, 5)):
            keys = [*"abcde", *([None] if topic.cleanup == "delete" else [])]
            pairs: Pairs = [(self.draw.choice(keys), None if self.draw.random() < 0.1 else f"v{next(self.numbers)}")
                            for _ in range(self.draw.randint(1, 6))]
            writer = self.draw.choice([*self.methods("write_"), *["write_transaction"] * 3])
            self.record(writer, topic, self.draw.randrange(len(topic.partitions)), pairs)
            if self.draw.random() < 0.5:
                self.draw.choice(self.producers).finish(commits=self.draw.random() < 0.6)

    def record(self, writer: str, topic: Topic, partition: int, pairs: Pairs) -> None:
        sent_ms = now_ms()
        pairs, transaction = getattr(self, writer)(topic.name, partition, pairs)
        first = self.offsets(topic, "next")[partition] - len(pairs)
        self.history.append(f"{writer} to {topic.name}/{partition} at {first}")
        topic.partitions[partition].records += [
            Record(Message(partition, offset, key, value and value.rstrip()), transaction, sent_ms, now_ms())
            for offset, (key, value) in enumerate(pairs, first)]

    def write_kafka(self, topic: str, partition: int, pairs: Pairs) -> tuple[Pairs, Transaction]:
        with Connection(self.leader.port) as kafka:
            parts = [{"index": partition, "records": batch_of(pairs)}]
            self.assertEqual([0], codes_in(kafka.ask(PRODUCE, 9, topics=[{"name": topic, "parts": parts}])))
        return pairs, NO_TRANSACTION

    def write_transaction(self, topic: str, partition: int, pairs: Pairs) -> tuple[Pairs, Transaction]:
        """A recreated topic may cost a producer one transaction, but not the next."""
        producer = self.draw.choice(self.producers)
        was_added = (topic, partition) in producer.added
        if code := producer.write(topic, partition, pairs):
            self.assertTrue(was_added, code)
            producer.finish(commits=False)
            self.assertEqual(0, 0 if code == INVALID_TXN_STATE else producer.init())
            self.assertEqual(0, producer.write(topic, partition, pairs), self.history[-6:])
        return pairs, producer.transaction

    def write_http(self, topic: str, partition: int, pairs: Pairs) -> tuple[Pairs, Transaction]:
        self.request("POST", f"topics/{topic}/records?partition={partition}",
                     "\n".join(json.dumps({"key": key, "message": value}) for key, value in pairs))
        return pairs, NO_TRANSACTION

    def write_append(self, topic: str, partition: int, pairs: Pairs) -> tuple[Pairs, Transaction]:
        key, values = self.draw.choice((pairs[0][0], None)), [value or "no tombstone" for _, value in pairs]
        self.command("append", "--topic", topic, "--partition", str(partition), *(["--key", key] if key else []),
                     stdin="\n".join(values))
        return [(key, value) for value in values], NO_TRANSACTION

    def write_import(self, topic: str, partition: int, pairs: Pairs) -> tuple[Pairs, Transaction]:
        self.command("import", "--topic", topic, "--yes", stdin="\n".join(
            json.dumps({"partition": partition, "key": key, "message": value}) for key, value in pairs))
        return pairs, NO_TRANSACTION

    # ---- events return True if a read in progress may fail

    def event_abort(self, _: Topic) -> bool:
        for producer in self.producers:
            producer.finish(commits=False)
        return False

    def event_new_cleanup(self, topic: Topic, choices: tuple[str, ...] = CLEANUPS) -> bool:
        topic.cleanup = self.draw.choice(choices)
        self.configure(topic, cleanup=topic.cleanup)
        return False

    def event_compaction(self, topic: Topic) -> bool:
        self.event_new_cleanup(topic, ("compact", "compact,delete"))
        for partition in topic.partitions:
            partition.compact()
        self.configure(topic, compact_after_ms=0, compact_within_ms=1)
        until(lambda: messages_of(self.lines(topic, "uncommitted&value_bytes=20")) == topic.uncommitted(),
              f"the pass is complete, after {self.history[-6:]}")
        self.configure(topic, **AT_REST)
        return False

    def event_trim(self, topic: Topic) -> bool:
        for number, (partition, end) in enumerate(zip(topic.partitions, self.offsets(topic, "next"))):
            unread = [one.message.offset for one in partition.unread() if one.transaction.is_committed]
            self.trim(topic, number, self.draw.choice([*unread[:2], end]))
        return True

    def trim(self, topic: Topic, partition: int, first: int) -> None:
        with Connection(self.leader.port) as kafka:
            [code] = codes_in(kafka.ask(DELETE_RECORDS, 2, topics=[
                {"name": topic.name, "parts": [{"index": partition, "before": first}]}]))
        if code == 0:
            topic.partitions[partition].trim(first)
        with self.subTest("trim", seed=SEED, after=self.history[-6:]):
            self.assertEqual(0 if "delete" in topic.cleanup else POLICY_VIOLATION, code)

    def event_expiry(self, topic: Topic) -> bool:
        self.event_new_cleanup(topic, ("delete", "compact,delete"))
        self.configure(topic, retention_ms=1)
        until(lambda: self.request("GET", f"topics/{topic.name}")[0]["messages"] == 0,
              f"all messages have expired, after {self.history[-6:]}")
        self.configure(topic, **AT_REST)
        for partition, first in zip(topic.partitions, self.offsets(topic, "first")):
            partition.trim(first)
        return True

    def event_recreation(self, topic: Topic) -> bool:
        self.request("DELETE", f"topics/{topic.name}")
        self.create(topic)
        return True

    def event_failover(self, _: Topic) -> bool:
        self.leader.kill()
        self.cluster.wait_until_serving()
        self.leader.start()
        self.connect()
        return False

    def event_restore(self, topic: Topic) -> bool:
        self.back_up()
        return self.undo_by_restore(topic, self.take_numbers(topic))

    def event_restore_to_a_time(self, topic: Topic) -> bool:
        limit = until(self.back_up_a_moment, "the backup has the entries around a moment")
        held = self.take_numbers(topic)
        self.back_up()
        return self.undo_by_restore(topic, held, "--to-time", limit)

    def back_up_a_moment(self) -> str | None:
        """Returns the present time, or None if the cleaner has dropped its entries before the backup got them."""
        self.request("PUT", "kv/fence", "before")
        limit_ms = now_ms() + 2
        until(lambda: now_ms() > limit_ms, "the limit has passed")
        self.request("PUT", "kv/fence", "after")
        self.back_up()
        limit = datetime.datetime.fromtimestamp(limit_ms / 1000, datetime.UTC).isoformat(timespec="milliseconds")
        with tempfile.TemporaryDirectory() as scratch:
            trial = subprocess.run([self.cluster.program("bellwetherctl"), "restore", self.folder, "--to-time", limit,
                                    "--data-dir", f"{scratch}/data"], capture_output=True, text=True, timeout=60)
        if trial.returncode == 0:
            return limit
        self.assertRegex(trial.stderr, "does not reach back so far|has a gap there")
        return None

    def event_second_restore(self, topic: Topic) -> bool:
        self.back_up()
        self.erase_and_restore()
        return self.undo_by_restore(topic, self.take_numbers(topic))

    def take_numbers(self, topic: Topic) -> dict[str, int]:
        """Returns what clients hold after writes that the model lacks, because a restore will undo them."""
        self.write_http(topic.name, 0, [("a", "undone")] * 3)
        return {**self.new_ids(), "offset": self.offsets(topic, "next")[0]}

    def new_ids(self) -> dict[str, int]:
        self.request("PUT", "kv/fence", str(next(self.numbers)))
        with Connection(self.leader.port) as kafka:
            transactional = Transactor(kafka, f"id-{next(self.numbers)}").name["producer"]
        return {"revision": json.loads(self.get("kv/fence")[1])[0]["ModifyIndex"], "transactional": transactional,
                "producer": self.request("POST", "producers")[0]["producer"]}

    def erase_and_restore(self, *flags: str) -> None:
        for node in self.cluster.running():
            node.kill()
            node.id = None
            shutil.rmtree(node.data)
        self.restore(*flags, start=self.cluster.flags)
        self.leader = self.cluster.wait_until_serving()

    def undo_by_restore(self, topic: Topic, held: dict[str, int], *flags: str) -> bool:
        """Clients keep the numbers in `held`. None is handed out again, and a consumer misses no new message."""
        self.erase_and_restore(*flags)
        shutil.rmtree(self.folder)
        self.member = None
        self.cluster.start(2)
        self.disconnect()
        while self.producers:
            self.producers.pop().transaction.is_open = False
        self.connect()
        for name, number in self.new_ids().items():
            self.assertIn(number, range(held[name] + 1, 2 ** 53), name)
        self.assert_error("unknown-producer", self.leader.ask(
            {"type": "append", "message": "late", "producer": held["producer"], "sequence": 1}))
        self.record("write_http", topic, 0, [("a", value := f"v{next(self.numbers)}")])
        self.assertEqual([value], subprocess.check_output(
            ["kcat", "-b", self.leader.address, "-t", topic.name, "-Ceqp0", "-o", str(held["offset"]), "-X",
             "auto.offset.reset=error", "-X", "fetch.wait.max.ms=5"], text=True, timeout=30).split())
        return True

    def export_during(self, event: str, topic: Topic) -> None:
        """The filler is larger than all buffers, so the export waits within it until its output is read."""
        self.event_abort(topic)
        for _ in range(3):
            self.record("write_http", topic, 0, [(None, f"v{next(self.numbers)}".ljust(400_000)) for _ in range(16)])
        filled, filler_end = topic.partitions[0], self.offsets(topic, "next")[0]
        self.write(topic)
        before, old = topic.committed(), Topic(topic.name, topic.cleanup, topic.partitions)
        members = ",".join(node.address for node in (self.leader, *self.cluster.running()))
        export = processes.start([self.cluster.program("bellwetherctl"), "export", "--topic", topic.name, "--clusterip",
                                  members, "--timeout", "1" if "restore" in event else "60"],
                                 stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)
        self.addCleanup(processes.kill, export)
        export.stdout.readline()
        self.write(topic)
        may_fail = getattr(self, event)(topic)
        # The export waits for the transactions that were open at its start.
        self.event_abort(topic)
        text, errors = export.communicate(timeout=120)
        with self.subTest("export_during", seed=SEED, event=event, after=self.history[-6:]):
            if export.returncode == 0:
                self.check_overtaken_read(messages_of(parsed(text)), before, old)
            else:
                self.assertTrue(may_fail, errors)
        if topic.partitions[0] is filled:
            self.event_new_cleanup(topic, ("delete", "compact,delete"))
            self.trim(topic, 0, filler_end)

    def check_overtaken_read(self, read: list[Message], before: list[Message], topic: Topic) -> None:
        records = topic.records()
        self.assertEqual([one for one in records if one in read and records[one].transaction.is_committed], read)
        self.assertEqual([], [one for one in before if one not in read and not records[one].is_compacted])
        self.assertLessEqual({(one.partition, one.key) for one in before}, {(one.partition, one.key) for one in read})

    # ---- readers

    def read_kafka(self, topic: Topic) -> None:
        records = topic.records()
        for level, expected in (("read_committed", topic.committed()), ("read_uncommitted", topic.uncommitted())):
            lines = parsed(subprocess.run(
                ["kcat", "-b", self.leader.address, "-t", topic.name, "-CeJ", "-X", f"isolation.level={level}",
                 "-X", "fetch.wait.max.ms=5"], capture_output=True, check=True, timeout=30).stdout)
            lines.sort(key=lambda line: int(line["partition"]))
            self.assertEqual(expected, messages_of({**line, "message": line["payload"]} for line in lines), level)
            for message, line in zip(expected, lines):
                written = records[message]
                self.assertIn(line.get("ts", -1), range(written.sent_ms - 1000, written.acknowledged_ms + 1000))

    def get(self, path: str, accept: str = "*/*") -> tuple[int, str]:
        connection = http.client.HTTPConnection(random.choice(self.cluster.running()).address, timeout=60)
        try:
            connection.request("GET", f"/v1/{path}", headers={"Accept": accept})
            response = connection.getresponse()
            return response.status, response.read().decode()
        finally:
            connection.close()

    def read_lag(self, topic: Topic) -> None:
        unread = sum(one in partition.kept() and one.transaction.is_committed
                     for partition in topic.partitions for one in partition.unread())
        for group in self.request("GET", "groups")[0]["groups"]:
            for row in (row for row in group["topics"] if row["topic"] == topic.name and group["name"] == "billing"):
                self.assertTrue(row["lag"] == 0 if unread == 0 else unread <= row["lag"] < 100_000, (row, unread))
                possible = itertools.product(*(one.has_lost() for one in topic.partitions))
                self.assertIn("lost" in row, set(map(any, possible)), row)

    def read_as_group(self, topic: Topic) -> None:
        """This is the consumer of docs/topics.md, which commits the offset after its last message."""
        for number, partition in enumerate(topic.partitions):
            limit, has_lost = self.draw.choice((2, 1000, 1000)), partition.has_lost()
            expected = [one for one in partition.committed() if one.offset >= (partition.group_offset or 0)][:limit]
            status, text = self.get(f"topics/{topic.name}/messages?group=billing&partition={number}&limit={limit}")
            if status == 410 or expected:
                partition.group_offset = partition.first if status == 410 else expected[-1].offset + 1
                self.request("PUT", f"groups/billing/{topic.name}",
                             json.dumps({"partition": number, "offset": partition.group_offset}))
            self.assertIn(status == 410, has_lost, text)
            if status != 410:
                self.assertEqual((200, expected), (status, messages_of(parsed(text))))

    def read_as_member(self, topic: Topic) -> None:
        """A member of the consumer protocol stays until a restore, and commits the end of each partition."""
        with Connection(self.leader.port) as kafka:
            member = self.member = self.member or Consumer(kafka, "members", "only")
            member.kafka, member.terms["names"] = kafka, [topic.name]
            assigned = [{"id": kafka.ask(METADATA, 12, topics=[{"name": topic.name}])["topics"][0]["id"],
                         "parts": list(range(len(topic.partitions)))}]
            until(lambda: self.assertEqual(0, member.heartbeat()["error"]) or member.topics == assigned,
                  "the member has the topic")
            for number, end in enumerate(self.offsets(topic, "next")):
                self.assertEqual(0, commit(kafka, log=topic.name, offset=end, version=9, part=number, **member.name))
                # While no message follows a restore's gap, Kafka clients see the gap's start as the end (LG13).
                latest = [{"name": topic.name, "parts": [{"index": number, "time": -1}]}]
                shown = kafka.ask(LIST_OFFSETS, 7, topics=latest)["topics"][0]["parts"][0]["offset"]
                self.assertTrue(shown == end or 0 <= shown <= end - 1_000_000, (shown, end))
                self.assertEqual([], [one for one in topic.partitions[number].committed() if one.offset >= shown])
                self.assertEqual(shown, places(kafka, "members")[topic.name, number])

    def read_as_worker(self, topic: Topic) -> None:
        """A share consumer gets each committed record until it accepts it. It releases a few, for the next event."""
        records = topic.records()
        waiting = {one: records[one] for one in topic.committed() if not records[one].is_accepted}
        released: list[Job] = []

        def work() -> bool:
            jobs = self.fetch_jobs(worker)
            self.assertLessEqual(set(jobs), set(waiting))
            for message, job in jobs.items():
                record = waiting.pop(message)
                self.assertEqual(1 + record.was_released, job.attempt, message)
                # An unfinished record would hold back those after the gap of a restore.
                holds_back = any(one.offset > job.offset + 1000 for one in waiting)
                if job.offset % 3 == 0 and not record.was_released and not holds_back:
                    record.was_released = True
                    released.append(job)
                else:
                    record.is_accepted = True
                    self.assertEqual(0, worker.acknowledge([job]))
            return not waiting and not jobs
        with Worker(lambda: Connection(self.leader.port), "workers", [topic.name]) as worker:
            worker.join()
            until(work, f"the worker has got {list(waiting)}")
            self.assertEqual(0, worker.acknowledge(released, RELEASE))
            worker.close()

    def fetch_jobs(self, worker: Worker) -> dict[Message, Job]:
        """Acknowledges the holes of compacted batches, as client libraries do."""
        locked = {(job.partition, job.offset): job for job in worker.poll(max_wait_ms=5)}
        self.assertEqual(0, error_in(worker.last))
        sent = messages_of({"partition": part["index"], "offset": one.offset, "key": one.key and one.key.decode(),
                            "message": one.value and one.value.decode()} for topic in worker.last["topics"]
                           for part in topic["parts"] for one in records_in(part["records"] or b""))
        jobs = {one: job for one in sent if (job := locked.pop((one.partition, one.offset), None))}
        self.assertEqual(0, worker.acknowledge(locked.values(), GAP))
        return jobs

    def read_events(self, topic: Topic) -> None:
        text = self.get(f"topics/{topic.name}/messages?follow=false", "text/event-stream")[1]
        self.assertEqual(topic.committed(), messages_of(
            json.loads(line.removeprefix("data:")) for line in text.splitlines() if line.startswith("data:")))

    def read_last(self, topic: Topic) -> None:
        count = self.draw.randint(1, 12)
        read = messages_of(parsed(self.command("tail", "--topic", topic.name, "--json", "-n", str(count))))
        self.assertEqual(min(count, len(topic.committed())), len(read))
        for number, partition in enumerate(topic.partitions):
            own, committed = [one for one in read if one.partition == number], partition.committed()
            self.assertEqual(committed[len(committed) - len(own):], own)

    def read_by_time(self, topic: Topic) -> None:
        lines = self.lines(topic)
        self.assertEqual(topic.committed(), messages_of(lines))
        since = self.draw.choice([*(line["time"] for line in lines), "2020-01-01T00:00Z"])
        self.assertEqual(messages_of(line for line in lines if line["time"] >= since),
                         messages_of(self.lines(topic, f"since={since}")))

    def read_export(self, topic: Topic) -> None:
        with tempfile.TemporaryFile() as file:
            command = [self.cluster.program("bellwetherctl"), "export", "--topic", topic.name, "--clusterip",
                       random.choice(self.cluster.running()).address]
            with processes.start(command, stdout=file, stderr=subprocess.PIPE) as export:
                if said := export.stderr.readline():
                    export.kill()
            file.seek(0)
            exported = file.read()
        if said:
            self.assertIn(b"waiting up to a minute for the transaction", said)
            self.assertTrue(any(one.transaction.is_open for one in topic.records().values()))
            # An export keeps back its last line until it is complete.
            written, committed = messages_of(parsed(exported)), topic.committed()
            self.assertEqual([one for one in committed if one in written], written)
            self.assertLessEqual(len(committed) - len(written), 1)
            return
        self.assertEqual(0, export.returncode)
        self.assertEqual(topic.committed(), messages_of(parsed(exported)))
        self.command("import", "--topic", "copy", stdin=exported.decode())
        copied = parsed(self.command("export", "--topic", "copy"))
        self.request("DELETE", "topics/copy")
        self.assertEqual({**parsed(exported)[0], "topic": "copy"}, copied[0])
        self.assertEqual([one._replace(offset=0) for one in topic.committed()],
                         [one._replace(offset=0) for one in messages_of(copied)])
