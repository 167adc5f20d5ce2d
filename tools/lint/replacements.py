"""The changes of a mutant: "replace this code by that", matched without comments and white space.

docs/internals/mutants.md describes the form.
"""

import difflib
import functools
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from tree import Source

_KEYWORD = re.compile(r"^([A-Z][A-Za-z-]*):(?!:)(.*)\n?", re.M)
_FORM = ("a change is 'File: PATH', any number of 'In: FUNCTION', and then either 'Replace:' and "
         "'With:', or 'Remove:', each above its lines of code")
# Adjacent string literals are one token, because clang-format splits long ones.
_TOKEN = re.compile(r'(?:"(?:\\.|[^"\\\n])*"\s*)*"(?:\\.|[^"\\\n])*"' r"|'(?:\\.|[^'\\\n])'|\w+|\S")
_STRING = re.compile(r'"((?:\\.|[^"\\\n])*)"')


class Refused(Exception):
    """Why a mutant cannot be used, and what to do."""


@dataclass(frozen=True)
class Replacement:
    path: str  # from the root
    anchors: tuple[str, ...]  # the heads of the blocks around `old`, the outermost first
    old: str
    new: str  # empty for a removal

    @property
    def changed_lines(self) -> int:
        lines = difflib.ndiff(self.old.splitlines(), self.new.splitlines())
        return sum(line.startswith(("+", "-")) for line in lines)


class _Code:
    """The tokens of a text.  A range holds indexes of tokens."""

    def __init__(self, text: str) -> None:
        self.matches = list(_TOKEN.finditer(Source("", text).uncommented))
        self.tokens = ['"' + "".join(_STRING.findall(m[0])) if m[0][0] == '"' else m[0]
                       for m in self.matches]

    def find(self, text: str, scopes: Sequence[range]) -> list[range]:
        wanted = _code_of(text).tokens
        starts = {i for scope in scopes for i in range(scope.start, scope.stop - len(wanted) + 1)
                  if self.tokens[i] == wanted[0] and self.tokens[i:i + len(wanted)] == wanted}
        return [range(i, i + len(wanted)) for i in sorted(starts)]

    def blocks(self, head: str, scopes: Sequence[range]) -> Iterator[range]:
        """From each `head` to the end of its block.  A call or a declaration has no block."""
        for found in self.find(head, scopes):
            depth = 0
            for i in range(found.start, len(self.tokens)):
                token = self.tokens[i]
                depth += (token in ("(", "[", "{")) - (token in (")", "]", "}"))
                if depth < 0 or (depth == 0 and token == ";"):
                    break
                # The braces of a member's initializer are followed by more of the constructor.
                if depth == 0 and token == "}" and self.tokens[i + 1:i + 2] not in ([","], ["{"]):
                    yield range(found.start, i + 1)
                    break


@functools.cache
def _code_of(text: str) -> _Code:
    return _Code(text)


def _sections(text: str) -> Iterator[tuple[str, str]]:
    """Each keyword with its value: the rest of its line, or the lines of code below it."""
    parts = _KEYWORD.split(text)
    for keyword, rest, below in zip(parts[1::3], parts[2::3], parts[3::3]):
        if keyword not in ("File", "In", "Replace", "With", "Remove"):
            raise Refused(f"'{keyword}:' is no part of a change; {_FORM}")
        value, stray = (rest.strip(), below) if keyword in ("File", "In") else (below, rest)
        if stray.strip():
            raise Refused(f"'{_first_line(stray)}' is misplaced after '{keyword}:'; {_FORM}")
        if not _code_of(value).tokens:
            raise Refused(f"'{keyword}:' is empty; {_FORM}")
        yield keyword, value.lstrip("\n").rstrip()


def parse(text: str) -> tuple[Replacement, ...]:
    """`text` is the part of a mutant that begins with its first `File:`."""
    sections = list(_sections(text))
    order = "".join(f"{keyword} " for keyword, _ in sections)
    if not re.fullmatch(r"(File ((In )*(Replace With |Remove ))+)+", order):
        found = f"the order '{order.strip()}' is wrong" if order else "there is no change"
        raise Refused(f"{found}; {_FORM}")
    replacements, path, old = [], "", ""
    anchors: list[str] = []
    for keyword, value in sections:
        if keyword == "File":
            path = value
        elif keyword == "In":
            anchors.append(value)
        elif keyword == "Replace":
            old = value
        else:
            old, new = (old, value) if keyword == "With" else (value, "")
            if _code_of(old).tokens == _code_of(new).tokens:
                raise Refused(f"'With:' repeats '{_first_line(old)}'; write the bug there")
            replacements.append(Replacement(path, tuple(anchors), old, new))
            anchors = []
    return tuple(replacements)


def _first_line(code: str) -> str:
    first, _, more = code.strip().partition("\n")
    return first + (" ..." if more else "")


def _locate(replacement: Replacement, text: str) -> tuple[int, int]:
    """The offsets at which the old code begins and ends."""
    code, where = _code_of(text), replacement.path
    scopes = [range(len(code.tokens))]
    for anchor in replacement.anchors:
        scopes = list(code.blocks(anchor, scopes))
        if not scopes:
            raise Refused(f"a block that begins with '{anchor}' was found 0 times in {where}; "
                          "write its present name after 'In:', or its present file after 'File:'")
        where = f"'{anchor}' of {where}"
    found = [(code.matches[tokens[0]].start(), code.matches[tokens[-1]].end())
             for tokens in code.find(replacement.old, scopes)]
    if len(found) == 1:
        return found[0]
    problem = f"'{_first_line(replacement.old)}' was found {len(found)} times in {where}"
    if not found:
        raise Refused(f"{problem}; copy the present code into the mutant, so that it still "
                      "breaks what 'Breaks:' says")
    lines = ", ".join(str(text.count("\n", 0, start) + 1) for start, _ in found)
    raise Refused(f"{problem} (lines {lines}); name the enclosing function or block in a line "
                  "'In: NAME' above the change, or replace more code")


def _splice(head: str, new: str, tail: str) -> str:
    """Code that began its line gives way with its indentation, and a removed line leaves no gap."""
    before = head.rstrip(" \t")
    if "//" in new.rpartition("\n")[2] and not tail.startswith("\n"):
        new += "\n"  # or a comment would hide the rest of the line
    if before and not before.endswith("\n"):
        return head + new.lstrip() + tail
    return before + new + (tail if new else tail.removeprefix("\n"))


def replaced(text: str, replacements: Sequence[Replacement]) -> str:
    """A file with all its replacements, each of which is looked up in the unchanged text."""
    places = sorted(((_locate(r, text), r) for r in replacements), key=lambda item: item[0])
    limit = len(text)
    for (start, end), replacement in reversed(places):
        if end > limit:
            raise Refused(f"'{_first_line(replacement.old)}' overlaps another change in "
                          f"{replacement.path}; join the two changes")
        text, limit = _splice(text[:start], replacement.new, text[end:]), start
    return text
