"""The schema registry without a leader, after a restart or a restore, and on a full disk."""
import itertools
import json
import os

from backup_test import BackupTest
from closed import Access
from full_disk_test import SMALL, SmallDisk
from harness import packets
from harness.cluster import Node
from harness.waiting import until
from registry_calls import Registry, framed, record, schema_request, zigzag
from registry_clients import run_application

NUMBER = {"name": "number", "type": "long"}
ORDER = record("Order", NUMBER)
ORDER_WITH_COUNT = record("Order", NUMBER, {"name": "count", "type": "int", "default": 1})


class RegistryFailures(BackupTest):
    def test_a_read_by_id_needs_no_leader_and_a_miss_is_then_no_404(self) -> None:
        """Clients do not retry a 404, and the id may have been registered in the other part of the cluster (SR5)."""
        *majority, survivor = self.cluster.start(3)
        registry = Registry.at(survivor)
        schema_id = registry.register("orders-value", ORDER)
        self.assertEqual([1], registry.get("/subjects/orders-value/versions"))
        self.assertEqual(40403, registry.error_code("GET", "/schemas/ids/7"))
        for node in majority:
            node.kill()
        until(lambda: survivor.leader_id() is None, "the survivor has no leader")
        self.assertEqual(ORDER, json.loads(registry.get(f"/schemas/ids/{schema_id}")["schema"]))
        self.assertEqual('{"number":5}', registry.decode([framed(schema_id, zigzag(5))])[0]["json"])
        self.assertRegex(str(registry.error_code("GET", "/schemas/ids/7")), "^503")

    def test_a_restarted_member_serves_its_first_call(self) -> None:
        """A member listens before it has rejoined, and once responded with 503. franz-go then tries no other URL."""
        *_, node = self.cluster.start(3)
        self.check_first_calls(node, Registry.at(node))

    def test_a_restarted_member_of_a_secured_cluster_serves_its_first_call(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        *_, node = self.cluster.start(3)
        self.check_first_calls(node, Registry(f"https://{node.address}", access.token("shop", "append=orders"),
                                              access.authority))

    def check_first_calls(self, node: Node, registry: Registry) -> None:
        path = f"/schemas/ids/{registry.register('orders-value', ORDER)}"
        for _ in range(3):
            node.kill()
            node.start()
            response = until(lambda: registry.send("GET", path), "the member listens", poll_s=0)
            self.assertEqual(200, response.status, response.body)

    def test_a_restore_keeps_schemas_and_a_lost_one_gets_its_old_id_again(self) -> None:
        """With a counter, the invoice would get the lost id, which clients have cached for the order (SR4)."""
        node = self.cluster.add_node()
        registry = Registry.at(node)
        registry.register("shop.Order", ORDER)
        registry.register("carts-value", {"type": "array", "items": "Order"}, references=[("Order", "shop.Order", 1)])
        registry.register("orders-value", ORDER)
        registry.register("gone-value", {"type": "string"}, "JSON")
        registry.call("DELETE", "/subjects/gone-value")
        registry.call("PUT", "/config/orders-value", {"compatibility": "FULL"})
        registry.call("PUT", "/mode/carts-value", {"mode": "READONLY"})
        paths = ("/schemas?deleted=true", "/subjects", "/config/orders-value", "/mode/carts-value",
                 "/subjects/shop.Order/versions/1/referencedby")
        before = list(map(registry.get, paths))
        self.back_up()
        lost_id = registry.register("orders-value", ORDER_WITH_COUNT)
        message = framed(lost_id, zigzag(5) + zigzag(2))
        node.kill()

        registry = Registry.at(self.restore())
        self.assertEqual(before, list(map(registry.get, paths)))
        self.assertNotEqual(lost_id, registry.register("invoices-value", record("Invoice", NUMBER)))
        self.assertEqual(40403, registry.error_code("GET", f"/schemas/ids/{lost_id}"))
        self.assertIn(str(lost_id), registry.decode([message])[0]["error"])
        self.assertEqual(lost_id, registry.register("orders-value", ORDER_WITH_COUNT))
        self.assertEqual('{"number":5,"count":2}', registry.decode([message])[0]["json"])

    def test_serializers_start_on_a_full_disk_and_new_schemas_wait_for_space(self) -> None:
        if os.geteuid() != 0:
            self.skipTest("only root can mount a small file system")
        node = self.cluster.new_node()
        disk = SmallDisk(node.data, SMALL)
        self.addCleanup(disk.close)
        node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1")
        until(lambda: self.cluster.is_voter(node), "the node leads")
        run_application(node)
        disk.fill()
        messages = packets.pack([bytes(60_000)] * 20)
        until(lambda: node.ask({"type": "append", "count": 20}, messages).get("code") == "disk-full", "appends fail")

        # Part of the segment is reserved for the key-value store, so the first schemas may still fit.
        registry, numbers = Registry.at(node), itertools.count()

        def refused_subject() -> str | None:
            subject = f"large{next(numbers)}-value"
            request = schema_request(record("Large", doc=subject.ljust(500_000)))
            response = registry.send("POST", f"/subjects/{subject}/versions", request)
            self.assertIn(response.status, (200, 507), response.body[:500])
            return subject if response.status == 507 and b"disk" in response.body else None
        subject = until(refused_subject, "a registration fails because of the disk")
        self.assertEqual(40401, registry.error_code("GET", f"/subjects/{subject}/versions"))
        run_application(node)
        disk.free()
        until(lambda: not refused_subject(), "registrations work again")
