"""The model of Linux gives the answers that Linux gives."""

import pathlib
import re
import shutil
import subprocess

from page_testing import ROOT

HERE = pathlib.Path(__file__).parent


def calls_in(files, pattern):
    return {name for file in files for name in re.findall(pattern, file.read_text())}


def test_each_modelled_call_has_a_question():
    modelled = calls_in((ROOT / "tools/testing/posix").rglob("*.cc"), r"\bSYS_(\w+)")
    asked = calls_in(HERE.glob("*_questions.cc"), r"\bSYS_(\w+)")
    assert len(modelled) > 150
    assert modelled - asked == {"fork"}


def test_both_kernels_give_the_same_answers(simulator, programs, tmp_path):
    shutil.copy(programs.parent / "test/linux_questions", tmp_path)
    shutil.copy(HERE / "questions.toml", tmp_path)
    answers = subprocess.run(["./linux_questions"], cwd=tmp_path, check=True, text=True,
                             stdin=subprocess.DEVNULL, capture_output=True).stdout
    assert len(answers.splitlines()) > 300
    (tmp_path / "answers").write_text(answers)
    simulator("exec", "questions.toml", "run", "--seed", 1, "--seeds", 10, "--no-shrink")

    (tmp_path / "answers").write_text(answers.replace("EEXIST", "EIO", 1))
    told = simulator("exec", "questions.toml", "replay", 1, exit_code=12).stdout
    assert "Linux says EIO, not EEXIST" in told
