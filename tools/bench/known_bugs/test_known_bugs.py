"""Checks the table and the test files of the benchmark, without installing a server."""

import json
import re
import subprocess
import sys

import pytest

import installs
import known_bugs

pytestmark = pytest.mark.night("tools")

SERVERS, ROWS = known_bugs.read_table()


def test_the_page_has_every_row_and_every_server_is_used():
    page = (known_bugs.ROOT / "docs/test/known-bugs.md").read_text()
    assert sorted(map(int, re.findall(r"^\| (\d+) \|", page, re.M))) == [row.number for row in ROWS]
    assert {name for row in ROWS for name in (row.server, row.control) if name} == set(SERVERS)


def test_the_simulator_accepts_each_file_and_knows_its_property(programs, tmp_path):
    if not (programs / "holdfast-sim-exec").exists():
        pytest.skip("this machine cannot pass system calls to the simulator")
    # Any executable will do in the place of a server, because nothing is run.
    for program in ("bin/etcd bin/redis-server bin/nats-server bin/java bin/weed bin/initdb"
                    " bin/psql usr/bin/mariadb usr/bin/mariadb-install-db").split():
        (tmp_path / "stand-ins" / program).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "stand-ins" / program).symlink_to("/bin/true")
    for row in ROWS:
        known_bugs.prepare(row, tmp_path / "stand-ins", tmp_path / "run")
        listed = known_bugs.simulate(programs / "holdfast-sim", tmp_path / "run" / row.file, "list")
        assert listed.returncode == 0, listed.stdout
        for name in row.violation.split(":")[0].split("|"):
            assert f"\n  {name} " in listed.stdout, row


def test_a_failure_counts_only_with_the_property_and_the_timeline_of_the_row():
    row = next(row for row in ROWS if row.number == 15)
    failure = {"violations": [{"property": "check_command", "text": "replicas: ..."}], "file": ""}
    one = "  1.0s    1  crashed    #7\n"
    assert known_bugs.matches(row, failure, lambda _: one + one)
    assert not known_bugs.matches(row, failure, lambda _: one + one.replace(" 1  ", " 2  "))
    assert not known_bugs.matches(row, failure, lambda _: "")
    failure["violations"][0]["property"] = "nodes_serve"
    assert not known_bugs.matches(row, failure, lambda _: one)


def test_a_missing_installer_is_named(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(installs.CannotInstall, match="etcd=3.4.16, because micromamba is not"):
        installs.install(SERVERS["etcd-3.4.16"], tmp_path / "etcd")


@pytest.mark.parametrize("check, first, right, wrong", [
    ("revisions", 5, 5, 4),
    ("leases", [7, 2], [8, 0], [7, 0]),
    ("replicas", {"1": "a"}, {"1": "a", "2": "b"}, {"1": "b"})])
def test_a_check_objects_only_to_the_wrong_answer(check, first, right, wrong):
    for second, status in (right, 0), (wrong, 1):
        calls = [{"number": at, "outcome": "ok", "output": json.dumps(answer),
                  "called_ns": 10 * at, "returned_ns": 10 * at + 5}
                 for at, answer in enumerate([first, second])]
        run = subprocess.run([sys.executable, known_bugs.HERE / "servers/checks.py", check],
                             input="\n".join(map(json.dumps, calls)), capture_output=True,
                             text=True)
        assert (run.returncode, run.stderr) == (status, "")
