"""Apache Kafka from its published jars: the class path of its client, and a broker of one node on loopback."""
import contextlib
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from harness import processes
from harness.waiting import DEADLINE_S, until
from small_kafka import METADATA, Connection

VERSION = "4.4.0"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "bellwether"
COPY_JARS = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies"
POM = f"""<project>
  <modelVersion>4.0.0</modelVersion><groupId>tests</groupId><artifactId>kafka</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>{VERSION}</version>
    </dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>"""
# These programs run for seconds, so the optimizing compiler and a parallel collector would only cost time.
JAVA = ["java", "-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]


def class_path() -> str:
    """Returns the class path of the broker and the client. The first call has Maven download the jars."""
    jars = CACHE / f"kafka-{VERSION}"
    if not jars.exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as work:
            pathlib.Path(work, "pom.xml").write_text(POM)
            subprocess.run(["mvn", "--batch-mode", "--quiet", "--strict-checksums", COPY_JARS, "-DincludeScope=runtime",
                            f"-DoutputDirectory={work}/jars"], cwd=work, check=True)
            # The folder appears whole or not at all. The rename fails if another test has been faster.
            with contextlib.suppress(OSError):
                pathlib.Path(work, "jars").rename(jars)
    return f"{jars}/*"


@contextlib.contextmanager
def broker() -> Iterator[int]:
    """Runs an empty Kafka, and yields its port. Settings have their defaults, but for one node and a quick test."""
    port, controller = processes.free_port(), f"127.0.0.1:{processes.free_port()}"
    java = [*JAVA, "-cp", class_path()]
    with tempfile.TemporaryDirectory(prefix="bellwether-kafka-") as folder:
        settings, log = pathlib.Path(folder, "server.properties"), pathlib.Path(folder, "log")
        settings.write_text(f"""
            process.roles=broker,controller
            node.id=1
            controller.quorum.voters=1@{controller}
            controller.listener.names=CONTROLLER
            listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://{controller}
            advertised.listeners=PLAINTEXT://127.0.0.1:{port}
            log.dirs={folder}/data
            log.cleaner.dedupe.buffer.size=2097152
            group.initial.rebalance.delay.ms=0
            offsets.topic.num.partitions=1
            offsets.topic.replication.factor=1
            transaction.state.log.num.partitions=1
            transaction.state.log.replication.factor=1
            transaction.state.log.min.isr=1
            """)
        subprocess.run([*java, "kafka.tools.StorageTool", "format", "--cluster-id", "MkU3OEVBNTcwNTJENDM2Qg",
                        "--config", settings], stdout=subprocess.DEVNULL, check=True)
        with open(log, "wb") as output:
            process = processes.start([*java, "kafka.Kafka", settings], stdout=output, stderr=output)

        def serves() -> bool:
            assert process.poll() is None, log.read_text()
            with Connection(port) as kafka:
                return bool(kafka.ask(METADATA, 1)["brokers"])
        try:
            until(serves, "Kafka serves", 3 * DEADLINE_S)
            yield port
        finally:
            processes.kill(process)
