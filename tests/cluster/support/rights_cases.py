"""A request for each call of docs/permissions.md, for rights_test.py. Each one can be repeated if the token allows
it. All keys begin with app/, all logs but `messages` with app, and all sessions and leases belong to the
name of the tokens."""
import itertools
import json
import struct
from collections.abc import Callable
from typing import Any, NamedTuple

import dns_cases
from full_store import b64
from small_grpc import message

LEASE = 7
# A compaction up to the revision 1 (src/protocol/command.hpp).
COMPACTION = struct.pack("<BBHIQ", 5, 1, 0, 8, 1)
# A transaction that puts an empty value under app/run.
PUT = struct.pack("<BBHI BIB H7sBI", 1, 1, 0, 20, 0, 1, 1, 7, b"app/run", 0, 0)
unique = itertools.count(100)


class Http(NamedTuple):
    method: str
    target: str
    body: Any = None
    headers: dict[str, str] = {}
    # These requests are sent with all rights before each try.
    before: tuple["Http", ...] = ()
    # Whoever lacks the right is told that there is no such thing.
    is_hidden: bool = False
    # A request whose token is enough gets this status.
    status: int = 200


SET_READER = Http("PUT", "/v1/groups/app-reader/app-log", {"offset": 0})
SILENCE = Http("PUT", "/v1/silences?kind=no-backup")
MAKE_LOG = Http("PUT", "/v1/topics/app-brief", {"retention_ms": None})
REMOVE_LOG = Http("DELETE", "/v1/topics/app-brief")
ANNOUNCE_HOST = Http("PUT", "/v1/hosts/app-host", {"Address": "192.0.2.8"})
ADD_SERVICE = Http("PUT", "/v1/agent/service/register", {"Name": "other"})
ADD_CHECK = Http("PUT", "/v1/agent/check/register", {"Name": "other", "ServiceID": "job", "TTL": "1h"})
ADD_EXTERNAL = Http("PUT", "/v1/catalog/register",
                    {"Node": "rds", "Address": "192.0.2.7", "Service": {"Service": "job"}})
ADD_MEMBER_CHECK = Http("PUT", "/v1/agent/check/register", {"Name": "disk", "TTL": "1h"})
BEGIN_MAINTENANCE = Http("PUT", "/v1/agent/maintenance?enable=true")
QUEUE = "/v1/groups/app-workers/app-jobs"
TAKE_JOB = Http("POST", f"{QUEUE}/take")


# The fields of a message, by their numbers in src/api/etcd/proto and their names in JSON. A list is a repeated field.
Fields = dict[tuple[int, str], Any]


class Etcd(NamedTuple):
    json_path: str | None
    fields: Callable[[], Fields] = dict
    package: str = "etcdserverpb"


def as_protobuf(fields: Fields) -> bytes:
    def encoded(value: Any) -> int | bytes:
        return as_protobuf(value) if isinstance(value, dict) else value.encode() if isinstance(value, str) else value
    return message(*((number, encoded(one)) for (number, _), value in fields.items()
                     for one in (value if isinstance(value, list) else [value])))


def as_json(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: as_json(one) for (_, name), one in value.items()}
    if isinstance(value, list):
        return [as_json(one) for one in value]
    return b64(value) if isinstance(value, bytes) else value


class Cases:
    """Makes what the requests refer to. `call` sends a request with all rights, and returns the answer's body."""

    def __init__(self, call: Callable[[Http], bytes], token: str, cluster: str) -> None:
        self.call, self.token, self.cluster = call, token, cluster
        self.session = json.loads(call(Http("PUT", "/v1/session/create")))["ID"]
        call(Http("PUT", f"/v1/kv/app/key?acquire={self.session}", "value"))
        call(Http("PUT", "/v1/agent/service/register", {"Name": "web"}))
        call(Http("PUT", "/v1/agent/service/register", {"Name": "job", "Check": {"CheckID": "runs", "TTL": "1h"}}))
        call(Http("POST", "/v1/topics/app-log/messages", "hello"))
        self.post("lease/grant", ID=LEASE, TTL=3600)
        self.leader = self.post("election/campaign", name=b64(b"app/election"), lease=LEASE)["leader"]

    def post(self, path: str, **fields: Any) -> Any:
        return json.loads(self.call(Http("POST", f"/v3/{path}", fields)))

    def call_of_worker(self, action: str) -> list[Http]:
        """Each action gets a new job, because a finished one cannot be renewed."""
        self.call(Http("POST", "/v1/topics/app-jobs/messages", "hello"))
        target = f"{QUEUE}/{action}"
        if action == "claim":
            target += "?holder=1&for=0"
        elif action != "take":
            target += "?receipt=" + json.loads(self.call(Http("POST", f"{QUEUE}/take?wait=30s")))["receipt"]
        return [Http(way, target) for way in ("POST", "PUT")]

    def redrive(self, method: str) -> Http:
        """Each try finds one new letter to redrive."""
        name = f"app-queue-{next(unique)}"
        for topic in (name, f"{name}.dead"):
            self.call(Http("PUT", f"/v1/topics/{topic}"))
        self.call(Http("PUT", f"/v1/groups/{name}/{name}", {"type": "share", "offset": "earliest"}))
        self.call(Http("PUT", f"/v1/groups/{name}", {"configs": {"errors.deadletterqueue.topic.name": f"{name}.dead"}}))
        origin = {"group": name, "topic": name, "partition": "0", "offset": "0"}
        headers = [{"name": f"__dlq.errors.{field}", "value": value} for field, value in origin.items()]
        letter = Http("POST", f"/v1/topics/{name}.dead/records", {"message": "job", "headers": headers})
        return Http(method, f"/v1/redrives/{name}", before=(letter,), is_hidden=True)

    def packet(self, name: str) -> dict[str, Any]:
        node = {"nodeId": 0, "nodeIpAddr": "127.0.0.1", "port": "1"}
        member = {"address": "127.0.0.1:1", "priority": 0}
        return {
            "article": {"source": node, "dest": node, "message": "hello"},
            "append": {"type": "append", "message": "hello"},
            "append with a lock": {"type": "append", "message": "hello",
                                   "lock": {"key": "app/key", "session": self.session}},
            "backup": {"type": "backup", "level": 12},
            "read": {"type": "read", "log": "app-log"},
            "append-to": {"type": "append-to", "log": "app-log", "message": "hello"},
            "change-log": {"type": "change-log", "action": "set", "log": "app-log"},
            "change-log that creates a topic": {"type": "change-log", "action": "ensure", "log": "app-made"},
            "change-log that prepares the cluster": {"type": "change-log", "action": "prepare"},
            "remove": {"type": "remove", "member": 99},
            "move-leader": {"type": "move-leader", "member": 1},
            "revoke": {"type": "revoke", "name": "gone"},
            "purge": {"type": "purge", "files": 1 << 40},
            "hello": {"type": "hello", "version": [12, 12], "cluster": self.cluster, "epoch": 0, "former": [],
                      "from": 9, "to": 1, "incarnation": 1, "key": "?", **member},
            "join": {"type": "join", "token": "9b1c", "level": 12, **member},
            "consensus": {"type": "hbreq", "r": 8},
            "run": {"type": "run", "caller": 1, "sequence": 1, "count": 1, "body": COMPACTION},
            "run that writes one key": {"type": "run", "caller": next(unique), "sequence": 1, "count": 1, "body": PUT},
            "abort-transaction": {"type": "abort-transaction", "producer": 1, "opened_at": 1},
            "renew": {"type": "renew", "sessions": []},
            "call-jobs": {"type": "call-jobs", "action": "take", "log": "app-jobs", "limit": 1, "body": b"app-workers"},
        }.get(name, {"type": name})

    def http(self, name: str) -> list[Http]:
        """Most calls need no more than their name says."""
        method, path = name.split()[:2]
        if path.startswith("/v1/groups/*/*/"):
            return self.call_of_worker(path.rpartition("/")[2])
        if path == "/v1/redrives/*":
            return [self.redrive(way) for way in ("POST", "PUT")]

        def ending(end: str, body: Any = None) -> list[Http]:
            front, mark, query = path.partition("?")
            return [Http(method, front + end + mark + query, body)]
        lock = {"Bellwether-Lock": "app/key", "Bellwether-Session": self.session}
        return {
            "GET /dashboard/": ending("main.js"),
            # These tests have no provider for the dashboard.
            **dict.fromkeys(("GET /v1/login", "POST /v1/login"), [Http(method, path, status=404)]),
            "GET /v1/messages": [Http("GET", path), Http("HEAD", path)],
            "POST /v1/messages": [Http("POST", path, "hello"), Http("PUT", path, "hello")],
            "POST /v1/messages with a lock": [Http("POST", path, "hello", lock)],
            "PUT /v1/revision": [Http(method, "/v1/revision?to=1")],
            "PUT /v1/silences": [SILENCE],
            "DELETE /v1/silences": [Http(method, SILENCE.target, before=(SILENCE,))],
            "DELETE /v1/transactions/*": [Http(method, "/v1/transactions/app-unknown", status=404)],
            "GET /v1/logs": [Http(method, "/v1/topics")],
            "GET /v1/readers": [Http(method, "/v1/groups")],
            "GET /v1/logs/*": [Http(method, "/v1/topics/app-log")],
            "PUT /v1/logs/*": [Http(method, MAKE_LOG.target, {"retention": "1h"}, before=(MAKE_LOG,))],
            "PUT /v1/logs/* that creates a topic": [MAKE_LOG._replace(before=(MAKE_LOG, REMOVE_LOG))],
            "DELETE /v1/logs/*": [REMOVE_LOG._replace(before=(MAKE_LOG,))],
            "GET /v1/logs/*/messages": [Http(method, "/v1/topics/app-log/messages")],
            "POST /v1/logs/*/messages": [Http(way, "/v1/topics/app-log/messages", "hello") for way in ("POST", "PUT")],
            "POST /v1/topics/*/records": [Http(method, "/v1/topics/app-log/records", {"message": "hello"})],
            # The permission is checked first, and this topic has no timers.
            "POST /v1/topics/*/timers": [Http(method, "/v1/topics/app-log/timers?delay=1h", "hello", status=404)],
            "DELETE /v1/topics/*/timers": [Http(method, "/v1/topics/app-log/timers?id=a", status=404)],
            "DELETE /v1/topics/*/records": [Http(method, MAKE_LOG.target + "/records", before=(MAKE_LOG,))],
            "PUT /v1/readers/*": [Http(method, "/v1/groups/app-reader", {"configs": {"share.delivery.count.limit": n}},
                                       before=(SET_READER,)) for n in (3, None)],
            "PUT /v1/readers/*/*": [SET_READER],
            "DELETE /v1/readers/*/*": [Http(method, SET_READER.target, before=(SET_READER,))],
            "GET /v1/readers/*": [Http(method, "/v1/groups/app-reader", before=(SET_READER,), is_hidden=True)],
            "DELETE /v1/readers/*": [Http(method, "/v1/groups/app-reader", before=(SET_READER,))],
            "GET /v1/agent/health/service/": ending("name/web"),
            "GET /v1/health/state/": ending("any"),
            **dict.fromkeys(("GET /v1/agent/service/", "GET /v1/catalog/service/", "GET /v1/health/checks/",
                             "GET /v1/health/service/"), ending("web")),
            **dict.fromkeys(("GET /v1/catalog/node/", "GET /v1/health/node/", "GET /v1/session/node/"),
                            ending("node-1")),
            "GET /v1/kv/": ending("app/key") + ending("app/key?index=1"),
            **{f"GET /v1/kv/?{query}": ending("app/") for query in ("keys", "lines", "recurse")},
            "PUT /v1/kv/": ending("app/other", "value") + ending(f"app/other?acquire={self.session}")
            + ending(f"app/other?release={self.session}"),
            **dict.fromkeys(("DELETE /v1/kv/", "DELETE /v1/kv/?recurse"), ending("app/other")),
            "PUT /v1/txn": ending("", [{"KV": {"Verb": "set", "Key": "app/other"}}]),
            "PUT /v1/txn that only reads": ending("", [{"KV": {"Verb": "get", "Key": "app/key"}}]),
            **dict.fromkeys(("GET /v1/session/info/", "PUT /v1/session/renew/"), ending(self.session)),
            "PUT /v1/session/destroy/": ending("5f0c5f0c-0000-4000-8000-000000000001"),
            "PUT /v1/agent/service/register": [ADD_SERVICE],
            "PUT /v1/agent/service/deregister/": [Http(method, path + "other", before=(ADD_SERVICE,))],
            "PUT /v1/agent/service/maintenance/": ending("job?enable=true"),
            "PUT /v1/agent/check/register": [ADD_CHECK],
            "PUT /v1/agent/check/deregister/": [Http(method, path + "other", before=(ADD_CHECK,))],
            "PUT /v1/agent/check/register without a service": [ADD_MEMBER_CHECK],
            **{f"PUT /v1/agent/check/{verb}/ without a service":
               [Http(method, path + "disk", before=(ADD_MEMBER_CHECK,))] for verb in ("pass", "deregister")},
            "PUT /v1/agent/maintenance": [BEGIN_MAINTENANCE],
            "PUT /v1/agent/maintenance that ends it":
                [Http(method, path + "?enable=false", before=(BEGIN_MAINTENANCE,))],
            "PUT /v1/catalog/register": [ADD_EXTERNAL],
            "PUT /v1/catalog/deregister": [Http(method, path, {"Node": "rds", **part}, before=(ADD_EXTERNAL,))
                                           for part in ({}, {"ServiceID": "job"})],
            "PUT /v1/hosts/": [ANNOUNCE_HOST, Http(method, ANNOUNCE_HOST.target, before=(ANNOUNCE_HOST,))],
            "DELETE /v1/hosts/": [Http(method, ANNOUNCE_HOST.target, before=(ANNOUNCE_HOST,))],
            "POST /v1/decode": ending("", {"values": [b64(b"plain")]}),
            "POST /v1/dns": ending("", dns_cases.query("web.service.consul", dns_cases.A)),
            **{f"PUT /v1/agent/check/{verb}/": [Http(way, path + "runs") for way in ("PUT", "GET")]
               for verb in ("pass", "warn", "fail")},
            "PUT /v1/agent/check/update/": ending("runs", {"Status": "passing"}),
        }.get(name, ending(""))

    def etcd(self, name: str) -> Etcd:
        def fresh_revision() -> int:
            return int(self.post("kv/put", key=b64(b"app/other"))["header"]["revision"])

        def fresh_lease() -> int:
            return int(self.post("lease/grant", ID=next(unique), TTL=3600)["ID"])
        key: Fields = {(1, "key"): b"app/other"}
        keys: Fields = {(1, "key"): b"app/o", (2, "range_end"): b"app/z"}
        lease: Fields = {(1, "ID"): LEASE}
        election: Fields = {(1, "name"): b"app/election"}
        leader: Fields = {(2, "key"): b"app/election/7", (3, "rev"): int(self.leader["rev"]), (4, "lease"): LEASE}
        return {
            "KV/Range": Etcd("kv/range", lambda: keys),
            "KV/Put": Etcd("kv/put", lambda: key | {(3, "lease"): LEASE}),
            "KV/DeleteRange": Etcd("kv/deleterange", lambda: keys),
            "KV/Txn": Etcd("kv/txn", lambda: {(3, "failure"): [{(2, "request_put"): key}]}),
            "KV/Txn that only reads": Etcd("kv/txn", lambda: {(2, "success"): [{(1, "request_range"): keys}]}),
            "KV/Compact": Etcd("kv/compaction", lambda: {(1, "revision"): fresh_revision()}),
            "Watch/Watch": Etcd("watch", lambda: {(1, "create_request"): keys}),
            "Lease/LeaseGrant": Etcd("lease/grant", lambda: {(1, "TTL"): 3600}),
            "Lease/LeaseRevoke": Etcd("lease/revoke", lambda: {(1, "ID"): fresh_lease()}),
            "Lease/LeaseKeepAlive": Etcd("lease/keepalive", lambda: lease),
            "Lease/LeaseTimeToLive": Etcd("lease/timetolive", lambda: lease),
            "Lease/LeaseTimeToLive with its keys": Etcd("lease/timetolive", lambda: lease | {(2, "keys"): True}),
            "Lease/LeaseLeases": Etcd("lease/leases"),
            "Lock/Lock": Etcd("lock/lock", lambda: {(1, "name"): b"app/lock", (2, "lease"): LEASE}, "v3lockpb"),
            "Lock/Unlock": Etcd("lock/unlock", lambda: key, "v3lockpb"),
            "Election/Campaign": Etcd("election/campaign", lambda: election | {(2, "lease"): LEASE}, "v3electionpb"),
            "Election/Proclaim": Etcd("election/proclaim", lambda: {(1, "leader"): leader}, "v3electionpb"),
            "Election/Resign": Etcd("election/resign", lambda: {(1, "leader"): {(2, "key"): b"app/other"}},
                                    "v3electionpb"),
            "Election/Leader": Etcd("election/leader", lambda: election, "v3electionpb"),
            "Election/Observe": Etcd("election/observe", lambda: election, "v3electionpb"),
            "Cluster/MemberList": Etcd("cluster/member/list"),
            "Maintenance/Status": Etcd("maintenance/status"),
            "Maintenance/Alarm": Etcd("maintenance/alarm"),
            "Maintenance/Defragment": Etcd("maintenance/defragment"),
            "Maintenance/Hash": Etcd(None),
            "Maintenance/HashKV": Etcd("maintenance/hash"),
            "Maintenance/MoveLeader": Etcd("maintenance/transfer-leadership", lambda: {(1, "targetID"): 1}),
            "Auth/AuthStatus": Etcd("auth/status"),
            "Auth/Authenticate": Etcd("auth/authenticate", lambda: {(2, "password"): self.token}),
            "Health/Check": Etcd(None, package="grpc.health.v1"),
            "Health/Watch": Etcd(None, package="grpc.health.v1"),
        }[name]
