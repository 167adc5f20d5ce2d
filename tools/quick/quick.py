#!/usr/bin/env python3
"""Judges an edit: builds and runs the unit tests beside the changed files, and plays some seeds.

The changed files are those that differ from HEAD, or if none does, those of the last commit.
./dev test still runs everything else.
"""

import argparse
import os
import pathlib
import re
import subprocess
import sys
import time
from collections.abc import Iterable

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tools/lint"))
from tree import Tree  # noqa: E402

COMPILED = (".h", ".cc", ".proto")


def tests_by_folder(entries: str) -> dict[str, set[str]]:
    """From test/entries.tsv.  The tests in a folder `tests` belong to the folder above it."""
    tests: dict[str, set[str]] = {}
    for line in entries.splitlines():
        name, _, source = line.split("\t")
        tests.setdefault(os.path.dirname(source).removesuffix("/tests"), set()).add(name)
    return tests


def tests_for(changed: Iterable[str], tests: dict[str, set[str]]) -> list[str]:
    """The tests of each file's folder, and of the folders above it."""
    return sorted({name for path in changed if path.endswith(COMPILED)
                   for folder in pathlib.PurePath(path).parents
                   for name in tests.get(str(folder), ())})


def fails(*command: object) -> bool:
    return subprocess.run([str(part) for part in command], cwd=ROOT).returncode != 0


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev quick", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument("--since", metavar="COMMIT", help="judge all changes since this commit")
    parser.add_argument("--seeds", type=int, default=300, metavar="N",
                        help="play the seeds 1 to N (%(default)s)")
    arguments = parser.parse_args()
    if arguments.seeds < 1:
        parser.error("--seeds needs a number above 0")
    if arguments.since and fails("git", "cat-file", "-e", f"{arguments.since}^{{commit}}"):
        parser.error(f"--since: this clone has no commit {arguments.since}")
    began = time.monotonic()
    build, tree = arguments.build, Tree(ROOT)
    changed = tree.changed_since(arguments.since or "HEAD")
    if not changed and not arguments.since:
        changed = tree.changed_since("HEAD~")
    # CMake writes the list of tests again if a CMakeLists.txt has changed.
    if fails("./dev", "build", build.name, "build.ninja"):
        return 1
    tests = tests_for(changed, tests_by_folder((ROOT / build / "test/entries.tsv").read_text()))
    if fails("./dev", "build", build.name, "holdfast-run", *tests):
        verdict = "FAILED: the build"
    elif tests and fails("ctest", "--test-dir", build, "-j", 6 * (os.cpu_count() or 1),
                         "--timeout", 300, "--output-on-failure", "--no-tests=error", "--progress",
                         "-R", f"^({'|'.join(map(re.escape, tests))})$"):
        verdict = "FAILED: a unit test"
    elif fails(build / "bin/holdfast-run", "run", "--seed", 1, "--seeds", arguments.seeds):
        verdict = "FAILED: the seeds"
    else:
        verdict = f"passed: {len(tests)} unit tests and {arguments.seeds} seeds"
    print(f"quick: {verdict} ({time.monotonic() - began:.0f} s)")
    return 1 if verdict.startswith("FAILED") else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
