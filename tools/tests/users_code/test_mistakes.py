"""Each mistake of mistakes.cc ends a test as the pages in docs/test/ say."""

import dataclasses
import re

import pytest

from page_testing import ROOT

pytestmark = pytest.mark.night("tools")

ESCAPES = {"abort": "has aborted", "future": "waits for a (lock|mutex)", "random": "draws a",
           "thread": "a thread", "socket": "a (real )?socket", "writes_file": "a (real )?file",
           "exit": "ends the process", "sleep": "sleeps", "other_call": "setsid was refused"}
# What only a service must not read, and the call that the report names.
LOOKS = {"reads_file": r'open\w*\("/proc/self/comm"\)', "finds_file": r'\w*stat\w*\("/etc/fees"\)',
         "variable": r'getenv\("FEE"\)', "time_zone": "localtime_r", "local_date": "mktime",
         "locale": r'getenv\("LC_ALL"\)', "c_locale": "setlocale", "host_name": "uname",
         "process_id": "getpid"}
# The mistakes of a service that both `run` and `explore` find.
OF_SERVICE = {"static_state": "deterministic.*save", "static_tick": r"deterministic.*tick\(\)",
              "odd_command": "survives_bad_commands.*damaged.*odd_command",
              "restore_throws": "restore_undoes_save.*restore_throws",
              "report_throws": "reports_metrics.*report_throws",
              "condition_throws": r"mine.*mistakes.cc:\d+ throws",
              "client_throws": "clients_expect.*client_throws",
              "query_throws": "clients_expect.*query_throws",
              "large_command": "clients_expect.*bytes", "large_answer": "clients_expect.*bytes",
              "large_query_answer": "clients_expect.*bytes"}
ONE_SEED = "replay 1"
SHORT_SEED = "replay 1 --sim-time 500ms"
SEEDS = "run --seed 1 --seeds 20 --no-shrink --jobs 1"
SEARCH = "explore --members 1 --budget add=1,tick=1"


@pytest.fixture
def expect(simulator, programs, monkeypatch):
    """Runs a command with a mistake, and demands its exit code and a pattern in its output."""
    program = dataclasses.replace(simulator, program=programs.parent / "test" / "users_mistakes")
    # Without a path there is no addr2line, which would take most of the time.
    monkeypatch.setenv("PATH", "")

    def run(subject, mistake, command, exit_code, pattern=""):
        print(subject, mistake)
        monkeypatch.setenv("RUNS_AS", subject)
        monkeypatch.setenv("MISTAKE", mistake)
        done = program(*command.split(), exit_code=exit_code)
        assert re.search(pattern, done.stdout + done.stderr, re.S), done.stdout + done.stderr
        return done.stdout

    return run


@pytest.mark.parametrize("subject", ["service", "machine", "protocol"])
def test_code_that_leaves_the_simulation_fails(expect, subject, tmp_path):
    expect(subject, "none", ONE_SEED, 0)
    for mistake, words in ESCAPES.items():
        expect(subject, mistake, ONE_SEED, 10, words + r".* in program\+0x")
    assert not (tmp_path / "made").exists()
    expect(subject, "clock", ONE_SEED, 10, "reads the real clock")
    if subject != "machine":
        expect(subject, "allowed_clock", ONE_SEED, 0)
    if subject != "service":
        expect(subject, "reads_file", ONE_SEED, 0)


def test_a_service_must_not_look_at_its_machine(expect):
    for mistake, call in LOOKS.items():
        expect("service", mistake, SHORT_SEED, 10, f"The service calls {call}.*apply")
    expect("service", "universal_time", SHORT_SEED, 0)
    expect("service", "allowed_variable", "run --seed 1 --seeds 1 --sim-time 1s", 0,
           "the ban on reading files and the environment")


def test_every_function_of_a_service_is_watched(expect, monkeypatch):
    # A member reaches the user's class only through ServiceObject, so a new function shows here.
    header = (ROOT / "protocol/service/service_class.h").read_text()
    functions = set(re.findall(r"virtual \S+ (\w+)\(", header)) | {"constructor", "destructor"}
    assert {"apply", "report"} < functions
    for function in sorted(functions - {"report"}):
        monkeypatch.setenv("FUNCTION", function)
        expect("service", "variable", SHORT_SEED, 10,
               rf'getenv\("FEE"\).*(happened in|service was) (the )?{function}')
    monkeypatch.setenv("FUNCTION", "condition")
    expect("service", "abort", SHORT_SEED, 10, "happened in the test's condition mine")
    # No answer depends on report(), so it may look, but it must not act.
    monkeypatch.setenv("FUNCTION", "report")
    for mistake in ("clock", "reads_file", "variable"):
        expect("service", mistake, SHORT_SEED, 0)
    expect("service", "socket", SHORT_SEED, 10, r"was report\(\)")
    for command in (SHORT_SEED, SEARCH):
        expect("service", "report_crashes", command, 10, "no_abort")
        expect("service", "odd_question", command, 10, "no_abort")


@pytest.mark.parametrize("subject", ["machine", "protocol"])
def test_conditions(expect, subject, tmp_path):
    expect(subject, "slowly_warm", ONE_SEED, 0)
    expect(subject, "never_warm", ONE_SEED, 11, r"warm \(liveness\).*is cold")
    search = "explore" if subject == "protocol" else "explore --members 1 --budget put=1"
    expect(subject, "slowly_warm", search, 2, "has only eventually")
    expect(subject, "never_warm", search + " --json found.json", 0)
    assert "warm is off" in (tmp_path / "found.json").read_text()
    if subject == "protocol":
        expect(subject, "condition_throws", ONE_SEED, 10, "the condition warm threw")
        return
    for command in (ONE_SEED, search):
        expect(subject, "condition_throws", command, 12, r"mine.*mistakes.cc:\d+ throws")


def test_seeds_of_a_service(expect):
    for mistake, words in OF_SERVICE.items():
        expect("service", mistake, SHORT_SEED, 12, words)
    for mistake in ("save_throws", "tick_throws"):
        expect("service", mistake, ONE_SEED, 12, f"keeps_running.*{mistake}")


def replays_in(report):
    """Returns the arguments of the commands that a report offers for its failure."""
    commands = re.findall(r"^  (?:replay|or): +\S+ (replay .*)$", report, re.M)
    assert len(commands) == 2, report
    return commands


@pytest.mark.parametrize("mistake", ["static_salt", "first_time", "first_position"])
def test_a_static_variable_that_all_members_share_is_found_and_replays(expect, mistake):
    words = r'first answer that differs is to client \d+ \(add\): submit "c".*static or global'
    report = expect("service", mistake, SEEDS + " --sim-time 1s", 13, words)
    for command in replays_in(report):
        expect("service", mistake, command, 13, words)


def test_a_constant_static_variable_passes(expect):
    expect("service", "constant", SHORT_SEED + " --twice", 0)


@pytest.mark.parametrize("function", ["apply", "query"])
def test_a_recursion_over_a_long_word_is_found_and_replays(expect, function):
    words = rf'{function}\(\) of [^\n]*"c+\.\.\.c+" \(\d+ bytes\)'
    report = expect("service", "deep_" + function, "run --seed 1 --seeds 100 --no-shrink --jobs 1",
                    10, words)
    expect("service", "deep_" + function, replays_in(report)[0], 10, words)


def test_search_of_a_service(expect):
    expect("service", "none", SEARCH, 0, "exhausted")
    for mistake, words in OF_SERVICE.items():
        # A static variable also keeps the checker from repeating the schedule.
        expect("service", mistake, SEARCH, 13 if "static" in mistake else 12, words)
    for mistake in ("save_throws", "tick_throws"):
        expect("service", mistake, SEARCH, 12, f"no_stop.*{mistake}")
    expect("service", "abort", SEARCH, 10, "no_abort")
    expect("service", "exit", SEARCH, 10, "no_abort")


@pytest.mark.parametrize(("mistake", "call"), [("idle_tick", "tick"), ("endless_client", "add")])
def test_a_service_that_was_hardly_tested_fails(expect, mistake, call):
    expect("service", mistake, SEEDS + " --sim-time 1s", 15, f"'{call}' never succeeded")


def test_a_state_machine(expect, monkeypatch):
    expect("machine", "stops", ONE_SEED, 12, "keeps_running.*for no reason")
    expect("machine", "refuses_writes", ONE_SEED, 11, "recovers.*put a has not succeeded")
    expect("machine", "middle_write", "explore --members 1 --budget put=1", 14, "at its end")
    expect("machine", "unshared_mutex", ONE_SEED, 0)
    monkeypatch.setenv("SECCOMP", "no")
    expect("machine", "sleep", ONE_SEED, 0, "seccomp: .* are not noticed")


def test_a_protocol(expect):
    for mistake, code, words in (
            ("none", 0, "20 passed"),
            ("forgets", 12, "nothing_lost"),
            ("own_check", 12, "there is a second call"),
            ("wiped", 12, "a disk is gone"),
            ("changes_input", 10, "another `input`"),
            ("refuses_writes", 11, "calls_succeed.*It never has"),
            ("static_state", 13, "a second run in the same process"),
            ("undecided", 14, "could not decide"),
            ("no_role", 15, "no node reported keeper"),
            ("silent", 15, "no node reported anything")):
        expect("protocol", mistake, SEEDS, code, words)
    expect("protocol", "busy", "run --seed 1 --seeds 1 --sim-time 60s", 14, "its events ran out")
    expect("protocol", "long_sleep", ONE_SEED, 10, "sleeps in real time")


def test_search_of_a_protocol(expect):
    expect("protocol", "none", "explore", 0, "exhausted")
    expect("protocol", "forgets", "explore", 12, "nothing_lost")
    expect("protocol", "undecided", "explore", 14, "could not decide")


def test_a_plan_file_without_its_last_line_is_refused(expect, tmp_path):
    expect("protocol", "forgets", SEEDS, 12)
    plan = next(tmp_path.glob("holdfast-failures/*.plan"))
    plan.write_text(plan.read_text().removesuffix("# end\n"))
    expect("protocol", "forgets", f"replay {plan.relative_to(tmp_path)}", 2, "is truncated")
