#!/usr/bin/env python3
"""What holdfast.proto and docs/program/grpc.md promise: grpc_contract_test.py BIN CASE"""

import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time

import grpc
import grpc_test
from cluster_testing import DONE, PATIENCE, REFUSED, Authority, check, wait_until
from grpc_test import entry
from serving import Serving, failure_in

Code = grpc.StatusCode
ENTRIES_MAX = 65_536
# A busy machine is not to change the coordinator.
CALM = '\n[tunables]\nelection_timeout = "4s"\n'


def begin(cluster, tables=CALM):
    """The coordinator, and a follower."""
    cluster.write_files(lambda bearer: tables)
    cluster.begin()
    coordinator = cluster.coordinator()
    return coordinator, next(member for member in cluster.members if member != coordinator)


def refused(call, request, code, kind):
    failure = grpc_test.failure_of(lambda: call(request, timeout=PATIENCE), code)
    check(failure is not None and failure.kind == kind, f"the kind is {kind}: {failure}")
    return failure


def stream(stub, *batches):
    """The results of all responses, and the error that ends the stream."""
    api, results = grpc_test.api, []
    requests = [api.AppendStreamRequest(entries=each, patience_ms=60_000) for each in batches]
    try:
        for response in stub.AppendStream(iter(requests), timeout=4 * PATIENCE):
            results += response.results
    except grpc.RpcError as error:
        return results, error
    return results, None


def log_of(stub):
    request = grpc_test.api.ReadRequest(level=grpc_test.api.LINEARIZABLE)
    return [e.entry for page in stub.Read(request, timeout=PATIENCE) for e in page.entries]


def check_refused_whole(stub, batch):
    results, error = stream(stub, [entry("before")], batch, [entry("behind")])
    check(len(results) == 1 and results[0].position > 0, f"the request before is answered: {error}")
    check(error and error.code() == Code.INVALID_ARGUMENT, f"the stream ends: {error}")
    check(failure_in(error).kind == "too_large", f"as too large: {error}")
    check(log_of(stub)[-1] == b"before", "nothing of it is written, and nothing behind it")


def limits(cluster):
    coordinator, follower = begin(cluster)
    for machine in (coordinator, follower):
        stub = cluster.stub(machine)
        for size in ((1 << 20) + 1, (1 << 20) + 5000, 2 << 20, 5 << 20):
            refused(stub.Append, entry(bytes(size)), Code.INVALID_ARGUMENT, "too_large")
        check(stub.Append(entry(bytes(1 << 20)), timeout=PATIENCE).position > 0, "1 MiB is taken")
        check_refused_whole(stub, [entry("x")] * (ENTRIES_MAX + 1))
        check_refused_whole(stub, [entry(bytes(1 << 20))] * 4)
        for batch in ([entry(bytes(1024))] * 1100, [entry("abcd")] * 20_000):
            results, error = stream(stub, batch, [entry("behind")])
            positions = [r.position for r in results if not r.HasField("failure")]
            check(len(positions) == len(batch) + 1, f"{len(batch)} are written: {error}", cluster)
            check(positions == sorted(set(positions)), "in the order in which they were sent")

    channel = cluster.channel(coordinator)
    for method in ("Append", "Truncate", "Hold", "Status", "Read", "Tail"):
        call = channel.unary_stream(f"/holdfast.v1.Log/{method}")
        refused(call, b"\x0a\x05ab", Code.INVALID_ARGUMENT, "bad_request")
    call = channel.stream_stream("/holdfast.v1.Log/AppendStream")
    refused(call, iter([b"\x0a\x05ab"]), Code.INVALID_ARGUMENT, "bad_request")

    # The longest response: a failure for each entry.  The client has the default limit.
    cluster.kill_all()
    cluster.start(coordinator)
    request = grpc_test.api.AppendStreamRequest(entries=[entry("")] * ENTRIES_MAX, patience_ms=1)
    call = cluster.stub(coordinator).AppendStream
    (response,) = call(iter([request]), timeout=4 * PATIENCE, wait_for_ready=True)
    failures = [result.failure for result in response.results]
    check(len(failures) == ENTRIES_MAX and all(f.kind for f in failures), "each has its kind")
    check(failures[0].text and not failures[-1].text, "the first ones have a text")


def peak_memory(cluster, machine):
    status = pathlib.Path(f"/proc/{cluster.processes[machine].pid}/status").read_text()
    return int(re.search(r"^VmHWM:\s+(\d+)", status, re.M)[1]) << 10


def compression(cluster):
    coordinator, _ = begin(cluster)
    text = b"a line that is compressed well\n" * 30_000
    for algorithm in (grpc.Compression.Gzip, grpc.Compression.Deflate):
        stub = cluster.stub(coordinator, compression=algorithm)
        stub.Append(entry(text), timeout=PATIENCE)
        _, error = stream(stub, [entry(text + b"1"), entry(text + b"2")], [entry("short")])
        check(log_of(stub)[-4:] == [text, text + b"1", text + b"2", b"short"], f"is read: {error}")
        hold = grpc_test.api.HoldRequest(name="r" * 64, **{"from": 0})
        stub.Hold(hold, timeout=PATIENCE)
        check(hold.name in cluster.holds(), "so are other requests")
        health = cluster.channel(coordinator, compression=algorithm).unary_unary(
            "/grpc.health.v1.Health/Check"
        )
        grpc_test.failure_of(lambda: health(b"\x0a\x64" + b"s" * 100), Code.NOT_FOUND)
        # The service follows /readyz only at the member's next check of its disk.
        wait_until(lambda: health(b"", timeout=PATIENCE) == b"\x08\x01", "it says SERVING", cluster)

    before, large = peak_memory(cluster, coordinator), entry(bytes(128 << 20))
    refused(stub.Append, large, Code.INVALID_ARGUMENT, "too_large")
    check_refused_whole(stub, [large])
    grpc_test.failure_of(lambda: health(large.SerializeToString()), Code.INVALID_ARGUMENT)
    grown = peak_memory(cluster, coordinator) - before
    check(grown < 64 << 20, f"128 MiB are not inflated: the peak grew by {grown >> 20} MiB")


def truncated(cluster):
    api = grpc_test.api
    coordinator, _ = begin(cluster)
    stub = cluster.stub(coordinator)
    for machine in cluster.machines:
        gone, kept = (stub.Append(entry("x"), timeout=PATIENCE).position for _ in range(2))
        other = cluster.stub(machine)
        stub.Truncate(api.TruncateRequest(to=kept), timeout=PATIENCE)
        # Until the truncation is on the coordinator's disk, a hold races with it.
        wait_until(lambda: cluster.status(coordinator).begin == kept, "it is stored", cluster)
        # The hold comes first, while the machine may not have learned the truncation.
        for call, request in (
            (other.Hold, api.HoldRequest(name="reader", **{"from": gone})),
            (other.Read, api.ReadRequest(**{"from": gone})),
            (other.Tail, api.TailRequest(**{"from": gone})),
        ):
            failure = refused(call, request, Code.OUT_OF_RANGE, "truncated")
            check(failure.begin == kept, f"machine {machine} names the beginning {kept}: {failure}")
    check(cluster.holds() == {}, "a refused hold is not set")


def time_to_come(cluster):
    api = grpc_test.api
    coordinator, _ = begin(cluster)
    stub, since_ms = cluster.stub(coordinator), int(time.time() * 1000) + 2000
    tail = stub.Tail(api.TailRequest(since_ms=since_ms), timeout=PATIENCE)
    while time.time() * 1000 <= since_ms:
        stub.Append(entry("early"), timeout=PATIENCE)
        time.sleep(0.05)
    stub.Append(entry("in time"), timeout=PATIENCE)
    first = next(each for page in tail for each in page.entries)
    check(first.time_ms >= since_ms, f"Tail begins at {since_ms}, not at {first.time_ms}")


def keepalive(cluster):
    """With pings just slow enough for the member, which sends a client away at the third fault."""
    _, follower = begin(cluster)
    options = (
        ("grpc.keepalive_time_ms", 5500),
        ("grpc.keepalive_timeout_ms", 8000),
        ("grpc.keepalive_permit_without_calls", 1),
        ("grpc.http2.max_pings_without_data", 0),
    )
    idle, states = cluster.channel(follower, *options), []
    grpc.channel_ready_future(idle).result(PATIENCE)
    idle.subscribe(states.append)
    tail = grpc_test.Follower(cluster.stub(follower, *options), 0)
    time.sleep(25)
    check(states == [grpc.ChannelConnectivity.READY], f"an idle channel stays: {states}")
    check(tail.code is None, f"and so does a silent Tail: {tail.code}")
    cluster.pause([follower])
    tail.join(PATIENCE)
    check(tail.code == Code.UNAVAILABLE, f"until its member is silent to pings: {tail.code}")


def appended(cluster, stub, text, sequence):
    """Repeated under its key, as a client would."""

    def is_appended():
        try:
            return stub.Append(entry(text, 7, sequence), timeout=2).position > 0
        except grpc.RpcError:
            return False

    wait_until(is_appended, f"{text} is appended", cluster)


def check_writes_at(cluster, machine):
    api, stub, name = grpc_test.api, cluster.stub(machine), f"machine{machine}"
    first = stub.Append(entry("one"), timeout=PATIENCE).position
    results, error = stream(stub, [entry("two"), entry("three")])
    check([r.position > first for r in results] == [True, True], f"a stream: {results} {error}")
    at = ("--at", cluster.address(machine, "client_address"), "--deadline", f"{PATIENCE}s")
    cluster.run("append", "four", *at)
    stub.Truncate(api.TruncateRequest(to=first), timeout=PATIENCE)
    log = log_of(cluster.stub(cluster.coordinator()))
    check(log == [b"one", b"two", b"three", b"four"], f"{name} passes writes on")
    stub.Hold(api.HoldRequest(name=name, **{"from": first}), timeout=PATIENCE)
    check(cluster.holds() == {name: first}, "and holds")
    stub.Hold(api.HoldRequest(name=name), timeout=PATIENCE)
    check_redirect(cluster, stub.ChangeMembers, api.ChangeMembersRequest())


def check_redirect(cluster, call, request):
    failure = refused(call, request, Code.FAILED_PRECONDITION, "not_coordinator")
    address = cluster.address(cluster.coordinator(), "grpc_address")
    check(failure.coordinator_address == address, f"it names {address}: {failure}")


def listener(cluster):
    coordinator, _ = begin(cluster, '\n[tunables]\nelection_timeout = "2s"\n')
    check_writes_at(cluster, cluster.listener)
    stub = cluster.stub(cluster.listener)
    cluster.pause([coordinator])
    appended(cluster, stub, "with a paused coordinator", 1)
    cluster.resume([coordinator])
    coordinator = cluster.coordinator()
    cluster.kill(coordinator)
    appended(cluster, stub, "with a dead coordinator", 2)
    cluster.start(coordinator)

    removed = cluster.coordinator()
    cluster.run("member", "remove", removed, "--two", "--deadline", f"{PATIENCE}s")
    cluster.members.remove(removed)
    wait_until(lambda: "upstream_found" in cluster.log(removed).read_text(), "it listens", cluster)
    cluster.coordinator()
    check_writes_at(cluster, removed)


def listener_roles(cluster):
    api = grpc_test.api
    members = Authority(cluster.folder / "members", "members")
    clients = Authority(cluster.folder / "clients", "clients")
    roles = '\n[roles]\nappend = ["writer"]\nadminister = ["client"]\n'

    def client_table(name):
        certificate, key = clients.issue(name)
        files = (members.certificate, key, certificate)
        cluster.credentials = grpc.ssl_channel_credentials(*(f.read_bytes() for f in files))
        return f'\n[tls]\nauthority = "{files[0]}"\nkey = "{key}"\ncertificate = "{certificate}"\n'

    def tables(bearer):
        if bearer == "client":
            return client_table(bearer)
        own = members.table(bearer, f'client_authority = "{clients.certificate}"\n') + CALM
        return own if bearer == f"member{cluster.listener}" else own + roles

    cluster.write_files(tables)
    cluster.begin()
    writer = cluster.folder / "writer.toml"
    writer.write_text(cluster.head + cluster.listed(cluster.members) + client_table("writer"))
    stub = cluster.stub(cluster.listener)
    at = ("--at", cluster.address(cluster.listener, "client_address"), "--deadline")

    def truncate_natively(deadline):
        line = cluster.line("truncate", "--to", 1, *at, deadline, config=writer)
        return subprocess.run(line, capture_output=True, text=True)

    # The listener's file has no roles, and those of the log apply.
    at_listener = ("--at", cluster.address(cluster.listener, "client_address"))
    cluster.run("roles", "show")
    cluster.run("read", *at_listener, "--deadline", f"{PATIENCE}s")
    appended(cluster, stub, "checked", 2)
    refused(stub.Truncate, api.TruncateRequest(to=1), Code.PERMISSION_DENIED, "not_allowed")
    refused(stub.Hold, api.HoldRequest(name="reader"), Code.PERMISSION_DENIED, "not_allowed")
    done = truncate_natively(f"{PATIENCE}s")
    check(done.returncode == REFUSED and "not_allowed" in done.stderr, "natively too", None, done)
    check(cluster.run("read").split()[1:] == ["checked"], "only that entry is written")
    check(cluster.status(cluster.coordinator()).begin == 0, "and nothing is truncated")


def example(cluster):
    """Its first member is frozen; then one dies while it appends, and one while it reads."""
    coordinator, _ = begin(cluster, "")
    expected = []

    def start(first, lines):
        expected.extend(lines)
        order = [first, *(member for member in cluster.members if member != first)]
        source = cluster.folder / "lines"
        source.write_bytes(b"\n".join(lines))
        with source.open("rb") as lines_file:
            return subprocess.Popen(
                [sys.executable, grpc_test.EXAMPLE]
                + [cluster.address(member, "grpc_address") for member in order],
                stdin=lines_file,
                stdout=subprocess.PIPE,
                env={"PYTHONPATH": str(cluster.folder.parent)},
            )

    def check_output(process, before=b""):
        rows = (before + process.stdout.read()).split(b"\n")[:-1]
        check(process.wait() == DONE, "the example ends well", cluster)
        lines = [row.split(b"\t", 1)[1] for row in rows]
        check(sorted(lines) == sorted(expected), "it prints each line once", cluster)

    cluster.pause([coordinator])
    check_output(start(coordinator, [b"one", b"", b"not UTF-8: \xff"]))
    cluster.resume([coordinator])

    coordinator = cluster.coordinator()
    end = cluster.status(coordinator).end
    process = start(coordinator, [b"line %d" % number for number in range(20_000)])
    wait_until(lambda: cluster.status(coordinator).end > end + 100, "it appends", cluster)
    cluster.kill(coordinator)
    check_output(process)
    cluster.start(coordinator)

    # More than a request takes, and than waits in the buffers of a read.
    coordinator = cluster.coordinator()
    process = start(coordinator, [b"%d" % number + b"." * 1_000_000 for number in range(24)])
    first = process.stdout.readline()
    cluster.kill(coordinator)
    check_output(process, first)


def main():
    programs, name = sys.argv[1:]
    cases = (limits, compression, truncated, time_to_come, keepalive)
    cases += (listener, listener_roles, example)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("FAILED: told to stop"))
    with tempfile.TemporaryDirectory(prefix="holdfast-grpc-") as folder:
        cluster = Serving(programs, pathlib.Path(folder))
        try:
            next(case for case in cases if case.__name__ == name)(cluster)
        finally:
            cluster.kill_all()
    print(f"{name}: passed")


if __name__ == "__main__":
    main()
