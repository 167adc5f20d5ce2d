#!/usr/bin/python3
"""The client of zookeeper.toml.  It answers each line `put NODE KEY VALUE` or `get NODE KEY`."""

import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

PATIENCE = 5
# For each node, a session and the event that is set while it is connected.
sessions: dict[str, tuple[KazooClient, threading.Event]] = {}


def perform(verb: str, node: str, key: str, value: str = "") -> str:
    if node not in sessions:
        session = KazooClient(node, connection_retry={"max_tries": -1, "max_delay": 1})
        sessions[node] = session, session.start_async()
    session, connected = sessions[node]
    if not connected.wait(PATIENCE):
        return "fail not connected"
    path = "/" + key
    session.ensure_path_async(path).get(timeout=PATIENCE)
    if verb == "put":
        session.set_async(path, value.encode()).get(timeout=PATIENCE)
        return "ok"
    # ZooKeeper promises a fresh read only after a write of the same session.
    session.set_async("/", b"").get(timeout=PATIENCE)
    data: bytes = session.get_async(path).get(timeout=PATIENCE)[0]
    return "ok " + data.decode()


for line in sys.stdin:
    try:
        print(perform(*line.split()), flush=True)
    except (KazooException, KazooTimeoutError) as error:
        print("unknown", repr(error), flush=True)
