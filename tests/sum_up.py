#!/usr/bin/env python3
"""Adds up the reports of ctest (JUnit XML): how many tests passed, failed and were skipped.

    python3 tests/sum_up.py REPORT...             one line: PASSED FAILED SKIPPED
    python3 tests/sum_up.py --failures REPORT...  what the failed tests said last
    python3 tests/sum_up.py --skips REPORT...     why tests were skipped
    python3 tests/sum_up.py --repeat PRESET REPORT...   each failed test, with the command that runs it alone

A GoogleTest program, or a class of Python's unittest, is one test of ctest and counts as many as it ran, by its own
closing lines.
"""
import collections
import os
import re
import shlex
import sys
import xml.etree.ElementTree as xml
from collections.abc import Iterator

LINES_MAX = 80  # of what a failed test said


def tests_of(reports: list[str]) -> Iterator[xml.Element]:
    for report in reports:
        yield from xml.parse(report).getroot().iter("testcase")


def count_in(said: str, words: str) -> int:
    """The number that GoogleTest prints behind `words`, as in "[  PASSED  ] 12 tests."; 0 without such a line."""
    found = re.search(rf"^\[ *{words} *\] (\d+) tests?\b", said, re.MULTILINE)
    return int(found[1]) if found else 0


def failed_methods(said: str) -> list[str]:
    """Those that unittest names above a traceback, as in "FAIL: test_ends (clients_test.Ctl.test_ends)", each once."""
    return list(dict.fromkeys(re.findall(r"^(?:FAIL|ERROR): (\w+) ", said, re.MULTILINE)))


def outcome_of_unittest(said: str) -> tuple[int, int, int] | None:
    """None without its closing lines: "Ran 12 tests in 3.1s", then "OK (skipped=1)" or "FAILED (failures=1)"."""
    ran = re.search(r"^Ran (\d+) tests? in .*\n\n(?:OK|FAILED)\b.*$", said, re.MULTILINE)
    if not ran:
        return None
    skipped = re.search(r"\bskipped=(\d+)", ran[0])
    bad, left_out = len(failed_methods(said)), int(skipped[1]) if skipped else 0
    return max(int(ran[1]) - bad - left_out, 0), bad, left_out


def outcome(test: xml.Element) -> tuple[int, int, int]:
    """How many tests passed, failed and were skipped in what is one test for ctest."""
    said = test.findtext("system-out") or ""
    if counted := outcome_of_unittest(said):
        passed, failed, skipped = counted
        return passed, max(failed, test.get("status") == "fail"), skipped
    if test.get("status") == "fail":  # a program that crashed did not come to its closing lines
        return count_in(said, "PASSED"), max(count_in(said, "FAILED"), 1), count_in(said, "SKIPPED")
    if test.get("status") != "run":
        return 0, 0, 1
    if "[  PASSED  ]" in said:
        return count_in(said, "PASSED"), 0, count_in(said, "SKIPPED")
    return 1, 0, 0


def show_failures(reports: list[str]) -> None:
    for test in tests_of(reports):
        if test.get("status") == "fail":
            said = test.findtext("system-out") or ""
            print(f"\n-- {' '.join([test.get('name', ''), *failed_methods(said)])} said last:")
            print("\n".join("   " + line for line in said.splitlines()[-LINES_MAX:]))


def commands_to_repeat(test: xml.Element, preset: str) -> dict[str, list[str]]:
    """Returns a command for each failed test, by its name. After a crash only ctest's name for the test is known."""
    name, said = test.get("name", ""), test.findtext("system-out") or ""
    program, _, rest = name.partition(".")
    if program == "cluster":
        run = [f"BELLWETHER_BIN=build/{preset}/bin", "python3", "tests/cluster/run.py", "--exactly"]
        if older := os.environ.get("BELLWETHER_OLD_BIN"):
            run.insert(0, f"BELLWETHER_OLD_BIN={os.path.relpath(older)}")
        methods = [f"{rest.partition('.')[0]}.{method.removeprefix('test_')}" if method.startswith("test_") else rest
                   for method in failed_methods(said)]
        return {method: [*run, method] for method in methods or [rest]}
    cases = re.findall(r"^\[  FAILED  \] ([\w/]+\.[\w/]+)", said, re.MULTILINE)
    if cases and program.endswith(("_test", "_tests")):
        return {case: [f"build/{preset}/bin/{program}", f"--gtest_filter={case}"] for case in cases}
    return {name: ["ctest", "--preset", preset, "-R", f"^{name}$"]}


def show_commands(preset: str, reports: list[str]) -> None:
    for test in tests_of(reports):
        if test.get("status") == "fail":
            for name, command in commands_to_repeat(test, preset).items():
                print(f"failed: {name}\n    {shlex.join(command)}")


def show_skips(reports: list[str]) -> None:
    tests_by_reason = collections.defaultdict(list)
    for test in tests_of(reports):
        if outcome(test)[2]:
            said = test.findtext("system-out") or ""
            reasons = re.findall(r"(?:\bskipped ['\"]|: Skipped\n)(.+?)['\"]?$", said, re.MULTILINE)
            for reason in set(reasons) or {said.strip().rpartition("\n")[2]}:
                tests_by_reason[reason].append(test.get("name", ""))
    for reason, names in tests_by_reason.items():
        print(f"skipped: {names[0]}{f' and {len(names) - 1} more' if names[1:] else ''}: {reason}")


def main(words: list[str]) -> None:
    if words[0] == "--failures":
        show_failures(words[1:])
    elif words[0] == "--repeat":
        show_commands(words[1], words[2:])
    elif words[0] == "--skips":
        show_skips(words[1:])
    else:
        print(*(sum(column) for column in zip((0, 0, 0), *(outcome(test) for test in tests_of(words)))))


if __name__ == "__main__":
    main(sys.argv[1:])
