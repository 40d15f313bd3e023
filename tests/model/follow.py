#!/usr/bin/env python3
"""Checks that simulated runs of the real core are behaviours of consensus.pml (docs/internals/model.md)."""
import argparse
import collections
import concurrent.futures
import functools
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

MODEL = pathlib.Path(__file__).resolve().with_name("follow.pml")
GENERATORS = ["trio", "duel", "quad", "campaign", "penta", "graph", "files", "archives", "copies", "promisers"]


def follow(simulator: pathlib.Path, folder: str, seed: int) -> tuple[list[str], str]:
    """Returns the names of the steps that the model has accepted, and what has gone wrong, if anything."""
    command = [str(simulator), "--generator", GENERATORS[seed % len(GENERATORS)], "--seed", str(seed), "--steps"]
    run = subprocess.run(command, capture_output=True, text=True)
    report = subprocess.run(["./follow", "-n", "-w10", "-m10"], cwd=folder, input=run.stdout, capture_output=True,
                            text=True).stdout
    steps, followed = run.stdout.splitlines(), int(re.findall(r"followed (\d+)", report)[0])
    problem = f"the simulator exits with {run.returncode}: {run.stderr[:200]!r}" if run.returncode else ""
    if followed < len(steps):
        problem = f'REJECTED: the model does not allow step {followed + 1}, "{steps[followed]}"'
    return [step.split()[0] for step in steps[:followed]], problem and f"{problem}\n  replay: {' '.join(command)}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--simulator", type=pathlib.Path,
                        default=MODEL.parents[2] / "build/quick/bin/bellwether-simulate")
    parser.add_argument("--seeds", type=int, nargs=2, default=[1, 200], metavar=("FIRST", "LAST"))
    options = parser.parse_args()
    if not shutil.which("spin"):
        parser.error("Spin is missing: apt install spin")
    seeds = range(options.seeds[0], options.seeds[1] + 1)
    counts = collections.Counter(dict.fromkeys(re.findall(r"ON\(([A-Z]\w+)", MODEL.read_text()), 0))
    failures = 0
    with tempfile.TemporaryDirectory() as folder, concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        subprocess.run(["spin", "-a", MODEL], cwd=folder, check=True)
        subprocess.run(["gcc", "-w", "-DSAFETY", "-DNOREDUCE", "-o", "follow", "pan.c"], cwd=folder, check=True)
        for names, problem in pool.map(functools.partial(follow, options.simulator, folder), seeds):
            counts.update(names)
            if problem:
                failures += 1
                print(problem, flush=True)
    print(f"{len(seeds)} runs, {failures} failed; {counts.total():,} steps: {dict(counts)}")
    if unused := [name for name, count in counts.items() if count == 0]:
        print("no run has these steps, so nothing ties them to the code:", *unused)
    return 1 if failures or unused else 0


if __name__ == "__main__":
    sys.exit(main())
