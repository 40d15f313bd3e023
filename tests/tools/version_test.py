"""The version and the commit that --version prints."""
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
SCRIPT = TOP / "cmake/version.cmake"


@unittest.skipUnless(shutil.which("git"), "git is not installed")
class Version(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output = self.top / "version.cpp"
        (self.top / "file").write_text("first")
        self.git("init")
        self.git("add", "file")
        self.git("commit", "-m", "first")
        self.git("tag", "-m", "a tag does not replace the commit", "v1")

    def git(self, *words):
        command = ["git", "-c", "user.name=test", "-c", "user.email=", "-c", "commit.gpgSign=false",
                   "-c", "tag.gpgSign=false", *words]
        return subprocess.run(command, cwd=self.top, check=True, capture_output=True, text=True).stdout

    def suffix(self, sources, build_type="Release"):
        subprocess.run(["cmake", f"-DSOURCES={sources}", f"-DBUILD_TYPE={build_type}", f"-DOUTPUT={self.output}",
                        "-P", SCRIPT], check=True)
        return re.search(r'BELLWETHER_VERSION "(.*)"', self.output.read_text())[1]

    def test_names_the_commit_and_uncommitted_changes(self):
        commit = self.git("rev-parse", "HEAD")[:8]
        self.assertEqual(f" (commit {commit})", self.suffix(self.top))
        (self.top / "file").write_text("second")
        self.assertEqual(f" (commit {commit}, modified)", self.suffix(self.top))

    def test_a_quick_build_says_so(self):
        self.assertEqual(f" (commit {self.git('rev-parse', 'HEAD')[:8]}, quick build)", self.suffix(self.top, "Quick"))
        (self.top / "unpacked").mkdir()
        self.assertEqual(" (quick build)", self.suffix(self.top / "unpacked", "Quick"))

    def test_the_same_commit_leaves_the_file_untouched(self):
        first, second = [(self.suffix(self.top), self.output.stat().st_mtime_ns) for _ in range(2)]
        self.assertEqual(first, second)

    def test_sources_without_git_have_no_commit_even_inside_another_repository(self):
        (self.top / "unpacked").mkdir()
        self.assertEqual("", self.suffix(self.top / "unpacked"))


def version_and_level(read):
    """`read` returns the text of a source file."""
    parts = re.findall(r"#define BELLWETHER_VERSION_\w+ (\d+)", read("include/bellwether/version.hpp"))
    # A release names its newest level among the constants of its tables, or among the features above its floor.
    floor = read("src/state/floor.hpp")
    levels = re.findall(r"_level = (\d+);", read("src/state/tables.hpp") + floor) + re.findall(r'", (\d+)}', floor)
    return tuple(map(int, parts)), max(map(int, levels))


class VersionNumber(unittest.TestCase):
    def setUp(self):
        self.version, self.level = version_and_level(lambda path: (TOP / path).read_text())

    def test_rises_with_the_level(self):
        """Level 10 was released as 0.2.0, like level 9 before it, so two different archives had one name."""
        def git(*words):
            return subprocess.run(["git", *words], cwd=TOP, check=True, capture_output=True, text=True).stdout
        releases = [data.parent.name for data in TOP.glob("tests/releases/*/data.tar.xz")]
        try:
            newest = max(releases, key=lambda name: int(git("rev-list", "--count", name, "--")))
        except (FileNotFoundError, subprocess.CalledProcessError):
            self.skipTest("git does not have the commits of the releases")
        version, level = version_and_level(lambda path: git("show", f"{newest}:{path}"))
        self.assertGreaterEqual(self.version, version)
        if self.level > level:
            self.assertGreater(self.version, version, f"{newest} has level {level}, so version.hpp needs a new version")

    def test_is_the_one_in_the_manual(self):
        for page, before in (("README.md", "at version "), ("docs/install.md", "bellwether-"),
                             ("docs/upgrade.md", "bellwether-node ")):
            named = re.findall(before + r"(\d+)\.(\d+)\.(\d+)", (TOP / page).read_text())
            self.assertEqual({self.version}, {tuple(map(int, parts)) for parts in named}, page)


if __name__ == "__main__":
    unittest.main()
