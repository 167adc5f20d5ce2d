"""What only a log in format 4 shows, which `new-cluster` has founded: revocations, readers, the
repair of damage, and the commands that compare, change and restore its folder."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import tempfile
from collections.abc import Iterator

import beside  # noqa: F401  finds cluster
from changed import Observer
from lists import Offer
from running import started
from shapes import shape_of

from cluster import Cluster
from cluster_testing import ALL, check, wait_until
from ports import free_block

NOTE = """Seen at three members that run from the folder of `new-cluster --tls`.  One repairs
its directory, and all are restored from a backup.  format4.py has the steps."""

_CLIENT = "made/client/made-client"
_ENTRY = "an-entry-that-gets-damaged"
_FOUNDED = [
    f"append {_ENTRY}", "catchup", "upgrade --check", "service snapshot", "roles add read audit",
    "roles set administer 'made client'", "roles set read shop", "roles add read audit --json",
    "roles add none audit", "roles off",
    "revoke made/member1", "revoke made/client", "revoke none", "revoke made/client-shop --json",
    "revoke --json", "backup --output copy",
]
_DAMAGED = ["check data/made-3", "rescue read data/made-3 --output whole",
            "rescue read data/made-3 --damaged --output part",
            "rescue merge part --output rescued"]
_BACKUPS = [
    "backup --input copy --output short --to FIRST",
    "backup --input copy --output early --until @1", "backup --input none --output other --to 2",
    "prepare-restore made --input copy --output restored --to FIRST",
    "prepare-restore made --input copy --output all --until 2100-01-01T00:00:00Z",
    "prepare-restore made --input copy --output raised --raise-positions",
]
_CERTIFICATES = ["none --reissue", "client-shop --reissue", "client-shop --new-key",
                 *(f"--change-authority {number}" for number in (2, 1, 4))]


class Made(Cluster):
    """A cluster with the files of `new-cluster --name made`."""

    def __init__(self, programs: pathlib.Path, folder: pathlib.Path) -> None:
        super().__init__(programs, folder)
        first = free_block([kind + member for kind in (0, 10, 20) for member in range(3)])
        subprocess.run(
            [programs / "holdfast", "new-cluster", *["127.0.0.1"] * 3, "--name", "made", "--tls",
             "--client", "shop:read,append", "--data", self.folder / "data", "--port", str(first),
             "--client-port", str(first + 10), "--http-port", str(first + 20)],
            cwd=folder, stdout=subprocess.DEVNULL, check=True)
        (self.folder / "data").mkdir()
        self.initialise()

    def config(self, member: int) -> pathlib.Path:
        return pathlib.Path(self.folder, f"made/member{member}/made-{member}.toml")

    @property
    def client_config(self) -> pathlib.Path:
        return pathlib.Path(self.folder, f"{_CLIENT}.toml")

    def data(self, member: int) -> pathlib.Path:
        return pathlib.Path(self.folder, f"data/made-{member}")


def _has_reader(seen: Observer) -> bool:
    printed = seen.table.result_of(f"holdfast status --readers --json --config {_CLIENT}.toml")[1]
    if not json.loads(printed or "{}").get("readers"):
        return False
    shape_of("holdfast status --readers --json", printed, seen.json)
    return True


def _with_revocation(seen: Observer) -> None:
    first = seen.table.run("holdfast append first --deadline 60s", "founded in format 4",
                           f"--config {_CLIENT}.toml")
    seen.table.words = {"FIRST": first.strip()}
    seen.call(_FOUNDED, "founded in format 4", _CLIENT)
    read = "holdfast read --member 1 --config made/client-shop --deadline 1s"
    wait_until(lambda: seen.table.result_of(read)[0] != "exit 0", "the key is shut out",
               seen.cluster)
    seen.table.run(read, "its key is revoked")
    seen.call(["revoke made/client-shop --undo --json", "catchup"], "with a revocation", _CLIENT)
    with seen.table.started(f"holdfast tail --from 0 --config {_CLIENT}.toml"):
        wait_until(lambda: _has_reader(seen), "the reader is shown", seen.cluster)
    seen.type(["doctor made --deadline 60s", "doctor none"], "members run")


def _is_repaired(seen: Observer) -> bool:
    row = seen.cluster.statuses().get(3, {})
    if not row.get("damage_found_ms") or row["repairing"] or not row["links"]:
        return False
    new = {field: row[field] for field in ("damage_found_ms", "links", "lost", "repairing")}
    shape_of("holdfast status --json", json.dumps({"members": [new]}), seen.json)
    return True


def _with_damage(seen: Observer) -> None:
    cluster = seen.cluster
    # A short entry may be split between two sectors, where its text would not be found.
    for command in (("append", _ENTRY * 3), ("read", "--member", 3)):
        done = cluster.call(*command, "--deadline", "60s")
        check(done.returncode == 0, "member 3 has the entry", cluster, done)
    cluster.stop(3)
    for file in (cluster.data(3) / "log").iterdir():
        file.write_bytes(file.read_bytes().replace(_ENTRY.encode(), _ENTRY.upper().encode()))
    seen.type(_DAMAGED, "an entry is damaged")
    config = cluster.config(3)
    config.write_text(config.read_text().replace('"repair"', '"stop"'))
    seen.table.run("holdfastd --verify", "an entry is damaged", f"--config {config}")
    cluster.start(3, "--repair")
    wait_until(lambda: _is_repaired(seen), "the member is repaired", cluster)
    seen.call(["read --member 3"], "the member is repaired", _CLIENT)


@contextlib.contextmanager
def _noting_pids(cluster: Cluster) -> Iterator[None]:
    """Writes the script `noted`, which runs holdfastd.  Kills what it has started in the block."""
    script, pids = cluster.folder / "noted", cluster.folder / "pids"
    pids.touch()
    script.write_text(f'#!/bin/sh\necho $$ >>"{pids}"\nexec "{cluster.programs}/holdfastd" "$@"\n')
    script.chmod(0o755)
    try:
        yield
    finally:
        for pid in pids.read_text().split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)


def _restored(seen: Observer) -> None:
    with _noting_pids(seen.cluster):
        seen.type(["restore none", "restore restored", "restore restored/member1"], "on loopback",
                  f"--program {seen.cluster.folder}/noted")
        seen.call(["append restored"], "restored", "restored/client/made-client")


def ask(programs: pathlib.Path) -> dict[str, Offer]:
    """By the name of the list."""
    with tempfile.TemporaryDirectory(prefix="holdfast-promises-") as folder:
        cluster = Made(programs, pathlib.Path(folder))
        seen = Observer(cluster)
        with started(cluster):
            _with_revocation(seen)
            _with_damage(seen)
            seen.type(_BACKUPS, "with a backup")
        _restored(seen)
        seen.type([f"renew-certificates made {words}" for words in _CERTIFICATES],
                  "members are down", "--deadline 100ms")
        seen.type(["doctor made --json"], "members are down", "--deadline 100ms")
        files = {f"restore keeps made-{member}/old.1/identity": "" for member in ALL
                 if (cluster.data(member) / "old.1/identity").exists()}
    return {"format4_exit_codes": seen.table.codes, "format4_files": files,
            "format4_json": seen.json}
