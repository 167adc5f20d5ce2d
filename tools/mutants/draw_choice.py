"""Chooses mutations at random lines, and replaces those that do not compile."""

import hashlib
import itertools
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence

from mutations import Mutation, mutations_of
from source_copy import Failed

# Compiles one library with these mutations, and returns the compiler's errors, or "".
Check = Callable[[str, Sequence[Mutation]], str]
# Each kind of mutation has one of these words in its name.
_GROUPS = ("comparison", "dropped", "wrong")


def _lot(*parts: object) -> bytes:
    return hashlib.sha256(repr(parts).encode()).digest()


def _one_for_each_line(path: str, text: str, seed: int) -> Iterator[tuple[bytes, Mutation]]:
    """Each with its lot, which depends on the text of the line and not on its number, so that an
    edit elsewhere changes little of a draw."""
    by_line = defaultdict(list)
    for mutation in mutations_of(path, text):
        by_line[mutation.line].append(mutation)
    lines, repeats = text.split("\n"), Counter[str]()
    for line, choices in sorted(by_line.items()):
        words = lines[line - 1].strip()
        repeats[words] += 1
        lot = _lot(seed, path, words, repeats[words])
        yield lot, min(choices, key=lambda m: (_lot(lot, m.kind), _lot(lot, m.before, m.after)))


def in_random_order(sources: Mapping[str, str], seed: int) -> Iterator[Mutation]:
    """Mutations that share no line.  The three groups of kinds take turns; otherwise two of three
    mutations would be dropped statements."""
    drawn = [pair for path in sources for pair in _one_for_each_line(path, sources[path], seed)]
    drawn.sort(key=lambda pair: pair[0])
    groups = [[m for _, m in drawn if word in m.kind] for word in _GROUPS]
    taken: set[tuple[str, int]] = set()
    for mutation in filter(None, itertools.chain(*itertools.zip_longest(*groups))):
        covered = {(mutation.path, line) for line in range(mutation.line, mutation.last_line + 1)}
        if not covered & taken:
            taken |= covered
            yield mutation


def _named_in(errors: str, mutations: Sequence[Mutation]) -> list[Mutation]:
    places = re.findall(r"^(\S+?):(\d+):\d+: +(?:error|required from)", errors, re.M)
    return [m for m in mutations
            if any(f"/{path}".endswith(f"/{m.path}") and m.line <= int(line) <= m.last_line
                   for path, line in places)]


def _compiling(library: str, mutations: list[Mutation], check: Check) -> list[Mutation]:
    while mutations and (errors := check(library, mutations)):
        wrong = _named_in(errors, mutations)
        if not wrong:
            if plain := check(library, []):
                raise Failed(f"{library} does not compile even without mutants:\n{plain[-3000:]}")
            wrong = [m for m in mutations if check(library, [m])] or mutations
        mutations = [m for m in mutations if m not in wrong]
    return mutations


def choose(order: Iterator[Mutation], count: int, library_of: Mapping[str, str],
           check: Check) -> list[Mutation]:
    """The first `count` mutations of the order that compile."""
    good: list[Mutation] = []
    while len(good) < count:
        # With some to spare, one round is nearly always enough.
        batch = list(itertools.islice(order, (count - len(good)) * 5 // 4 + 3))
        if not batch:
            raise Failed(f"the sources have room for only {len(good)} mutants; draw fewer")
        kept: list[Mutation] = []
        for library in sorted({library_of[m.path] for m in batch}):
            kept += _compiling(library, [m for m in batch if library_of[m.path] == library], check)
        good += [m for m in batch if m in kept]
    return good[:count]
