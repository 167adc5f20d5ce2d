"""Commands that get no further end soon after their --deadline, and still say why."""

import signal
import subprocess
import time

import pytest

from cluster_testing import DONE, NO_ANSWER, REFUSED, wait_until
from ports import free_ports

# For the start of the program, the last request and a busy machine.
SLACK_SECONDS = 1.5


def ends_in_time(cluster, seconds, *words):
    line = [cluster.programs / "holdfast", *map(str, words), f"--deadline={seconds * 1000:.0f}ms",
            "--config", cluster.client_config]
    began = time.monotonic()
    done = subprocess.run(line, text=True, capture_output=True, stdin=subprocess.DEVNULL)
    assert time.monotonic() - began < seconds + SLACK_SECONDS, done.stderr
    return done


def unused_addresses(count):
    return [f"127.0.0.1:{port}" for port in free_ports(count)]


@pytest.fixture
def finished(cluster):
    assert cluster.call("upgrade", "--finish", "--deadline=50s").returncode == DONE
    return cluster


# The longer deadline ends in the second request.
@pytest.mark.parametrize("seconds", [1, 5.5])
def test_move_to_an_address_without_a_machine(finished, seconds):
    done = ends_in_time(finished, seconds, "member", "move", 3, *unused_addresses(2))
    assert done.returncode == REFUSED
    assert "nothing was changed" in done.stderr


def test_add_of_an_address_without_a_machine(finished):
    address, = unused_addresses(1)
    done = ends_in_time(finished, 1, "member", "add", address)
    assert done.returncode == REFUSED
    assert address in done.stderr


def test_move_of_all_while_a_member_stays_silent(finished):
    assert finished.call("hand-over", "--to", 1).returncode == DONE
    finished.processes[3].send_signal(signal.SIGSTOP)
    done = ends_in_time(finished, 0.5, "member", "move", "--all")
    assert "members that do not answer, and are not moved: 3" in done.stderr


def test_upgrade_without_a_quorum(cluster):
    cluster.kill(2)
    cluster.kill(3)
    wait_until(lambda: cluster.coordinator() is None, "no member coordinates", cluster)
    assert ends_in_time(cluster, 1, "upgrade", "--finish").returncode == NO_ANSWER


@pytest.mark.parametrize("to", [[], ["--to", 2]], ids=["any", "named"])
def test_hand_over_among_members_that_hang(cluster, to):
    for process in cluster.processes.values():
        process.send_signal(signal.SIGSTOP)
    assert ends_in_time(cluster, 2, "hand-over", *to).returncode == NO_ANSWER
