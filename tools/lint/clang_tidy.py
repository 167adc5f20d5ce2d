"""clang-tidy (.clang-tidy) on the sources that the build compiles.

It is the slow one: most of its time goes into parsing the same headers again.  So it comes in two sizes.
check() looks for names, sizes and clang's own warnings in all but tests, and reads a library as one file
where the build does.  check_all() runs every check of .clang-tidy on every file by itself, which also shows
that each source includes what it uses.

A clean or unclean verdict is kept in the user's cache, as ccache keeps objects.  Its key is everything
it depends on inside the tree, so that only what changed is looked at again, in any clone.
"""

import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import re
import subprocess

import together
from tree import Finding

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "holdfast/clang-tidy"
COMMANDS = "build/lint-commands"
# Without a finding of its own.
FAILED = "clang-tidy failed: "

QUICK = "-*,clang-diagnostic-*,readability-identifier-naming,readability-function-size"
ALL = ""  # what .clang-tidy says


# GCC's alone: headers that it has parsed, its parameters, and warnings that clang does not have.
_OF_GCC = re.compile(r" -Winvalid-pch| -include \S+/cmake_pch\.hxx| --param=\S+| -Wno-(?:restrict|maybe-uninitialized|stringop-\w+)")
# With huge pages for its heap, clang-tidy takes a tenth less time.
_HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}


@functools.cache
def _gcc_folder(compiler):
    """By itself, clang takes the standard library of the system's GCC, which may be too old."""
    library = subprocess.check_output([compiler, "-print-libgcc-file-name"], text=True)
    return pathlib.Path(library.strip()).resolve().parent


def _units(tree, database):
    """{compiled file: (its command, our sources in it)}, without generated code.  Writes COMMANDS for clang-tidy."""
    units = {}
    for entry in database:
        compiler, _, flags = _OF_GCC.sub("", entry["command"]).partition(" ")
        entry["command"] = f"{compiler} --gcc-install-dir={_gcc_folder(compiler)} {flags}"
        paths = [file.removeprefix(f"{tree.root}/") for file in together.sources_of(entry)]
        if ours := [path for path in paths if path in tree.files]:
            units.setdefault(entry["file"], (entry["command"], ours))
    folder = tree.root / COMMANDS
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "compile_commands.json").write_text(json.dumps(database))
    return units


def _closure(tree, path, memo):
    """The path and every file of the tree it includes, directly or not."""
    if path in memo:
        return memo[path]
    seen, queue = {path}, [path]
    while queue:
        for _, name in tree.source(queue.pop()).includes:
            header = name[1:-1]
            if name[0] == '"' and header not in seen and (tree.root / header).is_file():
                seen.add(header)
                queue.append(header)
    memo[path] = sorted(seen)
    return memo[path]


@functools.cache
def _version():
    return subprocess.run(["clang-tidy-22", "--version"], capture_output=True, text=True, check=True).stdout


def _key(tree, paths, command, checks, memo):
    digest = hashlib.sha256(pathlib.Path(__file__).read_bytes())
    command = command.replace(str(tree.root), "")
    digest.update(f"{_version()}\0{command}\0{checks}\0{tree.read('.clang-tidy')}\0".encode())
    for file in [*paths, *sorted({file for path in paths for file in _closure(tree, path, memo)})]:
        digest.update(f"{file}\0{tree.read(file)}\0".encode())
    # What a schema generates changes with it.
    for file in tree.files:
        if file.endswith(".proto"):
            digest.update(tree.read(file).encode())
    return digest.hexdigest()


def _generated_headers(tree):
    """Outputs of custom commands that sources include; clang-tidy needs them to exist."""
    listed = tree.ninja("-t", "targets", "rule", "CUSTOM_COMMAND").stdout.split()
    return [name for name in listed if name.endswith(".h")]


def _analyse(tree, file, path, checks):
    run = subprocess.run(
        ["clang-tidy-22", "--quiet", f"--checks={checks}", "-p", COMMANDS, file],
        cwd=tree.root, capture_output=True, text=True, env=_HUGE_PAGES | os.environ,
    )
    found = []
    diagnostics = list(re.finditer(r"^(\S+?):(\d+):\d+: (?:error|warning): (.*?) \[([\w.,-]+)\]$", run.stdout, re.M))
    for m in diagnostics:
        where = os.path.normpath(m.group(1)).removeprefix(f"{tree.root}/")
        check = m.group(4).replace(",-warnings-as-errors", "")
        if where in tree.files:
            found.append((where, int(m.group(2)), check, m.group(3)))
        # clang stumbled inside a library, over what this file gave it.  What a library itself uses is not ours to renew.
        elif check != "clang-diagnostic-deprecated-declarations":
            found.append((path, 1, check, f"{where}:{m.group(2)}: {m.group(3)}"))
    # Any diagnostic makes it exit with 1, also one that is left out above.
    if run.returncode not in (0, 1 if diagnostics else 0):
        found.append((path, 1, "clang-tidy", FAILED + (run.stdout + run.stderr).strip()[-2000:]))
    return found


def _verdict(tree, compiled, unit, checks, memo):
    command, paths = unit
    file = CACHE / _key(tree, paths, command, checks, memo)
    if not file.exists():
        found = _analyse(tree, compiled, paths[0], checks)
        # That it did not come to an end (killed, say) is true of this time only.
        if any(text.startswith(FAILED) for _, _, _, text in found):
            return found
        part = file.with_suffix(f".{os.getpid()}.part")
        part.write_text(json.dumps(found))
        part.rename(file)
    file.touch()
    return json.loads(file.read_text())


def _forget_old(folder, keep=4000):
    """Keeps the verdicts used last."""
    files = sorted(folder.iterdir(), key=lambda f: f.stat().st_mtime, reverse=True)
    for file in files[keep:]:
        file.unlink(missing_ok=True)


def _check(tree, units, checks):
    CACHE.mkdir(parents=True, exist_ok=True)
    if headers := _generated_headers(tree):
        made = tree.ninja(*headers)
        if made.returncode != 0:
            yield Finding("CMakeLists.txt", 1, "clang-tidy",
                          f"generated headers cannot be made:\n{made.stdout[-2000:]}")
            return
    memo = {}
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count() or 1) as pool:
        verdicts = pool.map(lambda item: _verdict(tree, *item, checks, memo), sorted(units.items()))
        found = {tuple(finding) for verdict in verdicts for finding in verdict}
    _forget_old(CACHE)
    for path, line, rule, text in sorted(found):
        yield Finding(path, line, rule, text)


def reading(tree, units, changed):
    """The units with a changed source, and for each changed header that these do not include, the smallest that does."""
    memo = {}
    reads = {file: {one for path in paths for one in _closure(tree, path, memo)} for file, (_, paths) in units.items()}
    chosen = {file for file, (_, paths) in units.items() if changed.intersection(paths)}
    for path in sorted(changed):
        readers = [file for file in sorted(units) if path in reads[file]]
        if readers and not chosen.intersection(readers):
            chosen.add(min(readers, key=lambda file: len(reads[file])))
    return {file: units[file] for file in chosen}


def check(tree, changed=None):
    units = {file: unit for file, unit in _units(tree, together.database(tree)).items()
             if not all(tree.source(path).is_test for path in unit[1])}
    yield from _check(tree, units if changed is None else reading(tree, units, changed), QUICK)


def check_all(tree):
    yield from _check(tree, _units(tree, list(together.compile_commands(tree))), ALL)
