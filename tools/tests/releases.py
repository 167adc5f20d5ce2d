"""Another release beside this one: its programs, built from its commit, and who runs which."""

import fcntl
import itertools
import os
import pathlib
import shlex
import subprocess
import sys
from collections.abc import Iterable

ROOT = pathlib.Path(__file__).resolve().parents[2]
# What chaos.py runs.
TARGETS = ("holdfast", "holdfastd", "holdfast-sim", "chaos_client")
PREVIOUS_VERSION, PREVIOUS_COMMIT = (ROOT / "tools/previous_release.txt").read_text().split()[-2:]


class ReleaseError(Exception):
    """Why there are no programs of the other release."""


def git(folder: pathlib.Path, *arguments: str) -> str:
    command = ["git", "-c", f"safe.directory={folder}", "-C", str(folder), *arguments]
    done = subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    if done.returncode != 0:
        raise ReleaseError(f"{shlex.join(command)}: {done.stderr.strip()}")
    return done.stdout.strip()


def has_previous() -> bool:
    """A shallow clone and a copy of the sources lack the previous release."""
    try:
        git(ROOT, "cat-file", "-e", PREVIOUS_COMMIT)
    except ReleaseError:
        return False
    return True


def previous_files(*paths: str) -> dict[str, str]:
    """The texts of the previous release at or below these paths, by their paths."""
    listed = git(ROOT, "ls-tree", "-r", "--name-only", PREVIOUS_COMMIT, "--", *paths)
    return {path: git(ROOT, "show", f"{PREVIOUS_COMMIT}:{path}") + "\n"
            for path in listed.splitlines()}


def check_out(commit: str, root: pathlib.Path) -> pathlib.Path:
    """The sources of the commit, in a clone that borrows the history of `root`."""
    try:
        name = git(root, "rev-parse", "--verify", "--end-of-options", f"{commit}^{{commit}}")
    except ReleaseError as error:
        raise ReleaseError(f"there is no commit '{commit}' in {root}; fetch it, or name another "
                           f"({error})") from None
    tree = root / "build" / "releases" / name[:12]
    if not (tree / ".git").exists():
        git(root, "clone", "--quiet", "--shared", "--no-checkout", str(root), str(tree))
    git(tree, "checkout", "--quiet", "--force", "--detach", name)
    return tree


def run(log: pathlib.Path, tree: pathlib.Path, *command: str) -> None:
    with open(log, "w", encoding="utf-8") as output:
        done = subprocess.run(command, cwd=tree, stdin=subprocess.DEVNULL, stdout=output,
                              stderr=subprocess.STDOUT)
    if done.returncode != 0:
        end = log.read_text(errors="replace")[-3000:]
        raise ReleaseError(f"{end}\n{shlex.join(command)} failed (exit {done.returncode}) in "
                           f"{tree}; the whole output is in {log}")


def build(commit: str, root: pathlib.Path = ROOT, *, preset: str = "release",
          targets: Iterable[str] = TARGETS) -> pathlib.Path:
    """The folder with the programs of the commit.  They are kept: only the first call is slow."""
    releases = root / "build" / "releases"
    releases.mkdir(parents=True, exist_ok=True)
    with open(releases / ".lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        tree = check_out(commit, root)
        folder = tree / "build" / preset
        if not (folder / "build.ninja").exists():
            print(f"building {commit} in {tree}, which may take a quarter of an hour; "
                  "the next run finds it there", file=sys.stderr, flush=True)
            folder.mkdir(parents=True, exist_ok=True)
            run(folder / "configure.log", tree, "cmake", "--preset", preset, "-B", str(folder))
        run(folder / "build.log", tree, "ninja", "-C", str(folder), "-j",
            str(os.cpu_count() or 1), *targets)
    return folder


def previous_programs() -> pathlib.Path:
    """The folder that HOLDFAST_PREVIOUS names, or else that of a build of the previous release."""
    named = os.environ.get("HOLDFAST_PREVIOUS")
    folder = pathlib.Path(named).resolve() if named else build(
        PREVIOUS_COMMIT, preset="fast", targets=("holdfast", "holdfastd", "api/staged")) / "bin"
    said = subprocess.check_output([folder / "holdfastd", "--version"], text=True)
    if said.split()[1] != PREVIOUS_VERSION:
        raise ReleaseError(f"{folder} has {said.strip()}, and not {PREVIOUS_VERSION}")
    return folder


class Rollout:
    """Who runs which release: all members begin with the older one, are upgraded one after the
    other, then downgraded, and so on."""

    def __init__(self, members: Iterable[int], older: pathlib.Path, newer: pathlib.Path) -> None:
        members = list(members)
        self.builds = dict.fromkeys(members, older)
        self._steps = itertools.cycle(itertools.product((newer, older), members))
        self._build, self.member = next(self._steps)

    def advance(self) -> None:
        """Gives `member` the other release, and goes on to the next one."""
        self.builds[self.member] = self._build
        self._build, self.member = next(self._steps)
