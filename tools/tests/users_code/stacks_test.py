#!/usr/bin/env python3
"""The stacks that users' code runs on: stacks_test.py PROGRAM CASE, with program.cc"""

import json
import os
import re
import resource
import shutil
import signal

from ports import free_ports
from sim_testing import call, check, expect_exit, play

OVERFLOWS = ("recursion", "array", "job")
SAID = "Stack overflow"


def run(role, deed, *arguments, folder, **more):
    return call(*arguments, cwd=folder, env={**os.environ, "RUNS_AS": role, "DEED": deed, **more})


def member(folder):
    """In run(), call() and jobs of a real member."""
    ports = free_ports(2)

    def live(deed, log="text", **more):
        shutil.rmtree(folder / "data", ignore_errors=True)
        (folder / "member.toml").write_text(
            f'[cluster]\nname = "t"\nid = 7\n[log]\nformat = "{log}"\n'
            '[member]\nid = 1\ndata_directory = "data"\n[[members]]\nid = 1\n'
            f'address = "127.0.0.1:{ports[0]}"\nclient_address = "127.0.0.1:{ports[1]}"\n')
        return run("member", deed, "member.toml", folder=folder, **more)

    expect_exit(live("fits"), 0)
    time = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z"
    for deed in OVERFLOWS:
        expect_exit(died := live(deed), -signal.SIGSEGV)
        check(re.search(rf"^time={time} level=error event=stack_overflow why=", died.stderr, re.M),
              f"{deed}: the log says so", died)
    line = json.loads(live("recursion", log="json").stderr.splitlines()[-1])
    check(line["event"] == "stack_overflow" and re.fullmatch(time, line["time"]), f"JSON: {line}")
    expect_exit(other := live("bad_address"), -signal.SIGSEGV)
    check("stack_overflow" not in other.stderr, "another fault is no overflow", other)
    for deed in ("recursion", "bad_address"):
        expect_exit(live(deed, OWN_HANDLER="yes"), 42)


def seeds(folder):
    """An overflow fails its seed, and the seed's file fails again."""
    def simulate(deed):
        return run("simulation", deed, "run", "--seed", 1, "--seeds", 5, "--no-shrink", "--jobs", 1,
                   folder=folder)

    expect_exit(simulate("fits"), 0)
    for deed in OVERFLOWS:
        expect_exit(found := simulate(deed), 10)
        check(SAID in found.stdout, f"{deed} is named", found)
        file = re.search(r"plan file: (\S+)", found.stdout)[1]
        expect_exit(again := run("simulation", deed, "replay", file, folder=folder), 10)
        check(SAID in again.stdout, f"{deed} replays", again)
    expect_exit(other := simulate("bad_address"), 10)
    check("bad address" in other.stdout and SAID not in other.stdout, "no overflow", other)


def checker(folder):
    def explore(deed):
        return run("simulation", deed, "explore", "--budget", "act=1", folder=folder)

    expect_exit(explore("fits"), 0)
    for deed in OVERFLOWS:
        expect_exit(found := explore(deed), 10)
        check(SAID in found.stdout and "in the code of member" in found.stdout, deed, found)
    expect_exit(other := explore("bad_address"), 10)
    check(SAID not in other.stdout, "another fault is no overflow", other)


def protocol(folder):
    """A user's own protocol runs on the stack of the main thread."""
    most = resource.getrlimit(resource.RLIMIT_STACK)[1]
    resource.setrlimit(resource.RLIMIT_STACK, (8 << 20, most))
    expect_exit(run("protocol", "fits", "run", "--seeds", 2, folder=folder), 0)
    for deed in ("recursion", "array"):
        expect_exit(found := run("protocol", deed, "run", "--no-shrink", folder=folder), 10)
        seed = re.search(r" replay (\d+)", found.stdout)[1]
        for result in (found, run("protocol", deed, "replay", seed, folder=folder),
                       run("protocol", deed, "explore", folder=folder)):
            expect_exit(result, 10)
            check(SAID in result.stdout + result.stderr, f"{deed} is named", result)


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    play({case.__name__: case for case in (member, seeds, checker, protocol)})
