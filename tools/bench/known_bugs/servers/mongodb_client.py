#!/usr/bin/python3
"""The client of mongodb.toml.  Each line `append KEY VALUE` or `get KEY` is one transaction.

With an argument, the program only sets up the node that has this number.
"""

import random
import sys
import time
from typing import Any

from pymongo import MongoClient, WriteConcern
from pymongo.errors import PyMongoError
from pymongo.read_concern import ReadConcern

KEYS = "abc"


def insist(database: Any, command: str, value: Any, **fields: Any) -> None:
    while True:
        try:
            database.command(command, value, **fields)
            return
        except PyMongoError as error:
            print(error, file=sys.stderr)
            time.sleep(0.5)


def set_up(node: str) -> None:
    member = MongoClient(f"node{node}", 27018).admin
    if "setName" not in member.command("isMaster"):
        member.command("replSetInitiate", {
            "_id": f"set{node}", "configsvr": node == "1",
            "members": [{"_id": 0, "host": f"node{node}:27018"}]})
    if node == "1":
        router = MongoClient("node1")
        for shard in "23":
            insist(router.admin, "addShard", f"set{shard}/node{shard}:27018")
        # Each key has a database, and the router spreads the databases over the shards.
        for key in KEYS:
            insist(router[key], "insert", "lists", documents=[{"_id": 0, "values": []}])


def perform(router: Any, verb: str, key: str, value: str = "") -> str:
    def transaction(session: Any) -> str:
        router[random.choice(KEYS)].lists.find_one(session=session)
        if verb == "get":
            return " ".join(router[key].lists.find_one(session=session)["values"])
        router[key].lists.update_one({}, {"$push": {"values": value}}, session=session)
        return ""

    with router.start_session() as session:
        return str(session.with_transaction(transaction, ReadConcern("snapshot"),
                                            WriteConcern("majority")))


if sys.argv[1:]:
    set_up(sys.argv[1])
    sys.exit()
client = MongoClient("node1", socketTimeoutMS=1000)
for line in sys.stdin:
    try:
        print("ok", perform(client, *line.split()), flush=True)
    except PyMongoError as error:
        print("unknown", repr(error), flush=True)
