"""What a service manager and a log rotation see of a node: systemd's Type=notify, SIGHUP."""
import signal
import socket

from case import ClusterTest
from harness.cluster import SIGTERM
from harness.waiting import until


class ServiceManager(ClusterTest):
    def setUp(self):
        super().setUp()
        self.told = []
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(self.socket.close)
        self.socket.setblocking(False)

    def listen(self, path):
        self.socket.bind(path)
        return path.replace("\0", "@", 1)

    def hear(self, line):
        def heard():
            try:
                while True:
                    self.told += self.socket.recv(4096).decode().splitlines()
            except BlockingIOError:
                return any(each.startswith(line) for each in self.told)
        until(heard, f"the manager hears {line}; so far: {self.told}")

    def test_hears_that_a_node_is_ready_lives_leads_and_stops(self):
        node = self.cluster.new_node()
        node.environment["NOTIFY_SOCKET"] = self.listen(str(self.cluster.directory / "notify"))
        node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1")
        self.hear("READY=1")
        self.hear("STATUS=member 1 of 1, leads")
        before = self.told.count("WATCHDOG=1")
        until(lambda: self.hear("READY=1") or self.told.count("WATCHDOG=1") > before, "it is told again that it lives")
        node.signal(signal.SIGHUP)  # there is nothing to open anew, and no reason to die
        node.signal(SIGTERM)
        self.hear("STOPPING=1")
        self.assertEqual(0, node.wait_for_exit())
        self.assertEqual(1, self.told.count("READY=1"))

    def test_hears_ready_without_a_majority_and_why_nobody_leads(self):
        first, second = self.cluster.start(2)
        self.append(self.cluster.wait_until_whole(2), "commits the promotion")
        for node in (first, second):
            node.kill()
        first.environment["NOTIFY_SOCKET"] = self.listen(f"\0bellwether-{first.port}")  # an abstract name
        first.start()
        self.hear("READY=1")
        self.hear("STATUS=member 1 of 2, there is no leader: no majority")

    def test_a_log_file_is_opened_anew_after_a_rotation(self):
        node = self.cluster.new_node()
        log, moved = node.directory / "node.log", node.directory / "node.log.1"
        node.start("--makeMasterOnError", "--clusterip", node.address, "--join-timeout", "1", "--log-file", str(log))
        until(lambda: log.exists() and "this node leads now" in log.read_text(), "it says in the file that it leads")
        self.assertEqual("", node.said())
        log.rename(moved)
        before = moved.read_text()
        node.signal(signal.SIGHUP)
        until(lambda: log.exists() and "the log file was reopened" in log.read_text(), "there is a new file")
        node.stop()
        self.assertEqual(before, moved.read_text())
        self.assertIn("stopped", log.read_text())

    def test_a_log_file_that_cannot_be_opened_is_a_clear_line(self):
        node = self.cluster.new_node()
        node.start("--makeMasterOnError", "--log-file", "/nowhere/node.log")
        self.assertEqual(1, node.wait_for_exit())
        self.assertEqual("bellwether-node: --log-file /nowhere/node.log cannot be opened: No such file or directory\n", node.said())
