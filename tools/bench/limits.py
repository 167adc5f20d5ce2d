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
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/tests"))

from cluster import MEMBERS, Cluster, free_ports  # noqa: E402

Figures = dict[str, float]
PATIENCE = 3600


class Failed(Exception):
    """What is wrong, for people."""


def timed(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def run(*words: object, output: Any = subprocess.PIPE) -> bytes:
    line = [str(word) for word in words]
    done = subprocess.run(line, stdout=output, stderr=subprocess.PIPE, timeout=PATIENCE)
    if done.returncode != 0:
        said = ((done.stdout or b"")[-2000:] + done.stderr).decode(errors="replace")
        raise Failed(f"{' '.join(line)}: exit {done.returncode}\n{said}")
    return done.stdout


def call(cluster: Cluster, command: str, *words: object, output: Any = subprocess.PIPE) -> bytes:
    program = cluster.programs / "holdfast"
    return run(program, command, "--config", cluster.client_config, *words, output=output)


def wait_for(cluster: Cluster, what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + PATIENCE
    while not condition():
        if ended := cluster.ended():
            raise Failed(f"member {ended[0]} ended:\n{cluster.last_lines(ended[0])}")
        if time.monotonic() > end:
            raise Failed(f"not within {PATIENCE} s: {what}")
        time.sleep(0.05)


def peak_mb(cluster: Cluster) -> float:
    """Of the member that has taken most."""
    texts = (pathlib.Path(f"/proc/{p.pid}/status").read_text() for p in cluster.processes.values())
    return max(int(re.findall(r"VmHWM:\s+(\d+)", text)[0]) for text in texts) / 1024


def disk_mb(cluster: Cluster) -> float:
    size = 0
    for table in cluster.data(1).glob("log/*.ldb"):
        with contextlib.suppress(FileNotFoundError):
            size += table.stat().st_size
    return size / 1e6


def start(cluster: Cluster, members: int) -> None:
    for member in range(1, members + 1):
        cluster.start(member)
    wait_for(cluster, "a member coordinates", cluster.coordinator)


def configure_one(cluster: Cluster, cluster_id: int) -> None:
    members, clients = free_ports(2)
    shared = (
        f'[cluster]\nid = {cluster_id}\nname = "limits"\n[[members]]\nid = 1\n'
        f'address = "127.0.0.1:{members}"\nclient_address = "127.0.0.1:{clients}"\n'
    )
    cluster.client_config.write_text(shared)
    cluster.config(1).write_text(shared + '[member]\nid = 1\ndata_directory = "data1"\n')


def start_three(cluster: Cluster, tables: str = "") -> None:
    cluster.configure(free_ports(3 * MEMBERS), tables=lambda bearer: tables)
    cluster.initialise()
    start(cluster, MEMBERS)


def long_log(cluster: Cluster) -> Figures:
    """Of one member that is not running."""
    figures = {"disk MB": disk_mb(cluster), "start s": timed(lambda: start(cluster, 1))}
    figures["status s"] = timed(lambda: call(cluster, "status"))
    figures["backup s"] = timed(
        lambda: call(cluster, "backup", "--output", "-", output=subprocess.DEVNULL)
    )
    last = int(call(cluster, "append", "last").split()[-1])
    figures["truncate s"] = timed(lambda: call(cluster, "truncate", "--to", last))
    figures["99 % freed s"] = timed(
        lambda: wait_for(
            cluster, "space is freed", lambda: disk_mb(cluster) < max(20, figures["disk MB"] / 100)
        )
    )
    return figures | {"memory MB": peak_mb(cluster)}


def entries(cluster: Cluster, count: int) -> Figures:
    backup, holdfast = cluster.folder / "backup", cluster.programs / "holdfast"
    run(cluster.programs / "made-up-backup", backup, count)
    surveyed = json.loads(run(holdfast, "check-backup", "--json", backup))
    configure_one(cluster, surveyed["restored_cluster"])
    restored = timed(
        lambda: run(holdfast, "restore", "--config", cluster.config(1), "--input", backup)
    )
    backup.unlink()
    return {"restore s": restored} | long_log(cluster)


def gigabytes(cluster: Cluster, count: int) -> Figures:
    if shutil.disk_usage(cluster.folder).free < (count + 5) * 1e9:
        raise Failed(f"{cluster.folder}: less than {count + 5} GB are free; name another --dir")
    configure_one(cluster, 1)
    run(cluster.programs / "holdfast", "init", "--config", cluster.config(1))
    start(cluster, 1)
    while disk_mb(cluster) < count * 1000:
        call(cluster, "bench", "--size=1MiB", "--outstanding=8", "--time=2s", "--warm-up=0s")
    cluster.stop_all()
    return long_log(cluster)


def megabytes(cluster: Cluster, count: int) -> Figures:
    start_three(cluster, f'[tunables]\nentry_bytes_max = "{count}MiB"\n')
    entry, file = b"x" * (count << 20), cluster.folder / "entry"
    file.write_bytes(entry)
    figures = {"append s": timed(lambda: call(cluster, "append", "--file", file))}
    lost = cluster.coordinator() % MEMBERS + 1
    cluster.kill(lost)
    shutil.rmtree(cluster.data(lost))
    cluster.start(lost)

    def votes() -> bool:
        return bool(cluster.statuses().get(lost, {}).get("status") == "VOTING")

    def read() -> None:
        if call(cluster, "read", "--member", lost).count(entry) != 1:
            raise Failed(f"member {lost} does not have the entry exactly once")

    figures["lost disk s"] = timed(lambda: wait_for(cluster, "the member votes", votes))
    figures["read s"] = timed(read)
    figures["backup s"] = timed(lambda: call(cluster, "backup", "--output", cluster.folder / "b"))
    run(cluster.programs / "holdfast", "check-backup", cluster.folder / "b")
    return figures | {"memory MB": peak_mb(cluster)}


def bench(cluster: Cluster, *words: object) -> Figures:
    told = json.loads(call(cluster, "bench", "--time=5s", "--json", *words))
    return {"appends/s": told["throughput"], "p99 ms": told["p99_ms"]}


def connections(cluster: Cluster, count: int) -> Figures:
    start_three(cluster)
    figures = bench(cluster, "--outstanding", count, "--connections", count)
    return figures | {"memory MB": peak_mb(cluster)}


@contextlib.contextmanager
def following(cluster: Cluster, count: int) -> Iterator[list[pathlib.Path]]:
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


def followers(cluster: Cluster, count: int) -> Figures:
    start_three(cluster)
    call(cluster, "append", "first")
    with following(cluster, count) as files:
        wait_for(cluster, "all follow", lambda: all(file.stat().st_size for file in files))
        figures = bench(cluster, "--rate=100")
        figures["status s"] = timed(lambda: call(cluster, "status"))
        log = call(cluster, "read")
        figures["all have it s"] = timed(
            lambda: wait_for(
                cluster, "all have it", lambda: all(f.stat().st_size >= len(log) for f in files)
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
    with tempfile.TemporaryDirectory(dir=arguments.dir) as folder:
        cluster = Cluster(arguments.bin, folder)
        try:
            return CASES[name](cluster, size)
        finally:
            cluster.kill_all()


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--bin", default=ROOT / "build/release/bin", metavar="DIR")
    parser.add_argument("--dir", metavar="DIR", help="on the disk that is measured")
    parser.add_argument("cases", nargs="+", type=case_of, metavar="CASE=N")
    arguments = parser.parse_args()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    try:
        for name, sizes in arguments.cases:
            for size in sizes:
                figures = measure(name, size, arguments)
                told = ", ".join(f"{what} {value:,.2f}" for what, value in figures.items())
                print(f"{name} {size:,}: {told}", flush=True)
    except (Failed, OSError, subprocess.TimeoutExpired) as problem:
        print(f"limits: {problem}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
