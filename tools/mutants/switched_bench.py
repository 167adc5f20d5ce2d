"""One build of the working tree with the named mutants, the classes of bugs and a reader's bugs."""

import pathlib
import shlex
import shutil
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from typing import Protocol

from bug_classes import bugs_of_classes
from draw_build import DrawBuild
from hunt import Hunt, Hunted
from mutant_bench import WORK, Bench, Refused, choose, mutant_files, mutants_in, source_hash
from source_copy import Failed, SourceCopy
from switched_build import SwitchedBuild, numbers_of
from switched_runs import SwitchedRuns, seed_command

_FOLDER = WORK / "switched"
# A reader's bugs stay in the build until another reader's come, so that all hunts share it.
_READER = _FOLDER / "reader"
_SIMULATOR = "bin/holdfast-sim"
# Long enough for a judge of liveness to end a run in which members spin.
_PATIENCE_SECONDS = 30


class Mutant(Protocol):
    """What is read of a mutant's file (tools/lint/mutant_files.py)."""

    name: str
    path: str
    scenario: str
    flags: tuple[str, ...]
    caught_by: tuple[str, ...]
    first_seed: int | None


def take_reader(folder: pathlib.Path) -> list[Mutant]:
    """The mutants of this folder.  Each SwitchedBench holds them from now on."""
    texts = {mutant.name: mutant.text for mutant in mutants_in(folder)}
    shutil.rmtree(_READER, ignore_errors=True)
    _READER.mkdir(parents=True)
    for name, text in texts.items():
        (_READER / f"{name}.mutant").write_text(text, encoding="utf-8")
    return list(mutants_in(_READER))


class SwitchedBench(Bench):
    """A named mutant that no switch can hold is built by itself, in the same copy."""

    def __init__(self, jobs: int) -> None:
        super().__init__()
        # Everything is read from this copy, so the working tree may change during a hunt.
        self._plain = SourceCopy(self.root, self.files, _FOLDER / "plain")
        self.survey = DrawBuild(self._plain, jobs, "fast")
        bugs = bugs_of_classes(self.survey.sources)
        self.class_numbers = numbers_of(bugs)
        self.classes = {number: bugs[name] for name, number in self.class_numbers.items()}
        self.switches = SwitchedBuild(SourceCopy(self._plain.tree, self.files, _FOLDER), jobs,
                                      self.classes)
        written = choose([]) + (mutants_in(_READER) if _READER.exists() else [])
        self._numbers = numbers_of((mutant.path for mutant in written), self.classes)
        self._held: set[str] = set()
        self._built: set[str] = set()  # the targets that are up to date, and hold only switches
        for mutant in written:
            # The judges do not see a switch in a header, so they would object within one release.
            if mutant.is_incompatibility and any(path.endswith(".h") for path in mutant.files):
                continue
            try:
                if self.switches.add(self._numbers[mutant.path], self._changed(mutant)):
                    self._held.add(mutant.path)
            except Refused as problem:
                self.switches.left_out[self._numbers[mutant.path]] = str(problem)

    def _changed(self, mutant: Mutant) -> dict[str, str]:
        return dict(mutant_files.changed_files(self._plain.tree, mutant))

    def program(self, target: str) -> pathlib.Path:
        """With all switches off."""
        if target not in self._built:
            print(f"building {target}; the progress is in {_FOLDER / 'build.log'}", flush=True)
            self.switches.build([target])
            self._built.add(target)
        return self.switches.folder / target

    def holds(self, mutant: Mutant) -> bool:
        return mutant.path in self._held

    def why_left_out(self, mutant: Mutant) -> str:
        return self.switches.left_out.get(self._numbers[mutant.path], "")

    def digest(self, *flags: str) -> str:
        return str(source_hash(self.program("bin/source_hash"), *flags))

    def _with(self, mutant: Mutant, target: str) -> pathlib.Path:
        if not self.holds(mutant) and not self.why_left_out(mutant):
            self._built.clear()
            self.switches.build([target], self._changed(mutant))
            return self.switches.folder / target
        program, script = self.program(target), _FOLDER / "with-mutant"
        if why := self.why_left_out(mutant):
            raise Failed(why)
        script.write_text(f"#!/bin/sh\nHOLDFAST_MUTANT={self._numbers[mutant.path]} exec "
                          f'{shlex.quote(str(program))} "$@"\n', encoding="utf-8")
        script.chmod(0o755)
        return script

    def plant(self, mutant: Mutant) -> pathlib.Path:
        return self._with(mutant, *self.target_of(mutant) or [_SIMULATOR])

    def plant_for_checker(self, mutant: Mutant) -> pathlib.Path:
        return self._with(mutant, _SIMULATOR)

    def without(self, mutant: Mutant) -> pathlib.Path:
        return self.program(*self.target_of(mutant) or [_SIMULATOR])

    def _hunted(self, mutant: Mutant) -> Hunted:
        number = self._numbers[mutant.path]
        return Hunted(number, mutant.caught_by, apart=self.switches.overlapping(number),
                      patience=_PATIENCE_SECONDS)

    def hunts(self, mutants: Sequence[Mutant], tell: Callable[[Mutant, Hunted], None]
              ) -> Iterator[tuple[Hunt, list[tuple[Mutant, Hunted]]]]:
        """One hunt for each scenario and its flags, for the caller to run, with its mutants.
        Those without a switch are in none."""
        groups = defaultdict(list)
        for mutant in filter(self.holds, mutants):
            target, = self.target_of(mutant) or [self.survey.target]
            groups[target, mutant.scenario, *mutant.flags].append(mutant)
        runs = SwitchedRuns(_FOLDER / "runs")
        try:
            for (target, *search), group in groups.items():
                program = str(self.program(target))
                pairs = [(m, self._hunted(m)) for m in group if not self.why_left_out(m)]
                mutant_of = {hunted: mutant for mutant, hunted in pairs}
                yield Hunt(lambda seed, on, seconds: runs.run(seed_command(program, seed, *search),
                                                              on, seconds),
                           list(mutant_of), lambda hunted: tell(mutant_of[hunted], hunted)), pairs
        finally:
            runs.interrupted.set()
