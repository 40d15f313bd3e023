#!/usr/bin/env python3
"""What a crowd costs the others: many idle connections and many readers of server-sent events at the leader of three nodes, while
one client appends at a steady rate. The time until each acknowledgement is measured by turns, alone and beside the crowd; and
what each connection of the crowd takes of the node's memory. Idle connections and readers come up to the limit of a node, 10,000."""
import contextlib
import resource
import selectors
import socket
import statistics
import subprocess
import sys
import threading

import rig
from harness.cluster import Cluster
from harness.waiting import until

READ = b"GET /v1/messages?follow=true&offset=%d HTTP/1.1\r\nHost: x\r\nAccept: text/event-stream\r\n\r\n"
LEFT = 40  # places for members, for the one that appends, and for a scrape


def open_many(address, count, said=b""):
    host, port = address.rsplit(":", 1)
    opened = []
    for number in range(count):  # from several addresses: one has too few ports
        one = socket.create_connection((host, int(port)), source_address=(f"127.0.0.{2 + number % 9}", 0), timeout=30)
        one.sendall(said)
        opened.append(one)
    return opened


def crowd(address, idle, readers, begin):
    """A process of its own: holds its connections and reads what comes, until each has heard as much as its standard input
    says at last."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    kept = open_many(address, idle, b'{"type":"leader"}\n')
    for one in kept:
        one.recv(4096)
    print("idle", flush=True)
    sys.stdin.readline()
    reading = open_many(address, readers, READ % begin)
    selector = selectors.DefaultSelector()
    for one in reading:
        one.setblocking(False)
        selector.register(one, selectors.EVENT_READ)
    enough = []
    threading.Thread(target=lambda: enough.append(int(sys.stdin.readline() or 0)), daemon=True).start()
    heard = dict.fromkeys(reading, 0)
    told = False
    while not enough or min(heard.values(), default=enough[0]) < enough[0]:
        for key, _ in selector.select(0.1):
            heard[key.fileobj] += key.fileobj.recv(65536).count(b"data: ")
        if not told and all(heard.values()):
            told = True
            print("reading", flush=True)
    print(min(heard.values(), default=0), max(heard.values(), default=0), flush=True)


class Crowd:
    def __init__(self, address, idle, readers, begin):
        self.process = subprocess.Popen([sys.executable, __file__, "--hold", address, str(idle), str(readers), str(begin)],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def wait_for(self, word):
        said = self.process.stdout.readline().strip()
        if said != word:
            raise AssertionError(f"the crowd says {said!r} instead of {word!r}")

    def go_on(self):
        self.process.stdin.write("go on\n")
        self.process.stdin.flush()

    def end(self, enough):
        """What the slowest and the quickest reader heard, once all have heard so much."""
        try:
            out, _ = self.process.communicate(f"{enough}\n", timeout=60)
        finally:
            self.process.kill()
        return [int(word) for word in out.split()]


def run(cluster, idle, readers, rate, seconds, turns):
    """By turns: {"alone": [ms], "crowd": [ms]}, and KiB of memory of an idle connection and of a reader."""
    cluster.start(3)
    leader = cluster.wait_until_whole(3)
    appends = rig.Appends(leader, rate, 100)
    took, memory = {"alone": [], "crowd": []}, []
    appends.during(1)
    for _ in range(turns):
        took["alone"] += appends.during(seconds)
        begin, before = appends.one() + 1, rig.resident_kib(leader)
        there = Crowd(leader.address, idle, readers, begin)
        there.wait_for("idle")
        with_idle = rig.resident_kib(leader)
        there.go_on()
        until(lambda: appends.one() and connections(leader) >= idle + readers, "the crowd is there")
        appends.one()
        there.wait_for("reading")
        memory.append(((with_idle - before) / max(idle, 1), (rig.resident_kib(leader) - with_idle) / max(readers, 1)))
        took["crowd"] += appends.during(seconds)
        last = appends.one()
        least, most = there.end(last - begin)  # one less: a word that comes in two pieces is not counted
        if readers and (least < last - begin or most > last - begin + 1):
            raise AssertionError(f"the readers heard {least} to {most} of {last - begin + 1} messages")
        until(lambda: connections(leader) < LEFT, "the crowd is gone")
    return took, memory[0]  # what the first one took is reused by the next


def connections(node):
    with socket.create_connection(("127.0.0.1", node.port), timeout=30) as scrape:
        scrape.sendall(b"GET /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        text = scrape.makefile("rb").read().decode()
    return int(next(line for line in text.splitlines() if line.startswith("bellwether_connections ")).split()[1])


def main():
    if sys.argv[1:2] == ["--hold"]:
        return crowd(sys.argv[2], *map(int, sys.argv[3:]))
    parser = rig.parser_of(__doc__)
    parser.add_argument("--readers", type=int, default=1000, help="of server-sent events")
    parser.add_argument("--idle", type=int, default=9000 - LEFT, help="connections")
    parser.add_argument("--rate", type=float, default=20, help="messages a second")
    parser.add_argument("--seconds", type=float, default=10, help="of each turn")
    parser.add_argument("--turns", type=int, default=2, help="alone and beside the crowd")
    options = parser.parse_args()
    with contextlib.closing(Cluster(options.bin, rig.PATIENT)) as cluster:
        took, (of_idle, of_reader) = run(cluster, options.idle, options.readers, options.rate, options.seconds, options.turns)
    for what, times in took.items():
        rig.tell(what, times)
    print(f"crowd / alone: p50 {statistics.median(took['crowd']) / statistics.median(took['alone']):.2f}, "
          f"p99 {rig.p99(took['crowd']) / rig.p99(took['alone']):.2f}; "
          f"memory: {of_idle:.1f} KiB for each of {options.idle} idle connections, {of_reader:.1f} KiB for each of {options.readers} readers")
    return 0


if __name__ == "__main__":
    sys.exit(main())
