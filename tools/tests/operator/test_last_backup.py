"""`holdfast status` and the status page show the log's size and the last backup."""

import json
import re
import time

from applied import Applied
from cluster_testing import PATIENCE, await_members, status, wait_until


def must(cluster, *words, **options):
    done = cluster.call(*words, "--deadline", f"{PATIENCE}s", timeout=2 * PATIENCE, **options)
    assert done.returncode == 0, done.stderr
    return done.stdout


def back_up(cluster, name):
    must(cluster, "append", name)
    return json.loads(must(cluster, "backup", "--json", "--output", cluster.folder / name))["end"]


def report(cluster):
    return json.loads(cluster.call("status", "--json").stdout)


def test_the_size_follows_the_log(cluster):
    def is_like_du():
        files = (cluster.data(1) / "log").iterdir()
        taken = sum(file.stat().st_blocks * 512 for file in files if file.exists())
        return status(cluster)[1]["log_disk_bytes"] == taken and taken

    before = wait_until(is_like_du, "the size is that of the files", cluster)
    entry = cluster.folder / "entry"
    entry.write_bytes(bytes(range(256)) * 4000)
    must(cluster, "append", "--file", entry)
    wait_until(lambda: is_like_du() >= max(before, 1_000_000), "the size grows", cluster)
    found = report(cluster)
    assert found["log_disk_bytes"] == max(row["log_disk_bytes"] for row in found["members"])
    assert found["last_backup"] is None
    assert re.search(r"\nThe log takes \S+ .iB on disk. No backup is known.\n",
                     must(cluster, "status"))


def test_the_last_backup_outlives_restarts_and_a_member(cluster):
    first = back_up(cluster, "first")
    cluster.kill(1)
    began = time.monotonic()
    second = back_up(cluster, "second")
    ended = time.monotonic()
    must(cluster, "append", "later")
    assert cluster.call("backup", "--output", cluster.folder / "nowhere/third").returncode == 2
    cluster.kill_all()
    cluster.start(1)
    cluster.start(2)
    wait_until(lambda: len(status(cluster)) == 2, "two members answer", cluster)
    least = time.monotonic() - ended
    found = report(cluster)
    assert [row["last_backup"]["end"] for row in found["members"][:2]] == [first, second]
    assert found["last_backup"]["end"] == second
    assert least - 0.1 < found["last_backup"]["age_ms"] / 1000 < time.monotonic() - began + 0.1
    assert re.search(rf"Last backup: \d+ s ago, up to position {second}\.",
                     cluster.call("status").stdout)


def test_notes_that_cannot_be_trusted(cluster):
    end = back_up(cluster, "backup")
    cluster.stop_all()
    notes = [cluster.data(member) / "last-backup" for member in (1, 2, 3)]
    # The clock has been set back, the note is of another cluster, and the note cannot be written.
    notes[0].write_text(f"{cluster.id()} {end} {int(time.time() + 86400) * 1000}\n")
    notes[1].write_text(f"{cluster.id() + 1} {end + 9} {int(time.time()) * 1000}\n")
    notes[2].unlink()
    notes[2].mkdir()
    cluster.start_all()
    await_members(cluster)
    assert [row["last_backup"] for row in report(cluster)["members"]] == [
        {"end": end, "age_ms": None}, None, None]
    assert "Last backup: at an unknown time" in must(cluster, "status")
    end = back_up(cluster, "next")
    assert [row["last_backup"]["end"] for row in report(cluster)["members"]] == [end] * 3


def test_the_role_read_is_enough(shell):
    operator = Applied(shell)
    operator.running("--tls --client copier:read")
    operator.append()
    operator.must(f"holdfast backup --config t/client-copier --output b --deadline {PATIENCE}s")
    operator.must("holdfast status | grep 'Last backup: '")


def test_the_page_shows_both(cluster):
    import browser  # Only here, so that pytest can list the tests without Selenium.

    with browser.start(width=390) as driver:
        def reads(pattern):
            wait_until(lambda: re.fullmatch(pattern, driver.find_element("id", "backup").text),
                       f"the page says '{pattern}'", cluster)

        driver.get(f"http://127.0.0.1:{cluster.ports_of(1)[2]}/")
        reads(r"The log takes \d+ \w+ on disk. No backup is known.")
        reads(rf".* Last backup: \d+ s ago, up to position {back_up(cluster, 'backup')}\.")
