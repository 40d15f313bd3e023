"""Topics, partitions and groups go by these names, and the names that they have replaced are refused."""
import json
import os
import socket
import subprocess
from typing import Any
from unittest import mock

from case import ClusterTest, SharedClusterTest, programs
from harness.curl import curl
from harness.waiting import until
from log_tools_test import WithCtl, cells


class Spellings(WithCtl, SharedClusterTest):
    node_flags = ("--no-new-topics",)

    def call(self, path: str, *flags: str, status: int = 200) -> list[Any]:
        response = curl(self.cluster.nodes[0], "/v1/" + path, *flags)
        self.assertEqual(status, response.status, response.body)
        return [json.loads(line) for line in response.body.splitlines()]

    def test_commands_speak_of_topics_partitions_and_groups(self) -> None:
        self.assertIn("--no-new-topics", self.refusal(1, "append", "--topic", "orders", "a"))
        table = cells(self.ctl("topic", "orders", "--partitions", "2", "--retention", "7d"))
        self.assertEqual("topic partitions messages payload oldest retention max per partition cleanup size on disk",
                         " ".join(table[0]))
        self.assertEqual("stored at offset 0 of partition 1\n",
                         self.ctl("append", "--topic", "orders", "--partition", "1", "a"))
        self.assertEqual(1, self.objects("tail", "--topic", "orders", "--from", "earliest")[0]["partition"])
        self.assertEqual("", self.ctl("tail", "--topic", "orders", "--from", "latest"))
        for position, printed in (("latest", ""), ("earliest", "a\n")):
            self.ctl("group", "billing", "--topic", "orders", "--to", position, "--create")
            self.assertEqual(printed, self.ctl("tail", "--topic", "orders", "--group", "billing"))
        self.assertEqual("group members topic lag".split(), cells(self.ctl("groups"))[0])
        for command in ("topics", "groups"):
            self.assertEqual([command], list(self.objects(command)[0]))
        self.assertEqual(self.call("groups/billing"), self.objects("group", "billing"))
        self.assertIn("twice", self.refusal(2, "tail", "--topic", "a", "--topic", "b"))
        self.assertEqual("the group billing is removed\n", self.ctl("group", "billing", "--remove"))

    def test_list_is_a_verb_unless_something_has_that_name(self) -> None:
        for noun, command in (("group", "groups"), ("topic", "topics"), ("transactions", "transactions")):
            self.assertEqual([command], [field for field in self.objects(noun, "list")[0] if field != "more"])
        self.ctl("topic", "list", "--retention", "1y")
        self.assertEqual(365 * 86_400_000, self.objects("topic", "list")[0]["retention_ms"])

    def test_configs_go_by_kafkas_names_and_those_without_effect_warn(self) -> None:
        self.assertIn(["max.message.bytes", "999"], cells(self.ctl(
            "topic", "tuned", "--config", "max.message.bytes=999", "--config", "cleanup.policy=compact,delete")))
        self.assertEqual({"cleanup.policy": "compact,delete"},
                         self.objects("topic", "tuned", "--config", "max.message.bytes=")[0]["configs"])
        self.assertIn("has to be", self.refusal(2, "topic", "tuned", "--config", "retention.ms=soon"))
        self.assertIn("no topic config", self.refusal(1, "topic", "tuned", "--config", "colour=red"))
        for flags in ("--cleanup compact --retention 5s", "--config retention.bytes=5",
                      "--cleanup delete --compact-within 1h"):
            done = self.cluster.ctl("topic", "tuned", *flags.split())
            self.assertEqual((0, True), (done.returncode, b"no effect" in done.stderr), done)

    def test_http_speaks_of_topics_partitions_and_groups(self) -> None:
        self.call("topics/paid", "-XPUT", "-d", '{"partitions":2}')
        self.assertEqual([{"offset": 0, "count": 2, "partition": 1}],
                         self.call("topics/paid/messages?partition=1&lines", "-d", "a\nb"))
        self.assertEqual([{"group": "audit", "topic": "paid", "offsets": [{"partition": 1, "offset": 1}]}],
                         self.call("groups/audit/paid", "-XPUT", "-d", '{"partition":1,"offset":1}'))
        for query, wanted in (("partition=1&offset=1", "b"), ("partition=0", ""), ("offset=0,1", "b"),
                              ("group=audit", "b"), ("offset=earliest", "ab"), ("offset=latest", "")):
            lines = self.call(f"topics/paid/messages?{query}")
            self.assertEqual([(1, one) for one in wanted], [(one["partition"], one["message"]) for one in lines], query)
        self.call("topics/paid/messages?topic_id=99999", status=404)
        for path in ("topics/paid/messages?partiton=1", "topics/paid/messages?offset=first", "messages?group=audit"):
            self.call(path, status=400)

    def test_http_refuses_the_removed_names(self) -> None:
        self.call("topics/kept", "-XPUT", "-d", '{"partitions":1}')
        for path in ("logs", "logs/kept", "logs/kept/messages", "readers", "readers/g"):
            self.call(path, status=404)
        for query in ("part=0", "from=0", "reader=g", "log_id=1", "offset=end"):
            self.call(f"topics/kept/messages?{query}", status=400)
        for body in ('{"parts":2}', '{"retain":"1d"}', '{"retain_ms":1000}'):
            self.call("topics/kept", "-XPUT", "-d", body, status=400)
        for body in ('{"next":0}', '{"offset":0,"part":0}', '{"offset":0,"log_id":1}', '{"offset":"start"}',
                     '{"offset":"end"}'):
            self.call("groups/g/kept", "-XPUT", "-d", body, status=400)

    def test_a_removed_command_flag_or_position_is_refused_with_its_successor(self) -> None:
        for line, successor in (
                ("logs", "topics"), ("log t", "topic"), ("readers", "groups"), ("reader g", "group"),
                ("tail --log t", "--topic"), ("tail --part 0", "--partition"), ("tail --reader g", "--group"),
                ("append --log t a", "--topic"), ("append --part 0 a", "--partition"),
                ("topic t --parts 2", "--partitions"), ("topic t --retain 1d", "--retention"),
                ("group g --log t --remove", "--topic"), ("group g --topic t --part 0 --to 0", "--partition"),
                ("export --log t", "--topic"), ("import --log t", "--topic"), ("restore none --log t", "--topic"),
                ("restore none --topic t --to-offset 1 --part 0", "--partition"), ("proxy --myport 0", "--port"),
                ("bench --log t", "--topic")):
            with self.subTest(line):
                self.assertIn(f"(did you mean {successor}?)", self.refusal(2, *line.split()))
        for line in ("tail --from end", "group g --topic t --to start", "group g --topic t --to end"):
            with self.subTest(line):
                self.assertRegex(self.refusal(2, *line.split()), "earliest(,| or) latest")

    def test_the_producer_refuses_its_removed_flag(self) -> None:
        done = subprocess.run([programs() / "bellwether-producer", "--clusterip", self.leader.address, "--count=1",
                               "--log", "t"], capture_output=True, text=True, timeout=60)
        self.assertEqual(2, done.returncode)
        self.assertIn("unknown flag --log (did you mean --topic?)", done.stderr)

    def test_import_takes_lines_that_call_a_partition_part(self) -> None:
        self.ctl("import", "--topic", "saved", stdin='{"part":1,"offset":0,"message":"a"}\n')
        self.assertEqual("1:0\ta\n", self.ctl("tail", "--topic", "saved", "--offsets"))


class StoredSettings(WithCtl, ClusterTest):
    """The package restarts a node by itself, so the former names of two settings still work where they are stored."""

    def start_and_check(self, lines: str, **variables: str) -> None:
        config = self.cluster.directory / "node.conf"
        config.write_text(lines)
        with mock.patch.dict(os.environ, variables):
            node = self.cluster.add_node("--config", config)
        self.assertIn("--no-new-topics", self.refusal(1, "append", "--topic", "orders", "a"))
        self.ctl("topic", "machines", "--partitions", "1")
        with socket.create_connection(("127.0.0.1", node.port), timeout=30) as sender:
            sender.sendall(b"<13>hello\n")
        until(lambda: self.ctl("tail", "--topic", "machines") == "<13>hello\n", "the line is in the topic")
        self.assertNotIn("is not known", node.said())

    def test_in_a_config_file(self) -> None:
        self.start_and_check("no-new-logs = true\nsyslog-log = machines\n")

    def test_in_variables(self) -> None:
        self.start_and_check("", BELLWETHER_NO_NEW_LOGS="true", BELLWETHER_SYSLOG_LOG="machines")

    def test_not_as_flags(self) -> None:
        """--retain-bytes would stop a node that accepted the flag."""
        for flag, successor in (("--no-new-logs", "--no-new-topics"), ("--syslog-log=a", "--syslog-topic")):
            done = subprocess.run([programs() / "bellwether-node", "--no-env", "--retain-bytes=1", flag],
                                  capture_output=True, text=True, timeout=60)
            self.assertEqual(2, done.returncode)
            self.assertIn(f"(did you mean {successor}?)", done.stderr)
