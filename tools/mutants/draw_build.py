"""A copy of the sources that knows which of them the simulator uses, and how they are compiled."""

import json
import pathlib
import re
import shlex
import shutil
import subprocess
from collections.abc import Iterable, Sequence

from mutations import SWITCH_HEADER, Mutation, with_switches
from source_copy import Failed, SourceCopy, run

SWITCHES = pathlib.Path(__file__).resolve().with_name(f"{SWITCH_HEADER}.in")
_MUTATED = re.compile(r"(protocol|storage)/.*\.cc")
_INCLUDED = re.compile(r'^#include "((?:protocol|storage)/\S+(?<!\.pb)\.h)"', re.M)
_GENERATED = re.compile(r"^(generated/(protocol/\S+)\.pb\.h):", re.M)


def export(root: pathlib.Path, commit: str, folder: pathlib.Path) -> list[str]:
    """Writes the files of a commit into the folder, and returns their paths."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    archive = subprocess.check_output(["git", "archive", commit], cwd=root)
    subprocess.run(["tar", "-x"], input=archive, cwd=folder, check=True)
    return sorted(p.relative_to(folder).as_posix() for p in folder.rglob("*") if p.is_file())


class DrawBuild:
    """Copies and configures the sources.  A library is known by the path of its object file."""

    def __init__(self, copy: SourceCopy, jobs: int, preset: str = "release") -> None:
        self._copy = copy
        self._tree: pathlib.Path = copy.tree
        self._work: pathlib.Path = copy.work
        self._build, self._jobs = self._tree / "build" / preset, jobs
        copy.refresh({SWITCH_HEADER: SWITCHES.read_text(encoding="utf-8")})
        run(["cmake", "--preset", preset], self._tree, self._work / "configure.log")
        targets = self._ninja_tool("targets", "all")
        self.target = "bin/holdfast-run" if "bin/holdfast-run:" in targets else "bin/holdfast-sim"
        self._commands: dict[str, list[str]] = {}
        self.library_of: dict[str, str] = {}  # of each source that may be mutated
        steps = self._ninja_tool("commands", self.target)
        self._find_libraries(steps)
        self._find_headers()
        self.sources = {path: self._read(path) for path in sorted(self.library_of)}
        self._generated = {header for header, schema in _GENERATED.findall(targets)
                           if f"{schema}.proto" in steps}

    def _read(self, path: str) -> str:
        return (self._tree / path).read_text(encoding="utf-8")

    def _write(self, path: str, text: str) -> None:
        self._copy.write(path, text.encode())

    def _ninja_tool(self, *arguments: str) -> str:
        return subprocess.check_output(["ninja", "-t", *arguments], cwd=self._build, text=True)

    def _ninja(self, *targets: str) -> None:
        run(["ninja", "-j", str(self._jobs), *targets], self._build, self._work / "build.log")

    def _find_libraries(self, steps: str) -> None:
        linked = set(re.findall(r" -o (\S+\.o) ", steps))
        for entry in json.loads((self._build / "compile_commands.json").read_bytes()):
            command = shlex.split(entry["command"])
            at = command.index("-o")
            library, files = command[at + 1], [entry["file"]]
            if library not in linked:
                continue
            if "/Unity/" in entry["file"]:
                files = re.findall(r'#include "(.*)"', self._read(entry["file"]))
            for file in files:
                path = file.removeprefix(f"{self._tree}/")
                if _MUTATED.fullmatch(path):
                    self.library_of[path] = library
                    self._commands[library] = command[:at] + command[at + 2:]
        if not self.library_of:
            raise Failed(f"{self.target} links no source of protocol/ or storage/")

    def _find_headers(self) -> None:
        """A header counts as part of the first library that includes it."""
        paths = sorted(self.library_of)
        for path in paths:
            for header in _INCLUDED.findall(self._read(path)):
                if header not in self.library_of:
                    self.library_of[header] = self.library_of[path]
                    paths.append(header)

    def build_headers(self) -> None:
        """The generated and the precompiled ones, which check() needs."""
        inputs = self._ninja_tool("query", *self._commands)
        if headers := sorted(self._generated.union(re.findall(r"\S+\.gch$", inputs, re.M))):
            self._ninja(*headers)

    def check(self, library: str, mutations: Sequence[Mutation]) -> str:
        """The compiler's errors for the library with these mutations, without generating code."""
        for path, text in self.sources.items():
            here = {number: m for number, m in enumerate(mutations, 1) if m.path == path}
            self._write(path, with_switches(text, here) if here else text)
        done = subprocess.run(["env", "LC_ALL=C", *self._commands[library], "-fsyntax-only", "-w"],
                              cwd=self._build, capture_output=True, text=True, errors="replace")
        if done.returncode != 0 and "error: " not in done.stderr or "fatal error" in done.stderr:
            raise Failed(f"the compiler failed on {library}:\n{done.stderr[-3000:]}")
        return done.stderr if done.returncode != 0 else ""

    def build_with(self, options: str, paths: Iterable[str], more: str = "") -> pathlib.Path:
        """The simulator, with compiler options for the libraries of these sources.

        `more` is CMake code, in which ${program} is the target of the simulator.
        """
        targets = {self.library_of[path].partition("CMakeFiles/")[2].partition(".dir/")[0]
                   for path in paths}
        lines = [f"target_compile_options({name} PRIVATE -w {options})"
                 for name in sorted(targets)]
        lines += [f"set(program {self.target.removeprefix('bin/')})", more]
        self._write("CMakeLists.txt", self._read("CMakeLists.txt") + "\n".join(lines) + "\n")
        self._ninja(self.target)
        return self._build / self.target
