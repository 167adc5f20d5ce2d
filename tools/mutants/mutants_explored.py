#!/usr/bin/env python3
"""Plants bugs, one at a time, and shows which of them the model checker finds in small configurations.

Each mutant of properties/mutants/ is built in a copy of the sources and explored, breadth first, in the explorations
below: those with few faults first, and of those the small ones. The first that ends with a violation is told, with its
number of events: no counterexample of that exploration has fewer. Then random walks go where no search comes to an end;
what they find tells what may happen, how often and to whom, and within that the shortest is searched for. Where a mutant was
found the last time is tried first.

Put the exploration that is printed into the header of the mutant, as "Explored:"; ./dev mutants then
requires the checker to find it there.

exit codes: 0 all were explored; 1 a mutant does not build; 2 bad usage, or a mutant that does not apply; 130 interrupted
"""

import argparse
import datetime
import hashlib
import json
import re
import subprocess
import time

from mutant_bench import WORK, Bench, choose, run
from source_copy import Failed

CONNECTIONS = ("--links", "connections")
SLOW_DISKS = ("--disks", "slow")
WALKS = ("--walks", "1000000", "--bug-depth", "4", "--engine", "replay")
LIVENESS = ("--liveness",)
STORAGE = ("--storage",)
UNMARKED = ("--marks", "off")

# Seconds: by so much later an exploration has ended that was asked to.
SLACK = 150

# With so many faults: where it begins, the budget, and flags.
EXPLORATIONS = [
    (0, "running", "append=2"),
    (0, "running", "append=5"),
    (0, "two-terms", "append=3"),
    (0, "running", "append=1,read=1"),
    (0, "running", "append=1,overreach=1"),
    (0, "running", "append=2,catchup=1"),
    (0, "running", "append=1,truncate=1"),
    (0, "running", "append=1,truncate=1,catchup=1"),
    (0, "running", "elect=1"),
    (0, "running", "elect=1,append=1", *CONNECTIONS),
    (0, "running", "elect=2", *CONNECTIONS),
    (0, "boot", "elect=1,append=1"),
    (0, "running", "elect=1,read=1"),
    (0, "running", "append=2,retry=1"),
    (0, "running", "elect=1,append=1,retry=1", *CONNECTIONS),
    (0, "running", "append=2,truncate=1", *SLOW_DISKS, *CONNECTIONS),
    (0, "pieces", "read=1,trim=1", *SLOW_DISKS),
    (0, "elected", "elect=2,append=1", *CONNECTIONS),
    (0, "elected", "elect=1,append=2,retry=1", *CONNECTIONS),
    (0, "empty", "elect=1", *CONNECTIONS, *LIVENESS),
    (0, "running", "elect=1,append=1", *CONNECTIONS, *LIVENESS),
    (0, "failover", "append=1,alarm=3", *LIVENESS),
    (0, "empty", "elect=2,append=2", "--where", "elect=1+2,append=1+2"),
    (0, "running", "append=1,truncate=1", *STORAGE),
    (0, "running", "append=2", *STORAGE),
    (1, "running", "append=2,duplicate=1"),
    (1, "running", "append=2,crash=1"),
    (1, "two-terms", "append=2,crash=1"),
    (1, "running", "append=1,truncate=1,crash=1"),
    (1, "running", "append=1,catchup=1,duplicate=1"),
    (1, "running", "append=2,alarm=1"),
    (4, "impatient", "append=2,alarm=8", *CONNECTIONS),
    (1, "running", "append=2,error=1"),
    (1, "running", "elect=1,append=1,error=1", *CONNECTIONS),
    (1, "elected", "elect=1,crash=1"),
    (1, "running", "elect=1,duplicate=1"),
    (1, "running", "elect=1,crash=1"),
    (1, "running", "elect=1,append=1,crash=1", *CONNECTIONS),
    (1, "running", "append=1,wipe=1,alarm=1"),
    (1, "empty", "elect=1,append=1,wipe=1", *CONNECTIONS),
    (1, "running", "append=2,truncate=1,crash=1", *CONNECTIONS),
    (1, "truncated", "catchup=1,crash=1", *CONNECTIONS),
    (1, "truncated", "catchup=1,crash=1", *SLOW_DISKS, *CONNECTIONS),
    (1, "elected", "elect=1,append=1,retry=1,crash=1", *CONNECTIONS),
    # What was read stays in memory; after a crash it is on the disk alone.
    (1, "pieces", "read=1,trim=1,crash=1", "--where", "read=2,crash=2", *SLOW_DISKS, *CONNECTIONS),
    (1, "running", "append=1,wipe=1,alarm=1", *CONNECTIONS, *LIVENESS),
    (1, "running", "append=0,wipe=1", *CONNECTIONS, *LIVENESS),
    (1, "lost-vote", "append=0,alarm=1", *CONNECTIONS),
    (0, "elected", "elect=1,append=1,truncate=1,catchup=1", "--where", "elect=1,append=1,truncate=1,catchup=2"),
    (1, "elected", "elect=1,append=1,wipe=1", *CONNECTIONS),
    (2, "running", "append=1,wipe=1,crash=1", *CONNECTIONS),
    (2, "elected", "elect=1,error=1,crash=1"),
    (2, "running", "append=2,crash=2"),
    (0, "grow", "change=1,append=1", *CONNECTIONS),
    (0, "shrink", "elect=1,change=1", *CONNECTIONS),
    (0, "swap", "elect=1,change=2", *CONNECTIONS),
    (0, "two-lists", "elect=2,append=1", *CONNECTIONS),
    (1, "grow", "elect=1,append=1,change=1,crash=1", *CONNECTIONS),
    (2, "wiped-in-change", "elect=1,alarm=2", *CONNECTIONS),
    (0, "elected", "elect=2,append=2", *WALKS),
    (0, "elected", "elect=2,append=1,truncate=1,retry=1", *WALKS),
    (0, "empty", "elect=2,append=2,truncate=1,catchup=1", *WALKS),
    (1, "empty", "elect=2,append=2,crash=1", *WALKS),
    (1, "empty", "elect=1,append=1,wipe=1,alarm=1", *WALKS),
    (1, "ghost-vote", "elect=1,append=1", *CONNECTIONS),
    (1, "lost-vote", "elect=1,append=1,alarm=2", *WALKS),
    (2, "running", "elect=1,append=1,wipe=1,crash=1", *WALKS),
    (2, "ghost-votes", "elect=1,append=1", *CONNECTIONS),
    (5, "shrink", "elect=1,change=1,alarm=5", "--where", "alarm=1,elect=2", *CONNECTIONS, *WALKS),
    (2, "lost-votes", "elect=1,append=1,alarm=3", *WALKS),
]
EXPLORATIONS = [(*each, *UNMARKED) for each in EXPLORATIONS]

# What was not found by these may be found by others.
ALL = hashlib.sha256(json.dumps(EXPLORATIONS).encode()).hexdigest()[:16]

# So many times the limit: what is found there has many events.
LONGER = {"ghost-votes elect=1,append=1": 9, "empty elect=2,append=2": 6, "elected elect=1,append=1,wipe=1": 6,
          "elected elect=1,append=1,truncate=1,catchup=1": 3}
# And so many for the shortest of what a walk found.
SHORTEST = 3
# A walk that ends with an abort does not tell its events; of other seeds one may end with a violation.
OTHER_SEEDS = (2, 3, 4)

# Mutants that do not fit: their bugs are where nothing of this is explored.
UNFIT = {
    "checksums_unverified": "wants a disk that returns other bytes than it was given; the checker's loses and tears writes",
    "conflict_unnoticed": "needs members that compare their logs, which the checker's do not",
    "end_of_scan_unchecked": "wants a disk that returns other bytes than it was given; the checker's loses and tears writes",
    "heartbeats_unheard": "causes needless elections, which the checker allows",
    "canvass_waits_for_the_dead": "only delays an election, after more alarms than a feasible budget has",
    "keys_of_32_bits": "wants positions beyond 2^32",
    "proposer_never_asks_again": "breaks nothing but what takes how long: when its deadline is over, everything is asked again",
    "refused_position_rides_along": "wants a frame with several writes of which a member refuses some: five members, six appends and an election",
    "store_goes_on_after_error": "is in the store on LevelDB, below the checker's disk, which fails for good",
    "recovering_members_never_crash": "is in the simulator's faults, and the checker has its own",
    **dict.fromkeys(("first_start_by_quorum", "witness_without_vote"),
                    "needs a round of questions that ends by its deadline, some eight alarms away"),
    **dict.fromkeys(("late_notice_replaces_tombstone", "witness_counted_twice", "witness_of_the_boot_before"),
                    "wants more kinds of faults and operations in one run than any of the explorations has"),
    **dict.fromkeys(("keys_by_each_file", "log_line_waits", "low_coordinator_stays", "readers_take_every_place",
                     "retention_ignores_holds", "roles_behind_forwarding", "status_hides_refusal",
                     "entries_by_own_clock", "entries_do_not_wait_for_clocks", "age_by_own_clock",
                     "election_forgets_the_time", "forwarded_write_is_failed", "removal_drops_retention",
                     "cancelled_command_succeeds", "move_is_not_checked", "hold_ignores_truncation_under_way",
                     "deposed_coordinator_confirms_settings", "search_by_time_skips_entries", "roles_checked_once",
                     "newcomer_is_never_ready", "batch_is_reversed",
                     "begun_change_is_called_refused"),
                    "is in what a member does for clients, which the checker leaves out"),
    **dict.fromkeys(("truncation_frees_nothing", "written_behind_a_hole"), "needs a disk that is full"),
}


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tools/mutants/mutants_explored.py", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", help="of properties/mutants/NAME.mutant (none: all)")
    parser.add_argument("--time", default="20s", metavar="T", type=length_of_time, help="for each exploration (default 20s)")
    parser.add_argument("--resume", action="store_true",
                        help="leave out what was explored in these very sources before (build/mutants/explored.json)")
    parser.add_argument("--write", action="store_true", help="write the table to build/mutants/explored.md")
    return parser.parse_args()


def seconds_of(limit):
    number, unit = re.fullmatch(r"(\d+)(ms|s|m|h)", limit).groups()
    return int(number) * {"ms": 0.001, "s": 1, "m": 60, "h": 3600}[unit]


def length_of_time(text):
    if not re.fullmatch(r"\d+(ms|s|m|h)", text):
        raise argparse.ArgumentTypeError(f"'{text}' is not a duration; use a number with ms, s, m or h, as 20s")
    return text


def explore(program, configuration, budget, flags, limit):
    """What came of it: 'found', or None."""
    limit = f"{round(1000 * seconds_of(limit) * LONGER.get(f'{configuration} {budget}', 1))}ms"
    path = WORK / "certificate.json"
    path.unlink(missing_ok=True)
    result = {"found": [configuration, budget, *flags], "states": None}
    try:
        told = subprocess.run([str(program), "explore", configuration, "--budget", budget, *flags, "--time", limit,
                               "--memory", "4000", "--json", str(path)], capture_output=True, text=True,
                              errors="replace", timeout=seconds_of(limit) + SLACK)
    except subprocess.TimeoutExpired:
        # A walk that has no end is no violation: what goes on for ever is for --liveness to find.
        return None
    if told.returncode == 130:
        raise KeyboardInterrupt
    # Where members do something else, the script of a configuration may not be possible.
    if told.returncode in (0, 14) or told.returncode == 2 and "can not be reached" in told.stderr:
        return None
    if told.returncode in (11, 12, 13):
        certificate = json.loads(path.read_text(encoding="utf-8"))
        result["states"] = certificate.get("states")
        violation = certificate.get("violation")
        if not violation:
            return result | {"said": "storage: " + certificate["storage"]["problem"], "events": None}
        events = violation["events"][violation["script_events"]:]
        return result | {"said": violation["text"], "events": len(events), "happened": events}
    # The code of a member aborted, or the process died of it.
    if told.returncode != 10 and told.returncode > 0:
        raise Failed(f"explore {configuration} --budget {budget}: exit {told.returncode}\n{told.stderr.strip()}")
    lines = re.findall(r"^ +\d+  (.*)$", told.stdout, re.M)
    said = told.stderr.strip().splitlines()[-1] if told.stderr.strip() else f"exit {told.returncode}"
    return result | {"said": f"no_abort: {said}", "events": len(lines) or None, "happened": lines}


# How `holdfast-sim explore` tells what a budget is for; (what, at which member).
HAPPENED = [
    ("duplicate", r"deliver \S+ to (\d+), and keep it"),
    ("alarm", r"alarm at (\d+)"),
    ("crash", r"crash (\d+) "),
    ("wipe", r"wipe the disk of (\d+)"),
    ("error", r"the next change of (\d+)'s disk fails"),
    ("cut", r"cut the connection of (\d+)"),
    *((operation, rf"(?:{operation} at (\d+)|crash (\d+) .* in the step of {operation}$)")
      for operation in ("elect", "append", "truncate", "catchup", "read", "retry", "overreach", "trim", "change",
                        "disconnect")),
]
FAULTS = ("duplicate", "alarm", "crash", "wipe", "error", "cut")
# Of these it can not be said at whom.
ANYWHERE = ("duplicate", "cut", "overreach", "trim")


def budget_of(happened):
    """The budget and the --where in which just these events may happen."""
    count, members = {}, {}
    for event in happened:
        for what, pattern in HAPPENED:
            if match := re.match(pattern, event):
                count[what] = count.get(what, 0) + 1
                members.setdefault(what, set()).add(next(m for m in match.groups() if m))
    budget = ",".join(f"{what}={n}" for what, n in count.items()) or "append=0"
    where = ",".join(f"{what}={'+'.join(sorted(at))}" for what, at in members.items() if what not in ANYWHERE)
    return budget, where


def shorten(program, walked, limit):
    """The shortest of the kind that a walk found, or that walk."""
    if not walked.get("happened"):
        return walked | {"walked": True}
    budget, where = budget_of(walked["happened"])
    flags = ["--where", where, *UNMARKED] if where else [*UNMARKED]
    for links in ((), CONNECTIONS):
        found = explore(program, walked["found"][0], budget, [*flags, *links], f"{SHORTEST * seconds_of(limit):.0f}s")
        if found and found["events"]:
            return found | {"faults": sum(int(n) for n in re.findall(rf"(?:{'|'.join(FAULTS)})=(\d+)", budget))}
    return walked | {"walked": True}


def hunt(program, limit, last):
    """`last`: where it was found, if it was."""
    began = time.monotonic()
    for faults, configuration, budget, *flags in sorted(EXPLORATIONS, key=lambda each: list(each[1:]) != last):
        result = explore(program, configuration, budget, flags, limit)
        if result:
            first = {"faults": faults, "looked": [configuration, budget, *flags]}
            if "--walks" in flags:
                for seed in OTHER_SEEDS:
                    if result.get("happened") or not result["said"].startswith("no_abort: protocol/"):
                        break
                    result = explore(program, configuration, budget, [*flags, "--seed", str(seed)], limit) or result
                result = shorten(program, result, limit)
            result.pop("happened", None)
            return first | result | {"seconds": time.monotonic() - began}
    return {"found": None, "seconds": time.monotonic() - began}


def say(name, result):
    if result.get("problem"):
        print(f"{name}: {result['problem']}", flush=True)
    elif not result["found"]:
        print(f"{name}: not found in {result['seconds']:.0f} s", flush=True)
    else:
        print(f"{name}: {' '.join(result['found'])}: {result['events']} events, after {result['seconds']:.1f} s: "
              f"{result['said']}", flush=True)


def table(mutants, rows, arguments):
    found = [m for m in mutants if rows[m.name]["found"]]
    missing = [m for m in mutants if not rows[m.name]["found"] and m.name not in UNFIT]
    lines = []
    for mutant in found:
        row = rows[mutant.name]
        events = "-" if row["events"] is None else f"{'at most ' if row.get('walked') else ''}{row['events']}"
        where = " ".join(row["found"]).replace(" ".join(WALKS), "walks")
        lines.append(f"| [{mutant.name}](../../{mutant.path}) | {mutant.breaks} | "
                     f"`{where}` | {row['faults']} | {events} | {row['said'].partition(':')[0]} |")
    left = "\n".join(f"* [{m.name}](../../{m.path}): {m.breaks}" for m in missing)
    unfit = "\n".join(f"* [{m.name}](../../{m.path}) ({m.breaks}) {UNFIT[m.name]}."
                      for m in mutants if m.name in UNFIT)
    bounds = ' "At most": that search did not come to an end.' if any(rows[m.name].get("walked") for m in found) else ""
    return f"""# Mutants in small configurations

Which of the bugs of [mutants.md](mutants.md) the model checker finds, and with how few events. `python3 tools/mutants/mutants_explored.py
--write` wrote this page on {datetime.date.today()}, from one run or several (`--resume`) of the same sources: each mutant was explored in
the explorations of that script, breadth first, for {arguments.time} each, or as many times that as the script says, until one ended with a
violation. The exploration that found it the last time came first; the others, of which those without faults are first, were then left out.
No shorter counterexample is in the exploration that is named. What a walk found was searched for again, breadth first, with just those
things allowed that happened in it: that is the exploration that is named then.{bounds} "-": not told in events, as the damage of a storage.

{len(found)} of {len(mutants)} are found; {len(missing)} of those that fit are not.

| mutant | breaks | explored | faults | events | said by |
|---|---|---|---:|---:|---|
""" + "\n".join(lines) + (f"""

Not found:

{left}
""" if missing else "\n") + f"""
Not tried, because they do not fit:

{unfit}
"""


def digest_of(sources, mutant, limit):
    return hashlib.sha256((sources + mutant.text + limit).encode()).hexdigest()


def is_known(row, digest):
    """Explored in these very sources: and found, or not found by all explorations there are."""
    if row.get("digest") != digest:
        return False
    return row["tried"] == ALL if not row["found"] else row["looked"] in [list(e[1:]) for e in EXPLORATIONS]


def main():
    arguments = parse_arguments()
    if arguments.write and arguments.names:
        raise Failed("--write needs the results of all mutants: omit their names")
    chosen = [m for m in choose(arguments.names) if not m.is_incompatibility]
    if not chosen:
        raise Failed("these mutants show only beside an earlier release; use ./dev mutants")
    known = {m.name for m in choose([])}
    if strangers := UNFIT.keys() - known:
        raise Failed(f"UNFIT names {', '.join(sorted(strangers))}, which is no mutant")
    bench = Bench()
    sources = bench.digest("--with-checker")
    # Kept over runs of this script: all of it takes hours, which may be of several days.
    path = WORK / "explored.json"
    rows = json.loads(path.read_text(encoding="utf-8")) if path.exists() else {}
    for mutant in chosen:
        digest = digest_of(sources, mutant, arguments.time)
        if arguments.resume and is_known(rows.get(mutant.name, {}), digest):
            continue
        if mutant.name in UNFIT and not arguments.names:
            rows[mutant.name] = {"found": None, "seconds": 0, "digest": digest, "tried": ALL}
            continue
        try:
            last = rows.get(mutant.name, {})
            result = hunt(bench.plant_for_checker(mutant), arguments.time, last.get("looked") or last.get("found"))
        except Failed as problem:
            result = {"problem": str(problem), "found": None}
        say(mutant.name, result)
        rows[mutant.name] = result | {"digest": digest} | ({} if result["found"] else {"tried": ALL})
        path.write_text(json.dumps(rows, indent=1), encoding="utf-8")
    found = [m for m in chosen if rows[m.name]["found"]]
    print(f"{len(found)} of {len(chosen)} found")
    problems = any(rows[m.name].get("problem") for m in chosen)
    if arguments.write and not problems:
        (WORK / "explored.md").write_text(table(chosen, rows, arguments), encoding="utf-8")
        print("written: build/mutants/explored.md")
    return 1 if problems else 0


if __name__ == "__main__":
    run("mutants_explored", main)
