"""Runs tools/test and tools/landing in a small repository, with stand-ins for the programs that build and test."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
from xml.sax.saxutils import escape

TOP = pathlib.Path(__file__).resolve().parents[2]
STAND_INS = ("tools/setup", "tools/build", "tools/lint", "tools/mutants", "tools/faults", "bin/micromamba",
             "bin/clang-format", "tests/model/follow.py", "tests/model/check.py")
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

    def test_landings_alternate_between_the_mutants_and_an_upgrade(self) -> None:
        said = self.shell("tools/test --ci")
        self.assertIn(f"tools/lint --changed {self.base}", said)
        self.assertIn(f"--changed {self.base} --limit 20", said)
        self.assertNotIn("upgrade", said)
        self.assertTrue((self.top / "build/tested").exists())
        said = self.shell("tools/landing start HEAD && tools/landing start HEAD && tools/test --ci")
        self.assertRegex(said, rf"\d:\d\d  upgrade from {self.release}\n")
        self.assertNotIn("tools/mutants --share", said)

    def test_only_the_previous_release_is_built(self) -> None:
        newest = self.base[:8]
        self.write(f"tests/releases/{newest}/expected.json", "{}")
        said = self.shell("tools/test --part upgrades")
        self.assertIn(f"upgrade from {newest}", said)
        self.assertEqual([newest], os.listdir(self.top / "build/releases"))

    def test_the_model_always_follows_runs_but_is_searched_only_after_a_change(self) -> None:
        said = self.shell("tools/test --ci")
        self.assertIn("tests/model/follow.py", said)
        self.assertNotIn("tests/model/check.py", said)
        self.write("tests/model/consensus.pml", "")
        self.commit()
        self.assertIn("tests/model/check.py", self.shell("tools/test --ci"))

    def test_a_new_format_always_gets_the_upgrade(self) -> None:
        self.write("src/format.hpp", "constexpr std::uint32_t log_version = 7;\n")
        self.assertEqual(f"{self.release}\n", self.shell("tools/landing upgrade"))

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
        self.assertIn("0 failed, 1 skipped", self.shell("tools/test --ci --allow-skips --share 2"))
        self.assertFalse((self.top / "build/tested").exists())

    def test_the_end_names_each_failed_test_with_its_command(self) -> None:
        self.report("fail", {"cluster.Locks": "FAIL: test_pass_on (locks_test.Locks.test_pass_on)",
                             "cluster.Jobs": "ERROR: setUpClass (jobs_test.Jobs)",
                             "state_test.2": "[  FAILED  ] All/Keys.Stay/1, where GetParam() = 4 (0 ms)",
                             "base_test": "Segmentation fault"})
        run = "    BELLWETHER_BIN=build/release/bin python3 tests/cluster/run.py --exactly"
        self.assertEqual(["failed: Locks.pass_on", f"{run} Locks.pass_on", "failed: Jobs", f"{run} Jobs",
                          "failed: All/Keys.Stay/1", "    build/release/bin/state_test --gtest_filter=All/Keys.Stay/1",
                          "failed: base_test", "    ctest --preset release -R '^base_test$'",
                          "1 passed, 4 failed, 0 skipped"], self.shell("tools/test", status=1).splitlines()[-9:])


if __name__ == "__main__":
    unittest.main()
