"""The calls of an HTTP worker (docs/queue-reference.md)."""
import http.client
import json
from collections.abc import Iterable
from typing import Any

TakenJob = dict[str, Any]


class HttpWorker:
    """Each call has a connection of its own, as with curl. `last` is the body of the last response."""

    def __init__(self, address: str, group: str, topic: str, timeout_s: float = 60) -> None:
        self.address, self.path, self.timeout_s = address, f"/v1/groups/{group}/{topic}/", timeout_s
        self.last: list[TakenJob] = []

    def send(self, call: str) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(self.address, timeout=self.timeout_s)
        connection.request("POST", self.path + call)
        return connection

    def receive(self, connection: http.client.HTTPConnection) -> int:
        try:
            response = connection.getresponse()
            self.last = [json.loads(line) for line in response.read().splitlines()]
        except http.client.HTTPException as error:
            raise ConnectionError(error) from error
        finally:
            connection.close()
        return response.status

    def post(self, call: str) -> int:
        return self.receive(self.send(call))

    def take(self, limit: int = 1, wait: str = "30s") -> list[TakenJob]:
        assert self.post(f"take?limit={limit}&wait={wait}") == 200, self.last
        return self.last

    def settle(self, action: str, jobs: Iterable[TakenJob]) -> int:
        return self.post(f"{action}?receipt={','.join(job['receipt'] for job in jobs)}")
