"""What the sources may include and how they are laid out. docs/internals/hacking.md describes the layers.

`problems(files)` takes {path: text} and returns one line for each broken rule, so that the rules
themselves can be tested with small made-up trees (layering_test.py).
"""
import fnmatch
import re

# Each layer, and the layers that it may include besides itself. From the ground up.
MAY_INCLUDE = {
    "base": set(),
    "access": {"base"},
    "metrics": {"base"},
    "protocol": {"base"},
    "codec": {"base", "protocol"},
    "records": {"base", "protocol"},
    "election": {"base", "protocol"},
    "state": {"base", "protocol"},
    "compaction": {"base", "protocol", "records", "state"},
    "timers": {"base", "protocol", "records", "state"},
    "replication": {"base", "protocol", "records", "election", "state"},
    "storage": {"base", "protocol", "records", "state", "replication"},
    "backup": {"base", "protocol", "records", "state", "replication", "storage"},
    "transport": {"base", "access", "protocol", "codec"},
    "settings": {"base", "access", "protocol", "codec", "transport"},
    "json_input": {"base", "protocol", "records", "settings"},
    "redrive": {"base", "protocol", "records", "transport"},
    "schema": {"base"},
    "registry_state": {"base", "protocol", "state", "schema"},
    "tracing": {"base", "transport", "settings"},
    "bucket": {"base", "access", "protocol", "codec", "state", "storage", "backup", "transport", "settings"},
    "client": {"base", "access", "protocol", "codec", "records", "transport"},
    "bellwether": set(),  # the library's public headers, in include/
    "library": {"base", "access", "protocol", "codec", "transport", "settings", "client", "bellwether"},
    "producer": {"base", "protocol", "settings", "client"},
    "ctl": {"base", "access", "protocol", "codec", "records", "state", "replication", "storage", "backup", "transport", "settings",
            "client", "json_input", "bucket", "registry_state", "redrive"},
    "service": {"base", "access", "protocol", "state", "transport", "settings"},
    "login": {"base", "access", "codec", "storage", "transport", "settings", "service"},
    "node": {"base", "access", "metrics", "protocol", "codec", "election", "state", "replication", "storage", "transport", "settings",
             "client", "records", "compaction", "timers", "tracing", "service", "bucket", "login"},
}
MAY_INCLUDE["tools"] = set(MAY_INCLUDE) - {"producer", "ctl", "service", "login", "node"}

# The front ends, in src/api. None of them includes the node, and the node includes none of them.
FRONT_ENDS = {
    "api/dashboard": set(),
    "api/http": {"base", "access", "protocol", "codec", "transport", "settings", "tracing", "service"},
    "api/native": {"base", "access", "protocol", "codec", "records", "state", "transport", "settings", "service",
                   "json_input", "redrive", "api/dashboard", "api/http"},
    "api/catalog": {"base", "protocol", "state", "transport", "service", "api/grpc"},
    "api/consul": {"base", "access", "protocol", "state", "transport", "settings", "service", "api/http", "api/catalog"},
    "api/dns": {"base", "protocol", "state", "transport", "settings", "service", "api/http", "api/catalog",
                "api/consul"},
    "api/problems": {"base", "metrics", "protocol", "state", "settings", "service", "api/catalog", "api/consul"},
    "api/grpc": {"base", "transport", "tracing"},
    "api/etcd": {"base", "access", "protocol", "state", "transport", "settings", "service", "api/http", "api/grpc"},
    "api/registry": {"base", "access", "protocol", "state", "transport", "schema", "service", "api/http",
                     "registry_state"},
    "api/syslog": {"base", "access", "protocol", "transport", "service"},
    "api/kafka": {"base", "access", "protocol", "state", "records", "transport", "service"},
}
MAY_INCLUDE |= FRONT_ENDS

# The subjects of the node, and which of the others each may include. The files of src/node itself may include all of them.
INSIDE_NODE = {
    "node/options": set(),
    "node/report": set(),
    "node/links": {"node/report"},
    "node/engine": {"node/report"},
    "node/store": {"node/report", "node/engine"},
    "node/reading": {"node/report", "node/engine"},
    "node/joining": {"node/options", "node/report"},
}
MAY_INCLUDE |= {subject: MAY_INCLUDE["node"] | others for subject, others in INSIDE_NODE.items()}
MAY_INCLUDE["node"] |= set(INSIDE_NODE)
# The agent is a program of its own. Of the node it uses the flags, the log, the workers and the service manager.
MAY_INCLUDE["agent"] = {"base", "access", "protocol", "state", "storage", "transport", "settings", "client", "service", "node",
                        "node/options", "node/report", "node/engine", "api/http", "api/native", "api/catalog", "api/consul",
                        "api/dns"}
MAY_INCLUDE["server"] = {"agent", "node", *INSIDE_NODE, *FRONT_ENDS}

# A folder of src/storage may not include one of a higher rank. The log's own folders have the rank 0, and
# SegmentedLog, which connects all of them, has the highest.
STORAGE_RANKS = {"files": -3, "format": -2, "archive": -1, "cleaner": 1}

# Where a file sees more than its layer may: the codec's writer of JSON, the check that keeps simulated clusters apart,
# files in memory, and the saved login.
EXTRA = {("src/api/consul/*", "protocol/json_writer.hpp"), ("src/api/native/*", "protocol/json_writer.hpp"),
         ("src/api/problems/*", "protocol/json_writer.hpp"), ("src/api/registry/*", "protocol/json_writer.hpp"),
         ("src/tracing/otlp.cpp", "protocol/json_writer.hpp"), ("tools/simulate/*", "node/links/hello_check.hpp"),
         ("tools/simulate/world/*", "memory_folder.hpp"), ("tools/micro_bench/log_cases.cpp", "memory_folder.hpp"),
         ("tools/bench/main.cpp", "ctl/access/login_renewal.hpp")}

# The core is a pure function of its inputs: no I/O, no thread, no clock, no random source of its own.
CORE = {"protocol", "election", "state", "replication", "compaction", "timers"}
BANNED_IN_CORE = re.compile(
    r"(asio|spdlog|nlohmann|fmt)/|asio\.hpp$|sys/|"
    r"(thread|mutex|shared_mutex|condition_variable|atomic|future|semaphore|latch|barrier|stop_token|chrono|ctime|time\.h|"
    r"random|fstream|iostream|filesystem|cstdio|stdio\.h|unistd\.h|fcntl\.h|pthread\.h)$")

# Libraries that cost each file seconds of compiler time: only where they are needed, the heaviest never in a header.
ASIO_LAYERS = {"transport", "tracing", "bucket", "client", "library", "producer", "ctl", "login", "node", "agent", "tools",
               *FRONT_ENDS} - {"api/dashboard"}
JSON_LAYERS = {"codec", "storage", "backup", "node", "client", "library", "ctl", "api/native", "api/consul", "tools",
               "json_input", "bucket", "login", "agent", "schema", "api/registry", "redrive", "tracing"}
NEVER_IN_HEADER = re.compile(r"nlohmann/json\.hpp$")
# The codec's own headers may hold the heavy one, since no other layer may include them.
CODEC_PRIVATE = "protocol/json*"

# A front end parses a client's JSON in one place, which bounds it first.
# `ordered_json` only lays out the node's own answers.
PARSES_JSON = re.compile(r"\b[Jj]son::(sax_)?parse\(|JsonToBinary|JsonStringToMessage")
MAY_PARSE_JSON = {"src/api/native/topics/topic_bodies.cpp", "src/api/consul/json_fields.cpp", "src/api/etcd/json.cpp"}

# What users compile includes the standard library and the public headers. An example may also serve HTTP.
USERS_HAVE = {"include": re.compile(r"\w+|bellwether/\w+\.hpp"), "examples": re.compile(r"\w+|bellwether/\w+\.hpp|httplib\.h")}

LINES_MAX = 600
EXAMPLE_LINES_MAX = 60
BANNED_WORDS = {
    r"\busing namespace std;": "write std:: where it is used",
    r"#include <cassert>|(?<![_\w])assert\(": "BELLWETHER_ASSERT is on in every build",
    r"\b(TODO|FIXME|XXX)\b": "finish it, or write an issue",
    r"\b(sleep_for|usleep)\([^;]*;(?!\s*//)": "wait for a condition with a deadline, or say beside it why not",
}

# Only the files in tools/lint-exempt.txt may use these former names of types. Each has at most one alias elsewhere.
FORMER_TYPES = re.compile(
    r"\b(NamedLog|MemberLogs|ChangeLogRequest|OfLog|Log(s|Id|View|Service|Message|Call|Retention|Model|Clients|Census)|"
    r"ForgetParts|Part(Id|From|Span|Want|s?Read|Fault|Since|Time|Reader|Finder|Search|Waiters)|"
    r"Reader(Limits|Terms|Move|sText|Model)|(Set|Remove)Places|RemoveReader|(Set)?Agreement|"
    r"StoredGroup|GroupPicker|GroupQueue|(state|command)::(Part|Readers?|Place)|client::LogReading)\b")
# These names mean something else in other layers.
FORMER_TYPES_OF_LAYER = {"state": re.compile(r"\b(Part|Readers?|Place)\b"), "client": re.compile(r"\bLogReading\b")}
ALIAS_COMMENT_OR_STRING = re.compile(r'^using \w+ = \w+;$|//.*|"(?:\\.|[^"\\\n])*"', re.MULTILINE)

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]', re.MULTILINE)
CODEC_FILES = ("codec*", "frame*", "json*", "*_codec*", "*_json*")
# The schema registry's stored form, which bellwetherctl reads in a backup.
REGISTRY_STATE_FILES = ("api/registry/keys", "api/registry/records", "api/registry/view")


def layer_of(path):
    """src/protocol/frame.hpp -> codec, src/node/reading/tails.hpp -> node/reading; a path that includes use, protocol/frame.hpp,
    is understood as well."""
    parts = path.removeprefix("src/").split("/")
    if "/".join(parts).rpartition(".")[0] in REGISTRY_STATE_FILES:
        return "registry_state"
    if "/".join(parts[:2]) in INSIDE_NODE | FRONT_ENDS:
        return "/".join(parts[:2])
    if parts[0] == "protocol" and any(fnmatch.fnmatch(parts[-1], name) for name in CODEC_FILES):
        return "codec"
    return parts[0]


def is_extra(path, include):
    return any(fnmatch.fnmatch(path, who) and fnmatch.fnmatch(include, what) for who, what in EXTRA)


def is_of_same_tool(path, include, files):
    """tools/simulate/checks/history.cpp may include "world/disk.hpp": the tool's own, from its folder on."""
    return path.startswith("tools/") and "/".join(path.split("/")[:2]) + "/" + include in files


def own_include(path, layer, include, files):
    target = layer_of(include)
    if target == layer == "storage" and not path.startswith("src/storage/segmented_log."):
        if STORAGE_RANKS.get(include.split("/")[1], 0) > STORAGE_RANKS.get(path.split("/")[2], 0):
            return f"{path}: \"{include}\" is in a higher folder of storage"
    if target == layer or is_extra(path, include):
        return None
    if is_of_same_tool(path, include, files):
        return None
    if target not in MAY_INCLUDE:
        return f"{path}: \"{include}\" is in no layer (write it from src/ on)"
    if fnmatch.fnmatch(include, CODEC_PRIVATE) and layer != "codec":
        return f"{path}: \"{include}\" is the codec's own"
    if target not in MAY_INCLUDE[layer]:
        return f"{path}: {layer} must not include {target} (\"{include}\")"
    return None


def library_include(path, layer, include):
    layer = "node" if layer in INSIDE_NODE else layer
    if layer in CORE and BANNED_IN_CORE.search(include):
        return f"{path}: the core must not include <{include}>"
    if path.endswith(".hpp") and NEVER_IN_HEADER.search(include) and not fnmatch.fnmatch(path, f"src/{CODEC_PRIVATE}"):
        return f"{path}: <{include}> is too heavy for a header"
    if include == "asio.hpp":
        return f"{path}: <asio.hpp> is all of Asio; include its narrow headers"
    if include.startswith("asio/") and layer not in ASIO_LAYERS:
        return f"{path}: {layer} must not include Asio"
    if include.startswith("prometheus/") and layer != "metrics":
        return f"{path}: {layer} must not include prometheus-cpp; metrics/ is for that"
    if include.startswith("nghttp2/") and layer != "api/grpc":
        return f"{path}: {layer} must not include nghttp2; api/grpc/ is for that"
    if include.startswith("nlohmann/") and layer not in JSON_LAYERS:
        return f"{path}: {layer} must not include JSON"
    return None


def include_problems(path, text, files):
    layer = layer_of(path)
    if layer not in MAY_INCLUDE:
        return [f"{path}: the folder is in no layer"]
    found = []
    for quote, include in INCLUDE.findall(text):
        found.append(own_include(path, layer, include, files) if quote == '"' else
                     library_include(path, layer, include))
    return [problem for problem in found if problem]


def public_include_problems(path, text):
    users_have = USERS_HAVE[path.split("/")[0]]
    return [f"{path}: a user may not have {include}" for _, include in INCLUDE.findall(text) if not users_have.fullmatch(include)]


def layout_problems(path, text):
    found = []
    if text.count("\n") > LINES_MAX:
        found.append(f"{path}: more than {LINES_MAX} lines; does it still have one job?")
    if path.endswith(".hpp") and "#pragma once" not in text:
        found.append(f"{path}: a header needs #pragma once")
    if re.search(r"(^|/)(utils?|helpers?|misc|common)\b", path):
        found.append(f"{path}: name it for what it holds")
    if layer_of(path) in FRONT_ENDS and path not in MAY_PARSE_JSON and PARSES_JSON.search(text):
        found.append(f"{path}: a client's JSON is bounded before it is parsed; see api/consul/json_fields.hpp")
    for pattern, advice in BANNED_WORDS.items():
        if match := re.search(pattern, text):
            found.append(f"{path}: '{match.group()}': {advice}")
    return found


def former_type_problems(path: str, text: str) -> list[str]:
    code = ALIAS_COMMENT_OR_STRING.sub("", text)
    patterns = [FORMER_TYPES, FORMER_TYPES_OF_LAYER.get(layer_of(path))]
    names = {match.group() for pattern in patterns if pattern for match in pattern.finditer(code)}
    return [f"{path}: {name} is a former name; write topic, partition, consumer group or batch" for name in sorted(names)]


def is_named(path, files):
    """Whether a CMakeLists.txt beside or above it lists this file."""
    folder = path.rpartition("/")[0]
    while folder:
        name = re.escape(path.removeprefix(folder + "/"))
        if re.search(rf"(?<![\w/.]){name}(?![\w/.])", files.get(f"{folder}/CMakeLists.txt", "")):
            return True
        folder = folder.rpartition("/")[0]
    return False


def unbuilt_sources(files):
    """A source that no CMakeLists.txt names is dead, or was forgotten."""
    return [f"{path}: no CMakeLists.txt names it" for path in files
            if path.endswith(".cpp") and not is_named(path, files)]


def problems(files, exempt=frozenset()):
    found = []
    for path, text in sorted(files.items()):
        if path.endswith((".cpp", ".hpp")):
            if path.startswith(("src/", "tools/")):
                found += include_problems(path, text, files)
            elif path.split("/")[0] in USERS_HAVE:
                found += public_include_problems(path, text)
            found += layout_problems(path, text)
            if path not in exempt and path.split("/")[0] not in USERS_HAVE:
                found += former_type_problems(path, text)
    return found + unbuilt_sources(files)
