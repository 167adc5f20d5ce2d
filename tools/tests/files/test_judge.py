"""`holdfast-sim judge` says which input it lacks, and leaves out the judges that need it."""

import json

import pytest

from cluster_testing import ALL, the_coordinator, votes, wait_until


@pytest.fixture
def traces(new_cluster):
    """The traces of three members that have chosen one entry."""
    cluster = new_cluster()
    files = [cluster.folder / f"{member}.trace" for member in ALL]
    for member, file in zip(ALL, files):
        cluster.start(member, "--trace", file)
    wait_until(lambda: votes(cluster), "all members vote", cluster)
    the_coordinator(cluster)
    assert cluster.call("append", "a", "--deadline", "50s").returncode == 0
    cluster.stop_all()
    return files


def test_a_healthy_run_is_clean_with_any_part_of_the_input(simulator, traces):
    def verdict(*arguments, exit_code=0):
        return json.loads(simulator("judge", "--json", *arguments, exit_code=exit_code).stdout)

    said = simulator("judge", *traces).stdout
    assert "missing: what clients saw; give their notes with --notes FILE" in said
    assert "validity" in said.partition("off for lack of input")[2]

    alone = verdict(traces[0])
    assert [text[:19] for text in alone["missing"][:2]] == [
        "a trace of member 2", "a trace of member 3"]
    assert "learned_is_chosen" in alone["judges_off"] and "agreement" in alone["properties"]

    notes = simulator.folder / "notes"
    notes.write_text("\n")
    blank = verdict(*traces, "--notes", notes)
    assert len(blank["missing"]) == 1 and "learned_is_chosen" in blank["properties"]

    # By these notes, a client has asked for another entry than the one in the log.
    notes.write_bytes(b"\xef\xbb\xbf\r\n1 100 append_called 1 1 0 0\r\n \r\n")
    wrong = verdict(*traces, "--notes", notes, exit_code=12)
    assert wrong["missing"] == wrong["judges_off"] == []
    assert "which no client has asked for" in wrong["violations"][0]

    notes.write_text("\n\nnonsense\n")
    assert "notes:3: must be" in simulator("judge", *traces, "--notes", notes, exit_code=2).stderr
    assert "holdfastd --trace" in simulator("judge", notes, exit_code=2).stderr
