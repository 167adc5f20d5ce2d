#!/usr/bin/env python3
"""Repeats the explorations whose certificates are in scenarios/explore/certificates/, or with --write
makes them again; their counts may then change, but not their endings.

certificates.py [--write] [--quick] [--slow] [--resume] PROGRAM: repeated, each must come out as it was written.  --quick
leaves out those with more than 20,000 states.  All of --slow take hours: with --resume, what came out is noted in
build/certificates/repeated.json, and what that says of these very sources is left out.
certificates.py --engines [--most N] [--only TEXT] [--resume] PROGRAM: those with at most N states (100,000) are gone through
by the reference as well, which must meet the same states.  build/certificates/engines.json then says so, and --resume leaves
out what it says of these very sources and of such a PROGRAM, with sanitizers or without.
certificates.py --storage [--most N] [--only TEXT] [--resume] PROGRAM: the writes that members make in explorations with at
most N states (2,000,000) are cut off by losses of power, on LevelDB.  build/certificates/storage.json then says so.
"""

import argparse
import datetime
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

from mutant_bench import ROOT, source_hash

FOLDER = ROOT / "scenarios" / "explore" / "certificates"
# What runs of this script note for the next ones; no part of the tree.
NOTES = ROOT / "build" / "certificates"

# What must be the same; not the time that it took, nor the core, which has many parts that these do not touch.
KEYS = ("ending", "states", "transitions", "depth", "terminals", "local_states", "reductions")

CONNECTIONS = ("--links", "connections")
LIVENESS = ("--liveness",)
# Takes less memory.
DEPTH = ("--order", "depth")
# Each write of a member ends at a moment of its own.
SLOW_DISKS = ("--disks", "slow")
FROM_BOOT = ("--from-boot",)
AT_1 = ("--where", "elect=1,append=1,crash=1")
# Member 1 is elected twice, and crashes between; a connection ends.
CUT = ("elect=2,append=2,crash=1,cut=1", *AT_1)

# Where it begins, what may happen, and flags.  In these, members keep marks, as in every cluster.
MARKED = [
    # A crash, a partition, a truncation during a catch-up, and a lost disk.
    ("running", "elect=1,crash=1", *CONNECTIONS, *LIVENESS),
    ("running", "elect=1,append=1,cut=1", *CONNECTIONS),
    ("running", "append=1,truncate=1,catchup=1", *CONNECTIONS),
    ("running", "append=1,wipe=1", *CONNECTIONS, *LIVENESS),
    ("migration", "elect=1,crash=1", *LIVENESS),
    ("running", "append=2"),
    ("running", "append=2,crash=1"),
    ("running", "append=2,duplicate=1"),
    ("running", "append=2,truncate=1"),
    ("running", "append=2,error=1"),
    ("running", "elect=1", *SLOW_DISKS, *CONNECTIONS),
    ("two-terms", "append=3"),
    ("pieces", "read=1,trim=1"),
    ("failover", "append=1,alarm=3", *LIVENESS),
]


def unmarked(explorations):
    """Turns the marks off, where the configuration has any."""
    return [each if each[0].startswith(("mesos_", "older-copy")) else (*each, "--marks", "off")
            for each in explorations]


EXPLORATIONS = MARKED + unmarked([
    ("migration", "elect=1,append=1,crash=1", "--where", "crash=1+2+3"),
    ("boot", "elect=1"),
    ("boot", "elect=1,append=1"),
    ("boot", "elect=1,crash=1"),
    ("boot", "elect=2", *CONNECTIONS),
    ("empty", "elect=1,append=2"),
    ("elected", "append=2,crash=1"),
    ("damaged", "elect=1,append=1,damage=2"),
    ("damaged", "elect=1,append=1,damage=2,crash=1"),
    ("damaged", "elect=1,append=1,truncate=1,damage=2"),
    ("running", "append=2,crash=2"),
    ("running", "append=2,crash=1,duplicate=1"),
    ("running", "append=3,crash=1"),
    ("running", "append=2,read=1"),
    ("running", "append=1,truncate=1,catchup=1"),
    ("running", "elect=1"),
    ("running", "elect=1,crash=1", *LIVENESS),
    ("running", "elect=1,duplicate=1"),
    ("running", "elect=1,read=1"),
    ("running", "elect=1,append=1"),
    ("running", "elect=1,append=1", *CONNECTIONS),
    ("running", "elect=1,append=1,crash=1", *CONNECTIONS, *LIVENESS),
    ("running", "elect=1,append=1,cut=1", *CONNECTIONS),
    ("running", "elect=1,append=1,duplicate=1", *CONNECTIONS),
    ("running", "elect=2", *CONNECTIONS),
    ("running", "append=2,truncate=1,catchup=1", *CONNECTIONS),
    ("empty", "elect=2,append=2", *CONNECTIONS, *DEPTH),
    ("elected", "elect=1,append=2,crash=1", *CONNECTIONS),
    ("two-terms", "append=3,crash=1"),
    ("blank", "alarm=0", *LIVENESS),
    ("running", "append=2,truncate=1,error=1", *CONNECTIONS),
    ("running", "elect=1,append=1,error=1", *CONNECTIONS),
    ("elected", "elect=1,append=2,error=1", *CONNECTIONS, *DEPTH),
    ("running", "append=1,wipe=1,error=1", *CONNECTIONS),
    ("running", "elect=1,append=1,retry=1", *CONNECTIONS),
    ("elected", "elect=1,append=1,retry=1,crash=1", *CONNECTIONS),
    ("running", "append=1,wipe=1,crash=1", *CONNECTIONS),
    ("boot-2", "elect=1,append=1,crash=1"),
    ("duel", "elect=2", *CONNECTIONS),
    ("duel", "elect=1,append=1", *CONNECTIONS),
    ("impatient", "append=2,alarm=8", *CONNECTIONS),
    ("truncated", "catchup=1,crash=1"),
    ("running", "append=2,crash=1", *SLOW_DISKS),
    ("mesos_g1", "elect=1,append=2,crash=1"),
    ("mesos_g1", "elect=1,append=1,crash=1", *AT_1),
    ("mesos_g1", *CUT, *FROM_BOOT, *CONNECTIONS),
    # It needs both faults there.
    ("mesos_g1", "elect=2,append=2,crash=1", *AT_1, *FROM_BOOT, *CONNECTIONS),
    ("mesos_g1", "elect=2,append=2,cut=1", "--where", "elect=1,append=1", *FROM_BOOT, *CONNECTIONS),
    ("mesos_g1", "elect=2,append=2", "--where", "elect=1,append=1", *FROM_BOOT, *CONNECTIONS),
    ("mesos_g2", "elect=1,append=1,wipe=1", *FROM_BOOT, *CONNECTIONS),
    ("mesos_g2b", "elect=1,append=1", *CONNECTIONS),
    ("mesos_g3", "append=3"),
    ("mesos_g3", "elect=2,append=3", *FROM_BOOT, *CONNECTIONS),
    ("elected", "elect=1,append=2", *CONNECTIONS),
    # The members change.
    ("grow", "elect=1,append=1,change=1,alarm=1,crash=1", *CONNECTIONS),
    ("swap", "elect=1,change=2", *CONNECTIONS),
    ("two-lists", "elect=2,append=1", *CONNECTIONS),
    ("wiped-in-change", "elect=1,alarm=2", *CONNECTIONS),
    ("replace", "change=1", *CONNECTIONS),
    ("older-copy", "elect=1,append=1", *CONNECTIONS),
    # The members elect by themselves.
    ("elector", "disconnect=2,alarm=1,crash=1", *LIVENESS),
    ("elector", "append=1,disconnect=2,alarm=1"),
])

# Two elections, one of them in the script: by who is elected and whose disk is lost.  Members 2 and 3 are alike, so the
# parts in which 3 is elected are left out: they mirror those in which 2 is.
WIPES = [("elected", "elect=1,append=2,wipe=1", "--where", f"elect={elected},wipe={lost}", *CONNECTIONS, *DEPTH)
         for elected in (1, 2) for lost in (1, 2, 3)]

# The same, by who is elected.
CATCH_UPS = [("elected", "elect=1,append=2,truncate=1,catchup=1", "--where", f"elect={elected}", *CONNECTIONS, *DEPTH)
             for elected in (1, 2)]

# Two faults, or a fault and a truncation with a catch-up.
PAIRS = [
    ("elected", "elect=1,append=2,crash=1,duplicate=1", *CONNECTIONS, *DEPTH),
    ("elected", "elect=1,append=2,duplicate=1,truncate=1,catchup=1", "--where", "elect=1", *CONNECTIONS, *DEPTH),
    ("elected", "elect=1,append=2,crash=1,wipe=1", "--where", "elect=1,wipe=1", *CONNECTIONS, *DEPTH),
    ("elected", "elect=1,append=2,wipe=1,duplicate=1", "--where", "elect=1,wipe=1", *CONNECTIONS, *DEPTH),
]

# With what each gap of Mesos was found with, and the repairs in.
CLOSED = [
    ("elected", "elect=1,append=1,crash=1", *AT_1, *DEPTH),
    ("boot", *CUT, *CONNECTIONS, *DEPTH),
    ("boot", "elect=1,append=1,wipe=1", *CONNECTIONS, *DEPTH),
    ("ghost-vote", "elect=1,append=1", *CONNECTIONS, *DEPTH),
    ("ghost-votes", "elect=1,append=1", *CONNECTIONS, *DEPTH),
    ("two-terms", "elect=2,append=3", *FROM_BOOT, *CONNECTIONS, *DEPTH),
]

# Minutes each; repeated with --slow.
SLOW = [("marked-copy", "elect=1,append=0", *CONNECTIONS)] + unmarked([
    ("running", "append=1,wipe=1,alarm=1"),
    ("running", "append=2,wipe=1,alarm=1", *CONNECTIONS, *LIVENESS),
    ("blank", "crash=1", *LIVENESS),
    # The founders differ only in their ids, so this leaves out the lost disks of members 2 and 3.
    ("blank", "wipe=1", "--where", "wipe=1", *LIVENESS, *DEPTH),
    ("blank", "crash=1,alarm=1", *CONNECTIONS, *LIVENESS),
    ("empty", "elect=1,append=1,wipe=1", *CONNECTIONS, *DEPTH),
    # Members 2 and 3 are alike while 1 coordinates: pairs with as many states.
    *(("elected", "elect=1,append=1,wipe=1", "--where", f"elect={elected},wipe={lost}", *CONNECTIONS, *DEPTH)
      for elected, lost in ((2, 1), (3, 1), (2, 2), (3, 3), (2, 3), (3, 2))),
    ("empty", "elect=2,append=2,duplicate=1", *CONNECTIONS, *DEPTH),
    ("empty", "elect=2,append=2,crash=1", *CONNECTIONS, *DEPTH),
    *WIPES,
    *CATCH_UPS,
    *PAIRS,
    *CLOSED,
    ("shrink", "elect=1,change=1,crash=1", *CONNECTIONS),
    # With the repair out.
    ("mesos_g1", "elect=2,append=1,crash=1", *AT_1, *FROM_BOOT),
])


# What both engines must say; the sums tell which states, and not only how many.
MET = ("ending", "states", "transitions", "depth", "terminals", "states_sum", "terminals_sum")
# For the address sanitizer: no stack of each allocation, and no more freed memory kept back than a cache holds.  With it the
# reference took 14 s instead of 26 for `running append=2,crash=1`.
QUICK_SANITIZER = "malloc_context_size=0:quarantine_size_mb=1:thread_local_quarantine_size_kb=64"
# A search that ends with a violation has met more or less of the last level, as its engine orders events.
SHORTEST = ("ending", "depth")


def explore(program, configuration, budget, *flags):
    with tempfile.TemporaryDirectory() as folder:
        path = pathlib.Path(folder) / "certificate.json"
        command = [program, "explore", configuration, "--budget", budget, *flags, "--json", str(path)]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        if done.returncode not in (0, 12):
            sys.exit(f"{' '.join(command)}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return json.loads(path.read_text())


def clean_commit():
    """The commit that the sources are, or None: changed, or not from git."""
    def git(*arguments):
        return subprocess.run(["git", "-C", ROOT, *arguments], capture_output=True, text=True, check=False)
    changed = git("status", "--porcelain", "--", ".", ":!scenarios/explore/certificates")
    return git("rev-parse", "HEAD").stdout.strip() if changed.returncode == 0 and not changed.stdout else None


class Ledger:
    """Which explorations came out as they should: by sources, kind of program, and name.

    In a clean checkout only what was shown in one counts."""

    def __init__(self, program, file):
        self.path = NOTES / file
        self.sources = source_hash(pathlib.Path(program).with_name("source_hash"), "--with-checker")
        libraries = subprocess.run(["ldd", program], capture_output=True, text=True, check=True).stdout
        self.kind = "sanitized" if "libasan" in libraries else "plain"
        self.commit = clean_commit()

    def read(self):
        """What is written of these sources; what is of others is forgotten."""
        written = json.loads(self.path.read_text()) if self.path.exists() else {}
        if written.get("sources") != self.sources:
            written = {"sources": self.sources, "plain": {}, "sanitized": {}}
        return written

    def has(self, name):
        noted = self.read()[self.kind].get(name)
        return noted is not None and (self.commit is None or noted.get("commit") is not None)

    def note(self, name, certificate, seconds):
        # Several of these may be at work.
        written = self.read()
        written["core"] = certificate["core"]
        written[self.kind][name] = {"states": certificate["states"], "states_sum": certificate["states_sum"],
                                    "ending": certificate["ending"], "seconds": round(seconds, 1),
                                    "day": str(datetime.date.today()), "commit": self.commit}
        NOTES.mkdir(parents=True, exist_ok=True)
        part = self.path.with_suffix(f".{os.getpid()}")
        part.write_text(json.dumps(written, indent=1, sort_keys=True) + "\n")
        part.rename(self.path)


def compare_engines(program, most, only, resume):
    """Of each exploration whose file's name has `only`, by both."""
    ledger = Ledger(program, "engines.json")
    os.environ["ASAN_OPTIONS"] = f"{os.environ.get('ASAN_OPTIONS', '')}:{QUICK_SANITIZER}"
    compared = before = wrong = 0
    for configuration, budget, *flags in EXPLORATIONS:
        path = path_of(configuration, budget, *flags)
        if only not in path.name or json.loads(path.read_text())["states"] > most:
            continue
        if resume and ledger.has(path.stem):
            before += 1
            continue
        began = time.monotonic()
        # What is not stuck is for one engine to say.
        flags = [flag for flag in flags if flag not in LIVENESS]
        memo = explore(program, configuration, budget, *flags)
        replay = explore(program, configuration, budget, *flags, "--engine", "replay")
        compared += 1
        differing = [key for key in (MET if memo["ending"] == "exhausted" else SHORTEST) if memo[key] != replay[key]]
        for key in differing:
            print(f"{configuration} {budget}: {key} is {memo[key]} by one engine, {replay[key]} by the other")
        wrong += len(differing)
        print(f"{configuration} {budget}: {memo['ending']}, {memo['states']:,} states by both engines, "
              f"{time.monotonic() - began:.1f} s", flush=True)
        if not differing:
            ledger.note(path.stem, memo, time.monotonic() - began)
    if compared + before == 0:
        sys.exit("nothing was compared")
    if wrong:
        sys.exit("the engines disagree")
    print(f"both engines agree on all {compared + before}" + (f", of {before} it was known" if before else ""))


def write(program, explorations, most):
    FOLDER.mkdir(parents=True, exist_ok=True)
    for configuration, budget, *flags in explorations:
        path = path_of(configuration, budget, *flags)
        before = json.loads(path.read_text()) if path.exists() else None
        if most and before and before["states"] > most:
            continue
        found = explore(program, configuration, budget, *flags)
        if before and found["ending"] != before["ending"]:
            sys.exit(f"{path.name}: the ending is {found['ending']}, not {before['ending']}; see it "
                     f"with: {found['command']}\nIf that is intended, delete the file first.")
        path.write_text(json.dumps(found, indent=2) + "\n")
        was = f", was {before['states']:,}" if before and before["states"] != found["states"] else ""
        print(f"{path.name}: {found['ending']}, {found['states']:,} states{was}", flush=True)


def repeat(program, explorations, most, resume):
    ledger = Ledger(program, "repeated.json") if resume else None
    repeated = before = wrong = 0
    for configuration, budget, *flags in explorations:
        path = path_of(configuration, budget, *flags)
        if not path.exists():
            sys.exit(f"{path} is not there: make it with certificates.py --write")
        written = json.loads(path.read_text())
        if most and written["states"] > most:
            continue
        if ledger and ledger.has(path.stem):
            before += 1
            continue
        began = time.monotonic()
        found = explore(program, configuration, budget, *flags)
        repeated += 1
        differing = [key for key in KEYS if found[key] != written[key]]
        for key in differing:
            print(f"{path.name}: {key} is {found[key]}, not {written[key]}")
        wrong += len(differing)
        if ledger and not differing:
            ledger.note(path.stem, found, time.monotonic() - began)
    if repeated + before == 0:
        sys.exit("nothing was repeated")
    if wrong:
        sys.exit("certificates do not hold; if the protocol was changed, create them again: certificates.py --write")
    print(f"all {repeated + before} hold" + (f", of {before} it was known" if before else ""))


def check_storage(program, most, only, resume):
    NOTES.mkdir(parents=True, exist_ok=True)
    path = NOTES / "storage.json"
    written = json.loads(path.read_text()) if path.exists() else {}
    checked = before = 0
    for configuration, budget, *flags in EXPLORATIONS:
        certificate = path_of(configuration, budget, *flags)
        name = certificate.stem
        said = json.loads(certificate.read_text())
        # Those with Mesos' rules end before all is met.
        if only not in name or said["states"] > most or said["ending"] != "exhausted":
            continue
        if resume and said["core"] == written.get("core") and name in written["explorations"]:
            before += 1
            continue
        flags = [flag for flag in flags if flag not in LIVENESS]
        began = time.monotonic()
        found = explore(program, configuration, budget, *flags, "--storage")
        checked += 1
        seconds = round(time.monotonic() - began, 1)
        if written.get("core") != found["core"]:
            written = {"core": found["core"], "explorations": {}}
        written["explorations"][name] = found["storage"] | {"command": found["command"], "seconds": seconds}
        path.write_text(json.dumps(written, indent=1, sort_keys=True) + "\n")
        print(f"{name}: {found['storage']['changes']:,} changes, {found['storage']['losses']:,} losses of power, {seconds} s", flush=True)
    if checked + before == 0:
        sys.exit("nothing was checked")
    print(f"all changes of {checked + before} explorations are there whole or not at all")


def path_of(configuration, budget, *flags):
    words = [configuration, *budget.replace("=", "").split(",")]
    named = [flag.removeprefix("--") for flag in flags if flag not in ("--links", "--order", "--where", "--disks", "off")]
    words += [word.replace("=", "@").replace(",", "+").replace("marks", "unmarked") for word in named]
    return FOLDER / ("+".join(words) + ".json")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", nargs="?")
    parser.add_argument("--write", action="store_true")
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--slow", action="store_true", help="those that take minutes as well")
    parser.add_argument("--only", metavar="TEXT", default="", help="those whose file's name has it")
    parser.add_argument("--engines", action="store_true")
    parser.add_argument("--storage", action="store_true")
    parser.add_argument("--resume", action="store_true", help="leave out what was shown of these sources")
    parser.add_argument("--most", type=int, metavar="N")
    arguments = parser.parse_args()
    if not arguments.program:
        parser.error("name the program, as build/release/bin/holdfast-sim")
    if arguments.storage:
        check_storage(arguments.program, arguments.most or 2_000_000, arguments.only, arguments.resume)
        return
    if arguments.engines:
        compare_engines(arguments.program, arguments.most or 100_000, arguments.only, arguments.resume)
        return
    explorations = [exploration for exploration in EXPLORATIONS + (SLOW if arguments.slow else [])
                    if arguments.only in path_of(*exploration).name]
    if not explorations:
        parser.error(f"no certificate has '{arguments.only}' in its name; some need --slow")
    most = 20_000 if arguments.quick else None
    if arguments.write:
        write(arguments.program, explorations, most)
    else:
        repeat(arguments.program, explorations, most, arguments.resume)


if __name__ == "__main__":
    main()
