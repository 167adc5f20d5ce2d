"""A real cluster of any size with one listener, in which every machine serves gRPC."""

import json
import os
import pathlib
import re
import signal
import subprocess
import urllib.request
from collections.abc import Callable, Iterable
from typing import Any

import grpc
import grpc_test
from cluster import DONE, Cluster, free_ports
from cluster_testing import PATIENCE, check, wait_until

PORTS = ("address", "client_address", "http_address", "grpc_address")
CHANNEL_OPTIONS = [
    ("grpc.use_local_subchannel_pool", 1),
    ("grpc.enable_retries", 0),
    *grpc_test.OPTIONS,
]


def failure_in(error: Any) -> Any:
    """The Failure of a call; None: its status has none."""
    for key, value in error.trailing_metadata() or ():
        if key == "holdfast-failure-bin":
            api: Any = grpc_test.api
            return api.Failure.FromString(value)
    return None


class Serving(Cluster):
    """Machines count from 1, and the last one is the listener."""

    def __init__(self, programs: str, folder: pathlib.Path, members: int = 3) -> None:
        super().__init__(programs, folder / "cluster")
        self.folder.mkdir()
        grpc_test.generate(folder)
        self.members = list(range(1, members + 1))
        self.listener = members + 1
        self.machines = [*self.members, self.listener]
        self.called = {m: dict(zip(PORTS, free_ports(len(PORTS)))) for m in self.machines}
        # Where a machine listens instead, behind a proxy.
        self.listens: dict[int, dict[str, int]] = {m: {} for m in self.machines}
        self.credentials: Any = None
        self.head = f'[cluster]\nid = {int.from_bytes(os.urandom(7), "big") | 1}\nname = "c"\n'

    def address(self, machine: int, port: str) -> str:
        return f"127.0.0.1:{self.called[machine][port]}"

    def listed(self, members: Iterable[int]) -> str:
        return "".join(f"\n[[members]]\nid = {m}\n{lines_of(self.called[m])}" for m in members)

    def write_files(self, tables: Callable[[str], str] = lambda bearer: "") -> None:
        """`tables` gives the further tables of "member1", ... and "client"."""
        for machine in self.machines:
            own = f"id = {machine}\n" if machine in self.members else lines_of(self.called[machine])
            self.config(machine).write_text(
                f'{self.head}\n[member]\ndata_directory = "{self.data(machine).name}"\n{own}'
                f"\n[listen]\n{lines_of(self.listens[machine])}"
                f"{self.listed(self.members)}{tables(f'member{machine}')}"
            )
        self.client_config.write_text(self.head + self.listed(self.members) + tables("client"))

    def begin(self) -> None:
        for member in self.members:
            self.run("init", config=self.config(member))
        for machine in self.machines:
            self.start(machine)
        self.coordinator()
        self.run("upgrade", "--finish", "--deadline", f"{PATIENCE}s")

    def line(self, *arguments: object, config: pathlib.Path | None = None) -> list[str]:
        words = [self.programs / "holdfast", *arguments, "--config", config or self.client_config]
        return [str(word) for word in words]

    def run(self, *arguments: object, config: pathlib.Path | None = None) -> str:
        """The output of a command that has to succeed."""
        line = self.line(*arguments, config=config)
        done = subprocess.run(line, capture_output=True, text=True, timeout=2 * PATIENCE)
        check(done.returncode == DONE, f"{arguments[0]} is done", self, done)
        return done.stdout

    def holds(self) -> dict[str, int]:
        report = json.loads(self.run("retention", "show", "--json", "--deadline", f"{PATIENCE}s"))
        return {hold["name"]: hold["from"] for hold in report["holds"]}

    def channel(self, machine: int, *options: tuple[str, int], **more: Any) -> Any:
        address, all_options = self.address(machine, "grpc_address"), [*CHANNEL_OPTIONS, *options]
        if self.credentials is None:
            return grpc.insecure_channel(address, all_options, **more)
        return grpc.secure_channel(address, self.credentials, all_options, **more)

    def stub(self, machine: int, *options: tuple[str, int], **more: Any) -> Any:
        """With a connection of its own."""
        stubs: Any = grpc_test.stubs
        return stubs.LogStub(self.channel(machine, *options, **more))

    def page(self, machine: int, path: str) -> str:
        """Empty: there is no answer, or an error."""
        url = f"http://{self.address(machine, 'http_address')}{path}"
        try:
            with urllib.request.urlopen(url, timeout=PATIENCE) as answer:
                return answer.read().decode()
        except OSError:
            return ""

    def metric(self, machine: int, name: str) -> int:
        found = re.search(rf"^{name}(?:{{.*}})? (\S+)$", self.page(machine, "/metrics"), re.M)
        return int(float(found[1])) if found else 0

    def status(self, machine: int) -> Any:
        api: Any = grpc_test.api
        return self.stub(machine).Status(api.StatusRequest(), timeout=PATIENCE, wait_for_ready=True)

    def coordinator(self) -> int:
        """Once all machines are ready, and all members name the same."""
        named: set[int] = set()
        running = set(self.members) & set(self.processes)

        def agree() -> bool:
            named.clear()
            if all(self.page(machine, "/readyz") for machine in self.processes):
                named.update(self.status(member).coordinator for member in running)
            return len(named) == 1 and named <= running

        wait_until(agree, "all are ready, and name one coordinator", self)
        return named.pop()

    def pause(self, machines: Iterable[int]) -> None:
        for machine in machines:
            self.processes[machine].send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, self.processes[machine].pid, os.WSTOPPED)

    def resume(self, machines: Iterable[int]) -> None:
        for machine in machines:
            self.processes[machine].send_signal(signal.SIGCONT)


def lines_of(ports: dict[str, int]) -> str:
    return "".join(f'{key} = "127.0.0.1:{port}"\n' for key, port in ports.items())
