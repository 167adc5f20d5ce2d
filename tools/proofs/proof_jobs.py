"""Runs commands, at most two at a time, and measures their processor time."""

import math
import os
import pathlib
import shlex
import signal
import subprocess
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass

AT_ONCE = 2


@dataclass(frozen=True)
class Job:
    command: tuple[str, ...]
    log: pathlib.Path
    alone: bool = False  # it uses all processors, or most of the memory


@dataclass(frozen=True)
class Outcome:
    code: int
    seconds: float
    processor_seconds: float  # with those of the processes that it waited for
    printed: str


def run_jobs(jobs: Iterable[Job], folder: pathlib.Path, ended: Callable[[Job, Outcome], None],
             end: float = math.inf) -> None:
    """Begins the jobs in their order, but none after `end`, a time of time.monotonic()."""
    running: dict[int, tuple[Job, subprocess.Popen[bytes], float]] = {}

    def wait_for_one() -> None:
        pid, status, usage = os.wait4(-1, 0)
        if pid in running:
            job, process, began = running.pop(pid)
            process.returncode = os.waitstatus_to_exitcode(status)
            printed = job.log.read_text(encoding="utf-8", errors="replace").partition("\n")[2]
            ended(job, Outcome(process.returncode, time.monotonic() - began,
                               usage.ru_utime + usage.ru_stime, printed))

    try:
        for job in jobs:
            while len(running) >= AT_ONCE or any(job.alone or other.alone
                                                 for other, _, _ in running.values()):
                wait_for_one()
            if time.monotonic() >= end:
                break
            job.log.parent.mkdir(parents=True, exist_ok=True)
            with job.log.open("w", encoding="utf-8") as out:
                print(shlex.join(job.command), file=out, flush=True)
                # In a group of its own, so that it gets one interrupt, with all its workers.
                process = subprocess.Popen(job.command, cwd=folder, stdin=subprocess.DEVNULL,
                                           stdout=out, stderr=out, start_new_session=True)
            running[process.pid] = (job, process, time.monotonic())
        while running:
            wait_for_one()
    finally:
        for pid in running:
            os.killpg(pid, signal.SIGINT)
        for _, process, _ in running.values():
            process.wait()
