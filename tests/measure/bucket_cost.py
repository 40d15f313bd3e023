#!/usr/bin/python3
"""The continuous backup with Garage on loopback. Needs kcat, python3-confluent-kafka and python3-etcd3.

    size     the time and peak memory of a first upload and of its restore
    latency  appends without a bucket, with one, and with one that hangs
    loss     what a restore lacks after three nodes under load are killed and erased
    link     lease renewals during a first upload over 20 Mbit/s; run it as root under `unshare --net`"""
import argparse
import collections
import contextlib
import itertools
import os
import shutil
import signal
import socket
import subprocess
import time

import rig
import etcd3
import s3_server
from archive_test import values
from confluent_kafka import Consumer, Producer, TopicPartition
from harness import processes
from harness.cluster import Cluster, Node
from harness.waiting import until
from kafka_programs import make_log

URL = "s3://acme/prod"


def fill(node: Node, gigabytes: float) -> None:
    subprocess.run(f"yes {'x' * 9999} | head -n {int(gigabytes * 100_000)} | kcat -b {node.address} -Pt filler",
                   shell=True, check=True)


def restart_with_bucket(cluster: Cluster) -> Node:
    for node in cluster.nodes:
        node.kill()
    for node in cluster.nodes:
        node.start(*node.flags, "--bucket", URL)
    return cluster.wait_until_serving()


def erase_and_restore(cluster: Cluster) -> Node:
    for node in cluster.nodes:
        node.kill()
    for node in cluster.nodes:
        shutil.rmtree(node.data)
    began, node = time.monotonic(), cluster.new_node()
    child = processes.start([cluster.program("bellwetherctl"), "restore", URL, "--data-dir", node.data],
                            stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(child.pid, 0)
    assert status == 0
    print(f"restore: {time.monotonic() - began:.1f} s, at most {usage.ru_maxrss // 1024} MiB")
    node.start("--quiet", "--clusterip", node.address)
    until(lambda: cluster.is_voter(node), "the restored node leads")
    return node


def size(cluster: Cluster, _: s3_server.Server, options: argparse.Namespace) -> None:
    fill(cluster.add_node(), options.gigabytes)
    cluster.nodes[0].stop()
    node, began = restart_with_bucket(cluster), time.monotonic()
    while not node.status()["bucket"]["current"]:
        time.sleep(0.2)  # asking more often would take CPU time from the upload
    print(f"upload: {time.monotonic() - began:.1f} s, the node at most {rig.peak_mib(node.process.pid)} MiB")
    erase_and_restore(cluster)


def latency(cluster: Cluster, server: s3_server.Server, _: argparse.Namespace) -> None:
    rig.tell("without a bucket", rig.Appends(cluster.start(3)[0], 500, 1000).during(21))
    appends = rig.Appends(restart_with_bucket(cluster), 500, 1000)
    rig.tell("with a bucket", appends.during(21))
    server.process.send_signal(signal.SIGSTOP)
    rig.tell("with a bucket that hangs", appends.during(21))


def loss(cluster: Cluster, _: s3_server.Server, options: argparse.Namespace) -> None:
    cluster.flags += ["--bucket", URL]
    node = cluster.start(3)[0]
    make_log(cluster, "orders", 2)
    settings = {"bootstrap.servers": node.address, "log_level": 0}
    producer, store = Producer({**settings, "transactional.id": "one"}), etcd3.client("127.0.0.1", node.port)
    group = Consumer({**settings, "group.id": "billing"}).consumer_group_metadata()
    producer.init_transactions()
    acknowledged, end = [], time.monotonic() + 28
    for number in itertools.takewhile(lambda _: time.monotonic() < end, itertools.count()):
        store.put(f"{number:06}", "x")
        producer.begin_transaction()
        for partition in (0, 1):
            producer.produce("orders", str(number), partition=partition)
        # Each earlier transaction has left a message and a marker, so the group resumes at this one's message.
        producer.send_offsets_to_transaction([TopicPartition("orders", 0, 2 * number)], group)
        producer.commit_transaction()
        acknowledged.append(time.monotonic())
    node = erase_and_restore(cluster)
    counts = collections.Counter(values(node, "orders"))
    assert counts == {str(number): 2 for number in range(len(counts))}, "a transaction is torn or missing"
    assert len(list(etcd3.client("127.0.0.1", node.port).get_all())) - len(counts) in (0, 1)
    consumer = Consumer({"bootstrap.servers": node.address, "group.id": "billing"})
    consumer.subscribe(["orders"])
    assert int(consumer.poll(30).value()) == len(counts) - 1, "the group resumes elsewhere"
    lost_s = end - [*acknowledged, end][len(counts)]
    print(f"{len(counts)} of {len(acknowledged)} transactions and keys are back: all but the last {lost_s:.1f} s")


def link(cluster: Cluster, _: s3_server.Server, options: argparse.Namespace) -> None:
    fill(cluster.start(3)[0], 0.08)
    cluster.wait_until_whole(3)
    subprocess.run("tc qdisc add dev lo root tbf rate 20mbit burst 32kb latency 400ms".split(), check=True)
    leader = restart_with_bucket(cluster)
    follower = next(node for node in cluster.nodes if node is not leader)
    lease, took, ballot = etcd3.client("127.0.0.1", follower.port, timeout=2).lease(3), [], leader.status()["ballot"]
    while not follower.status()["bucket"]["restore_point_ms"]:
        began = time.monotonic()
        assert lease.refresh()[0].TTL > 0, "the lease has expired"
        took.append(1000 * (time.monotonic() - began))
        time.sleep(0.1)  # this is the pace of the renewals
    rig.tell(f"renewals, of which none failed, {'without' if leader.status()['ballot'] == ballot else 'with'} "
             "an election", took)


def main() -> None:
    measures = {measure.__name__: measure for measure in (size, latency, loss, link)}
    parser = rig.parser_of(__doc__)
    parser.add_argument("measure", choices=measures)
    parser.add_argument("--gigabytes", type=float, default=1)
    options = parser.parse_args()
    if options.measure == "link":
        if len(socket.if_nameindex()) > 1:
            parser.error("link slows down the loopback device, so run it under unshare --net")
        subprocess.run("ip link set lo up mtu 1500".split(), check=True)
    with s3_server.garage() as server, contextlib.closing(Cluster(options.bin, ["--quiet"])) as cluster:
        key = cluster.directory / "backup.key"
        subprocess.run([cluster.program("bellwetherctl"), "secret", key], check=True, capture_output=True)
        os.environ.update(server.environment, BELLWETHER_BUCKET_KEY=str(key))
        measures[options.measure](cluster, server, options)


if __name__ == "__main__":
    main()
