"""`holdfast-sim exec` with small programs that every machine has."""

import os
import re
import shutil
import socket

import pytest

IDLE = '[nodes]\nrun = ["sleep", "infinity"]\n'


def play(simulator, text, *arguments, exit_code=0):
    (simulator.folder / "t.toml").write_text(text)
    done = simulator("exec", "t.toml", *(arguments or ("replay", 1)), exit_code=exit_code)
    return done.stdout + done.stderr


def with_call(command, more=""):
    return f"{IDLE}[calls.act]\nrun = {command}\n{more}"


@pytest.mark.parametrize("text, words", [
    ("nodes = [", "t.toml:1: is not valid TOML"),
    (IDLE, r"calls: is missing"),
    (with_call('["true"]', "rol = 1"), r"t.toml:5: calls.act.rol: unknown key; expected one of"),
    (with_call('"true"'), "calls.act.run: must be a command such as"),
    (with_call('["true", 1]'), "with each word in quotes"),
    (with_call('["no-such-program"]'), "is not on the PATH; install it"),
    (with_call('["./t.toml"]'), "is missing or not executable"),
    (with_call('["true", "{inptu}"]'), r"\{inptu\} is no placeholder here; use \{id\}"),
    (with_call('["true"]', 'role = "write"'), r"lacks \{input\}"),
    (with_call('["true", "${input}"]', 'role = "write"'), r"lacks \{input\}"),
    ('check = ""\n' + with_call('["true"]'), 'must be "register"'),
    ("calls_max = 0\n" + with_call('["true"]'), "t.toml:1: calls_max: .* from 10 to"),
    (with_call('["true"]', "wrong = [0]"), "exit statuses from 1 to 255"),
    ('check = "lists"\n' + with_call('["true"]'), 'must be "register"'),
    ('check = "list"\n' + with_call('["true"]'), "set the `role` of a call"),
    ('timeout = "5"\n' + with_call('["true"]'), "t.toml:1: timeout"),
    ('date = "2031-01-01"\n' + with_call('["true"]'), "without quotes"),
    ('show = ["none"]\n' + with_call('["true"]'), "none does not exist"),
    ('copy = [".."]\n' + with_call('["true"]'), "names the root of a simulated disk"),
    (with_call('["true"]', '[failing_calls]\nfrok = "EPERM"'), "'frok' is no system call"),
    (with_call('["true"]', '[failing_calls]\nfork = "no"'), "the name of an errno"),
])
def test_a_wrong_file_is_refused(simulator, text, words):
    assert re.search(words, play(simulator, text, exit_code=2))


def test_a_file_from_windows_is_read(simulator):
    assert "passed" in play(simulator, "\ufeff" + with_call('["true"]').replace("\n", "\r\n"))


def test_fork_is_named_and_can_fail(simulator):
    text = with_call('["sh", "-c", "true | true"]', "wrong = [2]\n")
    assert "The program needs fork()" in play(simulator, text, exit_code=10)
    told = play(simulator, text + '[failing_calls]\nfork = "ENOMEM"', exit_code=12)
    assert re.search(r"refused +fork: ENOMEM(.*\n)*.*prints .*Cannot fork", told)


@pytest.mark.parametrize("server, words", [
    ('["cat", "/missing"]', r"node 1 last prints .*/missing: No such file.*\n.*last ends .* 1"),
    ('["redis-server", "--bind", "127.0.0.1"]', "node 1 last refuses .* listens at 127.0.0.1:6379"),
], ids=["ends", "loopback"])
def test_a_server_that_never_answers_is_explained(simulator, server, words):
    text = f'[nodes]\nrun = {server}\n[calls.act]\nrun = ["redis-cli", "-h", "node1", "ping"]'
    assert re.search(words, play(simulator, text, exit_code=11))


def test_a_server_that_never_stays_up_fails_the_test(simulator):
    text = ('calls_max = 10\n[nodes]\ncount = 2\n'
            'run = ["sh", "-c", "test {id} = 1 && exec sleep 1d"]\n[calls.act]\nrun = ["true"]')
    told = play(simulator, text, "run", "--seed", 1, "--seeds", 20, exit_code=15)
    assert re.findall("'node (.) stays up' never held", told) == ["2"]


def test_a_script_on_the_path_is_used_unless_it_is_a_shim(simulator, tmp_path, monkeypatch):
    for folder, code in (("shims", 0), ("own", 12)):
        script = tmp_path / folder / "true"
        script.parent.mkdir()
        script.write_text("#!/bin/sh\nexit 9\n")
        script.chmod(0o755)
        monkeypatch.setenv("PATH", f"{script.parent}:{os.environ['PATH']}")
        play(simulator, with_call('["true"]', "wrong = [9]"), exit_code=code)
    script.write_bytes(b"#!/bin/sh\r\n")
    assert "line ends of Windows" in play(simulator, with_call('["true"]'), exit_code=2)


def test_a_flood_of_lines_is_counted_and_takes_little_time(simulator, tmp_path):
    (tmp_path / "flood.py").write_text("import os\nfor _ in range(30000): os.write(2, b'again\\n')")
    told = play(simulator, 'show = ["flood.py"]\ntimeout = "10ms"\ncalls_max = 10\n'
                + with_call('["python3", "flood.py"]', "serial = true"), "replay", 1, "--trace")
    assert re.search(r"prints +\d+ more times: again", told) and told.count("again") < 3000


def test_nothing_reaches_the_real_machine(simulator, tmp_path):
    (tmp_path / "shown").mkdir()
    (tmp_path / "shown/file").write_text("real\n")
    (tmp_path / "hidden").write_text("secret\n")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.setblocking(False)
        script = (f"cat shown/file; echo new > shown/file; rm shown/file; cat shown/../hidden "
                  f"{tmp_path}/hidden; mkdir -p {tmp_path}; echo new > {tmp_path}/made; "
                  f"bash -c ': > /dev/tcp/127.0.0.1/{listener.getsockname()[1]}'; :")
        told = play(simulator, 'show = ["shown"]\n' + with_call(f'["sh", "-c", "{script}"]'),
                    "replay", 1, "--trace")
        with pytest.raises(BlockingIOError):
            listener.accept()
    assert re.search("prints +real", told) and not re.search("prints +secret", told)
    assert "Read-only file system" in told and "Connection refused" in told
    assert (tmp_path / "shown/file").read_text() == "real\n"
    assert not (tmp_path / "made").exists()


def test_disks_are_filled_and_signals_arrive(simulator, tmp_path):
    (tmp_path / "copied").write_text("text\n")
    told = play(simulator, """copy = ["copied"]
        date = 2031-05-06
        files = {"/etc/own" = "machine {id}"}
        environment = {WHERE = "at {address}"}
        [nodes]
        first = [["cat", "copied", "/etc/own"], ["date", "+%F"]]
        run = ["sh", "-c", "echo $WHERE; trap 'exit 9' HUP; while sleep 0.2; do :; done"]
        signals = ["HUP"]
        wrong = [9]
        [calls.act]
        run = ["true"]""", "run", "--seed", 1, "--seeds", 20, "--no-shrink", "--trace",
                exit_code=12)
    for line in ("text", "machine 1", "2031-05-06", "at 192.0.2.1"):
        assert re.search(f"prints +{line}\n", told)
    assert "has ended with the status 9" in told


def test_a_killed_command_is_run_again(simulator):
    command = '["sh", "-c", "test -e {number} && exit 9; echo > {number}; echo; rm {number}"]'
    play(simulator, with_call(command, "wrong = [9]"))
    told = play(simulator, with_call(command, "wrong = [9]\nkilled = true"),
                "run", "--seed", 1, "--seeds", 5, "--no-shrink", exit_code=12)
    assert "with status 137" in told


def test_a_check_of_the_user_reads_the_history(simulator, tmp_path):
    script = tmp_path / "check.py"
    script.write_text("""#!/usr/bin/env python3
import json, sys
for call in map(json.loads, sys.stdin):
    if call["outcome"] == "ok" and call["output"] != call["input"] + sys.argv[1]:
        print(f"call {call['number']} has another output")
        sys.exit(1)
""")
    script.chmod(0o755)
    calls = with_call('["printf", "{input}!"]', 'role = "write"')
    play(simulator, 'check = ["./check.py", "!"]\n' + calls)
    told = play(simulator, 'check = ["./check.py", "?"]\n' + calls, exit_code=12)
    assert re.search(r"call (\d+) has another output(.*\n)*.*\* .* answered .* call \1:", told)
    assert "has no `check`" in play(simulator, calls)
    assert "has failed itself" in play(simulator, 'check = ["./check.py"]\n' + calls, exit_code=10)


def test_a_failure_has_all_reports_and_knows_its_files(simulator, tmp_path):
    shutil.copy(shutil.which("false"), tmp_path / "own")
    text = with_call('["./own"]', "wrong = [1]")
    told = play(simulator, text, "--seed", 1, "--shrink", "--junit", "a.xml", "--html", "a.html",
                exit_code=12)
    assert "holdfast-sim exec t.toml replay holdfast-failures/t-1.small.plan" in told
    for report in ("a.xml", "a.html"):
        assert "exit_status" in (tmp_path / report).read_text()
    play(simulator, text, "sweep", "--shard", "0/1", "--seeds", 2, "--out", "shards")
    assert "exit_status" in play(simulator, text, "merge", "shards", exit_code=12)

    replay = ("replay", "holdfast-failures/t-1.small.plan")
    assert "has changed" not in play(simulator, text, *replay, exit_code=12)
    assert "--set changes only a seed" in play(simulator, text, *replay, "--set", "nodes=2",
                                               exit_code=12)
    with (tmp_path / "own").open("ab") as own:
        own.write(b"more")
    assert "another sweep" in play(simulator, text, "sweep", "--shard", "0/1", "--seeds", 2,
                                   "--out", "shards", exit_code=2)
    assert "./own has changed since" in play(simulator, text, *replay, exit_code=12)
    assert "t.toml has changed since" in play(simulator, text + "\n", *replay, exit_code=12)
