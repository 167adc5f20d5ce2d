#!/usr/bin/python3
"""How long writes fail when the leader does, compared with etcd and ZooKeeper: failover.py [--bin DIR]

Three members each, with the defaults of each system.  The leader is killed (SIGKILL), or loses
power: it stands still (SIGSTOP), and none of its connections closes.  From then on a write begins
at each other member every 50 ms, and the time until the first is acknowledged is the result.  Then
the member is started again.  With a round trip above 0, the members reach each other through a
delaying proxy, and the clients stay near.

Each system, round trip and failure has a cluster of its own.  These are mostly idle, and run at
once.  With --outstanding, one cluster runs at a time, and its leader fails under a load of so many
writes.  ZooKeeper runs only without delays and without load.

Needs Debian's python3-grpcio, python3-protobuf, python3-kazoo, protobuf-compiler-grpc, etcd-server, zookeeper and a Java
runtime, and holdfast and holdfastd in --bin; for a load on etcd also grpc-load.

exit codes: 0 measured; 1 a system failed; 2 bad usage, or something is missing
"""

import argparse
import contextlib
import importlib
import itertools
import json
import logging
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tools/tests"))
sys.path.insert(1, str(ROOT / "tools/bench"))

import unpacked  # noqa: E402
from cluster import MEMBERS, ClusterError, free_ports  # noqa: E402
from delays import Delays  # noqa: E402
from etcd_api import ask_etcd  # noqa: E402
from harness import BenchCluster, Failed  # noqa: E402
from processes import Processes  # noqa: E402
from tables import failover_table  # noqa: E402
from zookeeper_servers import ZooKeeperServers  # noqa: E402

ALL = range(1, MEMBERS + 1)
# Seconds between the beginnings of two writes at a member.
PAUSE = 0.05
ANSWER = 2  # seconds that a member has to answer
PATIENCE = 60
FAILURES = {"kill": signal.SIGKILL, "power": signal.SIGSTOP}
# Set when the program has to end.
STOPPING = threading.Event()


def wait_until(condition, what, pause=0.2):
    end = time.monotonic() + PATIENCE
    while time.monotonic() < end:
        if condition():
            return
        if STOPPING.wait(pause):
            raise Failed("told to stop")
    raise Failed(f"not within {PATIENCE} s: {what}")


def first_write(system, members):
    """Returns when the first write that begins from now on is acknowledged at one of `members`.

    No write waits for another, because one that went to the failed leader hangs until its timeout."""
    acknowledged, threads = [], []

    def write(member):
        if system.write(member):
            acknowledged.append(time.monotonic())

    def write_on():
        if not acknowledged:
            for member in members:
                threads.append(threading.Thread(target=write, args=(member,)))
                threads[-1].start()
        return acknowledged

    try:
        wait_until(write_on, "a write is acknowledged", PAUSE)
    finally:
        for thread in threads:
            thread.join()
    return min(acknowledged)


def generate_grpc_modules(folder):
    subprocess.run(["protoc", "-I", str(ROOT / "real/endpoints/grpc"), f"--python_out={folder}", f"--grpc_python_out={folder}",
                    "--plugin=protoc-gen-grpc_python=/usr/bin/grpc_python_plugin", "holdfast.proto"], check=True)
    sys.path.insert(0, str(folder))


class Holdfast:
    name = "holdfast"

    def __init__(self, programs, folder, delays):
        import grpc
        self.grpc = grpc
        self.api, stubs = importlib.import_module("holdfast_pb2"), importlib.import_module("holdfast_pb2_grpc")
        self.cluster = BenchCluster(programs, folder / "holdfast")
        self.cluster.configure_distant(free_ports(4 * MEMBERS), delays)
        try:
            self.cluster.found()
        except BaseException:
            self.cluster.kill_all()
            raise
        self.processes = self.cluster.processes
        options = [("grpc.initial_reconnect_backoff_ms", 100), ("grpc.max_reconnect_backoff_ms", 100)]
        self.stubs = [stubs.LogStub(grpc.insecure_channel(address, options))
                      for address in self.cluster.grpc_addresses()]
        # What was acknowledged: each entry's position.
        self.acknowledged = {}

    def leader(self):
        return next((member for member in ALL if self.cluster.status(member).get("role") == "coordinator"), None)

    def healthy(self):
        end = self.cluster.end()
        return all(self.cluster.votes(member) and self.cluster.has_learned(member, end) for member in ALL)

    def kill(self, member):
        self.cluster.kill(member)

    def start(self, member):
        self.cluster.start(member)

    def lost(self):
        """How many entries are not where they were acknowledged."""
        def entries_at(position):
            request = self.api.ReadRequest(level=self.api.LINEARIZABLE, to=position, **{"from": position})
            return [entry.entry for page in self.stubs[0].Read(request, timeout=PATIENCE) for entry in page.entries]
        return sum(entries_at(position) != [entry] for entry, position in self.acknowledged.items())

    def write(self, member):
        entry = os.urandom(16).hex().encode().ljust(100, b"x")
        try:
            self.acknowledged[entry] = self.stubs[member - 1].Append(self.api.AppendRequest(entry=entry), timeout=ANSWER).position
            return True
        except self.grpc.RpcError:
            return False

    def load_command(self, outstanding, _):
        return [self.cluster.programs / "holdfast", "bench", "--yes", "--config", self.cluster.client_config,
                "--outstanding", outstanding, "--warm-up", "0s", "--time", f"{2 * PATIENCE}s", "--json"]

    def close(self):
        self.cluster.kill_all()


class Etcd(Processes):
    name = "etcd"

    def __init__(self, programs, folder, delays):
        super().__init__(folder / "etcd")
        self.loader = pathlib.Path(programs) / "grpc-load"
        ports = free_ports(2 * MEMBERS)
        self.clients, self.peers = ports[:MEMBERS], ports[MEMBERS:]
        self.listed = delays.in_front_of(self.peers)
        for member in ALL:
            self.start(member)

    def command(self, member):
        own, peer, listed = self.clients[member - 1], self.peers[member - 1], self.listed[member - 1]
        return ["etcd", "--name", f"m{member}", "--data-dir", str(self.folder / f"data{member}"), "--log-level", "error",
                "--listen-peer-urls", f"http://127.0.0.1:{peer}", "--initial-advertise-peer-urls", f"http://127.0.0.1:{listed}",
                "--listen-client-urls", f"http://127.0.0.1:{own}", "--advertise-client-urls", f"http://127.0.0.1:{own}",
                "--initial-cluster", ",".join(f"m{i}=http://127.0.0.1:{self.listed[i - 1]}" for i in ALL),
                "--initial-cluster-token", "failover", "--initial-cluster-state", "new"]

    def ask(self, member, path, body, timeout=ANSWER):
        return ask_etcd(self.clients[member - 1], path, body, timeout)

    def leader(self):
        for member in ALL:
            status = self.ask(member, "/v3/maintenance/status", {})
            if status and status.get("leader") == status["header"]["member_id"]:
                return member
        return None

    def healthy(self):
        return all(self.ask(member, "/v3/maintenance/status", {}) for member in ALL) and self.leader() is not None

    def write(self, member):
        # 100 bytes, in base64.
        return self.ask(member, "/v3/kv/put", {"key": "a2V5", "value": "eHh4" * 33 + "eA=="}) is not None

    def load_command(self, outstanding, survivor):
        """grpc-load has only one address, so it calls a member that will not fail."""
        return [self.loader, "etcd", "127.0.0.1", self.clients[survivor - 1], outstanding, 1, 100, 2 * PATIENCE, 0]


class ZooKeeper(ZooKeeperServers):
    name = "ZooKeeper"

    def __init__(self, _programs, folder, _delays):
        from kazoo.client import KazooClient
        logging.getLogger("kazoo").setLevel(logging.CRITICAL)
        super().__init__(folder / "zookeeper", free_ports(3 * MEMBERS))
        retry = {"max_tries": -1, "delay": PAUSE, "backoff": 1, "max_delay": PAUSE}
        self.sessions = [KazooClient(f"127.0.0.1:{port}", timeout=30, connection_retry=retry) for port in self.clients]
        for session in self.sessions:
            session.start_async()

    def write(self, member):
        from kazoo.exceptions import KazooException
        session = self.sessions[member - 1]
        try:
            session.set_async("/", b"x" * 100).get(timeout=ANSWER)
            return True
        except (KazooException, session.handler.timeout_exception):
            return False

    def close(self):
        for session in self.sessions:
            session.stop()
        super().close()


SYSTEMS = {kind.name: kind for kind in (Holdfast, Etcd, ZooKeeper)}


@contextlib.contextmanager
def loaded(system, outstanding, survivor):
    """Keeps so many writes in flight, and prints what `holdfast bench` reports of them."""
    if not outstanding:
        yield
        return
    command = [str(word) for word in system.load_command(outstanding, survivor)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as load:
        try:
            yield
            if load.poll() is not None:
                raise Failed(f"the load ended with exit code {load.returncode}")
        finally:
            load.terminate()
        if output := load.communicate()[0]:
            report = json.loads(output)
            print(f"  the load: {report['appends']} appends, the slowest took {report['max_ms']:.0f} ms, "
                  f"errors: {report['errors']}", flush=True)


def wait_until_whole(system):
    wait_until(lambda: system.healthy() and all(map(system.write, ALL)) and system.leader(),
               "all members take writes")


def measure(system, failure, outstanding):
    """Seconds without a write; None if the leader changed before it was to fail."""
    wait_until_whole(system)
    victim = system.leader()
    survivors = [member for member in ALL if member != victim]
    with loaded(system, outstanding, survivors[0]):
        # The random part spreads the failures over the time between two heartbeats.
        time.sleep(1 + random.random() / 5)
        if victim is None or system.leader() != victim:
            return None
        failed = time.monotonic()
        system.processes[victim].send_signal(FAILURES[failure])
        took = first_write(system, survivors) - failed
    system.kill(victim)
    system.start(victim)
    return took


def run_case(case, arguments, folder, times, failed):
    """Adds the seconds of each round to `times[case]`, and takes a finished case out of `failed`."""
    name, round_trip, failure = case
    what = f"{name}, {round_trip} ms, {failure}"
    try:
        with (contextlib.closing(Delays(round_trip)) as delays,
              contextlib.closing(SYSTEMS[name](arguments.bin, folder / "-".join(map(str, case)), delays)) as system):
            for _ in range(2 * arguments.repetitions):
                took = measure(system, failure, arguments.outstanding)
                print(f"{what}: " + ("the leader changed by itself" if took is None else f"{took:.3f} s"), flush=True)
                times[case] += [] if took is None else [took]
                if len(times[case]) == arguments.repetitions:
                    break
            else:
                raise Failed("the leader changed by itself in most rounds")
            if name == Holdfast.name:
                wait_until_whole(system)
                if lost := system.lost():
                    raise Failed(f"{lost} of {len(system.acknowledged)} acknowledged entries are lost")
                print(f"{what}: all {len(system.acknowledged)} acknowledged entries are in the log", flush=True)
        failed.remove(case)
    except (Failed, ClusterError, OSError, subprocess.SubprocessError) as problem:
        print(f"failover: {what}: {problem}", file=sys.stderr, flush=True)


def run(cases, arguments, folder):
    """Prints the table of docs/reference/performance.md, and returns the cases that failed."""
    times, failed = {case: [] for case in cases}, set(cases)
    with ThreadPoolExecutor(1 if arguments.outstanding else len(cases)) as threads:
        try:
            for done in [threads.submit(run_case, case, arguments, folder, times, failed) for case in cases]:
                if problem := done.exception():
                    traceback.print_exception(problem)
        finally:
            STOPPING.set()
            threads.shutdown(cancel_futures=True)
            print("", failover_table(times), sep="\n")
    return failed


def main():
    unpacked.add_to_path()
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", default="build/release/bin")
    parser.add_argument("--repetitions", type=int, default=20)
    parser.add_argument("--systems", default=",".join(SYSTEMS), help="(%(default)s)")
    parser.add_argument("--round-trips", default="0", metavar="MS,MS", help="between members (%(default)s)")
    parser.add_argument("--failures", default=",".join(FAILURES), help="(%(default)s)")
    parser.add_argument("--outstanding", type=int, default=0, help="writes in flight as a load (%(default)s)")
    arguments = parser.parse_args()
    names, failures = arguments.systems.split(","), arguments.failures.split(",")
    if arguments.repetitions < 1:
        parser.error("--repetitions must be a number above 0")
    if arguments.outstanding < 0 or not re.fullmatch(r"\d+(,\d+)*", arguments.round_trips):
        parser.error("--outstanding and --round-trips must be numbers, and not negative")
    if not (set(names) <= SYSTEMS.keys() and set(failures) <= FAILURES.keys()):
        parser.error(f"--systems must be from {','.join(SYSTEMS)}; --failures from {','.join(FAILURES)}")
    every = itertools.product(names, map(int, arguments.round_trips.split(",")), failures)
    cases = [case for case in dict.fromkeys(every)
             if case[0] != ZooKeeper.name or not (case[1] or arguments.outstanding)]
    if not cases:
        parser.error("ZooKeeper runs only without delays and without load")
    for name, program in ((Etcd.name, "etcd"), (ZooKeeper.name, "java"), (Holdfast.name, "protoc")):
        if name in names and shutil.which(program) is None:
            parser.error(f"there is no {program}")
    for name, module, package in ((Holdfast.name, "grpc", "python3-grpcio"), (Holdfast.name, "google.protobuf", "python3-protobuf"),
                                  (ZooKeeper.name, "kazoo", "python3-kazoo")):
        try:
            if name in names:
                importlib.import_module(module)
        except ImportError:
            parser.error(f"{sys.executable} has no module {module}: apt-get install {package}, and call this with /usr/bin/python3")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("failover: told to stop"))
    with tempfile.TemporaryDirectory(prefix="holdfast-failover-") as folder:
        if Holdfast.name in names:
            generate_grpc_modules(folder)
        if failed := run(cases, arguments, pathlib.Path(folder)):
            sys.exit(f"failover: {len(failed)} of {len(cases)} clusters did not finish their rounds")


if __name__ == "__main__":
    main()
