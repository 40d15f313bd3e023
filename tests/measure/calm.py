#!/usr/bin/env python3
"""How long each kind of request, at its limits, keeps the I/O thread of any member (docs/internals/calm.md, CA21). The
exit status is 1 if a step takes more than 5 ms of CPU time."""
import contextlib
import os
import sys
import time
from collections.abc import Callable

import rig
from full_store import FullStore
from harness.cluster import Cluster

STEP_MAX_S = 0.005
# The clock of a virtual processor also counts time that the host gave to others. That makes one step of one attempt
# long, while a step that has too much to do is long each time.
ATTEMPTS = 10
# A busy host also slows a processor down for seconds, and ten short attempts in a row would all fall into that time.
PAUSE_S = 3


def too_long(case: str, steps: dict[str, float]) -> list[str]:
    # A node that starts is no member yet, and has nobody to serve.
    return [f"{case}: {name} took {1000 * seconds:.1f} ms" for name, seconds in steps.items()
            if seconds > STEP_MAX_S and name != "start"]


def measure(store: FullStore, run: Callable[[FullStore], None], expected: tuple[str, ...],
            attempts: int) -> dict[str, float]:
    """Returns the longest step of each name in that name's best attempt."""
    best: dict[str, float] = {}
    began = time.monotonic()
    for attempt in range(1, attempts + 1):
        if attempt > 2:
            time.sleep(PAUSE_S)
        store.find_leader()
        run(store)
        steps = store.take_steps(expected if attempt == 1 else ())
        best = steps if attempt == 1 else {name: min(seconds, steps.get(name, 0)) for name, seconds in best.items()}
        if not too_long(run.__name__, best):
            break
        print(f"attempt {attempt} of", *too_long(run.__name__, steps))
    print(f"{run.__name__}: {time.monotonic() - began:.1f} s, attempts: {attempt}", flush=True)
    return best


def print_table(results: dict[str, dict[str, float]]) -> None:
    longest: dict[str, tuple[float, str]] = {}
    for case, steps in results.items():
        for name, seconds in steps.items():
            longest[name] = max(longest.get(name, (0, "")), (seconds, case))
    print("\n| step | longest, ms | case |\n|---|---|---|")
    for name, (seconds, case) in sorted(longest.items(), key=lambda row: row[1], reverse=True):
        print(f"| `{name}` | {1000 * seconds:.1f} | {case} |")


def main() -> int:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--cases", default="", metavar="REGEX", help="the cases to run after the store is filled")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the size of the store; 6 fits, 10 does not")
    parser.add_argument("--attempts", type=int, default=ATTEMPTS, choices=range(1, 101), metavar="N",
                        help="a case runs at most this many times, and its best attempt counts")
    options = parser.parse_args()
    # The modules of the tests read these variables when they are imported.
    os.environ.update(BELLWETHER_BIN=str(options.bin), BELLWETHER_CALM_SCALE=str(options.scale))
    import calm_cluster
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(contextlib.closing(Cluster(options.bin)))
        store = calm_cluster.start(cluster, stack.callback, heartbeat_ms=500)
        results = {run.__name__: measure(store, run, steps, options.attempts)
                   for run, steps in calm_cluster.cases_matching(options.cases).items()}
        problems = [line for case, steps in results.items() for line in too_long(case, steps)] + cluster.faults()
    print_table(results)
    print("", *problems or [f"no step took more than {1000 * STEP_MAX_S:g} ms"], sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
