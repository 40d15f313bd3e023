"""A read-only schema registry with what Bellwether's own lacks: metadata, rule sets, contexts, a path of its own,
Basic authentication, short pages and a rate limit."""
import base64
import http.server
import json
import threading
import urllib.parse
from typing import Any

ROOT = "/apis/registry"
PAGE_ITEMS = 2
CREDENTIALS = "reader:pass:word"


class MockRegistry(http.server.ThreadingHTTPServer):
    """Each of `versions` is the response for that version. `configs` has the global config under the empty name."""

    def __init__(self, versions: list[dict[str, Any]], configs: dict[str, dict[str, Any]],
                 contexts: tuple[str, ...] = (".",)) -> None:
        super().__init__(("127.0.0.1", 0), MockHandler)
        self.versions, self.configs, self.contexts = versions, configs, contexts
        self.url = f"http://127.0.0.1:{self.server_address[1]}{ROOT}/"
        self.has_throttled = False
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def resource(self, steps: list[str], with_deleted: bool) -> Any:
        """Returns something false if there is no such resource."""
        versions = [version for version in self.versions if with_deleted or not version.get("deleted")]
        match steps:
            case ["contexts"]:
                return list(self.contexts)
            case ["config", *subject]:
                return self.configs.get("".join(subject))
            case ["subjects"]:
                return sorted({version["subject"] for version in versions})
            case ["subjects", name, "versions"]:
                return [version["version"] for version in versions if version["subject"] == name]
            case ["subjects", name, "versions", number]:
                return {(each["subject"], str(each["version"])): each for each in versions}.get((name, number))
        return None


class MockHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: MockRegistry

    def do_GET(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        query = dict(urllib.parse.parse_qsl(url.query))
        steps = [urllib.parse.unquote(step) for step in url.path.removeprefix(ROOT).split("/")[1:]]
        found = url.path.startswith(ROOT) and self.server.resource(steps, query.get("deleted") == "true")
        if self.headers["Authorization"] != "Basic " + base64.b64encode(CREDENTIALS.encode()).decode():
            self.respond(401, {"error_code": 401, "message": "Unauthorized"})
        elif not self.server.has_throttled:
            self.server.has_throttled = True
            self.respond(429, {"error_code": 429, "message": "Too many requests"})
        elif not found:
            self.respond(404, {"error_code": 40401, "message": "Not found"})
        else:
            self.respond(200, found[int(query.get("offset", 0)):][:PAGE_ITEMS] if isinstance(found, list) else found)

    def respond(self, status: int, body: Any) -> None:
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_: Any, **__: Any) -> None:
        pass
