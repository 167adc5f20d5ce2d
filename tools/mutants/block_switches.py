"""Puts many named mutants into one source, each behind a switch.

The smallest block of statements around a change is written twice, with the change and without it.
A declaration that a mutant adds outside functions is always there.
"""

import difflib
import os
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from cpp_tokens import Tokens
from mutations import SWITCH_HEADER

_DECLARATIONS = re.compile(r"(?:\s*(?:#include <\w+>|[^;{}]+;))+\s*")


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


def _blocks(path: str, text: str) -> list[range]:
    """The characters between the braces of each block that can be written twice, largest first."""
    tokens = Tokens(path, text)
    found = []
    for brace in tokens.blocks:
        is_switch = tokens[brace - 1] == ")" and tokens[tokens.partner[brace - 1] - 1] == "switch"
        if not is_switch:
            found.append(range(tokens.all[brace].end, tokens.all[tokens.partner[brace]].start))
    return sorted(found, key=lambda block: (-len(block), block.start))


def _changed_blocks(path: str, text: str, mutated: str) -> list[tuple[range, str]] | None:
    """The new text of one block in each changed function, and for an empty range the declarations
    that are added there.  None if anything else has changed."""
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


def fits(path: str, text: str, mutated: str) -> bool:
    """Whether a switch can turn this change on."""
    return path.endswith((".cc", ".h")) and _changed_blocks(path, text, mutated) is not None


def with_blocks(path: str, text: str, mutated: Mapping[int, str]) -> str:
    """`mutated` has the whole source for each mutant's number; each of them must fit."""
    choices: dict[range, list[str]] = defaultdict(list)
    insertions = []
    for number, other in sorted(mutated.items()):
        for block, body in _changed_blocks(path, text, other) or []:
            if block:
                choices[block].append(f" if (::drawn::is_on({number})) {{{body}}} else")
            else:
                insertions.append((block.start, body))
    insertions += [(block.start, "".join(each) + " {") for block, each in choices.items()]
    insertions += [(block.stop, "}") for block in choices]
    for at, inserted in sorted(insertions, reverse=True):
        text = text[:at] + inserted + text[at:]
    return f'#include "{SWITCH_HEADER}"\n{text}'
