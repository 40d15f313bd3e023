"""Clients that speak HTTP, at any member: whoever is not the leader passes on what it is given."""
import http.client
import json
import time

from clients import ANSWER_WITHIN_S, BATCH_MAX, EVERY_S, Client, Follower, Reader

ANSWERED_WITHIN_S = 12  # after 10 s a member says that it does not know (504)
NOT_STORED = (429, 503, 507)


class HttpClient(Client):
    """A connection that stays, to one member after the other."""

    every_s = 2 * EVERY_S

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.connection = None

    def connect(self, timeout):
        if not self.connection:
            self.connection = http.client.HTTPConnection(self.anyone(), timeout=timeout)
        return self.connection

    def post(self, path, body, headers):
        """Status and body; an OSError if there is no answer."""
        try:
            connection = self.connect(ANSWERED_WITHIN_S)
            connection.request("POST", path, body, headers)
            reply = connection.getresponse()
            return reply.status, reply.read()
        except (OSError, http.client.HTTPException) as broken:
            self.close()
            raise OSError(f"no answer: {broken}") from broken

    def ask(self, append, path="/v1/messages", content_type="text/plain"):
        """Writes down what became of it. Nothing is repeated here: that would be another append."""
        try:
            status, body = self.post(path, b"\n".join(append.messages), {"Content-Type": content_type})
        except OSError:
            return
        append.answered = time.monotonic()
        if status == 200:
            append.outcome = "stored"
            append.offset = json.loads(body)["offset"] if path == "/v1/messages" else None
        else:
            append.outcome = "refused" if status in NOT_STORED else "unknown"
            self.close()  # and to another member

    def close(self):
        if self.connection:
            self.connection.close()
            self.connection = None


class HttpPoster(HttpClient):
    """One message at a time, by either call, and none again."""

    def step(self):
        self.ask(self.new_append(), self.random.choice(("/v1/messages", "/api/v1/log")))
        if self.random.randrange(20) == 0:
            self.close()


class HttpLines(HttpClient):
    """Lines, which are stored together or not at all; the same again, as new ones, until they are acknowledged."""

    every_s = 10 * EVERY_S

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.append = None

    def step(self):
        again = self.append and self.append.outcome != "stored"
        self.append = self.attempt(self.append.messages) if again else self.new_append(self.random.randint(1, BATCH_MAX))
        self.ask(self.append, content_type="application/x-ndjson")


class HttpOnce(HttpClient):
    """Each message until it is acknowledged, at any member, and stored once: numbered, or named by a key."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.producer = None
        self.sequence = 0

    def step(self):
        append = self.new_append(self.random.randint(1, 3))
        if self.random.random() < 0.5:
            names = {"Idempotency-Key": append.messages[0].decode().replace(" ", "-")}
        else:
            if self.producer is None:
                self.producer = json.loads(self.insist("/v1/producers", b"", {}))["producer"]
            self.sequence += 1
            names = {"Bellwether-Producer": str(self.producer), "Bellwether-Sequence": str(self.sequence)}
        answer = self.insist("/v1/messages", b"\n".join(append.messages), {"Content-Type": "application/x-ndjson", **names})
        append.outcome, append.offset, append.answered = "stored", json.loads(answer)["offset"], time.monotonic()

    def insist(self, path, body, headers):
        while True:
            try:
                status, answer = self.post(path, body, headers)
            except OSError:
                continue
            if status == 200:
                return answer
            if status < 429:
                raise AssertionError(f"{self.name}: {status} {answer!r} for {path} {headers}")
            self.close()
            time.sleep(self.every_s)


class HttpReader(Reader):
    """The end of the log as NDJSON."""

    def read_from(self, start):
        connection = http.client.HTTPConnection(self.anyone(), timeout=ANSWER_WITHIN_S)
        try:
            connection.request("GET", f"/v1/messages?offset={start}")
            reply = connection.getresponse()
            text = reply.read()
            if reply.status != 200:
                raise OSError(f"{reply.status}")
        except http.client.HTTPException as broken:
            raise OSError(f"it broke off: {broken}") from broken
        finally:
            connection.close()
        return messages_of(text.splitlines(), start, self.name)


class HttpFollower(Follower):
    """Server-sent events from the beginning on, or NDJSON; after a break it goes on where it was, at another member."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.reply = None

    def step(self):
        try:
            if not self.reply:
                self.begin()
            line = self.reply.readline().lstrip(b" ")  # an idle stream sends blanks in front of its next line
            if not line:
                raise OSError("it has ended")
            if line.startswith(b"event:"):
                raise OSError(line.decode())
            if line.startswith((b"data:", b"{")):
                (message,) = messages_of([line.removeprefix(b"data:")], len(self.messages), self.name)
                self.messages.append(message)
        except (OSError, http.client.HTTPException, ValueError):  # ValueError: a line that broke off
            self.close()

    def begin(self):
        self.connection = http.client.HTTPConnection(self.anyone(), timeout=6)  # it says something every 5 s
        if self.messages and self.random.random() < 0.5:
            path, headers = "/v1/messages", {"Accept": "text/event-stream", "Last-Event-ID": str(len(self.messages) - 1)}
        else:
            path, headers = f"/v1/messages?offset={len(self.messages)}&follow=true", {}
        self.connection.request("GET", path, headers=headers)
        self.reply = self.connection.getresponse()
        if self.reply.status != 200:
            raise OSError(f"{self.reply.status}")

    def close(self):
        super().close()
        self.reply = None


def messages_of(lines, start, reader):
    """Those of NDJSON, which have to follow each other; a last line may say why no more come, an OSError here."""
    messages = []
    for line in lines:
        fields = json.loads(line)
        if "offset" not in fields:
            raise OSError(line.decode())
        if fields["offset"] != start + len(messages):
            raise AssertionError(f"{reader}: {fields['offset']} follows {start + len(messages)}")
        messages.append(fields["message"].encode())
    return messages
