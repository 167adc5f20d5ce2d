#!/usr/bin/python3
"""A client that keeps its connection: each line of input is a command for Redis on node1."""

import socket
import sys

redis = socket.create_connection(("node1", 6379), timeout=1).makefile("rw")
for command in sys.stdin:
    print(command, end="", file=redis, flush=True)
    reply = redis.readline()
    if reply.startswith("$") and reply != "$-1\n":
        reply = redis.readline()
    # After an error the process ends.  Its call is then unknown, and the test starts another.
    if not reply.endswith("\n") or reply.startswith("-"):
        sys.exit(reply or "the connection has ended")
    print("ok", reply.strip(), flush=True)
