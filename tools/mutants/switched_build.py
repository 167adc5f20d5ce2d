"""Builds programs that hold many mutants, each behind a switch, and compiles little for that.

Only the libraries of protocol/ and storage/ are compiled differently than in build/fast, so ccache
knows the other libraries and the tests.  For that, headers with switches lie in a folder that only
those libraries search.  Where a test or the simulator itself calls such a header, it gets the
original code.
"""

import itertools
import pathlib
import re
import zlib
from collections import defaultdict
from collections.abc import Iterable, Mapping

from block_switches import Change, adds_member_variable, changed_blocks, insertions, mutant_at
from draw_build import SWITCHES
from mutations import SWITCH_HEADER, Mutation, with_switches
from source_copy import Failed, SourceCopy, run

# The size of the table in drawn_switch.h.in.
NUMBERS = 1 << 20
_HEADERS = "build/switched"
_HEADER = re.compile(r"(protocol|storage)/.*\.h")
_ERROR = re.compile(r"^(\S+?):(\d+):(?:\d+:)? +((?:fatal )?error: .*|required from here)", re.M)
# -w, because a mutant may leave a variable unused or hidden.
_OPTIONS = """
get_property(layers GLOBAL PROPERTY HOLDFAST_LAYERS)
foreach(layer IN LISTS layers)
  get_target_property(folder holdfast_${layer} SOURCE_DIR)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${folder})
  if(folder MATCHES "^(protocol|storage)(/|$)")
    target_compile_options(holdfast_${layer} PRIVATE -w -iquote${PROJECT_SOURCE_DIR}/%s)
  endif()
endforeach()
""" % _HEADERS


def numbers_of(names: Iterable[str], taken: Iterable[int] = ()) -> dict[str, int]:
    """A number follows from its name, so that a new mutant changes no other file's switches."""
    numbers, used = {}, set(taken)
    for name in sorted(names):
        lots = (zlib.crc32((name + "+" * count).encode()) % (NUMBERS - 1) + 1
                for count in itertools.count())
        numbers[name] = next(lot for lot in lots if lot not in used)
        used.add(numbers[name])
    return numbers


class SwitchedBuild:
    def __init__(self, copy: SourceCopy, jobs: int, mutations: Mapping[int, Mutation]) -> None:
        self._copy, self._jobs, self._mutations = copy, jobs, dict(mutations)
        self.folder: pathlib.Path = copy.tree / "build" / "fast"
        self._texts: dict[str, str] = {}
        self._changes: dict[str, dict[int, list[Change]]] = defaultdict(dict)
        self.left_out: dict[int, str] = {}  # with the reason

    def _text(self, path: str) -> str:
        if path not in self._texts:
            self._texts[path] = (self._copy.root / path).read_text(encoding="utf-8")
        return self._texts[path]

    def add(self, number: int, mutated: Mapping[str, str]) -> bool:
        """Adds a mutant that somebody wrote, given its changed files, if a switch can hold it."""
        changes = {path: changed_blocks(path, self._text(path), text)
                   for path, text in mutated.items()}
        if None in changes.values():
            return False
        for path, own in changes.items():
            self._changes[path][number] = own or []
        return True

    def overlapping(self, number: int) -> set[int]:
        """The written mutants that change a block around or within one of this mutant's."""
        return {other for changes in self._changes.values() for block, _ in changes.get(number, [])
                for other, own in changes.items() for each, _ in own
                if other != number and block.start < each.stop and each.start < block.stop}

    def _plant(self, fixed: Mapping[str, str]) -> None:
        texts = {SWITCH_HEADER: SWITCHES.read_text(encoding="utf-8"),
                 "CMakeLists.txt": self._text("CMakeLists.txt") + _OPTIONS}
        headers = set(filter(_HEADER.fullmatch, self._copy.files))
        for path in {*headers, *self._changes, *(m.path for m in self._mutations.values())}:
            mutations = {number: m for number, m in self._mutations.items()
                         if m.path == path and number not in self.left_out}
            changes = {number: own for number, own in self._changes.get(path, {}).items()
                       if number not in self.left_out}
            text = self._text(path)
            if mutations or changes:
                text = with_switches(text, mutations, insertions(text, changes))
            if path in headers:
                texts[f"{_HEADERS}/{path}"] = fixed.get(path, text)
            # All libraries must agree on the size of a class.
            if path not in headers or any(map(adds_member_variable, sum(changes.values(), []))):
                texts[path] = text
        self._copy.refresh(texts | dict(fixed))

    def _blamed(self, errors: str) -> dict[int, str]:
        blamed: dict[int, str] = {}
        for path, line, error in _ERROR.findall(errors):
            numbers = [mutant_at(int(line))] if mutant_at(int(line)) > 0 else [
                number for number, m in self._mutations.items()
                if f"/{path}".endswith(f"/{m.path}") and m.line <= int(line) <= m.last_line]
            for number in numbers:
                blamed.setdefault(number, f"it does not compile: {error}")
        # The linker, or a note on an error in the original code, may also name a mutant's line.
        return blamed or {mutant_at(int(line)): f"it does not build: {rest.strip()}"
                          for line, rest in re.findall(r"\.(?:cc|h):(\d{7,}):(.*)", errors)}

    def build(self, targets: Iterable[str], fixed: Mapping[str, str] | None = None) -> None:
        """Leaves out each mutant that does not compile.  `fixed` has whole files that take the
        place of those with switches."""
        log = self._copy.work / "build.log"
        command = ["ninja", "-k", "0", "-j", str(self._jobs), *targets]
        while True:
            self._plant(fixed or {})
            if not (self.folder / "build.ninja").exists():
                run(["cmake", "--preset", "fast"], self._copy.tree, log.with_name("configure.log"))
            try:
                run(command, self.folder, log)
                return
            except Failed:
                blamed = self._blamed(log.read_text(encoding="utf-8", errors="replace"))
                if fixed or blamed.keys() <= self.left_out.keys():
                    raise
                self.left_out |= blamed
