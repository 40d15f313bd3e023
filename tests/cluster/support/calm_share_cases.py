"""The calls of share groups at their limits, for calm_cluster.py. Each case removes what it has made."""
import contextlib
import json
from collections.abc import Iterator, Sequence
from functools import partial

from calm_cases import case
from calm_group_cases import GROUPS, MEMBERS, coordinator, delete_groups, fill_with_topics
from full_store import FullStore
from harness.waiting import until
from small_kafka import PRODUCE, Connection, Fields, batch
from small_kafka_admin import (ALTER_CONFIGS, CREATE_TOPICS, DELETE_TOPICS, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS,
                               LIST_CONFIG_RESOURCES)
from small_kafka_groups import codes_in
from small_kafka_share import (ACCEPT, ALTER_SHARE_OFFSETS, COPIES, DEAD_LETTERS, DELETE_SHARE_OFFSETS,
                               DESCRIBE_SHARE_OFFSETS, EARLIEST, GROUP, REJECT, RELEASE, SHARE_DESCRIBE,
                               SHARE_HEARTBEAT, Worker, configure, error_in, jobs_in, share_offsets)

WINDOW = 4000
LOCK_MS = "share.record.lock.duration.ms"


def worker(store: FullStore, topics: list[str]) -> Worker:
    return Worker(partial(Connection, store.leader.port), "workers", topics)


@contextlib.contextmanager
def queue(store: FullStore, partitions: int, configs: Fields) -> Iterator[Connection]:
    """Creates the topics `jobs` and `failed-jobs`, and configures the group `workers`."""
    configs = {**EARLIEST, "share.partition.max.record.locks": WINDOW, LOCK_MS: 3_600_000, **configs}
    topics = [{"name": "jobs", "parts": partitions},
              {"name": "failed-jobs", "settings": [{"name": "errors.deadletterqueue.group.enable", "value": "true"}]}]
    with coordinator(store) as kafka:
        assert [topic["error"] for topic in kafka.ask(CREATE_TOPICS, 4, topics=topics)["topics"]] == [0, 0]
        assert configure(kafka, "workers", configs) == 0
        yield kafka
        delete_groups(kafka, ["workers"])
        assert configure(kafka, "workers", dict.fromkeys(configs)) == 0
        kafka.ask(DELETE_TOPICS, 5, names=["jobs", "failed-jobs"])


def fill_windows(kafka: Connection, partitions: int, keys: Sequence[bytes] = ()) -> None:
    records = batch([b"j"] * WINDOW, keys=list(keys))
    for index in range(partitions):
        topics = [{"name": "jobs", "parts": [{"index": index, "records": records}]}]
        assert codes_in(kafka.ask(PRODUCE, 9, topics=topics)) == [0]


def lock(member: Worker, count: int) -> None:
    """Unlike Worker.take, this does not decode the records."""
    def has_all() -> bool:
        nonlocal count
        member.begin_to_fetch(count)
        count -= sum(run["last"] - run["first"] + 1
                     for topic in member.receive()["topics"] for part in topic["parts"] for run in part["acquired"])
        return count == 0
    until(has_all, "the worker has locked the records")


def lag(kafka: Connection) -> int:
    return sum(share_offsets(kafka, "workers", "lag").values())


@case("Kafka/ShareGroupHeartbeat", "Kafka/ShareFetch", "Kafka/DescribeShareGroupOffsets",
      "Kafka/AlterShareGroupOffsets", "Kafka/DeleteShareGroupOffsets")
def share_group_of_all_partitions(store: FullStore) -> None:
    made, topics = fill_with_topics(store)
    with coordinator(store) as kafka, worker(store, list(topics)) as member:
        member.join().fetch()
        assert error_in(member.last) == 0
        member.fetch(topics=[])
        kafka.ask(SHARE_DESCRIBE, 1, groups=["workers"] * 3)
        assert len(share_offsets(kafka, "workers")) == sum(map(len, topics.values()))
        named = [{"name": name, "parts": 2 * parts} for name, parts in topics.items()]
        kafka.ask(DESCRIBE_SHARE_OFFSETS, 1, groups=[{"group": "workers", "topics": named}])
        member.close()
        starts = [{"name": name, "parts": [{"index": index} for index in parts]} for name, parts in topics.items()]
        assert error_in(kafka.ask(ALTER_SHARE_OFFSETS, 0, group="workers", topics=starts)) == 0
        kafka.ask(DELETE_SHARE_OFFSETS, 0, group="workers", topics=[{"name": name} for name in topics])
        assert share_offsets(kafka, "workers") == {}
        delete_groups(kafka, ["workers"])
    for path in made:
        store.call("DELETE", path)


@case("Kafka/ShareGroupHeartbeat", "Kafka/ShareGroupDescribe", "Kafka/ShareFetch")
def largest_share_group(store: FullStore) -> None:
    """All members wait for jobs, and one batch has enough for all."""
    with queue(store, 64, {}) as kafka, contextlib.ExitStack() as stack:
        members = [stack.enter_context(worker(store, ["jobs"])) for _ in range(MEMBERS)]

        def heartbeats(generation: int) -> set[int]:
            for member in members:
                member.kafka.send(SHARE_HEARTBEAT, 1, **member.name, generation=generation, names=["jobs"])
            return {member.kafka.receive()["error"] for member in members}
        assignment = members[0].join().assignment
        assert heartbeats(0) == {0}
        assert len(kafka.ask(SHARE_DESCRIBE, 1, groups=["workers"])["groups"][0]["members"]) == MEMBERS
        for member in members:
            member.assignment = assignment
            member.begin_to_fetch(1, max_wait_ms=30_000)
        fill_windows(kafka, 1)
        assert {error_in(member.receive()) for member in members} == {0}
        assert len(jobs_in(members[-1].last)) == 1
        heartbeats(-1)


@case("Kafka/ShareFetch", "Kafka/ShareAcknowledge")
def fragmented_share_windows(store: FullStore) -> None:
    """One worker locks the million records that a group's windows may have, and accepts every second record."""
    partitions = 250
    with queue(store, partitions, {}) as kafka, worker(store, ["jobs"]) as member:
        fill_windows(kafka, partitions)
        lock(member.join(), partitions * WINDOW)
        [topic_id] = member.assignment
        ranges = [{"last": WINDOW - 1, "types": [RELEASE, ACCEPT] * (WINDOW // 2)}]
        for first in range(0, partitions, 50):
            parts = [{"index": index, "ranges": ranges} for index in range(first, first + 50)]
            assert member.acknowledge([], topics=[{"id": topic_id, "parts": parts}]) == 0
        assert lag(kafka) == partitions * WINDOW // 2
        lock(member, 100_000)
        member.close()


@case("Kafka/ShareFetch", "Kafka/ShareAcknowledge")
def ordered_share_windows(store: FullStore) -> None:
    """Each key has two jobs in each full window, so one acknowledgement unblocks half of the records."""
    partitions, half = 100, WINDOW // 2
    with queue(store, partitions, {"share.order": "key"}) as kafka, worker(store, ["jobs"]) as member:
        fill_windows(kafka, partitions, [b"%d" % (number % half) for number in range(WINDOW)])
        [topic_id] = member.join().assignment
        for first in (0, half):
            lock(member, partitions * half)
            ranges = [{"first": first, "last": first + half - 1, "types": [ACCEPT]}]
            parts = [{"index": index, "ranges": ranges} for index in range(partitions)]
            assert member.acknowledge([], topics=[{"id": topic_id, "parts": parts}]) == 0
        assert lag(kafka) == 0
        member.close()


@case("Kafka/ShareAcknowledge")
def share_windows_of_dead_letters(store: FullStore) -> None:
    """Whole windows fail at once: first by rejection, and then by the expiry of their last locks."""
    partitions, configs = 4, {DEAD_LETTERS: "failed-jobs", COPIES: "true", "share.delivery.count.limit": 2}
    with queue(store, partitions, configs) as kafka, worker(store, ["jobs"]) as member:
        fill_windows(kafka, partitions)
        assert member.acknowledge(member.join().take(partitions * WINDOW), REJECT) == 0
        assert configure(kafka, "workers", {LOCK_MS: 1000}) == 0
        fill_windows(kafka, partitions)
        lock(member, 2 * partitions * WINDOW)
        until(lambda: lag(kafka) == 0, "all dead letters are written")
        member.close()


@case("call-jobs", *(f"POST /v1/groups/*/*/{action}"
                     for action in ("take", "accept", "release", "reject", "renew", "claim")))
def largest_calls_of_http_workers(store: FullStore) -> None:
    """A follower relays calls of 100 jobs, which fill a response and come from batches as large as the window."""
    def call(query: str) -> bytes:
        return store.call("POST", f"/v1/groups/workers/jobs/{query}", at=store.follower)
    with queue(store, 1, {}) as kafka:
        for _ in range(3):
            store.call("POST", "/v1/topics/jobs/messages?lines", (b"j" * 10_000 + b"\n") * 100)
        fill_windows(kafka, 1)
        for action in ("accept", "reject", "release") * 3:
            receipts = ",".join(json.loads(line)["receipt"] for line in call("take?limit=100&wait=30s").splitlines())
            call(f"renew?receipt={receipts}")
            call(f"{action}?receipt={receipts}")
        call("claim?holder=1&for=0")


@case("POST /v1/redrives/*")
def largest_redrive(store: FullStore) -> None:
    """A follower redrives as many letters as one call may, and then relays the listing of groups."""
    with queue(store, 1, {DEAD_LETTERS: "failed-jobs"}) as kafka:
        store.call("PUT", "/v1/groups/workers/jobs", {"type": "share", "offset": "earliest"})
        origin = {"group": "workers", "topic": "jobs", "partition": "0", "offset": "0"}
        headers = [{"name": f"__dlq.errors.{field}", "value": value} for field, value in origin.items()]
        letter = json.dumps({"message": "j" * 1000, "headers": headers}).encode() + b"\n"
        for _ in range(10):
            store.call("POST", "/v1/topics/failed-jobs/records", letter * 1000)
        assert json.loads(store.call("POST", "/v1/redrives/workers", at=store.follower))["redriven"] == 10_000
        store.call("GET", "/v1/groups?leader", at=store.follower)
        delete_groups(kafka, ["workers.redrive"])


@case("Kafka/IncrementalAlterConfigs", "Kafka/DescribeConfigs", "Kafka/AlterConfigs", "Kafka/ListConfigResources")
def configs_of_many_share_groups(store: FullStore) -> None:
    groups = [{"type": GROUP, "name": f"configured-{number}"} for number in range(GROUPS)]
    changes = [{**group, "settings": [{"name": LOCK_MS, "value": "1000"}]} for group in groups]
    with coordinator(store) as kafka:
        for call, resources in ((INCREMENTAL_ALTER_CONFIGS, changes), (DESCRIBE_CONFIGS, groups),
                                (ALTER_CONFIGS, groups)):
            assert {resource["error"] for resource in kafka.ask(call, 1, resources=resources)["resources"]} == {0}
            assert kafka.ask(LIST_CONFIG_RESOURCES, 1)["error"] == 0
