"""The calls of Consul's Go client in their order, as its Lock and its Semaphore make them, while leaders die."""
import json
import socket
import threading

from case import SharedClusterTest
from harness.curl import curl
from harness.waiting import until

LOCK_FLAGS, SEMAPHORE_FLAGS = 3304740253564472344, 16210313421097356768


class ConsulCalls(SharedClusterTest):
    def call(self, path, *flags):
        """At a follower, which lives on when the leader dies. A Lock takes any status but 200 for a lost lock."""
        answer = curl(self.followers[0], path, *flags)
        self.assertEqual(200, answer.status, answer.body)
        return json.loads(answer.body), answer.headers["x-consul-index"] if not flags else None

    def put(self, path, body=""):
        return self.call(path, "-X", "PUT", "--data", body)[0]

    def open_session(self, **fields):
        return self.put("/v1/session/create", json.dumps({"TTL": "15s", **fields}))["ID"]

    def monitor(self, path):
        """Waits for a change as the holder does, and returns what it has heard once that came."""
        heard = []
        waiting = threading.Thread(target=lambda: heard.append(self.call(path)))
        waiting.start()
        waits = b"bellwether_store_watches 1"
        until(lambda: waits in curl(self.followers[0], "/metrics").body, "the holder waits")

        def end():
            waiting.join(30)
            self.assertEqual(1, len(heard), "the holder's query has failed")
            return heard[0][0]
        return end

    def kill_leader(self):
        self.leader.kill()
        self.leader.start()
        self.leader = self.cluster.wait_until_whole(3)

    def test_of_a_lock(self):
        key = "/v1/kv/service/leader"
        self.assertEqual(404, curl(self.followers[0], f"{key}?wait=15000ms").status)
        session = self.open_session(Name="Consul API Lock")
        self.assertIs(True, self.put(f"{key}?acquire={session}&flags={LOCK_FLAGS}", "me"))
        (entry,), index = self.call(f"{key}?consistent=")
        self.assertEqual((session, LOCK_FLAGS), (entry["Session"], entry["Flags"]))
        end = self.monitor(f"{key}?consistent=&index={index}")
        self.kill_leader()
        self.assertEqual("15s", self.put(f"/v1/session/renew/{session}")[0]["TTL"])
        self.assertIs(True, self.put(f"{key}?flags={LOCK_FLAGS}&release={session}"))
        (entry,) = end()
        self.assertNotIn("Session", entry)
        self.assertIs(True, self.call(f"{key}?cas={entry['ModifyIndex']}", "-X", "DELETE")[0])
        self.assertIs(True, self.put(f"/v1/session/destroy/{session}"))

    def test_of_a_semaphore(self):
        prefix = "/v1/kv/limited"
        one, two = (self.open_session(Behavior="delete") for _ in range(2))
        for session in (one, two):
            self.assertIs(True, self.put(f"{prefix}/{session}?acquire={session}&flags={SEMAPHORE_FLAGS}"))
        entries, index = self.call(f"{prefix}/?recurse=&wait=15000ms")
        self.assertEqual({one, two}, {entry["Session"] for entry in entries})
        holders = json.dumps({"Limit": 1, "Holders": {one: True}})
        self.assertIs(True, self.put(f"{prefix}/.lock?cas=0&flags={SEMAPHORE_FLAGS}", holders))
        again = self.put(f"{prefix}/.lock?cas=0&flags={SEMAPHORE_FLAGS}", holders)
        self.assertIs(False, again, "another one was first")
        entries, index = self.call(f"{prefix}/?consistent=&recurse=")
        end = self.monitor(f"{prefix}/?consistent=&recurse=&index={index}")
        self.kill_leader()
        self.assertIs(True, self.put(f"/v1/session/destroy/{one}"))
        left = [entry["Session"] for entry in end() if "Session" in entry]
        self.assertEqual([two], left, "the key of the other has gone")

    def test_of_a_long_list_reach_a_client_that_keeps_no_connection(self):
        names = [f"long/{number:0500}" for number in range(320)]
        for first in range(0, len(names), 64):
            self.put("/v1/txn", json.dumps([{"KV": {"Verb": "set", "Key": name}} for name in names[first:first + 64]]))
        self.assertEqual(names, self.call("/v1/kv/long/?keys", "-H", "Connection: close")[0])
        self.assertEqual(names, self.cluster.ctl("keys", "long/").stdout.decode().split())

    def test_of_a_long_list_reach_a_client_that_has_closed_its_half(self):
        # `nc -N` does so, and the pieces of the list come from a worker after the node has seen that end.
        self.put("/v1/kv/half/0", "v" * 100_000)
        self.put("/v1/kv/half/1", "v" * 100_000)
        self.put("/v1/kv/half/2", "v" * 100_000)
        host, port = self.followers[0].address.rsplit(":", 1)
        with socket.create_connection((host, int(port))) as client:
            client.sendall(b"GET /v1/kv/half/?recurse HTTP/1.0\r\n\r\n")
            client.shutdown(socket.SHUT_WR)
            with client.makefile("rb") as answer:
                self.assertEqual(3, len(json.loads(answer.read().split(b"\r\n\r\n", 1)[1])))
