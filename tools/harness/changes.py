"""Gives the Python tools the list that tools/changed-files prints."""
import pathlib
import subprocess
import sys


def changed_files(commit: str) -> list[str]:
    """Returns the files that differ from the commit. Exits if the checkout has no such commit."""
    program = pathlib.Path(__file__).resolve().parents[1] / "changed-files"
    listed = subprocess.run([program, commit], stdout=subprocess.PIPE, text=True)
    if listed.returncode != 0:
        sys.exit(listed.returncode)
    return listed.stdout.splitlines()
