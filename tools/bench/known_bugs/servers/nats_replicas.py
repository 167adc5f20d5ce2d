#!/usr/bin/python3 -S
"""The client of nats_replicas.toml.  It answers each line `publish NODE VALUE` or `read NODE`.

An answer maps positions of the stream to their messages.  With an argument, the program only
creates the stream at that node.
"""

import json
import os
import socket
import sys
from typing import Any, BinaryIO

STREAM = {"name": "values", "num_replicas": 3, "allow_direct": True}


def request(nats: BinaryIO, subject: str, body: str) -> tuple[str, str]:
    """Returns the headers and the body of the reply."""
    nats.write(f"PUB {subject} {inbox} {len(body)}\r\n{body}\r\n".encode())
    nats.flush()
    while words := nats.readline().split():
        if words[0] in (b"MSG", b"HMSG"):
            reply = nats.read(int(words[-1]) + 2)[:-2].decode()
            headers = int(words[-2]) if words[0] == b"HMSG" else 0
            return reply[:headers], reply[headers:]
    raise OSError("the connection has ended")


def ask(nats: BinaryIO, subject: str, body: str) -> Any:
    headers, reply = request(nats, subject, body)
    if not reply or "error" in json.loads(reply):
        raise OSError(reply or headers.strip())
    return json.loads(reply)


def perform(verb: str, node: str, value: str = "") -> dict[int, str]:
    with socket.create_connection((node, 4222), timeout=2) as link, link.makefile("rwb") as file:
        nats: Any = file
        nats.write(b'CONNECT {"verbose":false,"headers":true,"no_responders":true}\r\n'
                   b"SUB %s 1\r\n" % inbox.encode())
        if verb == "create":
            ask(nats, "$JS.API.STREAM.CREATE.values", json.dumps(STREAM))
            return {}
        if verb == "publish":
            return {ask(nats, "values", value)["seq"]: value}
        state = ask(nats, "$JS.API.STREAM.INFO.values", "")["state"]
        # Any replica may answer a direct get, from its own copy.
        copies = {at: request(nats, "$JS.API.DIRECT.GET.values", json.dumps({"seq": at}))[1]
                  for at in range(1, state["last_seq"] + 1)}
        return {at: message for at, message in copies.items() if message}


for line in [f"create {sys.argv[1]}"] if sys.argv[1:] else sys.stdin:
    inbox = f"inbox.{os.urandom(8).hex()}"
    try:
        print("ok", json.dumps(perform(*line.split())), flush=True)
    except OSError as error:
        if sys.argv[1:]:
            raise
        print("unknown", error, flush=True)
