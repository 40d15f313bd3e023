"""Share groups at the level of Kafka's protocol, and with Kafka's tools."""
import itertools
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import apache_kafka
from case import ClusterTest, SharedClusterTest, with_apache_kafka
from comparison_probe import Probe
from comparison_share_steps import (LOCK_MS, Range, accept_all, acknowledge, fetch, holder, lag, produce, ranges,
                                    summary, worker)
from comparison_test import wait_for_coordinator
from harness import processes
from harness.waiting import until
from queue_case import QueueTest
from small_kafka import Connection, request
from small_kafka_share import (ACCEPT, GAP, REJECT, RELEASE, RENEW, SHARE_ACKNOWLEDGE, SHARE_FETCH, group_configs,
                               share_offsets)

SESSION_LIMIT_REACHED = 133
LOWEST, HIGHEST = -2 ** 63, 2 ** 63 - 1
# The member has locked the offsets 0 to 3, and 4 to 7 have not been delivered.
MALFORMED: list[list[Range]] = [
    *([(first, last, [kind])] for kind in (GAP, ACCEPT, RELEASE, REJECT) for first, last in (
        (1, 4), (4, 7), (8, 8), (1, 2 ** 32 + 1), (2 ** 32 + 1, 2 ** 32 + 1), (0, HIGHEST), (1, HIGHEST - 1),
        (HIGHEST, HIGHEST), (LOWEST, HIGHEST), (LOWEST, LOWEST), (LOWEST, 3), (-2, 3), (-5, -3), (2, 1), (1, -1),
        (HIGHEST, LOWEST))),
    *([(1, 3, types)] for types in ((), (ACCEPT,) * 2, (ACCEPT,) * 4, (ACCEPT,) * 5000, (5,), (-1,), (127,), (-128,),
                                    (ACCEPT, ACCEPT, 5), (RENEW,), (ACCEPT, ACCEPT, RENEW))),
    # The lengths of these ranges equal their numbers of types in 64 or 32 bits.
    [(LOWEST, HIGHEST, [])], [(HIGHEST, LOWEST, [ACCEPT] * 2)], [(1, 2 ** 32 + 2, [ACCEPT] * 2)],
    [(3, 3, [ACCEPT]), (1, 1, [ACCEPT])], [(1, 3, [ACCEPT]), (2, 3, [RELEASE])], [(1, 3, [RELEASE])] * 1000,
]


class MalformedAcknowledgements(SharedClusterTest):
    size = 1
    numbers = itertools.count()

    def setUp(self) -> None:
        super().setUp()
        self.probe = Probe(self.leader.port, f"test{next(self.numbers)}-")
        self.enterContext(self.probe.connections)
        self.member = holder(self.probe, {LOCK_MS: 3_600_000})
        produce(self.probe, 4)

    def assert_unchanged(self) -> None:
        """A release succeeds only if the member still has all its locks, and the next delivery shows the attempts."""
        self.assertEqual(8, lag(self.probe))
        self.assertEqual("ok", acknowledge(self.probe, self.member, (0, 3, [RELEASE])))
        self.assertEqual("0-3#2 4-7#1", summary(self.member.take(8)))

    def test_a_malformed_range_gets_an_error_and_voids_the_valid_range_before_it(self) -> None:
        valid: list[Range] = [(0, 0, [ACCEPT])]
        for self.member.version, before, malformed in itertools.product((1, 2), (valid[:0], valid), MALFORMED):
            topics = ranges(self.probe, *before, *malformed)
            outcomes = (acknowledge(self.probe, self.member, topics=topics),
                        fetch(self.member, topics=topics, max_records=0, max_wait_ms=0))
            self.assertEqual(("partition 42", "acknowledgement 42"), outcomes, str(before + malformed)[:200])
        self.assert_unchanged()

    def test_a_renewal_of_a_huge_range_gets_an_error(self) -> None:
        for first in (LOWEST, 0, HIGHEST):
            self.assertEqual("partition 42",
                             acknowledge(self.probe, self.member, (first, HIGHEST, [RENEW]), renews=True))
        self.assert_unchanged()

    def test_an_offset_cannot_be_acknowledged_twice_in_one_list(self) -> None:
        self.assertIn(acknowledge(self.probe, self.member, (0, 1, [RELEASE]), (1, 3, [RELEASE])),
                      ("partition 42", "partition 121"))
        self.assert_unchanged()

    def test_an_impossible_partition_is_not_taken_for_another(self) -> None:
        for index in (-1, -2 ** 31, 256, 2 ** 16, 2 ** 31 - 1):
            topics = ranges(self.probe, (0, 3, [ACCEPT]), index=index)
            self.assertEqual("partition 3", acknowledge(self.probe, self.member, topics=topics), index)
        self.assert_unchanged()

    def test_a_truncated_request_only_closes_its_connection(self) -> None:
        for call in (SHARE_ACKNOWLEDGE, SHARE_FETCH):
            frame = request(call, 2, **self.member.name, session_epoch=self.member.session_epoch,
                            topics=ranges(self.probe, (0, 1, [ACCEPT]), (2, 3, [ACCEPT])))
            for missing in range(1, 30):
                with Connection(self.leader.port) as kafka:
                    kafka.send_frame(frame[:-missing])
                    self.assertIsNone(kafka.receive_frame())
        self.assert_unchanged()


class LeakedSessions(QueueTest):
    def test_stop_only_their_own_connection(self) -> None:
        def enter(member: int, epoch: int = 0) -> int:
            return int(kafka.ask(SHARE_FETCH, 2, group=self.name, member=str(member), session_epoch=epoch)["error"])
        self.cluster.add_node()
        other = self.create_queue()
        kafka = self.connect()
        self.assertEqual([0] * 100 + [SESSION_LIMIT_REACHED], [enter(member) for member in range(101)])
        self.produce(b"job")
        self.assertEqual(0, other.acknowledge(other.take(1)))
        self.assertEqual(0, enter(0), "a session can be replaced")
        self.assertEqual([0, 0, SESSION_LIMIT_REACHED], [enter(0, epoch=-1), enter(100), enter(101)])


class InterruptedAttempt(ClusterTest):
    def check(self, port: int, restart: Callable[[], None]) -> None:
        wait_for_coordinator(port)
        probe = Probe(port, "restart-")
        with probe.connections:
            member = holder(probe)
            self.assertEqual("ok", acknowledge(probe, member, (0, 2, [RELEASE, ACCEPT, RELEASE])))
            self.assertEqual("0#2 2#2", summary(member.take(2)))
            restart()
            self.assertEqual("0#2 2#2 3#1", summary(worker(probe, "b").join().take(3)))

    def test_does_not_count_after_a_crash(self) -> None:
        node = self.cluster.add_node()

        def restart() -> None:
            node.kill()
            node.start()
        self.check(node.port, restart)

    @with_apache_kafka
    def test_does_not_count_in_kafka_either(self) -> None:
        [(port, broker)] = self.enterContext(apache_kafka.brokers(1, apache_kafka.JAVA, apache_kafka.QUICK)).items()

        def restart() -> None:
            processes.kill(broker)
            self.addCleanup(processes.kill, processes.start(broker.args, stderr=subprocess.DEVNULL))
        self.check(port, restart)


@with_apache_kafka
class ShareGroupTools(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.java = [*apache_kafka.JAVA, "-cp", apache_kafka.class_path(apache_kafka.TOOLS)]
        self.node = self.cluster.add_node()
        self.probe = Probe(self.node.port, "my-")
        self.enterContext(self.probe.connections)

    def tool(self, name: str, words: str) -> str:
        command = [*self.java, f"org.apache.kafka.tools.{name}", "--bootstrap-server", self.node.address]
        return subprocess.check_output([*command, *words.split()], text=True, timeout=120)

    def group_tool(self, words: str) -> str:
        return self.tool("consumer.group.ShareGroupCommand", words)

    def test_kafka_share_groups_describes_resets_and_deletes_a_group(self) -> None:
        member = holder(self.probe)
        self.assertEqual("ok", accept_all(self.probe, member))
        produce(self.probe, 3)
        for words, row in (("--list --state", r"my-group +Stable"),
                           ("--group my-group --describe", r"my-group +my-topic +0 +4 +3\b"),
                           ("--group my-group --describe --state", r"my-group .* Stable +1\b"),
                           ("--group my-group --describe --members", rf"{member.name['member']} .* my-topic:0,1")):
            with ThreadPoolExecutor() as pool:
                # On a busy machine, the tool may need longer to start than the member's session lasts.
                output = pool.submit(self.group_tool, words)
                until(lambda: member.heartbeat() == 0 and output.done(), "the tool has exited", 130, poll_s=0.2)
            self.assertRegex(output.result(), row)
        member.close()
        self.assertRegex(self.group_tool("--group my-group --reset-offsets --all-topics --to-earliest --execute"),
                         r"my-topic +0 +0\b")
        self.assertEqual("0-6#1", summary(member.join().take(7)))
        member.close()
        self.assertRegex(self.group_tool("--group my-group --delete-offsets --topic my-topic"), "my-topic +Successful")
        self.assertEqual({}, share_offsets(self.probe.connect(), "my-group"))
        self.assertIn("was successful", self.group_tool("--group my-group --delete"))
        self.assertEqual("", self.group_tool("--list").strip())

    def test_kafka_configs_sets_shows_and_deletes_a_config_before_the_group_exists(self) -> None:
        name = "share.delivery.count.limit"
        self.tool("ConfigCommand", f"--group my-group --alter --add-config {name}=3")
        for words in ("--group my-group --describe", "--entity-type groups --describe"):
            self.assertIn(f"  {name}=3 ", self.tool("ConfigCommand", words))
        self.tool("ConfigCommand", f"--group my-group --alter --delete-config {name}")
        self.assertEqual("5", group_configs(self.probe.connect(), "my-group")[name])
