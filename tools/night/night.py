#!/usr/bin/env python3
"""Runs the checks that are too slow for every change, and records those that pass.

Commit tools/night/runs.tsv afterwards.  A job is due when one of its trigger files or the version
has changed since it passed.  ./dev check names such jobs, and ./dev proofs fails for them.
"""

import argparse
import os
import pathlib
import shlex
import subprocess
import sys
import time
from collections.abc import Sequence

from jobs import JOBS, Job
from runs import RECORD, BadRecord, Run, Runs

ROOT = pathlib.Path(__file__).resolve().parents[2]


def processor_seconds() -> float:
    times = os.times()
    return times.children_user + times.children_system


def head(root: pathlib.Path) -> str:
    if not (root / ".git").exists():
        return "unknown"
    git = ["git", "-c", f"safe.directory={root}", "rev-parse", "--short=12", "HEAD"]
    return subprocess.run(git, cwd=root, capture_output=True, text=True).stdout.strip() or "unknown"


def run_job(root: pathlib.Path, job: Job) -> bool:
    """Takes key and commit first, so that an edit during the run leaves the job due."""
    runs = Runs(root)
    key, commit = runs.key(job), head(root)
    began, used = time.monotonic(), processor_seconds()
    print(f"night: {job.name}: {job.checks}", flush=True)
    for command in job.commands:
        if code := subprocess.run(shlex.split(command), cwd=root).returncode:
            print(f"night: {job.name} FAILED (exit {code}): {command}", flush=True)
            return False
    seconds = f"{processor_seconds() - used:.0f}"
    runs.add(Run(job.name, key, commit, seconds))
    print(f"night: {job.name} passed ({time.monotonic() - began:.0f} s, {seconds} processor s)",
          flush=True)
    return True


def run_jobs(root: pathlib.Path, jobs: Sequence[Job]) -> int:
    if not jobs:
        print("night: no job is due")
        return 0
    failed = [job.name for job in jobs if not run_job(root, job)]
    if len(failed) < len(jobs):
        print(f"night: commit {RECORD}")
    if failed:
        print(f"night: after a fix, run ./dev night {' '.join(failed)}")
    print(f"night: {len(jobs) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed else 0


def parse(words: Sequence[str], jobs: Sequence[Job]) -> argparse.Namespace:
    names = [job.name for job in jobs]
    parser = argparse.ArgumentParser(prog="./dev night", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("jobs", nargs="*", metavar="JOB",
                        help=f"of {', '.join(names)} (default: all)")
    what = parser.add_mutually_exclusive_group()
    what.add_argument("--due", action="store_true", help="run only the jobs that are due")
    what.add_argument("--list", action="store_true", help="print the jobs and their trigger files")
    what.add_argument("--list-due", action="store_true",
                      help="print the jobs that are due, and exit with 1 if there is one")
    # For ./dev test and ./dev check.
    what.add_argument("--summary", action="store_true", help=argparse.SUPPRESS)
    what.add_argument("--commit-of", choices=names, help=argparse.SUPPRESS)
    arguments = parser.parse_args(words)
    if unknown := [name for name in arguments.jobs if name not in names]:
        parser.error(f"there is no job {', '.join(unknown)}; there are {', '.join(names)}")
    return arguments


def main(words: Sequence[str], root: pathlib.Path = ROOT, jobs: Sequence[Job] = JOBS) -> int:
    arguments = parse(words, jobs)
    jobs = [job for job in jobs if job.name in arguments.jobs or not arguments.jobs]
    runs = Runs(root)
    if arguments.commit_of:
        print(runs.last_commit(next(job for job in jobs if job.name == arguments.commit_of)))
        return 0
    due = {job: why for job in jobs if (why := runs.why_due(job))}
    if arguments.list_due:
        for job, why in due.items():
            print(f"night: {job.name} is due, because {why}; run ./dev night --due")
        return 1 if due else 0
    if arguments.summary:
        names = [job.name + (" (due)" if job in due else "") for job in jobs]
        print(f"left to ./dev night: {', '.join(names)}; ./dev night --list describes them")
        return 0
    if arguments.list:
        for job in jobs:
            many = f", or of more than {job.sources_max} sources" if job.sources_max else ""
            print(f"{job.name}{' (due)' if job in due else ''}: {job.checks}\n"
                  f"  due after a change of: {' '.join(job.triggers)}{many}")
        return 0
    return run_jobs(root, list(due) if arguments.due else jobs)


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except BadRecord as error:
        print(f"night: {error}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        print("night: interrupted; ./dev night --due runs the jobs that are left", file=sys.stderr)
        sys.exit(130)
