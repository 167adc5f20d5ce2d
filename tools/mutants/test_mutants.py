"""./dev mutants in a small project, with stand-ins for the build and for the simulator."""

import graphlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

pytestmark = pytest.mark.night("tools")

TOOLS = pathlib.Path(__file__).resolve().parents[1]
HEADER = "Breaks: counting\nSeen: nowhere\nCaught-by: agreement\n"
CHANGE = "\nFile: storage/count.cc\nReplace:\n  return 1;\nWith:\n  return 2;\n"

# Every target is a link to the stand-in, which acts by the name of the link.
NINJA = """#!/bin/sh
for target; do :; done
case "$1 $2" in
  "-t targets") exit ;;
  "-t commands") exec echo "g++ -o count.o -c" ;;
  -C*) cd "$2" ;;
esac
mkdir -p "${target%/*}"
ln -sf "$PROJECT/build/stand_in" "$target"
cp ../../storage/count.cc "$PROJECT/build/compiled"
"""
CMAKE = """#!/bin/sh
mkdir -p "build/$2"
cd "build/$2"
echo '[{"command": "g++ -o count.o", "file": "storage/count.cc"}]' > compile_commands.json
"""
STAND_IN = """
import json, os, pathlib, sys
build = pathlib.Path(os.environ["PROJECT"], "build")
name, words = os.path.basename(sys.argv[0]), sys.argv[1:]
compiled, on = (build / "compiled").read_text(), os.environ.get("HOLDFAST_MUTANT", "")
planted = "return 1;" not in compiled or bool(on) or (build / "always_fails").exists()
if log := os.environ.get("HOLDFAST_MUTANT_LOG"):
    numbers = [part.partition(")")[0] for part in compiled.split("take(")[1:]]
    pathlib.Path(log).write_text("".join(f"{number} differs\\n" for number in numbers))
if name == "source_hash":
    sys.exit(print("0123"))
with open(build / "calls", "a") as calls:
    print(*words, file=calls)
if name == "count_test":
    print("1 test ran")
    sys.exit(planted)
if words[0] == "export":
    sys.exit(pathlib.Path("scenarios/regress/a.plan").touch())
if words[0] == "replay":
    print("agreement")
    sys.exit(12 * planted)
first, count = (int(words[words.index(flag) + 1]) for flag in ("--seed", "--seeds"))
failures = [{"seed": seed, "violations": [{"property": broken}], "exit_code": 12, "small": None,
             "replay": "holdfast-sim replay a.plan", "file": "a.plan", "small_file": ""}
            for seed, broken in json.loads((build / "failing.json").read_text()).items()
            if planted and first <= int(seed) < first + count][:1]
totals = {"seeds": int(failures[0]["seed"]) - first + 1 if failures else count, "real_seconds": 1}
pathlib.Path("run.json").write_text(json.dumps({"totals": totals, "failures": failures}))
sys.exit(12 * len(failures))
"""


class Project:
    def __init__(self, root):
        self.root = root
        self.mutant = root / "properties/mutants/miscount.mutant"
        self.table = root / "build/mutants/mutants.md"
        for folder in ("lint", "mutants"):
            shutil.copytree(TOOLS / folder, root / "tools" / folder)
        self.write("storage/count.cc", "int count() {\n  return 1;\n}\n")
        self.write("CMakeLists.txt", "")
        self.write("properties/agreement.h", '.name = "agreement"\n')
        self.write(self.mutant, HEADER + "First-seed: 7\n" + CHANGE)
        for path, text in (("bin/cmake", CMAKE), ("bin/ninja", NINJA),
                           ("stand_in", f"#!{sys.executable}{STAND_IN}")):
            self.write(f"build/{path}", text).chmod(0o755)
        self.fail_at({7: "agreement"})

    def write(self, path, text):
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
        return file

    def fail_at(self, seeds):
        self.write("build/failing.json", json.dumps(seeds))

    def run(self, *arguments, status=0, script="mutants.py"):
        calls = self.write("build/calls", "")
        path = f"{self.root}/build/bin:{os.environ['PATH']}"
        done = subprocess.run([sys.executable, f"tools/mutants/{script}", *arguments],
                              cwd=self.root, capture_output=True, text=True,
                              env=os.environ | {"PROJECT": str(self.root), "PATH": path})
        assert done.returncode == status and "Traceback" not in done.stderr, done
        self.calls = [line.split() for line in calls.read_text().splitlines()]
        return done.stdout + done.stderr

    @property
    def commands(self):
        return [call[0] for call in self.calls]

    @property
    def seeds(self):
        """The first seed and the number of seeds of each run."""
        return [(int(call[3]), int(call[5])) for call in self.calls if call[0] == "run"]


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


def test_the_recorded_seed_spares_the_search(project):
    output = project.run("miscount")
    assert "miscount: agreement at seed 7," in output and "First-seed" not in output
    assert project.seeds == [(7, 1)] and "--shrink" in project.calls[0]
    assert project.commands == ["run", "replay", "export", "replay", "replay"]


@pytest.mark.parametrize("failing", [{9: "agreement"}, {3: "agreement", 7: "voting"}])
def test_a_moved_seed_is_reported_and_written_only_on_request(project, failing):
    project.fail_at(failing)
    before, seed = project.mutant.read_text(), min(failing)
    assert f"First-seed has moved from 7 to {seed}" in project.run("miscount")
    assert project.seeds == [(7, 1), (1, 10**9)] and project.mutant.read_text() == before
    project.run("--write", "miscount")
    assert project.mutant.read_text() == HEADER + f"First-seed: {seed}\n" + CHANGE
    assert not project.table.exists()
    project.run("miscount")
    assert project.seeds == [(seed, 1)]


@pytest.mark.parametrize("text", [HEADER + CHANGE, HEADER + CHANGE[1:],
                                  "\ufeff" + (HEADER + CHANGE).replace("\n", "\r\n")],
                         ids=["clean", "no_blank_line", "crlf_and_bom"])
def test_a_missing_seed_is_added(project, text):
    project.write(project.mutant, text)
    assert "First-seed is missing" in project.run("--write")
    assert project.seeds == [(1, 10**9)]
    assert project.mutant.read_text() == HEADER + "First-seed: 7\n" + CHANGE
    assert "miscount.mutant) | counting | nowhere | agreement | 7 |" in project.table.read_text()


@pytest.mark.parametrize("failing, said", [({}, "not found"), ({2: "voting"}, "caught by voting")])
def test_a_mutant_that_is_missed_keeps_its_seed(project, failing, said):
    project.fail_at(failing)
    assert said in project.run("--write", status=1)
    assert "First-seed: 7\n" in project.mutant.read_text() and not project.table.exists()


def test_find_only_writes_seeds_but_no_table(project):
    project.fail_at({9: "agreement"})
    project.run("--find-only", "--write")
    assert project.commands == ["run", "run"]
    assert all("--no-shrink" in call and "--shrink" not in call for call in project.calls)
    assert "First-seed: 9\n" in project.mutant.read_text() and not project.table.exists()


def test_only_a_full_result_serves_every_resume(project):
    project.run("--find-only")
    project.run("--find-only", "--resume")
    assert project.calls == []
    project.run("--resume")
    assert "export" in project.commands
    for flags in ([], ["--find-only"]):
        project.run("--resume", *flags)
        assert project.calls == []


def test_resume_follows_the_change_and_not_the_seed(project):
    project.fail_at({9: "agreement"})
    project.run()
    for _ in range(2):
        project.run("--resume", "--write")
        assert project.calls == [] and "First-seed: 9\n" in project.mutant.read_text()
    project.write(project.mutant, project.mutant.read_text().replace("return 2", "return 3"))
    project.run("--resume")
    assert project.seeds == [(9, 1)]


def test_switched_mutants_share_one_build_and_record_their_seeds(project):
    other = project.mutant.with_name("overcount.mutant")
    project.write(other, project.mutant.read_text().replace("return 2", "return 3"))
    assert "2 of 2 found" in project.run("--switched", "--find-only")
    assert project.seeds == 3 * [(7, 1)]
    assert all(f"return {n};" in (project.root / "build/compiled").read_text() for n in (1, 2, 3))
    project.fail_at({2: "voting", 4: "agreement"})
    project.run("--switched", "--write", "--jobs", "1")
    assert all("First-seed: 4\n" in file.read_text() for file in (project.mutant, other))


def test_a_switched_mutant_that_does_not_apply_stops_no_other(project):
    project.write(project.mutant.with_name("old.mutant"), HEADER + CHANGE.replace("n 1", "n 5"))
    output = project.run("--switched", "--find-only", status=1)
    assert "old: 'return 5;' was found 0 times" in output and "1 of 2 found" in output


def test_a_readers_bug_may_change_the_function_of_a_named_mutant(project):
    project.write("build/reader/fresh.mutant", CHANGE.replace("return 2", "return 3"))
    project.fail_at({3: "voting"})
    output = project.run("--from", "build/reader", script="cost.py")
    assert "fresh: voting at seed 3, after " in output and "1 of 1 found" in output
    assert all(f"return {n};" in (project.root / "build/compiled").read_text() for n in (1, 2, 3))


def test_a_seed_that_fails_with_all_switches_off_finds_no_mutant(project):
    project.write("build/always_fails", "")
    project.fail_at(dict.fromkeys(range(1, 99), "agreement"))
    assert "seed 7 fails with all mutants off" in project.run("--switched", "--find-only", status=2)


@pytest.mark.parametrize("flags", [[], ["--switched"]])
def test_a_mutant_with_a_test_has_no_seed(project, flags):
    text = HEADER.replace("Caught-by: agreement", "Test: count_test Count.is_one") + CHANGE
    project.write(project.mutant, text)
    assert "First-seed" not in project.run("--find-only", "--write", *flags)
    assert project.commands == 2 * ["--gtest_filter=Count.is_one"]
    assert project.mutant.read_text() == text


def test_a_mutant_that_does_not_apply_is_named(project):
    project.write("storage/count.cc", "int count();\n")
    output = project.run("miscount", status=2)
    assert "miscount.mutant: 'return 1;' was found 0 times in storage/count.cc" in output


def test_the_scripts_import_each_other_in_no_circle():
    scripts = [*TOOLS.glob("mutants/*.py"), *TOOLS.glob("lint/*.py")]
    imports = {script.stem: re.findall(r"^ *(?:from|import) (\w+)", script.read_text(), re.M)
               for script in scripts}
    # Both folders are in sys.path, so their order would decide what a shared name means.
    assert len(imports) == len(scripts)
    graphlib.TopologicalSorter(imports).prepare()
