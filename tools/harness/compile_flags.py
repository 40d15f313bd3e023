"""How a C++ file is compiled, by the compile_commands.json that CMake writes.

A unity build lists only its generated files (unity_0_cxx.cxx), each of which includes sources; those sources get its
flags. A file that no command knows, such as a header or a source that was written a minute ago, gets the flags of its
nearest neighbour.
"""
import json
import pathlib
import re
import shlex

UNITY_INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)


def flags_of(command: str) -> tuple[str, ...]:
    """What the file means hangs on these flags. Those for warnings, optimizing, sanitizers and precompiled headers are
    the compiler's own, and clang may not know them."""
    words = iter(shlex.split(command))
    joined = (word + next(words) if word in ("-isystem", "-I", "-D") else word for word in words)
    return tuple(word for word in joined if word.startswith(("-isystem", "-I", "-D", "-std=")))


class CompileFlags:
    """The flags of every source under `top`."""

    def __init__(self, commands: pathlib.Path, top: pathlib.Path):
        self._top = top
        self._flags: dict[pathlib.Path, tuple[str, ...]] = {}
        self._in_folder: dict[pathlib.Path, tuple[str, ...]] = {}
        for entry in json.loads(commands.read_text()):
            written = pathlib.Path(entry["file"])
            is_unity = written.parent.name == "Unity" and written.is_file()
            sources = UNITY_INCLUDE.findall(written.read_text()) if is_unity else [written]
            for source in map(pathlib.Path, sources):
                if source.is_relative_to(top) and not source.is_relative_to(top / "build"):
                    self._flags[source] = flags_of(entry["command"])
        # A folder gets the most flags that a source in it has, because too many include folders do no harm.
        for source, flags in sorted(self._flags.items(), key=lambda item: (len(item[1]), item[1])):
            self._in_folder.update(dict.fromkeys(source.parents, flags))

    def include_folders(self) -> set[pathlib.Path]:
        """Returns the folders of the project in which any source looks for headers."""
        flags = {flag for flags in self._flags.values() for flag in flags}
        folders = {pathlib.Path(re.sub("^-(I|isystem)", "", flag)) for flag in flags}
        return {folder for folder in folders if folder.is_relative_to(self._top)}

    def together(self, paths: list[pathlib.Path]) -> list[str]:
        """Those of all these files, each once."""
        return list(dict.fromkeys(flag for path in paths for flag in self.of(path)))

    def of(self, path: pathlib.Path) -> tuple[str, ...]:
        if path in self._flags:
            return self._flags[path]
        return next((self._in_folder[folder] for folder in path.parents if folder in self._in_folder), ("-std=c++23",))
