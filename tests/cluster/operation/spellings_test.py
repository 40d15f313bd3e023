"""Topics, partitions and groups go by these names, and the older spellings keep their output."""
import json
import os
import subprocess
from typing import Any

from case import SharedClusterTest, programs
from harness.curl import curl
from log_tools_test import WithCtl, cells


class Spellings(WithCtl, SharedClusterTest):
    node_flags = ("--no-new-topics",)

    def call(self, path: str, *flags: str, status: int = 200) -> list[Any]:
        response = curl(self.cluster.nodes[0], "/v1/" + path, *flags)
        self.assertEqual(status, response.status, response.body)
        return [json.loads(line) for line in response.body.splitlines()]

    def test_commands_print_the_words_that_were_typed(self) -> None:
        self.assertIn("--no-new-topics", self.refusal(1, "append", "--topic", "orders", "a"))
        table = cells(self.ctl("topic", "orders", "--partitions", "2", "--retention", "7d"))
        self.assertEqual("topic partitions messages payload oldest retention max per partition cleanup size on disk",
                         " ".join(table[0]))
        self.assertEqual("log parts messages bytes oldest retain".split(), cells(self.ctl("log", "orders"))[0])
        self.assertEqual("stored at offset 0 of partition 1\n",
                         self.ctl("append", "--topic", "orders", "--partition", "1", "a"))
        self.assertEqual(1, self.objects("tail", "--topic", "orders", "--from", "earliest")[0]["partition"])
        self.assertEqual(1, self.objects("tail", "--log", "orders")[0]["part"])
        self.assertEqual("", self.ctl("tail", "--topic", "orders", "--from", "latest"))
        for position, printed in (("latest", ""), ("earliest", "a\n")):
            self.ctl("group", "billing", "--topic", "orders", "--to", position, "--create")
            self.assertEqual(printed, self.ctl("tail", "--topic", "orders", "--group", "billing"))
        self.assertEqual("group members topic lag".split(), cells(self.ctl("groups"))[0])
        for command in ("topics", "logs", "groups", "readers"):
            self.assertEqual([command], list(self.objects(command)[0]))
        self.assertEqual(self.call("groups/billing"), self.objects("group", "billing"))
        self.assertIn("twice", self.refusal(2, "tail", "--topic", "a", "--log", "b"))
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

    def test_both_paths_take_both_spellings_and_respond_in_their_own(self) -> None:
        self.call("topics/paid", "-XPUT", "-d", '{"partitions":2,"parts":3}', status=400)
        self.call("topics/paid", "-XPUT", "-d", '{"partitions":2}')
        self.assertEqual([{"offset": 0, "count": 2, "part": 1}],
                         self.call("logs/paid/messages?partition=1&lines", "-d", "a\nb"))
        self.assertEqual([{"reader": "audit", "log": "paid", "places": [{"part": 1, "next": 1}]}],
                         self.call("readers/audit/paid", "-XPUT", "-d", '{"partition":1,"offset":1}'))
        self.assertEqual([{"name": "audit", "members": 0, "behind": 1, "logs": [
            {"log": "paid", "behind": 1, "places": [{"part": 1, "next": 1, "end": 2, "behind": 1}]}]}],
            self.call("readers/audit"))
        for path, field in (("topics", "partition"), ("logs", "part")):
            for query, wanted in (("partition=1&offset=1", "b"), ("part=1&from=1", "b"), ("partition=0", ""),
                                  ("offset=0,1", "b"), ("group=audit", "b"), ("reader=audit", "b"),
                                  ("offset=earliest", "ab"), ("offset=latest", "")):
                lines = self.call(f"{path}/paid/messages?{query}")
                self.assertEqual([(1, one) for one in wanted], [(one[field], one["message"]) for one in lines], query)
        self.call("topics/paid/messages?topic_id=99999", status=404)
        for path in ("topics/paid/messages?partiton=1", "topics/paid/messages?offset=first", "messages?group=audit"):
            self.call(path, status=400)

    def test_a_node_reads_both_names_from_every_source(self) -> None:
        """The node complains about the value, so it knows the name. --retain-bytes stops it in any case."""
        for name in ("syslog-topic", "syslog-log"):
            variable = "BELLWETHER_" + name.upper().replace("-", "_")
            for flags, variables in (([f"--{name}=a/b"], {}), ([], {variable: "a/b"}), (["--config=/dev/stdin"], {})):
                done = subprocess.run([programs() / "bellwether-node", "--retain-bytes=1", *flags], input=f"{name}=a/b",
                                      env=os.environ | variables, capture_output=True, text=True, timeout=60)
                self.assertIn("'a/b' cannot be used", done.stderr)
