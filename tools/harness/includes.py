"""Finds the project's files that a C++ file includes, directly or not, without a compiler.

The search ignores #if, and takes every folder that has the name, so it may find more than the compiler does.
"""
import os
import pathlib
import re
from collections.abc import Callable, Iterable

INCLUDE = re.compile(r'^\s*#\s*include\s*["<]([^">]+)', re.MULTILINE)


def reachable(start: Iterable[pathlib.Path],
              neighbours: Callable[[pathlib.Path], set[pathlib.Path]]) -> set[pathlib.Path]:
    """The result contains `start`."""
    found = set(start)
    waiting = list(found)
    while waiting:
        new = neighbours(waiting.pop()) - found
        found |= new
        waiting += new
    return found


class Includes:
    def __init__(self, folders: Iterable[pathlib.Path]) -> None:
        self._folders = list(folders)
        self._direct: dict[pathlib.Path, set[pathlib.Path]] = {}

    def of(self, *paths: pathlib.Path) -> set[pathlib.Path]:
        """Returns these files, and all that they include."""
        return reachable(paths, self._directly)

    def _directly(self, path: pathlib.Path) -> set[pathlib.Path]:
        if path not in self._direct:
            is_code = path.suffix in (".cpp", ".hpp", ".cxx", ".h") and path.is_file()
            names = INCLUDE.findall(path.read_text()) if is_code else []
            places = (os.path.join(folder, name) for name in names for folder in (path.parent, *self._folders))
            self._direct[path] = {pathlib.Path(os.path.normpath(place)) for place in places if os.path.isfile(place)}
        return self._direct[path]
