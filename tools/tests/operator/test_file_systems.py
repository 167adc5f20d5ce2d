"""The modes of files, directories in memory, and what a machine cannot do."""

import os
import pathlib
import shutil
import stat
import subprocess
import tempfile

import pytest

from cluster import Cluster, free_ports
from cluster_testing import DONE, FOREIGN, PATIENCE, votes, wait_until

WAIT = f"--deadline={PATIENCE}s"
NO_THREAD = 15
IN_MEMORY = "\n[store]\nin_memory = true\n"
SCHEDULED_BACKUP = pathlib.Path(__file__).resolve().parents[2] / "package/scheduled-backup"


def run(*line, environment=None):
    return subprocess.run([*map(str, line)], text=True, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
                          timeout=PATIENCE, env=os.environ | (environment or {}))


def chaos(programs, **variables):
    return {"LD_PRELOAD": str(programs.parent / "test/libchaos_preload.so"),
            "ASAN_OPTIONS": "verify_asan_link_order=0", **variables}


def open_to_others(*tops):
    paths = [path for top in tops for path in (top, *top.rglob("*"))]
    return [path for path in paths
            if stat.S_IMODE(path.stat().st_mode) != (0o700 if path.is_dir() else 0o600)]


@pytest.fixture
def no_umask():
    before = os.umask(0)
    yield
    os.umask(before)


def test_only_the_owner_can_read_entries(no_umask, new_cluster, programs):
    cluster = new_cluster()
    trace, recording, backup, rescued = (cluster.folder / name for name in "tpbr")
    # The operator has made this folder, and a killed backup has left this file.
    cluster.data(2).chmod(0o777)
    backup.with_suffix(".part").touch()
    cluster.start(1, "--trace", trace, "--record", recording)
    cluster.start(2)
    cluster.start(3)
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    assert cluster.call("append", "secret", WAIT).returncode == DONE
    assert cluster.call("backup", "--output", backup, WAIT).returncode == DONE
    cluster.processes[3].send_signal(6)
    cluster.processes.pop(3).wait()
    cluster.start(3)
    wait_until((cluster.data(3) / "flight.crashed/first").exists, "the crash is kept", cluster)
    cluster.stop_all()
    done = run(programs / "holdfast", "rescue", "read", cluster.data(1), "--output", rescued)
    assert done.returncode == DONE, done
    assert open_to_others(*map(cluster.data, (1, 2, 3)), trace, recording, backup, rescued) == []


@pytest.fixture
def in_memory(programs):
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        cluster = Cluster(programs, pathlib.Path(folder, "cluster"))
        cluster.configure(free_ports(9))
        yield cluster
        cluster.kill_all()


def test_a_directory_in_memory_is_refused_unless_the_file_allows_it(in_memory, programs):
    config = in_memory.config(1)
    for line in (("holdfast", "init"), ("holdfastd", "--check"), ("holdfastd",)):
        done = run(programs / line[0], *line[1:], "--config", config)
        assert done.returncode == FOREIGN and "in_memory = true" in done.stdout, done
        assert not in_memory.data(1).exists()
    for member in (1, 2, 3):
        with in_memory.config(member).open("a") as file:
            file.write(IN_MEMORY)
    in_memory.initialise()
    in_memory.start_all()
    assert in_memory.call("append", "x", WAIT).returncode == DONE


def test_a_backup_succeeds_where_a_folder_cannot_be_synced(cluster, programs, tmp_path):
    (tmp_path / "folders").touch()
    environment = chaos(programs, HOLDFAST_CHAOS=str(tmp_path),
                        PATH=f"{programs}:{os.environ['PATH']}")
    done = run(SCHEDULED_BACKUP, "c", tmp_path, 1, "--config", cluster.client_config, WAIT,
               environment=environment)
    assert done.returncode == DONE and (tmp_path / "folders.hit").exists(), done
    (kept,) = tmp_path.glob("c-*.backup")
    assert open_to_others(kept) == []


def test_a_member_without_enough_threads_names_the_limit(new_cluster, programs):
    cluster = new_cluster()
    for limit in range(1000):
        cluster.log(1).unlink(missing_ok=True)
        limited = chaos(programs, HOLDFAST_CHAOS_THREADS=str(limit))
        # A gRPC server that lacks threads cannot be shut down, so the member exits without that.
        limited["ASAN_OPTIONS"] += ":detect_leaks=0"
        cluster.start(1, environment=os.environ | limited)
        wait_until(lambda: cluster.ended() or "event=ready" in cluster.log(1).read_text(),
                   "the member ends or is ready", cluster)
        if not cluster.ended():
            break
        assert cluster.stop(1) == NO_THREAD, limit
        assert "event=cannot_start_thread" in cluster.log(1).read_text()
        assert "ulimit -u" in cluster.log(1).read_text()
    assert limit > 5


def test_a_command_without_threads_names_the_limit(new_cluster, programs):
    cluster = new_cluster()
    shutil.rmtree(cluster.data(1))
    done = run(programs / "holdfast", "init", "--config", cluster.config(1),
               environment=chaos(programs, HOLDFAST_CHAOS_THREADS="0"))
    assert done.returncode == NO_THREAD and "ulimit -u" in done.stdout, done
