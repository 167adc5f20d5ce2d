#!/usr/bin/env python3
"""Measures costs that depend little on the machine, and compares each with its limit.

Each step has a new cluster, and keeps 256 appends in flight by one AppendStream.

  instructions  of three members together for an entry of 100 bytes, without their start; needs
                valgrind
  written       bytes that a member writes to files for each byte of entries of 1 KiB
  start         bytes that one member reads after it was killed, until it has taken an append; the
                log has entries of 1 KiB, and the scrub is off
  retention     how far a directory outgrows a size limit of 32 MiB under entries of 16 KiB.  The
                rate with retention depends on the machine, so it does not change the exit code

exit codes: 0 all limits are kept; 1 one is exceeded, or something failed; 2 bad usage
"""

import argparse
import concurrent.futures
import dataclasses
import pathlib
import re
import shlex
import shutil
import sys
import time
from collections.abc import Iterator

import harness
from harness import MB, BenchCluster, Failed, Load, positive_integer, positive_number

KIB = 1024
RETAINED = 32 << 20


@dataclasses.dataclass
class Count:
    what: str
    value: float
    limit: float
    detail: str
    digits: int = 0

    def is_exceeded(self) -> bool:
        return self.value > self.limit

    def __str__(self) -> str:
        verdict = "EXCEEDED" if self.is_exceeded() else "ok"
        return (f"{self.what:44} {self.value:8,.{self.digits}f}  limit {self.limit:<6,} {verdict}"
                f"\n    {self.detail}")


def found_under_callgrind(cluster: BenchCluster) -> None:
    line = ["valgrind", "--tool=callgrind", "--instr-atstart=no", "--fair-sched=yes",
            f"--callgrind-out-file={cluster.folder}/callgrind.%p",
            f"--vgdb-prefix={cluster.folder}/vgdb", str(cluster.programs.resolve() / "holdfastd")]
    wrapper = cluster.folder / "holdfastd"
    wrapper.write_text(f'#!/bin/sh\nexec {shlex.join(line)} "$@"\n')
    wrapper.chmod(0o755)
    # Callgrind slows the members so much that they would hold elections and repeat writes.
    cluster.configure_three(
        '[tunables]\nelection_timeout = "5s"\nresend_min = "2s"\nresend_max = "4s"\n'
    )
    cluster.found(programs=cluster.folder)


def tell_callgrind(cluster: BenchCluster, *words: str) -> None:
    for process in cluster.processes.values():
        harness.run("vgdb", f"--vgdb-prefix={cluster.folder}/vgdb", "--max-invoke-ms=0",
                    f"--pid={process.pid}", *words)


def instructions(cluster: BenchCluster, arguments: argparse.Namespace) -> Iterator[Count]:
    found_under_callgrind(cluster)
    tell_callgrind(cluster, "instrumentation", "on")
    cluster.fill(100, 1000)
    cluster.settle()
    coordinator = cluster.coordinator()
    tell_callgrind(cluster, "zero")
    entries = cluster.fill(100, arguments.entries)
    cluster.settle()
    tell_callgrind(cluster, "dump")
    if cluster.coordinator() != coordinator:
        raise Failed("the coordinator changed while instructions were counted")
    each = {}
    for member, process in cluster.processes.items():
        name = "coordinator" if member == coordinator else f"member{member}"
        profile = cluster.folder / f"callgrind.{process.pid}.1"
        each[name] = int(re.findall(rb"^totals: (\d+)", profile.read_bytes(), re.M)[0]) / entries
        if arguments.keep:
            arguments.keep.mkdir(parents=True, exist_ok=True)
            shutil.copy(profile, arguments.keep / f"callgrind.out.{name}")
    parts = ", ".join(f"{name} {count:,.0f}" for name, count in each.items())
    yield Count("instructions for an entry of 100 bytes", sum(each.values()), 15_000,
                f"{entries:,} entries; {parts}")


def written(cluster: BenchCluster, arguments: argparse.Namespace) -> Iterator[Count]:
    cluster.require_space(4 * arguments.megabytes * MB)
    cluster.configure_three()
    cluster.found()
    before = cluster.written()
    size = KIB * cluster.fill(KIB, arguments.megabytes * MB / KIB)
    cluster.settle()
    each = [count / size for count in cluster.written_since(before)]
    parts = ", ".join(f"{ratio:.2f}" for ratio in each)
    yield Count("bytes written for each byte", max(each), 2.6,
                f"{size / MB:,.0f} MB of entries; by member {parts}", digits=2)


def start(cluster: BenchCluster, arguments: argparse.Namespace) -> Iterator[Count]:
    cluster.require_space(1.3e9 * arguments.gigabytes)
    cluster.configure_one()
    cluster.turn_scrub_off()
    cluster.found()
    cluster.fill(KIB, arguments.gigabytes * 1e9 / KIB)
    cluster.settle()
    size = harness.size_of(cluster.data(1))
    cluster.kill(1)
    seconds = harness.timed(lambda: cluster.start_voting(1))
    cluster.command("append", "after the start")
    read, _ = cluster.file_bytes(1)
    yield Count("MB that a start reads", read / MB, 200,
                f"a directory of {size / MB:,.0f} MB; the member voted after {seconds:.2f} s")


def ask_for_retention(cluster: BenchCluster, load: Load) -> list[float | None]:
    """The seconds that each `retention show` took during the load; None if it failed."""
    waits: list[float | None] = []
    while load.process.returncode is None:
        try:
            waits.append(harness.timed(lambda: cluster.command("retention", "show")))
        except Failed:
            waits.append(None)
        time.sleep(1)
    return waits


def largest_directory(cluster: BenchCluster, load: Load) -> int:
    largest = 0
    while load.process.returncode is None:
        largest = max(largest, *(harness.size_of(cluster.data(m)) for m in cluster.members))
        time.sleep(0.2)
    return largest


def retention(cluster: BenchCluster, arguments: argparse.Namespace) -> Iterator[Count]:
    size, seconds = 16 * KIB, arguments.seconds
    with harness.temporary_cluster(arguments.bin, arguments.dir) as unlimited:
        unlimited.configure_three()
        unlimited.found()
        usual = unlimited.append_for(size, max(1, seconds / 6), arguments.rate)["throughput"]
    cluster.configure_three()
    cluster.found()
    cluster.command("retention", "set", f"--size={RETAINED}B", "--yes")
    before = cluster.written()
    with (concurrent.futures.ThreadPoolExecutor() as pool,
          cluster.load(size, seconds, arguments.rate) as load):
        largest = pool.submit(largest_directory, cluster, load)
        waits = pool.submit(ask_for_retention, cluster, load)
        report = load.report()
    harness.require_running(cluster)
    if not usual or not report["appends"]:
        raise Failed(f"no append succeeded: {report['errors']}")
    appended, rate = report["appends"] * size, report["throughput"]
    most = max(cluster.written_since(before))
    yield Count("MB of a directory over the retention", (largest.result() - RETAINED) / MB, 600,
                f"{appended / MB:,.0f} MB of entries in {report['seconds']:.0f} s; "
                f"{most / appended:.2f} bytes written for each byte")
    answered = [wait for wait in waits.result() if wait is not None]
    yield Count("calls of `retention show` that failed", waits.result().count(None), 0,
                f"{len(answered)} answered, the slowest after {max(answered, default=0):.2f} s")
    yield Count("appends that failed", report["failed"], 0,
                f"{rate:,.0f} a second, p99 {report['p99_ms']:.0f} ms: {rate / usual:.2f} of the "
                f"{usual:,.0f} without retention (target 0.5)")
    if report["overloaded"]:
        raise Failed("the cluster does not keep up with --rate")


STEPS = {step.__name__: step for step in (instructions, written, start, retention)}


def main() -> int:
    parser = harness.parser_of(__doc__)
    add = parser.add_argument
    add("bin", type=pathlib.Path, metavar="BIN", help="the folder with holdfast and holdfastd")
    harness.add_steps(parser, STEPS)
    add("--entries", type=positive_integer, default=100_000, metavar="N",
        help="instructions: entries to append (%(default)s)")
    add("--keep", type=pathlib.Path, metavar="DIR", help="instructions: keep callgrind's files")
    add("--megabytes", type=positive_number, default=500, metavar="N",
        help="written: size of the log (%(default)s)")
    add("--gigabytes", type=positive_number, default=10, metavar="N",
        help="start: size of the log (%(default)s)")
    add("--seconds", type=positive_integer, default=60, metavar="N",
        help="retention: how long to append (%(default)s)")
    add("--rate", type=positive_integer, metavar="N",
        help="retention: appends a second (default: as many as the cluster accepts)")
    arguments = parser.parse_args()
    if "instructions" in arguments.steps and not shutil.which("valgrind"):
        parser.error("the step instructions needs valgrind: apt-get install valgrind")
    exceeded = False
    with harness.reporting_failures("counts"):
        for name in arguments.steps:
            with harness.temporary_cluster(arguments.bin, arguments.dir) as cluster:
                for count in STEPS[name](cluster, arguments):
                    print(count, flush=True)
                    exceeded |= count.is_exceeded()
    return int(exceeded)


if __name__ == "__main__":
    sys.exit(main())
