"""The shipped holdfastd and holdfast under seeds (holdfast.toml).

The certificates are new each time.  To replay a failure, use the folder that pytest has kept."""

import datetime
import pathlib
import re
import shutil
import subprocess

import pytest

COMMANDS = ("holdfast new-cluster --name demo --tls --data /data node1 node2 node3",
            "holdfast new-member demo node4")
# The files get the names of the simulated machines last, so that no command calls these names.
PREPARATION = """
    holdfast new-cluster --name demo --output old --data /data 127.0.9.1 127.0.9.2 127.0.9.3 >steps
    holdfast prepare-restore old --deadline 10ms --input backup --output new --yes >steps
    sed 's,/data/demo-1,plain,' new/member1/demo.toml >plain.toml
    holdfast restore --never-started --config plain.toml --input backup >steps
    holdfast dump plain | grep APPEND >entries
    sed -i '/^http_address/d; s/127.0.9./node/; s,/data/demo-.,/data/demo,' {old,new}/*/*.toml
    for file in {old,new}/member*/*.toml; do printf '[tls]\\nmode = "off"\\n' >>$file; done
"""


@pytest.mark.parametrize("seeds", [4, pytest.param(100, marks=pytest.mark.night("servers"))])
def test_seeds_pass(simulator, tmp_path, seeds):
    for command in COMMANDS:
        subprocess.run(command.split(), cwd=tmp_path, check=True, stdout=subprocess.DEVNULL)
    day = datetime.date.today() + datetime.timedelta(days=2)
    text = pathlib.Path(__file__).with_name("holdfast.toml").read_text()
    (tmp_path / "holdfast.toml").write_text(f"date = {day}\n{text}")
    told = simulator("exec", "holdfast.toml", "--seed", 1, "--seeds", seeds, "--no-shrink").stdout
    for call in ("append", "backup", "read", "replace"):
        assert re.search(rf"call {call} +[1-9]", told), told


@pytest.mark.parametrize("seeds", [2, pytest.param(40, marks=pytest.mark.night("servers"))])
def test_restore_is_killed(simulator, cluster, tmp_path, seeds):
    entries = "".join(f"entry {n}\n" for n in range(50))
    assert cluster.call("append", stdin=entries).returncode == 0
    assert cluster.call("backup", "--output", tmp_path / "backup").returncode == 0
    cluster.kill_all()
    subprocess.run(["bash", "-ec", PREPARATION], cwd=tmp_path, check=True)
    shutil.copy(pathlib.Path(__file__).with_name("restore.toml"), tmp_path)
    told = simulator("exec", "restore.toml", "--seed", 1, "--seeds", seeds, "--no-shrink").stdout
    print(told)
    for call in ("append", "read", "restore"):
        assert re.search(rf"call {call} +[1-9]", told), told
