"""Exit codes of command lines that people and scripts type, right or wrong."""

import contextlib
import pathlib
import shlex
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

import beside  # noqa: F401  finds cluster
from lists import Offer

from cluster import MEMBERS, Cluster, free_ports
from cluster_testing import PATIENCE, the_coordinator, votes, wait_until

NOTE = """What command lines exit with, one after the other, in the folder of a cluster.
The files of that folder are made by behaviour.py."""

_EVERY = [f"{program}{arguments}" for program in ("holdfast", "holdfastd", "holdfast-sim")
          for arguments in ("", " --help", " --none", " none")]
_OF_CLIENTS = ("append x", "read", "tail", "catchup", "truncate --to 1", "hand-over", "status",
               "bench", "backup --output new")
_CLIENT = "--config client.toml"

# Nobody answers, and no member has a directory.
_ALONE = [
    *(f"holdfast {command}" for command in _OF_CLIENTS),
    *(f"holdfast {command} --none" for command in _OF_CLIENTS),
    *(f"holdfast {command} --config none.toml" for command in _OF_CLIENTS),
    *(f"holdfast {command} {_CLIENT} --deadline 200ms" for command in _OF_CLIENTS
      if command != "tail"),
    *(f"{command} --config {file}.toml"
      for command in ("holdfastd", "holdfastd --check", "holdfast init")
      for file in ("none", "wrong_value", "wrong_key", "client")),
    "holdfastd --check --config member1.toml",
]

# Members are initialised, and down.
_DOWN = [
    "holdfast init --config member1.toml",
    *(f"holdfast {command} {folder}" for command in ("check", "dump")
      for folder in ("data1/log", "none", "other_files", "damaged/log")),
    *(f"{command} --config {file}.toml" for command in ("holdfastd", "holdfastd --check")
      for file in ("other_files", "damaged", "of_member_2")),
]

_RUNNING = [
    "holdfast append one", "holdfast append two --key 7:1", "holdfast append two --key 7",
    "holdfast append --lines lines", "holdfast append --file large", "holdfast append --file none",
    "holdfast read", "holdfast read --local --from 1 --to 1", "holdfast read --to 1000",
    "holdfast read --from 2 --to 1", "holdfast read --member 9", "holdfast read --json > /dev/full",
    "holdfast catchup", "holdfast truncate --to 1000", "holdfast truncate --to 2",
    "holdfast hand-over --to 9", "holdfast hand-over", "holdfast status",
    "holdfast bench --time 100ms --warm-up 0s",
    # All members have forgotten it by now.
    "holdfast read --from 1",
    "holdfast backup --output copy", "holdfast backup --output copy",
]
# What takes no configuration of clients.
_BESIDE = [
    "holdfast check-backup copy", "holdfast check-backup large", "holdfast check-backup none",
    "holdfast check data1/log",
    "holdfastd --config member1.toml", "holdfastd --check --config member1.toml",
    "holdfastd --config beside.toml", "holdfast init --config beside.toml",
    "holdfast restore --input copy --config beside.toml",
]

_SIMULATED = [
    "run wipes --seed 1 --seeds 2 --no-double-runs", "run wipes --seed 1 --profile beyond",
    "run mesos_g1 --seed 1 --no-double-runs --no-shrink --out failures",
    "run none", "run --seeds x", "run --set none=1", "run --profile none",
    "replay failures/mesos_g1-1.plan", "replay none.plan", "replay 1 --scenario wipes --quiet",
    "diff failures/mesos_g1-1.plan failures/mesos_g1-1.plan", "describe wipes --seed 1", "list",
    "explore running --budget append=1",
    "explore running --budget append=1 --engine replay --order depth --disks slow",
    "explore running --budget append=1 --links connections",
    "explore running --budget append=4,crash=4 --time 1ms",
    "explore mesos_g3 --save g3.schedule", "replay g3.schedule", "explore none",
    "calibrate register", "calibrate none",
    "sweep --shard 0/2 --scenario wipes --seeds 4 --no-double-runs --out half",
    "merge half", "merge none", "flight none", "judge none", "script none",
]


class Table:
    """Runs command lines in a folder, and notes their exit codes."""

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path) -> None:
        self.programs, self.folder = programs, folder
        self.codes: Offer = {}
        # Words of command lines that stand for what differs from run to run.
        self.words: dict[str, str] = {}

    def run(self, line: str, when: str, more: str = "") -> str:
        """What it prints.  A process that goes on is ended, and has no exit code."""
        code, printed = self.result_of(line, more)
        self.add(f"{line}, {when}", code)
        return printed

    def result_of(self, line: str, more: str = "") -> tuple[str, str]:
        """How it ends, and what it prints; nothing is noted."""
        command, _, out = line.partition(" > ")
        program, *arguments = (self.words.get(word, word)
                               for word in shlex.split(f"{command} {more}"))
        with open(out, "wb") if out else contextlib.nullcontext(subprocess.PIPE) as file:
            try:
                done = subprocess.run([str(self.programs / program), *arguments], cwd=self.folder,
                                      stdin=subprocess.DEVNULL, stdout=file, check=False,
                                      stderr=subprocess.DEVNULL, timeout=2 * PATIENCE)
            except subprocess.TimeoutExpired:
                return "does not end", ""
        return f"exit {done.returncode}", (done.stdout or b"").decode(errors="replace")

    @contextlib.contextmanager
    def started(self, line: str) -> Iterator[Iterator[str]]:
        """Runs a command line until the block ends, and yields the lines that it prints."""
        program, *arguments = shlex.split(line)
        with subprocess.Popen([str(self.programs / program), *arguments], cwd=self.folder,
                              stdout=subprocess.PIPE, text=True) as process:
            assert process.stdout is not None
            try:
                yield process.stdout
            finally:
                process.kill()

    def add(self, thing: str, code: str) -> None:
        """What is typed twice may end otherwise the second time."""
        self.codes[f"{thing} again" if thing in self.codes else thing] = code


def _write_files(cluster: Cluster) -> None:
    folder, text = cluster.folder, cluster.config(1).read_text()
    for name, line in (("wrong_value", "window = 0"), ("wrong_key", "none = 1")):
        (folder / f"{name}.toml").write_text(f"{text}\n[tunables]\n{line}\n")
    for name, data in (("other_files", "other_files"), ("damaged", "damaged"),
                       ("of_member_2", "data2"), ("beside", "beside")):
        (folder / f"{name}.toml").write_text(text.replace('"data1"', f'"{data}"'))
    (folder / "other_files").mkdir()
    (folder / "other_files" / "letter").write_text("Dear reader")
    (folder / "lines").write_text("three\nfour\n")
    (folder / "large").write_bytes(b"x" * ((1 << 20) + 1))


def _damage(cluster: Cluster) -> None:
    """A table of LevelDB's list is not what was written."""
    shutil.copytree(cluster.data(1), cluster.folder / "damaged")
    for file in (cluster.folder / "damaged" / "log").glob("MANIFEST-*"):
        file.write_bytes(b"x" * 100)


def _of_a_cluster(table: Table, cluster: Cluster) -> None:
    for line in _RUNNING:
        table.run(line, "three members run", _CLIENT)
    for line in _BESIDE:
        table.run(line, "three members run")
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    follower = the_coordinator(cluster) % MEMBERS + 1
    table.add("holdfastd, SIGTERM", f"exit {cluster.stop(follower)}")
    table.run("holdfast status", "one of three members is down", _CLIENT)
    cluster.stop(next(iter(cluster.processes)))
    for line in ("status", "read"):
        table.run(f"holdfast {line} --deadline 500ms", "two of three members are down", _CLIENT)


def ask(programs: pathlib.Path) -> Offer:
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder:
        cluster = Cluster(programs, pathlib.Path(folder, "cluster"))
        cluster.configure(free_ports(3 * MEMBERS))
        _write_files(cluster)
        table = Table(programs, cluster.folder)
        for line in _EVERY:
            table.run(line, "anywhere")
        for line in _ALONE:
            table.run(line, "nobody answers")
        cluster.initialise()
        _damage(cluster)
        for line in _DOWN:
            table.run(line, "members are down")
        cluster.start_all()
        try:
            wait_until(lambda: votes(cluster), "all members vote", cluster)
            _of_a_cluster(table, cluster)
        finally:
            cluster.stop_all()
        for line in _SIMULATED:
            table.run(f"holdfast-sim {line}", "anywhere")
        return table.codes
