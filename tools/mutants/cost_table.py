"""The processor time until each mutant is found: its file, its summary, and a large rise."""

import pathlib
import statistics
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass

# Any change of the simulator changes which seeds find a mutant, so the time of one mutant varies
# tenfold by chance, and the sum by a third.  The rest is room for slower machines.
TOTAL_RISE_MAX = 2
OWN_RISE_MAX = 20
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


def rises(recorded: Mapping[str, Cost], now: Mapping[str, Cost]) -> list[str]:
    """What has become much worse among the mutants that both have."""
    names = sorted(recorded.keys() & now.keys())
    found = [f"{name} is not found in {now[name].seconds:.0f} s, but was in "
             f"{recorded[name].seconds:.1f} s" for name in names
             if not now[name].is_found
             and now[name].seconds > recorded[name].seconds * OWN_RISE_MAX]
    before, after = (sum(costs[name].seconds for name in names) for costs in (recorded, now))
    # The sum of a few mutants says nothing.
    if len(names) > len(recorded) // 2 and after > before * TOTAL_RISE_MAX:
        found.append(f"the processor time has risen from {before:.0f} s to {after:.0f} s; cure "
                     "the cause, or record the new times with --write")
    return found
