#!/usr/bin/env python3
"""Follows docs/test/your-ci.md with an example's test program: your_ci_test.py PROGRAM KIND

KIND is state_machine or protocol.  The steps that install and build are not run; the others run as
they stand, with fewer seeds and less time.
"""

import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

import yaml

from page_testing import ROOT, blocks_of, check, commands_of

BLOCKS = blocks_of((ROOT / "docs/test/your-ci.md").read_text())
WORKFLOW = yaml.safe_load(next(block for _, language, block in BLOCKS if language == "yaml"))
STEPS = {step.get("name"): step for step in WORKFLOW["jobs"]["simulate"]["steps"]}
FIXED, NEW, SCHEDULES = "Earlier failures and fixed seeds", "New seeds", "Every schedule"
# For each kind: the variables and the flags that plant a bug, and the flags of a small search.
KINDS = {
    "state_machine": ({"KV_BUG": "read_without_barrier"}, "", "--budget append=1,get=1"),
    "protocol": ({}, "--with early_answer", ""),
}
# Packages of the group [sim] that a user's build does not need.
OPTIONAL = {"ccache", "libisal-dev"}


class Checkout:
    """A user's repository with the built program."""

    def __init__(self, folder, has_bug):
        self.folder = folder
        variables, flags, self.bounds = KINDS[sys.argv[2]]
        self.variables, self.flags = (variables, flags) if has_bug else ({}, "")
        (folder / "build").mkdir(parents=True)
        (folder / "build" / WORKFLOW["env"]["PROGRAM"]).symlink_to(
            pathlib.Path(sys.argv[1]).resolve())

    def run(self, script, code):
        done = subprocess.run(
            ["sh", "-e", "-c", script], cwd=self.folder, text=True, capture_output=True,
            stdin=subprocess.DEVNULL, check=False,
            env={"PATH": "/usr/bin:/bin", "GITHUB_ACTIONS": "true", "GITHUB_RUN_NUMBER": "17",
                 "GITHUB_STEP_SUMMARY": "summary.md", **WORKFLOW["env"], **self.variables})
        check(done.returncode == code,
              f"{script}\nexit code {done.returncode}, not {code}\n{done.stdout}{done.stderr}")
        return done.stdout

    def step(self, name, code, seeds=5):
        script = STEPS[name]["run"].strip().replace("--budget 2h", "--budget 1s")
        script = script.replace("--seeds 500 ", f"--seeds {seeds} ")
        return self.run(f"{script} {self.flags} {self.bounds if name == SCHEDULES else ''}", code)

    def read(self, name):
        return (self.folder / name).read_text()


def check_packages():
    group = (ROOT / "tools/packages.txt").read_text().split("\n[sim]\n")[1].split("\n[")[0]
    installed = set(STEPS["Install packages"]["run"].split())
    for line in filter(None, group.splitlines()):
        names = set(re.findall(r"[^\s|]+", line.partition("#")[0]))
        check(names & (installed | OPTIONAL), f"the workflow installs one of {names}")


def passes(checkout):
    check("5 passed" in checkout.step(FIXED, 0), "the fixed seeds pass")
    check("17000000" in checkout.step(NEW, 0), "the night's seeds follow from the run's number")
    checkout.step(SCHEDULES, 0)
    for report in ("seeds.xml", "schedules.xml"):
        text = checkout.read(report)
        check("<testcase" in text and "<failure" not in text, f"{report} has no failure")


def fails(runner, laptop):
    """The developer gets only the files that the workflow uploads."""
    runner.step(FIXED, 12, seeds=500)
    runner.step(SCHEDULES, 12)
    check("replay" in runner.read("summary.md"), "the summary says how to replay the failure")
    for name in STEPS["Keep the reports and the failures"]["with"]["path"].split():
        shutil.move(runner.folder / name, laptop.folder)
    for report in ("seeds.xml", "schedules.xml"):
        check("<failure" in laptop.read(report), f"{report} has the failure")
    file = next(laptop.folder.glob("holdfast-failures/*.small.plan"))
    for _, language, block in BLOCKS:
        for command, _ in commands_of(block) if language == "console" else ():
            laptop.run(command.replace("FILE", shlex.quote(str(file))),
                       12 if " replay " in command else 0)
    check("<html" in laptop.read("page.html"), "the replay wrote the page")
    check("lost_write.plan FAILED" in laptop.step(FIXED, 12, seeds=1), "the kept file is played")


def main():
    check_packages()
    with tempfile.TemporaryDirectory(prefix="holdfast-manual-") as name:
        folder = pathlib.Path(name)
        passes(Checkout(folder / "correct", has_bug=False))
        fails(Checkout(folder / "runner", has_bug=True), Checkout(folder / "laptop", has_bug=True))


if __name__ == "__main__":
    main()
