"""What every cluster test starts from."""
import os
import pathlib
import shutil
import unittest
from unittest import mock

from harness.cluster import Cluster
from harness.waiting import until

NEEDED = ("bellwether-node", "bellwether-producer", "bellwetherctl")
FOLDER = pathlib.Path(os.environ.get("BELLWETHER_BIN", "build/quick/bin"))
# Known before anything is built, when the tests are only listed.
SANITIZED = FOLDER.resolve().parent.name in ("asan", "asan-quick", "tsan")
OLD_PROGRAMS = pathlib.Path(os.environ["BELLWETHER_OLD_BIN"]).resolve() if "BELLWETHER_OLD_BIN" in os.environ else None
# Only the benchmark tests/measure/pauses.py sets this variable.
JUDGES_TIMES = "BELLWETHER_JUDGE_TIMES" in os.environ


def programs():
    missing = [name for name in NEEDED if not (FOLDER / name).exists()]
    if missing:  # not skipped: a build that forgot the node must not look like one that passed
        raise AssertionError(f"{', '.join(missing)} not found in {FOLDER} (BELLWETHER_BIN)")
    return FOLDER


def thorough(reason):
    """Leaves a test or a class to `tools/test --all`; the reason stands at the test."""
    def mark(test):
        test.thorough = reason
        return test
    return mark


def timed(test):
    """Marks a test or a class that calls note_time(), so that tests/measure/pauses.py runs it as a benchmark."""
    test.timed = True
    return test


def with_older_release(test):
    """Marks a class that needs the node of the previous release in BELLWETHER_OLD_BIN. tools/test builds it."""
    test.upgrade = True
    return unittest.skipUnless(OLD_PROGRAMS, "BELLWETHER_OLD_BIN is not set")(test)


def with_apache_kafka(test):
    """Marks a class that runs Apache Kafka or its Java client."""
    test.thorough = "it downloads Kafka's jars, and Java is slow to start"
    return unittest.skipUnless(shutil.which("javac") and shutil.which("mvn"),
                               "a JDK and Maven are not installed; tools/toolchain --tests brings them")(test)


def in_virtual_machines(test):
    """Marks a class that boots emulated machines. It runs alone, and has 90 minutes."""
    test.thorough = "emulated machines are slow"
    test.vm = test.alone = True
    return unittest.skipIf(SANITIZED, "nobody ships a build with a sanitizer")(test)


def compiles_go(test):
    """Makes ctest run such tests in turn. Side by side, each would spend a minute to compile the same packages."""
    test.go = True
    return test


def slow_down_heartbeats(add_cleanup):
    """Beside another test a node may get no processor for 100 ms, and the others would elect another leader."""
    slower = mock.patch.dict(os.environ, BELLWETHER_HEARTBEAT="300")
    slower.start()
    add_cleanup(slower.stop)


class ClusterTest(unittest.TestCase):
    """self.cluster is fresh and empty; at the end no node may have reported a fault of its own."""
    alone = False  # True: it takes the whole machine, so ctest runs nothing beside it

    def setUp(self):
        if not self.has_the_machine():
            slow_down_heartbeats(self.addCleanup)
        self.cluster = Cluster(programs())
        self.addCleanup(self.cluster.close)

    def tearDown(self):
        self.assertEqual([], self.cluster.faults())

    def has_the_machine(self):
        """Returns True if nothing runs beside this test, so that its nodes can keep the default heartbeat."""
        return self.alone or JUDGES_TIMES

    def note_time(self, what, seconds, limit_s):
        """Prints a time that a `@timed` test has measured. Only the benchmark fails if it exceeds the limit."""
        print(f"TIME {what}: {1000 * seconds:.1f} ms, limit {1000 * limit_s:.1f} ms", flush=True)
        if JUDGES_TIMES:
            self.assertLess(seconds, limit_s, what)

    def append(self, node, text):
        """Appends without a producer and returns the offset."""
        answer = node.ask({"type": "append", "message": text})
        self.assertEqual("appended", answer["type"], answer)
        return answer["offset"]

    def move_leader(self, target, at=None):
        """Until it leads: on a busy machine an election of its own accord may come between."""
        def moved():
            done = self.cluster.ctl("move-leader", str(target.id), at=at)
            self.assertEqual((0, f"member {target.id} leads now\n".encode()), (done.returncode, done.stdout), done.stderr)
            return self.cluster.wait_until_serving() is target
        until(moved, f"{target.name} leads")

    def assert_error(self, code, answer):
        self.assertEqual(("error", code), (answer.get("type"), answer.get("code")), answer)


class SharedClusterTest(ClusterTest):
    """The tests of a class use one cluster, one after the other, and ctest runs the class as one test. Each test may stop
    nodes if it starts them again, and reads the log from `self.begin` on: behind what the tests before it stored."""
    shared = True
    size = 3
    node_flags = ()

    @classmethod
    def setUpClass(cls):
        slow_down_heartbeats(cls.addClassCleanup)
        cls.cluster = Cluster(programs(), cls.node_flags)
        cls.addClassCleanup(cls.cluster.close)
        cls.start_nodes()

    @classmethod
    def start_nodes(cls):
        cls.cluster.start(cls.size)

    def setUp(self):
        self.leader = self.cluster.wait_until_whole(self.size)
        self.followers = [node for node in self.cluster.nodes if node is not self.leader]
        self.begin = self.leader.status()["next_offset"]
