#!/usr/bin/python3 -S
"""Replicated lists on PySyncObj.  It answers each line `append KEY VALUE` or `get KEY`."""

import os
import socket
import sys
import threading

from pysyncobj import SyncObj, SyncObjConf, SyncObjException, replicated

ROLES = ["follower", "candidate", "leader"]


class Lists(SyncObj):
    def __init__(self, me: str) -> None:
        others = [f"192.0.2.{each}:7000" for each in "123" if each != me]
        super().__init__(f"192.0.2.{me}:7000", others, SyncObjConf(
            journalFile="/journal", useFork=False, connectionRetryTime=0.5,
            # With small batches, even a short log is sent in several messages.
            appendEntriesBatchSizeBytes=64,
            onStateChanged=lambda _, state: print("became", ROLES[state], flush=True)))
        self.lists: dict[str, str] = {}

    @replicated
    def perform(self, verb: str, key: str, value: str = "") -> str:
        self.lists[key] = self.lists.get(key, "") + value
        return self.lists[key] if verb == "get" else ""


def serve(connection: socket.socket) -> None:
    with connection:
        try:
            answer = lists.perform(*connection.makefile().readline().split(), sync=True, timeout=2)
            connection.sendall(f"ok {answer}\n".encode())
        except SyncObjException as error:
            print("no answer:", error.errorCode, flush=True)


# PySyncObj cannot open a journal whose header has never reached the disk.
if os.path.exists("/journal") and not any(open("/journal", "rb").read(16)):
    os.remove("/journal")
lists = Lists(sys.argv[1])
listener = socket.create_server(("", 7001))
print("serving", flush=True)
while True:
    threading.Thread(target=serve, args=(listener.accept()[0],)).start()
