"""Named logs and their readers, as bellwetherctl, bellwether-producer, syslog and the metrics offer them."""
import json
import os
import pathlib
import re
import socket
import subprocess

from case import ClusterTest, SharedClusterTest
from closed import Access
from harness import processes
from harness.cluster import Cluster
from harness.waiting import until
from metrics_test import scrape


class WithCtl:
    cluster: Cluster

    def ctl(self, *arguments: str, stdin: str = "") -> str:
        done = self.cluster.ctl(*arguments, stdin=stdin.encode())
        assert done.returncode == 0, done
        assert re.fullmatch(rb"(bellwetherctl: (created|changed) the topic \S+\n)?", done.stderr), done
        return done.stdout.decode()

    def objects(self, *arguments: str, stdin: str = "") -> list[dict]:
        return [json.loads(line) for line in self.ctl(*arguments, "--json", stdin=stdin).splitlines()]

    def refusal(self, status: int, *arguments: str) -> str:
        done = self.cluster.ctl(*arguments)
        assert (done.returncode, done.stdout) == (status, b""), done
        return done.stderr.decode()


def cells(table: str) -> list[list[str]]:
    return [line.split() for line in table.splitlines()]


class LogTools(WithCtl, SharedClusterTest):
    node_flags = ("--syslog-topic", "machines")

    def test_append_makes_a_log_and_tail_reads_it(self) -> None:
        self.assertEqual("stored at offset 0 of partition 0\n", self.ctl("append", "--topic", "orders", "order 17"))
        answers = self.objects("append", "--topic", "orders", stdin="a\nb\n")
        self.assertEqual([{"offset": 1, "count": 2, "partition": 0}], answers)
        self.assertEqual("order 17\na\nb\n", self.ctl("tail", "--topic", "orders"))
        self.assertEqual("0:2\tb\n", self.ctl("tail", "--topic", "orders", "-n", "1", "--offsets"))
        self.assertEqual("a\n", self.ctl("tail", "--topic", "orders", "--from", "1", "--limit", "1"))
        self.assertEqual(self.begin, self.leader.status()["next_offset"])
        self.assertIn("orders", self.refusal(1, "tail", "--topic", "ordres"))
        self.assertIn("letters, digits", self.refusal(2, "append", "--topic", "a/b", "x"))
        self.assertIn("letters, digits", self.refusal(2, "append", "--topic", "", "x"))

    def test_a_key_or_a_number_chooses_the_part(self) -> None:
        self.ctl("topic", "keyed", "--partitions", "4")
        # Kafka's Java client sends the key "foobar" to the part (-790332482 & 0x7fffffff) % 4.
        [appended] = self.objects("append", "--topic", "keyed", "--key", "foobar", stdin="a\nb\n")
        self.assertEqual(2, appended["partition"])
        self.assertEqual(1, self.objects("append", "--topic", "keyed", "--partition", "1", "c")[0]["partition"])
        self.assertEqual([(2, 0, "foobar", "a"), (2, 1, "foobar", "b"), (1, 0, None, "c")],
                         [(each["partition"], each["offset"], each.get("key"), each["message"])
                          for each in self.objects("tail", "--topic", "keyed")])
        self.assertEqual("0\tc\n", self.ctl("tail", "--topic", "keyed", "--partition", "1", "--offsets"))
        self.assertIn("Nothing was stored", self.refusal(1, "append", "--topic", "keyed", "--partition", "4", "d"))
        self.ctl("append", "--key", "k", "in messages")
        [message] = self.objects("tail", "--from", str(self.begin))
        self.assertEqual(("k", "in messages"), (message["key"], message["message"]))

    def test_log_makes_changes_and_removes(self) -> None:
        self.assertIn("audit", self.refusal(1, "topic", "audit"))
        [made] = self.objects("topic", "audit", "--partitions", "2", "--retention", "7d")
        self.assertEqual((2, 7 * 86_400_000), (made["partitions"], made["retention_ms"]))
        self.ctl("append", "--topic", "audit", "--partition", "1", "x")
        self.assertEqual([["0", "0", "0"], ["1", "0", "1"]], cells(self.ctl("topic", "audit"))[-2:])
        self.assertIn(["audit", "2", "1"], [row[:3] for row in cells(self.ctl("topics"))])
        [changed] = self.objects("topic", "audit", "--retention", "none")
        self.assertEqual((2, None), (changed["partitions"], changed["retention_ms"]))
        self.refusal(1, "topic", "audit", "--partitions", "1")
        self.refusal(1, "topic", "messages", "--remove")
        self.assertEqual("the topic audit is removed\n", self.ctl("topic", "audit", "--remove"))
        self.assertNotIn("audit", [log["name"] for log in self.objects("topics")[0]["topics"]])

    def test_a_reader_goes_on_where_it_was_and_can_be_moved(self) -> None:
        reader = "team a/billing"
        self.ctl("topic", "bills", "--partitions", "2")
        for part, lines in (("0", "a\nb\n"), ("1", "c\n"), ("0", "d\n")):
            self.ctl("append", "--topic", "bills", "--partition", part, stdin=lines)

        def read(*flags: str) -> list[str]:
            return self.ctl("tail", "--topic", "bills", "--group", reader, *flags).split()

        def moved(*flags: str) -> list[str]:
            self.ctl("group", reader, "--topic", "bills", "--to", *flags)
            return read()
        self.assertEqual(["a"], read("--limit", "1"))
        self.assertIn(["team", "a/billing", "0", "bills", "3"], cells(self.ctl("groups")))
        self.assertIn(f"{reader} 3", self.ctl("topics"))
        self.assertIn(["bills", "0", "1", "3", "2"], [row[:5] for row in cells(self.ctl("group", reader))])
        behind = f'bellwether_reader_behind_messages{{reader="{reader}",log="bills"}}'
        for node in self.cluster.nodes:
            until(lambda: scrape(node)[0].get(behind) == 3, f"{node.name} tells how far the reader is behind")
            self.assertEqual(4, scrape(node)[0]['bellwether_log_messages_total{log="bills"}'])
        self.assertEqual(["c"], read("--partition", "1"))
        self.assertEqual(["b", "d"], read())
        self.assertEqual([], read())
        self.assertEqual(["d"], moved("2", "--partition", "0"))
        self.assertEqual(["a", "b", "c", "d"], moved("earliest"))
        self.assertEqual(["a", "b", "c", "d"], moved("2h"))
        self.ctl("append", "--topic", "bills", "e")
        self.assertEqual([], moved("latest"))
        self.assertIn("--partition", self.refusal(1, "group", reader, "--topic", "bills", "--to", "1"))
        self.refusal(2, "group", reader, "--to", "earliest")
        self.refusal(2, "group", reader, "--topic", "bills", "--to", "soon")
        self.ctl("group", reader, "--remove")
        self.refusal(1, "group", reader)

    def test_a_tail_of_several_parts_goes_on_at_another_member(self) -> None:
        self.ctl("topic", "steps", "--partitions", "3")
        first = self.followers[0]
        printed = self.cluster.directory / "steps"
        with open(printed, "wb") as out:
            tail = processes.start([self.cluster.program("bellwetherctl"), "tail", "--clusterip", first.address,
                                    "--topic", "steps", "--follow", "--group", "watcher"],
                                   stdout=out, stderr=subprocess.DEVNULL)
        self.addCleanup(processes.kill, tail)
        sent: list[str] = []

        def send_and_see() -> None:
            for part in "2010":
                sent.append(f"step {len(sent)}")
                self.ctl("append", "--topic", "steps", "--partition", part, sent[-1])
            until(lambda: len(printed.read_text().splitlines()) >= len(sent), "the tail has printed all")
        send_and_see()
        first.kill()
        send_and_see()
        until(lambda: json.loads(self.cluster.ctl("group", "watcher", "--json").stdout or "{}").get("lag") == 0,
              "the reader was moved through another member")
        first.start()
        self.assertEqual(sent, printed.read_text().splitlines())

    def test_a_reader_that_another_one_has_passed_ends_its_tail(self) -> None:
        self.ctl("append", "--topic", "race", stdin="x" * 500_000 + "\n" + "last\n")
        tail = processes.start([self.cluster.program("bellwetherctl"), "tail", "--clusterip", self.leader.address,
                                "--topic", "race", "--group", "twice", "--limit", "1"],
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(processes.kill, tail)
        # The message is larger than the pipe, so the tail has not printed it yet and may not have moved the reader.
        assert tail.stdout is not None
        self.assertEqual(b"x", tail.stdout.read(1))
        self.refusal(1, "group", "twice")
        self.ctl("group", "twice", "--topic", "race", "--to", "latest", "--create")
        _, said = tail.communicate(timeout=60)
        self.assertEqual(1, tail.returncode)
        self.assertIn(b"is at 2 in partition 0 of race already", said)

    def test_syslog_goes_to_the_log_of_the_flag(self) -> None:
        with socket.create_connection(("127.0.0.1", self.followers[0].port), timeout=30) as sender:
            sender.sendall(b"<13>disk is full\n")
        until(lambda: self.cluster.ctl("tail", "--topic", "machines").stdout == b"<13>disk is full\n", "it is stored")
        self.assertEqual(self.begin, self.leader.status()["next_offset"])


class TokenForOneLog(WithCtl, ClusterTest):
    def test_works_with_it_and_scrapes_no_other_name(self) -> None:
        access = Access(self.addCleanup)
        node = self.cluster.add_node("--secret", access.secret, "--allow-open")
        self.ctl("append", "--topic", "salaries", stdin="a\nb\nc\n")
        self.ctl("tail", "--topic", "salaries", "--group", "payroll", "--limit", "1")
        token = access.token_file("shop", "append=orders", "read=orders")
        login = "--token", str(token)
        self.ctl("append", "--topic", "orders", "order 17", *login)
        self.assertEqual("order 17\n", self.ctl("tail", "--topic", "orders", "--group", "billing", *login))
        self.refusal(1, "tail", "--topic", "salaries", *login)
        text = subprocess.run(["curl", "--silent", "--cacert", access.authority, f"https://{node.address}/metrics",
                               "--oauth2-bearer", token.read_text().strip()],
                              capture_output=True, text=True, timeout=60, check=True).stdout
        self.assertIn('bellwether_reader_behind_messages{reader="billing",log="orders"} 0\n', text)
        self.assertIn('bellwether_reader_behind_messages{reader="(hidden)",log="(hidden)"} 2\n', text)
        self.assertNotRegex(text, "salaries|payroll")


class FileIntoLogs(WithCtl, ClusterTest):
    def ship(self, file: pathlib.Path, *flags: str) -> "subprocess.CompletedProcess[str]":
        line = [self.cluster.program("bellwether-producer"), "--clusterip", self.cluster.nodes[0].address, "--quiet",
                "--file", file, "--until-end", *flags]
        return subprocess.run(line, env={**os.environ, "STATE_DIRECTORY": str(self.cluster.directory / "states")},
                              capture_output=True, text=True, timeout=120, check=False)

    def places(self, topic: str) -> list[tuple[int, str | None]]:
        """Returns the partition and the key of each message."""
        messages = map(json.loads, self.ctl("tail", "--topic", topic, "--json").splitlines())
        return [(message["partition"], message.get("key")) for message in messages]

    def test_a_file_stays_in_its_partition_unless_a_flag_names_another(self) -> None:
        self.cluster.add_node()
        file = self.cluster.directory / "app.log"
        for partitions, *flags in (("3",), ("4",), ("5",), ("6", "--partition", "5"), ("7", "--key", "web1")):
            self.ctl("topic", "app", "--partitions", partitions)
            with open(file, "a") as lines:
                lines.write("line\n")
            self.assertEqual(0, self.ship(file, "--topic", "app", *flags).returncode)
        self.ctl("append", "--topic", "app", "--key", "web1", "line")
        places = self.places("app")
        self.assertEqual([places[0]] * 3 + [(5, None)] + [places[-1]] * 2, places)

    def test_a_stopped_pipeline_is_read_to_its_end_into_one_partition(self) -> None:
        """The producer exited at once, so the application died of SIGPIPE before it had saved its state."""
        node = self.cluster.add_node()
        line = [self.cluster.program("bellwether-producer"), "--clusterip", node.address, "--topic", "app", "--stdin"]
        producer = processes.start([*line, "--stop-timeout", "600"], stdin=subprocess.PIPE, stderr=subprocess.PIPE)
        for count in range(1, 5):
            self.ctl("topic", "app", "--partitions", str(count + 2))
            os.write(producer.stdin.fileno(), b"line\n")
            until(lambda wanted=count: len(self.places("app")) == wanted, "the line is stored")
            if count == 1:
                producer.terminate()
        producer.communicate(timeout=60)
        self.assertEqual((0, 1), (producer.returncode, len(set(self.places("app")))))

        producer = processes.start([*line, "--stop-timeout", "0.1"], stdin=subprocess.PIPE, stderr=subprocess.PIPE)
        self.assertIn(b"the leader is", producer.stderr.readline())
        producer.terminate()
        self.assertEqual(0, producer.wait(60))
        self.assertIn(b"--stop-timeout", producer.communicate()[1])

    def test_each_log_gets_each_line_once(self) -> None:
        self.cluster.add_node()
        file = self.cluster.directory / "app.log"
        for text in ("a\n", "a\nb\n"):
            with open(file, "a") as lines:
                lines.write(text[-2:])
            for log in ("messages", "app", "x" * 249):
                done = self.ship(file, "--topic", log)
                self.assertEqual((0, ""), (done.returncode, done.stderr))
                self.assertEqual(text, self.ctl("tail", "--topic", log))
        [state] = (self.cluster.directory / "states" / "logs" / "app").glob("*.state")
        done = self.ship(file, "--state", str(state))
        self.assertEqual(1, done.returncode)
        self.assertIn("--topic app goes on with it", done.stderr)
