"""`holdfast-sim exec` with programs that start others.  fork_questions.cc covers the calls."""

import os
import pathlib
import re
import signal
import subprocess

import pytest

from test_exec import play, wait_until, with_call

pytestmark = pytest.mark.night("servers")

CALM = ("replay", 1, "--sim-time", "1ms", "--trace")
SEEDS = ("run", "--seed", 1, "--no-shrink", "--no-double-runs", "--seeds")


def build(folder, source, *flags):
    headers = "".join(f"#include <{name}.h>\n" for name in (
        "errno", "signal", "stdio", "stdlib", "sys/mman", "sys/shm", "sys/wait", "unistd"))
    (folder / "own.c").write_text(headers + source)
    subprocess.run(["cc", "own.c", "-o", "own", *flags], cwd=folder, check=True)


def test_a_shell_runs_pipelines_and_jobs(simulator):
    script = "sleep 0.01 & echo got $(printf 'b\\\\na\\\\n' | sort | tr -d '\\\\n'); wait $!"
    told = play(simulator, "calls_max = 10\n" + with_call(f'["bash", "-c", "{script}"]'), *CALM)
    assert re.search("prints +got ab\n", told)


def test_the_seed_alone_decides_a_race_in_shared_memory(simulator, tmp_path):
    build(tmp_path, """int main(void) {
        long* const order = mmap(0, 8, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
        for (int child = 1; child <= 3; ++child) {
          if (fork() != 0) continue;
          for (int i = 0; i < 3; ++i) getuid(), *order = *order * 10 + child;
          return 0;
        }
        while (wait(0) > 0) {}
        printf("order %ld\\n", *order);
    }""")
    text = "calls_max = 10\n" + with_call('["./own"]')
    first, second = (re.findall(r"prints +order (\d+)", play(simulator, text, *CALM))
                     for _ in range(2))
    assert first == second and len(set(first)) > 1
    assert all("".join(sorted(order)) == "111222333" for order in first)


def test_programs_with_fixed_addresses_run_at_once(simulator, tmp_path):
    build(tmp_path, """int main(int count, char** words) {
        for (int i = 0; count > 1 && i < 100000; ++i) putchar('x');
        int bytes = 0;
        while (count == 1 && getchar() != EOF) ++bytes;
        fprintf(stderr, "read %d\\n", bytes);
    }""", "-no-pie")
    text = 'show = ["own"]\ncalls_max = 10\n' + with_call('["sh", "-c", "/own write | /own"]')
    assert re.search("prints +read 100000", play(simulator, text, *CALM))


def test_a_machine_has_a_limit_on_processes(simulator, tmp_path):
    build(tmp_path, """int main(void) {
        int children = 0;
        for (int child = 0; (child = fork()) >= 0; ++children)
          if (child == 0) return pause();
        printf("%d children, then %s\\n", children, errno == EAGAIN ? "EAGAIN" : "another error");
        fflush(stdout);
        pause();
    }""")
    text = 'calls_max = 10\n[nodes]\nrun = ["./own"]\nsignals = []\n[calls.act]\nrun = ["true"]'
    assert re.search("prints +254 children, then EAGAIN", play(simulator, text, *CALM))


def test_a_boot_loses_shared_memory(simulator, tmp_path):
    build(tmp_path, """int main(void) {
        if (shmget(7, 1, IPC_CREAT | IPC_EXCL | 0600) < 0 || !fopen("/dev/shm/a", "wx")) return 9;
        sync();
        puts("is new");
        fflush(stdout);
        pause();
    }""")
    text = 'calls_max = 10\n[nodes]\nrun = ["./own"]\nwrong = [9]\n[calls.act]\nrun = ["true"]'
    assert len(re.findall("prints +is new", play(simulator, text, "replay", 1, "--trace"))) > 1


def test_a_child_of_a_server_is_killed(simulator):
    text = ('calls_max = 10\n[calls.act]\nrun = ["true"]\n[nodes]\nsignals = []\nwrong = [9]\n'
            'run = ["sh", "-c", "sleep infinity; exit 9"]\n')
    told = play(simulator, text, "run", "--seed", 1, "--seeds", 30, exit_code=12)
    plan = re.search(r"holdfast-failures/\S+small.plan", told)[0]
    told = play(simulator, text, "replay", plan, exit_code=12)
    assert re.search(r"kills +process \d+, a child that runs \S*sleep", told)
    told = play(simulator, text + "kill_children = false", *SEEDS, 10)
    assert re.search("turned off by the test: .*killing one child", told)


def test_an_abort_fails_a_run_unless_the_disk_has_failed(simulator, tmp_path):
    build(tmp_path, """int main(int count, char** words) {
        FILE* const file = fopen("file", "w");
        if (count > 1 || !file || write(fileno(file), "x", 1) != 1 || fsync(fileno(file))) abort();
    }""")
    assert "has aborted" in play(simulator, with_call('["./own", "anyway"]'), exit_code=10)
    assert "an abort after a disk error" in play(simulator, with_call('["./own"]'), *SEEDS, 20)


def processes_in(folder):
    """All processes of a test have its folder as their working directory."""
    found = []
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            if (process / "cwd").readlink() == folder and int(process.name) != os.getpid():
                found.append(process)
        except OSError:
            pass
    return found


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def test_no_process_outlives_the_simulator(simulator, tmp_path, number):
    script = "for i in $(seq 30); do sleep infinity & done; while sleep 0.01; do :; done"
    (tmp_path / "t.toml").write_text(
        f'check = "none"\n[calls.act]\nrun = ["true"]\n[nodes]\nrun = ["sh", "-c", "{script}"]')
    with subprocess.Popen([simulator.program, "exec", "t.toml", "run", "--jobs", "1"],
                          cwd=tmp_path, stdout=subprocess.DEVNULL) as running:
        try:
            wait_until(lambda: len(processes_in(tmp_path)) > 30)
        finally:
            running.send_signal(number)
    wait_until(lambda: not processes_in(tmp_path))
