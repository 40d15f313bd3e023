"""A program on one of Debian's libraries for Kafka, for kafka_clients_test.py. Debian's Python runs it.

    kafka_program.py LIBRARY produce|consume ADDRESSES LOG SETTINGS [COUNT]

SETTINGS is a JSON object. Messages come from stdin, or go to stdout, as lines of JSON: [KEY, VALUE, [[NAME, VALUE]]].
"""
import importlib
import json
import sys
from collections.abc import Iterator
from typing import Any

Message = tuple[bytes | None, bytes | None, list[tuple[str, bytes]]]


def given() -> Iterator[Message]:
    for key, value, headers in map(json.loads, sys.stdin):
        yield key and key.encode(), value and value.encode(), [(name, text.encode()) for name, text in headers]


def show(key: bytes | None, value: bytes | None, headers: list[tuple[str, bytes]] | None) -> None:
    print(json.dumps([key, value, headers or []], default=bytes.decode))


def confluent_produce(library: Any, addresses: str, log: str, settings: dict[str, Any]) -> None:
    producer = library.Producer({"bootstrap.servers": addresses, **settings})
    errors = []
    for key, value, headers in given():
        producer.produce(log, value, key, headers=headers, on_delivery=lambda error, _: errors.append(error))
        producer.poll(0)
    assert producer.flush(60) == 0 and not any(errors), [error for error in errors if error][:3]


def confluent_consume(library: Any, addresses: str, log: str, settings: dict[str, Any], count: str) -> None:
    # The library wants the name of a group, though it joins none and commits nothing here.
    consumer = library.Consumer({"bootstrap.servers": addresses, "group.id": "none", "enable.auto.commit": False,
                                 "check.crcs": True, **settings})
    consumer.assign([library.TopicPartition(log, 0, library.OFFSET_BEGINNING)])
    for message in consumer.consume(int(count), 60):
        assert not message.error(), message.error()
        show(message.key(), message.value(), message.headers())


def kafka_produce(library: Any, addresses: str, log: str, settings: dict[str, Any]) -> None:
    producer = library.KafkaProducer(bootstrap_servers=addresses, acks="all", linger_ms=50, **settings)
    for sent in [producer.send(log, value, key, headers) for key, value, headers in given()]:
        sent.get(60)


def kafka_consume(library: Any, addresses: str, log: str, settings: dict[str, Any], count: str) -> None:
    consumer = library.KafkaConsumer(log, bootstrap_servers=addresses, auto_offset_reset="earliest",
                                     consumer_timeout_ms=60_000, **settings)
    for _, message in zip(range(int(count)), consumer):
        show(message.key, message.value, message.headers)


def main(library: str, verb: str, addresses: str, log: str, settings: str, *rest: str) -> None:
    read = {name: tuple(value) if isinstance(value, list) else value for name, value in json.loads(settings).items()}
    globals()[f"{library.removesuffix('_kafka')}_{verb}"](importlib.import_module(library), addresses, log, read, *rest)


if __name__ == "__main__":
    main(*sys.argv[1:])
