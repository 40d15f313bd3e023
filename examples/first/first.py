"""Produces a message, reads it, stores a key and becomes the leader, all over plain HTTP."""
import json
import time
import urllib.request


def call(method, path, body="", headers=None):
    url = "http://127.0.0.1:18001/v1/" + path
    request = urllib.request.Request(url, body.encode() or None, headers or {}, method=method)
    with urllib.request.urlopen(request, timeout=30) as response:  # raises HTTPError for an error's status
        return response.read().decode().strip()


print(call("POST", "messages", "hello", {"Idempotency-Key": "greeting-1"}))
print(call("GET", "messages?offset=0&limit=1"))
call("PUT", "kv/app/limit", "5")
print(call("GET", "kv/app/limit?raw"))

session = json.loads(call("PUT", "session/create", '{"TTL":"15s"}'))["ID"]
while call("PUT", "kv/app/leader?acquire=" + session) != "true":
    time.sleep(1)
    call("PUT", "session/renew/" + session)
print(call("POST", "messages", "I lead", {"Bellwether-Lock": "app/leader", "Bellwether-Session": session}))
call("PUT", "kv/app/leader?release=" + session)
call("PUT", "session/destroy/" + session)
