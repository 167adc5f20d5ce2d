"""The disk of `holdfast-sim exec` loses what ext4 loses, and keeps what it keeps."""

import pathlib
import subprocess

import pytest

PUT_AND_LIST = """
check = "set"
disk_errors = false
[nodes]
signals = []
run = ["sleep", "infinity"]
[calls.put]
role = "write"
serial = true
run = ["./rename_put", "THEN", "{input}"]
[calls.get]
role = "read"
run = ["ls"]
"""


@pytest.mark.parametrize("then, is_lost", [("nothing", True), ("fdatasync", True),
                                           ("overwrite", True), ("fsync", False),
                                           ("append", False)])
def test_a_rename_is_durable_only_after_the_right_sync(simulator, then, is_lost):
    source = pathlib.Path(__file__).with_name("rename_put.c")
    subprocess.run(["cc", "-Wall", "-Werror", source, "-o", simulator.folder / "rename_put"],
                   check=True)
    (simulator.folder / "t.toml").write_text(PUT_AND_LIST.replace("THEN", then))
    told = simulator("exec", "t.toml", "run", "--seed", 1, "--seeds", 30, "--no-shrink",
                     exit_code=12 if is_lost else 0).stdout
    assert ("nothing_lost" if is_lost else "30 passed") in told
