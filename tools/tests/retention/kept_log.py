"""A cluster, and the commands that ask what its log keeps."""

import json
import pathlib
import subprocess
from typing import Any

from cluster_growing import Growing
from cluster_testing import DONE, PATIENCE, check, votes, wait_until


class KeptLog(Growing):
    def __init__(self, programs: str, folder: pathlib.Path, case: str = "") -> None:
        super().__init__(programs, folder, spare=(4,))

    def begin(self) -> None:
        self.start_all()
        wait_until(lambda: votes(self), "all vote", self)

    def finish(self) -> None:
        wait_until(lambda: self.call("upgrade", "--finish").returncode == DONE, "it finishes", self)

    def offline(self, *arguments: object, code: int = DONE, stdin: str = "") -> str:
        """Runs a command without a configuration; what it printed."""
        line = [str(self.programs / "holdfast"), *map(str, arguments)]
        done = subprocess.run(
            line, input=stdin, capture_output=True, text=True, timeout=4 * PATIENCE, check=False
        )
        check(done.returncode == code, f"{arguments} exits with {code}", self, done)
        return done.stdout + (done.stderr if code != DONE else "")

    def run(self, *arguments: object, code: int = DONE, stdin: str = "") -> str:
        common = ("--config", self.client_config, "--deadline", f"{PATIENCE}s")
        return self.offline(*arguments, *common, code=code, stdin=stdin)

    def entries(self, *arguments: object) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.run("read", "--json", *arguments).splitlines()]

    def texts(self, *arguments: object) -> list[str]:
        return [entry["text"] for entry in self.entries(*arguments)]

    def retention(self) -> dict[str, Any]:
        report: dict[str, Any] = json.loads(self.run("retention", "show", "--json"))
        return report
