"""Every kind of request gets its response at its limits (docs/internals/calm.md, CA21). tests/measure/calm.py runs the
same cases, and judges how long they keep the I/O thread.

BELLWETHER_CALM_SCALE multiplies the size of the store. BELLWETHER_CALM_CASES, a regular expression, chooses the cases
that run after those that fill the store."""
import os
import time

import calm_cluster
from calm_cases import CASES
from case import ClusterTest


class Calm(ClusterTest):
    def test_every_call_gets_its_response_at_its_limits(self) -> None:
        store = calm_cluster.start(self.cluster, self.addCleanup, heartbeat_ms=2000)
        with self.subTest("the cases and the node know the same steps"):
            self.assertEqual(store.step_names(), {name for steps in CASES.values() for name in steps})
        for run, steps in calm_cluster.cases_matching(os.environ.get("BELLWETHER_CALM_CASES", "")).items():
            with self.subTest(run.__name__):
                began = time.monotonic()
                store.find_leader()
                run(store)
                store.take_steps(steps)
                print(f"{run.__name__}: {time.monotonic() - began:.1f} s", flush=True)
