"""Cases of cluster_test.py: copies of the log, verified, and made a new cluster from; no member is made twice."""

import json
import re
import shutil
import subprocess

from cluster import MEMBERS, Cluster, free_ports
from cluster_commands import holdfast
from cluster_testing import (ALL, DAMAGED, DONE, FOREIGN, REFUSED, USAGE, Log, check, status, the_coordinator, votes,
                             wait_until)


def backup(cluster):
    """A copy of the log makes a new cluster, with the same entries and keys; what is no copy, or of another id, does not."""
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    empty = cluster.call("backup", "--output", cluster.folder / "empty")
    check(empty.returncode == DONE and "0 entries" in empty.stdout, "an empty log", cluster, empty)
    log = Log(cluster)
    log.append(3)
    truncated = cluster.call("truncate", "--to", max(log.entries))
    check(truncated.returncode == DONE, "a truncation", cluster, truncated)
    log.entries = {max(log.entries): log.entries[max(log.entries)]}
    log.append_lines(200)
    keyed = int(cluster.call("append", "--key", "7:1", "--after", truncated.stdout.strip(), "keyed").stdout)
    log.note(keyed, "keyed")
    # A member that is down is not asked.
    cluster.kill(the_coordinator(cluster))
    file = cluster.folder / "copy"
    done = cluster.call("backup", "--output", file, "--json")
    check(done.returncode == DONE and json.loads(done.stdout)["entries"] == len(log.entries), "a backup", cluster, done)
    checked = holdfast(cluster, "check-backup", file, "--json")
    check(checked.returncode == DONE, "the backup is whole", cluster, checked)
    said = json.loads(checked.stdout)
    check((said["entries"], said["begin"], said["end"]) == (len(log.entries), min(log.entries), max(log.entries)),
          "what is in it", cluster, checked)
    again = cluster.call("backup", "--output", file)
    check(again.returncode == USAGE and "name a new file" in again.stderr, "a file is not replaced", cluster, again)
    read = cluster.call("read").stdout
    cluster.stop_all()

    new = Cluster(cluster.programs, cluster.folder.parent / "new")
    new.configure(free_ports(3 * MEMBERS))
    refused = new.call("restore", "--input", file, config=new.config(1))
    check(refused.returncode == FOREIGN and "write id = " in refused.stderr, "another id is refused", result=refused)
    number = re.search(r"write id = (\d+)", refused.stderr).group(1)
    check(int(number) != said["restored_cluster"], "each restore gets another id", result=checked)
    for path in (*map(new.config, ALL), new.client_config):
        path.write_text(re.sub(r"^id = \d{3,}", f"id = {number}", path.read_text(), flags=re.M))
    damaged = cluster.folder / "damaged"
    damaged.write_bytes(file.read_bytes()[:-100])
    flipped = bytearray(file.read_bytes())
    flipped[len(flipped) // 2] ^= 1
    (cluster.folder / "flipped").write_bytes(flipped)
    for wrong in (damaged, cluster.folder / "flipped", cluster.folder / "none", cluster.config(1)):
        result = holdfast(cluster, "check-backup", wrong)
        check(result.returncode == DAMAGED and str(wrong) in result.stderr, f"{wrong} is not whole", result=result)
        result = new.call("restore", "--input", wrong, config=new.config(1))
        check(result.returncode == DAMAGED and str(wrong) in result.stderr, f"{wrong} is refused", result=result)
        check(not new.data(1).exists(), "and nothing is made", result=result)
    # Nobody answers: it may be the first time, or a lost disk while the others are down.
    refused = new.call("restore", "--input", file, config=new.config(1))
    check(refused.returncode == REFUSED and "with --never-started" in refused.stderr, "who says that it is new?", result=refused)
    check(not new.data(1).exists(), "and nothing is made", result=refused)
    # Others who are EMPTY have nothing that this member could have promised anything about.
    for member in (2, 3):
        new.start(member)
    wait_until(lambda: [row["status"] for row in status(new).values()] == ["EMPTY", "EMPTY"], "two members are EMPTY", new)
    result = new.call("restore", "--input", file, config=new.config(1))
    check(result.returncode == DONE, "member 1 is made", new, result)
    new.stop_all()
    for member in (2, 3):
        result = new.call("restore", "--input", file, "--never-started", config=new.config(member))
        check(result.returncode == DONE, f"member {member} is made", result=result)
    twice = new.call("restore", "--input", file, "--never-started", config=new.config(1))
    check(twice.returncode == FOREIGN, "a directory is not restored into twice", result=twice)
    try:
        new.start_all()
        wait_until(lambda: votes(new), "all members vote", new)
        check(new.call("read").stdout == read, "it holds the same entries at the same positions", new)
        result = new.call("append", "--key", "7:1", "keyed")
        check(result.stdout.strip() == str(keyed), "keys are remembered", new, result)
        log.cluster = new
        log.append(5)
        log.check_everywhere()
        # A member of the old cluster, with its directory, that calls at the new one's ports is nobody.
        stranger = new.folder / "stranger.toml"
        old = cluster.config(1).read_text()
        for own, other in zip(cluster.ports(), new.ports()):
            old = old.replace(f":{own}", f":{other}") if own not in cluster.ports()[:3] else old
        stranger.write_text(old.replace(f'"{cluster.data(1).name}"', f'"{cluster.data(1)}"'))
        process = subprocess.Popen([f"{cluster.programs}/holdfastd", "--config", str(stranger)], stdin=subprocess.DEVNULL,
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            wait_until(lambda: "connection_refused" in new.log(2).read_text() and "cluster" in new.last_lines(2, 3),
                       "a member of the old cluster is refused", new)
        finally:
            process.kill()
            process.wait()
        log.append(1)
        log.check_everywhere()
        made_again(new, file)
        log.append(1)
        log.check_everywhere()
    finally:
        new.kill_all()


def made_again(cluster, copy):
    """Of a cluster in use no member is made a second time, whatever the operator says; with an empty directory it comes back."""
    victim = the_coordinator(cluster)
    cluster.kill(victim)
    shutil.rmtree(cluster.data(victim))
    for command in (("restore", "--input", copy), ("import-mesos", cluster.folder)):
        result = cluster.call(*command, "--never-started", config=cluster.config(victim))
        check(result.returncode == REFUSED and "is VOTING already" in result.stderr and "empty directory" in result.stderr,
              f"{command[0]} of a member that was lost", cluster, result)
        check(not cluster.data(victim).exists(), "nothing is made", cluster, result)
    cluster.start(victim)
    wait_until(lambda: votes(cluster), "it recovers by itself", cluster)
