#!/usr/bin/env python3
"""Measures the simulator: makes small random changes to the code, and counts how many it finds.

Each mutant is one change in a file of protocol/ or storage/ that the simulator uses.  --draw makes
flipped or shifted comparisons, dropped statements or conditions, and wrong operands or operators;
the same N, S and sources give the same mutants.  They are hunted with the unit tests and the
default run.  --classes drops every statement that decreases a counter, resets a flag, invalidates a
cache or starts a timer, and hunts with the default run alone.  The table is in build/drawn/.

exit codes: 0 done, also if mutants survived; 2 bad usage, or the sources do not build or fail
without mutants; 130 interrupted
"""

import argparse
import os
import pathlib
import shlex
import signal
import threading
from collections.abc import Mapping, Sequence

from bug_classes import bugs_of_classes
from draw_build import DrawBuild
from draw_choice import choose, in_random_order
from draw_record import HARMS, Draw, Mutant, Record, Result
from draw_table import result_text, table, title, totals, verdict_text
from hunt import Hunt, Hunted
from measured_sources import commit_of, copy_of, name_of, positive
from mutant_bench import ROOT, run
from mutations import Mutation
from owning_tests import owning_tests
from source_copy import Failed, SourceCopy
from switched_bench import SwitchedBench
from switched_build import SwitchedBuild, numbers_of
from switched_runs import SwitchedRuns, seed_command

DEFAULT_SEEDS = 2000
_HARMFUL = [(word, text) for word, text in HARMS.items() if word != "none"]


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev mutants", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    # The number is optional here, so that `--draw --help` prints the help.
    parser.add_argument("--draw", type=positive, nargs="?", metavar="N", help="how many mutants")
    parser.add_argument("--classes", action="store_true",
                        help="instead of --draw: all bugs of the four classes")
    parser.add_argument("--headers", type=positive, default=0, metavar="H",
                        help="so many more in headers")
    parser.add_argument("--seed", type=int, metavar="S", help="decides the mutants")
    parser.add_argument("--commit", metavar="REV",
                        help="take the sources of this commit (default: the working tree)")
    parser.add_argument("--seeds", type=positive, default=DEFAULT_SEEDS, metavar="M",
                        help=f"hunt with the seeds 1 to M (default {DEFAULT_SEEDS})")
    parser.add_argument("--jobs", type=positive, default=os.cpu_count() or 1, metavar="J",
                        help="processes that build and hunt (default: one per processor)")
    action = parser.add_argument_group("for a draw that exists").add_mutually_exclusive_group()
    action.add_argument("--resume", action="store_true",
                        help="continue, with the sources as they were when it was built")
    action.add_argument("--again", action="store_true",
                        help="begin again from the present sources; keeps only the verdicts")
    action.add_argument("--only", nargs="+", metavar="K", help="hunt only these again, from seed 1")
    action.add_argument("--patch", metavar="K", help="print mutant K as a patch")
    action.add_argument("--harmless", nargs=2, action="append", metavar=("K", "REASON"),
                        help="record that survivor K is harmless, because REASON; '' withdraws it")
    action.add_argument("--harmful", nargs=3, action="append", metavar=("K", "HARM", "REASON"),
                        help="record what survivor K can do: "
                             + ", ".join(f"{word} ({text})" for word, text in _HARMFUL))
    arguments = parser.parse_args()
    if arguments.classes and (arguments.draw or arguments.headers or arguments.seed is not None):
        parser.error("--classes draws nothing; leave out --draw, --headers and --seed")
    if not arguments.classes and (not arguments.draw or arguments.seed is None):
        parser.error("--draw needs the number of mutants and a seed, as in: --draw 150 --seed 1")
    return arguments


def say(text: str) -> None:
    print(text, flush=True)


def mutants_of(mutations: Mapping[int, Mutation], numbers: Mapping[str, int], survey: DrawBuild,
               build: SwitchedBuild) -> list[Mutant]:
    """Those that are in the build.  `numbers` are by name, for the mutants that have one."""
    names = {number: name for name, number in numbers.items()}
    mutants = [Mutant(number, m.path, m.line, m.kind, m.patch(survey.sources[m.path]),
                      names.get(number, "")) for number, m in mutations.items()]
    for mutant in mutants:
        if mutant.number in build.left_out:
            say(f"{title(mutant)}: left out, because {build.left_out[mutant.number]}")
    return [mutant for mutant in mutants if mutant.number not in build.left_out]


class Measurement:
    """The steps of one draw."""

    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments
        self.commit = "" if arguments.commit is None else commit_of(arguments.commit)
        name, flags = "classes", "--classes"
        if not arguments.classes:
            name = f"{arguments.draw}-{arguments.seed}"
            flags = f"--draw {arguments.draw} --seed {arguments.seed}"
        if arguments.headers:
            name, flags = f"{name}-{arguments.headers}", f"{flags} --headers {arguments.headers}"
        self.record = Record(ROOT / "build" / "drawn" / f"{self.commit or 'tree'}-{name}")
        self.command = f"./dev mutants {flags}" + (f" --commit {self.commit}" * bool(self.commit))
        self.runs = SwitchedRuns(self.record.folder / "runs")
        self._recording = threading.Lock()

    def drawn(self, survey: DrawBuild) -> dict[int, Mutation]:
        say(f"drawing {self.arguments.draw} mutants that compile, from {len(survey.sources)} files")
        survey.build_headers()
        chosen = []
        for suffix, count in ((".cc", self.arguments.draw), (".h", self.arguments.headers)):
            files = {path: text for path, text in survey.sources.items() if path.endswith(suffix)}
            order = in_random_order(files, self.arguments.seed)
            chosen += choose(order, count, survey.library_of, survey.check)
        return dict(enumerate(chosen, 1))

    def build(self) -> Draw:
        jobs, folder = self.arguments.jobs, self.record.folder
        if self.arguments.classes and not self.commit:
            bench = SwitchedBench(jobs)
            program = bench.program(bench.survey.target)
            return Draw(name_of(""), str(program), mutants_of(bench.classes, bench.class_numbers,
                                                              bench.survey, bench.switches))
        source, copy = copy_of(self.commit, folder)
        survey = DrawBuild(SourceCopy(copy.root, copy.files, folder / "plain"), jobs, "fast")
        bugs = bugs_of_classes(survey.sources) if self.arguments.classes else {}
        numbers = numbers_of(bugs)
        mutations = {numbers[name]: bugs[name] for name in bugs} or self.drawn(survey)
        say(f"building {len(mutations)} mutants; the progress is in {folder / 'build.log'}")
        build = SwitchedBuild(copy, jobs, mutations)
        build.build([survey.target])
        tests = [] if bugs else [f"test/{name}" for name in owning_tests(build.folder)]
        build.build([survey.target, *tests])
        return Draw(source, str(build.folder / survey.target),
                    mutants_of(mutations, numbers, survey, build),
                    [str(build.folder / test) for test in tests])

    def draw(self) -> Draw:
        if not (draw := self.record.draw()):
            raise Failed(f"this draw has not been built; run {self.command}")
        return draw

    def mutant(self, word: str) -> Mutant:
        for mutant in self.draw().mutants:
            if word and word in (str(mutant.number), mutant.name):
                return mutant
        raise Failed(f"there is no mutant {word!r}; {self.record.folder / 'table.md'} lists them")

    def keep(self, mutant: Mutant, result: Result) -> None:
        with self._recording:
            self.record.put_results({mutant.number: result})
            say(f"{title(mutant)}: {result_text(result)}")

    def hunt_with_tests(self, tests: Sequence[str], mutants: Sequence[Mutant]) -> None:
        """Each program of tests takes the place of one seed."""
        by_number = {mutant.number: mutant for mutant in mutants}

        def tell(hunted: Hunted) -> None:
            assert hunted.found
            name = pathlib.Path(tests[hunted.found[0]]).name
            self.keep(by_number[hunted.number], Result(how=f"test {name}"))

        hunt = Hunt(lambda index, on, seconds: self.runs.run([tests[index], "--gtest_fail_fast"],
                                                             on, seconds),
                    [Hunted(number) for number in by_number], tell)
        hunt.run(range(len(tests)), self.arguments.jobs)
        if hunt.broken:
            raise Failed(f"{tests[min(hunt.broken)]} fails with all mutants off")

    def hunt_with_seeds(self, program: str, mutants: Sequence[Mutant],
                        before: Mapping[int, Result]) -> None:
        """Goes on after the seeds that all of them have survived."""
        if not os.access(program, os.X_OK):
            raise Failed(f"{program} is gone; run {self.command} --again")
        by_number = {mutant.number: mutant for mutant in mutants}
        known = {number: before.get(number, Result()) for number in by_number}
        first = min((result.seeds for result in known.values()), default=0) + 1
        every = [Hunted(number, is_reached=result.is_reached, passes=result.passes)
                 for number, result in known.items()]

        def tell(hunted: Hunted) -> None:
            assert hunted.found
            self.keep(by_number[hunted.number], Result(how=hunted.found[1], seed=hunted.found[0]))

        hunt = Hunt(lambda seed, on, seconds: self.runs.run(seed_command(program, seed), on,
                                                            seconds), every, tell)
        try:
            hunt.run(range(first, self.arguments.seeds + 1), self.arguments.jobs)
        finally:
            with self._recording:
                last = hunt.last_seed(first)
                self.record.put_results({
                    each.number: Result(last, is_reached=each.is_reached, passes=each.passes)
                    for each in every if not each.found})
        if hunt.broken:
            say(f"these seeds were left out: {hunt.broken_text()}")

    def survivors(self) -> list[Mutant]:
        results = self.record.results()
        return [m for m in self.draw().mutants if not results.get(m.number, Result()).how]

    def hunt_all(self) -> None:
        draw = None if self.arguments.again else self.record.draw()
        if draw and not self.arguments.resume:
            raise Failed(f"this draw exists, in {self.record.folder}; add --resume to continue it, "
                         "or --again to discard its results")
        if not draw:
            self.record.clear()
            self.record.put_draw(draw := self.build())
        say(f"sources: {draw.source}")
        self.hunt_with_tests(draw.tests, self.survivors())
        # A harmless mutant may still shift the events of a seed, and so hide a harmful one.
        harmless = {key for key, (harm, _) in self.record.verdicts().items() if harm == "none"}
        for is_harmless in (False, True):
            group = [m for m in self.survivors() if (m.key in harmless) == is_harmless]
            self.hunt_with_seeds(draw.program, group, self.record.results())

    def hunt_some(self, words: Sequence[str]) -> None:
        program, mutants = self.draw().program, list(map(self.mutant, words))
        self.hunt_with_seeds(program, mutants, {})
        for mutant in mutants:
            if seed := self.record.results()[mutant.number].seed:
                say(f"to see the run: HOLDFAST_MUTANT={mutant.number} {shlex.quote(program)} run "
                    f"--seed {seed}")

    def list_survivors(self) -> None:
        results, verdicts = self.record.results(), self.record.verdicts()
        for mutant in self.survivors():
            say(f"{title(mutant)}: {result_text(results.get(mutant.number, Result()))}; "
                + verdict_text(mutant, verdicts))

    def sort(self, word: str, harm: str, reason: str) -> None:
        if harm not in HARMS:
            raise Failed(f"--harmful: {harm!r} is no harm; use {', '.join(dict(_HARMFUL))}")
        mutant = self.mutant(word)
        if (result := self.record.results().get(mutant.number, Result())).how:
            raise Failed(f"mutant {word} is no survivor; it was {result_text(result)}")
        self.record.put_verdict(mutant, harm, reason.strip().removeprefix("because "))


def main() -> int:
    arguments = parse_arguments()
    # The simulators have their own process groups, so this process must live to stop them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    measurement = Measurement(arguments)
    if arguments.patch is not None:
        print(measurement.mutant(arguments.patch).patch, end="")
        return 0
    verdicts = arguments.harmful or [(k, "none", reason) for k, reason in arguments.harmless or []]
    try:
        for word, harm, reason in verdicts:
            measurement.sort(word, harm, reason)
        if arguments.only:
            measurement.hunt_some(arguments.only)
        elif not verdicts:
            measurement.hunt_all()
            measurement.list_survivors()
    finally:
        measurement.runs.interrupted.set()
    file = measurement.record.folder / "table.md"
    file.write_text(table(measurement.record, measurement.command), encoding="utf-8")
    say(f"{totals(measurement.record)}\nthe table is {file}")
    return 0


if __name__ == "__main__":
    run("mutants", main)
