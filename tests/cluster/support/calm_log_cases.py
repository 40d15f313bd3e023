"""The calls for named logs and readers at their limits, for calm_cluster.py. No case leaves a log behind."""
import json

from calm_cases import BODY_BYTES, GZIP, KIB, MIB, SCALE, ask, case, line, send_all
from compaction_test import AT_ONCE, configure
from full_store import FullStore
from harness.waiting import until

PARTS = 256
# Together these have nearly all the parts that a cluster may have.
WIDE_LOGS, NARROW_LOGS, READERS = (max(1, int(count * min(SCALE, 1))) for count in (35, 900, 300))
EVENTS = {"Accept": "text/event-stream"}


def remove_logs(store: FullStore) -> None:
    names = {log["name"] for log in json.loads(store.call("GET", "/v1/topics"))["topics"]} - {"messages"}
    store.each(lambda name: store.call("DELETE", f"/v1/topics/{name}"), names)


@case("GET /v1/logs", "GET /v1/readers", *(f"{method} /v1/logs/*" for method in ("GET", "PUT", "DELETE")),
      "GET /v1/readers/*", "DELETE /v1/readers/*", "PUT /v1/readers/*/*", "GET /v1/problems",
      "DELETE /v1/topics/*/records", "DELETE /v1/readers/*/*", "PUT /v1/readers/*")
def lists_of_the_most_logs_and_places(store: FullStore) -> None:
    remove_logs(store)
    names = [f"{number:0249}" for number in range(WIDE_LOGS + NARROW_LOGS)]
    wide = names[:WIDE_LOGS]
    store.each(lambda name: store.call("PUT", f"/v1/topics/{name}", {"partitions": PARTS if name in wide else 1}),
               names)
    appends = b"".join(line(type="append-to", log=name, part=part, message="m")
                       for name in wide for part in range(PARTS))
    assert send_all(store.leader, appends).count(b'"appended"') == WIDE_LOGS * PARTS
    store.each(lambda number: store.call("PUT", f"/v1/groups/{number:0255}/{wide[0]}", {"offset": [1] * PARTS}),
               range(READERS))
    store.each(lambda name: store.call("PUT", f"/v1/groups/of-all/{name}", {"since": "1h"}), wide)
    for path in ("/v1/topics", f"/v1/topics/{wide[0]}", "/v1/groups", "/v1/groups/of-all", "/v1/problems?after=0s"):
        store.call("GET", path, at=store.follower, headers=GZIP)
    # This scrapes the metrics of all these logs and readers at every member.
    store.note_steps()
    store.call("GET", f"/v1/topics/{'x' * 249}", status=404)
    store.call("PUT", f"/v1/topics/{wide[0]}", b'{"partitions":[' + b"0," * 8_000 + b"0]}", status=400)
    store.call("DELETE", f"/v1/topics/{wide[0]}/records")
    for limit in (3, None):
        store.call("PUT", "/v1/groups/of-all", {"configs": {"share.delivery.count.limit": limit}})
    store.call("DELETE", f"/v1/groups/of-all/{wide[0]}")
    store.call("DELETE", "/v1/groups/of-all")
    remove_logs(store)


@case("PUT /v1/revision")
def skip_of_revisions(store: FullStore) -> None:
    store.call("PUT", "/v1/revision?to=1000000000")


@case("PUT /v1/silences", "DELETE /v1/silences")
def the_most_silences(store: FullStore) -> None:
    paths = [f"/v1/silences?kind=stalled-group&subject={number}" for number in range(1_000)]
    store.each(lambda path: store.call("PUT", path), paths)
    store.call("GET", "/v1/problems")
    store.each(lambda path: store.call("DELETE", path), paths)


@case("read", "change-log", "GET /v1/logs/*/messages", "POST /v1/logs/*/messages", "POST /v1/topics/*/records")
def named_log_with_the_most_and_the_longest_messages(store: FullStore) -> None:
    path, count = "/v1/topics/large/messages", BODY_BYTES // 4
    ask(store.leader, "done", {"type": "change-log", "action": "set", "log": "large", "parts": PARTS})
    ask(store.leader, "appended", {"type": "append-to", "log": "large", "part": 0, "count": count}, bytes(BODY_BYTES))
    store.call("POST", f"{path}?partition=1&key=k", b"\1" * (BODY_BYTES - KIB), at=store.follower)
    keyed = json.loads(store.call("POST", f"{path}?partition=2&key=k&lines", b"a\n" * (MIB // 2)))["count"]
    store.call("POST", f"{path}?key={'k' * 8_000}&lines", b"a\n" * (32 * KIB), status=413)
    appends = b"".join(line(type="append-to", log="large", part=number % PARTS, message="") for number in range(10_000))
    assert send_all(store.leader, appends).count(b'"appended"') == 10_000
    for place in ({"part": 0, "from": count - 20_000}, {"part": 1}, {"part": 2, "from": keyed - 20_000},
                  {"from": {"last": 9_000}}):
        assert b'"end"' in send_all(store.follower, line(type="read", log="large", limit=20_000, **place))[-1_000:]
    for query in (f"partition=0&offset={count // 2}", "partition=1", "partition=2", "offset=-5000", "since=1h"):
        for headers in (GZIP, EVENTS):
            store.call("GET", f"{path}?{query}&limit=5000&follow=false", headers=headers)
    store.call("POST", "/v1/topics/large/records?partition=3", b'{"message":""}\n' * (64 * KIB))
    store.call("POST", "/v1/topics/large/records", b"[" * (BODY_BYTES - KIB), status=400)
    for partition in range(3):
        store.call("GET", f"/v1/topics/large/messages?partition={partition}&key=absent")
    store.call("DELETE", "/v1/topics/large")


@case("compaction", "cleaner")
def passes_over_the_most_partitions(store: FullStore) -> None:
    names = [f"compacted-{number}" for number in range(WIDE_LOGS)]
    store.each(lambda name: store.call("PUT", f"/v1/topics/{name}", {"partitions": PARTS}), names)
    appends = b"".join(line(type="append-to", log=name, part=part, message="m")
                       for name in names for part in range(PARTS - 1))
    assert send_all(store.leader, appends).count(b'"appended"') == WIDE_LOGS * (PARTS - 1)
    path = f"/v1/topics/{names[-1]}/messages?partition={PARTS - 1}"
    for _ in range(2):
        store.call("POST", f"{path}&key=k", b"v" * MIB)
    for name in names:
        configure(store.leader, name, AT_ONCE)
    until(lambda: store.call("GET", path).count(b"\n") == 1, "the last partition is compacted")
    remove_logs(store)
