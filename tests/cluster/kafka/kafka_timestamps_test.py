"""A search by timestamp finds the right record in segments and packed files, and reads little for it (KA13)."""
import functools
import pathlib
import random
import struct

from case import OLD_PROGRAMS, ClusterTest, programs, with_older_release
from harness.cluster import Node
from harness.waiting import until
from release_data import ReleaseData, consume, with_kcat
from small_kafka import LIST_OFFSETS, PRODUCE, Connection, batch, with_gzip

MIB = 1 << 20
GREATEST = -3
# Some producers' clocks are years ahead.
FUTURE_MS = 4_000_000_000_000


@functools.cache
def filler() -> bytes:
    return batch([bytes(1_000_000)], time_ms=1)


def like_sarama(value: bytes, time_ms: int) -> bytes:
    """Returns a compressed batch whose header lacks the greatest timestamp, so that no stored index has it."""
    plain = batch([value], time_ms=time_ms)
    return with_gzip(plain[:35] + struct.pack(">q", -1) + plain[43:])


def bytes_read_by(node: Node) -> int:
    return int(pathlib.Path(f"/proc/{node.process.pid}/io").read_text().split()[1])


class Searches(ClusterTest):
    def setUp(self) -> None:
        super().setUp()
        self.chance = random.Random(1)
        self.times: dict[str, list[int]] = {"orders": [], "messages": []}

    def create_topics(self) -> None:
        self.ctl("topic", "orders", "--partitions", "1")
        self.ctl("topic", "junk", "--partitions", "1")

    def ctl(self, *words: str) -> None:
        # tools/test builds only the node of the previous release.
        running, self.cluster.programs = self.cluster.programs, programs()
        done = self.cluster.ctl(*words)
        self.cluster.programs = running
        self.assertEqual(0, done.returncode, done.stderr)

    def restart(self, node: Node) -> None:
        node.stop()
        node.start()
        self.cluster.wait_until_serving()

    def fill(self, node: Node, rounds: int) -> None:
        """Each round writes a megabyte to each of three topics, and some records with unordered timestamps."""
        def produce(topic: str, records: bytes, time_ms: int) -> None:
            response = kafka.ask(PRODUCE, 8, topics=[{"name": topic, "parts": [{"index": 0, "records": records}]}])
            self.assertEqual(0, response["topics"][0]["parts"][0]["error"])
            self.times.get(topic, []).append(time_ms)

        with Connection(node.port) as kafka:
            for _ in range(rounds):
                produce("junk", filler(), 1)
                for topic, times in self.times.items():
                    produce(topic, filler(), 1)
                    for pack in (bytes, with_gzip):
                        time_ms = FUTURE_MS + 10 * len(times) + self.chance.randrange(200)
                        produce(topic, pack(batch([b"m"], time_ms=time_ms)), time_ms)

    def check_searches(self, node: Node, read_mib_max: int | None = None) -> None:
        with Connection(node.port) as kafka:
            for topic, times in self.times.items():
                for wanted in (0, GREATEST, max(times) + 1, *self.chance.sample(range(FUTURE_MS, max(times)), 4)):
                    least = max(times) if wanted == GREATEST else wanted
                    expected = next(((at, time) for at, time in enumerate(times) if time >= least), (-1, -1))
                    before = bytes_read_by(node)
                    topics = [{"name": topic, "parts": [{"index": 0, "time": wanted}]}]
                    found = kafka.ask(LIST_OFFSETS, 7, topics=topics)["topics"][0]["parts"][0]
                    self.assertEqual((0, *expected), (found["error"], found["offset"], found["time"]), (topic, wanted))
                    if read_mib_max is not None:
                        self.assertLess(bytes_read_by(node) - before, read_mib_max * MIB, (topic, wanted))

    def pack(self, node: Node) -> None:
        self.ctl("topic", "junk", "--empty")
        self.ctl("purge")
        until(lambda: any((node.data / "log").glob("*.packed")), "the live messages are packed")


class SearchByTimestamp(Searches):
    def test_reads_little_of_segments_and_of_packed_files(self) -> None:
        node = self.cluster.add_node("--quiet")
        self.create_topics()
        self.fill(node, 50)
        self.restart(node)
        self.check_searches(node, read_mib_max=24)
        self.pack(node)
        self.fill(node, 5)
        self.restart(node)
        self.check_searches(node, read_mib_max=24)

    def produce(self, node: Node, topic: str, *batches: bytes) -> None:
        with Connection(node.port) as kafka:
            for records in batches:
                response = kafka.ask(PRODUCE, 8, topics=[{"name": topic, "parts": [{"index": 0, "records": records}]}])
                self.assertEqual(0, response["topics"][0]["parts"][0]["error"])

    def search(self, node: Node, time_ms: int) -> int:
        with Connection(node.port) as kafka:
            topics = [{"name": "orders", "parts": [{"index": 0, "time": time_ms}]}]
            return int(kafka.ask(LIST_OFFSETS, 7, topics=topics)["topics"][0]["parts"][0]["offset"])

    def test_scans_unindexed_batches_once_and_remembers_no_skipped_batch_as_a_gap(self) -> None:
        """Each search once read all such batches again."""
        node = self.cluster.add_node("--quiet")
        self.create_topics()
        value, count = self.chance.randbytes(20_000), 200
        self.produce(node, "orders", *(like_sarama(value, time_ms) for time_ms in range(count)))
        self.produce(node, "junk", *[filler()] * 140)
        self.pack(node)
        # The read that ends the packed file goes on in a segment, whose index rules out the first of these batches.
        self.produce(node, "orders", batch([b"m"], time_ms=500))
        self.produce(node, "junk", *[filler()] * 5)
        self.produce(node, "orders", batch([b"m"], time_ms=900))
        self.restart(node)
        self.assertEqual(count + 1, self.search(node, 900))
        for time_ms, offset in ((900, count + 1), (500, count), (190, 190), (100, 100), (GREATEST, count + 1)):
            before = bytes_read_by(node)
            self.assertEqual(offset, self.search(node, time_ms))
            self.assertLess(bytes_read_by(node) - before, count * len(value) / 2, time_ms)


class SearchInOlderFiles(ReleaseData, Searches):
    @with_kcat
    def test_passes_over_files_without_timestamps_before_and_after_a_purge(self) -> None:
        """bbc308c1 is the last release whose packed files have no timestamps."""
        leader = self.start_on(self.unpack("bbc308c1")["ports"], "--quiet")
        for topic, times in self.times.items():
            records = [line.split() for line in consume(leader, topic, "%p %T")]
            times += [int(time_ms) for partition, time_ms in records if partition == b"0"]
        self.ctl("topic", "junk", "--partitions", "1")
        self.fill(leader, 3)
        self.check_searches(leader)
        self.pack(leader)
        self.check_searches(self.cluster.wait_until_serving())


@with_older_release
class UpgradedSearch(Searches):
    def test_finds_the_same_records_in_the_files_of_either_release(self) -> None:
        newer, self.cluster.programs = self.cluster.programs, OLD_PROGRAMS
        node = self.cluster.add_node("--quiet")
        self.create_topics()
        for other in (newer, OLD_PROGRAMS):
            self.fill(node, 5)
            self.pack(node)
            self.fill(node, 25)
            self.cluster.programs = other
            self.restart(node)
            self.check_searches(node)
