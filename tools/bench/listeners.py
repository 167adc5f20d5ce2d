#!/usr/bin/python3
"""What machines without a vote cost, and how far behind they are: listeners.py [--bin DIR]

Three members on loopback take --rate appends of 1 KiB a second for --seconds, first alone, then
with --listeners machines that learn the log from them and from each other.  Told for both: the
processor time of the coordinator, how many machines learn from it, and what appends take.  For the
deepest listener: how long ago a member said what it knows.  Then a machine is killed from which
others learn, while appends go on: until each of these has another upstream, and an entry from after
the kill.

exit codes: 0 measured; 1 something failed; 2 bad usage
"""

import argparse
import json
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from typing import Any

from harness import ROOT, Failed, processor_seconds, reporting_failures

sys.path.insert(0, str(ROOT / "tools/tests"))

from cluster_growing import Growing  # noqa: E402
from cluster_testing import the_coordinator, votes, wait_until  # noqa: E402

# Seconds between two looks at a listener: each costs it an answer.
LOOK = 0.1


def status_of(cluster: Growing, listener: int) -> dict[str, Any]:
    url = f"http://{cluster.http[listener]}/status.json"
    with urllib.request.urlopen(url, timeout=5) as answer:
        status: dict[str, Any] = json.load(answer)
    return status


def learned_by(cluster: Growing, listener: int) -> float:
    """From the metrics, because the status may first wait for the members' answers."""
    with urllib.request.urlopen(f"http://{cluster.http[listener]}/metrics", timeout=5) as answer:
        lines = answer.read().decode().splitlines()
    return float(next(line for line in lines if line.startswith("holdfast_learned")).split()[-1])


def depth_of(status: dict[str, Any]) -> int:
    return int((status["learns_from"] or {"depth": 0})["depth"])


def is_fed(cluster: Growing, listener: int) -> bool:
    try:
        return depth_of(status_of(cluster, listener)) > 0
    except OSError:
        # It is not up yet.
        return False


def begin_load(cluster: Growing, rate: int, seconds: float) -> subprocess.Popen[str]:
    command = [
        str(cluster.programs / "holdfast"),
        "bench",
        "--yes",
        "--config",
        str(cluster.client_config),
        "--rate",
        str(rate),
        "--size",
        "1KiB",
        "--time",
        f"{seconds:g}s",
        "--warm-up",
        "1s",
        "--connections",
        "8",
        "--json",
    ]
    return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)


def percentile(values: list[float], share: float) -> float:
    return statistics.quantiles(values, n=100)[round(share * 100) - 1]


def measure(cluster: Growing, listeners: list[int], rate: int, seconds: float) -> None:
    coordinator = the_coordinator(cluster)
    process = cluster.processes[coordinator].pid
    deepest = max(listeners, key=lambda each: depth_of(status_of(cluster, each)), default=None)
    ages: list[float] = []
    fed = 0
    with begin_load(cluster, rate, seconds) as load:
        time.sleep(2)
        began, used = time.monotonic(), processor_seconds(process)
        while load.poll() is None and time.monotonic() < began + seconds - 2:
            if deepest is not None:
                ages.append(status_of(cluster, deepest)["learns_from"]["age_ms"])
            time.sleep(LOOK)
        used, took = processor_seconds(process) - used, time.monotonic() - began
        url = f"http://127.0.0.1:{cluster.http_ports()[coordinator - 1]}/status.json"
        with urllib.request.urlopen(url, timeout=5) as answer:
            fed = len(json.load(answer)["listeners"])
        said = json.loads(load.communicate()[0])
    print(
        f"{len(listeners)} listeners: the coordinator uses {100 * used / took:.0f} % of a "
        f"processor and feeds {fed}; {said['appends']} appends, p50 {said['p50_ms']:.1f} ms, "
        f"p99 {said['p99_ms']:.1f} ms, errors {said['errors'] or 'none'}"
    )
    if deepest is not None:
        depth = depth_of(status_of(cluster, deepest))
        print(
            f"age of the deepest, at depth {depth}: p50 {percentile(ages, 0.5):.0f} ms, "
            f"p99 {percentile(ages, 0.99):.0f} ms"
        )


def kill_an_upstream(cluster: Growing, listeners: list[int], rate: int) -> None:
    """The one with the most listeners, so that a member that coordinates is none."""
    names = {cluster.addresses[each]: each for each in cluster.addresses}
    found = {each: status_of(cluster, each) for each in listeners}
    upstreams = [names[status["learns_from"]["upstream"]] for status in found.values()]
    victim = max(set(upstreams), key=upstreams.count)
    orphans = [
        each
        for each in listeners
        if each != victim and names[found[each]["learns_from"]["upstream"]] == victim
    ]
    with begin_load(cluster, rate, 30) as load:
        time.sleep(3)
        cluster.kill(victim)
        killed = time.monotonic()
        last = max(learned_by(cluster, each) for each in listeners if each != victim)
        waited: dict[int, float] = {}
        while len(waited) < len(orphans):
            if time.monotonic() > killed + 25:
                raise Failed(f"of {len(orphans)} listeners only {len(waited)} went on")
            for each in orphans:
                if each not in waited and learned_by(cluster, each) > last:
                    waited[each] = time.monotonic() - killed
        load.terminate()
    what = "a member" if victim <= 3 else "a listener"
    print(
        f"{what} was killed, from which {len(orphans)} machines learned: the last of them went on "
        f"after "
        f"{1000 * max(waited.values()):.0f} ms"
    )


def run(arguments: argparse.Namespace) -> None:
    listeners = list(range(4, 4 + arguments.listeners))
    with tempfile.TemporaryDirectory(prefix="holdfast-listeners-") as folder:
        cluster = Growing(arguments.bin, pathlib.Path(folder) / "cluster", listeners)
        try:
            cluster.start_all()
            wait_until(lambda: votes(cluster), "all members vote", cluster)
            measure(cluster, [], arguments.rate, arguments.seconds)
            for listener in listeners:
                cluster.start(listener)
            wait_until(
                lambda: all(is_fed(cluster, each) for each in listeners),
                "every listener has a place",
                cluster,
            )
            end = max(row["learned"] for row in cluster.statuses().values())
            wait_until(
                lambda: all(
                    (status_of(cluster, each)["learned"] or 0) >= end for each in listeners
                ),
                "every listener has the log",
                cluster,
            )
            measure(cluster, listeners, arguments.rate, arguments.seconds)
            kill_an_upstream(cluster, listeners, arguments.rate)
        finally:
            cluster.kill_all()


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "--bin", type=pathlib.Path, default=ROOT / "build/release/bin", metavar="DIR"
    )
    parser.add_argument("--listeners", type=int, default=20, metavar="N")
    parser.add_argument("--rate", type=int, default=2000, metavar="N", help="appends per second")
    parser.add_argument("--seconds", type=float, default=60, metavar="S")
    arguments = parser.parse_args()
    if arguments.listeners < 1 or arguments.rate < 1 or arguments.seconds < 5:
        parser.error("there must be a listener, an append a second, and 5 seconds at least")
    with reporting_failures("listeners.py"):
        run(arguments)


if __name__ == "__main__":
    main()
