"""A cluster whose folder `t` is restored, for the tests of `holdfast restore FOLDER`."""

import json
import os
import re
import signal

from files_test import WAIT, Site
from page_testing import Shell, holder_of

RESTORE = "holdfast restore t --input b --yes"


class RestoreSite(Site):
    """Knows what the cluster has acknowledged."""

    def __init__(self, shell: Shell) -> None:
        super().__init__(shell)
        self.log = ""

    def running(self, flags: str = "") -> None:
        self.write(flags)
        self.must(f"holdfast apply t --yes {WAIT}")
        self.append()
        self.await_members()

    def append(self, flags: str = "") -> None:
        self.appended += 1
        entry = f"entry{self.appended}"
        position = self.must(f"holdfast append {WAIT} {flags} {entry} 2>/dev/null").strip()
        self.log += f"{position}\t{entry}\n"

    def has_all(self, members: tuple[int, ...] = (1, 2, 3)) -> None:
        self.append()
        self.must("holdfast status", "".join(f"...\n{n} VOTING ..." for n in members))
        for n in members:
            self.must(f"holdfast read --member {n}", self.log)

    def back_up(self, file: str = "b") -> int:
        """Returns the end of the backup."""
        said = self.must(f"rm -f {file}; holdfast backup --json --output {file} {WAIT}")
        return int(json.loads(said)["end"])

    def cluster_id(self, folder: str = "t") -> str:
        text = next((self.folder / folder / "client").glob("*.toml")).read_text()
        return str(re.findall(r"^id = (\d+)", text, re.M)[0])

    def pids(self) -> list[int]:
        return [holder_of(self.folder / f"t-{n}/log/LOCK") for n in (1, 2, 3)]

    def stop(self, *machines: int) -> None:
        for n in machines:
            lock = self.folder / f"t-{n}/log/LOCK"
            os.kill(self.wait(lambda: holder_of(lock), f"machine {n} runs"), signal.SIGTERM)
            self.must(f"flock t-{n}/lock true")

    def program(self, machine: int, script: str) -> None:
        """From now on the machine is started by this shell script, which ends in holdfastd."""
        file = self.folder / f"program{machine}"
        file.write_text(f'#!/bin/bash\n{script}\nexec holdfastd "$@"\n')
        file.chmod(0o755)
        (self.folder / f"t/member{machine}/program").write_text(f"{file}\n")
