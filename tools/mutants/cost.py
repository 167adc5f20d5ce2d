#!/usr/bin/env python3
"""Measures the processor time until the simulator finds each named mutant.

All mutants with `Caught-by` are built into one simulator, each behind a switch, and are hunted from
seed 1 on.  A hunt of all mutants goes on where the last one ended, as long as that simulator is
unchanged.

exit codes: 0 done; 1 a judge that the header does not name has found a mutant; 2 bad usage, or a
mutant does not apply or build; 130 interrupted
"""

import argparse
import concurrent.futures
import hashlib
import os
import pathlib
import signal

import cost_table
import first_seed
from cost_table import Cost
from measured_sources import positive
from mutant_bench import ROOT, mutants_in, run
from source_copy import Failed
from switched_bench import Mutant, SwitchedBench, switched_mutants
from switched_runs import EXIT_UNDECIDED, Ended, SwitchedRuns, seeds_command

WORK = ROOT / "build" / "cost"
SECONDS_MAX = 120
# A line of a plan file that tells the kind of a run; the first match counts.
_KINDS = (("class.on 1", "service"), ("judge.links 1", "links"), ("service.on 1", "clients"))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev mutants --cost", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cost", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("names", nargs="*", metavar="NAME", help="hunt only these (default: all)")
    parser.add_argument("--from", dest="folder", type=pathlib.Path, metavar="FOLDER",
                        help="take the mutants of this folder, which need no Caught-by")
    parser.add_argument("--seeds", type=positive, metavar="M",
                        help=f"give up after M seeds, not after {SECONDS_MAX} processor seconds")
    parser.add_argument("--jobs", type=positive, default=os.cpu_count() or 1, metavar="J",
                        help="processes that hunt (default: one per processor)")
    parser.add_argument("--write", action="store_true", help="record each mutant's First-seed")
    arguments = parser.parse_args()
    if arguments.write and (arguments.folder or arguments.seeds):
        parser.error("--write records only the usual hunt; leave out --from and --seeds")
    return arguments


def mutants_of(arguments: argparse.Namespace) -> list[Mutant]:
    if arguments.folder:
        return list(mutants_in(arguments.folder))
    return switched_mutants()


def kind_of(mutant: Mutant, ended: Ended, folder: pathlib.Path) -> str:
    if mutant.scenario != "swarm":
        return "other scenarios"
    plans = [failure["file"] for failure in ended.report["failures"]] if ended.report else []
    plan = (folder / plans[0]).read_text(encoding="utf-8") if plans and plans[0] else ""
    return next((kind for line, kind in _KINDS if f" {line}\n" in plan), "members")


def hunt(runs: SwitchedRuns, program: str, number: int, mutant: Mutant,
         seeds: int | None) -> Cost | None:
    """None if the seed that has failed proves nothing."""
    command = seeds_command(program, range(1, (seeds or 10**9) + 1), 1, mutant.scenario,
                            *mutant.flags)
    ended = runs.run(number, command, SECONDS_MAX + (seeds or 0) / 4)
    if ended.exit_code == 0 or ended.stopped.startswith("hang"):
        return Cost(ended.seconds, None, "not found", "")
    how, seed = ended.failure()
    kind = kind_of(mutant, ended, runs.folder / str(number))
    if seed is not None:
        control = seeds_command(program, range(seed, seed + 1), 1, mutant.scenario, *mutant.flags)
        # No mutant has a negative number.
        if runs.run(-number, control, SECONDS_MAX).exit_code not in (0, EXIT_UNDECIDED):
            print(f"seed {seed} of {mutant.scenario} fails also without mutants; fix that")
            return None
    return Cost(ended.seconds, seed, "no_abort" if how == "crash" else how, kind)


def hunt_all(arguments: argparse.Namespace, mutants: list[Mutant]) -> dict[str, Cost]:
    if unknown := set(arguments.names) - {mutant.name for mutant in mutants}:
        raise Failed(f"seeds hunt no mutant {', '.join(sorted(unknown))}; see ./dev mutants --list")
    program, runs = str(SwitchedBench(mutants).program), SwitchedRuns(WORK / "runs")
    search_of = {m.name: " ".join((m.name, m.scenario, *m.flags)) for m in mutants}
    digest = hashlib.sha256(pathlib.Path(program).read_bytes()).hexdigest()
    is_whole = not (arguments.names or arguments.folder or arguments.seeds)
    finished = WORK / f"hunted-{digest[:16]}.tsv"
    earlier = cost_table.read(finished) if is_whole else {}
    costs = {name: earlier[search] for name, search in search_of.items() if search in earlier}
    if costs:
        print(f"{len(costs)} hunts are taken from {finished}; delete it to repeat them", flush=True)
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
        try:
            hunts = {pool.submit(hunt, runs, program, number, mutant, arguments.seeds): mutant.name
                     for number, mutant in enumerate(mutants, 1)
                     if mutant.name in (arguments.names or [mutant.name])
                     and mutant.name not in costs}
            for done in concurrent.futures.as_completed(hunts):
                if (cost := done.result()) is None:
                    continue
                costs[hunts[done]] = cost
                print(f"{hunts[done]}: {cost}", flush=True)
                if is_whole:
                    cost_table.write(finished, {search_of[name]: costs[name] for name in costs})
        finally:
            runs.interrupted.set()
            pool.shutdown(cancel_futures=True)
    return costs


def main() -> int:
    arguments = parse_arguments()
    # The simulators have their own process groups, so this process must live to stop them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    mutants = mutants_of(arguments)
    costs = hunt_all(arguments, mutants)
    if costs:
        print(cost_table.summary(costs))
    problems = [f"{name} is not measured; its seed fails also without mutants"
                for name in arguments.names or [m.name for m in mutants] if name not in costs]
    if arguments.folder or arguments.seeds:
        return 1 if problems else 0
    for mutant in mutants:
        cost = costs.get(mutant.name)
        if cost and cost.is_found and cost.how not in mutant.caught_by:
            problems.append(f"{mutant.name} is caught by {cost.how}, which its header lacks")
        elif cost and cost.seed and arguments.write:
            first_seed.write(ROOT / mutant.path, cost.seed)
    print("".join(f"{problem}\n" for problem in problems), end="")
    return 1 if problems else 0


if __name__ == "__main__":
    run("mutants", main)
