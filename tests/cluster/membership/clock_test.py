"""Wall clocks that jump under nodes that run (tests/wrong_clock); the monotonic clock goes on, as it does in a real machine."""
import time
from datetime import datetime

from case import ClusterTest
from clock import JumpingClock
from preload import preloaded
from harness import packets
from harness.waiting import until
from logs_restored_test import call
from steady import SteadyLoad

HOUR_S, YEAR_S = 3600, 365 * 86400


class JumpingClocks(ClusterTest):
    def setUp(self):
        super().setUp()
        if not self.cluster.program(JumpingClock.LIBRARY).exists():
            self.skipTest("no such library beside a sanitizer")
        self.clocks = {}
        for number in range(3):
            node = self.cluster.new_node()
            clock = JumpingClock(node)
            self.clocks[node] = clock
            node.environment = {**preloaded(node, JumpingClock.LIBRARY), **clock.environment}
            first = ("--makeMasterOnError", "--join-timeout", "1") if number == 0 else ()
            node.start("--clusterip", self.cluster.nodes[0].address, *first)
            until(lambda: self.cluster.is_voter(node), f"{node.name} votes")
        self.cluster.wait_until_whole(3)

    def test_a_leader_that_is_days_ahead_or_behind_expires_nothing_early(self) -> None:
        leader = self.cluster.wait_for_leader()
        call(leader, "PUT", "topics/day", '{"retention_ms": 86400000}')
        call(leader, "POST", "topics/second/messages", "old")
        self.clocks[leader].set(-48 * HOUR_S)
        call(leader, "POST", "topics/day/messages", "young")
        self.clocks[leader].set(48 * HOUR_S)
        call(leader, "PUT", "topics/second", '{"retention_ms": 1000}')
        until(lambda: not call(leader, "GET", "topics/second/messages"), "the leader has enforced the retentions")
        self.clocks[leader].set(0)
        self.assertEqual(["young"], [line["message"] for line in call(leader, "GET", "topics/day/messages?since=1h")])

    def test_messages_from_the_future_are_as_old_as_those_after_them(self) -> None:
        """One such message stopped the retention and the compaction of its partition for a year."""
        leader = self.cluster.wait_for_leader()

        def read(topic: str, query: str = "") -> str:
            return "".join(line["message"] for line in call(leader, "GET", f"topics/{topic}/messages?{query}"))
        self.clocks[leader].set(YEAR_S)
        call(leader, "PUT", "topics/users", '{"cleanup":"compact","compact_after":"1s","compact_within":"1s"}')
        call(leader, "PUT", "topics/day", '{"retention":"1d"}')
        for letter in "AbCdE":
            self.clocks[leader].set(YEAR_S if letter.isupper() else 0)
            for topic in ("day", "second", "users"):
                call(leader, "POST", f"topics/{topic}/messages?key=k", letter)
        self.clocks[leader].set(0)
        times = [line["time"] for line in call(leader, "GET", "topics/day/messages")]
        self.assertGreater(times[0], times[3])
        self.assertEqual("CdE", read("day", f"since={times[3]}"))
        call(leader, "PUT", "topics/second", '{"retention":"1s"}')
        until(lambda: (read("second"), read("users")) == ("", "E"), "the messages have expired or are compacted")
        self.assertEqual("AbCdE", read("day"))

    def test_a_member_that_starts_a_year_ahead_goes_by_the_others(self) -> None:
        fast = self.cluster.nodes[2]
        fast.stop()
        self.clocks[fast].set(YEAR_S)
        fast.start()
        self.cluster.wait_until_whole(3)
        self.move_leader(fast)
        call(fast, "POST", "topics/orders/messages?key=k", "now")
        [line] = call(fast, "GET", "topics/orders/messages?since=10m")
        for field in ("time", "own_time"):
            self.assertAlmostEqual(time.time(), datetime.fromisoformat(line[field]).timestamp(), delta=HOUR_S)

    def test_in_either_direction_lose_double_and_hold_up_nothing(self):
        load = SteadyLoad(self.cluster)
        load.wait_for(20)
        leader = self.cluster.wait_for_leader()
        follower = next(node for node in self.cluster.nodes if node is not leader)
        for jumping in ([leader], [follower], self.cluster.nodes):
            for seconds in (HOUR_S, -HOUR_S, 10 * YEAR_S, 0):
                for node in jumping:
                    self.clocks[node].set(seconds)
                load.wait_for(30)
        load.stop()
        self.cluster.wait_until_whole(3)
        for node in self.cluster.nodes:
            self.assertEqual([], load.problems(node))
        times = [at for _, at in packets.timed_tail(leader.address)]
        self.assertGreater(max(times) - min(times), HOUR_S * 1000)  # they did jump
        print(f"longest gap between acknowledgements {load.longest_gap() * 1000:.0f} ms")
