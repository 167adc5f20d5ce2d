"""The record of the jobs that passed, and which jobs are due."""

import dataclasses
import fnmatch
import hashlib
import pathlib
import re
import sys

from jobs import Job

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "lint"))
from tree import Tree  # noqa: E402

RECORD = "tools/night/runs.tsv"
HEADER = "# job\tkey of its trigger files\tcommit\tprocessor seconds\n"


class BadRecord(Exception):
    """What is wrong with the record, and what to do."""


@dataclasses.dataclass(frozen=True)
class Run:
    job: str
    key: str
    commit: str
    processor_seconds: str


class Runs:
    """The record of one clone.  It sees the files as they were when it was made."""

    def __init__(self, root: pathlib.Path) -> None:
        self._tree = Tree(root)
        self._file = root / RECORD
        self._runs: list[Run] = []
        text = self._file.read_text("utf-8-sig") if self._file.exists() else HEADER
        for number, line in enumerate(text.splitlines(), 1):
            if not line.strip() or line.startswith("#"):
                continue
            if len(line.split()) != len(dataclasses.fields(Run)):
                raise BadRecord(f"{RECORD}:{number}: this is not the line of a run; remove it")
            self._runs.append(Run(*line.split()))

    def triggers(self, job: Job) -> list[str]:
        return [path for path in self._tree.files
                if any(fnmatch.fnmatchcase(path, pattern) for pattern in job.triggers)]

    def key(self, job: Job) -> str:
        """The version is a part of every key, so a release makes all jobs due."""
        version = re.findall(r"^project\(.*", self._tree.read("CMakeLists.txt"), re.M)
        digest = hashlib.sha256(repr((version, job.commands)).encode())
        for path in self.triggers(job):
            content = (self._tree.root / path).read_bytes().replace(b"\r\n", b"\n")
            digest.update(path.encode() + b"\0" + hashlib.sha256(content).digest())
        return digest.hexdigest()[:16]

    def last_commit(self, job: Job) -> str:
        """Empty if the job never ran."""
        return next((run.commit for run in reversed(self._runs) if run.job == job.name), "")

    def why_due(self, job: Job) -> str | None:
        if not (commit := self.last_commit(job)):
            return "it never ran"
        if (job.name, self.key(job)) not in {(run.job, run.key) for run in self._runs}:
            changed = sorted(self._tree.changed_since(commit) & set(self.triggers(job)))
            if not changed:
                return "the version, its commands or the list of its trigger files changed"
            more = f" and {len(changed) - 1} more" if changed[1:] else ""
            return f"{changed[0]}{more} changed"
        if job.sources_max is not None:
            count = sum(path.endswith((".h", ".cc")) for path in self._tree.changed_since(commit))
            if count > job.sources_max:
                return f"{count} sources changed"
        return None

    def add(self, run: Run) -> None:
        text = self._file.read_text() if self._file.exists() else ""
        start = HEADER if not text else "" if text.endswith("\n") else "\n"
        with self._file.open("a") as file:
            file.write(start + "\t".join(dataclasses.astuple(run)) + "\n")
