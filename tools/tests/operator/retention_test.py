#!/usr/bin/env python3
"""Times, and what a log keeps: retention_test.py BIN CASE, with tools/tests on PYTHONPATH"""

import contextlib
import datetime
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import urllib.request

import grpc
import grpc_test
from cluster import Cluster, free_ports
from cluster_testing import (
    ALL,
    DONE,
    PATIENCE,
    REFUSED,
    USAGE,
    check,
    running,
    the_coordinator,
    votes,
    wait_until,
)


@contextlib.contextmanager
def cluster_in(folder):
    cluster = running(PROGRAMS, folder / "cluster", ports=4)
    try:
        wait_until(lambda: votes(cluster), "all vote", cluster)
        the_coordinator(cluster)
        yield cluster
    finally:
        cluster.kill_all()


def run(cluster, *arguments, code=DONE, says="", stdin="", zone="UTC"):
    done = subprocess.run(
        [
            PROGRAMS / "holdfast",
            *map(str, arguments),
            "--config",
            cluster.client_config,
            "--deadline",
            f"{PATIENCE}s",
        ],
        input=stdin,
        text=True,
        capture_output=True,
        timeout=4 * PATIENCE,
        env={**os.environ, "TZ": zone},
    )
    check(
        done.returncode == code and says in done.stdout + done.stderr,
        f"{arguments} exits with {code} and says '{says}'",
        cluster,
        done,
    )
    return done.stdout


def read(cluster, *arguments, **more):
    return [
        json.loads(line) for line in run(cluster, "read", "--json", *arguments, **more).splitlines()
    ]


def texts(cluster, *arguments, **more):
    return [entry["text"] for entry in read(cluster, *arguments, **more)]


def report(cluster, *arguments):
    return json.loads(run(cluster, "retention", *(arguments or ["show"]), "--json"))


def metric(cluster, member, name):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://127.0.0.1:{cluster.http_ports()[member - 1]}/metrics") as answer:
        found = re.search(rf"^holdfast_{name}{{.*}} (\S+)$", answer.read().decode(), re.M)
    return found and float(found[1])


def times(folder):
    with cluster_in(folder) as cluster:
        run(cluster, "append", "first")
        time.sleep(0.01)
        began = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(milliseconds=1)
        for text in ("a", "b", "c"):
            run(cluster, "append", text)
            time.sleep(0.01)
            run(cluster, "hand-over")
        entries = read(cluster)
        check(all("time" in entry for entry in entries), f"all have a time: {entries}")
        check(
            all(read(cluster, "--member", member) == entries for member in ALL),
            "all have the same times",
        )
        at = datetime.datetime.fromisoformat(entries[2]["time"])
        check(began <= at <= datetime.datetime.now(datetime.timezone.utc), "by the clock")
        check(
            f"\t{entries[2]['time']}\tb\n" in run(cluster, "read", "--times"), "--times shows them"
        )
        east = at.astimezone(datetime.timezone(datetime.timedelta(hours=5, minutes=30)))
        for since in (
            entries[2]["time"],
            east.isoformat(),
            f"{east:%Y-%m-%d %H:%M:%S.%f}",
            f"{east:%H:%M:%S.%f}",
            f"{at:%H:%M:%S.%f}Z",
        ):
            check(texts(cluster, "--since", since, zone="XYZ-5:30") == ["b", "c"], f"since {since}")
        for since, wanted in (("1d", 4), ("2020-02-29", 4), ("0s", 0), ("9999-01-01", 0)):
            check(len(texts(cluster, "--since", since)) == wanted, f"since {since}")
        check(texts(cluster, "--since", "0s", "--to", 1) == [], "a range that ends before the time")
        for since in ("", "someday", "2026-02-30", "25:00", "02:10+5", "7", "2026-03-01T"):
            run(cluster, "read", f"--since={since}", "--local", code=USAGE, says="--since")

        grpc_test.generate(folder)
        clients = grpc_test.Clients(cluster)
        since_ms = round(at.timestamp() * 1000)
        for call, request in (
            (clients.stubs[1].Read, grpc_test.api.ReadRequest),
            (clients.stubs[2].Tail, grpc_test.api.TailRequest),
        ):
            first = next(call(request(since_ms=since_ms), timeout=PATIENCE)).entries[0]
            check((first.entry, first.time_ms) == (b"b", since_ms), f"the same by gRPC: {first}")
        clients.close()
        restored(cluster, folder, entries)


def restored(old, folder, entries):
    run(old, "backup", "--output", folder / "copy")
    old.kill_all()
    new = Cluster(PROGRAMS, folder / "new")
    new.configure(free_ports(9))
    restore = ("restore", "--input", folder / "copy", "--never-started")
    wanted = re.search(r"write id = (\d+)", new.call(*restore, config=new.config(1)).stderr)[1]
    drawn = str(new.id())
    for file in new.folder.glob("*.toml"):
        file.write_text(file.read_text().replace(drawn, wanted))
    for member in ALL:
        done = new.call(*restore, config=new.config(member))
        check(done.returncode == DONE, "it is restored", result=done)
    try:
        new.start_all()
        run(new, "append", "d")
        found = read(new)
        check(
            found[:-1] == entries and found[-1]["time"] > entries[-1]["time"],
            f"a backup keeps times: {found}",
        )
    finally:
        new.kill_all()


def size_and_holds(folder):
    with cluster_in(folder) as cluster:
        run(cluster, "upgrade", "--finish")
        version = json.loads(run(cluster, "member", "list", "--json"))["version"]
        lines = ("x" * 1024 + "\n") * 3072
        positions = list(map(int, run(cluster, "append", "--in-flight", 64, stdin=lines).split()))
        positions.sort()
        tried = report(cluster, "set", "--size", "1MiB", "--dry-run")
        check(
            (tried["bytes"], tried["bytes_to_go"], tried["keep_from"])
            == (3 << 20, 2 << 20, positions[2047] + 1),
            f"{tried}",
        )
        run(cluster, "retention", "set", "--size", "1MiB", "--dry-run",
            says="(2 MiB) would be deleted")
        check(report(cluster)["size_bytes"] is None, "a dry run changes nothing")

        held = positions[1000]
        run(cluster, "retention", "hold", "billing", "--from", held)
        run(cluster, "truncate", "--to", held + 1, code=REFUSED, says="retention release billing")
        run(cluster, "retention", "set", "--size", "1MiB", "--yes")
        wait_until(
            lambda: report(cluster)["begin"] == held, "it is truncated up to the hold", cluster
        )
        run(cluster, "retention", "hold", "late", "--from", 1, code=REFUSED, says=f"left is {held}")

        # The settings are the log's: another coordinator has them, and so has a new disk.
        leader = the_coordinator(cluster)
        cluster.kill(leader)
        subprocess.run(["rm", "-r", cluster.data(leader)], check=True)
        cluster.start(leader)
        wait_until(lambda: votes(cluster), "it recovers", cluster)
        run(cluster, "hand-over", "--to", leader)
        run(cluster, "retention", "show", says="and so keeps the log")
        wait_until(
            lambda: metric(cluster, leader, "retention_held") == 1, "a metric tells", cluster
        )
        check(metric(cluster, leader, "log_bytes") == 2072 * 1024, "and the size")
        check(metric(cluster, leader, "hold_position") == held, "and the hold")

        grpc_test.generate(folder)
        clients = grpc_test.Clients(cluster)
        stub, request = clients.stubs[leader % 3 + 1], grpc_test.api.HoldRequest
        grpc_test.failure_of(
            lambda: stub.Hold(request(name="a b"), timeout=PATIENCE),
            grpc.StatusCode.INVALID_ARGUMENT,
        )
        stub.Hold(request(name="billing"), timeout=PATIENCE)
        clients.close()
        wait_until(
            lambda: {row["begin"] for row in cluster.statuses().values()} == {tried["keep_from"]},
            "the rest goes after the release",
            cluster,
        )
        check(len(read(cluster)) == 1024, "and 1 MiB is left")
        check(
            json.loads(run(cluster, "member", "list", "--json"))["version"] == version,
            "the members have not changed",
        )
        for flags, code in (
            (["--age", "0s"], USAGE),
            (["--age", "7"], USAGE),
            (["--size", "1G"], USAGE),
            ([], USAGE),
            (["--size", "1KiB"], REFUSED),
        ):
            run(cluster, "retention", "set", *flags, code=code)
        run(cluster, "retention", "set", "--size", "none", says="keeps every entry")


def age_and_clocks(folder):
    with cluster_in(folder) as cluster:
        run(cluster, "upgrade", "--finish")
        run(cluster, "append", "young")
        run(cluster, "retention", "set", "--age", "7d")
        # A coordinator whose clock is a year ahead.
        cluster.stop(1)
        cluster.start(
            1,
            environment={
                "LD_PRELOAD": str(PROGRAMS.parent / "test" / "libclock_ahead.so"),
                "ASAN_OPTIONS": "verify_asan_link_order=0",
            },
        )
        wait_until(lambda: votes(cluster), "it votes", cluster)
        run(cluster, "hand-over", "--to", 1)
        wait_until(lambda: "ahead of a quorum's" in cluster.log(1).read_text(), "it warns", cluster)
        run(cluster, "retention", "show")
        check(
            texts(cluster) == ["young"] and "retention_truncated" not in cluster.log(1).read_text(),
            "and removes nothing",
            cluster,
        )
        cluster.stop(1)

        run(cluster, "retention", "set", "--age", "2s", "--yes")
        before = time.time()
        run(cluster, "append", "younger")
        wait_until(lambda: report(cluster)["bytes"] == 0, "entries go by their age", cluster)
        check(time.time() >= before + 2, "not before")
        end = max(row["end"] for row in cluster.statuses().values())
        time.sleep(2.5)
        check(
            max(row["end"] for row in cluster.statuses().values()) == end,
            "an empty log is left alone",
            cluster,
        )


if __name__ == "__main__":
    PROGRAMS = pathlib.Path(sys.argv[1]).resolve()
    with tempfile.TemporaryDirectory() as scratch:
        cases = (times, size_and_holds, age_and_clocks)
        {case.__name__: case for case in cases}[sys.argv[2]](pathlib.Path(scratch))
    print("passed")
