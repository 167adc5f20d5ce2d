"""What happens around running members: slow name servers, deleted files, wrong clocks."""

import os
import shutil
import subprocess

import pytest

from cluster_testing import ALL, DONE, PATIENCE, votes, wait_until

WAIT = f"--deadline={PATIENCE}s"
USAGE, STORAGE = 2, 10


def preloading(cluster, library, **variables):
    return {"LD_PRELOAD": str(cluster.programs.parent / "test" / f"lib{library}.so"),
            "ASAN_OPTIONS": "verify_asan_link_order=0", **variables}


def begin(cluster, environment=None):
    for member in ALL:
        cluster.start(member, environment=environment)
    wait_until(lambda: votes(cluster), "all members vote", cluster)


def test_each_lookup_outlasts_an_attempt_to_connect(new_cluster):
    cluster = new_cluster()
    by_name = cluster.folder / "by_name.toml"
    by_name.write_text(cluster.client_config.read_text().replace("127.0.0.1", "localhost"))
    for member in ALL:
        file = cluster.config(member)
        file.write_text(file.read_text().replace("127.0.0.1", "localhost"))
    (cluster.folder / "hosts").write_text("127.0.0.1")
    slow = preloading(cluster, "seed_name", SEED_HOSTS=str(cluster.folder / "hosts"),
                      SEED_SECONDS="6")
    begin(cluster, slow)
    subprocess.run([cluster.programs / "holdfast", "append", "x", "--config", by_name, WAIT],
                   env=os.environ | slow, check=True)


def test_a_member_stops_when_its_log_is_deleted(new_cluster):
    cluster = new_cluster()
    begin(cluster)
    shutil.rmtree(cluster.data(1) / "log")

    def has_stopped():
        cluster.call("append", "x")
        return cluster.ended() == [1]

    wait_until(has_stopped, "member 1 stops", cluster)
    assert cluster.stop(1) == STORAGE and "was deleted or moved" in cluster.log(1).read_text()


def test_a_time_in_the_future_is_reported(new_cluster):
    cluster = new_cluster()
    begin(cluster, preloading(cluster, "clock_ahead", CLOCK_AHEAD_DAYS="3"))
    for command in (("upgrade", "--finish"), ("append", "x")):
        assert cluster.call(*command, WAIT).returncode == DONE
    assert "log's time" not in cluster.call("status").stdout
    cluster.stop_all()
    begin(cluster)
    for command in ("status", "doctor"):
        wait_until(lambda: "log's time is 2 d ahead" in cluster.call(command).stdout,
                   f"{command} says it", cluster)
    wait_until(lambda: any("event=log_time_ahead" in cluster.log(member).read_text()
                           for member in ALL), "the coordinator logs it", cluster)


@pytest.fixture
def daemon(new_cluster):
    """Runs holdfastd for member 1 of a cluster that is not started."""
    def run(*flags):
        done = subprocess.run([run.cluster.programs / "holdfastd", "--config",
                               run.cluster.config(1), *flags], capture_output=True, text=True)
        return done.returncode, done.stdout + done.stderr

    run.cluster = new_cluster()
    return run


def test_a_log_that_is_a_link_causes_a_warning(daemon):
    log = daemon.cluster.data(1) / "log"
    assert "is a link" not in daemon("--check")[1]
    log.symlink_to(log.rename(daemon.cluster.folder / "elsewhere"))
    assert "is a link" in daemon("--check")[1]


def test_only_the_owner_repairs_a_directory(daemon):
    # Only root can give a directory away, and only root is refused.
    if os.geteuid() == 0:
        os.chown(daemon.cluster.data(1), 7001, 7001)
    code, said = daemon("--repair", "--check")
    assert (code, "runuser" in said) == ((USAGE, True) if os.geteuid() == 0 else (DONE, False))
