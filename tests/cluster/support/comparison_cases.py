"""The requests that comparison_test.py sends to Apache Kafka and to Bellwether.

A case gets a Probe and returns a response, or a list of responses. kafka-comparison.md refers to it by its name.
"""
import functools
from collections.abc import Callable
from typing import Any

from comparison_consumer_cases import CONSUMER_CALLS
from comparison_probe import BATCHES, T, Probe
from harness.waiting import until
from small_kafka import API_VERSIONS, FETCH, INIT_PRODUCER_ID, METADATA, PRODUCE, Fields, batch, with_gzip
from small_kafka_admin import (ALTER_CONFIGS, ALTER_REASSIGNMENTS, BROKER, CREATE_PARTITIONS, CREATE_TOPICS,
                               DELETE_RECORDS, DELETE_TOPICS, DESCRIBE_ACLS, DESCRIBE_CLUSTER, DESCRIBE_LOG_DIRS,
                               INCREMENTAL_ALTER_CONFIGS, LIST_REASSIGNMENTS)
from small_kafka_groups import (DELETE_GROUPS, FIND_COORDINATOR, HEARTBEAT, LEAVE_GROUP, LIST_GROUPS, OFFSET_DELETE,
                                OFFSET_FETCH)

Case = Callable[[Probe], Any]
ONE = batch([b"x"], time_ms=T)
UNKNOWN_ID = bytes(range(100, 116))
NO_COORDINATOR = (14, 15, 16)
EARLIEST, LATEST, GREATEST_TIME = {"time": -2}, {"time": -1}, {"time": -3}


def in_session(probe: Probe, epoch: int, **fields: Any) -> Fields:
    """Returns the second response of a session that has begun at the end of a partition."""
    end = probe.filled().fetch()["topics"][0]["parts"][0]["next"]
    session = probe.fetch({"offset": end}, session_epoch=0)["session"]
    return probe.ask(FETCH, 12, session=session, session_epoch=epoch, **fields)


def versions(first: int, last: int, case: Callable[[Probe, int], Any]) -> dict[str, Case]:
    return {f"v{number}": lambda k, number=number: case(k, number) for number in range(first, last + 1)}


def setting(name: str, value: str | None, **more: int) -> Fields:
    return {"name": name, "value": value, **more}


@functools.cache
def megabyte() -> bytes:
    return batch([bytes(1_000_000)], time_ms=T)


def nobody(k: Probe) -> Fields:
    return {"group": k.group, "member": "nobody", "generation": 1}


def transactional(k: Probe) -> Fields | None:
    """Returns None until Kafka has set its transaction coordinator up, which the first FindCoordinator begins."""
    k.ask(FIND_COORDINATOR, 3, key=k.group, kind=1)
    response = k.ask(INIT_PRODUCER_ID, 4, transaction=k.group, timeout_ms=1000)
    return None if response["error"] in NO_COORDINATOR else response


def trim(k: Probe, before: int, version: int = 2, name: str = "", index: int = 0) -> Fields:
    return k.ask(DELETE_RECORDS, version,
                 topics=[{"name": name or k.topic, "parts": [{"index": index, "before": before}]}])


def reassign(k: Probe, replicas: list[int] | None, name: str = "", index: int = 0) -> Fields:
    return k.ask(ALTER_REASSIGNMENTS, 0,
                 topics=[{"name": name or k.topic, "parts": [{"index": index, "replicas": replicas}]}])


def widen(k: Probe, version: int = 3, validate: bool = False, **topic: Any) -> list[Fields]:
    return [k.admin(CREATE_PARTITIONS, version, {"name": k.topic, **topic}, validate=validate), k.metadata(k.topic)]


def change(k: Probe, name: str, value: str | None, operation: int = 0, **fields: Any) -> list[Fields]:
    return [k.alter(INCREMENTAL_ALTER_CONFIGS, setting(name, value, operation=operation), **fields), k.settings(name)]


def leave(k: Probe, member: str, version: int = 5, **fields: Any) -> Fields:
    return k.ask(LEAVE_GROUP, version, group=k.group, member=member, members=[{"member": member, **fields}])


def forget(k: Probe, name: str = "", index: int = 0) -> Fields:
    return k.ask(OFFSET_DELETE, 0, group=k.group, topics=[{"name": name or k.topic, "parts": [{"index": index}]}])


def listed(k: Probe, version: int = 4, **fields: Any) -> Fields:
    return k.own(k.ask(LIST_GROUPS, version, **fields), "groups", "group")


def static(k: Probe) -> Fields:
    return {**k.stable(version=5, instance="i"), "instance": "i"}


def after(_: object, response: Any) -> Any:
    """The first argument only prepares the case."""
    return response


CALLS: dict[str, dict[str, Case]] = {
    "ApiVersions": {
        "offered calls": lambda k: {"calls": [{"key": one["key"]} for one in k.ask(API_VERSIONS, 2)["calls"]]},
    },
    "Metadata": {
        **versions(0, 12, lambda k, v: k.metadata(k.topic, version=v)),
        "no topics": lambda k: k.metadata(),
        "all topics": lambda k: after(k.topic, k.own(k.ask(METADATA, 12, topics=None), "topics", "name")),
        "all topics in v0": lambda k: after(k.topic, k.own(k.metadata(version=0), "topics", "name")),
        "unknown topic": lambda k: k.metadata(k.missing),
        "topic created by asking": lambda k: [k.settled(k.metadata(k.missing, may_make=True)), k.metadata(k.missing)],
        "invalid names": lambda k: k.metadata("a b", "", ".", "..", "x" * 250, "é", may_make=True),
        "topic twice": lambda k: k.metadata(k.topic, k.topic),
        "by id": lambda k: k.ask(METADATA, 12, topics=[{"id": k.topic_id, "name": None}]),
        "topic ids": lambda k: {"is_random": bytes(4) not in k.topic_id},
        "unknown id": lambda k: k.ask(METADATA, 12, topics=[{"id": UNKNOWN_ID, "name": None}]),
        "authorized operations": lambda k: k.metadata(k.topic, version=10, cluster_rights=True, topic_rights=True),
        "built-in topics": lambda k: k.metadata("__consumer_offsets", "messages"),
    },
    "DescribeAcls": {"all": lambda k: k.ask(DESCRIBE_ACLS, 3)},
    "DescribeCluster": {
        "plain": lambda k: k.ask(DESCRIBE_CLUSTER, 0),
        "authorized operations": lambda k: k.ask(DESCRIBE_CLUSTER, 0, with_rights=True),
    },
    "Produce": {
        **versions(3, 12, lambda k, v: [k.produce(ONE, v), k.produce(ONE, v), k.fetch()]),
        "in v2": lambda k: k.produce(ONE, 2),
        "acks 0": lambda k: after(
            k.connection.send(PRODUCE, 9, acks=0, topics=[{"name": k.topic, "parts": [{"records": ONE}]}]),
            k.produce(ONE)),
        "acks 1": lambda k: k.produce(ONE, acks=1),
        "acks 2": lambda k: k.produce(ONE, acks=2),
        "gzip": lambda k: [k.produce(with_gzip(BATCHES[1])), k.fetch()],
        "broken gzip": lambda k: k.produce(with_gzip(ONE, b"no gzip")),
        "unknown compression": lambda k: k.produce(batch([b"x"], time_ms=T, attributes=7)),
        "unknown topic": lambda k: k.produce(ONE, name=k.missing),
        "invalid name": lambda k: k.produce(ONE, name="a b"),
        "unknown partition": lambda k: [k.produce(ONE, index=2), k.produce(ONE, index=-1)],
        "good and bad partition": lambda k: k.ask(PRODUCE, 9, topics=[
            {"name": k.topic, "parts": [{"index": index, "records": ONE} for index in (0, 5, 1)]}]),
        "partition twice": lambda k: [
            k.ask(PRODUCE, 9, topics=[{"name": k.topic, "parts": [{"records": ONE}] * 2}]),
            k.offsets(LATEST, version=3)],
        "no bytes": lambda k: k.produce(b""),
        "no records": lambda k: k.produce(batch([], time_ms=T)),
        "wrong checksum": lambda k: k.produce(ONE[:-2] + b"y\0"),
        "truncated batch": lambda k: k.produce(ONE[:-1]),
        "two batches": lambda k: k.produce(ONE + ONE),
        "base offset 7": lambda k: k.produce(ONE[:7] + b"\7" + ONE[8:]),
        "gap in the offsets": lambda k: k.produce(batch([b"a", b"b"], time_ms=T, offsets=[0, 2])),
        "control batch": lambda k: k.produce(batch([b"x"], time_ms=T, attributes=0x20)),
        "marked LogAppendTime": lambda k: [k.produce(batch([b"x"], time_ms=T, attributes=8)), k.fetch()],
        "no timestamp": lambda k: [k.produce(batch([b"x"], time_ms=-1)), k.fetch()],
        "timestamp of tomorrow": lambda k: k.produce(batch([b"x"], time_ms=T + 2 * 86_400_000)),
        "batch of 1.1 MB": lambda k: k.produce(batch([bytes(1_100_000)], time_ms=T)),
        "request of 17 MB": lambda k: k.ask(PRODUCE, 9, topics=[
            {"name": k.make(k.missing, 17), "parts": [{"index": n, "records": megabyte()} for n in range(17)]}]),
        "above max.message.bytes": lambda k: after(
            k.create(settings=[setting("max.message.bytes", "100")]),
            k.produce(batch([bytes(200)], time_ms=T), name=k.missing)),
        "to a topic with LogAppendTime": lambda k: after(
            k.create(settings=[setting("message.timestamp.type", "LogAppendTime")]), k.produce(ONE, name=k.missing)),
        "sequence in order": lambda k: k.numbered((0, 0), (0, 2)),
        "sequence retried": lambda k: k.numbered((0, 0), (0, 2), (0, 0), (0, 2), (0, 4)),
        "sequence retried late": lambda k: k.numbered(*((0, 2 * n) for n in range(7)), (0, 0))[-1],
        "sequence with a gap": lambda k: k.numbered((0, 0), (0, 4), (0, 2)),
        "sequence overlaps": lambda k: k.numbered((0, 0), (0, 1)),
        "sequence begins at 5": lambda k: k.numbered((0, 5)),
        "sequence is negative": lambda k: k.numbered((0, -1)),
        "new epoch, then the old": lambda k: k.numbered((0, 0), (1, 0), (0, 2)),
        "new epoch begins at 2": lambda k: k.numbered((0, 0), (1, 2)),
    },
    "InitProducerId": {
        **versions(0, 5, lambda k, v: after(k.producer, k.ask(INIT_PRODUCER_ID, v))),
        "former id": lambda k: k.ask(INIT_PRODUCER_ID, 4, producer=k.producer, epoch=0),
        "empty transactional id": lambda k: k.ask(INIT_PRODUCER_ID, 4, transaction=""),
        "transactional id": lambda k: until(lambda: transactional(k), "a coordinator responds"),
    },
    "Fetch": {
        **versions(4, 13, lambda k, v: k.filled().fetch({}, {"index": 1, "offset": 5}, version=v)),
        "in v3": lambda k: k.fetch(version=3),
        "empty partition": lambda k: k.fetch(max_wait_ms=10),
        "no topics": lambda k: k.ask(FETCH, 12),
        "inside a batch": lambda k: k.filled().fetch({"offset": 3}),
        "at the end": lambda k: k.filled().fetch({"offset": 6}),
        "after the end": lambda k: k.filled().fetch({"offset": 7}),
        "negative offset": lambda k: k.filled().fetch({"offset": -1}),
        "deleted records": lambda k: after(trim(k.filled(), 3), [k.fetch({"offset": 2}), k.fetch({"offset": 3})]),
        "unknown topic": lambda k: k.fetch(name=k.missing),
        "unknown id": lambda k: k.fetch(version=13, id=UNKNOWN_ID),
        "unknown partition": lambda k: k.filled().fetch({}, {"index": 2}, {"index": -1}),
        "partition twice": lambda k: k.filled().fetch({}, {"offset": 5}),
        "1 byte of a partition": lambda k: k.filled().fetch({"max_bytes": 1}),
        "0 bytes of a partition": lambda k: k.filled().fetch({"max_bytes": 0}),
        "100 bytes of each partition": lambda k: k.filled().fetch({"max_bytes": 100}, {"index": 1, "max_bytes": 100}),
        "1 byte of each partition": lambda k: k.filled().fetch({"max_bytes": 1}, {"index": 1, "max_bytes": 1}),
        "1 byte in all": lambda k: k.filled().fetch({"index": 1}, {}, max_bytes=1),
        "min_bytes not reached": lambda k: k.filled().fetch(min_bytes=10_000, max_wait_ms=10),
        "read_committed": lambda k: k.filled().fetch(isolation=1),
        "future leader epoch": lambda k: k.fetch({"epoch": 2**31 - 1}),
        "without a session, id -1": lambda k: k.filled().fetch(session=-1),
        "new session": lambda k: k.filled().fetch(session_epoch=0),
        "session, unchanged": lambda k: in_session(k, 1),
        "session, rewound": lambda k: in_session(k, 1, topics=[{"name": k.topic, "parts": [{"offset": 0}]}]),
        "session, wrong epoch": lambda k: in_session(k, 2),
        "session, closed": lambda k: in_session(k, -1),
        "unknown session": lambda k: k.fetch(session=7, session_epoch=1),
    },
    "ListOffsets": {
        **versions(1, 9, lambda k, v: k.filled().offsets(EARLIEST, {"index": 1, **LATEST}, version=v)),
        "in v0": lambda k: k.offsets(LATEST, version=0),
        "empty partition": lambda k: [k.offsets(one) for one in (EARLIEST, LATEST, GREATEST_TIME, {"time": T})],
        "by time": lambda k: after(k.filled(), [k.offsets({"time": T + ms}) for ms in (-T, 10, 11, 20, 30, 31)]),
        "greatest time": lambda k: k.filled().offsets(GREATEST_TIME),
        "greatest time in v6": lambda k: k.filled().offsets(GREATEST_TIME, version=6),
        "local and tiered": lambda k: after(k.filled(), [k.offsets({"time": n}, version=9) for n in (-4, -5)]),
        "time -9": lambda k: k.filled().offsets({"time": -9}),
        "deleted records": lambda k: after(trim(k.filled(), 3), [k.offsets(EARLIEST), k.offsets({"time": T})]),
        "read_committed": lambda k: k.filled().offsets(LATEST, isolation=1),
        "unknown topic": lambda k: k.offsets(LATEST, name=k.missing),
        "unknown partition": lambda k: k.offsets({"index": 2, **LATEST}),
        "partition twice": lambda k: k.offsets(EARLIEST, LATEST),
        "future leader epoch": lambda k: k.offsets({"epoch": 2**31 - 1, **LATEST}),
    },
    "CreateTopics": {
        **versions(2, 7, lambda k, v: k.create(v, parts=3, copies=1)),
        "defaults": lambda k: k.create(),
        "validate only": lambda k: k.create(validate=True),
        "existing topic": lambda k: k.create(name=k.topic),
        "invalid name": lambda k: k.create(name="a b")[0],
        "longest name": lambda k: k.create(name=k.missing.ljust(249, "x")),
        "dot beside underscore": lambda k: after(k.create(name=f"{k.missing}.a"), k.create(name=f"{k.missing}_a")[0]),
        "topic twice": lambda k: [k.admin(CREATE_TOPICS, 4, *[{"name": k.missing}] * 2), k.metadata(k.missing)],
        "0 partitions": lambda k: k.create(parts=0),
        "-2 partitions": lambda k: k.create(parts=-2),
        "257 partitions": lambda k: k.create(parts=257, validate=True),
        "0 replicas": lambda k: k.create(copies=0)[0],
        "3 replicas": lambda k: k.create(copies=3)[0],
        "chosen replicas": lambda k: k.create(places=[{"index": n, "members": [1]} for n in (0, 1)]),
        "chosen replicas at an unknown broker": lambda k: k.create(places=[{"members": [9]}])[0],
        "chosen replicas and a count": lambda k: k.create(parts=2, places=[{"members": [1]}])[0],
        "retention.ms": lambda k: after(k.create(settings=[setting("retention.ms", "999999999")]),
                                        k.settings("retention.ms", name=k.missing)),
        "retention.ms is not a number": lambda k: k.create(settings=[setting("retention.ms", "soon")]),
        "null setting": lambda k: k.create(settings=[setting("retention.ms", None)])[0],
        "unknown setting": lambda k: k.create(settings=[setting("retension.ms", "1")])[0],
        "unknown cleanup.policy": lambda k: k.create(settings=[setting("cleanup.policy", "never")])[0],
        "compaction": lambda k: k.create(settings=[setting("cleanup.policy", "compact")])[0],
    },
    "DeleteTopics": {
        **versions(1, 6, lambda k, v: [k.admin(DELETE_TOPICS, v, {"name": k.topic}, names=[k.topic]),
                                       k.metadata(k.topic)]),
        "by id": lambda k: k.admin(DELETE_TOPICS, 6, {"id": k.topic_id}),
        "unknown topic": lambda k: k.admin(DELETE_TOPICS, 6, {"name": k.missing}),
        "unknown id": lambda k: k.admin(DELETE_TOPICS, 6, {"id": UNKNOWN_ID}),
        "name and id": lambda k: k.admin(DELETE_TOPICS, 6, {"name": k.topic, "id": UNKNOWN_ID}),
        "neither name nor id": lambda k: k.admin(DELETE_TOPICS, 6, {}),
        "topic twice": lambda k: [k.admin(DELETE_TOPICS, 5, names=[k.topic] * 2), k.metadata(k.topic)],
        "created again": lambda k: after(
            (first := k.topic_id, k.filled().commit(), k.admin(DELETE_TOPICS, 5, names=[k.topic]), k.make(k.topic, 2)),
            [k.offsets(LATEST, version=3), k.committed(),
             {"same_id": k.metadata(k.topic)["topics"][0]["id"] == first}]),
    },
    "CreatePartitions": {
        **versions(0, 3, lambda k, v: widen(k, v, parts=3)),
        "validate only": lambda k: widen(k, parts=3, validate=True),
        "same count": lambda k: widen(k, parts=2),
        "fewer": lambda k: widen(k, parts=1),
        "unknown topic": lambda k: widen(k, parts=3, name=k.missing),
        "too few chosen replicas": lambda k: widen(k, parts=4, places=[{"members": [1]}])[0],
        "topic twice": lambda k: [k.admin(CREATE_PARTITIONS, 3, *({"name": k.topic, "parts": n} for n in (3, 4))),
                                  k.metadata(k.topic)],
    },
    "AlterPartitionReassignments": {
        "v0": lambda k: reassign(k, [1]),
        "invalid": lambda k: [reassign(k, replicas) for replicas in (None, [], [9], [1, 1])],
        "unknown": lambda k: [reassign(k, [1], name=k.missing), reassign(k, [1], index=2)],
    },
    "ListPartitionReassignments": {"v0": lambda k: k.ask(LIST_REASSIGNMENTS, 0)},
    "DeleteRecords": {
        **versions(0, 2, lambda k, v: [trim(k.filled(), 3, v), k.produce(ONE)]),
        "all": lambda k: [trim(k.filled(), -1), k.offsets(EARLIEST, version=3)],
        "backwards": lambda k: [trim(k.filled(), 3), trim(k, 1)],
        "after the end": lambda k: trim(k.filled(), 7),
        "offset -2": lambda k: trim(k.filled(), -2),
        "unknown topic": lambda k: trim(k, 0, name=k.missing),
        "unknown partition": lambda k: trim(k, 0, index=2),
    },
    "DescribeConfigs": {
        **versions(1, 4, lambda k, v: k.settings("cleanup.policy", "message.timestamp.type", version=v)),
        "defaults": lambda k: k.settings("retention.ms", "retention.bytes", "max.message.bytes", "flush.messages"),
        "synonyms": lambda k: k.settings("cleanup.policy", with_synonyms=True),
        "unknown setting": lambda k: k.settings("retension.ms"),
        "unknown topic": lambda k: k.settings(name=k.missing),
        "invalid name": lambda k: k.settings(name="a b"),
        "broker": lambda k: k.settings("num.partitions", type=BROKER, name="1"),
        "unknown broker": lambda k: k.settings("num.partitions", type=BROKER, name="9"),
    },
    "AlterConfigs": {
        **versions(0, 2, lambda k, v: [k.alter(ALTER_CONFIGS, setting("retention.ms", "999999999"), version=v),
                                       k.settings("retention.ms")]),
        "unknown topic": lambda k: k.alter(ALTER_CONFIGS, name=k.missing),
        "setting twice": lambda k: k.alter(ALTER_CONFIGS, *[setting("retention.ms", "999999999")] * 2),
    },
    "IncrementalAlterConfigs": {
        **versions(0, 1, lambda k, v: change(k, "retention.ms", "999999999", version=v)),
        "validate only": lambda k: after(change(k, "retention.ms", "999999999"),
                                         change(k, "retention.ms", "888888888", validate=True)),
        "retention.ms -1": lambda k: change(k, "retention.ms", "-1"),
        "retention.ms -2": lambda k: change(k, "retention.ms", "-2")[0],
        "null value": lambda k: change(k, "retention.ms", None)[0],
        "append to a number": lambda k: change(k, "retention.ms", "1", operation=2)[0],
        "segment.ms": lambda k: change(k, "segment.ms", "999999999"),
        "unknown setting": lambda k: change(k, "retension.ms", "1"),
    },
    "DescribeLogDirs": versions(1, 4, lambda k, v: k.ask(DESCRIBE_LOG_DIRS, v, topics=[
        {"name": k.topic, "parts": [0, 2]}])),
    "FindCoordinator": {
        **versions(0, 4, lambda k, v: k.ask(FIND_COORDINATOR, v, key=k.group, keys=[k.group, k.missing])),
        "empty key": lambda k: k.ask(FIND_COORDINATOR, 3),
    },
    "OffsetCommit": {
        **versions(2, 8, lambda k, v: [k.commit(v, text="note"), k.committed()]),
        "null metadata": lambda k: [k.commit(), k.committed()],
        "metadata of 4096 and 4097 bytes": lambda k: [k.commit(text="x" * 4096), k.commit(text="x" * 4097)],
        "leader epoch": lambda k: [k.commit(epoch=0), k.committed()],
        "backwards": lambda k: [k.commit(), k.commit(offset=1), k.committed()],
        "offset -1": lambda k: [k.commit(), k.commit(offset=-1), k.committed(), k.ask(OFFSET_FETCH, 7, group=k.group)],
        "offset -2": lambda k: [k.commit(offset=-2), k.committed()],
        "largest offset": lambda k: [k.commit(offset=2**63 - 1), k.committed()],
        "unknown topic": lambda k: k.commit(name=k.missing),
        "unknown partition": lambda k: k.commit(index=2),
        "empty group id": lambda k: k.commit(member={"group": ""}),
        "group id with blanks": lambda k: k.commit(member={"group": f"{k.group} é/:"}),
        "group id of 300 bytes": lambda k: k.commit(member={"group": k.group.ljust(300, "x")}),
        "by a member": lambda k: [k.commit(member=k.stable()), k.committed()],
        "member of an unknown group": lambda k: k.commit(member=nobody(k)),
        "unknown member": lambda k: after(k.stable(), k.commit(member=nobody(k))),
        "wrong generation": lambda k: k.commit(member={**k.stable(), "generation": 9}),
        "from outside an active group": lambda k: after(k.stable(), k.commit()),
        "before SyncGroup": lambda k: k.commit(member=k.joined()),
        "during a rebalance": lambda k: k.commit(member=k.rebalancing()),
        "fenced instance": lambda k: k.commit(member={**static(k), "member": "nobody"}),
    },
    "OffsetFetch": {
        **versions(1, 8, lambda k, v: after(k.commit(text="note"), k.committed(v))),
        "all topics": lambda k: after(k.commit(), k.ask(OFFSET_FETCH, 7, group=k.group)),
        "no topics": lambda k: after(k.commit(), k.ask(OFFSET_FETCH, 7, group=k.group, topics=[])),
        "unknown group": lambda k: [k.committed(), k.ask(OFFSET_FETCH, 7, group=k.group)],
        "unknown topic": lambda k: k.committed(name=k.missing),
        "unknown partition": lambda k: k.committed(parts=(2, -1)),
    },
    "OffsetDelete": {
        "one of two": lambda k: after((k.commit(), k.commit(index=1)), [forget(k), k.committed()]),
        "the last": lambda k: after(k.commit(), [forget(k), k.ask(DELETE_GROUPS, 2, groups=[k.group])]),
        "unknown group": lambda k: forget(k),
        "unknown topic": lambda k: after(k.commit(), [forget(k, k.missing), forget(k, index=2)]),
        "subscribed topic": lambda k: after(k.commit(member=k.stable()), forget(k)),
    },
    "JoinGroup": {
        **versions(0, 9, lambda k, v: [first := k.join(v), k.join(v, member=first["member"])]),
        "empty group id": lambda k: k.join(group=""),
        "unknown member": lambda k: [k.join(member="nobody"), after(k.stable(), k.join(member="nobody"))],
        "session of 1 s": lambda k: k.join(session_ms=1000),
        "session of 0 s": lambda k: k.join(session_ms=0),
        "session of 31 minutes": lambda k: k.join(session_ms=1_860_000),
        "no protocols": lambda k: k.join(protocols=[]),
        "no protocol type": lambda k: k.join(kind=""),
        "other protocol type": lambda k: after(k.stable(), k.join(kind="connect")),
        "no common protocol": lambda k: after(k.stable(), k.join(protocols=[{"name": "sticky"}])),
        "leader joins again": lambda k: k.join(member=k.stable()["member"]),
        "second member": lambda k: k.join(member=k.rebalancing()["member"]),
        "static member": lambda k: k.join(9, instance="i"),
        "static member returns": lambda k: [k.ask(HEARTBEAT, 4, **(old := static(k))), k.join(9, instance="i"),
                                            k.ask(HEARTBEAT, 4, **old)],
        "static member returns in v5": lambda k: after(static(k), k.join(5, instance="i")),
        "fenced instance": lambda k: after(static(k), k.join(9, instance="i", member="nobody")),
        "unknown instance": lambda k: k.join(9, instance="j", member=static(k)["member"]),
    },
    "SyncGroup": {
        **versions(0, 5, lambda k, v: [k.sync(member := k.joined(), v), k.sync(member, v, assignments=[])]),
        "no assignment": lambda k: k.sync(k.joined(), assignments=[]),
        "unknown group": lambda k: k.sync(nobody(k)),
        "wrong generation": lambda k: k.sync(k.joined(), generation=9),
        "other protocol": lambda k: k.sync(k.joined(), protocol="sticky"),
        "no protocol in v5": lambda k: k.sync(k.joined(), kind=None, protocol=None),
        "during a rebalance": lambda k: k.sync(k.rebalancing()),
    },
    "Heartbeat": {
        **versions(0, 4, lambda k, v: k.ask(HEARTBEAT, v, **k.stable())),
        "before SyncGroup": lambda k: k.ask(HEARTBEAT, 4, **k.joined()),
        "unknown group": lambda k: k.ask(HEARTBEAT, 4, **nobody(k)),
        "empty group id": lambda k: k.ask(HEARTBEAT, 4),
        "wrong generation": lambda k: k.ask(HEARTBEAT, 4, **{**k.stable(), "generation": 9}),
        "static member without its id": lambda k: k.ask(HEARTBEAT, 4, **{**static(k), "member": ""}),
    },
    "LeaveGroup": {
        **versions(0, 5, lambda k, v: [leave(k, (member := k.stable())["member"], v), k.ask(HEARTBEAT, 4, **member)]),
        "unknown group": lambda k: [leave(k, "nobody", 2), leave(k, "nobody")],
        "unknown member": lambda k: after(k.stable(), [leave(k, "nobody", 2), leave(k, "nobody")]),
        "by instance": lambda k: after(static(k), leave(k, "", instance="i")),
        "fenced instance": lambda k: after(static(k), leave(k, "nobody", instance="i")),
    },
    "DescribeGroups": {
        **versions(0, 5, lambda k, v: after(static(k), k.described(v))),
        "unknown group": lambda k: k.described(),
        "only offsets": lambda k: after(k.commit(), k.described()),
        "before SyncGroup": lambda k: after(k.joined(), k.described()),
        "during a rebalance": lambda k: after(k.rebalancing(), {"state": k.described()["groups"][0]["state"]}),
        "all have left": lambda k: after((k.commit(), leave(k, k.stable()["member"])), k.described()),
        "all have left, no offsets": lambda k: after(leave(k, k.stable()["member"]), k.described()),
        "authorized operations": lambda k: after(k.stable(), k.described(with_rights=True)),
    },
    "ListGroups": {
        **versions(0, 5, lambda k, v: after(k.stable(), listed(k, v))),
        "by type": lambda k: after(k.stable(), [listed(k, 5, types=[one]) for one in ("Classic", "consumer")]),
        "only offsets": lambda k: after(k.commit(), listed(k)),
        "by state": lambda k: after(k.stable(), [listed(k, states=[one]) for one in ("Stable", "stable", "Empty")]),
    },
    "DeleteGroups": {
        **versions(0, 2, lambda k, v: after(k.commit(), [k.ask(DELETE_GROUPS, v, groups=[k.group]), k.committed()])),
        "unknown group": lambda k: k.ask(DELETE_GROUPS, 2, groups=[k.group]),
        "active group": lambda k: after(k.stable(), k.ask(DELETE_GROUPS, 2, groups=[k.group])),
    },
}
CASES = {f"{call}: {name}": case for call, cases in (CALLS | CONSUMER_CALLS).items() for name, case in cases.items()}
