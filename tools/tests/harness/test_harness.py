"""The fixtures work, and CTest finds, labels and judges the tests of pytest."""

import json
import pathlib
import shutil
import subprocess

import pytest

TOOLS = pathlib.Path(__file__).resolve().parents[2]


def test_cluster_takes_an_append(cluster):
    assert cluster.call("append", "hello").returncode == 0
    assert "hello" in cluster.call("read").stdout


def test_shell_keeps_its_state_and_has_the_programs(shell):
    shell.must("program=holdfast")
    shell.must('"$program" --version', "holdfast ...")


def test_simulator_demands_the_exit_code(simulator):
    assert "FAILED" in simulator("run", "canary", "--no-shrink", exit_code=12).stdout
    with pytest.raises(pytest.fail.Exception, match="exit code 2, not 0"):
        simulator("run", "no_such_scenario")


@pytest.fixture
def ctest(tmp_path):
    """Calls CTest for a folder whose only tests are in the given text."""
    for name in ("pytest.ini", "conftest.py"):
        shutil.copy(TOOLS / name, tmp_path)
    settings = (tmp_path / "pytest.ini").read_text()
    (tmp_path / "pytest.ini").write_text(
        settings.replace("tests tests/manual", f'"{TOOLS}/tests" "{TOOLS}/tests/manual"'))
    (tmp_path / "CTestTestfile.cmake").write_text(
        f'set(TOOLS "{tmp_path}")\nset(PROGRAMS "{tmp_path}")\nset(COMPUTING_SLOTS 4)\n'
        f'include("{TOOLS}/cmake/PytestEntries.cmake")\n')

    def call(text, *arguments):
        (tmp_path / "test_new.py").write_text(f"import pytest\n{text}\n")
        return subprocess.run(["ctest", "--test-dir", tmp_path, "--output-on-failure", *arguments],
                              capture_output=True, text=True)
    return call


def test_entries_have_labels_and_slots(ctest):
    listed = ctest("def test_a(cluster): pass\n"
                   "@pytest.mark.computes\ndef test_b(shell): pass\n"
                   "@pytest.mark.night('upgrades')\ndef test_c(simulator): pass\n"
                   "@pytest.mark.long\ndef test_d(): pass", "--show-only=json-v1")
    found = {}
    for test in json.loads(listed.stdout)["tests"]:
        properties = {one["name"]: one["value"] for one in test["properties"]}
        found[test["name"]] = (set(properties["LABELS"]), properties.get("PROCESSORS", 1))
    assert found == {"new.a": ({"pytest", "real", "waits"}, 1),
                     "new.b": ({"pytest", "real"}, 4),
                     "new.c": ({"pytest", "sim", "night_upgrades"}, 4),
                     "new.d": ({"pytest", "long"}, 4)}


@pytest.mark.parametrize("mark, fixture", [("long", "cluster"), ("night('servers')", "simulator")])
def test_a_slow_test_gets_more_time_and_slots(ctest, mark, fixture):
    listed = ctest(f"@pytest.mark.{mark}\ndef test_a({fixture}): pass", "--show-only=json-v1")
    (test,) = json.loads(listed.stdout)["tests"]
    properties = {one["name"]: one["value"] for one in test["properties"]}
    assert (properties.get("TIMEOUT"), properties.get("PROCESSORS")) == (3600, 4)


def test_each_case_has_its_own_verdict(ctest):
    done = ctest("@pytest.mark.parametrize('text', ['a; \"b\" [$c]', 'bad'])\n"
                 "def test_a(text): assert text != 'bad'\n"
                 "def test_b(): pytest.skip('no root')")
    assert done.returncode != 0
    assert "1 tests failed out of 3" in done.stdout
    assert "new.a.bad (Failed)" in done.stdout
    assert "new.b (Skipped)" in done.stdout


@pytest.mark.parametrize("text, said", [
    ("import no_such_module", "no_such_module"),
    ("@pytest.mark.nihgt\ndef test_a(): pass", "nihgt"),
    ("@pytest.mark.parametrize('x', ['a b', 'a_b'])\ndef test_a(x): pass", "rename one"),
], ids=["import", "mark", "name"])
def test_a_file_that_cannot_be_read_fails(ctest, text, said):
    done = ctest(text)
    assert done.returncode != 0
    assert "pytest_finds_the_tests (Failed)" in done.stdout
    assert said in done.stdout
