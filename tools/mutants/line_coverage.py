#!/usr/bin/env python3
"""Measures which lines of the .cc files of protocol/ the default run of the simulator executes.

Builds a copy of the simulator for gcov, plays the seeds, and prints the share of each folder.  The
lines that no seed ran are in build/coverage/SOURCE/missed.txt.

exit codes: 0 done; 2 bad usage, or the sources do not build, or a seed fails; 130 interrupted
"""

import argparse
import collections
import json
import os
import pathlib
import subprocess
from collections.abc import Iterable, Mapping
from typing import Any

import mutant_bench
from draw_build import DrawBuild
from measured_sources import commit_of, copy_of, positive
from source_copy import run

# For each file, whether each of its lines with code was executed.
Lines = dict[str, dict[int, bool]]

# A worker of the simulator ends with _exit(), or is killed when its last seed is done.  In both
# cases it would not write its counters.
_WORKER_EXIT = """
#include <csignal>
extern "C" {
void __gcov_dump();
void __real__exit(int);
int __real_kill(int, int);
void __wrap__exit(int code) { __gcov_dump(); __real__exit(code); }
int __wrap_kill(int pid, int signal) { return signal == SIGKILL ? 0 : __real_kill(pid, signal); }
}
"""
_LINK = """
target_sources(${program} PRIVATE worker_exit.cc)
target_link_options(holdfast_env INTERFACE --coverage)
target_link_options(${program} PRIVATE LINKER:--wrap=_exit,--wrap=kill)
"""


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev coverage", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=positive, default=2000, metavar="N",
                        help="play the seeds 1 to N (default 2000)")
    parser.add_argument("--commit", metavar="REV",
                        help="take the sources of this commit (default: the working tree)")
    return parser.parse_args()


def lines_in(reports: Iterable[Mapping[str, Any]], sources: Iterable[str]) -> Lines:
    """From gcov's JSON.  A line of a template counts if any instance has executed it."""
    lines: Lines = {source: {} for source in sources}
    for report in reports:
        for file in report["files"]:
            name = "/" + os.path.normpath(file["file"])
            for source in filter(lambda source: name.endswith(f"/{source}"), lines):
                for line in file["lines"]:
                    number = line["line_number"]
                    lines[source][number] = lines[source].get(number, False) or line["count"] > 0
    return lines


def table(lines: Lines) -> str:
    folders = collections.defaultdict[str, list[bool]](list)
    for source, executed in lines.items():
        folders[os.path.dirname(source)] += executed.values()
    rows = [*sorted(folders.items()), ("all", [ran for each in folders.values() for ran in each])]
    return "".join(f"{name:<24}{sum(each):>6} of {len(each):>6}{sum(each) / len(each):>8.1%}\n"
                   for name, each in rows if each)


def missed(lines: Lines, tree: pathlib.Path) -> str:
    rows = []
    for source, executed in lines.items():
        text = (tree / source).read_text(encoding="utf-8").splitlines()
        rows += [f"{source}:{number}: {text[number - 1].strip()}\n"
                 for number, ran in sorted(executed.items()) if not ran]
    return "".join(rows)


def main() -> int:
    arguments = parse_arguments()
    commit = "" if arguments.commit is None else commit_of(arguments.commit)
    folder = mutant_bench.ROOT / "build" / "coverage" / (commit or "tree")
    name, copy = copy_of(commit, folder)
    print(f"building the {name}; the progress is in {folder / 'build.log'}", flush=True)
    build = DrawBuild(copy, os.cpu_count() or 1)
    sources = [path for path in build.sources
               if path.startswith("protocol/") and path.endswith(".cc")]
    (copy.tree / "worker_exit.cc").write_text(_WORKER_EXIT, encoding="utf-8")
    program = build.build_with("--coverage -Og", sources, _LINK)
    objects = {program.parents[1] / build.library_of[source] for source in sources}
    for file in objects:
        file.with_suffix(".gcda").unlink(missing_ok=True)
    print(f"playing the seeds 1 to {arguments.seeds}", flush=True)
    run([program, "run", "--seed", "1", "--seeds", str(arguments.seeds)],
        folder, folder / "run.log")
    reports = [json.loads(subprocess.run(["gcov", "--json-format", "--stdout", file], check=True,
                                         capture_output=True).stdout) for file in objects]
    lines = lines_in(reports, sources)
    (folder / "missed.txt").write_text(missed(lines, copy.tree), encoding="utf-8")
    print(f"{table(lines)}the lines that no seed ran are in {folder / 'missed.txt'}")
    return 0


if __name__ == "__main__":
    mutant_bench.run("coverage", main)
