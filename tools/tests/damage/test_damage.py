"""A real member finds damage in each of its files, and remembers it."""

import os
import re
import resource
import subprocess

import pytest

from cluster import Cluster
from cluster_testing import DAMAGED, DONE, wait_until
from ports import free_ports

MEMBER = ('[member]\nid = 1\ndata_directory = "data1"\n[store]\non_damage = "stop"\n'
          '[tunables]\nscrub_interval = "1s"\n')
HUGE = 600 << 20
MEMORY = 500 << 20


class Single:
    """The only member of a log."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.data = cluster.data(1)

    def start(self):
        self.cluster.start(1)
        wait_until(self.cluster.coordinator, "the member coordinates", self.cluster)

    def append(self, *entries):
        done = self.cluster.call("append", "--deadline", "60s", stdin="\n".join(entries) + "\n")
        assert done.returncode == DONE, done.stderr

    def newest(self, pattern):
        return max(self.data.glob(pattern))

    def run(self, program, *arguments, **options):
        return subprocess.run([self.cluster.programs / program, *arguments], text=True, timeout=120,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
                              **options)

    def check(self, **options):
        return self.run("holdfast", "check", self.data, **options)

    def daemon(self, *flags, **options):
        """Runs a start that ends by itself."""
        return self.run("holdfastd", "--config", self.cluster.config(1), *flags, **options)


@pytest.fixture
def member(programs, tmp_path):
    """It runs, and has a table and a write-ahead log with entries."""
    cluster = Cluster(programs, tmp_path)
    own, client = free_ports(2)
    shared = ('[cluster]\nid = 7\nname = "single"\n[[members]]\nid = 1\n'
              f'address = "127.0.0.1:{own}"\nclient_address = "127.0.0.1:{client}"\n')
    cluster.client_config.write_text(shared)
    cluster.config(1).write_text(shared + MEMBER)
    assert cluster.call("init", config=cluster.config(1)).returncode == DONE
    single = Single(cluster)
    try:
        single.start()
        single.append(*(f"entry {n}" for n in range(200)))
        assert cluster.stop(1) == DONE
        single.start()
        single.append("first", "PRECIOUS")
        yield single
    finally:
        cluster.kill_all()


def flip(file, text, offset=0):
    """Changes the byte that is `offset` behind the beginning of the last `text`."""
    content = file.read_bytes()
    at = content.rindex(text) + offset
    with file.open("r+b") as opened:
        opened.seek(at)
        opened.write(bytes([content[at] ^ 1]))


TABLE_END = bytes.fromhex("57fb808b247547db")


@pytest.mark.parametrize("pattern, text, offset", [
    ("identity", b"members 1", 8),
    ("log/CURRENT", b"MANIFEST", 0),
    ("log/MANIFEST-*", b"leveldb", 0),
    ("log/*.ldb", b"entry 50", 0),
    ("log/*.ldb", TABLE_END, -50),
    ("log/*.ldb", TABLE_END, 0),
], ids=["identity", "current", "manifest", "table", "index", "footer"])
def test_a_scrub_finds_a_changed_byte_and_a_start_knows_it(member, pattern, text, offset):
    flip(member.newest(pattern), text, offset)
    wait_until(member.cluster.ended, "the member stops", member.cluster)
    assert member.cluster.stop(1) == DAMAGED
    finding = (member.data / "log/damage").read_text().strip()
    assert finding
    for done in (member.daemon(), member.check()):
        assert done.returncode == DAMAGED and "has found damage" in done.stdout, done.stdout
    assert "has found damage" in member.daemon("--check").stdout
    assert (member.data / "log/damage").read_text().strip() == finding


def test_a_member_that_finds_its_log_damaged_saves_the_entries_from_memory(member):
    # The page of the last write is written again with the next one.
    member.append("filler" * 3, "x" * 10000)
    flip(member.newest("log/*.log"), b"filler")
    wait_until(member.cluster.ended, "the member stops", member.cluster)
    assert member.cluster.stop(1) == DAMAGED
    member.start()
    assert "filler" * 3 in member.cluster.call("read").stdout
    assert ".log at byte" in (member.data / "log/findings").read_text()


def test_only_a_start_that_finds_the_files_intact_forgets_the_damage(member):
    table = member.newest("log/*.ldb")
    sound = table.read_bytes()
    flip(table, b"entry 50")
    wait_until(member.cluster.ended, "the member stops", member.cluster)
    assert member.cluster.stop(1) == DAMAGED
    examined = member.run("holdfast", "doctor", "--config", member.cluster.config(1)).stdout
    assert re.search(r"problem +start .*-> Start the member once", examined, re.S), examined
    table.write_bytes(sound)
    member.start()
    assert not (member.data / "log/damage").exists()
    assert "PRECIOUS" in member.cluster.call("read").stdout


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_damage_in_the_last_write_is_no_unfinished_write(member, end):
    getattr(member.cluster, end)(1)
    assert member.check().returncode == DONE
    log = member.newest("log/*.log")
    os.truncate(log, log.read_bytes().rindex(b"PREC"))
    rescue = member.run("holdfast", "rescue", "read", member.data, "--output",
                        member.data.parent / "rescued")
    for done in (member.check(), rescue, member.daemon()):
        assert done.returncode == DAMAGED and "had synced" in done.stdout, done.stdout


@pytest.mark.parametrize("pattern", ["CURRENT", "MANIFEST-*", "*.log", "*.ldb"])
def test_a_huge_file_is_not_read_into_memory(member, pattern):
    def limit_memory():
        resource.setrlimit(resource.RLIMIT_DATA, (MEMORY, MEMORY))

    if b"san_init" in (member.cluster.programs / "holdfast").read_bytes():
        pytest.skip("a sanitizer needs more memory than the limit")
    assert member.cluster.stop(1) == DONE
    # With the file `damage`, a start also runs the code of `holdfast check`.
    (member.data / "log/damage").touch()
    for file in (member.data / "log/damage", member.newest("log/" + pattern)):
        os.truncate(file, 0)
        os.truncate(file, HUGE)
    for done in (member.check(preexec_fn=limit_memory), member.daemon(preexec_fn=limit_memory)):
        assert done.returncode == DAMAGED, done.stdout
