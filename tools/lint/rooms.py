"""Each folder is a topic with a line in architecture.md, and no two folders include each other.

What is in a circle can only be read, built and tested as one."""

import collections
import re
from collections.abc import Iterator

from tree import Finding, Tree

SOURCES_MAX = 45
COUNTED = (".h", ".cc", ".py", ".js")
ARCHITECTURE = "docs/internals/architecture.md"
# Other pages describe the folders of tests, examples, benchmarks and single releases.
_DESCRIBED_ELSEWHERE = re.compile(
    r"(^|/)tests(/|$)|/\d+\.\d+\.\d+(/|$)|^tools/(examples|bench|fuzz)(/|$)")

# Folder -> folder that it includes -> the first place where it does.
Graph = dict[str, dict[str, tuple[str, int, str]]]


def _folder(path: str) -> str:
    return path.rpartition("/")[0]


def warnings(tree: Tree) -> Iterator[Finding]:
    """A large folder may have several topics.  Its size alone fails no check."""
    sources = [path for path in tree.files if path.endswith(COUNTED)]
    for folder, count in collections.Counter(map(_folder, sources)).items():
        if count > SOURCES_MAX:
            first = next(path for path in sources if _folder(path) == folder)
            yield Finding(first, 1, "room-size",
                          f"warning: {folder}/ has {count} sources, more than {SOURCES_MAX}; if it "
                          "has several topics, give one a folder of its own")


def _topics(tree: Tree) -> Iterator[Finding]:
    if ARCHITECTURE not in tree.files:
        return
    named = set(re.findall(r"`([\w/-]+?)/?`", tree.read(ARCHITECTURE)))
    first_in = {_folder(source.path): source.path for source in reversed(tree.sources)}
    for folder, path in first_in.items():
        if folder not in named and not _DESCRIBED_ELSEWHERE.search(folder):
            yield Finding(path, 1, "room-topic",
                          f"{ARCHITECTURE} does not name `{folder}`; add a line with its topic")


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
    yield from _topics(tree)
    yield from _cycles(tree)
