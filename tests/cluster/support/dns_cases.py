"""A catalog, and what dig sees of it for each rule of docs/internals/dns.md."""
import contextlib
import http.client
import json
import re
import struct
import subprocess
from typing import Any, NamedTuple

A, SRV = 1, 33
# The node resolves these names with tests/host_names.
HOST_NAMES = "db.example= api.example= cloud.example=192.0.2.20,2001:db8::20"


def put(address: str, path: str, body: Any = None) -> None:
    with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
        connection.request("PUT", f"/v1/{path}", json.dumps(body))
        response = connection.getresponse()
        assert response.status == 200, response.read()


def register(address: str, name: str, host: str, status: str = "", **fields: Any) -> None:
    check = {"Check": {"TTL": "1h", "Status": status}} if status else {}
    put(address, "agent/service/register",
        {"Name": name, "ID": f"{name}-{host}", "Address": host, "Port": 80, **check, **fields})


def register_many(address: str, name: str, count: int) -> None:
    for number in range(count):
        service = {"Service": name, "ID": f"{name}-{number}", "Address": f"10.1.{number // 256}.{number % 256}",
                   "Port": 80}
        put(address, "catalog/register", {"Node": "rack", "Address": "10.2.0.1", "Service": service})


def fill(address: str) -> None:
    weights = {"Passing": 7, "Warning": 2}
    register(address, "web", "192.0.2.1", "passing", Tags=["v1.2", "Blue"], Weights=weights)
    register(address, "web", "192.0.2.2", "warning", Tags=["udp"], Weights=weights)
    register(address, "web", "192.0.2.3", "critical", Tags=["red"])
    for name, host in (("dual", "192.0.2.4"), ("dual", "2001:db8::1"), ("dual", "db.example"), ("Local", ""),
                       ("named", "db.example"), ("alias", "rds.eu.node.consul"), ("loop", "loop.service.consul"),
                       ("dotted.name", "192.0.2.5"), ("resting", "192.0.2.6")):
        register(address, name, host)
    register(address, "Local", "", ID="second", Port=81)
    put(address, "agent/service/maintenance/resting-192.0.2.6?enable=true")
    for node, host, name, status in (("rds.eu", "192.0.2.7", "db", "passing"), ("down", "192.0.2.8", "db", "critical"),
                                     ("saas", "api.example", "api", "passing")):
        put(address, "catalog/register", {"Node": node, "Address": host, "Service": {"Service": name, "Port": 80},
                                          "Check": {"Name": "up", "Status": status}})
    for name, host in (("hosted", "Cloud.example"), ("hosted", "db.example"), ("mixed", "cloud.example"),
                       ("mixed", "192.0.2.21")):
        register(address, name, host)
    register(address, "tagged", "192.0.2.30", TaggedAddresses={"lan_ipv6": {"Address": "2001:db8::30", "Port": 80}})
    put(address, "catalog/register", {"Node": "both", "Address": "192.0.2.31", "Service": {"Service": "both"},
                                      "TaggedAddresses": {"lan_ipv4": "192.0.2.32", "lan_ipv6": "2001:db8::32"}})
    register_many(address, "many", 100)


class Reply(NamedTuple):
    status: str
    flags: str
    # Each record is a list of its owner, TTL, class, type and data.
    records: list[list[str]]
    size: int

    def summary(self) -> str:
        shown = sorted(kind if kind == "SOA" else f"{kind} {data}" for _, _, _, kind, data in self.records)
        if len(shown) > 6:
            kinds = [line.split()[0] for line in shown]
            shown = [f"{kinds.count(kind)} {kind}" for kind in sorted(set(kinds))]
        return ", ".join([self.status + " tc" * ("tc" in self.flags), *shown])


def dig(address: str, question: str) -> Reply:
    host, port = address.rsplit(":", 1)
    command = ["dig", "-r", f"@{host}", "-p", port, "+tries=1", "+time=30", "+ignore", "+comments", *question.split()]
    text = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False).stdout

    def found(pattern: str) -> str:
        return "".join(re.findall(pattern, text)[:1])
    records = [line.split(None, 4) for line in text.splitlines() if line and not line.startswith(";")]
    return Reply(found(r"status: (\w+)"), found(r";; flags: ([\w ]+)"), records, int(found(r"rcvd: (\d+)") or 0))


def query(name: str, kind: int = A) -> bytes:
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack(">6H", 7, 0, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, kind, 1)


def framed(message: bytes) -> bytes:
    return struct.pack(">H", len(message)) + message


NODATA, NXDOMAIN = "NOERROR, SOA", "NXDOMAIN, SOA"
WEB = "NOERROR, A 192.0.2.1, A 192.0.2.2"
ROWS = {
    **dict.fromkeys(("web.service.consul", "WeB.Service.dc1.Consul", "web.service.dc1.dc.consul",
                     "web.service.consul +noedns", "web.service.consul +ednsopt=65001:00"), WEB),
    "web.service.dc2.consul": "SERVFAIL",
    **dict.fromkeys(("blue.web.service.consul", "v1.2.web.service.consul", "c0000201.addr.dc1.consul"),
                    "NOERROR, A 192.0.2.1"),
    **dict.fromkeys(("web.service.consul SRV", "_web._tcp.service.consul SRV", "_web._tcp.consul SRV",
                     "_web._tcp.dc1.consul SRV"),
                    f"{WEB}, SRV 1 2 80 c0000202.addr.dc1.consul., SRV 1 7 80 c0000201.addr.dc1.consul."),
    "_web._udp.service.consul SRV": "NOERROR, A 192.0.2.2, SRV 1 2 80 c0000202.addr.dc1.consul.",
    **dict.fromkeys(("consul.service.consul", "node-1.node.consul", "local.service.consul"), "NOERROR, A 127.0.0.1"),
    "local.service.consul SRV":
        "NOERROR, A 127.0.0.1, A 127.0.0.1, SRV 1 1 80 node-1.node.dc1.consul., SRV 1 1 81 node-1.node.dc1.consul.",
    "db.service.consul SRV": "NOERROR, A 192.0.2.7, SRV 1 1 80 rds.eu.node.dc1.consul.",
    "down.node.consul": "NOERROR, A 192.0.2.8",
    "dual.service.consul": "NOERROR, A 192.0.2.4",
    "dual.service.consul ANY": "NOERROR, A 192.0.2.4, AAAA 2001:db8::1",
    **dict.fromkeys(("dual.service.consul AAAA", f"20010db8{1:024}.addr.consul AAAA"), "NOERROR, AAAA 2001:db8::1"),
    "named.service.consul": "NOERROR, CNAME db.example.",
    "named.service.consul SRV": "NOERROR, SRV 1 1 80 db.example.",
    "hosted.service.consul": "NOERROR, A 192.0.2.20, CNAME cloud.example.",
    "hosted.service.consul AAAA": "NOERROR, AAAA 2001:db8::20, CNAME cloud.example.",
    "hosted.service.consul SRV":
        "NOERROR, A 192.0.2.20, AAAA 2001:db8::20, SRV 1 1 80 cloud.example., SRV 1 1 80 db.example.",
    "mixed.service.consul": "NOERROR, A 192.0.2.20, A 192.0.2.21",
    "cloud.example": "REFUSED",
    "tagged.service.consul": "NOERROR, A 192.0.2.30",
    "tagged.service.consul AAAA": "NOERROR, AAAA 2001:db8::30",
    **dict.fromkeys(("both.service.consul ANY", "both.node.consul ANY"), "NOERROR, A 192.0.2.32, AAAA 2001:db8::32"),
    "saas.node.consul": "NOERROR, CNAME api.example.",
    "api.service.consul SRV": "NOERROR, SRV 1 1 80 api.example.",
    "alias.service.consul": "NOERROR, A 192.0.2.7, CNAME rds.eu.node.consul.",
    "alias.service.consul SRV": "NOERROR, A 192.0.2.7, SRV 1 1 80 rds.eu.node.consul.",
    "loop.service.consul": "NOERROR, A 127.0.0.1",
    "consul SOA +noauthority +noadditional": "NOERROR, SOA",
    "consul NS": "NOERROR, A 127.0.0.1, NS node-1.node.dc1.consul.",
    "-x 127.0.0.1": "NOERROR, PTR node-1.node.dc1.consul.",
    "-x 192.0.2.3": "NOERROR, PTR web.service.dc1.consul.",
    "-x 2001:db8::1": "NOERROR, PTR dual.service.dc1.consul.",
    **dict.fromkeys(("none.service.consul", "none.node.consul", "none.web.service.consul", "red.web.service.consul",
                     "resting.service.consul", "dotted.name.service.consul", "c000020x.addr.consul", "none.consul"),
                    NXDOMAIN),
    **dict.fromkeys(("web.service.consul AAAA", "node-1.node.consul AAAA", "web.service.consul TXT",
                     "web.service.consul SOA", "web.service.consul NS", "c0000201.addr.consul AAAA", "consul",
                     "service.consul", "dc1.consul", "_tcp.service.consul", "eu.node.consul", "2.web.service.consul"),
                    NODATA),
    **dict.fromkeys(("db.example", "-x 192.0.2.99", "web.service.consul CH A", "consul AXFR", "consul IXFR=1"),
                    "REFUSED"),
    "web.service.consul +opcode=status +notcp": "NOTIMP",
    "web.service.consul +header-only +notcp": "FORMERR",
    "web.service.consul +edns=1 +noednsnegotiation": "BADVERS",
    "many.service.consul +noedns +notcp": "NOERROR tc, 29 A",
    "many.service.consul SRV +bufsize=100 +notcp": "NOERROR tc, 7 A, 7 SRV",
    "many.service.consul SRV +bufsize=1232 +notcp": "NOERROR tc, 19 A, 19 SRV",
    "many.service.consul SRV +bufsize=4096 +notcp": "NOERROR tc, 67 A, 67 SRV",
    "many.service.consul SRV +bufsize=8192": "NOERROR, 100 A, 100 SRV",
}
