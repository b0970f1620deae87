"""Inserts numbered rows at db:5432, and appends each acknowledgement to a file in /record.

A number is never used twice. No writer has a timeout for statements, so Skep must end dead connections.
"""
import itertools
import os
import socket
import threading
import time
from contextlib import closing

import psycopg2

HOST = socket.gethostname()
PASSWORD = open("/run/secrets/db_password").read().rstrip("\n")
record = os.open(f"/record/{HOST}.acks", os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)


def now_ms():
    return time.time_ns() // 1_000_000


def write(habit, pause_s, rows_per_connection):
    numbers = itertools.count(now_ms())  # above those of the host's earlier tasks
    while True:
        try:
            connection = psycopg2.connect(host="db", user="app", password=PASSWORD, connect_timeout=2)
            with closing(connection):
                connection.autocommit = True
                for number in itertools.islice(numbers, rows_per_connection):
                    while os.path.exists("/record/hold"):
                        time.sleep(0.02)
                    row, sent_ms = f"{HOST}/{habit}/{number}", now_ms()
                    connection.cursor().execute("insert into trial values (%s)", [row])
                    os.write(record, f"{row} {sent_ms} {now_ms()}\n".encode())
                    time.sleep(pause_s)
        except psycopg2.Error as error:
            print(habit, str(error).partition("\n")[0], flush=True)
            time.sleep(0.3)


threading.Thread(target=write, args=["steady", 0.1, None]).start()
threading.Thread(target=write, args=["reconnecting", 0.5, 4]).start()
