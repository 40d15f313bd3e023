"""Applications with real clients hold locks and watch keys while members fail (docs/internals/testing.md).

BELLWETHER_SEED is the seed of the first round. Further rounds begin until BELLWETHER_BELIEF_MINUTES have passed.
"""
import itertools
import os
import pathlib
import shutil
import tempfile
import time
import unittest
from unittest import mock

import applications
import go_programs
import stores
from belief_round import Round
from beliefs import Application, Fault, Report, problems
from case import compiles_go, programs, slow_down_heartbeats, thorough
from harness import network

SEED = int(os.environ.get("BELLWETHER_SEED", "1"))
MINUTES = float(os.environ.get("BELLWETHER_BELIEF_MINUTES", "0"))


@compiles_go
@go_programs.needs_etcd_client
class Beliefs(unittest.TestCase):
    def setUp(self):
        if reason := network.why_not():
            self.skipTest(reason)
        self.built = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bellwether-go-")))
        applications.build(self.built)

    def run_rounds(self, store, clients, is_harsh):
        end = time.monotonic() + 60 * MINUTES
        for seed in itertools.count(SEED):
            one = Round(store, self.built, clients, seed, is_harsh)
            if one.run():
                self.fail(f"{one.summary()}\n{one.timeline()}")
            print(one.summary(), flush=True)
            if time.monotonic() > end:
                return

    def run_on_bellwether(self, is_harsh):
        if "BELLWETHER_HEARTBEAT" not in os.environ:
            slow_down_heartbeats(self.addCleanup)
        flags = "--store-bytes", "1M", "--session-ttl-min", applications.NATIVE_TTL
        self.cluster = stores.Bellwether(programs(), flags)
        self.addCleanup(self.cluster.close)
        self.cluster.start_members(learners=1)
        self.run_rounds(self.cluster, list(applications.LOCKS), is_harsh)
        self.assertEqual([], self.cluster.faults())

    def test_are_true_under_single_faults(self):
        self.run_on_bellwether(is_harsh=False)

    @thorough("its faults outlast sessions")
    def test_are_true_under_harsh_faults(self):
        self.run_on_bellwether(is_harsh=True)

    @thorough("it tests the test")
    @unittest.skipUnless(shutil.which("etcd"), "etcd is not installed (Debian: etcd-server)")
    @mock.patch.dict(os.environ, REAL_ETCD="1")
    def test_are_true_with_real_etcd(self):
        store = stores.Etcd()
        self.addCleanup(store.close)
        store.start_members()
        self.run_rounds(store, ["etcd"], is_harsh=True)


def report(when, verb, detail="1", client="consul", machine="a", subject="lock"):
    return Report(when, Application(client, machine, (machine,)), verb, subject, detail)


def overlap(client, seconds):
    """Returns reports in which machine b takes the lock at 50 s, and machine a goes on for so long."""
    return [report(0, "leads", client=client), report(50, "leads", client=client, machine="b"),
            report(50 + seconds, "leads", client=client)]


class BeliefChecks(unittest.TestCase):
    shared = True

    def assert_finds(self, count, reports, *faults):
        found = problems(reports, faults, ordinary_until=20)
        self.assertEqual(count, len(found), found)

    def test_terms_of_one_lock_must_not_overlap(self):
        for client in ("consul", "library", "ctl"):
            self.assert_finds(0, overlap(client, -0.1))
            self.assert_finds(1, overlap(client, 0.1), Fault("cut off", "a", 30))
        self.assert_finds(0, [report(0, "leads"), report(1, "leads", machine="b", subject="other"), report(2, "leads")])

    def test_etcd_client_may_be_late_only_briefly_and_only_if_its_key_is_gone(self):
        self.assert_finds(0, overlap("etcd", 1))
        self.assert_finds(1, overlap("etcd", 4))
        self.assert_finds(1, [*overlap("etcd", 1), report(52, "released", client="etcd")])

    def test_a_pause_excuses_only_the_go_clients_of_that_member_for_a_while(self):
        self.assert_finds(0, overlap("consul", 5), Fault("paused", "a", 25, 54))
        self.assert_finds(1, overlap("consul", 20), Fault("paused", "a", 25, 54))
        self.assert_finds(1, overlap("consul", 5), Fault("paused", "b", 25, 54))
        self.assert_finds(1, overlap("library", 5), Fault("paused", "a", 25, 54))

    def test_a_watcher_must_not_go_back(self):
        self.assert_finds(0, [report(0, "sees", "2"), report(1, "sees", "1", machine="b"), report(2, "sees", "2")])
        self.assert_finds(1, [report(0, "sees", "2"), report(1, "sees", "1")])

    def test_a_restart_may_only_interrupt_the_calls_at_its_member(self):
        self.assert_finds(0, [report(5, "interrupted")], Fault("down", "a", 4, 6))
        self.assert_finds(1, [report(15, "interrupted")], Fault("down", "a", 4, 6))
        self.assert_finds(1, [report(5, "interrupted")], Fault("down", "b", 4, 6))
        self.assert_finds(1, [report(5, "lost")], Fault("down", "a", 4, 6))

    def test_an_outage_may_end_waits_but_excuses_nothing_wrong(self):
        self.assert_finds(0, [report(5, "lost"), report(30, "lost")], Fault("stall", "cluster", 1, 6))
        self.assert_finds(1, [report(30, "wrong")], Fault("stall", "cluster", 25, 35))
