"""The project in user/ gets the library in each way that docs/library.md names, outside of the checkout."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "tools"))
from harness.cluster import Cluster  # noqa: E402

BUILD = pathlib.Path(os.environ.get("BELLWETHER_BUILD", TOP / "build/quick"))
PROGRAMS = pathlib.Path(os.environ.get("BELLWETHER_BIN", BUILD / "bin"))
USER = TOP / "tests/shipping/user"
MAJOR, MINOR, PATCH = map(int, re.findall(r"#define \w+ (\d+)", (TOP / "include/bellwether/version.hpp").read_text()))
OTHER_COMPILER = f"-DCMAKE_CXX_COMPILER={shutil.which('clang++-22') or 'g++'}"
WITHOUT_EXCEPTIONS = "-DCMAKE_CXX_FLAGS=-fno-exceptions -fno-rtti"


def run(*command: str | pathlib.Path, status: int = 0, **environment: str) -> str:
    done = subprocess.run(command, env=os.environ | environment, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT)
    if done.returncode != status:
        raise AssertionError(f"{' '.join(map(str, command))} ended with {done.returncode}:\n{done.stdout[-8000:]}")
    return done.stdout


def targets_of(build: pathlib.Path) -> set[str]:
    return set((build / "targets.txt").read_text().split(";"))


class UserTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def configure(self, name: str, *options: str, status: int = 0) -> str:
        """Returns what CMake says, in one line."""
        said = run("cmake", "-G", "Ninja", "-S", USER, "-B", self.folder / name, "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON",
                   *options, status=status)
        return " ".join(said.split())

    def build(self, name: str, *options: str) -> pathlib.Path:
        self.configure(name, *options)
        run("cmake", "--build", self.folder / name, "--parallel", os.environ.get("JOBS", str(os.cpu_count())))
        return self.folder / name / "user"

    def assert_works(self, program: pathlib.Path, is_shared: bool) -> None:
        self.assertEqual(is_shared, f"[libbellwether.so.{MAJOR}]" in run("readelf", "--dynamic", program))
        cluster = Cluster(PROGRAMS)
        self.addCleanup(cluster.close)
        cluster.start(1)
        said = run(program, "hello", BELLWETHER_CLUSTERIP=cluster.nodes[0].address)
        self.assertEqual(f"{MAJOR}.{MINOR}.{PATCH} hello\n", said)


class Installed(UserTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.prefix = cls.folder / "prefix"
        for component in ("library", "development"):
            run("cmake", "--install", BUILD, "--prefix", cls.prefix, "--component", component)
        [cls.archive] = cls.prefix.rglob("libbellwether.a")
        cls.found_there = f"-DCMAKE_PREFIX_PATH={cls.prefix}"

    def test_the_shared_library_is_the_default_and_the_only_new_target(self) -> None:
        self.assert_works(self.build("shared", self.found_there, f"-DFIND={MAJOR}.{MINOR}"), is_shared=True)
        self.configure("alone")
        self.assertEqual({"bellwether::client"}, targets_of(self.folder / "shared") - targets_of(self.folder / "alone"))
        self.assertEqual(["bellwether"], os.listdir(self.prefix / "include"))

    def another_asio_and_json(self) -> pathlib.Path:
        """Returns an object that defines each name of these two that the library has, as a compiler defines inline
        functions, but with zeros. The program crashes if the library gets one of them."""
        names = set(re.findall(r" (_Z\w*(?:4asio|8nlohmann)\w*)$", run("nm", self.archive), re.MULTILINE))
        self.assertIn("_ZN4asio10io_context3runEv", names)
        self.assertTrue(any("8nlohmann" in name for name in names))
        source = self.folder / "another.s"
        source.write_text('.section .note.GNU-stack,""\n' + "".join(
            f'.section .rodata.{name},"aG",%progbits,{name},comdat\n.weak {name}\n{name}: .zero 8\n' for name in names))
        run("g++", "-c", source, "-o", self.folder / "another.o")
        return self.folder / "another.o"

    def test_the_static_library_works_without_exceptions_and_beside_another_asio_and_json(self) -> None:
        program = self.build("static", self.found_there, "-DFIND=COMPONENTS;static", OTHER_COMPILER, WITHOUT_EXCEPTIONS,
                             f"-DCMAKE_EXE_LINKER_FLAGS={self.another_asio_and_json()}")
        self.assert_works(program, is_shared=False)

    def test_the_static_library_shows_the_names_of_the_shared_one(self) -> None:
        def names(*arguments: str | pathlib.Path) -> list[str]:
            return sorted(run("nm", "--defined-only", "--just-symbols", *arguments).split())

        exported = names("--dynamic", self.archive.with_suffix(".so"))
        self.assertGreater(len(exported), 10)
        self.assertEqual(exported, names("--extern-only", self.archive))
        self.assertIn("no section groups", run("readelf", "--section-groups", self.archive, LC_ALL="C"))

    @unittest.skipUnless(shutil.which("pkg-config"), "pkg-config is not installed; tools/setup --all brings it")
    def test_pkg_config_names_all_that_the_static_library_needs(self) -> None:
        flags = run("pkg-config", "--cflags", "--libs", "--static", f"bellwether = {MAJOR}.{MINOR}.{PATCH}",
                    PKG_CONFIG_PATH=str(self.archive.parent / "pkgconfig"))
        run("g++", "-std=c++20", USER / "user.cpp", "-o", self.folder / "by_pkg_config",
            *flags.replace("-lbellwether", "-l:libbellwether.a").split())
        self.assert_works(self.folder / "by_pkg_config", is_shared=False)

    def test_earlier_versions_are_found(self) -> None:
        for minor in range(1, MINOR):
            self.assertIn("Generating done", self.configure("earlier", self.found_there, f"-DFIND={MAJOR}.{minor}"))

    def test_a_later_version_and_an_unknown_component_are_refused(self) -> None:
        for wish, words in ((f"{MAJOR}.{MINOR + 1}", "compatible with requested version"),
                            (f"{MAJOR + 1}.0", "compatible with requested version"),
                            ("COMPONENTS;server", "either `shared` or `static`")):
            self.assertIn(words, self.configure("refused", self.found_there, f"-DFIND={wish}", status=1))


class Included(UserTest):
    """Only configures. FetchContent ends in the same add_subdirectory, and packaging/try-examples goes that way."""

    def cache_of(self, name: str) -> dict[str, str]:
        text = (self.folder / name / "CMakeCache.txt").read_text().replace(str(self.folder / name), "")
        return dict(re.findall(r"^(\w+):(?!INTERNAL)\w+=(.*)$", text, re.MULTILINE))

    def commands_of(self, name: str) -> dict[str, set[str]]:
        text = (self.folder / name / "compile_commands.json").read_text().replace(str(self.folder / name), "")
        return {entry["file"]: set(entry["command"].split()) for entry in json.loads(text)}

    def test_nothing_but_the_client_comes_into_the_project(self) -> None:
        self.configure("alone")
        self.configure("with", f"-DCHECKOUT={TOP}")
        targets = targets_of(self.folder / "with") - targets_of(self.folder / "alone")
        self.assertIn("bellwether_static", targets)
        self.assertEqual([], [name for name in targets
                              if not name.startswith("bellwether_") or re.search("node|http|state|test", name)])

        changed = dict(self.cache_of("with").items() - self.cache_of("alone").items())
        may_change = re.compile("BELLWETHER_.*_(INCLUDE|LIBRARY)|bellwether_|OPENSSL_|ZLIB_|PKG_CONFIG_|"
                                "pkgcfg_lib__OPENSSL_|CHECKOUT")
        self.assertEqual([], [name for name in changed if not may_change.match(name)])

        [(source, alone)] = self.commands_of("alone").items()
        self.assertEqual({"-isystem", str(TOP / "include")}, self.commands_of("with")[source] ^ alone)
        self.assertEqual(["bellwether"], os.listdir(TOP / "include"))

        run("cmake", "--install", self.folder / "with", "--prefix", self.folder / "prefix")
        self.assertFalse((self.folder / "prefix").exists())
        self.assertEqual([], [*(self.folder / "with").rglob("CPack*"), *(self.folder / "with").rglob("CTest*")])

    def test_the_sources_get_the_macros_of_our_own_build(self) -> None:
        # The library once did not compile inside another project, because BELLWETHER_VERSION was missing there.
        def macros_in(build: pathlib.Path) -> set[str]:
            return {word for entry in json.loads((build / "compile_commands.json").read_text())
                    if "/src/transport/" in entry["file"]
                    for word in entry["command"].split() if word.startswith("-DBELLWETHER_")}

        self.configure("with", f"-DCHECKOUT={TOP}")
        self.assertTrue(macros_in(BUILD))
        self.assertEqual(macros_in(BUILD), macros_in(self.folder / "with"))

    def test_one_message_names_the_missing_packages(self) -> None:
        said = self.configure("bare", f"-DCHECKOUT={TOP}", f"-DCMAKE_FIND_ROOT_PATH={self.folder}/empty",
                              "-DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY", status=1)
        [packages] = re.findall(r"apt-get install ((?:\S+-dev )+)", said)
        self.assertEqual(1, said.count("CMake Error"))
        self.assertIn("libasio-dev", packages)
        self.assertIn(packages.strip(), (TOP / "docs/library.md").read_text())


class BuiltInside(UserTest):
    def test_it_is_static_or_shared_whatever_the_project_forbids_itself(self) -> None:
        options = (f"-DCHECKOUT={TOP}", OTHER_COMPILER, WITHOUT_EXCEPTIONS)
        self.assert_works(self.build("inside", *options), is_shared=False)
        self.assert_works(self.build("inside", *options, "-DBUILD_SHARED_LIBS=ON"), is_shared=True)


if __name__ == "__main__":
    unittest.main()
