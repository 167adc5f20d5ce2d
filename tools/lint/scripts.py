"""flake8 and mypy on Python, eslint on JavaScript, shellcheck on shell scripts.

The scripts of unlinted.txt are left alone.
"""

import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import threading
from collections.abc import Iterable, Iterator

from tree import Finding, Tree

UNLINTED = "tools/lint/unlinted.txt"
JAVASCRIPT = (".js", ".mjs", ".cjs")
TESTS = ("_test.py", "_testing.py")

_HERE = pathlib.Path(__file__).resolve().parent
_PYTHON_RULES = _HERE / "python.cfg"
_JAVASCRIPT_RULES = _HERE / "eslint.json"
# Types of what scripts import, for the next run.
_CACHE = "build/mypy"


def _entries(tree: Tree) -> dict[str, int]:
    """Path to line, of the scripts that are left alone."""
    if UNLINTED not in tree.files:
        return {}
    lines = enumerate(tree.read(UNLINTED).splitlines(), 1)
    return {path: number for number, path in lines if path and not path.startswith("#")}


def _scripts(tree: Tree, suffixes: str | tuple[str, ...]) -> list[str]:
    entries = _entries(tree)
    return [path for path in tree.files if path.endswith(suffixes) and path not in entries]


def _run(tree: Tree, command: Iterable[object]) -> subprocess.CompletedProcess[str]:
    # Where Debian has the modules of eslint; a node from elsewhere does not look there.
    environment = os.environ | {"NODE_PATH": "/usr/share/nodejs"}
    return subprocess.run([str(part) for part in command], cwd=tree.root, env=environment,
                          capture_output=True, text=True, stdin=subprocess.DEVNULL)


def _failed(tool: str, run: subprocess.CompletedProcess[str]) -> Finding:
    output = (run.stdout + run.stderr).strip()
    return Finding(UNLINTED, 1, tool, f"{tool} failed (exit {run.returncode}): {output[-2000:]}")


def check_list(tree: Tree) -> Iterator[Finding]:
    """The list only shrinks."""
    for path, line in _entries(tree).items():
        if path not in tree.files:
            yield Finding(UNLINTED, line, "unlinted",
                          f"{path} does not exist; remove the line, or write where the file is now")


def check_flake8(tree: Tree) -> Iterator[Finding]:
    if not (paths := _scripts(tree, ".py")):
        return
    run = _run(tree, ["flake8", "--config", _PYTHON_RULES,
                      "--format", "%(path)s:%(row)d:%(code)s:%(text)s", *paths])
    found = re.findall(r"^(.+?):(\d+):(\w+):(.*)$", run.stdout, re.M)
    for path, line, rule, text in found:
        yield Finding(path, int(line), rule, text)
    if run.returncode != 0 and not found:
        yield _failed("flake8", run)


def check_eslint(tree: Tree) -> Iterator[Finding]:
    if not (paths := _scripts(tree, JAVASCRIPT)):
        return
    run = _run(tree, ["eslint", "--no-eslintrc", "--no-ignore", "--config", _JAVASCRIPT_RULES,
                      "--format", "json", *paths])
    if run.returncode not in (0, 1):
        yield _failed("eslint", run)
        return
    for file in json.loads(run.stdout):
        path = pathlib.Path(file["filePath"]).relative_to(tree.root).as_posix()
        for message in file["messages"]:
            yield Finding(path, message.get("line", 1), message["ruleId"] or "eslint",
                          message["message"])


def _is_shell_script(tree: Tree, path: str) -> bool:
    with open(tree.root / path, "rb") as file:
        return path.endswith(".sh") or bool(re.match(rb"#!.*\b(ba|da)?sh\b", file.readline(100)))


def check_shellcheck(tree: Tree) -> Iterator[Finding]:
    # Many shell scripts have no suffix, so every file is a candidate.
    if not (paths := [path for path in _scripts(tree, "") if _is_shell_script(tree, path)]):
        return
    run = _run(tree, ["shellcheck", "--norc", "--format", "json1", "--", *paths])
    if run.returncode not in (0, 1):
        yield _failed("shellcheck", run)
        return
    for found in json.loads(run.stdout)["comments"]:
        yield Finding(found["file"], found["line"], f"SC{found['code']}", found["message"])


def _check_types(tree: Tree, paths: list[str]) -> list[Finding]:
    # Most of a run goes into the standard library, so each thread keeps its cache for the next.
    cache = f"{_CACHE}/{threading.current_thread().name}"
    run = _run(tree, ["mypy", "--config-file", _PYTHON_RULES, "--cache-dir", cache,
                      "--show-error-codes", "--no-error-summary", *paths])
    found = re.findall(r"^(.+?):(\d+): error: (.*?)(?:  \[([\w-]+)\])?$", run.stdout, re.M)
    if run.returncode != 0 and not found:
        return [_failed("mypy", run)]
    return [Finding(path, int(line), rule or "mypy", text) for path, line, text, rule in found]


def check_mypy(tree: Tree) -> Iterator[Finding]:
    # Scripts import their neighbours by name, and two folders may use the same name.
    folders: dict[str, list[str]] = {}
    for path in _scripts(tree, ".py"):
        if not path.endswith(TESTS) and not os.path.basename(path).startswith("test_"):
            folders.setdefault(os.path.dirname(path), []).append(path)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count() or 1, "thread") as pool:
        for found in pool.map(lambda paths: _check_types(tree, paths), folders.values()):
            yield from found
