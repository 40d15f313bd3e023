"""librdkafka as a member for consumer_protocol.py, which describes the arguments."""
import select
import sys
from collections.abc import Callable

from confluent_kafka import Consumer, Producer, TopicPartition


def printer(verb: str) -> Callable[[Consumer, list[TopicPartition]], None]:
    return lambda _, partitions: print(verb, *(one.partition for one in partitions), flush=True)


def main(addresses: str, group: str, name: str, authority: str = "", token: str = "") -> None:
    common = {"bootstrap.servers": addresses, "reconnect.backoff.max.ms": 200}
    if token:
        common |= {"security.protocol": "SASL_SSL", "ssl.ca.location": authority, "sasl.mechanism": "PLAIN",
                   "sasl.username": "any", "sasl.password": token}
    copies = group == "copiers"
    if copies:
        producer = Producer({**common, "transactional.id": name})
        producer.init_transactions()
    consumer = Consumer({**common, "group.id": group, "group.protocol": "consumer", "auto.offset.reset": "earliest",
                         "enable.auto.commit": not copies, "group.instance.id": name if "static" in name else None})
    try:
        consumer.subscribe(["^orders"], on_assign=printer("got"), on_revoke=printer("gave"))
        while not select.select([sys.stdin], [], [], 0)[0]:
            order = consumer.poll(0.1)
            if order is None or order.error():
                continue
            print("handled", order.value().decode(), flush=True)
            if copies:
                producer.begin_transaction()
                producer.produce("copies", order.value())
                producer.send_offsets_to_transaction([TopicPartition("orders", order.partition(), order.offset() + 1)],
                                                     consumer.consumer_group_metadata())
                producer.commit_transaction()
    finally:
        consumer.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
