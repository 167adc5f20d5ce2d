#!/usr/bin/env python3
"""What docs/operate/upgrading.md offers where 0.1.0 behaved otherwise: differences_test.py BIN"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

import beside
from running import get

from cluster import MEMBERS, Cluster, free_ports
from cluster_testing import (ALL, DONE, NO_ANSWER, PATIENCE, REFUSED, check, the_coordinator, votes,
                             wait_until)

WARNING = "tunables.key_positions: is ignored; every member uses 65536"


def typed(words: str, cluster: Cluster, member: int) -> int:
    """The exit code of the page's line with these words, at a member, in a script that ends at the
    first failure."""
    page = (beside.ROOT / "docs/operate/upgrading.md").read_text(encoding="utf-8")
    [line] = [line for line in re.findall(r"^db1# (.*)", page, re.M) if words in line]
    line = line.replace("/etc/holdfast/orders.toml", str(cluster.config(member)))
    line = line.replace(":7201/", f":{cluster.http_ports()[member - 1]}/")
    path = f"{cluster.programs}:{os.environ['PATH']}"
    return subprocess.run(["sh", "-ec", line], env={"PATH": path}, stdin=subprocess.DEVNULL,
                          capture_output=True, timeout=PATIENCE, check=False).returncode


def check_full_disks(cluster: Cluster) -> None:
    def status() -> int:
        return typed("code == 6", cluster, 1)

    def is_ready(member: int) -> bool:
        return typed("/status.json", cluster, member) == 0

    wait_until(lambda: votes(cluster), "all members vote", cluster)
    wait_until(lambda: cluster.call("status").returncode == REFUSED, "status exits with 6", cluster)
    wait_until(lambda: status() == DONE, "the page's line exits with 0", cluster)
    wait_until(lambda: get(cluster.http_ports()[the_coordinator(cluster) - 1],
                           "/readyz")[0].startswith("503"), "/readyz answers 503", cluster)
    wait_until(lambda: all(map(is_ready, ALL)), "the page's probe succeeds everywhere", cluster)
    done = cluster.call("truncate", "--to", 0, "--deadline", f"{PATIENCE}s", timeout=2 * PATIENCE)
    check(done.returncode == DONE, "a truncation is taken", cluster, done)

    for member in (2, 3):
        cluster.kill(member)
    check(status() == NO_ANSWER, "without a quorum the line exits with 7", cluster)
    check(not is_ready(2), "the probe fails at a member that is down", cluster)
    wait_until(lambda: not is_ready(1), "and at one that knows no coordinator", cluster)


def check_key_positions(cluster: Cluster) -> None:
    """Only the file of member 1 has another value than the one that is used."""
    def holdfastd(*arguments: object) -> subprocess.CompletedProcess[str]:
        return subprocess.run([str(cluster.programs / "holdfastd"), *map(str, arguments)],
                              capture_output=True, text=True, timeout=PATIENCE, check=True)

    check("\nkey_positions = 65536\n" in holdfastd("--settings").stdout, "--settings has the value")
    for member in ALL:
        warned = holdfastd("--check", "--config", cluster.config(member)).stderr
        check((WARNING in warned) == (member == 1),
              f"--check warns of member 1 only; of member {member} it says: {warned}")
        logged = re.search(f"configuration_warning.*{WARNING}", cluster.log(member).read_text())
        check(bool(logged) == (member == 1), "member 1 logs a warning, and no other", cluster)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(f"usage: {sys.argv[0]} BIN")
    tunables = {"member1": "key_positions = 16384", "member2": "key_positions = 65536"}
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder:
        cluster = Cluster(pathlib.Path(sys.argv[1]).resolve(), folder)
        cluster.configure(free_ports(3 * MEMBERS), tables=lambda bearer: (
            f'\n[store]\nreserve = "900000GiB"\n[tunables]\n{tunables.get(bearer, "")}\n'))
        cluster.initialise()
        cluster.start_all()
        try:
            check_full_disks(cluster)
        finally:
            cluster.stop_all()
        print("the lines of the page answer as 0.1.0 did", flush=True)
        check_key_positions(cluster)


if __name__ == "__main__":
    main()
