"""A test whose client or server cannot be downloaded is skipped, which tools/test --ci counts as a failure."""
import subprocess
import unittest
from collections.abc import Sequence


def download_or_skip(package: str, command: Sequence[object]) -> None:
    done = subprocess.run([str(word) for word in command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        reason = (done.stdout.strip().splitlines() or [f"exit status {done.returncode}"])[-1]
        raise unittest.SkipTest(f"{package} cannot be downloaded: {reason}")
