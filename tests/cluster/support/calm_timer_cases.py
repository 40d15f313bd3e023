"""The calls for timers at their limits, for calm_cluster.py."""
import json

from calm_cases import KIB, MIB, SCALE, case
from full_store import FullStore
from harness.waiting import until


@case("POST /v1/topics/*/timers", "DELETE /v1/topics/*/timers", "timers")
def many_timers_that_are_due_together(store: FullStore) -> None:
    """The timers wait until their topic exists, which has the most partitions."""
    def has_pending(count: int) -> bool:
        return bool((json.loads(store.call("GET", "/v1/topics/timed.timers"))["timers"] or {}).get("pending") == count)
    store.call("PUT", "/v1/topics/timed.timers", {"cleanup": "compact", "configs": {"timers.enable": "true"}})
    path, requests = "/v1/topics/timed/timers", max(1, int(3 * SCALE))
    for _ in range(requests):
        store.call("POST", f"{path}?delay=0s&lines", b"a\n" * (64 * KIB))
    store.call("POST", f"{path}?delay=0s&lines", b"a\n" * MIB, status=413)
    store.call("POST", f"{path}?delay=0s", bytes(MIB - KIB), at=store.follower)
    store.call("DELETE", f"{path}?id={'x' * 255}")
    until(lambda: has_pending(requests * 64 * KIB + 1), "all timers are pending")
    store.call("PUT", "/v1/topics/timed", {"partitions": 256})
    until(lambda: has_pending(0), "all timers have fired")
    for topic in ("timed.timers", "timed"):
        store.call("DELETE", f"/v1/topics/{topic}")
