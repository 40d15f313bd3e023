"""Log senders whose records are neither those of `logger` nor rsyslog's default ones, at one running node."""
import json
import logging
import logging.handlers
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import unittest
from unittest import mock

from case import programs
from harness import processes
from harness.cluster import Cluster
from harness.curl import curl
from harness.waiting import until

RSYSLOGD = shutil.which("rsyslogd", path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin")


class Senders(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(mock.patch.dict(os.environ, BELLWETHER_HEARTBEAT="300"))
        cls.cluster = Cluster(programs())
        cls.addClassCleanup(cls.cluster.close)
        cls.node = cls.cluster.add_node()

    def tearDown(self):
        self.assertEqual([], self.cluster.faults())

    def wait_for(self, count, word):
        """The messages that have this word in them, when there are so many of them."""
        def stored():
            messages = [json.loads(line)["message"] for line in curl(self.node, "/v1/messages").body.splitlines()]
            found = [message for message in messages if word in message]
            return found if len(found) >= count else None
        return until(stored, f"{count} messages with {word} are stored")

    def test_of_python_end_each_record_with_nul(self):
        handler = logging.handlers.SysLogHandler(("127.0.0.1", self.node.port), socktype=socket.SOCK_STREAM)
        self.addCleanup(handler.close)
        log = logging.Logger("app")
        log.addHandler(handler)
        for number in range(3):
            log.info("order %d accepted", number)
        self.assertEqual([f"<14>order {number} accepted" for number in range(3)], self.wait_for(3, "order"))

    @unittest.skipUnless(RSYSLOGD, "there is no rsyslogd here: apt-get install rsyslog")
    def test_of_rsyslog_with_the_format_of_its_files_give_no_priority(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        top = pathlib.Path(folder.name)
        (top / "in.log").write_text("")
        formats = {"RSYSLOG_FileFormat": r"^20\d\d-.* app: line 1$",
                   "RSYSLOG_TraditionalFileFormat": r"^[A-Z][a-z]{2} .* app: line 1$"}
        target = f'type="omfwd" target="127.0.0.1" port="{self.node.port}" protocol="tcp"'
        actions = "".join(f'action({target} template="{name}")\n' for name in formats)
        (top / "rsyslog.conf").write_text(
            f'global(workDirectory="{top}")\nmodule(load="imfile" mode="polling" pollingInterval="1")\n'
            f'input(type="imfile" file="{top}/in.log" tag="app:")\n{actions}')
        daemon = processes.start([RSYSLOGD, "-n", "-f", str(top / "rsyslog.conf"), "-i", str(top / "pid")],
                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(processes.kill, daemon)
        with (top / "in.log").open("a") as out:
            out.writelines(f"line {number}\n" for number in range(1, 11))
        stored = self.wait_for(20, "line")
        self.assertEqual(20, len(stored))
        for shape in formats.values():
            self.assertRegex("\n".join(stored), f"(?m){shape}")
