"""bellwether-producer --file: each line of a log is stored once and in order, over rotations and kills."""
import errno
import os
import pathlib
import random
import shutil
import signal
import threading
import time
from unittest import mock

from case import ClusterTest, SharedClusterTest, thorough
from disk import FaultyDisk
from harness import packets, processes
from harness.waiting import until

KILLS = int(os.environ.get("BELLWETHER_KILLS", "20"))


class RotatedLog:
    """Numbered lines in a log that is rotated as logrotate does it."""

    def __init__(self, path):
        self.path = pathlib.Path(path)
        self.file = open(self.path, "ab", buffering=0)
        self.lines = []
        self.lock = threading.Lock()

    def write(self, count):
        with self.lock:
            more = [b"line %d %s" % (len(self.lines) + number, b"." * (number % 80)) for number in range(count)]
            self.file.write(b"".join(line + b"\n" for line in more))
            self.lines += more

    def old(self, number):
        return self.path.with_name(f"{self.path.name}.{number}")

    def make_way(self):
        last = 1
        while self.old(last).exists():
            last += 1
        for number in range(last, 1, -1):
            self.old(number - 1).rename(self.old(number))

    def rotate(self):
        """The writer goes on in the renamed file until it is told to open the new one."""
        with self.lock:
            self.make_way()
            self.path.rename(self.old(1))
            self.file.write(b"last line of this file\n")
            self.lines.append(b"last line of this file")
            self.file.close()
            self.file = open(self.path, "ab", buffering=0)

    def copy_and_truncate(self):
        with self.lock:
            self.make_way()
            shutil.copyfile(self.path, self.old(1))
            os.truncate(self.path, 0)


class Shipping:
    """One producer after the other, all with the same state."""

    def __init__(self, test, *files):
        self.cluster = test.cluster
        self.directory = test.directory
        self.files = files
        self.process = None

    def start(self, *flags):
        flags = [*flags, "--clusterip", ",".join(node.address for node in self.cluster.nodes),
                 "--state", self.directory / "state"]
        for file in self.files:
            flags += ["--file", file]
        with open(self.directory / "said", "ab") as said:
            self.process = processes.start([self.cluster.program("bellwether-producer"), *flags],
                                           stdin=processes.subprocess.DEVNULL, stdout=said, stderr=said)

    def kill(self):
        processes.kill(self.process)

    def said(self):
        return (self.directory / "said").read_text(errors="replace")

    def stop(self):
        """The exit status after SIGTERM."""
        self.process.send_signal(signal.SIGTERM)
        until(lambda: self.process.poll() is not None, "the producer ends")
        return self.process.returncode


class ShippedFile(ClusterTest):
    def setUp(self):
        super().setUp()
        self.cluster.start(3)
        self.cluster.wait_until_whole()
        self.directory = self.cluster.directory
        self.log = RotatedLog(self.directory / "app.log")
        self.producer = Shipping(self, self.log.path)

    def stored(self):
        return self.cluster.running()[0].status()["next_offset"]

    def wait_for_all(self):
        until(lambda: self.stored() >= len(self.log.lines), "every line is stored")

    def every_member_has_each_line_once(self):
        wanted = b"".join(line + b"\n" for line in self.log.lines)
        for node in self.cluster.nodes:
            tail = self.cluster.ctl("tail", at=node, timeout=300)
            self.assertEqual(0, tail.returncode, tail.stderr)
            self.assertEqual(wanted.count(b"\n"), tail.stdout.count(b"\n"), self.producer.said()[-3000:])
            self.assertTrue(wanted == tail.stdout, f"{node.name} has other lines or another order")

    def test_is_stored_once_over_kills_and_rotations(self):
        self.producer.start()
        self.log.write(5000)
        until(lambda: self.stored() > 0, "the first lines are stored")
        self.producer.kill()
        for _ in range(2):
            self.log.write(1000)
            self.log.rotate()
        self.log.write(1000)
        self.producer.start()
        until(lambda: self.stored() > 5000, "the producer goes on")
        master = self.cluster.wait_for_leader()
        self.log.write(20000)
        master.kill()
        self.producer.kill()
        self.log.write(1000)
        self.log.copy_and_truncate()
        self.log.write(1000)
        self.producer.start()
        master.start()
        self.cluster.wait_until_whole(3)
        self.log.rotate()
        self.log.write(1)
        self.wait_for_all()
        self.assertEqual(0, self.producer.stop(), self.producer.said())
        self.every_member_has_each_line_once()

    @thorough("a rotation a second, and a kill every few seconds")
    def test_is_stored_once_over_many_kills_and_rotations(self):
        chance = random.Random(1)
        is_over = threading.Event()

        def write():
            rotated_at = time.monotonic()
            while not is_over.wait(0.002):
                self.log.write(chance.randrange(50))
                if time.monotonic() - rotated_at >= 1:
                    rotated_at = time.monotonic()
                    self.log.rotate()

        writer = threading.Thread(target=write, daemon=True)
        writer.start()
        self.addCleanup(is_over.set)
        self.producer.start()
        for kill in range(KILLS):
            before = self.stored()
            until(lambda: self.stored() > before + 100, f"lines are stored before kill {kill}")
            master = self.cluster.wait_for_leader()
            first, second = chance.sample([self.producer, master], 2)
            first.kill()
            is_over.wait(chance.random() * 2)  # rotations come between
            second.kill()
            is_over.wait(chance.random() * 2)
            self.producer.start()
            master.start()
            self.cluster.wait_until_whole(3)
        is_over.set()
        writer.join()
        self.wait_for_all()
        self.assertEqual(0, self.producer.stop(), self.producer.said()[-3000:])
        self.every_member_has_each_line_once()
        rotations = self.log.lines.count(b"last line of this file")
        print(f"{len(self.log.lines)} lines, {rotations} rotations, {KILLS} kills each of the producer and the master")


class UnsyncableFile(ClusterTest):
    def test_is_shipped_and_only_a_real_failure_is_reported(self):
        node = self.cluster.add_node()
        self.directory = self.cluster.directory
        # This node never runs. Its directory is the faulty disk of the logger.
        machine = self.cluster.new_node()
        machine.data.mkdir()
        disk = FaultyDisk(machine)
        log = RotatedLog(machine.data / "app.log")
        self.addCleanup(log.file.close)
        producer = Shipping(self, log.path)
        with mock.patch.dict(os.environ, machine.environment):
            producer.start()
        self.addCleanup(producer.kill)
        for error, reports in ((errno.EINVAL, 0), (errno.EROFS, 0), (errno.EIO, 1), (errno.EIO, 1)):
            disk.set("sync", error=error)
            log.write(1)
            until(lambda: packets.tail(node.address) == log.lines, "every line is stored")
            self.assertEqual(reports, producer.said().count("cannot be synced"))


class ProducerOfFiles(SharedClusterTest):
    """What a user of --file sees."""
    size = 1

    def setUp(self):
        super().setUp()
        self.directory = pathlib.Path(self.cluster.directory) / self.id()
        self.directory.mkdir()

    def file(self, name, text=b""):
        path = self.directory / name
        path.write_bytes(text)
        return path

    def stored(self):
        return packets.tail(self.leader.address, self.begin)

    def ship(self, *files, flags=()):
        """What is there now, and what was said."""
        producer = Shipping(self, *files)
        producer.start("--until-end", *flags)
        until(lambda: producer.process.poll() is not None, "everything is shipped")
        return producer.process.returncode, producer.said()

    def test_goes_on_where_it_stopped(self):
        log = self.file("a.log", b"one\ntwo\n")
        self.assertEqual(0, self.ship(log)[0])
        log.write_bytes(log.read_bytes() + b"three\n")
        status, said = self.ship(log)
        self.assertEqual(0, status, said)
        self.assertIn(f"{log} from byte 8", said)
        self.assertEqual([b"one", b"two", b"three"], self.stored())

    def test_names_machine_and_file_if_it_is_told_to(self):
        log = self.file("a.log")
        for flags in (["--with-origin"], ["--with-origin", "--machine", "web1"], []):
            log.write_bytes(log.read_bytes() + b"line\n")
            self.assertEqual(0, self.ship(log, flags=flags)[0])
        self.assertEqual([f"{os.uname().nodename} {log}: line".encode(), f"web1 {log}: line".encode(), b"line"],
                         self.stored())

    def test_ships_more_logs_than_it_has_descriptors(self):
        lines = [b"%d" % number for number in range(150)]
        for line in lines:
            self.file(f"{line.decode()}.log", line + b"\n")
        done = processes.subprocess.run(
            ["prlimit", "--nofile=100", self.cluster.program("bellwether-producer"), "--clusterip", self.leader.address,
             "--until-end", "--file", self.directory / "*.log", "--state", self.directory / "state"],
            capture_output=True, text=True, timeout=60)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertCountEqual(lines, self.stored())

    def test_appends_to_a_large_state_and_leaves_it_in_the_older_format(self):
        lines = [b"%d" % number for number in range(50)]
        logs = [self.file(f"{line.decode()}.log", line + b"\n") for line in lines]
        state = self.directory / "state"
        producer = Shipping(self, self.directory / "*.log")
        for end in (producer.kill, producer.stop):
            producer.start()
            self.addCleanup(producer.kill)
            for _ in range(3):
                lines.append(b"%d" % len(lines))
                with open(logs[0], "ab") as file:
                    file.write(lines[-1] + b"\n")
                until(lambda: lines[-1] in self.stored(), "the new line is shipped")
            self.assertIn("\nupdate ", state.read_text())
            end()
        self.assertCountEqual(lines, self.stored())
        self.assertTrue(state.read_text().startswith("bellwether-producer state 1\n"))

    def test_is_refused_beside_another_one_with_the_same_state(self):
        log = self.file("a.log")
        first = Shipping(self, log)
        first.start()
        self.addCleanup(first.kill)
        until(lambda: "leader" in first.said(), "the first one ships")
        status, said = self.ship(log)
        self.assertEqual(1, status, said)
        self.assertIn(f"process {first.process.pid} ships with the state file", said)

    def test_finds_new_files_by_a_pattern_and_leaves_out_what_is_no_text(self):
        self.file("a.log", b"from a\n")
        self.file("wide.log", "from Windows\r\n".encode("utf-16"))
        os.mkfifo(self.directory / "pipe.log")
        producer = Shipping(self, self.directory / "*.log")
        producer.start()
        self.addCleanup(producer.kill)
        until(lambda: self.stored() == [b"from a"], "the file is shipped")
        self.file("b.log", b"from b\n")
        until(lambda: self.stored() == [b"from a", b"from b"], "the new file is shipped")
        self.assertIn("wide.log is not shipped: the text is UTF-16", producer.said())
        self.assertEqual(0, producer.stop())

    def test_fails_at_the_end_if_a_line_was_too_long(self):
        status, said = self.ship(self.file("a.log", b"one\n" + b"x" * (20 << 20) + b"\ntwo\n"))
        self.assertEqual((1, [b"one", b"two"]), (status, self.stored()), said)
        self.assertIn("the line at byte 4 is left out", said)

    def test_says_which_pattern_matches_nothing(self):
        self.file("a.log", b"one\n")
        status, said = self.ship(self.directory / "*.log", self.directory / "{a,b}*.log")
        self.assertEqual((0, 1), (status, said.count("matches no file")), said)
        self.assertIn("{a,b}*.log matches no file at present; braces are not expanded", said)

    def test_begins_at_the_end_if_it_is_told_to(self):
        log = self.file("a.log", b"old\nhalf a li")
        producer = Shipping(self, log)
        producer.start("--from-end")
        until(lambda: (self.directory / "state").exists(), "it has looked at the file")
        with open(log, "ab") as file:
            file.write(b"ne\nnew\n")
        until(lambda: self.stored() == [b"new"], "the new line is shipped")
        self.assertEqual(0, producer.stop())

    def start_without_state(self, *flags):
        """The exit status of a producer that keeps its state where it does by itself, and what it said."""
        done = processes.subprocess.run(
            [self.cluster.program("bellwether-producer"), "--clusterip", self.leader.address, "--until-end", *flags],
            env={**os.environ, "XDG_STATE_HOME": str(self.directory)}, capture_output=True, text=True, timeout=60)
        return done.returncode, done.stdout + done.stderr

    def test_is_not_begun_anew_by_a_pattern_for_the_same_files(self):
        log = self.file("a.log", b"one\n")
        self.assertEqual(0, self.start_without_state("--file", log)[0])
        status, said = self.start_without_state("--file", self.directory / "*.log")
        self.assertEqual(1, status, said)
        self.assertIn("a.log.state already; --state", said)
        self.assertEqual([b"one"], self.stored())

    def test_says_what_became_of_a_pattern_without_quotes(self):
        status, said = self.start_without_state("--file", self.file("a.log"), self.file("b.log"))
        self.assertEqual(2, status)
        self.assertIn("put the pattern in quotes", said)

    def test_ends_with_an_error_if_lines_were_lost(self):
        log = self.file("a.log", b"one\n")
        self.assertEqual(0, self.ship(log)[0])
        self.file("a.log", b"written anew, whatever the old log had got since\n")
        status, said = self.ship(log)
        self.assertEqual(1, status, said)
        self.assertIn("is lost", said)
