#!/usr/bin/python3
"""The client of zookeeper_set.toml.  It answers each line `add VALUE` or `list`."""

import sys

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

PATIENCE = 1
session = KazooClient("node1,node2,node3", timeout=1,
                      connection_retry={"max_tries": -1, "max_delay": 0.1})
session.start_async()


def perform(verb: str, value: str = "") -> str:
    if verb == "add":
        return str(session.create_async("/" + value).get(timeout=PATIENCE))
    # ZooKeeper promises a fresh read only after a write of the same session.
    session.set_async("/", b"").get(timeout=PATIENCE)
    return " ".join(session.get_children_async("/").get(timeout=PATIENCE))


for line in sys.stdin:
    try:
        print("ok", perform(*line.split()), flush=True)
    except (KazooException, KazooTimeoutError) as error:
        print("unknown", repr(error), flush=True)
