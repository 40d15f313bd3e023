"""Debezium in a worker of Kafka Connect, which follows a table of the orders in PostgreSQL."""
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
from typing import Any

import postgres
from apache_kafka import CONNECT
from harness import processes
from harness.waiting import until
from transaction_programs import Connect

EXTRACT = "org.apache.kafka.connect.transforms.ExtractField$Value"


class Debezium(Connect):
    artifacts = [*CONNECT, "io.debezium:debezium-connector-postgres:3.8.0.Final"]

    def prepare(self) -> str:
        server = postgres.programs_of_postgres()
        assert server, "PostgreSQL is not installed"
        self.port = processes.free_port()
        self.start_database(server)
        psql = f"{server.with_name('psql')} -q -h 127.0.0.1 -p {self.port} -U postgres"
        create = [*psql.split(), "-c", "CREATE TABLE orders (number integer PRIMARY KEY)"]
        until(lambda: subprocess.run(create, capture_output=True).returncode == 0, "PostgreSQL makes the table")
        insert = f"tail -n +1 -f \"$0\" | sed -u 's/.*/INSERT INTO orders VALUES (&);/' | {psql}"
        self.stage.callback(processes.kill, processes.start(["sh", "-c", insert, self.stage.file.name]))
        super().prepare()
        return f"{self.name}.public.orders"

    def start_database(self, server: pathlib.Path) -> None:
        data = self.stage.enter_context(tempfile.TemporaryDirectory(prefix="bellwether-postgres-"))
        options: dict[str, Any] = {"cwd": data, "stderr": subprocess.STDOUT,
                                   "stdout": self.stage.enter_context(open(self.folder / "postgres.log", "w"))}
        if os.geteuid() == 0:
            shutil.chown(data, postgres.USER)
            options["user"] = postgres.USER
        subprocess.run([server.with_name("initdb"), "--no-sync", "-A", "trust", "-U", "postgres", data], check=True,
                       **options)
        running = processes.start([server, "-D", data, "-h", "127.0.0.1", "-p", self.port, "-k", "",
                                   "-c", "wal_level=logical"], **options)
        self.stage.callback(running.wait)
        self.stage.callback(running.send_signal, signal.SIGQUIT)

    def connector(self) -> dict[str, str]:
        """The transforms reduce each change to the number of its order."""
        return {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
                "database.hostname": "127.0.0.1", "database.port": str(self.port), "database.user": "postgres",
                "database.dbname": "postgres", "topic.prefix": self.name, "transforms": "after,number",
                **{f"transforms.{field}.{key}": value for field in ("after", "number")
                   for key, value in (("type", EXTRACT), ("field", field))}}
