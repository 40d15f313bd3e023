"""Patroni fails a pair of PostgreSQL servers over, with the store as its only coordinator."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
import unittest
from unittest import mock

import postgres
import stores
from case import ClusterTest, programs, slow_down_heartbeats, thorough
from closed import Access
from harness import network, packets, processes
from harness.cluster import SIGTERM
from harness.waiting import until


class PostgresPair(ClusterTest):
    def start(self, driver, login=None, **times):
        """Three members and two servers. By Consul's driver each server knows one member, by etcd's all of them."""
        reason = postgres.why_not(driver)
        if reason:
            self.skipTest(reason)
        for _ in range(3):
            self.cluster.add_node("--session-ttl-min", "1s")
        self.cluster.wait_until_whole(3)
        self.pair = postgres.Pair(driver, login=login, **times)
        self.addCleanup(self.pair.close)
        nodes_say = self.cluster.describe
        self.cluster.describe = lambda: f"{nodes_say()}\n{self.pair.describe()}"  # when a test fails
        members = [node.address for node in self.cluster.nodes]
        for own in members[:2]:
            ports = processes.free_port(), processes.free_port()
            self.pair.add_server("127.0.0.1", ports, sorted(members, key=lambda member, own=own: member != own))
        return self.pair.wait_until_whole()

    def fail_over(self, first):
        self.pair.start_writer()
        writer = self.pair.writer
        writer.wait_for_row(since=0)
        first.kill()
        row = writer.wait_for_row(since=writer.rows[-1].ended, but_at=first.name)
        first.start()
        second = self.pair.wait_until_whole()
        self.assertEqual(row.server, second.name, "it has lost the lock without reason")
        self.assertEqual([], self.pair.lost_rows(second))
        self.assertEqual([], writer.writes_beside_the_next_primary())

    def test_loses_its_primary_and_no_row(self):
        self.fail_over(self.start("consul"))

    @thorough("the same again, by another front end")
    def test_loses_its_primary_and_no_row_by_the_calls_of_etcd(self):
        self.fail_over(self.start("etcd3"))

    def log_in(self, right, access=None):
        """The nodes' authority in a file that also other users can read, and a token."""
        access = access or Access(self.addCleanup).use(self.addCleanup)
        authority = pathlib.Path(tempfile.mkstemp(prefix="bellwether-ca-")[1])
        self.addCleanup(authority.unlink)
        authority.write_text(access.authority.read_text())
        authority.chmod(0o644)
        return authority, access.token("patroni", right)

    @thorough("the same again, with a login")
    def test_fails_over_in_a_closed_cluster(self):
        self.fail_over(self.start("consul", self.log_in("put=service/")))

    @thorough("the same again, with a login")
    def test_fails_over_in_a_closed_cluster_by_the_calls_of_etcd(self):
        self.fail_over(self.start("etcd3", self.log_in("put=/service/")))

    def wait_for_rounds(self) -> None:
        for server in self.pair.servers:
            server.wait_for_rounds()

    def restart_members(self, *flags: str) -> None:
        for node in self.cluster.nodes:
            node.signal(SIGTERM)
            node.wait_for_exit()
            if self.pair.driver == "etcd3":  # The driver goes on with another member, and asks it for all addresses.
                self.wait_for_rounds()
            node.start("--clusterip", self.cluster.running()[0].address, "--session-ttl-min", "1s", *flags)
            self.cluster.wait_until_whole(3)
        self.wait_for_rounds()

    def change_login(self, primary: postgres.Server, login: tuple[pathlib.Path, str] | None) -> None:
        """Patroni changes its protocol only at a start, and stops PostgreSQL at its end unless the pair is paused."""
        primary.ctl("pause", "--wait")
        self.pair.login = login
        for server in self.pair.servers:
            server.restart_patroni()
            server.wait_for_rounds(3)
        primary.ctl("resume", "--wait")

    def close_and_open(self, driver: str, right: str) -> None:
        """Secures a cluster by docs/security.md, and reverts. Nodes with --allow-open once named addresses with
        https:// to a driver for etcd that spoke without TLS, and Patroni demoted its primary."""
        primary = self.start(driver, ttl=30, retry_timeout=10)
        self.pair.start_writer()
        writer = self.pair.writer
        first = writer.wait_for_row(since=0)
        access = Access(self.addCleanup)
        closed = "--secret", str(access.secret)
        self.restart_members(*closed, "--allow-open")
        self.change_login(primary, self.log_in(right, access))
        with mock.patch.dict(os.environ, {packets.TOKEN_VARIABLE: access.token("test", "all")}):
            self.restart_members(*closed)
            self.restart_members(*closed, "--allow-open")
        self.change_login(primary, None)
        self.restart_members()
        writer.wait_for_row(since=writer.rows[-1].ended)
        self.assertEqual([], re.findall(r"(?i).*demot.*", primary.log.read_text()))
        self.assertEqual({(primary.name, first.timeline)}, {(row.server, row.timeline) for row in writer.rows})

    @thorough("each member is restarted four times")
    def test_keeps_its_primary_while_the_cluster_is_closed_and_opened(self) -> None:
        self.close_and_open("consul", "put=service/")

    @thorough("each member is restarted four times")
    def test_keeps_its_primary_while_the_cluster_is_closed_and_opened_by_the_calls_of_etcd(self) -> None:
        self.close_and_open("etcd3", "put=/service/")


@thorough("a primary is replaced after 30 s")
class PatroniOnMachines(ClusterTest):
    """Each server shares its machine with a member, which it still reaches when the machine is cut off."""

    def setUp(self):
        if reason := network.why_not() or postgres.why_not("consul") or postgres.why_not("etcd3"):
            self.skipTest(reason)
        slow_down_heartbeats(self.addCleanup)
        self.cluster = stores.Bellwether(programs(), postgres.STORE_FLAGS)
        self.addCleanup(self.cluster.close)
        self.cluster.start_members()

    def start_pair(self, driver):
        pair = postgres.Pair(driver, f"{network.SUBNET}.0/24", ttl=30, retry_timeout=10)
        self.addCleanup(pair.close)
        nodes_say = self.cluster.describe
        self.cluster.describe = lambda: f"{nodes_say()}\n{pair.describe()}"
        pair.add_servers_beside(self.cluster.nodes)
        pair.wait_until_whole()
        pair.start_writer()
        return pair

    def check_rolling_restart(self, pair):
        primary, first = pair.wait_until_whole(), pair.writer.wait_for_row(since=0)
        for node in self.cluster.nodes:
            node.stop()
            primary.wait_for_rounds()
            node.start()
            self.cluster.wait_until_whole(3)
        for server in pair.servers:
            server.wait_for_rounds()
        pair.writer.wait_for_row(since=time.monotonic())
        self.assertEqual([], re.findall(r"(?i).*demot.*", primary.log.read_text()))
        self.assertEqual({(primary.name, first.timeline)}, {(row.server, row.timeline) for row in pair.writer.rows})

    def check_cut_off_primary(self, pair, beside_leader):
        primary = pair.wait_until_whole()
        standby = next(server for server in pair.servers if server is not primary)
        node = self.cluster.nodes[pair.servers.index(primary)]
        self.move_leader(node if beside_leader else self.cluster.nodes[2])
        began = pair.writer.wait_for_row(since=time.monotonic()).ended
        logged = {server: len(server.log.read_text()) for server in pair.servers}

        def time_of(server, words):
            """Waits for a new line of Patroni's log, and returns its timestamp."""
            pattern = re.compile(rf"^(\S+ \S+) INFO: {words}", re.MULTILINE)
            return until(lambda: pattern.search(server.log.read_text(), logged[server]), f"{server.name} {words}")[1]

        self.cluster.network.cut(node.host, self.cluster.network.hosts)
        pair.writer.wait_for_row(since=began, but_at=primary.name)
        # PostgreSQL stops taking writes at once. Patroni logs "demoted" only after the replication has timed out.
        demoted, promoted = time_of(primary, "Demoting self"), time_of(standby, "promoted self")
        print(f"{primary.name} was demoted at {demoted}, and {standby.name} promoted at {promoted}")
        self.assertLess(demoted, promoted)
        self.cluster.network.heal()
        self.cluster.wait_until_whole(3)
        self.assertIs(standby, pair.wait_until_whole())
        self.assertEqual([], pair.writer.writes_beside_the_next_primary())
        self.assertEqual([], pair.lost_rows(standby))

    def test_demotes_for_a_cut_but_not_for_restarts_through_consul(self):
        pair = self.start_pair("consul")
        self.check_rolling_restart(pair)
        self.check_cut_off_primary(pair, beside_leader=False)

    def test_demotes_beside_a_cut_off_leader_through_consul(self):
        self.check_cut_off_primary(self.start_pair("consul"), beside_leader=True)

    def test_demotes_for_a_cut_but_not_for_restarts_through_etcd(self):
        pair = self.start_pair("etcd3")
        self.check_rolling_restart(pair)
        self.check_cut_off_primary(pair, beside_leader=False)

    def test_demotes_beside_a_cut_off_leader_through_etcd(self):
        self.check_cut_off_primary(self.start_pair("etcd3"), beside_leader=True)


class PatroniExample(unittest.TestCase):
    """What deploy/patroni/README.md has people type, in a network of its own, since the ports are fixed."""

    def setUp(self):
        reason = network.why_not() or postgres.why_not("consul")
        if reason:
            self.skipTest(reason)
        self.home = pathlib.Path(tempfile.mkdtemp(prefix="bellwether-example-"))
        self.addCleanup(shutil.rmtree, self.home, ignore_errors=True)
        shutil.copytree(postgres.EXAMPLE, self.home / "example")
        for program in ("bellwether-node", "bellwetherctl"):
            shutil.copy(programs() / program, self.home)
        subprocess.run(["chown", "-R", f"{postgres.USER}:{postgres.USER}", self.home], check=True)
        self.output = self.home / "output"
        self.rounds = 0
        command = ["unshare", "--net", *postgres.namespaces()[1:], "sh", "-c",
                   f"ip link set lo up; exec 3<&0; {postgres.AS_ROOT} bash <&3 & wait"]
        with open(self.output, "wb") as output:
            self.shell = processes.start(
                command, cwd=self.home / "example", stdin=subprocess.PIPE, stdout=output, stderr=output, text=True,
                env={"HOME": str(self.home), "PATH": f"{self.home}:/usr/bin:/bin:/usr/sbin:/sbin", "LANG": "C.UTF-8"})
        self.addCleanup(self.shell.stdin.close)
        self.addCleanup(processes.kill, self.shell)

    def type(self, lines):
        self.shell.stdin.write("\n".join(lines) + "\n")
        self.shell.stdin.flush()

    def wait_for(self, pattern, typed=()):
        """Until the output has it behind what is there now; types these lines again and again."""
        begin = self.output.stat().st_size

        def has_ended():
            return self.output.read_text().count("lines have run") == self.rounds

        def seen():
            # On a busy machine the lines take longer than a round, and later commands would wait behind them.
            if has_ended():
                self.rounds += 1
                self.type([*typed, "echo lines have run"])
            try:
                return until(lambda: re.search(pattern, self.output.read_text()[begin:]), pattern, seconds=1)
            except AssertionError:
                return None
        try:
            until(seen, f"there is {pattern}", seconds=120)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.output.read_text()[-3000:]}") from None

    @thorough("a primary is replaced after 20 s")
    def test_fails_over_as_typed(self):
        page = (postgres.EXAMPLE / "README.md").read_text()
        section = page[page.index("## On one machine"):page.index("## On several machines")]
        lines = [line.strip() for line in section.splitlines() if line.startswith("    ") and "sudo apt" not in line]
        listing = next(at for at, line in enumerate(lines) if line.startswith("patronictl"))
        killing = next(at for at, line in enumerate(lines) if line.startswith("kill -9"))
        self.type(lines[:listing])
        self.wait_for(r"postgres2 .* Sync Standby", typed=[lines[listing]])
        dig = [line for line in lines if line.startswith("dig")]
        self.wait_for(r"1 1 5501 7f000001.addr", typed=dig)
        self.type(lines[listing + 1:killing])
        self.wait_for(r"\d\|5501\n")
        self.type([lines[killing]])
        self.wait_for(r"\d\|5502\n")
        self.wait_for(r"1 1 5502 7f000001.addr", typed=dig)
        self.type(lines[killing + 1:])
        self.wait_for(r"postgres1 .* Sync Standby", typed=[lines[listing]])
