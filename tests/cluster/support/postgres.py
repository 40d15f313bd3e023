"""PostgreSQL servers that Patroni runs by the configuration of deploy/patroni, and a client that writes to them."""
import collections
import http.client
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
import threading

from harness import processes
from harness.waiting import until

HERE = pathlib.Path(__file__).resolve().parent
EXAMPLE = HERE.parents[2] / "deploy" / "patroni"
PYTHON = "/usr/bin/python3"  # Debian's, which finds Debian's modules
USER = "postgres"  # who runs the servers if we are root, which PostgreSQL refuses
DRIVERS = {"consul": "consul", "etcd3": "etcd"}  # Patroni's, and the module that each needs
# Patroni gives up its lock before `ttl` has passed if that is at least loop_wait + 2 * retry_timeout.
TIMES = {"ttl": 10, "loop_wait": 1, "retry_timeout": 3}
SQL_PORT, API_PORT = 5432, 8008
# All members share this name, because Consul's driver takes only one address.
STORE_NAME = "store"
STORE_FLAGS = ("--session-ttl-min", "1s", "--name", STORE_NAME)

# A machine: when its first process is killed, the kernel kills all others in it. PostgreSQL would outlive Patroni
# otherwise.
NAMESPACES = ["unshare", "--pid", "--ipc", "--fork", "--kill-child", "--mount-proc"]
AS_ROOT = ('[ -z "$HOSTS" ] || mount --bind "$HOSTS" /etc/hosts; '
           f"setpriv --reuid={USER} --regid={USER} --clear-groups ")


def programs_of_postgres():
    return max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"), default=None,
               key=lambda path: int(path.parts[-3]))


def why_not(driver):
    """Why no such server can run here; None: one can."""
    missing = [program for program in ("patroni", "unshare", "setpriv") if not shutil.which(program)]
    if programs_of_postgres() is None:
        missing.append("postgresql")
    missing += [f"python3-{module}" for module in ("psycopg2", DRIVERS[driver])
                if subprocess.run([PYTHON, "-c", f"import {module}"], capture_output=True, check=False).returncode != 0]
    if missing:
        return f"not installed: {', '.join(missing)}"
    probe = subprocess.run([*namespaces(), "true"], capture_output=True, check=False)
    return None if probe.returncode == 0 else f"no process namespaces here: {probe.stderr.decode().strip()}"


def environment_for(driver, addresses, login=None):
    """Where the store is, as Patroni takes it; Consul's driver knows one address only. `login`: the file with the
    nodes' authority, and a token."""
    protocol, user, (authority, token) = ("https", "patroni", login) if login else ("http", "", ("", ""))
    if driver == "consul":
        settings = {"URL": f"{protocol}://{addresses[0]}", "TOKEN": token}
    else:
        settings = {"HOSTS": ",".join(addresses), "PROTOCOL": protocol, "USERNAME": user, "PASSWORD": token}
    return {f"PATRONI_{driver.upper()}_{name}": str(value) for name, value in {**settings, "CACERT": authority}.items()}


def namespaces():
    return NAMESPACES if os.geteuid() == 0 else [*NAMESPACES, "--user", "--map-current-user"]


class Server:
    """A machine with Patroni and its PostgreSQL server, which die together."""

    def __init__(self, pair, number, ip, ports, store, entrance=(), hosts=""):
        self.name = f"postgres{number}"
        self.pair, self.store = pair, store
        self.api, self.sql = (f"{ip}:{port}" for port in ports)
        self.entrance = list(entrance)
        self.environment = {**os.environ, "HOME": str(pair.folder), "HOSTS": str(hosts),
                            "PATRONI_POSTGRESQL_BIN_DIR": str(programs_of_postgres().parent)}
        self.log = pair.folder / f"{self.name}.log"
        self.configuration = pair.folder / f"{self.name}.yml"
        self.configuration.write_text(self.configured(number))
        self.process = None

    def configured(self, number):
        """The example's file, with this server's addresses and with shorter times."""
        text = (EXAMPLE / f"{self.name}.yml").read_text()
        changes = {rf"127\.0\.0\.1:810{number}": self.api, rf"127\.0\.0\.1:550{number}": self.sql,
                   r"127\.0\.0\.1/32": self.pair.network,
                   # In /dev/shm a server that is killed would leave files behind.
                   r"( +)parameters:\n": r"\g<0>\g<1>  dynamic_shared_memory_type: mmap\n",
                   **{rf"\b{name}: \d+": f"{name}: {value}" for name, value in self.pair.times.items()}}
        for pattern, replacement in changes.items():
            text = re.sub(pattern, replacement, text)
        return text

    def start(self):
        # Each line of the input has variables with which Patroni starts anew. The machine's first process only waits,
        # because it has to bury a PostgreSQL server that has ended.
        run = ('exec 3<&0; while read -r line; do [ -z "$pid" ] || { kill $pid; wait $pid; }; eval "export $line"; '
               f'{AS_ROOT if os.geteuid() == 0 else ""}patroni "$0" & pid=$!; done <&3 & wait')
        with open(self.log, "ab") as log:
            self.process = processes.start([*self.entrance, *namespaces(), "sh", "-c", run, self.configuration],
                                           cwd=self.pair.folder, env=self.environment, stdin=subprocess.PIPE,
                                           stdout=log, stderr=log, bufsize=0)
        self.restart_patroni()

    def restart_patroni(self) -> None:
        """Ends Patroni by SIGTERM if it runs, and starts it with the login that the pair has now."""
        settings = environment_for(self.pair.driver, self.store, self.pair.login)
        line = shlex.join(f"{name}={value}" for name, value in settings.items())
        self.process.stdin.write(f"{line}\n".encode())

    def ctl(self, *arguments: str) -> None:
        """Runs patronictl with the login that the pair has now."""
        environment = {**self.environment, **environment_for(self.pair.driver, self.store, self.pair.login)}
        subprocess.run(["patronictl", "-c", self.configuration, *arguments], env=environment, check=True, timeout=120,
                       stdout=subprocess.DEVNULL)

    def wait_for_rounds(self, count: int = 2) -> None:
        """Waits until Patroni has found the store and the pair in order so many times more."""
        def rounds() -> int:
            return self.log.read_text().count("no action. I am")
        wanted = rounds() + count
        until(lambda: rounds() >= wanted, f"Patroni of {self.name} reaches the store")

    def kill(self):
        """kill -9 of everything on this machine."""
        processes.kill(self.process)
        self.process.stdin.close()

    @property
    def address(self):
        """For a client of PostgreSQL."""
        host, port = self.sql.split(":")
        password = re.search(r"username: postgres, password: ([^}]+)", self.configuration.read_text()).group(1)
        return f"host={host} port={port} user=postgres password={password} dbname=postgres"

    def members(self):
        """What Patroni says of the pair: {name: (role, state)}."""
        connection = http.client.HTTPConnection(self.api, timeout=5)
        try:
            connection.request("GET", "/cluster")
            members = json.loads(connection.getresponse().read())["members"]
        finally:
            connection.close()
        return {member["name"]: (member["role"], member["state"]) for member in members}


class Pair:
    """Two servers; close() leaves neither process nor file behind."""

    def __init__(self, driver, network="127.0.0.1/32", login=None, **times):
        self.driver, self.network, self.login, self.times = driver, network, login, {**TIMES, **times}
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="bellwether-postgres-"))
        if os.geteuid() == 0:
            shutil.chown(self.folder, USER, USER)
        self.servers = []
        self.writer = None

    def add_server(self, ip, ports, store, **options):
        if self.servers:  # else this one would look again only after the 10 s that Patroni waits by default
            first = self.servers[0]
            until(lambda: first.members().get(first.name) == ("leader", "running"), f"{first.name} leads")
        self.servers.append(Server(self, len(self.servers) + 1, ip, ports, store, **options))
        self.servers[-1].start()

    def add_servers_beside(self, nodes):
        """Starts a server on each of the first two members' machines, as deploy/patroni/README.md describes."""
        names = self.folder / "hosts"
        names.write_text("127.0.0.1 localhost\n" + "".join(f"{node.host.ip} {STORE_NAME}\n" for node in nodes))
        addresses = [node.address for node in nodes]
        if self.driver == "consul":
            addresses = [f"{STORE_NAME}:{nodes[0].port}"]
        for node in nodes[:2]:
            self.add_server(node.host.ip, (API_PORT, SQL_PORT), addresses, entrance=node.host.entrance, hosts=names)

    def wait_until_whole(self):
        """Until one leads and the other is its synchronous standby, as both say. Returns the one that leads."""
        def whole():
            seen = [server.members() for server in self.servers]
            leaders = [server for server in self.servers if seen[0].get(server.name) == ("leader", "running")]
            roles = sorted(role for role, _ in seen[0].values())
            return leaders[0] if leaders and roles == ["leader", "sync_standby"] and seen[0] == seen[1] else None
        return until(whole, "the PostgreSQL servers are a pair", seconds=120)

    def start_writer(self):
        self.writer = Writer(self.servers)

    def lost_rows(self, server):
        """The numbers of those that were acknowledged and are not there, or more than once."""
        acknowledged = self.writer.rows
        done = subprocess.run([PYTHON, HERE / "rows.py", "read", server.address], capture_output=True, text=True,
                              check=True, timeout=60)
        stored = collections.Counter(map(int, done.stdout.split()))
        return [row.number for row in acknowledged if stored[row.number] != 1]

    def describe(self, lines=40):
        return "\n".join(f"--- {server.name} ({server.sql})\n" + "\n".join(server.log.read_text().splitlines()[-lines:])
                         for server in self.servers if server.log.exists())

    def close(self):
        if self.writer:
            self.writer.close()
        for server in self.servers:
            server.kill()
        if "BELLWETHER_KEEP" in os.environ:
            print(f"kept: {self.folder}")
        else:
            shutil.rmtree(self.folder, ignore_errors=True)


Write = collections.namedtuple("Write", "server timeline number began ended")


class Writer:
    """Commits numbered rows at whichever server takes them, and keeps what was acknowledged, in this order."""

    def __init__(self, servers):
        addresses = [f"{server.name}={server.address}" for server in servers]
        self.process = processes.start([PYTHON, HERE / "rows.py", "write", *addresses], stdout=subprocess.PIPE,
                                       text=True)
        self.seen = {"row": [], "probe": []}
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self):
        for line in self.process.stdout:
            kind, server, timeline, number, began, ended = line.split()
            self.seen[kind].append(Write(server, int(timeline), int(number), float(began), float(ended)))

    @property
    def rows(self):
        return list(self.seen["row"])

    def wait_for_row(self, since, but_at=None):
        """The first one that was begun after this time, and at another server than the named one."""
        def found():
            return next((row for row in reversed(self.rows) if row.began > since and row.server != but_at), None)
        until(found, "a server takes rows", seconds=120)
        return next(row for row in self.rows if row.began > since and row.server != but_at)

    def longest_gap(self, since):
        """The longest time without an acknowledged row from this moment on, in seconds."""
        ended = [since, *(row.ended for row in self.rows if row.ended > since)]
        return max((later - earlier for earlier, later in zip(ended, ended[1:])), default=0)

    def writes_beside_the_next_primary(self, since=0.0):
        """Those that a server took after another one had taken some with the same timeline or a later one."""
        writes = sorted((write for kind in self.seen.values() for write in list(kind) if write.began > since),
                        key=lambda write: write.ended)
        first = {}
        for write in writes:
            first.setdefault((write.timeline, write.server), write)
        return [(write, other) for write in writes for other in first.values()
                if other.server != write.server and other.timeline >= write.timeline and write.began > other.ended]

    def close(self):
        processes.kill(self.process)
        self.reader.join()
        self.process.stdout.close()
