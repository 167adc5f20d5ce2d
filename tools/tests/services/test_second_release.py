"""A service survives its second release and its worst day (docs/program/second-release.md)."""

import json
import re
import signal
import subprocess
import time

import pytest

from page_testing import end_members
from warden_testing import MEMBERS, Wardens

REFUSED, NO_ANSWER, UNKNOWN, SERVICE_FAILED = 6, 7, 8, 14  # real/config/exit_code.h
NOTHING_COMPARED = 16  # real/holdfastd/replay_backup.h

pytestmark = [pytest.mark.real, pytest.mark.night("operations")]


@pytest.fixture
def new(programs, tmp_path):
    made = []

    def make(*flags, members=MEMBERS):
        made.append(Wardens(programs, tmp_path, *flags, members=members))
        return made[-1]

    yield make
    for cluster in made:
        cluster.kill(*cluster.processes)
    end_members(tmp_path)
    for log in sorted(tmp_path.glob("*.log")):
        print(f"--- {log.name}", *log.read_text().splitlines()[-25:], sep="\n")


def write_history(warden):
    """Release 1 ignores the value that `delete` expects."""
    for command in ("put k a", "delete k other", "put j b"):
        warden.run("submit", command)
    warden.await_check()


def await_kept_answer(warden, member, line):
    file = warden.data(member) / "log/state/answers.txt"
    warden.wait(lambda: file.exists() and line in file.read_text(), f"member {member} keeps {line}")


def discard(warden, member):
    """Accepts a state that contradicts answers.  That takes the position from the refusal."""
    accept = ("service", "snapshot", "--accept", member)
    position = int(re.search(r"--discard-from (\d+)", warden.run(*accept, code=REFUSED))[1])
    warden.run(*accept, "--discard-from", position + 1, code=REFUSED)
    return warden.run(*accept, "--discard-from", position)


def test_going_back_keeps_the_answers_of_the_later_program(new):
    warden = new().found("release=1")
    warden.roll("release=2", "mistake=fix")
    write_history(warden)
    for member in MEMBERS:
        warden.restart(member, "release=1")
        warden.await_service(member, "suspended")
        warden.await_status("No member has the state" if member == 3 else "runs an earlier program")
        assert "--discard-from" in warden.run("service", "snapshot", "--accept", 1, code=REFUSED)
    warden.restart(3, "release=2", "mistake=fix")
    warden.await_ready(3)
    warden.await_status("`holdfast service snapshot --accept 3`")
    warden.run("service", "snapshot", "--accept", 3)
    warden.await_ready(*MEMBERS)
    warden.roll("release=1")
    assert {warden.query_at(member, "k") for member in MEMBERS} == {"a"}


def test_no_member_is_accepted_unawares_while_no_quorum_agrees(new):
    warden = new().found()
    for member in MEMBERS:
        warden.restart(member, f"mistake={member}")
        warden.await_ready(member)
    warden.run("submit", "mistake")
    assert "member 2 has written" in discard(warden, 2)
    warden.await_ready(*MEMBERS)


def test_a_new_machine_needs_the_program(new):
    warden = new().found()
    warden.run("submit", "put k a")
    for kind in ("member", "listener"):
        assert "add --program" in warden.offline(f"new-{kind}", "w", "127.0.0.1", code=2)
    warden.offline("new-member", "w", "127.0.0.1", "--program", warden.program)
    address = f"127.0.0.1:{warden.port + 3}"

    plain = [warden.program.parent.parent / "bin/holdfastd", "--config", warden.config(4)]
    warden.processes[4] = subprocess.Popen(plain, stderr=subprocess.DEVNULL)
    warden.await_output("runs a service, and the other does not", "member", "add", address,
                        code=REFUSED, deadline="2s")
    warden.restart(4)
    warden.await_ready(4)
    warden.run("member", "add", address)


def test_a_fix_in_apply_is_named_before_it_answers(new):
    warden = new().found()
    write_history(warden)
    warden.restart(1, "mistake=fix")
    assert "a check in the log" in warden.event(1, "service_diverged")
    warden.await_status("Member 1 differs in its answers or its state, and is suspended")
    for flags in ((), ("--stale",), ("--watch",)):
        assert "suspended" in warden.run("query", "k", *flags, *warden.at(1), code=NO_ANSWER)
    assert not warden.page(1, "/readyz")
    for metric in ("suspended", "differs"):
        assert re.search(rf"holdfast_service_{metric}{{\S* 1", warden.page(1, "/metrics"))
    await_kept_answer(warden, 1, '"delete k other" -> "conflict"')

    warden.run("backup", "--output", "backup")
    for setting, code, answer in (("mistake=", 0, "deleted"), ("mistake=fix", 14, "conflict")):
        done = subprocess.run([warden.program, "--replay", warden.folder / "backup", "--", setting],
                              capture_output=True, text=True, check=False)
        assert done.returncode == code and f'"delete k other" -> "{answer}"' in done.stdout, done
        assert ("3 answers agree with the log, and 0 are unchecked" in done.stderr) == (code == 0)

    for member in (2, 3):
        warden.restart(member, "mistake=fix")
        warden.await_service(member, "suspended")
    # The outcome is unknown if the time ends during an attempt.  The last line shows no effect.
    warden.run("submit", "put k c", code=(NO_ANSWER, UNKNOWN), deadline="1s")
    warden.run("service", "snapshot", code=REFUSED)
    warden.roll()
    assert [warden.run("query", key) for key in "kj"] == ["none", "b"]


def test_a_fix_can_be_accepted(new):
    warden = new().found()
    write_history(warden)
    warden.restart(2, "mistake=fix")
    warden.await_service(2, "suspended")
    assert "member 2 has written" in discard(warden, 2)
    warden.await_ready(*MEMBERS)
    assert {warden.query_at(member, "k") for member in MEMBERS} == {"a"}


def test_a_new_command_before_the_end_of_the_roll(new):
    warden = new().found()
    warden.run("submit", "put k a")
    warden.restart(1, "mistake=new")
    warden.lead(1)
    assert warden.run("submit", "clear") == "1"
    assert "a quorum" in warden.event(1, "service_diverged")
    await_kept_answer(warden, 2, '"clear" -> "nothing"')
    assert warden.run("query", "k") == "a"
    discard(warden, 1)
    warden.await_ready(*MEMBERS)
    assert {warden.query_at(member, "k") for member in MEMBERS} == {"none"}


def test_the_real_clock_in_apply(new):
    warden = new().found("mistake=clock")
    assert warden.run("submit", "lock k") == "ok"
    warden.await_check()
    time.sleep(2)
    warden.restart(3, "mistake=clock")
    warden.await_service(3, "suspended")
    warden.run("query", "k", *warden.at(3), code=NO_ANSWER)
    warden.run("service", "snapshot")
    warden.await_ready(3)


@pytest.mark.parametrize("command", ["throw", "abort", "deep", "exit"])
def test_a_command_that_stops_every_member_is_skipped(new, command):
    warden = new().found()
    warden.run("submit", "put k a")
    warden.run("retention", "hold", "audit", "--from", 0)
    # On a busy machine the second can end before the command is sent.
    warden.await_output("", "submit", command, code=UNKNOWN, deadline="1s")
    # A member stops only if it learns that the command is chosen, so the others go on first.
    flags = {}

    def all_are_back():
        for member in MEMBERS:
            if warden.processes[member].poll() is not None:
                flags[member] = re.search(r"--skip (\d+:\w+)", warden.log(member))[1]
                assert f'command="\\"{command}\\""' in warden.log(member)
                warden.launch(member, "--skip", flags[member])
        return len(flags) == 3 and all(warden.page(member, "/readyz") for member in MEMBERS)

    warden.wait(all_are_back, "all members have skipped the command")
    assert warden.run("query", "k") == "a"
    warden.run("backup", "--output", "b")
    done = subprocess.run([warden.program, "--replay", "b", "--skip", flags[1]], cwd=warden.folder,
                          check=False)
    assert done.returncode in (0, NOTHING_COMPARED)  # whether the first answer is recorded yet
    warden.run("retention", "release", "audit")
    assert "--skip refuses it" in warden.run("submit", command, code=REFUSED)
    warden.wait(lambda: all("no longer needs" in warden.status(member)["waits_for"]
                            for member in MEMBERS), "the flag can go")
    warden.roll()
    assert warden.run("query", "k") == "a"


def test_a_skip_does_not_lose_a_command_that_a_member_has_answered(new):
    warden = new().found()
    warden.restart(1, "mistake=survives")
    warden.lead(1)
    assert warden.run("submit", "throw") == "nothing"
    for member in (2, 3):
        assert warden.exit_code(member) == SERVICE_FAILED
        warden.launch(member, "--skip", re.search(r"--skip (\d+:\w+)", warden.log(member))[1])
        warden.await_service(member, "suspended")
    warden.await_status("--accept MEMBER")
    assert "--discard-from" in warden.run("service", "snapshot", "--accept", 2, code=REFUSED)
    warden.run("service", "snapshot", "--accept", 1)
    warden.await_ready(*MEMBERS)
    assert {warden.query_at(member, "throw") for member in MEMBERS} == {"applied"}


def test_an_outage_ends_no_lease(new):
    warden = new().found()
    warden.lead(3)
    assert warden.run("submit", "open") == "ok"
    warden.kill(1, 2)
    time.sleep(4)
    warden.launch(1)
    assert warden.run("submit", "renew") == "ok"
    time.sleep(3.5)
    assert warden.run("submit", "renew") == "no session"


def test_the_wrong_program_stops(new):
    warden = new()
    warden.found().run("submit", "put k a")
    warden.restart(3, "release=other")
    assert warden.exit_code(3) == SERVICE_FAILED
    assert re.search(r'Warden.", but this program is ."Tickets', warden.event(3, "service_failed"))
    warden.launch(3)
    warden.await_ready(3)
    assert warden.query_at(3, "k") == "a"


def test_tokens_rise_after_a_restore(new, programs):
    queue = new()
    queue.program = programs.parent / "test/test_queue"
    queue.found()

    def claim(job):
        claimed = queue.run("submit", "claim 3600000").split()
        assert claimed[0] == job
        return claimed[1]

    tokens = []
    for restored in ("second", "third"):
        job = queue.run("submit", "add paint")
        queue.run("backup", "--output", f"{restored}.input")
        for _ in range(4):
            queue.run("submit", "add lost")
        tokens.append(claim(job))
        queue.restore("--input", f"{restored}.input")
        assert queue.run("query", "") == "1 waiting, 0 leased"
        tokens.append(claim(job))
        assert queue.run("submit", f"finish {job} {tokens[-2]}") == "lost"
        assert queue.run("submit", f"finish {job} {tokens[-1]}") == "ok"
        queue.run("service", "snapshot")
    assert list(map(int, tokens)) == sorted(set(map(int, tokens)))


def test_restore_stops_before_a_bad_command(new):
    warden = new().found()
    early = int(warden.run("submit", "put k a"))
    warden.run("service", "snapshot")
    good = int(warden.run("submit", "put k b"))
    warden.run("submit", "put k bad")
    while json.loads(warden.run("status", "--json"))["members"][0]["begin"] <= early:
        time.sleep(0.1)
    warden.run("backup", "--output", "input")
    warden.wipe()
    restore = ("restore", warden.name, "--input", "input", "--yes")
    mark = warden.offline(*restore, "--to", early, code=2).split("at position ")[1].split(",")[0]
    assert "the first snapshot" in warden.offline(*restore, "--to", mark, code=2)
    warden.restore("--input", "input", "--to", good)
    assert warden.run("query", "k") == "b"


def test_versions(new):
    warden = new().found("release=1")
    warden.run("retention", "hold", "audit", "--from", 0)
    write_history(warden)
    warden.restart(1, "release=3")
    assert warden.exit_code(1) == SERVICE_FAILED
    assert "upgrade --finish" in warden.event(1, "service_failed")

    warden.restart(1, "release=2")
    warden.await_ready(1)
    for flag in ("--check", "--finish"):
        assert "member 2: its program has versions up to 1" in warden.run(
            "upgrade", flag, code=REFUSED)
    warden.roll("release=2")
    assert warden.run("submit", "delete j other") == "deleted"
    warden.run("service", "snapshot")
    warden.roll("release=1")
    warden.roll("release=2")
    assert warden.run("upgrade", "--check") == (
        "the service uses version 1, and --finish raises it to 2")
    before = warden.status(1)["service"]["snapshot"]
    for _ in range(2):
        assert "the service uses version 2" in warden.run("upgrade", "--finish")
    assert warden.run("submit", "delete j other") == "conflict 1"
    warden.wait(lambda: warden.status(1)["service"]["snapshot"] > before, "a snapshot follows")

    warden.restart(1, "release=1")
    assert warden.exit_code(1) == SERVICE_FAILED
    assert "supports versions up to 1" in warden.event(1, "service_failed")
    # The hold keeps commands and a snapshot of version 1, which release 3 passes over.
    warden.roll("release=3")
    assert warden.run("submit", "delete j other") == "conflict 2"


def test_a_program_without_the_version_stops_under_load(new):
    warden = new().found("release=1")
    load = subprocess.Popen(warden.line("bench", "--submit", "put k a", "--time", "60s", "--yes",
                                        "--config", "w/client"), cwd=warden.folder)
    try:
        warden.lead(2)
        warden.wait(lambda: warden.run("query", "k") == "a", "the load runs")
        warden.restart(1, "release=3")
        assert warden.exit_code(1) == SERVICE_FAILED and load.poll() is None
    finally:
        load.kill()
        load.wait()


def test_the_finish_waits_while_no_quorum_agrees(new):
    warden = new().found("release=1")
    for member in MEMBERS:
        warden.restart(member, "release=2", f"mistake={member}")
        warden.await_ready(member)
    warden.run("submit", "mistake")
    warden.await_service(1, "differs")
    for flag in ("--check", "--finish"):
        assert "differs from other members" in warden.run("upgrade", flag, code=REFUSED)
    assert warden.status(1)["service"]["version"] == 1


def test_the_finish_during_a_change_of_the_members_waits_for_every_program(new):
    """With member 2 down, only one of the members 3 and 4 can leave."""
    warden = new(members=(1, 2, 3, 4)).found("release=1")
    warden.roll("release=2")
    warden.kill(2)
    remove = ("member", "remove", 3, 4, "--two")

    def listed():
        return json.loads(warden.run("member", "list", "--json"))

    def has_begun():
        warden.run(*remove, code=None, deadline="2s")
        return listed()["goal"]

    warden.wait(has_begun, "the change begins")
    assert "member 2: does not answer" in warden.run("upgrade", "--finish", code=REFUSED)
    assert warden.status(1)["service"]["version"] == 1
    warden.launch(2, "release=2")
    warden.await_ready(2)
    warden.wait(lambda: not listed()["goal"], "the change ends by itself")
    assert [member["member"] for member in listed()["members"]] == [1, 2]
    warden.await_output("the service uses version 2", "upgrade", "--finish")


def test_a_restore_that_changes_the_state_is_noticed(new):
    warden = new().found("release=1")
    warden.run("submit", "put k a")
    warden.await_check()
    warden.run("service", "snapshot")
    warden.run("backup", "--output", "b")
    for mistake, code in (("", NOTHING_COMPARED), ("forgets", SERVICE_FAILED)):
        done = subprocess.run([warden.program, "--replay", "b", "--", "release=2",
                               f"mistake={mistake}"], cwd=warden.folder, check=False)
        assert done.returncode == code
    warden.wait(lambda: warden.status(1)["begin"] > 0, "the log is truncated")
    warden.restart(1, "release=2", "mistake=forgets")
    warden.await_service(1, "suspended")
    warden.restart(1, "release=2")
    warden.await_ready(1)


def test_a_watch_follows_changes_through_failures(new):
    warden = new().found()
    line = warden.line("query", "--watch", "k", "--config", "w/client", "--deadline=60s")
    with subprocess.Popen(line, stdout=subprocess.PIPE, text=True, cwd=warden.folder) as watch:
        try:
            assert watch.stdout.readline() == "none\n"
            for member in MEMBERS:
                warden.kill(member)
                for command in ("put other x", f"put k {member}"):
                    warden.run("submit", command)
                assert watch.stdout.readline() == f"{member}\n"
                warden.launch(member)
                warden.await_ready(member)
        finally:
            watch.send_signal(signal.SIGINT)


def test_a_watch_that_crashes_stops_one_member(new):
    warden = new().found()
    line = warden.line("query", "--watch", "crash", "--config", "w/client")
    with subprocess.Popen(line, stdout=subprocess.PIPE, text=True, cwd=warden.folder) as watch:
        assert watch.stdout.readline() == "none\n"
        warden.run("submit", "put crash now")
        assert watch.wait() == REFUSED
    warden.run("submit", "put k a")
    warden.wait(lambda: any("service_crashed" in warden.log(m) for m in MEMBERS), "it is logged")
    assert sum("service_crashed" in warden.log(member) for member in MEMBERS) == 1


def test_settings_metrics_log_lines_and_callers(new):
    warden = new("--tls")
    for member in MEMBERS:
        with warden.config(member).open("a") as file:
            file.write('\n[settings]\nrelease = 1\nmistake = "fix"\n')
    warden.found("--mistake=new").lead(1)
    assert warden.run("submit", "clear") == "0"
    names = {warden.run("submit", "caller", *warden.at(member)) for member in MEMBERS}
    assert len(names) == 1 and "client" in names.pop()

    warden.run("submit", "say hello\x1b[2J\udcff")
    assert "hello" in warden.event(2, "service_says") and "\x1b" not in warden.log(2)
    warden.run("submit", "put k a")
    warden.restart(2, "mistake=new")
    warden.wait(lambda: re.search(r'warden_keys{.*kind="a \\"quoted\\" one".*} 1',
                                  warden.page(2, "/metrics")), "the metric is there")
    assert r"warden_keys Keys\\nin \\all" in warden.page(2, "/metrics")
    assert re.search(r"holdfast_service_metrics_left_out\S* 1", warden.page(2, "/metrics"))
    assert "service_says" not in warden.log(2)

    for flags, message in ((("--skip", "7"), "POSITION:HASH"), (("--", "fast"), "NAME=VALUE")):
        done = subprocess.run([warden.program, "--config", warden.config(1), *flags],
                              capture_output=True, text=True, check=False)
        assert done.returncode == 2 and message in done.stderr, done
