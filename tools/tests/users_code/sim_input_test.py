#!/usr/bin/env python3
"""The files and numbers that holdfast-sim is given: sim_input_test.py PROGRAM CASE"""

import os
import pathlib
import resource
import shutil

import sim_testing
from sim_testing import call, check, expect_exit, play

ROOT = pathlib.Path(__file__).resolve().parents[3]
SWEEP = ("sweep", "--shard", "0/1", "--seeds", 1, "--out")


def huge_file(path, begin):
    """2 GiB that take no space."""
    path.parent.mkdir(exist_ok=True)
    path.write_text(begin)
    os.truncate(path, 2 << 30)
    return path


def limit_memory():
    resource.setrlimit(resource.RLIMIT_AS, (500 << 20, 500 << 20))


def expect_refusal(arguments, limit, **how):
    expect_exit(refused := call(*arguments, preexec_fn=limit_memory, **how), 2)
    check(f"limit of {limit}" in refused.stderr, f"{arguments} names the limit {limit}", refused)


def sizes(folder):
    big = huge_file(folder / "past" / "big.plan", "")
    schedule = huge_file(folder / "schedule", "holdfast-schedule 1\n")
    sweep = huge_file(folder / "sweep" / "sweep.json", "").parent
    for limit, *arguments in (
            ("64 MiB", "replay", big), ("64 MiB", "replay", "/dev/zero"), ("64 MiB", "shrink", big),
            ("64 MiB", "export", big), ("64 MiB", "diff", 1, big),
            ("64 MiB", "run", "--first", big.parent),
            ("64 MiB", "merge", sweep), ("64 MiB", *SWEEP, sweep),
            ("8 MiB", "script", big), ("8 MiB", "replay", schedule),
            ("8 MiB", "explore", "--replay", schedule), ("8 MiB", "run", "--quarantine", big),
            ("8 MiB", "run", "--changed", big), ("8 MiB", "soak", "--ledger", big),
            ("1 GiB", "replay", 1, "--compare-events", big)):
        expect_refusal(arguments, limit, cwd=folder)
    for command in ("flight", "judge"):
        expect_exit(refused := call(command, schedule, cwd=folder, preexec_fn=limit_memory), 2)
        check("is not a trace" in refused.stderr, f"{command} says what is wrong", refused)


def nesting(folder):
    (folder / "sweep.json").write_text('{"a":' + "[" * 500_000 + "]" * 500_000 + ',"b":1,"c":2}')
    expect_exit(refused := call("merge", ".", cwd=folder), 2)
    check("limit of 32" in refused.stderr, "the limit is named", refused)
    for what in ("[" * 32_000 + "]" * 32_000, "1"):
        (folder / "kept").write_text(
            f'holdfast-exploration 1\n{{"what":{what},"real_ns":0,"sessions":0,"states":0,'
            f'"transitions":0,"terminals":0,"terminals_sum":"{"0" * 32}","depth":0}}\n')
        refused = call("explore", "running", "--order", "depth", "--resume", "kept", cwd=folder)
        expect_exit(refused, 2)
        check("'kept' is" in refused.stderr, "the file is named", refused)


def as_saved(folder):
    """With a byte order mark and CRLF, a schedule is still known for one."""
    source = min((ROOT / "scenarios/explore/mutants").glob("*.schedule"))
    clean = source.read_bytes()
    results = []
    for content in (clean, b"\xef\xbb\xbf" + clean.replace(b"\n", b"\r\n")):
        (folder / "schedule").write_bytes(content)
        result = call("replay", "schedule", cwd=folder)
        results.append((result.returncode, result.stdout, result.stderr))
    check(results[0] == results[1] and results[0][1], f"both are read alike: {results}")


def decimal(folder):
    described = call("describe", "--seed", "0100", cwd=folder)
    check(described.stdout == call("describe", "--seed", 100, cwd=folder).stdout, "seed 100")
    # As octal numbers these would be in range.
    for arguments in (("explore", "--bug-depth", "0101"), ("explore", "--memory", "01000001"),
                      ("judge", "none", "--members", "064")):
        expect_exit(refused := call(*arguments, cwd=folder), 2)
        check(f"{arguments[-1][1:]} not in range" in refused.stderr, f"{arguments}", refused)
    expect_exit(refused := call("flight", "none", "--last", "-1", cwd=folder), 2)
    check("not a whole number" in refused.stderr, "-1 is not the largest number", refused)


def unwritable(folder):
    """As in a container whose volume belongs to another user."""
    sim_testing.PROGRAM = shutil.copy(sim_testing.PROGRAM, folder)
    folder.chmod(0o755)
    (folder / "volume").mkdir(0o555)
    user = {"user": 7001, "group": 7001} if os.getuid() == 0 else {}
    expect_exit(refused := call(*SWEEP, "volume/12", cwd=folder, **user), 2)
    words = (f"runs as user {user.get('user', os.getuid())}", "volume'", "--out", "fsGroup")
    check(all(word in refused.stderr for word in words), "it says what to do", refused)


if __name__ == "__main__":
    play({case.__name__: case for case in (sizes, nesting, as_saved, decimal, unwritable)})
