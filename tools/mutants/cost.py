#!/usr/bin/env python3
"""Measures the processor time until the simulator finds each named mutant, or each bug of a reader.

They are built into one simulator, each behind a switch, and are hunted together from seed 1 on.
The time of a bug is what the seeds from 1 to the one that finds it cost in a plain run.

exit codes: 0 done, also if bugs were not found; 1 a bug was left out, or a seed fails without any;
2 bad usage, or the sources do not build; 130 interrupted
"""

import argparse
import os
import pathlib
import signal
import statistics

from hunt import EVERY_SEED, Hunted
from measured_sources import positive
from mutant_bench import choose, run
from source_copy import Failed
from switched_bench import Mutant, SwitchedBench, take_reader

DEFAULT_SECONDS = 300


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev mutants --cost", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cost", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("names", nargs="*", metavar="NAME", help="hunt only these (default: all)")
    parser.add_argument("--from", dest="folder", type=pathlib.Path, metavar="FOLDER",
                        help="take the mutants of this folder, which need no header")
    parser.add_argument("--seconds", type=positive, default=DEFAULT_SECONDS, metavar="T",
                        help="give up after seeds that cost so many processor seconds "
                             f"(default {DEFAULT_SECONDS})")
    parser.add_argument("--jobs", type=positive, default=os.cpu_count() or 1, metavar="J",
                        help="processes that build and hunt (default: one per processor)")
    return parser.parse_args()


def mutants_of(arguments: argparse.Namespace) -> list[Mutant]:
    every = (take_reader(arguments.folder) if arguments.folder
             else [m for m in choose([]) if m.caught_by and not m.is_incompatibility])
    if unknown := set(arguments.names) - {mutant.name for mutant in every}:
        raise Failed(f"seeds hunt no mutant {', '.join(sorted(unknown))}; see ./dev mutants --list")
    return [mutant for mutant in every if mutant.name in (arguments.names or [mutant.name])]


def tell(mutant: Mutant, hunted: Hunted) -> None:
    assert hunted.found
    print(f"  seed {hunted.found[0]} finds {mutant.name}", flush=True)


def main() -> int:
    arguments = parse_arguments()
    # The simulators have their own process groups, so this process must live to stop them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    mutants = mutants_of(arguments)
    bench, costs, problems = SwitchedBench(arguments.jobs), [], []
    for hunt, pairs in bench.hunts(mutants, tell):
        hunt.run(EVERY_SEED, arguments.jobs, arguments.seconds)
        last = hunt.last_seed(1)
        for mutant, hunted in pairs:
            if hunted.found:
                seed, how = hunted.found
                costs.append(hunt.cost(seed))
                print(f"{mutant.name}: {how} at seed {seed}, after {costs[-1]:.1f} s")
            else:
                print(f"{mutant.name}: {hunted.miss_text(last)}, after {hunt.cost(last):.1f} s")
        problems += [hunt.broken_text()] if hunt.broken else []
    for mutant in mutants:
        if bench.why_left_out(mutant) or not bench.holds(mutant):
            problems.append(f"{mutant.name} is left out: " + (
                bench.why_left_out(mutant) or "outside functions, it may only add declarations"))
    times = f", after {sum(costs):.0f} processor seconds in all" if costs else ""
    times += f"; median {statistics.median(costs):.1f} s" if costs else ""
    print("\n".join([*problems, f"{len(costs)} of {len(mutants)} found{times}"]))
    return 1 if problems else 0


if __name__ == "__main__":
    run("mutants", main)
