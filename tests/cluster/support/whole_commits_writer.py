"""The librdkafka writer of whole_commits_test.py. It runs until its input ends, and exits at a fatal error.

    whole_commits_writer.py ADDRESSES NAME RECORDS

An impatient writer aborts as soon as a record is late, so that its aborts meet requests without a response."""
import itertools
import select
import sys
import time
from collections.abc import Callable

from confluent_kafka import KafkaException, Producer

addresses, name, records = sys.argv[1:]
producer = Producer({"bootstrap.servers": addresses, "transactional.id": name, "compression.type": "lz4",
                     "linger.ms": 0, "log_level": 2, "reconnect.backoff.max.ms": 200,
                     "topic.metadata.refresh.interval.ms": 1000})


def retry(call: Callable[[], None]) -> None:
    while True:
        try:
            return call()
        except KafkaException as failure:
            if not failure.args[0].retriable():
                raise


def write(number: int) -> bool:
    """Returns whether the transaction is to be committed."""
    for record in range(int(records)):
        producer.produce(name, f"{number}.{record}", str(record))
        if name.endswith("impatient") and producer.flush(0.2) > 0:
            print("failed late", flush=True)
            return False
        # The pause gives each record a batch of its own, of which several are in flight.
        time.sleep(0.002)
    return number % 10 != 0


retry(producer.init_transactions)
for transaction in itertools.count(1):
    producer.begin_transaction()
    try:
        if write(transaction):
            print("committing", transaction, flush=True)
            retry(producer.commit_transaction)
            print("committed", transaction, flush=True)
            if select.select([sys.stdin], [], [], 0)[0]:
                break
            continue
    except KafkaException as error:
        # After an abortable error, produce() only reports a wrong state. After a fatal one, the abort fails, too.
        print("failed", error.args[0].name(), flush=True)
    # If a batch in flight fails during the abort, librdkafka queues it again and waits for it without sending it. Only
    # the next call discards that batch.
    retry(lambda: producer.abort_transaction(1))
