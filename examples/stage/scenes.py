"""What happens around each example, and what is checked. The scene is the same for both of its languages."""
import base64
import collections
import itertools
import json
import signal
import threading
from collections.abc import Sequence

from stage.cluster import Cluster, free_port, request
from stage.program import Failure, Program, environment, until


def demand_equal(what: str, expected: list[str], seen: list[str]) -> None:
    lost = collections.Counter(expected) - collections.Counter(seen)
    extra = collections.Counter(seen) - collections.Counter(expected)
    if lost:
        raise Failure(f"Of {what} {lost.total()} are lost, the first being '{next(iter(lost))}'.")
    if extra:
        raise Failure(f"Of {what} {extra.total()} are doubled or unknown, the first being '{next(iter(extra))}'.")
    if seen != expected:
        raise Failure(f"The order of {what} is wrong.")


class Scene:
    """step() is called again and again on another thread, while the main thread kills masters."""
    steps_are: str
    # The time between two steps, which lets people read along.
    rest_s = 0.3

    def __init__(self, cluster: Cluster, command: Sequence[object], language: str, is_quiet: bool,
                 waits_for_ttl: bool) -> None:
        self.cluster = cluster
        self.command = command
        self.language = language
        self.is_quiet = is_quiet
        self.waits_for_ttl = waits_for_ttl
        self.programs: list[Program] = []
        self.screen = threading.Lock()

    def show(self, who: str, line: str) -> None:
        if not self.is_quiet:
            with self.screen:
                print(f"{who:>12} | {line}" if who else f"--- {line}", flush=True)

    def tell(self, sentence: str) -> None:
        self.show("", sentence)

    def start(self, name: str, *arguments: object) -> Program:
        variables = environment(BELLWETHER_CLUSTERIP=self.cluster.members)
        self.programs.append(Program(name, [*self.command, *arguments], self.cluster.folder, variables, self.show))
        return self.programs[-1]

    def begin(self) -> None:
        """Starts the example's programs."""
        raise NotImplementedError

    def step(self, number: int) -> None:
        """Gives the programs one thing to do, and returns when they have done it. Numbers begin with 1."""
        raise NotImplementedError

    def end(self, steps: int) -> str:
        """Lets a program of the example fail, checks everything, and returns what has held."""
        raise NotImplementedError


class Orders(Scene):
    steps_are = "orders"

    def begin(self) -> None:
        self.tell("Two copies of the service start. An impatient customer sends each order to both.")
        self.ports = [free_port(), free_port()]
        for name, port in zip("ab", self.ports):
            service = self.start(f"service-{name}", port)
            service.until(lambda: service.said("listens"), "listens")

    def step(self, number: int) -> None:
        for port in self.ports:
            status, text = request(port, "PUT", f"/orders/{number}", "two pizzas")
            if status != 200:
                raise Failure(f"Order {number} has got the status {status}: {text}")

    def end(self, steps: int) -> str:
        sent = [f"order {number}: two pizzas" for number in range(1, steps + 1)]
        demand_equal("the orders in the log", sent, self.cluster.messages("orders"))
        return "Each order was sent twice, and is in the log once."


class Worker(Scene):
    steps_are = "orders"

    def begin(self) -> None:
        self.tell("An order is waiting when the worker starts, and more keep coming.")
        self.append("order 0")
        self.worker = self.start("worker")
        self.until_billed(0)

    def append(self, *orders: str) -> None:
        self.cluster.call("POST", "/v1/topics/orders/messages?lines", "\n".join(orders), {"Idempotency-Key": orders[0]})

    def until_billed(self, number: int) -> None:
        self.worker.until(lambda: f"billed order {number}" in self.worker.lines[-10:], f"has billed order {number}")

    def step(self, number: int) -> None:
        self.append(f"order {number}")
        self.until_billed(number)

    def place(self) -> int:
        if not any(group["topics"] for group in self.cluster.get("/v1/groups")["groups"]):
            return 0
        # A group lists a topic as soon as it is assigned, and has no offset in it until its first commit.
        topics = self.cluster.get("/v1/groups/billing")["topics"]
        return max((int(committed["offset"]) for topic in topics for committed in topic["offsets"]), default=0)

    def end(self, steps: int) -> str:
        # The second of these orders does not fit into the worker's pipe, so the worker stalls within bill().
        stalls_at = steps + 2
        self.worker.is_read.clear()
        self.append(f"order {steps + 1}", f"order {stalls_at}" + " " * 200_000, f"order {steps + 3}")
        until(lambda: self.place() >= stalls_at, f"the cluster knows that order {steps + 1} is billed")
        self.worker.kill()
        self.tell(f"The worker is killed in the middle of order {stalls_at}, and starts again.")
        self.worker = self.start("worker")
        self.until_billed(steps + 3)
        billed = [order for worker in self.programs for order in worker.said("billed")]
        demand_equal("the billed orders", [f"order {number}" for number in range(steps + 4)], billed)
        return "Each order was billed once, also the one during which the worker was killed."


class Invoices(Worker):
    def begin(self) -> None:
        self.cluster.call("PUT", "/v1/topics/invoices")
        super().begin()

    def invoiced(self, query: str = "") -> list[str]:
        return [invoice.removeprefix("invoice for").strip() for invoice in self.cluster.messages("invoices", query)]

    def until_billed(self, number: int) -> None:
        self.worker.until(lambda: f"order {number}" in self.invoiced(), f"has committed the invoice for order {number}")

    def end(self, steps: int) -> str:
        # The second of these orders does not fit into the worker's pipe, so the worker stalls within its transaction.
        stalls_at = f"order {steps + 2}"
        self.worker.is_read.clear()
        self.append(f"order {steps + 1}", stalls_at + " " * 200_000, f"order {steps + 3}")
        self.worker.until(lambda: stalls_at in self.invoiced("?uncommitted=true"), f"has written for {stalls_at}")
        self.worker.kill()
        self.tell(f"The worker is killed between writing and committing the invoice for {stalls_at}, and starts again.")
        self.worker = self.start("worker")
        self.until_billed(steps + 3)
        demand_equal("the invoices", [f"order {number}" for number in range(steps + 4)], self.invoiced())
        return "Each order has one invoice, also the order whose invoice was written twice."


class Emails(Scene):
    steps_are = "emails"

    def begin(self) -> None:
        configs = {"topics/emails": {}, "topics/failed-emails": {"errors.deadletterqueue.group.enable": "true"},
                   "groups/emails": {"share.auto.offset.reset": "earliest",
                                     "errors.deadletterqueue.topic.name": "failed-emails",
                                     "errors.deadletterqueue.copy.record.enable": "true"}}
        for path, values in configs.items():
            self.cluster.call("PUT", f"/v1/{path}", json.dumps({"configs": values}))
        self.tell("Two workers start, and share the jobs of one partition.")
        for name in "ab":
            self.start(f"worker-{name}")
        self.step(0)

    def submit(self, address: str) -> None:
        self.cluster.call("POST", "/v1/topics/emails/messages", address, {"Idempotency-Key": address})

    def step(self, number: int) -> None:
        self.submit(address := f"user-{number}@example.com")
        until(lambda: any(address in worker.said("sent") for worker in self.programs), f"{address} has an email")

    def end(self, steps: int) -> str:
        if any(worker.has_ended() for worker in self.programs):
            raise Failure("A worker has exited.")
        self.tell("One job fails at every attempt, and another is invalid.")
        failing = ["bob@down.example", "nobody"]
        for address in failing:
            self.submit(address)
            until(lambda: address in self.cluster.messages("failed-emails"), f"{address} has a dead letter")
        demand_equal("the dead letters", failing, sorted(set(self.cluster.messages("failed-emails"))))
        return "Each email was sent, except for the two whose jobs failed and became dead letters."


class Job(Scene):
    steps_are = "reports"
    rest_s = 0

    def begin(self) -> None:
        self.tell("The job starts on three machines.")
        for name in "abc":
            machine = self.start(f"machine-{name}", f"machine-{name}")
            machine.until(lambda: machine.said("stands by"), "stands by")
        self.leader = until(self.leader_beside, "one machine makes reports")

    def leader_beside(self, *former: Program) -> Program | None:
        return next((machine for machine in self.programs if machine not in former and machine.said("made")), None)

    def step(self, number: int) -> None:
        self.leader.until(lambda: len(self.leader.said("made")) >= number, f"has made report {number}")

    def take_the_lock_away(self) -> None:
        """Does at once what the cluster does after the TTL. etcd's client has a key for each machine that waits."""
        oldest = min(self.cluster.get("/v1/kv/jobs/report?recurse"), key=lambda entry: entry["CreateIndex"])
        if "Session" in oldest:
            self.cluster.call("PUT", f"/v1/kv/{oldest['Key']}?release={oldest['Session']}")
        else:
            self.cluster.call("DELETE", f"/v1/kv/{oldest['Key']}")

    def stored(self) -> list[str]:
        if self.language == "c++":
            return self.cluster.messages("reports")
        entries = sorted(self.cluster.get("/v1/kv/reports/?recurse"), key=lambda entry: entry["ModifyIndex"])
        return [base64.b64decode(entry["Value"]).decode() for entry in entries]

    def end(self, steps: int) -> str:
        hung = self.leader
        hung.process.send_signal(signal.SIGSTOP)
        if self.waits_for_ttl:
            self.tell(f"{hung.name} hangs until its lock has run out, which takes up to 45 s.")
        else:
            self.tell(f"{hung.name} hangs. Its lock would run out by itself, and is taken away to save that time.")
            self.take_the_lock_away()
        successor = until(lambda: self.leader_beside(hung), "another machine makes reports", expected_s=45)
        self.tell(f"{hung.name} wakes up, and has not been told.")
        before = len(hung.lines)
        hung.process.send_signal(signal.SIGCONT)
        # The answer to one report may have been on its way when the machine began to hang.
        until(lambda: hung.has_ended() or len(hung.lines) > before + 2, f"{hung.name} stops")

        made = hung.said("made") + successor.said("made")
        stored = self.stored()
        turns = [name for name, _ in itertools.groupby(report.split()[-1] for report in stored)]
        if turns != [hung.name, successor.name] or not hung.said("no longer leads"):
            raise Failure(f"Two machines have worked at once. The reports are by {', then '.join(turns)}.")
        counts = collections.Counter(report.split()[-1] for report in stored)
        numbered = [f"report {number + 1} by {name}" for name in turns for number in range(counts[name])]
        demand_equal("the stored reports", numbered, stored)
        demand_equal("the reports that were answered", made, [report for report in stored if report in made])
        return "One machine worked at a time, and the one that hung stored nothing behind its successor."


class Config(Scene):
    steps_are = "changes"

    def begin(self) -> None:
        self.tell("The program starts, and an operator keeps changing the key app/limit.")
        self.cluster.call("PUT", "/v1/kv/app/limit", "1000")
        self.program = self.start("program")
        self.step(0)

    def step(self, number: int) -> None:
        self.cluster.call("PUT", "/v1/kv/app/limit", str(1000 + number))
        line = f"has the limit {1000 + number}"
        self.program.until(lambda: line in self.program.lines[-100:], line)

    def end(self, steps: int) -> str:
        self.tell("The operator mistypes the value.")
        self.cluster.call("PUT", "/v1/kv/app/limit", "1O")
        self.program.until(lambda: self.program.said("keeps the limit") or len(self.taken()) > steps + 1,
                           "keeps the limit")
        self.step(steps + 1)
        demand_equal("the limits", [str(1000 + number) for number in range(steps + 2)], self.taken())
        return "The program took each limit once and in order, and not the mistyped one."

    def taken(self) -> list[str]:
        return self.program.said("has the limit")


class Peers(Scene):
    steps_are = "changes"
    THREE = ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"]
    GUEST = "127.0.0.1:7004"

    def begin(self) -> None:
        self.tell("Three instances start. A fourth one, which this script plays, keeps coming and going.")
        guest = {"Name": "cache", "ID": "cache-guest", "Address": "127.0.0.1", "Port": 7004, "Check": {"TTL": "1h"}}
        self.cluster.call("PUT", "/v1/agent/service/register", json.dumps(guest))
        for name, address in zip("abc", self.THREE):
            self.start(f"cache-{name}", *address.split(":"))
        self.until_found(self.THREE, self.programs)
        self.lines_before = [len(instance.lines) for instance in self.programs]

    def until_found(self, peers: list[str], by: list[Program]) -> None:
        line = " ".join(["finds", *peers])
        for instance in by:
            instance.until(lambda: instance.lines[-1:] == [line], line)

    def peers_after(self, step: int) -> list[str]:
        return self.THREE + [self.GUEST] * (step % 2)

    def step(self, number: int) -> None:
        self.cluster.call("PUT", f"/v1/agent/check/{'pass' if number % 2 else 'fail'}/service:cache-guest")
        self.until_found(self.peers_after(number), self.programs)

    def end(self, steps: int) -> str:
        expected = [" ".join(self.peers_after(step)) for step in range(1, steps + 1)]
        for instance, before in zip(self.programs, self.lines_before):
            demand_equal(f"the lists that {instance.name} found", expected, instance.said("finds")[before:])
        *staying, going = self.programs
        self.tell(f"{going.name} is killed." if self.waits_for_ttl else f"{going.name} is told to stop.")
        going.process.send_signal(signal.SIGKILL if self.waits_for_ttl else signal.SIGTERM)
        self.until_found([peer for peer in self.peers_after(steps) if peer != self.THREE[-1]], staying)
        return "Each instance saw every change, and never missed a living peer or found one twice."


SCENES: dict[str, type[Scene]] = {"orders": Orders, "worker": Worker, "invoices": Invoices, "emails": Emails,
                                  "job": Job, "config": Config, "peers": Peers}
