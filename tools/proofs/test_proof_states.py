"""Keys, states and records, in a small project that CMake really configures."""

import math
import shutil
import subprocess
import time

import pytest

import proofs
from build_graph import Unusable
from proof_catalog import JUDGES
from proof_jobs import Job, run_jobs
from proof_keys import Checkout, Code, cpp_tokens
from proof_record import Record
from proof_states import Prover, Slice

FILES = {
    "dev": '#!/bin/sh\n[ "$3" != build.ninja ] || cmake -G Ninja -B build/$2 >/dev/null\n',
    "CMakeLists.txt": """cmake_minimum_required(VERSION 3.25)
set(CMAKE_CXX_COMPILER_FORCED ON)
project(small CXX)
include_directories(.)
add_subdirectory(real)
add_custom_command(OUTPUT made.cc COMMAND cp ${CMAKE_SOURCE_DIR}/a.proto made.cc DEPENDS a.proto
  DEPFILE made.d)
add_library(core core.cc properties/judge.cc made.cc)
set_target_properties(core PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 1)
add_executable(sim main.cc)
target_link_libraries(sim core wire)
""",
    "real/CMakeLists.txt": "add_library(wire wire.cc)\n",
    "real/wire.cc": "int wire;\n",
    "core.cc": '#include "unlisted.h"\nauto text = "a text";\n',
    "unlisted.h": "int one = 1;\n",
    "a.proto": "message A {}\n",
    "properties/judge.cc": "int judge;\n",
    "main.cc": "int main() {}\n",
    "chaos.py": "import faults\n",
    "faults.py": "FAULTS = 1\n",
    "behaviour": "fingerprint 1\n",
    ".gitignore": "build\n",
}
SEEDS = Slice("seeds", "a", ("echo", "1 passed, 0 failed"),
              Code("p", ("sim",), unused=("real",), entry="core"),
              check=("cat", "behaviour"), judges=JUDGES)
CHAOS = Slice("chaos", "a", ("true",), Code("p", ("sim",), ("chaos.py",)))


@pytest.fixture
def root(tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    (tmp_path / "dev").chmod(0o755)
    return tmp_path


def prover(root, version="1.2.0"):
    return Prover(Checkout(root), Record(root / "build/record"), version)


def run(root, *pieces):
    (running := prover(root)).run(pieces, lambda: "commit", math.inf)
    return running


def states(root, pieces=(SEEDS, CHAOS), version="1.2.0"):
    return [standing.state for standing in prover(root, version).standings(pieces).values()]


def edit(root, name, old, new):
    assert old in (text := (root / name).read_text())
    (root / name).write_text(text.replace(old, new))


def test_each_change_reaches_the_proofs_that_run_it(root):
    assert states(root) == ["never run", "never run"]
    run(root, SEEDS, CHAOS)
    for name, old, new, wanted in (
        ("core.cc", 'auto text = "a text"', '// Why.\nauto text =\n "a " "text"', "current"),
        ("faults.py", " = 1", "=1  # why", "current"),
    ):
        edit(root, name, old, new)
        assert states(root) == [wanted, wanted], name
    for name, old, new, wanted in (
        ("real/wire.cc", "wire", "other", "current"),
        ("faults.py", "FAULTS", "OTHERS", "current"),
        ("core.cc", '"text"', '"word"', "carried"),
        ("unlisted.h", "1", "2", "carried"),
        ("a.proto", "A", "B", "carried"),
        ("CMakeLists.txt", "include_dir", "add_compile_options(-O3)\ninclude_dir", "carried"),
        ("properties/judge.cc", "judge", "other", "stale"),
    ):
        edit(root, name, old, new)
        assert states(root) == [wanted, "stale"], name
        edit(root, name, new, old)


def test_a_record_is_current_in_a_checkout_at_another_place(root, tmp_path_factory):
    run(root, SEEDS, CHAOS)
    other = tmp_path_factory.mktemp("other") / "checkout"
    shutil.copytree(root, other, ignore=shutil.ignore_patterns("p", "proofs"))
    assert states(other) == ["current", "current"]


def test_an_unused_library_counts_once_the_entry_depends_on_it(root):
    edit(root, "CMakeLists.txt", "add_exec", "target_link_libraries(core wire)\nadd_exec")
    run(root, SEEDS)
    edit(root, "real/wire.cc", "wire", "other")
    assert states(root, [SEEDS]) == ["carried"]


def test_other_behaviour_data_or_minor_version_is_not_carried(root):
    run(root, SEEDS)
    assert states(root, [Slice(**vars(SEEDS) | {"data": "another corpus"})]) == ["stale"]
    assert states(root, [SEEDS], "1.3.0") == ["stale"]
    edit(root, "core.cc", "a text", "a word")
    assert states(root, [SEEDS], "1.2.1") == ["carried"]
    edit(root, "core.cc", "a word", "a fault")
    edit(root, "behaviour", "1", "2")
    assert states(root, [SEEDS]) == ["stale"]


def test_a_short_check_that_fails_carries_nothing(root):
    (root / "behaviour").unlink()
    assert run(root, SEEDS).failed
    edit(root, "core.cc", "a text", "a word")
    assert states(root, [SEEDS]) == ["stale"]


def test_a_slice_of_other_code_erases_no_record(root):
    run(root, SEEDS, CHAOS)
    before = (root / "build/record").read_text()
    edit(root, "real/wire.cc", "wire", "other")
    run(root, CHAOS)
    assert (root / "build/record").read_text().startswith(before)
    assert len(Record(root / "build/record").rows) == 3
    assert states(root) == ["current", "current"]


def test_only_a_slice_that_passed_is_recorded_with_its_processor_time(root):
    busy = "import time\nwhile time.process_time() < 0.2: pass\ntime.sleep(0.5)"
    running = run(root, Slice("x", "fails", ("false",), CHAOS.code),
                  Slice("x", "busy", ("python3", "-c", busy), CHAOS.code))
    (row,) = running.record.rows
    assert len(running.failed) == 1 and row.slice == "busy"
    assert 0.2 <= float(row.processor_seconds) <= float(row.seconds) - 0.3


def test_a_record_with_crlf_is_read_and_a_broken_line_is_named(root):
    rows, path = run(root, CHAOS).record.rows, root / "build/record"
    path.write_bytes(b"\xef\xbb\xbf" + path.read_bytes().replace(b"\n", b"\r\n"))
    assert Record(path).rows == rows
    path.write_bytes(path.read_bytes() + b"<<<<<<<\n")
    with pytest.raises(Unusable, match="record:3: a record has 10 columns"):
        Record(path)


def test_two_jobs_run_at_a_time_and_none_beside_one_that_runs_alone(tmp_path):
    script = "touch on.$0; sleep 0.3; echo on.* | wc -w; rm on.$0"
    jobs = [Job(("sh", "-c", script, str(n)), tmp_path / f"{n}.log", n == 3) for n in range(6)]
    seen = {}
    run_jobs(jobs, tmp_path, lambda job, outcome: seen.update({job: int(outcome.printed)}))
    assert len(seen) == 6 and max(seen.values()) == 2 and seen[jobs[3]] == 1
    run_jobs(jobs, tmp_path, lambda *_: pytest.fail("begun after the end"), time.monotonic())


@pytest.mark.parametrize("one, other", [
    ("a + +b", "a ++b"), ('"a b"', '"ab"'), ('"//a"', '"//b"'), ('R"(" //a)"', 'R"(" //b)"'),
    ("#define F(x) x", "#define F (x) x"), ("#define A\nb", "#define A b"),
    ('"\\x1" "2"', '"\\x12"'), ("1'0; a; '\"'; //\"\nb", "1'0; a; '\"'; //\"\nc"),
], ids=range(8))
def test_other_code_has_other_tokens(one, other):
    assert cpp_tokens(one) != cpp_tokens(other)


def test_no_record_is_made_of_a_checkout_that_has_changed(root):
    subprocess.run("git init -q && git add . && git -c user.name=a -c user.email=a@b commit -qm a",
                   shell=True, cwd=root, check=True)
    commit = proofs.commit_guard(root, root / "trial.tsv")
    (root / "trial.tsv").touch()
    editing = Slice("x", "a", ("sh", "-c", "echo 'int b;' >> core.cc"), CHAOS.code)
    with pytest.raises(Unusable, match="commit or undo them:\ncore.cc$"):
        prover(root).run([editing], commit, math.inf)
    assert not Record(root / "build/record").rows


def test_the_exit_code_tells_of_slices_and_of_jobs_of_the_night(root, monkeypatch, capsys):
    monkeypatch.setitem(proofs.PROOFS, "chaos", lambda *_: [CHAOS])
    monkeypatch.setattr(proofs, "version_of", lambda _: "1.2.0")
    (night := root / "tools/night/night.py").parent.mkdir(parents=True)
    night.touch()
    arguments = proofs.parse(["chaos", "--budget", "0s", "--record", "build/record"])
    assert proofs.prove(root, arguments) == proofs.UNFINISHED
    run(root, CHAOS)
    assert proofs.prove(root, arguments) == 0
    night.write_text("print('sanitized'); raise SystemExit(1)")
    assert proofs.prove(root, arguments) == proofs.UNFINISHED
    assert capsys.readouterr().out.endswith("before a release:\nsanitized\n")
