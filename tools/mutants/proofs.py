#!/usr/bin/env python3
"""Runs the long proofs of a release, in slices.  Together they take more than half a day of one
processor, so use a checkout of their own.

A slice that has passed is noted in tools/mutants/proofs.tsv, and is not run again for the same
core: stop with Ctrl-C or --budget, and call this again.  To go on on another machine, commit that
file and the certificates, which are written again.  All that a slice printed is in
build/proofs/CORE/.  The core's hash leaves out real/, the checker and the mutants' patches: after a
change of those, delete the lines of the proofs that run them.

Fuzzers and certificates use one processor each; run them beside the others, in calls of their own.
The largest certificates need 16 GB of memory.

exit codes: 0 all have passed; 1 a slice failed; 2 bad usage, or the checkout has changes; 14 some
are left; 130 interrupted
"""

import argparse
import fcntl
import json
import math
import pathlib
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Sequence

import certificates
from mutant_bench import ROOT, choose

RECORD = ROOT / "tools/mutants/proofs.tsv"
COLUMNS = ("core", "proof", "slice", "commit", "seconds", "result")
# Of seeds, explorations, mutants, chaos and fuzzers.
RESULT = re.compile(r"passed, .* failed|\d states|at seed|\"verdict\"|number_of_executed_units")
SIM = "build/release/bin/holdfast-sim"
UPGRADES = "build/release/bin/holdfast-upgrades"
RELEASES = ("0.1.0", "0.2.0")
FAILED, USAGE, UNFINISHED, INTERRUPTED = 1, 2, 14, 130

Command = tuple[str, ...]
# The slices of each proof, by their names.
Proofs = dict[str, dict[str, Command]]


def seeds(program: str, scenario: str, count: int, each: int) -> dict[str, Command]:
    run = (program, "run", scenario, "--out", "build/proofs/failures", "--seeds", str(each))
    return {f"{scenario}-{first}": (*run, "--seed", str(first)) for first in range(1, count, each)}


def fuzzer_slices(count: int, each: int) -> dict[str, Command]:
    """A slice goes on with the inputs that those before it left in build/fuzz/new/."""
    return {
        f"{corpus.name}-{first}": ("./dev", "fuzz", "--runs", str(each), corpus.name)
        for corpus in sorted((ROOT / "tools/fuzz/corpus").iterdir())
        for first in range(1, count, each)
    }


def certificate_slices() -> dict[str, Command]:
    write = ("python3", "tools/mutants/certificates.py", "--write", SIM)
    slow = [certificates.path_of(*exploration) for exploration in certificates.SLOW]
    return {"small": write} | {path.stem: (*write, "--slow", "--only", path.name) for path in slow}


def all_proofs(scenarios: Sequence[str]) -> Proofs:
    """Those come first that are most likely to find something, which makes another core."""
    stories: dict[str, Command] = {}
    for scenario in scenarios:
        stories |= seeds(SIM, scenario, 1000, 1000)
    upgrades: dict[str, Command] = {}
    for release in RELEASES:
        upgrades[f"{release}-explored"] = (UPGRADES, "explore", release)
        upgrades |= seeds(UPGRADES, release, 100_000, 5000)
    return {
        "swarm": seeds(SIM, "swarm", 100_000, 5000),
        "wipes": seeds(SIM, "wipes", 1_000_000, 50_000),
        "stories": stories,
        "upgrades": upgrades,
        "mutants": {mutant.name: ("./dev", "mutants", mutant.name) for mutant in choose([])},
        "chaos": {"all": ("./dev", "chaos", "--seconds", "1800", "--seed", "1")},
        "fuzzers": fuzzer_slices(10_000_000, 2_000_000),
        "certificates": certificate_slices(),
    }


class Record:
    """What has passed for one core: a line for each slice.  Several calls may add to it at once."""

    def __init__(self, path: pathlib.Path, core: str) -> None:
        self.path, self.core = path, core

    def _rows(self) -> list[list[str]]:
        lines = self.path.read_text(encoding="utf-8").splitlines() if self.path.exists() else []
        return [row for line in lines if (row := line.split("\t"))[0] == self.core]

    def has_passed(self, proof: str, name: str) -> bool:
        return any(row[1:3] == [proof, name] for row in self._rows())

    def add(self, proof: str, name: str, commit: str, seconds: float, result: str) -> None:
        """The first slice of a core replaces what was noted of another."""
        with self.path.open("a", encoding="utf-8") as out:
            fcntl.flock(out, fcntl.LOCK_EX)
            if not self._rows():
                out.truncate(0)
                print(*COLUMNS, sep="\t", file=out)
            print(self.core, proof, name, commit, round(seconds), result, sep="\t", file=out)


def result_in(printed: str) -> str:
    """The line that says what a slice found, in one column."""
    lines = [line for line in printed.splitlines() if RESULT.search(line)]
    return " ".join(lines[-1].split()) if lines else ""


def run_slice(command: Command, log: pathlib.Path) -> int:
    log.parent.mkdir(parents=True, exist_ok=True)
    with log.open("w", encoding="utf-8") as out:
        print(shlex.join(command), file=out, flush=True)
        return subprocess.call(command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=out, stderr=out)


def run_all(proofs: Proofs, record: Record, commit: str, logs: pathlib.Path, seconds: float) -> int:
    end = time.monotonic() + seconds
    failed = left = False
    for proof, slices in proofs.items():
        for name, command in slices.items():
            if record.has_passed(proof, name) or (began := time.monotonic()) >= end:
                continue
            log = logs / record.core / proof / f"{name}.log"
            if code := run_slice(command, log):
                print(f"{proof} {name}: FAILED with exit code {code}; see {log}", flush=True)
                failed = True
                continue
            took = time.monotonic() - began
            record.add(proof, name, commit, took, result_in(log.read_text(errors="replace")))
            print(f"{proof} {name}: passed in {took:.0f} s", flush=True)
    for proof, slices in proofs.items():
        passed = sum(record.has_passed(proof, name) for name in slices)
        left |= passed < len(slices)
        print(f"{proof:13} {passed} of {len(slices)} slices passed")
    return FAILED if failed else UNFINISHED if left else 0


def output_of(*command: str) -> str:
    return subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout


def stories() -> list[str]:
    """The scenarios that have no proof of their own, and no planted bug."""
    listed = json.loads(output_of(SIM, "list", "--json"))["scenarios"]
    return [s["name"] for s in listed if not s["planted"] and s["name"] not in ("swarm", "wipes")]


def seconds_of(text: str) -> float:
    if not (found := re.fullmatch(r"(\d+)([smh])", text)):
        raise argparse.ArgumentTypeError(f"'{text}' is not a time; write it like 90m or 2h")
    return int(found[1]) * {"s": 1, "m": 60, "h": 3600}[found[2]]


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="./dev proofs",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    known = ", ".join(all_proofs([]))
    parser.add_argument("names", nargs="*", metavar="NAME", help=f"{known} (default: all)")
    parser.add_argument(
        "--budget",
        type=seconds_of,
        default=math.inf,
        metavar="T",
        help="begin no slice after this time; 0s shows what has passed",
    )
    arguments = parser.parse_args()
    proofs = all_proofs(stories())
    if unknown := [name for name in arguments.names if name not in proofs]:
        parser.error(f"there is no proof '{unknown[0]}'; use one of {known}")
    own = (f":!{path.relative_to(ROOT)}" for path in (RECORD, certificates.FOLDER))
    if changed := output_of("git", "status", "--porcelain", "--", *own):
        print(f"proofs: they are for a commit; commit or undo these:\n{changed}", file=sys.stderr)
        return USAGE
    core = re.findall(r"core (\w+)", output_of(SIM, "--version"))[0]
    print(f"core {core}", flush=True)
    chosen = {name: proofs[name] for name in arguments.names or proofs}
    commit = output_of("git", "rev-parse", "--short", "HEAD").strip()
    return run_all(chosen, Record(RECORD, core), commit, ROOT / "build/proofs", arguments.budget)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        print("proofs: interrupted; the next call goes on", file=sys.stderr)
        sys.exit(INTERRUPTED)
