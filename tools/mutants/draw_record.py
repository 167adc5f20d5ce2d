"""What is known about one draw, in files that are written as soon as it is known."""

import dataclasses
import hashlib
import json
import pathlib
import re
import shutil
from dataclasses import dataclass
from typing import Any

# What a reader may find that a survivor can do.
HARMS = {"data": "loses data", "answer": "gives a wrong answer", "stop": "stops a cluster",
         "none": "harmless"}


@dataclass(frozen=True)
class Mutant:
    number: int
    path: str
    line: int
    kind: str
    patch: str

    @property
    def key(self) -> str:
        """The same for the same change of the same lines, wherever they have moved in the file."""
        return hashlib.sha256(re.sub(r"(?m)^@@.*", "", self.patch).encode()).hexdigest()[:16]


@dataclass(frozen=True)
class Draw:
    source: str  # the commit, for people
    program: str
    mutants: list[Mutant]
    tests: list[str] = dataclasses.field(default_factory=list)  # programs


@dataclass(frozen=True)
class Baseline:
    """The run of the seeds 1 to `seeds` with all mutants off.  Seed 0 stands for an unknown one."""

    seeds: int
    worker_seconds: float  # real time, times the number of workers
    reached: list[int]  # the mutants whose place was run
    differs: dict[str, list[int]]  # for a mutant's number, the seeds that it would change
    tests: dict[str, list[str]] = dataclasses.field(default_factory=dict)  # the same for tests

    def seeds_of(self, number: int) -> list[int]:
        return self.differs.get(str(number), [])


@dataclass(frozen=True)
class Result:
    seeds: int  # as in Baseline
    found: bool
    how: str
    seed: int | None = None  # the first that fails, if that is known


class Record:
    """Each result has its own file, so that a reader can give verdicts while the hunt goes on."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder

    def _read(self, name: str) -> Any:
        path = self.folder / name
        return json.loads(path.read_text(encoding="utf-8")) if path.exists() else None

    def _write(self, name: str, content: object) -> None:
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.with_suffix(".new").write_text(json.dumps(content), encoding="utf-8")
        path.with_suffix(".new").replace(path)

    def clear(self) -> None:
        """Forgets everything but the verdicts."""
        shutil.rmtree(self.folder / "results", ignore_errors=True)

    def draw(self) -> Draw | None:
        if not (saved := self._read("results/draw.json")):
            return None
        return Draw(saved["source"], saved["program"], [Mutant(**m) for m in saved["mutants"]],
                    saved.get("tests", []))

    def put_draw(self, draw: Draw) -> None:
        self._write("results/draw.json", dataclasses.asdict(draw))

    def baseline(self) -> Baseline | None:
        return Baseline(**saved) if (saved := self._read("results/baseline.json")) else None

    def put_baseline(self, baseline: Baseline) -> None:
        self._write("results/baseline.json", dataclasses.asdict(baseline))

    def results(self) -> dict[int, Result]:
        """Those that hold for the baseline's number of seeds."""
        draw, baseline = self.draw(), self.baseline()
        if not draw or not baseline:
            return {}
        saved = {m.number: self._read(f"results/{m.number}.json") for m in draw.mutants}
        return {number: Result(**result) for number, result in saved.items()
                if result and result["seeds"] == baseline.seeds}

    def put_result(self, number: int, result: Result) -> None:
        self._write(f"results/{number}.json", dataclasses.asdict(result))

    def verdicts(self) -> dict[str, list[str]]:
        """A key of HARMS and the reason, by the mutant's key."""
        harmless = {key: ["none", why] for key, why in (self._read("harmless.json") or {}).items()}
        return harmless | dict(self._read("harmful.json") or {})

    def put_verdict(self, mutant: Mutant, harm: str, reason: str) -> None:
        """An empty reason withdraws the verdict."""
        every = {key: pair for key, pair in (self.verdicts() | {mutant.key: [harm, reason]}).items()
                 if pair[1]}
        self._write("harmless.json", {k: why for k, (what, why) in every.items() if what == "none"})
        self._write("harmful.json", {k: pair for k, pair in every.items() if pair[0] != "none"})
