#!/usr/bin/env python3
"""Measures the work that grows with the log, beside copying one member's files with a sync.

Three members run on loopback, without the scrub.  First the log is appended, which shows the bytes
written.  The steps follow in this order:

  replay       `holdfast read` prints the whole log, and the output is dropped
  backup       `holdfast backup` writes a file
  start        a stopped member starts, until it votes
  wipe         a member starts with an empty directory, until it has the whole log
  loaded-wipe  the same under half of the peak rate of appends, which makes the log longer
  freeing      the log is truncated, until 99% of the tables, or all but 20 MB, are gone

Processor seconds are those of all members and the command together.  The files are usually in the
kernel's cache.  The copy is the median of three, and is repeated when the log has grown.

exit codes: 0 measured; 1 something failed; 2 bad usage
"""

import argparse
import pathlib
import resource
import shutil
import subprocess
import time
from collections.abc import Callable
from typing import NamedTuple

import harness
from harness import MB, BenchCluster, Failed
from machine import Watch

LOADED_SECONDS_MAX = 600
# A disk can stall at the first writes after large deletions, whether or not a member recovers.
WARM_UP_SECONDS = 4


class Cost(NamedTuple):
    seconds: float
    processor: float


class LongLog:
    def __init__(self, cluster: BenchCluster, size: int) -> None:
        self.cluster, self.size = cluster, size
        self.empty_start = self.restart()
        self.appending = self.copy = Cost(0, 0)
        # The bytes of all entries at the time of the copy.
        self.copied = 0

    def processor(self) -> float:
        ended = resource.getrusage(resource.RUSAGE_CHILDREN)
        running = (harness.processor_seconds(p.pid) for p in self.cluster.processes.values())
        return ended.ru_utime + ended.ru_stime + sum(running)

    def cost_of(self, work: Callable[[], object]) -> Cost:
        before = self.processor()
        return Cost(harness.timed(work), self.processor() - before)

    def show(self, name: str, cost: Cost, *details: str) -> None:
        print(f"{name:12} {self.copied / MB:8,.0f} {cost.seconds:9.2f} "
              f"{cost.seconds / self.copy.seconds:7.1f} {cost.processor:12.2f} "
              f"{cost.processor / self.copy.processor:7.1f} "
              f"{cost.processor * 1e9 / self.copied:9.2f}", *details, sep="\n    ", flush=True)

    def follower(self) -> int:
        coordinator = self.cluster.coordinator()
        return max(member for member in self.cluster.members if member != coordinator)

    def copy_once(self) -> Cost:
        # The rest of the directory is mostly reserved space, which nobody would copy.
        source, target = self.cluster.data(self.follower()) / "log", self.cluster.folder / "copy"

        def copy() -> None:
            harness.run("cp", "--recursive", "--reflink=never", source, target)
            harness.run("find", target, "-exec", "sync", "{}", "+")

        cost = self.cost_of(copy)
        shutil.rmtree(target)
        return cost

    def prepare(self) -> None:
        """Lets the work of the last step end, and measures the copy if the log has grown."""
        self.cluster.settle()
        size = self.cluster.end() * self.size
        if size > 1.05 * self.copied:
            self.copied, self.copy = size, sorted(self.copy_once() for _ in range(3))[1]
            self.show("copy", self.copy)

    def append(self, size: float) -> None:
        before = self.cluster.written()
        self.appending = self.cost_of(lambda: self.cluster.fill(self.size, size / self.size))
        self.prepare()
        written = max(self.cluster.written_since(before)) / self.copied
        files = harness.size_of(self.cluster.data(self.follower()) / "log") / self.copied
        self.show("append", self.appending, f"for each byte of entries a member writes up to "
                  f"{written:.2f} bytes, and the copy {files:.2f}")

    def replay(self) -> None:
        cost = self.cost_of(lambda: self.cluster.command("read", output=subprocess.DEVNULL))
        self.show("replay", cost)

    def backup(self) -> None:
        file = self.cluster.folder / "backup"
        self.show("backup", self.cost_of(lambda: self.cluster.command("backup", "--output", file)))
        file.unlink()

    def restart(self) -> Cost:
        member = self.follower()
        self.cluster.stop(member)
        return self.cost_of(lambda: self.cluster.start_voting(member))

    def start(self) -> None:
        self.show("start", self.restart(), f"{self.empty_start.seconds:.2f} s with an empty log")

    def lose_directory(self) -> int:
        member = self.follower()
        self.cluster.kill(member)
        shutil.rmtree(self.cluster.data(member))
        # The deletion must not delay the syncs that are measured next.
        harness.run("sync", "--file-system", self.cluster.folder)
        return member

    def recover(self, member: int) -> tuple[Cost, str]:
        cluster = self.cluster
        began, used = time.monotonic(), self.processor()
        cluster.start_voting(member)
        voted = time.monotonic() - began
        # It takes part in all later appends, but has missed those during its recovery.
        end = cluster.end()
        cluster.wait_for("the member has the log", lambda: cluster.has_learned(member, end))
        cost = Cost(time.monotonic() - began, self.processor() - used)
        return cost, f"the member votes after {voted:.2f} s"

    def wipe(self) -> None:
        self.show("wipe", *self.recover(self.lose_directory()))

    def loaded_wipe(self) -> None:
        cluster, seconds = self.cluster, min(6, max(1, 2 * self.appending.seconds))
        rate = max(1, int(cluster.append_for(self.size, seconds / 2)["throughput"] / 2))
        cluster.settle()
        usual = cluster.append_for(self.size, seconds, rate)
        self.prepare()
        # A member that never catches up must not make the load fill the disk.
        room = shutil.disk_usage(cluster.folder).free / (6 * rate * self.size)
        member = self.lose_directory()
        with cluster.load(self.size, min(LOADED_SECONDS_MAX, room), rate, WARM_UP_SECONDS) as load:
            time.sleep(WARM_UP_SECONDS)
            watch = Watch(cluster.folder)
            cost, voted = self.recover(member)
            ended_early = load.process.poll() is not None
            load.process.terminate()
            report = load.report()
        details = [voted, f"{report['throughput']:,.0f} of {rate:,} appends a second; p99 "
                   f"{report['p99_ms']:.1f} ms, and {usual['p99_ms']:.1f} ms before the wipe",
                   watch.told()]
        if ended_early:
            details.append(f"the load ended first, after {report['seconds']:.0f} s")
        self.show("loaded-wipe", cost, *details)
        if report["failed"]:
            raise Failed(f"appends failed during the recovery: {report['errors']}")

    def freeing(self) -> None:
        cluster = self.cluster
        last, size = int(cluster.command("append", "last").split()[-1]), cluster.table_bytes()

        def free() -> None:
            cluster.command("truncate", "--to", last)
            cluster.wait_until_freed(size)

        cost = self.cost_of(free)
        each = cost.processor * 1e9 / self.copied / len(cluster.members)
        self.show("freeing", cost, f"{each:.2f} processor seconds for a GB at each member")


STEPS = {"replay": LongLog.replay, "backup": LongLog.backup, "start": LongLog.start,
         "wipe": LongLog.wipe, "loaded-wipe": LongLog.loaded_wipe, "freeing": LongLog.freeing}


def measure(cluster: BenchCluster, arguments: argparse.Namespace) -> None:
    cluster.require_space(5 * arguments.megabytes * MB)
    cluster.configure_three()
    cluster.turn_scrub_off()
    for member in cluster.members:
        text = cluster.config(member).read_text()
        head = "" if "[tunables]" in text else "[tunables]\n"
        cluster.config(member).write_text(text + head + "\n".join(arguments.tunable))
    cluster.found()
    log = LongLog(cluster, arguments.size)
    print("step           log MB   seconds  x copy  processor s  x copy  for a GB", flush=True)
    log.append(arguments.megabytes * MB)
    for name, step in STEPS.items():
        if name in arguments.steps:
            log.prepare()
            step(log)


def main() -> None:
    parser = harness.parser_of(__doc__)
    parser.prog = "./dev long-log"
    parser.add_argument("--bin", type=pathlib.Path, default=harness.ROOT / "build/release/bin",
                        metavar="DIR", help="the folder with holdfast and holdfastd")
    parser.add_argument("--megabytes", type=harness.positive_number, default=1000, metavar="N",
                        help="size of all entries together (%(default)s)")
    parser.add_argument("--size", type=harness.positive_integer, default=1024, metavar="BYTES",
                        help="size of an entry (%(default)s)")
    parser.add_argument("--tunable", action="append", default=[], metavar="KEY=VALUE",
                        help="a line for [tunables] of all members; may be repeated")
    harness.add_steps(parser, STEPS)
    arguments = parser.parse_args()
    with (harness.reporting_failures("long-log"),
          harness.temporary_cluster(arguments.bin, arguments.dir) as cluster):
        measure(cluster, arguments)


if __name__ == "__main__":
    main()
