"""What is shipped has to run on a Debian whose libstdc++ and libgcc_s are older than the compiler's."""
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

from user_test import BUILD, PROGRAMS, TOP, USER, UserTest, run

NAMES = ("bellwether-node", "bellwetherctl", "bellwether-producer")
RUNTIME = ("libstdc++.so.6", "libgcc_s.so.1")
FORMAT = TOP / "tests/shipping/format"
# A process must have only one of each: the exceptions in flight, the allocator, the locales, the standard streams,
# the error categories, and the function that std::call_once is about to call.
SHARED_STATE = re.compile(r" (__cxa_get_globals|__cxa_throw|__gxx_personality_v0|_Unwind_RaiseException|"
                          r"operator new\(unsigned long\)|std::locale::classic\(\)|std::ios_base::Init::Init\(\)|"
                          r"std::\S*_category\(\)|std::__once_callable)$", re.MULTILINE)
needs_debian = unittest.skipUnless(shutil.which("dpkg-query"), "this system is not a Debian")


def runpath_of(file: pathlib.Path) -> list[str]:
    found = re.search(r"\(R(?:UN)?PATH\).*\[(.*)\]", run("readelf", "--dynamic", file))
    return found[1].split(":") if found else []


def runtime_folders_of(program: pathlib.Path) -> set[pathlib.Path]:
    """Returns the folders from which the dynamic linker takes libstdc++ and libgcc_s."""
    loaded = dict(re.findall(r"(\S+) => (/\S+)", run("ldd", program)))
    return {pathlib.Path(loaded[name]).parent.resolve() for name in RUNTIME}


def link_debians_runtime(folder: pathlib.Path) -> None:
    triplet = run("/usr/bin/g++", "-print-multiarch").strip()
    owners = run("dpkg-query", "--search", f"*/{triplet}/libstdc++.so.6.0.[0-9][0-9]", f"*/{triplet}/libgcc_s.so.1")
    for name, file in zip(RUNTIME, re.findall(r": (/.+)", owners), strict=True):
        (folder / name).symlink_to(file)


@needs_debian
class Programs(unittest.TestCase):
    """The dynamic linker ignores $ORIGIN after setcap, so a program also needs the absolute path of its runtime."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())).resolve()
        packer = TOP / "tests/cluster/support/systemd_support/package.py"
        cls.package = pathlib.Path(run(sys.executable, packer, PROGRAMS, cls.folder / "project").strip())

    def assert_installed(self, files: pathlib.Path, prefix: str | pathlib.Path) -> None:
        for name in NAMES:
            self.assertEqual(["$ORIGIN/../libexec/bellwether", f"{prefix}/libexec/bellwether"],
                             runpath_of(files / "bin" / name))
            self.assertEqual({files / "libexec/bellwether"}, runtime_folders_of(files / "bin" / name))
            self.assertIn(name, run(files / "bin" / name, "--version"))

    def test_the_package_names_usr(self) -> None:
        run("dpkg-deb", "--extract", self.package, self.folder / "root")
        self.assert_installed(self.folder / "root/usr", "/usr")

    def test_an_installation_names_its_prefix_also_when_it_is_repeated(self) -> None:
        for _ in range(2):
            run("cmake", "--install", self.package.parent, "--prefix", self.folder / "prefix")
            self.assert_installed(self.folder / "prefix", self.folder / "prefix")

    def test_std_format_works_in_a_program_and_in_a_shared_library(self) -> None:
        """It needs newer symbols than Debian's runtime has. The program brings them, and the library contains them."""
        prefix, build = self.folder / "format", self.folder / "format/bin"
        run("cmake", "--install", self.package.parent, "--prefix", prefix)
        run("cmake", "-G", "Ninja", "-S", FORMAT, "-B", build)
        run("cmake", "--build", build)
        self.assertEqual({prefix / "libexec/bellwether"}, runtime_folders_of(build / "program"))
        link_debians_runtime(build)
        library, user = build / "liblibrary.so", build / "user"
        run("/usr/bin/g++", FORMAT / "main.cpp", library, "-o", user, f"-Wl,--disable-new-dtags,-rpath,{build}")
        self.assertEqual({build}, runtime_folders_of(user))
        self.assertEqual([], SHARED_STATE.findall(run("nm", "--defined-only", "--demangle", library)))
        for program in (build / "program", user):
            self.assertEqual("  a 1.50 1000\n", run(program, LD_BIND_NOW="1"))


@needs_debian
class Library(UserTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        run("cmake", "--install", BUILD, "--prefix", cls.folder / "prefix", "--component", "library")
        [cls.library] = (cls.folder / "prefix").rglob("libbellwether.so.*.*")

    def test_a_program_of_debians_compiler_runs_with_debians_runtime(self) -> None:
        link_debians_runtime(self.library.parent)
        program = self.folder / "user"
        run("/usr/bin/g++", "-std=c++20", f"-I{TOP / 'include'}", USER / "user.cpp", self.library, "-o", program,
            f"-Wl,-rpath,{self.library.parent}")
        self.assertIn(f"{self.library.parent}/libstdc++.so.6", run("ldd", program))
        self.assert_works(program, is_shared=True)

    def test_it_has_no_copy_of_the_state_of_the_standard_library(self) -> None:
        """A new function of libstdc++ may bring such a copy with it, and so does <iostream>."""
        self.assertEqual([], SHARED_STATE.findall(run("nm", "--defined-only", "--demangle", self.library)))
        self.assertIn("__cxa_throw", run("nm", "--dynamic", "--undefined-only", self.library))

    def test_it_names_no_folder(self) -> None:
        self.assertEqual([], runpath_of(self.library))


if __name__ == "__main__":
    unittest.main()
