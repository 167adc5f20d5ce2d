#!/usr/bin/python3
"""A client of etcd that chooses its calls: etcd_client.py NODES PAUSE CALL...

Each CALL gets a thread for each node.  The thread makes that call again and again, at a pace of
its own: its random pauses are up to ten times shorter or longer than PAUSE seconds.
"""

import json
import random
import sys
import threading
import time
from typing import Any

import grpc
from etcd3 import etcdrpc as rpc

KEYS = "abc"
LEASE_SECONDS = 2
output = threading.Lock()
revision = 0
leases: dict[str, int] = {}


def put(node: Any, key: str, value: int) -> Any:
    node.kv.Put(rpc.PutRequest(key=key.encode(), value=b"%d" % value), timeout=3)


def get(node: Any, key: str, _: int) -> Any:
    found = node.kv.Range(rpc.RangeRequest(key=key.encode()), timeout=0.5).kvs
    return int(found[0].value) if found else None


def seen(answer: Any) -> int:
    """Notes the revision of an answer for the next compaction, and returns it."""
    global revision
    revision = answer.header.revision
    return revision


def create(node: Any, key: str, _: int) -> Any:
    return seen(node.kv.Put(rpc.PutRequest(key=key.encode()), timeout=3))


def delete(node: Any, key: str, _: int) -> Any:
    return seen(node.kv.DeleteRange(rpc.DeleteRangeRequest(key=key.encode()), timeout=3))


def compact(node: Any, *_: Any) -> Any:
    return seen(node.kv.Compact(rpc.CompactionRequest(revision=revision), timeout=3))


def renew(node: Any, key: str, _: int) -> Any:
    """Renews the key's lease, or takes a new one.  Returns its id and the seconds that it has."""
    if lease := leases.get(key):
        request = rpc.LeaseKeepAliveRequest(ID=lease)
        answer = next(node.lease.LeaseKeepAlive(iter([request]), timeout=0.5))
    else:
        answer = node.lease.LeaseGrant(rpc.LeaseGrantRequest(TTL=LEASE_SECONDS), timeout=0.5)
    leases[key] = answer.ID if answer.TTL > 0 else 0
    return [answer.ID, answer.TTL]


class Node:
    def __init__(self, name: str) -> None:
        channel = grpc.insecure_channel(f"ipv4:192.0.2.{name}:2379", [
            ("grpc.initial_reconnect_backoff_ms", 200), ("grpc.max_reconnect_backoff_ms", 200)])
        self.ready = lambda: grpc.channel_ready_future(channel).result()
        self.kv = rpc.KVStub(channel)
        self.lease = rpc.LeaseStub(channel)


def report(**fields: Any) -> None:
    with output:
        print(json.dumps({"process": threading.get_native_id(), **fields}), flush=True)


def work(node: Node, name: str, pause: float) -> None:
    pause *= 10 ** random.uniform(-1, 1)
    node.ready()
    while True:
        time.sleep(random.uniform(0, pause))
        key, value = random.choice(KEYS), random.getrandbits(48)
        report(type="invoke", f=name, key=key, value=value)
        try:
            report(type="ok", value=globals()[name](node, key, value))
        except grpc.RpcError as error:
            report(type="info")
            if error.code() == grpc.StatusCode.UNAVAILABLE:
                node.ready()


for each in [Node(str(number + 1)) for number in range(int(sys.argv[1]))]:
    for call in sys.argv[3:]:
        threading.Thread(target=work, args=(each, call, float(sys.argv[2]))).start()
