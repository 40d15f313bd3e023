"""A program of which one instance at a time writes the log: `logger.py PORT... TTL_S`. It competes for a lock at
whichever member answers. As the leader it appends messages that depend on the lock, each with its session and a
number."""
import http.client
import json
import sys
import time

PORTS, TTL_S = [int(port) for port in sys.argv[1:-1]], float(sys.argv[-1])
KEY = "logger/leader"


def call(method, path, body=None, headers=None):
    """The answer of the first member that gives one; the next call begins with that member."""
    while True:
        connection = http.client.HTTPConnection("127.0.0.1", PORTS[0], timeout=20)
        try:
            connection.request(method, path, body, headers or {})
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.status != 500 or "invalid session" in text:
                return answer.status, text
        except OSError:
            pass
        finally:
            connection.close()
        PORTS.append(PORTS.pop(0))
        time.sleep(0.05)


def lead(session):
    """Appends until the lock is lost."""
    number, renewed = 0, 0.0
    while True:
        if time.monotonic() - renewed > TTL_S / 3:
            if call("PUT", f"/v1/session/renew/{session}")[0] != 200:
                return
            renewed = time.monotonic()
        number += 1
        status, text = call("POST", "/v1/messages", f"{session} {number}",
                            {"Bellwether-Lock": KEY, "Bellwether-Session": session,
                             "Idempotency-Key": f"{session} {number}"})  # a call may be repeated
        if status == 409:
            print("lost", session, flush=True)
            return
        time.sleep(0.02)


while True:
    ttl = f"{int(TTL_S * 1000)}ms"
    own = json.loads(call("PUT", "/v1/session/create", json.dumps({"TTL": ttl, "LockDelay": 0}))[1])["ID"]
    while True:
        done, text = call("PUT", f"/v1/kv/{KEY}?acquire={own}", own)
        if (done, text) == (200, "true"):
            print("leads", own, flush=True)
            lead(own)
            break
        if done != 200 or call("PUT", f"/v1/session/renew/{own}")[0] != 200:
            break
        time.sleep(0.1)
