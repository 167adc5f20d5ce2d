"""One simulator with all mutants that its seeds find, each behind a switch."""

import functools
import hashlib
import pathlib
import shlex
import shutil
from collections import defaultdict
from typing import Protocol

from block_switches import fits, with_blocks
from draw_build import SWITCHES
from mutant_bench import ROOT, WORK, Bench, changed_files, choose
from mutations import SWITCH_HEADER
from source_copy import Failed

_FOLDER = WORK / "switched"


class Mutant(Protocol):
    """What is read of a mutant's file (tools/lint/mutant_files.py)."""

    name: str
    path: str
    scenario: str
    flags: tuple[str, ...]
    caught_by: tuple[str, ...]
    changes: tuple[object, ...]


def switched_mutants() -> list[Mutant]:
    return [m for m in choose([]) if m.caught_by and not m.is_incompatibility]


class SwitchedBench(Bench):
    """Mutant K of `mutants` has the number K + 1.  Any other mutant is built by itself."""

    def __init__(self, mutants: list[Mutant]) -> None:
        super().__init__()
        self._mutants = mutants
        self._number_of = {mutant.name: number for number, mutant in enumerate(mutants, 1)}

    def _add_switches(self, tree: pathlib.Path) -> None:
        mutated: dict[str, dict[int, str]] = defaultdict(dict)
        for number, mutant in enumerate(self._mutants, 1):
            for path, text in changed_files(mutant).items():
                if not fits(path, (ROOT / path).read_text(encoding="utf-8"), text):
                    raise Failed(f"{mutant.path} changes {path} outside a function; there it may "
                                 "only add declarations")
                mutated[path][number] = text
        shutil.copyfile(SWITCHES, tree / SWITCH_HEADER)
        for path, texts in mutated.items():
            text = with_blocks(path, (ROOT / path).read_text(encoding="utf-8"), texts)
            (tree / path).write_text(text, encoding="utf-8")

    def _digest_of_inputs(self) -> str:
        digest = hashlib.sha256(repr([mutant.changes for mutant in self._mutants]).encode())
        for path in self.files:
            # Pages and certificates may be written while this simulator is in use.
            if not path.endswith(".md") and "explore/certificates/" not in path:
                digest.update(f"\0{path}\0".encode() + (ROOT / path).read_bytes())
        return digest.hexdigest()[:16]

    @functools.cached_property
    def program(self) -> pathlib.Path:
        """It is kept outside the copy of the sources, in which other mutants are built."""
        kept: pathlib.Path = _FOLDER / self._digest_of_inputs() / "holdfast-sim"
        if not kept.exists():
            print(f"building {len(self._mutants)} mutants; the progress is in {WORK / 'build.log'}",
                  flush=True)
            built = self.build(self._add_switches)
            shutil.rmtree(_FOLDER, ignore_errors=True)
            kept.parent.mkdir(parents=True)
            pathlib.Path(shutil.copy(built, kept.with_suffix(".part"))).rename(kept)
        return kept

    def _with_switch(self, number: int) -> pathlib.Path:
        script = self.program.with_name(f"mutant-{number}")
        script.write_text(f"#!/bin/sh\nHOLDFAST_MUTANT={number} exec "
                          f'{shlex.quote(str(self.program))} "$@"\n', encoding="utf-8")
        script.chmod(0o755)
        return script

    def holds(self, mutant: Mutant) -> bool:
        return mutant.name in self._number_of

    def plant(self, mutant: Mutant) -> pathlib.Path:
        if self.holds(mutant):
            return self._with_switch(self._number_of[mutant.name])
        return pathlib.Path(super().plant(mutant))

    def plant_for_checker(self, mutant: Mutant) -> pathlib.Path:
        return self.plant(mutant) if self.holds(mutant) else super().plant_for_checker(mutant)

    def without(self, mutant: Mutant) -> pathlib.Path:
        return self._with_switch(0) if self.holds(mutant) else super().without(mutant)
