#!/usr/bin/env python3
"""Says which cluster tests plain tools/test runs, and rewrites slow.txt from the times of ctest's runs.

    tools/test --ci && python3 tests/cluster/slow.py [build/quick]
"""
import functools
import math
import pathlib
import re
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[1]
LIST = HERE / "slow.txt"
SLOW_S = 10
VERY_SLOW_S = 60
MANUAL_CLASSES = ["Manual", "Readme"]


@functools.cache
def slow_tests() -> set[str]:
    return set(LIST.read_text().split())


@functools.cache
def classes_by_guarantee() -> list[list[str]]:
    section = (TOP / "docs/internals/testing.md").read_text().split("## Which test shows what")[1].split("\n## ")[0]
    return [re.findall(r"`(\w+)`", row.split("|")[3]) for row in section.splitlines() if row.startswith("|")]


def is_essential(name: str) -> bool:
    """Returns True if plain tools/test runs this test unless it is slow: it shows a guarantee, or runs the manual."""
    return any(name.partition(".")[0] in classes for classes in (MANUAL_CLASSES, *classes_by_guarantee()))


def main(build: pathlib.Path) -> None:
    listed = subprocess.check_output([sys.executable, HERE / "run.py", "--list"], text=True)
    names = {name for name, *labels in map(str.split, listed.splitlines())
             if "ordinary" in labels and not {"alone", "go"} & set(labels)}
    costs = (build / "Testing/Temporary/CTestCostData.txt").read_text()
    seconds = {name: float(cost) for name, cost in re.findall(r"^cluster\.(\S+) [1-9]\d* (\S+)$", costs, re.MULTILINE)}
    slow = {name for name in names if (seconds[name] > SLOW_S if name in seconds else name in slow_tests())}
    # Each guarantee keeps its quickest test, unless even that is very slow.
    for classes in classes_by_guarantee():
        tests = sorted(name for name in names if name.partition(".")[0] in classes)
        quickest = min(tests, key=lambda name: seconds.get(name, math.inf), default="")
        if slow.issuperset(tests) and seconds.get(quickest, math.inf) <= VERY_SLOW_S:
            slow.remove(quickest)
    LIST.write_text("".join(f"{name}\n" for name in sorted(slow)))
    print(f"{LIST.name} names {len(slow)} of {len(names)} tests")


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]) if sys.argv[1:] else TOP / "build/quick")
