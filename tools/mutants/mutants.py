#!/usr/bin/env python3
"""Plants bugs, one at a time, and shows that the simulator finds each of them.

A mutant is a change of a few lines, in a file of properties/mutants/ whose header says what it breaks,
where such a bug was seen, and which properties must catch it.  Each is built in a copy of the sources and
run with the First-seed of its header; if that seed does not find it, it is hunted from seed 1 on.  The
failure is shrunk, replayed by the line that was printed, and exported as a regression, which must fail
with the mutant and pass without.  One whose scenario is a release is hunted with holdfast-upgrades, and
must do no harm while all members run today's code.  If its header names an exploration, the model
checker must find it there as well.

For mutants that a machine makes at random lines, see ./dev mutants --draw --help.

exit codes: 0 every mutant was found as its header says; 1 some were not; 2 bad usage, or a mutant that does
not apply or build; 130 interrupted
"""

import argparse
import dataclasses
import datetime
import hashlib
import json
import os
import re
import shlex
import shutil
import signal
import statistics
import subprocess
import sys
import time

import first_seed
from hunt import EVERY_SEED
from mutant_bench import ROOT, WORK, Bench, choose, run
from mutants_explored import explore
from source_copy import Failed
from switched_bench import SwitchedBench
from switched_runs import EXIT_UNDECIDED

FIRST_SEED = 1
SHRINK_BUDGET_S = 40
FOUND_SOON_S = 60
CONTROL_SEEDS = 50
EXIT_MISSED = 15
MISSING = {"members": None, "faults": None, "operations": None, "events": None}


def duration(text):
    match = re.fullmatch(r"(\d+)(s|m|h)", text)
    if not match or int(match[1]) == 0:
        raise argparse.ArgumentTypeError(f"'{text}' is not a duration; write 60s, 30m or 2h")
    return int(match[1]) * {"s": 1, "m": 60, "h": 3600}[match[2]]


def positive(text):
    if not text.isdigit() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"'{text}' is not a number above 0")
    return int(text)


def parse_arguments():
    parser = argparse.ArgumentParser(prog="./dev mutants", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="a mutant, properties/mutants/NAME.mutant (default: all)")
    parser.add_argument("--list", action="store_true", help="show what each mutant breaks, without running them")
    parser.add_argument("--budget", type=duration, default="30m", metavar="T",
                        help="stop searching for a mutant after this much real time (default 30m); with --switched, "
                             "after seeds that cost so much processor time")
    parser.add_argument("--jobs", type=positive, default=os.cpu_count() or 1, metavar="J",
                        help="worker processes (default: one per core)")
    parser.add_argument("--resume", action="store_true",
                        help="skip mutants that were found before in the same sources (build/mutants/results.json)")
    parser.add_argument("--find-only", action="store_true",
                        help="do not shrink, replay or export failures; --resume without this flag runs such mutants again")
    parser.add_argument("--switched", action="store_true",
                        help="build all mutants at once, each behind a switch, and hunt them together; much faster for "
                             "many mutants")
    parser.add_argument("--write", action="store_true",
                        help="record in each header the seed that found the mutant; without NAME and --find-only, and if "
                             "all are found, also write the table to build/mutants/mutants.md")
    return parser.parse_args()


def play(program, *arguments, cwd):
    return subprocess.run([str(program), *map(str, arguments)], cwd=cwd, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, errors="replace")


def property_of(failure):
    """The first thing that the run broke; a process that died without a word broke no_abort."""
    if failure["violations"]:
        return failure["violations"][0]["property"]
    return "no_abort" if failure["kind"] == "crash" else failure["kind"]


def hunt(mutant, program, arguments, first, count):
    """From `run` to the story; what the account says, and how long it took."""
    folder = WORK / mutant.name
    shutil.rmtree(folder, ignore_errors=True)
    (folder / "scenarios" / "regress").mkdir(parents=True)
    began = time.monotonic()
    shrink = ("--no-shrink",) if arguments.find_only else ("--shrink", "--shrink-budget", f"{SHRINK_BUDGET_S}s")
    told = play(program, "run", mutant.scenario, "--seed", first, "--seeds", count, "--failures", 1,
                "--jobs", arguments.jobs, "--budget", f"{arguments.budget}s", *shrink, "--verbose",
                "--json", "run.json", *mutant.flags, cwd=folder)
    seconds = time.monotonic() - began
    (folder / "story.txt").write_text(told.stdout + told.stderr, encoding="utf-8")
    if told.returncode == 130:
        raise KeyboardInterrupt
    if told.returncode == 2:
        raise Failed(f"run refused: {told.stderr.strip()}")
    account = json.loads((folder / "run.json").read_text(encoding="utf-8"))
    result = {"seeds": account["totals"]["seeds"], "found_s": account["totals"]["real_seconds"], "story_s": seconds}
    if not account["failures"]:
        return result | {"problem": f"not found in {result['seeds']:,} seeds and {seconds:.0f} s"}
    failure = account["failures"][0]
    result |= {"property": property_of(failure), "seed": failure["seed"], "exit_code": failure["exit_code"],
               "small": failure["small"] or MISSING}
    if result["property"] not in mutant.caught_by:
        return result | {"problem": f"caught by {result['property']}, not by {', '.join(mutant.caught_by)}"}
    result["replay"] = shlex.split(failure["replay"])[1:]
    result["file"] = failure["small_file"] or failure["file"]
    return result


def find(mutant, program, arguments):
    """With the recorded seed; by a search if that seed passes, or breaks a property that the header does not name."""
    if mutant.first_seed is not None:
        result = hunt(mutant, program, arguments, mutant.first_seed, 1)
        if not result.get("problem"):
            return result
    return hunt(mutant, program, arguments, FIRST_SEED, 10**9)


def fails_with(result, program, arguments, folder):
    """The same exit code, and the property is named; a process that died without a word names none."""
    again = play(program, *arguments, cwd=folder)
    wanted = result["property"]
    return again.returncode == result["exit_code"] and (wanted in again.stdout or wanted == "no_abort")


def fails_first(result, program, file, folder):
    """Shrinking keeps the first violation; later ones, and with them the exit code, may differ from the seed's."""
    again = play(program, "replay", file, cwd=folder)
    return (again.returncode in (10, 11, 12) and "the failure that was recorded" in again.stdout
            and f"scenario recorded.property {result['property']}\n" in file.read_text())


def check_story(mutant, program, result):
    """That what was printed reproduces, and that the regression made from it fails; or what is wrong."""
    folder = WORK / mutant.name
    if not fails_with(result, program, result["replay"], folder):
        return f"the line that was printed does not reproduce it: {shlex.join(result['replay'])}"
    exported = play(program, "export", result["file"], "--name", mutant.name, cwd=folder)
    made = list((folder / "scenarios" / "regress").glob("*.plan"))
    if exported.returncode != 0 or len(made) != 1:
        return f"export failed: {exported.stderr.strip()}"
    result["regression"] = str(made[0])
    if not fails_with(result, program, ["replay", made[0]], folder) and not fails_first(result, program, made[0], folder):
        return f"the exported regression does not fail: {made[0]}"
    return None


def check_harmless_alone(mutant, program, result):
    """An incompatibility needs two releases; otherwise it is an ordinary bug.  What is wrong, or None."""
    for first, count in ((result["seed"], 1), (FIRST_SEED, CONTROL_SEEDS)):
        control = f"without-{mutant.scenario}"
        alone = play(program, "run", control, "--seed", first, "--seeds", count, "--jobs", 1, "--no-shrink",
                     cwd=WORK)
        if alone.returncode != 0 and (alone.returncode, count) != (EXIT_UNDECIDED, 1):
            return f"it fails without the earlier release, too: run {control} --seed {first} --seeds {count}"
    return None


def find_together(bench, mutants, arguments):
    """By name, the results of those with Caught-by that have a switch."""
    def tell(mutant, hunted):
        print(f"  seed {hunted.found[0]} finds {mutant.name}", flush=True)

    results = {}
    for search, pairs in bench.hunts([m for m in mutants if m.caught_by], tell):
        for mutant, hunted in pairs:
            hunted.first_seed = mutant.first_seed
        search.run(EVERY_SEED, arguments.jobs, arguments.budget)
        broken = f"; {search.broken_text()}" if search.broken else ""
        if broken:
            print(f"{pairs[0][0].scenario}{broken}", flush=True)
        for mutant, hunted in pairs:
            seed, how = hunted.found or (None, None)
            is_recorded = seed == mutant.first_seed
            results[mutant.name] = {"problem": hunted.miss_text(search.last_seed(1)) + broken} if seed is None else {
                "property": how, "seed": seed, "seeds": 1 if is_recorded else seed, "small": MISSING,
                "found_s": 0 if is_recorded else search.cost(seed), "story_s": 0}
    return results


def run_test(bench, mutant):
    """A mutant that a test finds: it fails with the bug, and passes without."""
    program, name = bench.plant(mutant), mutant.test[1]
    began = time.monotonic()
    broken = play(program, f"--gtest_filter={name}", cwd=WORK)
    seconds = time.monotonic() - began
    whole = play(bench.without(mutant), f"--gtest_filter={name}", cwd=WORK)
    result = {"property": name, "seeds": 0, "seed": "-", "found_s": seconds, "story_s": seconds, "small": MISSING,
              "regression_passes": True}
    if broken.returncode == 0:
        return result | {"problem": f"{' '.join(mutant.test)} passes all the same"}
    if whole.returncode != 0 or "1 test " not in whole.stdout:
        return result | {"problem": f"without the bug {' '.join(mutant.test)} must be one test that passes"}
    return result


def run_gate(bench, mutant, arguments):
    """A mutant of the testbed: the same seeds miss a point or a fault with the bug, and none without."""
    command = ("run", mutant.scenario, "--seed", FIRST_SEED, "--seeds", mutant.gate, "--jobs", arguments.jobs,
               "--no-double-runs", "--gate-points", "--gate-faults", *mutant.flags)
    program = bench.plant(mutant)
    began = time.monotonic()
    broken = play(program, *command, cwd=WORK)
    seconds = time.monotonic() - began
    if broken.returncode == 130:
        raise KeyboardInterrupt
    if broken.returncode != EXIT_MISSED:
        return {"problem": f"{mutant.gate} seeds end with exit {broken.returncode}, not {EXIT_MISSED}"}
    if (whole := play(bench.without(mutant), *command, cwd=WORK)).returncode != 0:
        return {"problem": f"without the bug {mutant.gate} seeds end with exit {whole.returncode}"}
    missed = broken.stdout.partition("which is a failure:\n")[2].splitlines()[0].strip()
    return {"property": missed, "seeds": int(mutant.gate), "seed": "-", "found_s": seconds, "story_s": seconds,
            "small": MISSING, "regression_passes": True}


def check_regressions(bench, chosen, results):
    """With the bugs taken out, no regression may fail."""
    programs = {}
    for mutant in chosen:
        name, result, target = mutant.name, results[mutant.name], bench.target_of(mutant)
        if result.get("problem") or result.get("regression_passes") or result.get("find_only"):
            continue
        if target not in programs:
            programs[target] = bench.without(mutant)
        replayed = play(programs[target], "replay", result["regression"], cwd=WORK)
        result["regression_passes"] = replayed.returncode in (0, EXIT_UNDECIDED)
        if not result["regression_passes"]:
            result["problem"] = f"its regression fails without it, too (exit {replayed.returncode})"
            print(f"{name}: {result['problem']}: {result['regression']}", flush=True)


def size_text(small):
    if small["members"] is None:
        return "not shrunk"
    return f"{small['members']} members, {small['faults']} faults, {small['operations']} operations, {small['events']} events"


def say(mutant, result):
    if result.get("problem"):
        print(f"{mutant.name}: {result['problem']}", flush=True)
        return
    print(f"{mutant.name}: {result['property']} at seed {result['seed']}, after {result['seeds']:,} seeds and "
          f"{result['found_s']:.1f} s"
          + ("" if result.get("find_only") else f"; story after {result['story_s']:.0f} s: {size_text(result['small'])}")
          + (f"; the checker: {result['explored']}" if "explored" in result else "")
          + (first_seed.note(mutant.name, mutant.first_seed, int(result["seed"])) if mutant.caught_by else ""), flush=True)


def medians(results):
    small = [r["small"] for r in results if r["small"]["members"] is not None]
    if not small:
        return None
    return {key: statistics.median(s[key] for s in small) for key in MISSING}


def summary_of(results):
    found = [r for r in results if not r.get("problem")]
    text = f"{len(found)} of {len(results)} found as their headers say"
    if not found:
        return text
    within = lambda key: sum(r[key] <= FOUND_SOON_S for r in found)  # noqa: E731
    middle = medians(found)
    if middle is None:
        return text
    return (f"{text}, {within('found_s')} within {FOUND_SOON_S} s; story within {FOUND_SOON_S} s: {within('story_s')}; "
            f"medians of the shrunk runs: {middle['members']:g} members, {middle['faults']:g} faults, "
            f"{middle['operations']:g} operations, {middle['events']:g} events")


def table(mutants, results, arguments):
    rows = []
    for mutant in mutants:
        r = results[mutant.name]
        small = r["small"]
        size = "–" if small["members"] is None else " / ".join(str(small[key]) for key in MISSING)
        rows.append(f"| [{mutant.name}](../../{mutant.path}) | {mutant.breaks} | {mutant.seen} | "
                    f"{r['property']} | {r['seed']} | {r['seeds']:,} | {r['found_s']:.1f} | {r['story_s']:.0f} | {size} |")
    found = [results[m.name] for m in mutants]
    return f"""# Mutants

Bugs of a few lines, each planted alone, and how long the simulator took to find it. `./dev mutants --write` wrote this
page on {datetime.date.today()}, with {arguments.jobs} workers; `./dev mutants NAME` hunts one.
A mutant was hunted from seed {FIRST_SEED} on only if its recorded seed did not find it.
docs/internals/mutants.md says how a mutant is made.

{summary_of(found)}.

For each of them the printed `replay` line failed in the same way, and the exported regression failed with the mutant
and passed without. *Seeds* and *found*: played until the first failing run, and seconds; *story*: seconds from `run` to
the end of its account, shrunk, with what it needs and when it was inevitable. *Shrunk*: members / faults / operations /
events of the protocol until it fails; "–": nothing could be left out, since the run never ends.

| mutant | breaks | seen in | caught by | seed | seeds | found, s | story, s | shrunk |
|---|---|---|---|---|---|---|---|---|
""" + "\n".join(rows) + "\n"


class Ledger:
    """What was found so far, kept over runs of this script."""

    def __init__(self):
        self.path = WORK / "results.json"
        self.rows = json.loads(self.path.read_text(encoding="utf-8")) if self.path.exists() else {}

    def put(self, name, result):
        self.rows[name] = result
        self.path.write_text(json.dumps(self.rows, indent=1), encoding="utf-8")

    def holds(self, name, digest, find_only):
        """A full result also serves --find-only, but not the other way round."""
        row = self.rows.get(name)
        return (row is not None and row["digest"] == digest and not row.get("problem")
                and (find_only or not row.get("find_only")))

    def found(self, mutant):
        """What is known of it; that another property caught it is a problem also afterwards."""
        row = self.rows[mutant.name]
        if mutant.caught_by and not row.get("problem") and row["property"] not in mutant.caught_by:
            row["problem"] = f"caught by {row['property']}, not by {', '.join(mutant.caught_by)}"
        return row


def simulate(bench, mutant, arguments, found):
    """`found`: its result of find_together(), or None."""
    if mutant.test:
        return run_test(bench, mutant)
    if mutant.gate:
        return run_gate(bench, mutant, arguments)
    program = bench.plant(mutant)
    if found and not found.get("problem") and not arguments.find_only:
        mutant, found = dataclasses.replace(mutant, first_seed=found["seed"]), None
    result = (found or find(mutant, program, arguments)) | {"find_only": arguments.find_only}
    if not result.get("problem") and not arguments.find_only:
        result["problem"] = check_story(mutant, program, result)
    if not result.get("problem") and mutant.is_incompatibility:
        result["problem"] = check_harmless_alone(mutant, program, result)
    return result


def check_explored(bench, mutant, arguments):
    """What the model checker says of it in the exploration that its header names."""
    configuration, budget, *flags = mutant.explored
    program = bench.plant_for_checker(mutant)
    found = explore(program, configuration, budget, flags, f"{arguments.budget}s")
    if not found:
        return {"problem": f"the model checker does not find it in {' '.join(mutant.explored)}; "
                           f"tools/mutants/mutants_explored.py {mutant.name} searches elsewhere"}
    return {"explored": found["said"].partition(":")[0]}


def examine(bench, mutant, arguments, found):
    """A mutant that does not build or run is a problem of its own, and no reason to leave the others out."""
    try:
        result = simulate(bench, mutant, arguments, found)
        if mutant.explored and not result.get("problem"):
            result |= check_explored(bench, mutant, arguments)
        return result
    except Failed as problem:
        return {"problem": str(problem)}


def digest_of(core, mutant):
    """Of what decides whether it is found; not of First-seed, so that --write leaves results valid."""
    parts = (core, repr(mutant.changes), mutant.scenario + mutant.gate, *mutant.flags, *mutant.test, *mutant.explored)
    return hashlib.sha256("\0".join(parts).encode()).hexdigest()


def hunt_all(bench, chosen, arguments):
    ledger, core = Ledger(), bench.digest()
    digests = {m.name: digest_of(core, m) for m in chosen}
    left = [m for m in chosen if not (arguments.resume and ledger.holds(m.name, digests[m.name], arguments.find_only))]
    found = {}
    if arguments.switched:
        found = find_together(bench, left, arguments)
        # A mutant without a switch changes the build that the others share.
        left.sort(key=lambda mutant: not bench.holds(mutant))
    for number, mutant in enumerate(left, 1):
        if sys.stderr.isatty():
            print(f"\r\033[Kmutant {number} of {len(left)}: {mutant.name}", end="\r", file=sys.stderr, flush=True)
        result = examine(bench, mutant, arguments, found.get(mutant.name)) | {"digest": digests[mutant.name]}
        say(mutant, result)
        ledger.put(mutant.name, result)
    results = {m.name: ledger.found(m) for m in chosen}
    check_regressions(bench, chosen, results)
    for name, result in results.items():
        ledger.put(name, result)
    return results


def write_seeds(chosen, results):
    for mutant in chosen:
        result = results[mutant.name]
        if mutant.caught_by and not result.get("problem") and int(result["seed"]) != mutant.first_seed:
            first_seed.write(ROOT / mutant.path, int(result["seed"]))
            print(f"written: First-seed: {result['seed']} in {mutant.path}")


def main():
    arguments = parse_arguments()
    chosen = choose(arguments.names)
    if arguments.list:
        for mutant in chosen:
            print(f"{mutant.name}: {mutant.breaks} ({', '.join(mutant.caught_by or mutant.test) or 'the gates'})")
        return 0
    # The simulators of a switched hunt have their own process groups, so this process must live to stop them.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    results = hunt_all(SwitchedBench(arguments.jobs) if arguments.switched else Bench(), chosen, arguments)
    print(summary_of(results.values()))
    failed = any(r.get("problem") for r in results.values())
    if arguments.write:
        write_seeds(chosen, results)
    wants_table = arguments.write and not arguments.names and not arguments.find_only
    if wants_table and not failed:
        (WORK / "mutants.md").write_text(table(chosen, results, arguments), encoding="utf-8")
        print("written: build/mutants/mutants.md")
    elif wants_table:
        print("build/mutants/mutants.md was left as it is: not every mutant was found as its header says")
    return 1 if failed else 0


if __name__ == "__main__":
    run("mutants", main)
