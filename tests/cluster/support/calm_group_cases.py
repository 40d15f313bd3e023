"""The calls of Kafka's groups at their limits, for calm_cluster.py. Each case removes what it has made."""
import contextlib
import json

from calm_cases import KIB, SCALE, case
from full_store import FullStore
from harness.curl import curl
from harness.waiting import until
from small_kafka import Connection, Fields
from small_kafka_admin import DESCRIBE_QUORUM, QUORUM
from small_kafka_groups import (CONSUMER_DESCRIBE, DELETE_GROUPS, DESCRIBE_GROUPS, FIND_COORDINATOR, JOIN_GROUP,
                                LEAVE_GROUP, LIST_GROUPS, OFFSET_COMMIT, OFFSET_DELETE, OFFSET_FETCH, SYNC_GROUP,
                                Consumer, Member, codes_in)

GROUPS, MEMBERS = min(int(2_000 * SCALE), 10_000), min(int(1_000 * SCALE), 1_000)
LOGS = min(int(39 * SCALE), 39)
REBALANCING = 27


def coordinator(store: FullStore) -> Connection:
    kafka = Connection(store.leader.port)
    assert kafka.ask(FIND_COORDINATOR, 3, key="g")["error"] == 0
    return kafka


def delete_groups(kafka: Connection, names: list[str]) -> None:
    assert {group["error"] for group in kafka.ask(DELETE_GROUPS, 2, groups=names)["groups"]} == {0}


def fill_with_topics(store: FullStore) -> tuple[list[str], dict[str, list[int]]]:
    """Returns the paths of the new topics, and the partitions of all."""
    # Other cases may have left no room for all of these logs. Their logs serve as well.
    paths = [f"/v1/topics/of-offsets-{number}" for number in range(LOGS)]
    made = [path for path in paths if curl(store.leader, path, "-X", "PUT", "-d", '{"partitions":256}').status == 200]
    logs = {log["name"]: list(range(log["partitions"]))
            for log in json.loads(store.call("GET", "/v1/topics"))["topics"]}
    return made, logs


@case("Kafka/OffsetCommit", "Kafka/OffsetFetch", "Kafka/OffsetDelete")
def offsets_of_all_parts(store: FullStore) -> None:
    made, logs = fill_with_topics(store)
    names = [f"offsets-{number}" for number in range(11)]

    def topics(**more: object) -> list[Fields]:
        return [{"name": name, "parts": [{"index": part, **more} for part in parts]} for name, parts in logs.items()]
    with coordinator(store) as kafka:
        for name in names:
            commit = kafka.ask(OFFSET_COMMIT, 8, group=name, topics=topics(offset=1, text="t" * 100))
            assert set(codes_in(commit)) == {0}
        kafka.ask(OFFSET_FETCH, 8, groups=[{"group": name} for name in names[-3:]])
        kafka.ask(OFFSET_FETCH, 7, group=names[-1], topics=[{"name": name, "parts": 2 * logs[name]} for name in logs])
        assert set(codes_in(kafka.ask(OFFSET_DELETE, 0, group=names[-1], topics=topics()))) == {0}
        kafka.ask(DELETE_GROUPS, 2, groups=names[:-2])
    for path in made:
        store.call("DELETE", path)
    with coordinator(store) as kafka:
        kafka.ask(DELETE_GROUPS, 2, groups=names)


@case("Kafka/JoinGroup", "Kafka/SyncGroup", "Kafka/Heartbeat", "Kafka/LeaveGroup", "Kafka/groups")
def largest_group(store: FullStore) -> None:
    protocols = [{"name": f"protocol-{number}", "subscription": b"s" * 35} for number in range(16)]
    with coordinator(store) as kafka, contextlib.ExitStack() as stack:
        first, *others = members = [
            Member(stack.enter_context(Connection(store.leader.port)), "largest", [], protocols=protocols)
            for _ in range(MEMBERS)]
        first.join_alone()
        for member in others:
            member.begin_to_join()
        until(lambda: len(kafka.ask(DESCRIBE_GROUPS, 5, groups=["largest"])["groups"][0]["members"]) == MEMBERS,
              "all members wait")
        assert first.heartbeat() == REBALANCING
        first.begin_to_join()
        for member in members:
            member.joined()
        for member in others:
            member.kafka.send(SYNC_GROUP, 5, **member.name)
        assignments = [{"member": member, "assignment": b"a" * KIB} for member in first.members]
        first.kafka.send(SYNC_GROUP, 5, assignments=assignments, **first.name)
        assert {len(member.kafka.receive()["assignment"]) for member in members} == {KIB}
        kafka.ask(DESCRIBE_GROUPS, 5, groups=["largest"])
        kafka.ask(LEAVE_GROUP, 5, group="largest", members=[{"member": member} for member in first.members])
        delete_groups(kafka, ["largest"])


@case("Kafka/FindCoordinator", "Kafka/ListGroups", "Kafka/DescribeGroups", "Kafka/DeleteGroups")
def many_groups(store: FullStore) -> None:
    names = [f"group-{number}" for number in range(GROUPS)]
    shares = [names[first:first + 100] for first in range(0, GROUPS, 100)]
    protocols = [{"name": "range"}]

    def join(share: list[str]) -> None:
        with Connection(store.leader.port) as own:
            for name in share:
                joined = own.ask(JOIN_GROUP, 9, group=name, instance="one", kind="consumer", protocols=protocols)
                synced = own.ask(SYNC_GROUP, 5, group=name, generation=joined["generation"], member=joined["member"])
                assert synced["error"] == 0, (joined, synced)

    def leave(share: list[str]) -> None:
        with Connection(store.leader.port) as own:
            for name in share:
                own.ask(LEAVE_GROUP, 5, group=name, members=[{"instance": "one"}])
    with coordinator(store) as kafka:
        store.each(join, shares)
        kafka.ask(FIND_COORDINATOR, 4, keys=["g"] * 25_000)
        assert len(kafka.ask(LIST_GROUPS, 4)["groups"]) >= GROUPS
        assert {group["state"] for group in kafka.ask(DESCRIBE_GROUPS, 5, groups=names)["groups"]} == {"Stable"}
        store.each(leave, shares)
        delete_groups(kafka, names)


@case("Kafka/ConsumerGroupHeartbeat", "Kafka/ConsumerGroupDescribe", "Kafka/DescribeQuorum", "Kafka/groups")
def largest_consumer_group(store: FullStore) -> None:
    made, logs = fill_with_topics(store)
    with coordinator(store) as kafka, contextlib.ExitStack() as stack:
        members = [Consumer(stack.enter_context(Connection(store.leader.port)), "consumers", str(number), regex=".*")
                   for number in range(MEMBERS)]
        members[0].wait_for(sum(map(len, logs.values())))

        def state_after_heartbeats(**changes: object) -> str:
            for member in members:
                member.send(**changes)
            assert {member.receive()["error"] for member in members} == {0}
            return str(kafka.ask(CONSUMER_DESCRIBE, 1, groups=["consumers"])["groups"][0]["state"])
        until(lambda: state_after_heartbeats() == "Stable", "the members share the partitions")
        assert state_after_heartbeats(generation=-1) == "Empty"
        delete_groups(kafka, ["consumers"])
        assert kafka.ask(DESCRIBE_QUORUM, 1, **QUORUM)["topics"][0]["parts"][0]["leader"] == store.leader.id
    for path in made:
        store.call("DELETE", path)
