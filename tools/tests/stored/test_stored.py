"""What any release has stored opens with the programs of this build.

Only the programs of a release can make its archive, so never edit one.  A release adds an archive
only if it stores other bytes.  docs/internals/upgrades.md says what each archive holds.
"""

import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import tarfile
import time

import pytest

import ports
from cluster import MEMBERS, Cluster
from cluster_testing import (ALL, DAMAGED, DONE, FOREIGN, PATIENCE, REFUSED, Authority, check,
                             votes, wait_until)

pytestmark = pytest.mark.real

HERE = pathlib.Path(__file__).resolve().parent
OLDER_FORMATS = "0.4.0-older-formats"
OLDER_LOGS = ("unfinished", "format2", "format3", "cut_short")
# In the clusters of 0.2.0 and 0.3.0, member 4 has replaced member 3, and machine 5 is a listener.
VOTERS, LISTENER = (1, 2, 4), 5
ADDRESS = re.compile(r"(?<=127\.0\.0\.1:)\d+")


def unpack(archive, folder):
    """Also takes the step of the changelog for configurations that name an older format."""
    with tarfile.open(HERE / archive / "data.tar.xz") as data:
        data.extractall(folder)
    for file in folder.rglob("*.toml"):
        file.write_text(re.sub(r"^format = [23]\n", "", file.read_text(), flags=re.M))
    return folder


def offline(programs, *arguments):
    done = subprocess.run([programs / "holdfast", *map(str, arguments)], capture_output=True,
                          text=True, stdin=subprocess.DEVNULL, timeout=2 * PATIENCE)
    check(done.returncode == DONE, f"holdfast {arguments[0]} works", result=done)
    return done.stdout


def call(cluster, command, *arguments, config=None, stdin=None):
    done = subprocess.run(
        [cluster.programs / "holdfast", *command.split(), *map(str, arguments), "--config",
         config or cluster.client_config, "--deadline", f"{PATIENCE}s"],
        input=stdin or "", capture_output=True, text=True, timeout=2 * PATIENCE)
    check(done.returncode == DONE, f"holdfast {command} works", cluster, done)
    return done.stdout


def rows_of(text):
    """Of `read --json`, without the fields that later releases may add."""
    rows = map(json.loads, text.splitlines())
    return [tuple(row.get(key) for key in ("position", "time", "text", "hex")) for row in rows]


def read(cluster, *place):
    return rows_of(call(cluster, "read", "--json", *place))


def stored_entries(folder):
    if (folder / "read.json").exists():
        return rows_of((folder / "read.json").read_text())
    rows = (line.partition("\t") for line in (folder / "read.txt").read_text().splitlines())
    return [(int(position), None, text, None) for position, _, text in rows]


def ports_in(folder):
    return sorted({int(port) for file in folder.glob("*.toml")
                   for port in ADDRESS.findall(file.read_text())})


def move_to_free_ports(folder):
    """For directories that know their members only by their ids."""
    stored = ports_in(folder)
    moved = dict(zip(stored, ports.free_ports(len(stored))))
    for file in folder.glob("*.toml"):
        file.write_text(ADDRESS.sub(lambda port: str(moved[int(port[0])]), file.read_text()))


def take_stored_ports(folder):
    """A stored list of members has their addresses, so these cannot move."""
    end = time.monotonic() + 10 * PATIENCE
    for port in ports_in(folder):
        while not (ports.is_ours(port) or ports.take(port)):
            check(time.monotonic() < end, f"port {port} is free; ss -ltnp shows who uses it")
            time.sleep(0.2)


def add_certificates(folder):
    """Roles and revocations need TLS, and an archive has no keys.

    client.toml gets a member's certificate.  The clients `reader` and `writer` get files too."""
    members, clients = (Authority(folder / "certificates", name) for name in ("members", "clients"))
    plain = (folder / "client.toml").read_text()
    for file in list(folder.glob("*.toml")):
        more = "" if file.stem == "client" else f'client_authority = "{clients.certificate}"\n'
        file.write_text(file.read_text() + members.table(file.stem, more))
    for name in ("reader", "writer"):
        table = clients.table(name).replace(str(clients.certificate), str(members.certificate))
        (folder / f"{name}.toml").write_text(plain + table)


def needs_tls(root):
    return (root / "roles.json").exists() or (root / "revoked.json").exists()


def stored_cluster(programs, folder):
    for log in folder.glob("data*/log"):
        offline(programs, "check", log)
    if needs_tls(folder.parent):
        add_certificates(folder)
    return Cluster(programs, folder)


def restored_cluster(programs, backup):
    """A new cluster in a folder beside the backup, not yet started."""
    number = json.loads(offline(programs, "check-backup", backup, "--json"))["restored_cluster"]
    cluster = Cluster(programs, backup.with_name(f"from-{backup.stem}"))
    cluster.configure(ports.free_ports(3 * MEMBERS))
    for file in cluster.folder.glob("*.toml"):
        file.write_text(re.sub(r"(?<=\[cluster\]\nid = )\d+", str(number), file.read_text()))
    if needs_tls(backup.parent):
        add_certificates(cluster.folder)
    for member in ALL:
        cluster.told = offline(programs, "restore", "--config", cluster.config(member), "--input",
                               backup, "--never-started")
    return cluster


def start(cluster, members, *arguments, programs=None):
    for member in members:
        cluster.start(member, *arguments, programs=programs)
    wait_until(lambda: votes(cluster, members), f"members {members} vote", cluster)


@contextlib.contextmanager
def running(cluster, members, *arguments, programs=None):
    try:
        start(cluster, members, *arguments, programs=programs)
        yield
    finally:
        codes = cluster.stop_all()
    check(set(codes.values()) == {DONE}, f"members end well: {codes}", cluster)


def append(cluster, entries, *texts):
    """Returns the log, which has `entries` and then the new ones."""
    said = call(cluster, "append", "--in-flight", 64, stdin="\n".join(texts))
    found = read(cluster)
    assert found[:len(entries)] == entries
    assert [(row[0], row[2]) for row in found[len(entries):]] == sorted(
        zip(map(int, said.split()), texts, strict=True))
    return found


def check_everywhere(cluster, members, entries):
    for member in members:
        assert read(cluster, "--member", member) == entries


def formats_of(cluster, members):
    """The formats that the lists of these stopped members name."""
    reports = (json.loads(offline(cluster.programs, "check", cluster.data(member), "--json"))
               for member in members)
    return {report["metadata"]["list"]["format"] for report in reports}


def await_migration(cluster):
    """A change of the settings waits until the log has migrated itself."""
    def holds():
        # This can fail, because a service may truncate the log between the two calls.
        end = max((row.get("end") or 0 for row in cluster.statuses().values()), default=0)
        return subprocess.run(
            [cluster.programs / "holdfast", "retention", "hold", "waiting", "--from", str(end),
             "--config", cluster.client_config], timeout=PATIENCE).returncode == DONE

    wait_until(holds, "the log takes a hold", cluster)
    call(cluster, "retention release", "waiting")


def serve_by_quorum(cluster, quorum, entries, undecided=None):
    """These members alone have all entries, and bring the log to format 4.  Returns the log."""
    with running(cluster, quorum):
        await_migration(cluster)
        call(cluster, "append", "by a quorum")
        found = read(cluster)
        assert found[:len(entries)] == entries
        # An election decides the open vote, in either way.
        assert [row[2] for row in found[len(entries):]] in (["by a quorum"],
                                                            [undecided, "by a quorum"])
        check_everywhere(cluster, quorum, found)
        assert cluster.call("upgrade", "--finish").returncode == REFUSED
    assert formats_of(cluster, quorum) == {4}
    return found


def finish_with_all(cluster, members, entries):
    with running(cluster, members):
        check_everywhere(cluster, members, entries)
        wait_until(lambda: cluster.call("upgrade", "--finish").returncode == DONE,
                   "the upgrade is finished", cluster)
        found = append(cluster, entries, *(f"in a stream {number}" for number in range(200)))
        cluster.kill_all()
        start(cluster, members)
        check_everywhere(cluster, members, found)
    assert formats_of(cluster, members) == {5}


def live_on(cluster, members, entries, undecided=None):
    """The first two members serve the log alone.  Then the third joins, and the upgrade ends."""
    finish_with_all(cluster, members, serve_by_quorum(cluster, members[:2], entries, undecided))


def check_access(cluster, root):
    """The running cluster has the stored roles and revocations."""
    if (root / "roles.json").exists():
        shown = call(cluster, "roles show", "--json", config=cluster.folder / "reader.toml")
        assert json.loads(shown)["roles"] == json.loads((root / "roles.json").read_text())["roles"]
        assert cluster.call("read", config=cluster.folder / "writer.toml").returncode == REFUSED
    if (root / "revoked.json").exists():
        stored = json.loads((root / "revoked.json").read_text())["revoked"]
        assert json.loads(call(cluster, "revoke", "--json"))["revoked"] == stored


def check_restore(programs, backup, entries):
    cluster = restored_cluster(programs, backup)
    with running(cluster, ALL):
        check_everywhere(cluster, ALL, entries)
        # A restore prints the backup's roles, and the operator confirms them.
        for role, names in re.findall(r"^The backup gives (\w+) to: (.+)", cluster.told, re.M):
            call(cluster, "roles set", role, *names.split(", "))
        check_access(cluster, backup.parent)
        append(cluster, entries, "after a restore")


@pytest.mark.parametrize("end", ["clean", "crashed"])
def test_directories_of_the_first_release(programs, tmp_path, end):
    root = unpack("0.1.0", tmp_path)
    move_to_free_ports(root / end)
    live_on(stored_cluster(programs, root / end), ALL, stored_entries(root))


@pytest.mark.parametrize("release", ["0.2.0", "0.3.0"])
def test_directories_with_changed_members(programs, tmp_path, release):
    root = unpack(release, tmp_path)
    take_stored_ports(root / "clean")
    for end in ("clean", "crashed"):
        cluster = stored_cluster(programs, root / end)
        listener = re.findall(r'client_address = "(.*)"', cluster.config(LISTENER).read_text())[0]
        entries = serve_by_quorum(cluster, VOTERS[1:], stored_entries(root))
        # No file names the founders, so a member with an empty directory asks the others.
        if end == "crashed":
            shutil.rmtree(cluster.data(2))
        with running(cluster, VOTERS):
            cluster.start(LISTENER)
            wait_until(lambda: cluster.call("catchup", "--at", listener).returncode == DONE,
                       "the listener answers", cluster)
            assert read(cluster, "--at", listener) == entries
            assert call(cluster, "append", "--key", "9:1", "keyed") == (
                root / "keyed.txt").read_text()
            kept = json.loads(call(cluster, "retention show", "--json"))
            assert (kept["age_ms"], kept["size_bytes"]) == (36_500 * 86_400_000, 50 << 30)
            assert [(hold["name"], hold["from"]) for hold in kept["holds"]] == [("billing", 2000)]
            listed = json.loads(call(cluster, "member list", "--json"))["members"]
            assert tuple(row["member"] for row in listed) == VOTERS
            check_access(cluster, root)
        finish_with_all(cluster, VOTERS, entries)


def check_damage(cluster):
    """Member 1 has stopped for damage.  Member 2 has rebuilt its store, and has lost positions."""
    config = cluster.config(1)
    config.write_text(config.read_text().replace("[store]\n", '[store]\non_damage = "stop"\n'))
    try:
        cluster.start(1)
        cluster.start(2)
        wait_until(lambda: 1 in cluster.ended(), "member 1 stops", cluster)
        check(cluster.stop(1) == DAMAGED, "because of its damage", cluster)
        wait_until(lambda: all(cluster.statuses().get(2, {}).get(field)
                               for field in ("lost", "damage_found_ms")),
                   "member 2 knows its finding and its lost positions", cluster)
        cluster.stop(2)
        # While the others are down, only the stored state lets a member keep its vote.
        start(cluster, [1], "--repair")
    finally:
        cluster.stop_all()


def test_directories_of_format_4(programs, tmp_path):
    root = unpack("0.4.0", tmp_path)
    take_stored_ports(root / "clean")
    add_certificates(root / "damaged")
    damaged = Cluster(programs, root / "damaged")
    check_damage(damaged)
    for cluster in (damaged, *(stored_cluster(programs, root / end)
                               for end in ("clean", "crashed"))):
        entries = serve_by_quorum(cluster, (2, 3), stored_entries(root))
        with running(cluster, ALL):
            check_access(cluster, root)
            wait_until(lambda: [row["lost"] for row in cluster.statuses().values()] == [0, 0, 0],
                       "nothing is lost", cluster)
        finish_with_all(cluster, ALL, entries)


@pytest.mark.parametrize("log", OLDER_LOGS)
def test_directories_with_an_open_vote(programs, tmp_path, log):
    """Only member 1 has the vote, and member 3 lags.  The first quorum may lack the vote."""
    for members in ((1, 3, 2), (2, 3, 1)):
        folder = unpack(OLDER_FORMATS, tmp_path / f"first{members[0]}") / log
        take_stored_ports(folder)
        live_on(stored_cluster(programs, folder), members, stored_entries(folder), "unchosen")
    # A finish that is typed at once waits for the migration.
    cluster = Cluster(programs, unpack(OLDER_FORMATS, tmp_path / "at_once") / log)
    with running(cluster, ALL):
        assert "the members use format 5" in call(cluster, "upgrade", "--finish")


@pytest.mark.parametrize("archive, inner, is_older", [
    ("0.1.0", "clean", True), (OLDER_FORMATS, "format3", True),
    ("0.4.0", "service/cluster", False)])
def test_a_check_announces_the_migration(programs, tmp_path, archive, inner, is_older):
    cluster = Cluster(programs, unpack(archive, tmp_path) / inner)
    identity = cluster.data(1) / "identity"
    before = identity.read_text()
    program = programs / "holdfastd" if is_older else programs.parent / "test/stored_service"
    done = subprocess.run([program, "--check", "--config", cluster.config(1)],
                          capture_output=True, text=True, timeout=PATIENCE)
    check(done.returncode == DONE, "the member can start", result=done)
    assert ("until a quorum is upgraded" in done.stdout) == is_older
    assert identity.read_text() == before


@pytest.mark.parametrize("archive, inner", [
    *((release, ".") for release in ("0.1.0", "0.2.0", "0.3.0", "0.4.0")),
    *((OLDER_FORMATS, log) for log in OLDER_LOGS)])
def test_backups_and_rescue_files(programs, tmp_path, archive, inner):
    folder = unpack(archive, tmp_path) / inner
    entries = stored_entries(folder)
    check_restore(programs, folder / "backup.holdfast", entries)
    if files := sorted(folder.glob("data*.rescue")):
        offline(programs, "rescue", "merge", *files, "--output", folder / "rescued.holdfast")
        check_restore(programs, folder / "rescued.holdfast", entries)


@pytest.mark.parametrize("release", ["0.1.0", "0.2.0", "0.3.0", "0.4.0"])
def test_backups_restore_through_a_folder(programs, shell, release):
    """This way rewrites the backup before the members get it."""
    root = unpack(release, shell.folder / "stored")
    backups = [root / "backup.holdfast"]
    if files := sorted(root.glob("data*.rescue")):
        backups.append(root / "rescued.holdfast")
        offline(programs, "rescue", "merge", *files, "--output", backups[-1])
    port = ports.free_block([0, 100, 200])
    shell.must(f"holdfast new-cluster --name t --tls --port {port} --data $PWD/data 127.0.0.1")
    for backup in backups:
        present = re.findall(r"(?m)^id = (\d+)", shell.must("cat t/client/*.toml"))[0]
        shell.must(f"holdfast restore t --input {backup} --yes --instead-of {present}")
        assert rows_of(shell.must("holdfast read --json --config t/client")) == stored_entries(root)


def test_rescue_file_of_a_damaged_directory(programs, tmp_path):
    root = unpack("0.4.0", tmp_path)
    report = json.loads(offline(programs, "rescue", "merge", root / "damaged.rescue", "--json",
                                "--output", root / "rescued.holdfast"))
    assert report["uncertain"] and 0 < report["entries"] < len(stored_entries(root))


@pytest.mark.parametrize("release", ["0.3.0", "0.4.0"])
def test_state_of_a_service(programs, tmp_path, release):
    folder = unpack(release, tmp_path) / "service"
    (move_to_free_ports if release == "0.3.0" else take_stored_ports)(folder / "cluster")
    (folder / "holdfastd").symlink_to(programs.parent / "test/stored_service")
    backups = sorted(folder.glob("*.holdfast"))
    stored = stored_cluster(programs, folder / "cluster")
    setting = ("--", f"release={release}")
    with running(stored, ALL[:2], *setting, programs=folder):
        await_migration(stored)
        assert call(stored, "query", "--raw", "all") == (folder / "all.txt").read_text()
    assert 4 in formats_of(stored, ALL[:2])
    for cluster in (stored, *(restored_cluster(programs, backup) for backup in backups)):
        plain = subprocess.run([programs / "holdfastd", "--check", "--config", cluster.config(1)],
                               capture_output=True, text=True, timeout=PATIENCE)
        check(plain.returncode == FOREIGN, "holdfastd refuses a service's directory", result=plain)
        with running(cluster, ALL, *setting, programs=folder):
            # The snapshot has this session, so the seat is not taken again.
            assert call(cluster, "submit", "--key", "9:1", "take K1") == (
                folder / "keyed.txt").read_text()
            assert call(cluster, "query", "--raw", "all") == (folder / "all.txt").read_text()
            assert call(cluster, "submit", "take K2").startswith("ticket ")
            wait_until(lambda: cluster.call("upgrade", "--finish").returncode == DONE,
                       "the upgrade is finished", cluster)
        assert 5 in formats_of(cluster, ALL)


def test_plans_and_schedules(programs, tmp_path):
    """Other code may act otherwise on the same events, but it must understand every line."""
    files = [*HERE.glob("*/simulated/*"), *unpack("0.2.0", tmp_path).glob("*.plan")]
    assert files
    for file in files:
        done = subprocess.run([programs / "holdfast-sim", "replay", file], cwd=tmp_path, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True)
        # Passed, or a violation of liveness or safety.  A line that is not understood gives 2.
        check(done.returncode in (0, 11, 12), f"{file} is played", result=done)
