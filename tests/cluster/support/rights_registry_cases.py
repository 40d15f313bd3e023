"""A request for each call of the schema registry in docs/permissions.md, for rights_test.py. Each one can be repeated
if the token allows it. The subjects belong to topics that begin with app, unless they are shared."""
import json
from collections.abc import Callable

from rights_cases import Http

SCHEMA = {"schema": '"string"'}
SUBJECT = "app-log-value"


def registration(subject: str) -> Http:
    return Http("POST", f"/subjects/{subject}/versions", SCHEMA)


def setting(path: str, **fields: str) -> Http:
    return Http("PUT", path, fields)


def registry_case(name: str, call: Callable[[Http], bytes]) -> Http:
    """`call` sends a request with all permissions, and returns the response's body."""
    method, path = name.split()[:2]
    registered = json.loads(call(registration(SUBJECT)))
    path = path.replace("/ids/*", f"/ids/{registered['id']}").replace("/guids/*", f"/guids/{registered['guid']}")
    path = path.replace("/versions/*", "/versions/latest")
    changed = "AppShared" if name.endswith("shared subject") else "app-changed-value"
    if method == "GET":
        return Http(method, path.replace("*", SUBJECT) + "?defaultToGlobal=true")
    if name.endswith("with an id"):
        return Http(method, "/subjects/app-imported-value/versions", {"schema": '"long"', "id": 7},
                    before=(setting("/mode/app-imported-value", mode="IMPORT"),))
    if method == "POST":
        return Http(method, path.replace("*", changed if changed == "AppShared" else SUBJECT), SCHEMA)
    if name.endswith("changes nothing"):
        return setting(f"/config/{SUBJECT}", compatibility="BACKWARD")
    path = path.replace("*", changed)
    if path == "/schemas":
        return Http(method, "/schemas?unused=true")
    if path.startswith("/subjects/"):
        return Http(method, path, before=(registration(changed),))
    if path.startswith("/mode"):
        first = wanted = setting(path, mode="READWRITE")
    else:
        first, wanted = setting(path, compatibility="FULL"), setting(path, compatibility="BACKWARD")
    return (wanted if method == "PUT" else Http(method, path))._replace(before=(first,))
