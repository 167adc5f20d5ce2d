#!/usr/bin/env python3
"""The model checker on tools/tests/kv/store: explore_store_test.py PROGRAM bugs|exhausts"""

import json
import os
import pathlib
import subprocess
import sys
import tempfile

# Bug -> a budget that shows it, the promise that it breaks, and the lines of its story.
BUGS = {
    "applied_twice": ("--budget append=1,save=1,crash=1", "standbys_agree", 6),
    "read_without_barrier": ("--budget append=1,get=1", "nothing_lost", 2),
    "truncation_ignored": ("--after append,compact --budget wipe=1", "standbys_agree", 7),
    "saved_in_place": ("--budget save=1,crash=1", "no_stop", 4),
    "renamed_before_sync": ("--budget save=1,crash=1", "no_stop", 5),
    "serves_too_early": ("--budget append=1,get=1,crash=1", "nothing_lost", 4),
    "truncates_first": ("--after append --budget compact=1,crash=1", "no_stop", 7),
    "truncates_too_far": ("--budget append=1,compact=1,crash=1", "no_stop", 8),
    "snapshot_without_ids": ("--budget append=1,save=1,crash=1", "standbys_agree", 6),
    "acknowledges_early": ("--budget append=1,get=1", "nothing_lost", 2),
}
LARGE = "--budget append=2,compact=1,crash=1"


def run(folder, arguments, code, bug=None):
    environment = {name: value for name, value in os.environ.items() if name != "KV_BUG"}
    if bug:
        environment["KV_BUG"] = bug
    done = subprocess.run(
        [pathlib.Path(sys.argv[1]).resolve(), *arguments.split()],
        cwd=folder,
        env=environment,
        text=True,
        stdin=subprocess.DEVNULL,
        capture_output=True,
    )
    if done.returncode != code:
        sys.exit(
            f"FAILED: {bug}, {arguments}: exit {done.returncode}, not {code}\n"
            f"{done.stdout}{done.stderr}"
        )
    return done.stdout


def explore(folder, arguments, code, bug=None):
    run(folder, f"explore store {arguments} --time 1h --json found.json", code, bug)
    found = json.loads((folder / "found.json").read_text())
    print(
        f"{bug or 'no bug'} | {arguments} | {found['states']} states | {found['seconds']:.2f} s | "
        f"{found['cpu_seconds']:.2f} s of CPU | "
        f"{len(found['story'])} lines | {found['violation'].partition(':')[0]}"
    )
    return found


def bugs(folder):
    """Each bug is found and its file replays; without bugs the same searches find nothing."""
    for bug, (arguments, promise, lines) in BUGS.items():
        found = explore(folder, arguments, 12, bug)
        if (
            not found["violation"].startswith(promise + ": ")
            or not 0 < len(found["story"]) <= lines
        ):
            sys.exit(f"FAILED: {bug} should break {promise} within {lines} lines: {found}")
        again = run(folder, "replay store.schedule", 12, bug)
        if not all(line in again for line in [*found["story"], found["violation"]]):
            sys.exit(f"FAILED: the file of {bug} tells another story:\n{again}")
    for arguments in sorted({arguments for arguments, _, _ in BUGS.values()}):
        explore(folder, arguments, 0)


def exhausts(folder):
    """Two appends, a truncation and a crash anywhere; and an audit of the store's digest."""
    if explore(folder, LARGE, 0)["states"] < 200_000:
        sys.exit("FAILED: the search has become smaller; does it still cover as much?")
    explore(folder, "--budget append=1,compact=1,crash=1 --audit", 0)


if __name__ == "__main__":
    cases = {case.__name__: case for case in (bugs, exhausts)}
    if len(sys.argv) != 3 or sys.argv[2] not in cases:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as name:
        cases[sys.argv[2]](pathlib.Path(name))
    print("passed")
