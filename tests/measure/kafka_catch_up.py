#!/usr/bin/python3
"""How much memory the leader takes while many consumers catch up together, and whether it disconnects any of them.
Each consumer has a connection and a partition of its own. Needs python3-confluent-kafka.
"""
import resource
import selectors
import struct
import time

import confluent_kafka
import rig
from harness.cluster import Cluster, Node
from kafka_programs import make_log
from kafka_test import one_part, part_in
from small_kafka import FETCH, Connection

MESSAGE_BYTES = 50_000
TOPIC_PARTITIONS = 250


def fill(leader: Node, partitions: list[tuple[str, int]], count: int) -> None:
    producer = confluent_kafka.Producer({"bootstrap.servers": leader.address, "enable.idempotence": True})
    for done in range(count):
        for topic, partition in partitions:
            producer.produce(topic, bytes(MESSAGE_BYTES), partition=partition)
        assert producer.flush(300) == 0
        print(f"{100 * (done + 1) // count} % written", end="\r", flush=True)


def consume(leader: Node, partitions: list[tuple[str, int]], count: int) -> None:
    """Every consumer has a Fetch in flight until it has read everything."""
    waiting = selectors.DefaultSelector()

    def fetch(kafka: Connection, topic: str, partition: int, offset: int) -> None:
        kafka.send(FETCH, 12, topics=one_part(topic, index=partition, offset=offset, max_bytes=8 << 20))
        waiting.register(kafka.socket, selectors.EVENT_READ, (kafka, topic, partition, offset))
    for topic, partition in partitions:
        fetch(Connection(leader.port), topic, partition, 0)
    while waiting.get_map():
        for ready, _ in waiting.select():
            kafka, topic, partition, offset = waiting.unregister(ready.fileobj).data
            fetched = part_in(kafka.receive())
            assert fetched["error"] == 0, fetched["error"]
            batches = memoryview(fetched["records"])
            while batches:
                first, length, last_delta = struct.unpack_from(">qi11xi", batches)
                assert first == offset
                offset, batches = first + last_delta + 1, batches[12 + length:]
            if offset < count:
                fetch(kafka, topic, partition, offset)


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--consumers", type=int, default=1000, help="at most 10,000")
    parser.add_argument("--megabytes", type=int, default=10, help="what each consumer reads")
    options = parser.parse_args()
    count = options.megabytes * 1_000_000 // MESSAGE_BYTES
    partitions = [(f"backlog-{at // TOPIC_PARTITIONS}", at % TOPIC_PARTITIONS) for at in range(options.consumers)]
    resource.setrlimit(resource.RLIMIT_NOFILE, resource.getrlimit(resource.RLIMIT_NOFILE)[1:] * 2)
    cluster = Cluster(options.bin, ["--quiet"])
    try:
        [leader] = cluster.start(1)
        for topic in dict(partitions):
            make_log(cluster, topic, TOPIC_PARTITIONS)
        fill(leader, partitions, count)
        print(f"the leader took at most {rig.peak_mib(leader.process.pid)} MiB while it was filled")
        began = time.monotonic()
        consume(leader, partitions, count)
        print(f"{len(partitions)} consumers read everything in {time.monotonic() - began:.0f} s, "
              f"and the leader took at most {rig.peak_mib(leader.process.pid)} MiB")
    finally:
        cluster.close()


if __name__ == "__main__":
    main()
