"""Seeds lower each constant limit of the product, or fixed_limits.txt says why they do not.

Short runs never reach a limit of production, so the code at that limit would stay untested."""

import re
from collections.abc import Iterator

from tree import Finding, Source, Tree

TABLE = "tools/lint/fixed_limits.txt"
PRODUCT = ("protocol/", "storage/")
# Only whole numbers count: seeds do not lower times.
_LIMIT = re.compile(r"\bconstexpr\s+(?:(?:std::)?(?:u?int\d+_t|size_t)|int|unsigned)\s+"
                    r"(k\w*(?:Max|Most|Limit)(?:[A-Z]\w*)?)\s*[={]")
_LOWERED = re.compile(r"\bLimit::k\w+,\s*(?:\w+::)*(k\w+)")


def _is_lowered(name: str, home: Source, sources: list[Source]) -> bool:
    """A constant may be lowered in its own file, or in one that includes that file."""
    include = f'"{home.path}"'
    return any(name in _LOWERED.findall(source.code) for source in sources
               if source is home or any(header == include for _, header in source.includes))


def _listed(tree: Tree) -> dict[tuple[str, str], int]:
    """The line of each (path, constant) in the table."""
    lines = tree.read(TABLE).splitlines() if TABLE in tree.files else []
    rows = [(number, line.split()) for number, line in enumerate(lines, 1)
            if not line.startswith("#")]
    return {(words[0], name): number for number, words in rows for name in words[1:]}


def check(tree: Tree) -> Iterator[Finding]:
    sources = [source for source in tree.sources if source.path.startswith(PRODUCT)
               and not source.is_test and "/tests/" not in source.path]
    listed = _listed(tree)
    fixed = set()
    for source in sources:
        for match in _LIMIT.finditer(source.code):
            if _is_lowered(match[1], source, sources):
                continue
            fixed.add((source.path, match[1]))
            if (source.path, match[1]) not in listed:
                yield Finding(source.path, source.line_at(match.start()), "limit",
                              f"no seed lowers {match[1]}; give it a row in "
                              "protocol/env/lowered_limits.h, or list it under its reason in "
                              + TABLE)
    for path, name in listed.keys() - fixed:
        yield Finding(TABLE, listed[path, name], "limit",
                      f"{path} has no fixed limit {name}; remove the name here")
