"""Kafka's calls for one writer and one reader, request by request: each version, and what clients rely on."""
import gzip
import select
import struct
import time
import zlib
from typing import Any

import small_kafka
from case import OLD_PROGRAMS, ClusterTest, SharedClusterTest, thorough, with_older_release
from harness import packets
from harness.cluster import Node
from harness.waiting import until
from small_kafka import (API_VERSIONS, FETCH, INIT_PRODUCER_ID, LIST_OFFSETS, METADATA, PRODUCE, Fields, batch,
                         messages_in, with_gzip)

OUT_OF_RANGE, CORRUPT, UNKNOWN_LOG, NO_LEADER, NOT_LEADER, TOO_LARGE, BAD_NAME, NOT_ENOUGH = 1, 2, 3, 5, 6, 10, 17, 19
OUT_OF_ORDER, DUPLICATE, OLD_EPOCH, INVALID_RECORD, UNKNOWN_ID = 45, 46, 47, 87, 100
UNKNOWN_PRODUCER_ID = 59
STORAGE_ERROR = 56
# No test waits so long, so an answer shows that something has ended the wait.
FOR_EVER_MS = 1_000_000


def one_part(log: str, **fields: Any) -> list[Fields]:
    return [{"name": log, "parts": [fields]}]


def part_in(answer: Fields) -> Fields:
    [log] = answer["topics"]
    [part] = log["parts"]
    return dict(part)


def old_message(value: bytes, magic: int, offset: int = 0, compression: int = 0) -> bytes:
    """Returns a message of the format 0 or 1, with the time 5."""
    checked = bytes([magic, compression]) + (struct.pack(">q", 5) if magic else b"")
    checked += struct.pack(">ii", -1, len(value)) + value
    return struct.pack(">qiI", offset, len(checked) + 4, zlib.crc32(checked)) + checked


class Client(small_kafka.Connection):
    """Asks for one part of one log."""

    def __init__(self, node: Node, log: str) -> None:
        super().__init__(node.port)
        self.log = log

    def describe(self, may_make: bool = True) -> Fields:
        return dict(self.ask(METADATA, 12, topics=[{"name": self.log}], may_make=may_make)["topics"][0])

    def produce(self, records: bytes, version: int = 9, index: int = 0, **fields: Any) -> Fields:
        return part_in(self.ask(PRODUCE, version, topics=one_part(self.log, index=index, records=records), **fields))

    def send_fetch(self, offset: int, version: int = 12, part_bytes: int = 1 << 20, **fields: Any) -> None:
        self.send(FETCH, version, topics=one_part(self.log, offset=offset, max_bytes=part_bytes), **fields)

    def fetch(self, offset: int, **fields: Any) -> Fields:
        self.send_fetch(offset, **fields)
        return part_in(self.receive())

    def offset_at(self, time_ms: int, version: int = 7) -> Fields:
        return part_in(self.ask(LIST_OFFSETS, version, topics=one_part(self.log, time=time_ms)))


class WithClients(ClusterTest):
    def connect(self, node: Node, log: str = "") -> Client:
        client = Client(node, log or self.id().rpartition(".")[2])
        self.addCleanup(client.close)
        return client


class KafkaCalls(SharedClusterTest, WithClients):
    """Each test has a log of its own name."""

    def setUp(self) -> None:
        super().setUp()
        self.client = self.connect(self.leader)
        self.log = self.client.describe()
        self.assertEqual(0, self.log["error"])

    def test_api_versions_has_the_old_header_and_tells_a_newer_client_the_list(self) -> None:
        for version in range(6):
            calls = self.client.ask(API_VERSIONS, version)["calls"]
            told = {call["key"]: (call["first"], call["last"]) for call in calls}
            # librdkafka compresses nothing unless Produce begins with 0. Sarama needs Metadata 10 and OffsetCommit 1.
            wanted = {0: (0, 12), 1: (0, 13), 2: (0, 9), 3: (0, 12), 8: (1, 10), 18: (0, 5), 22: (0, 5)}
            self.assertEqual(wanted, {key: told[key] for key in wanted})
        self.client.send_frame(small_kafka.request(API_VERSIONS, 6, 77) + b"fields of the future")
        self.client.awaited.append((API_VERSIONS, 0, 77))
        self.assertEqual({"error": 35, "calls": calls}, self.client.receive())

    def test_every_member_names_all_members_and_the_leader_in_every_version(self) -> None:
        members = sorted((node.id, "127.0.0.1", node.port) for node in self.cluster.nodes)
        for version in range(13):
            client = self.connect(self.cluster.nodes[version % 3])
            answer = client.ask(METADATA, version, topics=[{"name": client.log}] * 2)
            self.assertEqual(members, sorted((one["id"], one["host"], one["port"]) for one in answer["brokers"]))
            part = part_in(answer)
            self.assertEqual((0, self.leader.id, [1, 2, 3]), (part["error"], part["leader"], sorted(part["replicas"])))
            self.assertEqual(self.leader.id, answer.get("controller", self.leader.id))
            everything = client.ask(METADATA, version, topics=None if version else [])["topics"]
            self.assertLessEqual({"messages", client.log}, {log["name"] for log in everything})
        asked = self.client.ask(METADATA, 10, topics=[{"name": "messages"}], cluster_rights=True, topic_rights=True)
        self.assertEqual((0b1_0101_0010_0000, 0b1101_1111_1000, -1 << 31),
                         (asked["rights"], asked["topics"][0]["rights"], self.log["rights"]))
        by_id = self.client.ask(METADATA, 12, topics=[{"id": self.log["id"], "name": None}, {"id": b"?" * 16}])
        self.assertEqual({(0, self.client.log), (UNKNOWN_ID, "")},
                         {(log["error"], log["name"]) for log in by_id["topics"]})

    def test_metadata_makes_a_log_if_it_may_and_answers_when_it_is_there(self) -> None:
        client = self.connect(self.followers[0], "made")
        self.assertEqual(UNKNOWN_LOG, client.describe(may_make=False)["error"])
        made = client.describe()
        self.assertEqual((0, 1), (made["error"], len(made["parts"])))
        self.assertEqual(made["id"], self.connect(self.followers[1], "made").describe(may_make=False)["id"])
        self.assertEqual(BAD_NAME, self.connect(self.leader, "no name").describe()["error"])

    def test_the_epoch_grows_with_each_leader_and_a_waiting_consumer_is_sent_on(self) -> None:
        self.client.send_fetch(0, max_wait_ms=FOR_EVER_MS)
        self.move_leader(self.followers[0])
        self.assertEqual(NOT_LEADER, part_in(self.client.receive())["error"])
        [part] = self.client.describe()["parts"]
        self.assertEqual(self.followers[0].id, part["leader"])
        self.assertGreater(part["epoch"], self.log["parts"][0]["epoch"])

    def test_a_follower_sends_writers_and_readers_to_the_leader(self) -> None:
        client = self.connect(self.followers[0])
        answers = client.produce(batch([b"a"])), client.fetch(0), client.offset_at(-1)
        self.assertEqual([NOT_LEADER] * 3, [answer["error"] for answer in answers])
        client.send(PRODUCE, 9, acks=0, topics=one_part(client.log, records=batch([b"a"])))
        self.assertIsNone(client.receive_frame())

    def test_a_follower_that_java_takes_for_another_broker_responds_once_and_closes(self) -> None:
        """After members had exchanged their addresses, Java kept a connection to a follower as the leader's."""
        follower, java = self.followers[0], "apache-kafka-java"
        cases = ((java, follower, self.leader, False), (java, follower, follower, True),
                 (java, self.leader, follower, True), ("kgo", follower, self.leader, True))
        for software, node, intended, stays_open in cases:
            client = self.connect(node)
            versions = client.ask(API_VERSIONS, 5, software=software, cluster="any", node=intended.id)
            self.assertEqual(0, versions["error"])
            self.assertEqual(self.leader.id, client.describe()["parts"][0]["leader"])
            if stays_open:
                self.assertEqual(0, client.describe()["error"])
            else:
                self.assertIsNone(client.receive_frame())

    def test_every_version_reads_what_every_version_writes(self) -> None:
        values = [b"by %d" % version for version in range(10)]
        for version, value in enumerate(values):
            records = batch([value], time_ms=5) if version >= 3 else old_message(value, version // 2)
            answer = self.client.produce(records, version, acks=1 if version % 2 else -1)
            self.assertEqual((0, version), (answer["error"], answer["offset"]))
        for version in range(4):
            wanted = b"".join(old_message(value, version // 2, at) for at, value in enumerate(values) if at >= 2)
            self.assertEqual(wanted, self.client.fetch(2, version=version)["records"])
        for version in range(4, 14):
            topics = [{"name": self.client.log, "id": self.log["id"], "parts": [{"offset": 0}]}]
            part = part_in(self.client.ask(FETCH, version, topics=topics))
            self.assertEqual(list(enumerate(values)), messages_in(part["records"]))
            self.assertEqual((10, 10, 0), (part["next"], part["stable"], part.get("first", 0)))

    def test_a_batch_is_stored_as_it_came_and_the_first_one_comes_whole(self) -> None:
        self.client.produce(batch([b"before"]))
        large = batch([b"x" * 100_000, b"y", b"z"], time_ms=7)
        for records in (large, batch([b"behind"])):
            self.client.produce(records)
        for offset in (1, 3):
            part = self.client.fetch(offset, part_bytes=1, max_bytes=1)
            self.assertEqual(struct.pack(">q", 1) + large[8:], part["records"])
        self.assertEqual([(4, b"behind")], messages_in(self.client.fetch(4, part_bytes=0, max_bytes=0)["records"]))

    def test_plain_messages_are_the_same_batches_each_time_and_none_ends_before_the_offset(self) -> None:
        values = [b"%03d" % number for number in range(100)]
        self.leader.ask({"type": "append", "count": len(values)}, packets.pack(values))
        client = self.connect(self.leader, "messages")
        whole = client.fetch(self.begin)["records"]
        self.assertEqual(list(enumerate(values, self.begin)), messages_in(whole))
        self.assertEqual(whole, client.fetch(self.begin)["records"])
        for skipped in (0, 50, 99):
            found = messages_in(client.fetch(self.begin + skipped, part_bytes=1)["records"])
            self.assertEqual([(self.begin + skipped, values[skipped])], found)

    def test_what_does_not_fit_is_refused_and_not_stored(self) -> None:
        good, skipping = batch([b"a", b"b"]), batch([b"a", b"b"], offsets=[0, 1000])
        cases: list[tuple[int, bytes, Fields]] = [
            (CORRUPT, good[:-1] + b"?", {}), (CORRUPT, good[:-1], {}), (CORRUPT, good + good, {}), (CORRUPT, b"", {}),
            (CORRUPT, batch([b"a"], attributes=7), {}), (21, good, {"acks": 2}), (UNKNOWN_LOG, good, {"index": 1}),
            (TOO_LARGE, old_message(bytes(8 << 20), 1), {}), (INVALID_RECORD, skipping, {}),
            (INVALID_RECORD, batch([b"a"], producer=7, epoch=0), {}),
            (INVALID_RECORD, with_gzip(skipping), {}), (INVALID_RECORD, with_gzip(good, b"no gzip"), {}),
            (TOO_LARGE, with_gzip(good, gzip.compress(bytes(1 << 20)) * 65), {})]
        for number, (error, records, fields) in enumerate(cases):
            self.assertEqual(error, self.client.produce(records, **fields)["error"], number)
        unchecked = self.connect(self.followers[0]).produce(with_gzip(good, b"no gzip"))
        self.assertEqual(NOT_LEADER, unchecked["error"], "a follower unpacks nothing")
        self.assertEqual(UNKNOWN_LOG, self.connect(self.leader, "absent").produce(good)["error"])
        self.assertEqual(0, self.client.offset_at(-1)["offset"])

    def test_one_request_is_unpacked_only_up_to_a_bound(self) -> None:
        """The part is not there, so what has passed is told that, and nothing is stored."""
        def errors(version: int, records: list[bytes]) -> list[int]:
            topics = [{"name": self.client.log, "parts": [{"index": 1, "records": one} for one in records]}]
            return [part["error"] for part in self.client.ask(PRODUCE, version, topics=topics)["topics"][0]["parts"]]
        wrapper = old_message(gzip.compress(old_message(bytes(6 << 20), 1)), 1, compression=1)
        self.assertEqual([UNKNOWN_LOG] * 3 + [TOO_LARGE], errors(2, [wrapper] * 4))
        # A batch that is refused counts as the most that it may have been unpacked to.
        good, bad = with_gzip(batch([b"a"])), with_gzip(batch([b"a"]), b"no gzip")
        self.assertEqual([INVALID_RECORD] * 3 + [UNKNOWN_LOG, INVALID_RECORD, TOO_LARGE, UNKNOWN_LOG],
                         errors(9, [bad, bad, bad, good, bad, good, batch([b"a"])]))

    def test_a_numbered_batch_is_stored_once(self) -> None:
        ids = [self.connect(self.followers[0]).ask(INIT_PRODUCER_ID, version) for version in range(5)]
        self.assertEqual(5, len({one["producer"] for one in ids if one["producer"] >= 0 and one["epoch"] == 0}))

        def produce(sequence: int, epoch: int = 0) -> tuple[int, int]:
            answer = self.client.produce(batch([b"a", b"b"], ids[0]["producer"], epoch, sequence))
            return answer["error"], answer["offset"]
        self.assertEqual([(0, at) for at in range(0, 14, 2)], [produce(at) for at in range(0, 14, 2)])
        self.assertEqual([(0, 4), (DUPLICATE, -1), (OUT_OF_ORDER, -1), (0, 14), (OLD_EPOCH, -1)],
                         [produce(4), produce(0), produce(16), produce(0, epoch=1), produce(14)])
        redated, other = (batch([b"a", last], ids[0]["producer"], 1, 0, time_ms=5) for last in (b"b", b"c"))
        self.assertEqual([0, UNKNOWN_PRODUCER_ID], [self.client.produce(one)["error"] for one in (redated, other)])
        self.assertEqual(16, self.client.offset_at(-1)["offset"])

    def test_requests_in_a_row_are_stored_and_answered_in_their_order(self) -> None:
        values = [b"%d" % number * (70_000 if number % 20 == 1 else 1) for number in range(60)]
        for number, value in enumerate(values):
            self.client.send(PRODUCE, 9, acks=-(number % 2), topics=one_part(self.client.log, records=batch([value])))
        self.client.send_fetch(0)
        self.assertEqual(list(range(1, 60, 2)), [part_in(self.client.receive())["offset"] for _ in range(30)])
        self.assertEqual(list(enumerate(values)), messages_in(part_in(self.client.receive())["records"]))

    def test_a_fetch_waits_for_its_bytes_or_its_time_or_another_call(self) -> None:
        waiting = self.connect(self.leader)
        began = time.monotonic()
        self.assertEqual(b"", waiting.fetch(0, max_wait_ms=100)["records"])
        self.assertGreaterEqual(time.monotonic() - began, 0.1)

        waiting.send_fetch(0, max_wait_ms=FOR_EVER_MS, min_bytes=1000)
        for _ in range(2):
            self.client.produce(batch([b"few"]))
        self.assertEqual([], select.select([waiting.socket], [], [], 0)[0])
        self.client.produce(batch([bytes(1000)]))
        self.assertEqual([0, 1, 2], [offset for offset, _ in messages_in(part_in(waiting.receive())["records"])])

        waiting.send_fetch(3, max_wait_ms=FOR_EVER_MS)
        waiting.send(API_VERSIONS, 0)
        self.assertEqual(b"", part_in(waiting.receive())["records"])
        self.assertEqual(0, waiting.receive()["error"])

    def test_a_fetch_has_only_the_errors_that_consumers_know(self) -> None:
        answers = [self.client.fetch(1, max_wait_ms=FOR_EVER_MS), self.client.fetch(-1),
                   self.connect(self.leader, "absent").fetch(0), self.connect(self.leader, "no name").fetch(0),
                   part_in(self.client.ask(FETCH, 12, topics=one_part(self.client.log, index=-1))),
                   part_in(self.client.ask(FETCH, 13, topics=[{"id": b"?" * 16, "parts": [{}]}]))]
        self.assertEqual([OUT_OF_RANGE] * 2 + [UNKNOWN_LOG] * 3 + [UNKNOWN_ID], [part["error"] for part in answers])
        answer = self.client.ask(FETCH, 12, session_epoch=0)
        self.assertEqual((0, 0), (answer["error"], answer["session"]))
        self.assertEqual(70, self.client.ask(FETCH, 12, session=5, session_epoch=1)["error"])

    def test_offsets_are_found_by_the_timestamps_of_the_records(self) -> None:
        self.assertEqual([0, 0, -1, -1], [self.client.offset_at(asked)["offset"] for asked in (-2, -1, -3, 0)])
        for records in (batch([b"a", b"b"], time_ms=10), with_gzip(batch([b"c", b"d"], time_ms=30)),
                        batch([b"e"], time_ms=20)):
            self.client.produce(records)
        wanted = {-1: (5, -1), -2: (0, -1), -3: (2, 30), 0: (0, 10), 10: (0, 10), 11: (2, 30), 30: (2, 30),
                  31: (-1, -1)}
        for version in range(1, 10):
            found = {asked: self.client.offset_at(asked, version) for asked in wanted}
            self.assertEqual(wanted, {asked: (part["offset"], part["time"]) for asked, part in found.items()})
        self.assertEqual([[0], [5], [2], [5]], [self.client.offset_at(at, 0)["offsets"] for at in (-2, -1, 11, 31)])
        earliest_local, latest_tiered = self.client.offset_at(-4, 8), self.client.offset_at(-5, 9)
        self.assertEqual([(0, 0), (0, -1)], [(one["error"], one["offset"]) for one in (earliest_local, latest_tiered)])

    def test_what_cannot_be_answered_closes_the_connection_and_is_named_in_the_log(self) -> None:
        cases = {"asks for version 14 of Fetch": small_kafka.request(FETCH, 14),
                 "asks for version 0 of call 23": struct.pack(">hhih", 23, 0, 1, -1),
                 "without a whole header": b"",
                 "version 1 of Metadata, and a length": small_kafka.request(METADATA, 1)[:-4] + b"\x7f\0\0\0",
                 "names more topics": small_kafka.request(METADATA, 1, topics=[{}] * 2001),
                 "16777216 bytes for Metadata": small_kafka.request(METADATA, 1).ljust(16 << 20, b"\0"),
                 "a request of 117440512 bytes": None}
        for words, frame in cases.items():
            client = self.connect(self.leader)
            client.send(API_VERSIONS, 0)
            client.socket.sendall(b"\7\0\0\0" if frame is None else struct.pack(">i", len(frame)) + frame)
            self.assertEqual(0, client.receive()["error"])
            self.assertIsNone(client.receive_frame())
            until(lambda: words in self.leader.said(), f"the node says '{words}'")


class KafkaWithoutLeader(WithClients):
    @thorough("a dead member is listed for 10 s")
    def test_a_dead_leader_is_no_broker_until_it_is_back(self) -> None:
        """Sarama's consumers dialled their dead coordinator for ever, because Metadata still listed it."""
        nodes = self.cluster.start(3)
        dead = self.cluster.wait_until_whole(3)
        dead.kill()
        clients = [self.connect(node) for node in self.cluster.running()]

        def lists(client: Client, live: list[Node], offline: list[int]) -> bool:
            answer = client.ask(METADATA, 12, topics=[{"name": "messages"}])
            self.assertEqual([node.id for node in nodes], sorted(part_in(answer)["replicas"]))
            brokers = [broker["id"] for broker in answer["brokers"]]
            return (brokers, part_in(answer)["offline"]) == ([node.id for node in live], offline)
        for client in clients:
            until(lambda: lists(client, self.cluster.running(), [dead.id]), "only the live members are brokers")
        dead.start()
        for client in clients:
            until(lambda: lists(client, nodes, []), "all members are brokers")

    def test_a_member_that_is_cut_off_sends_its_clients_to_the_others(self) -> None:
        """librdkafka 2.0.2 asked a leader that was cut off again and again, for as long as its connection was open."""
        self.cluster.flags += ["--no-new-topics"]
        nodes = self.cluster.start(2)
        leader = self.cluster.wait_until_whole(2)
        survivor = next(node for node in nodes if node is not leader)
        client = self.connect(survivor)
        self.assertEqual(UNKNOWN_LOG, client.describe()["error"])
        until(lambda: "automatic creation is off" in survivor.said(), "the log says why the topic is not created")
        leader.kill()
        self.assertIsNone(client.receive_frame())

        client = self.connect(survivor)
        answer = client.ask(METADATA, 12, topics=[])
        self.assertEqual((-1, [leader.id]), (answer["controller"], [broker["id"] for broker in answer["brokers"]]))
        self.assertIsNone(client.receive_frame())
        with self.assertRaises(ConnectionError):
            self.connect(survivor).describe()


@with_older_release
class KafkaDuringUpgrade(WithClients):
    def test_clients_write_and_read_under_a_leader_of_either_release(self) -> None:
        assert OLD_PROGRAMS
        new, self.cluster.programs = self.cluster.programs, OLD_PROGRAMS
        older, newer = self.cluster.start(2)
        self.cluster.programs = new
        newer.stop()
        newer.start()
        self.cluster.wait_until_whole(2)
        stored = []
        for leader, follower in ((older, newer), (newer, older)):
            self.move_leader(leader)
            until(lambda: self.connect(follower, "messages").describe()["parts"][0]["leader"] == leader.id,
                  "the follower names the leader")
            client = self.connect(leader, "messages")
            stored.append(leader.name.encode())
            self.assertEqual(0, client.produce(batch(stored[-1:]))["error"])
            self.assertEqual(list(enumerate(stored)), messages_in(client.fetch(0)["records"]))
