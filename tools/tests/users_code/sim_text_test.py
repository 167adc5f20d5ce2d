#!/usr/bin/env python3
"""What a user's test program prints and reads: sim_text_test.py PROGRAM CASE, with program.cc"""

import os
import re
import subprocess
from xml.etree import ElementTree

import sim_testing
from sim_input_test import expect_refusal, huge_file
from sim_testing import call, check, expect_exit, play

SEEDS = ("--seed", 1, "--seeds", 5)


def environment(role):
    return {**os.environ, "RUNS_AS": role, "DEED": "text", "GITHUB_ACTIONS": ""}


def expect_text(result):
    expect_exit(result, 12)
    output = result.stdout + result.stderr
    check("größer \\x1b[2J" in output and "warning::forged" in output, "all is shown", result)
    check("\x1b" not in output, "there is no escape sequence", result)
    check(not re.search(r"^\s*::warning", output, re.M), "there is no command for GitHub", result)


def checks(folder):
    """The text of a check, of host.note() and of a protocol's judge."""
    env = environment("simulation")
    found = call("run", *SEEDS, "--junit", "sim.xml", "--annotate", cwd=folder, env=env)
    expect_text(found)
    check(re.search(r"^::error .*größer", found.stdout, re.M), "our own command stays one", found)
    failure = ElementTree.parse(folder / "sim.xml").find(".//failure")
    check("größer \\x1b[2J\\xff" in failure.text, f"JUnit keeps the text: {failure.text}")
    file = re.search(r"plan file: (\S+)", found.stdout)[1]
    expect_text(traced := call("replay", file, "--trace", cwd=folder, env=env))
    check(re.search(r" noted .*\\n::warning::forged$", traced.stdout, re.M), "a note is one line",
          traced)
    expect_text(call("explore", "--budget", "act=1", cwd=folder, env=env))
    expect_exit(call("sweep", "--shard", "0/1", "--out", "sweep", *SEEDS, cwd=folder, env=env), 0)
    expect_text(call("merge", "sweep", cwd=folder, env=env))
    for command in ("run", "explore"):
        expect_text(call(command, cwd=folder, env=environment("protocol")))


def closing_call(folder):
    """A failure that needs only the call with which every run ends is told in that call."""
    found = call("run", *SEEDS, "--shrink", cwd=folder,
                 env=environment("simulation") | {"DEED": "write"})
    expect_exit(found, 12)
    check(" to 0 faults and 0 operations" in found.stdout, "nothing is left of the plan", found)
    check(re.search(r"call 1 .*: put", found.stdout) and " booted " not in found.stdout,
          "the timeline has the call, and no events of the log", found)


def commands(folder):
    """Each line that is printed for a replay works in a shell."""
    program = folder / "my tests"
    program.symlink_to(sim_testing.PROGRAM)
    sim_testing.PROGRAM = str(program)
    out = "my $failures's"
    call("sweep", "--shard", "0/1", "--out", f"{out} swept", *SEEDS, cwd=folder,
         env=environment("simulation"))
    for role, arguments in (
            ("simulation", ("run", *SEEDS, "--out", out)),
            ("simulation", ("run", "--seed", 1, "--seeds", 1, "--no-shrink", "--first", out)),
            ("simulation", ("run", *SEEDS, "--no-shrink", "--out", "two\nlines")),
            ("simulation", ("merge", f"{out} swept")),
            ("simulation", ("explore", "--budget", "act=1", "--save", f"{out}.schedule")),
            ("protocol", ("run", "--out", out))):
        expect_exit(found := call(*arguments, cwd=folder, env=environment(role)), 12)
        lines = re.findall(r"^ *(?:replay|or): +(.*)", found.stdout, re.M)
        check(lines, f"{arguments} prints a command", found)
        for line in lines:
            expect_exit(subprocess.run(["bash", "-c", line], cwd=folder, env=environment(role),
                                       text=True, capture_output=True, check=False), 12)


def sizes(folder):
    plan = huge_file(folder / "plan", "")
    schedule = huge_file(folder / "schedule", "holdfast-own-schedule 1\n")
    for role, file, limit in (("simulation", plan, "64 MiB"), ("simulation", schedule, "8 MiB"),
                              ("protocol", plan, "64 MiB")):
        expect_refusal(("replay", file), limit, cwd=folder, env=environment(role))


if __name__ == "__main__":
    play({case.__name__: case for case in (checks, closing_call, commands, sizes)})
