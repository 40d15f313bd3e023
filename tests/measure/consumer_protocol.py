#!/usr/bin/python3
"""Java, librdkafka and franz-go share two groups with group.protocol=consumer, through kills of the leader. The group
`readers` must skip nothing, and `copiers` must copy each order once. Needs what exactly_once.py needs."""
import contextlib
import itertools
import json
import shutil
import statistics
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

import rig
import apache_kafka
from client_drivers import member_command
from closed import Access
from confluent_kafka import Producer
from harness.cluster import Cluster
from harness.waiting import until
from kafka_programs import Program, make_log
from small_kafka import Connection
from small_kafka_admin import CREATE_TOPICS

CLIENTS, GROUPS = ("java", "librdkafka", "franz-go"), ("readers", "copiers")
PARTITIONS = 42


@contextlib.contextmanager
def repeating(work: Callable[[int], object], pause_s: float) -> Iterator[None]:
    def repeat() -> None:
        for number in itertools.takewhile(lambda _: not ended.wait(pause_s), itertools.count()):
            work(number)
    ended, thread = threading.Event(), threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def are_balanced(members: list[Program]) -> bool:
    shares = [member.parts() for member in members]
    return (sorted(itertools.chain(*shares)) == list(range(PARTITIONS))
            and max(map(len, shares)) - min(map(len, shares)) <= 1)


class Failovers:
    def __init__(self, cluster: Cluster, login: list[object]) -> None:
        self.cluster, self.login = cluster, login
        self.addresses = ",".join(node.address for node in cluster.start(3))
        for topic, partitions in (("orders", PARTITIONS), ("copies", 1)):
            make_log(cluster, topic, partitions)
        self.members: dict[tuple[str, str, str], Program] = {}
        self.readers: list[Program] = []
        self.may_exit = False
        for client, group in itertools.product(CLIENTS, GROUPS):
            self.start(client, group, f"static-{client}")

    def start(self, client: str, group: str, name: str) -> None:
        member = Program(self.cluster, [*member_command(client), self.addresses, group, name, "consumer", *self.login])
        self.members[client, group, name] = member
        self.readers += [member] * (group == "readers")

    def ctl(self, *words: object, check: bool = True) -> bytes:
        return subprocess.run([self.cluster.program("bellwetherctl"), *map(str, words), "--clusterip", self.addresses],
                              capture_output=True, check=check).stdout

    def values(self, topic: str) -> list[str]:
        lines = map(json.loads, self.ctl("export", "--topic", topic).splitlines())
        return sorted(line["message"] for line in lines if "offset" in line)

    def settle(self) -> list[list[str]]:
        """Waits until all members have their share and handle orders. Returns what each has got and given up."""
        def is_settled() -> bool:
            for key, member in list(self.members.items()):
                if member.process.poll() is not None:
                    assert self.may_exit and key[1] == "copiers", (key, member.stderr.read_text()[-3000:])
                    print(f"the copier of {key[0]} has exited, and starts again", flush=True)
                    self.start(*key)
            return all(member.lines and member.lines[-1][0] > since for member in self.members.values()) and all(
                are_balanced([member for key, member in self.members.items() if key[1] == group]) for group in GROUPS)
        # Each member has sent a heartbeat by then.
        since = time.monotonic() + 2
        until(is_settled, "both groups are at work", 120)
        return [member.said(verb) for member in self.members.values() for verb in ("got", "gave")]

    def kill_leader(self) -> None:
        leader = self.cluster.wait_until_whole(3)
        leader.kill()
        self.cluster.wait_until_serving()
        leader.start()

    def come_or_go(self, client: str) -> None:
        for key in ((client, group, f"visitor-{client}") for group in GROUPS):
            if key in self.members:
                self.members.pop(key).end()
            else:
                self.start(*key)

    def restore(self) -> None:
        self.ctl("backup", backup := self.cluster.directory / "backup")
        for key in [key for key in self.members if key[1] == "readers"]:
            self.members[key].end()
            self.start(*key)
        self.settle()
        self.may_exit = True
        for node in self.cluster.nodes:
            node.kill()
            shutil.rmtree(node.data)
        subprocess.run([self.cluster.program("bellwetherctl"), "restore", backup, "--data-dir",
                        self.cluster.nodes[0].data], check=True, capture_output=True)
        for node in self.cluster.nodes:
            node.start()
            until(lambda: self.cluster.is_voter(node), f"{node.name} votes")
        self.settle()

    def run(self, kills: int, restores: bool) -> None:
        with repeating(lambda number: self.ctl("append", "--topic", "orders", "--partition", number % PARTITIONS,
                                               number, check=False), 0.03):
            # One kill of each pair meets stable groups, and the other a rebalance.
            for number in range(kills // 2):
                before = self.settle()
                self.kill_leader()
                assert self.settle() == before, "a failover has moved partitions"
                self.come_or_go(CLIENTS[number // 2 % len(CLIENTS)])
                self.kill_leader()
                print(f"{2 * number + 2} kills", flush=True)
            self.settle()
            if restores:
                self.restore()
        orders = self.values("orders")
        until(lambda: set(orders) <= {one for member in self.readers for one in member.said("handled")}, "all are read")
        until(lambda: set(orders) <= set(self.values("copies")), "all are copied", 120)
        assert self.values("copies") == orders, "an order was copied twice"
        print(f"{len(orders)} orders: none skipped, each copied once, and no failover moved a partition")


def time_joins(name: str, cluster: Cluster, port: int) -> None:
    def start() -> Program:
        return Program(cluster, [*member_command("librdkafka"), f"127.0.0.1:{port}", "readers", "any", "consumer"])
    with Connection(port) as kafka:
        kafka.ask(CREATE_TOPICS, 4, topics=[{"name": "orders", "parts": PARTITIONS}])
    producer, members, took = Producer({"bootstrap.servers": f"127.0.0.1:{port}"}), [start() for _ in range(20)], []
    with repeating(lambda number: producer.produce("orders", str(number), partition=number % PARTITIONS), 0.005):
        for _ in range(5):
            until(lambda: are_balanced(members), "the group is stable", 120)
            began, member = time.monotonic(), start()
            until(lambda: member.said("handled"), "the new member has a message")
            took.append(time.monotonic() - began)
            member.end()
    producer.flush()
    for member in members:
        member.kill()
    print(f"{name}: the first message comes after {statistics.median(took):.2f} s ({min(took):.2f} to {max(took):.2f})")


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--kills", type=int, default=20)
    parser.add_argument("--secured", action="store_true")
    parser.add_argument("--restore", action="store_true", help="end with a restore under the running members")
    parser.add_argument("--joins", action="store_true", help="instead, time joins to a group of 20, beside Kafka")
    options = parser.parse_args()
    with contextlib.closing(Cluster(options.bin, ["--quiet"])) as cluster, contextlib.ExitStack() as stack:
        if options.joins:
            time_joins("Bellwether", cluster, cluster.add_node().port)
            time_joins("Kafka", cluster, *stack.enter_context(apache_kafka.brokers(1, rig.KAFKA_JVM)))
            return
        login = []
        if options.secured:
            access = Access(stack.callback).use(stack.callback)
            login = [access.authority, access.token("billing", "read=orders", "append=copies", "append=static",
                                                    "append=visitor")]
        Failovers(cluster, login).run(options.kills, options.restore)


if __name__ == "__main__":
    main()
