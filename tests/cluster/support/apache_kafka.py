"""Apache Kafka from its published jars: class paths for its clients, and brokers on loopback."""
import contextlib
import hashlib
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator, Sequence

from harness import processes
from harness.network import Host
from harness.waiting import DEADLINE_S, until
from small_kafka import METADATA, Connection

VERSION = "4.4.0"
# The last release of Kafka 3 is for the tests of older protocol versions, which Kafka 4 no longer uses.
VERSION_3 = "3.9.2"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "bellwether"
COPY_JARS = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"
# Kafka's jars bring the API of SLF4J 1.7, which cannot load a logger of version 2.
LOGGER = "org.slf4j:slf4j-simple:1.7.36"
BROKER = (f"org.apache.kafka:kafka_2.13:{VERSION}", LOGGER)
TOOLS = (f"org.apache.kafka:kafka-tools:{VERSION}", LOGGER)
CONNECT = [f"org.apache.kafka:connect-{name}:{VERSION}" for name in ("runtime", "file", "mirror")]
POM = """<project>
  <modelVersion>4.0.0</modelVersion><groupId>tests</groupId><artifactId>kafka</artifactId><version>1</version>
  <dependencies>{}</dependencies>
</project>"""
DEPENDENCY = "<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version></dependency>"
# These programs run for seconds, so the optimizing compiler and a parallel collector would only cost time.
JAVA = ["java", "-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"]
QUICK = ("log.cleaner.dedupe.buffer.size=2097152", "group.initial.rebalance.delay.ms=0",
         "offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1",
         "share.coordinator.state.topic.num.partitions=1", "group.share.min.record.lock.duration.ms=1000")


def class_path(artifacts: Sequence[str] = BROKER) -> str:
    """Returns the class path of artifacts that are named GROUP:NAME:VERSION. The first call has Maven download them."""
    pom = POM.format("".join(DEPENDENCY.format(*artifact.split(":")) for artifact in artifacts))
    jars = CACHE / f"jars-{hashlib.sha256(pom.encode()).hexdigest()[:12]}"
    if not jars.exists():
        CACHE.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=CACHE) as work:
            pathlib.Path(work, "pom.xml").write_text(pom)
            subprocess.run(["mvn", "--batch-mode", "--quiet", "--strict-checksums", COPY_JARS, "-DincludeScope=runtime",
                            f"-DoutputDirectory={work}/jars"], cwd=work, check=True)
            # The folder appears whole or not at all. The rename fails if another test has been faster.
            with contextlib.suppress(OSError):
                pathlib.Path(work, "jars").rename(jars)
    return f"{jars}/*"


@contextlib.contextmanager
def brokers(count: int, jvm: Sequence[str], more: Sequence[str] = (),
            hosts: Sequence[Host] = ()) -> Iterator[dict[int, "subprocess.Popen[bytes]"]]:
    """Runs an empty cluster, and yields its processes by their ports, in the order of their ids from 1."""
    ips = [host.ip for host in hosts] or ["127.0.0.1"] * count
    controllers = [f"{ip}:{processes.free_port()}" for ip in ips]
    voters = ",".join(f"{number}@{address}" for number, address in enumerate(controllers, 1))
    started = {}
    with tempfile.TemporaryDirectory(prefix="bellwether-kafka-") as folder, contextlib.ExitStack() as running:
        log = pathlib.Path(folder, "log")
        for number, controller in enumerate(controllers, 1):
            port, settings = processes.free_port(), pathlib.Path(folder, f"{number}.properties")
            settings.write_text(f"""
                process.roles=broker,controller
                node.id={number}
                controller.quorum.voters={voters}
                controller.listener.names=CONTROLLER
                listeners=PLAINTEXT://{ips[number - 1]}:{port},CONTROLLER://{controller}
                advertised.listeners=PLAINTEXT://{ips[number - 1]}:{port}
                log.dirs={folder}/{number}
                default.replication.factor={count}
                offsets.topic.replication.factor={count}
                transaction.state.log.replication.factor={count}
                transaction.state.log.min.isr={count // 2 + 1}
                share.coordinator.state.topic.replication.factor={count}
                share.coordinator.state.topic.min.isr={count // 2 + 1}
                """ + "\n".join(more))
            subprocess.run([*JAVA, "-cp", class_path(), "kafka.tools.StorageTool", "format", "--config", settings,
                            "--cluster-id", "MkU3OEVBNTcwNTJENDM2Qg"], stdout=subprocess.DEVNULL, check=True)
            entrance = hosts[number - 1].entrance if hosts else []
            with open(log, "ab") as output:
                started[port] = processes.start([*entrance, *jvm, "-cp", class_path(), "kafka.Kafka", settings],
                                                stdout=output, stderr=output)
            running.callback(processes.kill, started[port])

        def serves(port: int, ip: str) -> bool:
            assert started[port].poll() is None, log.read_text()
            with Connection(port, host=ip) as kafka:
                return len(kafka.ask(METADATA, 1)["brokers"]) == count
        until(lambda: all(map(serves, started, ips)), "Kafka serves", 3 * DEADLINE_S)
        yield started


@contextlib.contextmanager
def broker() -> Iterator[int]:
    """Runs an empty Kafka, and yields its port. Settings have their defaults, but for one node and a quick test."""
    with brokers(1, JAVA, QUICK) as (port,):
        yield port
