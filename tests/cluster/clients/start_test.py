"""The programs of examples/first and of docs/library.md print what the manual says."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

from case import SharedClusterTest, compiles_go, programs
from harness import processes
from harness.waiting import until
from store_test import call

TOP = pathlib.Path(__file__).resolve().parents[3]


def output_in(page: str) -> str:
    return re.findall(r"^```text\n(.+?)^```", (TOP / page).read_text(), re.MULTILINE | re.DOTALL)[0]


@compiles_go
class FirstProgram(SharedClusterTest):
    def test_in_python(self) -> None:
        self.check("first.py", sys.executable)

    @unittest.skipUnless(shutil.which("go"), "Go is not installed; tools/toolchain --tests brings it")
    def test_in_go(self) -> None:
        # With an empty cache Go first compiles its standard library, which can outlast the wait for the program.
        subprocess.run(["go", "build", "-o", os.devnull, "first.go"], cwd=TOP / "examples/first", check=True)
        self.check("first.go", "go", "run")

    def test_in_the_shell(self) -> None:
        self.check("first.sh", "sh", waits_with_a_session=False)

    def test_in_cpp(self) -> None:
        """tests/examples/CMakeLists.txt builds the program from the page."""
        program = programs().resolve() / "first-program"
        self.run_beside_a_rival([str(program)], output_in("docs/library.md"), waits_with_a_session=False)

    def ask(self, method: str, path: str) -> str:
        status, text = call(self.leader, method, "/v1/" + path)
        self.assertEqual(200, status, text)
        return text

    def check(self, name: str, *command: str, waits_with_a_session: bool = True) -> None:
        source = (TOP / "examples/first" / name).read_text()
        (self.cluster.directory / name).write_text(source.replace("127.0.0.1:18001", self.followers[0].address))
        self.run_beside_a_rival([*command, name], output_in("examples/README.md"), waits_with_a_session)

    def run_beside_a_rival(self, command: list[str], output: str, waits_with_a_session: bool = True) -> None:
        """The program talks to a follower, and finds the lock taken at first."""
        self.ask("DELETE", "kv/app/?recurse")
        # A test that has failed on this shared cluster may have left its sessions.
        for session in json.loads(self.ask("GET", "session/list")):
            self.ask("PUT", f"session/destroy/{session['ID']}")
        rival = json.loads(self.ask("PUT", "session/create"))["ID"]
        self.assertEqual("true", self.ask("PUT", f"kv/app/leader?acquire={rival}"))

        environment = {**os.environ, "PATH": f"{programs().resolve()}:{os.environ['PATH']}",
                       "BELLWETHER_CLUSTERIP": self.followers[0].address}
        program = processes.start(command, cwd=self.cluster.directory, env=environment, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(processes.kill, program)

        def waits() -> bool:
            if waits_with_a_session:
                return len(json.loads(self.ask("GET", "session/list"))) == 2
            return call(self.leader, "GET", "/v1/kv/app/limit")[0] == 200
        until(lambda: program.poll() is not None or waits(), "the program has come to the lock")
        self.assertNotIn("I lead", self.ask("GET", f"messages?offset={self.begin}"))
        self.assertEqual("true", self.ask("PUT", f"kv/app/leader?release={rival}"))
        self.ask("PUT", f"session/destroy/{rival}")

        printed, errors = program.communicate(timeout=120)
        self.assertEqual(0, program.returncode, errors)
        self.assertRegex(printed, r"\A" + re.escape(output).replace("…", ".+") + r"\Z")
        stored = [json.loads(line)["message"] for line in self.ask("GET", f"messages?offset={self.begin}").splitlines()]
        self.assertEqual(["I lead"] if self.begin else ["hello", "I lead"], stored)
        self.assertEqual([], json.loads(self.ask("GET", "session/list")))
