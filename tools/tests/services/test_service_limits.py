"""A service deletes no plain entries, and neither its snapshots nor its queries stop a cluster."""

import json
import re
import signal
import subprocess

import grpc
import pytest

import grpc_test
from cluster import DONE, REFUSED
from cluster_testing import PATIENCE, wait_until
from service_cluster import WAIT, Service

NO_ANSWER = 7  # real/config/exit_code.h
# A busy machine is not to change the coordinator.
CALM = '\n[tunables]\nelection_timeout = "4s"\n'


@pytest.fixture
def service(programs, tmp_path):
    made = Service(str(programs), tmp_path)
    yield made
    made.kill_all()


def status_of(service):
    return json.loads(service.attempt("status", "--json", *WAIT).stdout)


def await_trouble(service, pattern):
    """Returns the match in what `status` says of a member."""
    found = []

    def is_shown():
        rows = status_of(service)["members"]
        found[:] = filter(None, (re.search(pattern, row.get("waits_for", "")) for row in rows))
        return found

    wait_until(is_shown, f"status says: {pattern}", service)
    return found[0]


def test_plain_entries_stay_until_the_operator_deletes_them(service):
    service.write_files()
    for member in service.members:
        service.run("init", config=service.config(member))
        service.start(member)
    service.await_ready(*service.members)
    service.run("append", "precious", *WAIT)

    service.stop(3)
    service.launch(3)

    def blames_member_3():
        done = service.attempt("status", *WAIT)
        return (done.returncode == DONE and b"Appends work" in done.stdout
                and b"Member 3 runs a service that" in done.stdout
                and b"does not run the service" not in done.stdout)

    wait_until(blames_member_3, "status takes the side of the plain log", service)

    for member in (1, 2):
        service.stop(member)
        service.up(member)
    service.await_ready(3)
    service.submit("transfer first bank client0 1")
    service.submit("echo " + "x" * 4096)
    to = await_trouble(service, r"`holdfast truncate --to (\d+)`")[1]
    service.stop(3)
    service.up(3)
    assert service.numbers("transfers", 3) == {"first": 1}
    assert b"precious" in service.attempt("read", *service.at(3), *WAIT).stdout

    wait_until(lambda: service.attempt("truncate", "--to", to, *WAIT).returncode == DONE,
               "the advice works", service)
    wait_until(lambda: service.own_status(3)["begin"] > int(to), "the service truncates", service)


@pytest.fixture
def small_disks(service):
    """Gives each member a file system of its own.  Returns a function that sets their size."""
    def mount(options, member):
        line = ["mount", "-t", "tmpfs", "-o", options, "holdfast-test", service.data(member)]
        return subprocess.run(line, capture_output=True, check=False).returncode == 0

    mounted = []
    try:
        for member in service.members:
            service.data(member).mkdir()
            if not mount("size=128m,mode=700", member):
                pytest.skip("this user cannot mount a tmpfs")
            mounted.append(service.data(member))
        yield lambda size: all(mount(f"remount,size={size}", m) for m in service.members)
    finally:
        service.kill_all()
        for folder in mounted:
            subprocess.run(["umount", "--lazy", folder], check=True)


def test_snapshot_that_does_not_fit_causes_no_election(service, small_disks):
    service.found(lambda bearer: CALM + "[store]\nin_memory = true\n")
    leader = service.leader()
    elections = [service.events(member, "electing") for member in service.members]
    room = service.own_status(leader)["disk"]["free_bytes"] - (64 << 20)
    # The temporary file alone would reach the reserve.
    size = room + (10 << 20)
    service.submit(f"grow {size >> 10}")
    service.submit("echo " + "x" * 4096)

    missing = re.search(r"missing_bytes=(\d+)", service.await_event(leader, "snapshot_failed"))
    assert abs(int(missing[1]) - (2 * size - room)) < 4 << 20
    await_trouble(service, r"does not fit, so the log grows: free [\d.]+ MiB more")
    assert service.submit("transfer first bank client0 1") == "1"

    assert small_disks("600m")
    service.await_event(leader, "snapshot_written")
    assert [service.events(member, "electing") for member in service.members] == elections
    assert not service.events(leader, "disk_low")


def test_slow_query_holds_up_one_member(service, tmp_path):
    service.found(lambda bearer: CALM)
    # Clients ask the first member first.
    wait_until(lambda: service.attempt("hand-over", "--to", 1).returncode == DONE
               and service.leader() == 1, "member 1 coordinates", service)
    release = tmp_path / "release"
    service.fails(NO_ANSWER, "not sent to another member", "query", f"wait {release}",
                  "--deadline", "7s")
    assert [path.suffix for path in tmp_path.glob("release.*")] == [f".{service.processes[1].pid}"]

    assert service.submit("transfer first bank client0 1") == "1"
    assert service.leader() != 1
    assert 'call="query()"' in service.await_event(1, "service_slow")
    await_trouble(service, r"has waited for query\(\) for \d+ s")
    assert not service.page(1, "/readyz")
    assert service.run("query", "--raw", "transfers", *WAIT) == "first 1\n\n"

    release.touch()
    service.await_ready(1)
    assert service.numbers("transfers", 1) == {"first": 1}
    assert len(service.events(1, "service_slow")) == 1


@pytest.mark.parametrize("question", ["abort", "recurse"])
def test_crashing_query_stops_one_machine(service, question):
    cause = {"abort": signal.SIGABRT, "recurse": signal.SIGSEGV}[question]
    # ASan would turn the signal into an exit status.
    service.environment["ASAN_OPTIONS"] = "handle_segv=0"
    service.found(lambda bearer: CALM)
    service.up(4)
    service.fails(REFUSED, "query() crashed", "query", question, *WAIT)
    wait_until(service.ended, "a member ends", service)
    (member,) = service.ended()
    assert 'call="query()"' in service.await_event(member, "service_crashed")
    assert bool(service.events(member, "stack_overflow")) == (cause == signal.SIGSEGV)
    assert service.processes.pop(member).returncode == -cause
    assert service.submit("transfer first bank client0 1") == "1"

    with pytest.raises(grpc.RpcError) as refusal:
        request = grpc_test.api.QueryRequest(question=question.encode(), stale=True)
        service.stub(4).Query(request, timeout=PATIENCE, wait_for_ready=True)
    assert refusal.value.code() == grpc.StatusCode.INVALID_ARGUMENT
    assert service.processes[4].wait(PATIENCE) == -cause
    assert service.ended() == [4]
