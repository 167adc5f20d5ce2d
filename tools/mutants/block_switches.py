"""Puts many named mutants into one source, each behind a switch.

The smallest block of statements around a change is written twice, with the change and without it.
A declaration that a mutant adds outside functions is always there.
"""

import difflib
import functools
import os
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from cpp_tokens import Tokens

# The new text of a block of a source, or for an empty range the declarations that are added there.
Change = tuple[range, str]

_DECLARATIONS = re.compile(r"(?s)\s*(?:#include .*|.*[;}]\s*)")
_VARIABLE = re.compile(r"(?m)^\s*(?!static|using|return|#)[^(\n]*\w_(?: = .*|\{.*\})?;")
# The code of mutant K has the line numbers from (K + _LINES) * _LINES on, so an error names it.
_LINES = 1000


@dataclass(frozen=True)
class _Edit:
    """Replaces the characters from `start` to before `end`."""

    start: int
    end: int
    text: str
    adds_lines: bool


def _edits(before: str, after: str) -> Iterator[_Edit]:
    old, new = before.splitlines(True), after.splitlines(True)
    for kind, i, j, k, m in difflib.SequenceMatcher(None, old, new, False).get_opcodes():
        if kind == "equal":
            continue
        start, gone, come = sum(map(len, old[:i])), "".join(old[i:j]), "".join(new[k:m])
        head = len(os.path.commonprefix([gone, come]))
        tail = len(os.path.commonprefix([gone[head:][::-1], come[head:][::-1]]))
        yield _Edit(start + head, start + len(gone) - tail, come[head:len(come) - tail], not gone)


@functools.cache
def _blocks(path: str, text: str) -> list[range]:
    """The characters between the braces of each block that can be written twice, largest first."""
    tokens = Tokens(path, text)
    found = []
    for brace in tokens.blocks:
        is_switch = tokens[brace - 1] == ")" and tokens[tokens.partner[brace - 1] - 1] == "switch"
        if not is_switch:
            found.append(range(tokens.all[brace].end, tokens.all[tokens.partner[brace]].start))
    return sorted(found, key=lambda block: (-len(block), block.start))


def changed_blocks(path: str, text: str, mutated: str) -> list[Change] | None:
    """One block in each changed function, and the added declarations.  None if anything else has
    changed, so that no switch can turn the change on."""
    if not path.endswith((".cc", ".h")):
        return None
    blocks = _blocks(path, text)

    def around(start: int, end: int) -> list[range]:
        return [block for block in blocks if block.start <= start and end <= block.stop]

    by_function, changed = defaultdict(list), []
    for edit in _edits(text, mutated):
        if outer := around(edit.start, edit.end):
            by_function[outer[0]].append(edit)
        elif edit.adds_lines and _DECLARATIONS.fullmatch(edit.text):
            changed.append((range(edit.start, edit.start), edit.text))
        else:
            return None
    for edits in by_function.values():
        block, body = around(edits[0].start, edits[-1].end)[-1], text
        for edit in reversed(edits):
            body = body[:edit.start] + edit.text + body[edit.end:]
        changed.append((block, body[block.start:block.stop + len(body) - len(text)]))
    return changed


def adds_member_variable(change: Change) -> bool:
    return not change[0] and bool(_VARIABLE.search(change[1]))


def mutant_at(line: int) -> int:
    """The number of the mutant whose code has this line number; not above 0 for other code."""
    return line // _LINES - _LINES


def insertions(text: str, changes: Mapping[int, list[Change]]) -> list[tuple[int, str]]:
    """What to insert at which offset, so that each of these mutants has its switch."""
    choices: dict[range, list[str]] = defaultdict(list)
    added: dict[tuple[int, str], str] = {}
    for number, own in sorted(changes.items()):
        for block, body in own:
            line = text.count("\n", 0, block.start) + 1
            code = f"\n#line {(number + _LINES) * _LINES}\n{body}\n#line {line}\n"
            if block:
                choices[block].append(f" if (::drawn::take({number})) {{{code}}} else")
            else:
                added[block.start, body] = code
    return ([(at, code) for (at, _), code in added.items()]
            + [(block.start, "".join(each) + " {") for block, each in choices.items()]
            + [(block.stop, "}") for block in choices])
