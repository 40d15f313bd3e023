#!/usr/bin/env python3
"""What a follower's confirmation adds to a Fetch that reaches the end of its partition, on loopback (KA17).

One consumer fetches the only message of a topic again and again, in turns at the leader and at a follower."""
import contextlib
import pathlib
import statistics
import time

import rig
from harness.cluster import Cluster
from harness.waiting import until
from small_kafka import FETCH, Connection


def fetch_us(kafka: Connection, rack: str) -> float:
    """Returns the time of one Fetch, or 0 if the node has not served it."""
    began = time.perf_counter()
    response = kafka.ask(FETCH, 11, rack=rack, topics=[{"name": "messages", "parts": [{"index": 0, "offset": 0}]}])
    return (time.perf_counter() - began) * 1e6 if response["topics"][0]["parts"][0]["records"] else 0


def measure(programs: pathlib.Path, count: int) -> None:
    with contextlib.closing(Cluster(programs, [*rig.PATIENT, "--rack", "a"])) as cluster:
        leader, follower, _ = cluster.start(3)
        cluster.ctl("append", "hello").check_returncode()
        with Connection(leader.port) as at_leader, Connection(follower.port) as at_follower:
            until(lambda: fetch_us(at_follower, "a"), "the follower serves")
            pairs = [(fetch_us(at_leader, ""), fetch_us(at_follower, "a")) for _ in range(count)]
    direct, confirmed = map(statistics.median, zip(*pairs))
    print(f"{programs}: median {direct:.0f} µs at the leader, {confirmed:.0f} µs at a follower")


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--compare", nargs="+", type=pathlib.Path, default=[], help="the folders of other builds")
    parser.add_argument("--count", type=int, default=20_000, help="the requests at each node")
    options = parser.parse_args()
    for programs in [*options.compare, options.bin]:
        measure(programs, options.count)


if __name__ == "__main__":
    main()
