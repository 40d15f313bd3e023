"""The folders of the cluster tests. A module is imported by its name alone, so no two files may have the same name."""
import pathlib
import sys

HERE = pathlib.Path(__file__).resolve().parent
# This folder has everything that is not a test: fixtures, clients, servers and programs.
SUPPORT = HERE / "support"


def test_files() -> list[pathlib.Path]:
    return sorted(HERE.glob("*/*_test.py"), key=lambda path: path.name)


def add_to_path() -> None:
    """Puts the folders where this one stands in the path, so that the caller's own modules keep their precedence."""
    place = sys.path.index(str(HERE))
    sys.path[place:place] = map(str, sorted({SUPPORT, *(path.parent for path in test_files())}))
