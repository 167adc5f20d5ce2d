#!/usr/bin/env python3
"""Everything a change must pass besides its tests; ./dev check runs it.

usage: check.py [--root DIR] [--since COMMIT] [--all] [--full] [--skip CHECK] [CHECK...]      (no CHECK: all of them)
"""

import argparse
import functools
import pathlib
import sys
import time

import check_layers
import clang_tidy
import documents
import formatting
import headers
import limits
import literals
import mutant_files
import rooms
import scripts
import tidy
import together
from tree import Tree

# In the order in which they run: the quick ones first.
CHECKS = {
    "format": formatting.check,
    "layers": check_layers.check,
    "rooms": rooms.check,
    "rules": tidy.check,
    "limits": limits.check,
    "documents": documents.check,
    "texts": literals.check,
    "mutants": mutant_files.check,
    "unlinted": scripts.check_list,
    "flake8": scripts.check_flake8,
    "eslint": scripts.check_eslint,
    "shellcheck": scripts.check_shellcheck,
    "mypy": scripts.check_mypy,
    "together": together.check,
    "headers": headers.check,
    "clang-tidy": clang_tidy.check,
}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", default=pathlib.Path(__file__).resolve().parents[2])
    parser.add_argument("--since", metavar="COMMIT", help="headers and clang-tidy read only what has changed since then")
    parser.add_argument("--all", action="store_true", help="they read every file, whatever --since says")
    parser.add_argument("--full", action="store_true",
                        help="every check of .clang-tidy on every file alone, tests included (slow, when nothing is cached)")
    parser.add_argument("--skip", action="append", default=[], metavar="CHECK", help="leave this check out")
    parser.add_argument("checks", nargs="*", metavar="CHECK", help=f"of {', '.join(CHECKS)}")
    arguments = parser.parse_args()
    if unknown := [c for c in arguments.checks + arguments.skip if c not in CHECKS]:
        parser.error(f"there is no check {', '.join(unknown)}; there are {', '.join(CHECKS)}")
    names = [name for name in arguments.checks or CHECKS if name not in arguments.skip]
    if not names:
        parser.error("--skip leaves no check to run")

    checks = CHECKS | ({"clang-tidy": clang_tidy.check_all} if arguments.full else {})
    tree = Tree(arguments.root)
    if arguments.since and not (arguments.all or arguments.full):
        changed = tree.changed_since(arguments.since)
        checks |= {name: functools.partial(checks[name], changed=changed) for name in ("headers", "clang-tidy")}
    began = time.monotonic()
    findings = 0
    for name in names:
        for finding in sorted(set(checks[name](tree))):
            print(finding, flush=True)
            findings += 1
    if "rooms" in names:
        for warning in sorted(rooms.warnings(tree)):
            print(warning)
    seconds = time.monotonic() - began
    verdict = "clean" if findings == 0 else f"{findings} finding{'s' if findings > 1 else ''}"
    print(f"check: {verdict} in {len(tree.sources)} sources ({', '.join(names)}; {seconds:.1f} s)")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
