"""Writes exactly one invoice for each order, with Kafka's transactions (Debian: python3-confluent-kafka)."""
import os
import socket
import sys

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

# Each instance needs a name of its own, which it keeps when it restarts.
name = "invoices-" + (sys.argv[1] if len(sys.argv) > 1 else socket.gethostname())
cluster = {"bootstrap.servers": os.environ.get("BELLWETHER_CLUSTERIP", "127.0.0.1:8001"),
           "reconnect.backoff.max.ms": "200", "topic.metadata.refresh.interval.ms": "5000"}
producer = Producer({**cluster, "transactional.id": name})
# This call fences the previous instance of that name, and aborts the transaction that it left open.
producer.init_transactions()
consumer = Consumer({**cluster, "group.id": "invoices", "group.instance.id": name, "auto.offset.reset": "earliest",
                     "enable.auto.commit": "false", "isolation.level": "read_committed"})
consumer.subscribe(["orders"])

while True:
    order = consumer.poll(1)
    if order is None:
        continue
    if order.error():
        if order.error().fatal():
            raise KafkaException(order.error())
        print(order.error().str(), file=sys.stderr)
        continue
    producer.begin_transaction()
    try:
        producer.produce("invoices", b"invoice for " + order.value(), order.key())
        print("billing", order.value().decode(errors="replace"), flush=True)
        # The invoice and the group's new offset are committed together, or not at all.
        following = TopicPartition("orders", order.partition(), order.offset() + 1)
        producer.send_offsets_to_transaction([following], consumer.consumer_group_metadata())
        producer.commit_transaction()
    except KafkaException as failure:
        # Exiting is always safe, because the next start resumes after the last commit.
        if not failure.args[0].txn_requires_abort():
            raise
        producer.abort_transaction()
        consumer.seek(TopicPartition("orders", order.partition(), order.offset()))
