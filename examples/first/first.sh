#!/bin/sh
# Produces a message, reads it, stores a key and becomes the leader.
set -e
export URL=http://127.0.0.1:18001/v1
curl -fsS -d hello -H 'Idempotency-Key: greeting-1' "$URL/messages"
curl -fsS "$URL/messages?offset=0&limit=1"
curl -fsS -o /dev/null -X PUT -d 5 "$URL/kv/app/limit"
curl -fsS -w '\n' "$URL/kv/app/limit?raw"

# The inner shell expands the variables, which bellwetherctl sets.
# shellcheck disable=SC2016
bellwetherctl lock app/leader --clusterip 127.0.0.1:18001 -- sh -c '
  curl -fsS -d "I lead" -H "Bellwether-Lock: $BELLWETHER_LOCK" -H "Bellwether-Session: $BELLWETHER_SESSION" "$URL/messages"'
