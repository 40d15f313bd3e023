"""librdkafka as a member for client_drivers.py, which describes the arguments."""
import os
import select
import sys
from collections.abc import Callable

from confluent_kafka import Consumer, Producer, TopicPartition


def printer(verb: str) -> Callable[[Consumer, list[TopicPartition]], None]:
    return lambda _, partitions: print(verb, *(one.partition for one in partitions), flush=True)


def login_by_jwt() -> dict[str, str]:
    if not (url := os.environ.get("TOKEN_URL")):
        return {}
    return {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER",
            "sasl.oauthbearer.method": "oidc", "sasl.oauthbearer.token.endpoint.url": url,
            "sasl.oauthbearer.client.id": "app", "sasl.oauthbearer.client.secret": "any"}


def main(addresses: str, group: str, name: str, protocol: str, authority: str = "", token: str = "") -> None:
    common = {"bootstrap.servers": addresses, "client.id": group}
    if token:
        common |= {"security.protocol": "SASL_SSL", "ssl.ca.location": authority, "sasl.mechanism": "PLAIN",
                   "sasl.username": "any", "sasl.password": token}
    common |= login_by_jwt()
    copies = group == "copiers"
    if group != "readers":
        producer = Producer({**common, "enable.idempotence": True, "transactional.id": name if copies else None})
    if copies:
        producer.init_transactions()
    consumer = Consumer({**common, "group.id": group, "group.protocol": protocol, "auto.offset.reset": "earliest",
                         "enable.auto.commit": not copies, "group.instance.id": name if "static" in name else None})
    try:
        consumer.subscribe(["^orders.*"], on_assign=printer("got"), on_revoke=printer("gave"))
        while not select.select([sys.stdin], [], [], 0)[0]:
            order = consumer.poll(0.1)
            if order is None or order.error():
                continue
            print("handled", order.value().decode(), flush=True)
            if group == "forwarders":
                producer.produce("forwarded", f"{name} ".encode() + order.value())
            if copies:
                producer.begin_transaction()
                producer.produce("copies", order.value())
                offsets = [TopicPartition(order.topic(), order.partition(), order.offset() + 1)]
                producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
                producer.commit_transaction()
        if group == "forwarders":
            producer.flush()
    finally:
        consumer.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
