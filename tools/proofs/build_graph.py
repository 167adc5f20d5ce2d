"""What a program is made from, according to the build.ninja that CMake wrote for a preset."""

import functools
import os
import pathlib
import re
from collections.abc import Iterable
from dataclasses import dataclass, field

# The variables of a step that decide what it makes.
_SETTINGS = ("FLAGS", "DEFINES", "INCLUDES", "LINK_FLAGS", "LINK_LIBRARIES", "COMMAND")
_WORD = re.compile(r"(?:\$.|[^\s:$])+|:")
_INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*["<]([^">\n]+)', re.M)
_INCLUDE_FOLDER = re.compile(r'(?:^|\s)(?:-I|-isystem |-iquote )"?((?<=")[^"]+|\S+)')
CPP = (".h", ".cc", ".inc", ".cxx", ".hxx")


class Unusable(Exception):
    """Why the proofs cannot go on, and what to do."""


@dataclass
class Step:
    rule: str
    inputs: list[str]
    variables: dict[str, str] = field(default_factory=dict)


@dataclass
class Inputs:
    files: set[str] = field(default_factory=set)  # absolute; none that the build makes
    settings: set[str] = field(default_factory=set)


class BuildGraph:
    def __init__(self, root: pathlib.Path, folder: pathlib.Path) -> None:
        self.root, self.folder = str(root), str(folder)
        self._steps: dict[str, Step] = {}  # by each of their outputs
        self._includes = functools.cache(self._read_includes)
        step = Step("", [])
        text = (folder / "build.ninja").read_text(encoding="utf-8")
        for line in text.replace("${cmake_ninja_workdir}", "").splitlines():
            if line.startswith("build "):
                words = [word for word in _WORD.findall(line)[1:] if word not in ("|", "||")]
                colon = words.index(":")
                step = Step(words[colon + 1], [self._absolute(w) for w in words[colon + 2:]])
                # CMake also names plain files as outputs of empty steps.
                if step.inputs or step.rule != "phony":
                    self._steps |= {self._absolute(word): step for word in words[:colon]}
            elif line.startswith("  "):
                name, _, value = line.strip().partition(" = ")
                step.variables[name] = value

    def _absolute(self, word: str) -> str:
        return os.path.normpath(os.path.join(self.folder, re.sub(r"\$(.)", r"\1", word)))

    def _read_includes(self, path: str, folders: tuple[str, ...]) -> list[str]:
        """Every file that an #include may mean, also under an #if that is false."""
        text = pathlib.Path(path).read_text(encoding="utf-8-sig", errors="replace")
        places = (os.path.normpath(os.path.join(folder, name)) for name in _INCLUDE.findall(text)
                  for folder in (os.path.dirname(path), *folders))
        return [place for place in places if place in self._steps or os.path.isfile(place)]

    def _include_folders(self, step: Step) -> tuple[str, ...]:
        named = map(self._absolute, _INCLUDE_FOLDER.findall(step.variables.get("INCLUDES", "")))
        return tuple(folder for folder in named if f"{folder}/".startswith(f"{self.root}/"))

    def made_for(self, targets: Iterable[str], without: Iterable[str] = ()) -> set[str]:
        """What the build makes for these targets, except `without` and what only that needs."""
        todo, seen, left_out = [], set(), set(without)
        for target in targets:
            if self._absolute(target) not in self._steps:
                raise Unusable(f"{self.folder} has no target '{target}'; if it was renamed, "
                               "rename it in tools/proofs/proof_catalog.py or in the mutant")
            todo.append(self._absolute(target))
        while todo:
            if (path := todo.pop()) in self._steps and path not in seen and path not in left_out:
                seen.add(path)
                todo += self._steps[path].inputs
        return seen

    def inputs_of(self, outputs: Iterable[str]) -> Inputs:
        """Of the steps that make these files: sources, included headers, libraries and flags."""
        found = Inputs()
        todo: list[tuple[str, tuple[str, ...]]] = []
        for step in (self._steps[output] for output in outputs):
            if step.rule == "phony":  # it only orders other steps
                continue
            found.settings |= {step.variables.get(name, "") for name in _SETTINGS}
            folders = self._include_folders(step)
            todo += [(path, folders) for path in step.inputs
                     if path not in self._steps and os.path.isfile(path)]
        seen = set()
        while todo:
            path, folders = item = todo.pop()
            if item in seen or path in self._steps:
                continue
            seen.add(item)
            found.files.add(path)
            if path.endswith(CPP):
                todo += [(header, folders) for header in self._includes(path, folders)]
        return found
