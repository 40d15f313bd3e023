#!/usr/bin/env python3
"""Real nodes under random faults that combine: processes killed, stopped and restarted, their power cut, members that leave and
come back, links cut in any pattern, one way too, lossy and slow ones, packets out of order, disks that are slow, hang or fail,
clocks that jump. Clients of all kinds write down what they asked and were told; at the end of each round everything is
healed, and what they were told is checked against the log of every member. Workers of a share group accept, release and
reject jobs, stall and crash; each job has to end as accepted or as a dead letter.

Needs root (network namespaces), `ip` and `nft`. Exit status: 0 all held, 1 something did not, 77 not possible here.
"""
import argparse
import collections
import gc
import itertools
import pathlib
import random
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parent / "cluster"), str(HERE.parents[1] / "tools")]
import folders  # noqa: E402
folders.add_to_path()
import broken  # noqa: E402
from clients import Batched, Exactly, Follower, LocalReader, Pipelined, Plain, Producer, Reader, Watcher  # noqa: E402
from faulty_cluster import FaultyCluster  # noqa: E402
from growth import Growth  # noqa: E402
from harness import network, packets, slow_links  # noqa: E402
from harness.waiting import TimedOut, until  # noqa: E402
from history import contradictions, leader_changes, longest_gap, problems  # noqa: E402
from http_clients import HttpFollower, HttpLines, HttpOnce, HttpPoster, HttpReader  # noqa: E402
from injection import Faults  # noqa: E402
from queue_clients import WorkQueue  # noqa: E402
from standstill import Standstill  # noqa: E402
from traffic import NODE_FLAGS, RENEWAL_MAX_S, Traffic  # noqa: E402

SKIPPED = 77
ROUND_S = 20  # then it is waited until all have everything
RESUMES_WITHIN_S = 120
LOOKS_MAX = 5  # at logs that differ in length
TOLD_BEFORE = 3  # of the things that were done before the longest gap
CLIENTS = ((Plain, 2), (Pipelined, 1), (Batched, 1), (Exactly, 2), (HttpPoster, 2), (HttpLines, 1), (HttpOnce, 2),
           (Reader, 1), (LocalReader, 1), (HttpReader, 1), (Follower, 1), (HttpFollower, 2), (Watcher, 1))


class Run:
    def __init__(self, cluster, options, say):
        seed = options.seed
        self.cluster = cluster
        self.judges_times = options.judge_times
        self.began = time.monotonic()
        self.standstill = Standstill()
        self.standstill.start()
        self.faults = Faults(cluster, seed, say, ends_processes=not options.soak)
        self.clients = [kind(f"{kind.__name__.lower()}{number}", cluster.nodes, seed)
                        for kind, count in CLIENTS for number in range(count)]
        self.clients.append(Producer("producer", cluster.nodes, seed, cluster.program("bellwether-producer"),
                                     cluster.directory / "producer"))
        self.traffic = Traffic(cluster, seed, options.backlog_readers) if options.link_mbit else None
        if self.traffic:
            self.clients += self.traffic.clients
        self.queue = WorkQueue(cluster, seed)
        self.clients += self.queue.clients

    def appends(self):
        return [append for client in self.clients for append in client.appends]

    def reads(self):
        return [read for client in self.clients for read in client.reads]

    def acknowledged(self):
        return sum(append.outcome == "stored" for append in self.appends())

    def acknowledged_since(self, moment):
        """Of the last ones that were asked for: there may be a million, and nobody has time for that just now."""
        return sum(append.answered is not None and append.answered > moment and append.outcome == "stored"
                   for client in self.clients for append in client.appends[-20:])

    def round(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.faults.step()
        self.faults.do(self.faults.calm)
        healed = time.monotonic()
        until(lambda: self.faults.availability.look() or self.acknowledged_since(healed) > 10, "messages are acknowledged again",
              seconds=RESUMES_WITHIN_S)
        self.cluster.wait_until_whole()
        self.queue.wait_for_progress(healed, RESUMES_WITHIN_S)
        renewals = self.traffic.check_renewals(self.judges_times) if self.traffic else []
        failed = [f"{client.name}: {client.failure!r}" for client in self.clients if client.failure]
        return failed + renewals + self.cluster.faults()

    def check(self):
        """After the last round: everything that the clients know against the log of every member."""
        self.faults.availability.stop()
        for client in self.traffic.clients if self.traffic else []:
            client.stopped.set()
        of_queue = self.queue.check(RESUMES_WITHIN_S)
        for client in self.clients:
            client.finish()
        self.cluster.wait_until_whole()
        logs = self.logs()
        return problems(self.appends(), self.reads(), logs, self.led()) + of_queue + self.cluster.faults(), logs

    def logs(self):
        """Of all members; again while they grow: what one passes on for a client that has gone may come in late."""
        for _ in range(LOOKS_MAX):
            logs = {node.name: packets.tail(node.address) for node in self.cluster.nodes}
            if len({len(log) for log in logs.values()}) == 1:
                break
        return logs

    def led(self):
        return [one for client in self.clients for one in client.led]

    def report(self, logs):
        appends = self.appends()
        outcomes = collections.Counter(append.outcome for append in appends for _ in append.messages)
        kinds = collections.Counter(append.client.rstrip("0123456789") for append in appends if append.outcome == "stored"
                                    for _ in append.messages)
        reads = collections.Counter(type(client).__name__.lower() for client in self.clients for _ in client.reads)
        # The producer says only at the end that it has all.
        times = [append.answered for append in appends if append.outcome == "stored" and append.client != "producer"]
        availability = self.faults.availability
        gap, began = longest_gap(times, availability.intervals)
        print(f"{len(next(iter(logs.values())))} messages in the log; asked for: {listed(outcomes)}\n"
              f"acknowledged: {listed(kinds)}\n"
              f"reads: {listed(reads)}\n"
              f"{sum(self.faults.done.values())} faults: {listed(self.faults.done)}\n"
              f"{leader_changes(self.led())} leader changes; "
              f"for {availability.seconds():.0f} of {time.monotonic() - self.began:.0f} s some node reached a majority, "
              f"the longest time without an acknowledgement then: {gap:.2f} s, of which this program itself stood still for "
              f"{self.standstill.seconds(began, began + gap):.2f} s ({self.standstill.seconds(self.began, time.monotonic()):.0f} s in all); "
              f"in it, or before:")
        before = [event for event in self.faults.story if event[0] < began][-TOLD_BEFORE:]
        for when, what in before + [event for event in self.faults.story if began <= event[0] <= began + gap]:
            print(f"  {when - began:6.2f} s  {what}")


def listed(counter):
    return ", ".join(f"{count} {name}" for name, count in counter.most_common())


def read_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", default="build/quick/bin", help="the folder of the programs (default: %(default)s)")
    parser.add_argument("--minutes", type=float, default=1, help="how long (default: %(default)s)")
    parser.add_argument("--nodes", type=int, default=3, choices=range(3, 8), help="how many (default: %(default)s)")
    parser.add_argument("--seed", type=int, default=random.randrange(1_000_000_000), help="of the order of the faults")
    parser.add_argument("--soak", action="store_true", help="only faults that end no process, so that what grows in one shows")
    parser.add_argument("--link-mbit", type=int, nargs="+", default=[], metavar="RATE",
                        help="limit each node's link to this many Mbit/s, and add bulk producers, backlog readers and lease "
                        "renewals; several rates go to the nodes in turn. Needs `tc`")
    parser.add_argument("--backlog-readers", type=int, default=16, metavar="N", help="with --link-mbit (default: %(default)s)")
    parser.add_argument("--judge-times", action="store_true",
                        help=f"with --link-mbit, fail if a lease renewal takes over {RENEWAL_MAX_S} s while there is no fault")
    parser.add_argument("--keep", action="store_true", help="leave the nodes' directories when something is wrong")
    parser.add_argument("--verbose", action="store_true", help="tell each fault when it is done")
    parser.add_argument("--broken", choices=broken.names(), help="a node that is broken on purpose, built for it: that it is found is "
                        "demanded, within --minutes; exit status 1 if not")
    return parser.parse_args()


def run(options):
    """What is wrong, a line each."""
    gc.disable()  # it would look at a million appends again and again, and all clients would wait
    cluster = FaultyCluster(options.bin, random.Random(options.seed), NODE_FLAGS if options.link_mbit else ())
    wrong = ["it was interrupted"]
    run = None
    try:
        cluster.start(options.nodes)
        for node, mbit in zip(cluster.nodes, itertools.cycle(options.link_mbit)):
            node.host.limit_at_switch(mbit)
        # A new member copies the same 200 MB at any rate, so its time limit grows on links below 100 Mbit/s.
        cluster.barrier_s *= 100 / min([100, *options.link_mbit])
        run = Run(cluster, options, say=(lambda text: print(text, flush=True)) if options.verbose else lambda text: None)
        for client in run.clients:
            client.start()
        end = time.monotonic() + 60 * options.minutes
        growth = Growth()
        wrong = []
        while time.monotonic() < end and not wrong:
            wrong = run.round(min(ROUND_S, max(1.0, end - time.monotonic())))
            growth.look(cluster.nodes)
            print(f"  {time.strftime('%H:%M:%S')}  {run.acknowledged()} acknowledged, ballot round {cluster.wait_for_leader().status()['ballot']['round']}, "
                  f"{sum(run.faults.done.values())} faults", flush=True)
        found, logs = run.check()
        wrong += found + growth.problems()
        run.report(logs)
        if run.traffic:
            wrong += run.traffic.check_load()
            print(f"limited links: {run.traffic.summary()}")
        print(f"queue: {run.queue.summary()}")
        print(f"growth: {growth.summary()}")
        return wrong
    except (AssertionError, OSError) as end:  # of a client; or a node does not come back, or answers no more
        print(cluster.describe())
        late = "it did not arrive completely: " if isinstance(end, (TimedOut, OSError)) else ""
        wrong = [*dict.fromkeys(cluster.faults()), f"{late}{end}"]
        # Members whose logs have diverged stop hearing each other, so a violation of safety often ends in a timeout.
        if run:
            wrong += contradictions(run.appends(), run.reads(), run.led())
            wrong += run.queue.history.contradictions()
        return wrong
    except BaseException:
        print(cluster.describe())
        raise
    finally:
        cluster.close(keep=options.keep and bool(wrong))


def main():
    options = read_arguments()
    if reason := network.why_not():
        print(f"faults: {reason}")
        return SKIPPED
    if options.broken:
        return 0 if broken.is_found(options.broken, options) else 1
    print(f"seed {options.seed}, {options.nodes} nodes, {options.minutes:g} min", flush=True)
    if reason := slow_links.why_not():
        print(f"without slow links: {reason}")
    wrong = run(options)
    for line in wrong[:20]:
        print("WRONG " + line)
    print("WRONG" if wrong else "nothing lost, doubled or reordered")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
