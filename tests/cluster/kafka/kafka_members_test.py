"""What Kafka's clients meet at a busy leader, and hear about members (docs/internals/kafka.md, KA2 and KA14)."""
import contextlib
import http.client
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import small_kafka
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from kafka_test import Client, WithClients, one_part, part_in
from small_kafka import API_VERSIONS, METADATA, PRODUCE, batch
from small_kafka_admin import DESCRIBE_CLUSTER


class KafkaAtBusyLeader(WithClients):
    def test_producers_at_full_speed_wait_and_nothing_is_refused(self) -> None:
        """The leader refused batches, stored later ones, and closed the connections of producers with acks=0."""
        producers, count, records = 12, 20, batch([bytes(900_000)])
        self.cluster.flags += ["--default-partitions", str(producers), "--heartbeat", "2000"]
        self.cluster.start(2)
        leader = self.cluster.wait_until_whole(2)
        self.assertEqual(producers, len(self.connect(leader, "orders").describe()["parts"]))

        def offsets(index: int) -> list[int]:
            """Every other producer asks for a response only to its last batch."""
            client = self.connect(leader, "orders")
            acks = [-(index % 2)] * (count - 1) + [-1]
            topics = one_part("orders", index=index, records=records)
            frames = [small_kafka.request(PRODUCE, 9, acks=one, topics=topics) for one in acks]
            client.awaited += [(PRODUCE, 9, 0) for one in acks if one]
            threading.Thread(target=lambda: list(map(client.send_frame, frames)), daemon=True).start()
            return [part_in(client.receive())["offset"] for one in acks if one]
        with ThreadPoolExecutor(producers) as pool:
            self.assertEqual([[count - 1], list(range(count))] * (producers // 2),
                             list(pool.map(offsets, range(producers))))

    def test_producers_by_http_wait_too(self) -> None:
        """They got 429 as soon as 64 MiB were in flight."""
        producers, body = 40, bytes(8_000_000)
        [node] = self.cluster.start(1)

        def status(_: int) -> int:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port, timeout=60)) as connection:
                connection.request("POST", "/v1/topics/orders/messages", body)
                return connection.getresponse().status
        with ThreadPoolExecutor(producers) as pool:
            self.assertEqual([200] * producers, list(pool.map(status, range(producers))))

    def test_slow_uploads_that_end_together_wait_too(self) -> None:
        """Each was admitted when the earlier ones were overdue, and those beyond 64 MiB got 429."""
        producers, body = 12, bytes(8_000_000)
        [node] = self.cluster.start(1)
        all_but_a_byte = threading.Barrier(producers, timeout=60)

        def status(_: int) -> int:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port, timeout=60)) as connection:
                connection.request("POST", "/v1/topics/orders/messages", body, {"Content-Length": str(len(body) + 1)})
                all_but_a_byte.wait()
                connection.send(b"x")
                return connection.getresponse().status
        with ThreadPoolExecutor(producers) as pool:
            self.assertEqual([200] * producers, list(pool.map(status, range(producers))))

    def test_a_first_request_of_more_than_16_mib_is_stored(self) -> None:
        [node] = self.cluster.start(1)
        self.connect(node, "orders").describe()
        parts = [{"records": batch([bytes(2_200_000)])}] * 8
        answer = self.connect(node).ask(PRODUCE, 9, topics=[{"name": "orders", "parts": parts}])
        self.assertEqual(list(range(8)), [part["offset"] for part in answer["topics"][0]["parts"]])


class KafkaMembers(WithClients):
    def brokers(self, client: Client) -> list[tuple[str, int]]:
        return [(one["host"], one["port"]) for one in client.ask(METADATA, 12, topics=[])["brokers"]]

    def test_a_stopped_member_is_no_broker_at_once_and_in_sync_again_when_it_has_the_data(self) -> None:
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        stopped, other = (node for node in self.cluster.nodes if node is not leader)
        client = self.connect(other, "messages")
        stopped.stop(signal.SIGTERM)
        self.assertEqual({leader.port, other.port}, {port for _, port in self.brokers(client)})
        [part] = client.describe()["parts"]
        self.assertEqual((leader.id, [stopped.id]), (part["replicas"][0], part["offline"]))
        # librdkafka was once told of stopped members, too, and waited for them when it listed the groups.
        librdkafka = self.connect(other)
        librdkafka.ask(API_VERSIONS, 3, software="confluent-kafka-python")
        self.assertEqual(2, len(self.brokers(librdkafka)))

        records = batch([bytes(500_000)])
        producer = self.connect(leader, "messages")
        end = [producer.produce(records)["offset"] for _ in range(100)][-1] + 1
        stopped.start()
        until(lambda: curl(stopped, "/readyz").status == 200
              or stopped.id in client.describe()["parts"][0]["in_sync"], "the member is ready or in sync")
        self.assertEqual(end, stopped.status()["next_offset"])
        until(lambda: len(client.describe()["parts"][0]["in_sync"]) == 3, "all members are in sync")
        self.assertEqual(3, len(self.brokers(client)))

    def test_the_version_of_kafkajs_gets_the_next_leader_without_the_dead_one(self) -> None:
        """kafkajs kept dialling the dead node, and managed about one transaction per second for five minutes."""
        self.cluster.start(3)
        dead = self.cluster.wait_until_whole(3)
        dead.kill()
        self.cluster.wait_until_serving()

        def lists_the_survivors(client: Client) -> bool:
            ids = [broker["id"] for broker in client.ask(METADATA, 6, topics=[])["brokers"]]
            self.assertNotIn(dead.id, ids)
            return len(ids) == 2
        for client in map(self.connect, self.cluster.running()):
            until(lambda: lists_the_survivors(client), "both survivors are brokers")

    def java(self, node: Node, version: str = "3.9.1") -> Client:
        client = self.connect(node, "messages")
        client.ask(API_VERSIONS, 3, software="apache-kafka-java", software_version=version)
        return client

    def test_older_java_is_still_told_of_a_dead_member_that_has_a_rack(self) -> None:
        """Its groups with `client.rack` rebalanced at each crash, because the racks of the replicas had changed."""
        self.cluster.flags += ["--heartbeat", "1500", "--rack", "east"]
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        next(node for node in self.cluster.nodes if node is not leader).kill()
        newer = self.java(leader, "4.4.0")
        until(lambda: len(self.brokers(newer)) == 2, "Java 4.4 is told of the survivors")
        self.assertEqual(3, len(self.brokers(self.java(leader, "4.3.0"))))

    def test_java_is_not_told_of_a_member_that_refuses_connections(self) -> None:
        """Its share workers paused for as long as a dead leader was listed, and `listGroups` failed."""
        # Ten of these heartbeats take longer than other clients are told of a silent member.
        self.cluster.flags += ["--heartbeat", "1500"]
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        dead, follower = (node for node in self.cluster.nodes if node is not leader)
        dead.kill()
        for node in (leader, follower):
            java = self.java(node)
            until(lambda: len(self.brokers(java)) == 2, "Java is told of the survivors")
            self.assertEqual(3, len(self.brokers(self.connect(node))))
            self.assertEqual(2, len(java.ask(DESCRIBE_CLUSTER, 0)["brokers"]))
            [part] = java.describe()["parts"]
            self.assertEqual((3, [dead.id]), (len(part["replicas"]), part["offline"]))
        dead.start()
        until(lambda: len(self.brokers(java)) == 3, "the member is listed again")

    def test_java_is_told_of_a_silent_member_until_it_has_missed_several_heartbeats(self) -> None:
        self.cluster.flags += ["--heartbeat", "300"]
        self.cluster.start(3)
        leader = self.cluster.wait_until_whole(3)
        frozen = next(node for node in self.cluster.nodes if node is not leader)
        java = self.java(leader)
        frozen.signal(signal.SIGSTOP)
        until(lambda: frozen.id in java.describe()["parts"][0]["offline"], "the member has missed a heartbeat")
        self.assertEqual(3, len(self.brokers(java)))
        until(lambda: len(self.brokers(java)) == 2, "Java is told of the others")
        self.assertEqual(3, len(self.brokers(self.connect(leader))))
        frozen.signal(signal.SIGCONT)
        until(lambda: len(self.brokers(java)) == 3, "the member is listed again")

    def test_clients_outside_are_told_the_second_address_of_each_member(self) -> None:
        first = self.cluster.add_node("--advertise-outside", "gate:9001")
        second = self.cluster.add_node("--advertise-outside", "gate:9002", "--inside", "127.0.0.0/8")
        self.cluster.wait_until_whole(2)
        self.assertEqual([("gate", 9001), ("gate", 9002)], self.brokers(self.connect(first)))
        self.assertEqual([("127.0.0.1", first.port), ("127.0.0.1", second.port)], self.brokers(self.connect(second)))

    def test_clients_outside_are_not_told_the_inside_address_of_a_member_that_has_not_connected(self) -> None:
        """A client kept that address of a joining node, and could not use it when it became the leader."""
        first, _, third = (self.cluster.add_node("--advertise-outside", f"gate:{port}") for port in (1, 2, 3))
        self.cluster.wait_until_whole(3)
        third.kill()
        first.kill()
        first.start()
        self.cluster.wait_until_serving()
        self.assertEqual([("gate", 1), ("gate", 2)], self.brokers(self.connect(first)))
