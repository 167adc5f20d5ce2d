"""Runs the simulator that holds the drawn mutants: first with all off, then with one on."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import threading
import time
from dataclasses import dataclass
from typing import Any

from draw_record import Baseline, Result
from source_copy import Failed

_EXIT_UNDECIDED = 14
_EXIT_INTERRUPTED = 130
# Most hangs show in the first seeds, and a run of one seed is stopped sooner than a run of all.
_SEEDS_ALONE = 10


@dataclass(frozen=True)
class Limits:
    """For each process of the simulator, which itself waits a quarter of an hour for a seed."""

    seed_seconds: float = 60  # of processor time, so that a loaded machine finds no false hang
    times_baseline: float = 3  # what a run of all seeds gets in addition
    worker_bytes: int = 3 << 30


@dataclass(frozen=True)
class _Run:
    exit_code: int
    report: Any  # None if the simulator wrote none
    stopped: str  # why it was killed, if it was


def _largest_use(group: int) -> tuple[float, int]:
    """The most processor seconds and bytes of memory that one process of the group has used."""
    ticks, pages = 0, 0
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        try:
            fields = stat.read_bytes().rpartition(b")")[2].split()
        except OSError:
            continue
        if fields and int(fields[2]) == group:
            ticks = max(ticks, int(fields[11]) + int(fields[12]))
            pages = max(pages, int(fields[21]))
    return ticks / os.sysconf("SC_CLK_TCK"), pages * os.sysconf("SC_PAGE_SIZE")


def _failure_of(run: _Run) -> tuple[str, int | None]:
    """How a run failed, and at which seed."""
    if run.stopped:
        return run.stopped, None
    if run.report and run.report["failures"]:
        failure = run.report["failures"][0]
        how = failure["kind"]
        if failure["violations"]:
            how = failure["violations"][0]["property"]
        elif "did not end within" in failure["crash"]:
            how = "hang"
        return how, int(failure["seed"])
    if run.exit_code == _EXIT_UNDECIDED:
        return f"too many undecided seeds (exit {_EXIT_UNDECIDED})", None
    if run.exit_code < 0:
        return f"crash of the simulator (signal {-run.exit_code})", None
    return f"exit {run.exit_code}", None


class Hunter:
    """Several threads may hunt at once.  The files of mutant K's last run are in `folder`/K."""

    def __init__(self, program: str, folder: pathlib.Path, limits: Limits = Limits()) -> None:
        self._program, self._folder, self._limits = program, folder, limits
        self.interrupted = threading.Event()

    def _wait(self, process: subprocess.Popen[bytes], seconds: float) -> str:
        """Why the process must be killed, or "" when it has ended."""
        while not self.interrupted.is_set():
            try:
                process.wait(0.5)
                return ""
            except subprocess.TimeoutExpired:
                used_seconds, used_bytes = _largest_use(process.pid)
                if used_seconds > seconds:
                    return f"hang (no end within {seconds:.0f} s of processor time)"
                if used_bytes > self._limits.worker_bytes:
                    return f"more than {self._limits.worker_bytes >> 20} MiB of memory"
        raise KeyboardInterrupt

    def _run(self, number: int, seeds: range, jobs: int, seconds: float) -> _Run:
        """Number 0 turns all mutants off, and writes their log."""
        folder = self._folder / str(number)
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        switches = {"HOLDFAST_MUTANT": str(number)}
        if number == 0:
            switches["HOLDFAST_MUTANT_LOG"] = str(folder / "places.log")
            (folder / "places.log").touch()
        command = [self._program, "run", "--seed", str(seeds.start), "--seeds", str(len(seeds)),
                   "--jobs", str(jobs), "--failures", "1", "--no-shrink", "--json", "run.json"]
        with open(folder / "output.txt", "wb") as output:
            process = subprocess.Popen(command, cwd=folder, env=os.environ | switches,
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                       process_group=0)
        try:
            stopped = self._wait(process, seconds)
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        if process.returncode == _EXIT_INTERRUPTED:
            raise KeyboardInterrupt
        try:
            report = json.loads((folder / "run.json").read_bytes())
        except (FileNotFoundError, ValueError):
            report = None
        return _Run(process.returncode, report, stopped)

    def baseline(self, seeds: int, jobs: int) -> Baseline:
        began = time.monotonic()
        run = self._run(0, range(1, seeds + 1), jobs, float("inf"))
        if run.exit_code != 0:
            how, seed = _failure_of(run)
            raise Failed(f"with all mutants off the run fails ({how}"
                         f"{'' if seed is None else f', seed {seed}'}), so no mutant was hunted; "
                         f"read {self._folder / '0' / 'output.txt'}")
        reached, differs = set(), dict[str, set[int]]()
        for line in (self._folder / "0" / "places.log").read_text(encoding="utf-8").splitlines():
            number, seed_text, what = line.split()
            reached.add(int(number))
            if what == "differs":
                differs.setdefault(number, set()).add(int(seed_text))
        return Baseline(seeds, (time.monotonic() - began) * jobs, sorted(reached),
                        {number: sorted(found) for number, found in differs.items()})

    def hunt_all_seeds(self, number: int, baseline: Baseline, jobs: int) -> Result:
        seconds = self._limits.seed_seconds + self._limits.times_baseline * baseline.worker_seconds
        run = self._run(number, range(1, baseline.seeds + 1), jobs, seconds)
        if run.exit_code != 0:
            return Result(baseline.seeds, True, *_failure_of(run))
        return _survived(number, baseline)

    def hunt(self, number: int, baseline: Baseline) -> Result:
        """As hunt_all_seeds, but leaves out the seeds that the mutant cannot change."""
        seeds = baseline.seeds_of(number)
        if 0 in seeds:
            return self.hunt_all_seeds(number, baseline, 1)
        needs_all = len(seeds) > baseline.seeds // 2
        undecided = 0
        for seed in seeds[:_SEEDS_ALONE] if needs_all else seeds:
            run = self._run(number, range(seed, seed + 1), 1, self._limits.seed_seconds)
            if run.exit_code not in (0, _EXIT_UNDECIDED):
                return Result(baseline.seeds, True, _failure_of(run)[0], seed)
            undecided += run.report["totals"]["undecided"] if run.report else 0
            # Only a run of all seeds can say whether too many are undecided.  It allows 2 %, and
            # a few seeds are undecided without any mutant.
            if run.exit_code != 0 or undecided > baseline.seeds // 200:
                needs_all = True
                break
        if needs_all:
            return self.hunt_all_seeds(number, baseline, 1)
        return _survived(number, baseline)


def _survived(number: int, baseline: Baseline) -> Result:
    seeds = baseline.seeds_of(number)
    if not seeds:
        how = "never differs" if number in baseline.reached else "not reached"
    elif 0 in seeds:
        how = "reached"
    else:
        how = f"reached, by {len(seeds)} of {baseline.seeds} seeds"
    return Result(baseline.seeds, False, how)
