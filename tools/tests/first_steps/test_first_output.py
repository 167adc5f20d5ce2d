"""The help, the list and the summary, which a newcomer reads first."""

import re
import subprocess

import pytest


@pytest.mark.parametrize("program, first", [("holdfast", "new-cluster"), ("holdfast-sim", "run")])
def test_the_help_has_every_command_in_a_group(programs, program, first):
    shown = subprocess.check_output([programs / program, "--help"], text=True)
    manual = subprocess.check_output([programs / program, "--print-manual"], text=True)
    listed = re.findall(r"^  ([a-z][a-z-]*)  ", shown, re.M)
    assert sorted(listed) == sorted(set(re.findall(r"^\.SS (\S+)", manual.replace("\\", ""), re.M)))
    assert listed[0] == first
    assert "Other commands" not in shown


def test_holdfast_alone_shows_the_help_and_fails(programs):
    alone = subprocess.run([programs / "holdfast"], text=True, capture_output=True, check=False)
    assert (alone.returncode, alone.stdout) == (2, "")
    assert alone.stderr == subprocess.check_output([programs / "holdfast", "--help"], text=True)


def test_the_brief_list_has_only_the_scenarios(simulator):
    brief = simulator("list", "--brief").stdout
    assert simulator("list").stdout.startswith(f"{brief}\nproperties\n")


def test_the_summary_begins_with_the_result_and_ends_with_the_fingerprint(simulator):
    said = simulator("run", "duel", "--seed", 1, "--seeds", 3).stdout
    assert re.search(r"^3 clusters passed: [\d.]+ simulated \w+ in [\d.]+ seconds\n"
                     r"next, .* run canary\nsummary\n", said, re.M)
    assert "(3 passed, 0 failed, 0 undecided)" in said
    assert re.fullmatch(r"fingerprint [0-9a-f]{16}", said.splitlines()[-1])


def test_a_missed_gate_is_not_announced_as_a_success(simulator):
    said = simulator("run", "duel", "--seed", 1, "--seeds", 3, "--gate-points", exit_code=15).stdout
    assert "clusters passed" not in said


def test_the_machine_of_the_clients_is_not_called_a_member(simulator):
    said = simulator("replay", 1, "--scenario", "clients", "--until", 20).stdout
    *members, clients = re.findall(r"^  (member|node) \d+: ", said, re.M)
    assert set(members) == {"member"} and clients == "node"
