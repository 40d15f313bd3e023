#!/usr/bin/env python3
"""Bellwether beside Apache Kafka where the network is the limit. Needs root, kcat, Java, Maven and micromamba.

Each server has a link of the given rate, and the clients' link has no limit. Six producers and three consumers use
15 partitions. Each line has the MB/s of uncompressed JSON messages, and the use of each server's uplink."""
import argparse
import concurrent.futures
import contextlib
import itertools
import multiprocessing
import pathlib
import shlex
import subprocess
import time

import rig
import apache_kafka
import conda_forge
from harness import network, processes
from harness.waiting import until
from kafka_programs import make_log
from versus_kafka import write_lines

PARTITIONS, PRODUCERS, CONSUMERS = 15, 6, 3
SYSTEMS = ["bellwether", "spread", "kafka"]


def java_reader(version: str = apache_kafka.VERSION) -> list[str]:
    jars = apache_kafka.class_path([f"org.apache.kafka:kafka-clients:{version}", apache_kafka.LOGGER])
    classes = apache_kafka.CACHE / f"reader-{version}"
    subprocess.run(["javac", "-cp", jars, "-d", classes, pathlib.Path(__file__).parent / "versus_drivers/Reader.java"],
                   check=True)
    return [*apache_kafka.JAVA, "-cp", f"{jars}:{classes}", "Reader"]


class Loads:
    def __init__(self, cluster: network.NetworkCluster, server: str, mbit: int, options: argparse.Namespace) -> None:
        self.cluster, self.server, self.mbit, self.options = cluster, server, mbit, options
        self.kcat = f"LD_PRELOAD={options.librdkafka} kcat -E -X log_level=3 -b {server}"
        # The messages grow with the link, or the clients' CPU time would be the limit.
        self.size = max(mbit // 10, 1) * 100
        self.lines = cluster.directory / "lines"
        write_lines(self.lines, self.size)
        self.outputs = [cluster.directory / f"read-{number}" for number in range(CONSUMERS)]

    def counters(self) -> list[float]:
        """Returns the time, and the MB that were written, read, and sent on each uplink."""
        queries = " ".join(f"-t t:{partition}:-1" for partition in range(PARTITIONS))
        ends = subprocess.check_output(f"{self.kcat} -m 30 -Q {queries}", shell=True, text=True)
        devices = dict(line.strip().split(":") for line in pathlib.Path("/proc/net/dev").read_text().splitlines()[2:])
        return [time.monotonic(), sum(int(line.split()[-1]) for line in ends.splitlines()) * self.size / 1e6,
                sum(file.stat().st_size for file in self.outputs if file.exists()) * self.size / 1e6,
                *(int(devices[f"from{host.number}"].split()[8]) / 1e6 for host in self.cluster.network.hosts)]

    def consumer(self, client: str, load: str) -> str:
        if client == "java":
            return shlex.join([*self.options.java, self.server, "latest" if load == "live" else "earliest", "."])
        return f"{self.kcat} -t t -C -o {'end' if load == 'live' else 'beginning'} -u -f ."

    def run(self, load: str, client: str) -> str:
        producer = (f"while cat {self.lines}; do :; done | {self.kcat} -t t -P -X enable.idempotence=true "
                    f"-X queue.buffering.max.kbytes=8192 -X compression.type={'lz4' if load == 'lz4' else 'none'}")
        outputs = self.outputs if client else []
        commands = [f"{self.consumer(client, load)} >{file}" for file in outputs]
        with contextlib.ExitStack() as running:
            for file in outputs:
                file.write_text("")
            for command in commands + [producer] * (0 if load == "backlog" else PRODUCERS):
                running.callback(processes.kill, processes.start(["sh", "-c", command], stderr=subprocess.DEVNULL))
            until(lambda: all(file.stat().st_size for file in outputs), "all consumers read")
            time.sleep(self.options.seconds / 2)
            before = self.counters()
            time.sleep(self.options.seconds / (2 if load == "backlog" else 1))
            elapsed, written, read, *sent = (new - old for new, old in zip(self.counters(), before))
            # The backlog has to last although every server's link delivers it.
            backlog_mb = len(sent) * self.mbit / 8 * self.options.seconds / CONSUMERS
            while load == "writes" and self.counters()[1] < backlog_mb:
                time.sleep(1)
        time.sleep(2)
        uplinks = " ".join(f"{mb / elapsed * 8 / self.mbit:4.0%}" for mb in sent)
        return f"{load:8}{client:11}written {written / elapsed:5.1f}  read {read / elapsed:5.1f}  uplinks {uplinks}"


def measure(system: str, servers: int, mbit: int, options: argparse.Namespace) -> None:
    flags = ["--quiet", "--spread-consumers", "auto" if system == "spread" else "never"]
    with contextlib.ExitStack() as running:
        cluster = running.enter_context(contextlib.closing(network.NetworkCluster(options.bin, flags)))
        if system == "kafka":
            hosts = [cluster.network.add_host() for _ in range(servers)]
            settings = [f"min.insync.replicas={servers // 2 + 1}", f"num.partitions={PARTITIONS}", *apache_kafka.QUICK]
            port, *_ = running.enter_context(apache_kafka.brokers(servers, rig.KAFKA_JVM, settings, hosts))
            server = f"{hosts[0].ip}:{port}"
            subprocess.run(["kcat", "-b", server, "-t", "t", "-P"], input=b"first", check=True)
        else:
            server = cluster.start(servers)[0].address
            make_log(cluster, "t", PARTITIONS)
        for host in cluster.network.hosts:
            host.limit_at_switch(mbit)
        loads = Loads(cluster, server, mbit, options)
        for load, client in [("writes", ""), *itertools.product(("live", "backlog"), options.consumers), ("lz4", "")]:
            print(f"{servers} x {mbit:4} Mbit/s  {system:11}{loads.run(load, client)}", flush=True)


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--links", nargs="+", default=["3x100", "5x100", "3x1000"], help="SERVERSxMBIT")
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS, default=SYSTEMS,
                        help="spread is Bellwether with --spread-consumers auto")
    parser.add_argument("--consumers", nargs="*", choices=["librdkafka", "java"], default=["librdkafka", "java"])
    parser.add_argument("--seconds", type=float, default=12, help="the length of each measurement")
    options = parser.parse_args()
    if obstacle := network.why_not():
        parser.error(obstacle)
    # Nothing can be downloaded from within the network.
    options.librdkafka, options.java = conda_forge.library("librdkafka.so.1"), java_reader()
    apache_kafka.class_path()
    for links, system in itertools.product(options.links, options.systems):
        servers, mbit = map(int, links.split("x"))
        # A process can enter only one network.
        with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
            pool.submit(measure, system, servers, mbit, options).result()


if __name__ == "__main__":
    main()
