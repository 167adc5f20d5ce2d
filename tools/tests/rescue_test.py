#!/usr/bin/env python3
"""A cluster that lost a majority of its members for good, and what is saved: rescue_test.py BIN"""

import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.request

from cluster import DONE, MEMBERS, REFUSED, Cluster, free_ports
from cluster_testing import (
    ALL,
    DAMAGED,
    FOREIGN,
    IN_USE,
    USAGE,
    Log,
    catch_up,
    check,
    snapshot,
    votes,
    wait_until,
)
from members_test import begun, finish_upgrade

LISTENER = 4


class Rescue:
    """The commands, on the directories of one cluster."""

    def __init__(self, cluster, folder):
        self.cluster = cluster
        self.folder = folder
        folder.mkdir()

    def run(self, *arguments, code=DONE, said=""):
        line = [str(self.cluster.programs / "holdfast"), *map(str, arguments)]
        result = subprocess.run(line, capture_output=True, text=True, timeout=60, check=False)
        check(result.returncode == code, f"exit code {code}", self.cluster, result)
        check(said in result.stdout + result.stderr, f"it says: {said}", self.cluster, result)
        return result

    def read(self, machine):
        """The file of one directory, which stays as it is."""
        file = self.folder / f"survivor{machine}"
        before = snapshot(self.cluster.data(machine))
        self.run("rescue", "read", self.cluster.data(machine), "--output", file)
        check(snapshot(self.cluster.data(machine)) == before, "the directory is unchanged")
        return file

    def merge(self, name, *files):
        """What `rescue merge` says, and the copy."""
        copy = self.folder / name
        result = self.run("rescue", "merge", *files, "--output", copy, "--json")
        return json.loads(result.stdout), copy


def restored(cluster, copy, folder):
    """A new cluster from the copy, running."""
    survey = subprocess.run(
        [str(cluster.programs / "holdfast"), "check-backup", str(copy), "--json"],
        capture_output=True,
        text=True,
        check=True,
    )
    new = Cluster(cluster.programs, folder)
    new.configure(free_ports(3 * MEMBERS))
    number = json.loads(survey.stdout)["restored_cluster"]
    for path in (*map(new.config, ALL), new.client_config):
        path.write_text(re.sub(r"^id = \d{3,}", f"id = {number}", path.read_text(), flags=re.M))
    for member in ALL:
        made = new.call("restore", "--input", copy, "--never-started", config=new.config(member))
        check(made.returncode == DONE, f"member {member} is made", result=made)
    new.start_all()
    return new


def serves(cluster, copy, folder, log):
    """A cluster made from the copy has all that was acknowledged, and goes on."""
    new = restored(cluster, copy, folder)
    try:
        wait_until(lambda: votes(new), "all members of the new cluster vote", new)
        its_log = Log(new)
        its_log.entries, its_log.count = dict(log.entries), log.count
        its_log.append(2)
        its_log.check_everywhere()
    finally:
        new.kill_all()


def start_listener(cluster):
    """A machine without a vote; the address of its own status."""
    cluster.start(LISTENER)
    return cluster.http[LISTENER]


def has_learned(address, position):
    try:
        with urllib.request.urlopen(f"http://{address}/status.json", timeout=5) as answer:
            return (json.load(answer)["learned"] or 0) >= position
    except OSError:
        return False


@contextlib.contextmanager
def small_disk(folder):
    """4 KiB that only root can mount; none for others."""
    folder.mkdir()
    line = ["mount", "-t", "tmpfs", "-o", "size=4k", "holdfast-rescue", str(folder)]
    if subprocess.run(line, capture_output=True, check=False).returncode != 0:
        print("rescue: no disk fills up: this user cannot mount a tmpfs", file=sys.stderr)
        yield None
        return
    try:
        yield folder
    finally:
        subprocess.run(["umount", str(folder)], check=True)


def refusals(rescue, survivor, listener):
    """Clear errors, and nothing that is half-written."""
    folder = rescue.folder
    copy = folder / "refused"
    damaged = folder / "damaged"
    damaged.write_bytes(survivor.read_bytes()[:-100])
    flipped = bytearray(survivor.read_bytes())
    flipped[len(flipped) // 2] ^= 1
    (folder / "flipped").write_bytes(flipped)
    for wrong in (damaged, folder / "flipped", folder / "none", rescue.cluster.config(1)):
        rescue.run(
            "rescue", "merge", listener, wrong, "--output", copy, code=DAMAGED, said=str(wrong)
        )
    twice = (survivor, listener, survivor)
    said = "copies of one directory"
    rescue.run("rescue", "merge", *twice, "--output", copy, code=FOREIGN, said=said)
    check(not copy.exists(), "nothing is made of what is refused")

    precious = folder / "precious"
    precious.write_text("precious")
    data = rescue.cluster.data(LISTENER)
    for command in (("read", data), ("merge", survivor)):
        rescue.run("rescue", *command, "--output", precious, code=USAGE, said="name a new file")
    check(precious.read_text() == "precious", "a file is not replaced")
    rescue.run("rescue", "read", folder, "--output", copy, code=FOREIGN, said="no log")

    with small_disk(folder / "small") as small:
        for command in (("read", data), ("merge", survivor)) if small else ():
            said = "No space left on device"
            rescue.run("rescue", *command, "--output", small / "file", code=USAGE, said=said)
            check(not list(small.iterdir()), "nothing half-written is left")


def contradiction(rescue, listener, folder):
    """The members are initialised again, and get other entries at the same positions."""
    cluster = rescue.cluster
    for member in ALL:
        shutil.rmtree(cluster.data(member), ignore_errors=True)
    (cluster.folder / "initialised").unlink()
    cluster.initialise()
    cluster.start_all()
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    Log(cluster).append(5)
    catch_up(cluster)
    cluster.stop_all()
    file = Rescue(cluster, folder / "again").read(1)
    copy = rescue.folder / "contradiction"
    rescue.run("rescue", "merge", listener, file, "--output", copy, code=4, said="different logs")
    check(not copy.exists(), "nothing is made of files that contradict each other")


def majority_lost(cluster, folder):
    log = Log(cluster)
    finish_upgrade(cluster)
    listening = start_listener(cluster)
    log.append_lines(2000)
    # This one misses the rest.
    behind = 1
    cluster.stop(behind)
    early = len(log.entries)
    log.append(5)
    last = max(log.entries)
    wait_until(lambda: has_learned(listening, last), "the listener has everything", cluster)
    rescue = Rescue(cluster, folder / "rescue")
    rescue.run(
        "rescue", "read", cluster.data(2), "--output", folder / "x", code=IN_USE, said="process"
    )
    cluster.stop_all()

    quorum = [rescue.read(member) for member in (2, 3)]
    copy = folder / "unneeded"
    said = "members 2, 3 are a quorum: nothing is lost"
    rescue.run("rescue", "merge", *quorum, "--output", copy, code=REFUSED, said=said)
    check(not copy.exists(), "no copy is made")
    for file in quorum:
        file.unlink()

    # Two of three are gone for good; what one of them had is for later.
    cluster.data(behind).rename(folder / "behind")
    shutil.rmtree(cluster.data(2))
    survivor, listener = rescue.read(3), rescue.read(LISTENER)
    said, copy = rescue.merge("both", survivor, listener)
    check(said["entries"] == len(log.entries) and said["certain_upto"] >= last, f"all: {said}")
    check(said["may_miss"], "a minority does not know that this is all")
    _, again = rescue.merge("again", listener, survivor)
    check(copy.read_bytes() == again.read_bytes(), "the order of the files does not matter")
    serves(cluster, copy, folder / "of-both", log)

    said, copy = rescue.merge("listener", listener)
    check(said["entries"] == len(log.entries) and said["certain_upto"] >= last, f"all: {said}")
    serves(cluster, copy, folder / "of-listener", log)

    file = rescue.folder / "behind"
    rescue.run("rescue", "read", folder / "behind", "--output", file)
    said, _ = rescue.merge("early", file)
    check(said["entries"] <= early and said["certain_upto"] < last, f"it missed some: {said}")
    check(said["may_miss"] and "of 2 and 3 here" in said["why"], f"and it says so: {said}")
    text = rescue.run("rescue", "merge", file, "--output", rescue.folder / "text").stdout
    check("missing: perhaps acknowledged entries, from position" in text, f"as text: {text}")

    refusals(rescue, survivor, listener)
    contradiction(rescue, listener, folder)


def main():
    programs = sys.argv[1]
    with tempfile.TemporaryDirectory(prefix="holdfast-rescue-") as name:
        folder = pathlib.Path(name)
        cluster = begun(programs, folder / "cluster")
        try:
            majority_lost(cluster, folder)
        finally:
            cluster.kill_all()
    print("rescue: passed")


if __name__ == "__main__":
    main()
