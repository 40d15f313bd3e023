"""The documents against each other and the sources: links, cited pages and rules, functions, tests and numbers."""
import ast
import functools
import operator
import os
import pathlib
import re
import sys
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
GUIDE = "docs/internals/hacking.md"
SUFFIXES = (".cpp", ".hpp", ".py", ".md", ".txt", ".cmake", ".patch", ".yml", ".yaml", ".json", ".js", ".roff", "")
RULE = r"(?:AG|CA|KV|LI|LO|OC|SC|SE|SR|SV|TM|WA|[CDEFGHIKLMPQRSTX])[1-9]\d?"
# Sizes are compared in bytes, and times in milliseconds.
UNITS = {"KiB": 1024, "MiB": 1024 ** 2, "GiB": 1024 ** 3, "ms": 1, "s": 1000, "min": 60_000, "h": 3_600_000}
CPP_UNITS = {"kib": 1024, "mib": 1024 ** 2, "milliseconds": 1, "seconds": 1000, "minutes": 60_000, "hours": 3_600_000}
OPERATORS = {ast.Add: operator.add, ast.Sub: operator.sub, ast.Mult: operator.mul, ast.LShift: operator.lshift,
             ast.Div: operator.floordiv}


@functools.cache
def files() -> dict[str, str]:
    """Returns the text of each file that may cite a page, by its path."""
    folders = ("src", "include", "examples", "tools", "tests", "docs", "deploy", "packaging", "cmake")
    paths = [*TOP.glob("*.md"), *(path for folder in folders for path in (TOP / folder).rglob("*"))]
    return {str(path.relative_to(TOP)): path.read_text(errors="replace") for path in paths
            if path.suffix in SUFFIXES and path.is_file()
            and not {"corpus", "build"} & set(path.relative_to(TOP).parts[:-1])}


@functools.cache
def pages() -> dict[str, str]:
    """Returns the text of every Markdown file, by its path. It does not ask git, so that it works in an archive."""
    found = {}
    for folder, subfolders, names in os.walk(TOP):
        subfolders[:] = [name for name in subfolders if name not in (".git", "build", "node_modules")]
        for path in (pathlib.Path(folder, name) for name in names if name.endswith(".md")):
            found[str(path.relative_to(TOP))] = path.read_text()
    return found


def without_fenced_code(text: str) -> str:
    return re.sub(r"^ *(```+|~~~+).*?^ *\1", "", text, flags=re.MULTILINE | re.DOTALL)


@functools.cache
def anchors_in(text: str) -> set[str]:
    """Returns the anchors that GitHub gives the headings. A repeated heading gets -1, -2 and so on."""
    anchors: set[str] = set()
    for heading in re.findall(r"^#+ (.+)", without_fenced_code(text), re.MULTILINE):
        slug = re.sub(r"\]\(.*?\)|[^\w\- ]", "", heading.strip().lower()).replace(" ", "-")
        anchor, repeats = slug, 0
        while anchor in anchors:
            repeats += 1
            anchor = f"{slug}-{repeats}"
        anchors.add(anchor)
    return anchors


def links_in(text: str) -> list[str]:
    """Returns the targets of inline links, images, reference definitions and HTML tags, except those on other sites."""
    prose = re.sub(r"`[^`\n]*`", "code", without_fenced_code(text))
    links = re.findall(r"""(?:\]\(\s*<?|^ *\[[^\]^\n]+\]: +<?|\b(?:href|src)=["'])([^\s)>"']+)""", prose, re.MULTILINE)
    return [link for link in links if not re.match(r"\w+:", link)]


def broken_links(texts: dict[str, str]) -> list[tuple[str, str]]:
    """Returns the page and the target of each link that leads to no file of the repository, or to no heading."""
    broken = []
    for page, text in texts.items():
        for link in links_in(text):
            name, _, anchor = link.partition("#")
            target = os.path.normpath(os.path.join(os.path.dirname(page), name)) if name else page
            exists = not target.startswith(("..", "/")) and (TOP / target).exists()
            if not exists or (anchor and anchor not in anchors_in(texts.get(target, ""))):
                broken.append((page, link))
    return broken


@functools.cache
def rules_of(page: str) -> set[str]:
    """A rule is defined where bold text begins with its id, or with several: `**SC12, SC13.`, `**SC20 to SC23.`"""
    found = set()
    for head in re.findall(rf"\*\*({RULE}(?:(?:,| to) {RULE})*)[.*]", files()[page]):
        found.update(re.findall(RULE, head))
        for letters, first, last in re.findall(r"([A-Z]+)(\d+) to [A-Z]+(\d+)", head):
            found.update(f"{letters}{number}" for number in range(int(first), int(last)))
    return found


def rows_of(page: str, head: str) -> list[list[str]]:
    """Returns the cells of each row of the table whose first line begins so."""
    lines = files()[page].split("\n" + head, 1)[1].split("\n\n")[0].splitlines()[2:]
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in lines]


def quantities_in(text: str) -> list[float]:
    found = re.findall(rf"(\d[\d,]*(?:\.\d+)?)(?: ({'|'.join(UNITS)})\b)?", text)
    return [float(number.replace(",", "")) * UNITS.get(unit, 1) for number, unit in found]


def values_of(place: str, name: str) -> set[int]:
    """Returns the values of the constants and defaults with this name, in the folder or file `place` of src/."""
    definition = re.compile(rf"^ *(?:static |inline |constexpr )*([\w:]+) {name}(?: =\s+|(?={{))([^;]+);", re.MULTILINE)
    values = set()
    for path, text in files().items():
        if name not in text or not re.match(rf"src/{place}(?:[/.]|$)", path):
            continue
        for kind, cpp in definition.findall(text):
            python = re.sub(r"(?:\w+::)+|'|(?<=\d)UL|uint64_t|size_t", "", cpp).replace("{", "(").replace("}", ")")
            if re.search(rf"\b{name}\b", python):  # It only repeats a constant of the same name.
                continue
            unit = 1 if re.search(r"seconds|minutes|hours", cpp) else CPP_UNITS.get(kind.split("::")[-1], 1)
            values.add(unit * computed(ast.parse(python, mode="eval").body, path.removeprefix("src/")))
    return values


def computed(term: ast.expr, place: str) -> int:
    """Computes an expression of C++ that Python has parsed. Other constants are of `place`, packets or catalog."""
    match term:
        case ast.Constant(int(number)):
            return number
        case ast.Name(name) if name in CPP_UNITS:
            return CPP_UNITS[name]
        case ast.Name(name):
            [value] = values_of(place, name) or values_of("protocol/limits", name) or values_of("api/catalog", name)
            return value
        case ast.Call(unit, [count]):
            return computed(unit, place) * computed(count, place)
        case ast.BinOp(left, sign, right):
            return OPERATORS[type(sign)](computed(left, place), computed(right, place))
    raise AssertionError(f"src/{place}: cannot compute {ast.unparse(term)}")


class Citations(unittest.TestCase):
    def test_links_lead_to_files_and_headings(self) -> None:
        self.assertGreater(sum(len(links_in(text)) for text in pages().values()), 200)
        self.assertFalse(broken_links(pages()))

    def test_every_form_of_a_broken_link_is_found(self) -> None:
        good = "# A `b`\n# A b\n```sh\n# comment\n[](code)\n```\n[x](#a-b) [x](#a-b-1) [x](LICENSE) `[](code)`\n"
        self.assertEqual([], broken_links({"README.md": good}))
        for bad in ("[x](gone)", '![x](gone "title")', "[x]: gone", '<img src="gone">', "[x\ny](#a-b-2)",
                    "[`x`](README.md#comment)", "[x](LICENSE#a-b)", "[x](..)"):
            with self.subTest(bad):
                self.assertEqual(1, len(broken_links({"README.md": good + bad})))

    def test_cited_pages_exist_and_have_the_rule_beside_them(self) -> None:
        citation = re.compile(rf"(?<![\w/.-])((?:docs/|internals/)*[a-z][a-z-]*\.md)\b(?:,? ({RULE})\b)?")
        cited = {(path, page, rule) for path, text in files().items() if not path.endswith(".md")
                 for page, rule in citation.findall(text)}
        self.assertGreater(len(cited), 150)
        for path, page, rule in sorted(cited):
            named = [page] if page.startswith("docs/") else [f"docs/{page}", f"docs/internals/{page}"]
            there = [name for name in named if name in files()]
            with self.subTest(file=path, page=page):
                self.assertTrue(there)
                if rule:
                    self.assertIn(rule, set().union(*map(rules_of, there)))

    def test_cited_rules_are_defined(self) -> None:
        defined = set().union(*(rules_of(page) for page in pages() if page.startswith("docs/internals/")))
        self.assertLessEqual({"E6", "D1", "SC21", "LO3"}, defined)
        undefined = set()
        for path, text in files().items():
            prose = "\n".join(re.findall(r"// .*", text)) if path.endswith((".cpp", ".hpp")) else text
            undefined |= {(path, rule) for rule in re.findall(rf"(?<=[ (]){RULE}(?=[ ,.:;)]|$)", prose, re.MULTILINE)
                          if rule not in defined}
        self.assertEqual([], sorted(undefined))

    def test_every_page_can_be_found_by_a_link(self) -> None:
        linked = {os.path.normpath(os.path.join(os.path.dirname(page), name))
                  for page, text in pages().items() for name in re.findall(r"\]\(([\w./-]+\.md)", text)}
        wanted = [page for page in pages() if page.startswith("docs/") or "/" not in page]
        self.assertEqual([], [page for page in wanted if page not in linked | {"README.md"}])


class Guide(unittest.TestCase):
    def test_functions_are_where_it_says(self) -> None:
        rows = re.findall(r"^\| `([\w/]+\.[ch]pp)` \| (`[^|]+) \|", files()[GUIDE], re.MULTILINE)
        steps = [(f"src/{path}", name) for path, names in rows for name in re.findall(r"`(?:\w+::)*(\w+)", names)]
        self.assertGreater(len(steps), 40)
        self.assertEqual([], [(path, name) for path, name in steps
                              if not re.search(rf"\b{name}\(", files().get(path, ""))])

    def test_quotes_are_in_the_sources(self) -> None:
        quotes = re.findall(r"^```cpp\n(.+?)^```", files()[GUIDE], re.MULTILINE | re.DOTALL)
        sources = "".join(text for path, text in files().items() if path.startswith("src/"))
        self.assertTrue(quotes)
        self.assertEqual([], [quote for quote in quotes if quote not in sources])

    def test_names_in_the_glossary_are_in_the_sources(self) -> None:
        cells = re.findall(r"\| (`[^|]+) \|$", files()[GUIDE].split("\n## Words\n")[1], re.MULTILINE)
        names = set(re.findall(r"\w+", " ".join(cells)))
        words = set(re.findall(r"\w+", " ".join(text for path, text in files().items() if path.startswith("src/"))))
        self.assertGreater(len(names), 40)
        self.assertEqual(set(), names - words)

    def test_paths_in_the_architecture_exist(self) -> None:
        paths = re.findall(r"`(\w+/[\w/.]*)`", files()["ARCHITECTURE.md"])
        self.assertGreater(len(paths), 5)
        self.assertEqual([], [path for path in paths
                              if not ((TOP / path).exists() or (TOP / "src" / path).exists())])

    def test_the_tests_of_the_guarantees_exist(self) -> None:
        rows = rows_of("docs/internals/testing.md", "| guarantee |")
        self.assertGreater(len(rows), 20)
        for column, folder, form in ((1, "tools/simulate/scenarios/", '"{}"'), (2, "tests/cluster/", "\nclass {}(")):
            sources = "".join(text for path, text in files().items() if path.startswith(folder))
            named = [name for row in rows for name in re.findall(r"`([\w-]+)`", row[column])]
            self.assertEqual([], [name for name in named if form.format(name) not in sources])


class Numbers(unittest.TestCase):
    def limits(self) -> list[tuple[str, str, float]]:
        """Returns the place, the name and the value of each constant that the table of limits names."""
        found = []
        names_of = {what: names for what, names in rows_of("docs/internals/limits.md", "| row | name |")}
        of_users = [[*row, names_of.pop(row[0])] for row in rows_of("docs/limits.md", "| What | Limit |") if row[1]]
        self.assertEqual({}, names_of)
        for what, limit, _, names in of_users + rows_of("docs/internals/limits.md", "| what | limit |"):
            constants = re.findall(r"`(\S+)/(\w+)`", names)
            if constants:
                self.assertEqual(len(constants), len(quantities_in(limit)), what)
                found += [(place, name, value) for (place, name), value in zip(constants, quantities_in(limit))]
        return found

    def test_limits_are_those_of_the_sources(self) -> None:
        self.assertGreater(len(self.limits()), 100)
        for place, name, value in self.limits():
            with self.subTest(f"{place}/{name}"):
                self.assertEqual({value}, values_of(place, name))

    def test_every_limit_of_the_packets_and_of_a_connection_is_in_the_table(self) -> None:
        named = {(place, name) for place, name, _ in self.limits()}
        named.add(("transport", "moved_at_once_bytes_max"))  # No client meets it: it only divides the node's own work.
        for place in ("protocol", "transport"):
            names = re.findall(r"(?:size_t|milliseconds) (\w+_(?:max|within))\b", files()[f"src/{place}/limits.hpp"])
            self.assertGreater(len(names), 10)
            self.assertEqual([], [name for name in names if (place, name) not in named])

    def test_numbers_of_the_rules_are_those_of_the_core(self) -> None:
        rows = rows_of("docs/internals/consensus.md", "| name in the code | value |")
        self.assertGreater(len(rows), 5)
        for name, value, _ in rows:
            with self.subTest(name):
                self.assertEqual({quantities_in(value)[0]}, values_of("(election|replication)", name.strip("`")))

    def test_versions_of_the_formats_are_those_of_the_sources(self) -> None:
        page = files()["docs/internals/storage.md"] + files()["docs/internals/backups.md"]
        told = dict(re.findall(r"`BELLW(\w+)` \|\n\| 8 \| 4 \| version, (\d+)", page))
        [backups] = re.findall(r"\| `format` \| (\d+)" + r"; (\d+) once .*" * 9, page)
        told.update(zip(("backup.json", "with logs", "with configs", "with archives", "level 6", "level 7", "level 8",
                         "level 9", "level 11", "level 12"), backups))
        names = {"SEG": "log_version", "CKP": "checkpoint_version", "IDX": "index_version", "REP": "repair_version",
                 "ENT": "entries_version", "backup.json": "contents_version",
                 "with logs": "contents_version_with_topics",
                 "with configs": "contents_version_with_configs", "with archives": "contents_version_with_archives",
                 "level 6": "contents_version_with_transaction_details",
                 "level 7": "contents_version_with_deletion_map",
                 "level 8": "contents_version_with_login_revocations",
                 "level 9": "contents_version_with_offset_skips",
                 "level 11": "contents_version_with_sparse_windows",
                 "level 12": "contents_version_with_key_digests"}
        self.assertEqual({kind: values_of("(storage|backup)", name) for kind, name in names.items()},
                         {kind: {int(version)} for kind, version in told.items()})


if __name__ == "__main__":
    sys.exit(unittest.main())
