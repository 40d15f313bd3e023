"""Every call of a node at its limits, for calm_cluster.py (docs/internals/calm.md, CA21).

A case names the steps that it is there for. It may be run again and again, and leaves the store as full as it was. The
cases run in the order of this file."""
import gzip
import itertools
import json
import os
import socket
import ssl
from collections.abc import Callable
from typing import Any

import dns_cases
import small_grpc
import small_kafka
from case import SANITIZED
from full_store import FullStore, b64
from harness import packets
from harness.cluster import Node
from harness.waiting import until
from small_grpc import message

SCALE = float(os.environ.get("BELLWETHER_CALM_SCALE", "0.1" if SANITIZED else "1"))
KEYS, SESSIONS, SERVICES, WATCHES = (int(size * SCALE) for size in (70_000, 5_000, 500, 900))
# Deletions take these keys, so that the others need not be written again each time.
DOOMED_KEYS = KEYS // 4
KIB, MIB = 1024, 1024 * 1024
BODY_BYTES = 8 * MIB
GZIP = {"Accept-Encoding": "gzip"}
PACKED = {"Content-Encoding": "gzip"}

Case = Callable[[FullStore], None]
CASES: dict[Case, tuple[str, ...]] = {}
unique = itertools.count(1)


def case(*steps: str) -> Callable[[Case], Case]:
    def add(run: Case) -> Case:
        CASES[run] = steps
        return run
    return add


def ask(node: Node, wanted: str, header: dict[str, Any], body: bytes = b"") -> Any:
    answer = node.ask(header, body)
    assert answer["type"] == wanted, answer
    return answer


def send_all(node: Node, data: bytes) -> bytes:
    """Sends everything at once, and returns all that the node says."""
    with packets.Connection(node.address, 300) as connection:
        connection.send_raw(data)
        connection.half_close()
        return b"".join(iter(lambda: connection.reader.read1(MIB), b""))


def line(**fields: Any) -> bytes:
    return json.dumps(fields, separators=(",", ":")).encode() + b"\n"


# ---- The store is filled.

@case("PUT /v1/txn", "consensus", "disk", "other")
def fill_keys(store: FullStore) -> None:
    store.fill("keys/", KEYS)


@case("PUT /v1/session/create")
def fill_sessions(store: FullStore) -> None:
    there = len(json.loads(store.call("GET", "/v1/session/list")))
    store.open_sessions(max(SESSIONS - there, 100), "locks/")
    store.call("PUT", "/v1/session/create", {"Name": "n" * (500 * KIB), "Unknown": [0] * 8_000})
    store.call("PUT", "/v1/session/create", b"[" * (500 * KIB), status=413)


@case("PUT /v1/agent/service/register", "checks")
def fill_services(store: FullStore) -> None:
    store.register_services(SERVICES, store.cluster.nodes[0])


@case("start", "join", "hello", "remove")
def new_member(store: FullStore) -> None:
    node = store.cluster.add_node()
    store.note_steps()
    ask(store.leader, "done", {"type": "remove", "member": node.id})
    node.kill()


@case("backup")
def backup(store: FullStore) -> None:
    assert send_all(store.follower, line(type="backup", level=12)).endswith(line(type="done"))


@case("snapshot", "checkpoint")
def checkpoint(store: FullStore) -> None:
    store.call("PUT", "/v1/kv/one", str(next(unique)).encode())
    for node in store.cluster.running():
        ask(node, "done", {"type": "snapshot"})


@case("purge")
def purge(store: FullStore) -> None:
    done = store.cluster.ctl("purge", "--yes", at=store.follower, timeout=300)
    assert done.returncode == 0, done


@case("verify-bucket")
def verification_without_a_bucket(store: FullStore) -> None:
    """With a bucket the step only takes a ticket, because another thread reads the objects."""
    done = store.cluster.ctl("backup", "--verify-bucket", at=store.follower)
    assert b"the leader has no --bucket" in done.stderr, done


@case("move-leader", "Maintenance/MoveLeader")
def new_leaders(store: FullStore) -> None:
    first, second = store.leader, store.follower
    ask(first, "done", {"type": "move-leader", "member": second.id})
    until(lambda: store.cluster.wait_until_whole(3) is second, "the follower leads")
    store.call("POST", "/v3/maintenance/transfer-leadership", {"targetID": first.id}, at=second)
    until(lambda: store.cluster.wait_until_whole(3) is first, "the first leader leads again")


# ---- Packets, syslog and connections

@case("append", "packets", "tail")
def append_of_the_most_messages(store: FullStore) -> None:
    count = BODY_BYTES // 4
    first = ask(store.leader, "appended", {"type": "append", "count": count}, bytes(BODY_BYTES))["offset"]
    for text in (False, True):
        tail = line(type="tail", text=text, limit=20_000, **{"from": first + count - 20_000})
        assert b'"limit"' in send_all(store.follower, tail)[-100:]
    for headers in ({}, GZIP, {"Accept": "text/event-stream"}):
        store.call("GET", f"/v1/messages?offset={first + count // 2}&limit=20000", headers=headers)


@case("append", "tail", "GET /v1/messages")
def append_of_the_longest_message(store: FullStore) -> None:
    """JSON needs six bytes for each byte of this message."""
    first = ask(store.leader, "appended", {"type": "append"}, packets.pack([b"\1" * (BODY_BYTES - 4)]))["offset"]
    for text in (False, True):
        assert len(send_all(store.follower, line(type="tail", text=text, limit=1, **{"from": first}))) > BODY_BYTES
    for headers in ({}, GZIP):
        store.call("GET", f"/v1/messages?offset={first}&limit=1", headers=headers)


@case("append", "register")
def many_appends_at_once(store: FullStore) -> None:
    assert send_all(store.leader, line(type="append", message="") * 10_000).count(b'"appended"') == 10_000
    assert send_all(store.leader, line(type="register") * 2_000).count(b'"registered"') == 2_000


@case("status", "members", "leader", "article", "packets", "closed connection")
def many_questions_at_once(store: FullStore) -> None:
    for kind in ("status", "members", "leader", "nonsense"):
        assert send_all(store.leader, line(type=kind) * 3_000).count(b"\n") == 3_000
    assert b'"leader"' in send_all(store.leader, line(type="leader", unknown=[{}] * 21_000))
    node = {"nodeId": 0, "nodeIpAddr": "127.0.0.1", "port": "1"}
    assert b"this is node" in send_all(store.leader, line(source=node, dest=node, message="m" * 60_000))


@case("revoke")
def revocation(store: FullStore) -> None:
    ask(store.follower, "done", {"type": "revoke", "name": f"program-{next(unique)}"})


@case("syslog")
def shortest_syslog_records(store: FullStore) -> None:
    end = store.leader.status()["next_offset"] + 100_001
    send_all(store.leader, b"<13>first\n" + b"a\n" * 100_000)
    until(lambda: store.leader.status()["next_offset"] >= end, "all records are stored")


@case("TLS handshake")
def many_handshakes(store: FullStore) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE

    def shake_hands(_: int) -> None:
        context.wrap_socket(socket.create_connection(("127.0.0.1", store.leader.port), 60)).close()
    store.each(shake_hands, range(100))


# ---- Bellwether's own calls by HTTP

@case("POST /v1/messages", "POST /api/v1/log")
def largest_bodies(store: FullStore) -> None:
    lines = b"a\n" * (BODY_BYTES // 5)
    store.call("POST", "/v1/messages?lines", lines)
    store.call("POST", "/v1/messages?lines", lines[:64 * KIB])
    store.call("POST", "/v1/messages?lines", b"\n" * (BODY_BYTES - 4), status=400)
    store.call("POST", "/api/v1/log", bytes(BODY_BYTES - 4), at=store.follower)


@case("POST /v1/messages")
def packed_bodies(store: FullStore) -> None:
    store.call("POST", "/v1/messages", gzip.compress(bytes(BODY_BYTES - 4), 1), headers=PACKED)
    store.call("POST", "/v1/messages", gzip.compress(bytes(BODY_BYTES), 1), headers=PACKED, status=413)
    store.call("POST", "/v1/messages", gzip.compress(b"") * 400_000, headers=PACKED)


@case("HTTP", "GET /v1/status")
def heads_and_chunks(store: FullStore) -> None:
    assert send_all(store.leader, b"GET /v1/status HTTP/1.1\r\nHost: x\r\n\r\n" * 1_000).count(b"200 OK") == 1_000
    store.call("GET", "/healthz?" + "a&" * 4_000, headers={f"X-{number}": "v" * 200 for number in range(250)})
    head = b"POST /v1/messages HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
    assert b"200 OK" in send_all(store.leader, head + b"1\r\na\r\n" * 100_000 + b"0\r\n\r\n")


# A scrape makes the node forget the steps before it, so it stands first.
SMALL_CALLS = ("GET /metrics", "GET /healthz", "GET /readyz", "GET /v1/members", "GET /v1/leader", "GET /v1/elections",
               "GET /v1/openapi.json", "GET /v1/tokens", "GET /", "POST /v1/producers", "GET /v1/status/leader",
               "GET /v1/status/peers", "GET /v1/agent/self", "GET /v1/agent/members", "GET /v1/catalog/datacenters",
               "GET /v1/catalog/nodes", "GET /v1/token")


@case(*SMALL_CALLS, "GET /dashboard/")
def calls_without_arguments(store: FullStore) -> None:
    for call in SMALL_CALLS:
        method, path = call.split()
        store.call(method, path, headers=GZIP)
    page = store.call("GET", "/").decode()
    for name in {part.split('"')[0] for part in page.split("dashboard/")[1:]}:
        store.call("GET", f"/dashboard/{name}", headers=GZIP)


# ---- Kafka's calls for one writer and one reader

# The parts of these logs are nearly all that a cluster may have.
WIDE_LOGS, PARTS = max(1, int(36 * min(SCALE, 1))), 256


def wide_logs(store: FullStore, **fields: Any) -> list[small_kafka.Fields]:
    """Makes the logs unless they are there, and names all their parts as a request does."""
    names = [f"wide-{number}" for number in range(WIDE_LOGS)]
    store.each(lambda name: store.call("PUT", f"/v1/topics/{name}", {"partitions": PARTS}), names)
    return [{"name": name, "parts": [{"index": index, **fields} for index in range(PARTS)]} for name in names]


def parts_in(answer: small_kafka.Fields) -> list[small_kafka.Fields]:
    parts = [part for log in answer["topics"] for part in log["parts"]]
    assert parts and not any(part["error"] for part in parts), {part["error"] for part in parts}
    return parts


def remove_wide_logs(store: FullStore) -> None:
    store.each(lambda number: store.call("DELETE", f"/v1/topics/wide-{number}"), range(WIDE_LOGS))


@case("Kafka", *(f"Kafka/{name}" for name in ("Metadata", "Produce", "Fetch", "ListOffsets")))
def kafka_with_the_most_parts(store: FullStore) -> None:
    with small_kafka.Connection(store.leader.port) as client, small_kafka.Connection(store.leader.port) as waiting:
        waiting.send(small_kafka.FETCH, 12, max_wait_ms=600_000, session_epoch=0, topics=wide_logs(store))
        parts_in(client.ask(small_kafka.METADATA, 12, topics=None))
        client.ask(small_kafka.METADATA, 12, topics=[{"name": f"{number:0249}"} for number in range(2_000)])
        parts_in(client.ask(small_kafka.PRODUCE, 9, topics=wide_logs(store, records=small_kafka.batch([b"a"]))))
        full = waiting.receive()
        for response in (full, waiting.ask(small_kafka.FETCH, 12, session=full["session"], session_epoch=1)):
            assert any(part["records"] for part in parts_in(response))
        for asked in (-1, -3, 1):
            parts_in(client.ask(small_kafka.LIST_OFFSETS, 7, topics=wide_logs(store, time=asked)))
    remove_wide_logs(store)


@case("Kafka/Produce", "Kafka/Fetch")
def kafka_with_the_largest_batches(store: FullStore) -> None:
    """A plain group has to be made a batch, and a batch has to be unpacked for the oldest version."""
    count = BODY_BYTES // 4
    first = ask(store.leader, "appended", {"type": "append", "count": count}, bytes(BODY_BYTES))["offset"]
    parts = [{"records": small_kafka.batch([bytes(MIB)])}] * 15
    with small_kafka.Connection(store.leader.port) as client:
        parts_in(client.ask(small_kafka.PRODUCE, 9, topics=[{"name": "messages", "parts": parts}]))
        for version, offset in itertools.product((0, 12), (first, first + count)):
            topics = [{"name": "messages", "parts": [{"offset": offset, "max_bytes": BODY_BYTES}]}]
            assert len(parts_in(client.ask(small_kafka.FETCH, version, topics=topics))[0]["records"]) > MIB


@case("append", "Kafka/Produce", "tail", "GET /v1/messages")
def tail_of_a_batch_that_unpacks_to_the_most(store: FullStore) -> None:
    """A batch of 64 KiB becomes 63 MiB."""
    records = b"".join(small_kafka.varint(2 * len(record)) + record for record in
                       (bytes([0, 0, 2 * offset, 1]) + small_kafka.varint(2 * MIB) + bytes(MIB) + b"\0"
                        for offset in range(63)))
    batch = small_kafka.with_gzip(small_kafka.batch([b""] * 63), gzip.compress(records))
    ask(store.leader, "appended", {"type": "append-to", "log": "messages", "record_batch": True, "count": 63}, batch)
    with small_kafka.Connection(store.leader.port) as client:
        answer = client.ask(small_kafka.PRODUCE, 9, topics=[{"name": "messages", "parts": [{"records": batch}]}])
    first = parts_in(answer)[0]["offset"]
    assert len(send_all(store.follower, line(type="tail", limit=63, **{"from": first}))) > 63 * MIB
    store.call("GET", f"/v1/messages?offset={first + 62}&limit=1")


@case("Kafka/ApiVersions", "Kafka/InitProducerId")
def kafka_with_many_requests_in_a_row(store: FullStore) -> None:
    with small_kafka.Connection(store.follower.port) as client:
        frames = [small_kafka.request(call, 0) for call in (small_kafka.API_VERSIONS, small_kafka.INIT_PRODUCER_ID)]
        client.socket.sendall(b"".join(len(frame).to_bytes(4, "big") + frame for frame in frames) * 1_000)
        assert all(client.receive_frame() for _ in range(2_000))


# ---- Consul's calls

@case("PUT /v1/kv/", "GET /v1/kv/", "DELETE /v1/kv/", "run")
def largest_key(store: FullStore) -> None:
    path = "/v1/kv/" + "k" * 8_000
    store.call("PUT", path, os.urandom(512 * KIB), at=store.follower)
    for query in ("", "?raw", "?pretty"):
        store.call("GET", path + query, headers=GZIP)
    store.call("DELETE", path)


@case("GET /v1/kv/?keys", "GET /v1/kv/?recurse", "GET /v1/kv/?lines")
def lists_of_keys(store: FullStore) -> None:
    for query in ("keys", "keys&pretty", "keys&separator=/", "keys&separator=9", "recurse", "recurse&pretty", "lines"):
        store.call("GET", f"/v1/kv/?{query}", headers=GZIP)
    for query in ("keys", "recurse&pretty", "lines"):
        store.call("GET", f"/v1/kv/keys/0000000?{query}", headers=GZIP)


@case("PUT /v1/txn")
def transactions_of_consul(store: FullStore) -> None:
    def operation(verb: str, key: str, value: bytes = b"") -> dict[str, Any]:
        return {"KV": {"Verb": verb, "Key": key, "Value": b64(value)}}
    write = operation("set", "one", b"v")
    store.call("PUT", "/v1/txn", [operation("get-tree", "keys/0000000")] * 64, at=store.follower)
    store.call("PUT", "/v1/txn", [write, operation("get-tree", "keys/00000")])
    store.call("PUT", "/v1/txn", [write, operation("get-tree", "keys/000000")], at=store.follower)
    store.call("PUT", "/v1/txn", [operation("set", f"large/{n}", os.urandom(8 * KIB)) for n in range(64)])
    store.call("PUT", "/v1/txn", b"[" * (2 * MIB), status=413)


@case("DELETE /v1/kv/?recurse", "watches")
def deletion_beside_waiting_queries(store: FullStore) -> None:
    store.fill("doomed/", DOOMED_KEYS)
    others = [f"/v1/kv/others/{number}/?keys" for number in range(WATCHES // 2)]
    with store.waiting(["/v1/kv/doomed/?keys"] * (WATCHES // 2) + others) as clients:
        store.call("DELETE", "/v1/kv/doomed/?recurse")
        for client in clients[:WATCHES // 2]:
            assert client.recv(4096).startswith(b"HTTP/1.1 404")


@case("GET /v1/session/list", "GET /v1/session/node/", "GET /v1/locks", "GET /v1/leases")
def lists_of_sessions(store: FullStore) -> None:
    for path in ("/v1/session/list?pretty", f"/v1/session/node/node-{store.leader.id}", "/v1/locks", "/v1/leases",
                 "/v1/locks?etcd&encoded"):
        store.call("GET", path, headers=GZIP)


@case("GET /v1/session/info/", "PUT /v1/session/renew/", "PUT /v1/session/destroy/", "renew")
def session_with_many_locks(store: FullStore) -> None:
    session = json.loads(store.call("PUT", "/v1/session/create", {"TTL": "1h", "Behavior": "delete"}))["ID"]

    def lock(first: int) -> None:
        store.call("PUT", "/v1/txn", [{"KV": {"Verb": "lock", "Key": f"held/{session}/{first + n}", "Session": session}}
                                      for n in range(64)])
    store.each(lock, range(0, DOOMED_KEYS // 2, 64))
    store.call("GET", f"/v1/session/info/{session}")
    store.call("PUT", f"/v1/session/renew/{session}", at=store.follower)
    ask(store.leader, "renewed", {"type": "renew", "sessions": [session] * 1_000})
    store.call("PUT", f"/v1/session/destroy/{session}")


LISTS_OF_SERVICES = {"/v1/agent/services": "", "/v1/agent/checks": "", "/v1/agent/service/": "web-0",
                     "/v1/agent/health/service/": "name/web", "/v1/catalog/node/": "node-1", "/v1/catalog/services": "",
                     "/v1/catalog/service/": "web", "/v1/health/node/": "node-1", "/v1/health/state/": "any",
                     "/v1/health/checks/": "web", "/v1/health/service/": "web", "/v1/services": ""}


@case(*(f"GET {path}" for path in LISTS_OF_SERVICES))
def lists_of_services(store: FullStore) -> None:
    for path, end in LISTS_OF_SERVICES.items():
        store.call("GET", f"{path}{end}?pretty", at=store.cluster.nodes[0], headers=GZIP)


@case(*(f"PUT /v1/agent/service/{verb}" for verb in ("register", "deregister/", "maintenance/")),
      *(f"PUT /v1/agent/check/{verb}" for verb in ("register", "deregister/", "pass/", "warn/", "fail/", "update/")))
def largest_service(store: FullStore) -> None:
    def put(path: str, body: Any = None) -> None:
        store.call("PUT", f"/v1/agent/{path}", body)
    put("service/register", {"Name": "large", "Tags": [f"t{n}" for n in range(40_000)],
                             "Checks": [{"TTL": "1h"}] * 14})
    put("check/register", {"Name": "extra", "ServiceID": "large", "TTL": "1h", "Notes": "n" * 4_000})
    for verb in ("pass", "warn", "fail"):
        put(f"check/{verb}/extra?note={'n' * 4_000}")
    put("check/update/extra", {"Status": "passing", "Output": "o" * (500 * KIB)})
    put("service/maintenance/large?enable=true")
    store.call("GET", "/v1/health/service/large")
    put("check/deregister/extra")
    put("service/deregister/large")


@case("PUT /v1/catalog/register", "PUT /v1/catalog/deregister", "PUT /v1/agent/maintenance", "DNS")
def external_services_by_dns(store: FullStore) -> None:
    dns_cases.register_many(store.leader.address, "many", 2 * SERVICES)
    checks = [{"Name": f"c{n}", "ServiceID": f"many-{n}", "Notes": "n" * 15_000} for n in range(32)]
    store.call("PUT", "/v1/catalog/register", {"Node": "rack", "SkipNodeUpdate": True, "Checks": checks})
    queries = [dns_cases.framed(dns_cases.query("many.service.consul", kind)) for kind in (dns_cases.A, dns_cases.SRV)]
    for enable in ("true", "false"):
        store.call("PUT", f"/v1/agent/maintenance?enable={enable}")
        assert len(send_all(store.leader, b"".join(queries) * 50)) > 1_000 * SERVICES
    store.call("PUT", "/v1/catalog/deregister", {"Node": "rack"})


@case("checks")
def checks_by_tls(store: FullStore) -> None:
    """The first such check reads all CAs of the system."""
    check = {"HTTP": f"https://{store.follower.address}/healthz", "Interval": "1s", "Timeout": "30s"}
    store.call("PUT", "/v1/agent/service/register", {"Name": "secure", "Checks": [check] * 16})
    until(lambda: store.call("GET", "/v1/health/checks/secure").count(b"verify failed") == 16, "all checks have run")
    store.call("PUT", "/v1/agent/service/deregister/secure")


# ---- etcd's calls, by gRPC and as JSON. The numbers of the fields are those of src/api/etcd/proto.

def grpc(store: FullStore, method: str, request: bytes = b"", at: Node | None = None) -> bytes:
    answer = small_grpc.ask((at or store.leader).address, f"/etcdserverpb.{method}", request)
    assert answer is not None, f"{method} was refused"
    return answer


def prefix(text: bytes) -> bytes:
    return message((1, text), (2, text[:-1] + bytes([text[-1] + 1])))


def json_prefix(text: bytes) -> dict[str, Any]:
    return {"key": b64(text), "range_end": b64(text[:-1] + bytes([text[-1] + 1]))}


def revision(store: FullStore) -> int:
    return int(store.metric("bellwether_store_revision"))


@case("KV/Range")
def ranges(store: FullStore) -> None:
    past = revision(store)
    store.fill("keys/", DOOMED_KEYS // 4)
    by_modification = message((3, 10), (5, 2), (6, 3))
    for options in (b"", by_modification, message((4, past)), message((9, 1), (10, past))):
        grpc(store, "KV/Range", prefix(b"keys/") + options)
    for keys in (b"keys/00000", b"keys/0000000"):
        store.call("POST", "/v3/kv/range", json_prefix(keys), headers=GZIP)


@case("KV/Put")
def largest_put(store: FullStore) -> None:
    value = os.urandom(1500 * KIB)
    grpc(store, "KV/Put", message((1, b"largest"), (2, value), (4, 1)), store.follower)
    store.call("POST", "/v3/kv/put", {"key": b64(b"largest"), "value": b64(value), "prev_kv": True})
    store.call("DELETE", "/v1/kv/largest")


@case("KV/Txn")
def transactions_of_etcd(store: FullStore) -> None:
    def puts(group: int) -> bytes:
        requests = (message((1, b"txn/%d/%d" % (group, number)), (2, b"v" * 300)) for number in range(60))
        return message(*((2, message((2, request))) for request in requests))
    grpc(store, "KV/Txn", message(*((2, message((4, puts(group)))) for group in range(60))), store.follower)
    compare = message((1, 1), (2, 2), (3, b"keys/00000"), (6, 0), (64, b"keys/00001"))
    read, write = message((1, prefix(b"keys/00000"))), message((2, message((1, b"one"), (2, b"v"))))
    for operations in ([read], [write, read]):
        grpc(store, "KV/Txn", message((1, compare), *((2, operation) for operation in operations)))
    assert small_grpc.ask(store.leader.address, "/etcdserverpb.KV/Txn", message((2, b"")) * (750 * KIB)) is None
    store.call("POST", "/v3/kv/txn", {"success": [{"request_range": json_prefix(b"keys/00000000")}] * 128})


@case("KV/DeleteRange", "Watch/Watch", "watches")
def deletion_beside_watches(store: FullStore) -> None:
    before = revision(store)
    store.fill("doomed/", DOOMED_KEYS)
    with small_grpc.Call(store.leader.address, "/etcdserverpb.Watch/Watch") as stream:
        answers = stream.answers()
        stream.send(*(message((1, prefix(b"others/%d/" % number))) for number in range(9_990)))
        assert len(list(itertools.islice(answers, 9_990))) == 9_990
        stream.send(message((1, prefix(b"doomed/") + message((3, before + 1), (6, 1)))))
        grpc(store, "KV/DeleteRange", prefix(b"doomed/") + message((3, 1)), store.follower)
        store.call("PUT", "/v1/kv/doomed/last", b"the last event")
        assert any(b"the last event" in answer for answer in answers)
    store.call("DELETE", "/v1/kv/doomed/last")


@case(*(f"Lease/Lease{verb}" for verb in ("Grant", "Revoke", "KeepAlive", "TimeToLive", "Leases")))
def lease_with_many_keys(store: FullStore) -> None:
    lease = next(unique)
    grpc(store, "Lease/LeaseGrant", message((1, 3600), (2, lease)))

    def attach(first: int) -> None:
        puts = (message((1, b"leased/%d" % (first + n)), (3, lease)) for n in range(128))
        grpc(store, "KV/Txn", message(*((2, message((2, put))) for put in puts)))
    store.each(attach, range(0, DOOMED_KEYS, 128))
    grpc(store, "Lease/LeaseTimeToLive", message((1, lease), (2, 1)))
    grpc(store, "Lease/LeaseLeases")
    store.call("GET", "/v1/leases")
    with small_grpc.Call(store.follower.address, "/etcdserverpb.Lease/LeaseKeepAlive") as stream:
        stream.send(*[message((1, lease))] * 3_000, is_last=True)
        assert len(list(itertools.islice(stream.answers(), 3_000))) == 3_000
    grpc(store, "Lease/LeaseRevoke", message((1, lease)))


@case("Lock/Lock", "Lock/Unlock",
      *(f"Election/{verb}" for verb in ("Campaign", "Proclaim", "Leader", "Observe", "Resign")))
def lock_and_election_among_many_keys(store: FullStore) -> None:
    """Every key under the name stands in line, and the key that was created first holds the lock."""
    def post(path: str, **fields: Any) -> Any:
        return json.loads(store.call("POST", f"/v3/{path}", fields))
    lease, name, value = next(unique), b64(b"line"), b64(b"v" * MIB)
    post("lease/grant", ID=lease, TTL=3600)
    leader = post("election/campaign", name=name, lease=lease, value=value)["leader"]
    store.fill("line/", DOOMED_KEYS)
    post("election/proclaim", leader=leader, value=value)
    post("election/leader", name=name)
    assert small_grpc.ask(store.leader.address, "/v3electionpb.Election/Observe", message((1, b"line"))) is not None
    key = post("lock/lock", name=name, lease=lease)["key"]
    post("election/resign", leader=leader)
    post("lock/unlock", key=key)
    store.call("DELETE", "/v1/kv/line/?recurse")


SMALL_METHODS = ("Cluster/MemberList", "Maintenance/Status", "Maintenance/Alarm", "Maintenance/Defragment",
                 "Auth/AuthStatus")


@case(*SMALL_METHODS, "Auth/Authenticate", "Health/Check", "Health/Watch", "GET /version", "GET /health",
      "GET /livez")
def methods_without_arguments(store: FullStore) -> None:
    for method in SMALL_METHODS:
        grpc(store, method)
    wrong_password = message((1, b"user"), (2, b"p" * 10_000))
    assert small_grpc.ask(store.leader.address, "/etcdserverpb.Auth/Authenticate", wrong_password) is None
    for method in ("Check", "Watch"):
        assert small_grpc.ask(store.leader.address, f"/grpc.health.v1.Health/{method}") is not None
    for path in ("/version", "/health", "/livez"):
        store.call("GET", path)


@case("Maintenance/Hash", "Maintenance/HashKV", "KV/Compact", "commands", "freeing")
def hash_and_compaction(store: FullStore) -> None:
    store.fill("doomed/", DOOMED_KEYS)
    store.call("DELETE", "/v1/kv/doomed/?recurse")
    grpc(store, "Maintenance/HashKV", message((1, revision(store) - 1)))
    grpc(store, "Maintenance/Hash")
    grpc(store, "KV/Compact", message((1, revision(store))))
