"""What the tests of all deployments share: a network, machines, and a producer that writes through every event."""
import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import time
import unittest
from collections.abc import Iterator, Sequence

import containers
from case import programs
from harness import network, packets, processes
from vm import machine
from vm.machine import TIMEOUT_S, Machine, eventually


def numbered(prefix: str, count: int) -> list[str]:
    return [f"{prefix} {number + 1}" for number in range(count)]


def status_of(address: str) -> dict:
    return packets.ask(address, {"type": "status"})


def messages_at(address: str, prefix: str) -> list[str]:
    return [text for text in map(bytes.decode, packets.tail(address)) if text.startswith(prefix)]


class DeploymentTest(unittest.TestCase):
    # With a faster producer, three nodes on one machine leave no time for starting containers.
    interval_s = 1.0

    def addresses(self) -> list[str]:
        """Returns where the test reaches the nodes now, beginning with the first node."""
        raise NotImplementedError

    def setUp(self) -> None:
        if reason := machine.why_not():
            self.skipTest(reason)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bellwether-vm-")))
        self.addCleanup(processes.kill_all)
        self.files, self.producer_log = self.folder / "files", self.folder / "producer.log"
        self.files.mkdir()
        self.producer_log.touch()
        self.machines: list[Machine] = []
        # run.py prints cluster.describe() when a test fails.
        self.cluster = self

    def describe(self) -> str:
        return "\n".join([*map(Machine.describe, self.machines), "--- producer", self.producer_log.read_text()[-2000:]])

    def create_machines(self, count: int, memory_mb: int) -> list[Machine]:
        """Moves the test to a network without a route out, so all downloads have to come first."""
        system = machine.cached_system()
        self.enterContext(containers.returning_to_this_network())
        network.Network()
        # Otherwise the bridge takes the lowest address among its ports.
        containers.output_of("ip", "link", "set", "switch", "address", "02:00:00:00:00:fe")
        self.machines = [Machine(system, self.files, number + 1, memory_mb) for number in range(count)]
        return self.machines

    def wait_until_whole(self) -> dict[str, dict]:
        """Returns each node's status by its address, once there are three voters, a leader and no other member."""
        def whole() -> dict[str, dict] | None:
            statuses = {address: status_of(address) for address in self.addresses()}
            votes = [bool(member["reachable"] and member["vote"])
                     for status in statuses.values() for member in status.get("members", ())]
            leaders = sum(status.get("role") == "leader" for status in statuses.values())
            return statuses if votes == [True] * 9 and leaders == 1 else None
        return eventually(whole, "three voters reach each other")

    def leader(self) -> int:
        """Returns the leader's index in addresses()."""
        return [status["role"] for status in self.wait_until_whole().values()].index("leader")

    def start_producer(self, *flags: object, entrance: Sequence[object] = ()) -> None:
        """The producer runs outside of the machines, so that its count of acknowledgements survives them."""
        self.wait_until_whole()
        with open(self.producer_log, "w") as log:
            self.producer = processes.start(
                [*entrance, programs() / "bellwether-producer", "--message", "outside", "--interval", self.interval_s,
                 "--json", "--reach-timeout", int(TIMEOUT_S), *flags],
                env={"PATH": os.defpath}, stdout=subprocess.PIPE, stderr=log, text=True)
        self.wait_for_writes("outside")

    def wait_for_writes(self, prefix: str, address: str = "") -> list[str]:
        """Returns the messages with that prefix, once five more are committed."""
        def more_than(count: int) -> list[str] | None:
            self.assertIsNone(self.producer.poll(), "the producer has exited")
            messages = messages_at(address or self.addresses()[0], prefix)
            return messages if len(messages) > count else None
        before = len(eventually(lambda: more_than(0), f"a message begins with '{prefix}'"))
        return eventually(lambda: more_than(before + 4), f"more messages begin with '{prefix}'")

    @contextlib.contextmanager
    def surviving(self, event: str, replaces_first_node: bool = False) -> Iterator[None]:
        """After the event, the same cluster has the same members, and the producer's messages without a gap."""
        before, started = self.wait_until_whole().values(), time.monotonic()
        yield
        after = self.wait_until_whole().values()
        self.assertEqual([status["cluster"] for status in before], [status["cluster"] for status in after], event)
        self.assertEqual([replaces_first_node, False, False],
                         [old["id"] != new["id"] for old, new in zip(before, after)], event)
        messages = self.wait_for_writes("outside")
        self.assertEqual(numbered("outside", len(messages)), messages, event)
        print(f"{event}: {time.monotonic() - started:.0f} s, {len(messages)} messages so far", flush=True)

    def stop_producer(self) -> list[str]:
        """Returns the producer's messages, and requires that each node has each of them once and in order."""
        self.producer.terminate()
        summary = json.loads(self.producer.communicate(timeout=TIMEOUT_S)[0].splitlines()[-1])
        self.assertEqual((0, summary["sent"]), (self.producer.returncode, summary["acknowledged"]))
        expected = numbered("outside", summary["acknowledged"])
        self.assertEqual(expected, self.stored("outside"))
        print(f"{len(expected)} messages acknowledged, and stored once on each node", flush=True)
        return expected

    def stored(self, prefix: str) -> list[str]:
        """Returns the messages of a writer that has stopped. All nodes must have the same ones."""
        first, *others = [eventually(lambda: messages_at(address, prefix), f"{address} serves its messages")
                          for address in self.addresses()]
        self.assertEqual([first, first], others)
        return first
