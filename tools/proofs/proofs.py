#!/usr/bin/env python3
"""Runs the proofs of a release, in slices, two at a time (docs/internals/releasing.md).

All of them take several hours on two cores, so use a checkout of their own.  Stop with Ctrl-C
or --budget, and call this again.  Each slice that passes adds a line to the record; commit that
file and the certificates, which are written again.  The output of the slices is in build/proofs/.

A slice is in one of these states; the last two are run:
  current    it passed with the same code, command, data and compiler
  carried    the code has changed, but not its judges, nor the result of its short check
  stale      it passed, but is neither current nor carried
  never run

large-certificates gate no release, and run only if you name them.  They need 16 GB of memory.

exit codes: 0 all are current or carried; 1 a slice or a short check failed; 2 bad usage, or the
checkout has changes; 14 slices are left, or a job of ./dev night is due; 130 interrupted
"""

import argparse
import collections
import fcntl
import math
import pathlib
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Sequence

from build_graph import Unusable
from proof_catalog import LARGE, PROOFS, ROOT, Catalog, version_of
from proof_keys import Checkout
from proof_record import Record
from proof_states import CARRIED, CURRENT, STATES, Prover, Slice, Standing

FAILED, USAGE, UNFINISHED, INTERRUPTED = 1, 2, 14, 130
RECORD = "tools/proofs/proofs.tsv"
CERTIFICATES = "scenarios/explore/certificates"


def commit_guard(root: pathlib.Path, record: pathlib.Path) -> Callable[[], str]:
    """The result names the commit that is checked out now, and raises if files differ from it."""
    def git(*arguments: str) -> str:
        done = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True)
        if done.returncode != 0:
            raise Unusable(f"a record names a commit, so use a git clone: {done.stderr.strip()}")
        return done.stdout

    written = [RECORD, CERTIFICATES]
    written += [str(record.relative_to(root))] if record.is_relative_to(root) else []
    others = ("--", ".", *(f":!{path}" for path in written))
    commit = git("rev-parse", "--short", "HEAD").strip()

    def unchanged() -> str:
        changed = git("diff", "--name-only", commit, *others)
        if changed := changed + git("ls-files", "--others", "--exclude-standard", *others):
            raise Unusable(f"a record is for a commit, and these files differ from {commit}; "
                           f"commit or undo them:\n{changed.rstrip()}")
        return commit

    return unchanged


def choose(catalog: Catalog, names: Sequence[str]) -> list[Slice]:
    chosen: dict[Slice, None] = {}
    for name in names:
        proof, _, part = name.partition("/")
        pieces = list(PROOFS[proof](catalog, proof))
        if part and part not in (piece.name for piece in pieces):
            raise Unusable(f"{proof} has no slice '{part}'; "
                           f"./dev proofs {proof} --budget 0s --verbose lists its slices")
        chosen |= {piece: None for piece in pieces if part in ("", piece.name)}
    return list(chosen)


def is_left(piece: Slice, standing: Standing) -> bool:
    """Large certificates take turns, so a carried one runs too."""
    return standing.state not in ((CURRENT,) if piece.proof == LARGE else (CURRENT, CARRIED))


def report(standings: dict[Slice, Standing], verbose: bool) -> None:
    for proof in dict.fromkeys(piece.proof for piece in standings):
        own = {piece: standing for piece, standing in standings.items() if piece.proof == proof}
        counts = collections.Counter(standing.state for standing in own.values())
        text = ", ".join(f"{counts[state]} {state}" for state in STATES if counts[state])
        if reasons := sorted({standing.reason for standing in own.values()} - {""}):
            text += f" ({'; '.join(reasons)})"
        print(f"{proof:19} {text}{'; they gate no release' if proof == LARGE else ''}")
        for piece, standing in own.items() if verbose else ():
            passed = f", passed at {standing.row.commit}" if standing.row else ""
            print(f"  {piece.name}: {standing.state}{passed}"
                  + (f"; {standing.reason}" if standing.reason else ""))


def night_is_due(root: pathlib.Path) -> bool:
    command = ["python3", "tools/night/night.py", "--list-due"]
    done = subprocess.run(command, cwd=root, capture_output=True, text=True)
    if done.returncode == 0:
        return False
    if done.returncode != 1 or not done.stdout:
        raise Unusable(f"{' '.join(command)} failed, so the jobs that are due are unknown:\n"
                       + done.stderr.rstrip())
    print(f"These jobs of ./dev night are due; run them before a release:\n{done.stdout.rstrip()}")
    return True


def seconds_of(text: str) -> float:
    if not (found := re.fullmatch(r"(\d+)([smh])", text)):
        raise argparse.ArgumentTypeError(f"'{text}' is not a time; write it like 90m or 2h")
    return int(found[1]) * {"s": 1, "m": 60, "h": 3600}[found[2]]


def divisor_of(text: str) -> int:
    if not re.fullmatch(r"[1-9][0-9]*", text):
        raise argparse.ArgumentTypeError(f"'{text}' is not a number above 0")
    return int(text)


def parse(words: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev proofs", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    known = ", ".join(PROOFS)
    parser.add_argument("names", nargs="*", metavar="NAME",
                        help=f"{known}; or one slice, as NAME/SLICE (default: all)")
    parser.add_argument("--budget", type=seconds_of, default=math.inf, metavar="T",
                        help="begin no slice after this time; 0s only shows the states, and runs "
                             "the short checks that they depend on")
    parser.add_argument("--verbose", action="store_true",
                        help="show each slice, with the commit at which it passed")
    parser.add_argument("--preset", default="release", metavar="P",
                        choices=("release", "fast", "dev", "clang"),
                        help="build the programs in this preset (default: release); mutants always "
                             "use release, and fuzzers use fuzz")
    parser.add_argument("--record", default=RECORD, metavar="FILE",
                        help=f"from the root of the checkout (default: {RECORD})")
    parser.add_argument("--divide", type=divisor_of, default=1, metavar="N",
                        help="for a trial: divide seeds, times and short checks by N; "
                             "needs --record")
    arguments = parser.parse_intermixed_args(words)
    if unknown := [name for name in arguments.names if name.partition("/")[0] not in PROOFS]:
        parser.error(f"there is no proof '{unknown[0]}'; use one of {known}")
    if arguments.divide > 1 and arguments.record == RECORD:
        parser.error("a trial is no proof of a release; add --record build/trial.tsv")
    return arguments


def prove(root: pathlib.Path, arguments: argparse.Namespace) -> int:
    end = time.monotonic() + arguments.budget
    checkout, record = Checkout(root), Record((root / arguments.record).resolve())
    prover = Prover(checkout, record, version_of(root))
    prover.work.mkdir(parents=True, exist_ok=True)
    with (prover.work / "lock").open("w") as lock:
        if arguments.budget > 0:
            commit = commit_guard(root, record.path)
            commit()
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                raise Unusable("another call runs proofs in this checkout; wait for its end, or "
                               "see its progress with --budget 0s") from None
        catalog = Catalog(checkout, record, arguments.preset, arguments.divide)
        pieces = choose(catalog, arguments.names or list(PROOFS))
        wanted = [piece for piece in pieces if arguments.names or piece.proof != LARGE]
        standings = prover.standings(pieces)
        if arguments.budget > 0:
            prover.run([piece for piece in wanted if is_left(piece, standings[piece])], commit, end)
            standings = prover.standings(pieces)
    report(standings, arguments.verbose)
    left = night_is_due(root) or any(is_left(piece, standings[piece]) for piece in wanted)
    return FAILED if prover.failed else UNFINISHED if left else 0


def main() -> int:
    # The jobs end with this process.
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    try:
        return prove(ROOT, parse(sys.argv[1:]))
    except Unusable as problem:
        print(f"proofs: {problem}", file=sys.stderr)
        return USAGE
    except KeyboardInterrupt:
        print("proofs: interrupted; the next call goes on", file=sys.stderr)
        return INTERRUPTED


if __name__ == "__main__":
    sys.exit(main())
