#!/usr/bin/env python3
"""Runs the cluster tests: all of them, or those whose name contains one of the words given.

    BELLWETHER_BIN=build/quick/bin python3 tests/cluster/run.py [WORD...]
    python3 tests/cluster/run.py --list            the tests as ctest knows them, and their labels
    python3 tests/cluster/run.py --exactly NAME    one of these, or one method of such a class

ctest calls it once for each line of the list: a test method, or a class whose tests share a cluster.
Exit status: 0 passed, 1 failed, 77 all skipped.
"""
import os
import pathlib
import sys
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parent / "measure"), str(HERE.parents[1] / "tools")]
import folders  # noqa: E402
from slow import is_essential, slow_tests  # noqa: E402
from subjects import subjects_of  # noqa: E402

folders.add_to_path()
SKIPPED = 77
# ctest starts this program hundreds of times, and each would compile the same modules where PYTHONDONTWRITEBYTECODE is set.
sys.dont_write_bytecode = False


class Result(unittest.TextTestResult):
    """Shows what the nodes said last as soon as a test fails, before it cleans up."""

    def addFailure(self, test, err):
        super().addFailure(test, err)
        self.show_nodes(test)

    def addError(self, test, err):
        super().addError(test, err)
        self.show_nodes(test)

    def addSubTest(self, test, subtest, err):
        super().addSubTest(test, subtest, err)
        if err:
            self.show_nodes(test)

    def show_nodes(self, test):
        cluster = getattr(test, "cluster", None)
        if cluster:
            self.stream.writeln("\n" + cluster.describe())


def tests_of(suite):
    for item in suite:
        if isinstance(item, unittest.TestSuite):
            yield from tests_of(item)
        else:
            yield item


def short_name(test):
    """joining_test.FourNodes.test_each_says_its_id -> FourNodes.each_says_its_id"""
    return ".".join(test.id().split(".")[-2:]).replace(".test_", ".")


def method_of(test):
    return getattr(test, test._testMethodName, None)


def name_in_ctest(test):
    """That of the class if its tests share a cluster. A thorough method among them is a test of its own, for --all."""
    name = short_name(test)
    return name.split(".")[0] if getattr(test, "shared", False) and not hasattr(method_of(test), "thorough") else name


def traits(test):
    """Returns the test's labels in ctest."""
    labels = [name for name in ("alone", "thorough", "upgrade", "go", "vm")
              if getattr(test, name, False) or getattr(method_of(test), name, False)]
    if "thorough" not in labels and "upgrade" not in labels:
        labels.append("ordinary")
        # Go compiles for minutes with an empty cache, whatever the last measurement says.
        if "go" in labels or name_in_ctest(test) in slow_tests():
            labels.append("slow")
        if not is_essential(name_in_ctest(test)):
            labels.append("extended")
    module = type(test).__module__
    return [*labels, f"{module}.py", *subjects_of(module)]


def files_with(name):
    """Those that have its class: to load every file takes longer than many a test."""
    head = f"class {name.split('.')[0]}("
    return [path.stem for path in folders.test_files() if head in path.read_text()]


def main(words):
    loader = unittest.TestLoader()
    if words[:1] == ["--exactly"]:
        tests = list(tests_of(loader.loadTestsFromNames([file for name in words[1:] for file in files_with(name)])))
    else:
        tests = list(tests_of(loader.loadTestsFromNames([path.stem for path in folders.test_files()])))
    if words == ["--list"]:
        broken = [test for test in tests if isinstance(test, unittest.loader._FailedTest)]
        if broken:  # else ctest would know none of the tests of that file
            unittest.TextTestRunner().run(unittest.TestSuite(broken))
            return 1
        for name, marks in {name_in_ctest(test): traits(test) for test in tests}.items():
            print(name, *marks)
        return 0
    os.environ["PYTHONFAULTHANDLER"] = "1"
    if words[:1] == ["--exactly"]:
        chosen = [test for test in tests if {name_in_ctest(test), short_name(test)} & set(words[1:])]
    else:
        chosen = [test for test in tests if not words or any(word in short_name(test) for word in words)]
    result = unittest.TextTestRunner(verbosity=2, resultclass=Result).run(unittest.TestSuite(chosen))
    if not result.wasSuccessful() or not chosen:
        return 1
    return SKIPPED if len(result.skipped) >= max(result.testsRun, 1) else 0  # a class that skips itself ran no test


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
