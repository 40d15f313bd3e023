"""A consumer in a group, or a producer, as a user would write it with one of Debian's clients. It runs under
/usr/bin/python3 until its input is closed, and prints a line for each thing that happens (kafka_programs.py).

    kafka_group_program.py range|cooperative-sticky|kafka-python ADDRESSES LOG GROUP
    kafka_group_program.py producer ADDRESSES LOG NAME
"""
import itertools
import sys
import threading
from typing import Any

ended = threading.Event()


def say(*words: object) -> None:
    print(*words, flush=True)


def consume_by_librdkafka(strategy: str, addresses: str, log: str, group: str) -> None:
    import confluent_kafka
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": addresses, "group.id": group, "auto.offset.reset": "earliest",
        "partition.assignment.strategy": strategy, "heartbeat.interval.ms": 200, "auto.commit.interval.ms": 200,
        "enable.auto.offset.store": False})
    consumer.subscribe([log], on_assign=lambda _, parts: say("got", *(part.partition for part in parts)),
                       on_revoke=lambda _, parts: say("gave", *(part.partition for part in parts)))
    while not ended.is_set():
        message = consumer.poll(0.05)
        if message is not None and not message.error():
            say("handled", message.value().decode())
            consumer.store_offsets(message)
    consumer.close()


def consume_by_kafka_python(addresses: str, log: str, group: str) -> None:
    import kafka

    class Listener(kafka.ConsumerRebalanceListener):
        def on_partitions_assigned(self, parts: Any) -> None:
            say("got", *(part.partition for part in parts))

        def on_partitions_revoked(self, parts: Any) -> None:
            say("gave", *(part.partition for part in parts))

    consumer = kafka.KafkaConsumer(bootstrap_servers=addresses, group_id=group, auto_offset_reset="earliest",
                                   heartbeat_interval_ms=200, auto_commit_interval_ms=200)
    consumer.subscribe([log], listener=Listener())
    while not ended.is_set():
        for message in itertools.chain(*consumer.poll(50).values()):
            say("handled", message.value.decode())
    consumer.close()


def produce(addresses: str, log: str, name: str) -> None:
    import confluent_kafka
    producer = confluent_kafka.Producer({"bootstrap.servers": addresses, "enable.idempotence": True})

    def tell(error: Any, message: Any) -> None:
        say("failed" if error else "stored", message.value().decode())

    for number in itertools.count():
        # The keys spread the messages over all parts.
        producer.produce(log, f"{name}-{number}", key=str(number), on_delivery=tell)
        producer.poll(0)
        if ended.wait(0.005):
            break
    producer.flush()


def main(role: str, *arguments: str) -> None:
    threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
    if role == "producer":
        produce(*arguments)
    elif role == "kafka-python":
        consume_by_kafka_python(*arguments)
    else:
        consume_by_librdkafka(role, *arguments)


if __name__ == "__main__":
    main(*sys.argv[1:])
