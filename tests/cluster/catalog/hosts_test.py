"""How bellwetherctl and doctor show the hosts of agents. The tests announce the hosts themselves, as an agent would."""
import json
from typing import Any

from case import ClusterTest
from closed import Access
from harness.curl import curl
from harness.waiting import until


class Hosts(ClusterTest):
    def announce(self, name: str, *services: dict[str, Any]) -> None:
        host = json.dumps({"Address": "192.0.2.9", "Services": services})
        self.assertEqual(200, curl(self.node, f"/v1/hosts/{name}", "-X", "PUT", "-d", host).status)

    def ctl(self, *words: Any, status: int = 0) -> str:
        done = self.cluster.ctl(*words)
        self.assertEqual(status, done.returncode, done)
        return " ".join((done.stdout + done.stderr).decode().split())

    def problems(self) -> dict[str, Any]:
        found = json.loads(self.cluster.ctl("doctor", "--json").stdout)["problems"]
        return {f"{problem['kind']} {problem['subject']}": problem for problem in found
                if problem["scope"] == "applications"}

    def test_are_listed_with_their_services_and_stay_while_they_live(self) -> None:
        self.node = self.cluster.add_node()
        self.assertIn("no agent has announced a host", self.ctl("hosts", status=1))
        self.ctl("register", "db", "--address", "192.0.2.1")
        self.assertEqual("service id address health problems db db 192.0.2.1 passing", self.ctl("services"))
        maintenance = {"CheckID": "_service_maintenance:web", "Type": "maintenance", "Status": "critical"}
        self.announce("Web1", {"Service": "web", "Port": 80, "Checks": [maintenance]})
        self.assertEqual("host address health services Web1 192.0.2.9 passing 1", self.ctl("hosts"))
        self.assertEqual([{"name": "Web1", "address": "192.0.2.9", "health": "passing", "services": 1}],
                         json.loads(self.ctl("hosts", "web1", "--json")))
        self.assertIn("db db - 192.0.2.1 passing web web Web1 192.0.2.9:80 critical", self.ctl("services"))
        self.assertEqual({}, self.problems())
        self.assertIn("is alive", self.ctl("hosts", "web1", "--remove", status=1))
        self.assertIn("needs the NAME", self.ctl("hosts", "--remove", status=2))
        self.assertEqual("there was no host web2", self.ctl("hosts", "web2", "--remove"))

    def test_that_fail_are_reported_and_removed_with_either_permission(self) -> None:
        access = Access(self.addCleanup)
        self.cluster.flags += ["--secret", access.secret, "--allow-open"]
        self.node = self.cluster.add_node()
        self.ctl("register", "web")
        for number in range(6):
            self.announce(f"web{number}", {"Service": "web"})
        until(lambda: list(self.problems()) == ["critical-host (many)"], "all hosts are one problem",
              seconds=60, poll_s=0.5)
        for name, permission, status in (("web0", "host=db", 1), ("web0", "host=web", 0), ("web1", "services", 0)):
            self.ctl("hosts", name, "--remove", "--token", access.token_file("admin", permission), status=status)
        problems = self.problems()
        self.assertEqual([f"critical-host web{number}" for number in range(2, 6)], list(problems))
        inspect, removal = (problems["critical-host web2"][field].split() for field in ("inspect", "command"))
        self.assertIn("web2 192.0.2.9 critical", self.ctl(*inspect[1:3]))
        self.assertIn("is removed", self.ctl(*removal[1:4]))
