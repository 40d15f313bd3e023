#!/usr/bin/env python3
"""DNS beside Consul, with three servers each: the responses that differ, queries a second with their p99, and the
latency of appends while the leader is flooded with queries. Needs dig, dnsperf and the program consul."""
import contextlib
import json
import pathlib
import re
import statistics
import subprocess
import time
import urllib.request

import rig
import dns_cases
from harness import packets, processes
from harness.cluster import Cluster
from harness.waiting import until

LOADS = ("web.service.consul A", "web.service.consul SRV", "most.service.consul SRV")


class Consul:
    def __init__(self, program: str, folder: pathlib.Path) -> None:
        self.program, self.folder = program, folder
        self.ports: list[dict[str, int]] = []

    def add_server(self) -> None:
        ports = {name: processes.free_port() for name in ("dns", "http", "serf_lan", "server")}
        self.ports.append(ports)
        name = f"node-{len(self.ports)}"
        settings = {"server": True, "bootstrap": len(self.ports) == 1, "node_name": name, "bind_addr": "127.0.0.1",
                    "data_dir": str(self.folder / name), "ports": {**ports, "serf_wan": -1}, "log_level": "err",
                    "retry_join": [self.address("serf_lan")], "disable_update_check": True,
                    "dns_config": {"enable_additional_node_meta_txt": False}}
        (self.folder / f"{name}.json").write_text(json.dumps(settings))
        processes.start([self.program, "agent", "-config-file", self.folder / f"{name}.json"],
                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        url = f"http://{self.address('http')}/v1/catalog/service/consul"
        until(lambda: len(json.load(urllib.request.urlopen(url))) == len(self.ports), f"Consul's {name} has joined")

    def address(self, kind: str) -> str:
        return f"127.0.0.1:{self.ports[0][kind]}"


def dnsperf(address: str, folder: pathlib.Path, question: str, seconds: int) -> list[str]:
    (folder / "queries").write_text(question + "\n")
    host, port = address.split(":")
    return ["dnsperf", "-s", host, "-p", port, "-d", str(folder / "queries"), "-l", str(seconds), "-e"]


def percentiles(seconds: list[float]) -> str:
    cuts = statistics.quantiles(seconds, n=100)
    return f"p50 {1000 * cuts[49]:.2f} ms, p99 {1000 * cuts[98]:.2f} ms, longest {1000 * max(seconds):.1f} ms"


def append_latencies(address: str, seconds: int) -> list[float]:
    latencies = []
    end = time.monotonic() + seconds
    with packets.Connection(address) as connection:
        while (began := time.monotonic()) < end:
            connection.send({"type": "append", "message": "hello"})
            assert connection.receive()["type"] == "appended"
            latencies.append(time.monotonic() - began)
    return latencies


def compare_responses(ours: str, consul: Consul) -> None:
    for address in (ours, consul.address("http")):
        dns_cases.fill(address)
    for question in dns_cases.ROWS:
        here, there = (dns_cases.dig(address, question).summary() for address in (ours, consul.address("dns")))
        print(f"same: {question}" if here == there else f"DIFFERENT: {question}: {here} | Consul: {there}")


def compare_rates(ours: str, consul: Consul, seconds: int) -> None:
    for address in (ours, consul.address("http")):
        dns_cases.register_many(address, "most", 1000)
    for question in LOADS:
        for name, address in (("Bellwether", ours), ("Consul", consul.address("dns"))) * 2:
            with open(consul.folder / "latencies", "w+") as output:
                subprocess.run([*dnsperf(address, consul.folder, question, seconds), "-q", "16", "-v"], stdout=output,
                               check=True)
                output.seek(0)
                latencies = [float(line.split()[-1]) for line in output if line.startswith("> NOERROR")]
            print(f"{question}, {name}: {len(latencies) / seconds:,.0f}/s, {percentiles(latencies)}")


def flood(leader: str, target: str, folder: pathlib.Path, seconds: int) -> None:
    # dnsperf cannot read the 64 KiB that the SRV records have by TCP.
    for transport, question in (("udp", "most.service.consul SRV"), ("tcp", "most.service.consul A")):
        command = [*dnsperf(target, folder, question, seconds), "-m", transport, "-c", "20", "-q", "200"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as load:
            latencies = append_latencies(leader, seconds)
            [rate] = re.findall(r"Queries per second: +(\d+)", load.communicate()[0])
        print(f"appends beside {rate}/s by {transport} at {'the leader' if target == leader else 'another cluster'}:",
              percentiles(latencies))


def main() -> None:
    parser = rig.parser_of(__doc__)
    parser.add_argument("--consul", default="consul", help="the path of the program")
    parser.add_argument("--seconds", type=int, default=3, help="of each load")
    options = parser.parse_args()
    with contextlib.closing(Cluster(options.bin, ["--quiet"])) as cluster, contextlib.ExitStack() as cleanup:
        cleanup.callback(processes.kill_all)
        consul = Consul(options.consul, cluster.directory)
        consul.add_server()
        compare_responses(cluster.add_node().address, consul)
        for _ in range(2):
            cluster.add_node()
            consul.add_server()
        leader = cluster.wait_until_whole(3).address
        compare_rates(leader, consul, options.seconds)
        print("appends alone:", percentiles(append_latencies(leader, options.seconds)))
        # The flood at another cluster shows how much of the delay is only the competition for processors.
        other = cleanup.enter_context(contextlib.closing(Cluster(options.bin))).add_node().address
        dns_cases.register_many(other, "most", 1000)
        for target in (leader, other):
            flood(leader, target, cluster.directory, options.seconds)


if __name__ == "__main__":
    main()
