#!/usr/bin/env python3
"""How long each view of the dashboard takes in a large cluster, and what the appends beside it notice.
The browser is at the leader. A view's time runs from the change of address until its data is painted.
It needs Chromium, and disk space for the large topic on each node."""
import argparse
import contextlib
import json
import os
import statistics
import time
from datetime import datetime, timezone

import rig
from full_store import FullStore
from harness import browser
from harness.cluster import Cluster
from harness.waiting import until

MESSAGE_BYTES, MESSAGES_PER_REQUEST = 1000, 1000
SHOW = """(async () => {
  const { go } = await import("/dashboard/address.js");
  const began = performance.now();
  go(%s);
  while (document.getElementById("view").ariaBusy === "true") await new Promise(requestAnimationFrame);
  await new Promise(requestAnimationFrame);
  return performance.now() - began;
})()"""


def fill(store: FullStore, options: argparse.Namespace) -> dict[str, str]:
    """Returns the address of each view."""
    def create(topic: str) -> None:
        store.call("PUT", f"/v1/topics/{topic}", {"partitions": options.partitions})
        for partition in range(options.partitions):
            store.call("POST", f"/v1/topics/{topic}/messages?partition={partition}", b"first")
        for group in (f"of-{topic}", "of-all"):
            store.call("PUT", f"/v1/groups/{group}/{topic}", {"offset": "earliest"})

    def append(number: int) -> None:
        store.call("POST", f"/v1/topics/large/messages?lines&partition={number % options.partitions}", lines)

    store.each(create, ["large", *(f"topic-{number}" for number in range(1, options.topics))])
    lines = b"\n".join(os.urandom(MESSAGE_BYTES // 2).hex().encode() for _ in range(MESSAGES_PER_REQUEST))
    requests = int(options.gigabytes * 1e9 / len(lines))
    for number in range(requests // 2):
        append(number)
    middle_time = f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"
    for number in range(requests // 2, requests):
        append(number)
    middle_offset = requests * MESSAGES_PER_REQUEST // options.partitions // 2
    store.fill("k/", 10 * options.topics)
    store.register_services(options.topics, store.leader)
    service = json.loads(store.call("GET", "/v1/services?limit=1"))["services"][0]["name"]
    return {"cluster": "", "topics": "topics", "newest messages": "topics/large",
            "messages by offset": f"topics/large?partition=0&from={middle_offset}",
            "messages by time": f"topics/large?from={middle_time}",
            "an absent key, first step": "topics/large?key=absent",
            "following the appends": "topics/messages?follow=true",
            **{f"a topic's {tab}": f"topics/large?tab={tab}" for tab in ("partitions", "groups", "settings")},
            "groups": "groups", "a group": "groups/of-large", "a group of all topics": "groups/of-all",
            "keys": "keys?prefix=k/", "a key": "keys/k/0000000001",
            "services": "services", "a service": f"services/{service}"}


def print_row(what: str, shown_ms: list[float], appends_ms: list[float]) -> None:
    shown = f"{statistics.median(shown_ms):.0f} | {max(shown_ms):.0f}" if shown_ms else " | "
    print(f"| {what} | {shown} | {rig.p99(appends_ms):.2f} | {max(appends_ms):.1f} |", flush=True)


def visit(page: browser.Page, address: str, options: argparse.Namespace) -> list[float]:
    took = []
    for _ in range(options.visits):
        took.append(page.value(SHOW % json.dumps(f"#/{address}")))
        if problem := page.text("#problem"):
            raise SystemExit(f"{address}: {problem}")
        time.sleep(options.seconds)
    return took


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--nodes", type=int, default=3, help="in the cluster")
    parser.add_argument("--topics", type=int, default=1000, help="also groups and services; ten times as many keys")
    parser.add_argument("--partitions", type=int, default=10, help="of each topic")
    parser.add_argument("--gigabytes", type=float, default=10, help="in the large topic")
    parser.add_argument("--visits", type=int, default=3, help="to each view")
    parser.add_argument("--seconds", type=float, default=3, help="that each visit lasts")
    options = parser.parse_args()
    with contextlib.closing(Cluster(options.bin, rig.PATIENT)) as cluster:
        cluster.start(options.nodes)
        leader = cluster.wait_until_whole(options.nodes)
        with contextlib.closing(FullStore(cluster)) as store:
            views = fill(store, options)
        appends = rig.Appends(leader, rate=200, message_bytes=100)
        print("| view | median, ms | slowest, ms | appends' p99, ms | longest append, ms |\n|---|---|---|---|---|")
        print_row("no browser, before", [], appends.during(options.visits * options.seconds))
        with contextlib.closing(browser.Browser(cluster.directory)) as program:
            page = program.page()
            page.look()
            page.open(f"http://{leader.address}/")
            until(lambda: page.text("#sections"), "the dashboard has started")
            # A user's browser runs on another machine, so this one must not take the processor from the nodes.
            os.setpriority(os.PRIO_PGRP, program.process.pid, 19)
            for what, address in views.items():
                shown_ms: list[float] = []
                appends_ms = appends.beside(lambda: shown_ms.extend(visit(page, address, options)))
                print_row(what, shown_ms, appends_ms)
        print_row("no browser, after", [], appends.during(options.visits * options.seconds))


if __name__ == "__main__":
    main()
