#!/usr/bin/env python3
"""What programs say of the build that they are: version_test.py BIN"""

from __future__ import annotations

import contextlib
import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = ("holdfast", "holdfastd", "holdfast-sim", "holdfast-bench")
LINE = (r"\d+\.\d+\.\d+ \(commit ([0-9a-f]{8,}(-modified)?|unknown), "
        r"core [0-9a-f]{16}\)\n")


def check(condition: object, what: str) -> None:
    if not condition:
        sys.exit(f"FAILED: {what}")


def run(*command: object) -> str:
    done = subprocess.run([str(part) for part in command], text=True,
                          capture_output=True, timeout=60, check=False)
    check(done.returncode == 0, f"{command}: exit {done.returncode}\n"
                                f"{done.stdout}{done.stderr}")
    return done.stdout


def check_programs(folder: pathlib.Path) -> None:
    said = {name: run(folder / name, "--version") for name in PROGRAMS}
    for name, line in said.items():
        check(re.fullmatch(f"{name} {LINE}", line), f"{name}: {line!r}")
    builds = {line.split(" ", 1)[1] for line in said.values()}
    check(len(builds) == 1, f"all are of one build: {said}")


class Checkout:
    """A folder of sources, and what the build makes of its commit."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.root = folder / "sources"
        self.header = folder / "commit.h"
        self.depfile = folder / "commit.d"
        (self.root / "inner").mkdir(parents=True)
        self.write("a")

    def write(self, text: str) -> None:
        (self.root / "a.cc").write_text(text)

    def git(self, *arguments: str) -> str:
        return run("git", "-C", self.root, "-c", "user.name=a test",
                   "-c", "user.email=test@localhost", *arguments).strip()

    def commit(self) -> str:
        self.git("add", "--all")
        self.git("commit", "-q", "--allow-empty", "-m", "a change")
        return self.git("rev-parse", "--short=8", "HEAD")

    def name(self, root: pathlib.Path | None = None) -> str:
        run("cmake", "-D", f"ROOT={root or self.root}",
            "-D", f"HEADER={self.header}", "-D", f"DEPFILE={self.depfile}",
            "-P", ROOT / "tools/cmake/CommitName.cmake")
        return self.header.read_text().split('"')[1]


def check_commits(folder: pathlib.Path) -> None:
    sources = Checkout(folder)
    check(sources.name() == "unknown", "no checkout has no commit")
    sources.git("init", "-q")
    check(sources.name() == "unknown", "nor has one without any")
    first = sources.commit()
    check(sources.name() == first, "a commit is named")
    written = sources.header.stat().st_mtime_ns
    sources.name()
    check(sources.header.stat().st_mtime_ns == written,
          "the same commit leaves the header alone")
    watched = sources.depfile.read_text()
    for path in ("sources/a.cc", ".git/HEAD", ".git/logs/HEAD"):
        check(path in watched, f"the build looks at {path}: {watched}")
    sources.write("b")
    check(sources.name() == f"{first}-modified", "a changed file is told")
    second = sources.commit()
    check(sources.name() == second != first, "the next commit is named")
    check(sources.name(sources.root / "inner") == "unknown",
          "the commit of a surrounding project is not ours")


def main() -> None:
    check_programs(pathlib.Path(sys.argv[1]))
    with tempfile.TemporaryDirectory(prefix="holdfast-version-") as folder:
        check_commits(pathlib.Path(folder))
        # A program must not load libraries from the directory in which it is started.
        (pathlib.Path(folder) / "libstdc++.so.6").write_text("not a library")
        programs = pathlib.Path(sys.argv[1]).resolve()
        with contextlib.chdir(folder):
            check_programs(programs)
    print("versions: passed")


if __name__ == "__main__":
    main()
