"""What an installation offers, and what programs do that are built with holdfast::testing.

A release has some of these programs in its cpp/, and only those are asked."""

import pathlib
import re
import subprocess
import tempfile
from collections.abc import Iterable

import beside  # noqa: F401  finds cluster_testing
from behaviour import Table
from commands import of_manual
from lists import Offer
from shapes import shape_of
from simulator import COUNTS, Program, shape_of_xml

from cluster_testing import check

COMMANDS_NOTE = """Commands and flags of programs that call main_of(), protocol_main() or
program_main(), and the tests that holdfast_discover_simulations() makes."""
CODES_NOTE = "What command lines of the programs in cpp/ exit with, one after the other."
FILES_NOTE = "Files of an installation that users name, and files that those command lines write."
REPORTS_NOTE = """Fields of their reports and certificates, and the types of their values.
.* stands for names that are listed elsewhere."""

# The simulations `stale` and `stuck`, and the switch `early`, have planted bugs.
_MACHINE = [
    "--help", "none", "list --names", "describe list --seed 1", "run none", "run --seeds x",
    "run list --seed 1 --seeds 3", "run stuck --seed 1 --no-shrink --no-double-runs --out stuck",
    "run stale --seed 1 --seeds 100 --jobs 1 --failures 1 --no-shrink --json run.json "
    "--junit run.xml",
    "replay 1 --scenario list --trace --html seed.html", "replay none.plan",
    "sweep --shard 0/1 --scenario list --seeds 2 --no-double-runs --out shards",
    "merge shards --json merge.json --junit merge.xml",
    "explore none", "explore list --budget none=1",
    "explore list --budget append=1 --json certificate.json",
    "explore list --after append --budget get=1 --members 2 --files eager --audit",
    "explore list --budget append=4,crash=4 --time 1ms",
    "explore stale --budget append=1,get=1 --save stale.schedule --json certificate.json",
    "replay stale.schedule",
]
_PROTOCOL = [
    "--help", "none", "run --none", "run --seeds x", "run --with none", "run --seed 1 --seeds 5",
    "run --with early --out early --html run.html", "run --with throws --out throws",
    "run --with silent --out silent", "replay 1 --trace --html seed.html", "replay none.plan",
    "explore", "explore --states 2", "explore --with early --html explored.html",
    "replay holdfast-failures/pair-explored.plan",
]
# The simulations `forgets`, `empty`, `expects` and `unsynced`, and all switches, make a run fail.
_SIMULATION = [
    "run seats --seed 1 --seeds 3 --json service.json --junit service.xml",
    *(f"run {name} --seed 1 --no-shrink --out {name}" for name in ("forgets", "empty", "expects")),
    "replay empty/empty-1.plan",
    "explore seats --budget buy=1,tick=1,retry=1 --json service-certificate.json",
    "explore seats --after buy,snapshot --budget barrier=1 --seed 2",
    "explore empty --budget buy=1 --save empty.schedule", "replay empty.schedule",
]
_CALLS = [
    "run --seed 1 --seeds 20 --json calls.json --junit calls.xml",
    "run --with stale --seed 1 --seeds 20 --jobs 1 --no-shrink --out stale",
    "run --with stops --seed 1 --seeds 1 --no-shrink --out stops", "describe --seed 1",
    "sweep --shard 0/1 --seeds 2 --no-double-runs --out shards", "merge shards",
    "explore --json calls-certificate.json", "explore --with stale --save stale.schedule",
    "replay stale.schedule",
]
_POSIX = [
    "--help", "none", "list --names", "run served --seed 1 --seeds 3 --json posix.json",
    "run synced --seed 1 --seeds 3 --set disk.directories=journaled",
    "run unsynced --seed 1 --seeds 100 --jobs 1 --no-shrink --out unsynced",
    *(f"run served --with {bug} --seed 1 --seeds 1 --no-shrink --out {bug}"
      for bug in ("aborts", "forks")),
]
# The command lines of each program up to 0.3.0.  Later releases have cpp/command_lines.txt.
_LINES = {"machine": _MACHINE, "protocol": _PROTOCOL, "frameworks": [""],
          "simulation": _SIMULATION, "calls": _CALLS, "posix": _POSIX}
# The programs whose manual and whose `list --json` are compared.
_DESCRIBED = ("machine", "simulation", "calls", "posix")
_PUBLIC = ("include/holdfast/*.h", "include/holdfast/testing/*.h", "lib/pkgconfig/*.pc",
           "share/holdfast/*.proto")
# docs/reference/holdfast-sim.md, "Exit codes"
_PLAYED = (0, 11, 12)


def run(*command: object) -> str:
    """What the command prints; it must succeed."""
    done = subprocess.run([str(part) for part in command], capture_output=True, text=True,
                          stdin=subprocess.DEVNULL, timeout=500, check=False)
    check(done.returncode == 0, f"{command[0]} works", result=done)
    return done.stdout


def install(build_folder: pathlib.Path, prefix: pathlib.Path) -> pathlib.Path:
    run("cmake", "--install", build_folder, "--component", "dev", "--prefix", prefix)
    return prefix


def build(release: pathlib.Path, installed: pathlib.Path, folder: pathlib.Path,
          compiler: str = "c++") -> pathlib.Path:
    """Builds the programs of a release in `folder`, and returns that."""
    run("cmake", "-S", release / "cpp", "-B", folder, "-G", "Ninja",
        f"-DCMAKE_CXX_COMPILER={compiler}", f"-DCMAKE_PREFIX_PATH={installed}")
    run("ninja", "-C", folder)
    return folder


def replay(programs: pathlib.Path, written: pathlib.Path) -> None:
    """Each program understands the files that it wrote with an earlier release.

    Another core may play them to another end.  They are in a folder with the program's name."""
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder:
        for file in sorted(written.glob("*/*")):
            done = Program(programs / file.parent.name, pathlib.Path(folder)).run("replay", file)
            check(done.returncode in _PLAYED, f"{file} is played", result=done)


def _present(programs: pathlib.Path, names: Iterable[str]) -> list[str]:
    return [name for name in names if (programs / name).exists()]


def _commands(programs: pathlib.Path) -> Offer:
    offer: Offer = {}
    for name in _present(programs, _DESCRIBED):
        offer |= of_manual(name, run(programs / name, "--print-manual"))
    # Release 0.2.0 described these two commands only in their help.
    offer = {thing: how for thing, how in offer.items() if not thing.startswith("machine explore")}
    for command in ("machine explore", "protocol"):
        program, *words = command.split()
        if not (programs / program).exists():
            continue
        flags = re.findall(r"(?<![\w-])--[a-z][\w-]*", run(programs / program, *words, "--help"))
        offer |= {f"{command} {flag}": "" for flag in flags}
    tests = re.findall(r"Test +#\d+: (\S+)", run("ctest", "--test-dir", programs, "-N"))
    return offer | {f"ctest {test}": "" for test in tests}


def add_reports(folder: pathlib.Path, line: str, offer: Offer) -> None:
    """Of the files that the line has just written."""
    for flag, file in re.findall(r"(--json|--junit) (\S+)", line):
        name, text = f"{' '.join(line.split()[:2])} {flag}", (folder / file).read_text()
        if flag == "--json":
            shape_of(name, text, offer, COUNTS)
        else:
            shape_of_xml(name, text, offer)


def _command_lines(release: pathlib.Path, programs: pathlib.Path) -> list[str]:
    if (file := release / "cpp" / "command_lines.txt").exists():
        return file.read_text().splitlines()
    return [f"{program} {words}".strip()
            for program in _present(programs, _LINES) for words in _LINES[program]]


def ask(release: pathlib.Path, programs: pathlib.Path, installed: pathlib.Path) -> dict[str, Offer]:
    """By the name of the list; nothing for a release without such programs."""
    if not (lines := _command_lines(release, programs)):
        return {}
    files = {f"installed {file.relative_to(installed)}": ""
             for pattern in _PUBLIC for file in installed.glob(pattern)}
    reports: Offer = {}
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as name:
        folder = pathlib.Path(name)
        table = Table(programs, folder)
        for line in lines:
            table.run(line, "anywhere")
            add_reports(folder, line, reports)
        for program in _present(programs, _DESCRIBED):
            shape_of(f"{program} list --json", run(programs / program, "list", "--json"), reports)
        # Which seed fails is no promise.
        files |= {"written " + re.sub(r"\d+", "N", str(file.relative_to(folder))): ""
                  for file in folder.rglob("*") if file.is_file()}
    return {"library_commands": _commands(programs), "library_exit_codes": table.codes,
            "library_files": files, "library_reports": reports}
