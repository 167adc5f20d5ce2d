"""Cases of cluster_test.py: one member's disk is worse than the others'."""

import shutil

from cluster_testing import (DONE, PATIENCE, REFUSED, Log, await_members, check, coordinators, status, the_coordinator,
                             votes, wait_until)

CONFLICT = 12  # real/config/exit_code.h


def one_low(cluster):
    """One full disk stops no append: another member coordinates, whoever ends or is asked to take over."""
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    cluster.stop(2)
    with cluster.config(2).open("a") as file:
        file.write('\n[store]\nreserve = "900000GiB"\n')
    cluster.start(2)
    wait_until(lambda: votes(cluster) and the_coordinator(cluster) != 2, "another member coordinates", cluster)
    log = Log(cluster)
    log.append(3)
    refused = cluster.call("hand-over", "--to", 2)
    check(refused.returncode == REFUSED and "nearly full" in refused.stderr, "member 2 is no successor", cluster, refused)
    for _ in range(4):
        ended = the_coordinator(cluster)
        cluster.stop(ended)
        log.append(1)
        check(coordinators(cluster) != [2], "who ends hands over to the member that has space", cluster)
        cluster.start(ended)
        await_members(cluster)
    wait_until(lambda: (shown := cluster.call("status")).returncode == DONE
               and "member 2: its disk is nearly full" in shown.stdout, "status tells of it", cluster)
    log.check_everywhere()


def old_copy(cluster):
    """A member whose disk was replaced by an older copy writes other entries; who has the first ones notices."""
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    log = Log(cluster)
    log.append(1)
    check(cluster.call("hand-over", "--to", 1).returncode == DONE, "member 1 coordinates", cluster)
    # Member 3 must not see a later state of member 2, or it would notice the copy.
    cluster.stop(3)
    cluster.stop(2)
    copy = cluster.folder / "copy"
    shutil.copytree(cluster.data(2), copy)
    cluster.start(2)
    wait_until(lambda: votes(cluster, (1, 2)), "members 1 and 2 vote", cluster)
    Log(cluster).append(3)
    for member in (2, 1):
        cluster.stop(member)
    shutil.rmtree(cluster.data(2))
    copy.rename(cluster.data(2))
    for member in (2, 3):
        cluster.start(member)
    wait_until(lambda: votes(cluster, (2, 3)), "the others vote", cluster)
    check(cluster.call("append", "other", "--deadline", f"{PATIENCE}s", timeout=2 * PATIENCE).returncode == DONE,
          "they append", cluster)
    # Member 2 will recover, and fetch the longer log of member 1.  Only a new coordinator is sure to find that end.
    check(cluster.call("hand-over", "--to", 2, "--deadline", f"{PATIENCE}s", timeout=2 * PATIENCE).returncode == DONE,
          "member 2 coordinates", cluster)
    cluster.start(1)
    check(cluster.processes.pop(1).wait(PATIENCE) == CONFLICT, "member 1 ends", cluster)
    check("event=logs_differ" in cluster.last_lines(1), "and says why", cluster)
    check(cluster.call("append", "more", "--deadline", f"{PATIENCE}s", timeout=2 * PATIENCE).returncode == DONE,
          "the others go on", cluster)
    wait_until(lambda: sorted(status(cluster)) == [2, 3], "without it", cluster)
