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


def test_a_part_of_the_input_is_clean_only_if_the_rest_is_named(simulator, traces):
    def verdict(*arguments, exit_code=0):
        return json.loads(simulator("judge", "--json", *arguments, exit_code=exit_code).stdout)

    said = simulator("judge", *traces, exit_code=14).stdout
    assert "missing: what clients saw; give their notes with --notes FILE" in said
    assert "validity" in said.partition("off for lack of input")[2]

    alone = verdict(traces[0], exit_code=14)
    assert [text[:19] for text in alone["missing"][:2]] == [
        "a trace of member 2", "a trace of member 3"]
    assert "learned_is_chosen" in alone["judges_off"] and "agreement" in alone["properties"]
    assert alone["verdict"] == "incomplete"
    assert len(verdict("--without", "2,clients", traces[0], exit_code=14)["missing"]) == 1
    named = verdict("--without", "2,3,clients", traces[0])
    assert named["verdict"] == "clean" and named["left_out"] == ["2", "3", "clients"]
    assert named["judges_off"] == alone["judges_off"]
    assert "no missing input" in simulator("judge", "--without", 1, *traces, exit_code=2).stderr

    notes = simulator.folder / "notes"
    notes.write_text("\n")
    blank = verdict(*traces, "--notes", notes, exit_code=14)
    assert len(blank["missing"]) == 1 and "learned_is_chosen" in blank["properties"]

    # By these notes, a client has asked for another entry than the one in the log.
    notes.write_bytes(b"\xef\xbb\xbf\r\n1 100 append_called 1 1 0 0\r\n \r\n")
    wrong = verdict(*traces, "--notes", notes, exit_code=12)
    assert wrong["missing"] == wrong["judges_off"] == []
    assert "which no client has asked for" in wrong["violations"][0]

    notes.write_text("\n\nnonsense\n")
    assert "notes:3: must be" in simulator("judge", *traces, "--notes", notes, exit_code=2).stderr
    assert "holdfastd --trace" in simulator("judge", notes, exit_code=2).stderr
