#!/usr/bin/python3 -S
"""The checks that holdfast does not have built in: checks.py NAME reads the calls of one run."""

import json
import sys
from collections.abc import Iterator
from typing import Any

Calls = list[dict[str, Any]]


def revisions(calls: Calls) -> Iterator[str]:
    """Each answer of etcd is a revision, and no revision is lower than an earlier one."""
    for late in calls:
        for early in calls:
            if early["returned_ns"] < late["called_ns"] and early["answer"] > late["answer"]:
                yield (f"call {late['number']} has revision {late['answer']},"
                       f" but call {early['number']} had {early['answer']} before")


def leases(calls: Calls) -> Iterator[str]:
    """Each answer is a lease and its seconds, and the lease lasts for at least that long."""
    for gone in (call for call in calls if call["answer"][1] <= 0):
        for renewed in calls:
            lease, seconds = renewed["answer"]
            if (lease == gone["answer"][0] and renewed["returned_ns"] < gone["called_ns"]
                    and gone["returned_ns"] < renewed["called_ns"] + seconds * 10**9):
                yield (f"call {gone['number']} finds a lease gone,"
                       f" which call {renewed['number']} has renewed for {seconds} s")


def replicas(calls: Calls) -> Iterator[str]:
    """Each answer maps positions of a stream to messages, and all agree about each position."""
    first: dict[str, dict[str, Any]] = {}
    for call in calls:
        for position, message in call["answer"].items():
            other = first.setdefault(position, call)
            if other["answer"][position] != message:
                yield (f"call {call['number']} has {message} at position {position},"
                       f" but call {other['number']} has {other['answer'][position]}")


if __name__ == "__main__":
    answered = [call | {"answer": json.loads(call["output"])}
                for call in map(json.loads, sys.stdin) if call["outcome"] == "ok"]
    for problem in globals()[sys.argv[1]](answered):
        print(problem)
        sys.exit(1)
