"""Sources that the build compiles as one file (holdfast_compile_together).

There, a function that one source keeps to itself hides every other of its name from the sources
that follow.  The compiler objects only if the arguments do not fit, so this check does.
"""

import json
import pathlib
import re
from collections.abc import Iterator
from typing import Any

from tree import BUILD, Finding, Tree

Entry = dict[str, Any]

_UNNAMED = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.M | re.S)
_FUNCTION = re.compile(r"^(?!using |static_assert)\w[^=(\n]*[ &*]([a-z]\w*)\(", re.M)


def _parts(entry: Entry) -> list[str]:
    """The sources of a file that CMake wrote to join them; none for another file."""
    if "/Unity/unity_" not in entry["file"]:
        return []
    return re.findall(r'^#include "(.+)"$', pathlib.Path(entry["file"]).read_text(), re.M)


def sources_of(entry: Entry) -> list[str]:
    return _parts(entry) or [entry["file"]]


def database(tree: Tree) -> list[Entry]:
    # Has CMake write them again if one of its lists has changed.
    tree.ninja("build.ninja")
    entries: list[Entry] = json.loads((tree.root / BUILD / "compile_commands.json").read_text())
    return entries


def compile_commands(tree: Tree) -> Iterator[Entry]:
    """The build's commands, as they would be if it compiled every source alone."""
    for entry in database(tree):
        for file in sources_of(entry):
            yield entry | {"file": file, "command": entry["command"].replace(entry["file"], file)}


def hidden_in(tree: Tree, paths: list[str]) -> Iterator[Finding]:
    owners: dict[str, str] = {}
    for path in paths:
        source = tree.source(path)
        for call in re.finditer(r"(?<![\w.:>])([a-z]\w*)\(", source.code):
            if owner := owners.get(call[1]):
                text = f"{owner} has a {call[1]}() of its own, and is compiled with this file"
                yield Finding(path, source.line_at(call.start()), "together", f"{text}; rename one")
        for unnamed in _UNNAMED.findall(source.text):
            owners |= dict.fromkeys(_FUNCTION.findall(unnamed), path)


def check(tree: Tree) -> Iterator[Finding]:
    for entry in database(tree):
        yield from hidden_in(tree, [part.removeprefix(f"{tree.root}/") for part in _parts(entry)])
