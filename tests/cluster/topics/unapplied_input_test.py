"""Our HTTP API refuses a parameter, field or body that it does not apply, and changes nothing (docs/http.md)."""
import json
from typing import Any

from case import SharedClusterTest
from log_calls_test import call, opened

TOLERANT = {"/", "/dashboard/{file}", "/healthz", "/readyz", "/metrics", "/api/v1/log"}
# With these queries and bodies each call would succeed, so only the unknown part can be the reason for its refusal.
BODIES: dict[str, Any] = {
    "/v1/messages": b"text",
    "/v1/topics/{topic}": {"partitions": 5},
    "/v1/topics/{topic}/messages": b"text",
    "/v1/topics/{topic}/records": {"message": "text"},
    "/v1/topics/{topic}/timers": b"text",
    "/v1/groups/{group}": {"configs": {"share.delivery.count.limit": "3"}},
    "/v1/groups/{group}/{topic}": {"offset": "latest"},
    "/v1/decode": {"values": []},
    "/v1/login": {"refresh_token": "text"},
}
QUERIES = {"/v1/silences": "kind=few-voters", "/v1/groups/{group}/{topic}/claim": "holder=7&for=1s",
           "/v1/revision": "to=1000000"}


class UnappliedInput(SharedClusterTest):
    size = 1

    def state(self) -> list[Any]:
        """Every change is an entry of the log, except for the locks of jobs."""
        return [self.leader.status()["decided"], call(self.leader, "GET", "/v1/groups/workers")["jobs"]]

    def assert_refused(self, method: str, target: str, body: Any, named: str) -> None:
        with self.subTest(method=method, target=target, body=body):
            self.assertIn(named, call(self.leader, method, target, body, status=400)["message"])

    def test_every_call_refuses_an_unknown_parameter_field_or_body(self) -> None:
        call(self.leader, "POST", "/v1/topics/orders/messages?lines", b"a\nb\nc")
        call(self.leader, "PUT", "/v1/groups/billing/orders", {"offset": 1})
        receipt = call(self.leader, "POST", "/v1/groups/workers/orders/take?wait=20s")["receipt"]
        before = self.state()
        tried = 0
        for path, operations in call(self.leader, "GET", "/v1/openapi.json")["paths"].items():
            for method, operation in operations.items() if path not in TOLERANT else ():
                group = "workers" if path.count("/") == 5 else "billing"
                takes_receipt = any(one.get("$ref", "").endswith("Receipts") for one in operation.get("parameters", ()))
                query = f"receipt={receipt}" if takes_receipt else QUERIES.get(path, "")
                target = path.format(topic="orders", group=group, id="payments") + "?" + query
                body = BODIES[path] if "requestBody" in operation else None
                self.assert_refused(method.upper(), f"{target}&colour=red", body, '"colour"')
                if body is None:
                    self.assert_refused(method.upper(), target, {"colour": "red"}, "takes no body")
                elif isinstance(body, dict):
                    self.assert_refused(method.upper(), target, body | {"colour": "red"}, '"colour"')
                tried += 1
        self.assertGreater(tried, 40)
        for path in ("/v1/services", "/v1/hosts", "/v1/locks", "/v1/leases"):
            self.assert_refused("GET", f"{path}?colour=red", None, '"colour"')
        self.assertEqual(before, self.state())

    def test_probes_and_the_calls_of_other_servers_stay_tolerant(self) -> None:
        for method, path, body in (("GET", "/", None), ("GET", "/healthz", None), ("GET", "/metrics", None),
                                   ("POST", "/api/v1/log", b"line"), ("PUT", "/v1/kv/a", b"1"),
                                   ("GET", "/subjects", None), ("POST", "/v3/kv/range", {"key": "YQ=="})):
            with opened(self.leader, method, f"{path}?colour=red", body) as response:
                self.assertEqual(200, response.status, path)

    def test_a_topic_is_taken_back_as_it_was_shown(self) -> None:
        path = "/v1/topics/wide"
        call(self.leader, "PUT", path, {"partitions": 256, "retention": "7d", "configs": {"segment.ms": "60000"}})
        shown = call(self.leader, "GET", f"{path}?defaults")
        entries = self.leader.status()["decided"]
        self.assertEqual(shown, call(self.leader, "PUT", f"{path}?defaults", json.dumps(shown, indent=4).encode()))
        self.assertEqual(entries, self.leader.status()["decided"])
        self.assertEqual("compact", call(self.leader, "PUT", path, shown | {"cleanup": "compact"})["cleanup"])
        self.assert_refused("PUT", path, shown | {"retention_ms": 1000}, "different values")

    def test_a_former_path_names_its_successor(self) -> None:
        for gone in ("/v1/logs", "/v1/logs/linked/messages", "/v1/readers", "/v1/readers/static/linked"):
            self.assertRegex(call(self.leader, "GET", gone, status=404)["hint"], "^use /v1/(topics|groups)$")
