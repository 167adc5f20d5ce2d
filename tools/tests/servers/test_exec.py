"""`holdfast-sim exec` with small programs that every machine has."""

import os
import re
import shutil
import signal
import socket
import subprocess
import time

import pytest

IDLE = '[nodes]\nrun = ["sleep", "infinity"]\n'


def play(simulator, text, *arguments, exit_code=0):
    """The file gets `check = "none"`, unless it speaks of a check."""
    if "check" not in text:
        text = re.sub("^\ufeff?", r'\g<0>check = "none"\n', text)
    (simulator.folder / "t.toml").write_text(text)
    done = simulator("exec", "t.toml", *(arguments or ("replay", 1)), exit_code=exit_code)
    return done.stdout + done.stderr


def with_call(command, more=""):
    return f"{IDLE}[calls.act]\nrun = {command}\n{more}"


@pytest.mark.parametrize("text, words", [
    ("nodes = [", "t.toml:2: is not valid TOML"),
    ("# no check\n" + with_call('["true"]'), 'check: is missing.*"none" to accept all answers'),
    ('check = ["true"]\n' + with_call('["true"]'), "check: .* without reading its standard input"),
    ('check = "none"\ncheck_timeout = "1h"\n' + with_call('["true"]'), "at most 100s"),
    (IDLE + 'after_faults = "up"', 'nodes.after_faults: must be "serve"'),
    (IDLE + 'count = 2\n[calls.act]\nrun = ["true"]',
     r'no call has \{node\}.* after_faults = "run"'),
    (with_call('["awk", "BEGIN {print}"]'), re.escape(r'write "\\{print}" for the text itself')),
    (IDLE, r"calls: is missing"),
    (with_call('["true"]', "rol = 1"), r"t.toml:6: calls.act.rol: unknown key; expected one of"),
    (with_call('"true"'), "calls.act.run: must be a command such as"),
    (with_call('["true", 1]'), "with each word in quotes"),
    (with_call('["no-such-program"]'), "is not on the PATH; install it"),
    (with_call('["./t.toml"]'), "is missing or not executable"),
    (with_call('["true", "{inptu}"]'), r"\{inptu\} is no placeholder here; use \{id\}"),
    (with_call('["true"]', 'role = "write"'), r"lacks \{input\}"),
    (with_call('["true", "${input}"]', 'role = "write"'), r"lacks \{input\}"),
    ('check = ""\n' + with_call('["true"]'), 'must be "register"'),
    ("calls_max = 0\n" + with_call('["true"]'), "t.toml:2: calls_max: .* from 10 to"),
    (with_call('["true"]', "wrong = [0]"), "exit statuses from 1 to 255"),
    ('check = "lists"\n' + with_call('["true"]'), 'must be "register"'),
    ('check = "list"\n' + with_call('["true"]'), "set the `role` of a call"),
    ('timeout = "5"\n' + with_call('["true"]'), "t.toml:2: timeout"),
    ('date = "2031-01-01"\n' + with_call('["true"]'), "without quotes"),
    ('show = ["none"]\n' + with_call('["true"]'), "none does not exist"),
    ('copy = [".."]\n' + with_call('["true"]'), "names the root of a simulated disk"),
    ('show = ["/etc"]\n' + with_call('["true"]'), "would hide the machines' /etc/hosts"),
    ('files = {"/usr/local/own" = ""}\n' + with_call('["true"]'), "they see the real /usr there"),
    ('show = ["t.toml"]\ncopy = ["t.toml"]\n' + with_call('["true"]'), "see the real /t.toml"),
    (with_call('["true"]', '[failing_calls]\nfrok = "EPERM"'), "'frok' is no system call"),
    (with_call('["true"]', '[failing_calls]\nfork = "no"'), "the name of an errno"),
])
def test_a_wrong_file_is_refused(simulator, text, words):
    assert re.search(words, play(simulator, text, exit_code=2))


def test_a_file_from_windows_is_read(simulator):
    assert "passed" in play(simulator, "\ufeff" + with_call('["true"]').replace("\n", "\r\n"))


@pytest.mark.parametrize("server, words", [
    ('["cat", "/missing"]', r"node 1 last prints .*/missing: No such file.*\n.*last ends .* 1"),
    ('["redis-server", "--bind", "127.0.0.1"]', "node 1 last refuses .* listens at 127.0.0.1:6379"),
], ids=["ends", "loopback"])
def test_a_server_that_never_answers_is_explained(simulator, server, words):
    text = f'[nodes]\nrun = {server}\n[calls.act]\nrun = ["redis-cli", "-h", "node1", "ping"]'
    assert re.search(words, play(simulator, text, exit_code=11))


def test_a_server_listens_at_the_addresses_that_it_names(simulator):
    play(simulator, """calls_max = 10
        [nodes]
        run = ["redis-server", "--protected-mode", "no", "--save", "",
               "--bind", "{address}", "127.0.0.1"]
        [calls.act]
        run = ["redis-cli", "-e", "-h", "node1", "ping"]""")


def test_loopback_does_not_reach_a_listener_at_the_address(simulator, tmp_path):
    (tmp_path / "own.py").write_text("""import errno, os, socket, sys
port = (listener := socket.create_server((sys.argv[1], 0))).getsockname()[1]
print("gets", [socket.socket().connect_ex((at, port)) for at in (sys.argv[1], "127.0.0.1")])
try: os.open("/", os.O_TMPFILE | os.O_RDWR)
except OSError: pass""")
    text = 'show = ["own.py"]\ncalls_max = 10\n' + with_call('["python3", "own.py", "{address}"]')
    told = play(simulator, text, "replay", 1, "--sim-time", "1ms", "--trace")
    assert "gets [0, 111]" in told and re.search(r"refused +open\(O_TMPFILE\)", told)


def test_the_verdict_names_what_is_turned_off(simulator):
    run = ("run", "--seed", 1, "--seeds", 12, "--verbose")
    told = play(simulator, with_call('["sh", "-c", "echo > file; sync file"]'), *run)
    assert "turned off by the test: the check of answers\n" in told
    assert re.search(r"sync_error +[1-9]", told)
    told = play(simulator, f'disk_errors = false\n{IDLE}signals = []\nafter_faults = "run"\n'
                           '[calls.act]\nrun = ["true"]', *run)
    assert ("turned off by the test: the check of answers, disk errors, the signal TERM, "
            "that every node serves after the faults\n") in told
    assert re.search(r"sync_error +0", told)


def test_servers_get_the_signal_term_by_default(simulator):
    text = f'{IDLE}wrong = [143]\n%s[calls.act]\nrun = ["true"]'
    assert "has ended with the status 143" in play(simulator, text % "", exit_code=12)
    play(simulator, text % "signals = []\n")


def test_every_server_must_stay_up_after_the_faults(simulator):
    text = ('calls_max = 10\n[calls.act]\nrun = ["true", "{node}"]\n[nodes]\ncount = 2\n'
            'run = ["sh", "-c", "test {id} = 1 && exec sleep 1d"]\n')
    for more in ("", 'after_faults = "run"'):
        told = play(simulator, text + more, exit_code=11)
        assert "nodes_serve" in told and "the server of node 2 does not stay up" in told
    assert "every node runs" in play(simulator, text + 'after_faults = "nothing"')


def test_every_node_must_serve_after_the_faults(simulator):
    text = ('calls_max = 10\n[calls.ping]\nrun = ["true", "{node}"]\n'
            '[calls.get]\nrole = "read"\nrun = ["test", "{node}", "!=", "node2"]\n'
            f'{IDLE}count = 3\n')
    assert "node 2 does not serve: the call 'get' fails" in play(simulator, text, exit_code=11)
    play(simulator, text + 'after_faults = "run"')
    play(simulator, text.replace('"node2"', '"node9"'))


def test_braces_can_be_written(simulator):
    told = play(simulator, with_call(r"""["echo", '\{print} \{id} {{id}} ${id} {"a":{"b":1}}']"""),
                "replay", 1, "--trace")
    assert re.search("prints +" + re.escape('{print} {id} {2} ${id} {"a":{"b":1}}'), told)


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


def test_a_copied_folder_is_whole(simulator, tmp_path):
    (tmp_path / "var/empty").mkdir(parents=True)
    (tmp_path / "var").chmod(0o700)
    (tmp_path / "other").mkdir()
    (tmp_path / "other/file").write_text("text\n")
    (tmp_path / "var/link").symlink_to("../other")
    text = """copy = ["var"]
        [nodes]
        run = ["sh", "-c", "stat -c 'mode %a' var; ls -d var/empty; cat var/link/file; sleep 1d"]
        [calls.act]
        run = ["true"]"""
    told = play(simulator, text, "replay", 1, "--trace")
    for line in ("mode 700", "var/empty", "text"):
        assert re.search(f"prints +{line}\n", told)
    (tmp_path / "var/circle").symlink_to(".")
    assert "cannot be read" in play(simulator, text, exit_code=2)


def test_disks_are_filled_and_signals_arrive(simulator, tmp_path):
    (tmp_path / "copied").write_text("text\n")
    told = play(simulator, """copy = ["copied"]
        date = 2031-05-06
        files = {"/etc/own" = "machine {id}"}
        environment = {WHERE = "at {address}"}
        [nodes]
        first = [["sh", "-c", "cat copied /etc/own > seen"],
                 ["sh", "-c", "(echo; date +%F) >> seen"]]
        run = ["sh", "-c", "cat seen; echo $WHERE; trap 'exit 9' HUP; while sleep 0.2; do :; done"]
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
    assert "has failed itself" in play(simulator, 'check = ["./check.py"]\n' + calls, exit_code=10)


def with_check(simulator, script, more=""):
    (simulator.folder / "check.sh").write_text(f"#!/bin/sh\n{script}\n")
    (simulator.folder / "check.sh").chmod(0o755)
    return f'check = ["./check.sh"]\n{more}' + with_call('["true", "{input}"]', 'role = "write"')


def test_a_shrunk_run_keeps_the_objection(simulator):
    text = with_check(simulator, """n=$(grep -c '"name":"act"')
        [ $n -ge 6 ] && { echo "overflow at $n calls"; exit 1; }
        [ $n -le 4 ] && { echo "too few calls to judge"; exit 1; }
        exit 0""")
    told = play(simulator, text, "run", "--seed", 1, "--seeds", 1, exit_code=12)
    assert "shrunk" in told and "overflow at" in told and "too few" not in told


def test_the_bytes_of_a_check_stay_text_in_all_files(simulator, tmp_path):
    text = with_check(simulator, r"cat >/dev/null; printf 'caf\351 \033[2J'; exit 1")
    play(simulator, text, "run", "--seed", 1, "--seeds", 1, "--summary-markdown", "a.md", "--junit",
         "a.xml", "--json", "a.json", "--html", "a.html", exit_code=12)
    play(simulator, text, "sweep", "--shard", "0/1", "--seeds", 1, "--out", "shards")
    play(simulator, text, "merge", "shards", "--summary-markdown", "merged.md", exit_code=12)
    play(simulator, text, "export", "holdfast-failures/t-1.plan")
    texts = {file.name: file.read_text() for file in tmp_path.rglob("*") if file.is_file()}
    assert [name for name, written in texts.items() if "\x1b" in written] == []
    for name in ("a.md", "t-1.plan", "t-1.small.plan"):
        assert r"caf\xe9 \x1b" in texts[name], name


def wait_until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def test_a_check_that_hangs_is_ended_with_all_its_processes(simulator, tmp_path):
    def have_ended():
        return subprocess.call(["flock", "-n", tmp_path / "lock", "true"]) == 0

    script = "grep -q act || exit 0; flock -s lock sh -c 'touch hangs; sleep 1000'"
    text = with_check(simulator, script, 'check_timeout = "200ms"\n')
    told = play(simulator, text, "run", "--seed", 1, "--seeds", 1, exit_code=14)
    assert re.search(r"check\.sh has not ended within 200ms; .* `check_timeout`", told)
    wait_until(have_ended)
    (tmp_path / "t.toml").write_text(with_check(simulator, script, 'check_timeout = "100s"\n'))
    for number in (signal.SIGTERM, signal.SIGKILL):
        (tmp_path / "hangs").unlink(missing_ok=True)
        with subprocess.Popen([simulator.program, "exec", "t.toml"], cwd=tmp_path) as running:
            wait_until((tmp_path / "hangs").exists)
            running.send_signal(number)
        wait_until(have_ended)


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
