"""The calls of agents at their limits, for calm_cluster.py (docs/internals/agent.md, AG9 and AG13)."""
import json
from typing import Any

import dns_cases
from calm_cases import BODY_BYTES, GZIP, KIB, SCALE, WATCHES, case
from full_store import FullStore

HOSTS = HOST_SERVICES = int(1_000 * SCALE)


def host_with(services: list[dict[str, Any]]) -> dict[str, Any]:
    return {"Address": "192.0.2.9", "Services": services}


def instance(name: str, number: int, status: str = "passing", output: str = "", **fields: Any) -> dict[str, Any]:
    check = {"CheckID": f"{name}-{number}", "Name": "alive", "Type": "ttl", "Status": status, "Output": output}
    return {"Service": name, "ID": f"{name}-{number}", "Port": 1 + number, "Checks": [check], **fields}


@case("PUT /v1/hosts/", "DELETE /v1/hosts/", "POST /v1/dns")
def largest_host(store: FullStore) -> None:
    """Half of each body is definitions, and the other half outputs. The second body changes nothing."""
    tags = [f"{number:036}" for number in range(100)]
    for status in ("critical", "critical", "passing"):
        host = host_with([instance("hosted", n, status, "o" * (4 * KIB), Tags=tags) for n in range(HOST_SERVICES)])
        store.call("PUT", "/v1/hosts/large", json.dumps(host, separators=(",", ":")).encode().ljust(BODY_BYTES - 4),
                   at=store.follower)
    store.call("PUT", "/v1/hosts/large")
    for transport in ("udp", "tcp"):
        store.call("POST", f"/v1/dns?transport={transport}", dns_cases.query("hosted.service.consul", dns_cases.SRV))
    store.call("POST", "/v1/dns", bytes(2 * KIB))
    store.call("DELETE", "/v1/hosts/large")


@case("GET /v1/hosts", "watches")
def failing_host_beside_waiting_queries(store: FullStore) -> None:
    """A change of one host makes every query look at its service's nodes, and wakes those for the host's service."""
    def announce(number: int, **fields: Any) -> None:
        services = [instance(f"fleet-{number % 10}", number)]
        store.call("PUT", f"/v1/hosts/host-{number}", host_with(services) | fields)
    store.each(announce, range(HOSTS))
    store.call("GET", "/v1/hosts?pretty", headers=GZIP)
    with store.waiting([f"/v1/health/service/fleet-{number % 10}?passing" for number in range(WATCHES)]) as clients:
        # On a slow machine the host's TTL has expired by now, and only a host that passes can fail.
        announce(0)
        announce(0, Checks=[{"CheckID": "disk", "Name": "disk", "Status": "critical"}])
        for client in clients[::10]:
            assert client.recv(4096).startswith(b"HTTP/1.1 200")
    store.call("GET", "/v1/problems")
    store.each(lambda number: store.call("DELETE", f"/v1/hosts/host-{number}"), range(HOSTS))
