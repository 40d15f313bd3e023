#!/usr/bin/env python3
"""How long Kafka's clients pause, with their default settings, when the leader is cut off from its peers but not from
them. Each client has a producer and a consumer in a group. The pause is the longest time in which the consumer gets
no message, so it includes the producer's. Clients are named as for clients_failover.py. Needs root, for namespaces.
"""
import itertools
import os
import threading
import time

import rig
from clients_failover import PARTS, Client, Driver
from harness.network import NetworkCluster
from harness.waiting import until
from kafka_programs import make_log


def start(client: Client) -> Driver:
    """Returns the consumer."""
    make_log(client.cluster, client.log, PARTS)
    producer = Driver(client, "produce")
    threading.Thread(target=producer.feed, args=("only", client.input_ends), daemon=True).start()
    client.join()
    return client.consumers[0]


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("clients", nargs="+", metavar="CLIENT")
    parser.add_argument("--cuts", type=int, default=5, help="how often the leader is cut off")
    parser.add_argument("--seconds", type=float, default=15, help="how long each cut lasts")
    options = parser.parse_args()
    os.environ["DEFAULT_SETTINGS"] = "1"
    cluster = NetworkCluster(options.bin, ["--quiet"])
    try:
        cluster.start(3)
        clients = [Client(cluster, number, name) for number, name in enumerate(options.clients)]
        consumers = [start(client) for client in clients]
        for _ in range(options.cuts):
            leader = cluster.wait_until_whole(3)
            whole = time.monotonic()
            until(lambda: all(one.times and one.times[-1] > whole + 2 for one in consumers), "all consumers read")
            began = time.monotonic()
            cluster.network.cut(leader.host, cluster.hosts(cluster.nodes))
            time.sleep(options.seconds)
            for client, consumer in zip(clients, consumers):
                times = [began, *(at for at in consumer.times if at > began), time.monotonic()]
                client.pauses.append(max(later - at for at, later in itertools.pairwise(times)))
            cluster.network.heal()
        for client in clients:
            print(f"{client.log}: pauses of", ", ".join(f"{pause:.1f}" for pause in client.pauses), "s")
    finally:
        cluster.close()


if __name__ == "__main__":
    main()
