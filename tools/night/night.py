#!/usr/bin/env python3
"""Runs the jobs that are too slow for every change.  All of them take many hours.

A job consists of slices.  build/night/ marks each slice that has passed, so after Ctrl-C or a
failure the same call goes on with the rest.  The marks count only while no file changes.

exit codes: 0 all passed; 1 a job failed; 2 bad usage; 130 interrupted
"""

import argparse
import hashlib
import pathlib
import shlex
import subprocess
import sys
import time
from collections.abc import Sequence

from jobs import CERTIFICATES, JOBS, ROOT, Job


def git(root: pathlib.Path, *arguments: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run(["git", "-c", f"safe.directory={root}", *arguments], cwd=root,
                          capture_output=True, text=True)


def sources_digest(root: pathlib.Path) -> str:
    """Leaves out the certificates, because a job writes them."""
    listed = git(root, "ls-files", "-z", "-co", "--exclude-standard", f":!{CERTIFICATES}")
    if listed.returncode != 0:
        sys.exit(f"night: run this in a git clone: {listed.stderr.strip()}")
    digest = hashlib.sha256()
    for name in sorted(listed.stdout.split("\0")):
        if (root / name).is_file():
            digest.update(f"\0{name}\0".encode() + (root / name).read_bytes())
    return digest.hexdigest()[:16]


def is_changed(root: pathlib.Path, job: Job) -> bool:
    """Whether a trigger file differs from the previous release, or the clone lacks that release."""
    commit = (root / "tools/previous_release.txt").read_text().split()[-1]
    return bool(job.triggers) and git(root, "diff", "--quiet", commit, "--",
                                      *job.triggers).returncode != 0


def passes(root: pathlib.Path, job: Job, command: str) -> bool:
    print(f"night: {job.name}: {command}", flush=True)
    if code := subprocess.run(shlex.split(command), cwd=root).returncode:
        print(f"night: {job.name} FAILED (exit {code}): {command}", flush=True)
    return code == 0


def run_job(root: pathlib.Path, job: Job) -> bool:
    began, sources = time.monotonic(), sources_digest(root)
    marks = root / "build/night" / sources
    if not all(passes(root, job, command) for command in job.builds):
        return False
    for command in job.slices() if callable(job.slices) else job.slices:
        mark = marks / f"{job.name}-{hashlib.sha256(command.encode()).hexdigest()[:16]}"
        if mark.exists():
            continue
        if not passes(root, job, command):
            return False
        if sources_digest(root) != sources:
            print(f"night: {job.name} FAILED: files have changed while it ran; to go on working, "
                  "run the jobs in a checkout of their own", flush=True)
            return False
        marks.mkdir(parents=True, exist_ok=True)
        mark.write_text(command + "\n")
    print(f"night: {job.name} passed ({time.monotonic() - began:.0f} s)", flush=True)
    return True


def parse(words: Sequence[str], jobs: Sequence[Job]) -> argparse.Namespace:
    names = [job.name for job in jobs]
    parser = argparse.ArgumentParser(prog="./dev night", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("jobs", nargs="*", metavar="JOB",
                        help=f"of {', '.join(names)} (default: all that a release needs)")
    parser.add_argument("--changed", action="store_true",
                        help="only the jobs whose trigger files differ from the previous release")
    parser.add_argument("--list", action="store_true", help="describe the jobs, and run none")
    arguments = parser.parse_args(words)
    if unknown := [name for name in arguments.jobs if name not in names]:
        parser.error(f"there is no job {', '.join(unknown)}; there are {', '.join(names)}")
    return arguments


def main(words: Sequence[str], root: pathlib.Path = ROOT, jobs: Sequence[Job] = JOBS) -> int:
    arguments = parse(words, jobs)
    if arguments.jobs:
        jobs = [job for job in jobs if job.name in arguments.jobs]
    elif not arguments.list:
        jobs = [job for job in jobs if not job.only_by_name]
    if arguments.changed:
        jobs = [job for job in jobs if is_changed(root, job)]
    if arguments.list:
        for job in jobs:
            print(f"{job.name}: {job.checks}{'; runs only if named' if job.only_by_name else ''}")
            if job.triggers:
                print(f"  trigger files: {' '.join(job.triggers)}")
        return 0
    failed = [job.name for job in jobs if not run_job(root, job)]
    if failed:
        print(f"night: after a fix, run ./dev night {' '.join(failed)}")
    print(f"night: {len(jobs) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        print("night: interrupted; the same call goes on with the rest", file=sys.stderr)
        sys.exit(130)
