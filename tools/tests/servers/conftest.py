"""What the tests of `holdfast-sim exec` share."""

import os
import pathlib
import shutil
import subprocess

import pytest

from page_testing import ROOT


@pytest.fixture(autouse=True)
def programs_on_the_path(programs: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    if not (programs / "holdfast-sim-exec").exists():
        pytest.skip("this machine cannot pass system calls to the simulator")
    if b"__asan_report_load" in (programs / "holdfast-sim-exec").read_bytes():
        pytest.skip("a Program cannot run with AddressSanitizer")
    monkeypatch.setenv("PATH", f"{programs}:{os.environ['PATH']}")


@pytest.fixture
def examples(tmp_path: pathlib.Path) -> None:
    """Puts the examples into the simulator's folder, and builds their client."""
    shutil.copytree(ROOT / "tools/examples/servers", tmp_path, dirs_exist_ok=True)
    subprocess.run("cc -O1 -Wall -Werror nats_client.c -lnats -o nats_client".split(),
                   cwd=tmp_path, check=True)
