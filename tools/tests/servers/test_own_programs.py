"""The shipped holdfastd and holdfast under seeds (holdfast.toml).

The certificates are new each time.  To replay a failure, use the folder that pytest has kept."""

import datetime
import pathlib
import re
import subprocess

import pytest

COMMANDS = ("holdfast new-cluster --name demo --tls --data /data node1 node2 node3",
            "holdfast new-member demo node4")


@pytest.mark.parametrize("seeds", [4, pytest.param(100, marks=pytest.mark.night("servers"))])
def test_seeds_pass(simulator, tmp_path, seeds):
    for command in COMMANDS:
        subprocess.run(command.split(), cwd=tmp_path, check=True, stdout=subprocess.DEVNULL)
    day = datetime.date.today() + datetime.timedelta(days=2)
    text = pathlib.Path(__file__).with_name("holdfast.toml").read_text()
    (tmp_path / "holdfast.toml").write_text(f"date = {day}\n{text}")
    told = simulator("exec", "holdfast.toml", "--seed", 1, "--seeds", seeds, "--no-shrink").stdout
    for call in ("append", "backup", "read", "replace", "restore"):
        assert re.search(rf"call {call} +[1-9]", told), told
