"""Each command that keeps running follows the cluster when the only member that it was given is gone."""
import contextlib
import os
import signal
import time
import urllib.request

from case import ClusterTest, programs
from closed import Access
from harness.cluster import Cluster
from harness.waiting import until
from kafka_programs import Program
from port_forward import PortForward

TTL_S = 10
JOB = ("--ttl", f"{TTL_S}s", "--", "sh", "-c", "echo holds job; cat")


class OneAddress(ClusterTest):
    def start(self, address: str, command: str, *words: str) -> Program:
        ctl = self.cluster.program("bellwetherctl")
        program = Program(self.cluster, [ctl, command, "--clusterip", address, *words])
        self.addCleanup(program.kill)
        return program

    def start_holder_and_waiter(self, holder_at: str, waiter_at: str) -> tuple[Program, Program]:
        holder = self.start(holder_at, "lock", "job", *JOB)
        until(lambda: holder.said("holds"), "the first job runs")
        waiter = self.start(waiter_at, "lock", "job", *JOB)
        until(lambda: "waits for" in waiter.stderr.read_text(), "the second job waits")
        return holder, waiter

    def commands_outlast(self, fault: signal.Signals) -> None:
        Access(self.addCleanup).use(self.addCleanup)
        leader, named, _ = self.cluster.start(3)
        proxy, append = self.start(named.address, "proxy", "--port", "0"), self.start(named.address, "append")
        readers = [self.start(named.address, *words) for words in (["watch", "key"], ["tail", "--follow"])]

        def pass_on(word: str) -> None:
            self.cluster.ctl("put", "key", f"sees {word}", at=leader).check_returncode()
            os.write(append.process.stdin.fileno(), f"sees {word}\n".encode())
            until(lambda: all(word in reader.said("sees") for reader in readers), f"watch and tail see {word}")
            url = until(lambda: proxy.lines, "the proxy listens")[0][1][0] + "v1/kv/key?raw"
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=60) as response:
                self.assertEqual(f"sees {word}".encode(), response.read())
        pass_on("before")
        holder, waiter = self.start_holder_and_waiter(named.address, named.address)
        named.signal(fault)
        failed_at = time.monotonic()
        pass_on("after")
        until(lambda: time.monotonic() > failed_at + TTL_S, "the session needs a renewal from another member")
        self.assertEqual([], waiter.said("holds"))
        holder.end()
        until(lambda: waiter.said("holds"), "the second job runs")
        waiter.end()

    def test_is_enough_if_the_member_stops(self) -> None:
        self.commands_outlast(signal.SIGTERM)

    def test_is_enough_if_the_member_hangs(self) -> None:
        self.commands_outlast(signal.SIGSTOP)

    def test_of_a_tunnel_never_leads_to_the_lock_of_another_cluster(self) -> None:
        first, second, third = self.cluster.start(3)
        third.stop()
        stranger = self.enterContext(contextlib.closing(Cluster(programs()))).new_node(third.port)
        tunnel = self.enterContext(PortForward("127.0.0.1", second.address))
        _, waiter = self.start_holder_and_waiter(first.address, tunnel.address)
        first.kill()
        second.kill()
        stranger.start("--makeMasterOnError", "--clusterip", stranger.address, "--join-timeout", "0.1")
        until(stranger.leader_id, "the other cluster serves")
        began = time.monotonic()
        until(lambda: waiter.lines or time.monotonic() > began + 3, "the waiter has made several rounds")
        self.assertEqual(([], None), (waiter.said("holds"), waiter.process.poll()))
