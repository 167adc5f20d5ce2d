"""The reports of `holdfast-sim exec` lead to the cause, and say how to go on."""

import re
import shutil
import subprocess

import pytest

from test_exec import IDLE, play, with_call
from test_workload import script, seeds

pytestmark = pytest.mark.night("servers")

# The server appends to its log, and ignores a failed sync.  It ends if the log has a hole.
CARELESS = """#include <fcntl.h>
#include <unistd.h>
int main(void) {
  int log = open("log", O_RDWR | O_CREAT, 0644);
  for (char byte; read(log, &byte, 1) == 1;) if (byte == 0) return 9;
  for (;; sleep(1)) if (write(log, "entry", 5) == 5) fsync(log);
}"""

# The server answers each connection, but hangs in every start after its first.
HANGS = """#include <arpa/inet.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
int main(void) {
  if (mkdir("started", 0755) != 0) pause();
  struct sockaddr_in at = {AF_INET, htons(80)};
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  if (bind(listener, (void*)&at, sizeof at) != 0 || listen(listener, 9) != 0) return 1;
  for (dprintf(1, "serving\\n");;) dprintf(accept(listener, 0, 0), "hello\\n");
}"""


def build(simulator, source):
    (simulator.folder / "s.c").write_text(source)
    subprocess.run(["cc", "s.c", "-o", "s"], cwd=simulator.folder, check=True)


def write_plan(simulator, *items):
    head = ["holdfast-plan 1", "option nodes 2", "option quorum 2", "option length 5s",
            "option disk.directories journaled", "scenario name t"]
    (simulator.folder / "p.plan").write_text("".join(line + "\n" for line in (*head, *items)))


@pytest.fixture
def careless(simulator):
    build(simulator, CARELESS)
    return '[nodes]\nrun = ["./s"]\nwrong = [9]\n[calls.act]\nrun = ["true"]'


FAILING_SYNC = "fault sync_error at=900ms for=500ms target=1 rate=1000000ppm"
POWER_LOSS = "fault crash_lost at=3500ms for=100ms target=1"


def test_a_loss_names_the_sync_that_has_failed(simulator, careless):
    write_plan(simulator, FAILING_SYNC, POWER_LOSS)
    (simulator.folder / "saved").mkdir()
    shutil.copy(simulator.folder / "p.plan", simulator.folder / "saved")
    for command in (("replay", "p.plan"), seeds(1, "--first", "saved", "--sim-time", "1ms")):
        told = play(simulator, careless, *command, exit_code=12)
        at = re.search(r"> +(\S+) +1 +fsync +/log: EIO", told)[1]
        assert ("has lost changes of /log (now zeros between offsets 5 and 10), because a sync of "
                f"it failed, last at {at}") in told
        assert "#failed-syncs" in told


def test_a_loss_gives_the_size_and_until_lists_the_files(simulator):
    script(simulator, "test -e log && exit 9; echo kept > log; sync; echo lost >> log; sleep 1d")
    text = '[nodes]\nrun = ["./client"]\nwrong = [9]\n[calls.act]\nrun = ["true"]'
    write_plan(simulator, POWER_LOSS)
    told = play(simulator, text, "replay", "p.plan", exit_code=12)
    assert "has lost changes of /log (now 5 bytes long instead of 10)\n" in told
    assert "#failed-syncs" not in told
    crash, end = (re.search(rf"{name} +#(\d+)", told)[1] for name in ("crashed", "wrong_exit"))
    told = play(simulator, text, "replay", "p.plan", "--until", crash)
    assert "node 1: down\n" in told and "/log: 5 bytes\n" in told and "node 2: up" in told
    assert "/log: 5 bytes\n" in play(simulator, text, "replay", "p.plan", "--until", end,
                                     exit_code=12)


def test_a_second_run_keeps_a_smaller_plan(simulator):
    script(simulator, "test -e log && exit 9; touch log; sync; sleep 1d")
    text = '[nodes]\nrun = ["./client"]\nwrong = [9]\n[calls.act]\nrun = ["true"]'
    play(simulator, text, *seeds(5), exit_code=12)
    [small] = simulator.folder.glob("holdfast-failures/*.small.plan")
    before = small.read_text()
    told = play(simulator, text, *seeds(5, "--shrink-budget", "1ms"), exit_code=12)
    assert small.read_text() == before and ".again.small.plan" in told


def test_saved_files_are_what_the_next_start_finds(simulator):
    script(simulator, "test -e log && exit 9; mkdir -m 700 data; truncate -s 3M data/sparse; "
           "ln -s /etc/hosts data/absolute; ln -s ../../../log data/outside; "
           "echo kept > log; sync; echo lost >> log; sleep 1d")
    text = '[nodes]\nrun = ["./client"]\nwrong = [9]\n[calls.act]\nrun = ["true"]'
    write_plan(simulator, POWER_LOSS)
    told = play(simulator, text, "replay", "p.plan", "--save-files", "end", exit_code=12)
    crash = re.search(r"crashed +#(\d+)", told)[1]
    play(simulator, text, "replay", "p.plan", "--until", crash, "--save-files", "crash")
    for disk in (simulator.folder / name / "node1" for name in ("end", "crash")):
        assert (disk / "log").read_text() == "kept\n"
        assert (disk / "data").stat().st_mode & 0o777 == 0o700
        assert (disk / "data/sparse").read_bytes() == bytes(3 << 20)
        assert (disk / "data/absolute").resolve() == disk.resolve() / "etc/hosts"
        assert (disk / "data/outside").resolve() == disk.resolve() / "log"
    for folder, cause in (("end", "no empty folder"), ("p.plan", "no empty folder"),
                          ("p.plan/below", "cannot write")):
        assert cause in play(simulator, text, "replay", "p.plan", "--save-files", folder,
                             exit_code=2)
    assert (simulator.folder / "end/node1/log").read_text() == "kept\n"


@pytest.mark.parametrize("ready, evidence", [('"serving"', "not printed the text of `ready`"),
                                             ('["true"]', "sent no data")])
def test_a_restart_that_hangs_is_named(simulator, ready, evidence):
    build(simulator, HANGS)
    text = (f'timeout = "10ms"\n[nodes]\nrun = ["./s"]\nready = {ready}\n[calls.act]\n'
            'run = ["bash", "-c", "read < /dev/tcp/192.0.2.1/80"]\n'
            '[calls.get]\nrole = "read"\nrun = ["bash", "-c", "read < /dev/tcp/192.0.2.1/80"]')
    write_plan(simulator, "operation ask at=1s node=2 call=act", POWER_LOSS.replace("crash_lost",
                                                                                    "restart"))
    told = play(simulator, text, "replay", "p.plan", exit_code=11)
    assert re.search(rf"Node 1 has not become ready since .* at 3\.6\d+s: it has {evidence}", told)
    assert "It never has" not in told


def test_a_server_that_never_starts_is_shrunk_at_once(simulator):
    text = '[nodes]\nrun = ["false"]\n[calls.act]\nrun = ["true"]'
    told = play(simulator, text, "shrink", 1, "--no-explain")
    assert re.search(r"to +1 node and 1 client, 0 faults, 0 operations, 0 non.*\n +3 runs", told)
    assert "the server is of no use" in told


def test_a_budget_covers_the_explanation_and_crashes_count_as_faults(simulator, careless):
    write_plan(simulator, FAILING_SYNC, POWER_LOSS, "operation strike at=4s node=1 arg=7",
               "operation ask at=4s node=1 call=sigterm", "operation ask at=1s node=2 call=act")
    for file in ("p.plan", "p.small.plan"):
        told = play(simulator, careless, "shrink", file, "--budget", "1ns")
        assert "4 faults, 1 operations" in told and re.search(r"\n +2 runs in .* to go on", told)
        assert "plan file: p.small.plan\n" in told and "what the failure needs" not in told


def test_a_run_says_that_it_had_no_time_to_shrink(simulator):
    told = play(simulator, with_call('["false"]', "wrong = [1]"),
                *seeds(1, "--shrink-budget", "1ms"), exit_code=12)
    assert re.search(r"shrunk: not at all, with time for only 2 runs(.*\n)*.*shrink further", told)


def test_a_plan_is_replayed_with_a_copy_of_the_file(simulator):
    text = 'check = "none"\n' + with_call('["false"]', "wrong = [1]")
    play(simulator, text, *seeds(1, "--no-shrink"), exit_code=12)
    for copy, code in ((text, 12), (text.replace("false", "true"), 0)):
        (simulator.folder / "fixed.toml").write_text(copy)
        told = simulator("exec", "fixed.toml", "replay", "holdfast-failures/t-1.plan",
                         exit_code=code).stdout
        assert ("this run does not fail" if code == 0 else "the failure that was recorded") in told
        assert "was edited" not in told


def test_a_run_with_few_successes_says_so(simulator):
    text = (f'faults = []\n{IDLE}[calls.sure]\nrun = ["true"]\n[calls.rare]\nweight = 5\n'
            'run = ["sh", "-c", "test $(({number} % 5)) = 0"]')
    told = play(simulator, text, *seeds(2))
    assert re.search(r"only \d+ of \d+ calls of 'rare' succeeded\n +so little was tested", told)
    assert "calls of 'sure'" not in told


def test_a_slow_seed_shows_progress_in_a_pipe(simulator):
    script(simulator, "grep -q act || exit 0; sleep 1000", "check")
    (simulator.folder / "t.toml").write_text(
        'check = ["./check"]\ncheck_timeout = "100s"\n' + with_call('["true"]'))
    with subprocess.Popen([simulator.program, "exec", "t.toml", "--jobs", "1"], text=True,
                          cwd=simulator.folder, stderr=subprocess.PIPE) as running:
        line = running.stderr.readline()
        running.kill()
    assert line.startswith("still at work: 0 seeds")
