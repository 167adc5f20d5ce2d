"""What the benchmarks share: a cluster, loads on it, and counters."""

import argparse
import contextlib
import functools
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterable, Iterator
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(1, str(ROOT / "tools/tests"))

from cluster import DONE, MEMBERS, NO_ANSWER, Cluster, ClusterError, free_ports  # noqa: E402
from delays import Delays  # noqa: E402

Json = dict[str, Any]
MB = 1_000_000
# Seconds that one command or one wait may take.
PATIENCE = 3600
# Appends in flight when a load runs as fast as it can.
OUTSTANDING = 256


class Failed(Exception):
    """A measurement could not be made; the text says why."""


def run(*words: object, output: Any = subprocess.PIPE) -> bytes:
    """Runs a program, which must succeed, and returns what it printed."""
    line = [str(word) for word in words]
    done = subprocess.run(line, stdout=output, stderr=subprocess.PIPE, timeout=PATIENCE)
    if done.returncode != 0:
        said = ((done.stdout or b"")[-2000:] + done.stderr).decode(errors="replace")
        raise Failed(f"{' '.join(line)}: exit {done.returncode}\n{said}")
    return done.stdout


def timed(work: Callable[[], object]) -> float:
    began = time.monotonic()
    work()
    return time.monotonic() - began


def processor_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def size_of(folder: pathlib.Path, suffix: str = "") -> int:
    """The bytes of the files below a folder whose names end in `suffix`; files may come and go."""
    size = 0
    for parent, _, names in os.walk(folder):
        for name in (name for name in names if name.endswith(suffix)):
            with contextlib.suppress(FileNotFoundError):
                size += os.stat(os.path.join(parent, name)).st_size
    return size


def require_running(cluster: Cluster) -> None:
    if ended := cluster.ended():
        raise Failed(f"member {ended[0]} ended:\n{cluster.last_lines(ended[0])}")


class Load:
    """A running `holdfast bench`."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process

    def report(self) -> Json:
        """Waits for its end.  Failed appends are a part of the report, and raise nothing."""
        output, errors = self.process.communicate(timeout=PATIENCE)
        if self.process.returncode not in (DONE, NO_ANSWER) or not output:
            raise Failed(f"holdfast bench: exit {self.process.returncode}\n{output}{errors}")
        report: Json = json.loads(output)
        return report | {"failed": sum(report["errors"].values())}


class BenchCluster(Cluster):
    """One member or three on loopback."""

    members = range(1, MEMBERS + 1)

    def configure_three(self, tables: str = "") -> None:
        self.configure(free_ports(3 * MEMBERS), tables=lambda bearer: tables)

    def configure_distant(self, ports: list[int], delays: Delays) -> None:
        """As `configure`, but the members reach each other through `delays`."""
        own, listed = ports[:3 * MEMBERS:3], list(ports)
        listed[:3 * MEMBERS:3] = delays.in_front_of(own)
        tables = {f"member{member}": f'\n[listen]\naddress = "127.0.0.1:{port}"\n'
                  for member, port in zip(self.members, own)}
        self.configure(listed, tables=lambda bearer: tables.get(bearer, ""))

    def configure_one(self, cluster_id: int = 1) -> None:
        self.members = range(1, 2)
        shared = f'[cluster]\nid = {cluster_id}\nname = "alone"\n[[members]]\nid = 1\n'
        for key, port in zip(("address", "client_address", "http_address"), free_ports(3)):
            shared += f'{key} = "127.0.0.1:{port}"\n'
        self.client_config.write_text(shared)
        self.config(1).write_text(shared + '[member]\nid = 1\ndata_directory = "data1"\n')

    def turn_scrub_off(self) -> None:
        """Programs that have no scrub would refuse the setting, and are left as they are."""
        if b"scrub_interval" in (self.programs / "holdfastd").read_bytes():
            for member in self.members:
                with self.config(member).open("a") as file:
                    file.write('\n[tunables]\nscrub_interval = "0s"\n')

    def found(self, programs: pathlib.Path | None = None) -> None:
        """Initialises and starts the configured members, and waits for a coordinator.

        `programs` is a folder with another holdfastd."""
        for member in self.members:
            run(self.programs / "holdfast", "init", "--config", self.config(member))
            self.start(member, programs=programs)
        self.wait_for("all members vote", lambda: all(map(self.votes, self.members)))
        self.wait_for("a member coordinates", self.coordinator)
        # A new cluster of 0.4.0 writes an older, slower format until then.
        self.wait_for("the newest format", lambda: self.call("upgrade", "--finish").returncode == 0)

    @functools.cached_property
    def consent(self) -> list[str]:
        """The flag that lets `holdfast bench` load a log with entries.  0.4.0 has none."""
        return ["--yes"] if "--yes" in self.call("bench", "--help").stdout else []

    def require_space(self, size: float) -> None:
        if shutil.disk_usage(self.folder).free < size:
            raise Failed(f"less than {size / 1e9:.1f} GB are free; name another --dir")

    def command(self, *words: object, output: Any = subprocess.PIPE) -> bytes:
        """Runs `holdfast WORDS`, which must succeed."""
        program = self.programs / "holdfast"
        return run(program, *words, "--config", self.client_config, output=output)

    def status(self, member: int) -> Json:
        """Empty if the member does not answer.  HTTP costs less than `holdfast status`."""
        url = f"http://127.0.0.1:{self.http_ports()[member - 1]}/status.json"
        try:
            with urllib.request.urlopen(url, timeout=10) as answer:
                return dict(json.load(answer))
        except OSError:
            return {}

    def votes(self, member: int) -> bool:
        """The status page of a member that has just started would wait for the others."""
        url = f"http://127.0.0.1:{self.http_ports()[member - 1]}/metrics"
        try:
            with urllib.request.urlopen(url, timeout=10) as answer:
                return bool(re.search(rb'^holdfast_status{.*"VOTING"} 1$', answer.read(), re.M))
        except OSError:
            return False

    def start_voting(self, member: int) -> None:
        self.start(member)
        self.wait_for(f"member {member} votes", lambda: self.votes(member))

    def has_learned(self, member: int, position: int) -> bool:
        return (self.status(member).get("learned") or 0) >= position

    def end(self) -> int:
        return max(int(self.status(member).get("end") or 0) for member in self.members)

    def wait_for(self, what: str, condition: Callable[[], object]) -> None:
        """Looks less often as time passes, so that looking costs the members little."""
        began = time.monotonic()
        while not condition():
            require_running(self)
            waited = time.monotonic() - began
            if waited > PATIENCE:
                raise Failed(f"not within {PATIENCE} s: {what}")
            time.sleep(min(0.5, 0.01 + waited / 50))

    def file_bytes(self, member: int) -> tuple[int, int]:
        """The bytes that a member has read from files, and written to files, since its start.

        The kernel counts the read and write calls here, cached or not.  It leaves out send and
        recv, which a member uses for its sockets, and mapped files, of which the store has none."""
        text = pathlib.Path(f"/proc/{self.processes[member].pid}/io").read_text()
        counters = dict(line.split(": ") for line in text.splitlines())
        return int(counters["rchar"]), int(counters["wchar"])

    def written(self) -> list[int]:
        return [self.file_bytes(member)[1] for member in self.members]

    def written_since(self, before: list[int]) -> list[int]:
        return [now - then for then, now in zip(before, self.written())]

    def table_bytes(self) -> int:
        """The size of LevelDB's tables at the member that has most."""
        return max(size_of(self.data(member), ".ldb") for member in self.members)

    def wait_until_freed(self, table_bytes: int) -> None:
        left = max(20 * MB, table_bytes / 100)
        self.wait_for("space is freed", lambda: self.table_bytes() < left)

    def settle(self) -> None:
        """Waits until all members have the whole log, and their compactions have ended."""
        end = self.end()
        self.wait_for("all learn", lambda: all(self.has_learned(m, end) for m in self.members))

        def is_quiet() -> bool:
            before = sum(self.written())
            time.sleep(1)
            return sum(self.written()) - before < MB / 10

        self.wait_for("the members stop writing", is_quiet)

    @contextlib.contextmanager
    def load(self, size: int, seconds: float, rate: int | None = None,
             warm_up: int = 0) -> Iterator[Load]:
        """Appends entries of `size` bytes by one AppendStream, at `rate` or as fast as it can."""
        outstanding = max(1, min(OUTSTANDING, (16 << 20) // size))
        line = [self.programs / "holdfast", "bench", "--config", self.client_config, "--json",
                *self.consent, f"--size={size}B", f"--time={round(seconds * 1000)}ms",
                f"--warm-up={warm_up}s",
                f"--rate={rate}" if rate else f"--outstanding={outstanding}"]
        pipe = subprocess.PIPE
        with subprocess.Popen(line, stdout=pipe, stderr=pipe, text=True) as process:
            try:
                yield Load(process)
            finally:
                process.kill()

    def append_for(self, size: int, seconds: float, rate: int | None = None) -> Json:
        with self.load(size, seconds, rate) as load:
            return load.report()

    def fill(self, size: int, entries: float) -> int:
        """Appends at least `entries` entries of `size` bytes, and returns their number."""
        first, count, seconds = self.end(), 0, 0.2
        while count < entries:
            report = self.append_for(size, seconds)
            require_running(self)
            if report["failed"]:
                raise Failed(f"appends failed: {report['errors']}")
            # The report leaves out the appends that were in flight when its time was over.
            before, count = count, self.end() - first
            needed = seconds * (entries - count) / max(1, count - before)
            seconds = max(0.1, min(needed, 5 * seconds, 30))
        return count


@contextlib.contextmanager
def temporary_cluster(programs: pathlib.Path, parent: str | None) -> Iterator[BenchCluster]:
    """A cluster that is not configured yet.  Its processes and files are gone afterwards."""
    with tempfile.TemporaryDirectory(prefix="holdfast-bench-", dir=parent) as folder:
        cluster = BenchCluster(programs, folder)
        try:
            yield cluster
        finally:
            cluster.kill_all()


def parser_of(description: str | None) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        description=description, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--dir", help="a folder on the disk that is measured (default: $TMPDIR)")
    return parser


def add_steps(parser: argparse.ArgumentParser, names: Iterable[str]) -> None:
    known = list(names)

    def steps(text: str) -> list[str]:
        if unknown := [name for name in text.split(",") if name not in known]:
            raise argparse.ArgumentTypeError(f"'{unknown[0]}' is none of {', '.join(known)}")
        return text.split(",")

    parser.add_argument("--steps", type=steps, default=known, metavar="A,B", help="default: all")


def positive_number(text: str) -> float:
    if not 0 < float(text) < float("inf"):
        raise ValueError(text)
    return float(text)


def positive_integer(text: str) -> int:
    positive_number(text)
    return int(text)


@contextlib.contextmanager
def reporting_failures(program: str) -> Iterator[None]:
    """Turns a failure into a message and exit code 1.  SIGTERM leaves no members behind."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(f"{program}: told to stop"))
    try:
        yield
    except (Failed, ClusterError, OSError, subprocess.TimeoutExpired) as problem:
        sys.exit(f"{program}: {problem}")
