"""Which slices run, and that CTest and the jobs agree."""

import json
import os
import re
import subprocess
import sys

import pytest

import night
from jobs import CERTIFICATES, JOBS, Job


def step(name, then="true"):
    return f"sh -c 'echo {name} >> build/ran; {then}'"


TABLE = (Job("wire", "", (step("a"), step("b", "test ! -e build/broken")), (step("build"),),
             triggers=("wire/*",)),
         Job("seeds", "", lambda: [step("c", f"echo new >> {CERTIFICATES}/a.json")]),
         Job("large", "", (step("d"),), only_by_name=True),
         Job("edits", "", (step("e", "echo new > wire/a.cc"),), only_by_name=True))


class Clone:
    def __init__(self, root):
        self.root = root
        for path in ("wire/a.cc", "core/b.cc", "build/ran", f"{CERTIFICATES}/a.json"):
            self.write(path, "")
        self.write(".gitignore", "build\n")
        commit = "-c user.name=test -c user.email=test@localhost commit -qm first"
        for command in ("init -q", "add -A", commit):
            subprocess.run(["git", *command.split()], cwd=root, check=True)
        self.write("tools/previous_release.txt", "1.0.0 HEAD\n")

    def write(self, path, text="new\n"):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def night(self, *words):
        """The exit code, and the commands that have run."""
        self.write("build/ran", "")
        code = night.main(words, self.root, TABLE)
        return code, " ".join((self.root / "build/ran").read_text().split())


@pytest.fixture
def clone(tmp_path):
    return Clone(tmp_path)


def test_a_second_call_goes_on_with_the_rest(clone):
    clone.write("build/broken")
    assert clone.night() == (1, "build a b c")
    (clone.root / "build/broken").unlink()
    assert clone.night() == (0, "build b")
    assert clone.night() == (0, "build")
    assert clone.night("large") == (0, "d")


@pytest.mark.parametrize("path", ["core/b.cc", "core/new.cc"])
def test_after_an_edit_every_slice_runs_again(clone, path):
    clone.night()
    clone.write(path)
    assert clone.night() == (0, "build a b c")


def test_an_edit_during_a_slice_fails_it(clone):
    assert clone.night("edits") == (1, "e")
    clone.write("wire/a.cc", "")
    assert clone.night("edits") == (1, "e")


def test_changed_takes_the_jobs_whose_files_differ_from_the_release(clone):
    clone.write("core/b.cc")
    assert clone.night("--changed") == (0, "")
    clone.write("wire/a.cc")
    assert clone.night("--changed") == (0, "build a b")


def test_every_trigger_names_a_file():
    assert [pattern for job in JOBS for pattern in job.triggers
            if not night.git(night.ROOT, "ls-files", pattern).stdout] == []


def test_every_job_has_slices(programs, monkeypatch, tmp_path):
    # A fresh clone has no build/release, so a job must not find a program there by luck.
    for entry in night.ROOT.iterdir():
        if entry.name != "build":
            (tmp_path / entry.name).symlink_to(entry)
    monkeypatch.setattr("jobs.ROOT", tmp_path)
    monkeypatch.setattr("jobs.SIM", os.fspath(programs / "holdfast-sim"))
    for job in JOBS:
        assert list(job.slices() if callable(job.slices) else job.slices), job.name


def test_every_test_has_a_job_and_its_slots(programs, tmp_path):
    # In the build folder itself, CTest would replace the log of the tests that are running.
    (tmp_path / "CTestTestfile.cmake").write_text(f'subdirs("{programs.parent}")\n')
    listed = subprocess.check_output(["ctest", "--test-dir", tmp_path, "--show-only=json-v1"])
    commands = " ".join(command for job in JOBS if not callable(job.slices)
                        for command in job.slices)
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
