"""Members that are killed under full load lose no acknowledged entry."""

import subprocess

import pytest

from cluster_testing import DONE, PATIENCE, votes, wait_until

pytestmark = pytest.mark.night("operations")

LINES = 60_000
WAIT = f"--deadline={PATIENCE}s"


def line_of(turn, number):
    return f"{turn}-{number}-".ljust(100, "x")


@pytest.mark.computes
@pytest.mark.parametrize("direct_writes", ["allowed", "refused"])
def test_kills_lose_nothing(new_cluster, programs, tmp_path, monkeypatch, direct_writes):
    cluster = new_cluster()
    if direct_writes == "refused":
        (tmp_path / "direct").touch()
        monkeypatch.setenv("LD_PRELOAD", str(programs.parent / "test/libchaos_preload.so"))
        monkeypatch.setenv("ASAN_OPTIONS", "verify_asan_link_order=0")
        monkeypatch.setenv("HOLDFAST_CHAOS", str(tmp_path))
    cluster.start_all()
    acknowledged = []
    for turn, victims in enumerate(([1], [2], [1, 2, 3])):
        wait_until(lambda: votes(cluster), "all members vote", cluster)
        lines = [line_of(turn, number) for number in range(LINES)]
        (tmp_path / "lines").write_text("\n".join(lines) + "\n")
        command = [programs / "holdfast", "append", "--config", cluster.client_config, WAIT,
                   "--lines", tmp_path / "lines", "--in-flight", "1024"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as writer:
            for number, position in enumerate(writer.stdout):
                acknowledged.append(f"{int(position)}\t{lines[number]}")
                for member in victims if number == LINES // 3 else ():
                    cluster.processes[member].kill()
                for member in victims if number == LINES // 3 else ():
                    cluster.processes.pop(member).wait()
                    cluster.start(member, "--verify")
        assert writer.returncode == DONE
    assert len(acknowledged) == 3 * LINES
    for member in (1, 2, 3):
        assert cluster.call("catchup", "--member", member, WAIT).returncode == DONE
        read = cluster.call("read", "--member", member, WAIT)
        is_same = read.stdout.splitlines() == acknowledged
        assert is_same, f"member {member} has other entries"
    assert (tmp_path / "direct.hit").exists() == (direct_writes == "refused")
