#!/usr/bin/env python3
"""Members of a real cluster that change, on loopback: members_test.py BIN CASE"""

import signal
import subprocess
import time

from cluster import DONE
from cluster_growing import FOUNDERS, Growing, run_case
from cluster_testing import (
    NO_ANSWER,
    Log,
    await_members,
    check,
    status,
    the_coordinator,
    votes,
    wait_until,
)


def begun(programs, folder, _case=""):
    cluster = Growing(programs, folder)
    cluster.start_all()
    await_members(cluster)
    return cluster


def finish_upgrade(cluster):
    done = cluster.call("upgrade", "--finish")
    check(done.returncode == DONE, "the upgrade is finished", cluster, done)


def life(cluster):
    """Members come and go, die and lose their disks, and nothing that was acknowledged is lost."""
    log = Log(cluster)
    log.append(3)
    finish_upgrade(cluster)
    for machine in (4, 5, 6):
        cluster.start(machine)
    cluster.change("add", cluster.addresses[4], cluster.addresses[5])
    check(cluster.machines() == {1, 2, 3, 4, 5}, "there are five", cluster)
    log.append(3)
    cluster.change("remove", cluster.id_of(4), cluster.id_of(5))
    check(cluster.machines() == {1, 2, 3}, "there are three again", cluster)
    log.append(3)

    dead = next(member for member in FOUNDERS if member != the_coordinator(cluster))
    cluster.kill(dead)
    cluster.change("replace", dead, cluster.addresses[6])
    log.append(3)
    # The coordinator's place as well.
    leaver = the_coordinator(cluster)
    cluster.start(7)
    cluster.change("replace", leaver, cluster.addresses[7])
    log.append(3)
    members = cluster.machines()
    check({6, 7} <= members and len(members) == 3, f"the newcomers are members: {members}", cluster)

    check(cluster.stop(6) == DONE, "a member that joined ends", cluster)
    cluster.start(6)
    wait_until(lambda: votes(cluster, [cluster.id_of(6)]), "it votes after a restart", cluster)
    cluster.kill(6)
    subprocess.run(["rm", "-r", cluster.data(6)], check=True)
    cluster.start(6)
    wait_until(
        lambda: votes(cluster, [cluster.id_of(6)]),
        "it recovers without its disk, by its address",
        cluster,
    )
    check(
        not any("member_runs_twice" in cluster.log(machine).read_text() for machine in members),
        "a removed machine does not call under the id of another one",
        cluster,
    )
    log.append(3)
    for member in cluster.listed().values():
        result, found = log.read(member)
        check(
            found is not None and log.entries.items() <= found.items(),
            f"member {member} has all that was acknowledged",
            cluster,
            result,
        )
    repeated = cluster.member("add", cluster.addresses[6])
    check(repeated.returncode == DONE, "a member is not added twice", cluster, repeated)


def refusals(cluster):
    """What cannot be done is refused with a reason, and changes nothing."""
    spare = cluster.addresses[4]
    cluster.refused("cannot be reached: Connection refused", "add", spare)
    cluster.refused("not a valid address", "add", "somewhere")
    cluster.refused("there is no member 9", "remove", 9)
    cluster.refused("two members survive no loss", "remove", 3)

    other = Growing(cluster.programs, cluster.folder / "other")
    other.start(1)
    cluster.refused("the cluster id differs", "add", other.addresses[1])
    other.kill_all()

    cluster.start(4)
    cluster.change("add", spare)
    cluster.change("remove", cluster.id_of(4))
    cluster.refused("start it with an empty directory", "add", spare)

    survivor = the_coordinator(cluster)
    for member in FOUNDERS:
        if member != survivor:
            cluster.kill(member)
    cluster.start(5)
    done = cluster.member("add", cluster.addresses[5], deadline="3s")
    check(done.returncode == NO_ANSWER, "without a quorum there is no change", cluster, done)
    for member in FOUNDERS:
        if member != survivor:
            cluster.start(member)
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    Log(cluster).append(2)


def interrupted(cluster):
    """Ctrl-C before a newcomer is ready changes nothing; later the change goes on by itself."""
    finish_upgrade(cluster)
    command = [
        str(cluster.programs / "holdfast"),
        "member",
        "add",
        cluster.addresses[4],
        cluster.addresses[5],
        "--config",
        str(cluster.client_config),
        "--deadline",
        "60s",
    ]
    cluster.start(4)
    with subprocess.Popen(
        command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
    ) as adding:
        is_named = any("cannot be reached" in said for said in adding.stderr)
        check(is_named, "it names the machine that it waits for", cluster)
        adding.send_signal(signal.SIGINT)
        check("nothing was changed" in adding.stderr.read(), "it says so", cluster)
    cluster.start(5)
    time.sleep(2)
    check(cluster.machines() == {1, 2, 3}, "nothing has changed", cluster)
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as adding:
        wait_until(lambda: len(cluster.machines()) > 3, "the change begins", cluster)
        adding.send_signal(signal.SIGINT)
    wait_until(lambda: cluster.machines() == {1, 2, 3, 4, 5}, "it goes on by itself", cluster)
    wait_until(lambda: len(status(cluster)) == 5, "all of them answer", cluster)


if __name__ == "__main__":
    run_case((life, refusals, interrupted), begun)
