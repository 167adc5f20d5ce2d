#!/usr/bin/python3
"""The client of zookeeper.toml.  It answers each line `put NODE VALUE` or `get NODE`."""

import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

PATIENCE = 1
# For each node, a session and the event that is set while it is connected.
sessions: dict[str, tuple[KazooClient, threading.Event]] = {}


def perform(verb: str, node: str, value: str = "") -> str:
    if node not in sessions:
        session = KazooClient(node, timeout=PATIENCE,
                              connection_retry={"max_tries": -1, "max_delay": 0.2})
        sessions[node] = session, session.start_async()
    session, connected = sessions[node]
    if not connected.wait(0.1):
        return "fail not connected"
    if verb == "put":
        session.create_async("/" + value).get(timeout=PATIENCE)
        return "ok"
    # ZooKeeper promises a fresh read only after a write of the same session.
    session.set_async("/", b"").get(timeout=PATIENCE)
    return "ok " + " ".join(session.get_children_async("/").get(timeout=PATIENCE))


for line in sys.stdin:
    try:
        print(perform(*line.split()), flush=True)
    except (KazooException, KazooTimeoutError) as error:
        print("unknown", repr(error), flush=True)
