"""Every version that a node offers, against the JSON schemas in Apache Kafka's client."""
import json
import pathlib
import re
import zipfile

import apache_kafka
from case import ClusterTest, with_apache_kafka
from small_kafka import API_VERSIONS, EMPTY, METADATA, PRODUCE, Call, Connection, Field, batch, request

# Kafka 4 has dropped the oldest versions, and with them some fields.
RELEASES = (apache_kafka.VERSION, apache_kafka.VERSION_3)
NAME = "orders"
# With these values the responses have elements in their arrays. Every other string is NAME.
VALUES = {"Acks": -1, "Records": batch([b"a"]), "SessionTimeoutMs": 10_000, "RebalanceTimeoutMs": 100,
          "ResourceType": 2, "ConfigurationKeys": ["retention.ms"], "IncludeSynonyms": True, "ReplicaId": -1,
          "PartitionMaxBytes": 1000, "TransactionTimeoutMs": 10_000, "MemberEpoch": 0, "ServerAssignor": "range"}


def versions_in(text):
    first, _, last = text.replace("+", "-99").partition("-")
    return range(0) if text == "none" else range(int(first), int(last or first) + 1)


def load_schemas():
    """Returns the schemas by type, API key and version."""
    schemas = {}
    for release in RELEASES:
        jars = pathlib.Path(apache_kafka.class_path([f"org.apache.kafka:kafka-clients:{release}"])).parent
        with zipfile.ZipFile(jars / f"kafka-clients-{release}.jar") as jar:
            for name in filter(re.compile(r"common/message/\w+(Request|Response)\.json").fullmatch, jar.namelist()):
                schema = json.loads(re.sub(r"(?m)^\s*//.*", "", jar.read(name).decode()))
                for version in versions_in(schema["validVersions"]):
                    schemas.setdefault((schema["type"], schema["apiKey"], version), schema)
    return schemas


class Message:
    def __init__(self, schema, version, values):
        self.version, self.values = version, values
        self.structs = {struct["name"]: struct["fields"] for struct in schema.get("commonStructs", [])}
        self.nullable = set()
        self.fields = self.convert(schema["fields"], "")

    def convert(self, fields, path):
        """The default of each array has one element, so that a request has every nested field."""
        converted = []
        for field in (field for field in fields if "tag" not in field):
            name, is_array = field["name"], field["type"].startswith("[]")
            kind = field["type"].removeprefix("[]").replace("records", "bytes")
            if inner := field.get("fields", self.structs.get(kind)):
                kind, value = self.convert(inner, f"{path}/{name}"), {}
            elif kind.startswith("int") and not is_array:
                value = int(str(field.get("default", 0)), 0)
            else:
                value = NAME if kind == "string" else EMPTY.get(kind, 0)
            if is_nullable := self.version in versions_in(field.get("nullableVersions", "none")):
                self.nullable.add(f"{path}/{name}")
            converted.append(Field(name, kind, is_array, versions_in(field["versions"]),
                                   self.values.get(name, [value] if is_array else value),
                                   is_optional_struct=bool(inner) and is_nullable and not is_array))
        return converted


def leaves_of(value, path=""):
    if isinstance(value, dict):
        return [leaf for name, inner in value.items() for leaf in leaves_of(inner, f"{path}/{name}")]
    return [leaf for inner in value for leaf in leaves_of(inner, path)] if isinstance(value, list) else [(path, value)]


@with_apache_kafka
class KafkaSchemas(ClusterTest):
    def test_every_offered_version_is_read_and_written_as_kafka_defines_it(self):
        schemas = load_schemas()
        self.node = self.cluster.add_node()
        self.cluster.wait_until_serving()
        with Connection(self.node.port) as kafka:
            offered = [(call["key"], version) for call in kafka.ask(API_VERSIONS, 0)["calls"]
                       for version in range(call["first"], call["last"] + 1)]
            self.assertGreater(len(offered), 180)
            for key, version in offered:
                # DeleteTopics deletes the topic each time.
                [topic] = kafka.ask(METADATA, 12, topics=[{"name": NAME}], may_make=True)["topics"]
                values = VALUES | {"TopicId": topic["id"]} | ({"TransactionalId": None} if key == PRODUCE.key else {})
                with self.subTest(f"{schemas['request', key, version]['name']} {version}"):
                    self.check(schemas["request", key, version], schemas["response", key, version], version, values)

    def check(self, request_schema, response_schema, version, values):
        expected = Message(response_schema, version, {})
        call = Call(request_schema["apiKey"], min(versions_in(request_schema["flexibleVersions"]), default=99),
                    Message(request_schema, version, values).fields, expected.fields)
        with Connection(self.node.port) as kafka:
            leaves = leaves_of(kafka.ask(call, version))
        self.assertLessEqual({path for path, value in leaves if value is None}, expected.nullable)
        for path, value in leaves:
            if re.search(r"/(Topics|Responses|Groups)/(Name|Topic|TopicName|GroupId)$", path) and value:
                self.assertEqual(NAME, value, path)
        # A node ignores what follows the fields that it knows. So it has read all if it misses the last byte.
        with Connection(self.node.port) as kafka:
            kafka.send_frame(request(call, version)[:-1])
            self.assertIsNone(kafka.receive_frame())
