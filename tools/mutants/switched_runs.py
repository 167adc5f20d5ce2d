"""Runs a program that holds many mutants, with one of them on, and within limits."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

EXIT_UNDECIDED = 14
_EXIT_INTERRUPTED = 130
_LOOK_SECONDS = 0.5


@dataclass(frozen=True)
class Ended:
    exit_code: int
    report: Any  # None if the program wrote no run.json
    stopped: str  # why it was killed, if it was
    seconds: float  # of processor time, with the children that it has waited for

    def failure(self) -> tuple[str, int | None]:
        """How it failed, and at which seed."""
        if self.stopped:
            return self.stopped, None
        if self.report and self.report["failures"]:
            failure = self.report["failures"][0]
            how = failure["kind"]
            if failure["violations"]:
                how = failure["violations"][0]["property"]
            elif "did not end within" in failure["crash"]:
                how = "hang"
            return how, int(failure["seed"])
        if self.exit_code == EXIT_UNDECIDED:
            return f"too many undecided seeds (exit {EXIT_UNDECIDED})", None
        if self.exit_code < 0:
            return f"crash of the simulator (signal {-self.exit_code})", None
        return f"exit {self.exit_code}", None


def seeds_command(program: str, seeds: range, jobs: int, *more: str) -> list[str]:
    """Plays these seeds until one fails."""
    return [program, "run", *more, "--seed", str(seeds.start), "--seeds", str(len(seeds)),
            "--jobs", str(jobs), "--failures", "1", "--no-shrink", "--json", "run.json"]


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


class SwitchedRuns:
    """Several threads may run at once.  The files of mutant K's last run are in `folder`/K."""

    def __init__(self, folder: pathlib.Path, bytes_max: int = 3 << 30) -> None:
        self.folder, self._bytes_max = folder, bytes_max
        self.interrupted = threading.Event()

    def _excess(self, group: int, seconds: float) -> str:
        used_seconds, used_bytes = _largest_use(group)
        if used_seconds > seconds:
            return f"hang (no end within {seconds:.0f} s of processor time)"
        if used_bytes > self._bytes_max:
            return f"more than {self._bytes_max >> 20} MiB of memory"
        return ""

    def _wait(self, process: subprocess.Popen[bytes], seconds: float) -> tuple[str, float]:
        """Why the process must be killed, or "" when it has ended; and its processor seconds."""
        next_look = time.monotonic() + _LOOK_SECONDS
        while not self.interrupted.wait(0.01):
            pid, status, usage = os.wait4(process.pid, os.WNOHANG)
            if pid != 0:
                process.returncode = os.waitstatus_to_exitcode(status)
                return "", usage.ru_utime + usage.ru_stime
            if time.monotonic() >= next_look:
                next_look = time.monotonic() + _LOOK_SECONDS
                if excess := self._excess(process.pid, seconds):
                    return excess, _largest_use(process.pid)[0]
        raise KeyboardInterrupt

    def run(self, number: int, command: Sequence[str], seconds: float) -> Ended:
        """Number 0 turns all mutants off, and writes their log for places()."""
        folder = self.folder / str(number)
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        switches = {"HOLDFAST_MUTANT": str(number), "RC_PARAMS": "seed=1"}
        if number == 0:
            switches["HOLDFAST_MUTANT_LOG"] = str(folder / "places.log")
            (folder / "places.log").touch()
        with open(folder / "output.txt", "wb") as output:
            process = subprocess.Popen(command, cwd=folder, env=os.environ | switches,
                                       stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                       process_group=0)
        try:
            stopped, used = self._wait(process, seconds)
        finally:
            if process.returncode is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        if process.returncode == _EXIT_INTERRUPTED:
            raise KeyboardInterrupt
        try:
            report = json.loads((folder / "run.json").read_bytes())
        except (FileNotFoundError, ValueError):
            report = None
        return Ended(process.wait(), report, stopped, used)

    def places(self) -> list[tuple[int, int, str]]:
        """Number, seed and "reached" or "differs", from the last run with all mutants off."""
        lines = (self.folder / "0" / "places.log").read_text(encoding="utf-8").splitlines()
        return [(int(number), int(seed), what) for number, seed, what in map(str.split, lines)]
