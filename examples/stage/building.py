"""Finds or builds the node and an example's program, and says what to install where something is missing."""
import os
import pathlib
import shutil
import subprocess
import sys

EXAMPLES = pathlib.Path(__file__).resolve().parents[1]
CHECKOUT = EXAMPLES.parent if (EXAMPLES.parent / "src/library").is_dir() else None
LANGUAGES = {"orders": ["c++", "node"], "worker": ["c++", "python"], "invoices": ["python"], "emails": ["python"],
             "job": ["c++", "go"], "config": ["c++", "go"], "peers": ["c++", "python"]}
KAFKA_CLIENT = ("confluent_kafka", "python3-confluent-kafka")
PYTHON_CLIENTS = {"worker": KAFKA_CLIENT, "invoices": KAFKA_CLIENT, "peers": ("consul", "python3-consul")}
DEBIANS_GO_PACKAGES = pathlib.Path("/usr/share/gocode")
# The examples import etcd's client by its path in 3.4, which Debian 12 has. From 3.5 on it has the second path.
ETCD_CLIENT_PATHS = ("go.etcd.io/etcd/clientv3", "go.etcd.io/etcd/client/v3")


class Missing(Exception):
    """Something is not installed."""

    def __init__(self, what: str, packages: str, installer: str = "On Debian: apt-get") -> None:
        super().__init__(f"{what} is missing. {installer} install {packages}")


class BuildFailed(Exception):
    """A build has failed, and has said why."""


def succeeds(*command: object) -> bool:
    words = [str(word) for word in command]
    return shutil.which(words[0]) is not None and subprocess.run(words, capture_output=True).returncode == 0


def build(*command: object, advice: str = "", **variables: str) -> None:
    if subprocess.run([str(word) for word in command], env=os.environ | variables).returncode != 0:
        raise BuildFailed(f"The build has failed. {advice}".strip())


def built_in_checkout(target: str) -> pathlib.Path:
    assert CHECKOUT
    print(f"--- Building {target}. The first time takes minutes.", flush=True)
    build(CHECKOUT / "tools/build", "quick", target, advice=f"{CHECKOUT}/tools/setup installs what it needs.")
    return CHECKOUT / "build/quick/bin" / target


def node_program() -> pathlib.Path:
    folder = os.environ.get("BELLWETHER_BIN") or None
    if CHECKOUT and not folder:
        return built_in_checkout("bellwether-node")
    found = shutil.which("bellwether-node", path=folder)
    if not found:
        raise Missing(f"bellwether-node, in {folder or 'the PATH'},", "./bellwether_*.deb")
    return pathlib.Path(found).resolve()


def cpp_program(name: str, built: pathlib.Path | None, git: str) -> pathlib.Path:
    target = f"example-{name}"
    if built and (built / target).exists():
        return (built / target).resolve()
    if name == "orders" and not succeeds("pkg-config", "cpp-httplib"):
        raise Missing("The library cpp-httplib", "libcpp-httplib-dev pkgconf")
    if built:
        raise BuildFailed(f"{built} has no {target}. Build the target of that name.")
    if CHECKOUT and not git:
        return built_in_checkout(target)
    if not shutil.which("cmake") or not shutil.which(os.environ.get("CXX", "c++")):
        raise Missing("CMake 4.4, make or GCC 16", "cmake make gxx", "With conda-forge: micromamba")
    if not os.access(EXAMPLES, os.W_OK):
        raise BuildFailed(f"Nothing can be built in {EXAMPLES}. Copy that folder, and run the copy.")
    folder = EXAMPLES / "build"
    build("cmake", "-S", EXAMPLES, "-B", folder, "--log-level=WARNING", f"-DBELLWETHER_GIT={git}", advice="" if git else
          "Install libbellwether-dev, or name the library's prefix in CMAKE_PREFIX_PATH, or its sources by --git URL.")
    build("cmake", "--build", folder, "--parallel", os.cpu_count() or 1, "--target", target)
    return folder / target


def python_command(name: str) -> list[object]:
    """Debian's packages are for Debian's Python, which need not be the one that runs this script."""
    if name == "emails":
        if not succeeds(sys.executable, "-c", "from confluent_kafka import ShareConsumer"):
            raise Missing("A Kafka client with share groups", "'confluent-kafka>=2.15'", "In a venv: pip")
        return [sys.executable, EXAMPLES / name / f"{name}.py"]
    module, package = PYTHON_CLIENTS[name]
    for python in (sys.executable, "/usr/bin/python3"):
        if succeeds(python, "-c", f"import {module}"):
            return [python, EXAMPLES / name / f"{name}.py"]
    raise Missing(f"Python's module {module}", package)


def go_program(name: str, folder: pathlib.Path) -> pathlib.Path:
    client = next((path for path in ETCD_CLIENT_PATHS if (DEBIANS_GO_PACKAGES / "src" / path).is_dir()), None)
    if not shutil.which("go"):
        raise Missing("Go 1.27", "go", "With conda-forge: micromamba")
    if not client:
        raise Missing("etcd's client for Go", "golang-etcd-server-dev")
    original, copy = EXAMPLES / name / f"{name}.go", folder / f"{name}.go"
    # The first line makes the compiler's errors name the original.
    copy.write_text(f"//line {original}:1\n" + original.read_text().replace(ETCD_CLIENT_PATHS[0], client))
    print(f"--- Building {name}.go. The first time compiles its client, too.", flush=True)
    build("go", "build", "-ldflags=-s -w", "-o", folder / name, copy,
          GO111MODULE="off", GOFLAGS="", GOPATH=str(DEBIANS_GO_PACKAGES))
    return folder / name


def node_command(name: str) -> list[object]:
    if not succeeds("node", "-e", "fetch"):
        raise Missing("Node.js 26", "nodejs=26", "With conda-forge: micromamba")
    return ["node", EXAMPLES / name / f"{name}.mjs"]


def command_of(name: str, language: str, folder: pathlib.Path, built: pathlib.Path | None, git: str) -> list[object]:
    if language == "c++":
        return [cpp_program(name, built, git)]
    if language == "go":
        return [go_program(name, folder)]
    return python_command(name) if language == "python" else node_command(name)
