"""tools/lint in a small repository of its own, with stand-ins for the linters that print what they are given."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
OWN_FILES = ("tools/lint", "tools/harness/changes.py", "tools/harness/compile_flags.py", "tools/harness/includes.py")
UNITY = "build/quick/src/CMakeFiles/node.dir/Unity/unity_0_cxx.cxx"
CLANG_TIDY = shutil.which("clang-tidy-22")
JSONSCHEMA = pathlib.Path("/usr/bin/jsonschema")
OPENAPI_SCHEMAS = pathlib.Path("/usr/share/openapi-specification")


class Lint(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.top = pathlib.Path(folder.name).resolve() / "tree"
        self.programs = self.top.parent / "bin"
        self.programs.mkdir()
        (self.programs / "git").symlink_to(shutil.which("git"))
        for name in (*OWN_FILES, ".clang-tidy"):
            self.write(name, (TOP / name).read_text())
        self.exempt(*OWN_FILES)
        self.write(".gitignore", "/build/\n__pycache__/\n")
        subprocess.run(["git", "init", "--quiet", self.top], check=True)

    def write(self, name, text):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def exempt(self, *names):
        self.write("tools/lint-exempt.txt", "# left as they are\n" + "".join(name + "\n" for name in names))

    def install(self, linter, status=1):
        """A linter that finds something in every file: itself, and its arguments."""
        program = self.programs / linter
        program.write_text(f'#!/bin/sh\necho "{linter} $*"\nexit {status}\n')
        program.chmod(0o755)

    def lint(self, *arguments):
        environment = os.environ | {"PATH": str(self.programs), "GIT_CEILING_DIRECTORIES": str(self.top.parent),
                                    "XDG_CACHE_HOME": str(self.top.parent / "cache")}
        return subprocess.run([sys.executable, self.top / "tools/lint", *arguments], env=environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60)

    def test_gives_each_kind_to_its_linter(self):
        self.write("tools/start", "#!/usr/bin/env bash\n")
        self.write("tools/count", "#!/usr/bin/env python3\n")
        self.write("tests/count_test.py", "")
        self.write("src/page/main.js", "")
        self.write("notes", "no program\n")
        for linter in ("shellcheck", "flake8", "mypy", "eslint"):
            self.install(linter)
        done = self.lint()
        self.assertEqual(1, done.returncode, done.stdout)
        files = {line.split()[0]: [word for word in line.split() if (self.top / word).is_file()]
                 for line in done.stdout.splitlines()}
        self.assertEqual(["tools/start"], files["shellcheck"])
        self.assertEqual(["tests/count_test.py", "tools/count"], files["flake8"])
        self.assertEqual(["tools/count"], files["mypy"])
        self.assertEqual(["src/page/main.js"], files["eslint"])

    @unittest.skipUnless(JSONSCHEMA.exists() and OPENAPI_SCHEMAS.exists(), "needs jsonschema and OpenAPI's schemas")
    def test_holds_a_description_of_calls_against_the_schema_of_openapi(self):
        (self.programs / "jsonschema").symlink_to(JSONSCHEMA)
        whole = (TOP / "src/api/native/openapi.json").read_text()
        misspelt = whole.replace('"summary"', '"sumary"', 1)
        for text, status, words in ((whole, 0, "1 OpenAPI"), (misspelt, 1, "sumary"), (whole[:-3], 1, "openapi.json")):
            self.write("src/openapi.json", text)
            done = self.lint()
            self.assertEqual(status, done.returncode, done.stdout)
            self.assertIn(words, done.stdout)

    def test_gives_workflows_to_actionlint_and_fails_if_the_pinned_version_cannot_be_fetched(self):
        self.write(".github/workflows/build.yml", "")
        self.write("deploy/alerts.yml", "")
        self.assertIn("neither actionlint nor micromamba", self.lint().stdout)
        for program, words in (("actionlint", "-oneline .github/workflows/build.yml\n"), ("micromamba", "actionlint=")):
            self.install(program)
            done = self.lint()
            self.assertEqual(1, done.returncode, done.stdout)
            self.assertIn(words, done.stdout)

    def test_starts_no_linter_for_files_that_the_list_names(self):
        self.write("tools/old.sh", "")
        self.exempt(*OWN_FILES, "tools/old.sh")
        self.install("shellcheck")
        done = self.lint()
        self.assertEqual(0, done.returncode, done.stdout)
        self.assertNotIn("shellcheck", done.stdout)
        self.assertIn("shellcheck", self.lint("tools/old.sh").stdout, "a file that is asked for is looked at")

    def test_says_what_to_do_with_the_name_of_a_file_that_is_gone(self):
        self.exempt("src/moved.cpp")
        done = self.lint()
        self.assertEqual(1, done.returncode, done.stdout)
        self.assertIn("src/moved.cpp", done.stdout)
        self.assertIn("new path", done.stdout)

    def test_names_a_linter_that_is_not_installed(self):
        self.write("tools/start.sh", "")
        done = self.lint()
        self.assertEqual(0, done.returncode, done.stdout)
        self.assertIn("shellcheck is not installed", done.stdout)

    def test_a_linter_that_fails_without_a_word_is_no_success(self):
        self.write("tools/start.sh", "")
        self.install("shellcheck")
        (self.programs / "shellcheck").write_text("#!/bin/sh\nexit 3\n")
        done = self.lint()
        self.assertEqual(1, done.returncode, done.stdout)
        self.assertIn("ended with 3", done.stdout)

    def test_finds_the_flags_of_a_source_in_the_command_of_its_unity_file(self):
        self.write("src/node/new.cpp", "")
        self.write("src/node/new.hpp", "")
        self.write(UNITY, f'#include "{self.top}/src/node/new.cpp"\n')
        command = "c++ -DNAME=1 -I/own -isystem /library -O3 -Wno-tsan -include /b/cmake_pch.hxx -std=c++20 -c x.cxx"
        self.write("build/quick/compile_commands.json",
                   json.dumps([{"directory": "/", "command": command, "file": str(self.top / UNITY)}]))
        self.install("clang-tidy-22")
        given = self.lint().stdout
        self.assertIn(" -- -DNAME=1 -I/own -isystem/library -std=c++20 ", given)

    def test_analyzes_headers_apart_from_the_sources_that_instantiate_no_template_of_theirs(self):
        self.write("src/plain.hpp", "int plain();\n")
        self.write("src/plain.cpp", '#include "src/plain.hpp"\n')
        self.write("src/box.hpp", "template <typename T> struct Box {};\n")
        self.write("src/boxes.cpp", '#include "src/box.hpp"\nBox<int> box;\n')
        self.write("build/quick/compile_commands.json", "[]")
        self.install("clang-tidy-22")
        groups = {frozenset(re.findall(r"src/(\w+\.[ch]pp)", line)): "-analyzer-opt-analyze-headers" in line
                  for line in self.lint().stdout.splitlines() if line.startswith("clang-tidy-22 ")}
        self.assertEqual({frozenset({"box.hpp", "boxes.cpp", "plain.hpp"}): True, frozenset({"plain.cpp"}): False},
                         groups)

    def test_gives_clang_tidy_a_file_again_only_after_a_finding_or_a_change(self):
        self.write("src/one.cpp", '#include "old.hpp"')
        self.write("src/old.hpp", "")
        self.exempt(*OWN_FILES, "src/old.hpp")
        self.write("build/quick/compile_commands.json", "[]")
        calls, finding = self.top.parent / "calls", self.top.parent / "finding"
        self.install("clang-tidy-22")
        (self.programs / "clang-tidy-22").write_text(f"#!/bin/sh\necho >>{calls}\n[ ! -e {finding} ] || echo wrong\n")

        def status_and_calls():
            return self.lint().returncode, len(calls.read_text())
        self.assertEqual([(0, 1), (0, 1)], [status_and_calls(), status_and_calls()])
        self.write("src/old.hpp", "int changed;")
        self.assertEqual((0, 2), status_and_calls())
        self.write(".clang-tidy", "Checks: bugprone-*")
        self.assertEqual((0, 3), status_and_calls())
        self.write("src/one.cpp", "int changed;")
        finding.touch()
        self.assertEqual([(1, 4), (1, 5)], [status_and_calls(), status_and_calls()])

    def test_gives_clang_tidy_at_most_300_changed_files_and_names_the_others(self):
        changed = [f"src/{number:03}.cpp" for number in range(301)]
        for name in (*changed, "src/unchanged.cpp"):
            self.write(name, "")
        self.write("tools/changed-files", f"#!/bin/sh\nprintf '%s\\n' {' '.join(changed)}\n")
        (self.top / "tools/changed-files").chmod(0o755)
        self.write("build/quick/compile_commands.json", "[]")
        self.install("clang-tidy-22")
        said = self.lint("--changed", "HEAD").stdout
        self.assertCountEqual(changed[:300], re.findall(r'"name": "(.+?)"', said))
        self.assertIn("changed files: src/300.cpp", said)
        self.assertIn("2 files without a cached result", said)

    def test_gives_clang_tidy_only_the_files_that_an_edit_reaches(self):
        files = {"low/deep.hpp": "", "low/box.hpp": "template <typename T> struct Box {};",
                 "high/middle.hpp": '#include "low/deep.hpp"', "high/near.cpp": '#include "middle.hpp"',
                 "high/boxes.cpp": '#include "low/box.hpp"', "high/far.cpp": ""}
        for name, text in files.items():
            self.write(f"src/{name}", text)
        self.write("build/quick/compile_commands.json",
                   json.dumps([{"command": f"c++ -I{self.top}/src", "file": f"{self.top}/src/high/near.cpp"}]))
        calls = self.top.parent / "calls"
        self.install("clang-tidy-22")
        (self.programs / "clang-tidy-22").write_text(f'#!/bin/sh\necho "$*" >>{calls}\n')
        self.lint()
        for name, reached in {"low/deep.hpp": {"deep", "middle", "near"}, "high/far.cpp": {"far"},
                              "high/boxes.cpp": {"boxes", "box"}}.items():
            calls.unlink()
            self.write(f"src/{name}", files[name] + "\nint edited();")
            self.assertEqual(0, self.lint().returncode)
            self.assertEqual(reached, set(re.findall(r"(\w+)\.[ch]pp", calls.read_text())) - {"UnifiedSource"})

    @unittest.skipUnless(CLANG_TIDY, "needs clang-tidy-22")
    def test_clang_tidy_runs_the_checks_of_its_configuration_file(self):
        (self.programs / "clang-tidy-22").symlink_to(CLANG_TIDY)
        self.write("build/quick/compile_commands.json", "[]")
        self.write("src/wrong.cpp", "double half(int n) { return 1.0 * (n / 2); }\n"
                                    "int null() { int* p = nullptr; return *p; }\n"
                                    "void leak() { new int; }\n")

        def checks_with_findings():
            return set(re.findall(r": warning: .* \[([\w.-]+)\]", self.lint().stdout))
        self.assertEqual({"bugprone-integer-division", "clang-analyzer-core.NullDereference"}, checks_with_findings())
        self.write(".clang-tidy", "Checks: -*,bugprone-integer-division")
        self.assertEqual({"bugprone-integer-division"}, checks_with_findings())


if __name__ == "__main__":
    sys.exit(unittest.main())
