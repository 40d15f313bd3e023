"""Runs the commands of docs/outgrowing.md against Apache Kafka, etcd and Consul, and checks the page's queries."""
import base64
import contextlib
import json
import os
import random
import re
import shlex
import shutil
import signal
import ssl
import subprocess
import textwrap
import time
import unittest
import urllib.request
from collections.abc import Iterable, Iterator
from typing import Any

import apache_kafka
import conda_forge
from case import ClusterTest, programs, thorough, with_apache_kafka
from closed import Access, ctl
from harness import processes
from harness.waiting import DEADLINE_S, until
from kafka_programs import Program
from manual_test import TOP, Step, normalized, steps_of
from small_kafka import Connection
from small_kafka_admin import DELETE_RECORDS, logged_in
from small_kafka_groups import codes_in, commit, places
from small_kafka_transactions import Transactor

PAGE = "docs/outgrowing.md"
SCRIPT = TOP / "deploy/outgrow"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))
ALL_BYTES = bytes(range(256))
# Kafka's scripts are not among its jars. Each of them only starts a class.
SCRIPTS = {
    "connect-standalone.sh": ((*apache_kafka.CONNECT, apache_kafka.LOGGER),
                              "org.apache.kafka.connect.cli.ConnectStandalone"),
    "kafka-consumer-groups.sh": (apache_kafka.TOOLS, "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"),
    "kafka-configs.sh": (apache_kafka.TOOLS, "org.apache.kafka.tools.ConfigCommand"),
}
# Each of the page's blocks is known by a text that only this block has.
BLOCKS = {"start": "outgrow mirror", "state": "outgrow state", "compare topics": "compare-topics",
          "count transactions": "ctl transactions", "move groups": "move-groups", "compare groups": "compare-groups",
          "stop": "kill $WORKER", "repair": "outgrow repair", "copy to etcd": "make-mirror",
          "compare etcd": "compare-etcd", "stop etcd's copy": "kill $COPIER", "copy to Consul": "copy-to-consul"}


def block(name: str) -> Step:
    [step] = [step for step in steps_of(PAGE) if BLOCKS[name] in step.commands]
    return step


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def json_lines(items: Iterable[object]) -> bytes:
    return "".join(json.dumps(item) + "\n" for item in items).encode()


def needs(*names: str) -> Any:
    return unittest.skipUnless(all(map(shutil.which, names)), f"tools/setup --all brings {', '.join(names)}")


class OutgrowingPage(ClusterTest):
    def test_the_tests_know_every_block(self) -> None:
        self.assertEqual(steps_of(PAGE), [block(name) for name in BLOCKS])

    def test_the_script_assumes_no_address_and_no_prefix(self) -> None:
        kafka = ("OLD", "NEW", "TOPICS", "MIRROR")
        needed = {"mirror": kafka, "state": kafka, "compare-topics": kafka, "repair": kafka,
                  "move-groups": (*kafka, "CONSUMERS"), "compare-groups": (*kafka, "CONSUMERS"),
                  "compare-etcd": ("BELLWETHER_CLUSTERIP", "ETCD", "PREFIX"),
                  "copy-to-consul": ("CONSUL_HTTP_ADDR", "CONSUL", "PREFIX")}
        self.assertEqual(set(needed), set(re.findall(r"\./outgrow ([a-z-]+)", (TOP / PAGE).read_text())))
        # The PATH has no programs, so a script that went on could reach nothing.
        empty = str(self.cluster.directory / "empty")
        for command, names in needed.items():
            for missing in names:
                variables = {"PATH": empty, **{name: "any" for name in names if name != missing}}
                done = subprocess.run([SCRIPT, command], env=variables, cwd=self.cluster.directory, capture_output=True,
                                      text=True, check=False)
                self.assertEqual((1, f"outgrow: export {missing} first\n"), (done.returncode, done.stderr), command)

    @needs("promtool")
    def test_the_queries_are_valid_and_name_metrics_of_a_node(self) -> None:
        signs = (TOP / PAGE).read_text().split("## The signs")[1].split("\n## ")[0]
        queries = re.findall(r"\| `(.+?)` \|", signs)
        self.assertEqual(signs.count("\n|") - 2, len(queries))
        rules = self.cluster.directory / "rules.yml"
        rules.write_text(json.dumps({"groups": [{"name": "signs", "rules": [
            {"alert": f"Sign{number}", "expr": query} for number, query in enumerate(queries)]}]}))
        subprocess.run(["promtool", "check", "rules", rules], stdout=subprocess.DEVNULL, check=True)
        node = self.cluster.add_node()
        self.append(node, "one")
        with HTTP.open(f"http://{node.address}/metrics") as response:
            served = set(re.findall(r"^\w+", response.read().decode(), re.MULTILINE))
        self.assertEqual(set(), set(re.findall(r"bellwether_\w+", signs)) - served)


class PageTest(ClusterTest):
    """Keeps the reader's shell open, so that a test can act between the page's blocks and repeat one."""

    def open_shell(self, **variables: object) -> None:
        self.folder = self.cluster.directory / "reader"
        (self.folder / "bin").mkdir(parents=True)
        variables |= {"HOME": self.folder, "PATH": f"{self.folder}/bin:{programs().resolve()}:{os.environ['PATH']}",
                      **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}}
        self.shell = Program(self.cluster, ["env", "-i", "-C", self.folder,
                                            *(f"{name}={value}" for name, value in variables.items()), "bash", "-u"])
        self.addCleanup(self.close_shell)

    def install_script(self) -> None:
        [install] = re.findall(r"^    (install .+)", (TOP / PAGE).read_text(), re.MULTILINE)
        # The package installs deploy/ as its examples.
        self.sh(install.replace("/usr/share/doc/bellwether/examples", shlex.quote(str(SCRIPT.parent))))

    def close_shell(self) -> None:
        # The copiers are in the shell's process group, and may have outlived it.
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.shell.process.pid, signal.SIGKILL)
        self.shell.kill()

    def attempt(self, commands: str) -> tuple[int, str]:
        """Returns the status of the last command, and the output of all."""
        (self.folder / "step").write_text(commands)
        done = len(self.shell.lines)
        print("source ./step </dev/null >stdout.log 2>stderr.log; echo status $?", file=self.shell.process.stdin,
              flush=True)
        with self.showing_logs():
            until(lambda: len(self.shell.lines) > done, f"this has run: {commands}", 3 * DEADLINE_S)
        return int(self.shell.said("status")[-1]), (self.folder / "stdout.log").read_text("latin-1")

    def sh(self, commands: str) -> str:
        status, output = self.attempt(commands)
        with self.showing_logs():
            self.assertEqual(0, status, commands)
        return output

    def follow(self, name: str) -> str:
        return self.sh(block(name).commands)

    def repeat(self, name: str, expected: str = "") -> str:
        """Runs a block until it prints the expected lines, by default those that the page shows."""
        step = block(name)
        lines = re.escape(normalized(expected or step.output)).replace("…", ".+")

        def matching() -> str | None:
            status, output = self.attempt(step.commands)
            if status == 0 and re.search(f"^{lines}$", normalized(output), re.MULTILINE):
                return output
            # Each attempt starts programs, which would take the processor from the copier.
            time.sleep(0.5)
            return None
        with self.showing_logs():
            return str(until(matching, f"'{name}' prints {expected or step.output}", 2 * DEADLINE_S))

    @contextlib.contextmanager
    def showing_logs(self) -> Iterator[None]:
        try:
            yield
        except AssertionError as error:
            for log in self.folder.glob("*.log"):
                error.add_note(f"--- {log.name}\n{log.read_text('latin-1')[-3000:]}")
            raise

    def ctl(self, *arguments: object, stdin: bytes | None = None) -> bytes:
        done = self.cluster.ctl(*arguments, stdin=stdin)
        self.assertEqual(0, done.returncode, done.stderr)
        return bytes(done.stdout)


@with_apache_kafka
@needs("kcat", "jq")
class OutgrowingToKafka(PageTest):
    """The source is secured, was restored from a backup, and loses its leader during the copy."""
    TOPICS = ("orders", "users", "trimmed", "blobs", "messages")

    def connect(self) -> Connection:
        tls = ssl.create_default_context(cafile=self.access.authority)
        leader = self.cluster.wait_until_serving()
        return self.enterContext(logged_in(leader.port, tls, self.access.token("app", "all")))

    def write_orders(self) -> None:
        """Each partition begins and ends with an aborted transaction. The timestamps are from 1970."""
        producer = Transactor(self.connect(), "shop")
        for commits in (False, True, True, False, True, False):
            for partition in range(2):
                values = [f"{'order' if commits else 'aborted'}-{len(self.orders) + number}" for number in range(100)]
                self.assertEqual(0, producer.produce("orders", [value.encode() for value in values], [partition]))
                self.orders += values if commits else []
            self.assertEqual(0, producer.end(commits))

    def import_messages(self, topic: str, *messages: dict[str, object]) -> None:
        self.ctl("import", "--topic", topic, "--yes", stdin=json_lines(messages))

    def start_source(self) -> None:
        first = self.cluster.add_node()
        self.ctl("topic", "orders", "--partitions", 2)
        self.write_orders()
        self.ctl("backup", self.cluster.directory / "backup")
        first.stop()
        shutil.rmtree(first.data)
        ctl("restore", self.cluster.directory / "backup", "--data-dir", first.data)
        first.start()
        until(lambda: self.cluster.is_voter(first), "the restored node serves")
        self.cluster.start(2)
        self.write_orders()

    def write_other_topics(self) -> None:
        self.ctl("topic", "users", "--cleanup", "compact", "--compact-within", "1s")
        for key, value in (("ada", "London"), ("bob", "Paris"), ("ada", "Turin"), ("bob", "--tombstone"), ("eve", "")):
            self.ctl("append", "--topic", "users", "--key", key, value)
        until(lambda: b"Paris" not in self.ctl("tail", "--topic", "users"), "the topic is compacted")
        self.ctl("topic", "users", "--compact-within", "2d")
        self.ctl("topic", "trimmed", "--retention", "30d", "--config", "message.timestamp.type=LogAppendTime",
                 "--config", "share.keep.unfinished=true")
        self.ctl("append", "--topic", "trimmed", stdin=b"gone\ngone\ngone\nkept-1\nkept-2\n")
        kafka = self.connect()
        # MirrorMaker cannot translate these offsets, because it never sees their messages.
        self.assertEqual([0, 0], [commit(kafka, "audit", topic, 1) for topic in ("trimmed", "users")])
        trim = [{"name": "trimmed", "parts": [{"index": 0, "before": 3}]}]
        self.assertEqual([0], codes_in(kafka.ask(DELETE_RECORDS, 1, topics=trim)))
        self.ctl("append", "native")
        self.import_messages("blobs", {"base64": encoded(random.Random(1).randbytes(2_000_000))}, {
            "key_base64": encoded(ALL_BYTES), "base64": encoded(ALL_BYTES), "own_time": "2100-01-01T00:00:00Z",
            "headers": [{"name": "trace", "base64": encoded(ALL_BYTES)}, {"name": "trace", "value": "again"}]})

    def prepare_reader(self) -> None:
        token = self.access.token_file("mirror", "view")
        self.open_shell(OLD=",".join(node.address for node in self.cluster.nodes),
                        NEW=f"127.0.0.1:{self.enterContext(apache_kafka.broker())}",
                        MIRROR=f"127.0.0.1:{processes.free_port()}", TOPICS=" ".join((*self.TOPICS, "refused")),
                        CONSUMERS="billing audit", BELLWETHER_CLUSTERIP=self.cluster.nodes[1].address,
                        BELLWETHER_TOKEN=token)
        self.install_script()
        shutil.copy(self.access.authority, self.folder)
        settings = re.findall(r"(?:^    .+\n)+", (TOP / "docs/secure-clients.md").read_text(), re.MULTILINE)
        for name, text in zip(("old.java", "old.kcat"), settings):
            (self.folder / name).write_text(textwrap.dedent(text).replace("TOKEN", token.read_text().strip()))
        for name, (artifacts, main) in SCRIPTS.items():
            command = shlex.join([*apache_kafka.JAVA, "-cp", apache_kafka.class_path(artifacts), main])
            (self.folder / "bin" / name).write_text(f'#!/bin/sh\nexec {command} "$@"\n')
            (self.folder / "bin" / name).chmod(0o755)

    def consume(self, side: str, group: str, arguments: str) -> list[str]:
        """This consumer is the same on both sides. Without a committed offset, it would skip to the end."""
        # The mirror's token can only look.
        login = f"-X sasl.password={self.access.token(group, 'view', f'group={group}')}" if side == "old" else ""
        return self.sh(f"kcat -F {side}.kcat {login} -b ${side.upper()} -G {group} -e -q {arguments}").split()

    def repair_refused_messages(self) -> None:
        rows = re.findall(r"^\| `(\w+Exception)` \|.+\| `(.+?)`", (TOP / PAGE).read_text(), re.MULTILINE)
        self.assertEqual(2, len(rows))
        # This message is refused for its size first, and then for its lack of a key.
        self.ctl("append", "--topic", "refused", random.Random(2).randbytes(2000).hex())
        for exception, config in rows:
            self.repeat("state", f"…{exception}…")
            self.assertIn("record to refused", (self.folder / "mirror.log").read_text())
            self.assertEqual((1, "refused: 1 messages, 1 missing, 0 extra\n"),
                             self.attempt("TOPICS=refused ./outgrow compare-topics"))
            self.sh(f"TOPIC=refused CONFIG={config}")
            self.follow("repair")
        self.repeat("state")

    def fall_behind(self) -> list[str]:
        """Returns the orders that `audit` has read. In partition 1, it stops within a batch from before the restore."""
        self.assertCountEqual(self.orders, self.consume("old", "audit", "orders"))
        self.ctl("group", "audit", "--topic", "orders", "--partition", 1, "--to", 151)
        return [order for number, order in enumerate(self.orders) if number < 150 or number // 100 % 2 == 0]

    def end_an_open_transaction(self) -> None:
        producer = Transactor(self.connect(), "crashed")
        self.assertEqual(0, producer.produce("orders", [b"aborted-last"]))
        self.ctl("append", "--topic", "orders", "--partition", 0, "order-hidden")
        self.orders.append("order-hidden")
        self.assertEqual("1\n", self.follow("count transactions"))
        self.ctl("transactions", "abort", "crashed", "--yes")
        self.repeat("count transactions")

    def wait_for_copy(self) -> None:
        self.repeat("compare topics", "\n".join(f"{topic}: … messages, 0 missing, 0 extra"
                                                for topic in (*self.TOPICS, "refused")))

    def check_copy(self) -> None:
        """The page's comparison ignores the order and the configs, so they are checked here."""
        for topic in (*self.TOPICS, "orders -p 1"):
            old, new = (self.sh(f"kcat {side} -C -e -q -f '%T %K %k %h %S %s' -p 0 -t {topic}")
                        for side in ("-F old.kcat -b $OLD", "-b $NEW"))
            self.assertTrue(old and old == new, topic)
        described = self.sh("kafka-configs.sh --bootstrap-server $NEW --describe --entity-type topics")
        configs = {text.split()[0]: set(text.split()) for text in described.split("configs for topic")[1:]}
        self.assertLessEqual({"retention.ms=-1", "max.message.bytes=8388608"}, configs["orders"])
        self.assertLessEqual({"cleanup.policy=compact", "max.compaction.lag.ms=172800000"}, configs["users"])
        self.assertIn("retention.ms=2592000000", configs["trimmed"])
        self.assertEqual(2, sum(name.endswith(".internal") for name in configs))
        self.assertNotRegex(described, "flush.messages|LogAppendTime|share.keep")
        self.assertEqual("trimmed: 2 messages, 0 missing, 0 extra\n",
                         self.sh("TOPICS=trimmed ./outgrow compare-topics -o s@$(date -d '1 hour ago' +%s000)"))

    def test_consumers_go_on_without_skipping_a_message(self) -> None:
        self.access = Access(self.addCleanup).use(self.addCleanup)
        self.orders: list[str] = []
        self.start_source()
        self.write_other_topics()
        self.ctl("topic", "refused", "--cleanup", "compact", "--config", "max.message.bytes=1000")
        for group in ("billing", "audit"):
            self.ctl("group", group, "--topic", "orders", "--to", "earliest", "--create")
        self.prepare_reader()
        self.follow("start")
        self.repeat("state")
        self.wait_for_copy()
        self.repair_refused_messages()
        audited = self.fall_behind()
        leader = self.cluster.wait_until_whole(3)
        leader.kill()
        self.write_orders()
        leader.start()
        self.cluster.wait_until_whole(3)
        self.end_an_open_transaction()
        self.assertCountEqual(self.orders, self.consume("old", "billing", "orders"))
        self.assertGreater(min(places(self.connect(), "billing").values()), 1_000_000, "beyond the restore's gap")
        self.wait_for_copy()

        self.follow("move groups")
        print(self.repeat("compare groups"), end="")
        self.follow("stop")
        self.assertEqual((1, ""), self.attempt("CONSUMERS=mistyped ./outgrow compare-groups"))
        self.check_copy()
        self.sh("for p in 0 1; do echo new-$p | kcat -b $NEW -P -t orders -p $p; done")
        self.assertCountEqual(["new-0", "new-1"], self.consume("new", "billing", "orders"))
        resumed = self.consume("new", "audit", "orders trimmed users")
        self.assertEqual({*self.orders, "new-0", "new-1", "kept-1", "kept-2", "Turin"}, {*audited, *resumed})
        self.assertLess(len(set(audited) & set(resumed)), len(audited))
        # The way back is still open: the group finds its old offsets.
        self.assertCountEqual(self.orders, audited + self.consume("old", "audit", "orders"))


@thorough("it runs other servers, and downloads Consul")
class OutgrowingKeys(PageTest):
    def setUp(self) -> None:
        super().setUp()
        self.access = Access(self.addCleanup).use(self.addCleanup)
        address, token = self.cluster.add_node().address, self.access.token_file("mirror", "get")
        self.port = processes.free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.open_shell(BELLWETHER_CLUSTERIP=address, BELLWETHER_TOKEN=token, ETCDCTL_ENDPOINTS=f"https://{address}",
                        ETCDCTL_CACERT=self.access.authority, ETCDCTL_USER=f"any:{token.read_text().strip()}",
                        CONSUL_HTTP_ADDR=f"https://{address}", CONSUL_CACERT=self.access.authority,
                        CONSUL_HTTP_TOKEN_FILE=token, ETCD=f"127.0.0.1:{self.port}", CONSUL=self.url)
        self.install_script()
        # There are more keys than make-mirror reads in one request.
        self.keys = {b"app/binary": ALL_BYTES, b"app/empty": b"", b"app/folder/": b"", b"app/large": ALL_BYTES * 2048,
                     "app/a b?%é".encode(): "line\n\0é\n".encode(),
                     **{b"app/many/%d" % number: b"%d" % number for number in range(1100)}}

    def store(self, keys: dict[bytes, bytes], flags: int = 0) -> None:
        lines = [{"key_base64": encoded(key), "base64": encoded(value), "flags": flags} for key, value in keys.items()]
        self.ctl("import", stdin=json_lines(lines))

    def start_server(self, *command: object) -> None:
        with open(self.folder / "server.log", "ab") as log:
            self.addCleanup(processes.kill, processes.start(command, cwd=self.folder, stdout=log, stderr=log))

    def ask_server(self, path: str, body: bytes | None = None) -> Any:
        with HTTP.open(self.url + path, body, DEADLINE_S) as response:
            return json.load(response)

    def keys_in_etcd(self) -> dict[bytes, bytes]:
        found = self.ask_server("/v3/kv/range", b'{"key": "AA==", "range_end": "AA=="}').get("kvs", [])
        return {base64.b64decode(one["key"]): base64.b64decode(one.get("value", "")) for one in found}

    @needs("etcd", "etcdctl", "jq")
    def test_etcd_gets_every_key_and_no_lock(self) -> None:
        peer = f"http://127.0.0.1:{processes.free_port()}"
        self.start_server("etcd", "--listen-client-urls", self.url, "--advertise-client-urls", self.url,
                          "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                          "--initial-cluster", f"default={peer}")
        until(lambda: self.ask_server("/health"), "etcd serves")
        self.keys |= {b"/\xff\n": b"binary key", b"app/larger": ALL_BYTES * 5000}
        self.store({**self.keys, b"app/deleted": b"soon"})
        application = f"ETCDCTL_USER=any:{self.access.token('app', 'put')} etcdctl"
        lease = self.sh(f"{application} lease grant 600").split()[1]
        self.sh(f"export PREFIX=; {application} put app/lock held --lease {lease}")
        self.follow("copy to etcd")
        self.check_that_only_the_lock_differs()
        self.sh(f"{application} del app/deleted && {application} put app/late 1 && {application} lease revoke {lease}")
        self.repeat("compare etcd")
        self.follow("stop etcd's copy")
        self.assertTrue({**self.keys, b"app/late": b"1"} == self.keys_in_etcd())

    def check_that_only_the_lock_differs(self) -> None:
        with self.showing_logs():
            until(lambda: self.ask_server("/v3/kv/range", json.dumps({"key": encoded(max(self.keys))}).encode())
                  .get("kvs"), "the last key is copied")
        status, output = self.attempt(block("compare etcd").commands)
        self.assertEqual((1, [f'> ["{encoded(b"app/lock")}","{encoded(b"held")}"]']), (status, output.splitlines()[1:]))

    @unittest.skipUnless(conda_forge.can_provide("consul"), "neither consul, nor micromamba to fetch it, is installed")
    def test_consul_gets_a_prefix_with_its_flags(self) -> None:
        consul = conda_forge.program("consul")
        (self.folder / "bin/consul").symlink_to(consul)
        ports = {"http": self.port, "server": processes.free_port(), "serf_lan": processes.free_port(),
                 "serf_wan": -1, "dns": -1, "grpc": -1}
        (self.folder / "consul.json").write_text(json.dumps({"ports": ports, "disable_update_check": True}))
        self.start_server(consul, "agent", "-dev", "-bind", "127.0.0.1", "-log-level", "warn",
                          "-config-file", "consul.json")
        until(lambda: self.ask_server("/v1/status/leader"), "Consul serves")
        # `consul lock` sets these flags, which do not fit into a double.
        flags = 0x2ddccbc058a50c18
        self.store(self.keys, flags)
        self.store({b"other/large": bytes(512 * 1024 + 1)})
        self.sh("export PREFIX=app/")
        self.assertEqual(block("copy to Consul").output, self.follow("copy to Consul"))
        found = self.ask_server("/v1/kv/?recurse")
        self.assertTrue(self.keys == {one["Key"].encode(): base64.b64decode(one["Value"] or "") for one in found})
        self.assertEqual({flags}, {one["Flags"] for one in found})
        self.sh("export PREFIX=other/")
        self.assertEqual((1, ""), self.attempt(block("copy to Consul").commands))
