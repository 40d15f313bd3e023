"""job.py LOCK is the command under `bellwetherctl lock`. It believes that it leads for as long as it runs."""
import itertools
import os
import sys
import time

lock, term = sys.argv[1], time.monotonic_ns()
for _ in range(5) if lock.startswith("busy") else itertools.count():
    os.write(sys.stdout.fileno(), f"{time.monotonic()} leads {lock} {term}\n".encode())
    time.sleep(0.1)
