"""What is stored is always copied, whatever `entry_bytes_max` is by then."""

import json
import shutil
import subprocess

import pytest

from cluster_testing import ALL, DONE, PATIENCE, REFUSED, votes, wait_until
from ports import free_ports

pytestmark = pytest.mark.night("operations")

RAISED = '\n[tunables]\nentry_bytes_max = "16MiB"\n'
# Above the default limit, and above an answer to a fetch with the default settings.
LARGE = "0123456789" * 1_000_000
WAIT = f"--deadline={PATIENCE}s"


def begin(cluster):
    cluster.start_all()
    wait_until(lambda: votes(cluster), "all members vote", cluster)


def append_large(cluster):
    file = cluster.folder / "large"
    file.write_text(LARGE)
    return cluster.call("append", "--file", file, WAIT)


def store_and_lower_the_limit(new_cluster):
    cluster = new_cluster(tables=lambda bearer: "" if bearer == "client" else RAISED)
    begin(cluster)
    assert append_large(cluster).returncode == DONE
    cluster.stop_all()
    for file in map(cluster.config, ALL):
        file.write_text(file.read_text().replace(RAISED, ""))
    begin(cluster)
    assert append_large(cluster).returncode == REFUSED
    return cluster


def await_entry(cluster, *where):
    def has_it():
        done = cluster.call("read", "--local", "--json", *where)
        return [json.loads(line)["text"] for line in done.stdout.splitlines()] == [LARGE]
    wait_until(has_it, f"the large entry is read with {where}", cluster)


def lose_disk_and_recover(cluster):
    cluster.kill(3)
    shutil.rmtree(cluster.data(3))
    cluster.start(3)
    await_entry(cluster, "--member", 3)
    wait_until(lambda: votes(cluster), "all members vote", cluster)


def test_a_member_without_its_disk_and_a_listener_get_it(new_cluster):
    cluster = store_and_lower_the_limit(new_cluster)
    lose_disk_and_recover(cluster)
    address, client_address = (f"127.0.0.1:{port}" for port in free_ports(2))
    cluster.config(4).write_text(
        f'{cluster.client_config.read_text()}\n[member]\ndata_directory = "listener"\n'
        f'address = "{address}"\nclient_address = "{client_address}"\n')
    cluster.start(4)
    await_entry(cluster, "--at", client_address)


def test_a_restore_has_it(new_cluster, programs):
    old = store_and_lower_the_limit(new_cluster)
    backup = old.folder / "backup"
    assert old.call("backup", "--output", backup, WAIT).returncode == DONE
    old.kill_all()
    report = subprocess.check_output([programs / "holdfast", "check-backup", "--json", backup])
    new_id = json.loads(report)["restored_cluster"]
    old_id = str(old.id())
    for file in (*map(old.config, ALL), old.client_config):
        file.write_text(file.read_text().replace(old_id, str(new_id)))
    for member in ALL:
        shutil.rmtree(old.data(member))
        done = old.call("restore", "--input", backup, "--never-started", config=old.config(member))
        assert done.returncode == DONE, done.stderr
    begin(old)
    lose_disk_and_recover(old)


def test_members_with_a_lower_limit_vote_for_it(new_cluster):
    cluster = new_cluster(tables=lambda bearer: RAISED if bearer == "member1" else "")
    begin(cluster)
    notice = "entry_bytes_max is 1MiB at member 2, and 16MiB at member 1"
    wait_until(lambda: notice in cluster.call("status", "--json").stdout, notice, cluster)

    def is_appended():
        cluster.call("hand-over", "--to", 1)
        return append_large(cluster).returncode == DONE

    wait_until(is_appended, "member 1 takes the entry", cluster)
    await_entry(cluster, "--member", 2)
