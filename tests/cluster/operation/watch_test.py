"""bellwetherctl as a person uses it: on a terminal, which is a pseudo-terminal here, and in a pipe."""
import fcntl
import json
import os
import pty
import re
import select
import signal
import struct
import subprocess
import termios

from case import SharedClusterTest
from harness import packets, processes
from harness.waiting import until

ROWS, COLUMNS = 40, 100
SCREEN, BACK = b"\x1b[?1049h", b"\x1b[?1049l"


class OnTerminal:
    """A program whose terminal we hold the other end of."""

    def __init__(self, test, *command, is_controlling=False, **environment):
        if is_controlling:  # so that its keys make signals
            command = ["setsid", "--ctty", "--wait", *command]
        self.ours, theirs = pty.openpty()
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", ROWS, COLUMNS, 0, 0))
        self.before = termios.tcgetattr(theirs)
        self.shown = b""
        self.process = processes.start(command, stdin=theirs, stdout=theirs, stderr=theirs,
                                       env={**os.environ, "TZ": "UTC", "NO_COLOR": "", **environment})
        self.theirs = theirs
        test.addCleanup(self.close)

    def read(self):
        while select.select([self.ours], [], [], 0)[0]:
            self.shown += os.read(self.ours, 65536)
        return self.shown

    def frame(self):
        """The last whole screen, without its colours."""
        frames = self.read().split(b"\x1b[H")
        text = frames[-2 if len(frames) > 2 else -1].decode(errors="replace")
        return re.sub(r"\x1b\[[0-9;?]*[a-zA-Z]", "", text)

    def sees(self, words):
        until(lambda: words in self.frame(), f"the screen says {words}; it says: {self.frame()}")

    def press(self, key):
        os.write(self.ours, key)

    def ends(self):
        until(lambda: self.read() is not None and self.process.poll() is not None, "it ends")
        self.read()
        return self.process.returncode

    def close(self):
        processes.kill(self.process)
        os.close(self.ours)
        os.close(self.theirs)


class Watch(SharedClusterTest):
    def watch(self, node, *flags, **options):
        return OnTerminal(self, self.cluster.program("bellwetherctl"), "watch", "--every", "0.1", "--clusterip", node.address,
                          *flags, **options)

    def test_shows_the_next_master_also_when_the_member_asked_is_gone(self):
        leader = self.leader
        screen = self.watch(leader)
        screen.sees(f"as member {leader.id} (leader) sees it")
        self.append(leader, "hello")
        screen.sees(f"messages 0 to {self.begin} are readable here")
        self.assertIn(b"\x1b[32m", screen.read())
        leader.kill()
        second = self.cluster.wait_for_leader()
        screen.sees(f"member {second.id} leads, at {second.address}")
        screen.sees("no, for")
        screen.sees(f"member {second.id} leads, election round")  # among what has changed
        widths = [len(line.rstrip("\r")) for line in screen.frame().split("\n")]
        self.assertLessEqual(max(widths), COLUMNS)
        screen.press(b"q")
        self.assertEqual(0, screen.ends())
        self.assertLess(screen.shown.index(SCREEN), screen.shown.index(BACK))
        leader.start()

    def test_gives_the_terminal_back_as_it_was(self):
        for is_controlling, end in ((True, lambda screen: screen.press(b"\x03")),
                                    (False, lambda screen: screen.process.send_signal(signal.SIGTERM))):
            screen = self.watch(self.leader, is_controlling=is_controlling, NO_COLOR="1")
            screen.sees(f"member {self.leader.id} leads")
            end(screen)
            self.assertEqual(0, screen.ends())
            self.assertEqual(screen.before, termios.tcgetattr(screen.theirs))
            self.assertTrue(screen.shown.endswith(BACK))
            self.assertNotIn(b"\x1b[3", screen.shown)  # no colour

    def test_follows_the_size_of_the_window(self):
        screen = self.watch(self.leader)
        screen.sees(f"member {self.leader.id} leads")
        fcntl.ioctl(screen.theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 4, 20, 0, 0))
        until(lambda: max(len(line.rstrip("\r")) for line in screen.frame().split("\n")) <= 20, "lines are clipped")
        self.assertLessEqual(screen.frame().count("\n"), 4)
        self.assertIsNone(screen.process.poll())

    def watch_in_a_pipe(self, *flags):
        child = processes.start([self.cluster.program("bellwetherctl"), "watch", "--every", "0.1", "--clusterip",
                                 self.leader.address, *flags], stdout=subprocess.PIPE)
        self.addCleanup(child.stdout.close)
        self.addCleanup(processes.kill, child)
        return child

    def test_writes_plain_lines_into_a_pipe(self):
        for flags in ((), ("--json",)):
            child = self.watch_in_a_pipe(*flags)
            lines = [child.stdout.readline().decode() for _ in range(3)]
            child.send_signal(signal.SIGINT)
            self.assertEqual(0, child.wait(60))
            if flags:
                self.assertEqual(self.leader.id, json.loads(lines[2])["leader"]["id"])
            else:
                self.assertRegex(lines[2], rf"^\d\d:\d\d:\d\d  member {self.leader.id} leads, election round \d+; 3 of 3 members "
                                           rf"answer; {self.begin} messages, 0 messages/s\n$")
                self.assertNotIn("\x1b", "".join(lines))

    def test_says_in_a_pipe_why_nobody_leads(self):
        for node in self.followers:
            node.kill()
        child = self.watch_in_a_pipe()
        until(lambda: b"there is no leader: no majority" in child.stdout.readline(), "it says why nobody leads")
        for node in self.followers:
            node.start()

    def test_of_nobody_is_a_clear_failure(self):
        screen = OnTerminal(self, self.cluster.program("bellwetherctl"), "watch", "--timeout", "0.5", "--clusterip",
                            f"127.0.0.1:{processes.free_port()}")
        self.assertEqual(1, screen.ends())
        self.assertIn(b"bellwetherctl: ", screen.shown)
        self.assertNotIn(SCREEN, screen.shown)


class Ctl(SharedClusterTest):
    size = 2

    def test_appends_a_file(self):
        path = self.cluster.directory / "lines"
        path.write_text("one\n\ntwo\nwithout an end")
        done = self.cluster.ctl("append", "--file", str(path))
        self.assertEqual((0, f"4 messages are stored, the first at offset {self.begin}\n".encode()), (done.returncode, done.stdout),
                         done.stderr)
        done = self.cluster.ctl("tail", "--json", "--from", str(self.begin), at=self.cluster.nodes[1])
        self.assertEqual(list(enumerate(["one", "", "two", "without an end"], self.begin)),
                         [(each["offset"], each["message"]) for each in map(json.loads, done.stdout.splitlines())])
        done = self.cluster.ctl("append", "--file", "/nowhere")
        self.assertEqual((1, b"bellwetherctl: /nowhere cannot be read: No such file or directory\n"), (done.returncode, done.stderr))
        self.assertEqual(1, self.cluster.ctl("append", "--file", str(self.cluster.directory)).returncode)
        self.assertEqual(2, self.cluster.ctl("append", "--file", str(path), "and a message").returncode)

    def test_bench_is_the_load_generator(self):
        done = self.cluster.ctl("bench", "--allow-quick", "--duration", "2", "--warm-up", "0.1", "--json")
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertGreater(json.loads(done.stdout)["latency_us"]["count"], 0)
        self.assertIn(b"Usage: bellwether-bench", self.cluster.ctl("bench", "--help").stdout)
        self.assertEqual(2, self.cluster.ctl("bench", "--nonsense").returncode)

    def test_fails_with_a_clear_line_when_nobody_answers(self):
        address = f"127.0.0.1:{processes.free_port()}"
        done = subprocess.run([self.cluster.program("bellwetherctl"), "status", "--clusterip", address], capture_output=True, timeout=60)
        self.assertNotEqual(0, done.returncode)
        self.assertIn(address.encode(), done.stderr)

    def test_tails_from_an_offset_with_a_limit(self):
        self.leader.ask({"type": "append", "count": 5}, packets.pack([b"a", b"b", b"c", b"d", b"e"]))
        done = self.cluster.ctl("tail", "--from", str(self.begin + 1), "--limit", "3", "--offsets", at=self.leader)
        expected = "".join(f"{self.begin + number}\t{text}\n" for number, text in enumerate("bcd", 1))
        self.assertEqual((0, expected.encode()), (done.returncode, done.stdout))

    def test_without_a_command_is_a_usage_error(self):
        child = processes.start([self.cluster.program("bellwetherctl")], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.assertNotEqual(0, child.wait(60))
