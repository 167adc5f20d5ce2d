#!/usr/bin/env python3
"""Plays what the simulator and the members of earlier releases wrote again: replayed_test.py BIN

Another core may do something else at the same events.  What is promised is that every line is
understood; holdfast-sim refuses a file of which it understands a line no more (exit 2).
"""

import pathlib
import subprocess
import sys
import tarfile
import tempfile

import lists

# docs/reference/holdfast-sim.md, "Exit codes"
PASSED, LIVENESS, SAFETY, NOT_DETERMINISTIC = 0, 11, 12, 13
# For each file that lives.tar.xz may have: the commands that read it, and their exit codes.
_READERS: dict[str, dict[str, tuple[int, ...]]] = {
    "recording": {"replay": (PASSED, NOT_DETERMINISTIC)},
    "flight": {"flight": (PASSED,)},
    "trace": {"flight": (PASSED,), "judge": (PASSED,)},
    "shards": {"merge": (SAFETY,)},
}


def understand(program: pathlib.Path, codes: tuple[int, ...], *arguments: object) -> None:
    done = subprocess.run([str(program), *map(str, arguments)], capture_output=True, text=True,
                          stdin=subprocess.DEVNULL, timeout=500, check=False)
    if done.returncode not in codes:
        sys.exit(f"FAILED: {done.args}: exit {done.returncode}, not one of {codes}\n"
                 f"{done.stdout[-2000:]}{done.stderr[-2000:]}")


def play(program: pathlib.Path, release: pathlib.Path, folder: pathlib.Path) -> int:
    files = sorted((release / "simulated").iterdir())
    for file in files:
        understand(program, (PASSED, LIVENESS, SAFETY), "replay", file)
    with tarfile.open(release / "lives.tar.xz") as lives:
        lives.extractall(folder)
    for file in folder.iterdir():
        for command, codes in _READERS[file.name].items():
            understand(program, codes, command, file)
    return len(files) + len(list(folder.iterdir()))


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(f"usage: {sys.argv[0]} BIN")
    program = pathlib.Path(sys.argv[1]).resolve() / "holdfast-sim"
    for release in lists.releases():
        if not (release / "lives.tar.xz").exists():
            continue
        with tempfile.TemporaryDirectory(prefix="holdfast-replayed-") as folder:
            count = play(program, release, pathlib.Path(folder))
        print(f"{count} files of {release.name} are played")


if __name__ == "__main__":
    main()
