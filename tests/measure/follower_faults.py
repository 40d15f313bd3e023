#!/usr/bin/env python3
"""How long a consumer pauses when its follower fails, beside the pause of an unspread one when the leader does.

The pause lasts until the consumer has a new message of every partition. One rack everywhere spreads the consumers, so
that releases can be tried which the leader would not redirect by itself. Needs root, pip, Java and Maven."""
import concurrent.futures
import contextlib
import http.client
import itertools
import multiprocessing
import pathlib
import signal
import subprocess
import sys
import time

import rig
from client_drivers import PIP, installed
from harness import network, processes
from harness.waiting import until
from kafka_programs import make_log
from logs_restored_test import call
from versus_kafka_links import java_reader

PARTITIONS, PAUSE_MAX_S = 9, 75
# "isolated" is cut off from the other members, and "unplugged" from the clients, too.
FAULTS = ("killed", "frozen", "isolated", "unplugged")
PYTHON_READER = """
import sys, uuid, confluent_kafka
consumer = confluent_kafka.Consumer({"bootstrap.servers": sys.argv[1], "auto.offset.reset": sys.argv[2],
                                     "group.id": str(uuid.uuid4()), **dict(word.split("=") for word in sys.argv[4:])})
consumer.subscribe(["t"])
while True:
    if (message := consumer.poll(1)) and not message.error():
        print(message.value().decode(), flush=True)
"""


def reader_of(client: str) -> list[str]:
    name, version = client.split("-")
    if name == "java":
        return java_reader(version)
    return ["env", f"PYTHONPATH={installed(f'confluent-kafka=={version}', *PIP)}", sys.executable, "-c", PYTHON_READER]


def pauses_after(fault: str, role: str, programs: pathlib.Path, readers: list[list[str]]) -> list[float]:
    with contextlib.ExitStack() as running:
        cluster = network.NetworkCluster(programs, ["--quiet", "--rack", "a", "--heartbeat", "300"])
        running.callback(cluster.close)
        servers = ",".join(node.address for node in cluster.start(3))
        make_log(cluster, "t", PARTITIONS)
        outputs = [cluster.directory / f"read-{number}" for number in range(len(readers))]
        for reader, output in zip(readers, outputs):
            command = [*reader, servers, "earliest", "values", *(["client.rack=a"] if role == "follower" else [])]
            running.callback(processes.kill, processes.start(command, stdout=running.enter_context(open(output, "w")),
                                                             stderr=subprocess.DEVNULL))

        def deliver(word: str, through: int) -> list[float]:
            began, pauses = time.monotonic(), {}
            while len(pauses) < len(outputs) and time.monotonic() < began + PAUSE_MAX_S:
                with contextlib.suppress(OSError, AssertionError, http.client.HTTPException):
                    for number in range(PARTITIONS):
                        call(cluster.by_id(through), "POST", f"topics/t/messages?partition={number}", f"{word}{number}")
                time.sleep(0.2)
                for output in outputs:
                    if len({line for line in output.read_text().split() if line.startswith(word)}) == PARTITIONS:
                        pauses.setdefault(output, time.monotonic() - began)
            return [pauses.get(output, PAUSE_MAX_S) for output in outputs]
        for word in ("first", "second"):
            until(lambda: max(deliver(word, 1)) < PAUSE_MAX_S, "all consumers read", 200)
            time.sleep(5)
        leader = cluster.wait_until_whole(3)
        follower, survivor = (node for node in cluster.nodes if node is not leader)
        victim = leader if role == "leader" else follower
        if fault == "killed":
            victim.kill()
        elif fault == "frozen":
            victim.signal(signal.SIGSTOP)
        else:
            cluster.network.cut(victim.host, cluster.network.hosts)
            cluster.network.deafen(victim.host, [network.OUTSIDE] if fault == "unplugged" else [])
        return deliver("after", survivor.id)


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--clients", nargs="+", default=["librdkafka-2.17.0", "java-4.4.0"], help="NAME-VERSION")
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=FAULTS)
    parser.add_argument("--jobs", type=int, default=2, help="the clusters that run at once")
    options = parser.parse_args()
    if obstacle := network.why_not():
        parser.error(obstacle)
    readers = [reader_of(client) for client in options.clients]
    print(f"seconds, at most {PAUSE_MAX_S} ", *(client.rjust(17) for client in options.clients))
    # A process can enter only one network.
    with concurrent.futures.ProcessPoolExecutor(options.jobs, multiprocessing.get_context("spawn"),
                                                max_tasks_per_child=1) as pool:
        runs = {f"{role} {fault}": pool.submit(pauses_after, fault, role, options.bin, readers)
                for fault, role in itertools.product(options.faults, ("follower", "leader"))}
        for name, run in runs.items():
            print(f"{name:20}", *(f"{pause:17.1f}" for pause in run.result()), flush=True)


if __name__ == "__main__":
    main()
