"""`holdfast changes` follows the example `kv` (docs/program/feed.md)."""

import contextlib
import json
import subprocess

import pytest

from cluster_testing import PATIENCE
from page_testing import end_members
from warden_testing import MEMBERS, Wardens

USAGE, REFUSED = 2, 6  # real/config/exit_code.h

pytestmark = pytest.mark.real


@pytest.fixture
def store(programs, tmp_path):
    cluster = Wardens(programs, tmp_path)
    cluster.program = programs.parent / "test/kv"
    try:
        yield cluster.found()
    finally:
        cluster.kill(*cluster.processes)
        end_members(tmp_path)


def line_of(store, *flags):
    return store.line("changes", *flags, "--config", "w/client", f"--deadline={PATIENCE}s")


@contextlib.contextmanager
def following(store, *flags):
    with subprocess.Popen(line_of(store, *flags), stdout=subprocess.PIPE, text=True,
                          cwd=store.folder) as process:
        try:
            yield process.stdout.readline
        finally:
            process.kill()


def dump(store):
    """The events of the state, and the position from which to go on."""
    done = subprocess.run(line_of(store, "--dump", "--json"), capture_output=True, text=True,
                          cwd=store.folder, check=True)
    events = [json.loads(line)["text"] for line in done.stdout.splitlines()]
    return events, int(done.stderr.split("--from")[1])


def put(store, key, value="v"):
    """The position of the command, and its event."""
    (store.folder / "command").write_text(f"put {key} {value}")
    position = int(store.run("submit", "--file", "command").split()[1])
    return position, f"put {key} {position} {value}"


def truncate_past(store, position):
    store.run("service", "snapshot")
    store.wait(lambda: all(store.status(member)["begin"] > position for member in MEMBERS),
               "the log is truncated")


def test_events_outlast_snapshots_and_restarts(store):
    first, event = put(store, "first")
    assert dump(store) == ([event], first + 1)
    truncate_past(store, first)
    with following(store) as next_line:
        assert next_line() == f"{first}\t{event}\n"
        for member in MEMBERS:
            store.kill(member)
            position, later = put(store, member)
            assert next_line() == f"{position}\t{later}\n"
            store.launch(member)
            store.await_ready(member)
    with following(store, "--from", first) as next_line:
        assert next_line() == f"{first}\t{event}\n"
    assert "excludes" in store.run("changes", "--dump", "--from", 1, code=USAGE)


def test_a_hold_keeps_events_beyond_the_usual_limit(store):
    first, event = put(store, "first")
    truncate_past(store, first)
    store.run("retention", "hold", "reader", "--from", first)
    large = [put(store, f"large{number:02}", "x" * 1_000_000)[1] for number in range(17)]
    with following(store, "--from", first) as next_line:
        assert next_line() == f"{first}\t{event}\n"

    store.run("retention", "release", "reader")
    last, last_event = put(store, "last")
    store.wait(lambda: all(store.status(member)["service"]["next"] > last for member in MEMBERS),
               "all members have applied the last command")
    assert "start again with a dump" in store.run("changes", "--from", first, code=REFUSED)
    assert dump(store) == ([event, *large, last_event], last + 1)


def test_a_consumer_learns_of_a_restore_even_after_another(store):
    kept, _ = put(store, "kept")
    store.run("backup", "--output", "first.backup")
    lost, _ = put(store, "lost")
    store.restore("--input", "first.backup")
    later, event = put(store, "later")
    assert "lost in a restore" in store.run("changes", "--from", lost + 1, code=REFUSED)

    truncate_past(store, later)
    store.run("backup", "--output", "second.backup")
    store.restore("--input", "second.backup")
    assert "lost in a restore" in store.run("changes", "--from", lost + 1, code=REFUSED)
    with following(store, "--from", kept + 1) as next_line:
        assert next_line() == f"{later}\t{event}\n"
