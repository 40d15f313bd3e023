"""Builds a program with a patch applied, without changing the tree and with little compiling.

A layer is compiled as one unit, which takes too long to repeat for each of hundreds of patches. So a patched source
file is compiled alone and linked in front of its layer, and the linker takes the first definition of each function.
The layer is compiled once more for that, as code for a shared library: there the compiler must expect that any function
is replaced, and so inlines none that a source file exports. A patched header needs all units that include it again.
"""
import pathlib
import re
import shlex
import shutil
import subprocess
import threading

TOP = pathlib.Path(__file__).resolve().parents[2]
BUILD = TOP / "build/release"
REPLACEABLE = ("-fPIC", "-fsemantic-interposition", "-fvisibility=default")


class BuildFailed(Exception):
    pass


def patched_files(patch: pathlib.Path) -> list[str]:
    return re.findall(r"^\+\+\+ b/(\S+)", patch.read_text(), re.MULTILINE)


def build_target(target: str) -> None:
    if subprocess.run([TOP / "tools/build", "release", target]).returncode != 0:
        raise BuildFailed(f"{target} does not build even without a patch")


def link_other_programs(usual: pathlib.Path, folder: pathlib.Path) -> None:
    """Completes the folder of a patched program, because tests with real nodes expect all programs in one place."""
    for program in usual.iterdir():
        if program.is_file() and not (folder / program.name).exists():
            (folder / program.name).symlink_to(program)


class MutantBuilder:
    """Builds `target`, and then repeats its commands for each patch. Several threads may use one builder."""

    def __init__(self, target: str) -> None:
        build_target(target)
        self._folder = BUILD / f"patched-{target}"
        shutil.rmtree(self._folder, ignore_errors=True)
        self._folder.mkdir()
        commands = [shlex.split(line) for line in self._run("ninja", "-t", "commands", target).splitlines()]
        self._link = [word for word in commands[-1] if word not in (":", "&&")]
        self.unpatched = BUILD / self._link[self._link.index("-o") + 1]
        # Each object file has its command, up to the options that name its own files.
        self._compile = {line[line.index("-o") + 1]: (line[:line.index("-MD")], line[-1])
                         for line in commands if "-MD" in line}
        self._inputs = {unit: self._inputs_of(unit) for unit in self._compile}
        self._locks = {unit: threading.Lock() for unit in self._compile}

    def build(self, patch: pathlib.Path) -> pathlib.Path:
        """Returns the program, in a folder of its own which the caller may remove."""
        folder = self._folder / patch.stem
        names = patched_files(patch)
        for name in names:
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(TOP / name, folder / name)
        self._run("git", "-C", TOP, "apply", f"--directory={folder.relative_to(TOP)}", patch)

        headers = {TOP / name for name in names if name.endswith(".hpp")}
        in_front = f"-iquote{folder}/src"
        alone, units = [], []
        for unit, inputs in self._inputs.items():
            command, source = self._compile[unit]
            patched = [folder / name for name in names if name.endswith(".cpp") and TOP / name in inputs]
            for path in patched:
                alone.append(path.with_suffix(".o"))
                self._run(*command, in_front, "-w", "-O1", "-o", alone[-1], "-c", path)
            if headers & inputs:
                units.append(folder / unit.replace("/", "-"))
                self._run(*command, in_front, "-w", "-O1", *REPLACEABLE, "-o", units[-1], "-c", source)
            elif patched:
                units.append(self._replaceable(unit))

        compiler, *rest = self._link
        rest[rest.index("-o") + 1] = str(folder / self.unpatched.name)
        self._run(compiler, "-Wl,--allow-multiple-definition", *alone, *units, *rest)
        return folder / self.unpatched.name

    def _replaceable(self, unit: str) -> pathlib.Path:
        command, source = self._compile[unit]
        made = self._folder / unit.replace("/", "-")
        with self._locks[unit]:
            if not made.exists():
                self._run(*command, "-w", *REPLACEABLE, "-o", made, "-c", source)
        return made

    def _inputs_of(self, unit: str) -> set[pathlib.Path]:
        lines = self._run("ninja", "-t", "deps", unit).splitlines()[1:]
        return {(BUILD / line.strip()).resolve() for line in lines if line and " /usr/" not in line}

    def _run(self, *line: str | pathlib.Path) -> str:
        done = subprocess.run(line, cwd=BUILD, capture_output=True, text=True, errors="replace")
        if done.returncode != 0:
            raise BuildFailed(done.stderr)
        return done.stdout
