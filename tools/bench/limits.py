#!/usr/bin/python3
"""How time and memory grow with what a member is given: limits.py [--bin DIR] CASE=N[,N...]...

  entries=1e7,1e8       one member with so many small entries: start, memory, status, backup,
                        truncation, and how long it takes until the disk is free again
  gigabytes=5,50        the same with entries of 1 MiB
  megabytes=6,64        three members and one entry of so many MiB: append, read, lost disk
  connections=500,5000  three members, and so many connections with an append each in flight
  followers=100,1000    three members, and so many `holdfast tail`, which must all print everything

--bin needs `ninja -C build/release holdfast holdfastd made-up-backup`.

exit codes: 0 measured; 1 something failed; 2 bad usage
"""

import argparse
import contextlib
import json
import pathlib
import re
import resource
import shutil
import subprocess
from collections.abc import Iterator

import harness
from harness import MB, BenchCluster, Failed, run, timed

Figures = dict[str, float]


def peak_mb(cluster: BenchCluster) -> float:
    """Of the member that has taken most."""
    texts = (pathlib.Path(f"/proc/{p.pid}/status").read_text() for p in cluster.processes.values())
    return max(int(re.findall(r"VmHWM:\s+(\d+)", text)[0]) for text in texts) / 1024


def start_alone(cluster: BenchCluster) -> None:
    cluster.start(1)
    cluster.wait_for("the member coordinates", cluster.coordinator)


def start_three(cluster: BenchCluster, tables: str = "") -> None:
    cluster.configure_three(tables)
    cluster.found()


def long_log(cluster: BenchCluster) -> Figures:
    """Of one member that is not running."""
    size = cluster.table_bytes()
    figures = {"disk MB": size / MB, "start s": timed(lambda: start_alone(cluster))}
    figures["status s"] = timed(lambda: cluster.command("status"))
    figures["backup s"] = timed(
        lambda: cluster.command("backup", "--output", "-", output=subprocess.DEVNULL)
    )
    last = int(cluster.command("append", "last").split()[-1])
    figures["truncate s"] = timed(lambda: cluster.command("truncate", "--to", last))
    figures["99 % freed s"] = timed(lambda: cluster.wait_until_freed(size))
    return figures | {"memory MB": peak_mb(cluster)}


def entries(cluster: BenchCluster, count: int) -> Figures:
    backup, holdfast = cluster.folder / "backup", cluster.programs / "holdfast"
    run(cluster.programs / "made-up-backup", backup, count)
    surveyed = json.loads(run(holdfast, "check-backup", "--json", backup))
    cluster.configure_one(surveyed["restored_cluster"])
    restored = timed(
        lambda: run(holdfast, "restore", "--config", cluster.config(1), "--input", backup)
    )
    backup.unlink()
    first = timed(lambda: start_alone(cluster))
    cluster.stop_all()
    return {"restore s": restored, "first start s": first} | long_log(cluster)


def gigabytes(cluster: BenchCluster, count: int) -> Figures:
    cluster.require_space((count + 5) * 1e9)
    cluster.configure_one()
    cluster.found()
    cluster.fill(1 << 20, count * 1e9 / (1 << 20))
    cluster.stop_all()
    return long_log(cluster)


def megabytes(cluster: BenchCluster, count: int) -> Figures:
    start_three(cluster, f'[tunables]\nentry_bytes_max = "{count}MiB"\n')
    entry, file = b"x" * (count << 20), cluster.folder / "entry"
    file.write_bytes(entry)
    figures = {"append s": timed(lambda: cluster.command("append", "--file", file))}
    lost = cluster.coordinator() % len(cluster.members) + 1
    cluster.kill(lost)
    shutil.rmtree(cluster.data(lost))

    def read() -> None:
        if cluster.command("read", "--member", lost).count(entry) != 1:
            raise Failed(f"member {lost} does not have the entry exactly once")

    figures["lost disk s"] = timed(lambda: cluster.start_voting(lost))
    figures["read s"] = timed(read)
    figures["backup s"] = timed(lambda: cluster.command("backup", "--output", cluster.folder / "b"))
    run(cluster.programs / "holdfast", "check-backup", cluster.folder / "b")
    return figures | {"memory MB": peak_mb(cluster)}


def bench(cluster: BenchCluster, *words: object) -> Figures:
    told = json.loads(cluster.command("bench", "--yes", "--time=5s", "--json", *words))
    return {"appends/s": told["throughput"], "p99 ms": told["p99_ms"]}


def connections(cluster: BenchCluster, count: int) -> Figures:
    start_three(cluster)
    figures = bench(cluster, "--outstanding", count, "--connections", count)
    return figures | {"memory MB": peak_mb(cluster)}


@contextlib.contextmanager
def following(cluster: BenchCluster, count: int) -> Iterator[list[pathlib.Path]]:
    """The files into which they print."""
    line = [cluster.programs / "holdfast", "tail", "--config", cluster.client_config, "--from=1"]
    files = [cluster.folder / f"tail{i}" for i in range(count)]
    processes = []
    try:
        for file in files:
            with file.open("wb") as output:
                processes.append(subprocess.Popen(line, stdout=output))
        yield files
    finally:
        for process in processes:
            process.kill()
            process.wait()


def followers(cluster: BenchCluster, count: int) -> Figures:
    start_three(cluster)
    cluster.command("append", "first")
    with following(cluster, count) as files:
        cluster.wait_for("all follow", lambda: all(file.stat().st_size for file in files))
        figures = bench(cluster, "--rate=100")
        figures["status s"] = timed(lambda: cluster.command("status"))
        log = cluster.command("read")
        figures["all have it s"] = timed(
            lambda: cluster.wait_for(
                "all have it", lambda: all(f.stat().st_size >= len(log) for f in files)
            )
        )
        if wrong := [file for file in files if file.read_bytes() != log]:
            raise Failed(f"{len(wrong)} followers printed something else than the log")
        return figures | {"memory MB": peak_mb(cluster)}


CASES = {case.__name__: case for case in (entries, gigabytes, megabytes, connections, followers)}


def case_of(text: str) -> tuple[str, list[int]]:
    name, _, sizes = text.partition("=")
    if name not in CASES or not re.fullmatch(r"[1-9]\d*(e\d)?(,[1-9]\d*(e\d)?)*", sizes):
        raise argparse.ArgumentTypeError(f"{text}: write CASE=N,N with one of {', '.join(CASES)}")
    return name, [int(float(size)) for size in sizes.split(",")]


def measure(name: str, size: int, arguments: argparse.Namespace) -> Figures:
    with harness.temporary_cluster(arguments.bin, arguments.dir) as cluster:
        return CASES[name](cluster, size)


def main() -> None:
    parser = harness.parser_of(__doc__)
    parser.add_argument("--bin", default=harness.ROOT / "build/release/bin", metavar="DIR")
    parser.add_argument("cases", nargs="+", type=case_of, metavar="CASE=N")
    arguments = parser.parse_args()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with harness.reporting_failures("limits"):
        for name, sizes in arguments.cases:
            for size in sizes:
                figures = measure(name, size, arguments)
                told = ", ".join(f"{what} {value:,.2f}" for what, value in figures.items())
                print(f"{name} {size:,}: {told}", flush=True)


if __name__ == "__main__":
    main()
