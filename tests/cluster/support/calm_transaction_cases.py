"""The calls of Kafka's transactions at their limits, for calm_cluster.py. No case leaves a transaction open."""
import contextlib
import json
from collections.abc import Iterator

from calm_cases import SCALE, case
from calm_log_cases import WIDE_LOGS, remove_logs
from full_store import FullStore
from small_kafka import Connection
from small_kafka_groups import DELETE_GROUPS, FIND_COORDINATOR, OFFSET_FETCH, codes_in
from small_kafka_transactions import (ADD_OFFSETS_TO_TXN, ADD_PARTITIONS_TO_TXN, DESCRIBE_PRODUCERS,
                                      DESCRIBE_TRANSACTIONS, LIST_TRANSACTIONS, TXN_OFFSET_COMMIT, Transactor)

OPEN = min(int(400 * SCALE), 10_000)
PARTITIONS = list(range(256))


@contextlib.contextmanager
def wide_topics(store: FullStore, count: int) -> Iterator[list[str]]:
    remove_logs(store)
    names = [f"in-transactions-{number}" for number in range(count)]
    store.each(lambda name: store.call("PUT", f"/v1/topics/{name}", {"partitions": len(PARTITIONS)}), names)
    yield names
    remove_logs(store)


@case("Kafka/AddPartitionsToTxn", "Kafka/AddOffsetsToTxn", "Kafka/TxnOffsetCommit", "Kafka/EndTxn",
      "DELETE /v1/transactions/*", "abort-transaction")
def largest_transaction(store: FullStore) -> None:
    with wide_topics(store, max(WIDE_LOGS, 8)) as inputs, Connection(store.leader.port) as kafka:
        # These topics have the 2,048 partitions that a transaction may write to.
        names = inputs[:8]
        partitions = [{"name": name, "parts": PARTITIONS} for name in names]
        offsets = [{"name": name, "parts": [{"index": index, "text": "t" * 100} for index in PARTITIONS]}
                   for name in inputs]
        producer = Transactor(kafka, "largest", version=1)
        for commits in (True, False):
            assert not any(codes_in(kafka.ask(ADD_PARTITIONS_TO_TXN, 3, topics=partitions, **producer.name)))
            assert not any(producer.produce(name, [b"m"], PARTITIONS) for name in names)
            assert kafka.ask(ADD_OFFSETS_TO_TXN, 3, group="staged", **producer.name)["error"] == 0
            assert not any(codes_in(kafka.ask(TXN_OFFSET_COMMIT, 3, group="staged", topics=offsets, **producer.name)))
            assert all(codes_in(kafka.ask(OFFSET_FETCH, 7, group="staged", topics=partitions, stable=True)))
            if commits:
                assert producer.end(True) == 0
        store.call("DELETE", "/v1/transactions/largest", at=store.follower)
        assert all(producer.add(names[0], [0] * 24_000))
        kafka.ask(DELETE_GROUPS, 2, groups=["staged"])


@case("Kafka/DescribeProducers", "Kafka/DescribeTransactions", "Kafka/ListTransactions", "GET /v1/transactions")
def many_transactions(store: FullStore) -> None:
    ids = [f"{number:0512}" for number in range(OPEN)]
    with wide_topics(store, 8) as names, Connection(store.leader.port) as kafka:
        def begin(transactional_id: str) -> None:
            with Connection(store.leader.port) as own:
                assert Transactor(own, transactional_id).produce(names[0], [b"m"], range(10)) == 0
        store.each(begin, ids)
        kafka.ask(FIND_COORDINATOR, 4, kind=1, keys=["t"] * 25_000)
        kafka.ask(DESCRIBE_PRODUCERS, 0, topics=[{"name": name, "parts": PARTITIONS * 12} for name in names])
        assert len(kafka.ask(DESCRIBE_TRANSACTIONS, 0, ids=ids * 2)["transactions"]) == OPEN
        assert len(kafka.ask(LIST_TRANSACTIONS, 1, states=["Ongoing"] * 25_000)["transactions"]) == OPEN
        assert len(json.loads(store.call("GET", f"/v1/transactions?topic={names[0]}"))["transactions"]) == OPEN
        store.each(lambda one: store.call("DELETE", f"/v1/transactions/{one}"), ids)
