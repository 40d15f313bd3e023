"""Nodes that are broken on purpose: tools/faults has to find it. Each patch of tests/faults/broken breaks one rule; it is applied to a
copy of its files, never to the tree."""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

from harness.mutant_build import BuildFailed, MutantBuilder, link_other_programs

PATCHES = pathlib.Path(__file__).resolve().parent / "broken"
RUN_MINUTES = 1


def names():
    return sorted(patch.stem for patch in PATCHES.glob("*.patch"))


def is_found(name, options):
    """Builds the node, and lets faults loose on it, seed after seed, until one run finds something."""
    patch = PATCHES / f"{name}.patch"
    broken = re.search("^broken: (.*)$", patch.read_text(), re.MULTILINE)[1]
    print(f"{name}: {broken}", flush=True)
    with tempfile.TemporaryDirectory(prefix="bellwether-broken-") as folder:
        programs = programs_of(pathlib.Path(options.bin).resolve(), patch, pathlib.Path(folder))
        return finds(programs, options)


def programs_of(usual, patch, programs):
    """The usual programs, with the broken node in place of the usual one."""
    try:
        shutil.move(MutantBuilder("bellwether-node").build(patch), programs / "bellwether-node")
    except BuildFailed as failure:
        sys.exit(f"faults: the broken node does not build\n{str(failure)[-2000:]}")
    link_other_programs(usual, programs)
    return programs


def finds(programs, options):
    began = time.monotonic()
    seed = options.seed
    while time.monotonic() < began + 60 * options.minutes:
        command = [sys.executable, PATCHES.with_name("faults.py"), "--bin", programs, "--nodes", str(options.nodes),
                   "--minutes", str(RUN_MINUTES), "--seed", str(seed)]
        run = subprocess.run(command, capture_output=True, text=True, errors="replace")
        # That it took too long is no proof: the machine may have been too busy.
        what = [line for line in re.findall("^WRONG (.+)$", run.stdout, re.MULTILINE) if "did not arrive completely" not in line]
        if what:
            print(f"found after {time.monotonic() - began:.0f} s, {seed - options.seed + 1} runs, seed {seed}: "
                  + "".join(f"\n  {line[:250]}" for line in what[:5]))
            return True
        if run.returncode != 0:
            print(f"seed {seed}: {(run.stdout + run.stderr)[-2000:]}")
        seed += 1
    print(f"NOT FOUND in {options.minutes:g} min, seeds {options.seed} to {seed - 1}")
    return False
