"""One of Debian's Kafka clients, which logs in by OAUTHBEARER and reads `orders` in a group named as the client.

    kafka_login_program.py librdkafka|kafka-python ADDRESSES AUTHORITY TOKEN_URL

It runs under /usr/bin/python3 until its input is closed, and prints as kafka_programs.py expects. librdkafka also
copies all orders to `copies` in a single transaction, which it commits at the end.
"""
import itertools
import json
import select
import sys
import time
import urllib.request
from typing import Any


def say(*words: object) -> None:
    print(*words, flush=True)


def is_running() -> bool:
    return not select.select([sys.stdin], [], [], 0)[0]


def fetch_jwt(url: str) -> tuple[str, float]:
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=60) as response:
        fields = json.load(response)
    return fields["access_token"], time.time() + fields["expires_in"]


def copy_by_librdkafka(addresses: str, authority: str, url: str) -> None:
    import confluent_kafka
    common = {"bootstrap.servers": addresses, "security.protocol": "SASL_SSL", "ssl.ca.location": authority,
              "sasl.mechanism": "OAUTHBEARER", "oauth_cb": lambda _: fetch_jwt(url), "reconnect.backoff.max.ms": 200}
    producer = confluent_kafka.Producer({**common, "transactional.id": "copier", "transaction.timeout.ms": 600_000})
    consumer = confluent_kafka.Consumer({**common, "group.id": "librdkafka", "auto.offset.reset": "earliest",
                                         "enable.auto.commit": False, "heartbeat.interval.ms": 200})

    def retry(call: Any, *arguments: object) -> None:
        """Only poll() runs oauth_cb, so no other call may block for long."""
        while True:
            producer.poll(0)
            if consumer.assignment():
                consumer.poll(0)
            try:
                return call(*arguments, 0.5)
            except confluent_kafka.KafkaException as error:
                if not error.args[0].retriable():
                    raise

    def report(error: Any, copy: Any) -> None:
        say("failed" if error else "handled", copy.value().decode())

    retry(producer.init_transactions)
    producer.begin_transaction()
    consumer.subscribe(["orders"], on_assign=lambda *_: say("got", 0), on_revoke=lambda *_: say("gave", 0))
    while is_running():
        producer.poll(0)
        order = consumer.poll(0.05)
        if order is not None and not order.error():
            producer.produce("copies", order.value(), on_delivery=report)
    retry(producer.send_offsets_to_transaction, consumer.position(consumer.assignment()),
          consumer.consumer_group_metadata())
    retry(producer.commit_transaction)
    consumer.close()


def consume_by_kafka_python(addresses: str, authority: str, url: str) -> None:
    import kafka

    class Provider:
        def token(self) -> str:
            return fetch_jwt(url)[0]

    class Listener(kafka.ConsumerRebalanceListener):
        def on_partitions_assigned(self, partitions: Any) -> None:
            say("got", *(one.partition for one in partitions))

        def on_partitions_revoked(self, partitions: Any) -> None:
            say("gave", *(one.partition for one in partitions))

    consumer = kafka.KafkaConsumer(bootstrap_servers=addresses, security_protocol="SASL_SSL", ssl_cafile=authority,
                                   sasl_mechanism="OAUTHBEARER", sasl_oauth_token_provider=Provider(),
                                   group_id="kafka-python", auto_offset_reset="earliest", heartbeat_interval_ms=200)
    consumer.subscribe(["orders"], listener=Listener())
    while is_running():
        for order in itertools.chain(*consumer.poll(50).values()):
            say("handled", order.value.decode())
    consumer.close()


if __name__ == "__main__":
    {"librdkafka": copy_by_librdkafka, "kafka-python": consume_by_kafka_python}[sys.argv[1]](*sys.argv[2:])
