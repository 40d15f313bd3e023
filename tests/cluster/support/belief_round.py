"""One round of beliefs_test.py: new applications, ordinary events, faults, and the checks."""
import base64
import collections
import contextlib
import itertools
import math
import random
import signal
import threading
import time

import beliefs
import stores
from applications import KEYS, WATCHES, Applications
from harness.waiting import DEADLINE_S, TimedOut, until

WRITE_EVERY_S = 0.1
# Writes of this size fill the history of a store of 1 MiB within a few seconds.
BALLAST = "x" * 8000
# An election that stops all writes for longer is not ordinary, and members may then end their waits.
STALL_S = 2.5
# A lock can pass to a dead session, and each election restarts the timers of all sessions.
RECOVERY_S = 2 * DEADLINE_S
# Our watchers leave a member that hangs after about 2 s. Their queries would time out by themselves after a minute.
HANG_S = 30


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Writer(threading.Thread):
    """Raises the value of the busy key, and creates and deletes other keys so that the history is trimmed."""

    def __init__(self, nodes, prefix):
        super().__init__(daemon=True)
        self.prefix = prefix
        self.nodes = collections.deque(nodes)
        self.numbers = itertools.count(1)
        self.values = {}
        self.revision = 0
        self.times = []
        self.stopped = threading.Event()

    def key(self, name):
        return encoded(f"{self.prefix}{name}/value")

    def try_write(self, name, timeout):
        number = next(self.numbers)
        value = f"{number:08}"
        pair = {"key": self.key(name), "value": encoded(value)}
        writes = [{"request_put": pair},
                  {"request_delete_range": {"key": encoded("ballast/"), "range_end": encoded("ballast0")}} if number % 2
                  else {"request_put": {"key": encoded(f"ballast/{number}"), "value": encoded(BALLAST)}}]
        try:
            # The comparison keeps a write that has timed out from replacing a later one.
            response = stores.call(self.nodes[0], "kv/txn", timeout, failure=writes,
                                   compare=[{**pair, "target": "VALUE", "result": "GREATER"}])
        except OSError:
            self.nodes.rotate()
            return False
        self.values[name], self.revision = value, response["header"]["revision"]
        self.times.append(time.monotonic())
        return True

    def write_all(self):
        for name in KEYS:
            until(lambda: self.try_write(name, timeout=10), f"the {name} key is written")

    def run(self):
        while not self.stopped.wait(WRITE_EVERY_S):
            self.try_write("busy", timeout=1)

    def stop(self):
        self.stopped.set()
        self.join()

    def stalls(self):
        return [beliefs.Fault("stall", "cluster", began, ended)
                for began, ended in itertools.pairwise(self.times) if ended - began > STALL_S]


class Round:
    """The seed decides the order of the events and their victims, but not their exact timing."""

    def __init__(self, store, built, clients, seed, is_harsh):
        self.store, self.nodes, self.seed, self.is_harsh = store, store.nodes, seed, is_harsh
        self.random = random.Random(seed)
        self.applications = Applications(store, built, clients, f"round-{seed}/")
        self.writer = Writer(self.nodes, self.applications.prefix)
        self.began, self.ordinary_until = time.monotonic(), math.inf
        self.faults, self.steps, self.problems = [], [], []

    def run(self):
        """Returns the problems that were found."""
        ordinary = self.shuffled([self.hand_over, self.kill_leader, self.restart_each_member])
        severe = [self.inject_random_faults, self.cut_off_holder]
        if self.is_harsh:
            severe = [self.hang_member, *severe, self.inject_random_faults]
        self.writer.write_all()
        self.writer.start()
        with contextlib.closing(self.applications):
            try:
                self.take([self.start_applications, self.abandon_calls_and_trim_history, *ordinary])
                self.ordinary_until = time.monotonic()
                self.take([*severe, self.check_recovery])
            except TimedOut as error:
                self.note_problem(str(error))
            finally:
                self.writer.stop()
            for text in self.applications.exits():
                self.note_problem(text)
            self.faults += self.writer.stalls()
            self.problems += beliefs.problems(list(self.applications.reports), self.faults, self.ordinary_until)
        return [text for _, text in self.problems]

    def take(self, steps):
        for step in steps:
            self.steps.append((time.monotonic(), step.__name__.replace("_", " ")))
            step()

    def note_problem(self, text):
        self.problems.append((time.monotonic(), text))

    def summary(self):
        reports = self.applications.reports
        stalls = sum(fault.kind == "stall" and fault.began < self.ordinary_until for fault in self.faults)
        return (f"seed {self.seed}: {time.monotonic() - self.began:.0f} s, "
                f"{sum(fault.kind != 'stall' for fault in self.faults)} faults, {stalls} stalls in ordinary events, "
                f"{len(beliefs.terms_in(reports))} terms, {sum(report.verb == 'sees' for report in reports)} values")

    def timeline(self):
        lines = self.steps + [(when, f"WRONG {text}") for when, text in self.problems]
        lines += [(one.began, f"  {one.member}: {one.kind} for {one.ended - one.began:.1f} s") for one in self.faults]
        return "\n".join(f"{when - self.began:6.1f} s  {text}" for when, text in sorted(lines))

    def shuffled(self, items):
        return self.random.sample(items, len(items))

    def wait_until_none(self, remaining, what, seconds=RECOVERY_S):
        try:
            until(lambda: not remaining() or time.sleep(WRITE_EVERY_S), what, seconds)
        except TimedOut:
            raise TimedOut(f"still waiting until {what}: {', '.join(remaining())}") from None

    def wait_for_watchers(self, clients=tuple(WATCHES), seconds=DEADLINE_S):
        for key, value in list(self.writer.values.items()):
            self.wait_until_none(lambda: self.applications.watchers_before(key, value, clients),
                                 f"the watchers see {value}", seconds)

    def wait_for_holders(self, without=None):
        since = time.monotonic()
        self.wait_until_none(lambda: self.applications.free_locks(since, without), "the free locks are taken")

    @contextlib.contextmanager
    def fault(self, kind, node):
        fault = beliefs.Fault(kind, node.name, time.monotonic())
        self.faults.append(fault)
        yield
        fault.ended = time.monotonic()

    # ---- Ordinary events, which must end no session and no watch.

    def start_applications(self):
        """The first machine gets all steady locks."""
        for node in self.shuffled(self.nodes):
            roams = self.is_harsh and self.random.random() < 0.3
            self.applications.start_on(node, self.random.randrange(1_000_000), roams)
            self.wait_for_holders()
        self.wait_for_watchers()

    def abandon_calls_and_trim_history(self):
        """No member stops meanwhile, since the key of an abandoned call may then remain."""
        def is_trimmed():
            try:
                stores.call(self.nodes[0], "kv/range", key=self.writer.key("busy"), revision=revision)
            except ConnectionError as error:
                return "compacted" in str(error)
            return False

        # No watch has begun after this revision.
        revision = int(self.writer.revision) + 20
        self.applications.order_to_abandon_calls(self.random.choice(self.nodes))
        until(lambda: self.applications.latest("finished"), "the calls are abandoned")
        if isinstance(self.store, stores.Bellwether):
            until(is_trimmed, "the history is trimmed")

    def hand_over(self):
        leader = stores.wait_for_leader(self.store)
        followers = [node for node in self.nodes[:stores.VOTERS] if node is not leader]
        stores.move_leader(self.store, self.random.choice(followers))

    def kill_leader(self):
        leader = stores.wait_for_leader(self.store)
        self.restart(leader, leader.kill)

    def restart_each_member(self):
        for node in self.shuffled(self.nodes):
            self.restart(node, node.stop)

    def restart(self, node, stop):
        with self.fault("down", node):
            stop()
            time.sleep(self.random.uniform(0, 0.3))
            node.start()
            stores.wait_for_leader(self.store)
            self.wait_for_watchers()

    # ---- Faults, which may end any wait, but must mislead nobody.

    @contextlib.contextmanager
    def killed(self, node):
        with self.fault("down", node):
            node.kill()
            yield
            node.start()

    @contextlib.contextmanager
    def paused(self, node):
        with self.fault("paused", node):
            node.signal(signal.SIGSTOP)
            yield
            node.signal(signal.SIGCONT)

    @contextlib.contextmanager
    def cut_off(self, node, companions=()):
        """The machine's applications still reach its member. In a harsh round, packets may be lost in one direction."""
        network = self.store.network
        inside = [one.host for one in (node, *companions)]
        outside = [host for host in network.hosts if host not in inside]
        directions = self.shuffled([(inside, outside), (outside, inside)])
        with self.fault("cut off", node):
            for receivers, senders in directions[:self.random.randint(1, 2) if self.is_harsh else 2]:
                for host in receivers:
                    network.deafen(host, senders)
            yield
            network.heal()

    def hang_member(self):
        """The Go clients wait for a member that hangs, but our own have to move on."""
        with self.paused(self.random.choice(self.nodes)):
            writes = len(self.writer.times)
            until(lambda: len(self.writer.times) > writes + 1, "the other members take writes")
            self.wait_for_watchers(("library", "ctl"), HANG_S)

    def inject_random_faults(self):
        """In a harsh round the faults overlap, so the majority may be lost, and some of them outlast a session."""
        kinds = [self.killed, self.paused, self.cut_off]
        for kind in self.shuffled(kinds):
            first, *others = self.shuffled(self.nodes)
            with contextlib.ExitStack() as active:
                active.enter_context(kind(first))
                for node in others[:self.random.choice((0, 0, 1, 1, 3))] if self.is_harsh else ():
                    time.sleep(self.random.random())
                    active.enter_context(self.random.choice(kinds)(node))
                time.sleep(self.random.uniform(0.3, self.random.choice((2, 8, 30)) if self.is_harsh else 1.5))
        stores.wait_for_leader(self.store)

    def cut_off_holder(self):
        """Cuts off the machine with Consul's steady lock, or else etcd's, until other machines hold all locks."""
        lock, since = min(lock for lock in self.applications.locks if lock.startswith("steady")), time.monotonic()
        holder = until(lambda: [report.who for report in self.applications.latest("leads", since)
                                if report.subject == lock], f"{lock} is taken", RECOVERY_S)[0]
        node = next(node for node in self.nodes if node.name == holder.machine)
        # A learner and a voter that reach each other have lost the cluster all the same.
        voters, learners = self.nodes[:stores.VOTERS], self.nodes[stores.VOTERS:]
        voter, is_accompanied = self.random.choice(voters), self.random.random() < 0.4 and self.is_harsh
        companions = (learners if node in voters else [voter]) if is_accompanied else []
        with self.cut_off(node, companions):
            self.wait_for_holders(without=node.name)
            # A holder that has not been told needs this time to show it.
            self.wait_for_holders(without=node.name)
        stores.wait_for_leader(self.store)

    def check_recovery(self):
        self.wait_for_watchers()
        self.writer.stop()
        self.writer.write_all()
        self.wait_for_watchers()
        self.wait_for_holders()
