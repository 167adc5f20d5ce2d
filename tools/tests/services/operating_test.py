#!/usr/bin/env python3
"""What happens to the machines of a service: operating_test.py BIN CASE"""

import json
import pathlib
import re
import shutil
import signal

import grpc_test
from cluster import DONE, REFUSED
from cluster_testing import PATIENCE, UNKNOWN, check, wait_until
from service_cluster import SERVICE_FAILED, WAIT, Transfers, run_case

# A busy machine is not to change the coordinator.
CALM = '\n[tunables]\nelection_timeout = "4s"\n'


def check_once(cluster, machine, at_least, at_most):
    transfers = cluster.numbers("transfers", machine)
    check(at_least <= set(transfers) <= at_most, f"machine {machine} has the transfers", cluster)
    check(set(transfers.values()) == {1}, f"machine {machine} has applied each once", cluster)
    balances = cluster.numbers("balances", machine)
    check(balances["bank"] == -len(transfers) and sum(balances.values()) == 0,
          f"the balances agree with the transfers: {balances}", cluster)


def await_truncation(cluster):
    """Waits for a snapshot of the present state, and watches `status` and the pages meanwhile."""
    end = max(cluster.own_status(machine).get("end") or 0 for machine in cluster.processes)

    def is_truncated():
        shown = json.loads(cluster.attempt("status", "--json", *WAIT).stdout)
        rows = [row for row in shown["members"] if row["reachable"]]
        check(rows, f"status shows the members that run: {shown}", cluster)
        for machine in cluster.processes:
            check("<title>holdfast" in cluster.page(machine, "/")
                  and "service" in cluster.own_status(machine),
                  f"machine {machine} shows its page", cluster)
        return shown["answer"].startswith("Commands work") and all(
            row["service"]["snapshot"] >= row["begin"] > end for row in rows)

    wait_until(is_truncated, "the log is truncated to a new snapshot", cluster)


def life(cluster):
    cluster.found()
    load = Transfers(cluster)
    await_truncation(cluster)

    killed = cluster.leader()
    cluster.kill(killed)
    await_truncation(cluster)
    cluster.up(killed)

    wiped = killed % 3 + 1
    cluster.kill(wiped)
    shutil.rmtree(cluster.data(wiped))
    cluster.log(wiped).unlink()
    cluster.up(wiped)
    cluster.await_event(wiped, "snapshot_restored")
    await_truncation(cluster)

    replaced = wiped % 3 + 1
    cluster.kill(replaced)
    cluster.up(4)
    cluster.run("member", "replace", replaced, cluster.address(4, "address"), *WAIT)
    cluster.await_event(4, "joining")
    cluster.up(5)
    cluster.await_ready(4)
    await_truncation(cluster)

    before = set(load.answers.copy())
    backup = cluster.folder / "backup"
    cluster.run("backup", "--output", backup, *WAIT)
    everything = load.stop()
    for machine in cluster.processes:
        check_once(cluster, machine, everything, everything)
    check(set(cluster.stop_all().values()) == {DONE}, "all machines end cleanly", cluster)

    copy = cluster.restored(backup)
    check(copy.submit("transfer new bank client0 1") == "1", "the copy takes commands", copy)
    for machine in copy.members:
        check_once(copy, machine, before | {"new"}, everything | {"new"})


def rescue(cluster):
    cluster.found()
    load = Transfers(cluster)
    await_truncation(cluster)
    everything = load.stop()
    keyed = ("transfer keyed bank client0 1", "--key", "7:1")
    cluster.submit(*keyed)
    everything.add("keyed")
    check_once(cluster, 1, everything, everything)
    check(cluster.stop(1) == DONE, "the survivor ends cleanly", cluster)
    cluster.kill_all()
    survivor, backup = cluster.folder / "survivor", cluster.folder / "rescued"
    cluster.offline("rescue", "read", cluster.data(1), "--output", survivor)
    cluster.offline("rescue", "merge", survivor, "--output", backup)
    copy = cluster.restored(backup)
    check(copy.submit(*keyed) == "1", "the sessions are rescued too", copy)
    for machine in copy.members:
        check_once(copy, machine, everything, everything)


def blocked(cluster):
    """While apply() does not return, the members go on, and one of them can be stopped."""
    cluster.found(lambda bearer: CALM)
    release = cluster.folder / "release"
    command = ("submit", f"wait {release}")
    leader = cluster.leader()
    attempts = []

    def is_unknown():
        attempts.append(cluster.attempt(*command, "--key", "7:1", "--deadline", "2s"))
        return attempts[-1].returncode == UNKNOWN

    wait_until(is_unknown, "the command gets no answer", cluster)
    for process in cluster.processes.values():
        wait_until(pathlib.Path(f"{release}.{process.pid}").exists, "apply() is called", cluster)
    elections = [cluster.events(member, "electing") for member in cluster.members]

    # Without heartbeats, every member would be a candidate after two election timeouts.
    until = cluster.own_status(leader)["uptime_ms"] + 8500
    wait_until(lambda: cluster.own_status(leader)["uptime_ms"] > until, "time passes", cluster)
    cluster.run("retention", "hold", "reader", "--from", 1, *WAIT)
    check(b"wait " in cluster.attempt("read", *WAIT).stdout, "the log is read", cluster)
    check([cluster.events(member, "electing") for member in cluster.members] == elections,
          "there is no election", cluster)
    check(cluster.metric(leader, "holdfast_service_unapplied") > 0, "the lag is shown", cluster)
    wait_until(lambda: cluster.attempt("status").returncode == REFUSED, "status fails", cluster)
    check(not cluster.page(leader, "/readyz"), "the machine is not ready", cluster)
    check(cluster.metric(leader, "holdfast_service_ready") == 0, "the alert can fire", cluster)

    follower = leader % 3 + 1
    threads = pathlib.Path(f"/proc/{cluster.processes[follower].pid}/task").glob("*/status")
    own = next(text for path in threads if "hf-service" in (text := path.read_text()))
    mask = int(re.search(r"SigBlk:\s+(\w+)", own)[1], 16)
    check(all(mask >> number - 1 & 1 for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP)),
          "the service's thread takes no signals", cluster)
    check(cluster.stop(follower, PATIENCE) == DONE and cluster.events(follower, "ended"),
          "a member ends cleanly during apply()", cluster)

    release.touch()
    advice = re.search(r"submit the same command with (--key \S+ --after \d+)\n",
                       attempts[-1].stderr.decode())
    check(advice, "exit code 8 says how to go on", cluster, attempts[-1])
    check(cluster.run(*command, *advice[1].split(), *WAIT) == "1\n", "the advice works", cluster)
    check(cluster.numbers("transfers", leader) == {"wait": 1}, "it is applied once", cluster)


def exception(cluster):
    cluster.found()
    before = json.loads(cluster.submit("transfer first bank client0 1", "--json"))["position"]

    def has_stopped():
        if not cluster.ended():
            cluster.attempt("submit", "throw", "--key", "7:1", "--deadline", "1s")
        return cluster.ended()

    wait_until(has_stopped, "a member stops", cluster)
    failed = cluster.ended()[0]
    check(cluster.processes[failed].returncode == SERVICE_FAILED, "its exit code is 14", cluster)
    found = re.search(r"at position (\d+), apply\(\) failed: the ledger has a bug",
                      cluster.await_event(failed, "service_failed"))
    check(found and int(found[1]) > before, "it names the position and the cause", cluster)
    said = cluster.log(failed).read_text().partition("event=service_failed")[2]
    check("disk" not in said and "storage_failed" not in said and "exit_code=14" in said,
          "it does not blame the disk", cluster)

    cluster.kill_all()
    cluster.environment["LEDGER_IS_FIXED"] = "1"
    cluster.up(*cluster.members)
    check(cluster.submit("transfer second bank client0 1") == "1", "the fix helps", cluster)
    check_once(cluster, failed, {"first", "second"}, {"first", "second"})


def full_disk(cluster):
    """The temporary file of a snapshot is a link to /dev/full, which its first use removes."""
    def fill_disk(machine):
        folder = cluster.data(machine) / "log/state"
        folder.mkdir(exist_ok=True)
        (folder / "spool").symlink_to("/dev/full")

    cluster.found()
    for member in cluster.members:
        fill_disk(member)
    # The first 8 MiB of a snapshot stay in memory, and the long command makes one due.
    cluster.submit("grow 9000")
    cluster.submit("echo " + "x" * 4096)

    def failures():
        return [line for m in cluster.members for line in cluster.events(m, "snapshot_failed")]

    wait_until(failures, "the snapshot fails", cluster)
    check("No space left on device" in failures()[0], "the cause is logged", cluster)
    check(cluster.submit("transfer first bank client0 1") == "1", "commands go on", cluster)

    for member in cluster.members:
        (cluster.data(member) / "log/state/spool").unlink(missing_ok=True)
    wait_until(lambda: cluster.own_status(1)["begin"] > 1, "a later snapshot succeeds", cluster)

    fill_disk(1)

    def fails_to_start():
        """Until the truncation is on its disk, a member starts without the snapshot."""
        cluster.stop(1)
        cluster.launch(1)
        wait_until(lambda: cluster.ended() or cluster.page(1, "/readyz"), "it starts", cluster)
        return cluster.ended()

    wait_until(fails_to_start, "a start needs the snapshot", cluster)
    check(cluster.processes.pop(1).returncode == SERVICE_FAILED
          and "No space left on device" in cluster.await_event(1, "service_failed"),
          "a member that cannot restore says so, and stops", cluster)
    cluster.up(1)
    check(cluster.run("query", "size", "--stale", *cluster.at(1), *WAIT) == "9000\n",
          "with space it restores the snapshot", cluster)


def first_start(cluster):
    """The service is there after the members have started again in their processes."""
    cluster.write_files()
    for member in cluster.members:
        cluster.launch(member)
    for member in cluster.members:
        cluster.await_event(member, "ready")
    for member in cluster.members:
        cluster.run("init", "--running", *WAIT, config=cluster.config(member))
    check(cluster.submit("transfer first bank client0 1") == "1", "a command works", cluster)
    for member in cluster.members:
        cluster.await_event(member, "first_start_allowed")
        check_once(cluster, member, {"first"}, {"first"})


def hosted(cluster):
    cluster.program = cluster.program.with_name("test_hosted")
    cluster.found()
    wait_until(lambda: "\telected\n" in cluster.run("read", *WAIT), "an entry is read", cluster)
    cluster.fails(REFUSED, "belongs to a state machine", "append", "entry", *WAIT)
    cluster.fails(REFUSED, "truncates the log itself", "truncate", "--to", 1, *WAIT)
    cluster.fails(REFUSED, "takes no limits", "retention", "set", "--size", "1GiB", *WAIT)
    wait_until(lambda: cluster.attempt("hand-over").returncode == DONE, "it hands over", cluster)
    cluster.run("backup", "--output", cluster.folder / "backup", *WAIT)
    check(cluster.metric(1, "holdfast_members") == 3, "there are metrics", cluster)
    reply = cluster.stub(2).Status(grpc_test.api.StatusRequest(), timeout=PATIENCE)
    check(reply.member == 2 and not reply.HasField("service"), "gRPC answers", cluster)

    cluster.up(4)
    cluster.run("member", "add", cluster.address(4, "address"), *WAIT)
    check(cluster.address(4, "address") in cluster.run("member", "list", *WAIT), "it is listed")
    wait_until(lambda: cluster.own_status(4).get("status") == "VOTING", "it votes", cluster)
    wait_until(lambda: (done := cluster.attempt("status")).returncode == DONE
               and done.stdout.startswith(b"Appends work.\n"), "status works", cluster)
    findings = json.loads(cluster.attempt("doctor", "--json", *WAIT).stdout)["findings"]
    check(not [each for each in findings if "start it" in each["next_step"]],
          f"doctor finds all members: {findings}", cluster)
    cluster.processes[1].send_signal(signal.SIGHUP)
    # One signal each: once its HostedMember is destroyed, a program catches no second one.
    codes = {cluster.stop(machine) for machine in list(cluster.processes)}
    check(codes == {DONE}, "all machines end cleanly", cluster)


if __name__ == "__main__":
    run_case(life, rescue, blocked, exception, full_disk, first_start, hosted)
