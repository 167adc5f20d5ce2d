"""What is known about one draw, in files that are written as soon as it is known."""

import dataclasses
import hashlib
import json
import pathlib
import re
import shutil
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

# What a reader may find that a survivor can do.
HARMS = {"data": "loses data", "answer": "gives a wrong answer", "stop": "stops or stalls",
         "leak": "leaks without bound", "none": "harmless"}


@dataclass(frozen=True)
class Mutant:
    number: int
    path: str
    line: int
    kind: str
    patch: str
    name: str = ""  # of a bug of a class

    @property
    def key(self) -> str:
        """The same for the same change of the same lines, wherever they have moved in the file."""
        lines = re.sub(r"(?m)^@@.*", "", self.patch)
        return self.name or hashlib.sha256(lines.encode()).hexdigest()[:16]


@dataclass(frozen=True)
class Draw:
    source: str  # the commit, for people
    program: str
    mutants: list[Mutant]
    tests: list[str] = dataclasses.field(default_factory=list)  # programs


@dataclass(frozen=True)
class Result:
    seeds: int = 0  # the seeds from 1 to this one were played
    how: str = ""  # it was found; empty for a survivor
    seed: int | None = None  # that has found it
    is_reached: bool = False
    passes: int = 0  # the seeds that ran its change, and passed


class Record:
    """Verdicts lie beside the folder, because they hold for the same mutant in every draw."""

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

    def results(self) -> dict[int, Result]:
        saved = self._read("results/results.json") or {}
        return {int(number): Result(**result) for number, result in saved.items()}

    def put_results(self, results: Mapping[int, Result]) -> None:
        self._write("results/results.json", {number: dataclasses.asdict(result) for number, result
                                             in (self.results() | dict(results)).items()})

    def verdicts(self) -> dict[str, list[str]]:
        """A key of HARMS and the reason, by the mutant's key."""
        return dict(self._read("../verdicts.json") or {})

    def put_verdict(self, mutant: Mutant, harm: str, reason: str) -> None:
        """An empty reason withdraws the verdict."""
        every = self.verdicts() | {mutant.key: [harm, reason]}
        self._write("../verdicts.json", {key: pair for key, pair in every.items() if pair[1]})
