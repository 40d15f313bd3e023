"""An application with confluent-kafka's three serializers at their defaults. It handles no error, so it exits at the
first one. registry_clients.py starts it with the pinned packages.

    main.py rounds SETTINGS               until its input ends, registers a new version in each format, sends an order
                                          with it, reads that back, and prints `round NUMBER`
    main.py samples SETTINGS SEED COUNT   writes a pickle with a list of samples for each format

SETTINGS is JSON with the configurations `registry` and `kafka`. Without the second one, the orders are not sent.
"""
import itertools
import json
import pickle
import select
import sys
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.serialization import MessageField, SerializationContext

from avro_orders import AvroOrders
from json_orders import JsonOrders
from protobuf_orders import ProtobufOrders
from random_values import RandomValues

FORMATS = (AvroOrders, ProtobufOrders, JsonOrders)


class Topic:
    def __init__(self, settings: dict[str, str], name: str) -> None:
        self.name = name
        self.producer = Producer({**settings, "enable.idempotence": True})
        self.consumer = Consumer({**settings, "group.id": name, "enable.auto.commit": False, "fetch.wait.max.ms": 50})

    def send_and_receive(self, value: bytes) -> bytes:
        self.producer.produce(self.name, value, partition=0)
        assert self.producer.flush(60) == 0, "the order was not acknowledged"
        if not self.consumer.assignment():
            self.consumer.assign([TopicPartition(self.name, 0, OFFSET_BEGINNING)])
        message = self.consumer.poll(60)
        assert message is not None and not message.error(), message and message.error()
        return message.value()


def rounds(settings: dict[str, Any]) -> None:
    writer, reader = (SchemaRegistryClient(settings["registry"]) for _ in range(2))
    formats = [orders() for orders in FORMATS]
    topics = {orders.topic: Topic(settings["kafka"], orders.topic) for orders in formats if "kafka" in settings}
    for number in itertools.count():
        for orders in formats:
            context = SerializationContext(orders.topic, MessageField.VALUE)
            orders.evolve(number)
            order = orders.random_order(RandomValues(number))
            value = orders.serializer(writer)(order, context)
            if topics:
                value = topics[orders.topic].send_and_receive(value)
            # The reader has to fetch the schema. The writer has cached what the registration returned.
            for client in (reader, writer):
                received = orders.deserializer(client)(value, context)
                assert received == order, (received, order)
        print("round", number, flush=True)
        if select.select([sys.stdin], [], [], 0)[0]:
            return


def rejected_prefix(value: bytes, deserialize: Any, context: SerializationContext, random: RandomValues) -> bytes:
    """Returns a beginning of the value that the deserializer rejects. In Protobuf, some beginnings are valid."""
    while True:
        prefix = value[:random.randrange(6, len(value))]
        try:
            deserialize(prefix, context)
        except Exception:
            return prefix


def samples(settings: dict[str, Any], seed: str, count: str) -> None:
    """A sample is a serialized value, what the deserializer returns for it, and a truncated copy of the value."""
    writer, reader = (SchemaRegistryClient(settings["registry"]) for _ in range(2))
    found: dict[str, list[tuple[bytes, Any, bytes]]] = {}
    for orders in (orders() for orders in FORMATS):
        random = RandomValues(int(seed))
        context = SerializationContext(orders.topic, MessageField.VALUE)
        orders.evolve(0)
        serialize, deserialize = orders.serializer(writer), orders.deserializer(reader)
        values = [serialize(orders.random_order(random), context) for _ in range(int(count))]
        found[orders.topic] = [(value, orders.plain(deserialize(value, context)),
                                rejected_prefix(value, deserialize, context, random)) for value in values]
    pickle.dump(found, sys.stdout.buffer)


if __name__ == "__main__":
    {"rounds": rounds, "samples": samples}[sys.argv[1]](json.loads(sys.argv[2]), *sys.argv[3:])
