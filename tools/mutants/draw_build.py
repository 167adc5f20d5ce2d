"""The copy of the sources in which a simulator is built with all drawn mutants, or for gcov."""

import json
import pathlib
import re
import shlex
import shutil
import subprocess
from collections.abc import Iterable, Mapping, Sequence

from mutations import SWITCH_HEADER, Mutation, with_switches
from owning_tests import owning_tests
from source_copy import Failed, SourceCopy, run

SWITCHES = pathlib.Path(__file__).resolve().with_name(f"{SWITCH_HEADER}.in")
_MUTATED = re.compile(r"(protocol|storage)/.*\.cc")
_INCLUDED = re.compile(r'^#include "((?:protocol|storage)/\S+(?<!\.pb)\.h)"', re.M)
_GENERATED = re.compile(r"^(generated/(protocol/\S+)\.pb\.h):", re.M)
_PLAYER = "tools/holdfast-sim/base/play.cc"
_PLAYS_SEED = re.compile(r"Player::play\(std::uint64_t seed\b[^{;]*\{")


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
        self._tree: pathlib.Path = copy.tree
        self._work: pathlib.Path = copy.work
        self._build, self._jobs = self._tree / "build" / preset, jobs
        copy.refresh()
        # A mutant may leave a variable unused or hidden.
        run(["cmake", "--preset", preset, "-DCMAKE_CXX_FLAGS=-w"], self._tree,
            self._work / "configure.log")
        targets = self._ninja_tool("targets", "all")
        self._target = "bin/holdfast-run" if "bin/holdfast-run:" in targets else "bin/holdfast-sim"
        self._commands: dict[str, list[str]] = {}
        self.library_of: dict[str, str] = {}  # of each source that may be mutated
        steps = self._ninja_tool("commands", self._target)
        self._find_libraries(steps)
        self._find_headers()
        self.sources = {path: self._read(path) for path in sorted(self.library_of)}
        shutil.copyfile(SWITCHES, self._tree / SWITCH_HEADER)
        self._build_headers(targets, steps)

    def _read(self, path: str) -> str:
        return (self._tree / path).read_text(encoding="utf-8")

    def _write(self, path: str, text: str) -> None:
        if self._read(path) != text:
            (self._tree / path).write_text(text, encoding="utf-8")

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
            raise Failed(f"{self._target} links no source of protocol/ or storage/")

    def _find_headers(self) -> None:
        """A header counts as part of the first library that includes it."""
        paths = sorted(self.library_of)
        for path in paths:
            for header in _INCLUDED.findall(self._read(path)):
                if header not in self.library_of:
                    self.library_of[header] = self.library_of[path]
                    paths.append(header)

    def _build_headers(self, targets: str, steps: str) -> None:
        """The generated and the precompiled ones, which check() needs."""
        headers = {header for header, schema in _GENERATED.findall(targets)
                   if f"{schema}.proto" in steps}
        headers.update(re.findall(r"\S+\.gch$", self._ninja_tool("query", *self._commands), re.M))
        if headers:
            self._ninja(*sorted(headers))

    def _plant(self, mutations: Mapping[int, Mutation]) -> None:
        for path, text in self.sources.items():
            here = {number: m for number, m in mutations.items() if m.path == path}
            self._write(path, with_switches(text, here) if here else text)

    def check(self, library: str, mutations: Sequence[Mutation]) -> str:
        """The compiler's errors for the library with these mutations, without generating code."""
        self._plant(dict(enumerate(mutations, 1)))
        done = subprocess.run(["env", "LC_ALL=C", *self._commands[library], "-fsyntax-only", "-w"],
                              cwd=self._build, capture_output=True, text=True, errors="replace")
        if done.returncode != 0 and "error: " not in done.stderr or "fatal error" in done.stderr:
            raise Failed(f"the compiler failed on {library}:\n{done.stderr[-3000:]}")
        return done.stderr if done.returncode != 0 else ""

    def build(self, mutations: Mapping[int, Mutation]) -> pathlib.Path:
        """The simulator with all these mutants."""
        self._plant(mutations)
        # If this function is not found, the log names no seeds, and each hunt runs all of them.
        if (self._tree / _PLAYER).exists():
            player = _PLAYS_SEED.sub(r"\g<0> ::drawn::begin_seed(seed);", self._read(_PLAYER))
            self._write(_PLAYER, with_switches(player, {}))
        return self._build_simulator()

    def _build_simulator(self) -> pathlib.Path:
        self._ninja(self._target)
        return self._build / self._target

    def build_tests(self) -> list[str]:
        """The programs of the tests that own the mutated code."""
        names = owning_tests(self._build)
        self._ninja(*names)
        return [str(self._build / "test" / name) for name in names]

    def build_with(self, options: str, paths: Iterable[str], more: str = "") -> pathlib.Path:
        """The simulator, with compiler options for the libraries of these sources.

        `more` is CMake code, in which ${program} is the target of the simulator.
        """
        targets = {self.library_of[path].partition("CMakeFiles/")[2].partition(".dir/")[0]
                   for path in paths}
        lines = [f"target_compile_options({name} PRIVATE {options})" for name in sorted(targets)]
        lines += [f"set(program {self._target.removeprefix('bin/')})", more]
        self._write("CMakeLists.txt", self._read("CMakeLists.txt") + "\n".join(lines) + "\n")
        return self._build_simulator()
