#!/usr/bin/python3 -S
"""A client that makes a request for each line `METHOD URL [BODY]`, or one for its argument."""

import re
import socket
import sys


def perform(method: str, url: str, body: str = "") -> str:
    address, path = url.removeprefix("http://").split("/", 1)
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), timeout=5) as server:
        server.sendall(f"{method} /{path} HTTP/1.0\r\nAccept: application/json\r\n"
                       f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        reply = server.makefile("rb")
        head = ""
        while (line := reply.readline()).strip():
            head += line.decode()
        length = re.search(r"Content-Length: (\d+)", head)
        answer = reply.read(int(length[1]) if length else -1).decode(errors="replace")
    if length and len(answer) < int(length[1]):
        raise OSError("the answer is incomplete")
    # dqlite-demo reports errors, and also a missing key, with the status 200.
    if not head.startswith("HTTP/1.0 2") or ("Error: " in answer and "no rows" not in answer):
        raise OSError(" ".join((head.split("\n")[0] + " " + answer).split()))
    return " ".join(answer.split())


for line in sys.argv[1:] or sys.stdin:
    try:
        print("ok", perform(*line.split()), flush=True)
    except OSError as error:
        if sys.argv[1:]:
            sys.exit(str(error))
        print("unknown", error, flush=True)
