"""The sources that a measurement of the simulator uses: the working tree, or a commit."""

import argparse
import pathlib
import subprocess

from draw_build import export
from mutant_bench import ROOT, Tree
from source_copy import Failed, SourceCopy


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"'{text}' is not a number above 0")
    return int(text)


def git(*arguments: str) -> str:
    """Empty if git fails."""
    done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True)
    return done.stdout.strip() if done.returncode == 0 else ""


def commit_of(revision: str) -> str:
    if commit := git("rev-parse", "--verify", "--end-of-options", f"{revision}^{{commit}}"):
        return commit[:10]
    raise Failed(f"--commit: {revision!r} is no commit of this repository; git log lists them")


def name_of(commit: str) -> str:
    if commit:
        return f"commit {commit}"
    return f"working tree at {git('describe', '--always', '--dirty') or 'no commit'}"


def copy_of(commit: str, folder: pathlib.Path) -> tuple[str, SourceCopy]:
    """The name of the sources, and a copy in `folder`.  Without a commit: the working tree."""
    root = folder / "commit" if commit else ROOT
    files = export(ROOT, commit, root) if commit else Tree(ROOT).files
    return name_of(commit), SourceCopy(root, files, folder)
