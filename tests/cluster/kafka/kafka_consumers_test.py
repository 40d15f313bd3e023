"""Fetch sessions, quiet partitions, reading ahead, and reads at followers (docs/internals/kafka.md, KA15 to KA17)."""
import itertools
import random

from harness.waiting import until
from kafka_programs import make_log
from kafka_test import FOR_EVER_MS, NOT_LEADER, OUT_OF_RANGE, UNKNOWN_LOG, WithClients, part_in
from small_kafka import FETCH, METADATA, Fields, batch, messages_in

PARTITIONS = 50


def by_index(response: Fields) -> dict[int, Fields]:
    return {part["index"]: part for topic in response["topics"] for part in topic["parts"]}


def topic_at(offsets: dict[int, int]) -> list[Fields]:
    return [{"name": "wide", "parts": [{"index": index, "offset": offset} for index, offset in offsets.items()]}]


class KafkaWideConsumer(WithClients):
    def setUp(self) -> None:
        super().setUp()
        [node] = self.cluster.start(1)
        make_log(self.cluster, "wide", PARTITIONS)
        self.producer, self.consumer = self.connect(node, "wide"), self.connect(node, "wide")
        self.offsets = dict.fromkeys(range(PARTITIONS), 0)

    def test_a_session_lists_only_what_has_changed(self) -> None:
        full = self.consumer.ask(FETCH, 12, session_epoch=0, topics=topic_at(self.offsets))
        self.assertEqual(PARTITIONS, len(by_index(full)))
        session = full["session"]
        self.assertEqual([], self.consumer.ask(FETCH, 12, session=session, session_epoch=1, max_wait_ms=1)["topics"])
        self.assertEqual(71, self.consumer.ask(FETCH, 12, session=session, session_epoch=1)["error"])
        self.assertEqual(70, self.producer.ask(FETCH, 12, session=session, session_epoch=2)["error"])

        self.consumer.send(FETCH, 12, session=session, session_epoch=2, max_wait_ms=FOR_EVER_MS,
                           forgotten=[{"name": "wide", "parts": [3]}])
        for index in (3, 40):
            self.producer.produce(batch([b"a"]), index=index)
        self.assertEqual(40, part_in(self.consumer.receive())["index"])
        # Records come again until the consumer moves its offset.
        again = part_in(self.consumer.ask(FETCH, 12, session=session, session_epoch=3))
        self.assertEqual([(0, b"a")], messages_in(again["records"]))

        self.consumer.send(FETCH, 12, session=session, session_epoch=4, max_wait_ms=FOR_EVER_MS,
                           topics=topic_at({40: 1}))
        self.cluster.ctl("topic", "wide", "--remove", "--yes")
        self.assertEqual({UNKNOWN_LOG}, {part["error"] for part in by_index(self.consumer.receive()).values()})
        self.assertEqual(0, self.consumer.ask(FETCH, 12, session=session, max_wait_ms=FOR_EVER_MS)["session"])
        self.assertEqual(70, self.consumer.ask(FETCH, 12, session=session, session_epoch=5)["error"])

    def test_a_session_misses_no_message_of_a_quiet_partition(self) -> None:
        """Messages arrive before and during a request, while the consumer seeks and pauses."""
        chance = random.Random(1)
        session = self.consumer.ask(FETCH, 12, session_epoch=0, max_wait_ms=1, topics=topic_at(self.offsets))["session"]
        ends, epochs, moved, paused = dict(self.offsets), itertools.count(1), {}, []

        def send() -> None:
            self.consumer.send(FETCH, 12, session=session, session_epoch=next(epochs), max_wait_ms=FOR_EVER_MS,
                               topics=topic_at(moved), forgotten=[{"name": "wide", "parts": paused}])
            moved.clear()
        for _ in range(200):
            sought, pausing, *written = chance.sample(range(PARTITIONS), 4)
            self.offsets[sought] = chance.choice([0, self.offsets[sought]])
            moved.update({index: self.offsets[index] for index in (*paused, sought)})
            paused[:] = [pausing]
            is_waiting = chance.random() < 0.5
            if is_waiting:
                send()
            for index in written:
                ends[index] = self.producer.produce(batch([b"a"]), index=index)["offset"] + 1
            while is_waiting or any(self.offsets[index] < end for index, end in ends.items() if index != pausing):
                if not is_waiting:
                    send()
                is_waiting = False
                for index, part in by_index(self.consumer.receive()).items():
                    self.assertNotEqual(pausing, index)
                    for message in messages_in(part["records"]):
                        self.assertEqual((self.offsets[index], b"a"), message)
                        moved[index] = self.offsets[index] = self.offsets[index] + 1

    def test_a_session_learns_for_its_quiet_partitions_that_the_leader_has_moved(self) -> None:
        other = self.cluster.add_node()
        self.cluster.wait_until_whole(2)
        session = self.consumer.ask(FETCH, 12, session_epoch=0, max_wait_ms=1, topics=topic_at(self.offsets))["session"]
        self.consumer.send(FETCH, 12, session=session, session_epoch=1, max_wait_ms=FOR_EVER_MS)
        self.assertEqual(0, self.cluster.ctl("move-leader", other.address).returncode)
        self.assertEqual(dict.fromkeys(self.offsets, NOT_LEADER),
                         {index: part["error"] for index, part in by_index(self.consumer.receive()).items()})

    def test_a_consumer_that_seeks_and_pauses_gets_exactly_what_it_asks_for(self) -> None:
        """Three partitions have a backlog, which the node reads ahead. The others are quiet most of the time."""
        chance = random.Random(1)
        values = [bytes([index]) * (100_000 if index < 3 else 1) for index in range(PARTITIONS)]
        batches, ends = [batch([value]) for value in values], dict(self.offsets)

        def produce(index: int) -> None:
            ends[index] = self.producer.produce(batches[index], index=index)["offset"] + 1
        for index in [0, 1, 2] * 100:
            produce(index)
        for step in range(1000):
            paused = None
            if step < 200:
                produce(chance.randrange(3, PARTITIONS))
                paused, sought = chance.choice([0, 1, 2, *[None] * 20]), chance.randrange(PARTITIONS)
                self.offsets[sought] = chance.randint(0, self.offsets[sought])
            elif self.offsets == ends:
                return
            asked = {index: offset for index, offset in self.offsets.items() if index != paused}
            response = self.consumer.ask(FETCH, 12, max_wait_ms=FOR_EVER_MS, max_bytes=650_000, topics=topic_at(asked))
            self.assertEqual({index: ends[index] for index in asked},
                             {index: part["next"] for index, part in by_index(response).items()})
            for index, part in by_index(response).items():
                for message in messages_in(part["records"]):
                    self.assertEqual((self.offsets[index], values[index]), message)
                    self.offsets[index] += 1
        self.fail("the consumer does not reach the end")

    def test_large_responses_have_the_requested_offsets_also_if_requests_are_pipelined(self) -> None:
        """After a large response the node reads ahead only once that is sent, unless the next request comes first."""
        records = batch([bytes(500_000)])
        size = 5 * len(records)
        for _ in range(45):
            self.producer.produce(records)
        for offsets in ([0], [5], [10], [15, 20], [25], [3, 30], [35]):
            for offset in offsets:
                self.consumer.send_fetch(offset, part_bytes=size, min_bytes=size, max_bytes=size)
            for offset in offsets:
                fetched = part_in(self.consumer.receive())["records"]
                starts = range(0, len(fetched), len(records))
                self.assertEqual(list(range(offset, offset + 5)),
                                 [int.from_bytes(fetched[at:at + 8], "big") for at in starts])


class KafkaRacks(WithClients):
    def test_a_consumer_reads_at_the_follower_in_its_rack(self) -> None:
        racks = {self.cluster.add_node("--rack", rack).id: rack for rack in "abc"}
        leader = self.cluster.wait_until_whole(3)
        follower = next(node for node in self.cluster.nodes if node is not leader)
        rack, at_leader, at_follower = racks[follower.id], self.connect(leader), self.connect(follower)
        for client in (at_leader, at_follower):
            until(lambda: len(client.describe()["parts"][0]["in_sync"]) == 3, "all members are in sync")
        self.assertEqual(racks, {one["id"]: one["rack"] for one in at_follower.ask(METADATA, 12)["brokers"]})
        at_leader.produce(batch([b"a"]))

        def outcome(part: Fields) -> tuple[int, int, list[tuple[int, bytes]]]:
            return part["error"], part["preferred"], messages_in(part["records"])
        for other in ("", "elsewhere", racks[leader.id]):
            self.assertEqual((0, -1, [(0, b"a")]), outcome(at_leader.fetch(0, rack=other)))
            self.assertEqual((0, leader.id, []) if other else (NOT_LEADER, -1, []),
                             outcome(at_follower.fetch(0, rack=other)))
        self.assertEqual((0, follower.id, []), outcome(at_leader.fetch(0, rack=rack, max_wait_ms=FOR_EVER_MS)))
        at_follower.send_fetch(1, rack=rack, max_wait_ms=FOR_EVER_MS)
        in_session = self.connect(follower)
        in_session.send_fetch(1, rack=rack, max_wait_ms=1, session_epoch=0)
        in_session.send(FETCH, 12, session=in_session.receive()["session"], session_epoch=1, rack=rack,
                        max_wait_ms=FOR_EVER_MS)
        at_leader.produce(batch([b"b"]))
        for client in (at_follower, in_session):
            self.assertEqual((0, -1, [(1, b"b")]), outcome(part_in(client.receive())))

        # Only the leader resets a consumer's offset, and it keeps a consumer that comes back.
        self.assertEqual((0, leader.id, []), outcome(at_follower.fetch(9, rack=rack)))
        self.assertEqual((OUT_OF_RANGE, -1, []), outcome(at_leader.fetch(9, rack=rack)))
        self.assertEqual((0, -1, [(1, b"b")]), outcome(at_leader.fetch(1, rack=rack)))
        follower.stop()
        self.assertEqual((0, -1, [(1, b"b")]), outcome(self.connect(leader).fetch(1, rack=rack)))
