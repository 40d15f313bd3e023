"""Builds the Debian package from programs that are already built, with the project's own rules for CPack.

    python3 tests/cluster/support/systemd_support/package.py PROGRAMS NEW_FOLDER [COMMIT]

The package lacks what takes time to make: the manual pages, the list of needed libraries, and compression.
"""
import pathlib
import shutil
import subprocess
import sys

TOP = pathlib.Path(__file__).resolve().parents[4]
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(bellwether VERSION 0.1.0 LANGUAGES NONE)
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME programs)
set(CMAKE_DISABLE_FIND_PACKAGE_Python3 ON)
set(CMAKE_CXX_COMPILER c++)
set(CMAKE_STRIP strip)
set(DPKG_SHLIBDEPS OFF)
set(CPACK_DEBIAN_COMPRESSION_TYPE none)
set(CPACK_COMPONENTS_ALL programs)
install(PROGRAMS ${BIN}/bellwether-node ${BIN}/bellwetherctl ${BIN}/bellwether-producer DESTINATION bin)
add_subdirectory(packaging)
"""


def run(*command: str | pathlib.Path, cwd: pathlib.Path = TOP) -> None:
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, umask=0o022, check=False)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"


def has_commit(commit: str) -> bool:
    return subprocess.run(["git", "cat-file", "-e", commit], cwd=TOP, capture_output=True, check=False).returncode == 0


def build(programs: pathlib.Path, folder: pathlib.Path, commit: str = "") -> pathlib.Path:
    """Returns the package, which lies in its build tree. The packaging is the commit's, or else the working tree's."""
    for empty in ("docs", "deploy"):
        (folder / empty).mkdir(parents=True)
    for file in (*TOP.glob("*.md"), TOP / "LICENSE"):
        shutil.copy(file, folder)
    if commit:
        run("git", "archive", "--output", folder / "packaging.tar", commit, "packaging")
        run("tar", "xf", "packaging.tar", cwd=folder)
    else:
        shutil.copytree(TOP / "packaging", folder / "packaging")
    (folder / "packaging/library/library.cmake").write_text("")
    (folder / "CMakeLists.txt").write_text(PROJECT)
    run("cmake", "-G", "Ninja", "-B", "build", f"-DBIN={programs.resolve()}", cwd=folder)
    run("cpack", cwd=folder / "build")
    [package] = folder.glob("build/*.deb")
    return package


if __name__ == "__main__":
    print(build(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]).resolve(), *sys.argv[3:]))
