#!/usr/bin/env python3
"""Appends to holdfast, over its own protocol, over that with TLS, and over gRPC, next to puts to etcd, with and without
TLS, ZooKeeper, C-raft and NATS JetStream, in one run on one machine: three members each, on loopback.
All but NATS sync before they acknowledge; the output says what NATS was seen to do.  The system bare only
passes bytes on and writes them, and so shows the limit of the machine.

peers.py --bin DIR [--dir DIR] [--seconds S] [--repetitions N] [--sizes 100,1024] [--points 64/1,..] [--systems etcd,..]
         [--round-trip MS] [--replay ENTRIES] [--json FILE] [--markdown FILE]

The system gRPC makes one call for each append.  The systems stream and packed use gRPC's
AppendStream, with one entry in a message and with 64.  A name such as stream@DIR measures the
holdfastd in that folder, with the holdfast beside it if there is one; so holdfast@DIR can be the
previous release.  With --round-trip, the members of holdfast and etcd reach each other through a
delaying proxy, and their clients stay near.

Every point is measured in turns, one system after the other, --repetitions times; the result is
the median and the range.  The other systems are stopped meanwhile (SIGSTOP), since heartbeats and background
work would take processor time from the measured one.  The data are deleted after each size and at
the end; until then they take up to 40 GB, half as much with --seconds 2.  A system that fails at a
point has no figure there, and the others go on.

After the appends of each size, holdfast and NATS are filled up to --replay entries, and one client
reads these again and again for --seconds: `holdfast read`, and a push consumer without
acknowledgements.  --points "" measures only that.

All systems together need the packages of group [peers] in tools/packages.txt, and in --bin the programs of
`ninja -C build/release holdfast holdfastd grpc-load zookeeper-load raft-server raft-load nats-load bare-server`.

exit codes: 0 measured; 1 a system failed; 2 bad usage, or a program is missing
"""

import argparse
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import statistics
import subprocess
import sys
import time
import urllib.request

BENCH = pathlib.Path(__file__).resolve().parents[1]
sys.path[1:1] = [str(BENCH), str(BENCH.parent / "tests")]

import unpacked  # noqa: E402
from cluster import MEMBERS, ClusterError, free_ports  # noqa: E402
from cluster_testing import Authority  # noqa: E402
from delays import Delays  # noqa: E402
from harness import BenchCluster, Failed, processor_seconds, run as run_program, timed  # noqa: E402
from machine import busy_seconds, device_counts  # noqa: E402
from nats_servers import NatsServers  # noqa: E402
from tables import appends_table, processor_table, replay_table  # noqa: E402
from zookeeper_servers import ZooKeeperServers  # noqa: E402

# (outstanding, connections)
POINTS = [(1, 1), (8, 1), (8, 8), (64, 1), (64, 8), (64, 64), (256, 1), (256, 8), (256, 64)]
# The ways in which a measurement fails.
FAILURES = (Failed, ClusterError, OSError, subprocess.TimeoutExpired)


def metric(port, name):
    """The sum of a metric over its labels."""
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=10) as answer:
        text = answer.read().decode()
    return sum(float(value) for value in re.findall(rf"^{name}(?:{{[^}}]*}})? ([0-9.e+]+)$", text, re.M))


class System:
    """Processes, and what they have used so far."""
    # Of ours, in --bin; and of Debian's packages.
    programs_wanted = ()
    commands_wanted = ()
    packages = ""
    # So long after a pause it has a leader, or will not elect another one for it.
    settles = 1
    # What a reader of its figures must know.
    note = None
    # Whether it can run with --round-trip.
    can_be_distant = False

    def __init__(self, round_trip=0):
        self.processes = []
        self.delays = Delays(round_trip)

    def processor(self):
        return sum(processor_seconds(process.pid) for process in self.processes)

    def memory(self):
        """Of all members, in MB."""
        return sum(int(re.search(r"^VmRSS:\s+(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text(), re.M)[1])
                   for process in self.processes) / 1024

    def ended(self):
        """What became of processes that are no more, for people."""
        return [f"{self.name}: process {process.pid} ended with {process.poll()}" for process in self.processes
                if process.poll() is not None]

    def signal_all(self, number):
        for process in self.processes:
            process.send_signal(number)

    def start_up(self):
        """To be called when the processes are there."""
        try:
            wait_for(self.ready, self.name, 2 * self.settles)
        except BaseException:
            self.stop()
            raise

    def pause(self):
        self.signal_all(signal.SIGSTOP)

    def resume(self):
        """They may elect a leader again: their clocks went on."""
        self.signal_all(signal.SIGCONT)
        wait_for(self.ready, self.name, self.settles)

    def stop(self):
        self.signal_all(signal.SIGTERM)
        self.signal_all(signal.SIGCONT)
        for process in self.processes:
            try:
                process.wait(5)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        self.delays.close()


class Holdfast(System):
    name = "holdfast"
    programs_wanted = ("holdfast", "holdfastd")
    # Of each member.
    ports = 3
    settles = 0.2
    can_be_distant = True

    def __init__(self, programs, folder, round_trip=0, daemon=None):
        """`daemon` is a folder with another holdfastd, and perhaps with the holdfast that belongs to it."""
        super().__init__(round_trip)
        # An election takes a few round trips.
        self.settles += 8 * round_trip / 1000
        if daemon and (daemon / "holdfast").exists():
            programs = daemon
        self.cluster = BenchCluster(programs, folder / self.name)
        self.configure(folder)
        try:
            self.cluster.found(daemon)
        except BaseException:
            self.cluster.kill_all()
            raise
        self.processes = list(self.cluster.processes.values())
        self.start_up()

    def ready(self):
        return self.cluster.coordinator() is not None

    def configure(self, _):
        self.cluster.configure_distant(free_ports(self.ports * MEMBERS), self.delays)

    def load(self, outstanding, connections, size, seconds):
        done = self.cluster.call("bench", *self.cluster.consent, "--outstanding", outstanding, "--connections", connections, "--size", f"{size}B",
                                 "--time", f"{seconds}s", "--warm-up", "1s", "--json", timeout=120)
        if done.returncode != 0:
            raise Failed(f"holdfast bench: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return json.loads(done.stdout)

    def syncs(self):
        return sum(metric(port, "holdfast_disk_seconds_count") for port in self.cluster.http_ports())

    def end(self):
        return self.cluster.end()

    def replay(self, first):
        """The seconds that it takes to read from `first` to the end."""
        return timed(lambda: self.cluster.command("read", "--from", first, output=subprocess.DEVNULL))


class HoldfastTls(Holdfast):
    """Between members and from the client."""
    name = "TLS"
    can_be_distant = False

    def configure(self, folder):
        authority = Authority(folder / "pki", "authority")
        self.cluster.configure(free_ports(self.ports * MEMBERS), tables=authority.table)


def call_load(loader, *arguments, more=()):
    done = subprocess.run([str(part) for part in (loader, *arguments, 1, *more)], capture_output=True, text=True, timeout=120)
    if done.returncode != 0:
        raise Failed(f"{loader}: exit {done.returncode}\n{done.stdout}{done.stderr}")
    return json.loads(done.stdout)


class HoldfastUnary(Holdfast):
    """One call for each append, as from any language."""
    name = "gRPC"
    programs_wanted = ("holdfast", "holdfastd", "grpc-load")
    packages = "libnghttp2-dev"
    ports = 4
    # The first argument of grpc-load.
    api = "holdfast"

    def __init__(self, programs, folder, **options):
        super().__init__(programs, folder, **options)
        self.loader = pathlib.Path(programs) / "grpc-load"

    def load(self, outstanding, connections, size, seconds):
        port = self.cluster.grpc_addresses()[self.cluster.coordinator() - 1].rsplit(":", 1)[1]
        return call_load(self.loader, self.api, "127.0.0.1", port, outstanding, connections, size, seconds)


class HoldfastStream(HoldfastUnary):
    """gRPC's AppendStream, with one entry in a message."""
    name = api = "stream"


class HoldfastPacked(HoldfastUnary):
    """gRPC's AppendStream, with 64 entries in a message."""
    name = api = "packed"


class Etcd(System):
    name = "etcd"
    programs_wanted = ("grpc-load",)
    commands_wanted = ("etcd",)
    packages = "etcd-server libnghttp2-dev"
    scheme = "http"
    # What its load is told besides.
    files = ()
    # docs/internals/benchmarks.md has the reasons.
    tuning = ("--backend-batch-interval=1s", "--backend-batch-limit=100000", f"--quota-backend-bytes={8 << 30}",
              "--experimental-backend-bbolt-freelist-type=map")
    can_be_distant = True

    def __init__(self, programs, folder, round_trip=0):
        super().__init__(round_trip)
        self.loader = pathlib.Path(programs) / "grpc-load"
        folder = folder / self.name.replace(" ", "-")
        folder.mkdir(parents=True)
        options = self.options(folder)
        ports = free_ports(3 * MEMBERS)
        self.clients, self.metrics, peers = ports[:MEMBERS], ports[MEMBERS:2 * MEMBERS], ports[2 * MEMBERS:]
        listed = self.delays.in_front_of(peers)
        everybody = ",".join(f"m{i}={self.scheme}://127.0.0.1:{port}" for i, port in enumerate(listed))
        for i in range(MEMBERS):
            with open(folder / f"m{i}.log", "ab") as log:
                self.processes.append(subprocess.Popen(
                    ["etcd", "--name", f"m{i}", "--data-dir", folder / f"data{i}", "--log-level", "error",
                     "--listen-peer-urls", f"{self.scheme}://127.0.0.1:{peers[i]}",
                     "--initial-advertise-peer-urls", f"{self.scheme}://127.0.0.1:{listed[i]}",
                     "--listen-client-urls", f"{self.scheme}://127.0.0.1:{self.clients[i]}",
                     "--advertise-client-urls", f"{self.scheme}://127.0.0.1:{self.clients[i]}",
                     "--listen-metrics-urls", f"http://127.0.0.1:{self.metrics[i]}",
                     "--initial-cluster", everybody, "--initial-cluster-token", "peers",
                     "--initial-cluster-state", "new", *self.tuning, *options], stdout=log, stderr=log))
        self.start_up()

    def options(self, _):
        return []

    def ready(self):
        return self.leader() is not None

    def leader(self):
        """Its clients' port: loads go to the leader, as they do with holdfast."""
        for client, port in zip(self.clients, self.metrics):
            try:
                if metric(port, "etcd_server_is_leader") == 1:
                    return client
            except OSError:
                pass
        return None

    def load(self, outstanding, connections, size, seconds):
        return call_load(self.loader, "etcd", "127.0.0.1", self.leader(), outstanding, connections, size, seconds,
                         more=self.files)

    def syncs(self):
        return sum(metric(port, "etcd_disk_wal_fsync_duration_seconds_count") +
                   metric(port, "etcd_disk_backend_commit_duration_seconds_count") for port in self.metrics)


class EtcdTls(Etcd):
    """Between members and from the client, each of whom shows a certificate."""
    name = "etcd TLS"
    scheme = "https"

    def options(self, folder):
        authority = Authority(folder / "pki", "authority")
        certificate, key = authority.issue("member")
        self.files = (authority.certificate, *authority.issue("client"))
        return [option for prefix in ("", "peer-")
                for option in (f"--{prefix}cert-file", certificate, f"--{prefix}key-file", key, f"--{prefix}client-cert-auth",
                               f"--{prefix}trusted-ca-file", authority.certificate)]


class ZooKeeper(System):
    name = "ZooKeeper"
    programs_wanted = ("zookeeper-load",)
    commands_wanted = ("java",)
    packages = "zookeeper libzookeeper-st-dev"
    # Its leader looks for its followers every 2 s.
    settles = 3
    # docs/internals/benchmarks.md has the reasons.
    tuning = ("-Xms2g", "-Xmx2g", "-XX:+UseParallelGC", "-Dzookeeper.snapCount=10000000", "-Dzookeeper.digest.enabled=false",
              "-Dzookeeper.commitProcessor.numWorkerThreads=0", "-Dzookeeper.commitProcessor.maxCommitBatchSize=100")

    def __init__(self, programs, folder):
        super().__init__()
        self.loader = pathlib.Path(programs) / "zookeeper-load"
        self.servers = ZooKeeperServers(folder / "zookeeper", free_ports(3 * MEMBERS), self.tuning)
        self.processes = list(self.servers.processes.values())
        self.start_up()
        # Until Java has compiled it.
        self.load(64, 8, 100, 30)

    def ready(self):
        return self.servers.healthy()

    def load(self, outstanding, connections, size, seconds):
        port = self.servers.clients[self.servers.leader() - 1]
        return call_load(self.loader, "127.0.0.1", port, outstanding, connections, size, seconds)

    def syncs(self):
        """It counts none."""
        return None


class Raft(System):
    name = "C-raft"
    programs_wanted = ("raft-server", "raft-load")
    packages = "libraft-dev libuv1-dev"
    settles = 0.2

    def __init__(self, programs, folder):
        super().__init__()
        self.programs = pathlib.Path(programs)
        server = self.programs_wanted[0]
        folder = folder / server
        folder.mkdir(parents=True)
        ports = free_ports(2 * MEMBERS)
        self.clients = ports[:MEMBERS]
        addresses = [f"127.0.0.1:{port}" for port in ports[MEMBERS:]]
        for i in range(MEMBERS):
            with open(folder / f"m{i}.log", "ab") as log:
                self.processes.append(subprocess.Popen(
                    [self.programs / server, str(i + 1), folder / f"data{i}", str(self.clients[i]), *addresses],
                    stdout=log, stderr=log))
        self.start_up()

    def ready(self):
        return self.leader() is not None

    def leader(self):
        return next((port for port in self.clients
                     if subprocess.run([self.programs / "raft-load", "127.0.0.1", str(port)], capture_output=True).returncode == 0),
                    None)

    def load(self, outstanding, connections, size, seconds):
        return call_load(self.programs / "raft-load", "127.0.0.1", self.leader(), outstanding, connections, size, seconds)

    def syncs(self):
        """It counts none."""
        return None


class Bare(Raft):
    """A fixed leader and two followers without a store."""
    name = "bare"
    programs_wanted = ("bare-server", "raft-load")
    packages = ""
    settles = 0


class Nats(System):
    name = "NATS"
    programs_wanted = ("nats-load",)
    commands_wanted = ("nats-server", "strace")
    packages = "nats-server strace"
    settles = 2

    def __init__(self, programs, folder):
        super().__init__()
        self.loader = pathlib.Path(programs) / "nats-load"
        self.servers = NatsServers(folder / "nats", free_ports(2 * MEMBERS))
        self.processes = list(self.servers.processes.values())
        try:
            self.start_up()
            self.note = self.servers.describe()
        except BaseException:
            self.servers.close()
            raise
        print(self.note, flush=True)

    def ready(self):
        return self.servers.healthy()

    def load(self, outstanding, connections, size, seconds):
        return call_load(self.loader, "127.0.0.1", self.servers.leader(), outstanding, connections, size, seconds)

    def syncs(self):
        """It counts none."""
        return None

    def end(self):
        return self.servers.end()

    def replay(self, first):
        entries = self.end() - first + 1
        port, subject = self.servers.add_consumer(first)
        return timed(lambda: run_program(self.loader, "127.0.0.1", port, subject, entries))


SYSTEMS = {kind.name: kind for kind in (Holdfast, HoldfastTls, HoldfastUnary, HoldfastStream,
                                        HoldfastPacked, Etcd, EtcdTls, ZooKeeper, Raft, Bare, Nats)}
REPLAYING = (Holdfast, Nats)


def wait_for(condition, what, seconds):
    """Until it has held for so long."""
    end = time.monotonic() + 60
    since = None
    while time.monotonic() < end:
        if not condition():
            since = None
        elif since is None:
            since = time.monotonic()
        elif time.monotonic() - since >= seconds:
            return
        time.sleep(0.1)
    raise Failed(f"{what} does not come up within 60 s")


def raw_syncs(folder):
    """How often a second one file can be appended to and synced."""
    path = folder / "raw"
    seconds = 0.2
    count, end = 0, time.monotonic() + seconds
    with open(path, "wb", buffering=0) as file:
        while time.monotonic() < end:
            file.write(b"x" * 200)
            os.fdatasync(file.fileno())
            count += 1
    path.unlink()
    return count / seconds


def median_of(values):
    """None: the system does not say."""
    return None if None in values else statistics.median(values)


def number(value, digits):
    return "-" if value is None else f"{value:.{digits}f}"


def measure(system, point, size, seconds, folder):
    busy, used, syncs = busy_seconds(), system.processor(), system.syncs()
    written, flushes = device_counts(folder)
    told = system.load(*point, size, seconds)
    if ended := system.ended():
        raise Failed("\n".join(ended))
    # The counters run over the warm-up as well.
    appends = told["appends"] * (seconds + 1) / seconds
    used = system.processor() - used
    written_now, flushes_now = device_counts(folder)
    clients = told["client_cpu_seconds"] * (seconds + 1) / seconds
    return {"throughput": told["throughput"], "p50_ms": told["p50_ms"], "p99_ms": told["p99_ms"],
            "cpu_per_1000": 1000 * used / appends, "client_cpu_per_1000": 1000 * clients / appends,
            "bytes_per_append": (written_now - written) / appends,
            "flushes_per_append": (flushes_now - flushes) / appends,
            "syncs_per_append": None if syncs is None else (system.syncs() - syncs) / appends, "memory_mb": system.memory(),
            "foreign_cpu": max(0.0, (busy_seconds() - busy - used - clients) / (seconds + 1))}


def measure_alone(system, point, size, seconds, folder):
    """Once more if it fails, which is told: a pause may have cost it its leader."""
    try:
        system.resume()
        return measure(system, point, size, seconds, folder)
    except Failed as problem:
        if system.ended():
            raise
        print(f"peers: measured again: {problem}", file=sys.stderr, flush=True)
        system.resume()
        return measure(system, point, size, seconds, folder)
    finally:
        system.pause()
        # Else the kernel would write what this system left in its cache while the next one is measured.
        os.sync()


@contextlib.contextmanager
def noting_failure(what, failures):
    """Prints a failure and adds `what` to `failures`, so that the other measurements go on."""
    try:
        yield
    except FAILURES as problem:
        print(f"peers: {what} failed: {problem}", file=sys.stderr, flush=True)
        failures.append(what)


def measure_all(systems, size, arguments, folder, failures):
    """A row for each point and system."""
    rows = []
    for text in filter(None, arguments.points.split(",")):
        point = tuple(map(int, text.split("/")))
        runs = {system.name: [] for system in systems}
        syncs = []
        for _ in range(arguments.repetitions):
            syncs.append(raw_syncs(folder))
            for system in systems:
                what = f"{system.name} at {text} with {size} bytes"
                if what not in failures:
                    with noting_failure(what, failures):
                        if ended := system.ended():
                            raise Failed("\n".join(ended))
                        runs[system.name].append(measure_alone(system, point, size, arguments.seconds, folder))
        for name, measured in runs.items():
            if len(measured) < arguments.repetitions:
                continue
            row = {"system": name, "bytes": size, "outstanding": point[0], "connections": point[1],
                   "round_trip_ms": arguments.round_trip, "raw_syncs": statistics.median(syncs)}
            row |= {key: median_of([each[key] for each in measured]) for key in measured[0]}
            row["throughputs"] = [each["throughput"] for each in measured]
            rows.append(row)
            print(f"{name:9} {size:5} B  {point[0]:3} outstanding, {point[1]:2} connections: {row['throughput']:8.0f}/s  "
                  f"({min(row['throughputs']):.0f} to {max(row['throughputs']):.0f})  "
                  f"p50 {row['p50_ms']:7.3f}  p99 {row['p99_ms']:7.3f} ms  "
                  f"CPU {1000 * row['cpu_per_1000']:.2f} + {1000 * row['client_cpu_per_1000']:.2f} us  "
                  f"{number(row['syncs_per_append'], 3)} syncs  {row['flushes_per_append']:.3f} flushes  {row['bytes_per_append']:.0f} B  {row['memory_mb']:.0f} MB  "
                  f"foreign {row['foreign_cpu']:.2f}", flush=True)
    return rows


def measure_replay(system, size, arguments):
    """Entries read in a second, and the members' processor seconds for 1,000 of them."""
    try:
        system.resume()
        while system.end() <= arguments.replay:
            system.load(256, 1, size, 1)
        first, used = system.end() - arguments.replay + 1, system.processor()
        entries = seconds = 0
        while seconds < arguments.seconds:
            seconds += system.replay(first)
            entries += arguments.replay
        return entries / seconds, 1000 * (system.processor() - used) / entries
    finally:
        system.pause()


def measure_replays(systems, size, arguments, failures):
    """The figures of each system, by its name."""
    runs = {system.name: [] for system in systems}
    for _ in range(arguments.repetitions):
        for system in systems:
            what = f"the replay of {system.name} with {size} bytes"
            if what not in failures:
                with noting_failure(what, failures):
                    runs[system.name].append(measure_replay(system, size, arguments))
    replays = {}
    for name, measured in runs.items():
        if len(measured) < arguments.repetitions:
            continue
        rates, costs = zip(*measured)
        rate, cost = statistics.median(rates), statistics.median(costs)
        replays[name] = {"throughput": rate, "throughputs": rates, "cpu_per_1000": cost}
        print(f"{name:9} {size:5} B  replay of {arguments.replay} entries: {rate:8.0f}/s  "
              f"({min(rates):.0f} to {max(rates):.0f})  {rate * size / 1e6:.0f} MB/s  "
              f"{cost:.4f} CPU s/1000", flush=True)
    return replays


def start(name, arguments, folder):
    """Starts and pauses the system that `name` stands for in --systems."""
    kind, _, daemon = name.partition("@")
    options = {"round_trip": arguments.round_trip} if arguments.round_trip else {}
    if daemon:
        options["daemon"] = pathlib.Path(daemon)
    system = SYSTEMS[kind](arguments.bin, folder, **options)
    system.name = name
    system.pause()
    return system


def run_size(size, arguments, folder, failures):
    """With new systems: nothing is truncated, and all their data together are tens of gigabytes."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    systems, failed_before = [], len(failures)
    try:
        for index, name in enumerate(arguments.systems.split(",")):
            with noting_failure(f"the start of {name}", failures):
                systems.append(start(name, arguments, folder / str(index)))
        rows = measure_all(systems, size, arguments, folder, failures)
        replaying = [system for system in systems if arguments.replay and type(system) in REPLAYING]
        replays = measure_replays(replaying, size, arguments, failures)
        notes = {system.name: system.note for system in systems}
        for row in rows:
            row |= {"replay": replays.get(row["system"]), "note": notes[row["system"]]}
    finally:
        for system in systems:
            system.stop()
    if len(failures) > failed_before:
        print(f"peers: logs and data are in {folder}", file=sys.stderr, flush=True)
    else:
        shutil.rmtree(folder, ignore_errors=True)
    return rows, replays


def run(arguments, failures):
    """Prints the tables of docs/reference/performance.md, and returns the rows."""
    folder = pathlib.Path(arguments.dir).resolve()
    shutil.rmtree(folder, ignore_errors=True)
    rows, replays = [], {}
    for size in map(int, arguments.sizes.split(",")):
        more, replays[size] = run_size(size, arguments, folder / f"size{size}", failures)
        rows += more
    if not failures:
        shutil.rmtree(folder, ignore_errors=True)
    if rows:
        print("", "Appends a second (99th percentile in ms):", "", appends_table(rows), sep="\n")
        print("", "Processor time for an append in microseconds, members + client:", "", processor_table(rows), sep="\n")
    if any(replays.values()):
        print("", replay_table(replays), sep="\n")
    return rows


def markdown(rows):
    lines = ["| bytes | outstanding / connections | system | a second | lowest, highest | p50 ms | p99 ms | CPU us per append, members + client | syncs per append | "
             "flushes of the device per append | disk bytes per append | MB | foreign CPU | raw syncs a second |",
             "|---:|---:|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|"]
    for row in rows:
        lines.append(f"| {row['bytes']} | {row['outstanding']} / {row['connections']} | {row['system']} | {row['throughput']:,.0f} | "
                     f"{min(row['throughputs']):,.0f}, {max(row['throughputs']):,.0f} | {row['p50_ms']:.2f} | {row['p99_ms']:.2f} | "
                     f"{1000 * row['cpu_per_1000']:.2f} + {1000 * row['client_cpu_per_1000']:.2f} | {number(row['syncs_per_append'], 2)} | {row['flushes_per_append']:.2f} | "
                     f"{row['bytes_per_append']:,.0f} | {row['memory_mb']:.0f} | {row['foreign_cpu']:.2f} | "
                     f"{row['raw_syncs']:,.0f} |")
    if replays := {(row["bytes"], row["system"]): row["replay"] for row in rows if row["replay"]}:
        lines += ["", "| bytes | system | entries replayed a second | CPU s per 1,000 |", "|---:|---|---:|---:|"]
        lines += [f"| {size} | {name} | {replay['throughput']:,.0f} | {replay['cpu_per_1000']:.4f} |"
                  for (size, name), replay in replays.items()]
    for note in sorted({row["note"] for row in rows if row["note"]}):
        lines += ["", note]
    return "\n".join(lines) + "\n"


def main():
    unpacked.add_to_path()
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", default="build/release/bin")
    parser.add_argument("--dir", default="build/peers", help="data directories; on the disk that is measured")
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--repetitions", type=int, default=3)
    parser.add_argument("--sizes", default="100,1024")
    parser.add_argument("--points", default=",".join(f"{o}/{c}" for o, c in POINTS), help="outstanding/connections")
    parser.add_argument("--systems", default=",".join(SYSTEMS), help="systems to measure (%(default)s)")
    parser.add_argument("--round-trip", type=int, default=0, metavar="MS", help="between members")
    parser.add_argument("--replay", type=int, default=500_000, metavar="ENTRIES", help="0 leaves it out (%(default)s)")
    parser.add_argument("--json")
    parser.add_argument("--markdown")
    arguments = parser.parse_args()
    if arguments.seconds < 1 or arguments.repetitions < 1 or not re.fullmatch(r"\d+(,\d+)*", arguments.sizes):
        parser.error("--seconds, --repetitions and --sizes must be numbers above 0")
    names = [name.partition("@") for name in arguments.systems.split(",")]
    if not re.fullmatch(r"(\d+/\d+(,\d+/\d+)*)?", arguments.points) or any(name not in SYSTEMS for name, _, _ in names):
        parser.error("--points must be OUTSTANDING/CONNECTIONS,..; --systems must be from " + ",".join(SYSTEMS))
    if arguments.replay < 0 or arguments.round_trip < 0:
        parser.error("--replay and --round-trip must not be negative")
    # Debian puts nats-server there, and only root has it in its path.
    os.environ["PATH"] += ":/usr/sbin"
    for name, _, daemon in names:
        system = SYSTEMS[name]
        if arguments.round_trip and not system.can_be_distant:
            parser.error(f"{name} cannot run with --round-trip; leave it out of --systems")
        if daemon and not (issubclass(system, Holdfast) and pathlib.Path(daemon, "holdfastd").exists()):
            parser.error(f"{name}@{daemon} needs a system of holdfast, and a folder with holdfastd")
        for command in system.commands_wanted:
            if shutil.which(command) is None:
                parser.error(f"{name} needs {command}: apt-get install {system.packages}")
        for program in system.programs_wanted:
            if not (pathlib.Path(arguments.bin) / program).exists():
                installed = f"apt-get install {system.packages}; " if system.packages else ""
                parser.error(f"{name} needs {program} in {arguments.bin}: {installed}ninja -C build/release {program}")
    # Whoever stands still would be hung up on when the shell that began this ends, and so would all that it started.
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    # Nor are members left behind, half of them stopped.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("told to stop"))
    failures = []
    rows = run(arguments, failures)
    if arguments.json:
        pathlib.Path(arguments.json).write_text(json.dumps(rows, indent=1) + "\n")
    if arguments.markdown:
        pathlib.Path(arguments.markdown).write_text(markdown(rows))
    if failures:
        sys.exit("peers: these failed: " + "; ".join(failures))


if __name__ == "__main__":
    main()
