"""A room for each job: folders stay small, and no two of them include each other, directly or not.

What is in a circle can only be read, built and tested as one."""

import collections
from collections.abc import Iterator

from tree import Finding, Tree

SOURCES_MAX = 45
COUNTED = (".h", ".cc", ".py", ".js")

# Folder -> folder that it includes -> the first place where it does.
Graph = dict[str, dict[str, tuple[str, int, str]]]


def _folder(path: str) -> str:
    return path.rpartition("/")[0]


def _sizes(tree: Tree) -> Iterator[Finding]:
    sources = [path for path in tree.files if path.endswith(COUNTED)]
    for folder, count in collections.Counter(map(_folder, sources)).items():
        if count > SOURCES_MAX:
            first = next(path for path in sources if _folder(path) == folder)
            yield Finding(first, 1, "room-size",
                          f"{folder}/ has {count} sources, {SOURCES_MAX} at most; give one of its "
                          "jobs a folder of its own")


def _graph(tree: Tree) -> Graph:
    graph: Graph = {}
    for source in tree.sources:
        own = _folder(source.path)
        for line, name in source.includes:
            header = name[1:-1]
            theirs = _folder(header)
            if name[0] == '"' and header in tree.files and theirs != own:
                graph.setdefault(own, {}).setdefault(theirs, (source.path, line, header))
    return graph


def _way(graph: Graph, begin: str, end: str) -> list[str]:
    """The shortest chain of folders that include each other; empty: there is none."""
    ways = collections.deque([[begin]])
    seen = {begin}
    while ways:
        way = ways.popleft()
        if way[-1] == end:
            return way
        for folder in sorted(graph.get(way[-1], {}).keys() - seen):
            seen.add(folder)
            ways.append([*way, folder])
    return []


def _cycles(tree: Tree) -> Iterator[Finding]:
    graph = _graph(tree)
    for own, included in graph.items():
        for theirs, (path, line, header) in included.items():
            if back := _way(graph, theirs, own):
                yield Finding(path, line, "room-cycle",
                              f'"{header}" closes a circle: {" -> ".join([own, *back])}; move what '
                              "is needed further in, or a test further out")


def check(tree: Tree) -> Iterator[Finding]:
    yield from _sizes(tree)
    yield from _cycles(tree)
