"""The disk of a node that can be made slow, hang or fail: the library of tests/disk_faults is loaded into it."""
import errno
import mmap
import struct

from preload import preloaded

LIBRARY = "disk_faults.so"
KINDS = ("write", "sync", "open", "rename")
FIELDS = ("hangs", "delay_ms", "error")
EIO, ENOSPC = errno.EIO, errno.ENOSPC


class FaultyDisk:
    """Well until it is told otherwise: `disk.set("sync", hangs=1)`. One for each node, before it is started."""

    def __init__(self, node):
        path = node.directory / "disk_faults"
        path.write_bytes(bytes(4 * len(KINDS) * len(FIELDS)))
        with open(path, "r+b") as control:
            self.control = mmap.mmap(control.fileno(), 0)
        self.environment = {"DISK_FAULTS_DIRECTORY": str(node.data), "DISK_FAULTS_CONTROL": str(path)}
        node.environment = {**preloaded(node, LIBRARY), **self.environment}

    def set(self, *kinds, **fields):
        for kind in kinds:
            for name, value in fields.items():
                place = KINDS.index(kind) * len(FIELDS) + FIELDS.index(name)
                struct.pack_into("=I", self.control, 4 * place, value)

    def heal(self):
        self.control[:] = bytes(len(self.control))
