#!/usr/bin/env python3
"""Builds play the same seeds alike: same_seeds.py SEEDS BUILD BUILD..."""

import re
import subprocess
import sys


def fingerprint(build: str, seeds: str) -> str:
    command = [f"{build}/bin/holdfast-run", "run", "--seed", "1", "--seeds", seeds]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    found = re.search(r"^ *fingerprint +([0-9a-f]{16})", done.stdout, re.M)
    if done.returncode != 0 or not found:
        sys.exit(f"{done.stdout}{' '.join(command)} failed (exit {done.returncode})")
    print(f"{build}: {seeds} seeds passed, fingerprint {found[1]}", flush=True)
    return found[1]


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    if len({fingerprint(build, sys.argv[1]) for build in sys.argv[2:]}) > 1:
        sys.exit("The builds play these seeds differently, so a run depends on the optimiser. "
                 "Find the first such seed with --seed and --seeds, and compare its traces.")
