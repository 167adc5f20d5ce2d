#!/usr/bin/env python3
"""Opens what earlier releases stored with the programs of this build: stored_test.py BIN [OLD-BIN]

Each release has a folder beside this file; docs/reference/compatibility.md says what is in it.
OLD-BIN has the programs of an earlier release: these then open what the programs of this build
wrote, and run in one cluster with them, which is the way back of an upgrade, and its middle.  They
are not given what a later release than theirs stored.

Only the program of a service can read its state.  So programs_test.py, which builds that program,
calls open_service().
"""

import contextlib
import functools
import json
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import Any

import beside  # noqa: F401  finds cluster
import lists
from running import started
from replayed_test import LIVENESS, PASSED, SAFETY, understand

import ports
from cluster import MEMBERS, Cluster, free_ports
from cluster_testing import ALL, DAMAGED, DONE, FOREIGN, PATIENCE, REFUSED, Authority, check
from cluster_testing import votes, wait_until

FIRST = "0.1.0"
# Of the clusters since 0.2.0: member 4 has replaced member 3, and machine 5 is a listener.
VOTERS, LISTENER = (1, 2, 4), 5

# Position, time, and the bytes as text or in hex.
Entries = list[tuple[object, ...]]


def holdfast(programs: pathlib.Path, *arguments: object) -> "subprocess.CompletedProcess[str]":
    done = subprocess.run([str(programs / "holdfast"), *map(str, arguments)], capture_output=True,
                          text=True, stdin=subprocess.DEVNULL, timeout=2 * PATIENCE, check=False)
    check(done.returncode == DONE, f"holdfast {arguments[0]} works", result=done)
    return done


def call(cluster: Cluster, command: str, *arguments: object) -> str:
    done = cluster.call(command, *arguments, "--deadline", f"{PATIENCE}s", timeout=2 * PATIENCE)
    check(done.returncode == DONE, f"holdfast {command} works", cluster, done)
    return str(done.stdout)


def rows_of(text: str) -> Entries:
    """Of `read --json`, without the fields that later releases may add."""
    rows = map(json.loads, text.splitlines())
    return [tuple(row.get(key) for key in ("position", "time", "text", "hex")) for row in rows]


def read(cluster: Cluster, *place: object) -> Entries:
    return rows_of(call(cluster, "read", "--json", *place))


def stored_entries(version: str, folder: pathlib.Path) -> Entries:
    if version != FIRST:
        return rows_of((folder / "read.json").read_text())
    rows = (line.partition("\t") for line in (folder / "read.txt").read_text().splitlines())
    return [(int(position), None, text, None) for position, _, text in rows]


def move_to_free_ports(folder: pathlib.Path) -> None:
    """Tests run side by side; a directory knows its members by their ids, not by addresses."""
    moved: dict[str, int] = {}
    ports = iter(free_ports(4 * MEMBERS))
    for file in folder.glob("*.toml"):
        text = file.read_text()
        for port in re.findall(r'127\.0\.0\.1:(\d+)"', text):
            if port not in moved:
                moved[port] = next(ports)
        file.write_text(re.sub(r'(?<=127\.0\.0\.1:)\d+', lambda port: str(moved[port[0]]), text))


def add_certificates(folder: pathlib.Path) -> None:
    """A log with roles needs TLS.  An archive has no keys, so they are made here.

    The clients `reader` and `writer` get files too; client.toml has a member's certificate."""
    members, clients = (Authority(folder / "certificates", name) for name in ("members", "clients"))
    plain = (folder / "client.toml").read_text()
    for file in list(folder.glob("*.toml")):
        more = "" if file.stem == "client" else f'client_authority = "{clients.certificate}"\n'
        file.write_text(file.read_text() + members.table(file.stem, more))
    for name in ("reader", "writer"):
        table = clients.table(name).replace(str(clients.certificate), str(members.certificate))
        (folder / f"{name}.toml").write_text(plain + table)


def check_roles(cluster: Cluster, folder: pathlib.Path) -> None:
    """The running cluster has the roles that are stored in `folder`, and applies them."""
    shown = holdfast(cluster.programs, "roles", "show", "--json", "--config",
                     cluster.folder / "reader.toml", "--deadline", f"{PATIENCE}s")
    stored = json.loads((folder / "roles.json").read_text())["roles"]
    check(json.loads(shown.stdout)["roles"] == stored, "the roles are kept", cluster, shown)
    refused = cluster.call("read", config=cluster.folder / "writer.toml")
    check(refused.returncode == REFUSED, "and a client without a role is refused", cluster, refused)


def has_roles(folder: pathlib.Path) -> bool:
    return (folder / "roles.json").exists()


def has_format_4(folder: pathlib.Path) -> bool:
    return (folder / "revoked.json").exists()


def live(cluster: Cluster, programs: dict[int, pathlib.Path], entries: Entries,
         entry: str) -> Entries:
    """A life of all members, each by its programs: they have these entries, and take another.

    What there is then."""
    for member in programs:
        cluster.programs = programs[member]
        cluster.start(member)
    try:
        wait_until(lambda: votes(cluster, programs), "all members vote", cluster)
        for member in programs:
            check(read(cluster, "--member", member) == entries,
                  f"member {member} has what was stored", cluster)
        position = int(call(cluster, "append", entry))
        *before, last = read(cluster)
        check(before == entries and (last[0], last[2]) == (position, entry),
              "and what is appended to it", cluster)
    finally:
        codes = cluster.stop_all()
    check(set(codes.values()) == {DONE}, f"members end well: {codes}", cluster)
    return [*entries, last]


def take_stored_ports(folder: pathlib.Path) -> None:
    """A stored list of members has their addresses, so these cannot move."""
    wanted = {int(port) for file in folder.glob("*.toml")
              for port in re.findall(r'127\.0\.0\.1:(\d+)"', file.read_text())}
    end = time.monotonic() + 7 * PATIENCE
    for port in sorted(wanted):
        # An earlier cluster of this test, now stopped, may have drawn the port.
        while not (ports.is_ours(port) or ports.take(port)):
            check(time.monotonic() < end, f"port {port} is free; ss -ltnp shows who uses it")
            time.sleep(0.2)


def check_what_came_with_lists(cluster: Cluster, folder: pathlib.Path, stored: Entries) -> None:
    """The listener, keys, the retention and the members are as stored."""
    def shown(*command: str) -> dict[str, Any]:
        done = holdfast(cluster.programs, *command, "--json", "--config", cluster.client_config,
                        "--deadline", f"{PATIENCE}s")
        return dict(json.loads(done.stdout))

    listener = re.findall(r'client_address = "(.*)"', cluster.config(LISTENER).read_text())[0]
    for machine in (*VOTERS, LISTENER):
        cluster.start(machine)
    try:
        wait_until(lambda: votes(cluster, VOTERS), "all members vote", cluster)
        wait_until(lambda: cluster.call("catchup", "--at", listener).returncode == DONE,
                   "the listener answers", cluster)
        check(read(cluster, "--at", listener) == stored, "and has what was stored", cluster)
        keyed = call(cluster, "append", "--key", "9:1", "keyed")
        check(keyed == (folder / "keyed.txt").read_text(), "a stored key is known", cluster)
        kept = shown("retention", "show")
        check((kept["age_ms"], kept["size_bytes"]) == (36_500 * 86_400_000, 50 << 30) and
              [(hold["name"], hold["from"]) for hold in kept["holds"]] == [("billing", 2000)],
              f"the limits and the hold are kept: {kept}", cluster)
        listed = tuple(row["member"] for row in shown("member", "list")["members"])
        check(listed == VOTERS, f"the members are kept: {listed}", cluster)
        if has_roles(folder):
            check_roles(cluster, folder)
    finally:
        cluster.stop_all()


def count_in_runs(cluster: Cluster, members: Sequence[int]) -> list[int]:
    checks = (holdfast(cluster.programs, "check", "--json", cluster.data(member) / "log")
              for member in members)
    return [json.loads(done.stdout).get("in_runs", 0) for done in checks]


def add_runs(cluster: Cluster, members: Sequence[int], entries: Entries, has_runs: bool) -> Entries:
    """Finishes the upgrade in the same directories, and appends a stream.

    `has_runs`: the release has stored runs itself."""
    before = count_in_runs(cluster, members)
    check(any(before) == has_runs, f"there are runs only in format 3: {before}", cluster)
    lines = [f"in a run {number}" for number in range(500)]
    for member in members:
        cluster.start(member)
    try:
        wait_until(lambda: cluster.call("upgrade", "--finish").returncode == DONE,
                   "the upgrade is finished", cluster)
        (cluster.folder / "lines").write_text("\n".join(lines))
        call(cluster, "append", "--lines", cluster.folder / "lines", "--in-flight", 256)
        found = read(cluster)
    finally:
        cluster.kill_all()
    check(found[:len(entries)] == entries and
          sorted(row[2] for row in found[len(entries):]) == sorted(lines),
          "runs follow what was stored", cluster)
    in_runs = [now - then for now, then in zip(count_in_runs(cluster, members), before)]
    # A member outside the quorum may have been killed before it stored the stream.
    check(0 < max(in_runs) <= len(lines), f"only new entries are in runs: {in_runs}", cluster)
    return found


def open_directories(cluster: Cluster, members: Sequence[int], entries: Entries,
                     old: pathlib.Path | None, has_runs: bool) -> None:
    new = cluster.programs
    entries = live(cluster, dict.fromkeys(members, new), entries, "by the new release")
    if old is None:
        entries = add_runs(cluster, members, entries, has_runs)
        live(cluster, dict.fromkeys(members, new), entries, "behind runs")
        return
    for member in members:
        holdfast(old, "check", cluster.data(member) / "log")
    for programs, entry in (((old, old, old), "by the old release again"),
                            ((new, old, old), "in the middle of an upgrade"),
                            ((old, new, new), "further on"), ((new, new, new), "at its end")):
        entries = live(cluster, dict(zip(members, programs)), entries, entry)


def restore_directories(folder: pathlib.Path, copy: pathlib.Path,
                        programs: pathlib.Path) -> Cluster:
    """A new cluster from a backup, not yet started."""
    said = holdfast(programs, "check-backup", copy, "--json").stdout
    number = str(json.loads(said)["restored_cluster"])
    cluster = Cluster(programs, folder)
    cluster.configure(free_ports(3 * MEMBERS))
    for file in folder.glob("*.toml"):
        file.write_text(re.sub(r"(?<=\[cluster\]\nid = )\d+", number, file.read_text()))
    for member in ALL:
        holdfast(programs, "restore", "--config", cluster.config(member), "--input", copy,
                 "--never-started")
    return cluster


def restore(folder: pathlib.Path, copy: pathlib.Path, programs: pathlib.Path,
            entries: Entries) -> Cluster:
    """A new cluster from a backup, in a subfolder of what a release stored."""
    cluster = restore_directories(folder, copy, programs)
    if has_roles(folder.parent):
        add_certificates(folder)
        with started(cluster):
            check_roles(cluster, folder.parent)
    live(cluster, dict.fromkeys(ALL, programs), entries, "after a restore")
    return cluster


def backups(folder: pathlib.Path, entries: Entries, new: pathlib.Path,
            old: pathlib.Path | None) -> None:
    cluster = restore(folder / "restored", folder / "backup.holdfast", new, entries)
    if old is None:
        return
    with started(cluster):
        call(cluster, "backup", "--output", folder / "new.holdfast")
        entries = read(cluster)
    restore(folder / "restored-again", folder / "new.holdfast", old, entries)


def open_release(version: str, folder: pathlib.Path, new: pathlib.Path,
                 old: pathlib.Path | None) -> None:
    entries = stored_entries(version, folder)
    if version != FIRST:
        take_stored_ports(folder / "clean")
    for kind in ("clean", "crashed"):
        cluster = Cluster(new, folder / kind)
        for log in cluster.folder.glob("data*/log"):
            holdfast(new, "check", log)
        members = ALL if version == FIRST else VOTERS
        has_runs = any(count_in_runs(cluster, members))
        if has_roles(folder):
            add_certificates(cluster.folder)
        if version == FIRST:
            move_to_free_ports(cluster.folder)
        else:
            check_what_came_with_lists(cluster, folder, entries)
        open_directories(cluster, members, entries, old, has_runs)
    backups(folder, entries, new, old)
    if version == FIRST:
        return
    rescued = folder / "rescued.holdfast"
    holdfast(new, "rescue", "merge", folder / "data1.rescue", "--output", rescued)
    restore(folder / "rescued", rescued, new, entries)
    for plan in folder.glob("*.plan"):
        understand(new / "holdfast-sim", (PASSED, LIVENESS, SAFETY), "replay", plan)
    if (folder / "service").exists():
        check_service_marks(folder / "service", new)


def check_revocation(cluster: Cluster, folder: pathlib.Path) -> None:
    stored = json.loads((folder / "revoked.json").read_text())["revoked"]
    check(json.loads(call(cluster, "revoke", "--json"))["revoked"] == stored,
          "the revocation is kept", cluster)


def check_damage(cluster: Cluster) -> None:
    """Member 1 has stopped for damage.  Member 2 has rebuilt its store, and has lost positions."""
    cluster.start(1)
    cluster.start(2)
    try:
        wait_until(lambda: 1 in cluster.ended(), "member 1 stops", cluster)
        check(cluster.stop(1) == DAMAGED, "because of its damage", cluster)
        wait_until(lambda: all(cluster.statuses().get(2, {}).get(field)
                               for field in ("lost", "damage_found_ms")),
                   "member 2 knows its finding and its lost positions", cluster)
        cluster.stop(2)
        # While the others are down, only the stored state lets a member keep its vote.
        cluster.start(1, "--repair")
        wait_until(lambda: votes(cluster, [1]), "member 1 keeps its vote", cluster)
    finally:
        cluster.stop_all()


def open_format_4(folder: pathlib.Path, programs: pathlib.Path, old: pathlib.Path | None) -> None:
    """Three members with a revocation, and nothing that earlier releases have stored alike."""
    entries = rows_of((folder / "read.json").read_text())
    take_stored_ports(folder / "clean")
    restore_directories(folder / "restored", folder / "backup.holdfast", programs)
    for kind in ("clean", "crashed", "damaged", "restored"):
        cluster = Cluster(programs, folder / kind)
        add_certificates(cluster.folder)
        if kind == "damaged":
            check_damage(cluster)
        with started(cluster):
            check_revocation(cluster, folder)
            wait_until(functools.partial(has_lost_nothing, cluster), "nothing is lost", cluster)
        if old:
            open_directories(cluster, ALL, entries, old, has_runs=True)
        else:
            live(cluster, dict.fromkeys(ALL, programs), entries, "by the new release")
    merged = holdfast(programs, "rescue", "merge", folder / "damaged.rescue", "--json",
                      "--output", folder / "rescued.holdfast")
    report = json.loads(merged.stdout)
    check(report["uncertain"] and 0 < report["entries"] < len(entries),
          "a rescue file has the intact entries, and names the others", result=merged)
    check_service_marks(folder / "service", programs)


def has_lost_nothing(cluster: Cluster) -> bool:
    return [row["lost"] for row in cluster.statuses().values()] == [0] * MEMBERS


def check_service_marks(folder: pathlib.Path, programs: pathlib.Path) -> None:
    """A service's directories and backup are intact, and holdfastd refuses to run them."""
    stored = Cluster(programs, folder / "cluster")
    restored = restore_directories(folder / "restored", folder / "backup.holdfast", programs)
    for cluster in (stored, restored):
        for member in ALL:
            holdfast(programs, "check", cluster.data(member) / "log")
        done = subprocess.run([programs / "holdfastd", "--check", "--config", cluster.config(1)],
                              capture_output=True, text=True, timeout=PATIENCE, check=False)
        check(done.returncode == FOREIGN, "holdfastd refuses a service's directory", result=done)


def open_service(release: pathlib.Path, programs: pathlib.Path) -> None:
    """`programs` has the service of that release in the place of holdfastd."""
    with unpacked(release) as root:
        folder = root / "service"
        stored = Cluster(programs, folder / "cluster")
        if has_format_4(root):
            take_stored_ports(stored.folder)
        else:
            move_to_free_ports(stored.folder)
        restored = [restore_directories(folder / f"from-{copy.stem}", copy, programs)
                    for copy in folder.glob("*.holdfast")]
        for cluster in (stored, *restored):
            with started(cluster):
                # The snapshot has this session, so the seat is not taken again.
                check(call(cluster, "submit", "--key", "9:1", "take K1") ==
                      (folder / "keyed.txt").read_text(), "a stored session is known", cluster)
                check(call(cluster, "query", "all") == (folder / "all.txt").read_text(),
                      "the service has the stored state", cluster)
                check(call(cluster, "submit", "take K2").startswith("ticket "),
                      "and applies a new command", cluster)


@contextlib.contextmanager
def unpacked(release: pathlib.Path) -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="holdfast-stored-") as folder:
        with tarfile.open(release / "data.tar.xz") as data:
            data.extractall(folder)
        yield pathlib.Path(folder)


def releases_up_to(programs: pathlib.Path) -> list[pathlib.Path]:
    version = holdfast(programs, "--version").stdout.split()[1]
    names = [release.name for release in lists.releases()]
    check(version in names, f"{programs} has the programs of a release, not of {version}")
    return lists.releases()[:names.index(version) + 1]


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(f"usage: {sys.argv[0]} BIN [OLD-BIN]")
    new = pathlib.Path(sys.argv[1]).resolve()
    old = pathlib.Path(sys.argv[2]).resolve() if len(sys.argv) == 3 else None
    for release in lists.releases():
        if not (release / "data.tar.xz").exists():
            continue
        beside_new = old if old and release in releases_up_to(old) else None
        with unpacked(release) as folder:
            if has_format_4(folder):
                open_format_4(folder, new, beside_new)
            else:
                open_release(release.name, folder, new, beside_new)
        print(f"what {release.name} stored is read, written and restored"
              f"{', and goes back and forth between both releases' if beside_new else ''}")


if __name__ == "__main__":
    main()
