"""The environment of a node whose power can be cut: the library of tests/power_cut is loaded into it."""
import pathlib
import re
import signal

from harness.cluster import Node
from harness.waiting import until
from preload import preloaded

LIBRARY = "power_cut.so"


def environment(node, seed, **settings):
    return {**preloaded(node, LIBRARY), **own_environment(node, seed, **settings)}


def own_environment(node, seed, **settings):
    """Settings without their prefix: `at=7` is POWER_CUT_AT=7."""
    return {"POWER_CUT_DIRECTORY": str(node.data), "POWER_CUT_SEED": str(seed),
            **{f"POWER_CUT_{name.upper()}": str(value) for name, value in settings.items()}}


def wait_for_library(node: Node) -> None:
    """Until the library has blocked SIGUSR2, that signal kills the new process without cutting its power."""
    def is_blocked() -> bool:
        assert node.is_running(), node.said()
        status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
        return bool(int(re.findall(r"SigBlk:\s*(\w+)", status)[0], 16) >> (signal.SIGUSR2 - 1) & 1)
    until(is_blocked, f"{node.name} has loaded {LIBRARY}")
