#!/usr/bin/env python3
"""Runs the long proofs of a release, in slices.  Together they take more than half a day of one
processor, so use a checkout of their own.

A slice that has passed is not run again for the same core: stop with Ctrl-C or --budget, and call
this again.  What each slice printed is kept in build/proofs/CORE/.

exit codes: 0 all have passed; 1 a slice failed; 2 bad usage, or the checkout has changes; 14 some
are left; 130 interrupted
"""

import argparse
import json
import math
import pathlib
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
SIM = "build/release/bin/holdfast-sim"
UPGRADES = "build/release/bin/holdfast-upgrades"
RELEASES = ("0.1.0",)
FAILED, USAGE, UNFINISHED, INTERRUPTED = 1, 2, 14, 130

Command = tuple[str, ...]
# The slices of each proof, by their names.
Proofs = dict[str, dict[str, Command]]


def seeds(program: str, scenario: str, count: int, each: int) -> dict[str, Command]:
    run = (program, "run", scenario, "--out", "build/proofs/failures", "--seeds", str(each))
    return {f"{scenario}-{first}": (*run, "--seed", str(first)) for first in range(1, count, each)}


def all_proofs(scenarios: Sequence[str]) -> Proofs:
    """Those come first that are most likely to find something, which makes another core."""
    stories: dict[str, Command] = {}
    for scenario in scenarios:
        stories |= seeds(SIM, scenario, 1000, 1000)
    upgrades: dict[str, Command] = {}
    for release in RELEASES:
        upgrades[f"{release}-explored"] = (UPGRADES, "explore", release)
        upgrades |= seeds(UPGRADES, release, 100_000, 5000)
    fuzzers = sorted(folder.name for folder in (ROOT / "tools/fuzz/corpus").iterdir())
    resumed = ("--resume", "--write")
    return {
        "swarm": seeds(SIM, "swarm", 100_000, 5000),
        "wipes": seeds(SIM, "wipes", 1_000_000, 50_000),
        "stories": stories,
        "upgrades": upgrades,
        "chaos": {"all": ("./dev", "chaos", "--seconds", "1800", "--seed", "1")},
        "fuzzers": {name: ("./dev", "fuzz", "--runs", "10000000", name) for name in fuzzers},
        "mutants": {
            "simulated": ("./dev", "mutants", *resumed),
            "explored": ("python3", "tools/mutants/mutants_explored.py", *resumed),
        },
        "certificates": {
            "all": ("python3", "tools/mutants/certificates.py", "--slow", "--resume", SIM)
        },
    }


class Record:
    """What has passed for one core."""

    def __init__(self, folder: pathlib.Path, commit: str) -> None:
        self.folder, self.commit = folder, commit

    def has_passed(self, proof: str, name: str) -> bool:
        return (self.folder / proof / f"{name}.passed").exists()

    def run(self, proof: str, name: str, command: Command) -> bool:
        log = self.folder / proof / f"{name}.log"
        log.parent.mkdir(parents=True, exist_ok=True)
        began = time.monotonic()
        with log.open("w", encoding="utf-8") as out:
            print(f"commit {self.commit}: {shlex.join(command)}", file=out, flush=True)
            done = subprocess.run(
                command, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=out, stderr=out
            )
        if done.returncode != 0:
            print(f"{proof} {name}: FAILED with exit code {done.returncode}; see {log}", flush=True)
            return False
        log.rename(log.with_suffix(".passed"))
        print(f"{proof} {name}: passed in {time.monotonic() - began:.0f} s", flush=True)
        return True


def run_all(proofs: Proofs, record: Record, seconds: float) -> int:
    """A failure ends its proof, but not the others."""
    end = time.monotonic() + seconds
    failed = left = False
    for proof, slices in proofs.items():
        for name, command in slices.items():
            if record.has_passed(proof, name) or time.monotonic() >= end:
                continue
            if not record.run(proof, name, command):
                failed = True
                break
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
    if changed := output_of("git", "status", "--porcelain"):
        print(f"proofs: they are for a commit; commit or undo these:\n{changed}", file=sys.stderr)
        return USAGE
    core = re.findall(r"core (\w+)", output_of(SIM, "--version"))[0]
    print(f"core {core}", flush=True)
    record = Record(ROOT / "build/proofs" / core, output_of("git", "rev-parse", "HEAD").strip())
    return run_all({n: proofs[n] for n in arguments.names or proofs}, record, arguments.budget)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        print("proofs: interrupted; the next call goes on", file=sys.stderr)
        sys.exit(INTERRUPTED)
