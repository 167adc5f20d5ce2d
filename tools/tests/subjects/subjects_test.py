#!/usr/bin/env python3
"""Plays every command and report format with each subject except POSIX code, and compares the
result with the list in the manual: subjects_test.py PAGE SUBJECT=PROGRAM..."""

import dataclasses
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from xml.etree import ElementTree

from sim_testing import check, expect_exit


@dataclasses.dataclass
class Subject:
    program: str
    folder: pathlib.Path
    scenario: str
    # What plants a bug: flags for seeds, flags for the checker, a DEED of users_code/program.cc.
    bug: tuple = ()
    explored_bug: tuple = ()
    deed: str = ""
    role: str = ""
    # Flags for a small search.
    bounds: tuple = ()

    def call(self, *arguments, code=0, deed=""):
        done = subprocess.run(
            [self.program, *map(str, arguments)], cwd=self.folder, text=True, errors="replace",
            capture_output=True, stdin=subprocess.DEVNULL, check=False,
            env={**os.environ, "RUNS_AS": self.role, "DEED": deed})
        expect_exit(done, code)
        return done.stdout

    def fail(self, *arguments, code=12):
        return self.call(*arguments, code=code, deed=self.deed)

    def read(self, name):
        return json.loads((self.folder / name).read_text())

    def failure(self):
        """The failure that the row `run` has found."""
        return self.read("failed.json")["failures"][0]

    def property(self):
        return self.failure()["violations"][0]["property"]

    def failed_cases(self, name):
        cases = ElementTree.parse(self.folder / name).iter("testcase")
        return [case.get("name") for case in cases if case.find("failure") is not None]

    def page(self, name):
        text = (self.folder / name).read_text()
        return json.loads(re.search(r'<script id="data"[^>]*>(.*?)</script>', text, re.S)[1])


def run(s):
    """Also writes the reports that later rows read."""
    s.call("run", s.scenario, "--seed", TWICE, "--seeds", 3, "--jobs", 1, "--json", "passed.json")
    totals = s.read("passed.json")["totals"]
    check(totals["seeds"] == 3 and totals["passed"] > 0, "seeds without the bug pass")
    told = s.fail("run", s.scenario, *s.bug, "--seed", 1, "--seeds", 1000, "--failures", 1,
                  "--no-shrink", "--json", "failed.json", "--junit", "run.xml", "--html",
                  "run.html", "--summary-markdown", "run.md")
    check(f"{s.property()} (safety)" in told and s.failure()["replay"] in told, "the bug is found")


def first_failure(s):
    told = s.fail("run", s.scenario, *s.bug, "--seed", s.failure()["seed"], "--seeds", 1000)
    report = re.search(r"^shrunk: .*?^  replay: +([^\n]*\.small\.plan)$", told, re.M | re.S)
    check(report and told.count("FAILED") == 1, f"one seed fails, and is shrunk:\n{told}")
    check(len(report[0].splitlines()) <= 25, f"the report has at most 25 lines:\n{told}")
    check(len(re.findall(r"\) at event \d+", told)) == 1, f"one violation is shown:\n{told}")
    timeline = report[0].partition("timeline (* marks the failure)")[2]
    check(re.search(r"\d\.\d{6}s ", timeline), f"it has a timeline:\n{told}")
    check("simulated time" not in told, f"it has no statistics:\n{told}")
    check(s.property() in s.fail("replay", report[1].split()[-1]), "the small plan file fails")


def replay(s):
    of_file = s.fail("replay", s.failure()["file"], "--trace")
    check("the failure that was recorded" in of_file, "the file fails in the same way")
    check(f"#{s.failure()['violations'][0]['event']} " in of_file, "the trace has the event")
    of_seed = s.fail("replay", s.failure()["seed"], "--scenario", s.scenario, *s.bug, "--quiet")
    check(of_seed.startswith("fingerprint ") and of_seed in of_file, "the seed is the same run")


def shrink(s):
    def items(name):
        return len(re.findall(rb"^(fault|operation) ", (s.folder / name).read_bytes(), re.M))

    # The budget ends the search early, but not before the first passes.
    for budget in ("2s", "120s"):
        s.fail("shrink", s.failure()["file"], "--budget", budget, "--no-explain", "--out",
               "small.plan", code=0)
        if items("small.plan") < items(s.failure()["file"]):
            check(s.property() in s.fail("replay", "small.plan"), "the small plan still fails")
            return
    check(False, "the plan becomes smaller")


def explore(s):
    reports = ("--json", "explore.json", "--junit", "explore.xml")
    check("exhausted" in s.call("explore", *s.bounds, *reports), "a search without the bug ends")
    if s.explored_bug:
        s.fail("explore", *s.explored_bug, *reports, "--save", "found.schedule", "--html",
               "explore.html")
        s.fail("replay", "found.schedule")
        return
    # The checker has no planted bug for a release, so the schedule is written by hand.
    (s.folder / "boots.schedule").write_text(
        f"holdfast-schedule 1\nconfiguration {s.scenario}\nupgraded 1\nboot 1\nboot 2\n")
    s.call("replay", "boots.schedule", "--html", "explore.html")


def sweep(s):
    first = int(s.failure()["seed"])
    for shard in ("0/2", "1/2"):
        s.fail("sweep", "--scenario", s.scenario, *s.bug, "--seed", first, "--seeds", 2, "--shard",
               shard, "--shrink", "0s", "--out", "shards", code=0)
    told = s.fail("merge", "shards", "--json", "merge.json", "--junit", "merge.xml")
    check(s.property() in told and s.read("merge.json")["sums"]["seeds"] == 2, "shards add up")


def soak(s):
    s.call("soak", s.scenario, "--seeds", 1, "--ledger", "ledger")
    check(s.read("passed.json")["core"] in (s.folder / "ledger").read_text(), "the ledger has it")


def listing(s):
    listed = json.loads(s.call("list", "--json"))
    check(s.scenario in [each["name"] for each in listed["scenarios"]], "the scenario is listed")
    check(s.property() in [each["name"] for each in listed["properties"]], "so is the property")


def describe(s):
    check("operations drawn: " in s.call("describe", s.scenario), "a seed is described")


def diff(s):
    told = s.call("diff", 1, 2, "--scenario", s.scenario, code=1)
    check("the runs differ" in told, "two seeds differ")


def export(s):
    (s.folder / "kept").mkdir()
    s.call("export", "small.plan", "--name", "bug", "--folder", "kept")
    told = s.fail("run", s.scenario, "--seed", 1, "--seeds", 1, "--no-shrink", "--first", "kept")
    check("01_bug.plan FAILED" in told, "the exported file is played")


def workers(s):
    s.call("run", s.scenario, "--seed", TWICE, "--seeds", 3, "--jobs", 3, "--json", "jobs.json")
    many, one = s.read("jobs.json"), s.read("passed.json")
    check(many["jobs"] == 3 and many["fingerprint"] == one["fingerprint"], "workers change nothing")


def double_runs(s):
    check(s.read("passed.json")["totals"]["played_twice"] > 0, "a seed is played twice")


def guard(s):
    for deed, words in (("loop", "A step does not end"), ("clock", "reads the real clock")):
        told = s.call("run", "--seed", 1, "--seeds", 1, "--no-shrink", "--json", "guard.json",
                      deed=deed, code=10)
        again = s.call("replay", s.read("guard.json")["failures"][0]["file"], deed=deed, code=10)
        check(words in told and words in again, f"{deed} is reported, and replays")


def json_reports(s):
    check(s.read("failed.json")["exit_code"] == 12, "the report of run has the exit code")
    check(s.property() in [each["property"] for each in s.read("merge.json")["failures"]],
          "the report of merge has the failure")
    ending = "violation" if s.explored_bug else "exhausted"
    check(ending in json.dumps(s.read("explore.json")), "the report of explore has the result")


def junit(s):
    for name in ("run.xml", "merge.xml"):
        check(s.property() in s.failed_cases(name), f"{name} has the failed property")
    check(bool(s.failed_cases("explore.xml")) == bool(s.explored_bug), "explore.xml has the result")


def markdown(s):
    check(s.failure()["replay"] in (s.folder / "run.md").read_text(errors="replace"),
          "it says how to replay")


def page(s):
    drawn = s.page("run.html")
    check(s.property() in [each["property"] for each in drawn["run"]["failures"]]
          and drawn["texts"],
          "the page of a seed has the failure and events")
    drawn = s.page("explore.html")
    check(drawn["run"]["failed"] == bool(s.explored_bug) and drawn["texts"], "a schedule is drawn")


# The first of three seeds, one of which is among those that are played twice.
TWICE = 10

# Each row: its title, what plays it, and the subjects that lack it.  A row may read the files of
# the rows above it.
TABLE = (
    ("`run`", run, {}),
    ("the shrinking of its first failure", first_failure, {}),
    ("`replay`", replay, {}),
    ("`shrink`", shrink, {}),
    ("`explore`, and `replay` of its schedule", explore, {}),
    ("`sweep`, `merge`", sweep, {}),
    ("`soak`", soak, {}),
    ("`list`", listing, {}),
    ("`describe`", describe, {}),
    ("`diff`", diff, {}),
    ("`export`", export, {}),
    ("`--jobs`", workers, {}),
    ("seeds played twice", double_runs, {}),
    ("the guard", guard, {"log", "release"}),
    ("`--json` of `run`, `merge`, `explore`", json_reports, {}),
    ("`--junit` of the same", junit, {}),
    ("`--summary-markdown`", markdown, {}),
    ("`--html` of `run`, `explore`", page, {}),
)


def subject_of(name, program, folder):
    if name == "log":
        # A short run shrinks within the default time also on a busy machine.
        return Subject(program, folder, "swarm", bounds=("boot-2",),
                       bug=("--set", "canary=1", "--set", "length=1200ms"),
                       explored_bug=("mesos_g3",))
    if name == "release":
        version = Subject(program, folder, "").call("list", "--names").split()[-2]
        return Subject(program, folder, version, bug=("--set", "canary=1"),
                       bounds=("--upgraded", "1", "--budget", "crash=0,upgrade=0,downgrade=0"))
    if name == "state_machine":
        return Subject(program, folder, "deeds", deed="text", role="simulation",
                       bounds=("--budget", "act=1"), explored_bug=("--budget", "act=1"))
    return Subject(program, folder, "deeds", deed="text", role="protocol", explored_bug=("deeds",))


def main():
    common = "; ".join(title for title, _, lacking in TABLE if not lacking)
    own = "; ".join(title for title, _, lacking in TABLE if lacking)
    said = f"All subjects have: {common}. Only your own subjects have {own},"
    check(said in " ".join(pathlib.Path(sys.argv[1]).read_text().split()),
          f"the manual says: {said}")
    for name, program in (argument.split("=", 1) for argument in sys.argv[2:]):
        with tempfile.TemporaryDirectory() as folder:
            subject = subject_of(name, os.path.abspath(program), pathlib.Path(folder))
            for title, play_row, lacking in TABLE:
                if name not in lacking:
                    print(f"{name}: {title}", flush=True)
                    play_row(subject)
    print("passed")


if __name__ == "__main__":
    main()
