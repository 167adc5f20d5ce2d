"""Runs the tests and the simulator that hold the drawn mutants: with all off, then with one on."""

import dataclasses
import pathlib
import time
from collections.abc import Sequence
from dataclasses import dataclass

from draw_record import Baseline, Result
from source_copy import Failed
from switched_runs import EXIT_UNDECIDED, Ended, SwitchedRuns, seeds_command

# Most hangs show in the first seeds, and a run of one seed is stopped sooner than a run of all.
_SEEDS_ALONE = 10


@dataclass(frozen=True)
class Limits:
    """For each process of the simulator, which itself waits a quarter of an hour for a seed."""

    seed_seconds: float = 60  # of processor time, so that a loaded machine finds no false hang
    times_baseline: float = 3  # what a run of all seeds gets in addition
    worker_bytes: int = 3 << 30


class Hunter:
    """Several threads may hunt at once.  The files of mutant K's last run are in `folder`/K."""

    def __init__(self, program: str, folder: pathlib.Path, limits: Limits = Limits()) -> None:
        self._program, self._limits = program, limits
        self._runs = SwitchedRuns(folder, limits.worker_bytes)
        self.interrupted = self._runs.interrupted

    def _run(self, number: int, seeds: range, jobs: int, seconds: float) -> Ended:
        return self._runs.run(number, seeds_command(self._program, seeds, jobs), seconds)

    def _require_success(self, run: Ended, what: str) -> None:
        if run.exit_code != 0:
            how, seed = run.failure()
            raise Failed(f"with all mutants off {what} fails ({how}"
                         f"{'' if seed is None else f', seed {seed}'}), so no mutant was hunted; "
                         f"read {self._runs.folder / '0' / 'output.txt'}")

    def baseline(self, seeds: int, jobs: int, tests: Sequence[str] = ()) -> Baseline:
        """`tests` are the programs of the tests that own the code."""
        began = time.monotonic()
        self._require_success(self._run(0, range(1, seeds + 1), jobs, float("inf")), "the run")
        reached, differs = set(), dict[str, set[int]]()
        for number, seed, what in self._runs.places():
            reached.add(number)
            if what == "differs":
                differs.setdefault(str(number), set()).add(seed)
        baseline = Baseline(seeds, (time.monotonic() - began) * jobs, sorted(reached),
                            {number: sorted(found) for number, found in differs.items()})
        changed: dict[str, list[str]] = {}
        for test in tests:
            self._require_success(self._runs.run(0, [test], float("inf")), test)
            for number in {n for n, _, what in self._runs.places() if what == "differs"}:
                changed.setdefault(str(number), []).append(test)
        return dataclasses.replace(baseline, tests=changed)

    def hunt_all_seeds(self, number: int, baseline: Baseline, jobs: int) -> Result:
        seconds = self._limits.seed_seconds + self._limits.times_baseline * baseline.worker_seconds
        run = self._run(number, range(1, baseline.seeds + 1), jobs, seconds)
        if run.exit_code != 0:
            return Result(baseline.seeds, True, *run.failure())
        return _survived(number, baseline)

    def hunt(self, number: int, baseline: Baseline) -> Result:
        """With the tests and then the seeds, but only those that the mutant can change."""
        for test in baseline.tests.get(str(number), []):
            command = [test, "--gtest_fail_fast"]
            if self._runs.run(number, command, self._limits.seed_seconds).exit_code != 0:
                return Result(baseline.seeds, True, f"test {pathlib.Path(test).name}")
        seeds = baseline.seeds_of(number)
        if 0 in seeds:
            return self.hunt_all_seeds(number, baseline, 1)
        needs_all = len(seeds) > baseline.seeds // 2
        undecided = 0
        for seed in seeds[:_SEEDS_ALONE] if needs_all else seeds:
            run = self._run(number, range(seed, seed + 1), 1, self._limits.seed_seconds)
            if run.exit_code not in (0, EXIT_UNDECIDED):
                return Result(baseline.seeds, True, run.failure()[0], seed)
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
