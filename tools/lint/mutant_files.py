"""The files of properties/mutants: their headers are whole, and each applies to the sources as they are."""

import functools
import pathlib
import re
from collections.abc import Iterator
from dataclasses import dataclass

import replacements
from replacements import Refused
from tree import Finding, Tree

FOLDER = "properties/mutants/"
SUFFIX = ".mutant"
FIELDS = ("Breaks", "Seen", "Caught-by", "Scenario", "Flags", "Test", "Gate", "Explored", "First-seed")
REQUIRED = FIELDS[:2]
CHANGED_LINES_MAX = 16
PRODUCT = ("protocol/", "storage/")
TESTBED = ("sim/", "scenarios/")


@dataclass(frozen=True)
class Mutant:
    name: str
    path: str  # from the root
    text: str
    breaks: str
    seen: str
    caught_by: tuple
    scenario: str
    flags: tuple
    test: tuple  # the program and its filter; empty: the simulator finds it
    gate: str  # of a bug in the testbed: so many seeds miss a point or a fault; else empty
    explored: tuple  # where the model checker finds it: configuration, budget and flags; or empty
    first_seed: int | None  # at which the last search from seed 1 on found it
    changes: tuple  # of replacements.Replacement

    @property
    def files(self) -> tuple:
        """The paths that it changes, from the root."""
        return tuple(sorted({change.path for change in self.changes}))

    @property
    def is_incompatibility(self) -> bool:
        """Its scenario is a release: it shows only beside that one, in holdfast-upgrades."""
        return self.scenario[:1].isdigit()


def split(text):
    """The header, and the changes."""
    header = re.split(r"(?m)^(?=(?:File|In|Replace|With|Remove):)", text, maxsplit=1)[0]
    return header, text[len(header):]


def fields_of(text):
    """{field: value} of the header; a line that begins with a blank goes on."""
    found, last = {}, None
    for line in split(text)[0].splitlines():
        if match := re.match(r"([A-Z][a-z-]+):\s*(.*)", line):
            last = match[1]
            found[last] = match[2].strip()
        elif last and line.startswith(" ") and line.strip():
            found[last] += " " + line.strip()
    return found


def parse(path, text):
    text = text.removeprefix("\ufeff")
    fields = fields_of(text)
    seed = fields.get("First-seed")
    if seed is not None and not (re.fullmatch(r"[0-9]{1,20}", seed) and int(seed) < 2**64):
        raise Refused(f"First-seed: '{seed}' is no seed; write a number, as in: First-seed: 17")
    return Mutant(name=pathlib.PurePath(path).stem, path=path, text=text, breaks=fields.get("Breaks", ""),
                  seen=fields.get("Seen", ""),
                  caught_by=tuple(re.findall(r"[a-z_]+", fields.get("Caught-by", ""))),
                  scenario=fields.get("Scenario", "swarm"), flags=tuple(fields.get("Flags", "").split()),
                  test=tuple(fields.get("Test", "").split()), gate=fields.get("Gate", ""),
                  explored=tuple(fields.get("Explored", "").split()),
                  first_seed=None if seed is None else int(seed), changes=replacements.parse(split(text)[1]))


def read(tree, path):
    mutant = parse(path, tree.read(path))
    if wrong := wrong_in_header(mutant, tree) or wrong_in_changes(mutant):
        raise Refused(wrong)
    return mutant


def load(tree):
    """All mutants, by name; one that is not well formed is refused."""
    mutants = []
    for path in filter(is_mutant, tree.files):
        try:
            mutants.append(read(tree, path))
        except Refused as problem:
            raise Refused(f"{path}: {problem}") from None
    return mutants


def is_mutant(path):
    return path.startswith(FOLDER) and path.endswith(SUFFIX)


def changed_files(folder, mutant):
    """{path: text with the bug} for the sources in `folder`."""
    texts = {}
    for path in mutant.files:
        file = pathlib.Path(folder, path)
        if not file.is_file():
            raise Refused(f"there is no file {path}; write the present path of the code after 'File:'")
        texts[path] = replacements.replaced(file.read_text(encoding="utf-8-sig"),
                                            [change for change in mutant.changes if change.path == path])
    return texts


def apply(folder, mutant):
    """Changes all its files in `folder`, or none."""
    try:
        texts = changed_files(folder, mutant)
    except Refused as problem:
        raise Refused(f"{mutant.path}: {problem}") from None
    for path, text in texts.items():
        pathlib.Path(folder, path).write_text(text, encoding="utf-8")


def wrong_in_header(mutant, tree):
    fields = fields_of(mutant.text)
    if unknown := [f for f in fields if f not in FIELDS]:
        return f"there is no field {', '.join(unknown)}; there are {', '.join(FIELDS)}"
    if missing := [f for f in REQUIRED if not fields.get(f)]:
        return f"the header lacks {', '.join(missing)}"
    if sum(map(bool, (mutant.caught_by, mutant.test, mutant.gate))) != 1:
        return "the header needs either Caught-by, for the simulator, or Test, or Gate"
    if mutant.first_seed is not None and not mutant.caught_by:
        return "First-seed: belongs only to a mutant with Caught-by; remove the line"
    if mutant.gate and not re.fullmatch(r"[1-9][0-9]*", mutant.gate):
        return "Gate: needs a number of seeds, as in: Gate: 1000"
    if mutant.test and len(mutant.test) != 2:
        return "Test: needs a program of build/release/test and one of its tests, as in: Test: members_test Members.grow_from_one_to_three"
    if mutant.explored and not re.match(r"[\w-]+ \w+=\d", " ".join(mutant.explored)):
        return "Explored: needs a configuration and a budget, as in: Explored: running append=2"
    if unknown := [p for p in mutant.caught_by if f'.name = "{p}"' not in properties_of(tree)
                   and f'= "{p}";' not in properties_of_services(tree)]:
        return f"Caught-by: there is no property {', '.join(unknown)}"
    return None


@functools.cache
def properties_of(tree):
    """The headers of the judges, one text."""
    return "\n".join(tree.read(p) for p in tree.files if re.fullmatch(r"properties/[\w/]+\.h", p))


@functools.cache
def properties_of_services(tree: Tree) -> str:
    """The sources that name the judges of the default run's service, one text."""
    return "\n".join(tree.read(p) for p in tree.files
                     if p.startswith(("scenarios/subjects/services/", "scenarios/subjects/machines/hosted_run")))


def wrong_in_changes(mutant):
    what, folders = ("with a Gate breaks the testbed", TESTBED) if mutant.gate else ("breaks the product", PRODUCT)
    if outside := [f for f in mutant.files if not f.startswith(folders) or ".." in f.split("/")]:
        return f"changes {', '.join(outside)}; a mutant {what}: {', '.join(folders)}"
    changed = sum(change.changed_lines for change in mutant.changes)
    if changed > CHANGED_LINES_MAX:
        return f"changes {changed} lines; a mutant is a slip of a few, {CHANGED_LINES_MAX} at most"
    return None


def check(tree: Tree) -> list[Finding]:
    return list(check_files(tree)) or list(check_judges(tree))


def check_judges(tree: Tree) -> Iterator[Finding]:
    """A header with several properties passes without any one of them."""
    shown = {mutant.caught_by for mutant in load(tree)}
    for name in re.findall(r'\.name = "(\w+)"', properties_of(tree)):
        if (name,) not in shown:
            text = f"no mutant shows that {name} can fail; add one with only 'Caught-by: {name}'"
            yield Finding(FOLDER, 1, "mutant", text)


def check_files(tree):
    for path in tree.files:
        if not path.startswith(FOLDER):
            continue
        if not is_mutant(path):
            yield Finding(path, 1, "mutant", f"only mutants belong here, NAME{SUFFIX}; docs/internals/mutants.md has their form")
            continue
        try:
            changed_files(tree.root, read(tree, path))
        except Refused as problem:
            yield Finding(path, 1, "mutant", str(problem))
