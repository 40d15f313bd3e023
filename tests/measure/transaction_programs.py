"""Other people's programs that process the topic `orders` exactly once, and the stage on which they run.

The orders are the numbers from 0. Each program writes a topic of its own, whose values end with the order."""
import collections
import contextlib
import json
import os
import pathlib
import sys
import time
import urllib.request
from collections.abc import Callable

import apache_kafka
from apache_kafka import CONNECT
from client_drivers import DRIVERS, NPM, PIP, go_program, installed
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from harness import processes
from harness.waiting import until

# Flink has the newest version for which its Kafka connector is released.
FLINK = ["org.apache.flink:flink-connector-kafka:5.1.0-2.3", "org.apache.flink:flink-connector-base:2.3.0",
         *(f"org.apache.flink:flink-{name}:2.3.1" for name in ("clients", "streaming-java"))]
SPRING = ["org.springframework.kafka:spring-kafka:4.2.1"]
PARTITIONS, KEYS, TIMEOUT_S = 3, 10, 400
# This program aborts often, so others take its output as their input.
ABORTER = "franz-go-2"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def settings_for(addresses: str) -> dict[str, object]:
    return {"bootstrap.servers": addresses, "log_level": 0, "reconnect.backoff.max.ms": 200,
            "topic.metadata.refresh.interval.ms": 5000}


def make_topic(addresses: str, name: str, partitions: int = PARTITIONS, config: dict[str, str] = {}) -> None:
    admin = AdminClient(settings_for(addresses))
    admin.create_topics([NewTopic(name, partitions, len(addresses.split(",")), config=config)])[name].result()


def java(artifacts: list[str], *words: object) -> list[object]:
    return [*apache_kafka.JAVA, "-Dorg.slf4j.simpleLogger.showDateTime=true",
            "-cp", apache_kafka.class_path([*artifacts, apache_kafka.LOGGER]), *words]


class Output:
    """Follows a topic from its beginning."""

    def __init__(self, addresses: str, topic: str, isolation: str = "read_committed") -> None:
        self.consumer = Consumer({**settings_for(addresses), "group.id": "audit", "enable.auto.commit": False,
                                  "isolation.level": isolation, "check.crcs": True, "fetch.error.backoff.ms": 50})
        self.partitions = [TopicPartition(topic, number, OFFSET_BEGINNING) for number in range(PARTITIONS)]
        self.consumer.assign(self.partitions)
        self.values: list[str] = []
        self.first_seen: dict[int, float] = {}
        self.ends = [0] * PARTITIONS

    def read(self) -> None:
        while (message := self.consumer.poll(0)) is not None:
            if not message.error():
                self.values.append(message.value().decode())
                self.first_seen.setdefault(int(self.values[-1].split()[-1]), time.monotonic())
                self.ends[message.partition()] = message.offset() + 1


class Stage(contextlib.ExitStack):
    """Sends the orders and reads the outputs, whenever its user waits for something."""

    def __init__(self, addresses: str, folder: pathlib.Path, rate: float) -> None:
        super().__init__()
        self.addresses, self.folder, self.rate = addresses, folder, rate
        self.sent_at: list[float] = []
        self.programs: list[Program] = []
        self.producers: list[Producer] = []
        self.outputs: list[Output] = []
        self.file = self.enter_context(open(folder / "orders", "w"))
        self.send_to(addresses)

    def send_to(self, addresses: str) -> None:
        make_topic(addresses, "orders")
        self.producers.append(Producer({**settings_for(addresses), "enable.idempotence": True}))

    def follow(self, output: Output) -> Output:
        self.outputs.append(output)
        self.callback(output.consumer.close)
        return output

    def until(self, condition: Callable[[], object], what: str) -> None:
        def step() -> object:
            order, now = len(self.sent_at), time.monotonic()
            if not order or (now - self.sent_at[-1]) * self.rate >= 1:
                self.sent_at.append(now)
                print(order, file=self.file, flush=True)
                for producer in self.producers:
                    producer.produce("orders", str(order), str(order % KEYS), partition=order % KEYS % PARTITIONS)
                    producer.poll(0)
            for output in self.outputs:
                output.read()
            for program in self.programs[:]:
                if program.process.poll() is not None:
                    program.on_exit()
            return condition()
        until(step, what, TIMEOUT_S)

    def catch_up(self, more: int = KEYS) -> None:
        """Waits until each program has committed an output for every order so far, and for `more` new ones."""
        orders = set(range(len(self.sent_at) + more))
        for program in self.programs[:]:
            self.until(lambda: orders <= program.committed.first_seen.keys(), f"{program.name} has caught up")


class Program:
    def __init__(self, stage: Stage, name: str, variant: str = "") -> None:
        self.stage, self.name, self.variant = stage, name, variant
        self.folder = stage.folder / name
        self.folder.mkdir()
        self.starts = self.exits = 0
        topic = self.prepare()
        make_topic(stage.addresses, topic)
        self.committed = stage.follow(Output(stage.addresses, topic))
        self.written = stage.follow(Output(stage.addresses, topic, "read_uncommitted"))

    def prepare(self) -> str:
        """Returns the name of the output topic."""
        return self.name

    def command(self) -> list[object]:
        raise NotImplementedError

    def start(self, *more: str) -> None:
        self.starts += 1
        with open(self.folder / f"{self.starts}.log", "w") as log:
            self.process = processes.start([*self.command(), *more], cwd=self.folder, stdout=log, stderr=log,
                                           env={**os.environ, "BELLWETHER_CLUSTERIP": self.stage.addresses})
        self.stage.programs.append(self)
        self.stage.callback(processes.kill, self.process)

    def on_exit(self) -> None:
        raise AssertionError(f"{self.name} has exited")

    def kill(self) -> None:
        """Kills the program just after it has written, so that a transaction is likely to be open."""
        order = len(self.stage.sent_at)
        self.stage.until(lambda: order in self.written.first_seen, f"{self.name} writes")
        processes.kill(self.process)
        self.stage.programs.remove(self)

    def crash(self) -> None:
        self.kill()
        self.start()

    def output_for(self, order: int) -> str:
        return str(order)

    def check(self, output: Output) -> None:
        difference = collections.Counter(output.values)
        difference.subtract(map(self.output_for, range(len(self.stage.sent_at))))
        assert not any(difference.values()), f"{self.name} has lost {-difference} and added {+difference}"

    def audit(self) -> None:
        """Checks what a consumer saw during the run, and what a new one reads."""
        again = self.stage.follow(Output(self.stage.addresses, self.committed.partitions[0].topic))
        self.stage.until(lambda: again.ends == self.committed.ends, f"the output of {self.name} is read again")
        self.check(self.committed)
        self.check(again)


class Librdkafka(Program):
    def prepare(self) -> str:
        return "invoices"

    def command(self) -> list[object]:
        return [sys.executable, DRIVERS.parents[2] / "examples/invoices/invoices.py"]

    def output_for(self, order: int) -> str:
        return f"invoice for {order}"


class FranzGo(Program):
    def command(self) -> list[object]:
        source = "orders" if self.name == ABORTER else ABORTER
        return [go_program("copy"), self.stage.addresses, source, self.name, self.variant]


class Copier(Program):
    """Copies each order in a transaction, after an aborted attempt if the order ends in 0. The driver exits at any
    error that its library reports, and is restarted."""

    def command(self) -> list[object]:
        return [*self.driver(), self.stage.addresses, ABORTER, self.name]

    def driver(self) -> list[object]:
        if self.name == "kafka-python":
            return ["python3", DRIVERS / "copier.py", installed(self.variant, *PIP)]
        if self.name == "platformatic":
            return ["node", DRIVERS / "copier.mjs", installed(self.variant, *NPM)]
        if self.name == "sarama":
            return [go_program("sarama")]
        return java([f"org.apache.kafka:kafka-clients:{self.variant}"], DRIVERS / "Copy.java")

    def on_exit(self) -> None:
        self.exits += 1
        self.stage.programs.remove(self)
        self.start()


class Spring(Program):
    def command(self) -> list[object]:
        return java(SPRING, DRIVERS / "Spring.java", self.stage.addresses, self.name)


class Stateful(Program):
    """Restores its state from a topic that has ended in aborted tombstones for all keys, and was then compacted."""

    def crash(self) -> None:
        self.kill()
        addresses = self.stage.addresses
        admin = AdminClient(settings_for(addresses))
        [topic] = (name for name in admin.list_topics().topics
                   if name.startswith(self.name) and name.endswith(("-changelog", "-offset")))
        producer = Producer({**settings_for(addresses), "transactional.id": "tombstones"})
        producer.init_transactions()

        def stored_keys() -> list[tuple[int, str]]:
            with HTTP.open(f"http://{addresses.split(',')[0]}/v1/topics/{topic}/messages?uncommitted") as lines:
                return [(message["partition"], message["key"]) for message in map(json.loads, lines)]
        keys = set(until(stored_keys, f"{topic} has keys"))
        producer.begin_transaction()
        for partition, key in keys:
            producer.produce(topic, None, key, partition=partition)
        producer.flush()
        producer.abort_transaction()
        until(lambda: len(stored_keys()) == len(keys), f"{topic} is compacted", TIMEOUT_S)
        self.start()


class Streams(Stateful):
    """Each start has an empty state folder, so the counts are right only if the changelog restores the store."""

    def command(self) -> list[object]:
        return java([f"org.apache.kafka:kafka-streams:{self.variant}"], f"-Djava.io.tmpdir={self.folder}",
                    DRIVERS / "Streams.java", self.stage.addresses, self.name, f"state{self.starts}")

    def output_for(self, order: int) -> str:
        return f"{order // KEYS + 1} {order}"


class Flink(Program):
    def command(self) -> list[object]:
        checkpoints = sorted(self.folder.glob("*/chk-*/_metadata"), key=lambda path: int(path.parent.name[4:]))
        return java(FLINK, f"-Djava.io.tmpdir={self.folder}", DRIVERS / "Flink.java", self.stage.addresses, self.name,
                    self.variant, f"execution.checkpointing.dir=file://{self.folder}",
                    "execution.checkpointing.interval=1s",
                    *(f"execution.state-recovery.path=file://{path}" for path in checkpoints[-1:]))

    def crash(self) -> None:
        """Restores twice from one checkpoint, since the first of these runs writes but takes no checkpoint."""
        self.kill()
        self.start("execution.checkpointing.interval=1h", "execution.checkpointing.min-pause=1h")
        super().crash()


class Connect(Stateful):
    """A distributed worker, whose source is the file of the orders."""
    artifacts = CONNECT

    def prepare(self) -> str:
        self.address = f"127.0.0.1:{processes.free_port()}"
        (self.folder / "settings").write_text(f"""
            bootstrap.servers={self.stage.addresses}
            group.id={self.name}
            listeners=http://{self.address}
            exactly.once.source.support=enabled
            plugin.discovery=service_load
            scheduled.rebalance.max.delay.ms=0
            key.converter=org.apache.kafka.connect.storage.StringConverter
            value.converter=org.apache.kafka.connect.storage.StringConverter
            """ + "".join(f"{kind}.storage.topic={self.name}-{kind}\n{kind}.storage.max.compaction.lag.ms=3000\n"
                          for kind in ("config", "offset", "status")))
        return self.name

    def command(self) -> list[object]:
        return java(self.artifacts, "org.apache.kafka.connect.cli.ConnectDistributed", "settings")

    def connector(self) -> dict[str, str]:
        return {"connector.class": "FileStreamSource", "file": self.stage.file.name, "topic": self.name,
                "transaction.boundary": "interval", "transaction.boundary.interval.ms": "1500"}

    def start(self, *more: str) -> None:
        super().start(*more)
        source = {**self.connector(), "exactly.once.support": "required"}
        request = urllib.request.Request(f"http://{self.address}/connectors/orders/config", json.dumps(source).encode(),
                                         {"Content-Type": "application/json"}, method="PUT")
        if self.starts == 1:
            until(lambda: HTTP.open(request, timeout=TIMEOUT_S).read(), "Connect takes the connector", TIMEOUT_S)


class MirrorMaker(Program):
    """Copies the orders in from Apache Kafka, and copies that copy back out to it."""

    def prepare(self) -> str:
        self.kafka = f"127.0.0.1:{self.stage.enter_context(apache_kafka.broker())}"
        self.stage.send_to(self.kafka)
        # MirrorMaker never copies a topic to the cluster that it came from, so Kafka has the second name `back`.
        clusters = {"kafka": self.kafka, "here": self.stage.addresses, "back": self.kafka}
        (self.folder / "settings").write_text("""
            clusters=kafka,here,back
            kafka->here.enabled=true
            kafka->here.topics=orders
            here->back.enabled=true
            here->back.topics=kafka.orders
            groups=audit
            dedicated.mode.enable.internal.rest=true
            listeners=http://127.0.0.1:0
            emit.heartbeats.enabled=false
            sync.group.offsets.enabled=true
            offset.lag.max=0
            sync.group.offsets.interval.seconds=2
            emit.checkpoints.interval.seconds=2
            refresh.groups.interval.seconds=5
            replication.factor=-1
            """ + "".join(f"{topic}.replication.factor=-1\n" for topic in (
            "checkpoints.topic", "heartbeats.topic", "offset-syncs.topic", "config.storage", "offset.storage",
            "status.storage")) + "".join(f"""
            {name}.bootstrap.servers={addresses}
            {name}.exactly.once.source.support=enabled
            {name}.consumer.isolation.level=read_committed
            {name}.plugin.discovery=service_load
            {name}.scheduled.rebalance.max.delay.ms=0
            """ for name, addresses in clusters.items()))
        return "kafka.orders"

    def command(self) -> list[object]:
        return java(CONNECT, "org.apache.kafka.connect.mirror.MirrorMaker", "settings")

    def audit(self) -> None:
        """A group commits the end of the original. Markers make that another offset in each of the copies."""
        super().audit()
        original, back = (self.stage.follow(Output(self.kafka, topic)) for topic in ("orders", "here.kafka.orders"))
        self.stage.until(lambda: len(original.values) == len(back.first_seen) == len(self.stage.sent_at),
                         "the orders are back in Kafka")
        original.consumer.commit(asynchronous=False)
        for copy in (self.committed, back):
            self.stage.until(lambda: [each.offset for each in copy.consumer.committed(copy.partitions)] == copy.ends,
                             f"the group's offsets in {copy.partitions[0].topic} are {copy.ends}")
        self.check(back)
