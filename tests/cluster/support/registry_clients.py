"""The clients of a schema registry at pinned versions."""
import json
import pathlib
import subprocess

from client_drivers import PIP, PYTHON_MEMBERS, installed, skip_without_installer
from harness.cluster import Node

APPLICATION = pathlib.Path(__file__).resolve().with_name("serializers") / "main.py"
# The extras bring the HTTP client. The other three packages do the encoding, so they decide what the tests see.
SERIALIZERS = (PYTHON_MEMBERS["librdkafka"][0].replace("==", "[avro,json,protobuf]=="),
               "fastavro==1.17.0", "jsonschema==4.26.0", "protobuf==7.37.1")


def serializers_path() -> pathlib.Path:
    """Returns a PYTHONPATH for `python3` with confluent-kafka and its serializers. The first call downloads them."""
    skip_without_installer("librdkafka")
    return installed("+".join(SERIALIZERS), *PIP)


def python_with_serializers() -> list[str]:
    """Returns the beginning of a command, to which the caller adds a program and its arguments."""
    return ["env", f"PYTHONPATH={serializers_path()}", "python3"]


def application_command(mode: str, settings: dict[str, dict[str, str]], *more: object) -> list[str]:
    """Returns the command for serializers/main.py, which describes the arguments."""
    return [*python_with_serializers(), str(APPLICATION), mode, json.dumps(settings), *map(str, more)]


def run_application(node: Node, mode: str = "rounds", *more: object) -> bytes:
    """Runs one round, or another mode, with the node as the registry and without Kafka. Returns the output."""
    command = application_command(mode, {"registry": {"url": f"http://{node.address}"}}, *more)
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=300)
    if done.returncode != 0:
        raise AssertionError(done.stderr.decode()[-5000:])
    return done.stdout
