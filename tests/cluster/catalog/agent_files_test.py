"""Services in the files of an agent's --config-dir (AG14)."""
import json
import signal
from typing import Any

from agent_case import SharedAgentTest, local_services, local_statuses, register, services_in_catalog
from harness.agent import get, passing_hosts, put
from harness.waiting import until

INVALID = {
    "not JSON": b'{"service": {"name": "db",}}',
    "not a JSON object": b'[{"name": "db"}]',
    "UTF-8": b'{"service": {"name": "caf\xe9"}}',
    "prot": b'{"service": {"name": "db", "prot": 80}}',
    "intervall": b'{"service": {"name": "db", "check": {"tcp": "127.0.0.1:1", "intervall": "1s"}}}',
    "port": b'{"service": {"name": "db", "port": "eighty"}}',
    "name": b'{"services": [{"name": "db"}, {"port": 80}]}',
    "Args": b'{"service": {"name": "db", "check": {"args": ["true"], "interval": "1s"}}}',
}


class AgentFiles(SharedAgentTest):
    def setUp(self) -> None:
        super().setUp()
        self.agent = self.cluster.new_agent()
        self.folder = self.agent.directory / "consul.d"
        self.folder.mkdir()
        self.agent.flags = ["--clusterip", self.member.address, "--config-dir", self.folder]

    def write(self, name: str, **content: Any) -> None:
        (self.folder / name).write_text(json.dumps(content))

    def reload(self) -> str:
        """Returns what the agent logs about the reload."""
        former = len(self.agent.said())
        self.agent.signal(signal.SIGHUP)
        endings = "services from --config-dir", "the services stay as they were"
        until(lambda: any(words in self.agent.said()[former:] for words in endings), "the agent has read its files")
        return str(self.agent.said()[former:])

    def test_sighup_adds_changes_and_removes_only_the_services_of_files(self) -> None:
        self.write("web.json", service={"name": "web", "port": 80})
        self.write("old.json", service={"name": "old"})
        self.agent.start().wait_until_ready()
        register(self.agent, "registered")
        self.write("web.json", service={"name": "web", "port": 81})
        self.write("new.json", service={"name": "new"})
        (self.folder / "old.json").unlink()
        self.reload()
        self.assertEqual(81, get(self.agent, "/v1/agent/service/web")["Port"])
        until(lambda: services_in_catalog(self.member, self.agent) == ["new", "registered", "web"], "the cluster knows")
        self.agent.stop()
        (self.folder / "new.json").unlink()
        self.agent.start().wait_until_ready()
        self.assertEqual(["registered", "web"], services_in_catalog(self.member, self.agent))

    def test_a_reload_and_a_restart_keep_statuses_and_maintenance(self) -> None:
        self.write("web.json", services=[{"name": name, "check": {"ttl": "1h"}} for name in ("db", "web")])
        self.agent.start().wait_until_ready()
        put(self.agent, "/v1/agent/check/pass/service:web")
        put(self.agent, "/v1/agent/service/maintenance/db?enable=true")
        expected = {"service:web": "passing", "service:db": "critical", "_service_maintenance:db": "critical"}
        self.reload()
        self.assertEqual(expected, local_statuses(self.agent))
        self.agent.stop()
        self.assertEqual(expected, local_statuses(self.agent.start().wait_until_ready()))

    def test_files_are_read_in_both_spellings_and_as_editors_leave_them(self) -> None:
        url = f"http://{self.agent.address}/readyz"
        self.write("snake.json", service={"name": "snake", "tagged_addresses": {"lan": {"address": "192.0.2.1"}},
                                          "check": {"http": url, "interval": "1s", "tls_skip_verify": True}})
        self.write("camel.json", Service={"Name": "camel", "TaggedAddresses": {"lan": {"Address": "192.0.2.1"}},
                                          "Checks": [{"HTTP": url, "Interval": "1s", "TLSSkipVerify": True}]})
        self.write("lists.json", service=[{"name": "first"}, {"name": "second"}], services={"name": "single"})
        (self.folder / "from windows.json").write_bytes(b'\xef\xbb\xbf{\r\n"service": {"name": "windows"}\r\n}\r\n')
        (self.agent.directory / "target").write_text('{"service": {"name": "linked"}}')
        (self.folder / "link.json").symlink_to(self.agent.directory / "target")
        for ignored in ("._snake.json", "snake.json~", "snake.json.dpkg-old", "README"):
            (self.folder / ignored).write_bytes(b"\x00\x05")
        (self.folder / "folder.json").mkdir()
        self.agent.start().wait_until_ready()
        self.assertEqual(["camel", "first", "linked", "second", "single", "snake", "windows"],
                         local_services(self.agent))
        for name in ("snake", "camel"):
            until(lambda: passing_hosts(self.member, name), f"the check of {name} passes")
            tagged = get(self.agent, f"/v1/agent/service/{name}")["TaggedAddresses"]
            self.assertEqual("192.0.2.1", tagged["lan"]["Address"])

    def test_an_empty_file_has_no_services(self) -> None:
        """Consul skips it, and templates that render nothing leave such files."""
        (self.folder / "empty.json").touch()
        self.assertEqual([], local_services(self.agent.start().wait_until_ready()))

    def test_a_check_may_be_a_list_of_one(self) -> None:
        """Consul accepts this form, in which converters from HCL write every block."""
        self.write("web.json", service=[{"name": "web", "check": [{"ttl": "1h"}]}])
        self.assertEqual({"service:web": "critical"}, local_statuses(self.agent.start().wait_until_ready()))

    def test_other_keys_hcl_files_and_duplicate_ids_get_one_warning_each(self) -> None:
        self.write("a.json", retry_join=["192.0.2.1"], service={"name": "web", "port": 80})
        self.write("b.json", service={"name": "web", "port": 81})
        (self.folder / "consul.hcl").write_text('service { name = "db" }')
        self.agent.start().wait_until_ready()
        for words in ("retry_join", "consul.hcl", "same id"):
            until(lambda: self.agent.said().count(words) == 1, f"one warning says {words}")
        self.assertEqual(["web"], local_services(self.agent))
        self.assertEqual(81, get(self.agent, "/v1/agent/service/web")["Port"])

    def test_an_invalid_file_changes_nothing_and_is_named_with_its_cause(self) -> None:
        self.write("a.json", service={"name": "kept"})
        self.agent.start().wait_until_ready()
        self.write("a.json", service={"name": "replacement"})
        for cause, content in INVALID.items():
            with self.subTest(cause):
                (self.folder / "b.json").write_bytes(content)
                self.assertRegex(self.reload(), f"(?i)b\\.json.*{cause}")
                self.assertEqual(["kept"], local_services(self.agent))
        self.agent.stop()
        self.assertRegex(self.refusal_at_start(self.agent), "(?i)b\\.json.*Args")
        (self.folder / "b.json").unlink()
        self.assertEqual(["replacement"], local_services(self.agent.start().wait_until_ready()))

    def test_top_level_checks_run_also_for_the_service_of_a_program(self) -> None:
        self.write("a.json", service={"name": "db"}, checks=[
            {"id": name, "service_id": name, "ttl": "1h"} for name in ("db", "web")])
        self.agent.start().wait_until_ready()
        register(self.agent, "web")
        until(lambda: services_in_catalog(self.member, self.agent) == ["db", "web"], "the cluster has both services")
        self.assertEqual([], passing_hosts(self.member, "db") + passing_hosts(self.member, "web"))

    def test_a_top_level_check_that_conflicts_with_a_programs_does_not_stop_the_start(self) -> None:
        register(self.agent.start().wait_until_ready(), "web", Check={"CheckID": "alive", "TTL": "1h"})
        self.agent.stop()
        self.write("a.json", services=[{"name": "db"}, {"name": "mail"}], checks=[
            {"id": "alive", "service_id": "db", "ttl": "1h"}, {"id": "smtp", "service_id": "mail", "ttl": "1h"}])
        self.assertEqual(["db", "mail", "web"], local_services(self.agent.start().wait_until_ready()))
        until(lambda: "the service db is not announced" in self.agent.said(), "the log says so")
        until(lambda: services_in_catalog(self.member, self.agent) == ["mail", "web"], "only db is withheld")
        self.assertEqual({"alive": "critical", "smtp": "critical"}, local_statuses(self.agent))

    def test_a_check_that_cannot_run_fails_its_service_but_not_the_host(self) -> None:
        script = {"args": ["true"], "interval": "1s", "status": "passing"}
        self.write("a.json", services=[{"name": "store"}, {"name": "front"}], check={"id": "disk", **script})
        self.write("b.json", check={"id": "script", "service_id": "store", **script})
        self.agent.start().wait_until_ready()
        until(lambda: passing_hosts(self.member, "front"), "the other service passes")
        [check] = get(self.member, "/v1/health/checks/store")
        self.assertEqual("critical", check["Status"])
        self.assertIn("Args are not supported", check["Output"])
        (self.folder / "b.json").unlink()
        self.reload()
        until(lambda: passing_hosts(self.member, "store"), "the service passes without that file")

    def test_validate_reports_what_a_start_would_tolerate_and_writes_nothing(self) -> None:
        self.write("a.json", service={"name": "db"})
        self.assertEqual(0, self.agent.start(*self.agent.flags, "--validate").wait_for_exit())
        self.write("b.json", check={"name": "disk", "args": ["true"], "interval": "1s"})
        self.assertRegex(self.refusal_at_start(self.agent), "b\\.json.*Args")
        self.assertFalse(self.agent.data.exists())
        self.assertEqual(["db"], local_services(self.agent.start(*self.agent.flags[:-1]).wait_until_ready()))

    def test_a_reload_applies_a_new_config_dir_and_names_the_lines_that_need_a_restart(self) -> None:
        configuration = self.agent.directory / "agent.conf"
        configuration.write_text(f"clusterip = {self.member.address}\n")
        self.agent.start("--config", configuration).wait_until_ready()
        self.write("a.json", service={"name": "db"})
        configuration.write_text(f"config-dir = {self.folder}\nlog-level = debug\nclusterip={self.member.address}\n")
        self.assertIn("need a restart: log-level\n", self.reload())
        self.assertEqual(["db"], local_services(self.agent))
        moved = configuration.rename(configuration.with_suffix(".moved"))
        extra = self.folder / "b.json"
        self.write(extra.name, service={"name": "web"})
        self.assertIn("cannot be read again", self.reload())
        self.assertEqual(["db", "web"], local_services(self.agent))
        extra.unlink()
        moved.rename(configuration)
        self.reload()
