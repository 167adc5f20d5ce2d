#!/usr/bin/env python3
"""Does what `./dev cluster` tells people to do, and ends it as they do: dev_cluster_test.py BIN"""

import os
import pathlib
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request

from cluster import MEMBERS
from ports import take

PATIENCE = 60  # seconds: for a busy machine
SCRIPT = pathlib.Path(__file__).resolve().parent / "cluster.py"


class Failed(Exception):
    """What is wrong, and what was said."""


def check(condition, what):
    if not condition:
        raise Failed(what)


def free_base():
    """A --port with which all the ports are free."""
    for base in range(10_000 + os.getpid() % 10_000, 32_000, MEMBERS):
        if all(take(base + member + 100 * kind) for kind in range(4) for member in range(MEMBERS)):
            return base
    raise Failed("no ports are free")


def left(folder):
    """Processes that were started with a file of that folder."""
    found = []
    for line in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        try:
            words = line.read_bytes().split(b"\0")
        except OSError:
            continue
        if any(bytes(folder) in word for word in words):
            found.append((line.parent.name, words))
    return found


def told(process):
    """What it says until it is up, and its commands by name."""
    lines = []
    for line in process.stdout:
        lines.append(line.strip())
        if line.startswith("Ctrl-C"):
            break
    check(lines and lines[-1].startswith("Ctrl-C stops them"), f"it says what runs: {lines}")
    commands = {}
    for line in lines:
        words = shlex.split(line)
        if len(words) > 1 and words[0].endswith("holdfast"):
            commands[words[1]] = words
    addresses = [word for line in lines if line.startswith("the cluster at a glance") for word in line.split() if "://" in word]
    return commands, addresses


def run(words):
    return subprocess.run(words, capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=PATIENCE, check=False)


def follow(commands, addresses):
    """A person who types what is printed."""
    check(set(commands) == {"status", "append", "read", "truncate", "bench"}, f"the commands: {commands}")
    end = time.monotonic() + PATIENCE
    while (result := run(commands["append"])).returncode != 0:
        check(time.monotonic() < end, f"append: {result}")
    position = result.stdout.strip()
    read = run(commands["read"])
    check(read.returncode == 0 and f"{position}\thello\n" in read.stdout, f"read: {read}")
    while (shown := run(commands["status"])).returncode != 0 or shown.stdout.count("VOTING") != MEMBERS:
        check(time.monotonic() < end, f"status: {shown}")
    truncated = run(commands["truncate"])
    check(truncated.returncode == 0, f"truncate: {truncated}")
    # It fails if no append ends within its time.
    while (loaded := run([*commands["bench"], "--time", "100ms", "--warm-up", "0s"])).returncode != 0:
        check(time.monotonic() < end, f"bench: {loaded}")
    check(len(addresses) == MEMBERS, f"pages: {addresses}")
    for address in addresses:
        with urllib.request.urlopen(address, timeout=PATIENCE) as page:
            check(page.status == 200, address)
    return position


def life(programs, folder, port):
    """One life of the cluster, until Ctrl-C; what follow() appended."""
    process = subprocess.Popen(
        [sys.executable, str(SCRIPT), "--bin", str(programs), "--dir", str(folder), "--port", str(port)],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, start_new_session=True)
    try:
        position = follow(*told(process))
        check(len(left(folder)) == MEMBERS + 1, f"the members run: {left(folder)}")
        # As a terminal does: it goes to the whole group.
        os.killpg(process.pid, signal.SIGINT)
        said, complaints = process.communicate(timeout=PATIENCE)
        check(process.returncode == 0 and said.endswith("stopped\n") and not complaints,
              f"it ends: exit {process.returncode}\n{said}{complaints}")
        check(not left(folder), f"nothing is left running: {left(folder)}")
        return position
    finally:
        if process.poll() is None:
            # It ends its members itself.
            process.terminate()
            process.communicate(timeout=PATIENCE)


def main():
    programs = pathlib.Path(sys.argv[1])
    with tempfile.TemporaryDirectory(prefix="holdfast-dev-") as folder:
        folder = pathlib.Path(folder) / "cluster"
        try:
            port = free_base()
            first = life(programs, folder, port)
            # The data stayed, and so did the ports.
            check(int(life(programs, folder, port)) > int(first), "the second life goes on behind the first")
        except (Failed, subprocess.TimeoutExpired, OSError) as error:
            for log in sorted(folder.glob("*.log")):
                print(f"--- {log.name}\n" + "\n".join(log.read_text(errors="replace").splitlines()[-20:]))
            sys.exit(f"FAILED: {error}")
    print("dev cluster: passed")


if __name__ == "__main__":
    main()
