#!/usr/bin/env python3
"""Measures the simulator: makes small random changes to the code, and counts how many it finds.

Each mutant is one change in a file of protocol/ or storage/ that the simulator uses: a flipped or
shifted comparison, a dropped statement or condition, or a wrong operand or operator.  The same N, S
and sources give the same mutants.  All are built into one copy of the simulator and of the unit
tests, each behind a switch.  That copy must pass with all mutants off; then each mutant is hunted
with the tests and the default run.  The table is build/drawn/SOURCE-N-S/table.md.

exit codes: 0 done, also if mutants survived; 2 bad usage, or the sources do not build or fail
without mutants; 130 interrupted
"""

import argparse
import concurrent.futures
import os
import shlex
import signal

from draw_build import DrawBuild
from draw_choice import choose, in_random_order
from draw_hunt import Hunter
from draw_record import HARMS, Baseline, Draw, Mutant, Record, Result
from draw_table import result_text, table, totals
from measured_sources import commit_of, copy_of, positive
from mutant_bench import ROOT, run
from source_copy import Failed

DEFAULT_SEEDS = 2000
# drawn_switch.h.in has room for these and the spare ones.
MUTANTS_MAX = 10000
_HARMFUL = [(word, text) for word, text in HARMS.items() if word != "none"]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev mutants", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    # The number is optional here, so that `--draw --help` prints the help.
    parser.add_argument("--draw", type=positive, nargs="?", metavar="N", help="how many mutants")
    parser.add_argument("--headers", type=positive, default=0, metavar="H",
                        help="so many more in headers")
    parser.add_argument("--seed", type=int, required=True, metavar="S", help="decides the mutants")
    parser.add_argument("--commit", metavar="REV",
                        help="take the sources of this commit (default: the working tree)")
    parser.add_argument("--seeds", type=positive, metavar="M",
                        help=f"hunt with the seeds 1 to M (default {DEFAULT_SEEDS}, or as before)")
    parser.add_argument("--jobs", type=positive, default=os.cpu_count() or 1, metavar="J",
                        help="processes that build and hunt (default: one per processor)")
    action = parser.add_argument_group("for a draw that exists").add_mutually_exclusive_group()
    action.add_argument("--resume", action="store_true",
                        help="continue, with the sources as they were when it was built")
    action.add_argument("--again", action="store_true",
                        help="begin again from the present sources; keeps only the verdicts")
    action.add_argument("--only", metavar="K", help="hunt mutant K again, with every seed")
    action.add_argument("--patch", metavar="K", help="print mutant K as a patch")
    action.add_argument("--harmless", nargs=2, action="append", metavar=("K", "REASON"),
                        help="record that survivor K is harmless, because REASON; '' withdraws it")
    action.add_argument("--harmful", nargs=3, action="append", metavar=("K", "HARM", "REASON"),
                        help="record what survivor K can do: "
                             + ", ".join(f"{word} ({text})" for word, text in _HARMFUL))
    arguments = parser.parse_args()
    if not arguments.draw or arguments.draw > MUTANTS_MAX:
        parser.error(f"--draw needs the number of mutants, at most {MUTANTS_MAX}")
    return arguments


def say(text: str) -> None:
    print(text, flush=True)


class Measurement:
    """The steps of one draw."""

    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.commit = "" if arguments.commit is None else commit_of(arguments.commit)
        name = f"{self.commit or 'tree'}-{arguments.draw}-{arguments.seed}"
        name += f"-{arguments.headers}" if arguments.headers else ""
        self.record = Record(ROOT / "build" / "drawn" / name)
        self.command = (f"./dev mutants --draw {arguments.draw} --seed {arguments.seed}"
                        + (f" --headers {arguments.headers}" if arguments.headers else "")
                        + (f" --commit {self.commit}" if self.commit else ""))

    def build(self) -> Draw:
        folder = self.record.folder
        source, copy = copy_of(self.commit, folder)
        self.record.clear()
        build = DrawBuild(copy, self.arguments.jobs, "release" if self.commit else "fast")
        say(f"drawing {self.arguments.draw} mutants that compile, from {len(build.sources)} files")
        chosen = []
        for suffix, count in ((".cc", self.arguments.draw), (".h", self.arguments.headers)):
            files = {path: text for path, text in build.sources.items() if path.endswith(suffix)}
            order = in_random_order(files, self.arguments.seed)
            chosen += choose(order, count, build.library_of, build.check)
        mutations = dict(enumerate(chosen, 1))
        say(f"building them; the progress is in {folder / 'build.log'}")
        draw = Draw(source, str(build.build(mutations)), [
            Mutant(number, m.path, m.line, m.kind, m.patch(build.sources[m.path]))
            for number, m in mutations.items()], build.build_tests())
        self.record.put_draw(draw)
        return draw

    def mutant(self, number: str) -> tuple[Draw, Mutant]:
        if not (draw := self.record.draw()):
            raise Failed(f"this draw has not been built; run {self.command}")
        if not number.isdecimal() or not 1 <= int(number) <= len(draw.mutants):
            raise Failed(f"there is no mutant {number!r}; the numbers are 1 to {len(draw.mutants)}")
        return draw, draw.mutants[int(number) - 1]

    def hunter(self, draw: Draw) -> Hunter:
        if not os.access(draw.program, os.X_OK):
            raise Failed(f"{draw.program} is gone; run {self.command} --again")
        return Hunter(draw.program, self.record.folder / "runs")

    def baseline(self, hunter: Hunter, draw: Draw) -> Baseline:
        baseline = self.record.baseline()
        seeds = self.arguments.seeds or (baseline.seeds if baseline else DEFAULT_SEEDS)
        if not baseline or baseline.seeds != seeds:
            say(f"running the tests and the seeds 1 to {seeds} with all mutants off")
            baseline = hunter.baseline(seeds, self.arguments.jobs, draw.tests)
            self.record.put_baseline(baseline)
        return baseline

    def write_table(self) -> None:
        (self.record.folder / "table.md").write_text(table(self.record, self.command), "utf-8")

    def keep(self, mutant: Mutant, result: Result) -> None:
        self.record.put_result(mutant.number, result)
        self.write_table()
        say(f"{mutant.number} {mutant.path}:{mutant.line}, {mutant.kind}: {result_text(result)}")

    def hunt_all(self) -> None:
        draw = None if self.arguments.again else self.record.draw()
        if draw and not self.arguments.resume:
            raise Failed(f"this draw exists, in {self.record.folder}; add --resume to continue it, "
                         "or --again to discard its results")
        draw = draw or self.build()
        say(f"sources: {draw.source}")
        hunter = self.hunter(draw)
        baseline, done = self.baseline(hunter, draw), self.record.results()
        with concurrent.futures.ThreadPoolExecutor(self.arguments.jobs) as pool:
            try:
                hunts = {pool.submit(hunter.hunt, m.number, baseline): m
                         for m in draw.mutants if m.number not in done}
                for hunt in concurrent.futures.as_completed(hunts):
                    self.keep(hunts[hunt], hunt.result())
            finally:
                hunter.interrupted.set()
                pool.shutdown(cancel_futures=True)

    def hunt_one(self, number: str) -> None:
        draw, mutant = self.mutant(number)
        hunter, before = self.hunter(draw), self.record.baseline()
        if before and self.arguments.seeds not in (None, before.seeds):
            raise Failed(f"this draw is hunted with {before.seeds} seeds; to run others, type\n  "
                         + self.run_line(draw, mutant, 1, self.arguments.seeds))
        result = hunter.hunt_all_seeds(mutant.number, self.baseline(hunter, draw),
                                       self.arguments.jobs)
        self.keep(mutant, result)
        seeds = (1, result.seeds) if result.seed is None else (result.seed, 1)
        say(f"to see the run: {self.run_line(draw, mutant, *seeds)}")

    @staticmethod
    def run_line(draw: Draw, mutant: Mutant, first: int, count: int) -> str:
        return (f"HOLDFAST_MUTANT={mutant.number} {shlex.quote(draw.program)} run "
                f"--seed {first} --seeds {count}")

    def sort(self, number: str, harm: str, reason: str) -> None:
        if harm not in HARMS:
            raise Failed(f"--harmful: {harm!r} is no harm; use data, answer or stop")
        mutant = self.mutant(number)[1]
        result = self.record.results().get(mutant.number)
        if not result:
            raise Failed(f"mutant {number} has not been hunted; run {self.command} --resume")
        if result.found:
            raise Failed(f"mutant {number} is no survivor; it was {result_text(result)}")
        self.record.put_verdict(mutant, harm, reason.strip().removeprefix("because "))


def main() -> int:
    arguments = parse_arguments()
    # The simulators have their own process groups, so this process must live to stop them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    measurement = Measurement(arguments)
    if arguments.patch is not None:
        print(measurement.mutant(arguments.patch)[1].patch, end="")
        return 0
    verdicts = arguments.harmful or [(k, "none", reason) for k, reason in arguments.harmless or []]
    if verdicts:
        for number, harm, reason in verdicts:
            measurement.sort(number, harm, reason)
    elif arguments.only is not None:
        measurement.hunt_one(arguments.only)
    else:
        measurement.hunt_all()
    measurement.write_table()
    say(f"{totals(measurement.record)}\nthe table is {measurement.record.folder / 'table.md'}")
    return 0


if __name__ == "__main__":
    run("mutants", main)
