"""The cases of comparison_cases.py for the consumer protocol. Epochs are each server's own, so none is returned."""
from collections.abc import Callable
from typing import Any

from comparison_probe import Probe
from harness.waiting import until
from small_kafka import Fields
from small_kafka_groups import CONSUMER_DESCRIBE, DELETE_GROUPS, FIND_COORDINATOR, LIST_GROUPS, OFFSET_DELETE, Consumer
from small_kafka_transactions import Transactor


def consumer(probe: Probe, member: str = "a", **terms: Any) -> Consumer:
    return Consumer(probe.connection, probe.group, member, **{"names": [probe.topic], **terms})


def stable(probe: Probe, **terms: Any) -> Consumer:
    return consumer(probe, **terms).wait_for(2)


def after_handover(probe: Probe) -> tuple[Consumer, Fields]:
    """Returns a member that has kept one of two partitions, and its name with the epoch from before."""
    first, second = stable(probe), consumer(probe, "b")
    before = first.name
    second.heartbeat()
    first.wait_for(1)
    second.wait_for(1)
    return first, before


def static_succession(probe: Probe) -> list[Fields]:
    old, new = stable(probe, instance="i"), consumer(probe, "b", instance="i")
    epoch = old.name["generation"]
    return [new.heartbeat(), old.heartbeat(generation=-2), new.heartbeat(), old.heartbeat(generation=epoch)]


def old_epoch(probe: Probe) -> list[Fields]:
    member, before = after_handover(probe)
    [kept] = member.parts()
    commits = [(before, kept), (before, 1 - kept), (member.name, 1 - kept), ({**before, "generation": 99}, kept)]
    return [{"error": probe.commit(9, member=name, index=index)["topics"][0]["parts"][0]["error"]}
            for name, index in commits]


def in_transaction(probe: Probe) -> list[Fields]:
    name = stable(probe).name

    def start() -> Transactor | None:
        probe.ask(FIND_COORDINATOR, 3, key=probe.group, kind=1)
        try:
            return Transactor(probe.connection, probe.group)
        except AssertionError:
            return None
    producer = until(start, "the transaction coordinator serves")
    return [{"error": producer.stage(probe.group, probe.topic, 1, **{**name, **change})}
            for change in ({}, {"generation": 99}, {"member": "nobody"})]


def described(probe: Probe, version: int = 1) -> Fields:
    [group] = probe.ask(CONSUMER_DESCRIBE, version, groups=[probe.group])["groups"]
    return {**group, "target_epoch": group["target_epoch"] == group["epoch"]}


CONSUMER_CALLS: dict[str, dict[str, Callable[[Probe], Any]]] = {
    "ConsumerGroupHeartbeat": {
        "rejoin": lambda k: stable(k) and consumer(k).heartbeat(),
        "wrong epoch": lambda k: stable(k).heartbeat(generation=99),
        "unknown member": lambda k: stable(k).heartbeat(member="nobody"),
        "unknown group": lambda k: consumer(k).heartbeat(generation=1),
        "leave": lambda k: [(member := stable(k)).heartbeat(generation=-1), member.heartbeat(generation=1)],
        "static member": static_succession,
        "unknown assignor": lambda k: consumer(k, assignor="sticky").heartbeat(),
        "range": lambda k: stable(k, assignor="range").heartbeat(),
        "regex": lambda k: k.make(f"{k.topic}-longer", 1) and stable(k, names=[], regex=k.topic).heartbeat(),
        "bad regex": lambda k: consumer(k, regex="(").heartbeat(),
        "no subscription": lambda k: consumer(k, names=None).heartbeat(),
        "classic group": lambda k: k.stable() and consumer(k).heartbeat(),
    },
    "ConsumerGroupDescribe": {
        "stable group": lambda k: stable(k, instance="i") and [described(k, 0), described(k)],
        "unknown group": described,
        "classic group": lambda k: k.stable() and described(k),
    },
    "Consumer protocol": {
        "commits with other epochs": old_epoch,
        "commits in a transaction": in_transaction,
        "OffsetCommit v8": lambda k: k.commit(8, member=stable(k).name),
        "commit without a member": lambda k: stable(k) and k.commit(9),
        "OffsetFetch v9": lambda k: k.commit(9, member=stable(k).name) and k.committed(9),
        "OffsetDelete": lambda k: stable(k) and k.ask(OFFSET_DELETE, 0, group=k.group,
                                                      topics=[{"name": k.topic, "parts": [{}]}]),
        "DescribeGroups": lambda k: stable(k) and k.described(),
        "DeleteGroups": lambda k: stable(k) and k.ask(DELETE_GROUPS, 2, groups=[k.group]),
        "ListGroups": lambda k: stable(k) and [k.own(k.ask(LIST_GROUPS, 5, types=[one]), "groups", "group")
                                               for one in ("classic", "Consumer")],
    },
}
