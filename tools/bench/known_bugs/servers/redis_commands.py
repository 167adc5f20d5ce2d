#!/usr/bin/python3 -S
"""A client of Redis.  Each line has commands with `;` between them, which share a connection."""

import socket
import sys

redis = socket.create_connection(("node1", 6379), timeout=3).makefile("rw")


def reply() -> str:
    line = redis.readline()
    # After an error the process ends.  Its call is then unknown, and the test starts another.
    if not line.endswith("\n") or line.startswith("-"):
        sys.exit(line or "the connection has ended")
    if line.startswith("*"):
        return " ".join(reply() for _ in range(int(line[1:])))
    return reply() if line.startswith("$") else line.strip()


for commands in sys.stdin:
    for command in commands.strip().split(";"):
        print(command, file=redis, flush=True)
        last = reply()
    print("ok", last, flush=True)
