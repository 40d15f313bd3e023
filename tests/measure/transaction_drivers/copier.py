"""kafka-python as a `Copier` of transaction_programs.py.

    copier.py FOLDER ADDRESSES INPUT NAME
"""
import itertools
import logging
import signal
import sys

folder, addresses, source, name = sys.argv[1:]
sys.path.insert(0, folder)
logging.basicConfig()
PRODUCER = {"bootstrap_servers": addresses.split(","), "transactional_id": name}
CONSUMER = {"bootstrap_servers": addresses.split(","), "group_id": name, "auto_offset_reset": "earliest",
            "enable_auto_commit": False, "isolation_level": "read_committed", "session_timeout_ms": 6000,
            "heartbeat_interval_ms": 1000}


def main() -> None:
    """The library drops a request if the coordinator refuses the connection. An alarm ends the wait for it."""
    import kafka
    signal.alarm(30)
    producer = kafka.KafkaProducer(**PRODUCER)
    producer.init_transactions()
    consumer = kafka.KafkaConsumer(source, **CONSUMER)
    # The consumer's own iterator races with its heartbeat thread, and may return an offset twice.
    for order in (one for _ in itertools.count() for one in itertools.chain(*consumer.poll(500).values())):
        offsets = {kafka.TopicPartition(source, order.partition): kafka.OffsetAndMetadata(order.offset + 1, "", -1)}
        for end in [producer.abort_transaction] * order.value.endswith(b"0") + [producer.commit_transaction]:
            signal.alarm(5)
            producer.begin_transaction()
            producer.send(name, order.value).get()
            producer.send_offsets_to_transaction(offsets, name)
            end()
            signal.alarm(0)


main()
