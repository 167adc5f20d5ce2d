"""Runs a program that holds many mutants, with some of them on, and within limits."""

import json
import os
import pathlib
import select
import signal
import subprocess
import tempfile
import threading
from collections.abc import Collection, Sequence
from dataclasses import dataclass

EXIT_UNDECIDED = 14
UNDECIDED, HANG = "undecided", "hang"
_EXIT_INTERRUPTED = 130
_LOOK_SECONDS = 0.15


@dataclass(frozen=True)
class Ended:
    failure: str  # the property that broke first, or another reason; empty if the run passed
    seconds: float  # of processor time, with the children that it has waited for
    reached: frozenset[int]  # the mutants whose place was run, whether on or off
    differs: frozenset[int]  # those of them that change what happens there
    latest: tuple[int, ...] = ()  # the same, those first whose place was first run latest


def seed_command(program: str, seed: int, *more: str) -> list[str]:
    return [program, "run", *more, "--seed", str(seed), "--seeds", "1", "--jobs", "1",
            "--no-shrink", "--json", "run.json"]


def _failure(exit_code: int, report: pathlib.Path) -> str:
    if exit_code in (0, EXIT_UNDECIDED):
        return UNDECIDED if exit_code else ""
    try:
        failure = json.loads(report.read_bytes())["failures"][0]
    except (FileNotFoundError, ValueError, IndexError):
        return "no_abort" if exit_code < 0 else f"exit {exit_code}"
    if failure["violations"]:
        return str(failure["violations"][0]["property"])
    return "no_abort" if failure["kind"] == "crash" else str(failure["kind"])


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
    """Several threads may run at once.  Each run has a folder in `folder` while it lasts."""

    def __init__(self, folder: pathlib.Path, bytes_max: int = 3 << 30) -> None:
        self._folder, self._bytes_max = folder, bytes_max
        self.interrupted = threading.Event()

    def _wait(self, process: subprocess.Popen[bytes], seconds: float) -> tuple[str, float]:
        """Why the process must be killed, or "" when it has ended; and its processor seconds."""
        with open(os.pidfd_open(process.pid), "rb") as end:
            while not self.interrupted.is_set():
                if select.select([end], [], [], _LOOK_SECONDS)[0]:
                    _, status, usage = os.wait4(process.pid, 0)
                    process.returncode = os.waitstatus_to_exitcode(status)
                    return "", usage.ru_utime + usage.ru_stime
                used_seconds, used_bytes = _largest_use(process.pid)
                if used_bytes > self._bytes_max:
                    return f"more than {self._bytes_max >> 20} MiB of memory", used_seconds
                if used_seconds > seconds:
                    return HANG, used_seconds
        raise KeyboardInterrupt

    def run(self, command: Sequence[str], on: Collection[int], seconds: float) -> Ended:
        """The limit is in processor time, so that a loaded machine finds no false hang."""
        self._folder.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=self._folder, ignore_cleanup_errors=True) as folder:
            return self._run_in(pathlib.Path(folder), command, on, seconds)

    def _run_in(self, folder: pathlib.Path, command: Sequence[str], on: Collection[int],
                seconds: float) -> Ended:
        log = folder / "places.log"
        log.touch()
        switches = {"HOLDFAST_MUTANT": ",".join(map(str, on)), "HOLDFAST_MUTANT_LOG": str(log),
                    "RC_PARAMS": "seed=1"}
        process = subprocess.Popen(command, cwd=folder, env=os.environ | switches,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                   stderr=subprocess.DEVNULL, process_group=0)
        try:
            stopped, used = self._wait(process, seconds)
        finally:
            if process.returncode is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        if process.returncode == _EXIT_INTERRUPTED:
            raise KeyboardInterrupt
        places = [line.split() for line in log.read_text(encoding="utf-8").splitlines()]
        differs = [int(number) for number, what in reversed(places) if what == "differs"]
        return Ended(stopped or _failure(process.wait(), folder / "run.json"), used,
                     frozenset(int(number) for number, _ in places), frozenset(differs),
                     tuple(differs))
