"""What the measuring programs share (docs/internals/measuring.md).

Importing this module puts tools/ and the folders of tests/cluster/ on the path, so the programs import it before
the harness."""
import argparse
import concurrent.futures
import pathlib
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Sequence
from typing import Any

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[2] / folder) for folder in ("tools", "tests/cluster")]
import folders  # noqa: E402
from harness import packets, processes  # noqa: E402
from harness.cluster import Node  # noqa: E402

folders.add_to_path()

# With these flags a busy disk or processor changes no leader.
PATIENT = ("--quiet", "--heartbeat", "1000")
# Kafka's own start script sets these options.
KAFKA_JVM = ["java", "-Xms1G", "-Xmx1G", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
             "-XX:InitiatingHeapOccupancyPercent=35", "-XX:MaxInlineLevel=15"]


class Parser(argparse.ArgumentParser):
    """Refuses programs of the preset `quick`, whose figures would mislead."""

    def parse_known_args(self, args: Any = None, namespace: Any = None) -> Any:
        options, rest = super().parse_known_args(args, namespace)
        node = options.bin / "bellwether-node"
        if not options.allow_quick and node.exists() and b"quick build" in subprocess.check_output([node, "--version"]):
            self.error(f"{node} is a quick build, which is not optimized. "
                       "Measure the programs of `tools/build release`, or add --allow-quick")
        return options, rest


def parser_of(description: str) -> argparse.ArgumentParser:
    parser = Parser(description=description, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default="build/release/bin", help="the folder of the programs")
    parser.add_argument("--allow-quick", action="store_true", help="also measure programs of the preset quick")
    return parser


def process_figure(pid: int, file: str, key: str) -> int:
    """Returns a number from the process's file `status` or `io` (proc(5))."""
    return int(("\n" + pathlib.Path(f"/proc/{pid}/{file}").read_text()).split(f"\n{key}:")[1].split()[0])


def resident_kib(node: Node) -> int:
    return process_figure(node.process.pid, "status", "VmRSS")


def process_cpu_s(pid: int) -> float:
    """Returns the user and system time of all threads, by the clock that clock_getcpuclockid(3) names."""
    return time.clock_gettime(~pid << 3 | 2)


def cpu_s(nodes: Sequence[Node]) -> float:
    return sum(process_cpu_s(node.process.pid) for node in nodes)


def p99(took: list[float]) -> float:
    return statistics.quantiles(took, n=100, method="inclusive")[98]


def tell(what: str, took: list[float]) -> None:
    print(f"{what}: {len(took)} messages, p50 {statistics.median(took):.2f} ms, p99 {p99(took):.2f} ms, "
          f"maximum {max(took):.2f} ms", flush=True)


class Appends:
    """A client that appends one message after the other, `rate` of them in a second."""

    def __init__(self, leader: Node, rate: float, message_bytes: int) -> None:
        self.connection = packets.Connection(leader.address)
        self.pause_s = 1 / rate
        self.message = "x" * message_bytes

    def one(self) -> int:
        return self.connection.request({"type": "append", "message": self.message})["offset"]

    def beside(self, work: Callable[[], object]) -> list[float]:
        """Appends for as long as the work lasts, and returns the milliseconds that each append took."""
        done = threading.Event()

        def append() -> list[float]:
            took, due = [], time.monotonic()
            while len(took) < 2 or not done.is_set():
                asked = time.monotonic()
                self.one()
                took.append(1000 * (time.monotonic() - asked))
                due = max(due + self.pause_s, time.monotonic())
                done.wait(due - time.monotonic())
            return took
        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            appending = thread.submit(append)
            try:
                work()
            finally:
                done.set()
        return appending.result()

    def during(self, seconds: float) -> list[float]:
        return self.beside(lambda: time.sleep(seconds))


def start_flood(node: Node) -> "subprocess.Popen[bytes]":
    """Starts a kcat that writes messages of 10 KB to the topic `flood` as fast as it can."""
    lines = processes.start(["yes", "x" * 10_000], stdout=subprocess.PIPE)
    with lines.stdout:
        return processes.start(["kcat", "-b", node.address, "-Pt", "flood", "-X", "queue.buffering.max.kbytes=65536"],
                               stdin=lines.stdout, stderr=subprocess.DEVNULL)


def start_etcd(directory: pathlib.Path, number: int, client: str, peers: list[str],
               entrance: Sequence[str] = ()) -> "subprocess.Popen[bytes]":
    """Starts the member of etcd whose address is peers[number]. It serves clients at the address `client`."""
    name, clients_url, peers_url = f"etcd{number}", f"http://{client}", f"http://{peers[number]}"
    everybody = ",".join(f"etcd{other}=http://{address}" for other, address in enumerate(peers))
    with open(directory / f"{name}.log", "ab") as log:
        return processes.start([*entrance, "etcd", "--name", name, "--data-dir", directory / name,
                                "--listen-client-urls", clients_url, "--advertise-client-urls", clients_url,
                                "--listen-peer-urls", peers_url, "--initial-advertise-peer-urls", peers_url,
                                "--initial-cluster", everybody, "--logger", "zap", "--log-level", "error"],
                               stdout=log, stderr=log)
