#!/usr/bin/env python3
"""The simulation of tools/tests/kv/store, as its user runs it: state_machine_test.py PROGRAM CASE

The case `installed` builds a program of its own, from the build folder that PROGRAM lies in."""

import json
import os
import pathlib
import re
import shutil
import subprocess

import sim_testing
from sim_testing import call, check, expect_exit, play

STORE = pathlib.Path(__file__).resolve().parent / "store"
BUGS = ("applied_twice", "read_without_barrier", "truncation_ignored", "later_writes_dropped",
        "old_write_repeated")


def with_bug(name):
    return {**os.environ, "KV_BUG": name}


def story_of(text):
    """The lines of the last story in it."""
    return [
        line.strip()
        for line in re.findall(
            r"^ +\d+\.\d{6}s [ *] [a-z].*", text.rpartition("(* marks the failure)")[2], re.M
        )
    ]


def shrunk_file(result):
    return re.findall(r"replay: +\S+ replay (\S+\.small\.plan)", result.stdout)[0]


def bugs(folder):
    """Each planted bug is found, told in a few lines, and replayed; without it, its file passes."""
    for bug in BUGS:
        expect_exit(
            found := call(
                "run", "--seed", 1, "--seeds", 300, "--shrink", cwd=folder, env=with_bug(bug)
            ),
            12,
        )
        story = story_of(found.stdout)
        # A repeat is written again only by a member that never had the first entry, which takes
        # three faults.
        check(1 < len(story) <= (12 if bug == "old_write_repeated" else 10),
              f"{bug} has a short story", found)
        expect_exit(again := call("replay", shrunk_file(found), cwd=folder, env=with_bug(bug)), 12)
        check(
            "the failure that was recorded" in again.stdout and story_of(again.stdout) == story,
            f"the file of {bug} replays",
            again,
        )
        check("store_test.cc:" in again.stdout, "the failure points to the user's check", again)


def recipes(folder):
    """What docs/ci does with holdfast-sim."""
    bug = with_bug(BUGS[1])
    found = call(
        "run",
        "--commit",
        "0123abcd" * 5,
        "--seeds",
        300,
        "--junit",
        "sim.xml",
        "--json",
        "sim.json",
        "--summary-markdown",
        "summary.md",
        "--html",
        "page.html",
        cwd=folder,
        env=bug,
    )
    expect_exit(found, 12)
    check("<failure" in (folder / "sim.xml").read_text(), "JUnit has the failure")
    check(
        story_of(found.stdout)[-1].strip() in (folder / "summary.md").read_text(),
        "the summary has the story",
    )
    data = json.loads(
        re.search(
            r'<script id="data"[^>]*>(.*?)</script>', (folder / "page.html").read_text(), re.S
        )[1]
    )
    check(
        dict(data["kinds"])["asked"] == "client"
        and dict(data["kinds"])["append_called"] != "client",
        "the clients' lanes have the store's calls, and not the log's",
    )
    for shard in range(2):
        expect_exit(
            call("sweep", "--shard", f"{shard}/2", "--out", "sweep", "--seeds", 10, cwd=folder), 0
        )
    expect_exit(merged := call("merge", "sweep", cwd=folder), 0)
    check("10 passed" in merged.stdout, "the shards add up", merged)
    expect_exit(
        more := call(
            "run", "--seed", 1, "--seeds", 2, "--set", "nodes=7", "--sim-time", "1s", cwd=folder
        ),
        0,
    )
    check("2 passed" in more.stdout, "settings apply", more)


def refusals(folder):
    """What is wrong is named, in the name of the user's program."""
    name = pathlib.Path(sim_testing.PROGRAM).name
    (folder / "foreign.plan").write_text("holdfast-plan 1\nscenario name swarm\n")
    for arguments, words in (
        ((), "no command"),
        (("run", "swarm"), "use one of store"),
        (("calibrate",), "calibrate"),
        (("run", "--set", "log.elector=0"), "needs log.elector 1"),
        (("run", "--profile", "beyond"), "default profile"),
        (("replay", "foreign.plan"), "no simulation 'swarm'"),
        (("explore", "swarm"), "use one of store"),
    ):
        expect_exit(refused := call(*arguments, cwd=folder), 2)
        check(
            words in refused.stderr and refused.stderr.startswith(name),
            f"{arguments} says '{words}'",
            refused,
        )


def installed(folder):
    """A copy of the store, with nothing but the installed package."""

    def run(*command, code=0, **how):
        done = subprocess.run(
            [str(part) for part in command],
            cwd=folder,
            text=True,
            capture_output=True,
            timeout=800,
            stdin=subprocess.DEVNULL,
            **how,
        )
        expect_exit(done, code)
        return done

    run(
        "cmake",
        "--install",
        pathlib.Path(sim_testing.PROGRAM).parents[1],
        "--component",
        "dev",
        "--prefix",
        "installed",
    )
    shutil.copytree(STORE, folder / "kv")
    run(
        "cmake",
        "-S",
        "kv",
        "-B",
        "build",
        "-G",
        "Ninja",
        f"-DCMAKE_PREFIX_PATH={folder / 'installed'}",
    )
    check(
        "store_test.list" in run("ctest", "--test-dir", "build", "-N").stdout,
        "before the build, one entry fails",
    )
    run("ninja", "-C", "build", "store_test")
    program = folder / "build" / "store_test"
    found = run(program, "run", "--seed", 1, "--seeds", 300, code=12, env=with_bug(BUGS[0]))
    run(program, "export", shrunk_file(found), "--folder", "kv/regress", "--name", "twice")
    listed = run("ctest", "--test-dir", "build", "-N").stdout
    check(
        re.findall(r"#\d+: (\S+)", listed)
        == ["store_test.store", "store_test.store.explore", "store_test.kept.01_twice"],
        f"CTest has the simulation, its search and the kept file: {listed}",
    )
    run("ctest", "--test-dir", "build", "-E", "explore", "--output-on-failure")
    run("ctest", "--test-dir", "build", "-R", "kept", code=8, env=with_bug(BUGS[0]))

    # The installed libraries are not sanitized, but must announce their fibers to the sanitizer.
    run("cmake", "build", "-DCMAKE_CXX_FLAGS=-fsanitize=address")
    run("ninja", "-C", "build", "store_test")
    run(program, "run", "--seed", 1, "--seeds", 20)


if __name__ == "__main__":
    play({case.__name__: case for case in (bugs, recipes, refusals, installed)})
