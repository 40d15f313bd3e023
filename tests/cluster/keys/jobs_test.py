"""Commands under a lock: nothing of them runs beside the next holder's, and the cluster remembers what ran."""
import http.server
import json
import os
import signal
import subprocess
import threading

from case import SharedClusterTest
from harness.waiting import until

# A command whose child goes on when the command is ended, and writes a line ten times a second.
LEAVES_A_CHILD = r'sh -c "echo \$\$ > $0.child; while :; do echo $1 >> $0; sleep 0.1; done" $0 $1; :'


def children_of(process_id: int) -> list[int]:
    """Of its first thread, which has them all."""
    with open(f"/proc/{process_id}/task/{process_id}/children", encoding="ascii") as file:
        return [int(word) for word in file.read().split()]


class JobsTest(SharedClusterTest):
    node_flags = ("--session-ttl-min", "1s")
    ttl = "4s"

    def setUp(self) -> None:
        super().setUp()
        self.key = f"jobs/{self._testMethodName}"
        self.written = self.cluster.directory / self._testMethodName

    def lock(self, *command: str, flags: tuple[str, ...] = (), key: str = "") -> subprocess.Popen[str]:
        members = [word for node in (*self.followers, self.leader) for word in ("--clusterip", node.address)]
        line = [self.cluster.program("bellwetherctl"), "lock", key or self.key, "--ttl", self.ttl, *flags, *members,
                "--", *command]
        running = subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                   text=True)
        self.addCleanup(running.communicate)
        self.addCleanup(running.kill)
        return running

    def run_locked(self, *command: str, flags: tuple[str, ...] = ()) -> tuple[int, str]:
        running = self.lock(*command, flags=flags)
        said = running.communicate(timeout=60)[1]
        return running.returncode, said


class Jobs(JobsTest):
    size = 1

    def start_a_writer(self, name: str = "first") -> subprocess.Popen[str]:
        running = self.lock("sh", "-c", LEAVES_A_CHILD, str(self.written), name)
        until(lambda: self.written.exists() and f"{name}\n" in self.written.read_text(), "the command writes")
        return running

    def wait_for_the_child(self) -> None:
        """Until it has ended, long before anybody else could have the lock."""
        child = int(self.written.with_suffix(".child").read_text())
        until(lambda: not os.path.exists(f"/proc/{child}"), "the command's child has ended", seconds=15)

    def assert_only_the_next_one_writes(self) -> None:
        """Once the next holder has begun, no line of the first one comes any more."""
        following = self.start_a_writer("second")
        until(lambda: self.written.read_text().count("second") > 10, "the next one writes")
        lines = self.written.read_text().split()
        self.assertNotIn("first", lines[lines.index("second"):])
        following.terminate()
        following.wait(30)

    def ctl(self, *arguments: str) -> str:
        done = self.cluster.ctl(*arguments)
        self.assertEqual((0, b""), (done.returncode, done.stderr))
        return str(done.stdout.decode())

    def test_that_are_told_to_end_leave_nothing(self) -> None:
        first = self.start_a_writer()
        first.terminate()
        self.assertEqual(128 + signal.SIGTERM, first.wait(30))
        self.assert_only_the_next_one_writes()

    def test_whose_bellwetherctl_is_killed_leave_nothing(self) -> None:
        first = self.start_a_writer()
        first.kill()
        self.assertIn("was killed", first.communicate()[1])
        self.wait_for_the_child()

    def test_whose_guard_is_killed_leave_nothing(self) -> None:
        first = self.start_a_writer()
        os.kill(children_of(first.pid)[0], signal.SIGKILL)
        self.assertEqual(75, first.wait(30))
        self.assert_only_the_next_one_writes()

    def test_whose_bellwetherctl_is_stopped_end_in_time(self) -> None:
        first = self.start_a_writer()
        first.send_signal(signal.SIGSTOP)
        self.wait_for_the_child()
        first.send_signal(signal.SIGCONT)
        self.assertEqual(75, first.wait(30))

    def test_whose_key_is_deleted_end_before_others_begin(self) -> None:
        first = self.start_a_writer()
        refused = self.cluster.ctl("delete", "jobs/", "--recurse")
        self.assertEqual(1, refused.returncode)
        self.assertIn(f"{self.key} is locked by ", refused.stderr.decode())
        self.assertEqual(1, self.cluster.ctl("delete", self.key).returncode)
        self.assertIsNone(first.poll())
        self.ctl("delete", self.key, "--force")
        self.assert_only_the_next_one_writes()
        self.assertEqual(75, first.wait(30))

    def test_hold_the_lock_for_what_they_leave_running(self) -> None:
        left = "(sleep 4; echo child) & echo command"
        running = self.lock("sh", "-c", left)
        self.assertEqual(0, running.wait(30))
        self.assertEqual("command\nchild\n", running.communicate()[0])
        # The service of a deployment is to go on.
        running = self.lock("sh", "-c", "sleep 30 > /dev/null 2>&1 & echo $!", flags=("--leave-running",))
        self.assertEqual(0, running.wait(20))
        os.kill(int(running.communicate()[0]), signal.SIGTERM)

    def test_have_succeeded_when_the_command_has_ended_though_something_goes_on(self) -> None:
        """The success was noted when the last process had ended. If the machine died before that, another one ran the
        command again."""
        every = ("--every", "1h")
        running = self.lock("sh", "-c", "sleep 60 > /dev/null 2>&1 &", flags=every)
        until(lambda: self.cluster.ctl("get", f"{self.key}/last-success").returncode == 0, "the success is noted")
        self.assertIn("succeeded", self.ctl("jobs", self.key))
        self.assertIn(self.key, self.ctl("locks", self.key))
        self.assertIsNone(running.poll())
        running.terminate()
        self.assertEqual(0, running.wait(30))
        again = self.lock("echo", "ran", flags=every)
        self.assertEqual(("", ""), again.communicate(timeout=60))

    def test_keep_the_value_of_their_key(self) -> None:
        self.ctl("put", self.key, "one")
        self.assertEqual((0, ""), self.run_locked("true"))
        self.assertEqual("one", self.ctl("get", self.key))
        address = self.leader.address
        change = [str(self.cluster.program("bellwetherctl")), "put", self.key, "two", "--clusterip", address]
        self.assertEqual((0, ""), self.run_locked(*change))
        self.assertEqual("two", self.ctl("get", self.key))
        self.assertEqual(f"{self.key}\n", self.ctl("keys", self.key), "a value that is edited is no job")

    def test_may_have_a_key_in_any_encoding(self) -> None:
        key = os.fsdecode("jobs/\u00fc".encode("latin-1"))
        self.cluster.ctl("put", key, "one")
        for expected in ("ran", ""):
            running = self.lock("echo", "ran", key=key, flags=("--every", "1h"))
            self.assertEqual((expected, ""), tuple(text.strip() for text in running.communicate(timeout=60)))
        self.assertEqual("one", self.ctl("get", key))
        for name in (key, f"{key}/last-run", f"{key}/last-success"):
            self.assertIn(b"is deleted", self.cluster.ctl("delete", name).stdout)

    def test_show_who_holds_a_key_without_a_value(self) -> None:
        running = self.lock("sh", "-c", "echo begins; exec sleep 60")
        running.stdout.readline()
        holder = f"{os.uname().nodename} {running.pid}"
        self.assertEqual(holder, self.ctl("get", self.key))
        self.assertIn(holder, self.ctl("locks", "jobs/"))
        self.assertRegex(self.ctl("jobs", self.key), " runs\n")
        running.terminate()
        running.wait(30)
        self.assertEqual("", self.ctl("get", self.key))
        self.assertEqual("nothing is locked\n", self.ctl("locks", self.key))

    def test_get_their_turn_after_a_wait_longer_than_a_session(self) -> None:
        """Whoever tries at the same moment as the first one opens a session, which ends while the first one runs."""
        contenders = [self.lock("sleep", "6") for _ in range(2)]
        self.assertEqual([0, 0], [contender.wait(60) for contender in contenders])

    def test_that_find_the_lock_taken_give_up_with_wait(self) -> None:
        running = self.lock("sh", "-c", "echo begins; exec sleep 60")
        running.stdout.readline()
        self.assertEqual((1, ""), self.run_locked("true", flags=("--wait", "0")))
        status, said = self.run_locked("true", flags=("--wait", "1"))
        self.assertEqual(1, status)
        self.assertIn(f"which {os.uname().nodename} {running.pid} has locked", said)

    def test_have_the_status_that_a_shell_gives(self) -> None:
        script = self.cluster.directory / "script.sh"
        script.write_text("exit 0\n")
        self.assertEqual(126, self.run_locked(str(script))[0])
        self.assertEqual(127, self.run_locked(str(script) + ".not-there")[0])
        line = self.cluster.ctl("lock", self.key, str(script))
        self.assertEqual(2, line.returncode)
        self.assertIn("put -- in front of the command", line.stderr.decode())

    def test_that_fail_are_tried_by_one_machine_with_once(self) -> None:
        flags = ("--every", "1h", "--once")
        self.assertEqual((3, ""), self.run_locked("sh", "-c", "exit 3", flags=flags))
        self.assertEqual((0, ""), self.run_locked("sh", "-c", "exit 3", flags=flags))
        self.assertEqual((4, ""), self.run_locked("sh", "-c", "exit 4", flags=flags[:2]))
        self.assertIn("failed with status 4", self.ctl("jobs", self.key))

    def test_are_remembered(self) -> None:
        self.run_locked("sleep", "1", flags=("--every", "1h"))
        [job] = json.loads(self.ctl("jobs", "--json", self.key))
        self.assertEqual((self.key, os.uname().nodename, 0), (job["job"], job["machine"], job["status"]))
        self.assertGreaterEqual(job["ended_ms"] - job["started_ms"], 1000)
        last_success = int(self.ctl("get", f"{self.key}/last-success"))
        self.assertEqual(job["ended_ms"] // 1000, last_success)
        self.assertIn("succeeded", self.ctl("jobs", self.key))


class JobsOfACluster(JobsTest):
    """A watch shared its time among all members that were named. So each of them answered too late, and when all had
    been asked, the lock was lost: a healthy command ended after one TTL. Here a third of the TTL and --timeout are 6 s,
    so 2 s for each member, and a member answers after 2 s at the earliest."""
    size = 3
    ttl = "6s"

    def test_outlast_their_ttl(self) -> None:
        self.assertEqual((0, ""), self.run_locked("sleep", "8", flags=("--timeout", "4s")))

    def test_pass_over_a_member_that_has_lost_the_others(self) -> None:
        class HasNoLeader(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self) -> None:
                self.rfile.read(int(self.headers.get("Content-Length", "0")))
                self.send_response(500)
                self.send_header("Content-Length", "17")
                self.end_headers()
                self.wfile.write(b"No cluster leader")

            do_GET = do_PUT = answer

            def log_message(self, *_: object) -> None:
                """Says nothing."""

        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), HasNoLeader) as cut_off:
            threading.Thread(target=cut_off.serve_forever, daemon=True).start()
            address = f"127.0.0.1:{cut_off.server_port}"
            done = self.run_locked("true", flags=("--clusterip", address, "--timeout", "4s"))
            cut_off.shutdown()
        self.assertEqual((0, ""), done)

    def test_outlast_a_member_that_hangs(self) -> None:
        """The watch of that member fails in time for another one to renew the session."""
        running = self.lock("sh", "-c", "echo begins; exec sleep 8")
        running.stdout.readline()
        watched = self.followers[0]
        watched.signal(signal.SIGSTOP)
        self.addCleanup(watched.signal, signal.SIGCONT)
        self.assertEqual(0, running.wait(30))
