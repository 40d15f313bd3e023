"""The HTTP calls with which an operator looks into a topic and repairs a group (docs/http.md)."""
import json
import struct
from typing import Any

from case import SharedClusterTest
from log_calls_test import EVENTS, call, lines, opened
from small_kafka import Connection
from small_kafka_groups import SYNC_GROUP, Member, commit


class ConsoleCalls(SharedClusterTest):
    size = 2

    def fill(self, topic: str) -> str:
        """Stores 0 to 11 in batches of three, whose partitions are 0, 1, 0, 1 and whose keys are a, a, b, a."""
        path = f"/v1/topics/{topic}/messages"
        call(self.leader, "PUT", f"/v1/topics/{topic}", {"partitions": 2})
        for at, key in enumerate("aaba"):
            body = "\n".join(str(3 * at + number) for number in range(3)).encode()
            call(self.leader, "POST", f"{path}?lines&key={key}&partition={at % 2}", body)
        return path

    def values(self, path: str) -> list[Any]:
        return [int(line["message"]) if "message" in line else line for line in lines(self.followers[0], path)]

    def search(self, path: str, offset: str = "earliest") -> tuple[list[int], list[Any]]:
        """Returns the values, and the last line of each request."""
        *found, last = self.values(f"{path}&offset={offset}")
        more, ends = ([], []) if last["end"] == "caught-up" else self.search(path, ",".join(map(str, last["next"])))
        return found + more, [last, *ends]

    def test_a_search_by_key_continues_without_gaps_or_duplicates(self) -> None:
        path = self.fill("searched")
        found, ends = self.search(f"{path}?key=a&limit=2")
        self.assertEqual([0, 1, 2, 3, 4, 5, 9, 10, 11], found)
        self.assertEqual({"next": [2, 0], "scanned": 2, "end": "limit"}, ends[0])
        self.assertEqual([3, 4, 5, 9], self.search(f"{path}?key=a&partition=1&before=4")[0])
        self.assertEqual([6, 7], self.values(f"{path}?key=b&follow=true&limit=2"))
        with opened(self.leader, "GET", f"{path}?key=b&limit=1", headers=EVENTS) as events:
            self.assertRegex(events.read().decode(), r'id: 3,2@\d+\ndata: .*"message":"6"}\n\nevent: end')

    def test_one_request_searches_only_a_part_of_a_long_topic(self) -> None:
        path = "/v1/topics/long/messages"
        call(self.leader, "POST", f"{path}?lines", b"0\n" * 1_010_000)
        call(self.leader, "POST", f"{path}?key=%ff", b"7")
        found, ends = self.search(f"{path}?key=%ff")
        self.assertEqual(([7], "scan-limit", 1_010_001), (found, ends[0]["end"], sum(end["scanned"] for end in ends)))

    def test_pages_go_backward_from_the_middle_of_a_batch(self) -> None:
        path = self.fill("paged")
        for query, wanted in (("before=4,2", [0, 1, 2, 3, 4, 6]), ("before=4,2&offset=-2", [4, 6]),
                              ("before=1,99&limit=2", [0, 3]), ("before=0,0&offset=-5", []),
                              ("partition=1&before=5&offset=-3", [5, 9, 10])):
            self.assertEqual(wanted, self.values(f"{path}?{query}"), query)
        for query in ("before=1", "before=x", "before=1,1&follow", "value_bytes=-1"):
            call(self.leader, "GET", f"{path}?{query}", status=400)

    def test_records_are_read_as_they_were_sent(self) -> None:
        path = "/v1/topics/whole"
        call(self.leader, "PUT", path, {"partitions": 3})
        headers = [{"name": "a", "value": None}, {"name_base64": "/w==", "base64": "/gA="}]
        contents: list[dict[str, Any]] = [{"message": "aä\n"}, {"key": "", "message": None},
                                          {"key_base64": "/w==", "headers": headers, "base64": "AP8="}]
        sent = [{"partition": 2, "offset": at, "own_time": f"2020-01-0{3 - at}T10:00:00.123Z", **content}
                for at, content in enumerate(contents)]
        call(self.followers[0], "POST", f"{path}/records", "\n".join(map(json.dumps, sent)).encode())
        for wrong in ('', '[]', '{}', '{"value":"a"}', '{"message":1}', '{"base64":"?"}', '{"message":"a","size":9}',
                      '{"message":"","headers":[{}]}', '{"message":"","time":"9999-01-01"}', "[" * 100_000,
                      '{"message":"","key":"a"}\n{"message":"","key":"b"}'):
            call(self.leader, "POST", f"{path}/records", wrong.encode(), status=400)
        self.assertEqual(sent, [{name: value for name, value in line.items() if name != "time"}
                                for line in lines(self.leader, f"{path}/messages")])
        cut = lines(self.leader, f"{path}/messages?value_bytes=2")
        self.assertEqual(("a", [4, None, None]), (cut[0]["message"], [line.get("size") for line in cut]))
        for own_time in (None, 5):
            call(self.leader, "POST", f"{path}/records?partition=0", {"own_time": own_time, "message": ""})
        self.assertEqual([None, "1970-01-01T00:00:00.005Z"],
                         [line.get("own_time") for line in lines(self.leader, f"{path}/messages?partition=0")])
        for key in "abcd":
            self.assertEqual(call(self.leader, "POST", f"{path}/messages?key={key}", b"")["partition"],
                             call(self.leader, "POST", f"{path}/records", {"key": key, "message": ""})["partition"])

    def test_a_reset_previews_shifts_and_refuses_an_unknown_group(self) -> None:
        self.fill("shifted")
        path = "/v1/groups/billing/shifted"

        def reset(**body: Any) -> list[tuple[int, int]]:
            return [(one["previous"], one["offset"]) for one in call(self.followers[0], "PUT", path, body)["offsets"]]
        self.assertEqual([(None, 6)] * 2, reset(offset="latest", dry_run=True))
        call(self.leader, "PUT", path, {"shift": 1}, status=409)
        call(self.leader, "PUT", path, {"offset": [2, 5]})
        call(self.leader, "PUT", path, {"offset": "earliest", "dry_run": True}, status=409)
        self.assertEqual([(2, 0), (5, 0)], reset(shift=-2**63, dry_run=True))
        self.assertEqual([(2, 4), (5, 6)], reset(shift=2, create=False))
        self.assertEqual([(6, 5)], reset(shift=-1, partition=1))
        refusal = call(self.leader, "PUT", "/v1/groups/biling/shifted", {"since": "1h", "create": False}, status=404)
        self.assertEqual("did you mean billing?", refusal["hint"])

    def test_every_member_knows_the_owner_and_the_last_commit(self) -> None:
        self.fill("owned")
        call(self.leader, "PUT", "/v1/groups/workers/owned", {"offset": [0, 0]})
        kafka = self.enterContext(Connection(self.leader.port))
        member = Member(kafka, "workers", ["owned"])
        member.begin_to_join()
        name = member.joined()["member"]
        assignment = struct.pack(">hih5s5i", 0, 1, 5, b"owned", 3, 1, -1, 99, -1)
        kafka.ask(SYNC_GROUP, 5, assignments=[{"member": name, "assignment": assignment}], **member.name)
        self.assertEqual(0, commit(kafka, "workers", "owned", 2, part=1, member=name,
                                   generation=member.name["generation"]))
        for node in self.cluster.nodes:
            group = call(node, "GET", "/v1/groups/workers")
            free, owned = group["topics"][0]["offsets"]
            self.assertEqual((None, {"id": name, "client_id": "test", "host": "127.0.0.1"}),
                             (free["owner"], owned["owner"]))
            self.assertLessEqual(free["committed"], owned["committed"])
            self.assertEqual([{"topic": "owned", "partitions": [1]}], group["consumers"][0]["assigned"])
            self.assertEqual(node is self.leader, group["consumers"][0]["expires_in_ms"] is not None)
            self.assertEqual(1, call(node, "PUT", "/v1/groups/workers/owned", {"shift": 1, "dry_run": True})["members"])
            self.assertRegex(call(node, "PUT", "/v1/groups/workers/owned", {"shift": 1}, status=409)["hint"],
                             r"test at 127.0.0.1; .* within [456]\d\d s")

    def test_a_running_group_gives_up_the_offsets_of_a_topic_that_it_has_dropped(self) -> None:
        for topic in ("kept", "dropped"):
            self.fill(topic)
            call(self.leader, "PUT", f"/v1/groups/narrow/{topic}", {"offset": [1, 1]})
        kafka = self.enterContext(Connection(self.leader.port))
        member = Member(kafka, "narrow", ["kept"])
        member.begin_to_join()
        name = member.joined()["member"]
        assignment = struct.pack(">hih4s3i", 0, 1, 4, b"kept", 1, 0, -1)
        kafka.ask(SYNC_GROUP, 5, assignments=[{"member": name, "assignment": assignment}], **member.name)
        for flags, status in (("dropped --dry-run", 2), ("dropped --partition 0", 2), ("kept", 1), ("dropped", 0),
                              ("dropped", 1)):
            done = self.cluster.ctl("group", "narrow", "--remove", "--topic", *flags.split(), at=self.followers[0])
            self.assertEqual(status, done.returncode, done)
        self.assertEqual(["kept"], [one["topic"] for one in call(self.leader, "GET", "/v1/groups/narrow")["topics"]])
        self.assertEqual(0, commit(kafka, "narrow", "kept", 2, member=name, generation=member.name["generation"]))
