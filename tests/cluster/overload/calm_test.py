"""No call keeps the I/O thread of any member for more than 5 ms of processor time (docs/internals/calm.md, CA21).

BELLWETHER_CALM_SCALE=6 makes the store six times as large. BELLWETHER_CALM_CASES, a regular expression, chooses the
cases that run behind those that fill the store."""
import os
import re
import time

import calm_admin_cases  # noqa: F401
import calm_group_cases  # noqa: F401
import calm_host_cases  # noqa: F401
import calm_log_cases  # noqa: F401
import calm_login_cases  # noqa: F401
import calm_registry_cases  # noqa: F401
import calm_share_cases  # noqa: F401
import calm_timer_cases  # noqa: F401
import calm_transaction_cases  # noqa: F401
from calm_cases import CASES, SCALE, Case
from case import FOLDER, ClusterTest
from closed import Access
from full_store import FullStore
from issuer import AUDIENCE, Issuer

STEP_SECONDS_MAX = 0.005
# The clock of a virtual processor also counts time that the host gave to others. That makes one step of one attempt
# long, while a step that has too much to do is long each time.
ATTEMPTS = 10
# A busy host also slows a processor down for seconds, and ten short attempts in a row would all fall into that time.
PAUSE_SECONDS = 3
# Other builds run the cases for what their sanitizers and assertions find.
IS_TIMED = FOLDER.resolve().parent.name not in ("asan", "tsan", "debug")


def too_long(run: Case, steps: dict[str, float]) -> list[str]:
    # A node that starts is no member yet, and has nobody to serve.
    return [f"{run.__name__}: {name} took {1000 * seconds:.1f} ms" for name, seconds in steps.items()
            if IS_TIMED and seconds > STEP_SECONDS_MAX and name != "start"]


def measure(store: FullStore, run: Case) -> tuple[dict[str, float], int]:
    """Returns the longest step of each name in that name's best attempt, and the number of attempts."""
    best: dict[str, float] = {}
    for attempt in range(1, ATTEMPTS + 1):
        if attempt > 2:
            time.sleep(PAUSE_SECONDS)
        store.find_leader()
        run(store)
        steps = store.take_steps(CASES[run] if attempt == 1 else ())
        best = steps if attempt == 1 else {name: min(seconds, steps.get(name, 0)) for name, seconds in best.items()}
        if not too_long(run, best):
            break
        print(f"attempt {attempt} of", *too_long(run, steps))
    return best, attempt


class Calm(ClusterTest):
    alone = True

    def test_no_call_holds_up_a_node(self) -> None:
        # Handshakes and revocations need a secret. No attempt is to be spoiled by an election.
        self.cluster.flags += ["--secret", Access(self.addCleanup).secret, "--allow-open", "--quiet",
                               "--heartbeat", "500", "--store-bytes", "256M" if SCALE > 1 else "64M",
                               "--rebalance-delay", "0"]
        issuer = Issuer(self.addCleanup).use(self.addCleanup, {"calm": "all"}, dashboard={"client_id": AUDIENCE})
        self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        store = FullStore(self.cluster, issuer)
        self.addCleanup(store.close)
        names = store.step_names()
        with self.subTest("the cases and the node know the same steps"):
            self.assertEqual(names, {name for steps in CASES.values() for name in steps})
        store.take_steps()
        chosen = re.compile(f"^fill_|{os.environ.get('BELLWETHER_CALM_CASES', '')}")
        longest: dict[str, tuple[float, str]] = {}
        problems = []
        print()
        for run in (run for run in CASES if chosen.search(run.__name__)):
            with self.subTest(run.__name__):
                began = time.monotonic()
                steps, attempts = measure(store, run)
                print(f"{run.__name__}: {time.monotonic() - began:.1f} s, attempts: {attempts}", flush=True)
                problems += too_long(run, steps)
                for name, seconds in steps.items():
                    longest[name] = max(longest.get(name, (0, "")), (seconds, run.__name__))
        print("\n| step | longest, ms | case |\n|---|---|---|")
        for name, (seconds, where) in sorted(longest.items(), key=lambda row: row[1], reverse=True):
            print(f"| `{name}` | {1000 * seconds:.1f} | {where} |")
        self.assertFalse(problems, "\n" + "\n".join(problems))
