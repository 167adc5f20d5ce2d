"""Which jobs are due, what is recorded, and that CTest and the jobs agree."""

import dataclasses
import json
import re
import subprocess
import sys

import pytest

import night
from jobs import JOBS, Job
from runs import RECORD, BadRecord, Runs

WIRE = Job("wire", "the wire", ("true",), ("wire/*", "*.proto"))
LINT = Job("lint", "the lint", ("true",), ("lint.cfg",), sources_max=2)


class Clone:
    def __init__(self, root):
        self.root = root
        (root / RECORD).parent.mkdir(parents=True)
        self.write("CMakeLists.txt", "project(holdfast VERSION 0.3.0)\n")
        for path in ("wire/a.cc", "wire/b.cc", "core/c.cc", "lint.cfg"):
            self.write(path, "old\n")
        commit = "-c user.name=test -c user.email=test@localhost commit -qm first"
        for command in ("init -q", "add -A", commit):
            subprocess.run(["git", *command.split()], cwd=root, check=True)

    def write(self, path, text="new\n"):
        (self.root / path).parent.mkdir(exist_ok=True)
        (self.root / path).write_text(text)

    def night(self, *words, jobs=(WIRE, LINT)):
        return night.main(words, self.root, jobs)

    def due(self):
        return [job.name for job in (WIRE, LINT) if Runs(self.root).why_due(job)]

    def recorded(self):
        return [line.split()[0] for line in (self.root / RECORD).read_text().splitlines()[1:]]


@pytest.fixture
def clone(tmp_path):
    """A clone in which all jobs have passed."""
    made = Clone(tmp_path)
    assert made.due() == ["wire", "lint"]
    assert made.night() == 0
    assert made.due() == []
    return made


def test_only_trigger_files_make_a_job_due(clone, capsys):
    clone.write("core/c.cc")
    clone.write("wire/a.cc", "old\r\n")
    assert clone.night("--list-due") == 0
    clone.write("wire/a.cc")
    assert clone.night("--list-due") == 1
    assert "wire is due, because wire/a.cc changed" in capsys.readouterr().out
    clone.write("wire/a.cc", "old\n")
    (clone.root / "wire/b.cc").rename(clone.root / "core/b.txt")
    assert clone.due() == ["wire"]
    (clone.root / "core/b.txt").rename(clone.root / "wire/b.cc")
    clone.write("core/new.proto")
    assert clone.due() == ["wire"]


def test_a_release_makes_all_jobs_due(clone):
    clone.write("CMakeLists.txt", "project(holdfast VERSION 0.3.0)\nadd_subdirectory(wire)\n")
    assert clone.due() == []
    clone.write("CMakeLists.txt", "project(holdfast VERSION 0.3.1)\n")
    assert clone.due() == ["wire", "lint"]


def test_many_changed_sources_make_the_lint_due(clone):
    for path in ("core/c.cc", "core/d.h", "core/e.md"):
        clone.write(path)
    assert clone.due() == []
    clone.write("core/f.cc")
    assert clone.due() == ["lint"]


def test_jobs_that_are_due_run_once_and_are_appended(clone):
    clone.write("wire/a.cc")
    assert clone.night("--due") == 0
    assert clone.night("--due") == 0
    assert clone.recorded() == ["wire", "lint", "wire"]


@pytest.mark.parametrize("commands, code", [(("false", "true"), 1), (("rm wire/b.cc",), 0)],
                         ids=["failed", "edited_meanwhile"])
def test_a_job_stays_due(clone, commands, code):
    job = dataclasses.replace(WIRE, commands=commands)
    assert clone.night(jobs=(job, LINT)) == code
    assert Runs(clone.root).why_due(job)
    assert clone.recorded().count("lint") == 2


def test_the_record_as_people_save_it(clone):
    record = clone.root / RECORD
    record.write_bytes(b"\xef\xbb\xbf" + record.read_bytes().replace(b"\n", b"\r\n").rstrip())
    assert clone.night("wire") == 0
    assert clone.due() == []
    with record.open("a") as file:
        file.write("<<<<<<< HEAD\n")
    with pytest.raises(BadRecord, match="runs.tsv:5: .* remove it"):
        clone.night()


def test_an_unknown_job_is_refused(clone, capsys):
    with pytest.raises(SystemExit, match="2"):
        clone.night("wier")
    assert "there is no job wier; there are wire, lint" in capsys.readouterr().err


def test_every_trigger_names_a_file():
    runs = Runs(night.ROOT)
    assert [pattern for job in JOBS for pattern in job.triggers
            if not runs.triggers(dataclasses.replace(job, triggers=(pattern,)))] == []


def test_every_test_has_a_job_and_its_slots(programs, tmp_path):
    # In the build folder itself, CTest would replace the log of the tests that are running.
    (tmp_path / "CTestTestfile.cmake").write_text(f'subdirs("{programs.parent}")\n')
    listed = subprocess.check_output(["ctest", "--test-dir", tmp_path, "--show-only=json-v1"])
    commands = " ".join(command for job in JOBS for command in job.commands)
    for test in json.loads(listed)["tests"]:
        properties = {one["name"]: one["value"] for one in test["properties"]}
        labels = properties.get("LABELS", [])
        for job in re.findall(r"\bnight_(\w+)", " ".join(labels)):
            assert f"--night {job}" in commands, f"no job runs {test['name']}"
        is_empty = test["name"].startswith("link_")
        assert "waits" in labels or "PROCESSORS" in properties or is_empty, \
            f"call holdfast_schedule_tests() in the list of {test['name']}"


@pytest.mark.parametrize("second, code", [("echo fingerprint 00000000000000aa", 0),
                                          ("echo fingerprint 00000000000000bb", 1),
                                          ("echo fingerprint 00000000000000aa; exit 12", 1),
                                          ("true", 1)], ids=["same", "other", "failed", "silent"])
def test_builds_must_play_the_same_seeds(tmp_path, second, code):
    for build, body in (("a", "echo fingerprint 00000000000000aa"), ("b", second)):
        program = tmp_path / build / "bin/holdfast-run"
        program.parent.mkdir(parents=True)
        program.write_text(f"#!/bin/sh\n{body}\n")
        program.chmod(0o755)
    command = [sys.executable, night.ROOT / "tools/night/same_seeds.py", "5", "a", "b"]
    assert subprocess.run(command, cwd=tmp_path).returncode == code


@pytest.mark.parametrize("statuses, steps, last", [
    ("run run", "", "2 passed, 0 failed"), ("run fail", "test", "1 passed, 1 failed"),
    ("run notrun", "", "1 passed, 1 failed"), ("run", "check test", "1 passed, 2 failed"),
    ("", "", "0 passed, 0 failed"),
], ids=["green", "failed", "skipped", "steps", "no_test"])
def test_ci_is_green_only_if_all_passed(tmp_path, statuses, steps, last):
    cases = "".join(f'<testcase name="t{number}" time="{number}" status="{status}"/>'
                    for number, status in enumerate(statuses.split()))
    (tmp_path / "ctest.xml").write_text(f"<testsuite>{cases}</testsuite>")
    done = subprocess.run([sys.executable, night.ROOT / ".ci/report.py", tmp_path / "ctest.xml",
                           *steps.split()], capture_output=True, text=True)
    assert done.stdout.splitlines()[-1] == last
    assert (done.returncode == 0) == (last == "2 passed, 0 failed")
