"""The cases of comparison_test.py for share groups. Most return the outcome of each of their steps, by name.

Kafka stores a partition's start only with a later change, so cases observe deliveries and the lag instead.
"""
import time
from collections.abc import Callable
from functools import partial
from typing import Any

from comparison_probe import Probe
from comparison_share_steps import (ATTEMPTS, LOCK_MS, USUAL, Range, accept_all, acknowledge, configured, delivery,
                                    described, empty_group, fetch, holder, lag, listed, next_jobs, offsets, outcome,
                                    produce, queue, ranges, second_worker, summary, transactor, worker)
from harness.waiting import until
from small_kafka import Call, Fields, batch
from small_kafka_admin import (ALTER_CONFIGS, CREATE_PARTITIONS, CREATE_TOPICS, DELETE_RECORDS, DESCRIBE_CONFIGS,
                               INCREMENTAL_ALTER_CONFIGS, LIST_CONFIG_RESOURCES, TOPIC)
from small_kafka_groups import CONSUMER_DESCRIBE, DELETE_GROUPS, OFFSET_DELETE, Consumer, codes_in
from small_kafka_share import (ACCEPT, ALTER_SHARE_OFFSETS, COPIES, DEAD_LETTERS, DELETE_SHARE_OFFSETS, EARLIEST, GAP,
                               GROUP, RECORD_LIMIT, REJECT, RELEASE, RENEW, SHARE_ACKNOWLEDGE, Job, configure,
                               group_configs, jobs_in, records_in, reset)

RESET, WINDOW, ISOLATION = "share.auto.offset.reset", "share.partition.max.record.locks", "share.isolation.level"
UNKNOWN_ID = bytes(range(100, 116))
CONFIG_VALUES: dict[str, tuple[object, ...]] = {
    RESET: ("latest", "earliest", "EARLIEST", "none", "", "by_duration",
            *(f"by_duration:{duration}" for duration in ("", "PT1H", "pt1h", "PT0S", "P1DT2H3M4.5S", "-PT1H", "P1M"))),
    ISOLATION: ("read_committed", "READ_COMMITTED", ""),
    LOCK_MS: (999, 15_000, 60_000, 3_600_000, 3_600_001),
    ATTEMPTS: (-1, 1, 2, 10, 11, "x", "", " 3 "),
    WINDOW: (99, 100, 4000, 4001),
    "share.renew.acknowledge.enable": ("false", "TRUE", "1"),
    "share.session.timeout.ms": (44_999, 45_000, 60_000, 60_001),
    "share.heartbeat.interval.ms": (4999, 5000, 15_000, 15_001),
    DEAD_LETTERS: ("missing", "", "__internal"),
    COPIES: ("true", "yes"),
    "consumer.session.timeout.ms": (1, 50_000, "x"),
    "streams.num.standby.replicas": (-1, 2),
    "unknown": (1, None),
}
# Each is sent by a member that has locked the offsets 0 to 3.
ODD_RANGES: dict[str, list[Range]] = {
    "no ranges": [],
    "beyond all deliveries": [(7, 9, [ACCEPT])],
    "partly beyond all deliveries": [(2, 9, [ACCEPT])],
    "last before first": [(2, 1, [ACCEPT])],
    "descending ranges": [(2, 3, [ACCEPT]), (0, 1, [ACCEPT])],
    "overlapping ranges": [(0, 2, [ACCEPT]), (1, 3, [ACCEPT])],
    "negative offsets": [(-5, -3, [ACCEPT])],
    "no types": [(0, 3, [])],
    "too few types": [(0, 3, [ACCEPT] * 2)],
    "too many types": [(0, 1, [ACCEPT] * 3)],
    "unknown type": [(0, 3, [5])],
    "renewal without the flag": [(0, 3, [RENEW])],
}


def delete_group(probe: Probe) -> int:
    return int(probe.ask(DELETE_GROUPS, 2, groups=[probe.group])["groups"][0]["error"])


def alter_offsets(probe: Probe, name: str = "", index: int = 0, start: int = 2, **fields: Any) -> Fields:
    topics = [{"name": name or probe.topic, "parts": [{"index": index, "start": start}]}]
    return probe.ask(ALTER_SHARE_OFFSETS, 0, **{"group": probe.group, "topics": topics, **fields})


def delete_offsets(probe: Probe, name: str = "", **fields: Any) -> Fields:
    terms = {"group": probe.group, "topics": [{"name": name or probe.topic}], **fields}
    return probe.ask(DELETE_SHARE_OFFSETS, 0, **terms)


def consumer_calls(probe: Probe) -> Fields:
    topics = [{"name": probe.topic, "parts": [{}]}]
    return {"JoinGroup": probe.join()["error"],
            "ConsumerGroupHeartbeat": Consumer(probe.connection, probe.group, "c", names=[probe.topic]).heartbeat(),
            "ConsumerGroupDescribe": probe.ask(CONSUMER_DESCRIBE, 1, groups=[probe.group])["groups"][0]["error"],
            "OffsetCommit": codes_in(probe.commit(9))[0],
            "OffsetDelete": probe.ask(OFFSET_DELETE, 0, group=probe.group, topics=topics)["error"],
            "OffsetFetch": probe.committed(parts=(0,)), "DescribeGroups": probe.described()}


def share_calls(probe: Probe) -> Fields:
    return {"heartbeat": worker(probe).heartbeat(), "describe": described(probe)["error"], "offsets": offsets(probe),
            "alter": alter_offsets(probe)["error"], "delete": delete_offsets(probe)["error"]}


def alter_configs(probe: Probe, *settings: Fields, call: Call = INCREMENTAL_ALTER_CONFIGS, name: str | None = None,
                  validate: bool = False) -> Fields:
    configured(probe, {ATTEMPTS: 3})
    resource = {"type": GROUP, "name": probe.group if name is None else name, "settings": settings}
    response = probe.settled(probe.ask(call, 1, resources=[resource], validate=validate))
    return {"code": response["resources"][0]["error"], **configs_of(probe, probe.group, [RESET, ATTEMPTS])}


def configs_of(probe: Probe, group: str, names: list[str] | None = None) -> Fields:
    resources = [{"type": GROUP, "name": group, "names": names}]
    [found] = probe.ask(DESCRIBE_CONFIGS, 4, resources=resources)["resources"]
    return {"error": found["error"], **{one["name"]: "{value}, source {source}, type {type}".format(**one)
                                        for one in found["settings"]}}


def config_values(name: str, probe: Probe) -> Fields:
    return {repr(value): configure(probe.connection, probe.group, {name: value}) for value in CONFIG_VALUES[name]}


def configs_without_group(probe: Probe) -> Fields:
    configured(probe, EARLIEST)
    return {"listed": listed(probe), "describe": described(probe)["error"], "delete": delete_group(probe),
            "commit": codes_in(probe.commit())[0], "delete again": delete_group(probe),
            "config": group_configs(probe.connection, probe.group)[RESET]}


def config_resources(probe: Probe) -> list[Fields]:
    queue(probe)
    return [probe.own(probe.ask(LIST_CONFIG_RESOURCES, version, types=types), "resources", "name")
            for version, types in ((0, ()), (1, ()), (1, (GROUP,)), (1, (TOPIC,)), (1, (3,)))]


def heartbeat(probe: Probe, **changes: Any) -> Fields:
    member = queue(probe, configs={"share.heartbeat.interval.ms": 7000})
    epoch = member.generation
    member.heartbeat(**{"names": None, **changes})
    return {**member.last, "generation": "same" if member.last["generation"] == epoch else member.last["generation"]}


def previous_epoch(probe: Probe) -> Fields:
    member = queue(probe)
    member.topics = []
    before = member.generation
    member.join()
    return {"has risen": member.generation > before, "previous": member.heartbeat(generation=before)}


def start_by(strategy: str | None, probe: Probe) -> Fields:
    """The first two records are a day old, and the third is new. Kafka chooses the start during a fetch."""
    produce(probe, 2)
    probe.produce(batch([b"new"], time_ms=int(1000 * time.time())))
    member = queue(probe, configs={RESET: strategy})

    def deliver() -> list[Job]:
        produce(probe, 1)
        return member.poll()
    first = until(deliver, "a job is delivered")[0].offset
    return {"first": first if first < 3 else "a later record"}


def later_partition(probe: Probe) -> Fields:
    member = queue(probe, configs={RESET: None})
    probe.admin(CREATE_PARTITIONS, 3, {"name": probe.topic, "parts": 3})
    produce(probe, 2, index=2)
    until(lambda: member.heartbeat() == 0 and 2 in member.assignment[probe.topic_id], "the partition is assigned")
    return {"jobs": delivery(member)}


def missing_topic(probe: Probe) -> Fields:
    configured(probe, USUAL)
    member = worker(probe, topic=probe.missing)
    before = {"code": member.heartbeat(), "assigned": len(member.assignment)}
    produce(probe, 2, name=probe.make(probe.missing, 1))
    return {**before, "jobs": delivery(member.join())}


def full_window(probe: Probe) -> Fields:
    member = queue(probe, 50, 50, 50, configs={WINDOW: 100})
    first, *others = next_jobs(member, 100)
    return {"others": member.acknowledge(others), "while full": fetch(member), "first": member.acknowledge([first]),
            "afterwards": delivery(member)}


def releases(limit: int, probe: Probe) -> Fields:
    """Returns the deliveries until the first of 16 records has used up its attempts, and the one that follows."""
    member = queue(probe, 16, configs={ATTEMPTS: limit})
    deliveries = []
    for _ in range(limit):
        deliveries.append(summary(jobs := next_jobs(member)))
        assert member.acknowledge(jobs, RELEASE) == 0
    produce(probe, 1)
    return {"deliveries": ", ".join(deliveries), "next": delivery(member)}


def expiry(probe: Probe) -> Fields:
    first, second = holder(probe, {LOCK_MS: 1000}), second_worker(probe)
    return {"lock_ms": first.last["lock_ms"], "second": delivery(second), "late": accept_all(probe, first)}


def waiting_for_bytes(probe: Probe) -> Fields:
    first, second = holder(probe), second_worker(probe)
    produce(probe, 2)
    first.begin_to_fetch(max_wait_ms=30_000, min_bytes=100_000)
    # This round trip lets the first fetch arrive before the second.
    probe.metadata(probe.topic)
    taken = next_jobs(second)
    probe.produce(batch([bytes(200_000)]))
    return {"second": len(taken), "first": len(jobs_in(first.receive()))}


def with_transactions(isolation: str, probe: Probe) -> Fields:
    """The offset 0 is aborted, 2 is committed, 1 and 3 are markers, and 4 is in no transaction."""
    member, producer = queue(probe, configs={ISOLATION: isolation}), transactor(probe)
    for commits in (False, True):
        until(lambda: producer.produce(probe.topic, [b"job"]) == 0, "the transaction has begun")
        assert producer.end(commits) == 0
    until(lambda: probe.fetch()["topics"][0]["parts"][0]["stable"] == 4, "the markers are written")
    produce(probe, 1)
    jobs = next_jobs(member)
    while jobs[-1].offset < 4:
        jobs += next_jobs(member)
    return {"locked": summary(jobs), "with values": summary([job for job in jobs if job.value])}


def replaced_session(probe: Probe) -> Fields:
    old, new = holder(probe), worker(probe).join()
    opened = fetch(new)
    old.disconnect()
    return {"open": opened, "after the old connection": fetch(new), "accept": accept_all(probe, new)}


def other_connection(probe: Probe) -> Fields:
    epoch = holder(probe).session_epoch
    return {"accept": accept_all(probe, worker(probe), session_epoch=epoch)}


def closed_connection(probe: Probe) -> Fields:
    first = holder(probe)
    epoch = first.session_epoch
    first.disconnect()
    return {"second": delivery(second_worker(probe)), "first": fetch(first, session_epoch=epoch)}


def closed_session(by_fetch: bool, probe: Probe) -> Fields:
    member = holder(probe)
    epoch, topics = member.session_epoch, ranges(probe, (0, 1, [ACCEPT]))
    close = partial(fetch, member) if by_fetch else partial(acknowledge, probe, member)
    return {"close": close(session_epoch=-1, topics=topics), "afterwards": fetch(member, session_epoch=epoch),
            "second": summary(second_worker(probe).take(2))}


def wrong_epochs(probe: Probe) -> Fields:
    member = holder(probe)
    epoch = member.session_epoch
    return {"fetch": fetch(member, session_epoch=epoch + 1), "fetch -2": fetch(member, session_epoch=-2),
            "acknowledge": accept_all(probe, member, session_epoch=epoch + 1),
            "acknowledge 0": accept_all(probe, member, session_epoch=0),
            "fetch 0 with acknowledgements": fetch(member, session_epoch=0, topics=ranges(probe, (0, 3, [ACCEPT]))),
            "right epoch": accept_all(probe, member, session_epoch=epoch)}


def no_session(probe: Probe) -> Fields:
    member = queue(probe, 4)
    return {str(epoch): {"fetch": fetch(member, session_epoch=epoch),
                         "acknowledge": accept_all(probe, member, session_epoch=epoch)} for epoch in (1, -1)}


def session_partitions(probe: Probe) -> Fields:
    member = holder(probe)
    produce(probe, 1)
    kept = delivery(member, topics=[])
    produce(probe, 1)
    return {"kept": kept, "forgotten": fetch(member, topics=[], forgotten=[{"id": probe.topic_id, "parts": [0]}]),
            "accept": accept_all(probe, member), "still forgotten": fetch(member, topics=[]), "added": delivery(member)}


def without_membership(probe: Probe) -> Fields:
    member, outsider = holder(probe), worker(probe, "b")
    member.leave()
    produce(probe, 1)
    return {"outsider": fetch(outsider, topics=ranges(probe), max_wait_ms=30_000), "accept": accept_all(probe, member)}


def only_acknowledging(probe: Probe, kind: int, **fields: Any) -> Fields:
    member = holder(probe)
    produce(probe, 1)
    assert acknowledge(probe, member, (0, 0, [ACCEPT])) == "ok"
    return {"fetch": fetch(member, topics=ranges(probe, (1, 3, [kind])), **fields), "lag": lag(probe)}


def odd_ids(probe: Probe) -> Fields:
    member = queue(probe)
    return {f"{field} {value!r:.5}": {"fetch": fetch(member, session_epoch=0, **{field: value}),
                                      "acknowledge": accept_all(probe, member, session_epoch=1, **{field: value})}
            for field, value in (("group", None), ("member", None), ("member", ""), ("member", "m" * 300))}


def odd_ranges(name: str, probe: Probe) -> Fields:
    member = holder(probe)
    return {"acknowledge": acknowledge(probe, member, *ODD_RANGES[name]),
            "fetch": fetch(member, topics=ranges(probe, *ODD_RANGES[name]), max_wait_ms=0),
            "release": acknowledge(probe, member, (0, 3, [RELEASE])), "again": summary(member.take(4))}


def in_turn(probe: Probe, *requests: list[Range]) -> Fields:
    member = holder(probe)
    return {**{str(number): acknowledge(probe, member, *one) for number, one in enumerate(requests)}, "lag": lag(probe)}


def each_type(probe: Probe) -> Fields:
    member = holder(probe)
    return {"acknowledge": acknowledge(probe, member, (0, 3, [ACCEPT, RELEASE, REJECT, GAP])),
            "again": delivery(member)}


def of_another_member(probe: Probe) -> Fields:
    first, second = holder(probe), second_worker(probe)
    return {"fetch": fetch(second), "second": accept_all(probe, second), "first": accept_all(probe, first)}


def renewal(is_enabled: str, probe: Probe) -> Fields:
    member = holder(probe, {"share.renew.acknowledge.enable": is_enabled})
    return {"renew": acknowledge(probe, member, (0, 3, [RENEW]), renews=True), "lock_ms": member.last["lock_ms"],
            "accept": accept_all(probe, member)}


def deleted_records(probe: Probe) -> Fields:
    member = holder(probe)
    produce(probe, 2, 2)
    probe.admin(DELETE_RECORDS, 2, {"name": probe.topic, "parts": [{"before": 6}]})
    return {"jobs": delivery(member), "accept": accept_all(probe, member)}


def after_reset(probe: Probe) -> Fields:
    member = holder(probe)
    acknowledge(probe, member, (0, 3, [RELEASE, RELEASE, RELEASE, ACCEPT]))
    member.close()
    return {"reset": reset(probe.connection, probe.group, probe.topic, 2), "offsets": offsets(probe),
            "jobs": delivery(second_worker(probe))}


def dead_letters(copies: str, probe: Probe) -> Fields:
    """The offset 0 of the second partition is rejected, and 1 uses up its attempts."""
    name, settings = f"dlq.{probe.prefix}letters", [{"name": "errors.deadletterqueue.group.enable", "value": "true"}]
    probe.admin(CREATE_TOPICS, 4, {"name": name, "parts": 2, "settings": settings})
    member = queue(probe, configs={DEAD_LETTERS: name, COPIES: copies, ATTEMPTS: 2})
    produce(probe, 2, index=1)
    for kind in (REJECT, RELEASE, RELEASE):
        assert member.acknowledge(member.take(1), kind) == 0

    def letters() -> Fields:
        return {(letter.headers["__dlq.errors.offset"] or b"").decode(): {
            "partition": part["index"], "time": letter.time_ms, "content": repr((letter.key, letter.value)),
            **{header: (value or b"").decode() for header, value in letter.headers.items()}}
            for part in probe.fetch({}, {"index": 1}, name=name)["topics"][0]["parts"]
            for letter in records_in(part["records"])}
    until(lambda: len(letters()) == 2, "both dead letters are written")
    return letters()


def without_dead_letter(exists: bool, probe: Probe) -> Fields:
    name = f"dlq.{probe.prefix}letters"
    member = holder(probe, {DEAD_LETTERS: probe.make(name, 1) if exists else name})
    rejected = acknowledge(probe, member, (0, 3, [REJECT]))
    until(lambda: lag(probe) == 0, "the records are skipped")
    [part] = probe.fetch(name=name)["topics"][0]["parts"]
    return {"reject": rejected, "letters": {"error": part["error"], "next": part["next"]}}


SET_EARLIEST = {"name": RESET, "value": "earliest"}
SHARE_CALLS: dict[str, dict[str, Callable[[Probe], Any]]] = {
    "Share group": {
        "calls of consumers": lambda k: holder(k) and consumer_calls(k),
        "calls of consumers while empty": lambda k: consumer_calls(empty_group(k)),
        "name of a classic group": lambda k: k.stable() and share_calls(k),
        "name of a group with only offsets": lambda k: k.commit() and share_calls(k),
        "ListGroups": lambda k: queue(k) and [listed(k, types=types) for types in ([], ["Share"], ["classic"])],
        "ListGroups while empty": lambda k: listed(empty_group(k)),
        "DeleteGroups with a member": lambda k: queue(k) and {"delete": delete_group(k)},
        "DeleteGroups": lambda k: {"delete": delete_group(empty_group(k)), "listed": listed(k),
                                   "config": group_configs(k.connection, k.group)[RESET], "commit": k.commit()},
    },
    "Group configs": {
        "defaults": lambda k: configs_of(k, k.group),
        **{name: partial(config_values, name) for name in CONFIG_VALUES},
        "without a group": configs_without_group,
        "ListConfigResources": config_resources,
        "set": lambda k: alter_configs(k, SET_EARLIEST),
        "delete": lambda k: alter_configs(k, {"name": ATTEMPTS, "operation": 1, "value": None}),
        "append": lambda k: alter_configs(k, {**SET_EARLIEST, "operation": 2}),
        "null value": lambda k: alter_configs(k, {"name": RESET, "value": None}),
        "same name twice": lambda k: alter_configs(k, SET_EARLIEST, SET_EARLIEST),
        "one of two is invalid": lambda k: alter_configs(k, SET_EARLIEST, {"name": ATTEMPTS, "value": "0"}),
        "only validated": lambda k: alter_configs(k, SET_EARLIEST, validate=True),
        "AlterConfigs": lambda k: alter_configs(k, SET_EARLIEST, call=ALTER_CONFIGS),
        "empty group id": lambda k: [alter_configs(k, SET_EARLIEST, name=""), configs_of(k, "")],
    },
    "ShareGroupHeartbeat": {
        "no change": heartbeat,
        "leave": lambda k: heartbeat(k, generation=-1),
        "rejoin": lambda k: {"error": queue(k).heartbeat(generation=0)},
        "previous epoch": previous_epoch,
        "wrong epoch": lambda k: heartbeat(k, generation=99),
        "epoch -2": lambda k: heartbeat(k, generation=-2),
        "unknown member": lambda k: [heartbeat(k, member="nobody", generation=epoch) for epoch in (1, -1)],
        "unknown group": lambda k: {"error": worker(k).heartbeat(generation=1)},
        "no subscription": lambda k: [{"error": worker(k).heartbeat(names=names)} for names in (None, ())],
        "empty ids": lambda k: {field: worker(k).heartbeat(**{field: ""}) for field in ("group", "member", "rack")},
        "missing topic": missing_topic,
        "later partition": later_partition,
    },
    "ShareGroupDescribe": {
        "stable group": lambda k: queue(k) and described(k),
        "empty group": lambda k: described(empty_group(k)),
        "unknown group": described,
        "empty group id": lambda k: described(k, groups=[""]),
    },
    "ShareFetch": {
        **{f"start by {one or 'default'}": partial(start_by, one) for one in (None, "earliest", "by_duration:PT1H")},
        "whole batches": lambda k: {"jobs": delivery(queue(k, 2, 3, 1), 3)},
        "whole batches in v1": lambda k: {"jobs": delivery(queue(k, 2, 3, 1, version=1), 3)},
        "record limit": lambda k: {"first": delivery(member := queue(k, 2, 3, 1), 3, mode=RECORD_LIMIT),
                                   "second": delivery(member, 1, mode=RECORD_LIMIT),
                                   "records": b"".join(one["records"] for one in member.last["topics"][0]["parts"])},
        "1 byte": lambda k: {"jobs": delivery(queue(k, 2, 3), max_bytes=1)},
        "full window": full_window,
        "batch beyond the window": lambda k: {"jobs": delivery(queue(k, 150, configs={WINDOW: 100}))},
        **{f"{limit} attempts": partial(releases, limit) for limit in (2, 3, 5, 10)},
        "expired lock": expiry,
        "waiting for bytes": waiting_for_bytes,
        **{level: partial(with_transactions, level) for level in ("read_uncommitted", "read_committed")},
        "deleted records": deleted_records,
        "with acknowledgements": lambda k: only_acknowledging(k, ACCEPT, max_wait_ms=30_000),
        "0 records": lambda k: only_acknowledging(k, ACCEPT, max_records=0),
        "renewal": lambda k: only_acknowledging(k, RENEW, renews=True, max_records=0, max_wait_ms=0, min_bytes=0,
                                                max_bytes=0),
        "renewal that asks for records": lambda k: only_acknowledging(k, RENEW, renews=True),
        "unknown topic": lambda k: {"fetch": fetch(queue(k), topics=ranges(k, topic_id=UNKNOWN_ID))},
        "unknown partition": lambda k: {"fetch": fetch(queue(k), topics=ranges(k, index=7))},
    },
    "Share session": {
        "replaced": replaced_session,
        "used by another connection": other_connection,
        "closed connection": closed_connection,
        "closed by ShareFetch": partial(closed_session, True),
        "closed by ShareAcknowledge": partial(closed_session, False),
        "wrong epochs": wrong_epochs,
        "unknown": no_session,
        "partitions": session_partitions,
        "without membership": without_membership,
        "odd ids": odd_ids,
    },
    "ShareAcknowledge": {
        "response": lambda k: holder(k).ask(SHARE_ACKNOWLEDGE, topics=ranges(k, (0, 3, [ACCEPT]))),
        "each type": each_type,
        "below the start": lambda k: in_turn(k, [(0, 1, [ACCEPT])], [(0, 1, [RELEASE])], [(0, 3, [ACCEPT])]),
        "accepted twice": lambda k: in_turn(k, [(2, 2, [ACCEPT])], [(2, 2, [ACCEPT])]),
        "all or nothing": lambda k: in_turn(k, [(3, 3, [RELEASE])], [(1, 1, [ACCEPT]), (3, 3, [ACCEPT])],
                                            [(1, 1, [RELEASE])]),
        "lock of another member": of_another_member,
        "renewal": partial(renewal, "true"),
        "disabled renewal": partial(renewal, "false"),
        **{name: partial(odd_ranges, name) for name in ODD_RANGES},
        "unknown topic": lambda k: {"acknowledge": outcome(holder(k).ask(
            SHARE_ACKNOWLEDGE, topics=ranges(k, (0, 0, [ACCEPT]), topic_id=UNKNOWN_ID)))},
        "unknown partition": lambda k: {"acknowledge": outcome(holder(k).ask(
            SHARE_ACKNOWLEDGE, topics=ranges(k, (0, 0, [ACCEPT]), index=7)))},
    },
    "DescribeShareGroupOffsets": {
        "both versions": lambda k: [offsets(empty_group(k), version=0), offsets(k)],
        "before any acknowledgement": lambda k: holder(k) and offsets(k),
        "all topics": lambda k: alter_offsets(k.filled()) and offsets(k, topics=None),
        "unknown group": lambda k: [offsets(k), offsets(k, topics=None)],
        "unknown topic": lambda k: holder(k) and offsets(k, k.missing),
        "unknown partition": lambda k: holder(k) and offsets(k, parts=[7]),
    },
    "AlterShareGroupOffsets": {
        "empty group": after_reset,
        "group with a member": lambda k: queue(k) and alter_offsets(k),
        "unknown group": lambda k: [alter_offsets(k.filled()), listed(k),
                                    {"jobs": delivery(worker(k).join(), topics=ranges(k))}],
        "unknown topic": lambda k: alter_offsets(k, k.missing),
        "unknown partition": lambda k: alter_offsets(k, index=7),
        "beyond the end": lambda k: alter_offsets(k, start=99),
        "empty group id": lambda k: alter_offsets(k, group=""),
    },
    "DeleteShareGroupOffsets": {
        "empty group": lambda k: [delete_offsets(empty_group(k)), offsets(k, topics=None), listed(k)],
        "group with a member": lambda k: queue(k) and delete_offsets(k),
        "unknown group": delete_offsets,
        "unknown topic": lambda k: delete_offsets(empty_group(k), k.missing),
        "topic without offsets": lambda k: delete_offsets(empty_group(k), k.make(k.missing, 1)),
        "empty group id": lambda k: delete_offsets(k, group=""),
    },
    "Dead letters": {
        "only headers": partial(dead_letters, "false"),
        "with copies": partial(dead_letters, "true"),
        "missing topic": partial(without_dead_letter, False),
        "topic without the config": partial(without_dead_letter, True),
    },
}
SHARE_CASES = {f"{call}: {name}": case for call, cases in SHARE_CALLS.items() for name, case in cases.items()}
