"""Runs tools/test and tools/landing in a small repository, with stand-ins for the programs that build and test."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest
from xml.sax.saxutils import escape

TOP = pathlib.Path(__file__).resolve().parents[2]
STAND_INS = ("tools/toolchain", "tools/setup", "tools/build", "tools/lint", "tools/mutants", "tools/faults",
             "bin/micromamba", "bin/clang-format", "tests/model/follow.py", "tests/model/check.py")
PATCH = "--- /dev/null\n+++ b/new\n@@ -0,0 +1 @@\n+line\n"


class Runner(unittest.TestCase):
    def setUp(self) -> None:
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "tree"
        for name in ("tools/test", "tools/landing", "tests/sum_up.py"):
            self.write(name, (TOP / name).read_text())
        for name in STAND_INS:
            self.write(name, f'#!/bin/sh\necho "{name} $*"\n')
        self.write("bin/id", "#!/bin/sh\necho 0\n")
        self.write("bin/ctest", '#!/bin/sh\necho "ctest $*"\ncp report.xml "$4"\n')
        self.write("tests/layering/layering_test.py", "")
        self.write("tests/mutants/one.patch", PATCH)
        self.write("tests/faults/broken/one.patch", PATCH)
        self.write("src/format.hpp", "constexpr std::uint32_t log_version = 6;\n")
        self.write(".gitignore", "/build/\n")
        self.write(".ci/landing", "2 unknown\n")
        (self.top / "build").mkdir()
        self.report("run", {"one": ""})
        self.shell("git init --quiet")
        self.release = self.commit()[:8]
        self.write(f"tests/releases/{self.release}/expected.json", "{}")
        self.base = self.commit()
        self.shell("tools/landing start HEAD")
        self.commit()

    def write(self, name: str, text: str) -> None:
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def report(self, status: str, outputs: dict[str, str]) -> None:
        cases = (f'<testcase name="{name}" status="{status}"><system-out>{escape(output)}</system-out></testcase>'
                 for name, output in outputs.items())
        self.write("report.xml", f"<testsuite>{''.join(cases)}</testsuite>")

    def shell(self, line: str, status: int = 0) -> str:
        environment = {"PATH": f"{self.top}/bin:{os.defpath}:{os.environ['PATH']}"}
        done = subprocess.run(line, shell=True, cwd=self.top, env=environment, text=True, timeout=120,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(status, done.returncode, done.stdout)
        return done.stdout

    def commit(self) -> str:
        self.shell("git add . && git -c user.name=test -c user.email=test@example.com commit --quiet -m change")
        return self.shell("git rev-parse HEAD").strip()

    def test_every_landing_runs_the_same_parts_on_two_builds(self) -> None:
        said = self.shell("tools/test --ci")
        self.assertIn(f"tools/lint --changed {self.base}", said)
        self.assertEqual(["asan-quick", "quick"], re.findall(r"^tools/build (\S+)", said, re.MULTILINE))
        self.assertIn("tests/model/follow.py", said)
        self.assertNotRegex(said, "upgrade|tools/mutants|instructions")
        self.assertTrue((self.top / "build/tested").exists())
        self.write("src/format.hpp", "constexpr std::uint32_t log_version = 7;\n")
        next_said = self.shell("tools/landing start HEAD && tools/landing start HEAD && tools/test --ci")
        self.assertEqual(*(re.findall(r"^== (.*) \(", one, re.MULTILINE) for one in (said, next_said)))

    def test_all_runs_what_ci_leaves_out(self) -> None:
        said = self.shell("tools/test --part release --part model --part upgrades --part thorough --part mutants")
        for words in ("instructions", "tests/model/check.py", "tools/mutants change_before", "tools/mutants \n"):
            self.assertIn(words, said)
        for label in ("upgrade", "thorough"):
            self.assertRegex(said, f"ctest --preset release .* --label-regex {label}\n")

    def test_only_the_previous_release_is_built(self) -> None:
        newest = self.base[:8]
        self.write(f"tests/releases/{newest}/expected.json", "{}")
        said = self.shell("tools/test --part upgrades")
        self.assertIn(f"upgrade from {newest}", said)
        self.assertEqual([newest], os.listdir(self.top / "build/releases"))

    def test_the_upgrade_takes_programs_that_are_given(self) -> None:
        self.write("bin/ctest", '#!/bin/sh\necho "old: $BELLWETHER_OLD_BIN"\ncp report.xml "$4"\n')
        said = self.shell("BELLWETHER_OLD_BIN=given tools/test --part upgrades")
        self.assertIn(f"old: {self.top.resolve()}/given\n", said)
        self.assertEqual(["quick"], re.findall(r"^tools/build (\S+)", said, re.MULTILINE))

    def test_a_base_that_the_history_lacks_is_replaced(self) -> None:
        self.write(".ci/landing", f"3 {'1' * 40}\n")
        self.assertEqual(f"{self.base}\n", self.shell("tools/landing base"))

    def test_a_shallow_clone_stops_at_once_unless_skips_are_allowed(self) -> None:
        self.shell(f"git clone --quiet --depth 1 {self.top.as_uri()} ../shallow")
        shutil.rmtree(self.top)
        self.top = self.top.with_name("shallow")
        (self.top / "build").mkdir()
        said = self.shell("tools/test --ci", status=1)
        self.assertIn("git fetch --unshallow", said)
        self.assertNotIn("tools/setup", said)
        self.assertIn("0 failed, 1 skipped", self.shell("tools/test --part upgrades --allow-skips"))
        self.assertIn("0 failed", self.shell("tools/test --ci --allow-skips"))
        self.assertFalse((self.top / "build/tested").exists())

    def test_the_end_names_each_failed_test_with_its_command(self) -> None:
        self.report("fail", {"cluster.Locks": "FAIL: test_pass_on (locks_test.Locks.test_pass_on)",
                             "cluster.Jobs": "ERROR: setUpClass (jobs_test.Jobs)",
                             "core_tests.2": "[  FAILED  ] All/Keys.Stay/1, where GetParam() = 4 (0 ms)",
                             "base_test": "Segmentation fault"})
        run = "    BELLWETHER_BIN=build/quick/bin python3 tests/cluster/run.py --exactly"
        self.assertEqual(["failed: Locks.pass_on", f"{run} Locks.pass_on", "failed: Jobs", f"{run} Jobs",
                          "failed: All/Keys.Stay/1", "    build/quick/bin/core_tests --gtest_filter=All/Keys.Stay/1",
                          "failed: base_test", "    ctest --preset quick -R '^base_test$'",
                          "1 passed, 4 failed, 0 skipped"], self.shell("tools/test", status=1).splitlines()[-9:])


if __name__ == "__main__":
    unittest.main()
