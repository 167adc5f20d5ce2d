"""What a client gets by default: for a used key, for a late repeat, and from a read."""

import re
import subprocess

import grpc
import pytest

import grpc_test
from cluster_testing import PATIENCE
from serving import Serving, failure_in

WAIT = ("--deadline", f"{PATIENCE}s")
pytestmark = pytest.mark.real


@pytest.fixture
def machines(programs, tmp_path):
    made = Serving(programs, tmp_path)
    made.write_files()
    try:
        made.begin()
        yield made
    finally:
        made.kill_all()


def keyed(client, sequence, entry):
    api = grpc_test.api
    return api.AppendRequest(entry=entry, key=api.Key(client=client, sequence=sequence))


def stream(stub, entries):
    requests = [
        grpc_test.api.AppendStreamRequest(entries=entries[at:at + 1000], patience_ms=60_000)
        for at in range(0, len(entries), 1000)
    ]
    responses = stub.AppendStream(iter(requests), timeout=4 * PATIENCE)
    return [result for response in responses for result in response.results]


def failure_of(call):
    with pytest.raises(grpc.RpcError) as raised:
        call()
    return failure_in(raised.value)


def read(stub, timeout=PATIENCE, **fields):
    pages = stub.Read(grpc_test.api.ReadRequest(**fields), timeout=timeout)
    return [entry.entry for page in pages for entry in page.entries]


def append(machines, *arguments):
    line = machines.line("append", *arguments, *WAIT)
    return subprocess.run(line, capture_output=True, text=True, timeout=2 * PATIENCE)


def test_used_key_with_other_bytes_is_refused(machines):
    stub = machines.stub(machines.listener)
    first, other, same = stream(stub, [keyed(42, 1, each) for each in (b"a", b"b", b"a")])
    assert (other.failure.kind, other.failure.position) == ("bad_request", first.position)
    assert same.position == first.position
    for member in machines.members:
        machines.stop(member)
        machines.start(member)
        machines.coordinator()
    refused = append(machines, "--key", "42:1", "b")
    assert refused.returncode == 6 and "bad_request" in refused.stderr
    assert int(append(machines, "--key", "42:1", "a").stdout) == first.position
    assert read(machines.stub(1)) == [b"a"]

    machines.run("truncate", "--to", first.position + 1, *WAIT)
    stub = machines.stub(machines.coordinator())
    stub.CatchUp(grpc_test.api.CatchUpRequest(), timeout=PATIENCE)
    late = failure_of(lambda: stub.Append(keyed(42, 1, b"a"), timeout=PATIENCE))
    assert late.too_old and not late.HasField("position")
    assert read(stub) == []


def test_command_that_is_typed_again_adds_nothing(machines):
    stub = machines.stub(machines.coordinator())
    position = append(machines, "--key", "99:1", "X").stdout
    stream(stub, [keyed(7, n + 1, b"") for n in range(66_000)])
    assert append(machines, "--key", "99:1", "X").stdout == position

    # Keys that are not consecutive push the first one out of the table.
    stream(stub, [keyed(8, 2 * n + 1, b"") for n in range(66_000)])
    again = append(machines, "--key", "99:1", "X")
    assert again.returncode == 8 and "too old" in again.stderr
    assert read(stub).count(b"X") == 1

    # A first attempt looks the same, so it needs the flags that the error names.
    flags = re.search(r"--key 99:2 --after \d+", append(machines, "--key", "99:2", "Y").stderr)
    written = append(machines, *flags[0].split(), "Y")
    assert written.returncode == 0
    assert append(machines, *flags[0].split(), "Y").stdout == written.stdout


def test_read_is_linearizable_unless_it_asks_for_less(machines):
    api, coordinator = grpc_test.api, machines.coordinator()
    follower = next(member for member in machines.members if member != coordinator)
    stub = machines.stub(follower)
    for number in range(20):
        stub.Append(api.AppendRequest(entry=b"%d" % number), timeout=PATIENCE)
        assert read(stub)[-1] == b"%d" % number
    assert failure_of(lambda: read(stub, level=3)).kind == "bad_request"
    for member in set(machines.members) - {follower}:
        machines.kill(member)
    failure_of(lambda: read(stub, timeout=1))
    assert len(read(stub, level=api.LOCAL)) == 20


def test_read_by_time_does_not_hide_a_gap(machines):
    api, stub = grpc_test.api, machines.stub(machines.coordinator())
    results = stream(stub, [api.AppendRequest(entry=each) for each in (b"a", b"b", b"c")])
    assert read(stub, since_ms=1) == [b"a", b"b", b"c"]
    stub.Truncate(api.TruncateRequest(to=results[2].position), timeout=PATIENCE)
    for call, request in ((stub.Read, api.ReadRequest), (stub.Tail, api.TailRequest)):
        gap = failure_of(lambda: next(call(request(since_ms=1), timeout=PATIENCE)))
        assert (gap.kind, gap.begin) == ("truncated", results[2].position)
        page = next(call(request(since_ms=1, accept_gap=True), timeout=PATIENCE))
        assert [entry.entry for entry in page.entries] == [b"c"]
