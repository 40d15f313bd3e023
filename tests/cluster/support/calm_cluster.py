"""The cluster and the cases that calm_test.py and tests/measure/calm.py share (docs/internals/calm.md, CA21)."""
import re
from collections.abc import Callable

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
from closed import Access
from full_store import FullStore
from harness.cluster import Cluster
from issuer import AUDIENCE, Issuer


def start(cluster: Cluster, add_cleanup: Callable[..., object], heartbeat_ms: int) -> FullStore:
    """Starts three nodes in an empty cluster. The cases expect no election, so the heartbeat has to be slow."""
    # Handshakes and revocations need a secret.
    cluster.flags += ["--secret", Access(add_cleanup).secret, "--allow-open", "--quiet",
                      "--heartbeat", str(heartbeat_ms), "--store-bytes", "256M" if SCALE > 1 else "64M",
                      "--rebalance-delay", "0"]
    issuer = Issuer(add_cleanup).use(add_cleanup, {"calm": "all"}, dashboard={"client_id": AUDIENCE})
    cluster.start(3)
    cluster.wait_until_whole(3)
    store = FullStore(cluster, issuer)
    add_cleanup(store.close)
    store.take_steps()
    return store


def cases_matching(pattern: str) -> dict[Case, tuple[str, ...]]:
    """Returns the cases that fill the store and those whose names match, each with the steps that it must cause."""
    return {run: steps for run, steps in CASES.items() if re.search(f"^fill_|{pattern}", run.__name__)}
