"""The light agent on loopback: its host's services, its state file, forwarded calls and DNS (AG1 to AG5, AG9 to AG13).

agent_tokens_test.py has the secured cluster, agent_files_test.py has --config-dir, and agent_hosts_test.py has the
failures that need a network.
"""
import http.client
import os
import select
import shutil
import signal
import socket
import subprocess
import time
import unittest
import uuid
from typing import Any

from agent_case import (REGISTER, AgentTest, SharedAgentTest, local_services, local_statuses, needs_dig, register,
                        services_in_catalog, ttl_check)
from case import OLD_PROGRAMS, thorough, with_older_release
from dns_cases import dig, register_many
from full_disk_test import SmallDisk
from harness import packets
from harness.agent import Agent, call, get, health_of_hosts, passing_hosts, put, receive, send
from harness.cluster import Node
from harness.waiting import DEADLINE_S, until

needs_root = unittest.skipUnless(os.geteuid() == 0, "only root can mount")


def session_at(agent: Agent, **fields: Any) -> str:
    return str(put(agent, "/v1/session/create", fields)["ID"])


def sessions(node: Node) -> set[str]:
    return {session["ID"] for session in get(node, "/v1/session/list")}


class AgentServices(SharedAgentTest):
    def test_a_service_is_discovered_and_forgotten_through_any_agent(self) -> None:
        one, other = self.cluster.add_agent("--advertise", "192.0.2.1"), self.cluster.add_agent()
        register(one, "web", Tags=["blue"], Meta={"zone": "a"}, Check=ttl_check())
        [entry] = until(lambda: get(other, "/v1/health/service/web?passing"), "the service is discovered")
        self.assertEqual((one.name, "192.0.2.1"), (entry["Node"]["Node"], entry["Node"]["Address"]))
        self.assertEqual((80, ["blue"], {"zone": "a"}), tuple(entry["Service"][f] for f in ("Port", "Tags", "Meta")))
        self.assertEqual(["serfHealth", "service:web"], sorted(check["CheckID"] for check in entry["Checks"]))
        self.assertEqual(one.name, get(one, "/v1/agent/self")["Config"]["NodeName"])
        self.assertEqual(["node-1"], [member["Name"] for member in get(one, "/v1/agent/members")])
        put(one, "/v1/agent/service/deregister/web")
        until(lambda: get(other, "/v1/health/service/web") == [], "the service is gone")

    def test_a_change_is_in_the_catalog_when_it_is_acknowledged(self) -> None:
        """An agent waits at most a second for the cluster, so a call that took that long shows nothing."""
        agent = self.cluster.add_agent()

        def registers_in_time() -> bool:
            name, began = f"web-{uuid.uuid4()}", time.monotonic()
            register(agent, name)
            if time.monotonic() - began >= 1:
                return False
            self.assertEqual([agent.name], passing_hosts(agent, name))
            return True
        for _ in range(10):
            until(registers_in_time, "a registration is acknowledged within a second")

    def test_the_health_of_one_instance_is_an_object(self) -> None:
        """It was a list, as for a name, which Consul's Go client cannot read."""
        agent = self.cluster.add_agent()
        register(agent, "web", Check=ttl_check())
        [by_name] = get(agent, "/v1/agent/health/service/name/web")
        self.assertEqual(by_name, get(agent, "/v1/agent/health/service/id/web"))

    def test_probes_reach_the_loopback_of_the_host(self) -> None:
        agent = self.cluster.add_agent("--advertise", "192.0.2.1")
        with socket.create_server(("127.0.0.1", 0)) as server:
            register(agent, "web", Checks=[{"TCP": f"127.0.0.1:{server.getsockname()[1]}", "Interval": "1s"},
                                           {"HTTP": f"http://{agent.address}/readyz", "Interval": "1s"}])
            until(lambda: passing_hosts(self.member, "web") == [agent.name], "both probes pass")
        until(lambda: passing_hosts(self.member, "web") == [], "the probe of the closed port fails")

    def test_two_hosts_use_the_same_ids_without_touching_each_other(self) -> None:
        one, other = self.cluster.add_agent(), self.cluster.add_agent()
        for agent in (one, other):
            register(agent, "web", Check=ttl_check())
        until(lambda: len(passing_hosts(self.member, "web")) == 2, "both instances pass")
        put(one, "/v1/agent/check/fail/service:web")
        until(lambda: passing_hosts(self.member, "web") == [other.name], "one instance fails")
        put(one, "/v1/agent/service/deregister/web")
        until(lambda: services_in_catalog(self.member, one) == [], "it is gone")
        self.assertNotEqual(200, call(one, "PUT", "/v1/agent/check/fail/service:web").status)
        self.assertEqual([other.name], passing_hosts(self.member, "web"))
        self.assertEqual({"service:web": "passing"}, local_statuses(other))

    def test_an_invalid_registration_changes_nothing_and_names_its_cause(self) -> None:
        agent = self.cluster.add_agent()
        register(agent, "web", Check=ttl_check())
        before = get(agent, "/v1/agent/services"), get(agent, "/v1/agent/checks")
        for cause, body in (("json", b'{"Name": "web"'), ("name", {"ID": "web"}),
                            ("port", {"Name": "web", "Port": "eighty"}),
                            ("ttl", {"Name": "web", "Port": 81, "Check": {"TTL": "soon"}}),
                            ("args", {"Name": "web", "Check": {"Args": ["true"], "Interval": "1s"}}),
                            ("serfhealth", {"Name": "web", "Check": {"CheckID": "serfHealth", "TTL": "1h"}})):
            with self.subTest(cause):
                refused = call(agent, "PUT", REGISTER, body)
                self.assertGreaterEqual(refused.status, 400)
                self.assertIn(cause, refused.text().lower())
                self.assertEqual(before, (get(agent, "/v1/agent/services"), get(agent, "/v1/agent/checks")))
        register(agent, "next")
        until(lambda: services_in_catalog(self.member, agent) == ["next", "web"], "later changes still arrive")

    def test_a_living_host_keeps_its_name(self) -> None:
        owner = self.cluster.add_agent("--advertise", "192.0.2.1")
        register(owner, "web")
        rival = self.cluster.new_agent()
        rival.own_flags[rival.own_flags.index(rival.name)] = owner.name
        rival.start("--clusterip", self.member.address, "--advertise", "192.0.2.2")
        until(lambda: "name-taken" in rival.readiness().text(), "/readyz shows the conflict")
        self.assertEqual(503, rival.readiness().status)
        until(lambda: "192.0.2.1 uses the name" in rival.said(), "the log names the other agent")
        self.assert_refused(409, "--node-name", call(self.member, "PUT", f"/v1/hosts/{owner.name}?address=192.0.2.2"))
        self.assert_refused(500, "uses the name", call(rival, "PUT", "/v1/session/create"))
        # A recreated container is refused, too, until its predecessor is critical.
        register(rival, "db")
        until(lambda: call(rival, "PUT", REGISTER, {"Name": "db"}).status != 200, "the refusal has lasted")
        self.assert_refused(500, "uses the name", call(rival, "PUT", REGISTER, {"Name": "db"}))
        until(lambda: b"192.0.2.2 is refused" in self.cluster.ctl("hosts").stdout, "the list of hosts shows the rival")
        rival.leave()
        self.assertEqual(["web"], services_in_catalog(self.member, owner))
        owner.leave()
        rival.start().wait_until_ready()
        self.assertEqual("192.0.2.2", get(self.member, f"/v1/catalog/node/{owner.name}")["Node"]["Address"])
        rival.leave()

    def test_sigint_removes_the_host_and_sigterm_does_not(self) -> None:
        for number, flags, stays in ((signal.SIGTERM, (), True), (signal.SIGINT, (), False),
                                     (signal.SIGTERM, ("--leave-on-terminate",), False)):
            with self.subTest(signal=number.name, flags=flags):
                agent = self.cluster.add_agent(*flags)
                register(agent, "web")
                until(lambda: services_in_catalog(self.member, agent), "the service is in the catalog")
                agent.stop(number)
                self.assertEqual(stays, agent.name in health_of_hosts(self.member))
                self.assertEqual(["web"] if stays else [], services_in_catalog(self.member, agent))

    def test_a_renamed_host_leaves_the_catalog_under_its_former_name(self) -> None:
        agent = self.cluster.add_agent()
        agent.stop()
        former, agent.name = agent.name, f"{agent.name}-renamed"
        agent.own_flags[agent.own_flags.index(former)] = agent.name
        agent.start().wait_until_ready()
        self.assertIn(former, health_of_hosts(self.member), "a host that seems alive may be the original of a copy")
        until(lambda: list(health_of_hosts(self.member)) == [agent.name], "only the new name is left")

    def test_a_host_that_was_deregistered_returns_while_its_agent_runs(self) -> None:
        agent = self.cluster.add_agent()
        register(agent, "web")
        put(self.member, "/v1/catalog/deregister", {"Node": agent.name})
        until(lambda: passing_hosts(self.member, "web") == [agent.name], "the agent has announced its host again")

    def test_sessions_belong_to_the_host_and_only_those_without_a_ttl_end_with_it(self) -> None:
        agent = self.cluster.add_agent()
        bound, timed = session_at(agent, LockDelay="0s"), session_at(agent, TTL="1h")
        unchecked = session_at(agent, Checks=[])
        self.assertEqual({bound, timed, unchecked},
                         {session["ID"] for session in get(agent, f"/v1/session/node/{agent.name}")})
        self.assertEqual(agent.name, get(agent, f"/v1/session/info/{bound}")[0]["Node"])
        self.assertEqual("node-1", get(agent, f"/v1/session/info/{session_at(agent, Node='node-1')}")[0]["Node"])
        self.assertTrue(put(agent, f"/v1/kv/lock?acquire={bound}"))
        agent.leave()
        until(lambda: bound not in sessions(self.member), "the session without a TTL has ended")
        self.assertLessEqual({timed, unchecked}, sessions(self.member))
        self.assertNotIn("Session", get(self.member, "/v1/kv/lock")[0])
        self.assert_refused(500, "Missing node", call(self.member, "PUT", "/v1/session/create", {"Node": agent.name}))

    def test_a_change_of_a_host_wakes_only_the_queries_for_its_services(self) -> None:
        changing, steady = self.cluster.add_agent(), self.cluster.add_agent()
        register(changing, "web")
        register(steady, "db", Check=ttl_check())
        until(lambda: passing_hosts(steady, "web") and passing_hosts(steady, "db"), "both services pass")
        web, db = "/v1/health/service/web?passing", "/v1/health/service/db?passing"
        index = call(steady, "GET", db).consul_index()
        unconcerned = send(steady, "GET", f"{db}&index={index}&wait=5m")
        self.addCleanup(unconcerned.close)
        for enable, instances in (("true", 0), ("false", 1)):
            concerned = send(steady, "GET", f"{web}&index={call(steady, 'GET', web).consul_index()}&wait=5m")
            put(changing, f"/v1/agent/maintenance?enable={enable}")
            self.assertEqual(instances, len(receive(concerned).json()))
        changing.leave()
        self.cluster.add_agent()
        self.assertEqual(index, call(steady, "GET", db).consul_index())
        put(steady, "/v1/agent/check/fail/service:db")
        self.assertEqual([], receive(unconcerned).json())


class AgentStart(SharedAgentTest):
    def test_an_acknowledged_registration_survives_a_kill(self) -> None:
        agent = self.cluster.add_agent()
        register(agent, "web")
        agent.kill()
        self.assertEqual(["web"], local_services(agent.start().wait_until_ready()))

    @needs_root
    def test_after_a_reboot_all_checks_start_critical_and_sessions_without_a_ttl_have_ended(self) -> None:
        agent = self.cluster.add_agent()
        register(agent, "web", Check=ttl_check())
        bound, timed = session_at(agent), session_at(agent, TTL="1h")
        agent.stop()
        boot_id = agent.directory / "boot_id"
        boot_id.write_text(f"{uuid.uuid4()}\n")
        agent.entrance = ["unshare", "--mount", "sh", "-c",
                          'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"', str(boot_id)]
        agent.start().wait_until_ready()
        self.assertEqual({"service:web": "critical"}, local_statuses(agent))
        self.assertEqual([], passing_hosts(self.member, "web"))
        self.assertEqual({timed}, {bound, timed} & sessions(self.member))
        later = session_at(agent)
        agent.kill()
        agent.start().wait_until_ready()
        self.assertIn(later, sessions(self.member))

    def test_a_damaged_state_file_stops_the_start_with_a_remedy(self) -> None:
        agent = self.cluster.add_agent()
        register(agent, "web")
        agent.stop()
        path = agent.data / "agent.json"
        whole = path.read_bytes()
        for damaged in (b"", whole[:len(whole) // 2], whole.replace(b'"dc1"', b'"dc2"'), bytes(len(whole))):
            path.write_bytes(damaged)
            self.assertRegex(self.refusal_at_start(agent), f"{path}.*damaged.*Delete the file")
            self.assertEqual(damaged, path.read_bytes())
        path.unlink()
        agent.start().wait_until_ready()
        self.assertEqual([], services_in_catalog(self.member, agent))

    def test_an_agent_and_a_member_refuse_each_others_directory(self) -> None:
        agent = self.cluster.add_agent()
        agent.stop()
        member = Node(self.cluster, "mistaken")
        member.data = agent.data
        self.assertIn("data directory of an agent", self.refusal_at_start(member, "--clusterip", self.member.address))
        agent.data = self.member.data
        self.assertIn("data directory of a member", self.refusal_at_start(agent))
        self.assertFalse((self.member.data / "agent.json").exists())

    @needs_root
    def test_on_a_full_disk_a_status_counts_and_a_registration_fails(self) -> None:
        agent = self.cluster.new_agent()
        disk = SmallDisk(agent.data, "1m")
        self.addCleanup(disk.close)
        agent.start("--clusterip", self.member.address).wait_until_ready()
        register(agent, "web", Check=ttl_check())
        until(lambda: passing_hosts(self.member, "web"), "the service passes")
        # A running agent might replace its file meanwhile, which would free some space.
        agent.stop()
        disk.fill()
        agent.start().wait_until_ready()
        put(agent, "/v1/agent/check/fail/service:web")
        until(lambda: passing_hosts(self.member, "web") == [], "the cluster has the status")
        refused = call(agent, "PUT", REGISTER, {"Name": "db"})
        self.assertGreaterEqual(refused.status, 500)
        self.assertIn("No space left", refused.text())
        self.assertEqual(["web"], local_services(agent))
        disk.free()
        register(agent, "db")
        agent.kill()
        agent.start().wait_until_ready()
        self.assertEqual((["db", "web"], {"service:web": "critical"}), (local_services(agent), local_statuses(agent)))

    def test_a_config_file_starts_an_agent(self) -> None:
        agent = self.cluster.new_agent()
        agent.own_flags.remove("--agent")
        config = agent.directory / "node.conf"
        config.write_text(f"agent = true\nclusterip = {self.member.address}\n")
        agent.start("--config", config).wait_until_ready()
        self.assertEqual("passing", health_of_hosts(self.member)[agent.name])

    @unittest.skipUnless(shutil.which("ss"), "ss is not installed (Debian: iproute2)")
    def test_it_listens_only_on_loopback_and_speaks_only_consuls_protocols(self) -> None:
        agent = self.cluster.add_agent()
        assert agent.process
        listed = subprocess.run(["ss", "-Hlntup"], capture_output=True, text=True, check=True).stdout
        own = {(line.split()[0], line.split()[4]) for line in listed.splitlines()
               if f"pid={agent.process.pid}," in line}
        self.assertEqual({("tcp", agent.address), ("tcp", agent.dns_address), ("udp", agent.dns_address)}, own)
        self.assert_refused(404, "this is an agent", call(agent, "POST", "/v1/messages", b"hello"))
        self.assertIn("this is an agent", packets.ask(agent.address, {"type": "status"})["message"])


class AgentRestart(AgentTest):
    """It counts the entries of the cluster, and so cannot share one."""

    def test_it_keeps_services_statuses_and_locks_and_writes_nothing(self) -> None:
        member = self.cluster.add_node()
        agent = self.cluster.add_agent()
        for name in ("db", "web"):
            register(agent, name, Check=ttl_check("critical"))
        put(agent, "/v1/agent/check/warn/service:db?note=slow")
        put(agent, "/v1/agent/check/pass/service:web")
        session = session_at(agent)
        self.assertTrue(put(agent, f"/v1/kv/kept?acquire={session}"))
        until(lambda: passing_hosts(member, "web"), "the cluster has the last status")
        decided = member.status()["decided"]
        for stop in (agent.stop, agent.kill):
            stop()
            agent.start().wait_until_ready()
            self.assertEqual({"service:db": "warning", "service:web": "passing"}, local_statuses(agent))
            self.assertEqual("slow", get(agent, "/v1/agent/checks")["service:db"]["Output"])
        self.assertEqual(session, get(agent, "/v1/kv/kept")[0]["Session"])
        self.assertEqual(decided, member.status()["decided"])


class AgentForwarding(SharedAgentTest):
    def test_a_response_has_the_members_status_headers_and_body(self) -> None:
        agent = self.cluster.add_agent()
        self.assertTrue(put(agent, "/v1/kv/a%20b/c%3F?flags=7", b"\x00\xff"))
        for method, path in (("GET", "kv/a%20b/c%3F"), ("GET", "kv/a%20b/c%3F?raw"), ("GET", "kv/a%20b/?keys&stale"),
                             ("GET", "kv/missing"), ("GET", "kv/a?index=soon"), ("GET", "kv/a?dc=elsewhere"),
                             ("HEAD", "kv/a%20b/c%3F"), ("PUT", "kv/a?cas=12345"), ("DELETE", "kv/missing"),
                             ("PUT", "catalog/nodes"), ("GET", "catalog/nodes"), ("GET", "status/leader"),
                             ("PUT", f"session/renew/{uuid.uuid4()}")):
            with self.subTest(f"{method} {path}"):
                direct, forwarded = ((one.status, one.body, sorted(h for h in one.headers.items() if h[0] != "Date"))
                                     for one in (call(node, method, f"/v1/{path}") for node in (self.member, agent)))
                self.assertEqual(direct, forwarded)

    def test_large_bodies_pass_in_both_directions(self) -> None:
        agent = self.cluster.add_agent()
        value = os.urandom(500_000)
        for number in range(8):
            self.assertTrue(put(agent, f"/v1/kv/large/{number}", value))
        self.assertEqual(value, call(agent, "GET", "/v1/kv/large/7?raw").body)
        self.assertEqual(get(self.member, "/v1/kv/large/?recurse"), get(agent, "/v1/kv/large/?recurse"))
        self.assertEqual(413, call(agent, "PUT", "/v1/kv/large/0", bytes(2_000_000)).status)

    def test_a_blocking_query_returns_after_its_wait(self) -> None:
        agent = self.cluster.add_agent()
        put(agent, "/v1/kv/quiet", b"1")
        index, began = call(agent, "GET", "/v1/kv/quiet").consul_index(), time.monotonic()
        self.assertEqual(index, call(agent, "GET", f"/v1/kv/quiet?index={index}&wait=500ms").consul_index())
        self.assertGreaterEqual(time.monotonic() - began, 0.5)

    @needs_dig
    def test_dns_is_answered_by_udp_and_tcp(self) -> None:
        agent = self.cluster.add_agent("--advertise", "192.0.2.1")
        register(agent, "web")
        until(lambda: passing_hosts(self.member, "web"), "the service is in the catalog")
        for transport in ("+notcp", "+tcp"):
            for question, expected in (
                    ("web.service.consul", "NOERROR, A 192.0.2.1"),
                    (f"{agent.name}.node.consul", "NOERROR, A 192.0.2.1"),
                    ("web.service.consul SRV", f"NOERROR, A 192.0.2.1, SRV 1 1 80 {agent.name}.node.dc1.consul."),
                    ("missing.service.consul", "NXDOMAIN, SOA"), ("outside.example", "REFUSED")):
                self.assertEqual(expected, dig(agent.dns_address, f"{question} {transport}").summary(), question)

    @needs_dig
    def test_a_dns_response_is_truncated_for_the_callers_transport(self) -> None:
        agent = self.cluster.add_agent()
        register_many(self.member.address, "many", 40)
        for options in ("+noedns", "+bufsize=1232", "+tcp"):
            direct, forwarded = (dig(address, f"many.service.consul SRV {options}")
                                 for address in (self.member.address, agent.dns_address))
            self.assertEqual((direct.flags, len(direct.records)), (forwarded.flags, len(forwarded.records)))
            self.assertEqual(options != "+tcp", "tc" in forwarded.flags, options)


class AgentInOutage(AgentTest):
    @needs_dig
    def test_without_a_member_local_calls_work_and_forwarded_ones_fail(self) -> None:
        member = self.cluster.add_node()
        agent = self.cluster.add_agent()
        member.kill()
        until(lambda: agent.readiness().status == 503, "the agent has noticed")
        began = time.monotonic()
        calls = [send(agent, method, path) for method, path in
                 (("GET", "/v1/kv/a"), ("PUT", "/v1/kv/a"), ("GET", "/v1/kv/a?index=1&wait=5m"))]
        register(agent, "web", Check=ttl_check())
        self.assertEqual(["web"], local_services(agent))
        self.assertEqual("dc1", get(agent, "/v1/agent/self")["Config"]["Datacenter"])
        self.assert_refused(500, "No cluster leader", receive(calls.pop(0)))
        self.assertGreater(time.monotonic() - began, 4, "a call waits for an election")
        for connection in calls:
            self.assert_refused(500, "No cluster leader", receive(connection))
        self.assertEqual("SERVFAIL", dig(agent.dns_address, "web.service.consul").status)
        member.start()
        until(lambda: passing_hosts(agent, "web") == [agent.name], "the registration has arrived")

    def test_a_write_without_a_response_gets_504_and_is_not_begun_later(self) -> None:
        """A member once carried such a write out when it thawed, and so undid the caller's later ones."""
        member = self.cluster.add_node()
        agent = self.cluster.add_agent()
        member.signal(signal.SIGSTOP)
        write, read = send(agent, "PUT", "/v1/kv/a", b"1"), send(agent, "GET", "/v1/kv/a")
        self.assert_refused(504, "may or may not", receive(write))
        self.assert_refused(500, "No cluster leader", receive(read))
        member.signal(signal.SIGCONT)
        put(agent, "/v1/kv/b", b"2")
        self.assertEqual(["b"], get(agent, "/v1/kv/?keys"))

    def test_a_write_passes_over_a_frozen_member(self) -> None:
        """The test cannot know which member the agent uses, so it freezes each in turn."""
        members = self.cluster.start(3)
        agent = self.cluster.add_agent()
        for member in members:
            self.cluster.wait_until_whole(3)
            put(agent, "/v1/kv/a", b"before")
            member.signal(signal.SIGSTOP)
            put(agent, "/v1/kv/a", b"frozen")
            member.signal(signal.SIGCONT)

    def test_a_stopping_member_finishes_its_forwarded_writes_and_refuses_new_ones(self) -> None:
        """A member once stopped with forwarded writes in flight, and their callers got 504."""
        def forward_write() -> http.client.HTTPConnection:
            connection = http.client.HTTPConnection(follower.address, timeout=DEADLINE_S)
            connection.request("PUT", "/v1/kv/a", b"1", {"Bellwether-Forwarded": "1"})
            return connection

        self.cluster.flags = ["--heartbeat", "1000"]
        members = self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        follower = next(member for member in members if member is not leader)
        leader.signal(signal.SIGSTOP)
        write = forward_write()
        # The follower has read the write when it responds to a later connection.
        follower.status()
        follower.signal(signal.SIGTERM)
        self.assertRaises(subprocess.TimeoutExpired, follower.process.wait, 0.3)
        self.assert_refused(503, "stopping", receive(forward_write()))
        leader.signal(signal.SIGCONT)
        self.assertEqual(200, receive(write).status)
        self.assertEqual(0, follower.wait_for_exit())

    def test_a_stale_read_does_not_wait_for_calls_that_need_a_leader(self) -> None:
        """Such calls once held all turns, so that stale reads failed although a member was there."""
        survivor, *others = self.cluster.start(3)
        agent = self.cluster.add_agent()
        put(survivor, "/v1/kv/a", b"1")
        for member in others:
            member.kill()
        crowd = [send(agent, "GET", "/v1/kv/a") for _ in range(40)]
        for connection in crowd:
            self.addCleanup(connection.close)
        self.assertEqual(b"1", call(agent, "GET", "/v1/kv/a?stale&raw").body)
        self.assertEqual([], select.select([connection.sock for connection in crowd], [], [], 0)[0])

    def test_another_client_cannot_change_a_hosts_services_for_long(self) -> None:
        member = self.cluster.add_node()
        agent = self.cluster.add_agent()
        register(agent, "web")
        until(lambda: passing_hosts(member, "web") == [agent.name], "the registration has arrived")
        put(member, "/v1/catalog/deregister", {"Node": agent.name, "ServiceID": "web"})
        until(lambda: passing_hosts(member, "web") == [agent.name], "a renewal has revealed the change", 30)

    def test_a_blocking_query_survives_the_kill_of_its_member(self) -> None:
        """The test cannot know which member has the query, so it kills each in turn."""
        members = self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        agent = self.cluster.add_agent()
        put(agent, "/v1/kv/a", b"old")
        query = send(agent, "GET", f"/v1/kv/a?raw&index={call(agent, 'GET', '/v1/kv/a').consul_index()}&wait=5m")
        self.addCleanup(query.close)
        for member in members:
            member.kill()
            until(lambda: get(agent, "/v1/kv/a"), "the agent reads at another member")
            member.start()
            self.cluster.wait_until_whole(3)
        until(lambda: put(agent, "/v1/kv/a", b"new"), "the key is changed")
        response = receive(query)
        self.assertEqual((200, b"new"), (response.status, response.body))
        # The state file names the other members, so a start does not need the one in --clusterip.
        agent.stop()
        members[0].kill()
        agent.start().wait_until_ready()

    @thorough("it waits for the host's check to expire")
    def test_a_host_whose_agent_died_turns_critical_and_returns_with_it(self) -> None:
        member = self.cluster.add_node()
        dying, steady = self.cluster.add_agent(), self.cluster.add_agent()
        register(dying, "web", Check=ttl_check())
        register(steady, "db")
        until(lambda: passing_hosts(member, "web") and passing_hosts(member, "db"), "both services pass")
        index = call(member, "GET", "/v1/health/service/db").consul_index()
        bound, unchecked = session_at(dying), session_at(dying, Checks=[])
        dying.kill()
        until(lambda: health_of_hosts(member)[dying.name] == "critical", "the host is critical")
        self.assertEqual([], passing_hosts(steady, "web"))
        until(lambda: sessions(member) == {unchecked}, f"the session {bound} has ended")
        self.assert_refused(500, "critical", call(steady, "PUT", "/v1/session/create", {"Node": dying.name}))
        dying.start().wait_until_ready()
        self.assertEqual([dying.name], passing_hosts(steady, "web"))
        self.assertEqual(index, call(member, "GET", "/v1/health/service/db").consul_index())


@with_older_release
class AgentDuringUpgrade(AgentTest):
    def test_it_keeps_its_host_registered_while_the_members_are_upgraded(self) -> None:
        assert OLD_PROGRAMS
        new, self.cluster.programs = self.cluster.programs, OLD_PROGRAMS
        members = self.cluster.start(2)
        self.cluster.programs = new
        agent = self.cluster.add_agent()
        register(agent, "web")
        for member in members:
            until(lambda: passing_hosts(member, "web") == [agent.name], f"{member.name} knows the host")
            member.stop()
            member.start()
            self.cluster.wait_until_whole(2)
            service = f"after-{member.name}"
            register(agent, service)
            until(lambda: passing_hosts(member, service) == [agent.name], "the new service has arrived")
        self.assertEqual([agent.name], passing_hosts(members[0], "web"))
