"""A clean-up job removes, empties or replaces a file under all running members."""

import os
import shutil

import pytest

from cluster_testing import ALL, DONE, PATIENCE, catch_up, votes, wait_until

WAIT = f"--deadline={PATIENCE}s"


def remove(file):
    file.unlink()


def empty(file):
    os.truncate(file, 0)


def replace(file):
    shutil.copy(file, file.with_name("copy")).rename(file)


def append(cluster, name):
    entries = [f"{name} {number}".ljust(100, ".") for number in range(100)]
    # One at a time, because a stream may fail an entry when the coordinator stops under it.
    done = cluster.call("append", WAIT, stdin="\n".join(entries) + "\n")
    assert done.returncode == DONE, done.stderr
    return entries


def take(cluster, pattern, how):
    for member in ALL:
        files = list(cluster.data(member).glob(pattern))
        assert files
        for file in files:
            how(file)


def await_event(cluster, name):
    wait_until(lambda: all(f"event={name} " in cluster.log(m).read_text() for m in ALL),
               f"every member logs {name}", cluster)


def read_after_restart(cluster):
    cluster.stop_all()
    cluster.start_all()
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    return [line.split("\t")[1] for line in cluster.call("read", WAIT).stdout.splitlines()]


@pytest.mark.parametrize("pattern, how", [
    ("log/*.log", remove), ("log/*.log", empty), ("log/*.log", replace),
    ("log/MANIFEST-*", empty), ("log/CURRENT", remove), ("log/SYNCED", remove),
    ("identity", remove),
], ids=["log_removed", "log_emptied", "log_replaced", "manifest", "current", "synced", "identity"])
def test_members_notice_and_lose_nothing(cluster, pattern, how):
    entries = append(cluster, "before")
    identity = (cluster.data(1) / "identity").read_text()
    take(cluster, pattern, how)
    entries += append(cluster, "after")
    await_event(cluster, "damage_found")
    await_event(cluster, "repaired")
    assert read_after_restart(cluster) == entries
    assert (cluster.data(1) / "identity").read_text() == identity


def test_a_stop_at_once_loses_nothing(cluster):
    entries = append(cluster, "before")
    take(cluster, "log/*.log", remove)
    assert read_after_restart(cluster) == entries
    await_event(cluster, "damage_found")


def test_status_names_the_entries_of_a_removed_table(cluster):
    append(cluster, "before")
    catch_up(cluster)
    read_after_restart(cluster)
    take(cluster, "log/*.ldb", remove)
    await_event(cluster, "rebuilt")
    wait_until(lambda: "damage has destroyed" in cluster.call("status").stdout.lower(),
               "status names the loss", cluster)
