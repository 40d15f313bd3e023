"""One leader among a program's own processes, by a lock of the store, whoever dies or sleeps."""
import json
import signal
import subprocess
import sys

from case import ClusterTest
from folders import SUPPORT
from harness.curl import curl
from harness.waiting import until

LOGGER = SUPPORT / "logger.py"
TTL_S = 4


class LockedCommands(ClusterTest):
    def start(self, script):
        command = [self.cluster.program("bellwetherctl"), "lock", "jobs/a b", "--ttl", f"{TTL_S}s",
                   "--clusterip", self.cluster.nodes[0].address, "--", "sh", "-c", script]
        running = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(running.communicate)
        self.addCleanup(running.kill)
        return running

    def test_run_one_at_a_time_and_end_with_the_lock(self):
        node = self.cluster.add_node("--session-ttl-min", "1s")
        done = self.cluster.directory / "done"
        first = self.start(f"echo begins; until [ -e {done} ]; do sleep 0.1; done; echo ends; exit 3")
        self.assertEqual("begins\n", first.stdout.readline())
        second = self.start("trap 'exit 7' USR1; echo $BELLWETHER_LOCK; while :; do sleep 0.1; done")
        self.assertIn("waits for jobs/a b", second.stderr.readline())
        self.assertIsNone(first.poll(), "the first one still runs")
        done.touch()
        self.assertEqual(("ends\n", 3), (first.stdout.readline(), first.wait(30)))
        self.assertEqual("jobs/a%20b\n", second.stdout.readline())
        second.send_signal(signal.SIGUSR1)
        self.assertEqual(7, second.wait(30))
        third = self.start("echo begins; exec sleep 60")
        self.assertEqual("begins\n", third.stdout.readline())
        node.kill()  # nobody can renew the session any more
        self.assertEqual(75, third.wait(30))
        self.assertIn("is lost", third.stderr.read())

    def test_of_cron_run_on_one_of_three_machines(self):
        address = self.cluster.add_node().address
        ran = self.cluster.directory / "ran"
        command = [self.cluster.program("bellwetherctl"), "lock", "jobs/nightly", "--every", "1h",
                   "--clusterip", address, "--", "sh", "-c", f"echo ran >> {ran}; exit $0"]

        def at_three(status):
            running = [subprocess.Popen([*command, str(status)], stderr=subprocess.PIPE) for _ in range(3)]
            said = [one.communicate(timeout=60)[1] for one in running]
            self.assertEqual([b""] * 3, said, "cron would send a mail")
            return [one.returncode for one in running]
        self.assertEqual([3, 3, 3], at_three(3), "a command that fails is tried by the others")
        ran.write_text("")
        self.assertEqual([0, 0, 0], at_three(0))
        self.assertEqual("ran\n", ran.read_text())
        self.assertEqual(0, self.cluster.ctl("delete", "jobs/nightly/last-success").returncode)
        at_three(0)
        self.assertEqual("ran\n" * 2, ran.read_text())


class Locks(ClusterTest):
    def setUp(self):
        super().setUp()
        for _ in range(3):
            self.cluster.add_node("--session-ttl-min", "1s")
        self.cluster.wait_until_whole(3)

    def start_logger(self):
        ports = [str(node.port) for node in self.cluster.nodes]
        logger = subprocess.Popen([sys.executable, LOGGER, *ports, str(TTL_S)], stdout=subprocess.DEVNULL)
        self.addCleanup(logger.wait)
        self.addCleanup(logger.kill)
        return logger

    def sessions_in_log(self):
        """The session that wrote, each time that it was another one than before; and all messages."""
        node = next(node for node in self.cluster.nodes if node.is_running())
        # A node that has just started responds with 503 until it has joined again.
        reply = until(lambda: (read := curl(node, "/v1/messages")).status == 200 and read, f"{node.name} serves reads")
        lines = reply.body.decode().splitlines()
        messages = [json.loads(line)["message"].split() for line in lines]
        turns = [session for at, (session, _) in enumerate(messages) if at == 0 or messages[at - 1][0] != session]
        return turns, messages

    def wait_for_another(self, turns):
        until(lambda: len(self.sessions_in_log()[0]) > len(turns), "another logger leads")
        return self.sessions_in_log()[0]

    def test_pass_on_when_holders_die_or_sleep_and_never_to_two(self):
        first = self.start_logger()
        turns = self.wait_for_another([])
        second = self.start_logger()
        # A leader of the cluster that dies takes the lock from nobody.
        leader = self.cluster.wait_for_leader()
        leader.kill()
        count = len(self.sessions_in_log()[1])
        until(lambda: len(self.sessions_in_log()[1]) > count + 50, "the logger goes on")
        self.assertEqual(turns, self.sessions_in_log()[0])
        leader.start()
        # A holder that sleeps is replaced, and writes nothing more when it wakes up.
        first.send_signal(signal.SIGSTOP)
        turns = self.wait_for_another(turns)
        first.send_signal(signal.SIGCONT)
        count = len(self.sessions_in_log()[1])
        until(lambda: len(self.sessions_in_log()[1]) > count + 50, "the second logger goes on")
        # One that dies is replaced, too.
        second.kill()
        turns = self.wait_for_another(turns)
        turns, messages = self.sessions_in_log()
        self.assertEqual(len(set(turns)), len(turns), "a session wrote after another one had taken over")
        for session in set(turns):
            numbers = [int(number) for owner, number in messages if owner == session]
            self.assertEqual(sorted(set(numbers)), numbers)
