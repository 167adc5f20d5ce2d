"""Digests of the code that a proof runs.  Comments and formatting do not count."""

import ast
import functools
import hashlib
import os
import pathlib
import re
import subprocess
from collections.abc import Iterable
from dataclasses import dataclass

from build_graph import CPP, BuildGraph, Inputs, Unusable

_TOKEN = re.compile(
    r"""//[^\n]*|/\*.*?\*/|\\\n|\n
      | (?:u8|[uUL])?R"([^()\\\s]{0,16})\(.*?\)\1"
      | "(?:\\.|[^"\\\n])*" | '(?:\\.|[^'\\\n])+'
      | (?<=\#define[ ])\w+\(
      | \d(?:[eEpP][-+]|[\w'.])* | \w+
      | <=> | <<=? | >>=? | ->\*? | \+\+ | -- | && | \|\| | :: | \#\# | [-+*/%&|^<>=!]= | \S""",
    re.S | re.X)
# CMake names a file of dependencies by a hash of its absolute path.
_DEPFILE = re.compile(r"CMakeFiles/d/[0-9a-f]+\.d")
_OPEN_ESCAPE = re.compile(r'\\(?:x[0-9a-fA-F]*|[0-7]{1,2})"$')


def cpp_tokens(text: str) -> list[str]:
    """The end of a directive is a token.  A string that a formatter has split is one token."""
    tokens: list[str] = []
    in_directive = False
    for match in _TOKEN.finditer(text):
        token = match[0]
        if token.startswith(("//", "/*", "\\\n")) or (token == "\n" and not in_directive):
            continue
        in_directive = token == "#" or (in_directive and token != "\n")
        if token[0] == '"' and tokens and tokens[-1][0] == '"' \
                and not _OPEN_ESCAPE.search(tokens[-1]):
            tokens[-1] = tokens[-1][:-1] + token[1:]
        else:
            tokens.append(token)
    return tokens


def digest(*parts: object) -> str:
    return hashlib.sha256(repr(parts).encode()).hexdigest()[:16]


@dataclass(frozen=True)
class Code:
    """What a proof runs: these targets of a preset with all their DEPS, and these scripts."""

    preset: str
    targets: tuple[str, ...]
    scripts: tuple[str, ...] = ()
    # Folders whose libraries are linked only for other commands of the program.  A library that
    # `entry`, the library of the proof's command, has among its DEPS counts all the same.
    unused: tuple[str, ...] = ()
    entry: str = ""


class Checkout:
    """The files as they are when each is first read."""

    def __init__(self, root: pathlib.Path) -> None:
        self.root = root
        self.graph = functools.cache(self._graph)
        self.inputs = functools.cache(self._inputs)
        self.digest_of_code = functools.cache(self._digest_of_code)
        self.digest_of_part = functools.cache(self._digest_of_part)
        self._file = functools.cache(self._digest_of_file)
        self._compiler = functools.cache(self._name_compiler)

    def build(self, preset: str, targets: Iterable[str]) -> None:
        command = ["./dev", "build", preset, *targets]
        if subprocess.call(command, cwd=self.root, stdin=subprocess.DEVNULL) != 0:
            raise Unusable(f"{' '.join(command)} failed; fix what it printed above")

    def _graph(self, preset: str) -> BuildGraph:
        self.build(preset, ["build.ninja"])
        return BuildGraph(self.root, self.root / "build" / preset)

    def _name_compiler(self, preset: str) -> str:
        cache = (self.root / "build" / preset / "CMakeCache.txt").read_text(encoding="utf-8")
        program = re.findall(r"^CMAKE_CXX_COMPILER:\w+=(.*)", cache, re.M)[0]
        return subprocess.check_output([program, "--version"], text=True).splitlines()[0]

    def _with_imports(self, scripts: Iterable[str]) -> set[str]:
        todo, seen = [self.root / script for script in scripts], set()
        while todo:
            if (path := todo.pop()) in seen:
                continue
            seen.add(path)
            for node in ast.walk(ast.parse(path.read_bytes(), path)):
                names = ([alias.name for alias in node.names] if isinstance(node, ast.Import)
                         else [node.module or ""] if isinstance(node, ast.ImportFrom) else [])
                places = (folder / f"{name.replace('.', '/')}.py" for name in names
                          for folder in (path.parent, self.root / "tools/lint"))
                todo += filter(pathlib.Path.is_file, places)
        return set(map(str, seen))

    def left_out(self, code: Code) -> set[str]:
        """What the build makes for the code's programs, but the proof does not run."""
        if not code.unused:
            return set()
        graph = self.graph(code.preset)
        folders = tuple(f"{graph.folder}/{folder}/" for folder in code.unused)
        others = graph.made_for(code.targets) - graph.made_for([code.entry])
        return {path for path in others if path.startswith(folders)}

    def _inputs(self, code: Code) -> Inputs:
        graph = self.graph(code.preset)
        inputs = graph.inputs_of(graph.made_for(code.targets, self.left_out(code)))
        inputs.files |= self._with_imports(code.scripts)
        return inputs

    def _anywhere(self, text: str) -> str:
        """The same for every place of the checkout."""
        text = _DEPFILE.sub("depfile", text)
        return text.replace(f"{self.root}/", "").replace(str(self.root), ".")

    def _digest_of_file(self, path: str) -> str:
        content = pathlib.Path(path).read_bytes()
        if path.endswith(".py"):
            return digest(ast.dump(ast.parse(content, path)))
        if path.endswith((*CPP, ".proto")):
            text = content.decode("utf-8-sig", "backslashreplace").replace("\r\n", "\n")
            # CMake writes absolute paths into the files that it makes.
            made = path.startswith(f"{self.root}/build/")
            return digest(cpp_tokens(self._anywhere(text) if made else text))
        return hashlib.sha256(content).hexdigest()

    def digest_of_files(self, paths: Iterable[str]) -> str:
        """`paths` are absolute, or from the root."""
        whole = {os.path.join(self.root, path) for path in paths}
        return digest(sorted((self._anywhere(path), self._file(path)) for path in whole))

    def _digest_of_code(self, code: Code) -> str:
        inputs = self.inputs(code)
        return digest(self.digest_of_files(inputs.files), self._compiler(code.preset),
                      sorted(map(self._anywhere, inputs.settings)))

    def _digest_of_part(self, code: Code, pattern: str) -> str:
        """Of the code's files whose path from the root matches."""
        paths = map(self._anywhere, self.inputs(code).files)
        return self.digest_of_files(path for path in paths if re.match(pattern, path))
