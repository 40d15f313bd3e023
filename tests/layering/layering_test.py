"""The sources against the rules of rules.py, and the rules against small trees that break them."""
import pathlib
import sys
import unittest

import rules

TOP = pathlib.Path(__file__).resolve().parents[2]


def tree():
    """Every C++ and CMake file of the project."""
    names = [path for folder in ("src", "include", "examples", "tools", "tests") for path in (TOP / folder).rglob("*")
             if (path.suffix in (".cpp", ".hpp") or path.name == "CMakeLists.txt")
             and not path.is_relative_to(TOP / "examples/build")]
    return {str(path.relative_to(TOP)): path.read_text() for path in names}


class Sources(unittest.TestCase):
    def test_follow_the_rules(self):
        files = tree()
        self.assertIn("src/base/bytes.hpp", files, "the tree was not found")
        found = rules.problems(files, set((TOP / "tools/lint-exempt.txt").read_text().splitlines()))
        self.assertEqual([], found, "\n" + "\n".join(found))

    def test_each_example_fits_a_page(self):
        programs = [path for path in TOP.glob("examples/*/*") if path.stem == path.parent.name]
        self.assertEqual(15, len(programs))
        self.assertEqual([], [path.name for path in programs if path.read_text().count("\n") > rules.EXAMPLE_LINES_MAX])

    def test_scripts_compile(self):
        scripts = [path for folder in ("tools", "tests") for path in (TOP / folder).rglob("*.py")]
        for path in scripts:
            compile(path.read_text(), str(path), "exec")


class Rules(unittest.TestCase):
    def one_problem(self, path, text, words):
        listed = {str(pathlib.PurePath(path).parent / "CMakeLists.txt"): pathlib.PurePath(path).name}
        found = rules.problems({path: text, **listed})
        self.assertEqual(1, len(found), found)
        self.assertIn(words, found[0])

    def no_problem(self, path, text):
        listed = {str(pathlib.PurePath(path).parent / "CMakeLists.txt"): pathlib.PurePath(path).name}
        self.assertEqual([], rules.problems({path: text, **listed}))

    def test_former_type_names_stay_in_exempt_files_and_aliases(self):
        self.one_problem("src/node/a.cpp", "const state::NamedLog* topic;", "NamedLog is a former name")
        self.one_problem("src/node/a.cpp", "const state::Reader* group;", "state::Reader is a former name")
        self.one_problem("src/state/a.cpp", "Part partition;", "Part is a former name")
        self.no_problem("src/state/a.cpp", "using NamedLog = Topic;\n")
        self.no_problem("src/backup/a.cpp", "Reader reader;")
        self.assertEqual([], rules.problems({"src/node/a.hpp": "#pragma once\nPartId id;"}, {"src/node/a.hpp"}))

    def test_a_front_end_parses_json_in_one_place(self):
        self.one_problem("src/api/consul/a.hpp", "#pragma once\nJson::parse(body);", "bounded before it is parsed")

    def test_catch_an_upward_include(self):
        self.one_problem("src/state/a.cpp", '#include "replication/replica.hpp"\n', "state must not include replication")

    def test_let_a_layer_look_down(self):
        self.no_problem("src/node/a.cpp", '#include "replication/replica.hpp"\n#include "protocol/codec.hpp"\n')

    def test_catch_the_codec_in_the_core(self):
        self.one_problem("src/protocol/entry.cpp", '#include "protocol/codec.hpp"\n', "protocol must not include codec")
        self.one_problem("src/election/a.cpp", '#include "protocol/frame.hpp"\n', "election must not include codec")

    def test_catch_a_clock_a_thread_and_a_socket_in_the_core(self):
        for header in ("chrono", "thread", "asio/ip/tcp.hpp", "spdlog/spdlog.h", "nlohmann/json.hpp", "fstream", "sys/socket.h"):
            self.one_problem("src/replication/a.cpp", f"#include <{header}>\n", "the core must not include")

    def test_let_the_codec_have_json(self):
        self.no_problem("src/protocol/codec.cpp", "#include <nlohmann/json.hpp>\n")

    def test_keep_json_out_of_headers(self):
        self.one_problem("src/node/a.hpp", "#pragma once\n#include <nlohmann/json.hpp>\n", "too heavy for a header")
        self.no_problem("src/protocol/json_reader.hpp", "#pragma once\n#include <nlohmann/json.hpp>\n")
        self.one_problem("src/transport/a.cpp", '#include "protocol/json_reader.hpp"\n', "is the codec's own")

    def test_keep_sockets_out_of_storage(self):
        self.one_problem("src/storage/a.cpp", "#include <asio/post.hpp>\n", "storage must not include Asio")

    def test_keep_the_node_and_the_front_ends_apart(self):
        self.no_problem("src/server/main.cpp", '#include "api/http/server.hpp"\n')
        self.one_problem("src/node/node.cpp", '#include "api/http/server.hpp"\n', "node must not include api/http")
        self.one_problem("src/api/kafka/a.cpp", '#include "node/node.hpp"\n', "api/kafka must not include node")

    def test_hold_the_order_inside_the_node(self):
        self.one_problem("src/node/engine/a.cpp", '#include "node/reading/tails.hpp"\n', "node/engine must not include node/reading")
        self.one_problem("src/node/report/a.cpp", '#include "node/program.hpp"\n', "node/report must not include node")
        self.one_problem("src/ctl/a.cpp", '#include "node/report/status.hpp"\n', "ctl must not include node/report")
        self.no_problem("src/node/reading/a.cpp", '#include "node/engine/engine.hpp"\n#include "service/service.hpp"\n')
        self.no_problem("src/node/a.cpp", '#include "node/reading/tails.hpp"\n#include "storage/log_store.hpp"\n')

    def test_hold_the_order_inside_storage(self):
        self.one_problem("src/storage/archive/a.cpp", '#include "storage/log_map.hpp"\n', "a higher folder")
        self.one_problem("src/storage/a.cpp", '#include "storage/cleaner/survey.hpp"\n', "a higher folder")
        self.no_problem("src/storage/cleaner/a.cpp", '#include "storage/log_map.hpp"\n')

    def test_keep_the_inside_out_of_what_users_compile(self):
        self.no_problem("include/bellwether/a.hpp", '#pragma once\n#include <string>\n#include "bellwether/error.hpp"\n')
        self.no_problem("examples/a/a.cpp", "#include <httplib.h>\n#include <bellwether/client.hpp>\n")
        for include in ('"base/bytes.hpp"', "<asio/post.hpp>", "<unistd.h>", "<httplib.h>"):
            self.one_problem("include/bellwether/a.hpp", f"#pragma once\n#include {include}\n", "a user may not have")
        self.one_problem("examples/a/a.cpp", '#include "client/appender.hpp"\n', "a user may not have")

    def test_catch_a_long_file(self):
        self.one_problem("src/base/a.cpp", "\n" * 601, "more than 600 lines")

    def test_catch_a_source_that_is_not_built(self):
        self.assertEqual(["src/base/b.cpp: no CMakeLists.txt names it"],
                         rules.problems({"src/base/b.cpp": "", "src/base/CMakeLists.txt": "layer(base SOURCES a.cpp bb.cpp)"}))


if __name__ == "__main__":
    sys.exit(unittest.main())
