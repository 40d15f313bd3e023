"""bellwetherctl wait (docs/commands.md)."""
import subprocess

from case import ClusterTest
from closed import Access
from harness import processes


class WaitCommand(ClusterTest):
    def wait(self, addresses: str, seconds: int = 60) -> "subprocess.Popen[str]":
        command = [self.cluster.program("bellwetherctl"), "wait", "--clusterip", addresses, "--timeout", str(seconds)]
        child: subprocess.Popen[str] = processes.start(command, env={}, text=True, stdout=subprocess.PIPE,
                                                       stderr=subprocess.PIPE)
        self.addCleanup(processes.kill, child)
        return child

    def test_returns_when_each_node_is_ready_and_needs_no_token(self) -> None:
        Access(self.addCleanup).use(self.addCleanup)
        first, second = self.cluster.add_node(), self.cluster.new_node()
        waiting = self.wait(f"{first.address},{second.address}")
        assert waiting.stdout
        self.assertEqual(f"{first.address} is ready\n", waiting.stdout.readline())
        second.start("--clusterip", first.address)
        self.assertEqual(f"{second.address} is ready\n", waiting.communicate(timeout=90)[0])
        self.assertEqual(0, waiting.returncode)

    def test_says_why_a_node_is_not_ready(self) -> None:
        first, second = self.cluster.start(2)
        first.kill()
        second.kill()
        second.start()
        for node, reason in ((first, "refused"), (second, "reports no-leader")):
            waiting = self.wait(node.address, 4)
            self.assertRegex(waiting.communicate(timeout=60)[1], f"gave up after .*{node.address}.*{reason}")
            self.assertEqual(1, waiting.returncode)
