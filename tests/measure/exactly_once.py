#!/usr/bin/python3
"""Whether each input has exactly one output, while the leader and the programs themselves are killed. The programs
share one cluster, and only a `Copier` may exit by itself. Needs python3-confluent-kafka, pip, Java, Maven, Go,
PostgreSQL and Node.js, and downloads the programs. A run that fails keeps its logs.
"""
import random
import time

import rig
from apache_kafka import VERSION, VERSION_3
from debezium import Debezium
from harness.cluster import Cluster
from transaction_programs import (ABORTER, Connect, Copier, Flink, FranzGo, Librdkafka, MirrorMaker, Program, Spring,
                                  Stage, Streams)

PROGRAMS: dict[str, tuple[type[Program], str]] = {
    "connect": (Connect, ""), "debezium": (Debezium, ""), "mirror-maker": (MirrorMaker, ""), "spring": (Spring, ""),
    "streams-4": (Streams, VERSION), "streams-3": (Streams, VERSION_3),
    "flink-new": (Flink, "INCREMENTING"), "flink-pooled": (Flink, "POOLING"),
    "librdkafka": (Librdkafka, ""), "franz-go-2": (FranzGo, "2"), "franz-go-1": (FranzGo, "1"),
    "java-4": (Copier, VERSION), "java-3": (Copier, VERSION_3), "sarama": (Copier, ""),
    "kafka-python": (Copier, "kafka-python==3.0.13"), "platformatic": (Copier, "@platformatic/kafka@2.20.0")}


def kill_leader(cluster: Cluster, stage: Stage) -> None:
    """The kill comes within some milliseconds of an order, so that it meets the calls of transactions."""
    leader, order = cluster.wait_until_whole(), len(stage.sent_at) + random.randrange(5)
    stage.until(lambda: len(stage.sent_at) > order, "an order is sent")
    time.sleep(random.uniform(0, 0.03))
    leader.kill()
    cluster.wait_for_leader()
    leader.start()


def run(cluster: Cluster, stage: Stage, names: list[str], kills: int, crashes: int) -> None:
    programs = [kind(stage, name, variant) for name, (kind, variant) in PROGRAMS.items() if name in names]
    for program in programs:
        program.start()
    stage.catch_up()
    for kill in range(1, kills + 1):
        print(time.strftime("%T"), f"kill {kill} of the leader, after {len(stage.sent_at)} inputs", flush=True)
        kill_leader(cluster, stage)
        stage.catch_up()
        if kill * crashes % kills < crashes:
            for program in programs:
                program.crash()
            stage.catch_up()
    stage.rate = 0
    stage.catch_up(0)
    for program in programs:
        program.audit()
        outputs = len(program.committed.values)
        print(f"{program.name}: killed {program.starts - 1 - program.exits} times, exited {program.exits} times, "
              f"one output for each of {outputs} inputs, "
              f"{len(program.written.values) - outputs} aborted records", flush=True)
    assert len(cluster.running()) == 3 and not cluster.faults(), cluster.describe()


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", nargs="+", choices=PROGRAMS, default=list(PROGRAMS), help="the programs")
    parser.add_argument("--kills", type=int, default=20, help="of the leader")
    parser.add_argument("--crashes", type=int, default=2, help="of each program; at most one for each kill")
    parser.add_argument("--rate", type=float, default=10, help="inputs a second, below 100")
    parser.add_argument("--heartbeat", default="300", help="of the nodes, in milliseconds")
    given = parser.parse_args()
    cluster = Cluster(given.bin, ["--quiet", "--heartbeat", given.heartbeat])
    print("logs:", cluster.directory, flush=True)
    with Stage(",".join(node.address for node in cluster.start(3)), cluster.directory, given.rate) as stage:
        run(cluster, stage, [ABORTER, *given.only], given.kills, given.crashes)
    cluster.close()


if __name__ == "__main__":
    main()
