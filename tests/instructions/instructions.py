#!/usr/bin/env python3
"""How many instructions a message costs the codec, the core and the log (tools/micro_bench), against bounds.tsv.

    instructions.py --bin build/release/bin [--show]

Each case runs twice under callgrind, with few and with many entries: the difference is what the entries cost, without the
program's start. There is no clock in it, so a busy machine changes nothing. Exit status: 0 every case is within its bound,
1 one is not, 77 there is no valgrind (nothing was measured).
"""
import argparse
import pathlib
import re
import shutil
import subprocess
import sys

FEW, MANY = 50, 250
MESSAGES_PER_ENTRY = 64
SKIPPED = 77
SLACK = 0.5  # a bound that is so far above what is counted does not guard anything any more


def bounds(path):
    rows = (line.split("\t") for line in path.read_text().splitlines() if line and not line.startswith("#"))
    return {row[0]: int(row[1]) for row in rows}


def count(program, case, entries):
    command = ["valgrind", "--tool=callgrind", "--callgrind-out-file=/dev/null", program, case, str(entries)]
    run = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600)
    refs = re.search(r"refs:\s+([\d,]+)", run.stdout)
    if run.returncode != 0 or not refs:
        sys.exit(f"{' '.join(map(str, command))} failed:\n{run.stdout}")
    return int(refs.group(1).replace(",", ""))


def per_message(program, case):
    return (count(program, case, MANY) - count(program, case, FEW)) / ((MANY - FEW) * MESSAGES_PER_ENTRY)


def judge(counted, bound):
    """What is wrong with the bound or the code; None: nothing."""
    if counted > bound:
        return f"more than {bound}: find out which change it was; bounds.tsv says how a bound is renewed"
    if counted < bound * SLACK:
        return f"less than half of {bound}: lower the bound, it guards nothing"
    return None


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True)
    parser.add_argument("--show", action="store_true", help="only print what is counted")
    arguments = parser.parse_args()
    program = arguments.bin / "bellwether-micro-load"
    if not shutil.which("valgrind") or not program.exists():
        print("instructions: valgrind or bellwether-micro-load is not there; tools/setup --all brings valgrind")
        return SKIPPED
    wrong = 0
    for case, bound in bounds(pathlib.Path(__file__).with_name("bounds.tsv")).items():
        counted = per_message(program, case)
        problem = None if arguments.show else judge(counted, bound)
        print(f"{case:24} {counted:8.0f} instructions a message, at most {bound}{': ' + problem if problem else ''}")
        wrong += problem is not None
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
