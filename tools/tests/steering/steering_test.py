#!/usr/bin/env python3
"""What keeps runs of holdfast-sim from going blind: steered seeds, and the gate of the faults."""

import json

from sim_testing import call, check, expect_exit, play


def report_of(folder, *arguments, code=0):
    result = call("run", *arguments, "--no-double-runs", "--json", "run.json", cwd=folder)
    expect_exit(result, code)
    return json.loads((folder / "run.json").read_text())


def reached(report, point):
    return next(row["reached"] for row in report["points"] if row["name"] == point)


def toward(folder):
    """Steered seeds get there more often, with any number of workers, and replay as they are."""
    seeds = ("wipes", "--seed", 1, "--seeds", 500)
    plain = report_of(folder, *seeds)
    one = report_of(folder, *seeds, "--toward", "kVotingFirst", "--jobs", 1)
    three = report_of(folder, *seeds, "--toward", "kVotingFirst", "--jobs", 3)
    check(plain["steered"] is None, "nothing is steered unasked")
    check(one["steered"] == {"seeds": 300, "toward": ["kVotingFirst"]}, f"{one['steered']}")
    check(one["totals"]["seeds"] == 500, "--seeds counts runs")
    check(reached(one, "kVotingFirst") > 3 * reached(plain, "kVotingFirst"), "it gets there")
    check(one["fingerprint"] == three["fingerprint"], "the same runs with more workers")

    broken = ("wipes", "--set", "compat.d2=1")
    steering = ("--seed", 1, "--seeds", 120, "--failures", 120, "--toward", "recovery.cc")
    failure = report_of(folder, *broken, *steering, code=12)["failures"][-1]
    check(int(failure["seed"]) > 120, "a steered seed has failed")
    again = report_of(folder, *broken, "--seed", failure["seed"], code=12)["failures"][0]
    check(again["violations"] == failure["violations"], "and does without --toward")


def changed(folder):
    """A fifth of the seeds go to the files of a change, if any of them has points."""
    seeds = ("wipes", "--commit", "a" * 40, "--seeds", 200)
    (folder / "some").write_text(
        "README.md\r\nvendor/holdfast/protocol/recovery/recovery.h\r\n\r\n")
    steered = report_of(folder, *seeds, "--changed", "some")["steered"]
    check(steered["seeds"] == 40 and "kRecoveryDone" in steered["toward"], f"{steered}")
    (folder / "none").write_text("README.md\n")
    plain = report_of(folder, *seeds)["fingerprint"]
    check(report_of(folder, *seeds, "--changed", "none")["fingerprint"] == plain, "as without")


def soak(folder):
    """The second half is steered to what the first has missed, and no seed is played again."""
    # With seven members at most, hardly any of 200 seeds takes all the rare paths of lost disks.
    command = ("soak", "wipes", "--seeds", 400, "--no-double-runs", "--profile", "default")
    first = call(*command, cwd=folder)
    second = call(*command, "--resume", "--in-order", cwd=folder)
    # A soak draws new seeds each time, so one of them may find a failure.
    for done in (first, second):
        check(done.returncode in (0, 11, 12), "it ends with a verdict", done)
    lines = (folder / "soak.md").read_text().splitlines()
    rows = [[cell.strip() for cell in line.split("|")] for line in lines if line.startswith("| 2")]
    begin = int(rows[0][5])
    ranges = [(int(row[5]) - begin, int(row[6]), "steered" in row[9]) for row in rows]
    if "200 seeds were steered toward k" in first.stdout:
        check(ranges == [(0, 200, False), (200, 200, True), (3400, 400, False)], f"{ranges}")
    else:
        check(ranges == [(0, 400, False), (400, 400, False)], f"{ranges}", first)


def refusals(folder):
    for arguments, words in (
        (("--toward", "kNowhere"), "'kNowhere' is neither a coverage point nor a file"),
        (("--toward", ""), "is neither a coverage point nor a file"),
        (("--toward", "protocol/nothing.cc"),
         "is not a file with coverage points; use a coverage point, or one of pro"),
        (("--toward", "kFillNop", "--seeds", 99), "use --seeds 100 or more"),
        (("--toward", "kFillNop", "--seed", 2**64 - 2000), "would go beyond the last"),
        (("--changed", "missing"), "--changed: "),
        (("--changed", "a", "--toward", "kFillNop"), "excludes"),
    ):
        result = call("run", *arguments, cwd=folder)
        expect_exit(result, 2)
        check(words in result.stderr, f"{arguments}: {words}", result)


def gate(folder):
    """Faults that are drawn and never strike fail the run."""
    command = ("run", "coordinator_crash", "--seed", 1, "--seeds", 2, "--gate-faults")
    expect_exit(call(*command, cwd=folder), 0)
    spared = call(*command, "--set", "down_max=0", cwd=folder)
    expect_exit(spared, 15)
    check("crashes aimed at coordinator (never injected)" in spared.stdout,
          "they are named", spared)


CASES = {f.__name__: f for f in (toward, changed, soak, refusals, gate)}

if __name__ == "__main__":
    play(CASES)
