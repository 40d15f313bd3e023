#!/usr/bin/env python3
"""What the schema registry costs, as ratios within one run. The cases of each ratio take turns, round after round.

reads     the rate of reads by id, against stale reads of a key with the same text
puts      the 99th percentile of a put on three nodes, while one client registers schemas at the limits or has hostile
          values decoded, against that on the idle cluster. A process that only keeps one core busy is the control.
subjects  the time of a registration with ten times as many subjects
deploy    the time until 200 clients have registered the same next version of a transitive subject, against one client
types     the time to decode values of 60 types that share an import, against as many values of one type"""
import argparse
import base64
import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import multiprocessing
import random
import socket
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import rig
from harness.cluster import Cluster, Node
from hostile_values import hostile_values
from registry_calls import Registry, framed, record, schema_request

TEXT_BYTES_MAX = 1 << 20
# Each registration replaces this by a number, which makes the schema a new one.
MARK = "xxxxxxxx"
CONNECTIONS, WINDOW = 4, 32


def typical_schema(name: str) -> dict[str, Any]:
    optional = {"type": ["null", "string"], "default": None}
    return record(name, *({"name": f"field{number}", **optional} for number in range(15)))


def wide_schema(doc: str) -> dict[str, Any]:
    optional = {"type": ["null", "string"], "default": None}
    return record("Wide", *({"name": f"field{number}", **optional} for number in range(150)), doc=doc)


@contextlib.contextmanager
def started(options: argparse.Namespace, size: int) -> Iterator[Node]:
    """Yields the leader of a new cluster."""
    with contextlib.closing(Cluster(options.bin, [*rig.PATIENT, "--store-bytes", str(2 << 30)])) as cluster:
        cluster.start(size)
        cluster.wait_until_whole(size)
        yield cluster.wait_until_serving()


def tell_ratio(what: str, measured: list[float], base: list[float], unit: str) -> None:
    ratios = [one / other for one, other in zip(measured, base)]
    print(f"{what}: {statistics.median(measured):,.2f} against {statistics.median(base):,.2f} {unit}; "
          f"ratio {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})", flush=True)


def read_rate(node: Node, path: str, seconds: float) -> float:
    """The requests are pipelined, since Python would otherwise be slower than the node."""
    request = f"GET {path} HTTP/1.1\r\nHost: x\r\n\r\n".encode()
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(socket.create_connection(("127.0.0.1", node.port))) for _ in range(CONNECTIONS)]
        clients[0].sendall(request)
        # All responses have the length of the first one, which arrives in one piece on loopback.
        window_bytes = WINDOW * len(clients[0].recv(1 << 16))
        count, began = 0, time.monotonic()
        for client in clients:
            client.sendall(request * WINDOW)
        for client in itertools.cycle(clients):
            if client.recv(window_bytes, socket.MSG_WAITALL).count(b"HTTP/1.1 200 ") != WINDOW:
                raise AssertionError(f"a read of {path} has failed")
            count += WINDOW
            if time.monotonic() - began > seconds:
                break
            client.sendall(request * WINDOW)
        return count / (time.monotonic() - began)


def measure_reads(options: argparse.Namespace) -> None:
    with started(options, 1) as node:
        registry = Registry.at(node)
        by_id = f"/schemas/ids/{registry.register('orders-value', typical_schema('Order'))}"
        registry.call("PUT", "/v1/kv/order", registry.get(by_id)["schema"].encode())
        rates = [[read_rate(node, path, options.seconds / 2) / 1000 for path in (by_id, "/v1/kv/order?stale")]
                 for _ in range(options.rounds)]
    tell_ratio("reads by id and stale reads of a key", *map(list, zip(*rates)), "thousand a second")


def largest(make: Callable[[int], str]) -> str:
    """Returns the text with the most fields that is within the limit."""
    low, high = 1, 1 << 16
    while high - low > 1:
        middle = (low + high) // 2
        low, high = (middle, high) if len(make(middle)) <= TEXT_BYTES_MAX else (low, middle)
    return make(low)


def schemas_at_the_limits() -> dict[str, str]:
    """Each has 1 MiB of small fields, and is compatible with its copies, so that every comparison runs to the end."""
    def avro(count: int) -> str:
        fields = [{"name": f"f{number}", "type": "int"} for number in range(count)]
        return json.dumps(record("Large", *fields, doc=MARK), separators=(",", ":"))

    def json_schema(count: int) -> str:
        properties = {f"f{number}": {"type": "integer"} for number in range(count)}
        return json.dumps({"title": MARK, "type": "object", "properties": properties}, separators=(",", ":"))

    def protobuf(count: int) -> str:
        fields = "".join(f"int32 f{number}={number};" for number in range(1, count // 1000 + 2))
        messages = "".join(f"message M{number}{{{fields}}}" for number in range(1999))
        return f'syntax="proto3";option java_package="p{MARK}";{messages}'
    return {"AVRO": largest(avro), "PROTOBUF": largest(protobuf), "JSON": largest(json_schema)}


def post_for(seconds: float, address: str, path: str, bodies: list[bytes]) -> int:
    """Sends the bodies in turn, and returns the number of requests."""
    registry, end = Registry(f"http://{address}"), time.monotonic() + seconds
    for count, body in enumerate(itertools.cycle(bodies), 1):
        response = registry.send("POST", path, body.replace(MARK.encode(), b"%08d" % count, 1))
        if response.status != 200:
            raise AssertionError(f"{path} got {response.status}: {response.body[:300]!r}")
        if time.monotonic() > end:
            break
    return count


def spin_for(seconds: float) -> None:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        pass


class Puts(rig.Appends):
    def __init__(self, leader: Node, rate: float) -> None:
        super().__init__(leader, rate, 100)
        self.http = http.client.HTTPConnection(leader.address)
        self.numbers = itertools.count()

    def one(self) -> int:
        # A put of the same value would change nothing.
        number = next(self.numbers)
        self.http.request("PUT", "/v1/kv/probe", f"{number}{self.message}".encode())
        if self.http.getresponse().read().strip() != b"true":
            raise AssertionError("a put has failed")
        return number


def measure_puts(options: argparse.Namespace) -> None:
    # The load has a process of its own, so that the puts never wait for Python's lock.
    spawning = multiprocessing.get_context("spawn")
    with started(options, 3) as leader, concurrent.futures.ProcessPoolExecutor(1, spawning) as process:
        registry, puts = Registry.at(leader), Puts(leader, options.rate)
        loads = {f"registrations of {kind}": ("/subjects/large-value/versions", [schema_request(text, kind)])
                 for kind, text in schemas_at_the_limits().items()}
        loads["hostile decodes"] = ("/v1/decode", [{"values": [base64.b64encode(value).decode()] * 3}
                                                   for value in hostile_values(registry).values()])
        process.submit(int).result()
        p99s, requests = collections.defaultdict(list), collections.Counter()
        for _ in range(options.rounds):
            p99s["idle"].append(rig.p99(puts.during(options.seconds)))
            p99s["control"].append(rig.p99(puts.beside(process.submit(spin_for, options.seconds).result)))
            for name, (path, bodies) in loads.items():
                load = process.submit(post_for, options.seconds, leader.address, path,
                                      [json.dumps(body).encode() for body in bodies])
                p99s[name].append(rig.p99(puts.beside(load.result)))
                requests[name] += load.result()
                if "large-value" in registry.get("/subjects"):
                    registry.call("DELETE", "/subjects/large-value")
                    registry.call("DELETE", "/subjects/large-value?permanent=true")
    tell_ratio("p99 of a put beside a busy core", p99s["control"], p99s["idle"], "ms")
    for name, count in requests.items():
        tell_ratio(f"p99 of a put beside {count} {name}", p99s[name], p99s["idle"], "ms")


def register_ms(registry: Registry, name: str) -> float:
    began = time.monotonic()
    registry.register(f"{name}-value", typical_schema(name))
    return 1000 * (time.monotonic() - began)


def measure_subjects(options: argparse.Namespace) -> None:
    with started(options, 1) as few, started(options, 1) as many, concurrent.futures.ThreadPoolExecutor(4) as clients:
        registries = Registry.at(many), Registry.at(few)
        for registry, count in zip(registries, (10 * options.subjects, options.subjects)):
            list(clients.map(register_ms, itertools.repeat(registry), (f"Old{number}" for number in range(count))))
        medians = []
        for turn in range(options.rounds):
            took = [[register_ms(registry, f"New{turn}_{number}") for registry in registries] for number in range(20)]
            medians.append([statistics.median(column) for column in zip(*took)])
    tell_ratio(f"a registration with {10 * options.subjects:,} and with {options.subjects:,} subjects",
               *map(list, zip(*medians)), "ms")


def deploy_ms(registry: Registry, mark: str, clients: int) -> float:
    request = json.dumps(schema_request(wide_schema(mark))).encode()
    start = threading.Barrier(clients + 1)

    def register() -> int:
        start.wait()
        return int(registry.call("POST", "/subjects/wide-value/versions", request)["id"])
    with concurrent.futures.ThreadPoolExecutor(clients) as threads:
        results = [threads.submit(register) for _ in range(clients)]
        start.wait()
        began = time.monotonic()
        if len({result.result() for result in results}) != 1:
            raise AssertionError("the clients have got different ids")
        return 1000 * (time.monotonic() - began)


def measure_deploy(options: argparse.Namespace) -> None:
    with started(options, 3) as leader:
        registry = Registry.at(leader)
        for version in range(200):
            registry.register("wide-value", wide_schema(str(version)))
        registry.call("PUT", "/config/wide-value", {"compatibility": "FULL_TRANSITIVE"})
        took = [[deploy_ms(registry, f"{turn} by {clients}", clients) for clients in (200, 1)]
                for turn in range(options.rounds)]
    tell_ratio("the next of 200 versions by 200 clients and by one", *map(list, zip(*took)), "ms")


def register_types(registry: Registry, kind: str, shared_fields: int) -> list[bytes]:
    """Returns a value of each of 60 types. Each imports one schema, in which a field takes about 50 bytes."""
    parts = [[f"field_{part}_{number}_with_a_name_of_ordinary_length" for number in range(20)]
             for part in range(shared_fields // 20)]
    if kind == "AVRO":
        shared: Any = record("Shared", *({"name": name, "type": "string"} for part in parts for name in part))
        types: list[Any] = [record(f"Event{number}", {"name": "id", "type": "string"},
                                   {"name": "shared", "type": ["null", "Shared"]}) for number in range(60)]
        payload = b"\x0ahello\0"
    else:
        shared = 'syntax = "proto3"; message Shared {}' + "".join(
            f"message Part{at} {{{''.join(f'string {name} = {tag};' for tag, name in enumerate(part, 1))}}}"
            for at, part in enumerate(parts))
        types = [f'syntax = "proto3"; import "Shared"; message Event{number} {{ string id = 1; Shared shared = 2; }}'
                 for number in range(60)]
        payload = b"\0\x0a\x05hello"
    subject = f"{kind}{shared_fields}"
    registry.register(subject, shared, kind)
    return [framed(registry.register(f"{subject}-{number}", text, kind, [("Shared", subject, 1)]), payload)
            for number, text in enumerate(types)]


def decode_ms(registry: Registry, values: list[bytes]) -> float:
    began = time.monotonic()
    if any("error" in result for result in registry.decode(values)):
        raise AssertionError("a value was not decoded")
    return 1000 * (time.monotonic() - began)


def measure_types(options: argparse.Namespace) -> None:
    with started(options, 1) as node:
        registry = Registry.at(node)
        for kind, shared_fields in itertools.product(("AVRO", "PROTOBUF"), (240, 2000)):
            values = register_types(registry, kind, shared_fields)
            mixed = random.Random(1).choices(values, k=10_000)
            took = [[decode_ms(registry, some) for some in (mixed, values[:1] * len(mixed))]
                    for _ in range(options.rounds)]
            tell_ratio(f"10,000 values of 60 types and of one in {kind}, which import {shared_fields:,} fields",
                       *map(list, zip(*took)), "ms")


def main() -> None:
    parts = {"reads": measure_reads, "puts": measure_puts, "subjects": measure_subjects, "deploy": measure_deploy,
             "types": measure_types}
    parser = rig.parser_of(__doc__)
    parser.add_argument("--only", choices=parts, help="one of the measurements")
    parser.add_argument("--rounds", type=int, default=5, help="of each measurement; the median is printed")
    parser.add_argument("--seconds", type=float, default=3, help="of each load in a round")
    parser.add_argument("--rate", type=float, default=200, help="puts in a second")
    parser.add_argument("--subjects", type=int, default=1000, help="of the smaller registry")
    options = parser.parse_args()
    for name in [options.only] if options.only else parts:
        parts[name](options)


if __name__ == "__main__":
    main()
