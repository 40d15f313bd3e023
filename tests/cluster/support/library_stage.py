"""Runs cases of tests/library against a cluster, and does to its nodes what they order (tests/library/stage.hpp)."""
import os
import signal
import subprocess
import threading
import urllib.request

from case import ClusterTest
from closed import Access
from harness import processes
from harness.cluster import Node
from small_kafka import Connection
from small_kafka_transactions import Transactor

# A case that hangs is ended after this time, and fails.
SECONDS_MAX = 240


class LibraryStage(ClusterTest):
    access: Access

    def run_cases(self, suite: str, *node_flags: str) -> None:
        """The cases get the address of one member only, which is the first leader."""
        self.cluster.flags += node_flags
        self.cluster.start(3)
        self.cluster.wait_until_whole()
        self.run_cases_at(self.cluster.nodes[0].address, suite, [])

    def run_cases_at(self, address: str, suite: str, entrance: list[str]) -> None:
        self.stopped: list[Node] = []
        environment = {name: value for name, value in os.environ.items() if name != "BELLWETHER_SECRET"}
        environment["BELLWETHER_CLUSTERIP"] = address
        child = processes.start([*entrance, self.cluster.program("library_cases"), f"--gtest_filter={suite}.*"],
                                env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, errors="replace")
        self.addCleanup(processes.kill, child)
        watchdog = threading.Timer(SECONDS_MAX, child.kill)
        watchdog.start()
        self.addCleanup(watchdog.cancel)
        said = ""
        for line in child.stdout:
            said += line
            if line.startswith("@\t"):
                name, *words = line.rstrip("\n").split("\t")[1:]
                print(getattr(self, f"order_{name}")(*words) or "", file=child.stdin, flush=True)
        self.assertEqual(0, child.wait(), said)
        self.assertIn("[       OK ]", said)

    def stop(self, node: Node) -> None:
        node.signal(signal.SIGSTOP)
        self.stopped.append(node)

    def order_kill(self, index: str) -> None:
        self.cluster.nodes[int(index)].kill()

    def order_kill_leader(self) -> None:
        self.cluster.wait_for_leader().kill()

    def order_stop_leader(self) -> None:
        self.stop(self.cluster.wait_for_leader())

    def order_stop_all(self) -> None:
        for node in self.cluster.nodes:
            self.stop(node)

    def order_bring_back(self) -> None:
        while self.stopped:
            self.stopped.pop().signal(signal.SIGCONT)
        for node in self.cluster.nodes:
            if not node.is_running():
                node.start()
        self.cluster.wait_until_whole(3)

    def order_ctl(self, *arguments: str) -> str:
        """Returns what bellwetherctl has printed, as one line."""
        done = self.cluster.ctl(*arguments)
        self.assertEqual(0, done.returncode, done.stderr)
        return " ".join(done.stdout.decode().splitlines())

    def order_status_of_ctl(self, *arguments: str) -> str:
        return str(self.cluster.ctl(*arguments).returncode)

    def order_ctl_at_each(self, *arguments: str) -> None:
        for node in self.cluster.nodes:
            self.assertEqual(0, self.cluster.ctl(*arguments, at=node).returncode)

    def order_put(self, target: str) -> None:
        request = urllib.request.Request(f"http://{self.cluster.running()[0].address}{target}", method="PUT")
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60).close()

    def order_abort(self, topic: str, value: str) -> None:
        with Connection(self.cluster.wait_until_serving().port) as kafka:
            producer = Transactor(kafka, topic)
            self.assertEqual((0, 0), (producer.produce(topic, [value.encode()]), producer.end(False)))

    def order_unused_address(self) -> str:
        return f"127.0.0.1:{processes.free_port()}"

    def order_token(self, *grant: str) -> str:
        return str(self.access.token_file(*grant))

    def order_secret(self) -> str:
        return str(self.access.secret)
