"""The wall clock of a node, which can jump: the library of tests/wrong_clock is loaded into it."""
import mmap
import struct


class JumpingClock:
    """Right until it is told otherwise. Before the node is started; not with a sanitizer, for which there is no such library."""

    LIBRARY = "wrong_clock.so"

    def __init__(self, node):
        path = node.directory / "wrong_clock"
        path.write_bytes(bytes(8))
        with open(path, "r+b") as control:
            self.control = mmap.mmap(control.fileno(), 0)
        self.environment = {"WRONG_CLOCK_CONTROL": str(path)}

    def set(self, seconds):
        """How far it is from now on ahead of the right one."""
        struct.pack_into("=q", self.control, 0, seconds)
