"""Clients, checks and faults of `holdfast-sim exec`, with shell scripts as programs."""

import json
import re
import subprocess

import pytest

from test_exec import IDLE, play

pytestmark = pytest.mark.night("servers")

CLIENT = '[client]\nrun = ["./client"]\nprocesses = 1\n'
SENT = """[calls.put]
role = "write"
send = "put {key} {input}"
[calls.get]
role = "read"
send = "get {key}"
"""
OWN = """[client]
run = ["./client"]
chooses_calls = true
[calls.put]
role = "write"
[calls.get]
role = "read"
"""
ACT = '[calls.act]\nrun = ["true", "{node}"]\n'


def script(simulator, text, name="client"):
    (simulator.folder / name).write_text(f"#!/bin/sh\n{text}\n")
    (simulator.folder / name).chmod(0o755)


def seeds(count, *more):
    return ("run", "--seed", 1, "--seeds", count, "--no-double-runs", *more)


def report(simulator, text, count, *more, exit_code=0):
    play(simulator, text, *seeds(count, "--no-shrink", "--json", "r.json", *more),
         exit_code=exit_code)
    return json.loads((simulator.folder / "r.json").read_text())


@pytest.mark.parametrize("text, words", [
    (IDLE + SENT, r"calls.put.send: needs a table \[client\]"),
    (IDLE + CLIENT + ACT, "client: gets no call; give a call `send`"),
    (IDLE + CLIENT + "proceses = 2\n" + SENT, "client.proceses: unknown key; expected one of"),
    (IDLE + CLIENT + SENT + 'run = ["true"]', "calls.get.run: does not go with `send`"),
    (IDLE + CLIENT + SENT + "wrong = [1]", "calls.get.wrong: goes only with `run`"),
    (IDLE + CLIENT + SENT.replace(" {input}", ""), r"calls.put.send: lacks \{input\}"),
    (IDLE + CLIENT + SENT.replace("get {key}", r"get\n"), "must be one line"),
    (IDLE + OWN + "weight = 2", "calls.get.weight: has no effect"),
    (IDLE + ACT + "weight = -1", "calls.act.weight: must be a number from 0"),
    (IDLE + ACT + f'stdin = "{"x" * 40000}"', "calls.act.stdin: has more than 32 KiB"),
    (IDLE + 'ready = ""\n' + ACT, "nodes.ready: must be a part of one line"),
    (IDLE + ACT + '[roles]\nleader = "n{id} leads"', "roles.leader: cannot have placeholders"),
    ('faults = ["fire"]\n' + IDLE + ACT, "faults: 'fire' is no fault here; use network, power"),
    ("keys = 27\n" + IDLE + ACT, "keys: must be a whole number from 1 to 26"),
    ("calls_min = 50\ncalls_max = 20\n" + IDLE + ACT, "calls_max: must be a number from 50"),
    ('programs = ["no-such-program"]\n' + IDLE + ACT, "programs: .* is not on the PATH"),
    ('check = "set"\n[checks]\na = "none"\n' + IDLE + ACT, r"check: does not go with \[checks\]"),
    ('[checks]\na = "none"\n' + IDLE + ACT + 'checks = ["b"]', "'b' is not in the table"),
    ('[checks]\na = "set"\nb = "none"\n' + IDLE + CLIENT + SENT + 'checks = ["b"]',
     "checks.a: sees no write, or no read"),
], ids=lambda value: value[-30:])
def test_a_wrong_file_is_refused(simulator, text, words):
    script(simulator, "")
    assert re.search(words, play(simulator, text, exit_code=2))


STORE = """while read -r verb key value; do
    case $verb in put) eval "$key=$value"; echo ok;; get) eval "echo ok \\$$key";; esac
    %s
done"""


def test_one_process_answers_all_calls(simulator):
    script(simulator, STORE % "")
    text = 'check = "register"\ncalls_min = 40\ncalls_max = 40\n' + IDLE + CLIENT + SENT
    told = play(simulator, text, "replay", 1, "--trace")
    assert len(re.findall(r"runs +/client", told)) == 1
    assert len(re.findall(r"answered .*: ok", told)) > 30


def test_a_client_that_ends_is_replaced_and_its_failure_shrinks(simulator):
    script(simulator, STORE % '[ $verb = put ] && exit')
    text = 'check = "register"\ncalls_max = 10\nfaults = []\n' + IDLE + CLIENT + SENT
    told = play(simulator, text, *seeds(2, "--shrink"), exit_code=12)
    assert re.search(r"to 0 faults and [01] operation", told) and "check t.toml:1\n" in told
    assert re.search(r"call put +[1-9]\d* ok", told)
    plan = re.search(r"replay (\S+small.plan)", told)[1]
    assert "the failure that was recorded" in play(simulator, text, "replay", plan, exit_code=12)


@pytest.mark.parametrize("client, exit_code, words", [
    ("echo Welcome; exec sleep 1d", 10, 'has printed no answer, but: "Welcome"'),
    (r"while read -r _; do printf 'ok\nok\n'; done", 10, "although it had no call"),
    ("exec sleep 1d", 11, "killed after 10s without an answer; does it flush"),
])
def test_a_client_that_answers_badly_is_explained(simulator, client, exit_code, words):
    script(simulator, client)
    assert words in play(simulator, IDLE + CLIENT + SENT, exit_code=exit_code)


def line(kind, **more):
    return json.dumps({"type": kind, **more}).replace('"', r'\"').replace(r'\"$n\"', "$n")


def own_client(*lines):
    return "n=0; while n=$((n+1)); do %s sleep 1; done" % "".join(f'echo "{x}"; ' for x in lines)


PUT = line("invoke", f="put", key="k", value="$n")
GET = line("invoke", f="get", key="k")


@pytest.mark.parametrize("lines, exit_code, words", [
    ((PUT, line("ok"), GET, line("ok", value="$n")), 0, "passed"),
    ((PUT, line("ok"), GET, line("ok", value=1)), 12, r'returned "<1>", but only "<2>"'),
    ((PUT, line("info"), GET, line("ok", value=None)), 11, "success of the call 'put'"),
    (("hello",), 10, "is no JSON object"),
    ((line("ok"),), 10, "has none; print an"),
    ((PUT, GET), 10, "before the last one of its"),
    ((line("invoke", f="take"),), 10, 'needs an "f"'),
    ((PUT, line("ok"), PUT), 10, "needs unique values"),
    ((GET, line("ok")), 10, 'ends a read without a "value"'),
], ids=lambda value: value if isinstance(value, str) else "")
def test_a_client_chooses_its_calls(simulator, lines, exit_code, words):
    script(simulator, own_client(*lines))
    text = 'check = "register"\n' + IDLE + OWN
    assert words in play(simulator, text, exit_code=exit_code)


def test_a_client_must_read_what_it_has_written(simulator):
    other = line("invoke", f="get", key="other")
    script(simulator, own_client(PUT, line("ok"), other, line("ok", value=None)))
    text = 'check = "register"\nfaults = []\n' + IDLE + OWN
    assert "reads a key that it has written" in play(simulator, text, *seeds(2), exit_code=15)


def test_each_check_sees_its_own_calls(simulator):
    script(simulator, STORE % "")
    script(simulator, """grep -q '"name":"put".*"input":"[abc]_' && exit; echo no put; exit 1""",
           "check.sh")
    text = (f'[checks]\nlast = "register"\nall = "set"\nown = ["./check.sh"]\n{IDLE}{CLIENT}'
            '[calls.add]\nrole = "write"\nsend = "put all{key} {input}"\nchecks = ["all"]\n'
            '[calls.members]\nrole = "read"\nsend = "get all{key}"\nchecks = ["all"]\n'
            + SENT.replace('}"\n', '}"\nchecks = ["last", "own"]\n'))
    assert re.search(r"nothing_lost.*\n +all: call \d+ \(members", play(simulator, text,
                                                                        exit_code=12))
    play(simulator, text.replace('"set"', '"none"'))
    text = text.replace('"set"', '"none"').replace('"last", "own"', '"last"', 1)
    assert "own: no put" in play(simulator, text, exit_code=12)


def test_calls_have_weights_keys_and_input(simulator):
    text = ('calls_min = 60\ncalls_max = 60\nkeys = 5\nfaults = []\n' + IDLE +
            '[calls.often]\nrole = "read"\nweight = 9\nrun = ["cat"]\nstdin = "key {key}\\n"\n'
            '[calls.rare]\nrun = ["true"]\n[calls.last]\nrun = ["true"]\nweight = 0')
    during, _, after = play(simulator, text, "replay", 1, "--trace").partition("healed")
    often, rare, last = (len(re.findall(rf"called .*: {name}", during))
                         for name in ("often", "rare", "last"))
    assert often + rare == 60 and often > 3 * rare > 0 and last == 0 and ": last" in after
    assert set(re.findall(r"prints +key (\w)", during)) == set("abcde")


def faults_in(told):
    return set(re.findall(r"fault begins +(\w+) .*target=(\w+)", told))


def test_faults_can_be_chosen(simulator):
    text = ('faults = ["pause", "restart"]\nwithout = ["slow"]\nclient_faults = false\n'
            'calls_max = 10\n' + IDLE + ACT)
    runs = [faults_in(play(simulator, text, "replay", seed, "--trace")) for seed in range(1, 7)]
    assert all(runs) and set.union(*runs) == {("pause", "1"), ("restart", "1")}
    assert "faults of the network, losses of power" in play(simulator, text)


@pytest.mark.parametrize("ready", ['"is up"', '["test", "-e", "/up"]'])
def test_faults_and_calls_begin_when_all_nodes_are_ready(simulator, ready):
    text = (f'calls_max = 10\n{ACT}[nodes]\ncount = 2\nready = {ready}\n'
            'run = ["sh", "-c", "sleep $(({id} * 10)); : > /up; echo it is up; exec sleep 1d"]')
    before, after = re.split(r"- +ready", play(simulator, text, "replay", 2, "--trace"))
    assert len(re.findall("prints +it is up", before)) == 2
    assert "fault begins" in after and "called" in after
    assert "fault begins" not in before and "called" not in before
    told = play(simulator, text.replace("* 10", "* 40"), exit_code=11)
    assert "node 2 is not ready after 60s" in told


def test_links_lose_and_repeat_frames_only_once_all_nodes_are_ready(simulator):
    script(simulator, """for round in $(seq 1000); do
            bash -c 'echo > /dev/tcp/node1/1; echo > /dev/tcp/node2/1' 2> /dev/null
            [ $round != 10 ] || echo it is up
            sleep $((round / 20))
        done""", "server")
    text = f'calls_max = 10\n{ACT}[nodes]\ncount = 2\nready = "is up"\nrun = ["./server"]'
    told = play(simulator, text, "replay", 1, "--trace", "--set=network.loss=200000ppm",
                "--set=network.duplicate=300000ppm")
    before, after = re.split(r"- +ready", told)
    assert "frame delivered" in before and not re.search("frame (lost|duplicated)", before)
    assert "frame duplicated" in after


def test_faults_aim_at_a_role(simulator):
    text = (f'calls_max = 10\nfaults = ["pause"]\n{ACT}[roles]\nleader = "2 leads"\n'
            '[nodes]\ncount = 3\nrun = ["sh", "-c", "echo {id} leads; exec sleep 1d"]\n')
    told = "".join(play(simulator, text, "replay", seed, "--trace") for seed in range(1, 4))
    assert set(re.findall(r"(\d) +becomes +leader", told)) == {"2"}
    assert set(re.findall(r"(\d) +fault begins .*target=(?:leader|coordinator)", told)) == {"2"}
    told = play(simulator, text.replace("2 leads", "4 leads"), *seeds(2), exit_code=15)
    assert "no node reported leader" in told


def test_first_runs_once_for_all_seeds(simulator):
    script(simulator, "od -An -N8 -tx8 /dev/urandom > id; chmod 640 id; ln id same; "
                      "ln -s id link; truncate -s 5000 long; mkdir -m 700 empty", "make")
    script(simulator, "echo id $(cat link); stat -c '%n %a %h %s' same long; stat -c %a empty; "
                      "touch new; stat -c %i * | sort | uniq -d | wc -l; exec sleep 1d", "run")
    text = f'calls_max = 10\nfaults = []\n{ACT}[nodes]\nfirst = ["./make"]\nrun = ["./run"]\n'
    runs = [play(simulator, text, "replay", seed, "--trace") for seed in (1, 2)]
    assert len({re.search(r"prints +id (\w{16})", told)[1] for told in runs}) == 1
    assert "/make" not in runs[0]
    assert re.findall(r"1 +prints +(.*)", runs[0])[1:5] == [
        "same 640 2 18", "long 644 1 5000", "700", "1"]
    for command in (("replay", 1), seeds(2), ("sweep", "--shard=0/1", "--seeds=1", "--out=s")):
        told = play(simulator, text.replace('["./make"]', '["cat", "/typo"]'), *command,
                    exit_code=2)
        assert re.search(r": t.toml:\d+: without any fault, a command of `first` has ended with the"
                         r" status 1.*\nnode 1 last prints .*/typo: No such file", told)
        assert "settings" not in told


def test_first_runs_in_each_seed_if_it_uses_the_network(simulator):
    text = (f'calls_max = 10\nfaults = []\n{ACT}{IDLE}count = 2\n'
            'first = ["bash", "-c", "[ {id} = 2 ] && : < /dev/tcp/node1/80; :"]')
    told = play(simulator, text, "replay", 1, "--trace")
    assert re.findall(r"(\d) +runs +\S*bash", told) == ["2"]


def test_a_server_that_ends_at_each_start_is_given_up_soon(simulator):
    told = play(simulator, f'{ACT}[nodes]\nrun = ["false"]', "replay", 2, "--trace", exit_code=11)
    assert "has ended 8 times in a row with the status 1" in told
    assert len(re.findall(r"runs +\S*false", told)) < 80


def assertion(kind, must_hit, hit, condition):
    return json.dumps({"antithesis_assert": {
        "assert_type": kind, "must_hit": must_hit, "hit": hit, "condition": condition,
        "message": "the sums agree", "details": {"sum": 7},
        "location": {"file": "bank.go", "begin_line": 12}}})


@pytest.mark.parametrize("text, exit_code, words", [
    (assertion("always", True, True, True), 0, "reaches: the sums agree"),
    (assertion("always", False, True, False), 12,
     'not always: the sums agree\n +at bank.go:12\n +details: {"sum":7}'),
    (assertion("always", True, False, False), 15, "'reaches: the sums agree' never held"),
    (assertion("always", False, False, False), 0, "2 passed"),
    (assertion("reachability", False, True, False), 12, "not unreachable: the sums agree"),
    (assertion("reachability", False, False, False), 0, "2 passed"),
    (assertion("sometimes", True, True, False), 15, "'sometimes: the sums agree' never held"),
    (assertion("sometimes", True, True, True), 0, "sometimes: the sums agree .* in 2 seeds"),
    ('{"antithesis_sdk": {}}', 0, "2 passed"),
    ('{"antithesis_assert": {"hit": 1}}', 10, "is no message of the Antithesis SDK"),
], ids=range(10))
def test_assertions_of_a_server_count(simulator, text, exit_code, words):
    script(simulator, f"""file=$ANTITHESIS_SDK_LOCAL_OUTPUT
        [ $file = $ANTITHESIS_OUTPUT_DIR/sdk.jsonl ] && truncate -s 0 $file &&
            printf '\\n%s' '{text}' >> $file
        exec sleep 1d""", "server")
    text = f'calls_max = 10\nfaults = ["disk_errors"]\n{ACT}[nodes]\nrun = ["./server"]'
    assert re.search(words, play(simulator, text, *seeds(2, "--no-shrink"), exit_code=exit_code))


@pytest.mark.parametrize("file", ["$ANTITHESIS_OUTPUT_DIR//sdk.jsonl", "sdk.jsonl"])
def test_the_file_of_assertions_has_many_spellings(simulator, file):
    failed = assertion("always", False, True, False)
    script(simulator, f"cd $ANTITHESIS_OUTPUT_DIR; echo '{failed}' >> {file}; sleep 1d", "server")
    text = f'faults = []\n{ACT}[nodes]\nrun = ["./server"]'
    assert "not always: the sums agree" in play(simulator, text, exit_code=12)


def test_an_aimed_crash_can_leave_zeros(simulator):
    script(simulator, """[ "$(tr -d '\\0' < log | wc -c)" = "$(wc -c < log)" ] || exit 9
        while sleep 0.1; do echo entry >> log; sync log; done""", "server")
    text = ('calls_max = 10\nfaults = ["crash_stretched"]\nfiles = {log = ""}\n'
            f'{ACT}[nodes]\nrun = ["./server"]\nwrong = [9]\nsignals = []\nkill_children = false')
    told = play(simulator, text, *seeds(8, "--no-shrink", "--trace"), exit_code=12)
    assert re.search(r"struck +before the sync of /log", told) and "now zeros" in told


def test_assertions_of_the_first_commands_count(simulator):
    failed = assertion("always", False, True, False)
    script(simulator, f"echo '{failed}' >> $ANTITHESIS_SDK_LOCAL_OUTPUT", "make")
    text = f'faults = []\n{ACT}[nodes]\nfirst = ["./make"]\nrun = ["sleep", "1d"]'
    assert "not always: the sums agree" in play(simulator, text, exit_code=12)


def test_aimed_crashes_hit_a_short_moment(simulator):
    """The server cannot start if it was killed between its two renames, which take no time."""
    (simulator.folder / "s.c").write_text("""#include <stdio.h>
        #include <unistd.h>
        int main(void) {
          if (access("old", F_OK) == 0) return 9;
          for (fclose(fopen("data", "a"));; sleep(2)) rename("data", "old"), rename("old", "data");
        }""")
    assert subprocess.call(["cc", "s.c", "-o", "s"], cwd=simulator.folder) == 0
    text = f'calls_max = 10\nfaults = ["kill"]\n{ACT}[nodes]\nrun = ["./s"]\nwrong = [9]\n'
    text += "signals = []"
    runs = [report(simulator, text, 8, "--failures", 8, "--jobs", jobs, exit_code=12)
            for jobs in (1, 2)]
    assert runs[0]["fingerprint"] == runs[1]["fingerprint"]
    told = play(simulator, text, *seeds(8, "--shrink"), exit_code=12)
    assert "to 1 fault and 0 operations" in told
    assert re.search("struck +(after the rename to /old|before the rename to /data)", told)
    plan = re.search(r"replay (\S+small.plan)", told)[1]
    assert "the failure that was recorded" in play(simulator, text, "replay", plan, exit_code=12)
    assert "aimed crashes" in play(simulator, 'without = ["aimed"]\n' + text, *seeds(4))


def test_aimed_crashes_reach_the_end_of_a_long_sequence(simulator):
    """The server cannot start if it was killed just after a rename that follows eight places."""
    (simulator.folder / "s.c").write_text("""#include <fcntl.h>
        #include <stdio.h>
        #include <unistd.h>
        int main(void) {
          if (access("done", F_OK) == 0) return 9;
          for (;; sleep(2)) {
            for (char name[] = "a"; *name < 'e'; ++*name) {
              const int file = creat(name, 0600);
              fsync(file), close(file);
            }
            rename("a", "done"), unlink("done");
          }
        }""")
    assert subprocess.call(["cc", "s.c", "-o", "s"], cwd=simulator.folder) == 0
    text = f'calls_max = 10\nfaults = ["kill"]\n{ACT}[nodes]\nrun = ["./s"]\nwrong = [9]\n'
    told = play(simulator, text + "signals = []", *seeds(16, "--no-shrink"), exit_code=12)
    assert re.search("struck +after the rename to /done", told)
