"""A real cluster whose machines run the ledger of ledger.cc, and a load for it."""

import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable
from typing import Any

from cluster import DONE, free_ports
from cluster_testing import PATIENCE, check, wait_until
from serving import PORTS, Serving

WAIT = ("--deadline", f"{PATIENCE}s")
SERVICE_FAILED = 14  # real/config/exit_code.h


class Service(Serving):
    """Machines 1 to 3 are members.  Machines 4 and 5 are listeners once they are started."""

    def __init__(self, programs: str, folder: pathlib.Path) -> None:
        folder.mkdir(exist_ok=True)
        super().__init__(programs, folder)
        self.machines.append(5)
        self.called[5], self.listens[5] = dict(zip(PORTS, free_ports(len(PORTS)))), {}
        self.program = self.programs.parent / "test/test_ledger"
        self.environment = {"LEDGER_SNAPSHOT_BYTES": "2048"}
        self.copies: list[Service] = []

    def launch(self, machine: int) -> None:
        with self.log(machine).open("ab") as log:
            self.processes[machine] = subprocess.Popen(
                [self.program, "--config", self.config(machine)], stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, env={**os.environ, **self.environment})

    def up(self, *machines: int) -> None:
        for machine in machines:
            self.launch(machine)
        self.await_ready(*machines)

    def await_ready(self, *machines: int) -> None:
        for machine in machines:
            wait_until(lambda: self.page(machine, "/readyz"), f"machine {machine} is ready", self)

    def found(self, tables: Callable[[str], str] = lambda bearer: "") -> None:
        self.write_files(tables)
        for member in self.members:
            self.run("init", config=self.config(member))
        self.up(*self.members)
        self.run("upgrade", "--finish", *WAIT)

    def restored(self, backup: pathlib.Path) -> "Service":
        """A new cluster from a backup, running."""
        survey = json.loads(self.offline("check-backup", backup, "--json"))
        copy = Service(str(self.programs), self.folder / f"copy{len(self.copies)}")
        self.copies.append(copy)
        copy.head = f'[cluster]\nid = {survey["restored_cluster"]}\nname = "copy"\n'
        copy.write_files()
        for member in copy.members:
            copy.run("restore", "--input", backup, "--never-started", config=copy.config(member))
            check((copy.data(member) / "service").exists(), "holdfastd is kept out", copy)
        copy.up(*copy.members)
        return copy

    def offline(self, *arguments: object) -> str:
        """The output of a command that takes no configuration, and has to succeed."""
        done = subprocess.run(self.line(*arguments)[:-2], capture_output=True, text=True)
        check(done.returncode == DONE, f"{arguments[0]} is done", self, done)
        return done.stdout

    def attempt(self, *arguments: object, stdin: bytes = b"",
                config: pathlib.Path | None = None) -> subprocess.CompletedProcess[bytes]:
        line = self.line(*arguments, config=config)
        return subprocess.run(line, input=stdin, capture_output=True, timeout=2 * PATIENCE)

    def fails(self, code: int, says: str, *arguments: object,
              config: pathlib.Path | None = None) -> None:
        done = self.attempt(*arguments, config=config)
        check(done.returncode == code and says.encode() in done.stderr,
              f"exit {code}, and it says: {says}", self, done)

    def submit(self, command: str, *flags: object) -> str:
        raw = () if "--json" in flags else ("--raw",)
        return self.run("submit", *raw, command, *flags, *WAIT).removesuffix("\n")

    def at(self, machine: int) -> tuple[str, str]:
        return "--at", self.address(machine, "client_address")

    def numbers(self, question: str, machine: int) -> dict[str, int]:
        """Asks until the machine answers, because `query --at` asks only once."""
        answers = []

        def is_answered() -> bool:
            answers.append(self.attempt("query", "--raw", question, *self.at(machine), *WAIT))
            return answers[-1].returncode == DONE

        wait_until(is_answered, f"machine {machine} answers", self)
        words = answers[-1].stdout.decode().split()
        return dict(zip(words[::2], map(int, words[1::2])))

    def own_status(self, machine: int) -> Any:
        return json.loads(self.page(machine, "/status.json") or "{}")

    def leader(self) -> int:
        """The machine that coordinates."""
        found: list[int] = []

        def is_one() -> bool:
            found[:] = [machine for machine in self.processes
                        if self.own_status(machine).get("role") == "coordinator"]
            return len(found) == 1

        wait_until(is_one, "one machine coordinates", self)
        return found[0]

    def events(self, machine: int, name: str) -> list[str]:
        lines = self.log(machine).read_text(errors="replace").splitlines()
        return [line for line in lines if f" event={name} " in line + " "]

    def await_event(self, machine: int, name: str) -> str:
        wait_until(lambda: self.events(machine, name), f"machine {machine} logs {name}", self)
        return self.events(machine, name)[-1]

    def kill_all(self) -> None:
        for copy in self.copies:
            copy.kill_all()
        super().kill_all()


class Transfers:
    """Clients that each send one transfer after the other through `holdfast submit`."""

    def __init__(self, cluster: Service, clients: int = 4) -> None:
        self.cluster = cluster
        self.answers: dict[str, str] = {}
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.send, args=(client,), daemon=True)
                        for client in range(clients)]
        for thread in self.threads:
            thread.start()

    def send(self, client: int) -> None:
        pipe = subprocess.PIPE
        line = self.cluster.line("submit", *WAIT)
        with subprocess.Popen(line, stdin=pipe, stdout=pipe, text=True, bufsize=1) as process:
            assert process.stdin and process.stdout
            number = 0
            while not self.stopping.wait(0.005):
                number += 1
                process.stdin.write(f"transfer {client}-{number} bank client{client} 1\n")
                self.answers[f"{client}-{number}"] = process.stdout.readline().strip()

    def stop(self) -> set[str]:
        """Returns the ids of all transfers."""
        self.stopping.set()
        for thread in self.threads:
            thread.join()
        wrong = {name: answer for name, answer in self.answers.items() if answer != "1"}
        check(not wrong, f"each transfer is answered as the first of its id: {wrong}", self.cluster)
        return set(self.answers)


def run_case(*cases: Callable[[Service], None]) -> None:
    """Runs the case that the command line names: BIN CASE."""
    programs, name = sys.argv[1:]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("FAILED: told to stop"))
    with tempfile.TemporaryDirectory(prefix="holdfast-services-") as folder:
        cluster = Service(programs, pathlib.Path(folder))
        try:
            next(case for case in cases if case.__name__ == name)(cluster)
        finally:
            cluster.kill_all()
    print(f"{name}: passed")
