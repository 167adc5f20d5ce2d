#!/usr/bin/python3
"""How long appends wait while members change, beside etcd: members.py [--bin DIR] [--rate N]

On loopback, each system with its defaults: one member, then three, five, three; then a killed
machine is replaced, and then all three.  Eight clients write one entry after the other, each with
the next member when one does not answer, and try a write again until it is acknowledged.  The
longest wait of a write in each step is told.  holdfast has the load of `holdfast bench --rate N`
besides, of which no append may fail; in the end every acknowledged entry is read back.  New members
of etcd are learners first, and a leader that is to leave moves its leadership before.

Needs Debian's etcd-server, and holdfast and holdfastd in --bin.

exit codes: 0 measured; 1 a system failed, or an append did; 2 bad usage, or something is missing
"""

import argparse
import base64
import json
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterable
from typing import Any, Protocol

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tools/tests"))

import unpacked  # noqa: E402
from cluster import free_ports  # noqa: E402
from etcd_api import ask_etcd  # noqa: E402

CLIENTS = 8
MACHINES = range(1, 10)
# Seconds: between a client's writes; that a member has to answer; that a system has for a step.
PAUSE, ANSWER, PATIENCE = 0.01, 0.5, 60.0
STEPS = ("1 to 3", "3 to 5", "5 to 3", "replace a killed one", "replace all three")

Write = Callable[[bytes], bool]


class Failed(Exception):
    """What is wrong, for people."""


def wait_until(condition: Callable[[], bool], what: str) -> None:
    end = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > end:
            raise Failed(f"{what}: not within {PATIENCE:.0f} s")
        time.sleep(0.02)


class Clients:
    """Threads that write, and the longest time that a write of theirs has taken."""

    def __init__(self, writers: Iterable[Write]) -> None:
        self._stop = threading.Event()
        self._began: dict[int, float] = {}
        self._longest = 0.0
        self.written = 0
        # Why a client gave up.
        self.failure: str | None = None
        self._threads = [
            threading.Thread(target=self._run, args=(i, write), daemon=True)
            for i, write in enumerate(writers)
        ]
        for thread in self._threads:
            thread.start()

    def _run(self, number: int, write: Write) -> None:
        try:
            self._write_on(number, write)
        except (Failed, OSError) as problem:
            self.failure = str(problem)

    def _write_on(self, number: int, write: Write) -> None:
        count = 0
        while not self._stop.is_set():
            count += 1
            entry = f"{number}-{count}".encode().ljust(100, b"x")
            self._began[number] = time.monotonic()
            while not write(entry) and not self._stop.is_set():
                time.sleep(0.002)
            self._longest = max(self._longest, time.monotonic() - self._began[number])
            self.written += 1
            time.sleep(PAUSE)

    def longest(self) -> float:
        """Since the last call, those that still wait included."""
        longest, self._longest = self._longest, 0.0
        return max(longest, *(time.monotonic() - began for began in self._began.values()))

    def end(self) -> None:
        self._stop.set()
        for thread in self._threads:
            thread.join(PATIENCE)


class System(Protocol):
    name: str

    def writer(self, number: int) -> Write:
        ...

    def add(self, machines: Iterable[int]) -> None:
        ...

    def remove(self, machines: Iterable[int]) -> None:
        ...

    def replace(self, old: int, new: int) -> None:
        ...

    def follower(self) -> int:
        ...

    def kill(self, machine: int) -> None:
        ...

    def close(self) -> None:
        ...


class Machines:
    """A process for each."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        folder.mkdir(parents=True)
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def start_process(self, machine: int, command: list[str]) -> None:
        with open(self.folder / f"{machine}.log", "ab") as log:
            self.processes[machine] = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def kill(self, machine: int) -> None:
        process = self.processes.pop(machine)
        process.kill()
        process.wait()

    def close(self) -> None:
        for machine in list(self.processes):
            self.kill(machine)


class Holdfast(Machines):
    name = "holdfast"

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path, rate: int) -> None:
        super().__init__(folder)
        self.programs, self.rate = programs, rate
        ports = free_ports(2 * len(MACHINES))
        self.ports = dict(zip(MACHINES, zip(ports[::2], ports[1::2])))
        self.load: subprocess.Popen[str] | None = None
        # By the position that its client was told.
        self.acknowledged: dict[int, str] = {}
        for machine in MACHINES:
            own, clients = self.ports[machine]
            addresses = f'address = "127.0.0.1:{own}"\nclient_address = "127.0.0.1:{clients}"\n'
            founder = (
                f'\n[[members]]\nid = 1\naddress = "127.0.0.1:{self.ports[1][0]}"\n'
                f'client_address = "127.0.0.1:{self.ports[1][1]}"\n'
            )
            member = "id = 1\n" if machine == 1 else addresses
            self.config(machine).write_text(
                f'[cluster]\nid = 4711\nname = "members"\n\n[member]\n{member}'
                f'data_directory = "data{machine}"\n{founder}'
            )

    def begin(self) -> None:
        self.call("init")
        self.start(1)
        coordinates = '"role": "coordinator"'
        wait_until(
            lambda: coordinates in self.call("status", "--json", check=False),
            "holdfast coordinates",
        )

    def config(self, machine: int) -> pathlib.Path:
        return self.folder / f"{machine}.toml"

    def call(self, *arguments: str, check: bool = True) -> str:
        done = subprocess.run(
            [str(self.programs / "holdfast"), *arguments, "--config", str(self.config(1))],
            capture_output=True,
            text=True,
            timeout=PATIENCE,
        )
        if check and done.returncode != 0:
            raise Failed(f"holdfast {' '.join(arguments)}: exit {done.returncode}\n{done.stderr}")
        return done.stdout

    def start(self, machine: int) -> None:
        self.start_process(
            machine, [str(self.programs / "holdfastd"), "--config", str(self.config(machine))]
        )

    def address(self, machine: int) -> str:
        return f"127.0.0.1:{self.ports[machine][0]}"

    def listed(self) -> dict[int, int]:
        """The ids of machines that are members."""
        rows = json.loads(self.call("member", "list", "--json"))["members"]
        machines = {self.address(machine): machine for machine in MACHINES}
        return {machines[row["address"]]: row["member"] for row in rows}

    def begin_load(self, seconds: int) -> None:
        self.load = subprocess.Popen(
            [
                str(self.programs / "holdfast"),
                "bench",
                "--yes",
                "--config",
                str(self.config(1)),
                "--rate",
                str(self.rate),
                "--time",
                f"{seconds}s",
                "--json",
                "--deadline",
                "30s",
            ],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )

    def close(self) -> None:
        if self.load is not None and self.load.poll() is None:
            self.load.kill()
            self.load.wait()
        super().close()

    def end_load(self) -> dict[str, Any]:
        assert self.load is not None
        output, errors = self.load.communicate(timeout=2 * PATIENCE)
        if self.load.returncode != 0:
            raise Failed(f"holdfast bench: exit {self.load.returncode}\n{output}{errors}")
        report: dict[str, Any] = json.loads(output)
        return report

    def read_back(self, appends: int) -> str:
        """Fails unless the log has all that was acknowledged: to the clients, and of the load."""
        log = {}
        for line in self.call("read").splitlines():
            position, _, entry = line.partition("\t")
            log[int(position)] = entry
        for at, acknowledged in self.acknowledged.items():
            if log.get(at) != acknowledged:
                raise Failed(f"holdfast acknowledged {acknowledged[:20]}... at {at} and lost it")
        # The load writes the numbers from 1 on, each filled up with x.
        numbers = sorted(
            int(entry.rstrip("x")) for entry in log.values() if entry.rstrip("x").isdigit()
        )
        if len(numbers) < appends or numbers != list(range(1, len(numbers) + 1)):
            raise Failed(f"of {appends} appends of the load, {len(set(numbers))} are in the log")
        return f"read back: {len(self.acknowledged)} entries of clients, {len(numbers)} of the load"

    def writer(self, number: int) -> Write:
        """One process of `holdfast append` for each client, which goes on through all changes."""
        appending = subprocess.Popen(
            [
                str(self.programs / "holdfast"),
                "append",
                "--config",
                str(self.config(1)),
                "--deadline",
                "30s",
            ],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            bufsize=1,
        )
        self.processes[100 + number] = appending  # type: ignore[assignment]
        assert appending.stdin is not None and appending.stdout is not None
        lines, positions = appending.stdin, appending.stdout

        def write(entry: bytes) -> bool:
            lines.write(entry.decode() + "\n")
            lines.flush()
            position = positions.readline()
            if not position:
                raise Failed("an append to holdfast failed")
            self.acknowledged[int(position)] = entry.decode()
            return True

        return write

    def add(self, machines: Iterable[int]) -> None:
        for machine in machines:
            self.start(machine)
        self.call("member", "add", *map(self.address, machines))

    def remove(self, machines: Iterable[int]) -> None:
        listed = self.listed()
        self.call("member", "remove", "--yes", *(str(listed[machine]) for machine in machines))

    def replace(self, old: int, new: int) -> None:
        self.start(new)
        self.call("member", "replace", str(self.listed()[old]), self.address(new))

    def follower(self) -> int:
        rows = json.loads(self.call("status", "--json"))["members"]
        followers = [row["member"] for row in rows if row.get("role") == "follower"]
        return next(machine for machine, member in self.listed().items() if member in followers)


class Etcd(Machines):
    name = "etcd"

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(folder)
        ports = free_ports(2 * len(MACHINES))
        self.ports = dict(zip(MACHINES, zip(ports[::2], ports[1::2])))
        self.members = [1]

    def begin(self) -> None:
        self.start(1, "new")
        wait_until(lambda: self.ask(1, "maintenance/status") is not None, "etcd answers")

    def url(self, machine: int, which: int) -> str:
        return f"http://127.0.0.1:{self.ports[machine][which]}"

    def start(self, machine: int, state: str) -> None:
        everybody = ",".join(
            f"m{each}={self.url(each, 0)}" for each in dict.fromkeys([*self.members, machine])
        )
        self.start_process(
            machine,
            [
                "etcd",
                "--name",
                f"m{machine}",
                "--data-dir",
                str(self.folder / f"data{machine}"),
                "--log-level",
                "error",
                "--listen-peer-urls",
                self.url(machine, 0),
                "--initial-advertise-peer-urls",
                self.url(machine, 0),
                "--listen-client-urls",
                self.url(machine, 1),
                "--advertise-client-urls",
                self.url(machine, 1),
                "--initial-cluster",
                everybody,
                "--initial-cluster-token",
                "members",
                "--initial-cluster-state",
                state,
            ],
        )

    def ask(
        self, machine: int, path: str, body: Any = None, timeout: float = ANSWER
    ) -> dict[str, Any] | None:
        return ask_etcd(self.ports[machine][1], f"/v3/{path}", body or {}, timeout)

    def command(self, path: str, body: Any = None) -> dict[str, Any]:
        """Of any member, again until it is done."""
        answers: list[dict[str, Any]] = []

        def is_done() -> bool:
            answers.extend(
                answer
                for machine in list(self.members)
                if not answers and (answer := self.ask(machine, path, body, 5)) is not None
            )
            return bool(answers)

        wait_until(is_done, f"etcd: {path}")
        return answers[0]

    def ids(self) -> dict[int, str]:
        urls = {self.url(machine, 0): machine for machine in MACHINES}
        return {
            urls[member["peerURLs"][0]]: member["ID"]
            for member in self.command("cluster/member/list")["members"]
        }

    def leader(self) -> int:
        leader = self.command("maintenance/status")["leader"]
        return next(machine for machine, member in self.ids().items() if member == leader)

    def writer(self, number: int) -> Write:
        state = {"target": 0}

        def write(entry: bytes) -> bool:
            members = self.members
            machine = members[state["target"] % len(members)]
            value = base64.b64encode(entry).decode()
            if self.ask(
                machine,
                "kv/put",
                {"key": base64.b64encode(b"%d" % number).decode(), "value": value},
            ):
                return True
            state["target"] += 1
            return False

        return write

    def add(self, machines: Iterable[int]) -> None:
        # It takes one learner at a time.
        for machine in machines:
            added = self.command(
                "cluster/member/add", {"peerURLs": [self.url(machine, 0)], "isLearner": True}
            )
            self.start(machine, "existing")
            self.command("cluster/member/promote", {"ID": added["member"]["ID"]})
            self.members = [*self.members, machine]

    def remove(self, machines: Iterable[int]) -> None:
        for machine in machines:
            ids = self.ids()
            if machine in self.processes and self.leader() == machine:
                successor = next(
                    other for other in self.members if other != machine and other in self.processes
                )
                self.ask(
                    machine, "maintenance/transfer-leadership", {"targetID": ids[successor]}, 5
                )
                wait_until(lambda: self.leader() != machine, "etcd has another leader")
            self.members = [member for member in self.members if member != machine]
            self.command("cluster/member/remove", {"ID": ids[machine]})

    def replace(self, old: int, new: int) -> None:
        # A dead one first: with it, the quorum would grow.
        if old not in self.processes:
            self.remove([old])
            self.add([new])
        else:
            self.add([new])
            self.remove([old])

    def follower(self) -> int:
        leader = self.leader()
        return next(machine for machine in self.members if machine != leader)


def steps(system: System) -> Iterable[Callable[[], None]]:
    yield lambda: system.add([2, 3])
    yield lambda: system.add([4, 5])
    yield lambda: system.remove([4, 5])

    def replace_killed() -> None:
        victim = system.follower()
        system.kill(victim)
        time.sleep(1)
        system.replace(victim, 6)
        left[:] = [machine for machine in (1, 2, 3) if machine != victim] + [6]

    left: list[int] = []
    yield replace_killed

    def replace_all() -> None:
        for old, new in zip(left, (7, 8, 9)):
            system.replace(old, new)

    yield replace_all


def measure(system: System) -> list[tuple[float, float]]:
    """Of each step the longest wait of a write, and how long the step took."""
    clients = Clients(system.writer(number) for number in range(CLIENTS))
    figures = []
    try:
        time.sleep(2)
        for step in steps(system):
            clients.longest()
            began = time.monotonic()
            step()
            took = time.monotonic() - began
            time.sleep(1)
            figures.append((clients.longest(), took))
    finally:
        clients.end()
    if clients.failure is not None:
        raise Failed(f"{system.name}: {clients.failure}")
    if clients.written == 0:
        raise Failed(f"{system.name} acknowledged nothing")
    return figures


def run(programs: pathlib.Path, folder: pathlib.Path, rate: int) -> None:
    holdfast = Holdfast(programs, folder / "holdfast", rate)
    try:
        holdfast.begin()
        holdfast.begin_load(30)
        own = measure(holdfast)
        load = holdfast.end_load()
        found = holdfast.read_back(load["appends"])
    finally:
        holdfast.close()
    etcd = Etcd(folder / "etcd")
    try:
        etcd.begin()
        other = measure(etcd)
    finally:
        etcd.close()
    print(f"{'longest wait of a write, and the time of the step':50} {'holdfast':>18} {'etcd':>18}")
    for step, (wait, took), (etcd_wait, etcd_took) in zip(STEPS, own, other):
        print(
            f"{step:50} {wait * 1000:8.0f} ms {took:5.1f} s "
            f"{etcd_wait * 1000:8.0f} ms {etcd_took:5.1f} s"
        )
    print(f"holdfast bench --rate {rate}: {json.dumps(load)}")
    print(found)


def main() -> None:
    unpacked.add_to_path()
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--bin", type=pathlib.Path, default=pathlib.Path("build/release/bin"))
    parser.add_argument("--rate", type=int, default=2000)
    arguments = parser.parse_args()
    if arguments.rate < 1:
        parser.error("--rate must be a number above 0")
    if shutil.which("etcd") is None:
        parser.error("there is no etcd: apt-get install etcd-server")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("members: told to stop"))
    with tempfile.TemporaryDirectory(prefix="holdfast-members-") as folder:
        try:
            run(arguments.bin.resolve(), pathlib.Path(folder), arguments.rate)
        except (Failed, OSError, subprocess.SubprocessError) as problem:
            sys.exit(f"members: {problem}")


if __name__ == "__main__":
    main()
