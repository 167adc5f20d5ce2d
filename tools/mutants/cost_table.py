"""The processor time until each mutant is found: its file, and its summary."""

import pathlib
import statistics
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass

_HEAD = "mutant\tseconds\tseed\tjudge\tkind of run\n"


@dataclass(frozen=True)
class Cost:
    seconds: float  # also of a hunt that has given up
    seed: int | None
    how: str  # the judge, or "not found"
    kind: str  # of the run that has found it

    @property
    def is_found(self) -> bool:
        return self.how != "not found"

    def __str__(self) -> str:
        seed = "" if self.seed is None else f" at seed {self.seed}"
        return f"{self.how}{seed}, after {self.seconds:.1f} s"


def read(file: pathlib.Path) -> dict[str, Cost]:
    rows = file.read_text(encoding="utf-8").splitlines()[1:] if file.exists() else []
    return {name: Cost(float(seconds), None if seed == "-" else int(seed), how, kind.strip("-"))
            for name, seconds, seed, how, kind in (row.split("\t") for row in rows)}


def write(file: pathlib.Path, costs: Mapping[str, Cost]) -> None:
    rows = (f"{name}\t{cost.seconds:.1f}\t{cost.seed or '-'}\t{cost.how}\t{cost.kind or '-'}\n"
            for name, cost in sorted(costs.items()))
    file.write_text(_HEAD + "".join(rows), encoding="utf-8")


def summary(costs: Mapping[str, Cost]) -> str:
    by_kind = defaultdict(list)
    for cost in costs.values():
        by_kind[cost.kind if cost.is_found else "not found"].append(cost.seconds)
    every = [cost.seconds for cost in costs.values()]
    found = sum(cost.is_found for cost in costs.values())
    lines = [f"{found} of {len(costs)} found, in {sum(every):.0f} processor seconds; "
             f"median {statistics.median(every):.1f} s"]
    lines += [f"  {kind:16} {len(each):4} mutants {sum(each):6.0f} s"
              for kind, each in sorted(by_kind.items())]
    return "\n".join(lines)
