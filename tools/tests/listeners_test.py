#!/usr/bin/env python3
"""Machines without a vote that learn from each other, on loopback: listeners_test.py BIN CASE"""

import json
import subprocess
import urllib.request

from cluster import DONE, REFUSED
from cluster_growing import Growing, run_case
from cluster_testing import NO_ANSWER, PATIENCE, Log, check, the_coordinator, votes, wait_until

LISTENERS = (4, 5, 6, 7, 8)
# Places at each machine.  With one there are two branches, of which one is three deep at least;
# with two, a listener that is sent away always finds another.
PLACES = {"reads": 1, "moves": 2}


class Tree(Growing):
    def listeners(self, *arguments, deadline="10s"):
        return self.call("listeners", *arguments, "--deadline", deadline, timeout=2 * PATIENCE)

    def found(self):
        """What each listener says, by number."""
        done = self.listeners("--json")
        check(done.returncode == DONE, "the tree is shown", self, done)
        numbers = {address: number for number, address in self.addresses.items()}
        found = {}

        def walk(machine):
            for listener in machine.get("listeners", []):
                if "error" not in listener:
                    found[numbers[listener["address"]]] = listener
                walk(listener)

        for machine in json.loads(done.stdout)["machines"]:
            walk(machine)
        return found

    def upstream(self, listener):
        return self.found().get(listener, {}).get("upstream")

    def is_whole(self, listeners=LISTENERS):
        return set(self.found()) == set(listeners)


def begun(programs, folder, name):
    places = f"\n[tunables]\nfeeds_max = {PLACES[name]}\n"
    cluster = Tree(programs, folder, LISTENERS, tables=places)
    cluster.start_all()
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    the_coordinator(cluster)
    for listener in LISTENERS:
        cluster.start(listener)
    wait_until(cluster.is_whole, "every listener has a place", cluster)
    return cluster


def reads(cluster):
    """Everybody has the log, and a linearizable read is one call."""
    log = Log(cluster)
    depths = {listener: found["depth"] for listener, found in cluster.found().items()}
    check(max(depths.values()) >= 3, f"they learn from each other: {depths}", cluster)
    for listener in LISTENERS:
        log.append(1)
        done = cluster.call("read", "--at", cluster.clients[listener], "--json")
        rows = [json.loads(line) for line in done.stdout.splitlines()]
        check(
            {row["position"]: row["text"] for row in rows} == log.entries,
            f"{listener} has what was acknowledged a moment ago",
            cluster,
            done,
        )
        with urllib.request.urlopen(f"http://{cluster.http[listener]}/readyz", timeout=5) as answer:
            check(answer.status == 200, "it is ready for readers", cluster)

    def has_its_depth():
        url = f"http://{cluster.http[4]}/status.json"
        with urllib.request.urlopen(url, timeout=PATIENCE) as answer:
            depth = json.load(answer)["learns_from"]["depth"]
        return depth == cluster.found().get(4, {}).get("depth")

    wait_until(has_its_depth, "the page has the listener's depth", cluster)
    refused = cluster.call("read", "--at", "127.0.0.1:1", "--deadline", "1s")
    check(refused.returncode == NO_ANSWER, "nobody is there", cluster, refused)
    with subprocess.Popen(
        [cluster.programs / "holdfast", "tail", "--from", "0", "--config", cluster.client_config],
        stdout=subprocess.PIPE,
        text=True,
    ) as tail:
        rows = [tail.stdout.readline() for _ in log.entries]
        check(
            [row.split("\t")[1].strip() for row in rows] == list(log.entries.values()),
            f"tail: {rows}",
            cluster,
        )
        tail.terminate()


def moves(cluster):
    """A listener that loses its upstream finds another one; administrators can choose for it."""
    log = Log(cluster)
    log.append(1)
    above = next(number for number, found in cluster.found().items() if found["listeners"])
    cluster.kill(above)
    others = [listener for listener in LISTENERS if listener != above]
    wait_until(lambda: cluster.is_whole(others), "the others go on", cluster)
    log.append(1)
    cluster.start(above)
    wait_until(cluster.is_whole, "it comes back", cluster)

    done = cluster.listeners("kick", "127.0.0.1:1")
    check(
        done.returncode == REFUSED and "learns from no machine" in done.stderr,
        "an unknown one",
        cluster,
        done,
    )
    kicked = next(number for number, found in cluster.found().items() if not found["listeners"])
    before = cluster.upstream(kicked)
    done = cluster.listeners("kick", cluster.addresses[kicked])
    check(done.returncode == DONE, "one is sent away", cluster, done)
    wait_until(
        lambda: cluster.upstream(kicked) not in (None, before),
        "it learns from another one",
        cluster,
    )

    # The coordinator takes nobody while others have places.
    leader = the_coordinator(cluster)
    wanted = cluster.addresses[next(member for member in (1, 2, 3) if member != leader)]
    done = cluster.listeners(
        "reset",
        cluster.addresses[kicked],
        cluster.addresses[kicked + 1 if kicked < 8 else 4],
        wanted,
        deadline="3s",
    )
    check(done.returncode in (DONE, NO_ANSWER), "it has other upstreams", cluster, done)
    wait_until(
        lambda: cluster.call("listeners", "--at", cluster.clients[kicked]).stdout.count(
            "may learn from"
        ),
        "it says so",
        cluster,
    )
    cluster.kill(kicked)
    cluster.start(kicked)
    wait_until(
        lambda: cluster.call("listeners", "--at", cluster.clients[kicked]).stdout.count(
            "may learn from"
        ),
        "its directory remembers them",
        cluster,
    )
    done = cluster.listeners("reset", cluster.clients[kicked])
    check(done.returncode == DONE, "it finds a place itself again", cluster, done)
    wait_until(cluster.is_whole, "every listener has a place", cluster)
    log.append(1)
    for listener in LISTENERS:
        read = ("read", "--at", cluster.clients[listener])
        entries = wait_until(lambda: cluster.call(*read).stdout, f"{listener} is read", cluster)
        check(entries.count("\n") == len(log.entries), f"{listener} has the whole log", cluster)


if __name__ == "__main__":
    run_case((reads, moves), begun)
