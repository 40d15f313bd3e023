#!/usr/bin/env python3
"""How long a pair of PostgreSQL servers takes no writes when something dies, with Patroni and a store of three members.
Each round kills the primary, the store's master or both with kill -9, or cuts the primary's machine off from all
others (partition) or from the other server's alone (link). Then it mends that again. Meanwhile a client commits
numbered rows. Prints for each kind of fault how often two servers took writes side by side, how many acknowledged rows
are missing, how often the primary changed, and the longest time without an acknowledged row.

Needs root, for a network of machines, and what tests/cluster/keys/patroni_test.py needs."""
import collections
import os
import shutil
import statistics
import sys
import time

import rig
import postgres
import stores
from harness import network

KINDS = ("primary", "master", "both", "partition", "link")
KEEPS_PRIMARY = ("master", "link")  # the others need another one

Round = collections.namedtuple("Round", "gap_s is_other two_primaries lost load")


def one_round(kind, store, pair):
    master, primary = stores.wait_for_leader(store), pair.wait_until_whole()
    pair.writer.wait_for_row(since=time.monotonic())
    broken = {"primary": [primary], "master": [master], "both": [primary, master]}.get(kind, [])
    began = time.monotonic()
    for one in broken:
        one.kill()
    if not broken:
        host, *others = sorted((node.host for node in store.nodes),
                               key=lambda host: host is not store.nodes[pair.servers.index(primary)].host)
        store.network.cut(host, others if kind == "partition" else others[:1])
    if kind in KEEPS_PRIMARY:
        time.sleep(pair.times["ttl"] + pair.times["loop_wait"])  # a lock that is lost by that is missed by now
    else:
        pair.writer.wait_for_row(since=began, but_at=primary.name)
    load = os.getloadavg()[0]
    for one in broken:
        one.start()
    store.network.heal()
    stores.wait_for_leader(store)
    after = pair.wait_until_whole()
    pair.writer.wait_for_row(since=time.monotonic())
    side_by_side = pair.writer.writes_beside_the_next_primary(began)
    return Round(pair.writer.longest_gap(began), after is not primary, bool(side_by_side),
                 len(pair.lost_rows(after)), load)


def report(kind, rounds):
    gaps = [one.gap_s for one in rounds]
    print(f"{kind:10}{len(rounds):7}{sum(one.two_primaries for one in rounds):15}{rounds[-1].lost:14}"
          f"{sum(one.is_other for one in rounds):17}{statistics.median(gaps):11.2f}{max(gaps):10.2f}"
          f"{statistics.mean(one.load for one in rounds):7.1f}", flush=True)


def measure(store, pair, kinds, count):
    store.start_members()
    pair.add_servers_beside(store.nodes)
    pair.wait_until_whole()
    pair.start_writer()
    results = {}
    for kind in kinds:
        results[kind] = []
        for number in range(count):
            results[kind].append(one_round(kind, store, pair))
            print(f"{time.strftime('%H:%M:%S')} {kind} {number + 1}: {results[kind][-1]}", file=sys.stderr, flush=True)
    print("fault      rounds  two primaries  missing rows  another primary  median (s)  worst (s)  load")
    for kind, rounds in results.items():
        report(kind, rounds)


def main():
    parser = rig.parser_of(__doc__)
    parser.add_argument("--store", choices=("bellwether", "etcd"), default="bellwether", help="under Patroni")
    parser.add_argument("--driver", choices=postgres.DRIVERS, default="consul", help="Patroni's")
    parser.add_argument("--rounds", type=int, default=5, help="of each kind")
    parser.add_argument("--kinds", nargs="+", choices=KINDS, default=KINDS, help="of faults")
    parser.add_argument("--ttl", type=int, default=postgres.TIMES["ttl"], help="Patroni's, in seconds")
    options = parser.parse_args()
    driver = "etcd3" if options.store == "etcd" else options.driver
    reason = network.why_not() or postgres.why_not(driver)
    if not reason and options.store == "etcd" and not shutil.which("etcd"):
        reason = "not installed: etcd-server"
    if reason:
        sys.exit(f"patroni_failover.py: {reason}")
    pair = postgres.Pair(driver, f"{network.SUBNET}.0/24", ttl=options.ttl)
    store = None
    try:
        store = stores.Bellwether(options.bin, postgres.STORE_FLAGS) if options.store == "bellwether" else stores.Etcd()
        measure(store, pair, options.kinds, options.rounds)
    except BaseException:
        print(pair.describe(), file=sys.stderr)
        raise
    finally:
        pair.close()
        if store:
            store.close()


if __name__ == "__main__":
    main()
