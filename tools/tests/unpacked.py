"""The servers that ./dev unpacks instead of installing them (tools/packages.txt)."""

import os
import pathlib

_FOLDER = pathlib.Path(__file__).resolve().parents[2] / "build/unpacked"
PATH = f"{_FOLDER}/usr/bin:{_FOLDER}/usr/sbin"


def add_to_path() -> None:
    os.environ["PATH"] = f"{PATH}:{os.environ['PATH']}"
