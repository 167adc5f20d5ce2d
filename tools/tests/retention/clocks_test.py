#!/usr/bin/env python3
"""A wrong clock removes no entry: clocks_test.py BIN CASE, with tools/tests on PYTHONPATH"""

import datetime
import time

from cluster import free_ports
from cluster_growing import run_case
from cluster_testing import check, votes, wait_until
from kept_log import KeptLog


def restart_with_clock(cluster, member, days):
    cluster.stop(member)
    environment = {
        "LD_PRELOAD": str(cluster.programs.parent / "test" / "libclock_ahead.so"),
        "CLOCK_AHEAD_DAYS": str(days),
        "ASAN_OPTIONS": "verify_asan_link_order=0",
    }
    cluster.start(member, environment=environment)
    wait_until(lambda: votes(cluster, [member]), "it votes", cluster)


def append_at_true_time(cluster, text):
    before = time.time()
    position = int(cluster.run("append", text))
    (entry,) = cluster.entries("--from", position)
    at = datetime.datetime.fromisoformat(entry["time"]).timestamp()
    check(before - 1 <= at <= time.time() + 1, f"{entry} has the true time", cluster)


def wait_for_warning(cluster, member, words):
    def is_there():
        lines = cluster.log(member).read_text().splitlines()
        return any("clock_unconfirmed" in line and words in line for line in lines)

    wait_until(is_there, f"member {member} warns: {words}", cluster)


def one_behind(cluster):
    cluster.begin()
    cluster.run("retention", "set", "--age", "7d", "--yes")
    restart_with_clock(cluster, 1, -30)
    cluster.run("hand-over", "--to", 1)
    append_at_true_time(cluster, "order")
    wait_for_warning(cluster, 1, "behind a quorum's")
    cluster.run("hand-over", "--to", 2)
    report = cluster.retention()
    check(report["bytes"] == 5 and report["bytes_to_go"] == 0, f"nothing is to go: {report}")
    check(cluster.texts("--since", "10m") == ["order"], "a read by time finds the entry", cluster)

    # Retention does not wait for the slow clock either.
    cluster.run("hand-over", "--to", 1)
    cluster.run("retention", "set", "--age", "1s", "--yes")
    wait_until(lambda: cluster.retention()["bytes"] == 0, "the entry goes by its age", cluster)

    restart_with_clock(cluster, 1, 365)
    cluster.run("retention", "set", "--age", "none")
    cluster.run("hand-over", "--to", 1)
    append_at_true_time(cluster, "a clock that is ahead leaves no mark")


def two_answer(cluster):
    """The fast member has never heard the third clock, so it cannot tell which one is wrong."""
    cluster.begin()
    cluster.run("retention", "set", "--age", "7d", "--yes")
    cluster.stop(3)
    restart_with_clock(cluster, 1, 365)
    cluster.run("hand-over", "--to", 1)
    append_at_true_time(cluster, "a clock that is ahead leaves no mark")
    wait_for_warning(cluster, 1, "the times of entries are unsure")


def unreachable(cluster):
    """Nobody reaches the client addresses of members 2 and 3, and member 1 still takes appends."""
    for member, port in zip((2, 3), free_ports(2)):
        with cluster.config(member).open("a") as file:
            file.write(f'\n[listen]\nclient_address = "127.0.0.1:{port}"\n')
    for member in (1, 2, 3):
        file = cluster.config(member)
        file.write_text(file.read_text().replace("[cluster]", "[cluster]\npreference = [1]"))
    cluster.start_all()
    wait_until(lambda: cluster.coordinator() == 1, "member 1 coordinates", cluster)
    append_at_true_time(cluster, "order")

    # The clocks are read at the addresses for members, which retention by age needs.
    cluster.run("retention", "set", "--age", "1s", "--yes")
    wait_until(lambda: cluster.retention()["bytes"] == 0, "the entry goes by its age", cluster)


if __name__ == "__main__":
    run_case((one_behind, two_answer, unreachable), KeptLog)
