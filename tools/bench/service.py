#!/usr/bin/python3
"""Measures a replicated service: service.py BUILD [--steps A,B] [--beside BUILD] [--megabytes N]

The service is the ledger of tools/tests/services, on three members.

  rate      commands per second, beside plain appends to holdfastd of the same size
  cost      the members' processor time for a command; with --beside, in turns with another build
  watches   commands per second with and without 10,000 watches, and the delay of one watch
  snapshot  a snapshot of a large state under load: elections, memory, and the wait of commands;
            then a member loses its disk, and its return is compared with a copy of its files

exit codes: 0 measured; 1 a measurement failed, or the snapshot caused an election or took more
than 300 MB; 2 bad usage
"""

import argparse
import contextlib
import os
import pathlib
import re
import shutil
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator

import harness
from harness import MB, BenchCluster, Failed, Json, Load, free_ports

COMMAND = "transfer bench bank client 1 ".ljust(100, "x")
CONNECTIONS = (1, 64, 256)
WATCHES = 10_000
SNAPSHOT_MEMORY_MAX = 300 * MB


class ServiceCluster(BenchCluster):
    programs: pathlib.Path

    def run_ledger(self) -> None:
        """The folder has the ledger under the name that start() runs."""
        programs = self.folder / "programs"
        programs.mkdir()
        (programs / "holdfast").symlink_to(self.programs / "holdfast")
        (programs / "holdfastd").symlink_to(self.programs.parent / "test/test_ledger")
        self.programs = programs

    @contextlib.contextmanager
    def bench(self, connections: int, seconds: float, *flags: str,
              outstanding: int = 0) -> Iterator[Load]:
        line = [str(self.programs / "holdfast"), "bench", f"--config={self.client_config}",
                *self.consent, *flags, f"--connections={connections}",
                f"--outstanding={outstanding or connections}", "--json",
                f"--time={round(seconds * 1000)}ms", "--warm-up=300ms", "--deadline=60s"]
        pipe = subprocess.PIPE
        with subprocess.Popen(line, stdout=pipe, stderr=pipe, text=True) as process:
            try:
                yield Load(process)
            finally:
                process.kill()

    def service(self, member: int) -> Json:
        return dict(self.status(member).get("service", {}))

    def memory(self, member: int, field: str) -> int:
        text = pathlib.Path(f"/proc/{self.processes[member].pid}/status").read_text()
        return 1024 * int(re.findall(rf"^{field}:\s+(\d+)", text, re.M)[0])

    def elections(self) -> int:
        return sum(self.log(member).read_text().count("event=electing") for member in self.members)


@contextlib.contextmanager
def running(arguments: argparse.Namespace, kind: str,
            build: pathlib.Path | None = None) -> Iterator[ServiceCluster]:
    """`kind` is log or service."""
    programs = (build or arguments.build).resolve() / "bin"
    with harness.temporary_cluster(programs, arguments.dir) as empty:
        cluster = ServiceCluster(empty.programs, empty.folder)
        cluster.processes = empty.processes
        if kind != "log":
            cluster.run_ledger()
        cluster.configure(free_ports(4 * len(cluster.members)))
        cluster.found()
        yield cluster


def report_of(load: Load) -> Json:
    report = load.report()
    if report["failed"]:
        raise Failed(f"the load had errors: {report['errors']}")
    return report


def rate(arguments: argparse.Namespace) -> None:
    with running(arguments, "log") as log, running(arguments, "service") as service:
        for connections in CONNECTIONS:
            appends: list[float] = []
            commands: list[float] = []
            for _ in range(3):
                with log.bench(connections, 2, f"--size={len(COMMAND)}B") as load:
                    appends.append(report_of(load)["throughput"])
                with service.bench(connections, 2, f"--submit={COMMAND}") as load:
                    commands.append(report_of(load)["throughput"])
            plain, own = statistics.median(appends), statistics.median(commands)
            print(f"{connections} connections: {own:,.0f} commands/s, {plain:,.0f} appends/s, "
                  f"ratio {own / plain:.2f}", flush=True)


def microseconds_of_command(cluster: ServiceCluster) -> float:
    """With 256 commands in flight on 8 connections, and including the warm-up."""
    def spent() -> float:
        return sum(harness.processor_seconds(each.pid) for each in cluster.processes.values())

    first, before = cluster.end(), spent()
    with cluster.bench(8, 2, f"--submit={COMMAND}", outstanding=256) as load:
        report_of(load)
    return 1e6 * (spent() - before) / (cluster.end() - first)


def cost(arguments: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        clusters = {build: stack.enter_context(running(arguments, "service", build))
                    for build in (arguments.build, arguments.beside) if build}
        rounds = [[microseconds_of_command(each) for each in clusters.values()] for _ in range(5)]
        for build, costs in zip(clusters, zip(*rounds)):
            print(f"{build}: {statistics.median(costs):.1f} us for a command "
                  f"({min(costs):.1f} to {max(costs):.1f})", flush=True)


def rate_of(cluster: ServiceCluster, connections: int) -> float:
    with cluster.bench(connections, 2, f"--submit={COMMAND}") as load:
        return float(report_of(load)["throughput"])


def print_cost(what: str, pairs: list[tuple[float, float]]) -> None:
    without, loaded = (statistics.median(rates) for rates in zip(*pairs))
    print(f"{what}: {loaded:,.0f} commands/s, {without:,.0f} without, "
          f"cost {1 - loaded / without:.1%}", flush=True)


def watches(arguments: argparse.Namespace) -> None:
    # Only this step needs gRPC for Python.
    sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "real/python"))
    import grpc
    import holdfast

    with running(arguments, "service") as plain, running(arguments, "service") as watched:
        with holdfast.Client.open(plain.client_config) as client:
            answers, delays = client.watch(b"balances"), []
            next(answers)
            for _ in range(200):
                began = time.monotonic()
                client.submit(COMMAND.encode())
                next(answers)
                delays.append(1000 * (time.monotonic() - began))
                time.sleep(0.01)
        print(f"one watch, from the start of a command to its answer: median "
              f"{statistics.median(delays):.1f} ms, p99 {sorted(delays)[-2]:.1f} ms", flush=True)

        leader = next(m for m in watched.members if watched.status(m)["role"] == "coordinator")
        address = re.findall('grpc_address = "(.*)"', watched.client_config.read_text())[leader - 1]
        with grpc.insecure_channel(address) as channel:
            start = channel.unary_stream("/holdfast.v1.Log/Watch")
            # A WatchRequest with only its first field, a question of ten bytes.
            streams = [start(b"\x0a\x0aecho %05d" % number) for number in range(WATCHES)]
            for stream in streams:
                next(stream)
            print_cost(f"{WATCHES:,} different watches at the coordinator, 64 connections",
                       [(rate_of(plain, 64), rate_of(watched, 64)) for _ in range(5)])
            if any(stream.done() for stream in streams):
                raise Failed("a watch has ended")


def write_snapshot(cluster: ServiceCluster) -> None:
    """The first snapshot is due after 16 MiB of commands."""
    members = cluster.members
    before = [cluster.memory(member, "VmRSS") for member in members]
    elections = cluster.elections()
    with cluster.bench(64, harness.PATIENCE, f"--submit={COMMAND}") as load:
        cluster.wait_for("a snapshot", lambda: all(cluster.service(m)["snapshot"] for m in members))
        load.process.send_signal(signal.SIGINT)
        report = report_of(load)
    added = max(cluster.memory(member, "VmHWM") - then for member, then in zip(members, before))
    elections = cluster.elections() - elections
    size = cluster.service(1)["snapshot_bytes"]
    print(f"snapshot of {size / MB:,.0f} MB: {elections} elections, "
          f"at most {added / MB:.0f} MB more memory\n"
          f"commands in the {report['seconds']:.0f} s up to its end: "
          f"{report['throughput']:,.0f}/s, "
          f"median {report['p50_ms']:.1f} ms, p99 {report['p99_ms']:.0f} ms, "
          f"longest {report['max_ms']:,.0f} ms", flush=True)
    if elections or added > SNAPSHOT_MEMORY_MAX:
        raise Failed("the snapshot has caused an election, or taken more than 300 MB")


def copy_and_sync(source: pathlib.Path, target: pathlib.Path, size: int) -> None:
    """Copies `size` bytes of the tables below `source` into one file."""
    with target.open("wb") as out:
        for table in source.rglob("*.ldb"):
            with contextlib.suppress(FileNotFoundError):
                out.write(table.read_bytes()[:max(0, size - out.tell())])
        out.flush()
        os.fsync(out.fileno())


def wipe(cluster: ServiceCluster) -> None:
    cluster.settle()
    member = next(m for m in cluster.members if cluster.status(m)["role"] != "coordinator")
    service = cluster.service(member)
    cluster.kill(member)
    copy = cluster.folder / "copy"
    copying = harness.timed(
        lambda: copy_and_sync(cluster.data(member), copy, service["snapshot_bytes"]))
    copied = copy.stat().st_size
    copy.unlink()
    shutil.rmtree(cluster.data(member))
    os.sync()
    began = time.monotonic()
    cluster.start_voting(member)
    voting = time.monotonic() - began
    cluster.wait_for("its service is back",
                     lambda: cluster.service(member).get("next", 0) >= service["next"])
    back = time.monotonic() - began
    print(f"a wiped member votes after {voting:.1f} s, and its service is back after {back:.1f} s; "
          f"copying {copied / MB:,.0f} MB takes {copying:.1f} s, ratio {back / copying:.1f}")


def snapshot(arguments: argparse.Namespace) -> None:
    with running(arguments, "service") as cluster:
        cluster.require_space(8 * arguments.megabytes * MB)
        cluster.command("submit", f"grow {arguments.megabytes * MB // 1024}", "--deadline=10m")
        for member in cluster.members:
            at = f"127.0.0.1:{cluster.ports_of(member)[1]}"
            cluster.command("query", "size", "--at", at, "--deadline=10m")
        write_snapshot(cluster)
        wipe(cluster)


def main() -> None:
    steps = {"rate": rate, "cost": cost, "watches": watches, "snapshot": snapshot}
    parser = harness.parser_of(__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build folder, such as build/release")
    parser.add_argument("--megabytes", type=harness.positive_integer, default=1000,
                        help="the size of the state (%(default)s)")
    parser.add_argument("--beside", type=pathlib.Path, metavar="BUILD",
                        help="another build folder for the step cost, such as that of 0.4.0")
    harness.add_steps(parser, steps)
    arguments = parser.parse_args()
    with harness.reporting_failures("service.py"):
        for name in arguments.steps:
            steps[name](arguments)


if __name__ == "__main__":
    main()
