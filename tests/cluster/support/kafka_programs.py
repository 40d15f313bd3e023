"""Starts kafka_group_program.py and other programs that run on, and keeps what they print."""
import pathlib
import subprocess
import threading
import time
from collections.abc import Sequence

from harness import processes
from harness.cluster import Cluster
from harness.waiting import until

PYTHON = "/usr/bin/python3"
PROGRAM = pathlib.Path(__file__).with_name("kafka_group_program.py")


def has_module(name: str) -> bool:
    trial = [PYTHON, "-c", f"import {name}"]
    return pathlib.Path(PYTHON).exists() and subprocess.run(trial, capture_output=True).returncode == 0


def make_log(cluster: Cluster, name: str, parts: int) -> None:
    answer = cluster.wait_for_leader().ask({"type": "change-log", "action": "make", "log": name, "parts": parts})
    assert answer["type"] == "done", answer


class Program:
    def __init__(self, cluster: Cluster, command: Sequence[object]) -> None:
        self.stderr = cluster.directory / "programs.stderr"
        with open(self.stderr, "ab") as stderr:
            self.process = processes.start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=stderr,
                                           text=True)
        # Each line has the time at which it came.
        self.lines: list[tuple[float, list[str]]] = []
        self.listener = threading.Thread(target=self.listen, daemon=True)
        self.listener.start()

    @classmethod
    def of_kafka(cls, cluster: Cluster, role: str, log: str, name: str) -> "Program":
        return cls(cluster, [PYTHON, PROGRAM, role, ",".join(node.address for node in cluster.nodes), log, name])

    def listen(self) -> None:
        with self.process.stdout as lines:
            for line in lines:
                self.lines.append((time.monotonic(), line.split()))

    def said(self, verb: str) -> list[str]:
        return [word for _, words in self.lines[:] if words[0] == verb for word in words[1:]]

    def parts(self) -> set[int]:
        """Returns the parts that a consumer has now."""
        parts: set[int] = set()
        for _, (verb, *words) in self.lines[:]:
            if verb in ("got", "gave"):
                (parts.update if verb == "got" else parts.difference_update)(map(int, words))
        return parts

    def end(self) -> None:
        self.process.stdin.close()
        until(lambda: not self.listener.is_alive(), "the program has ended")
        assert self.process.wait() == 0, self.stderr.read_text()

    def kill(self) -> None:
        processes.kill(self.process)
        self.process.stdin.close()


def wait_until_shared(consumers: Sequence[Program], parts: int) -> None:
    def are_shared() -> bool:
        shares = [consumer.parts() for consumer in consumers]
        return all(shares) and sorted(part for share in shares for part in share) == list(range(parts))
    until(are_shared, f"{len(consumers)} consumers share {parts} parts")
