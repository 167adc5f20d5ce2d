"""Commands work with TLS while every member is far from them and from the other members."""

import contextlib
import json
import subprocess

import pytest

from bench.delays import Delays
from cluster import Cluster
from cluster_testing import ALL, DONE, Authority, wait_until
from ports import free_ports

pytestmark = pytest.mark.real

# Four round trips, for a first answer, exceed a second; three, for the connection, do not.
ROUND_TRIP_MS = 260
TUNABLES = '\n[tunables]\nwitness_deadline = "3s"\nelection_timeout = "2s"\n'


def call(cluster, *words):
    line = [cluster.programs / "holdfast", *map(str, words), "--config", cluster.client_config]
    return subprocess.run(line, text=True, capture_output=True, stdin=subprocess.DEVNULL)


def must(cluster, *words):
    done = call(cluster, *words)
    assert done.returncode == DONE, done.stdout + done.stderr
    return done


def begin(cluster):
    cluster.start_all()
    wait_until(lambda: call(cluster, "status", "--deadline=3s").returncode == DONE,
               "a healthy cluster", cluster)


@pytest.fixture
def delays():
    with contextlib.closing(Delays(ROUND_TRIP_MS)) as made:
        yield made


@pytest.fixture
def own_ports():
    return free_ports(9)


@pytest.fixture
def distant(programs, tmp_path, delays, own_ports):
    authority = Authority(tmp_path / "tls", "authority")

    def tables(bearer):
        if bearer == "client":
            return authority.table(bearer)
        ports = own_ports[3 * int(bearer[-1]) - 3:]
        listen = "".join(f'{kind}address = "127.0.0.1:{port}"\n'
                         for kind, port in zip(("", "client_", "http_"), ports))
        return f"{authority.table(bearer)}{TUNABLES}\n[listen]\n{listen}"

    cluster = Cluster(programs, tmp_path / "cluster")
    cluster.configure(delays.in_front_of(own_ports), tables=tables)
    cluster.initialise()
    try:
        begin(cluster)
        yield cluster
    finally:
        cluster.kill_all()


# The next two tests repeat their command, because a busy machine may delay a connection too long.
def test_hand_over_finds_a_successor(distant):
    wait_until(lambda: call(distant, "hand-over").returncode == DONE, "a hand-over", distant)


def test_the_list_of_listeners_has_all_members(distant):
    def has_all():
        listed = call(distant, "listeners").stdout
        return all(f"member {member}" in listed for member in ALL)
    wait_until(has_all, "all members are listed", distant)


@pytest.mark.long
def test_all_members_move(distant, delays, own_ports):
    must(distant, "upgrade", "--finish", "--deadline=30s")
    distant.stop_all()
    delays.close()
    new_ports = delays.in_front_of(own_ports)
    moves = dict(zip(distant.ports(), new_ports))
    for file in distant.folder.glob("*.toml"):
        text = file.read_text()
        for old, new in moves.items():
            text = text.replace(f':{old}"', f':{new}"')
        file.write_text(text)
    distant.start_all()
    must(distant, "member", "move", "--all", "--deadline=30s")
    listed = json.loads(must(distant, "member", "list", "--json").stdout)["members"]
    assert [row["address"] for row in listed] == [f"127.0.0.1:{port}" for port in new_ports[::3]]
