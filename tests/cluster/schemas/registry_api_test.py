"""The registry's calls over HTTP. With REGISTRY_URL the tests run against that registry instead of a node of ours, to
show that they expect what Confluent's does. They touch only subjects with a random prefix, and no global setting."""
import json
import os
import unittest
import urllib.parse
import uuid

from case import programs
from harness.cluster import Cluster
from registry_calls import CONTENT_TYPE, Registry, record, schema_request

NUMBER = {"name": "number", "type": "long"}
NOTE = {"name": "note", "type": "string", "default": ""}
CUSTOMER = {"name": "customer", "type": "string"}


class RegistryApi(unittest.TestCase):
    shared = True
    cluster: Cluster | None = None

    @classmethod
    def setUpClass(cls) -> None:
        if "REGISTRY_URL" in os.environ:
            cls.registry = Registry(os.environ["REGISTRY_URL"])
            return
        cls.cluster = Cluster(programs())
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.start(1)
        cls.registry = Registry.at(cls.cluster.wait_until_serving())

    def setUp(self) -> None:
        self.name = f"t{uuid.uuid4().hex}"
        self.subject = f"{self.name}-value"
        self.path = f"/subjects/{self.subject}"

    def tearDown(self) -> None:
        self.assertEqual([], self.cluster.faults() if self.cluster else [])

    def test_a_schema_is_found_by_id_by_version_and_by_its_text(self) -> None:
        registry, schemas = self.registry, [record(self.name, NUMBER), record(self.name, NUMBER, NOTE)]
        ids = [registry.register(self.subject, schema) for schema in schemas]
        self.assertEqual(ids[0], registry.register(self.subject, json.dumps(schemas[0], indent=2)))
        self.assertEqual([1, 2], registry.get(f"{self.path}/versions"))
        for version, schema_id, schema in zip((1, "latest"), ids, schemas):
            found = registry.get(f"{self.path}/versions/{version}")
            self.assertEqual((self.subject, schema_id), (found["subject"], found["id"]))
            self.assertEqual(schema, json.loads(found["schema"]))
            self.assertEqual(found["schema"], registry.get(f"/schemas/ids/{schema_id}")["schema"])
            self.assertEqual(schema, registry.get(f"{self.path}/versions/{version}/schema"))
            self.assertEqual(found["version"], registry.call("POST", self.path, schema_request(schema))["version"])
        self.assertEqual([{"subject": self.subject, "version": 2}], registry.get(f"/schemas/ids/{ids[1]}/versions"))
        self.assertEqual(CONTENT_TYPE, registry.send("GET", f"/schemas/ids/{ids[0]}").content_type)

    def test_one_schema_has_one_id_in_all_subjects(self) -> None:
        subjects = [f"{self.name}/shop/order.proto", self.subject]
        text = f'syntax = "proto3"; package {self.name}; message Order {{ int64 number = 1; }}'
        [schema_id] = {self.registry.register(subject, text, "PROTOBUF") for subject in subjects}
        self.assertCountEqual(subjects, self.registry.get(f"/schemas/ids/{schema_id}/subjects"))
        self.assertCountEqual(subjects, self.registry.get(f"/subjects?subjectPrefix={self.name}"))
        self.assertEqual([1], self.registry.get(f"/subjects/{urllib.parse.quote(subjects[0], safe='')}/versions/"))

    def test_the_level_decides_which_change_is_refused(self) -> None:
        registry, config = self.registry, f"/config/{self.subject}"
        registry.register(self.subject, record(self.name, NUMBER))
        changed = schema_request(record(self.name, NUMBER, CUSTOMER))
        self.assertEqual(40408, registry.error_code("GET", config))
        self.assertEqual("BACKWARD", registry.call("PUT", config, {"compatibility": "BACKWARD"})["compatibility"])
        verdict = registry.call("POST", f"/compatibility{self.path}/versions/latest?verbose=true", changed)
        self.assertFalse(verdict["is_compatible"])
        self.assertIn("customer", " ".join(verdict["messages"]))
        self.assertEqual(409, registry.send("POST", f"{self.path}/versions", changed).status)
        registry.call("PUT", config, {"compatibility": "FORWARD"})
        self.assertEqual("FORWARD", registry.get(config)["compatibilityLevel"])
        registry.call("POST", f"{self.path}/versions", changed)
        self.assertEqual(42203, registry.error_code("PUT", config, {"compatibility": "SIDEWAYS"}))

    def test_a_deletion_has_two_steps_and_a_reference_blocks_it(self) -> None:
        registry, part = self.registry, f"{self.name}Part"
        registry.register(part, record(part, NUMBER))
        whole = record(self.name, {"name": "part", "type": part})
        schema_id = registry.register(self.subject, whole, references=[(part, part, 1)])
        self.assertEqual([schema_id], registry.get(f"/subjects/{part}/versions/1/referencedby"))
        self.assertEqual(42206, registry.error_code("DELETE", f"/subjects/{part}"))
        self.assertEqual(40405, registry.error_code("DELETE", f"{self.path}?permanent=true"))
        self.assertEqual([1], registry.call("DELETE", self.path))
        self.assertEqual(40401, registry.error_code("GET", f"{self.path}/versions"))
        self.assertEqual([1], registry.get(f"{self.path}/versions?deleted=true"))
        self.assertEqual(whole, json.loads(registry.get(f"/schemas/ids/{schema_id}")["schema"]))
        self.assertEqual([1], registry.call("DELETE", f"{self.path}?permanent=true"))
        self.assertEqual(40403, registry.error_code("GET", f"/schemas/ids/{schema_id}"))
        self.assertEqual([1], registry.call("DELETE", f"/subjects/{part}"))

    def test_a_read_only_subject_accepts_only_what_it_has(self) -> None:
        schema_id = self.registry.register(self.subject, record(self.name, NUMBER))
        self.assertEqual({"mode": "READONLY"}, self.registry.call("PUT", f"/mode/{self.subject}", {"mode": "READONLY"}))
        self.assertEqual(schema_id, self.registry.register(self.subject, record(self.name, NUMBER)))
        changed = schema_request(record(self.name, NUMBER, NOTE))
        self.assertEqual(42205, self.registry.error_code("POST", f"{self.path}/versions", changed))

    def test_an_invalid_schema_is_refused_and_leaves_no_subject(self) -> None:
        for schema_type, text in (("AVRO", '{"type": "lung"}'), ("AVRO", "{"), ("JSON", '{"required": 1}'),
                                  ("PROTOBUF", 'syntax = "proto3"; message Order { int64 number = ; }')):
            with self.subTest(text):
                request = schema_request(text, schema_type)
                self.assertEqual(42201, self.registry.error_code("POST", f"{self.path}/versions", request))
        self.assertEqual(40401, self.registry.error_code("GET", f"{self.path}/versions?deleted=true"))
