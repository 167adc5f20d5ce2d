"""Measures the processor time until `holdfast-sim exec` finds reported bugs of real servers.

The rows are in rows.toml, and docs/test/known-bugs.md has the results.
"""

import argparse
import dataclasses
import functools
import json
import os
import pathlib
import re
import resource
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Callable
from typing import Any

from installs import CannotInstall, install

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
FOLDER = ROOT / "build/known-bugs"
# A control that ran only as long as a quick find took would prove little.
CONTROL_SECONDS_MIN = 60


@dataclasses.dataclass(frozen=True)
class Row:
    """The top of rows.toml explains the fields."""
    number: int
    report: str
    server: str
    file: str
    violation: str
    timeline: list[str] = dataclasses.field(default_factory=list)
    settings: str = ""
    flags: str = ""
    control: str = ""


@dataclasses.dataclass
class Search:
    """What the seeds of one test file have found on one server."""
    seconds: float = 0
    seeds: int = 0
    failures: int = 0
    # For the number of each row that was found: the processor seconds until then, and the seed.
    found: dict[int, tuple[float, int]] = dataclasses.field(default_factory=dict)


def read_table() -> tuple[dict[str, dict[str, Any]], list[Row]]:
    table = tomllib.loads((HERE / "rows.toml").read_text())
    return table["servers"], [Row(int(number), **row) for number, row in table["rows"].items()]


def prepare(row: Row, installed: pathlib.Path, folder: pathlib.Path) -> None:
    """Fills a new folder with the row's test file, the clients, and the link `server`."""
    shutil.rmtree(folder, ignore_errors=True)
    for files in ROOT / "tools/examples/servers", HERE / "servers":
        shutil.copytree(files, folder, dirs_exist_ok=True)
    (folder / "server").symlink_to(installed)
    test = folder / row.file
    # Packages of conda-forge look for their files at the path where they were installed.
    shown = json.dumps(["server", str(installed)])
    test.write_text(f"show = {shown}\n{row.settings}\n{test.read_text()}")
    if "./nats_client" in test.read_text():
        subprocess.run("cc -O1 nats_client.c -lnats -o nats_client".split(), cwd=folder, check=True)


def simulate(simulator: str, test: pathlib.Path, *words: str) -> subprocess.CompletedProcess[str]:
    """Runs a command of the simulator, with the programs of the test's server first on the PATH."""
    path = [f"{test.parent}/server/{each}" for each in ("bin", "usr/bin", "usr/sbin")]
    return subprocess.run([simulator, "exec", test.name, *words], cwd=test.parent,
                          env=os.environ | {"PATH": ":".join([*path, os.environ["PATH"]])},
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          errors="replace")


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def matches(row: Row, failure: dict[str, Any], replay: Callable[[str], str]) -> bool:
    """`replay` gives the timeline of a plan file.  It is slow, so it is called last."""
    return (any(re.match(row.violation, f"{each['property']}: {each['text']}")
                for each in failure["violations"])
            and all(re.search(pattern, replay(failure["file"])) for pattern in row.timeline))


def search(simulator: str, test: pathlib.Path, rows: list[Row], budget: float) -> Search:
    """Plays the seeds from 1 on, until all rows are found or the processor seconds are used up."""
    @functools.cache
    def replay(plan: str) -> str:
        timeline = simulate(simulator, test, "replay", plan, "--trace", "--no-frames").stdout
        (test.parent / plan).with_suffix(".txt").write_text(timeline)
        return timeline

    result = Search()
    report_file = test.with_name("report.json")
    while result.seconds < budget and len(result.found) < len(rows):
        report_file.unlink(missing_ok=True)
        began = processor_seconds()
        run = simulate(simulator, test, "run", "--seed", str(result.seeds + 1), "--seeds",
                       "1000000", "--budget", f"{int(budget - result.seconds) + 1}s", "--jobs", "1",
                       "--no-shrink", "--no-double-runs", "--json", report_file.name,
                       *rows[0].flags.split())
        result.seconds += processor_seconds() - began
        if not report_file.exists():
            sys.exit(f"known-bugs: the simulator cannot run {test}:\n{run.stdout}")
        report = json.loads(report_file.read_text())
        result.seeds += report["totals"]["seeds"]
        with test.with_name("runs.log").open("a") as log:
            log.write(run.stdout)
        for failure in report["failures"]:
            result.failures += 1
            for row in rows:
                if row.number not in result.found and matches(row, failure, replay):
                    result.found[row.number] = result.seconds, int(failure["seed"])
    return result


def describe(result: Search, row: Row) -> str:
    if row.number in result.found:
        return "found after {:.0f} s, in seed {}".format(*result.found[row.number])
    return (f"not found in {result.seconds:.0f} s; {result.seeds} seeds,"
            f" {result.failures} other failures")


def measure(rows: list[Row], servers: dict[str, dict[str, Any]],
            options: argparse.Namespace) -> bool:
    """Prints the results of rows that share a run.  Returns false if a control fails too."""
    def run(server: str, wanted: list[Row], budget: float) -> Search:
        installed = FOLDER / "servers" / server
        install(servers[server], installed)
        folder = FOLDER / "runs" / "-".join([*(str(row.number) for row in wanted), server])
        prepare(wanted[0], installed, folder)
        print(f"known-bugs: searching in {folder}", file=sys.stderr)
        return search(options.simulator, folder / wanted[0].file, wanted, budget)

    result = run(rows[0].server, rows, options.budget)
    controls_pass = True
    for row in rows:
        print(f"row {row.number}, {row.server}, {row.report}: {describe(result, row)}", flush=True)
        if row.control and row.number in result.found:
            seconds = max(result.found[row.number][0], min(CONTROL_SECONDS_MIN, options.budget))
            control = run(row.control, [row], seconds)
            print(f"  control {row.control}: {describe(control, row)}", flush=True)
            controls_pass &= not control.found
    return controls_pass


def seconds_of(text: str) -> int:
    if not (match := re.fullmatch(r"([1-9][0-9]*)([smh])", text)):
        raise argparse.ArgumentTypeError(f"'{text}' is not a time such as 90s, 15m or 2h")
    return int(match[1]) * {"s": 1, "m": 60, "h": 3600}[match[2]]


def main() -> int:
    servers, rows = read_table()
    numbers = [row.number for row in rows]
    parser = argparse.ArgumentParser(
        prog="./dev known-bugs", description=__doc__,
        epilog="Exits with 1 if a server cannot be installed, or if a control has the bug too.")
    parser.add_argument("rows", metavar="ROW", type=int, nargs="*", help="default: all rows")
    parser.add_argument("--budget", metavar="T", type=seconds_of, default="15m",
                        help="the processor time for a row; default 15m")
    parser.add_argument("--simulator", metavar="FILE", type=lambda text: os.path.abspath(text),
                        default=str(ROOT / "build/release/bin/holdfast-sim"),
                        help="use this holdfast-sim; ./dev then builds and installs nothing itself")
    options = parser.parse_args()
    if unknown := set(options.rows) - set(numbers):
        parser.error(f"there is no row {min(unknown)}; the rows are {numbers}")

    runs: dict[tuple[str, ...], list[Row]] = {}
    for row in rows:
        if row.number in (options.rows or numbers):
            runs.setdefault((row.server, row.file, row.settings, row.flags), []).append(row)
    status = 0
    for sharing in runs.values():
        try:
            status |= not measure(sharing, servers, options)
        except CannotInstall as error:
            print(f"row {', '.join(str(row.number) for row in sharing)}: {error}", flush=True)
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
