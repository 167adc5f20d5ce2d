#!/usr/bin/env python3
"""Tests of other people's code in the simulator: libraries_test.py PROGRAM CASE"""

import json
import os
import pathlib
import re
import select
import socket
import sys

from page_testing import ROOT, blocks_of, check_excerpt, commands_of, shows
from sim_testing import call, check, expect_exit, play

PAGE = (ROOT / "docs/test/libraries.md").read_text()
STORY_LINE = re.compile(r"^[ *>]+\d+\.\d{6}s .*", re.M)
NOT_MODELLED = ("fork library", "clone system", "fork", "execve",
                "timer_create", "inotify_init1", "shmget")


def run(line, folder, code, *words, **variables):
    """Returns what the command prints, which has to contain all of these patterns."""
    done = call(*line.split(), cwd=folder, env=os.environ | variables)
    expect_exit(done, code)
    for each in words:
        check(re.search(each, done.stdout + done.stderr), f"{line} {variables}: {each}", done)
    return done.stdout


def type_page(folder):
    """Types the page's commands for this program, and compares its excerpts with the source."""
    name = pathlib.Path(sys.argv[1]).name
    source = next((ROOT / "tools/examples").glob(f"*/{name}.cc"))
    typed = 0
    for prose, language, block in blocks_of(PAGE):
        if language == "cpp" and source.name in prose:
            check_excerpt(block, source)
        for command, shown in commands_of(block) if language == "console" else []:
            if command.startswith(name):
                done = call(*command.split()[1:], cwd=folder)
                check(shows(shown, done.stdout), f"$ {command}\nprints\n{shown}", done)
                typed += 1
    check(typed > 0, f"the page shows {name}")


def items_in(file):
    return len(re.findall(r"^(fault|operation) ", file.read_text(), re.M))


def found_and_shrunk(line, folder, code, *words, **variables):
    """Returns the replay of the shrunk run."""
    run(f"{line} --no-shrink --json run.json", folder, code, **variables)
    failure = json.loads((folder / "run.json").read_text())["failures"][0]
    run(f"{line} --seed {failure['seed']} --seeds 1 --shrink", folder, code, **variables)
    whole = folder / failure["file"]
    small = whole.with_suffix(".small.plan")
    check(items_in(small) <= items_in(whole) // 3, f"{line}: {items_in(small)} items are left")
    told = run(f"replay {small}", folder, code, *words, **variables)
    check(0 < len(STORY_LINE.findall(told)) <= 40, f"a timeline of at most 40 lines:\n{told}")
    return told


def c_raft(folder):
    type_page(folder)
    # The library has several bugs, and this one must be the first that is found.
    found_and_shrunk("run --with snapshots --with assign --set transform=none", folder, 10,
                     "in membershipRollback",
                     r">.* frame delivered +append\?", r"\*.* fails")


def sqlite(folder):
    """Each cell of the page's table."""
    type_page(folder)
    for journal in ("wal", "delete"):
        cells = re.search(rf"^\| `{journal}` \| (.*) \|$", PAGE, re.M)[1].split(" | ")
        for mode, cell in zip(("off", "normal", "full", "extra"), cells, strict=True):
            done = call("run", f"{journal}_{mode}", "--seeds", 50, "--no-shrink", cwd=folder)
            codes = {"keeps": (0,), "loses": (10, 12) if mode == "off" else (12,)}[cell]
            check(done.returncode in codes, f"{journal}_{mode} is as on the page", done)


def leveldb(folder):
    type_page(folder)
    run("run --with no_sync --set disk.directories=journaled --no-shrink", folder, 12, "durable")
    traces = "".join(call("replay", seed, "--trace", cwd=folder).stdout for seed in range(1, 9))
    # Calls write no tables, and the first thread opens the store.
    check(re.search(r"create .*\.ldb \(thread [2-9]", traces), "a background thread compacts")


def rocksdb(folder):
    run("run --seeds 10", folder, 0, "10 passed")
    run("run --with no_sync --no-shrink", folder, 12, "durable")


def server(folder):
    type_page(folder)
    for bug, code, *words in (
            ("check_then_act", 12, "linearizable", r"delayed .*lock"),
            ("short_write", 12, "linearizable", r"writes +only"),
            ("missing_fsync", 12, "was acknowledged before", "has lost changes of /log"),
            ("lost_wake_up", 11, "calls_succeed", r"1 in lists::Server::write_log"),
            ("retry_doubles", 12, "exactly_once")):
        found_and_shrunk(f"run --with {bug}", folder, code, *words)
    run("replay 2 --with short_write", folder, 12, r"after an unlock at lists\.h:\d+")


def commands(folder):
    """A program has the commands and reports of the other subjects."""
    run("list", folder, 0, "no_escape", "linearizable")
    run("describe --seed 1", folder, 0, "operations drawn")
    run("run --with missing_fsync --no-shrink --html a.html --junit a.xml", folder, 12)
    for name in ("a.html", "a.xml"):
        check("linearizable" in (folder / name).read_text(), f"{name} has the failure")
    plan = next(folder.glob("holdfast-failures/*.plan"))
    run(f"export {plan} --name lost", folder, 0)
    run("run --first regress --seeds 1 --no-shrink", folder, 12)
    run("run --with none", folder, 2, "missing_fsync")
    run("explore", folder, 2, "cannot explore a Program")
    plan.write_text(plan.read_text().replace("key=a", "key=zz"))
    run(f"replay {plan}", folder, 2, "no such key")
    run("run --seeds 40 --verbose", folder, 0, r"sync error +[1-9]", r"append error +[1-9]")


def like_linux(folder):
    run("real", folder, 0)
    for scenario in ("one_machine", "echo"):
        ends = {run(f"run {scenario} --seeds 40 --jobs {jobs}", folder, 0, "40 passed").split()[-1]
                for jobs in (1, 2)}
        check(len(ends) == 1, f"{scenario} has one fingerprint: {ends}")


def refusals(folder):
    """Each call is modelled or refused by name, and none reaches this machine."""
    kept = folder / "kept"
    kept.write_text("text")
    before = kept.stat()
    deeds = run("", folder, 0, RUNS_AS="list").splitlines()
    check(len({deed.split()[0] for deed in deeds}) >= 40, "forty different calls")
    with (socket.create_server(("127.0.0.1", 0)) as tcp,
          socket.socket(type=socket.SOCK_DGRAM) as udp):
        udp.bind(tcp.getsockname())
        # Without a path there is no addr2line, which would take most of the time.
        how = {"PORT": str(tcp.getsockname()[1]), "PATH": ""}
        for deed in deeds:
            name = "(fork|clone)" if deed == "fork library" else deed.split()[0]
            refusal = (10, rf"The system call {name}3?\b.* was refused", r"in program\+0x")
            run("replay 1", folder, *refusal, RUNS_AS="protocol", DEED=deed, **how)
            # The signal of `tgkill` ends the process at each call.
            end = refusal if deed in NOT_MODELLED else (11,) if deed == "tgkill" else (0,)
            run("replay 1", folder, *end, RUNS_AS="program", DEED=deed, **how)
        run("replay 1", folder, 0, DEED="modelled", **how)
        check(not select.select([tcp, udp], [], [], 0)[0], "nothing has come to the port")
    check(list(folder.iterdir()) == [kept], "no file was made or removed")
    check(kept.stat().st_ctime_ns == before.st_ctime_ns, "the file is unchanged")
    # A protocol may make most of these calls.
    for deed in ("memfd_create", "futex", "bind"):
        run("replay 1", folder, 10, rf"The system call {deed}\b.* was refused",
            r"misdeeds\.cc:\d+", DEED=deed)
    run("run --seeds 3", folder, 0, r"refused memfd_create +\d+ times, in 3 seeds",
        DEED="memfd_create", FAILS="memfd_create")
    run("run --seeds 3", folder, 0, r"refused fork +\d+ times", DEED="threaded_fork", FAILS="fork")
    run("run --seeds 3", folder, 0, r"refused setsockopt\(SO_ZEROCOPY\) +\d+ times",
        DEED="zero_copy")
    run("replay 1 --trace", folder, 0, "sync_file_range +/made: this makes nothing durable",
        DEED="range_sync")


def crashes(folder):
    for role in ("program", "protocol"):
        for deed, words in (("assert", r"room\[0\] == 1"), ("bad_address", "bad address")):
            found_and_shrunk("run", folder, 10, words, r"misdeeds\.cc:\d+", r"call 3: act",
                             RUNS_AS=role, DEED=deed)
    for deed, code, words in (("exception", 10, r"no \\x1b\[2J funds"), ("loop", 10, "for seconds"),
                              ("recursion", 10, "Stack overflow"), ("broken_pipe", 10, "SIGPIPE"),
                              ("deadlock", 11, "waiting threads"),
                              ("one_call_hangs", 11, "has not returned")):
        run("replay 1", folder, code, words, r"misdeeds\.cc:\d+", DEED=deed)
    ends = {run("run --seed 1 --seeds 2", folder, 0, "a thread spins", DEED="spin").split()[-1]
            for _ in range(2)}
    check(len(ends) == 1, f"a thread that waits in a loop leaves one fingerprint: {ends}")
    run("replay 1", folder, 10, "the store reports an error: cannot open", RUNS_AS="store", PATH="")
    if " rdrand" in pathlib.Path("/proc/cpuinfo").read_text():
        run("run --seed 10 --seeds 3 --no-shrink", folder, 13, "a second run", DEED="rdrand")


def exits(folder):
    """A process starts again after exit(), also if that destroys the test's description."""
    run("run --seed 1 --seeds 20 --no-shrink", folder, 0, "20 passed", DEED="exit")
    run("replay 2 --trace", folder, 0, r"with exit status 1\n(.*\n)*.* started ", DEED="exit")


def idle(folder):
    """The summary counts what happened, and objects if that was too little."""
    for role in ("program", "protocol"):
        how = {"RUNS_AS": role, "DEED": "nothing"}
        run("run --seeds 20", folder, 0, r"reported started +\d+ times, in 20 seeds", **how)
        run("run --seeds 20", folder, 15, "no node reported elected", IDLE="yes", **how)
    run("replay 1 --trace", folder, 0, "started +#1 1 -2",
        "turned off by the test: the check of answers, disk errors", DEED="nothing")
    run("run", folder, 2, "any answer would pass", DEED="nothing", UNCHECKED="yes")
    run("sweep --seed 1 --seeds 20 --shard 0/1 --out shards", folder, 0, IDLE="yes", **how)
    run("merge shards", folder, 15, "no node reported elected", IDLE="yes", **how)


def changed_library(folder):
    """A kept plan file passes after a fix in a shared library, and after one outside the hash."""
    run("run crashes --seed 1 --seeds 50 --shrink", folder, 12, "durable")
    plan = next(folder.glob("holdfast-failures/*.small.plan"))
    run(f"export {plan} --name lost", folder, 0)
    kept = next(folder.glob("regress/*.plan"))
    first = "run crashes --first regress --seeds 1 --no-shrink"
    run(first, folder, 12)
    run(first, folder, 0, "1 played: 1 passed", SYNCS_DIRECTORY="yes")
    told = run(f"replay {kept}", folder, 0, r"before it, in both runs:\n(.*\n)*.* node 1 rename ",
               SYNCS_DIRECTORY="yes")
    check("#0 " not in told and "restored" not in told, f"events have the program's words:\n{told}")

    text = kept.read_text()
    kept.write_text(re.sub(r"(recorded.fingerprint) \w+", r"\1 0x1", text))
    run(f"replay {kept}", folder, 12, "delete the file's line recorded.fingerprint")
    kept.write_text(re.sub(r".*recorded.fingerprint.*\n", "", text))
    check("says fingerprint" not in run(f"replay {kept}", folder, 12), "the advice works")

    library = pathlib.Path(sys.argv[1]).with_name("libshared_store_library.so")
    cores = [run("--version", folder, 0)]
    for end in (b"", b"changed"):
        (folder / library.name).write_bytes(library.read_bytes() + end)
        cores.append(run("--version", folder, 0, LD_PRELOAD=str(folder / library.name)))
    check(cores[0] == cores[1] != cores[2], f"the source hash follows the library: {cores}")


def damage(folder):
    """The short report shows what the faults did to the files."""
    for seed in (4, 13, 19):
        told = run(f"run crashes --seed {seed} --seeds 1 --no-shrink --set transform=none",
                   folder, 12)
        key = re.search(r"at key (\w)", told)[1]
        check(re.search(f"/{key}.* not synced", told), f"the lost file is named:\n{told}")
    run("run errors --seed 1 --seeds 300 --shrink", folder, 12, r"look_up +/\w: EIO",
        SYNCS_DIRECTORY="yes")


def mappings(folder):
    """What is written through a mapping survives a kill, and a loss of power only if synced."""
    for scenario in ("synced", "only_killed"):
        run(f"run {scenario} --seed 1 --seeds 50", folder, 0, "50 passed", r"[1-9]\d+ crashes")
    found_and_shrunk("run unsynced", folder, 12, "durable", "write_mapped", "has lost changes of")


if __name__ == "__main__":
    play({case.__name__: case for case in (c_raft, sqlite, leveldb, rocksdb, server, commands,
                                           like_linux, refusals, crashes, exits, idle,
                                           changed_library, damage, mappings)})
