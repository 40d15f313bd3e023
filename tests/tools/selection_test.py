"""What `tools/test --changed` selects in this project, and what an edit compiles."""
import collections
import pathlib
import subprocess
import tempfile
import unittest

from harness.selection import LABELS, SELF_CONTAINED, TOP, Selector
from subjects import SUBJECTS


class Configured(unittest.TestCase):
    """The tests share a build with the class's `option`, which is configured but never compiled."""

    @classmethod
    def setUpClass(cls):
        cls.build = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run(["cmake", "--preset", "quick", "-B", cls.build, cls.option], cwd=TOP, check=True,
                       stdout=subprocess.DEVNULL)
        cls.selector = Selector(cls.build)

    def check(self, path, selected, left_out):
        """The names are those of programs and of classes."""
        names = {test.name.removeprefix("cluster.").partition(".")[0] for test in self.selector.select([path])}
        self.assertEqual(set(selected.split()), names & {*selected.split(), *left_out.split()})


class Edits(Configured):
    option = "-DBELLWETHER_EDITED=src/election/bully.cpp;src/api/dns/limits.hpp;tests/unit/base/join_test.cpp"

    def compiled_for(self, program):
        """Returns the targets whose object files the program needs."""
        inputs = subprocess.check_output(["ninja", "-t", "inputs", program], cwd=self.build, text=True).split()
        return {name.partition("CMakeFiles/")[2].partition(".dir/")[0] for name in inputs if name.endswith(".o")}

    def test_a_unit_without_an_edit_stays_whole(self):
        self.assertEqual({"base", "base_test"}, self.compiled_for("base_test"))
        self.check("src/api/kafka/fetch/fetch.cpp", "kafka_tests KafkaFetch", "kafka_test api_tests simulator")

    def test_an_edited_source_separates_the_layers_of_its_unit(self):
        self.assertEqual({"base", "election", "election_test"}, self.compiled_for("election_test"))

    def test_so_does_an_edited_header(self):
        self.assertIn("dns", self.compiled_for("dns_test"))
        self.assertNotIn("agent", self.compiled_for("dns_test"))

    def test_an_edited_test_selects_only_its_own_suite(self):
        self.check("tests/unit/base/join_test.cpp", "base_test", "client_tests transport_test core_tests")


class Selection(Configured):
    option = "-DBELLWETHER_UNITY=OFF"

    def test_a_front_end_selects_only_its_own_tests(self):
        self.check("src/api/kafka/fetch/fetch.cpp", "kafka_test KafkaFetch documents",
                   "http_test simulator Dns KafkaWhileManyLeadersDie")

    def test_the_core_selects_the_simulator_and_the_programs_that_link_it(self):
        self.check("src/election/bully.cpp", "election_test node_test simulator KilledMaster", "kafka_test Dns")

    def test_a_header_selects_the_tests_of_the_folders_that_include_it(self):
        self.check("src/api/catalog/catalog.hpp", "catalog_test consul_test ConsulCalls Dns", "kafka_test KafkaFetch")

    def test_a_file_that_the_build_reads_counts_for_its_folder(self):
        self.check("src/api/native/openapi.json", "http_test HttpMessages", "kafka_test")
        self.check("tests/unit/base/CMakeLists.txt", "base_test", "kafka_test Dns")

    def test_a_document_selects_the_tests_that_read_it(self):
        self.check("docs/permissions.md", "documents Manual Rights", "codec_test Dns")
        self.check("docs/internals/packets.md", "documents codec_test", "Manual")

    def test_an_edited_test_runs_even_if_it_is_thorough(self):
        self.check("tests/cluster/kafka/kafka_clients_test.py", "KafkaWhileManyLeadersDie", "kafka_test Dns")

    def test_a_module_selects_the_tests_that_import_it(self):
        self.check("tests/cluster/support/dns_cases.py", "Dns", "KafkaFetch")
        self.check("tools/harness/processes.py", "Dns KafkaFetch", "kafka_test")

    def test_an_unknown_file_selects_everything(self):
        self.check("cmake/deleted.cmake", "base_test simulator Dns KafkaFetch", "Upgrade")
        self.check("src/new/deleted.cpp", "Dns KafkaFetch", "Upgrade")

    def test_the_tables_name_only_what_exists(self):
        tests = [f"tests/cluster/*/{name}_test.py" for names in SUBJECTS.values() for name in names.split()]
        named = [*SUBJECTS, *LABELS, *SELF_CONTAINED, *tests]
        self.assertEqual([], [name for name in named if not any(TOP.glob(name))])

    def test_each_cluster_test_has_a_folder_and_a_name_of_its_own(self):
        self.assertEqual([], list(TOP.glob("tests/cluster/*_test.py")))
        names = collections.Counter(path.name for path in TOP.glob("tests/cluster/*/*.py"))
        self.assertEqual([], [name for name, count in names.items() if count > 1])


if __name__ == "__main__":
    unittest.main()
