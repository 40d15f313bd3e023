"""Orders in Avro. An order references a customer, which references an address."""
import json
import uuid
from typing import Any

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer

from random_values import RandomValues

STATES = ["NEW", "PAID", "SENT"]


def record(name: str, **types: Any) -> dict[str, Any]:
    return {"type": "record", "name": name, "namespace": "shop",
            "fields": [{"name": field, "type": of_field} for field, of_field in types.items()]}


def logical(base: str, logical_type: str, **attributes: Any) -> dict[str, Any]:
    return {"type": base, "logicalType": logical_type, **attributes}


ADDRESS = record("Address", street="string", floor=["null", "int"])
CUSTOMER = record("Customer", id=logical("string", "uuid"), addresses={"type": "array", "items": "shop.Address"})
ITEM = record("Item", weight="float", price=logical("bytes", "decimal", precision=25, scale=4),
              parts={"type": "array", "items": "Item"})
ORDER = record(
    "Order", number="long", is_gift="boolean", discount="double", signature="bytes", customer="shop.Customer",
    state={"type": "enum", "name": "State", "symbols": STATES}, code={"type": "fixed", "name": "Code", "size": 4},
    total=logical("fixed", "decimal", name="Total", size=9, precision=20, scale=2), item=ITEM,
    placed=logical("long", "timestamp-millis"), sent=["null", logical("long", "timestamp-micros")],
    due=logical("int", "date"), opens=logical("long", "time-micros"),
    note=["null", "string", "long", {"type": "array", "items": "double"}, "Item"],
    labels={"type": "map", "values": ["null", "string", {"type": "map", "values": "int"}]})


class AvroOrders:
    topic = "shop-avro"

    def evolve(self, additions: int) -> None:
        """Makes the schema of the following orders, which has so many fields more than the first one."""
        self.added = [f"added{number}" for number in range(additions)]
        fields = [{"name": name, "type": "string", "default": ""} for name in self.added]
        self.schema = {**ORDER, "fields": ORDER["fields"] + fields}

    def serializer(self, client: SchemaRegistryClient) -> AvroSerializer:
        references: list[SchemaReference] = []
        for schema in (ADDRESS, CUSTOMER):
            name = f"shop.{schema['name']}"
            client.register_schema(name, Schema(json.dumps(schema), "AVRO", references))
            references = [SchemaReference(name, name, 1)]
        return AvroSerializer(client, Schema(json.dumps(self.schema), "AVRO", references))

    def deserializer(self, client: SchemaRegistryClient) -> AvroDeserializer:
        return AvroDeserializer(client)

    def random_order(self, random: RandomValues) -> dict[str, Any]:
        def address() -> dict[str, Any]:
            return {"street": random.text(), "floor": random.choice((None, random.integer(32)))}

        def item(depth: int = 0) -> dict[str, Any]:
            parts = random.list_of(lambda: item(depth + 1)) if depth < 2 else []
            return {"weight": random.single(), "price": random.decimal(25, 4), "parts": parts}

        def label() -> Any:
            return random.one_of(lambda: None, random.text, lambda: random.map_of(lambda: random.integer(32)))
        return {"number": random.integer(64), "is_gift": random.boolean(), "discount": random.double(),
                "signature": random.blob(), "state": random.choice(STATES), "code": random.randbytes(4),
                "customer": {"id": uuid.UUID(int=random.getrandbits(128)), "addresses": random.list_of(address)},
                "total": random.decimal(20, 2), "item": item(), "placed": random.moment(1000),
                "sent": random.choice((None, random.moment(1))), "due": random.moment(1).date(),
                "opens": random.moment(1).time(), "labels": random.map_of(label),
                "note": random.one_of(lambda: None, random.text, lambda: random.integer(64),
                                      lambda: random.list_of(random.double), item),
                **{name: random.text() for name in self.added}}

    def plain(self, order: dict[str, Any]) -> dict[str, Any]:
        return order
