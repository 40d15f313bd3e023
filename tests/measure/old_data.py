#!/usr/bin/python3
"""How fast each reader of old data gets a whole topic from one node, beside a plain read of the node's files.

Needs python3-confluent-kafka, curl, and four times the largest size below TMPDIR. docs/internals/measuring.md
describes the method."""
import contextlib
import itertools
import json
import pathlib
import shutil
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable

import confluent_kafka
import rig
from harness.cluster import Cluster
from harness.waiting import until
from kafka_programs import make_log
from small_kafka import Connection
from small_kafka_share import ACCEPT, EARLIEST, Worker, configure, error_in
from versus_kafka import System, keep_pages, write_lines

TOPIC, PARTITIONS, MESSAGE_BYTES = "old", 12, 1000
BATCHES = {"1KB": 1, "16KB": 16, "1MB": 960}


class Readers:
    """Each reader gets the whole topic, and may return a function that tidies up after the timed part."""

    def __init__(self, cluster: Cluster, count: int) -> None:
        self.cluster, self.count = cluster, count
        [self.node] = cluster.start(1)
        self.system = System("", self.node.data, {self.node.port: self.node.process.pid})
        self.url = f"http://{self.node.address}/v1/topics/{TOPIC}/messages"
        self.numbers = itertools.count()

    def fill(self, lines: list[bytes], batch_messages: int) -> None:
        make_log(self.cluster, TOPIC, PARTITIONS)
        producer = confluent_kafka.Producer({"bootstrap.servers": self.node.address, "enable.idempotence": True,
                                             "batch.num.messages": batch_messages, "linger.ms": 200})
        for number in range(self.count):
            producer.produce(TOPIC, lines[number % len(lines)], f"{number:08}", number % PARTITIONS)
            if number % (4 * PARTITIONS * BATCHES["1MB"]) == 0:
                assert producer.flush(300) == 0
        assert producer.flush(300) == 0

    def ctl(self, command: str, *words: object) -> None:
        subprocess.run([self.cluster.program("bellwetherctl"), command, "--clusterip", self.node.address,
                        *map(str, words)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=True)

    def plain(self) -> None:
        self.system.fill_page_cache()

    def tail(self) -> None:
        self.ctl("tail", "--topic", TOPIC, "--from", "earliest")

    def http(self) -> None:
        subprocess.run(["curl", "-sSf", "-o", "/dev/null", self.url], check=True)

    def export(self) -> None:
        self.ctl("export", "--topic", TOPIC)

    def search(self) -> None:
        offset, found = "earliest", 0
        while offset is not None:
            with urllib.request.urlopen(f"{self.url}?key={self.count - 1:08}&offset={offset}") as response:
                *matches, last = map(json.loads, response)
            found += len(matches)
            offset = ",".join(map(str, last["next"])) if last["end"] == "scan-limit" else None
        assert found == 1, found

    def backup(self) -> Callable[[], object]:
        folder = self.cluster.directory / "backup"
        self.ctl("backup", folder)
        return lambda: shutil.rmtree(folder)

    def member(self) -> Callable[[], object]:
        new = self.cluster.new_node()
        new.start("--clusterip", self.node.address, *self.cluster.flags)
        until(lambda: self.cluster.is_voter(new), "the new member votes", 600)

        def remove() -> None:
            self.ctl("remove", new.id)
            new.kill()
            shutil.rmtree(new.data, ignore_errors=True)
        return remove

    def share(self) -> None:
        group = f"workers-{next(self.numbers)}"
        with Worker(lambda: Connection(self.node.port), group, [TOPIC]) as worker:
            assert configure(worker.kafka, group, EARLIEST) == 0
            worker.join()
            left, ranges = self.count, {}
            while left > 0:
                if time.monotonic() >= worker.next_heartbeat:
                    worker.heartbeat()
                # Parsing the records would make this client the limit, so it accepts whatever it has acquired.
                worker.begin_to_fetch(topics=[
                    {"id": topic, "parts": [{"index": index, "ranges": ranges.get(index, [])} for index in parts]}
                    for topic, parts in worker.assignment.items()])
                response = worker.receive()
                assert error_in(response) == 0
                ranges = {part["index"]: [{"first": run["first"], "last": run["last"], "types": [ACCEPT]}
                                          for run in part["acquired"]]
                          for topic in response["topics"] for part in topic["parts"]}
                left -= sum(run["last"] + 1 - run["first"] for runs in ranges.values() for run in runs)
            worker.close()

    def measure(self, name: str, is_cold: bool) -> str:
        self.system.drop_page_cache() if is_cold else self.system.fill_page_cache()
        began, cpu_s = time.monotonic(), self.system.cpu_s()
        tidy_up = getattr(self, name)()
        seconds, cpu_s = time.monotonic() - began, self.system.cpu_s() - cpu_s
        if tidy_up:
            tidy_up()
        size = self.count * MESSAGE_BYTES
        if name == "plain":
            return f"{sum(path.stat().st_size for path in self.node.data.rglob('*')) / seconds / 1e6:.0f}"
        return f"{size / seconds / 1e6:.0f} ({cpu_s / size * 1e9:.1f})"


READERS = ("plain", "tail", "http", "export", "search", "backup", "member", "share")


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", nargs="+", choices=READERS, default=READERS, help="the readers")
    parser.add_argument("--megabytes", nargs="+", type=int, default=[100, 1000], help="the sizes of the topic")
    parser.add_argument("--batches", nargs="+", choices=BATCHES, default=["1KB", "1MB"], help="the sizes of a batch")
    parser.add_argument("--keep-gib", type=float, default=8, help="free memory to keep from a virtual machine's host")
    options = parser.parse_args()
    with tempfile.NamedTemporaryFile() as file:
        write_lines(pathlib.Path(file.name), MESSAGE_BYTES)
        lines = file.read().splitlines()
    print(f"{'MB/s (CPU seconds of the node per GB)':38}", *(name.rjust(12) for name in options.only))
    with keep_pages(options.keep_gib):
        for megabytes, batch in itertools.product(options.megabytes, options.batches):
            with contextlib.closing(Cluster(options.bin, ["--quiet"])) as cluster:
                readers = Readers(cluster, megabytes * 1_000_000 // MESSAGE_BYTES)
                readers.fill(lines, BATCHES[batch])
                for files, cache in itertools.product(("segments", "packed"), ("cached", "cold")):
                    if (files, cache) == ("packed", "cached"):
                        readers.system.pack()
                    print(f"{f'{megabytes} MB, {batch}, {files}, {cache}':38}",
                          *(readers.measure(name, cache == "cold").rjust(12) for name in options.only), flush=True)


if __name__ == "__main__":
    main()
