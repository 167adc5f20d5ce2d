"""A cluster on loopback that `holdfast apply` runs from the folder `t`."""

import contextlib
import fcntl
import os
import pathlib
import signal
import struct
import subprocess
import threading
from collections.abc import Iterator, Sequence

import pytest

from files_test import WAIT, Site
from page_testing import Shell

APPLY = f"holdfast apply t --yes {WAIT}"
NOTHING = "Nothing to do..."
# These flags give a cluster TLS, with one file for each machine and client.
ONE_FILE = "--client shop:append,read"
LOCK = struct.Struct("hhqqi")


def process_in(directory: pathlib.Path) -> int:
    """The process that has the log of this data directory open, or 0."""
    try:
        with (directory / "log/LOCK").open() as lock:
            found = fcntl.fcntl(lock, fcntl.F_GETLK, LOCK.pack(fcntl.F_WRLCK, 0, 0, 0, 0))
    except FileNotFoundError:
        return 0
    kind, *_, process = LOCK.unpack(found)
    return 0 if kind == fcntl.F_UNLCK else int(process)


class Applied(Site):
    """Knows what the cluster has acknowledged."""

    def __init__(self, shell: Shell) -> None:
        super().__init__(shell)
        self.log: list[str] = []
        self.program = self.folder / "build/release/bin/holdfast"

    def apply(self, flags: str = "", shown: str = "") -> str:
        said: str = self.must(f"{APPLY} {flags}", shown)
        print(said)
        return said

    def running(self, flags: str = "") -> None:
        self.write(flags)
        self.apply()
        self.append()
        self.await_members()

    def append(self) -> None:
        entry = f"entry{len(self.log)}"
        position = self.must(f"holdfast append {WAIT} {entry} 2>/dev/null").strip()
        self.log.append(f"{position}\t{entry}")

    def has_all(self, members: Sequence[int] = (1, 2, 3)) -> None:
        self.append()
        self.must("holdfast status", "".join(f"...\n{n} VOTING ..." for n in members))
        for n in members:
            assert set(self.log) <= set(self.must(f"holdfast read --member {n}").splitlines())

    def processes(self) -> dict[str, int]:
        found = {each.name: process_in(each) for each in self.folder.glob("t*") if each.is_dir()}
        return {name: process for name, process in found.items() if process}

    def stop(self, *names: str) -> None:
        for name in names:
            os.kill(self.processes()[name], signal.SIGKILL)
            self.must(f"flock {name}/lock true")

    def snapshot(self) -> dict[pathlib.Path, bytes]:
        """All files of the cluster's folder, except the machines' logs."""
        return {file: file.read_bytes() for file in (self.folder / "t").rglob("*")
                if file.is_file() and file.suffix != ".log"}

    def edit(self, text: str, *members: int) -> None:
        for n in members:
            (file,) = (self.folder / f"t/member{n}").glob("*.toml")
            file.write_text(f"{file.read_text()}\n{text}\n")

    def kill_at(self, command: str, words: str) -> None:
        """Kills a command of holdfast as soon as it has printed these words."""
        with subprocess.Popen([self.program, *command.split()[1:]], cwd=self.folder, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
            assert process.stdout
            has_said = any(words in line for line in process.stdout)
            process.kill()
        assert has_said, words

    @contextlib.contextmanager
    def writer(self, config: str = "t/client") -> Iterator[None]:
        """One process appends all the while, and none of its appends may fail."""
        over = threading.Event()
        words = [str(self.program), "append", "--config", config, "--lines", "-", *WAIT.split()]
        with subprocess.Popen(words, cwd=self.folder, text=True, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as process:

            def append() -> None:
                assert process.stdin and process.stdout
                entry = f"written{len(self.log)}"
                print(entry, file=process.stdin, flush=True)
                self.log.append(f"{int(process.stdout.readline())}\t{entry}")

            def go_on() -> None:
                while not over.wait(0.05):
                    append()

            append()
            thread = threading.Thread(target=go_on)
            thread.start()
            try:
                yield
            finally:
                over.set()
                thread.join()
            append()
            assert process.communicate()[0] == ""
        assert process.returncode == 0, process.returncode

    def show_logs(self) -> None:
        for log in sorted(self.folder.glob("t/*/*.log")):
            print(f"--- {log.name}", *log.read_text().splitlines()[-15:], sep="\n")


@pytest.fixture(name="site")
def applied_site(shell: Shell) -> Iterator[Applied]:
    site = Applied(shell)
    yield site
    site.show_logs()
