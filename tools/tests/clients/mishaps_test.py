#!/usr/bin/env python3
"""What clients are told when machines are cut off, moved or removed: mishaps_test.py BIN CASE"""

import functools
import json
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile

import grpc
import grpc_test
from cluster import free_ports
from cluster_testing import DONE, PATIENCE, REFUSED, check, wait_until
from grpc_contract_test import CALM, refused
from grpc_test import entry
from serving import PORTS, Serving

Code = grpc.StatusCode
USAGE, NO_ANSWER, UNKNOWN = 2, 7, 8
LONG = ("--deadline", f"{PATIENCE}s")
readers = []


def begin(cluster, tables=""):
    cluster.write_files(lambda bearer: tables)
    cluster.begin()
    for machine in cluster.machines:
        cluster.run("catchup", "--at", cluster.address(machine, "client_address"), *LONG)


def attempt(cluster, *arguments, config=None):
    return subprocess.run(cluster.line(*arguments, config=config), capture_output=True, text=True,
                          timeout=4 * PATIENCE)


def ends_with(cluster, code, words, *arguments, config=None):
    done = attempt(cluster, *arguments, config=config)
    said = " ".join((done.stdout + done.stderr).split())
    check(done.returncode == code and words in said, f"exit code {code}: {words}", cluster, done)
    return said


def await_status(cluster, words):
    wait_until(lambda: words in " ".join(attempt(cluster, "status").stdout.split()),
               f"status says: {words}", cluster)


def await_text(cluster, file, words):
    wait_until(lambda: words in file.read_text(), f"{file.name} has: {words}", cluster)


def tail(cluster, *arguments):
    """The file that gets the entries and the warnings."""
    file = cluster.folder / f"tail{len(readers)}"
    with open(file, "w") as out:
        readers.append(subprocess.Popen(cluster.line("tail", "--from", 0, *arguments),
                                        stdout=out, stderr=out))
    return file


def restart(cluster, machine, listens):
    cluster.stop(machine)
    cluster.listens[machine] = listens
    cluster.write_files()
    cluster.start(machine)


def cut_off_member(cluster):
    begin(cluster)
    at = cluster.address(3, "client_address")
    # As behind a firewall, no other member reaches it.
    restart(cluster, 3, {"address": free_ports(1)[0]})
    position = int(cluster.run("append", "news", *LONG))
    wait_until(lambda: "age_ms" in cluster.page(3, "/status.json"), "member 3 is up", cluster)
    only_three = cluster.folder / "three.toml"
    only_three.write_text(cluster.head + cluster.listed([3]))
    free, fixed = [tail(cluster) for _ in range(8)], tail(cluster, "--at", at)
    for file in free:
        await_text(cluster, file, "news")
    await_text(cluster, fixed, f"warning: {at} is out of touch")
    await_text(cluster, cluster.log(3), "event=out_of_touch")
    await_status(cluster, "one more failure stops them")
    await_status(cluster, "gets no answer from member 3")
    request = grpc_test.api.TailRequest(**{"from": position})
    refused(cluster.stub(3).Tail, request, Code.UNAVAILABLE, "not_ready")
    check(cluster.status(3).out_of_touch, "gRPC's status says so")
    check(cluster.metric(3, "holdfast_out_of_touch") == 1, "so does the metric")
    ends_with(cluster, NO_ANSWER, "out of touch", "tail", "--from", 0, "--at", at, "--deadline=3s")
    check("news" in cluster.run("read", *LONG, config=only_three), "read uses another member")
    restart(cluster, 3, {})
    await_text(cluster, fixed, "news")
    await_text(cluster, fixed, "in touch again")


def cut_off_listener(cluster):
    begin(cluster)
    listener = cluster.listener
    at, log = cluster.address(listener, "client_address"), cluster.log(listener)
    await_text(cluster, log, "event=upstream_found")
    fixed = tail(cluster, "--at", at)
    nobody = f"127.0.0.1:{free_ports(1)[0]}"
    ends_with(cluster, NO_ANSWER, "keeps looking", "listeners", "reset", at, nobody,
              "--deadline=3s")
    cluster.run("append", "news", *LONG)
    await_text(cluster, log, "event=upstream_lost")
    await_text(cluster, fixed, "is out of touch")
    said = ends_with(cluster, 13, "a listener without an upstream", "doctor",
                     config=cluster.config(listener))
    cluster.run(*re.search(r"`holdfast (listeners reset .*?)`", said)[1].split(), *LONG)
    await_text(cluster, fixed, "news")
    cluster.run("backup", "--at", at, "--output", cluster.folder / "backup", *LONG)


def given_upstreams(cluster):
    begin(cluster)
    listener = cluster.listener
    at, file = cluster.address(listener, "client_address"), cluster.config(listener)
    plain = file.read_text()

    def give(address):
        file.write_text(plain.replace("[member]\n", f'[member]\nupstreams = ["{address}"]\n'))

    def upstream():
        shown = json.loads(attempt(cluster, "listeners", "--at", at, "--json").stdout)
        return shown["machines"][0].get("upstream")

    for wrong in ("db1", cluster.address(1, "client_address")):
        give(wrong)
        ends_with(cluster, USAGE, "member.upstreams", "status", config=file)
    for member in cluster.members:
        wanted = cluster.address(member, "address")
        give(wanted)
        cluster.stop(listener)
        cluster.start(listener)
        wait_until(lambda: upstream() == wanted, f"it learns from member {member}", cluster)


def removed_while_away(cluster):
    """Member 3 comes back when no machine that it knows is a member."""
    begin(cluster)
    cluster.stop(3)
    cluster.run("member", "replace", 3, cluster.address(cluster.listener, "address"), *LONG)
    cluster.run("member", "remove", 1, 2, "--yes", *LONG)
    cluster.start(3)
    await_text(cluster, cluster.log(3), "event=removed")
    cluster.run("append", "news", *LONG)
    read = ("read", "--at", cluster.address(3, "client_address"), *LONG)
    wait_until(lambda: "news" in attempt(cluster, *read).stdout, "it becomes a listener", cluster)


def renumber(cluster, started):
    outdated = cluster.folder / "outdated.toml"
    outdated.write_text(cluster.client_config.read_text())
    cluster.run("append", "before", *LONG)
    cluster.stop_all()
    for machine in cluster.machines:
        cluster.called[machine] = dict(zip(PORTS, free_ports(len(PORTS))))
    cluster.write_files()
    for machine in started:
        cluster.start(machine)
    for machine in started:
        at = cluster.address(machine, "client_address")
        wait_until(lambda: attempt(cluster, "listeners", "--at", at).returncode == DONE,
                   f"machine {machine} is up", cluster)
    await_status(cluster, "run `holdfast member move --all`")
    return outdated


def all_addresses_change(cluster):
    begin(cluster)
    outdated = renumber(cluster, cluster.machines)
    mistyped = cluster.folder / "mistyped.toml"
    mistyped.write_text(cluster.client_config.read_text().replace(
        f'"{cluster.address(3, "address")}"', f'"127.0.0.1:{free_ports(1)[0]}"'))
    ends_with(cluster, REFUSED, "cannot be reached", "member", "move", "--all", "--deadline=2s",
              config=mistyped)
    ends_with(cluster, NO_ANSWER, "", "append", "never", "--deadline=3s")
    ends_with(cluster, DONE, "member 3 is now at", "member", "move", "--all", *LONG)
    check(cluster.address(3, "grpc_address") in cluster.run("member", "config"), "gRPC moves too")
    # A file that is right about one member only must not move the others back.
    text = outdated.read_text()
    outdated.write_text(text[:text.index("\n[[members]]\nid = 3")] + cluster.listed([3]))
    ends_with(cluster, DONE, "member 1 stays", "member", "move", "--all", *LONG, config=outdated)
    cluster.stop_all()
    for machine in cluster.machines:
        cluster.start(machine)
    cluster.coordinator()
    cluster.run("append", "after", *LONG)
    read = cluster.run("read", "--at", cluster.address(cluster.listener, "client_address"), *LONG)
    check(read.split()[1::2] == ["before", "after"], f"the listener has the log: {read}")


def move_with_a_silent_member(cluster):
    begin(cluster)
    renumber(cluster, [1, 2])
    move = ("member", "move", "--all", *LONG)
    ends_with(cluster, REFUSED, "with --old-machine-is-off", *move)
    ends_with(cluster, DONE, "member 3 stays", *move, "--old-machine-is-off")
    cluster.run("append", "after", *LONG)
    cluster.start(3)
    wait_until(lambda: "member 3 is now" in attempt(cluster, *move).stdout, "it moves", cluster)
    await_status(cluster, "Appends work.")


def late_repeat(cluster):
    begin(cluster)
    api, coordinator = grpc_test.api, cluster.coordinator()
    others = [member for member in cluster.members if member != coordinator]
    at = cluster.address(coordinator, "client_address")
    said = ""
    # On a busy machine the coordinator may step down before the append arrives.
    for _ in range(10):
        cluster.run("hand-over", "--to", coordinator, *LONG)
        cluster.pause(others)
        said = attempt(cluster, "append", "pay", "--at", at, "--deadline=2s").stderr
        cluster.resume(others)
        if "--after" in said:
            break
    flags = re.search(r"--key (\d+):(\d+) --after (\d+)", said)
    check(flags, f"an unknown outcome names the flags: {said}")
    again = ("append", "pay", *flags[0].split(), *LONG)
    position = cluster.run(*again)
    check(cluster.run(*again) == position, "a repeat finds the entry")
    lines = cluster.folder / "lines"
    lines.write_text("x\n" * 66_000)
    cluster.run("append", "--lines", lines, "--in-flight", 256, *LONG)
    check(cluster.run(*again) == position, "also behind a long stream")
    check(cluster.run(*again[:4], *LONG) == position, "and without its position")
    for member in cluster.members:
        cluster.stop(member)
        cluster.start(member)
    check(cluster.run(*again) == position, "and after restarts")
    check(cluster.run("read", *LONG).count("pay") == 1, "the entry is in the log once")
    cluster.run("truncate", "--to", 1000, *LONG)
    ends_with(cluster, UNKNOWN, "too old to", *again)
    lines.write_text("pay\n")
    ends_with(cluster, UNKNOWN, "too old to", "append", "--lines", lines, "--in-flight", 2,
              *again[2:])
    key = api.Key(client=int(flags[1]), sequence=int(flags[2]))
    request = api.AppendRequest(entry=b"pay", key=key, after=int(flags[3]))
    cluster.coordinator()
    failure = refused(cluster.stub(cluster.listener).Append, request, Code.ABORTED, "unknown")
    check(failure.too_old, f"a listener passes it on: {failure}")
    beyond = (*again[:4], "--after", 999_999, "--deadline=2s")
    wait_until(lambda: "beyond the end" in attempt(cluster, *beyond).stderr, "a refusal", cluster)
    check("pay" not in cluster.run("read", *LONG), "the truncated entry is not added again")
    cluster.stop_all()
    ends_with(cluster, UNKNOWN, flags[0], *again[:6], "--deadline=1s")


def slow_backup(cluster):
    begin(cluster, CALM)
    lines = cluster.folder / "lines"
    lines.write_text(("x" * 16_383 + "\n") * 400)
    cluster.run("append", "--lines", lines, "--in-flight", 16, *LONG)
    backup = subprocess.Popen(cluster.line("backup", "--output", "-", *LONG),
                              stdout=subprocess.PIPE)
    readers.append(backup)
    head = backup.stdout.read(100_000)
    cluster.run("retention", "set", "--size", "1MiB", "--yes", *LONG)
    coordinator = cluster.coordinator()
    # The coordinator reports the size at the check at which it would also truncate.
    wait_until(lambda: cluster.metric(coordinator, "holdfast_log_bytes"), "it checks", cluster)
    cluster.run("append", "later", *LONG)
    check(len(head + backup.stdout.read()) > 400 * 16_383 and backup.wait() == DONE,
          "the backup is complete", cluster)
    wait_until(lambda: cluster.status(coordinator).begin > 300, "retention goes on", cluster)


def other_cluster(cluster):
    begin(cluster, CALM)
    api, stub = grpc_test.api, cluster.stub(cluster.coordinator())
    own = int(re.search(r"id = (\d+)", cluster.head)[1])

    def demanding(call, value):
        return lambda request, timeout: call(request, timeout=timeout,
                                             metadata=[("holdfast-cluster", str(value))])

    stream = api.AppendStreamRequest(entries=[entry("b")])
    calls = [(stub.Append, lambda: entry("a")), (stub.AppendStream, lambda: iter([stream])),
             (stub.Read, api.ReadRequest), (stub.Tail, lambda: api.TailRequest(**{"from": 0})),
             (stub.CatchUp, api.CatchUpRequest), (stub.Status, api.StatusRequest)]
    for call, request in calls:
        refused(demanding(call, own + 1), request(), Code.FAILED_PRECONDITION, "refused")
        refused(demanding(call, "orders"), request(), Code.INVALID_ARGUMENT, "bad_request")
        answer = demanding(call, own)(request(), PATIENCE)
        first = next(answer) if hasattr(answer, "__next__") else answer
        check(first.cluster == own, f"the response names the cluster: {first}")
    check(cluster.run("read", *LONG).split()[1::2] == ["a", "b"], "refused calls write nothing")


def restored_cluster(cluster):
    begin(cluster)
    backup = cluster.folder / "backup"
    kept = int(cluster.run("append", "kept", *LONG))
    cluster.run("backup", "--output", backup, *LONG)
    lost = int(cluster.run("append", "lost", *LONG))
    for machine in cluster.machines:
        cluster.stop(machine)
        shutil.rmtree(cluster.data(machine))
    checked = subprocess.check_output([cluster.programs / "holdfast", "check-backup", backup])
    old = re.search(r"id = (\d+)", cluster.head)[1]
    cluster.head = cluster.head.replace(old, checked.split()[-1].decode())
    cluster.write_files()
    for member in cluster.members:
        said = cluster.run("restore", "--input", backup, "--never-started",
                           config=cluster.config(member))
    resume = int(re.search(r"the log goes on at position (\d+)", said)[1])
    for member in cluster.members:
        cluster.start(member)
    stub = cluster.stub(cluster.coordinator())
    request = grpc_test.api.TailRequest(**{"from": lost + 1})
    follow = functools.partial(stub.Tail, metadata=[("holdfast-cluster", old)])
    refused(follow, request, Code.FAILED_PRECONDITION, "refused")
    failure = refused(stub.Tail, request, Code.OUT_OF_RANGE, "truncated")
    check(failure.begin == resume, f"a reader of a lost entry is told where to go on: {failure}")
    request = grpc_test.api.ReadRequest(**{"from": lost + 1})
    refused(stub.Read, request, Code.OUT_OF_RANGE, "truncated")
    pages = stub.Tail(grpc_test.api.TailRequest(**{"from": kept + 1}), timeout=60)
    new = int(cluster.run("append", "new", *LONG))
    first = next(entry for page in pages for entry in page.entries)
    pages.cancel()
    check(first.position == new >= resume, f"a reader of exactly the backup goes on: {first}")


def main():
    programs, name = sys.argv[1:]
    cases = (cut_off_member, cut_off_listener, given_upstreams, removed_while_away, late_repeat,
             all_addresses_change, move_with_a_silent_member, slow_backup, other_cluster,
             restored_cluster)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("FAILED: told to stop"))
    with tempfile.TemporaryDirectory(prefix="holdfast-mishaps-") as folder:
        cluster = Serving(programs, pathlib.Path(folder))
        try:
            next(case for case in cases if case.__name__ == name)(cluster)
        finally:
            for reader in readers:
                reader.kill()
            cluster.kill_all()
    print(f"{name}: passed")


if __name__ == "__main__":
    main()
