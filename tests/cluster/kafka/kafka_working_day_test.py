"""Real clients go through what a deployment does on an ordinary day, and must make progress after each step.

A group of forwarders and a group of copiers (client_drivers.py) read the same orders. So does a share group of
workers, if the client has share groups. The clients have their default settings, but for those that choose a feature.
All day long they log in with JWTs that expire within seconds.
BELLWETHER_SEED chooses the order of the restarts. With BELLWETHER_SPREAD=always, consumers read at followers, too."""
import collections
import contextlib
import http.client
import os
import random
import shutil
import ssl
import threading
import time
import unittest
from collections.abc import Callable

from backup_test import BackupTest
from case import compiles_go, thorough, with_apache_kafka
from client_drivers import member_command, skip_without_installer, worker_command
from closed import Access
from harness.cluster import Node
from harness.waiting import DEADLINE_S, until
from issuer import Issuer
from kafka_programs import Program, make_log
from kafka_workers_test import DEAD_LETTERS, make_queue
from logs_restored_test import call
from lossy_proxy import LossyProxy
from small_kafka import FETCH, PRODUCE, Connection
from small_kafka_groups import CONSUMER_HEARTBEAT, HEARTBEAT, OFFSET_COMMIT
from small_kafka_share import SHARE_ACKNOWLEDGE, SHARE_FETCH, SHARE_HEARTBEAT
from small_kafka_transactions import END_TXN, TXN_OFFSET_COMMIT, Transactor
from token_endpoint import TokenEndpoint

PARTITIONS, ROUND_S = 4, 1
SEED = int(os.environ.get("BELLWETHER_SEED", "1"))
# A step with this deadline fails if a group has to wait until a session of 45 s expires.
WITHIN_SESSION_S = 40
FORWARDERS, COPIERS, WORKERS = "forwarders", "copiers", "workers"
# These clients have only the classic protocol. Their transactions name no member (KIP-447), so they get one copier.
CLASSIC_CLIENTS = ("kafkajs", "aiokafka")


@thorough("it downloads the clients, and takes minutes")
class WorkingDay(BackupTest):
    def start_cluster(self) -> None:
        self.to_lose: set[tuple[str, int]] = set()
        self.logins: collections.Counter[tuple[str, str]] = collections.Counter()
        tls = ssl.create_default_context(cafile=Access(self.addCleanup).use(self.addCleanup).authority)
        # The leeway gives a busy machine time between a client's choice of a JWT and the node's check.
        issuer = Issuer(self.addCleanup).use(self.addCleanup, {"apps": "read append"}, leeway="15s")
        # Java never refreshes a JWT that has expired before it is parsed, which takes seconds on a busy machine.
        self.token_url = TokenEndpoint(issuer, seconds=12 if self.client == "java" else 3).url
        proxies = [self.enterContext(LossyProxy(self.to_lose, self.logins, tls if self.logs_in else None))
                   for _ in range(3)]
        # The test's own requests come without TLS.
        self.cluster.flags = ["--allow-open", "--spread-consumers", os.environ.get("BELLWETHER_SPREAD", "never")]
        # A Java producer would create a deleted topic again if it has sent offsets for it.
        for proxy in proxies:
            proxy.node_port = self.cluster.add_node("--quiet", "--no-new-topics", "--consumer-session-timeout", "5m",
                                                    "--advertise-outside", proxy.address).port
        self.proxies = dict(zip(self.cluster.nodes, proxies))
        self.addresses = ",".join(proxy.address for proxy in proxies)
        for topic, partitions in (("orders", PARTITIONS), ("forwarded", 1), ("copies", 1)):
            make_log(self.cluster, topic, partitions)

    def feed(self) -> None:
        """Each round sends one order to every partition. What the topics hold counts, so a failure is harmless."""
        while not self.day_ends.wait(ROUND_S):
            orders = [f"{topic}/{number}/{len(self.rounds)}" for topic in self.topics for number in range(PARTITIONS)]
            with self.feeding, contextlib.suppress(OSError, AssertionError, http.client.HTTPException):
                self.rounds.append(orders)
                for order in orders:
                    call(self.cluster.running()[0], "POST",
                         "topics/{}/messages?partition={}".format(*order.split("/")), order)

    def values(self, topic: str) -> list[str]:
        lines = call(self.cluster.wait_until_serving(), "GET", f"topics/{topic}/messages?offset=0")
        return [line["message"] for line in lines]

    def start(self, group: str, name: str) -> None:
        """A worker's name is its mode."""
        command = ([*worker_command(self.client), self.addresses, group, name] if group == WORKERS
                   else [*self.command, self.addresses, group, name, self.protocol])
        member = Program(self.cluster, ["env", f"TOKEN_URL={self.token_url}", *command])
        self.addCleanup(member.kill)
        self.members[group, name] = member
        self.history.append((group, name, member))

    def restart(self, group: str, name: str) -> None:
        self.members[group, name].end()
        self.start(group, name)

    def wait(self, condition: Callable[[], object], what: str, seconds: float = 2 * DEADLINE_S) -> None:
        def step() -> object:
            for (group, name), member in list(self.members.items()):
                if member.process.poll() is not None:
                    self.assertTrue(group == COPIERS and self.copier_may_exit, f"{name} of the {group} has exited")
                    print("the copier has exited, and starts again", flush=True)
                    self.start(group, name)
            # The conditions go through all orders, which is too costly for the usual interval.
            time.sleep(0.1)
            return condition()
        until(step, what, seconds)

    def have_all_workers_handled(self, first_round: int) -> bool:
        """Returns whether each worker has had an order of that round or a later one."""
        new = {order for orders in self.rounds[first_round:] for order in orders}
        return all(new & set(member.said("handled")) for key, member in self.members.items() if key[0] == WORKERS)

    def settle(self, after: str, waiting: tuple[str, str] | None = None,
               seconds: float = 2 * DEADLINE_S) -> dict[str, str]:
        """Waits for a new round in which each member has had an order, and each order one member of each group.
        Returns the forwarder of each partition in that round."""
        first, began, owners = len(self.rounds), time.monotonic(), {}

        def is_shared(group: str) -> bool:
            handled = {key[1]: set(member.said("handled")) for key, member in self.members.items()
                       if key[0] == group and key != waiting}
            for orders in reversed(self.rounds[first:]):
                pairs = [(order, name) for order in orders for name in handled if order in handled[name]]
                if [order for order, _ in pairs] == orders and {name for _, name in pairs} == set(handled):
                    owners.update((order.rpartition("/")[0], name) for order, name in pairs)
                    return True
            return False
        for group in (COPIERS, FORWARDERS):
            self.wait(lambda: is_shared(group), f"the {group} are at work after {after}", seconds)
        if WORKERS in self.groups:
            self.wait(lambda: self.have_all_workers_handled(first), f"the workers are at work after {after}", seconds)
        print(f"{self.protocol}: at work {time.monotonic() - began:.1f} s after {after}", flush=True)
        return owners

    def add_and_delete_a_topic(self) -> None:
        before, topic = self.settle("the start"), f"orders-{self.protocol}"
        make_log(self.cluster, topic, PARTITIONS)
        self.topics = ["orders", topic]
        # A client that matches the pattern itself looks for new topics only every five minutes, and kafkajs never.
        if self.protocol == "classic":
            for key in self.members:
                if key[0] != WORKERS:
                    self.restart(*key)
        owners = self.settle("a new topic")
        if self.protocol == "consumer":
            self.assertLessEqual(before.items(), owners.items(), "old partitions have moved")
            self.assertEqual({PARTITIONS}, set(collections.Counter(owners.values()).values()))
        self.topics = ["orders"]
        self.settle("its last order")
        self.orders += self.wait_for_outputs(topic)
        # The manual says to stop the consumers of kafkajs before a deletion.
        if self.client != "kafkajs":
            call(self.cluster.wait_until_serving(), "DELETE", f"topics/{topic}")
            self.settle("its deletion")

    def scale_out_and_in(self) -> None:
        groups = [FORWARDERS] if self.client in CLASSIC_CLIENTS else [FORWARDERS, COPIERS]
        for group in groups:
            self.start(group, "visitor")
        self.settle("scaling out")
        for group in groups:
            self.members.pop((group, "visitor")).end()
        self.settle("scaling in", seconds=WITHIN_SESSION_S)
        self.restart(FORWARDERS, "static-1")
        self.settle("the restart of a static member", seconds=WITHIN_SESSION_S)

    def lose_responses(self, group: str, *api_keys: int) -> None:
        for api_key in api_keys:
            self.to_lose.add((group, api_key))
            self.wait(lambda: not self.to_lose, f"the {group} have lost a response with the API key {api_key}")
        self.settle(f"lost responses to the {group}")

    def kill_node(self, node: Node) -> None:
        self.proxies[node].pause()
        node.kill()

    def start_node(self, node: Node) -> None:
        node.start()
        until(lambda: node.ask({"type": "leader"}), f"{node.name} listens")
        self.proxies[node].resume()

    def restart_nodes(self) -> None:
        """With the leader first, it changes most often. With the leader last, clients lose one connection after
        the other without making a new one."""
        for place in self.random.sample(["first", "last"], 2):
            remaining = self.random.sample(self.cluster.nodes, 3)
            while remaining:
                leader = self.cluster.wait_until_whole(3)
                remaining.sort(key=lambda node: (node is leader) == (place == "first"))
                (node := remaining.pop()).stop()
                self.proxies[node].pause()
                self.start_node(node)
            self.settle(f"a rolling restart with the leader {place}")
        self.kill_node(leader := self.cluster.wait_until_whole(3))
        self.settle("a kill of the leader")
        self.start_node(leader)
        self.cluster.wait_until_whole(3)

    def replace_cluster(self, how: str) -> None:
        """Goes back to a backup, or to the disk of a member that died early. The clients have read further by then."""
        first, *others = self.cluster.nodes
        backup, name = self.folder.with_name(f"backup-{self.protocol}"), first.status()["cluster"]
        # A running forwarder would not repeat an order whose output is lost, so the data ends at a quiet moment.
        with self.feeding:
            kept = self.wait_until_idle()
            if how == "restore":
                self.back_up(folder=backup)
            else:
                call(first, "GET", "topics/orders")
                self.kill_node(first)
        self.settle(f"the last write that `{how}` keeps")
        with self.feeding:
            self.lost |= set(self.wait_until_idle()) - set(kept)
            for node in self.cluster.running():
                self.kill_node(node)
                shutil.rmtree(node.data)
            arguments = [backup] if how == "restore" else ["--accept-loss", "--confirm", name[:8]]
            self.ctl(how, *arguments, "--data-dir", first.data)
            for node in (first, *others):
                self.start_node(node)
                until(lambda: self.cluster.is_voter(node), f"{node.name} votes")
        # Both commands fence the transactional producers.
        self.copier_may_exit = True
        self.settle(f"`{how}`")
        with self.feeding:
            self.wait_until_idle()
            # aiokafka may have met only the first node, and would be lost without it for five minutes, as with Kafka.
            if self.client == "aiokafka":
                for key in self.members:
                    self.restart(*key)
        self.settle(f"the first idle moment after `{how}`")
        self.copier_may_exit = self.client in CLASSIC_CLIENTS

    def abort_an_order(self) -> None:
        with Connection(self.cluster.wait_until_serving().port) as kafka:
            producer = Transactor(kafka, "aborter")
            self.assertEqual((0, 0), (producer.produce("orders", [b"aborted"], range(PARTITIONS)), producer.end(False)))

    def work(self) -> None:
        self.add_and_delete_a_topic()
        self.abort_an_order()
        self.scale_out_and_in()
        heartbeat = HEARTBEAT if self.protocol == "classic" else CONSUMER_HEARTBEAT
        self.lose_responses(FORWARDERS, PRODUCE.key, FETCH.key, OFFSET_COMMIT.key, heartbeat.key)
        if WORKERS in self.groups:
            self.lose_responses(WORKERS, SHARE_FETCH.key, SHARE_ACKNOWLEDGE.key, SHARE_HEARTBEAT.key)
        self.lose_responses(COPIERS, PRODUCE.key)
        # The manual tells applications of these clients to replace a producer that has lost its coordinator.
        self.copier_may_exit = self.client in CLASSIC_CLIENTS
        self.lose_responses(COPIERS, TXN_OFFSET_COMMIT.key, END_TXN.key)
        self.restart_nodes()
        self.settle("the leader's return")
        for how in self.random.sample(["restore", "recover"], 2):
            self.replace_cluster(how)
        self.copier_may_exit = False

    def change_protocol(self) -> None:
        self.protocol = "consumer"
        for group in (FORWARDERS, COPIERS):
            self.restart(group, "static-1")
        self.settle("the first member's change of the protocol", (FORWARDERS, "static-1"), WITHIN_SESSION_S)
        self.restart(FORWARDERS, "static-2")
        self.settle("the last member's change of the protocol", seconds=WITHIN_SESSION_S)

    def refresh_logins(self) -> None:
        """Most days have seen many more refreshes by now. aiokafka reconnects instead of reauthenticating."""
        kind = "first" if self.client == "aiokafka" else "again"
        for group in self.groups:
            self.wait(lambda: self.logins[group, kind] >= 5, f"the {group} have logged in with five more JWTs")
        self.settle(f"the logins {dict(self.logins)}")

    def wait_for_outputs(self, topic: str) -> list[str]:
        orders = self.values(topic)
        for output in ("forwarded", "copies"):
            self.wait(lambda: set(orders) <= {value.split()[-1] for value in self.values(output)},
                      f"every order of {topic} is in {output}")
        return orders

    def wait_until_idle(self) -> list[str]:
        orders = self.wait_for_outputs("orders")
        for group in self.groups:
            self.wait(lambda: call(self.cluster.wait_until_serving(), "GET", f"groups/{group}")[0]["lag"] == 0,
                      f"the {group} have committed the last offsets")
        return orders

    def check_results(self) -> None:
        self.orders += self.wait_until_idle()
        for member in self.members.values():
            member.end()
        self.assertCountEqual(self.orders, self.values("copies"))
        handled = [(name, order) for group, name, member in self.history if group == FORWARDERS
                   for order in member.said("handled") if order not in self.lost]
        forwarded = [tuple(value.split()) for value in self.values("forwarded")]
        self.assertEqual(set(self.orders), {order for _, order in handled})
        # The sort is stable, so each member's messages must be stored once and in order.
        self.assertEqual(*(sorted(pairs, key=lambda pair: pair[0]) for pairs in (handled, forwarded)))
        if WORKERS in self.groups:
            jobs = {job for group, _, member in self.history if group == WORKERS for job in member.said("handled")}
            self.assertEqual(set(self.values("orders")), jobs - self.lost)
            self.assertEqual([], self.values(DEAD_LETTERS))

    def run_day(self, client: str) -> None:
        skip_without_installer(client)
        self.groups = [FORWARDERS, COPIERS] if client in CLASSIC_CLIENTS else [FORWARDERS, COPIERS, WORKERS]
        self.client, self.command, self.protocol = client, member_command(client), "classic"
        # kafkajs gives up if a node stops in the middle of a login, as the manual says.
        self.logs_in = client != "kafkajs"
        self.members: dict[tuple[str, str], Program] = {}
        self.history: list[tuple[str, str, Program]] = []
        self.rounds: list[list[str]] = []
        self.orders: list[str] = []
        self.lost: set[str] = set()
        self.random, self.feeding = random.Random(SEED), threading.Lock()
        self.topics, self.copier_may_exit, self.day_ends = ["orders"], False, threading.Event()
        self.start_cluster()
        for key in ((FORWARDERS, "static-1"), (FORWARDERS, "static-2"), (COPIERS, "static-1")):
            self.start(*key)
        if WORKERS in self.groups:
            make_queue(self.cluster, WORKERS, {"share.isolation.level": "read_committed"})
            for mode in ("implicit", "explicit"):
                self.start(WORKERS, mode)
        self.addCleanup(self.day_ends.set)
        (feeder := threading.Thread(target=self.feed)).start()
        try:
            self.work()
            if client not in CLASSIC_CLIENTS:
                self.change_protocol()
                self.work()
            if self.logs_in:
                self.refresh_logins()
            self.day_ends.set()
            feeder.join()
            self.check_results()
        except AssertionError as error:
            error.add_note(self.members[COPIERS, "static-1"].stderr.read_text()[-5000:])
            raise

    @with_apache_kafka
    def test_java(self) -> None:
        self.run_day("java")

    def test_librdkafka(self) -> None:
        self.run_day("librdkafka")

    @compiles_go
    def test_franz_go(self) -> None:
        self.run_day("franz-go")

    @unittest.skipUnless(shutil.which("npm"), "npm is not installed")
    def test_kafkajs(self) -> None:
        self.run_day("kafkajs")

    def test_aiokafka(self) -> None:
        self.run_day("aiokafka")
