"""The rules of deploy/prometheus-alerts.yml, with promtool and with a running Prometheus. Both take JSON for YAML."""
import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import time
import unittest
import urllib.parse
import urllib.request
from typing import Any, NamedTuple

from case import ClusterTest, thorough
from clock import JumpingClock
from harness import processes
from harness.waiting import until
from preload import preloaded
from small_kafka import Connection
from small_kafka_groups import Member

RULES = pathlib.Path(__file__).resolve().parents[3] / "deploy" / "prometheus-alerts.yml"
MINUTES = 70
# A series has one value for each minute: a constant, or a text in promtool's notation.
Series = dict[str, int | str]
MEMBER = 'member_info{member="1",cluster_id="a"}'
ENDS = "1+0x5 stale"
DIES = f"1+0x5 0+0x{MINUTES}"
AGE, ATTEMPTS, LAG = (f'{name}{{reader="g",log="t"}}' for name in (
    "queue_oldest_job_seconds", "queue_oldest_job_attempts", "reader_behind_messages"))


class Case(NamedTuple):
    fires: Series
    # Each of these changes keeps the alert quiet.
    cures: list[Series]


def rising(step: int, start: int = 0) -> str:
    return f"{start}{step:+}x{MINUTES}"


def silence(kind: str, subject: str) -> Series:
    return {f'silence{{kind="{kind}",subject="{subject}"}}': 1}


def gauge(name: str, bad: int | str, good: int | str, *cures: Series) -> Case:
    return Case({name: bad}, [{name: good}, *cures])


def problem(kind: str) -> Case:
    return gauge(f'problem{{kind="{kind}",subject="1"}}', 1, ENDS)


CASES = {
    "NodeDown": Case({"up": DIES, MEMBER: ENDS}, [{"up": 1}, silence("member-down", "1")]),
    "NoLeader": gauge("leader_known", 0, 1),
    "CannotCommit": gauge('problems{kind="cannot-commit"}', 1, 0),
    "MemberWithoutLeader": gauge("leader_known", 0, 1),
    "LeaderChangesOften": gauge("leader_changes_total", "0+0x62 4+0x8", 4,
                                {"process_start_time_seconds": "0+0x65 9+0x5"}, {"leader_changes_total": "0+0x69 4"}),
    "MemberSilent": gauge('member_reachable{member="2"}', 0, 1, silence("member-down", "2")),
    "DiskFull": gauge("disk_room", 0, 1, silence("disk-full", "1")),
    "ShareUsedUp": problem("share-used-up"),
    "DiskFilling": problem("disk-filling"),
    "TopicFillsDisk": Case({'log_fastest_bytes_per_second{log="t"}': 1, "disk_dead_bytes": 0,
                            "disk_free_for_messages_bytes": rising(-1, 100)},
                           [{"disk_free_for_messages_bytes": 9}, {"disk_dead_bytes": rising(1)},
                            silence("disk-filling", "1")]),
    "LimitNear": Case({'limit_used{limit="topics"}': 80, 'limit_max{limit="topics"}': 100},
                      [{'limit_used{limit="topics"}': 79}, silence("limit-near", "topics")]),
    "Evictions": gauge('evictions_total{limit="groups"}', rising(1), 5),
    "SlowDisk": Case({f'log_sync_seconds_bucket{{le="{bound}"}}': rising(1) for bound in ("1", "+Inf")},
                     [{'log_sync_seconds_bucket{le="0.01"}': rising(1)}, silence("disk-slow", "1")]),
    "MemberFlapping": problem("member-flapping"),
    "MemberBehind": problem("member-behind"),
    "ReaderFallsBehind": gauge('reader_behind_messages{reader="g",log="t"}', rising(100), 5000,
                               silence("stalled-group", "g")),
    "GroupLostMessages": gauge('reader_lost_messages{reader="g",log="t"}', 9, 0, silence("lost-messages", "g")),
    "QueueOldJob": Case({AGE: rising(60, 4500), ATTEMPTS: 0, LAG: 9},
                        [{AGE: 0}, {AGE: 3900}, {ATTEMPTS: 1}, {LAG: rising(-1, 100)},
                         {AGE: "0x49 90000+0x20", LAG: "0x49 900-10x20"}, silence("stalled-group", "g")]),
    "QueueDeadLetters": gauge('queue_dead_letters_total{reader="g",log="t"}', "0+0x65 1+0x5", "9+0x65 4+0x5",
                              silence("failed-jobs", "g")),
    "QueueSkippedJobs": gauge('queue_skipped_jobs_total{reader="g",log="t"}', "0+0x65 1+0x5", "9+0x65 4+0x5",
                              silence("dead-letter-topic", "g"), silence("failed-jobs", "g")),
    "QueueLostJobs": gauge('queue_lost_jobs_total{reader="g",log="t"}', rising(1), 9, silence("lost-messages", "g")),
    "DeadLetterTopic": problem("dead-letter-topic"),
    "QueueExpiringLocks": problem("expiring-locks"),
    "QueueDelayTooLong": problem("delay-too-long"),
    "HeldTopic": problem("held-topic"),
    "QueueFailingJobs": problem("failing-jobs"),
    "OldTransaction": problem("old-transaction"),
    "OverdueTimers": problem("overdue-timers"),
    "CompactionOverdue": gauge("compaction_overdue_passes", 1, 0, silence("compaction-overdue", "cluster")),
    "RetentionCut": gauge('log_retention_cut{log="t"}', 1, ENDS, silence("retention-cut", "t")),
    "RefusesRequests": gauge('requests_refused_total{reason="busy"}', rising(1), 5),
    "EndsSoon": problem("expiry"),
    "DiskStalled": gauge('problems{kind="disk-stalled"}', 1, 0),
    "DamagedFiles": gauge('problems{kind="damaged-files"}', 1, 0),
    "MixedVersions": problem("mixed-versions"),
    "BackupFailing": problem("backup-failing"),
    "ConsumersWaiting": problem("waiting-consumers"),
    "GroupStalled": problem("stalled-group"),
    "HostCritical": problem("critical-host"),
    "ServiceCritical": problem("critical-service"),
    "SplitCluster": gauge('member_info{member="2",cluster_id="b"}', 1, ENDS, silence("split-cluster", "cluster")),
    "TooFewVoters": problem("too-few-voters"),
    "NoBackup": problem("no-backup"),
    "OpenAccess": problem("open-access"),
    "UnusableFile": problem("unusable-file"),
    "LoginFailing": problem("login-failing"),
    "DifferingFlag": problem("differing-flag"),
    "ClockSkew": problem("clock-skew"),
    "RetentionAtRisk": problem("retention-at-risk"),
}


def input_series(name: str, values: int | str) -> dict[str, str]:
    metric, _, labels = name.rstrip("}").partition("{")
    prefix = "" if metric == "up" or metric.startswith("process_") else "bellwether_"
    return {"series": f'{prefix}{metric}{{job="bellwether",instance="n1",{labels}}}',
            "values": rising(0, values) if isinstance(values, int) else values}


def expect(fires: bool, alert: str, series: Series, labels: str = "") -> dict[str, Any]:
    healthy: Series = {"up": 1, "leader_known": 1, MEMBER: 1}
    query = f'group(ALERTS{{alertname="Bellwether{alert}",alertstate="firing",{labels}}})'
    return {"interval": "1m", "input_series": [input_series(*one) for one in (healthy | series).items()],
            "promql_expr_test": [{"expr": query, "eval_time": f"{MINUTES}m",
                                  "exp_samples": [{"labels": "{}", "value": 1}] if fires else []}]}


@unittest.skipUnless(shutil.which("promtool"), "promtool is not installed (Debian: prometheus)")
class AlertRules(unittest.TestCase):
    def check(self, *tests: dict[str, Any]) -> None:
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "tests.yml"
        path.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": "5m", "tests": tests}))
        done = subprocess.run(["promtool", "test", "rules", path], capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_each_alert_fires_with_the_labels_that_its_summary_names(self) -> None:
        summaries = dict(re.findall(r"(?s)alert: Bellwether(\w+).*?summary: ([^\n]*)", RULES.read_text()))
        self.assertEqual(list(summaries), list(CASES))
        tests = []
        for alert, case in CASES.items():
            named = re.findall(r"\$labels\.(\w+)", summaries[alert])
            self.assertTrue(named, f"{alert} names no subject")
            tests.append(expect(True, alert, case.fires, ",".join(f'{label}!=""' for label in named)))
        self.check(*tests)

    def test_each_alert_stays_quiet(self) -> None:
        self.check(*(expect(False, alert, case.fires | cure) for alert, case in CASES.items() for cure in case.cures))

    def test_a_critical_alert_outlives_its_node(self) -> None:
        self.check(expect(True, "NoLeader", {"up": DIES, "leader_known": ENDS}),
                   expect(True, "NoLeader", {"up": "1+0x30 stale", "leader_known": "1+0x30 stale"}),
                   expect(True, "DiskFull", {"up": "1+0x30 0+0x40", "disk_room": "0+0x30 stale"}))

    def test_a_silence_covers_no_other_subject(self) -> None:
        self.check(expect(True, "NodeDown", CASES["NodeDown"].fires | silence("member-down", "2")),
                   expect(True, "ReaderFallsBehind", CASES["ReaderFallsBehind"].fires | silence("stalled-group", "h")))

    def test_a_silence_for_skipped_jobs_covers_no_dead_letters(self) -> None:
        self.check(expect(True, "QueueDeadLetters",
                          CASES["QueueDeadLetters"].fires | silence("dead-letter-topic", "g")))

    def test_the_group_of_redrive_never_falls_behind(self) -> None:
        self.check(*(expect(fires, "ReaderFallsBehind",
                            {f'reader_behind_messages{{reader="{group}",log="t"}}': rising(100)})
                     for group, fires in (("g.redrive", False), ("g-redrive", True))))


@unittest.skipUnless(shutil.which("prometheus"), "Prometheus is not installed (Debian: prometheus)")
class RunningPrometheus(ClusterTest):
    def start_prometheus(self) -> None:
        self.address = f"127.0.0.1:{processes.free_port()}"
        config = self.cluster.directory / "prometheus.yml"
        job = {"job_name": "bellwether", "static_configs": [{"targets": [one.address for one in self.cluster.nodes]}]}
        config.write_text(json.dumps({"global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
                                      "rule_files": [str(RULES)], "scrape_configs": [job]}))
        self.addCleanup(processes.kill, processes.start(
            ["prometheus", f"--config.file={config}", f"--web.listen-address={self.address}", "--log.level=error",
             f"--storage.tsdb.path={self.cluster.directory / 'prometheus'}"]))

    def query(self, expression: str) -> list[dict[str, str]]:
        url = f"http://{self.address}/api/v1/query?query={urllib.parse.quote(expression)}"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=30) as response:
            return [series["metric"] for series in json.load(response)["data"]["result"]]

    def see(self, expression: str) -> None:
        def holds() -> bool:
            time.sleep(0.5)
            try:
                return bool(self.query(expression))
            except OSError:
                return False
        until(holds, expression, 150)

    def ctl(self, words: str) -> None:
        done = self.cluster.ctl(*words.split())
        self.assertEqual(0, done.returncode, done.stderr)

    @thorough("it needs three nodes, and several refreshes of the ages")
    def test_a_queue_without_workers_raises_an_alert_and_one_with_delayed_jobs_does_not(self) -> None:
        if not self.cluster.program(JumpingClock.LIBRARY).exists():
            self.skipTest("no such library beside a sanitizer")
        clocks = []
        for number in range(3):
            node = self.cluster.new_node()
            clocks.append(JumpingClock(node))
            node.environment = {**preloaded(node, JumpingClock.LIBRARY), **clocks[-1].environment}
            first = ("--makeMasterOnError", "--join-timeout", "1") if number == 0 else ()
            node.start("--clusterip", self.cluster.nodes[0].address, *first)
            until(lambda: self.cluster.is_voter(self.cluster.nodes[-1]), f"{node.name} votes")
        self.cluster.wait_until_whole(3)
        self.ctl("queue delayed --config share.delivery.delay.ms=86400000")
        self.ctl("queue stopped")
        self.ctl("append --topic stopped job")
        self.cluster.ctl("append", "--topic", "delayed", stdin=b"job\n" * 1500).check_returncode()
        for clock in clocks:
            clock.set(3 * 3600)
        self.start_prometheus()
        self.see('bellwether_queue_delayed_jobs{reader="delayed"} == 1500')
        # BellwetherReaderFallsBehind needs a lag that grows.
        self.ctl("append --topic delayed job")
        self.see('ALERTS{alertname="BellwetherQueueOldJob",reader="stopped"}')
        self.see('count(bellwether_reader_behind_messages{reader="delayed"} == 0) == 3')
        for label in ("reader", "subject"):
            self.assertEqual([], self.query(f'last_over_time(ALERTS{{{label}="delayed"}}[1h])'))

    @thorough("a group stalls after 90 s, and the alerts wait for up to a minute")
    def test_maintenance_fires_nothing_and_an_outage_stays_critical(self) -> None:
        nodes = self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        self.ctl("append --topic orders first")
        self.ctl("tail --topic orders --group nightly")
        self.ctl("silence stalled-group nightly --pause 25h")
        self.addCleanup(processes.kill, processes.start(
            [self.cluster.program("bellwether-producer"), "--clusterip", ",".join(node.address for node in nodes),
             "--topic", "orders", "--interval", "0.02", "--quiet"], stderr=subprocess.DEVNULL))
        self.start_prometheus()
        self.see("count(bellwether_silence) == 3")
        for node in nodes:
            # This is the worst order, in which each restart hits the leader.
            self.move_leader(node)
            node.stop()
            self.see(f'up{{instance="{node.address}"}} == 0')
            node.start()
            leader = self.cluster.wait_until_whole(3)
            self.see("sum(bellwether_leader_known) == 3")
        # A group without a consumer would take 15 minutes to stall.
        Member(self.enterContext(Connection(leader.port)), "nightly", ["orders"], session_ms=300_000).join_alone()
        self.see("time() - min(process_start_time_seconds) > 100")
        until(lambda: b"It hides: the group nightly" in self.cluster.ctl("doctor").stdout, "the group has stalled")
        self.see(f"time() - 0 * max(up) > {time.time() + 10}")
        self.assertEqual([], self.query('last_over_time(ALERTS{alertstate="firing"}[1h])'))
        self.assertEqual([], self.query('last_over_time(ALERTS{problem="stalled-group"}[1h])'))
        self.ctl("silence stalled-group nightly --remove")
        self.see('ALERTS{problem="stalled-group",subject="nightly"}')

        critical = 'ALERTS{alertstate="firing",severity="critical"}'
        nodes[0].kill()
        self.see('ALERTS{alertstate="firing",alertname="BellwetherNodeDown"}')
        self.assertEqual([], self.query(critical))
        nodes[1].kill()
        self.see(critical)
        since = time.monotonic()
        nodes[2].kill()
        self.see("max(max_over_time(up[15s])) == 0")
        self.assertEqual([], self.query(f"max_over_time(absent({critical})[{int(time.monotonic() - since)}s:1s])"))
