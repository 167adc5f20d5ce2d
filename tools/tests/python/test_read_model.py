"""The program of docs/program/read-model.md follows the example kv, whatever is killed."""

import contextlib
import itertools
import pathlib
import sqlite3
import subprocess
import sys
import threading

import pytest

import holdfast
from cluster_testing import PATIENCE, wait_until
from machines_testing import BRIEF, Machines, Restore
from page_testing import ROOT, blocks_of
from service_cluster import WAIT

pytestmark = [pytest.mark.real, pytest.mark.night("python")]
LISTENER = 4
# The program's own statements would hide an event that comes twice, so a trigger records each.
AUDIT = """
    CREATE TABLE audit (version INTEGER);
    CREATE TRIGGER audit AFTER INSERT ON items BEGIN INSERT INTO audit VALUES (new.version); END;
"""


class Consumer:
    """Runs the page's program, which knows the listener before the members."""

    def __init__(self, machines):
        self.machines, self.folder, self.process = machines, machines.folder, None
        page = (ROOT / "docs/program/read-model.md").read_text()
        self.code = next(code for _, language, code in blocks_of(page) if language == "python")
        self.config = self.folder / "consumer.toml"
        self.config.write_text(machines.head + machines.listed([LISTENER, *machines.members]))
        machines.stack.callback(self.kill)

    def start(self):
        with (self.folder / "consumer.out").open("a") as output:
            self.process = subprocess.Popen(
                [sys.executable, "-B", "-u", "-c", self.code], cwd=self.folder, stdout=output,
                stderr=output, env={"HOLDFAST_CONFIG": str(self.config),
                                    "PYTHONPATH": str(pathlib.Path(holdfast.__file__).parents[1])})

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def output(self):
        return (self.folder / "consumer.out").read_text()

    def database(self):
        return contextlib.closing(sqlite3.connect(self.folder / "items.db", timeout=PATIENCE))

    def rows(self, statement):
        with self.database() as database:
            return database.execute(statement).fetchall()

    def await_position(self, position):
        def has_passed():
            assert self.process.poll() is None, self.output()
            with contextlib.suppress(sqlite3.OperationalError):
                return self.rows(f"SELECT next FROM progress WHERE next > {position}")

        wait_until(has_passed, f"the consumer passes position {position}", self.machines)

    def require_equal(self, client):
        self.await_position(client.submit(b"put last word", timeout=PATIENCE).position)
        keys = client.query(b"list ", timeout=PATIENCE).data.split()[::2]
        service = [(key.decode(), client.query(key, timeout=PATIENCE).data) for key in keys]
        assert service == [(key, b"%d %s" % (version, value)) for key, version, value
                           in self.rows("SELECT key, version, value FROM items ORDER BY key")]


@contextlib.contextmanager
def writing(machines, client):
    """Puts and deletes in the background.  Gives the positions of the puts so far."""
    puts, stop = [], threading.Event()

    def write():
        for number in itertools.count():
            if stop.wait(0.01):
                return
            put, _ = client.submit_many([b"put k%d \xff %d" % (number % 23, number),
                                         b"delete k%d" % (number % 29)], batch_timeout=PATIENCE)
            puts.append(put.position)

    writer = machines.in_background(write)
    try:
        yield puts
    finally:
        stop.set()
    writer.result(PATIENCE)


def truncate_past(machines, position):
    machines.run("service", "snapshot", *WAIT)
    wait_until(lambda: all(machines.own_status(member)["begin"] > position
                           for member in machines.members), "the log is truncated", machines)


def follow_under_faults(machines, client, consumer):
    def go_on():
        wanted = len(puts) + 5
        wait_until(lambda: len(puts) >= wanted, "writes go on", machines)
        return puts[-1]

    with writing(machines, client) as puts:
        consumer.await_position(go_on())
        for machine in (LISTENER, *machines.members):
            machines.kill(machine)
            consumer.await_position(go_on())
            machines.up(machine)
            consumer.kill()
            truncate_past(machines, go_on())
            consumer.start()
            consumer.await_position(go_on())
    consumer.require_equal(client)
    assert [version for (version,) in consumer.rows("SELECT version FROM audit")][:-1] == puts
    assert consumer.output() == ""


def test_it_ends_equal_to_the_service(programs, tmp_path):
    with contextlib.ExitStack() as stack:
        machines = Machines(programs, tmp_path, stack, holdfast.Client)
        machines.found_kv()
        machines.up(LISTENER)
        client, consumer = machines.client(silence=BRIEF), Consumer(machines)
        early = client.submit(b"put early bird", timeout=PATIENCE).position
        truncate_past(machines, early)
        consumer.start()
        consumer.await_position(early)
        with consumer.database() as database:
            database.executescript(AUDIT)
        follow_under_faults(machines, client, consumer)

        machines.kill(LISTENER)
        restore = Restore(machines)
        client.submit(b"delete early", timeout=PATIENCE)
        consumer.await_position(client.submit(b"put lost work", timeout=PATIENCE).position)
        restore.start_on_trial()
        restore.commit(f"earlier_ids = [{restore.old}]")
        consumer.require_equal(client)
        assert "lost in a restore" in consumer.output()
        assert consumer.rows("SELECT key FROM items WHERE key IN ('early', 'lost')") == [("early",)]
