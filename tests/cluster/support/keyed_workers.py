"""HTTP workers for queue_keys_test.py, which describes the arguments, the jobs and the output."""
import contextlib
import itertools
import os
import sys
import threading
import time

from http_worker import HttpWorker


def say(verb: str, job: str) -> None:
    os.write(sys.stdout.fileno(), f"{verb} {job} {time.monotonic_ns()}\n".encode())


def work(addresses: list[str], queue: str) -> None:
    members = itertools.cycle(HttpWorker(address, queue, queue) for address in addresses)

    def call(query: str) -> HttpWorker:
        """Tries the members in turn until one of them serves the call."""
        while True:
            member = next(members)
            with contextlib.suppress(OSError):
                if member.post(query) < 500:
                    return member
            time.sleep(0.05)
    while True:
        for job in call("take?wait=10s").last:
            say("began", job["message"])
            time.sleep(int(job["message"].split(":")[2]) / 1000)
            say("ended", job["message"])
            call(f"accept?receipt={job['receipt']}")


if __name__ == "__main__":
    for _ in range(int(sys.argv[3])):
        threading.Thread(target=work, args=(sys.argv[1].split(","), sys.argv[2]), daemon=True).start()
    sys.stdin.read()
