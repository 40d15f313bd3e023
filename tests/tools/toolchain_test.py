"""The check of the toolchain, on a machine whose tools are stand-ins, so that nothing is installed."""
import pathlib
import shutil
import subprocess
import tempfile
import unittest

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "tools"
GCC = "echo '#define __GNUC__ {}'"
CLANG = "echo '#define __GNUC__ 4'; echo '#define __clang_major__ {}'"
CURRENT = {"c++": GCC.format(16), "cmake": "echo cmake version 4.4.0", "python3": "echo Python 3.15.0"}
DEBIAN_12 = {"c++": GCC.format(12), "cmake": "echo cmake version 3.25.1", "python3": "echo Python 3.11.2"}
# No package is installed yet, and the user is not root.
SYSTEM = {"dpkg-query": "exit 1", "apt-get": "true", "apt-cache": "true", "id": "echo 1000", "sudo": 'echo "sudo $*"'}


class Toolchain(unittest.TestCase):
    def run_with(self, stand_ins: dict[str, str], *command: str, **environment: str) -> tuple[int, str]:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("awk", "bash", "cat", "dirname", "grep", "mktemp", "nproc", "rm", "sed", "sort", "uname"):
            (self.folder / name).symlink_to(shutil.which(name) or name)
        for name, text in (SYSTEM | stand_ins).items():
            (self.folder / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.folder / name).chmod(0o755)
        # A copy of the scripts stands for a fresh clone, which has no build yet.
        self.tools = self.folder / "clone/tools"
        self.tools.mkdir(parents=True)
        for name in ("demo", "setup", "test", "toolchain"):
            shutil.copy(TOOLS / name, self.tools)
        done = subprocess.run([self.tools / command[0], *command[1:]], env={"PATH": str(self.folder)} | environment,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return done.returncode, done.stdout

    def test_both_commands_name_every_old_tool_and_the_cure_before_they_install_anything(self) -> None:
        for command in ("demo", "test"):
            status, said = self.run_with(DEBIAN_12, command)
            self.assertEqual(1, status)
            for words in ("c++ has version 12", "cmake has version 3.25.1", "python3 has version 3.11.2",
                          "\n    tools/toolchain\n", "It needs micromamba"):
                self.assertIn(words, said)
            self.assertNotIn("apt-get", said)

    def test_missing_tools_are_named(self) -> None:
        status, said = self.run_with({"micromamba": "true"}, "demo")
        self.assertEqual((1, 3), (status, said.count("is missing")), said)

    def test_the_demo_goes_on_with_a_current_toolchain(self) -> None:
        self.assertRegex(self.run_with(CURRENT, "demo")[1], "apt-get .* update")

    def test_python_may_be_installed_beside_that_of_the_system(self) -> None:
        stand_ins = CURRENT | {"python3": DEBIAN_12["python3"], "python3.15": CURRENT["python3"]}
        self.assertEqual(0, self.run_with(stand_ins, "toolchain", "--check")[0])

    def test_setup_needs_no_toolchain(self) -> None:
        """Root may run it for a user who has the tools in a PATH of their own."""
        self.assertRegex(self.run_with({}, "setup")[1], "apt-get .* update")

    def test_versions_are_compared_as_numbers(self) -> None:
        cases = (("cmake", "echo cmake version 4.10.0", 0), ("cmake", "echo cmake version 4.3.9", 1),
                 ("python3", "echo Python 3.9.2", 1), ("c++", GCC.format(17), 0))
        for name, text, expected in cases:
            with self.subTest(text):
                self.assertEqual(expected, self.run_with(CURRENT | {name: text}, "toolchain", "--check")[0])

    def test_cxx_chooses_the_compiler(self) -> None:
        for text, expected in ((CLANG.format(22), 0), (CLANG.format(21), 1), (GCC.format(16), 0), (GCC.format(15), 1)):
            with self.subTest(text):
                stand_ins = CURRENT | {"c++": GCC.format(16 if expected else 12), "other": text}
                self.assertEqual(expected, self.run_with(stand_ins, "toolchain", "--check", CXX="other -pipe")[0])

    def test_sudo_is_told_where_the_micromamba_of_the_user_is(self) -> None:
        _, said = self.run_with({"micromamba": "exit 1"}, "toolchain", "--tests")
        self.assertEqual(f"sudo env MAMBA_EXE={self.folder}/micromamba {self.tools}/toolchain --tests\n", said)


if __name__ == "__main__":
    unittest.main()
