"""The model of Linux gives the answers that Linux gives."""

import pathlib
import re
import shutil
import subprocess

import pytest

from page_testing import ROOT

pytestmark = pytest.mark.night("servers")

HERE = pathlib.Path(__file__).parent


def calls_in(files, pattern):
    return {name for file in files for name in re.findall(pattern, file.read_text())}


def test_each_modelled_call_has_a_question():
    modelled = calls_in((ROOT / "tools/testing/posix").rglob("*.cc"), r"\bSYS_(\w+)")
    asked = calls_in(HERE.glob("*_questions.cc"), r"\bSYS_(\w+)")
    assert len(modelled) > 150
    assert modelled - asked == set()


@pytest.mark.parametrize("refused", ["pwrite", "mprotect", "pwrite mprotect"])
def test_one_way_to_change_the_vdso_is_enough(simulator, tmp_path, monkeypatch, refused):
    """A preloaded library refuses the calls, as some kernels do."""
    (tmp_path / "refusals.c").write_text("""
        #include <errno.h>
        #include <sys/syscall.h>
        long syscall(long, ...);
        #ifdef NO_pwrite
        long pwrite(int to, void* bytes, long size, long at) { return errno = EIO, -1; }
        #endif
        #ifdef NO_mprotect
        int mprotect(void* at, long size, int how) {
          return how == 7 ? errno = EPERM, -1 : syscall(SYS_mprotect, at, size, how);
        }
        #endif""")
    subprocess.run(["cc", "-shared", "-fPIC", "refusals.c", "-o", "refusals.so",
                    *(f"-DNO_{name}" for name in refused.split())], cwd=tmp_path, check=True)
    (tmp_path / "t.toml").write_text('check = "none"\n[nodes]\nrun = ["sleep", "infinity"]\n'
                                     '[calls.act]\nrun = ["date", "+%Y"]')
    monkeypatch.setenv("LD_PRELOAD", str(tmp_path / "refusals.so"))
    done = subprocess.run([simulator.program, "exec", "t.toml", "replay", "1", "--trace"],
                          cwd=tmp_path, text=True, capture_output=True, check=False)
    if done.returncode == 2 and "change its own vDSO" in done.stderr:
        if " " not in refused:
            pytest.skip("this kernel refuses the other way itself")
    else:
        assert " " not in refused and done.returncode == 0, done.stderr
        assert re.search("prints +2023", done.stdout)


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


def told_by(simulator, run, exit_code=0):
    """Returns the trace of a short run, in which a client runs this command."""
    (simulator.folder / "t.toml").write_text(
        'check = "none"\ncalls_max = 10\n[nodes]\nrun = ["sleep", "infinity"]\n'
        f"[calls.act]\nrun = {run}")
    return simulator("exec", "t.toml", "replay", 1, "--sim-time", "1ms", "--trace",
                     exit_code=exit_code).stdout


def compile_c(folder, text, *arguments):
    subprocess.run(["cc", "-x", "c", "-", *arguments], input=text, text=True, cwd=folder,
                   check=True)


@pytest.mark.parametrize("reaction, words", [
    ("_exit(1)", "used a bad address.  It has then exited with the status 1"),
    ("signal(SIGSEGV, SIG_DFL), raise(SIGSEGV)", "killed itself with SIGSEGV"),
    ("signal(SIGSEGV, SIG_DFL)", "used a bad address"),
], ids=["exits", "raises", "returns"])
def test_a_handler_does_not_hide_a_crash(simulator, tmp_path, reaction, words):
    compile_c(tmp_path, f"""#include <signal.h>
        #include <unistd.h>
        void report(int number) {{ write(2, "handled\\n", 8), {reaction}; }}
        int main() {{ signal(SIGSEGV, report); return *(volatile int*)0; }}""", "-o", "crash")
    told = told_by(simulator, '["./crash"]', exit_code=10)
    assert re.search("prints +handled", told) and words in told


def test_a_program_finds_the_libraries_next_to_it(simulator, tmp_path):
    for folder in ("bin", "lib"):
        (tmp_path / "app" / folder).mkdir(parents=True)
    compile_c(tmp_path, 'const char* word() { return "found"; }', "-shared", "-fPIC",
              "-o", "app/lib/libword.so")
    compile_c(tmp_path, "#include <stdio.h>\nconst char* word(); int main() { puts(word()); }",
              "-o", "app/bin/say", "-Lapp/lib", "-lword", "-Wl,-rpath,$ORIGIN/../lib")
    assert re.search("prints +found", told_by(simulator, '["app/bin/say"]'))


def test_python_uses_its_compiled_modules(simulator):
    script = "import os; print('time', int(os.stat(os.__file__).st_mtime))"
    real = subprocess.run(["/usr/bin/python3", "-c", script], check=True, text=True,
                          capture_output=True).stdout.strip()
    assert real in told_by(simulator, f'["/usr/bin/python3", "-S", "-c", "{script}"]')
