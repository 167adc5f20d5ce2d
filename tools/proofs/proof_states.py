"""Decides whether a slice is current, carried or stale, and runs slices and short checks."""

import pathlib
import re
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass

from proof_jobs import Job, Outcome, run_jobs
from proof_keys import Checkout, Code, digest
from proof_record import NONE, Record, Row

CURRENT, CARRIED, STALE, NEVER_RUN = STATES = ("current", "carried", "stale", "never run")
# Of seeds, explorations, mutants, chaos and fuzzers.
_RESULT = re.compile(r"passed, .* failed|\d states|at seed|\"verdict\"|number_of_executed_units")

Command = tuple[str, ...]


@dataclass(frozen=True)
class Slice:
    proof: str
    name: str
    command: Command
    code: Code
    data: str = ""  # what else decides the result: a patch, a corpus
    # It prints a fingerprint.  Empty: the same basis suffices to carry.  None: never carried.
    check: Command | None = None
    judges: str = "$^"  # a pattern for the files of `code` whose change is never carried
    alone: bool = False
    builds_itself: bool = False

    def __str__(self) -> str:
        return f"{self.proof}/{self.name}"


@dataclass(frozen=True)
class Standing:
    state: str
    row: Row | None = None
    reason: str = ""  # why it is stale


def series_of(version: str) -> str:
    """A minor release and its patch releases are a series: 0.3.1 belongs to 0.3."""
    return version.rpartition(".")[0]


class Prover:
    def __init__(self, checkout: Checkout, record: Record, version: str) -> None:
        self.checkout, self.record, self.version = checkout, record, version
        self.work = checkout.root / "build/proofs"
        self.failed: set[pathlib.Path] = set()  # the logs of the jobs that failed

    def basis(self, piece: Slice) -> str:
        judges = self.checkout.digest_of_part(piece.code, piece.judges)
        return digest(series_of(self.version), piece.command, piece.data, judges)

    def key(self, piece: Slice) -> str:
        return digest(self.basis(piece), self.checkout.digest_of_code(piece.code))

    def _build(self, pieces: Iterable[Slice]) -> None:
        targets: dict[str, set[str]] = {}
        for piece in pieces:
            if not piece.builds_itself:
                targets.setdefault(piece.code.preset, set()).update(piece.code.targets)
        for preset, names in targets.items():
            self.checkout.build(preset, sorted(names))

    def _fail(self, name: str, job: Job, why: str) -> None:
        print(f"{name}: FAILED {why}; see {job.log}", flush=True)
        self.failed.add(job.log)

    def _check_file(self, piece: Slice) -> pathlib.Path:
        return self.work / "checks" / digest(piece.check, self.checkout.digest_of_code(piece.code))

    def _fingerprint(self, piece: Slice) -> str:
        path = self._check_file(piece)
        return path.read_text(encoding="utf-8") if piece.check and path.exists() else NONE

    def _run_checks(self, pieces: Iterable[Slice]) -> None:
        """Each short check runs once for the same code."""
        jobs = {Job(piece.check, log): piece for piece in pieces
                if piece.check and self._fingerprint(piece) == NONE
                and (log := self._check_file(piece).with_suffix(".log")) not in self.failed}

        def ended(job: Job, outcome: Outcome) -> None:
            name = f"short check for {jobs[job]}"
            found = re.findall(r"^fingerprint (\w+)$", outcome.printed, re.M)
            if outcome.code != 0:
                self._fail(name, job, f"with exit code {outcome.code}")
            elif not found:
                self._fail(name, job, "without a fingerprint")
            else:
                self._check_file(jobs[job]).write_text(found[-1], encoding="utf-8")
                print(f"{name}: fingerprint {found[-1]}", flush=True)

        self._build(jobs.values())
        run_jobs(jobs, self.checkout.root, ended)

    def _standing(self, piece: Slice, check: Callable[[Slice], str]) -> Standing:
        if not (rows := self.record.of(piece.proof, piece.name)):
            return Standing(NEVER_RUN)
        key, basis = self.key(piece), self.basis(piece)
        if same := [row for row in rows if row.key == key]:
            return Standing(CURRENT, same[0])
        if rows[0].basis == NONE:
            return Standing(STALE, rows[0], "its record has no key of its own")
        if series_of(rows[0].version) != series_of(self.version):
            return Standing(STALE, rows[0], "a minor release carries nothing")
        if piece.check is None:
            return Standing(STALE, rows[0], "its key changed, and it has no short check")
        if not (alike := [row for row in rows if row.basis == basis]):
            return Standing(STALE, rows[0], "its command, its data or a judge changed")
        if not piece.check:
            return Standing(CARRIED, alike[0])
        if (fingerprint := check(piece)) == NONE:
            return Standing(STALE, alike[0], "its short check failed")
        if same := [row for row in alike if row.check == fingerprint]:
            return Standing(CARRIED, same[0])
        return Standing(STALE, alike[0], "its short check differs")

    def standings(self, pieces: Sequence[Slice]) -> dict[Slice, Standing]:
        """Runs only the short checks on which a state depends."""
        needed: list[Slice] = []

        def note(piece: Slice) -> str:
            needed.append(piece)
            return NONE

        for piece in pieces:
            self._standing(piece, note)
        self._run_checks(needed)
        return {piece: self._standing(piece, self._fingerprint) for piece in pieces}

    def run(self, pieces: Sequence[Slice], commit: Callable[[], str], end: float) -> None:
        """`commit` names the commit of the checkout, and raises if the checkout has changed."""
        commit()
        keys = {piece: (self.key(piece), self.basis(piece)) for piece in pieces}
        self._build(pieces)
        self._run_checks(pieces)
        jobs = {Job(p.command, self.work / p.proof / f"{p.name}-{keys[p][0]}.log", p.alone): p
                for p in pieces}

        def ended(job: Job, outcome: Outcome) -> None:
            piece = jobs[job]
            if outcome.code != 0:
                self._fail(str(piece), job, f"with exit code {outcome.code}")
                return
            results = [line for line in outcome.printed.splitlines() if _RESULT.search(line)]
            self.record.add(Row(
                piece.proof, piece.name, self.version, commit(), *keys[piece],
                self._fingerprint(piece), f"{outcome.processor_seconds:.1f}",
                f"{outcome.seconds:.1f}", " ".join(results[-1].split()) if results else NONE))
            print(f"{piece}: passed in {outcome.seconds:.0f} s", flush=True)

        run_jobs(jobs, self.checkout.root, ended, end)
