"""Divides slow tests into shares, of which continuous integration runs one at a time."""
import zlib


def share_of(name: str, shares: int) -> int:
    """Returns 1 to `shares`. Only the name counts, so that a new test moves no other test to another share."""
    return zlib.crc32(name.encode()) % shares + 1
