"""bellwetherctl import --registry and export --registry (SR15). The other registry is a second cluster with chosen ids,
a mock where it needs something that Bellwether does not have, or Apicurio."""
import json
import os
import shutil
import signal
import subprocess
import unittest
from collections.abc import Callable
from typing import Any
from unittest import mock

import apicurio
from case import ClusterTest, programs, thorough
from closed import Access
from harness import processes
from harness.cluster import Cluster
from harness.curl import curl
from interceptor import Interceptor
from mock_registry import CREDENTIALS, MockRegistry
from payments import PAYMENT, payment, produce
from registry_calls import Registry, record, schema_request
from registry_clients import python_with_serializers
from tail_decode_test import on_terminal

ADDRESS = record("Address", {"name": "city", "type": "string"})
ORDER = record("Order", {"name": "to", "type": "Address"})
LATER_ORDER = record("Order", {"name": "to", "type": "Address"}, {"name": "n", "type": "int", "default": 0})
USES_ADDRESS = [("Address", "zone/address", 1)]
EVERYTHING = "copied 9 versions, 3 soft deletions and 2 compatibility levels; 0 versions were there already\n"
NOTHING = "copied 0 versions, 0 soft deletions and 0 compatibility levels; 9 versions were there already\n"
CONSUMER = """
import sys
from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext
consumer = Consumer({"bootstrap.servers": sys.argv[1], "group.id": "moved"})
consumer.assign([TopicPartition("payments", 0, 0)])
deserialize = AvroDeserializer(SchemaRegistryClient({"url": f"http://{sys.argv[1]}"}))
for message in consumer.consume(2, 30):
    print(*deserialize(message.value(), SerializationContext("payments", MessageField.VALUE)).values())
"""


def put_version(registry: Registry, subject: str, version: int, schema_id: int, *schema: Any) -> None:
    quoted = subject.replace("/", "%2F")
    registry.call("PUT", f"/mode/{quoted}?force=true", {"mode": "IMPORT"})
    request = {**schema_request(*schema), "id": schema_id, "version": version}
    registry.call("POST", f"/subjects/{quoted}/versions", request)
    registry.call("DELETE", f"/mode/{quoted}")


def fill(registry: Registry) -> None:
    """The referenced subjects sort after those that reference them."""
    put_version(registry, "zone/address", 1, 1, ADDRESS)
    put_version(registry, "orders-value", 1, 2, ORDER, "AVRO", USES_ADDRESS)
    put_version(registry, "orders-value", 3, 3, LATER_ORDER, "AVRO", USES_ADDRESS)
    put_version(registry, "returns-value", 1, 3, LATER_ORDER, "AVRO", USES_ADDRESS)
    put_version(registry, "z.proto", 1, 4, 'syntax = "proto3"; message Z { map<string, int32> m = 1; }', "PROTOBUF")
    put_version(registry, "gone-value", 1, 5, 'syntax = "proto3"; import "z.proto"; message G { Z z = 1; }', "PROTOBUF",
                [("z.proto", "z.proto", 1)])
    put_version(registry, "clicks-value", 1, 6, {"type": "object", "title": "é"}, "JSON")
    put_version(registry, "legacy-value", 1, 7, record("Old", namespace="no-new-version.may.have.this"))
    put_version(registry, "payments-value", 1, 8, PAYMENT)
    for path in ("orders-value/versions/1", "gone-value", "z.proto"):
        registry.call("DELETE", f"/subjects/{path}")
    registry.call("PUT", "/config", {"compatibility": "FULL"})
    registry.call("PUT", "/config/orders-value", {"compatibility": "NONE"})


def contents_of(registry: Registry) -> Any:
    settings = [(subject, registry.send("GET", f"/{kind}/{subject.replace('/', '%2F')}"))
                for subject in registry.get("/subjects?deleted=true") for kind in ("config", "mode")]
    return registry.get("/schemas"), registry.get("/schemas?deleted=true"), registry.get("/config"), settings


def mock_version(subject: str, version: int, schema_id: int, schema: Any, **more: Any) -> dict[str, Any]:
    return {"subject": subject, "version": version, "id": schema_id, "schema": json.dumps(schema, indent=1), **more}


class SchemaCopy(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        [self.node] = self.cluster.start(1)
        self.registry = Registry.at(self.node)

    def start_other(self) -> tuple[Registry, str]:
        other = Cluster(programs())
        self.addCleanup(other.close)
        [node] = other.start(1)
        return Registry.at(node), f"http://{node.address}"

    def copy(self, url: str, *flags: str, command: str = "import", status: int = 0) -> tuple[str, str]:
        done = self.cluster.ctl(command, "--registry", url, *flags)
        self.assertEqual(status, done.returncode, done.stderr)
        return done.stdout.decode(), done.stderr.decode()

    def revision(self) -> int:
        return int(curl(self.node, "/v3/kv/range", "-d", '{"key":"YQ=="}').json()["header"]["revision"])

    def test_other_subjects_keep_their_level_in_both_directions(self) -> None:
        other, url = self.start_other()
        other.call("PUT", "/config", {"compatibility": "NONE"})
        other.register("theirs-value", '"long"')
        self.registry.register("own-value", ADDRESS)
        self.assertIn("The copied subjects get the level NONE in their own configs", self.copy(url)[1])
        self.assertEqual(409, self.registry.error_code("POST", "/subjects/own-value/versions", schema_request('"int"')))
        self.assertEqual({"compatibilityLevel": "NONE"}, self.registry.get("/config/theirs-value"))
        other.register("later-value", '"long"')
        self.copy(url, command="export")
        other.register("later-value", '"string"')
        self.assertEqual({"compatibilityLevel": "BACKWARD"}, other.get("/config/own-value"))

    def test_fails_for_a_version_that_the_cluster_cannot_parse(self) -> None:
        source, url = self.start_other()
        put_version(source, "legacy-value", 1, 7, "no parser accepts this")
        self.cluster.ctl("import", "--registry", url)
        self.assertEqual(contents_of(source), contents_of(self.registry))
        status, said = self.disturb_import(url, lambda _: (200, {"id": 7, "parseError": "not JSON"}))
        self.assertEqual(1, status)
        self.assertIn("legacy-value version 1 is stored with its id, but Bellwether cannot parse it: not JSON", said)

    def test_import_copies_everything_once_and_later_only_what_is_new(self) -> None:
        source, url = self.start_other()
        fill(source)
        empty = self.revision()
        self.assertEqual((EVERYTHING.replace("copied", "would copy"), ""), self.copy(url, "--dry-run"))
        self.assertEqual(empty, self.revision())
        self.assertEqual((EVERYTHING, ""), self.copy(url))
        self.assertEqual(contents_of(source), contents_of(self.registry))
        filled = self.revision()
        self.assertLess(empty, filled)
        self.assertEqual((NOTHING, ""), self.copy(url))
        self.assertEqual(filled, self.revision())

        put_version(source, "orders-value", 4, 2, ORDER, "AVRO", USES_ADDRESS)
        source.call("DELETE", "/subjects/clicks-value")
        self.registry.call("PUT", "/mode", {"mode": "READONLY"})
        self.registry.call("PUT", "/mode/orders-value", {"mode": "READONLY"})
        self.assertEqual({"versions": 1, "deletions": 1, "levels": 0, "unchanged": 9, "problems": []},
                         json.loads(self.copy(url, "--json")[0]))
        self.assertEqual({"mode": "READONLY"}, self.registry.call("DELETE", "/mode/orders-value"))
        self.assertEqual(contents_of(source), contents_of(self.registry))

    def test_a_consumer_reads_old_messages_by_their_old_ids(self) -> None:
        source, url = self.start_other()
        put_version(source, "payments-value", 1, 21, {**PAYMENT, "doc": "the first"})
        put_version(source, "payments-value", 2, 22, PAYMENT)
        source.call("DELETE", "/subjects/payments-value/versions/1")
        self.copy(url)
        self.check_old_payments(21, 22)

    @thorough("it downloads Apicurio, and Java is slow to start")
    @unittest.skipUnless(shutil.which("java") and shutil.which("mvn"), "Java or Maven is not installed")
    def test_imports_from_apicurio(self) -> None:
        with apicurio.running() as url:
            source = Registry(url)
            ids = [source.register("payments-value", schema) for schema in ({**PAYMENT, "doc": "the first"}, PAYMENT)]
            source.register("zone-value", ADDRESS)
            source.register("orders-value", ORDER, "AVRO", [("Address", "zone-value", 1)])
            source.register("clicks-value", {"$schema": "http://json-schema.org/draft-07/schema#"}, "JSON")
            source.register("pings-value", 'syntax = "proto3"; message Ping { int32 n = 1; }', "PROTOBUF")
            source.call("PUT", "/config/orders-value", {"compatibility": "FULL"})
            out, said = self.copy(url)
            self.assertEqual((True, ""), (out.startswith("copied 6 versions"), said), out)
            before = self.revision()
            self.assertEqual((NOTHING.replace("9", "6"), ""), self.copy(url))
            self.assertEqual(before, self.revision())
            for copied in self.registry.get("/schemas"):
                original = source.get(f"/subjects/{copied['subject']}/versions/{copied['version']}")
                self.assertEqual(original["id"], copied["id"])
            # This release of Apicurio has no modes, so it cannot be a destination.
            self.registry.register("zz-value", '"int"')
            self.assertIn("PUT /mode/zz-value with 404", self.copy(url, command="export", status=1)[1])
            self.registry.call("DELETE", "/subjects/zz-value")
        self.assertEqual([("clicks-value", "JSON", 0), ("orders-value", "AVRO", 1), ("payments-value", "AVRO", 0),
                          ("pings-value", "PROTOBUF", 0), ("zone-value", "AVRO", 0)],
                         [(each["subject"], each["schemaType"], len(each.get("references", ())))
                          for each in self.registry.get("/schemas?latestOnly=true")])
        self.assertEqual("FULL", self.registry.get("/config/orders-value")["compatibilityLevel"])
        self.check_old_payments(*ids)

    def check_old_payments(self, first_id: int, second_id: int) -> None:
        produce(self.node, "payments", (None, payment(first_id, "old", 1)), (None, payment(second_id, "new", 2)))
        done = subprocess.run([*python_with_serializers(), "-c", CONSUMER, self.node.address], capture_output=True,
                              text=True, timeout=90)
        self.assertEqual("1 12345678901234567890123.50 old\n2 12345678901234567890123.50 new\n", done.stdout,
                         done.stderr)
        self.assertEqual(second_id, self.registry.register("payments-value", PAYMENT))

    def test_export_copies_everything_to_another_registry(self) -> None:
        destination, url = self.start_other()
        fill(self.registry)
        before = self.revision()
        self.assertEqual((EVERYTHING, ""), self.copy(url, command="export"))
        self.assertEqual((NOTHING, ""), self.copy(url, command="export"))
        self.assertEqual(before, self.revision())
        self.registry.register("native-value", '"long"')
        self.copy(url, command="export")
        self.assertEqual(contents_of(self.registry), contents_of(destination))

    def test_names_each_conflict_and_copies_the_rest(self) -> None:
        source, url = self.start_other()
        fill(source)
        put_version(self.registry, "zone/address", 1, 1, record("Address", {"name": "street", "type": "string"}))
        put_version(self.registry, "other-value", 1, 6, '"int"')
        own_id = self.registry.register("payments-value", '"long"')
        out, said = self.copy(url, status=1)
        self.assertIn("copied 3 versions", out)
        warning, problems = said.split("\n", 1)
        self.assertIn("warning: the destination has other subjects, so its global config stays", warning)
        self.assertCountEqual([
            "clicks-value version 1 is not copied: the destination uses its id 6 for another schema, in other-value "
            "version 1",
            "zone/address version 1 is not copied: the destination uses its id 1 for another schema, in zone/address "
            "version 1",
            f"payments-value version 1 is not copied: its id is 8, but the destination has this version with the id "
            f"{own_id}",
            *(f"{version} is not copied: it references zone/address version 1, which is not copied"
              for version in ("orders-value version 1", "orders-value version 3", "returns-value version 1")),
        ], problems.replace("bellwetherctl: ", "").splitlines())
        before = self.revision()
        self.assertEqual(said, self.copy(url, status=1)[1])
        self.assertEqual(before, self.revision())

    def test_pages_drops_metadata_and_names_rule_sets_and_contexts(self) -> None:
        rules = {"domainRules": [{"name": "encrypt", "type": "ENCRYPT"}]}
        versions = [mock_version("a-value", 1, 1, ADDRESS, metadata={"properties": {"owner": "ann"}}),
                    mock_version("a-value", 2, 2, ADDRESS, metadata={"properties": {"owner": "bob"}}),
                    mock_version("a-value", 3, 3, "int", metadata=None, ruleSet={"domainRules": []}, deleted=True),
                    mock_version("b-value", 1, 4, ORDER,
                                 references=[{"name": "Address", "subject": "a-value", "version": -1}]),
                    mock_version("cards-value", 1, 5, "string", ruleSet=rules),
                    mock_version(":.staging:a-value", 1, 1, "long"),
                    mock_version("bad\x1b[2J", 1, 6, "long")]
        configs = {"": {"compatibilityLevel": "BACKWARD", "validateFields": False},
                   "a-value": {"compatibilityLevel": "NONE", "normalize": True, "compatibilityGroup": "major"},
                   "b-value": {"defaultRuleSet": rules}}
        with MockRegistry(versions, configs, (".", ".hidden", ".staging")) as source:
            self.assertIn("REGISTRY_AUTH", self.copy(source.url, status=1)[1])
            with mock.patch.dict(os.environ, REGISTRY_AUTH=CREDENTIALS):
                out, said = self.copy(source.url, status=1)
                before = self.revision()
                self.assertEqual(said, self.copy(source.url, status=1)[1])
        self.assertEqual(before, self.revision())
        self.assertIn("copied 4 versions, 1 soft deletion and 1 compatibility level; 0 versions were there", out)
        expected = ["warning: the metadata of a-value version 1 is dropped",
                    "warning: the metadata of a-value version 2",
                    "warning: the config of a-value is copied without compatibilityGroup", "the context .hidden is not",
                    "the context .staging is not", "the rule set in the config of b-value is not copied",
                    "cards-value version 1 is not copied: it has a rule set", "bad\\x1B[2J version 1 is not copied"]
        self.assertEqual(len(expected), len(said.splitlines()), said)
        for start, line in zip(expected, said.splitlines()):
            self.assertIn(f"bellwetherctl: {start}", line)
        self.assertEqual([("a-value", 1, 1), ("a-value", 2, 2), ("b-value", 1, 4)],
                         [(each["subject"], each["version"], each["id"]) for each in self.registry.get("/schemas")])
        self.assertEqual({"compatibilityLevel": "NONE", "normalize": True}, self.registry.get("/config/a-value"))

    def test_reads_from_https_only_with_a_trusted_certificate(self) -> None:
        access, other = Access(self.addCleanup), Cluster(programs())
        self.addCleanup(other.close)
        undo: list[Callable[[], object]] = []
        access.use(undo.append)
        try:
            url = f"https://{other.start(1)[0].address}"
        finally:
            undo.pop()()
        schema_id = Registry(url, access.token("writer", "all"), access.authority).register("a-value", ADDRESS)
        with mock.patch.dict(os.environ, REGISTRY_AUTH="any:" + access.token("reader", "read")):
            self.assertIn("SSL_CERT_FILE", self.copy(url, status=1)[1])
            with mock.patch.dict(os.environ, SSL_CERT_FILE=str(access.authority)):
                self.copy(url)
        self.assertEqual(schema_id, self.registry.get("/subjects/a-value/versions/1")["id"])

    def test_needs_the_permissions_to_operate_and_manage(self) -> None:
        fill(self.registry)
        access, secured = Access(self.addCleanup).use(self.addCleanup), Cluster(programs())
        self.addCleanup(secured.close)
        secured.start(1)
        del os.environ["BELLWETHER_SECRET"]
        command = ("import", "--registry", f"http://{self.node.address}", "--token")
        refused = secured.ctl(*command, access.token_file("manager", "manage"))
        self.assertRegex(refused.stderr.decode(),
                         r"\Abellwetherctl: .*PUT /mode/clicks-value with 403: .*operate.*\n\Z")
        done = secured.ctl(*command, access.token_file("operator", "operate", "manage"))
        self.assertEqual(EVERYTHING, done.stdout.decode(), done.stderr)

    def test_shows_its_progress_on_a_terminal(self) -> None:
        source, url = self.start_other()
        fill(source)
        shown = on_terminal(self.cluster.program("bellwetherctl"), "import", "--clusterip", self.node.address,
                            "--registry", url)
        self.assertRegex(shown, rb"(?s)reading schemas: \d+ %.*copying schemas: \d+ %.*\r\x1b\[Kcopied 9 versions")

    def test_refuses_a_wrong_url_without_repeating_its_password(self) -> None:
        address = self.node.address
        for url, status, words in ((address, 2, "does not begin with http://"), ("", 2, "--registry"),
                                   (f"http://ann:hunter2@{address}", 2, "REGISTRY_AUTH"),
                                   (f"http://{address}/elsewhere", 1, "GET /subjects with 404"),
                                   (f"http://127.0.0.1:{processes.free_port()}", 1, "cannot be reached")):
            said = self.copy(url, status=status)[1]
            self.assertIn(words, said)
            self.assertNotIn("hunter2", said)

    def disturb_import(self, url: str, disturb: Callable[[Any], Any], *flags: str) -> tuple[int, str]:
        """Runs an import, and calls `disturb` with its process at each request that registers a version."""
        def rule(request: str) -> tuple[int, Any] | None:
            return disturb(child) if request.startswith("POST ") and request.endswith("/versions") else None
        with Interceptor(self.node, rule) as proxy:
            child = processes.start([self.cluster.program("bellwetherctl"), "import", "--registry", url, "--clusterip",
                                     proxy.address, *flags], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
            self.addCleanup(processes.kill, child)
            said = child.communicate(timeout=60)[1].decode()
        return child.returncode, said

    def test_no_subject_stays_in_import_after_a_signal_or_an_error(self) -> None:
        source, url = self.start_other()
        fill(source)
        full = (507, {"error_code": 50701, "message": "the registry is full"})
        for words, subject, disturb in (
                ("the registry is full", "clicks-value", lambda _: full),
                ("interrupted", "clicks-value", lambda child: child.send_signal(signal.SIGINT)),
                ("interrupted", "z.proto", lambda child: child.send_signal(signal.SIGTERM))):
            status, said = self.disturb_import(url, disturb)
            self.assertEqual(1, status)
            self.assertRegex(said, rf"\Abellwetherctl: .*{words}\. Until then, .* may be run again\n\Z")
            self.assertEqual(40409, self.registry.error_code("GET", f"/mode/{subject}"))

        self.assertEqual(-signal.SIGKILL, self.disturb_import(url, lambda child: child.kill())[0])
        self.assertEqual({"mode": "IMPORT"}, self.registry.get("/mode/gone-value"))
        self.assertIn("gone-value was left in the mode IMPORT; that mode is removed", self.copy(url)[1])
        self.assertEqual(contents_of(source), contents_of(self.registry))

    def test_names_the_subject_that_it_cannot_take_out_of_import(self) -> None:
        source, url = self.start_other()
        fill(source)
        status, said = self.disturb_import(url, lambda _: self.node.kill(), "--timeout", "2")
        self.assertEqual(1, status)
        self.assertIn("clicks-value may still be in the mode IMPORT", said)
        self.node.start()
        self.cluster.wait_until_serving()
        self.copy(url)
        self.assertEqual(contents_of(source), contents_of(self.registry))

    def test_finishes_although_its_member_the_leader_is_killed(self) -> None:
        source, url = self.start_other()
        fill(source)
        survivor = self.cluster.start(2)[-1]
        self.move_leader(self.node)
        self.assertEqual((0, ""), self.disturb_import(url, lambda _: self.node.kill(), "--timeout", "30"))
        self.assertEqual(contents_of(source), contents_of(Registry.at(survivor)))
