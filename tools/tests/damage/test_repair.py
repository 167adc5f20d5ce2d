"""Real members repair damaged disks, and a rescue merges damaged copies.

With `-s`, the tests of large logs print their figures.
"""

import fcntl
import hashlib
import json
import pathlib
import re
import resource
import shutil
import subprocess
import threading
import time

import pytest

from cluster_testing import DAMAGED, DONE, FOREIGN, PATIENCE
from warden_testing import MEMBERS, Wardens

pytestmark = pytest.mark.real

ENTRY_BYTES = 1000
LISTENER = 4
MB = 1_000_000
RULES = pathlib.Path(__file__).resolve().parents[3] / "docs/monitoring/alerts.yml"


class Members(Wardens):
    """Three plain members, with the files of `holdfast new-cluster` and a quick scrub."""

    def __init__(self, programs, folder):
        super().__init__(programs, folder)
        self.program = programs / "holdfastd"
        self.edit("[member]", '[tunables]\nscrub_interval = "1s"\nscrub_bytes = "256MiB"\n[member]')

    def config(self, member):
        if member != LISTENER:
            return super().config(member)
        (file,) = (self.folder / "w/listener1").glob("*.toml")
        return file

    def edit(self, old, new, members=MEMBERS):
        for member in members:
            text = self.config(member).read_text()
            assert old in text
            self.config(member).write_text(text.replace(old, new))

    def client(self, *arguments, **options):
        line = self.line(*arguments, "--config", "w/client", "--deadline", f"{PATIENCE}s")
        return subprocess.Popen(line, cwd=self.folder, stdout=subprocess.PIPE, **options)

    def fill(self, count):
        """Appends numbered entries, and restarts the members, which moves them into tables."""
        writer = self.client("append", "--in-flight", 1000, stdin=subprocess.PIPE)
        threading.Thread(target=writer.stdout.read, daemon=True).start()
        for number in range(count):
            writer.stdin.write(entry(number))
        writer.stdin.close()
        assert writer.wait() == DONE
        self.run("catchup")
        self.roll()

    def stop(self, *members):
        for member in members:
            self.processes[member].terminate()
            assert self.exit_code(member) == DONE

    def flip(self, member, number=0, text=None):
        """Flips a bit in the entry with this number, or with this text."""
        for table in sorted((self.data(member) / "log").glob("*.ldb")):
            at = table.read_bytes().find(text or entry(number)[:20])
            if at >= 0:
                with table.open("r+b") as file:
                    file.seek(at)
                    file.write(b"d")
                return
        raise AssertionError(f"member {member} has entry {number} in no table")

    def spoil_current(self, member):
        """Makes damage that only a copy of the whole log repairs."""
        (self.data(member) / "log/CURRENT").write_text("?")

    def metric(self, member, name):
        return float(re.search(rf"^holdfast_{name}{{\S* (\S+)", self.page(member, "/metrics"),
                               re.M)[1])

    def read(self, member):
        """Returns a digest of the numbered entries, and the other entries."""
        self.await_ready(member)
        reader = self.client("read", *self.at(member))
        digest, others = hashlib.sha256(), []
        for line in reader.stdout:
            text = line.split(b"\t", 1)[1]
            digest.update(text) if text.startswith(b"entry") else others.append(text.strip())
        assert reader.wait() == DONE
        return digest.digest(), others


def entry(number):
    return b"entry %d ".ljust(ENTRY_BYTES, b".") % number + b"\n"


def digest_of(count):
    digest = hashlib.sha256()
    for number in range(count):
        digest.update(entry(number))
    return digest.digest()


@pytest.fixture
def members(programs, tmp_path):
    cluster = Members(programs, tmp_path)
    yield cluster
    cluster.kill(*cluster.processes)
    for log in sorted(tmp_path.glob("*.log")):
        print(f"--- {log.name}", *log.read_text().splitlines()[-25:], sep="\n")
    for member in MEMBERS:
        shutil.rmtree(cluster.data(member), ignore_errors=True)


class Load(threading.Thread):
    """Appends one entry after the other, and notes how long each has waited."""

    def __init__(self, members):
        super().__init__(daemon=True)
        self.writer = members.client("append", stdin=subprocess.PIPE)
        self.acknowledged, self.waits, self.is_over = [], [], False
        self.start()

    def run(self):
        while not self.is_over:
            text, began = b"load %d" % len(self.waits), time.monotonic()
            self.writer.stdin.write(text + b"\n")
            self.writer.stdin.flush()
            if not self.writer.stdout.readline():
                return
            self.acknowledged.append(text)
            self.waits.append(time.monotonic() - began)
            time.sleep(0.002)

    def end(self):
        self.is_over = True
        self.join()
        self.writer.stdin.close()
        assert self.writer.wait() == DONE


def assert_alert(members, member):
    """Evaluates the shipped rules on the member's metric, at the present time."""
    now = f"{int(time.time()) + 1}s"
    found = members.metric(member, "damage_found_seconds")
    test = {"interval": now,
            "input_series": [{"series": "holdfast_damage_found_seconds", "values": f"0 {found}"}],
            "promql_expr_test": [{
                "expr": 'count(ALERTS{alertname="HoldfastDamageFound",alertstate="firing"})',
                "eval_time": now, "exp_samples": [{"labels": "{}", "value": 1}]}]}
    file = members.folder / "alert.json"
    file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": now,
                                "tests": [test]}))
    subprocess.run(["promtool", "test", "rules", file], check=True, stdout=subprocess.DEVNULL)


@pytest.mark.parametrize("megabytes", [6, pytest.param(500, marks=pytest.mark.long)])
def test_a_flipped_bit_at_each_member_heals_under_load(members, megabytes):
    count = megabytes * MB // ENTRY_BYTES
    members.found().fill(count)
    load = Load(members)
    for member in MEMBERS:
        members.flip(member, count * member // 4)
    for member in MEMBERS:
        members.event(member, "repaired")
    members.await_ready(*MEMBERS)
    load.end()

    for member in MEMBERS:
        assert members.read(member) == (digest_of(count), load.acknowledged)
        assert "checksum mismatch" in members.event(member, "damage_found")
        assert members.status(member)["incarnation"] == 0
        members.wait(lambda: not (members.data(member) / "log.damaged").exists(), "the copy goes")
        assert_alert(members, member)
    members.await_status("Members 1, 2, 3 found damage on their disks")
    examined = members.offline("doctor", "--config", members.config(1), code=None)
    assert "has had damage within the last day" in " ".join(examined.split())
    lost = [int(re.search(r"lost=(\d+)", members.event(m, "rebuilt"))[1]) for m in MEMBERS]
    fetched = [int(members.metric(member, "fetched_bytes_total")) for member in MEMBERS]
    assert all(0 < each < count / 10 for each in lost)
    print(f"\n{megabytes} MB: {len(load.waits)} appends, longest wait {max(load.waits):.2f} s;"
          f" lost positions {lost}; fetched bytes {fetched}")


def test_a_repair_in_place_fails_no_append_while_another_member_is_down(members, simulator):
    # A repair that waited for the member that is down would not end in time.
    members.edit('scrub_interval = "1s"', 'scrub_interval = "1d"\nwitness_deadline = "1h"')
    members.found().fill(6000)
    members.restart(1, "--record", str(members.folder / "recording"))
    members.await_ready(1)
    members.stop(3)
    load = Load(members)
    members.flip(1, 2000)
    line = members.line("read", "--config", "w/client", *members.at(1))
    seen = set()

    def has_repaired():
        seen.add(members.status(1).get("status"))
        return "event=repaired " in members.log(1)

    with subprocess.Popen(line, cwd=members.folder, stdout=subprocess.DEVNULL):
        members.wait(has_repaired, "member 1 has repaired its table")
    members.await_ready(1, 2)
    count = len(load.acknowledged)
    members.wait(lambda: len(load.acknowledged) > count, "appends go on")
    load.end()

    assert seen <= {None, "VOTING", "REPAIRING"}
    assert re.search(r"tables=\S*\d+\.ldb ", members.event(1, "rebuilt"))
    assert members.status(1)["incarnation"] == 0 and members.metric(1, "repairing") == 0
    assert members.read(1) == (digest_of(6000), load.acknowledged)
    members.stop(1)
    simulator("replay", members.folder / "recording.2")


def test_a_command_that_locks_the_directory_between_two_boots_does_not_end_the_member(members):
    members.found().fill(1000)
    # Waiting for the real lock is a race, which the next boot may win.  That boot opens the file
    # by its name, so a locked file in its place has the same effect.
    taken = members.data(2).parent / "taken-lock"
    with taken.open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        taken.replace(members.data(2) / "lock")
        members.flip(2, 500)
        members.event(2, "cannot_use_directory")
    members.event(2, "repaired")
    assert members.read(2)[0] == digest_of(1000)


def test_a_crash_of_all_and_a_flipped_bit_at_two_members_heal(members):
    members.found().fill(3000)
    members.kill(*MEMBERS)
    members.flip(1, 1000)
    members.flip(2, 2000)
    for member in MEMBERS:
        members.launch(member)
    members.run("append", "after")
    for member in (1, 2):
        members.event(member, "repaired")
        assert members.read(member) == (digest_of(3000), [b"after"])
        assert members.status(member)["incarnation"] == 0


def test_status_says_that_the_repair_cannot_end_if_a_majority_has_lost_its_votes(members):
    members.found().fill(100)
    members.kill(*MEMBERS)
    members.spoil_current(1)
    members.spoil_current(2)
    for member in MEMBERS:
        members.launch(member)
    members.await_status("The repair cannot end")
    for command in ("status", "doctor"):
        said = members.await_output("it has kept its intact entries", command, code=None)
        assert "The repair cannot end" in said and "Rescue the log" in said
        for misleading in ("EMPTY", "never initialised", "original disk", "repairing it"):
            assert misleading not in said


def test_members_fetch_from_a_listener_what_both_have_lost(members):
    members.found().fill(1000)
    members.offline("new-listener", "w", "127.0.0.1")
    members.launch(LISTENER)
    members.await_output("entry 999 ", "read", "--from", 999, *members.at(LISTENER))
    members.stop(3)
    load = Load(members)
    for member in (1, 2):
        members.flip(member, 300)
    for member in (1, 2):
        members.event(member, "repaired")
    members.await_ready(1, 2)
    load.end()
    for member in (1, 2):
        assert members.read(member) == (digest_of(1000), load.acknowledged)


def test_an_old_entry_without_a_copy_stops_only_its_readers_until_a_truncation(members):
    members.found().fill(1000)
    # The keys of the last 65,536 entries are remembered, so a loss among those stops appends too.
    writer = members.client("append", "--in-flight", 1000, stdin=subprocess.PIPE)
    writer.communicate(b"small\n" * 70_000)
    assert writer.returncode == DONE
    members.stop(3)
    for member in (1, 2):
        members.flip(member, 300)
    for member in (1, 2):
        members.wait(lambda: "holdfast truncate" in members.status(member).get("waits_for", ""),
                     f"member {member} passes over its lost positions")
    position = int(members.run("append", "after"))
    assert members.run("read", "--from", position).endswith("after")
    said = members.await_output("no running machine has supplied", "status", code=None)
    assert "Appends work" in said and "has yet to fetch" not in said
    failed = members.call("read", "--config", "w/client")
    assert failed.returncode != DONE and "holdfast truncate" in failed.stderr, failed.stderr

    members.run("truncate", "--to", position)
    for member in (1, 2):
        members.event(member, "repaired")
        assert members.read(member) == (digest_of(0), [b"after"])


def test_lost_positions_wait_for_the_member_with_the_last_copy(members):
    members.found().fill(1000)
    members.stop(3)
    for member in (1, 2):
        members.flip(member, 500)
    for member in (1, 2):
        members.event(member, "rebuilt")
    members.await_status("positions, which")
    members.wait(lambda: members.status(1).get("lost"), "member 1 has lost positions")
    assert members.metric(1, "lost_positions") > 0
    members.kill(1)
    members.launch(1)
    members.launch(3)
    members.await_ready(*MEMBERS)
    assert members.read(1)[0] == members.read(2)[0] == digest_of(1000)


def test_the_setting_stop_keeps_exit_code_3_until_a_start_with_repair(members):
    members.edit("[member]\n", '[store]\non_damage = "stop"\n[member]\n')
    members.found().fill(1000)
    members.flip(2, 500)
    assert members.exit_code(2) == DAMAGED
    assert "--repair" in members.event(2, "storage_failed")
    members.launch(2)
    assert members.exit_code(2) == DAMAGED
    members.launch(2, "--repair")
    members.event(2, "repaired")
    members.await_ready(2)
    assert members.status(2)["incarnation"] == 0 and members.read(2)[0] == digest_of(1000)


def test_a_repair_that_cannot_rename_the_log_names_the_cause(members, programs, monkeypatch):
    members.found().fill(1000)
    members.stop(2)
    members.spoil_current(2)
    (members.folder / "overlay").touch()
    with monkeypatch.context() as patch:
        patch.setenv("LD_PRELOAD", str(programs.parent / "test/libchaos_preload.so"))
        patch.setenv("ASAN_OPTIONS", "verify_asan_link_order=0")
        patch.setenv("HOLDFAST_CHAOS", str(members.folder))
        members.launch(2, "--verify")
    assert members.exit_code(2) == FOREIGN
    assert "lower layer of an overlay" in members.log(2)
    members.launch(2)
    members.event(2, "repaired")
    members.await_ready(2)
    assert members.read(2)[0] == digest_of(1000)


def test_a_member_whose_list_of_tables_is_damaged_after_a_crash_recovers(members):
    members.found().fill(1000)
    members.kill(2)
    members.spoil_current(2)
    (members.data(2) / "log/state").mkdir()
    (members.data(2) / "log/state/own").write_text("saved")
    members.launch(2)
    assert "recovers as after a lost disk" in members.event(2, "rebuilt")
    members.event(2, "repaired")
    members.await_ready(2)
    assert members.status(2)["incarnation"] == 1 and members.read(2)[0] == digest_of(1000)
    assert members.metric(2, "fetched_bytes_total") < 500 * ENTRY_BYTES
    assert (members.data(2) / "log/state/own").read_text() == "saved"


def test_the_third_finding_of_a_day_is_repaired_only_in_place(members):
    members.found().fill(1000)
    for findings, (file, text) in enumerate((("identity", "member 9"), ("log/CURRENT", "?")), 1):
        sound = (members.data(2) / file).read_text()
        (members.data(2) / file).write_text(text)
        members.wait(lambda: members.log(2).count("event=repaired") == findings, f"{file} heals")
        members.await_ready(2)
        assert file != "identity" or (members.data(2) / file).read_text() == sound
    members.spoil_current(2)
    assert members.exit_code(2) == DAMAGED
    assert "finding 3 within a day" in members.event(2, "storage_failed")
    members.launch(2, "--repair")
    members.event(2, "repaired")
    members.roll()
    members.flip(2, 500)
    assert ".ldb" in members.event(2, "rebuilt")
    assert members.read(2)[0] == digest_of(1000)


def test_a_service_goes_on_after_the_repair(members):
    members.program = members.programs.parent / "test/test_warden"
    members.found().run("submit", "put k " + entry(1).decode().replace(" ", "_").strip())
    members.await_check()
    members.roll()
    members.flip(2, text=b"entry_1_")
    members.event(2, "repaired")
    members.await_ready(2)
    assert members.query_at(2, "k", "--stale").startswith("entry_1_")


def rescue(members, member):
    return members.offline("rescue", "read", members.data(member), "--damaged",
                           "--output", f"{member}.rescued")


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_three_damaged_copies_merge_into_the_whole_log(members, end):
    members.found().fill(3000)
    getattr(members, end)(*MEMBERS)
    for member in MEMBERS:
        members.flip(member, 750 * member)
        refused = members.offline("rescue", "read", members.data(member), "--output", "refused",
                                  code=DAMAGED)
        assert "--damaged" in refused and not (members.folder / "refused").exists()
        said = rescue(members, member)
        first, last = map(int, re.search(r"unknown: positions (\d+) to (\d+)", said).groups())
        assert first <= 750 * member + 1 <= last < first + 700, said

    def merge(*files):
        (members.folder / "merged").unlink(missing_ok=True)
        said = members.offline("rescue", "merge", *files, "--output", "merged", "--json")
        return json.loads(said)

    alone = merge("1.rescued")
    assert alone["may_miss"] and alone["certain_upto"] < 751 and alone["entries"] > 2300
    merged = merge("1.rescued", "2.rescued", "3.rescued")
    assert merged["entries"] == 3000 and merged["certain_upto"] >= 3000
    assert merged["may_miss"] == (end == "kill")


def test_a_rescue_says_that_an_entry_without_any_copy_is_missing(members):
    members.found().fill(1000)
    members.stop(*MEMBERS)
    for member in MEMBERS:
        members.flip(member, 500)
        members.launch(member)
        members.event(member, "rebuilt")
    members.stop(*MEMBERS)
    for member in (1, 2):
        members.offline("rescue", "read", members.data(member), "--output", f"{member}.rescued")
    rescue(members, 3)
    said = members.offline("rescue", "merge", *(f"{m}.rescued" for m in MEMBERS), "--output", "all")
    assert "nothing is left" in said and "damage has destroyed the chosen entry" in said, said


@pytest.mark.long
def test_the_salvage_reader_needs_little_memory_for_10_gigabytes(members):
    limit = 200 * MB
    shutil.rmtree(members.folder / "w")
    members.offline("new-cluster", "--name", "w", "--port", members.port, "--data",
                    members.folder / "single", "127.0.0.1")
    (members.folder / "single").mkdir()
    data = members.folder / "single/w"
    members.offline("init", "--config", members.config(1))
    members.launch(1)
    members.await_ready(1)
    writer = members.client("append", "--in-flight", 100, stdin=subprocess.PIPE)
    threading.Thread(target=writer.stdout.read, daemon=True).start()
    for _ in range(100_000):
        writer.stdin.write(b"x" * 100_000 + b"\n")
    writer.stdin.close()
    assert writer.wait() == DONE
    members.stop(1)
    tables = sorted((data / "log").glob("*.ldb"))
    for table in tables[::100]:
        with table.open("r+b") as file:
            file.seek(table.stat().st_size // 2)
            file.write(b"damage")
    began = time.monotonic()
    done = subprocess.run(
        ["/usr/bin/env", "python3", "-c",
         "import resource as r, subprocess, sys; code = subprocess.call(sys.argv[1:]);"
         "print(r.getrusage(r.RUSAGE_CHILDREN).ru_maxrss); sys.exit(code)",
         *members.line("rescue", "read", data, "--damaged", "--output", members.folder / "saved")],
        capture_output=True, text=True, check=False,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, (limit, limit)))
    seconds = time.monotonic() - began
    shutil.rmtree(data)
    (members.folder / "saved").unlink(missing_ok=True)
    assert done.returncode == DONE, done
    assert 99_000 < int(re.search(r"(\d+) positions learned", done.stdout)[1]) < 100_000
    print(f"\n{len(tables)} tables: {seconds:.0f} s, {done.stdout.split()[-1]} KiB of memory")


def test_a_backup_that_meets_damage_goes_on_at_another_member(members):
    members.edit('scrub_interval = "1s"', 'scrub_interval = "1d"')
    members.found().fill(6000)
    members.flip(1, 2000)
    members.flip(2, 2500)
    assert members.run("backup", "--output", members.folder / "b").startswith("6000 entries")
    assert "checksum mismatch" in members.event(1, "damage_found")
