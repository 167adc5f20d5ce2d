"""The disk of `holdfast-sim exec` loses what ext4 loses, and keeps what it keeps."""

import pathlib
import subprocess

import pytest

pytestmark = pytest.mark.night("servers")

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


def build(simulator, name):
    source = pathlib.Path(__file__).with_name(f"{name}.c")
    subprocess.run(["cc", "-Wall", "-Werror", source, "-o", simulator.folder / name], check=True)


@pytest.mark.parametrize("then, is_lost", [("nothing", True), ("fdatasync", True),
                                           ("overwrite", True), ("fsync", False),
                                           ("append", False)])
def test_a_rename_is_durable_only_after_the_right_sync(simulator, then, is_lost):
    build(simulator, "rename_put")
    (simulator.folder / "t.toml").write_text(PUT_AND_LIST.replace("THEN", then))
    told = simulator("exec", "t.toml", "run", "--seed", 1, "--seeds", 30, "--no-shrink",
                     exit_code=12 if is_lost else 0).stdout
    assert ("nothing_lost" if is_lost else "30 passed") in told


def test_reserved_space_is_taken_until_its_removed_file_is_closed(simulator):
    build(simulator, "disk_space")
    (simulator.folder / "t.toml").write_text(
        'check = "none"\n[nodes]\nrun = ["sleep", "1d"]\n[calls.act]\nrun = ["./disk_space"]')
    (simulator.folder / "t.plan").write_text("""holdfast-plan 1
        scenario name t
        option nodes 2
        option length 10s
        fault disk_full at=1ms for=9s target=2 n=1000000
        operation ask at=1s node=2 call=act key=a
        """)
    told = simulator("exec", "t.toml", "replay", "t.plan", "--trace").stdout
    assert "first fits, second full, after the removal full, after the close fits" in told
