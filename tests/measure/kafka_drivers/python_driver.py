"""The driver of clients_failover.py for the libraries of Python.

    python_driver.py confluent-kafka|kafka-python produce|consume ADDRESSES LOG
"""
import functools
import itertools
import os
import signal
import sys
import threading
from typing import Any

# docs/kafka.md says why librdkafka needs these.
LIBRDKAFKA = {"reconnect.backoff.max.ms": 200, "topic.metadata.refresh.interval.ms": 5000}
if "DEFAULT_SETTINGS" in os.environ:
    LIBRDKAFKA.clear()
ended = threading.Event()


def handle(value: bytes) -> None:
    print(value.decode(), flush=True)


def confluent_kafka_produce(addresses: str, log: str) -> None:
    import confluent_kafka
    producer = confluent_kafka.Producer({"bootstrap.servers": addresses, "enable.idempotence": True, **LIBRDKAFKA})

    def check(error: Any, _: Any) -> None:
        assert not error, error

    for line in map(str.strip, sys.stdin):
        producer.produce(log, line, key=line, on_delivery=check)
        producer.poll(0)
    producer.flush()


def confluent_kafka_consume(addresses: str, log: str) -> None:
    import confluent_kafka
    consumer = confluent_kafka.Consumer({"bootstrap.servers": addresses, "group.id": log,
                                         "auto.offset.reset": "earliest", **LIBRDKAFKA})
    consumer.subscribe([log])
    while not ended.is_set():
        message = consumer.poll(0.5)
        if message is not None:
            assert not message.error(), message.error()
            handle(message.value())
    consumer.close()


def kafka_python_produce(addresses: str, log: str) -> None:
    import kafka
    can_number = "enable_idempotence" in kafka.KafkaProducer.DEFAULT_CONFIG
    settings = {"enable_idempotence": True} if can_number else {"retries": 100}
    producer = kafka.KafkaProducer(bootstrap_servers=addresses, **settings)
    errors: list[Exception] = []
    for line in map(bytes.strip, sys.stdin.buffer):
        producer.send(log, line, key=line).add_errback(errors.append)
        assert not errors, errors
    producer.flush()
    assert not errors, errors


def kafka_python_consume(addresses: str, log: str) -> None:
    import kafka
    make = functools.partial(kafka.KafkaConsumer, log, bootstrap_servers=addresses, group_id=log,
                             auto_offset_reset="earliest")
    try:
        consumer = make()
    except (ValueError, kafka.errors.KafkaError):
        # The start fails if the member dies that the library has chosen to ask for its versions.
        consumer = make()
    while not ended.is_set():
        for message in itertools.chain(*consumer.poll(500).values()):
            handle(message.value)
    consumer.close()


def main(library: str, role: str, addresses: str, log: str) -> None:
    signal.signal(signal.SIGTERM, lambda *_: ended.set())
    globals()[f"{library.replace('-', '_')}_{role}"](addresses, log)


if __name__ == "__main__":
    main(*sys.argv[1:])
