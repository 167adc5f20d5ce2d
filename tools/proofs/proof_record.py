"""The slices that have passed, one line each.  Lines are only appended."""

import fcntl
import pathlib
from typing import NamedTuple

from build_graph import Unusable

# In a column that has no value.
NONE = "-"


class Row(NamedTuple):
    proof: str
    slice: str
    version: str
    commit: str
    key: str
    basis: str  # the part of the key that a carried record must share
    check: str  # the fingerprint of the short check
    processor_seconds: str
    seconds: str
    result: str


class Record:
    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.rows: list[Row] = []
        try:
            text = path.read_text(encoding="utf-8-sig") if path.exists() else ""
        except (OSError, UnicodeError) as error:
            raise Unusable(f"cannot read the record {path}: {error}; name another") from error
        for number, line in enumerate(text.splitlines(), 1):
            columns = tuple(line.split("\t"))
            if not line or columns == Row._fields:
                continue
            if len(columns) != len(Row._fields):
                raise Unusable(f"{path}:{number}: a record has {len(Row._fields)} columns, but "
                               f"this line has {len(columns)}; restore the line from git")
            self.rows.append(Row(*columns))

    def of(self, proof: str, name: str) -> list[Row]:
        """The newest first."""
        return [row for row in reversed(self.rows) if row[:2] == (proof, name)]

    def add(self, row: Row) -> None:
        self.path.parent.mkdir(parents=True, exist_ok=True)
        with self.path.open("a+b") as out:
            fcntl.flock(out, fcntl.LOCK_EX)
            out.seek(0)
            if not (before := out.read()).endswith(b"\n"):
                out.write(b"\n" if before else "\t".join(Row._fields).encode() + b"\n")
            out.write("\t".join(row).encode() + b"\n")
        self.rows.append(row)
