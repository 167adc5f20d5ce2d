#!/usr/bin/env python3
"""holdfast-run, which `./dev sim` builds: small_program_test.py PROGRAM commands"""

import re
import subprocess

from sim_testing import call, check, expect_exit, play

BUILD = "use build/release/bin/holdfast-sim"


def commands(folder):
    """The commands that it prints work as typed, and for the others it names holdfast-sim."""
    lines = []
    for flags in (("canary", "--no-shrink"), ("canary",),
                  ("members_only", "--set", "canary=1", "--seed", 132, "--shrink-budget", "50ms",
                   "--shrink")):
        expect_exit(found := call("run", *flags, cwd=folder), 12)
        lines += re.findall(r"^ *(?:replay|or): +(.*)", found.stdout, re.M)
    check(len(lines) == 4, "it prints how to replay the file, the seed and the small files", found)
    further = re.search(r"to shrink further: (.*)", found.stdout)
    check(further, "it says how to go on when the time for shrinking ran out", found)
    expect_exit(subprocess.run(["bash", "-c", f"{further[1]} --budget 50ms --no-explain"],
                               cwd=folder, text=True, capture_output=True, check=False), 0)
    for line in lines:
        expect_exit(subprocess.run(["bash", "-c", line], cwd=folder, text=True,
                                   capture_output=True, check=False), 12)
    check("canary" in call("list", "--names", cwd=folder).stdout.split(), "it lists scenarios")
    (folder / "schedule").write_text("holdfast-schedule 1\n")
    for line in ("explore --time 1s", "sweep --help", "describe", "replay schedule"):
        expect_exit(refused := call(*line.split(), cwd=folder), 2)
        check(BUILD in refused.stderr, f"'{line}' says how to get holdfast-sim", refused)


if __name__ == "__main__":
    play({"commands": commands})
