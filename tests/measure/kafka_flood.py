#!/usr/bin/python3
"""Whether a healthy cluster refuses, loses or reorders anything while many producers of librdkafka write at full speed
without idempotence. Each producer has a connection and a partition of its own. Needs python3-confluent-kafka.
"""
import sys
import time

import confluent_kafka
import rig
from harness.cluster import Cluster
from harness.curl import curl
from kafka_programs import make_log

MESSAGE_BYTES = 10_000


def produce(addresses: str, acks: str, producers: int, count: int) -> list[confluent_kafka.Producer]:
    """Returns the producers, since one with acks=0 has to keep its connection until the leader has read everything."""
    settings = {"bootstrap.servers": addresses, "acks": acks, "log_level": 2}
    clients = [confluent_kafka.Producer(settings) for _ in range(producers)]
    for number in range(count):
        value = b"%d" % number
        for partition, client in enumerate(clients):
            client.produce("flood", value.ljust(MESSAGE_BYTES), partition=partition)
    assert all(client.flush(300) == 0 for client in clients)
    return clients


def count_in_order(addresses: str, producers: int, total: int) -> int:
    consumer = confluent_kafka.Consumer({"bootstrap.servers": addresses, "group.id": "flood"})
    consumer.assign([confluent_kafka.TopicPartition("flood", partition, 0) for partition in range(producers)])
    read = in_order = 0
    while read < total and (messages := consumer.consume(min(1000, total - read), 15)):
        read += len(messages)
        in_order += sum(int(message.value()) == message.offset() for message in messages)
    consumer.close()
    return in_order


def main() -> int:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--producers", type=int, default=64, help="at most 256")
    parser.add_argument("--megabytes", type=int, default=20, help="what each producer writes")
    parser.add_argument("--acks", default="all", choices=("all", "0"), help="the producers' setting")
    options = parser.parse_args()
    count = options.megabytes * 1_000_000 // MESSAGE_BYTES
    total = count * options.producers
    cluster = Cluster(options.bin, ["--quiet"])
    try:
        addresses = ",".join(node.address for node in cluster.start(3))
        leader = cluster.wait_until_whole(3)
        make_log(cluster, "flood", options.producers)
        began = time.monotonic()
        clients = produce(addresses, options.acks, options.producers, count)
        print(f"{len(clients)} producers sent {total} messages in {time.monotonic() - began:.1f} s")
        in_order = count_in_order(addresses, options.producers, total)
        lines = curl(leader, "/metrics").body.decode().splitlines()
        refused = sum(float(line.split()[-1]) for line in lines if '"Produce"' in line and '"NONE"' not in line)
        print(f"{in_order} stand at their offsets; {refused:.0f} requests were refused")
        return 0 if in_order == total and refused == 0 else 1
    finally:
        cluster.close()


if __name__ == "__main__":
    sys.exit(main())
