"""The shipped holdfastd and holdfast under seeds (holdfast.toml, install.toml, restore.toml).

The certificates are new each time.  To replay a failure, use the folder that the test names."""

import datetime
import json
import pathlib
import re
import shutil
import subprocess
import tomllib

import pytest

pytestmark = pytest.mark.night("servers")

COMMANDS = ("holdfast new-cluster --name demo --tls --data /data node1 node2 node3",
            "holdfast new-member demo node4")
INSTALL = "holdfast install --no-systemd --etc /conf --name demo"
DRAWN_IDS = set()


def run(folder, command):
    return subprocess.run(command.split(), cwd=folder, check=True, stdout=subprocess.PIPE,
                          text=True).stdout


def play(simulator, name, seeds, calls, *flags):
    day = datetime.date.today() + datetime.timedelta(days=2)
    text = pathlib.Path(__file__).with_name(name).read_text()
    (simulator.folder / name).write_text(f"date = {day}\n{text}")
    told = simulator("exec", name, "--seed", 1, "--seeds", seeds, "--no-shrink",
                     *flags).stdout
    print(told)
    for call in calls:
        assert re.search(rf"call {call} +[1-9]", told), told


def with_id(text, cluster, more=""):
    """The first id of a file is the cluster's."""
    return re.sub(r"(?m)^id = .*", f"id = {cluster}{more}", text, count=1)


def new_id(folder):
    """An id comes from the clock, in 64ths of a second, so two quick calls could get the same."""
    drawn = DRAWN_IDS.copy()
    while drawn == DRAWN_IDS:
        told = json.loads(run(folder, "holdfast check-backup --json backup"))
        DRAWN_IDS.add(cluster := int(told["restored_cluster"]))
    return cluster


def write_steps(folder, template):
    """Writes scripts that take one machine through a series of restores."""
    text = template.replace("/data/demo", "/steps-data")
    (folder / "steps").mkdir()
    old = new_id(folder)
    (folder / "steps/first.toml").write_text(with_id(text, old))
    steps = ["holdfast restore --replace --never-started --config steps/first.toml --input backup\n"
             f"{INSTALL} steps/first.toml"]
    for turn in range(12):
        new, file = new_id(folder), f"steps/heir{turn}.toml"
        (folder / file).write_text(with_id(text, new, "\non_trial = true"))
        step = f"{INSTALL} {file} --old-cluster {old} --new-cluster {new} --step"
        steps += [f"rm -rf /steps-data/old.*; sync /steps-data\n{step} stage <backup",
                  f"{step} swap"]
        if turn % 2 == 0:
            steps += [f"{step} discard", f"{step} put-back"]
        else:
            steps += [f"{step} commit\ntest -e /steps-data/old.*/committed.{new}"]
            old = new
        steps[-1] += (f"\ngrep -x 'cluster {old}' /steps-data/identity\n"
                      "test ! -e /steps-data/swapping")
    for number, script in enumerate(steps):
        (folder / f"steps/{number:02}").write_text(script + "\n")


def test_seeds_pass(simulator, tmp_path):
    for command in COMMANDS:
        run(tmp_path, command)
    play(simulator, "holdfast.toml", 100, ("append", "backup", "read", "replace"))


def test_install_is_killed(simulator, tmp_path):
    run(tmp_path, "holdfast new-cluster --name demo --data /data node1 node2 node3")
    (tmp_path / "changed").mkdir()
    for member in (1, 2, 3):
        text = (tmp_path / f"demo/member{member}/demo.toml").read_text()
        (tmp_path / f"changed/{member}").write_text(text + '\n[store]\nreserve = "32MiB"\n')
    play(simulator, "install.toml", 40, ("append", "read", "install"), "--no-double-runs")


def test_restore_is_killed(simulator, cluster, tmp_path):
    entries = "".join(f"entry {n}\n" for n in range(50))
    assert cluster.call("append", stdin=entries).returncode == 0
    assert cluster.call("backup", "--output", tmp_path / "backup").returncode == 0
    cluster.kill_all()
    run(tmp_path, "holdfast new-cluster --name demo --output old --no-tls --data /data "
                  "node1 node2 node3")
    ids = {"new": new_id(tmp_path), "other": new_id(tmp_path)}
    for name, heir in ids.items():
        for file in shutil.copytree(tmp_path / "old", tmp_path / name).glob("*/*.toml"):
            more = "" if file.parent.name == "client" else "\non_trial = true"
            file.write_text(with_id(file.read_text(), heir, more))
    template = (tmp_path / "old/member1/demo.toml").read_text()
    step = (f"{INSTALL} $1 --old-cluster {tomllib.loads(template)['cluster']['id']} "
            f"--new-cluster {ids['new']} --step")
    (tmp_path / "join").write_text(
        f"set -e\n{step} stage <backup\n{step} swap\n{INSTALL} $1\n{step} commit\n"
        "exec holdfastd --config /conf/holdfast/demo.toml\n")
    write_steps(tmp_path, template)
    plain = with_id(template, ids["new"]).replace("/data/demo", "plain")
    (tmp_path / "plain.toml").write_text(plain)
    run(tmp_path, "holdfast restore --replace --never-started --config plain.toml --input backup")
    dump = run(tmp_path, "holdfast dump plain").splitlines(keepends=True)
    (tmp_path / "entries").write_text("".join(line for line in dump if "APPEND" in line))
    calls = ("append", "read", "restore", "steps")
    play(simulator, "restore.toml", 40, calls, "--no-double-runs")
