"""Orders in JSON Schema. An order references a customer, which references an address."""
import json
from typing import Any

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer

from random_values import RandomValues

STATES = ["NEW", "PAID", "SENT"]


def closed_object(title: str, **properties: Any) -> dict[str, Any]:
    return {"title": title, "type": "object", "properties": properties, "required": list(properties),
            "additionalProperties": False}


def array_of(reference: str) -> dict[str, Any]:
    return {"type": "array", "items": {"$ref": reference}}


ADDRESS = closed_object("Address", street={"type": "string"}, floor={"type": ["null", "integer"]})
CUSTOMER = closed_object("Customer", addresses=array_of("Address.json"))
ITEM = closed_object("Item", price={"type": "number"}, parts=array_of("#/definitions/item"))
ORDER = {"$schema": "http://json-schema.org/draft-07/schema#", "definitions": {"item": ITEM}, **closed_object(
    "Order", number={"type": "integer"}, is_gift={"type": "boolean"}, state={"enum": STATES},
    customer={"$ref": "Customer.json"}, items=array_of("#/definitions/item"),
    placed={"type": "string", "format": "date-time"},
    note={"oneOf": [{"type": "null"}, {"type": "string"}, {"$ref": "#/definitions/item"}]},
    labels={"type": "object", "additionalProperties": {"type": ["string", "integer"]}})}


class JsonOrders:
    topic = "shop-json"

    def evolve(self, additions: int) -> None:
        """Makes the schema of the following orders, which has so many properties more than the first one."""
        self.added = {f"added{number}": {"type": "string"} for number in range(additions)}
        self.schema = {**ORDER, "properties": {**ORDER["properties"], **self.added}}

    def serializer(self, client: SchemaRegistryClient) -> JSONSerializer:
        references: list[SchemaReference] = []
        for schema in (ADDRESS, CUSTOMER):
            name = f"{schema['title']}.json"
            client.register_schema(name, Schema(json.dumps(schema), "JSON", references))
            references = [SchemaReference(name, name, 1)]
        return JSONSerializer(Schema(json.dumps(self.schema), "JSON", references), client)

    def deserializer(self, client: SchemaRegistryClient) -> JSONDeserializer:
        return JSONDeserializer(None, schema_registry_client=client)

    def random_order(self, random: RandomValues) -> dict[str, Any]:
        def address() -> dict[str, Any]:
            return {"street": random.text(), "floor": random.choice((None, random.integer(32)))}

        def item(depth: int = 0) -> dict[str, Any]:
            return {"price": random.double(), "parts": random.list_of(lambda: item(depth + 1)) if depth < 1 else []}
        return {"number": random.integer(64, signed=random.boolean()), "is_gift": random.boolean(),
                "state": random.choice(STATES), "customer": {"addresses": random.list_of(address)},
                "items": random.list_of(item), "placed": random.moment(1).isoformat(),
                "note": random.one_of(lambda: None, random.text, item),
                "labels": random.map_of(lambda: random.choice((random.text(), random.integer(64)))),
                **{name: random.text() for name in self.added}}

    def plain(self, order: dict[str, Any]) -> dict[str, Any]:
        return order
