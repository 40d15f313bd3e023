"""The clients of a schema registry at pinned versions."""
import pathlib

from client_drivers import PIP, PYTHON_MEMBERS, installed, skip_without_installer

# The extras bring the HTTP client. The other three packages do the encoding, so they decide what the tests see.
SERIALIZERS = (PYTHON_MEMBERS["librdkafka"][0].replace("==", "[avro,json,protobuf]=="),
               "fastavro==1.13.1", "jsonschema==4.26.0", "protobuf==7.36.2")


def serializers_path() -> pathlib.Path:
    """Returns a PYTHONPATH for `python3` with confluent-kafka and its serializers. The first call downloads them."""
    skip_without_installer("librdkafka")
    return installed("+".join(SERIALIZERS), *PIP)


def python_with_serializers() -> list[str]:
    """Returns the beginning of a command, to which the caller adds a program and its arguments."""
    return ["env", f"PYTHONPATH={serializers_path()}", "python3"]
