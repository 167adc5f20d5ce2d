#!/usr/bin/python3 -S
"""The client of pysyncobj.toml.  It passes each line `NODE CALL` to that node."""

import socket
import sys

for line in sys.stdin:
    node, call = line.split(maxsplit=1)
    try:
        with socket.create_connection((node, 7001), timeout=3) as server:
            server.sendall(call.encode())
            answer = server.makefile().readline()
    except OSError:
        answer = ""
    print(answer.strip() if answer.endswith("\n") else "unknown", flush=True)
