"""Each test breaks a cluster, and repairs it as bellwetherctl doctor advises (docs/doctor.md)."""
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
from typing import Any

from case import ClusterTest, thorough
from clock import JumpingClock
from disk import FaultyDisk
from full_disk_test import SmallDisk, fill_up_shares
from harness import processes
from harness.curl import curl
from harness.waiting import until
from preload import preloaded
from registry_calls import Registry
from small_kafka import Connection
from small_kafka_groups import Member
from small_kafka_transactions import Transactor

TOP = pathlib.Path(__file__).resolve().parents[3]


class Doctor(ClusterTest):
    def ctl(self, words: str, stdin: bytes | None = None) -> str:
        done = self.cluster.ctl(*shlex.split(words), at=self.cluster.nodes[0], stdin=stdin)
        self.assertEqual(0, done.returncode, done.stderr)
        return str((done.stdout + done.stderr).decode())

    def problems(self, *flags: str) -> list[dict[str, Any]]:
        done = self.cluster.ctl("doctor", "--json", *flags, at=self.cluster.nodes[0])
        found: list[dict[str, Any]] = json.loads(done.stdout)["problems"]
        self.assertEqual(1 if found else 0, done.returncode)
        return found

    def see(self, kind: str, words: str, *flags: str) -> str:
        """Waits for a problem that has these words, and returns its command without the program's name."""
        found = until(lambda: [one for one in self.problems(*flags) if one["kind"] == kind and words in str(one)],
                      f"doctor reports {kind}: {words}")
        return str(found[0]["command"]).removeprefix("bellwetherctl ")

    def see_health(self, *flags: str) -> None:
        until(lambda: not self.problems(*flags), "doctor reports nothing")

    def test_a_lost_majority_and_a_dead_member(self) -> None:
        self.cluster.start(3)
        self.cluster.wait_until_whole(3)
        _, second, third = self.cluster.nodes
        second.kill()
        third.kill()
        self.see("no-leader", "Start the missing members")
        second.start()
        self.cluster.wait_until_serving()
        removal = self.see("member-down", f"remove {third.id}")
        until(lambda: self.ctl("status").startswith(f"warning: member {third.id} "), "status begins with the problem")
        self.ctl(removal)
        self.see("too-few-voters", "two voters")
        self.cluster.add_node()
        self.see_health()

    def test_a_new_member_that_nobody_can_connect_to(self) -> None:
        """Such a node once logged "joined" and nothing else, and doctor advised to start it."""
        first = self.cluster.add_node()
        wrong = f"127.0.0.1:{processes.free_port()}"
        new = self.cluster.new_node().start("--clusterip", first.address, "--advertise", wrong)
        self.see("member-down", "it is running, but member 1 cannot connect to its address")
        until(lambda: f"cannot connect to its address {wrong}" in first.said(), "the leader logs the cause")
        until(lambda: f"cannot connect to this node's address {wrong}" in new.said(), "the new node logs the cause")
        self.assertIn(b"firewall", self.cluster.ctl("doctor", at=new).stdout)
        new.stop()
        self.see("member-down", "Check that its process runs")
        new.start("--clusterip", first.address)
        self.cluster.add_node()
        self.see_health()

    def test_a_member_with_another_flag_and_a_wrong_clock(self) -> None:
        if not self.cluster.program(JumpingClock.LIBRARY).exists():
            self.skipTest("a build with a sanitizer has no such library")
        first, _ = self.cluster.start(2)
        third = self.cluster.new_node()
        clock = JumpingClock(third)
        third.environment = {**preloaded(third, JumpingClock.LIBRARY), **clock.environment}
        third.start("--clusterip", first.address, "--default-retention", "90m")
        self.see("differing-flag", "--default-retention: 90m on member 3; none on member 1, 2")
        clock.set(3 * 3600)
        self.see("clock-skew", "the clock of member 3 is 3")
        clock.set(0)
        self.assertIn("It hides: the members differ", self.ctl("silence differing-flag default-retention --for 1h"))
        self.see_health()
        self.assertEqual("", self.ctl("doctor --quiet"))
        self.ctl("silence differing-flag default-retention --remove")
        self.see("differing-flag", "90m", "--only", "cluster")
        self.assertEqual([], self.problems("--only", "applications"))

    def test_every_flag_that_the_manual_wants_equal_is_compared(self) -> None:
        table = (TOP / "docs/commands.md").read_text().split("| Flags that must agree |")[1].split("\n\n")[0]
        compared = re.findall(r'"([a-z-]+)=', (TOP / "src/node/setup_watch.cpp").read_text())
        self.assertEqual(set(re.findall(r"`--([a-z-]+)", table)), set(compared))

    def test_an_address_of_another_cluster_and_one_that_hangs(self) -> None:
        self.cluster.add_node()
        other = self.cluster.new_node()
        other.start("--makeMasterOnError", "--clusterip", other.address)
        self.see("split-cluster", other.address, "--clusterip", other.address)
        other.signal(signal.SIGSTOP)
        self.see("member-unchecked", other.address, "--clusterip", other.address)
        other.kill()

    def test_a_restored_node_without_a_bucket(self) -> None:
        node = self.cluster.add_node()
        node.stop()
        (node.data / "restored-from-bucket").write_text("s3://acme/prod\n")
        until(node.start().leader_id, "the node leads")
        self.see("no-backup", "--bucket s3://acme/prod")
        (node.data / "restored-from-bucket").unlink()
        self.see_health()

    def test_a_hung_disk_of_another_member(self) -> None:
        self.cluster.start(2)
        third = self.cluster.new_node()
        disk = FaultyDisk(third)
        third.start("--clusterip", self.cluster.nodes[0].address)
        until(lambda: self.cluster.is_voter(third), "the third node votes")
        disk.set("sync", hangs=1)
        self.ctl("append hello")
        self.see("disk-stalled", "at member 3")
        disk.heal()
        self.see_health("--after", "0s")

    @thorough("a stall begins after 10 s")
    def test_a_leader_that_cannot_commit_is_not_ready_and_is_listed_first(self) -> None:
        follower = self.cluster.new_node()
        disk = FaultyDisk(follower)
        follower.start("--makeMasterOnError", "--clusterip", follower.address, "--join-timeout", "1")
        until(lambda: self.cluster.is_voter(follower), "the first node votes")
        leader, third = self.cluster.start(2)[1:]
        self.move_leader(leader)
        third.kill()
        disk.set("sync", hangs=1)
        self.cluster.ctl("append", "--timeout", "1s", "hello", at=leader)
        until(lambda: curl(leader, "/readyz").body == b"cannot-commit\n", "the leader is not ready")
        first = self.problems()[0]
        self.assertEqual(("cannot-commit", "critical"), (first["kind"], first["severity"]))
        self.assertRegex(first["summary"], "node 1 .* has yet to store .*; node 3 .* does not answer")
        third.start()
        until(lambda: curl(leader, "/readyz").status == 200, "the leader is ready again")
        disk.heal()
        self.see_health()

    def test_a_disk_that_fills(self) -> None:
        node = self.cluster.new_node()
        try:
            self.addCleanup(SmallDisk(node.data, "400m").close)
        except (OSError, subprocess.CalledProcessError):
            self.skipTest("only root can mount a small file system")
        node.start("--makeMasterOnError", "--clusterip", node.address)
        until(node.leader_id, "the node leads")
        message = os.urandom(4 << 20)

        def append(topic: str) -> int:
            return int(curl(node, f"/v1/topics/{topic}/messages", "--data-binary", "@-", stdin=message).status)
        until(lambda: append("flood") == 507, "the topic has used up its share")
        self.see("share-used-up", "the topic flood holds")
        while node.status()["disk"]["free_for_messages_bytes"] > 20 << 20:
            self.assertEqual(200, append("other"))
        self.see("disk-filling", "flood grows fastest")
        fill_up_shares(lambda topic: append(topic) == 200)
        self.ctl(self.see("disk-full", "flood grows fastest").replace("SIZE", "1M"))
        self.see_health()

    def test_a_store_near_its_limit(self) -> None:
        self.cluster.add_node("--store-bytes", "1M")
        for key in "abc":
            self.ctl(f"put {key}", b"v" * 300_000)
        self.see("limit-near", "Delete keys")
        self.ctl("delete a")
        self.see_health()

    def test_a_registry_near_its_limits(self) -> None:
        node = self.cluster.add_node("--store-bytes", "1M")
        registry = Registry.at(node)
        registry.register("big-value", {"title": "t" * 220_000}, "JSON")
        self.see("limit-near", "Delete unused versions permanently")
        for query in ("", "?permanent=true"):
            registry.call("DELETE", f"/subjects/big-value{query}")
        self.see_health()
        for key in "ab":
            self.ctl(f"put {key}", b"v" * 350_000)
        self.see("limit-near", "Delete keys")
        registry.register("small-value", '"int"')
        for sample in ('used{limit="schema_ids"} 2', 'max{limit="schema_ids"} 100000',
                       'used{limit="subject_versions"} 1', 'max{limit="subject_versions"} 1000'):
            self.assertIn(f"bellwether_limit_{sample}\n".encode(), registry.send("GET", "/metrics").body)

    def test_a_transaction_that_holds_back_a_group(self) -> None:
        """The manual once advised to shift such a group, which skipped a good message."""
        node = self.cluster.add_node()
        self.ctl("append --topic orders first")
        with Connection(node.port) as kafka:
            self.assertEqual(0, Transactor(kafka, "it's stuck").produce("orders", [b"never"]))
        self.ctl("append --topic orders good")
        self.assertRegex(self.ctl("tail --topic orders --group billing"),
                         r"\Afirst\nbellwetherctl: the transaction it's stuck, .* from offset 1\n\Z")
        self.assertEqual([], self.problems())
        self.assertIn("the transaction it's stuck", self.ctl("group billing"))
        self.assertIn("may skip good messages", self.ctl("group billing --topic orders --shift +1 --dry-run"))
        abort = self.see("old-transaction", "partition 0 of orders", "--after", "0s")
        self.assertEqual(abort, self.see("stalled-group", "billing cannot advance", "--after", "0s"))
        self.ctl(abort)
        self.assertEqual("good\n", self.ctl("tail --topic orders --group billing"))
        self.see_health("--after", "0s")

    def test_a_failing_consumer_and_an_abandoned_group(self) -> None:
        node = self.cluster.add_node("--rebalance-delay", "0")
        self.ctl("append --topic orders", b"first\npoison\nlast\n")
        self.ctl("tail --topic orders --group billing --limit 1")
        member = Member(self.enterContext(Connection(node.port)), "billing", ["orders"]).join_alone()
        skip = self.see("stalled-group", "Check the consumer", "--after", "100ms")
        self.assertEqual([], self.problems())
        member.leave()
        removal = self.see("stalled-group", "no Kafka consumer", "--after", "0s")
        self.assertIn("resumes at offset 2", self.ctl(skip))
        self.ctl(removal)
        self.see_health("--after", "0s")

    def test_lost_messages_show_at_their_topic_and_group_and_in_the_metrics(self) -> None:
        node = self.cluster.add_node()
        self.ctl("append --topic orders", b"m\n" * 100)
        self.ctl("tail --topic orders --group billing --limit 10")
        self.ctl("topic orders --empty")
        reset = self.see("lost-messages", "90 messages")
        self.assertEqual([True, True, False],
                         [reset in self.ctl(view) for view in ("topic orders", "group billing", "topic messages")])
        until(lambda: b'{kind="lost-messages"} 1' in curl(node, "/metrics").body, "the metric counts the problem")
        # The node has been idle for seconds. Without peers, it once took that for a pause, and was out of sync.
        self.assertEqual(200, curl(node, "/readyz").status)
        self.ctl(reset)
        self.see_health()

    def test_a_critical_service(self) -> None:
        self.cluster.add_node()
        self.ctl(f"register web --tcp 127.0.0.1:{processes.free_port()}")
        self.ctl(self.see("critical-service", "refused"))
        self.see_health()

    def test_no_command_could_deregister_a_healthy_instance_with_the_same_id(self) -> None:
        _, second = self.cluster.start(2)
        self.ctl("register web")
        self.cluster.ctl("register", "web", "--tcp", f"127.0.0.1:{processes.free_port()}", at=second)
        self.assertEqual("", self.see("critical-service", f"member at {second.address}"))

    def test_a_busy_cluster_has_no_problems(self) -> None:
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        self.ctl("topic orders --partitions 1")
        producer = processes.start([self.cluster.program("bellwether-producer"), "--clusterip", leader.address,
                                    "--topic", "orders", "--interval", "0.001", "--quiet"])
        self.addCleanup(processes.kill, producer)
        transactor = Transactor(self.enterContext(Connection(leader.port)), "busy")
        for number in range(20):
            self.assertEqual(0, transactor.produce("orders", [b"m"]))
            self.ctl("tail --topic orders --group billing --limit 5")
            self.assertEqual("no problems\n", self.ctl("doctor"))
            self.assertEqual(0, transactor.end(number % 2 == 0))

    def test_every_kind_has_an_alert_and_a_row_in_the_manual(self) -> None:
        metrics = curl(self.cluster.add_node(), "/metrics").body.decode()
        kinds = re.findall(r'bellwether_problems{kind="(.+)"}', metrics)
        self.assertEqual(kinds, re.findall(r"(?m)^\| `(\w\S+)` \|", (TOP / "docs/doctor.md").read_text()))
        alerts = (TOP / "deploy/prometheus-alerts.yml").read_text()
        self.assertEqual(set(kinds) - {"member-unchecked"}, set(re.findall(r"problem: ([\w-]+)", alerts)))
