#!/usr/bin/env python3
"""Restores keep limits and holds: restore_test.py BIN CASE, with tools/tests on PYTHONPATH"""

import json
import shutil
import time

from cluster_growing import FOUNDERS, run_case
from cluster_testing import REFUSED, check, votes, wait_until
from kept_log import KeptLog

MIB = 1 << 20


def fill(cluster):
    """Three times the limit, all of it held."""
    cluster.begin()
    cluster.run("retention", "hold", "billing", "--from", 1)
    cluster.run("retention", "set", "--size", "1MiB", "--yes")
    cluster.run("append", "--in-flight", 16, stdin=("x" * 32768 + "\n") * 96)


def restore(cluster, backup):
    """Makes a new cluster on the same machines; what the last member was told."""
    cluster.kill_all()
    old = str(cluster.id())
    new = json.loads(cluster.offline("check-backup", backup, "--json"))["restored_cluster"]
    for file in cluster.folder.glob("*.toml"):
        file.write_text(file.read_text().replace(old, str(new)))
    for member in FOUNDERS:
        shutil.rmtree(cluster.data(member))
        config = cluster.config(member)
        said = cluster.offline("restore", "--config", config, "--input", backup, "--never-started")
    cluster.start_all()
    wait_until(lambda: votes(cluster), "all vote", cluster)
    return said


def expect_held(cluster):
    report = cluster.retention()
    check(
        (report["size_bytes"], report["held_by"], report["bytes"]) == (MIB, "billing", 3 * MIB),
        f"the hold keeps the log above its limit: {report}",
    )
    check(len(cluster.texts("--from", 1)) == 96, "all entries are there", cluster)


def holds(cluster):
    fill(cluster)
    cluster.run("retention", "hold", "later", "--from", 96)
    backup = cluster.folder / "backup"
    wanted = "no age limit, size 1MiB, hold billing from 1, hold later from"
    check(wanted in cluster.run("backup", "--output", backup), "the backup names them")
    checked = cluster.offline("check-backup", backup)
    check(wanted in checked and checked.count("\n") == 1, f"so does its check: {checked}")
    check(wanted in restore(cluster, backup), "and so does the restore")
    expect_held(cluster)
    cluster.run("truncate", "--to", 50, code=REFUSED)

    # The restored list has no addresses.  All that needs them works before they are stored.
    cluster.start(4)
    wait_until(
        lambda: cluster.call("read", "--at", cluster.clients[4]).stdout.count("\n") == 96,
        "a listener has the log",
        cluster,
    )
    cluster.kill(3)
    shutil.rmtree(cluster.data(3))
    cluster.start(3)
    wait_until(lambda: votes(cluster), "a member recovers its disk", cluster)
    cluster.change("replace", 2, cluster.addresses[4])
    check(cluster.machines() == {1, 3, 4}, "the members change", cluster)

    cluster.finish()
    cluster.run("retention", "set", "--size", "1MiB", "--yes")
    expect_held(cluster)
    cluster.run("retention", "release", "billing")
    wait_until(lambda: cluster.retention()["bytes"] == MIB, "the limit applies", cluster)


def age(cluster):
    cluster.begin()
    cluster.run("retention", "hold", "all", "--from", 1)
    cluster.run("retention", "set", "--age", "1s", "--yes")
    cluster.run("append", "old")
    cluster.run("backup", "--output", cluster.folder / "backup")
    said = restore(cluster, cluster.folder / "backup")
    advice = said.split("`")[1].split()
    cluster.run("retention", "release", "all")
    wait_until(lambda: cluster.retention()["held_by"] == "restored", "it is old enough", cluster)
    # Two looks of the coordinator.
    time.sleep(2.5)
    check(cluster.texts() == ["old"], "the age limit does not empty the backup", cluster)
    check(advice == ["holdfast", "retention", "release", "restored"], f"the advice: {said}")
    cluster.run(*advice[1:], code=2)
    check(cluster.retention()["held_by"] == "restored", "the release asks first", cluster)
    cluster.run(*advice[1:], "--yes")
    wait_until(lambda: cluster.retention()["bytes"] == 0, "the limit applies", cluster)


def rescue(cluster):
    fill(cluster)
    cluster.run("read", "--member", 2)
    cluster.stop_all()
    remains, backup = cluster.folder / "2.rescue", cluster.folder / "rescued"
    cluster.offline("rescue", "read", cluster.data(2), "--output", remains)
    said = json.loads(cluster.offline("rescue", "merge", remains, "--output", backup, "--json"))
    wanted = {"age_ms": None, "size_bytes": MIB, "holds": [{"name": "billing", "from": 1}]}
    check(said["retention"] == wanted, f"the merge names them: {said}")
    restore(cluster, backup)
    cluster.finish()
    cluster.run("retention", "set", "--size", "1MiB", "--yes")
    expect_held(cluster)


if __name__ == "__main__":
    run_case((holds, age, rescue), KeptLog)
