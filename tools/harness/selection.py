"""Selects the tests that a change can affect, for `tools/test --changed`.

    tools/changed-files | PYTHONPATH=tools python3 -m harness.selection build/quick

The build has to be configured, but not compiled. The output has two lines: the targets to build, and the numbers of the
tests in ctest. The selection errs towards more tests, and a file that no rule knows selects them all.
"""
import functools
import json
import pathlib
import re
import shlex
import subprocess
import sys
from typing import NamedTuple

from harness.compile_flags import CompileFlags
from harness.includes import Includes, reachable

TOP = pathlib.Path(__file__).resolve().parents[2]
PYTHON_FOLDERS = (*(TOP / name for name in ("tests/cluster", "tests/measure", "tools", "tools/harness")),
                  *TOP.glob("tests/cluster/*/"))
EVERYTHING = {"ordinary", "googletest", "few-seeds", "lint"}
# These files and folders select tests without a cluster, by their labels. tests/cluster/subjects.py has the others.
LABELS = {
    **dict.fromkeys(("tools/lint", "tools/harness", "tests/lint", "tests/tools", "tests/cluster/subjects.py",
                     ".clang-tidy"), {"lint"}),
    **dict.fromkeys(("include", "src/library", "packaging", "docs/library.md", "tests/shipping", "tools/abi",
                     "tools/reference"), {"shipping"}),
    "tests/fuzz": {"fuzz"},
    **dict.fromkeys(("tests/simulation/seeds", ".ci/landing"), {"few-seeds"}),
    **dict.fromkeys(("tests/cluster/run.py", "tests/cluster/folders.py"), {"ordinary"}),
}
# Files here matter only to the tests that compile, import or read them, and to the checks that always run.
SELF_CONTAINED = ("docs/internals", "tests/faults", "tests/layering", "tests/measure", "tests/mutants",
                  "tests/simulation", "tests/unit", "tools/lint-exempt.txt", "tools/memory_folder",
                  "tools/simulate", "tools/landing", "tests/cluster/slow.txt", "tests/model", "tests/instructions",
                  "tools/micro_bench")
TARGETS = {"cluster": {"cluster_programs"}, "fuzz": {"fuzzers"},
           "shipping": {"cluster_programs", "bellwether_static", "bellwether_shared"}}


class Test(NamedTuple):
    number: int
    name: str
    labels: set[str]

    def program(self) -> str | None:
        """Returns the target of a test that is one compiled program."""
        if "few-seeds" in self.labels:
            return "bellwether-simulate"
        return self.name.partition(".")[0] if "googletest" in self.labels else None

    def targets(self) -> set[str]:
        program = self.program()
        return {program} if program else {target for label in self.labels for target in TARGETS.get(label, ())}


@functools.cache
def imports_of(path: pathlib.Path) -> set[pathlib.Path]:
    lines = re.findall(r"^\s*(?:from harness import (.+)|(?:from|import) ([\w.]+))", path.read_text(), re.MULTILINE)
    names = {name.strip().replace(".", "/") for line in lines for name in "".join(line).split(",")}
    return {file for name in names for folder in PYTHON_FOLDERS if (file := folder / f"{name}.py").is_file()}


def stand_ins_for(path: pathlib.Path) -> set[pathlib.Path]:
    """Returns the sources that count as changed with a file that none of them includes or imports."""
    if path.suffix == ".md":
        tests = [*TOP.glob("tests/cluster/*.py"), *TOP.glob("tests/cluster/*/*.py"), *TOP.glob("tests/unit/**/*.cpp")]
        return {test for test in tests if f'{path.name}"' in test.read_text()}
    if path.name == "CMakeLists.txt" or (path.is_relative_to(TOP / "src") and path.suffix not in (".cpp", ".hpp")):
        return set(path.parent.rglob("*.cpp"))
    return set()


class Selector:
    def __init__(self, build: pathlib.Path) -> None:
        self._build = build.resolve()
        self._includes = Includes(CompileFlags(build / "compile_commands.json", TOP).include_folders())
        self._tests = []
        for number, test in enumerate(json.loads(self._run("ctest", "--show-only=json-v1"))["tests"], 1):
            properties = {one["name"]: one["value"] for one in test["properties"]}
            self._tests.append(Test(number, test["name"], set(properties.get("LABELS", ()))))
        self._subjects = {label for test in self._tests if "cluster" in test.labels for label in test.labels}
        self._inputs = {program: self._inputs_of(program) for program in set(map(Test.program, self._tests)) if program}

    def select(self, names: list[str]) -> list[Test]:
        edited = {TOP / name for name in names}
        changed = edited.union(*map(stand_ins_for, edited))
        reached = changed | {source for source in TOP.glob("src/**/*.cpp") if changed & self._includes.of(source)}
        labels = {label for path in reached for label in self._labels_for(path.relative_to(TOP))}
        labels |= {file.name for file in TOP.glob("tests/cluster/*/*_test.py")
                   if changed & reachable([file], imports_of)}
        programs = {program for program, inputs in self._inputs.items() if changed & inputs}
        edited_tests = {path.name for path in edited if path.match("tests/cluster/*/*_test.py")}

        def is_selected(test: Test) -> bool:
            if test.labels & {"thorough", "alone"}:
                return bool(test.labels & edited_tests)
            # The tests without a label are quick scripts, such as those of the documents.
            return not test.labels or test.program() in programs or bool(test.labels & labels)
        return [test for test in self._tests if is_selected(test) and "upgrade" not in test.labels]

    def _labels_for(self, path: pathlib.Path) -> set[str]:
        for place in map(str, (path, *path.parents)):
            if place in self._subjects or place in LABELS or place in SELF_CONTAINED:
                return {place, *LABELS.get(place, ())}
        if path.suffix == ".md" or path.match("tests/cluster/*.py") or path.match("tests/cluster/*/*.py"):
            return set()
        return {"ordinary"} if path.is_relative_to("src") else EVERYTHING

    def _inputs_of(self, program: str) -> set[pathlib.Path]:
        names = shlex.split(self._run("ninja", "-t", "inputs", program))
        return self._includes.of(*(self._build / name for name in names))

    def _run(self, *command: str) -> str:
        return subprocess.run(command, cwd=self._build, check=True, stdout=subprocess.PIPE, text=True).stdout


def main() -> None:
    tests = Selector(pathlib.Path(sys.argv[1])).select(sys.stdin.read().splitlines())
    print(*sorted({target for test in tests for target in test.targets()}))
    print(*(test.number for test in tests), sep=",")


if __name__ == "__main__":
    main()
