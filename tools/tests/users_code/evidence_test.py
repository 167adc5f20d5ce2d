#!/usr/bin/env python3
"""No run passes without having tested: evidence_test.py PROGRAM CASE, with program.cc"""

import json
import os
import pathlib
import re

from sim_testing import call, check, expect_exit, play


def environment(deed):
    return {**os.environ, "RUNS_AS": "simulation", "DEED": deed, "GITHUB_ACTIONS": ""}


def counts(folder):
    """The program's second simulation has a call that always fails."""
    def run(*arguments):
        return call(*arguments, cwd=folder, env=environment("second"))

    def report():
        return json.loads((folder / "run.json").read_text())

    files = ("--json", "run.json", "--junit", "run.xml")
    expect_exit(one := run("run", "--seed", 1, *files), 0)
    check(re.search(r"call act +[1-9]\d* ok.*'refuse' never succeeded in 1 seed", one.stdout, re.S),
          "both simulations are played, and one seed names its untested call", one)
    check(report()["scenario"] == "deeds", "without a failure, the report is about the first")

    expect_exit(many := run("run", "--seed", 1, "--seeds", 2, *files), 15)
    said = "never succeeded in 2 seeds"
    check(f"'refuse' {said}" in many.stdout, "the call is named", many)
    [count] = report()["totals"]["calls"]
    check(count["name"] == "refuse" and count["ok"] == 0 < count["failed"], f"JSON: {count}")
    check(said in (folder / "run.xml").read_text(), "JUnit has a failure")

    for shard in ("0/2", "1/2"):
        expect_exit(run("sweep", "--scenario", "second", "--shard", shard, "--out", "sweep",
                        "--seeds", 2), 0)
    expect_exit(merged := run("merge", "sweep"), 15)
    check(said in merged.stdout, "the counts of shards add up", merged)

    for command in (("soak", "--seeds", 2), ("explore", "--members", 1)):
        expect_exit(both := run(*command), 15)
        check("'refuse' never succeeded" in both.stdout, f"{command[0]} plays both", both)
    for command, advice in ((("sweep", "--shard", "0/1", "--out", "o", "--seeds", 1), "--scenario"),
                            (("soak",), "add --budget or --seeds"),
                            (("explore", "--budget", "act=1"), "name one after `explore`")):
        expect_exit(refused := run(*command), 2)
        check(advice in refused.stderr and not refused.stdout, "nothing is played", refused)


def undecided(folder):
    """A check that never decides."""
    def run(*arguments):
        return call(*arguments, cwd=folder, env=environment("undecided"))

    expect_exit(one := run("run", "--seed", 1), 14)
    check("cannot decide\nit has " in one.stdout, "one seed has the check's words", one)
    expect_exit(run("run", "--seed", 1, "--seeds", 3), 14)
    expect_exit(many := run("run", "--seed", 1, "--seeds", 1000), 14)
    check("4 of them because the check own cannot decide" in many.stdout, "it gives up", many)
    check(not list(folder.iterdir()), "nothing is shrunk or saved")
    expect_exit(run("explore", "--budget", "act=1"), 14)
    expect_exit(run("replay", 1), 14)
    expect_exit(run("run", "--seed", 1, "--seeds", 10, "--junit", "run.xml"), 14)
    check('failures="1"' in (folder / "run.xml").read_text(), "JUnit has a failure")

    # A kept failure that has become undecided no longer guards against its bug.
    expect_exit(call("run", "--seed", 1, "--no-shrink", cwd=folder, env=environment("text")), 12)
    file = next(folder.glob("holdfast-failures/*.plan"))
    expect_exit(replayed := run("replay", file), 14)
    expect_exit(kept := run("run", "--first", file.parent, "--budget", "1ns"), 14)
    check("0 passed, 0 failed (0 of them quarantined), 1 undecided" in kept.stdout, "kept", kept)
    file.write_text(re.search(r"^# Undecided: .*\n", replayed.stdout, re.M)[0] + file.read_text())
    expect_exit(run("replay", file), 0)


def idle_check(folder):
    """A check without the calls that it examines.  CTest's discovery begins with `list`."""
    for command in (("run", "--seeds", 2), ("explore",), ("list", "--names")):
        expect_exit(done := call(*command, cwd=folder, env=environment("idle_check")), 2)
        check("'nothing_lost' examines nothing" in done.stderr, "the check is named", done)


def progress(folder):
    """A search that is far too large shows its progress in a pipe, and ends with advice."""
    done = call("explore", "--budget", "act=20,elect=5,crash=3", "--time", "3s", cwd=folder,
                env=environment("nothing"))
    expect_exit(done, 14)
    check(re.search(r"^after \d+ s, deeds: [\d,]+ states", done.stderr, re.M), "progress", done)
    check("--budget elect=5,act=19,crash=3\n" in done.stdout, "it names a smaller budget", done)


def mutex(folder):
    """A lock that is held across a wait fails its seed at its line, and so does the seed's file."""
    source = pathlib.Path(__file__).with_name("program.cc").read_text()
    line = source[:source.index("lock(mutex)")].count("\n") + 1
    env = environment("mutex")
    found = call("run", "--seed", 1, "--seeds", 5, "--no-shrink", "--jobs", 1, cwd=folder, env=env)
    expect_exit(found, 10)
    file = re.findall(r"plan file: (\S+)", found.stdout)[0]
    expect_exit(again := call("replay", file, cwd=folder, env=env), 10)
    for result in (found, again):
        check("waits for a mutex" in result.stdout and f"program.cc:{line}" in result.stdout,
              "the cause and the line are named", result)


if __name__ == "__main__":
    play({case.__name__: case for case in (counts, undecided, idle_check, progress, mutex)})
