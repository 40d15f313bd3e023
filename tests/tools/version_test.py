"""The commit that cmake/version.cmake writes for --version."""
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "cmake/version.cmake"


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

    def suffix(self, sources):
        subprocess.run(["cmake", f"-DSOURCES={sources}", f"-DOUTPUT={self.output}", "-P", SCRIPT], check=True)
        return re.search(r'BELLWETHER_VERSION "(.*)"', self.output.read_text())[1]

    def test_names_the_commit_and_uncommitted_changes(self):
        commit = self.git("rev-parse", "HEAD")[:8]
        self.assertEqual(f" (commit {commit})", self.suffix(self.top))
        (self.top / "file").write_text("second")
        self.assertEqual(f" (commit {commit}, modified)", self.suffix(self.top))

    def test_the_same_commit_leaves_the_file_untouched(self):
        first, second = [(self.suffix(self.top), self.output.stat().st_mtime_ns) for _ in range(2)]
        self.assertEqual(first, second)

    def test_sources_without_git_have_no_commit_even_inside_another_repository(self):
        (self.top / "unpacked").mkdir()
        self.assertEqual("", self.suffix(self.top / "unpacked"))


if __name__ == "__main__":
    unittest.main()
