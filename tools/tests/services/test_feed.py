"""`holdfast changes` follows the example `queue` (docs/program/feed.md)."""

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
def queue(programs, tmp_path):
    cluster = Wardens(programs, tmp_path)
    cluster.program = programs.parent / "test/test_queue"
    try:
        yield cluster.found()
    finally:
        cluster.kill(*cluster.processes)
        end_members(tmp_path)


def line_of(queue, *flags):
    return queue.line("changes", *flags, "--config", "w/client", f"--deadline={PATIENCE}s")


@contextlib.contextmanager
def following(queue, *flags):
    with subprocess.Popen(line_of(queue, *flags), stdout=subprocess.PIPE, text=True,
                          cwd=queue.folder) as process:
        try:
            yield process.stdout.readline
        finally:
            process.kill()


def dump(queue):
    """The events of the state, and the position from which to go on."""
    done = subprocess.run(line_of(queue, "--dump", "--json"), capture_output=True, text=True,
                          cwd=queue.folder, check=True)
    events = [json.loads(line)["text"] for line in done.stdout.splitlines()]
    return events, int(done.stderr.split("--from")[1])


def add(queue, text):
    (queue.folder / "command").write_text(f"add {text}")
    return int(queue.run("submit", "--file", "command"))


def truncate_past(queue, position):
    queue.run("service", "snapshot")
    queue.wait(lambda: all(queue.status(member)["begin"] > position for member in MEMBERS),
               "the log is truncated")


def test_events_outlast_snapshots_and_restarts(queue):
    first = add(queue, "paint")
    assert dump(queue) == ([f"waiting {first} paint"], first + 1)
    truncate_past(queue, first)
    with following(queue) as next_line:
        assert next_line() == f"{first}\twaiting {first} paint\n"
        for member in MEMBERS:
            queue.kill(member)
            job = add(queue, member)
            assert next_line() == f"{job}\twaiting {job} {member}\n"
            queue.launch(member)
            queue.await_ready(member)
    with following(queue, "--from", first) as next_line:
        assert next_line() == f"{first}\twaiting {first} paint\n"
    assert "excludes" in queue.run("changes", "--dump", "--from", 1, code=USAGE)


def test_a_hold_keeps_events_beyond_the_usual_limit(queue):
    first = add(queue, "paint")
    truncate_past(queue, first)
    queue.run("retention", "hold", "reader", "--from", first)
    large = "x" * 1_000_000
    jobs = [add(queue, large) for _ in range(17)]
    with following(queue, "--from", first) as next_line:
        assert next_line() == f"{first}\twaiting {first} paint\n"

    queue.run("retention", "release", "reader")
    last = add(queue, "last")
    queue.wait(lambda: all(queue.status(member)["service"]["next"] > last for member in MEMBERS),
               "all members have applied the last command")
    assert "start again with a dump" in queue.run("changes", "--from", first, code=REFUSED)
    events, _ = dump(queue)
    assert events[1:] == [f"waiting {job} {large}" for job in jobs] + [f"waiting {last} last"]


def test_a_consumer_learns_of_a_restore_even_after_another(queue):
    kept = add(queue, "kept")
    queue.run("backup", "--output", "first.backup")
    lost = add(queue, "lost")
    queue.restore("--input", "first.backup")
    later = add(queue, "later")
    assert "lost in a restore" in queue.run("changes", "--from", lost + 1, code=REFUSED)

    truncate_past(queue, later)
    queue.run("backup", "--output", "second.backup")
    queue.restore("--input", "second.backup")
    assert "lost in a restore" in queue.run("changes", "--from", lost + 1, code=REFUSED)
    with following(queue, "--from", kept + 1) as next_line:
        assert next_line() == f"{later}\twaiting {later} later\n"
