#!/usr/bin/python3
"""Appends of 100 bytes from one Python process: python_clients.py BUILD [--seconds N] [--dir DIR]

Measures both clients for Python, the client for C++, and etcd's client for Python, each with three
members on loopback.  It prints the median of the rounds, in which the clients take turns.  The
processor time is that of the client's process.

Needs Debian's python3-grpcio and python3-protobuf; for etcd also etcd-server and python3-etcd3.

exit codes: 0 measured; 1 a measurement failed, or append_many reaches neither 100,000 appends a
second nor a quarter of the client for C++; 2 bad usage
"""

import argparse
import asyncio
import concurrent.futures
import contextlib
import importlib.util
import json
import pathlib
import resource
import shutil
import statistics
import sys
import time
from collections.abc import Callable
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[1:1] = [str(ROOT / folder) for folder in ("tools/bench", "tools/tests", "real/python")]

import harness  # noqa: E402
import holdfast  # noqa: E402
import unpacked  # noqa: E402
from harness import BenchCluster, Failed, free_ports  # noqa: E402
from peers import Etcd  # noqa: E402

ENTRY = bytes(100)
# The appends in flight, for C++ and for append_many.
MANY = 4096
# etcd's limit for one transaction.  So many threads together have MANY puts in flight.
ETCD_PUTS, ETCD_THREADS = 128, 32
TASKS = 64
RATE_MARK, SHARE_MARK = 100_000, 0.25

# Takes seconds, and returns the appends per second and the processor seconds of each.
Measurement = Callable[[float], tuple[float, float]]


def repeating(append: Callable[[], int]) -> Measurement:
    """`append` returns the number of its appends."""
    def measure(seconds: float) -> tuple[float, float]:
        append()
        began, used, count = time.monotonic(), time.process_time(), 0
        while time.monotonic() - began < seconds:
            count += append()
        return count / (time.monotonic() - began), (time.process_time() - used) / count
    return measure


def of_children() -> float:
    """The members still run, so they do not count."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def holdfast_clients(cluster: BenchCluster, stack: contextlib.ExitStack) -> dict[str, Measurement]:
    def native(seconds: float) -> tuple[float, float]:
        used = of_children()
        report = json.loads(cluster.command(
            "bench", "--json", "--yes", f"--size={len(ENTRY)}B", f"--outstanding={MANY}",
            f"--time={round(seconds * 1000)}ms", "--warm-up=0s"))
        if any(report["errors"].values()):
            raise Failed(f"appends failed: {report['errors']}")
        return report["throughput"], (of_children() - used) / report["throughput"] / seconds

    client = stack.enter_context(holdfast.Client.open(cluster.client_config))
    other = stack.enter_context(holdfast.AsyncClient.open(cluster.client_config))
    run = stack.enter_context(asyncio.Runner()).run

    async def in_tasks() -> int:
        return len(await asyncio.gather(*(other.append(ENTRY) for _ in range(TASKS))))

    return {
        "C++ AppendStream": native,
        "Client.append_many": repeating(lambda: len(client.append_many([ENTRY] * MANY))),
        "AsyncClient.append_many": repeating(lambda: len(run(other.append_many([ENTRY] * MANY)))),
        f"AsyncClient.append, {TASKS} tasks": repeating(lambda: run(in_tasks())),
        "Client.append": repeating(lambda: len([client.append(ENTRY)])),
    }


def etcd_clients(cluster: BenchCluster, stack: contextlib.ExitStack) -> dict[str, Measurement]:
    unpacked.add_to_path()
    if not shutil.which("etcd") or not importlib.util.find_spec("etcd3"):
        print("etcd is left out; it needs etcd-server and python3-etcd3")
        return {}
    etcd3: Any = importlib.import_module("etcd3")
    etcd = Etcd(cluster.programs, cluster.folder)
    stack.callback(etcd.stop)
    client = stack.enter_context(etcd3.client("127.0.0.1", etcd.leader(),
                                              grpc_options=[("grpc.enable_http_proxy", 0)]))
    pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(ETCD_THREADS))

    def transact(thread: int) -> int:
        puts = [client.transactions.put(f"{thread}/{n}", ENTRY) for n in range(ETCD_PUTS)]
        client.transaction(compare=[], success=puts, failure=[])
        return ETCD_PUTS

    return {
        f"etcd3 transaction, {ETCD_THREADS} threads":
            repeating(lambda: sum(pool.map(transact, range(ETCD_THREADS)))),
        "etcd3 put": repeating(lambda: len([client.put("key", ENTRY)])),
    }


def compare(arguments: argparse.Namespace) -> None:
    with (harness.temporary_cluster(arguments.build.resolve() / "bin", arguments.dir) as cluster,
          contextlib.ExitStack() as stack):
        cluster.configure(free_ports(4 * len(cluster.members)))
        cluster.found()
        cluster.command("upgrade", "--finish", "--deadline=60s")
        clients = holdfast_clients(cluster, stack) | etcd_clients(cluster, stack)
        rounds = [[measure(arguments.seconds) for measure in clients.values()]
                  for _ in range(arguments.rounds)]
    rates: dict[str, float] = {}
    print(f"{'client':32} {'appends/s':>10} {'processor µs each':>18}")
    for name, results in zip(clients, zip(*rounds)):
        rates[name] = statistics.median(rate for rate, _ in results)
        cost: float = statistics.median(each for _, each in results)
        print(f"{name:32} {rates[name]:10,.0f} {1e6 * cost:18.1f}")
    slower = min(rate for name, rate in rates.items() if name.endswith("append_many"))
    share = slower / rates["C++ AppendStream"]
    print(f"append_many reaches {share:.0%} of the client for C++")
    if slower < RATE_MARK and share < SHARE_MARK:
        raise Failed(f"append_many reaches neither {RATE_MARK:,} a second nor {SHARE_MARK:.0%}")


def main() -> None:
    parser = harness.parser_of(__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build folder, such as build/release")
    parser.add_argument("--seconds", type=harness.positive_number, default=2,
                        help="for each client in each round (%(default)s)")
    parser.add_argument("--rounds", type=harness.positive_integer, default=3,
                        help="how often each client is measured (%(default)s)")
    arguments = parser.parse_args()
    with harness.reporting_failures("python_clients.py"):
        try:
            compare(arguments)
        except holdfast.Error as error:
            raise Failed(str(error)) from None


if __name__ == "__main__":
    main()
