"""Ports for clusters that run at the same time."""

import fcntl
import functools
import os
import pathlib
import random
import socket
import tempfile
from typing import TextIO

# Outgoing connections take none of these by chance.
RANGE = range(10_000, 32_000)
_taken: set[int] = set()


@functools.cache
def _locks() -> TextIO:
    """A file in which the byte at N is locked by the process that has port N.

    The kernel unlocks it when that process ends.  real/ports/test_machine.h takes the same locks.
    """
    return pathlib.Path(tempfile.gettempdir(), f"holdfast-ports-{os.getuid()}.lock").open("w")


def is_ours(port: int) -> bool:
    return port in _taken


def take(port: int) -> bool:
    """Whether the port is ours from now on, even while the member that uses it is down."""
    if port in _taken:
        return False
    try:
        fcntl.lockf(_locks(), fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
    except OSError:
        return False
    try:
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", port))
    except OSError:
        fcntl.lockf(_locks(), fcntl.LOCK_UN, 1, port)
        return False
    _taken.add(port)
    return True


def free_ports(count: int) -> list[int]:
    ports: list[int] = []
    for port in random.SystemRandom().sample(RANGE, len(RANGE)):
        if len(ports) == count:
            break
        if take(port):
            ports.append(port)
    return ports


def free_block(offsets: list[int]) -> int:
    """A port for which the ports at all these offsets from it are ours."""
    while True:
        first = random.SystemRandom().choice(RANGE[:len(RANGE) - max(offsets)])
        if all(take(first + offset) for offset in offsets):
            return first
