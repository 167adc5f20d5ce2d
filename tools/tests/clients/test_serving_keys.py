"""The keys of [member] that say how a machine serves clients."""

import pathlib
import re
import subprocess
import urllib.request

import grpc
import pytest

import grpc_test
from cluster_testing import PATIENCE, wait_until
from serving import Serving, failure_in

MIB = 1 << 20
# Keeps the window of each stream at its first size, so that an unread stream stalls at once.
SMALL_WINDOW = ("grpc.http2.bdp_probe", 0)
pytestmark = pytest.mark.real


@pytest.fixture
def machines(programs, tmp_path):
    """One member and one listener, not yet started."""
    made = Serving(programs, tmp_path, members=1)
    made.write_files()
    yield made
    made.kill_all()


def add_key(machines, machine, line):
    file = machines.config(machine)
    file.write_text(file.read_text().replace("[member]\n", f"[member]\n{line}\n"))


def resident_bytes(machines):
    status = pathlib.Path(f"/proc/{machines.processes[1].pid}/status").read_text()
    return int(re.search(r"RssAnon:\s*(\d+) kB", status)[1]) << 10


def begin_with_entries(machines, read_memory, count, size):
    add_key(machines, 1, f'read_memory = "{read_memory}"')
    machines.begin()
    entries = [f"{number:04}".ljust(size, "x") for number in range(count)]
    done = machines.call("append", "--deadline", f"{PATIENCE}s", stdin="\n".join(entries) + "\n")
    assert done.returncode == 0, done.stderr
    return entries


def read_all(stub):
    return stub.Read(grpc_test.api.ReadRequest(), timeout=4 * PATIENCE)


def entries_of(stream):
    return [entry.entry.decode() for page in stream for entry in page.entries]


def wait_for_metric(machines, name, holds):
    wait_until(lambda: holds(machines.metric(1, name)), f"{name} is as expected", machines)


def test_stalled_streams_stay_within_the_memory_and_stop_nobody(machines):
    entries = begin_with_entries(machines, "8MiB", 30, 100_000)
    before = resident_bytes(machines)
    stub = machines.stub(1, SMALL_WINDOW)
    stalled = [read_all(stub) for _ in range(300)]
    wait_for_metric(machines, "holdfast_reads_waiting_for_memory", lambda count: count > 230)
    assert 4 * MIB < machines.metric(1, "holdfast_read_memory_bytes") <= 8 * MIB
    # A page for each stream would take 300 MiB.
    assert resident_bytes(machines) - before < 100 * MIB
    assert entries_of(read_all(machines.stub(1))) == entries
    assert machines.run("read").split()[1::2] == entries
    for stream in stalled[:-3]:
        stream.cancel()
    for stream in stalled[-3:]:
        assert entries_of(stream) == entries
    wait_for_metric(machines, "holdfast_read_memory_bytes", lambda count: count == 0)
    wait_for_metric(machines, "holdfast_reads_waiting_for_memory", lambda count: count == 0)


def test_the_client_port_waits_for_memory_that_grpc_holds(machines):
    entries = begin_with_entries(machines, "1MiB", 5, 600_000)
    stubs = [machines.stub(1, SMALL_WINDOW) for _ in range(2)]
    stalled = [read_all(stub) for stub in stubs]
    wait_for_metric(machines, "holdfast_read_memory_bytes", lambda count: count > MIB)
    machines.run("append", "small")
    late = machines.call("read", "--deadline", "2s")
    assert late.returncode != 0 and "member.read_memory" in late.stderr
    wait_for_metric(machines, "holdfast_reads_waiting_for_memory", lambda count: count == 0)
    with subprocess.Popen(machines.line("read", "--deadline", f"{PATIENCE}s"), text=True,
                          stdout=subprocess.PIPE) as reader:
        wait_for_metric(machines, "holdfast_reads_waiting_for_memory", lambda count: count > 0)
        for stream in stalled:
            stream.cancel()
        assert reader.communicate()[0].split()[1::2] == [*entries, "small"]


def test_a_listener_can_refuse_writes(machines):
    for machine in machines.machines:
        add_key(machines, machine, 'listener_writes = "refuse"')
    machines.begin()
    machines.run("append", "--at", machines.address(1, "client_address"), "kept")
    api, stub = grpc_test.api, machines.stub(machines.listener)
    for call, request in ((stub.Append, api.AppendRequest(entry=b"refused")),
                          (stub.Truncate, api.TruncateRequest(to=1)),
                          (stub.Hold, api.HoldRequest(name="h", **{"from": 1}))):
        with pytest.raises(grpc.RpcError) as error:
            call(request, timeout=PATIENCE)
        failure = failure_in(error.value)
        assert failure.kind == "not_coordinator" and "listener_writes" in failure.text
    machines.call("append", "--at", machines.address(machines.listener, "client_address"),
                  "--deadline", "1s", "sent on by the client, or refused")
    assert machines.metric(machines.listener, "holdfast_forwarded_total") == 0
    wait_until(lambda: entries_of(read_all(stub))[:1] == ["kept"], "the listener reads", machines)


def test_named_sites_may_read_the_http_port(machines):
    add_key(machines, 1, 'http_origins = ["https://ops.example.net/"]')
    add_key(machines, machines.listener, 'http_origins = ["*"]')
    machines.begin()

    def allowed(machine, origin):
        url = f"http://{machines.address(machine, 'http_address')}/status.json"
        with urllib.request.urlopen(urllib.request.Request(url, headers={"Origin": origin})) as got:
            return got.headers["Access-Control-Allow-Origin"]

    assert allowed(1, "https://ops.example.net") == "https://ops.example.net"
    assert allowed(1, "https://ops.example.net.example.com") is None
    assert allowed(machines.listener, "https://example.com") == "*"


@pytest.mark.parametrize("line", ['read_memory = "1KiB"', "listener_writes = false",
                                  'listener_writes = "no"', 'http_origins = "*"',
                                  'http_origins = ["ops.example.net"]',
                                  'http_origins = ["https://ops.example.net/page"]'],
                         ids=["small", "truth", "word", "text", "no_scheme", "path"])
def test_a_wrong_value_is_named(machines, programs, line):
    add_key(machines, 1, line)
    done = subprocess.run([programs / "holdfastd", "--check", "--config", machines.config(1)],
                          capture_output=True, text=True)
    assert done.returncode == 2 and f"member.{line.split()[0]}: must be" in done.stderr
