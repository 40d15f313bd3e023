"""Entries that rot in an old segment, one that a start does not read: whoever reads them gets the right bytes all the
same, since the node that lacks them fetches them from the others."""
from case import ClusterTest, thorough
from damage_test import changed, end_of, flip, zero
from harness import packets, processes
from harness.waiting import until
from kafka_test import STORAGE_ERROR, Client
from logs_restored_test import call
from small_kafka import PRODUCE, batch, messages_in

LINES, SIZE = 8_000, 10_000  # more than a segment of 64 MiB


class Repair(ClusterTest):
    def fill(self, nodes):
        self.cluster.start(nodes)
        with open(self.cluster.directory / "producer", "wb") as said:
            producer = processes.start(
                [self.cluster.program("bellwether-producer"), "--clusterip", self.cluster.nodes[0].address, "--interval",
                 "0", "--count", LINES, "--size", SIZE], stdin=processes.subprocess.DEVNULL, stdout=said, stderr=said)
        until(lambda: producer.poll() is not None, "the messages are stored", seconds=120)
        self.assertEqual(0, producer.returncode)
        self.cluster.wait_until_whole(nodes)
        self.truth = packets.tail(self.cluster.nodes[0].address)
        self.assertEqual(LINES, len(self.truth))

    def oldest_segment(self, node):
        return sorted((node.data / "log").glob("*.segment"))[0]

    def rot(self, node):
        """A flipped bit and a block of zeros, far from each other, while the node is stopped."""
        self.assertGreater(len(list((node.data / "log").glob("*.index"))), 0, "there is no full segment")
        segment = self.oldest_segment(node)
        end = end_of(segment)
        changed(segment, lambda data: flip(data, end // 3))
        changed(segment, lambda data: zero(data, end // 2 // 4096 * 4096))

    def start_again(self, node, others):
        node.start("--clusterip", others.address)
        self.cluster.wait_until_whole()

    def verify(self, node):
        return processes.subprocess.run([self.cluster.program("bellwetherctl"), "inspect", node.data, "--verify"],
                                        capture_output=True, text=True, timeout=120)

    def damaged(self, node):
        node.stop()
        self.rot(node)
        found = self.verify(node)
        self.assertEqual(1, found.returncode, found.stdout)
        self.assertIn("problem: ", found.stdout)
        self.start_again(node, next(other for other in self.cluster.running()))

    def expect_repaired(self, node):
        until(lambda: "the data is fetched from the other members" in node.said(), "it says so")
        # The zeroed block hits one entry, or the end of one and the beginning of the next.
        until(lambda: node.said().count(" repaired: another member had") == node.said().count("cannot be read back") >= 2,
              "all are repaired")
        node.stop()
        found = self.verify(node)
        self.assertEqual(0, found.returncode, found.stdout + found.stderr)
        self.assertIn("repaired: " + self.oldest_segment(node).name, found.stdout)
        self.assertNotIn("problem: ", found.stdout)

    @thorough("fills a segment at three nodes")
    def test_damage_in_a_batch_an_entry_header_and_the_index_of_a_topic_is_repaired(self):
        self.cluster.flags = ["--quiet", "--heartbeat", "500"]
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        node = next(node for node in self.cluster.nodes if node is not leader)
        call(leader, "PUT", "topics/orders", '{"partitions": 10}')
        # The index lists the single batches of an entry that has large ones of several partitions. An idle leader
        # appends the first batches of a request one by one, and the last ones together.
        values = [f"order-{number}.".ljust(2000) for number in range(20)]
        with Client(leader, "orders") as client:
            for value in values:
                parts = [{"index": index, "records": batch([f"{index}-{value}".encode()])} for index in range(10)]
                client.ask(PRODUCE, 9, topics=[{"name": "orders", "parts": parts}])
        for _ in range(35):
            call(leader, "POST", "messages", "m" * (2 << 20))
        until(lambda: any((node.data / "log").glob("*.checkpoint")), "a start skips the first segment")
        index = until(lambda: next((node.data / "log").glob("*.index"), None), "that segment has its index")

        segment = self.oldest_segment(node)
        # The header of an entry with one batch lies 130 bytes before the value.
        for path, partition, place in ((index, 9, lambda data: 0),
                                       (segment, 9, lambda data: data.find(b"9-order-5.")),
                                       (segment, 0, lambda data: data.find(b"0-order-10.") - 130)):
            node.stop()
            changed(path, lambda data: flip(data, place(data)))
            self.assertEqual(1, self.verify(node).returncode)
            self.start_again(node, leader)
            lines = call(node, "GET", f"topics/orders/messages?partition={partition}")
            self.assertEqual(values, [line["message"][2:] for line in lines])
        node.stop()
        found = self.verify(node)
        self.assertEqual(0, found.returncode, found.stdout)
        self.assertIn("repair of segment 1: 2 entries", found.stdout)

    def test_a_tail_at_the_damaged_node_gets_every_message(self):
        self.fill(3)
        node = self.cluster.nodes[2]
        self.damaged(node)
        self.assertEqual(self.truth, packets.tail(node.address, local=True))
        self.expect_repaired(node)
        self.start_again(node, self.cluster.nodes[0])  # and the repair outlives the process
        said = len(node.said())
        self.assertEqual(self.truth, packets.tail(node.address, local=True))
        self.assertNotIn("fetched", node.said()[said:])

    @thorough("the simulator shows it: scenario rot-catch-up")
    def test_a_damaged_leader_brings_a_new_member_up_to_date(self):
        self.fill(3)
        node = self.cluster.nodes[2]
        self.damaged(node)
        self.move_leader(node)
        newcomer = self.cluster.add_node()
        self.cluster.wait_until_whole(4)
        self.assertEqual(self.truth, packets.tail(newcomer.address, local=True))
        self.expect_repaired(node)

    @thorough("it stores 80 MB more")
    def test_without_others_a_tail_ends_where_the_damage_is(self):
        self.fill(1)
        node = self.cluster.nodes[0]
        node.stop()
        self.rot(node)
        node.start()
        self.cluster.wait_for_leader()
        served = []
        with packets.Connection(node.address) as connection:
            connection.send({"type": "tail", "from": 0, "local": True})
            while (packet := connection.receive())["type"] == "messages":
                served += packets.unpack(packet.get("body", b""))
        self.assert_error("retry", packet)
        self.assertIn(self.oldest_segment(node).name, packet["message"])
        until(lambda: "there is no other member" in node.said(), "it says so")
        until(lambda: "damaged range" in str(call(node, "GET", "problems")), "doctor knows it")
        self.assertTrue(served)
        self.assertLess(len(served), LINES)
        self.assertEqual(self.truth[:len(served)], served)
        with Client(node, "messages") as consumer:
            self.assertEqual(STORAGE_ERROR, consumer.fetch(len(served))["error"])
            before = consumer.fetch(len(served) - 1)
            self.assertEqual([(len(served) - 1, served[-1])], messages_in(before["records"]))
