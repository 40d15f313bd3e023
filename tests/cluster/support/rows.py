"""A client of PostgreSQL servers that writes wherever it may, and says what was acknowledged. Needs Debian's psycopg2.

    rows.py write NAME=DSN...    until it is killed; a line for each write that was acknowledged:
                                 KIND NAME TIMELINE NUMBER BEGAN ENDED
    rows.py read DSN             the numbers of all rows

A `row` is committed as usual, and so waits for the synchronous standby. A `probe` does not wait, and so shows each
server that takes writes, also one whose standby is gone.
"""
import itertools
import sys
import threading
import time

import psycopg2

PAUSE_S = 0.02
TABLES = "CREATE TABLE IF NOT EXISTS rows (number bigint); CREATE TABLE IF NOT EXISTS probes (number bigint)"
numbers = itertools.count(1)
output = threading.Lock()


def connect(address):
    connection = psycopg2.connect(address, connect_timeout=2, tcp_user_timeout=2000)
    connection.autocommit = True
    return connection


def write_at(kind, name, address):
    """Ends with an error when the server does not take writes any more."""
    connection = connect(address)
    try:
        cursor = connection.cursor()
        cursor.execute("SELECT pg_is_in_recovery()")
        if cursor.fetchone()[0]:
            return
        if kind == "probe":
            cursor.execute("SET synchronous_commit = local")
            cursor.execute(TABLES)
        while True:
            number, began = next(numbers), time.monotonic()
            cursor.execute(f"INSERT INTO {kind}s VALUES (%s) RETURNING left(pg_walfile_name(pg_current_wal_lsn()), 8)",
                           (number,))
            ended, timeline = time.monotonic(), int(cursor.fetchone()[0], 16)
            with output:
                print(kind, name, timeline, number, began, ended, flush=True)
            time.sleep(PAUSE_S)
    finally:
        connection.close()


def write_for_ever(kind, name, address):
    while True:
        try:
            write_at(kind, name, address)
        except psycopg2.Error:
            pass
        time.sleep(PAUSE_S)


def main(command, *arguments):
    if command == "read":
        cursor = connect(arguments[0]).cursor()
        cursor.execute("SELECT number FROM rows")
        print(*(number for number, in cursor), sep="\n")
        return
    for server in arguments:
        name, _, address = server.partition("=")
        for kind in ("row", "probe"):
            threading.Thread(target=write_for_ever, args=(kind, name, address), daemon=True).start()
    threading.Event().wait()


if __name__ == "__main__":
    main(*sys.argv[1:])
