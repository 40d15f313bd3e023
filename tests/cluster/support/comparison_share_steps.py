"""The steps of which comparison_share_cases.py builds its cases."""
import contextlib
import itertools
import math
from collections.abc import Mapping, Sequence
from typing import Any

from comparison_probe import T, Probe
from harness.waiting import until
from small_kafka import Fields, batch
from small_kafka_groups import FIND_COORDINATOR, LIST_GROUPS, codes_in
from small_kafka_share import (ACCEPT, BATCH_OPTIMIZED, DESCRIBE_SHARE_OFFSETS, EARLIEST, RELEASE, SHARE_DESCRIBE, Job,
                               Worker, configure, share_offsets)
from small_kafka_transactions import Transactor

LOCK_MS, ATTEMPTS = "share.record.lock.duration.ms", "share.delivery.count.limit"
# Kafka otherwise delays each assignment by a second. The lock is Kafka's longest, so that none expires by accident.
USUAL: Fields = {**EARLIEST, "share.assignment.interval.ms": 0, LOCK_MS: 60_000}
Range = tuple[int, int, Sequence[int]]


def configured(probe: Probe, configs: Mapping[str, object]) -> None:
    assert configure(probe.connection, probe.group, configs) == 0
    probe.settled({})


def produce(probe: Probe, *sizes: int, **where: Any) -> None:
    """Appends a batch of each size."""
    for size in sizes:
        assert codes_in(probe.produce(batch([b"job"] * size, keys=[b"key"] * size, time_ms=T), **where)) == [0]


def worker(probe: Probe, member: str = "a", topic: str = "", version: int = 2) -> Worker:
    """Kafka ends a session with its connection only if the member id is a UUID in Base64."""
    return Worker(probe.connect, probe.group, [topic or probe.topic], member.ljust(22, "A"), version)


def second_worker(probe: Probe) -> Worker:
    """Returns a member that fetches the first partition, which Kafka may have assigned only to the other member."""
    member = worker(probe, "b").join()
    member.assignment, member.next_heartbeat = {probe.topic_id: [0]}, math.inf
    return member


def queue(probe: Probe, *sizes: int, configs: Fields | None = None, version: int = 2) -> Worker:
    """Returns the only member of a group whose first partition has batches of these sizes."""
    configured(probe, USUAL | (configs or {}))
    produce(probe, *sizes)
    return worker(probe, version=version).join()


def holder(probe: Probe, configs: Fields | None = None) -> Worker:
    """Returns a member that has locked the offsets 0 to 3, which are all that the topic has."""
    member = queue(probe, 4, configs=configs)
    member.take(4)
    return member


def empty_group(probe: Probe) -> Probe:
    """Leaves a group without members, in which the offsets 0 to 3 have had one attempt."""
    member = holder(probe)
    assert acknowledge(probe, member, (0, 3, [RELEASE])) == "ok"
    member.close()
    return probe


def next_jobs(member: Worker, max_records: int = 500, **fields: Any) -> list[Job]:
    return list(until(lambda: member.poll(max_records, **{"mode": BATCH_OPTIMIZED, **fields}), "jobs are delivered"))


def summary(jobs: Sequence[Job]) -> str:
    """Returns "0-3#1 5#2" for the first attempt of four offsets and the second attempt of another."""
    ordered = enumerate(sorted(jobs, key=lambda job: job.offset))
    runs = [[job for _, job in run]
            for _, run in itertools.groupby(ordered, lambda item: (item[1].offset - item[0], item[1].attempt))]
    return " ".join(f"{run[0].offset}{f'-{run[-1].offset}' * (len(run) > 1)}#{run[0].attempt}"
                    for run in runs) or "none"


def delivery(member: Worker, max_records: int = 500, **fields: Any) -> str:
    return summary(next_jobs(member, max_records, **fields))


def ranges(probe: Probe, *acknowledged: Range, index: int = 0, topic_id: bytes = b"") -> list[Fields]:
    """Returns the field `topics` of a request that names one partition."""
    fields = [{"first": first, "last": last, "types": types} for first, last, types in acknowledged]
    return [{"id": topic_id or probe.topic_id, "parts": [{"index": index, "ranges": fields}]}]


def outcome(response: Fields) -> str:
    """Returns the errors of a ShareFetch or a ShareAcknowledge, each with the level at which it stands."""
    errors = [f"request {response['error']}"] * bool(response["error"])
    errors += [f"{level} {part[field]}" for topic in response["topics"] for part in topic["parts"]
               for field, level in (("error", "partition"), ("ack_error", "acknowledgement")) if part.get(field)]
    return ", ".join(errors) or "ok"


def acknowledge(probe: Probe, member: Worker, /, *acknowledged: Range, **fields: Any) -> str:
    member.acknowledge([], **{"topics": ranges(probe, *acknowledged), **fields})
    return outcome(member.last)


def accept_all(probe: Probe, member: Worker, /, **fields: Any) -> str:
    return acknowledge(probe, member, (0, 3, [ACCEPT]), **fields)


def fetch(member: Worker, /, **fields: Any) -> str:
    """Returns the errors of one fetch, or else its jobs."""
    jobs = member.fetch(**fields)
    return summary(jobs) if outcome(member.last) == "ok" else outcome(member.last)


def lag(probe: Probe) -> int:
    return share_offsets(probe.connection, probe.group, "lag")[probe.topic, 0]


def offsets(probe: Probe, name: str = "", parts: Sequence[int] = (0,), version: int = 1, **fields: Any) -> Fields:
    """Leader epochs are left out, since only Kafka's offsets have them."""
    asked = {"group": probe.group, "topics": [{"name": name or probe.topic, "parts": parts}], **fields}
    [group] = probe.ask(DESCRIBE_SHARE_OFFSETS, version, groups=[asked])["groups"]
    for part in (part for topic in group["topics"] for part in topic["parts"]):
        del part["epoch"]
    return dict(group)


def described(probe: Probe, **fields: Any) -> Fields:
    [group] = probe.ask(SHARE_DESCRIBE, 1, **{"groups": [probe.group], **fields})["groups"]
    for member in group["members"]:
        member["names"] = " ".join(member["names"])
    return {**group, "target_epoch": "any"}


def listed(probe: Probe, **filters: Any) -> Fields:
    return probe.own(probe.ask(LIST_GROUPS, 5, **filters), "groups", "group")


def transactor(probe: Probe) -> Transactor:
    def start() -> Transactor | None:
        probe.ask(FIND_COORDINATOR, 3, key=probe.group, kind=1)
        with contextlib.suppress(AssertionError):
            return Transactor(probe.connection, probe.group)
        return None
    producer: Transactor = until(start, "the transaction coordinator serves")
    return producer
