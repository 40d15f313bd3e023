"""Kafka's groups and their offsets (docs/internals/kafka.md, KA7 and KA11).
coordinator_test.cpp has the rules of a rebalance."""
import shutil
import signal
import ssl
import subprocess
import unittest

import group_failover
from case import ClusterTest, SharedClusterTest, thorough
from closed import Access
from harness.cluster import Node
from harness.curl import curl
from harness.waiting import until
from kafka_programs import Program, has_module, make_log, wait_until_shared
from small_kafka import Connection
from small_kafka_admin import logged_in
from small_kafka_groups import (DELETE_GROUPS, DESCRIBE_GROUPS, FIND_COORDINATOR, JOIN_GROUP, LIST_GROUPS,
                                OFFSET_DELETE, OFFSET_FETCH, Consumer, Member, codes_in, commit, places, subscription)

NO_LOG, TEXT_TOO_LARGE, NOT_COORDINATOR, ILLEGAL_GENERATION, INVALID_GROUP, UNKNOWN_MEMBER = 3, 12, 16, 22, 24, 25
INVALID_TIMEOUT, REBALANCING, NON_EMPTY, NO_GROUP, SUBSCRIBED = 26, 27, 68, 69, 86
LOG_FORBIDDEN, GROUP_FORBIDDEN, FENCED_INSTANCE = 29, 30, 82


class KafkaGroups(SharedClusterTest):
    node_flags = ("--rebalance-delay", "0")

    @classmethod
    def start_nodes(cls) -> None:
        super().start_nodes()
        make_log(cls.cluster, "orders", 2)

    def connect(self, node: Node | None = None) -> Connection:
        return self.enterContext(Connection((node or self.leader).port))

    def member(self, group: str, version: int = 9, **terms: object) -> Member:
        return Member(self.connect(), group, ["orders"], version, **terms)

    def state_of(self, group: str) -> str:
        return str(self.connect().ask(DESCRIBE_GROUPS, 5, groups=[group])["groups"][0]["state"])

    def test_every_member_names_the_leader_as_coordinator(self) -> None:
        kafka = self.connect(self.followers[0])
        for version in range(5):
            for kind in (0, 1) if version else (0,):
                answer = kafka.ask(FIND_COORDINATOR, version, key="g", keys=["g", "h"], kind=kind)
                for found in answer.get("coordinators", [answer]):
                    self.assertEqual((0, self.leader.id, self.leader.port),
                                     (found["error"], found["id"], found["port"]))
        self.assertEqual(NOT_COORDINATOR, kafka.ask(JOIN_GROUP, 9, group="g")["error"])
        self.assertEqual(NOT_COORDINATOR, commit(kafka, "g", "orders", 1))
        self.assertEqual([], kafka.ask(LIST_GROUPS, 0)["groups"], "tools join the lists of all members")

    def test_two_members_share_and_leave_in_every_version(self) -> None:
        for version in range(10):
            group = f"version-{version}"
            first, second = self.member(group, version).join_alone(), self.member(group, version)
            second.begin_to_join()
            until(lambda: first.heartbeat() == REBALANCING, "the first member hears of the second")
            first.begin_to_join()
            self.assertEqual([subscription("orders")] * 2, [one["subscription"] for one in first.joined()["members"]])
            self.assertEqual([], second.joined()["members"])
            for member in (first, second):
                self.assertEqual(member.name["member"], member.sync()["assignment"].decode())
            described = first.kafka.ask(DESCRIBE_GROUPS, min(version, 5), groups=[group])["groups"][0]
            self.assertEqual(("Stable", "consumer", "range"),
                             (described["state"], described["kind"], described["protocol"]))
            self.assertEqual([("test", "127.0.0.1")] * 2,
                             [(one["client"], one["host"]) for one in described["members"]])
            listed = first.kafka.ask(LIST_GROUPS, min(version, 5), states=["stable"])["groups"]
            self.assertIn((group, "consumer"), [(one["group"], one["kind"]) for one in listed])
            for member in (first, second):
                removal = first.kafka.ask(DELETE_GROUPS, min(version, 2), groups=[group])
                self.assertEqual([{"group": group, "error": NON_EMPTY}], removal["groups"])
                self.assertEqual(0, member.leave()["error"])
            self.assertEqual("Empty", self.state_of(group))
            removal = first.kafka.ask(DELETE_GROUPS, min(version, 2), groups=[group, "never"])
            self.assertEqual([0, NO_GROUP], [one["error"] for one in removal["groups"]])
            self.assertEqual("Dead", self.state_of(group))

    def test_rebalance_drops_a_new_member_whose_connection_is_closed(self) -> None:
        first, second = self.member("closing").join_alone(), self.member("closing")
        second.begin_to_join()
        until(lambda: first.heartbeat() == REBALANCING, "the first member hears of the second")
        second.kafka.close()
        until(lambda: len(first.kafka.ask(DESCRIBE_GROUPS, 5, groups=["closing"])["groups"][0]["members"]) == 1,
              "the second member is gone")

    def test_static_member_is_fenced_by_a_twin_but_not_by_its_own_new_id(self) -> None:
        """librdkafka joined again after its session had timed out, and then sent a commit that had been waiting."""
        def static(kafka: Connection) -> Member:
            member = Member(kafka, "static", ["orders"], instance="pod-0")
            member.begin_to_join()
            member.joined()
            member.name["instance"] = "pod-0"
            self.assertEqual(0, member.sync()["error"])
            return member

        def errors(member: Member, offset: int) -> list[int]:
            committed = commit(member.kafka, log="orders", offset=offset, **member.name)
            return [committed, member.heartbeat(), member.sync()["error"]]
        former = static(self.connect())
        current = static(former.kafka)
        self.assertEqual([0] * 3, errors(current, 2))
        self.assertEqual([ILLEGAL_GENERATION] * 3, errors(former, 1))
        self.assertEqual(0, current.heartbeat())
        twin = static(self.connect())
        self.assertEqual([FENCED_INSTANCE] * 3, errors(current, 3))
        self.assertEqual({("orders", 0): 2}, places(twin.kafka, "static"))
        # Twins that share a connection through a proxy are told apart when the older one joins again.
        static(twin.kafka)
        twin.begin_to_join()
        self.assertEqual(FENCED_INSTANCE, twin.kafka.receive()["error"])

    def test_offset_and_its_text_come_back_in_every_version(self) -> None:
        kafka, text = self.connect(), "t" * 4096
        asked = {"group": "texts", "topics": [{"name": "orders", "parts": [0, 1, 2]}]}
        for version in range(1, 9):
            self.assertEqual(0, commit(kafka, "texts", "orders", 10 - version, version, part=1, text=text))
            answer = kafka.ask(OFFSET_FETCH, version, groups=[asked], **asked)
            parts = answer.get("groups", [answer])[0]["topics"][0]["parts"]
            self.assertEqual([(-1, "", 0), (10 - version, text, 0), (-1, "", 0)],
                             [(part["offset"], part["text"], part["error"]) for part in parts])
        self.assertEqual(TEXT_TOO_LARGE, commit(kafka, "texts", "orders", 1, text=text + "t"))
        self.assertEqual(NO_LOG, commit(kafka, "texts", "orders", 1, part=2))
        self.assertEqual(NO_LOG, commit(kafka, "texts", "ordres", 1))
        self.assertEqual({("orders", 1): 2}, places(kafka, "texts"))
        self.assertEqual(0, commit(kafka, "texts", "orders", -1, part=1))
        self.assertEqual({}, places(kafka, "texts"))

    def test_negative_offset_comes_back_and_leaves_the_whole_topic_to_read(self) -> None:
        """kafkajs commits -2 for "earliest". That once came back as -1, which it takes for "latest"."""
        make_log(self.cluster, "rewound", 1)
        self.assertEqual(200, curl(self.leader, "/v1/topics/rewound/messages", "-d", "first").status)
        kafka = self.connect()
        for offset, text in ((-1, "note"), (-2 ** 63, ""), (1, ""), (-2, "-3 note"), (-2, "")):
            self.assertEqual(0, commit(kafka, "rewinding", "rewound", offset, text=text))
            [part] = kafka.ask(OFFSET_FETCH, 7, group="rewinding")["topics"][0]["parts"]
            self.assertEqual((offset, text), (part["offset"], part["text"]))
        self.assertEqual(1, curl(self.leader, "/v1/groups/rewinding").json()["lag"])
        self.assertEqual("first", curl(self.leader, "/v1/topics/rewound/messages?group=rewinding").json()["message"])

    def test_group_without_members_outlives_its_last_offset(self) -> None:
        kafka, groups = self.connect(), ["offset-deleted", "offset-reset", "only-reset"]
        for group in groups[:2]:
            self.assertEqual(0, commit(kafka, group, "orders", 1))
        topics = [{"name": "orders", "parts": [{"index": 0}]}]
        self.assertEqual([0], codes_in(kafka.ask(OFFSET_DELETE, 0, group=groups[0], topics=topics)))
        for group in groups[1:]:
            self.assertEqual(0, commit(kafka, group, "orders", -1))
        self.assertEqual([("Empty", {})] * 3, [(self.state_of(group), places(kafka, group)) for group in groups])
        self.assertEqual([0] * 3, [one["error"] for one in kafka.ask(DELETE_GROUPS, 2, groups=groups)["groups"]])

    def test_tools_get_the_type_of_a_group_and_their_authorized_operations(self) -> None:
        kafka = self.member("typed").join_alone().kafka
        for types, expected in (([], ["classic"]), (["share", "Classic"], ["classic"]), (["consumer"], [])):
            listed = kafka.ask(LIST_GROUPS, 5, types=types)["groups"]
            self.assertEqual(expected, [one["type"] for one in listed if one["group"] == "typed"])
        all_on_a_group, omitted = 0b110101001000, -2 ** 31
        for is_asked, expected_bits in ((True, [all_on_a_group, omitted]), (False, [omitted, omitted])):
            described = kafka.ask(DESCRIBE_GROUPS, 5, groups=["typed", ""], with_rights=is_asked)["groups"]
            self.assertEqual(expected_bits, [one["rights"] for one in described])

    def test_names_and_timeouts_beyond_the_limits_are_refused(self) -> None:
        kafka = self.connect()
        for group in ("", "g" * 256):
            self.assertEqual(INVALID_GROUP, commit(kafka, group, "orders", 1))
            self.assertEqual(INVALID_GROUP, kafka.ask(JOIN_GROUP, 9, group=group)["error"])
        self.assertEqual(INVALID_TIMEOUT, kafka.ask(JOIN_GROUP, 9, group="g", session_ms=999)["error"])

    def test_commit_without_a_generation_counts_only_if_the_group_has_no_members(self) -> None:
        member = self.member("busy").join_alone()
        kafka = member.kafka
        self.assertEqual(UNKNOWN_MEMBER, commit(kafka, "busy", "orders", 1))
        reset = curl(self.leader, "/v1/groups/busy/orders", "-X", "PUT", "-d", '{"offset":"latest"}')
        self.assertEqual(409, reset.status)
        self.assertEqual(ILLEGAL_GENERATION, commit(kafka, log="orders", offset=2, **{**member.name, "generation": 0}))
        for log in ("orders", "messages"):
            self.assertEqual(0, commit(kafka, log=log, offset=3, **member.name))
        topics = [{"name": log, "parts": [{"index": 0}]} for log in ("orders", "messages", "ordres")]
        self.assertEqual([SUBSCRIBED, 0, NO_LOG], codes_in(kafka.ask(OFFSET_DELETE, 0, group="busy", topics=topics)))
        self.assertEqual({("orders", 0): 3}, places(kafka, "busy"))
        member.leave()
        self.assertEqual(0, commit(kafka, "busy", "orders", 1))
        self.assertEqual([0, 0, NO_LOG], codes_in(kafka.ask(OFFSET_DELETE, 0, group="busy", topics=topics)))
        self.assertEqual({}, places(kafka, "busy"))
        self.assertEqual(NO_GROUP, kafka.ask(OFFSET_DELETE, 0, group="never", topics=topics)["error"])

    def test_places_go_with_their_log(self) -> None:
        make_log(self.cluster, "brief", 1)
        kafka = self.connect()
        self.assertEqual(0, commit(kafka, "of-brief", "brief", 7))
        self.assertEqual(200, curl(self.followers[0], "/v1/topics/brief", "-X", "DELETE").status)
        make_log(self.cluster, "brief", 1)
        self.assertEqual({}, places(kafka, "of-brief"))
        self.assertEqual("Dead", self.state_of("of-brief"))

    def test_members_go_on_at_the_next_leader_and_the_silent_ones_are_thrown_out(self) -> None:
        staying = self.member("staying", instance="one").join_alone()
        self.member("silent", session_ms=1000).join_alone()
        newcomer = self.member("staying")
        newcomer.begin_to_join()
        until(lambda: staying.heartbeat() == REBALANCING, "the newcomer waits")
        self.move_leader(self.followers[0])
        self.leader = self.followers[0]
        self.assertEqual(NOT_COORDINATOR, newcomer.kafka.receive()["error"])
        self.assertEqual(NOT_COORDINATOR, staying.heartbeat())
        staying.kafka = self.connect()
        self.assertEqual(0, staying.heartbeat())
        self.assertEqual(0, commit(staying.kafka, log="orders", offset=3, **staying.name))
        until(lambda: curl(self.leader, "/v1/groups/silent").json()["members"] == 0, "the silent member is thrown out")

    @thorough("a read without a majority takes 5 s to fail")
    def test_leader_without_a_majority_says_of_no_place_that_it_is_not_there(self) -> None:
        member = self.member("cut-off", session_ms=4000).join_alone()
        for node in self.followers:
            node.signal(signal.SIGSTOP)
        try:
            # The leader closes its connections once it is cut off, and gives a new one a single response (KA2).
            with self.assertRaises(ConnectionError):
                member.kafka.ask(OFFSET_FETCH, 7, group="cut-off")
            self.assertEqual(NOT_COORDINATOR, self.connect(self.leader).ask(OFFSET_FETCH, 7, group="cut-off")["error"])
            self.assertEqual(NOT_COORDINATOR, commit(self.connect(self.leader), "cut-off", "ordres", 1))
        finally:
            for node in self.followers:
                node.signal(signal.SIGCONT)

        def is_heard() -> bool:
            member.kafka = self.connect(self.cluster.wait_for_leader())
            code = member.heartbeat()
            self.assertIn(code, (0, NOT_COORDINATOR), "the time without a majority does not count")
            return code == 0
        until(is_heard, "the member has a coordinator again")


class GroupsAtClosedNode(ClusterTest):
    def test_token_has_no_say_in_a_group_that_reads_another_log(self) -> None:
        access = Access(self.addCleanup).use(self.addCleanup)
        [node] = self.cluster.start(1)
        tls = ssl.create_default_context(cafile=access.authority)
        both, one = (self.enterContext(logged_in(node.port, tls, access.token(name, *rights)))
                     for name, rights in (("both", ["read=orders", "read=pay"]), ("one", ["read=orders"])))
        for log in ("orders", "pay"):
            make_log(self.cluster, log, 1)
            self.assertEqual(0, commit(both, "wide", log, 1))
        self.assertEqual(LOG_FORBIDDEN, commit(one, "wide", "pay", 2))
        for group in ("wide", "narrow"):
            self.assertEqual(0, commit(one, group, "orders", 2))
        self.assertEqual({("orders", 0): 2}, places(one, "wide"))
        self.assertEqual(["narrow"], [group["group"] for group in one.ask(LIST_GROUPS, 4)["groups"]])
        member = Member(both, "wide", ["orders", "pay"]).join_alone()
        self.assertEqual(GROUP_FORBIDDEN, one.ask(JOIN_GROUP, 9, group="wide")["error"])
        until(lambda: "group wide, because the token of one may not read the topic pay" in node.said(), "it logs why")
        self.assertEqual(0, member.leave()["error"])
        consumer = Consumer(both, "wide", "first", names=["pay"]).wait_for(1)
        self.assertEqual(GROUP_FORBIDDEN, Consumer(one, "wide", "second", names=["orders"]).heartbeat()["error"])
        self.assertEqual(0, consumer.heartbeat(generation=-1)["error"])
        self.assertEqual(GROUP_FORBIDDEN,
                         one.ask(JOIN_GROUP, 9, group="wide", **Member(one, "wide", ["pay"]).terms)["error"])
        # Once nobody reads the other topic, its offsets lock nobody out.
        self.assertEqual(0, Member(one, "wide", ["orders"]).join_alone().leave()["error"])
        Consumer(one, "wide", "second", names=["orders"]).wait_for(1)
        for call in (DESCRIBE_GROUPS, DELETE_GROUPS):
            groups = one.ask(call, 2, groups=["wide", "narrow"])["groups"]
            self.assertEqual([GROUP_FORBIDDEN, 0], [group["error"] for group in groups])
        self.assertEqual({("orders", 0): 2, ("pay", 0): 1}, places(both, "wide"))


class GroupsOfKafkasClients(SharedClusterTest):
    size = 1

    def append_to_each_part(self, log: str, parts: int, word: str) -> set[str]:
        for part in range(parts):
            reply = curl(self.leader, f"/v1/topics/{log}/messages?partition={part}", "-d", f"{word}{part}")
            self.assertEqual(200, reply.status)
        return {f"{word}{part}" for part in range(parts)}

    def come_and_go(self, role: str, module: str) -> list[Program]:
        """The log and the group are named after the role. Returns the two consumers."""
        if not has_module(module):
            self.skipTest(f"/usr/bin/python3 has no module {module}")
        make_log(self.cluster, role, 4)
        consumers: list[Program] = []
        sent: set[str] = set()

        def handled() -> list[str]:
            return sorted(message for consumer in consumers for message in consumer.said("handled"))

        def send(word: str, sharing: list[Program]) -> None:
            wait_until_shared(sharing, 4)
            sent.update(self.append_to_each_part(role, 4, word))
            until(lambda: set(handled()) == sent, f"the messages {word} are handled")

        for word in ("alone", "both"):
            consumers.append(Program.of_kafka(self.cluster, role, role, role))
            self.addCleanup(consumers[-1].kill)
            send(word, consumers)
        consumers[0].end()
        send("rest", consumers[1:])
        consumers[1].end()
        self.assertEqual(sorted(sent), handled(), "a member commits before it gives up a part")
        reader = curl(self.leader, f"/v1/groups/{role}").json()
        self.assertEqual((0, 0), (reader["members"], reader["lag"]))
        return consumers

    def test_members_that_start_together_share_the_first_rebalance(self) -> None:
        make_log(self.cluster, "together", 3)
        # Version 3 needs no round trip for an id, so the requests leave together.
        members = [Member(self.enterContext(Connection(self.leader.port)), "together", ["together"], 3)
                   for _ in range(3)]
        for member in members:
            member.begin_to_join()
        self.assertEqual([1, 1, 1], [member.joined()["generation"] for member in members])

    def test_librdkafka_hands_parts_over_eagerly(self) -> None:
        self.come_and_go("range", "confluent_kafka")

    def test_librdkafka_hands_parts_over_cooperatively(self) -> None:
        first, _ = self.come_and_go("cooperative-sticky", "confluent_kafka")
        self.assertEqual(4, len(first.said("got")), "the first consumer has kept two of its parts all the time")

    def test_kafka_python_hands_parts_over(self) -> None:
        self.come_and_go("kafka-python", "kafka")

    @unittest.skipUnless(shutil.which("kcat"), "kcat is not installed")
    def test_kcat_and_http_share_their_places(self) -> None:
        make_log(self.cluster, "shared", 1)
        for word in ("a", "b", "c"):
            self.append_to_each_part("shared", 1, word)
        self.assertEqual(200, curl(self.leader, "/v1/groups/billing/shared", "-X", "PUT", "-d", '{"offset":1}').status)
        kcat = subprocess.run(["kcat", "-b", self.leader.address, "-e", "-G", "billing", "shared"], capture_output=True,
                              timeout=60)
        self.assertEqual((0, b"b0\nc0\n"), (kcat.returncode, kcat.stdout), kcat.stderr)
        self.append_to_each_part("shared", 1, "d")
        self.assertEqual("d0", curl(self.leader, "/v1/topics/shared/messages?group=billing").json()["message"])


@thorough("clients take seconds to find each new leader")
class GroupWhileMastersDie(ClusterTest):
    def test_each_message_is_stored_once_and_handled_and_nobody_joins_anew(self) -> None:
        if not has_module("confluent_kafka"):
            self.skipTest("/usr/bin/python3 has no module confluent_kafka")
        figures = group_failover.measure(self.cluster, kills=2)
        self.assertEqual((0, 0), (figures.assignments, figures.handled_again))
